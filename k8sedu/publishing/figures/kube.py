"""Figures of Kubernetes: the architecture, and the scheduler at work."""

from functools import partial

from k8sedu import kube
from k8sedu.kube import scheduler
from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.views import cycle_film, preemption_film
from k8sedu.kube.views.cluster.film import film as kube_film
from k8sedu.language import Words
from k8sedu.publishing.figures import Draw, add_svg_title
from k8sedu.stage.rendering.svg import still


def architecture(language: str) -> str:
    """Draw a cluster in which a Deployment has just got its first ready Pod."""
    run = kube.simulate(
        commands=["at 1s create deployment web --image=web:1 --replicas=4"], duration_s=5
    )
    ready = next(frame for frame in kube_film(run).frames if frame.kind == "ready")
    title = Words("How a Deployment starts", "一个 Deployment 如何运行起来")
    return still(ready.scene, ready.time_us, title=title, language=language)


def cell() -> scheduler.Cluster:
    """Return six nodes in three zones: one cordoned, one tainted, one full."""
    taints = {"n4": ["gpu=yes:NoSchedule"]}
    nodes = [
        builders.node(
            f"n{n}", zone="aabbcc"[n - 1], taints=taints.get(f"n{n}", ()), unschedulable=n == 2
        )
        for n in range(1, 7)
    ]
    running = [
        ("db-0", "n1", "1500m", "5Gi", 500),
        ("batch-0", "n3", "3", "1Gi", 0),
        ("web-8", "n5", "1", "3Gi", 100),
        ("web-9", "n6", "2", "1Gi", 100),
        ("batch-1", "n5", "500m", "1Gi", 0),
        ("train-0", "n4", "1", "1Gi", 0),
    ]
    pods = []
    for index, (name, node, cpu, memory, priority) in enumerate(running):
        labels = {"app": name.split("-")[0]}
        pod = builders.pod(
            name,
            node=node,
            cpu=cpu,
            memory=memory,
            priority=priority,
            labels=labels,
            started_ms=1_000 * index,
        )
        pods.append(pod)
    return scheduler.Cluster(
        [*nodes, *pods, builders.budget("keep-web", {"app": "web"}, allowed=0)]
    )


def cycle(language: str) -> str:
    """Draw a scheduling cycle: three nodes are filtered out, three are scored, and one is
    selected.
    """
    selector = {"matchLabels": {"app": "web"}}
    spread = {
        "maxSkew": 1,
        "topologyKey": builders.ZONE,
        "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": selector,
    }
    web = builders.pod(
        "web-1",
        cpu="1500m",
        memory="1Gi",
        labels={"app": "web"},
        topologySpreadConstraints=[spread],
    )
    film = cycle_film(scheduler.explain(web, cell()), language=language)
    frame = next(frame for frame in film.frames if frame.kind == "select_host")
    return still(frame.scene, title=film.title, language=language)


def preemption(language: str) -> str:
    """Draw the Pods that would be evicted on each node, and the criterion that selects the node."""
    cluster = cell()
    victims = scheduler.find_victims(
        builders.pod("api", cpu="3", memory="1Gi", priority=1_000), cluster
    )
    film = preemption_film(victims, cluster, language=language)
    frame = [frame for frame in film.frames if frame.kind == "choose"][-2]
    return still(frame.scene, title=film.title, language=language)


def journey(language: str) -> str:
    """Draw the scheduler's step in the journey of a Pod."""
    commands = [
        "at 0s taint node node-1 gpu=yes:NoSchedule",
        "at 0s run db --image=db:1",
        "at 1s create deployment web --image=nginx",
        "at 1s expose deployment web --port=80",
    ]
    film = kube.simulate(commands, duration="10s").follow("web").film
    frame = next(frame for frame in film.frames if frame.kind == "scheduler")
    return still(frame.scene, frame.time_us, language=language)


FIGURES: dict[str, Draw] = {
    "kube-journey.svg": add_svg_title(
        "A Pod's journey: the scheduler binds it to a node", partial(journey, "en")
    ),
    "kube-journey-zh.svg": add_svg_title(
        "Pod 的旅程：调度器把它绑定到节点", partial(journey, "zh")
    ),
    "kube-architecture.svg": add_svg_title(
        "Kubernetes: all components talk to the API server, and only the API server talks to etcd",
        partial(architecture, "en"),
    ),
    "kube-architecture-zh.svg": add_svg_title(
        "Kubernetes 架构：所有组件只和 API 服务器打交道，只有它访问 etcd",
        partial(architecture, "zh"),
    ),
    "kube-cycle.svg": add_svg_title(
        "A Pod's scheduling cycle: filters remove nodes, scores add up, one node is selected",
        partial(cycle, "en"),
    ),
    "kube-cycle-zh.svg": add_svg_title(
        "一个 Pod 的调度：过滤淘汰节点，得分逐项累加，选中其一", partial(cycle, "zh")
    ),
    "kube-preemption.svg": add_svg_title(
        "Preemption: which Pods would be evicted on each node, and which node is selected",
        partial(preemption, "en"),
    ),
    "kube-preemption-zh.svg": add_svg_title(
        "抢占：每个节点上要驱逐哪些 Pod，最终选中哪个节点", partial(preemption, "zh")
    ),
}
"""File name → figure."""
