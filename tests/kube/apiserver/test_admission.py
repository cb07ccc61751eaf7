"""Tests for the admission chain: its order, that a second pass changes nothing, and that the API
server uses it.
"""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as some

from k8sedu.kube.api.errors import ForbiddenError, InvalidError, NotFoundError
from k8sedu.kube.api.objects import LimitRange, Namespace, Pod, PriorityClass, RuntimeClass
from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.apiserver.admission import PLUGINS, run_mutating_plugins
from k8sedu.kube.apiserver.lookup import Objects
from k8sedu.kube.validation.defaults import with_defaults


def test_the_order_is_the_real_one() -> None:
    """Namespace defaults come early, and the quota last, because it counts what the other plugins
    have added.
    """
    names = [plugin.name for plugin in PLUGINS]
    assert names[:3] == ["NamespaceLifecycle", "LimitRanger", "ServiceAccount"]
    assert names[-3:] == ["RuntimeClass", "DefaultIngressClass", "ResourceQuota"]


KNOWN = Objects(
    [
        Namespace.of({"metadata": {"name": "default"}}),
        PriorityClass.of({"metadata": {"name": "high"}, "value": 5}),
        RuntimeClass.of(
            {
                "metadata": {"name": "kata"},
                "handler": "kata",
                "overhead": {"podFixed": {"cpu": "250m"}},
                "scheduling": {
                    "nodeSelector": {"vm": "yes"},
                    "tolerations": [{"key": "vm", "operator": "Exists"}],
                },
            }
        ),
        with_defaults(
            LimitRange.of(
                {
                    "metadata": {"name": "l", "namespace": "default"},
                    "spec": {
                        "limits": [
                            {"type": "Container", "max": {"cpu": "2"}, "min": {"memory": "1Mi"}}
                        ]
                    },
                }
            )
        ),
    ]
)
NOT_READY = "node.kubernetes.io/not-ready"
BORNE = [{"operator": "Exists"}, {"key": NOT_READY, "operator": "Exists"}]
SPECS = some.fixed_dictionaries(
    {},
    optional={
        "priorityClassName": some.just("high"),
        "runtimeClassName": some.just("kata"),
        "nodeSelector": some.just({"disk": "ssd"}),
        "tolerations": some.lists(some.sampled_from(BORNE), max_size=2),
    },
)


@given(
    SPECS, some.dictionaries(some.sampled_from(["cpu", "memory"]), some.sampled_from(["1", "100M"]))
)
def test_admission_is_idempotent(spec: dict[str, Any], requests: dict[str, str]) -> None:
    """Admission does not change a Pod that has already passed it, so an exported Pod can be created
    again.
    """
    container = {"name": "c", "image": "nginx", "resources": {"requests": requests}}
    pod = with_defaults(
        Pod.of({"metadata": {"name": "p"}, "spec": {"containers": [container], **spec}})
    )
    once = run_mutating_plugins(KNOWN, pod)
    assert run_mutating_plugins(KNOWN, once) == once


def create(
    server: ApiServer, kind: str, name: str = "x", version: str = "v1", **fields: Any
) -> Any:
    return server.create(
        {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}, now_ms=0
    )


def test_validation_sees_what_admission_has_added(server: ApiServer) -> None:
    """If a default limit is lower than the user's request, the Pod is invalid (kubernetes issue
    112835).
    """
    item = {
        "type": "Container",
        "default": {"cpu": "10m"},
        "defaultRequest": {"cpu": "10m"},
        "max": {"cpu": "1"},
        "min": {"cpu": "1m"},
    }
    create(server, "LimitRange", spec={"limits": [item]})
    container = {"name": "nginx", "image": "nginx", "resources": {"requests": {"cpu": "700m"}}}
    with pytest.raises(InvalidError) as refusal:
        create(server, "Pod", "p", spec={"containers": [container]})
    assert (
        str(refusal.value)
        == 'Pod "p" is invalid: spec.containers[0].resources.requests: Invalid value: "700m": must'
        " be less than or equal to cpu limit of 10m"
    )


def test_a_namespace_must_be_there_and_stay(server: ApiServer) -> None:
    """Nothing can be created in a namespace that is missing or being deleted."""
    with pytest.raises(NotFoundError, match='namespaces "shop" not found'):
        server.create(
            {
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {"name": "c", "namespace": "shop"},
            },
            now_ms=0,
        )
    create(server, "Namespace", "shop")
    server.delete("namespaces", "shop", now_ms=0)
    with pytest.raises(
        ForbiddenError,
        match="unable to create new content in namespace shop because it is being terminated",
    ):
        server.create(
            {
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {"name": "c", "namespace": "shop"},
            },
            now_ms=0,
        )
