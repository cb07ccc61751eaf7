"""Raft's own network faults. Those that all protocols share are in `k8sedu.sim.network_faults`."""

from dataclasses import replace
from typing import TYPE_CHECKING

from k8sedu.language import Words
from k8sedu.sim import network_faults as shared
from k8sedu.sim.outcomes import no_effect
from k8sedu.trace.script import Outcome

if TYPE_CHECKING:
    from k8sedu.raft.sim.world import World


@(
    replace(
        shared.delay_message,
        explanation=Words(
            "**A message to {n} is delayed** by {by_ms:g} ms: Raft must tolerate any order.",
            "**一条发给 {n} 的消息被推迟** {by_ms:g} 毫秒：Raft 必须能容忍任意的到达顺序。",
        ),
    )
    .offer(Words("delay by 20 ms", "推迟 20 ms"), "in flight")
    .does
)
def delay_message(world: World, *, message: int, by_us: int) -> Outcome:
    """Delay the message in flight with this number."""
    if message not in world.flights:
        return no_effect("not_in_flight")
    world.delay(message, by_us)
    receiver = world.flights[message].message.receiver
    world.record("delay_message", receiver, message=message, by_us=by_us)
    return Outcome() if by_us else no_effect("unchanged")
