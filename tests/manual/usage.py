"""Compares the subcommands and flags of a command with the program's help, without running the command."""

import functools
import pathlib
import re
from collections.abc import Iterator

from pyharness import processes

SHARES_ITS_FLAGS = {("chasqui",), ("chasqui", "admin")}  # with all of its subcommands


@functools.cache
def _read_help(programs: pathlib.Path, path: tuple[str, ...]) -> tuple[list[str], dict[str, bool]]:
    """Returns the subcommands, and whether each flag takes a value."""
    text = processes.run(programs / path[0], *path[1:], "--help").stdout
    listed = "".join(re.findall(r"^(?:Subc|C)ommands:\n((?: .*\n)+)", text, re.M))
    flags = {name: bool(value) for names, value in re.findall(r"^  (-\S+)( (?!Excludes|Needs)\S)?", text, re.M)
             for name in re.findall(r"-[\w-]+", names)}
    is_repetition = len(path) > 1 and f"\n  {path[-1]} " in f"\n{listed}"  # `chasquid admin why` prints its parent's help.
    return [] if is_repetition else re.findall(r"^  (\S+)", listed, re.M), flags


def _invocations(text: str) -> Iterator[list[str]]:
    text = re.sub(r"\s# .*|\\\n", " ", text).replace("./dev sim ", "chasqui-sim ")
    text = re.sub(r"^(?=(admin|backup|cluster) [a-z])", "chasqui ", text)  # Prose often omits the program's name.
    launcher = r"sudo -u \S+|sudo|exec \S+ --|exec \S+|until|while|if|then|do|\w+=\S*"
    start = rf"(?:^|[|;&(){{]|\b(?:{launcher}) ) *(?=chasqui(?:d|-sim)? )"
    for found in re.finditer(start, text, re.M):
        command = re.sub(r"'[^']*'|\"[^\"]*\"", "QUOTED", text[found.end():])
        yield re.split(r"[|;&)<\n]|\d?>| -- ", command)[0].split()


def usage_errors(programs: pathlib.Path, text: str) -> Iterator[str]:
    """Checks each use of chasqui, chasquid and chasqui-sim in `text`. A word in capitals is a placeholder."""
    for program, *arguments in _invocations(text):
        path: tuple[str, ...] = (program,)
        shared: dict[str, bool] = {}
        words = iter(arguments)
        for word in words:
            subcommands, flags = _read_help(programs, path)
            flags = shared | flags
            if re.match(r"--?[a-z]", word):
                if word.partition("=")[0] not in flags:
                    yield f"`{' '.join(path)}` has no flag {word}"
                elif flags.get(word):
                    next(words, "")
            elif word in subcommands:
                shared = flags if path in SHARES_ITS_FLAGS else shared
                path += (word,)
            elif subcommands and word.islower():
                yield f"`{' '.join(path)}` has no subcommand {word}"
                break
