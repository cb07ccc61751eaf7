import gc
from random import Random
from typing import Any

import pytest

from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.apiserver.watching import INITIAL_EVENTS_END, Link, Watch


def config_map(name: str, app: str = "web") -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": name, "labels": {"app": app}},
    }


@pytest.fixture
def server() -> ApiServer:
    return ApiServer(Random(1))


def told(watch: Watch) -> list[tuple[str, str]]:
    return [(event.type, event.object.name) for event in watch.receive()]


def test_from_a_list_on(server: ApiServer) -> None:
    """A watch from a list's version receives all later events, and no others."""
    server.create(config_map("a"), now_ms=0)
    listing = server.list("configmaps")
    server.create(config_map("b"), now_ms=0)
    watch = server.watch("configmaps", resource_version=listing.resource_version)
    server.delete("configmaps", "a", now_ms=0)
    events = watch.receive()
    assert [(event.type, event.object.name) for event in events] == [
        ("ADDED", "b"),
        ("DELETED", "a"),
    ]
    assert events[1].object.metadata.resource_version == server.resource_version
    assert watch.receive() == []


def test_without_a_version(server: ApiServer) -> None:
    """Without a version, existing objects are sent first as added; a bookmark marks their end if
    requested.
    """
    server.create(config_map("a"), now_ms=0)
    for options in (
        {},
        {"resource_version": "0"},
        {"send_initial_events": True, "resource_version": "1"},
    ):
        watch = server.watch("configmaps", **options)  # type: ignore[arg-type]  # a table of options
        assert told(watch) == [("ADDED", "a")]
    watch = server.watch("configmaps", send_initial_events=True, allow_bookmarks=True)
    server.create(config_map("b"), now_ms=0)
    events = watch.receive()
    assert [event.type for event in events] == ["ADDED", "BOOKMARK", "ADDED"]
    assert events[1].object.metadata.annotations == {INITIAL_EVENTS_END: "true"}


@pytest.mark.parametrize("kind", ["DELETE", "PUT"])
def test_exactly_where_it_was_compacted(server: ApiServer, kind: str) -> None:
    """For a change at the compacted revision, the previous state is unknown: the watch ends with
    500 instead of silently skipping it.
    """
    before = server.create(config_map("a"), now_ms=0).metadata.resource_version
    if kind == "DELETE":
        server.delete("configmaps", "a", now_ms=0)
    else:
        server.update(config_map("a", "db"))
    server.compact()
    watch = server.watch("configmaps", resource_version=before)
    (event,) = watch.receive()
    assert (event.type, event.object["code"], event.object["reason"]) == (
        "ERROR",
        500,
        "InternalError",
    )
    assert event.object["message"] == (
        "Internal error occurred: etcd event received with PrevKv=nil "
        f'(key="/registry/configmaps/default/a", modRevision={server.resource_version},'
        f" type={kind})"
    )
    assert not watch.is_open


def test_leaving_a_selection(server: ApiServer) -> None:
    """In a watch with a label selector, an object that loses the label is deleted, and one that
    gets it is added.
    """
    made = server.create(config_map("a"), now_ms=0)
    watch = server.watch(
        "configmaps", resource_version=server.resource_version, label_selector="app=web"
    )
    for app in ("db", "cache", "web"):
        server.patch("configmaps", "a", {"metadata": {"labels": {"app": app}}})
    events = watch.receive()
    assert [(event.type, event.object.labels["app"]) for event in events] == [
        ("DELETED", "web"),
        ("ADDED", "web"),
    ]
    assert events[0].object.metadata.uid == made.metadata.uid


def test_one_namespace(server: ApiServer) -> None:
    """A watch of a namespace only receives events from that namespace; a watch of nodes needs no
    namespace.
    """
    watch = server.watch(
        "configmaps", namespace="kube-public", resource_version=server.resource_version
    )
    nodes = server.watch("nodes", namespace="ignored", resource_version=server.resource_version)
    server.create(config_map("a"), now_ms=0)
    server.create(config_map("b"), namespace="kube-public", now_ms=0)
    server.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}}, now_ms=0)
    assert (told(watch), told(nodes)) == ([("ADDED", "b")], [("ADDED", "n1")])


