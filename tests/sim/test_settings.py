"""Every `simulate` reads its settings alike, and no setting is ignored silently."""

import pickle
import re
import warnings
from collections.abc import Callable
from datetime import timedelta
from functools import partial
from inspect import signature
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pytest

from k8sedu import (
    K8sEduError,
    Trace,
    borg,
    docker,
    etcd,
    kube,
    mesos,
    protocol,
    raft,
    scheduler,
    service,
    swarm,
)
from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.borg.scheduling.scheduler import Switches
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.limits import LimitError
from k8sedu.sim import Network
from k8sedu.sim.faults import crash
from k8sedu.sim.settings import SettingWarning, UnknownParameterError
from k8sedu.workload import Job, Machine, Resources, Workload

POD = "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a}]}}"
MODELS = {"raft": raft, "etcd": etcd, "borg": borg, "scheduler": scheduler, "service": service}
SIMULATES: dict[str, Callable[..., Trace]] = {
    **{
        model.__name__: partial(model.simulate, duration_ms=1_500)
        for model in (*MODELS.values(), kube, docker, mesos, swarm)
    },
    "services of swarm": partial(swarm.simulate_services, duration_ms=1_500),
    "protocol": partial(protocol.simulate, "bully", duration_ms=100),
    "kubelet": partial(kube.kubelet.simulate, POD, duration_s=1),
}


def deployment(name: str, replicas: int, cpu: str, priority: int = 0) -> str:
    container = f"{{name: a, image: a, resources: {{requests: {{cpu: '{cpu}', memory: 1Gi}}}}}}"
    return f"""
apiVersion: apps/v1
kind: Deployment
metadata: {{name: {name}}}
spec:
  replicas: {replicas}
  selector: {{matchLabels: {{app: {name}}}}}
  template:
    metadata: {{labels: {{app: {name}}}}}
    spec: {{priority: {priority}, containers: [{container}]}}
"""


def list_forms(name: str, value: Any) -> list[Any]:
    """Return the ways in which a scientist may pass the value of a setting."""
    if isinstance(value, tuple):
        pairs = zip(*(list_forms(name, end) for end in value), strict=True)
        return [*pairs, list(value), np.array(value)]
    forms = [np.array([value])[0], pd.Series([value]).iloc[0]]
    if type(value) is int:
        forms += [np.int32(value), np.float64(value)]
    if unit := re.search(r"(?<!per)_(ms|s|seconds)$", name):
        ms = value if unit[1] == "ms" else value * 1_000
        forms += [f"{ms}ms", f"{ms / 1000} s", timedelta(milliseconds=ms), pd.Timedelta(ms, "ms")]
        forms.append(np.timedelta64(ms * 10**6, "ns"))
    return forms


# -- each documented setting, with each form of input ----------------------------------------------

SERVICE = """
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
"""
JOBS = (("batch", 5, "2", 0, 0), ("side", 2, "1", 0, 0), ("web", 2, "3", 200, 1_500))
SIZES = {"m1": "4", "m2": "8", "m3": "3"}
INPUTS: dict[str, dict[str, dict[str, Any]]] = {
    "raft": {"script": {}},
    "etcd": {"script": {}},
    "service": {"default": {}, "objects": {"objects": SERVICE}},
    "borg": (
        {
            "default": {},
            "workload": {
                "workload": Workload.of(
                    [Machine(m, Resources.of(cpu=cpu, memory="8Gi")) for m, cpu in SIZES.items()],
                    [
                        Job(name, name, Resources.of(cpu=cpu, memory="1Gi"), tasks, priority, at_ms)
                        for name, tasks, cpu, priority, at_ms in JOBS
                    ],
                )
            },
            "objects": {
                "objects": [
                    *(node(name, cpu=cpu) for name, cpu in SIZES.items()),
                    *(deployment(*job[:4]) for job in JOBS[:2]),
                ],
                "arrivals": [("1.5s", deployment(*JOBS[2][:4]))],
            },
        }
    ),
}
INPUTS["scheduler"] = INPUTS["borg"]
CROWDED = {"nodes": 2}
USUAL: dict[str, dict[str, Any]] = {
    "raft": {"script": "at 400 partition leader", "duration": "1.2s"},
    "etcd": {"script": "at 0 timeout n1; at 300 put a 1; at 500 partition n1", "duration": "4s"},
    "borg": {"script": "at 2s pause m1", "duration": "10s"},
    "scheduler": {"duration": "4s"},
    "service": {"script": "at 100 kill web-1; at 200 rollout", "duration": "4s"},
}
PUTS = "; ".join(f"at {300 + 20 * n} put k{n} v" for n in range(8))
DRAINED = {"script": "at 3s drain m1", "duration": "7s"}
FAILED = {"script": "at 3s crash m2", "duration": "12s", "grace_period_ms": 3_000}
KNOWN_JOB = {"inputs": ("workload",)}


