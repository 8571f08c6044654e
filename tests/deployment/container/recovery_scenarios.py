"""Restores and recovers Helm and Compose installations by docs/operating/containers.md. Run the scenarios with `check`."""

import pathlib
import re
import shlex
import subprocess
import urllib.parse

from chart import Pod
from chat import Chat
from installations import BACKUP, NODES, ComposeInstallation, HelmInstallation, Installation
from pyharness.scenarios import scenario
from sandbox import run, start, succeeds, wait_for


def chat_and_back_up(site: Installation) -> Chat:
    site.start()
    site.wait_until_ready()
    invitation = run(*site.chasqui(0), "admin", "invitation", "create", "--uses", 2)
    chat = Chat(",".join(map(site.url, NODES)), invitation=invitation)
    chat.exchange()
    run(*site.chasqui(0), "backup", "create")
    return chat


def stop_serving(site: Installation) -> str:
    """Returns the first node's advice."""
    return site.follow(site.commands("Stop serving"))


def restore_command(site: Installation, node: int) -> list[str]:
    [line] = site.commands("Restore all nodes")
    [(first, last, command)] = re.findall(r"^seq (\d) (\d) \| xargs -P 0 -I @ (.*)", line)
    assert int(last) - int(first) == NODES[-1]
    return site.interpret(shlex.split(command.replace("@", str(int(first) + node))))


def restore_all(site: Installation, *options: str) -> None:
    commands = [start(f"restore-{node}", *restore_command(site, node), *options) for node in NODES]
    assert [command.wait(180) for command in commands] == [0, 0, 0]


def start_waiting_restore(site: Installation, node: int) -> subprocess.Popen:
    command = start(f"waiting-{node}", *restore_command(site, node))
    wait_for("the restore to wait", lambda: "waiting for node" in pathlib.Path(f"waiting-{node}.log").read_text())
    return command


def kill(command: subprocess.Popen) -> None:
    assert command.poll() is None, "the restore has ended without the other nodes"
    command.kill()
    command.wait()


def replace_last_disk(site: Installation) -> None:
    site.lose(2)
    site.start()
    wait_for("the replacement", lambda: succeeds(*site.chasqui(0), "cluster", "replace", "3"))
    site.wait_until_ready()


def contents(site: Installation, *nodes: int) -> dict[pathlib.Path, bytes]:
    return {path: path.read_bytes() for node in nodes for path in site.volume(node).rglob("*") if path.is_file()}


def check_restore(site: Installation, chat: Chat) -> None:
    [history] = (path.name for path in (BACKUP / "histories").iterdir())

    # The manual's steps fail if the restore was skipped.
    site.start()
    wait_for("the empty nodes to notice", lambda: "does not serve, because it has started empty" in site.log(0))
    run(*site.interpret(shlex.split(site.commands("Serve again")[-1])), fails=True)
    stop_serving(site)
    assert "is not empty" in run(*restore_command(site, 0), fails=True)
    site.lose(*NODES)
    assert "backup restore --data-dir /var/lib/chasqui --nodes 3" in stop_serving(site)

    # No server starts on an interrupted restore.
    interrupted = [start_waiting_restore(site, node) for node in (0, 1)]
    assert "another restore is writing" in run(*restore_command(site, 0), fails=True)
    for command in interrupted:
        kill(command)
    site.start()
    for node in (0, 1):
        assert site.process(node).wait(60) != 0 and "has not finished" in site.log(node)
    site.lose(2)
    assert "resume" in stop_serving(site)

    restore_all(site)
    restored = contents(site, *NODES)
    stop_serving(site)
    restore_all(site)
    assert contents(site, *NODES) == restored
    site.follow(site.commands("Serve again"))
    chat.call("beto", None, "save", "ana", 1, "--out", "beto")
    assert pathlib.Path("beto/file.bin").read_bytes() == pathlib.Path("file.bin").read_bytes()
    chat.exchange()

    # Later, the same command neither rolls a node back nor fills an empty volume with the old state.
    site.lose(2)
    stop_serving(site)
    assert "is not empty" in run(*restore_command(site, 0), "--history", history, fails=True)
    assert "cluster replace 3" in run(*restore_command(site, 2), "--history", history, fails=True)
    replace_last_disk(site)
    chat.exchange(site.url(2), site.url(2))


def check_mistakes(site: Installation) -> None:
    chat = chat_and_back_up(site)
    recover = site.commands("Recover from one survivor")[0]
    for node in NODES:
        run(*restore_command(site, node), fails=True)
    run(*site.interpret(shlex.split(recover)), fails=True)
    chat.exchange()

    assert "This node has its data" in stop_serving(site)
    intact = contents(site, *NODES)
    stop_serving(site)
    for node in NODES:
        assert "is not empty" in run(*restore_command(site, node), fails=True)
    assert contents(site, *NODES) == intact
    site.follow(site.commands("Serve again"))

    # The restore of one empty node never finishes, and the others keep serving.
    site.lose(2)
    if isinstance(site, HelmInstallation):
        site.upgrade(maintenance=True)
        site.replace_pods(2)
    waiting = start_waiting_restore(site, 2)
    chat.exchange(site.url(0), site.url(1))
    kill(waiting)
    replace_last_disk(site)
    chat.exchange(site.url(2), site.url(2))


