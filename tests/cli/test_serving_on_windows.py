"""Tests for Ctrl-C on a simulated Windows (`support/windows.py`)."""

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from support import windows

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the simulation needs Linux")

PATIENCE_S = 300
ETCD = ("etcd", "serve", "--listen", "127.0.0.1:0", "--data", "data")
KUBE = ("kube", "serve", "--listen", "127.0.0.1:0", "--data", "data")


@contextmanager
def started(folder: Path, *words: str) -> Iterator[subprocess.Popen[bytes]]:
    """Start a command whose streams are pipes in a Western code page."""
    environment = os.environ | {
        "K8SEDU_HOME": str(folder / "home"),
        "KUBECONFIG": str(folder / "data" / "kubeconfig"),
        "PYTHONWARNDEFAULTENCODING": "1",
        "PYTHONIOENCODING": "cp1252:surrogateescape",
        "PYTHONUNBUFFERED": "1",
    }
    with subprocess.Popen(
        [sys.executable, windows.__file__, *words],
        cwd=folder,
        env=environment,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def read_until(process: subprocess.Popen[bytes], wanted: bytes) -> None:
    """Read the output up to the first line that contains these bytes."""
    assert process.stdout is not None
    lines = []
    for line in process.stdout:
        if wanted in line:
            return
        lines.append(line)
    pytest.fail(b"".join(lines).decode("cp1252"))


def interrupted(process: subprocess.Popen[bytes]) -> tuple[int, bytes]:
    """Press Ctrl-C while the input is still open. Return the exit code and the last output."""
    assert process.stdout is not None
    process.send_signal(signal.SIGINT)
    return process.wait(PATIENCE_S), process.stdout.read()


def test_ctrl_c_ends_etcd(tmp_path: Path) -> None:
    """The server stops although its input is still open."""
    with started(tmp_path, *ETCD, "--members", "3") as process:
        read_until(process, b"listening on")
        assert interrupted(process)[0] == 0


def test_a_cluster_obeys_typed_lines_and_ctrl_c(tmp_path: Path) -> None:
    """Lines as PowerShell pipes them are run, and a run is saved under a Chinese name. Ctrl-C
    stops a controller, and then the cluster.
    """
    (tmp_path / "idle.py").write_text("def reconcile(shop, api):\n    pass", encoding="utf-8")
    definition = Path(__file__).parents[1] / "kube" / "custom_controllers" / "shop.yaml"
    run = ("kube", "run", "idle.py", "--definition", str(definition), "--apply")
    with started(tmp_path, *KUBE) as process:
        assert process.stdin is not None
        process.stdin.write("get nodes\r\nsave 运行.jsonl\r\n".encode("utf-8-sig"))
        process.stdin.flush()
        read_until(process, b"node-3 ")
        read_until(process, b"saved ")
        with started(tmp_path, *run) as controller:
            read_until(controller, b"Ctrl-C stops it")
            assert interrupted(controller) == (0, b"stopped\n")
        code, said = interrupted(process)
    assert (code, said.endswith(b"stopped\n")) == (0, True), said
    assert (tmp_path / "运行.jsonl").exists()


def test_ctrl_c_ends_a_vote(tmp_path: Path) -> None:
    """The counts are printed, even for a choice that the code page cannot show."""
    with started(tmp_path, "vote", "Who leads?", "n1", "无", "--no-open") as process:
        read_until(process, b"Only this computer")
        code, said = interrupted(process)
    assert (code, said.endswith(b"    0  n1\n    0  \\u65e0\n")) == (0, True), said


def test_ctrl_c_ends_jupyterlab(tmp_path: Path) -> None:
    """`k8sedu lab` does not outlive Ctrl-C, and neither does the program that it has started."""
    (tmp_path / "jupyterlab.py").write_text(
        "import time\nprint('serving')\ntime.sleep(900)", encoding="utf-8"
    )
    # Jupyter's libraries see that this is Linux, so they are loaded before the simulation starts.
    (tmp_path / "sitecustomize.py").write_text("import ipykernel.kernelspec", encoding="utf-8")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PYTHONPATH", str(tmp_path), prepend=os.pathsep)
        with started(tmp_path, "lab") as process:
            read_until(process, b"serving")
            assert interrupted(process) == (130, b"")
