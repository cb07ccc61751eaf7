"""The active deadline of a Pod: the kubelet stops the Pod `activeDeadlineSeconds` after its start.

Source: kubernetes 1.35, pkg/kubelet/active_deadline.go.
"""

from k8sedu.kube.api.objects.pod import Pod, PodStatus
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.kubelet.container_status import Failure

EXCEEDED = Failure(
    "DeadlineExceeded", "Pod was active on the node longer than the specified deadline"
)


def deadline_ms(pod: Pod, status: PodStatus) -> int | None:
    """Return the time of the Pod's deadline, or None if it has none or has not started.

    >>> pod = Pod.of({"spec": {"activeDeadlineSeconds": 60}})
    >>> deadline_ms(pod, PodStatus(start_time="2026-01-01T00:00:10Z"))
    70000
    """
    limit_s = pod.spec.active_deadline_seconds
    if limit_s is None or not status.start_time:
        return None
    return to_ms(status.start_time) + 1_000 * limit_s
