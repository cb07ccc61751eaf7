"""Containers and Pod templates, which the descriptions of all workloads share.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go (describeContainers,
DescribePodTemplate).
"""

from collections.abc import Mapping, Sequence
from typing import Any

from k8sedu.kube.api.objects.affinity import Toleration
from k8sedu.kube.api.objects.pod import (
    Container,
    ContainerPort,
    ContainerState,
    ContainerStatus,
    EnvVar,
    PodTemplateSpec,
)
from k8sedu.kube.apiserver.printing.cells import NONE
from k8sedu.kube.kubectl.describe.pod_volumes import describe_pod_volumes
from k8sedu.kube.kubectl.describe.text import (
    Lines,
    describe_annotations,
    describe_labels,
    describe_values,
    format_timestamp,
)


def describe_pod_template(template: PodTemplateSpec) -> Lines:
    """Describe the template from which a controller creates Pods."""
    yield "Pod Template:"
    yield from describe_labels("Labels", template.metadata.labels, indent="  ")
    if template.metadata.annotations:
        yield from describe_annotations(template.metadata.annotations, indent="  ")
    if template.spec.service_account_name:
        yield f"  Service Account:\t{template.spec.service_account_name}"
    if template.spec.init_containers:
        yield from describe_containers(
            "Init Containers", template.spec.init_containers, (), indent="  "
        )
    yield from describe_containers("Containers", template.spec.containers, (), indent="  ")
    yield from describe_pod_volumes(template.spec.volumes, indent="  ")
    yield from describe_labels("Node-Selectors", template.spec.node_selector, indent="  ")
    yield from describe_tolerations(template.spec.tolerations, indent="  ")


def describe_containers(
    title: str,
    containers: Sequence[Container],
    statuses: Sequence[ContainerStatus],
    *,
    indent: str = "",
) -> Lines:
    """Describe containers, each with its status if there is one."""
    yield f"{indent}{title}:"
    status_by_name = {container_status.name: container_status for container_status in statuses}
    name_indent = "   " if indent else "  "
    for container in containers:
        status = status_by_name.get(container.name)
        yield f"{name_indent}{container.name}:"
        yield from _describe_image_and_ports(container, status)
        yield from _describe_command("Command", container.command)
        yield from _describe_command("Args", container.args)
        if status is not None:
            yield from _describe_status(status)
        for part in ("limits", "requests"):
            amounts: Mapping[str, Any] = getattr(container.resources, part)
            if amounts:
                yield f"    {part.capitalize()}:"
                yield from (f"      {name}:\t{amounts[name]}" for name in sorted(amounts))
        yield from _describe_probes(container)
        yield from _describe_env_from(container.env_from)
        yield from _describe_environment(container.env)
        yield from _describe_mounts(container)


def _describe_image_and_ports(container: Container, status: ContainerStatus | None) -> Lines:
    if status is not None:
        yield f"    Container ID:\t{status.container_id}"
    yield f"    Image:\t{container.image}"
    if status is not None:
        yield f"    Image ID:\t{status.image_id}"
    ports = [_format_port(port.container_port, port) for port in container.ports]
    host_ports = [_format_port(port.host_port, port) for port in container.ports]
    title = "Ports" if len(ports) > 1 else "Port"
    yield f"    {title}:\t{', '.join(ports) or NONE}"
    yield f"    Host {title}:\t{', '.join(host_ports) or NONE}"


def _format_port(number: int | None, port: ContainerPort) -> str:
    name = f" ({port.name})" if port.name else ""
    return f"{number}/{port.protocol or 'TCP'}{name}"


def _describe_command(title: str, words: Sequence[str]) -> Lines:
    """List a command word by word."""
    if words:
        yield f"    {title}:"
        yield from (f"      {line}" for word in words for line in word.split("\n"))


def _describe_status(status: ContainerStatus) -> Lines:
    yield from describe_container_state("State", status.state)
    if status.last_state.terminated is not None:
        yield from describe_container_state("Last State", status.last_state)
    yield f"    Ready:\t{status.ready}"
    yield f"    Restart Count:\t{status.restart_count}"


def describe_container_state(title: str, state: ContainerState) -> Lines:
    """Describe the state of a container: running, waiting or terminated."""
    if state.running is not None:
        yield from (
            f"    {title}:\tRunning",
            f"      Started:\t{format_timestamp(state.running.started_at)}",
        )
    elif state.terminated is not None:
        terminated = state.terminated
        yield f"    {title}:\tTerminated"
        yield from (
            f"      {name}:\t{text}"
            for name, text in (("Reason", terminated.reason), ("Message", terminated.message))
            if text
        )
        yield f"      Exit Code:\t{terminated.exit_code}"
        yield from (
            f"      Started:\t{format_timestamp(terminated.started_at)}",
            f"      Finished:\t{format_timestamp(terminated.finished_at)}",
        )
    else:
        yield f"    {title}:\tWaiting"
        if state.waiting is not None and state.waiting.reason:
            yield f"      Reason:\t{state.waiting.reason}"


