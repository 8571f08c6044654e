#!/usr/bin/env python3
"""Follows the pages about running a cluster."""

import json
import pathlib
import shutil

from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for
from reader import Reader, reading


def invite(reader: Reader) -> str:
    return str(json.loads(reader.cluster(1, "invite", "--address", reader.peer_address(1), "--json").stdout)["token"])


def grow_to_three_nodes(reader: Reader) -> None:
    reader.start_with_admin()
    reader.grow(2, 3)
    wait_for("every shard has three replicas", lambda: reader.has_three_replicas(1))
    reader.wait_until_ready(1, 2, 3)


@scenario
def cells(reader: Reader) -> None:
    reader.open("docs/operating/cells.md")
    grow_to_three_nodes(reader)
    reader.through("--dry-run", shows="cell 1 would have")
    reader.through("cell add", shows="cell 1 is open for new accounts")
    reader.through("cell close", shows="cell 0 gets no new accounts")
    reader.repeat("cluster join", 3)
    for reader.node in (4, 5, 6):
        reader.through("cluster join", {"ADDRESS": reader.peer_address(1), "TOKEN": invite(reader), "west-a": f"west-{reader.node}",
                                        "10.1.0.1:7400": reader.peer_address(reader.node)})
        reader.start(reader.node)
    reader.wait_until_ready(4, 5, 6)
    wait_for("the region is healthy", lambda: reader.cluster(6, "cell", "add", "--region", "west", "--dry-run", code=None).returncode == 0)
    reader.through("cell add --region", shows="cell 2 is open .* region west, on nodes 4, 5 and 6")


@scenario
def cluster(reader: Reader) -> None:
    reader.open("docs/operating/cluster.md")
    reader.through("init-certs")
    reader.founders, reader.cluster_id = 3, "home"
    reader.extra_config = 'certificate = "certs/node-{node}.pem"\nkey = "certs/node-{node}.key"\nca = "certs/ca.pem"\n'
    reader.start(3)
    pathlib.Path("backups").mkdir()
    reader.extra_config += f'[backup]\ndestination = "{reader.root}/backups"\n'
    reader.start(1, 2)
    reader.wait_until_ready(1, 2, 3)
    warning = "backup.destination is set on nodes 1 and 2, but not set on node 3"
    wait_for("the nodes have compared their settings", lambda: warning in reader.cluster(1, "status", code=None).stderr)
    reader.through("cluster status", shows=warning)


@scenario
def recovery(reader: Reader) -> None:
    reader.open("docs/operating/recovery.md")
    pathlib.Path("backups").mkdir()
    reader.extra_config = f'[backup]\ndestination = "{reader.root}/backups"\narchive_interval_s = 1\n'
    grow_to_three_nodes(reader)
    reader.send("ana", "ana", "kept")
    reader.run("chasqui", "backup", "create", "--data-dir", reader.data(1))
    reader.until("cluster advise")
    reader.stop(1, 2, 3)
    for node in (1, 2, 3):
        shutil.rmtree(reader.data(node))
        reader.data(node).mkdir(0o700)
    reader.through("cluster advise", shows="backup restore")

    reader.repeat("backup restore", 3)
    restores = []
    for reader.node in (1, 2, 3):
        restores.append(reader.begin("backup restore", {"10.0.0.1:7400": reader.peer_address(reader.node)}))
    for restore in restores:
        restore.finish()
    reader.start(1, 2, 3)
    reader.wait_until_ready(1, 2, 3)
    assert reader.read("ana", "ana") == ["kept"]


@scenario
def upgrades(reader: Reader) -> None:
    """All nodes begin with this version. tests/released/ covers upgrades from older ones."""
    reader.open("docs/operating/upgrades.md")
    reader.founders = 3
    reader.environment["CHASQUID_NODE_CONFIRM_UPGRADES"] = "true"
    reader.start_all()


if __name__ == "__main__":
    main(reading)
