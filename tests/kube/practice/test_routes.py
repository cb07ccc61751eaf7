"""Tests for the matching rules of Ingresses and HTTPRoutes."""

from dataclasses import replace
from fractions import Fraction
from typing import Any

import pytest

from k8sedu.kube.practice.attempt import State
from k8sedu.kube.practice.catalog import summary_of
from k8sedu.kube.practice.judge import prepare_task_cluster
from k8sedu.kube.practice.routes import Request, through_gateway, through_ingresses

RULES = (
    "a.example/*=root:80",
    "a.example/aaa*=short:80",
    "a.example/aaa/bbb/*=long:80",
    "a.example/aaa=exact:80",
    "*.example/*=wildcard:80",
    "/any*=any:80",
)
REQUEST = Request("a.example", "/api/items", (("x-group", "beta"),))


@pytest.fixture(scope="module")
def state() -> State:
    """Return a cluster with one Ingress."""
    rules = " ".join(f"--rule='{rule}'" for rule in RULES)
    prepare = f"at 0s create ingress site --class=edge {rules}"
    return State(
        prepare_task_cluster(replace(summary_of("two-paths"), prepare=prepare, begin_s=1), seed=0)
    )


@pytest.mark.parametrize(
    ("host", "path", "backends"),
    [
        ("a.example", "/aaa", ["exact:80"]),
        ("a.example", "/aaa/", ["short:80"]),
        ("a.example", "/aaa/bbb", ["long:80"]),
        ("a.example", "/aaa/bbbxyz", ["short:80"]),
        ("a.example", "/aaab", ["root:80"]),
        ("b.example", "/aaa", ["wildcard:80"]),
        ("c.b.example", "/aaa", []),
        ("c.b.example", "/any/thing", ["any:80"]),
    ],
)
def test_an_ingress_prefers_the_longest_path(
    state: State, host: str, path: str, backends: list[str]
) -> None:
    """Prefixes are whole segments, `Exact` wins a tie, and a wildcard covers one label."""
    assert list(through_ingresses(state, "edge", Request(host, path))) == backends
    assert not through_ingresses(state, "other", Request(host, path))


def rule(name: str, **match: Any) -> dict[str, Any]:
    """Return a rule of an HTTPRoute with one match."""
    return {"matches": [match], "backendRefs": [{"name": name, "port": 80}]}


def route(*rules: dict[str, Any], namespace: str = "default", **spec: Any) -> dict[str, Any]:
    """Return an HTTPRoute for the Gateway `public`."""
    parents = [{"name": "public", "namespace": "default"}]
    return {
        "kind": "HTTPRoute",
        "metadata": {"name": "site", "namespace": namespace, "creationTimestamp": "0"},
        "spec": {"parentRefs": parents, "rules": rules, **spec},
    }


def gateway(**listener: Any) -> dict[str, Any]:
    """Return the Gateway `public`, with one listener."""
    listeners = [{"name": "http", "protocol": "HTTP", "port": 80, **listener}]
    metadata = {"name": "public", "namespace": "default"}
    return {"metadata": metadata, "spec": {"listeners": listeners}}


def test_the_most_specific_rule_of_a_route_wins(state: State) -> None:
    """The precedence is exact path, longest prefix, method, headers, and then the order."""
    rules = [
        rule("exact", path={"type": "Exact", "value": "/api/items"}),
        rule("prefix", path={"value": "/api"}),
        rule("method", method="GET"),
        rule("header", headers=[{"name": "X-Group", "value": "beta"}]),
        rule("any"),
    ]
    unmet = [rule("post", method="POST"), rule("part", path={"value": "/api/item"})]
    for start, best in enumerate(rules):
        routes = [route(*unmet, *reversed(rules[start:]), rule("last"))]
        found = through_gateway(state, gateway(), routes, REQUEST)
        assert found == {f"{best['backendRefs'][0]['name']}:80": 1}


@pytest.mark.parametrize(
    ("listener", "options", "is_attached"),
    [
        ({"hostname": "*.example"}, {}, True),
        ({"hostname": "b.example"}, {}, False),
        ({"port": 8080}, {}, False),
        ({}, {"hostnames": ["b.example"]}, False),
        ({}, {"parentRefs": [{"name": "public", "sectionName": "https"}]}, False),
        ({}, {"namespace": "kube-public"}, False),
        ({"allowedRoutes": {"namespaces": {"from": "All"}}}, {"namespace": "kube-public"}, True),
        ({"allowedRoutes": {"namespaces": {"from": "Selector", "selector": {}}}}, {}, True),
        ({"allowedRoutes": {"namespaces": {"from": "Selector"}}}, {}, False),
        ({"allowedRoutes": {"kinds": [{"kind": "GRPCRoute"}]}}, {}, False),
    ],
)
def test_a_route_needs_a_listener_that_accepts_it(
    state: State, listener: dict[str, Any], options: dict[str, Any], *, is_attached: bool
) -> None:
    """Both sides must agree on the port, the hostname, the namespace and the kind."""
    routes = [route(rule("web"), **options)]
    assert bool(through_gateway(state, gateway(**listener), routes, REQUEST)) == is_attached


def test_weights_are_proportions(state: State) -> None:
    """A weight is 1 by default, and a backend in another namespace needs a ReferenceGrant."""
    backends = [
        {"name": "a", "port": 80, "weight": 3},
        {"name": "b", "port": 80, "namespace": "shop"},
        {"name": "c", "port": 80, "weight": 0},
    ]
    found = through_gateway(state, gateway(), [route({"backendRefs": backends})], REQUEST)
    assert found == {"a:80": Fraction(3, 4), "shop/b:80 (no ReferenceGrant)": Fraction(1, 4)}
