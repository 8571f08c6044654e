"""Renders compose.yaml with Docker Compose and runs its services in a Sandbox. Debian's Caddy replaces the Caddy image."""

import graphlib
import json
import pathlib
import shutil

from pyharness import REPOSITORY
from sandbox import image_setting, run, start, succeeds, wait_for


def render(*options, **variables):
    """Returns the services of the active profiles."""
    rendered = run("env", *map("=".join, variables.items()), "docker-compose", "--env-file", "/dev/null", "--file",
                   REPOSITORY / "compose.yaml", *options, "config", "--format=json")
    return json.loads(rendered.replace("$$", "$"))["services"]


class ComposeProject:
    def __init__(self, sandbox, host, *options):
        self.sandbox = sandbox
        self.services = render(*options, CHASQUI_HOST=host)
        self.processes, self.prefixes = {}, {}
        proxy = self.services["proxy"]
        proxy["user"], proxy["entrypoint"] = "0:0", []
        proxy["environment"].update(XDG_DATA_HOME="/data", XDG_CONFIG_HOME="/data")
        self.proxy_address = sandbox.add_host(host, proxy["networks"]["default"]["ipv4_address"])

    def container(self, name, address):
        """Creates the service's volumes, and returns the prefix that runs a command in a container of the service."""
        service = self.services[name]
        for volume in service["volumes"]:
            if volume["type"] == "volume":
                pathlib.Path(volume["source"]).mkdir(exist_ok=True)
            if volume["target"] == image_setting("VOLUME"):  # A new volume inherits the owner of the image's directory.
                run("chown", image_setting("USER"), volume["source"])
        mounts = [(volume["source"], volume["target"], volume.get("read_only")) for volume in service["volumes"]]
        if "mem_limit" in service:  # The server reads the limit as it would under an engine, but nothing enforces it.
            pathlib.Path(f"{name}.cgroup").mkdir(exist_ok=True)
            pathlib.Path(f"{name}.cgroup/memory.max").write_text(service["mem_limit"])
            mounts.append((f"{name}.cgroup", "/sys/fs/cgroup", True))
        return self.sandbox.container(address, service.get("user", image_setting("USER")), service.get("environment", {}), mounts)

    def start(self, name):
        service = self.services[name]
        for dependency in service.get("depends_on", []):
            assert self.processes[dependency].wait(120) == 0, f"{dependency} failed"
        if name == "proxy":
            shutil.copy("/usr/bin/caddy", self.sandbox.root / "usr/bin")
        address = self.proxy_address if name == "proxy" else self.sandbox.add_host(name)
        entrypoint = json.loads(image_setting("ENTRYPOINT")) if service["entrypoint"] is None else service["entrypoint"]
        self.prefixes[name] = self.container(name, address)
        self.processes[name] = start(name, *self.prefixes[name], *entrypoint, *(service["command"] or []))

    def is_healthy(self, name):
        return succeeds(*self.prefixes[name], *self.services[name]["healthcheck"]["test"][1:])

    def up(self):
        dependencies = {name: service.get("depends_on", []) for name, service in self.services.items()}
        for name in graphlib.TopologicalSorter(dependencies).static_order():
            self.start(name)
        wait_for("the health checks", lambda: all(self.is_healthy(name) for name in self.services if "healthcheck" in self.services[name]))

    def down(self):
        for process in self.processes.values():
            process.terminate()
        for process in self.processes.values():
            process.wait(60)
