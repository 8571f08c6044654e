#!/usr/bin/env python3
"""Follows the README and the pages about chatting."""

import pathlib

from pyharness import REPOSITORY, processes
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for
from reader import Reader, reading
from simulator_pages import replay_failing_seed


def chat(reader: Reader, command: str, message: str) -> None:
    terminal = reader.begin(command)
    terminal.expect(message)
    terminal.type("/quit\n")
    terminal.finish()


@scenario
def readme(reader: Reader) -> None:
    reader.open("README.md")
    reader.start_all()
    reader.through("send beto", shows="✓ 1")
    chat(reader, "chat ana", "hola, beto")
    [shown] = reader.page.texts_under("Ask what a fault would do", "toml")
    assert shown.partition("\n")[2] in (REPOSITORY / "sim/examples/zone_fails_during_drain.toml").read_text()
    reader.through("--html", {"sim/examples": f"{REPOSITORY}/sim/examples"}, shows="verdict +ok")
    replay_failing_seed(reader)


@scenario
def command_line(reader: Reader) -> None:
    reader.open("docs/using/command_line.md")
    reader.start_all()
    reader.register("beto", "carla")
    for picture in ("holiday.jpg", "me.jpg"):
        processes.run("vips", "black", picture, 64, 64)
    pathlib.Path("report.pdf").write_text("a report")

    chat(reader, "chat beto", "hola")
    invitation = reader.operator("invitation", "create")[0]["link"]["url"]
    reader.through("--invitation", {"beto": "dora", "LINK": invitation}, home="dora")
    reader.through("totp enable", home="dora", shows="authentication is on")

    reader.send("beto", "ana", "hi", "lunch?")
    reader.through("boot.log", {"dmesg": "echo booted"})
    assert {"hola", "yes", "-5 degrees"} <= set(reader.read("beto", "ana"))
    reader.through("save ana", {"12": str(reader.objects("beto", "history", "ana")[-1]["seq"])}, home="beto")
    assert pathlib.Path("boot.log").read_text() == "booted\n"

    link = reader.through("group link").strip()
    reader.through("group join", {"LINK": link}, home="dora")
    [spam] = reader.objects("dora", "send", "sunday", "buy now")
    reader.through("chasqui chats", shows=r"beto .* pinned\nSunday football .* muted until .* except for mentions")
    reader.through("report sunday", {"7": str(spam["seq"])})
    wait_for("the report is listed", lambda: reader.operator("report", "list"))

    reader.home = "carla"  # This section deletes the account, and the next one still needs ana.
    old_device = reader.begin("devices --link")
    reader.through("login 'LINK'", {"LINK": old_device.expect(r"http://\S+#device=\S+(?=\s)")}, home="phone")
    old_device.finish()
    reader.through("--revoke")
    reader.cli("phone", "inbox", code=1)
    reader.through("unregister")
    assert "who brings the ball?" in pathlib.Path("ana.jsonl").read_text()

    inbox = reader.begin("inbox --follow")
    assert reader.objects("ana", "history", "buildbot")[0]["caption"] == "nightly report"
    reader.send("ana", "buildbot", "thanks")
    inbox.expect('"text":"thanks"')


@scenario
def notifications(reader: Reader) -> None:
    reader.open("docs/using/notifications.md")
    reader.start_with_admin()
    reader.finish()
    assert "until" in reader.cli("ana", "dnd").stdout
    assert "America/Lima" in reader.cli("ana", "quiet-hours").stdout


if __name__ == "__main__":
    main(reading)
