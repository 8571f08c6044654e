#!/usr/bin/env python3
"""Follows the pages about the simulator."""

import pathlib
import re

from pyharness import REPOSITORY
from pyharness.scenarios import main, scenario, slow_scenario
from reader import Reader, reading


def replay_failing_seed(reader: Reader) -> None:
    """Replays the seed that the simulator reports, because the page's seed changes with the sources."""
    [seed] = re.findall(r"first failing seed: (\d+)", reader.through("--seeds", code=1))
    [example] = re.findall(r"--seed \d+", reader.pending[0][1])
    reader.through(example, {example: f"--seed {seed}"}, code=1, shows="verdict +violated")


def follow_scenarios_page(reader: Reader, values: dict[str, str]) -> None:
    reader.open("docs/operating/scenarios.md")
    reader.founders = 3
    reader.start_all()
    [question] = reader.page.texts_under("Ask a question", "toml")
    pathlib.Path("question.toml").write_text(question)
    reader.through("run question.toml", shows="verdict +ok")
    reader.through("steps", shows="power-off SERVERS")
    reader.through("run cluster.toml", values, shows="node-1 dies")
    reader.through("--html")
    assert "lima-1" in pathlib.Path("run.html").read_text()
    reader.through("why", shows="to notice that lima-. was down")


def follow_simulator_page(reader: Reader, values: dict[str, str]) -> None:
    reader.open("docs/internals/simulator.md")
    reader.values = values
    reader.through("run", shows="verdict +ok")
    replay_failing_seed(reader)
    reader.through("--canary", code=1, shows="violated I7")
    reader.through("shrink", shows="replay: chasqui-sim replay small.txt")
    reader.through("why", shows="cursor_moved")

    pathlib.Path("tests/golden").mkdir(parents=True)
    reader.through("--rewrite", {"sim/check_hash": f"'{REPOSITORY}/sim/check_hash'", "build/release/bin": "bin"})
    assert pathlib.Path("tests/golden/sim_hash.txt").read_text().strip()


@scenario
def simulator(reader: Reader) -> None:
    """Limits the longest command to one run."""
    follow_simulator_page(reader, {"--seeds 1..9": "--seeds 1..1"})


@scenario
def scenarios(reader: Reader) -> None:
    follow_scenarios_page(reader, {"cluster.toml": "cluster.toml --fault 2"})


@slow_scenario
def scenarios_in_full(reader: Reader) -> None:
    follow_scenarios_page(reader, {})


@slow_scenario
def simulator_in_full(reader: Reader) -> None:
    follow_simulator_page(reader, {})


if __name__ == "__main__":
    main(reading)
