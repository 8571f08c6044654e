#!/usr/bin/env python3
"""Measures how many random bugs in core/ the simulator and the unit tests detect (docs/internals/mutation_testing.md)."""

import argparse
import concurrent.futures
import dataclasses
import itertools
import os
import shlex
import subprocess
import sys
import time
from collections.abc import Callable
from typing import TypeVar

import programs
import sites
from programs import KILLS, SIMULATOR_KILLS, Command, Run
from sites import ROOT, Site

Item = TypeVar("Item")
Result = TypeVar("Result")


@dataclasses.dataclass
class Mutant:
    site: Site
    lost_value: bool  # the value that the condition no longer has; True for a call
    runs: list[Run] = dataclasses.field(default_factory=list)

    @staticmethod
    def at(site: Site, seeds: list[Run]) -> "Mutant":
        """A condition loses its rarer value, like a forgotten guard."""
        return Mutant(site, site.is_call or sum(seed.count(site, True) - seed.count(site, False) for seed in seeds) <= 0)

    @property
    def name(self) -> str:
        return f"{self.site.name}={'skip' if self.site.is_call else 'false' if self.lost_value else 'true'}"

    @property
    def outcome(self) -> str:
        if not self.runs:
            return "not reached"
        return self.runs[-1].outcome if self.runs[-1].outcome in KILLS else "survived"

    def hits_in(self, clean: Run) -> int:
        return clean.count(self.site, self.lost_value)

    def best_seeds(self, seeds: list[Run]) -> list[Run]:
        """The topologies take turns, because the one that reaches a line most often may never depend on it."""
        by_topology: dict[Command, list[Run]] = {}
        for seed in sorted(filter(self.hits_in, seeds), key=lambda seed: -self.hits_in(seed) / (seed.cpu_s + 0.2)):
            by_topology.setdefault(programs.topology_of(seed.command), []).append(seed)
        return [seed for turn in itertools.zip_longest(*by_topology.values()) for seed in turn if seed]

    def test(self, seeds: list[Run], tries: int, suites: list[Run]) -> None:
        for clean in self.best_seeds(seeds)[:tries] + sorted(filter(self.hits_in, suites), key=lambda suite: suite.cpu_s):
            self.runs.append(programs.run(clean.command, self.name, int(5 + 5 * clean.cpu_s)))
            if self.outcome in KILLS:
                return

    def describe(self) -> str:
        before, after = self.site.source()
        seeds = sum(run.command[0] == programs.SIMULATOR for run in self.runs)
        lines = [f"{self.name}: {self.outcome} ({seeds} seeds, {len(self.runs) - seeds} test suites)", f"{before.lstrip()}»{after}"]
        if self.outcome in KILLS:
            lines.append(self.runs[-1].detail)
        if self.runs:
            limits = programs.limits(60) if self.outcome == "hang" else ()
            lines.append(f"CHASQUI_MUTANT={self.name} {shlex.join(limits + self.runs[-1 if self.outcome in KILLS else 0].command)}")
        return "\n    ".join(lines)


def in_parallel(what: str, function: Callable[[Item], Result], items: list[Item]) -> list[Result]:
    results: list[Result] = []
    reported = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("CHASQUI_JOBS") or len(os.sched_getaffinity(0)))) as pool:
        for result in pool.map(function, items):
            results.append(result)
            if time.monotonic() - reported > 30:
                print(f"mutants: {len(results)} of {len(items)} {what}", file=sys.stderr)
                reported = time.monotonic()
    return results


def profile(what: str, commands: list[Command], failures: list[Run]) -> list[Run]:
    """Returns the runs that pass without a mutant. Any other run would seem to kill every mutant."""
    runs = in_parallel(what, programs.run, commands)
    failures += [run for run in runs if run.outcome in KILLS]
    return [run for run in runs if run.outcome == "ok"]


def score_row(label: str, mutants: list[Mutant], drawn: list[Mutant], seeds: list[Run], has_tests: bool) -> str:
    reached = sum(any(map(mutant.hits_in, seeds)) for mutant in mutants) / len(mutants)
    columns = [("checker",), SIMULATOR_KILLS, KILLS][:3 if has_tests else 2] if drawn else []
    shares = [sum(mutant.outcome in outcomes for mutant in drawn) / len(drawn) for outcomes in columns]
    return f"{label:24}{len(mutants):8}{reached:9.1%}{len(drawn):8}" + "".join(f"{share:12.1%}" for share in shares)


