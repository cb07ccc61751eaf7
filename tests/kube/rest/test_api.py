"""Tests for the REST API: status codes, formats, field managers, dry runs and watches."""

import json
from random import Random
from typing import Any

import pytest

from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.messages import Answer, Request, Stream

PODS, MAPS = "/api/v1/namespaces/default/pods", "/api/v1/namespaces/default/configmaps"
TABLE = {"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io,application/json"}
APPLY = {"Content_Type": "application/apply-patch+yaml"}


class Client:
    """A client that sends requests and reads JSON."""

    def __init__(self) -> None:
        catalog = Catalog()
        self.api = RestApi(ApiServer(Random(7), kinds=catalog), catalog=catalog)

    def __call__(
        self, method: str, target: str, body: Any = None, **headers: str
    ) -> tuple[int, Any]:
        """Send a request, and return the status code and the document."""
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        raw = b"" if body is None else json.dumps(body).encode()
        found = self.api.answer(Request.of(method, target, named, raw), now_ms=1_000)
        assert isinstance(found, Answer)
        return found.status, json.loads(found.body)


@pytest.fixture
def ask() -> Client:
    """Return a client of a new server."""
    return Client()


def a_map(name: str = "a", **data: str) -> dict[str, Any]:
    """Return a ConfigMap as a client sends it."""
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data}


@pytest.mark.parametrize(
    ("asked", "body", "code", "reason"),
    [
        (("GET", f"{MAPS}/a"), None, 404, "NotFound"),
        (("GET", "/api/v1/boats"), None, 404, "NotFound"),
        (("POST", MAPS), {"kind": "ConfigMap", "metadata": {"name": "A b"}}, 422, "Invalid"),
        (
            ("POST", f"{MAPS}?fieldValidation=Strict"),
            {"kind": "ConfigMap", "metadata": {"name": "a"}, "dta": {}},
            400,
            "BadRequest",
        ),
        (("POST", "/api/v1/namespaces/nowhere/pods"), a_map(), 400, "BadRequest"),
        (("GET", f"{MAPS}?labelSelector=a=b=c"), None, 400, "BadRequest"),
        (("PATCH", f"{MAPS}/a"), {}, 415, "UnsupportedMediaType"),
        (("GET", f"{MAPS}?limit=many"), None, 400, "BadRequest"),
    ],
)
def test_a_refusal_is_a_status_with_a_reason(
    ask: Client, asked: tuple[str, str], body: Any, code: int, reason: str
) -> None:
    """Clients react to the code and the reason, not to the message."""
    found = ask(*asked, body)
    assert (found[0], found[1]["kind"], found[1]["reason"]) == (code, "Status", reason)


def test_whoever_applies_owns_what_he_says(ask: Client) -> None:
    """Server-side apply reports a conflict with the name of the other manager, unless it is forced;
    fields that are no longer applied are removed.
    """
    target = f"{MAPS}/a?fieldManager="
    assert ask("PATCH", target + "me", a_map(color="blue", size="1"), **APPLY)[0] == 201
    code, refusal = ask("PATCH", target + "you", a_map(color="red"), **APPLY)
    assert (code, refusal["details"]["causes"][0]["field"]) == (409, ".data.color")
    assert ask("PATCH", target + "you&force=true", a_map(color="red"), **APPLY)[1]["data"] == {
        "color": "red",
        "size": "1",
    }
    assert ask("PATCH", target + "me", a_map(), **APPLY)[1]["data"] == {"color": "red"}, (
        "nobody wants a size any more"
    )


def test_a_client_may_send_back_the_entries_of_components(ask: Client) -> None:
    """They are derived when a client reads an object, and not stored. So no patch doubles them."""
    pod = {"metadata": {"name": "p"}, "spec": {"containers": [{"name": "a", "image": "a:1"}]}}
    ask("POST", f"{PODS}?fieldManager=me", pod)
    status = {"status": {"phase": "Running", "startTime": "2026-01-01T00:00:01Z"}}
    merge = {"Content-Type": "application/merge-patch+json"}
    ask("PATCH", f"{PODS}/p/status?fieldManager=me", status, **merge)
    entries = ask("GET", f"{PODS}/p")[1]["metadata"]["managedFields"]
    assert "kubelet" in [entry["manager"] for entry in entries]
    patch = {"metadata": {"managedFields": entries}}
    assert ask("PATCH", f"{PODS}/p?fieldManager=me", patch, **merge)[0] == 200
    assert ask("GET", f"{PODS}/p")[1]["metadata"]["managedFields"] == entries


def test_conflicts_are_listed_by_owner(ask: Client) -> None:
    """The owners are sorted by name; a client that updates has an API version, one that applies has
    none.
    """
    target = f"{MAPS}/a?fieldManager="
    merge = {"Content-Type": "application/merge-patch+json"}
    ask("PATCH", target + "zoe", a_map(color="blue", size="1"), **APPLY)
    ask("PATCH", target + "ann", {"data": {"size": "2"}}, **merge)
    code, refusal = ask("PATCH", target + "you", a_map(color="red", size="3"), **APPLY)
    owners = ['conflicts with "ann" using v1:', "- .data.size", 'conflicts with "zoe":']
    message = "\n".join(
        ["Apply failed with 2 conflicts: " + owners[0], *owners[1:], "- .data.color"]
    )
    assert (code, refusal["message"]) == (409, message)


