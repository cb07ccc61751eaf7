"""Tests for the traits of real applications in a served cluster: hooks that create Secrets,
webhooks, operators, and API servers in Pods.
"""

import json
from typing import Any

import pytest

from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.settings import Settings
from k8sedu.kube.views.cluster.captions import sentence
from k8sedu.kube.views.cluster.picture.control_plane import find_part

SETTINGS = Settings(nodes=1, etcd_members=0, requests_per_s=0, system_objects=True)
RBAC = "rbac.authorization.k8s.io"
CREATE_SECRETS = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["create"]}
Document = dict[str, Any]


def item(version: str, kind: str, name: str, **fields: Any) -> Document:
    """Return a manifest."""
    metadata = {"name": name, "labels": {"app": name}}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def pod(name: str, spec: Document | None = None, **container: Any) -> Document:
    """Return a Pod with an unknown image."""
    containers = [{"name": "app", "image": f"shop/{name}:1", **container}]
    return item("v1", "Pod", name, spec={"containers": containers, **(spec or {})})


def service(name: str) -> Document:
    """Return a Service for port 443 of a Pod."""
    return item("v1", "Service", name, spec={"selector": {"app": name}, "ports": [{"port": 443}]})


def account(name: str, *rules: Document) -> list[Document]:
    """Return a service account with a role. The binding leaves out the account's namespace."""
    reference = {"apiGroup": RBAC, "kind": "Role", "name": name}
    subjects = [{"kind": "ServiceAccount", "name": name}]
    return [
        item("v1", "ServiceAccount", name),
        item(f"{RBAC}/v1", "Role", name, rules=rules),
        item(f"{RBAC}/v1", "RoleBinding", name, roleRef=reference, subjects=subjects),
    ]


def job(name: str, *args: str) -> Document:
    """Return a Job with the service account of the same name. It is deleted when it is done."""
    spec = pod(name, {"restartPolicy": "Never", "serviceAccountName": name}, args=args)["spec"]
    template = {"template": {"spec": spec}, "ttlSecondsAfterFinished": 0}
    return item("batch/v1", "Job", name, spec=template)


def mounting(name: str, secret: str) -> Document:
    """Return a Pod that mounts a Secret."""
    volumes = [{"name": "keys", "secret": {"secretName": secret}}]
    return pod(name, {"volumes": volumes}, volumeMounts=[{"name": "keys", "mountPath": "/keys"}])


def from_secret(secret: str, key: str) -> list[Document]:
    """Return an environment with one variable from a Secret."""
    return [{"name": "KEY", "valueFrom": {"secretKeyRef": {"name": secret, "key": key}}}]


class Served:
    """A cluster with the controllers of a served one, in simulated time."""

    def __init__(self, *, frames: bool = False) -> None:
        self.live = LiveCluster(SETTINGS, seed=0, clock_ms=0, frames=frames)
        self.wait(1)

    def wait(self, seconds: int) -> None:
        """Let time pass."""
        self.live.go_on(until_us=self.live.now_us + seconds * 1_000_000)

    def apply(self, *documents: Document, wait_s: int = 15) -> str:
        """Apply manifests and wait. Return the warnings and errors."""
        self.live.files["all.yaml"] = "".join(f"---\n{json.dumps(each)}\n" for each in documents)
        return self.do("apply -f all.yaml", wait_s=wait_s)

    def do(self, line: str, *, wait_s: int = 5) -> str:
        """Run a command and wait. Return the warnings and errors."""
        problem = self.live.type(line).problem
        self.wait(wait_s)
        return problem

    def ask(self, line: str) -> str:
        """Return what kubectl prints."""
        printed = self.live.ask(line)
        assert printed is not None
        return "\n".join(printed.lines)

    def state(self, name: str) -> str:
        """Return the columns READY and STATUS of a Pod."""
        return " ".join(self.ask(f"get pod {name} --no-headers").split()[1:3])

    def guesses(self, name: str) -> str:
        """Return the messages of the `Simplified` events about objects whose names start so."""
        events = json.loads(self.ask("get events --field-selector reason=Simplified -o json"))
        own = (each for each in events["items"] if each["involvedObject"]["name"].startswith(name))
        return "\n".join(event["message"] for event in own)


