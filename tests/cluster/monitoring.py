"""Runs a real Prometheus with the packaged alerts, and evaluates the packaged dashboard's queries in it."""

import contextlib
import json
import math
import pathlib
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

from pyharness import REPOSITORY, processes
from pyharness.deployment import Deployment
from pyharness.http_client import fetch
from pyharness.waiting import wait_for

PACKAGED = REPOSITORY / "packaging/prometheus"
PANELS = {panel["title"]: [target["expr"].replace("$job", "chasqui").replace("$__rate_interval", "15s") for target in panel["targets"]]
          for panel in json.loads((PACKAGED / "dashboard.json").read_text())["panels"] if panel["type"] != "row"}

Labels = dict[str, str]


class Prometheus:
    def __init__(self, address: str) -> None:
        self.address, self.started = address, time.time()

    def get(self, route: str, **parameters: object) -> Any:
        status, body = fetch(self.address, "GET", f"/api/v1/{route}?{urllib.parse.urlencode(parameters)}")
        assert status == 200, (parameters, status, body)
        return json.loads(body)["data"]

    def query(self, expression: str) -> list[tuple[Labels, float]]:
        return [(series["metric"], float(series["value"][1])) for series in self.get("query", query=expression)["result"]]

    def panel(self, title: str) -> list[tuple[Labels, float]]:
        return [series for expression in PANELS[title] for series in self.query(expression)]

    def has_had_data(self, expression: str) -> bool:
        result = self.get("query_range", query=expression, start=self.started, end=time.time(), step=1)["result"]
        return any(math.isfinite(float(value)) for series in result for _, value in series["values"])

    def alerts(self) -> list[Labels]:
        """Returns the alerts that are pending or firing. The tests in packaging/prometheus cover their delays."""
        rules = [rule for group in self.get("rules")["groups"] for rule in group["rules"]]
        assert rules and not [rule for rule in rules if rule["health"] == "err"], rules
        alerts = [alert for rule in rules for alert in rule.get("alerts", [])]
        assert "error expanding template" not in str(alerts), alerts
        return [alert["labels"] for alert in alerts]


@contextlib.contextmanager
def prometheus(site: Deployment) -> Iterator[Prometheus]:
    """Scrapes port 7600 + N of the site as the instance "nodeN"."""
    program = processes.run(PACKAGED / "find_program", "prometheus", site.programs.parent).stdout.strip()
    targets = [{"targets": [f"{site.host}:{7600 + node}"], "labels": {"instance": f"node{node}"}} for node in site.nodes]
    pathlib.Path("prometheus.yml").write_text(json.dumps({
        "global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
        "rule_files": [str(PACKAGED / "alerts.yml")],
        "scrape_configs": [{"job_name": "chasqui", "static_configs": targets}]}))
    address = f"{site.host}:7600"
    command = [program, "--config.file=prometheus.yml", "--storage.tsdb.path=prometheus", f"--web.listen-address={address}"]
    with processes.running(command, site.root / "prometheus.log"):
        wait_for("Prometheus is ready", lambda: fetch(address, "GET", "/-/ready")[0] == 200)
        server = Prometheus(address)
        wait_for("Prometheus scrapes", lambda: len(server.query("up")) == len(targets))
        yield server
