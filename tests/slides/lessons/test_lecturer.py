"""Tests for what a lesson puts on its slides. Its cells run in this process, without a kernel."""

import sys

import pytest
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output
from traitlets.config import Config

from k8sedu.course import lessons
from k8sedu.course.steps.progress import Progress
from k8sedu.markup.notebook import notebook_from_json
from k8sedu.markup.prose import plain
from k8sedu.slides.lessons import running
from k8sedu.slides.structure import deck_of

QUESTION = """
<!-- step size -->
```python
size = lessons.ask(TEXT)
```
<!-- en -->
**How large is a quorum?**

( ) half
(x) more than half

---
Two quorums of {count} overlap.

<!-- step result -->
```python
size.reveal(count=3)
```
"""
CODE_TASK = """
<!-- cell servers-cell -->
```python
servers = 1
print(servers * 111)
```

<!-- step servers -->
```python
lessons.task(TEXT, lambda count: lessons.verdict(count == 3, spare=count // 2), on="servers");
```
<!-- en -->
**Tolerate a crash.**

solution: Three:
    ```python
    servers = 3
    ```
done: Now {spare} may crash.
"""
LAB_TASK = """
<!-- step write -->
```python
from k8sedu import etcd

lab = etcd.lab(["put a old"])
lessons.task(TEXT, lambda lab: len(lab.lines) == 2, on=lab);
```
<!-- en -->
**Use the store.**

solution: Run this:
    ```python
    lab.run("put a new")
    ```
done: It has answered.
"""


def execute_here(path, *, cells, **_options):
    executed = []
    for cell in cells:
        with capture_output() as captured:
            InteractiveShell.instance().run_cell(cell["source"]).raise_error()
        outputs = [
            {"output_type": "display_data", "data": output.data, "metadata": output.metadata}
            for output in captured.outputs
        ]
        if captured.stderr:
            outputs.append({"output_type": "stream", "name": "stderr", "text": captured.stderr})
        executed.append(cell | {"outputs": outputs})
    return notebook_from_json({"nbformat": 4, "cells": executed}, path)


@pytest.fixture
def build(tmp_path, monkeypatch):
    """Return a function that builds a deck, again and again from the same file."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("IPYTHONDIR", str(tmp_path))
    monkeypatch.setitem(sys.modules, "__main__", sys.modules["__main__"])  # a shell replaces it
    monkeypatch.setattr(Progress, "is_on", False)
    monkeypatch.setattr(running, "execute", execute_here)
    runs = {}

    def build_deck(text):
        path = tmp_path / "quorums.md"
        path.write_text(f"<!-- text title -->\n# Quorums\n{text}", "utf-8")
        return deck_of(running.run_for_deck(path, runs=runs))

    InteractiveShell.instance(config=Config({"HistoryManager": {"enabled": False}}))
    yield build_deck
    InteractiveShell.clear_instance()
    lessons.begin("")


def text_of(deck):
    blocks = (block for slide in deck.slides for block in slide.blocks if block.kind != "film")
    return " ".join(plain(block.html) for block in blocks)


def test_each_answer_and_solution_is_shown_once_with_its_values(build):
    """The starter code comes before the solution, and its output after it."""
    deck = build(QUESTION + CODE_TASK)
    text = text_of(deck)
    expected = ["✓", "Two quorums of 3 overlap", "servers = 1", "servers = 3", "333", "Now 1 may"]
    assert [text.count(part) for part in expected] == [1] * len(expected)
    assert sorted(expected, key=text.index) == expected
    assert deck.remarks == ()


def test_a_wrong_solution_is_reported(build):
    """A changed solution makes the lesson run again."""
    build(CODE_TASK)
    deck = build(CODE_TASK.replace("servers = 3", "servers = 20"))
    assert "not solved by its own solution" in str(deck.remarks)


def test_a_changed_sentence_runs_no_code(build, monkeypatch):
    """The slide has the new sentence with the value of the earlier run."""
    build(QUESTION)
    monkeypatch.setattr(running, "execute", None)
    assert "Two quorums of 3 intersect" in text_of(build(QUESTION.replace("overlap", "intersect")))


def test_a_task_in_a_lab_shows_its_command_and_plays_the_result(build):
    """The verdict comes last, with a click of its own."""
    deck = build(LAB_TASK)
    assert "put a new" in text_of(deck)
    assert (deck.films, deck.remarks) == (1, ())
    verdict = deck.slides[-1].blocks[-1]
    assert plain(verdict.html) == "It has answered."
    assert verdict.fragment