@pytest.mark.parametrize(
    ("containers", "why"),
    [
        ([{"name": "a", "imge": "b"}], '[name="a"].imge: field not declared in schema'),
        ([{"name": "a"}, {"name": "a"}], ': duplicate entries for key [name="a"]'),
        (
            [{"name": "a", "image": 5}],
            '[name="a"].image: expected string, got &value.valueUnstructured{Value:5}',
        ),
        ([{"name": "a", "stdin": "yes"}], '[name="a"].stdin: expected boolean, got &{yes}'),
        ({"name": "a"}, ": expected list, got &{map[name:a]}"),
    ],
)
def test_an_applied_document_has_the_right_types(ask: Client, containers: Any, why: str) -> None:
    """The messages are those of kube-apiserver 1.34.3."""
    pod = {"apiVersion": "v1", "kind": "Pod", "spec": {"containers": containers}}
    pod["metadata"] = {"name": "p"}
    code, refusal = ask("PATCH", f"{PODS}/p?fieldManager=me", pod, **APPLY)
    start = "failed to create typed patch object (default/p; /v1, Kind=Pod): .spec.containers"
    assert (code, refusal["message"], refusal.get("reason")) == (500, start + why, None)


def test_a_dry_run_answers_and_changes_nothing(ask: Client) -> None:
    """With `dryRun`, create, patch and delete return the usual response, but the revision of the
    store does not change.
    """
    ask("POST", MAPS, a_map(color="blue"))
    before = ask.api.server.resource_version
    merge = {"Content-Type": "application/merge-patch+json"}
    assert ask("POST", f"{MAPS}?dryRun=All", a_map("b"))[0] == 201
    assert ask("PATCH", f"{MAPS}/a?dryRun=All", {"data": {"color": "red"}}, **merge)[1]["data"] == {
        "color": "red"
    }
    assert ask("DELETE", f"{MAPS}/a?dryRun=All")[1]["status"] == "Success"
    assert ask.api.server.resource_version == before
    assert ask("GET", f"{MAPS}/a")[1]["data"] == {"color": "blue"}


def test_a_table_has_the_columns_that_people_see(ask: Client) -> None:
    """The server returns the columns and cells, and the metadata for labels."""
    ask("POST", MAPS, a_map(color="blue"))
    _, found = ask("GET", MAPS, **TABLE)
    assert [column["name"] for column in found["columnDefinitions"]] == ["Name", "Data", "Age"]
    assert found["rows"][0]["cells"] == ["a", 1, "0s"]
    assert found["rows"][0]["object"]["metadata"]["name"] == "a"


def test_the_path_says_the_namespace(ask: Client) -> None:
    """An object without a namespace gets that of the request's path."""
    ask("POST", "/api/v1/namespaces", {"metadata": {"name": "shop"}})
    made = {"metadata": {"name": "prices"}, "data": {"tea": "2"}}
    assert (
        ask("POST", "/api/v1/namespaces/shop/configmaps", made)[1]["metadata"]["namespace"]
        == "shop"
    )
    assert ask("PUT", "/api/v1/namespaces/shop/configmaps/prices", {**made, "data": {"tea": "3"}})[
        1
    ]["data"] == {"tea": "3"}


def test_a_list_goes_on_where_its_page_ended(ask: Client) -> None:
    """All pages show the same revision, even if there are writes between them."""
    for name in "abc":
        ask("POST", MAPS, a_map(name))
    _, first = ask("GET", f"{MAPS}?limit=2")
    ask("POST", MAPS, a_map("bb"))
    _, rest = ask("GET", f"{MAPS}?limit=2&continue={first['metadata']['continue']}")
    assert [each["metadata"]["name"] for page in (first, rest) for each in page["items"]] == [
        "a",
        "b",
        "c",
    ]


def test_a_watch_begins_with_what_is_there_and_says_when_that_ends(ask: Client) -> None:
    """`kubectl wait` waits for the bookmark after the initial events, and would hang without it."""
    ask("POST", MAPS, a_map())
    asked = "watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
    stream = ask.api.answer(Request.of("GET", f"{MAPS}?{asked}"), now_ms=0)
    assert isinstance(stream, Stream)
    told = [json.loads(stream.write(event, 0)) for event in stream.events.receive()]
    assert [event["type"] for event in told] == ["ADDED", "BOOKMARK"]
    assert told[1]["object"]["metadata"]["annotations"] == {"k8s.io/initial-events-end": "true"}


