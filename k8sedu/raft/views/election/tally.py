"""Draw the votes of the last two terms against the quorum: a row for each candidate, and a slot for
each voter.

A vote fills its slot when the candidate counts it, so the row reaches the quorum line at the moment
at which the candidate becomes leader. A large group gets a bar instead of slots.
"""

from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from k8sedu.language import Words, inflect, join_with_and, join_with_commas, say
from k8sedu.raft.views.election.account import Account
from k8sedu.raft.views.election.races import Race, Races, group_by_term, is_split
from k8sedu.raft.views.moment import Past, quorums
from k8sedu.stage.layout.labels import NO_LABELS, Labels, fit_sentence
from k8sedu.stage.layout.text_styles import body_text, bold_right
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Circle, Group, Icon, Label, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest

HEADER = 34.0
"""The height of the panel's first line."""
HEADING = 21.0
"""The height of a term's line."""
MIN_PITCH = 23.0
MAX_PITCH = 34.0
"""The limits of the distance between rows. The maximum also applies to slots."""
LINE_GAP = 12.0
"""The room for the quorum line between two slots."""
ROUTINE_REFUSAL = "voted for another"
"""This refusal gets a gray cross and no name, because the vote is in another row."""

TITLE_Y = 19
PADDING = 12
PADDING_RIGHT = 8
PADDING_BOTTOM = 5
TITLE_WIDTH = 72
MAX_TERM_GAP = 14
TEXT_MARGINS = 16
NARROW_PANEL = 250
"""A wider panel has room for "for n1" instead of "n1"."""
LONG_LABEL = 68
SHORT_LABEL = 38
NAME_WIDTH = 23
"""The part of a row's label that is reserved for the name. A longer name moves the slots right."""
BAR_HEIGHT = 14
BAR_TO_COUNT = 4
ONE_DIGIT_COUNT_WIDTH = 24
TWO_DIGIT_COUNT_WIDTH = 44
SLOT_MARGIN = 1.5
SLOT_TEXT_MARGINS = 5.5
BADGE_RADIUS = 5.5
BADGE_OFFSET_PER_RADIUS = 0.75


class Row(NamedTuple):
    """The votes of one set of voters. A joint configuration has two rows for each candidate."""

    race: Race
    voters: tuple[str, ...]
    name: str
    text: str | Words
    labels: Labels = NO_LABELS


def draw_tally(account: Account, box: Box, past: Past, labels: Labels = NO_LABELS) -> Group:
    """Draw the panel of votes."""
    sizes = tuple((past.quorum(len(voters)), len(voters)) for voters in quorums(account.group))
    return Group(
        "votes", 0, 0, (*_draw_header(sizes, box), *_draw_terms(account, box, past, labels))
    )


@lru_cache(maxsize=64)
def _draw_header(sizes: tuple[tuple[int, int], ...], box: Box) -> tuple[Shape, ...]:
    """Draw the panel and its first line. `sizes` has the quorum and size of each set of voters."""
    quorum_texts = [say("{q} of {s}", "{q}/{s}", q=needed, s=size) for needed, size in sizes]
    all_quorums = join_with_commas(quorum_texts, Words(", ", "、"))
    quorum = say("quorum: {q}", "法定人数：{q}", q=all_quorums)
    parts: list[Shape] = [Rect("votes/box", *box, r=10, stroke="line", width=1)]
    if widest(quorum, weight=600) < box.w - TITLE_WIDTH:
        title = Words("Votes", "选票")
        parts.append(
            _draw_left_text("votes/title", box, box.y + TITLE_Y, title, size=14, weight=600)
        )
    position = box.x + box.w - PADDING, box.y + TITLE_Y
    parts.append(bold_right("votes/quorum", *position, fit(quorum, box.w - TEXT_MARGINS)))
    return tuple(parts)


def _draw_left_text(name: str, box: Box, y: float, text: str | Words, **style: object) -> Label:
    return body_text(name, box.x + PADDING, round(y, 1), text, **style)  # type: ignore[arg-type]  # the fields of Label


