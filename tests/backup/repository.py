#!/usr/bin/env python3
"""Tests of creating, verifying and pruning the backups in a destination."""

import json
import os
import pathlib
import signal
import subprocess
import threading

from pyharness.backup_site import backup_site, objects, reasons
from pyharness.deployment import PASSWORD, flip_bit
from pyharness.processes import running
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


def assert_rejected(site, cause, *arguments):
    for command in (("verify",), ("restore", "--data-dir", "new")):
        error = site.backup(*command, *arguments, code=1)["error"]
        assert cause in error, error
    assert not list(pathlib.Path("new").glob("*"))


@scenario
def damage(site):
    site.archive_continuously()
    site.extra_config += 'key_file = "backup.key"\n'
    site.source += ("--key-file", "backup.key")
    site.start_with_users()
    site.send_file("early.bin")
    site.wait_for_archive()
    assert site.run("chasqui", "backup", "create", "--data-dir", site.data(1)).stdout.count("backup 2 is complete") == 1
    site.wait_for_archive()
    before = set(objects("*/archive/*/*/*"))
    site.send_file("late.bin")
    site.stop(1)  # a clean shutdown archives the rest
    assert not any(b"carla" in path.read_bytes() for path in objects("**/*"))

    point = site.listed()["recovery_point"]
    bundle = max(set(objects("*/archive/*/*/*")) - before)
    for path in (objects("*/rows/2/*")[0], objects("*/shards/2/*")[-1], bundle, *objects("*/files/*/*")):
        intact = path.read_bytes()
        flip_bit(path, 12)
        assert_rejected(site, f"{path.name} is truncated or altered")
        assert "damaged_object" in reasons(site.listed())  # which only the verification could find
        path.write_bytes(intact[:20])
        assert_rejected(site, f"{path.name} is truncated or altered")
        path.write_bytes(intact)
        assert site.backup("verify")["recovery_point"] == point
        path.unlink()
        assert "missing_object" in reasons(site.listed())
        assert_rejected(site, "is missing")
        assert "is missing" in site.backup("restore", "--data-dir", "new", "--dry-run", code=1)["error"]
        path.write_bytes(intact)
        assert not reasons(site.listed())  # without another verification
    # A bundle describes itself, so nothing is lost with the head that announces it.
    head = objects("*/catalog/head-*")[0]
    head.rename("head")
    assert "head-" in site.backup("verify")["warnings"][0]
    site.backup("restore", "--data-dir", "headless")
    assert len([file for file in pathlib.Path("headless/files").glob("*/*") if not file.suffix]) == 2
    os.rename("head", head)
    objects("*/catalog/2.complete")[0].unlink()
    marker = objects("histories/*")[0]
    marker.rename("marker")
    assert site.backup("restore", "--data-dir", "unmarked", "--history", marker.name, "--ignore-damage")["recovery_point"] == point
    os.rename("marker", marker)

    site.source = site.source[:2]
    assert_rejected(site, "is encrypted")
    pathlib.Path("other.key").write_text("0123456789abcdef" * 4)
    assert_rejected(site, "the key is wrong", "--key-file", "other.key")
    pathlib.Path("other.key").write_text("\ufeff" + pathlib.Path("backup.key").read_text().strip() + " \r\n")
    site.source += ("--key-file", "other.key")
    assert site.backup("verify")["verified"]
    assert "not empty" in site.backup("restore", "--data-dir", site.data(1), code=1)["error"]

    objects("*/rows/2/*")[0].unlink()  # the older snapshot and the archive replace it
    assert site.restore("--ignore-damage")["warnings"]
    assert site.intact_files() == ["early.bin", "late.bin"]


@scenario
def flickering_mount(site):
    """The destination becomes a bare mount point many times a second, while the commands read it."""
    site.archive_continuously()
    site.start_with_users()
    for number in range(3):
        site.send_file(f"{number}.bin")
    site.wait_for_archive()
    site.destroy()
    point = site.listed()["recovery_point"]
    os.rename("backups", "storage")
    os.mkdir("bare")
    is_over = threading.Event()

    def flicker():
        while not is_over.is_set():
            for target, seconds in (("bare", 0.0005), ("storage", 0.002)):
                os.symlink(target, "next")
                os.rename("next", "backups")
                is_over.wait(seconds)

    def finds_the_backup(*command):
        """A command that starts at the wrong moment sees an empty destination."""
        result = json.loads(site.run("chasqui", "backup", *command, "--json", *site.source, code=None).stdout)
        if result.get("histories") == [] or "contains no backup" in result.get("error", ""):
            return False
        assert "error" not in result and "warnings" not in result, result
        assert command[0] == "prune" or result.get("histories", [result])[0]["recovery_point"] == point, result
        return True

    os.symlink("storage", "backups")
    thread = threading.Thread(target=flicker)
    thread.start()
    try:
        for number in range(3):
            for command in (("verify",), ("list",), ("prune", "--keep-days", 0), ("restore", "--data-dir", f"new-{number}")):
                wait_for(f"{command[0]} finds the backup", lambda: finds_the_backup(*command))
    finally:
        is_over.set()
        thread.join()
    assert not os.listdir("bare") and not objects("*/catalog/damage")


