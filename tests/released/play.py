"""Does the steps of a transcript, and writes down the answers or holds them to those that are written.

Who asks may be a moment too early: what was accepted is in others' lists a moment later. So a question is asked again
until the answer is the expected one, or, if none is, until it does not change any more.
"""

import dataclasses
import itertools
import time

import replay
import same
import transcript
import world

ANSWER_S_MAX = 20.0  # until the expected answer has to be there
ANSWER_AFTER_FINDING_S_MAX = 3.0  # the same, once something was wrong: it may have consequences
PAUSE_S = 0.1
SETTLED_S = 0.7  # an answer that is the same after this long stays so

QUESTIONS = {"history", "conversations", "requests", "log", "receipts", "presence", "export", "chats", "starred", "directory"}
QUERIES = (["group", "show"], ["cluster", "status"], ["devices", "--json"])  # read-only forms of other commands


def set_up(people: world.World, steps: list[transcript.Step]) -> list[transcript.Step]:
    """Runs the leading steps that prepare a server's surroundings, starts the server, and returns those steps."""
    leading = list(itertools.takewhile(lambda step: step.who in ("config", "receiver", "file"), steps))
    for step in leading:
        people.answer(step)
    people.server.start()
    return leading


def record(people: world.World, steps: list[transcript.Step]) -> list[transcript.Step]:
    """The same steps, with the answers of today."""
    return [dataclasses.replace(step, answer=_settled(people, step)) for step in steps]


def check(people: world.World, steps: list[transcript.Step], kept_ms: int = 0) -> list[str]:
    """Each step whose answer is another one, in lines for people. After a few it gives up."""
    findings: list[str] = []
    for step in steps:
        patience_s = ANSWER_AFTER_FINDING_S_MAX if findings else ANSWER_S_MAX
        if step.who == "device":
            findings += replay.check(people.server.address, [step], kept_ms)
        elif found := _differences(people, step, kept_ms, patience_s):
            findings += [step.prompt(), *(f"  {one}" for one in found)]
        if len(findings) > 40:
            return [*findings, "and perhaps more: not looked at"]
    return findings


def _differences(people: world.World, step: transcript.Step, kept_ms: int, patience_s: float) -> list[str]:
    until = time.monotonic() + patience_s
    answer = people.answer(step)
    while found := same.differences(step.answer, answer, kept_ms):
        is_short = len(answer) < len(step.answer)
        if time.monotonic() > until or not (_is_question(step) or (_is_inbox(step) and is_short)):
            break
        time.sleep(PAUSE_S)
        answer = answer + people.answer(step) if _is_inbox(step) else people.answer(step)
    return found


def _settled(people: world.World, step: transcript.Step) -> list[str]:
    answer = people.answer(step)
    until = time.monotonic() + ANSWER_S_MAX
    while _is_question(step) or _is_inbox(step):
        if time.monotonic() > until:
            raise SystemExit(f"the output of `{step.prompt()}` keeps changing: name those members after |varying\n{answer}")
        time.sleep(SETTLED_S)
        again = people.answer(step)
        if not again or again == answer:
            break
        answer = answer + again if _is_inbox(step) else again
    return answer


def _is_inbox(step: transcript.Step) -> bool:
    """It says each thing once: what comes later is added."""
    return "chasqui inbox" in step.line


def _is_question(step: transcript.Step) -> bool:
    words = step.line.split()
    if step.who in ("nodes", "server"):
        return words[0] == "metrics"
    if step.who == "http":
        return words[0] == "GET"
    is_told = len(words) > 1 and words[0] == "chasqui"
    if is_told and words[1] == "admin":
        return bool({"list", "find", "show"} & set(words[2:4]))
    return is_told and (words[1] in QUESTIONS or words[1:3] in QUERIES)
