"""Tests for a served cluster that is restarted with its data folder: its Pods work, and its volumes
have their files.
"""

import shutil
import stat
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from k8sedu.kube.apiserver.handling.requests import Place
from k8sedu.kube.sim.serving.etcd_persistence import PersistentStore
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.serving.volume_persistence import VolumeFileError
from k8sedu.kube.sim.settings import Settings

QUICK = Settings(nodes=1, etcd_members=0, requests_per_s=0, system_objects=True)
DB = """
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: db}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: db, labels: {app: db}}
spec:
  nodeSelector: {kubernetes.io/hostname: extra}
  containers:
  - name: db
    image: nginx
    readinessProbe: {httpGet: {path: /, port: 80}, periodSeconds: 1}
    volumeMounts:
    - {name: data, mountPath: /data}
    - {name: host, mountPath: /host}
    - {name: scratch, mountPath: /scratch}
    - {name: memory, mountPath: /memory}
  volumes:
  - {name: data, persistentVolumeClaim: {claimName: db}}
  - {name: host, hostPath: {path: /srv/db}}
  - {name: scratch, emptyDir: {}}
  - {name: memory, emptyDir: {medium: Memory}}
"""
WRITE = (
    "for d in data host scratch memory tmp; do echo kept in $d >/$d/note; done;"
    " chmod 640 /data/note; chown 7:9 /data/note; date >/data/date"
)


@contextmanager
def serving(data: Path) -> Iterator[ServedCluster]:
    """Serve a cluster with a data folder."""
    store = PersistentStore(data)
    try:
        with ServedCluster(QUICK, store=store) as served:
            served.live.files["db.yaml"] = DB
            yield served
    finally:
        store.stop()


def run(served: ServedCluster, pod: str, script: str) -> str:
    """Return the output of a script in a Pod."""
    place = Place(served.live.cluster.catalog.of_kind("v1", "Pod"), "default", pod)
    output = served.run(place, "", ["sh", "-c", script])
    return "".join(piece.text for piece in output.pieces if not piece.is_error).strip()


def field(served: ServedCluster, which: str, path: str) -> str:
    """Return a field of an object."""
    return "".join(served.do(f"get {which} -o jsonpath={{{path}}}").lines)


@pytest.fixture(scope="module")
def crashed(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, str, str]:
    """Return a copy of a data folder from the moment after a command has returned, which is what
    `kill -9` leaves. Also return the address of the Pod, and the date that it has written.
    """
    folder = tmp_path_factory.mktemp("volumes")
    with serving(folder / "data") as served:
        served.do("join extra")
        served.do("apply -f db.yaml")
        served.do("expose pod db --port=80")
        served.do("run client --image=busybox --restart=Never -- sleep 9999")
        served.skip(20)
        address = field(served, "pod db", ".status.podIP")
        with served.changed:
            date = run(served, "db", f"{WRITE}; cat /data/date")
            shutil.copytree(folder / "data", folder / "copy", ignore=shutil.ignore_patterns("lock"))
    return folder / "copy", address, date


@pytest.fixture
def data(crashed: tuple[Path, str, str], tmp_path: Path) -> Path:
    """Return a data folder that a test may change."""
    return shutil.copytree(crashed[0], tmp_path / "data")


def test_pods_work_after_a_restart(crashed: tuple[Path, str, str], data: Path) -> None:
    """Commands, logs, probes and Services work as soon as the port is open, also on a node that had
    joined. The container has restarted once, at the same address.
    """
    with serving(data) as served:
        assert "Welcome to nginx" in run(served, "client", "wget -qO- db")
        assert any("GET / " in line for line in served.do("logs db").lines)
        assert served.do("get pod db").lines[1].split()[:4] == ["db", "1/1", "Running", "1"]
        assert field(served, "pod db", ".status.podIP") == crashed[1]


def test_what_was_on_a_disk_is_kept(crashed: tuple[Path, str, str], data: Path) -> None:
    """Files in memory and in the container itself are lost; modes and dates stay as they were."""
    with serving(data) as served:
        notes = run(served, "db", "for d in data host scratch memory tmp; do cat /$d/note; done")
        assert notes.splitlines() == ["kept in data", "kept in host", "kept in scratch"]
        assert run(served, "db", "ls -l /data/note").startswith("-rw-r-----")
        assert run(served, "db", "stat -c %u:%g /data/note").strip() == "7:9"
        assert run(served, "db", "cat /data/date") == crashed[2]


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no permission bits")
def test_only_the_owner_reads_the_volumes(crashed: tuple[Path, str, str]) -> None:
    """A volume may contain a copy of a Secret."""
    folder = crashed[0] / "volumes"
    modes = [stat.S_IMODE(path.stat().st_mode) for path in (folder, *folder.iterdir())]
    assert modes == [0o700, 0o600, 0o600, 0o600]


def test_a_deleted_volume_takes_its_files_along(data: Path) -> None:
    """A new claim with the same name is empty, and the data folder no longer has the text."""
    with serving(data) as served:
        served.do("delete -f db.yaml")
        served.skip(60)
        texts = "".join(path.read_text() for path in (data / "volumes").iterdir())
        assert ["kept in data" in texts, "kept in host" in texts] == [False, True]
        served.do("apply -f db.yaml")
        served.skip(20)
        assert run(served, "db", "ls /data; echo end") == "end"


def test_a_retained_volume_keeps_its_files_without_a_claim(data: Path) -> None:
    """After a restart, a new claim binds the volume and finds them."""
    with serving(data) as served:
        volume = field(served, "pvc db", ".spec.volumeName")
        served.do(
            f"""patch pv {volume} -p '{{"spec":{{"persistentVolumeReclaimPolicy":"Retain"}}}}'"""
        )
        served.do("delete -f db.yaml")
        served.skip(60)
    with serving(data) as served:
        served.do(f"""patch pv {volume} -p '{{"spec":{{"claimRef":null}}}}'""")
        served.skip(2)
        served.do("apply -f db.yaml")
        served.skip(20)
        assert run(served, "db", "cat /data/note") == "kept in data"


def test_a_damaged_volume_is_reported_and_left_alone(data: Path) -> None:
    """The server does not start with an empty volume in its place."""
    path = next((data / "volumes").iterdir())
    path.write_text('{"scope": "cl')
    with pytest.raises(VolumeFileError, match=f"{path.name} is damaged"), serving(data):
        pass
    assert path.read_text() == '{"scope": "cl'
