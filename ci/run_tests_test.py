#!/usr/bin/env python3
"""Tests how ci/run_tests selects tests and reports their results."""

import pathlib
import subprocess
import tempfile
import unittest

from test_catalog import (Patterns, Test, Tiers, both_tiers, cases_in, first_tier, one_build_each, replaced_presets, test_numbers,
                          tests_of_folder)
from test_report import read_results, summary


def case(preset, name, program="sim_test", source="sim/world_test.cc"):
    return Test(preset, name, (program,), (source,), program=program)


def discovered(name, gtest_filter=None):
    return {"name": name, "command": ["/bin/sim_test", f"--gtest_filter={gtest_filter or name}", "--gtest_also_run_disabled_tests"]}


class Selection(unittest.TestCase):
    def test_a_pattern_moves_a_test_or_its_program_in_one_preset(self):
        tiers = Tiers("# A comment.\ndev/sim_test\nrelease/web\\.app\\.c.*\ndev/gone\n")
        tests = [case("dev", "A.b"), case("release", "release.A.b"), Test("release", "web.app.chat", (), ("web/x",)),
                 Test("release", "web.sdk", (), ("web/x",)), Test("release", "web.from_git", (), ("web/x",), is_slow=True)]
        self.assertEqual([test.name for test in tests if tiers.is_quick(test)], ["release.A.b", "web.sdk"])
        self.assertEqual(tiers.unused_patterns(tests), ["dev/gone"])
        self.assertFalse(Tiers("dev/sim/world_test.cc").is_quick(tests[0]))

    def test_a_test_of_two_builds_runs_in_that_of_the_first_tier(self):
        tests = [case("dev", "A.b"), case("release", "release.A.b")]
        self.assertEqual(one_build_each(tests, Tiers("dev/sim_test")), tests[1:])
        self.assertEqual(one_build_each(tests, Tiers("release/sim_test")), tests[:1])

    def test_the_check_build_runs_a_test_if_any_build_has_it_in_the_first_tier(self):
        def is_quick(patterns, *labels):
            return Tiers(patterns).is_quick(Test("check", "a", (), ("x",), stands_for=replaced_presets("check", labels)))

        self.assertTrue(is_quick("release/a") and is_quick("dev/a", "release") and is_quick("dev/a", "release_too"))
        self.assertFalse(is_quick("dev/a") or is_quick("release/a", "release") or is_quick(".*/a", "release_too"))

    def test_a_folder_gets_its_own_tests_or_its_users_or_its_parents(self):
        backup = case("dev", "A.b", "core_backup_test", "core/backup/recovery_point_test.cc")
        web = Test("release", "web.app.chat", (), ("web/CMakeLists.txt", "web/app/check"))
        for folder, expected in ("core/backup", [backup]), ("proto", [backup]), ("web/app/src/admin", [web]), ("demo", []):
            self.assertEqual(tests_of_folder([backup, web], folder), expected, folder)

    def test_a_folder_gets_the_suites_that_name_it(self):
        chart = Test("release", "container.helm_values", (), ("tests/deployment/container/CMakeLists.txt",))
        package = Test("release", "packages.rocksdb", (), ("packaging/CMakeLists.txt",))
        self.assertEqual(tests_of_folder([chart, package], "packaging/helm"), [package, chart])

    def test_cases_are_known_before_their_program_is_built(self):
        self.assertIn("Pruning.the_whole_period_stays_restorable", cases_in("core/backup/recovery_point_test.cc"))

    def test_instances_and_unknown_cases_run_with_their_program(self):
        catalog = [case("dev", "A.b"), case("dev", "A.c"), Test("dev", "script", (), ("x",))]
        listing = {"tests": [discovered("A.b"), discovered("A.c"), discovered("Real.b<Store>", "Real/A/0.b"),
                             discovered("Real/A.c/7"), discovered("FromMacro.x"), {"name": "script"}]}
        self.assertEqual(test_numbers(listing, catalog[:1], catalog), [1, 3, 5])
        self.assertEqual(test_numbers(listing, catalog[2:], catalog), [6])


class Stages(unittest.TestCase):
    tiers = Tiers("release/long\ndev/Both.*\ntsan/.*")
    own_build = Patterns("release/kill\ndev/net_test")
    catalog = [
        *(Test(preset, name, (), ("x",)) for preset in ("check", "release") for name in ("chat", "kill", "long")),
        *(case(preset, "Unit.a") for preset in ("check", "dev")),
        *(case(preset, "Net.a", "net_test") for preset in ("check", "dev")),
        case("check", "Both.a"), case("dev", "Both.a"), case("release", "release.Both.a"), case("tsan", "tsan.Unit.a"),
        Test("dev", "fuzz", (), ("x",)), Test("release", "package", (), ("x",)), Test("check", "injected", (), ("x",)),
        Test("check", "nightly", (), ("x",), is_slow=True), Test("dev", "nightly", (), ("x",), is_slow=True),
    ]

    def names(self, select):
        return sorted(f"{test.preset}/{test.name}" for test in select(self.catalog, self.tiers, self.own_build))

    def test_the_first_tier_runs_each_test_once_and_prefers_the_check_build(self):
        self.assertEqual(self.names(first_tier), ["check/Both.a", "check/Unit.a", "check/chat", "check/injected", "dev/Net.a", "dev/fuzz",
                                                  "release/kill", "release/package"])

    def test_both_tiers_add_the_listed_tests_and_all_with_sanitizers(self):
        added = ["dev/Both.a", "dev/Unit.a", "release/long", "tsan/tsan.Unit.a"]
        self.assertEqual(self.names(both_tiers), sorted(self.names(first_tier) + added))


class Report(unittest.TestCase):
    def test_only_a_test_that_asks_for_it_counts_as_skipped(self):
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "CTestTestfile.cmake").write_text("""
                add_test(passes true)
                add_test(fails sh -c "seq 100; echo Traceback of the cause; seq 100; exit 1")
                add_test(missing /no/such/program)
                add_test(dependent true)
                add_test(skips sh -c "echo first; echo needs root; exit 77")
                set_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 77)
                set_tests_properties(fails PROPERTIES FIXTURES_SETUP fixture)
                set_tests_properties(dependent PROPERTIES FIXTURES_REQUIRED fixture)""")
            subprocess.run(["ctest", "--output-junit", "junit.xml"], cwd=folder, capture_output=True)
            text = summary(read_results("dev", pathlib.Path(folder, "junit.xml")), [("total", 1)], ["build tsan"])
        self.assertIn("Skipped:\n  dev/skips: needs root\n", text)
        self.assertIn("Output of dev/fails:\n  Traceback of the cause\n  1\n", text)
        self.assertTrue(text.endswith("\n1 passed, 4 failed, 1 skipped"), text)


if __name__ == "__main__":
    unittest.main()
