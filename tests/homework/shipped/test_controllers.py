"""Tests for the homework on controllers: a search judges what a student's functions do."""

from __future__ import annotations

import runpy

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
