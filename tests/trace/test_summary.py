"""Tests for the summary of a trace in a notebook."""

import re
from collections import Counter
from dataclasses import replace

from k8sedu import raft
from k8sedu.trace import Frozen, Step, Trace


def test_the_summary_agrees_with_the_run() -> None:
    """The summary has the faults, and every kind of step with its number."""
    trace = raft.simulate(size=3, seed=7, duration_ms=1_500, faults="at 900 crash n1")
    html = trace._repr_html_()
    rows = re.findall(r"<code>(\w+)</code></td><td[^>]*>(\d+)<", html)
    assert {kind: int(count) for kind, count in rows} == Counter(step.kind for step in trace)
    assert "<code>at 900 crash n1</code>" in html
    assert "commands:" not in replace(trace, is_private=True)._repr_html_()
    assert "run.play()" in html
    assert re.search(r"terms&quot;</code></td><td[^>]*>play, plot, to_dataframe, to_net", html)


def test_a_violation_is_named_and_only_working_calls_are_suggested() -> None:
    """A run without frames cannot be played."""
    steps = (Step(0, 2_500, "violation", "", Frozen(), None),)
    html = Trace("raft", 0, Frozen(), steps)._repr_html_()
    assert "violated at 2.5 ms" in html
    assert "run.play" not in html
