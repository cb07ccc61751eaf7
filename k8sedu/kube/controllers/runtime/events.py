"""Events: how controllers report to users, and why `kubectl describe` does not show every event.

An Event is a separate object that refers to another object. Many of them would fill etcd, so the
client limits them in three ways:

- a repeated event increases the count of the first one;
- from the tenth different message within ten minutes, similar events share one object: "(combined
  from similar events): …";
- each object can receive a burst of 25 events of each type, then one more every five minutes; the
  rest are dropped.

Source: kubernetes, staging/src/k8s.io/client-go/tools/record (event.go, events_cache.go).
Left out: the deletion of events after an hour.
"""

from typing import Any, Literal, NamedTuple
from zlib import crc32

from k8sedu.kube.api.errors import ApiError, NotFoundError
from k8sedu.kube.api.objects.cluster import Event
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.times import UNIX_MS, to_text
from k8sedu.kube.apiserver.server import ApiServer

MAX_SIMILAR_EVENTS = 10
SIMILAR_MS = 600_000
BURST = 25
REFILL_MS = 300_000
REMEMBERED = 1_000
"""Number of events that a component remembers; it forgets the least recently repeated first. The
real recorder remembers 4,096.
"""
COMBINED = "(combined from similar events): "


type Similar = tuple[str, str, str]
"""Object, type and reason. Events with the same three values differ only in their message."""


class EventSeries(NamedTuple):
    """An event with the time of its first occurrence, and its count, which includes occurrences
    that were not written.
    """

    name: str
    times: int
    first: str


class AggregateRecord(NamedTuple):
    """The messages of similar events."""

    last_ms: int
    different: tuple[str, ...] = ()
    """The distinct messages, the oldest first."""


