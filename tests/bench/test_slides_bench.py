"""Measure the edit loop of a deck: what `--watch` does after a word has changed."""

import json
from pathlib import Path
from typing import Any

import pytest
from timing.clocks import wall_s
from timing.goals import Expect, Target

from k8sedu.slides import catalogue
from k8sedu.slides.build import DeckOptions, build_series
from k8sedu.slides.watching import POLL_S

pytestmark = pytest.mark.bench

CELLS = None
IN_SMALL: dict[str, Any] = {"CELLS": 1}


def test_a_new_word_costs_a_fraction_of_a_build(expect: Expect, tmp_path: Path) -> None:
    """Neither build has a browser, which would only make the full one slower. The two polls that
    notice the change count.
    """
    lecture = json.loads(catalogue.find_deck_notebook("raft").read_text("utf-8"))
    lecture["cells"] = lecture["cells"][:CELLS]
    path = tmp_path / "raft.ipynb"
    order = DeckOptions(html=tmp_path / "raft.html", measured=False)

    def measure() -> float:
        runs: dict[Path, Any] = {}
        path.write_text(json.dumps(lecture), "utf-8")
        full_s = wall_s(build_series, [path], order, runs=runs)
        first, *others = lecture["cells"]
        edited = [first | {"source": "# A new word"}, *others]
        path.write_text(json.dumps(lecture | {"cells": edited}), "utf-8")
        again_s = wall_s(build_series, [path], order, runs=runs)
        assert "A new word" in order.html.read_text("utf-8")
        return (again_s + 2 * POLL_S) / full_s

    targets = {"a deck after a change to its text / a full build": Target(goal=0.2, bound=0.2)}
    expect(measure, targets, turns=3)
