import re
from collections.abc import Iterator
from pathlib import Path

import matplotlib as mpl
import matplotlib.pyplot as plt
import nbformat
import pytest
from nbclient import NotebookClient

from k8sedu import Words, etcd, language
from k8sedu.stage.plots import charts


@pytest.fixture(autouse=True)
def _closed() -> Iterator[None]:
    with mpl.rc_context({"backend": "agg"}):
        yield
    plt.close("all")
    language("en")


def chart() -> mpl.axes.Axes:
    ax = charts.axes(title="Two terms", y="node")
    ax.barh(["n1", "n2"], [500_000, 900_000], color=[charts.term_colour(1), charts.term_colour(2)])
    charts.time_axis(ax, start_us=0, end_us=1_200_000)
    return ax


def test_a_saved_chart_is_the_same_every_time(tmp_path: Path) -> None:
    """The same chart always gives the same bytes, without a date or a random ID."""
    first = charts.save(chart(), tmp_path / "a.svg").read_bytes()
    assert first == charts.save(chart(), tmp_path / "b.svg").read_bytes()


def test_time_is_read_in_milliseconds() -> None:
    """Data in microseconds has ticks in milliseconds, and the axis has this unit."""
    ax = chart()
    ax.figure.canvas.draw()
    assert "(ms)" in ax.get_xlabel()
    assert [tick.get_text() for tick in ax.get_xticklabels()][:3] == ["0", "200", "400"]


def test_a_chart_draws_on_the_axes_given() -> None:
    """With `ax`, no new figure is created, and the user's settings do not change."""
    _, ax = plt.subplots()
    before = mpl.rcParams["axes.titlesize"]
    assert charts.axes(ax, title="x") is ax
    assert mpl.rcParams["axes.titlesize"] == before


@pytest.mark.needs("chinese-font")
def test_chinese_titles_are_set_in_a_font_that_has_them(capsys: pytest.CaptureFixture[str]) -> None:
    """If a Chinese font is installed, no character is missing."""
    language("zh")
    ax = charts.axes(title=Words("terms", "每个任期一种颜色"))
    ax.text(0.1, 0.1, "领导者")
    charts.svg(ax)
    assert not capsys.readouterr().err


def test_a_notebook_shows_every_chart() -> None:
    """Every chart appears below its cell, not only the first."""
    notebook = nbformat.v4.new_notebook()
    notebook.cells = [
        nbformat.v4.new_code_cell(f"from k8sedu.stage import charts\ncharts.axes(title='{n}')")
        for n in range(3)
    ]
    NotebookClient(notebook, timeout=600).execute()
    assert all(
        any("image/png" in output.get("data", {}) for output in cell.outputs)
        for cell in notebook.cells
    )


def test_a_chart_is_small_in_a_saved_notebook() -> None:
    """Jupyter indents and quotes each line, and matplotlib writes one for each point of a path."""
    chart = etcd.simulate("at 2s put web 3", duration="3s").plot("terms").figure
    html = chart._repr_html_()
    assert html.count("\n") < 10
    assert html.count("<path") == 2 * charts.svg(chart).count("<path")
    assert not re.search(r' d="[^"]*\.\d{3}', html)
