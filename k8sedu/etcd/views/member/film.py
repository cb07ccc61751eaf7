"""A film of one member: the path of a request, the contents of its disk, and what remains after a
crash.

Each step inside the member is a separate frame, while the film of all members combines the steps of
one moment.

Left out: heartbeats, votes, and the steps of other members.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Literal

from k8sedu.errors import K8sEduError
from k8sedu.etcd.run_frames import BATCH_US, cluster_frame_of
from k8sedu.etcd.views.member.lecture import member_lecture
from k8sedu.etcd.views.member.routes import APPLIED, StepRoute, route_of
from k8sedu.etcd.views.member.scene import member_scene
from k8sedu.etcd.views.source import scenario_text
from k8sedu.language import Words, say
from k8sedu.raft.views.words import ROLE_NAMES, term_role
from k8sedu.stage.animation.document import Band, Document, Frame, Jump, Legend, Mark
from k8sedu.stage.animation.frame_progress import collect_frames
from k8sedu.stage.signatures import animation
from k8sedu.trace import Step, Trace
from k8sedu.trace.view_options import takes


class MemberFilmError(K8sEduError, ValueError):
    """The run cannot be shown as a film of one member."""


@animation
@takes("member")
def member_film(
    trace: Trace,
    member: str = "n1",
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    start_ms: float | None = None,
    end_ms: float | None = None,
) -> Document:
    """Return the inside of a member as a document for the stage.

    Raises:
        MemberFilmError: the trace is not from a cluster, has no frames or no such member, or
            nothing happens in the time range.
    """
    if trace.system != "etcd" or trace[0].frame is None:
        raise MemberFilmError(
            f"got a trace of {trace.system!r}, expected a trace from etcd.simulate with frames."
        )
    names = tuple(cluster_frame_of(trace[0])["nodes"])
    if member not in names:
        raise MemberFilmError(f"unknown member {member!r}, expected one of {', '.join(names)}.")
    from_us = (start_ms or 0) * 1000
    until_us = float("inf") if end_ms is None else end_ms * 1000
    routed_steps = [
        (step, route)
        for step, route in _follow_member(trace, member)
        if from_us <= step.time_us <= until_us
    ]
    if not routed_steps:
        raise MemberFilmError(f"nothing happens inside {member} from {start_ms} to {end_ms} ms.")
    name = title or Words(
        f"Inside {member}: the path of a write", f"{member} 的内部：一次写入的路径"
    )
    slides = member_lecture(routed_steps, name)
    key_steps = {(frame.time_us, frame.kind) for frame in slides.frames}
    frames = collect_frames(_draw_frames(routed_steps, member, key_steps), len(routed_steps))
    end_us = frames[-1].time_us + 1
    return Document(
        title=name,
        frames=frames,
        bands=_make_bands(routed_steps, member, end_us),
        marks=_make_marks(routed_steps),
        jumps=_make_jumps(frames),
        legend=LEGEND,
        source=scenario_text(trace),
        pace="step",
        end_us=end_us,
        language=language,
        theme=theme,
        lecture=slides,
    )


def _follow_member(trace: Trace, member: str) -> Iterator[tuple[Step, StepRoute]]:
    """Yield the steps that pass through a member, with its database brought up to date.

    The database is written in batches, one per `BATCH_US`. The model records a finished batch only
    when it matters: at the next entry, or at a crash. The picture must show it as soon as it ends.
    """
    applied_index = 0
    batch = 0
    for step in trace:
        route = route_of(step, member)
        # A membership change is not shown, but it is an applied entry and so belongs to a batch.
        if route is None and step.kind != "member_change":
            continue
        frame = step.expect_frame()
        node = frame["nodes"][member]
        if node["consistent_index"] != applied_index:
            applied_index = node["consistent_index"]
            batch = step.time_us // BATCH_US
        is_written = node["status"] == "up" and step.time_us // BATCH_US > batch
        if is_written and node["database_index"] < applied_index:
            nodes = frame["nodes"].evolve(**{member: node.evolve(database_index=applied_index)})
            frame = frame.evolve(nodes=nodes)
        if route is not None:
            yield step._replace(frame=frame), route


def _draw_frames(
    routed_steps: list[tuple[Step, StepRoute]], member: str, key_steps: set[tuple[int, str]]
) -> Iterator[Frame]:
    for step, route in routed_steps:
        frame = cluster_frame_of(step)
        node = frame["nodes"][member]
        is_of_client = step.kind in ("client_request", "client_reply")
        client = step.actor if is_of_client else str(step.detail.get("client", ""))
        if not any("client" in hop for hop in route.hops):
            client = ""
        subtitle = say(
            "term {term} · revision {revision}",
            "任期 {term} · 修订版本 {revision}",
            term=node["term"],
            revision=node["revision"],
        )
        scene = member_scene(
            frame, member, route.hops, client=client, caption=route.said, subtitle=subtitle
        )
        is_key = (step.time_us, step.kind) in key_steps
        yield Frame(step.time_us, step.kind, step.actor, scene, is_key=is_key)


def _make_bands(
    routed_steps: list[tuple[Step, StepRoute]], member: str, end_us: int
) -> tuple[Band, ...]:
    """Return the bands of the member's status and role."""
    starts_us: list[int] = []
    states: list[tuple[int, str]] = []
    for step, _ in routed_steps:
        node = cluster_frame_of(step)["nodes"][member]
        state = (node["term"], node["role"] if node["status"] == "up" else "stopped")
        if not states or states[-1] != state:
            starts_us.append(step.time_us)
            states.append(state)
    ends_us = [*starts_us[1:], end_us]
    bands = []
    for start, end, (term, role) in zip(starts_us, ends_us, states, strict=True):
        label = _label_band(term, role)
        color = _choose_band_color(term, role)
        bands.append(Band(start, max(end, start), label, color, faint=role != "leader"))
    return tuple(bands)


