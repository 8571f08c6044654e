"""Renders the Helm chart and runs its pods in a Sandbox, in place of the StatefulSet controller and the kubelet."""

import base64
import json
import pathlib
import shlex
import shutil
import time

import yaml

from pyharness import REPOSITORY
from sandbox import responds, run, start, wait_for

CHART = REPOSITORY / "packaging/helm/chasqui"
NAMESPACE = "team"


def helm(*arguments, fails=False, **values):
    return run("helm", *arguments, "chat", CHART, "--namespace", NAMESPACE, "--values", "-",
               stdin=json.dumps({"image": "localhost/chasqui:1", **values}), fails=fails)


class Release:
    def __init__(self, **values):
        release = json.loads(helm("install", "--dry-run=client", "--output=json", **values))
        self.notes = release["info"]["notes"]
        self.objects = {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(release["manifest"])}
        self.spec = self.objects["StatefulSet", "chat-chasqui"]["spec"]

    def environment(self) -> dict[str, str]:
        """The server's variables that have a fixed value."""
        [server] = self.spec["template"]["spec"]["containers"]
        return {item["name"]: item["value"] for item in server["env"] if "value" in item}

    def command_in_notes(self, text):
        """Returns the command that the matching `kubectl exec` line runs."""
        return next(shlex.split(line.split(" -- ")[1]) for line in self.notes.splitlines() if text in line)


class Pod:
    def __init__(self, sandbox, release, ordinal):
        self.sandbox, self.release = sandbox, release
        self.name = f"chat-chasqui-{ordinal}"
        self.host = f"{self.name}.{release.spec['serviceName']}.{NAMESPACE}.svc.cluster.local"
        self.spec = release.spec["template"]["spec"]
        [self.init], [self.server] = self.spec["initContainers"], self.spec["containers"]

    def url(self, port="http"):
        return next(f"http://{self.host}:{item['containerPort']}" for item in self.server["ports"] if item["name"] == port)

    def mount_volumes(self):
        for claim in self.release.spec["volumeClaimTemplates"]:
            pathlib.Path(self.name, claim["metadata"]["name"], "lost+found").mkdir(parents=True, exist_ok=True)
        for volume in self.spec["volumes"]:
            shutil.rmtree(f"{self.name}/{volume['name']}", ignore_errors=True)
            pathlib.Path(self.name, volume["name"]).mkdir()
        # Some storage drivers apply fsGroup at every mount, whatever fsGroupChangePolicy says.
        run("chmod", "-R", "g+rwX", self.name)
        for volume in self.spec["volumes"]:
            if secret := volume.get("secret"):
                for name, content in self.release.objects["Secret", secret["secretName"]]["data"].items():
                    file = pathlib.Path(self.name, volume["name"], name)
                    file.write_bytes(base64.b64decode(content))
                    file.chmod(secret["defaultMode"])
        run("chgrp", "-R", self.spec["securityContext"]["fsGroup"], self.name)

    def downward_value(self, container: dict, source: dict) -> str:
        if source == {"fieldRef": {"fieldPath": "metadata.name"}}:
            return self.name
        assert source == {"resourceFieldRef": {"resource": "requests.memory", "divisor": "1"}}, source
        return str(int(container["resources"]["requests"].get("memory", "0Gi").removesuffix("Gi")) << 30)

    def start_container(self, container):
        environment = {item["name"]: item["value"] if "value" in item else self.downward_value(container, item["valueFrom"])
                       for item in container["env"]}
        shared = {item["name"]: claim["claimName"] for item in self.spec["volumes"] if (claim := item.get("persistentVolumeClaim"))}
        mounts = [(shared.get(item["name"], f"{self.name}/{item['name']}"), item["mountPath"], item.get("readOnly"))
                  for item in container["volumeMounts"]]
        user = "{runAsUser}:{runAsGroup}".format(**self.spec["securityContext"])
        self.prefix = self.sandbox.container(self.sandbox.hosts[self.host], user, environment, mounts)
        self.process = start(self.name, *self.prefix, *container["command"])

    def create(self):
        self.sandbox.add_host(self.host)
        self.mount_volumes()
        self.start_container(self.init)

    def start_server(self):
        assert self.process.wait(120) == 0, f"the init container of {self.name} failed"
        self.start_container(self.server)
        wait_for(f"{self.name} to start", lambda: self.probe("startupProbe"))

    def start(self):
        self.create()
        self.start_server()

    def probe(self, name):
        assert self.process.poll() is None, f"{self.name} exited"
        request = self.server[name]["httpGet"]
        return responds(self.url(request["port"]) + request["path"])

    def is_ready(self):
        probe = self.server["readinessProbe"]
        for _ in range(probe["successThreshold"] - 1):
            if not self.probe("readinessProbe"):
                return False
            time.sleep(probe["periodSeconds"])
        return self.probe("readinessProbe")

    def execute(self, *command):
        return run(*self.prefix, *command)

    def delete(self):
        self.execute(*self.server["lifecycle"]["preStop"]["exec"]["command"])
        self.process.terminate()
        assert self.process.wait(self.spec["terminationGracePeriodSeconds"]) == 0
