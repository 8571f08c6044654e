#!/usr/bin/env python3
"""Runs each command that restores, recovers, replaces, rescues or removes twice, on every node, on the wrong node and
beside a running cluster. None may lose an acknowledged message without an override."""

import concurrent.futures
import json
import os
import pathlib
import re
import shlex
import shutil
import signal

from advice import await_step
from mistakes import backed_up_cluster, copy_directory, second_site, wait_for_warning
from pyharness.backup_site import backup_site, objects
from pyharness.deployment import PASSWORD
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


def recover(site, node, *arguments, code=0, config=None):
    return site.cluster(node, "recover", "--config", config or site.write_config(node), "--lost-nodes-are-stopped", *arguments, code=code)


def restore(site, node, *arguments, code=0):
    own = ("--config", site.write_config(node), "--data-dir", site.data(node))
    return site.run("chasqui", "backup", "restore", *own, *arguments, code=code)


def joined_cluster(site, founder_config=""):
    site.archive_continuously()
    shared = site.extra_config
    site.start_with_users()
    site.extra_config += founder_config
    site.restart(1)
    site.extra_config = shared
    site.grow(2, 3)
    site.cluster(1, "status", "--wait")
    site.send("ana", "team", "before")
    wait_for("all nodes take part in the backup", lambda: objects("*/catalog/head-2-*") and objects("*/catalog/head-3-*"))
    site.wait_for_archive()


def texts_at(site, node):
    return [event["text"] for event in site.objects("beto", "history", "team", node=node) if event.get("text")]


def assert_nothing_is_lost(site, *nodes):
    """Each node acknowledges a message, and all of them show one history."""
    site.wait_until_ready(*nodes)
    for node in nodes:
        site.cli("ana", "send", "team", f"at {node}", node=node)
    for node in nodes:
        assert texts_at(site, node) == ["before", *(f"at {sender}" for sender in nodes)]


@scenario
def takeover_by_a_recovery_beside_running_nodes(site):
    backed_up_cluster(site)
    for node in site.nodes:
        recover(site, node, code=1)
    site.stop(1)
    assert "nodes 2 and 3 accepted a connection" in recover(site, 1, code=1).stderr
    recover(site, 1, "--dry-run", code=1)
    site.servers[3].process.send_signal(signal.SIGSTOP)
    assert "nodes 2 and 3" in recover(site, 1, code=1).stderr
    site.servers[3].process.send_signal(signal.SIGCONT)

    # Nothing listens at the peers' addresses in this configuration, as behind a network partition.
    partitioned = pathlib.Path("partitioned.toml")
    partitioned.write_text(re.sub(r":750([23])", r":759\1", site.config(1)))
    for arguments in ((), ("--no-backup",), ("--allow-second-cluster",)):
        assert "wrote to the backup just now" in recover(site, 1, *arguments, config=partitioned, code=1).stderr
    site.start(1)
    assert_nothing_is_lost(site, *site.nodes)
    site.stop(1)
    recover(site, 1, "--discard-running-nodes")


@scenario
def takeover_by_a_recovery_on_every_node(site):
    backed_up_cluster(site)
    site.stop(*site.nodes, how=signal.SIGKILL)
    copy_directory(site.data(1), site.data(9))
    recover(site, 2, config=site.write_config(1), code=2)
    recover(site, 1)
    repeated = recover(site, 1, code=1).stderr
    assert "every shard has a majority" in repeated, repeated
    for node, arguments in ((2, ()), (3, ("--no-backup",)), (3, ("--discard-running-nodes",))):
        assert "already recovered from node 1" in recover(site, node, *arguments, code=1).stderr
    assert "already recovered" in recover(site, 9, config=site.write_config(1), code=1).stderr
    site.start(1)
    assert_nothing_is_lost(site, 1)
    wait_for("the new history has an owner", lambda: len(objects("*/owner")) == 2)
    site.stop(1)
    shutil.rmtree("backups/successors")  # Version 0.3.0 leaves no such record.
    assert "already recovered into the history" in recover(site, 2, code=1).stderr
    recover(site, 2, "--allow-second-cluster")


