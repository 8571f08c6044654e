#!/usr/bin/env python3
"""Tests of the `chasqui admin` commands for applications and SCIM clients."""

import json
import re

from organization import Organization, organization
from pyharness.scenarios import main, scenario


def open_with_scim_token(site: Organization) -> str:
    site.open()
    site.as_admin("bot", "create", "directory")
    return site.as_admin("bot", "token", "directory", "--scope", "scim").stdout


@scenario
def confinement(site: Organization) -> None:
    site.open()
    site.as_admin("bot", "create", "shop")
    warning = "chasqui admin bot confine"
    assert "embed scope" in site.as_admin("bot", "token", "shop", "--scope", "groups", "--confined", code=1).stderr
    assert warning not in site.as_admin("bot", "token", "shop", "--scope", "groups").stderr
    created = site.as_admin("bot", "token", "shop", "--scope", "embed")
    assert warning in created.stderr
    guest = json.loads(site.http("/v1/embedded/logins", created.stdout, {"external_id": "1"})[1])["token"]

    def expect_mode(mode: str) -> None:
        shown = site.as_admin("bot", "show", "shop")
        assert re.search(f"Guests: +{mode}\n", shown.stdout) and (warning in shown.stderr) == (mode == "open"), shown
        assert site.http("/v1/users/ana", guest)[0] == (200 if mode == "open" else 404)

    expect_mode("open")
    site.as_admin("bot", "confine", "shop")
    assert "--yes" in site.as_admin("bot", "unconfine", "shop", code=2).stderr
    assert warning not in site.as_admin("bot", "token", "shop", "--scope", "embed").stderr
    expect_mode("confined")
    site.as_admin("bot", "unconfine", "shop", "--yes")
    expect_mode("open")
    assert warning not in site.as_operator("bot", "token", "shop", "--scope", "embed,guests", "--confined").stderr
    expect_mode("confined")


@scenario
def scim_returns(site: Organization) -> None:
    token, users = open_with_scim_token(site), "/v1/scim/v2/Users"
    person = {"userName": "ruiz@example.org", "externalId": "1", "displayName": "Beto Ruiz"}
    path = f"{users}/{json.loads(site.http(users, token, person)[1])['id']}"
    assert "not deactivated" in site.as_admin("user", "release-scim-name", "ruiz", "--yes", code=1).stderr

    for command, name, external_id, status in (("approve-return", "Beto Vega", "1", 200), ("release-scim-name", "Carla Ruiz", "2", 404)):
        assert site.http(path, token, person | {"active": False}, "PUT")[0] == 200
        assert "no reactivation" in site.as_admin("user", "approve-return", "ruiz", "--yes", code=1).stderr
        person |= {"displayName": name, "externalId": external_id, "active": True}
        assert f"chasqui admin user {command} ruiz".encode() in site.http(path, token, person, "PUT")[1]
        assert re.search(f"Waiting name: +{name}\n", site.as_admin("user", "show", "ruiz").stdout)
        assert "--yes" in site.as_admin("user", command, "ruiz", code=2).stderr
        site.as_admin("user", command, "ruiz", "--yes")
        assert "Waiting" not in site.as_admin("user", "show", "ruiz").stdout
        assert site.http(path, token, person, "PUT")[0] == status
    assert b'"handle":"ruiz2"' in site.http(users, token, person)[1]


@scenario
def scim_groups(site: Organization) -> None:
    token = open_with_scim_token(site)
    group = json.loads(site.http("/v1/groups", site.cli("ana", "token").stdout, {"title": "Team"})[1])["conversation"]
    path = f"/v1/scim/v2/Groups/{group}"
    assert "not a bot" in site.as_admin("group", "assign-scim", group, "ana", code=1).stderr
    for flags, name in (((), "Team"), (("--name", "Sales team"), "Sales team")):
        site.as_admin("group", "assign-scim", group, "directory", *flags)
        assert json.loads(site.http(path, token)[1])["displayName"] == name
    assert "scim=directory" in site.as_admin("group", "list", "--automatic").stdout
    site.as_admin("group", "unassign-scim", group)
    assert site.admin_objects("group", "list", "--automatic") == []
    assert site.http(path, token)[0] == 404


@scenario
def scim_return_is_chosen(site: Organization) -> None:
    token, users = open_with_scim_token(site), "/v1/scim/v2/Users"
    person = {"userName": "ruiz@example.org", "externalId": "1", "displayName": "Beto Ruiz"}
    path = f"{users}/{json.loads(site.http(users, token, person)[1])['id']}"
    for change in ({"active": False}, *({"active": True, "displayName": name} for name in ("Beto Vega", "Carla Ruiz"))):
        site.http(path, token, person | change, "PUT")
    assert "--request ID" in site.as_admin("user", "approve-return", "ruiz", "--yes", code=1).stderr
    assert re.search('Earlier request: +[0-9a-f]{16} "Beto Vega"', site.as_admin("user", "show", "ruiz").stdout)

    def approve_after_another_request(_: str) -> str:
        site.http(path, token, person | {"active": True, "displayName": "Dora Ruiz"}, "PUT")
        return "y"

    site.on_terminal("ana", "admin", "user", "approve-return", "ruiz", prompt='to "Beto Vega"', answer=approve_after_another_request)
    assert json.loads(site.http(path, token)[1])["displayName"] == "Beto Vega"


if __name__ == "__main__":
    main(organization)
