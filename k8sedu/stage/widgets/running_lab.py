"""A lab in which time passes.

While the reader watches, the browser asks for a little more of the run at a time
(`js/running.js`). So a lab needs no thread, and a cell waits for at most one such *extension*.
"""

import gc
from collections.abc import Sequence
from dataclasses import replace
from typing import Any, NamedTuple, Self

from k8sedu.errors import K8sEduError, RefusalError
from k8sedu.language import LANGUAGES, Words
from k8sedu.limits import LAB_STEPS, LimitError
from k8sedu.stage.animation.document import Document
from k8sedu.stage.browser.encoding import Encoder
from k8sedu.stage.widgets.distant_past import pack_distant_past
from k8sedu.stage.widgets.explore import Event, Explorer, records_call
from k8sedu.stage.widgets.history import History
from k8sedu.stage.widgets.script_listing import WHY
from k8sedu.trace.packed_steps import pack_old_steps

REMOVE = "remove_line"
"""The control whose value is the number of a line, from 1."""
EXTEND = "extend"
"""The control whose value is the new end of the run, in microseconds."""
EXTENSIONS_PER_COLLECTION = 10
"""How often a lab collects garbage. Python does not do so by itself after `pause_gc`."""
AT_LIMIT = Words(
    "The run has reached its limit and stops here, but you can still rewind it or copy its script.",
    "运行已达到上限，到此为止；你仍然可以回退，或复制脚本。",
)


class LabActionError(RefusalError, ValueError):
    """An action of a lab is unknown, or not possible at this moment."""


class Pace(NamedTuple):
    """The attributes of `RunningLab` that say how its time passes, for a lab with several paces."""

    future_us: int
    extension_us: int
    min_slowdown: float
    is_steady: bool = False


