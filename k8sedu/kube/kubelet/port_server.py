"""The ports of a Pod: which container receives a request, and what it answers.

All containers of a Pod share one address. A known server listens only on its own ports, so a
Service with the wrong `targetPort` gets "connection refused", as in a real cluster. A program that
this simulation does not know listens on the ports that its container declares and on those that its
settings suggest (`program_settings`), or on every port if it declares none. It answers with the
name of its Pod. These are guesses, so an event reports them.
"""

from typing import TYPE_CHECKING, NamedTuple

from k8sedu.kube.api.objects.pod import HttpGet
from k8sedu.kube.images.inside import Inside
from k8sedu.kube.images.known_images.http import NO_REPLY, HttpRequest, HttpResponse
from k8sedu.kube.kubelet.behavior import ANY_PORT
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.kubelet.planned_ends import make_exit
from k8sedu.kube.kubelet.probe_findings import OpenPort
from k8sedu.kube.kubelet.program_settings import undeclared_ports
from k8sedu.kube.kubelet.server import Fetch, view_inside_container
from k8sedu.kube.kubelet.worker import PodWorker

if TYPE_CHECKING:
    # The servers need the shell, so they load with the first request.
    from k8sedu.kube.images.image_servers.servers import Server, Words

MAX_PROBE_REDIRECTS = 10
"""A kubelet follows this many redirects of a probe, as long as they stay on the same host."""


class Listener(NamedTuple):
    """The container that listens on a port."""

    record: ContainerRecord
    inside: Inside
    server: Server | None
    """The server in the container, or None if its program is not known."""
    words: Words
    """The command that has started the server."""


def choose_server(worker: PodWorker) -> str:
    """Return the container that serves requests if no port decides: the one whose behavior sets a
    request rate, otherwise the first one.
    """
    names = [container.name for container in worker.pod.spec.containers]
    return next(
        (name for name in names if worker.runtime.behavior(name).answers_per_s is not None),
        names[0],
    )


def listener(worker: PodWorker, port: int, fetch: Fetch | None, *, now_ms: int) -> Listener | None:
    """Return the container that listens on a port of a Pod, or None if there is none."""
    from k8sedu.kube.images.image_servers.servers import server_of

    runtime = worker.runtime
    unknown: list[Listener] = []
    # The oldest container comes first.
    for record in reversed(runtime.seen.running):
        view = view_inside_container(worker, record.name, fetch)._replace(now_ms=now_ms)
        known_server = server_of(view)
        if known_server is not None:
            server, words = known_server
            if port in server.ports(view, words):
                return Listener(record, view, server, words)
        elif runtime.commands.may_listen(record.id):
            words = runtime.commands.server(record.id)
            if (database := _find_database(port, view, words)) is not None:
                return Listener(record, view, database, words)
            unknown.append(Listener(record, view, None, ()))
    return _guess_listener(worker, unknown, port)


def _find_database(port: int, view: Inside, words: Words) -> Server | None:
    """Return the database that a script has started on a port. A web server does not count, because
    its answers depend on files that the simulation may not have.
    """
    from k8sedu.kube.images.image_servers.servers import SERVERS

    server = SERVERS.get(words[0].rpartition("/")[2]) if words else None
    # Only a web server has `respond`.
    if server is None or server.respond is not None:
        return None
    return server if port in server.ports(view, words) else None


def _guess_listener(worker: PodWorker, unknown: list[Listener], port: int) -> Listener | None:
    """Return the unknown program that declares a port, or else one whose settings suggest the
    port, or else one that declares no port at all.
    """
    for candidate in unknown:
        ports = _ports_of(worker, candidate)
        has_scenario_port = bool(worker.runtime.behavior(candidate.record.name).port)
        if port in ports or (port == ANY_PORT and not has_scenario_port):
            return candidate
    for candidate in unknown:
        if _evidence_for(worker, candidate, port):
            return candidate
    for candidate in unknown:
        if not _ports_of(worker, candidate):
            return candidate
    # No program listens. That is a guess, too, unless a scenario has set the program's port.
    for candidate in unknown:
        if not worker.runtime.behavior(candidate.record.name).port:
            declared = ", ".join(map(str, _ports_of(worker, candidate)))
            guess = f"listens only on its declared ports ({declared}), so port {port} is closed"
            _report_guess(worker, candidate, guess)
    return None


def _ports_of(worker: PodWorker, target: Listener) -> list[int]:
    """Return the port that a scenario gives a program, or else those in its manifest."""
    scenario_port = worker.runtime.behavior(target.record.name).port
    declared = {port.container_port for port in target.inside.site.container.ports}
    return [scenario_port] if scenario_port else sorted(declared)


def _evidence_for(worker: PodWorker, target: Listener, port: int) -> str:
    """Return why a program seems to listen on a port, or "". A scenario's port overrides it."""
    if worker.runtime.behavior(target.record.name).port:
        return ""
    return undeclared_ports(target.inside.site.container).get(port, "")


def _report_undeclared_port(worker: PodWorker, target: Listener, port: int) -> None:
    """Report that a request is answered on a port that its container does not declare."""
    declared = _ports_of(worker, target)
    if target.server is not None or port in declared:
        return
    if evidence := _evidence_for(worker, target, port):
        _report_guess(worker, target, f"listens on port {port}, since {evidence}")
    elif not declared:
        _report_guess(
            worker, target, f"listens on port {port}, since the container declares no ports"
        )


def _report_guess(worker: PodWorker, target: Listener, guess: str) -> None:
    problem = f'does not know the program in "{target.record.image}"'
    sentence = f"{problem}, and assumes that it {guess}"
    worker.runtime.commands.guesses.tell(target.record.name, "port", sentence)


