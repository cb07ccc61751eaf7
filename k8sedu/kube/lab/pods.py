"""The live laboratory of Pods: write a manifest and the behavior of its containers. Then kill a
process, fill the memory, change or break a probe, send more requests than a Pod can answer, or
disconnect the node.

Each action adds a line at the current time of the film, and the run continues from there. If you
change the behavior or a probe, the same lines run again from the beginning; a different manifest
starts a new run.

Left out: everything beyond one node. `kube.lab` opens a whole cluster.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from operator import attrgetter
from typing import Any, NamedTuple, Self

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.manifest import ManifestError
from k8sedu.kube.api.manifest_words import write_in_chinese
from k8sedu.kube.kubectl import Result
from k8sedu.kube.kubelet.faults import FAULTS, SYSTEM
from k8sedu.kube.kubelet.sim import simulate
from k8sedu.kube.kubelet.sim.manifest import read_pods
from k8sedu.kube.kubelet.story import CALM, WEB
from k8sedu.kube.kubelet.views.picture.layout import Wishes
from k8sedu.kube.kubelet.views.picture.live import LiveFilm, draw_live_film
from k8sedu.kube.kubelet.views.picture.parts import ALL_PARTS, PARTS
from k8sedu.kube.lab import pod_menus
from k8sedu.kube.lab.pod_probes import SETTINGS, change_probe, list_probe_settings
from k8sedu.kube.lab.pod_questions import as_line, ask, is_question
from k8sedu.kube.lab.prompt import KUBECTL, NO_ANSWER, POD_QUESTIONS, explain_failure
from k8sedu.language import Words, say
from k8sedu.limits import LAB_STEPS
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults
from k8sedu.sim.grammar import has_time, round_time, write_line
from k8sedu.sim.outcomes import describe_outcome
from k8sedu.sim.scenario import Scenario
from k8sedu.stage.animation.document import Button, Control, Document, Prompt, TextBox
from k8sedu.stage.animation.script_panel import ListedLine, ScriptPanel
from k8sedu.stage.scenes.parts import ALL, Names
from k8sedu.stage.widgets.explore import Event, opens, records_call
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions
from k8sedu.stage.widgets.prompts import PromptGuide, asks_for_help
from k8sedu.stage.widgets.running_lab import (
    EXTEND,
    REMOVE,
    LabActionError,
    RunningLab,
    change_panel,
    read_number,
)
from k8sedu.stage.widgets.script_lab import MAX_FUTURES, STARTS_OVER, check_reach
from k8sedu.stage.widgets.script_listing import list_outcomes
from k8sedu.trace import Frozen, LineRecord, Trace

SECOND_US = 1_000_000
BEGIN_US = 10 * SECOND_US
"""The simulated time for which Pods run before the laboratory opens."""
RUN_AFTER_ACTION_US = 45 * SECOND_US
"""The simulated time for which Pods run after each action."""
FILL_US = 110 * SECOND_US
"""The time that a container without a limit needs to fill the node's memory and get its Pod
evicted.
"""
RUN_DISCONNECTED_US = 300 * SECOND_US
"""The time for which the run continues after the node is disconnected, which is long enough for its
Pods to be evicted.
"""
LONGER_WAITS_US = {"fill": FILL_US, "disconnect": 60 * SECOND_US}
"""A kind of line → how long the run lasts after it, if its effect takes longer than usual."""
TITLE = Words("Your Pods on one node", "你在一个节点上的 Pod")


class Plan(NamedTuple):
    """The manifest, the behavior of the containers, the actions, and the end of the run."""

    manifest: str
    behavior: str
    memory: str
    lines: tuple[Fault, ...] = ()
    end_us: int = BEGIN_US
    planned: tuple[Fault, ...] = ()
    """The lines that were given with a time. An earlier action does not replace them."""

    @property
    def arguments(self) -> dict[str, str | float]:
        """The arguments for `kube.kubelet.simulate`, without the lines."""
        return {
            "manifest": self.manifest,
            "behavior": self.behavior,
            "memory": self.memory,
            "duration_s": self.end_us / SECOND_US,
        }

    def then(self, line: Fault) -> Plan:
        """Return the plan with a new line, which replaces the later ones that are not planned."""
        kept = [old for old in self.lines if old.at_us <= line.at_us or old in self.planned]
        return self.replace_lines([*kept, line])

    def schedule(self, lines: Sequence[Fault]) -> Plan:
        """Return the plan with more lines, which replace nothing."""
        plan = self.replace_lines([*self.lines, *lines])
        return plan._replace(planned=(*self.planned, *lines), end_us=max(plan.end_us, self.end_us))

    def replace_lines(self, lines: Sequence[Fault]) -> Plan:
        """Return the plan with other lines, and with enough time for the effect of the last one."""
        ordered = tuple(sorted(lines, key=attrgetter("at_us")))
        if not ordered:
            return self._replace(lines=(), end_us=RUN_AFTER_ACTION_US)
        after_us = LONGER_WAITS_US.get(ordered[-1].kind, RUN_AFTER_ACTION_US)
        return self._replace(lines=ordered, end_us=ordered[-1].at_us + after_us)


def run(plan: Plan) -> Trace:
    """Return the run of a plan."""
    return simulate(
        plan.manifest,
        plan.behavior,
        memory=plan.memory,
        duration_s=plan.end_us / SECOND_US,
        faults=plan.lines,
    )


class PodLaboratory(RunningLab):
    """An interactive node with Pods. `trace` is the current run, for charts, tables and `explain`.

    >>> laboratory = pod_lab()
    >>> laboratory.type("kill app")
    >>> laboratory.trace[-1].frame.pods.web.restarts
    1
    """

    occasional = tuple(SETTINGS)
    future_us = RUN_AFTER_ACTION_US
    extension_us = 20 * SECOND_US
    min_slowdown = 0.25  # a back-off lasts for minutes, so idle time passes faster

    def __init__(self, plan: Plan, *, language: str | None = None) -> None:
        """Open the laboratory with running Pods."""
        self.language = language
        self.printed: str | Words = ""
        """The output of the last command."""
        self._explanation = NO_ANSWER
        """What the prompt shows instead of `printed`, in both languages."""
        self._input_text = ""
        """The last line if it was invalid, so that you can correct it in the input field."""
        self._setup = plan.lines
        self._wishes = Wishes(ALL_PARTS)
        self._drawing: LiveFilm | None = None
        self.history: History[Plan, Trace] = History(plan, run)
        opening = change_panel(self.build_film(), opens_running=True)
        super().__init__(opening, self._handle_lab_event, is_story=True)
        self._is_story = False  # the reader acts at the playhead, even during the opening film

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
        plan = self.history.done
        return Scenario(SYSTEM, Frozen(plan.arguments), plan.lines)

    @records_call
    def type(self, line: str) -> None:
        """Run a line at the end of the run, unless it has a time: "kill app", "fill app", "break
        app liveness", "at 5s delete web"; or a command that only reads, such as "logs web", which
        sets `printed`.

        Raises:
            K8sEduError: the line is not valid.
        """
        self._input_text = ""
        self._explanation = NO_ANSWER
        if is_question(line):
            self._answer_question(line, self.end_us)
            self.show(self.build_film())
        else:
            self.show(self._add_line(line, self.end_us))

    def show_parts(self, parts: Names | None = None, *, hide: Names | None = None) -> Self:
        """Show only some parts of the picture from now on, as in `Trace.play`. Return the lab."""
        visible = PARTS.choose(show=ALL if parts is None else parts, hide=hide or ())
        self._wishes = Wishes(visible, PARTS.find_named(parts or ()))
        picture = self.build_film()
        self.film = replace(self.film, frames=picture.frames, phone=picture.phone)
        return super().show_parts(parts, hide=hide)

    def answer_error(self, event: Event, error: K8sEduError) -> dict[str, Any]:
        """Return the reply to an event that has failed, in the reader's language if possible."""
        if isinstance(error, ManifestError):
            return {"error": Words(str(error), write_in_chinese(error)).in_(self.film.language)}
        return super().answer_error(event, error)

    def name_thing(self, shape: str) -> str:
        """Return the name that a script and `explain` use for a shape."""
        return pod_menus.name_thing(shape)

    def continue_run(self, end_us: int) -> None:
        """Simulate the run up to a later time, as a part of the last change."""
        LAB_STEPS.check("the number of steps", len(self.film.frames))
        self.history.amend(self.history.done._replace(end_us=max(end_us, self.end_us)))

    def draw_slides(self, start_us: int, end_us: int) -> Document:
        """Return a period of the run, with its version for slides."""
        opening_us = max(start_us - (end_us - start_us) // 20, 0)
        parts = sorted(self._wishes.visible)
        return self.trace.play(parts=parts, start=opening_us / 1000, end=end_us / 1000).film

    # -- actions of the reader ---------------------------------------------------------------------

    def _handle_lab_event(self, event: Event) -> Document:
        """Handle an action of the reader and return the new film."""
        if event.control == EXTEND:
            return self.extend_run(read_number(event.value))
        plan = self.history.done
        self.printed = ""
        self._explanation = NO_ANSWER
        self._input_text = ""
        event_ms = -(-max(0, event.time_us) // 1_000)  # rounded up
        now_us = min(event_ms * 1_000, plan.end_us)
        if event.control == UNDO.id:
            self.history.undo()
            return self.build_film()
        if event.control == REMOVE:
            return self._remove_line(read_number(event.value))
        if event.control == "on":  # the button that continues the run
            self.history.change(plan._replace(end_us=plan.end_us + self._choose_run_length_us()))
            film = self.build_film()
            # A running lab would take minutes to get there.
            start_us = self.end_us if event.is_playing else plan.end_us
            return replace(film, start=film.step_at(start_us), plays=True)
        if event.control in {"behavior", "manifest", *SETTINGS}:
            return self._change_setting(str(event.control), event.value)
        if event.action:
            return self._run_line(pod_menus.write_command(event.action, event.shape or ""), now_us)
        return self._run_line(str(event.value or ""), now_us)

    def _change_setting(self, setting: str, value: object) -> Document:
        """Start the run over with another behavior, manifest or probe."""
        old = self.history.done
        if setting == "behavior":
            plan = old._replace(behavior=str(value))
        elif setting == "manifest":
            behavior = _filter_behavior(old.behavior, str(value))
            plan = Plan(str(value), behavior, old.memory, end_us=RUN_AFTER_ACTION_US)
        else:
            manifest = change_probe(old.manifest, old.behavior, setting, value)
            # A line cannot break a probe that has been switched off.
            lines = [line for line in old.lines if value or line.arguments.get("probe") != setting]
            plan = old._replace(manifest=manifest).replace_lines(lines)
        self.history.change(plan)
        notice = describe_replaced_actions(len(old.lines) - len(plan.lines))
        notice = notice or (STARTS_OVER if plan.lines else "")
        film = self.build_film()
        return replace(film, start=0, plays=True, until=len(film.frames) - 1, notice=notice)

    def _remove_line(self, number: int) -> Document:
        plan = self.history.done
        if not 1 <= number <= len(plan.lines):
            forms = "The script has no line {n}.", "脚本没有第 {n} 行。"
            raise LabActionError(say(*forms, n=number).in_())
        self.history.change(plan._replace(lines=plan.lines[: number - 1] + plan.lines[number:]))
        return self.build_film()

    def _run_line(self, text: str, now_us: int) -> Document:
        """Run a line at a point in time. If the line is not valid, the error appears next to the
        input field, where you can correct the line.
        """
        forms = (*FAULTS.list_forms(), *POD_QUESTIONS)
        guide = PromptGuide(self, lambda line: self._try_line(line, now_us), forms, now_us, KUBECTL)
        try:
            if asks_for_help(text):
                self.printed = guide.print_examples()
            elif is_question(text):
                answer = self._answer_question(text, now_us)
                self._explanation = explain_failure(guide, text, answer)
            else:
                return self._add_line(text, now_us)
        except K8sEduError as error:
            self._explanation = guide.answer(text, error)
            self.printed = self._explanation.in_(self.language)
            self._input_text = text
        return self.build_film()

    def _try_line(self, text: str, now_us: int) -> None:
        if not is_question(text):
            self._add_line(text, now_us)
        elif (answer := ask(self.trace, text, now_us)).exit:
            raise K8sEduError(answer.problem)

    def _answer_question(self, text: str, now_us: int) -> Result:
        answer = ask(self.trace, text, now_us)
        self.printed = "\n".join(filter(None, (*answer.lines, answer.problem)))
        self._input_text = text if answer.exit else ""
        return answer

    def _add_line(self, text: str, now_us: int) -> Document:
        """Add a line to the script, and return the film that plays to its effect."""
        old = self.history.done
        lines = read_faults(as_line(text), SYSTEM, start_us=now_us)
        if not lines:
            return self.build_film()
        check_reach(max(line.at_us for line in lines), old.end_us + MAX_FUTURES * self.future_us)
        first, *later = lines  # a line with `until` has a second part
        if has_time(text):
            plan = old.schedule(lines)
        else:
            _check_creation(old, first)
            first = _choose_instant(old, first)
            plan = old.then(first).schedule(later)
        self.history.change(plan)
        records = zip(plan.lines, self.trace.script, strict=True)
        self.printed = self._describe_result(next(new for line, new in records if line is first))
        replaced_count = len(old.lines) + len(lines) - len(plan.lines)
        film = self._play_from(min(first.at_us, now_us))
        return replace(film, notice=describe_replaced_actions(replaced_count))

    def _describe_result(self, line: LineRecord) -> str:
        """Return the output of an `exec` line, or why a line has no effect, or else the line."""
        if line.is_futile:
            return describe_outcome(SYSTEM, line).in_(self.language).replace("**", "")
        steps = (self.trace[index] for index in line.steps)
        outputs = [step.detail for step in steps if step.kind == "output"]
        texts = [text for output in outputs for text in (output.text, output.error) if text]
        return "\n".join(texts) or write_line(line.time_us, line.text)

    # -- the film ----------------------------------------------------------------------------------

    def build_film(self) -> Document:
        """Return the film of the current run with its menus, controls and script."""
        settings = tuple(self._list_settings())
        panel = ScriptPanel(
            lines=tuple(self._list_lines()),
            settings=tuple(setting.id for setting in settings),
            can_undo=self.history.can_undo,
            can_continue=True,
            min_slowdown=self.min_slowdown,
        )
        return replace(
            self._draw_run(),
            title=TITLE,
            language=self.language,
            menus=pod_menus.MENUS,
            controls=(*self._list_controls(), *settings),
            script=panel,
            source=self.scenario.format(),
            program=program(self.history.done),
        )

    def _draw_run(self) -> Document:
        """Return the picture's film, which reuses the last one if the Pods are the same."""
        before = self._drawing
        parameters = self.trace.parameters
        names = ("manifest", "behavior")
        if before and any(before.run.parameters[name] != parameters[name] for name in names):
            before = None
        self._drawing = draw_live_film(
            self.trace, self._wishes, pod_menus.add_menus, since_us=0, before=before
        )
        return self._drawing.document

    def _play_from(self, time_us: int) -> Document:
        """Return the film that starts at a time. A paused lab plays it up to its last key frame."""
        film = self.build_film()
        last = len(film.frames) - 1
        start = min(film.steps_before(time_us), last)
        keys = (step for step in range(last, start - 1, -1) if film.frames[step].is_key)
        return replace(film, start=start, plays=True, until=next(keys, last))

    def _choose_run_length_us(self) -> int:
        is_disconnected = self.trace[-1].expect_frame().node.is_cut
        return RUN_DISCONNECTED_US if is_disconnected else RUN_AFTER_ACTION_US

    def _list_lines(self) -> Iterator[ListedLine]:
        for fault, line in zip(self.history.done.lines, self.trace.script, strict=True):
            text = write_line(round_time(line.time_us), line.text)
            outcomes = list_outcomes(SYSTEM, line)
            yield ListedLine(line.time_us, text, outcomes, is_setup=fault in self._setup)

    def _list_controls(self) -> Iterator[Control]:
        yield Prompt(
            id="command",
            label=Words("do", "操作"),
            value=self._input_text,
            known=pod_menus.suggest_commands(self.trace),
            printed=self._explanation if any(self._explanation) else self.printed,
            failed=bool(self._input_text),
        )
        seconds = self._choose_run_length_us() // SECOND_US
        yield Button("on", Words(f"run {seconds} s", f"运行 {seconds} 秒"))
        yield UNDO

    def _list_settings(self) -> Iterator[Control]:
        plan = self.history.done
        yield from list_probe_settings(plan.manifest)
        yield TextBox(
            "behavior",
            Words("what the containers do (Ctrl+Enter runs it)", "容器做什么（Ctrl+Enter 运行）"),
            plan.behavior,
            rows=4,
        )
        yield TextBox(
            "manifest",
            Words("the Pods (Ctrl+Enter runs them)", "Pod 清单（Ctrl+Enter 运行）"),
            plan.manifest,
        )


def _choose_instant(plan: Plan, line: Fault) -> Fault:
    """Return a line, or the same line 1 ms later if only that has an effect. A line runs before
    the kubelet's work of its instant, but a paused picture already shows that work.
    """
    for candidate in (line, line._replace(at_us=line.at_us + 1_000)):
        trial = plan.then(candidate)
        lines = tuple(old for old in trial.lines if old.at_us <= candidate.at_us)
        trace = run(trial._replace(lines=lines, end_us=candidate.at_us + 1_000))
        if not trace.script[-1].is_futile:
            return candidate
    return line


def _check_creation(plan: Plan, line: Fault) -> None:
    """Refuse to create a Pod that has run from the start, which would erase its past."""
    if line.kind != "create":
        return
    name = line.arguments.pod
    actions = (old for old in plan.lines if old.kind in {"create", "delete"})
    first = next((old for old in actions if old.arguments.pod == name), None)
    is_initial = first is None or (first.kind == "delete" and first.at_us > line.at_us)
    if is_initial and name in read_pods(plan.manifest)[0]:
        forms = "The Pod {n} already exists; delete it first.", "Pod {n} 已经存在，请先删除它。"
        raise LabActionError(say(*forms, n=name).in_())


def _filter_behavior(behavior: str, manifest: str) -> str:
    r"""Return the lines of a behavior whose container or image is also in the new manifest.

    >>> _filter_behavior(
    ...     "app: exits 1 at 5s\nlogs: uses 5Mi\nimage app:1: takes 2s",
    ...     "containers: [{name: app, image: app:2}]",
    ... )
    'app: exits 1 at 5s'
    """
    matching_lines = []
    for line in behavior.splitlines():
        name = line.rpartition(":")[0].strip().removeprefix("image ").strip()
        if name in manifest or name.rpartition("/")[2] in manifest:
            matching_lines.append(line)
    return "\n".join(matching_lines)


def program(plan: Plan) -> str:
    """Return a plan as a Python program."""
    lines = [line.format(SYSTEM) for line in plan.lines]
    return (
        f'from k8sedu import kube\n\npods = """\\\n{plan.manifest}"""\ntrace ='
        f" kube.kubelet.simulate(\n    pods, {plan.behavior!r},\n    memory={plan.memory!r},"
        f" duration_s={plan.end_us / SECOND_US:g},"
        f" faults={lines!r},\n)\ntrace.play()\n"
    )


@opens("kube.pod_lab")
def pod_lab(
    manifest: str = WEB,
    behavior: str | None = None,
    script: OneOrMoreFaults = (),
    *,
    memory: str = "1Gi",
    language: str | None = None,
) -> PodLaboratory:
    """Open the live laboratory of Pods on one node.

    Args:
        manifest: the Pods.
        behavior: the behavior of the Pods' containers, with one line per container, as in
            `kube.kubelet.simulate`.
        script: the lines with which the lab opens, such as "at 5s kill app".
        memory: the memory of the node.
        language: "en" or "zh"; by default, the chosen language.

    Raises:
        K8sEduError: a Pod, a behavior or a line is not valid.
    """
    if behavior is None:
        behavior = CALM if manifest == WEB else ""
    plan = Plan(manifest, behavior, memory)
    if lines := read_faults(script, SYSTEM):
        plan = plan.schedule(lines)
        plan = plan._replace(end_us=plan.lines[-1].at_us + BEGIN_US)
    return PodLaboratory(plan, language=language)
