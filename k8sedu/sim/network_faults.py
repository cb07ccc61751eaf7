"""Faults of the network: messages that are lost, delayed or duplicated, and links that are cut.

They work in every simulation that offers what `World` lists, such as those of Raft and of
`k8sedu.protocol`.
"""

import math
from collections.abc import Callable, Mapping, Sized
from dataclasses import replace
from itertools import chain
from typing import Any, Protocol

from k8sedu.language import Words, join_with_and, join_with_commas, say
from k8sedu.sim.grammar import UNTIL, Part
from k8sedu.sim.kinds import Kind
from k8sedu.sim.network import Link, Network, Sides, Wire, find_sides, links_between
from k8sedu.sim.outcomes import no_effect, waiting
from k8sedu.sim.script_runner import RunningLine, ScriptRunner
from k8sedu.trace import Step
from k8sedu.trace.script import Outcome

MESSAGE = Part("message", "number")
RATIO = Part("ratio", "ratio")
SPLIT = Words("partition", "网络分区")
CHANGE = Words("network changes", "网络变化")
SETTINGS = {
    "loss": (Words("{p:g}% message loss", "丢包 {p:g}%"), Words("loss ends", "不再丢包")),
    "duplication": (
        Words("{p:g}% duplication", "{p:g}% 的消息重复"),
        Words("duplication ends", "消息不再重复"),
    ),
    "reordering": (
        Words("reordering begins", "消息开始乱序"),
        Words("reordering ends", "消息不再乱序"),
    ),
}
"""Setting of the network → its label when it is turned on, and when it is turned off."""
type Drops = dict[tuple[str, str, str], list[RunningLine]]
"""The kind, sender and receiver of a message → the lines that wait to drop one such message."""


class World(Protocol):
    """The parts of a simulation that these faults use."""

    wire: Wire
    network_overrides: dict[int, dict[str, Any]]
    drop_next: Drops
    script: ScriptRunner

    @property
    def network(self) -> Network:
        """The settings with which the run began."""

    @property
    def now_us(self) -> int:
        """The simulated time."""

    @property
    def recorder(self) -> Sized:
        """The steps so far."""

    @property
    def servers(self) -> Mapping[str, Any]:
        """The nodes that a partition separates even if it does not name them."""

    @property
    def flights(self) -> Mapping[int, Any]:
        """The messages in flight, by number."""

    def after(self, delay_us: int, action: Callable[[Any], object], /) -> None:
        """Schedule a call."""

    def record(self, kind: str, actor: str, **detail: Any) -> None:
        """Record a step."""

    def redraw(self) -> None:
        """Note that the cut links have changed."""

    def forget(self, number: int, /) -> None:
        """Remove a message in flight."""

    def lose(self, flight: Any, why: str, /, *, kind: str) -> None:
        """Record that a message is lost."""


def name_network_fault(step: Step) -> Words | None:
    """Return a label with the link, the sides or the ratio of a fault; None for any other step.

    Several faults share one kind of step, so the caption of that kind cannot tell them apart.
    """
    detail = step.detail
    if step.kind == "network":
        labels = []
        for setting, (turned_on, turned_off) in SETTINGS.items():
            if setting in detail:
                value = detail[setting]
                labels.append(say(*turned_on, p=100 * value) if value else turned_off)
        return join_with_commas(labels) if labels else None
    if step.kind == "heal" and "reconnected" in detail:
        return say("link to {reconnected} restored", "{reconnected} 恢复连接", **detail)
    if step.kind == "heal" and step.frame is not None and step.frame.get("blocked"):
        return Words("some links restored", "部分链路恢复")
    if step.kind == "partition" and "sender" in detail:
        return say("{sender} → {receiver} blocked", "{sender} → {receiver} 断开", **detail)
    if step.kind == "partition" and "groups" in detail:
        if len(detail["groups"]) == 1:
            names = detail["groups"][0]
            verb = "is" if len(names) == 1 else "are"
            return say("{n} {verb} cut off", "{n} 被隔离", n=join_with_and(names), verb=verb)
        return say("partition of {sides}", "网络分区 {sides}", sides=name_sides(step))
    return None


def list_sides(partition: Step) -> Sides:
    """Return the sides of the network after a partition, beginning with those that it names.

    Cuts add up, so the sides come from the links. Without a frame, only the named groups are known.
    """
    groups: Sides = partition.detail.get("groups", ())
    frame = partition.frame
    if frame is None or "blocked" not in frame:
        return groups
    names = list(dict.fromkeys(chain(*groups, frame["nodes"])))
    cut = frozenset(frame["blocked"])
    servers = tuple(name for name in names if name in frame["nodes"])
    sides = [list(side) for side in find_sides(servers, cut)]
    # A client may reach several sides, but it does not connect them.
    for client in (name for name in names if name not in servers):
        if own_side := next((side for side in sides if (client, side[0]) not in cut), None):
            own_side.append(client)
        else:
            sides.append([client])
    ordered = (tuple(sorted(side, key=names.index)) for side in sides)
    return tuple(sorted(ordered, key=lambda side: names.index(side[0])))


def name_sides(partition: Step) -> str:
    """Return the sides on which the names in a partition's line end up, as in `n1 | n2 n3`."""
    names = set(chain(*partition.detail["groups"]))
    return " | ".join(" ".join(side) for side in list_sides(partition) if names.intersection(side))


def schedule_end(world: World, until_us: int | None, undo: Callable[[], object]) -> None:
    """Schedule the end of a fault; without `until_us`, the fault does not end by itself."""
    if until_us is not None:
        line = world.script.line
        world.after(until_us - world.now_us, lambda _: line.end(undo))


