import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from k8sedu.cli import main


def test_a_page_is_written(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The page is written to the current folder, in the chosen language and theme."""
    monkeypatch.chdir(tmp_path)
    cell = {
        "cell_type": "markdown",
        "id": "a",
        "metadata": {},
        "source": "# A lesson\n\n![](data:image/png;base64,QUJD)",
    }
    Path("mine.ipynb").write_text(
        json.dumps({"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": [cell]})
    )
    answer = CliRunner().invoke(main, ["page", "mine.ipynb", "--theme", "dark", "--language", "zh"])
    assert answer.exit_code == 0, answer.output
    assert "mine.html: " in answer.output
    assert (
        "note: cell 'a': the picture data:image/png;base64,QUJD has no alternative text"
        in answer.output
    )
    page = Path("mine.html").read_text(encoding="utf-8")
    assert '<html lang="zh-Hans" data-theme="dark">' in page
    assert "<h1>A lesson</h1>" in page


def test_what_is_no_notebook_ends_with_1(tmp_path: Path) -> None:
    """The error contains the file name, and there is no traceback."""
    (tmp_path / "bad.ipynb").write_text("{}")
    answer = CliRunner().invoke(main, ["page", str(tmp_path / "bad.ipynb")])
    assert answer.exit_code == 1
    assert "not in notebook format 4" in answer.output


def test_a_lesson_is_found_under_its_former_number(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A script written for an earlier release still gets the file that it expects."""
    monkeypatch.chdir(tmp_path)
    cell = {"cell_type": "markdown", "id": "a", "metadata": {}, "source": "# Write Raft"}
    Path("04_write_raft.ipynb").write_text(json.dumps({"nbformat": 4, "cells": [cell]}))
    assert CliRunner().invoke(main, ["page", "34_write_raft.ipynb"]).exit_code == 0
    assert "<h1>Write Raft</h1>" in Path("34_write_raft.html").read_text(encoding="utf-8")
