#!/usr/bin/env python3
"""Tests of how a server chooses and changes its numbers of threads, shards and connections."""

import contextlib
import hashlib
import http.client
import itertools
import json
import os
import shutil
import signal
import subprocess

from pyharness.backup_site import backup_site
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

THREADS = "CHASQUID_CLUSTER_NODES_PER_PROCESS"


def threads(site, node=1):
    return site.admin(node, "stats")["nodes"]


def start_with_threads(site, count):
    """Only the first start is told the number."""
    site.environment[THREADS] = str(count)
    site.start_with_users()
    del site.environment[THREADS]
    site.send("ana", "team", "first")


def failed_start(site, code):
    site.start(1)
    assert site.servers[1].process.wait(60) == code
    return site.log(1).splitlines()[-1]


def change_threads(site, count, node=1, code=0):
    return site.run("chasquid", "set-threads", count, "--data-dir", site.data(node), code=code)


def logged_sizes(site):
    return json.loads([line for line in site.log(1).splitlines() if "opened the stores" in line][-1])


@scenario
def defaults(site):
    cpus = sorted(os.sched_getaffinity(0))
    site.environment = {"CHASQUID_LOG_FORMAT": "json"}
    os.sched_setaffinity(0, cpus[:1])
    site.start_all()
    assert threads(site) == 1
    os.sched_setaffinity(0, cpus[:2])
    site.restart(1)
    assert threads(site) == 1, "an existing directory keeps its number"

    site.destroy()
    site.start_all()
    sizes = logged_sizes(site)
    assert threads(site) == sizes["threads"] == sizes["available_cores"]
    assert sizes["block_cache_bytes"] == sizes["available_memory_bytes"] // 4
    assert "peers" not in site.admin(1, "stats")
    site.environment["CHASQUID_STORAGE_BLOCK_CACHE_BYTES"] = "5000000"
    site.restart(1)
    assert logged_sizes(site)["block_cache_bytes"] == 5_000_000


@scenario
def shared_limits(site):
    """Each request has its own connection, which the kernel gives to any thread."""
    def request(method, path, body=None, **headers):
        with contextlib.closing(http.client.HTTPConnection(site.host, 7401, 60)) as connection:
            connection.request(method, path, body, {"Content-Type": "application/json", **headers})
            response = connection.getresponse()
            return response.status, json.load(response)

    def log_in(password):
        digest = hashlib.blake2b(bytes(32), digest_size=32).hexdigest()
        body = {"handle": "ana", "password": password, "device_name": "desk", "secret_hash": digest}
        return request("POST", "/v1/login", json.dumps(body))

    site.limits = {"login_failure_burst": 2, "login_failure_refill_ms": 3_600_000,
                   "api_token_burst": 5, "api_token_refill_ms": 3_600_000}
    start_with_threads(site, 4)
    _, device = log_in("correct horse battery staple")
    token = f"Bearer {device['user']}.{device['device']}.{bytes(32).hex()}"
    assert [request("GET", "/v1/me", Authorization=token)[0] for _ in range(20)] == [200] * 5 + [429] * 15
    assert [log_in("a wrong guess")[0] for _ in range(20)] == [401] * 2 + [429] * 18


@scenario
def sessions_move(site):
    """Each command has its own connection, but one thread serves all those of a user."""
    site.environment["CHASQUID_METRICS_LISTEN"] = f"{site.host}:0"
    start_with_threads(site, 4)

    def accepted_by_thread():
        port = int((site.data(1) / "metrics").read_text())
        with contextlib.closing(http.client.HTTPConnection(site.host, port, 60)) as connection:
            connection.request("GET", "/metrics")
            lines = sorted(connection.getresponse().read().decode().splitlines())
        return [int(line.split()[-1]) for line in lines if line.startswith("chasqui_accepted_seconds_count{")]

    before = accepted_by_thread()
    for number in range(12):
        site.send("ana", "team", f"message {number}")
    assert sorted(now - then for now, then in zip(accepted_by_thread(), before, strict=True)) == [0, 0, 0, 12]


