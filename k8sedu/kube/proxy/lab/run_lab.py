"""The lab that continues a run: each action adds a line to its script at the time on screen."""

from __future__ import annotations

from dataclasses import replace

from k8sedu.kube.proxy.faults import FAULTS
from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.sim.runs import MARGIN_MS, RERUNS
from k8sedu.kube.proxy.sim.scenario import scenario_of
from k8sedu.kube.proxy.views.runs.film import film, map_addresses_to_pods
from k8sedu.kube.proxy.views.service.moment import address_of
from k8sedu.kube.proxy.views.service.words import STATES
from k8sedu.language import Words
from k8sedu.stage.animation.document import Action, Button, Document, Slider
from k8sedu.stage.widgets.explore import Event, Explorer
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes

MENUS = {
    state: tuple(Action(kind.name, kind.menus[state]) for kind in FAULTS if state in kind.menus)
    for state in STATES
}
ROLLOUT = Button("rollout", Words("Replace all Pods", "替换所有 Pod"))
LONGER = Button("longer", Words("Run longer", "继续运行"))


@takes("node", "language")
class RunLaboratory(Explorer):
    """A run of a Service whose Pods have menus. `node` chooses whose rules are drawn."""

    def __init__(
        self, trace: Trace, *, node: str | None = None, language: str | None = None
    ) -> None:
        """Open the lab at the end of a run."""
        # The animation's own choice depends on the losses, so it would change with each action.
        self.node = node or next(iter(frame_of(trace[0]).nodes))
        self.language = language
        self.history = History(trace, self._draw_run)
        super().__init__(self.history.run, self._apply_event, is_story=True)

    @property
    def trace(self) -> Trace:
        """The current run."""
        return self.history.done

    def _draw_run(self, trace: Trace) -> Document:
        pods = frame_of(trace[-1]).pods.values()
        count = sum(pod.state in ("starting", "running") for pod in pods)
        scale = Slider(
            id="scale",
            label=Words("Pods", "Pod 数"),
            low=0,
            high=max(8, count),
            step=1,
            value=count,
        )
        return film(
            trace,
            node=self.node,
            language=self.language,
            menus=MENUS,
            controls=(scale, ROLLOUT, LONGER, UNDO),
            source=scenario_of(trace).format(),
        )

    def _apply_event(self, event: Event) -> Document:
        if event.control == UNDO.id:
            self.history.undo()
            return self.history.run
        old_run = self.trace
        end_ms = old_run.parameters.duration_ms
        if event.control == LONGER.id:
            self.history.change(RERUNS.fork_script(old_run, duration_ms=end_ms + MARGIN_MS))
            return replace(self.history.run, plays=True)
        # The step on screen belongs to the past, so the line runs just after it.
        at_ms = event.time_us // 1_000 + 1
        end_ms = max(end_ms, at_ms + MARGIN_MS)
        new_run = RERUNS.fork_script(
            old_run, self._to_script_line(event), at_ms=at_ms, duration_ms=end_ms
        )
        self.history.change(new_run)
        dropped_count = len(old_run.parameters.plan) + 1 - len(new_run.parameters.plan)
        return replace(
            self.history.run, plays=True, notice=describe_replaced_actions(dropped_count)
        )

    def _to_script_line(self, event: Event) -> str:
        if event.control == "scale":
            return f"scale {event.value}".removesuffix(".0")
        target = (event.shape or "").removeprefix("pod/")
        pod = map_addresses_to_pods(self.trace).get(address_of(target), target)
        return f"{event.action or event.control} {pod}"
