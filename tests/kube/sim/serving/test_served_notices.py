"""Tests for the warnings with which a served cluster marks made-up, incomplete or missing answers,
and for their absence from ordinary answers.
"""

import json
from random import Random
from typing import Any

import pytest

from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.proxy.daemon_set import KUBE_PROXY
from k8sedu.kube.rest.api import RestApi
from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.rest.metrics_api import registration
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.settings import Settings

SETTINGS = Settings(nodes=1, etcd_members=0, requests_per_s=0, system_objects=True)
PODS = "/api/v1/namespaces/default/pods"
SYSTEM = "/api/v1/namespaces/kube-system"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
CONTAINERS: dict[str, dict[str, Any]] = {
    "plain": {"image": "nginx"},
    "probed": {"image": "nginx", "readinessProbe": {"httpGet": {"port": 80}}},
    "knocked": {"image": "nginx", "readinessProbe": {"tcpSocket": {"port": 80}}},
    "typo": {"image": "busybox", "args": ["slep", "60"]},
}


class Api:
    """The API of a cluster that runs a Pod for each of the `CONTAINERS`, and kube-proxy."""

    def __init__(self) -> None:
        self.live = LiveCluster(SETTINGS, seed=0, clock_ms=0, frames=False)
        self.live.go_on(until_us=1_000_000)
        for name, container in CONTAINERS.items():
            spec = {"containers": [{"name": "app", **container}]}
            pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
            self.live.files["pod.yaml"] = json.dumps(pod)
            self.live.type("apply -f pod.yaml")
        self.live.files["proxy.yaml"] = KUBE_PROXY
        self.live.type("apply -f proxy.yaml")
        self.live.go_on(until_us=60_000_000)
        self.send(registration())

    def send(self, request: Request) -> tuple[int, list[str]]:
        """Return the status and the warnings of a response."""
        answer = self.live.people.read(request)
        assert isinstance(answer, Answer)
        return answer.status, [text for name, text in answer.headers if name == "Warning"]

    def get(self, path: str) -> tuple[int, str]:
        """Return the status of a GET request, and its warnings as one text."""
        status, warnings = self.send(Request.of("GET", path))
        return status, "\n".join(warnings)


@pytest.fixture(scope="module")
def api() -> Api:
    """Return the cluster, which the tests share."""
    return Api()


@pytest.mark.parametrize("path", ["nodes", "pods", "namespaces/default/pods/plain"])
def test_metrics_say_that_they_are_made_up(api: Api, path: str) -> None:
    """`kubectl top` must not pass for a measurement."""
    status, warning = api.get(f"/apis/metrics.k8s.io/v1beta1/{path}")
    assert status == 200
    assert "makes up their CPU and memory usage" in warning


@pytest.mark.parametrize(
    "path",
    [
        f"{SYSTEM}/pods/kube-scheduler-first",
        f"{SYSTEM}/pods/etcd-first/log",
        f"{SYSTEM}/configmaps/kube-proxy",
        "/api/v1/nodes/controlplane",
        "/api/v1/nodes/node-1/proxy/stats/summary",
        "/api/v1/namespaces/kube-public/configmaps/cluster-info",
        "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-scheduler",
        "/apis/networking.k8s.io/v1/servicecidrs/kubernetes",
        f"{RBAC}/clusterroles/system:kube-scheduler",
        f"{RBAC}/namespaces/kube-system/roles/extension-apiserver-authentication-reader",
        "/metrics",
    ],
)
def test_a_missing_object_of_kubeadm_is_explained(api: Api, path: str) -> None:
    """The object is not found, and a warning says that a real cluster has it."""
    status, warning = api.get(path)
    assert status == 404
    assert "a kubeadm cluster has" in warning


@pytest.mark.parametrize("path", [f"{PODS}/etcd-0", f"{SYSTEM}/pods/web", "/api/v1/nodes/node-9"])
def test_any_other_missing_object_has_no_warning(api: Api, path: str) -> None:
    """A real cluster lacks it, too."""
    assert api.get(path) == (404, "")


