"""Tests for the mistakes that `release --check` finds in an assignment, each with its place."""

import json
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.homework.reports import trial

CELLS = {
    "setup": """
from random import Random
from statistics import mean
from k8sedu.homework import check, close_to, earned
given = {"rain": [Random(SEED).randrange(1, 300) / 10 for _ in range(3)]}""",
    "": "def inches(mm):\n    return mm / 25.4",
    "q1": "wettest = inches(max(given['rain']))",
    "q1-tests": "check('the wettest day', lambda: wettest, max(given['rain']) / 25.4)\nearned('q1', 2)",
    "q1a": "count = len(lines) + len(given)",
    "q1a-tests": "check('the count', lambda: count, 1)\nearned('q1a', 2)",
    "q2": "lines = open('stations.csv').read().split()",
    "q2-tests": "check('the stations', lambda: lines, [])\nearned('q2', 2)",
    "q3": "import seaplot\ncolour = seaplot.colour(given['rain'])",
    "q3-tests": "check('the colour', lambda: colour, 'red')\nearned('q3', 2)",
    "q3a": "raise OSError('<URLError>')  # as urllib without a network\nsnow = given['rain']",
    "q3a-tests": "check('the snow', lambda: snow, given['rain'])\nearned('q3a', 2)",
    "q3b": "hail = given['rain'][9]",
    "q3b-tests": "check('the hail', lambda: hail, 9)\nearned('q3b', 2)",
    "q4": "plot = given['rain']",
    "q5-tests": "check('the driest day', lambda: driest, min(given['rain']))\nearned('q5', 2)",
    "q5": "driest = min(given['rain'])",
    "q6": "total = sum(given['rain'])",
    "q6-tests": "check('the sum', lambda: total, close_to(sum(given['rain']), within=0))\nearned('q6', 2)",
    "q7": "total, most = 0, given['rain'][0]",
    "q7-tests": "check('the first day', lambda: most, given['rain'][0])\nearned('q7', 2)",
    "q8-plot": "plt.plot(given['rain'])",
    "q9": "drops = [given['rain'][0]] * 10**11",
    "q9-tests": "check('the drops', lambda: drops, given['rain'])\nearned('q9', 2)",
}
FOUND = [
    ("q1a", "your solution uses 'lines', which only cell 8 (q2) defines; move it into a locked"),
    ("q2", "your solution reads 'stations.csv', which students do not have"),
    ("q3", "your solution imports 'seaplot', which does not exist where answers run"),
    ("q3a", "your solution needs the internet, which does not exist where answers run"),
    ("q3b", "your solution in the cell q3b does not finish: IndexError: list index out of range"),
    ("q5", "q5-tests passes only if it runs again after the cells below it"),
    ("q6", "the check 'the sum' accepts 59.400000000000006 but not 59.40000000000001"),
    ("q8", "your solution uses 'plt', which no cell defines; define it in a locked cell above"),
    ("q9", "your solution needs more memory than it may; set a higher limit in the metadata"),
]


def cell(grade_id: str, source: str) -> dict[str, Any]:
    """Return a cell with the role that its grade_id says."""
    is_test, is_fixed = grade_id.endswith("-tests"), grade_id == "setup"
    is_read = grade_id.endswith("-plot")
    metadata: dict[str, Any] = {}
    if grade_id:
        roles = {
            "grade": is_test or is_read,
            "locked": is_test or is_fixed,
            "solution": not is_test and not is_fixed,
        }
        metadata = {"nbgrader": {"grade_id": grade_id, "points": 2, "schema_version": 3, **roles}}
        if roles["solution"]:
            source = f"### BEGIN SOLUTION\n{source}\n### END SOLUTION"
    return {"cell_type": "code", "metadata": metadata, "outputs": [], "source": source}


def check(folder: Path, cells: dict[str, str]) -> str:
    """Return what `release --check` prints about an assignment with these cells."""
    seed = {"cell_type": "code", "metadata": {"k8sedu": {"homework": "seed"}}, "outputs": []}
    seed["source"] = 'STUDENT, SEED = "reference", 0'
    path = folder / "rain.ipynb"
    made = [seed, *(cell(*item) for item in cells.items())]
    path.write_text(json.dumps({"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": made}))
    return CliRunner().invoke(main, ["homework", "release", str(path), "--check"]).output


def test_all_mistakes_are_reported_at_once(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each is one sentence that names the cause and the place."""
    monkeypatch.setattr(trial, "SEEDS", range(1))
    said = check(tmp_path, CELLS)
    assert [says for question, says in FOUND if f"- {question}: {says}" not in said] == []
    assert "all students have the same answers in q2" in said
    assert "no test and no person awards points for q4" in said
    assert "inches" not in said


def test_an_invalid_test_is_the_only_fault_of_its_question(tmp_path: Path) -> None:
    """A question that lacks a test is not judged, and the assignment is not called faultless."""
    cells = {
        "q1-answer": "x = 1",
        "q1-tests": "assert x == 2",
        "q1-more-tests": "assert (",
    }
    output = check(tmp_path, cells)
    assert "grading" in output
    assert "not valid Python" in output
    assert "- q1: " not in output
    assert "no faults found" not in output
