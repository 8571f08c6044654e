#!/usr/bin/env python3
"""The settings that `chasqui cluster join` copies, and its question before it creates a region."""

import json
import os
import pathlib
import pty
import select
import tomllib
from collections.abc import Callable

from pyharness.deployment import Deployment
from pyharness.processes import running
from pyharness.proxy import Proxy
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


class Site(Deployment):
    def __init__(self, programs: pathlib.Path, root: pathlib.Path) -> None:
        super().__init__(programs, root)
        self.settings: dict[int, str] = {}

    def config(self, node: int) -> str:
        return f"node.shards = 1\nstorage.disk_bytes_max = 900000000\n{self.settings.get(node, '')}\n"

    def invitation(self, node: int) -> list[str]:
        token = json.loads(self.cluster(1, "invite", "--address", self.peer_address(1), "--json").stdout)["token"]
        return ["join", self.peer_address(1), token, "--address", self.peer_address(node)]

    def expect_differences(self, *keys: str) -> None:
        def is_reported() -> bool:
            status = self.admin(2, "cluster")
            differing = {one["subject"] for one in status.get("warnings", []) if one["code"] == "setting_differs"}
            return sum("commit" in one for one in status.get("processes", [])) == 2 and differing == set(keys)

        wait_for(f"node 2 differs in exactly {keys}", is_reported)

    def on_terminal(self, node: int, *arguments: str, typed: str = "n\n", code: int = 0) -> str:
        ours, theirs = pty.openpty()
        os.write(ours, typed.encode())
        command = [self.programs / "chasqui", "cluster", *arguments, "--data-dir", self.data(node)]
        with running(command, stdin=theirs, stdout=theirs, stderr=theirs) as process:
            process.wait(120)
        output = b""
        while select.select([ours], [], [], 0)[0]:
            output += os.read(ours, 65_536)
        os.close(ours)
        os.close(theirs)
        assert process.returncode == code, output
        return output.decode()


@scenario
def join_copies_settings(deploy: Callable[[], Site]) -> None:
    with deploy() as site, Proxy(site.url().removeprefix("http://"), http=True) as bucket:
        bucket.inject = lambda method, path: (503, "")
        os.umask(0o077)
        os.mkdir("private-backups")
        pathlib.Path("private.keys").write_text("private-id\nprivate-key\n")
        pathlib.Path("private.secret").write_text("private" * 5)
        paths = {"media.object_store_keys": "private.keys", "backup.destination": "private-backups",
                 "calls.turn_secret_file": "private.secret"}
        local = "".join(f'{key} = "{path}"\n' for key, path in paths.items())
        origins, claim = [f"https://{number}.example.org" for number in range(20)], 'groups=PERÚ\\new "staff"'
        site.settings[1] = local + f"""
            http = {{origins = {origins}, public = ["{site.url()}"]}}
            oidc = {{issuer = "https://{site.host}", client_id = "chat", required_claim = '{claim}'}}
            media.object_store = "http://{bucket.address}/media"
            media.direct_transfers = true
            calls.turn_urls = ["turn:{site.host}:3478"]
            backup.keep_days = 30
            limits = {{profile = "bench", devices_max = 7}}
        """
        site.environment = {"CHASQUID_ACCOUNTS_REGISTRATION": "closed"}
        site.start_all()
        join, file = site.invitation(2), site.data(2) / "shared-settings.toml"

        file.mkdir(parents=True)  # The first attempt is admitted, but cannot write the file.
        assert site.cluster(2, *join, code=None).returncode != 0
        file.rmdir()
        joined = site.cluster(2, *join, "--json")
        result, text = json.loads(joined.stdout), file.read_text()
        assert (result["process"], result["settings_file"], result["missing_settings"]) == (2, str(file), list(paths))
        assert all(key in joined.stderr and key in text for key in paths) and "private" not in text + joined.stderr
        assert tomllib.loads(text)["http"]["origins"] == origins and tomllib.loads(text)["oidc"]["required_claim"] == claim
        assert not (site.data(1) / file.name).exists()

        # The cluster's values override a package's defaults. The node starts even without its secrets.
        site.environment = {"CHASQUID_DEFAULT_REGISTRATION": "invite", "CHASQUID_DEFAULT_TRUST": "organization"}
        site.start(2)
        site.expect_differences("media.object_store", "backup.destination", "calls.turn_urls", "calls.turn_secret_file")
        site.settings[2] = local
        site.restart(2)
        site.expect_differences()

        site.settings[2] += 'backup.keep_days = 7\nlimits.profile = "bench"'
        site.environment = {"CHASQUID_ACCOUNTS_REGISTRATION": "open"}
        site.restart(2)
        site.expect_differences("backup.keep_days", "accounts.registration")
        assert file.read_text() == text

        file.write_text("misspelt = 1\n")
        assert site.cluster(2, *join, code=None).returncode != 0
        assert f"{file}:1: misspelt" in site.run("chasquid", "--check-config", "--data-dir", site.data(2), code=2).stderr


@scenario
def new_region_needs_confirmation(deploy: Callable[[], Site]) -> None:
    with deploy() as site:
        site.start_all()
        join = site.invitation(2)
        for typed in ("n\n", "\n", "\x04"):
            assert 'no region "wset", only: default.' in site.on_terminal(2, *join, "--region", "wset", typed=typed, code=1)
        assert len(site.admin(1, "cluster")["processes"]) == 1 and "refused" not in site.log(1)
        assert "this is node 2" in site.on_terminal(2, *join, "--region", "west", typed="y\n")

        refused = site.on_terminal(3, *join, "--region", "east", code=1)
        assert "already used" in refused and "west" not in refused
        for node, flags in ((3, ["West"]), (4, ["default"]), (5, ["east", "--yes"]), (6, ["north", "--json"])):
            assert "[y/N]" not in site.on_terminal(node, *site.invitation(node), "--region", *flags)
        assert "this is node 7" in site.cluster(7, *site.invitation(7), "--region", "south").stdout


if __name__ == "__main__":
    main(Site.factory)
