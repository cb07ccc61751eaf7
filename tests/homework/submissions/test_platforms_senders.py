"""Tests for the student and the time in a platform's download, which decide the late penalty."""

import pytest

from k8sedu.homework.submissions.platforms import gradescope, sender


@pytest.mark.parametrize(
    ("written", "time"),
    [
        ("1205 AM", "00:05"),
        ("905 AM", "09:05"),
        ("1205 PM", "12:05"),
        ("1159 pm", "23:59"),
        ("1805", "18:05"),
    ],
)
def test_brightspace_writes_a_local_time_without_a_colon(written, time):
    """12 AM is midnight, and 12 PM is noon."""
    found = sender(f"131-805 - Ada Lovelace - Dec 1, 2026 {written} - raft")
    assert found.names == ("Ada Lovelace", "Brightspace 131")
    assert str(found.submitted) == f"2026-12-01 {time}:00"


def test_a_blackboard_user_may_have_an_underscore():
    """The assignment's title is never a part of the name."""
    found = sender("Homework 1_ada_01_attempt_2026-12-01-18-02-03_raft")
    assert found.names == ("01", "ada_01")
    assert str(found.submitted) == "2026-12-01 18:02:03"


def test_only_the_mark_of_canvas_makes_a_file_late():
    """The student's own file name does not."""
    found = sender("lovelaceada_12345_678901_LATE_raft")
    assert (found.called, found.is_late) == ("lovelaceada", False)


@pytest.mark.parametrize(("zone", "hour"), [("Z", 10), ("", 10), ("-08:00", 18)])
def test_a_gradescope_group_shares_its_time(zone, hour):
    """The time is converted to UTC, and a student's number keeps its zeros."""
    text = f"""submission_7:
  :submitters:
  - :name: Ada
    :email: ada@example.org
    :sid: 0012
  - :name: Bo
  :created_at: 2026-12-01 10:00:00.000000000 {zone}
"""
    group = gradescope(text)["submission_7"]
    assert [member.names for member in group] == [("0012", "ada@example.org", "Ada"), ("Bo",)]
    assert {str(member.submitted) for member in group} == {f"2026-12-01 {hour}:00:00+00:00"}
