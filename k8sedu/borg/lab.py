"""The scheduling laboratory: submit jobs, stop machines and masters, change the scoring, and step
back to try again.

Each action is added to the plan of the run at the displayed time, and the run is simulated again.
The history up to this time stays the same; only later events change (`k8sedu.borg.sim.plans`).
"Undo" removes the last action.

Left out: cutting links between replicas, which lesson 1 shows.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import lru_cache
from typing import Any

from k8sedu.borg.scoring import SCORERS
from k8sedu.borg.sim.plans import Draft, Plan
from k8sedu.borg.views.schedule import film, shown_steps
from k8sedu.language import Words
from k8sedu.stage.document import Action, Button, Choice, Control, Document, Slider, Toggle
from k8sedu.stage.explore import Event, Explorer, opens
from k8sedu.stage.history import UNDO, History
from k8sedu.stage.scene import Scene
from k8sedu.stage.shapes import Shape
from k8sedu.trace import Frozen, Trace

MACHINE_UP, MACHINE_CUT, MACHINE_DOWN = "machine-up", "machine-cut", "machine-down"
REPLICA_UP, REPLICA_DOWN = "replica-up", "replica-down"
MENUS = {
    MACHINE_UP: (
        Action("crash", Words("switch it off", "关机")),
        Action("pause", Words("unplug its network cable", "拔掉网线")),
    ),
    MACHINE_CUT: (
        Action("resume", Words("plug in its network cable", "插上网线")),
        Action("crash", Words("switch it off", "关机")),
    ),
    MACHINE_DOWN: (Action("restart", Words("switch it on", "开机")),),
    REPLICA_UP: (Action("crash", Words("stop this replica", "停止这个副本")),),
    REPLICA_DOWN: (Action("restart", Words("start this replica", "启动这个副本")),),
}
BANDS = (
    ("400", Words("monitoring (400)", "监控（400）")),
    ("200", Words("production (200)", "生产（200）")),
    ("110", Words("batch (110)", "批处理（110）")),
    ("0", Words("best effort (0)", "尽力而为（0）")),
)


class Laboratory(Explorer):
    """An interactive cell. `trace` is the current run, for charts and tables; `plan` contains
    everything that the run depends on.

    >>> laboratory = lab()
    >>> laboratory.act(Event(time_us=8_000_000, step=0, action="crash", shape="machine/m2"))
    >>> laboratory.trace.where("machine_crash")[0].actor
    'm2'
    """

    def __init__(self, plan: Plan, *, language: str | None = None) -> None:
        """Open the laboratory with a plan."""
        self.draft, self.language = Draft(), language
        self.history = History(plan, Plan.run)
        super().__init__(self._film(), self._happen)

    @property
    def plan(self) -> Plan:
        """The inputs and actions that produce the current run."""
        return self.history.done

    @property
    def trace(self) -> Trace:
        """The current run."""
        return self.history.run

    def _happen(self, event: Event) -> Document | None:
        """Handle an action of the reader, and show the resulting run."""
        if event.control in Draft._fields:
            self.draft = self.draft._replace(**{event.control: int(event.value or 0)})
        elif event.control == UNDO.id:
            if not self.history.undo():
                return None
        else:
            change = WISHES.get(event.action or event.control or "")
            if change is None:
                return None
            self.history.change(change(self, event))
        return self._film()

    def _film(self) -> Document:
        document = film(
            self.trace,
            language=self.language,
            title=Words("Borg laboratory", "Borg 实验室"),
            is_live=True,
        )
        shown = shown_steps(self.trace)
        live = document.with_scenes(lambda number, scene: _with_menus(scene, shown[number].frame))
        return replace(live, menus=MENUS, controls=tuple(_controls(self.plan, self.draft)))


@opens("borg.lab")
def lab(*, language: str | None = None, **plan: Any) -> Laboratory:
    """Open the scheduling laboratory with a workload generated from `seed`, or with your own
    `workload`.
    """
    return Laboratory(Plan.new(**plan), language=language)


# -- menus and controls ----------------------------------------------------------------------------


def _with_menus(scene: Scene, frame: Frozen | None) -> Scene:
    """Add menus to the machines and replicas of a scene."""
    assert frame is not None
    menus = {
        f"replica/{name}": REPLICA_DOWN if replica.role == "down" else REPLICA_UP
        for name, replica in frame.more.replicas.items()
    } | {
        f"machine/{name}": MACHINE_UP if one.answers else MACHINE_CUT if one.works else MACHINE_DOWN
        for name, one in frame.more.borglets.items()
    }
    shapes = [
        _with_menu(shape, menus[shape.id]) if shape.id in menus else shape for shape in scene.shapes
    ]
    return replace(scene, shapes=tuple(shapes))


@lru_cache(maxsize=256)  # most machines do not change from one scene to the next
def _with_menu(shape: Shape, menu: str) -> Shape:
    return replace(shape, menu=menu)


def _controls(plan: Plan, draft: Draft) -> Iterator[Control]:
    yield Button("submit", Words("submit this job now", "现在提交这个作业"))
    yield Choice("priority", Words("priority", "优先级"), BANDS, str(draft.priority))
    yield Slider(
        "cores",
        Words("cores per task", "每个任务的核数"),
        low=1,
        high=8,
        step=1,
        value=draft.cores,
    )
    yield Slider("tasks", Words("tasks", "任务数"), low=1, high=12, step=1, value=draft.tasks)
    yield Button("kill_master", Words("kill the master now", "现在终止主控"))
    yield Button("kill_scheduler", Words("stop or start the scheduler", "停止或启动调度器"))
    scorers = tuple((name, name.replace("_", " ")) for name in SCORERS)
    yield Choice("scorer", Words("score machines by", "从现在起的打分方式"), scorers, plan.scorer)
    orders = (
        ("round robin", Words("round robin", "轮转")),
        ("fifo", Words("first come", "先来先到")),
    )
    yield Choice("order", Words("queue", "队列"), orders, plan.order)
    yield Toggle("preemption", Words("preemption", "抢占"), plan.preemption)
    yield UNDO


# -- actions ---------------------------------------------------------------------------------------


def _fault(laboratory: Laboratory, event: Event) -> Plan:
    name = (event.shape or "").partition("/")[2]
    return laboratory.plan.with_fault(event.action or "", name, now_us=event.time_us)


def _scheduler(laboratory: Laboratory, event: Event) -> Plan:
    frame = laboratory.trace.at(event.time_us).frame
    works = frame is None or frame.more.scheduler.works
    return laboratory.plan.with_scheduler(works=not works, now_us=event.time_us)


def _setting(name: str, kind: Callable[[Any], Any]) -> Callable[[Laboratory, Event], Plan]:
    """Return an action that changes a setting and restarts the run from the beginning."""
    return lambda laboratory, event: laboratory.plan._replace(**{name: kind(event.value)})


WISHES: dict[str, Callable[[Laboratory, Event], Plan]] = {
    **dict.fromkeys(("crash", "restart", "pause", "resume"), _fault),
    "submit": lambda laboratory, event: laboratory.plan.with_job(
        laboratory.draft, now_us=event.time_us
    ),
    "kill_master": lambda laboratory, event: laboratory.plan.without_master(now_us=event.time_us),
    "kill_scheduler": _scheduler,
    "scorer": lambda laboratory, event: laboratory.plan.with_scorer(
        str(event.value), now_us=event.time_us
    ),
    "order": _setting("order", str),
    "preemption": _setting("preemption", bool),
}
"""Action of the reader → function that returns the new plan."""
