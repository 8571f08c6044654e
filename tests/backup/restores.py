#!/usr/bin/env python3
"""Tests of what users and their devices see after a restore."""

import pathlib
import shutil

from pyharness.backup_site import backup_site, timestamp
from pyharness.deployment import PASSWORD
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


def lose_messages(site, roll_back, label):
    """Two devices have seen lost messages. One returns before the new head has passed its position, and one after."""
    site.send("carla", "team", "lost 1", "lost 2", "lost 3")
    for home in ("ana", "beto"):
        site.inbox(home, "lost 3")
    site.stop(1)
    site.cli("carla", "--timeout", 1, "chat", site.group, text=f"unsent {label}\n", code=3)
    roll_back()
    expected = [f"unsent {label}", *(f"new {label} {number}" for number in range(6))]
    site.send("carla", "team", expected[1])
    texts, _ = site.inbox("ana", expected[1])
    assert texts == expected[:2], texts
    site.send("carla", "team", *expected[2:])
    texts, warnings = site.inbox("beto", expected[-1])
    assert texts == expected, texts
    assert 'restored from a backup: the group "team" has lost' in warnings, warnings
    assert site.read("beto") == ["kept", *expected]


@scenario
def rewind(site):
    site.start_with_users()
    site.send("ana", "team", "kept")
    site.backup("create")
    epochs = []
    for label in "ab":  # the same backup twice
        lose_messages(site, lambda: epochs.append(site.restore()["epoch"]), label)
    assert 1 < epochs[0] < epochs[1]


@scenario
def lost_account(site):
    """Dora is newer than the backup, and someone registers her username again."""
    site.start_with_users()
    site.backup("create")
    site.cli("dora", "register", "dora", *PASSWORD)
    for user in ("ana", "beto"):
        site.send(user, "dora", "lost")
    site.stop(1)
    site.cli("beto", "chat", "dora", "--timeout", 1, text="queued\n", code=3)
    site.restore()
    site.cli("another", "register", "dora", *PASSWORD)
    wait_for("Beto learns of the refusal", lambda: "the chat with dora was not sent" in site.cli("beto", "inbox").stderr, seconds=20)
    site.cli("ana", "chat", "dora", text="to the new account\n")
    assert site.read("another", "ana") == ["to the new account"]


@scenario
def copied_directory(site):
    site.start_with_users()
    site.send("ana", "team", "kept")
    site.stop(1)
    shutil.copytree(site.data(1), "copy")
    site.start_all()

    def roll_back():
        site.destroy()
        shutil.move("copy", site.data(1))
        site.start_all()

    lose_messages(site, roll_back, "a")


@scenario
def restrictions(site):
    site.archive_continuously()
    site.start_with_users()
    for user in ("dana", "eli"):
        site.cli(user, "register", user, *PASSWORD)
    site.cli("stolen", "login", "ana", *PASSWORD)
    site.send("ana", "team", "kept", "a secret")
    site.send("carla", "ana", "hello")
    site.cli("ana", "group", "role", "team", "beto", "admin")
    revoked, valid = (site.cli("ana", "group", "link", "team").stdout.split()[0] for _ in range(2))
    site.cli("ana", "group", "create", "project", "beto")
    site.send("ana", "project", "the plan")
    site.wait_for_archive()
    point = timestamp()

    site.send("ana", "team", "later")
    site.cli("ana", "devices", 2, "--revoke")
    pathlib.Path("changed").write_text("another long password\n")
    site.cli("ana", "password", *PASSWORD, "--new-password-file", "changed")
    site.cli("ana", "group", "remove", "team", "carla", "--ban")
    site.cli("ana", "group", "role", "team", "beto", "member")
    site.cli("ana", "group", "unlink", revoked)
    site.cli("ana", "block", "carla")
    site.cli("ana", "delete", "team", 3)
    site.cli("ana", "group", "delete", "project")
    site.cli("eli", "unregister", *PASSWORD)
    site.wait_for_archive()
    site.extra_config = ""
    assert "time zone" in site.backup("restore", "--data-dir", "new", "--at", point[:19], code=2)["error"]

    for skips in (False, True):
        result = site.restore("--at", point, *["--skip-deletions"] * skips)
        assert result["reapplied"]["deletions"] == (0 if skips else 3), result
        assert site.read("beto") == ["kept", *["a secret"] * skips]
        site.cli("beto", "send", "project", "anyone?", code=0 if skips else 1)
        site.cli(f"eli-{skips}", "login", "eli", *PASSWORD, code=0 if skips else 1)

        shutil.copytree("stolen", f"stolen-{skips}")
        site.cli(f"stolen-{skips}", "inbox", code=1)
        site.cli(f"ana-{skips}", "login", "ana", *PASSWORD, code=1)
        site.cli(f"ana-{skips}", "login", "ana", "--password-file", "changed")
        site.cli("carla", "send", "team", "still here?", code=1)
        site.cli("carla", "group", "join", valid, code=1)
        site.cli("dana", "group", "join", revoked, code=1)
        site.cli("dana", "group", "join", valid)
        site.cli("beto", "group", "remove", "team", "dana", code=1)
        site.send("carla", "ana", "blocked")
        assert site.read("ana", "carla") == ["hello"]


if __name__ == "__main__":
    main(backup_site)
