from random import Random
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from k8sedu.kube.api.objects import ConfigMap
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.controllers.garbage import GarbageCollector


@pytest.fixture
def server() -> ApiServer:
    return ApiServer(Random(1))


def own(
    server: ApiServer,
    name: str,
    *owners: ConfigMap,
    blocks: bool = True,
    namespace: str = "default",
) -> ConfigMap:
    references = [
        {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "name": owner.name,
            "uid": owner.metadata.uid,
            "blockOwnerDeletion": blocks,
        }
        for owner in owners
    ]
    meta = {"name": name, "namespace": namespace, "ownerReferences": references}
    made: ConfigMap = server.create(
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta}, now_ms=0
    )
    return made


def names(server: ApiServer) -> list[str]:
    return [found.name for found in server.list("configmaps", namespace="default").items]


def test_background(server: ApiServer) -> None:
    """The owner is deleted first, and then all its dependents."""
    root = own(server, "root")
    own(server, "leaf", own(server, "child", root))
    collector = GarbageCollector(server)
    assert collector.run(now_ms=0) == []
    server.delete("configmaps", "root", now_ms=0)
    assert names(server) == ["child", "leaf"]
    assert collector.run(now_ms=0) == [
        "delete configmaps default/child (Background)",
        "delete configmaps default/leaf (Background)",
    ]
    assert names(server) == []
    collector.check()


def test_foreground(server: ApiServer) -> None:
    """The owner is deleted after all blocking dependents, and these after their own; the other
    dependents are deleted last.
    """
    root = own(server, "root")
    own(server, "leaf", own(server, "child", root))
    own(server, "free", root, blocks=False)
    collector = GarbageCollector(server)
    collector.run(now_ms=0)
    server.delete("configmaps", "root", propagation="Foreground", now_ms=0)
    assert collector.run(now_ms=0) == [
        "delete configmaps default/child (Foreground)",
        "delete configmaps default/leaf (Background)",
        "release configmaps default/child (foregroundDeletion)",
        "release configmaps default/root (foregroundDeletion)",
        "delete configmaps default/free (Background)",
    ]
    assert names(server) == []


def test_orphan(server: ApiServer) -> None:
    """The owner is deleted, and its dependents remain without it."""
    root = own(server, "root")
    own(server, "child", root)
    collector = GarbageCollector(server)
    server.delete("configmaps", "root", propagation="Orphan", now_ms=0)
    assert collector.run(now_ms=0) == [
        "cut configmaps default/child",
        "release configmaps default/root (orphan)",
    ]
    assert server.get(ConfigMap, "child").metadata.owner_references == ()
    assert names(server) == ["child"]


def test_one_owner_is_enough(server: ApiServer) -> None:
    """An object with several owners only loses the reference to a deleted one, and is deleted with
    its last owner.
    """
    one, two = own(server, "one"), own(server, "two")
    own(server, "child", one, two)
    collector = GarbageCollector(server)
    server.delete("configmaps", "one", now_ms=0)
    assert collector.run(now_ms=0) == ["cut configmaps default/child"]
    assert [owner.name for owner in server.get(ConfigMap, "child").metadata.owner_references] == [
        "two"
    ]
    server.delete("configmaps", "two", now_ms=0)
    collector.run(now_ms=0)
    assert names(server) == []


def test_the_same_name_is_not_the_same_owner(server: ApiServer) -> None:
    """A new object with the owner's name, or an object in a different namespace, does not count as
    the owner.
    """
    root = own(server, "root")
    own(server, "child", root)
    server.delete("configmaps", "root", now_ms=0)
    own(server, "root")
    far = own(server, "far", namespace="kube-public")
    own(server, "stranger", far)
    GarbageCollector(server).run(now_ms=0)
    assert names(server) == ["root"]


def test_a_pod_with_grace_holds_its_owner(server: ApiServer) -> None:
    """In foreground deletion, an owner exists until its Pods have terminated."""
    root = own(server, "root")
    owner = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "name": "root",
        "uid": root.metadata.uid,
        "blockOwnerDeletion": True,
    }
    spec = {"containers": [{"name": "c", "image": "i"}]}
    server.create(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "web", "ownerReferences": [owner]},
            "spec": spec,
        },
        now_ms=0,
    )
    server.bind("web", "n1", now_ms=0)
    collector = GarbageCollector(server)
    server.delete("configmaps", "root", propagation="Foreground", now_ms=0)
    assert collector.run(now_ms=0) == ["delete pods default/web (Background)"]
    assert names(server) == ["root"]
    server.delete("pods", "web", grace_period_s=0, now_ms=30_000)
    assert collector.run(now_ms=30_000) == ["release configmaps default/root (foregroundDeletion)"]


graphs = st.lists(st.sets(st.integers(0, 6), max_size=2), min_size=1, max_size=7)


@given(
    graphs,
    st.lists(
        st.tuples(st.integers(0, 6), st.sampled_from(["Background", "Foreground", "Orphan"])),
        max_size=4,
    ),
    st.booleans(),
)
@settings(max_examples=40)
def test_who_is_left(graph: list[set[int]], deletions: list[tuple[int, Any]], eager: bool) -> None:
    """For any ownership and order of deletion, finally no object remains whose last owner was
    deleted, and nothing waits.
    """
    server = ApiServer(Random(2))
    collector = GarbageCollector(server)
    made: list[ConfigMap] = []
    for place, owners in enumerate(graph):
        made.append(
            own(server, f"o{place}", *(made[owner] for owner in sorted(owners) if owner < place))
        )
    for place, policy in deletions:
        if f"o{place}" in names(server):
            server.delete("configmaps", f"o{place}", propagation=policy, now_ms=0)
        if eager:
            collector.run(now_ms=0)
            collector.check()
    collector.run(now_ms=0)
    collector.check()
    left = {found.metadata.uid: found for found in server.list(ConfigMap).items}
    for found in left.values():
        assert not found.metadata.deletion_timestamp
        assert all(owner.uid in left for owner in found.metadata.owner_references)
    assert len(collector.queue) == 0
    server.check()


def test_a_child_is_heard_of_before_its_owner(server: ApiServer) -> None:
    """Each kind has its own watch, so a dependent may appear before its owner. The controller then
    looks up the owner, and keeps the dependent.
    """
    root = own(server, "root")
    child = own(server, "child", root)
    collector = GarbageCollector(server)
    collector.run(now_ms=0)
    del collector.known[root.metadata.uid]
    collector.queue.add(child.metadata.uid)
    assert collector.run(now_ms=0) == []
    server.delete("configmaps", "root", now_ms=0)
    collector.queue.add(child.metadata.uid)
    assert collector.run(now_ms=0) == ["delete configmaps default/child (Background)"]
