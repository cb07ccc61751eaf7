"""Raft's own network faults. Those that all protocols share are in `k8sedu.sim.network_faults`."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from k8sedu.language import Words
from k8sedu.sim import network_faults as shared

if TYPE_CHECKING:
    from k8sedu.raft.sim.world import World


@replace(
    shared.delay_message,
    explanation=Words(
        "**A message to {n} is delayed** by {by_ms:g} ms: Raft must tolerate any order.",
        "**一条发给 {n} 的消息被推迟** {by_ms:g} 毫秒：Raft 必须能容忍任意的到达顺序。",
    ),
).does
def delay_message(world: World, *, message: int, by_us: int) -> None:
    """Delay the message in flight with this number."""
    if message in world.flights:
        world.delay(message, by_us)
        world.record(
            "delay_message", world.flights[message].message.receiver, message=message, by_us=by_us
        )
