"""Tests for events: they are counted, aggregated and rate-limited as by the real recorder."""

from random import Random

import pytest

from k8sedu.kube.api.objects import Event, Namespace
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.runtime.events import BURST, COMBINED, EventRecorder
from k8sedu.kube.controllers.runtime.pod_control import PodControl


@pytest.fixture
def server() -> ApiServer:
    """Return a server that contains only its namespaces."""
    return ApiServer(Random(1))


def test_the_tenth_different_text_is_combined(server: ApiServer) -> None:
    """Nine similar events are stored separately; further ones within ten minutes are aggregated
    into one.
    """
    recorder, about = EventRecorder(server, "test"), server.get(Namespace, "default")
    told = [
        recorder.write(about, "Scaled", f"to {number}", now_ms=1000 * number)
        for number in range(12)
    ]
    assert [event.message for event in told if event is not None][8:] == [
        "to 8",
        f"{COMBINED}to 9",
        f"{COMBINED}to 10",
        f"{COMBINED}to 11",
    ]
    assert len(server.list(Event).items) == 10
    later = recorder.write(about, "Scaled", "to 12", now_ms=611_001)
    assert later is not None
    assert later.message == "to 12"


def test_too_many_events_are_lost(server: ApiServer) -> None:
    """An object can have 25 events, and then one more every five minutes; other objects are not
    affected.
    """
    recorder, about = EventRecorder(server, "test"), server.get(Namespace, "default")
    told = [recorder.write(about, "Same", "again", now_ms=0) for _ in range(BURST + 5)]
    assert sum(event is not None for event in told) == BURST
    assert recorder.write(about, "Same", "again", now_ms=299_999) is None
    assert recorder.write(about, "Same", "again", now_ms=300_000) is not None
    assert (
        recorder.write(server.get(Namespace, "kube-system"), "Same", "again", now_ms=0) is not None
    )


def test_a_deleted_event_is_written_anew(server: ApiServer) -> None:
    """If a counted event was deleted, the recorder creates it again and keeps its count."""
    recorder, about = EventRecorder(server, "test"), server.get(Namespace, "default")
    first = recorder.write(about, "Same", "again", now_ms=0)
    assert first is not None
    server.delete(Event, first.name, now_ms=0)
    second = recorder.write(about, "Same", "again", now_ms=0)
    assert second is not None
    assert (second.count, second.name) == (2, first.name)


def test_what_was_lost_is_counted(server: ApiServer) -> None:
    """The next event that is stored has the full count, including events that were dropped."""
    recorder, about = EventRecorder(server, "test"), server.get(Namespace, "default")
    for _ in range(BURST + 5):
        recorder.write(about, "Same", "again", now_ms=0)
    recorder.write(about, "Other", "for the first time", now_ms=0)
    later = [
        recorder.write(about, reason, text, now_ms=600_000)
        for reason, text in (("Same", "again"), ("Other", "for the first time"))
    ]
    assert [event.count for event in later if event is not None] == [BURST + 6, 2]


@pytest.mark.parametrize(("reason", "kind"), [("FailedCreate", "Warning"), ("Resumed", "Normal")])
def test_a_failure_is_a_warning_by_default(server: ApiServer, reason: str, kind: str) -> None:
    """A caller of `PodControl` need not pass `warns` for a reason that begins with Failed."""
    control = PodControl(server, EventRecorder(server, "test"))
    control.record_event(server.get(Namespace, "default"), reason, "message", 0)
    assert [event.type for event in server.list(Event).items] == [kind]
