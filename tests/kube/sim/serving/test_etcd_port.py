"""The etcd port of a served cluster answers only clients with its own certificate."""

import ssl
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path

import pytest

from k8sedu.etcd.api import PutRequest
from k8sedu.etcd.serving.grpc_server import GrpcServer
from k8sedu.etcd.serving.live import LiveGroup
from k8sedu.etcd.serving.remote import Remote, RemoteError
from k8sedu.kube.sim.serving.etcd_port import EtcdPort, etcd_port

LINES = (
    "POST /v3/kv/range",
    "POST /v3/watch",
    "POST /k8sedu/n1/v3/kv/range",
    "POST /k8sedu/n1/stop",
    "GET /k8sedu/members",
    "GET /metrics",
    "GET /health",
    "GET /version",
)


@pytest.fixture(scope="module")
def group() -> Iterator[LiveGroup]:
    """Return an etcd with one key."""
    with LiveGroup() as live:
        live.do(PutRequest("a", "hidden"))
        yield live


@pytest.fixture(scope="module")
def port(group: LiveGroup) -> Iterator[EtcdPort]:
    """Return the port of that etcd."""
    with etcd_port(group) as opened:
        yield opened


@pytest.fixture(scope="module")
def foreign() -> Iterator[Path]:
    """Return the folder with the client certificate of another server."""
    with etcd_port(LiveGroup()) as other:
        yield other.folder
    assert not other.folder.exists()


def test_plain_http_is_refused_on_every_path(port: EtcdPort) -> None:
    """Neither data nor control is available without TLS."""
    for line in LINES:
        with closing(HTTPConnection(port.url.removeprefix("https://"), timeout=60)) as connection:
            connection.request(*line.split(), '{"key": "YQ=="}')
            response = connection.getresponse()
            assert (response.status, b"client certificate" in response.read()) == (401, True)


def test_https_needs_this_servers_certificate(port: EtcdPort, foreign: Path) -> None:
    """Without a client certificate, or with a foreign one, the connection ends."""

    def status(folder: Path | None, host: str = "localhost") -> int:
        context = ssl.create_default_context(cafile=port.folder / "ca.crt")
        if folder is not None:
            context.load_cert_chain(folder / "client.crt", folder / "client.key")
        address = port.url.removeprefix("https://")
        with closing(HTTPSConnection(address, context=context, timeout=60)) as connection:
            connection.request("GET", "/metrics", headers={"Host": host})
            return connection.getresponse().status

    assert (status(port.folder), status(port.folder, "other.example")) == (200, 403)
    for folder in (None, foreign):
        with pytest.raises((ssl.SSLError, ConnectionError)):
            status(folder)


def test_grpc_needs_it_on_the_inner_port_too(
    group: LiveGroup, foreign: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Another user of the machine gains nothing by connecting to the gRPC server directly."""
    grpc = pytest.importorskip("grpc")
    inner = list[GrpcServer]()

    def start(*arguments: object) -> GrpcServer:
        inner.append(GrpcServer(*arguments))  # type: ignore[arg-type]  # passed on unchanged
        return inner[0]

    monkeypatch.setattr("k8sedu.etcd.serving.gateway.GrpcServer", start)
    monkeypatch.setattr(group, "stop", lambda: None)
    options = [("grpc.enable_http_proxy", 0)]

    def read(address: str, *files: Path) -> bytes:
        credentials = grpc.ssl_channel_credentials(*(file.read_bytes() for file in files))
        with (
            grpc.secure_channel(address, credentials, options)
            if files
            else grpc.insecure_channel(address, options)
        ) as channel:
            return bytes(channel.unary_unary("/etcdserverpb.KV/Range")(b"\n\x01a", timeout=60))

    with etcd_port(group) as port:
        outer, ca = port.url.removeprefix("https://"), port.folder / "ca.crt"
        assert b"hidden" in read(outer, ca, port.folder / "client.key", port.folder / "client.crt")
        for address in (outer, f"127.0.0.1:{inner[0].port}"):
            for files in ((), (ca,), (ca, foreign / "client.key", foreign / "client.crt")):
                with pytest.raises(grpc.RpcError, match="UNAVAILABLE"):
                    read(address, *files)


def test_our_own_client_follows_with_the_files_of_etcdctl(port: EtcdPort, group: LiveGroup) -> None:
    """A watch over TLS stays open, and a wrong file is named in one sentence."""
    ca, cert, key = (port.folder / name for name in ("ca.crt", "client.crt", "client.key"))
    remote = Remote(port.url, cacert=ca, cert=cert, key=key)
    revision = group.do(PutRequest("b", "new")).header.revision
    with remote.lock:
        assert remote.lock.wait_for(lambda: remote.store.revision >= revision, timeout=60)
    remote.stop()
    assert remote.store.range("b").kvs[0].value == b"new"
    with pytest.raises(RemoteError, match="expected the PEM files"):
        Remote(port.url, cacert=ca, cert=ca, key=key)
    with pytest.raises(RemoteError, match="must begin with https://"):
        Remote(port.url.replace("https", "http"))
