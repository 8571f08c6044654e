#!/usr/bin/env python3
"""Recovers six nodes where they stand, by the commands that `cluster status` prints. No command sees another node's data."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import threading
import time

from cells import add_cell_with_dora, check_dora
from pyharness import processes
from pyharness.backup_site import backup_site
from pyharness.deployment import PASSWORD
from pyharness.manual import Page
from pyharness.metered_site import file_io
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

GROUPS = [f"group {number:02}" for number in range(16)]


def start_six(site, has_backup=True):
    site.founders, site.shards = 6, 16
    if has_backup:
        site.archive_continuously()
    site.start_with_users()
    site.groups = {name: site.cli("ana", "group", "create", name, "beto").stdout.strip() for name in GROUPS}
    site.send_file("kept.bin")


def holders_to_lose(site, count):
    """The clients use node 1, so it survives."""
    return next(holders for holders in site.admin(1, "cluster")["places"] if 1 not in holders)[:count]


def destroy(site, lost):
    site.stop(*lost, how=signal.SIGKILL)
    for node in lost:
        shutil.rmtree(site.data(node))


def printed_command(site, node):
    def recovery():
        status = json.loads(site.cluster(node, "status", "--json").stdout)
        step = status.get("later_step") or status.get("next_step", {})
        return step.get("code") == "recover" and ",".join(map(str, sorted(site.servers))) in step["command"].split() and step

    os.makedirs("shared", exist_ok=True)
    wait_for(f"node {node} responds", lambda: site.admin(node, "cluster"))
    return shlex.split(wait_for("the status names a recovery", recovery)["command"].replace("SHARED_DIR", str(site.root / "shared")))


def on_own_machine(site, node, command):
    """Hides the other data directories, if this process may create a mount namespace."""
    program, *arguments = command
    if subprocess.run(["unshare", "-rm", "true"], capture_output=True).returncode != 0:
        return [site.programs / program, *arguments]
    others = [path for path in site.root.glob("data-*") if path.is_dir() and path != site.data(node)]
    mounts = "".join(f"mount -t tmpfs none {shlex.quote(str(path))} && " for path in others)
    return ["unshare", "-rm", "sh", "-c", mounts + 'exec "$@"', "sh", site.programs / program, *arguments]


def stop_for_recovery(site):
    """Returns each survivor's command, whose dry run has passed beside the running node."""
    commands = {node: printed_command(site, node) for node in sorted(site.servers)}
    for node, command in commands.items():
        assert "have lost their majority" in processes.run(*on_own_machine(site, node, command)).stdout
    site.stop(*commands)
    return {node: [word.replace("--dry-run", "--lost-nodes-are-stopped") for word in command] for node, command in commands.items()}


def naming(survivors, commands):
    """Returns the commands of these survivors, which name only them."""
    before, after = ",".join(map(str, commands)), ",".join(map(str, survivors))
    return {node: [after if word == before else word for word in commands[node]] for node in survivors}


def launch(site, node, command, **options):
    log = site.root / f"recover-{node}.log"
    return processes.running([*on_own_machine(site, node, command), "--json"], log, stdout=subprocess.PIPE, **options)


def recover(site, commands):
    """Returns each survivor's result, with the bytes that its process has written."""
    results = {}
    with contextlib.ExitStack() as stack:
        started = {node: stack.enter_context(launch(site, node, command)) for node, command in commands.items()}
        for node, process in started.items():
            results[node] = json.load(process.stdout) | file_io(process.pid)
            assert process.wait() == 0, results[node]
    return results


def resume(site, survivors):
    site.start(*survivors)
    site.wait_until_ready(*survivors)
    site.send("ana", "team", "after")
    wait_for("every shard has three replicas", lambda: all(map(site.has_three_replicas, survivors)), 120)
    site.cluster(1, "verify")
    assert site.intact_files() == ["kept.bin"]
    assert not any(site.data(node).joinpath("recovering").exists() for node in survivors)


@contextlib.contextmanager
def load(site):
    """Ana writes to all groups through node 1. Yields the times at which each group's messages were accepted."""
    accepted = {name: {} for name in GROUPS}
    is_over = threading.Event()

    def write(name):
        for number in itertools.takewhile(lambda _: not is_over.wait(0.2), itertools.count()):
            with contextlib.suppress(OSError):
                site.post(1, "/v1/messages", {"to": site.groups[name], "text": str(number)})
                accepted[name][str(number)] = time.monotonic()

    assert site.token
    with concurrent.futures.ThreadPoolExecutor(len(GROUPS)) as pool:
        writers = [pool.submit(write, name) for name in GROUPS]
        try:
            yield accepted
        finally:
            is_over.set()
    for writer in writers:
        writer.result()


