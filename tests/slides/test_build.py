import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from k8sedu.markup.browser import BrowserError
from k8sedu.markup.notebook import Cell, Notebook
from k8sedu.slides.build import DeckOptions, build_series, write

NOTEBOOK = Notebook(
    Path("a.ipynb"),
    (Cell("t", "markdown", "# T"), Cell("n", "markdown", "say this", {"tags": ["notes"]})),
)


def test_without_a_browser_only_a_strict_build_fails(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A strict build keeps the existing deck. Any other writes it, and says what is missing."""
    monkeypatch.setenv("K8SEDU_CHROMIUM", "/no/such/browser")
    target = tmp_path / "deck.html"
    target.write_text("yesterday's")
    with pytest.raises(BrowserError, match="no Chromium at /no/such/browser"):
        write(NOTEBOOK, DeckOptions(html=target, strict=True))
    assert target.read_text() == "yesterday's"
    (remark,) = write(NOTEBOOK, DeckOptions(html=target)).remarks
    assert "no Chromium at /no/such/browser" in remark
    assert "say this" in target.read_text(encoding="utf-8")


def test_a_deck_may_be_left_unmeasured(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """With this option, the deck is built without a browser; language and notes are as
    requested.
    """
    monkeypatch.setenv("K8SEDU_CHROMIUM", "/no/such/browser")
    target = tmp_path / "deck.html"
    deck = write(NOTEBOOK, DeckOptions(html=target, measured=False, notes=False, language="zh"))
    assert deck.title == "T"
    html = target.read_text(encoding="utf-8")
    assert '<html lang="zh-Hans"' in html
    assert "say this" not in html


@pytest.mark.parametrize("extra", ["pdf", "pptx"])
def test_paper_needs_a_browser(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, extra: str) -> None:
    """PDF and PowerPoint are created by the browser, so they cannot be built without one."""
    monkeypatch.setenv("K8SEDU_CHROMIUM", "/no/such/browser")
    with pytest.raises(BrowserError):
        write(
            NOTEBOOK,
            DeckOptions(
                html=tmp_path / "deck.html", measured=False, **{extra: tmp_path / f"deck.{extra}"}
            ),
        )
    assert list(tmp_path.iterdir()) == []


def test_a_series_has_its_notebooks_in_order_with_distinct_addresses(tmp_path: Path) -> None:
    """Both notebooks have a cell with the same id."""
    paths = [tmp_path / "Votes.ipynb", tmp_path / "Logs.ipynb"]
    for path in paths:
        cell = {"id": "a", "cell_type": "markdown", "metadata": {}, "source": f"# {path.stem}"}
        path.write_text(
            json.dumps({"cells": [cell], "metadata": {}, "nbformat": 4, "nbformat_minor": 5})
        )
    order = DeckOptions(html=tmp_path / "deck.html", saved=True, measured=False, theme="dark")
    deck = build_series(paths, order)
    assert deck.title == "Votes · Logs"
    assert [slide.cell for slide in deck.slides] == ["part1-a", "part2-a"]
    assert '<html lang="en" data-theme="dark">' in order.html.read_text("utf-8")


@pytest.mark.needs("chromium")
def test_a_timeout_keeps_the_html(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """It is a remark, or an error if more was ordered. Only a strict build writes nothing."""
    monkeypatch.setattr("k8sedu.slides.build.PAGE_TIMEOUT_MS", 1)

    def build_deck(name: str, **options: Any) -> tuple[str, ...]:
        # Playwright runs only once in a thread, and other tests keep it running in this one.
        with ThreadPoolExecutor(1) as thread:
            order = DeckOptions(html=tmp_path / f"{name}.html", **options)
            return thread.submit(write, NOTEBOOK, order).result().remarks

    (remark,) = build_deck("plain")
    assert remark.startswith("measuring the deck timed out, so the HTML was written")
    with pytest.raises(BrowserError, match=r"paper.html was written, but the export to .*a.pdf"):
        build_deck("paper", pdf=tmp_path / "a.pdf")
    with pytest.raises(BrowserError, match="--strict did not write"):
        build_deck("strict", strict=True)
    assert {file.name for file in tmp_path.iterdir()} == {"plain.html", "paper.html"}
