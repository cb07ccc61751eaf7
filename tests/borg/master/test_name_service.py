"""Tests for names: a task keeps its name, which leads to its current machine."""

import pytest

from k8sedu.borg.master.name_service import BnsError, NameService


def test_a_task_that_moves_keeps_its_name() -> None:
    """The last registration counts, and those of other tasks in the job do not change."""
    names = NameService("cc")
    for index in range(12):
        names.register("ubar", "jfoo", index, host=f"m{index}", port=31_000)
    names.register("ubar", "jfoo", 1, host="m99", port=31_005)
    assert names.find("ubar", "jfoo", 1) == "m99:31005"
    assert len(names.tasks("ubar", "jfoo")) == 12
    assert names.find("ubar", "jfoo", 11) == "m11:31000"


def test_jobs_with_alike_names_are_apart() -> None:
    """The job `jfoo` does not contain the tasks of `jfoo2`."""
    names = NameService("cc")
    names.register("ubar", "jfoo2", 0, host="m1", port=1)
    assert names.tasks("ubar", "jfoo") == {}


def test_nothing_is_found_where_nothing_runs() -> None:
    """The error contains the requested name."""
    with pytest.raises(BnsError, match="no running task is named /bns/cc/ubar/jfoo/7"):
        NameService("cc").find("ubar", "jfoo", 7)


def test_a_job_does_not_list_the_tasks_of_a_longer_name() -> None:
    """In the store's order, `web0` directly follows everything below `web/`."""
    names = NameService("cc")
    names.register("ann", "web0", 0, host="m1", port=1)
    assert names.tasks("ann", "web") == {}
