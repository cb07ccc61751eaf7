"""The animation of a shop. It pauses whenever its headline has something new to say."""

from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import count, groupby
from math import isclose
from operator import attrgetter
from typing import Any, cast

from k8sedu.errors import choices
from k8sedu.kube.customers.snapshots import FRAME_KEY, INTERVAL_US
from k8sedu.kube.customers.views.services import name_service, require_reports
from k8sedu.kube.proxy.views.shop.headlines import (
    Headline,
    choose_headline,
    quote_line,
    write_result,
)
from k8sedu.kube.proxy.views.shop.moment import RECENT_TICKS, Footage, Moment
from k8sedu.kube.proxy.views.shop.parts import FOLDED_PARTS, PARTS
from k8sedu.kube.proxy.views.shop.scene import LEGEND, TITLE, Style, draw_shop
from k8sedu.language import Words, say
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Jump, Mark
from k8sedu.stage.animation.lecture import defer_lecture
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.sentence_room import choose_slide_caption
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form, Staging
from k8sedu.stage.signatures import PageTheme, animation
from k8sedu.trace import LineRecord, Trace
from k8sedu.trace.verbs import VerbError
from k8sedu.trace.view_options import takes

MAX_TICKS = 450
"""A longer period gets longer ticks, and so plays faster."""
TICK_MS = 200
"""How long the player takes for a tick."""
LASTING_TICKS = 5
"""A headline that lasts at least this long is a step of the story."""
OPENING_TICKS = 15
REFRESH_TICKS = 50
"""The player changes its caption only at a pause, so new numbers get one after this many ticks."""
DRIFT = 0.25
"""A rate that has changed by this share is news, like a new headline."""
EVENTS = (
    "probe kill",
    "not listening",
    "stale rule",
    "dropped queue",
    "late probe",
    "scaling",
    "drain",
)
ROUTINE = ("calm", "backlog", "losses", "drain")
"""The topics that a short story can do without."""
FAULTS = ("closed", "not listening", "stale rule", "hang", "probe kill")
"""The topics whose titles must go as soon as they are outdated."""
REVIEWS = ("losses", "late probe")
"""The topics whose titles are about the recent past, and change all the time."""


def choose_service(run: Trace, service: str | None) -> str:
    """Return the key of the Service whose customers are drawn; by default, the first with any.

    Raises:
        VerbError: the run has no frames, or the Service has no customers.
    """
    frame = run[-1].frame
    if frame is None or FRAME_KEY not in frame:
        require_reports(run)
        raise VerbError("the run has no frames; simulate it again with frames=True")
    keys: dict[str, str] = {name_service(key): key for key in frame[FRAME_KEY]}
    if service is not None and service not in keys:
        raise VerbError(
            f"Service {service!r} has no customers in this run{choices(keys, nothing='')}"
        )
    return keys[next(iter(keys)) if service is None else service]


def choose_tick_us(span_us: int, most: int = MAX_TICKS) -> int:
    """Return the time between two frames, so that a period has at most so many of them."""
    ticks_us: Iterator[int] = (
        digit * 10**power * INTERVAL_US for power in count() for digit in (1, 2, 5)
    )
    return next(tick_us for tick_us in ticks_us if tick_us * most >= span_us)


def mark_lines(run: Trace, lines: Iterable[LineRecord]) -> tuple[Mark, ...]:
    """Return the marks of lines on the scrubber."""
    kinds = cast("Kinds", vocabulary_of(run.system))
    return tuple(
        Mark(line.time_us, "dot" if line.is_futile else kinds[line.kind].icon, quote_line(line))
        for line in lines
    )


def count_reached(run: Trace, time_us: int) -> int:
    """Return the number of steps up to a time."""
    return bisect_right(run.steps, time_us, key=attrgetter("time_us"))


@animation
@takes("service", "only")
def shop_film(
    run: Trace,
    /,
    *,
    service: str | None = None,
    only: str | None = None,
    start_ms: float | None = None,
    end_ms: float | None = None,
    language: str | None = None,
    theme: PageTheme = "auto",
) -> Document:
    """Return the customers of a Service as an animation: requests wait in a queue at each Pod.

    The parts "endpoints" and "shares" unfold the EndpointSlice and the rules.

    Args:
        run: a run of `service.simulate` or `kube.simulate` with a line `customers to`.
        service: the Service; by default, the first that has customers.
        only: the same as `service`, under the name that all runs use.
        start_ms: where the animation begins; by default, with the first customers.
        end_ms: where it ends. A shorter period plays more slowly, and has more detail.
        language: "en" or "zh"; by default, the chosen one.
        theme: the color theme.

    Raises:
        VerbError: the run has no frames, or the Service has no customers.
    """
    key = choose_service(run, service or only)
    end_us = run.duration_us if end_ms is None else min(round(1_000 * end_ms), run.duration_us)
    start_us = min(round(1_000 * (start_ms or 0)), end_us)
    footage = Footage(run, key, choose_tick_us(end_us - start_us))
    start_us = max(start_us, footage.start_us)
    end_us = max(end_us, start_us)
    times_us = [time_us for time_us in footage.list_times(start_us) if time_us < end_us]
    moments = [footage.read_moment(time_us) for time_us in (*times_us, end_us)]
    lines = (line for line in footage.lines if start_us <= line.time_us <= end_us)
    filming = _Filming(run, moments)
    return filming.make_film(
        frozenset(), marks=mark_lines(run, lines), language=language, theme=theme
    )


