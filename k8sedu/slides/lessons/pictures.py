"""Show animations and labs in their form for slides, each with a still for the slides around it."""

from __future__ import annotations

from dataclasses import replace
from html import escape

from k8sedu.course.steps.predictions import display
from k8sedu.language import in_language
from k8sedu.stage.dark_theme import on_both_papers
from k8sedu.stage.document import Document, Frame
from k8sedu.stage.explore import Explorer
from k8sedu.stage.forms import SLIDE
from k8sedu.stage.lecture import WIDTH, lecture
from k8sedu.stage.player import Player, page_part
from k8sedu.stage.svg import still


def show_player(player: Player) -> None:
    """Show an animation, or what has happened in a lab so far."""
    if isinstance(player, Explorer):
        show_film(player.draw_slides(0, player.now_us or player.film.last_us), is_lab=True)
    else:
        show_film(_find_edited_slides(player) or player.film)


def show_film(film: Document, *, is_lab: bool = False) -> None:
    """Display the short version of a film, which starts at its beginning and has no controls."""
    short = replace(film.lecture or film, start=None, until=None, plays=False, phone=None)
    short = replace(short, controls=(), notice="")
    last = short.frames[-1]
    marks = {"still": _draw_still(last, film), "is_lab": is_lab, "steps": len(short.frames)}
    if last.scene.width in (SLIDE.width, WIDTH):
        # The player fills a slide only with a `lecture`, and the film around it is never seen.
        short = Document(title=short.title, frames=(last,), lecture=short)
    display({"text/html": page_part(short)}, raw=True, metadata=marks)


def _draw_still(frame: Frame, film: Document) -> str:
    """Return a picture without its title and caption, because the slide has words of its own."""
    scene = replace(frame.scene, title="", subtitle="", caption="", card_width=0)
    label = escape(in_language(frame.scene.caption or film.title, None).replace("**", ""))
    light = still(scene, frame.time_us, theme="light")
    dark = still(scene, frame.time_us, theme="dark")
    return on_both_papers(light, dark).replace('aria-label=""', f'aria-label="{label}"')


def _find_edited_slides(player: Player) -> Document | None:
    """Return the slides that show the steps chosen with `edit`, if the last step has one."""
    origin = player.unedited
    if origin is None or player.film.lecture is not None:
        return None
    whole = origin.film
    short = origin.draw_slides(0, whole.last_us) if isinstance(origin, Explorer) else whole
    short = short.lecture or short
    slides = {(each.time_us, each.kind, each.actor): each for each in short.frames}
    frames = []
    for frame in player.film.frames:
        slide = slides.get((frame.time_us, frame.kind, frame.actor))
        if slide is None and frame.time_us == whole.frames[-1].time_us:
            slide = short.frames[-1]
        if slide is not None:
            frames.append(slide._replace(scene=replace(slide.scene, caption=frame.scene.caption)))
    return None if slide is None else lecture(player.film.title, frames)
