import json
from pathlib import Path
from random import Random
from typing import Any

import pytest

from k8sedu.etcd.store.mvcc import Store
from k8sedu.kube.api.errors import (
    ApiError,
    BadRequestError,
    ConflictError,
    ForbiddenError,
    InvalidError,
    NotFoundError,
    ServerTimeoutError,
)
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects import ConfigMap, Container, Deployment, Job, Node, Pod, PodSpec
from k8sedu.kube.api.objects.pod import ContainerStatus
from k8sedu.kube.api.pod_resources import qos_class
from k8sedu.kube.apiserver import ApiServer


def pod(name: str = "web", *, spec: dict[str, Any] | None = None, **meta: Any) -> dict[str, Any]:
    whole = {"containers": [{"name": "c", "image": "nginx:1"}]} | (spec or {})
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, **meta}, "spec": whole}


def config_map(name: str, **more: Any) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, **more}


@pytest.fixture
def server() -> ApiServer:
    return ApiServer(Random(7))


def test_a_new_object_is_completed(server: ApiServer) -> None:
    """The server sets the UID, the creation time, the defaults and the first status, and ignores
    the client's values.
    """
    meta = {
        "uid": "mine",
        "creationTimestamp": "1999-01-01T00:00:00Z",
        "generation": 9,
        "selfLink": "/x",
    }
    found = server.create(pod(**meta) | {"status": {"phase": "Running"}}, now_ms=5_000)
    assert found.metadata.creation_timestamp == "2026-01-01T00:00:05Z"
    assert (found.metadata.generation, found.metadata.self_link, len(found.metadata.uid)) == (
        1,
        "",
        36,
    )
    assert (found.status.phase, found.status.qos_class, found.namespace) == (
        "Pending",
        "BestEffort",
        "default",
    )
    assert (found.spec.restart_policy, found.spec.priority, found.spec.scheduler_name) == (
        "Always",
        0,
        "default-scheduler",
    )
    assert found.metadata.resource_version == server.resource_version
    assert server.get(Pod, "web") == found


def test_the_same_calls_make_the_same_objects() -> None:
    """UIDs and generated names come from the passed random stream, and times from the call."""

    def run() -> list[Any]:
        server = ApiServer(Random(3))
        for _ in range(3):
            server.create({**pod(), "metadata": {"generateName": "web-"}}, now_ms=1)
        return [plain(found) for found in server.list("pods").items]

    assert run() == run()
    assert len({found["metadata"]["name"] for found in run()}) == 3


def test_the_version_is_the_revision_of_etcd() -> None:
    """The object is stored in etcd under /registry; its resource version is the revision of the
    key, and is not stored.
    """
    store = Store()
    server = ApiServer(Random(1), store=store)
    found = server.create(pod(), now_ms=0)
    kv = store.get("/registry/pods/default/web")
    assert kv is not None
    assert str(kv.mod_revision) == found.metadata.resource_version
    stored = json.loads(kv.value)
    assert "resourceVersion" not in stored["metadata"]
    assert stored["spec"] == found.document()["spec"]
    again = ApiServer(Random(2), store=store)
    assert again.get("pods", "web") == found
    assert again.resource_version == server.resource_version


def test_two_servers_on_one_store() -> None:
    """A second server on the same store sees the first one's writes, detects conflicts with them,
    and notifies its watches.
    """
    store = Store()
    one, two = ApiServer(Random(1), store=store), ApiServer(Random(2), store=store)
    found = one.create(config_map("a", data={"x": "1"}), now_ms=0)
    watch = two.watch("configmaps", resource_version=found.metadata.resource_version)
    one.update(found.evolve(data={"x": "2"}))
    with pytest.raises(ConflictError):
        two.update(found.evolve(data={"x": "3"}))
    assert [(event.type, event.object.data["x"]) for event in watch.receive()] == [
        ("MODIFIED", "2")
    ]
    assert two.get(ConfigMap, "a").data["x"] == "2"


def test_writing_the_same_writes_nothing(server: ApiServer) -> None:
    """An update without changes creates no new version and no event."""
    found = server.create(config_map("a"), now_ms=0)
    watch = server.watch("configmaps", resource_version=server.resource_version)
    assert server.update(found) == server.update(config_map("a")) == found
    assert watch.receive() == []