class _Filming:
    """The moments of an animation with their headlines, and its story."""

    def __init__(self, run: Trace, moments: Sequence[Moment]) -> None:
        self._run = run
        self._moments = moments
        self._headlines = [choose_headline(moment) for moment in moments]
        start_us = moments[0].time_us
        self._period = start_us, max(moments[-1].time_us, start_us + 1)
        self._story = choose_steps(list(self._list_points()))
        # The player reads the first frame anyway, so the opening needs no second pause.
        places = {0 if point.role == "opening" else point.place for point in self._story}
        self._pauses = frozenset(self._list_pauses(places))

    def make_film(self, unfolded: frozenset[str], **fields: Any) -> Document:
        """Return the animation with further fields of its `Document`. No frame is drawn yet."""

        def redraw(staging: Staging, place: int) -> Frame:
            return self._draw_frame(staging.form, staging.parts & unfolded, place)

        def arrange(visible: frozenset[str], named: frozenset[str]) -> Document:
            return self.make_film(visible & named & FOLDED_PARTS, **fields)

        times_us = [moment.time_us for moment in self._moments]
        draw_page = partial(self._draw_frame, PAGE, unfolded)
        return Document(
            title=TITLE,
            frames=FramesOnDemand(times_us, draw_page, redraw, arrange=arrange),
            phone=FramesOnDemand(times_us, partial(self._draw_frame, PHONE, unfolded)),
            lecture=defer_lecture(TITLE, len(self._story), partial(self._draw_slides, unfolded)),
            jumps=(Jump(Words("change", "变化"), tuple(sorted(self._pauses))),),
            legend=LEGEND,
            parts=PARTS,
            key_steps=self._pauses,
            spotlight=False,
            slowdown=1_000 * TICK_MS / self._moments[0].tick_us,
            **fields,
        )

    def _draw_frame(self, form: Form, unfolded: frozenset[str], place: int) -> Frame:
        moment = self._moments[place]
        headline = self._headlines[place]
        scene = draw_shop(moment, headline, Style(form, unfolded), self._period)
        if moment.time_us == self._run.duration_us:
            scene = replace(scene, caption=write_result(moment))
        reached = count_reached(self._run, moment.time_us)
        return Frame(moment.time_us, "traffic", "", scene, reached, is_key=place in self._pauses)

    def _draw_slides(self, unfolded: frozenset[str]) -> list[Frame]:
        slides = []
        for point in self._story:
            frame = self._draw_frame(SLIDE, unfolded, point.place)
            scene = replace(frame.scene, title="", caption=point.full_caption, axis=None)
            slides.append(frame._replace(scene=scene, is_key=True))
        return slides

    def _list_points(self) -> Iterator[Point]:
        """Yield the opening, the lines, each headline that is an event or lasts, and the ending."""
        moments = self._moments
        last = len(moments) - 1
        for place, moment in enumerate(moments[:last]):
            if moment.line is not None and moment.line.time_us == moment.time_us:
                caption = say("**{line}**", "**{line}**", line=quote_line(moment.line))
                yield Point(place, "line", caption, moment.line.kind)
        previous_topic = ""
        for topic, group in groupby(range(last), key=lambda place: self._headlines[place].topic):
            places = [place for place in group if moments[place].line is None or place == 0]
            if (
                places
                and topic != previous_topic
                and (topic in EVENTS or len(places) >= LASTING_TICKS)
            ):
                # A state needs a moment to show in the queues.
                place = (
                    places[0] if topic in EVENTS else places[min(len(places) // 2, OPENING_TICKS)]
                )
                caption = _write_slide_caption(self._headlines[place])
                role: Role = "detail" if topic in ROUTINE else "outcome"
                yield Point(place, role if previous_topic else "opening", caption, topic)
                previous_topic = topic
        yield Point(last, "ending", write_result(moments[last]))

    def _list_pauses(self, story_places: set[int]) -> Iterator[int]:
        """Yield the frames at which the player reads the headline and the caption again."""
        shown_place = 0
        for place in range(len(self._moments)):
            if place in story_places or self._is_outdated(shown_place, place):
                shown_place = place
                yield place

    def _is_outdated(self, shown_place: int, place: int) -> bool:
        """Return whether the words of an earlier frame must give way to those of a later one."""
        old = self._headlines[shown_place]
        new = self._headlines[place]
        before = self._moments[shown_place]
        now = self._moments[place]
        age_ticks = place - shown_place
        if old.title != new.title:
            is_review = old.topic == new.topic and old.topic in REVIEWS
            return old.topic in FAULTS or age_ticks >= (
                RECENT_TICKS if is_review else LASTING_TICKS
            )
        if old.caption == new.caption and before.line == now.line:
            return False
        rates = (before.rate, now.rate), (before.load, now.load), (before.capacity, now.capacity)
        is_steady = all(isclose(*pair, rel_tol=DRIFT) for pair in rates)
        return age_ticks >= (REFRESH_TICKS if is_steady else 2 * LASTING_TICKS)


def _write_slide_caption(headline: Headline) -> Words:
    title = say("**{title}.**", "**{title}。**", title=headline.title)
    whole = say("{title} {why}", "{title} {why}", title=title, why=headline.caption)
    return choose_slide_caption(whole, title)
