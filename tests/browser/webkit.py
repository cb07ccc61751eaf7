"""WebKit for tests: the engine of Safari, and of every browser on an iPhone.

Debian's package `webkit2gtk-driver` has its driver, and needs a screen: Xvfb is one without a
monitor.
"""

import os
import socket
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from support.needs import path_of

from browser.webdriver import PATIENCE_S, Window

SCREEN = "1600x1600x24"


@contextmanager
def open_webkit() -> Iterator[Window]:
    """Yield WebKit on a screen of its own."""
    binary = path_of("webkit")
    reading, writing = os.pipe()
    with subprocess.Popen(
        ["Xvfb", "-displayfd", str(writing), "-screen", "0", SCREEN],
        pass_fds=[writing],
        stderr=subprocess.DEVNULL,
    ) as display:
        os.close(writing)
        with os.fdopen(reading, encoding="ascii") as number:
            shown_on = f":{number.readline().strip()}"
        try:
            with _driven("WebKitWebDriver", binary, os.environ | {"DISPLAY": shown_on}) as window:
                yield window
        finally:
            display.terminate()


@contextmanager
def _driven(driver: str, binary: str, environment: dict[str, str]) -> Iterator[Window]:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        port = listener.getsockname()[1]
    with subprocess.Popen(
        [driver, f"--port={port}"],
        env=environment,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    ) as process:
        try:
            _wait_for(f"http://127.0.0.1:{port}/status")
            options: dict[str, Any] = {"binary": binary, "args": ["--automation"]}
            window = Window(
                f"http://127.0.0.1:{port}/session", {"webkitgtk:browserOptions": options}
            )
            try:
                yield window
            finally:
                window.close()
        finally:
            process.terminate()


def _wait_for(url: str) -> None:
    """Wait until the driver answers."""
    end = time.monotonic() + PATIENCE_S
    while True:
        try:
            urllib.request.urlopen(url, timeout=PATIENCE_S).close()
        except urllib.error.HTTPError as error:
            error.close()
            return
        except OSError:
            assert time.monotonic() < end, "the driver of WebKit does not answer"
            time.sleep(0.05)
        else:
            return
