"""Tests for admission policies and for the rules of custom resources."""

import base64
import json
import sys
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from random import Random
from threading import Thread
from typing import Any

import pytest

from k8sedu.host.tls import server_context
from k8sedu.kube.api.times import UNIX_MS
from k8sedu.kube.apiserver import ApiServer, cel
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.certificates import Authority
from k8sedu.kube.rest.credentials import Credentials
from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.sim.serving.served import new_key

ADMISSION = "/apis/admissionregistration.k8s.io/v1"
MAPS = "/api/v1/namespaces/default/configmaps"
RULES = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"]}


class Client:
    """A client of a server that asks the policies before each write."""

    def __init__(self) -> None:
        server = ApiServer(Random(7))
        self.api = RestApi(server)
        server.policy = self.api.policies

    def __call__(self, method: str, path: str, body: Any = None) -> tuple[int, Any, str]:
        """Send a request. Return the status code, the document and the warnings."""
        raw = b"" if body is None else json.dumps(body).encode()
        answer = self.api.answer(Request.of(method, path, {}, raw), now_ms=0)
        assert isinstance(answer, Answer)
        warnings = " ".join(value for name, value in answer.headers if name == "Warning")
        return answer.status, json.loads(answer.body), warnings


def a_map(name: str, **data: str) -> dict[str, Any]:
    """Return a ConfigMap."""
    return {"metadata": {"name": name}, "data": data}


@pytest.fixture
def ask() -> Client:
    """Return a client of a server that wants few keys in each ConfigMap."""
    client = Client()
    rules = [{**RULES, "operations": ["CREATE", "UPDATE"]}]
    spec = {
        "matchConstraints": {"resourceRules": rules},
        "variables": [{"name": "size", "expression": "size(object.data)"}],
        "validations": [
            {
                "expression": "variables.size < 2",
                "messageExpression": "'got ' + string(variables.size)",
            }
        ],
    }
    policy = {"metadata": {"name": "few"}, "spec": spec}
    assert client("POST", f"{ADMISSION}/validatingadmissionpolicies", policy)[0] == 201
    return client


def bind(ask: Client, *actions: str) -> str:
    """Apply the policy, and return the warnings of the binding."""
    binding = {
        "metadata": {"name": "all"},
        "spec": {"policyName": "few", "validationActions": actions},
    }
    return ask("POST", f"{ADMISSION}/validatingadmissionpolicybindings", binding)[2]


def test_a_policy_has_its_effect_where_a_binding_applies_it(ask: Client) -> None:
    """Without a binding it has none."""
    assert ask("POST", MAPS, a_map("a", x="1", y="2"))[0] == 201
    assert "no audit log" in bind(ask, "Deny", "Audit")
    code, document, _ = ask("POST", MAPS, a_map("b", x="1", y="2"))
    assert code == 422
    assert document["message"] == (
        "configmaps \"b\" is forbidden: ValidatingAdmissionPolicy 'few' with binding 'all' denied"
        " request: got 2"
    )
    assert ask("POST", MAPS, a_map("b", x="1"))[0] == 201
    assert ask("PUT", f"{MAPS}/b", a_map("b", x="1", y="2"))[0] == 422
    assert ask("DELETE", f"{MAPS}/a")[0] == 200


