"""`play`, `walkthrough` and `plot` of a run: call a view (`signatures`), and adapt its result.

Widgets and matplotlib are imported inside the functions, because each verb needs only one of them.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any

from k8sedu.host.gc_pauses import pause_gc
from k8sedu.host.progress import doing
from k8sedu.language import Words, localize
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.excerpts import frame_for, retitle_film
from k8sedu.stage.animation.frame_memory import guard_memory
from k8sedu.stage.animation.frame_progress import DRAWING
from k8sedu.stage.animation.partial import arrange_film, crop_to_parts, mask_film
from k8sedu.stage.signatures import animation_of, chart_of
from k8sedu.trace import Step, Trace
from k8sedu.trace.moments import MomentError, end_of, time_in
from k8sedu.trace.verbs import COMMON, PERIOD, ResolvedView, VerbError, find_view, verbs_of

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from k8sedu.stage.walkthroughs.sentences import Say
    from k8sedu.stage.widgets.player import Player


def play(run: Trace, view: str | None, options: dict[str, Any]) -> Player:
    """Return the player of a run."""
    with doing(DRAWING), pause_gc():
        film = draw_film(run, find_view(run, view, "animation"), options)
        return _open_player(run, film, view, options)


def list_parts(run: Trace, view: str | None, options: dict[str, Any]) -> list[str]:
    """Return the names of the parts of a view."""
    with doing(DRAWING), pause_gc():
        return draw_film(run, find_view(run, view, "animation"), options).parts.names


@guard_memory()
def walkthrough(
    run: Trace, sentences: Iterable[Any], view: str | None, options: dict[str, Any]
) -> Player:
    """Return the player of a walkthrough."""
    from k8sedu.stage.walkthroughs.directions import MissingAxisError
    from k8sedu.stage.walkthroughs.sentences import read_sentences

    options = dict(options)
    title = options.pop("title", "")
    if unsupported := options.keys() & {"parts", "hide"}:
        name = min(unsupported)
        raise VerbError(f"a walkthrough has no option {name!r}; use show= and hide= of Say")
    with doing(DRAWING), pause_gc():
        resolved_view = (
            find_view(run, view, "animation", "chart")
            if view
            else find_view(run, None, "animation")
        )
        narration = read_sentences(sentences)
        try:
            film = _narrate_view(run, resolved_view, narration, options, title)
        except MissingAxisError:
            # A note at a time is meant for the view's chart, if its animation has no time axis.
            if not view or not verbs_of(run.system).views[view].chart:
                raise
            film = _narrate_view(run, find_view(run, view, "chart"), narration, options, title)
        return _open_player(run, film, view, options)


def _narrate_view(
    run: Trace,
    view: ResolvedView,
    narration: Sequence[Say],
    options: dict[str, Any],
    title: str | Words,
) -> Document:
    from k8sedu.stage.walkthroughs.film import walk_through

    if view.form == "chart":
        has_moments = any(sentence.at is not None for sentence in narration)
        film = _film_chart(run, view, options, is_growing=has_moments)
    else:
        film = draw_film(run, view, options)
    start_us = round(options["start_ms"] * 1000) if "start_ms" in options else None
    end_us = round(options["end_ms"] * 1000) if "end_ms" in options else None
    return walk_through(film, narration, run, title=title, start_us=start_us, end_us=end_us)


def _film_chart(
    run: Trace, view: ResolvedView, options: dict[str, Any], *, is_growing: bool
) -> Document:
    """Turn a chart into an animation for a walkthrough; if it `is_growing`, it unfolds in time."""
    from k8sedu.stage.narration import film_chart
    from k8sedu.stage.plots.recording import fit_to_slide

    if is_growing and not has_time_axis(view):
        raise MomentError(f"the chart {view.name!r} has no time axis, so its sentences take no at=")
    # A headline would compete with the sentences, and give their end away.
    ax = plot(run, view.name, options | {"title": "", "theme": "light"})
    fit_to_slide(ax.figure.figure)
    film = film_chart(ax, has_time=has_time_axis(view), is_growing=is_growing)
    return replace(film, language=options.get("language"), theme=options.get("theme", "auto"))


def _open_player(run: Trace, film: Document, view: str | None, options: dict[str, Any]) -> Player:
    from k8sedu.stage.widgets.player import Player
    from k8sedu.stage.widgets.run_recipes import Origin

    player = Player(film)
    player.origin = Origin(run, view, options)
    player.is_private = run.is_private
    return player


@guard_memory()
def draw_film(run: Trace, view: ResolvedView, options: dict[str, Any]) -> Document:
    """Return the animation of a view."""
    view.check_options(options)
    options = dict(options)
    title = options.pop("title", None)
    part_options = _pop_parts(options)
    film = animation_of(view.function)(run, **options)
    if part_options:
        visible = film.parts.choose(**part_options)
        film = mask_film(arrange_film(film, visible, part_options.get("show", ())), visible)
    return film if title is None else retitle_film(film, title)


def _pop_parts(options: dict[str, Any]) -> dict[str, Any]:
    """Remove `parts` and `hide` from options, and return them as arguments of `Parts.choose`."""
    names = {"parts": "show", "hide": "hide"}
    return {names[name]: options.pop(name) for name in names if name in options}


def plot(run: Trace, view: str | None, options: dict[str, Any]) -> Axes:
    """Draw the chart of a view, or one moment of its animation."""
    from k8sedu.stage.plots import ordinary_axes

    options = dict(options)
    at = options.pop("at", None)
    if at is None and options.keys() & {"parts", "hide"}:
        resolved_view = find_view(run, view, "animation")  # only an animation's picture has parts
        if not verbs_of(run.system).views[resolved_view.name].moment:
            at = options.get("end_ms", end_of(run) / 1000)
    else:
        resolved_view = find_picture(run, view, at)
    ax = options.pop("ax", None)
    ordinary_axes.check_axes(ax)
    theme = options["theme"] = ordinary_axes.choose_theme(ax, options.get("theme"))
    with doing(DRAWING), guard_memory(), pause_gc(), ordinary_axes.draw_charts():
        ax = ordinary_axes.sized_axes(ax, options.pop("figsize", None), theme=theme)
        if resolved_view.form == "chart":
            ax = _draw_chart(run, resolved_view, options if ax is None else options | {"ax": ax})
        else:
            ax = _draw_moment(run, resolved_view, at, ax, options)
    ordinary_axes.allow_title_override(ax)
    return ax


def find_picture(run: Trace, view: str | None, at: object) -> ResolvedView:
    """Return what `plot` draws: a chart, unless a moment is given or the view has none."""
    if at is None:
        return find_view(run, view, "chart", "animation")
    return find_view(run, view, "animation")


def has_time_axis(view: ResolvedView) -> bool:
    """Return whether `plot` draws a view over the time of the run."""
    return view.form == "chart" and chart_of(view.function).has_time


def has_scale(view: ResolvedView) -> bool:
    """Return whether `plot` draws a measure that runs can be compared by."""
    return view.form == "chart" and chart_of(view.function).has_scale


def _draw_chart(run: Trace, view: ResolvedView, options: dict[str, Any]) -> Axes:
    from k8sedu.stage.plots.ordinary_axes import fit_title, replace_title

    view.check_options(options)
    if options.keys() & PERIOD and not has_time_axis(view):
        raise MomentError(f"the chart {view.name!r} has no time axis, so it takes no start or end")
    title = options.pop("title", None)
    ax = chart_of(view.function).draw(run, **options)
    if title is not None:
        replace_title(ax, localize(title, options.get("language")))
    fit_title(ax, is_given="ax" in options)
    return ax


def prefer_stills(run: Trace, view: ResolvedView, options: dict[str, Any]) -> ResolvedView:
    """Return a view's faster function with the same pictures, if it has one for these options."""
    stills = verbs_of(run.system).views[view.name].stills
    if stills and options.keys() <= {*COMMON["animation"], *PERIOD}:
        return view._replace(function=resolve_name(stills))
    return view