def _describe_probes(container: Container) -> Lines:
    for title, probe in (
        ("Liveness", container.liveness_probe),
        ("Readiness", container.readiness_probe),
        ("Startup", container.startup_probe),
    ):
        if probe is not None:
            yield f"    {title}:\t{_format_probe(probe.document())}"


def _format_probe(probe: Mapping[str, Any]) -> str:
    """Return a probe as text: the check, its timing and its thresholds."""
    delay, timeout, period = (
        probe.get(name, 0) for name in ("initialDelaySeconds", "timeoutSeconds", "periodSeconds")
    )
    thresholds = (
        f"#success={probe.get('successThreshold', 0)} #failure={probe.get('failureThreshold', 0)}"
    )
    timing = f"delay={delay}s timeout={timeout}s period={period}s {thresholds}"
    if http := probe.get("httpGet"):
        address = f"{http.get('host', '')}:{http.get('port', '')}{http.get('path', '')}"
        return f"http-get {http.get('scheme', 'http').lower()}://{address} {timing}"
    if tcp := probe.get("tcpSocket"):
        return f"tcp-socket {tcp.get('host', '')}:{tcp.get('port', '')} {timing}"
    if command := probe.get("exec"):
        return f"exec [{' '.join(command.get('command', ()))}] {timing}"
    if grpc := probe.get("grpc"):
        return f"grpc <pod>:{grpc.get('port', '')} {grpc.get('service', '')} {timing}"
    return f"unknown {timing}"


def _describe_env_from(sources: Sequence[Mapping[str, Any]]) -> Lines:
    """List the ConfigMaps and Secrets whose keys all become variables."""
    if sources:
        yield "    Environment Variables from:"
    for source in sources:
        kind, reference = (
            ("ConfigMap", source["configMapRef"])
            if "configMapRef" in source
            else ("Secret", source.get("secretRef", {}))
        )
        prefix = f" with prefix '{source['prefix']}'" if source.get("prefix") else ""
        yield (
            f"      {reference.get('name', '')}\t{kind}{prefix}\tOptional:"
            f" {str(bool(reference.get('optional'))).lower()}"
        )


def _describe_environment(variables: Sequence[EnvVar]) -> Lines:
    yield "    Environment:" if variables else f"    Environment:\t{NONE}"
    for variable in variables:
        first, *later_lines = _format_variable(variable).split("\n")
        yield from (
            f"      {variable.name}:\t{first}",
            *(f"      \t{line}" for line in later_lines),
        )


def _format_variable(variable: EnvVar) -> str:
    """Return the value of a variable, or its source."""
    source: Any = variable.value_from
    if source is None:
        return variable.value
    # `valueFrom` has a single key, which is the kind of the source.
    (kind, reference), *_ = source.items()
    if kind in {"configMapKeyRef", "secretKeyRef"}:
        origin = "of config map" if kind == "configMapKeyRef" else "in secret"
        return (
            f"<set to the key '{reference.get('key')}' {origin} '{reference.get('name')}'>\tOptional:"
            f" {str(reference.get('optional', False)).lower()}"
        )
    return (
        f"({reference.get('apiVersion', 'v1')}:{reference['fieldPath']})"
        if kind == "fieldRef"
        else str(reference.get("resource", ""))
    )


def _describe_mounts(container: Container) -> Lines:
    yield "    Mounts:" if container.volume_mounts else f"    Mounts:\t{NONE}"
    for mount in sorted(container.volume_mounts, key=lambda entry: entry.mount_path):
        path = f',path="{mount.sub_path}"' if mount.sub_path else ""
        yield (
            f"      {mount.mount_path} from {mount.name}"
            f" ({'ro' if mount.read_only else 'rw'}{path})"
        )


def describe_tolerations(tolerations: Sequence[Toleration], *, indent: str = "") -> Lines:
    """List the taints that a Pod tolerates."""
    return describe_values(
        "Tolerations", sorted(map(_format_toleration, tolerations)), indent=indent
    )


def _format_toleration(toleration: Toleration) -> str:
    text = (
        toleration.key
        + (f"={toleration.value}" if toleration.value else "")
        + (f":{toleration.effect}" if toleration.effect else "")
    )
    if toleration.operator == "Exists" and not toleration.value:
        text += " op=Exists" if toleration.key or toleration.effect else "op=Exists"
    if toleration.toleration_seconds is not None:
        text += f" for {toleration.toleration_seconds}s"
    return text
