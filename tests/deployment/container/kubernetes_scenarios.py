"""Scenarios that install the chart in a real Kubernetes control plane. Run them with `check`."""

from chart import NAMESPACE, Release, helm
from control_plane import STATEFUL_SET, TEAM, ControlPlane, pod_path
from pyharness.scenarios import slow_scenario
from sandbox import run, wait_for


def install(zones: str, **values: object) -> ControlPlane:
    """Installs the chart on one machine for each letter of `zones`."""
    plane = ControlPlane()
    for number, zone in enumerate(zones):
        plane.add_machine(f"{zone}{number}", zone)
    plane.start_controllers()
    helm("install", **values)
    for ordinal in range(3):
        plane.set_ready(ordinal)
    return plane


@slow_scenario
def kubernetes_api_server(_: str) -> None:
    plane = ControlPlane()
    pod = Release().spec["template"]["spec"]
    pod["volumes"].append({"name": "data", "persistentVolumeClaim": {"claimName": "data"}})
    plane.call("POST", f"{TEAM}/pods?fieldValidation=Strict", {"metadata": {"name": "restricted"}, "spec": pod})

    secret = f"{TEAM}/secrets/chat-chasqui-peer-ca"
    helm("install", host="chat.example.org", trustedProxies=["10.1.0.0/16"], ingress={"enabled": True})
    peer_ca = plane.call("GET", secret)["data"]
    helm("upgrade", image="localhost/chasqui:2", replicas=4, extraVolumes=[{"name": "s3", "secret": {"secretName": "s3"}}],
         extraVolumeMounts=[{"name": "s3", "mountPath": "/s3"}])
    for setting in ("initialNodes", "shards", "nodesPerProcess"):
        assert "updates to statefulset spec" in helm("upgrade", fails=True, cluster={setting: 5})
    run("helm", "uninstall", "chat", "--namespace", NAMESPACE)
    helm("install")
    assert plane.call("GET", secret)["data"] == peer_ca


@slow_scenario
def kubernetes_machines(_: str) -> None:
    plane = install("aaa")
    first, second, third = map(plane.wait_for_machine, range(3))
    assert len({first, second, third}) == 3
    plane.cordon(first)
    plane.delete_pod(0)
    plane.expect_unschedulable(0, "anti-affinity")
    plane.cordon(first, False)
    assert plane.wait_for_machine(0) == first

    # A trial runs all pods on one machine.
    helm("upgrade", replicas=0)
    for ordinal in range(3):
        plane.delete_pod(ordinal)
    plane.cordon(second)
    plane.cordon(third)
    helm("upgrade", spread={"machines": "ScheduleAnyway"})
    assert [plane.wait_for_machine(ordinal) for ordinal in range(3)] == [first] * 3


@slow_scenario
def kubernetes_zones(_: str) -> None:
    plane = install("aabbc", spread={"zones": "DoNotSchedule"})
    placed = [plane.wait_for_machine(ordinal) for ordinal in range(3)]
    assert sorted(machine[0] for machine in placed) == ["a", "b", "c"]
    ordinal = placed.index("c4")
    plane.cordon("c4")
    plane.delete_pod(ordinal)
    plane.expect_unschedulable(ordinal, "topology spread")
    plane.cordon("c4", False)
    assert plane.wait_for_machine(ordinal) == "c4"


@slow_scenario
def kubernetes_upgrades(_: str) -> None:
    plane = install("abc")
    for ordinal in (0, 1):
        plane.set_ready(ordinal, False)
        assert f"chat-chasqui-{ordinal} is not ready" in helm("upgrade", fails=True, image="localhost/chasqui:2")
        plane.set_ready(ordinal)
    # A pod that is stopping can still be marked as ready, and its successor has no status at first.
    machine = plane.wait_for_machine(0)
    plane.cordon(machine)
    plane.call("DELETE", pod_path(0))
    assert "chat-chasqui-0 is not ready" in helm("upgrade", fails=True, image="localhost/chasqui:2")
    plane.delete_pod(0)
    assert "chat-chasqui-0 is not ready" in helm("upgrade", fails=True, image="localhost/chasqui:2")
    assert plane.call("GET", STATEFUL_SET)["metadata"]["generation"] == 1
    plane.cordon(machine, False)
    plane.set_ready(0)

    # Correcting a broken image needs no override, because Kubernetes replaces the broken pod first.
    helm("upgrade", image="localhost/chasqui:broken")
    plane.finish_replacement(2, is_ready=False)
    helm("upgrade", image="localhost/chasqui:2")
    for ordinal in (2, 1, 0):
        plane.finish_replacement(ordinal)

    plane.set_ready(0, False)
    assert "allowUnreadyUpgrade is set" in helm("upgrade", image="localhost/chasqui:3", allowUnreadyUpgrade=True)
    plane.finish_replacement(2)
    helm("upgrade", replicas=0)  # A cluster that has lost nodes can be stopped.


@slow_scenario
def kubernetes_evictions(_: str) -> None:
    """With OnDelete, the disruption budget stops a roll-out during which another node fails."""
    plane = install("abc")
    plane.set_ready(0, False)
    helm("upgrade", image="localhost/chasqui:2", updateStrategy="OnDelete")
    assert plane.stopping_pods() == []
    plane.set_ready(0)
    wait_for("the first eviction", lambda: plane.evict(2))
    plane.set_ready(0, False)
    plane.finish_replacement(2)
    assert plane.call("GET", pod_path(2))["spec"]["containers"][0]["image"] == "localhost/chasqui:2"
    budget = f"apis/policy/v1/namespaces/{NAMESPACE}/poddisruptionbudgets/chat-chasqui"
    wait_for("the budget", lambda: plane.call("GET", budget)["status"]["currentHealthy"] == 2)
    assert not plane.evict(1)
    plane.set_ready(0)
    wait_for("the second eviction", lambda: plane.evict(1))
    plane.finish_replacement(1)
    helm("upgrade", image="localhost/chasqui:2")
    plane.finish_replacement(0)


@slow_scenario
def kubernetes_maintenance(_: str) -> None:
    """Checks what recovery_scenarios.py and the manual assume about the StatefulSet controller."""
    plane = install("abc")

    def replace(*ordinals: int) -> list[int]:
        """Deletes these pods, and returns all pods that are then in maintenance."""
        for ordinal in ordinals:
            plane.delete_pod(ordinal)
        for ordinal in ordinals:
            plane.set_ready(ordinal, False)
        assert plane.stopping_pods() == []
        return [ordinal for ordinal in range(3) if "is in maintenance" in str(plane.call("GET", pod_path(ordinal))["spec"])]

    # Setting the value by mistake and unsetting it restarts nothing.
    for is_set in (True, False):
        helm("upgrade", maintenance=is_set)
        assert plane.stopping_pods() == []

    # One pod enters and leaves maintenance while the others serve.
    plane.set_ready(0, False)
    helm("upgrade", maintenance=True)
    assert plane.stopping_pods() == [] and replace(0) == [0]
    assert "updateStrategy=OnDelete" in helm("upgrade", fails=True)
    helm("upgrade", updateStrategy="OnDelete")
    assert plane.stopping_pods() == [] and replace(0) == []
    plane.set_ready(0)
    helm("upgrade")
    assert plane.stopping_pods() == []

    # After a restore, the rolling update stalls at the first pod, and deleting all pods completes it.
    helm("upgrade", maintenance=True)
    assert plane.stopping_pods() == [] and replace(0, 1, 2) == [0, 1, 2]
    helm("upgrade")
    plane.finish_replacement(2, is_ready=False)
    assert replace() == [0, 1]
    assert replace(0, 1, 2) == []
