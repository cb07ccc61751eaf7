"""A simulated network, which delays, reorders, duplicates or drops messages. A partition stops
them.

`Network` has the settings; `Wire` is such a network in a run, with the links that are currently
cut. A wire does not store messages: it only computes when a message will arrive. The driver keeps
the messages and the clock.

Each message draws the same random numbers whether its link is cut or not. So a partition affects
only the messages that it stops; the delays of all others stay the same.

Left out: bandwidth. Messages do not queue behind each other; a slow link has a longer delay.
"""

import math
from collections.abc import Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import chain
from random import Random
from typing import TYPE_CHECKING, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.limits import check_numbers, shown
from k8sedu.loading.settings_classes import settings_class
from k8sedu.sim.settings import read_value
from k8sedu.trace.scalars import DurationRange, Number

type Link = tuple[str, str]
"""A link, from a sender to a receiver."""
type Sides = tuple[tuple[str, ...], ...]


class NetworkError(K8sEduError, ValueError):
    """Network settings that are not valid."""


class Delivery(NamedTuple):
    """The time at which a message arrives or, if it is lost, at which it disappears in pictures."""

    due_us: int
    lost: bool


@settings_class
@dataclass(frozen=True, slots=True)
class Network:
    """The settings of a network. The delay of each message is drawn uniformly from a range.

    The default is a local network as in the Raft paper, where a broadcast and its responses take
    0.5 to 20 ms.

    Attributes:
        delay_ms: Delay of a message: a number, or a range (minimum, maximum).
        loss: Share of the messages that are lost, from 0 to 1.
        duplication: Share of the messages that arrive twice, from 0 to 1.
        reordering: Whether a message can overtake an earlier one on the same link.
        slow_links: Link (sender, receiver) → its own delay, in place of `delay_ms`.

    >>> Network(delay_ms=(30, 40), loss=0.01).delay_us()
    (30000, 40000)
    >>> Network(loss=2)
    Traceback (most recent call last):
    k8sedu.sim.network.NetworkError: loss is 2, expected a ratio from 0 to 1

    Source: delays fitted to figure 16 of "In Search of an Understandable Consensus Algorithm".
    """

    delay_ms: float | tuple[float, float] = (0.5, 6.0)
    loss: float = 0.0
    duplication: float = 0.0
    reordering: bool = True
    slow_links: Mapping[Link, float | tuple[float, float]] = field(default_factory=dict)

    if TYPE_CHECKING:
        # The constructor accepts more than the fields hold, since `__post_init__` converts values.
        def __init__(
            self,
            delay_ms: DurationRange = ...,
            loss: Number = ...,
            duplication: Number = ...,
            reordering: bool = ...,  # noqa: FBT001  # as the dataclass generates it
            slow_links: Mapping[Link, DurationRange] = ...,
        ) -> None: ...

    def __post_init__(self) -> None:
        for name in ("delay_ms", "loss", "duplication", "reordering"):
            object.__setattr__(self, name, read_value(name, getattr(self, name)))
        object.__setattr__(self, "slow_links", read_value("delay_ms", self.slow_links))
        for name in ("loss", "duplication"):
            if not 0 <= getattr(self, name) <= 1:
                raise NetworkError(
                    f"{name} is {shown(getattr(self, name))}, expected a ratio from 0 to 1"
                )
        for delay_ms in (self.delay_ms, *self.slow_links.values()):
            _range_us(delay_ms)
        check_numbers(delay_ms=self.delay_ms, slow_links=self.slow_links)

    def delay_us(self, link: Link | None = None) -> tuple[int, int]:
        """Return the shortest and the longest delay on this link, or the default delays without a
        link.
        """
        return _range_us(
            self.delay_ms if link is None else self.slow_links.get(link, self.delay_ms)
        )

    def __hash__(self) -> int:
        # The generated hash would fail on `slow_links`, which is a dict.
        return hash(
            (
                self.delay_ms,
                self.loss,
                self.duplication,
                self.reordering,
                frozenset(self.slow_links.items()),
            )
        )


