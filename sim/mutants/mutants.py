#!/usr/bin/env python3
"""Applies and refreshes the patches that inject bugs into the simulator's copy of the core. See README.md."""

import argparse
import difflib
import re
import sys
from dataclasses import dataclass
from pathlib import Path

PATCHES = Path("sim/mutants")
DRAFTS = Path("build/mutants")
TOOL = PATCHES / "mutants.py"
REJECTED = "<<<<<<< Make this change in the code above, then delete this block."
DEFINITION = re.compile(r"(?=[A-Za-z\[]).*?([\w:~]+)\(")
STRING_OR_COMMENT = re.compile(r'"(?:\\.|[^"\\])*"|\'[()"]\'|//.*')

# A line of a patched file: the number of the source line that it keeps, replaces or precedes, and its text.
Line = tuple[int, str]


class PatchError(Exception):
    """A failure whose message names the file and the fix."""


@dataclass
class Hunk:
    """One change. Each line starts with ' ' (context), '-' (removed) or '+' (added)."""

    function: str
    lines: list[str]
    line_in_patch: int = 0

    def old(self) -> list[str]:
        return [line[1:] for line in self.lines if line[0] != "+"]

    def matches(self, source: list[str]) -> list[int]:
        """Returns each index at which the hunk's function contains its context and removed lines."""
        old = self.old()
        found = (at for at in range(len(source)) if old and source[at:at + len(old)] == old)
        return [at for at in found if function_at(source, at) == self.function]

    def __str__(self) -> str:
        return "".join(f"{line.rstrip()}\n" for line in [f"@@ {self.function}", *self.lines])


def function_at(source: list[str], index: int) -> str:
    """Returns the name of the unindented function definition that contains a line, or "" if there is none."""
    for line in reversed(source[:index + 1]):
        if line.startswith("}"):
            break
        if match := DEFINITION.match(line):
            return match[1]
    return ""


def read_lines(path: Path) -> list[str]:
    return path.read_text(encoding="utf-8").splitlines()


def write(path: Path, text: str) -> None:
    """Writes a file unless it already has this text, so that the build does not recompile it."""
    if not path.exists() or path.read_text(encoding="utf-8") != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")


def patch_of(path: Path) -> Path:
    return PATCHES / f"{path}.patch"


def patched_paths(root: Path) -> list[Path]:
    """Returns the source files that have a patch, relative to `root`."""
    return sorted(patch.relative_to(root / PATCHES).with_suffix("") for patch in (root / PATCHES).rglob("*.patch"))


def read_hunks(root: Path, path: Path) -> list[Hunk]:
    patch = patch_of(path)
    hunks: list[Hunk] = []
    for number, line in enumerate(read_lines(root / patch) if (root / patch).exists() else [], 1):
        if line.startswith("@@"):
            hunks.append(Hunk(line[2:].strip(), [], number))
        elif hunks and line[:1] in ("", " ", "-", "+"):
            hunks[-1].lines.append(line or " ")
        else:
            raise PatchError(f"{patch}:{number}: this line is not part of a hunk: see {PATCHES}/README.md")
    return hunks


def apply_hunks(source: list[str], hunks: list[Hunk]) -> tuple[list[Line], list[Hunk]]:
    """Returns the patched lines, and the hunks that were rejected as unmatched, ambiguous or out of order."""
    numbered = list(enumerate(source, 1))
    result: list[Line] = []
    rejected: list[Hunk] = []
    done = 0
    for hunk in hunks:
        matches = hunk.matches(source)
        if len(matches) != 1 or matches[0] < done:
            rejected.append(hunk)
            continue
        result += numbered[done:matches[0]]
        done = origin = matches[0]
        for line in hunk.lines:
            if line[0] == " ":
                result.append(numbered[done])
                done = origin = done + 1
            elif line[0] == "-":
                done += 1
            else:
                result.append((origin + 1, line[1:]))
                if origin + 1 < done:
                    origin += 1
    return result + numbered[done:], rejected


def patched(root: Path, path: Path) -> list[Line]:
    """Returns a source file with its patch applied, if it has one. Raises PatchError if any hunk is rejected."""
    if not (root / path).exists():
        raise PatchError(f"{patch_of(path)}:1: {path} does not exist: move or delete the patch with its source file")
    lines, rejected = apply_hunks(read_lines(root / path), read_hunks(root, path))
    if rejected:
        raise PatchError(
            f"{patch_of(path)}:{rejected[0].line_in_patch}: this hunk no longer applies to exactly one place in "
            f"{path}. To refresh it, run `{TOOL} edit {path}`, fix the draft, and run `{TOOL} save {path}`"
        )
    return lines


def plain_text(lines: list[Line]) -> str:
    return "".join(f"{text}\n" for _, text in lines)


def with_line_directives(lines: list[Line], source: Path) -> str:
    """Returns the text with #line directives, so that diagnostics, assertions and debuggers name the source file."""
    result = [f'#line 1 "{source}"']
    current = 1
    macro_depth = 0  # C++ does not allow a directive among the arguments of a macro.
    for number, text in lines:
        if number != current and macro_depth == 0:
            result.append(f"#line {number}")
            current = number
        result.append(text)
        current += 1
        for token in re.findall(r"\b[A-Z_]{2,}\(|[()]", STRING_OR_COMMENT.sub("", text)):
            if macro_depth > 0 or len(token) > 1:
                macro_depth += -1 if token == ")" else 1
    return "\n".join(result) + "\n"


