#!/usr/bin/env python3
"""Tests of names, searches and passwords as people type them."""

import json

from organization import Organization, organization
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


@scenario
def one_name_is_never_several_people(site: Organization) -> None:
    site.open("maria", "jose")
    group = site.cli("ana", "group", "create", "Salaries").stdout.strip()
    for entry in ("Maria Jose", "maria@jose", "josé", "id:x", "id:4711", "nobody"):
        assert entry in site.as_admin("group", "add", group, "maria", entry, code=1).stderr
    assert site.admin_objects("group", "show", group)[0]["member_count"] == 1
    site.as_admin("group", "add", group, "maria, @jose\r\nana,")
    assert site.admin_objects("group", "show", group)[0]["member_count"] == 3


@scenario
def the_audit_log_of_a_user_has_their_groups(site: Organization) -> None:
    site.open("carl", "carla", "group")
    group = site.cli("ana", "group", "create", "Sales").stdout.strip()
    for action, *users in (("add", "carl", "carla"), ("remove", "carla"), ("set-owner", "carl"), ("set-default",)):
        site.as_admin("group", action, group, *users)
    site.as_admin("user", "create", "dora")
    for user, actions in (("carla", ["remove", "add"]), ("carl", ["owner", "add"]), ("dora", ["add"]), ("group", [])):
        command = ("audit", "--target", user, "--action", "group")
        wait_for(f"{user} has {actions}", lambda: [entry["action"][6:] for entry in site.admin_objects(*command)] == actions)


@scenario
def searches_ignore_case_in_every_script(site: Organization) -> None:
    site.open(config="[accounts]\ndirectory = true")
    names = ["Área", "Nguyễn", "Ștefan", "Işık", "Νίκος", "Ґалаґан", "Әлия", "Արամ", "ნინო", "Ꮳꮃꭹ", "𞤀𞤣𞤤𞤢𞤥", "Straße"]
    for i, name in enumerate(names):
        site.as_operator("user", "create", f"user{i}", "--name", name)
        site.cli("ana", "group", "create", f"{name} 1")
    for name, typed in [(name, case(name)) for name in names for case in (str.lower, str.upper)] + [("Νίκος", "ΝΙΚΟΣ")]:
        for command in (("directory",), ("admin", "user", "find")):
            assert [user["name"] for user in site.objects("ana", *command, typed)] == [name], typed
        assert [group["title"] for group in site.admin_objects("group", "list", "--title", typed)] == [f"{name} 1"], typed
        site.cli("ana", "history", f"{typed} 1")


@scenario
def searches_match_every_spelling_of_a_sharp_s(site: Organization) -> None:
    site.open(config="[accounts]\ndirectory = true")
    short, long = ["GROẞ", "Gross", "Groß"], ["GROẞSTADT", "Großstadt"]
    for i, name in enumerate(short + long + ["Gros", "Grosz", "Grotte"]):
        site.as_operator("user", "create", f"user{i}", "--name", name)
    for typed, expected in [(name, short + long) for name in short] + [(name, long) for name in long]:
        for command in (("directory",), ("admin", "user", "find")):
            assert sorted(user["name"] for user in site.objects("ana", *command, typed)) == sorted(expected), typed


@scenario
def pages_of_a_search_list_each_spelling_once(site: Organization) -> None:
    site.open(config="[accounts]\ndirectory = true")
    matches = ["ԱՐԱՄ", "Արամ", "Արամ արամյան", "արԱմ", "արամ"]
    for i, name in enumerate(matches + ["Արա", "Արման", "Բագրատ", "արաբ"] * 20):
        site.as_operator("user", "create", f"user{i}", "--name", name)
    for limit in (1, 2, 50):
        found, cursor = [], []
        while True:
            page = site.as_operator("user", "find", "արամ", "--json", "--limit", limit, *cursor)
            found += [json.loads(line)["name"] for line in page.stdout.splitlines()]
            if not (cursor := page.stderr.split()[-2:]):
                break
        assert sorted(found) == matches, found


@scenario
def a_new_password_is_counted_in_characters(site: Organization) -> None:
    site.limits["password_bytes_min"] = 8
    site.open()
    old = "山川空海森花鳥風"
    site.cli("beto", "register", "beto", "--password-file", "-", text=old)
    site.limits["password_bytes_min"] = 15
    site.restart(1)
    site.cli("laptop", "login", "beto", "--password-file", "-", text=old)
    for short in (old + "月雪雨雲星光", "cafe\u0301 con leche"):
        assert "15 characters" in site.cli("carla", "register", "carla", "--password-file", "-", text=short, code=1).stderr
    site.cli("carla", "register", "carla", "--password-file", "-", text=old + "月雪雨雲星光石")


if __name__ == "__main__":
    main(organization)
