"""The tasks of the lesson on kubectl reject wrong answers and accept other right ones."""

import pytest
from support.picture_laws import said

CART = "set image deployment/cart cart=cart:1"
HOST = "set env deployment/payments DB_HOST="
MEMORY = "set resources deployment/search --requests=memory="


@pytest.mark.parametrize(
    ("task", "typed", "case"),
    [
        ("cart-task", ["delete pod -l app=cart"], ""),
        ("cart-task", ["set image deployment/cart cart=search:1"], "other"),
        ("rest-task", [CART, f"{HOST}localhost", f"{MEMORY}64Mi"], "payments"),
        ("rest-task", [CART, f"{HOST}db", f"{MEMORY}60Gi"], "search"),
        ("clean", ["delete deployment web"], "wrong"),
        ("clean", ["delete pods --all -n test"], ""),
    ],
)
def test_a_wrong_answer_gets_its_reply(attempt, task, typed, case):
    """Deleting Pods repairs nothing, and a wrong value leaves a component down."""
    outcome = attempt(task, typed=typed)
    assert (outcome.is_done, outcome.case) == (False, case)


@pytest.mark.parametrize(
    ("task", "typed"),
    [
        ("cart-task", ["delete deploy cart", "kubectl create deployment cart --image=cart:1"]),
        ("rest-task", [f"{MEMORY}1Gi", f"kubectl {HOST}db", CART]),
        ("clean", ["config set-context --current --namespace=test", "delete deploy/web"]),
    ],
)
def test_another_right_answer_is_accepted(attempt, task, typed):
    """The checks look at the result, not at the command."""
    assert attempt(task, typed=typed).is_done


def test_the_lab_shows_each_status_but_no_cause(attempt):
    """The causes are in the events and the logs, which the lesson teaches to read."""
    frame = attempt.run("cluster").film.frames[-1]
    picture = str([frame.scene.title, frame.scene.caption, *said(frame).values()])
    assert all(status in picture for status in ("crashing", "pending", "no image"))
    assert not any(cause in picture for cause in ("Insufficient", "cart:11"))
