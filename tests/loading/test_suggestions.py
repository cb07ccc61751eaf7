"""Tests for suggestions after a misspelled attribute or keyword."""

import pickle
from collections.abc import Callable
from typing import Any

import pytest

from k8sedu import K8sEduError, borg, course, docker, etcd, kube, mesos, raft, swarm, workload
from k8sedu.loading.suggestions import no_attribute, suggests_keywords
from k8sedu.sim import faults

CALLS: list[tuple[Callable[..., Any], str, str, type[Exception]]] = [
    (raft.simulate, "sede", "seed", TypeError),
    (etcd.simulate, "sede", "seed", TypeError),
    (docker.simulate, "duraton", "duration", TypeError),
    (mesos.simulate, "duraton", "duration", TypeError),
    (kube.kubelet.simulate, "duraton", "duration", TypeError),
    (kube.proxy.simulate, "sede", "seed", TypeError),
    (kube.proxy.compare_modes, "sede", "seed", TypeError),
    (kube.scheduler.builders.node, "cpus", "cpu", TypeError),
    (course.managers.compare, "fault", "faults", TypeError),
    (raft.lab, "sede", "seed", TypeError),
    (raft.views.election_cdf, "langauge", "language", TypeError),
    (raft.Config, "prevote", "pre_vote", TypeError),
    (workload.Mix, "machine", "machines", TypeError),
    (kube.proxy.ProxySettings, "nodename", "node_name", TypeError),
    (faults.crash, "at", "at_ms", TypeError),
    (borg.simulate, "sede", "seed", K8sEduError),
    (swarm.simulate, "duraton", "duration", K8sEduError),
    (kube.simulate, "fault", "faults", K8sEduError),
    (kube.scheduler.simulate, "sede", "seed", K8sEduError),
]


@pytest.mark.parametrize(("function", "typed", "meant", "error"), CALLS)
def test_a_misspelled_keyword_gets_a_suggestion(
    function: Callable[..., Any], typed: str, meant: str, error: type[Exception]
) -> None:
    """Every system suggests the keyword, also if the function passes its settings on."""
    with pytest.raises(error, match=f"'{typed}'; did you mean '{meant}'\\?$"):
        function(**{typed: 1})


def test_a_changed_run_suggests_its_parameters() -> None:
    """`rerun` raises an error that programs can catch as they catch that of `_replace`."""
    with pytest.raises(ValueError, match="'sizes'; did you mean 'size'"):
        etcd.rerun(etcd.simulate(duration_ms=1), sizes=5)


def test_without_a_similar_keyword_all_are_listed() -> None:
    """An error says what it expected."""
    with pytest.raises(TypeError, match=r"'colour', expected one of script, size, seed, duration"):
        raft.simulate(colour=1)  # type: ignore[call-arg] # the mistake under test


def test_other_type_errors_stay_as_they_are() -> None:
    """An error inside the function is not about the keywords of its caller."""

    def inner() -> None:
        """Take no arguments."""

    outer = suggests_keywords(lambda size=0: inner(sise=size))  # type: ignore[call-arg] # under test
    with pytest.raises(TypeError, match=r"keyword argument 'sise'$"):
        outer(size=1)


def test_a_function_is_wrapped_only_once() -> None:
    """Loading a module by a second path must not replace its functions again."""
    assert suggests_keywords(raft.simulate) is raft.simulate


def test_a_suggestion_is_computed_only_when_it_is_shown() -> None:
    """`hasattr` pays nothing for a suggestion, and an error can travel between processes."""
    asked: list[str] = []

    def suggest() -> str:
        asked.append("asked")
        return "; try b"

    error = no_attribute("it", "a", suggest)
    assert (type(error), asked) == (AttributeError, [])
    assert str(pickle.loads(pickle.dumps(error))) == "it has no attribute 'a'; try b"