@pytest.fixture
def served() -> Served:
    """Return an empty cluster."""
    return Served()


def test_a_secret_that_a_hook_names_gets_a_placeholder(served: Served) -> None:
    """The hook is gone before the Pods exist. Without evidence, a Secret stays missing."""
    served.apply(
        *account("certs", CREATE_SECRETS),
        *account("powerless"),
        job("certs", "patch", "--secret-name=tls", "--host=web"),
        job("powerless", "--secret-name=other"),
    )
    assert 'does not know the image "shop/certs:1"' in served.guesses("certs")
    served.do("delete rolebinding certs")
    assert served.ask("get pods,secrets -o name") == ""
    served.apply(mounting("web", "tls"), mounting("typo", "web"), mounting("denied", "other"))
    assert served.state("web") == "1/1 Running"
    assert 'assumes that it creates the Secret "tls"' in served.guesses("web")
    assert served.state("typo") == served.state("denied") == "0/1 ContainerCreating"
    served.do("delete secret tls")
    served.apply(mounting("late", "tls"))
    assert served.state("late") == "0/1 ContainerCreating"


def test_a_job_with_ttl_zero_is_seen_as_complete_before_it_is_deleted(served: Served) -> None:
    """A client such as Helm has at least a second to notice that its hook has finished."""
    served.apply(*account("hook"), job("hook"), wait_s=1)
    rows = []
    for _ in range(15):
        served.wait(1)
        rows.append(served.ask("get jobs --no-headers"))
    assert sum("Complete" in row for row in rows) >= 2
    assert "hook" not in rows[-1]


def test_a_placeholder_has_the_keys_that_pods_need(served: Served) -> None:
    """An init container's role names the Secret. Each Pod that uses it gets one event."""
    named = {**CREATE_SECRETS, "verbs": ["get"], "resourceNames": ["login"]}
    step = {"name": "setup", "image": "shop/tool:1", "command": ["tool", "make-password"]}
    spec = {"serviceAccountName": "store", "initContainers": [step]}
    served.apply(
        *account("store", CREATE_SECRETS, named),
        pod("store", spec, env=from_secret("login", "password")),
        wait_s=30,
    )
    served.apply(pod("client", env=from_secret("login", "user")), wait_s=30)
    for name in ("store", "client"):
        assert served.state(name) == "1/1 Running"
        assert served.guesses(name).count("placeholder") == 1
    assert set(json.loads(served.ask("get secret login -o json"))["data"]) == {"password", "user"}


def test_a_webhook_in_the_cluster_needs_a_ready_endpoint(served: Served) -> None:
    """With one, writes pass with a warning. A rule for all subresources matches the resource."""
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"]}
    hook = {
        "name": "check.example.com",
        "clientConfig": {"service": {"name": "check", "namespace": "default"}},
        "rules": [
            {**rule, "resources": ["configmaps/*"]},
            {**rule, "resources": ["*/*"], "scope": "Cluster"},
        ],
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
    }
    kind = "ValidatingWebhookConfiguration"
    configuration = item("admissionregistration.k8s.io/v1", kind, "check", webhooks=[hook])
    assert "while its Service has a ready endpoint" in served.apply(configuration, wait_s=1)
    assert 'service "check" not found' in served.do("create namespace shop")
    assert served.apply(service("check"), wait_s=1) == ""
    assert 'no endpoints available for service "check"' in served.do("create configmap a")
    served.apply(pod("check"))
    assert "assumes that the webhook allows the request" in served.do("create configmap a")
    assert served.ask("get configmap a -o name") == "configmap/a"


