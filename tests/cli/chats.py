#!/usr/bin/env python3
"""Tests of the commands that organize chats."""

import contextlib
import pathlib
import re
import subprocess
import time
from typing import Any, Iterator

from organization import Organization, organization
from pyharness.deployment import PASSWORD
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


def open_with_chats(site: Organization) -> None:
    """Gives ana a second device, a read chat with beto, and a group with one unread message."""
    site.open("beto")
    site.cli("laptop", "login", "ana", *PASSWORD)
    site.cli("ana", "send", "beto", text="one\ntwo\nthree\n")
    group = site.cli("beto", "group", "create", "Sunday football", "ana").stdout.strip()
    site.cli("beto", "send", group, "who brings the ball?")
    wait_for("ana has the message", lambda: names(site, "--unread") == ["Sunday football"])


def names(site: Organization, *filters: str, home: str = "laptop") -> list[str]:
    return [chat.get("with") or chat["title"] for chat in site.objects(home, "chats", *filters)]


def texts(site: Organization, home: str, *arguments: str) -> list[str]:
    return [message.get("now", message)["text"] for message in site.objects(home, *arguments)]


def change(site: Organization, *arguments: object) -> Any:
    [result] = site.objects("ana", *arguments)
    return result["settings"]


@contextlib.contextmanager
def running_chat(site: Organization, who: str) -> Iterator[None]:
    output = pathlib.Path("chat.txt")
    command = [site.programs / "chasqui", "--home", "ana", "chat", who]
    with output.open("w") as file, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=file, stderr=file) as chat:
        wait_for("the chat is open", lambda: "online" in output.read_text())
        yield
    assert chat.returncode == 0, output.read_text()


@scenario
def settings(site: Organization) -> None:
    open_with_chats(site)
    released_output = site.cli("laptop", "conversations").stdout
    assert names(site, "--groups") == ["Sunday football"]
    assert site.cli("ana", "pin-chat", " @Beto\n").stdout == "The chat is pinned.\n"
    assert site.cli("ana", "mute", "sunday", "--except-mentions").stdout == "The chat is muted except for mentions.\n"
    assert site.cli("laptop", "chats").stdout.splitlines() == [
        "CHAT             TYPE    UNREAD  STATUS",
        "beto             direct  0       pinned",
        "Sunday football  group   1       muted except for mentions",
    ]
    assert not re.search("pinned|muted", site.cli("beto", "chats").stdout)

    before = time.time()
    muted = change(site, "mute", "sunday", "--for", " 8h ")
    assert before - 5 < muted["muted_until_ms"] / 1000 - 8 * 3600 < time.time() + 5 and not muted["allows_mentions"]
    assert re.search(r"muted until \d{4}-", site.cli("laptop", "chats").stdout)
    exported = [line["chat"] for line in site.objects("laptop", "export") if "chat" in line]
    assert [chat["settings"] for chat in exported] == [chat["settings"] for chat in site.objects("laptop", "chats")]
    assert not change(site, "unmute", "sunday")["is_muted"]
    assert not change(site, "unpin-chat", "beto")["is_pinned"]

    site.cli("ana", "archive", "sunday")
    assert (names(site), names(site, "--archived", "--unread", "--groups")) == (["beto"], ["Sunday football"])
    assert site.cli("laptop", "chats").stderr == "To list 1 archived chat, pass --archived.\n"
    assert site.cli("laptop", "conversations").stdout == released_output
    site.cli("ana", "unarchive", "sunday")
    assert site.cli("laptop", "chats", "--archived").stderr == "No chats found.\n"

    site.cli("ana", "mark-read", "sunday")
    wait_for("the group is read", lambda: not names(site, "--unread"))
    for reading in (("mark-read", "beto"), ("inbox", "--read"), ("chat", "beto")):
        site.cli("ana", "mark-unread", "beto")
        site.cli("ana", "inbox")
        assert names(site, "--unread") == ["beto"]
        site.cli("ana", *reading)
        wait_for(f"{reading} has removed the mark", lambda: not names(site, "--unread"))

    for duration in ("8", "off", "0s", "367d"):
        assert f"invalid duration '{duration}'" in site.cli("ana", "mute", "beto", "--for", duration, code=2).stderr
    for command in (("archive", "nobody"), ("archive", "ana"), ("mark-read", "ana"), ("delete-chat", "ana", "--yes")):
        assert "NOT_FOUND" in site.cli("ana", *command, code=1).stderr
    site.stop(1)
    site.cli("ana", "--timeout", 1, "archive", "beto", code=3)


