"""Tests for a plan: the order of Pods, the resources they use, and the message for those that stay
pending.
"""

from typing import Any

import pytest

from k8sedu.kube.api import manifest
from k8sedu.kube.api.errors import InvalidError
from k8sedu.kube.api.objects import ApiObject, Deployment, Pod, PriorityClass
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.config.configuration import Configuration, load
from k8sedu.kube.scheduler.dry_run.creation import Refusal
from k8sedu.kube.scheduler.dry_run.plan import Placement, Plan, default_and_validate

USUAL = load("kind: KubeSchedulerConfiguration")


def told(plan: Plan, **more: bool) -> dict[str, Placement]:
    return {found.pod.name: found for found in plan.run(**more)}


def test_the_important_go_first_and_take_their_room() -> None:
    """Pods are placed by priority, then in order; the resources of earlier and of running Pods
    count as used.
    """
    there = [node("n1", cpu="4"), pod("runs", cpu="1", node="n1")]
    found = told(
        Plan(there, [pod("a", cpu="2"), pod("b", cpu="2", priority=5), pod("c", cpu="1")], USUAL)
    )
    assert {name: each.node for name, each in found.items()} == {"b": "n1", "a": "", "c": "n1"}
    assert list(found) == ["b", "a", "c"]
    assert found["a"].message.startswith("0/1 nodes are available: 1 Insufficient cpu. ")


def test_priority_classes_of_both_sides_count() -> None:
    """A priority class in the cluster, or next to the Pod, sets its priority."""
    high = PriorityClass.of(
        {
            "apiVersion": "scheduling.k8s.io/v1",
            "kind": "PriorityClass",
            "metadata": {"name": "high"},
            "value": 7,
        }
    )
    urgent = pod("p", cpu="3", priorityClassName="high")
    wanted = urgent.evolve(spec=urgent.spec.without("priority"))
    found = told(Plan([node("n1", cpu="4"), pod("low", cpu="4", node="n1"), high], [wanted], USUAL))
    assert (found["p"].pod.spec.priority, found["p"].nominated_node, found["p"].victims) == (
        7,
        "n1",
        ("default/low",),
    )


def test_what_was_promised_is_left_alone() -> None:
    """No Pods are evicted in a plan, so resources reserved for a nominated Pod are neither free nor
    used by others.
    """
    there = [node("n1", cpu="4"), pod("low", cpu="3", priority=1, node="n1")]
    found = told(Plan(there, [pod("high", cpu="4", priority=9), pod("small", cpu="1")], USUAL))
    assert [each.node for each in found.values()] == ["", ""]


def test_pods_of_the_cluster_are_placed_where_that_is_asked_for() -> None:
    """Pending Pods in the cluster are counted, and placed with `pending`; ended and terminating
    Pods are ignored.
    """
    going = pod("going").evolve(
        metadata=pod("going").metadata.evolve(deletion_timestamp="2026-01-01T00:00:00Z")
    )
    there = [
        node("n1"),
        pod("waits"),
        going,
        Pod.of({**pod("done").document(), "status": {"phase": "Succeeded"}}),
    ]
    quiet = Plan(there, [pod("new")], USUAL)
    assert (list(told(quiet)), quiet.ignored) == (["new"], 1)
    assert list(told(Plan(there, [pod("new")], USUAL, pending=True))) == ["waits", "new"]


def test_profiles_are_chosen_by_name_and_gates_hold() -> None:
    """A Pod names its scheduler; without a matching profile, or with a scheduling gate, it stays
    pending.
    """
    two = load(
        "kind: KubeSchedulerConfiguration\nprofiles:\n- schedulerName: default-scheduler\n-"
        " schedulerName: packing\n"
    )
    wanted = [
        pod("a", schedulerName="packing"),
        pod("b", schedulerName="nobody"),
        pod("c", schedulingGates=[{"name": "quota"}]),
    ]
    found = told(Plan([node("n1")], wanted, two), explain=True)
    assert found["a"].explanation is not None
    assert (found["a"].node, found["a"].explanation.profile_name) == ("n1", "packing")
    assert (
        found["b"].message
        == "no profile is named 'nobody', so no scheduler handles this Pod; available:"
        " default-scheduler, packing"
    )
    assert found["c"].message == "waiting for scheduling gates: [quota]"