def crash_first(_: Any, cluster: Any) -> Any:
    yield cluster.do("crash n2")


def crash_scheduler(_: Any, cluster: Any) -> Any:
    yield cluster.do("crash scheduler")


def slow_clients(_: Any, cluster: Any) -> Any:
    yield cluster.do("rate 1")


RAFT = {
    "size": 4,
    "election_timeout_ms": (200, 400),
    "heartbeat_ms": 50,
    "delay_ms": (2, 9),
    "loss": 0.25,
    "duplication": 0.25,
    "network": Network(delay_ms=9),
    "rules": raft.Rules().without("no_op_on_election"),
    "tick_us": 2_000,
    "processes": [crash_first],
    "disk_ms": 3,
    "clients": 1,
    "spares": (1, {"script": "at 0 timeout n1; at 500 snapshot n1", "frames": True}),
}
OTHER_VALUES: dict[str, dict[str, Any]] = {
    "raft": {
        **RAFT,
        "pre_vote": True,
        "check_quorum": True,
        "config": raft.Config(heartbeat_ticks=50),
        "logs": {"n1": [1], "n2": [1], "n3": [1]},
        "situation": "S1: 1 1\nS2: 1\nS3: 1",
    },
    "etcd": {
        **RAFT,
        "pre_vote": False,
        "check_quorum": False,
        "heartbeat_ms": 200,
        "election_timeout_ms": (500, 900),
        "release": (
            "3.5.1",
            {"script": "at 0 timeout n1; put a 1; delete a; compact 3; watch a from 3"},
        ),
        "min_ttl_s": (3, {"script": "at 0 timeout n1; grant 7 1"}),
        "lease_checkpoints": (
            True,
            {"script": "at 0 timeout n1; grant 7 900", "duration": "310s", "size": 1},
        ),
        "quota_bytes": 1,
        "snapshot_count": 1,
        "catch_up_entries": (
            9,
            {"script": f"at 0 timeout n1; at 200 crash n3 until 1s; {PUTS}", "snapshot_count": 2},
        ),
        "config": raft.Config.etcd()._replace(heartbeat_ticks=2),
        "strict_reconfig_check": (
            False,
            {"script": "at 0 timeout n1; at 300 crash n3; at 2s change n1 n3"},
        ),
        "order": (3, {"script": f"at 0 timeout n1; {PUTS}", "frames": True}),
        "page_records": (3, {"script": f"at 0 timeout n1; {PUTS}", "frames": True}),
    },
    "borg": {
        "nodes": 4,
        "processes": [crash_scheduler],
        "scorer": "epvm",
        "order": "blocking",
        "preemption": False,
        "reclamation": (True, {"script": "", "estimation": Estimation(0, decay_percent=90)}),
        "poll_every_ms": 1_000,
        "missed_max": 1,
        "scorers": [(100, "epvm")],
        "estimation": (Estimation(0, decay_percent=90), {"script": "", "reclamation": True}),
        "quota": [],
        "switches": Switches(False, False, False),
        "extras": ({"batch": {"ports": 2}}, {**KNOWN_JOB, "ports": 2}),
        "ports": (2, {**KNOWN_JOB, "extras": {"batch": {"ports": 2}}}),
        "crashes": ({"batch": ("m2",)}, {**KNOWN_JOB, "script": ""}),
        "avoid_crashed_pairs": (False, {**KNOWN_JOB, "script": "", "crashes": {"batch": ("m2",)}}),
        "drain_every_ms": (100, {"script": "at 2s pause m1 m2", "duration": "14s"}),
        "protect_prod": (False, {"inputs": ["default"]}),
        "pass_every_ms": 200,
        "think_ms": 50,
        "fetch_every_ms": 3_000,
        "checkpoint_every_ms": 1_000,
    },
    "scheduler": {
        "nodes": 4,
        "processes": [crash_scheduler],
        "strategy": "MostAllocated",
        "percentage_of_nodes_to_score": (100, {"nodes": 130, "duration": "1s"}),
        "release": ("1.30", {"script": "at 0 crash m2", "duration": "50s"}),
        "profile": scheduler.default_profile().without("NodeResourcesFit"),
        "tie_break": ("first", {"inputs": ("default",), "nodes": 20}),
        "extras": ({"web": {"spec": {"nodeSelector": {"a": "b"}}}}, KNOWN_JOB),
        "cycle_us": 5_000,
        "node_us": 500,
        "bind_ms": 50,
        "client_qps": (2, {"client_burst": 1}),
        "client_burst": 1,
        "watch_ms": 50,
        "start_ms": 100,
        "stop_ms": (100, DRAINED),
        "heartbeat_ms": (1_000, FAILED),
        "monitor_ms": (1_000, FAILED),
        "grace_period_ms": (900, {"script": "at 3s crash m2", "duration": "6s"}),
        "initial_backoff_ms": (9_000, {"duration": "9s"}),
        "max_backoff_ms": (300, {"duration": "9s"}),
        "toleration_s": (
            2,
            {
                "script": "at 3s crash m2",
                "duration": "14s",
                "grace_period_ms": 900,
                "heartbeat_ms": 500,
            },
        ),
    },
    "service": {
        "nodes": 2,
        "pods": 2,
        "mode": "ipvs",
        "scheduler": ("sh", {"mode": "ipvs"}),
        "protocol": "UDP",
        "services": 5_000,
        "requests_per_s": 4,
        "keep_open": 2,
        "processes": [slow_clients],
        "balancer": (lambda pods, _: pods[0], {"script": "customers to web: 50/s"}),
        "outside_per_s": 5,
        "affinity_seconds": 60,
        "internal_policy": "Local",
        "external_policy": ("Local", {"outside_per_s": 5}),
        "grace_ms": 100,
        "start_ms": 100,
        "endpoints_delay_ms": (300, 400),
        "watch_delay_ms": (300, 400),
        "min_sync_ms": 3_000,
        "release": "1.33",
    },
}
"""Setting → a value other than its default, and what else the run needs, if anything.
`inputs` lists the only inputs that can show the effect.
"""
INPUT_NAMES = {"script", "faults", "changes", "workload", "objects", "arrivals", "service_name"}
TESTED_BELOW = {"seed", "duration", "duration_ms", "frames", "check"}