@scenario
def stars_and_clearing(site: Organization) -> None:
    open_with_chats(site)
    assert site.cli("ana", "starred").stderr == "No starred messages.\n"
    with running_chat(site, "beto"):  # Another process holds the home.
        for seq in (3, "#1", 2):
            site.cli("ana", "star", "beto", seq)
        assert change(site, "unstar", "beto", 2)["starred"] == [1, 3]
        assert site.cli("ana", "star", "sunday", 2).stdout == "Message 2 is starred.\n"
        site.cli("ana", "star", "beto", 99, code=1)
        site.cli("ana", "edit", "beto", 1, "first")
        assert sorted(texts(site, "ana", "starred")) == ["first", "three", "who brings the ball?"]
        assert re.fullmatch(r" +2  \S+ \S+  beto in Sunday football: who brings the ball\?\n", site.cli("ana", "starred", "sunday").stdout)
        site.cli("ana", "delete", "beto", 3)
        assert texts(site, "laptop", "starred", "beto") == ["first"]

        for command in ("clear-chat", "delete-chat"):
            assert re.search('"Sunday football".*--yes', site.cli("ana", command, "sun", code=2).stderr)
        site.on_terminal("ana", "clear-chat", "beto", prompt="[y/N]", answer=lambda _: "", code=1)
        assert "two" in texts(site, "ana", "history", "beto")
        site.on_terminal("ana", "clear-chat", "beto", prompt="[y/N]", answer=lambda _: "y")
        for home in ("ana", "laptop"):
            assert texts(site, home, "history", "beto") == []
    assert texts(site, "laptop", "starred") == list(filter(None, texts(site, "laptop", "inbox"))) == ["who brings the ball?"]
    assert "two" in texts(site, "beto", "history", "ana") and "beto" in names(site)

    assert change(site, "delete-chat", "beto", "--yes")["is_deleted"]
    assert names(site) == ["Sunday football"]
    site.cli("beto", "send", "ana", "still there?")
    wait_for("the chat has returned", lambda: "beto" in names(site))
    assert texts(site, "ana", "history", "beto") == ["still there?"]

    site.cli("ana", "star", "beto", 6)
    site.cli("beto", "group", "delete", "sunday")
    assert "still there?" in texts(site, "ana", "starred"), "a deleted group does not hide the other stars"


@scenario
def link_previews(site: Organization) -> None:
    site.open()
    preview = {"url": "https://example.org/a", "title": "A page", "description": "About it"}
    message = {"to": "ana", "text": f"see {preview['url']}", "link_preview": preview}
    assert site.http("/v1/messages", site.cli("ana", "token").stdout, message)[0] == 201
    assert site.objects("ana", "inbox")[0]["link_preview"] == preview
    assert site.cli("ana", "history", "ana").stdout.endswith("ana: see https://example.org/a\n")
    for text, expected in ((f"read {preview['url']}", preview), ("never mind", None)):
        site.cli("ana", "edit", "ana", 1, text)
        assert site.objects("ana", "history", "ana")[0]["now"].get("link_preview") == expected


