"""`k8sedu kube serve` prints lines that work when pasted, and keeps its files to its owner."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner
from support.needs import path_of

from k8sedu.cli import play

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="needs sh and file modes")


@pytest.mark.parametrize(
    "has_etcdctl", [False, pytest.param(True, marks=pytest.mark.needs("etcdctl"))]
)
def test_the_printed_lines_work_and_the_files_are_private(
    tmp_path: Path, has_etcdctl: bool
) -> None:
    """Even with a generous umask, an older data folder, and quotes in the names of folders."""
    data, temporary = tmp_path / "Ann's $cluster", tmp_path / "my temp"
    data.mkdir()
    temporary.mkdir()
    (data / "token").write_text("sesame\n", encoding="utf-8")
    (data / "token").chmod(0o644)
    call = [sys.executable, "-m", "k8sedu", "kube", "serve", "--listen", "127.0.0.1:0"]
    with subprocess.Popen(
        [*call, "--nodes", "1", "--data", data.name],
        cwd=tmp_path,
        env={**os.environ, "TMPDIR": str(temporary)},
        umask=0,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as server:
        assert server.stdout is not None
        try:
            _, export, etcdctl = (server.stdout.readline().partition(": ")[2] for _ in range(3))
            assert pasted(f'{export}printf %s "$KUBECONFIG"') == str(data / "kubeconfig")
            if has_etcdctl:
                clients = str(Path(path_of("etcdctl")).parent)
                assert "/registry/namespaces/default" in pasted(etcdctl, clients)
                without_key = re.sub(r" --cert .*", " --command-timeout 1s get a", etcdctl.strip())
                assert "Error" in pasted(f"{without_key} 2>&1 || true", clients)
            assert readable_by_others(tmp_path) == []
        finally:
            _, errors = server.communicate("save run.jsonl\nquit\n", timeout=120)
    assert "Handshake failed" not in errors
    words = [str(tmp_path / "run.jsonl"), "-o", str(tmp_path / "run.html"), "--no-open"]
    assert CliRunner().invoke(play.command, words).exit_code == 0
    assert readable_by_others(tmp_path) == []
    assert list(temporary.iterdir()) == []


def pasted(line: str, *folders: str) -> str:
    """Return the output of a line in a new terminal, which has these folders on its PATH."""
    path = os.pathsep.join([*folders, os.defpath])
    return subprocess.check_output(["sh", "-c", line], env={"PATH": path}, text=True, timeout=120)


def readable_by_others(folder: Path) -> list[Path]:
    """Return the files in a folder that other users have any permission for."""
    return [file for file in folder.rglob("*") if file.is_file() and file.stat().st_mode & 0o077]
