"""The locations in core/ that can be mutated, and how a measurement selects among them."""

import dataclasses
import functools
import hashlib
import pathlib
import re
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
CALLS_WITHOUT_EFFECT = re.compile(r"(::reserve|::Reserve|::IgnoreError|_suspend|check_invariants|[Ii]terator.*::operator(\+\+|--))$")


@functools.cache
def lines_of(file: str) -> list[bytes]:
    return (ROOT / file).read_bytes().split(b"\n")


@dataclasses.dataclass(frozen=True, order=True)
class Site:
    file: str
    line: int
    column: int
    kind: str  # "if" or "call", with a number if the location has several
    callee: str
    function: str
    index: int  # in the programs' table of sites

    @staticmethod
    def parse(index: int, row: str) -> "Site":
        name, callee, function = row.split("\t")
        file, line, column, kind = name.split(":")
        return Site(file, int(line), int(column), kind, callee, function, index)

    @property
    def name(self) -> str:
        return f"{self.file}:{self.line}:{self.column}:{self.kind}"

    @property
    def is_call(self) -> bool:
        return self.kind.startswith("call")

    @property
    def folder(self) -> str:
        """The row of the score table. Each service of core/node has its own."""
        return "/".join(self.file.split("/")[:-1][:3 if self.file.startswith("core/node/") else 2])

    def source(self) -> tuple[str, str]:
        """Returns the line's text before and from the site's column."""
        text = lines_of(self.file)[self.line - 1]
        return text[:self.column - 1].decode(), text[self.column - 1:].decode()

    def is_excluded(self) -> bool:
        """Exclusions are syntactic: assertions, instrumentation and capacity hints. No list names a survivor."""
        before, after = self.source()
        if "CHASQUI_CANARY" in before + after or ") CHASQUI_MARK(" in before + after or after.startswith("CHASQUI_"):
            return True
        if "points::" in self.callee or "check_invariants" in self.function:
            return True
        return self.is_call and CALLS_WITHOUT_EFFECT.search(self.callee) is not None

    def is_within(self, path: str) -> bool:
        """`path` is a folder, a file, FILE:LINE or the name of a mutant."""
        path = path.partition("=")[0]
        return self.name == path or self.name.startswith((path + "/", path + ":"))


def sample(sites: list[Site], salt: str, count: int) -> list[Site]:
    return sorted(sites, key=lambda site: hashlib.sha256(f"{salt} {site.name}".encode()).digest())[:count]


def lines_added_by(diff: str) -> set[tuple[str, int]]:
    """Reads a diff without context lines."""
    added: set[tuple[str, int]] = set()
    file = ""
    for row in diff.split("\n"):
        if row.startswith("+++ b/"):
            file = row.removeprefix("+++ b/")
        elif hunk := re.match(r"@@ \S+ \+(\d+)(?:,(\d+))? @@", row):
            added.update((file, int(hunk[1]) + offset) for offset in range(int(hunk[2] or 1)))
    return added


def git(*arguments: str) -> str:
    result = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, errors="replace", check=False)
    if result.returncode != 0:
        raise SystemExit(f"mutants: git {' '.join(arguments)} failed: {result.stderr.strip()}")
    return result.stdout


def lines_changed_since(commit: str) -> set[tuple[str, int]]:
    base = git("merge-base", commit, "HEAD").strip()
    changed = lines_added_by(git("diff-index", "--patch", "--unified=0", "--find-renames", base, "--", "core/*.cc"))
    for file in git("ls-files", "--others", "--exclude-standard", "--", "core/*.cc").splitlines():
        changed.update((file, line + 1) for line in range(len(lines_of(file))))
    return changed
