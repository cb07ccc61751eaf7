"""Tests for notebooks/toolkit.ipynb, the tour of the verbs."""

import json

import matplotlib.pyplot as plt
import pytest

from k8sedu import service
from k8sedu.course.reader.copies import edition_in, home
from k8sedu.publishing.tour import find_tour, run_tour, select_results
from k8sedu.web.pages.notebook import read

ENGLISH = "toolkit.ipynb"
CHINESE = "zh/toolkit.ipynb"
CHART = "base64,PD94bWw"
"""How the address of a chart begins: with an XML declaration."""


def test_students_get_the_same_visible_code_in_both_languages() -> None:
    """`k8sedu lab` copies both tours. No cell is folded, and only the language differs."""
    files = edition_in(home())
    codes = []
    for name in (ENGLISH, CHINESE):
        cells = read(files[name]).cells
        assert not any(cell.metadata for cell in cells)
        codes.append("\n".join(cell.source for cell in cells if cell.kind == "code"))
    assert codes[0] == codes[1].replace("language, ", "").replace('language("zh")\n', "")


@pytest.mark.parametrize(
    "language", ["en", pytest.param("zh", marks=pytest.mark.needs("chinese-font"))]
)
def test_the_tour_runs(language: str) -> None:
    """In a new kernel, each cell shows something and gives no warning. The stored stills are
    current, or `make notebooks` must be run.
    """
    outputs = run_tour(language)
    for cell, shown in outputs.items():
        assert shown, cell
        assert all("data" in output for output in shown), cell
    assert "[['n3', 'n4', 'n5']]" in outputs["fork"][0]["data"]["text/plain"]
    for cell in json.loads(find_tour(language).read_text(encoding="utf-8"))["cells"]:
        for result in select_results(outputs.get(cell["id"], ())):
            # The bytes of a chart depend on matplotlib's version and on the fonts.
            assert result in cell["outputs"] or CHART in json.dumps(result), cell["id"]


@pytest.mark.parametrize("name", [ENGLISH, CHINESE])
def test_the_tour_shows_pictures_before_it_runs(name: str) -> None:
    """A code host shows only what a small notebook stores, and runs no script."""
    text = (home() / name).read_text(encoding="utf-8")
    cells = json.loads(text)["cells"]
    assert [cell["id"] for cell in cells if cell.get("outputs") == []] == ["interact"]
    assert text.count("<img alt=") >= 9
    assert "<script" not in text
    assert len(text) < 1_000_000


def test_the_slider_draws() -> None:
    """`interact` catches the errors of its function, so this calls the function directly."""
    cell = next(cell for cell in read(home() / ENGLISH).cells if cell.id == "interact")
    names = {"service": service}
    exec(cell.source[cell.source.index("def ") :] + "\nrollout()", names)
    assert plt.gca().get_xlabel() == "time (s)"
    plt.close()
