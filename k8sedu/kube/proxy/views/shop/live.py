"""The shop in a running lab. After an action or an extension, only its new part is read.

The strip shows a window of time that follows the playhead.
"""

from collections.abc import Callable
from typing import NamedTuple

from k8sedu.kube.proxy.views.shop.film import (
    TICK_MS,
    choose_service,
    choose_tick_us,
    count_reached,
    mark_lines,
)
from k8sedu.kube.proxy.views.shop.headlines import choose_headline
from k8sedu.kube.proxy.views.shop.moment import FLIGHT_TICKS, NO_TOTALS, Footage, Moment, Totals
from k8sedu.kube.proxy.views.shop.parts import FOLDED_PARTS, PARTS
from k8sedu.kube.proxy.views.shop.scene import LEGEND, TITLE, Style, draw_shop
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand
from k8sedu.stage.animation.splice import splice_films
from k8sedu.stage.scenes.forms import PAGE, PHONE, Form, Period
from k8sedu.trace import Trace

LAB_PAGE = PAGE._replace(height=400.0)
"""A lab has its command prompt below the picture, so the picture has less room."""
WINDOW_TICKS = 300
SHIFTS = 6
"""A full window moves on by its length divided by this number."""


class Setup(NamedTuple):
    """What stays the same while a lab runs."""

    service: str
    title: str | Words
    tick_us: int
    window_us: int
    page: Form
    unfolded: frozenset[str]
    trial_us: int = 0
    """When a puzzle's trial begins. The film and its totals leave out what precedes it."""


class LiveShop(NamedTuple):
    """The film of a shop, with what is needed to continue it; a `LiveDrawing` for `LabRun`."""

    document: Document
    setup: Setup
    totals: tuple[Totals, ...]

    @classmethod
    def of(
        cls,
        run: Trace,
        title: str | Words | None = None,
        *,
        service: str | None = None,
        window_us: int = 60_000_000,
        page: Form = LAB_PAGE,
        unfolded: frozenset[str] = frozenset(),
    ) -> LiveShop:
        """Return the film of a whole run, from its first customers on.

        Args:
            run: a run with customers and frames.
            title: the title of the film.
            service: the name of the Service; by default, the first that has customers.
            window_us: the period that the strip shows. It plays in about a minute or less, so a
                longer one has fewer frames per simulated second.
            page: the paper.
            unfolded: the names of parts; "endpoints" and "shares" appear only if they are named.

        Raises:
            VerbError: the run has no frames, or the Service has no customers.
        """
        tick_us = choose_tick_us(window_us, WINDOW_TICKS)
        key = choose_service(run, service)
        setup = Setup(key, title or TITLE, tick_us, window_us, page, unfolded & FOLDED_PARTS)
        return _draw_from(run, setup, 0, ())

    def after(self, trace: Trace, fork_us: int) -> LiveShop:
        """Return the film of a run that is the same before `fork_us`.

        Raises:
            VerbError: the Service has no customers in that run.
        """
        tick_us = self.setup.tick_us
        # The dots of the first new requests have left before the fork.
        since_us = (fork_us // tick_us - FLIGHT_TICKS - 2) * tick_us
        if since_us <= self.document.time_of(0):
            choose_service(trace, self.setup.service.removeprefix("default/"))
            return _draw_from(trace, self.setup, 0, ())
        rest = _draw_from(trace, self.setup, since_us, self.totals)
        kept = self.document.steps_before(since_us)
        return rest._replace(document=splice_films(self.document, rest.document, kept=kept))

    def begin_trial(self, run: Trace, begin_us: int) -> LiveShop:
        """Return the film of the same run as a puzzle's trial, which begins at this time."""
        return _draw_from(run, self.setup._replace(trial_us=begin_us), 0, ())


def _draw_from(run: Trace, setup: Setup, since_us: int, earlier: tuple[Totals, ...]) -> LiveShop:
    footage = Footage(run, setup.service, setup.tick_us, since_us=since_us, earlier=earlier)
    times_us = footage.list_times(max(since_us, setup.trial_us))
    reached = [count_reached(run, time_us) for time_us in times_us]
    opening_us = max(footage.opening_us, setup.trial_us)
    read_moment: Callable[[int], Moment] = footage.read_moment
    if setup.trial_us:
        read_moment = _count_from(footage, setup.trial_us)

    def build_frames(form: Form) -> FramesOnDemand:
        style = Style(form, setup.unfolded, has_menus=True)

        def draw(place: int) -> Frame:
            moment = read_moment(times_us[place])
            window = _place_window(moment.time_us, opening_us, setup.window_us)
            scene = draw_shop(moment, choose_headline(moment), style, window)
            is_line = moment.line is not None and moment.line.time_us == moment.time_us
            kind = "line" if is_line else "traffic"
            return Frame(moment.time_us, kind, "", scene, reached[place], is_key=is_line)

        return FramesOnDemand(times_us, draw)

    document = Document(
        title=setup.title,
        frames=build_frames(setup.page),
        phone=build_frames(PHONE),
        marks=mark_lines(run, (line for line in footage.lines if line.time_us >= setup.trial_us)),
        legend=LEGEND,
        parts=PARTS,
        spotlight=False,
        slowdown=1_000 * TICK_MS / setup.tick_us,
    )
    return LiveShop(document, setup, footage.totals)


def _count_from(footage: Footage, begin_us: int) -> Callable[[int], Moment]:
    """Return a function that reads a moment without the customers who have left by this time."""
    first = footage.read_moment(begin_us)
    before = max((row for row in footage.totals if row.time_us <= begin_us), default=NO_TOTALS)
    totals = tuple(
        row._replace(
            requests=row.requests - before.requests,
            answered=row.answered - before.answered,
            lost=row.lost - before.lost,
        )
        for row in footage.totals
        if row.time_us > begin_us
    )

    def read_moment(time_us: int) -> Moment:
        moment = footage.read_moment(time_us)
        answered = moment.answered - first.answered
        return moment._replace(answered=answered, lost=moment.lost - first.lost, totals=totals)

    return read_moment


def _place_window(time_us: int, opening_us: int, length_us: int) -> Period:
    shift_us = length_us // SHIFTS
    shifts = max(-((opening_us + length_us - time_us) // shift_us), 0)
    start_us = opening_us + shifts * shift_us
    return start_us, start_us + length_us
