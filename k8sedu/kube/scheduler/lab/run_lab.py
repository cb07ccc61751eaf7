"""The scheduler's lab: click a node or a Pod, or edit a new Pod and create it.

Every action is a script line; see `k8sedu.stage.widgets.script_lab`. Editing the new Pod is not an
action, because it changes only the preview.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any, cast

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.scheduler.config.profiles import Profile
from k8sedu.kube.scheduler.frames import frame_of
from k8sedu.kube.scheduler.lab import controls, settings
from k8sedu.kube.scheduler.lab.live_film import LiveFilm, choose_free_name
from k8sedu.kube.scheduler.lab.preview import admit_pod, preview_pod
from k8sedu.kube.scheduler.lab.program import write_program
from k8sedu.kube.scheduler.samples import find_sample
from k8sedu.kube.scheduler.sim import call_of
from k8sedu.kube.scheduler.sim.creation import MAX_JOBS_PER_MINUTE
from k8sedu.kube.scheduler.sim.faults import FAULTS
from k8sedu.kube.scheduler.sim.live import SAMPLE_US, LiveRecord, repeat_live
from k8sedu.kube.scheduler.sim.orders import SYSTEM
from k8sedu.kube.scheduler.sim.pod_lines import PodLine
from k8sedu.kube.scheduler.sim.settings import Settings
from k8sedu.kube.scheduler.views.live.boards import MENU_STATES, list_own_taints
from k8sedu.kube.scheduler.views.live.moments import TICK, TICK_US, is_background
from k8sedu.kube.scheduler.views.live.preview import Preview
from k8sedu.language import Words, say
from k8sedu.sim.faults import Fault
from k8sedu.sim.scenario import Scenario
from k8sedu.stage.animation.document import Control, Document, Slider
from k8sedu.stage.scenes.parts import ALL
from k8sedu.stage.widgets.explore import Event
from k8sedu.stage.widgets.lab_runs import key_of, list_keys
from k8sedu.stage.widgets.running_lab import EXTEND, LabActionError
from k8sedu.stage.widgets.script_lab import PROMPT, ScriptLab
from k8sedu.stage.widgets.script_listing import build_menu
from k8sedu.trace import Frozen, LineRecord, Trace
from k8sedu.trace.view_options import takes

NEW_POD = PodLine("new-1", Frozen(cpu="500m"))
TAINT = "reserved=yes:NoSchedule"
MENU_WORDS = {"pause": "isolate", "resume": "reconnect"}
DECISION_PARTS = "nodes, request, filter, placement, title"


@takes("language", unlisted=["pod", "profiles"])
class RunLab(ScriptLab):
    """A cluster that you change while it runs. `trace` is the current run.

    >>> from k8sedu.kube.scheduler import lab
    >>> from k8sedu.kube.scheduler.builders import node, pod
    >>> running = lab([node("n1"), node("n2")], pod=pod("web", cpu="1"))
    >>> running.type("cordon n1")
    >>> running.preview.node
    'n2'
    >>> running.press("place")
    >>> [line.text for line in running.trace.script]
    ['cordon n1', 'create web cpu=1']
    """

    package = "scheduler"
    view = "scheduling"
    kinds = FAULTS
    menus = Frozen({" ".join(states): build_menu(FAULTS, *states) for states in MENU_STATES})
    future_us = 6_000_000
    extension_us = 4_000_000
    steps_per_second = 16
    changed_parts = Frozen(
        {kind.name: f"{DECISION_PARTS}, scores, queue, status" for kind in FAULTS}
    )

    def __init__(
        self,
        run: Trace,
        *,
        language: str | None = None,
        pod: Pod | None = None,
        profiles: Sequence[Profile] = (),
    ) -> None:
        """Open the lab at the end of a run, or with the preview of a `pod` at its beginning."""
        run = repeat_live(call_of(run), seed=run.seed)
        own_profile = LiveRecord.of(run).simulation.settings.profile
        self.language = language
        self.examples = _list_examples(run)
        self._profiles = tuple(profiles or filter(None, [own_profile]))
        self._opening_draft = PodLine.of(pod) if pod else None
        super().__init__(run, opens_us=0 if pod else run.duration_us)

    @property
    def scenario(self) -> Scenario:
        """The script, the seed and the duration. Only `program` also has the cluster."""
        parameters = Frozen(seed=self.trace.seed, duration_ms=self.trace.parameters.duration_ms)
        return Scenario(SYSTEM, parameters, call_of(self.trace).faults)

    @property
    def preview(self) -> Preview:
        """What would happen to the new Pod now: its `node`, its `victims` and an `explanation`."""
        return self._preview_at(self.step)

    def on_screen(self, step: int | None = None) -> Any:
        """Return the lab as the reader sees it, with the `preview` at that moment."""
        view = super().on_screen(step)
        view.preview = self._preview_at(view.step)
        return view

    # -- the film ----------------------------------------------------------------------------------

    def write_experiment(self) -> tuple[str, str]:
        """Return no scenario, because it would lack the cluster, and the program."""
        return "", write_program(self.trace)

    def draw_run(self, trace: Trace, title: Words | None) -> LiveFilm:  # noqa: ARG002 (no scenario has one)
        """Return the film of a whole run."""
        if hasattr(self, "history"):  # the run starts over, and the reader's draft stays
            live = LiveFilm.of(trace, self._live.draft, is_edited=self._live.is_edited)
            return live._replace(choices=self._live.choices)
        return LiveFilm.of(
            trace, self._opening_draft or NEW_POD, is_edited=bool(self._opening_draft)
        )

    def build_film(self) -> Document:
        """Return the film of the current run in the lab's language."""
        return replace(super().build_film(), language=self.language)

    def list_controls(self) -> Sequence[Control]:
        """Return the controls for the new Pod, and the rate of jobs."""
        cpu, create, *others = controls.list_pod_controls(self._live.draft, self.trace)
        rates = [0, *(line.arguments.rate for line in self.trace.script if line.kind == "jobs")]
        label = Words("short jobs per minute", "每分钟的短作业数")
        return cpu, create, Slider("jobs", label, 0, MAX_JOBS_PER_MINUTE, 1, rates[-1]), *others

    def list_settings(self) -> Sequence[Control]:
        """Return the controls that start the run over."""
        return tuple(settings.list_settings(self._settings, self._profiles))

    def spell_line(self, line: LineRecord) -> str:
        """Return a line in the words of its menu item."""
        if line.kind in MENU_WORDS and not line.arguments.get("until_us"):
            return line.text.replace(line.kind, MENU_WORDS[line.kind], 1)
        return line.text

    def find_consequence(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return the last step that follows soon, apart from the jobs that arrive anyway."""
        film = self._live.document
        has_jobs = any(fault.kind == "jobs" for fault in faults)
        consequence = film.step_at(now_us)
        for step in range(consequence, film.steps_before(now_us + self.future_us)):
            frame = film.frames[step]
            if frame.kind != TICK and (
                has_jobs or not is_background(self.trace[(frame.reached or 1) - 1])
            ):
                consequence = step
        return consequence

    # -- actions -----------------------------------------------------------------------------------

    def handle_event(self, event: Event) -> Document | None:
        """Carry out an event, and return the new film."""
        control = event.control or ""
        if control in controls.EDITS:
            return self._edit_draft(control, event)
        if control in settings.SETTINGS:
            changes = settings.read_setting(self._settings, self._profiles, control, event.value)
            return self.start_over(
                repeat_live(call_of(self.trace), seed=self.trace.seed, **changes)
            )
        return super().handle_event(event)

    def name_thing(self, shape: str) -> str:
        """Return the name of a node or a Pod. That of a Pod may include its namespace."""
        return shape.partition("/pod/")[2] or shape.partition("/")[2]

    def make_faults(self, event: Event) -> Sequence[Fault]:
        """Return the lines that a menu item or a control stands for."""
        name = self.name_thing(event.shape or "")
        match event.action or event.control:
            case controls.CREATE.id:
                lines = [f"create {self._live.draft.format()}"]
            case "create":
                lines = [f"create {self._copy_pod(name).format()}"]
            case "jobs":
                lines = [f"jobs {str(event.value).removesuffix('.0')} per minute"]
            case "taint":
                lines = [f"taint {name} {TAINT}"]
            case "untaint":
                lines = [f"untaint {name} {key}" for key in self._list_taints(name, event.time_us)]
            case _:
                return super().make_faults(event)
        return self.read_lines("\n".join(lines), event.time_us)

    def read_lines(self, text: str, now_us: int) -> Sequence[Fault]:
        """Parse lines. A line would precede the steps of its instant, so it waits for them."""
        next_us = now_us + 1_000 - now_us % 1_000
        is_paused_at_step = any(
            step.kind != "end" for step in self.trace.between(now_us, now_us + 1)
        )
        # The playhead may not have reached the previous line, which an earlier one would replace.
        is_line_waiting = any(line.time_us == next_us for line in self.trace.script)
        if (is_paused_at_step and now_us) or is_line_waiting:
            now_us = next_us
        return super().read_lines(text, now_us)

    def add_lines(self, faults: Sequence[Fault], now_us: int) -> Document:
        """Fork the run. Creating a Pod ends the preview, which would hide its fate."""
        film = super().add_lines(faults, now_us)
        if not self._live.is_edited or all(fault.kind != "create" for fault in faults):
            return film
        live = self._live._replace(is_edited=False).after(self.trace, faults[0].at_us)
        self.history.amend(self.history.done._replace(live=live))
        return replace(self.build_film(), plays=True, until=film.until, notice=film.notice)

    def choose_end_us(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return how long the run lasts after these lines. It ends with a tick."""
        end_us = super().choose_end_us(faults, now_us)
        return end_us + -end_us % TICK_US

    def click(self, shape: str, action: str) -> None:
        """Choose an item of a shape's menu, such as "cordon" for "node/n1"."""
        before = self.trace
        super().click(shape, action)
        if not self._opening_draft:
            self._await_effects(before)

    def press(self, control: str, *, value: float | str | bool | None = None) -> None:
        """Press a button or set another control beside the picture."""
        before = self.trace
        super().press(control, value=value)
        if control == PROMPT and not self._opening_draft:
            self._await_effects(before)

    def _await_effects(self, before: Trace) -> None:
        """A program that continues its own run expects even slow effects in `trace`."""
        lines = [line for line in self.trace.script if key_of(line) not in list_keys(before)]
        if not lines:
            return
        margin_ms = call_of(before).margin_ms
        if any(
            line.kind in {"crash", "pause"} and line.targets[0] in before.parameters.machines
            for line in lines
        ):
            margin_ms += self._settings.node_grace_ms + 1_000 * self._settings.toleration_s
        last_us = max(line.arguments.get("until_us") or line.time_us for line in lines)
        self.press(EXTEND, value=last_us + 1_000 * margin_ms)
        self.show(replace(self.film, plays=True))

    def _edit_draft(self, control: str, event: Event) -> Document:
        draft = controls.edit_draft(self._live.draft, self.trace, control, event.value)
        choices = controls.record_choice(self._live.choices, control, event.value)
        if control == "template":
            draft = controls.apply_choices(draft, self.trace, choices)
        run = self.history.done
        if event.is_playing and run.end_us - event.time_us < self.extension_us // 2:
            # During a drag, the browser finds no gap in which to ask for more of the run.
            self.history.amend(run.extend_to(run.end_us + self.extension_us))
        film = self._live.document
        frame = film.frame_at(event.time_us)
        # The tick on screen is drawn again, so that a drag adds no frames.
        time_us = frame.time_us
        if frame.kind != TICK:
            time_us = min((event.time_us // SAMPLE_US + 1) * SAMPLE_US, film.last_us)
        live = self._live._replace(choices=choices).edit(self.trace, draft, time_us)
        self.history.amend(self.history.done._replace(live=live))
        self.reveal_parts([ALL if self.defers_parts else DECISION_PARTS])
        if frame.kind == TICK and event.is_playing:
            return self.build_film()
        return replace(self.build_film(), start=live.document.steps_before(time_us))

    def _copy_pod(self, name: str) -> PodLine:
        key = name if "/" in name else f"default/{name}"
        for step in reversed(self.trace.steps):
            if pod := frame_of(step).more.pods.get(key):
                return choose_free_name(controls.copy_pod(self.trace, pod.task), self.trace)
        raise LabActionError(say("There is no Pod {x}.", "没有名为 {x} 的 Pod。", x=name).in_())

    def _list_taints(self, name: str, time_us: int) -> list[str]:
        step_count = len(self.trace.between(0, time_us + 1))
        node = find_sample(
            LiveRecord.of(self.trace).samples, time_us, step_count
        ).frame.more.nodes.get(name)
        if node is None or not list_own_taints(node):
            raise LabActionError(say("{x} has no taint.", "{x} 没有污点。", x=name).in_())
        return list_own_taints(node)

    def _preview_at(self, step: int) -> Preview:
        frame = self.film.frames[min(step, len(self.film.frames) - 1)]
        sample = find_sample(LiveRecord.of(self.trace).samples, frame.time_us, frame.reached or 0)
        return preview_pod(admit_pod(self._live.draft.build_pod(), sample), sample, self._settings)

    @property
    def _live(self) -> LiveFilm:
        return cast("LiveFilm", self.history.done.live)

    @property
    def _settings(self) -> Settings:
        return LiveRecord.of(self.trace).simulation.settings


def _list_examples(run: Trace) -> tuple[str, ...]:
    node = next(iter(run.parameters.machines))
    pods = [key.removeprefix("default/") for key in frame_of(run[-1]).more.pods]
    return (
        f"drain {node}",
        "create api replicas=3 cpu=1 apart=node",
        "create urgent cpu=3 priority=1000",
        *(f"delete {pod}" for pod in pods[:1]),
        f"crash {node}",
        f"cordon {node}",
        f"taint {node} repair=yes:NoExecute",
        f"label {node} disk=hdd",
        "jobs 20 per minute",
        "crash scheduler",
    )
