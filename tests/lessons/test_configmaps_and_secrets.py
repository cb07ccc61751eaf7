"""The tasks of the lesson on ConfigMaps and Secrets look at what the containers receive."""

import pytest


@pytest.mark.parametrize(
    ("line", "case"),
    [
        ("create configmap settings --from-literal=color=blue", "unset"),
        ("create secret generic settings --from-literal=COLOR=blue", "missing"),
    ],
    ids=["key in lowercase", "a Secret"],
)
def test_the_color_must_reach_the_containers(attempt, line, case):
    """An object with the right name is not enough."""
    outcome = attempt("create", typed=[line])
    assert (outcome.is_done, outcome.case) == (False, case)


def test_the_configmap_may_have_more_keys(attempt):
    """The short name and a second key change nothing."""
    line = "kubectl create cm settings --from-literal SIZE=2 --from-literal COLOR=blue"
    assert attempt("create", typed=[line]).is_done


@pytest.mark.parametrize(
    ("line", "case", "words"),
    [
        ("delete pods --all", "outage", "no Pod was Ready"),
        ("set env deployment/web COLOR=green", "fixed", "would ignore"),
        ("scale deployment/web --replicas=3", "", "1 of 3"),
    ],
    ids=["all at once", "color in the template", "one more Pod"],
)
def test_the_new_color_needs_a_gradual_restart(attempt, line, case, words):
    """The shop must stay available and keep following the ConfigMap."""
    outcome = attempt("refresh", typed=[line])
    assert (outcome.is_done, outcome.case) == (False, case)
    assert words in outcome.reply


def test_the_pods_may_be_deleted_one_by_one(attempt):
    """A rollout is not the only way to replace Pods gradually."""
    code = "for name in list(stale.trace[-1].frame.pods): stale.delete(name)"
    assert attempt("refresh", code).is_done


@pytest.mark.parametrize(
    ("new", "case"),
    [
        ("value: dHVsaXA=", ""),
        ("valueFrom: {configMapKeyRef: {name: db, key: PASSWORD}}", "stuck"),
        ("valueFrom: {secretKeyRef: {name: db, key: PASSWORD}}  # tulip", "visible"),
    ],
    ids=["base64 in the manifest", "a ConfigMap", "password in a comment"],
)
def test_the_password_must_come_from_the_secret(attempt, new, case):
    """The container has to see a password that the manifest does not contain."""
    outcome = attempt("hide", attempt.edited("billing", "value: tulip", new))
    assert (outcome.is_done, outcome.case) == (False, case)


def test_the_whole_secret_may_become_variables(attempt):
    """`envFrom` gives the container the same variable."""
    old = "env:\n    - name: PASSWORD\n      value: tulip"
    code = attempt.edited("billing", old, "envFrom: [{secretRef: {name: db}}]")
    assert attempt("hide", code).is_done
