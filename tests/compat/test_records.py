"""Tests that the stored records of grades keep their meaning. They need no sandbox."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import get_args

import pytest

from compat.stored import Answers, name_of, stored
from k8sedu.homework.marking.results import Result, Status
from k8sedu.homework.record.store import Store
from k8sedu.homework.remarks import Kind, kind_of


def list_findings(result: Result) -> Iterator[str]:
    """Yield the kinds of a result's flags, faults and data, but not their wording."""
    checks = [check for question in result.questions for check in question.checks]
    kinds = map(kind_of, [*result.flags, *(check.fault for check in checks)])
    yield from (kind.name for kind in kinds if kind is not Kind.OTHER)
    yield from (type(data).__name__ for check in checks for data in check.data)


def summarize_result(result: Result) -> str:
    """Return the status, the points and the findings in one line."""
    return " ".join([result.status, f"{result.points:g}", *sorted(set(list_findings(result)))])


@pytest.mark.parametrize("record", stored("*/*.results/_record.sqlite"), ids=name_of)
def test_a_record_gives_the_same_results(record: Path, answers: Answers) -> None:
    """Every stored name of a fact, decision, remark or status is still understood."""
    results = Store(shutil.copytree(record.parent, Path("grades.results"))).latest()
    # A status is a plain string, so reading an unknown one raises no error.
    assert {result.status for result in results} <= set(get_args(Status))
    answers.compare(record, {result.student: summarize_result(result) for result in results})
