"""A small film of every system, as in its lesson or lecture. The tests check the rules for pictures
on these films.
"""

from collections.abc import Callable
from functools import cache
from pathlib import Path
from random import Random

import k8sedu
from k8sedu import borg, docker, etcd, kube, mesos, raft, swarm
from k8sedu.kube import apiserver, kubelet, proxy, scheduler
from k8sedu.kube import views as kube_views
from k8sedu.kube.api import manifest
from k8sedu.kube.lab import STORY as STORY_OF_PODS
from k8sedu.kube.scheduler.builders import budget, node, pod
from k8sedu.kube.sim.reconciliation import tell
from k8sedu.stage.animation.document import Document
from k8sedu.stage.widgets.player import Player
from k8sedu.trace import Trace

STORY = (
    "put /config a",
    "put /hosts b",
    "put /nodes/a up",
    "delete /nodes/a",
    "put /svc/web v1",
    "put /nodes/a up",
    "txn if mod /config = 2 then put /config v2 and put /nodes/a down else get /config",
    "put /hosts c",
    "put /nodes/a down",
    "compact 6",
    "get /nodes/a at 5",
    "get /config at 6",
)
LOG = """
append 1 1
append 1 2 put /config v1
append 1 3 put /nodes/a up
state 1 1 2
cut
state 2 2 2
append 2 3 put /nodes/a down
tear 21
repair
append 2 3 put /nodes/a down
"""
API = (
    "ann create web replicas=3 image=nginx:1",
    "cat list",
    "cat watch",
    "ben read web",
    "ann set web replicas=5",
    "ben set web image=nginx:2",
    "cat away",
    "ann set web replicas=6",
    "ann set web replicas=7",
    "compact",
    "cat back",
)
SERVICE = """
{kind: Deployment, apiVersion: apps/v1, metadata: {name: web}, spec: {replicas: 3,
  selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image: nginx}]}}}}
---
{kind: Service, apiVersion: v1, metadata: {name: web},
  spec: {clusterIP: 10.96.12.7, selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}}
"""


def _leases() -> Player:
    faults = ["at 4000 crash c1", "at 6000 crash n2", "at 7000 restart n2"]
    clients = etcd.Clients(keepers=2, keys_per_lease=3, ttl_s=4)
    return etcd.views.play(
        etcd.simulate(seed=3, duration_ms=12_000, clients=clients, faults=faults), "leases"
    )


def _terms() -> Player:
    faults = ["at 0 timeout n1", "at 2500 crash n1", "at 6000 restart n1"]
    run = etcd.simulate(seed=3, duration_ms=8_000, clients=1, faults=faults)
    return etcd.views.play(run, "terms")


def _member() -> Player:
    run = etcd.simulate(
        seed=3,
        duration_ms=8_000,
        snapshot_count=10,
        clients=2,
        faults=["at 4000 crash n2", "at 6000 restart n2"],
    )
    return etcd.views.play(run, "member", member="n2", start_ms=3_500)


def _cluster() -> Player:
    return etcd.views.play(
        etcd.simulate(seed=3, duration_ms=1_500, clients=2, faults=["at 800 crash n1"])
    )


def _swarm_services() -> Trace:
    ports = (swarm.Port(published=8080, target=80),)
    web = swarm.Service("web", swarm.Spec("web:1", cpu_millicores=500, ports=ports), replicas=6)
    orders = [swarm.update("web", image="web:2", fails_after_ms=700, at_ms=3_000)]
    return swarm.simulate_services([web], orders=orders, duration_ms=12_000)


def _mesh() -> Player:
    last = _swarm_services()[-1].frame
    assert last is not None
    return swarm.views.play_mesh(swarm.views.mesh_of(last), [("n4", 8080), ("n3", 8080)])


def _borg() -> Trace:
    return borg.simulate(seed=5, duration_ms=5_000, faults=["at 2500 crash m2"])


def _fleet() -> scheduler.Cluster:
    nodes = [
        node("a1", zone="a"),
        node("a2", zone="a", taints=["gpu=yes:NoSchedule"]),
        node("b1", zone="b"),
        node("b2", zone="b", memory="16Gi"),
        node("c1", zone="c"),
        node("c2", zone="c", unschedulable=True),
    ]
    running = [
        pod("db", cpu="3800m", memory="2Gi", node="a1"),
        pod("api", cpu="2", node="b1"),
        pod("log", memory="6Gi", node="c1"),
    ]
    return scheduler.Cluster([*nodes, *running])


CROWD = (
    *(node(f"n{n}") for n in range(1, 6)),
    pod("bank", cpu="3", node="n1", priority=500),
    pod("test", cpu="2", node="n3", priority=100),
    pod("job", cpu="2", node="n3"),
    *(pod(f"web-{n}", cpu="2", node="n2", labels={"app": "web"}) for n in (1, 2)),
    pod("cron", cpu="4", node="n4"),
    pod("mail-1", cpu="2", node="n5"),
    pod("mail-2", cpu="2", node="n5"),
    budget("keep-web", {"app": "web"}, allowed=0),
)
SHOP = pod("shop", cpu="3", priority=1000)


