"""Does an answer still say what the released one said? Every member that was there is there, with the same value.

New members may come. Aside are: times of what happened only after `kept_ms` (of the store; 0: all of it), sentences for
people, numbers of versions, and what a timer has erased since. The audit log may have entries of new kinds.
"""

import json
import operator
import re
import time
from typing import Any

_NUMBER_OF_VERSION = re.compile(r"\d+\.\d+\.\d+")
_OBJECT = re.compile(r'\{["}]')  # but not a line that starts with {NAME}

SENTENCES = {"detail", "status", "message"}  # for people, if it is more than a word: of a refusal, a chat, an Error
VERSIONS = {"version", "top_version"}  # of an index: how often it was written depends on how its news came together
MARKS = {"delivered_seq", "read_seq"}  # further than then: an ack was heard before the question, not after it
BY_USER = {"users", "invited", "banned", "requests", "mentions"}  # their order is that of ids, which are drawn
CONTENT = {"text", "kind", "words", "poll", "location", "contact", "timer_s", "votes", "mentions", "forwards"}


def differences(was: list[str], now: list[str], kept_ms: int) -> list[str]:
    """Of two answers, line by line; each as a sentence."""
    if not any(_is_new_audit_entry(line) for line in was):
        now = [line for line in now if not _is_new_audit_entry(line)]
    was, now = _by_conversation(was), _by_conversation(now)
    found = []
    for number, (old, new) in enumerate(zip(was, now), start=1):
        found += [f"line {number}{finding}" for finding in _line(old, new, kept_ms)]
    found += [f"line {number} is missing: {line}" for number, line in enumerate(was, start=1) if number > len(now)]
    found += [f"line {number} is one too many: {line}" for number, line in enumerate(now, start=1) if number > len(was)]
    return found


def _is_new_audit_entry(line: str) -> bool:
    """Whether the line is an audit entry of a kind that the releases up to format 9 did not record."""
    members = json.loads(line) if _OBJECT.match(line) else {}
    return bool(members.get("category") == "access" or members.get("action") == "backup.restore")


def _by_conversation(lines: list[str]) -> list[str]:
    """In each the order stays. Among them it is that of ids, which are drawn."""
    return sorted(lines, key=_conversation_of)


def _conversation_of(line: str) -> str:
    members = json.loads(line) if _OBJECT.match(line) else {}
    for wrapper in ("conversation", "message"):  # `chasqui export` nests each object in one member
        if isinstance(members.get(wrapper), dict):
            members = members[wrapper]
    return str(members.get("conversation", ""))


def _line(was: str, now: str, kept_ms: int) -> list[str]:
    if not _OBJECT.match(was) or not _OBJECT.match(now):
        is_same = _NUMBER_OF_VERSION.sub("", was) == _NUMBER_OF_VERSION.sub("", now)
        return [] if is_same else [f": was {was!r}, is {now!r}"]
    return values(json.loads(was), json.loads(now), kept_ms)


def values(was: Any, now: Any, kept_ms: int, path: str = "") -> list[str]:
    if isinstance(was, dict) and isinstance(now, dict):
        if _is_over(was):
            was = {key: value for key, value in was.items() if key not in CONTENT} | {"text": None, "kind": "expired"}
        found = []
        for key, value in was.items():
            place = f"{path}.{key}"
            if key not in now:
                found.append(f"{place} is missing: was {_shown(value)}")
            elif not _is_aside(key, value, now[key], kept_ms):
                found += values(*_in_order(key, value, now[key]), kept_ms, place)
        return found
    if isinstance(was, list) and isinstance(now, list) and len(was) == len(now):
        return [found for i, (a, b) in enumerate(zip(was, now)) for found in values(a, b, kept_ms, f"{path}[{i}]")]
    return [] if type(was) is type(now) and was == now else [f"{path}: was {_shown(was)}, is {_shown(now)}"]


def _is_aside(key: str, was: Any, now: Any, kept_ms: int) -> bool:
    if key in VERSIONS and isinstance(was, int):
        return isinstance(now, int)
    if key in MARKS:
        return isinstance(now, int) and now >= was
    if key in SENTENCES and isinstance(was, str) and " " in was:
        return isinstance(now, str) and now != ""
    is_time = key.endswith("_ms") and isinstance(was, int) and isinstance(now, int)
    return is_time and (was > kept_ms or key == "last_seen_ms") and now > 0


def _is_over(event: dict[str, Any]) -> bool:
    expires_ms = event.get("expires_ms", 0)
    return "text" in event and isinstance(expires_ms, int) and 0 < expires_ms <= time.time() * 1000


def _in_order(key: str, was: Any, now: Any) -> tuple[Any, Any]:
    if not isinstance(was, list) or not isinstance(now, list):
        return was, now
    if key in BY_USER and not any(isinstance(one, dict) for one in was + now):
        return sorted(was), sorted(now)
    for name in ("handle", "conversation"):
        if all(isinstance(one, dict) and name in one for one in was + now):
            return sorted(was, key=operator.itemgetter(name)), sorted(now, key=operator.itemgetter(name))
    return was, now


def _shown(value: Any) -> str:
    text = json.dumps(value, ensure_ascii=False)
    return text if len(text) <= 200 else text[:200] + "..."
