"""Run the commands quickly: the real grader checks each distinct notebook only once."""

import pytest

from k8sedu.homework.marking import workers
from k8sedu.homework.marking.marking import mark_task
from k8sedu.homework.remarks import Kind, Remark
from tests.homework.record import course

_verdicts = {}


def run_in_this_process(tasks, *_):
    for task in tasks:
        student = "" if course.shares_verdicts else task.student
        key = (task.assignment, student, task.content, task.fault)
        if key not in _verdicts:
            _verdicts[key] = mark_task(task)
        result = _verdicts[key]._replace(student=task.student)
        if task.student in course.overloaded:
            first, *others = result.questions
            fault = Remark("was not checked", Kind.NOT_CHECKED)
            checks = tuple(check._replace(points=0.0, fault=fault) for check in first.checks)
            result = result._replace(questions=(first._replace(checks=checks), *others))
        yield result


@pytest.fixture(autouse=True)
def course_folder(tmp_path, monkeypatch):
    """Work in the folder of a new course."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("K8SEDU_HOME", str(tmp_path / "home"))
    monkeypatch.setattr(workers, "_run_tasks_with_retry", run_in_this_process)
    course.begin_course()
