"""Measure slides, print them and take screenshots of them with the installed Chromium, which
Playwright controls.

Any installed Chromium or Chrome works; Playwright's own browsers are not needed. Set
`K8SEDU_CHROMIUM` if the browser is in an unusual location.

Left out: Firefox and Safari. They can show decks, but only Chromium prints them to PDF.
"""

import os
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from k8sedu.errors import K8sEduError
from k8sedu.host.installing import install_hint_for_extra, install_hint_for_program

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page

FLAGS = (
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    # Chromium would prepare the list below its address bar, which takes as long as a deck
    "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup",
)
NAMES = (
    "chromium",
    "chromium-browser",
    "google-chrome",
    "google-chrome-stable",
    "chrome",
    "msedge",
)
INSTALL_PATHS = (
    "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
    "/Applications/Chromium.app/Contents/MacOS/Chromium",
    "C:/Program Files/Google/Chrome/Application/chrome.exe",
    "C:/Program Files (x86)/Microsoft/Edge/Application/msedge.exe",
)

PAGE_TIMEOUT_MS = 300_000
"""Maximum time for a page to become ready. On a busy machine, this takes a minute instead of a
second.
"""


class BrowserError(K8sEduError):
    """No browser was found, or the page has an error."""


class BrowserTimeoutError(BrowserError):
    """A page was not ready in time, or was too large for the browser."""


@contextmanager
def report_timeout(activity: str) -> Iterator[None]:
    """Replace Playwright's report of a timeout or a crash with one sentence about an activity."""
    from playwright.sync_api import Error
    from playwright.sync_api import TimeoutError as PlaywrightTimeoutError

    try:
        yield
    except PlaywrightTimeoutError as error:
        raise BrowserTimeoutError(f"{activity} timed out") from error
    except Error as error:
        if "crashed" not in error.message.partition("\n")[0]:
            raise
        raise BrowserTimeoutError(f"{activity} crashed the browser") from error


def executable() -> str:
    """Return the path of Chromium.

    Raises:
        BrowserError: no browser was found.
    """
    path = os.environ.get("K8SEDU_CHROMIUM") or next(filter(None, map(shutil.which, NAMES)), None)
    path = path or next((place for place in INSTALL_PATHS if Path(place).exists()), None)
    if path is None or not Path(path).exists():
        problem = f"no Chromium at {path}" if path else "no Chromium or Chrome was found"
        remedy = f"install one ({install_hint_for_program('chromium')}), or set K8SEDU_CHROMIUM to its path"
        raise BrowserError(f"{problem}; it is needed to measure and print slides: {remedy}")
    return path


@contextmanager
def create_browser_folder() -> Iterator[Path]:
    """Create a temporary folder that every browser can read. It is in the user's home directory if
    that is writable.
    """
    home = Path.home()
    with tempfile.TemporaryDirectory(
        prefix="k8sedu-", dir=home if os.access(home, os.W_OK) else None
    ) as folder:
        yield Path(folder)


@contextmanager
def chromium() -> Iterator[Browser]:
    """Start a headless browser that runs until the end of the `with` block."""
    path = executable()
    try:
        from playwright.sync_api import Error, sync_playwright
    except ImportError as error:
        raise BrowserError(
            f"playwright, which controls the browser, is not installed: {install_hint_for_extra('slides')}"
        ) from error
    try:
        engine = sync_playwright().start()
    except Error as error:
        # Playwright needs a process without a running event loop; a notebook has one.
        raise BrowserError(
            "the browser cannot be started from a notebook: run k8sedu slides in a terminal"
        ) from error
    try:
        try:
            browser = engine.chromium.launch(
                executable_path=path, args=list(FLAGS), timeout=PAGE_TIMEOUT_MS
            )
        except Error as error:
            raise BrowserError(
                f"the browser {path} did not start; set K8SEDU_CHROMIUM to the path of another one"
            ) from error
        yield browser
    finally:
        engine.stop()


class Visit:
    """An open page, together with the network requests and the errors that it has caused."""

    def __init__(self, page: Page) -> None:
        """Record the page's network requests and errors."""
        self.page = page
        self.outside: list[str] = []
        """The URLs that the page has requested from the network."""
        self.errors: list[str] = []
        page.on("request", lambda request: self._record_request(request.url))
        page.on("pageerror", lambda error: self.errors.append(str(error)))

    def _record_request(self, url: str) -> None:
        if not url.startswith(("file:", "blob:", "data:", "about:")):
            self.outside.append(url)

    def open_offline(self, file: Path, query: str = "") -> Page:
        """Open a local file without network access."""
        self.page.context.set_offline(True)
        self.page.goto(file.resolve().as_uri() + query)
        return self.page

    def check(self, name: str) -> None:
        """Reject a page that sent a network request or had a script error.

        Raises:
            BrowserError: the page sent a request, or one of its scripts failed.
        """
        if self.outside:
            raise BrowserError(
                f"{name}: the page requests {self.outside[0]} from the network, but it must be"
                " self-contained"
            )
        if self.errors:
            raise BrowserError(f"{name}: a script in the page failed: {self.errors[0]}")
