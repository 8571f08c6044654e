#!/usr/bin/env python3
"""Tests scenarios through the command line. Usage: sim/check_scenarios.py PROGRAM [unittest arguments]"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
from typing import Any

PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()
EXAMPLES = pathlib.Path(__file__).resolve().parent / "examples"
SMALL = "shards = 4\npeople = 12\nmessages_per_s = 6\nseeds = 2\n"
THREE = 'servers = ["a", "b", "c"]\n' + SMALL
FOUR = 'servers = ["a", "b", "c", "d", {name = "e", spare = true}]\n' + SMALL


def run(*arguments: object, code: int = 0) -> str:
    ran = subprocess.run([PROGRAM, *map(str, arguments)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    assert ran.returncode == code, f"{arguments} exited with {ran.returncode}:\n{ran.stdout}"
    return ran.stdout


def write(cluster: str, *steps: str, more: str = "") -> str:
    pathlib.Path("s.toml").write_text(f"{cluster}steps = {json.dumps(steps)}\n{more}")
    return "s.toml"


class Scenarios(unittest.TestCase):
    def setUp(self) -> None:
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))

    def test_the_examples_pass(self) -> None:
        for example in sorted(EXAMPLES.glob("*.toml")):
            with self.subTest(example.name):
                self.assertIn("verdict  ok", run("run", example, "--seeds", "1..2"))

    def test_the_incidents_with_snapshots_transfer_one(self) -> None:
        for name in ("snapshot_slower_than_log", "snapshot_over_divergent_log"):
            self.assertIn("note snapshot_taken", run("run", EXAMPLES / f"{name}.toml", "--seed", 1, "--trace"))

    def test_each_action_happens(self) -> None:
        operands = {"SERVERS from SERVERS": "a from b, c", "SERVERS to SERVERS": "a to b", "N from SERVER to SERVER": "0 from a to d",
                    "N on SERVER": "1 on b", "N people": "3 people", "SERVERS": "b", "by DURATION": "by 200ms", "[for DURATION]": "for 5s",
                    "[region NAME]": "", "DURATION": "30d", "NAME": "flood", " N": " 1", " (brief)": ""}
        before = {"undrain": ["8s drain b"], "remove": ["5s drain b"], "roll-back": ["8s upgrade b"], "close-cell": ["8s add-cell"],
                  "open-cell": ["8s add-cell", "12s close-cell 1"]}
        usages = [line for line in run("steps").split("\n\n")[1].splitlines() if not line.startswith(" ")]
        self.assertGreater(len(usages), 50)
        for step in usages:
            for placeholder, value in operands.items():
                step = step.replace(placeholder, value)
            with self.subTest(step):
                steps = [*before.get(step.split()[0], []), "20s " + step.replace("join b", "join e")]
                self.assertIn("verdict  ok", run("run", write(FOUR, *steps), "--seed", 1))

    def test_mistakes_are_refused_with_a_line_and_a_suggestion(self) -> None:
        cluster = 'servers = [{zone = "lima", count = 2}, {name = "cusco-1", zone = "cusco"}]\n'
        mistakes = {
            "20s crahs lima-1": "Did you mean `crash`",
            "20s crash lima1": "no server `lima1`. Did you mean `lima-1`",
            "20s crash lima": "Did you mean `zone lima`",
            "20s crash zone lim": "Did you mean `lima`",
            "20s crash region south": "Give the servers a region",
            "20 crash lima-1": "has no unit: did you mean 20s",
            "crash lima-1": "it has no time",
            "20s crash lima-1 for 30": "did you mean 30s",
            "20s crash lima-1 for 1,5s": "decimal point",
            "20s crash lima-1 for 3 weeks": "has no unit",
            "1s crash lima-1": "when people begin to write",
            "200s crash lima-1": "the run ends at 60 s",
            "50s crash lima-1 for 30s": "raise or omit `duration`",
            "20s crash lima-1 lima-2": "separate servers with commas",
            "20s cut lima-1 from lima-1": "lima-1 is on both sides",
            "20s slow-disk lima-1": "`by` is missing",
            "20s destroy lima-1 for 5s": "`for` is unexpected",
            "20s silence-shard 64": "must be from 0 to 63",
            "20s join lima-1": "spare = true",
        }
        for step, suggestion in mistakes.items():
            with self.subTest(step):
                said = run("run", write(cluster + 'duration = "60s"\n', step), code=2)
                self.assertIn(f's.toml:3: step "{step}"', said)
                self.assertIn(suggestion, said)
        for more, suggestion in {"expect = {longest_wait = 15}": "needs a unit", "expect = {lots = 0}": "Did you mean lost?",
                                 "limits = {heartbeat_ms = 0}": "from 1 to", "limits = {heartbeat_ms = 400}": "three times",
                                 'config = "absent.toml"': "absent.toml"}.items():
            self.assertRegex(run("run", write(cluster, "20s crash lima-1", more=more), code=2), "s.toml:3: .*" + re.escape(suggestion))

    def test_a_file_means_the_same_however_it_was_saved(self) -> None:
        clean = run("plan", write(THREE, "20s crash a, b for 1.5s"))
        text = THREE + 'steps = ["At 20 s  CRASH\u00a0a and b for 1500 ms"] # a comment\n'
        for encoding in ("utf-8-sig", "utf-16"):
            pathlib.Path("saved.toml.txt").write_bytes(text.replace("\n", "\r\n").encode(encoding))
            self.assertEqual(run("plan", "saved.toml.txt"), clean)
        pathlib.Path("plan.txt").write_bytes(clean.replace("\n", " # a comment\r\n").encode("utf-8-sig"))
        self.assertIn(run("run", "s.toml", "--seed", 1, "--print-hash").strip(), run("replay", "plan.txt"))

    def test_the_limits_of_a_server_apply(self) -> None:
        limits = "[limits]\nelection_timeout_ms = 6000\nsend_device_burst = 1\nsend_device_refill_ms = 3000\n"
        pathlib.Path("chasquid.toml").write_text(f'listen = "0.0.0.0:443"\n[node]\nshards = 2\n{limits}')
        cluster = 'servers = ["a", "b", "c"]\npeople = 12\nmessages_per_s = 6\nseeds = 1\n'
        waits = [json.loads(run("run", write(cluster, "40s restart a", more=more), "--json"))["longest_wait_ms"]["worst"]
                 for more in ("shards = 2", 'config = "chasquid.toml"')]
        self.assertGreater(waits[1], waits[0] + 3000)
        self.assertIn("\nshards 2\n", run("plan", "s.toml"))

    def test_a_step_that_does_not_happen_fails_unless_that_is_expected(self) -> None:
        outcomes = {("20s remove c",): "refused", ("10s crash a for 20s", "20s pause a for 1s"): "impossible",
                    ("10s crash a for 20s", "20s hang-disk a for 5s"): "impossible"}
        for steps, outcome in outcomes.items():
            self.assertIn(f'the step "{steps[-1]}" was {outcome}: ', run("run", write(THREE, *steps), code=1))
            self.assertIn(f"{outcome}, as expected", run("run", write(THREE, *steps[:-1], f"{steps[-1]} expect {outcome}")))
        self.assertIn("was done", run("run", write(THREE, "20s crash a expect refused"), code=1))

    def test_a_permanent_outage_is_a_failure(self) -> None:
        self.assertIn("4 shards permanently lost the majority", run("run", write(THREE, "20s destroy a", "25s wipe b"), code=1))
        answer = json.loads(run("run", write('servers = ["alone"]\n' + SMALL, "20s destroy alone"), "--json", code=1))
        self.assertGreater(answer["lost"]["median"], 80)

    def test_disks_that_lose_their_last_writes_lose_only_the_last_messages(self) -> None:
        answer = json.loads(run("run", write(THREE, "40s lose-writes all by 1s"), "--json", "--seeds", "1..4", code=1))
        self.assertIn(answer["lost"]["worst"], range(1, 30))

    def test_handovers_after_hung_disks_break_no_invariant(self) -> None:
        run("run", write(THREE, "20s hang-disk all for 60s", "25s crash all for 1s"), "--seeds", "1..5")

    def test_until_the_fault_ends_is_said_only_if_a_longer_fault_means_a_longer_wait(self) -> None:
        self.assertIn('until the fault ends: "20s crash a, b for 5s"', run("run", write(THREE, "20s crash a, b for 5s")))
        self.assertIn("until the fault ends", run("run", write(THREE, "20s crash a, b")))
        answer = json.loads(run("run", write(THREE, "20s power-off a for 9s"), "--json"))
        self.assertGreater(answer["longest_wait_ms"]["median"], 7000)
        self.assertFalse(answer["until_fault_ends"])

    def test_a_wait_without_an_end_misses_every_limit(self) -> None:
        for step, more in {"20s power-off all": "", "20s destroy a, b": ", permanent_outage = true"}.items():
            answer = run("run", write(THREE, step, more=f'expect = {{longest_wait = "1h"{more}}}'), "--seed", 1, code=1)
            self.assertIn("longest_wait has no end", answer)

    def test_one_step_does_not_change_another(self) -> None:
        def answer(cluster: str, *steps: str) -> Any:
            return json.loads(run("run", write(cluster, *steps), "--seed", 1, "--json"))

        self.assertGreater(answer(THREE, "20s offline 2 people for 40s", "22s offline 2 people for 2s")["longest_wait_ms"]["worst"], 35000)
        self.assertIn("conflicts", run("run", write(THREE, "20s offline all people", "22s offline 1 person for 2s"), code=2))
        self.assertEqual(answer(FOUR, "20s destroy d, e", "25s join e", "35s crash e for 1s")["verdict"], "ok")
        files = answer(THREE, "20s lose-files a")
        self.assertEqual((files["refused"]["worst"], files["people_waiting"]["worst"]), (0, 0))

    def test_names_may_have_spaces(self) -> None:
        cluster = 'servers = ["web 1", "web", {name = "web 3", zone = "São Paulo"}]\n' + SMALL
        run("run", write(cluster, "10s crash web 1 for 1s", "15s cut web from zone São Paulo for 1s"), "--seed", 1)
        self.assertIn("would replace", run("run", "s.toml", "--html", "./s.toml", code=2))

    def test_a_missed_expectation_is_explained_and_shrunk(self) -> None:
        write(THREE, "8s restart c", "20s crash a for 30s", "22s slow-clients 2 people by 50ms", "25s crash b for 20s",
              more='expect.longest_wait = "15s"')
        self.assertRegex(run("run", "s.toml", code=1), r"longest_wait is \S+ s, but at most 15 s")
        self.assertRegex(run("why", "s.toml"), r"for a majority of shard \d, while a was down and b was down")
        run("shrink", "s.toml", "-o", "small.toml")
        small = pathlib.Path("small.toml").read_text()
        self.assertEqual(re.findall(r'^  "(.*)",', small, re.M), ["20s crash a for 30s", "25s crash b for 20s"])
        self.assertIn("longest_wait is", run("run", "small.toml", *re.findall(r"--seed \d+", small)[0].split(), code=1))

    def test_why_names_servers_raft_messages_and_the_fault(self) -> None:
        write(THREE, "20s power-off all for 1s", "30s power-off all for 1s")
        said = run("why", "s.toml", "--seeds", "1..6", "--lie", "lose_acked_log")
        self.assertRegex(said, r"the crash of [abc] drops the synced entries \d+ to \d+ of shard \d")
        self.assertRegex(said, r"peer_frame from [abc]: raft \[shard \d term \d+: ")
        self.assertRegex(said, r"I\d+ requires: ")
        self.assertNotRegex(said, r"node \d")

    def test_the_table_names_a_zone_that_the_cluster_needs(self) -> None:
        pathlib.Path("s.toml").write_text('servers = [{zone = "a", count = 2}, {zone = "b", count = 1}]\n' + SMALL)
        table = run("run", "--config", "s.toml", "--seed", 1)
        self.assertRegex(table, r"zone a dies.* until the fault ends\n")
        self.assertNotRegex(table, r"zone b dies.* until the fault ends\n")
        self.assertRegex(table, r"zone a is permanently lost.* chat stops permanently\n")
        self.assertIn("cannot survive the failure of zone a", table)
        self.assertNotIn("this fault was", table)

    def test_regions_and_threads_keep_chat_local(self) -> None:
        cluster = 'servers = [{region = "north", count = 3}, {region = "south", count = 3}]\nthreads = 2\n' + SMALL
        self.assertIn("verdict  ok", run("run", write(cluster, "30s crash south-1 for 10s", more='expect.longest_wait = "5s"')))

    def test_a_plan_says_what_it_has_skipped_and_keeps_its_exit_code(self) -> None:
        pathlib.Path("s.toml").write_text(THREE)
        lines = run("plan", "--config", "s.toml", "--fault", 0).replace("knob scenario 1\n", "").splitlines()
        head, load = [line for line in lines if not line.startswith("item")], [line for line in lines if line.startswith("item")]

        def replay(*items: str, code: int = 0) -> str:
            ordered = sorted([*load, *(f"item {item}" for item in items)], key=lambda item: int(item.split()[1].split(":")[-1]))
            pathlib.Path("plan.txt").write_text("\n".join(head + ordered))
            return run("replay", "plan.txt", code=code)

        self.assertNotIn("warning", replay("20000000000 crash subject=2 object=0 length=5000000000 size=0"))
        for item, warning in {"20000000000 crash subject=3 object=0 length=5000000000": "hit node 0",
                              "20000000000 crash subject=0 object=0 length=30": "nanoseconds",
                              "200000000000 crash subject=0 object=0 length=5000000000": "never happened",
                              "no_such_mark:1 crash subject=0 object=0 length=5000000000": "never happened",
                              "20000000000 cut subject=1 object=1 length=5000000000": "skipped",
                              "20000000000 remove subject=1 object=0 length=0": "refused"}.items():
            self.assertRegex(replay(f"{item} size=0"), f"warning: .*{warning}")
        losses = [f"20000000000 vanish subject={node} object=0 length=0 size=0" for node in (0, 1)]
        self.assertIn("would lose its majority", replay(*losses))
        self.assertIn("the nearest is `crash`", replay("20000000000 crahs subject=0 object=0 length=1 size=0", code=2))
        head.append("limit election_timeout_ms 0")
        self.assertIn("election_timeout_ms", replay(code=2))


if __name__ == "__main__":
    unittest.main()
