"""The tasks of the lesson on writing a controller run it in situations that its cell does not."""

import pytest
from support.picture_laws import said

COUNTING = """for _ in range(shop["spec"]["size"] - len(pods)):
        api.create(new_pod(), owner=shop)"""
BY_NAME = """for name in sorted({{f"web-{{n}}" for n in range({size})}}):
        if not api.get("Pod", name):
            api.create(new_pod(name){owner})"""
NEXT_NUMBERS = """for n in range(len(pods), shop["spec"]["size"]):
        api.create(new_pod(f"web-{n}"), owner=shop)"""
CREATES = 'api.create(new_pod(f"web-{number}"), owner=shop)'
LISTS = 'pods = api.list("Pod", owner=shop)'


@pytest.mark.parametrize(
    ("new", "is_done", "case"),
    [
        (BY_NAME.format(size=3, owner=", owner=shop"), False, "size"),
        (BY_NAME.format(size='shop["spec"]["size"]', owner=""), False, "owner"),
        (NEXT_NUMBERS, True, ""),
    ],
    ids=["always three", "no owner", "number after the count"],
)
def test_the_pods_must_follow_their_shop(attempt, new, is_done, case):
    """The check also scales and deletes the Shop."""
    outcome = attempt("one-too-many", attempt.edited("first", COUNTING, new))
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("pods", "condition", "is_done", "case"),
    [
        ('"Pod", owner=shop', 'size == 1 and name != "web-0"', False, ""),
        ('"Pod"', 'name not in [f"web-{n}" for n in range(size)]', False, "foreign"),
        ('"Pod", owner=shop', 'int(name.split("-")[1]) >= size', True, ""),
    ],
    ids=["only size one", "every Pod", "by number"],
)
def test_only_the_shops_surplus_pods_may_go(attempt, pods, condition, is_done, case):
    """The check tries several sizes, and a Pod of another owner."""
    new = f"""{CREATES}
    for name in [pod["metadata"]["name"] for pod in api.list({pods})]:
        if {condition}:
            api.delete("Pod", name)"""
    outcome = attempt("task-smaller", attempt.edited("second", CREATES, new))
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("count", "reply"),
    [
        ("len(pods)", "2 of 4 Pods were running, but the column showed 4"),
        ("3", "2 of 4 Pods were running, but the column showed 3"),
        ('sum(p.get("status", {}).get("phase") == "Running" for p in pods)', "counts only running"),
    ],
    ids=["all Pods", "a constant", "a sum"],
)
def test_the_status_must_leave_out_pending_pods(attempt, count, reply):
    """The check makes two Pods unschedulable."""
    code = attempt.edited("third", LISTS, f"{LISTS}\n    api.status(shop, pods={count})")
    outcome = attempt("task-status", code)
    assert reply in outcome.reply
    assert outcome.is_done == count.startswith("sum")


def test_a_missing_status_is_reported_as_empty(attempt):
    """A command without output is not confused with the next one."""
    assert attempt("task-status").case == "empty"


def test_the_answer_opens_on_the_new_pod(attempt):
    """Its text says that web-1 is re-created."""
    film = attempt.run("reveal-deletion")().film
    assert {"web-1", "size 3, has 3"} <= set(said(film.frames[film.start]).values())
