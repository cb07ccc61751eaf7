"""An animation of Borg's architecture: polls go down, full reports come up, and differences
continue to the master; the log is replicated, and masters are elected.

Each step of the run becomes several pictures, so that you see the messages in transit. A poll shows
the requests, the reports and the differences. A placement shows the decision, the log line, its
copies, and the order to the borglet. The clock does not advance in between, because all this takes
only a few milliseconds. A part of the picture changes only once the message has reached it.

Left out: heartbeats between replicas, which are frequent and contain no news.
"""

from collections.abc import Iterator, Sequence
from functools import cache
from typing import Any, Literal, cast

from k8sedu.borg.frames import CellFrame, frame_of
from k8sedu.borg.views.captions import caption
from k8sedu.borg.views.cell_scene import PARTS, architecture_scene, still_shapes
from k8sedu.borg.views.layout import Layout, PhoneLayout
from k8sedu.borg.views.lecture import architecture_lecture
from k8sedu.borg.views.messages import HOPS, place_messages
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Jump, Legend, Mark
from k8sedu.stage.signatures import DOCUMENT_FIELDS, animation
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.view_options import takes
from k8sedu.workload.views.film import ScheduleError
from k8sedu.workload.views.line_steps import COMMAND
from k8sedu.workload.views.points import (
    choose_run_steps,
    steps_with_lines,
)

__all__ = ["architecture_film", "architecture_scene", "still_shapes"]

HIDDEN_STEP_KINDS = frozenset({"become_candidate", "task_ended"})
_MARKS = {
    COMMAND: ("person", Words("a manual change", "有人操作")),
    "machine_crash": ("cross", Words("machine fails", "机器故障")),
    "master_lost": ("cross", Words("master lost", "主控丢失")),
    "master_ready": ("flag", Words("master ready", "主控就绪")),
    "checkpoint": ("snapshot", Words("checkpoint", "检查点")),
    "reject_stale": ("alert", Words("stale assignment refused", "过时的分配被拒")),
}
"""Kind of step → the icon and the label of its mark on the timeline."""
_KINDS_OF_HOPS = {
    "copy": "replicate",
    "order": "order",
    "report": "report",
    "compare": "compare",
    "pass on": "forward",
}
"""A hop → the kind of its frame, which a walkthrough can name. Others have their step's kind."""


