#!/usr/bin/env python3
"""Tests of restores in which each node runs its own command."""

import base64
import contextlib
import functools
import json
import os
import pathlib
import random
import shutil
import signal
import subprocess

from bucket import bucket
from cells import add_cell_with_dora, check_dora
from pyharness.backup_site import backup_site, timestamp
from pyharness.processes import running
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

MIB = 1 << 20


def store_bytes(site, node):
    return sum(table.stat().st_size for table in site.data(node).glob("store*/db/*.sst"))


def exist(pattern):
    return lambda: list(pathlib.Path("exchange").glob("restore-*/" + pattern))


def start_restore(site, stack, node, **options):
    program, *words = site.restore_command(node)
    return stack.enter_context(running([site.programs / program, *words], site.root / f"restore-{node}.log", **options))


@scenario
def parallel_share(site, messages_each: int = 200):
    """Six nodes are destroyed. None of the new ones writes more than 2.5 times its share, plus a constant."""
    site.founders, site.shards = 6, 24
    site.archive_continuously()
    site.start_with_users()
    generator = random.Random(1)
    texts = {f"g{number}": [base64.b64encode(generator.randbytes(3_000)).decode() for _ in range(messages_each)] for number in range(48)}
    for group, lines in texts.items():
        site.cli("ana", "group", "create", group, "beto")
        site.send("ana", group, *lines)
    site.send_file("kept.bin")
    site.send("ana", "team", "kept", "deleted later")
    site.wait_for_archive()
    site.run("chasqui", "backup", "create", "--data-dir", site.data(1))
    point = timestamp()
    site.cli("ana", "delete", "team", site.objects("ana", "history", "team")[-1]["seq"])
    site.send("ana", "team", "lost")
    site.wait_for_archive()
    site.extra_config = ""

    results = site.restore_in_parallel("--at", point, nodes=6, starts=False)
    total = sum(len(line) for lines in texts.values() for line in lines)
    for node, result in results.items():
        share = store_bytes(site, node)
        print(f"node {node}: share {share / MIB:.1f} MiB, wrote {result['written_bytes'] / MIB:.1f} MiB")
        assert share < 0.75 * total and result["written_bytes"] < 2.5 * share + 8 * MIB
        assert result["epoch"] == results[1]["epoch"] and result["reapplied"]["deletions"] == 1 and "warnings" not in result
    site.start_all()
    site.cluster(1, "verify")
    assert site.read("beto") == ["kept"] and site.intact_files() == ["kept.bin"]
    assert all(site.read("beto", group) == texts[group] for group in ["g0", "g23", "g47"])


@scenario
def parallel_interrupted(site):
    site.archive_continuously()
    site.start_with_users()
    add_cell_with_dora(site)
    site.wait_for_archive()
    site.extra_config = ""
    site.replace_cluster(3)
    site.nodes_per_process = 2
    assert "is not a directory" in site.run(*site.restore_command(1), code=2).stderr
    os.mkdir("exchange")

    with contextlib.ExitStack() as stack:
        start = functools.partial(start_restore, site, stack)
        first, second = start(1), start(2)
        wait_for("node 1 says whom it waits for", lambda: "waiting for node 3" in pathlib.Path("restore-1.log").read_text())
        assert "another restore" in site.run(*site.restore_command(3, "--skip-deletions"), code=1).stderr

        # Node 3 dies when the others have begun to change their shards.
        first.send_signal(signal.SIGSTOP)
        third = start(3)
        wait_for("node 3 has loaded its shards", exist("*/load/3"))
        third.kill()
        first.send_signal(signal.SIGCONT)
        wait_for("node 2 reconciles", exist("*/0/3/2-*"))

        # Node 2 dies when the shards are complete. The others must not report success without it.
        third = start(3)
        wait_for("node 2 has uploaded its shards", exist("*/upload/2"), pause_s_max=0.001)
        second.kill()
        wait_for("the others have written their stores", lambda: len(exist("finished/[13]")()) == 2)
        if not exist("finished/2")():
            assert first.poll() is None and (site.data(1) / "INCOMPLETE").exists()
        assert [process.wait(60) for process in (start(2), first, third)] == [0, 0, 0]
    assert "reloads its shards" in pathlib.Path("restore-1.log").read_text()
    site.start_all()
    site.cluster(1, "verify")
    check_dora(site)
    site.destroy()
    assert "use an empty one" in site.run(*site.restore_command(1), code=1).stderr


