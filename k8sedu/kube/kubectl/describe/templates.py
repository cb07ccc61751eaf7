"""Containers and Pod templates, which the descriptions of all workloads share.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/describe/describe.go (describeContainers,
DescribePodTemplate).
"""

from __future__ import annotations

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
from k8sedu.kube.kubectl.describe.pod_volumes import volumes
from k8sedu.kube.kubectl.describe.text import Lines, labels, notes, several, when


def template(found: PodTemplateSpec) -> Lines:
    """Describe the template from which a controller creates Pods."""
    yield "Pod Template:"
    yield from labels("Labels", found.metadata.labels, indent="  ")
    if found.metadata.annotations:
        yield from notes(found.metadata.annotations, indent="  ")
    if found.spec.service_account_name:
        yield f"  Service Account:\t{found.spec.service_account_name}"
    if found.spec.init_containers:
        yield from containers("Init Containers", found.spec.init_containers, (), indent="  ")
    yield from containers("Containers", found.spec.containers, (), indent="  ")
    yield from volumes(found.spec.volumes, indent="  ")
    yield from labels("Node-Selectors", found.spec.node_selector, indent="  ")
    yield from tolerations(found.spec.tolerations, indent="  ")


def containers(
    title: str, found: Sequence[Container], statuses: Sequence[ContainerStatus], *, indent: str = ""
) -> Lines:
    """Describe containers, each with its status if there is one."""
    yield f"{indent}{title}:"
    status_by_name = {container_status.name: container_status for container_status in statuses}
    name_indent = "   " if indent else "  "
    for container in found:
        status = status_by_name.get(container.name)
        yield f"{name_indent}{container.name}:"
        yield from _basics(container, status)
        yield from _words("Command", container.command)
        yield from _words("Args", container.args)
        if status is not None:
            yield from _state(status)
        for part in ("limits", "requests"):
            amounts: Mapping[str, Any] = getattr(container.resources, part)
            if amounts:
                yield f"    {part.capitalize()}:"
                yield from (f"      {name}:\t{amounts[name]}" for name in sorted(amounts))
        yield from _probes(container)
        yield from _sources(container.env_from)
        yield from _environment(container.env)
        yield from _mounts(container)


def _basics(each: Container, status: ContainerStatus | None) -> Lines:
    if status is not None:
        yield f"    Container ID:\t{status.container_id}"
    yield f"    Image:\t{each.image}"
    if status is not None:
        yield f"    Image ID:\t{status.image_id}"
    ports = [_format_port(port.container_port, port) for port in each.ports]
    host_ports = [_format_port(port.host_port, port) for port in each.ports]
    title = "Ports" if len(ports) > 1 else "Port"
    yield f"    {title}:\t{', '.join(ports) or NONE}"
    yield f"    Host {title}:\t{', '.join(host_ports) or NONE}"


def _format_port(number: int | None, port: ContainerPort) -> str:
    name = f" ({port.name})" if port.name else ""
    return f"{number}/{port.protocol or 'TCP'}{name}"


def _words(title: str, found: Sequence[str]) -> Lines:
    """List a command word by word."""
    if found:
        yield f"    {title}:"
        yield from (f"      {line}" for word in found for line in word.split("\n"))


def _state(status: ContainerStatus) -> Lines:
    yield from state("State", status.state)
    if status.last_state.terminated is not None:
        yield from state("Last State", status.last_state)
    yield f"    Ready:\t{status.ready}"
    yield f"    Restart Count:\t{status.restart_count}"


def state(title: str, found: ContainerState) -> Lines:
    """Describe the state of a container: running, waiting or terminated."""
    if found.running is not None:
        yield from (f"    {title}:\tRunning", f"      Started:\t{when(found.running.started_at)}")
    elif found.terminated is not None:
        ended = found.terminated
        yield f"    {title}:\tTerminated"
        yield from (
            f"      {name}:\t{text}"
            for name, text in (("Reason", ended.reason), ("Message", ended.message))
            if text
        )
        yield f"      Exit Code:\t{ended.exit_code}"
        yield from (
            f"      Started:\t{when(ended.started_at)}",
            f"      Finished:\t{when(ended.finished_at)}",
        )
    else:
        yield f"    {title}:\tWaiting"
        if found.waiting is not None and found.waiting.reason:
            yield f"      Reason:\t{found.waiting.reason}"


