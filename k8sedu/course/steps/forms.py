"""Convert the text of a question to a form, which the browser uses to show the question and to
choose the reply to an answer.

All texts in a form are HTML. Replies are chosen in the browser (`card.js`), so they also work on a
page without a kernel.

`markup` explains the marks, such as `(x)` and `->`. A question without any has the type "words",
and accepts any text.
"""

import random
import re
from collections.abc import Mapping
from typing import Any

import mistune

from k8sedu.course.steps.markup import Item, Marked, parts
from k8sedu.errors import K8sEduError
from k8sedu.language import plural
from k8sedu.markup import formulas
from k8sedu.text.mathml import mathml

type Form = dict[str, Any]
NUMBER = re.compile(r"(?P<low>-?[\d.,]+)(?: to (?P<high>-?[\d.,]+))?(?: (?P<unit>\S.*))?")
"""Matches `3`, `1,500 ms` or `600 to 700 ms`."""
SAYS_RIGHT = re.compile(
    r"(?:Right|Correct|对|正确|回答正确|没错)(?:[.!:。！：]|(?P<comma>[,，]))\s*"
)
SAYS_WRONG = re.compile(r"(?:Not quite|Wrong|不太对|不对)(?:[.!:。！：]|(?P<comma>[,，]))\s*")
"""These two match the verdict with which a reply begins, such as "Right." or "Not quite,"."""
RULE = re.compile(r"(\d+) < (\d+)")
"""`2 < 1` marks the reply for a reader who puts item 2 before item 1."""

# By default, mistune refuses the `data:` address of an SVG picture.
_renderer = mistune.HTMLRenderer(escape=False, allow_harmful_protocols=True)
_markdown = mistune.create_markdown(renderer=_renderer, plugins=["table", "strikethrough"])


class StepError(K8sEduError, ValueError):
    """Raised for a question or a task that is not written correctly."""


def html(markdown: str) -> str:
    """Return Markdown as HTML. Formulas become MathML, because a live page has no MathJax.

    >>> html("a *term*")
    '<p>a <em>term</em></p>'
    """
    elements: list[str] = []

    def stash_formula(formula: str, tex: str, *, is_displayed: bool) -> str:
        # `substitute_values` must not replace the braces of LaTeX.
        source = mistune.escape(formula).replace("{", "&#123;")
        element = mathml(tex, is_displayed=is_displayed) or source
        elements.append(element.replace("<math", f'<math alttext="{source}"', 1))
        return f"\ue000{len(elements) - 1}\ue001"  # a placeholder that Markdown leaves alone

    text = str(_markdown(formulas.replace_formulas(markdown, stash_formula))).strip()
    text = re.sub("\ue000([0-9]+)\ue001", lambda placeholder: elements[int(placeholder[1])], text)
    # An image's alt text cannot contain MathML.
    return re.sub(r'(?<= alt=")(?:<math.*?</math>|[^"])*', lambda alt: restore_latex(alt[0]), text)


def restore_latex(text: str) -> str:
    """Return the HTML of a card with its formulas as written, for places without MathML."""
    return re.sub(r'<math alttext="([^"]*)".*?</math>', r"\1", text)


def line(markdown: str) -> str:
    """Return one line of Markdown as HTML without a paragraph."""
    return html(markdown).removeprefix("<p>").removesuffix("</p>")


def form_of(text: str | Marked) -> Form:
    r"""Return the form of a question.

    >>> form_of("How long?\n= 600 to 700 ms\nless: Too short.")["unit"]
    'ms'

    Raises:
        StepError: the text has no right answer, or marks of different kinds.
    """
    marked = text if isinstance(text, Marked) else parts(text)
    numbered = tuple(item for item in marked.items if re.fullmatch(r"\d+\.", item.mark))
    kinds = {
        "choice": marked.under("( )") + marked.under("(x)"),
        "order": numbered,
        "number": marked.under("="),
        "rows": marked.under("->"),
    }
    used = [kind for kind, items in kinds.items() if items]
    if len(used) > 1:
        raise StepError(
            f"the question {_quote_first_line(marked)} mixes answer types: {' and '.join(used)}"
        )
    kind = used[0] if used else "words"
    builders = {
        "choice": _build_choice_form,
        "order": _build_order_form,
        "number": _build_number_form,
        "rows": _build_rows_form,
    }
    form = builders[kind](marked) if kind in builders else {}
    return {"type": kind, "text": html(marked.body), **form}


def is_right(form: Form, answer: Any) -> bool | None:
    r"""Return whether an answer is right, as `card.js` judges it; None if any answer will do.

    >>> is_right(form_of("How long?\n= 600 to 700 ms"), 650)
    True
    """
    match form["type"]:
        case "choice":
            return bool(answer == form["right"])
        case "order":
            return bool(answer == list(range(len(form["choices"]))))
        case "number":
            return isinstance(answer, int | float) and form["low"] <= answer <= form["high"]
        case "rows":
            return bool(answer == [row["right"] for row in form["rows"]])
    return None


