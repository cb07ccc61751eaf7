"""The live laboratory of a cluster: type `scale deployment/web --replicas=5`, click a node to crash
it, and watch what happens next.

Each action adds a line at the current time of the film. The run continues from there, and
everything that came later is replaced, with a notice. Commands that only read, such as
`get pods`, and invalid commands print their output and change nothing.

Left out: several users at once. `kube.apiserver.tell` shows how their writes conflict.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.host.progress import doing
from k8sedu.kube.api.examples import WEB
from k8sedu.kube.apiserver.object_history import SubjectError
from k8sedu.kube.kubectl import Result
from k8sedu.kube.lab.menu_commands import (
    MENUS,
    OPEN,
    OUTAGES,
    VIEWS,
    WHY,
    command_for_click,
    pod_of,
)
from k8sedu.kube.lab.pictures import (
    Drawing,
    drawing_of,
    find_scalable_workload,
    known_commands,
    manifest_of,
    replicas_of,
)
from k8sedu.kube.lab.plan import SECOND_US, Plan, Runs, check_wait
from k8sedu.kube.lab.session_export import program, scenario_of, scenario_text
from k8sedu.kube.sim import ClusterError, Settings
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.kube.sim.run import STARTING
from k8sedu.kube.views.cluster.film import Shows
from k8sedu.kube.views.cluster.pods import explain
from k8sedu.kube.views.scaling_run import ScalingError
from k8sedu.language import LANGUAGES, Words, say, using_language
from k8sedu.limits import LAB_NODES
from k8sedu.loading.suggestions import expected, keywords
from k8sedu.sim.faults import Fault, read_faults
from k8sedu.sim.grammar import format_time
from k8sedu.sim.scenario import Scenario
from k8sedu.stage.animation.document import Button, Control, Document, Prompt, Slider, TextBox
from k8sedu.stage.animation.excerpts import cut_film
from k8sedu.stage.widgets.explore import Event, Explorer, opens
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.moments import end_of
from k8sedu.trace.view_options import takes

RUN_AFTER_ACTION_US = 10 * SECOND_US
"""The simulated time for which a run continues after an action."""
OPENING_S = 10
"""How many seconds the film plays when the laboratory opens."""
CATCHING_UP_S = 2
"""How many seconds the film takes to catch up with a command that was typed while it played."""
MAX_SLIDER_PODS = 12
"""The maximum number of Pods on the slider."""
SWITCH = "switch_view"
"""The id of the button that leads back. The player offers it beside every task."""
CLOSE_UP_S = 5
"""How many seconds a close-up plays after an action."""


class Picture(NamedTuple):
    """One of the `VIEWS`, and the object that it shows."""

    view: str = "cluster"
    only: str | None = None


_WHOLE_CLUSTER = Picture()
"""Every other picture is a close-up."""


class _CachedCloseUp(NamedTuple):
    key: tuple[Plan, Picture]
    film: Document


def _choose_picture(view: object, only: object) -> Picture:
    if not isinstance(view, str) or view not in VIEWS:
        raise ClusterError(f"got the view {view!r}{expected(str(view), VIEWS)}")
    if only is not None and (view == "cluster" or not isinstance(only, str)):
        raise ClusterError(f"got only={only!r}, expected one name, with a view such as 'routing'")
    return Picture(view, only)


class Laboratory(Explorer):
    """An interactive cluster. `trace` is the current run, for charts, tables and `kube.why`.

    >>> laboratory = lab()
    >>> laboratory.type("scale deployment/web --replicas=5").lines
    ('deployment.apps/web scaled',)
    >>> len(laboratory.trace[-1].frame.pods)
    5
    """

    picture_arguments = ("view", "only")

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
    ) -> None:
        """Create the cluster, wait until nothing changes in it, and run the prepared lines. The
        film begins after these lines have run. With a `run`, continue that run instead.
        """
        LAB_NODES.check("nodes", settings.nodes)
        self.language = language
        self.shows: Shows = shows
        """Whether the film shows all components, or only nodes and Pods."""
        self.opens_with = opens_with
        self._first_picture = _choose_picture(view, only)
        self._picture = self._first_picture
        self._close_up: _CachedCloseUp | None = None
        self.printed = Result()
        """The output of the last command."""
        self._input_text = ""
        self._explanation = Words("", "")
        self._output_time_us: int | None = None
        """The simulated time that the last output describes, or None if that is the end of the
        run.
        """
        self._drawing: Drawing | None = None
        self._runs = Runs(settings, seed=seed)
        plan, since_us = (
            self._plan_opening(manifest, prepared) if run is None else self._plan_replay(run)
        )
        self._since_us = since_us
        """The film leaves out everything before this time."""
        self.history = History(plan, self._runs.run)
        opening = replace(self._build_film(), lasts_s=OPENING_S)
        super().__init__(opening, self._handle_lab_event, is_story=True)

    def _plan_opening(self, manifest: str, prepared: Sequence[str]) -> tuple[Plan, int]:
        """Return the plan of the opening run, and the time at which the film begins."""
        plan = self._plan_first_apply(manifest)
        for line in prepared:
            plan = plan.then(_parse_line(line, plan.end_us), run_us=RUN_AFTER_ACTION_US)
        return plan, plan.end_us if prepared else 0

    def _plan_replay(self, run: Trace) -> tuple[Plan, int]:
        """Return the plan of an earlier run, and 0, because the film shows all of it."""
        parameters = run.parameters
        self._runs = Runs(
            self._runs.settings,
            seed=run.seed,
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

    def _plan_first_apply(self, manifest: str) -> Plan:
        """Return the plan of a run in which a user applies a manifest. With the default manifest,
        the user also deletes one of the three Pods.
        """
        if not manifest:
            return Plan()
        wait = self._runs.ready if manifest == WEB else self._runs.quiet
        apply_line = Fault.parse("at 0 apply web.yaml", SYSTEM)
        plan = wait(Plan((apply_line,), Frozen({"web.yaml": manifest})))
        pods = (self._runs.run(plan)[-1].frame or Frozen()).pods
        if manifest != WEB or not pods:
            return plan
        name = next(iter(pods)).partition("/")[2]
        delete_line = Fault.parse(f"at {plan.end_us // 1_000} delete pod {name}", SYSTEM)
        return wait(plan.then(delete_line, run_us=0))

    # -- from Python -------------------------------------------------------------------------------

    @property
    def trace(self) -> Trace:
        """The current run."""
        return self.history.run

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

    def show(self, document: Document | str, *, only: str | None = None) -> None:
        """Show "all" components or only "pods" and nodes, a `view` of `lab`, or a film."""
        if isinstance(document, Document):
            super().show(document)
        elif document in {"all", "pods"}:
            self.act(self._make_event_at_end(control="shows", value=document))
        else:
            self.act(
                self._make_event_at_end(action=_choose_picture(document, only).view, shape=only)
            )

    def draw_slides(self, start_us: int, end_us: int) -> Document:
        """Return the run from a time to its end, with its version for slides."""
        from k8sedu.kube.lab.close_ups import draw_close_up
        from k8sedu.kube.views.cluster.lecture import cluster_lecture

        start_us = max(start_us, self._since_us - RUN_AFTER_ACTION_US // 2)
        if self._picture != _WHOLE_CLUSTER:
            with suppress(SubjectError, ScalingError):  # as on screen, the cluster is shown instead
                plan = self.history.done
                return draw_close_up(self._runs, plan, *self._picture, start_us, is_whole=True)
        slides = self.film.lecture or cluster_lecture(self.trace, TITLE, start_s=start_us / 1e6)
        return cut_film(slides, start_ms=start_us / 1000, end_ms=max(end_us, slides.last_us) / 1000)

    def _make_event_at_end(self, **fields: str | int | None) -> Event:
        return Event(time_us=self.history.done.end_us, step=len(self.film.frames) - 1, **fields)  # type: ignore[arg-type]  # names of its fields

    # -- actions of the reader ---------------------------------------------------------------------

    def _handle_lab_event(self, event: Event) -> Document:
        """Handle an action of the reader and return the new film."""
        plan = self.history.done
        self.printed = Result()
        self._input_text = ""
        self._explanation = Words("", "")
        self._output_time_us = None
        event_ms = -(-max(0, event.time_us) // 1_000)  # rounded up
        now_us = min(event_ms * 1_000, plan.end_us)
        if event.action in VIEWS or event.control == SWITCH:
            self._picture = self._picture_after(event)
            return self._build_film(plan.end_us)
        if event.control == UNDO.id:
            self.history.undo()
            return self._build_film(now_us)
        if event.action == OPEN or event.control == "shows":
            self.shows = "pods" if event.value == "pods" else "all"
            self._picture = _WHOLE_CLUSTER
            return self._build_film(now_us)
        if event.control in {"on", "quiet"}:  # the buttons "run 10 s" and "until it settles"
            self.history.change(
                plan._replace(end_us=plan.end_us + RUN_AFTER_ACTION_US)
                if event.control == "on"
                else self._runs.quiet(plan)
            )
            return self._build_film(plan.end_us, plays=True)
        if event.control == "manifest":
            name = f"web-{len(plan.files) + 1}.yaml"
            files = plan.files.evolve(**{name: str(event.value)})
            return self._run_line(plan._replace(files=files), f"apply {name}", now_us)
        if event.action == WHY:
            return self._explain_pod(pod_of(event.shape or ""))
        text = self._event_to_command(event, self.trace.at(now_us).frame or Frozen())
        if event.action in OUTAGES:
            return self._run_outage(plan, text, now_us)
        return self._run_line(plan, text, now_us, is_playing=event.is_playing)

    def _picture_after(self, event: Event) -> Picture:
        """Return the picture that a menu action opens, or that the `SWITCH` button leads to."""
        if event.action:
            # The ID of a Pod's shape can end in a suffix such as "#4510"; see `pod_of`.
            return Picture(event.action, event.shape and event.shape.partition("#")[0])
        return self._first_picture if self._picture == _WHOLE_CLUSTER else _WHOLE_CLUSTER

    def _run_outage(self, plan: Plan, text: str, now_us: int) -> Document:
        """Make a node fail, and run until the control plane has noticed it, which takes much longer
        than the consequences of other actions.
        """
        line = _parse_line(text, now_us)
        new_plan = plan.then(line, run_us=RUN_AFTER_ACTION_US)
        self.history.change(self._runs.extend_until_noticed(new_plan, line.arguments.target))
        self.printed = Result((line.format(SYSTEM),))
        return self._play_new_line(plan, now_us)

    def _play_new_line(self, old_plan: Plan, now_us: int) -> Document:
        """Return the film that plays a new line, with a notice if it has replaced later lines."""
        lines_kept = len(self.history.done.lines) - 1  # all but the new line
        replaced_count = len(old_plan.lines) - lines_kept
        film = self._build_film(now_us, plays=True)
        return replace(film, notice=describe_replaced_actions(replaced_count) or film.notice)

    def _event_to_command(self, event: Event, frame: Frozen) -> str:
        """Return the command that has the same effect as an action."""
        if event.action:
            return command_for_click(event.action, event.shape or "", frame)
        if event.control == "command":
            return str(event.value)
        # The only other control is the slider.
        return f"scale {find_scalable_workload(frame)} --replicas={round(float(event.value or 0))}"

    def _run_line(
        self, plan: Plan, text: str, now_us: int, *, is_playing: bool = False
    ) -> Document:
        """Run a line at a point in time. If the line is not valid, the error appears next to the
        input field, where you can correct the line.
        """
        if not text.strip():
            return self._build_film()
        try:
            line = _parse_line(text, now_us)
            check_wait(line, since_us=plan.end_us)
            # While the film plays, a query describes the end of the run, and the film catches up.
            query_us = plan.end_us if is_playing else line.at_us
            answer = None
            if line.kind == "command":
                answer = self._runs.at(plan, query_us).ask(line.arguments.text)
            if answer is None:  # the line changes the cluster
                self.history.change(plan.then(line, run_us=RUN_AFTER_ACTION_US))
        except K8sEduError as error:
            answer = Result(problem=str(error), exit=1)
            query_us = plan.end_us
        if answer is not None:
            self.printed = answer
            self._input_text = text if answer.exit else ""
            if is_playing:
                return replace(self._build_film(now_us, plays=True), lasts_s=CATCHING_UP_S)
            self._output_time_us = query_us if query_us < plan.end_us else None
            return self._build_film()
        if self.opens_with and text.removeprefix("kubectl ").startswith(self.opens_with):
            self.shows = "all"
        self.printed = self._find_output(line.at_us) or Result((line.format(SYSTEM),))
        return self._play_new_line(plan, now_us)

    def _find_output(self, now_us: int) -> Result | None:
        """Return the output of the last command that was run at this time. Earlier commands that
        are still printing, such as `rollout status`, do not count.
        """
        steps = self.trace.between(now_us, now_us + 1)
        commands = [step.index for step in steps if step.kind == "command"]
        if not commands:
            return None
        answers = [
            step.detail
            for step in steps
            if step.kind == "answer" and step.detail.because == commands[-1]
        ]
        return Result(answers[-1].lines, answers[-1].problem) if answers else None

    def _explain_pod(self, key: str) -> Document:
        """Return why a Pod exists: the steps from the user's command to its creation."""
        creations = self.trace.where("create", object=f"Pod/{key}")
        texts = []
        for language in LANGUAGES if creations else ():
            with using_language(language):
                texts.append(explain(self.trace, creations[-1]))
        self._explanation = Words(*texts) if texts else Words("", "")
        return self._build_film()

    # -- the film ----------------------------------------------------------------------------------

    def _build_film(self, from_us: int | None = None, *, plays: bool = False) -> Document:
        """Return the run as an interactive film that opens at `from_us`. If it is None, the film
        keeps its current position.
        """
        if self.is_resuming:
            return self.film
        film, times = self._draw_picture()
        start = None
        if self._picture != _WHOLE_CLUSTER and from_us is not None and times[0] == times[-1]:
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
            source=scenario_text(self.trace),
            program=program(self.trace),
            plays=plays,
            start=start,
            until=len(times) - 1 if plays else None,
        )

    def _draw_picture(self) -> tuple[Document, Sequence[int]]:
        """Return the chosen picture with the times of its frames, or the cluster while that picture
        has nothing to show.
        """
        notice: str | Words = ""
        if self._picture != _WHOLE_CLUSTER:
            try:
                film = self._draw_close_up()
                return film, [frame.time_us for frame in film.frames]
            except (SubjectError, ScalingError) as error:
                notice = say("Showing the cluster: {x}", "暂时显示整个集群：{x}", x=str(error))
        self._drawing = drawing_of(
            self.trace, shows=self.shows, since_us=self._since_us, before=self._drawing
        )
        film = replace(self._drawing.film, title=TITLE, menus=MENUS, notice=notice)
        return film, self._drawing.times

    def _draw_close_up(self) -> Document:
        from k8sedu.kube.lab.close_ups import draw_close_up

        plan = self.history.done
        key = (plan, self._picture)
        if self._close_up is None or self._close_up.key != key:
            # The picture opens with the effect of the prepared lines, but without the lines.
            since_us = self._since_us - RUN_AFTER_ACTION_US // 2
            film = draw_close_up(self._runs, plan, *self._picture, since_us)
            self._close_up = _CachedCloseUp(key, replace(film, lecture=None, lasts_s=CLOSE_UP_S))
        return self._close_up.film

    def _build_controls(self) -> Iterator[Control]:
        printed = self.printed
        frame = self.trace[-1].frame or Frozen()
        past_commands = dict.fromkeys(
            line.arguments.text
            for line in reversed(self.history.done.lines)
            if line.kind == "command" and line.at_us >= self._since_us
        )
        text = "\n".join(filter(None, (*printed.lines, printed.problem)))
        output: str | Words = text
        if self._output_time_us is not None:
            when = format_time(self._output_time_us)
            output = Words(
                f"# at {when}, as in the picture\n{text}", f"# {when}，与画面一致\n{text}"
            )
        suggestions = tuple(dict.fromkeys((*known_commands(frame), *past_commands)))
        yield Prompt(
            id="command",
            label="kubectl",
            value=self._input_text,
            known=suggestions,
            printed=output or self._explanation,
            failed=bool(printed.exit),
        )
        other_picture = self._picture_after(Event(0, 0, control=SWITCH))
        if other_picture != self._picture:
            yield Button(SWITCH, VIEWS[other_picture.view])
        yield Button("on", Words("run 10 s", "运行 10 秒"))
        yield Button("quiet", Words("until it settles", "直到没有变化"))
        yield UNDO
        workload = find_scalable_workload(frame)
        if workload:
            replicas = replicas_of(frame, workload)
            yield Slider(
                id="replicas",
                label=Words("desired Pods", "期望的 Pod 数"),
                low=0,
                high=max(MAX_SLIDER_PODS, replicas),
                step=1,
                value=replicas,
            )
        manifest = next(reversed(self.history.done.files.values()), WEB)
        yield TextBox(
            "manifest",
            Words("a manifest (Ctrl+Enter applies it)", "清单（Ctrl+Enter 应用）"),
            manifest,
        )


