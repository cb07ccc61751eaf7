"""`release` writes each student's values into the notebook, and grading still knows its cells."""

from pathlib import Path

import pytest

from k8sedu.homework.answers.unanswered import is_unanswered
from k8sedu.homework.answers.written import written
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.assignment.values import write_into_prose
from k8sedu.homework.reports.release import make_student_notebook, release, write_values
from k8sedu.homework.submissions.sources import find
from tests.homework.conftest import from_text

TEXT = """# Pods
```python setup
given = {"size": 5, "pod": "kind: Pod\\nname: web\\n"}
```
## 1. Repair it
```python q1
manifest = given["pod"]
### BEGIN SOLUTION
manifest = manifest.replace("web", "db")
### END SOLUTION
```
```python q1-tests 1 point
check("the name", lambda: "db" in manifest, True, hint="look at the name")
```
## 2. Explain

Why do `given["size"]` servers survive `given["size"] // 2` crashes?
```text q2-why 1 point
A majority is left.
```
"""


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ('`given["name"]` waits `0.1 * given["n"]` s', "`n1` waits 0.3 s"),
        ('| `given["names"]` |', "| `['n1', 'n2']` |"),
        ('- Then `given["n"]` (or more)', "- Then 3 (or more)"),
        ('`given["n"]` (3)', None),
        ('`given["long"]`, `given["none"]`, `print(given["n"])`, `given[`', None),
        ('```python\n`given["n"]`\n```\n\n    f(`given["n"]`)', None),
    ],
)
def test_only_short_values_in_sentences_are_written(text: str, expected: str | None) -> None:
    """Code, long values and values that the author has stated stay as they are."""
    given = {"n": 3, "name": "n1", "names": ["n1", "n2"], "long": "x" * 41}
    assert write_into_prose(text, given) == (expected or text)


def test_a_released_notebook_shows_no_machinery(tmp_path: Path) -> None:
    """Its values are not taken for answers, even after the notebook has lost its metadata."""
    assignment = from_text(TEXT)
    (path,) = release(assignment, ["ada"], tmp_path, secret=b"secret")
    notebook = nb.read(path)
    *_, answer, _, question, _ = notebook.cells
    assert answer.source == "manifest = r'''\nkind: Pod\nname: web\n'''"
    assert question.source.endswith("Why do 5 servers survive 2 crashes?")
    assert notebook.data["cells"][-3]["metadata"]["jupyter"] == {"source_hidden": True}
    assert is_unanswered(assignment, notebook)
    cells = [{**cell, "metadata": {}, "id": ""} for cell in notebook.data["cells"]]
    stripped = nb.parse(nb.to_text({**notebook.data, "cells": cells}).encode())
    assert written(assignment, stripped) == {}


def test_only_a_manifest_that_must_be_edited_is_in_its_cell() -> None:
    """In `pods`, the question 2a names a manifest, too, but asks for something else."""
    pods = load(find("pods"))
    data = make_student_notebook(pods, student="ada", seed=1)
    write_values(pods, data, student="ada", seed=1)
    filled = [cell["id"] for cell in data["cells"] if "r'''\napiVersion" in "".join(cell["source"])]
    assert filled == ["q1"]
