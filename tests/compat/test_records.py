"""Tests that the stored records of grades keep their meaning. They need no sandbox."""

import ast
import inspect
import json
import shutil
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from dataclasses import fields
from pathlib import Path
from typing import get_args

import pytest

from compat.stored import Answers, name_of, stored
from k8sedu.homework.marking.results import Result, Status
from k8sedu.homework.record import conflicts, rivals
from k8sedu.homework.record.encoding import FACT_TYPES
from k8sedu.homework.record.facts import Decision, Facts, Matter, Withdrawal
from k8sedu.homework.record.grades import Grade, derive_grades
from k8sedu.homework.record.store import Store
from k8sedu.homework.remarks import Kind, kind_of

RECORDS = stored("*/*.results/_record.sqlite")
TERMS = stored("homework-term/*.results/_record.sqlite")
"""The classes that have every kind of decision of their release."""


def list_findings(result: Result) -> Iterator[str]:
    """Yield the kinds of a result's flags, faults and data, but not their wording."""
    checks = [check for question in result.questions for check in question.checks]
    kinds = map(kind_of, [*result.flags, *(check.fault for check in checks)])
    yield from (kind.name for kind in kinds if kind is not Kind.OTHER)
    yield from (type(data).__name__ for check in checks for data in check.data)


def summarize_result(result: Result) -> str:
    """Return the status, the points and the findings in one line."""
    return " ".join([result.status, f"{result.points:g}", *sorted(set(list_findings(result)))])


@pytest.mark.parametrize("record", RECORDS, ids=name_of)
def test_a_record_gives_the_same_results(record: Path, answers: Answers) -> None:
    """Every stored name of a fact, decision, remark or status is still understood."""
    results = Store(shutil.copytree(record.parent, Path("grades.results"))).latest()
    # A status is a plain string, so reading an unknown one raises no error.
    assert {result.status for result in results} <= set(get_args(Status.__value__))
    answers.compare(record, {result.student: summarize_result(result) for result in results})


def summarize_grade(grade: Grade) -> str:
    """Return the points, and the causes that leave the grade unsettled."""
    causes = [
        *(f"{review.decision.target} outdated" for review in grade.outdated),
        *(f"{question} unchecked" for question in grade.unchecked),
        *(conflict.subject.strip() for conflict in grade.conflicts),
    ]
    return ", ".join([f"{grade.result.points:g}", *causes])


def summarize_class(facts: Facts) -> dict[str, str]:
    """Return a summary of each student's grade."""
    return {grade.result.student: summarize_grade(grade) for grade in derive_grades(facts)}


@pytest.mark.parametrize("record", TERMS, ids=name_of)
def test_each_decision_keeps_its_effect(record: Path, answers: Answers) -> None:
    """The grades before and after a decision differ as they did, even if it was replaced later."""
    facts = Facts()
    effects = {}
    for fact in Store(shutil.copytree(record.parent, Path("grades.results"))).facts.entries:
        if not isinstance(fact, Decision | Withdrawal):
            facts.add(fact)
            continue
        before = summarize_class(facts)
        facts.add(fact)
        changes = [
            f"{student}: {before.get(student)} -> {summary}"
            for student, summary in summarize_class(facts).items()
            if summary != before.get(student)
        ]
        matter = fact.matter if isinstance(fact, Decision) else f"withdrawal of {fact.withdrawn}"
        effects[f"{fact.number} {matter}"] = "; ".join(changes)
    answers.compare(record.parent, effects)


# -- what the source can store, and what the releases have stored ----------------------------------


def read_stored_names(record: Path) -> set[str]:
    """Return the fields and the kinds of decision in a record, read without k8sedu's decoder."""
    with closing(sqlite3.connect(f"{record.as_uri()}?immutable=1", uri=True)) as connection:
        rows = connection.execute("SELECT kind, data FROM facts").fetchall()
    names = set()
    for kind, text in rows:
        data = json.loads(text)
        names |= {f"{kind}.{field}" for field in data}
        if kind == "Decision":
            names.add(data["matter"])
            if data["matter"] == "conflict":
                names.add(f"conflict: {data['target'].split()[0]}")
    return names


def list_conflict_kinds() -> set[str]:
    """Return the first word of each subject that the source gives to a `Conflict`. The decision to
    accept a conflict stores that subject.
    """
    subjects = []
    for node in ast.walk(ast.parse(inspect.getsource(conflicts) + inspect.getsource(rivals))):
        match node:
            case ast.Call(func=ast.Name("Conflict"), args=[_, ast.Name("subject"), *_]):
                pass  # its assignment has the text
            case ast.Call(func=ast.Name("Conflict")):
                subjects.append(node.args[1])
            case ast.Assign(targets=[ast.Name("subject")]):
                subjects.append(node.value)
    texts = (part.values[0] if isinstance(part, ast.JoinedStr) else part for part in subjects)
    return {ast.literal_eval(text).split()[0] for text in texts}


def test_one_class_has_every_kind_of_decision() -> None:
    """A new matter or conflict needs a stored class, so that later releases must understand it."""
    kinds = {*map(str, Matter), *(f"conflict: {kind}" for kind in list_conflict_kinds())}
    assert "conflict: work" in kinds
    missing = min((kinds - read_stored_names(record) for record in TERMS), key=len)
    assert not missing, f"record a homework-term with {sorted(missing)}; see tests/compat/README.md"


def test_every_field_of_every_fact_is_stored() -> None:
    """The names of the classes and of their fields are the format of the record."""
    names = {f"{name}.{field.name}" for name, kind in FACT_TYPES.items() for field in fields(kind)}
    missing = names.difference(*map(read_stored_names, RECORDS))
    assert not missing, f"record a class with {sorted(missing)}; see tests/compat/README.md"
