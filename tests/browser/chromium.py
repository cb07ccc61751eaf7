"""A real browser for tests, a page that must not use the network, and a real JupyterLab."""

import http.client
import json
import os
import socket
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, TextIO

import pytest
from support.needs import path_of

from k8sedu.markup.browser import FLAGS

PATIENCE_MS = 1000 * int(os.environ.get("K8SEDU_PATIENCE_S", "600"))
"""Tests wait for events, however long they take on a busy machine; this timeout ends a test whose
event never comes. Set `K8SEDU_PATIENCE_S` to see such a failure sooner.
"""

RUN_ALL = """async (path) => {
    const panel = await jupyterapp.commands.execute('docmanager:open', { path });
    await panel.sessionContext.ready;
    await panel.sessionContext.session.kernel.info;
    jupyterapp.shell.activateById(panel.id);
    return await jupyterapp.commands.execute('notebook:run-all-cells');
}"""
"""Open a notebook, wait until its kernel is known, run all cells, and return whether this
succeeded. Works in JupyterLab 4.2 to 4.7.
"""


@contextmanager
def open_browser() -> Iterator[Any]:
    """Yield Chromium."""
    playwright = pytest.importorskip(
        "playwright.sync_api", reason="playwright is not installed: pip install '.[test]'"
    )
    with playwright.sync_playwright() as engine:
        browser = engine.chromium.launch(
            executable_path=path_of("chromium"), args=list(FLAGS), timeout=PATIENCE_MS
        )
        yield browser
        browser.close()


@dataclass
class Watched:
    """A page with all its requests and errors."""

    page: Any
    requests: list[str] = field(default_factory=list)
    failed: list[str] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        """Start listening."""
        self.page.on("request", lambda request: self.requests.append(request.url))
        self.page.on("requestfailed", lambda request: self.failed.append(request.url))
        self.page.on("pageerror", lambda error: self.errors.append(str(error)))
        self.page.on(
            "console",
            lambda message: self.errors.append(message.text) if message.type == "error" else None,
        )

    def forget(self) -> None:
        """Clear the requests and errors of earlier tests."""
        for told in (self.requests, self.failed, self.errors):
            told.clear()

    def no_failed_requests(self) -> None:
        """Check that no request failed and no script raised an error."""
        assert not self.failed, f"the page asked in vain for {self.failed}"
        assert not self.errors, f"the page complained: {self.errors}"

    def no_network(self) -> None:
        """Check that the page requested only itself."""
        self.no_failed_requests()
        outside = [url for url in self.requests if not url.startswith(("file:", "blob:", "data:"))]
        assert not outside, f"the page asked the network for {outside}"


@dataclass
class Lab:
    """A running JupyterLab and its folder."""

    url: str
    folder: Path

    def write(self, name: str, *cells: str) -> None:
        """Write a notebook to the folder."""
        body = [
            {
                "cell_type": "code",
                "id": f"cell-{i}",
                "metadata": {},
                "outputs": [],
                "execution_count": None,
                "source": cell,
            }
            for i, cell in enumerate(cells)
        ]
        kernel = {
            "kernelspec": {"name": "python3", "display_name": "Python 3", "language": "python"}
        }
        notebook = {"cells": body, "metadata": kernel, "nbformat": 4, "nbformat_minor": 5}
        (self.folder / name).write_text(json.dumps(notebook), encoding="utf-8")

    def run_all(self, page: Any, name: str) -> None:
        """Open a notebook and run all its cells: the application is asked for its commands, since
        the words of its menus change. On a busy machine it learns them late.
        """
        page.wait_for_function("jupyterapp.commands.hasCommand('docmanager:open')")
        assert page.evaluate(RUN_ALL, name), "JupyterLab did not run the notebook"

    def end_kernels(self) -> None:
        """Stop all kernels, which belong to closed pages."""
        with urllib.request.urlopen(f"{self.url}/api/kernels", timeout=600) as answer:
            kernels = json.load(answer)
        for kernel in kernels:
            order = urllib.request.Request(
                f"{self.url}/api/kernels/{kernel['id']}", method="DELETE"
            )
            urllib.request.urlopen(order, timeout=600).close()


