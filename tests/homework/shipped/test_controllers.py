"""Tests for the homework on controllers: a search judges what a student's functions do."""

import json
import runpy

import pytest

from k8sedu.homework.judges.controller_questions import data_checks, pod_checks
from k8sedu.homework.marking.cell_checks import VALUE_MAX
from k8sedu.stage.browser import embedding
from tests.homework.conftest import HOMEWORK, Classroom

BELIEFS = runpy.run_path(str(HOMEWORK / "controllers_misconceptions.py"))["MISCONCEPTIONS"]


def test_misconceptions_lose_exactly_their_points() -> None:
    """A student with one misconception in each function loses the listed checks, and no others."""
    pods, data = (
        BELIEFS["all Pods are mine"],
        BELIEFS["the finalizer goes first, and then the data"],
    )
    result = Classroom("controllers").mark({**pods[0], **data[0]})
    lost = {
        (question.id, check.label): check.max - check.points
        for question in result.questions
        for check in question.checks
        if check.points < check.max
    }
    assert lost == {
        (question, label): points
        for question, belief in (("q1", pods), ("q2", data))
        for label, points in belief[1].items()
    }


@pytest.mark.parametrize(
    ("old", "new"), [("[*finalizers, finalizer]", "[finalizer]"), ("name != finalizer", "False")]
)
def test_other_finalizers_must_stay(old: str, new: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """The mistake costs one check, whose animation opens at the result."""
    homework = Classroom("controllers")
    names = homework.assignment.namespace(student="ada", seed=1)
    exec(homework.reference["q2"].replace(old, new), names)
    table = names["data_calls"](names["given"]["shops"])
    assert len(json.dumps(table)) <= VALUE_MAX
    [judge] = (one.expected for one in data_checks(names["given"]) if one.expected.fault(table))
    assert "another controller's finalizer" in judge.fault(table)
    monkeypatch.setattr(embedding, "page_part", lambda film: film.frames[film.start].scene.caption)
    assert judge.picture(table).startswith("Your controller removes another")


def test_counting_pods_is_not_enough() -> None:
    """A shop can have the right number of Pods, but the wrong ones."""
    homework = Classroom("controllers")
    names = homework.assignment.namespace(student="ada", seed=1)
    head = "def reconcile_pods(shop, api):\n"
    shortcut = '    if len(api.list("Pod", owner=shop)) == shop["spec"]["size"]: return\n'
    exec(homework.reference["q1"].replace(head, head + shortcut), names)
    table = names["pod_calls"](names["given"]["shops"])
    [fault] = filter(None, (one.expected.fault(table) for one in pod_checks(names["given"])))
    assert "while the controller is down" in fault
