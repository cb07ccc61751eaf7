"""Draw the footnotes below the nodes. Their space is reserved before the nodes are laid out."""

from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache

from k8sedu.kube.scheduler.views.picture.layout import GAP, MARGIN
from k8sedu.kube.scheduler.views.picture.texts import LINE, break_lines, join_clauses
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.text_styles import body_text, muted_text
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.shapes import Group, Shape
from k8sedu.workload.views.decision.board import Footnote

INDENT = 76.0
USUAL_LINES = {"page": 2, "slide": 1, "phone": 3}
"""A footnote gets more lines only if even its shortest wording needs them."""
MAX_FOOTNOTE_LINES = {"page": 3, "slide": 2, "phone": 6}


def count_lines(footnotes: Iterable[Footnote], form: Form) -> dict[str, int]:
    """Return the lines that each topic needs at any time of an animation."""
    lines: dict[str, int] = {}
    for note in dict.fromkeys(footnotes):
        room = form.width - MARGIN - INDENT
        longest = break_lines(join_clauses(note.wordings[0]), room, USUAL_LINES[form.name])
        shortest = break_lines(join_clauses(note.wordings[-1]), room, MAX_FOOTNOTE_LINES[form.name])
        lines[note.topic] = max(lines.get(note.topic, 0), len(longest), len(shortest))
    return lines


def measure_height(lines: Mapping[str, int]) -> float:
    """Return the height of all footnotes, with the gap above them."""
    return GAP + LINE * sum(lines.values()) if lines else 0


def draw_footnotes(
    footnotes: Iterable[Footnote], lines: Mapping[str, int], top: float, form: Form, labels: Labels
) -> Iterator[Shape]:
    """Draw each footnote into the lines of its topic."""
    by_topic = {note.topic: note for note in footnotes}
    y = top + GAP + LINE / 2
    for topic, count in lines.items():
        if topic in by_topic:
            yield _draw_footnote(by_topic[topic], count, y, form, labels)
        y += LINE * count


@lru_cache(maxsize=256)
def _draw_footnote(note: Footnote, lines: int, y: float, form: Form, labels: Labels) -> Group:
    shape_id = f"foot/{note.topic}"
    wordings = []
    for text in map(join_clauses, note.wordings):
        wordings += [text, labels.rewrite(text)]
    full_text, *shorter_texts = wordings
    fill = "text:vermillion" if note.is_alarming else "ink"
    parts = [muted_text(f"{shape_id}/heading", MARGIN, 0, note.heading)]
    for number, text in enumerate(
        break_lines(full_text, form.width - MARGIN - INDENT, lines, *shorter_texts)
    ):
        parts.append(
            body_text(
                f"{shape_id}/{number}", INDENT, LINE * number, text, fill=fill, label=full_text
            )
        )
    return Group(shape_id, 0, y, tuple(parts))
