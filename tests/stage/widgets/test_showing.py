"""Outside a notebook, a player says how to see it, and `show()` opens its page."""

import os
import subprocess
import sys
import tempfile
import webbrowser
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import IPython
import pytest
from support.sample_film import specimen

from k8sedu import kube
from k8sedu.host import browser_files
from k8sedu.language import using_language
from k8sedu.stage import DocumentError, Player


@pytest.fixture(autouse=True)
def opened(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Return the pages that a browser should open, on a machine without snaps or a kernel."""
    pages: list[str] = []
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    monkeypatch.setattr(browser_files, "SNAPS", tmp_path / "snaps")
    monkeypatch.setattr(IPython, "get_ipython", lambda: None)
    monkeypatch.setattr(webbrowser, "open", lambda page: pages.append(page) or True)
    return pages


def test_show_opens_the_page(opened, tmp_path, capsys):
    """The page may hold a private run, so other users cannot read it."""
    player = Player(specimen())
    player.show()
    (page,) = tmp_path.iterdir()
    assert opened == [page.resolve().as_uri()]
    assert page.read_text(encoding="utf-8") == player.to_html()
    assert os.name == "nt" or page.stat().st_mode & 0o077 == 0
    assert f"Opened {page}" in capsys.readouterr().err


def test_without_a_browser_the_file_is_named(tmp_path, monkeypatch, capsys):
    """On a server, the user can still fetch the page."""
    monkeypatch.setattr(webbrowser, "open", lambda _: False)
    Player(specimen()).show()
    (page,) = tmp_path.iterdir()
    assert f"Open {page} yourself" in capsys.readouterr().err


def test_a_snap_gets_the_page_in_the_home_directory(opened, tmp_path, monkeypatch):
    """Ubuntu's browsers cannot read the temporary folder."""
    for name in ("snaps", "home"):
        (tmp_path / name).mkdir()
    monkeypatch.setattr(Path, "home", lambda: tmp_path / "home")
    Player(specimen()).show()
    assert opened == [page.resolve().as_uri() for page in (tmp_path / "home").iterdir()] != []


def test_a_failure_leaves_no_file(opened, tmp_path, monkeypatch):
    """The error reaches the caller."""

    def refuse(_):
        raise DocumentError("too large")

    monkeypatch.setattr(Player, "to_html", refuse)
    with pytest.raises(DocumentError):
        Player(specimen()).show()
    assert opened == list(tmp_path.iterdir()) == []


def test_an_argument_replaces_the_film(opened):
    """Nothing is opened then."""
    player = Player(specimen())
    player.show(replace(specimen(), title="Another"))
    assert (player.film.title, opened) == ("Another", [])


def test_a_lab_opens_too(opened):
    """This lab and its base class both have their own `show`."""
    kube.lab().show()
    assert len(opened) == 1


def test_the_text_says_how_to_see_the_player():
    """`print` keeps the one line that stored programs write."""
    player = Player(specimen())
    for text in (repr(player), player._repr_mimebundle_()[0]["text/plain"]):
        summary, hint = text.splitlines()
        assert summary == str(player)
        assert ".show()" in hint
        assert '.save("run.html")' in hint
    with using_language("zh"):
        assert "浏览器" in repr(player)


def test_a_notebook_displays_the_player(opened, monkeypatch):
    """The browser may be on another machine than the kernel, and the text needs no hint."""
    player = Player(specimen())
    displayed = []
    monkeypatch.setattr(IPython, "get_ipython", lambda: SimpleNamespace(kernel=None))
    monkeypatch.setattr("IPython.display.display", displayed.append)
    player.show()
    assert (displayed, opened, repr(player)) == ([player], [], str(player))


def test_ipython_in_a_terminal_prints_the_hint(tmp_path):
    """It asks for the text in another way than plain Python does."""
    code = "from k8sedu import raft; raft.simulate(duration='200ms').play()"
    command = [sys.executable, "-m", "IPython", f"--ipython-dir={tmp_path}", "-c", code]
    assert ".show()" in subprocess.check_output(command, encoding="utf-8")