@scenario
def parallel_after_the_others_have_started(site):
    site.archive_continuously()
    site.start_with_users()
    site.send("ana", "team", "kept")
    site.wait_for_archive()
    site.replace_cluster(3)
    os.mkdir("exchange")
    with contextlib.ExitStack() as stack:
        third = start_restore(site, stack, 3)
        wait_for("node 3 has begun", exist("entered/3-*"))
        advice = (site.data(3) / "INCOMPLETE").read_bytes()
        restores = [start_restore(site, stack, 1), start_restore(site, stack, 2), third]
        assert [process.wait(60) for process in restores] == [0, 0, 0]
    (site.data(3) / "INCOMPLETE").write_bytes(advice)  # as if it had been killed while it waited for the others
    site.start(1, 2)
    wait_for("the new cluster has its own history", lambda: len(site.backup("list")["histories"]) > 1)
    site.run(*site.restore_command(3))
    site.start(3)
    site.wait_until_ready(1, 2, 3)
    site.cluster(1, "verify")
    assert site.read("beto") == ["kept"]


@scenario
def parallel_exchange_is_briefly_away(site):
    site.start_with_users()
    site.send("ana", "team", "kept")
    site.backup("create")
    site.replace_cluster(3)
    os.mkdir("exchange")
    with contextlib.ExitStack() as stack:
        first = start_restore(site, stack, 1)
        log = pathlib.Path("restore-1.log")
        wait_for("node 1 waits", lambda: "waiting for nodes 2, 3" in log.read_text())
        os.rename("exchange", "unmounted")
        wait_for("node 1 notices", lambda: "retrying" in log.read_text() or first.poll() is not None)
        assert first.poll() is None, log.read_text()
        os.rename("unmounted", "exchange")
        restores = [first, start_restore(site, stack, 2), start_restore(site, stack, 3)]
        assert [process.wait(60) for process in restores] == [0, 0, 0]
    site.start_all()
    assert site.read("beto") == ["kept"]


@scenario
def parallel_rerun_after_finishing(site):
    """A command that is killed just before it exits leaves the same directory as one that has exited."""
    site.start_with_users()
    site.send("ana", "team", "kept")
    site.backup("create")
    first = site.restore_in_parallel(nodes=3, starts=False)[3]
    del first["written_bytes"]
    site.start(1, 2)
    shutil.rmtree("exchange")
    assert json.loads(site.run(*site.restore_command(3)).stdout) == {**first, "resumed": True}
    assert "is not empty" in site.run(*site.restore_command(3, "--skip-deletions"), code=1).stderr
    site.start(3)
    site.wait_until_ready(1, 2, 3)
    assert site.read("beto") == ["kept"]
    site.stop(3)
    assert "is not empty" in site.run(*site.restore_command(3), code=1).stderr

    os.mkdir("killed-at-the-start")
    pathlib.Path("killed-at-the-start/INCOMPLETE.new").touch()
    site.backup("restore", "--data-dir", "killed-at-the-start")


@scenario
def parallel_from_different_states_of_the_backup(site):
    """The backup grows after node 1 has read it, and node 2 is first given an older copy."""
    site.archive_continuously()
    site.start_with_users()
    site.wait_for_archive()
    site.stop(1)
    for copy in ("growing", "older"):
        shutil.copytree("backups", copy)
    site.start_all()
    groups = [f"g{number}" for number in range(16)]
    for group in groups:
        site.cli("ana", "group", "create", group, "beto")
        site.send("ana", group, "late")
    site.wait_for_archive()
    site.extra_config = ""
    site.replace_cluster(3)
    point = site.listed()["recovery_point"]
    os.mkdir("exchange")

    with contextlib.ExitStack() as stack:
        def start(node, source):
            site.source = ("--from", source)
            return start_restore(site, stack, node, stdout=subprocess.PIPE)

        first = start(1, "growing")
        wait_for("node 1 has read the backup", exist("entered/1-*"))
        shutil.copytree("backups", "growing", dirs_exist_ok=True)
        second, third = start(2, "older"), start(3, "backups")
        assert second.wait(60) == 1 and "lacks changes that node 3" in pathlib.Path("restore-2.log").read_text()
        for process in (start(2, "backups"), first, third):
            assert process.wait(60) == 0 and json.load(process.stdout)["recovery_point"] == point
    site.start_all()
    assert all(site.read("beto", group) == ["late"] for group in groups)


@scenario
def parallel_through_a_bucket(site):
    with bucket(site):
        site.start_with_users()
        for number in range(20):
            site.send("ana", "team", str(number))
        site.send_file("kept.bin")
        site.wait_for_archive()
        site.extra_config = ""
        site.exchange = site.source[1].removesuffix("chat") + "exchange"
        site.restore_in_parallel(nodes=3)
        assert site.read("beto") == list(map(str, range(20))) and site.intact_files() == ["kept.bin"]


if __name__ == "__main__":
    main(backup_site)
