"""A lab on a simulation whose function opened a lab without time in releases up to 0.7.0.

A running lab cannot imitate that lab, so it is frozen as older code. A program that was written for
it reaches it by using an attribute or a control that only the older lab has.
"""

from collections.abc import Callable, Collection
from typing import TYPE_CHECKING, Any

from k8sedu.stage.widgets.explore import RECORDED_CALL, Event, Explorer
from k8sedu.stage.widgets.running_lab import EXTEND, REMOVE
from k8sedu.stage.widgets.script_lab import PROMPT, ScriptLab
from k8sedu.stage.widgets.turns import takes_turn


class SuccessorLab(ScriptLab):
    """A lab that turns into its predecessor, for good, when an older program needs that."""

    older_attributes: Collection[str] = ()
    """The attributes and methods that only the older lab has."""
    older_events: Collection[str] = ()
    """The control ids and menu actions that only the older lab has."""
    open_older: Callable[[], Explorer] | None = None
    """Opens the older lab with the same arguments. A lab on the user's own run has none."""

    def act(self, event: Event) -> None:
        """Handle an event, if necessary in the older lab."""
        # Stored actions reach the older lab by their digest instead; see `Explorer`.
        is_stored = bool(self._actions) and self._actions[-1] is event
        is_older = (event.action or event.control) in self.older_events
        if is_older and not is_stored and self._hand_over():
            self.act(event._replace(time_us=self.now_us, step=self.step))
        else:
            super().act(event)

    if not TYPE_CHECKING:  # mypy would otherwise accept any misspelled attribute

        def __getattr__(self, name: str) -> Any:
            """Return an attribute of the older lab."""
            if name in self.older_attributes:
                self._hand_over()
            return object.__getattribute__(self, name)

    @takes_turn
    def _hand_over(self) -> bool:
        """Become the older lab, unless a script would be lost. Return whether that has happened."""
        if self.open_older is None or any(map(_needs_script, self.events)):
            return False
        older = self.open_older()
        for event in self.events:
            if event.control != EXTEND:
                older.act(event._replace(time_us=older.now_us, step=older.step))
        older.opened = self.opened
        chosen_parts = None if self.defers_parts else self._chosen_parts
        if chosen_parts is not None and chosen_parts[0] is older.film.parts:
            older.show_parts(chosen_parts[1])
        self._become(older)
        return True


def _needs_script(event: Event) -> bool:
    return event.control in (PROMPT, REMOVE) or event.action == RECORDED_CALL
