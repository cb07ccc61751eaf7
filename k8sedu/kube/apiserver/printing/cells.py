"""Computes the cells of `kubectl get` that do not just show the value of a field.

A cell's function takes the object and the current time in milliseconds, which most ignore (`_`).

Source: kubernetes 1.35, pkg/printers/internalversion/printers.go.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.conditions import condition_of, is_true
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.autoscaling import HorizontalPodAutoscaler, Metric, MetricValue
from k8sedu.kube.api.objects.cluster import Event, Node
from k8sedu.kube.api.objects.meta import ApiObject, LabelSelector
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.service import Endpoints, EndpointSlice, Service
from k8sedu.kube.api.objects.storage import StorageClass
from k8sedu.kube.api.objects.workloads import CronJob, Job
from k8sedu.kube.api.times import age, to_ms
from k8sedu.kube.apiserver.admission_plugins.storage import DEFAULT

NONE = "<none>"
UNSET = "<unset>"
MAX_CELL_ITEMS = 3
"""Maximum number of list items that a cell shows."""
MODES = {
    "ReadWriteOnce": "RWO",
    "ReadOnlyMany": "ROX",
    "ReadWriteMany": "RWX",
    "ReadWriteOncePod": "RWOP",
}
ROLE = "node-role.kubernetes.io/"


def since(moment: str | None, now_ms: int) -> str:
    """Return the age of a timestamp."""
    return age(now_ms - to_ms(moment)) if moment else "<unknown>"


def abbreviate_list(
    items: Iterable[str], placeholder: str, *, max_items: int = MAX_CELL_ITEMS
) -> str:
    """Return the first items of a list as text, followed by the number of remaining items.

    >>> abbreviate_list("abcde", "<none>"), abbreviate_list([], "<none>")
    ('a,b,c + 2 more...', '<none>')
    """
    texts = list(items)
    suffix = f" + {len(texts) - max_items} more..." if len(texts) > max_items else ""
    return ",".join(texts[:max_items]) + suffix if texts else placeholder


def labels(found: Mapping[str, str]) -> str:
    """Return labels in the syntax of a selector."""
    return ",".join(f"{name}={found[name]}" for name in sorted(found)) or NONE


def count_desired_pods(workload: Any) -> int:
    """Return the desired number of Pods of a controller."""
    return 1 if workload.spec.replicas is None else int(workload.spec.replicas)


def node_status(node: Node, _: int) -> str:
    """Return whether a node is ready, and whether Pods can be scheduled on it."""
    ready = condition_of(node.status.conditions, "Ready")
    readiness = "Unknown"
    if ready is not None:
        readiness = "Ready" if ready.status == "True" else "NotReady"
    return f"{readiness},SchedulingDisabled" if node.spec.unschedulable else readiness


def roles(node: Node, _: int) -> str:
    """Return the roles of a node, which come from its labels."""
    labels = node.metadata.labels
    names = {name.removeprefix(ROLE) for name in labels if name.startswith(ROLE)}
    names.add(labels.get("kubernetes.io/role", ""))
    return ",".join(sorted(names - {""})) or NONE


def build_node_info_cell(name: str) -> Callable[[Node, int], str]:
    """Return the function for a cell that shows a field of a node's system information."""
    placeholder = "" if name == "kubeletVersion" else "<unknown>"
    return lambda node, _: (node.status.node_info or {}).get(name, "") or placeholder


def address(kind: str) -> Callable[[Node, int], str]:
    """Return the function for a cell that shows a node's addresses of one type."""
    return lambda node, _: next(
        (address.address for address in node.status.addresses if address.type == kind), NONE
    )


def _format_load_balancer(api_object: Any) -> str:
    """Return the addresses of a load balancer."""
    addresses = status_of(api_object, "loadBalancer", {}).get("ingress") or ()
    return ",".join(
        sorted(address.get("ip") or address.get("hostname") or "" for address in addresses)
    )


def external_ip(service: Service, _: int) -> str:
    """Return the external addresses of a Service."""
    spec = service.spec
    if spec.type == "ExternalName":
        return spec.external_name
    is_load_balancer = spec.type == "LoadBalancer"
    assigned = _format_load_balancer(service) if is_load_balancer else ""
    addresses = ",".join(filter(None, (assigned, *spec.external_ips)))
    return addresses or ("<pending>" if is_load_balancer else NONE)


