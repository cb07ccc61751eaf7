"""Tests for `k8sedu lab`."""

import importlib.util
import json
import os
import shutil
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from browser.chromium import starts_answering
from click.testing import CliRunner

import k8sedu
from k8sedu.cli import lab, main
from k8sedu.host.installing import install_hint_for_extra


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The command copies the lessons into the current folder."""
    monkeypatch.chdir(tmp_path)


def test_a_checkout_opens_copies(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A student never works in the committed lessons. Inside the copies, the command opens them."""
    told = f"Lessons: {tmp_path / 'k8sedu-notebooks'}\n"
    assert CliRunner().invoke(main, ["lab", "--dry-run"]).output == told
    monkeypatch.chdir(tmp_path / "k8sedu-notebooks")
    assert CliRunner().invoke(main, ["lab", "--dry-run"]).output == told


def test_an_installed_package_lays_copies_out(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Without a checkout, the packaged lessons are copied to the user's folder, and changed ones
    are listed.
    """
    site = tmp_path / "site" / "k8sedu"
    shutil.copytree(Path(k8sedu.__file__).parent.parent / "notebooks", site / "notebooks")
    monkeypatch.setattr(k8sedu, "__file__", str(site / "__init__.py"))
    assert CliRunner().invoke(main, ["lab", "--dry-run"]).exit_code == 0
    copied = tmp_path / "k8sedu-notebooks" / "00_map.ipynb"
    copied.write_text("my own map")
    (copied.parent / "toolkit.ipynb").write_text("my own tour")
    (site / "notebooks" / "toolkit.ipynb").write_text('{"cells": []}')
    said = CliRunner().invoke(main, ["lab", "--dry-run"]).output
    assert "not updated, because you changed it: toolkit.ipynb" in said
    assert "00_map.ipynb; continue in 00_map_new.ipynb" in said
    assert copied.read_text() == "my own map"


def test_lab_starts_jupyter_on_the_map(monkeypatch: pytest.MonkeyPatch) -> None:
    """The options are passed to JupyterLab, whose root is the lessons' folder, and its exit code is
    returned.
    """
    calls = []

    start = subprocess.Popen

    def popen(call: list[str], *, env: dict[str, str]) -> subprocess.Popen[bytes]:
        calls.append(call)
        assert (
            Path(env["JUPYTER_PATH"].split(os.pathsep)[0]) / "kernels" / "python3" / "kernel.json"
        ).exists()
        settings = Path(env["JUPYTER_CONFIG_PATH"].split(os.pathsep)[0]) / "labconfig"
        page = json.loads((settings / "page_config.json").read_text(encoding="utf-8"))
        assert "00_map.ipynb" in json.loads(page["k8seduLaunch"])["course"]
        return start([sys.executable, "-c", "raise SystemExit(3)"])

    monkeypatch.setattr(lab.subprocess, "Popen", popen)
    result = CliRunner().invoke(main, ["lab", "--no-browser", "--port", "9999"])
    assert result.exit_code == 3
    assert {"--no-browser", "--port=9999", "--LabApp.default_url=/lab/tree/00_map.ipynb"} <= set(
        calls[0]
    )


def test_on_a_hub_the_link_is_printed(tmp_path: Path) -> None:
    """No second server starts. A folder that the hub cannot show is refused, and stays empty."""
    hub = {"JUPYTERHUB_SERVICE_PREFIX": "/user/ada/", "JUPYTER_SERVER_ROOT": str(tmp_path / "a")}
    refused = CliRunner().invoke(main, ["lab"], env=hub)
    assert (refused.exit_code, [*tmp_path.iterdir()]) == (1, [])
    assert "this hub shows only the files in" in refused.stderr
    hub["JUPYTER_SERVER_ROOT"] = str(tmp_path)
    path = "/user/ada/lab/tree/k8sedu-notebooks/00_map.ipynb\n"
    assert CliRunner().invoke(main, ["lab"], env=hub).output.endswith(f"on your hub: {path}")
    hub["JUPYTERHUB_PUBLIC_URL"] = "https://example.org/user/ada/"
    assert CliRunner().invoke(main, ["lab"], env=hub).output.endswith(f"https://example.org{path}")


@pytest.mark.parametrize(("user", "allowed"), [(0, True), (1000, False)])
def test_only_root_needs_leave(monkeypatch: pytest.MonkeyPatch, user: int, allowed: bool) -> None:
    """Jupyter only accepts the root user with an option, which is added for root only."""
    monkeypatch.setattr(os, "geteuid", lambda: user, raising=False)
    assert (
        "--allow-root" in lab.jupyter_command(Path("lessons"), browser=True, port=None)
    ) is allowed


def test_without_jupyterlab_the_remedy_is_told(monkeypatch: pytest.MonkeyPatch) -> None:
    """If JupyterLab is missing, the message contains the command to install it."""
    monkeypatch.setattr(importlib.util, "find_spec", lambda name: None)
    result = CliRunner().invoke(main, ["lab"])
    assert result.exit_code == 1
    assert (
        result.stderr
        == f"Error: JupyterLab is not installed; install it with: {install_hint_for_extra('lab')}\n"
    )


SERVER = """
from pathlib import Path
from k8sedu.cli import lab
raise SystemExit(lab.open_jupyter(lab.jupyter_command(Path.cwd(), browser=False, port=None)))
"""
CELL = """
import helper, random, six
import matplotlib.pyplot as plt
from k8sedu import raft
from k8sedu.host.processes import pool
with pool(1) as processes:
    print(helper.ANSWER, *processes.map(abs, [-1]), six.PY3, 0 <= random.random() < 1)
"""


def asked(server: dict[str, str], path: str, **body: object) -> dict[str, Any]:
    """Return the server's response to a request."""
    request = urllib.request.Request(
        server["url"] + path,
        json.dumps(body).encode(),
        {"Authorization": f"token {server['token']}"},
    )
    with urllib.request.urlopen(request) as answer:
        return dict(json.loads(answer.read() or b"{}"))


@contextmanager
def opened(folder: Path, runtime: Path) -> Iterator[dict[str, str]]:
    """Open JupyterLab with `k8sedu lab` for a folder, and return the data about the server."""
    environment = os.environ | {
        "JUPYTER_RUNTIME_DIR": str(runtime),
        "JUPYTER_CONFIG_DIR": str(folder / "config"),
    }
    call = [sys.executable, "-P", "-c", SERVER]
    with subprocess.Popen(call, cwd=folder, env=environment, stderr=subprocess.DEVNULL) as process:
        try:
            while not [*runtime.glob("jpserver-*.html")]:  # it is written after the other file
                assert process.poll() is None, "JupyterLab did not start"
                time.sleep(0.1)
            (told,) = runtime.glob("jpserver-*.json")
            server = json.loads(told.read_text())
            # Jupyter writes both files before it listens.
            assert starts_answering(server["url"].rstrip("/"), process), "JupyterLab ended"
            yield server
        finally:
            process.terminate()


@pytest.mark.skipif(os.name == "nt", reason="Windows ends a process without telling it")
def test_a_students_files_hide_no_package(tmp_path: Path) -> None:
    """JupyterLab starts and lessons run even if the folder contains `six.py` and `random.py`;
    modules next to a notebook can be imported.

    Ending the command also ends JupyterLab.
    """
    client = pytest.importorskip(
        "jupyter_client", reason="JupyterLab is not installed: pip install '.[lab]'"
    )
    for name in ("random.py", "six.py", "yaml.py"):
        (tmp_path / name).write_text("raise SystemExit('a file of the student')")
    (tmp_path / "helper.py").write_text("ANSWER = 42")
    said: list[str] = []
    with opened(tmp_path, tmp_path / "runtime") as server:
        kernel = asked(server, "api/kernels", name="python3")
        talk = client.BlockingKernelClient(
            connection_file=str(tmp_path / "runtime" / f"kernel-{kernel['id']}.json")
        )
        talk.load_connection_file()
        talk.start_channels()
        talk.execute_interactive(
            CELL,
            output_hook=lambda message: said.append(
                str(message["content"].get("text", message["content"]))
            ),
        )
        talk.stop_channels()
    assert "42 1 True True\n" in said
    with pytest.raises(urllib.error.URLError):
        urllib.request.urlopen(server["url"])
