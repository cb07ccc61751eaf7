"""Tests that the tasks about Ingresses and HTTPRoutes judge every request, not only a few."""

from typing import Any

import pytest
import yaml

from k8sedu import kube
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import draw, prepare_task_cluster

SEED = 1
API = "/rest and the paths below it go to api"
WEB = "other paths go to web"
HOSTS = "other hosts are not forwarded"
TESTERS = "testers always get canary"
VISITORS = "canary gets 5% of the other requests"


@pytest.mark.parametrize(
    ("more", "failed"),
    [
        ("--annotation=nginx.ingress.kubernetes.io/rewrite-target=/", (API, WEB, HOSTS)),
        ("--annotation=kubernetes.io/description=shop", ()),
        ("--rule='shop.example/admin*=api:8080' --rule='foo.example/*=web:80'", (WEB, HOSTS)),
        ("--rule='shop.example/rest/old/=web:80'", (API,)),
        ("--rule='*.foo.example/deep/path=web:80'", (HOSTS,)),
        ("--rule='shop.example/rest/v2*=api:8080'", ()),
    ],
)
def test_an_ingress_has_no_other_rules(more: str, failed: tuple[str, ...]) -> None:
    """A further rule or annotation fails if it changes what happens to some request."""
    edge = yaml.safe_load(draw(find("two-paths"), SEED).hidden_files["class.yaml"])
    rules = "--rule='shop.example/rest*=api:8080' --rule='shop.example/*=web:80'"
    command = f"create ingress a --class={edge['metadata']['name']} {rules} {more}"
    assert kube.solves("two-paths", command, seed=SEED).failed == failed


def test_describe_shows_no_endpoints_for_a_wrong_port() -> None:
    """The first hint relies on this."""
    live = prepare_task_cluster(draw(find("front-door"), SEED), seed=SEED)
    assert "web:8000 ()" in "\n".join(live.type("describe ingress -A").lines)


def failed_with(name: str, file: str, change: str) -> tuple[str, ...]:
    """Judge a model solution after a change, which can add to the lists of its specs and to the
    filters of its first rule.
    """
    documents = list(yaml.safe_load_all(draw(find(name), SEED).hidden_files[file]))
    route = documents[-1]["spec"]
    places: dict[str, Any] = {"listeners": documents[0]["spec"], "filters": route["rules"][0]}
    for key, items in yaml.safe_load(change).items():
        place = places.get(key, route)
        place[key] = [] if items is None else place.get(key, []) + items
    files = {"mine.yaml": yaml.safe_dump_all(documents)}
    return kube.solves(name, "apply -f mine.yaml", seed=SEED, files=files).failed


def rule(match: str, backend: str, port: int = 80) -> str:
    """Return a change that adds a rule."""
    return f"rules: [{{matches: [{{{match}}}], backendRefs: [{{name: {backend}, port: {port}}}]}}]"


def rewrite(kind: str, value: str) -> str:
    """Return a change that rewrites the path."""
    path = f"{{type: Replace{kind}, replace{kind}: {value}}}"
    return f"filters: [{{type: URLRewrite, urlRewrite: {{path: {path}}}}}]"


@pytest.mark.parametrize(
    ("change", "failed"),
    [
        ("hostnames: [foo.example]\n" + rule("path: {value: /admin}", "api", 8080), (WEB, HOSTS)),
        (rewrite("FullPath", "/"), (API,)),
        (rewrite("PrefixMatch", "/rest"), ()),
        ("filters: [{type: ResponseHeaderModifier, responseHeaderModifier: {remove: [a]}}]", ()),
        (rule("method: DELETE", "api", 8080), (WEB,)),
        (rule("path: {value: /rest}, queryParams: [{name: a, value: b}]", "web"), (API,)),
        (rule("path: {type: RegularExpression, value: /x.*}", "web"), (API, WEB, HOSTS)),
        ("listeners: [{name: more, protocol: HTTP, port: 8080}]", ()),
    ],
)
def test_a_gateway_has_no_other_rules(change: str, failed: tuple[str, ...]) -> None:
    """A further host, match or filter fails if it changes what happens to some request."""
    assert failed_with("new-gateway", "public.yaml", change) == failed


@pytest.mark.parametrize(
    ("change", "failed"),
    [
        (rule("path: {value: /pay}", "stable"), (TESTERS, VISITORS)),
        (rule("headers: [{name: x-group, value: friends}]", "canary"), (VISITORS,)),
        (
            rule("headers: [{name: x-group, value: staff}, {name: a, value: b}]", "stable"),
            (TESTERS,),
        ),
        ("hostnames: null", (HOSTS,)),
    ],
)
def test_a_canary_has_no_exceptions(change: str, failed: tuple[str, ...]) -> None:
    """The shares hold for every path and every other header."""
    assert failed_with("testers-first", "canary-route.yaml", change) == failed
