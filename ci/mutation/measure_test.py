#!/usr/bin/env python3
"""Tests the decisions that determine a mutation score."""

import array
import signal
import unittest

import measure
import programs
import sites


def site_at(name, index=0):
    return sites.Site.parse(index, f"{name}\tcallee\tfunction")


def run_with(outcome="ok", hits=()):
    return programs.Run((programs.SIMULATOR,), outcome, "", 1.0, array.array("Q", hits))


class Selection(unittest.TestCase):
    def test_a_path_selects_only_whole_components(self):
        site = site_at("core/shard/apply.cc:120:7:if")
        for path in ("core", "core/shard/apply.cc", "core/shard/apply.cc:120", "core/shard/apply.cc:120:7:if=true"):
            self.assertTrue(site.is_within(path), path)
        for path in ("core/sh", "core/shard/apply.cc:12"):
            self.assertFalse(site.is_within(path), path)

    def test_a_diff_selects_its_added_lines(self):
        diff = "+++ b/core/a.cc\n@@ -1 +1 @@\n@@ -5,2 +4,0 @@\n+++ b/core/b.cc\n@@ -0,0 +7,2 @@ void f() {\n"
        self.assertEqual(sites.lines_added_by(diff), {("core/a.cc", 1), ("core/b.cc", 7), ("core/b.cc", 8)})

    def test_a_sample_depends_on_the_salt_and_not_on_the_order(self):
        many = [site_at(f"core/a.cc:{line}:1:if") for line in range(100)]
        self.assertEqual(sites.sample(many, "x", 5), sites.sample(many[::-1], "x", 5))
        self.assertNotEqual(sites.sample(many, "x", 5), sites.sample(many, "y", 5))


class Scoring(unittest.TestCase):
    def test_a_condition_loses_its_rarer_value(self):
        site = site_at("core/a.cc:1:1:if")
        self.assertEqual(measure.Mutant.at(site, [run_with(hits=(9, 1))]).name, "core/a.cc:1:1:if=false")
        self.assertEqual(measure.Mutant.at(site, [run_with(hits=(1, 9))]).name, "core/a.cc:1:1:if=true")

    def test_outcomes(self):
        for exit_code, output, outcome in [
            (0, "verdict    ok\n", "ok"),
            (1, "verdict    violated I3\n  I3 at 1 s\n", "checker"),
            (-signal.SIGABRT, "core/a.cc:3: must hold: x\n", "assertion"),
            (-signal.SIGXCPU, "", "hang"),
            (-signal.SIGSEGV, "", "crash"),
        ]:
            self.assertEqual(programs.classify(programs.SIMULATOR, exit_code, output)[0], outcome)

    def test_unreached_mutants_and_vacuous_runs_count_as_missed(self):
        runs = [[run_with("checker")], [run_with("crash")], [run_with(), run_with("unit test")], [run_with("vacuous")], []]
        mutants = [measure.Mutant(site_at("core/a.cc:1:1:call", index), True, some) for index, some in enumerate(runs)]
        row = measure.score_row("core", mutants, mutants, [run_with(hits=(0, 1) * 4 + (0, 0))], True)
        self.assertEqual(row.split(), ["core", "5", "80.0%", "5", "20.0%", "40.0%", "60.0%"])


if __name__ == "__main__":
    unittest.main()
