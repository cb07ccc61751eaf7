"""An interactive player: each action of the reader becomes an event, and the laboratory returns a
new film for it.

The stage does not import any simulation. So a laboratory passes a function from an event to a
document. This function may rerun the simulation with one more fault. The player keeps the current
time, so the reader sees the same past and a new future.

A laboratory also records its recipe: how it was opened, and all actions since then. So a page with
its own Python can open the same laboratory.

In a notebook, the reader's actions are stored and repeated when the cell runs again; see
`k8sedu.stage.widgets.sessions` and `stored_actions`. Only "start afresh" deletes them.

Left out: undo. For this, a laboratory uses `k8sedu.stage.widgets.history.History`.
"""

import json
import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import wraps
from hashlib import sha256
from pathlib import Path
from typing import Any, Concatenate, Self, Unpack

import traitlets

from k8sedu.errors import K8sEduError, warn_user
from k8sedu.host.files import write_whole
from k8sedu.host.running_notebook import cell_id
from k8sedu.language import Words, language
from k8sedu.stage.animation.document import Document
from k8sedu.stage.animation.excerpts import cut_film
from k8sedu.stage.animation.partial import mask_film
from k8sedu.stage.animation.splice import beginning_of
from k8sedu.stage.export.options import Choices
from k8sedu.stage.scenes.parts import ALL, Names, Parts
from k8sedu.stage.widgets.beginning import Beginning as Beginning  # noqa: PLC0414 (exported from here)
from k8sedu.stage.widgets.beginning import copy_state
from k8sedu.stage.widgets.history import UNDO, History
from k8sedu.stage.widgets.on_screen import OnScreen, shown_part
from k8sedu.stage.widgets.player import Player
from k8sedu.stage.widgets.recipes import IGNORED, is_json, keep_unchanged
from k8sedu.stage.widgets.recipes import RECORDED_CALL as RECORDED_CALL  # noqa: PLC0414 (exported from here)
from k8sedu.stage.widgets.recipes import Event as Event  # noqa: PLC0414 (exported from here)
from k8sedu.stage.widgets.recipes import Recipe as Recipe  # noqa: PLC0414 (exported from here)
from k8sedu.stage.widgets.run_recipes import find_page_recipe
from k8sedu.stage.widgets.sessions import Session
from k8sedu.stage.widgets.stored_actions import BOUNDARY, Replay
from k8sedu.stage.widgets.stored_forms import has_other_run
from k8sedu.trace import Trace
from k8sedu.trace.moments import read_time_us

type OnAction = Callable[[Event], Document | None]