def ingress_addresses(found: Any, _: int) -> str:
    """Return the addresses of an Ingress."""
    return _format_load_balancer(found)


def format_ingress_hosts(ingress: Any, _: int) -> str:
    """Return the host names of an Ingress."""
    return abbreviate_list((rule["host"] for rule in ingress.spec.rules if rule.get("host")), "*")


def ports(service: Service, _: int) -> str:
    """Return the ports of a Service, with their node ports."""
    entries: list[str] = []
    for port in service.spec.ports:
        node_port = f":{port.node_port}" if port.node_port else ""
        entries.append(f"{port.port}{node_port}/{port.protocol}")
    return ",".join(entries) or NONE


def endpoints(found: Endpoints, _: int) -> str:
    """Return the addresses behind a Service, each with its port."""
    entries: list[str] = []
    for subset in found.subsets:
        # A subset without ports still lists its addresses once.
        for port in subset.get("ports") or (None,):
            for address in subset.get("addresses") or ():
                suffix = f":{port['port']}" if port else ""
                entries.append(address["ip"] + suffix)
    return abbreviate_list(entries, "" if found.subsets else NONE)


def slice_endpoints(found: EndpointSlice, _: int) -> str:
    """Return the addresses in a slice."""
    return abbreviate_list(
        (address for endpoint in found.endpoints for address in endpoint.addresses), UNSET
    )


def completions(job: Job, _: int) -> str:
    """Return how many Pods of a Job have succeeded, and how many must succeed."""
    parallel = job.spec.parallelism or 0
    if job.spec.completions is None and parallel > 1:
        # In such a work queue, one success completes the Job, however many Pods run.
        return f"{job.status.succeeded}/1 of {parallel}"
    return f"{job.status.succeeded}/{1 if job.spec.completions is None else job.spec.completions}"


def duration(job: Job, now_ms: int) -> str:
    """Return how long a Job has run."""
    start = job.status.start_time
    end = job.status.completion_time
    if not start:
        return ""
    end_ms = to_ms(end) if end else now_ms
    return age(end_ms - to_ms(start))


def job_status(job: Job, _: int) -> str:
    """Return the status of a Job in one word, from its conditions."""
    conditions = job.status.conditions
    for condition in ("Complete", "Failed"):
        if is_true(conditions, condition):
            return condition
    if job.metadata.deletion_timestamp:
        return "Terminating"
    for condition in ("Suspended", "FailureTarget", "SuccessCriteriaMet"):
        if is_true(conditions, condition):
            return condition
    return "Running"


def last_seen(event: Event, now_ms: int) -> str:
    """Return the age of an event's last occurrence. Its count is only shown by
    `kubectl describe`.
    """
    return since(event.last_timestamp or event.first_timestamp or event.event_time, now_ms)


def last_schedule(job: CronJob, now_ms: int) -> str:
    """Return how long ago a CronJob created its last Job."""
    last = job.status.last_schedule_time
    return since(last, now_ms) if last else NONE


def selector(found: Any, _: int) -> str:
    """Return an object's selector as a string. Depending on the kind, the selector is a map of
    labels or a list of conditions.
    """
    spec_selector = found.spec.selector
    return (
        labels(spec_selector)
        if isinstance(spec_selector, Mapping)
        else selector_text(spec_selector)
    )


def selector_text(chosen: LabelSelector | None) -> str:
    """Return a label selector as a string, as `metav1.FormatLabelSelector` does."""
    try:
        return str(selectors.of(chosen)) or NONE
    except selectors.SelectorError:
        return "<error>"


def status_of(found: Any, name: str, otherwise: Any) -> Any:
    """Return a field of a status by its JSON name, whether or not the class declares it."""
    return plain(found.status or {}).get(name, otherwise)


def gates(pod: Pod, _: int) -> str:
    """Return how many readiness gates of a Pod are true."""
    gate_types = [gate.condition_type for gate in pod.spec.readiness_gates]
    if not gate_types:
        return NONE
    passed = sum(is_true(pod.status.conditions, gate) for gate in gate_types)
    return f"{passed}/{len(gate_types)}"


