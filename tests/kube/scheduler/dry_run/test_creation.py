"""Tests for the steps before scheduling: which objects are rejected, with which message, and that
nothing is created twice.
"""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as some

from k8sedu.kube.api import manifest
from k8sedu.kube.api.errors import InvalidError
from k8sedu.kube.api.objects import ApiObject
from k8sedu.kube.scheduler.builders import node
from k8sedu.kube.scheduler.dry_run.creation import Creation
from k8sedu.kube.scheduler.dry_run.plan import default_and_validate

TEMPLATE = (
    "{metadata: {labels: {app: x}}, spec: {containers: [{name: c, image: nginx, resources:"
    " {requests: {cpu: 500m}}}]}}"
)


def read(text: str) -> list[ApiObject]:
    return [default_and_validate(found) for found in manifest.load(text)]


def workload(kind: str, more: str = "replicas: 4", name: str = "web") -> str:
    version = {"Job": "batch/v1"}.get(kind, "apps/v1")
    selector = "" if kind == "Job" else "selector: {matchLabels: {app: x}}, "
    template = (
        TEMPLATE.replace("spec: {", "spec: {restartPolicy: Never, ") if kind == "Job" else TEMPLATE
    )
    return (
        f"apiVersion: {version}\nkind: {kind}\nmetadata: {{name: {name}}}\nspec:"
        f" {{{selector}{more}, template: {template}}}\n---\n"
    )


QUOTA = (
    "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: few}\nspec: {hard: {pods: '2'}}\n---\n"
)
EXCEEDED = "is forbidden: exceeded quota: few, requested: pods=1, used: pods=2, limited: pods=2"
EVENTS = [
    ("ReplicaSet", "replicas: 4", f'Error creating: pods "web-2" {EXCEEDED}', 2),
    ("Deployment", "replicas: 4", f'Error creating: pods "web-2" {EXCEEDED}', 2),
    ("Job", "parallelism: 3", f'Error creating: pods "web-2" {EXCEEDED}', 1),
    ("DaemonSet", "minReadySeconds: 0", f'Error creating: pods "web-n3" {EXCEEDED}', 1),
    (
        "StatefulSet",
        "serviceName: x, replicas: 4",
        f'create Pod web-2 in StatefulSet web failed error: pods "web-2" {EXCEEDED}',
        2,
    ),
]


@pytest.mark.parametrize(("kind", "more", "message", "missing"), EVENTS)
def test_a_controller_tells_what_it_was_refused(
    kind: str, more: str, message: str, missing: int
) -> None:
    """The workload is created, and its Pods until the quota is reached; an event of the controller
    explains why the others are missing.
    """
    made = Creation(
        [node(f"n{number}") for number in (1, 2, 3)], read(workload(kind, more) + QUOTA)
    )
    assert (len(made.pods), [(each.reason, each.message, each.pods) for each in made.refused]) == (
        2,
        [("FailedCreate", message, missing)],
    )
    assert made.refused[0].found.kind == ("ReplicaSet" if kind == "Deployment" else kind)


def test_the_pods_of_a_refused_workload_are_missing() -> None:
    """The Pods of a rejected workload count as missing."""
    made = Creation(
        [], read(workload("Deployment") + QUOTA.replace("pods: '2'", "count/deployments.apps: '0'"))
    )
    assert (made.pods, [(each.reason, each.pods) for each in made.refused]) == (
        [],
        [("Forbidden", 4)],
    )


def test_a_claim_that_is_refused_takes_its_pod_with_it() -> None:
    """A StatefulSet creates no Pod before its PVCs."""
    claim = (
        "volumeClaimTemplates: [{metadata: {name: d}, spec: {accessModes: [ReadWriteOnce],"
        " resources: {requests: {storage: 2Gi}}}}]"
    )
    quota = QUOTA.replace("pods: '2'", "requests.storage: 3Gi")
    made = Creation([], read(workload("StatefulSet", f"replicas: 2, {claim}") + quota))
    assert ([pod.name for pod in made.pods], made.refused[0].pods) == (["web-0"], 1)
    assert made.refused[0].message.startswith(
        'create Claim d-web-1 in StatefulSet web failed error: persistentvolumeclaims "d-web-1" is '
    )