def test_without_the_package_a_policy_says_that_it_has_no_effect(
    ask: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The client is warned at once, and nothing is rejected."""
    bind(ask, "Deny")
    monkeypatch.setitem(sys.modules, "celpy", None)
    cel.compiled.cache_clear()
    code, _, warnings = ask("POST", MAPS, a_map("a", x="1", y="2"))
    assert code == 201
    assert "no effect" in warnings
    assert "cel-python" in warnings


@pytest.mark.parametrize(
    ("expression", "written", "created", "said"),
    [
        ("sets.contains(['a'], object.data.map(key, key))", 201, 422, "failed expression"),
        ("object.?spec.replicas.orValue(1) == 1 && !request.dryRun", 201, 201, ""),
        ("!has(object.spec) || variables.replicas > 1", 201, 201, ""),
        ("variables.replicas > 1", 201, 422, "no such key: spec"),
        ("authorizer.path('/').check('get').allowed()", 201, 201, "`authorizer` is not available"),
        ("object.data.x.startswith('a')", 422, 201, "undeclared reference to 'startswith'"),
        ("1 + 1", 422, 201, "must evaluate to bool but got int"),
    ],
)
def test_expressions_of_a_policy(expression: str, written: int, created: int, said: str) -> None:
    """A wrong one is refused with the policy, and one that we cannot evaluate rejects nothing."""
    ask = Client()
    spec = {
        "matchConstraints": {"resourceRules": [{**RULES, "operations": ["CREATE"]}]},
        "variables": [{"name": "replicas", "expression": "object.spec.replicas"}],
        "validations": [{"expression": expression}],
    }
    policy = {"metadata": {"name": "few"}, "spec": spec}
    first = ask("POST", f"{ADMISSION}/validatingadmissionpolicies", policy)
    bind(ask, "Deny")
    second = ask("POST", MAPS, a_map("a", x="1"))
    assert (first[0], second[0]) == (written, created)
    _, document, warnings = second if written == 201 else first
    assert said in document.get("message", warnings)
    assert bool(warnings) == ("authorizer" in expression)


def test_a_webhook_that_cannot_answer_rejects_or_is_ignored(ask: Client) -> None:
    """Its failure policy decides. A wrong expression is rejected when it is written."""
    for policy, code in (("Ignore", 201), ("Fail", 500)):
        hook = {
            "name": "check.example.com",
            "clientConfig": {"service": {"name": "check", "namespace": "default"}},
            "rules": [{**RULES, "operations": ["CREATE"]}],
            "failurePolicy": policy,
            "sideEffects": "None",
            "admissionReviewVersions": ["v1"],
        }
        hooks = f"{ADMISSION}/validatingwebhookconfigurations"
        body = {"metadata": {"name": policy.lower()}, "webhooks": [hook]}
        assert "does not call check.example.com" in ask("POST", hooks, body)[2]
        assert ask("POST", MAPS, a_map(policy.lower()))[0] == code
    wrong = {**hook, "matchConditions": [{"name": "a", "expression": "... [] b"}]}
    refused = ask("POST", hooks, {"metadata": {"name": "wrong"}, "webhooks": [wrong]})
    assert refused[0] == 422
    assert "compilation failed" in refused[1]["message"]


class Hook(BaseHTTPRequestHandler):
    """A webhook that labels every object, and denies those with a certain name."""

    def do_POST(self) -> None:
        """Answer a review."""
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["request"]
        patch = [{"op": "add", "path": "/metadata/labels", "value": {"by": request["operation"]}}]
        response = {
            "uid": request["uid"],
            "allowed": request["name"] != "no",
            "status": {"message": "not today"},
            "warnings": ["careful"],
            "patch": base64.b64encode(json.dumps(patch).encode()).decode(),
        }
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"response": response}).encode())

    def log_message(self, *_: Any) -> None:
        """Print nothing."""


def test_a_webhook_on_this_machine_reviews_and_changes_objects(ask: Client) -> None:
    """It is called over TLS. When it has stopped, its failure policy decides."""
    credentials = Credentials(Authority(new_key()), clock_ms=round(time.time() * 1000) - UNIX_MS)
    key = new_key()
    certificate = credentials.server_certificate(["127.0.0.1"], key)
    with HTTPServer(("127.0.0.1", 0), Hook) as server:
        context = server_context(certificate, key.pem, credentials.certificate)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        hook = {
            "name": "label.example.com",
            "clientConfig": {
                "url": f"https://127.0.0.1:{server.server_port}/label",
                "caBundle": base64.b64encode(credentials.certificate.encode()).decode(),
            },
            "rules": [{**RULES, "operations": ["CREATE"]}],
            "sideEffects": "None",
            "admissionReviewVersions": ["v1"],
        }
        body = {"metadata": {"name": "label"}, "webhooks": [hook]}
        assert ask("POST", f"{ADMISSION}/mutatingwebhookconfigurations", body)[::2] == (201, "")
        code, document, warnings = ask("POST", MAPS, a_map("yes"))
        assert (code, document["metadata"]["labels"]) == (201, {"by": "CREATE"})
        assert "careful" in warnings
        code, document, _ = ask("POST", MAPS, a_map("no"))
        denied = 'admission webhook "label.example.com" denied the request: not today'
        assert (code, document["message"]) == (400, denied)
        server.shutdown()
    assert "connection refused" in ask("POST", MAPS, a_map("late"))[1]["message"]


def test_a_custom_resource_obeys_the_rules_of_its_schema(ask: Client) -> None:
    """A rule with `oldSelf` is for updates."""
    fixed = {"type": "string", "x-kubernetes-validations": [{"rule": "self == oldSelf"}]}
    order = {"rule": "self.min <= self.max", "message": "min is above max"}
    numbers = {name: {"type": "integer"} for name in ("min", "max")}
    spec = {
        "type": "object",
        "properties": {**numbers, "name": fixed},
        "x-kubernetes-validations": [order],
    }
    schema = {"type": "object", "properties": {"spec": spec}}
    definition = {
        "metadata": {"name": "shops.example.com"},
        "spec": {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": "shops", "kind": "Shop"},
            "versions": [
                {
                    "name": "v1",
                    "served": True,
                    "storage": True,
                    "schema": {"openAPIV3Schema": schema},
                }
            ],
        },
    }
    definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    assert ask("POST", definitions, definition)[0] == 201
    shops = "/apis/example.com/v1/namespaces/default/shops"

    def shop(low: int, name: str) -> dict[str, Any]:
        return {"metadata": {"name": "a"}, "spec": {"min": low, "max": 2, "name": name}}

    refused = ask("POST", shops, shop(3, "x"))
    assert (refused[0], "min is above max" in refused[1]["message"]) == (422, True)
    made = ask("POST", shops, shop(1, "x"))[1]

    def renamed(name: str) -> dict[str, Any]:
        return {**shop(0, name), "metadata": made["metadata"]}

    assert [ask("PUT", f"{shops}/a", renamed(name))[0] for name in "yx"] == [422, 200]


WEB = "/apis/apps/v1/namespaces/default/deployments"
PODS = "/api/v1/namespaces/default/pods"
SUBRESOURCE_WRITES = {
    "UPDATE Deployment -": (f"{WEB}/web", {"metadata": {"labels": {"new": "1"}}}),
    "UPDATE Scale scale": (f"{WEB}/web/scale", {"spec": {"replicas": 2}}),
    "UPDATE Deployment status": (f"{WEB}/web/status", {"status": {"collisionCount": 1}}),
    "CREATE Eviction eviction": (f"{PODS}/web/eviction", {"metadata": {"name": "web"}}),
}
"""What a policy sees → the path and the body of the request."""


@pytest.mark.parametrize(
    ("resource", "denied"),
    [
        ("deployments", [0]),
        ("*", [0]),
        ("deployments/scale", [1]),
        ("deployments/*", [0, 1, 2]),
        ("*/status", [2]),
        ("pods", []),
        ("pods/*", [3]),
    ],
)
def test_a_rule_matches_only_the_subresources_that_it_names(
    resource: str, denied: list[int]
) -> None:
    """A real API server, release 1.34, denied the same requests."""
    ask = Client()
    labels = {"app": "web"}
    pod = {
        "metadata": {"name": "web", "labels": labels},
        "spec": {"containers": [{"name": "a", "image": "a"}]},
    }
    spec = {"selector": {"matchLabels": labels}, "template": pod}
    ask("POST", PODS, pod)
    ask("POST", WEB, {"metadata": {"name": "web"}, "spec": spec})
    rule = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": [resource]}
    seen = (
        "request.operation + ' ' + object.kind + ' '"
        " + (has(request.subResource) ? request.subResource : '-')"
    )
    spec = {
        "matchConstraints": {"resourceRules": [rule]},
        "validations": [{"expression": "false", "messageExpression": seen}],
    }
    named = {"metadata": {"name": "no"}}
    warnings = ask("POST", f"{ADMISSION}/validatingadmissionpolicies", {**named, "spec": spec})[2]
    assert ("pods/exec" in warnings) == (resource == "pods/*")
    spec = {"policyName": "no", "validationActions": ["Deny"]}
    ask("POST", f"{ADMISSION}/validatingadmissionpolicybindings", {**named, "spec": spec})
    for number, (message, (path, body)) in enumerate(SUBRESOURCE_WRITES.items()):
        method = "POST" if message.startswith("CREATE") else "PATCH"
        headers = {"content-type": "application/merge-patch+json"} if method == "PATCH" else {}
        request = Request.of(method, path, headers, json.dumps(body).encode())
        answer = ask.api.answer(request, now_ms=0)
        assert isinstance(answer, Answer)
        if number in denied:
            assert json.loads(answer.body)["message"].endswith(f"denied request: {message}")
        else:
            assert answer.status in {200, 201}, answer.body