def modes(found: Iterable[str]) -> str:
    """Return the access modes of a volume as abbreviations."""
    return ",".join(MODES[mode] for mode in found)


def format_metric_targets(autoscaler: HorizontalPodAutoscaler, _: int) -> str:
    """Return the current and target values of an autoscaler's metrics."""
    texts = []
    for index, metric in enumerate(autoscaler.spec.metrics):
        measured = autoscaler.status.current_metrics[index : index + 1]
        current, target = format_metric(metric, measured)
        name = f"{metric.source.name}: " if metric.source.name else ""
        is_average = (
            metric.type in {"Object", "External"} and metric.source.target.average_value is not None
        )
        texts.append(f"{name}{current}/{target}{' (avg)' if is_average else ''}")
    suffix = f" + {len(texts) - 2} more..." if len(texts) > 2 else ""
    return ", ".join(texts[:2]) + suffix if texts else NONE


def format_metric(
    metric: Metric, measured: Sequence[Metric], *, with_value: bool = False
) -> tuple[str, str]:
    """Return a metric and its target in readable form: a percentage or a value. `measured` holds
    the metric's latest measurement, or is empty if there is none yet.

    >>> target = {"type": "Utilization", "averageUtilization": 80}
    >>> format_metric(
    ...     Metric.of({"type": "Resource", "resource": {"name": "cpu", "target": target}}), []
    ... )
    ('<unknown>', '80%')
    """
    target = metric.source.target
    current = measured[0].source.current if measured else MetricValue()
    if target.average_value is None and metric.type in {"Resource", "ContainerResource"}:
        current_percent = current.average_utilization
        target_percent = target.average_utilization
        value = f" ({current.average_value})" if with_value else ""
        current_text = "<unknown>" if current_percent is None else f"{current_percent}%{value}"
        target_text = "<auto>" if target_percent is None else f"{target_percent}%"
        return current_text, target_text
    name = "value" if target.average_value is None else "average_value"
    field = getattr(current, name)
    return "<unknown>" if field is None else str(field), str(getattr(target, name))


def build_quota_cell(*, is_limit: bool) -> Callable[[Any, int], str]:
    """Return the function for a cell that shows the usage of a quota: either of the limits, or of
    everything else.
    """

    def cell(quota: Any, _: int) -> str:
        names = sorted(name for name in quota.status.hard if name.startswith("limits") == is_limit)
        return ", ".join(
            f"{name}: {quota.status.used.get(name, 0)}/{quota.status.hard[name]}" for name in names
        )

    return cell


def class_name(found: StorageClass, _: int) -> str:
    """Return the name of a StorageClass, and whether it is the default."""
    is_default = any(found.metadata.annotations.get(name) == "true" for name in DEFAULT)
    return f"{found.name} (default)" if is_default else found.name


def controller(found: ApiObject, _: int) -> str:
    """Return the controller of an object: the kind with its group, and the name."""
    owner = found.controller
    if owner is None:
        return NONE
    group = owner.api_version.rpartition("/")[0]
    return _format_reference(owner.kind.lower(), group, owner.name)


def _format_reference(kind: str, group: str | None, name: str) -> str:
    return f"{kind}.{group}/{name}" if group else f"{kind}/{name}"


def subjects(kind: str) -> Callable[[Any, int], str]:
    """Return the function for a cell with the users, groups or service accounts of a binding."""

    def cell(binding: Any, _: int) -> str:
        matching = [
            subject
            for subject in binding.extra.get("subjects") or ()
            if subject.get("kind") == kind
        ]
        return ", ".join(
            f"{subject['namespace']}/{subject['name']}"
            if "namespace" in subject
            else subject["name"]
            for subject in matching
        )

    return cell


def format_class_parameters(ingress_class: Any, _: int) -> str:
    """Return the reference to the parameters of an IngressClass."""
    parameters = ingress_class.extra["spec"].get("parameters")
    if not parameters:
        return NONE
    return _format_reference(parameters["kind"], parameters.get("apiGroup"), parameters["name"])


def event_source(found: Any, _: int) -> str:
    """Return the component that reported an event, and the host or instance of that component."""
    source = found.source or {}
    component = source.get("component") or found.reporting_component
    return ", ".join(filter(None, (component, source.get("host") or found.reporting_instance)))
