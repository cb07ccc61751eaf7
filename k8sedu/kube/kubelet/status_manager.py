"""The latest status of a Pod, and whether the API server has received it.

If another client may have overwritten the status, the kubelet compares its own status with the API
server's copy every ten seconds.

Source: kubernetes 1.35, pkg/kubelet/status/status_manager.go.
"""

from k8sedu.kube.api.objects.pod import Pod, PodStatus
from k8sedu.kube.kubelet.phase import FINISHED
from k8sedu.kube.kubelet.status import merge_pod_status, stamp_status_times

RECONCILE_MS = 10_000


class StatusManager:
    """Stores the latest status of one Pod.

    >>> manager = StatusManager(PodStatus(), reconcile_ms=2_500)
    >>> manager.set(PodStatus(phase="Running"), now_ms=0), manager.is_reported
    (True, False)
    >>> manager.report(Pod(), may_run=True).phase, manager.is_reported
    ('Running', True)
    >>> manager.may_differ = True
    >>> manager.next_ms(3_000)
    12500

    Args:
        status: the current status in the API server.
        reconcile_ms: the offset within each ten seconds at which the kubelet compares.
    """

    def __init__(self, status: PodStatus, *, reconcile_ms: int = 0) -> None:
        self.status = status
        self.reconcile_ms = reconcile_ms
        self.is_reported = True
        """Whether the kubelet has sent this status."""
        self.may_differ = False
        """Whether the API server may have a different status."""

    def set(self, status: PodStatus, *, now_ms: int, force: bool = False) -> bool:
        """Set a new status. Return False if nothing has changed."""
        status = stamp_status_times(status, self.status, now_ms)
        if not force and status == self.status:
            return False
        self.status = status
        self.is_reported = False
        return True

    def next_ms(self, now_ms: int) -> int | None:
        """Return the time of the next comparison, or None if it is not needed."""
        if not self.may_differ:
            return None
        return now_ms + RECONCILE_MS - (now_ms - self.reconcile_ms) % RECONCILE_MS

    def reconcile(self, now_ms: int) -> None:
        """Compare the kubelet's status with the API server's copy if this is due, so that the
        status is sent again if necessary.
        """
        if self.may_differ and (now_ms - self.reconcile_ms) % RECONCILE_MS == 0:
            self.is_reported = False

    def report(self, pod: Pod, *, may_run: bool, is_finished: bool = False) -> PodStatus:
        """Return the status for the API server.

        Args:
            pod: the Pod, as stored in the API server.
            may_run: whether containers of the Pod may still run.
            is_finished: whether this is the last report.
        """
        self.is_reported = True
        self.may_differ = self.status.phase in FINISHED and not is_finished
        return merge_pod_status(pod, self.status, may_run=may_run)
