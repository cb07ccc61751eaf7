"""Why a probe has failed, as a `Finding` whose topic is the kind of probe.

    slow           the server needs longer than the timeout for every answer: server, takes_ms
    queued         it would answer in time, but for the requests in its queue: server, takes_ms
    slow_command   the command needs longer than the timeout: command
    hung           the process does not answer at all: server
    loading        the process is still starting: server, needs_ms
    closed_port    nothing listens on the port: port, server, listeners
    private_port   the server listens only on a loopback address: port, server
    wrong_host     the probe goes to the node's own localhost: host
    plain_http     the probe uses HTTPS, and the server does not: port
    protocol       the server speaks another protocol: port
    status         the page has an error status: path, status
    command        the command has failed: command, code
    unhealthy      a scenario says that the check fails, but not how: server
    unknown_port   the probe cannot run, because no port has this name: port
    cannot_run     the probe cannot run, because its program is missing: command

Each finding also has the container's image and the probe's settings. A
throttled server adds its `cpu`, and the failure for which a container is killed `is_fatal`.
"""

from collections.abc import Callable
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.kubelet.behavior import Answer
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.kubelet.probing import Prober, configured_port, misses_pod
from k8sedu.kube.kubelet.records import Finding
from k8sedu.kube.kubelet.registry import lacks_page
from k8sedu.kube.kubelet.request_queues import FOREVER_MS
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.trace import Frozen

type Cause = tuple[str, Frozen]
"""A reason with its facts."""


class OpenPort(NamedTuple):
    """A port on which a container is known to listen."""

    container: str
    port: int
    is_private: bool = False
    """Whether it listens only on a loopback address."""


type PortLister = Callable[[], list[OpenPort]]


def diagnose_probe(
    prober: Prober,
    pod: Pod,
    runtime: ContainerRuntime,
    *,
    answer: Answer,
    list_ports: PortLister,
    now_ms: int,
) -> Finding:
    """Return why the probe that has just been sent fails, or cannot run."""
    probe = prober.probe
    reason, facts = _find_cause(prober, pod, runtime, list_ports, answer=answer, now_ms=now_ms)
    settings = Frozen(
        image=prober.container.image,
        timeout_s=probe.timeout_seconds,
        delay_s=probe.initial_delay_seconds,
        period_s=probe.period_seconds,
        threshold=probe.failure_threshold,
        has_startup_probe=prober.container.startup_probe is not None,
    )
    return Finding(prober.kind, reason, facts.evolve(**settings))


def measure_throttling(runtime: ContainerRuntime, name: str) -> Frozen:
    """Return a container's CPU limit and the CPU that it needs, or nothing unless it needs more."""
    if runtime.pace(name) >= 1:
        return Frozen()
    return Frozen(limit_milli=runtime.cpu_milli(name), needs_milli=runtime.behavior(name).cpu_milli)


def _find_cause(
    prober: Prober,
    pod: Pod,
    runtime: ContainerRuntime,
    list_ports: PortLister,
    *,
    answer: Answer,
    now_ms: int,
) -> Cause:
    probe = prober.probe
    handler = probe.http_get or probe.tcp_socket
    if handler is not None and misses_pod(pod, probe):
        return "wrong_host", Frozen(host=handler.host)
    if prober.error and probe.exec is None:
        return "unknown_port", Frozen(port=configured_port(probe))
    if prober.error:
        return "cannot_run", Frozen(command=_join_command(prober))
    server = runtime.find_responder(prober.container_id, prober.port)
    if server is None:
        return _diagnose_refusal(prober, runtime, list_ports())
    if answer is None:
        return _diagnose_timeout(prober, runtime, server, now_ms)
    return _diagnose_answer(prober, runtime, server, now_ms)


def _diagnose_refusal(prober: Prober, runtime: ContainerRuntime, ports: list[OpenPort]) -> Cause:
    for entry in ports:
        if entry.port == prober.port and entry.is_private:
            return "private_port", Frozen(port=entry.port, server=entry.container)
    name = prober.container.name
    own_ports = (entry.port for entry in ports if entry.container == name)
    listeners = {runtime.behavior(name).port, *own_ports} - {0, prober.port}
    return "closed_port", Frozen(port=prober.port, server=name, listeners=tuple(sorted(listeners)))


def _diagnose_timeout(
    prober: Prober, runtime: ContainerRuntime, server: ContainerRecord, now_ms: int
) -> Cause:
    facts = Frozen(server=server.name)
    own_answer = runtime.ask(prober.container_id, prober.kind, port=prober.port, now_ms=now_ms)
    if own_answer is None:
        return "hung", facts
    if prober.probe.exec is not None:
        return "slow_command", Frozen(command=_join_command(prober))
    answer_ms = runtime.behavior(server.name).answer_ms
    if answer_ms > 1_000 * prober.probe.timeout_seconds:
        return "slow", facts.evolve(takes_ms=answer_ms)
    takes_ms = runtime.delay_ms(prober.container_id, port=prober.port)
    if takes_ms >= FOREVER_MS:
        return "hung", facts
    return "queued", facts.evolve(takes_ms=takes_ms, cpu=measure_throttling(runtime, server.name))


def _diagnose_answer(
    prober: Prober, runtime: ContainerRuntime, server: ContainerRecord, now_ms: int
) -> Cause:
    probe = prober.probe
    behavior = runtime.behavior(server.name)
    pace = runtime.pace(server.name)
    loading_ms = behavior.find_loading_ms(prober.kind)
    if int((now_ms - server.started_ms) * pace) < loading_ms:
        cpu = measure_throttling(runtime, server.name)
        return "loading", Frozen(server=server.name, needs_ms=round(loading_ms / pace), cpu=cpu)
    own_answer = runtime.ask(prober.container_id, prober.kind, port=prober.port, now_ms=now_ms)
    if own_answer and probe.exec is not None:
        return "command", Frozen(command=_join_command(prober), code=prober.exit_code)
    if own_answer and prober.said:
        is_plain = "HTTPS" in prober.said
        return "plain_http" if is_plain else "protocol", Frozen(port=prober.port)
    if probe.http_get is None:
        return "unhealthy", Frozen(server=server.name)
    return "status", Frozen(path=probe.http_get.path or "/", status=read_status(prober, runtime))


def read_status(prober: Prober, runtime: ContainerRuntime) -> int:
    """Return the HTTP status of a failed probe."""
    if lacks_page(prober.container, prober.probe):
        return prober.status or 404
    return prober.status or runtime.behavior(prober.container.name).error_status


def _join_command(prober: Prober) -> str:
    return " ".join(prober.probe.exec.command) if prober.probe.exec is not None else ""
