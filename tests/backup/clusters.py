#!/usr/bin/env python3
"""Tests of restoring and recovering clusters that have lost nodes."""

import json
import pathlib
import signal
import time

from pyharness.backup_site import backup_site
from pyharness.object_store import minio
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


@scenario
def disaster(site):
    """Three nodes with the default schedule are destroyed under load."""
    with minio(site) as s3:
        site.founders, site.shards = 3, 8
        site.source = ("--from", f"{s3}/backups/chat", "--s3-keys", "s3.keys", "--key-file", "backup.key")
        site.extra_config = f'[media]\nobject_store = "{s3}/media"\nobject_store_keys = "s3.keys"\nkeep_local_h = 0\nkeep_objects_h = 0\n'
        site.limits = {"file_sweep_ms": 1_000}
        site.start_with_users()
        site.send_file("moved.bin", 5_000_000)
        wait_for("the file has moved to the bucket", lambda: not any(map(site.attachments, site.nodes)))
        site.extra_config += f'[backup]\ndestination = "{s3}/backups/chat"\ns3_keys = "s3.keys"\nkey_file = "backup.key"\n'
        site.restart(*site.nodes)

        rounds, start = [], time.monotonic()
        while time.monotonic() < start + 60 or "verified" not in site.states():
            number = len(rounds)
            assert number < 200
            site.send("carla", "team", *(f"{number} {line}" for line in range(20)))
            site.send("ana", "beto", str(number))
            site.send_file(f"{number}.bin")
            site.cli("beto", "inbox")
            rounds.append(time.monotonic())
            if number == 15:  # its shards get new leaders
                site.stop(3, how=signal.SIGKILL)
                site.start(3)
            time.sleep(1)
        safe = range(sum(accepted < time.monotonic() - 35 for accepted in rounds))  # the promise is 60 s
        assert len(safe) >= 3
        site.destroy()
        history = ("--history", site.backup("list")["histories"][0]["name"])
        assert site.backup("verify")["verified"]
        original = {path: path.stat().st_mtime_ns for path in pathlib.Path("s3").glob("[mb]*/**/xl.meta")}

        for nodes in (1, 5):
            site.restore(*history, nodes=nodes)
            assert site.read("beto")[: 20 * len(safe)] == [f"{number} {line}" for number in safe for line in range(20)]
            assert site.read("beto", "ana")[: len(safe)] == list(map(str, safe))
            assert site.intact_files()[: 1 + len(safe)] == ["moved.bin", *(f"{number}.bin" for number in safe)]
            site.cli("ana", "delete", "team", 2)
            site.send("carla", "team", f"on {nodes}")
            assert site.inbox("beto", f"on {nodes}")[0] == [f"on {nodes}"]
        assert all(path.stat().st_mtime_ns == written for path, written in original.items())


def recover(site, survivors, *arguments, code=0):
    nodes = [word for node in survivors for word in ("--data-dir", site.data(node), "--config", site.write_config(node))]
    return json.loads(site.run("chasqui", "cluster", "recover", "--json", *nodes, *arguments, code=code).stdout)


@scenario
def lost_nodes_return(site):
    site.founders, site.nodes_per_process = 3, 2
    site.start_with_users()
    site.send("ana", "team", "kept")
    site.send_file("kept.bin")
    wait_for("every node has the file", lambda: all(map(site.attachments, site.nodes)))
    site.cluster(1, "verify")
    site.stop(1)
    for command in (("send", "team", "lost"), ("inbox",)):
        site.cli("beto", *command, node=2)
    site.stop(2, 3, how=signal.SIGKILL)
    site.start(1)
    wait_for("the status recommends a recovery", lambda: "cluster recover" in site.cluster(1, "status", code=None).stdout)
    recover(site, [1], "--lost-nodes-are-stopped", code=1)  # the survivor is still running
    site.stop(1)
    assert "every shard has a majority" in recover(site, [1, 2], code=1)["error"]
    assert "--lost-nodes-are-stopped" in recover(site, [1], code=1)["error"]
    plan = recover(site, [1], "--dry-run")
    assert (plan["lost_nodes"], len(plan["shards_at_risk"])) == ([2, 3], 4)
    recover(site, [1], "--lost-nodes-are-stopped")
    site.start(1)
    site.wait_until_ready(1)
    site.send("ana", "team", "new 1", "new 2")
    assert site.inbox("beto", "new 2")[0] == ["new 1", "new 2"]

    for _ in range(2):  # together they are a majority of the old cluster
        site.start(2, 3)
        assert [site.servers[node].process.wait(30) for node in (2, 3)] == [74, 74]
    assert "recovered without this node" in site.log(2)

    site.founders = 1  # for the configuration of the new nodes
    site.grow(4, 5)
    wait_for("every shard has three replicas", lambda: site.has_three_replicas(1))
    site.cluster(1, "verify")
    assert (site.read("carla"), site.intact_files()) == (["kept", "new 1", "new 2"], ["kept.bin"])


@scenario
def recovery_from_backup(site):
    """Three of five nodes are lost, and some shards with them."""
    site.founders, site.shards = 5, 32
    site.archive_continuously()
    site.start_with_users()
    site.send_file("kept.bin")
    for number in range(12):
        site.cli("ana", "group", "create", f"group {number:02}", "beto")
        site.send("ana", f"group {number:02}", str(number))
    site.wait_for_archive()
    lost = next(holders for holders in site.admin(1, "cluster")["places"] if 1 not in holders)
    survivors = [node for node in site.nodes if node not in lost]
    site.stop(*site.nodes, how=signal.SIGKILL)
    assert "no surviving replica" in recover(site, survivors, "--no-backup", code=1)["error"]
    result = recover(site, survivors, "--lost-nodes-are-stopped")
    assert {shard["source"] for shard in result["shards_at_risk"]} == {"the backup", *(f"node {node}" for node in survivors)}
    site.start(*survivors)
    site.wait_until_ready(*survivors)
    site.cluster(1, "verify")
    assert all(site.read("beto", f"group {number:02}") == [str(number)] for number in range(12))
    assert site.intact_files() == ["kept.bin"]
    wait_for("the backup continues", lambda: len(site.backup("list")["histories"]) == 2 and site.states()[-1:] == ["verified"])


if __name__ == "__main__":
    main(backup_site)