@pytest.mark.parametrize("model", MODELS)
def test_each_setting_has_a_case(model: str) -> None:
    """The manual lists the arguments of `simulate`, so a new one needs a case above."""
    names = signature(MODELS[model].simulate).parameters.keys() - INPUT_NAMES - TESTED_BELOW
    assert names == OTHER_VALUES[model].keys()


def split_case(model: str, name: str) -> tuple[Any, dict[str, Any]]:
    case = OTHER_VALUES[model][name]
    return case if isinstance(case, tuple) and isinstance(case[1], dict) else (case, {})


@pytest.mark.parametrize(
    ("model", "name"), [(model, name) for model in OTHER_VALUES for name in OTHER_VALUES[model]]
)
def test_each_setting_changes_the_steps(model: str, name: str) -> None:
    """It does so with a generated workload, with your own, and with manifests. Only the number of
    nodes cannot change an input that has its own, and a warning says so.
    """
    value, needs = split_case(model, name)
    needs = dict(needs)
    for form in needs.pop("inputs", INPUTS[model]):
        inputs = INPUTS[model][form]
        crowded = CROWDED if form == "default" and model != "service" else {}
        given = {"frames": False, **USUAL[model], **crowded, **inputs, **needs}
        simulate = partial(MODELS[model].simulate, **given)
        if "nodes" in (name, *needs) and form != "default" and model != "service":
            with pytest.warns(SettingWarning, match="has no effect") as caught:
                simulate(**{name: value})
            assert any(str(each.message).startswith(f"{name}=") for each in caught)
        else:
            changed = simulate(**{name: value})
            # Without this setting, those that go with it may have no effect.
            with warnings.catch_warnings(action="ignore", category=SettingWarning):
                assert changed.steps != simulate().steps, form


