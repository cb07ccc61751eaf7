"""A running lab that can pose a puzzle; see `k8sedu.puzzles`.

"Test my design" shows the trials one at a time, in place of the lab's own run. The browser reports
when it has played one (`js/puzzle.js`), and then gets the next one or the verdict. A second lab,
which is never shown, draws a trial and answers "Why?", so a trial looks like the reader's own run.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace
from functools import lru_cache
from operator import methodcaller
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words, as_bilingual, say
from k8sedu.puzzles.designs import Design
from k8sedu.puzzles.measures import PuzzleError
from k8sedu.puzzles.puzzle import Puzzle
from k8sedu.puzzles.trials import TrialResult
from k8sedu.puzzles.verdicts import PuzzleVerdict
from k8sedu.sim.faults import Fault
from k8sedu.stage.animation.document import Control, Document, Prompt
from k8sedu.stage.widgets import puzzle_panel
from k8sedu.stage.widgets.explore import Event
from k8sedu.stage.widgets.history import UNDO
from k8sedu.stage.widgets.puzzle_panel import LiveMeter
from k8sedu.stage.widgets.running_lab import EXTEND, RunningLab, change_panel, read_number
from k8sedu.stage.widgets.script_listing import WHY
from k8sedu.trace import Frozen, Trace

TEST = "test"
"""The control that tests the design. With the value `PLAY`, the trials play on screen first."""
PLAY = "play"
SEEN = "trial_seen"
REVIEW = "trial"
"""These two have the index of a trial: the browser has played it, or the reader wants to see it."""
BACK = "design"
"""The control that leaves a trial without another action."""
ALWAYS_OFFERED = (UNDO.id, "switch_view")
NOT_FOR_TRIALS = ("pod", "parts", "hide")
"""A trial previews no Pod, and has the parts that the reader's own run has by then."""
CACHED_TRIALS = 16
NO_SETTINGS = Words(
    "This setting is not a line of your script, so the puzzle does not offer it.",
    "这项设置不是脚本中的命令，所以这道谜题不提供它。",
)
_IS_OFFSTAGE = ContextVar("is_offstage", default=False)


class Test(NamedTuple):
    """The latest test."""

    design: Design
    seen_count: int
    """How many trials have shown their results."""


class TrialOnScreen(NamedTuple):
    """The trial that is shown in place of the reader's run."""

    number: int
    lab: PuzzleLab
    description: dict[str, Any]
    left_at: Event
    """The event that has left the reader's run, which has the time to return to."""


