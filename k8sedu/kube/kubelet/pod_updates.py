"""The syncs of a Pod: the one in progress, whether another one is pending, and when the next one
starts if nothing happens.

Source: kubernetes 1.35, pkg/kubelet/pod_workers.go (startPodSync, completeWork).
"""

from random import Random
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.kubelet.alarm import Alarm
from k8sedu.kube.kubelet.pod_sync_status import Stage


class Update(NamedTuple):
    """An accepted sync, with the Pod's stage and version."""

    stage: Stage
    pod: Pod


class PodUpdates:
    """The syncs of one Pod.

    >>> updates = PodUpdates(Random(1))
    >>> updates.start("syncing", Pod()), updates.is_pending
    (True, False)
    >>> updates.request()
    >>> updates.start("syncing", Pod())
    False
    >>> updates.complete(wait_ms=60_000, now_ms=0)
    >>> updates.start("syncing", Pod())
    True

    Args:
        random: the random generator that extends each wait.
    """

    def __init__(self, random: Random) -> None:
        self.is_pending = True
        self.active: Update | None = None
        self.alarm = Alarm(random)

    def request(self) -> None:
        """Request another sync, because something has changed."""
        self.is_pending = True

    def start(self, stage: Stage, pod: Pod) -> bool:
        """Start the pending sync unless another one is in progress. Return whether it has
        started.
        """
        if self.active is not None or not self.is_pending or stage == "finished":
            return False
        self.active = Update(stage, pod)
        self.is_pending = False
        return True

    def complete(self, *, wait_ms: int, now_ms: int) -> None:
        """Complete the sync. The next sync starts after `wait_ms`, or earlier if something
        changes.
        """
        self.active = None
        self.alarm.set(wait_ms, now_ms=now_ms)
