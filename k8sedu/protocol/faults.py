"""The faults of a timed run of any protocol. They have the same lines as those of Raft.

Raft has one timer, and a protocol may have several. So a fault about a timer can name it, as in
`at 0 timeout n1 timer election`. Without a name, it means the node's timer that is due first.

>>> FAULTS.read("timeout n1 timer election", 0).arguments
Frozen(node='n1', timer='election')

Left out: faults that need to know the protocol, such as a snapshot or a request. A client is a node
like any other. Disk faults, because a handler writes its durable variables in no time.
"""

from typing import TYPE_CHECKING

from k8sedu.language import Words
from k8sedu.sim import network_faults
from k8sedu.sim import shared_faults as shared
from k8sedu.sim.grammar import NODE, UNTIL, Part
from k8sedu.sim.kinds import Kind, Kinds
from k8sedu.sim.outcomes import no_effect
from k8sedu.sim.vocabulary import register
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.protocol.sim.world import World

TIMER = Part("timer", "text", "timer", optional=True)


@shared.crash.on("node").does
def crash(world: World, *, node: str) -> Outcome:
    """Crash a node: it keeps only its durable variables, and messages to it are lost."""
    if world.status(node) == "down":
        return no_effect("already_down")
    world.crash(node)
    return Outcome()


@shared.restart.on("node").does
def restart(world: World, *, node: str) -> Outcome:
    """Restart a crashed node."""
    if world.status(node) != "down":
        return shared.blame_status(world.status(node))
    world.restart(node)
    return Outcome()


@shared.pause.on("node").does
def pause(world: World, *, node: str, until_us: int | None = None) -> Outcome:
    """Pause a node: it keeps its memory, and its messages and timers wait."""
    if world.status(node) != "up":
        return shared.blame_status(world.status(node), wanted="paused")
    waiting = world.pause(node)

    def end() -> None:
        if world.waiting.get(node) is waiting:  # not a later pause
            world.resume(node)

    network_faults.schedule_end(world, until_us, end)
    return Outcome()


@shared.resume.on("node").does
def resume(world: World, *, node: str) -> Outcome:
    """Resume a paused node."""
    if world.status(node) != "paused":
        return shared.blame_status(world.status(node))
    world.resume(node)
    return Outcome()


@network_faults.delay_message.does
def delay_message(world: World, *, message: int, by_us: int) -> Outcome:
    """Delay the message in flight with this number."""
    if message not in world.flights:
        return no_effect("not_in_flight")
    world.delay(message, by_us)
    world.record("delay_message", world.flights[message].message.to, message=message, by_us=by_us)
    return Outcome()


@Kind("timeout", (NODE, TIMER), step="timer", acts_on=("node",)).does
def timeout(world: World, *, node: str, timer: str | None = None) -> Outcome:
    """Fire a running timer of the node now."""
    if name := world.running_timer(node, timer):
        world.fire(node, name)
    return Outcome() if name else no_effect("no_timer")


@Kind(
    "set_timer",
    (NODE, Part("in_us", "time", "in"), TIMER),
    Words("{n}’s {timer} timer is set by hand", "手动设置 {n} 的 {timer} 计时器"),
    acts_on=("node",),
).does
def set_timer(world: World, *, node: str, in_us: int, timer: str | None = None) -> Outcome:
    """Let a running timer of the node fire after this time."""
    if name := world.running_timer(node, timer):
        world.schedule_timer(node, name, in_us)
        world.record("set_timer", node, timer=name, in_us=in_us)
    return Outcome() if name else no_effect("no_timer")


@Kind(
    "set_timeout",
    (NODE, Part("min_us", "time", "from"), Part("max_us", "time", "to"), TIMER),
    Words("{n}’s {timer} timeout is changed", "修改 {n} 的 {timer} 超时时间"),
    acts_on=("node",),
).does
def set_timeout(
    world: World, *, node: str, min_us: int, max_us: int, timer: str | None = None
) -> Outcome:
    """Give a timer of the node this range from now on, whatever its code asks for."""
    name = timer or world.running_timer(node, None)
    if name:
        world.ranges[node, name] = min_us, max_us
        if world.running_timer(node, name):
            world.schedule_timer(node, name, world.draw(node, min_us, max_us))
        world.record("set_timeout", node, timer=name, min_us=min_us, max_us=max_us)
    return Outcome() if name else no_effect("no_timer")


@Kind("align_timers", step="set_timer", acts_on=("group",)).does
def align_timers(world: World) -> Outcome:
    """Let all random timers fire after their shortest time, so that equal ones fire together."""
    timers = world.random_timers()
    for node, name, low_us, _ in timers:
        set_timer.do(world, node=node, in_us=low_us, timer=name)
    return Outcome() if timers else no_effect("no_timer")


@Kind("spread_timers", step="set_timer", acts_on=("group",)).does
def spread_timers(world: World) -> Outcome:
    """Spread all random timers evenly over their range."""
    timers = world.random_timers()
    for place, (node, name, low_us, high_us) in enumerate(timers):
        in_us = low_us + (high_us - low_us) * place // max(len(timers) - 1, 1)
        set_timer.do(world, node=node, in_us=in_us, timer=name)
    return Outcome() if timers else no_effect("no_timer")


@Kind(
    "clock_drift",
    (NODE, Part("ppm", "ppm"), UNTIL),
    Words("{n}’s clock drifts by {ppm} ppm", "{n} 的时钟漂移 {ppm} ppm"),
    opposite="clock_drift {node} 0",
    acts_on=("node",),
).does
def clock_drift(world: World, *, node: str, ppm: int) -> None:
    """Speed up the node's clock by this many microseconds per second, or slow it down."""
    world.drift(node, ppm)
    world.record("clock_drift", node, ppm=ppm)


PHRASES = {"delay NUMBER by MS [ms]": "delay_message NUMBER by MS"}
REASONS = {"no_timer": Words("no such timer is running", "没有这样的计时器在运行")}
FAULTS = Kinds.of(network_faults, __name__, phrases=PHRASES, reasons=REASONS)

register("protocol", FAULTS)