class PuzzleLab(RunningLab):
    """A running lab with what it needs for a puzzle. Without one, it is a plain `RunningLab`."""

    puzzle: Puzzle | None = None
    card_extras: Mapping[str, Any] = Frozen()
    """What a homework question adds to the puzzle's card."""
    offered_controls: Sequence[str] | None = None
    """The ids of the only controls of a homework question that is not a puzzle."""
    _posed: Puzzle
    _run_trial: Callable[[int, Design], TrialResult]
    _open_lab: Callable[[Trace], Any]
    _test: Test | None = None
    _trial: TrialOnScreen | None = None
    _meter = LiveMeter()
    _hint_count = 0
    _test_count = 0
    """Tells the browser one test from the next."""

    @property
    def trace(self) -> Trace:
        """The current run."""
        raise NotImplementedError

    def load_lines(self, lines: Sequence[Fault], files: Mapping[str, str]) -> None:
        """Add the lines of a saved answer, with their times and manifests, as the reader's own."""
        raise NotImplementedError

    def pose(self, puzzle: Puzzle, options: Mapping[str, object]) -> None:
        """Set a puzzle. `options` are those with which `Trace.lab` has opened this lab."""
        settings = self._list_settings(self.film)
        ids = [control.id for control in self.film.controls if control.id not in settings]
        for name in puzzle.controls or ():
            if name not in (*ids, *self.occasional):
                offer = ", ".join(ids)
                raise PuzzleError(f"the lab has no control {name!r}, expected one of {offer}")
        trial_options = {name: options[name] for name in options if name not in NOT_FOR_TRIALS}
        self._open_lab = methodcaller("lab", puzzle.view, **trial_options)
        self._run_trial = lru_cache(CACHED_TRIALS)(
            lambda number, design: puzzle.run_trial(puzzle.trials[number], design)
        )
        self.puzzle = self._posed = puzzle
        self.opened = self.opening_call = None  # a recipe would open the lab without its puzzle
        self.stored_name = "puzzle"
        self.history.check = lambda: puzzle.read_design(self.trace)
        self.on_card = self._give_hint
        self.show(self.film)
        self._beginning = self._capture_beginning()

    # -- from Python -------------------------------------------------------------------------------

    @property
    def design(self) -> Design:
        """The lines of the script that the puzzle's trials repeat, with their manifests."""
        if self.puzzle is None:
            raise PuzzleError("this lab has no puzzle, expected a lab from Puzzle.lab")
        return self.puzzle.read_design(self.trace)

    @property
    def verdict(self) -> PuzzleVerdict | None:
        """The verdict on the current design, or None until the reader has tested that design. An
        action from Python tests it at once.
        """
        results = self._list_seen_results()
        if not results or (results[-1].is_passed and len(results) < len(self._posed.trials)):
            return None
        return PuzzleVerdict(self.design, results, self._posed.cost)

    @property
    def now_us(self) -> int:
        """The time in the reader's own run, even while a trial is on screen."""
        return super().now_us if self._trial is None else self._trial.left_at.time_us

    def start_afresh(self) -> None:
        """Undo everything since the lab was first shown. In a puzzle, this is "Try again"."""
        self._drop_trial()
        self._test = None
        super().start_afresh()

    # -- events ------------------------------------------------------------------------------------

    def act(self, event: Event) -> None:
        """Handle an event. Any action but "Why?" returns from a trial to the reader's own run."""
        if self.puzzle is None:
            super().act(event)
        elif event.control in (TEST, SEEN, REVIEW, BACK):
            try:
                self._handle_test_event(event)
            except K8sEduError as error:
                self.send({"error": str(error)})
            else:
                self.send({"done": True})
                self._finish_event(event)
        elif event.control in self._list_settings(self.film):
            self.send({"error": NO_SETTINGS.in_()})
        elif event.control == EXTEND and self._trial is not None and self.is_watched:
            self.send({"done": True})  # another view of the lab has asked before it got the trial
        else:
            super().act(event)

    def _handle_browser_message(
        self, widget: object, content: dict[str, Any], buffers: object
    ) -> None:
        if self._trial is not None and content.get("action") != WHY.name:
            left_at = self._trial.left_at
            content = content | {"time_us": left_at.time_us, "step": left_at.step}
        super()._handle_browser_message(widget, content, buffers)

    @contextmanager
    def _handling_event(self) -> Iterator[None]:
        with super()._handling_event():
            self._return_to_design()
            yield

    def _explain_shape(self, event: Event) -> dict[str, list[tuple[str, str]]]:
        if self._trial is None:
            return super()._explain_shape(event)
        return self._trial.lab._explain_shape(event)

    def is_protected(self, later: Fault, added: Iterable[Fault]) -> bool:
        """Return whether a later line stays although the reader adds lines before it. After a
        rewind, an experiment must not replace a part of the design.
        """
        if self.puzzle is None or any(map(self.puzzle.is_design_line, added)):
            return False
        return self.puzzle.is_design_line(later)

    def _give_hint(self, message: dict[str, Any]) -> None:
        self._hint_count += message["card"] == "hint"
        self._show_own_card()

    # -- testing -----------------------------------------------------------------------------------

    def _handle_test_event(self, event: Event) -> None:
        if event.control == BACK:
            self._return_to_design()
        elif event.control == TEST and event.value == PLAY:
            self._begin_test(0)
            self._show_trial(0, event, plays=True)
        elif event.control == TEST:
            self._begin_test(len(self._posed.trials))
            self._show_result(event)
        elif event.control == SEEN:
            self._pass_trial(read_number(event.value), event)
        elif not self.is_resuming and read_number(event.value) in range(
            len(self._list_seen_results())
        ):
            self._test_count += 1
            self._show_trial(read_number(event.value), event, plays=True)

    def _begin_test(self, seen_count: int) -> None:
        self._test = Test(self.design, seen_count)
        self._test_count += 1

    def _pass_trial(self, number: int, event: Event) -> None:
        """Show the result of a trial that has played, and then the next trial or the verdict."""
        if self._test is None or number != self._test.seen_count:
            return  # a second view of the lab reports the same trial
        self._test = self._test._replace(seen_count=number + 1)
        if not self.is_resuming and self.verdict is None:
            self._show_trial(number + 1, event, plays=True)
        else:
            self._show_result(event)

    def _show_result(self, event: Event) -> None:
        if not self.is_resuming:
            self._show_trial(len(self._list_seen_results()) - 1, event, plays=False)

    def _list_seen_results(self) -> tuple[TrialResult, ...]:
        """Return the results of the current design that are known, up to the first failure."""
        results: list[TrialResult] = []
        if self._test is not None and self._test.design == self.design:
            for number in range(min(self._test.seen_count, len(self._posed.trials))):
                results.append(self._run_trial(number, self._test.design))
                if not results[-1].is_passed:
                    break
        return tuple(results)

    def _show_trial(self, number: int, event: Event, *, plays: bool) -> None:
        """Play a trial from its beginning, or show the moment at which it stops."""
        if self.is_resuming:
            return
        design = self.design
        trial = self._trial
        if trial is None or trial.number != number:
            result = self._run_trial(number, design)
            description = puzzle_panel.describe_trial(result, self._posed.cost)
            lab = self._open_offstage(result.run)
            lab.begin_trial(result.period.start_us)
            self._drop_trial()
            trial = TrialOnScreen(number, lab, description, trial.left_at if trial else event)
            self._trial = trial
        film = self._build_trial_film(trial.lab.film)
        first = film.step_at(trial.description["begin_us"])
        last = film.step_at(trial.description["stop_us"])
        until = last if plays else None
        self.show(replace(film, start=first if plays else last, plays=plays, until=until))

    def _open_offstage(self, run: Trace) -> PuzzleLab:
        token = _IS_OFFSTAGE.set(True)
        try:
            lab: PuzzleLab = self._open_lab(run)
        finally:
            _IS_OFFSTAGE.reset(token)
        return lab

    def begin_trial(self, begin_us: int) -> None:
        """Draw this lab's run as a trial. A picture with totals must count them from this time."""

    def open(self) -> None:
        """Send the widget to the front end, unless it only draws a trial."""
        if not _IS_OFFSTAGE.get():
            super().open()

    def _build_trial_film(self, film: Document) -> Document:
        """Return a trial's film with the controls of the reader's own run."""
        own = self.build_film()
        menus = {
            name: tuple(item for item in items if item.name == WHY.name)
            for name, items in film.menus.items()
        }
        setup_times_us = {line.time_us for line in self._posed.start.script}
        lines = tuple(
            line._replace(is_fixed=True, is_setup=line.time_us in setup_times_us)
            for line in (film.script.lines if film.script else ())
        )
        return change_panel(
            replace(film, menus=menus, controls=own.controls, notice="", lasts_s=own.lasts_s),
            lines=lines,
            can_undo=self.history.can_undo,
            can_continue=False,
            opens_running=False,
        )

    def _return_to_design(self) -> None:
        if self._trial is not None:
            time_us = self._trial.left_at.time_us
            self._drop_trial()
            film = self.build_film()
            self.show(replace(film, start=film.step_at(time_us), plays=False, until=None))

    def _drop_trial(self) -> None:
        if self._trial is not None:
            self._trial.lab.layout.close()
            self._trial.lab.close()
            self._trial = None

    # -- the panel ---------------------------------------------------------------------------------

    def show(self, document: Document | None = None) -> None:
        """Show the lab as `Player.show` does, or replace the film and add the puzzle's panel."""
        if document is not None and self.offered_controls is not None:
            controls = self._choose_controls(document, self.offered_controls)
            document = replace(document, controls=controls)
        if document is None or self.puzzle is None or self.is_resuming:
            super().show(document)
            return
        # A program, or a session that is being restored, has nobody to press the button.
        if not self.is_watched and self._trial is None and (self.design.lines or self._test):
            self._test = Test(self.design, len(self.puzzle.trials))
        menus = {
            name: tuple(item for item in items if self.offers_action(item.name))
            for name, items in document.menus.items()
        }
        controls = self._choose_controls(document, self._posed.controls)
        film = replace(document, controls=controls, menus=menus)
        super().show(replace(film, puzzle=self._describe_puzzle()))
        self._show_own_card()

    def offers_action(self, name: str) -> bool:  # noqa: ARG002 (for subclasses)
        """Return whether a puzzle's menus have an item. Its line may still be refused."""
        return True

    def _list_settings(self, film: Document) -> tuple[str, ...]:
        return film.script.settings if film.script else ()

    def _choose_controls(self, film: Document, ids: Sequence[str] | None) -> tuple[Control, ...]:
        by_id = {control.id: control for control in film.controls}
        names = by_id if ids is None else ids
        prompts = (control.id for control in film.controls if isinstance(control, Prompt))
        return tuple(
            by_id[name]
            for name in dict.fromkeys([*names, *ALWAYS_OFFERED, *prompts])
            if name in by_id and name not in self._list_settings(film)
        )

    def _describe_puzzle(self) -> dict[str, Any]:
        puzzle = self._posed
        states = [
            "passed" if result.is_passed else "failed" for result in self._list_seen_results()
        ]
        states += ["untested"] * (len(puzzle.trials) - len(states))
        description = {
            "trials": [
                (as_bilingual(trial.name), state)
                for trial, state in zip(puzzle.trials, states, strict=True)
            ],
            "cost": puzzle_panel.describe_cost(puzzle.cost, self.verdict),
            "note": self._describe_experiments(),
            "test": self._test_count,
        }
        if self._trial is not None:
            return description | self._trial.description | {"shown": self._trial.number}
        self._meter = self._meter.follow(puzzle, self.trace, self.end_us)
        return description | {"meter": puzzle_panel.describe_live_meter(puzzle, self._meter)}

    def _describe_experiments(self) -> Words:
        experiments = self._posed.list_experiments(self.trace)
        if not experiments:
            return Words("", "")
        forms = "Trials leave out experiments such as “{x}”.", "考验不包含“{x}”这样的实验。"
        return say(*forms, x=experiments[-1].partition(":")[0])

    def _show_own_card(self) -> None:
        if self.on_card == self._give_hint:  # a lesson's task brings its own card
            card = puzzle_panel.build_card(self._posed, self.verdict, self._hint_count)
            self.card = {**card, **self.card_extras}


def open_puzzle(puzzle: Puzzle, **options: Any) -> PuzzleLab:
    """Open the lab of a puzzle; this is `Puzzle.lab`."""
    lab = puzzle.start.lab(puzzle.view, **options)
    if not isinstance(lab, PuzzleLab) or lab.film.script is None:
        raise PuzzleError(
            f"the lab {puzzle.view!r} has no script, expected a lab that keeps running"
        )
    lab.pose(puzzle, options)
    return lab
