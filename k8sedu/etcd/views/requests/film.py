"""The animation of what the clients of an etcd cluster asked and heard.

A short script fits one window of time. A busy run has several, and its last step shows them all.
"""

from collections.abc import Sequence
from functools import cache, partial

from k8sedu.etcd.views.key_labels import label_keys, printable
from k8sedu.etcd.views.requests.beats import (
    STALL,
    Beat,
    choose_windows,
    find_busy_period,
    list_beats,
)
from k8sedu.etcd.views.requests.captions import TITLE, Caption, narrate_opening, summarize
from k8sedu.etcd.views.requests.drawing import Drawing
from k8sedu.etcd.views.requests.history import History, Period
from k8sedu.etcd.views.requests.layout import Sheet
from k8sedu.etcd.views.requests.parts import PARTS
from k8sedu.etcd.views.requests.value_labels import VALUE_WIDTHS
from k8sedu.etcd.views.requests.wording import UNCONFIRMED
from k8sedu.etcd.views.source import scenario_text
from k8sedu.etcd.views.term_revision.film import PeriodError
from k8sedu.language import Words, duration, say
from k8sedu.stage.animation.document import Document, Frame, FramesOnDemand, Legend, Mark
from k8sedu.stage.animation.lecture import defer_lecture
from k8sedu.stage.animation.story import Point, choose_steps
from k8sedu.stage.layout.sentence_room import choose_slide_caption
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form, Staging
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.stage.signatures import PageTheme, animation
from k8sedu.trace import Trace

SLOWDOWN = 1.2
PAIRS = {PAGE: 7.0, SLIDE: 7.0, PHONE: 3.5}
"""How many pairs of requests have room side by side."""
HEADLINE_WIDTH = 400
SENTENCE_WIDTH = 720
SLIDE_WIDTH = 820
"""Names are shortened to fit a headline, a sentence and a slide's caption into these widths, at a
font size of 13 px."""
KEY_WIDTHS = (400, 300, 230, 180, 140, 110, 85, 65)
"""Keys are shortened to each of these widths in turn, until their sentence fits."""
CLIENT_WIDTH = 85
"""A client's name up to this width stays whole in a sentence."""
LEGEND = (
    Legend(Words("the request succeeded", "请求成功"), icon="check", role="good"),
    Legend(
        Words("a failed comparison, or an error", "比较不成立，或出错"), icon="cross", role="bad"
    ),
    Legend(
        Words("a timeout: a write may still commit", "超时：写入仍可能提交"),
        icon="question",
        role="orange",
    ),
    Legend(Words("a stale read", "过时的读取"), icon="alert", role="orange"),
    Legend(Words("the events of a watch", "监视事件"), icon="eye", role="good"),
    Legend(Words("a KeepAlive", "一次续约"), role="green"),
    Legend(UNCONFIRMED, role="orange"),
    Legend(Words("a revision, as in r4", "修订版本，例如 r4"), letter="r"),
)


@animation
def request_film(
    trace: Trace,
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: PageTheme = "auto",
    start_ms: float | None = None,
    end_ms: float | None = None,
) -> Document:
    """Return the animation of each client's requests and replies, beside the committed values.

    >>> from k8sedu import etcd
    >>> run = etcd.simulate("c1: put a 1; c2: get a", duration="3s")
    >>> request_film(run).frames[-1].scene.title.en
    'c2 reads a = 1'

    Raises:
        PeriodError: the time range is empty.
    """
    history = History(trace)
    beats = choose_beats(history, start_ms=start_ms, end_ms=end_ms)
    period = beats[0].time_us, beats[-1].time_us
    story = choose_steps(
        [_make_point(position, beat, history) for position, beat in enumerate(beats)]
    )
    key_positions = {point.place for point in story}
    if story[-2].caption == story[-1].caption and not story[-2].skipped:
        del story[-2]  # the ending repeats the step before it

    @cache
    def list_windows(form: Form) -> list[Period]:
        # The ending shows the whole period.
        return [*choose_windows(beats[:-1], period, pairs=PAIRS[form]), period]

    @cache
    def draw_window(form: Form, window: Period) -> Drawing:
        return Drawing(Sheet(history, form, window))

    def draw(form: Form, position: int, slide_caption: Words | None = None) -> Frame:
        beat = beats[position]
        scene = draw_window(form, list_windows(form)[position]).draw_scene(
            beat,
            title="" if slide_caption else beat.caption.headline,
            caption=slide_caption or beat.caption.sentence,
        )
        return Frame(beat.time_us, beat.kind, beat.actor, scene, is_key=position in key_positions)

    def redraw(staging: Staging, position: int) -> Frame:
        beat = beats[position]
        drawing = draw_window(staging.form, staging.period)
        scene = drawing.draw_scene(beat, title=beat.caption.headline, caption=beat.caption.sentence)
        return Frame(beat.time_us, beat.kind, beat.actor, scene)

    def draw_slides() -> list[Frame]:
        return [draw(SLIDE, point.place, point.full_caption) for point in story]

    times_us = [beat.time_us for beat in beats]
    frames = FramesOnDemand(times_us, partial(draw, PAGE), redraw)
    phone_frames = FramesOnDemand(times_us, partial(draw, PHONE))
    faults = [fault for fault in history.faults if period[0] <= fault.time_us <= period[1]]
    marks = tuple(Mark(fault.time_us, fault.icon, fault.text) for fault in faults)
    return Document(
        title=title or TITLE,
        frames=frames,
        phone=phone_frames,
        key_steps=frozenset(key_positions),
        lecture=defer_lecture(title or TITLE, len(story), draw_slides),
        marks=marks,
        legend=LEGEND,
        parts=PARTS,
        spotlight=False,
        slowdown=SLOWDOWN,
        language=language,
        theme=theme,
        source=scenario_text(trace),
    )