def lose_nodes_under_load(site, count, has_backup, client="chasqui"):
    """Returns the result of node 1. `client` is the program of a device that chats before and after."""
    site.cli("tablet", "login", "beto", *PASSWORD, program=client)
    lost = holders_to_lose(site, count)
    with load(site) as accepted:
        wait_for("every group has messages", lambda: all(len(texts) >= 5 for texts in accepted.values()))
        safe_at = time.monotonic()
        site.cli("tablet", "inbox", program=client)
        if has_backup:
            site.wait_for_archive()
        site.cluster(1, "verify")  # Afterwards, all replicas have the earlier messages and the file.
        destroy(site, lost)
        lost_at = time.monotonic()
        commands = stop_for_recovery(site)
    results = recover(site, commands)
    assert all(result["lost_nodes"] == sorted(lost) and result["single_copies"] > 0 for result in results.values())
    resume(site, commands)

    for name, times in accepted.items():
        has_majority = max(times.values()) > lost_at + 1
        assert {text for text, at in times.items() if has_majority or at < safe_at} <= set(site.read("beto", name)), name
    site.cli("tablet", "send", "team", "from the tablet", program=client)
    wait_for("the tablet continues", lambda: "after" in site.cli("tablet", "inbox", program=client).stdout, 30)
    assert site.read("carla") == ["after", "from the tablet"]
    return results[1]


@scenario
def survivors_with_a_backup(site, client: str = "chasqui"):
    start_six(site)
    lose_nodes_under_load(site, 2, True, client)
    wait_for("the backup continues", lambda: len(site.backup("list")["histories"]) == 2 and site.states()[-1:] == ["verified"])


@scenario
def survivors_without_a_backup(site):
    start_six(site, has_backup=False)
    lose_nodes_under_load(site, 2, False)


@scenario
def survivors_with_a_cell(site):
    start_six(site)
    add_cell_with_dora(site)
    lose_nodes_under_load(site, 2, True)
    check_dora(site)


@scenario
def survivors_of_a_shard_without_replicas(site):
    start_six(site)
    assert "the backup" in {shard["source"] for shard in lose_nodes_under_load(site, 3, True)["shards_at_risk"]}


@scenario
def survivors_say_which_shards_are_at_risk(site):
    start_six(site, has_backup=False)
    site.cluster(1, "verify")
    destroy(site, holders_to_lose(site, 2))
    commands = stop_for_recovery(site)
    single_copies = recover(site, commands)[1]["single_copies"]
    site.start(1)  # Alone, it cannot rebuild anything.
    warnings = wait_for("node 1 responds", lambda: site.admin(1, "cluster")).get("warnings", [])
    [single] = [warning for warning in warnings if (warning["code"], warning["subject"]) == ("shards_at_risk", "one_replica")]
    assert len(re.findall(r"\d+", single["message"].split(":")[1].split(".")[0])) == single_copies
    site.stop(1)
    resume(site, commands)
    assert "shards_at_risk" not in site.cluster(1, "status", "--json").stdout


@scenario
def survivors_that_are_killed(site):
    """Node 1 is killed at each of its renames in turn, while the others wait for it."""
    start_six(site, has_backup=False)
    site.send("ana", "team", "before")
    site.cluster(1, "verify")
    destroy(site, holders_to_lose(site, 2))
    commands = stop_for_recovery(site)
    with contextlib.ExitStack() as stack:
        others = [stack.enter_context(launch(site, node, command)) for node, command in commands.items() if node != 1]
        for kills in itertools.count():
            environment = {"LD_PRELOAD": str(site.programs / "libkilled_at_rename.so"), "CHASQUI_KILL_AT_RENAME": str(1 + 2 * kills)}
            with launch(site, 1, commands[1], env=os.environ | environment) as process:
                if process.wait(120) == 0:
                    break
                assert process.returncode == -signal.SIGKILL, process.stdout.read()
        assert kills >= 10 and [process.wait(120) for process in others] == [0, 0, 0]
    assert all(result["resumed"] for result in recover(site, commands).values())
    resume(site, commands)
    assert site.read("beto") == ["before", "after"]