@scenario
def takeover_by_concurrent_recoveries(site):
    backed_up_cluster(site)
    site.stop(*site.nodes)
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        results = list(pool.map(lambda node: recover(site, node, code=None), site.nodes))
    winners = [node for node, result in zip(site.nodes, results) if result.returncode == 0]
    assert len(winners) <= 1 and not list(site.root.glob("data-*/recovering"))
    if not winners:
        recover(site, 1)
    [survivor] = winners or [1]
    site.start(survivor)
    assert_nothing_is_lost(site, survivor)


@scenario
def takeover_by_an_interrupted_recovery(site):
    backed_up_cluster(site)
    site.stop(*site.nodes)
    obstacle = site.data(1) / "INCOMPLETE.new"  # The command fails just after it has announced itself.
    obstacle.mkdir()
    recover(site, 1, code=1)
    obstacle.rmdir()
    assert "already recovered" in recover(site, 2, code=1).stderr
    assert "was interrupted" in site.cluster(1, "advise", "--config", site.write_config(1)).stdout
    obstacle = site.data(1) / "before-recovery-1/store/file"  # Now it fails in the middle of the swap.
    obstacle.mkdir(parents=True)
    recover(site, 1, code=1)
    obstacle.rmdir()
    assert "run the same" in recover(site, 1, "--dry-run", code=1).stderr
    assert "resuming" in recover(site, 1).stdout
    site.start(1)
    assert_nothing_is_lost(site, 1)


@scenario
def takeover_without_the_configuration(site):
    joined_cluster(site)
    site.stop(3)
    site.send("ana", "team", "archived")
    site.wait_for_archive()
    site.stop(1, 2)
    assert "which can have newer messages" in site.cluster(3, "recover", "--lost-nodes-are-stopped", code=1).stderr
    recover(site, 3)
    site.start(3)
    site.wait_until_ready(3)
    assert texts_at(site, 3) == ["before", "archived"]


@scenario
def takeover_by_restores(site):
    joined_cluster(site, '[accounts]\nregistration = "closed"\n')
    for node in (1, 2, 3):
        assert "is not empty" in restore(site, node, code=1).stderr
    site.stop(3)
    shutil.rmtree(site.data(3))
    for arguments in ((), ("--nodes", 3, "--address", site.peer_address(3))):
        assert "the cluster is still running" in restore(site, 3, *arguments, code=1).stderr
    site.destroy()

    assert 'accounts.registration = "closed"' in restore(site, 2).stderr
    assert "is not empty" in restore(site, 2, code=1).stderr
    for node in (1, 3):
        assert "already restored on node 2" in restore(site, node, code=1).stderr
    shutil.rmtree(site.data(2))
    assert "--skip-deletions has no effect" in restore(site, 2, "--skip-deletions").stderr
    site.start(2)
    assert_nothing_is_lost(site, 2)
    assert "closed" in site.cli("eve", "register", "eve", *PASSWORD, node=2, code=1).stderr


@scenario
def takeover_of_nodes_by_online_commands(site):
    backed_up_cluster(site)

    def run_everywhere_twice(*command, nodes=(1, 2, 3)):
        return [site.cluster(node, *command, code=None).returncode for node in nodes * 2]

    of_a_node = [(action, target) for action in ("replace", "drain", "remove") for target in (1, 9)]
    for command in (("rescue",), ("accept-data-loss",), *of_a_node):
        assert set(run_everywhere_twice(*command)) == {1}, command
    site.stop(3)
    shutil.rmtree(site.data(3))
    site.start(3)
    wait_for("the new disk is noticed", lambda: "has a new disk" in site.cluster(1, "status").stdout)
    for command in (("replace", 1), ("replace", 3), ("rescue",)):
        assert 0 not in run_everywhere_twice(*command, nodes=(3,)), command
    assert run_everywhere_twice("replace", 3)[0] == 0
    site.cluster(1, "status", "--wait")

    site.founders = 1  # The configuration of a joining node lists no peers.
    site.grow(4)
    site.cluster(1, "status", "--wait")
    run_everywhere_twice("drain", 2, nodes=(1, 2, 3, 4))
    site.cluster(1, "drain", 2, "--wait")
    assert run_everywhere_twice("remove", 2, nodes=(1, 3, 4))[0] == 0
    assert 0 not in run_everywhere_twice("remove", 3, nodes=(1, 3, 4))
    assert_nothing_is_lost(site, 1, 3, 4)


