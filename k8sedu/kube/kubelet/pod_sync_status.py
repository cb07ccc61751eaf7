"""The stage of a Pod, from syncing to terminated, and the grace period of its containers.

Source: kubernetes 1.35, pkg/kubelet/pod_workers.go (podSyncStatus, calculateEffectiveGracePeriod).
"""

from typing import Literal

from k8sedu.kube.api.objects.pod import Pod

type Stage = Literal["syncing", "terminating", "terminated", "finished"]


class PodSyncStatus:
    """The stage of one Pod, which never returns to an earlier stage.

    >>> sync = PodSyncStatus()
    >>> sync.terminate(Pod(), grace_s=None)
    >>> sync.stage, sync.grace_s
    ('terminating', 30)
    >>> sync.terminate(Pod(), grace_s=5)
    >>> sync.terminate(Pod(), grace_s=60)
    >>> sync.grace_s
    5
    """

    def __init__(self) -> None:
        self.stage: Stage = "syncing"
        self.grace_s = 0
        """The grace period of the containers in seconds, or 0 until the Pod is terminating."""
        self.is_unneeded = False
        """Whether the Pod was deleted or evicted, so that its terminated containers are removed."""
        self.is_gone = False
        """Whether the Pod's object has been removed from the API server."""

    def delete(self) -> None:
        """Mark the Pod as deleted. Its terminated containers are then removed, unless the Pod had
        already finished by itself.
        """
        self.is_unneeded = self.is_unneeded or self.stage == "syncing"

    def terminate(self, pod: Pod, *, grace_s: int | None) -> None:
        """Start terminating the Pod. A later request can shorten the grace period, but not extend
        it.
        """
        if self.stage == "syncing":
            self.stage = "terminating"
        requested = [seconds for seconds in (self.grace_s or None, grace_s) if seconds is not None]
        default_s = pod.spec.termination_grace_period_seconds
        self.grace_s = max(min(requested, default=default_s), 1)
