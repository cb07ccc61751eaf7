"""The cluster of a placement problem: four nodes, each of which is built to be a trap.

| node | for the small Pod `web` | for the large Pod `urgent` |
|---|---|---|
| idle | hardly used, but fully requested | has four Pods to choose victims from |
| tainted | would have the best score | has the cheapest victim |
| busy | busier, but has the largest share left | two victims, or a single one that loses |
| large | has the most cores left | the other of these two |

Left out: memory, which would double the arithmetic and add no idea.
"""

from __future__ import annotations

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
CROWDS = ((4, 2, 1), (5, 1, 1), (4, 1, 2), (3, 3, 1), (3, 3, 2), (4, 3, 1), (5, 2, 1))
"""Requests of the idle node's three lowest Pods, from the highest priority down. Two of them free
the 6 cores that `urgent` lacks there, but the two lowest do not.
"""
PAIRS = ((4, 2, 1), (3, 3, 2), (3, 3, 1), (5, 2, 1), (4, 3, 2), (5, 1, 1))
SINGLES = ((6, 1, 1), (6, 2, 1), (6, 1, 2))
"""The `CROWDS` of generator 2: the first Pod is evicted with the second, the third, or alone."""
LEFT = 186
CARD = 101
ROW = 62


class Running(NamedTuple):
    """A running Pod, with its request in cores."""

    name: str
    cpu: int
    priority: int


class Host(NamedTuple):
    """A node, with its allocatable cores and the cores that its Pods really use."""

    name: str
    cpu: int
    used: int
    pods: tuple[Running, ...]
    is_tainted: bool = False

    @property
    def free(self) -> int:
        """The cores that no Pod has requested."""
        return self.cpu - sum(pod.cpu for pod in self.pods)


class Site(NamedTuple):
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


def random_site(random: Random, *, is_legacy: bool = False) -> Site:
    """Return a cluster with random names, requests and priorities."""
    web = random.randint(1, 3)
    top = random.randrange(200, 700, 100)
    levels = sorted(random.sample(range(10, 200, 10), 7))
    crowd = random.choice(CROWDS if is_legacy else PAIRS + SINGLES)
    if not is_legacy and crowd in PAIRS and random.choice((True, False)):
        # The idle node trades priorities with the other node with two victims, and so wins.
        levels = [levels[rank] for rank in (1, 0, 2, 5, 4, 3, 6)]
    # None, one or both of these priorities are below all those on the node that wins.
    middle = levels[2] - 5
    lows = ((5, 0), (5, middle), (middle, middle))
    spared, cheap = (top + 100, 0) if is_legacy else random.choice(lows)
    lowest = list(zip(crowd, (levels[5], levels[2], levels[0]), strict=True))
    small = random.choice((10, 12))
    big = random.choice((24, 32))
    names = iter(random.sample(list(POD_NAMES), 4))

    # Until it has a name, a Pod is a pair of its request and its priority.
    def host(cpu: int, used: int, free: int, pods: list[tuple[int, int]], rest: int) -> Host:
        """Add a filler Pod that leaves `free` cores, and name the Pods."""
        name = next(names)
        filler_cpu = cpu - free - sum(each for each, _ in pods)
        pods = [*pods, (filler_cpu, rest)]
        random.shuffle(pods)
        named = (Running(POD_NAMES[name][place], *pod) for place, pod in enumerate(pods))
        return Host(name, cpu, used, tuple(named))

    def victims(lacking: int, *, are_two: bool) -> list[tuple[int, int]]:
        """Return two Pods, of which both or only the first must be evicted."""
        if are_two:
            return [(lacking - 1, levels[1]), (1, levels[3])]
        return [(lacking, levels[4]), (1, spared)]

    on_busy = random.choice((True, False))
    busy_pods = victims(3, are_two=on_busy)
    large_pods = victims(2, are_two=not on_busy)
    if is_legacy:
        idle = host(16, random.randint(2, 5), web - 1, lowest, levels[6])
        tainted = host(16, random.randint(6, 9), web + 4, [(2, 0)], top)
        busy = host(small, small - web + 1, web + 2, busy_pods, top)
        large = host(big, random.randint(14, 18), web + 3, large_pods, top)
    else:
        # The busy node gets `web`, so none, one or two of the other nodes are smaller.
        smaller = random.sample(("idle", "tainted"), random.randint(0, 2))
        cpu = 18 if "idle" in smaller else random.choice((32, 72, 96))
        idle = host(cpu, random.randint(2, cpu // 3), web - 1, lowest, levels[6])
        cpu, free = (web + 6, web + 1) if "tainted" in smaller else (32, web + 4)
        tainted = host(cpu, random.randint(cpu // 2, cpu - web), free, [(4, cheap)], top)
        busy = host(2 * small, random.randint(11, 20), web + 2, busy_pods, top)
        used = 2 * big - random.randint(0, 16)
        large = host(2 * big, used, web + 3, large_pods, top)
    return Site(
        web_cpu=web,
        urgent_cpu=web + 5,
        priority=top,
        idle=idle,
        tainted=tainted._replace(is_tainted=True),
        busy=busy,
        large=large,
    )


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


def figure(site: Site) -> Scene:
    """Return a row for each node, with a box for each Pod."""
    return figure_of(_shapes(site), 26 + 4 * ROW)


def _shapes(site: Site) -> Iterator[Shape]:
    yield body_text("nodes", 4, 12, Words("node", "节点"))
    title = Words("running Pods, with their CPU requests", "运行中的 Pod 及其 CPU 请求")
    yield body_text("pods", LEFT, 12, title)
    for row, host in enumerate(site.hosts):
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
        for place, pod in enumerate(host.pods):
            request = Words(f"{pod.name}: {cores(pod.cpu).en}", f"{pod.name}：{pod.cpu} 核")
            priority = Words(f"priority {pod.priority}", f"优先级 {pod.priority}")
            lines = [request, priority]
            yield from box(f"pod/{pod.name}", LEFT + CARD * place, y + 10, CARD - 6, lines)


def description(site: Site) -> Words:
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
