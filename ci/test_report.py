"""Reads CTest's JUnit files, and prints the summary of a test run."""

import dataclasses
import pathlib
import re
import xml.etree.ElementTree

SLOWEST_COUNT = 20
EXCERPT_COUNT = 3
EXCERPT_LINES = 24
FIRST_SIGN_OF_FAILURE = re.compile(r"^Traceback |: Failure$|^\s*not ok |^\s*✖ |ERROR: |Assertion")


@dataclasses.dataclass(frozen=True)
class Result:
    name: str
    outcome: str  # passed, failed or skipped
    seconds: float
    reason: str = ""  # for which it was skipped
    output: str = ""  # of a failed test


def skip_reason(output: str) -> str:
    """GoogleTest prints the reason below the location, and a script prints it last."""
    found = re.search(r": Skipped\n(.+)", output)
    return found[1] if found else (output.strip().splitlines() or ["no reason was given"])[-1]


def failure_excerpt(output: str) -> list[str]:
    """Returns the lines from the first sign of a failure on, or else the last lines."""
    lines = output.strip().splitlines()
    first = next((number for number, line in enumerate(lines) if FIRST_SIGN_OF_FAILURE.search(line)), -EXCERPT_LINES)
    return [f"  {line[:200]}" for line in lines[first:][:EXCERPT_LINES]]


def read_results(preset: str, junit: pathlib.Path) -> list[Result]:
    results = []
    for case in xml.etree.ElementTree.parse(junit).iter("testcase"):
        name, seconds = f"{preset}/{case.get('name')}", float(case.get("time", 0))
        skipped = case.find("skipped")
        # CTest also reports a missing program or a failed fixture as skipped.
        if skipped is not None and skipped.get("message", "").startswith("SKIP_"):
            results.append(Result(name, "skipped", seconds, skip_reason(case.findtext("system-out", ""))))
        elif case.get("status") == "run":
            results.append(Result(name, "passed", seconds))
        else:
            results.append(Result(name, "failed", seconds, output=case.findtext("system-out", "")))
    return results


def summary(results: list[Result], stages: list[tuple[str, float]], errors: list[str]) -> str:
    with_outcome = {outcome: [one for one in results if one.outcome == outcome] for outcome in ("passed", "failed", "skipped")}
    slowest = sorted(results, key=lambda one: -one.seconds)[:SLOWEST_COUNT]
    sections = {
        "Stages (builds overlap with tests)": [f"{seconds:6.0f} s  {name}" for name, seconds in stages],
        "Slowest tests": [f"{one.seconds:6.1f} s  {one.name}" for one in slowest],
        "Skipped": [f"  {one.name}: {one.reason}" for one in with_outcome["skipped"]],
        # The tests of later presets push the full output far up, and a CI service may show only the end of the log.
        **{f"Output of {one.name}": failure_excerpt(one.output) for one in with_outcome["failed"][:EXCERPT_COUNT]},
        "Failed": [f"  {name}" for name in [one.name for one in with_outcome["failed"]] + errors],
    }
    lines = [line for title, rows in sections.items() if rows for line in ("", f"{title}:", *rows)]
    counts = f"{len(with_outcome['passed'])} passed, {len(with_outcome['failed']) + len(errors)} failed"
    return "\n".join([*lines, "", f"{counts}, {len(with_outcome['skipped'])} skipped"])
