"""A small simulator agrees with the cluster, or warns about what it has ignored."""

import inspect
import json
import warnings
from random import Random

import pytest
from support.workloads import (
    deployment,
    document,
    limit_range,
    priority_class,
    runtime_class,
    template,
    workload,
)

from k8sedu import K8sEduError, borg, kube, scheduler
from k8sedu.kube import kubelet
from k8sedu.kube.api.reader import ManifestWarning
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.trace import Trace

HOST = "kubernetes.io/hostname"
NODES = [node("n1", zone="a", labels={"disk": "ssd"}), node("n2", zone="b")]
SANDBOX = runtime_class(
    "vm", overhead={"podFixed": {"cpu": "2"}}, scheduling={"nodeSelector": {"disk": "ssd"}}
)
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
AUTOSCALER = {
    "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
    "minReplicas": 4,
    "maxReplicas": 5,
}
DEVICE = {"resources": {"limits": {"example.com/dongle": "1"}}}


def avoid(**labels):
    terms = [{"topologyKey": HOST, "labelSelector": {"matchLabels": labels}}]
    return {
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}
    }


POD_FIELDS = [
    {"cpu": "3"},
    {"cpu": "6"},
    {"cpu": "1500m"},
    {"container": {"resources": {"limits": {"cpu": "3", "memory": "1Gi"}}}},
    {"container": DEVICE},
    {"container": {"ports": [{"containerPort": 80, "hostPort": 80}]}},
    {"container": {"image": "busybox", "command": ["sleep", "2"]}},
    {
        "initContainers": [
            {"name": "init", "image": "init:1", "resources": {"requests": {"cpu": "3"}}}
        ]
    },
    {"resources": {"requests": {"cpu": "3"}}},
    {"runtimeClassName": "vm"},
    {"priorityClassName": "high"},
    {"nodeSelector": {"disk": "ssd"}},
    {"schedulerName": "other"},
    {"schedulingGates": [{"name": "example.com/wait"}]},
    {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]},
    avoid(app="web"),
    avoid(**{"job-name": "web"}),
]
WORKLOADS = [
    ("DaemonSet", {}),
    *((kind, {"replicas": 4}) for kind in ("Deployment", "ReplicaSet", "StatefulSet")),
    ("Deployment", {"replicas": 3, "strategy": {"type": "Recreate"}}),
    ("Deployment", {"paused": True}),
    ("StatefulSet", {"replicas": 3, "podManagementPolicy": "Parallel"}),
    ("StatefulSet", {"volumeClaimTemplates": [{"metadata": {"name": "disk"}, "spec": CLAIM}]}),
    ("Job", {"parallelism": 3, "completions": 3}),
    ("Job", {"parallelism": 3}),
    ("Job", {"completions": 2}),
    ("Job", {"activeDeadlineSeconds": 1}),
]
SURROUNDINGS = [
    limit_range(defaultRequest={"cpu": "3"}),
    limit_range(default={"memory": "5Gi"}),
    priority_class("usual", 7, globalDefault=True),
    node("n3", taints=["gpu=yes:NoSchedule"]),
    document("Service", "web", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]}),
    document("PodDisruptionBudget", "web", "policy/v1", spec={"minAvailable": 1, "selector": {}}),
    document("PersistentVolumeClaim", "data", spec=CLAIM),
    document("ResourceQuota", "few", spec={"hard": {"pods": "1"}}),
    document("HorizontalPodAutoscaler", "web", "autoscaling/v2", spec=AUTOSCALER),
    pod("stray", labels={"app": "web"}, node="n2"),
]
LINES = ["", "", "at 25s label node n2 disk=ssd", "at 25s cordon n1"]
QUICK_SEEDS = {*range(12), 27, 70, 139}
"""The last three have a late LimitRange, a late default class, and a Pod that a kubelet rejects."""


