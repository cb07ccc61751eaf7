"""Tests that the abridged CRDs reject the usual mistakes, and print the real columns."""

import pytest

from k8sedu.kube.practice.catalog import summary_of
from k8sedu.kube.practice.gateway_api import resource
from k8sedu.kube.practice.judge import prepare_task_cluster
from k8sedu.kube.sim import LiveCluster


def gateway(*listeners: str) -> str:
    """Return the manifest of a Gateway."""
    items = ", ".join(f"{{{each}}}" for each in listeners)
    return resource("Gateway", "mine", f"  gatewayClassName: edge\n  listeners: [{items}]\n")


def route(spec: str) -> str:
    """Return the manifest of an HTTPRoute."""
    return resource("HTTPRoute", "mine", f"  {spec}\n")


def rule(fields: str) -> str:
    """Return the manifest of an HTTPRoute with one rule."""
    return route(f"rules: [{{{fields}}}]")


HTTP = "name: a, port: 80, protocol: HTTP"
HTTPS = "name: b, port: 443, protocol: HTTPS"
CERTIFICATE = "tls: {certificateRefs: [{name: site}]}"
BACKEND = "backendRefs: [{name: web, port: 80}]"
REDIRECT = "{type: RequestRedirect, requestRedirect: {scheme: https, statusCode: 301}}"
REWRITE = (
    "{type: URLRewrite, urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /}}}"
)
VALID = [
    gateway(HTTP, f"{HTTPS}, hostname: '*.shop.example', {CERTIFICATE}"),
    gateway(HTTP, "name: b, port: 80, protocol: HTTP, hostname: shop.example"),
    rule(f"filters: [{REDIRECT}]"),
    rule(f"matches: [{{path: {{value: /a%20b/v1.0_x}}}}], filters: [{REWRITE}], {BACKEND}"),
    rule("matches: [{path: {type: RegularExpression, value: '^/a.*'}, method: POST}]"),
    rule("backendRefs: [{group: example.com, kind: Bucket, name: b}], timeouts: {request: 1m30s}"),
]
INVALID = [
    (gateway(), "at least 1"),
    (gateway(f"{HTTP}, {CERTIFICATE}"), "cannot have tls"),
    (gateway(f"{HTTPS}, tls: {{mode: Terminate}}"), "needs certificateRefs"),
    (gateway(f"{HTTPS}, tls: {{mode: Passthrough}}"), "needs the tls mode Terminate"),
    (gateway(f"{HTTPS}, tls: {{secretName: site}}"), "secretName"),
    (gateway("name: a, port: 443, protocol: TLS"), "needs a tls mode"),
    (gateway("name: a, port: 22, protocol: TCP, hostname: a.example"), "cannot have a hostname"),
    (gateway("name: HTTP, port: 80, protocol: HTTP"), "should match"),
    (gateway(HTTP, "name: a, port: 81, protocol: HTTP"), "Duplicate value"),
    (gateway(HTTP, "name: b, port: 80, protocol: HTTP"), "the same port"),
    (route("hostnames: ['shop.example:80']"), "should match"),
    (route("hostnames: ['*']"), "should match"),
    (rule("backendRefs: [{name: web}]"), "needs a port"),
    (rule("matches: [{path: {type: Prefix, value: /}}]"), "Unsupported value"),
    (rule("matches: [{path: {value: api}}]"), "begin with a slash"),
    (rule("matches: [{path: {value: /a//b}}]"), "empty segment"),
    (rule("matches: [{path: {value: '/a?b'}}]"), "a character"),
    (rule("matches: [{method: get}]"), "Unsupported value"),
    (rule("matches: [{headers: [{name: 'x group', value: a}]}]"), "should match"),
    (rule("filters: [{type: Rewrite}]"), "Unsupported value"),
    (rule("filters: [{type: URLRewrite}]"), "urlRewrite must be set"),
    (rule("filters: [{type: URLRewrite, urlRewrite: {foo: bar}}]"), "foo"),
    (rule(f"filters: [{REWRITE}, {REWRITE}]"), "repeated"),
    (rule(f"filters: [{REWRITE}, {REDIRECT}]"), "both redirected and rewritten"),
    (rule(f"filters: [{REDIRECT}], {BACKEND}"), "cannot have backendRefs"),
    (rule(f"matches: [{{path: {{type: Exact}}}}], filters: [{REWRITE}]"), "a single match"),
    (rule("timeouts: {request: ten}"), "should match"),
]


@pytest.fixture(scope="module")
def live() -> LiveCluster:
    """Return a cluster with the definitions, and an object of each kind."""
    return prepare_task_cluster(summary_of("testers-first"), seed=0)


def problem_of(live: LiveCluster, text: str) -> str:
    """Return why the API server rejects a manifest, or an empty string."""
    live.files["mine.yaml"] = text
    return live.type("create -f mine.yaml --dry-run=server").problem


@pytest.mark.parametrize("text", VALID, ids=range(len(VALID)))
def test_a_valid_object_is_accepted(live: LiveCluster, text: str) -> None:
    """HTTPS listeners, redirects and rewrites are usual exam answers."""
    assert problem_of(live, text) == ""


@pytest.mark.parametrize(("text", "reason"), INVALID, ids=[reason for _, reason in INVALID])
def test_an_invalid_object_is_rejected(live: LiveCluster, text: str, reason: str) -> None:
    """The real definitions reject each of these objects, too."""
    assert reason in problem_of(live, text)


@pytest.mark.parametrize(
    ("kind", "columns", "value"),
    [
        ("gc", "NAME CONTROLLER ACCEPTED AGE", "Unknown"),
        ("gateway", "NAME CLASS ADDRESS PROGRAMMED AGE", "Unknown"),
        ("httproute", "NAME HOSTNAMES AGE", '.example"]'),
    ],
)
def test_get_prints_the_real_columns(
    live: LiveCluster, kind: str, columns: str, value: str
) -> None:
    """Without a controller, the conditions are Unknown."""
    header, row = live.type(f"get {kind}").lines
    assert header.split() == columns.split()
    assert value in row
