"""Firefox for tests."""

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from support.needs import path_of

from browser.webdriver import Window


@contextmanager
def open_firefox() -> Iterator[Window]:
    """Yield Firefox."""
    binary = path_of("firefox")
    driver = path_of("geckodriver")
    with subprocess.Popen(
        [driver, "--port=0"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
    ) as process:
        assert process.stdout is not None
        try:
            port = (
                next(line for line in process.stdout if "Listening on" in line)
                .rpartition(":")[2]
                .strip()
            )
            options = {"binary": binary, "args": ["-headless"]}
            browser = Window(f"http://127.0.0.1:{port}/session", {"moz:firefoxOptions": options})
            try:
                yield browser
            finally:
                browser.close()  # Firefox keeps running if only the driver is stopped
        finally:
            process.terminate()
