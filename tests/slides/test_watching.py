import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.slides import watching

COUNT = 'with open("runs.txt", "a") as runs:\n    runs.write("x")\nprint("{}".upper())'
"""A cell that leaves a letter in a file whenever it runs."""

pytestmark = pytest.mark.usefixtures("quick_kernels")


def as_notebook(words: str, code: str) -> str:
    cells: list[dict[str, Any]] = [
        {"cell_type": "markdown", "id": f"m{number}", "metadata": {}, "source": f"## {word}"}
        for number, word in enumerate(words.split())
    ]
    cells.append({"cell_type": "code", "id": "c", "metadata": {}, "source": code})
    return json.dumps({"nbformat": 4, "nbformat_minor": 5, "metadata": {}, "cells": cells})


def as_lesson(words: str, code: str) -> str:
    """The words are in a question, which the kernel poses."""
    step = f"<!-- step q -->\n```python\nlessons.ask(TEXT)\n```\n<!-- en -->\n**{words}?**\n\n= 3\n"
    return f"<!-- text title -->\n# A\n\n{step}\n<!-- cell c -->\n```python\n{code}\n```\n"


@pytest.mark.parametrize(("name", "write"), [("a.ipynb", as_notebook), ("a.md", as_lesson)])
def test_only_new_code_runs(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str, write: Callable[[str, str], str]
) -> None:
    """New words reuse the outputs. A mistake keeps the last deck, and the watching goes on."""
    path = tmp_path / name
    path.write_text(write("Quorum", COUNT.format("first")), "utf-8")
    seen = []

    def edit() -> Iterator[None]:
        for file, text in (
            (path, write("Two Majorities", COUNT.format("first"))),
            (path, write("Two Majorities", "1 / 0")),
            (path, write("Two Majorities", COUNT.format("second"))),
            (tmp_path / "helper.py", "SIZE = 5"),
            (tmp_path / "helper.py", "SIZE = 5"),  # as `%%writefile` does in every run
            (None, ""),
        ):
            deck = (tmp_path / "a.html").read_text("utf-8")
            words = [word for word in ("Majorities", "FIRST", "SECOND") if word in deck]
            seen.append((len((tmp_path / "runs.txt").read_text()), words))
            if file is None:
                raise KeyboardInterrupt
            file.write_text(text, "utf-8")
            yield from (None, None)  # a change counts when two polls agree

    edits = edit()
    monkeypatch.setattr(watching, "sleep", lambda _: next(edits))
    monkeypatch.chdir(tmp_path)
    answer = CliRunner().invoke(main, ["slides", name, "--watch", "--unmeasured", "--no-notes"])
    assert (answer.exit_code, answer.stderr.count("ZeroDivisionError")) == (0, 1)
    old = ["Majorities", "FIRST"]
    new = ["Majorities", "SECOND"]
    assert seen == [(1, ["FIRST"]), (1, old), (1, old), (2, new), (3, new), (3, new)]
