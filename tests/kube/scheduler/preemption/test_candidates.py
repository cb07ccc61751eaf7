"""Tests for the choice of a candidate: it equals that of the real scheduler, and each criterion
decides in some case.
"""

import json
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.builders import pod
from k8sedu.kube.scheduler.preemption.candidates import (
    CRITERIA,
    NoCandidateError,
    candidates_wanted,
    choose,
)
from k8sedu.kube.scheduler.preemption.victims import Candidate


def candidate(node: str, *victims: tuple[int, int], pdb_violations: int = 0) -> Candidate:
    """Return a candidate with victims given as pairs of priority and start time."""
    pods = (
        pod(f"{node}-{number}", node=node, priority=priority, started_ms=start)
        for number, (priority, start) in enumerate(victims)
    )
    return Candidate(node, tuple(pods), pdb_violations)


@pytest.mark.conformance("k8s/preemption_select_candidate.json")
def test_the_real_scheduler_takes_the_same(conformance_path: Path) -> None:
    """In each case, the chosen node is one that the real scheduler may choose."""
    for case in json.loads(conformance_path.read_text())["cases"]:
        pods = {found["metadata"]["name"]: Pod.of(found) for found in case["existing_pods"]}
        found, _ = choose([_read(each, pods) for each in case["candidates"]])
        assert found.node in case["expected_any_of"], case["name"]


def _read(found: dict[str, Any], pods: dict[str, Pod]) -> Candidate:
    return Candidate(
        found["node"], tuple(pods[name] for name in found["victims"]), found["num_pdb_violations"]
    )


DECIDED = [
    ("pdb_violations", candidate("a", (9, 0)), candidate("b", (0, 0), pdb_violations=1)),
    ("highest_priority", candidate("a", (5, 0), (5, 0)), candidate("b", (6, 0))),
    ("sum_of_priorities", candidate("a", (5, 0), (1, 0)), candidate("b", (5, 0), (2, 0))),
    ("latest_start", candidate("a", (5, 9_000), (1, 0)), candidate("b", (5, 8_000), (1, 9_000))),
]


@pytest.mark.parametrize(
    ("criterion", "better", "worse"), DECIDED, ids=[case[0] for case in DECIDED]
)
def test_each_question_decides_where_those_before_do_not(
    criterion: str, better: Candidate, worse: Candidate
) -> None:
    """The first criterion with different values decides, and the explanation names it."""
    found, rounds = choose([worse, better])
    assert (found, rounds[-1].criterion, rounds[-1].left) == (better, criterion, ("a",))


def test_few_of_a_negative_priority_cost_less_than_many() -> None:
    """Priorities are shifted before they are summed, so one Pod of priority -5 costs less than
    three.
    """
    few, many = candidate("few", (-5, 0)), candidate("many", (-5, 0), (-5, 0), (-5, 0))
    assert choose([many, few])[0] is few


def test_the_first_is_taken_where_all_are_equal() -> None:
    """If all five criteria are equal, the first candidate wins."""
    found, rounds = choose([candidate("b", (1, 0)), candidate("a", (1, 0))])
    assert (found.node, [each.criterion for each in rounds]) == (
        "b",
        [each.name for each in CRITERIA],
    )


VICTIM = st.tuples(st.integers(-2, 2), st.integers(0, 3))
CANDIDATE = st.tuples(st.lists(VICTIM, min_size=1, max_size=4), st.integers(0, 1))


@given(st.lists(CANDIDATE, min_size=1, max_size=6))
def test_it_is_the_smallest_of_all_answers_together(
    drawn: list[tuple[list[tuple[int, int]], int]],
) -> None:
    """Checking one criterion after the other gives the same result as comparing the tuples of all
    criteria.
    """
    found = [
        candidate(f"n{number}", *victims, pdb_violations=broken)
        for number, (victims, broken) in enumerate(drawn)
    ]
    assert choose(found)[0] is min(
        found, key=lambda each: [criterion.cost(each) for criterion in CRITERIA]
    )


def test_nobody_cannot_be_chosen() -> None:
    """Without candidates, an error is raised; in a large cluster, the search ends after a
    sufficient number.
    """
    with pytest.raises(NoCandidateError, match="preemption needs at least one candidate"):
        choose([])
    assert [candidates_wanted(nodes) for nodes in (0, 99, 1_000, 15_000)] == [0, 99, 100, 1_500]


def test_a_node_is_judged_by_its_oldest_victim() -> None:
    """Among the victims of the highest priority, the earliest start counts for the node."""
    mixed = candidate("mixed", (5, 1_000), (5, 9_000))
    young = candidate("young", (5, 4_000), (5, 5_000))
    assert choose([mixed, young])[0] is young