@scenario
def emptied_nodes(site):
    """A new cluster with the same name must not take over the history."""
    site.founders = 3
    site.start_with_users()
    site.send("ana", "team", *map(str, range(20)))
    site.backup("create")
    site.destroy()
    site.start_all()
    assert "another cluster with the same cluster.id" in site.backup("create", code=1)["error"]
    assert site.states() == ["complete"]


@scenario
def resume(site):
    site.start_with_users()
    site.send_file("large.bin", 9_000_000)
    command = [site.programs / "chasqui", "backup", "create", "--data-dir", site.data(1), "--to", "backups", "--rate", "100kB"]
    with running(command):
        part = wait_for("a part of the file is written", lambda: objects("*/files/*/*.0"))[0]
    assert site.states() == ["incomplete"]
    assert_rejected(site, "no complete backup")
    written = part.stat().st_mtime_ns
    assert site.backup("create")["resumed"]
    assert (site.states(), part.stat().st_mtime_ns) == (["complete"], written)
    site.backup("restore", "--data-dir", "new", "--dry-run")
    assert not os.path.exists("new")
    site.restore()
    assert site.intact_files() == ["large.bin"]


@scenario
def pruning(site):
    site.start_with_users()
    site.send_file("deleted.bin")
    site.send_file("kept.bin")
    site.backup("create")
    site.cli("ana", "delete", "team", 2)
    site.limits = {"clock_confirm_ms": 1_000, "file_sweep_ms": 1_000}
    site.restart(1, clock_shift=2 * 86_400)
    wait_for("the server has released the file", lambda: len(site.attachments(1)) == 1)
    site.backup("create")
    assert site.backup("prune", "--keep-days", 0)["removed"] == []
    site.backup("verify")
    site.backup("create")
    assert site.backup("prune", "--keep-days", 1)["removed"] == []
    before = objects("**/*")
    assert site.backup("prune", "--keep-days", 0, "--dry-run")["removed"] == [1]
    assert objects("**/*") == before
    future = {"LD_PRELOAD": site.programs / "libshifted_clock.so", "CHASQUI_CLOCK_SHIFT_S": "300000000"}
    subprocess.run([site.programs / "chasqui", "backup", "prune", *site.source, "--keep-days", "7"], env=future, check=True)
    assert site.states() == ["verified", "complete"]
    assert len(objects("*/files/*/*")) == 1
    site.restore("--backup", 2)
    assert site.intact_files() == ["kept.bin"]


@scenario
def outage(site):
    """The logs bridge an outage. A gap arises only if they cannot, here because the backup was switched off."""
    site.shards, site.limits = 1, {"log_trailing_entries": 4}
    site.archive_continuously()
    site.extra_config += f'[metrics]\nlisten = "{site.host}:9401"\n'
    site.start_with_users()
    site.cli("laptop", "login", "ana", *PASSWORD)
    site.send("ana", "team", "before")
    site.wait_until_healthy()
    os.rename("backups", "unmounted")
    sent = ["before"]

    def chat(count):
        texts = [f"{len(sent) + number} " + "x" * 3_000 for number in range(count)]
        site.send("ana", "team", *texts)
        sent.extend(texts)

    wait_for("the outage outlasts the minimum retention", lambda: chat(100) or site.admin(1, "stats")["backup_archive_age_ms"] > 12_000)
    assert "the backup has failed" in site.log(1) and not os.path.exists("backups")
    assert reasons(site.reported(1)) == {"destination"}
    os.rename("unmounted", "backups")
    site.wait_for_archive()
    assert (site.states(), site.admin(1, "stats")["backup_problems"]["gap"]) == (["verified"], 0)
    before_gap = list(sent)

    archiving, site.extra_config = site.extra_config, ""
    site.restart(1)
    for _ in range(3):
        chat(700)
    site.cli("ana", "devices", 2, "--revoke")
    site.stop(1, how=signal.SIGKILL)
    site.extra_config = archiving
    site.start_all()
    wait_for("a new snapshot follows the gap", lambda: site.states() == ["verified"] * 2)
    assert site.admin(1, "stats")["backup_problems"]["gap"] >= 1
    metrics = subprocess.check_output(["curl", "-sf", "--noproxy", "*", f"http://{site.host}:9401/metrics"], text=True)
    for name in ("age_seconds", "interval_seconds", "archive_age_seconds", "bytes_total", "problems_total", "holdbacks",
                 "recovery_point_timestamp_seconds"):
        assert f"\nchasqui_backup_{name}" in metrics, name
    site.extra_config = ""
    assert "gaps" not in site.restore()
    assert site.read("beto") == sent

    for path in objects("*/catalog/2.*"):  # as if the server had been lost before that snapshot
        path.unlink()
    result = site.restore()
    assert result["gaps"] and result["reapplied"]["devices"] == 1 and reasons(result) == {"gap"}, result
    assert result["recovery_point"] == site.listed()["recovery_point"]
    assert site.read("beto") == before_gap
    site.cli("laptop", "inbox", code=1)


if __name__ == "__main__":
    main(backup_site)
