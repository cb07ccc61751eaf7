"""Continue a run of the scheduler by hand: click a node, or type a line of a script.

An action happens just after the displayed time, and replaces the later lines of the script.
"""

from __future__ import annotations

from dataclasses import replace

from k8sedu.kube.scheduler.frames import frame_of
from k8sedu.kube.scheduler.sim import call_of
from k8sedu.kube.scheduler.views.run import film_of, moments
from k8sedu.language import Words
from k8sedu.stage.animation.document import Action, Document, TextBox
from k8sedu.stage.widgets.explore import Event, Explorer
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions, fork
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes

_COMMON_ACTIONS = (
    Action("drain", Words("drain it", "腾空（drain）")),
    Action("crash", Words("switch it off", "关机")),
)
MENUS = {
    "open": (Action("cordon", Words("cordon it", "标记为不可调度（cordon）")), *_COMMON_ACTIONS),
    "closed": (
        Action("uncordon", Words("uncordon it", "恢复可调度（uncordon）")),
        *_COMMON_ACTIONS,
    ),
    "off": (Action("restart", Words("switch it on", "开机")),),
}
"""State of a node (schedulable, cordoned, or switched off) → its menu."""
SCRIPT = TextBox(
    "script",
    Words("Script, such as delete POD (Ctrl+Enter)", "脚本，例如 delete POD（Ctrl+Enter）"),
    "",
)


@takes("language")
class RunLab(Explorer):
    """A run that you continue by hand. It opens at its end; `trace` is the current run."""

    def __init__(self, run: Trace, *, language: str | None = None) -> None:
        """Open the lab with a run of `kube.scheduler.simulate`."""
        self.language = language
        # The history stores calls of `simulate`: its arguments, including the script.
        self.history = History(call_of(run), lambda call: call.run(seed=run.seed))
        super().__init__(self._draw_film(run.duration_us), self._handle_event)

    @property
    def trace(self) -> Trace:
        """The current run."""
        return self.history.run

    def _handle_event(self, event: Event) -> Document | None:
        if event.control == UNDO.id:
            return self._draw_film(event.time_us) if self.history.undo() else None
        node = (event.shape or "").partition("/")[2]
        script = f"{event.action} {node}" if event.action else str(event.value or "")
        call = self.history.done
        new_faults = call.read_script(script, start_us=event.time_us + 1)
        if not new_faults:
            return None
        margin_ms = call.margin_ms  # how long the run continues after the new lines
        parameters = self.trace.parameters
        failing = (fault.arguments.node for fault in new_faults if fault.kind in {"crash", "pause"})
        if any(name in parameters.machines for name in failing):
            # Pods leave a silent node only after its grace period and their toleration.
            margin_ms += parameters.node_grace_ms + 1000 * parameters.toleration_s
        end_us = max(call.duration_us, *(fault.end_us + 1000 * margin_ms for fault in new_faults))
        earlier_faults = fork(call.faults, event.time_us)
        self.history.change(call._replace(faults=earlier_faults + new_faults, duration_us=end_us))
        notice = describe_replaced_actions(len(call.faults) - len(earlier_faults))
        return replace(self._draw_film(event.time_us + 1), plays=True, notice=notice)

    def _draw_film(self, now_us: int) -> Document:
        moments_with_menus = []
        for moment in moments(self.trace):
            menus = self._menus_at(moment.step)
            rows = tuple(row._replace(menu=menus.get(row.name)) for row in moment.board.rows)
            moments_with_menus.append(moment._replace(board=moment.board._replace(rows=rows)))
        film = film_of(
            moments_with_menus,
            is_live=True,
            language=self.language,
            menus=MENUS,
            controls=(SCRIPT, UNDO),
        )
        past_count = sum(moment.time_us <= now_us for moment in moments_with_menus)
        return replace(film, start=max(past_count - 1, 0))

    def _menus_at(self, step: int) -> dict[str, str]:
        """Return node → the name of its menu in `MENUS`."""
        menus = {}
        for name, node in frame_of(self.trace[step]).more.nodes.items():
            while_on = "closed" if node.unschedulable else "open"
            menus[name] = while_on if node.works else "off"
        return menus
