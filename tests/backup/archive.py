#!/usr/bin/env python3
"""Tests of the continuous backup when its destination, a node or a clock is at fault."""

import os
import pathlib
import shutil
import time

from pyharness.backup_site import backup_site, objects, reasons, timestamp
from pyharness.deployment import flip_bit
from pyharness.processes import running
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


def check_config(site, code):
    return site.run("chasquid", "--config", site.write_config(1), "--data-dir", site.data(1), "--check-config", code=code).stderr


@scenario
def bare_mount_point(site):
    site.archive_continuously()
    site.extra_config += 'key_file = "backup.key"\n'
    site.source += ("--key-file", "backup.key")
    check_config(site, 0)
    site.start_with_users()
    site.send("ana", "team", "before")
    site.wait_for_archive()
    site.stop(1)
    os.rename("backups", "storage")
    assert "cannot access the backup directory" in check_config(site, 2)
    os.mkdir("backups")
    assert "mount it" in check_config(site, 2)

    site.start_all()
    site.send("ana", "team", "during")
    wait_for("the status names the cause", lambda: "mount it" in site.cluster(1, "status").stderr)
    assert site.reported(1)["is_late"], "a restart must not clear the alert"
    create = ("chasqui", "backup", "create", "--data-dir", site.data(1))
    for arguments in ((), ("--to", "backups/", "--key-file", "backup.key")):
        assert "--new-archive" in site.run(*create, *arguments, code=1).stderr
    assert not os.listdir("backups")
    os.rename("storage", "backups")
    site.send("ana", "team", "after")
    site.wait_until_healthy()
    assert site.states() == ["verified"]
    site.backup("restore", "--data-dir", "rehearsal")

    key = pathlib.Path("backup.key").read_text()
    pathlib.Path("backup.key").write_text("0123456789abcdef" * 4)
    assert "the key is wrong" in check_config(site, 2)
    pathlib.Path("backup.key").write_text(key)

    os.rename("backups", "failed disk")
    os.mkdir("backups")
    site.run(*create, "--new-archive")
    site.wait_for_archive()
    os.mkdir("other")  # a changed destination needs no command
    site.extra_config, site.source = f'[backup]\ndestination = "{site.root}/other"\narchive_interval_s = 1\n', ("--from", "other")
    site.restart(1)
    site.wait_for_archive()

    site.extra_config, site.source = "", ("--from", "failed disk", "--key-file", "backup.key")
    site.restore()
    assert site.read("beto") == ["before", "during", "after"]


@scenario
def lost_objects(site):
    site.archive_continuously()
    site.start_with_users()
    site.wait_for_archive()
    site.send("ana", "team", "first")
    site.wait_for_archive()
    before = set(objects("*/archive/*/*/*"))
    site.send_file("kept.bin")
    site.send("ana", "team", "second")
    site.wait_for_archive()
    site.stop(1)
    whole = site.listed()["recovery_point"]
    min(set(objects("*/archive/*/*/*")) - before, key=lambda path: int(path.name)).unlink()
    point = site.listed()["recovery_point"]
    assert point < whole and reasons(site.listed()) == {"missing_object"}
    assert site.backup("verify", code=1)["recovery_point"] == point
    assert "is missing" in site.backup("restore", "--data-dir", "new", code=1)["error"]
    assert site.backup("restore", "--data-dir", "earlier", "--at", point)["complete_until"] == point

    site.start_all()
    site.wait_until_healthy()
    for lost in ("rows", "files"):
        time.sleep(2)  # the node has listed the files once
        shutil.rmtree(next(pathlib.Path("backups").glob(f"*/{lost}")))
        site.wait_until_healthy()
    assert "recovery point is held back" in site.log(1)
    site.extra_config = ""
    site.restore()
    assert (site.read("beto"), site.intact_files()) == (["first", "second"], ["kept.bin"])


@scenario
def damaged_marker(site):
    """The node has cached the only backup's marker, so it takes a verification to find the damage."""
    site.archive_continuously()
    site.start_with_users()
    site.send_file("kept.bin")
    site.wait_until_healthy()
    time.sleep(2)  # the node has listed the files once
    flip_bit(objects("*/catalog/1.complete")[0], 12)
    assert site.states(), "the second marker is a copy"
    flip_bit(objects("*/catalog/1.verified")[0], 12)
    assert not site.states()
    objects("*/files/*/*")[0].unlink()  # this makes a verification due
    site.wait_until_healthy()
    site.extra_config = ""
    site.restore()
    assert site.intact_files() == ["kept.bin"]


@scenario
def node_without_destination(site):
    site.archive_continuously()
    site.start_with_users()
    groups = [site.cli("ana", "group", "create", f"group {number}").stdout.strip() for number in range(10)]
    site.wait_for_archive()
    archiving, site.extra_config = site.extra_config, ""
    site.grow(2, 3)
    wait_for("node 2 leads", lambda: site.has_three_replicas(1) and site.admin(1, "cluster")["processes"][1]["leads"])
    for group in groups:
        site.send("ana", group, "in the cluster")
    wait_for("the point is held back", lambda: reasons(site.listed()) == reasons(site.reported(1)) == {"absent_node", "not_archived"})
    assert "nodes 2 and 3 have not written" in site.cluster(1, "status").stderr
    time.sleep(4)  # node 1 archives as a follower what is two intervals old
    shutil.copytree("backups", "incomplete")

    site.extra_config = archiving
    site.restart(2, 3)
    wait_for("all nodes take part", lambda: all(site.reported(node).get("problems") == [] for node in (1, 2, 3)))
    site.extra_config, site.source = "", ("--from", "incomplete")
    assert "nodes 2 and 3" in " ".join(site.restore()["warnings"])
    assert all(site.read("ana", group) == ["in the cluster"] for group in groups)


@scenario
def busy_machine(site):
    """The server and the commands share one processor with two busy loops."""
    site.shards = 64
    site.start_with_users()
    site.send("ana", "team", *(os.urandom(15_000).hex() for _ in range(200)))
    site.stop(1)
    site.archive_continuously()
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    loop = ["sh", "-c", "while :; do :; done"]
    with running(loop), running(loop):
        site.start_all()
        wait_for("a snapshot is verified", lambda: objects("*/catalog/1.verified"), 60)
        threads = os.listdir(f"/proc/{site.servers[1].process.pid}/task")
        assert {os.sched_getscheduler(int(thread)) for thread in threads} == {os.SCHED_OTHER, os.SCHED_BATCH}
        site.send("ana", "team", "still chatting")
        assert site.backup("create", "--rate", "16MiB")["complete"]


@scenario
def wrong_clock(site):
    site.archive_continuously()
    site.start_with_users()
    site.send("ana", "team", "before")
    site.wait_for_archive()
    site.restart(1, clock_shift=86_000)
    site.send("ana", "team", "tomorrow")
    site.send("ana", "beto", "the last one in its conversation")
    site.restart(1)
    site.send("ana", "team", "corrected")
    # Until then, the newest heads still carry the wrong clock's time.
    wait_for("a round has run with the corrected clock", lambda: site.listed()["recovery_point"][:19] <= timestamp()[:19])
    site.wait_for_archive()
    point = site.listed()["recovery_point"]
    assert point[:19] <= timestamp()[:19]
    time.sleep(1)
    site.send("ana", "team", "too late")
    site.stop(1)
    site.extra_config = ""
    assert "warnings" not in site.restore("--at", point)
    assert site.read("beto") == ["before", "tomorrow", "corrected"]
    assert site.read("beto", "ana") == ["the last one in its conversation"]


if __name__ == "__main__":
    main(backup_site)
