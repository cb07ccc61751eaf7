from collections import defaultdict, deque
from dataclasses import dataclass
from enum import Enum
from itertools import pairwise
from typing import Any

import pytest

from k8sedu.protocol import (
    BrokenError,
    Calm,
    CodeError,
    Crash,
    Deliver,
    Node,
    Run,
    System,
    Timeout,
    explore,
    replay,
    search,
)


class _Writer(Node):
    durable = ("log",)

    def __init__(self) -> None:
        self.log: list[int] = []
        self.ticks = 0

    def start(self) -> None:
        self.set_timer("tick", 10, 20)

    def on_tick(self) -> None:
        self.ticks += 1
        self.log.append(self.ticks)
        print("tick", self.ticks)  # noqa: T201 (a student prints)
        self.send({"reader"}, "log", self.log)
        self.start()


class _Reader(Node):
    def __init__(self) -> None:
        self.seen: list[list[int]] = []

    def on_log(self, sender: str, log: list[int]) -> None:
        self.seen.append(log)


TICK = Timeout("writer", "tick")


def pair(**settings: Any) -> System:
    return System({"writer": _Writer(), "reader": _Reader()}, **settings)


def test_a_message_is_a_copy_that_may_arrive_late_and_twice() -> None:
    """The receiver sees the values as they were when the message was sent."""
    run = replay(pair(), [TICK, TICK])
    first, second = run.in_flight
    for message in (second, first, first):
        run.play(Deliver(message))
    assert run.nodes["reader"].seen == [[1, 2], [1], [1]]
    assert not run.in_flight


def test_a_crash_keeps_only_durable_variables() -> None:
    """The node starts again, and its earlier messages are still in flight."""
    run = replay(pair(), [TICK, Crash("writer")])
    assert vars(run.nodes["writer"]) == {"log": [1], "ticks": 0}
    assert run.timers["writer"] == {"tick": (10, 20)}
    assert len(run.in_flight) == 1


def test_a_copy_has_its_own_future() -> None:
    """Neither the original run nor the system changes."""
    run = replay(pair(), [TICK])
    other = run.copy()
    other.play(TICK)
    assert (run.nodes["writer"].log, len(run.events), len(run.sent)) == ([1], 1, 1)
    assert other.nodes["writer"].log == [1, 2]
    assert run.system.node("writer").log == []


def test_an_impossible_event_is_refused_and_a_replay_skips_it() -> None:
    """A replay takes a similar message for one that was not sent."""
    run = replay(pair(), [TICK, TICK])
    with pytest.raises(CodeError, match="not possible now"):
        run.play(Timeout("reader", "tick"))
    run.play(Deliver(list(run.in_flight)[1]))
    shorter = replay(run.system, [Timeout("reader", "tick"), run.events[0], run.events[2]])
    assert (len(shorter.events), shorter.nodes["reader"].seen) == (2, [[1]])


def test_a_step_records_what_its_handler_did(capsys: pytest.CaptureFixture[str]) -> None:
    """Later steps do not change the record, and prints go to the step."""
    step = replay(pair(), [TICK, TICK], record=True).steps[2]
    assert step.caption.en == "writer's tick timer fires"
    assert (step.variables, step.printed) == ({"log": [1], "ticks": 1}, "tick 1\n")
    assert [(message.to, values) for message, values in step.sent] == [("reader", ([1],))]
    assert step.timer_changes == (("tick", (10, 20)),)
    assert capsys.readouterr().out == ""


def test_the_step_that_violates_an_invariant_is_recorded() -> None:
    """A rule may also return False, and its name stands in for a missing docstring."""

    def short_log(world: Any) -> bool:
        return len(world.nodes["writer"].log) < 2

    run = Run(pair(always=[short_log]), record=True)
    run.start()
    run.play(TICK)
    with pytest.raises(BrokenError, match=r'^The invariant "short_log" is violated\.$'):
        run.play(TICK)
    assert [step.violation for step in run.steps[-2:]] == [None, run.violation]


def test_timers_keep_time_in_a_calm_phase() -> None:
    """The phase ends one second after the condition has come true."""
    system = pair(eventually=[lambda world: len(world.nodes["reader"].seen) >= 3])
    run = replay(system, [Calm()], record=True)
    ticks = [step.time_ms for step in run.steps if step.kind == "timer"]
    assert run.violation is None
    assert all(10 <= after - before <= 20 for before, after in pairwise(ticks))
    assert 1_000 <= run.steps[-1].time_ms - (ticks[2] + 5) <= 1_020
    assert replay(system, [Calm(down=("reader",))]).violation.kind == "progress"


@pytest.mark.parametrize("reliable", [False, True])
def test_only_a_reliable_network_delivers_old_messages_when_calm(reliable: bool) -> None:
    """The writer is down, so it cannot send its log again."""
    system = pair(eventually=[lambda world: bool(world.nodes["reader"].seen)], reliable=reliable)
    assert (replay(system, [TICK, Calm(down=("writer",))]).violation is None) == reliable


def test_slow_timers_get_more_time() -> None:
    """A protocol with timeouts of a minute is not accused after 20 seconds."""

    class Slow(_Writer):
        def start(self) -> None:
            self.set_timer("tick", 60_000)

    nodes = {"writer": Slow(), "reader": _Reader()}
    system = System(nodes, eventually=[lambda world: world.nodes["writer"].ticks >= 5])
    assert replay(system, [Calm()]).violation is None


def test_variables_may_be_objects_of_classes_that_cannot_be_imported() -> None:
    """Equal objects make equal states, so the exhaustive search ends."""

    class Color(Enum):
        RED = 0
        BLUE = 1

    @dataclass(slots=True)
    class Entry:
        color: Color

    class Painter(Node):
        def __init__(self) -> None:
            self.entries = deque([Entry(Color.RED)], maxlen=1)
            self.counts = defaultdict(lambda: 0)

        def start(self) -> None:
            self.send(self.name, "paint", self.entries[0])

        def on_paint(self, sender: str, entry: Entry) -> None:
            self.entries.append(Entry(Color.BLUE if entry.color is Color.RED else Color.RED))
            self.start()

    system = System({"a": Painter()})
    assert explore(system).states == 2
    assert search(system, steps=200).ok
