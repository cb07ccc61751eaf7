"""Classic Swarm, which presents many Docker hosts as one and has three strategies for choosing a
host.

Classic Swarm accepts normal Docker commands and only decides *where* a container runs. It first
applies filters (`filters`), then drops hosts that are too small, gives each remaining host a
weight, and sorts them. **spread** takes the emptiest host, **binpack** the fullest one with enough
room, and **random** ignores the load. The weights are truncated to integers, so ties are frequent;
the number of containers breaks them. A stopped container stays on its host and is included in all
these calculations until it is removed.

Here, CPU is counted in millicores, so that the same workload can run on every cluster manager.
Swarm itself counts whole cores; for these, the weights are the same.

Source: docker-archive/classicswarm, scheduler/strategy (weighted_node.go, spread.go, binpack.go,
random.go), cluster/engine.go (UsedCpus, UsedMemory and TotalCpus); total resources include the
overcommit of 5 percent.
Left out: the checks that produce the health indicator.
"""

from collections.abc import Iterable, Mapping
from random import Random
from typing import NamedTuple

from k8sedu.docker.ports import Published
from k8sedu.swarm.errors import SwarmError

OVERCOMMIT_PERCENT = 5
HEALTH_FACTOR = {"spread": -10, "binpack": 10}
STRATEGIES = ("spread", "binpack", "random")


class Wanted(NamedTuple):
    """The arguments of `docker run`. 0 millicores or bytes mean no request.

    `constraints` apply to the host (`"storage==ssd"`, `"node!=host-1"`), `affinities` to the
    containers and images on it (`"container==redis"`, `"image==nginx"`, or a container's label),
    `whitelist` names hosts (`"node==a|b"`). `needs` are containers that must be on the same host,
    because of `--link`, `--volumes-from` or `--net=container:`. `reschedule` is `"on-node-failure"`
    or empty.
    """

    cpu_millicores: int = 0
    memory_bytes: int = 0
    name: str = ""
    image: str = ""
    ports: tuple[Published, ...] = ()
    constraints: tuple[str, ...] = ()
    affinities: tuple[str, ...] = ()
    whitelist: tuple[str, ...] = ()
    needs: tuple[str, ...] = ()
    labels: Mapping[str, str] = {}
    reschedule: str = ""


class Container(NamedTuple):
    """A container on a host. A stopped container still counts toward the host's used resources."""

    wanted: Wanted
    is_running: bool = True


class Engine(NamedTuple):
    """A Docker host as Swarm sees it: its resources and all its containers, including stopped ones.

    `is_healthy` shows whether the host answers. `health` shows how reliably the host answered
    recently, from 0 to 100.
    """

    name: str
    cpu_millicores: int
    memory_bytes: int
    containers: tuple[Container, ...] = ()
    health: int = 100
    is_healthy: bool = True
    labels: Mapping[str, str] = {}
    images: tuple[str, ...] = ()
    overcommit_percent: int = OVERCOMMIT_PERCENT

    @property
    def total_cpu_millicores(self) -> int:
        """The CPU available to containers. The overcommit adds only whole cores, so small hosts get
        none.
        """
        cores = self.cpu_millicores // 1_000
        extra_cores = cores * self.overcommit_percent // 100
        return self.cpu_millicores + extra_cores * 1_000

    @property
    def total_memory_bytes(self) -> int:
        """The memory available to containers, including the overcommit."""
        return self.memory_bytes + self.memory_bytes * self.overcommit_percent // 100

    @property
    def used_cpu_millicores(self) -> int:
        """The CPU requested by the host's containers, including stopped ones."""
        return sum(container.wanted.cpu_millicores for container in self.containers)

    @property
    def used_memory_bytes(self) -> int:
        """The memory requested by the host's containers, including stopped ones."""
        return sum(container.wanted.memory_bytes for container in self.containers)

    def holds(self, name: str) -> bool:
        """Return whether the host has a container with this name."""
        return any(container.wanted.name == name for container in self.containers)


class Weighed(NamedTuple):
    """A host with its weight."""

    engine: Engine
    weight: int