def generate_objects(rng):
    """Return a single workload, so that the order of its Pods cannot change the result."""
    first, second = rng.sample(POD_FIELDS, 2)
    kind, spec = rng.choice(WORKLOADS) if rng.random() < 0.7 else ("Pod", {})
    binding = rng.choice([{}, {}, {"nodeName": "n2"}])
    if "schedulingGates" in first | second:
        binding = {}  # the API server rejects the combination
    web = workload(kind, template("web", **first | second | binding), **spec)
    others = [SANDBOX, priority_class("high", 100), rng.choice(SURROUNDINGS)]
    others.insert(rng.choice([0, 2, 3]), web)
    return [*NODES, *others]


def run_and_listen(simulate, *arguments, **options):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        run = simulate(*arguments, **options)
    return run, [str(entry.message) for entry in caught if "kube.simulate" in str(entry.message)]


def summarize(run, *more):
    table = run.to_dataframe("placements")
    table.loc[table.outcome != "pending", "pending_reason"] = None
    columns = ["outcome", "priority", "cpu_cores", "memory_gib", *more]
    return sorted(table[columns].fillna("").values.tolist())


@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(seed, marks=() if seed in QUICK_SEEDS else pytest.mark.nightly)
        for seed in range(300)
    ],
)
def test_agreement_or_warning(seed):
    """Without a warning, the Pods have the cluster's outcomes, requests and priorities."""
    rng = Random(seed)
    objects = generate_objects(rng)
    script = rng.choice(LINES)
    for model, columns in [(scheduler, ["owner"]), (borg, [])][: 1 if script else 2]:
        options = {"script": script, "objects": objects, "duration": "70s", "frames": False}
        small, sentences = run_and_listen(model.simulate, **options)
        if not sentences:
            whole = kube.simulate(etcd_members=0, requests_per_s=0, **options)
            assert summarize(small, *columns) == summarize(whole, *columns), model.__name__


@pytest.mark.parametrize(
    ("objects", "text"),
    [
        (
            [workload("Deployment", template("web"), paused=True)],
            "spec.paused of the Deployment web",
        ),
        ([deployment("web", 1, futureField=1)], "spec.template.spec.futureField"),
        ([workload("Job", template("sum"))], "the completion of the Job sum"),
        ([workload("StatefulSet", template("db", "9"), replicas=2)], "OrderedReady"),
        ([document("ResourceQuota", "few", spec={"hard": {"pods": "1"}})], "the ResourceQuota few"),
    ],
)
@pytest.mark.parametrize("model", [scheduler, borg])
def test_warning_names_the_field(model, objects, text):
    """There is one warning, even for a field that no release has yet."""
    _, [sentence] = run_and_listen(model.simulate, objects=[*NODES, *objects], duration="2s")
    assert text in sentence


@pytest.mark.parametrize(
    ("fields", "taints", "reason"),
    [
        ({"cpu": "3"}, [], "OutOfcpu"),
        ({"nodeSelector": {"disk": "ssd"}}, [], "NodeAffinity"),
        ({"container": {"ports": [{"containerPort": 80, "hostPort": 80}]}}, [], "NodePorts"),
        ({}, ["gpu=yes:NoExecute"], "TaintToleration"),
        ({"os": {"name": "windows"}}, [], "PodOSNotSupported"),
    ],
)
def test_warning_names_the_kubelets_rejection(fields, taints, reason):
    """Pods that report that they are running take up room, but get no warning."""

    def listen(*pods):
        objects = [node("n1", taints=taints), *pods]
        return "".join(run_and_listen(scheduler.simulate, objects=objects, duration="1s")[1])

    first, second = (workload("Pod", template(name, nodeName="n1", **fields)) for name in "ab")
    running = {"status": {"phase": "Running"}}
    assert f"({reason}) of the Pod web-" in listen(deployment("web", 2, nodeName="n1", **fields))
    assert f"({reason}) of the Pod a;" in listen(first, second | running)
    assert not listen(first | running, second | running)


