"""Tests for custom resources in a served cluster: the controllers that handle all kinds handle
them, too.
"""

import json
from typing import Any

import pytest

from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.settings import Settings

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
SCHEMA = {"type": "object", "properties": {"spec": {"type": "object", "properties": {}}}}
CAFE = {
    "metadata": {"name": "cafes.example.com"},
    "spec": {
        "group": "example.com",
        "scope": "Namespaced",
        "names": {"plural": "cafes", "kind": "Cafe"},
        "versions": [
            {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": SCHEMA}}
        ],
    },
}


class Client:
    """A client of a served cluster whose time it controls."""

    def __init__(self) -> None:
        settings = Settings(nodes=1, requests_per_s=0, system_objects=True)
        self.live = LiveCluster(settings, seed=0, clock_ms=0)

    def __call__(self, method: str, path: str, body: Any = None) -> Any:
        """Send a request, and return the document, or the status code of an error."""
        raw = json.dumps(body).encode() if body is not None else b""
        answer = self.live.send(Request.of(method, path, {}, raw))
        assert isinstance(answer, Answer)
        return json.loads(answer.body) if answer.status < 300 else answer.status

    def wait(self, seconds: int) -> None:
        """Let time pass."""
        self.live.go_on(until_us=self.live.now_us + seconds * 1_000_000)


@pytest.fixture
def ask() -> Client:
    """Return a client of a cluster that knows Cafes."""
    client = Client()
    client("POST", DEFINITIONS, CAFE)
    client.wait(1)
    return client


def owned(by: Any) -> dict[str, Any]:
    """Return a ConfigMap that a custom object owns."""
    owner = {"apiVersion": "example.com/v1", "kind": "Cafe", "name": "own", "uid": by}
    return {"metadata": {"name": "menu", "ownerReferences": [owner]}}


def test_an_object_lives_as_long_as_the_custom_object_that_owns_it(ask: Client) -> None:
    """The garbage collector watches a new kind as soon as it is defined."""
    cafes, maps = "/apis/example.com/v1/namespaces/default/cafes", "/api/v1/namespaces/default"
    own = ask("POST", cafes, {"kind": "Cafe", "metadata": {"name": "own"}})
    ask("POST", f"{maps}/configmaps", owned(own["metadata"]["uid"]))
    ask.wait(10)
    assert ask("GET", f"{maps}/configmaps/menu")["metadata"]["name"] == "menu"
    ask("DELETE", f"{cafes}/own")
    ask.wait(10)
    assert ask("GET", f"{maps}/configmaps/menu") == 404


def test_custom_objects_disappear_with_their_namespace_and_their_definition(ask: Client) -> None:
    """A kind that is defined again has no objects."""
    ask("POST", "/api/v1/namespaces", {"metadata": {"name": "town"}})
    for namespace in ("town", "default"):
        path = f"/apis/example.com/v1/namespaces/{namespace}/cafes"
        ask("POST", path, {"kind": "Cafe", "metadata": {"name": namespace}})
    ask("DELETE", "/api/v1/namespaces/town")
    ask.wait(20)
    cafes = ask("GET", "/apis/example.com/v1/cafes")["items"]
    assert [cafe["metadata"]["name"] for cafe in cafes] == ["default"]
    ask("DELETE", f"{DEFINITIONS}/cafes.example.com")
    ask("POST", DEFINITIONS, CAFE)
    assert ask("GET", "/apis/example.com/v1/cafes")["items"] == []


def test_a_quota_counts_every_kind_and_is_released(ask: Client) -> None:
    """After a deletion there is room for another object."""
    namespace = "/api/v1/namespaces/default"
    hard = {"secrets": "1", "count/cafes.example.com": "1"}
    ask("POST", f"{namespace}/resourcequotas", {"metadata": {"name": "q"}, "spec": {"hard": hard}})
    ask.wait(1)
    for path in (f"{namespace}/secrets", "/apis/example.com/v1/namespaces/default/cafes"):
        for name, code in (("a", 0), ("b", 403)):
            found = ask("POST", path, {"metadata": {"name": name}})
            assert (found if code else 0) == code
        ask("DELETE", f"{path}/a")
        ask.wait(5)
        assert ask("POST", path, {"metadata": {"name": "b"}})["metadata"]["name"] == "b"
