"""Seeded random runs of the systems, with faults. The laws of pictures are checked on them."""

from functools import cache
from pathlib import Path
from random import Random

import k8sedu
from k8sedu import borg, docker, etcd, kube, mesos, raft, swarm
from k8sedu.kube import apiserver, kubelet, proxy
from k8sedu.trace import Trace

SCENARIOS = Path(k8sedu.__file__).parent / "kube" / "scenarios"
JOB = """
{apiVersion: batch/v1, kind: Job, metadata: {name: report}, spec: {completions: 3, template: {spec: {
  restartPolicy: Never, containers: [{name: c, image: busybox, command: [sh, -c, "sleep 3"]}]}}}}
"""
POD = """
{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: app, image: "app:1",
  livenessProbe: {httpGet: {path: /, port: 80}, periodSeconds: 3},
  readinessProbe: {httpGet: {path: /, port: 80}, periodSeconds: 2}, resources: {limits: {memory: 200Mi}}}]}}
"""


def outages(rng: Random, names: list[str], within_ms: int, *, verbs=("crash", "restart")):
    """Return lines that stop one or two of the names, and start some of them again."""
    lines = []
    for name in rng.sample(names, rng.randint(1, min(2, len(names)))):
        at_ms = rng.randrange(within_ms // 5, within_ms // 2)
        lines.append((at_ms, f"{verbs[0]} {name}"))
        if rng.random() < 0.6:
            lines.append((rng.randrange(at_ms + 1, within_ms * 4 // 5), f"{verbs[1]} {name}"))
    return [f"at {at_ms}ms {line}" for at_ms, line in sorted(lines)]


@cache
def of_raft(seed: int) -> Trace:
    """Return a run of Raft with a request."""
    rng = Random(seed)
    size = rng.choice((3, 5))
    faults = outages(rng, [f"n{n + 1}" for n in range(size)], 900)
    faults.append(f"at {rng.randrange(300, 800)} request x=1")
    return raft.simulate(size=size, seed=seed, duration_ms=900, faults=faults)


@cache
def of_etcd(seed: int) -> Trace:
    """Return a run of etcd with writers, a watcher and a lease."""
    rng = Random(seed)
    clients = etcd.Clients(writers=1, watchers=1, keepers=1, ttl_s=3)
    faults = outages(rng, ["n1", "n2", "n3"], 7_000)
    return etcd.simulate(seed=seed, duration_ms=7_000, clients=clients, faults=faults)


@cache
def of_store(seed: int) -> Trace:
    """Return random requests to one store, which end with a transaction."""
    rng = Random(seed)
    keys = [f"/{name}" for name in ("api", "cfg", "db", "job", "log", "nodes/a", "web")]
    verbs = ("put {} up", "put {} down", "put {} up", "delete {}", "get {}")
    lines = [rng.choice(verbs).format(rng.choice(keys)) for _ in range(rng.randint(4, 12))]
    key = rng.choice(keys)
    return etcd.run_commands([*lines, f"txn if mod {key} = 0 then put {key} new else get {key}"])


@cache
def of_log(seed: int) -> Trace:
    """Return a write-ahead log that is torn and repaired."""
    rng = Random(seed)
    count = rng.randint(1, 4)
    lines = [f"append 1 {n + 1} put /key-{n} {rng.randrange(10**4)}" for n in range(count)]
    lines += [f"state 1 1 {count}", f"append 1 {count + 1} put /a b", f"tear {rng.randint(3, 20)}"]
    return etcd.write_log("\n".join([*lines, "repair"]))


@cache
def of_docker(seed: int) -> Trace:
    """Return a host with a few containers that fails."""
    rng = Random(seed)
    count = rng.randint(2, 4)
    commands = [f"docker run -d -p {8080 + n}:80 --name web{n} nginx" for n in range(count)]
    commands.append(f"outside curl 192.168.0.10:{8080 + rng.randrange(count + 1)}")
    late_ms = 1_000 * count + 2_500
    faults = [f"at {late_ms} crash {rng.choice(('web0', 'host'))}"]
    return docker.simulate(commands, seed=seed, faults=faults, duration_ms=late_ms + 2_000)


@cache
def of_manager(name: str, seed: int) -> Trace:
    """Return a random workload under Mesos, classic Swarm or Borg."""
    system = {"mesos": mesos, "swarm": swarm, "borg": borg}[name]
    master = {"mesos": "master", "swarm": "manager", "borg": "b1"}[name]
    faults = outages(Random(seed), ["m1", "m2", master], 5_000)
    return system.simulate(seed=seed, duration_ms=5_000, faults=faults)


@cache
def of_services(seed: int) -> Trace:
    """Return a rolling update in swarm mode."""
    rng = Random(seed)
    spec = swarm.Spec("web:1", cpu_millicores=500, ports=(swarm.Port(published=8080, target=80),))
    web = swarm.Service("web", spec, replicas=rng.randint(2, 6))
    update = swarm.update("web", image="web:2", fails_after_ms=rng.choice((None, 700)), at_ms=3_000)
    faults = outages(rng, ["n2", "manager-1"], 12_000)
    return swarm.simulate_services(
        [web], orders=[update], seed=seed, duration_ms=12_000, faults=faults
    )


@cache
def of_cluster(seed: int) -> Trace:
    """Return a rollout in a cluster whose components fail."""
    rng = Random(seed)
    commands = [
        f"at 0s create deployment web --image=web:1 --replicas={rng.randint(2, 5)}",
        f"at {rng.randint(4, 8)}s set image deployment/web web=web:2",
    ]
    names = ["kube-scheduler", "node-2", "etcd-1"]
    faults = outages(rng, names, 16_000, verbs=("stop", "start"))
    return kube.simulate(commands=commands, faults=faults, seed=seed, duration_s=16)


@cache
def of_workloads(seed: int) -> Trace:
    """Return a cluster with a StatefulSet, DaemonSets and a Job, in which a node fails."""
    texts = [(SCENARIOS / name).read_text("utf-8") for name in ("database.yaml", "daemons.yaml")]
    faults = outages(Random(seed), ["node-2"], 24_000, verbs=("stop", "start"))
    return kube.simulate("\n---\n".join([*texts, JOB]), faults=faults, seed=seed, duration_s=24)


@cache
def of_autoscaler(seed: int) -> Trace:
    """Return a run of the autoscaler with one peak."""
    rng = Random(seed)
    load = f"{rng.randint(10, 60)}/s for 1 min, then {rng.randint(200, 900)}/s for 1 min, then 20/s"
    return kube.autoscale(load, duration_s=240)


@cache
def of_node(seed: int) -> Trace:
    """Return one node whose container is killed, filled or broken."""
    rng = Random(seed)
    lines = rng.sample(("kill app", "fill app", "break app liveness", "break app readiness"), 2)
    faults = [f"at {rng.randint(8, 14) + 16 * n}s {line}" for n, line in enumerate(lines)]
    return kubelet.simulate(POD, "app: serves after 1s", faults=faults, seed=seed, duration_s=45)


@cache
def of_api_server(seed: int) -> Trace:
    """Return three users who write and watch one object."""
    rng = Random(seed)
    lines = ["ann create web replicas=3", "cat list", "cat watch", "ben read web"]
    for _ in range(rng.randint(2, 6)):
        user = rng.choice(("ann", "ben"))
        lines.append(
            rng.choice((f"{user} read web", f"{user} set web replicas={rng.randint(1, 9)}"))
        )
    return apiserver.tell(lines)


@cache
def of_proxy(seed: int) -> Trace:
    """Return a Service that loses a Pod."""
    rng = Random(seed)
    faults = [f"at {rng.randrange(200, 500)} kill web-{rng.randint(1, 3)}"]
    runs = proxy.compare_modes(faults, seed=seed, requests_per_s=20, duration_ms=900)
    return runs[rng.choice(sorted(runs))]
