"""A lab on a simulation: a run, its picture and its script.

A click, a slider and a typed line all add lines to the script, and fork the run. `running_lab` lets
its time pass.

A subject says how to draw its run and which lines its controls stand for. `k8sedu.raft.lab` is an
example.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from operator import attrgetter
from typing import Any, Self

from k8sedu.errors import K8sEduError
from k8sedu.language import Words, say
from k8sedu.puzzles.puzzle import Puzzle
from k8sedu.sim.faults import Fault, read_faults, script_lines
from k8sedu.sim.grammar import has_time, round_time, write_line
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.outcomes import describe_outcome
from k8sedu.sim.scenario import Scenario
from k8sedu.stage.animation.document import Action, Control, Document, Prompt
from k8sedu.stage.animation.script_panel import ListedLine, ScriptPanel
from k8sedu.stage.scenes.parts import ALL, CAPTION, Names
from k8sedu.stage.widgets.explore import RECORDED_CALL, Event, records_call
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions
from k8sedu.stage.widgets.lab_runs import LabRun, LiveDrawing, key_of, list_keys
from k8sedu.stage.widgets.prompts import EXAMPLES_LEAD, PromptGuide, asks_for_help
from k8sedu.stage.widgets.puzzle_lab import PuzzleLab
from k8sedu.stage.widgets.recipes import PROMPT as PROMPT  # noqa: PLC0414 (exported from here)
from k8sedu.stage.widgets.running_lab import (
    EXTEND,
    REMOVE,
    LabActionError,
    change_panel,
    read_number,
)
from k8sedu.stage.widgets.script_listing import WHY, list_outcomes, write_program
from k8sedu.stage.widgets.task_limits import MENU, TaskLimits
from k8sedu.trace import Frozen, LineRecord, Trace
from k8sedu.trace.moments import format_exact_time
from k8sedu.trace.violations import warn_of_violation

EXAMPLES = "examples"
"""The browser's request for lines that the reader could type now."""
LONGER = "longer"
"""The control with which a program continues a run. The reader's run continues by itself."""
MAX_FUTURES = 15
"""How far a typed line may lie beyond the end of the run, in multiples of `future_us`."""
STARTS_OVER = Words(
    "This setting applies from the beginning, so the run has started over with your script.",
    "这项设置从一开始就生效，所以运行已按你的脚本重新开始。",
)


