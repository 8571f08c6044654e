#!/usr/bin/env python3
"""Flips one bit of a real server's data, then moves the shard or changes its leader.

With three replicas, the cluster must repair itself and lose nothing. With one, the data must be intact or the damage
reported. The seed selects the kind of file, the position, the number of replicas and the action; 48 consecutive
seeds cover all combinations.
"""

import argparse
import collections
import concurrent.futures
import pathlib
import random
import re
import shutil
import signal
import sys
import tempfile
import time
import traceback

from pyharness.deployment import Deployment, flip_bit
from pyharness.waiting import wait_for

PATTERNS = {"table": "store/db/*.sst", "wal": "store/db/*.log", "manifest": "store/db/MANIFEST-*", "file": "files/*/*"}
ATTACHMENT = random.Random(0).randbytes(200_000)
FOUNDERS = {1: 1, 3: 4}  # by replicas; the fourth node is the destination of a move


def make_template(programs, root, replicas):
    """Leaves a killed deployment with several tables and a WAL in `root`, and returns its texts."""
    root.mkdir()
    with Deployment(programs, root, FOUNDERS[replicas], log_trailing_entries=8) as site:
        site.start_and_register()
        wait_for("the feature level has risen", lambda: site.admin(1, "cluster")["feature_level"] >= 8)
        (root / "attachment").write_bytes(ATTACHMENT)
        site.user(1, "send", "ana", "--file", root / "attachment")
        texts = site.fill(1_500)
        site.cluster(1, "verify")
        # After a purge, a move must copy the tables because the log is trimmed, and no compaction reads them first.
        nodes = list(site.servers)
        site.limits["purge_interval_ms"] = 3_000
        site.restart(*nodes)
        wait_for("all stores are purged", lambda: all("was purged" in site.log(node) for node in nodes))
        del site.limits["purge_interval_ms"]
        site.restart(*nodes)
        texts += site.fill(40)
        time.sleep(3)  # until the tail guard covers the whole WAL
    for leftover in [*root.glob("data-*/admin.sock"), *root.glob("*.log")]:
        leftover.unlink()
    return texts


def corrupt(site, node, kind, position, generator):
    paths = [path for path in sorted(site.data(node).glob(PATTERNS[kind])) if path.stat().st_size > 0]
    path = generator.choice(paths)
    size = path.stat().st_size
    block = min(4_096, max(size // 3, 1))
    start = {"first": 0, "middle": (size - block) // 2, "last": size - block}[position]
    flip_bit(path, start + generator.randrange(block), generator.randrange(8))


def assert_intact(site, node, texts):
    found = site.texts(node)
    assert found == texts, f"node {node} serves {len(found)} of {len(texts)} messages"
    with tempfile.TemporaryDirectory(dir=site.root) as folder:
        site.user(node, "save", "ana", 1, "-o", folder)
        assert pathlib.Path(folder, "attachment").read_bytes() == ATTACHMENT, "the attachment has changed"


def with_three_replicas(site, victim, action, texts):
    survivor, other = [node for node in (1, 2, 3) if node != victim]
    site.start(1, 2, 3, 4)
    site.wait_until_ready(survivor, other, 4)
    if action == "move":  # an intact replica is given up
        wait_for("the move is accepted", lambda: site.cluster(4, "move", 0, other, 4, code=None).returncode == 0)
        wait_for("the shard has moved", lambda: site.has_three_replicas(4))
    else:
        leader = wait_for("there is a leader", lambda: [n for n in (1, 2, 3) if site.admin(n, "stats").get("shards_led")])
        site.stop(*leader, how=signal.SIGKILL)
        time.sleep(1.5)
        site.start(*leader)

    def is_healthy():
        is_complete = site.is_ready(victim) and not (site.data(victim) / "store.damaged").exists()
        return is_complete and site.cluster(4, "verify", code=None).returncode == 0 and site.has_three_replicas(victim)

    wait_for("the cluster is healthy", is_healthy, 150)
    site.stop(survivor)  # the repaired replica is now needed for a majority
    assert_intact(site, victim, texts)
    if site.is_repaired(victim):
        return "store rebuilt"
    return "file fetched again" if "a file is damaged" in site.log(victim) else "unaffected"


def with_one_replica(site, action, texts):
    def is_reported():
        return re.search(r"damaged|DATA_LOSS|Corruption", site.log(1))

    def has_exited():
        return not site.servers[1].is_running()

    verdict = site.check(1, code=None).returncode
    assert verdict in (0, 74), f"chasquid check exited with {verdict}"
    site.start(1)
    wait_for("the server is ready or has exited", lambda: site.is_ready(1) or has_exited())
    if has_exited():
        assert site.servers[1].process.returncode == verdict == 74, "the server and chasquid check disagree"
        return "reported at start"
    if action == "move":
        try:
            site.grow(2, 3)
        except AssertionError:
            assert has_exited()
        wait_for("the shard is copied or damage is reported", lambda: site.has_three_replicas(1) or is_reported())
        if site.has_three_replicas(1):  # whatever was reported, voters must hold everything
            site.stop(1)
            assert_intact(site, 2, texts)
            return "copied intact"
    else:
        site.stop(1, how=signal.SIGKILL)
        site.start(1)
        wait_for("the server is ready or has exited", lambda: site.is_ready(1) or has_exited())
        if site.cluster(1, "verify", code=None).returncode == 0:
            assert_intact(site, 1, texts)
            return "unaffected"
    assert is_reported() and verdict == 74, "the damage was not reported by both the server and chasquid check"
    return "reported while running"


def run_seed(programs, scratch, texts, seed):
    kind = list(PATTERNS)[seed % 4]
    position = ["first", "middle", "last"][seed % 3]
    replicas = [3, 1][seed // 4 % 2]
    action = ["move", "leader change"][(seed + seed // 8) % 2]
    generator = random.Random(seed)
    victim = generator.randint(1, replicas)
    root = shutil.copytree(scratch / f"template-{replicas}", scratch / str(seed))
    try:
        with Deployment(programs, root, FOUNDERS[replicas], log_trailing_entries=8, scrub_bytes_per_s=1 << 26) as site:
            corrupt(site, victim, kind, position, generator)
            if replicas == 3:
                outcome = with_three_replicas(site, victim, action, texts[3])
            else:
                outcome = with_one_replica(site, action, texts[1])
    except Exception:  # a failed seed must not hide the others
        traceback.print_exc()
        outcome = "FAILED"
    shutil.rmtree(root)
    print(f"seed {seed}: {kind}, {position} block, replica {victim} of {replicas}, {action}: {outcome}", flush=True)
    return replicas, outcome


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=pathlib.Path, help="the folder with chasquid and chasqui")
    parser.add_argument("--seeds", default="1..200", metavar="FIRST..LAST")
    parser.add_argument("--jobs", type=int, default=4)
    arguments = parser.parse_args()
    first, last = map(int, arguments.seeds.split(".."))
    with tempfile.TemporaryDirectory() as folder, concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
        scratch = pathlib.Path(folder)
        made = pool.map(lambda n: make_template(arguments.programs, scratch / f"template-{n}", n), FOUNDERS)
        texts = dict(zip(FOUNDERS, made))
        results = pool.map(lambda seed: run_seed(arguments.programs, scratch, texts, seed), range(first, last + 1))
        counts = collections.Counter(results)
    print("; ".join(f"replicas {replicas}, {outcome}: {count}" for (replicas, outcome), count in sorted(counts.items())))
    return int(any(outcome == "FAILED" for _, outcome in counts))


if __name__ == "__main__":
    sys.exit(main())
