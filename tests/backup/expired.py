#!/usr/bin/env python3
"""Devices that hold the only copy of expired messages, while the server goes back in time.

Each scenario takes the folder of another `chasqui` program, so that ./dev nightly released can run it with the latest release.
"""

import pathlib
import shutil

from pyharness.backup_site import backup_site
from pyharness.deployment import PASSWORD
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

CHATS = {"ana": "beto", "team": "team"}  # as beto and as ana call them


class Device:
    """One of beto's devices. What it has received but not shown is only in its journal."""

    def __init__(self, site, home, client):
        self.site, self.home, self.options = site, home, {"program": (client or site.programs) / "chasqui"}
        self.run("login", "beto", *PASSWORD)

    def run(self, *arguments):
        return self.site.cli(self.home, *arguments, **self.options).stdout

    def receive(self):
        self.run("conversations")

    def assert_shows(self, texts):
        shown = self.run("inbox")
        assert not [text for text in texts if text not in shown], f"{self.home} shows only:\n{shown}"
        assert not self.run("inbox").strip(), f"{self.home} has not caught up"
        return shown


def send(site, name, count):
    texts = []
    for conversation in CHATS.values():
        batch = [f"<{name} {number} to {conversation}>" for number in range(count)]
        site.send("ana", conversation, *batch)
        texts += batch
    return texts


def expire(site, deleted=()):
    """Afterwards the server has no text, and only the last message of each chat and the deleted ones."""

    def is_deleted(conversation):
        items = site.request(1, "GET", f"/v1/conversations/{conversation}/messages")["items"]
        return [item["is_erased"] for item in items if item["type"] == "message"] == [True] * (1 + deleted.count(conversation))

    site.run("chasqui", "admin", "retention", "set", "1s", "--yes", "--data-dir", site.data(1))
    wait_for("retention has deleted the messages", lambda: is_deleted("beto") and is_deleted(site.group))
    site.run("chasqui", "admin", "retention", "set", "off", "--data-dir", site.data(1))


def copy_directory(source, target):
    shutil.rmtree(target, ignore_errors=True)
    shutil.copytree(source, target, ignore=shutil.ignore_patterns("admin.sock"))


def play(site, client, save, go_back):
    """Devices stop at different distances from the fork. Some return while it is at the floor, and others when it is below."""
    site.start_with_users()
    names = [(lost, turn) for lost in (0, 3, 12) for turn in ("early", "late")]
    devices = {name: Device(site, f"lost-{name[0]}-{name[1]}", client) for name in names}
    kept = send(site, "kept", 20)
    for device in devices.values():
        device.receive()
    expire(site)
    save()
    for lost, count in ((3, 3), (12, 9)):
        send(site, f"lost {lost}", count)
        for turn in ("early", "late"):
            devices[lost, turn].receive()

    go_back()
    for turn, count in (("early", 3), ("late", 12)):
        send(site, turn, count)
        expire(site)
        latest = send(site, f"after {turn}", 1)
        for lost in (0, 3, 12):
            devices[lost, turn].assert_shows(kept + latest)


@scenario
def expired_chat_survives_a_restore(site, client: pathlib.Path = None):
    play(site, client, lambda: site.backup("create"), site.restore)


@scenario
def expired_chat_survives_a_return_to_copies(site, client: pathlib.Path = None):
    def save():
        site.stop(1)
        copy_directory(site.data(1), "copy")
        site.start_all()

    def go_back():
        site.stop(1)
        copy_directory("copy", site.data(1))
        site.start_all()

    play(site, client, save, go_back)


@scenario
def expired_chat_survives_a_recovery(site, client: pathlib.Path = None):
    """Node 1 misses the last messages, and is then the only survivor."""
    site.founders = 3

    def save():
        site.stop(1)
        copy_directory(site.data(1), "copy")
        site.start(1)
        site.wait_until_ready(1)

    def go_back():
        site.destroy()
        copy_directory("copy", site.data(1))
        site.cluster(1, "recover", "--config", site.write_config(1), "--lost-nodes-are-stopped")
        site.start(1)
        site.wait_until_ready(1)

    play(site, client, save, go_back)


@scenario
def device_returns_after_the_retention_period(site, client: pathlib.Path = None):
    """It learns of the deletion and the group change that it has missed, and can still answer what only it has."""
    site.start_with_users()
    device = Device(site, "away", client)
    kept = send(site, "kept", 3)
    device.receive()
    site.cli("ana", "delete", "beto", 2)
    site.cli("ana", "group", "remove", "team", "carla")
    send(site, "missed", 450)
    expire(site, deleted=["beto"])
    shown = device.assert_shows([text for text in kept if text != "<kept 1 to beto>"] + send(site, "new", 1))
    assert "missed" not in shown and "<kept 1 to beto>" not in shown and "carla" in shown, shown
    device.run("reply", "ana", 1, "an answer")
    assert site.objects("ana", "history", "beto")[-1]["text"] == "an answer"
    for conversation in CHATS:
        assert "<new 0" in device.run("history", conversation)
    Device(site, "new", client).assert_shows(["<new 0 to beto>", "<new 0 to team>"])


@scenario
def blocked_chat_expires(site, client: pathlib.Path = None):
    """The last messages are withheld from beto, whose new device must still finish its sync and clear the unread count."""
    site.start_with_users()
    site.send("ana", "beto", "one", "two", "three")
    site.cli("beto", "block", "ana")
    site.send("ana", "beto", "withheld", "also withheld")
    site.run("chasqui", "admin", "retention", "set", "1s", "--yes", "--data-dir", site.data(1))
    wait_for("retention has deleted rows", lambda: len(site.request(1, "GET", "/v1/conversations/beto/messages")["items"]) <= 3)
    Device(site, "new", client).run("inbox")
    Device(site, "reader", None).run("inbox", "--read")
    wait_for("nothing is unread", lambda: not any(chat["unread"] for chat in site.objects("beto", "conversations")))


if __name__ == "__main__":
    main(backup_site)
