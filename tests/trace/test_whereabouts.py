"""A fact that is asked for in the wrong place gets a call, and that call works for the run."""

import re
from functools import cache

import pytest

import k8sedu
from k8sedu import borg, etcd, kube, raft, scheduler, service
from k8sedu.trace import whereabouts
from k8sedu.trace.verbs import VerbError

CUSTOMERS = "customers to web: 9/s"
SHOP = f"run web --image=web:1; expose pod web --port=80; at 2s {CUSTOMERS}"
SIMULATE = {
    "raft": lambda frames: raft.simulate("at 400ms x=1", size=3, duration="500ms", frames=frames),
    "etcd": lambda frames: etcd.simulate("at 0 timeout n1; put a 1", duration="1s", frames=frames),
    "borg": lambda frames: borg.simulate(duration="1s", frames=frames),
    "scheduler": lambda frames: scheduler.simulate(duration="1s", frames=frames),
    "service": lambda frames: service.simulate(CUSTOMERS, duration="1s", frames=frames),
    "kube": lambda frames: kube.simulate(SHOP, duration="3s", frames=frames),
}


@cache
def simulate(model, *, frames=True):
    """Return a short run."""
    return SIMULATE[model](frames)


def find_suggestion(error):
    """Return the call in an error's message, or an empty string."""
    match = re.search(r"did you mean (?:trace\.)?(\w+[(.].*)\?", str(error))
    return match[1] if match else ""


@pytest.mark.parametrize("frames", [True, False])
@pytest.mark.parametrize("model", SIMULATE)
def test_every_suggested_call_works(model, frames):
    """Without a call, the message for an attribute lists tables."""
    run = simulate(model, frames=frames)
    calls = []
    for name in ("leader", "term", "revision", "pods", "tasks", "latency", "outcome", "colour"):
        with pytest.raises(AttributeError, match=r"did you mean|'steps', 'script'") as caught:
            getattr(run, name)
        calls.append(find_suggestion(caught.value))
    for subject in ("term 1", "term 99", "revision 2", "lease 7") if frames else ():
        with pytest.raises(VerbError) as caught:
            run.explain(subject)
        calls.append(find_suggestion(caught.value))
    assert any(calls)
    for call in filter(None, calls):
        value = eval(f"run.{call}")
        assert len(value) if "query" in call or "where" in call else value is not None


def test_a_numbered_name_is_a_misspelling():
    """The table of servers would not help with "server 2"."""
    with pytest.raises(VerbError, match="nearest names are 'n2'"):
        simulate("raft").explain("server 2")


def test_a_long_run_is_not_searched(monkeypatch):
    """Its error lists the tables."""
    monkeypatch.setattr(whereabouts, "MAX_SEARCHED_STEPS", 1)
    with pytest.raises(AttributeError, match="'election', 'terms', 'requests'"):
        simulate("raft").latency  # noqa: B018 (for its error)


def test_the_suggested_comparison_works():
    """Each wrong call ends with the same one."""
    a = simulate("raft")
    for compare in (k8sedu.compare, scheduler.compare, lambda *_: a.compare):
        with pytest.raises((TypeError, AttributeError)) as caught:
            compare(a, a)
        call = re.search(r"compare\(\{.*}\)", str(caught.value))[0]
        comparison = eval(f"k8sedu.{call}", {"k8sedu": k8sedu, "a": a, "b": a})
        assert list(comparison.runs) == ["old", "new"]
