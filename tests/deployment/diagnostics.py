#!/usr/bin/env python3
"""`why`, `doctor` and the bundle tell the truth about the whole cluster, also while parts of it are down."""

import json
import re
import signal
import subprocess
from collections.abc import Callable
from typing import Any

from pyharness import processes
from pyharness.deployment import PASSWORD, PASSWORD_TEXT, Deployment
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


class Site(Deployment):
    def config(self, node: int) -> str:
        return super().config(node).replace('profile = "bench"', 'profile = "default"')

    def register(self, *names: str, node: int = 1) -> None:
        for name in names:
            self.cli(name, "register", name, *PASSWORD, node=node)

    def why(self, node: int, *words: object) -> str:
        ran = self.run("chasquid", "admin", "--data-dir", self.data(node), "why", *words, code=None)
        assert ran.returncode == (1 if ran.stdout.startswith("error ") else 0), ran
        return ran.stdout

    def expect_why(self, node: int, about: str, pattern: str) -> None:
        wait_for(f"why {about} on node {node} matches {pattern}", lambda: re.search(pattern, self.why(node, about), re.S))

    def doctor(self, home: str, *arguments: object) -> list[dict[str, Any]]:
        ran = self.cli(home, "--json", "doctor", *arguments, code=None)
        checks: list[dict[str, Any]] = json.loads(ran.stdout)["checks"]
        assert ran.returncode == (0 if all(check["ok"] for check in checks) else 1)
        return checks

    def diagnosis(self, name: str, home: str, *arguments: object) -> dict[str, Any]:
        return next(check for check in self.doctor(home, *arguments) if check["name"] == name)


Deploy = Callable[..., Site]


@scenario
def diagnostics_cover_a_second_region(deploy: Deploy) -> None:
    with deploy(6, shards=2) as site:
        site.regions = {node: "east" if node < 4 else "west" for node in site.nodes}
        site.start_all()
        site.register("ana")
        site.cluster(1, "cell", "add", "--region", "west", "--shards", 2)
        wait_for("node 4 knows the cell", lambda: [cell["state"] for cell in site.admin(4, "cluster")["cells"]] == ["open"] * 2)
        site.register("ines", "juan", node=4)
        site.cli("ines", "send", "juan", "hello", node=4)
        conversation = site.objects("ines", "history", "juan", node=4)[0]["conversation"]
        for node in site.nodes:
            site.expect_why(node, "ines/juan", r"from ines's.*led by node [456]\n.*juan is not connected; devices 1")

        chat = [site.programs / "chasqui", "--home", "juan", "--server", site.url(5), "chat", "ines"]
        with processes.running(chat, site.root / "screen", stdin=subprocess.PIPE) as client:
            site.expect_why(1, "ines/juan", "juan has read it")
            client.send_signal(signal.SIGSTOP)
            site.cli("ines", "send", "juan", "are you there?", node=4)
            site.expect_why(1, "ines/juan", "juan is connected at node 5, and has not confirmed it yet")
            client.kill()
        site.cli("juan", "block", "ines", node=4)
        site.cli("ines", "send", "juan", "hello?", node=4)
        site.expect_why(2, "ines/juan", "juan is never told of it")

        site.stop(5, 6, how=signal.SIGKILL)
        site.expect_why(4, "ines/juan", "^message .*no leader that responds: this node used its own replica")
        site.expect_why(1, "ines/juan", f"^error cannot look up the message in conversation {conversation}\n.* at .*node 4")
        wait_for("doctor misses the leaders",
                 lambda: "no leader for 2 of" in site.diagnosis("cluster", "ana", "--data-dir", site.data(1))["detail"])
        assert "own region" in site.diagnosis("readiness", "nobody", site.url(1))["detail"]
        assert site.diagnosis("cluster", "nobody", site.url(1))["skipped"]

        site.stop(1, 2, 3, how=signal.SIGKILL)
        site.expect_why(4, "ines/juan", "^error cannot look up the username ines")
        site.expect_why(4, conversation, "^message .*from ines's")


@scenario
def why_explains_groups_and_mistakes(deploy: Deploy) -> None:
    with deploy(3, shards=6, nodes_per_process=2) as site:
        site.start_all()
        site.register("ana", "beto", "carla", "dora")
        group = site.cli("ana", "group", "create", "team", "beto", "carla").stdout.strip()
        site.cli("ana", "send", group, "hello")
        for node in site.nodes:
            site.expect_why(node, group, "carla is not connected.*1 of 3 members have it")
        site.cli("ana", "group", "add", group, "dora")
        site.expect_why(1, f"{group} 2", "dora joined after it was sent.*1 of 4 members have it")
        site.expect_why(1, "ana/nobody", "^error the cluster knows no user named nobody\n$")
        site.expect_why(1, "ana/beto", "^error that conversation has no messages\n$")
        for words in (["/"], ["ana/" + "x" * 9_000], [group, 2**64 - 1], *([digit * 32] for digit in "017f")):
            assert site.why(2, *words).startswith("error ")