@animation
@takes(unlisted=DOCUMENT_FIELDS)
def architecture_film(
    trace: Trace,
    *,
    start_ms: float = 0,
    end_ms: float | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Show the architecture during a part of a run as a film.

    Args:
        trace: a run of `borg.simulate`, with frames.
        start_ms: start time.
        end_ms: end time; by default, the end of the run.
        language: "en" or "zh"; by default, the chosen one.
        theme: the initial theme; "auto" follows the page.
        more: arguments for the document.

    Raises:
        ScheduleError: the trace is not a Borg run, has no frames, or has no step in this period.
    """
    if trace.system != "borg" or not len(trace) or trace[0].frame is None:
        raise ScheduleError(
            f"got a trace of {trace.system!r}, expected a trace from borg.simulate with frames"
        )
    end_us = trace.duration_us if end_ms is None else round(end_ms * 1_000)
    steps = [
        step
        for step in steps_with_lines(trace)
        if round(start_ms * 1_000) <= step.time_us <= end_us and step.kind not in HIDDEN_STEP_KINDS
    ]
    if not steps:
        raise ScheduleError(
            f"the run has no steps from {start_ms} to {end_us / 1000:g} ms; choose a time range"
            " within the run"
        )
    first_frame = frame_of(trace[0])
    tasks = [step.detail.task for step in trace.where("place")]
    names = list(first_frame.more.replicas), list(first_frame.machines), tasks
    key_indexes = {point.place for point in choose_run_steps(steps, caption)}

    @cache
    def draw(layout_type: type[Layout]) -> list[Frame]:
        layout = layout_type(*names)
        frames: list[Frame] = []
        for index, step in enumerate(steps):
            opening, *hops = _draw_step(step, trace[max(step.index - 1, 0)], layout)
            frames += [opening._replace(is_key=index in key_indexes), *hops]
        return frames

    frames = draw(Layout)
    times_us = [frame.time_us for frame in frames]
    more.setdefault("phone", FramesOnDemand(times_us, lambda index: draw(PhoneLayout)[index]))
    more.setdefault(
        "title", Words("Borg: masters, link shards, borglets", "Borg：主控、链接分片与 Borglet")
    )
    more.setdefault("lecture", architecture_lecture(more["title"], steps))
    more.setdefault("parts", PARTS)
    return Document(
        frames=tuple(frames),
        marks=_build_marks(steps),
        jumps=_build_jumps(frames),
        legend=LEGEND,
        pace="step",
        end_us=end_us + 1_000_000,
        language=language,
        theme=theme,
        **more,
    )


def _draw_step(step: Step, previous: Step, layout: Layout) -> Iterator[Frame]:
    """Yield the pictures of one step: one for each hop of its messages, or a single one."""
    frame = frame_of(step)
    hops = HOPS.get(step.kind)
    if hops is None:
        yield Frame(
            step.time_us,
            step.kind,
            step.actor,
            architecture_scene(frame, layout, caption=caption(step)),
        )
        return
    for hop in hops:
        in_transit = tuple(place_messages(step, hop, layout))
        state = _hold_back(frame, frame_of(previous), hops[hops.index(hop) + 1 :])
        yield Frame(
            step.time_us,
            _KINDS_OF_HOPS.get(hop, step.kind),
            step.actor,
            architecture_scene(state, layout, in_transit, caption=caption(step)),
        )


def _hold_back(after: CellFrame, before: CellFrame, later_hops: Sequence[str]) -> CellFrame:
    """Return the frame of a step without the changes that its later hops bring."""
    earlier: dict[str, object] = {}
    queue = after.queue
    if "copy" in later_hops:
        earlier = {"replicas": before.more.replicas, "scheduler": before.more.scheduler}
        queue = before.queue
    if "compare" in later_hops:
        # After a failover, the shards have other machines, so their earlier counts do not apply.
        earlier["shards"] = {
            name: before.more.shards[name] if _has_same_machines(name, before, after) else shard
            for name, shard in after.more.shards.items()
        }
    parts = cast("Frozen", after.more).evolve(**earlier)
    return cast("CellFrame", cast("Frozen", after).evolve(more=parts, queue=queue))


def _has_same_machines(shard: str, before: CellFrame, after: CellFrame) -> bool:
    return before.more.shards[shard]["parts"] == after.more.shards[shard]["parts"]


def _build_marks(steps: list[Step]) -> tuple[Mark, ...]:
    return tuple(Mark(step.time_us, *_MARKS[step.kind]) for step in steps if step.kind in _MARKS)


def _build_jumps(frames: list[Frame]) -> tuple[Jump, ...]:
    labels = {
        "poll": Words("poll", "轮询"),
        "place": Words("placement", "放置"),
        "become_leader": Words("election", "选举"),
    }
    steps_by_kind = {kind: tuple(_find_starts(frames, kind)) for kind in labels}
    return tuple(Jump(labels[kind], steps) for kind, steps in steps_by_kind.items() if steps)


def _find_starts(frames: list[Frame], kind: str) -> Iterator[int]:
    """Yield the index of the first frame in each series of frames of this kind."""
    for index, frame in enumerate(frames):
        if frame.kind == kind and (index == 0 or frames[index - 1].kind != kind):
            yield index


LEGEND = (
    Legend(Words("poll: what are you running?", "轮询：你在运行什么？"), letter="?", role="blue"),
    Legend(
        Words("full report (line count)", "完整上报（行数）"), letter="7", role="grey", hollow=True
    ),
    Legend(Words("only changes (line count)", "只有变化的部分（行数）"), letter="2", role="orange"),
    Legend(Words("a log entry and its copies", "正在复制的日志条目"), letter="L", role="green"),
    Legend(Words("an assignment by the scheduler", "调度器的分配"), letter="A", role="purple"),
    Legend(Words("the master", "主控"), icon="crown", role="blue"),
)