@pytest.mark.filterwarnings("ignore::k8sedu.sim.settings.SettingWarning")
@pytest.mark.parametrize("model", MODELS)
def test_each_form_of_a_value_gives_the_same_run(model: str) -> None:
    """The digest covers the stored settings, so it also shows that they are plain values."""
    cases = {name: split_case(model, name)[0] for name in OTHER_VALUES[model] if name != "tick_us"}
    values = {name: case for name, case in cases.items() if type(case) in (bool, int, float, tuple)}
    values |= {name: case for name, case in cases.items() if type(case) is str and "\n" not in case}
    values |= {"seed": 3, "duration_ms": 200}
    simulate = partial(MODELS[model].simulate, (), frames=False)
    forms = {name: list_forms(name, value) for name, value in values.items()}
    # The network stores floats as they are, so 2.0 is not stored as 2.
    forms.get("delay_ms", [None] * 4).pop(3)
    digest = simulate(**values).digest()
    for turn in range(max(map(len, forms.values()))):
        given = {name: each[turn % len(each)] for name, each in forms.items()}
        assert simulate(**given).digest() == digest, given


@pytest.mark.parametrize("name", SIMULATES)
def test_every_simulate_uses_the_reader(name: str) -> None:
    """Each takes NumPy's seeds and a timedelta, and has one error for an unknown setting."""
    simulate = SIMULATES[name]
    ((key, length),) = simulate.keywords.items()
    as_delta = {key: list_forms(key, length)[-2]}
    assert simulate(seed=np.int64(1), **as_delta).digest() == simulate(seed=1).digest()
    with pytest.raises(UnknownParameterError, match="'sede'; did you mean 'seed'") as caught:
        simulate(sede=1)
    assert type(pickle.loads(pickle.dumps(caught.value))).__bases__ == type(caught.value).__bases__


@pytest.mark.parametrize("name", SIMULATES)
def test_a_wrong_value_gets_one_sentence(name: str) -> None:
    """This holds for every setting whose default is a number or a switch."""
    simulate = SIMULATES[name]
    for key, parameter in signature(simulate).parameters.items():
        if isinstance(parameter.default, int | float) and key != "seed":
            for wrong in ("many", pd.NA, np.nan, np.timedelta64("NaT", "s"), -1, [1, 2, 3]):
                with pytest.raises(K8sEduError, match=r"^[^\n]{10,200}$"):
                    simulate(**{key: wrong})


@pytest.mark.parametrize("model", MODELS)
def test_a_wrong_group_gets_one_sentence(model: str) -> None:
    """No setting passes a value of the wrong type on to the model."""
    for name in OTHER_VALUES[model]:
        for wrong in (object(), [object()]):
            with pytest.raises(K8sEduError):
                MODELS[model].simulate(**{name: wrong})


def test_an_error_points_to_the_right_argument() -> None:
    """That is for the name of another model, and for manifests in place of the script."""
    with pytest.raises(UnknownParameterError, match="'nodes'; did you mean 'size'"):
        raft.simulate(nodes=3)
    with pytest.raises(UnknownParameterError, match="'size'; did you mean 'nodes'"):
        service.simulate(size=3)
    for path in ("web.yaml", Path("manifests")):
        with pytest.raises(K8sEduError, match="pass it as objects="):
            scheduler.simulate(path)


def test_computed_amounts_are_rounded() -> None:
    """`linspace` gives floats, and its 0.30000000000000004 is not 301 millicores."""
    cpu = np.linspace(0.1, 1, 10)[2]
    two = np.float64(2)
    assert Resources.of(cpu=cpu, memory=two * 10**9) == Resources.of(cpu="300m", memory="2G")
    assert pod("a", cpu=cpu, priority=two) == pod("a", cpu=0.3, priority=2)
    assert pod("a", resources={"a.io/b": two}) == pod("a", resources={"a.io/b": 2})
    assert node("a", cpu=cpu, pods=two) == node("a", cpu=0.3, pods=2)
    job = Job("a", "ann", Resources.of(cpu=1), tasks=two, priority=two)
    (read,) = Workload.of([Machine("m", Resources.of(cpu=4))], [job]).jobs
    assert repr(read) == repr(job._replace(tasks=2, priority=2))


