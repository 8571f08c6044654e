#!/usr/bin/env python3
"""Evidence of wrong data stops a node, and nothing else does."""

import os
import pathlib
import select
import shutil
import signal
import socket

from mistakes import backed_up_cluster, bucket, copy_directory, second_site, send_to_bucket, wait_for_warning, warnings
from pyharness.backup_site import backup_site, objects
from pyharness.deployment import PASSWORD
from pyharness.faulty_disk import FaultyDisk
from pyharness.http_client import fetch
from pyharness.hung_mount import hung_mount
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for
from takeovers import joined_cluster, recover, restore, texts_at


def status_of(site, node, method, path, body=None):
    return fetch(site.url(node).removeprefix("http://"), method, path, body, site.token)[0]


def start_and_await_hold(site, *nodes):
    """From their first moment on, the nodes must neither accept a message nor reject a login."""
    def are_held():
        for node in nodes:
            assert status_of(site, node, "POST", "/v1/messages", {"to": "beto", "text": "forked"}) in (0, 503)
        return any("This node does not serve" in warnings(site, node) for node in nodes)

    site.start(*nodes)
    wait_for("the nodes are held", are_held, pause_s_max=0.02)


def put_back(site, node, copy):
    shutil.rmtree(site.data(node))
    copy_directory(copy, site.data(node))


def roll_back(site, *nodes):
    """Stops all nodes, and returns these to copies that lack an archived message."""
    assert site.token
    site.stop(*nodes)
    for node in nodes:
        copy_directory(site.data(node), f"copy-{node}")
    site.start(*nodes)
    site.wait_until_ready(*site.nodes)
    site.send("ana", "team", "newer")
    site.wait_for_archive()
    site.stop(*site.nodes, how=signal.SIGKILL)
    for node in nodes:
        put_back(site, node, f"copy-{node}")


@scenario
def wrong_data_of_an_emptied_member(site):
    joined_cluster(site)
    assert site.token
    site.stop(3)
    os.rename(site.data(3), "unmounted")
    start_and_await_hold(site, 3)
    assert "started empty" in warnings(site, 3) and "accept-data-loss" in site.log(3)
    for method, path in (("GET", "/readyz/node"), ("GET", "/v1/me"), ("POST", "/v1/uploads")):
        assert status_of(site, 3, method, path) == 503
    for command in (("backup", "create"), ("admin", "user", "create", "ana"), ("cluster", "invite", "--address", site.peer_address(3))):
        assert "wrong data" in site.run("chasqui", *command, "--data-dir", site.data(3), code=1).stderr
    site.stop(3)
    assert len(objects("histories/*")) == 1
    put_back(site, 3, "unmounted")
    site.start(3)
    site.cli("ana", "send", "team", "after", node=3)


@scenario
def wrong_data_of_an_emptied_server(site):
    site.archive_continuously()
    site.start_with_users()
    site.wait_for_archive()
    assert site.token
    site.destroy()
    start_and_await_hold(site, 1)
    site.stop(1, how=signal.SIGKILL)
    assert "backup restore" in site.cluster(1, "advise", "--config", site.write_config(1)).stdout
    os.rename("backups", "away")
    start_and_await_hold(site, 1)
    os.rename("away", "backups")
    site.cluster(1, "accept-data-loss")
    assert "nothing was changed" in site.cluster(1, "accept-data-loss", code=1).stderr
    site.restart(1)
    site.cli("new", "register", "ana", *PASSWORD)
    wait_for("the new server has a history", lambda: len(objects("histories/*")) == 2)
    assert "started empty" not in warnings(site)


@scenario
def wrong_data_of_a_rolled_back_server(site):
    site.archive_continuously()
    site.start_with_users()
    site.send("ana", "team", "before")
    roll_back(site, 1)
    written = {path: path.stat().st_mtime_ns for path in objects("**/*")}
    start_and_await_hold(site, 1)
    site.stop(1)
    assert written == {path: path.stat().st_mtime_ns for path in objects("**/*")}
    os.mkdir("elsewhere")
    site.extra_config = site.extra_config.replace("/backups", "/elsewhere")
    site.start_all()
    assert site.read("beto") == ["before"]


@scenario
def wrong_data_of_a_rolled_back_majority(site):
    backed_up_cluster(site)
    roll_back(site, 2, 3)
    start_and_await_hold(site, 2, 3)
    wait_for_warning(site, "has entries that this server lacks. Its data directory is an old copy", 2, 3)
    wait_for("all shards have a leader", lambda: site.admin(2, "cluster")["without_leader"] == 0)
    assert "nothing was queued" in site.cli("carla", "--timeout", 12, "send", site.group, "refused", node=3, code=3).stderr
    assert "new backup.destination" in site.cluster(3, "accept-data-loss").stdout
    site.wait_until_ready(2, 3)
    site.cli("carla", "send", "team", "after", node=2)
    site.restart(2, 3)
    assert texts_at(site, 3) == ["before", "after"]

    site.stop(2, 3)
    assert "has abandoned its history" in recover(site, 3).stderr
    site.start(3)
    site.wait_until_ready(3)
    assert texts_at(site, 3) == ["before", "after"]


@scenario
def wrong_data_of_a_replaced_majority(site):
    backed_up_cluster(site)
    assert site.token
    site.stop(*site.nodes)
    recover(site, 3)
    start_and_await_hold(site, 1, 2)
    wait_for_warning(site, "This node does not serve, because a recovery or a restore has replaced its cluster", 1, 2)
    site.stop(1)
    assert "chasqui cluster invite" in site.cluster(1, "advise", "--config", site.write_config(1)).stdout
    os.rename(site.data(1), "old-1")
    assert "already recovered from node 3" in restore(site, 1, "--nodes", 3, code=1).stderr
    os.rename("old-1", site.data(1))
    site.start(1)
    assert "new backup.destination" not in site.cluster(2, "accept-data-loss").stdout
    site.wait_until_ready(1, 2)
    site.send("ana", "team", "after")
    site.wait_for_archive()