@scenario
def open_files(site):
    """Clients that take every connection they can get do not stop the stores."""
    def connect():
        connection = http.client.HTTPConnection(site.host, 7401, 10)
        connection.request("GET", "/healthz")
        return connection, connection.getresponse()

    site.environment = {"CHASQUID_LOG_FORMAT": "json"}
    site.wrapper = ["prlimit", "--nofile=256"]
    start_with_threads(site, 2)
    room = logged_sizes(site)["connections_max"]
    assert 64 < room < 192
    held = [connect() for _ in range(400)]
    refused = [response for _, response in held if response.status == 503]
    assert refused and b"limit of open files" in refused[0].read()
    assert len(os.listdir(f"/proc/{site.servers[1].process.pid}/fd")) <= 256 - 64
    assert "refusing new connections" in site.log(1)
    site.cluster(1, "verify")
    site.backup("create")
    for connection, _ in held:
        connection.close()
    site.send("ana", "team", "second")
    assert site.read("beto") == ["first", "second"]

    site.stop(1)
    site.wrapper = ["prlimit", "--nofile=48"]
    assert "48 open files is too low for 2 threads" in failed_start(site, 1)


@scenario
def missing_store(site):
    start_with_threads(site, 3)
    site.stop(1)
    for name, check_code in (("store", 1), ("store-2", 74), ("store-3", 74)):
        os.rename(site.data(1) / name, "elsewhere")
        assert f"{name}/FORMAT is missing" in failed_start(site, 74)
        site.check(1, check_code)
        os.rename("elsewhere", site.data(1) / name)
    site.start_all()
    assert site.read("beto") == ["first"]


@scenario
def set_threads(site):
    site.archive_continuously()
    site.environment = {"CHASQUID_NODE_ID": "7"}
    start_with_threads(site, 1)
    site.send_file("report")
    site.inbox("beto", "first")
    assert "stop it first" in change_threads(site, 2, code=1).stderr
    for count in (4, 1, 3):
        site.send("ana", "team", f"unflushed {count}")
        site.stop(1, how=signal.SIGKILL)
        site.environment[THREADS] = str(count)
        assert f"chasquid set-threads {count}" in failed_start(site, 1)
        assert "pass at most 4" in change_threads(site, 5, code=2).stderr
        change_threads(site, count)
        site.check(1, 0)
        site.start_all()
        assert threads(site) == count == len(list(site.data(1).glob("store*")))
        site.send("ana", "team", "next")
        texts, warnings = site.inbox("beto", "next")
        assert texts == [f"unflushed {count}", "next"] and "restor" not in warnings, (texts, warnings)
    site.cluster(1, "verify")

    expected = site.read("beto")
    site.wait_for_archive()
    site.backup("create")
    assert len(site.backup("list")["histories"]) == 1, "a new history epoch would look like a restore"
    os.environ.update(site.environment)
    site.restore()
    assert threads(site) == 3 and site.read("beto") == expected and site.intact_files() == ["report"]


@scenario
def interrupted_set_threads(site):
    start_with_threads(site, 2)
    site.stop(1, how=signal.SIGKILL)
    shutil.copytree(site.data(1), "original", ignore=shutil.ignore_patterns("*.sock"))
    command = [site.programs / "chasquid", "set-threads", "3", "--data-dir", site.data(1)]
    outcomes = set()
    for step in itertools.count(1):
        site.destroy()
        shutil.copytree("original", site.data(1))
        env = {"LD_PRELOAD": str(site.programs / "libkilled_at_rename.so"), "CHASQUI_KILL_AT_RENAME": str(step)}
        code = subprocess.run(command, env=env).returncode
        if code == 0:
            break
        assert code == -signal.SIGKILL
        if (site.data(1) / "INCOMPLETE").exists():
            assert "run it again" in failed_start(site, 1)
            change_threads(site, 3)
        elif step == 5:
            change_threads(site, 3)
        elif step != 10:
            continue  # the steps that only build the new stores are alike
        site.start_all()
        outcomes.add(threads(site))
        assert site.read("beto") == ["first"], step
    assert outcomes == {2, 3} and not (site.data(1) / "set-threads").exists()


