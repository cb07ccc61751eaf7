"""Validation of probes and lifecycle hooks: exactly one action each, a valid port, and valid
numbers.

Source: kubernetes 1.35, pkg/apis/core/validation/validation.go (validateProbe, validateHandler,
validateInitContainers).
Left out: HTTP headers, and stop signals.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api import names
from k8sedu.kube.api.errors import Problem, forbidden, invalid, required
from k8sedu.kube.api.objects import Container
from k8sedu.kube.api.objects.pod import Probe
from k8sedu.kube.api.pod_resources import is_sidecar

type Problems = Iterator[Problem]
HANDLERS = ("exec", "httpGet", "tcpSocket", "grpc", "sleep")
NUMBERS = (
    "initialDelaySeconds",
    "timeoutSeconds",
    "periodSeconds",
    "successThreshold",
    "failureThreshold",
)
KINDS = ("livenessProbe", "readinessProbe", "startupProbe")
NOT_FOR_INIT_CONTAINERS = "may not be set for init containers without restartPolicy=Always"


def health_problems(container: Container, field: str, *, is_init: bool = False) -> Problems:
    """Yield the errors in a container's hooks and probes.

    >>> web = Container.of({"name": "web", "livenessProbe": {"successThreshold": 1}})
    >>> [(problem.field, problem.message) for problem in health_problems(web, "spec")]
    [('spec.livenessProbe', 'Required value: must specify a handler type')]
    """
    probes = {
        kind: probe
        for kind in KINDS
        if (probe := getattr(container, f"{kind.removesuffix('Probe')}_probe")) is not None
    }
    if is_init and not is_sidecar(container):
        if container.lifecycle:
            yield forbidden(f"{field}.lifecycle", NOT_FOR_INIT_CONTAINERS)
        for part in probes:
            yield forbidden(f"{field}.{part}", NOT_FOR_INIT_CONTAINERS)
        return
    for hook, handler in (container.lifecycle or {}).items():
        if hook in {"postStart", "preStop"}:
            yield from _validate_handler(handler, f"{field}.lifecycle.{hook}")
    for kind, probe in probes.items():
        yield from _validate_probe(probe, kind, f"{field}.{kind}")


def _validate_probe(probe: Probe, kind: str, field: str) -> Problems:
    document = probe.document()
    yield from _validate_handler(document, field)
    for name in NUMBERS:
        if document.get(name, 0) < 0:
            yield invalid(f"{field}.{name}", document[name], "must be greater than or equal to 0")
    grace_s = probe.termination_grace_period_seconds
    if grace_s is not None and grace_s <= 0:
        yield invalid(f"{field}.terminationGracePeriodSeconds", grace_s, "must be greater than 0")
    if kind == "readinessProbe" and grace_s is not None:
        yield invalid(
            f"{field}.terminationGracePeriodSeconds", grace_s, "must not be set for readinessProbes"
        )
    if kind != "readinessProbe" and probe.success_threshold != 1:
        yield invalid(f"{field}.successThreshold", probe.success_threshold, "must be 1")


def _validate_handler(document: Mapping[str, Any], field: str) -> Problems:
    """Check that a probe or hook has exactly one action."""
    handler_types = [kind for kind in HANDLERS if document.get(kind) is not None]
    if not handler_types:
        yield required(field, "must specify a handler type")
        return
    kind = handler_types[0]
    handler = document[handler_types[0]]
    if kind == "exec" and not handler.get("command"):
        yield required(f"{field}.exec.command")
    if kind == "httpGet" and not handler.get("path"):
        yield required(f"{field}.httpGet.path")
    if kind in {"httpGet", "tcpSocket", "grpc"}:
        yield from _validate_port(handler.get("port", 0), f"{field}.{kind}.port")
    for other in handler_types[1:]:
        yield forbidden(f"{field}.{other}", "may not specify more than 1 handler type")


def _validate_port(port: int | str, field: str) -> Problems:
    if isinstance(port, str):
        for problem in names.port_problems(port):
            yield invalid(field, port, problem)
    elif not 0 < port < 65_536:
        yield invalid(field, port, "must be between 1 and 65535, inclusive")