TITLE = Words("Your cluster", "你的集群")


def _parse_line(text: str, now_us: int) -> Fault:
    """Parse a typed line as a line of a scenario. It runs at `now_us`, unless the line contains a
    time.

    Raises:
        ClusterError, FaultError: the time in the line has already passed, or the line is not valid.
    """
    has_time = text.lower().lstrip().startswith("at ")
    line = Fault.parse(text if has_time else f"at {now_us // 1_000} {text}", SYSTEM)
    if line.at_us < now_us:
        raise ClusterError(
            f"{text!r} is in the past; use {format_time(now_us)} or later, or leave the time out"
        )
    return line


@takes("language", "shows")
@doing(STARTING)
def continue_run(run: Trace, **options: Any) -> Laboratory:
    """Open a laboratory at the end of a run; this is `Trace.lab`."""
    parameters = run.parameters
    if "lines" not in parameters or "files" not in parameters:
        raise ClusterError("this run has no cluster, expected a run of kube.simulate or kube.lab")
    settings = Settings.thaw(parameters)
    return Laboratory(settings=settings, run=run, **options)


def _encode_argument(argument: object) -> object:
    """Return a tuple as a list, for a page or a URL."""
    return list(argument) if isinstance(argument, tuple) else argument


@opens("kube.lab", _encode_argument)
@doing(STARTING)
def lab(
    manifest: str = WEB,
    *,
    nodes: int = 3,
    seed: int = 0,
    language: str | None = None,
    shows: Shows = "all",
    opens_with: str = "",
    prepared: Sequence[str] = (),
    view: str = "cluster",
    only: str | None = None,
    **settings: Any,
) -> Laboratory:
    """Open the live laboratory of a cluster.

    Args:
        manifest: the manifest to apply at the start; "database" for a StatefulSet with disks, ""
            for an empty cluster.
        nodes: the number of nodes.
        seed: the seed of all generated names and delays.
        language: "en" or "zh"; by default, the chosen language.
        shows: "pods" shows only nodes and Pods. The control plane is a closed box until you click
            it or call `laboratory.show("all")`.
        opens_with: a prefix such as "scale"; a command that starts with it also opens the control
            plane.
        prepared: commands and faults before the laboratory opens. The film does not show them, and
            "undo" does not undo them.
        view: the picture: "cluster", "routing", "scheduling", "scaling" or "memory".
        only: the Pod, workload or Service that this picture shows.
        settings: the fields of `kube.sim.Settings`, such as `etcd_members` and `apiservers`.

    Raises:
        ClusterError: a setting is not valid.
    """
    unknown = next((name for name in settings if name not in Settings._fields), None)
    if unknown is not None:
        hint = expected(unknown, Settings._fields, also=keywords(lab))
        raise ClusterError(f"got the setting {unknown!r}{hint}")
    return Laboratory(
        manifest_of(manifest),
        settings=Settings(nodes=nodes, **settings).checked(),
        seed=seed,
        language=language,
        shows=shows,
        opens_with=opens_with,
        prepared=prepared,
        view=view,
        only=only,
    )
