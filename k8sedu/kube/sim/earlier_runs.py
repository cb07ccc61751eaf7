"""The containers that ran before a served cluster was restarted with its data folder.

A kubelet counts restarts from the terminated containers that its runtime still lists. The new
process has an empty runtime, so these records are made from the stored status of each Pod. The
containers then restart as after a reboot of their node, and `kubectl get pods` says so.

Left out: the logs of these runs. And a Pod with `restartPolicy: Never` runs again from the start,
although a reboot would make it fail, so that stopping the server does not use up a Job's retries.
"""

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.pod import ContainerStatus
from k8sedu.kube.api.times import to_ms
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.kubelet.pod_workers import PodWorkers
from k8sedu.kube.kubelet.runtime import UNKNOWN_EXIT_CODE, ContainerRuntime


def has_earlier_runs(pod: Pod) -> bool:
    """Return whether a Pod's status reports a container that was started."""
    statuses = (*pod.status.init_container_statuses, *pod.status.container_statuses)
    return any(status.container_id for status in statuses)


def resume(workers: PodWorkers, pod: Pod, *, now_ms: int, pod_ip: str) -> None:
    """Let a kubelet manage a Pod whose containers were lost with the earlier process."""
    runtime = workers.new_runtime(pod.metadata.uid)
    if pod.spec.restart_policy == "Never":
        pod = pod.evolve(
            status=pod.status.evolve(init_container_statuses=(), container_statuses=())
        )
    else:
        _record_earlier_runs(runtime, pod, now_ms)
    workers.adopt(pod, runtime, now_ms=now_ms, pod_ip=pod_ip)


def _record_earlier_runs(runtime: ContainerRuntime, pod: Pod, now_ms: int) -> None:
    """Add a terminated run to an empty runtime for each container that was started."""
    statuses = (*pod.status.init_container_statuses, *pod.status.container_statuses)
    status_by_name = {status.name: status for status in statuses if status.container_id}
    runtime.run_sandbox(0)
    for container in (*pod.spec.init_containers, *pod.spec.containers):
        if container.name in status_by_name:
            runtime.create(container, restart_count=status_by_name[container.name].restart_count)
    records = (
        _mark_exited(record, status_by_name[record.name], now_ms)
        for record in runtime.seen.containers
    )
    runtime.seen = runtime.seen._replace(containers=tuple(records))
    runtime.lose_sandbox()


def _mark_exited(record: ContainerRecord, status: ContainerStatus, now_ms: int) -> ContainerRecord:
    """Return the record of a container's last run. One that was still running ends now."""
    if status.state.running is not None:
        started_at = status.state.running.started_at
        finished_at = None
        code = UNKNOWN_EXIT_CODE
        reason = "Unknown"
    elif (termination := status.state.terminated or status.last_state.terminated) is not None:
        started_at = termination.started_at
        finished_at = termination.finished_at
        code = termination.exit_code
        reason = termination.reason
    else:
        started_at = None
        finished_at = None
        code = UNKNOWN_EXIT_CODE
        reason = "Unknown"
    return record._replace(
        state="exited",
        started_ms=to_ms(started_at) if started_at else now_ms,
        finished_ms=to_ms(finished_at) if finished_at else now_ms,
        exit_code=code,
        reason=reason,
    )
