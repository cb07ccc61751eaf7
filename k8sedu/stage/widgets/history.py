"""The history of a laboratory: all actions so far, the run that they produce, and undo.

The actions determine the run, so a laboratory does not need to copy its simulated system. It stores
the actions as a value, such as a tuple of typed lines, and runs them again after each change.
Stepping back shows an earlier instant of the same run. A new action there creates a fork: `fork`
drops the later lines, and the past stays the same. `History.undo` restores them.

This is a complete laboratory for typed commands; `simulate` and `film` belong to the system:

    class Laboratory(Explorer):
        def __init__(self) -> None:
            self.history = History((), simulate)  # from lines to their run
            super().__init__(film(self.history.run), self._react)

        def do(self, command: str) -> None:
            line = Line(self.now_us, command)
            # an invalid command raises an error here, and nothing changes
            self.history.change(fork(self.history.done, self.now_us, line))
            # the past is the same, so the player keeps the current time
            self.show(film(self.history.run))

        def _react(self, event: Event) -> Document | None:
            if event.control == UNDO.id:  # the film has UNDO among its controls
                self.history.undo()
            return film(self.history.run)

Left out: redo; repeat the action instead.
"""

from collections.abc import Callable, Iterable
from copy import copy
from typing import Protocol

from k8sedu.errors import K8sEduError
from k8sedu.language import Words
from k8sedu.stage.animation.document import Button

UNDO = Button("undo", Words("undo", "撤销"))
"""The control that undoes the last change."""


class Timed(Protocol):
    """An action with its time."""

    @property
    def at_us(self) -> int:
        """The time at which the action happens."""


class History[Done, Run]:
    """All actions so far (`done`), and the run that they produce (`run`).

    Args:
        done: the initial actions, as an immutable value.
        live: function from the actions to the run, a trace or any other state. It must be
            deterministic.

    >>> history = History(("scale web 3",), lambda lines: f"a run of {len(lines)} lines")
    >>> history.change((*history.done, "delete pod web-1"))
    >>> history.run
    'a run of 2 lines'
    >>> history.undo(), history.done, history.undo()
    (True, ('scale web 3',), False)
    """

    def __init__(self, done: Done, live: Callable[[Done], Run]) -> None:
        """Run the initial actions."""
        self.done = done
        self.run = live(done)
        self._simulate = live
        self._undo_stack: list[Done] = []
        self.check: Callable[[], object] | None = None
        """Is called after each change, and refuses it by raising a K8sEduError."""

    def copy(self) -> History[Done, Run]:
        """Return a history with the same actions and the same run that changes separately."""
        other = copy(self)
        other._undo_stack = [*self._undo_stack]
        return other

    def is_at(self, other: History[Done, Run]) -> bool:
        """Return whether all changes since the other history was copied have been undone."""
        return self.done is other.done and len(self._undo_stack) == len(other._undo_stack)

    @property
    def can_undo(self) -> bool:
        """Whether there is a change to undo."""
        return bool(self._undo_stack)

    def change(self, done: Done) -> None:
        """Replace the actions and run them. If this raises an error, nothing changes."""
        run = self._simulate(done)
        self._undo_stack.append(self.done)
        self.done = done
        self.run = run
        if self.check is not None:
            try:
                self.check()
            except K8sEduError:
                self.undo()
                raise

    def amend(self, done: Done) -> None:
        """Replace the actions and run them, as a part of the last change."""
        self.run = self._simulate(done)
        self.done = done

    @property
    def change_count(self) -> int:
        """The number of changes that can be undone."""
        return len(self._undo_stack)

    def again(self) -> None:
        """Repeat the run with the same actions, for example after a setting has changed."""
        self.run = self._simulate(self.done)

    def undo(self) -> bool:
        """Undo the last change; return whether there was one."""
        if not self._undo_stack:
            return False
        self.run = self._simulate(self._undo_stack[-1])
        self.done = self._undo_stack.pop()
        return True


def fork[Line: Timed](lines: Iterable[Line], now_us: int, *added: Line) -> tuple[Line, ...]:
    """Return the lines up to a time, followed by new ones that replace the later lines. A line is a
    fault or any other value with `at_us`.

    >>> from k8sedu.sim.faults import crash, restart
    >>> lines = (crash("n1", at_ms=100), restart("n1", at_ms=300))
    >>> [line.format() for line in fork(lines, 200_000, crash("n2", at_ms=200))]
    ['at 100 crash n1', 'at 200 crash n2']
    """
    return (*(line for line in lines if line.at_us <= now_us), *added)


def describe_replaced_actions(count: int, first_line: str = "") -> str | Words:
    """Return the notice for an action that has replaced later ones; nothing if there were none.

    >>> describe_replaced_actions(2).en
    'This replaced 2 later actions. Undo brings them back.'
    >>> describe_replaced_actions(2, "crash n1").en
    'This replaced 2 later actions (crash n1, …). Undo brings them back.'
    """
    if count <= 0:
        return ""
    actions, pronoun = (
        ("1 later action", "it") if count == 1 else (f"{count} later actions", "them")
    )
    lines = first_line if count == 1 else f"{first_line}, …"
    aside = Words(f" ({lines})", f"（{lines}）") if first_line else Words("", "")
    return Words(
        f"This replaced {actions}{aside.en}. Undo brings {pronoun} back.",
        f"这一步取代了之后的 {count} 个操作{aside.zh}。点击“撤销”可以恢复。",
    )
