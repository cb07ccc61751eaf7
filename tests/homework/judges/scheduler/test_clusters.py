"""Every field of a plain node or Pod reaches the scheduler that computes the expected answer."""

import pytest

from k8sedu.homework.judges.scheduler.clusters import allowed, reasons

NODE = {
    "name": "n1",
    "labels": {"disk": "ssd"},
    "allocatable": {"cpu": 4000, "memory": 1000, "pods": 3},
    "requested": {"cpu": 0, "memory": 400, "pods": 2},
}
TAINT = {"key": "team", "value": "a", "effect": "NoSchedule"}


@pytest.mark.parametrize(
    ("pod", "changes", "reason"),
    [
        ({"requests": {"memory": 601}}, {}, "Insufficient memory"),
        ({}, {"running": [{"app": "web"}]}, "Too many pods"),
        ({}, {"unschedulable": True}, "unschedulable"),
        ({}, {"taints": [TAINT]}, "untolerated taint"),
        ({"nodeSelector": {"disk": "hdd"}}, {}, "affinity/selector"),
    ],
)
def test_each_field_can_reject_a_node(pod, changes, reason):
    """The reason is in kube-scheduler's words."""
    (message,) = reasons(pod, NODE | changes)
    assert reason in message


def test_a_pod_may_take_all_that_is_left():
    """The node's `requested` is the sum for all its Pods."""
    pod = {"requests": {"memory": 600}, "nodeSelector": {"disk": "ssd"}, "tolerations": [TAINT]}
    assert reasons(pod, NODE | {"taints": [TAINT]}) == []


@pytest.mark.parametrize(("min_domains", "zones"), [(2, ["a", "b"]), (3, ["a"])])
def test_too_few_zones_make_the_minimum_zero(min_domains, zones):
    """This is the rule of minDomains."""
    assert allowed({"a": 1, "b": 2}, 2, matches_itself=True, min_domains=min_domains) == zones
