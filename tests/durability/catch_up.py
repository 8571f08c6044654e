#!/usr/bin/env python3
"""Replicas that return after an outage, copy a large or busy shard, or move away."""

import base64
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
import time

from pyharness.deployment import DAY
from pyharness.live_chat import LiveChat, post_message, provision
from pyharness.metered_site import MeteredSite
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

MB = 1_000_000


def fill(site, users, megabytes):
    """Writes incompressible messages through node 1."""

    def write(count):
        with contextlib.closing(http.client.HTTPConnection(site.address(1), timeout=60)) as connection:
            for _ in range(count):
                text = base64.b64encode(os.urandom(46_875)).decode()
                wait_for("a message is accepted", lambda: post_message(connection, users[0], users[1], text) == 201, 300)

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(write, [megabytes * 4] * 4))


def files_with(site, node, text):
    found = []
    for path in site.data(node).glob("store*/db/*"):
        with contextlib.suppress(FileNotFoundError):
            found += [path] * (text.encode() in path.read_bytes())
    return found


def leave_node_3_behind(site, megabytes):
    """Node 3 keeps an outdated replica, and the others keep no log for it. Returns the users."""
    usual, site.limits = site.limits, site.limits | {"log_retention_ms": 1}
    site.start_all()
    users = provision(site.server(1), 4, "user")
    fill(site, users, 1)
    site.wait_until_replicated()
    site.stop(3)
    fill(site, users, megabytes)
    site.limits = usual
    site.stop(1, 2)
    site.start(1, 2)
    site.wait_until_ready(1, 2)
    wait_for("the compactions have ended", lambda: not any(site.admin(node, "stats")["compaction_pending_bytes"] for node in (1, 2)), 900)
    return users


def expect_smooth_install(site, users):
    with site.meter() as costs, LiveChat([site.address(1), site.address(2)], users) as chat:
        site.start(3)
        site.wait_until_replicated(900)
        time.sleep(3)
        wait_for("its compactions have ended", lambda: not site.admin(3, "stats")["compaction_pending_bytes"], 900)
    print(dict(costs[3]), f"shard: {site.table_bytes(3)} bytes, p99: {chat.p99_ms():.0f} ms, refused: {len(chat.refusals)}", flush=True)
    assert costs[3]["snapshots"] >= 1 and not chat.refusals
    assert costs[3]["store_stalled_ms"] == costs[3]["store_behind_ms"] == 0
    assert costs[3]["written_bytes"] < 1.5 * site.table_bytes(3)
    site.restart(3)
    site.command_seconds = 1_800  # The scrub is throttled.
    site.cluster(1, "verify")


@scenario
def large_install(deploy, megabytes: int = 100):
    """The shard has more tables than level 0 may hold. From 1,000 MB on, the storage settings are the defaults."""
    with deploy(3) as site:
        if megabytes >= 1_000:
            site.disk_bytes_max = 0
        else:
            # The leader's log in memory follows the snapshot in one burst. It is normally a quarter of a write buffer at most.
            site.limits["log_tails_bytes_max"] = MB // 4
        users = leave_node_3_behind(site, megabytes)
        # So short a log can begin after the previous leader's snapshot, and a new leader would then send a second one.
        wait_for("the shard's preferred node leads", lambda: site.admin(1, "stats")["shards_led"], 90)
        expect_smooth_install(site, users)


@scenario
def busy_shard_is_copied_with_progress(deploy):
    """The copy takes longer than the log in memory lasts. Its source then restarts once.

    The status line is that of "How a replica moves" in docs/operating/operations.md.
    """
    with deploy(3, log_tails_bytes_max=MB, log_trailing_entries=8, stream_bytes_per_s=MB) as site:
        users = leave_node_3_behind(site, 14)
        site.start(3)

        def copies():
            return site.admin(1, "cluster").get("copies", [])

        copy = wait_for("status has an estimate", lambda: [one for one in copies() if "percent" in one])[0]
        assert (copy["process"], copy["shard"], copy["restarts"]) == (3, 0, 0) and 0 < copy["percent"] < 100 and copy["remaining_s"] < 60
        line = re.compile(rf"node 3 is copying shard 0 from node {copy['source']}: \d+ MB, \d+ %, about \w+ left")
        print(wait_for("every node shows it", lambda: line.search(site.cluster(2, "status").stdout))[0])
        site.restart(copy["source"])
        with site.meter() as costs, LiveChat([site.address(1)], users, 5, 60_000):
            wait_for("status warns", lambda: "has started over" in site.cluster(2, "status").stderr)
            site.wait_until_replicated()
        assert costs[3]["snapshots"] == 1
        wait_for("the warning ends", lambda: not copies() and not site.admin(1, "cluster")["warnings"])


@scenario
def deleted_text_leaves_the_retained_log(deploy):
    with deploy(3, purge_interval_ms=3_600_000) as site:
        site.start_and_register()
        site.wait_until_replicated()
        site.stop(3)
        secret = os.urandom(24).hex()
        seq = json.loads(site.user(1, "--json", "send", "ana", secret).stdout)["seq"]
        site.user(1, "delete", "ana", seq)
        for node in (1, 2):
            site.purge(node)
            assert "except from the log" in site.log(node) and files_with(site, node, secret)
        wait_for("both count it", lambda: all(site.admin(node, "stats")["uptime_ms"] > 6_000 for node in (1, 2)))
        site.start(3)
        site.wait_until_replicated()
        assert site.counters(3)["snapshots"] == 0
        wait_for("the text is gone", lambda: not files_with(site, 1, secret) + files_with(site, 2, secret), 30)


@scenario
def threads_share_the_budget_of_the_log(deploy):
    with deploy(3, shards=2, nodes_per_process=2, log_retention_disk_percent=1, log_tails_bytes_max=MB) as site:
        site.start_all()
        users = provision(site.server(1), 2, "user")
        site.wait_until_replicated()
        site.stop(3)
        fill(site, users, 10)
        budget = wait_for("a log is dropped", lambda: re.search(r'log_over_budget.*"budget_bytes":(\d+)', site.log(1) + site.log(2)))
        assert int(budget[1]) == site.disk_bytes_max // 100 // 2


@scenario
def moved_replica_frees_its_space(deploy):
    """Attachments are otherwise swept every 200 s here, and only if they are a day old."""
    with deploy(3, file_sweep_ms=200_000) as site:
        site.start_and_register()
        fill(site, provision(site.server(1), 2, "user"), 40)
        pathlib.Path("photo").write_bytes(os.urandom(10_000))
        site.user(1, "send", "ana", "--file", "photo")
        os.utime(wait_for("node 3 has the attachment", lambda: site.attachments(3))[0], (time.time() - 2 * DAY,) * 2)
        site.grow(4)
        site.wait_until_ready(4)
        assert site.table_bytes(3) > 30 * MB
        site.cluster(1, "drain", 3, "--wait")
        wait_for("node 3 has freed its space", lambda: site.table_bytes(3) < 8 * MB and not site.attachments(3), 60)


if __name__ == "__main__":
    main(MeteredSite.factory)
