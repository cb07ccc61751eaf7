"""Parse the text of a question or a task in a lesson, which is Markdown with a few marks at the
beginning of lines.

    How many of the 750 requests are lost?

    ( ) all of them
        Requests would have to pass through the control plane. They go straight to a Pod.
    (x) none
        Right. Everything that a request needs is on the nodes.

    ---
    **None.** The control plane changes a cluster. It does not carry requests.

| mark | meaning |
|---|---|
| `( )`, `(x)` | a choice; `(x)` is the right one; its reply is indented below it |
| `1.`, `2.` | things to put in order, written in the right order |
| `2 < 1:` | the reply if the reader puts 2 before 1; the first rule that fits is used |
| `= 600 to 700 ms` | a number, or a range, with its unit |
| `places: a, b, c` | places for the rows below, from low to high |
| `the scheduler -> created` | a row and its right place |
| `right:`, `less:`, `more:` | replies to an order, a number or a row |
| `hint:`, `solution:`, `done:`, `not yet:` | parts of a task; `not yet NAME:` for a case |
| `---` | the answer follows |

In all of them, `{name}` is a value of the reader's own run.
"""

import re
from textwrap import dedent
from typing import NamedTuple

MARK = re.compile(
    r"(?P<mark>\((?: |x)\)|\d+\.|="  # `( )`, `(x)`, `1.` or `=`
    r"|(?:hint|solution|done|right|less|more|places|not yet(?: [\w-]+)?|\d+ < \d+):)"
    r"(?: +(?P<text>.*))?"  # the rest of the line
)
ROW = re.compile(r"(?P<text>\S.* -> .*)")


class Item(NamedTuple):
    """One marked part of a cell's text."""

    mark: str
    """The mark without its colon, such as `(x)`, `2.` or `hint`; `->` for a row."""
    text: str
    """The rest of the line."""
    more: str
    """The lines below the marked line, without their indentation."""

    @property
    def whole(self) -> str:
        """Return the line and the lines below it as one Markdown text."""
        return f"{self.text}\n{self.more}".strip()


class Marked(NamedTuple):
    """The text of a cell, split into its parts."""

    body: str
    items: tuple[Item, ...] = ()
    answer: str = ""

    @property
    def name(self) -> str:
        """Return the body for a message, without the data of its pictures."""
        return re.sub(r"data:image/[\w+]+;base64,[\w+/=]+", "…", self.body)

    def under(self, mark: str) -> tuple[Item, ...]:
        """Return the items with this mark."""
        return tuple(item for item in self.items if item.mark == mark)

    def text(self, mark: str) -> str:
        """Return the text of the first item with this mark, or an empty string."""
        return next((item.whole for item in self.under(mark)), "")


def parts(text: str) -> Marked:
    r"""Split `text` at its marks.

    >>> parts('''
    ... Who chooses a node?
    ...
    ... ( ) the kubelet
    ...     It starts containers.
    ... (x) the scheduler
    ... ''')
    Marked(body='Who chooses a node?', items=(Item(mark='( )', text='the kubelet', more='It starts
    containers.'), Item(mark='(x)', text='the scheduler', more='')), answer='')
    """
    trimmed = "\n".join(line.rstrip() for line in text.split("\n"))
    question, _, answer = dedent(trimmed).strip().partition("\n---\n")
    body: list[str] = []
    items: list[tuple[str, str, list[str]]] = []
    in_code = False
    in_formula = False
    current_lines = body  # the list that receives unmarked lines
    for line in question.splitlines():
        if line.lstrip().startswith("```"):
            in_code = not in_code
        match = None if in_code or in_formula else MARK.fullmatch(line)
        if not in_code and _opens_or_closes_formula(line):
            in_formula = not in_formula
        # An arrow is ordinary text unless `places:` has come before.
        row = ROW.fullmatch(line) if any(mark == "places" for mark, _, _ in items) else None
        if match:
            current_lines = []
            items.append((match["mark"].removesuffix(":"), match["text"] or "", current_lines))
        elif row and not in_code:
            current_lines = []
            items.append(("->", row["text"], current_lines))
        else:
            current_lines.append(line)
    parsed = tuple(
        Item(mark, text, dedent("\n".join(lines)).strip()) for mark, text, lines in items
    )
    return Marked("\n".join(body).strip(), parsed, answer.strip())


def _opens_or_closes_formula(line: str) -> bool:
    without_code = re.sub(r"`.*?`", "", line)
    return without_code.count("$$") % 2 == 1
