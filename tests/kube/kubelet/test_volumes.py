"""Tests for volumes: written data exists as long as its volume."""

from typing import Any

import pytest

from k8sedu.kube import kubelet
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.kubelet.volumes import Files, ReadOnlyError, Site

SOURCES: dict[str, dict[str, Any]] = {
    "container": {},
    "pod": {"emptyDir": {}},
    "memory": {"emptyDir": {"medium": "Memory"}},
    "node": {"hostPath": {"path": "/srv"}},
    "claim": {"persistentVolumeClaim": {"claimName": "db"}},
}


def site(source: str, *, uid: str = "1", node: str = "node-1", run: int = 0) -> Site:
    """Return a container that has one volume at /data, or none."""
    mounts = [{"name": "v", "mountPath": "/data"}] if SOURCES[source] else []
    volumes = [{"name": "v", **SOURCES[source]}] if SOURCES[source] else []
    spec = {
        "nodeName": node,
        "volumes": volumes,
        "containers": [{"name": "app", "volumeMounts": mounts}],
    }
    pod = Pod.of({"metadata": {"name": "web", "uid": uid}, "spec": spec})
    return Site(pod, pod.spec.containers[0], f"{uid}-{run}")


@pytest.mark.parametrize(
    ("source", "survives"),
    [
        ("container", [False, False, False, False]),
        ("memory", [True, False, False, False]),
        ("pod", [True, True, False, False]),
        ("node", [True, True, True, False]),
        ("claim", [True, True, True, True]),
    ],
)
def test_what_is_written_stays_as_long_as_its_volume(source: str, survives: list[bool]) -> None:
    """The data of each kind of volume is checked after a restart of the container, a restart of the
    node, in a different Pod on the same node, and on a different node.
    """
    files = Files()
    files.write(site(source), "/data/x", "1")
    found = [files.read(site(source, run=1), "/data/x")]
    files.lose_power({"1"})
    found.append(files.read(site(source, run=2), "/data/x"))
    files.drop("pod", "1")
    found += [
        files.read(site(source, uid=uid, node=node), "/data/x")
        for uid, node in (("2", "node-1"), ("3", "node-2"))
    ]
    assert [text is not None for text in found] == survives


def test_objects_are_read_only() -> None:
    """A ConfigMap is a read-only folder with a file for each key; changes appear without a
    restart.
    """
    volume = {"name": "v", "configMap": {"name": "settings"}}
    container = {"name": "app", "volumeMounts": [{"name": "v", "mountPath": "/etc/app"}]}
    pod = Pod.of(
        {
            "metadata": {"name": "web", "uid": "1"},
            "spec": {"volumes": [volume], "containers": [container]},
        }
    )
    app, files = Site(pod, pod.spec.containers[0], "1"), Files()
    seen = []
    for color in ("red", "blue"):
        files.fill("ConfigMap", "settings", {"color": color})
        seen.append(files.read(app, "/etc/app/color"))
    assert seen == ["red", "blue"]
    with pytest.raises(ReadOnlyError, match="app writes /etc/app/color"):
        files.write(app, "/etc/app/color", "green")


NODE = """
{apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {color: blue}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {
  volumes: [{name: a, emptyDir: {}}, {name: b, hostPath: {path: /srv}}, {name: c, persistentVolumeClaim: {claimName: db}}],
  containers: [{name: app, image: "app:1", env: [{name: COLOR, valueFrom: {configMapKeyRef: {name: shop, key: color}}}],
    volumeMounts: [{name: a, mountPath: /pod}, {name: b, mountPath: /node}, {name: c, mountPath: /claim}]}]}}
"""


def _printed(manifest: str, *lines: str) -> list[str]:
    trace = kubelet.simulate(manifest, duration_s=60, faults=lines, frames=False)
    return [str(step.detail.text or step.detail.error) for step in trace.where("output")]


