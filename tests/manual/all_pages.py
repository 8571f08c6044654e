#!/usr/bin/env python3
"""Checks the markers, flags and settings of all task pages, and tests that mistakes in a page are noticed."""

import pathlib
import re
import unittest
from collections.abc import Iterator

from pyharness import REPOSITORY
from pyharness.manual import Page, task_pages
from pyharness.scenarios import main, scenario
from reader import Reader, reading, unadapted
from settings import check_settings, create_example_files
from usage import usage_errors


def mentions(test: str, *phrases: str) -> bool:
    """Ignores punctuation, so that `login --sso` matches ['login', '--sso']."""
    path = REPOSITORY / test
    patterns = [r"\b" + r"\W+".join(re.findall(r"\w+", phrase)) + r"\b" for phrase in phrases]
    return path.is_file() and all(re.search(pattern, path.read_text()) for pattern in patterns)


def marker_errors(page: Page) -> Iterator[str]:
    name = pathlib.Path(page.path).name
    scenarios = "".join(script.read_text() for script in REPOSITORY.glob("tests/manual/*_pages.py"))
    if f'reader.open("{page.path}")' not in scenarios:
        for location, command in page.unmarked_commands():
            yield f"{location}: no test runs `{command}`: add a scenario for the page in tests/manual/, or mark the block"
    if page.test and not mentions(page.test, name):
        yield f"{page.path}: the marker is stale, because {page.test} does not read this page"
    for block in page.blocks:
        for marker in block.markers:
            evidence = [marker.part.removeprefix("./dev ")] if marker.part else [name, block.heading]
            if marker.part and not any(marker.part in command for command in block.commands()):
                yield f"{block.location}: the marker is stale, because no command contains `{marker.part}`"
            elif marker.test and not mentions(marker.test, *evidence):
                yield f"{block.location}: the marker is stale, because {marker.test} does not mention {' and '.join(evidence)}"


def check_commands(reader: Reader, *pages: Page) -> None:
    errors: list[str] = []
    for page in pages:
        errors += marker_errors(page)
        commands = [(block.location, command) for block in page.blocks for command in block.commands()]
        for location, command in commands + page.spans:
            errors += [f"{location}: {error}" for error in usage_errors(reader.programs, command)]
    assert not errors, "\n".join(errors)


@scenario
def every_command_is_run_or_marked(reader: Reader) -> None:
    check_commands(reader, *task_pages())


@scenario
def settings_are_valid(reader: Reader) -> None:
    create_example_files(reader)
    for page in task_pages():
        check_settings(reader, page)


@scenario
def mistakes_are_noticed(reader: Reader) -> None:
    raises = unittest.TestCase().assertRaisesRegex
    block = "```sh\nchasqui chats\n```\n"
    for text, error in {
        block: "no test runs `chasqui chats`",
        "```\n$ chasqui chats\n```\n": "no test runs `chasqui chats`",
        "| `chasqui cluster status --undo` |": "has no flag --undo",
        "Run `sudo -u chasqui chasquid\n--verify-config`.": "has no flag --verify-config",
        "Run `cluster repair`.": "has no subcommand repair",
        "<!-- test: needs Docker -->\n```sh\ndocker exec chasqui chasqui admin user create ana --root\n```\n": "has no flag --root",
        "<!-- test: needs Docker -->\nSome prose.\n": "has no block",
        "<!-- test: skip -->\n" + block: "not a valid marker",
        "<!-- test: `docker` needs Docker -->\n" + block: "no command contains",
        "<!-- test: run by tests/deleted.py -->\n" + block: "stale",
        "## A new heading\n<!-- test: run by tests/backup/runbooks.py -->\n" + block: "stale",
        "<!-- test: every sh block is run by tests/api/docs_test.ts -->\n\n" + block: "stale",
    }.items():
        with raises(AssertionError, error):
            check_commands(reader, Page("docs/operating/backup.md", text))
    with raises(AssertionError, "chasquid rejects"):
        check_settings(reader, Page("example", '```toml\n[accounts]\nregistraton = "open"\n```\n'))

    reader.open("README.md")
    for command, error in {"chasqui chats --wrong | cat": "exited with 2", "uname": "command not found"}.items():
        reader.pending = [("example", "kept=yes"), ("example", '[ "$kept" = yes ]'), ("example", command)]
        with raises(AssertionError, error):
            reader.finish()
    for command in ("cat x >/etc/x", "cp x ../x", "curl https://other.example.org", "chasqui doctor 192.0.2.1", "curl localhost:8080"):
        assert unadapted(command, {"/etc/chasqui": "etc"}), command


if __name__ == "__main__":
    main(reading)
