"""Measure the responses of a served cluster, compared with a server that has the same bytes in
memory.
"""

import json
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache, partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from recorded.clients import Shell
from timing.goals import Expect, Target

from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

pytestmark = [pytest.mark.bench, pytest.mark.timeout(600)]

PODS, WATCHERS, WRITES = 1_000, 100, 50
PAUSE_S = 0.5
TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json;as=Table;v=v1beta1;g=meta.k8s.io,application/json"
DISCOVERY = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json"
SETTINGS = Settings(nodes=1, requests_per_s=0, system_objects=True)
MAPS = "/api/v1/namespaces/default/configmaps"
LISTENERS = """
import selectors, socket, sys
chosen = selectors.DefaultSelector()
for _ in range(int(sys.argv[2])):
    line = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
    line.sendall(sys.argv[3].encode())
    chosen.register(line, selectors.EVENT_READ)
print("ready", flush=True)
while chosen.get_map():
    for key, _ in chosen.select():
        if not key.fileobj.recv(1 << 16):
            chosen.unregister(key.fileobj)
"""
"""A program for a separate process that opens connections and reads everything."""


IN_SMALL: dict[str, Any] = {"PODS": 3, "WATCHERS": 2, "WRITES": 1, "PAUSE_S": 0.01}


def post(served: ServedCluster, path: str, document: Any) -> None:
    """Create an object."""
    answer = served.answer(
        Request.of(
            "POST", path, {"Content-Type": "application/json"}, json.dumps(document).encode()
        )
    )
    assert getattr(answer, "status", 0) == 201


def answer_of(served: ServedCluster, path: str) -> Answer:
    """Return the response that kubectl receives."""
    answer = served.answer(
        Request.of("GET", path, {"Accept": TABLE if path.startswith("/api/v1") else DISCOVERY}, b"")
    )
    assert isinstance(answer, Answer)
    return answer


@contextmanager
def from_memory(respond: Callable[[str], Answer]) -> Iterator[str]:
    """A server that keeps the first response for each path. The responses cannot be prepared,
    because the path of a list's second page depends on the revision of the first.
    """
    remembered = cache(respond)

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self) -> None:
            answer = remembered(self.path)
            self.send_response(200)
            self.send_header("Content-Type", answer.content_type)
            self.send_header("Content-Length", str(len(answer.body)))
            self.end_headers()
            self.wfile.write(answer.body)

        def log_message(self, format: str, *args: Any) -> None:  # noqa: A002 (the name in http.server)
            """Print nothing."""

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield f"http://127.0.0.1:{server.server_address[1]}"
    finally:
        server.shutdown()
        server.server_close()


@pytest.mark.needs("kubectl")
def test_get_pods(expect: Expect, tmp_path: Path) -> None:
    """`kubectl get pods` with a thousand Pods takes at most twice as long as with a server that has
    the same bytes in memory.
    """
    spec = {"schedulerName": "nobody", "containers": [{"name": "c", "image": "web:1"}]}
    with ServedCluster(SETTINGS, token="") as served:
        for number in range(PODS):
            post(
                served,
                "/api/v1/namespaces/default/pods",
                {"metadata": {"name": f"web-{number}"}, "spec": spec},
            )
        shell = Shell(served, tmp_path, "1.35")
        assert shell.run("kubectl get pods")[0].count("\n") == PODS + 1
        with from_memory(partial(answer_of, served)) as address:
            from_address = f"kubectl get pods --server {address}"
            _seconds(shell, from_address)  # fills the memory
            expect(
                lambda: _seconds(shell, "kubectl get pods") / _seconds(shell, from_address),
                {
                    "kubectl get pods, 1,000 Pods / the same bytes from memory": Target(
                        goal=2, bound=2
                    )
                },
                turns=5,
            )


def _seconds(shell: Shell, line: str) -> float:
    start = time.perf_counter()
    assert shell.run(line)[2] == 0
    return time.perf_counter() - start


def test_watchers(expect: Expect) -> None:
    """With a hundred watches, a write needs no more CPU time than a hundred threads that wait and
    send the same bytes.
    """
    expect(
        lambda: _cost_of_watches() / _cost_of_threads(),
        {
            "sending a write to 100 watches / 100 threads sending the same bytes": Target(
                goal=1, bound=1
            )
        },
    )


def _cost_of_watches() -> float:
    """Return the CPU time that a hundred watches add to a write."""
    with ServedCluster(SETTINGS, token="") as served:

        def write(number: int) -> None:
            name = f"map-{time.monotonic_ns()}-{number}"
            post(served, MAPS, {"metadata": {"name": name}, "data": {"text": "x" * 1_000}})

        alone_s = _per_write(write)
        port = served.url.rpartition(":")[2]
        with _listening(port, f"GET {MAPS}?watch=true HTTP/1.1\r\nHost: localhost\r\n\r\n"):
            watches = served.live.cluster.connect("kubectl").server.watches
            assert sum(watch.is_open for watch in list(watches.values())) >= WATCHERS
            return _per_write(write) - alone_s


def _cost_of_threads() -> float:
    """Return the CPU time in which a hundred threads send the bytes of a write."""
    with _raw_tellers() as (port, tell), _listening(port, ""):
        return _per_write(tell)


def _per_write(write: Callable[[int], None]) -> float:
    """Return the CPU time of a write, including all threads that react to it."""
    time.sleep(PAUSE_S)
    start = time.process_time()
    for number in range(WRITES):
        write(number)
        time.sleep(0.05)
    return (time.process_time() - start) / WRITES


@contextmanager
def _listening(port: str, asked: str) -> Iterator[None]:
    listeners = subprocess.Popen(
        [sys.executable, "-c", LISTENERS, port, str(WATCHERS), asked], stdout=subprocess.PIPE
    )
    try:
        assert listeners.stdout is not None
        listeners.stdout.readline()
        time.sleep(2 * PAUSE_S)
        yield
    finally:
        listeners.kill()
        listeners.communicate()


@contextmanager
def _raw_tellers() -> Iterator[tuple[str, Callable[[int], None]]]:
    """Start threads that each wait for a line and send it to one client."""
    import socket

    news, lines = threading.Condition(), [b""]
    is_over = threading.Event()

    def follow(connection: socket.socket) -> None:
        seen = 1
        with connection:
            while not is_over.is_set():
                with news:
                    news.wait_for(
                        lambda known=seen: len(lines) > known or is_over.is_set(), timeout=1
                    )
                    fresh, seen = lines[seen:], len(lines)
                for line in fresh:
                    connection.sendall(line)

    def accept() -> None:
        for _ in range(WATCHERS):
            threading.Thread(target=follow, args=(door.accept()[0],), daemon=True).start()

    def tell(_: int) -> None:
        with news:
            lines.append(b"x" * 1_400)
            news.notify_all()

    with socket.create_server(("127.0.0.1", 0), backlog=WATCHERS) as door:
        threading.Thread(target=accept, daemon=True).start()
        yield str(door.getsockname()[1]), tell
        is_over.set()
