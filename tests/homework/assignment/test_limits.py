"""Tests for the limits that an assignment sets."""

import json
from typing import Any

import pytest
from support.needs import has_sandbox

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, AssignmentError, assemble
from k8sedu.homework.assignment.limits import limits_of
from k8sedu.homework.marking.marking import mark
from tests.homework.conftest import SEED


def with_limits(assignment: Assignment, **limits: object) -> Assignment:
    """Return the assignment with limits in the metadata of its cell `setup`."""
    data = json.loads(assignment.notebook.content)
    setup = next(
        cell
        for cell in data["cells"]
        if cell["metadata"].get("k8sedu", {}).get("homework") == "setup"
    )
    setup["metadata"]["k8sedu"]["limits"] = limits
    return assemble(nb.parse(json.dumps(data).encode(), name="etcd.ipynb"))


def test_an_assignment_sets_its_limits(etcd_class: Any) -> None:
    """They apply to the sandbox, and an answer that takes longer loses its points."""
    assignment = with_limits(etcd_class.assignment, cell_s=0.2, notebook_s=30, memory_mb=2000)
    assert limits_of(assignment.notebook) == {
        "cell_s": 0.2,
        "cpu_s": 30,
        "wall_s": 60,
        "memory_bytes": 2000 * 1024**2,
    }
    slow = "import time\ntime.sleep(2)\n" + etcd_class.reference["q1"]
    notebook = etcd_class.hand_in({**etcd_class.reference, "q1": slow})
    result = mark(assignment, notebook, student="ada", seed=SEED, unsandboxed=not has_sandbox())
    assert result.questions[0].auto == 0
    assert "the cell q1 did not finish (time): longer than 0.2 s" in result.notes


@pytest.mark.parametrize("limits", [{"cel_s": 3}, {"cell_s": 0}, {"cell_s": "3"}])
def test_a_limit_that_is_not_valid_is_named(etcd_class: Any, limits: dict[str, object]) -> None:
    """The assignment is rejected before it is released."""
    with pytest.raises(AssignmentError, match=r"sets the limit 'cell?_s' to"):
        with_limits(etcd_class.assignment, **limits)