def _preemption() -> Player:
    crowded = scheduler.Cluster(CROWD)
    return scheduler.views.preemption(scheduler.find_victims(SHOP, crowded), crowded)


def _scheduler_run() -> Player:
    return scheduler.simulate(
        objects=CROWD, arrivals=[(2_000, SHOP)], stop_ms=5_000, duration_ms=40_000
    ).play()


def _replicas() -> Player:
    return Player(
        kube_views.replicas_film(
            [moment for told in tell(STORY_OF_PODS, Random(0)) for moment in told]
        )
    )


def _walks() -> tuple[dict[str, proxy.Walk], proxy.ProxyNode]:
    there = proxy.ProxyCluster(manifest.load(SERVICE)).node("node-1", proxy.MODES)  # type: ignore[arg-type]  # the names of all modes
    packet = proxy.Packet("10.244.1.9", 40_001, "10.96.12.7", 80)
    return {
        mode: proxy.route(packet, there, mode, rng=Random(5), with_misses=True)
        for mode in proxy.MODES
    }, there


def _walk() -> Player:
    walks, there = _walks()
    return proxy.views.packet_walk(walks["iptables"], there)


def _proxy_run() -> Player:
    return proxy.compare_modes(["at 300 kill web-1"], seed=19, requests_per_s=20, duration_ms=800)[
        "iptables"
    ].play()


def _node() -> Player:
    story = kubelet.story
    run = kubelet.simulate(
        story.PODS,
        story.BEHAVIOR,
        faults=story.LINES,
        memory=story.MEMORY,
        duration_s=story.DURATION_S,
    )
    return run.play()


SCENARIOS = Path(k8sedu.__file__).parent / "kube" / "scenarios"


def _own_controller() -> Player:
    """Return a run in which a controller creates too many Pods, because it is notified late."""
    folder = Path(__file__).parents[1] / "kube" / "custom_controllers"
    controller = kube.Controller.load(
        folder / "wrong" / "twice.py", definition=folder / "shop.yaml"
    )
    web = "{apiVersion: example.com/v1, kind: Shop, metadata: {name: web}, spec: {size: %d}}"
    return kube_views.play(
        kube.simulate(
            {"one.yaml": web % 1, "three.yaml": web % 3},
            controllers=controller,
            faults=["at 0s delay notifications to shop-controller about Pod by 3s"],
            commands=["at 1s apply -f one.yaml", "at 2s apply -f three.yaml"],
            duration_s=8,
        )
    )


FILMS: dict[str, Callable[[], Player]] = {
    "raft": lambda: raft.simulate(size=5, seed=7, duration_ms=400).play(end=200),
    "etcd cluster": _cluster,
    "etcd trees": lambda: etcd.views.play(etcd.run_commands(STORY)),
    "etcd txn": lambda: etcd.views.play(etcd.run_commands(STORY[:7]), "txn"),
    "etcd leases": _leases,
    "etcd terms": _terms,
    "etcd log": lambda: etcd.views.play(etcd.write_log(LOG)),
    "etcd member": _member,
    "docker": lambda: docker.simulate().play(),
    "mesos": lambda: mesos.simulate(
        seed=5, duration_ms=5_000, faults=["at 2000 crash m2", "at 3000 crash master"]
    ).play(),
    "mesos ledger": lambda: mesos.views.drf_ledger(
        {"cpu": 9, "mem_gb": 18}, {"A": {"cpu": 1, "mem_gb": 4}, "B": {"cpu": 3, "mem_gb": 1}}
    ),
    "swarm": lambda: swarm.simulate(
        seed=3, faults=["at 4000 crash manager"], duration_ms=9_000
    ).play(),
    "swarm services": lambda: _swarm_services().play(),
    "swarm update": lambda: _swarm_services().play("update"),
    "swarm mesh": _mesh,
    "borg": lambda: _borg().play(),
    "borg cell": lambda: _borg().play("architecture"),
    "kubernetes": kube_views.architecture,
    "cluster": lambda: kube_views.play(kube.run_scenario(SCENARIOS / "rollout.scenario")),
    "own controller": _own_controller,
    "ordinals": lambda: kube.run_scenario(SCENARIOS / "database.scenario").play(
        "ordinals", start="20s"
    ),
    "autoscaler": lambda: kube.autoscale(
        "40/s for 1 min, then 1200/s for 1 min, then 20/s", duration_s=600
    ).play("scaling"),
    "node": _node,
    "replicas": _replicas,
    "api server": lambda: apiserver.tell(API).play(),
    "scheduler cycle": lambda: scheduler.views.cycle(
        scheduler.explain(pod("web", cpu="500m", labels={"app": "web"}), _fleet())
    ),
    "scheduler preemption": _preemption,
    "scheduler run": _scheduler_run,
    "packet walk": _walk,
    "packet modes": lambda: proxy.views.four_modes(*_walks()),
    "service run": _proxy_run,
}


@cache
def film(name: str) -> Document:
    """Return the film with this name, which several tests look at."""
    return FILMS[name]().film
