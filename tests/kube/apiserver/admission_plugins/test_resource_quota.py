"""Tests for quotas: which Pods are rejected, with which message, and that the usage is the sum of
the admitted Pods.
"""

from random import Random
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as some

from k8sedu.kube.api.errors import ForbiddenError
from k8sedu.kube.api.objects import Pod, ResourceQuota
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.apiserver.admission_plugins.resource_quota import charge_quotas, check_quotas
from k8sedu.kube.apiserver.lookup import Objects
from k8sedu.kube.controllers.resourcequota import recount_quota


def quota(name: str = "q", *there: Pod, scopes: tuple[str, ...] = (), **hard: str) -> ResourceQuota:
    spec = {
        "hard": {key.replace("_", "."): amount for key, amount in hard.items()},
        "scopes": list(scopes),
    }
    return recount_quota(
        ResourceQuota.of({"metadata": {"name": name, "namespace": "default"}, "spec": spec}), there
    )


DEMO = {"requests_cpu": "1", "requests_memory": "1Gi", "limits_cpu": "2", "limits_memory": "2Gi"}


def test_the_second_pod_of_the_documentation(a_pod: Any) -> None:
    """Two Pods of 700Mi do not fit into 1Gi; the message names only the exceeded resource."""
    one = a_pod(
        "one",
        requests={"cpu": "400m", "memory": "600Mi"},
        limits={"cpu": "800m", "memory": "800Mi"},
    )
    two = a_pod(
        "two", requests={"cpu": "400m", "memory": "700Mi"}, limits={"cpu": "800m", "memory": "1Gi"}
    )
    known = Objects([quota("mem-cpu-demo", **DEMO)])
    check_quotas(known, one)
    for changed in charge_quotas(known, one):
        known.put(changed)
    with pytest.raises(ForbiddenError) as refusal:
        check_quotas(known, two)
    assert (
        str(refusal.value) == 'pods "two" is forbidden: exceeded quota: mem-cpu-demo, requested:'
        " requests.memory=700Mi, used: requests.memory=600Mi, limited: requests.memory=1Gi"
    )


def test_where_cpu_is_limited_it_must_be_said(a_pod: Any) -> None:
    """If a quota limits CPU, the message names every container without a value, resource by
    resource.
    """
    containers = [
        {"name": "a", "image": "x"},
        {"name": "b", "image": "x", "resources": {"limits": {"cpu": "1"}}},
    ]
    with pytest.raises(
        ForbiddenError,
        match=(
            r"quota: q: must specify limits.cpu for: a; limits.memory for: a,b; requests.cpu"
            r" for: a; "
        ),
    ):
        check_quotas(Objects([quota(**DEMO)]), a_pod(containers=containers))
    check_quotas(Objects([quota(pods="1")]), a_pod(containers=containers))


def test_before_the_first_count_everybody_gets_in(a_pod: Any) -> None:
    """A new quota has an empty status and admits every Pod. A quota whose status has limits but no
    usage rejects them.
    """
    new = {"metadata": {"name": "q", "namespace": "default"}, "spec": {"hard": {"pods": "0"}}}
    check_quotas(Objects([ResourceQuota.of(new)]), a_pod())
    with pytest.raises(ForbiddenError, match="status unknown for quota: q, resources: pods"):
        check_quotas(
            Objects([ResourceQuota.of(new | {"status": {"hard": {"pods": "0"}}})]), a_pod()
        )


SCOPES: list[tuple[str, dict[str, Any], bool]] = [
    ("BestEffort", {}, True),
    ("NotBestEffort", {}, False),
    ("Terminating", {"activeDeadlineSeconds": 9}, True),
    ("Terminating", {}, False),
    ("NotTerminating", {}, True),
    ("PriorityClass", {}, False),
    ("PriorityClass", {"priorityClassName": "high"}, True),
]


@pytest.mark.parametrize(("scope", "spec", "counts"), SCOPES)
def test_a_quota_counts_what_is_in_its_scope(
    a_pod: Any, scope: str, spec: dict[str, Any], counts: bool
) -> None:
    """Pods outside the scope of a quota neither use it nor are rejected."""
    full = Objects([quota(pods="0", scopes=(scope,))])
    assert bool(list(charge_quotas(full, a_pod(**spec)))) == counts


@pytest.mark.parametrize(
    ("operator", "values", "refused"),
    [("In", ["high"], True), ("In", ["low"], False), ("NotIn", ["low"], True)],
)
def test_a_quota_for_a_priority_class(
    a_pod: Any, operator: str, values: list[str], refused: bool
) -> None:
    """The documentation's quota `pods-high` only counts Pods of the class high."""
    selector = {
        "matchExpressions": [{"scopeName": "PriorityClass", "operator": operator, "values": values}]
    }
    spec = {"hard": {"pods": "0"}, "scopeSelector": selector}
    found = ResourceQuota.of({"metadata": {"name": "q", "namespace": "default"}, "spec": spec})
    known, pod = Objects([recount_quota(found, ())]), a_pod(priorityClassName="high")
    if refused:
        with pytest.raises(
            ForbiddenError,
            match="exceeded quota: q, requested: pods=1, used: pods=0, limited: pods=0",
        ):
            check_quotas(known, pod)
    else:
        check_quotas(known, pod)


@given(some.lists(some.integers(0, 900), max_size=12), some.integers(0, 3000))
def test_what_is_used_is_the_sum_of_what_was_let_in(cpus: list[int], hard: int) -> None:
    """After any requests, the status contains exactly the sum of the admitted Pods, which never
    exceeds the limit.
    """
    server = ApiServer(Random(1))
    made = server.create(
        quota(requests_cpu=f"{hard}m", pods="8").evolve(kind="ResourceQuota"), now_ms=0
    )
    server.update_status(recount_quota(made, ()))
    for number, cpu in enumerate(cpus):
        container = {"name": "c", "image": "x", "resources": {"requests": {"cpu": f"{cpu}m"}}}
        pod = {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": f"p{number}"},
            "spec": {"containers": [container]},
        }
        try:
            server.create(pod, now_ms=0)
        except ForbiddenError as error:
            assert "exceeded quota: q, requested: " in str(error)  # noqa: PT017 (the other pods are let in)
    there, found = server.list(Pod).items, server.get(ResourceQuota, "q")
    assert found.status.used == recount_quota(found, there).status.used
    assert all(found.status.used[name] <= amount for name, amount in found.spec.hard.items())
