"""The tasks of the lesson on a whole application reject wrong answers and accept right ones."""

import pytest
from support.picture_laws import said

TWO = "scale deployment/queue --replicas=2"
DISK, HOST = "label node node-1 disk=ssd", "set env deployment/queue DATABASE=db-0.db"
SELECTOR = "set selector service web app="


@pytest.mark.parametrize(
    ("code", "is_done"),
    [
        ('cluster.type("describe pod db-0")', False),
        ('cluster.type("delete pod db-0")', False),
        ('cluster.click("pod/default/db-1", "why")', True),
    ],
)
def test_any_pod_can_be_asked_why_it_exists(attempt, code, is_done):
    """Other actions on a Pod do not show its chain of causes."""
    assert attempt("why", code).is_done == is_done


@pytest.mark.parametrize(
    ("typed", "is_done", "case"),
    [
        (["crash node-3", TWO], False, "late"),
        (["crash node-1"], False, "other"),
        (["kubectl scale deploy queue --replicas=3", "crash node-3"], True, ""),
    ],
)
def test_the_queue_has_to_survive_the_crash(attempt, typed, is_done, case):
    """A replica that is added after the crash comes too late."""
    outcome = attempt("safe", typed=typed)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("typed", "missing"),
    [
        ([HOST, f"{SELECTOR}queue"], "db, web"),
        (["run db --image=db:1"], "db, queue, web"),
    ],
)
def test_a_substitute_does_not_repair_a_component(attempt, typed, missing):
    """The Service must reach the web servers, and the database must be the StatefulSet's."""
    outcome = attempt("repair", typed=typed)
    assert not outcome.is_done
    assert outcome.reply.strip().endswith(f"Still broken: {missing}.")


def test_any_node_may_get_the_label(attempt):
    """The repairs work in any order."""
    assert attempt("repair", typed=[HOST, DISK, f"{SELECTOR}web"]).is_done


def test_the_broken_shop_shows_three_symptoms_but_no_cause(attempt):
    """The student is to find the causes with kubectl."""
    frame = attempt.run("broken").film.frames[-1]
    picture = str([frame.scene.title, frame.scene.caption, *said(frame).values()])
    assert all(symptom in picture for symptom in ("pending", "crashing", "0 ready endpoints"))
    assert not any(cause in picture for cause in ("selector", "app=shop", "disk=ssd"))
