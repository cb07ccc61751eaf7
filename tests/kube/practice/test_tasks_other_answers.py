"""Tests for tasks that ask for a manifest: answers unlike the model solution are judged fairly."""

import json
from typing import Any

import pytest

from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.gateway_crds import GROUP
from k8sedu.kube.practice.judge import Verdict, draw, judge, session_of
from k8sedu.kube.practice.manifests import VERSIONS, patch, patch_container, patch_pods

SEED = 1
APPLY = "apply -f mine.yaml"


def document(kind: str, name: str, spec: Any, namespace: str = "default") -> str:
    """Return a manifest in JSON."""
    version = VERSIONS.get(kind, f"{GROUP}/v1")
    metadata = {"name": name, "namespace": namespace}
    return json.dumps({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})


def judged(name: str, commands: list[str], *documents: str) -> Verdict:
    """Judge some commands. The documents are in the student's file `mine.yaml`."""
    task = draw(find(name), SEED)
    text = "\n".join(f"at {number}s {line}" for number, line in enumerate(commands, 1))
    files = {**task.files, "mine.yaml": "\n---\n".join(documents)}
    return judge(task, session_of(task, text, seed=SEED), seed=SEED, files=files)


def class_of(name: str) -> str:
    """Return the name of a task's IngressClass or GatewayClass."""
    return draw(find(name), SEED).hidden_files["class.yaml"].split("name: ")[1].split()[0]


def test_the_user_may_be_set_for_the_whole_pod() -> None:
    """The Pod's securityContext and a volume in memory are as good as the model solution."""
    rules = {
        "readOnlyRootFilesystem": True,
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
    }
    mounts = [{"name": "m", "mountPath": "/tmp"}]
    pod = {
        "securityContext": {"runAsUser": 10001, "runAsNonRoot": True},
        "volumes": [{"name": "m", "emptyDir": {"medium": "Memory"}}],
        "containers": [{"name": "sensor", "securityContext": rules, "volumeMounts": mounts}],
    }
    change = patch_pods("deployment sensor", pod)
    assert judged("not-as-root", [change]).failed == ()
    more = {"capabilities": {"add": ["NET_RAW"]}}
    verdict = judged("not-as-root", [change, patch_container("sensor", securityContext=more)])
    assert verdict.failed == ("no capabilities and no privilege escalation",)


def test_the_container_may_have_all_restricted_fields() -> None:
    """The standard accepts the fields on the container, and the capability to bind low ports."""
    rules = {
        "runAsNonRoot": True,
        "runAsUser": 1000,
        "seccompProfile": {"type": "RuntimeDefault"},
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"], "add": ["NET_BIND_SERVICE"]},
    }
    pod = {"containers": [{"name": "api", "securityContext": rules}]}
    assert judged("restricted-zone", [patch_pods("deployment api -n payments", pod)]).failed == ()


@pytest.mark.parametrize(("target", "holds"), [(9000, True), (80, False)])
def test_a_second_service_may_open_the_node_port(target: int, *, holds: bool) -> None:
    """It passes if requests arrive, so its targetPort has to be right."""
    ports = [{"port": 81, "targetPort": target, "nodePort": 30420}]
    spec = {"type": "NodePort", "selector": {"app": "menu"}, "ports": ports}
    assert judged("on-every-node", [APPLY], document("Service", "lobby", spec)).holds == holds


def test_two_ingresses_may_share_a_host() -> None:
    """A port may also be given by its name, and a prefix may end with a slash."""
    edge = class_of("two-paths")
    commands = [
        f"create ingress a --class={edge} --rule='shop.example/*=web:tcp-80'",
        f"create ingress b --class={edge} --rule='shop.example/rest/*=api:tcp-8080'",
    ]
    assert judged("two-paths", commands).failed == ()


def test_an_ingress_may_be_repaired_in_place() -> None:
    """A default backend without any rule also receives every path."""
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    change = patch("ingress web -n shop", {"spec": {"rules": None, "defaultBackend": backend}})
    assert judged("front-door", [change]).failed == ()


def test_the_listener_may_name_the_host() -> None:
    """Two routes without hostnames are as good as one route with a hostname."""
    edge = class_of("new-gateway")
    listener = {"name": "w", "protocol": "HTTP", "port": 80, "hostname": "shop.example"}
    parents = [{"name": "public", "sectionName": "w"}]
    api = {
        "matches": [{"path": {"value": "/rest"}}],
        "backendRefs": [{"name": "api", "port": 8080}],
    }
    web = {"backendRefs": [{"name": "web", "port": 80}]}
    documents = (
        document("Gateway", "public", {"gatewayClassName": edge, "listeners": [listener]}),
        document("HTTPRoute", "a", {"parentRefs": parents, "rules": [web]}),
        document("HTTPRoute", "b", {"parentRefs": parents, "rules": [api]}),
    )
    assert judged("new-gateway", [APPLY], *documents).failed == ()


def test_weights_need_not_add_up_to_100() -> None:
    """The rule for the testers may come last, and header names ignore case."""
    canary = {"name": "canary", "port": 80}
    rules = [
        {"backendRefs": [{"name": "stable", "port": 80, "weight": 19}, canary]},
        {
            "matches": [{"headers": [{"name": "X-Group", "value": "staff"}]}],
            "backendRefs": [canary],
        },
    ]
    change = patch("httproute site", {"spec": {"rules": rules}}, "--type=merge")
    assert judged("testers-first", [change]).failed == ()
    assert len(judged("testers-first", [change, f"delete crd httproutes.{GROUP}"]).failed) == 2


@pytest.mark.parametrize(
    ("old", "new", "holds"),
    [
        ("minimum: 1", "enum: " + str(list(range(1, 31))) + "\n                default: 3", True),
        ("type: integer", "type: number", False),
        ("maximum: 30", "maximum: 29", False),
    ],
)
def test_a_schema_is_judged_by_what_it_accepts(old: str, new: str, *, holds: bool) -> None:
    """A list of values with a default is as good as a range."""
    definition = draw(find("a-new-kind"), SEED).hidden_files["backups-crd.yaml"]
    assert old in definition
    assert judged("a-new-kind", [APPLY], definition.replace(old, new)).holds == holds


@pytest.mark.parametrize(
    ("script", "passes"),
    [
        ("while ! wget -T 2 -q -O- http://{}.default.svc; do sleep 1; done", True),
        ("until nslookup {}.default.svc.cluster.local; do sleep 1; done", False),
        ("echo {}", False),
        ("echo {}; sleep 100", False),
    ],
)
def test_an_init_container_must_really_wait(script: str, *, passes: bool) -> None:
    """It is not enough to mention the dependency, to resolve its name, or to sleep."""
    words = draw(find("waiting-for-a-name"), SEED).goal.en.split("`")
    app, real = words[1], words[3]
    container = {"name": "wait", "command": ["sh", "-c", script.format(real)]}
    change = patch_pods(f"deployment {app}", {"initContainers": [container]})
    failed = judged("waiting-for-a-name", [change]).failed
    assert (f"new Pods wait until {real} responds" not in failed) == passes
    assert (failed == ()) == passes