class Wire:
    """A network in a run: it decides what happens to each message, given the links that are cut
    now.

    >>> wire = Wire(Network(delay_ms=2))
    >>> wire.plan("n1", "n2", now_us=1000, random=Random(7))
    (Delivery(due_us=3000, lost=False),)
    >>> wire.cut([("n1", "n2")], cause="partition")
    >>> wire.plan("n1", "n2", now_us=1000, random=Random(7))
    (Delivery(due_us=3000, lost=True),)
    """

    __slots__ = (
        "_cut_links",
        "_cuts",
        "_delay_us",
        "_ends_us",
        "_last_due_us",
        "_slow_delays_us",
        "blocked",
        "network",
        "plain_us",
    )

    def __init__(self, network: Network) -> None:
        self.blocked: tuple[Link, ...] = ()
        """The cut links, sorted. It stays the same object until they change, so frames share it."""
        self._cut_links: frozenset[Link] = frozenset()
        self._cuts: dict[Hashable, frozenset[Link]] = {}
        self._ends_us: dict[Hashable, float] = {}
        self._last_due_us: dict[Link, int] = {}
        self.plain_us: tuple[int, int] | None
        self.configure(network)

    def configure(self, network: Network) -> None:
        """Use these settings for new messages; cut links stay cut, and messages in flight are not
        affected.
        """
        self.network = network
        self._delay_us = network.delay_us()
        self._slow_delays_us = {link: network.delay_us(link) for link in network.slow_links}
        self.plain_us = self._plain_delays()

    def _plain_delays(self) -> tuple[int, int] | None:
        """Return the shortest delay and the number of possible delays if messages are currently
        only delayed; otherwise, return None.
        """
        if self.network.loss or self.network.duplication or not self.network.reordering:
            return None
        if self._slow_delays_us or self._cut_links:
            return None
        low_us, high_us = self._delay_us
        return low_us, high_us - low_us + 1

    def plan(self, sender: str, receiver: str, now_us: int, random: Random) -> tuple[Delivery, ...]:
        """Decide when a message sent now arrives: one delivery, or two if the network duplicates
        it.
        """
        # The common case. It draws the same random number as `_draw_delivery` would.
        if self.plain_us is not None:
            low_us, span_us = self.plain_us
            return (Delivery(now_us + low_us + int(random.random() * span_us), lost=False),)
        link = (sender, receiver)
        first = self._draw_delivery(link, now_us, random)
        if self.network.duplication and random.random() < self.network.duplication:
            return first, self._draw_delivery(link, now_us, random)
        return (first,)

    def is_blocked(self, sender: str, receiver: str) -> bool:
        """Return whether this link is currently cut; drivers check this when a message arrives."""
        return (sender, receiver) in self._cut_links

    def cut(self, links: Iterable[Link], *, cause: Hashable, until_us: float = math.inf) -> None:
        """Cut these links. Cuts add up: a link can be cut for several causes at once.

        `until_us` is the time at which the caller is going to mend this cut.
        """
        self._cuts[cause] = frozenset(links)
        self._ends_us[cause] = until_us
        self._update_cut_links()

    def stays_cut(self, links: Iterable[Link], until_us: float) -> bool:
        """Return whether one earlier cut has all these links, and lasts until a time."""
        cuts = (cut for cause, cut in self._cuts.items() if self._ends_us[cause] >= until_us)
        return any(map(frozenset(links).issubset, cuts))

    def mend(self, cause: Hashable) -> None:
        """Restore the links that were cut for this cause. Links that are also cut for a different
        cause stay cut.
        """
        self._cuts.pop(cause, None)
        self._update_cut_links()

    def reconnect(self, node: str, *, peers: Sequence[str]) -> bool:
        """Put a node on the largest side of its peers, and return whether that changes any cut.

        A peer that was isolated stays alone. Of two equal sides, the node takes the one from which
        fewer cuts separate it.
        """
        old_cuts = dict(self._cuts)

        def rank(peer: str) -> tuple[int, int]:
            unreachable_count = sum(self.is_blocked(peer, to) for to in peers)
            return unreachable_count, sum((node, peer) in links for links in old_cuts.values())

        ranked_peers = sorted(peers, key=rank)
        for cause, links in old_cuts.items():
            connected_peers = (
                peer
                for peer in ranked_peers
                if any((peer, to) not in links for to in (node, *peers) if to != peer)
            )
            neighbor = next(chain(connected_peers, ranked_peers), node)
            cut_links = {link for link in links if node not in link}
            # A link that is blocked in only one direction does not separate two sides.
            unreachable = [
                to for sender, to in cut_links if sender == neighbor and (to, neighbor) in cut_links
            ]
            cut_links.update(link for to in unreachable for link in ((node, to), (to, node)))
            self._cuts[cause] = frozenset(cut_links)
        self._update_cut_links()
        return self._cuts != old_cuts

    def heal(self) -> None:
        """Restore all links, whatever the cause of the cut."""
        self._cuts.clear()
        self._update_cut_links()

    def _update_cut_links(self) -> None:
        self._cut_links = frozenset().union(*self._cuts.values())
        self.blocked = tuple(sorted(self._cut_links))
        self.plain_us = self._plain_delays()

    def _draw_delivery(self, link: Link, now_us: int, random: Random) -> Delivery:
        low_us, high_us = self._slow_delays_us.get(link, self._delay_us)
        due_us = now_us + low_us + int(random.random() * (high_us - low_us + 1))
        lost = self.network.loss > 0 and random.random() < self.network.loss
        if not self.network.reordering and not lost:
            # As in a TCP connection, a fast message waits for the slower ones before it.
            due_us = max(due_us, self._last_due_us.get(link, 0))
            self._last_due_us[link] = due_us
        # A cut is checked only after the draws, so it does not change the delays of other messages.
        return Delivery(due_us, lost or link in self._cut_links)