def weigh(wanted: Wanted, engines: Iterable[Engine], *, health_factor: int) -> list[Weighed]:
    """Return the hosts on which the container fits, each with its weight, in the original order.

    >>> other = Container(Wanted(cpu_millicores=1_000, memory_bytes=2))
    >>> weigh(Wanted(1_000, 2), [Engine("h1", 4_000, 8, (other,))], health_factor=-10)[0].weight
    -900

    The weight is the sum of the CPU and memory scores. The health indicator, multiplied by
    `health_factor`, is added to it.

    Raises:
        SwarmError: the container fits nowhere; the message is Swarm's.
    """
    candidates = []
    for engine in engines:
        if not lacks(wanted, engine):
            cpu, memory = scores(wanted, engine)
            candidates.append(Weighed(engine, cpu + memory + health_factor * engine.health))
    if not candidates:
        raise SwarmError("no resources available to schedule container")
    return candidates


def lacks(wanted: Wanted, engine: Engine) -> str:
    """Return the resource that the host lacks, "memory" or "cpu", or an empty string.

    Swarm truncates a score to a whole percentage before it compares it with 100. So a host may get
    up to one percent more than even the overcommit allows.
    """
    if engine.total_memory_bytes < wanted.memory_bytes:
        return "memory"
    if engine.total_cpu_millicores < wanted.cpu_millicores:
        return "cpu"
    cpu, memory = scores(wanted, engine)
    if memory > 100:
        return "memory"
    return "cpu" if cpu > 100 else ""


def scores(wanted: Wanted, engine: Engine) -> tuple[int, int]:
    """Return how full the host would be, as whole percentages of its CPU and memory. A resource
    that is not requested scores 100.
    """
    cpu = memory = 100
    if wanted.cpu_millicores > 0:
        used_millicores = engine.used_cpu_millicores + wanted.cpu_millicores
        cpu = used_millicores * 100 // engine.total_cpu_millicores
    if wanted.memory_bytes > 0:
        memory = (engine.used_memory_bytes + wanted.memory_bytes) * 100 // engine.total_memory_bytes
    return cpu, memory


def rank(
    wanted: Wanted,
    engines: Iterable[Engine],
    strategy: str = "spread",
    *,
    rng: Random | None = None,
) -> list[Engine]:
    """Return the hosts with enough room for the container, the best first. This function does not
    apply the filters; `filters.select` does both.

    Args:
        wanted: the container.
        engines: the hosts.
        strategy: "spread" (Swarm's default), "binpack" or "random".
        rng: random generator for "random".

    Raises:
        SwarmError: the container fits nowhere, or the strategy is unknown.
    """
    if strategy not in STRATEGIES:
        raise SwarmError(f"unknown strategy {strategy!r}, expected one of {', '.join(STRATEGIES)}")
    candidates = list(engines)
    if strategy == "random":
        return _shuffle_hosts(candidates, rng)
    ranking = weigh(wanted, candidates, health_factor=HEALTH_FACTOR[strategy])
    ranking.sort(
        key=lambda candidate: (candidate.weight, len(candidate.engine.containers)),
        reverse=strategy == "binpack",
    )
    return [candidate.engine for candidate in ranking]


def _shuffle_hosts(candidates: list[Engine], rng: Random | None) -> list[Engine]:
    """Shuffle the hosts as Swarm does (Fisher-Yates from the end), including hosts without enough
    room.
    """
    if rng is None:
        raise SwarmError("the strategy 'random' needs a random generator; pass rng=")
    hosts = list(candidates)
    for last in range(len(hosts) - 1, 0, -1):
        other = rng.randrange(last + 1)
        hosts[last], hosts[other] = hosts[other], hosts[last]
    return hosts


def put(wanted: Wanted, engine: Engine) -> Engine:
    """Return the host with the container and its image added."""
    images = engine.images
    if wanted.image and wanted.image not in images:
        images = (*images, wanted.image)
    return engine._replace(containers=(*engine.containers, Container(wanted)), images=images)


def stop(name: str, engine: Engine) -> Engine:
    """Return the host after a container has stopped. The container stays on it."""
    containers = tuple(
        container._replace(is_running=False) if container.wanted.name == name else container
        for container in engine.containers
    )
    return engine._replace(containers=containers)


def remove(name: str, engine: Engine) -> Engine:
    """Return the host after `docker rm`."""
    return engine._replace(
        containers=tuple(
            container for container in engine.containers if container.wanted.name != name
        )
    )
