#!/usr/bin/env python3
"""Tests the continuous backup of a growing cluster under random faults.

With the default archive interval, a server grows to three and then five nodes under load, with compacted logs, kills,
pauses, a drain and a destination that disappears for a while. Then all nodes are destroyed, and the backup is restored
to its recovery point and to five earlier ones that the nodes have reported.
"""

import base64
import datetime
import hashlib
import http.client
import itertools
import os
import pathlib
import random
import signal
import threading
import time

from pyharness.backup_site import backup_site
from pyharness.deployment import PASSWORD
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

POINT_AGE_S_MAX = 60
FAILOVER_S = 5


def seconds(text):
    return datetime.datetime.fromisoformat(text).timestamp()


class Run:
    def __init__(self, site, seed):
        self.site, self.seed, self.random = site, seed, random.Random(seed)
        self.is_over = threading.Event()
        self.healthy = {1}  # the nodes that run and are not paused
        self.messages, self.files = [], []  # with the time of their acknowledgement
        self.points = set()
        self.reachable_since = time.time()  # None while the destination is away
        self.oldest_s = 0  # of a reported recovery point, while the destination was reachable
        self.threads, self.errors = [], []

    def in_background(self, step, pause_s):
        def repeat():
            try:
                for number in itertools.count():
                    if self.is_over.wait(pause_s):
                        return
                    step(number)
            except Exception as error:
                self.errors.append(error)

        self.threads.append(threading.Thread(target=repeat, daemon=True))
        self.threads[-1].start()

    def any_node(self, number):
        nodes = sorted(self.healthy)
        return nodes[number % len(nodes)]

    def send_message(self, number):
        group = self.groups[number % len(self.groups)]
        text = f"{number} " + base64.b64encode(random.Random(number).randbytes(3_000)).decode()
        try:
            self.site.post(self.any_node(number), "/v1/messages", {"to": group, "text": text})
        except (OSError, http.client.HTTPException):
            return
        self.messages.append((time.time(), group, text))

    def send_file(self, number):
        path = pathlib.Path(f"{number}.bin")
        path.write_bytes(random.Random(number).randbytes(20_000))
        command = ("--timeout", 10, "send", self.site.group, "--file", path)
        if self.site.cli("uploader", *command, node=self.any_node(number), code=None).returncode == 0:
            self.files.append((time.time(), hashlib.sha256(path.read_bytes()).digest()))

    def watch_point(self, number):
        reported = self.site.reported(self.any_node(number)).get("recovery_point")
        if not reported:
            return
        self.points.add(reported)
        now, since = time.time(), self.reachable_since
        age = now - seconds(reported)
        # After an outage, the nodes need one round to write and one to read each other's heads.
        if since is None or now - since < 2 * 15 + FAILOVER_S:
            return
        self.oldest_s = max(self.oldest_s, age)

    def kill(self, node):
        self.healthy.discard(node)
        self.site.stop(node, how=signal.SIGKILL)
        time.sleep(self.random.uniform(1, 20))
        self.site.start(node)
        self.site.wait_until_ready(node)
        self.healthy.add(node)

    def pause(self, node):
        self.healthy.discard(node)
        self.site.servers[node].process.send_signal(signal.SIGSTOP)
        time.sleep(self.random.uniform(1, 20))
        self.site.servers[node].process.send_signal(signal.SIGCONT)
        time.sleep(2)
        self.healthy.add(node)

    def unmount(self, unused_node):
        self.reachable_since = None
        os.rename("backups", "storage")
        if self.random.random() < 0.5:
            os.mkdir("backups")
        time.sleep(self.random.uniform(10, 50))
        os.rename("storage", "backups")
        self.reachable_since = time.time()

    def grow(self, *nodes):
        self.site.grow(*nodes)
        self.site.wait_until_ready(*nodes)
        self.healthy.update(nodes)

    def wait_until_balanced(self):
        def is_balanced():
            node = self.any_node(0)
            if not self.site.has_three_replicas(node):
                return False
            return all(p["holds"] or p["standing"] != "serves" for p in self.site.admin(node, "cluster")["processes"])

        try:
            wait_for("no shard moves", is_balanced, 180)
        except AssertionError as error:
            raise AssertionError("\n".join([str(error), *map(self.describe_balance, sorted(self.healthy))])) from None

    def describe_balance(self, node):
        status = self.site.admin(node, "cluster")
        counts = {name: status.get(name) for name in ("moving", "incomplete", "without_leader")}
        nodes = " ".join(f"{p['state']}/{p['standing']}/{p['holds']}" for p in status.get("processes", []))
        return f"node {node}: {counts} {nodes} {[warning['code'] for warning in status.get('warnings', [])]}"

    def disturb(self, *faults):
        for fault in self.random.sample(faults, len(faults)):
            fault(self.random.choice(sorted(self.healthy)))
            time.sleep(self.random.uniform(0, 8))

    def play(self):
        site = self.site
        site.start_with_users()
        site.cli("uploader", "login", "ana", *PASSWORD)
        self.groups = [site.post(1, "/v1/groups", {"title": str(number)})["conversation"] for number in range(24)]
        self.in_background(self.send_message, 0.04)
        self.in_background(self.send_file, 1.5)
        self.in_background(self.watch_point, 0.5)
        time.sleep(self.random.uniform(5, 25))
        self.grow(2, 3)
        self.wait_until_balanced()
        unmounts_early = self.random.random() < 0.5
        self.disturb(self.kill, self.pause, *[self.unmount] * unmounts_early)
        wait_for("node 1 can invite", lambda: site.is_ready(1))
        self.grow(4, 5)
        self.disturb(self.kill, *[self.unmount] * (not unmounts_early))  # while the shards move
        drained = self.random.choice(sorted(self.healthy))
        wait_for("the drain is accepted", lambda: site.cluster(self.any_node(0), "drain", drained, code=None).returncode == 0)
        self.disturb(self.pause, self.kill)
        self.wait_until_balanced()
        time.sleep(self.random.uniform(0, 20))
        self.destroyed_at = time.time()
        site.destroy()
        self.is_over.set()
        for thread in self.threads:
            thread.join()
        assert not self.errors, self.errors

    def check_restore(self, point):
        site, until = self.site, seconds(point)
        result = site.restore("--at", point)
        assert result["complete_until"] == point, result
        messages = [(group, text) for accepted, group, text in self.messages if accepted <= until]
        restored = set()
        for group in {group for group, text in messages}:
            cursor = ""
            while cursor is not None:
                page = site.request(1, "GET", f"/v1/conversations/{group}/messages?limit=200&cursor={cursor}")
                restored.update((group, item.get("text")) for item in page["items"])
                cursor = page.get("next_cursor")
        assert not [text[:8] for group, text in messages if (group, text) not in restored], f"{point} lacks messages"
        stored = {hashlib.sha256(path.read_bytes()).digest() for path in site.attachments(1)}
        files = [digest for accepted, digest in self.files if accepted <= until]
        assert stored.issuperset(files), f"{point} lacks attachments"
        return len(messages), len(files)