class RunningLab(Explorer):
    """A lab whose run gets longer while the reader watches."""

    history: History[Any, Any]
    future_us: int
    """How long the run lasts after an action, at least."""
    extension_us: int
    """How much of the run the browser gets at a time. It should play for a few seconds."""
    steps_per_second: float = 0
    """How many steps toward `LAB_STEPS` a simulated second counts as while the reader watches. It
    is for a lab whose run takes much more memory than its few frames suggest.
    """
    min_slowdown: float = 1
    is_steady = False
    """For these two, see `ScriptPanel`."""
    has_clock = True
    """False for a system in which nothing happens between two lines, such as a single store."""
    _last_change: Event | None = None
    """The last event that undo can take back. A slider that only edits a preview makes none."""
    _extension_count = 0

    # -- what a lab provides -----------------------------------------------------------------------

    @property
    def end_us(self) -> int:
        """The time up to which the run was simulated."""
        raise NotImplementedError

    def continue_run(self, end_us: int) -> None:
        """Simulate the run up to a later time, as a part of the last change."""
        raise NotImplementedError

    def build_film(self) -> Document:
        """Return the film of the current run with its menus, controls and script."""
        raise NotImplementedError

    def list_films(self) -> Sequence[Document]:
        """Return the films that grow with the run: the one on screen, and any behind it."""
        return (self.film,)

    def name_thing(self, shape: str) -> str:
        """Return the name that a script and `explain` use for a shape."""
        return shape.rpartition("/")[2]

    @property
    def program(self) -> str:
        """Python code that produces the current run, as "Copy as Python" gives it."""
        return self.film.program

    # -- what a reader does ------------------------------------------------------------------------

    def open_running(self) -> Self:
        """Let the lab run as soon as the reader sees it, even after `stand_at`. Return the lab."""
        self.show(change_panel(replace(self.film, start=self.step), opens_running=True))
        return self

    @records_call
    def wait(self, seconds: float) -> None:
        """Go to the last step within this time, and extend the run if necessary."""
        goal_us = self.now_us + round(seconds * 1_000_000)
        if self.has_clock and goal_us > self.end_us:
            self.make_room_to_wait(goal_us + self.future_us)
        film = self.build_film()
        self.show(replace(film, start=film.step_at(goal_us)))

    def make_room_to_wait(self, end_us: int) -> None:
        """Extend the run for `wait`."""
        self.continue_run(end_us)

    def act(self, event: Event) -> None:
        """Handle an event as if the reader had caused it. "Why?" changes and records nothing."""
        if self.asks_why(event):
            try:
                self.send({"why": self._explain_shape(event), "done": True})
            except K8sEduError as error:
                self.send({"error": str(error)})
            return
        change_count = self.history.change_count
        super().act(event)
        if self.history.change_count > change_count:
            self._last_change = event

    def asks_why(self, event: Event) -> bool:
        """Return whether an event asks for an explanation in a box beside its shape."""
        return event.action == WHY.name

    def extend_run(self, end_us: int) -> Document:
        """Continue the run, and return its film. At its limit, the run stops with a notice."""
        self._free_past()
        try:
            # Stored actions are exempt, so that a saved run is restored to its end.
            if self.is_watched:
                LAB_STEPS.check("the number of steps", self.steps_per_second * self.end_us / 1e6)
            with pack_old_steps():
                self.continue_run(end_us)
        except LimitError:
            film = change_panel(replace(self.build_film(), notice=AT_LIMIT), can_continue=False)
        else:
            film = replace(self.build_film(), notice=self.film.notice)
        return change_panel(film, is_extension=True)

    def _free_past(self) -> None:
        """Compress the distant past, and free the runs that earlier extensions have replaced."""
        for film in self.list_films():
            pack_distant_past(film)
        self._extension_count += 1
        if self._extension_count % EXTENSIONS_PER_COLLECTION == 0:
            gc.collect()

    def _pause_at(self, time_us: float) -> None:
        self.film = change_panel(self.film, opens_running=False, is_extension=False)
        super()._pause_at(time_us)

    def _explain_shape(self, event: Event) -> dict[str, list[tuple[str, str]]]:
        """Return the explanation of a shape in each language."""
        last_step = self.trace_until(min(event.step, len(self.film.frames) - 1))[-1]
        # Several steps can share an instant, and the later ones are not on screen yet.
        at = last_step if last_step.time_us == event.time_us else f"{event.time_us}us"
        explanation = self.trace.explain(self.name_thing(event.shape or ""), at=at)
        return {code: replace(explanation, language=code).list_rows() for code in LANGUAGES}

    def _encode_output(self) -> dict[str, Any]:
        """A notebook saves only the opening film, because a reader's run can be very long."""
        return Encoder().film(self._beginning.film) if self._actions else super()._encode_output()

    # -- the browser -------------------------------------------------------------------------------

    def _handle_browser_message(
        self, widget: object, content: dict[str, Any], buffers: object
    ) -> None:
        if content.get("control") == EXTEND:
            content = content | {"value": self.end_us + self.extension_us}
        if not content.get("is_same_drag"):
            super()._handle_browser_message(widget, content, buffers)
            return
        film = self.film
        before = self.history.copy(), [*self.events], [*self._actions]
        if first := self._take_back_drag(content["control"]):
            if self.has_clock:
                self._keep_up_with(first, content["time_us"])
            content = content | {"time_us": first.time_us, "step": first.step}
        super()._handle_browser_message(widget, content, buffers)
        if self.film is film:  # the new value was refused, so the previous one stays
            self.history, self.events, self._actions = before

    def _take_back_drag(self, control: str) -> Event | None:
        """Undo and return the last action if it has moved this slider. A drag leaves one line,
        which has the time of its first movement and the value of its last.
        """
        actions = (
            (position, event)
            for position, event in reversed(list(enumerate(self.events)))
            if event.control != EXTEND
        )
        position, event = next(actions, (0, None))
        is_restored = position < self._replayed_count
        if (
            event is None
            or is_restored
            or event.control != control
            or event is not self._last_change
        ):
            return None
        self.history.undo()
        self._forget_events(len(self.events) - position)
        return event

    def _keep_up_with(self, first: Event, now_us: int) -> None:
        """Extend the run if a drag has lasted longer than the future of its line."""
        end_us = now_us + self.extension_us
        if end_us > max(self.end_us, first.time_us + self.future_us):
            self.extend_run(end_us)
            event = first._replace(control=EXTEND, value=end_us)
            self._finish_event(event)
            self._store_action(event)

    def _finish_event(self, event: Event) -> None:
        """Record an event. Consecutive extensions are merged, and do not trigger task checks."""
        if event.control != EXTEND:
            super()._finish_event(event)
            return
        if self.is_watched and self._is_at_limit:
            return  # repeating a refused extension would give another run
        is_own_event = len(self.events) > max(self._beginning.events, self._replayed_count)
        if is_own_event and self.events[-1].control == EXTEND:
            self._forget_events(1)
        self.events.append(event)

    @property
    def _is_at_limit(self) -> bool:
        panel = self.film.script
        return self.film.notice is AT_LIMIT and panel is not None and not panel.can_continue

    def _forget_events(self, count: int) -> None:
        for _ in range(count):
            event = self.events.pop()
            if self._actions and self._actions[-1] is event:
                self._actions.pop()

    def _store_action(self, event: Event) -> None:
        if event.control == EXTEND:
            self._actions.append(event)  # it is written with the next action
        else:
            super()._store_action(event)


def change_panel(film: Document, **changes: Any) -> Document:
    """Return a film with other fields in its script panel, if it has one."""
    return replace(film, script=film.script._replace(**changes)) if film.script else film


def read_number(value: object) -> int:
    """Return the value of a control, or raise a LabActionError if it is not a whole number."""
    if isinstance(value, bool) or not isinstance(value, int):
        raise LabActionError(f"got {value!r:.60}, expected a whole number.")
    return value