@scenario
def wrong_data_of_a_restored_majority(site):
    backed_up_cluster(site)
    assert site.token
    site.stop(*site.nodes)
    for node in site.nodes:
        os.rename(site.data(node), f"old-{node}")
    restore(site, 1, "--data-dir", site.data(2), "--data-dir", site.data(3))
    for node in (2, 3):
        put_back(site, node, f"old-{node}")
    start_and_await_hold(site, 2, 3)
    wait_for_warning(site, "has replaced its cluster", 2, 3)
    site.stop(2, 3)
    assert "already restored at" in recover(site, 2, code=1).stderr


@scenario
def wrong_data_calls_no_webhook(site):
    site.archive_continuously()
    with socket.create_server((site.host, 0)) as receiver:
        url = f"http://{site.host}:{receiver.getsockname()[1]}"
        site.extra_config += f'[outbound]\nallow = ["{url}"]\n'
        site.start_with_users()
        for command in (("create", "alerts"), ("set-webhook", "alerts", url)):
            site.run("chasqui", "admin", "bot", *command, "--data-dir", site.data(1))
        site.send("ana", "alerts", "never answered")
        roll_back(site, 1)
        start_and_await_hold(site, 1)
        site.stop(1)
        while select.select([receiver], [], [], 0)[0]:
            receiver.accept()[0].close()
        start_and_await_hold(site, 1)
        assert not select.select([receiver], [], [], 3)[0]
        site.cluster(1, "accept-data-loss")
        assert select.select([receiver], [], [], 60)[0]


@scenario
def silent_backup_only_delays_a_start(site):
    with socket.create_server((site.host, 0)) as silent:
        pathlib.Path("s3.keys").write_text("id\nsecret\n")
        url = f"http://{site.host}:{silent.getsockname()[1]}/backups"
        site.extra_config = f'[backup]\ndestination = "{url}"\ns3_keys = "s3.keys"\ns3_proxy = "none"\n'
        site.start_with_users()


@scenario
def silent_mount_only_delays_a_start(site):
    site.archive_continuously()
    with hung_mount("backups"):
        site.start_with_users()
        site.send("ana", "team", "during")
    site.wait_for_archive()


@scenario
def silent_disk_only_pauses_a_server(site):
    disk = FaultyDisk(site, 1)
    site.start_with_users()
    disk.set_faults(sync_delay_ms=40_000)
    site.cli("ana", "--timeout", 2, "send", "team", "during", code=3)
    wait_for_warning(site, "has not completed a write")
    assert status_of(site, 1, "GET", "/readyz/node") == 503
    disk.set_faults()
    site.wait_until_ready(1)
    site.send("ana", "team", "after")
    assert site.read("beto") == ["during", "after"] and "has not completed" not in warnings(site)


@scenario
def quiet_after_a_reboot(site):
    """A directory with a new inode has a new seat, as after a reboot. After a crash, the node waits for its leases."""
    site.archive_continuously()
    with bucket(site):
        site.start_with_users()
        send_to_bucket(site, "first.bin")
        site.wait_until_healthy()
        for how in (signal.SIGTERM, signal.SIGKILL):
            site.stop(1, how=how)
            logged = len(site.log(1))
            os.rename(site.data(1), how.name)
            copy_directory(how.name, site.data(1))
            site.start_all()
            send_to_bucket(site, f"{how.name}.bin")
            site.wait_until_healthy()
            stats = site.admin(1, "stats")
            assert stats["object_store"]["failed"] == stats["backup_problems"]["failure"] == 0
            assert [line for line in site.log(1)[logged:].splitlines() if '"info"' not in line and "as root" not in line] == []


@scenario
def newcomer_with_an_interrupted_first_start(site):
    site.start_with_users()
    site.backup("create")
    site.restore()
    site.environment.update(LD_PRELOAD=str(site.programs / "libkilled_at_rename.so"), CHASQUI_KILL_AT_RENAME="1")
    site.grow(2)
    site.stop(2, how=signal.SIGKILL)
    copy_directory(site.data(2), "joined")
    # The first crash point at which the store has been opened.
    for rename in range(1, 30):
        put_back(site, 2, "joined")
        site.environment["CHASQUI_KILL_AT_RENAME"] = str(rename)
        site.start(2)
        assert site.servers[2].process.wait(60) == -signal.SIGKILL
        if (site.data(2) / "store/db/CURRENT").exists():
            break
    site.environment.clear()
    site.start(2)
    site.wait_until_ready(2)


@scenario
def another_cluster_logs_nobody_out(site):
    site.start_with_users()
    pathlib.Path("file.bin").write_bytes(b"content")
    with second_site(site) as other:
        other.start_all()
        client = ("chasqui", "--home", "ana", "--server", f"{other.url()},{site.url()}")
        for command in (("send", "team", "hello"), ("send", "team", "--file", "file.bin"), ("chats",), ("mute", "team")):
            site.run(*client, *command)
        assert site.intact_files() == ["file.bin"]
        site.stop(1)
        for command in ("inbox", "logout"):
            assert "is logged out" not in site.run(*client, "--timeout", 2, command, code=3).stderr
        site.start_all()
        site.run(*client, "inbox")


if __name__ == "__main__":
    main(backup_site)
