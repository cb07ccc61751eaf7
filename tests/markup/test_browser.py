import sys
from pathlib import Path

import pytest

from k8sedu.host import browser_files
from k8sedu.host.browser_files import is_readable_by_browser
from k8sedu.markup.browser import (
    BrowserError,
    Visit,
    create_browser_folder,
    executable,
)


class Page:
    """A page that only stores its listeners."""

    def __init__(self) -> None:
        self.listeners: dict[str, object] = {}

    def on(self, kind: str, listener: object) -> None:
        """Store a listener."""
        self.listeners[kind] = listener


def test_a_missing_browser_is_told_with_its_remedy(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """If Chromium is missing, the message says what it is needed for and how to install it."""
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.delenv("K8SEDU_CHROMIUM", raising=False)
    monkeypatch.setattr("k8sedu.markup.browser.INSTALL_PATHS", ())
    with pytest.raises(
        BrowserError,
        match="no Chromium or Chrome was found; it is needed to measure and print slides: install one",
    ):
        executable()


def test_a_browser_can_be_named(monkeypatch: pytest.MonkeyPatch) -> None:
    """`K8SEDU_CHROMIUM` is used if it exists; otherwise, there is an error."""
    monkeypatch.setenv("K8SEDU_CHROMIUM", sys.executable)
    assert executable() == sys.executable
    monkeypatch.setenv("K8SEDU_CHROMIUM", "/no/such/browser")
    with pytest.raises(BrowserError, match="no Chromium at /no/such/browser"):
        executable()


def test_a_page_that_asks_the_network_is_refused() -> None:
    """Files, blobs and data URLs are allowed; any other address is reported."""
    page = Page()
    visit = Visit(page)  # type: ignore[arg-type]  # a page of playwright is not needed to hear requests
    for url in ("file:///a", "blob:b", "data:,c", "about:blank"):
        visit._record_request(url)
    visit.check("deck")
    visit._record_request("https://unpkg.com/reveal.js")
    with pytest.raises(
        BrowserError, match=r"deck: the page requests https://unpkg\.com/reveal\.js"
    ):
        visit.check("deck")


def test_a_broken_script_is_refused() -> None:
    """If a script of a deck raises an error, the deck is not written."""
    visit = Visit(Page())  # type: ignore[arg-type]  # as above
    visit.errors.append("x is not defined")
    with pytest.raises(BrowserError, match="a script in the page failed: x is not defined"):
        visit.check("deck")


def test_a_page_lies_where_every_browser_reads(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """Chromium installed as a snap cannot read /tmp or hidden folders, so pages are temporarily
    stored in a visible folder in the user's home.
    """
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("USERPROFILE", str(tmp_path))
    with create_browser_folder() as folder:
        assert folder.parent == tmp_path
        assert not folder.name.startswith(".")
    assert list(tmp_path.iterdir()) == []
    monkeypatch.setattr(browser_files, "SNAPS", tmp_path)
    places = [tmp_path / "a.html", tmp_path / ".cache" / "a.html", tmp_path.parent / "a.html"]
    assert [*map(is_readable_by_browser, places)] == [True, False, False]
    monkeypatch.setattr(browser_files, "SNAPS", tmp_path / "nowhere")
    assert all(map(is_readable_by_browser, places))