@scenario
def takeover_as_the_status_advises(site):
    """Two of five nodes are lost, with the majority of the cluster map and of some shards."""
    site.founders, site.shards = 5, 16
    site.limits["gone_after_ms"] = 5_000
    site.archive_continuously()
    site.start_with_users()
    site.send("ana", "team", "before")
    site.wait_for_archive()
    lost = [node for node in site.admin(1, "cluster")["map_at"] if node != 1][:2]
    site.stop(*lost, how=signal.SIGKILL)
    survivors = sorted(site.servers)
    rescue = await_step(site, "rescue")
    later = json.loads(site.cluster(1, "status", "--json").stdout)["later_step"]["command"]
    rescue.remove("--dry-run")
    wait_for("the map is rescued", lambda: site.run(*rescue, code=None).returncode == 0)
    for node in survivors:
        site.cluster(node, "rescue", code=None)
    for _ in lost:
        site.run(*await_step(site, "drain"))
    wait_for("the shards with a majority are repaired",
             lambda: all(len(set(lost) & set(place)) != 1 for place in site.admin(1, "cluster")["places"]))
    assert await_step(site, "recover") == shlex.split(later)

    assert later.endswith("--survivors " + ",".join(map(str, survivors)))

    # The form for one machine takes the data directories of all survivors.
    site.stop(*survivors)
    command = ["chasqui", "cluster", "recover", "--lost-nodes-are-stopped"]
    for node in survivors:
        command += ["--config", site.write_config(node), "--data-dir", site.data(node)]
    obstacle = site.data(survivors[-1]) / "before-recovery-1/store/file"
    obstacle.mkdir(parents=True)
    site.run(*command, code=1)
    obstacle.rmdir()
    assert "with all 3 data directories" in recover(site, 1, code=1).stderr
    site.run(*command)
    site.start(*survivors)
    assert_nothing_is_lost(site, *survivors)


@scenario
def settings_of_a_single_backup(site):
    site.extra_config = '[accounts]\nregistration = "closed"\nrequire_totp = "administrators"\n'
    site.start_all()
    site.backup("create")
    assert "restored_settings" not in site.restore()
    site.extra_config = '[accounts]\nrequire_totp = "nobody"\n'
    assert site.restore()["warnings"] == ['accounts.require_totp was "administrators", but with this configuration it is "nobody"']
    assert "closed" in site.cli("eve", "register", "eve", *PASSWORD, code=1).stderr
    os.unlink(*objects("*/creator"))
    assert "accounts.registration" in site.run("chasqui", "backup", "restore", *site.source, "--data-dir", "older").stderr


@scenario
def rehearsal(site):
    def bot(where, *arguments):
        return where.run("chasqui", "admin", "bot", *arguments, "--data-dir", where.data(1)).stdout

    site.archive_continuously()
    site.extra_config += f'[outbound]\nallow = ["{site.url()}"]\n'
    site.start_with_users()
    bot(site, "create", "alerts")
    bot(site, "set-webhook", "alerts", site.url() + "/v1/missing")
    site.wait_for_archive()
    with second_site(site) as copy:
        assert "pass --rehearsal" in restore(copy, 1, "--dry-run").stderr
        restore(copy, 1, "--rehearsal")
        copy.start_all()
        wait_for_warning(copy, "This server is a rehearsal")
        copy.cli("ana", "login", "ana", *PASSWORD)
        copy.send("ana", "alerts", "only a test")
        wait_for("the delivery is withheld", lambda: re.search("Last error:.*rehearsal", bot(copy, "show", "alerts")))
        copy.stop(1)
        assert len(site.backup("list")["histories"]) == 1
        (copy.data(1) / "REHEARSAL").unlink()
        copy.start_all()
        wait_for("the promoted copy calls the webhook", lambda: re.search("Last error:.*404", bot(copy, "show", "alerts")))


if __name__ == "__main__":
    main(backup_site)
