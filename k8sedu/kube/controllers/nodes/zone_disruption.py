"""The rate at which lost nodes get the taint that evicts their Pods.

One lost node is probably a broken machine, and its Pods should be replaced elsewhere. If most nodes
are lost, it is more likely that the network or the control plane is broken. In that case the Pods
are still running, and evicting them all would make things much worse. So lost nodes wait in a queue
for their taint, one queue for each zone:

- normally one node every ten seconds;
- if at least 55 % of a zone's nodes are lost, one node every hundred seconds, or none at all in a
  zone of up to 50 nodes;
- if all nodes of a zone are lost, the normal rate, because its Pods can only be replaced in another
  zone;
- if all zones are lost, no Pod is evicted.

Source: kubernetes 1.35, pkg/controller/nodelifecycle (ComputeZoneState, handleDisruption;
scheduler/rate_limited_queue.go).
"""

from collections.abc import Mapping
from typing import Literal, NamedTuple

type ZoneState = Literal["Initial", "Normal", "PartialDisruption", "FullDisruption"]
MAX_IGNORED_LOST_NODES = 2
"""Up to this number of lost nodes in a zone never count as a disruption, even if they are most of
the zone's nodes.
"""


class EvictionRateConfig(NamedTuple):
    """The rates at which nodes are tainted, which are flags of kube-controller-manager."""

    usual_ms: int = 10_000
    """The time between two taints in a zone: `--node-eviction-rate=0.1`."""
    slow_ms: int = 100_000
    """The time between two taints in a large zone with many lost nodes:
    `--secondary-node-eviction-rate=0.01`.
    """
    large: int = 50
    """A zone with more nodes is large: `--large-cluster-size-threshold`."""
    disturbed_percent: int = 55
    """The share of lost nodes that counts as a disruption: `--unhealthy-zone-threshold=0.55`."""


def zone_state(ready: int, lost: int, *, disturbed_percent: int = 55) -> ZoneState:
    """Return the state of a zone from its numbers of ready and lost nodes.

    >>> zone_state(3, 2), zone_state(2, 3), zone_state(1, 2), zone_state(0, 1)
    ('Normal', 'PartialDisruption', 'Normal', 'FullDisruption')
    """
    if not ready and lost:
        return "FullDisruption"
    return (
        "PartialDisruption"
        if lost > MAX_IGNORED_LOST_NODES and 100 * lost >= disturbed_percent * (ready + lost)
        else "Normal"
    )


def every_ms(state: ZoneState, nodes: int, rates: EvictionRateConfig) -> int | None:
    """Return the time between two taints in a zone, or None if no node is tainted.

    >>> (
    ...     [every_ms("PartialDisruption", nodes, EvictionRateConfig()) for nodes in (50, 51)],
    ...     every_ms("FullDisruption", 50, EvictionRateConfig()),
    ... )
    ([None, 100000], 10000)
    """
    if state != "PartialDisruption":
        return rates.usual_ms
    return rates.slow_ms if nodes > rates.large else None


class TaintQueue:
    """The lost nodes of one zone that are waiting for their taint.

    >>> queue = TaintQueue(10_000)
    >>> queue.add("n1")
    >>> queue.add("n2")
    >>> queue.take(now_ms=0), queue.take(now_ms=0), queue.next_ms, queue.take(now_ms=10_000)
    ('n1', None, 10000, 'n2')
    """

    def __init__(self, every_ms: int | None) -> None:
        self.every_ms = every_ms
        """The time between two taints; None while no node may be tainted."""
        self._next_allowed_ms = 0
        self._added: dict[str, None] = {}
        """Nodes that were added and not removed yet, so that none is queued twice."""
        self._waiting: dict[str, None] = {}
        """Those of the added nodes that have not been taken yet, in order."""

    def add(self, name: str) -> None:
        """Add a lost node."""
        if name not in self._added:
            self._added[name] = self._waiting[name] = None

    def remove(self, name: str) -> None:
        """Remove a node, because it is ready again or will be queued again."""
        self._added.pop(name, None)
        self._waiting.pop(name, None)

    def requeue(self, name: str) -> None:
        """Queue a node again after its taint could not be written."""
        self._waiting[name] = None

    def take(self, *, now_ms: int) -> str | None:
        """Return the next node if it may be tainted now, or None."""
        if not self._waiting or not self._may_taint(now_ms):
            return None
        self._next_allowed_ms = now_ms + (self.every_ms or 0)
        name = next(iter(self._waiting))
        del self._waiting[name]
        return name

    @property
    def next_ms(self) -> int | None:
        """Return the time when the next node may be tainted."""
        return self._next_allowed_ms if self._waiting and self.every_ms is not None else None

    def set_pace(self, every_ms: int | None, *, now_ms: int) -> None:
        """Change the rate, and restart the wait for the next node."""
        if every_ms == self.every_ms:
            return
        may_taint = self._may_taint(now_ms)
        self.every_ms = every_ms
        self._next_allowed_ms = now_ms if may_taint else now_ms + (every_ms or 0)

    def _may_taint(self, now_ms: int) -> bool:
        return self.every_ms is not None and now_ms >= self._next_allowed_ms


class Zones:
    """The queues of all zones. Adapting their rates costs O(zones)."""

    def __init__(self, rates: EvictionRateConfig) -> None:
        self.rates = rates
        self.states: dict[str, ZoneState] = {}
        self.queues: dict[str, TaintQueue] = {}

    def ensure_queue(self, zone: str) -> TaintQueue:
        """Return the queue of a zone. Create it if necessary."""
        if zone not in self.states:
            self.states[zone] = "Initial"
            self.queues[zone] = TaintQueue(self.rates.usual_ms)
        return self.queues[zone]

    def adapt(
        self, nodes: Mapping[str, tuple[int, int]], *, now_ms: int
    ) -> Literal["", "stopped", "resumed"]:
        """Set the rate of each zone. `nodes` maps each zone to its numbers of ready and lost nodes.

        Return "stopped" if the last zone has just been lost, which stops all evictions, "resumed"
        if one has just come back after that, and "" otherwise.
        """
        old_states = {zone: self.states.get(zone, "Initial") for zone in nodes}
        self.states = {
            zone: zone_state(*node_counts, disturbed_percent=self.rates.disturbed_percent)
            for zone, node_counts in nodes.items()
        }
        were_all_lost = all(state == "FullDisruption" for state in old_states.values())
        are_all_lost = all(state == "FullDisruption" for state in self.states.values())
        if are_all_lost and were_all_lost:
            return ""
        for zone, state in self.states.items():
            if are_all_lost:
                self.queues[zone].set_pace(None, now_ms=now_ms)
            elif were_all_lost or state != old_states[zone]:
                self.queues[zone].set_pace(
                    every_ms(state, sum(nodes[zone]), self.rates), now_ms=now_ms
                )
        if are_all_lost:
            return "stopped"
        return "resumed" if were_all_lost else ""

    @property
    def next_ms(self) -> int | None:
        """Return the time when the next node in any zone may be tainted."""
        return min(
            (queue.next_ms for queue in self.queues.values() if queue.next_ms is not None),
            default=None,
        )