def _draw_film_with(
    run: Trace, view: ResolvedView, at: Step | int | None, options: dict[str, Any]
) -> Document:
    """Return a film that has the picture of a step, of a time, or else of the end."""
    path = verbs_of(run.system).views[view.name].moment
    # With an object but no moment, the question is how that object's animation ends.
    if not path or (at is None and "only" in options):
        return draw_film(run, view, options)
    view.check_options(options)
    if at is None:
        at = round(options["end_ms"] * 1000) if "end_ms" in options else run.duration_us
    own_options = {name: value for name, value in options.items() if name not in {*PERIOD, "title"}}
    film: Document = resolve_name(path)(run, at, **own_options)
    return retitle_film(film, options["title"]) if "title" in options else film


def _draw_moment(
    run: Trace, view: ResolvedView, at: object, ax: Axes | None, options: dict[str, Any]
) -> Axes:
    """Draw the picture of an animation at one moment, by default its end."""
    from k8sedu.stage.plots.figure import SMALLEST_PT, figure, fix_margins, letter_size_pt
    from k8sedu.stage.plots.ordinary_axes import fit_title

    at_us = None if at is None else time_in(run, "at", at)
    if at_us is not None:
        at_ms = at_us / 1000
        if not options.get("start_ms", at_ms) <= at_ms <= options.get("end_ms", at_ms):
            raise MomentError(f"at is {at_ms:g} ms, expected a moment between start and end")
    view = prefer_stills(run, view, options)
    part_options = _pop_parts(options)
    film = _draw_film_with(run, view, at if isinstance(at, Step) else at_us, options)
    time_us = film.last_us if at_us is None else at_us
    moment = at if isinstance(at, Step) else time_us
    visible = film.parts.choose(**part_options)
    if part_options:
        film = arrange_film(film, visible, part_options.get("show", ()))

    def draw_still(frames: Sequence[Frame]) -> Frame:
        still = frame_for(replace(film, frames=frames), moment)
        return (
            still._replace(scene=crop_to_parts(still.scene, film.parts, visible))
            if part_options
            else still
        )

    frame = draw_still(film.frames)
    if ax and film.phone and letter_size_pt(frame.scene, ax) < SMALLEST_PT:
        # A paper's column is as narrow as a phone.
        phone_frame = draw_still(film.phone)
        frame = max(frame, phone_frame, key=lambda candidate: letter_size_pt(candidate.scene, ax))
    result_ax = figure(
        frame.scene,
        frame.time_us,
        ax=ax,
        title=film.title,
        theme=options["theme"],
        language=film.language,
    )
    if frame.scene.axis is not None:
        # The picture's axis is in microseconds, but users draw on it in seconds.
        left_us, right_us = result_ax.get_xlim()
        result_ax.set_xlim(left_us / 1e6, right_us / 1e6)
    if ax is None:
        fix_margins(result_ax)
    fit_title(result_ax, is_given=ax is not None)
    return result_ax
