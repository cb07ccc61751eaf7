"""Tests for the choice of submissions: a student's own copy of the assignment is graded, however it
was saved, and no other notebook.
"""

import json
from typing import Any

import pytest

from k8sedu.homework.answers.submission import require_same_assignment
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.notebook import NotebookError


def test_the_wrong_notebook_is_refused(etcd_class: Any, raft_class: Any) -> None:
    """The notebook of a different assignment, and one without any part of this one, are rejected,
    even if cells have the same names.
    """
    other = raft_class.hand_in(raft_class.reference)
    with pytest.raises(
        NotebookError,
        match="belongs to the assignment 'raft', expected the student's notebook for 'etcd'",
    ):
        require_same_assignment(etcd_class.assignment, other)
    mine = {
        "cells": [{"cell_type": "code", "metadata": {}, "source": "print(1)"}],
        "metadata": {},
        "nbformat": 4,
    }
    with pytest.raises(NotebookError, match="contains nothing from the assignment"):
        require_same_assignment(
            etcd_class.assignment, nb.parse(json.dumps(mine).encode(), name="Untitled.ipynb")
        )


def test_an_own_notebook_with_an_answer_is_marked(etcd_class: Any) -> None:
    """Metadata may be lost, the assignment may have been renamed, and a student may submit only the
    answers in a new notebook.
    """
    data = dict(etcd_class.hand_in({}).data)
    renamed = {**data, "metadata": {"k8sedu": {"homework": {"name": "homework-1"}}}}
    bare = {**data, "metadata": {}, "cells": [{**cell, "metadata": {}} for cell in data["cells"]]}
    anew = {
        "cells": [{"cell_type": "code", "metadata": {}, "source": "watch_from = 7"}],
        "metadata": {},
        "nbformat": 4,
    }
    for made in (data, renamed, bare, anew):
        require_same_assignment(
            etcd_class.assignment, nb.parse(json.dumps(made).encode(), name="x.ipynb")
        )