def _draw_terms(account: Account, box: Box, past: Past, labels: Labels) -> Iterator[Shape]:
    empty_race = Race(0, "", is_pre=False, voters=account.group["voters"], outgoing=())
    terms = group_by_term(account.races)[-2:] or [(empty_race,)]
    rows = [[row for race in races for row in _build_rows(race, box, labels)] for races in terms]
    room = box.h - HEADER - PADDING_BOTTOM
    if len(terms) > 1 and room - 2 * HEADING < MIN_PITCH * (len(rows[1]) + 1):
        # The older term is left out unless at least one of its rows fits, too.
        terms = terms[1:]
        rows = rows[1:]
    room -= HEADING * len(terms)
    hidden = _drop_weakest_rows(rows, int(room // MIN_PITCH))
    row_count = sum(map(len, rows))
    pitch = min(MAX_PITCH, room / row_count)
    gap = min((room - pitch * row_count) / (len(terms) + 1), MAX_TERM_GAP)
    y = box.y + HEADER
    for number, (races, term_rows) in enumerate(zip(terms, rows, strict=True)):
        y += gap
        is_earlier = number < len(terms) - 1
        is_over = is_earlier or account.is_settled
        heading = _draw_heading(
            races, box, y + HEADING / 2, hidden[number], labels, is_over=is_over
        )
        shapes: list[Shape] = [heading]
        y += HEADING
        for row in term_rows:
            row_box = Box(box.x, round(y, 1), box.w, pitch)
            shapes += _draw_row(row, row_box, past.quorum(len(row.voters)))
            y += pitch
        # An earlier election makes sense only once terms are known, so it has its own part.
        yield from [Group("votes/earlier", 0, 0, tuple(shapes))] if is_earlier else shapes


def _build_rows(race: Race, box: Box, labels: Labels) -> Iterator[Row]:
    name = f"votes/{race.term}{'-pre' if race.is_pre else ''}/{race.candidate}"
    candidate = labels[race.candidate]
    if race.outgoing:
        yield Row(
            race, race.voters, name, text=say("{n} new", "{n} 新", n=candidate), labels=labels
        )
        yield Row(
            race,
            voters=race.outgoing,
            name=f"{name}/old",
            text=say("{n} old", "{n} 旧", n=candidate),
            labels=labels,
        )
    else:
        text = (
            say("for {n}", "投给 {n}", n=candidate)
            if box.w > NARROW_PANEL and candidate
            else candidate
        )
        yield Row(race, race.voters, name, text, labels)


def _drop_weakest_rows(rows: list[list[Row]], max_rows: int) -> list[int]:
    """Remove the weakest rows until the rest fits, older terms first. Return how many candidates
    each term has lost.
    """
    hidden = []
    for term_rows in rows:
        excess = min(sum(map(len, rows)) - max_rows, len(term_rows) - 1)
        candidates = {row.race.candidate for row in term_rows}
        ranked = sorted(term_rows, key=lambda row: (not row.race.is_won, -len(row.race.granted)))
        for row in ranked[len(term_rows) - max(excess, 0) :]:
            term_rows.remove(row)
        hidden.append(len(candidates - {row.race.candidate for row in term_rows}))
    return hidden


@lru_cache(maxsize=256)
def _draw_heading(
    races: Races, box: Box, y: float, hidden: int, labels: Labels, *, is_over: bool
) -> Label:
    first = races[0]
    winners = [race.candidate for race in races if race.is_won]
    if not first.candidate:
        return _draw_left_text(
            "votes/none", box, y, Words("no candidate yet", "还没有候选人"), fill="muted"
        )
    if first.is_pre:
        outcome = Words("PreVote", "预投票")
    elif winners:
        verb = inflect(len(winners), "wins", "win")
        outcome = say("{n} {verb}", "{n} 当选", n=join_with_and(winners), verb=verb)
    elif not is_over:
        outcome = Words("voting", "投票中")
    elif is_split(races):
        outcome = Words("split vote", "选票分裂")
    else:
        outcome = Words("no quorum", "不足法定人数")
    suffix = say(" (+{k} more)", "（另 {k} 个）", k=hidden) if hidden else ""
    text = say("term {t}: {o}{m}", "任期 {t}：{o}{m}", t=first.term, o=outcome, m=suffix)
    if widest(text, weight=600) > box.w - TEXT_MARGINS:
        text = labels.rewrite(text)
    if widest(text, weight=600) > box.w - TEXT_MARGINS:
        text = say("t{t}: {o}{m}", "t{t}：{o}{m}", t=first.term, o=outcome, m=suffix)
        text = fit_sentence(text, labels, box.w - TEXT_MARGINS, weight=600)
    name = f"votes/{first.term}{'-pre' if first.is_pre else ''}"
    ink = "text:blue" if winners else "text:orange"
    return _draw_left_text(name, box, y, fit(text, box.w - TEXT_MARGINS), fill=ink, weight=600)


@lru_cache(maxsize=256)  # a new vote changes only one row
def _draw_row(row: Row, box: Box, quorum: int) -> tuple[Shape, ...]:
    return tuple(_draw_row_parts(row, box, quorum))


def _draw_row_parts(row: Row, box: Box, quorum: int) -> Iterator[Shape]:
    size = len(row.voters)
    label_width = LONG_LABEL if box.w > NARROW_PANEL or row.race.outgoing else SHORT_LABEL
    left = box.x + label_width + max(round(row.labels.width) - NAME_WIDTH, 0)
    room = box.x + box.w - PADDING_RIGHT - left
    pitch = min(MAX_PITCH, (room - LINE_GAP) / max(size, 1))
    granted = [name for name in row.race.granted if name in row.voters]
    if row.text:
        yield _draw_left_text(
            f"{row.name}/for",
            box,
            box.level,
            row.text,
            label=row.labels.tooltip(row.race.candidate),
        )
    longest_name = max((widest(row.labels[name]) for name in row.voters), default=0)
    room_in_slot = min(pitch, box.h) - SLOT_TEXT_MARGINS
    if room_in_slot < longest_name:
        room -= TWO_DIGIT_COUNT_WIDTH if size > 9 else ONE_DIGIT_COUNT_WIDTH
        quorum_x = left + room * quorum / size
        yield from _draw_bar(row, Box(left, box.level - BAR_HEIGHT / 2, room, BAR_HEIGHT), granted)
    else:
        quorum_x = left + quorum * pitch + LINE_GAP / 2
        r = round(min(pitch, box.h) / 2 - SLOT_MARGIN, 1)
        for number, (voter, is_granted) in enumerate(_assign_slots(row, granted)):
            x = round(left + (number + 0.5) * pitch + (LINE_GAP if number >= quorum else 0), 1)
            yield from _draw_slot(f"{row.name}/{number}", (x, box.level, r), voter, row, is_granted)
    quorum_x = round(quorum_x, 1)
    yield Line(
        f"{row.name}/quorum", quorum_x, box.y, quorum_x, box.y + box.h, stroke="ink", dashed=True
    )


def _assign_slots(row: Row, granted: list[str]) -> list[tuple[str, bool]]:
    """Return the voter of each slot: votes fill the row from the left, refusals from the right."""
    refused = [name for name, _ in row.race.refused if name in row.voters and name not in granted]
    empty = [""] * (len(row.voters) - len(granted) - len(refused))
    return [*((name, True) for name in granted), *((name, False) for name in (*empty, *refused))]


def _draw_slot(
    name: str,
    circle: tuple[float, float, float],
    voter: str,
    row: Row,
    is_granted: bool,  # noqa: FBT001 - it comes from a pair
) -> Iterator[Shape]:
    x, y, r = circle
    race = row.race
    if not voter:
        yield Circle(name, x, y, r, stroke="tint:grey", width=1.3)
    elif not is_granted and (voter, ROUTINE_REFUSAL) in race.refused:
        tooltip = say("{v} refuses: it has voted for another", "{v} 拒绝：已投给别人", v=voter)
        yield Circle(name, x, y, r, fill="paper", stroke="tint:grey", width=1.3, label=tooltip)
        yield Icon(f"{name}/no", x, y, "cross", size=12, fill="muted", label=tooltip)
    elif not is_granted:
        tooltip = say("{v} refuses its vote", "{v} 拒绝投票", v=voter)
        yield Circle(name, x, y, r, fill="wash:bad", stroke="bad", label=tooltip)
        offset = r * BADGE_OFFSET_PER_RADIUS
        corner = round(x + offset, 1), round(y - offset, 1)
        yield Circle(f"{name}/badge", *corner, BADGE_RADIUS, fill="paper")
        yield Icon(f"{name}/no", *corner, "cross", size=11, fill="bad")
        yield Label(f"{name}/refuser", x, y, row.labels[voter], fill="text:bad")
    elif race.is_won:
        yield Circle(name, x, y, r, fill="text:green")
        yield Label(f"{name}/voter", x, y, row.labels[voter], fill="paper")
    else:
        yield Circle(name, x, y, r, fill="tint:green", stroke="green", width=1, dashed=race.is_pre)
        yield Label(f"{name}/voter", x, y, row.labels[voter])


def _draw_bar(row: Row, box: Box, granted: list[str]) -> Iterator[Shape]:
    size = len(row.voters)
    width = round(box.w * len(granted) / size, 1)
    fill = "text:green" if row.race.is_won else "tint:green"
    yield Rect(f"{row.name}/bar", *box, r=3, stroke="tint:grey")
    yield Rect(
        f"{row.name}/share", box.x, box.y, width, box.h, r=3, fill=fill, label=" ".join(granted)
    )
    position = box.x + box.w + BAR_TO_COUNT, box.level
    yield body_text(f"{row.name}/count", *position, f"{len(granted)}/{size}")
