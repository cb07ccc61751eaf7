"""The lab on a run of a Service: connections keep flowing while you change its Pods.

Every action adds a line to the script; see `k8sedu.stage.widgets.script_lab`. Only the packet's
walk does not: it is another picture of the same moment.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import cast

from k8sedu.kube.customers.records import REPORT
from k8sedu.kube.proxy.faults import FAULTS
from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.lab import controls
from k8sedu.kube.proxy.setting_lines import SETTING_BY_KIND, find_setting
from k8sedu.kube.proxy.sim.plan import read_script
from k8sedu.kube.proxy.sim.runs import MARGIN_MS, RERUNS
from k8sedu.kube.proxy.sim.sample_packet import send_sample_packet
from k8sedu.kube.proxy.sim.scenario import scenario_of
from k8sedu.kube.proxy.views.live.film import SLOWDOWN, LiveFilm
from k8sedu.kube.proxy.views.packet.in_lab import BACK, draw_walk
from k8sedu.kube.proxy.views.runs.film import map_addresses_to_pods
from k8sedu.kube.proxy.views.runs.routing import choose_node, require_steps_with_frames
from k8sedu.kube.proxy.views.service.moment import address_of
from k8sedu.language import Words
from k8sedu.limits import PROXY_DURATION
from k8sedu.sim.faults import Fault
from k8sedu.sim.scenario import Scenario
from k8sedu.stage.animation.document import Control, Document
from k8sedu.stage.widgets.explore import Event
from k8sedu.stage.widgets.on_screen import shown_part
from k8sedu.stage.widgets.running_lab import AT_LIMIT, LabActionError
from k8sedu.stage.widgets.script_lab import ScriptLab
from k8sedu.stage.widgets.script_listing import write_program
from k8sedu.trace import LineRecord, Trace
from k8sedu.trace.view_options import takes

AFTERMATH_US = 1_000_000
"""How long a paused lab plays on after the last change, so that the traffic shows its effect."""
MAX_FUTURE_US = 20_000_000
CHANGED_PARTS = {
    **dict.fromkeys(FAULTS.kinds, "pods endpoints rules"),
    "rate": "connections counters",
    "customers": "counters",
    "grace": "pods",
    "sync_period": "rules",
}


@takes("node", "language", unlisted=["is_story"])
class RunLaboratory(ScriptLab):
    """A running Service. `trace` is the current run, and `node` chooses whose rules are drawn."""

    package = "service"
    view = "routing"
    kinds = FAULTS
    menus = controls.MENUS
    future_us = 1_000 * MARGIN_MS
    extension_us = 1_500_000
    min_slowdown: float = SLOWDOWN
    is_steady = True
    changed_parts = CHANGED_PARTS

    def __init__(
        self,
        trace: Trace,
        *,
        node: str | None = None,
        language: str | None = None,
        is_story: bool = True,
    ) -> None:
        """Open the lab on a run: at its end if it `is_story`, and otherwise at its beginning."""
        first_step = require_steps_with_frames(trace)[0]
        if "balancer" in trace.parameters:
            RERUNS.parameters_of(trace).checked()  # a saved run lacks the function
        # The animation's own choice depends on the losses, so it would change with each action.
        self.node = choose_node(trace, node or next(iter(frame_of(first_step).nodes)))
        self.language = language
        super().__init__(trace, is_story=is_story)

    @property
    def scenario(self) -> Scenario:
        """The run so far as a scenario."""
        return scenario_of(self.trace)

    def write_experiment(self) -> tuple[str, str]:
        """Return the scenario, and a program that passes the user's balancer to it."""
        source = self.scenario.format()
        name = self.trace.parameters.get("balancer")
        if name == "lambda":
            name = "choose"  # the reader has to give the function a name
        arguments = f", balancer={name}" if name else ""
        return source, write_program(self.package, source, self.view, arguments=arguments)

    def draw_run(self, trace: Trace, title: Words | None) -> LiveFilm:
        """Return the film of a whole run."""
        nodes = frame_of(trace[0]).nodes
        # A setting can remove the chosen node.
        node = self.node if self.node in nodes else next(iter(nodes))
        return LiveFilm.of(trace, node, title or Words("Service lab", "Service 实验"))

    def build_film(self) -> Document:
        """Return the film of the current run with its menus, controls and script."""
        self.examples = self.list_examples()
        return replace(super().build_film(), language=self.language)

    def list_examples(self) -> tuple[str, ...]:
        """Return the lines that the prompt suggests."""
        return controls.list_examples(self.trace)

    def list_controls(self) -> Sequence[Control]:
        """Return the controls that add lines."""
        return tuple(controls.list_controls(self.trace))

    def list_settings(self) -> Sequence[Control]:
        """Return the controls that start the run over."""
        return tuple(controls.list_settings(self.trace))

    def name_thing(self, shape: str) -> str:
        """Return what `explain` calls a shape. A Pod goes by its address, which is not reused."""
        if shape == "client":
            return f"client-{list(frame_of(self.trace[0]).nodes).index(self._drawn_node) + 1}"
        return self._drawn_node if shape == "rules" else super().name_thing(shape)

    def make_faults(self, event: Event) -> Sequence[Fault]:
        """Return the line that a menu item or a control stands for."""
        line = event.action or event.control or ""
        if line in controls.LINE_BY_SLIDER:
            line = controls.LINE_BY_SLIDER[line].format(event.value).removesuffix(".0")
        elif event.shape and event.shape != "service":
            target = self.name_thing(event.shape)
            line += " " + map_addresses_to_pods(self.trace).get(address_of(target), target)
        return self.read_lines(line, event.time_us)

    def read_lines(self, text: str, now_us: int) -> Sequence[Fault]:
        """Parse lines. Those without a time run now, at a whole millisecond."""
        next_us = (now_us // 1_000 + 1) * 1_000
        # A line runs before the other events of its instant, but those on screen have happened.
        has_steps = self.trace.between(now_us, now_us + 1)
        is_second_action = any(line.time_us == next_us for line in self.trace.script)
        if now_us % 1_000 or has_steps or is_second_action:
            now_us = next_us
        return read_script(text, start_us=now_us)

    def spell_line(self, line: LineRecord) -> str:
        """Return a line in the words of its menu item."""
        return line.text.replace("kill", "crash", 1) if line.kind == "kill" else line.text

    def choose_end_us(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return a time by which the rules have followed these lines."""
        limit_us = 1_000 * PROXY_DURATION.most
        if any(fault.at_us >= limit_us for fault in faults):
            raise LabActionError(AT_LIMIT.in_())
        ends_us = [super().choose_end_us(faults, now_us)]
        # A lab on a given run, such as a puzzle's, always continues by the same margin.
        if self.opened:
            ends_us += (fault.at_us + self._estimate_effect_us(fault) for fault in faults)
        return min(max(ends_us), limit_us)

    def _estimate_effect_us(self, fault: Fault) -> int:
        if fault.kind in SETTING_BY_KIND:
            return 0
        trace = self.trace
        effect_ms = find_setting(trace, "min_sync_ms", fault.at_us)
        if fault.kind in ("delete", "scale", "rollout"):
            effect_ms = max(effect_ms, find_setting(trace, "grace_ms", fault.at_us))
        if fault.kind in ("start", "rollout"):
            count = controls.count_desired_pods(trace) if fault.kind == "rollout" else 1
            effect_ms += count * trace.parameters.start_ms
        return min(round(1_000 * effect_ms) + 2 * AFTERMATH_US, MAX_FUTURE_US)

    def find_consequence(self, faults: Sequence[Fault], now_us: int) -> int:
        """Return the step of the film shortly after the last change that follows an action."""
        last_us = now_us
        if any(fault.kind not in SETTING_BY_KIND for fault in faults):
            steps = self.trace.between(now_us, now_us + MAX_FUTURE_US)
            changes = (step for step in steps if step.kind not in ("request", REPORT, "end"))
            last_us = max((step.time_us for step in changes), default=now_us)
        return self.history.done.live.document.step_at(last_us + AFTERMATH_US)

    def handle_event(self, event: Event) -> Document | None:
        """Carry out an event, and return the new film."""
        if self._is_walking:
            event = event._replace(time_us=self.film.time_of(0))
        if event.action == controls.WALK.name:
            return self._draw_walk(self.name_thing(event.shape or ""), event.time_us)
        if BACK.id in (event.action, event.control):
            film = self.build_film()
            walks = (
                earlier for earlier in reversed(self.events) if earlier.action == controls.WALK.name
            )
            was_playing = next(walks, event).is_playing
            return replace(film, start=film.step_at(event.time_us), plays=was_playing)
        if event.control in controls.SETTING_BY_CONTROL:
            trace = controls.rerun_with_setting(self.trace, event.control, event.value)
            film = self.start_over(trace)
            return replace(film, plays=True, until=film.step_at(self.future_us))
        next_film = super().handle_event(event)
        if next_film and next_film.until and event.is_playing:
            # A task gives no verdict before this step, and a running lab does not pause there.
            return replace(next_film, until=next_film.step_at(event.time_us + AFTERMATH_US))
        return next_film

    def trace_until(self, step: int) -> Trace:
        """Return the run as far as the film has shown it. No time passes during a walk."""
        film = self.history.done.live.document
        run_step = film.step_at(self.film.time_of(0)) if self._is_walking else step
        return shown_part(self.trace, film, run_step)

    @property
    def _is_walking(self) -> bool:
        return self.film.script is None

    @property
    def _drawn_node(self) -> str:
        return cast("LiveFilm", self.history.done.live).node

    def _draw_walk(self, endpoint: str, now_us: int) -> Document:
        parameters = RERUNS.parameters_of(self.trace)
        sample = send_sample_packet(
            parameters, self._drawn_node, endpoint, seed=self.trace.seed, at_us=now_us
        )
        names = map_addresses_to_pods(self.trace)
        dead = frozenset(() if sample.is_pod_up else (endpoint,))
        film = draw_walk(sample.walk, sample.node, names, dead, start_us=now_us)
        return replace(film, language=self.language)
