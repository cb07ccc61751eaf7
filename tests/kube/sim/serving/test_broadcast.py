"""Tests for watches over HTTP: each client receives all events in order, and does not delay
others.
"""

import json
import socket
import time
from collections.abc import Iterator
from itertools import count
from typing import Any
from urllib.request import urlopen

import pytest

from k8sedu.kube.rest.messages import Request
from k8sedu.kube.sim.serving import broadcast
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

MAPS = "/api/v1/namespaces/shop/configmaps"
LARGE = 40
"""A number of 200 kB objects that exceeds every buffer."""


@pytest.fixture(scope="module")
def served() -> Iterator[ServedCluster]:
    """Return a cluster with an empty namespace."""
    with ServedCluster(Settings(nodes=1, requests_per_s=0), token="") as cluster:
        create(cluster, "/api/v1/namespaces", "shop")
        yield cluster


def create(served: ServedCluster, path: str, name: str, text: str = "") -> None:
    """Create an object."""
    document = {"metadata": {"name": name}} | ({"data": {"text": text}} if text else {})
    served.answer(
        Request.of(
            "POST", path, {"Content-Type": "application/json"}, json.dumps(document).encode()
        )
    )


def watch(served: ServedCluster, query: str = "") -> socket.socket:
    """Open a watch without reading from it."""
    line = socket.create_connection(("127.0.0.1", int(served.url.rpartition(":")[2])), timeout=300)
    line.sendall(f"GET {MAPS}?watch=true{query} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
    return line


def names(line: socket.socket, last: str) -> list[str]:
    """Read events up to the given object, and return the names."""
    found: list[str] = []
    with line.makefile("rb") as file:
        while last not in found:
            text = file.readline()
            assert text
            found += (
                [json.loads(text)["object"]["metadata"]["name"]] if text.startswith(b"{") else []
            )
    return found


def test_nobody_waits_for_a_slow_client(served: ServedCluster) -> None:
    """A client that does not read delays no other, and receives all events later."""
    with watch(served) as slow, watch(served) as quick:
        time.sleep(0.3)
        for number in range(LARGE):
            create(served, MAPS, f"large-{number}", "x" * 200_000)
        expected = [f"large-{number}" for number in range(LARGE)]
        assert names(quick, expected[-1]) == expected
        assert names(slow, expected[-1]) == expected


def test_a_read_does_not_overtake_a_watch(
    served: ServedCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If a client has read an object, the watches have its event, even if sending is slow."""
    sent, send_now = list[str](), broadcast.Listener.send_now

    def slowly(listener: broadcast.Listener, events: list[Any], now_ms: int) -> None:
        time.sleep(0.1)
        sent.extend(event.object.name for event in events)
        send_now(listener, events, now_ms)

    monkeypatch.setattr(broadcast, "LAG_S", 20)
    monkeypatch.setattr(broadcast.Listener, "send_now", slowly)
    with watch(served, f"&resourceVersion={served.version}") as line:
        for number in count():  # the first events come from the connection's own thread
            create(served, MAPS, name := f"early-{number}")
            names(line, name)
            if name in sent:
                break
        create(served, MAPS, "read")
        urlopen(f"{served.url}{MAPS}/read", timeout=300).close()
        assert "read" in sent


def test_a_watch_ends(served: ServedCluster) -> None:
    """A watch ends after its timeout, and is released when the client disconnects."""
    server = served.live.cluster.connect("kubectl").server
    began_s = time.monotonic()
    with (
        watch(
            served, "&timeoutSeconds=1&resourceVersion=0&fieldSelector=metadata.name=none"
        ) as line,
        line.makefile("rb") as file,
    ):
        assert file.read().endswith(b"\r\n0\r\n\r\n")
        assert time.monotonic() - began_s > 0.9
    watch(served).close()
    deadline_s = time.monotonic() + 300
    while any(
        each.is_open and each.selection.namespace == "shop" for each in server.watches.values()
    ):
        assert time.monotonic() < deadline_s
        time.sleep(0.05)