@scenario
def growth(site, seed: int = 22):
    site.shards, site.limits = 16, {"log_trailing_entries": 4, "log_retention_ms": 1}
    os.mkdir("backups")
    site.extra_config = f'[backup]\ndestination = "{site.root}/backups"\n'
    run = Run(site, seed)
    run.play()
    logs = "".join(path.read_text() for path in site.root.glob("*.log"))
    assert "snapshot_taken" in logs, "no replica needed a snapshot, so the logs were not compacted"
    assert run.oldest_s <= POINT_AGE_S_MAX + FAILOVER_S, f"seed {seed}: the recovery point was {run.oldest_s:.0f} s old"

    site.extra_config = ""
    verified = site.backup("verify", "--backup", 1)
    point = site.listed()["recovery_point"]
    assert verified["recovery_point"] == point >= max(run.points), (verified, max(run.points))
    messages, files = run.check_restore(point)
    for earlier in run.random.sample(sorted(run.points - {point}), 5):
        run.check_restore(earlier)
    print(f"seed {seed}: {messages} messages and {files} files restored, {len(verified.get('gaps', []))} gaps, the point was at most "
          f"{run.oldest_s:.0f} s old, and {run.destroyed_at - seconds(point):.0f} s at the end")


if __name__ == "__main__":
    main(backup_site)