@pytest.mark.parametrize(
    ("path", "is_left_out"),
    [
        (f"{SYSTEM}/pods?labelSelector=component%3Dkube-apiserver", True),
        ("/api/v1/pods?labelSelector=tier%3Dcontrol-plane", True),
        ("/api/v1/nodes?labelSelector=node-role.kubernetes.io/control-plane", True),
        ("/apis/networking.k8s.io/v1/servicecidrs", True),
        (f"{PODS}?labelSelector=component%3Detcd", False),
        (f"{SYSTEM}/pods?labelSelector=component%3Dweb", False),
        ("/api/v1/persistentvolumes", False),
    ],
)
def test_an_empty_list_says_what_kubeadm_would_show(api: Api, path: str, is_left_out: bool) -> None:
    """Exercises find the control plane by its labels as often as by its names."""
    status, warning = api.get(path)
    assert status == 200
    assert ("a kubeadm cluster has" in warning) is is_left_out


@pytest.mark.parametrize(
    ("role", "count"), [("system:volume-scheduler", 1), ("system:typo", 0), ("view", 0)]
)
def test_a_binding_says_that_its_role_is_left_out(api: Api, role: str, count: int) -> None:
    """The same binding grants permissions in a real cluster."""
    binding = {"metadata": {"name": role}, "roleRef": {"kind": "ClusterRole", "name": role}}
    request = Request("POST", f"{RBAC}/clusterrolebindings", body=json.dumps(binding).encode())
    status, warnings = api.send(request)
    assert (status, len(warnings)) == (201, count)


@pytest.mark.parametrize(("scheduler", "count"), [("second", 1), ("default-scheduler", 0)])
def test_a_pod_says_that_its_scheduler_cannot_run(api: Api, scheduler: str, count: int) -> None:
    """Otherwise, a learner would search a correct manifest of the scheduler for a mistake."""
    spec = {"schedulerName": scheduler, "containers": [{"name": "app", "image": "nginx"}]}
    body = json.dumps({"metadata": {"name": scheduler}, "spec": spec}).encode()
    status, warnings = api.send(Request("POST", PODS, body=body))
    assert status == 201
    assert sum("stays Pending" in warning for warning in warnings) == count


def test_a_change_of_mounted_data_says_that_a_kubelet_is_slower(api: Api) -> None:
    """Only new data in a volume without a subPath reaches a running Pod."""
    volumes = [
        {"name": "a", "configMap": {"name": "whole"}},
        {"name": "b", "configMap": {"name": "part"}},
        {"name": "c", "projected": {"sources": [{"secret": {"name": "key"}}]}},
    ]
    mounts = [{"name": name, "mountPath": f"/{name}"} for name in "abc"]
    mounts[1]["subPath"] = "x"
    container = {"name": "app", "image": "nginx", "volumeMounts": mounts}
    pod = {"metadata": {"name": "reader"}, "spec": {"volumes": volumes, "containers": [container]}}
    for kind in ("configmap whole", "configmap part", "configmap key", "secret generic key"):
        api.live.type(f"create {kind} --from-literal=x=1")
    api.send(Request("POST", PODS, body=json.dumps(pod).encode()))
    api.live.go_on(until_us=api.live.now_us + 10_000_000)

    def warns(path: str) -> bool:
        headers = {"content-type": "application/merge-patch+json"}
        whole = f"/api/v1/namespaces/default/{path}"
        request = Request("PATCH", whole, headers=headers, body=b'{"data": {"x": "Mg=="}}')
        status, warnings = api.send(request)
        assert status == 200
        return any("a real kubelet can take a minute" in warning for warning in warnings)

    paths = ["configmaps/whole"] * 2 + ["configmaps/part", "configmaps/key", "secrets/key"]
    assert [warns(path) for path in paths] == [True, False, False, False, True]


def test_a_rebuilt_server_says_that_its_start_is_assumed(api: Api) -> None:
    """The real image exits unless a variable sets or waives its password."""
    api.live.type("run cache --image=bitnami/redis")
    api.live.go_on(until_us=api.live.now_us + 10_000_000)
    assert "assumes that it runs until it is stopped" in api.get(f"{PODS}/cache/log")[1]


def test_a_missing_path_with_a_warning_is_a_status(api: Api) -> None:
    """The real kubectl prints no warning for an error in plain text."""
    answer = api.live.people.read(Request.of("GET", "/metrics"))
    assert isinstance(answer, Answer)
    assert json.loads(answer.body)["kind"] == "Status"


def test_a_log_says_that_it_lacks_the_requests_of_probes(api: Api) -> None:
    """A real nginx logs each HTTP probe."""
    assert "leaves the requests of probes out" in api.get(f"{PODS}/probed/log")[1]


