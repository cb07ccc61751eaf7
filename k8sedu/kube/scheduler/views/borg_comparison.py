"""Borg and kube-scheduler side by side: the same task of one workload, stage by stage.

Each scheduler has placed the earlier tasks in its own way, so the machines may be filled
differently.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from k8sedu.borg.views import schedule
from k8sedu.borg.views.cell_board import CellBoards
from k8sedu.kube.scheduler.views import run
from k8sedu.language import Words
from k8sedu.stage.document import Document, Frame, LazyFrames
from k8sedu.stage.forms import PAGE, PHONE, Form
from k8sedu.stage.lecture import lecture
from k8sedu.stage.player import player_of
from k8sedu.stage.shapes import Group, Label, Line, Shape
from k8sedu.stage.text_metrics import fit
from k8sedu.trace import Trace
from k8sedu.workload.views.decision.amounts import both, clipped, joined
from k8sedu.workload.views.decision.board import OUTCOME, Moment
from k8sedu.workload.views.decision.film import LEGEND, on_slide
from k8sedu.workload.views.decision.layout import PHONE_HEIGHT
from k8sedu.workload.views.decision.runs import expect_frames
from k8sedu.workload.views.decision.scene import board_scene
from k8sedu.workload.views.film import ScheduleError

SYSTEMS = ("Borg", "kube-scheduler")
HEAD = 50.0
STAGES = (
    Words("queue", "队列"),
    Words("filter", "过滤"),
    Words("score", "打分"),
    Words("outcome", "结果"),
)
CAPTIONS = (
    Words(
        "Each scheduler has placed the earlier tasks in its own way.",
        "之前的任务由两个调度器各自放置。",
    ),
    Words(
        "Borg counts what it may preempt as free; kube-scheduler counts every Pod as staying.",
        "Borg 把可抢占的资源算作空闲，kube-scheduler 则把所有 Pod 都算在内。",
    ),
    Words(
        "Borg charges for victims in the score; kube-scheduler seeks them only if no node passes.",
        "Borg 在得分中扣除牺牲者的代价；kube-scheduler 只在没有节点通过时才寻找牺牲者。",
    ),
)
"""The captions of the stages before the outcome."""
OUTCOMES = {
    (True, True): Words(
        "In Borg, a victim is queued again; in Kubernetes, it is deleted while the Pod waits.",
        "Borg 的牺牲者重新排队；Kubernetes 的牺牲者被删除，新 Pod 在此期间等待。",
    ),
    (True, False): Words(
        "Only Borg preempts in this decision, and a victim is queued again.",
        "这次决策中只有 Borg 抢占，牺牲者重新排队。",
    ),
    (False, True): Words(
        "Only kube-scheduler preempts in this decision; the Pod waits until its victims end.",
        "这次决策中只有 kube-scheduler 抢占，新 Pod 要等牺牲者终止。",
    ),
    (False, False): Words(
        "Neither scheduler preempts in this decision.", "这次决策中两个调度器都没有抢占。"
    ),
}
"""(Borg preempts, kube-scheduler preempts) → the caption of the outcome."""


def beside_borg_film(
    borg_run: Trace, kube_run: Trace, *, task: str | None = None, **more: Any
) -> Document:
    """Show how Borg and kube-scheduler decide about the same task, side by side.

    Args:
        borg_run: a run of `borg.simulate`.
        kube_run: a run of `kube.scheduler.simulate` with the same workload.
        task: such as "web/0". By default, the first task that preempts in Borg, or else the first
            task of the last job that both have considered.
        more: arguments for the document, such as `language` and `theme`.

    Raises:
        ScheduleError: the runs are of other systems or workloads, or one never considers the task.
    """
    expect_frames(borg_run, "borg")
    expect_frames(kube_run, "kube.scheduler")
    if any(borg_run.parameters[part] != kube_run.parameters[part] for part in ("machines", "jobs")):
        raise ScheduleError("got runs of two different workloads, expected the same one in both")
    task = _task(borg_run, kube_run, task)
    pairs = list(zip(_in_borg(borg_run, task), _in_kubernetes(kube_run, task), strict=True))
    title = Words(
        f"{clipped(task)} in Borg and in Kubernetes", f"Borg 与 Kubernetes 中的 {clipped(task)}"
    )
    draw = partial(_frames, pairs, title)
    settings = {
        "title": title,
        "legend": LEGEND,
        "lecture": lecture(title, list(_slides(pairs))),
        **more,
    }
    phone = LazyFrames(len(pairs), partial(draw, PHONE))
    return Document(frames=tuple(draw(PAGE)), phone=phone, pace="step", spotlight=False, **settings)


beside_borg = player_of(beside_borg_film, "beside_borg")


def _task(borg_run: Trace, kube_run: Trace, wanted: str | None) -> str:
    borg, kube = (
        dict.fromkeys(
            step.frame.verdicts.task for step in each if step.frame and step.frame.verdicts
        )
        for each in (borg_run, kube_run)
    )
    shared = [task for task in borg if task in kube]
    if wanted is None:
        preempting = [
            step.detail.by for step in borg_run.where("preempt") if step.detail.by in kube
        ]
        last = [task for task in reversed(shared) if task.endswith("/0")]
        wanted = next(iter([*preempting, *last, *shared]), None)
    if wanted is None:
        raise ScheduleError("got runs without a task that both schedulers consider, expected one")
    if wanted not in shared:
        raise ScheduleError(
            f"got the task {wanted!r}, expected one that both schedulers consider, such as"
            f" {', '.join(shared[:3]) or 'none in these runs'}"
        )
    return wanted


def _in_borg(trace: Trace, task: str) -> list[Moment]:
    shown = schedule.moments(trace, schedule.shown_steps(trace), CellBoards(trace.parameters))
    return _by_stage([each for each in shown if each.actor == task and each.board.task])


def _in_kubernetes(trace: Trace, task: str) -> list[Moment]:
    first = next(
        step
        for step in trace
        if step.frame and step.frame.verdicts and step.frame.verdicts.task == task
    )
    return _by_stage(
        [each for each in run.moments(trace) if each.actor == first.detail.pod and each.board.task]
    )


def _by_stage(mine: Sequence[Moment]) -> list[Moment]:
    """Return the moment of the first decision for each stage. A decision that ends early stays."""
    later = (place for place, each in enumerate(mine) if place and each.kind in {"scan", "pop"})
    first = mine[: next(later, len(mine))]
    return [
        [each for each in first if (each.board.stage or 0) <= stage][-1]
        for stage in range(OUTCOME + 1)
    ]


def _frames(pairs: Sequence[tuple[Moment, Moment]], title: Words, form: Form) -> Iterator[Frame]:
    high = HEAD + PHONE_HEIGHT
    is_narrow = form.name == "phone"
    second = (0.0, high) if is_narrow else (PAGE.width - PHONE.width, 0.0)
    paper = form._replace(height=2 * high if is_narrow else high)
    rule = (
        Line("rule", 0, high, PHONE.width, high) if is_narrow else Line("rule", 376, 0, 376, high)
    )
    for stage, (borg, kube) in enumerate(pairs):
        shapes = (_half(SYSTEMS[0], borg, (0, 0)), rule, _half(SYSTEMS[1], kube, second))
        preempts = (borg.board.is_harmful, kube.board.is_harmful)
        caption = OUTCOMES[preempts] if stage == OUTCOME else CAPTIONS[stage]
        scene = paper.scene(shapes, title=title, caption=caption, stages=STAGES, stage=stage)
        yield Frame(stage * 1_000_000, STAGES[stage].en, "", scene)


def _half(system: str, moment: Moment, at: tuple[float, float]) -> Group:
    drawn = tuple(_renamed(shape, system) for shape in board_scene(moment.board, PHONE).shapes)
    parts = (
        Label(f"{system}/name", 4, 12, system, size=16, weight=700, anchor="start"),
        Label(f"{system}/title", 4, 32, fit(moment.title, PHONE.width - 6), anchor="start"),
        Group(f"{system}/board", 0, HEAD, drawn),
    )
    return Group(system, *at, parts)


def _renamed(shape: Shape, prefix: str) -> Shape:
    if isinstance(shape, Group):
        shape = replace(shape, shapes=tuple(_renamed(part, prefix) for part in shape.shapes))
    return replace(shape, id=f"{prefix}/{shape.id}")


def _slides(pairs: Sequence[tuple[Moment, Moment]]) -> Iterator[Frame]:
    """Yield one scheduler after the other, because a slide has room for only one."""
    for side, system in enumerate(SYSTEMS):
        for number, moment in enumerate(dict.fromkeys(pair[side] for pair in pairs)):
            title = joined((both(system), moment.title), Words(": ", "："))
            time_us = (side * len(pairs) + number) * 1_000_000
            yield on_slide(moment._replace(title=title, time_us=time_us))