class Explorer(Player):
    """A player with working menus and controls.

    Args:
        document: the first film.
        on_action: function from an event to the next film, or to `None` to keep the current one.
        is_story: whether the first film shows what has happened so far. If so, it plays once, and
            the reader continues at its end, because an action at the beginning would replace the
            story.

    >>> from k8sedu.stage import Circle, Frame, Scene
    >>> film = Document(title="One node", frames=(Frame(0, "start", "", Scene(shapes=())),))
    >>> explorer = Explorer(film, lambda event: print(event.action, event.shape))
    >>> explorer.click("node/n1", "stop")
    stop node/n1
    """

    _can_wait = False  # tasks send messages to a lab before it is shown
    kept = traitlets.Int(0).tag(sync=True)
    """The number of actions from an earlier session."""
    unrestored: traitlets.List[Words] = traitlets.List().tag(sync=True)
    """The stored actions that could not be repeated, in words. They stay stored."""
    card = traitlets.Dict().tag(sync=True)
    """The task or question beside the picture; see `k8sedu.course.steps.lab_cards`."""
    on_card: Callable[[dict[str, Any]], None] | None = None
    """The callback for the reader's actions on the card."""
    occasional: tuple[str, ...] = ()
    """The ids of controls that the lab offers only while they apply."""
    picture_arguments: tuple[str, ...] = ()
    """The arguments that only choose a picture. Stored actions outlast a change of them."""
    live = traitlets.Bool(default_value=True).tag(sync=True)
    stored_name = ""
    """The name under which a lab without a recipe stores its actions; by default, its class."""
    is_watched = False
    """Whether the current action comes from a browser, which reports where its playhead stops."""
    _waits_us: int | None = None
    """The time at which the film is cut off while a question is open; see `wait_at`."""
    _chosen_parts: tuple[Parts, frozenset[str]] | None = None
    opening_call: Recipe | None = None
    """The call that has opened the lab. Unlike in `opened`, its arguments can be runs."""
    is_resuming = False
    """Whether actions from an earlier session are currently being repeated. During this time, only
    the run matters, so a laboratory may return its old film.
    """

    def __init__(self, document: Document, on_action: OnAction, *, is_story: bool = False) -> None:
        """Show the first film and wait for events."""
        self._own_attribute_names = vars(self).keys() - vars(traitlets.HasTraits()).keys()
        """The names of the laboratory's own attributes, which it sets before this call."""
        self.on_action = on_action
        self.opened: Recipe | None = None
        self.events: list[Event] = []
        """All events so far."""
        self.listeners: list[Callable[[], None]] = []
        """Functions that are called after each action of the reader, such as the check of a task.
        """
        self._is_acting = False
        self._session: Session | None = None
        self._actions: list[Event] = []
        """The reader's actions since the laboratory was first shown, including those of earlier
        sessions.
        """
        self._stored_events: list[Event] = []
        """The actions up to the end of the last replay, as they were stored."""
        self._replayed_count = 0
        """How many of `events` stand for those."""
        self._is_story = is_story
        super().__init__(replace(document, plays=True) if is_story else document)
        if is_story:
            self.step = len(document.frames) - 1
        self._beginning = self._capture_beginning()

    @property
    def now_us(self) -> int:
        """The currently shown time."""
        return self.film.frames[self.step].time_us

    def show_parts(self, parts: Names | None = None, *, hide: Names | None = None) -> Self:
        """Show only some parts of the picture from now on, as in `Trace.play`. Return the lab."""
        visible = self.film.parts.choose(show=ALL if parts is None else parts, hide=hide or ())
        self._chosen_parts = self.film.parts, visible
        if self.opened:
            self.opened.named["parts"] = sorted(visible)
        self.show(self.film)
        return self

    def show(self, document: Document | None = None) -> None:
        """Show the lab as `Player.show` does, or replace the film and keep the choice of parts."""
        super().show(None if document is None else self.apply_parts(document))

    def apply_parts(self, film: Document) -> Document:
        """Return a film with the chosen parts. Another picture of the same lab stays whole."""
        if self._chosen_parts is None:
            return film
        parts, visible = self._chosen_parts
        return mask_film(film, visible, before=self.film) if parts is film.parts else film

    def stand_at(self, time_us: float | str) -> None:
        """Go to a time in the film: a text such as "400ms", or a number of microseconds. If the
        notebook is converted to a page, the film on the page begins at this time, too.
        """
        if isinstance(time_us, str):
            time_us = read_time_us("the time", time_us, unit_us=1)
        self._pause_at(time_us)

    def _pause_at(self, time_us: float) -> None:
        self.show(replace(self.film, start=self.film.step_at(time_us), plays=False, until=None))

    @property
    def pause_step(self) -> int:
        """The step that shows the consequence of the last action, where its playback pauses."""
        film = self.film
        if film.plays:
            return len(film.frames) - 1 if film.until is None else film.until
        return min(self.step, len(film.frames) - 1) if film.start is None else film.start

    def on_screen(self, step: int | None = None) -> Any:
        """Return the lab as the reader sees it, now or at a step: its `trace` ends there."""
        last = len(self.film.frames) - 1
        return OnScreen(self, min(self.step if step is None else step, last))

    def trace_until(self, step: int) -> Trace:
        """Return the run as far as the film has shown it at a step; see `Frame.reached`."""
        return shown_part(self.trace, self.film, step)

    def draw_slides(self, start_us: int, end_us: int) -> Document:
        """Return a period of the run for a deck. A lab overrides this method if its own film omits
        the version for slides, which would slow down every action.
        """
        return cut_film(
            self.film.lecture or self.film, start_ms=start_us / 1000, end_ms=end_us / 1000
        )

    def _play_period(self, view: str, start_us: int, end_us: int) -> Document:
        """Return a view of the run that opens just before an action at `start_us`."""
        trace: Trace = self.trace
        opening_us = max(start_us - (end_us - start_us) // 20, 0)
        return trace.play(view, start=opening_us / 1000, end=end_us / 1000).film

    def wait_at(self, time_us: int | None) -> None:
        """Let the animation end at a time, until a question is answered. With None, it plays on."""
        if time_us == self._waits_us:
            return
        self._waits_us = time_us
        if time_us is None:
            self.show(replace(self.film, start=None, plays=True, until=None))
        else:
            self.show(replace(self.film, start=self.film.step_at(time_us), plays=False))

    def _send_film(self, document: Document, *, is_whole: bool = False) -> None:
        """Send a film, but nothing that would give away the answer to an open question."""
        if self._waits_us is not None:
            document = beginning_of(document, self._waits_us)
        super()._send_film(document, is_whole=is_whole)

    def act(self, event: Event) -> None:
        """Handle an event as if the reader had caused it. If k8sedu raises an error, the picture
        shows its message.
        """
        try:
            with self._handling_event():
                handle = self._replay_call if event.action == RECORDED_CALL else self.on_action
                document = None if event.action == IGNORED else handle(event)
        except K8sEduError as error:
            self.send(self.answer_error(event, error))
        else:
            if document is not None and not (self.is_resuming and document is self.film):
                self.show(document)
            self.send({"done": True})
            self._finish_event(event)

    def answer_error(self, event: Event, error: K8sEduError) -> dict[str, Any]:  # noqa: ARG002 (a hook)
        """Return the reply to an event that has failed."""
        return {"error": str(error)}

    def _finish_event(self, event: Event) -> None:
        """Record an event that has been handled, and call the listeners."""
        self.events.append(event)
        for listener in tuple(self.listeners):
            listener()

    def click(self, shape: str, action: str) -> None:
        """Choose an item of a shape's menu, as the reader does with a click.

        Args:
            shape: the shape's id, such as "node/n1".
            action: the item's action, such as "crash".
        """
        self.act(Event(self.now_us, self.step, action=action, shape=shape))

    def press(self, control: str, *, value: float | str | bool | None = None) -> None:
        """Press a button or set another control beside the picture."""
        self.act(Event(self.now_us, self.step, control=control, value=value))

    def list_task_controls(self) -> dict[str, str]:
        """Return each id that a task can name in `controls=`, with its current form."""
        ids = [*(control.id for control in self.film.controls), *self.occasional]
        ids += sorted({f"menu:{item.name}" for menu in self.film.menus.values() for item in menu})
        return {name: name for name in ids}

    @property
    def is_untouched(self) -> bool:
        """Whether the lab is as it was first shown."""
        return len(self.events) <= self._beginning.events

    @property
    def is_acting(self) -> bool:
        """Whether an event is being handled."""
        return self._is_acting

    @contextmanager
    def _handling_event(self) -> Iterator[None]:
        """Mark that an event is being handled, so that its consequences do not count as separate
        events.
        """
        was_acting = self._is_acting
        self._is_acting = True
        try:
            yield
        finally:
            self._is_acting = was_acting

    def _replay_call(self, event: Event) -> Document | None:
        """Repeat a recorded call of a method marked with `records_call`. The method shows its own
        film.
        """
        method: Any = getattr(type(self), event.shape or "", None)
        # `records_call` sets `is_told`. A stored event must not be able to call any other method.
        if not getattr(method, "is_told", False):
            raise K8sEduError(f"a lab has no action {event.shape!r}")
        self.step = min(event.step, len(self.film.frames) - 1)
        positional, keywords = json.loads(str(event.value))
        method(self, *positional, **keywords)
        return None

    def save(
        self,
        path: str | os.PathLike[str],
        *,
        live: bool = True,
        force: bool = False,
        **options: Unpack[Choices],
    ) -> Path:
        """Save the lab with all its actions as one HTML file that runs in any browser.

        With another suffix or with `options`, save its animation, as `Player.save` does.

        Args:
            path: the file to write.
            live: with False, save only the film (200 kB). This also happens if the lab depends on
                your own Python objects, or if Python for browsers is not available.
            force: as in `Player.save`.
            options: those of `Player.save`.
        """
        from k8sedu.stage.export import formats

        if options or not live or formats.format_of(path) is not formats.HTML:
            return super().save(path, force=force, **options)
        page, problem = self._build_saved_page()
        write_whole(Path(path), page, private=self.is_private)
        if problem:
            warn_user(f"{path} is only an animation: {problem}")
        return Path(path)

    def _build_saved_page(self) -> tuple[str, str]:
        """Return the page to save, and the reason if it contains only a film."""
        from k8sedu import stage

        if not find_page_recipe(self):
            return self.to_html(), ""
        try:
            return stage.live_page(self), ""
        except (K8sEduError, ImportError) as error:
            # A page cannot create pages itself.
            return self.to_html(), str(error)

    def _build_download(self) -> dict[str, str]:
        page, problem = self._build_saved_page()
        return {"html": page, "name": "k8sedu.html", "error": problem}

    @property
    def recipe(self) -> str:
        """The laboratory's arguments, language and events as JSON, or an empty string if JSON
        cannot represent them, for example a whole run. After events, it ends with `run_digest`.
        """
        if not self.opened:
            return ""
        events = self.recorded_events
        result = [self.run_digest] if events else []
        return json.dumps([*self.opened, language(), events, *result], ensure_ascii=False)

    @property
    def recorded_events(self) -> list[Event]:
        """The events to store. Unlike `events`, they include each restored action in its stored
        form, even if it has failed.
        """
        return [*self._stored_events, *self.events[self._replayed_count :]]

    @property
    def run_digest(self) -> str:
        """A short text that identifies the run by its length and its last steps. It does not
        depend on the language, and in a lab with a `trace` not on the picture either.
        """
        steps = getattr(self, "trace", None) or self.film.frames
        last = [(step.time_us, step.kind, step.actor) for step in steps[-DIGESTED_STEPS:]]
        return sha256(json.dumps([len(steps), last]).encode()).hexdigest()[:16]

    def _handle_browser_message(
        self, widget: object, content: dict[str, Any], buffers: object
    ) -> None:
        super()._handle_browser_message(widget, content, buffers)
        if "card" in content and self.on_card is not None:
            self.on_card(content)
        elif content.get("control") == AFRESH:
            self.start_afresh()
        elif "action" in content or "control" in content:
            event = Event(**{name: content[name] for name in Event._fields if name in content})
            if event.is_playing and self._is_story and len(self.events) == self._beginning.events:
                # A first action during the opening film applies to its end, and so keeps the story.
                film = self.film
                event = event._replace(time_us=film.last_us, step=len(film.frames) - 1)
            if event.control == UNDO.id and self.card and self._would_undo_preparation():
                # A task's setup must not be undone. The event is marked, because a replay happens
                # before the task is set.
                event = event._replace(action=IGNORED)
            self.is_watched = True
            try:
                self.act(event)
            finally:
                self.is_watched = False
            # `act` appends the event only if it has succeeded.
            if self.events and self.events[-1] is event:
                self._store_action(event)

    def _store_action(self, event: Event) -> None:
        self._actions.append(event)
        if self._session is not None:
            # If later cells have acted too, the reader's actions alone give another run.
            self._session.keep(self._actions, self.run_digest if self._is_repeatable() else "")

    def _would_undo_preparation(self) -> bool:
        """Return whether the last change was made by the code that opened the lab."""
        return any(
            isinstance(start, History) and start.can_undo and vars(self)[name].is_at(start)
            for name, start in self._beginning.state.items()
        )

    # -- later sessions ----------------------------------------------------------------------------

    def start_afresh(self) -> None:
        """Undo everything since the laboratory was first shown, and delete the stored actions."""
        start = self._beginning
        self.__dict__.update(copy_state(start.state))
        del self.events[start.events :]
        self._stored_events = []
        self._replayed_count = 0
        self.unrestored = []
        self.kept = 0
        self._actions = []
        if self._session is not None:
            self._session.keep(())
        self.show(replace(start.film, start=start.step, plays=False))
        self.send({"done": True})
        for listener in tuple(self.listeners):
            listener()

    def _ipython_display_(self) -> None:
        """Show the laboratory. The first time, repeat the actions of an earlier session."""
        if self._session is None and (cell := cell_id()):
            self._session = Session(f"{cell} {self._session_signature()}", Path.cwd())
            self.resume(self._session.recall())
            if self.kept and has_other_run(self, self._session.recall_digest()):
                sys.stderr.write(f"{OTHER_RUN.in_()}\n")
        super()._ipython_display_()

    def _capture_beginning(self) -> Beginning:
        state = copy_state({name: vars(self)[name] for name in self._own_attribute_names})
        return Beginning(state, self.film, self.step, len(self.events))

    def _session_signature(self) -> str:
        """Return a short text that is the same whenever the same code opens the laboratory."""
        # Times are left out, because a new version may change them.
        actions = [(event.action, event.shape, event.control, event.value) for event in self.events]
        name = self.opened.name if self.opened else self.stored_name or type(self).__name__
        pairs = self.opened.named.items() if self.opened else ()
        ignored_keys = {"parts", *self.picture_arguments}
        keywords = {key: value for key, value in pairs if key not in ignored_keys}
        arguments = (self.opened.positional, keywords) if self.opened else None
        serialized = json.dumps([arguments, actions], sort_keys=True)
        return f"{name} {sha256(serialized.encode()).hexdigest()[:8]}"

    def _is_repeatable(self) -> bool:
        """Return whether the events since the beginning are exactly the reader's stored actions."""
        return self.recorded_events[self._beginning.events :] == self._actions

    def replay(self, actions: list[list[Any]], *, draws_each: bool = True) -> list[Event]:
        """Repeat stored actions, list those that fail in `unrestored`, and return what to store."""
        earlier_events = self.recorded_events
        replay = Replay(self, draws_each=draws_each)
        stored_events = replay.repeat([Event(*action) for action in actions])
        self._stored_events = [*earlier_events, *stored_events]
        self._replayed_count = len(self.events)
        self.unrestored = replay.unrestored
        return stored_events

    def resume(self, actions: list[list[Any]]) -> None:
        """Repeat the actions of an earlier session, which "start afresh" undoes."""
        self._beginning = self._capture_beginning()
        self._actions = self.replay(actions, draws_each=False)
        self.kept = sum(action != BOUNDARY for action in self._actions)
        if self.kept:
            film = self.film
            start = self.pause_step if film.plays else film.start or len(film.frames) - 1
            self.show(replace(film, start=start, plays=False))


DIGESTED_STEPS = 1_000
AFRESH = "afresh"
"""The id of the button that discards the actions from an earlier session."""
OTHER_RUN = Words(
    "This is not the run that you left: k8sedu or your files have changed, so your saved actions"
    " now have a different result. Continue from here, or click “start afresh”.",
    "这不是你上次离开时的运行：k8sedu 或你的文件已经改变，保存的操作现在得到了不同的结果。"
    "你可以从这里继续，或点击“重新开始”。",
)


def records_call[Opened: Explorer, **P, Result](
    method: Callable[Concatenate[Opened, P], Result],
) -> Callable[Concatenate[Opened, P], Result]:
    """Record each call of a method that changes a laboratory as an event, so that the laboratory's
    recipe produces the same run.

    >>> class Counter(Explorer):
    ...     @records_call
    ...     def count(self, what: str) -> None:
    ...         print("one", what)
    >>> from k8sedu.stage import Frame, Scene
    >>> counter = Counter(
    ...     Document(title="Nothing", frames=(Frame(0, "start", "", Scene(shapes=())),)),
    ...     lambda event: None,
    ... )
    >>> counter.count("sheep")
    one sheep
    >>> counter.act(counter.events[0])
    one sheep
    """

    @wraps(method)
    def wrapper(laboratory: Opened, /, *args: P.args, **kwargs: P.kwargs) -> Result:
        if laboratory._is_acting:
            return method(laboratory, *args, **kwargs)
        event = Event(
            laboratory.now_us,
            laboratory.step,
            RECORDED_CALL,
            method.__name__,
            value=json.dumps([args, kwargs]),
        )
        with laboratory._handling_event():
            result = method(laboratory, *args, **kwargs)
        laboratory._finish_event(event)
        return result

    # `Explorer._replay_call` calls only methods with this mark.
    wrapper.is_told = True  # type: ignore[attr-defined]  # a function accepts any attribute
    return wrapper


def opens[**P, Opened: Explorer](
    name: str, plain: Callable[[object], object] = keep_unchanged
) -> Callable[[Callable[P, Opened]], Callable[P, Opened]]:
    """Store the recipe in each laboratory that a function opens, and accept `parts` and `hide`.

    Args:
        name: name of the function in the recipe.
        plain: converts an argument to an equivalent one that JSON can represent.

    >>> @opens("example.lab")
    ... def lab(size: int) -> Explorer:
    ...     return Explorer(
    ...         Document(title=f"{size} nodes", frames=(Frame(0, "start", "", Scene(shapes=())),)),
    ...         lambda event: None,
    ...     )
    >>> from k8sedu.stage import Frame, Scene
    >>> lab(size=3).recipe
    '["example.lab", [], {"size": 3}, "en", []]'
    """

    def decorate(function: Callable[P, Opened]) -> Callable[P, Opened]:
        @wraps(function)
        def open_lab(*args: P.args, **kwargs: P.kwargs) -> Opened:
            part_options: dict[str, Any] = {
                key: kwargs.pop(key) for key in sorted({"parts", "hide"} & {*kwargs})
            }
            laboratory = function(*args, **kwargs)
            positional = tuple(map(plain, args))
            keywords = {key: plain(value) for key, value in kwargs.items()}
            laboratory.opening_call = Recipe(name, positional, keywords | part_options)
            if is_json([*positional, keywords]):
                laboratory.opened = Recipe(name, positional, keywords)
            return laboratory.show_parts(**part_options) if part_options else laboratory

        return open_lab

    return decorate