class EventRecorder:
    """Writes the events of one component.

    >>> from random import Random
    >>> from k8sedu.kube.api.objects import Namespace
    >>> server = ApiServer(Random(1))
    >>> recorder = EventRecorder(server, "example-controller")
    >>> namespace = server.get(Namespace, "default")
    >>> [recorder.write(namespace, "Looked", "It is there.", now_ms=0).count for _ in range(3)]
    [1, 2, 3]

    You can pass an object by its name alone; the event then has no UID. An event costs O(1) besides
    the write. The kubelets of a served cluster also name their node, `host`.
    """

    def __init__(self, server: ApiServer, component: str, host: str = "") -> None:
        self.server = server
        self.component = component
        self.host = host
        self._aggregates: dict[Similar, AggregateRecord] = {}
        self._series: dict[tuple[Similar, str], EventSeries] = {}
        self._buckets: dict[tuple[str, str], tuple[int, int]] = {}
        """Object and type → the credit in its token bucket, and the time when it was counted. The
        credit is in milliseconds: it grows with time, and an event costs `REFILL_MS`.
        """
        self._number = 1_000 * (crc32(component.encode()) % 900)
        """A number in the names of events. Each component starts at a different number, so that two
        components do not choose the same name for simultaneous events about one object.
        """

    def write(
        self,
        about: ApiObject,
        reason: str,
        message: str,
        *,
        type: Literal["Normal", "Warning"] = "Normal",  # noqa: A002 (the field's name)
        part: str = "",
        now_ms: int,
    ) -> Event | None:
        """Record an event about an object, or about a part of it such as `spec.containers{web}`.

        Return the event, or None if it was dropped or refused.
        """
        subject = about.metadata.uid or f"{about.KIND} {about.key}"
        similar = (subject, type, f"{reason} {part}" if part else reason)
        final_message, key = self._aggregate_message(similar, message, now_ms)
        previous = self._series.get((similar, key)) or EventSeries(
            self._new_name(about, now_ms), 0, to_text(now_ms)
        )
        series = previous._replace(times=previous.times + 1)
        _put_in_cache(self._series, (similar, key), series)
        if not self._take_token((subject, type), now_ms):
            return None
        try:
            event = (
                self._patch_event(about, series, final_message, now_ms)
                if series.times > 1
                else None
            )
            return event or self._create_event(
                about, series, (type, reason, final_message), part, now_ms
            )
        except ApiError:  # a failed event is not retried
            return None

    def _new_name(self, subject: ApiObject, now_ms: int) -> str:
        # the real name ends with the time in nanoseconds; here several events may occur at the same
        # time
        self._number += 1
        return f"{subject.name}.{(UNIX_MS + now_ms) * 1_000_000 + self._number:x}"

    def _aggregate_message(self, similar: Similar, message: str, now_ms: int) -> tuple[str, str]:
        """Return the message to write, and the key under which the event is stored."""
        last_ms, messages = self._aggregates.get(similar, AggregateRecord(now_ms))
        if now_ms - last_ms > SIMILAR_MS:
            messages = ()
        if message not in messages:
            messages = (*messages, message)
        if len(messages) < MAX_SIMILAR_EVENTS:
            _put_in_cache(self._aggregates, similar, AggregateRecord(now_ms, messages))
            return message, message
        # the real recorder drops any one of the ten messages, this one drops the first
        _put_in_cache(self._aggregates, similar, AggregateRecord(now_ms, messages[1:]))
        return COMBINED + message, COMBINED

    def _take_token(self, bucket_key: tuple[str, str], now_ms: int) -> bool:
        """Take a token from a bucket, and return whether there was one."""
        credit_ms, since_ms = self._buckets.get(bucket_key, (BURST * REFILL_MS, now_ms))
        credit_ms = min(BURST * REFILL_MS, credit_ms + now_ms - since_ms)
        has_token = credit_ms >= REFILL_MS
        if has_token:
            credit_ms -= REFILL_MS
        _put_in_cache(self._buckets, bucket_key, (credit_ms, now_ms))
        return has_token

    def _patch_event(
        self, subject: ApiObject, series: EventSeries, message: str, now_ms: int
    ) -> Event | None:
        """Increase the count of an event. Return None if the event does not exist because it was
        deleted or never written.
        """
        changes = {"count": series.times, "lastTimestamp": to_text(now_ms), "message": message}
        try:
            event: Event = self.server.patch(
                Event, series.name, changes, namespace=subject.namespace or "default"
            )
        except NotFoundError:
            return None
        return event

    def _create_event(
        self,
        subject: ApiObject,
        series: EventSeries,
        content: tuple[str, str, str],
        field_path: str,
        now_ms: int,
    ) -> Event:
        event_type, reason, message = content
        meta = subject.metadata
        reference = {
            "apiVersion": subject.API_VERSION,
            "kind": subject.KIND,
            "namespace": meta.namespace,
            "name": meta.name,
            "uid": meta.uid,
            "resourceVersion": meta.resource_version,
            "fieldPath": field_path,
        }
        involved_object = {name: value for name, value in reference.items() if value}
        event_metadata = {"name": series.name, "namespace": subject.namespace or "default"}
        document: dict[str, Any] = {
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": event_metadata,
            "involvedObject": involved_object,
            "type": event_type,
            "reason": reason,
            "message": message,
            "count": series.times,
            "firstTimestamp": series.first,
            "lastTimestamp": to_text(now_ms),
            "source": {"component": self.component},
            "reportingComponent": self.component,
        }
        if self.host:
            document["source"]["host"] = document["reportingInstance"] = self.host
        event: Event = self.server.create(document, now_ms=now_ms)
        return event


def _put_in_cache[KeyT, ValueT](cache: dict[KeyT, ValueT], key: KeyT, value: ValueT) -> None:
    """Set a value in a cache of limited size. If the cache is full, drop the least recently used
    key.
    """
    cache.pop(key, None)
    cache[key] = value
    if len(cache) > REMEMBERED:
        del cache[next(iter(cache))]
