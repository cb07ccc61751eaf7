"""The resource usage of a Pod's containers, on which `kubectl top`, evictions and dashboards are
based.

This module derives the numbers from the behavior of the containers. On a real node the kernel
counts them for each control group, cAdvisor, a part of the kubelet, reads the counters, and the
kubelet serves them as its *summary API*. Memory is the *working set*, which is the memory in use
that cannot be freed at once. CPU is an average over the last few seconds.

Source: kubernetes 1.35, pkg/kubelet/server/stats; google/cadvisor, metrics/prometheus.go.
Left out: files, network, and the usage of the pause container.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.pod_resources import ZERO, total
from k8sedu.kube.api.quantity import NANO, Quantity
from k8sedu.kube.api.times import to_text
from k8sedu.kube.kubelet.cgroups import PERIOD_US
from k8sedu.kube.kubelet.disk import PodDisk
from k8sedu.kube.kubelet.eviction import PodUsage
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.kubelet.runtime import ContainerRuntime

PAGE = 4096
MILLI = NANO // 1000


def usage(pod: Pod, runtime: ContainerRuntime, now_ms: int) -> PodUsage:
    """Return the usage of a Pod and of each running container.

    >>> from k8sedu.kube.kubelet.behavior_language import read_scenario
    >>> runtime = ContainerRuntime(
    ...     read_scenario("app: uses 100Mi, leaks 1Mi/s, uses 300m cpu").behaviors
    ... )
    >>> pod = Pod.of(
    ...     {"spec": {"containers": [{"name": "app", "resources": {"limits": {"cpu": "200m"}}}]}}
    ... )
    >>> runtime.run_sandbox(0)
    True
    >>> runtime.start(runtime.create(pod.spec.containers[0], restart_count=0), now_ms=0)
    >>> {resource: str(amount) for resource, amount in usage(pod, runtime, 28_000).used.items()}
    {'memory': '128Mi', 'cpu': '200m'}
    """
    containers = {
        name: {
            "memory": round_to_pages(amount),
            "cpu": Quantity.of_nano(runtime.cpu_milli(name) * MILLI),
        }
        for name, amount in runtime.memory_bytes(now_ms).items()
    }
    return PodUsage(pod, total(containers.values()), containers)


def add_disk_usage(pod_usage: PodUsage, disk: PodDisk) -> PodUsage:
    """Add the disk usage of the Pod."""
    total = round_to_pages(disk.total)
    by_container = {name: round_to_pages(amount) for name, amount in disk.containers.items()}
    containers = {
        name: {**used, "ephemeral-storage": by_container.get(name, ZERO)}
        for name, used in pod_usage.containers.items()
    }
    return pod_usage._replace(
        used={**pod_usage.used, "ephemeral-storage": total}, containers=containers
    )


def round_to_pages(amount: int) -> Quantity:
    """Round down to whole pages of 4 KiB, in which memory is allocated.

    >>> round_to_pages(10_000)
    Quantity('8Ki')
    """
    return Quantity.of_nano(amount // PAGE * PAGE * NANO, "BinarySI")


def summary(
    node: str,
    pods: Iterable[tuple[Pod, ContainerRuntime]],
    now_ms: int,
) -> dict[str, Any]:
    """Return the response of the summary API, `/stats/summary` on the kubelet's port 10250.

    >>> from k8sedu.kube.kubelet.behavior_language import read_scenario
    >>> runtime = ContainerRuntime(read_scenario("app: uses 100Mi, uses 300m cpu").behaviors)
    >>> pod = Pod.of({"metadata": {"name": "web"}, "spec": {"containers": [{"name": "app"}]}})
    >>> runtime.run_sandbox(0)
    True
    >>> runtime.start(runtime.create(pod.spec.containers[0], restart_count=0), now_ms=0)
    >>> summary("node-1", [(pod, runtime)], 10_000)["pods"][0]["containers"][0]["cpu"]
    {'time': '2026-01-01T00:00:10Z', 'usageNanoCores': 300000000, 'usageCoreNanoSeconds':
    3000000000}
    """
    summaries = [
        _summarize_pod(pod, runtime, now_ms) for pod, runtime in pods if runtime.seen.running
    ]
    containers = [container for pod in summaries for container in pod["containers"]]
    return {
        "node": {"nodeName": node, **_sum_usage(containers, now_ms)},
        "pods": [{**pod, **_sum_usage(pod["containers"], now_ms)} for pod in summaries],
    }


def _summarize_pod(pod: Pod, runtime: ContainerRuntime, now_ms: int) -> dict[str, Any]:
    reference = {"name": pod.name, "namespace": pod.namespace or "default", "uid": pod.metadata.uid}
    containers = [
        {
            "name": container.name,
            "startTime": to_text(container.started_ms),
            **_measure_container(runtime, container, now_ms),
        }
        for container in runtime.seen.running
    ]
    return {"podRef": reference, "startTime": pod.status.start_time, "containers": containers}


def _measure_container(
    runtime: ContainerRuntime, record: ContainerRecord, now_ms: int
) -> dict[str, dict[str, Any]]:
    """Return the current usage of one container, and its total CPU time since the start."""
    milli = runtime.cpu_milli(record.name)
    running_ms = now_ms - record.started_ms
    requests_us = runtime.queues.measure_cpu_us(record)
    cpu = {
        "usageNanoCores": milli * MILLI,
        "usageCoreNanoSeconds": (milli * running_ms + requests_us) * 1_000,
    }
    memory = round_to_pages(runtime.behavior(record.name).memory_at(running_ms)).value
    return {
        "cpu": {"time": to_text(now_ms), **cpu},
        "memory": {"time": to_text(now_ms), "workingSetBytes": memory},
    }


def _sum_usage(containers: Sequence[Mapping[str, Any]], now_ms: int) -> dict[str, dict[str, Any]]:
    """Return the total usage of several containers."""
    usage: dict[str, dict[str, Any]] = {
        "cpu": {"time": to_text(now_ms)},
        "memory": {"time": to_text(now_ms)},
    }
    for kind, name in (
        ("cpu", "usageNanoCores"),
        ("cpu", "usageCoreNanoSeconds"),
        ("memory", "workingSetBytes"),
    ):
        usage[kind][name] = sum(container[kind][name] for container in containers)
    return usage


COUNTERS = {
    "container_cpu_usage_seconds_total": "counter",
    "container_cpu_cfs_periods_total": "counter",
    "container_cpu_cfs_throttled_periods_total": "counter",
    "container_memory_working_set_bytes": "gauge",
}


def metrics(pods: Iterable[tuple[Pod, ContainerRuntime]], now_ms: int) -> str:
    r"""Return the metrics that cAdvisor exposes to Prometheus for the containers of a node
    (`/metrics/cadvisor` on the kubelet's port 10250).

    >>> from k8sedu.kube.kubelet.behavior_language import read_scenario
    >>> runtime = ContainerRuntime(read_scenario("app: uses 300m cpu").behaviors)
    >>> pod = Pod.of(
    ...     {
    ...         "metadata": {"name": "web"},
    ...         "spec": {"containers": [{"name": "app", "resources": {"limits": {"cpu": "200m"}}}]},
    ...     }
    ... )
    >>> runtime.run_sandbox(0)
    True
    >>> runtime.start(runtime.create(pod.spec.containers[0], restart_count=0), now_ms=0)
    >>> print("\n".join(metrics([(pod, runtime)], 60_000).splitlines()[:6]))
    # TYPE container_cpu_usage_seconds_total counter
    container_cpu_usage_seconds_total{container="app",namespace="default",pod="web"} 12
    # TYPE container_cpu_cfs_periods_total counter
    container_cpu_cfs_periods_total{container="app",namespace="default",pod="web"} 600
    # TYPE container_cpu_cfs_throttled_periods_total counter
    container_cpu_cfs_throttled_periods_total{container="app",namespace="default",pod="web"} 600
    """
    lines: dict[str, list[str]] = {
        name: [f"# TYPE {name} {kind}"] for name, kind in COUNTERS.items()
    }
    for pod, runtime in pods:
        for name, values in _read_counters(runtime, now_ms).items():
            labels = f'container="{name}",namespace="{pod.namespace or "default"}",pod="{pod.name}"'
            for counter, value in zip(COUNTERS, values, strict=True):
                if value is not None:
                    lines[counter].append(f"{counter}{{{labels}}} {_format_number(value)}")
    return "\n".join(line for samples in lines.values() for line in samples) + "\n"


def _read_counters(runtime: ContainerRuntime, now_ms: int) -> dict[str, tuple[float | None, ...]]:
    """Return the values of `COUNTERS` for each container. The numbers of periods are None for a
    container without a CPU limit.
    """
    memory = runtime.memory_bytes(now_ms)
    counters: dict[str, tuple[float | None, ...]] = {}
    for record in runtime.seen.running:
        running_ms = now_ms - record.started_ms
        granted_milli = runtime.cpu_milli(record.name)
        demand_milli = runtime.behavior(record.name).cpu_milli
        periods = running_ms * 1000 // PERIOD_US if runtime.has_quota(record.name) else None
        # A container that gets less than it needs is throttled in every period.
        throttled = 0 if periods and granted_milli >= demand_milli else periods
        requests_us = runtime.queues.measure_cpu_us(record)
        counters[record.name] = (
            (granted_milli * running_ms + requests_us) / 1e6,
            periods,
            throttled,
            memory[record.name],
        )
    return counters


def _format_number(value: float) -> str:
    """Format a number as Go does.

    >>> _format_number(12), _format_number(0.25), _format_number(134_217_728)
    ('12', '0.25', '1.34217728e+08')
    """
    mantissa, exponent = f"{value:.14e}".split("e")
    return (
        f"{mantissa.rstrip('0').rstrip('.')}e{exponent}" if int(exponent) >= 6 else f"{value:.15g}"
    )