def test_a_set_whose_pods_cannot_be_is_refused() -> None:
    """The API server also validates the template of a StatefulSet."""
    with pytest.raises(
        InvalidError,
        match=(
            r'"web" is invalid: spec.template.spec.containers\[0\].resources.requests\[storage\]: '
        ),
    ):
        read(workload("StatefulSet", "serviceName: x").replace("{cpu: 500m}", "{storage: 1Gi}"))


def test_no_two_pods_have_one_name() -> None:
    """Workloads of different kinds may have the same name, but their Pods have unique ones; the
    names of a StatefulSet's Pods are fixed.
    """
    kinds = (
        ("Deployment", "replicas: 1"),
        ("StatefulSet", "serviceName: x"),
        ("Job", "parallelism: 1"),
    )
    made = Creation([], read("".join(workload(*each) for each in kinds)))
    assert [pod.name for pod in made.pods] == ["web-1", "web-0", "web-2"]


def test_rules_hold_in_whatever_order_they_stand() -> None:
    """A LimitRange applies to a Pod even if it comes later in the file."""
    limits = (
        "apiVersion: v1\nkind: LimitRange\nmetadata: {name: l}\nspec: {limits: [{type: Container,"
        " max: {memory: 1Gi}}]}\n"
    )
    made = Creation([], read(workload("ReplicaSet") + limits))
    assert {str(pod.spec.containers[0].resources.requests["memory"]) for pod in made.pods} == {
        "1Gi"
    }


def test_what_is_there_already_counts() -> None:
    """The usage of a quota without a status is computed from the Pods in its namespace; otherwise,
    the status is used.
    """
    running = (
        "apiVersion: v1\nkind: Pod\nmetadata: {name: old}\nspec: {containers: [{name: c}]}\nstatus:"
        " {phase: Running}\n---\n"
    )
    assert len(Creation(manifest.load(running + QUOTA), read(workload("ReplicaSet"))).pods) == 1
    told = QUOTA.replace("spec: {", "status: {hard: {pods: '2'}, used: {pods: '2'}}\nspec: {")
    assert len(Creation(manifest.load(running + told), read(workload("ReplicaSet"))).pods) == 0


def test_a_namespace_is_missed_where_namespaces_are_listed() -> None:
    """If a dump contains the namespace `default`, a namespace that is not in it does not exist."""
    pod = (
        "apiVersion: v1\nkind: Pod\nmetadata: {name: p, namespace: shop}\nspec: {containers:"
        " [{name: c, image: x}]}\n"
    )
    listed = manifest.load("apiVersion: v1\nkind: Namespace\nmetadata: {name: default}")
    assert Creation([], read(pod.replace("shop", "default") + "---\n" + pod)).refused == []
    assert [each.message for each in Creation(listed, read(pod)).refused] == [
        'namespaces "shop" not found'
    ]


# -- exports ---------------------------------------------------------------------------------------


def owned(kind: str, name: str, owner: tuple[str, str], **fields: Any) -> dict[str, Any]:
    reference = {
        "apiVersion": "apps/v1",
        "kind": owner[0],
        "name": owner[1],
        "uid": owner[1],
        "controller": True,
    }
    version = "v1" if kind == "Pod" else "apps/v1"
    metadata = {
        "name": name,
        "labels": {"app": "x", "pod-template-hash": "6d4c"},
        "ownerReferences": [reference],
    }
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def export(
    replicas: int, *phases: str, image: str = "nginx", template: str = "nginx", **more: Any
) -> list[ApiObject]:
    """Return the output of `kubectl get all` for a Deployment, with one Pod in each of these
    phases.
    """
    container = {"name": "c", "image": image}
    labels, selector = {"app": "x"}, {"matchLabels": {"app": "x"}}
    spec = {
        "replicas": replicas,
        "selector": selector,
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
    }
    old = {
        "metadata": {"labels": labels},
        "spec": {"containers": [{"name": "c", "image": template}]},
    }
    deployment = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web", "uid": "web"},
        "spec": spec | more,
    }
    pods = [
        owned(
            "Pod",
            f"web-6d4c-{number}",
            ("ReplicaSet", "web-6d4c"),
            status={"phase": phase},
            spec={
                "containers": old["spec"]["containers"],
                **({"nodeName": "n1"} if phase != "Pending" else {}),
            },
        )
        for number, phase in enumerate(phases)
    ]
    sets = owned(
        "ReplicaSet",
        "web-6d4c",
        ("Deployment", "web"),
        spec={"replicas": len(phases), "selector": selector, "template": old},
    )
    sets["metadata"]["uid"] = "web-6d4c"
    return [
        default_and_validate(manifest.load(manifest.json.dumps(each))[0])
        for each in (*pods, deployment, sets)
    ]


