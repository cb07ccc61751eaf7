"""Tests for what admission adds to a Pod."""

from typing import Any

import pytest

from k8sedu.kube.api.errors import ForbiddenError
from k8sedu.kube.api.objects import PriorityClass, RuntimeClass, ServiceAccount
from k8sedu.kube.api.pod_resources import pod_requests
from k8sedu.kube.apiserver.admission_plugins.pods import (
    apply_runtime_class,
    check_runtime_overhead,
    check_single_default_class,
    set_default_tolerations,
    set_pod_priority,
    set_service_account,
)
from k8sedu.kube.apiserver.lookup import Objects


def priority(name: str, value: int, **more: Any) -> PriorityClass:
    return PriorityClass.of({"metadata": {"name": name}, "value": value, **more})


CLASSES = Objects(
    [
        priority("high", 9, preemptionPolicy="Never"),
        priority("usual", 3, globalDefault=True),
        priority("low", 1),
    ]
)
SET_BY_HAND = (
    "must not be provided in pod spec; priority admission controller computed {} from the given"
    " PriorityClass name"
)


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        ({"priorityClassName": "high"}, ("high", 9, "Never")),
        ({}, ("usual", 3, "PreemptLowerPriority")),
        ({"priority": 3}, ("usual", 3, "PreemptLowerPriority")),
    ],
)
def test_priority_comes_from_the_class(
    a_pod: Any, spec: dict[str, Any], expected: tuple[str, int, str]
) -> None:
    """The priority and preemption policy of the class are written into the Pod; without a class,
    those of the default class.
    """
    found = set_pod_priority(CLASSES, a_pod(**spec)).spec
    assert (found.priority_class_name, found.priority, found.preemption_policy) == expected


@pytest.mark.parametrize(
    ("spec", "why"),
    [
        ({"priorityClassName": "higher"}, "no PriorityClass with name higher was found"),
        ({"priority": 5}, f"the integer value of priority (5) {SET_BY_HAND.format(3)}"),
        (
            {"preemptionPolicy": "Never"},
            (
                "the string value of PreemptionPolicy (Never)"
                f" {SET_BY_HAND.format('PreemptLowerPriority')}"
            ),
        ),
    ],
)
def test_nobody_gives_himself_priority(a_pod: Any, spec: dict[str, Any], why: str) -> None:
    """A Pod is rejected if its class does not exist, or if its priority differs from that of the
    class.
    """
    with pytest.raises(ForbiddenError) as refusal:
        set_pod_priority(CLASSES, a_pod(**spec))
    assert str(refusal.value) == f'pods "p" is forbidden: {why}'


def test_one_class_at_most_is_the_default() -> None:
    """Only one priority class can be the default. It can be changed, and other classes can be
    created.
    """
    check_single_default_class(CLASSES, priority("usual", 4, globalDefault=True))
    check_single_default_class(CLASSES, priority("other", 4))
    with pytest.raises(ForbiddenError, match="PriorityClass usual is already marked as default"):
        check_single_default_class(CLASSES, priority("other", 4, globalDefault=True))


def test_a_pod_waits_five_minutes_for_a_bad_node(a_pod: Any) -> None:
    """A Pod tolerates an unready or unreachable node for five minutes, unless it has its own
    tolerations for these taints.
    """
    found = set_default_tolerations(
        Objects(),
        a_pod(tolerations=[{"key": "node.kubernetes.io/not-ready", "operator": "Exists"}]),
    )
    assert [(each.key, each.toleration_seconds) for each in found.spec.tolerations] == [
        ("node.kubernetes.io/not-ready", None),
        ("node.kubernetes.io/unreachable", 300),
    ]
    assert set_default_tolerations(Objects(), found) is found


def runtime(**more: Any) -> Objects:
    return Objects(
        [RuntimeClass.of({"metadata": {"name": "kata-fc"}, "handler": "kata-fc", **more})]
    )


def test_a_runtime_costs(a_pod: Any) -> None:
    """The documentation's Pod of 2000m and 200Mi requests 2250m and 320Mi with Kata Containers."""
    known = runtime(overhead={"podFixed": {"memory": "120Mi", "cpu": "250m"}})
    pod = apply_runtime_class(
        known, a_pod(runtimeClassName="kata-fc", limits={"cpu": "2", "memory": "200Mi"})
    )
    assert {name: str(amount) for name, amount in pod_requests(pod).items()} == {
        "cpu": "2250m",
        "memory": "320Mi",
    }
    assert apply_runtime_class(known, pod) == pod
    check_runtime_overhead(known, pod)


def test_a_runtime_chooses_nodes(a_pod: Any) -> None:
    """The node selector and tolerations of a RuntimeClass are added to the Pod's."""
    known = runtime(
        scheduling={
            "nodeSelector": {"vm": "yes"},
            "tolerations": [{"key": "vm", "operator": "Exists"}],
        }
    )
    spec = apply_runtime_class(
        known, a_pod(runtimeClassName="kata-fc", nodeSelector={"disk": "ssd"})
    ).spec
    assert (dict(spec.node_selector), [each.key for each in spec.tolerations]) == (
        {"disk": "ssd", "vm": "yes"},
        ["vm"],
    )


REFUSED: dict[str, tuple[dict[str, Any], str]] = {
    "no such class": (
        {"runtimeClassName": "gvisor"},
        'pod rejected: RuntimeClass "gvisor" not found',
    ),
    "another overhead": (
        {"runtimeClassName": "kata-fc", "overhead": {"cpu": "1"}},
        "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead",
    ),
    "an overhead without a class": (
        {"overhead": {"cpu": "1"}},
        "pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead",
    ),
    "another node": (
        {"runtimeClassName": "kata-fc", "nodeSelector": {"vm": "no"}},
        "conflict: runtimeClass.scheduling.nodeSelector[vm] = yes; pod.spec.nodeSelector[vm] = no",
    ),
}


@pytest.mark.parametrize(("spec", "why"), REFUSED.values(), ids=REFUSED)
def test_a_pod_does_not_contradict_its_runtime(a_pod: Any, spec: dict[str, Any], why: str) -> None:
    """A Pod is rejected if it contradicts its RuntimeClass."""
    known = runtime(
        overhead={"podFixed": {"cpu": "250m"}}, scheduling={"nodeSelector": {"vm": "yes"}}
    )
    with pytest.raises(ForbiddenError) as refusal:
        check_runtime_overhead(known, apply_runtime_class(known, a_pod(**spec)))
    assert str(refusal.value) == f'pods "p" is forbidden: {why}'


def test_an_account_is_missed_where_accounts_are_known(a_pod: Any) -> None:
    """A missing service account is an error only if the namespace has a default account; otherwise
    its accounts are unknown.
    """
    pod = a_pod(serviceAccountName="robot")
    assert set_service_account(Objects(), pod) is pod
    default = ServiceAccount.of({"metadata": {"name": "default", "namespace": "default"}})
    with pytest.raises(
        ForbiddenError,
        match='error looking up service account default/robot: serviceaccount "robot" not found',
    ):
        set_service_account(Objects([default]), pod)
    robot = default.evolve(metadata=default.metadata.evolve(name="robot"))
    known = Objects([default, robot])
    found = set_service_account(known, pod)
    assert found.spec.service_account_name == "robot"
    assert found.spec.containers[0].volume_mounts[0].name == found.spec.volumes[0].name, (
        "every container finds the token"
    )
    plain = set_service_account(known, a_pod(automountServiceAccountToken=False))
    assert (plain.spec.service_account_name, plain.spec.volumes) == ("default", ())
