"""What a task lets the reader do in a lab on a simulation.

A task that names a kind of line, as in `controls=["menu:crash", "loss"]`, offers only the lines and
controls that it names. Otherwise, its controls only come first.
"""

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from k8sedu.errors import RefusalError
from k8sedu.language import COMMA, say

MENU = "menu:"


class TaskLimitError(RefusalError, ValueError):
    """The current task does not offer this action."""


class TaskLimits(NamedTuple):
    """The kinds of lines and the controls that a task names."""

    kinds: tuple[str, ...]
    controls: tuple[str, ...]

    @classmethod
    def of(cls, card: Mapping[str, Any]) -> TaskLimits:
        """Return the limits of the card beside a lab."""
        names = tuple(card.get("controls") or ())
        return cls(tuple(name.removeprefix(MENU) for name in names if name.startswith(MENU)), names)

    def check_lines(self, kinds: Iterable[str]) -> None:
        """Raise a TaskLimitError unless the task allows lines of these kinds."""
        if self.kinds and not set(kinds) <= set(self.kinds):
            offer = COMMA.in_().join(self.kinds)
            sentence = say(
                "This task allows only these lines: {offer}.",
                "这个任务只允许这些命令：{offer}。",
                offer=offer,
            )
            raise TaskLimitError(sentence.in_())

    def check_control(self, control: str) -> None:
        """Raise a TaskLimitError unless the task allows this control."""
        if self.kinds and control not in self.controls:
            sentence = say("This task does not offer that control.", "这个任务不提供该控件。")
            raise TaskLimitError(sentence.in_())
