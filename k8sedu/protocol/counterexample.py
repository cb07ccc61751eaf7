"""What a search returns: a result, which may contain a counterexample.

Printing a counterexample lists its events. A notebook shows its animation.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import pairwise
from typing import Any

from k8sedu.language import Words, say
from k8sedu.protocol.errors import Violation
from k8sedu.protocol.events import Calm, Event
from k8sedu.protocol.guard import Guard, run_guarded
from k8sedu.protocol.run import Run, replay
from k8sedu.protocol.steps import Step
from k8sedu.protocol.system import System
from k8sedu.text.control_characters import escape_controls

PRINTED_LINES = 5

_PRINTED = Words("printed: ", "输出：")
_TIMES = Words(" {} times", " {} 次")
_UNKIND = Words(
    "(the random timeouts are unkind: the same node always times out first)",
    "（随机超时很不走运：总是同一个节点最先超时）",
)
_NO_INVARIANT = Words(
    "The system has no invariant, so the search only looked for handlers that fail; pass"
    " `always=[…]` to `System`.",
    "系统没有不变式，所以搜索只检查了处理函数是否出错；请给 `System` 传入 `always=[…]`。",
)
_NO_EVENT = Words(
    "No event changes the system, so only its initial state was checked; a node must send a message"
    " or set a timer in `start`.",
    "没有任何事件会改变系统，所以只检查了初始状态；需要有节点在 `start` 中发送消息或设置计时器。",
)


@dataclass(frozen=True, repr=False)
class Counterexample:
    """A run that violates a rule."""

    system: System
    events: tuple[Event, ...]
    violation: Violation
    steps: int = 0
    """The calls of handlers that the search needed to find the run."""

    @property
    def sentence(self) -> Words:
        """One sentence on what broke."""
        return self.violation.sentence

    @property
    def calm(self) -> Calm | None:
        """The calm phase with which the run ends, if any."""
        last = self.events[-1] if self.events else None
        return last if isinstance(last, Calm) else None

    @property
    def is_unkind(self) -> bool:
        """Whether the run ends with a calm phase in which the same node always times out first."""
        return self.calm is not None and self.calm.seed % 2 == 1

    def replay(self) -> Run:
        """Play the events again, and return the run with its recorded `steps`."""
        return self._replay_events(self.events)

    def play(self, **options: Any) -> Any:
        """Return the animation of the run; the options are those of `k8sedu.protocol.play`."""
        from k8sedu import protocol

        return protocol.play(self, **options)

    def __repr__(self) -> str:
        return "\n".join(map(escape_controls, [*self._format_lines(), self.sentence.in_()]))

    def _ipython_display_(self) -> None:
        self.play()._ipython_display_()

    def _replay_events(self, events: tuple[Event, ...]) -> Run:
        return run_guarded(
            lambda guard: replay(self.system, events, record=True, guard=guard),
            guard_for(self.violation),
        )

    def _format_lines(self) -> Iterator[str]:
        # A calm phase at the end gets one line: recording its thousands of steps would be slow.
        calm = self.calm
        steps = self._replay_events(self.events[:-1] if calm else self.events).steps
        if calm:
            steps.append(Step("calm", down=calm.down))
        number = 0
        for step, repeats in _merge_ticks(steps):
            if step.kind == "start" and step.printed:
                yield from _format_step("   ", step)
            elif step.kind == "calm" or (step.kind != "start" and step.time_ms is None):
                number += 1
                yield from _format_step(f"{number:2}.", step, repeats)
        if self.is_unkind:
            yield f"    {_UNKIND.in_()}"


def guard_for(violation: Violation) -> Guard:
    """Return a guard for repeating a run. It counts lines only if a handler will not return."""
    return Guard(count_from=0) if violation.kind == "endless" else Guard()


def _merge_ticks(steps: list[Step]) -> Iterator[tuple[Step, int]]:
    """Yield each step and how often it happens. A timer that fires silently joins its next tick."""
    repeats = 1
    for step, following in pairwise([*steps, Step("calm")]):
        is_same = step.timer and (step.node, step.timer) == (following.node, following.timer)
        if is_same and not (step.sent or step.calls or step.printed):
            repeats += 1
        else:
            yield step, repeats
            repeats = 1


def _format_step(prefix: str, step: Step, repeats: int = 1) -> Iterator[str]:
    count = _TIMES.in_().format(repeats) if repeats > 1 else ""
    yield f"{prefix} {step.caption.in_()}{count}"
    for line in step.printed.splitlines()[:PRINTED_LINES]:
        yield f"      {_PRINTED.in_()}{line}"


@dataclass(frozen=True, repr=False)
class Result:
    """The outcome of a search."""

    system: System
    counterexample: Counterexample | None
    steps: int = 0
    """The calls of handlers that a random search made."""
    states: int = 0
    """The distinct states that an exhaustive search reached."""
    is_complete: bool = False
    """Whether those are all reachable states. Only then is the absence of a counterexample a proof.
    """
    unchecked: tuple[Words, ...] = ()
    """Each rule or fault that the search has left out, and how to include it."""

    @property
    def ok(self) -> bool:
        """Whether the search found no violation."""
        return self.counterexample is None

    @property
    def sentence(self) -> Words:
        """One sentence on what broke, or on how much was searched."""
        if self.counterexample is not None:
            return self.counterexample.sentence
        if not self.system.always and (self.states or not self.system.eventually):
            return _NO_INVARIANT
        if self.is_complete and self.states == 1:
            return _NO_EVENT
        if self.is_complete:
            return say(
                "The invariants hold in every reachable state ({count:,} states).",
                "不变式在所有可达状态（共 {count:,} 个）中都成立。",
                count=self.states,
            )
        if self.states:
            return say(
                "The invariants hold in the first {count:,} states, but there are more.",
                "不变式在前 {count:,} 个状态中都成立，但还有更多状态没有检查。",
                count=self.states,
            )
        return say(
            "A random search of {count:,} steps found no violation.",
            "随机搜索了 {count:,} 步，没有发现违反规则的情况。",
            count=self.steps,
        )

    @property
    def why(self) -> Words:
        """What the violation leads to, and where to look; empty if there is nothing to add."""
        return Words("", "")

    def play(self, **options: Any) -> Any:
        """Return the animation of the counterexample, or this result if there is none."""
        if self.counterexample is None:
            return self
        return self.counterexample.play(**{"advice": self.why} | options)

    def __repr__(self) -> str:
        if self.counterexample is not None:
            return repr(self.counterexample)
        return "\n".join(line.in_() for line in (self.sentence, *self._notes()))

    def _notes(self) -> list[Words]:
        return [
            say("Not checked: {what}.", "未检查：{what}。", what=omission)
            for omission in self.unchecked
        ]

    @property
    def _ipython_display_(self) -> Callable[[], None] | None:
        # Without this method, a notebook shows the sentence.
        return None if self.counterexample is None else self.counterexample._ipython_display_
