"""Tests for reference solutions: an assignment is released only if they pass its tests."""

import json
from typing import Any

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import assemble
from k8sedu.homework.marking.reference import faults


def test_a_wrong_solution_is_named(etcd_class: Any) -> None:
    """The message contains the question, the check and both values; there is none for correct
    solutions.
    """
    assert list(faults(etcd_class.assignment, seeds=(0,))) == []
    text = etcd_class.assignment.notebook.content.decode()
    data = json.loads(text)
    cell = next(
        cell
        for cell in data["cells"]
        if cell["metadata"].get("nbgrader", {}).get("grade_id") == "q5"
    )
    cell["source"] = "### BEGIN SOLUTION\nwatch_from = -1\n### END SOLUTION"
    (fault,) = faults(assemble(nb.parse(json.dumps(data).encode())), seeds=(0,))
    assert fault.startswith("q5: the reference solution does not pass")
    assert "watch_from is -1, expected" in fault
