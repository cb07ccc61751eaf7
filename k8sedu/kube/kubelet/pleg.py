"""The *Pod lifecycle event generator* (PLEG): once a second, the kubelet lists all containers of
the container runtime.

It compares this list with the previous one to find out which containers have started or terminated.
If listing takes longer than three minutes, the kubelet reports itself as unhealthy: "PLEG is not
healthy".

Source: kubernetes 1.35, pkg/kubelet/pleg/generic.go, pkg/kubelet/container/cache.go and
pkg/kubelet/pod_container_deletor.go.
Left out: lists at times when nothing can have changed.
"""

from collections.abc import Collection
from typing import NamedTuple

from k8sedu.kube.kubelet.observed import ContainerRecord, Observed
from k8sedu.kube.kubelet.runtime import ContainerRuntime

LIST_MS = 1_000


class PodLifecycleEvents(NamedTuple):
    """The changes between two consecutive lists."""

    is_worth_a_look: bool = False
    """Whether a container or the sandbox has changed, so that the Pod needs a sync."""
    ended: tuple[str, ...] = ()
    """The names of terminated containers. The sandbox has an empty name."""


class PodLifecycleEventGenerator:
    """Lists the containers of one Pod.

    Args:
        runtime: the container runtime.
        list_ms: the offset within each second at which the list is made.
        now_ms: the time.
        every_ms: the time between two lists. Use a short time for a runtime that reports each
            change itself.
    """

    def __init__(
        self, runtime: ContainerRuntime, *, list_ms: int, now_ms: int, every_ms: int = LIST_MS
    ) -> None:
        self.runtime = runtime
        self.every_ms = every_ms
        self.seen: Observed = runtime.seen
        self.is_fresh = True
        """Whether the list was made after the last sync."""
        self.next_ms = now_ms + (list_ms - now_ms) % every_ms

    @property
    def is_outdated(self) -> bool:
        """Return whether anything has changed since the last list."""
        return self.runtime.seen is not self.seen

    def after(self, when_ms: int | None) -> int | None:
        """Return the time after `when_ms` at which the kubelet next lists the containers."""
        if when_ms is None:
            return None
        periods = (when_ms - self.next_ms) // self.every_ms + 1
        return self.next_ms + self.every_ms * max(periods, 0)

    def catch_up(self, now_ms: int) -> None:
        """Skip all lists before `now_ms`, because these lists would not show any changes."""
        skipped_lists = (now_ms - self.next_ms + self.every_ms - 1) // self.every_ms
        if skipped_lists > 0:
            self.next_ms += self.every_ms * skipped_lists
            self.is_fresh = True

    def look(self) -> PodLifecycleEvents:
        """List the containers, and return the changes since the previous list."""
        previous = self.seen
        self.seen = self.runtime.seen
        self.is_fresh = True
        self.next_ms += self.every_ms
        if previous is self.seen:
            return PodLifecycleEvents()
        previous_states = {record.id: record.state for record in previous.containers}
        changed = [
            record
            for record in self.seen.containers
            if previous_states.get(record.id) != record.state
        ]
        ended = [record.name for record in changed if record.state == "exited"]
        if previous.sandboxes != self.seen.sandboxes and not self.seen.sandboxes[0].is_ready:
            ended.append("")
        return PodLifecycleEvents(
            bool(changed) or previous.sandboxes != self.seen.sandboxes, tuple(ended)
        )

    def removable(self, ended: Collection[str], *, is_over: bool) -> list[ContainerRecord]:
        """Return the containers that can be removed after some have terminated."""
        dead = [record for record in self.seen.containers if record.state == "exited"]
        if is_over:
            return dead if ended else []
        removable: list[ContainerRecord] = []
        for name in ended:
            runs = [record for record in dead if record.name == name]
            removable += runs[1:]  # the latest run stays, for its status and its log
        return removable
