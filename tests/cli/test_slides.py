import json
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.cli.slides import _find_notebooks
from k8sedu.course.syllabus import AFTER_CORE, CORE_SUBJECTS
from k8sedu.slides import catalogue


def saved(folder: Path, *sources: str) -> Path:
    cells = [
        {"cell_type": "markdown", "id": f"c{number}", "metadata": {}, "source": text}
        for number, text in enumerate(sources)
    ]
    path = folder / "mine.ipynb"
    path.write_text(
        json.dumps({"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": cells}),
        encoding="utf-8",
    )
    return path


def called(*words: str, folder: Path) -> subprocess.CompletedProcess[str]:
    """Run the command in its own process, because a process can only control one browser."""
    command = [sys.executable, "-m", "k8sedu", "slides", *words]
    return subprocess.run(
        command, cwd=folder, capture_output=True, text=True, check=False, timeout=600
    )


def test_the_finished_decks_are_listed() -> None:
    """The list contains lectures and lessons with their titles in both languages, as text or
    JSON.
    """
    told = CliRunner().invoke(main, ["slides", "--list"]).output
    assert "raft " in told
    assert "60 min" in told
    assert "Raft：领导者是怎样选出来的" in told
    assert list(
        json.loads(CliRunner().invoke(main, ["slides", "--list", "--json"]).output)
    ) == list(catalogue.names())


def test_without_a_name_the_call_is_at_fault() -> None:
    """Without a name, the call is invalid, and the message lists the possible names."""
    answer = CliRunner().invoke(main, ["slides"])
    assert answer.exit_code == 2
    assert "expected a notebook or the name of a built-in deck" in answer.output


def test_an_unknown_name_is_told(tmp_path: Path) -> None:
    """If a name is neither a file nor a deck, the exit code is 1, and the message lists the
    decks.
    """
    answer = CliRunner().invoke(main, ["slides", "zab"])
    assert answer.exit_code == 1
    assert "neither a file nor a built-in deck" in answer.output


@pytest.mark.needs("chromium")
def test_a_deck_with_all_its_copies(tmp_path: Path) -> None:
    """One call writes HTML, PDF and PowerPoint, and prints the file names; if a slide overflows,
    the exit code with --strict is 1.
    """
    saved(tmp_path, "# Mine", "## One\n\ntext")
    answer = called(
        "mine.ipynb",
        "--pdf",
        "mine.pdf",
        "--pptx",
        "mine.pptx",
        "--theme",
        "dark",
        "--json",
        folder=tmp_path,
    )
    assert answer.returncode == 0, answer.stderr
    told = json.loads(answer.stdout)
    assert (told["file"], told["slides"], told["films"], told["remarks"]) == ("mine.html", 2, 0, [])
    assert told["exports"] == ["mine.pdf", "mine.pptx"]
    assert {path.suffix for path in tmp_path.iterdir()} == {".ipynb", ".html", ".pdf", ".pptx"}
    before = (tmp_path / "mine.html").read_bytes()
    saved(tmp_path, "# Mine", "## Too much\n\n" + "\n\n".join(["A paragraph."] * 30))
    answer = called("mine.ipynb", "--strict", folder=tmp_path)
    assert answer.returncode == 1
    assert "slide 2 'Too much'" in answer.stderr
    assert "Traceback" not in answer.stderr
    assert (tmp_path / "mine.html").read_bytes() == before


def test_a_word_can_select_several_lessons() -> None:
    """`core` and a range give lessons in order, `raft` stays the lecture, and a missing file is
    not taken for the lesson of the same name.
    """
    assert [path.stem[3:] for path in _find_notebooks("core", None)] == ["map", *CORE_SUBJECTS]
    assert tuple(path.stem[3:] for path in _find_notebooks("workloads_path", None)) == AFTER_CORE
    assert [path.parent.name for path in _find_notebooks("workloads", None)] == ["lectures"]
    assert [path.parent.name for path in _find_notebooks("7-9", "zh")] == ["zh"] * 3
    assert [path.name for path in _find_notebooks("raft", None)] == ["raft.ipynb"]
    assert "neither a file" in CliRunner().invoke(main, ["slides", "lease.md"]).output


@pytest.mark.parametrize(
    ("options", "sentence"),
    [
        ("--template notes.txt", "add --pptx FILE"),
        ("--template notes.txt --pptx a.pptx", "notes.txt cannot be read as a template"),
        ("--template own.pptx --pptx own.pptx --force", "is never replaced"),
        ("--watch --pptx a.pptx", "leave out --pptx"),
    ],
)
def test_a_bad_call_writes_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, options: str, sentence: str
) -> None:
    """It is refused before the notebook runs."""
    monkeypatch.chdir(tmp_path)
    for name in ("notes.txt", "own.pptx"):
        Path(name).write_text("hello")
    answer = CliRunner().invoke(main, ["slides", "raft", *options.split()])
    assert answer.exit_code in {1, 2}
    assert sentence in answer.stderr
    assert len(list(tmp_path.iterdir())) == 2