@pytest.mark.parametrize(
    "source", [limit_range(default={"cpu": "1"}), priority_class("usual", 7, globalDefault=True)]
)
@pytest.mark.parametrize("model", [scheduler, borg])
def test_warning_names_a_late_default(model, source):
    """The order gets a warning only where a cluster has another one."""

    def listen(*objects, arriving=()):
        options = {"objects": [*NODES, *objects], "arrivals": [("1s", arriving)], "duration": "2s"}
        return "".join(run_and_listen(model.simulate, **options)[1])

    bare = workload("Pod", template("shell"))
    web = deployment("web", 1)
    assert f"before the {source['kind']}" in listen(bare, source)
    assert f"before the {source['kind']}" in listen(arriving=[web, source])
    assert not listen(web, source, bare)
    assert not listen(arriving=[bare, source, web])


def test_an_inadmissible_workload_names_the_cluster():
    """There, its controller reports the rejection."""
    web = deployment("web", 1, container={"resources": {"limits": {"cpu": "2"}}})
    with pytest.raises(K8sEduError, match=r"maximum cpu .* use kube\.simulate"):
        scheduler.simulate(objects=[*NODES, limit_range(max={"cpu": "1"}), web])


def test_kubelet_warns_about_requests_beyond_its_node():
    """Two Pods that do not fit together can still take turns."""
    large = {"resources": {"requests": {"memory": "1500Mi"}}}
    pods = (workload("Pod", template(name, container=large)) for name in "ab")
    manifest = "\n---\n".join(map(json.dumps, pods))
    _, [sentence] = run_and_listen(kubelet.simulate, manifest, duration="1s")
    assert "(OutOfmemory) of the Pod b;" in sentence
    script = "at 1s delete a; at 9s create b"
    assert not run_and_listen(kubelet.simulate, manifest, script=script, duration="9s")[1]


def test_ordinary_manifests_and_their_dump_get_no_warning():
    """Probes, a strategy, a Service and the fields that a server fills in change no placement."""
    container = {"ports": [{"containerPort": 80}], "readinessProbe": {"tcpSocket": {"port": 80}}}
    server = ApiServer(Random(0))
    objects = [
        workload(
            "Deployment", template("web", "1", container=container), strategy={"type": "Recreate"}
        ),
        workload("StatefulSet", template("db"), serviceName="db"),
        workload("DaemonSet", template("logs")),
        workload("Pod", template("shell")),
        document("Service", "web", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]}),
        document("ConfigMap", "web", data={"color": "blue"}),
    ]
    dump = [server.create(item, namespace="default", now_ms=0).document() for item in objects]
    for model in scheduler, borg:
        for given in objects, dump:
            assert run_and_listen(model.simulate, objects=[*NODES, *given], duration="3s")[1] == []


def test_built_pods_keep_their_node_and_priority():
    """Both simulators preempt the Pod with the lowest priority, on the node that it names."""
    running = [pod("low", cpu="3", node="n2", priority=-1), pod("mid", cpu="3", node="n1")]
    objects = [*NODES, *running, pod("top", cpu="3", priority=9)]
    for model in scheduler, kube:
        table = model.simulate(objects=objects, duration="9s").to_dataframe("placements")
        assert table.machine.tolist() == ["n2", "n1", "n2"]
        assert table.outcome.tolist() == ["preempted", "running", "running"]


def test_a_stateful_set_is_spread_without_a_service():
    """The default spreading outweighs the emptier node."""
    nodes = [node("large", zone="a", cpu="64"), node("small", zone="b")]
    objects = [*nodes, workload("StatefulSet", template("db", "500m"), replicas=2)]
    for model in scheduler, kube:
        run = model.simulate(objects=objects, duration="9s")
        assert run.to_dataframe("placements").machine.tolist() == ["large", "small"]


