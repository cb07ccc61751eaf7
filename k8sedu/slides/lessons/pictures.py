"""Show tables, animations and labs in their form for slides.

An animation (`film`) comes with a *still*, a picture of its last step. `film.lecture` is its short
version for slides, if it has one. An `Explorer` is a lab.
"""

from dataclasses import replace
from functools import partial

import pandas as pd

from k8sedu.course.glossary import terms
from k8sedu.course.steps.predictions import display
from k8sedu.language import Words, localize
from k8sedu.slides.live.origins import RECORDED_LAB
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.animation.excerpts import find_slide, select_film_steps
from k8sedu.stage.animation.lecture import WIDTH, lecture
from k8sedu.stage.browser.embedding import page_part
from k8sedu.stage.rendering.dark_theme import combine_themes_in_html
from k8sedu.stage.rendering.svg import bare_still
from k8sedu.stage.scenes.emphasis import strip_emphasis
from k8sedu.stage.scenes.forms import SLIDE
from k8sedu.stage.widgets.explore import Explorer
from k8sedu.stage.widgets.player import Player

HEADINGS = (
    Words("answered", "已响应"),
    Words("keys", "键数"),
    Words("lost", "丢失"),
    Words("max", "最大值"),
    Words("mean", "平均值"),
    Words("min", "最小值"),
    Words("pages", "页数"),
    Words("priority", "优先级"),
    Words("records", "记录数"),
    Words("run", "运行"),
    Words("total", "总计"),
)
"""Common headings of tables, in addition to the terms of the glossary."""


def show_player(player: Player) -> None:
    """Show an animation, or what has happened in a lab so far."""
    if isinstance(player, Explorer):
        end_us = player.now_us if player.step else player.film.last_us
        show_film(draw_lab(player, 0, end_us), player, is_lab=True)
    else:
        show_film(_find_edited_slides(player) or _end_at_answer(player.film), player)


def draw_lab(lab: Explorer, start_us: int, end_us: int) -> Document:
    """Return a period of a lab for slides, with the parts that the lab shows."""
    return lab.apply_parts(lab.draw_slides(start_us, end_us))


def show_film(film: Document, player: Player | None = None, *, is_lab: bool = False) -> None:
    """Display the short version of a film, which starts at its beginning and has no controls. A
    live deck continues it in the lab of its `player`.
    """
    slides = replace(film.lecture or film, start=None, until=None, plays=False, phone=None)
    slides = _drop_repeats(replace(slides, controls=(), notice=""))
    last = slides.frames[-1]
    attributes = RECORDED_LAB if isinstance(player, Explorer) else ""
    if player and Player.write_origin:
        attributes += Player.write_origin(player, replace(slides, parts=player.film.parts))
    metadata = {"still": _draw_still(last, film), "is_lab": is_lab, "steps": len(slides.frames)}
    if film.is_walkthrough:
        metadata |= {"is_walkthrough": True, "title": localize(film.title, None)}
    elif last.scene.width in (SLIDE.width, WIDTH):
        # The player fills a slide only with a `lecture`, and the film around it is never seen.
        slides = Document(title=slides.title, frames=(last,), lecture=slides)
    display({"text/html": page_part(slides, attributes)}, raw=True, metadata=metadata)


def _drop_repeats(film: Document) -> Document:
    """A step that changes only hidden parts would waste a click."""
    if film.pace != "step" or not all(frame.is_key for frame in film.frames[1:]):
        return film
    frames = (frame._replace(scene=replace(frame.scene, description=())) for frame in film.frames)
    stills = [_draw_still(frame, film) for frame in frames]
    changed_steps = [n for n, still in enumerate(stills) if not n or still != stills[n - 1]]
    return film if len(changed_steps) == len(stills) else select_film_steps(film, changed_steps)


def write_table(table: pd.DataFrame) -> str:
    """Return a table with one row of headings, in the deck's language."""
    translations = (*(term.name for term in terms()), *HEADINGS)
    headings: dict[str | int, str] = {heading.en: heading.in_() for heading in translations}
    # The other labels of rows are data, such as the names of nodes.
    table = table.rename(columns=headings, index={"total": headings["total"]})
    table = table.rename_axis(index=headings, columns=headings)
    # pandas gives the index's name a row of its own.
    if table.index.nlevels == table.columns.nlevels == 1 and table.index.name is not None:
        table = table.rename_axis(index=None, columns=str(table.index.name))
    return str(table.to_html(notebook=True, max_rows=pd.get_option("display.max_rows")))


def _draw_still(frame: Frame, film: Document) -> str:
    label = strip_emphasis(localize(frame.scene.caption or film.title, None))
    draw = partial(bare_still, frame.scene, frame.time_us, label=label)
    return combine_themes_in_html(draw(theme="light"), draw(theme="dark"))


def _end_at_answer(film: Document) -> Document:
    """A lesson opens an animation at the step that shows the answer, so its slides end there."""
    if film.lecture is None or not film.start or film.start == len(film.frames) - 1:
        return film
    last = find_slide(film.lecture, film.frames[film.start].time_us)
    # An animation that opens near its beginning is meant to play on.
    return select_film_steps(film.lecture, range(last + 1)) if last > 1 else film


def _find_edited_slides(player: Player) -> Document | None:
    """Return the slides that show the steps chosen with `edit`, if the last step has one."""
    origin = player.unedited
    if origin is None or player.film.lecture is not None or player.film.is_walkthrough:
        return None
    full_film = origin.film
    short_film = (
        draw_lab(origin, 0, full_film.last_us) if isinstance(origin, Explorer) else full_film
    )
    short_film = short_film.lecture or short_film
    slides = {(frame.time_us, frame.kind, frame.actor): frame for frame in short_film.frames}
    frames = []
    # Give each chosen step the slide of the same event, but keep the step's own caption.
    for frame in player.film.frames:
        slide = slides.get((frame.time_us, frame.kind, frame.actor))
        if slide is None and frame.time_us == full_film.frames[-1].time_us:
            slide = short_film.frames[-1]
        elif slide is None and len(player.film.frames) == 1:
            slide = short_film.frame_at(frame.time_us - 1)  # a later one could give an answer away
        if slide is not None:
            frames.append(slide._replace(scene=replace(slide.scene, caption=frame.scene.caption)))
    # `slide` is now that of the last step.
    return None if slide is None else lecture(player.film.title, frames)
