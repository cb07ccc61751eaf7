"""The picture at the top of a guide comes from the example that the guide shows."""

import json
from pathlib import Path
from typing import Any

import pytest

from k8sedu.publishing.figures.walkthrough import export_election

DOCS = Path(__file__).parents[2] / "docs"


def test_the_slides_guide_shows_each_cell_of_its_notebook() -> None:
    """After a change to the notebook, also run docs/generator/screenshot.py."""
    page = (DOCS / "guides" / "slides.md").read_text(encoding="utf-8")
    cells = json.loads((DOCS / "examples" / "talk.ipynb").read_text(encoding="utf-8"))["cells"]
    assert [f"\n{''.join(cell['source'])}\n```" in page for cell in cells] == [True, True]


def test_the_walkthrough_figure_is_the_first_example(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A reader who saves the example as SVG gets the figure."""
    monkeypatch.chdir(tmp_path)
    page = (DOCS / "guides" / "walkthroughs.md").read_text(encoding="utf-8")
    names: dict[str, Any] = {}
    exec(page.split("```python")[1].split("```")[0], names)
    saved = names["election"].save("election.svg", theme="light", width=680)
    assert saved.read_text(encoding="utf-8") == export_election()
