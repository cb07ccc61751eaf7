"""Tests for the choice of a proxy: this computer is always reached directly."""

import os
import threading
import urllib.request
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

import pytest

from k8sedu.etcd.serving.remote import Remote, RemoteError
from k8sedu.host.http_proxy import open_url, proxy_for

PROXY = "http://proxy.invalid:3128"


@pytest.fixture(autouse=True)
def _no_proxy(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)


@pytest.fixture
def server() -> Iterator[tuple[str, list[str]]]:
    """Return the URL of a server and the targets of its requests. A request to a proxy has a whole
    URL as its target.
    """
    targets: list[str] = []

    class Recorder(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            targets.append(self.path)
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_: Any) -> None:
            pass

    with HTTPServer(("127.0.0.1", 0), Recorder) as found:
        threading.Thread(target=found.serve_forever, args=(0.01,), daemon=True).start()
        yield f"http://127.0.0.1:{found.server_port}", targets
        found.shutdown()


@pytest.mark.parametrize("variable", ["HTTPS_PROXY", "https_proxy", "ALL_PROXY", "all_proxy"])
def test_only_other_computers_get_the_proxy(monkeypatch: pytest.MonkeyPatch, variable: str) -> None:
    """Every spelling of this computer is an exception, and so are the hosts in NO_PROXY."""
    monkeypatch.setenv(variable, PROXY)
    monkeypatch.setenv("NO_PROXY", ".campus.example")
    local = ("127.0.0.1", "127.8.9.1", "[::1]", "[::ffff:127.0.0.1]", "LocalHost.", "0.0.0.0")
    for host in (*local, "kind.localhost", "k8s.campus.example"):
        assert proxy_for(f"https://{host}:6443") == "", host
    for host in ("192.0.2.1", "localhost.example", "127.0.0.1.example"):
        assert proxy_for(f"https://{host}:6443") == PROXY, host


def test_a_request_to_another_computer_uses_the_proxy(
    server: tuple[str, list[str]], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The same server is reached once directly, and once as a proxy."""
    url, targets = server
    monkeypatch.setenv("HTTP_PROXY", url)
    for address in (url, "http://etcd.invalid"):
        open_url(urllib.request.Request(f"{address}/v3", b"{}"), timeout_s=60).close()
    assert targets == ["/v3", "http://etcd.invalid/v3"]


def test_a_local_etcd_is_reached_directly(
    server: tuple[str, list[str]], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The client for a real etcd follows the same rule."""
    url, targets = server
    monkeypatch.setenv("http_proxy", url)
    with pytest.raises(RemoteError, match="not from etcd"):
        Remote(url)
    assert targets == ["/v3/maintenance/status"]
