#!/usr/bin/env python3
"""Follows the commands that `cluster status` and `cluster advise` name, from the loss of one node to the loss of all."""

import concurrent.futures
import json
import os
import shlex
import shutil
import signal

from pyharness.backup_site import backup_site
from pyharness.processes import running
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


def await_step(site, code):
    """Returns the words of the command that node 1 names."""
    def step():
        return json.loads(site.cluster(1, "status", "--json").stdout).get("next_step", {})

    return shlex.split(wait_for(f"the next step is {code}", lambda: (found := step()).get("code") == code and found)["command"])


def advice(site, node, *arguments):
    return json.loads(site.cluster(node, "advise", "--json", "--config", site.write_config(node), *arguments).stdout)["next_step"]


def advised_restore(site, node):
    return shlex.split(advice(site, node)["command"].replace("HOST:PORT", site.peer_address(node)))


def run_together(site, commands):
    with concurrent.futures.ThreadPoolExecutor(len(commands)) as pool:
        return list(pool.map(lambda command: site.run(*command), commands))


@scenario
def advice_for_a_static_cluster(site):
    site.founders = 3
    site.archive_continuously()
    site.start_with_users()
    site.send("ana", "team", "before")
    assert "next step" not in site.cluster(1, "status").stderr and advice(site, 1)["code"] == "status"
    site.stop(3)
    assert advice(site, 3)["code"] == "start"
    shutil.rmtree(site.data(3))
    assert "do not restore" in advice(site, 3)["message"]
    site.start(3)
    wait_for("the new disk is noticed", lambda: "is mounted" in site.cluster(1, "status").stderr)
    site.run(*await_step(site, "replace"))
    wait_for("the node has caught up", lambda: site.is_ready(3) and site.has_three_replicas(1))
    site.wait_for_archive()

    site.stop(2, 3, how=signal.SIGKILL)
    recover = await_step(site, "recover")
    assert "rescue" not in site.cluster(1, "status").stdout
    site.stop(1)
    assert "declared lost and removed: 2, 3" in site.run(*recover).stdout
    site.destroy()
    assert "cluster advise" in site.cluster(1, "status", code=None).stderr
    run_together(site, [advised_restore(site, node) for node in site.nodes])
    site.start_all()
    site.send("ana", "team", "after")
    assert site.read("beto") == ["before", "after"]
    site.wait_for_archive()
    assert site.backup("verify", code=2)["error"].count(", 3 nodes, ") == 2
    site.destroy()
    assert "--history NAME" in advice(site, 1)["command"]
    first, second = sorted(os.listdir("backups/histories"))
    planned = {name: str(site.backup("restore", "--history", name, "--data-dir", "plan", "--dry-run")) for name in (first, second)}
    assert f"{second} continues this one" in planned[first] and "continues" not in planned[second]


@scenario
def restore_with_join_tokens(site):
    nodes = (1, 2, 3)
    site.archive_continuously()
    site.start_with_users()
    site.grow(2, 3)
    wait_for("every shard has three replicas", lambda: site.has_three_replicas(1))
    site.send("ana", "team", "before")
    site.send_file("kept.bin")
    site.wait_for_archive()
    site.destroy()

    commands = [advised_restore(site, node) for node in nodes]
    site.run(*commands[0], "--dry-run")
    assert not site.data(1).exists()
    with running([site.programs / "chasqui", *commands[0][1:-1], site.peer_address(9)], site.root / "mistyped.log"):
        wait_for("the node waits for the others", lambda: "so far" in (site.root / "mistyped.log").read_text())
    zoned = [[*command, "--zone", f"zone-{node}"] for node, command in zip(nodes, commands)]
    run_together(site, zoned)
    assert "already finished" in site.run(*zoned[1]).stdout
    site.start(*nodes)
    site.wait_until_ready(*nodes)
    site.cluster(1, "verify")
    assert [process["zone"] for process in site.admin(1, "cluster")["processes"]] == ["zone-1", "zone-2", "zone-3"]

    site.stop(3, how=signal.SIGKILL)
    token = json.loads(site.run(*await_step(site, "invite"), "--json").stdout)["token"]
    site.cluster(4, "join", site.peer_address(1), token, "--address", site.peer_address(4), "--zone", "zone-3")
    site.start(4)
    site.run(*await_step(site, "drain"))
    site.run(*await_step(site, "remove"))
    site.send("ana", "team", "after")
    assert (site.read("beto"), site.intact_files()) == (["before", "after"], ["kept.bin"])
    assert len({site.admin(node, "cluster")["identity"] for node in (1, 2, 4)}) == 1


@scenario
def advice_for_a_standalone_server(site):
    site.start_with_users()
    site.send("ana", "team", "before")
    site.backup("create", "--key-file", "backup.key")
    site.destroy()
    os.rename("backups", "ana's backups")
    assert advice(site, 1)["code"] == "advise"
    site.run(*shlex.split(advice(site, 1, "--from", "ana's backups", "--key-file", "backup.key")["command"]))
    site.start_all()
    assert site.read("beto") == ["before"]


if __name__ == "__main__":
    main(backup_site)
