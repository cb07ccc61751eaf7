"""Tests for the lists in the form: a choice changes the Pod, and does not affect the other
lists.
"""

from __future__ import annotations

import pytest

from k8sedu.kube.scheduler.explain.explanation import explain
from k8sedu.kube.scheduler.lab.form_controls import WRITTEN, SpecDropdown, build_dropdowns
from k8sedu.kube.scheduler.lab.lab_state import LabState, example
from k8sedu.language import Words

BENCH = LabState.of(*example())
PICKS = {pick.id: pick for pick in build_dropdowns(BENCH)}
LINES = [(pick.id, name) for pick in build_dropdowns(BENCH) for name in pick.options]


def pick(name: str) -> SpecDropdown:
    return PICKS[name]


@pytest.mark.parametrize(("name", "line"), LINES)
def test_what_is_picked_is_found_again(name: str, line: str) -> None:
    """The list shows the chosen line, the scheduler accepts the Pod, and choosing the first line
    again restores it.
    """
    chosen = pick(name).put(BENCH, line)
    assert pick(name).find_selected_option(chosen) == line
    assert explain(chosen.candidate(), chosen.cluster()).nodes
    assert pick(name).put(chosen, "none").pod.document() == BENCH.pod.document()


def test_picks_leave_each_other_alone() -> None:
    """Node affinity and Pod affinity are in the same part of the spec, and a choice of one keeps
    the other.
    """
    both = pick("pod_affinity").put(pick("node_affinity").put(BENCH, "must disk=ssd"), "apart")
    assert pick("node_affinity").find_selected_option(both) == "must disk=ssd"
    assert pick("pod_affinity").find_selected_option(both) == "apart"
    assert (
        pick("node_affinity").find_selected_option(pick("pod_affinity").put(both, "none"))
        == "must disk=ssd"
    )


def test_what_no_list_has_is_as_written() -> None:
    """A list does not change settings of the user's Pod that it does not contain."""
    document = BENCH.pod.document()
    document["spec"]["tolerations"] = [{"key": "mine", "operator": "Equal", "value": "x"}]
    own = BENCH.with_pod(document)
    control = pick("tolerations").control(own)
    assert (control.value, control.options[-1][0]) == (WRITTEN, WRITTEN)
    assert pick("tolerations").put(own, WRITTEN) == own


def test_lists_follow_the_cluster() -> None:
    """A toleration for a new taint on a node can be chosen at once."""
    tainted = BENCH.tainted("n1", "NoSchedule")
    assert "mine" in {pick.id: pick for pick in build_dropdowns(tainted)}["tolerations"].options
    assert "mine" not in pick("tolerations").options


def test_every_line_is_said_in_both_languages() -> None:
    """Every line has text in both languages, except for names, which are the same."""
    for found in PICKS.values():
        assert found.label.en != found.label.zh
        assert all(
            isinstance(words, Words) and words.en != words.zh for words, _ in found.options.values()
        )