@scenario
def survivors_of_which_one_dies(site):
    start_six(site)
    site.send("ana", "team", "before")
    site.wait_for_archive()
    destroy(site, holders_to_lose(site, 2))
    commands = stop_for_recovery(site)
    *remaining, dying = commands
    with contextlib.ExitStack() as stack:
        started = {node: stack.enter_context(launch(site, node, command)) for node, command in commands.items()}
        wait_for("the last survivor has made its checkpoint", lambda: (site.data(dying) / "recovering").exists(), pause_s_max=0.001)
        started[dying].kill()
        wait_for("node 1 says for whom it waits", lambda: f"waiting for node {dying}" in pathlib.Path("recover-1.log").read_text())
    results = recover(site, naming(remaining, commands))
    assert dying in results[1]["lost_nodes"]
    resume(site, remaining)
    assert site.read("beto") == ["before", "after"]
    program, *arguments = commands[dying]
    assert "already recovered" in site.run(program, *arguments, code=1).stderr


@scenario
def survivors_of_which_one_dies_afterwards(site):
    """No server has started on the first result, so the backup has no history for it."""
    start_six(site)
    site.send("ana", "team", "before")
    site.wait_for_archive()
    places = site.admin(1, "cluster")["places"]
    *lost, dying = holders_to_lose(site, 3)
    destroy(site, lost)
    commands = stop_for_recovery(site)
    recover(site, commands)
    remaining = [node for node in commands if node != dying]
    result = recover(site, naming(remaining, commands))[1]
    from_backup = [shard["shard"] for shard in result["shards_at_risk"] if shard["source"] == "the backup"]
    assert from_backup == [shard for shard, holders in enumerate(places) if set(holders) == {*lost, dying}]
    resume(site, remaining)
    assert site.read("beto") == ["before", "after"]


@scenario
def survivors_make_mistakes(site):
    start_six(site, has_backup=False)
    site.cluster(1, "verify")
    destroy(site, holders_to_lose(site, 2))
    program, *preview = printed_command(site, 1)
    assert "cannot meet in /proc" in site.run(program, *preview[:-1], "/proc", code=1).stderr
    assert "which is not in this cluster" in site.run(program, *preview, "--survivors", 9, code=2).stderr
    site.run(program, *(word.replace("--dry-run", "--lost-nodes-are-stopped") for word in preview), code=1)
    commands = stop_for_recovery(site)
    assert not any((site.root / "shared").iterdir())
    _, second, *_ = commands
    with launch(site, second, naming([1, second], commands)[second]), launch(site, 1, commands[1]):
        wait_for("node 1 names the cause", lambda: f"other options on node {second}" in pathlib.Path("recover-1.log").read_text())
    recover(site, commands)
    resume(site, commands)


@scenario
def survivors_abandon_a_recovery(site):
    """The lost nodes return after the commands have finished, but before any survivor has started."""
    start_six(site)
    site.send("ana", "team", "before")
    site.wait_for_archive()
    site.stop(*holders_to_lose(site, 2), how=signal.SIGKILL)
    commands = stop_for_recovery(site)
    recover(site, commands)
    [script] = Page("docs/operating/recovery.md").texts_under("Abandon a recovery", "sh")
    for node in commands:
        processes.run("sh", "-ec", script.replace("/var/lib/chasqui", str(site.data(node))).replace("recovery-N", "recovery-1"))
    for folder in (*pathlib.Path("backups").glob("recover-*"), "backups/successors"):
        shutil.rmtree(folder)
    resume(site, site.nodes)
    assert site.read("beto") == ["before", "after"]


@scenario
def survivors_do_not_rewrite_history(site):
    check_written_bytes(site, has_backup=False)


@scenario
def survivors_do_not_load_history_from_the_backup(site):
    check_written_bytes(site, has_backup=True)


def check_written_bytes(site, has_backup):
    """The same conversations are recovered with N and with 10 N messages."""
    start_six(site, has_backup)
    folders = [site.data(node) for node in site.nodes] + ([site.root / "backups"] if has_backup else [])
    written = []
    for count in (100, 900):
        for name in GROUPS:
            site.send("ana", name, *(os.urandom(200).hex() for _ in range(count)))
        site.cluster(1, "verify")
        lost = holders_to_lose(site, 2)
        site.stop(*site.nodes)
        for folder in folders:
            shutil.copytree(folder, f"intact-{folder.name}")
        site.start(*(node for node in site.nodes if node not in lost))
        results = recover(site, stop_for_recovery(site))
        written.append(sum(result["written_bytes"] for result in results.values()))
        shutil.rmtree("shared")
        for folder in folders:
            shutil.rmtree(folder)
            os.rename(f"intact-{folder.name}", folder)
        site.start_all()
    print(f"The recoveries wrote {written[0]:,} and {written[1]:,} bytes.")
    assert written[1] <= 1.5 * written[0]


if __name__ == "__main__":
    main(backup_site)
