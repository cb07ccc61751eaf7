"""The calls of etcd's API as cards, each with a response of the model.

The caller creates the cards from a store; this module only draws them.

Source: etcd documentation, "API".
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.language import Words
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_right, muted_text
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Icon, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit

WIDTH = 904.0
COLUMNS = 3
SPACE = 16.0
CARD_WIDTH = (WIDTH - SPACE * (COLUMNS - 1)) / COLUMNS
HEADER_HEIGHT = 62.0
ROW = 44.0
FONT_SIZE = 12.5
BOLD = 1.1
"""Width of bold text relative to normal text."""
_PADDING = 14
_TITLE_Y = 22
_PURPOSE_Y = 46
_REQUEST_Y = 14
_RESPONSE_Y = 32
_RESPONSE_INDENT = 18


class Call(NamedTuple):
    """A request with its response."""

    asked: str | Words
    answered: str | Words


class Card(NamedTuple):
    """Calls of one kind: its name, its purpose, its path in the gateway, and an icon."""

    name: str
    what: Words
    icon: str
    route: str
    calls: tuple[Call, ...]


def api_scene(cards: Sequence[Card], *, caption: str | Words = "") -> Scene:
    """Draw the cards in rows of three.

    >>> card = Card(
    ...     "Put", Words("write", "写"), "box", "/v3/kv/put", (Call("put a 1", "revision 2"),)
    ... )
    >>> api_scene([card]).find("card/Put/0/answer").text
    'revision 2'
    """
    rows = [cards[start : start + COLUMNS] for start in range(0, len(cards), COLUMNS)]
    shapes: list[Shape] = []
    y = 0.0
    for row in rows:
        height = HEADER_HEIGHT + ROW * max(len(card.calls) for card in row) + 8
        for column, card in enumerate(row):
            shapes += _draw_card(card, column * (CARD_WIDTH + SPACE), y, height)
        y += height + SPACE
    return Scene(shapes=tuple(shapes), caption=caption, width=WIDTH, height=y - SPACE, card_width=0)


def _draw_card(card: Card, x: float, y: float, height: float) -> Iterator[Shape]:
    card_id = f"card/{card.name}"
    yield Rect(card_id, x, y, CARD_WIDTH, height, r=10, fill="card", stroke="line")
    title_y = y + _TITLE_Y
    yield Icon(f"{card_id}/icon", x + 22, title_y, card.icon, size=18, fill="accent")
    yield body_text(f"{card_id}/name", x + 40, title_y, card.name, size=15, weight=700)
    yield muted_right(f"{card_id}/route", x + CARD_WIDTH - _PADDING, title_y, card.route, size=12)
    yield muted_text(f"{card_id}/what", x + _PADDING, y + _PURPOSE_Y, card.what, size=FONT_SIZE)
    for number, call in enumerate(card.calls):
        yield from _draw_call(
            call, f"{card_id}/{number}", x + _PADDING, y + HEADER_HEIGHT + ROW * number
        )


def _draw_call(call: Call, call_id: str, x: float, y: float) -> Iterator[Shape]:
    """Draw a request, and below it an arrow and the response."""
    width = CARD_WIDTH - 2 * _PADDING
    request = fit(call.asked, width / BOLD, FONT_SIZE)
    response = fit(call.answered, width - _RESPONSE_INDENT, FONT_SIZE)
    response_y = y + _RESPONSE_Y
    yield Line(f"{call_id}/line", x, y, x + width, y, width=1)
    yield bold_text(call_id, x, y + _REQUEST_Y, request, size=FONT_SIZE)
    yield Icon(f"{call_id}/arrow", x + 6, response_y, "arrow", size=11, fill="good")
    yield body_text(f"{call_id}/answer", x + _RESPONSE_INDENT, response_y, response, size=FONT_SIZE)
