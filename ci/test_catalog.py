"""Lists the tests of the build folders before they are built, and selects among them by tier, folder or name."""

import dataclasses
import functools
import json
import os
import pathlib
import re
import subprocess
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
EXTENDED = "ci/extended_tests.txt"
OWN_BUILD = "ci/own_build_tests.txt"
TEST_MACRO = re.compile(r"^(?:TYPED_TEST|TEST|RC_GTEST)\w*\(\s*(\w+),\s*(\w+)", re.MULTILINE)
INCLUDE = re.compile(r'^#include "(.+)"', re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Test:
    """A script test, or the GoogleTest cases of one source file or with one name."""

    preset: str
    name: str
    targets: tuple[str, ...]  # that it needs
    paths: tuple[str, ...]  # of its source, or of its CMakeLists.txt and its script
    is_slow: bool = False
    program: str = ""  # of a GoogleTest case
    stands_for: tuple[str, ...] = ()  # In the check build, these are the presets that its labels select.

    @property
    def identity(self) -> tuple[str, str]:
        """Is the same in every build that registers the test."""
        return self.program, self.name.removeprefix(f"{self.preset}.")


def list_ctest(preset: str) -> dict[str, Any]:
    command = ["ctest", "--test-dir", str(ROOT / "build" / preset), "--show-only=json-v1"]
    listing: dict[str, Any] = json.loads(subprocess.check_output(command, text=True))
    return listing


def labels_of(entry: dict[str, Any]) -> list[str]:
    return next((one["value"] for one in entry.get("properties", []) if one["name"] == "LABELS"), [])


def program_of(entry: dict[str, Any]) -> str:
    """Returns "" unless GoogleTest's discovery has added the entry."""
    command = entry.get("command", [])
    return str(os.path.basename(command[0])) if "--gtest_also_run_disabled_tests" in command else ""


@functools.cache
def read(path: str) -> str:
    return (ROOT / path).read_text() if (ROOT / path).is_file() else ""


def cases_in(source: str) -> list[str]:
    """A typed suite can be in a header, which several sources instantiate."""
    texts = [read(source), *map(read, INCLUDE.findall(read(source)))]
    return [f"{suite}.{case}" for text in texts for suite, case in TEST_MACRO.findall(text)]


def replaced_presets(preset: str, labels: list[str]) -> tuple[str, ...]:
    """Follows the rules of cmake/tests.cmake."""
    if preset != "check":
        return ()
    if "release_too" in labels:
        return ("release", "dev")
    return ("release",) if "release" in labels else ("dev",)


def read_catalog(preset: str) -> list[Test]:
    tests = []
    for line in (ROOT / "build" / preset / "test_programs.tsv").read_text().splitlines():
        program, prefix, labels, sources = line.split("\t")
        presets = replaced_presets(preset, labels.split(";"))
        for source in (os.path.relpath(path, ROOT) for path in sources.split(";")):
            tests += [Test(preset, prefix + case, (program,), (source,), "slow" in labels, program, presets) for case in cases_in(source)]
    listing = list_ctest(preset)
    graph = listing["backtraceGraph"]
    for entry in listing["tests"]:
        if program_of(entry) or entry["name"].endswith("_NOT_BUILT"):
            continue
        node = graph["nodes"][entry["backtrace"]]
        while "parent" in node:
            node = graph["nodes"][node["parent"]]
        files = [graph["files"][node["file"]], *entry.get("command", [])]
        paths = [os.path.relpath(path, ROOT) for path in files if path.startswith(f"{ROOT}/")]
        targets = [label.removeprefix("needs=") for label in labels_of(entry) if label.startswith("needs=")]
        presets = replaced_presets(preset, labels_of(entry))
        tests.append(Test(preset, entry["name"], tuple(targets), tuple(paths), "slow" in labels_of(entry), stands_for=presets))
    return tests


class Patterns:
    """Lines with a regular expression for the whole of PRESET/TEST, PRESET/PROGRAM or PRESET/SOURCE."""

    def __init__(self, text: str) -> None:
        self.patterns = [line for line in text.splitlines() if line and not line.startswith("#")]

    @staticmethod
    def matches(pattern: str, test: Test) -> bool:
        names = (test.name, test.program, test.paths[0]) if test.program else (test.name,)
        return any(re.fullmatch(pattern, f"{test.preset}/{name}") for name in names)

    def __contains__(self, test: Test) -> bool:
        return any(self.matches(pattern, test) for pattern in self.patterns)

    def unused_patterns(self, tests: list[Test]) -> list[str]:
        return [pattern for pattern in self.patterns if not any(self.matches(pattern, test) for test in tests)]


class Tiers(Patterns):
    """Every test is in the first tier unless a pattern moves it, or its program or source, to the second."""

    def is_quick(self, test: Test) -> bool:
        if test.stands_for:
            return any(self.is_quick(dataclasses.replace(test, preset=preset, stands_for=())) for preset in test.stands_for)
        return not test.is_slow and test not in self


def first_tier(catalog: list[Test], tiers: Tiers, own_build: Patterns) -> list[Test]:
    """Runs each test in the check build, unless that build lacks it or `own_build` lists it."""
    in_check = {test.identity: test for test in catalog if test.preset == "check"}
    others = [test for test in catalog if test.preset != "check"]
    chosen = [test if test in own_build else in_check.get(test.identity, test) for test in others if tiers.is_quick(test)]
    elsewhere = {test.identity for test in others}
    chosen += [test for test in in_check.values() if test.identity not in elsewhere and tiers.is_quick(test)]
    return list(dict.fromkeys(chosen))


def both_tiers(catalog: list[Test], tiers: Tiers, own_build: Patterns) -> list[Test]:
    """Adds the second tier in its own builds, and repeats the dev build's share of the first tier with sanitizers."""
    added = [test for test in catalog if test.preset != "check" and not test.is_slow and (test.preset == "dev" or test in tiers)]
    return list(dict.fromkeys(first_tier(catalog, tiers, own_build) + added))


def one_build_each(tests: list[Test], tiers: Tiers) -> list[Test]:
    """Of a test that several builds register, keeps the one that is in the first tier."""
    chosen: dict[tuple[str, str], Test] = {}
    for test in sorted(tests, key=lambda one: (not tiers.is_quick(dataclasses.replace(one, name=one.program or one.name)), one.preset)):
        chosen.setdefault(test.identity, test)
    return list(chosen.values())


def names_folder(test: Test, folder: str) -> bool:
    """Whether a Python module of a process test's suite names the folder, as the tests of the Helm chart do."""
    is_suite = not test.program and test.paths[0].startswith("tests/")
    return is_suite and any(f"{folder}/" in module.read_text() for module in (ROOT / test.paths[0]).parent.glob("*.py"))


def tests_of_folder(tests: list[Test], folder: str) -> list[Test]:
    """A folder without tests of its own gets those that include its headers, or else those of its parent.
    It also gets the suites that name it."""
    tests = [test for test in tests if not test.is_slow]
    suites: list[Test] = []
    while folder not in ("", "."):
        prefix = folder + "/"
        own = [test for test in tests if any(path.startswith(prefix) for path in test.paths)]
        if not own:
            suites += [test for test in tests if names_folder(test, folder)]
        if found := own or [test for test in tests if test.program and f'#include "{prefix}' in read(test.paths[0])]:
            return list(dict.fromkeys(found + suites))
        folder = os.path.dirname(folder)
    return list(dict.fromkeys(suites))


def test_numbers(listing: dict[str, Any], selected: list[Test], catalog: list[Test]) -> list[int]:
    """Returns the CTest numbers of the selected tests. A case that the catalog does not know runs with its program."""
    wanted = {(test.program, test.name) for test in selected}
    known = {(test.program, test.name) for test in catalog}
    programs = {test.program for test in selected if test.program}
    numbers = []
    for number, entry in enumerate(listing["tests"], 1):
        program, name = program_of(entry), entry["name"]
        if program:
            # The filter is [INSTANCE/]SUITE[/TYPE].CASE[/VALUE].
            suite, case = entry["command"][1].removeprefix("--gtest_filter=").split(".", 1)
            prefix = next((one for one in ("release.", "tsan.") if name.startswith(one)), "")
            names = [f"{prefix}{part}.{case.split('/')[0]}" for part in suite.split("/")]
            name = next((one for one in names if (program, one) in known), name)
        if (program, name) in wanted or (program in programs and (program, name) not in known):
            numbers.append(number)
    return numbers