def test_an_operator_that_does_not_run_is_named(served: Served) -> None:
    """An earlier object gets an event, and a later one a warning. A reader is not an operator."""
    status = {"type": "object", "properties": {"phase": {"type": "string"}}}
    schema = {"type": "object", "properties": {"status": {**status, "default": {"phase": "New"}}}}
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "schema": {"openAPIV3Schema": schema},
        "subresources": {"status": {}},
        "additionalPrinterColumns": [
            {"name": "Phase", "type": "string", "jsonPath": ".status.phase"}
        ],
    }
    names = {"plural": "shops", "kind": "Shop"}
    spec = {"group": "example.com", "names": names, "scope": "Namespaced", "versions": [version]}
    kind = "CustomResourceDefinition"
    served.apply(item("apiextensions.k8s.io/v1", kind, "shops.example.com", spec=spec), wait_s=1)
    reads = {"apiGroups": ["example.com"], "resources": ["shops"], "verbs": ["watch"]}
    writes = {**reads, "resources": ["shops/status"], "verbs": ["update"]}
    served.apply(*account("reader", reads), pod("reader", {"serviceAccountName": "reader"}))
    assert served.apply(item("example.com/v1", "Shop", "early"), wait_s=1) == ""
    served.apply(*account("boss", reads, writes), pod("boss", {"serviceAccountName": "boss"}))
    notice = "Pod default/boss, which seems to be the controller of this Shop"
    assert notice in served.guesses("early")
    assert notice in served.apply(item("example.com/v1", "Shop", "late"), wait_s=1)
    accept = {"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"}
    answer = served.live.send(Request.of("GET", "/apis/example.com/v1/shops", accept, b""))
    assert isinstance(answer, Answer)
    assert [row["cells"] for row in json.loads(answer.body)["rows"]] == [
        ["early", "New"],
        ["late", "New"],
    ]


def test_an_ingress_controller_that_does_not_run_is_named(served: Served) -> None:
    """Without such a Pod there is no warning, because a real cluster would do nothing either."""
    assert served.do("create ingress a --rule=/=web:80") == ""
    resources = ["ingresses", "ingresses/status"]
    rule = {"apiGroups": ["networking.k8s.io"], "resources": resources, "verbs": ["*"]}
    served.apply(*account("door", rule), pod("door", {"serviceAccountName": "door"}))
    assert "controller of this Ingress" in served.do("create ingress b --rule=/=web:80")


def api_service(group: str) -> Document:
    """Return an APIService for the Service `meter`."""
    spec = {
        "group": group,
        "version": "v1beta1",
        "groupPriorityMinimum": 100,
        "versionPriority": 100,
        "service": {"name": "meter", "namespace": "default"},
    }
    return item("apiregistration.k8s.io/v1", "APIService", f"v1beta1.{group}", spec=spec)


def test_the_metrics_api_follows_the_pods_behind_its_api_service(served: Served) -> None:
    """Metrics exist only while it is available. Any other API is not served, with a warning."""
    metrics = served.live.cluster.metrics
    metrics.uninstall()

    def state() -> tuple[str, bool]:
        row = served.ask("get apiservice v1beta1.metrics.k8s.io --no-headers").split()
        return " ".join(row[2:-1]), metrics.works

    assert served.apply(api_service("metrics.k8s.io"), wait_s=1) == ""
    assert state() == ("False (ServiceNotFound)", False)
    served.apply(service("meter"), wait_s=1)
    assert state() == ("False (MissingEndpoints)", False)
    served.apply(pod("meter"), wait_s=50)
    assert state() == ("True", True)
    assert "node-1" in served.ask("top nodes")
    served.do("delete pod meter")
    assert state() == ("False (MissingEndpoints)", False)
    served.do("delete apiservice v1beta1.metrics.k8s.io")
    assert not metrics.is_installed
    assert "this API is not served" in served.apply(api_service("example.com"), wait_s=1)


def test_a_probe_may_use_an_undeclared_port_if_there_is_evidence(served: Served) -> None:
    """An event names the evidence. Without any, the probe fails."""
    probe = {"httpGet": {"port": 9000}}
    fields = {"ports": [{"containerPort": 80}], "readinessProbe": probe}
    served.apply(pod("flag", args=["--health=:9000"], **fields), pod("wrong", **fields))
    assert (served.state("flag"), served.state("wrong")) == ("1/1 Running", "0/1 Running")
    assert "listens on port 9000, since --health names that port" in served.guesses("flag")
    events = served.ask("get events --field-selector reason=Unhealthy")
    assert 'Get "http://10.' in events
    assert "http://:" not in events


