"""Runs a real Kubernetes control plane on the loopback interface of the namespace that `check` creates.

There is no kubelet, so no container runs. The tests report each pod's readiness and finish its deletion instead.
"""

import json
import os
import pathlib
from typing import Any

from chart import NAMESPACE
from sandbox import CLIENT_ADDRESS, run, start, succeeds, wait_for

URL = "https://127.0.0.1:6443"
CA = "api/apiserver.crt"
TEAM = f"api/v1/namespaces/{NAMESPACE}"
STATEFUL_SET = f"apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/chat-chasqui"
Object = dict[str, Any]


def pod_path(ordinal: int) -> str:
    return f"{TEAM}/pods/chat-chasqui-{ordinal}"


class ControlPlane:
    def __init__(self) -> None:
        """Starts the API server, points Helm at it, and creates a namespace that admits only restricted pods."""
        self.token = os.urandom(16).hex()
        pathlib.Path("tokens").write_text(f"{self.token},test,1,system:masters\n")
        run("openssl", "genrsa", "-out", "signing.key")
        start("etcd", "etcd")
        start("api", "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=api", "--token-auth-file=tokens",
              "--bind-address=127.0.0.1", f"--advertise-address={CLIENT_ADDRESS}",
              "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition", f"--service-account-issuer={URL}",
              "--service-account-key-file=signing.key", "--service-account-signing-key-file=signing.key")
        os.environ.update(HELM_KUBEAPISERVER=URL, HELM_KUBETOKEN=self.token, HELM_KUBECAFILE=CA)
        self.curl = ["curl", "--silent", "--cacert", CA, "--oauth2-bearer", self.token]
        wait_for("the API server", lambda: succeeds(*self.curl, "--fail", f"{URL}/readyz"))
        self.call("POST", "api/v1/namespaces",
                  {"metadata": {"name": NAMESPACE, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})

    def start_controllers(self) -> None:
        pathlib.Path("kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": URL, "certificate-authority": CA}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        options = ["--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0"]
        start("scheduler", "kube-scheduler", *options)
        start("controllers", "kube-controller-manager", *options, "--controllers=statefulset,persistentvolume-binder,disruption")

    def try_call(self, method: str, path: str, body: Object | None = None) -> Object:
        """Returns the object, or the Status that describes a refusal."""
        media_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
        content = ["--header", f"Content-Type: {media_type}", "--data", json.dumps(body)] if body else []
        return json.loads(run(*self.curl, "--request", method, f"{URL}/{path}", *content))

    def call(self, method: str, path: str, body: Object | None = None) -> Object:
        response = self.try_call(method, path, body)
        assert response.get("status") != "Failure", response
        return response

    def add_machine(self, name: str, zone: str) -> None:
        """Also adds a volume that any machine can attach."""
        self.call("POST", "api/v1/nodes", {
            "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone}},
            "status": {"capacity": {"cpu": "8", "memory": "32Gi", "pods": "10"}}})
        self.call("POST", "api/v1/persistentvolumes", {
            "metadata": {"name": name},
            "spec": {"capacity": {"storage": "20Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/unused"}}})

    def cordon(self, machine: str, is_cordoned: bool = True) -> None:
        taints = [{"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}] if is_cordoned else []
        self.call("PATCH", f"api/v1/nodes/{machine}", {"spec": {"unschedulable": is_cordoned, "taints": taints}})

    def machine_of(self, ordinal: int) -> str | None:
        return self.try_call("GET", pod_path(ordinal)).get("spec", {}).get("nodeName")

    def wait_for_machine(self, ordinal: int) -> str:
        wait_for(f"pod {ordinal} to be scheduled", lambda: self.machine_of(ordinal))
        return self.call("GET", pod_path(ordinal))["spec"]["nodeName"]

    def expect_unschedulable(self, ordinal: int, reason: str) -> None:
        wait_for("the scheduler", lambda: self.machine_of(ordinal) or reason in str(self.try_call("GET", pod_path(ordinal))["status"]))
        assert not self.machine_of(ordinal), f"pod {ordinal} was scheduled on {self.machine_of(ordinal)}"

    def set_ready(self, ordinal: int, is_ready: bool = True) -> None:
        self.wait_for_machine(ordinal)
        self.call("PATCH", f"{pod_path(ordinal)}/status",
                  {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": str(is_ready)}]}})

    def delete_pod(self, ordinal: int) -> None:
        self.call("DELETE", f"{pod_path(ordinal)}?gracePeriodSeconds=0")

    def evict(self, ordinal: int) -> bool:
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": f"chat-chasqui-{ordinal}"}}
        return self.try_call("POST", f"{pod_path(ordinal)}/eviction", eviction)["status"] == "Success"

    def stopping_pods(self) -> list[int]:
        """Returns the ordinals of the terminating pods, once the controller has seen the latest StatefulSet."""
        generation = self.call("GET", STATEFUL_SET)["metadata"]["generation"]
        wait_for("the controller", lambda: self.call("GET", STATEFUL_SET)["status"].get("observedGeneration") == generation)
        pods = [pod["metadata"] for pod in self.call("GET", f"{TEAM}/pods")["items"]]
        return [int(pod["name"].rsplit("-", 1)[1]) for pod in pods if "deletionTimestamp" in pod]

    def finish_replacement(self, ordinal: int, is_ready: bool = True) -> None:
        """Expects that only this pod is stopping, and starts its successor."""
        wait_for(f"pod {ordinal} to stop", self.stopping_pods)
        assert self.stopping_pods() == [ordinal]
        self.delete_pod(ordinal)
        self.set_ready(ordinal, is_ready)