def test_two_halves(server: ApiServer) -> None:
    """A write to the object does not change the status, and a write to the status changes nothing
    else; only the former increments the generation.
    """
    template = {
        "metadata": {"labels": {"a": "b"}},
        "spec": {"containers": [{"name": "c", "image": "i"}]},
    }
    wanted = {"replicas": 1, "selector": {"matchLabels": {"a": "b"}}, "template": template}
    made = server.create(
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "d"}, "spec": wanted},
        now_ms=0,
    )
    done = server.update_status(
        made.evolve(status={"replicas": 1}, spec=made.spec.evolve(replicas=9))
    )
    assert (done.spec.replicas, done.status.replicas, done.metadata.generation) == (1, 1, 1)
    more = server.update(
        done.evolve(spec=done.spec.evolve(replicas=2), status=done.status.evolve(replicas=7))
    )
    assert (more.spec.replicas, more.status.replicas, more.metadata.generation) == (2, 1, 2)
    labelled = server.patch(Deployment, "d", {"metadata": {"labels": {"x": "y"}}})
    assert labelled.metadata.generation == 2
    patched = server.patch(
        "deploy",
        "d",
        {"status": {"readyReplicas": 1}, "spec": {"replicas": 5}},
        subresource="status",
    )
    assert (patched.spec.replicas, patched.status.ready_replicas) == (2, 1)
    with pytest.raises(NotFoundError, match="could not find the requested resource"):
        server.update_status(server.create(config_map("a"), now_ms=0))


def test_a_node_brings_its_status(server: ApiServer) -> None:
    """A kubelet creates its node with a status; later changes of the status need the status
    subresource.
    """
    node = {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": "n1"},
        "status": {"capacity": {"cpu": "4"}},
    }
    made = server.create(node, now_ms=0)
    assert str(made.status.allocatable["cpu"]) == "4"
    assert server.update({**node, "status": {"capacity": {"cpu": "8"}}}) == made
    assert isinstance(server.get("no", "n1"), Node)


REFUSED: list[tuple[Any, type[ApiError], str]] = [
    (
        pod(resourceVersion="5"),
        BadRequestError,
        "resourceVersion should not be set on objects to be created",
    ),
    (pod(namespace="shop"), NotFoundError, 'namespaces "shop" not found'),
    (
        pod(name=""),
        InvalidError,
        'Pod "" is invalid: metadata.name: Required value: name or generateName is required',
    ),
    (
        pod(spec={"containers": []}),
        InvalidError,
        'Pod "web" is invalid: spec.containers: Required value',
    ),
    (
        pod(spec={"restartPolicy": "always"}),
        InvalidError,
        (
            'Pod "web" is invalid: spec.restartPolicy: Unsupported value: "always": supported'
            ' values: "Always", "OnFailure", "Never"'
        ),
    ),
    (
        pod(spec={"containers": 3}),
        BadRequestError,
        'Pod in version "v1" cannot be handled as a Pod: spec.containers is 3, expected a list',
    ),
    (
        pod(spec={"priorityClassName": "high"}),
        ForbiddenError,
        'pods "web" is forbidden: no PriorityClass with name high was found',
    ),
    (
        pod(spec={"priority": 7}),
        ForbiddenError,
        "the integer value of priority (7) must not be provided in pod spec",
    ),
    (
        {"apiVersion": "v1", "kind": "Pot"},
        BadRequestError,
        'no matches for kind "Pot" in version "v1"',
    ),
    (
        {"apiVersion": "v1", "kind": "Pod", "metadata": []},
        BadRequestError,
        "metadata has the wrong type",
    ),
    ("Pod", BadRequestError, "the body is not an object"),
]


@pytest.mark.parametrize(
    ("body", "error", "sentence"), REFUSED, ids=[sentence[:40] for _, _, sentence in REFUSED]
)
def test_refusals(server: ApiServer, body: Any, error: type[ApiError], sentence: str) -> None:
    """An invalid object is rejected with the server's message, and nothing is stored."""
    before = server.resource_version
    with pytest.raises(error) as told:
        server.create(body, now_ms=0)
    assert sentence in str(told.value)
    assert server.resource_version == before


