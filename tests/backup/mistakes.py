#!/usr/bin/env python3
"""An operator's mistakes with copied configurations and data directories must lose nothing, and must name their cause."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import tempfile

from pyharness.addresses import free_host
from pyharness.backup_site import BackupSite, backup_site, objects
from pyharness.deployment import PASSWORD
from pyharness.object_store import minio
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


def identity(site, node=1):
    return wait_for(f"node {node} has an identity", lambda: site.admin(node, "cluster").get("identity"))


def warnings(site, node=1):
    return " ".join(warning["message"] for warning in site.admin(node, "cluster").get("warnings", []))


def wait_for_warning(site, text, *nodes):
    for node in nodes or site.nodes:
        wait_for(f"node {node} warns: {text}", lambda: text in warnings(site, node))


def copy_directory(source, target):
    shutil.copytree(source, target, ignore=shutil.ignore_patterns("admin.sock"))


def second_site(site):
    """Returns a deployment on other addresses, with the same configuration."""
    (site.root / "second").mkdir()
    second = BackupSite(site.programs, site.root / "second", site.founders, site.shards, **site.limits)
    second.extra_config = site.extra_config
    return second


def backed_up_cluster(site):
    site.founders = 3
    site.archive_continuously()
    site.start_with_users()
    site.send("ana", "team", "before")
    site.wait_for_archive()


def restore_beside(site, name):
    """Restores all three nodes with their unchanged configuration into NAME-1 to NAME-3."""
    site.backup("restore", "--config", site.write_config(1), "--data-dir", *(f"{name}-{node}" for node in site.nodes))


def use_restored(site, *nodes):
    for node in nodes:
        shutil.rmtree(site.data(node))
        os.rename(f"new-{node}", site.data(node))


def replace(site, node):
    site.start(node)
    wait_for("the new disk is noticed", lambda: "has a new disk" in site.cluster(1, "status").stdout)
    site.cluster(1, "replace", node)
    wait_for("the node has caught up", lambda: site.is_ready(node) and site.has_three_replicas(node))


@contextlib.contextmanager
def bucket(site):
    """Files go directly to the bucket, and an object that no message needs is deleted within seconds."""
    with minio(site) as s3:
        site.limits["file_sweep_ms"] = 1_000
        site.extra_config += f'[media]\nobject_store = "{s3}/media"\nobject_store_keys = "{site.root}/s3.keys"\n'
        site.extra_config += "direct_transfers = true\nkeep_local_h = 0\nkeep_objects_h = 0\n"
        yield


def stored_objects():
    walked = os.walk("s3/media")
    return {folder for folder, _, files in walked if "xl.meta" in files and "/owner/" not in folder and "/staging/" not in folder}


def send_to_bucket(site, name):
    before = stored_objects()
    site.send_file(name)
    wait_for(f"{name} is only in the bucket", lambda: stored_objects() - before and not any(map(site.attachments, site.servers)))


@scenario
def restored_one_by_one(site):
    backed_up_cluster(site)
    site.destroy()
    for node in site.nodes:
        restore_beside(site, f"on{node}")
        os.rename(f"on{node}-{node}", site.data(node))
    site.start(*site.nodes)
    wait_for_warning(site, "restored separately")
    assert "--parallel" in warnings(site) and not any(map(site.is_ready, site.nodes))
    site.restore_in_parallel(nodes=3)  # The failed attempt has left no history that needs --history.
    assert site.read("beto") == ["before"]


@scenario
def restore_beside_a_survivor(site):
    backed_up_cluster(site)
    original = identity(site)
    site.stop(1, 2, how=signal.SIGKILL)
    restore_beside(site, "new")
    use_restored(site, 1, 2)
    site.start(1, 2)
    wait_for_warning(site, "was restored without node 3")
    assert identity(site, 3) == original != identity(site, 1)
    site.cluster(1, "replace", 3, code=1)
    site.stop(3)
    shutil.rmtree(site.data(3))
    site.start(3)
    site.wait_until_ready(*site.nodes)
    assert identity(site, 3) == identity(site, 1)
    site.send("ana", "team", "after")
    assert site.read("beto") == ["before", "after"]


@scenario
def restore_beside_a_recovered_node(site):
    """The recovered node has declared nodes 1 and 2 lost, but must not halt the restored ones with those numbers."""
    backed_up_cluster(site)
    site.stop(*site.nodes)
    restore_beside(site, "new")
    site.cluster(3, "recover", "--config", site.write_config(3), "--lost-nodes-are-stopped")
    use_restored(site, 1, 2)
    site.start(*site.nodes)
    wait_for_warning(site, "in different clusters", 1, 2)
    assert "chasqui cluster invite" in site.cluster(3, "status").stderr
    assert site.read("beto") == ["before"]


@scenario
def two_emptied_nodes(site):
    site.founders = 3
    site.start_with_users()
    identity(site, 3)
    site.stop(*site.nodes)
    for node in (1, 2):
        shutil.rmtree(site.data(node))
    site.start(1, 2)
    wait_for("the empty nodes have elected leaders", lambda: site.admin(1, "cluster").get("without_leader") == 0)
    advised = site.cluster(1, "status").stderr
    assert "has started empty" in advised and "replace" not in advised
    site.start(3)
    wait_for("they stop serving", lambda: all(site.admin(node, "cluster")["without_leader"] == site.shards for node in (1, 2)))
    assert "cluster recover" in site.cluster(3, "status").stderr
    wait_for("a dry run admits that", lambda: "no majority" in site.cluster(3, "replace", 1, "--dry-run", code=None).stderr)
    site.stop(*site.nodes)
    assert "has started empty" in site.cluster(1, "advise", "--config", site.write_config(1)).stdout
    assert "recovers none" in site.cluster(1, "recover", "--config", site.write_config(1), "--dry-run").stderr
    both = ("--config", site.write_config(1), "--data-dir", site.data(1), "--config", site.write_config(3))
    assert "leave it out" in site.cluster(3, "recover", "--dry-run", *both, code=1).stderr


@scenario
def two_emptied_nodes_with_a_backup(site):
    """The backup shows that the cluster is not new, even before the survivor returns."""
    backed_up_cluster(site)
    site.stop(*site.nodes)
    for node in (1, 2):
        shutil.rmtree(site.data(node))
    site.start(1, 2)
    wait_for("the empty nodes have elected leaders", lambda: site.admin(1, "cluster").get("without_leader") == 0)
    wait_for_warning(site, "has started empty", 1, 2)
    refused = site.cli("dora", "--timeout", 2, "register", "dora", *PASSWORD, node=1, code=3)
    assert "waiting for its operator" in refused.stderr
    assert "logged out" not in site.cli("ana", "--timeout", 2, "inbox", node=2, code=3).stderr


@scenario
def emptied_server(site):
    """At another address, the server is not recognized as the emptied one, so it only warns."""
    site.archive_continuously()
    site.start_with_users()
    site.wait_for_archive()
    assert "started empty" not in warnings(site)
    site.destroy()
    site.host = free_host()
    site.start_all()
    wait_for_warning(site, "has started empty as a new standalone server")
    assert "chasqui cluster advise" in site.cluster(1, "status").stderr
    site.stop(1)
    assert "has started empty" in site.cluster(1, "advise", "--config", site.write_config(1)).stdout
    site.start_all()
    assert "started empty" in warnings(site)
    (site.data(1) / "STARTED_EMPTY").unlink()
    assert "started empty" not in warnings(site)


@scenario
def only_one_node_is_restored(site):
    """The two empty nodes are a majority, and must overwrite neither the restored node nor the backup."""
    backed_up_cluster(site)
    site.destroy()
    restore_beside(site, "new")
    os.rename("new-1", site.data(1))
    site.start(*site.nodes)
    wait_for_warning(site, "has started empty, but its cluster was restored", 2, 3)
    site.stop(2, 3)
    use_restored(site, 2, 3)
    site.start(2, 3)
    site.wait_until_ready(*site.nodes)
    assert site.read("beto") == ["before"]


@scenario
def copied_configuration(site):
    site.founders = 3
    site.archive_continuously()
    with bucket(site), second_site(site) as test:
        site.start_with_users()
        send_to_bucket(site, "photo.bin")
        site.wait_until_healthy()
        site.stop(*site.nodes)
        written, stored = {path: path.stat().st_mtime_ns for path in objects("**/*")}, stored_objects()

        check = ("chasquid", "--check-config", "--config", test.write_config(1), "--data-dir", test.data(1))
        assert "cannot use the destination" in test.run(*check).stderr
        test.start_with_users()
        test.send_file("test.bin")
        wait_for_warning(test, "backup destination: it belongs to another cluster with the same cluster.id")
        wait_for_warning(test, "writes and deletes nothing")
        assert test.intact_files() == ["test.bin"] and "another cluster" in test.run(*check, code=2).stderr
        test.run("chasqui", "backup", "create", "--data-dir", test.data(1), "--new-archive", code=1)
        test.stop(*test.nodes)
        assert "another cluster" in test.cluster(1, "recover", "--config", test.write_config(1), "--dry-run", code=1).stderr
        assert (written, stored) == ({path: path.stat().st_mtime_ns for path in objects("**/*")}, stored_objects())
        site.start_all()
        assert site.intact_files() == ["photo.bin"]


@scenario
def cloned_server(site):
    site.archive_continuously()
    with bucket(site), second_site(site) as clone:
        site.start_with_users()
        site.wait_until_healthy()
        site.stop(1)
        copy_directory(site.data(1), clone.data(1))
        site.start_all()
        send_to_bucket(site, "later.bin")
        site.wait_until_healthy()
        streams, stored = set(pathlib.Path("backups").glob("*/archive/*")), stored_objects()
        clone.start(1)
        wait_for_warning(clone, "This node does not serve")
        clone.cluster(1, "accept-data-loss")
        clone.cli("dora", "register", "dora", *PASSWORD)
        wait_for_warning(clone, "a copy of this data directory uses it")
        wait_for_warning(clone, "cannot use the backup destination")
        site.stop(1)
        clone.restart(1)
        wait_for_warning(clone, "a copy of this data directory uses it")
        wait_for_warning(clone, "has entries that this server lacks")
        assert (streams, stored) == (set(pathlib.Path("backups").glob("*/archive/*")), stored_objects())
        site.start_all()
        site.wait_until_healthy()
        assert site.intact_files() == ["later.bin"] and not warnings(site)


@scenario
def cloned_node(site):
    site.founders = 3
    site.start_with_users()
    site.stop(3)
    copy_directory(site.data(3), site.data(4))
    site.start(3)
    wait_for("node 3 is back", lambda: all(site.has_three_replicas(node) for node in site.nodes))
    clone = site.servers[4] = site.server(4)
    clone.config = site.config(3) + f'listen_peers = "{site.peer_address(4)}"\n'
    clone.launch()
    assert clone.process.wait(60) == 74 and "node 3 runs twice" in site.log(4)
    wait_for("a peer names the cause", lambda: "node 3 runs twice" in site.log(1) + site.log(2))
    site.stop(2)
    site.send("ana", "team", "with the original")
    assert site.read("beto") == ["with the original"]


@scenario
def swapped_directories(site):
    def swap():
        for source, target in ((1, 9), (2, 1), (9, 2)):
            os.rename(site.data(source), site.data(target))

    site.founders = 3
    site.start_with_users()
    site.send("ana", "team", "before")
    before = identity(site, 3)
    site.stop(1, 2)
    swap()
    assert "directory of node 2" in site.cluster(1, "advise", "--config", site.write_config(1)).stdout
    for cause in ("this is the data directory of node 2", "the data directory of another node"):
        site.start(1, 2)
        assert [site.servers[node].process.wait(60) for node in (1, 2)] == [1, 1] and cause in site.log(1)
        for node in (1, 2):  # Now they are like the directories of a release without identities.
            (site.data(node) / "IDENTITY").unlink(missing_ok=True)
    swap()
    site.start(1, 2)
    site.wait_until_ready(1, 2)
    assert site.read("beto") == ["before"] and identity(site, 1) == identity(site, 2) == before


@scenario
def node_returned_to_a_snapshot(site):
    site.founders = 3
    site.start_with_users()
    site.stop(3)
    copy_directory(site.data(3), "snapshot")
    site.start(3)
    site.wait_until_ready(3)
    site.stop(2)
    site.send("ana", "team", "only on nodes 1 and 3")
    remembered = set()

    def has_noted_progress():  # A peer learns of a node's writes within seconds.
        site.send("ana", "ana", "traffic")
        remembered.update(path.read_bytes() for path in site.data(1).glob("GENERATIONS"))
        return len(remembered) > 3

    wait_for("node 1 knows that node 3 has written more", has_noted_progress)
    site.stop(3)
    shutil.rmtree(site.data(3))
    os.rename("snapshot", site.data(3))
    site.start(3, 2)
    assert site.servers[3].process.wait(60) == 74 and "old copy" in site.log(3)
    shutil.rmtree(site.data(3))
    replace(site, 3)
    assert site.read("beto") == ["only on nodes 1 and 3"] and identity(site, 3) == identity(site, 1)


@scenario
def bucket_through_restore_and_recovery(site):
    """A restore with the same cluster.id has its own objects. A new disk and a recovery then keep those."""
    site.founders = 3
    site.archive_continuously()
    with bucket(site):
        site.start_with_users()
        send_to_bucket(site, "first.bin")
        site.wait_for_archive()
        site.destroy()
        original = stored_objects()
        restore_beside(site, "data")
        site.start_all()
        send_to_bucket(site, "second.bin")
        restored = identity(site)
        assert all(restored in name for name in stored_objects() - original)

        site.stop(3)
        shutil.rmtree(site.data(3))
        replace(site, 3)
        site.cli("beto", "save", "team", site.objects("beto", "history", "team")[-1]["seq"], "-o", tempfile.mkdtemp(dir="."), node=3)
        site.wait_for_archive()
        assert len(site.backup("list")["histories"]) == 2
        site.stop(*site.nodes)
        site.cluster(1, "recover", "--config", site.write_config(1), "--lost-nodes-are-stopped")
        site.start(1)
        site.wait_until_ready(1)
        send_to_bucket(site, "third.bin")
        assert identity(site) != restored and site.intact_files() == ["first.bin", "second.bin", "third.bin"]
        assert original < stored_objects() and all(restored in name for name in stored_objects() - original)


@scenario
def backup_inside_the_data_directory(site):
    (site.data(1) / "backups").mkdir(parents=True)
    os.symlink(site.data(1) / "backups", "backups")
    site.extra_config = '[backup]\ndestination = "backups"\n'
    site.start_all()
    check = site.run("chasquid", "--check-config", "--config", site.write_config(1), "--data-dir", site.data(1))
    for output in (warnings(site), check.stderr, json.dumps(site.backup("create"))):
        assert "is inside the data directory" in output
    beside = site.run("chasqui", "backup", "create", "--data-dir", site.data(1), "--to", f"{site.data(1)}-backups")
    assert "inside" not in beside.stderr


if __name__ == "__main__":
    main(backup_site)
