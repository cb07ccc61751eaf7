"""Lay out the possible answers to a question, so that the next click marks the right one."""

import re
from string import ascii_uppercase

from k8sedu.course.steps.forms import form_of
from k8sedu.course.steps.markup import Marked


def write_choices(question: Marked) -> str:
    """Return the choices, rows, items to order or the number of a question, as Markdown."""
    form = form_of(question)
    places = ""
    if form["type"] == "choice":
        items = [item for item in question.items if item.mark in {"( )", "(x)"}]
        cards = [
            _write_card(f"**{letter}**&ensp;{item.text}", "✓" if item.mark == "(x)" else "", "mark")
            for letter, item in zip(ascii_uppercase, items, strict=False)
        ]
    elif form["type"] == "order":
        items = [item for item in question.items if item.mark.endswith(".")]
        cards = [_write_card(items[place].text, str(place + 1), "mark") for place in form["shown"]]
    elif form["type"] == "rows":
        rows = (item.text.rpartition(" -> ") for item in question.under("->"))
        cards = [_write_card(label, place, "value") for label, _, place in rows]
        places = wrap("places", re.sub(r" *[,，、|] *", "&ensp;/&ensp;", question.text("places")))
    else:
        numbers = (item.text.replace(" to ", "–", 1) for item in question.under("="))
        cards = [_write_card("", number, "value") for number in numbers]
    return places + wrap("choices", "".join(cards))


def wrap(classes: str, markdown: str, attributes: str = "") -> str:
    """Return Markdown inside an element that `deck.css` lays out."""
    return f'<div class="{classes}"{attributes}>\n\n{markdown}\n\n</div>\n\n'


def _write_card(label: str, answer: str, kind: str) -> str:
    # All parts of an answer have the same index, so one click shows them.
    answer_html = (
        wrap(f"right {kind} fragment", answer, ' data-fragment-index="0"') if answer else ""
    )
    return wrap("choice", f"{label}\n\n{answer_html}")