def test_the_same_can_be_seen_from_inside() -> None:
    """Commands in the container find the expected files after its restart, and in a different Pod
    on the same node.
    """
    places = ("tmp", "pod", "node", "claim")
    begin = [
        f'at {5 + number}s exec app sh -c "echo 1 > /{place}/x"'
        for number, place in enumerate(places)
    ]
    looks = [
        f"at {at_s + number}s exec app cat /{place}/x"
        for at_s in (20, 50)
        for number, place in enumerate(places)
    ]
    found = _printed(
        NODE, *begin, "at 10s kill app", *looks, "at 30s delete web", "at 40s create web"
    )[len(places) :]
    assert [text == "1" for text in found] == [False, True, True, True, False, False, True, True]


@pytest.mark.parametrize(
    ("command", "printed"),
    [
        (
            "env",
            "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\nHOSTNAME=web\nCOLOR=blue\nHOME=/root",
        ),
        ("hostname", "web"),
        ("ls /", "bin\nclaim\ndev\netc\nhome\nnode\npod\nproc\nroot\nsys\ntmp\nusr\nvar"),
        ("ls /pod", ""),
        ('sh -c "mkdir -p /a/b; touch /a/b/c; ls -R /a"', "/a:\nb\n/a/b:\nc"),
        ("ps", "PID   USER     TIME  COMMAND\n    1 root      0:00 app"),
        ("cat /x", "cat: can't open '/x': No such file or directory"),
        ("rm /x", "rm: can't remove '/x': No such file or directory"),
        ('sh -c "touch /a; echo b >> /a && cat /a /b; rm /a"', "b"),
        ("kill 9", "sh: can't kill pid 9: No such process"),
        ("vi /x", 'exec: "vi": executable file not found in $PATH'),
    ],
)
def test_a_container_answers_as_busybox_does(command: str, printed: str) -> None:
    """Files, variables and processes are printed as by BusyBox, and unknown commands are
    reported.
    """
    assert _printed(NODE, f"at 9s exec app {command}")[0].startswith(printed)


@pytest.mark.parametrize(("share", "starts"), [("true", 2), ("false", 1)])
def test_a_neighbour_can_be_killed_only_in_a_shared_namespace(share: str, starts: int) -> None:
    """With a shared process namespace, `ps` shows the processes of all containers, with pause as
    the first one.
    """
    pod = (
        "{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {shareProcessNamespace: %s,"
        " containers: [%s]}}"
    )
    manifest = pod % (share, "{name: app, image: app}, {name: log, image: log}")
    trace = kubelet.simulate(
        manifest, duration_s=20, faults=["at 5s exec log kill -9 7"], frames=False
    )
    assert (
        len(
            [step for step in trace.where("call", call="StartContainer") if step.actor == "web/app"]
        )
        == starts
    )


def test_a_pod_waits_for_what_it_reads() -> None:
    """Without its Secret, no container starts, and events give the reason; a container with missing
    variables is not created.
    """
    secret = (
        "volumes: [{name: v, secret: {secretName: key}}], containers: [{name: app, image: app}]"
    )
    variables = "containers: [{name: app, image: app, envFrom: [{configMapRef: {name: shop}}]}]"
    found = {}
    for spec in (secret, variables):
        trace = kubelet.simulate(
            f"{{apiVersion: v1, kind: Pod, metadata: {{name: web}}, spec: {{{spec}}}}}",
            duration_s=20,
        )
        last = trace.where("event", type="Warning")[-1].detail
        assert not trace.where("call", call="CreateContainer")
        found[trace[-1].frame.pods.web.status] = (last.reason, last.message)  # type: ignore[union-attr]  # the run has frames
    assert found == {
        "ContainerCreating": (
            "FailedMount",
            'MountVolume.SetUp failed for volume "v" : secret "key" not found',
        ),
        "CreateContainerConfigError": ("Failed", 'Error: configmap "shop" not found'),
    }