def check_recovery(site: Installation, second: str, third: str) -> None:
    """`second` and `third` are the manual's names for the lost nodes."""
    chat = chat_and_back_up(site)
    site.lose(1, 2)
    stop_serving(site)
    commands = site.commands("Recover from one survivor")
    site.follow(commands + [command.replace(second, third) for command in commands[-3:]])
    site.wait_until_ready()
    chat.exchange(site.url(1), site.url(2))
    for node in NODES:
        run(*site.chasqui(node), "cluster", "status", "--wait")
    stop_serving(site)
    site.follow(site.commands("Serve again"))

    # A node that has joined in this way can lose its volume, and join once more under another DNS name.
    site.lose(1)
    chat.exchange(site.url(0), site.url(2))
    if isinstance(site, HelmInstallation):
        site.upgrade(maintenance=True)
        site.replace_pods(1)
        site.upgrade(updateStrategy="OnDelete")
    site.follow([re.sub(r"--address [^:]+", "--address alias", command) for command in commands[-3:]])
    site.sandbox.hosts["alias"] = site.sandbox.hosts[urllib.parse.urlsplit(site.url(1)).hostname]
    site.sandbox.publish_names()
    run(*site.chasqui(0), "cluster", "drain", 4, "--wait")
    run(*site.chasqui(0), "cluster", "remove", 4)
    site.wait_until_ready()
    chat.exchange(site.url(1), site.url(2))


def check_recovery_of_two(site: Installation, chat: Chat, lost_node: subprocess.Popen) -> None:
    """The third and the fourth node are lost."""
    run(*site.chasqui(0), "cluster", "status", "--wait")
    chat.exchange()
    lost_node.kill()
    site.lose(2)
    stop_serving(site)
    line, *rest = site.commands("Recover from several survivors")
    [(names, command)] = re.findall(r"^printf \S+ (.*) \| xargs -P 0 -I @ (.*)", line)
    commands = [start(f"recover-{name}", *site.interpret(shlex.split(command.replace("@", name)))) for name in names.split()]
    assert [command.wait(180) for command in commands] == [0, 0]
    site.follow(rest)
    site.wait_until_ready(0, 1)
    run(*site.chasqui(0), "cluster", "verify")
    chat.exchange(site.url(0), site.url(1))


def add_pod(site: HelmInstallation) -> Pod:
    site.upgrade(replicas=4)
    added = Pod(site.sandbox, site.release, 3)
    added.create()
    [token] = re.findall(r"cluster join \S+ (\S+)", run(*site.chasqui(0), "cluster", "invite"))
    added.execute(*(word.replace("TOKEN", token) for word in site.release.command_in_notes("cluster join")))
    added.start_server()
    wait_for("the added pod", lambda: added.probe("readinessProbe"))
    return added


@scenario
def helm_restore(bin_dir: str) -> None:
    site = HelmInstallation(bin_dir)
    chat = chat_and_back_up(site)
    site.lose(*NODES)
    site.secrets.clear()
    check_restore(site, chat)
    chat.exchange(add_pod(site).url(), site.url(0))


@scenario
def compose_restore(bin_dir: str) -> None:
    site = ComposeInstallation(bin_dir)
    chat = chat_and_back_up(site)
    site.lose(*NODES)
    run("rm", "-r", "ca", "tls1", "tls2", "tls3", "turn")
    check_restore(site, chat)


@scenario
def helm_restore_by_mistake(bin_dir: str) -> None:
    check_mistakes(HelmInstallation(bin_dir))


@scenario
def compose_restore_by_mistake(bin_dir: str) -> None:
    check_mistakes(ComposeInstallation(bin_dir))


@scenario
def helm_recovery(bin_dir: str) -> None:
    check_recovery(HelmInstallation(bin_dir), "chasqui-1", "chasqui-2")


@scenario
def compose_recovery(bin_dir: str) -> None:
    check_recovery(ComposeInstallation(bin_dir), "node2", "node3")


@scenario
def helm_recovery_of_two(bin_dir: str) -> None:
    site = HelmInstallation(bin_dir)
    chat = chat_and_back_up(site)
    check_recovery_of_two(site, chat, add_pod(site).process)


@scenario
def compose_recovery_of_two(bin_dir: str) -> None:
    site = ComposeInstallation(bin_dir)
    chat = chat_and_back_up(site)
    third = site.project.services["node3"]
    volumes = [one | {"source": one["source"].replace("data3", "data4")} for one in third["volumes"]]
    site.project.services["node4"] = third | {"volumes": volumes}
    site.follow(["docker compose exec node1 chasqui cluster invite",
                 "docker compose run --rm --entrypoint chasqui node4 cluster join node1:7400 TOKEN --address node4:7400",
                 "docker compose up -d node4"])
    wait_for("the added node", lambda: site.project.is_healthy("node4"))
    check_recovery_of_two(site, chat, site.project.processes["node4"])
