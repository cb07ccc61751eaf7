"""The upkeep of a served cluster, which may run for days: it removes data that is no longer used.

The API server compacts the history in etcd every five minutes, and etcd deletes events after an
hour. Older steps and lines of the session move to the disk.

Source: kubernetes, cmd/kube-apiserver (--etcd-compaction-interval, --event-ttl).
"""

from typing import TYPE_CHECKING

from k8sedu.host.gc_pauses import free_memory
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Event
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.sim.serving.step_archive import (
    DiskList,
    RecordArchive,
    StepArchive,
    renumber_script,
    renumber_steps,
)
from k8sedu.sim.faults import Fault
from k8sedu.trace import Trace

if TYPE_CHECKING:
    from k8sedu.kube.sim.live import LiveCluster
    from k8sedu.kube.sim.serving.etcd_persistence import PersistentStore

KEPT_STEPS = 2_000
"""The number of steps in memory; the live film shows only the newest ones."""
KEPT_LINES = 500
"""The number of lines in memory. A line can contain a whole manifest."""
COMPACTION_US = 300_000_000
"""The time between two compactions."""
CHANGES_PER_COMPACTION = 1_000
"""The number of changes after which a compaction runs immediately."""
EVENT_MS = 3_600_000
"""How long events are kept."""
MAX_STORED_EVENTS = 1_000
"""The maximum number of events. A real cluster has more memory and keeps all events for an hour."""


class Upkeep:
    """Limits the memory usage of a served cluster.

    Args:
        live: the cluster.
        store: the etcd with its persistent objects.
    """

    def __init__(self, live: LiveCluster, store: PersistentStore | None) -> None:
        self.live = live
        self.store = store
        self.archive = StepArchive()
        self.lines = self.live.earlier_lines = DiskList[Fault]()
        self.records = RecordArchive(live.cluster.script.records)
        self._last_compaction_us = 0
        self._revision = 0
        """The revision at the last compaction. The next one keeps everything since then."""
        self._collected_revision = 0
        """The revision at the last garbage collection."""
        self._object_count = 0
        """The number of objects at the last compaction."""

    def run(self) -> None:
        """Run the tasks that are due; O(1) if no task is due."""
        cluster = self.live.cluster
        cluster.recording.recorder.archive(self.archive, keep=KEPT_STEPS)
        if len(self.live.lines) >= 2 * KEPT_LINES:
            self.lines.extend(self.live.lines[:-KEPT_LINES])
            self.live.lines = self.live.lines[-KEPT_LINES:]
            self.records.move_older(keep=KEPT_LINES)
        # A collection visits all objects, so a large cluster runs it less often.
        if cluster.recording.written - self._collected_revision >= max(
            CHANGES_PER_COMPACTION, 2 * self._object_count
        ):
            free_memory()  # Python's collector is paused during simulations, so it rarely runs
            self._collected_revision = cluster.recording.written
        changes = cluster.recording.written - self._revision
        if (
            cluster.now_us - self._last_compaction_us < COMPACTION_US
            and changes < CHANGES_PER_COMPACTION
        ):
            return
        self._last_compaction_us = cluster.now_us
        cluster.recording.forget_old_versions()
        try:
            self._expire_events()
            server = next(iter(cluster.api_servers.running.values()), None)
            if server is not None and self._revision > 1:
                server.compact(str(self._revision))
            if server is not None:
                self._object_count = server.storage.store.range(b"\0", b"\0", count_only=True).count
        except ApiError:  # without a leader, etcd grows until there is one again
            return
        self._revision = cluster.recording.written
        if cluster.etcd is not None:
            cluster.etcd.space_snapshots(self._object_count)
        if self.store is not None:
            self.store.compact()

    def collect_recent(self) -> Trace:
        """Return the steps and lines in memory as a run, which begins with step 0."""
        steps = self.live.cluster.recording.recorder.recent()
        script = renumber_script(self.records.list_recent(steps[0]), steps)
        return self.live.trace(
            is_ended=False, steps=renumber_steps(steps), lines=self.live.lines, script=script
        )

    def collect_session(self, *, is_ended: bool) -> Trace:
        """Return the whole session as a run, including what is on the disk."""
        steps = self.live.cluster.recording.recorder.trace().steps
        script = renumber_script(self.records.list_all(), steps)
        return self.live.trace(is_ended=is_ended, steps=renumber_steps(steps), script=script)

    def _expire_events(self) -> None:
        cluster = self.live.cluster
        connection = cluster.connect("kube-apiserver")
        now_ms = cluster.now_ms
        events = sorted(connection.list(Event).items, key=_last_time)
        for number, event in enumerate(events):
            is_extra = number < len(events) - MAX_STORED_EVENTS
            if is_extra or now_ms - to_ms(_last_time(event)) > EVENT_MS:
                connection.delete(Event, event.name, namespace=event.namespace, now_ms=now_ms)


def _last_time(event: Event) -> str:
    return event.last_timestamp or event.metadata.creation_timestamp or ""
