"""The revisions of one object, marked among all revisions and terms of the cluster's etcd.

A Pod is created and bound within milliseconds, but an election takes a second. No single time axis
shows both, so each burst of the object's writes gets a close-up. Faults, elections and the last
step show the whole period.

The picture draws the revision over time as a staircase. Its `course` is etcd's history, a reign is
the time of one leader (or a gap without any), and a milestone is one revision of the object.

Left out: writes that wait for a leader, because the model's API server gives up at once.
"""

from collections.abc import Iterator, Sequence
from functools import cache, partial

from k8sedu.etcd.commands import words_of
from k8sedu.etcd.views.leadership import Leadership
from k8sedu.etcd.views.term_revision.captions import narrate_beat
from k8sedu.etcd.views.term_revision.drawing import Drawing
from k8sedu.etcd.views.term_revision.film import LEGEND, SLIDE_LANES, PeriodError
from k8sedu.etcd.views.term_revision.history import Beat, TermHistory
from k8sedu.etcd.views.term_revision.moments import MemberProgress, Moment, Write, moments_after
from k8sedu.etcd.views.term_revision.parts import PARTS
from k8sedu.etcd.views.term_revision.staircase import Staircase
from k8sedu.kube.apiserver.etcd_log import EtcdLog
from k8sedu.kube.apiserver.object_history import History
from k8sedu.kube.views.one_pod.milestones import (
    DETAILS,
    MAX_LISTED,
    Milestone,
    milestones_of,
    summarize,
)
from k8sedu.kube.views.one_pod.steps import Candidate, film_of
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Document, Legend
from k8sedu.stage.animation.story import Point, Role
from k8sedu.stage.layout.notes import Spot
from k8sedu.stage.scenes.axis import since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.forms import SLIDE, Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle

BURST_US = 50_000
"""Writes that are closer together than this share a close-up."""
MARGIN_US = 4_000
COLUMN = 80.0
"""Dots that are fewer pixels apart than this have their labels in one column."""
OWN_REVISION_LEGEND = Legend(
    Words("a revision of this object", "这个对象的修订版本"), role="orange"
)
ENTRY = Words(
    "{leader} commits it as log entry {index} in term {term}. All keys share one revision counter.",
    "{leader} 在任期 {term} 把它作为条目 {index} 提交。所有键共用一个修订版本计数器。",
)


