"""The law of the Service simulator: it agrees with a whole cluster, or it warns."""

import warnings
from random import Random

import pytest
from support.service_manifests import (
    PREFERENCES,
    ZONE,
    build_cluster,
    build_deployment,
    build_node,
    build_object,
    build_pod,
    build_service,
)

from k8sedu import kube, service
from k8sedu.kube.api.objects import Service
from k8sedu.kube.api.reader import ManifestWarning
from k8sedu.kube.sim.observing.repetition import repeat
from k8sedu.kube.sim.observing.services import ServiceObserver

ORDINARY = {
    "ports": [{"name": "http", "containerPort": 80}],
    "env": [{"name": "MODE", "value": "test"}],
    "resources": {"requests": {"cpu": "100m"}, "limits": {"memory": "128Mi"}},
    "readinessProbe": {"httpGet": {"path": "/", "port": "http"}, "periodSeconds": 1},
    "securityContext": {"allowPrivilegeEscalation": False},
}
ODD_PODS = {
    "nodeSelector": build_pod("", nodeSelector={ZONE: "a"}),
    "schedulerName": build_pod("", schedulerName="other"),
    "readinessGates": build_pod("", readinessGates=[{"conditionType": "example.com/open"}]),
    "hostPort": build_pod("", {"ports": [{"containerPort": 80, "hostPort": 80}]}),
    "requests": build_pod("", {"resources": {"limits": {"cpu": "5"}}}),
    "image": build_pod("", {"image": "web:broken"}),
    "command": build_pod("", {"command": ["sh", "-c", "exit 1"]}),
    "probes": build_pod("", {"readinessProbe": {"httpGet": {"port": 81}}}),
    "ConfigMap": build_pod("", {"envFrom": [{"configMapRef": {"name": "missing"}}]}),
}
"""A word of the warning → a template whose Pods do not all run in a cluster."""
QUOTA = build_object("ResourceQuota", "one", spec={"hard": {"pods": "1"}})
RESTRICTED = build_object(
    "Namespace", "default", {"pod-security.kubernetes.io/enforce": "restricted"}
)
TERM = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "web"}}}
AFFINITY = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [TERM]}}
REPELLING_POD = {**build_pod("db", affinity=AFFINITY), "metadata": {"name": "db"}}
SERVICE_FIELDS = (
    {"internalTrafficPolicy": "Local"},
    {"type": "LoadBalancer", "externalTrafficPolicy": "Local"},
    {"sessionAffinity": "ClientIP"},
    {"externalIPs": ["198.51.100.1"]},
    {"publishNotReadyAddresses": True},
    {"ports": [{"name": "b", "port": 8080, "targetPort": 80}, {"name": "a", "port": 9090}]},
)


def generate_manifests(rng: Random) -> list[dict]:
    """Return a Service with nodes, and with Pods or a Deployment. Some have an odd field."""
    zones = rng.choice(["ab", "abc", "aab", "aabb", "ab-", "---"])
    spec = {}
    for fields in SERVICE_FIELDS:
        if rng.random() < 0.2:
            spec |= fields
    count = rng.randint(1, 6)
    hosts = rng.choice(["", "".join(rng.choices("1234"[: len(zones)], k=count))])
    objects = build_cluster(rng.choice(("", *PREFERENCES)), zones, hosts, **spec)
    if not hosts:
        pod = rng.choice(list(ODD_PODS.values())) if rng.random() < 0.2 else build_pod("", ORDINARY)
        objects.append(build_deployment(count, pod))
    if rng.random() < 0.2:
        objects[1] = build_node("node-1", zones[0], cpu=8)
    if rng.random() < 0.1:
        objects[1]["spec"] = {"unschedulable": True}
    namespace = rng.choice(["default", "shop"])
    for item in objects:
        if item["kind"] != "Node":
            item["metadata"]["namespace"] = namespace
    return objects


def simulate_service(objects, script="", **settings):
    """Return a Service's run, and the texts of its warnings."""
    with warnings.catch_warnings(record=True, action="always", category=ManifestWarning) as caught:
        run = service.simulate(script, objects=objects, duration="1s", keep_open=0, **settings)
    return run, [str(warning.message) for warning in caught]