def _probes(each: Container) -> Lines:
    for title, probe in (
        ("Liveness", each.liveness_probe),
        ("Readiness", each.readiness_probe),
        ("Startup", each.startup_probe),
    ):
        if probe is not None:
            yield f"    {title}:\t{_probe(probe.document())}"


def _probe(found: Mapping[str, Any]) -> str:
    """Return a probe as text: the check, its timing and its thresholds."""
    delay, timeout, period = (
        found.get(name, 0) for name in ("initialDelaySeconds", "timeoutSeconds", "periodSeconds")
    )
    counts = (
        f"#success={found.get('successThreshold', 0)} #failure={found.get('failureThreshold', 0)}"
    )
    rhythm = f"delay={delay}s timeout={timeout}s period={period}s {counts}"
    if http := found.get("httpGet"):
        address = f"{http.get('host', '')}:{http.get('port', '')}{http.get('path', '')}"
        return f"http-get {http.get('scheme', 'http').lower()}://{address} {rhythm}"
    if tcp := found.get("tcpSocket"):
        return f"tcp-socket {tcp.get('host', '')}:{tcp.get('port', '')} {rhythm}"
    if command := found.get("exec"):
        return f"exec [{' '.join(command.get('command', ()))}] {rhythm}"
    if grpc := found.get("grpc"):
        return f"grpc <pod>:{grpc.get('port', '')} {grpc.get('service', '')} {rhythm}"
    return f"unknown {rhythm}"


def _sources(found: Sequence[Mapping[str, Any]]) -> Lines:
    """List the ConfigMaps and Secrets whose keys all become variables."""
    if found:
        yield "    Environment Variables from:"
    for source in found:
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


def _environment(found: Sequence[EnvVar]) -> Lines:
    yield "    Environment:" if found else f"    Environment:\t{NONE}"
    for variable in found:
        first, *more = _value(variable).split("\n")
        yield from (f"      {variable.name}:\t{first}", *(f"      \t{line}" for line in more))


def _value(found: EnvVar) -> str:
    """Return the value of a variable, or its source."""
    source: Any = found.value_from
    if source is None:
        return found.value
    (kind, reference), *_ = source.items()
    if kind in {"configMapKeyRef", "secretKeyRef"}:
        where = "of config map" if kind == "configMapKeyRef" else "in secret"
        return (
            f"<set to the key '{reference.get('key')}' {where} '{reference.get('name')}'>\tOptional:"
            f" {str(reference.get('optional', False)).lower()}"
        )
    return (
        f"({reference.get('apiVersion', 'v1')}:{reference['fieldPath']})"
        if kind == "fieldRef"
        else str(reference.get("resource", ""))
    )


def _mounts(each: Container) -> Lines:
    yield "    Mounts:" if each.volume_mounts else f"    Mounts:\t{NONE}"
    for mount in sorted(each.volume_mounts, key=lambda found: found.mount_path):
        path = f',path="{mount.sub_path}"' if mount.sub_path else ""
        yield (
            f"      {mount.mount_path} from {mount.name}"
            f" ({'ro' if mount.read_only else 'rw'}{path})"
        )


def tolerations(found: Sequence[Toleration], *, indent: str = "") -> Lines:
    """List the taints that a Pod tolerates."""
    return several("Tolerations", sorted(map(_toleration, found)), indent=indent)


def _toleration(found: Toleration) -> str:
    text = (
        found.key
        + (f"={found.value}" if found.value else "")
        + (f":{found.effect}" if found.effect else "")
    )
    if found.operator == "Exists" and not found.value:
        text += " op=Exists" if found.key or found.effect else "op=Exists"
    if found.toleration_seconds is not None:
        text += f" for {found.toleration_seconds}s"
    return text
