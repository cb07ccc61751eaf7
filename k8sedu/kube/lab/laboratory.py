"""The live laboratory of a cluster: type `scale deployment/web --replicas=5`, click a node to crash
it, and watch what happens next.

Each action adds a line at the current time of the film. The run continues from there, and
everything that came later is replaced, with a notice. Commands that only read, such as
`get pods`, and invalid commands print their output and change nothing.

Left out: several users at once. `kube.apiserver.tell` shows how their writes conflict.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, Self

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.examples import WEB
from k8sedu.kube.kubectl import Result
from k8sedu.kube.lab import controls as panel
from k8sedu.kube.lab import prompt
from k8sedu.kube.lab.drawing import PACE, WHOLE_CLUSTER, Drawer
from k8sedu.kube.lab.manifest_editor import OwnObjects
from k8sedu.kube.lab.menu_commands import (
    OPEN,
    OUTAGES,
    SHOP,
    VIEWS,
    Picture,
    choose_picture,
    command_for_click,
    drop_why,
    name_thing,
)
from k8sedu.kube.lab.own_state import DesignRuns
from k8sedu.kube.lab.pictures import find_scalable_workload
from k8sedu.kube.lab.plan import Plan, Runs, check_wait, parse_line, plan_first_apply
from k8sedu.kube.lab.session_export import program, scenario_of, scenario_text
from k8sedu.kube.lab.shop_picture import (
    choose_window_us,
    is_shop_shape,
    name_shop_shape,
    write_shop_line,
)
from k8sedu.kube.lab.workbench import Change, Offer, RefusedChangeError, Workbench, check_applied
from k8sedu.kube.proxy.lab.shop_pace import read_window_us
from k8sedu.kube.sim import ClusterError, Settings
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.kube.views.cluster.film import Shows, wish_for
from k8sedu.kube.views.cluster.picture.arrangement import Wishes
from k8sedu.kube.views.cluster.picture.parts import ALL_PARTS, PARTS
from k8sedu.language import LANGUAGES, Words, as_bilingual, say
from k8sedu.limits import LAB_NODES, LAB_STEPS
from k8sedu.puzzles.puzzle import Puzzle
from k8sedu.sim.faults import Fault, read_faults
from k8sedu.sim.grammar import format_time
from k8sedu.sim.scenario import Scenario
from k8sedu.stage.animation.document import Button, Control, Document
from k8sedu.stage.animation.script_panel import ScriptPanel
from k8sedu.stage.scenes.parts import ALL, Names
from k8sedu.stage.widgets.explore import Event
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions
from k8sedu.stage.widgets.prompts import asks_for_help
from k8sedu.stage.widgets.puzzle_lab import PuzzleLab
from k8sedu.stage.widgets.running_lab import (
    EXTEND,
    REMOVE,
    LabActionError,
    Pace,
    change_panel,
    read_number,
)
from k8sedu.stage.widgets.script_listing import WHY
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.moments import end_of
from k8sedu.trace.scalars import Duration

RUN_AFTER_ACTION_US = PACE.future_us
"""The simulated time for which a run continues after an action, in most pictures."""
OPENING_S = 10
"""How many seconds the film plays when the laboratory opens."""
CATCHING_UP_S = 2
"""How many seconds the film takes to catch up with a command that was typed while it played."""
SHOP_STEPS_PER_SECOND = 10
"""A run with customers takes more memory, so it reaches its limit after about half an hour."""
SWITCH = "switch_view"
"""The id of the button that leads back. The player offers it beside every task."""
OVERVIEW = "overview"
"""The same button in the shop, which needs its room for other controls."""


class Laboratory(PuzzleLab):
    """An interactive cluster. `trace` is the current run, for charts, tables and `kube.why`.

    >>> from k8sedu import kube
    >>> laboratory = kube.lab()
    >>> laboratory.type("scale deployment/web --replicas=5").lines
    ('deployment.apps/web scaled',)
    >>> len(laboratory.trace[-1].frame.pods)
    5
    """

    picture_arguments = ("view", "only")
    steps_per_second = 1

    def __init__(
        self,
        manifest: str = WEB,
        *,
        settings: Settings,
        seed: int = 0,
        language: str | None = None,
        shows: Shows = "all",
        opens_with: str = "",
        prepared: Sequence[str] = (),
        view: str = "cluster",
        only: str | None = None,
        run: Trace | None = None,
        controls: Sequence[Offer | str] | None = None,
        window: Duration | None = None,
    ) -> None:
        """Create the cluster, wait until nothing changes in it, and run the prepared lines. The
        film begins after these lines have run. With a `run`, continue that run instead.
        """
        LAB_NODES.check("nodes", settings.nodes)
        self.language = language
        self.shows: Shows = shows
        """Whether the picture always has the control plane, or only if the run involves it."""
        self.opens_with = opens_with
        self._first_picture = choose_picture(view, only)
        self.printed = Result()
        """The output of the last command."""
        self._input_text = ""
        self._explanation = Words("", "")
        self._output_time_us: int | None = None
        """The simulated time that the last output describes, or None if that is the end of the
        run.
        """
        self._wishes = Wishes(ALL_PARTS)
        self._offers_why = True
        if view == SHOP:
            self.steps_per_second = SHOP_STEPS_PER_SECOND
        has_workbench = controls is not None or view == SHOP
        self._runs = Runs(settings, seed=seed, observers=[OwnObjects] if has_workbench else [])
        plan, since_us = (
            self._plan_opening(manifest, prepared) if run is None else self._plan_replay(run)
        )
        self._since_us = since_us
        """The film leaves out everything before this time."""
        self._opening = plan
        window_us = read_window_us(window, choose_window_us(self._runs.run(plan)))
        self._drawer = Drawer(self._runs, since_us, window_us)
        self._choose_picture(self._first_picture)
        self._workbench = Workbench(self._runs, controls, plan) if has_workbench else None
        self.history: History[Plan, Trace] = History(plan, self._runs.run)
        film = self._build_film(None if run is None else plan.end_us)
        film = film if view == SHOP else replace(film, lasts_s=OPENING_S)
        opening = change_panel(film, opens_running=self.min_slowdown > 0)
        super().__init__(opening, self._handle_lab_event, is_story=run is None)
        self._story_end_us = plan.end_us if run is None else 0
        self._is_story = False  # its first film gets longer; see `_handle_browser_message`

    def _plan_opening(self, manifest: str, prepared: Sequence[str]) -> tuple[Plan, int]:
        """Return the plan of the opening run, and the time at which the film begins."""
        plan = plan_first_apply(self._runs, manifest)
        for line in prepared:
            plan = plan.then(parse_line(line, plan.end_us), run_us=RUN_AFTER_ACTION_US)
        return plan, plan.end_us if prepared else 0

    def _plan_replay(self, run: Trace) -> tuple[Plan, int]:
        """Return the plan of an earlier run, and 0, because the film shows all of it."""
        parameters = run.parameters
        self._runs = Runs(
            self._runs.settings,
            seed=run.seed,
            observers=self._runs.observers,
            files=parameters.files,
            without=parameters["without"],
        )
        plan = Plan(read_faults(parameters.lines, SYSTEM), Frozen(parameters.files), end_of(run))
        if self._runs.run(plan).fork_point(run) < len(run):
            raise ClusterError(
                "a lab cannot repeat this run, because it has controllers= or more replicas than a"
                " lab allows, or is from a served cluster or another release; try run.fork()"
            )
        return plan, 0

    # -- from Python -------------------------------------------------------------------------------

    @property
    def trace(self) -> Trace:
        """The current run."""
        return self.history.run

    @property
    def end_us(self) -> int:
        """The time up to which the run was simulated."""
        return self.history.done.end_us

    @property
    def scenario(self) -> Scenario:
        """The session so far as a scenario."""
        return scenario_of(self.trace)

    def type(self, line: str) -> Result:
        """Run a line at the end of the run: a kubectl command, a fault, or the behavior of an
        image. Return the output.
        """
        self.act(self._make_event_at_end(control="command", value=line))
        return self.printed

    def ask(self, replicas: int) -> None:
        """Set the desired number of Pods, like moving the slider."""
        self.act(self._make_event_at_end(control="replicas", value=replicas))

    def delete(self, name: str) -> None:
        """Delete a Pod, like the action in the Pod's menu."""
        shape = f"pod/{name}" if "/" in name else f"pod/default/{name}"
        self.act(self._make_event_at_end(action="delete", shape=shape))

    def show(self, document: Document | str | None = None, *, only: str | None = None) -> None:
        """Show the control plane ("all") or hide it ("pods"), a `view` of `lab`, or a film.

        Without an argument, show the lab as `Player.show` does.
        """
        if document is None or isinstance(document, Document):
            super().show(document)
        elif document in {"all", "pods"}:
            self.act(self._make_event_at_end(control="shows", value=document))
        else:
            self.act(
                self._make_event_at_end(action=choose_picture(document, only).view, shape=only)
            )

    def show_parts(self, parts: Names | None = None, *, hide: Names | None = None) -> Self:
        """Show only some parts of the picture from now on, as in `Trace.play`. Return the lab."""
        if self.film.parts is PARTS:
            visible = PARTS.choose(show=ALL if parts is None else parts, hide=hide or ())
            self._wishes = Wishes(visible, PARTS.find_named(parts or ()))
            # Whoever hides the reasons does not want "Why?" to give them away.
            self._offers_why = "reasons" not in PARTS.find_named(hide or ())
        elif self._picture.view == SHOP:
            self._drawer.shop.unfold(self.film.parts.find_named(parts or ()))
        if self.film.parts is PARTS or self._picture.view == SHOP:
            picture = self._build_film()
            changes = {
                name: getattr(picture, name) for name in ("frames", "phone", "menus", "controls")
            }
            self.film = replace(self.film, **changes)
        return super().show_parts(parts, hide=hide)

    def load_lines(self, lines: Sequence[Fault], files: Mapping[str, str]) -> None:
        """Add the lines of a saved answer, with their times and manifests, as the reader's own."""
        plan = self.history.done._replace(files=self.history.done.files.evolve(**files))
        for line in lines:
            plan = plan.then(line, run_us=self.future_us, keeps=lambda *_: True)
        self.history.change(plan)
        self.show(self._build_film(lines[-1].at_us))

    def pose(self, puzzle: Puzzle, options: Mapping[str, object]) -> None:
        """Set a puzzle, and keep its experiments out of the lines that the controls write."""
        if self._workbench:
            self._workbench.design = DesignRuns(puzzle, self._runs, self._opening)
        super().pose(puzzle, options)

    def begin_trial(self, begin_us: int) -> None:
        """Let the shop count its customers from the beginning of a trial."""
        if self._picture.view == SHOP:
            self._drawer.shop.begin_trial(self.trace, begin_us)
            self.show(self._build_film(begin_us))

    def draw_slides(self, start_us: int, end_us: int) -> Document:  # noqa: ARG002 (an override)
        """Return the run from a time to its end, with its version for slides."""
        plan = self.history.done
        return self._drawer.draw_slides(plan, self._picture, self._choose_wishes(), start_us)

    def _make_event_at_end(self, **fields: str | int | None) -> Event:
        return Event(time_us=self.history.done.end_us, step=len(self.film.frames) - 1, **fields)  # type: ignore[arg-type]  # names of its fields

    # -- actions of the reader ---------------------------------------------------------------------

    def _handle_browser_message(
        self, widget: object, content: dict[str, Any], buffers: object
    ) -> None:
        is_first = self.history.change_count == 0 and content.get("is_playing")
        end_us = self._story_end_us
        if is_first and content["time_us"] < end_us and content.get("action") != WHY.name:
            # A first action during the opening applies to its end, and so keeps the story.
            content = content | {"time_us": end_us, "step": self.film.step_at(end_us)}
        super()._handle_browser_message(widget, content, buffers)

    def _replay_call(self, event: Event) -> Document | None:
        # `wait` starts from a step of the film, which is otherwise not drawn while a lab resumes.
        self.is_resuming = False
        self.film = self._build_film()
        return super()._replay_call(event)

    def name_thing(self, shape: str) -> str:
        """Return the name that `explain` uses for a shape."""
        if is_shop_shape(shape):
            return name_shop_shape(shape, self.trace)
        return name_thing(shape, self.trace[-1].expect_frame())

    def act(self, event: Event) -> None:
        """Handle an event. A "Why?" is listed in `events`, because a task can ask for it."""
        super().act(event)
        if self.asks_why(event):
            self._finish_event(event)

    def answer_error(self, event: Event, error: K8sEduError) -> dict[str, Any]:
        """Return the reply to an event that has failed, in both languages if it has them."""
        reply = super().answer_error(event, error)
        return reply | {"words": error.words} if isinstance(error, RefusedChangeError) else reply

    def asks_why(self, event: Event) -> bool:
        """Without a box beside the shape, the explanation goes to the command prompt."""
        return super().asks_why(event) and self.is_watched and self.film.script is not None

    def continue_run(self, end_us: int) -> None:
        """Simulate the run up to a later time, as a part of the last change."""
        LAB_STEPS.check("the number of steps", len(self.film.frames))
        self.history.amend(self.history.done._replace(end_us=max(end_us, self.end_us)))

    def _handle_lab_event(self, event: Event) -> Document:
        """Handle an action of the reader and return the new film."""
        if event.control == EXTEND:
            return self.extend_run(read_number(event.value))
        plan = self.history.done
        self.printed = Result()
        self._input_text = ""
        self._explanation = Words("", "")
        self._output_time_us = None
        event_ms = -(-max(0, event.time_us) // 1_000)  # rounded up
        now_us = min(event_ms * 1_000, plan.end_us)
        if self._picture.view == SHOP:  # it also shows the prepared customers
            now_us = max(now_us, self._since_us)
        if event.action in VIEWS or event.control in (SWITCH, OVERVIEW):
            self._choose_picture(self._picture_after(event))
            return self._build_film(plan.end_us)
        if event.control == UNDO.id:
            self.history.undo()
            return self._build_film(now_us)
        if event.control == REMOVE:
            self._remove_line(read_number(event.value))
            return self._build_film(now_us)
        if event.action == OPEN or event.control == "shows":
            self.shows = "pods" if event.value == "pods" else "all"
            self._choose_picture(WHOLE_CLUSTER)
            return self._build_film(now_us)
        if event.control in {"on", "quiet"}:  # the buttons that let time pass
            self.history.change(
                plan._replace(end_us=plan.end_us + RUN_AFTER_ACTION_US)
                if event.control == "on"
                else self._runs.quiet(plan)
            )
            # A running lab would take minutes to get there.
            return self._build_film(self.end_us if event.is_playing else plan.end_us, plays=True)
        return self._act_on_cluster(event, now_us)

    def _act_on_cluster(self, event: Event, now_us: int) -> Document:
        """Handle an event that stands for a line or a question, and return the new film."""
        plan = self.history.done
        if self._workbench and (change := self._workbench.read_event(event, plan)):
            return self._run_change(plan, change, now_us)
        if event.control == "manifest":
            name = f"web-{len(plan.files) + 1}.yaml"
            files = plan.files.evolve(**{name: str(event.value)})
            return self._run_line(plan._replace(files=files), f"apply {name}", now_us)
        if event.action == WHY.name:
            explanation = self.trace.explain(self.name_thing(event.shape or ""), at=f"{now_us}us")
            texts = (str(replace(explanation, language=code)) for code in LANGUAGES)
            self._explanation = Words(*texts)
            return self._build_film()
        text = self._event_to_command(event, self.trace.at(now_us).frame or Frozen())
        if event.action in OUTAGES:
            return self._run_outage(plan, text, now_us)
        is_typed = event.control == "command"
        return self._run_line(plan, text, now_us, is_playing=event.is_playing, is_typed=is_typed)

    def _remove_line(self, number: int) -> None:
        lines = panel.list_visible_lines(self.trace, self._since_us)
        if not 1 <= number <= len(lines):
            forms = "The script has no line {n}.", "脚本没有第 {n} 行。"
            raise LabActionError(say(*forms, n=number).in_())
        self.history.change(panel.remove_line(self.history.done, self.trace, lines[number - 1]))

    def _choose_picture(self, picture: Picture) -> None:
        self._picture = picture
        pace = self._drawer.choose_pace(picture.view)
        self.future_us = pace.future_us
        self.extension_us = pace.extension_us
        self.min_slowdown = pace.min_slowdown

    def _picture_after(self, event: Event) -> Picture:
        """Return the picture that a menu action opens, or that the `SWITCH` button leads to."""
        if event.action:
            # The ID of a Pod's shape can end in a suffix such as "#4510"; see `pod_of`.
            return Picture(event.action, event.shape and event.shape.partition("#")[0])
        return self._first_picture if self._picture == WHOLE_CLUSTER else WHOLE_CLUSTER

    def _run_outage(self, plan: Plan, text: str, now_us: int) -> Document:
        """Make a node fail, and run until the control plane has noticed it, which takes much longer
        than the consequences of other actions.
        """
        line = parse_line(text, now_us)
        new_plan = plan.then(line, run_us=RUN_AFTER_ACTION_US, keeps=self.is_protected)
        self.history.change(self._runs.extend_until_noticed(new_plan, line.arguments.target))
        self.printed = Result((line.format(SYSTEM),))
        return self._play_new_line(plan, now_us)

    def _run_change(self, plan: Plan, change: Change, now_us: int) -> Document:
        """Run the lines of a control. If kubectl refuses one, nothing changes."""
        new_plan = plan._replace(files=plan.files.evolve(**dict(change.files)))
        for text in change.lines:
            line = parse_line(text, now_us)
            new_plan = new_plan.then(line, run_us=self.future_us, keeps=self.is_protected)
        output = Result((line.format(SYSTEM),))
        if line.kind == "command":
            output = panel.find_output(self._runs.run(new_plan), now_us) or output
            check_applied(self._runs.run(new_plan), now_us, output)
        self.history.change(new_plan)
        self.printed = output
        return self._play_new_line(plan, now_us, len(change.lines))

    def _play_new_line(self, old_plan: Plan, now_us: int, count: int = 1) -> Document:
        """Return the film that plays a new line, with a notice if it has replaced later lines."""
        lines_kept = len(self.history.done.lines) - count  # all but the new ones
        replaced_count = len(old_plan.lines) - lines_kept
        film = self._build_film(now_us, plays=True)
        return replace(film, notice=describe_replaced_actions(replaced_count) or film.notice)

    def _event_to_command(self, event: Event, frame: Frozen) -> str:
        """Return the command that has the same effect as an action."""
        if event.action and is_shop_shape(event.shape or ""):
            return write_shop_line(event, self.trace)
        if event.action:
            return command_for_click(event.action, event.shape or "", frame)
        if event.control == "command":
            return str(event.value)
        if event.control != "replicas":
            raise LabActionError(f"got {event.control!r:.60}, expected one of the lab's controls.")
        return f"scale {find_scalable_workload(frame)} --replicas={round(float(event.value or 0))}"

    def _run_line(
        self,
        plan: Plan,
        text: str,
        now_us: int,
        *,
        is_playing: bool = False,
        is_typed: bool = False,
    ) -> Document:
        """Run a line at a point in time. If the line is not valid, the error appears next to the
        input field, where you can correct the line. Only a typed line gets suggestions.
        """
        if not text.strip():
            return self._build_film()
        guide = prompt.build_guide(self, lambda text: self._enter_line(plan, text, now_us), now_us)
        # While a film plays to its end, a query describes that end, and the film catches up.
        is_playing = is_playing and self.film.script is None
        try:
            if asks_for_help(text):
                self._explanation = guide.print_examples("kubectl help")
                answer: Result | None = Result((*self._explanation.in_(self.language).split("\n"),))
            elif (
                answer := self._enter_line(plan, text, now_us, is_playing=is_playing)
            ) and is_typed:
                self._explanation = prompt.explain_failure(guide, text, answer)
        except K8sEduError as error:
            self._explanation = guide.answer(text, error) if is_typed else as_bilingual(str(error))
            answer = Result(problem=self._explanation.in_(self.language), exit=1)
        at_us = now_us if any(self._explanation) else parse_line(text, now_us).at_us
        if answer is not None:
            self.printed = answer
            self._input_text = text if answer.exit else ""
            if is_playing:
                return replace(self._build_film(now_us, plays=True), lasts_s=CATCHING_UP_S)
            self._output_time_us = at_us if at_us < plan.end_us else None
            # A query during the opening story is about its end, so the picture goes there, too.
            return self._build_film(now_us if now_us == self._story_end_us else None)
        if self.opens_with and text.removeprefix("kubectl ").startswith(self.opens_with):
            self.shows = "all"
        output = panel.find_output(self.trace, at_us)
        self.printed = output or Result((parse_line(text, now_us).format(SYSTEM),))
        if is_typed:
            self._explanation = prompt.explain_failure(guide, text, self.printed)
        return self._play_new_line(plan, now_us)

    def _enter_line(
        self, plan: Plan, text: str, now_us: int, *, is_playing: bool = False
    ) -> Result | None:
        """Return the output of a line that changes nothing, or else add the line to the run."""
        line = parse_line(text, now_us)
        check_wait(line, since_us=plan.end_us)
        if line.kind == "command":
            cluster = self._runs.at(plan, plan.end_us if is_playing else line.at_us)
            if (answer := cluster.ask(line.arguments.text)) is not None:
                return answer
        self.history.change(plan.then(line, run_us=self.future_us, keeps=self.is_protected))
        return None

    # -- the film ----------------------------------------------------------------------------------

    def build_film(self) -> Document:
        """Return the film of the current run with its menus, controls and script."""
        return self._build_film()

    def _build_film(self, from_us: int | None = None, *, plays: bool = False) -> Document:
        """Return the run as an interactive film that opens at `from_us`. If it is None, the film
        keeps its current position.
        """
        if self.is_resuming:
            return self.film
        film, times, view = self._drawer.draw(
            self.history.done, self._picture, self._choose_wishes()
        )
        if not self._offers_why:
            film = replace(film, menus=drop_why(film.menus))
        start = None
        if self._picture != WHOLE_CLUSTER and from_us is not None and times[0] == times[-1]:
            # No time passes in the picture of a Pod, so show the result at once.
            from_us = times[-1]
            plays = False
        # Between two frames, a playing film starts at the later one, a paused film at the earlier.
        if from_us is not None and plays:
            start = min(bisect_left(times, from_us), len(times) - 1)
        elif from_us is not None:
            start = max(bisect_right(times, from_us) - 1, 0)
        return replace(
            film,
            language=self.language,
            controls=tuple(self._build_controls()),
            script=self._build_panel(self._drawer.choose_pace(view)) if self.has_clock else None,
            source=scenario_text(self.trace),
            program=program(self.trace, SHOP if view == SHOP else ""),
            plays=plays,
            start=start,
            until=len(times) - 1 if plays else None,
        )

    def _build_panel(self, pace: Pace) -> ScriptPanel:
        return ScriptPanel(
            lines=panel.list_script(self.trace, self._since_us, self._opening),
            settings=(),
            can_undo=self.history.can_undo,
            can_continue=pace.min_slowdown > 0 and self.trace[-1].kind != "violation",
            min_slowdown=pace.min_slowdown,
            is_steady=pace.is_steady,
        )

    def _choose_wishes(self) -> Wishes:
        return self._wishes._replace(named=self._wishes.named | wish_for(self.shows).named)

    def _build_controls(self) -> Iterator[Control]:
        plan = self.history.done
        frame = self.trace[-1].frame or Frozen()
        text = "\n".join(filter(None, (*self.printed.lines, self.printed.problem)))
        output: str | Words = text
        if self._output_time_us is not None:
            forms = "# at {t}, as in the picture\n{x}", "# {t}，与画面一致\n{x}"
            time = format_time(self._output_time_us)
            output = Words(*(form.format(t=time, x=text) for form in forms))
        yield panel.build_prompt(plan, frame, self._since_us)._replace(
            value=self._input_text,
            printed=self._explanation if any(self._explanation) else output,
            failed=bool(self.printed.exit),
        )
        other_picture = self._picture_after(Event(0, 0, control=SWITCH))
        if self._workbench:
            yield from self._workbench.list_controls(plan)
        if other_picture != self._picture:
            yield Button(
                OVERVIEW if self._picture.view == SHOP else SWITCH, VIEWS[other_picture.view]
            )
        yield from panel.TIME_CONTROLS if self._workbench else panel.list_controls(plan, frame)
        may_show_plane = self._picture == WHOLE_CLUSTER and "control_plane" in self._wishes.visible
        if self.shows == "pods" and may_show_plane:
            yield Button("shows", Words("show the control plane", "显示控制平面"))
