"""The card beside a picture that lists the numbered steps of a process and highlights the current
ones.
"""

from collections.abc import Collection, Iterator, Sequence

from k8sedu.language import Words
from k8sedu.stage.layout.text_styles import body_text, bold_text
from k8sedu.stage.scenes.shapes import Circle, Label, Shape


def numbered_steps(
    id_: str,
    title: Words,
    steps: Sequence[Words],
    *,
    current: Collection[int],
    row_height: float,
    size: float,
) -> Iterator[Shape]:
    """Yield the title and a row for each step; the first step has the number 1."""
    yield bold_text(f"{id_}/head", 18, 24, title)
    for number, text in enumerate(steps, start=1):
        y = 28 + row_height * number
        is_current = number in current
        fill, stroke = ("accent", "accent") if is_current else ("paper", "muted")
        yield Circle(f"{id_}/{number}", 28, y, 9.5, fill=fill, stroke=stroke)
        fill = "on:accent" if is_current else "muted"
        yield Label(f"{id_}/{number}/number", 28, y, str(number), size=size, fill=fill)
        fill, weight = ("ink", 600) if is_current else ("muted", 400)
        yield body_text(f"{id_}/{number}/what", 46, y, text, weight=weight, fill=fill)