def names(found: Creation) -> list[str]:
    return [pod.name for pod in found.pods]


def test_an_export_is_not_made_again() -> None:
    """A Deployment, its ReplicaSet and their Pod in an export give one Pod; a missing Pod is
    created, and one that has finished does not count.
    """
    assert names(Creation([], export(1, "Running"))) == ["web-6d4c-0"]
    assert names(Creation([], export(3, "Running", "Pending"))) == [
        "web-6d4c-0",
        "web-6d4c-1",
        "web-0",
    ]
    assert names(Creation([], export(1, "Failed"))) == ["web-6d4c-0", "web-0"]


def test_a_manifest_of_what_runs_is_not_made_again() -> None:
    """If the dump of the cluster only contains the Pods, those that match the template of a
    workload belong to it.
    """
    deployment = [found for found in export(3, "Running") if found.kind == "Deployment"]
    pods = [found for found in export(3, "Running", "Running") if found.kind == "Pod"]
    assert names(Creation(pods, deployment)) == ["web-0"]
    same = [found for found in export(2, "Running") if found.kind == "Deployment"]
    assert [each.why.en for each in Creation(pods, same).idle] == ["its Pods already exist"]


def test_pods_of_another_cluster_are_made_again() -> None:
    """If the nodes of exported Pods do not exist, the garbage collector deletes these Pods, and
    their controllers create new ones.
    """
    assert names(Creation([node("n2")], export(2, "Running", "Running"))) == ["web-0", "web-1"]
    alone = [found for found in export(2, "Running") if found.kind == "Pod"]
    assert names(Creation([node("n2")], alone)) == ["web-6d4c-0"]


@pytest.mark.parametrize(
    ("more", "new", "left"),
    [
        ({}, 1, 3),
        ({"paused": True}, 0, 3),
        ({"strategy": {"type": "Recreate"}}, 3, 0),
        ({"strategy": {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}}, 1, 2),
    ],
)
def test_another_image_is_an_update(more: dict[str, Any], new: int, left: int) -> None:
    """The plan contains the new Pods that may exist before the first of them is ready; old Pods
    that are deleted free their resources.
    """
    pods = [found for found in export(3, "Running", "Running", "Running") if found.kind == "Pod"]
    deployment = [
        found for found in export(3, image="nginx:2", **more) if found.kind == "Deployment"
    ]
    apart, together = Creation(pods, deployment), Creation([], [*pods, *deployment])
    assert (len(apart.pods), len(apart.there)) == (new, left)
    assert len(together.pods) == new + left


@given(
    some.integers(0, 6),
    some.lists(some.sampled_from(["Running", "Pending", "Failed", "Succeeded"]), max_size=6),
    some.integers(0, 8),
)
def test_every_pod_is_there_made_or_missed_once(
    replicas: int, phases: list[str], allowed: int
) -> None:
    """For any export and quota, the running, the created and the rejected Pods together equal the
    desired number.
    """
    quota = default_and_validate(manifest.load(QUOTA.replace("'2'", f"'{allowed}'"))[0])
    found = Creation([], [quota, *export(replicas, *phases)])
    live = sum(phase in {"Running", "Pending"} for phase in phases)
    made = len(found.pods) - len(phases)
    assert live + made + sum(each.pods for each in found.refused) == max(live, replicas)
    assert made == min(max(0, replicas - live), max(0, allowed - live))
