#!/usr/bin/env python3
"""Tests of device links, of the commands that review grants, and of required two-factor authentication."""

import re

from organization import Organization, organization
from pyharness.deployment import PASSWORD
from pyharness.logins import expired_link, link_number, shown_link, totp_code
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


@scenario
def link_logs_in_one_device(site: Organization) -> None:
    site.open("beto")
    site.cli("beto", "send", "beto", "a note")
    with shown_link(site, "beto") as (command, shown):
        link = shown["link"]
        assert shown["expires_in_s"] == 120
        assert site.http("/v1/me", link.split("#device=")[1].removesuffix(".beto"))[0] == 401
        assert re.search(rf"^{link_number(link)} .*unused login link", site.cli("beto", "devices").stdout, re.M)
        assert "unused link" in site.as_admin("user", "show", "beto").stdout
        site.cli("phone", "login", link)
        assert command.wait(60) == 0
    assert [event["text"] for event in site.objects("phone", "history", "beto")] == ["a note"]
    assert [device.get("from_link") for device in site.objects("phone", "devices")] == [None, link_number(link)]
    for dead in (link, expired_link(site, "beto")):
        assert "no longer valid" in site.cli("late", "login", dead, code=1).stderr
        assert "not logged in" in site.cli("late", "devices", code=2).stderr


@scenario
def unused_link_is_not_a_success(site: Organization) -> None:
    site.open()
    with shown_link(site, "ana") as (command, shown):
        site.cli("laptop", "login", "ana", *PASSWORD)
        site.cli("laptop", "devices", link_number(shown["link"]), "--revoke")
        assert command.wait(60) == 3
    with shown_link(site, "ana") as (command, shown):
        command.terminate()
        assert command.wait(60) == 3
    site.cli("late", "login", shown["link"], code=1)


@scenario
def link_survives_a_restart(site: Organization) -> None:
    site.open()
    with shown_link(site, "ana") as (command, shown):
        site.restart(1)
        site.cli("phone", "login", shown["link"])
        assert command.wait(60) == 0


@scenario
def offboarding(site: Organization) -> None:
    site.open("beto", "carla")
    site.extra_config = '[accounts]\nregistration = "invite"'  # An open server does not count invitations.
    site.restart(1)
    site.as_admin("user", "promote", "beto")
    site.as_admin("bot", "create", "helper")
    token, _ = (site.cli("beto", "admin", "bot", "token", "helper", "--scope", scope).stdout for scope in ("admin", "files"))
    invitation = site.cli("beto", "admin", "invitation", "create", "--uses", 2).stdout
    site.cli("dora", "register", "dora", "--invitation", invitation, *PASSWORD)
    assert re.search("helper +bot +active +admin-token", site.as_admin("user", "list", "--filter", "admins").stdout)

    demoted = site.as_admin("user", "demote", "beto")
    assert demoted.stdout == "beto is no longer an administrator.\n"
    ended, valid = demoted.stderr.split("stay valid")
    assert "grant keep ID" in ended and "grant revoke ID" in valid and "unknown" not in valid
    assert re.search(r"^invitation\.\w+ +ended", ended, re.M)
    [admin_id] = re.findall(r"^(token\S+) +ended .*beto .*admin", ended, re.M)
    [files_id] = re.findall(r"^(token\S+) +valid .*beto .*files", valid, re.M)
    assert re.search(r"beto \(device 1\): ended +dora", site.as_admin("invitation", "list").stdout)
    assert re.search(r"admin .*beto \(device 1\) +ended", site.as_admin("bot", "show", "helper").stdout)

    assert site.http("/v1/admin/users", token)[0] == 401
    for _ in range(2):
        site.as_admin("grant", "keep", admin_id)
    assert site.http("/v1/admin/users", token)[0] == 200
    assert re.search(rf"{admin_id} +valid .*kept by ana", site.as_admin("grant", "list", "--user", "helper").stdout)
    assert "FAILED_PRECONDITION" in site.as_admin("grant", "keep", files_id, code=1).stderr
    assert site.admin_objects("grant", "list", "--unknown-issuer") == []

    for action in ("suspend", "delete"):
        done = site.as_operator("user", action, "beto", "--yes", "--json")
        assert done.stdout == "{}\n" and files_id in done.stderr
    site.as_admin("grant", "revoke", files_id, code=2)
    site.as_admin("grant", "revoke", files_id, "--yes")
    assert "NOT_FOUND" in site.as_admin("grant", "revoke", files_id, "--yes", code=1).stderr
    assert files_id not in [grant["id"] for grant in site.admin_objects("grant", "list", "--issuer", "beto")]
    assert site.as_admin("user", "suspend", "carla", "--yes").stderr.endswith(" names carla as its issuer.\n")


