#!/usr/bin/env python3
"""Runs all parts of the comparison at a tiny size against the minimal broker, which needs no package. Usage: peers_test.py BIN"""

import json
import pathlib
import sys
import tempfile
import xml.etree.ElementTree

from pyharness.processes import run

PEERS = pathlib.Path(__file__).with_name("peers.py")
TINY = ("--devices 40 --conversations 200 --rate 50 --ramp 0 --warm-up 0 --seconds 1 "
        "--pairs 2 --groups 1 --members 4 --group-rate 50 --burst 1 --rounds 1")

with tempfile.TemporaryDirectory() as temporary:
    folder = pathlib.Path(temporary)
    output = run(PEERS, "--programs", sys.argv[1], "--folder", folder, "--peers", "floor", *TINY.split(), "--ignore-pace", "--json").stdout
    assert not list(folder.iterdir()), "the benchmark left data behind"
    parts = json.loads(output)["parts"]
    for part, figure in [("realistic", "cpu_us_per_message"), ("throughput", "cpu_us_per_message"), ("group", "last_member_p50_ms")]:
        floor = parts[part]["results"]["floor"]
        assert floor["runs"][0]["details"]["deliveries_verified"] > 0, floor
        assert floor["chasqui_ratio"][figure] > 0, floor

    (folder / "report.json").write_text(output)
    tables = run(PEERS, "--replay", folder / "report.json", "--chart", folder / "chart.svg", "--ignore-pace").stdout
    assert tables.count("\nMinimal broker") == len(parts), tables
    chart = xml.etree.ElementTree.parse(folder / "chart.svg")
    assert "Minimal broker" in chart.getroot().itertext()
    assert len(chart.findall("{*}rect[@class='chasqui']")) == len(chart.findall("{*}rect[@class='peer']")) == 4
