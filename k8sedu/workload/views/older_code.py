"""Ranks, short names and lists of victims as release 0.4.0 offered them for views.

Only older programs use them, through the table in `k8sedu/loading/older_paths.py`.
"""

import re

from k8sedu.language import Words, as_bilingual, join_with_commas
from k8sedu.stage.animation.story import MAX_DETAILS_PER_TOPIC
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.layout.text_styles import body_right, body_text
from k8sedu.stage.scenes.shapes import Group, Label
from k8sedu.stage.scenes.text_metrics import BOLD, widest
from k8sedu.workload.views.decision.amounts import choose_fitting_text
from k8sedu.workload.views.decision.board import Row, Task, Terms
from k8sedu.workload.views.decision.layout import Layout
from k8sedu.workload.views.decision.rows import DOT, LINE, draw_machine
from k8sedu.workload.views.points import DETAILS, LEADERS, LINES, OUTCOMES

MAX_CAPTION_LENGTH = 64
MOST_OF = dict.fromkeys(("place", "refuse", "preempt"), MAX_DETAILS_PER_TOPIC)
RANKS = {
    **dict.fromkeys(sorted(LINES | LEADERS | OUTCOMES), 0),
    **dict.fromkeys((*sorted(DETAILS), "begin", "master_lost", "end"), 1),
}


def clip_name(name: str) -> str:
    """Shorten one name for a title."""
    return label_names([name], 130)[name]


def short_name(task: str) -> str:
    """Shorten a task's name to the first letter and the number of its job, followed by the task's
    index.

    >>> short_name("batch-18/0"), short_name("web/3")
    ('b18/0', 'w/3')
    """
    job, _, index = task.rpartition("/")
    return f"{job[:1]}{re.sub('[^0-9]', '', job)}/{index}"


def one_line(title: Words) -> Words:
    """Return a title as the caption of a slide."""
    truncated = (
        text if len(text) <= MAX_CAPTION_LENGTH else f"{text[: MAX_CAPTION_LENGTH - 1]}…"
        for text in title
    )
    return Words(*(f"**{text}**" for text in truncated))


def shows_tags(row: Row, terms: Terms, layout: Layout) -> bool:
    """Return whether a task of a row has room for its tag beside its name."""
    shapes = draw_machine("", row, terms, layout, y=0, asked=()).shapes
    return any(isinstance(shape, Label) and DOT in str(shape.text) for shape in shapes)


def draw_victims(own: str, tasks: tuple[Task, ...], layout: Layout, y: float) -> Group:
    """Draw the victims of the row at `y`, each with its tag. Those without room are counted."""
    left = layout.area.scores
    right = layout.area.right
    lines = [(task.name, task.tag) for task in tasks]
    tooltip = join_with_commas(join_with_commas(line, as_bilingual(DOT)) for line in lines)
    if not layout.has_terms:
        # A phone has room only for the tags. The tasks are in descending order.
        tags = [
            join_with_commas((tag for _, tag in lines), as_bilingual(", ")),
            join_with_commas(("≤", tasks[0].tag), as_bilingual("")),
        ]
        position = right, layout.bar_y + layout.bar_h / 2
        text = choose_fitting_text(tags, (right - left + 8) / BOLD)
        label = body_right(f"{own}/tags", *position, text, weight=700)
        return Group(own, 0, y, (label,), label=tooltip)
    max_lines = int(layout.pitch // LINE)
    visible: list[tuple[str | Words, str | Words]] = [
        (layout.labels[name], tag) for name, tag in lines
    ]
    if len(lines) > max_lines:
        hidden = len(lines) - max_lines + 1
        visible[max_lines - 1 :] = [(Words(f"+{hidden} more", f"另有 {hidden} 个"), "")]
    parts = []
    for index, (name, tag) in enumerate(visible):
        middle = layout.pitch / 2 + LINE * (index - (len(visible) - 1) / 2)
        parts.append(body_text(f"{own}/{index}/name", left, middle, name))
        if tag and widest(name) + widest(tag, weight=700) + 4 <= right - left:
            parts.append(body_right(f"{own}/{index}", right, middle, tag, weight=700))
    return Group(own, 0, y, tuple(parts), label=tooltip)