def test_namespaces_of_request_and_object(server: ApiServer) -> None:
    """An object gets the namespace of the request; if it names a different one, it is rejected."""
    assert (
        server.create(config_map("a"), namespace="kube-public", now_ms=0).namespace == "kube-public"
    )
    with pytest.raises(BadRequestError, match="does not match the namespace sent on the request"):
        server.create(pod(namespace="default"), namespace="kube-system", now_ms=0)
    with pytest.raises(NotFoundError):
        server.get("configmaps", "a")


def test_priorities(server: ApiServer) -> None:
    """When a Pod is created, the name of its priority class is replaced by a number; Pods without a
    class use the default class.
    """
    assert (
        server.create(
            pod(spec={"priorityClassName": "system-node-critical"}), now_ms=0
        ).spec.priority
        == 2_000_001_000
    )
    usual = {
        "metadata": {"name": "a"},
        "value": 20,
        "globalDefault": True,
        "preemptionPolicy": "Never",
    }
    server.create(
        {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", **usual}, now_ms=0
    )
    found = server.create(pod("db"), now_ms=0).spec
    assert (found.priority, found.priority_class_name, found.preemption_policy) == (
        20,
        "a",
        "Never",
    )


def test_five_minutes_on_a_lost_node(server: ApiServer) -> None:
    """A Pod stays for five minutes on an unreachable node, unless it has its own toleration."""
    patient = server.create(pod(), now_ms=0).spec.tolerations
    assert [(each.key, each.effect, each.toleration_seconds) for each in patient] == [
        ("node.kubernetes.io/not-ready", "NoExecute", 300),
        ("node.kubernetes.io/unreachable", "NoExecute", 300),
    ]
    assert (
        len(
            server.create(
                pod("all", spec={"tolerations": [{"operator": "Exists"}]}), now_ms=0
            ).spec.tolerations
        )
        == 1
    )


def test_a_pod_is_updated_from_its_manifest(server: ApiServer) -> None:
    """Applying the manifest again with a different image changes the image and keeps the fields
    that the server has set.
    """
    server.create(pod(), now_ms=0)
    newer = server.update(pod(spec={"containers": [{"name": "c", "image": "nginx:2"}]}))
    assert (newer.spec.containers[0].image, newer.spec.priority, newer.metadata.generation) == (
        "nginx:2",
        0,
        2,
    )
    with pytest.raises(InvalidError, match="pod updates may not change fields other than"):
        server.update(pod(spec={"nodeName": "n1"}))


def test_binding(server: ApiServer) -> None:
    """A Pod is bound to a node once, through the binding subresource."""
    made = server.create(pod(), now_ms=0)
    bound = server.bind("web", "n1", uid=made.metadata.uid, now_ms=1_000)
    assert (bound.spec.node_name, bound.status.conditions[0].type, bound.status.phase) == (
        "n1",
        "PodScheduled",
        "Pending",
    )
    for name, uid, why in (
        ("web", "", "already assigned to node"),
        ("web", "other", "UID in precondition: other"),
    ):
        with pytest.raises(ConflictError, match=why):
            server.bind(name, "n2", uid=uid, now_ms=2_000)
    server.create(pod("gated", spec={"schedulingGates": [{"name": "g"}]}), now_ms=0)
    with pytest.raises(ConflictError, match=r"non-empty .spec.schedulingGates"):
        server.bind("gated", "n1", now_ms=0)
    server.create(pod("held", finalizers=["a/b"]), now_ms=0)
    server.delete("pods", "held", now_ms=0)
    with pytest.raises(ConflictError, match="is being deleted"):
        server.bind("held", "n1", now_ms=0)


def test_a_job_selects_its_own_pods(server: ApiServer) -> None:
    """A Job's selector and the labels of its template contain its UID."""
    template = {"spec": {"containers": [{"name": "c", "image": "i"}], "restartPolicy": "Never"}}
    made = server.create(
        {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"name": "j"},
            "spec": {"template": template},
        },
        now_ms=0,
    )
    assert isinstance(made, Job)
    assert made.spec.selector is not None
    assert made.spec.selector.match_labels == {
        "batch.kubernetes.io/controller-uid": made.metadata.uid
    }
    assert made.spec.template.metadata.labels["job-name"] == "j"


