#!/usr/bin/env python3
"""Tests of adding cells, and of backing up, restoring and recovering a cluster that has several."""

import json
import shutil
import signal

from clusters import recover
from pyharness.backup_site import backup_site, timestamp
from pyharness.deployment import PASSWORD
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


def cell(site, *arguments, node=1, code=0):
    ran = site.cluster(node, "cell", *arguments, "--json", code=code)
    return json.loads(ran.stdout) if code == 0 else ran.stderr


def states(site):
    return [one["state"] for one in cell(site, "list")["cells"]]


def register(site, user, node=1):
    """Returns the cell of the new account."""
    return int(site.objects(user, "register", user, *PASSWORD, node=node)[0]["user"]) >> 53


def add_cell_with_dora(site):
    """Dora is the first account outside cell 0. She has a group there, with a file."""
    assert cell(site, "add", "--shards", 2)["cell"]["state"] == "open"
    cell(site, "close", 0)
    assert register(site, "dora") == 1
    site.cli("dora", "group", "create", "newer", "ana")
    site.send("dora", "newer", "in cell 1")
    site.send("dora", "beto", "across cells")
    (site.root / "dora.bin").write_bytes(bytes(range(256)) * 200)
    site.cli("dora", "send", "beto", "--file", "dora.bin")


def check_dora(site):
    assert site.read("dora", "newer")[0] == "in cell 1"
    history = site.objects("beto", "history", "dora")
    assert history[0]["text"] == "across cells"
    (site.root / "saved").mkdir(exist_ok=True)
    saved = site.cli("beto", "save", "dora", history[1]["seq"], "-o", "saved").stdout.strip()
    assert (site.root / saved).read_bytes() == (site.root / "dora.bin").read_bytes()
    site.cli("rival", "register", "dora", *PASSWORD, code=1)


@scenario
def cells_on_one_server(site):
    site.start_with_users()
    assert "1, 2, 4" in cell(site, "add", "--shards", 3, code=1)
    assert "no node is in the region mars" in cell(site, "add", "--region", " Mars", code=1)
    assert "no cell would be open" in cell(site, "close", 0, code=1)
    assert "no cell 7" in cell(site, "open", 7, "--dry-run", code=1)
    assert cell(site, "add", "--dry-run")["cell"]["shards"] == 64
    assert states(site) == ["open"]
    site.backup("create")
    add_cell_with_dora(site)
    wait_for("the load shows", lambda: cell(site, "list")["cells"][1]["messages_per_minute"] > 0)
    site.stop(1, how=signal.SIGKILL)
    site.check(1, code=0)
    site.start_all()
    assert states(site) == ["closed", "open"]
    check_dora(site)

    site.backup("create")
    assert site.backup("verify")["verified"]
    assert site.restore()["shards"] == 6
    check_dora(site)
    assert register(site, "elena") == 1
    site.grow(2, 3)
    wait_for("every shard has three replicas", lambda: site.has_three_replicas(1))
    site.cluster(1, "verify")

    site.restore("--backup", 1)  # from before the cell
    site.send("ana", "team", "again")
    assert register(site, "fede") == 1


@scenario
def backup_older_than_a_cell(site):
    """Ana and Beto have conversations in the lost cell, which must not keep their devices from sending."""
    site.start_with_users()
    site.backup("create")
    add_cell_with_dora(site)
    site.send("beto", "dora", "lost")
    for user in ("ana", "beto"):
        site.cli(user, "inbox")
    site.stop(1)
    site.cli("beto", "chat", "dora", "--timeout", 1, text="queued\n", code=None)
    site.restore(nodes=3)
    wait_for("Beto learns of the refusal", lambda: "was not sent" in site.cli("beto", "inbox").stderr, seconds=20)
    for user in ("ana", "beto"):
        site.send(user, "team", f"from {user}")
        site.cli(user, "inbox")
    assert site.read("beto") == ["from ana", "from beto"]
    site.cli("beto", "send", "dora", "refused", code=1)
    site.cli("ana", "group", "add", "team", "dora", code=1)
    assert "UNAUTHENTICATED" in site.cli("dora", "inbox", code=1).stderr
    site.cli("another", "register", "dora", *PASSWORD)
    site.send("beto", "dora", "to the new account")
    assert site.read("another", "beto") == ["to the new account"]