@pytest.mark.parametrize("model", [borg, scheduler])
@pytest.mark.parametrize("duration_ms", [300.0, 1_000 / 3])
def test_a_job_with_a_computed_duration_finishes(model: Any, duration_ms: float) -> None:
    """A Pod's annotation holds whole milliseconds."""
    job = Job("a", "ann", Resources.of(cpu=1), duration_ms=duration_ms)
    workload = Workload.of([Machine("m", Resources.of(cpu=4))], [job])
    assert model.simulate(workload, duration="4s", frames=False).where("finish")


def test_groups_of_settings_take_the_same_forms() -> None:
    """So do jobs, builders, faults and reruns."""
    two = np.int64(2)
    clients = etcd.Clients(keepers=two, ttl_s="4s", think_ms_min=timedelta(seconds=0.2))
    run = etcd.simulate(clients=clients, network=Network(delay_ms=("1ms", two)), duration="1s")
    plain = etcd.simulate(
        clients=etcd.Clients(keepers=2, ttl_s=4, think_ms_min=200), delay_ms=(1, 2), duration="1s"
    )
    assert run.digest() == plain.digest()
    assert etcd.rerun(run, size=two, seed=two).digest() == etcd.rerun(run, size=2, seed=2).digest()
    job = Job("a", "ann", Resources.of(cpu=two), tasks=two, duration_ms="9s")
    (read,) = Workload.of([Machine("m", Resources.of(cpu=4))], [job]).jobs
    assert repr(read) == repr(Job("a", "ann", Resources.of(cpu="2"), tasks=2, duration_ms=9_000))
    assert pod("a", cpu=two, priority=two) == pod("a", cpu=2, priority=2)
    assert node("a", cpu=two, pods=two) == node("a", cpu=2, pods=2)
    assert crash("n1", at_ms="2s") == crash("n1", at_ms=two * 1_000) == crash("n1", at_ms=2_000)


# -- times -----------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "time", [*list_forms("time_ms", 1_500)[4:-1], np.timedelta64(1_500, "ms")], ids=repr
)
def test_a_time_has_the_same_forms_everywhere(time: Any) -> None:
    """That is in scripts, and in the verbs of a run."""
    run = raft.simulate(f"at 1s pause n1 until {time}; at {time} crash n2 n3", duration=time)
    assert run == raft.simulate("at 1000 pause n1 until 1500; at 1500 crash n2 n3", duration=1_500)
    assert run.at(time) is run.at(1_500_000) is run.at_ms(time)
    assert run.between("1s", time) == run.between(1_000_000, 1_500_000) != ()
    assert run.fork(at=time, duration=time) == run.fork(at=1_500, duration=1_500)


def test_a_ttl_and_a_computed_time_are_read() -> None:
    """A bare TTL stays in seconds, and the error of a float is rounded away."""
    run = etcd.simulate(f"at {0.1 + 0.2}s grant 7 {timedelta(seconds=5)}; at 1s grant 8 2s")
    assert run.parameters.faults == ("at 300 grant 7 5", "at 1000 grant 8 2")
    assert raft.simulate(heartbeat_ms=200 / 3).parameters.config.heartbeat_ticks == 67
    run = service.simulate("at 100 kill web-1", watch_delay_ms=50 / 3, duration="0.3s")
    assert run.parameters.watch_delay_ms == (17, 17)


def test_the_table_of_the_trees_takes_a_moment() -> None:
    """It has the records up to then."""
    run = etcd.simulate("at 3s put a 1; at 4s put b 2", duration="5s")
    assert run.to_dataframe("trees", at="3.5s").key.tolist() == ["a"]


# -- warnings --------------------------------------------------------------------------------------

SHORT = {"duration": "1s", "frames": False}
OWN_TOLERATION = [node("n1"), pod("a", tolerations=[""])]