def test_kubelet_warns_about_scheduling_rules():
    """Its one node runs a Pod that a cluster would leave Pending."""
    manifest = json.dumps(workload("Pod", template("web", nodeSelector={"disk": "ssd"})))
    _, [sentence] = run_and_listen(kubelet.simulate, manifest, duration="2s")
    assert "spec.nodeSelector of the Pod web" in sentence


@pytest.mark.parametrize(
    ("objects", "cores", "text"),
    [
        ([deployment("web", 1), limit_range(default={"cpu": "3"})], 3, "requests 3 cores"),
        ([SANDBOX, deployment("web", 1, "1", runtimeClassName="vm")], 3, "disk=ssd"),
        (
            [
                limit_range(defaultRequest={"cpu": "1"}),
                workload("Pod", template("web", container={"resources": {"limits": {"cpu": "2"}}})),
            ],
            2,
            "requests 2 cores",
        ),
        ([deployment("web", 1, container=DEVICE)], 0, "dongle"),
    ],
)
def test_views_read_the_stored_pod(objects, cores, text):
    """Tables and cards have what admission has added."""
    run = scheduler.simulate(objects=[*NODES, *objects], duration="2s")
    assert run.to_dataframe("placements").cpu_cores.item() == cores
    picture = run.play().still(-1)
    assert text in picture
    assert "requests nothing" not in picture


def test_defaults_apply_from_their_creation():
    """Earlier Pods stay as they are. A replacement that differs from its task gets a warning."""
    defaults = [limit_range(default={"cpu": "1"}), priority_class("usual", 7, globalDefault=True)]
    arrivals = [("1s", defaults), ("2s", [deployment("db", 1)])]
    run = scheduler.simulate(objects=[*NODES, deployment("web", 1)], arrivals=arrivals)
    assert summarize(run) == [["running", 0, 0, 0], ["running", 7, 1, 0]]
    _, [sentence] = run_and_listen(run.fork, "at 3s delete web-0")
    assert "web-0-2" in sentence


def test_forks_keep_the_requests_that_admission_has_set(tmp_path):
    """This holds in memory, and after saving."""
    objects = [*NODES, limit_range(default={"cpu": "3"}), deployment("web", 1)]
    run = scheduler.simulate(objects=objects, duration="3s")
    run.save(tmp_path / "run.jsonl")
    for original in run, Trace.load(tmp_path / "run.jsonl"):
        assert original.fork("at 2s cordon n1").to_dataframe("placements").cpu_cores.item() == 3


@pytest.mark.parametrize("model", [scheduler, borg])
def test_changing_a_workload_names_the_cluster(model):
    """A line and a second version both get one sentence."""
    for line in "scale web 3", "create deployment web --image=web:1", "kubectl apply -f web.yaml":
        with pytest.raises(K8sEduError, match=r"use kube\.simulate"):
            model.simulate(f"at 1s {line}")
    with pytest.raises(K8sEduError, match=r"the Deployment web .* use kube\.simulate"):
        model.simulate(
            objects=[*NODES, deployment("web", 1)], arrivals=[("5s", deployment("web", 2))]
        )


def test_deleting_a_workload_names_the_cluster():
    """The line does not stand for two Pods."""
    with pytest.raises(K8sEduError, match=r"use kube\.simulate"):
        scheduler.simulate("at 1s delete deployment web")


def test_help_explains_every_parameter():
    """Each has one entry."""
    for name in inspect.signature(scheduler.simulate).parameters:
        assert inspect.getdoc(scheduler.simulate).count(f"\n    {name}: ") == 1, name


def test_borg_warns_that_it_enforces_no_limit_range():
    """It uses only the range's defaults."""
    manifest = """
{apiVersion: v1, kind: LimitRange, metadata: {name: small}, spec: {limits: [{type: Container, max: {cpu: 1}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: big}, spec: {containers: [{name: a, image: a, resources: {limits: {cpu: 2}}}]}}
"""
    with pytest.warns(ManifestWarning, match=r"spec\.limits\.max of the LimitRange small"):
        borg.simulate(objects=manifest, nodes=1, duration="2s")