def test_why_is_told_against_the_average() -> None:
    """The plan names the plugins that gave the chosen node more than the average; a single feasible
    node has none.
    """
    found = told(
        Plan(
            [node("n1", cpu="4"), node("n2", cpu="8")],
            [pod("p", cpu="2"), pod("q", cpu="5")],
            USUAL,
        )
    )
    assert (found["p"].node, found["p"].contributors[0].plugin) == ("n2", "NodeResourcesFit")
    assert (found["q"].node, found["q"].score, found["q"].contributors) == ("n2", None, ())


def test_the_search_ends_as_the_configuration_says() -> None:
    """With 1 percent of two hundred nodes, a hundred are enough, and the next search starts after
    them.
    """
    few = load("kind: KubeSchedulerConfiguration\npercentageOfNodesToScore: 1\n")
    assert isinstance(few, Configuration)
    nodes = [
        node(
            f"n{number}",
            cpu="4" if number < 100 else "64",
            memory="8Gi" if number < 100 else "128Gi",
        )
        for number in range(200)
    ]
    found = told(Plan(nodes, [pod("a", cpu="1"), pod("b", cpu="1")], few))
    assert [int(each.node[1:]) >= 100 for each in found.values()] == [False, True]


def test_what_the_api_server_would_refuse_is_refused() -> None:
    """Objects get their defaults and are validated before scheduling."""
    with pytest.raises(
        InvalidError, match=r'Deployment.apps "x" is invalid: \[spec.selector: Required value, '
    ):
        default_and_validate(
            Deployment.of(
                {
                    "apiVersion": "apps/v1",
                    "kind": "Deployment",
                    "metadata": {"name": "x"},
                    "spec": {},
                }
            )
        )


# -- steps before scheduling -----------------------------------------------------------------------


def planned(
    text: str, *there: ApiObject, **more: Any
) -> tuple[dict[str, Placement], tuple[Refusal, ...]]:
    """Return the placements and rejections of a manifest in a cluster."""
    plan = Plan(there, manifest.load(text), USUAL, **more)
    return told(plan), plan.refused


def storage_class(
    name: str, provisioner: str, mode: str = "Immediate", *, default: bool = True
) -> ApiObject:
    annotations = f"{{storageclass.kubernetes.io/is-default-class: '{str(default).lower()}'}}"
    head = (
        f"apiVersion: storage.k8s.io/v1\nkind: StorageClass\nmetadata: {{name: {name}, annotations:"
        f" {annotations}}}\n"
    )
    return manifest.load(f"{head}provisioner: {provisioner}\nvolumeBindingMode: {mode}\n")[0]


KIND = storage_class("standard", "rancher.io/local-path", "WaitForFirstConsumer")
MINIKUBE = storage_class("standard", "k8s.io/minikube-hostpath")


def claim(name: str = "data", more: str = "") -> str:
    spec = f"{{accessModes: [ReadWriteOnce], resources: {{requests: {{storage: 3Gi}}}}{more}}}"
    return (
        f"apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {{name: {name}}}\nspec:"
        f" {spec}\n---\n"
    )


def volume(name: str, size: str = "10Gi", more: str = "") -> str:
    spec = (
        f"{{storageClassName: manual, capacity: {{storage: {size}}}, accessModes: [ReadWriteOnce],"
        f" hostPath: {{path: /d}}{more}}}"
    )
    return (
        f"apiVersion: v1\nkind: PersistentVolume\nmetadata: {{name: {name}}}\nspec: {spec}\n---\n"
    )


def user(name: str = "db", of: str = "data", more: str = "") -> str:
    spec = (
        "{containers: [{name: c, image: x}], volumes: [{name: d, persistentVolumeClaim:"
        f" {{claimName: {of}}}}}]{more}}}"
    )
    return f"apiVersion: v1\nkind: Pod\nmetadata: {{name: {name}}}\nspec: {spec}\n---\n"