def test_versions_that_are_not_there_yet(server: ApiServer) -> None:
    """A future resource version is rejected with a timeout, and one that is not a number as a bad
    request.
    """

    def get(version: str) -> Any:
        return server.get("ns", "default", resource_version=version)

    for ask in (get, lambda version: server.list("ns", resource_version=version)):
        with pytest.raises(ServerTimeoutError, match="Too large resource version: 999, current: "):
            ask("999")
        with pytest.raises(BadRequestError, match="not a whole number"):
            ask("x")
        assert ask("0")


def test_patches_that_leave_no_object(server: ApiServer) -> None:
    """A patch cannot remove the metadata or write invalid values."""
    server.create(config_map("a"), now_ms=0)
    removal = [{"op": "remove", "path": "/metadata"}]
    for kind, patch in (
        ("json", removal),
        ("merge", {"metadata": None}),
        ("merge", 3),
        ("merge", {"data": 1}),
    ):
        with pytest.raises(BadRequestError):
            server.patch("configmaps", "a", patch, type=kind)  # type: ignore[arg-type]  # a text of the table
    with pytest.raises(ConflictError):
        server.patch("configmaps", "a", {"metadata": {"resourceVersion": "1"}, "data": {"x": "y"}})
    server.check()


@pytest.mark.conformance("k8s/pods.json")
def test_quality_of_service(conformance_path: Path) -> None:
    """Each Pod has the QoS class that Kubernetes defines."""

    def container(amounts: list[list[str]]) -> Container:
        parts = zip(("requests", "limits"), amounts, strict=True)
        given = {
            part: {
                name: amount for name, amount in zip(("cpu", "memory"), pair, strict=True) if amount
            }
            for part, pair in parts
        }
        return Container.of({"resources": given})

    for case in json.loads(conformance_path.read_text(encoding="utf-8"))["groups"]["qos"]:
        spec = PodSpec(
            containers=tuple(map(container, case["containers"])),
            init_containers=tuple(map(container, case["init"])),
        )
        assert qos_class(spec) == case["qos"], case["name"]


def test_null_says_nothing(server: ApiServer) -> None:
    """`resources:` without a value, as in many manifests, is valid and gets the defaults."""
    container = {"name": "c", "image": "nginx", "resources": None}
    document = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "p"},
        "spec": {"containers": [container], "securityContext": None},
    }
    assert server.create(document, now_ms=0).spec.document()["securityContext"] == {}


def test_only_some_kinds_have_a_status_of_their_own(server: ApiServer) -> None:
    """The status of a ConfigMap cannot be written, either directly or by a patch."""
    found = server.create(
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "c"}}, now_ms=0
    )
    for write in (
        lambda: server.update_status(found),
        lambda: server.patch("configmaps", "c", {"status": {}}, subresource="status"),
    ):
        with pytest.raises(NotFoundError, match="could not find the requested resource"):
            write()


def test_pods_of_one_template_share_it(server: ApiServer) -> None:
    """Identical Pods share one spec, no matter how many there are and how their status changes."""
    spec = {"containers": [{"name": "c", "image": "nginx"}]}
    document = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"generateName": "web-"},
        "spec": spec,
    }
    first, second = (server.create(document, now_ms=0) for _ in range(2))
    changed = server.patch(
        "pods", first.name, {"status": {"phase": "Running"}}, subresource="status"
    )
    assert changed.spec is first.spec is second.spec


def test_what_was_put_into_an_object_is_read(server: ApiServer) -> None:
    """`evolve` accepts mappings at any depth, parts of other classes and invalid values; the server
    reads the mappings and the parts, and rejects the invalid values.
    """
    document = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "p"},
        "spec": {"containers": [{"name": "c", "image": "nginx"}]},
    }
    pod = server.create(document, now_ms=0)
    ready: Any = ({"type": "Ready", "status": "True"},)
    assert (
        server.update_status(pod.evolve(status=pod.status.evolve(conditions=ready)))
        .status.conditions[0]
        .type
        == "Ready"
    )
    wrong: Any = "running"
    with pytest.raises(InvalidError, match="Unsupported value"):
        server.update_status(pod.evolve(status=pod.status.evolve(phase=wrong)))
    stored, alike = server.get(Pod, "p"), Container.of({"name": "c", "image": "nginx"})
    statuses: Any = (alike,)
    status = stored.status.evolve(container_statuses=statuses)
    found = server.update_status(stored.evolve(status=status))
    assert found.status.container_statuses == (ContainerStatus(name="c", image="nginx"),)