@scenario
def doctor_shows_the_warnings_of_the_node_it_was_asked_about(deploy: Deploy) -> None:
    with deploy(3) as site:
        site.extra_config = '[http]\npublic = ["https://node{node}.example"]'
        site.start_all()
        site.run("chasqui", "--home", "ana", "--server", f"{site.url(1)},{site.url(2)}", "register", "ana", *PASSWORD)
        assert "as an administrator" in site.diagnosis("cluster", "ana", site.url(2))["detail"]
        assert site.admin(1, 'api PUT /v1/admin/users/ana/role {"is_admin":true}')["status"] < 300
        wait_for("node 2 has both reports", lambda: [one for one in site.admin(2, "cluster")["warnings"] if one["nodes"] == [1, 3]])
        expected = {one["message"] for one in site.admin(2, "cluster")["warnings"] if one["code"] == "setting_differs"}
        for target in ([site.url(2)], ["--data-dir", site.data(2)]):
            checks = site.doctor("ana", *target)
            assert expected <= {check["detail"] for check in checks if check.get("warning") and check["ok"]}
            assert any(check["detail"].startswith("Node 2 knows") for check in checks)
        assert site.diagnosis("cluster", "ana", site.url(3))["skipped"], "the login does not belong to this URL"
        site.stop(3)
        assert site.diagnosis("remaining", "ana", site.url(3))["skipped"]


@scenario
def bundle_has_no_secrets_or_names(deploy: Deploy) -> None:
    with deploy(3) as site:
        site.cluster_id = "canary-cluster"
        site.regions = dict.fromkeys(site.nodes, "canary-region")
        (site.root / "canary-backup").mkdir()
        for node in site.nodes:
            (site.root / f"canary-{node}").touch(0o600)
            (site.root / f"canary-{node}").write_text(f"canary-secret-{node}" * 3)
        site.extra_config = f"""
            [http]
            public = ["https://canary{{node}}.example"]
            [push]
            contact = "mailto:canary@example.org"
            [outbound]
            proxy = "http://canary:canary@{site.host}:7409"
            [calls]
            turn_urls = ["turn:canary.example"]
            turn_secret_file = "{site.root}/canary-{{node}}"
            [backup]
            destination = "{site.root}/canary-backup"
        """
        site.start_all()
        site.register("canary")
        site.cli("canary", "send", "canary", "canary text")
        wait_for("a warning quotes a setting", lambda: "canary" in json.dumps(site.admin(1, "cluster")["warnings"]))
        path = site.root / "bundle.json"

        def collect() -> Any:
            assert site.diagnosis("bundle", "nobody", site.url(1), "--bundle", path, "--data-dir", site.data(1))["ok"]
            text = path.read_text()
            for private in ("canary", site.host, str(site.root), PASSWORD_TEXT):
                assert private not in text, private
            bundle = json.loads(text)
            digest = re.search(r"(?=\d*[a-df])[0-9a-f]{12,}", text.replace(bundle["client"]["commit"], ""))
            assert not digest, digest
            return bundle

        bundle = collect()
        assert bundle["status"]["processes"][0]["version"] == bundle["client"]["version"]
        assert any(warning.get("subject") == "http.public" for warning in bundle["status"]["warnings"])
        settings = {"metrics.listen": "", "calls.turn_secret_file": "(set)", "node.id": 1, "limits.handle_bytes_max": 32}
        assert settings.items() <= bundle["settings"].items()
        assert any(line.startswith("chasqui_accepted_seconds_bucket{") for line in bundle["metrics"])
        assert not [line for line in bundle["metrics"] if "omitted" in line], "list a harmless label in diagnostic_bundle.cc"

        site.stop(2, 3, how=signal.SIGKILL)
        wait_for("the bundle shows the lost majority", lambda: collect()["status"]["without_leader"])


@scenario
def bundle_is_not_claimed_if_it_was_not_written(deploy: Deploy) -> None:
    with deploy() as site:
        site.start_all()
        kept = site.root / "kept"
        kept.write_text("earlier")
        (site.root / "link").symlink_to(kept)

        def expect_failure(*arguments: object) -> None:
            last = site.doctor("nobody", "--data-dir", site.data(1), "--bundle", *arguments)[-1]
            assert not last["ok"] and "No bundle was written" in last["detail"] and kept.read_text() == "earlier"

        for path in ("absent/bundle", "link", "."):
            expect_failure(path)
        site.server(1).process.send_signal(signal.SIGSTOP)
        expect_failure(kept, "--timeout", 1)
        site.stop(1, how=signal.SIGKILL)
        expect_failure(kept)
        site.cli("nobody", "doctor", code=2)
        site.cli("nobody", "doctor", "--data-dir", site.data(1), "--bundle", "", code=2)


if __name__ == "__main__":
    main(Site.factory)
