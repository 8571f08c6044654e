"""Reads the code blocks of the manual, and the markers that tests/manual/README.md describes."""

import dataclasses
import re
import textwrap

from . import REPOSITORY

TASK_PAGES = ("README.md", "docs/using/*.md", "docs/operating/*.md", "docs/internals/simulator.md")
# A block in any other language, or in none, contains commands.
DATA_LANGUAGES = {"cpp", "csv", "html", "http", "ini", "js", "json", "mermaid", "text", "toml", "ts", "yaml"}

_ELEMENT = re.compile(
    r"^#+ (?P<heading>[^\n]*)"
    r"|(?P<markers>(?:^ *<!-- test:[^\n]*\n)*)^ *(?P<fence>```+|~~~+)(?P<language>\w*)[^\n]*\n(?P<text>.*?)^ *(?P=fence)$"
    r"|^<!-- test: every sh block is run by (?P<test>\S+) -->$"
    r"|(?P<stray><!-- test:)"
    r"|`(?P<span>[^`]+)`", re.M | re.S)
_MARKER = re.compile(r" *<!-- test: (?:`(.+)` )?(?:(?:is )?run by (\S+)|needs (.+)) -->")


@dataclasses.dataclass(frozen=True)
class Marker:
    part: str  # The marker covers the commands that contain this text, or the whole block if it is empty.
    test: str  # the path of the file that runs the commands, or empty if `needs` is set
    needs: str


@dataclasses.dataclass(frozen=True)
class Block:
    location: str  # PAGE:LINE
    heading: str
    language: str
    text: str
    markers: list[Marker]

    def commands(self) -> list[str]:
        """A command continues on indented lines. If the block has `$` prompts, its other lines are output."""
        if self.language in DATA_LANGUAGES:
            return []
        if re.search(r"^\$ ", self.text, re.M):
            return re.findall(r"^\$ ((?:.*[\\|]\n)*.*)", self.text, re.M)
        return re.split(r"\n+(?!\s|\}|done\b|fi\b)", self.text.strip())


class Page:
    """`path` is relative to the repository, and `text` replaces the file's content. A malformed marker raises AssertionError."""

    def __init__(self, path: str, text: str = "") -> None:
        self.path = path
        self.test = ""  # the file that runs every `sh` block of this page
        self.blocks: list[Block] = []
        self.spans: list[tuple[str, str]] = []  # the location and text of inline code
        text = text or (REPOSITORY / path).read_text()
        heading = ""
        for found in _ELEMENT.finditer(text):
            line = text.count("\n", 0, found.start()) + 1
            location = f"{path}:{line}"
            assert not found["stray"], f"{location}: this marker has no block: put it directly above one, or delete it"
            heading, self.test = found["heading"] or heading, found["test"] or self.test
            if found["span"]:
                self.spans.append((location, " ".join(found["span"].split())))
            elif found["fence"]:
                markers = [_parse_marker(location, comment) for comment in found["markers"].splitlines()]
                self.blocks.append(Block(location, heading, found["language"], textwrap.dedent(found["text"]), markers))

    def texts_under(self, heading: str, language: str) -> list[str]:
        return [block.text for block in self.blocks if (block.heading, block.language) == (heading, language)]

    def unmarked_commands(self) -> list[tuple[str, str]]:
        """Returns the location and text of each command that no marker covers."""
        return [(block.location, command) for block in self.blocks if not (self.test and block.language == "sh")
                for command in block.commands() if not any(marker.part in command for marker in block.markers)]


def _parse_marker(location: str, comment: str) -> Marker:
    found = _MARKER.fullmatch(comment)
    assert found, f"{location}: {comment} is not a valid marker: see tests/manual/README.md"
    return Marker(*found.groups(""))


def task_pages() -> list[Page]:
    return [Page(str(path.relative_to(REPOSITORY))) for pattern in TASK_PAGES for path in sorted(REPOSITORY.glob(pattern))]
