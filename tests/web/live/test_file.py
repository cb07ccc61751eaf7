import zipfile
from dataclasses import replace
from pathlib import Path

import pytest

from k8sedu import mesos, raft
from k8sedu.raft.lab import lab
from k8sedu.web import live
from k8sedu.web.live.bytecode import pack_archive
from k8sedu.web.live.laboratories import RecipeError
from k8sedu.web.live.markup import LIVE
from k8sedu.web.live.pyodide import FILES


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """Return files with the names of Pyodide's; no browser reads them here."""
    for name in FILES:
        (tmp_path / name).write_bytes(pack_archive({}) if name.endswith(".zip") else b"{}")
    with zipfile.ZipFile(
        tmp_path / "numpy-2.6.0-cp314-cp314-pyemscripten_2026_0_wasm32.whl", "w"
    ) as wheel:
        wheel.writestr("numpy/__init__.py", "")
        wheel.writestr("numpy-2.6.0.dist-info/licenses/LICENSE.txt", "as you like </script>")
    return tmp_path


def test_one_file_has_the_laboratory_and_its_python(folder: Path) -> None:
    """The page needs no other file, and no text in it ends a script too early."""
    page = live.save(mesos.lab(), folder / "mesos.html", pyodide_folder=folder).read_text(
        encoding="utf-8"
    )
    assert LIVE in page
    assert "(window.k8seduPython ??= {})" in page
    assert "as you like </script>" not in page


def test_a_page_carries_the_licenses_of_its_python(folder: Path) -> None:
    """NumPy's license comes from its wheel, and the others from this package."""
    file = live.save(mesos.lab(), folder / "mesos.html", pyodide_folder=folder)
    page = file.read_text(encoding="utf-8")
    for notice in ("Mozilla Public", "The Kubernetes Authors", r"LICENSE.txt\n\nas you like"):
        assert notice in page


def test_what_no_page_can_open_is_refused(folder: Path) -> None:
    """A laboratory that was opened with a private run has no recipe; the error suggests saving
    a film, and no file is written.
    """
    laboratory = lab(trace=replace(raft.simulate(size=3, seed=7, duration_ms=50), is_private=True))
    with pytest.raises(RecipeError, match="its own `save` writes an animation"):
        live.save(laboratory, folder / "raft.html", pyodide_folder=folder)
    assert not (folder / "raft.html").exists()
