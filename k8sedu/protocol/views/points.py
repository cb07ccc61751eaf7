"""Give each row of a run a role, by which `stage.animation.story` chooses slides and pauses.

A `Point` is a candidate for a slide, and points with the same topic are events of the same sort.
The role "line" is for a line of the user's script, or any other step that is not routine.
"""

from collections.abc import Iterator, Sequence

from k8sedu.language import Words, say
from k8sedu.protocol.notation import cut
from k8sedu.protocol.views.captions import (
    bold,
    headline,
    list_banner_texts,
    list_causes,
    summarize_nodes,
)
from k8sedu.protocol.views.story import ROUTINE, Row
from k8sedu.protocol.views.variables import answer_in, culprit, list_changed_variables, new_state
from k8sedu.stage.animation.story import Point, Role
from k8sedu.stage.layout.labels import Labels
from k8sedu.trace import Trace

LEADERS = ("leader", "master", "primary")
MINOR_STATES = ("", "follower", "candidate")
"""Entering one of these states is a detail. Any other new state is an outcome."""
SLIDE_CAPTION = 110
"""The maximum length of an English caption on a slide. Chinese characters are wider."""


def is_milestone(row: Row) -> bool:
    """Return whether a row stays even in the middle of a long run."""
    return bool(row.mark or answer_in(row)) or new_state(row).lower() in LEADERS


def find_points(trace: Trace, rows: Sequence[Row], labels: Labels) -> Iterator[Point]:
    """Yield a point for each row that is not routine."""
    for index, row in enumerate(rows):
        if role := _find_role(rows, index):
            detail = row.step.detail
            event = detail.get("message_kind") or detail.get("timer") or ""
            topic = f"{row.step.kind} {event} {new_state(row)} {row.mark}"
            caption = labels.rewrite(_describe_row(trace, row, role))
            short = Words(cut(caption.en, SLIDE_CAPTION), cut(caption.zh, SLIDE_CAPTION * 2 // 3))
            yield Point(index, role, bold(short), topic)


def _find_role(rows: Sequence[Row], index: int) -> Role | None:
    """Return the role of a row, or None if it is never worth a slide."""
    row = rows[index]
    if row.skipped:
        return None
    last = len(rows) - 1
    if index == last:
        return "ending"
    if index == 0:
        return "opening"
    if row.is_line or row.step.kind not in ROUTINE:
        return "line"
    state = new_state(row).lower()
    if state in LEADERS:
        return "leader"
    if is_milestone(row) or state not in MINOR_STATES or index == culprit(rows, last):
        return "outcome"
    is_notable = row.step.kind == "message_lost" or row.wording or row.step.detail.get("sent")
    if is_notable or (row.step.actor and list_changed_variables(row, row.step.actor)):
        return "detail"
    return None


def _describe_row(trace: Trace, row: Row, role: Role) -> Words:
    """Return a row's headline, with the first explanation that adds something to it."""
    head = headline(row)
    reasons = []
    if row.step.kind in ("calm", "violation"):
        reasons = [list_banner_texts(row)[0], *list_causes(trace, row.step)]
    elif role == "ending":
        reasons = [summarize_nodes(row.step)]
    reason = next((text for text in reasons if text != head and any(text)), None)
    if reason is None:
        return head
    reason = Words(*(text.rstrip(".。") for text in reason))
    combined = say("{head} — {why}", "{head}——{why}", head=head, why=reason)
    # The title or the banner also has the headline, so the reason gets the room.
    return combined if len(combined.en) <= SLIDE_CAPTION or row.is_line else reason
