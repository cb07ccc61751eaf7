"""Tests for discovery with definitions that have several versions, in groups that interleave."""

import json
from pathlib import Path
from random import Random
from typing import Any

import pytest
from recorded.clients import Shell

from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.kubectl.discovering import list_preferred_resources
from k8sedu.kube.rest import discovery
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

TRAFFIC = "traffic.example.com"
DEFINED = (
    ("Road", TRAFFIC, ("v1beta1", "v1")),
    ("Order", "acme.example.com", ("v1",)),
    ("Gate", TRAFFIC, ("v1alpha2", "v1", "v1beta1")),
    ("Wall", "networking.k8s.io", ("v1alpha1", "v1")),
    ("Grant", TRAFFIC, ("v1beta1",)),
)
"""Kind, group and versions, in the order of their creation; the first version is stored."""
SERVED = {
    "v1": ["gates", "roads"],
    "v1beta1": ["gates", "grants", "roads"],
    "v1alpha2": ["gates"],
}


def ask(api: RestApi, path: str, body: Any = None, accept: str = "application/json") -> Any:
    """Get a document, or create one."""
    raw = json.dumps(body).encode() if body else b""
    request = Request.of("POST" if body else "GET", path, {"accept": accept}, raw)
    answer = api.answer(request, now_ms=0)
    assert isinstance(answer, Answer)
    assert answer.status < 300, answer.body
    return json.loads(answer.body)


def definition(kind: str, group: str, names: tuple[str, ...]) -> dict[str, Any]:
    """Return a definition. A stored alpha version requires a field that the others do not."""
    plural = f"{kind.lower()}s"
    mode = {"type": "string", "pattern": "^(?i)(open|closed)$"}
    rules = [{"rule": "self.?mode.orValue('') != 'closed'"}]
    schema = {"type": "object", "properties": {"mode": mode}, "x-kubernetes-validations": rules}
    versions = [
        {
            "name": name,
            "served": True,
            "storage": name == names[0],
            "schema": {"openAPIV3Schema": {**schema, "required": ["mode"] * (name == "v1alpha1")}},
        }
        for name in names
    ]
    spec = {"group": group, "scope": "Cluster", "names": {"plural": plural, "kind": kind}}
    approval = {"api-approved.kubernetes.io": "unapproved, an example"}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{group}", "annotations": approval},
        "spec": {**spec, "versions": versions},
    }


@pytest.fixture(scope="module")
def api() -> RestApi:
    """Return a server with the definitions."""
    made = RestApi(ApiServer(Random(7)))
    for row in DEFINED:
        ask(made, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition(*row))
    return made


def test_both_forms_list_each_group_and_version_once_by_priority(api: RestApi) -> None:
    """The stable version is preferred, whichever is stored or written first."""
    legacy = ask(api, "/apis")["groups"]
    items = ask(api, "/apis", accept=discovery.AGGREGATED)["items"]
    versions = {each["name"]: [entry["version"] for entry in each["versions"]] for each in legacy}
    assert [item["metadata"]["name"] for item in items] == list(versions)
    assert len(legacy) == len(versions)
    assert (versions[TRAFFIC], versions["networking.k8s.io"]) == (list(SERVED), ["v1", "v1alpha1"])
    assert ask(api, f"/apis/{TRAFFIC}")["preferredVersion"]["version"] == "v1"
    assert [
        (entry["version"], [resource["resource"] for resource in entry["resources"]])
        for entry in items[list(versions).index(TRAFFIC)]["versions"]
    ] == list(SERVED.items())


@pytest.mark.parametrize("version", SERVED)
def test_each_version_has_its_resources_and_schemas(api: RestApi, version: str) -> None:
    """An object that was written in one version can be read in the stored one."""
    path = f"/apis/{TRAFFIC}/{version}"
    assert [line["name"] for line in ask(api, path)["resources"]] == SERVED[version]
    schemas = ask(api, f"/openapi/v3{path}")["components"]["schemas"]
    assert f"com.example.traffic.{version}.Gate" in schemas
    gate = {"apiVersion": f"{TRAFFIC}/{version}", "kind": "Gate", "metadata": {"name": version}}
    assert ask(api, f"{path}/gates", gate)["apiVersion"] == gate["apiVersion"]
    assert ask(api, f"/apis/{TRAFFIC}/v1alpha2/gates/{version}")["kind"] == "Gate"


def test_the_kubectl_of_lessons_prefers_the_same_versions(api: RestApi) -> None:
    """A kind without the group's preferred version is listed in its own best one."""
    found = [each for each in list_preferred_resources(api.catalog) if each.group == TRAFFIC]
    assert [(each.name, each.version.rpartition("/")[2]) for each in found] == [
        ("gates", "v1"),
        ("grants", "v1beta1"),
        ("roads", "v1"),
    ]


def test_only_the_version_of_the_request_judges_an_object(api: RestApi) -> None:
    """The stored version requires a field, which the requested one does not."""
    wall = {"apiVersion": "networking.k8s.io/v1", "kind": "Wall", "metadata": {"name": "west"}}
    assert ask(api, "/apis/networking.k8s.io/v1/walls", wall)["metadata"]["name"] == "west"


@pytest.mark.parametrize(
    "version",
    [
        pytest.param("1.20", marks=pytest.mark.needs("kubectl-1.20")),
        pytest.param("1.35", marks=pytest.mark.needs("kubectl")),
    ],
)
def test_the_real_kubectl_finds_every_kind(version: str, tmp_path: Path) -> None:
    """The older one reads each group and version, and the newer one the aggregated form."""
    objects = [
        {"apiVersion": f"{group}/{names[-1]}", "kind": kind, "metadata": {"name": "a"}}
        for kind, group, names in DEFINED
    ]
    with ServedCluster(Settings(nodes=1, requests_per_s=0), token="") as served:
        shell = Shell(served, tmp_path, version)
        for items in ([definition(*row) for row in DEFINED], objects):
            listed = {"apiVersion": "v1", "kind": "List", "items": items}
            (shell.work / "all.json").write_text(json.dumps(listed), encoding="utf-8")
            assert shell.run("kubectl create -f all.json")[1:] == ("", 0)
        found = shell.run("kubectl get gates,grants,walls -o jsonpath={..apiVersion}")[0]
    assert found.split()[-3:] == [f"{TRAFFIC}/v1", f"{TRAFFIC}/v1beta1", "networking.k8s.io/v1"]