def anchor(source: list[str], begin: int, end: int) -> tuple[int, int]:
    """Widens a range of changed lines by the least context that identifies it."""
    if begin == end:  # Inserted code depends on both of its neighbours, but an include needs only one.
        follows_include = begin > 0 and source[begin - 1].startswith("#include")
        begin, end = max(begin - 1, 0), end if follows_include else min(end + 1, len(source))
    while end - begin < len(source):
        context = Hunk(function_at(source, begin), [f" {line}" for line in source[begin:end]])
        if len(context.matches(source)) == 1 and re.search(r"\w\W+\w", " ".join(source[begin:end])):
            break
        begin, end = max(begin - 1, 0), min(end + 1, len(source))
    return begin, end


def make_hunks(source: list[str], draft: list[str]) -> list[Hunk]:
    """Returns the hunks that turn `source` into `draft`."""
    opcodes = difflib.SequenceMatcher(None, source, draft, autojunk=False).get_opcodes()
    groups: list[tuple[int, int, list[tuple[int, int, list[str]]]]] = []
    for tag, first, last, new_first, new_last in opcodes:
        if tag == "equal":
            continue
        begin, end = anchor(source, first, last)
        changes = [(first, last, draft[new_first:new_last])]
        while groups and begin < groups[-1][1]:  # Changes whose context overlaps share a hunk.
            earlier_begin, earlier_end, earlier = groups.pop()
            begin, end, changes = min(begin, earlier_begin), max(end, earlier_end), earlier + changes
        groups.append((begin, end, changes))
    hunks = []
    for begin, end, changes in groups:
        lines: list[str] = []
        done = begin
        for first, last, added in changes:
            for sign, texts in ((" ", source[done:first]), ("-", source[first:last]), ("+", added)):
                lines += [sign + text for text in texts]
            done = last
        hunks.append(Hunk(function_at(source, begin), lines + [f" {text}" for text in source[done:end]]))
    return hunks


def apply_all(root: Path, folder: Path, *, line_directives: bool) -> None:
    for path in patched_paths(root):
        lines = patched(root, path)
        write(folder / path, with_line_directives(lines, Path(path)) if line_directives else plain_text(lines))


def edit(root: Path, path: Path) -> None:
    draft = root / DRAFTS / path
    if draft.exists():
        raise PatchError(f"{draft} already exists: run `{TOOL} save {path}`, or delete the draft")
    lines, rejected = apply_hunks(read_lines(root / path), read_hunks(root, path))
    write(draft, plain_text(lines) + "".join(f"{REJECTED}\n{hunk}>>>>>>>\n" for hunk in rejected))
    draft.with_suffix(".base").write_bytes((root / path).read_bytes())
    print(f"Edit {draft}, then run `{TOOL} save {path}`.")
    if rejected:
        print(f"The draft ends with {len(rejected)} rejected hunk(s) for you to apply.")


def save(root: Path, path: Path) -> None:
    draft = root / DRAFTS / path
    base = draft.with_suffix(".base")
    if not draft.exists():
        raise PatchError(f"{draft} does not exist: run `{TOOL} edit {path}` first")
    source, lines = read_lines(root / path), read_lines(draft)
    if source != read_lines(base):  # The patch would undo that change in the simulator.
        raise PatchError(f"{path} changed after the draft was made: move {draft} away and run `{TOOL} edit {path}`")
    if REJECTED in lines:
        raise PatchError(f"{draft}:{lines.index(REJECTED) + 1}: apply this rejected hunk and delete its block")
    if hunks := make_hunks(source, lines):
        write(root / patch_of(path), "".join(map(str, hunks)))
        print(f"Wrote {patch_of(path)}.")
    else:
        (root / patch_of(path)).unlink(missing_ok=True)
        print(f"The draft equals {path}, which now has no patch.")
    draft.unlink()
    base.unlink()


def core_source(text: str) -> Path:
    if not re.fullmatch(r"core(/\w+)+\.cc", text):
        raise argparse.ArgumentTypeError(f"{text} is not a core source file: pass a path such as core/shard/about.cc")
    return Path(text)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", type=Path, default=Path(__file__).resolve().parents[2], help="the source tree")
    commands = parser.add_subparsers(dest="command", required=True)
    applying = commands.add_parser("apply", help="write a patched copy of every source file that has a patch")
    applying.add_argument("folder", type=Path, help="the folder that receives the copies")
    applying.add_argument("--line-directives", action="store_true", help="keep the source's file name and line numbers")
    for name, text in (("edit", f"write a patched draft to {DRAFTS}/"), ("save", "turn the draft into the patch")):
        commands.add_parser(name, help=text).add_argument("source", type=core_source, help="a .cc file in core/")
    arguments = parser.parse_args()
    try:
        if arguments.command == "edit":
            edit(arguments.root, arguments.source)
        elif arguments.command == "save":
            save(arguments.root, arguments.source)
        elif arguments.folder.resolve() == arguments.root.resolve():
            parser.error(f"copies in {arguments.folder} would overwrite the sources: pass another folder")
        else:
            apply_all(arguments.root, arguments.folder, line_directives=arguments.line_directives)
    except (PatchError, OSError) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