@pytest.mark.parametrize("name", ["plain", "knocked", "typo"])
def test_a_complete_log_has_no_warning(api: Api, name: str) -> None:
    """A TCP probe sends no request, and a program that cannot start writes nothing."""
    assert api.get(f"{PODS}/{name}/log") == (200, "")


def test_the_pods_of_the_cluster_itself_cause_no_notice(api: Api) -> None:
    """A learner who lists all events sees no guess about an image that the cluster has chosen."""
    printed = api.live.ask("get events -n kube-system")
    assert printed is not None
    events = "\n".join(printed.lines)
    assert "pod/kube-proxy" in events
    assert "Simplified" not in events


def test_webhooks_that_are_treated_alike_share_a_warning(api: Api) -> None:
    """A configuration with many webhooks must not fill the screen."""
    client = {"service": {"name": "checks", "namespace": "default"}}
    common = {"clientConfig": client, "sideEffects": "None", "admissionReviewVersions": ["v1"]}
    webhooks = [
        {"name": f"check{number}.example.com", "failurePolicy": policy, **common}
        for number, policy in enumerate(("Fail", "Fail", "Ignore", "Fail"))
    ]
    body = json.dumps({"metadata": {"name": "checks"}, "webhooks": webhooks}).encode()
    path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
    _, (strict, lenient) = api.send(Request("POST", path, body=body))
    assert "check0.example.com (and 2 more like it):" in strict
    assert "check2.example.com:" in lenient


def test_an_autoscaler_says_that_its_usage_is_made_up(api: Api) -> None:
    """`kubectl get hpa` shows the numbers of `kubectl top`, as soon as there are any."""
    path = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers"
    api.live.type("create deployment busy --image=nginx")
    api.live.type("set resources deployment busy --requests=cpu=50m")
    api.live.type("autoscale deployment busy --max=3")
    assert api.get(path) == (200, "")
    api.live.go_on(until_us=api.live.now_us + 90_000_000)
    for asked in (path, f"{path}/busy"):
        assert "makes up their CPU and memory usage" in api.get(asked)[1]


def test_default_bindings_that_are_not_stored_are_named(api: Api) -> None:
    """They apply all the same, so an empty list would mislead."""
    assert "cluster-admin, system:basic-user" in api.get(f"{RBAC}/clusterrolebindings")[1]
    assert "system:discovery" in api.get(f"{RBAC}/clusterroles")[1]
    status, warning = api.get(f"{RBAC}/clusterrolebindings/cluster-admin")
    assert (status, "without showing them" in warning) == (404, True)
    assert not api.get(f"{RBAC}/clusterrolebindings?labelSelector=app%3Dweb")[1]


@pytest.mark.parametrize(
    ("args", "policy", "is_warned"),
    [(["echo", "hi"], "Always", True), (["echo", "hi"], "Never", False), (["sh"], "Always", False)],
)
def test_an_attached_run_that_may_time_out_has_a_warning(
    args: list[str], policy: str, *, is_warned: bool
) -> None:
    """A shell waits for input, so its Pod becomes ready."""
    container = {"name": "a", "image": "busybox", "args": args, "stdin": True, "stdinOnce": True}
    pod = {"metadata": {"name": "a"}, "spec": {"restartPolicy": policy, "containers": [container]}}
    path = "/api/v1/namespaces/default/pods?fieldManager=kubectl-run"
    request = Request.of("POST", path, {}, json.dumps(pod).encode())
    answer = RestApi(ApiServer(Random(1))).answer(request, now_ms=0)
    assert isinstance(answer, Answer)
    assert answer.status == 201
    assert ("--restart=Never" in str(answer.headers)) == is_warned


def test_a_claim_says_that_the_default_class_keeps_it_from_a_volume(api: Api) -> None:
    """The warning needs both a claim that names no class and a volume without one."""
    size = {"storage": "1Gi"}

    def create(path: str, **spec: Any) -> str:
        spec["accessModes"] = ["ReadWriteOnce"]
        body = json.dumps({"metadata": {"generateName": "disk-"}, "spec": spec})
        status, warnings = api.send(Request("POST", f"/api/v1/{path}", body=body.encode()))
        assert status == 201
        return "".join(warnings)

    claims = "namespaces/default/persistentvolumeclaims"
    assert not create(claims, resources={"requests": size})
    create("persistentvolumes", capacity=size, hostPath={"path": "/data"})
    assert "which has no class" in create(claims, resources={"requests": size})
    for name in ("standard", ""):
        assert not create(claims, resources={"requests": size}, storageClassName=name)
