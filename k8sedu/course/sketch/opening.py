"""Open a system's own animation at the moment that answers a question."""

from dataclasses import replace
from typing import TYPE_CHECKING

from k8sedu.stage.animation.excerpts import find_slide, replace_captions, retitle_film

if TYPE_CHECKING:
    from k8sedu.stage.widgets.player import Player


def open_at(
    player: "Player", time_us: int | None = None, *, title: str = "", slide: str = ""
) -> "Player":
    """Move a player to a time, or to its last step, and return it. Unlike `player.step`, this also
    applies on a page. A `title` replaces the headline of every step, and `slide` replaces the
    caption with which slides show this moment.
    """
    film = retitle_film(player.film, title) if title else player.film
    step = len(film.frames) - 1 if time_us is None else film.step_at(time_us)
    if slide and film.lecture is not None:
        number = len(film.lecture.frames) - 1
        if step < len(film.frames) - 1:
            number = find_slide(film.lecture, film.frames[step].time_us)
        film = replace(film, lecture=replace_captions(film.lecture, {number: f"**{slide}**"}))
    player.show(replace(film, start=step))
    return player