class ScriptLab(PuzzleLab):
    """A simulation that you change while it runs. `trace` is the current run."""

    package: str
    """The name under which a program imports the subject, such as "raft"."""
    view: str
    kinds: Kinds
    menus: Mapping[str, tuple[Action, ...]]
    """The `menu` of a shape → its items, from `build_menu`."""
    examples: tuple[str, ...] = ()
    """The lines that the prompt suggests."""
    changed_parts: Mapping[str, str] = Frozen()
    """A kind of line → the parts of the picture that it reveals; by default, all of them."""
    defers_parts = False
    """Whether the lab has hidden some parts by itself, and not at a program's request."""
    kinds_of_actions: Mapping[str, str] = Frozen()
    """An action → the kind of line that it adds, if that has another name."""
    occasional: tuple[str, ...] = (LONGER,)
    check_typed_lines: Callable[[Sequence[Fault]], object] | None = None
    """Refuses lines before they are simulated, by raising a K8sEduError. After a refusal, the
    prompt tries dozens of other lines to find suggestions.
    """

    def __init__(
        self,
        trace: Trace,
        *,
        title: Words | None = None,
        opens_us: int | None = None,
        is_story: bool = False,
    ) -> None:
        """Open the lab on a run, with the playhead at `opens_us`; see `Explorer` for `is_story`."""
        self.history: History[LabRun, LiveDrawing] = History(
            self.begin_run(trace, title), attrgetter("live")
        )
        self._chosen_parts = None  # "start afresh" hides again what the actions have revealed
        film = change_panel(self.build_film(), opens_running=self.has_clock)
        if opens_us is not None:
            film = replace(film, start=film.step_at(opens_us))
        super().__init__(film, self.handle_event, is_story=is_story)
        self._is_story = False  # the reader acts at the playhead, even during the opening film

    # -- what a subject provides -------------------------------------------------------------------

    @property
    def scenario(self) -> Scenario:
        """The run so far as a scenario."""
        raise NotImplementedError

    def write_experiment(self) -> tuple[str, str]:
        """Return the texts behind "copy scenario" and "Copy as Python"."""
        source = self.scenario.format()
        return source, write_program(self.package, source, self.view)

    def draw_run(self, trace: Trace, title: Words | None) -> LiveDrawing:
        """Return the film of a whole run."""
        raise NotImplementedError

    def list_controls(self) -> Sequence[Control]:
        """Return the controls that add lines. The first three are in view."""
        return ()

    def list_settings(self) -> Sequence[Control]:
        """Return the controls that start the run over; see `start_over`."""
        return ()

    def make_faults(self, event: Event) -> Sequence[Fault]:
        """Return the lines that a menu item or a control stands for."""
        action = event.action or event.control or ""
        name = self.name_thing(event.shape) if event.shape else ""
        kind = self.kinds_of_actions.get(action, action)
        return self.read_lines(f"{kind} {name}", event.time_us)

    def read_lines(self, text: str, now_us: int) -> Sequence[Fault]:
        """Parse lines. Those without a time run now."""
        return read_faults(text, self.trace.system, start_us=now_us)

    def list_forms(self) -> Sequence[str]:
        """Return the syntax of the lines that the prompt takes."""
        return self.kinds.list_forms()

    def spell_line(self, line: LineRecord) -> str:
        """Return a line without its time, in the words of its menu item."""
        return line.text

    def list_line(self, line: LineRecord) -> ListedLine:
        """Return a line with its outcomes, as the script beside the picture shows it."""
        text = write_line(round_time(line.time_us), self.spell_line(line))
        return ListedLine(line.time_us, text, list_outcomes(self.trace.system, line))

    def name_changed_parts(self, fault: Fault) -> str:
        """Return the parts of the picture that a line reveals."""
        return self.changed_parts.get(fault.kind, ALL)

    def outlasts_action(self, line: LineRecord) -> bool:
        """Return whether a later line stays when the reader acts before it."""
        run = self.history.done
        return key_of(line) in run.planned or key_of(line) in run.fixed

    def choose_end_us(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return how long the run lasts after these lines are added."""
        last_us = max([now_us, *(fault.at_us for fault in faults)])
        return max(self.history.done.end_us, last_us + self.future_us)

    def find_consequence(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return the step of the film to which a paused lab plays after these lines."""
        raise NotImplementedError

    # -- what a reader does ------------------------------------------------------------------------

    @property
    def trace(self) -> Trace:
        """The current run."""
        return self.history.done.trace

    @property
    def end_us(self) -> int:
        """The time up to which the run was simulated."""
        return self.history.done.end_us

    def type(self, line: str) -> None:
        """Type a line at the prompt, and go to its consequence.

        Raises:
            K8sEduError: the line is not valid. Then nothing changes.
        """
        event = Event(self.now_us, self.step, control=PROMPT, value=line)
        with self._handling_event():
            if film := self.handle_event(event):
                self.show(replace(film, start=film.until, plays=False, until=None))
        self._finish_event(event)

    def make_room_to_wait(self, end_us: int) -> None:
        """Extend the run as a change of its own, which "undo" takes back."""
        self.history.change(self.history.done.extend_to(end_us))

    @records_call
    def fix_script(self) -> None:
        """Make the lines so far a part of a task, which the reader cannot replace or remove."""
        self.history.amend(self.history.done._replace(fixed=list_keys(self.trace)))
        self.show(change_panel(self.film, lines=self._list_lines()))

    def pose(self, puzzle: Puzzle, options: Mapping[str, object]) -> None:
        """Set a puzzle, whose start the reader cannot replace or remove."""
        self.history.amend(self.history.done._replace(fixed=list_keys(self.trace)))
        self.film = change_panel(self.film, lines=self._list_lines())
        super().pose(puzzle, options)

    def load_lines(self, lines: Sequence[Fault], files: Mapping[str, str]) -> None:  # noqa: ARG002 (only a cluster has manifests)
        """Add the lines of a saved answer, which stay when the reader acts before them."""
        old = self.history.done
        at_us = min(line.at_us for line in lines)
        end_us = self.choose_end_us(lines, at_us)
        run = old.add_lines(lines, at_us=at_us, end_us=end_us, keeps=lambda _: True)
        self._change_run(run._replace(planned=list_keys(run.trace)), lines)
        self.show(self.build_film())

    def offers_action(self, name: str) -> bool:
        """Return whether the puzzle allows the kind of line that a menu item adds."""
        is_line = any(kind.name == name for kind in self.kinds)
        return not is_line or self._posed.allows_kind(name)

    def draw_slides(self, start_us: int, end_us: int) -> Document:
        """Return a period of the run, with its version for slides."""
        return self._play_period(self.view, start_us, end_us)

    def list_task_controls(self) -> dict[str, str]:
        """Return the ids of `Explorer.list_task_controls`, and one for each kind of line."""
        kinds = {**{kind.name: kind.name for kind in self.kinds}, **self.kinds_of_actions}
        return super().list_task_controls() | {
            MENU + name: MENU + kind for name, kind in kinds.items()
        }

    def act(self, event: Event) -> None:
        """Handle an event as if the reader had caused it, if the current task allows it."""
        try:
            if event.control == EXAMPLES or (
                event.control == PROMPT and asks_for_help(event.value)
            ):
                examples = self._build_guide(event).list_examples()
                self.send({"examples": examples, "words": EXAMPLES_LEAD, "done": True})
                return
            if self.is_watched and event.action != WHY.name:
                self._check_limits(event)
        except K8sEduError as error:
            self.send({"error": str(error)})
            return
        if self.defers_parts and self.film.script and event.control in self.film.script.settings:
            self.reveal_parts([ALL])  # a setting changes the whole run
        super().act(event)

    def answer_error(self, event: Event, error: K8sEduError) -> dict[str, Any]:
        """Return the reply to an event that has failed. A browser may show either language."""
        if event.control != PROMPT:
            return super().answer_error(event, error)
        words = self._build_guide(event).answer(str(event.value), error)
        return {"error": words.in_(self.film.language), "words": words}

    def handle_event(self, event: Event) -> Document | None:
        """Carry out an event, and return the new film. A subject handles its settings first."""
        run = self.history.done
        if event.control == UNDO.id:
            self.history.undo()
            return self.build_film()
        if event.control == EXTEND:
            return self.extend_run(read_number(event.value))
        if event.control == LONGER:
            self.history.change(run.extend_to(run.end_us + self.future_us))
            return self.build_film()
        if event.control == REMOVE:
            return self._remove_line(read_number(event.value))
        if event.control == PROMPT:
            return self._add_typed_lines(str(event.value or ""), event.time_us)
        return self.add_lines(self.make_faults(event), event.time_us)

    # -- changing the run --------------------------------------------------------------------------

    def begin_run(self, trace: Trace, title: Words | None = None) -> LabRun:
        """Return a run that has none of the reader's lines yet."""
        return LabRun(trace, self.draw_run(trace, title), title, given=list_keys(trace))

    def add_lines(self, faults: Sequence[Fault], now_us: int) -> Document:
        """Fork the run with an action, and return the film that plays to its consequence."""
        old = self.history.done
        at_us = min((fault.at_us for fault in faults), default=now_us)
        end_us = self.choose_end_us(faults, at_us)
        keeps = partial(self._keeps_line, faults)
        self._change_run(old.add_lines(faults, at_us=at_us, end_us=end_us, keeps=keeps), faults)
        replaced = [line for line in old.trace.script if line.time_us > at_us and not keeps(line)]
        first_line = self.spell_line(replaced[0]) if replaced else ""
        notice = describe_replaced_actions(len(replaced), first_line)
        notice = notice or self._describe_futile_line(at_us)
        film = self.build_film()
        until = self.find_consequence(faults, at_us)
        # A program acts at the playhead, so moving that would change the time of its next action.
        if self.is_watched:
            until = min([until, *map(film.step_at, self._list_earlier_ends_us(at_us))])
        return replace(film, plays=True, until=until, notice=notice)

    def _list_earlier_ends_us(self, now_us: int) -> list[int]:
        """Return when earlier lines end, as a partition does. A lab that played past such a moment
        would seem to credit the reader's action with its effects.
        """
        lines = (line for line in self.trace.script if line.time_us < now_us)
        ends_us = (self.trace[index].time_us for line in lines for index in line.end_steps)
        return [end_us for end_us in ends_us if end_us > now_us]

    def _keeps_line(self, added: Sequence[Fault], line: LineRecord) -> bool:
        if self.puzzle is None or self.outlasts_action(line):
            return self.outlasts_action(line)
        return self.is_protected(read_faults(line.text, self.trace.system)[0], added)

    def start_over(self, trace: Trace) -> Document:
        """Replace the run by one with other settings, and return the film that says so."""
        old = self.history.done
        self.history.change(old._replace(trace=trace, live=self.draw_run(trace, old.title)))
        # A program that changes a setting expects to stay at its step.
        return replace(self.build_film(), notice=STARTS_OVER, start=0 if self.is_watched else None)

    def _add_typed_lines(self, text: str, now_us: int) -> Document | None:
        faults = self.read_lines(text, now_us)
        if not faults:
            return None
        TaskLimits.of(self.card).check_lines(fault.kind for fault in faults)
        if self.check_typed_lines:
            self.check_typed_lines(faults)
        old = self.history.done
        check_reach(max(fault.at_us for fault in faults), old.end_us + MAX_FUTURES * self.future_us)
        first_us = min(fault.at_us for fault in faults)
        if any(has_time(str(line)) for line in script_lines(text)):
            end_us = self.choose_end_us(faults, now_us)
            self._change_run(
                old.add_lines(faults, at_us=first_us, end_us=end_us, keeps=lambda _: True), faults
            )
            film = replace(self.build_film(), notice=_describe_new_past(first_us, now_us))
        else:
            film = self.add_lines(faults, now_us)
        # Some systems store the end of a line with `until` as a later line.
        added = list_keys(self.trace) - list_keys(old.trace)
        planned = old.planned.union(key for key in added if not film.plays or key[0] > first_us)
        self.history.amend(self.history.done._replace(planned=planned))
        return film

    def _remove_line(self, number: int) -> Document:
        run = self.history.done
        script = run.trace.script
        if not 1 <= number <= len(script):
            raise LabActionError(
                say("The script has no line {n}.", "脚本没有第 {n} 行。", n=number).in_()
            )
        line = script[number - 1]
        if key_of(line) in run.fixed or (self.card and run.is_setup(line)):
            raise LabActionError(
                say("This line belongs to the task.", "这一行是任务的一部分。").in_()
            )
        return self.run_without(line)

    def run_without(self, line: LineRecord) -> Document:
        """Run the script again without one of its lines, and return the new film."""
        now_us = self.now_us
        self._change_run(self.history.done.remove_line(line), ())
        return replace(self.build_film(), notice=_describe_new_past(line.time_us, now_us + 1))

    def continue_run(self, end_us: int) -> None:
        """Simulate the run up to a later time, as a part of the last change."""
        self.history.amend(self.history.done.extend_to(end_us))

    def _change_run(self, run: LabRun, faults: Iterable[Fault]) -> None:
        """Continue with another run, and reveal the parts that its new lines change."""
        warn_of_violation(run.trace[-1])
        self.history.change(run)
        self.reveal_parts(map(self.name_changed_parts, faults))

    def defer_parts(self, names: Names) -> None:
        """Hide these parts until an action changes them. The lab's recipe stays the same."""
        self._chosen_parts = self.film.parts, self.film.parts.choose(hide=names)
        self.defers_parts = True
        self._sent = None  # this is still the first film, which a live page need not draw
        self.show(self.film)
        self._beginning = self._capture_beginning()

    def show_parts(self, parts: Names | None = None, *, hide: Names | None = None) -> Self:
        """Show only some parts of the picture from now on, as in `Trace.play`. Return the lab."""
        self.defers_parts = False
        return super().show_parts(parts, hide=hide)

    def reveal_parts(self, names: Iterable[str]) -> None:
        """From now on, show the caption and these parts, too."""
        if self._chosen_parts is not None:
            parts, visible = self._chosen_parts
            self._chosen_parts = parts, visible | parts.choose(show=",".join([CAPTION, *names]))

    # -- the film ----------------------------------------------------------------------------------

    def build_film(self) -> Document:
        """Return the film of the current run with its menus, controls and script."""
        settings = self.list_settings()
        panel = ScriptPanel(
            lines=self._list_lines(),
            settings=tuple(setting.id for setting in settings),
            can_undo=self.history.can_undo,
            can_continue=self.has_clock and self.trace[-1].kind != "violation",
            min_slowdown=self.min_slowdown if self.has_clock else 0,
            is_steady=self.is_steady,
        )
        prompt = Prompt(PROMPT, Words("script line", "脚本命令"), known=self.examples)
        source, program = self.write_experiment()
        return replace(
            self.history.done.live.document,
            menus=self.menus,
            controls=(*self.list_controls(), *settings, UNDO, prompt),
            script=panel,
            source=source,
            program=program,
        )

    def _list_lines(self) -> tuple[ListedLine, ...]:
        run = self.history.done
        return tuple(
            self.list_line(line)._replace(
                is_fixed=key_of(line) in run.fixed, is_setup=run.is_setup(line)
            )
            for line in run.trace.script
        )

    def _build_guide(self, event: Event) -> PromptGuide:
        def run_line(text: str) -> None:
            self.on_action(event._replace(control=PROMPT, value=text))

        return PromptGuide(self, run_line, self.list_forms(), event.time_us)

    def _describe_futile_line(self, at_us: int) -> str | Words:
        """Return why the newest line at this time has changed nothing, if that is so."""
        lines = [line.rewind_to(at_us) for line in self.trace.script if line.time_us == at_us]
        return (
            describe_outcome(self.trace.system, lines[-1]) if lines and lines[-1].is_futile else ""
        )

    def _check_limits(self, event: Event) -> None:
        if event.action == RECORDED_CALL:
            return  # it repeats a call from Python, such as `wait`, and is not a menu item
        limits = TaskLimits.of(self.card)
        if event.shape and event.action:
            limits.check_lines([self.kinds_of_actions.get(event.action, event.action)])
        elif event.control not in (None, PROMPT, REMOVE, EXTEND, UNDO.id):
            limits.check_control(str(event.control))

    def _would_undo_preparation(self) -> bool:
        start: History[LabRun, LiveDrawing] = self._beginning.state["history"]
        return start.can_undo and self.history.change_count <= start.change_count


def check_reach(time_us: int, latest_us: int) -> None:
    """Refuse a line for which the reader would have to wait while the lab draws the way there."""
    if time_us > latest_us:
        sentence = say(
            "That is too far ahead; choose a time up to {time}.",
            "这个时间太远了，请选择不晚于 {time} 的时间。",
            time=format_exact_time(latest_us),
        )
        raise LabActionError(sentence.in_())


def _describe_new_past(change_us: int, now_us: int) -> str | Words:
    if change_us >= now_us:
        return ""
    return say(
        "The run was simulated again from {time} on.",
        "已从 {time} 起重新模拟这次运行。",
        time=format_exact_time(round_time(change_us)),
    )