SET = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web}
spec:
  serviceName: nginx
  replicas: 2
  selector: {matchLabels: {app: nginx}}
  template:
    metadata: {labels: {app: nginx}}
    spec:
      containers: [{name: nginx, image: nginx, volumeMounts: [{name: www, mountPath: /www}]}]
      volumes: [{name: www, persistentVolumeClaim: {claimName: www}}]
  volumeClaimTemplates:
  - metadata: {name: www}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
"""
BOUND: dict[str, tuple[str, ApiObject | None]] = {
    "a StatefulSet on kind": (SET, KIND),
    "a StatefulSet on minikube": (SET, MINIKUBE),
    "a claim without a class": (claim() + user(), MINIKUBE),
    "a hand-made volume": (
        volume("task-pv") + claim(more=", storageClassName: manual") + user(),
        None,
    ),
    "a disk for the pod alone": (
        (
            "apiVersion: v1\nkind: Pod\nmetadata: {name: p}\nspec:\n  containers: [{name: c, image:"
            " x}]\n  volumes:\n  - name: scratch\n    ephemeral: {volumeClaimTemplate: {spec:"
            " {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}\n"
        ),
        KIND,
    ),
}


@pytest.mark.parametrize(("text", "storage"), BOUND.values(), ids=BOUND)
def test_claims_are_bound_before_their_pods_or_with_them(
    text: str, storage: ApiObject | None
) -> None:
    """PVCs are bound before their Pods or together with them, with a default class, a provisioner,
    a manual volume, or a StatefulSet's template.
    """
    found, refused = planned(text, node("n1"), *([storage] if storage else []))
    assert ({each.node for each in found.values()}, refused) == ({"n1"}, ())


WAITING: dict[str, tuple[str, list[ApiObject], str, str]] = {
    "no claims in the files": (
        user(),
        [],
        'persistentvolumeclaim "data" not found',
        (
            "the dump contains no claims; to get them from the cluster, run kubectl get"
            " nodes,pods,pvc,pv,storageclass -A -o yaml"
        ),
    ),
    "no classes in the files": (
        claim() + user(),
        [],
        "pod has unbound immediate PersistentVolumeClaims",
        (
            "the dump contains no storage classes; to get them from the cluster, run kubectl get"
            " nodes,pods,pvc,pv,storageclass -A -o yaml"
        ),
    ),
    "no default class": (
        claim() + user(),
        [storage_class("slow", "ebs.csi.aws.com", default=False)],
        "pod has unbound immediate PersistentVolumeClaims",
        (
            "persistentvolumeclaim default/data: no persistent volumes available for this claim and"
            " no storage class is set"
        ),
    ),
    "a class that makes nothing": (
        claim() + user(),
        [storage_class("local", "kubernetes.io/no-provisioner")],
        "pod has unbound immediate PersistentVolumeClaims",
        (
            "persistentvolumeclaim default/data: no volume plugin matched name:"
            " kubernetes.io/no-provisioner"
        ),
    ),
    "a provisioner that nobody knows": (
        claim() + user(),
        [storage_class("own", "example.com/disks", "WaitForFirstConsumer")],
        'running PreBind plugin "VolumeBinding": binding volumes: context deadline exceeded',
        (
            "persistentvolumeclaim default/data: Waiting for a volume to be created either by the"
            " external provisioner 'example.com/disks' or"
        ),
    ),
}


@pytest.mark.parametrize(("text", "there", "message", "remark"), WAITING.values(), ids=WAITING)
def test_a_pod_whose_claim_waits_says_why(
    text: str, there: list[ApiObject], message: str, remark: str
) -> None:
    """The message contains the event of the Pod and that of the PVC, or the kind that is missing in
    the files.
    """
    found = planned(text, node("n1"), *there)[0]["db"]
    assert (found.node, message in found.message) == ("", True), found.message
    assert found.remark is not None
    assert found.remark.en.startswith(remark)


def test_a_volume_ties_later_pods_to_its_node() -> None:
    """A local volume exists on one node only, so the second Pod with the same PVC is placed there,
    too.
    """
    full = pod("full", cpu="3500m", node="n1")
    first = user("a", more=", nodeSelector: {kubernetes.io/hostname: n1}")
    found, _ = planned(claim() + first + user("b"), node("n1"), node("n2"), full, KIND)
    assert [found[name].node for name in "ab"] == ["n1", "n1"]


def test_two_claims_never_get_one_volume() -> None:
    """This holds for binding by the controller and by the scheduler."""
    for there in (
        [],
        [
            storage_class(
                "manual", "kubernetes.io/no-provisioner", "WaitForFirstConsumer", default=False
            )
        ],
    ):
        claims = [
            claim(name, ", storageClassName: manual") + user(f"of-{name}", name) for name in "ab"
        ]
        found, _ = planned(volume("only") + "".join(claims), node("n1"), *there)
        assert [found[f"of-{name}"].node for name in "ab"] == ["n1", ""]


def test_a_claim_that_waits_in_a_dump_waits() -> None:
    """A PVC that is pending in a dump stays pending, because the cluster's own provisioner has
    already failed to bind it.
    """
    old = manifest.load(
        claim().replace("{name: data}", "{name: data, creationTimestamp: '2026-01-01T00:00:00Z'}")
    )[0]
    found = planned(user(), node("n1"), MINIKUBE, old)[0]["db"]
    assert "pod has unbound immediate PersistentVolumeClaims" in found.message


REFUSED: dict[str, tuple[str, str]] = {
    "no such class": (
        "priorityClassName: high",
        'pods "db" is forbidden: no PriorityClass with name high was found',
    ),
    "a priority by hand": (
        "priority: 5",
        (
            'pods "db" is forbidden: the integer value of priority (5) must not be provided in pod'
            " spec; priority admission controller computed 0 from the given PriorityClass name"
        ),
    ),
    "no such runtime": (
        "runtimeClassName: kata",
        'pods "db" is forbidden: pod rejected: RuntimeClass "kata" not found',
    ),
}


@pytest.mark.parametrize(("spec", "message"), REFUSED.values(), ids=REFUSED)
def test_a_pod_that_is_refused_is_not_placed(spec: str, message: str) -> None:
    """A Pod that admission rejects is not scheduled; the others in the file are."""
    found, refused = planned(
        user(more=f", {spec}").replace("volumes:", "x-volumes:") + claim() + user("other"),
        node("n1"),
        KIND,
    )
    assert ([each.message for each in refused], list(found)) == ([message], ["other"])


def test_a_pod_with_a_node_passes_the_scheduler_by() -> None:
    """A Pod with `nodeName` bypasses the scheduler: if the node is missing, it does not start;
    otherwise it does, even on a cordoned node, unless the node is full.
    """
    bare = [
        user(name, more=f", nodeName: {where}").replace("volumes:", "x-volumes:")
        for name, where in (("a", "n1"), ("b", "nowhere"))
    ]
    found, _ = planned("".join(bare), node("n1", unschedulable=True))
    assert (found["a"].node, found["b"].node, found["b"].message) == ("n1", "", "")
    assert found["b"].remark is not None
    assert 'spec.nodeName is "nowhere", but no such node exists' in found["b"].remark.en
    full = planned(bare[0], node("n1", pods=1), pod("old", node="n1"))[0]["a"]
    assert (full.node, full.message) == (
        "",
        (
            "OutOfpods: Pod was rejected: Node didn't have enough resource: pods, requested: 1,"
            " used: 1, capacity: 1"
        ),
    )


def test_a_claim_does_not_wait_for_a_pod_that_no_scheduler_sees() -> None:
    """If a Pod has `nodeName` and its StorageClass waits for the first consumer, both Pod and PVC
    stay pending forever (kind issue 3897).
    """
    found = planned(claim() + user(more=", nodeName: n1"), node("n1"), KIND)[0]["db"]
    assert (found.node, found.message) == (
        "",
        "error processing PVC default/data: PVC is not bound",
    )
    assert found.remark is not None
    assert (
        found.remark.en
        == "persistentvolumeclaim default/data: waiting for first consumer to be created before"
        " binding"
    )


def test_a_name_may_be_made_up() -> None:
    """`generateName` is accepted instead of a name, and always gives the same one."""
    job = (
        "apiVersion: batch/v1\nkind: Job\nmetadata: {generateName: migrate-}\n"
        "spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: x}]}}}\n"
    )
    first, second = (list(planned(job, node("n1"))[0]) for _ in range(2))
    assert (first, len(first), first[0].startswith("migrate-")) == (second, 1, True)
