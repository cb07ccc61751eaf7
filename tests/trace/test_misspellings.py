"""Tests for the help after a typo in a search, or in an attribute of a step or a trace."""

import re
from dataclasses import replace
from typing import Any

import pytest

from k8sedu import raft
from k8sedu.trace import Trace
from k8sedu.trace.misspellings import MisspelledNameWarning


@pytest.fixture(scope="module")
def trace() -> Trace:
    """Return a short election."""
    return raft.simulate(size=3, seed=7, duration_ms=500)


@pytest.mark.parametrize(
    ("search", "meant"),
    [
        ({"kind": "become_leadr"}, "become_leader"),
        ({"kind": "leader"}, "become_leader"),
        ({"kind": "crahs"}, "crash"),
        ({"kind": "become_leader", "trem": 1}, "term"),
        ({"actor": "N1"}, "n1"),
    ],
)
def test_a_typo_in_a_search_warns(trace: Trace, search: dict[str, Any], meant: str) -> None:
    """The warning suggests a name and points to the user's line; the result is still empty."""
    with pytest.warns(MisspelledNameWarning, match=f"did you mean '{meant}'") as warned:
        assert trace.where(**search) == ()
    assert warned[0].filename == __file__


@pytest.mark.filterwarnings("error")
def test_a_valid_search_that_finds_nothing_is_silent(trace: Trace) -> None:
    """Kinds that did not occur, other values, and a program's own kinds are not typos."""
    for kind in ("crash", "become_pre_candidate", "receive_pre_vote"):
        assert trace.where(kind) == ()
    assert trace.where("become_leader", term=9) == trace.where(actor="n4") == ()
    assert replace(trace, system="pond").where("become_leaders") == ()
    annotated = replace(trace, steps=(*trace.steps, trace[-1]._replace(kind="drought")))
    assert annotated.where("flood") == annotated.where("drought", actor="n4") == ()


@pytest.mark.parametrize(
    ("system", "kind"),
    [
        ("kube.scheduler", "bind"),
        ("kube", "place"),
        ("kube.proxy", "lost"),
        ("kube.kubelet", "evict"),
        ("borg", "crash"),
        ("raft", "put"),
        ("raft", "flood"),
    ],
)
def test_a_kind_that_the_model_never_records_warns(trace: Trace, system: str, kind: str) -> None:
    """The warning lists the run's kinds, and suggests no similar one with another meaning."""
    run = replace(trace, system=system, steps=trace.where("end"))
    sentence = f"^{system} never records a step of the kind '{kind}'; this run has end$"
    with pytest.warns(MisspelledNameWarning, match=sentence):
        assert run.where(kind) == ()


@pytest.mark.parametrize(
    ("name", "advice"),
    [
        ("term", "step.detail.term?"),
        ("role", "step.frame.nodes[step.actor].role?"),
        ("nodes", "step.frame.nodes?"),
        ("time", "step.time_ms?"),
        ("xyzzy", "this step.detail has term"),
    ],
)
def test_a_step_says_where_a_value_is(trace: Trace, name: str, advice: str) -> None:
    """The error is an AttributeError that shows the path to the value."""
    with pytest.raises(AttributeError, match=re.escape(advice)):
        getattr(trace.where("become_leader")[0], name)


@pytest.mark.parametrize(
    ("name", "advice"),
    [("wher", "'where'"), ("to_pandas", "to_dataframe()"), ("election", "play('election')")],
)
def test_a_trace_suggests_a_call(trace: Trace, name: str, advice: str) -> None:
    """The error is an AttributeError that names the call."""
    with pytest.raises(AttributeError, match=re.escape(advice)):
        getattr(trace, name)


def test_a_frame_completes_and_suggests_its_keys(trace: Trace) -> None:
    """The Tab key offers the keys of this mapping, not those of other mappings."""
    nodes = trace[-1].expect_frame().nodes
    assert nodes.n1.term == 1
    assert {"n1", "evolve", "items"} <= set(dir(nodes))
    assert "term" not in dir(nodes)
    with pytest.raises(AttributeError, match="did you mean 'term'"):
        _ = nodes.n1.trem