@(
    Kind(
        "partition",
        (Part("groups", "groups"), UNTIL),
        SPLIT,
        icon="wall",
        acts_on=("server", "client"),
    )
    .offer(Words("isolate from all others", "与其他服务器隔离"), "connected")
    .does
)
def partition(
    world: World, *, groups: tuple[tuple[str, ...], ...], until_us: int | None = None
) -> Outcome:
    """Split the network into groups that cannot reach each other; the remaining nodes form a group
    of their own. Earlier cuts stay in place.
    """
    # A client is cut off only if a group names it.
    nodes = dict.fromkeys((*world.servers, *(name for group in groups for name in group)))
    return _cut_links(world, links_between(groups, nodes=tuple(nodes)), until_us, groups=groups)


@Kind(
    "block",
    (Part("sender", "node"), Part("receiver", "node", "to"), UNTIL),
    SPLIT,
    icon="wall",
    step="partition",
    acts_on=("server", "client"),
).does
def block(world: World, *, sender: str, receiver: str, until_us: int | None = None) -> Outcome:
    """Cut one direction of a link; the other direction still works."""
    return _cut_links(world, ((sender, receiver),), until_us, sender=sender, receiver=receiver)


def _cut_links(
    world: World, links: tuple[Link, ...], until_us: int | None, **detail: Any
) -> Outcome:
    # The index of its step identifies this cut, so that its end leaves overlapping cuts in place.
    cause = len(world.recorder)
    is_new = not world.wire.stays_cut(links, until_us or math.inf)
    if is_new:
        world.wire.cut(links, cause=cause, until_us=until_us or math.inf)
    world.redraw()
    world.record("partition", "", **detail)
    schedule_end(world, until_us, lambda: _restore_links(world, cause))
    if not links:
        return no_effect("no_links")
    return Outcome() if is_new else no_effect("already_cut")


def _restore_links(world: World, cause: int) -> Outcome:
    old_links = world.wire.blocked
    world.wire.mend(cause)
    world.redraw()
    world.record("heal", "")
    return no_effect("unchanged") if world.wire.blocked == old_links else Outcome()


@Kind("heal", (), Words("network restored", "网络恢复"), icon="heal", acts_on=("network",)).does
def heal(world: World) -> Outcome:
    """Restore all links, whatever cut them."""
    outcome = Outcome() if world.wire.blocked else no_effect("not_cut")
    world.wire.heal()
    world.redraw()
    world.record("heal", "")
    return outcome


@Kind("loss", (RATIO, UNTIL), CHANGE, step="network", acts_on=("network",)).does
def loss(world: World, *, ratio: float, until_us: int | None = None) -> Outcome:
    """Lose this share of all messages from now on."""
    return _override_settings(world, until_us, loss=ratio)


@Kind("duplication", (RATIO, UNTIL), CHANGE, step="network", acts_on=("network",)).does
def duplication(world: World, *, ratio: float, until_us: int | None = None) -> Outcome:
    """Deliver this share of all messages twice from now on."""
    return _override_settings(world, until_us, duplication=ratio)


@Kind("reordering", (Part("on", "switch"),), CHANGE, step="network", acts_on=("network",)).does
def reordering(world: World, *, on: bool) -> Outcome:
    """Allow or forbid messages on the same link to overtake each other."""
    return _override_settings(world, None, reordering=on)


def _override_settings(world: World, until_us: int | None, **changes: Any) -> Outcome:
    cause = len(world.recorder)
    world.network_overrides[cause] = changes
    outcome = _apply_overrides(world, changes)
    schedule_end(
        world, until_us, lambda: _apply_overrides(world, world.network_overrides.pop(cause))
    )
    return Outcome() if outcome.reason and world.script.outlasts_earlier_line() else outcome


def _apply_overrides(world: World, changed: dict[str, Any]) -> Outcome:
    """Set the network to its initial settings plus all changes that are still active, oldest
    first.
    """
    overrides = {
        name: value
        for changes in world.network_overrides.values()
        for name, value in changes.items()
    }
    network = replace(world.network, **overrides)
    outcome = no_effect("unchanged") if network == world.wire.network else Outcome()
    world.wire.configure(network)
    world.record("network", "", **{name: getattr(network, name) for name in changed})
    return outcome


@(
    Kind(
        "drop",
        (MESSAGE,),
        Words("a message is dropped", "丢弃一条消息"),
        step="message_dropped",
        acts_on=("message",),
    )
    .offer(Words("drop", "丢弃（drop）"), "in flight")
    .does
)
def drop(world: World, *, message: int) -> Outcome:
    """Lose the message in flight with this number."""
    flight = world.flights.get(message)
    if flight is None:
        return no_effect("not_in_flight")
    world.forget(message)
    world.lose(flight, "dropped on purpose", kind="message_dropped")
    return Outcome()


@Kind(
    "drop_next",
    (Part("message_kind", "name"), Part("sender", "node", "from"), Part("receiver", "node", "to")),
    acts_on=("message",),
).does
def drop_next(world: World, *, message_kind: str, sender: str, receiver: str) -> Outcome:
    """Lose the next message of this kind on this link."""
    world.drop_next.setdefault((message_kind, sender, receiver), []).append(world.script.line)
    return waiting("no_message_yet")


delay_message = Kind(
    "delay_message",
    (MESSAGE, Part("by_us", "time", "by")),
    Words("a message is delayed", "推迟一条消息"),
    acts_on=("message",),
)
"""Each system defines the effect, and the step that records it."""
