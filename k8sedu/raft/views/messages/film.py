"""The animation of a run's messages as a sequence diagram, for a page, a slide and a phone."""

from dataclasses import replace
from functools import partial

from k8sedu.language import Words
from k8sedu.raft.views.messages.captions import narrate, rate_beat
from k8sedu.raft.views.messages.flights import list_flights
from k8sedu.raft.views.messages.parts import CONTENT, PARTS
from k8sedu.raft.views.messages.scene import GroupContent
from k8sedu.raft.views.messages.timeline import Traffic
from k8sedu.raft.views.messages.wording import Wording
from k8sedu.stage.animation.document import Document, Legend, Mark
from k8sedu.stage.scenes.parts import Names
from k8sedu.stage.sequence.film import ARROW_LEGEND, Turn, film_diagram
from k8sedu.stage.signatures import PageTheme, animation
from k8sedu.trace import Trace
from k8sedu.trace.moments import end_of
from k8sedu.trace.view_options import takes

LEGEND = (
    *ARROW_LEGEND,
    Legend(Words("the leader commits an entry", "领导者提交条目"), icon="check", role="good"),
    Legend(Words("a log entry with its term", "日志条目及其任期"), letter="1", role="term-1"),
)


@animation
@takes("only")
def message_film(
    trace: Trace,
    *,
    only: Names | None = None,
    start_ms: float = 0,
    end_ms: float | None = None,
    language: str | None = None,
    theme: PageTheme = "auto",
) -> Document:
    """Return the sequence diagram of a Raft run.

    >>> from k8sedu import raft
    >>> run = raft.simulate("at 0 timeout n1", size=3, duration="50ms")
    >>> message_film(run).frames[1].scene.title.en
    'n1 runs for term 1'

    Raises:
        LifelineError: `only` has an unknown name.
    """
    wording = Wording(trace, list_flights(trace))
    return replace(build_film(wording, only, start_ms, end_ms), language=language, theme=theme)


def build_film(
    wording: Wording, only: Names | None, start_ms: float, end_ms: float | None
) -> Document:
    """Return the sequence diagram of a run whose messages have these words."""
    end_us = end_of(wording.trace) if end_ms is None else round(end_ms * 1000)
    traffic = Traffic(wording, (round(start_ms * 1000), end_us), only)
    return _arrange_film(traffic, frozenset(CONTENT), frozenset())


def _arrange_film(traffic: Traffic, visible: frozenset[str], named: frozenset[str]) -> Document:
    parts = traffic.choose_parts(visible, named)
    beats = traffic.list_beats(parts)
    marks = tuple(
        Mark(happening.step.time_us, "bolt", happening.headline)
        for happening in traffic.happenings
        if happening.part == "faults"
    )
    return film_diagram(
        [Turn(beat.time_us, beat.kind, beat.actor, *rate_beat(beat)) for beat in beats],
        parts,
        choose_content=partial(GroupContent, traffic, beats),
        narrate=partial(narrate, traffic, beats),
        arrange=partial(_arrange_film, traffic),
        fields={"marks": marks, "legend": LEGEND, "parts": PARTS, "source": traffic.wording.source},
    )