@scenario
def status_while_nodes_come_and_go(site):
    site.shards = 32
    site.start_with_users()
    site.grow(2, 3)

    def is_replicated():
        status = site.admin(1, "cluster")
        assert status["incomplete"] >= sum(len(nodes) < 3 for nodes in status["places"]) or len(status["processes"]) < 3
        return status["incomplete"] == status["moving"] == 0

    wait_for("every shard has three replicas", is_replicated)
    site.grow(4)
    site.stop(3)
    shutil.copytree(site.data(3), "before-the-removal", ignore=shutil.ignore_patterns("*.sock"))
    site.start(3)
    wait_for("node 3 drains", lambda: site.cluster(1, "drain", 3, code=None).returncode == 0)
    wait_for("node 3 is removed", lambda: site.cluster(1, "remove", 3, code=None).returncode == 0)
    wait_for("its peers know that", lambda: all(len(site.admin(node, "cluster")["processes"]) == 3 for node in (1, 2, 4)))
    site.stop(3)
    shutil.rmtree(site.data(3))
    shutil.move("before-the-removal", site.data(3))
    site.start(3)
    wait_for("node 3 reports its removal", lambda: "was removed from this cluster" in site.cluster(3, "status", code=None).stderr)
    assert "cluster recover" not in site.cluster(3, "status").stdout


@scenario
def node_numbers_continue(site):
    """The server has the highest ID, so the nodes that join it get numbers of the next generation."""
    site.extra_config = "id = 4095\n"
    site.start_with_users()
    site.send("ana", "team", "before")
    site.extra_config = ""
    site.grow(2, 3)
    wait_for("the shards have three replicas", lambda: site.has_three_replicas(1))
    assert sorted(node["process"] for node in site.admin(2, "cluster")["processes"]) == [4095, 262145, 262146]
    site.send_file("kept.bin")
    site.stop(1)
    site.cli("ana", "send", "team", "after", node=2)
    assert [event["text"] for event in site.objects("beto", "history", "team", node=3) if event.get("text")] == ["before", "after"]


@scenario
def cells_in_the_archive(site):
    """The only snapshot is older than the cell."""
    site.founders, site.nodes_per_process = 3, 2
    site.archive_continuously()
    site.start_with_users()
    site.wait_for_archive()
    before = timestamp()
    add_cell_with_dora(site)
    site.wait_until_healthy()
    assert site.states() == ["verified"] and site.backup("verify")["verified"]
    history = ("--history", site.listed()["name"])
    site.extra_config = ""
    site.restore(*history, nodes=4)
    check_dora(site)
    assert cell(site, "add", "--shards", 1)["cell"]["cell"] == 2
    site.restore(*history, "--at", before, nodes=1)
    site.cli("another", "register", "dora", *PASSWORD)


@scenario
def cells_after_a_lost_majority(site):
    site.founders = 3
    site.start_with_users()
    add_cell_with_dora(site)
    wait_for("every node has the file", lambda: all(map(site.attachments, site.nodes)))
    site.cluster(1, "verify")
    site.stop(*site.nodes, how=signal.SIGKILL)
    assert len(recover(site, [1], "--lost-nodes-are-stopped")["shards_at_risk"]) == 6
    site.start(1)
    site.wait_until_ready(1)
    check_dora(site)
    site.founders = 1  # for the configuration of the new nodes
    site.grow(4, 5)
    wait_for("every shard has three replicas", lambda: site.has_three_replicas(1))
    site.cluster(1, "verify")


if __name__ == "__main__":
    main(backup_site)
