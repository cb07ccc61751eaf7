"""The tasks of the lesson on DNS and Ingress reject wrong answers and accept other right ones."""

import pytest
from support.picture_laws import said

PREFIX, PORT = ("Exact", "Prefix"), ("8080", "80")


@pytest.mark.parametrize(
    ("line", "case"),
    [
        ("exec client -- curl payments", "unknown"),
        ("exec client -- curl 10.244.1.3:8080", "other"),
    ],
    ids=["the short name", "the Pod's address"],
)
def test_payments_must_be_reached_by_a_name_that_resolves(attempt, line, case):
    """The short name is looked up in the client's namespace, and an address is not a name."""
    outcome = attempt("by-name", typed=[line])
    assert (outcome.is_done, outcome.case) == (False, case)


def test_the_full_name_works_too(attempt):
    """Any client program and any name that resolves will do."""
    line = "kubectl exec client -- wget -qO- http://payments.billing.svc.cluster.local"
    assert attempt("by-name", typed=[line]).is_done


def ingress(attempt, *changes):
    """Return the outcome for the lesson's Ingress with some changes."""
    code = attempt.edited("ingress-manifest", *changes[0])
    for old, new in changes[1:]:
        assert old in code
        code = code.replace(old, new)
    return attempt("two-sites", code)


@pytest.mark.parametrize(
    ("changes", "case", "words"),
    [
        ([PORT], "", "shop.example.com/api/orders reached shop"),
        ([PREFIX], "backend", "blog.example.com/"),
        ([PREFIX, PORT, ("host: blog.", "host: www.")], "unmatched", "404"),
        ([PORT, ("Exact", "Prefix"), ("path: /api", "path: api")], "invalid", "absolute path"),
    ],
    ids=["an exact path", "the targetPort", "another host", "a relative path"],
)
def test_every_request_must_reach_its_service(attempt, changes, case, words):
    """The reply names the first request that goes wrong."""
    outcome = ingress(attempt, *changes)
    assert (outcome.is_done, outcome.case) == (False, case)
    assert words in outcome.reply


def test_a_wildcard_host_and_a_named_port_work_too(attempt):
    """The exact host takes precedence over the wildcard."""
    wildcard = ("host: blog.example.com", "host: '*.example.com'")
    assert ingress(attempt, PREFIX, ("number: 8080", "name: http"), wildcard).is_done


def test_the_lab_does_not_name_the_namespace(attempt):
    """The first task is to find it."""
    frame = attempt.run("cluster").film.frames[-1]
    picture = str([frame.scene.title, frame.scene.caption, *said(frame).values()])
    assert "payments" in picture
    assert "billing" not in picture
