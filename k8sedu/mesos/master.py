"""The Mesos master: it offers resources, and frameworks choose.

Mesos does not know which machine is good for a task, but the frameworks do. So there are two
levels. The *allocator* decides which framework gets the next offer: the one with the lowest
dominant share. The framework decides what to do with the offer: launch tasks on a part of it and
return the rest. After a refusal, a *filter* prevents the master from offering the same resources to
this framework again for a while; otherwise, the offer and the refusal would repeat forever. An
unanswered offer is *rescinded*; otherwise an inactive framework could block the cluster.

A `Master` has no clock: callers pass `now_ms`.

Source: Hindman et al., "Mesos", NSDI 2011, sections 3.2 to 3.5 and Figure 3; Apache Mesos, the
hierarchical DRF allocator (a filter of 5 s is the default of `refuse_seconds`).
Left out: roles, reservations, inverse offers, and the allocation interval: here, the caller
requests offers.
"""

from collections.abc import Iterable, Iterator
from fractions import Fraction
from typing import NamedTuple

from k8sedu.errors import K8sEduError, choices
from k8sedu.workload.resources import Resources

REFUSE_MS = 5_000
"""Duration of a filter: how long the master waits before it offers refused resources to the same
framework again.
"""


class MesosError(K8sEduError, ValueError):
    """Raised for an answer that does not match its offer, or for an unknown name."""


class Offer(NamedTuple):
    """An offer: the free resources of one agent, which the master offers to one framework."""

    offer_id: int
    framework: str
    agent: str
    resources: Resources
    made_ms: int


class Running(NamedTuple):
    """A task that a framework has launched."""

    task: str
    framework: str
    agent: str
    resources: Resources