def choose_beats(history: History, *, start_ms: float | None, end_ms: float | None) -> list[Beat]:
    """Return the steps of a period with its opening and its ending; by default, of the busy one.

    Raises:
        PeriodError: the time range is empty.
    """
    beats = list_beats(history)
    run_us = history.leaders.end_us
    start_us = max(round((start_ms or 0) * 1000), 0)
    end_us = run_us if end_ms is None else min(round(end_ms * 1000), run_us)
    if start_us >= end_us:
        raise PeriodError(
            f"the time range is {start_us / 1000:g} to {end_us / 1000:g} ms, expected a part of"
            f" the run, which lasts {run_us / 1000:g} ms."
        )
    first_us, last_us = find_busy_period(history, beats)
    if start_ms is None and first_us < end_us:
        start_us = first_us
    if end_ms is None and last_us > start_us:
        end_us = last_us
    beats = [fit_names(beat, history) for beat in beats if start_us <= beat.time_us <= end_us]
    opening = Beat(
        time_us=start_us,
        kind="start",
        actor="",
        caption=narrate_opening(len(history.clients)),
        role="opening",
    )
    return [opening, *beats, _make_ending(history, beats, (start_us, end_us))]


def fit_names(beat: Beat, history: History) -> Beat:
    """Return a step whose caption fits the picture."""
    headline = _shorten_names(beat.caption.headline, history, HEADLINE_WIDTH)
    sentence = _shorten_names(beat.caption.sentence, history, SENTENCE_WIDTH)
    return beat._replace(caption=Caption(headline, sentence))


def _shorten_names(sentence: Words, history: History, max_width: float) -> Words:
    """Shorten keys and clients, and finally values, until a sentence fits.

    Keys and clients are shortened separately, so that keys first lose their shared folders.
    """
    fitted = sentence
    for width in KEY_WIDTHS:
        if widest(fitted) <= max_width:
            break
        keys = label_keys(frozenset(map(printable, history.keys)), width)
        clients = label_keys(frozenset(history.clients), max(width, CLIENT_WIDTH))
        fitted = clients.rewrite(keys.rewrite(sentence))
        if widest(fitted) > max_width and width <= VALUE_WIDTHS[0]:
            fitted = history.short_values.rewrite(fitted)
    return fitted


def _make_ending(history: History, beats: Sequence[Beat], period: Period) -> Beat:
    """The ending recalls the most surprising result. Without one, it counts the requests."""
    results = [beat for beat in beats if _rate_surprise(history, beat)]
    if not results:
        summary = summarize(
            [exchange for exchange in history.exchanges if exchange.touches(period)], period[1]
        )
        return Beat(
            time_us=period[1], kind="end", actor="", caption=Caption(TITLE, summary), role="ending"
        )
    # Of equally surprising results, the latest wins.
    result = max(reversed(results), key=partial(_rate_surprise, history))
    caption = result.caption
    if result is not beats[-1]:
        time = duration(result.time_us)
        caption = caption._replace(
            headline=say("{h} (at {t})", "{h}（{t}时）", h=caption.headline, t=time)
        )
    return Beat(
        time_us=period[1],
        kind="end",
        actor="",
        caption=caption,
        role="ending",
        topic="",
        exchange=result.exchange,
        commit=result.commit,
    )


def _rate_surprise(history: History, beat: Beat) -> int:
    """Return how much a step deserves to be recalled at the end, from 0 (not at all) to 4."""
    exchange = beat.exchange
    if beat.kind == "violation":
        return 4
    if beat.kind == STALL:
        stalls = (stall for stall in history.stalls if stall.start_us == beat.time_us)
        return 3 if any(stall.end_us > history.leaders.end_us for stall in stalls) else 0
    if exchange is None:
        # A commit without a request is usually the expiry of a lease.
        return 1 if beat.commit else 0
    commits_despite_timeout = beat.commit and exchange.outcome == "timed out"
    if exchange.is_stale or commits_despite_timeout:
        return 3
    if exchange.client in history.automatic_clients:
        return 0
    is_plain = exchange.outcome == "ok" or len(exchange.answer.get("events", ())) == 1
    return 1 if is_plain else 2


def _make_point(position: int, beat: Beat, history: History) -> Point:
    """A slide has one caption, which includes the sentence if that fits."""
    headline, sentence = beat.caption
    caption = say("**{h}.** {s}", "**{h}。**{s}", h=headline, s=sentence)
    caption = _shorten_names(caption, history, SLIDE_WIDTH)
    brief = say("**{h}.**", "**{h}。**", h=headline)
    return Point(position, beat.role, choose_slide_caption(caption, brief, lines=2), beat.topic)