@scenario
def larger_machine(site):
    start_with_threads(site, 2)
    site.shards = 0
    site.grow(2, 3)
    wait_for("each shard has three replicas", lambda: site.has_three_replicas(1))
    token = json.loads(site.cluster(1, "invite", "--json").stdout)["word"]
    site.cluster(4, "join", site.peer_address(1), token, "--address", site.peer_address(4), "--threads", 4)
    site.start(4)
    site.cluster(1, "drain", 2)
    wait_for("node 2 is drained", lambda: site.cluster(1, "remove", 2, code=None).returncode == 0)
    wait_for("node 1 knows of the removal", lambda: site.admin(1, "stats")["peers"]["of"] == 2)
    assert [threads(site, node) for node in (1, 3, 4)] == [2, 2, 4]
    site.cluster(1, "verify")
    site.stop(2, 3)
    site.send("ana", "team", "needs the vote of node 4")
    assert site.read("beto") == ["first", "needs the vote of node 4"]
    assert "belongs to a cluster" in change_threads(site, 4, node=3, code=1).stderr


@scenario
def stored_shards(site):
    start_with_threads(site, 2)
    site.stop(1)
    site.shards = 5
    assert "set node.shards to 4" in failed_start(site, 1)
    checked = site.run("chasquid", "--config", site.write_config(1), "--data-dir", site.data(1), "--check-config", code=2)
    assert "set node.shards to 4" in checked.stderr
    site.shards = 0
    site.start_all()
    site.backup("create")
    site.restore()
    assert site.admin(1, "cluster")["shards"] == 4 and site.read("beto") == ["first"]


@scenario
def shards_of_peers(site):
    def shards(node):
        return site.admin(node, "cluster").get("shards")

    def is_whole():
        return all(site.is_ready(node) and shards(node) == 4 and site.has_three_replicas(node) for node in site.nodes)

    # Node 1 stands for a version with another default.
    site.founders, site.nodes_per_process = 3, 2
    site.start(1)
    site.shards = 0
    for node in (2, 3):
        site.start(node)
        wait_for("the founder adopts the count", lambda: shards(node) == 4)
    wait_for("the cluster has formed", is_whole)
    site.user(1, "register", "ana", "--password-file", "password")
    texts = site.fill(3)

    # An empty node starts, twice, while its peers are down.
    site.stop(1, 2, 3)
    shutil.rmtree(site.data(3))
    site.start(3)
    assert wait_for("node 3 runs", lambda: shards(3)) != 4
    site.stop(3, how=signal.SIGKILL)
    site.start(1, 2, 3)
    wait_for("node 3 is replaced", lambda: site.cluster(1, "replace", 3, code=None).returncode == 0)
    wait_for("node 3 has caught up", is_whole)

    site.stop(2)
    for node in (1, 3):
        wait_for("followers count the missing replica too", lambda: site.admin(node, "cluster")["incomplete"] >= 4)
    (site.data(2) / "store").rename(site.data(2) / "store.damaged")
    site.start(2)
    wait_for("the quarantined store is rebuilt", lambda: site.is_repaired(2))
    assert site.texts(2) == site.texts(3) == texts


@scenario
def unreachable_stores(site):
    site.founders, site.nodes_per_process = 3, 2
    site.start_all()
    site.cluster(1, "verify")
    site.stop(3)
    verified = site.cluster(1, "verify", code=1)
    assert "node 3, store-2: " in verified.stdout
    assert f"problems found: {len(verified.stdout.splitlines())}." in verified.stderr


if __name__ == "__main__":
    main(backup_site)
