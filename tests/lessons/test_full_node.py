"""The tasks of the lesson on requests reject wrong answers and accept other right ones."""

import pytest

IMAGE = "    image: web:1\n"
FIVE = "scale deployment/shop --replicas=5"


@pytest.mark.parametrize(
    ("typed", "result"),
    [
        (["scale deployment/shop --replicas=3"], (False, "")),
        (["join node-3", FIVE], (False, "room")),
        (["kubectl scale deploy shop --replicas 6"], (True, "")),
    ],
)
def test_a_pod_has_to_stay_pending(attempt, typed, result):
    """The task is done when there are more replicas than fit."""
    assert attempt("fifth", typed=typed)[:2] == result


@pytest.mark.parametrize(
    ("line", "result"),
    [
        ("scale deployment/shop --replicas=4", (False, "number")),
        ("set resources deployment/shop --requests=memory=1Gi", (False, "request")),
        ("join spare", (True, "")),
    ],
)
def test_the_fifth_replica_needs_a_new_node(attempt, line, result):
    """Neither fewer replicas nor a smaller request counts."""
    assert attempt("help", typed=[FIVE, line])[:2] == result


@pytest.mark.parametrize(
    ("resources", "result", "words"),
    [
        ("requests: {memory: 100Mi}", (False, ""), "evicts"),
        ("requests: {memory: 300Mi}", (False, "much"), "Insufficient memory"),
        ("limits: {memory: 300Mi}", (False, "much"), "Insufficient memory"),
        ("limits: {memory: 100Mi}", (False, "limit"), "OOMKilled"),
        ("limits: {memory: 200Mi, cpu: 100m}", (True, ""), "Guaranteed"),
    ],
)
def test_web_is_scheduled_and_keeps_running(attempt, resources, result, words):
    """A limit without a request is also the request."""
    code = attempt.edited("manifest", IMAGE, f"{IMAGE}    resources: {{{resources}}}\n")
    outcome = attempt("protect", code)
    assert outcome[:2] == result
    assert words in outcome.reply


@pytest.mark.parametrize(
    ("memory", "is_done", "case"),
    [("2Gi", False, ""), ("512Mi", False, "killed"), ("0", False, "zero"), ("1Gi", True, "")],
)
def test_a_request_must_fit_the_node_and_cover_the_usage(attempt, memory, is_done, case):
    """Too much leaves Pods pending, and too little gets them killed."""
    outcome = attempt("rightsize", f"memory = {memory!r}")
    assert (outcome.is_done, outcome.case) == (is_done, case)


def test_a_wrong_unit_is_not_blamed_on_a_manifest(attempt):
    """The student has written one value, and has never seen the manifest that the check builds."""
    reply = attempt("rightsize", 'memory = "1GB"').reply
    assert "1GB" in reply
    assert "manifest.yaml" not in reply
