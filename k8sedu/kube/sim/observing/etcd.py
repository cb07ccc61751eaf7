"""Observe etcd's log.

The observer applies each committed entry to a store of its own. That store has the same keys and
revisions as the cluster's, but nodes and pages that are small enough to draw.
"""

import json
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from k8sedu.etcd.api import PutRequest, TxnRequest, to_bytes
from k8sedu.etcd.etcdserver.replica import request_of
from k8sedu.etcd.etcdserver.server import Server
from k8sedu.etcd.frames import readable, store_frame, written_frame
from k8sedu.kube.apiserver.etcd_log import EtcdLog
from k8sedu.kube.apiserver.object_history import Subject
from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.observer import Observer
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.trace import Frozen, Step, freeze

PODS = "/registry/pods/"
OBSERVED_KEYS = (PODS, "/registry/services/specs/")
"""The keys whose trees an observer without a subject keeps."""


class EtcdObserver(Observer):
    """Fills an `EtcdLog`."""

    def __init__(self, subject: Subject | None = None) -> None:
        self.log = EtcdLog()
        self._keys = (subject.in_etcd.etcd_key,) if subject else OBSERVED_KEYS
        self._last_revision = subject.in_etcd[-1].revision if subject else float("inf")
        self._server = Server(order=4, page_records=4, traced=True)
        self._frame = store_frame(self._server.store)
        self._results: dict[int, Frozen] = {}
        """Log index → the detail of the steps that apply this entry."""
        self._step_count = 0

    def attach(self, cluster: Cluster) -> None:
        """Keep the cluster, which provides the current time."""
        self.cluster = cluster

    def on_etcd(self, member: str, kind: str, detail: Mapping[str, Any]) -> None:
        """Translate an event into steps."""
        applied = self.log.applied.setdefault(member, [])
        last_applied = applied[-1].detail if applied else Frozen(index=0)
        if kind == "apply":
            # A restarted member applies its whole log again.
            for entry in (
                entry for entry in detail["entries"] if entry.index > last_applied["index"]
            ):
                result = self._results.get(entry.index) or self._apply_entry(entry)
                applied.append(
                    self._new_step("txn" if entry.data else "empty_entry", member, result)
                )
        elif kind in {"become_leader", "become_follower", "stop"}:
            self.log.events.append(
                self._new_step("crash" if kind == "stop" else kind, member, detail)
            )
        elif kind == "start" and applied:
            state = {
                "revision": last_applied["revision"],
                "consistent_index": last_applied["index"],
            }
            self.log.events.append(self._new_step("restart", member, state))
        elif kind in {"partition", "heal"}:
            names = tuple(self.log.applied)
            cut_off = detail["cut_off"]
            blocked = [
                (isolated, other) for isolated in cut_off for other in names if other not in cut_off
            ]
            frame = {"blocked": blocked, "nodes": {name: {"voters": names} for name in names}}
            self.log.events.append(self._new_step(kind, member, {})._replace(frame=freeze(frame)))

    def _new_step(self, kind: str, member: str, detail: Mapping[str, Any]) -> Step:
        self._step_count += 1
        return Step(
            index=self._step_count,
            time_us=self.cluster.now_us,
            kind=kind,
            actor=member,
            detail=Frozen(detail),
            frame=None,
        )

    def _apply_entry(self, entry: Entry) -> Frozen:
        """Apply an entry to the observer's store, and remember the result for the other members."""
        store = self._server.store
        old_revision = store.revision
        request = _abridge_request(request_of(entry)[1])
        self._server.apply(entry.index, entry.term, request, now_ms=0)
        # `store.news` has the last transaction's changes, as pairs of a revision and a record.
        record = store.news[0][1] if store.revision > old_revision else None
        key = readable(record.key) if record else ""
        if record and store.revision <= self._last_revision:
            self._frame = written_frame(store, self._frame)
            if key.startswith(self._keys):
                self.log.stores[store.revision] = self._frame
                self.log.writes.setdefault(key, {})[store.revision] = self.cluster.now_us
        # The traced store collects events, which would pile up unread.
        for events in (store.index.events, store.backend.events):
            if events:
                events.clear()
        self._results[entry.index] = Frozen(
            term=entry.term,
            index=entry.index,
            revision=store.revision,
            changed=bool(record),
            succeeded=bool(record),
            request="",
            key=key,
            verb="put" if record and record.version else "delete",
        )
        return self._results[entry.index]


def _abridge_request(request: Any) -> Any:
    """Put one word in place of a Pod, because the JSON of all objects begins alike."""
    if isinstance(request, TxnRequest):
        return request._replace(success=tuple(map(_abridge_request, request.success)))
    if not isinstance(request, PutRequest):
        return request
    if to_bytes(request.key).startswith(PODS.encode()):
        with suppress(ValueError, LookupError, TypeError):  # not written by an API server
            return request._replace(value=_summarize_pod(json.loads(request.value)))
    return request._replace(value="{…}")


def _summarize_pod(document: Any) -> str:
    if "deletionTimestamp" in document["metadata"]:
        return "Terminating"
    return str(document["status"].get("podIP") or document["spec"].get("nodeName") or "Pending")