@contextmanager
def open_lab(folder: Path, **variables: str) -> Iterator[Lab]:
    """Start a real JupyterLab on a free local port, with only this folder and these environment
    variables.
    """
    pytest.importorskip("jupyterlab", reason="JupyterLab is not installed: pip install '.[lab]'")
    pytest.importorskip("ipykernel", reason="ipykernel is not installed: pip install '.[lab]'")
    options: dict[str, Any] = {"ServerApp.port_retries": 0, "ServerApp.root_dir": str(folder)}
    options |= {"IdentityProvider.token": "", "ServerApp.password": ""}
    options["ServerApp.disable_check_xsrf"] = True  # so that tests may stop kernels
    more = (
        "--no-browser",
        "--allow-root",
        "--ServerApp.open_browser=False",
        "--LabApp.expose_app_in_browser=True",
        "--LabApp.news_url=",
        "--LabApp.check_for_updates_class=jupyterlab.NeverCheckForUpdate",
    )
    notices = (
        folder
        / ".settings"
        / "@jupyterlab"
        / "apputils-extension"
        / "notification.jupyterlab-settings"
    )
    notices.parent.mkdir(parents=True)
    notices.write_text(
        '{"fetchNews": "false", "checkForUpdates": false, "doNotDisturbMode": true}',
        encoding="utf-8",
    )
    # An autosave during a test's own save opens the "File Changed" dialog, which nobody answers.
    documents = notices.parents[1] / "docmanager-extension" / "plugin.jupyterlab-settings"
    documents.parent.mkdir()
    documents.write_text('{"autosave": false}', encoding="utf-8")
    environment = (
        os.environ
        | variables
        | {
            f"JUPYTER_{name}_DIR": str(folder / f".{name.lower()}")
            for name in ("CONFIG", "RUNTIME")
        }
    )
    environment |= {
        "JUPYTERLAB_WORKSPACES_DIR": str(folder / ".workspaces"),
        "JUPYTERLAB_SETTINGS_DIR": str(folder / ".settings"),
    }
    command = [
        sys.executable,
        "-m",
        "jupyterlab",
        *more,
        *(f"--{name}={value}" for name, value in options.items()),
    ]
    with (folder / ".lab.log").open("w") as log:
        server, url = _start(command, environment, log)
        try:
            yield Lab(url, folder)
        finally:
            server.terminate()
            server.wait(timeout=600)


def _start(
    command: list[str], environment: dict[str, str], log: TextIO
) -> tuple[subprocess.Popen[bytes], str]:
    """Return the server and its address. A different process may use a free port first, so several
    ports are tried.
    """
    for _ in range(5):
        port = _free_port()
        server = subprocess.Popen(
            [*command, f"--ServerApp.port={port}"], stdout=log, stderr=log, env=environment
        )
        if starts_answering(f"http://127.0.0.1:{port}", server):
            return server, f"http://127.0.0.1:{port}"
        server.kill()
        server.wait()
    raise AssertionError(
        f"JupyterLab did not answer: {Path(log.name).read_text(encoding='utf-8')[-2000:]}"
    )


def _free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


def starts_answering(url: str, server: subprocess.Popen[bytes]) -> bool:
    """Wait until the server responds at its address; return False if it ends, or after ten
    minutes.
    """
    for _ in range(2_400):
        if server.poll() is not None:
            return False
        try:
            urllib.request.urlopen(f"{url}/api", timeout=60).close()
        except urllib.error.HTTPError as refusal:
            refusal.close()  # a hub's proxy answers before the hub, and Python warns of open errors
        except urllib.error.URLError, http.client.HTTPException, ConnectionError, TimeoutError:
            pass
        else:
            return True
        time.sleep(0.25)
    return False
