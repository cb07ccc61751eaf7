"""Tests for a node's disk: a Pod must stay within its own limits, images are deleted before Pods,
and a restart does not free the space of a volume.
"""

import pytest

from k8sedu.kube import kubelet
from k8sedu.trace import Trace


def _pod(name: str, *, volume: str = "", limits: str = "") -> str:
    container = (
        f'{{name: {name}, image: "{name}:1", volumeMounts: [{{name: v, mountPath: /data}}],'
        f" resources: {{limits: {{{limits}}}}}}}"
    )
    spec = f"{{volumes: [{{name: v, emptyDir: {{{volume}}}}}], containers: [{container}]}}"
    return f"{{apiVersion: v1, kind: Pod, metadata: {{name: {name}}}, spec: {spec}}}\n---\n"


def _evictions(trace: Trace) -> list[tuple[float, str, str]]:
    return [
        (step.time_ms / 1_000, step.actor, step.detail.message)
        for step in trace.where("event", reason="Evicted")
    ]


@pytest.mark.parametrize(
    ("manifest", "behavior", "message"),
    [
        (
            _pod("a", volume="sizeLimit: 100Mi"),
            "a: writes 200Mi to /data",
            'Usage of EmptyDir volume "v" exceeds the limit "100Mi". ',
        ),
        (
            _pod("a", limits="ephemeral-storage: 100Mi"),
            "a: writes 200Mi",
            "Pod ephemeral local storage usage exceeds the total limit of containers 100Mi. ",
        ),
        (
            _pod("a", limits="ephemeral-storage: 100Mi").replace(
                "containers: [", "containers: [{name: free, image: b}, "
            ),
            "free: writes 200Mi",
            "Pod ephemeral local storage usage exceeds the total limit of containers 100Mi. ",
        ),
        (_pod("a", volume="medium: Memory, sizeLimit: 100Mi"), "a: writes 200Mi to /data", ""),
    ],
)
def test_whoever_writes_beyond_its_limit_has_to_go(
    manifest: str, behavior: str, message: str
) -> None:
    """A Pod above its limit is evicted, even if the node has much more space."""
    found = _evictions(
        kubelet.simulate(manifest, behavior, duration_s=30, disk="100Gi", frames=False)
    )
    assert found == ([(10, "a", message)] if message else [])


def test_a_restart_gives_back_only_what_is_in_the_container() -> None:
    """The files in an emptyDir remain and add up after restarts; those in the container's own file
    system are deleted.
    """
    own = kubelet.simulate(
        _pod("a", limits="ephemeral-storage: 1000Mi"),
        "a: writes 300Mi, exits 1 at 2s",
        duration_s=300,
        frames=False,
    )
    assert not _evictions(own)
    shared = _pod("a", volume="sizeLimit: 1000Mi")
    assert (
        len(
            _evictions(
                kubelet.simulate(
                    shared, "a: writes 300Mi to /data, exits 1 at 2s", duration_s=300, frames=False
                )
            )
        )
        == 1
    )


def test_images_go_before_pods() -> None:
    """Deleting the large unused image frees enough space for a while; a node under disk pressure
    accepts no Pods in the meantime.
    """
    manifest, behavior = (
        _pod("a") + _pod("old") + _pod("late"),
        "a: writes 50Mi/s to /data\nimage old:1: has 5Gi",
    )
    lines = ["at 5s delete old", "at 290s create late"]
    found = _evictions(
        kubelet.simulate(
            manifest, behavior, disk="20Gi", duration_s=370, faults=lines, frames=False
        )
    )
    full_s = 0.85 * 20 * 1024 / 50
    assert [(name, message.partition(".")[0]) for _, name, message in found] == [
        ("late", "The node had condition: [DiskPressure]"),
        ("a", "The node was low on resource: ephemeral-storage"),
    ]
    assert full_s <= found[1][0] < full_s + 10