@scenario
def quiet(site: Organization) -> None:
    site.open()
    site.cli("laptop", "login", "ana", *PASSWORD)
    assert site.cli("ana", "dnd").stdout.splitlines() == [
        "Do-not-disturb is off.",
        "Quiet hours: none.",
        "Notifications are not paused now.",
    ]
    assert "is on until you turn it off" in site.cli("ana", "dnd", "on").stdout
    [timed] = site.objects("ana", "dnd", "--for", "8h")
    assert timed["is_quiet"] and abs(timed["until_ms"] / 1000 - time.time() - 8 * 3600) < 60
    site.cli("ana", "quiet-hours", "22:00-7:00", "Fri-mon/12:00-13:00", "--time-zone", "America/Lima")
    assert site.cli("laptop", "dnd", "off").stdout.splitlines()[:2] == [
        "Do-not-disturb is off.",
        "Quiet hours: 22:00-07:00 mon,fri,sat,sun/12:00-13:00 in America/Lima.",
    ]
    [exported] = [line["quiet"] for line in site.objects("laptop", "export") if "quiet" in line]
    assert (exported["time_zone"], len(exported["periods"])) == ("America/Lima", 2)
    assert site.objects("ana", "quiet-hours", "off")[0]["periods"] == []


@scenario
def nicknames(site: Organization) -> None:
    open_with_chats(site)
    [entry] = site.objects("ana", "nickname", "@Beto", "Ti\u0301o", "Beto\r\n")
    assert (entry["user"], entry["nickname"]) == ("beto", "Tío Beto")
    for command in (("history", "Sunday football"), ("inbox",), ("chats",), ("conversations",)):
        assert "beto [Tío Beto]" in site.cli("laptop", *command).stdout, command
    assert "beto [Tío Beto]: who brings" in site.cli("laptop", "chat", "Sunday football", text="me\n").stdout
    assert site.objects("laptop", "profile", "beto")[0]["nickname"] == "Tío Beto"
    assert {"setting": {"name": "nickname", "key": entry["id"], "value": "Tío Beto"}} in site.objects("laptop", "export")
    assert "Tío" not in site.cli("beto", "export").stdout
    assert "at most 64 characters" in site.cli("ana", "nickname", "beto", "x" * 65, code=1).stderr
    assert site.objects("laptop", "nickname") == [entry]
    assert "pass a username" in site.cli("ana", "nickname", "#1", "Nobody", code=1).stderr

    site.cli("beto", "unregister", *PASSWORD)
    site.cli("tablet", "login", "ana", *PASSWORD)
    [orphan] = site.objects("tablet", "nickname")
    site.cli("tablet", "nickname", orphan["user"], "--remove")
    assert site.objects("ana", "nickname") == []

    site.stop(*site.nodes)
    stale = site.cli("laptop", "nickname")
    assert "Tío Beto" in stale.stdout and "may be out of date" in stale.stderr


@scenario
def search(site: Organization) -> None:
    open_with_chats(site)
    site.cli("beto", "send", "ana", "Crème for @ana: see example.org")
    site.cli("ana", "send", "sunday", "I bring the BALL and creme")
    assert texts(site, "laptop", "search", "ball") == ["who brings the ball?", "I bring the BALL and creme"]
    from_beto = site.cli("ana", "search", "ball", "--from", "@Beto").stdout
    assert re.fullmatch(r" +2  \S+ \S+  beto in Sunday football: who brings the ball\?\n", from_beto)
    assert "ana to beto: two" in site.cli("ana", "search", "two").stdout
    for query in (("CREME", "--in", "beto"), ("--has", "mentions")):
        assert texts(site, "ana", "search", *query) == ["Crème for @ana: see example.org"]
    newest = site.cli("ana", "search", "creme", "--limit", 1, "--since", "yesterday")
    assert "I bring" in newest.stdout and "Crème" not in newest.stdout and "--all" in newest.stderr
    assert site.cli("ana", "search", "ball", "--until", "2001-01-01").stderr == "No results.\n"
    assert "empty" in site.cli("ana", "search", code=2).stderr
    assert "not a date" in site.cli("ana", "search", "ball", "--since", "soon", code=2).stderr
    site.cli("ana", "search", "ball", "--in", "nobody", code=1)
    site.stop(*site.nodes)
    site.cli("ana", "search", "ball", "--timeout", 1, code=3)


if __name__ == "__main__":
    main(organization)