def summarize_reach(requests, objects) -> list[tuple[int, int, int, bool]]:
    """Return what each client has reached, without names: the Pods on its node, in its zone and in
    total, and whether a request has failed. A request is its node, endpoint, and whether it failed.
    """
    nodes = [item["metadata"] for item in objects if item["kind"] == "Node"]
    summaries = []
    for node in nodes:
        own_requests = {request[1:] for request in requests if request[0] == node["name"]}
        # The third number of a Pod's address is the number of its node.
        hosts = [
            nodes[int(endpoint.split(".")[2]) - 1]
            for endpoint, failed in own_requests
            if not failed
        ]
        near_counts = hosts.count(node), sum(host["labels"] == node["labels"] for host in hosts)
        if "sessionAffinity" in objects[0]["spec"] or len(hosts) == len(
            {request[1] for request in requests}
        ):
            near_counts = 0, 0  # the choice is random, or nodes do not matter
        summaries.append((*near_counts, len(hosts), len(hosts) < len(own_requests)))
    return sorted(summaries)


def check_law(seed: int) -> bool:
    """Check one set of manifests, and return whether the runs were compared."""
    objects = generate_manifests(Random(seed))
    run, sentences = simulate_service(objects, requests_per_s=60, frames=False)
    if sentences:
        assert all("kube.simulate" in sentence for sentence in sentences), seed
        return False
    details = (step.detail for step in run.where("request"))
    small = [(detail.node, detail.endpoint, detail.outcome != "answered") for detail in details]
    cluster_run = kube.simulate(
        objects, duration="8s", requests_per_s=30, etcd_members=0, frames=False
    )
    observer = ServiceObserver()
    repeat(cluster_run, [observer])
    settled = (request for request in observer.requests if request.time_us > 6_000_000)
    whole = [(request.node, request.endpoint, bool(request.failure)) for request in settled]
    assert summarize_reach(small, objects) == summarize_reach(whole, objects), seed
    return True


@pytest.mark.parametrize(
    "seeds", [range(11), pytest.param(range(11, 150), marks=pytest.mark.nightly)]
)
def test_a_run_agrees_with_the_cluster_or_warns(seeds):
    """The clients of both simulators reach the same Pods, and warnings do not excuse every run."""
    assert sum(map(check_law, seeds)) > len(seeds) / 3


@pytest.mark.parametrize(
    ("word", "objects", "script"),
    [
        *((word, [build_deployment(2, pod)], "") for word, pod in ODD_PODS.items()),
        ("strategy.type", [build_deployment(2, strategy={"type": "Recreate"})], "at 0.5s rollout"),
        ("does not replace", [build_deployment(2)], "at 0.5s kill web-1"),
        ("ResourceQuota", [build_deployment(2), QUOTA], ""),
        ("affinity of the Pod db", [build_deployment(3), REPELLING_POD], ""),
        ("pod-security", [build_deployment(3), RESTRICTED], ""),
        ("in turn", [*build_cluster("", "aab", "")[1:], build_deployment(2)], ""),
    ],
)
def test_a_warning_names_the_cause(word, objects, script):
    """The warning also names kube.simulate."""
    _, (sentence, *_) = simulate_service(
        [build_service("PreferClose"), *objects], script, requests_per_s=0
    )
    assert word in sentence
    assert "kube.simulate" in sentence


def test_a_future_field_cannot_slip_through():
    """A field that no list mentions is reported."""
    _, (sentence,) = simulate_service([Service.of(build_service(preferSameRack=True))])
    assert "spec.preferSameRack of the Service web" in sentence


def test_ordinary_manifests_and_their_dump_need_no_warning():
    """Neither do the fields that a cluster adds, or the objects of other applications."""
    objects = [build_service(type="NodePort"), build_deployment(3, build_pod("", ORDINARY))]
    other_pod = build_object("Pod", "db", {"app": "db"}, spec=ODD_PODS["nodeSelector"]["spec"])
    objects += [other_pod, build_object("ConfigMap", "web")]
    assert simulate_service(objects, "at 0.5s rollout")[1] == []
    line = "at 6s get all,nodes,endpointslices,endpoints,configmaps -o yaml"
    cluster_run = kube.simulate(objects, line, duration="7s", system_objects=True, etcd_members=0)
    dump = "\n".join(cluster_run.where("answer")[-1].detail.lines)
    run, sentences = simulate_service(dump, "at 0.5s scale 4")
    assert sentences == []
    assert len(run[0].frame.pods) == 3
    _, (sentence,) = simulate_service(dump.replace("replicas: 3", "replicas: 5"))
    assert "spec.replicas" in sentence