@pytest.mark.parametrize(
    ("call", "sentence"),
    [
        (lambda: raft.simulate().play(start=0.8, end=1.5), "end=1.5 means 1.5 ms; .* '1.5s'"),
        (lambda: raft.simulate().to_networkx(at=2), "at=2 means 2 ms"),
        (lambda: raft.simulate().at(1000), "time_us=1000 means 1 ms; .* '1000ms'"),
        (lambda: raft.simulate().between(900, 1200), "end_us=1200 means 1.2 ms"),
        (lambda: raft.simulate().fork(duration=9), "duration=9 means 9 ms"),
        (lambda: raft.simulate(duration=10), "duration=10 means 10 ms"),
        (lambda: raft.simulate("at 1.5 crash n1"), "'at 1.5' means 1.5 ms"),
        (lambda: kube.simulate("at 30 crash node-1", **SHORT), "'at 30' means 30 ms"),
        (lambda: raft.simulate(seed=None), "one fixed seed"),
        (lambda: raft.simulate(seed=3.0), "another run than seed=3"),
        (lambda: raft.simulate(size=1, loss=0.5), "loss= .* sends no messages"),
        (lambda: etcd.simulate(min_ttl_s=9, **SHORT), "no lease is granted"),
        (lambda: etcd.simulate(lease_checkpoints=True, **SHORT), "no lease is granted"),
        (lambda: etcd.simulate("grant 1 5", lease_checkpoints=True), "come every 300 s"),
        (lambda: etcd.simulate(catch_up_entries=9, **SHORT), "no member takes a snapshot"),
        (lambda: etcd.simulate(clients=etcd.Clients(ttl_s=9), **SHORT), "ttl_s= .* keepers=1"),
        (lambda: borg.simulate(ports=9, **SHORT), "no job asks for ports"),
        (lambda: scheduler.simulate(stop_ms=9, **SHORT), "no running Pod is terminated"),
        (lambda: kube.simulate(requests_per_s=9, **SHORT), "no Service"),
        (lambda: kube.simulate(proxy_sync_ms=9, **SHORT), "no Service"),
        (lambda: borg.simulate(reclamation=True, **SHORT), "for 300 s"),
        (lambda: borg.simulate(missed_max=9, **SHORT), "no machine fails"),
        (lambda: scheduler.simulate(toleration_s=9, **SHORT), "no node fails"),
        (
            lambda: scheduler.simulate("at 1s crash m1", toleration_s=9, **SHORT),
            "a longer duration",
        ),
        (lambda: scheduler.simulate(extras={"wbe": {}}, **SHORT), "extras= has no effect"),
        (lambda: service.simulate("", scheduler="lc", **SHORT), 'it needs mode="ipvs"'),
        (lambda: service.simulate(grace_ms=0, duration="2s"), "deletes no Pod gracefully"),
        (lambda: service.simulate("at 1s kill web-1", grace_ms=10), "deletes no Pod gracefully"),
        (lambda: service.simulate("at 1s kill web-1", min_sync_ms=5_000), "make a sync wait"),
        (lambda: swarm.simulate(mode="swarm", strategy="binpack", duration_ms=9), "classic"),
        (lambda: pod("a", mem="9Gi"), "mem has no effect, .* did you mean 'memory'"),
        (lambda: pod("a", affinity={"node_affinity": {}}), 'did you mean "nodeAffinity"'),
    ],
)
def test_a_slip_gets_one_warning_at_the_users_line(call: Callable[[], Any], sentence: str) -> None:
    """The warning says what the value means, or why it has no effect."""
    with pytest.warns(UserWarning, match=sentence) as caught:
        call()
    assert [each.filename for each in caught] == [__file__]


def test_a_fork_does_not_repeat_a_warning() -> None:
    """The user has not passed the setting again."""
    with warnings.catch_warnings(action="ignore"):
        run = borg.simulate(missed_max=9, **SHORT)
    assert run.fork(duration="2s").parameters.missed_max == 9


def test_a_pods_own_toleration_wins() -> None:
    """That is Kubernetes' rule, and a warning says so."""
    with pytest.warns(SettingWarning) as caught:
        scheduler.simulate(objects=OWN_TOLERATION, toleration_s=9, **SHORT)
    assert "their own toleration" in str(caught[0].message)


