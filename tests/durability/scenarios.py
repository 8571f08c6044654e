#!/usr/bin/env python3
"""The promises of docs/operating/durability.md, tested with real processes."""

import functools
import json
import random
import shutil
import signal
import subprocess
import time

from pyharness.deployment import DAY, Deployment, flip_bit
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


def damage_a_table(site, node):
    table = max(site.state_tables(node), key=lambda path: path.stat().st_size)
    flip_bit(table, table.stat().st_size // 2)
    return table


def has_stopped_compacting(site, node):
    before = set(site.data(node).glob("store*/db/*.sst"))
    time.sleep(1)
    return before == set(site.data(node).glob("store*/db/*.sst"))


def damage_the_manifest(site, node):
    flip_bit(next(site.data(node).glob("store/db/MANIFEST-*")), 20)


def contents(folder):
    return {path.relative_to(folder): path.read_bytes() for path in folder.rglob("*") if path.is_file() and path.name != "LOCK"}


def is_on_disk(site, node, text):
    return subprocess.run(["grep", "-rqsa", text, site.data(node)]).returncode == 0


def is_today(event):
    return abs(event["time_ms"] / 1_000 - time.time()) < 600


def wait_for_level(site):
    wait_for("the feature level has risen", lambda: site.admin(1, "cluster")["feature_level"] >= 8)


@scenario
def check_and_verify(deploy):
    with deploy() as site:
        assert "contains no readable store" in site.check(1, code=1).stderr
        site.start_and_register()
        site.fill(100)
        verified = site.cluster(1, "verify")
        assert "no damage found" in verified.stdout and "of 1 shards" in verified.stderr
        assert "cluster verify" in site.check(1, code=1).stderr, "the store is in use"
        site.restart(1)  # runs the pending compaction, which would stop the server if it met the damage
        time.sleep(2)
        site.stop(1)
        assert "no damage found" in site.check(1, code=0).stdout

        table = damage_a_table(site, 1)
        before = contents(site.data(1))
        assert str(table) in site.check(1, code=74).stdout
        assert contents(site.data(1)) == before, "the check changed the store"

        site.start(1)
        site.wait_until_ready(1)
        problems = json.loads(site.cluster(1, "verify", "--json", code=1).stdout)["problems"]
        assert {problem["kind"] for problem in problems} == {"damaged_replica", "damaged_store"}
        assert "store is damaged" in site.cluster(1, "status").stderr
        site.user(1, "send", "ana", "the only copy keeps serving")
        assert table.exists()


@scenario
def repair_from_memory(deploy):
    """A damaged length makes the rest of a WAL or manifest look like a torn write, which a restart would drop."""
    with deploy() as site:
        site.start_and_register()
        texts = []
        for pattern in ("db/MANIFEST-*", "db/*.log", "db/CURRENT", "FORMAT"):
            texts += site.fill(3)
            path = max(site.data(1).glob(f"store/{pattern}"))
            flip_bit(path, 5, 6)
            assert "a file of the store is damaged" in site.cluster(1, "verify", code=1).stdout
            assert any(str(path) in line and "repaired from memory" in line for line in site.log(1).splitlines())
            texts += site.fill(2)
            site.stop(1, how=signal.SIGKILL)
            site.check(1, code=0)
            site.start(1)
            site.wait_until_ready(1)
            assert site.texts(1) == texts
            site.cluster(1, "verify")
            assert "store is damaged" not in site.cluster(1, "status").stderr


@scenario
def identity_files(deploy):
    """A cluster node cannot start without these files, although they are not part of a store."""
    with deploy() as site:
        site.start_and_register()
        site.cluster(1, "invite", "--address", site.peer_address(1))
        cluster, member, key = (site.data(1) / name for name in ("CLUSTER", "MEMBER", "peer.key"))
        for damage in (lambda path: flip_bit(path, 10), lambda path: path.unlink()):
            damage(cluster)
            damage(member)
            site.cluster(1, "verify")
            assert cluster.exists() and member.exists()
            site.restart(1)
        assert site.log(1).count("identity file was rewritten from memory") == 4

        flip_bit(key, 3)
        assert "could not be checked" in site.cluster(1, "verify", code=1).stdout
        assert "restored peer.pem and peer.key" in site.log(1)
        flip_bit(key, 3)
        site.stop(1)
        for path in (cluster, member, key):
            flip_bit(path, 3)
            assert path.name in site.check(1, code=74).stdout
            flip_bit(path, 3)
        site.check(1, code=0)


@scenario
def background_repair(deploy):
    """Nobody reads the damaged block, and no operator does anything. Each process has two stores."""
    with deploy(3, shards=4, nodes_per_process=2, scrub_interval_ms=5_000) as site:
        site.start_and_register()
        texts = site.fill(100)
        site.restart(3)
        wait_for("the compaction after the start has ended", lambda: has_stopped_compacting(site, 3))
        damage_a_table(site, 3)
        wait_for("node 3 is repaired", lambda: site.is_repaired(3))
        assert site.servers[3].is_running()
        site.cluster(3, "verify")
        site.stop(1)
        assert site.texts(3) == texts


@scenario
def repair_without_majority(deploy):
    with deploy(3, shards=2) as site:
        site.start_and_register()
        texts = site.fill(100)
        wait_for_level(site)
        site.stop(2, 3)
        damage_the_manifest(site, 3)
        tables = {table.name: table.read_bytes() for table in site.state_tables(3)}
        site.start(3)
        wait_for("the repair is reported as blocked", lambda: "repair_blocked" in site.log(1))
        assert "has a damaged store" in site.cluster(1, "status").stdout
        assert tables and all((site.data(3) / "store.damaged/db" / name).read_bytes() == tables[name] for name in tables)

        site.start(2)
        wait_for("node 3 is repaired", lambda: site.is_repaired(3))
        assert site.texts(3) == texts

        site.stop(2)
        shutil.rmtree(site.data(2))
        site.start(2)
        wait_for("node 2 is refused", lambda: "cluster replace 2" in site.cluster(1, "status").stdout)
        time.sleep(5)
        assert not site.is_ready(2), "an empty directory needs an operator"


@scenario
def repair_in_a_grown_cluster(deploy):
    """The founder, a node that joined, and the founder a second time."""
    with deploy(shards=2) as site:
        site.start_and_register()
        texts = site.fill(100)
        site.grow(2, 3)
        wait_for("all shards have three replicas", lambda: site.has_three_replicas(1))
        for node in (1, 2, 1):
            site.stop(node)
            damage_the_manifest(site, node)
            site.server(node).log.unlink()
            site.start(node)
            wait_for(f"node {node} is repaired", functools.partial(site.is_repaired, node))
        site.stop(3)
        assert site.texts(1) == texts


@scenario
def file_lost_everywhere(deploy):
    with deploy(3, file_sweep_ms=500) as site:
        site.start_and_register()
        (site.root / "report").write_bytes(b"figures")
        site.user(1, "send", "ana", "--file", site.root / "report")
        wait_for("every node has the file", lambda: all(site.attachments(node) for node in (1, 2, 3)))
        site.stop(1, 2, 3)
        for node in (1, 2, 3):
            site.attachments(node)[0].unlink()
        site.start(1, 2, 3)
        wait_for("the loss is reported", lambda: "cannot be fetched from any replica" in site.log(1))


@scenario
def standalone_clock(deploy):
    with deploy(shards=4, file_sweep_ms=200) as site:
        site.start_and_register()
        (site.root / "report").write_bytes(b"figures")
        site.user(1, "timer", "ana", "7d")
        site.user(1, "send", "ana", "for a week")
        site.user(1, "send", "ana", "--file", site.root / "report")
        for _ in range(2):  # the entries of the first run must not vouch for the clock in the second
            site.restart(1, clock_shift=366 * DAY)
            site.user(1, "send", "ana", "dated next year")
            assert "for a week" not in site.texts(1), "expired content is hidden"
            site.user(1, "save", "ana", 3, "-o", site.root, code=1)
            time.sleep(1)
        assert "clock_unconfirmed" in site.log(1) and site.admin(1, "stats")["clock_unconfirmed"]

        site.restart(1)
        site.user(1, "send", "ana", "after")
        assert "for a week" in site.texts(1) and len(site.attachments(1)) == 1
        assert is_today(site.history(1)[-1])

        site.restart(1, clock_shift=8 * DAY)
        site.cluster(1, "confirm-clock")
        time.sleep(2)
        site.restart(1)
        assert "for a week" not in site.texts(1), "a confirmed clock erases"


@scenario
def cluster_clock(deploy):
    with deploy(3, shards=6) as site:
        site.start_and_register()
        groups = [site.user(1, "group", "create", f"group {n}").stdout.strip() for n in range(10)]
        for group in groups:
            site.user(1, "timer", group, "7d")
            site.user(1, "send", group, "for a week")
        for others in ((1, 3), (1,)):  # with only one other node, no majority of clocks exists
            site.stop(*site.servers)
            site.start(2, clock_shift=366 * DAY)
            site.start(*others)
            site.wait_until_ready(1)
            for group in groups:
                site.user(1, "send", group, "meanwhile")
        assert "clock_unconfirmed" in site.log(2)
        site.cluster(2, "confirm-clock", code=1)
        site.restart(2)
        for group in groups:
            assert site.texts(2, group) == ["for a week", "meanwhile", "meanwhile"]
            assert all(map(is_today, site.history(2, group)))


@scenario
def purge(deploy):
    """The cluster is idle after the deletion. The texts are random, so that compression cannot hide them."""
    deleted, expired, kept = "Zq7vKx93LmPw0RtY", "Hj5nBv28XcQe6UoI", "Wd4gTs61FyAk8NbC"
    with deploy(3, shards=2, purge_interval_ms=4_000) as site:
        site.start_and_register()
        site.user(1, "send", "ana", deleted)
        site.user(1, "send", "ana", kept)
        site.restart(1, 2, 3)  # moves them into table files
        wait_for("the text is on every disk", lambda: all(is_on_disk(site, node, deleted) for node in (1, 2, 3)))
        site.user(1, "delete", "ana", 1)
        site.user(1, "timer", "ana", "5s")
        site.user(1, "send", "ana", expired)

        def is_purged():
            return not any(is_on_disk(site, node, text) for node in (1, 2, 3) for text in (deleted, expired))

        wait_for("both texts have left every disk", lambda: is_purged() and is_purged())  # files come and go meanwhile
        site.stop(1, 2, 3)
        assert is_purged() and all(is_on_disk(site, node, kept) for node in (1, 2, 3))
        site.start(1, 2, 3)
        site.wait_until_ready(1, 2, 3)
        assert site.texts(3) == [kept]


@scenario
def deleted_group(deploy):
    """Time passes as downtime, which uptime confirms without an operator."""
    text = "Pb3xRm57VeJh2QsL"
    with deploy(shards=4, clock_confirm_ms=1_000, file_sweep_ms=200, purge_interval_ms=2_000) as site:
        site.start_and_register()
        group = site.user(1, "group", "create", "team").stdout.strip()
        for name in ("payroll", "shared"):
            (site.root / name).write_bytes(random.Random(name).randbytes(100_000))
            site.user(1, "send", group, "--file", site.root / name)
        site.user(1, "send", "ana", "--file", site.root / "shared")
        site.user(1, "send", group, "-", text=f"{text}\n" * 150)
        site.user(1, "group", "delete", group)
        assert site.texts(1, group) == [text] * 150, "devices that were offline can still catch up"

        site.restart(1, clock_shift=DAY + 60)
        wait_for("the text has left the disk", lambda: not site.texts(1, group) and not is_on_disk(site, 1, text))
        site.restart(1, clock_shift=2 * DAY + 600)
        wait_for("the group's own file is deleted", lambda: len(site.attachments(1)) == 1)
        assert site.attachments(1)[0].read_bytes() == (site.root / "shared").read_bytes()
        site.cluster(1, "verify")


if __name__ == "__main__":
    main(Deployment.factory)
