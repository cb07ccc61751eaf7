"""Every `save` writes the format that the name of its file says, or lists what it can write."""

from collections.abc import Callable
from pathlib import Path

import pytest

from k8sedu import raft
from k8sedu.host.suffixes import SuffixError
from k8sedu.raft.views.paper_figures.diagram import role_diagram
from k8sedu.stage.plots import charts
from k8sedu.trace import Trace
from k8sedu.web.live import file

RUN = raft.simulate(size=3, seed=1, duration_ms=200)
SAVES: dict[str, Callable[[Path], object]] = {
    "run": RUN.save,
    "chart": lambda path: charts.save(charts.axes(None, title="A chart"), path),
    "picture": lambda path: role_diagram().save(path),
    "live lab": lambda path: file.save(raft.lab(), path),
}


@pytest.mark.parametrize(
    ("what", "name", "start"),
    [
        ("run", "a.jsonl", b'{"format"'),
        ("run", "a.trace", b'{"format"'),
        ("run", "a.jsonl.gz", b"\x1f\x8b"),
        ("chart", "a", b"<?xml"),
        ("chart", "a.PNG", b"\x89PNG"),
        ("chart", "a.pdf", b"%PDF"),
        ("picture", "a.svg", b"<svg"),
        ("picture", "a.png", b"\x89PNG"),
        ("picture", "a.pdf", b"%PDF"),
    ],
)
def test_the_suffix_chooses_the_format(what: str, name: str, start: bytes, tmp_path: Path) -> None:
    """A name without the suffix of a format gets the usual one."""
    SAVES[what](tmp_path / name)
    assert (tmp_path / name).read_bytes().startswith(start)
    assert what != "run" or Trace.load(tmp_path / name) == RUN


@pytest.mark.parametrize("what", SAVES)
def test_another_format_is_refused(what: str, tmp_path: Path) -> None:
    """No file is written."""
    with pytest.raises(
        SuffixError, match=rf"a {what} as 'a.gif', expected a name that ends with \."
    ):
        SAVES[what](tmp_path / "a.gif")
    charts.plt.close("all")
    assert list(tmp_path.iterdir()) == []
