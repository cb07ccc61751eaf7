from typing import Any

from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.selectors import parse
from k8sedu.kube.scheduler.state import neighbors
from k8sedu.kube.scheduler.state.neighbors import Condition, Neighbors, PodQuery
from k8sedu.kube.scheduler.state.pods import PodInfo


def info(app: str, namespace: str = "a", *, terminating: bool = False, number: int = 0) -> PodInfo:
    gone = {"deletionTimestamp": "2026-01-01T00:00:00Z"} if terminating else {}
    return PodInfo(
        Pod.of(
            {
                "metadata": {
                    "name": f"p{number}",
                    "namespace": namespace,
                    "labels": {"app": app},
                    **gone,
                }
            }
        )
    )


QUERIES = [
    PodQuery((Condition(parse("app=web")),)),
    PodQuery((Condition(parse("app=web"), ("a",)),), counts_terminating=False),
    PodQuery((Condition(parse("app!=db")), Condition(parse("app in (web, job)"), ("b",)))),
]


PODS = st.lists(
    st.tuples(
        st.sampled_from(["web", "db", "job"]),
        st.sampled_from("ab"),
        st.booleans(),
        st.integers(0, 4),
    ),
    max_size=20,
)


@given(PODS, st.integers(0, 20))
def test_a_question_asked_early_and_one_asked_late_have_the_same_answer(
    found: list[tuple[str, str, bool, int]], removed: int
) -> None:
    """The counts are updated when Pods are added or removed, so a later query gives the same result
    as an earlier one.
    """
    early, late = Neighbors(8), Neighbors(8)
    for query in QUERIES:
        early.count(query)
    pods = [
        (info(app, namespace, terminating=gone, number=number), row)
        for number, (app, namespace, gone, row) in enumerate(found)
    ]
    for index in (early, late):
        for each, row in pods:
            index.add(each, row)
        for each, row in pods[:removed]:
            index.remove(each, row)
    left = pods[removed:]
    for query in QUERIES:
        plain = [
            sum(query.matches(each.group) for each, where in left if where == row)
            for row in range(8)
        ]
        assert early.count(query).tolist() == late.count(query).tolist() == plain
    early.check(iter(left))


def test_the_question_not_asked_for_longest_makes_room(monkeypatch: Any) -> None:
    """The least recently used query is removed to limit the memory, and computed again if
    needed.
    """
    monkeypatch.setattr(neighbors, "MAX_QUERIES", 2)
    index = Neighbors(4)
    index.add(info("web"), 1)
    for query in (*QUERIES, QUERIES[0]):
        index.count(query)
    index.add(info("web", number=1), 2)
    assert len(index._columns) == 2
    assert index.count(QUERIES[0]).tolist() == [0, 1, 1, 0]


def test_terms_of_pods_that_run_are_found_by_whom_they_mean() -> None:
    """A thousand replicas with the same term are one entry, which contains the number per node."""
    term = {"labelSelector": {"matchLabels": {"app": "db"}}, "topologyKey": "zone"}
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    index = Neighbors(4)
    holders = [
        PodInfo(
            Pod.of(
                {"metadata": {"name": f"w{n}", "namespace": "a"}, "spec": {"affinity": affinity}}
            )
        )
        for n in range(3)
    ]
    for number, each in enumerate(holders):
        index.add(each, number // 2)
    (existing,) = index.terms_matching(info("db"), EMPTY)
    assert (existing.kind, dict(index.holders(existing))) == (
        "required_anti_affinity",
        {0: 2, 1: 1},
    )
    assert (
        index.terms_matching(info("db", "b"), EMPTY)
        == index.terms_matching(info("web"), EMPTY)
        == ()
    )
    for number, each in enumerate(holders):
        index.remove(each, number // 2)
    assert index.terms_matching(info("db"), EMPTY) == ()
