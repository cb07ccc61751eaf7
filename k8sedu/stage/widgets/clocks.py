"""Films side by side with a common clock, to compare two runs at the same instant.

Left out: more than one row of films. To show several rows, put them into a `VBox`.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import cached_property
from typing import TYPE_CHECKING
from uuid import uuid4

from k8sedu.stage.animation.excerpts import label_film, retitle_film
from k8sedu.stage.animation.side_by_side import side_by_side
from k8sedu.stage.widgets.player import Player, show_beside
from k8sedu.stage.widgets.redraws import close_at_next_redraw

if TYPE_CHECKING:
    from ipywidgets import HBox

    from k8sedu.language import Words
    from k8sedu.stage.animation.document import Document


class ComparisonPlayer(Player):
    """The player of several runs in one animation."""

    def __init__(self, films: Sequence[tuple[str, Document]], title: str | Words | None) -> None:
        """Show labeled films side by side."""
        self._films = [
            (label, retitle_film(film, title) if title else film) for label, film in films
        ]
        super().__init__(side_by_side(films, title))

    @cached_property
    def children(self) -> tuple[Player, ...]:
        """A player for each run. They share a clock."""
        players = tuple(Player(label_film(film, label)) for label, film in self._films)
        for player in players:
            player.clock = self.key
            player.runs = self.runs
            player.is_private = self.is_private
        return players


def together(*players: Player) -> "HBox":
    """Show players in a row with a common clock: if you play, pause or seek in one, the others
    follow.

    >>> from k8sedu.stage import Document, Frame, Player, Scene
    >>> calm, lossy = (
    ...     Player(Document(title=name, frames=(Frame(0, "start", "", Scene(shapes=())),)))
    ...     for name in ("calm", "lossy")
    ... )
    >>> row = together(calm, lossy)
    >>> len(row.children), calm.clock == lossy.clock
    (2, True)
    """
    from ipywidgets import HBox

    name = uuid4().hex
    for player, title in zip(
        players, _choose_titles([player.film for player in players]), strict=True
    ):
        player.clock = name
        if title != player.film.title:
            player.show(replace(player.film, title=title))
    row = HBox(players)
    close_at_next_redraw(row)
    row._ipython_display_ = lambda: show_beside(row, _write_row_html(players))
    return row


def _choose_titles(films: list[Document]) -> list[str | Words]:
    """Return a title for each film. If several films have the same title, each gets the name of its
    first event that the others do not have, such as "n5 crashes".
    """
    titles = [film.title for film in films]
    labels = [[mark.label for mark in film.marks] for film in films]
    for index, film in enumerate(films):
        other_labels = {
            label for other, texts in enumerate(labels) if other != index for label in texts
        }
        unique_labels = [label for label in labels[index] if label not in other_labels]
        if unique_labels and [other.title for other in films].count(film.title) > 1:
            titles[index] = unique_labels[0]
    return titles


def _write_row_html(players: tuple[Player, ...]) -> str:
    """Return the row of players as HTML for a page without a kernel."""
    parts = (player.page_part(beside=True, picture=player.still()) for player in players)
    films = "".join(f'<div style="flex: 1 1 0; min-width: 0">{part}</div>' for part in parts)
    return f'<div style="display: flex">{films}</div>'