def test_too_old(server: ApiServer) -> None:
    """A watch from a compacted revision receives 410 Expired as an event, when it starts or when it
    reconnects too late.
    """
    old = server.resource_version
    late = server.watch("configmaps", resource_version=old)
    server.create(config_map("a"), now_ms=0)
    server.create(config_map("b"), now_ms=0)
    assert [event.type for event in late.receive()] == ["ADDED", "ADDED"]
    server.compact()
    for watch in (
        server.watch("configmaps", resource_version=old),
        server.watch("pods", resource_version="1"),
    ):
        (event,) = watch.receive()
        assert (event.type, event.object["code"], event.object["reason"]) == (
            "ERROR",
            410,
            "Expired",
        )
        assert not watch.is_open
    server.create(config_map("c"), now_ms=0)
    assert told(late) == [("ADDED", "c")]


def test_a_version_of_the_future(server: ApiServer) -> None:
    """A version that the store has not reached yet is also reported as an error event."""
    (event,) = server.watch("configmaps", resource_version="999").receive()
    assert (event.object["code"], event.object["reason"]) == (504, "Timeout")


def test_bookmarks(server: ApiServer) -> None:
    """A bookmark comes after all earlier events, only if requested, and contains a version to
    continue from.
    """
    quiet = server.watch("nodes", resource_version=server.resource_version, allow_bookmarks=True)
    deaf = server.watch("nodes", resource_version=server.resource_version)
    server.create(config_map("a"), now_ms=0)
    server.send_bookmarks()
    server.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}}, now_ms=0)
    events = quiet.receive()
    assert [event.type for event in events] == ["ADDED", "BOOKMARK"]
    assert [event.type for event in deaf.receive()] == ["ADDED"]
    assert events[1].object.metadata.resource_version == server.resource_version


def test_a_slow_reader_loses_nothing(server: ApiServer) -> None:
    """A slow client receives every event in order, and does not delay others."""
    watch = server.watch("configmaps", resource_version=server.resource_version)
    for place in range(300):
        server.create(config_map(f"a{place:03}"), now_ms=0)
    events = [watch.receive(7) for _ in range(50)]
    assert [event.object.name for some in events for event in some] == [
        f"a{place:03}" for place in range(300)
    ]
    assert max(map(len, events)) == 7


def test_a_closed_watch_is_silent(server: ApiServer) -> None:
    """After a watch is closed, it receives no events, and the server releases it."""
    watch = server.watch("configmaps", resource_version=server.resource_version)
    watch.close()
    server.create(config_map("a"), now_ms=0)
    assert watch.receive() == []
    server.watch("configmaps")
    assert watch not in server.watches.values()
    server.check()


def test_many_watch_one_kind(server: ApiServer) -> None:
    """Each watch receives every event since its start at its own pace; events that all have
    received are released.
    """
    first = server.watch("configmaps")
    server.create(config_map("a"), now_ms=0)
    second = server.watch("configmaps", resource_version=server.resource_version)
    server.create(config_map("b"), now_ms=0)
    assert told(second) == [("ADDED", "b")]
    server.delete("configmaps", "a", now_ms=0)
    assert told(first) == [("ADDED", "a"), ("ADDED", "b"), ("DELETED", "a")]
    assert told(second) == [("DELETED", "a")]
    kept = sum(type(each) is Link for each in gc.get_objects())
    for number in range(20):
        server.create(config_map(f"c{number}"), now_ms=0)
        assert told(first) == told(second) == [("ADDED", f"c{number}")]
    assert sum(type(each) is Link for each in gc.get_objects()) == kept


def test_all_fall_behind(server: ApiServer) -> None:
    """If no watch of a kind reads until its changes are compacted, all receive an error, and new
    watches receive new events.
    """
    slow = [server.watch("configmaps"), server.watch("configmaps")]
    for number in range(200):
        server.create(config_map(f"c{number}"), now_ms=0)
    server.compact()
    assert [[event.type for event in watch.receive()][-1] for watch in slow] == ["ERROR", "ERROR"]
    assert not any(watch.is_open for watch in slow)
    later = server.watch("configmaps", resource_version=server.resource_version)
    server.create(config_map("last"), now_ms=0)
    assert told(later) == [("ADDED", "last")]
