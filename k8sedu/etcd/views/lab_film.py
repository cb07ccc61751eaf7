"""The film of a lab on a cluster: one of the views, with buttons for the members and clients.

A view has steps only for its own subject. In a lab, every line needs a caption, so an event that
the view skips becomes a *remark*: the previous picture with a new title and caption.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from operator import attrgetter
from typing import NamedTuple

from k8sedu.etcd.run_frames import cluster_frame_of
from k8sedu.etcd.views.answers import describe_answer, join_command_and_result
from k8sedu.etcd.views.leadership import KINDS, read_incident
from k8sedu.etcd.views.participants import add_participants
from k8sedu.etcd.views.requests.captions import Caption, narrate_election, narrate_fault
from k8sedu.language import Words, say
from k8sedu.sim.outcomes import PREDICATES, describe_outcome
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand
from k8sedu.stage.animation.splice import count_shared_frames, splice_films
from k8sedu.stage.layout.labels import NO_LABELS
from k8sedu.stage.widgets.lab_runs import LiveDrawing
from k8sedu.trace import LineRecord, Step, Trace

NEARBY_US = 60_000
"""A view's step that follows an event within this time counts as showing it."""
ECHO_US = 3_000_000
"""How long a remark stays if the view has nothing new to say."""
IDLE_KINDS = frozenset({"tick", "window", "end"})
TURNING_POINTS = frozenset({*KINDS, "lease_expired", "lease_revoke", "lessor_promoted"})
"""The kinds of steps whose captions appear even if a lesson hides the marks on the scrubber."""


class _Step(NamedTuple):
    """A frame before it is drawn."""

    time_us: int
    source: int
    """The number of the view's frame."""
    remark: Caption | None = None
    is_echo: bool = False
    """Whether this is an idle frame of the view that repeats an earlier remark."""


class LabFilm(NamedTuple):
    """A view's own film, and the film that the lab shows."""

    view: LiveDrawing
    document: Document
    title: Words
    has_members: bool
    """Whether the members need buttons, because the view has none for them."""
    clients: tuple[str, ...] = ()

    @classmethod
    def of(cls, trace: Trace, view: LiveDrawing, title: Words, *, has_members: bool) -> LabFilm:
        """Draw a whole run."""
        return cls(view, view.document, title, has_members)._draw_from(trace, 0)

    def after(self, trace: Trace, fork_us: int) -> LabFilm:
        """Return the film of a run that is the same before `fork_us`."""
        view = self.view.after(trace, fork_us)
        frames = view.document.frames
        shared_count = count_shared_frames(self.view.document.frames, frames)
        changed_us = frames[min(shared_count, len(frames) - 1)].time_us
        from_us = min(fork_us, changed_us) - NEARBY_US
        if _list_clients(trace) != self.clients:
            from_us = 0  # a client that a line names exists from the beginning
        return self._replace(view=view)._draw_from(trace, from_us)

    def _draw_from(self, trace: Trace, from_us: int) -> LabFilm:
        film = self.view.document
        from_us = max(from_us, film.time_of(0))
        steps = _list_steps(trace, film, from_us)
        times_us = [step.time_us for step in steps]
        draw = partial(_draw_step, trace, steps, has_members=self.has_members)
        rest = replace(
            film,
            title=self.title,
            frames=FramesOnDemand(times_us, partial(draw, film.frames)),
            phone=FramesOnDemand(times_us, partial(draw, film.phone or film.frames)),
            jumps=(),
        )
        document = splice_films(self.document, rest, kept=self.document.steps_before(from_us))
        document = replace(document, marks=film.marks)
        return self._replace(document=document, clients=_list_clients(trace))


def _list_clients(trace: Trace) -> tuple[str, ...]:
    return tuple(cluster_frame_of(trace[-1])["clients"])


def _draw_step(
    trace: Trace,
    steps: Sequence[_Step],
    frames: Sequence[Frame],
    position: int,
    *,
    has_members: bool,
) -> Frame:
    time_us, source, remark, is_echo = steps[position]
    frame = frames[source]
    state = cluster_frame_of(trace.at(time_us))
    scene = add_participants(frame.scene, state, has_members=has_members)
    if remark is None:
        return frame._replace(scene=scene, is_key=frame.is_key or frame.kind in TURNING_POINTS)
    scene = replace(scene, title=remark.headline, caption=remark.sentence, stages=(), stage=0)
    if is_echo:
        return frame._replace(scene=scene)
    return Frame(time_us, "line", "", scene, is_key=True)


