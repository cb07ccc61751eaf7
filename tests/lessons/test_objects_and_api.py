"""The tasks of the lesson on objects reject wrong answers and accept other right ones."""

import pytest
from support.picture_laws import said

POD = "apiVersion: apps/v1\nkind: Pod\nname: api"


@pytest.mark.parametrize(
    ("line", "is_done"),
    [("get pod web -o wide", False), ("describe pod web", False), ("get po/web -o json", True)],
)
def test_the_whole_object_must_be_printed(attempt, line, is_done):
    """A summary is not the object, but JSON is as good as YAML."""
    assert attempt("look", typed=[line]).is_done == is_done


@pytest.mark.parametrize(
    ("new", "is_done", "case"),
    [
        ("apiVersion: v1\nkind: Pod\nname: api", False, "rejected"),
        ("apiVersion: v1\nkind: Pod\nmetadata: {name: web}", False, "name"),
        ("kind: Pod\napiVersion: v1\nmetadata: {name: api, labels: {a: b}}", True, ""),
    ],
    ids=["only the version", "the name of the example", "another order"],
)
def test_the_corrected_pod_must_run(attempt, new, is_done, case):
    """The check applies the manifest."""
    outcome = attempt("write", attempt.edited("manifest", POD, new))
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        (["ben set web image=nginx:2"], False, "same"),
        (["ben read web", "ben set web image=nginx:2 replicas=3"], False, "ann"),
        (["ben patch web image=nginx:2"], True, ""),
    ],
    ids=["retry without reading", "write the old fields", "a patch"],
)
def test_both_changes_must_survive(attempt, lines, is_done, case):
    """Ben has to get his change in without undoing Ann's."""
    outcome = attempt("again", f"scenario = scenario + {lines}")
    assert (outcome.is_done, outcome.case) == (is_done, case)


def test_the_answer_opens_on_the_surplus_pod(attempt):
    """Its text says that the ReplicaSet gets four Pods instead of three."""
    film = attempt.run("late-film")().film
    assert any("wants 3, has 4" in text for text in said(film.frames[film.start]).values())
