"""The cluster of a placement problem: four nodes, each of which is built to be a trap.

| node | for the small Pod `web` | for the large Pod `urgent` |
|---|---|---|
| idle | hardly used, but fully requested | has four Pods to choose victims from |
| tainted | would have the best score | has the cheapest victim |
| busy | busier, but has the largest share left | two victims, or a single one that loses |
| large | has the most cores left | the other of these two |

`web` fits without evictions, whereas `urgent` must preempt Pods of lower priority, its victims.

Left out: memory, which would double the arithmetic and add no idea.
"""

from collections.abc import Iterable, Iterator
from random import Random
from typing import NamedTuple

from k8sedu.kube.scheduler import builders
from k8sedu.kube.scheduler.state.cluster import Cluster
from k8sedu.language import Words, plural
from k8sedu.quiz.topics.givens import box, figure_of, heading
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Line, Shape

TAINT = "gpu:NoSchedule"
POD_NAMES = {"n1": "abcd", "n2": "efgh", "n3": "pqrs", "n4": "wxyz"}
PAIRS = ((4, 2, 1), (3, 3, 2), (3, 3, 1), (5, 2, 1), (4, 3, 2), (5, 1, 1))
"""Requests of the idle node's three lowest Pods, from the highest priority down. The first frees
the 6 cores that `urgent` lacks there together with another, but the two lowest do not.
"""
SINGLES = ((6, 1, 1), (6, 2, 1), (6, 1, 2))
"""The same requests, if evicting the first Pod is enough."""
LEFT = 186
CARD = 101
ROW = 62
"""In the figure: the x of the first Pod, the width for each Pod, and the height of a node's row."""


class RunningPod(NamedTuple):
    """A running Pod, with its request in cores."""

    name: str
    cpu: int
    priority: int


class Host(NamedTuple):
    """A node, with its allocatable cores and the cores that its Pods really use."""

    name: str
    cpu: int
    used: int
    pods: tuple[RunningPod, ...]
    is_tainted: bool = False

    @property
    def free(self) -> int:
        """The cores that no Pod has requested."""
        return self.cpu - sum(pod.cpu for pod in self.pods)


class PlacementProblem(NamedTuple):
    """The givens of a variant: the new Pods' requests, `urgent`'s priority, and the nodes."""

    web_cpu: int
    urgent_cpu: int
    priority: int
    idle: Host
    tainted: Host
    busy: Host
    large: Host

    @property
    def hosts(self) -> list[Host]:
        """The nodes in the order of their names."""
        return sorted((self.idle, self.tainted, self.busy, self.large))