def _list_steps(trace: Trace, film: Document, from_us: int) -> list[_Step]:
    start_us = max(from_us - ECHO_US, film.time_of(0))
    numbers = range(film.steps_before(start_us), len(film.frames))
    steps = [_Step(film.time_of(number), number) for number in numbers]
    # Of several remarks at one instant, the last one stays.
    remarks = dict([*_find_outcomes(trace, film, start_us), *_find_events(trace, film, start_us)])
    steps += (_Step(time_us, film.step_at(time_us), text) for time_us, text in remarks.items())
    steps.sort(key=attrgetter("time_us"))
    return [step for step in _echo_remarks(film, steps) if step.time_us >= from_us]


def _echo_remarks(film: Document, steps: Sequence[_Step]) -> Iterator[_Step]:
    """Keep each remark on the idle frames after it, which would bring back an older title."""
    latest = None
    for step in steps:
        if step.remark:
            latest = step
        elif latest and _is_still_news(film, latest, step):
            yield step._replace(remark=latest.remark, is_echo=True)
            continue
        else:
            latest = None
        yield step


def _is_still_news(film: Document, remark: _Step, step: _Step) -> bool:
    if step.time_us - remark.time_us > ECHO_US:
        return False
    frame = film.frames[step.source]
    return frame.kind in IDLE_KINDS and frame.scene.title == film.frames[remark.source].scene.title


def _is_skipped(film: Document, time_us: int) -> bool:
    nearby = film.frames[film.steps_before(time_us) : film.steps_before(time_us + NEARBY_US)]
    return all(frame.kind in IDLE_KINDS for frame in nearby)


def _find_events(trace: Trace, film: Document, from_us: int) -> Iterator[tuple[int, Caption]]:
    """Yield the faults and changes of leadership that the view skips."""
    for step in trace.between(from_us, trace.duration_us + 1):
        is_fault = step.kind in KINDS and not trace.script.is_futile(step.index)
        if is_fault and _is_skipped(film, step.time_us):
            yield step.time_us, narrate_fault(read_incident(step), None)
        elif step.kind == "become_leader" and _is_skipped(film, step.time_us):
            yield step.time_us, narrate_election(step.actor, has_leases=False)
        elif is_step_down(trace, step) and _is_skipped(film, step.time_us):
            headline = say("{n} steps down", "{n} 退位", n=step.actor)
            sentence = Words(
                "Only a leader with a quorum can commit writes.",
                "只有得到法定人数支持的领导者才能提交写入。",
            )
            yield step.time_us, Caption(headline, sentence)


def is_step_down(trace: Trace, step: Step) -> bool:
    """Return whether a leader becomes a follower in this step."""
    if step.kind != "become_follower":
        return False
    before = cluster_frame_of(trace.at(max(step.time_us - 1, 0)))
    return before["nodes"][step.actor]["role"] == "leader"


def _find_outcomes(trace: Trace, film: Document, from_us: int) -> Iterator[tuple[int, Caption]]:
    """Yield the outcomes of lines that the view skips."""
    for line in trace.script:
        for time_us, outcome in line.outcomes:
            is_answered_soon = 0 < line.outcome_us - time_us < NEARBY_US and outcome.reason
            if time_us >= from_us and not is_answered_soon and _is_skipped(film, time_us):
                yield time_us, _narrate_line(trace, line.rewind_to(time_us))


def _narrate_line(trace: Trace, line: LineRecord) -> Caption:
    headline = join_command_and_result(line.text, PREDICATES[line.outcome], NO_LABELS)
    return Caption(describe_reply(trace, line) or headline, describe_outcome(trace.system, line))


def describe_reply(trace: Trace, line: LineRecord) -> Words | None:
    """Return a read with its result, if its reply has settled the line."""
    for index in line.steps:
        step = trace[index]
        if step.kind == "client_reply" and step.time_us == line.outcome_us:
            return describe_answer(step.detail["command"], step.detail)
    return None
