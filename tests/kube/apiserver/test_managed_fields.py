"""Tests for server-side apply. The expected values are responses of kube-apiserver 1.34."""

import json
from random import Random
from typing import Any

import pytest

from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.messages import Answer, Request

WEB = "/apis/apps/v1/namespaces/default/deployments/web"
GATE = "/apis/example.com/v1/namespaces/default/gates/web"
STRINGS = {"type": "object", "additionalProperties": {"type": "string"}}
LISTENER = {"name": {"type": "string"}, "port": {"type": "integer"}}
SPEC = {
    "owner": {"type": "string"},
    "size": {"type": "integer", "default": 3},
    "selector": STRINGS,
    "whole": STRINGS | {"x-kubernetes-map-type": "atomic"},
    "tags": {"type": "array", "items": {"type": "string"}, "x-kubernetes-list-type": "set"},
    "listeners": {
        "type": "array",
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["name"],
        "items": {"type": "object", "required": ["name"], "properties": LISTENER},
    },
}


class Client:
    """A client of a server that knows the custom kind Gate."""

    def __init__(self) -> None:
        catalog = Catalog()
        self.api, self.now_ms = RestApi(ApiServer(Random(7), kinds=catalog), catalog=catalog), 0
        spec = {"type": "object", "required": ["owner"], "properties": SPEC}
        schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
        defined = {
            "group": "example.com",
            "scope": "Namespaced",
            "names": {"plural": "gates", "kind": "Gate"},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        }
        definition = {"metadata": {"name": "gates.example.com"}, "spec": defined}
        self.send("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)

    def send(self, method: str, target: str, body: Any, form: str = "json") -> Any:
        """Send a request a minute after the previous one, and return the response."""
        self.now_ms += 60_000
        headers = {"Content-Type": f"application/{form}"}
        request = Request.of(method, target, headers, json.dumps(body).encode())
        answer = self.api.answer(request, now_ms=self.now_ms)
        assert isinstance(answer, Answer)
        return json.loads(answer.body)

    def apply(self, target: str, manager: str, **parts: Any) -> Any:
        """Apply a Deployment or a Gate."""
        version, kind = ("example.com/v1", "Gate") if target == GATE else ("apps/v1", "Deployment")
        body = {"apiVersion": version, "kind": kind, "metadata": {"name": "web"}, **parts}
        return self.send("PATCH", f"{target}?fieldManager={manager}", body, "apply-patch+yaml")


@pytest.fixture
def client() -> Client:
    """Return a client of a new server."""
    return Client()


def deployment(variables: str = "", cpu: str = "100m", **more: Any) -> dict[str, Any]:
    """Return the spec of a Deployment with one environment variable for each letter."""
    container = {"name": "web", "image": "web:1", "env": [{"name": name} for name in variables]}
    container["resources"] = {"requests": {"cpu": cpu}}
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}}
    return {"selector": {"matchLabels": {"app": "web"}}, "template": template, **more}


def test_the_schema_decides_how_managers_share_a_custom_resource(client: Client) -> None:
    """Mappings, sets and lists with keys are shared; a default has no owner; and a part of an
    object needs no required fields.
    """
    first = {"selector": {"a": "b"}, "tags": ["a"], "listeners": [{"name": "a", "port": 1}]}
    client.apply(GATE, "one", spec={"owner": "ann", "whole": {"a": "b"}, **first})
    second = {"size": 4, "selector": {"c": "d"}, "tags": ["b"], "listeners": [{"name": "b"}]}
    spec = client.apply(GATE, "two", spec=second)["spec"]
    assert (spec["size"], spec["selector"], spec["tags"]) == (4, {"a": "b", "c": "d"}, ["a", "b"])
    assert spec["listeners"] == [{"name": "a", "port": 1}, {"name": "b"}]
    third = {"whole": {"c": "d"}, "listeners": [{"name": "a", "port": 2}]}
    assert client.apply(GATE, "three", spec=third)["message"].splitlines()[1:] == [
        "- .spec.whole",
        '- .spec.listeners[name="a"].port',
    ]
    spec = client.apply(GATE, "two")["spec"]
    assert spec == {"owner": "ann", "size": 3, "whole": {"a": "b"}, **first}


def test_a_list_gets_the_order_of_the_applied_items(client: Client) -> None:
    """The order of environment variables matters, because one can refer to an earlier one."""
    orders = []
    for manager, names in (("one", "AB"), ("two", "CBA"), ("one", "AB")):
        pod = client.apply(WEB, manager, spec=deployment(names))["spec"]["template"]["spec"]
        orders.append("".join(each["name"] for each in pod["containers"][0]["env"]))
    assert orders == ["AB", "CBA", "CAB"]


def test_applying_the_same_document_again_writes_nothing(client: Client) -> None:
    """This holds even for values that the server omits or writes differently."""
    spec = deployment(cpu="0.1", paused=False)
    first = client.apply(WEB, "one", spec=spec, status={})
    assert client.apply(WEB, "one", spec=spec, status={}) == first
    assert "f:status" not in first["metadata"]["managedFields"][0]["fieldsV1"]


def test_the_fields_of_a_controller_cause_conflicts(client: Client) -> None:
    """The controller manager owns the status that it has written."""
    client.apply(WEB, "one", spec=deployment())
    client.api.server.patch("deployments", "web", {"status": {"replicas": 1}}, subresource="status")
    assert client.apply(f"{WEB}/status", "two", status={"replicas": 2})["message"] == (
        'Apply failed with 1 conflict: conflict with "kube-controller-manager" with subresource'
        ' "status" using apps/v1: .status.replicas'
    )