def generate_placement_problem(random: Random) -> PlacementProblem:
    """Return a cluster with random names, requests and priorities."""
    web_cpu = random.randint(1, 3)
    top_priority = random.randrange(200, 700, 100)
    # `urgent` and most filler Pods have the top priority, so it cannot evict these.
    # `_sample_victims` explains which Pod gets which index of `priorities`.
    priorities, requests = _sample_victims(random)
    # Two decoys: the Pod that stays beside a single victim, and the tainted node's victim. None,
    # one or both of their priorities are below all those on the node that wins.
    middle = priorities[2] - 5
    low_pairs = ((5, 0), (5, middle), (middle, middle))
    spared_priority, tainted_priority = random.choice(low_pairs)
    idle_pods = list(zip(requests, (priorities[5], priorities[2], priorities[0]), strict=True))
    busy_cpu = random.choice((10, 12))
    large_cpu = random.choice((24, 32))
    names = iter(random.sample(list(POD_NAMES), 4))

    # Until it has a name, a Pod is a pair of its request and its priority.
    def make_host(
        cpu: int, used: int, free: int, pods: list[tuple[int, int]], filler_priority: int
    ) -> Host:
        """Add a filler Pod that leaves `free` cores, and name the Pods."""
        name = next(names)
        filler_cpu = cpu - free - sum(request for request, _ in pods)
        pods = [*pods, (filler_cpu, filler_priority)]
        random.shuffle(pods)
        running = (RunningPod(POD_NAMES[name][index], *pod) for index, pod in enumerate(pods))
        return Host(name, cpu, used, tuple(running))

    def make_victims(lacking: int, *, are_two: bool) -> list[tuple[int, int]]:
        """Return two Pods, of which both or only the first must be evicted."""
        if are_two:
            return [(lacking - 1, priorities[1]), (1, priorities[3])]
        return [(lacking, priorities[4]), (1, spared_priority)]

    # `urgent` requests `web_cpu + 5`. The idle node has `web_cpu - 1` cores free, the busy one
    # `web_cpu + 2` and the large one `web_cpu + 3`, so they lack 6, 3 and 2 cores.
    busy_has_two = random.choice((True, False))
    busy_pods = make_victims(3, are_two=busy_has_two)
    large_pods = make_victims(2, are_two=not busy_has_two)
    # The busy node gets `web`, so none, one or two of the other nodes are smaller.
    smaller = random.sample(("idle", "tainted"), random.randint(0, 2))
    cpu = 18 if "idle" in smaller else random.choice((32, 72, 96))
    idle = make_host(cpu, random.randint(2, cpu // 3), web_cpu - 1, idle_pods, priorities[6])
    cpu, free = (web_cpu + 6, web_cpu + 1) if "tainted" in smaller else (32, web_cpu + 4)
    tainted = make_host(
        cpu,
        random.randint(cpu // 2, cpu - web_cpu),
        free,
        [(4, tainted_priority)],
        top_priority,
    )
    busy = make_host(2 * busy_cpu, random.randint(11, 20), web_cpu + 2, busy_pods, top_priority)
    used = 2 * large_cpu - random.randint(0, 16)
    large = make_host(2 * large_cpu, used, web_cpu + 3, large_pods, top_priority)
    return PlacementProblem(
        web_cpu=web_cpu,
        urgent_cpu=web_cpu + 5,
        priority=top_priority,
        idle=idle,
        tainted=tainted._replace(is_tainted=True),
        busy=busy,
        large=large,
    )


def _sample_victims(random: Random) -> tuple[list[int], tuple[int, ...]]:
    """Return seven priorities, and the requests of the idle node's three lowest Pods.

    The idle node gets the priorities at indexes 0, 2, 5 and 6, the node with two victims those at
    1 and 3, and the node with a single victim the one at 4.
    """
    priorities = sorted(random.sample(range(10, 200, 10), 7))
    requests = random.choice(PAIRS + SINGLES)
    if requests in PAIRS and random.choice((True, False)):
        # The idle node trades priorities with the other node with two victims, and so wins.
        priorities = [priorities[rank] for rank in (1, 0, 2, 5, 4, 3, 6)]
    return priorities, requests


def cluster_of(hosts: Iterable[Host]) -> Cluster:
    """Return nodes and their Pods as the scheduler's objects."""
    hosts = list(hosts)
    nodes = [
        builders.node(host.name, cpu=str(host.cpu), taints=[TAINT] if host.is_tainted else [])
        for host in hosts
    ]
    pods = [
        builders.pod(pod.name, cpu=str(pod.cpu), priority=pod.priority, node=host.name)
        for host in hosts
        for pod in host.pods
    ]
    return Cluster([*nodes, *pods])


def cores(count: int) -> Words:
    """Return a number of cores.

    >>> cores(1).en, cores(2)
    ('1 core', Words(en='2 cores', zh='2 核'))
    """
    return Words(plural(count, "core"), f"{count} 核")


def figure(site: PlacementProblem) -> Scene:
    """Return a row for each node, with a box for each Pod."""
    return figure_of(_draw_figure(site), 26 + 4 * ROW)


def _draw_figure(problem: PlacementProblem) -> Iterator[Shape]:
    yield body_text("nodes", 4, 12, Words("node", "节点"))
    title = Words("running Pods, with their CPU requests", "运行中的 Pod 及其 CPU 请求")
    yield body_text("pods", LEFT, 12, title)
    for row, host in enumerate(problem.hosts):
        y = 24 + ROW * row
        yield Line(f"rule/{row}", 4, y, 586, y, stroke="grey", width=1)
        capacity = Words(
            f"{host.name}: {plural(host.cpu, 'core')}", f"{host.name}：可分配 {host.cpu} 核"
        )
        usage = Words(f"{cores(host.used).en} in actual use", f"实际使用 {host.used} 核")
        lines = [capacity, usage]
        if host.is_tainted:
            lines.append(Words(f"taint {TAINT}", f"污点 {TAINT}"))
        yield from heading(host.name, 4, y + ROW / 2, lines)
        for column, pod in enumerate(host.pods):
            request = Words(f"{pod.name}: {cores(pod.cpu).en}", f"{pod.name}：{pod.cpu} 核")
            priority = Words(f"priority {pod.priority}", f"优先级 {pod.priority}")
            lines = [request, priority]
            yield from box(f"pod/{pod.name}", LEFT + CARD * column, y + 10, CARD - 6, lines)


def description(site: PlacementProblem) -> Words:
    """Return everything that the figure shows, in words."""
    english = ["Each Pod is given with its request and priority."]
    chinese = ["括号内是 Pod 的请求和优先级。"]
    for host in site.hosts:
        taint = Words(f", taint {TAINT}", f"，污点 {TAINT}") if host.is_tainted else Words("", "")
        pods = ", ".join(f"{pod.name} ({cores(pod.cpu).en}, {pod.priority})" for pod in host.pods)
        english.append(
            f"{host.name}: {plural(host.cpu, 'core')}, {host.used} in use{taint.en}; {pods}."
        )
        pods = "、".join(f"{pod.name}（{pod.cpu} 核，{pod.priority}）" for pod in host.pods)
        chinese.append(
            f"{host.name}：可分配 {host.cpu} 核，实际使用 {host.used} 核{taint.zh}；{pods}。"
        )
    return Words(" ".join(english), "".join(chinese))
