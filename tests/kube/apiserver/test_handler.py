"""The rules of the handler apply to the kubectl of the lessons, and to requests over HTTP."""

import json
import sys
from random import Random
from typing import Any

import pytest

from k8sedu import kube
from k8sedu.kube.apiserver import ApiServer, cel, policies
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.kubectl import Kubectl
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.rest.sessions import line_of, request_of

SHOPS = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: shops.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: shops, kind: Shop}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            x-kubernetes-validations: [{rule: self.least <= self.most, message: too few}]
            properties: {least: {type: integer}, most: {type: integer}}
"""
SHOP = "{apiVersion: example.com/v1, kind: Shop, metadata: {name: a}, spec: {least: 2, most: 1}}"
POLICY = """
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: small}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments]}
  validations: [{expression: object.spec.replicas <= 2, message: too many}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: small}
spec: {policyName: small, validationActions: [Deny]}
"""
WEBHOOK = """
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: check}
webhooks:
- name: check.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {url: "https://localhost:1/"}
  rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [secrets]}]
"""
DISK = """
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /data}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: disk}
spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
"""
FILES = {
    "disk.yaml": DISK,
    "shops.yaml": SHOPS,
    "shop.yaml": SHOP,
    "policy.yaml": POLICY,
    "hook.yaml": WEBHOOK,
}
MAPS = "/api/v1/namespaces/default/configmaps"


def problems(*lines: str) -> list[str]:
    """Return what each command prints to stderr, for a server without a cluster."""
    kubectl = Kubectl(ApiServer(Random(1), kinds=Catalog()), files=FILES)
    return [kubectl.run(line, now_ms=0).problem for line in lines]


def simulated(*lines: str) -> list[str]:
    """Return what each command prints to stderr, in a simulated cluster."""
    commands = [f"at {second}s {line}" for second, line in enumerate(lines, 1)]
    run = kube.simulate(FILES, commands=commands, duration_s=len(lines) + 1, etcd_members=0)
    return [step.detail.problem for step in run.where("answer")][-len(lines) :]


def send(api: RestApi, method: str, target: str, body: str = "", form: str = "json") -> Any:
    """Return the status, the document and the warnings of a response."""
    request = Request.of(method, target, {"Content-Type": f"application/{form}"}, body.encode())
    answer = api.answer(request, now_ms=0)
    assert isinstance(answer, Answer)
    warnings = [json.loads(text.removeprefix("299 - ")) for _, text in answer.headers]
    return answer.status, json.loads(answer.body), warnings


def test_a_lesson_refuses_a_custom_resource_that_breaks_a_rule() -> None:
    """The rule applies to a create, a dry run and a server-side apply."""
    ways = ("create", "apply --dry-run=server", "apply --server-side")
    _, *refusals = problems("apply -f shops.yaml", *(f"{way} -f shop.yaml" for way in ways))
    assert [text.endswith("too few") for text in refusals] == [True] * 3


@pytest.mark.parametrize("run", [problems, simulated])
def test_a_policy_applies_in_a_lesson(run: Any) -> None:
    """A policy refuses a write with its message, with or without a cluster."""
    *_, small, large = run(
        "apply -f policy.yaml",
        "create deployment small --image=web:1",
        "create deployment large --image=web:1 --replicas=3",
    )
    assert small == ""
    assert large.endswith("denied request: too many")


def test_without_cel_a_rule_has_no_effect_and_says_so(monkeypatch: pytest.MonkeyPatch) -> None:
    """In a live page, the object is created with a warning."""
    monkeypatch.setitem(sys.modules, "celpy", None)
    cel.compiled.cache_clear()
    *_, shop, _, large = problems(
        "apply -f shops.yaml",
        "apply -f shop.yaml",
        "apply -f policy.yaml",
        "create deployment large --image=web:1 --replicas=3",
    )
    for text in (shop, large):
        assert text.startswith("Warning: ")
        assert "no effect" in text


def test_a_simulation_calls_no_webhook(monkeypatch: pytest.MonkeyPatch) -> None:
    """A run opens no socket; the webhook counts as unreachable, and the user is warned."""
    monkeypatch.setattr(policies, "send_review", lambda *_: pytest.fail("the webhook was called"))
    warning, refusal = simulated("apply -f hook.yaml", "create secret generic a")
    assert warning.startswith("Warning: ")
    assert "failed to call webhook" in refusal


def test_a_lesson_prints_the_warnings_of_the_server() -> None:
    """Pod Security in the mode `warn` admits the Pod, and says what is wrong with it."""
    _, warning = problems(
        "label namespace default pod-security.kubernetes.io/warn=restricted",
        "run web --image=web:1",
    )
    assert warning.startswith('Warning: would violate PodSecurity "restricted:latest"')


def test_each_subresource_needs_its_own_permission() -> None:
    """A user who may read and patch objects cannot use their subresources."""
    wanted = {
        "exec web --as=ann -- true": 'create resource "pods/exec"',
        "logs web --as=ann": 'get resource "pods/log"',
        "scale deployment/shop --replicas=2 --as=ann": 'patch resource "deployments/scale"',
        "debug web --image=busybox --as=ann": 'patch resource "pods/ephemeralcontainers"',
        "patch pod web --subresource=status -p {} --as=ann": 'patch resource "pods/status"',
        "create token robot --as=ann": 'create resource "serviceaccounts/token"',
        "get --raw /api/v1/nodes/node-1/proxy/stats/summary --as=ann": 'get resource "nodes/proxy"',
        "top pod --as=ann": 'list resource "pods" in API group "metrics.k8s.io"',
        "drain node-1 --force --as=ann": 'create resource "pods/eviction"',
    }
    texts = simulated(
        """run web --image=nginx --overrides='{"spec": {"nodeName": "node-1"}}'""",
        "create deployment shop --image=nginx --replicas=0",
        "create clusterrole r --verb=get,list,patch --resource=pods,deployments,nodes",
        "create clusterrolebinding r --clusterrole=r --user=ann",
        *wanted,
    )
    for text, refusal in zip(texts[4:], wanted.values(), strict=True):
        assert f'User "ann" cannot {refusal}' in text


@pytest.mark.parametrize(
    ("query", "finalizers", "is_warned"),
    [("", ["orphan"], True), ("?orphanDependents=false", None, False)],
)
def test_a_job_keeps_its_pods_by_default(query: str, finalizers: Any, *, is_warned: bool) -> None:
    """Only a DELETE without a policy orphans the Pods, and warns about it."""
    server = ApiServer(Random(1))
    Kubectl(server).run("create job work --image=busybox", now_ms=0)
    path = f"/apis/batch/v1/namespaces/default/jobs/work{query}"
    _, job, warnings = send(RestApi(server), "DELETE", path)
    assert job["metadata"].get("finalizers") == finalizers
    assert [text[:24] for text in warnings] == ["child pods are preserved"] * is_warned


def test_duplicate_fields_get_the_answers_of_the_real_server() -> None:
    """They cause a warning, or an error if the client is strict. Duplicate mappings are joined."""
    api = RestApi(ApiServer(Random(1)))
    twice = '{"metadata": {"name": "a"},\n"data": {"j": "1"}, "data": {"k": "2"}}'
    status, refusal, _ = send(api, "POST", f"{MAPS}?fieldValidation=Strict", twice)
    assert (status, refusal["message"][-45:]) == (
        400,
        'strict decoding error: duplicate field "data"',
    )
    _, made, warnings = send(api, "POST", MAPS, twice)
    assert (made["data"], warnings) == ({"j": "1", "k": "2"}, ['duplicate field "data"'])
    text = "metadata: {name: b}\ndata:\n  k: x\n  k: z\n"
    _, made, warnings = send(api, "POST", MAPS, text, "yaml")
    assert (made["data"], warnings) == ({"k": "z"}, ['line 4: key "k" already set in map'])
    patch = '[{"op": "add", "path": "/data/z", "value": "1", "value": "2"}]'
    _, _, warnings = send(api, "PATCH", f"{MAPS}/a", patch, "json-patch+json")
    assert warnings == ['json patch duplicate field "[0].value"']
    line = line_of(Request.of("POST", MAPS, {}, twice.encode()), at_us=0)
    assert request_of(line).body.count(b'"data"') == 2


def test_an_object_that_does_not_fit_into_etcd_is_refused() -> None:
    """The limit of a ConfigMap comes first; any other object fails in etcd."""
    api, large = RestApi(ApiServer(Random(1))), "x" * 1_700_000
    lease = {"metadata": {"name": "a"}, "spec": {"holderIdentity": large}}
    path = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
    status, refusal, _ = send(api, "POST", path, json.dumps(lease))
    assert (status, refusal["message"]) == (500, "etcdserver: request is too large")
    body = json.dumps({"metadata": {"name": "a"}, "data": {"k": large}})
    status, refusal, _ = send(api, "POST", MAPS, body)
    assert (status, refusal["message"]) == (
        422,
        'ConfigMap "a" is invalid: []: Too long: may not be more than 1048576 bytes',
    )


def test_a_released_volume_can_be_freed_with_the_usual_patch() -> None:
    """The reference to the claim has the `uid` and the `resourceVersion` that the patch removes."""
    fields = [
        {"op": "remove", "path": f"/spec/claimRef/{name}"} for name in ("uid", "resourceVersion")
    ]
    patch = f"patch pv disk --type=json -p '{json.dumps(fields)}'"
    assert simulated("apply -f disk.yaml", "delete pvc disk --wait=false", patch) == [""] * 3