def _render_reply(markdown: str, *, is_right: bool) -> str:
    """Return a reply as HTML, without a verdict at its beginning, because the card writes one.

    >>> _render_reply("Right. It has three votes.", is_right=True)
    '<p>It has three votes.</p>'
    >>> _render_reply("Right, although it is slow.", is_right=True)
    '<p>… although it is slow.</p>'
    """
    verdict = (SAYS_RIGHT if is_right else SAYS_WRONG).match(markdown)
    if verdict is None:
        return html(markdown)
    explanation = markdown[verdict.end() :]
    return html(f"… {explanation}" if verdict["comma"] else explanation)


def _quote_first_line(marked: Marked) -> str:
    return repr(marked.body.partition("\n")[0][:60])


def _build_choice_form(marked: Marked) -> Form:
    items = [item for item in marked.items if item.mark in {"( )", "(x)"}]
    right = [number for number, item in enumerate(items) if item.mark == "(x)"]
    if len(right) != 1 or len(items) < 2:
        raise StepError(
            f"the question {_quote_first_line(marked)} has {plural(len(items), 'choice')} and {len(right)}"
            " right ones, expected at least 2 choices and exactly one '(x)'"
        )
    choices = [
        {"label": line(item.text), "reply": _render_reply(item.more, is_right=item.mark == "(x)")}
        for item in items
    ]
    return {"choices": choices, "right": right[0]}


def _build_order_form(marked: Marked) -> Form:
    """Return the items to order, and an initial order for the screen that is not the right one."""
    items = [item for item in marked.items if re.fullmatch(r"\d+\.", item.mark)]
    if len(items) < 3:
        raise StepError(
            f"the question {_quote_first_line(marked)} has {plural(len(items), 'item')} to order, expected at"
            " least 3"
        )
    initial_order = list(range(len(items)))
    rng = random.Random(marked.body)  # the same on every screen
    while initial_order == sorted(initial_order):
        rng.shuffle(initial_order)
    rules = []
    for item in marked.items:
        if match := RULE.fullmatch(item.mark):
            earlier_index = int(match[1]) - 1
            later_index = int(match[2]) - 1
            rules.append([earlier_index, later_index, _render_reply(item.whole, is_right=False)])
    return {
        "choices": [{"label": line(item.text)} for item in items],
        "shown": initial_order,
        "rules": rules,
        "right": _render_reply(marked.text("right"), is_right=True),
    }


def _build_number_form(marked: Marked) -> Form:
    item = marked.under("=")[0]
    match = NUMBER.fullmatch(item.text.strip())
    if match is None:
        raise StepError(f"{item.text!r} is not a number or a range such as '600 to 700 ms'")
    low = float(match["low"].replace(",", ""))
    high = float((match["high"] or match["low"]).replace(",", ""))
    return {"low": low, "high": high, "unit": match["unit"] or "", **_render_replies(marked)}


def _build_rows_form(marked: Marked) -> Form:
    places = [place.strip() for place in re.split(r"[,，、|]", marked.text("places"))]
    rows = []
    for item in marked.under("->"):
        name, _, place = item.text.rpartition(" -> ")
        if place.strip() not in places:
            raise StepError(f"{place!r} is not one of the places {', '.join(places)}")
        replies = _render_replies(parts(item.more))
        rows.append({"label": line(name), "right": places.index(place.strip()), **replies})
    return {"places": [line(place) for place in places], "rows": rows}


def _render_replies(marked: Marked) -> Form:
    # Mark → key in the form. In a row, the key "right" already holds the correct place.
    names = {"right": "reply", "less": "less", "more": "more"}
    return {
        name: _render_reply(marked.text(mark), is_right=mark == "right")
        for mark, name in names.items()
    }


def substitute_values(form: Any, values: Mapping[str, object]) -> Any:
    """Return a form in which the values of a run replace `{name}`. Other braces are unchanged.

    >>> substitute_values({"text": "{lost} of {all}"}, {"lost": 0})
    {'text': '0 of {all}'}
    """
    if isinstance(form, dict):
        return {name: substitute_values(part, values) for name, part in form.items()}
    if isinstance(form, list | tuple):
        return [substitute_values(part, values) for part in form]
    if not isinstance(form, str):
        return form
    return re.sub(
        r"\{(\w+)\}",
        lambda match: _format_as_html(values[match[1]]) if match[1] in values else match[0],
        form,
    )


def _format_as_html(value: object) -> str:
    is_number = isinstance(value, int | float) and not isinstance(value, bool)
    text = f"{value:,g}" if is_number else str(value)
    return str(mistune.escape(text))


def items_of(marked: Marked, mark: str) -> list[Item]:
    """Return the items whose mark begins with a word, such as all `not yet` parts."""
    return [item for item in marked.items if item.mark.startswith(mark)]
