#!/usr/bin/env python3
"""Tests which files the linters are given, in a repository of its own."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest


class UnlintedFiles(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "ci").mkdir()
        shutil.copy(pathlib.Path(__file__).with_name("unlinted_files"), self.root / "ci")
        self.shell("git init -q && git config user.name test && git config user.email test@example.com")
        self.shell("echo ci >.gitignore; for name in same edited moved; do echo $name >$name; done; git add . && git commit -qm first")
        self.shell("git rev-parse HEAD >ci/linted_commit")

    def shell(self, command):
        return subprocess.run(command, shell=True, cwd=self.root, check=True, capture_output=True, text=True)

    def test_lists_every_change_since_the_recorded_commit(self):
        self.assertEqual(self.shell("ci/unlinted_files").stdout, "")
        self.shell("git mv moved año && git commit -qm second && git commit -q --allow-empty -m third && echo >>edited && echo >new")
        self.assertEqual(set(self.shell("ci/unlinted_files").stdout.split()), {"año", "moved", "edited", "new"})
        self.assertEqual(self.shell("ci/unlinted_files same new").stdout, "new\n")

    def test_lists_all_files_and_says_why_if_the_history_lacks_that_commit(self):
        self.shell("git commit -q --amend -m rewritten")
        result = self.shell("ci/unlinted_files")
        self.assertEqual(set(result.stdout.split()), {".gitignore", "same", "edited", "moved"})
        self.assertIn("is not in this branch's history", result.stderr)


if __name__ == "__main__":
    unittest.main()