def terms_film(
    log: EtcdLog,
    history: History,
    *,
    now_us: int,
    start_ms: float | None = None,
    end_ms: float | None = None,
) -> Document:
    """Return the animation of a period: by default, of the object's writes and etcd's faults.

    Raises:
        PeriodError: the period is empty.
    """
    history = log.complete(history)
    times = [history[0].time_us, history[-1].time_us]
    times += [step.time_us for step in log.events if step.time_us]
    margin_us = max((max(times) - min(times)) // 6, MARGIN_US)
    start_us = max(min(times) - margin_us, 0)
    end_us = min(max(times) + margin_us, now_us)
    if start_ms is not None or end_ms is not None:
        start_us = round((start_ms or 0) * 1000)
        end_us = now_us if end_ms is None else min(round(end_ms * 1000), now_us)
    if start_us >= end_us:
        raise PeriodError(f"the period is empty, expected a part of the {now_us / 1e6:g} s run")
    milestones = [
        milestone for milestone in milestones_of(history) if milestone.version.time_us <= end_us
    ]
    steps = list(_list_candidates(_read_course(log, (start_us, end_us)), milestones, start_us))
    title = say("{name} among all revisions", "{name} 在所有修订版本中的位置", name=history.title)
    # This picture gives orange its own meaning.
    other_entries = (entry for entry in LEGEND if entry.role != OWN_REVISION_LEGEND.role)
    return film_of(title, steps, (OWN_REVISION_LEGEND, *other_entries), PARTS)


def _read_course(log: EtcdLog, period: tuple[int, int]) -> TermHistory:
    """Return etcd's history in a period, with writes abbreviated as in "put pods …"."""
    trace = log.excerpt(start_us=period[0], end_us=period[1])
    # The initial state, before any step.
    moments = [Moment(time_us=-1, members=tuple(map(MemberProgress, log.applied)))]
    for moment in moments_after(moments[0], trace):
        write = None
        if moment.kind == "entry" and moment.entry.is_change:
            detail = moment.entry.detail
            resource = detail.key.removeprefix("/registry/").partition("/")[0]
            command = ("put", resource, "…") if detail.verb == "put" else ("delete", resource)
            write = Write(moment.step, moment.time_us, "", words_of(*command))
        moments.append(moment._replace(write=write))
    return TermHistory(Leadership.of(trace), tuple(moments))


def _list_candidates(
    course: TermHistory, milestones: Sequence[Milestone], start_us: int
) -> Iterator[Candidate]:
    """Yield the steps from which `film_of` chooses: etcd's faults and elections, a close-up for
    each write of the object, and a summary. `film_of` also replaces the position 0 of each point.
    """
    end_us = course.leaders.end_us
    whole_period = start_us, end_us
    by_revision = {milestone.version.revision: milestone for milestone in milestones}
    leaders = [reign.leader for reign, _ in course.leaders.spans(*whole_period)]
    # A slide has room for only a few members, so it prefers those that have led.
    leaders_first = sorted(course.names, key=lambda name: name not in leaders)
    on_slide = sorted(leaders_first[:SLIDE_LANES])

    @cache
    def draw_window(period: tuple[int, int], form: Form) -> Drawing:
        lanes = on_slide if form is SLIDE else None
        return Drawing(
            course, form, period, lanes=lanes, annotate=partial(_mark_revisions, by_revision)
        )

    def draw(period: tuple[int, int], beat: Beat, form: Form) -> Scene:
        return draw_window(period, form).scene(beat)

    for beat in course.beats(*whole_period):
        if beat.kind != "entry" and beat.time_us:
            headline, sentence = narrate_beat(beat)
            role: Role = "leader" if beat.kind == "become_leader" else "outcome"
            point = Point(0, "line" if beat.incident else role, headline, beat.kind)
            yield Candidate(beat.time_us, point, sentence, partial(draw, whole_period, beat))
        for moment in beat.entries:
            entry = moment.entry
            if entry.is_change and entry.revision in by_revision:
                times = (milestone.version.time_us for milestone in milestones)
                burst_times = [
                    time_us for time_us in times if abs(time_us - entry.time_us) < BURST_US
                ]
                period = (
                    max(burst_times[0] - MARGIN_US, start_us),
                    min(burst_times[-1] + MARGIN_US, end_us),
                )
                settled = _advance_followers(course, moment)
                entry_beat = beat._replace(time_us=entry.time_us, moment=settled, entries=(moment,))
                sentence = say(
                    *ENTRY, leader=beat.reign.leader, index=entry.number, term=entry.term
                )
                point = by_revision[entry.revision].point
                yield Candidate(entry.time_us, point, sentence, partial(draw, period, entry_beat))
    last = course.ending(*whole_period)
    headline, sentence = summarize(milestones) if milestones else narrate_beat(last)
    yield Candidate(
        end_us, Point(0, "ending", headline, "end"), sentence, partial(draw, whole_period, last)
    )


def _advance_followers(course: TermHistory, moment: Moment) -> Moment:
    """Return the moment of an entry when the followers have it, but no later entry."""
    simultaneous = course.between(moment.time_us, moment.time_us)
    last = [
        candidate for candidate in simultaneous if candidate.entry.number == moment.entry.number
    ][-1]
    return moment._replace(members=last.members)


def _mark_revisions(by_revision: dict[int, Milestone], stairs: Staircase) -> None:
    """Give the object's revisions a dot, and a label where there is room."""
    sheet = stairs.sheet
    for reign, end_us in sheet.course.leaders.spans(sheet.axis.start_us, sheet.end_us):
        if reign.is_gap:  # its arrow is drawn later, at a fixed place
            left = sheet.axis.x(reign.start_us)
            level = stairs.point(sheet.course.at(reign.start_us).entry)[1]
            sheet.notes.keep_clear(Box(left, level + 8, sheet.axis.x(end_us) - left, 6))
    entries = [
        entry for entry in stairs.entries if entry.is_change and entry.revision in by_revision
    ]
    # For each label so far: its revision, the x of its dot, and its own y.
    placed: list[tuple[int, float, float]] = []
    entries.reverse()  # labels stack downward, because one above a step would seem to number it
    if len(entries) > MAX_LISTED:
        # Not all labels may fit, so place the important ones first.
        entries.sort(key=lambda entry: by_revision[entry.revision].kind in DETAILS)
    for entry in entries:
        milestone = by_revision[entry.revision]
        x, y = stairs.point(entry)
        name = f"own/{entry.revision}"
        opacity = since(entry.time_us)
        dot = Circle(name, x, y, 5.5, fill="orange", opacity=opacity, label=milestone.title)
        sheet.over.append(dot)
        # Labels in one column keep the order of their dots: a later revision is higher up.
        neighbors = [
            (revision, level) for revision, label_x, level in placed if abs(label_x - x) < COLUMN
        ]
        spots: list[Spot] = []
        for dy in sorted(range(-14, 41, 2), key=abs):  # the nearest places first
            if all(
                (y + dy < level) == (entry.revision > revision) for revision, level in neighbors
            ):
                spots += [Spot(x - 11, y + dy, "end"), Spot(x + 11, y + dy)]
        lines = [milestone.label]
        box = sheet.write(
            f"{name}/text", lines, spots, entry.time_us, weight=700, fill="text:orange"
        )
        if box:
            placed.append((entry.revision, x, box.y + box.h / 2))