@scenario
def lost_group_link_can_be_revoked(site: Organization) -> None:
    site.open("beto", "carla")
    site.cli("ana", "group", "create", "Team")
    [link] = re.findall(r"[0-9a-f]{32}\.[0-9a-f]{32}", site.cli("ana", "group", "link", "team").stdout)
    [link_id] = re.findall(r"^link created by ana, ID (\S+)$", site.cli("ana", "group", "show", "team").stdout, re.M)
    site.cli("beto", "group", "join", link_id, code=1)
    site.cli("beto", "group", "join", link)
    site.cli("ana", "group", "unlink", link_id)
    site.cli("carla", "group", "join", link, code=1)
    assert "link created" not in site.cli("ana", "group", "show", "team").stdout


@scenario
def invitation_on_a_closed_server(site: Organization) -> None:
    site.extra_config = '[accounts]\nregistration = "closed"\n'
    site.start_all()
    assert "registration is closed" in site.as_operator("invitation", "create").stderr


@scenario
def own_access(site: Organization) -> None:
    site.open("beto")
    site.cli("laptop", "login", "beto", *PASSWORD)
    reset = site.as_admin("user", "reset-password", "beto").stdout
    password, link, this, laptop = site.objects("beto", "access")
    assert [grant["kind"] for grant in (password, link, this, laptop)] == ["password", "reset_link", "device", "device"]
    listed = site.cli("beto", "access").stdout
    assert re.search(rf"{link['id']} .* ana ", listed) and re.findall(r"^(\S+) .*\(this one\)", listed, re.M) == [this["id"]]

    assert "chasqui logout" in site.cli("beto", "access", "--revoke", this["id"], code=2).stderr
    site.cli("beto", "access", "--revoke", " ", code=2)
    site.cli("beto", "access", "--revoke", password["id"], code=1)
    assert "NOT_FOUND" in site.cli("ana", "access", "--revoke", laptop["id"], code=1).stderr
    for grant in (link, laptop):
        site.cli("beto", "access", "--revoke", grant["id"])
        assert "NOT_FOUND" in site.cli("beto", "access", "--revoke", grant["id"], code=1).stderr
    site.cli("thief", "reset-password", reset, *PASSWORD, code=1)
    assert "logged out" in site.cli("laptop", "inbox", code=1).stderr


@scenario
def required_totp(site: Organization) -> None:
    site.open("beto")
    site.cli("ana", "send", "beto", "first")
    site.stop(1)
    site.cli("ana", "--timeout", 1, "chat", "beto", text="written offline\n", code=3)
    site.extra_config = '[accounts]\nrequire_totp = "everyone"'
    site.start(1)
    site.wait_until_ready(1)
    for command in (("inbox",), ("access",), ("admin", "audit"), ("devices", "--link"), ("logout",)):
        refusal = site.cli("ana", *command, code=1).stderr
        assert "chasqui totp enable" in refusal and "logged out" not in refusal, command
    assert "already logged in" in site.cli("ana", "login", "ana", *PASSWORD, code=2).stderr
    assert "chasqui totp enable" in site.cli("carla", "register", "carla", *PASSWORD).stderr
    assert "still lists this device" in site.cli("carla", "logout", "--force").stderr

    site.cli("ana", "totp", "confirm", totp_code(site.cli("ana", "totp", "enable", *PASSWORD).stdout))
    site.cli("ana", "send", "beto", "last")
    assert [event["text"] for event in site.objects("ana", "history", "beto")] == ["first", "written offline", "last"]

    site.extra_config = '[accounts]\nrequire_totp = "administrators"'
    site.restart(1)
    site.as_admin("user", "promote", "beto")
    assert "chasqui totp enable" in site.cli("beto", "admin", "audit", code=1).stderr
    wait_for("beto can still chat", lambda: "last" in site.cli("beto", "history", "ana").stdout)


if __name__ == "__main__":
    main(organization)