def _choose_band_color(term: int, role: str) -> str:
    return term_role(term) if role != "stopped" else "grey"


def _label_band(term: int, role: str) -> Words:
    if role == "stopped":
        return Words("stopped", "已停止")
    return say("{role} · term {n}", "{role} · 任期 {n}", role=ROLE_NAMES[role], n=term)


def _make_marks(routed_steps: list[tuple[Step, StepRoute]]) -> tuple[Mark, ...]:
    styles = {
        "crash": ("cross", Words("crash", "崩溃")),
        "restart": ("restart", Words("restarts", "重新启动")),
        "become_leader": ("crown", Words("becomes leader", "成为领导者")),
        "snapshot": ("snapshot", Words("snapshot", "快照")),
    }
    return tuple(
        Mark(step.time_us, *styles[step.kind]) for step, _ in routed_steps if step.kind in styles
    )


def _make_jumps(frames: tuple[Frame, ...]) -> tuple[Jump, ...]:
    def make_jump(label: Words, short_label: Words, *kinds: str) -> Jump:
        steps = tuple(number for number, frame in enumerate(frames) if frame.kind in kinds)
        return Jump(label, steps, short_label)

    request = make_jump(
        Words("next request", "下个请求"), Words("request", "请求"), "receive_client_request"
    )
    entry = make_jump(
        Words("next applied entry", "下个应用的条目"), Words("applied", "应用"), *APPLIED
    )
    fault = make_jump(Words("next fault", "下个故障"), Words("fault", "故障"), "crash", "restart")
    return tuple(jump for jump in (request, entry, fault) if jump.steps)


LEGEND = (
    Legend(
        Words("arrow: the current step, numbered as in the list", "箭头：当前步骤，编号见列表"),
        letter="1",
        role="blue",
    ),
    Legend(
        Words(
            "an entry in the color of its term; dashed: not committed",
            "条目，颜色表示任期；虚线：未提交",
        ),
        role="blue",
        hollow=True,
    ),
    Legend(Words("on disk: survives a crash", "在磁盘上：崩溃后仍在"), icon="disk", role="ink"),
    Legend(Words("leader", "领导者"), icon="crown", role="ink"),
)
"""The legend of the film."""