def test_a_builder_takes_pythons_spelling() -> None:
    """`node_selector` is `nodeSelector`."""
    assert pod("a", node_selector={"a_b": "c"}) == pod("a", nodeSelector={"a_b": "c"}) != pod("a")


@pytest.mark.parametrize("model", [borg, scheduler])
def test_nodes_changes_only_the_machines(model: Any) -> None:
    """The jobs stay the same, and manifests without a Node get that many."""
    usual = model.simulate(**SHORT).parameters
    larger = model.simulate(nodes=9, **SHORT)
    assert (len(larger.parameters.machines), larger.parameters.jobs) == (9, usual.jobs)
    assert larger.fork(duration="2s").parameters.machines == larger.parameters.machines
    assert len(model.simulate(objects=POD, nodes=5, **SHORT).parameters.machines) == 5


@pytest.mark.timeout(60)
@pytest.mark.parametrize(
    ("settings", "sentence"),
    [
        ({"duration": "600s"}, "1,800,000 short requests"),
        ({"duration": "600s", "frames": False}, "1,800,000 short requests"),
        ({"duration": "100s"}, "300,000 requests, each a step"),
        ({"duration": "20s", "keep_open": 20}, "1,200,000 on long-lived"),
    ],
)
def test_too_many_requests_are_refused_at_once(settings: dict[str, Any], sentence: str) -> None:
    """A Service run is estimated before it starts."""
    with pytest.raises(LimitError, match=sentence):
        service.simulate(requests_per_s=1_000, **settings)


def test_a_wrong_fault_is_answered_for_its_own_model() -> None:
    """Borg says that it has no such line, and a Service does not claim that a node is down."""
    with pytest.raises(K8sEduError, match="is not a line for Borg"):
        borg.simulate("at 1s drain m1")
    with pytest.raises(K8sEduError, match="node-1 is a node, expected a Pod"):
        service.simulate("at 200 crash node-1")


def test_a_command_takes_a_whole_float() -> None:
    """An f-string of a NumPy float gives the same answers; a fraction is refused."""
    script = (
        "grant 7{0} 5{0}; put a 1{1} lease 7{0}; put b 1; compact 2{0}; get a at 2{0};"
        " watch a from 3{0}; txn if mod a = 2{0} then put c 1; keep_alive 7{0};"
        " time_to_live 7{0}; etcdctl get a --rev=2{0}; etcdctl lease revoke 7{0}"
    )
    for run in (etcd.run_commands, etcd.simulate):
        tables = [run(script.format(end, ".0")).to_dataframe("requests") for end in ("", ".0")]
        pd.testing.assert_frame_equal(*(table.drop(columns="command") for table in tables))
        assert "1.0" in set(tables[1].result)
        for line in ("compact 2.5", "get a at 2.5", "grant 7 2.5"):
            with pytest.raises(K8sEduError, match="whole number"):
                run(line)
    assert etcd.simulate("grant 7 5.0") == etcd.simulate("grant 7 5")
    assert etcd.simulate("grant 7 5; keep 7.0").where("keep_alive")
    assert service.simulate("at 0 scale 4.0", **SHORT) == service.simulate("at 0 scale 4", **SHORT)


@pytest.mark.parametrize("name", ["ttl_s", "keepers"])
def test_a_fraction_in_clients_is_named(name: str) -> None:
    """The error names the field, not a command that a client builds from it."""
    clients = etcd.Clients(keepers=1)
    with pytest.raises(K8sEduError, match=f"^{name} is 2.5, expected a whole number"):
        etcd.simulate(clients=clients._replace(**{name: 2.5}))
    assert etcd.simulate(clients=clients._replace(**{name: 2.0}), duration="3s").where("put")


@pytest.mark.parametrize("settings", [{"duration": "1s"}, {"pods": 0}])
def test_an_error_says_that_a_script_is_the_default(settings: dict[str, Any]) -> None:
    """Its advice works, and the user's own line is not called the default."""
    with pytest.raises(K8sEduError, match=r'^the default script .* pass ""'):
        service.simulate(**settings)
    with pytest.raises(K8sEduError, match=r"^'at 1000 kill web-1'"):
        service.simulate("at 1000 kill web-1", **settings)
    assert not service.simulate("", **settings).where("kill")
