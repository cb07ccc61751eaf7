"""Tests for gRPC, which shares port and store with the JSON gateway and has the messages of the
real etcd.
"""

import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.request import urlopen

import pytest
from support.needs import path_of

from k8sedu.etcd.api import CompactionRequest, DeleteRangeRequest, PutRequest, StatusRequest
from k8sedu.etcd.disk.bolt import Bolt
from k8sedu.etcd.serving.gateway import Gateway

CHECKSUM_BYTES = 32
TXN = 'value("a") = "1"\n\nput b yes\nget b\n\nput b no\n\n'


@pytest.fixture(scope="module")
def gateway() -> Iterator[Gateway]:
    """Return a server with a store."""
    with Gateway() as served:
        yield served


@pytest.fixture
def etcdctl(gateway: Gateway) -> Any:
    """Run the real etcdctl with this server."""
    program = path_of("etcdctl")

    def run(*words: str, typed: str = "") -> str:
        place = gateway.url.removeprefix("http://")
        call = [str(program), "--endpoints", place, "--command-timeout", "20s", *words]
        done = subprocess.run(
            call,
            input=typed,
            capture_output=True,
            text=True,
            env={"ETCDCTL_API": "3"},
            timeout=60,
            check=False,
        )
        return done.stdout or done.stderr

    return run


@pytest.mark.needs("etcdctl")
def test_the_real_etcdctl_reads_what_curl_writes(gateway: Gateway, etcdctl: Any) -> None:
    """Keys, transactions, leases and errors come from the same store."""
    gateway.live.do(PutRequest("a", "1"))
    assert etcdctl("get", "a") == "a\n1\n"
    assert etcdctl("txn", typed=TXN) == "SUCCESS\n\nOK\n\nb\nyes\n"
    lease = etcdctl("lease", "grant", "60").split()[1]
    assert etcdctl("put", f"--lease={lease}", "c", "x") == "OK\n"
    assert "attached keys([c])" in etcdctl("lease", "timetolive", lease, "--keys")
    assert "future revision" in etcdctl("get", "a", "--rev=999")


@pytest.mark.needs("etcdctl")
def test_a_saved_snapshot_is_a_database(gateway: Gateway, etcdctl: Any, tmp_path: Path) -> None:
    """`etcdctl snapshot save` writes a database that bbolt can open, with every record."""
    gateway.live.do(PutRequest("kept", "x" * 10_000))
    etcdctl("snapshot", "save", str(tmp_path / "all.db"))
    found = Bolt((tmp_path / "all.db").read_bytes()[:-CHECKSUM_BYTES])
    assert any(b"kept" in each.value for each in found.items("key"))
    assert f"{gateway.live.server.store.revision}," in etcdctl(
        "snapshot", "status", str(tmp_path / "all.db")
    )


def test_grpc_and_http_share_a_port(gateway: Gateway) -> None:
    """A client with grpcio can write and watch, and receives etcd's errors."""
    grpc = pytest.importorskip("grpc")
    with grpc.insecure_channel(gateway.url.removeprefix("http://")) as channel:
        watch = channel.stream_stream("/etcdserverpb.Watch/Watch")(
            iter([bytes.fromhex("0a050a03 6e6577")]), timeout=300
        )
        assert b"\x18\x01" in next(watch), "the watch is created"
        channel.unary_unary("/etcdserverpb.KV/Put")(bytes.fromhex("0a036e6577 120131"), timeout=300)
        assert b"new" in next(watch)
        for data, why in ((b"", "key is not provided"), (bytes(1_600_000), "request is too large")):
            with pytest.raises(grpc.RpcError) as refusal:
                channel.unary_unary("/etcdserverpb.KV/Put")(data, timeout=300)
            assert refusal.value.details() == f"etcdserver: {why}"
        watch.cancel()


@pytest.mark.parametrize("transport", ["http", "grpc"])
def test_only_defragmentation_shrinks_a_served_database(transport: str) -> None:
    """A compaction reduces only the size in use."""
    grpc = pytest.importorskip("grpc")
    with Gateway() as served:
        live = served.live
        live.do(PutRequest("big", bytes(500_000)))
        live.do(CompactionRequest(live.do(DeleteRangeRequest("big")).header.revision))
        status = live.do(StatusRequest())
        assert status.dbSize > 500_000 > status.dbSizeInUse
        if transport == "http":
            urlopen(f"{served.url}/v3/maintenance/defragment", b"{}", timeout=300).close()
        else:
            with grpc.insecure_channel(served.url.removeprefix("http://")) as channel:
                channel.unary_unary("/etcdserverpb.Maintenance/Defragment")(b"", timeout=300)
        assert live.do(StatusRequest()).dbSize == status.dbSizeInUse
