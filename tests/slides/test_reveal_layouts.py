"""Tests for versions of sphinx-revealjs that keep reveal.js in other places."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from k8sedu.markup.notebook import NotebookError
from k8sedu.slides import reveal


@pytest.mark.parametrize("folder", ["_static/revealjs", "themes/static/revealjs6"])
@pytest.mark.parametrize("notes", ["plugin/notes/notes.js", "dist/plugin/notes.js"])
def test_reveal_5_and_6_are_found(
    folder: str, notes: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Version 6 has moved its plugins. If a file is missing, the message says what to install."""
    for name in ("dist/reveal.js", "dist/reset.css", "dist/reveal.css", notes):
        (tmp_path / folder / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / folder / name).write_text(name)
    spec = SimpleNamespace(submodule_search_locations=[str(tmp_path)])
    monkeypatch.setattr(reveal, "find_spec", lambda _: spec)
    monkeypatch.setattr(reveal, "folder", reveal.folder.__wrapped__)
    assert (reveal.script(), reveal.notes_script()) == ("dist/reveal.js", notes)
    assert reveal.style() == "dist/reset.cssdist/reveal.css"
    (tmp_path / folder / notes).unlink()
    with pytest.raises(NotebookError, match=r"expected reveal\.js 5 or 6: .*sphinx-revealjs"):
        reveal.notes_script()