def links_between(groups: Sequence[Sequence[str]], *, nodes: Sequence[str]) -> tuple[Link, ...]:
    """Return the links that a partition into these groups cuts, in both directions; nodes without a
    group form a group of their own.

    >>> links_between([["n1"]], nodes=["n1", "n2", "n3"])
    (('n1', 'n2'), ('n1', 'n3'), ('n2', 'n1'), ('n3', 'n1'))
    """
    side = {name: number for number, group in enumerate(groups) for name in group}
    default_side = len(groups)
    return tuple(
        (a, b)
        for a in nodes
        for b in nodes
        if side.get(a, default_side) != side.get(b, default_side)
    )


def find_sides(nodes: tuple[str, ...], cut: frozenset[Link]) -> Sides:
    """Return the groups of nodes that reach each other in at least one direction, directly or
    through others, in the order of `nodes`.

    >>> find_sides(
    ...     ("n1", "n2", "n3"), frozenset({("n1", "n2"), ("n2", "n1"), ("n1", "n3"), ("n3", "n1")})
    ... )
    (('n1',), ('n2', 'n3'))
    """
    unassigned = list(nodes)
    sides = []
    while unassigned:
        # Breadth-first search, in which `side` is also the queue.
        side = [unassigned.pop(0)]
        explored_count = 0
        while explored_count < len(side):
            node = side[explored_count]
            side += [
                name for name in unassigned if (node, name) not in cut or (name, node) not in cut
            ]
            unassigned = [name for name in unassigned if name not in side]
            explored_count += 1
        sides.append(tuple(sorted(side, key=nodes.index)))
    return tuple(sides)


def _range_us(delay_ms: float | tuple[float, float]) -> tuple[int, int]:
    low_ms, high_ms = delay_ms if isinstance(delay_ms, tuple | list) else (delay_ms, delay_ms)
    if not (0 <= low_ms <= high_ms and high_ms * 1000 < math.inf):
        raise NetworkError(
            f"the delay is {delay_ms!r} ms, expected a number of 0 or more, or (shortest, longest)"
        )
    return round(low_ms * 1000), round(high_ms * 1000)