def test_an_old_version_is_the_same_object(ask: Client) -> None:
    """An autoscaler written in version 1 can be read in version 2, and vice versa."""
    spec = {
        "maxReplicas": 9,
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
        "targetCPUUtilizationPercentage": 80,
    }
    place = "namespaces/default/horizontalpodautoscalers"
    ask("POST", f"/apis/autoscaling/v1/{place}", {"metadata": {"name": "web"}, "spec": spec})
    assert (
        ask("GET", f"/apis/autoscaling/v2/{place}/web")[1]["spec"]["metrics"][0]["resource"]["name"]
        == "cpu"
    )
    assert (
        ask("GET", f"/apis/autoscaling/v1/{place}/web")[1]["spec"]["targetCPUUtilizationPercentage"]
        == 80
    )


def test_whoever_speaks_as_another_one_may_do_what_that_one_may(ask: Client) -> None:
    """`--as jane` is forbidden until she is bound to a role, which grants only its own
    permissions.
    """
    rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default"
    assert ask("GET", PODS, Impersonate_User="jane")[0] == 403
    rule = {"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}
    ask("POST", f"{rbac}/roles", {"metadata": {"name": "reader"}, "rules": [rule]})
    binding = {
        "metadata": {"name": "jane"},
        "subjects": [{"kind": "User", "name": "jane"}],
        "roleRef": {"kind": "Role", "name": "reader"},
    }
    ask("POST", f"{rbac}/rolebindings", binding)
    assert ask("GET", PODS, Impersonate_User="jane")[0] == 200
    assert ask("DELETE", f"{PODS}/web", Impersonate_User="jane")[0] == 403


def test_a_kind_of_ones_own_is_served_as_soon_as_it_is_defined(ask: Client) -> None:
    """Custom resources are validated by their schema, and no longer served when the definition is
    deleted.
    """
    schema = {
        "type": "object",
        "properties": {
            "spec": {"type": "object", "properties": {"seats": {"type": "integer", "maximum": 9}}}
        },
    }
    versions = [
        {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    ]
    spec = {
        "group": "sea.org",
        "scope": "Namespaced",
        "names": {"plural": "boats", "kind": "Boat"},
        "versions": versions,
    }
    definitions, boats = (
        "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
        "/apis/sea.org/v1/namespaces/default/boats",
    )
    assert ask("POST", definitions, {"metadata": {"name": "boats.sea.org"}, "spec": spec})[0] == 201
    assert (
        ask("POST", boats, {"metadata": {"name": "ark"}, "spec": {"seats": 7}})[1]["metadata"][
            "generation"
        ]
        == 1
    )
    assert ask("POST", boats, {"metadata": {"name": "titanic"}, "spec": {"seats": 10}})[0] == 422
    other = {"preconditions": {"uid": "that of another definition"}}
    assert ask("DELETE", f"{definitions}/boats.sea.org", other)[0] == 409
    assert ask("GET", f"{boats}/ark")[0] == 200, "a refused request deletes nothing"
    ask("DELETE", f"{definitions}/boats.sea.org")
    found = ask.api.answer(Request.of("GET", boats), now_ms=0)
    assert isinstance(found, Answer)
    assert (found.status, found.body) == (404, b"404 page not found\n")


@pytest.mark.parametrize("kind", ["Service", "Pod", "Namespace", "Secret", "Node", "Endpoints"])
def test_a_custom_resource_can_have_the_name_of_a_built_in_kind(ask: Client, kind: str) -> None:
    """Knative has Services, and Volcano has Jobs. The rules for the built-in kinds do not apply."""
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    names = {"plural": f"{kind.lower()}s", "kind": kind}
    spec = {"group": "sea.org", "scope": "Namespaced", "names": names, "versions": [version]}
    definition = {"metadata": {"name": f"{names['plural']}.sea.org"}, "spec": spec}
    ask("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
    target = f"/apis/sea.org/v1/namespaces/default/{names['plural']}"
    code, made = ask("POST", target, {"metadata": {"name": "a"}, "spec": {"seats": 7}})
    assert (code, made.keys()) == (201, {"apiVersion", "kind", "metadata", "spec"})
    shown = ask("GET", target, accept="application/json;as=Table;v=v1;g=meta.k8s.io")[1]
    assert [column["name"] for column in shown["columnDefinitions"]] == ["Name", "Age"]


@pytest.mark.parametrize(
    ("path", "anonymous", "authenticated"),
    [
        *((path, 200, 200) for path in ("/version", "/healthz", "/livez", "/readyz")),
        *((path, 403, 200) for path in ("/api", "/api/v1", "/apis", "/openapi/v3")),
        *((path, 403, 403) for path in ("/readyz/ping", "/typo")),
    ],
)
def test_paths_without_a_resource_need_a_role(
    path: str, anonymous: int, authenticated: int
) -> None:
    """The default roles allow discovery only to authenticated users."""
    api = RestApi(ApiServer(Random(1)))
    for user, status in (("system:anonymous", anonymous), ("ann", authenticated)):
        answer = api.answer(Request.of("GET", path, {"x-remote-user": user}), now_ms=0)
        assert isinstance(answer, Answer)
        assert answer.status == status, user