def is_open(worker: PodWorker, port: int, *, now_ms: int) -> bool:
    """Return whether a container listens on a port of a Pod, at any address."""
    return listener(worker, port, None, now_ms=now_ms) is not None


def is_reachable(worker: PodWorker, port: int, *, now_ms: int) -> bool:
    """Return whether a container listens on a port at the Pod's IP address, as Services and probes
    require. The kubelet shares the loopback address of a Pod in the node's network.
    """
    target = listener(worker, port, None, now_ms=now_ms)
    return target is not None and (worker.pod.spec.host_network or not _is_private(target, port))


def is_private(worker: PodWorker, port: int, *, now_ms: int) -> bool:
    """Return whether a container listens on a port only at a loopback address."""
    target = listener(worker, port, None, now_ms=now_ms)
    return target is not None and _is_private(target, port)


def list_open_ports(worker: PodWorker) -> list[OpenPort]:
    """Return the ports of the known servers in a Pod on a detailed node."""
    if not worker.runtime.has_network:
        return []
    from k8sedu.kube.images.image_servers.servers import server_of

    ports = []
    for record in worker.runtime.seen.running:
        view = view_inside_container(worker, record.name)
        if (known_server := server_of(view)) is not None:
            server, words = known_server
            ports += [
                OpenPort(record.name, port, server.is_private(view, words, port))
                for port in server.ports(view, words)
            ]
    return ports


def _is_private(target: Listener, port: int) -> bool:
    return target.server is not None and target.server.is_private(target.inside, target.words, port)


def respond(
    worker: PodWorker, port: int, request: HttpRequest, fetch: Fetch | None, *, now_ms: int
) -> HttpResponse | None:
    """Return a Pod's response to an HTTP request, or None if no container listens on the port."""
    target = listener(worker, port, fetch, now_ms=now_ms)
    if target is None:
        return None
    _report_undeclared_port(worker, target, port)
    record, view, server, words = target
    if server is None:
        return HttpResponse(f"{worker.pod.name} answers ({view.site.container.image})\n")
    if server.respond is None:
        # This server does not speak HTTP.
        return HttpResponse("", NO_REPLY)
    response = server.respond(view, words, request, port)
    worker.runtime.commands.write_log(record.id, response.log, now_ms=now_ms)
    if response.exit_code is not None:
        worker.runtime.plan(record.id, make_exit(now_ms, response.exit_code))
    return response


def page_status(worker: PodWorker, port: int, page: HttpGet, now_ms: int) -> int | None:
    """Return the status with which a Pod answers a probe, or None if its program is not known. The
    request does not appear in the log of the container, because the simulation skips probes whose
    results are already known, and the log would be incomplete.
    """
    target = listener(worker, port, None, now_ms=now_ms)
    if target is not None:
        _report_undeclared_port(worker, target, port)
    if target is None or target.server is None or target.server.respond is None:
        return None
    headers = {header["name"].lower(): header.get("value", "") for header in page.http_headers}
    request = HttpRequest(page.path, headers=headers)
    origin = f"http://{target.inside.address}:{port}".removesuffix(":80")
    for _ in range(MAX_PROBE_REDIRECTS):
        response = target.server.respond(target.inside, target.words, request, port)
        location = dict(response.headers).get("Location", "").removeprefix(origin)
        if not location.startswith("/") or "$" in location:  # nginx's variables stay unexpanded
            break
        request = request._replace(target=location)
    if location:
        guess = f'does not follow the redirect of a probe to "{location}"; a real probe may fail'
        worker.runtime.commands.guesses.tell(target.record.name, "probe", guess)
    return response.status


def respond_to_text(
    worker: PodWorker,
    port: int,
    text: str,
    fetch: Fetch | None,
    *,
    client: str = "",
    is_udp: bool = False,
    now_ms: int,
) -> str | None:
    """Return what a Pod answers to plain text on a port, or None if no container listens there.

    Redis runs the commands in the text. An HTTP server rejects text that is not a request.
    """
    from k8sedu.kube.images.shell import redis

    if is_udp:
        return _answer_datagram(worker, text, fetch, client=client, now_ms=now_ms)
    target = listener(worker, port, fetch, now_ms=now_ms)
    if target is None:
        return None
    _report_undeclared_port(worker, target, port)
    record, view, server, words = target
    if redis.is_server(words):
        for guess in redis.simplifications(view, words):
            worker.runtime.commands.guesses.tell(record.name, "program", guess)
        return redis.serve(view, words, text)
    if server is None or server.respond is None or not text.strip():
        return ""
    request_words = text.split()
    # A request begins like `GET /path`.
    if len(request_words) > 1 and request_words[0].isupper() and request_words[1].startswith("/"):
        method, path = request_words[:2]
        request = HttpRequest(path, method, client=client)
        response = respond(worker, port, request, fetch, now_ms=now_ms)
        return response.head + response.body if response is not None else ""
    return HttpResponse("400 Bad Request", 400).head + "400 Bad Request"


def _answer_datagram(
    worker: PodWorker, text: str, fetch: Fetch | None, *, client: str, now_ms: int
) -> str | None:
    """Return the answer to a UDP packet. Only `agnhost netexec` sends one."""
    from k8sedu.kube.images.image_servers import netexec
    from k8sedu.kube.images.image_servers.servers import server_of

    for record in worker.runtime.seen.running:
        view = view_inside_container(worker, record.name, fetch)._replace(now_ms=now_ms)
        _, command = server_of(view) or (None, ())
        if command[:2] == ("/agnhost", "netexec"):
            return netexec.datagram(view, text, client)
    return None
