"""The tasks of the lesson on breaking a controller need one that is correct and does its job."""

import pytest

SCALES = """
def reconcile(shop, api):
    wanted = [{name} for n in range(shop["spec"]["size"])]
    owned = [pod["metadata"]["name"] for pod in api.list("Pod", owner=shop)]
    for name in sorted(set(owned) - set(wanted)):
        api.delete("Pod", name)
    for name in wanted:
        if api.get("Pod", name) is None:
            api.create(new_pod(name), owner=shop)
"""
IDLE = "def reconcile(shop, api): pass\n"
COUNTS = """
def reconcile(shop, api):
    if len(api.list("Pod", owner=shop)) < shop["spec"]["size"]:
        api.create(new_pod(), owner=shop)
"""
SWAPPED = """
def reconcile(shop, api):
    name = shop["metadata"]["name"]
    if api.get("Pod", f"{name}-db") is None:
        api.create(password_of(name), owner=shop)
        api.create(database_of(name), owner=shop)
"""
EACH = """
def reconcile(shop, api):
    for part in (database_of, password_of):
        wanted = part(shop["metadata"]["name"])
        if not api.get(wanted["kind"], wanted["metadata"]["name"]):
            api.create(wanted, owner=shop)
"""


@pytest.mark.parametrize(
    ("function", "is_done", "case"),
    [(IDLE, False, "idle"), (COUNTS, False, ""), (SCALES.format(name='f"p{n}"'), True, "")],
    ids=["do nothing", "one Pod per call", "other names"],
)
def test_the_controller_must_survive_a_stale_cache(attempt, function, is_done, case):
    """A controller that does nothing passes the search, but not the task."""
    search = """
scaler = kube.Controller(reconcile, shops)
run = kube.find_violation(controller=scaler, tries=1)"""
    outcome = attempt("task-cache", function + search)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("function", "is_done", "case"),
    [(IDLE, False, "idle"), (SWAPPED, False, ""), (EACH, True, "")],
    ids=["do nothing", "check only the database", "a loop"],
)
def test_the_controller_must_survive_a_restart(attempt, function, is_done, case):
    """Each object needs its own check."""
    search = """
installer = kube.Controller(reconcile, shops, watches=["Secret", "Pod"])
both = kube.find_violation(controller=installer, tries=1)"""
    outcome = attempt("task-restart", function + search)
    assert (outcome.is_done, outcome.case) == (is_done, case)


@pytest.mark.parametrize(
    ("function", "promises", "is_done", "case"),
    [
        (IDLE, "[]", False, "idle"),
        (SCALES.format(name='f"shop-{n}"'), "[has_its_pods]", False, ""),
        (SCALES.format(name='f"p{n}-" + shop["metadata"]["name"]'), "[has_its_pods]", True, ""),
    ],
    ids=["drop the invariant", "another prefix", "the Shop's name last"],
)
def test_every_shop_must_get_its_own_pods(attempt, function, promises, is_done, case):
    """The check counts the Pods of three Shops, whatever the search was asked."""
    search = f"""
operator = kube.Controller(reconcile, shops)
kept = kube.find_violation(controller=operator, promises={promises}, tries=1)"""
    outcome = attempt("task-promise", function + search)
    assert (outcome.is_done, outcome.case) == (is_done, case)
