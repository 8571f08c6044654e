"""Says to a server what devices of the released version said, and holds its answers to the old ones.

In the order of then: a frame is said once all has come that had come before it. What comes unasked may come joined, or
as a Head, so of that only events are waited for.
"""

import itertools
import time
from collections.abc import Iterator
from typing import Any

import frames
import same
import transcript
import websocket

ANSWER_S_MAX = 20.0
PAUSE_S = 0.05

# They change nothing, and what they ask for may be known a moment later: so they may be said again.
QUESTIONS = {"history", "marks", "sync", "lookup", "describe_group", "ask_hidden", "ask_receipts", "watch"}


class Silence(Exception):
    """Nothing more comes."""


class _Session:
    def __init__(self, address: str) -> None:
        self._device = websocket.Device(address)
        self._heard: list[frames.Frame] = []
        self._said: dict[int, frames.Frame] = {}

    def say(self, frame: frames.Frame) -> None:
        self._said[frame.request] = frame
        self._device.say(frame.message)

    def differences(self, was: frames.Frame, kept_ms: int) -> list[str]:
        """Between that answer and the one that comes now."""
        until = time.monotonic() + ANSWER_S_MAX
        while True:
            found = same.values(_settled(was), _settled(self._next(was, until)), kept_ms)
            asked = self._said.get(was.request)
            if not found or asked is None or asked.kind not in QUESTIONS or time.monotonic() > until:
                return found
            time.sleep(PAUSE_S)
            self.say(asked)

    def close(self) -> None:
        self._device.close()

    def _next(self, was: frames.Frame, until: float) -> frames.Frame:
        """The answer to that request; of what comes unasked, the next of that kind."""
        while True:
            for frame in self._heard:
                if frame.request == was.request and (frame.request or frame.kind == was.kind):
                    self._heard.remove(frame)
                    return frame
            messages = self._device.hear(until)
            if not messages:
                raise Silence
            self._heard += [frame for message in messages for frame in frames.split(was.connection, False, message)]


def check(address: str, steps: list[transcript.Step], kept_ms: int) -> list[str]:
    findings = []
    for step in steps:
        found = _check(address, [frames.parse(line) for line in step.answer], kept_ms)
        findings += [step.prompt(), *(f"  {one}" for one in found)] if found else []
    return findings


def _check(address: str, recorded: list[frames.Frame], kept_ms: int) -> list[str]:
    sessions: dict[int, _Session] = {}
    findings = []
    for frame in _sessions_open_first(_acks_apart(list(_questions_first(recorded)))):
        if frame.connection not in sessions:
            sessions[frame.connection] = _Session(address)
        session = sessions[frame.connection]
        if frame.is_client:
            session.say(frame)
        elif frame.request or frame.kind == "push":
            place = f"connection {frame.connection}, request {frame.request}, {frame.kind}"
            try:
                findings += [f"{place}{finding}" for finding in session.differences(frame, kept_ms)]
            except Silence:
                findings.append(f"{place}: no such answer comes now")
                break
    for session in sessions.values():
        session.close()
    return findings


def _questions_first(recorded: list[frames.Frame]) -> Iterator[frames.Frame]:
    """Of frames said with no answer in between: the answer of then did not know yet what was said together with it."""
    for (_, is_client), together in itertools.groupby(recorded, lambda frame: (frame.connection, frame.is_client)):
        yield from sorted(together, key=lambda frame: is_client and frame.kind not in QUESTIONS)


def _acks_apart(recorded: list[frames.Frame]) -> list[frames.Frame]:
    """Waits for an Ack's recorded response before the conversation's next Ack, because merged Acks share a response."""
    ordered = list(recorded)
    previous: dict[tuple[int, str], int] = {}
    for frame in recorded:
        if frame.kind != "ack":
            continue
        key = (frame.connection, frames.decode(frame)["ack"].get("conversation", ""))
        here = ordered.index(frame)
        for at, later in enumerate(ordered[here:], here):
            if (later.connection, later.kind, later.request) == (frame.connection, "acked", previous.get(key)):
                ordered.insert(here, ordered.pop(at))
                break
        previous[key] = frame.request
    return ordered


def _sessions_open_first(recorded: list[frames.Frame]) -> Iterator[frames.Frame]:
    """Waits for the answer to each Hello at once, because a session that opens too late misses a recorded push."""
    answers = {frame.connection: frame for frame in recorded if frame.kind == "hello" and not frame.is_client}
    for frame in recorded:
        answer = answers.get(frame.connection)
        if frame is not answer:
            yield frame
        if answer and frame.is_client and frame.request == answer.request:
            yield answer


def _settled(frame: frames.Frame) -> dict[str, Any]:
    """Without what a Hello is told of the moment, which conversations have changed, and of the program's version."""
    said = frames.decode(frame)
    if frame.kind == "hello":
        said["hello"].get("sync", {}).pop("entries", None)
        said["hello"]["time_ms"] = bool(said["hello"].get("time_ms"))  # An unconfirmed clock continues from the stored time.
        said["hello"]["server"] = bool(said["hello"].get("server"))
    return said