def test_wget_prints_the_status_although_it_cannot_save_the_page(served: Served) -> None:
    """An init container on a read-only file system can wait for a server in this way."""
    script = "wget --server-response http://web:443 2>&1 | grep -E 'HTTP|open'"
    context = {"readOnlyRootFilesystem": True}
    served.apply(pod("web"), service("web"))
    served.apply(pod("check", image="busybox", args=["sh", "-c", script], securityContext=context))
    assert served.ask("logs check").splitlines()[-2:] == [
        "  HTTP/1.1 200 OK",
        "wget: can't open 'index.html': Read-only file system",
    ]


def test_a_secret_that_a_running_controller_names_is_shown_as_a_guess() -> None:
    """The waiting Pod starts, and the animation credits no component of Kubernetes."""
    served = Served(frames=True)
    served.apply(*account("boss", CREATE_SECRETS), mounting("agent", "peers"), mounting("b", "per"))
    assert served.state("agent") == "0/1 ContainerCreating"
    boss = pod("boss", {"serviceAccountName": "boss"}, args=["--secret-name=peers"])
    served.apply(boss, wait_s=60)
    assert (served.state("agent"), served.state("b")) == ("1/1 Running", "0/1 ContainerCreating")
    assert 'Pod "boss", and assumes that it creates the Secret "peers"' in served.guesses("agent")
    trace = served.live.trace()
    [step] = [each for each in trace.steps if each.detail.get("object") == "Secret/default/peers"]
    assert sentence(trace, step.index).en.startswith("**This simulation guesses**")
    assert find_part(step.actor, step.frame) != "manager"


def test_a_load_balancer_controller_that_does_not_run_is_named(served: Served) -> None:
    """Only Services of type LoadBalancer wait for it."""
    assert served.do("create service loadbalancer early --tcp=80") == ""
    rule = {"apiGroups": [""], "resources": ["services", "services/status"], "verbs": ["*"]}
    served.apply(service("plain"), *account("lb", rule), pod("lb", {"serviceAccountName": "lb"}))
    assert "controller of this Service" in served.guesses("early")
    assert "controller of this Service" in served.do("create service loadbalancer late --tcp=80")
    assert served.guesses("plain") == served.apply(service("other"), wait_s=1) == ""


def test_a_claim_says_that_its_provisioner_is_assumed_to_work(served: Served) -> None:
    """The built-in provisioner is not a guess."""
    needs = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    served.apply(
        item("storage.k8s.io/v1", "StorageClass", "files", provisioner="nfs.csi.k8s.io"),
        item("v1", "PersistentVolumeClaim", "added", spec={**needs, "storageClassName": "files"}),
        item("v1", "PersistentVolumeClaim", "usual", spec=needs),
    )
    assert served.ask("get pvc --no-headers").count("Bound") == 2
    assert '"nfs.csi.k8s.io" is installed and works' in served.guesses("added")
    assert served.guesses("usual") == ""


def test_an_image_whose_tag_is_not_checked_says_so(served: Served) -> None:
    """This also holds if the container runs a script, or a server that the simulation knows."""
    served.apply(
        pod("plain", image="shop/api:1.O"),
        pod("script", image="shop/api:1.O", command=["sleep", "999"]),
        pod("server", image="traefik/whoami:v99"),
        pod("checked", image="nginx:1.27"),
    )
    for name in ("plain", "script", "server"):
        assert served.guesses(name).count("a wrong name or tag goes unnoticed") == 1
    assert served.guesses("checked") == ""


def test_an_unknown_client_ends_so_that_kubectl_run_returns(served: Served) -> None:
    """A server keeps running, although it has an input, too."""
    once = {"restartPolicy": "Never"}
    password = [{"name": "POSTGRES_PASSWORD", "value": "secret"}]
    served.apply(
        pod("command", once, stdin=True, command=["psql", "--host", "db"]),
        pod("args", once, image="postgres:17", stdin=True, args=["psql", "--host", "db"]),
        pod("flags", once, image="postgres:17", stdin=True, env=password, args=["-c", "fsync=off"]),
        pod("web", once, image="nginx", stdin=True, command=["nginx", "-g", "daemon off;"]),
        wait_s=30,
    )
    assert served.state("command") == served.state("args") == "0/1 Completed"
    assert "assumes that it succeeds after 5 s" in served.guesses("command")
    assert served.state("flags") == served.state("web") == "1/1 Running"
