"""Transcripts: what people type, and what they are answered.

    # Why the next lines are there.
    football = ana$ chasqui group create "Sunday football" beto --json
    {"conversation":"{football}","seq":1,"time_ms":1766000000000}

    beto$ chasqui pin ana 99
    exit 1 NOT_FOUND

A step is a command as bash would read it (quotes, $'two\\nlines', <<< for stdin), and what was printed, up to an empty
line. NAME = keeps the first link, conversation or user of the answer; {NAME} stands for it from then on, everywhere.
NAME(MEMBER) = keeps that member instead, such as link.token or codes.0; a step can keep several.
Before the $ stands whose home it is, or `server` (start, stop), `home` (copy FROM TO), `http` (METHOD PATH BODY).
README.md lists all kinds of steps.
"""

import dataclasses
import json
import pathlib
import re
import shlex
from typing import Any

_COMMAND = re.compile(r"^(?:(?P<name>[\w.() -]+) = )?(?P<who>\w+)\$ (?P<line>.*)$")
_ESCAPE = re.compile(r"\\(?:u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|(.))")
_PLAIN = {"n": "\n", "t": "\t", "r": "\r"}


@dataclasses.dataclass
class Step:
    who: str
    line: str  # the command as it is written
    name: str = ""
    answer: list[str] = dataclasses.field(default_factory=list)
    before: list[str] = dataclasses.field(default_factory=list)  # comments and empty lines

    def __str__(self) -> str:
        return f"{self.name} = {self.prompt()}" if self.name else self.prompt()

    def prompt(self) -> str:
        return f"{self.who}$ {self.line}"


class Names(dict[str, str]):
    """What stands for {NAME}."""

    def put_in(self, text: str) -> str:
        for name, value in self.items():
            text = text.replace("{" + name + "}", value)
        return text

    def take_out(self, text: str) -> str:
        for name, value in sorted(self.items(), key=lambda item: -len(item[1])):
            text = text.replace(value, "{" + name + "}")
        return text


def read(path: pathlib.Path) -> list[Step]:
    steps: list[Step] = []
    before: list[str] = []
    in_answer = False
    for line in path.read_text().splitlines():
        command = _COMMAND.match(line)
        if command and not in_answer:
            steps.append(Step(command["who"], command["line"], command["name"] or "", before=before))
            before, in_answer = [], True
        elif in_answer and line:
            steps[-1].answer.append(line)
        else:
            in_answer = False
            before.append(line)
    if any(before):
        raise ValueError(f"{path} ends in {before[-1]!r}: no command follows")
    return steps


def write(path: pathlib.Path, steps: list[Step]) -> None:
    lines = [line for step in steps for line in (*step.before, str(step), *step.answer)]
    path.write_text("\n".join(lines) + "\n")


def words(line: str) -> tuple[list[str], str]:
    """The words of a command, and its stdin."""
    all_words = [_unescaped(word[1:]) if word.startswith("$") else word for word in shlex.split(line)]
    if "<<<" not in all_words:
        return all_words, ""
    at = all_words.index("<<<")
    return all_words[:at], all_words[at + 1] + "\n"


def split_members(command: list[str], marker: str) -> tuple[list[str], list[str]]:
    """Splits `COMMAND MARKER MEMBER...` into the command and the JSON members. The marker is |varying, |only or |without."""
    at = command.index(marker) if marker in command else len(command)
    return command[:at], command[at + 1:]


def select(line: str, only: list[str], without: list[str]) -> str:
    """Reduces a JSON line to the top-level members in `only`, or to all if that is empty, and drops those in `without`."""
    if not (only or without) or not line.startswith("{"):
        return line
    members = {key: value for key, value in json.loads(line).items() if (key in only or not only) and key not in without}
    return json.dumps(members, ensure_ascii=False, separators=(",", ":"))


def mask(line: str, varying: list[str]) -> str:
    """Replaces the values of the `varying` members of a JSON line, at any depth, with the names of their types."""

    def masked(members: dict[str, Any]) -> dict[str, Any]:
        return {key: f"<{type(value).__name__}>" if key in varying else value for key, value in members.items()}

    if not varying or not line.startswith("{"):
        return line
    return json.dumps(json.loads(line, object_hook=masked), ensure_ascii=False, separators=(",", ":"))


def _unescaped(text: str) -> str:
    def character(match: re.Match[str]) -> str:
        number = match[1] or match[2]
        return chr(int(number, 16)) if number else _PLAIN.get(match[3], match[3])

    return _ESCAPE.sub(character, text)