class Master:
    """Offers free resources and keeps track of running tasks.

    >>> master = Master({"agent1": Resources.of(cpu="4", memory="4G")})
    >>> master.register("f1"), master.register("f2")
    (None, None)
    >>> offer = master.offers(now_ms=0)[0]
    >>> replies = {
    ...     "t1": Resources.of(cpu="2", memory="1G"),
    ...     "t2": Resources.of(cpu="1", memory="2G"),
    ... }
    >>> _ = master.accept(offer.offer_id, replies, now_ms=0)
    >>> second = master.offers(now_ms=0)[0]
    >>> second.framework, second.resources.named
    ('f2', {'cpu': 1000, 'memory': 1000000000})

    Args:
        agents: name → resources of the agent.
        refuse_ms: how long an agent is not offered again to a framework that refused it.
        offer_timeout_ms: how long to wait for an answer before an offer is rescinded; None waits
            forever.
    """

    def __init__(
        self,
        agents: dict[str, Resources],
        *,
        refuse_ms: int = REFUSE_MS,
        offer_timeout_ms: int | None = None,
    ) -> None:
        self.agents = dict(agents)
        self.refuse_ms = refuse_ms
        self.offer_timeout_ms = offer_timeout_ms
        self.frameworks: dict[str, int] = {}
        """Framework → the number of offers that it has received. If frameworks have equal shares,
        the one with fewer offers gets the next offer.
        """
        self.running: dict[str, Running] = {}
        self.outstanding: dict[int, Offer] = {}
        self.filters: dict[tuple[str, str], int] = {}
        """Framework and agent → the time in ms until which the agent is not offered to it."""
        self._next_id = 1

    def register(self, framework: str) -> None:
        """Register a framework, so that it gets offers."""
        self.frameworks[framework] = 0

    def unregister(self, framework: str) -> list[Running]:
        """Remove a framework with its tasks, offers and filters."""
        self._require_framework(framework)
        ended = [task for task in self.running.values() if task.framework == framework]
        for task in ended:
            del self.running[task.task]
        self.outstanding = {
            number: offer
            for number, offer in self.outstanding.items()
            if offer.framework != framework
        }
        self.filters = {pair: until for pair, until in self.filters.items() if pair[0] != framework}
        del self.frameworks[framework]
        return ended

    # -- the allocator -----------------------------------------------------------------------------

    def offers(self, *, now_ms: int) -> list[Offer]:
        """Offer every agent's free resources to the framework with the lowest dominant share that
        has not refused that agent. O(agents × frameworks).

        Until the framework answers, offered resources count toward its share, so the next agent
        may be offered to another framework.
        """
        new_offers = []
        for agent in self.agents:
            free = self.free(agent)
            if not any(free):
                continue
            framework = self._choose_framework(agent, now_ms)
            if framework is not None:
                offer = Offer(
                    offer_id=self._next_id,
                    framework=framework,
                    agent=agent,
                    resources=free,
                    made_ms=now_ms,
                )
                self._next_id += 1
                self.outstanding[offer.offer_id] = offer
                self.frameworks[framework] += 1
                new_offers.append(offer)
        return new_offers

    def share(self, framework: str) -> Fraction:
        """Return the dominant share of a framework, including its open offers."""
        held = Resources()
        for held_resources in self._list_allocations_of(framework):
            held = held.plus(held_resources)
        return held.dominant_share(self.total)

    def _choose_framework(self, agent: str, now_ms: int) -> str | None:
        """Return the framework with the lowest share among those without a filter on the agent."""
        eligible = [
            name for name in self.frameworks if self.filters.get((name, agent), -1) <= now_ms
        ]
        return min(
            eligible, key=lambda name: (self.share(name), self.frameworks[name]), default=None
        )

    # -- answers to offers -------------------------------------------------------------------------

    def accept(self, offer_id: int, tasks: dict[str, Resources], *, now_ms: int) -> list[Running]:
        """Launch tasks on a part of an offer. The rest of the offer goes back to the master, which
        does not offer it to this framework again for a while.

        Raises:
            MesosError: the offer is no longer open, the tasks need more than it contains, or a task
                is already running. Then no task is launched.
        """
        offer = self._find_open_offer(offer_id)
        needed = Resources()
        for name, request in tasks.items():
            if name in self.running:
                raise MesosError(f"task {name!r} is already running; choose a different name")
            needed = needed.plus(request)
        lacking = needed.lacking(offer.resources)
        if lacking:
            offered = offer.resources.named
            raise MesosError(
                f"the tasks need more {' and '.join(lacking)} than offer {offer_id} of"
                f" {offer.agent} contains: {offered}"
            )
        del self.outstanding[offer_id]
        launched = [
            Running(name, offer.framework, offer.agent, request) for name, request in tasks.items()
        ]
        self.running |= {task.task: task for task in launched}
        if needed != offer.resources:
            self.filters[offer.framework, offer.agent] = now_ms + self.refuse_ms
        return launched

    def decline(self, offer_id: int, *, now_ms: int) -> Offer:
        """Refuse an offer. The agent is not offered to this framework again until the filter
        expires.
        """
        offer = self._find_open_offer(offer_id)
        del self.outstanding[offer_id]
        self.filters[offer.framework, offer.agent] = now_ms + self.refuse_ms
        return offer

    def revive(self, framework: str) -> None:
        """Remove all filters of a framework, so that it gets all offers again."""
        self._require_framework(framework)
        self.filters = {pair: until for pair, until in self.filters.items() if pair[0] != framework}

    def rescind(self, *, now_ms: int) -> list[Offer]:
        """Rescind the offers that were not answered in time."""
        if self.offer_timeout_ms is None:
            return []
        expired = [
            offer
            for offer in self.outstanding.values()
            if now_ms - offer.made_ms >= self.offer_timeout_ms
        ]
        for offer in expired:
            del self.outstanding[offer.offer_id]
        return expired

    # -- ended tasks and lost agents ---------------------------------------------------------------

    def finish(self, task: str) -> Running:
        """Release the resources of a finished task."""
        if task not in self.running:
            raise MesosError(f"task {task!r} is not running, so it cannot end")
        return self.running.pop(task)

    def lose(self, agent: str) -> list[Running]:
        """Remove a lost agent with its tasks and offers. Return the tasks, so that their frameworks
        can react.
        """
        if agent not in self.agents:
            raise MesosError(f"unknown agent {agent!r}, expected one of {', '.join(self.agents)}")
        del self.agents[agent]
        lost = [task for task in self.running.values() if task.agent == agent]
        for task in lost:
            del self.running[task.task]
        self.outstanding = {
            number: offer for number, offer in self.outstanding.items() if offer.agent != agent
        }
        return lost

    # -- bookkeeping -------------------------------------------------------------------------------

    @property
    def total(self) -> Resources:
        """The total resources of all agents."""
        total = Resources()
        for resources in self.agents.values():
            total = total.plus(resources)
        return total

    def free(self, agent: str) -> Resources:
        """Return the resources of an agent that are neither used nor offered."""
        remaining = self.agents[agent]
        for used in self._list_allocations_on(agent):
            remaining = remaining.minus(used)
        return remaining

    def _list_allocations_on(self, agent: str) -> Iterator[Resources]:
        yield from (task.resources for task in self.running.values() if task.agent == agent)
        yield from (offer.resources for offer in self.outstanding.values() if offer.agent == agent)

    def _list_allocations_of(self, framework: str) -> Iterable[Resources]:
        yield from (task.resources for task in self.running.values() if task.framework == framework)
        yield from (
            offer.resources for offer in self.outstanding.values() if offer.framework == framework
        )

    def _find_open_offer(self, offer_id: int) -> Offer:
        if offer_id not in self.outstanding:
            raise MesosError(
                f"offer {offer_id} is not open: it was answered, rescinded, or its agent is gone"
            )
        return self.outstanding[offer_id]

    def _require_framework(self, framework: str) -> None:
        if framework not in self.frameworks:
            raise MesosError(
                f"unknown framework {framework!r}"
                f"{choices(self.frameworks, nothing='no framework is registered')}"
            )

    def check(self) -> None:
        """Assert that the running tasks and open offers fit into each agent. O(tasks + offers)."""
        for agent in self.agents:
            assert min(self.free(agent)) >= 0, agent
        assert all(
            task.agent in self.agents and task.framework in self.frameworks
            for task in self.running.values()
        )
        assert all(
            offer.agent in self.agents and offer.framework in self.frameworks
            for offer in self.outstanding.values()
        )
