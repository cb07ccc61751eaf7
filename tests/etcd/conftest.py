"""Start a real etcd with one member on the loopback interface, for tests that compare with it."""

import socket
import subprocess
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

import pytest
from support.needs import path_of

RealEtcd = Callable[[Path], AbstractContextManager[tuple[str, "subprocess.Popen[bytes]"]]]


def free_port() -> int:
    """Return a free port on the loopback interface."""
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port: int = probe.getsockname()[1]
        return port


@contextmanager
def run_etcd(folder: Path) -> Iterator[tuple[str, subprocess.Popen[bytes]]]:
    """Start an etcd with an empty folder, yield its address and process, and kill it at the end."""
    client, peer = f"http://127.0.0.1:{free_port()}", f"http://127.0.0.1:{free_port()}"
    process = subprocess.Popen(
        [
            path_of("etcd"),
            "--data-dir",
            str(folder),
            "--listen-client-urls",
            client,
            "--advertise-client-urls",
            client,
            "--listen-peer-urls",
            peer,
            "--initial-advertise-peer-urls",
            peer,
            "--initial-cluster",
            f"default={peer}",
            "--unsafe-no-fsync",
            "--log-level",
            "error",
        ],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    try:
        _wait_until_ready(client)
        yield client, process
    finally:
        process.kill()
        process.wait()


def _wait_until_ready(client: str) -> None:
    """Wait until etcd has elected itself as leader."""
    for _ in range(6_000):
        try:
            with urllib.request.urlopen(
                urllib.request.Request(f"{client}/v3/kv/range", b'{"key": "YQ=="}'), timeout=600
            ) as response:
                if b"header" in response.read():
                    return
        except OSError:
            pass
        time.sleep(0.05)
    pytest.fail("the real etcd did not start within five minutes")


@pytest.fixture(scope="session")
def real_etcd() -> RealEtcd:
    """Return a function that starts a real etcd."""
    return run_etcd