def parse_arguments() -> argparse.Namespace:
    def count(text: str) -> int:
        if not text.isdecimal():
            raise argparse.ArgumentTypeError(f"{text} is not a count: pass a whole number")
        return int(text)

    parser = argparse.ArgumentParser(prog="./dev mutants", description=__doc__)
    parser.add_argument("paths", nargs="*", metavar="PATH", help="a folder or file of core/, FILE:LINE, or a mutant (default: core)")
    parser.add_argument("--changed", nargs="?", const="HEAD", metavar="COMMIT", help="only lines changed since COMMIT (default: HEAD)")
    parser.add_argument("--sample", type=count, metavar="N", help="mutants for each folder (default: 150 in all, or 60 with --changed)")
    parser.add_argument("--salt", default="", help="any text, to draw another sample")
    parser.add_argument("--first-seed", type=count, default=9001, metavar="N", help="the first simulator seed (default: 9001)")
    parser.add_argument("--seeds", type=count, default=300, metavar="N", help="seeds to run without a mutant (default: 300)")
    parser.add_argument("--tries", type=count, default=10, metavar="N", help="most seeds to run with one mutant (default: 10)")
    parser.add_argument("--no-unit-tests", dest="unit_tests", action="store_false", help="measure only the simulator")
    parser.add_argument("--show-killed", action="store_true", help="also list the mutants that were detected")
    arguments = parser.parse_args()
    if arguments.changed and arguments.changed.startswith(("core", "./core")) and (ROOT / arguments.changed).exists():
        arguments.paths, arguments.changed = [arguments.changed, *arguments.paths], "HEAD"
    if arguments.tries == 0:
        parser.error("--tries 0 would run no seed: pass at least 1, or --sample 0 to measure only the reach")
    arguments.paths = [os.path.relpath(ROOT / path, ROOT) for path in arguments.paths or ["core"]]
    for path in arguments.paths:
        if path.split("/")[0] != "core" or not (ROOT / path.partition(":")[0]).exists():
            parser.error(f"{path} is not a folder or file of the core: pass one such as core/shard")
    return arguments


def build(unit_tests: bool) -> None:
    commands = [["ci/install-deps", "mutants"], ["ci/build", "release", "mutated_sim", *(["mutated_tests"] if unit_tests else [])]]
    cache = ROOT / "build/release/CMakeCache.txt"
    if not cache.exists() or "CHASQUI_MUTATION:BOOL=ON" not in cache.read_text():
        commands.insert(1, ["cmake", "--preset", "release", "--log-level=ERROR", "-D", "CHASQUI_MUTATION=ON"])
    for command in commands:
        if subprocess.call(command, cwd=ROOT, stdout=sys.stderr) != 0:
            sys.exit(f"mutants: {shlex.join(command)} failed")
    programs.discard_outdated_results()


def select_sites(paths: list[str], changed: set[tuple[str, int]] | None) -> dict[str, list[Site]]:
    by_folder: dict[str, list[Site]] = {}
    for index, row in enumerate(programs.site_table(programs.SIMULATOR)):
        site = Site.parse(index, row)
        if any(map(site.is_within, paths)) and (changed is None or (site.file, site.line) in changed) and not site.is_excluded():
            by_folder.setdefault(site.folder, []).append(site)
    for path in paths if changed is None else []:
        if not any(site.is_within(path) for some in by_folder.values() for site in some):
            sys.exit(f"mutants: {path} has no mutant. Headers and tests have none. After an edit, pass the new FILE:LINE.")
    return dict(sorted(by_folder.items()))


def main() -> int:
    arguments = parse_arguments()
    changed = sites.lines_changed_since(arguments.changed) if arguments.changed else None
    if changed == set():
        print(f"mutants: nothing to measure, because no .cc file of core/ has new lines since {arguments.changed}")
        return 0
    build(arguments.unit_tests)
    by_folder = select_sites(arguments.paths, changed)
    if not by_folder:
        print("mutants: nothing to measure, because the changed lines have no condition or call statement")
        return 0

    failures: list[Run] = []
    seeds = profile("seeds", programs.simulations(arguments.first_seed, arguments.seeds, list(by_folder)), failures)
    suites = profile("test suites", programs.test_suites() if arguments.unit_tests else [], failures)
    mutants = {site: Mutant.at(site, seeds) for some in by_folder.values() for site in some}
    per_folder = (60 if changed else 150) // len(by_folder) if arguments.sample is None else arguments.sample
    drawn = [mutants[site] for some in by_folder.values() for site in sorted(sites.sample(some, arguments.salt, per_folder))]
    in_parallel("mutants", lambda mutant: mutant.test(seeds, arguments.tries, suites), drawn)

    for mutant in drawn:
        if mutant.outcome not in KILLS or arguments.show_killed or len(drawn) == 1:
            print(mutant.describe())
    print(f"\n{'Folder':24} Mutants  Reached  Sample     Checker   Simulator" + ("  With tests" if arguments.unit_tests else ""))
    for folder, some in by_folder.items():
        of_folder = [mutant for mutant in drawn if mutant.site.folder == folder]
        print(score_row(folder, [mutants[site] for site in some], of_folder, seeds, arguments.unit_tests))
    print(score_row("Total", list(mutants.values()), drawn, seeds, arguments.unit_tests))
    for run in failures:
        print(f"mutants: this fails without a mutant, and was not used: {shlex.join(run.command)}\n    {run.detail}", file=sys.stderr)
    return 1 if failures else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit("mutants: interrupted. Run the same command to continue.")
