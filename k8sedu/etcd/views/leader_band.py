"""The band at the top of a picture with a time axis: who leads, the gaps, and the faults.

Every election that was won has a mark with the id `leader/<time_us>`, and every fault has one whose
id begins with `fault/<time_us>`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import product

from k8sedu.etcd.views.leadership import ENDINGS, UNNAMED, Incident, Leadership, Reign
from k8sedu.etcd.views.riders import rider, riding
from k8sedu.language import Words
from k8sedu.stage.layout.notes import Notes, Spot
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, duration, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.outlines import fixed
from k8sedu.stage.scenes.shapes import Group, Icon, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

HEIGHT = 26.0
PADDING, SIGN = 8.0, 18.0
"""The room before a label, and the width of a fault's icon."""
WEIGHTS = 700, 400
NO_LEADER, SILENCE = Words("no leader", "无领导者"), Words("no response", "无响应")
VERBS = {
    "crash": Words("crashes", "崩溃"),
    "pause": Words("pauses", "暂停"),
    "partition": Words("cut off", "被隔离"),
    "transfer_leadership": Words("hands over", "移交"),
}


def leader_band(
    leaders: Leadership,
    axis: TimeAxis,
    *,
    height: float = HEIGHT,
    incidents: Iterable[Incident] | None = None,
    has_terms: bool = True,
    wash_bottom: float | None = None,
) -> tuple[Group, Group]:
    """Draw the band of a window from `axis.top` down: its areas, and the labels above the curtain.

    Gaps reach down to `axis.bottom`, so the first group belongs below all lanes.

    Args:
        leaders: the leadership of the run.
        axis: the window.
        height: the height of the band.
        incidents: the faults to mark on the band; by default, all of the window.
        has_terms: whether a leader's label begins with its term.
        wash_bottom: if given, each leader's color continues down to there as a pale ground.
    """
    band = _Band(leaders, axis, height)
    if incidents is None:
        incidents = leaders.between(axis.start_us, axis.end_us)
    marked = list(incidents)
    spans = leaders.spans(axis.start_us, axis.end_us)
    areas = [shape for span in spans for shape in band.area(*span, wash_bottom)]
    signs = [band.sign(incident) for incident in marked]
    for span in spans:
        band.name(*span, has_terms=has_terms)
    for incident in marked:
        band.explain(incident)
    return (
        Group("band", 0, 0, tuple(areas)),
        Group("band/notes", 0, 0, (*signs, *band.notes.labels, *band.riders), layer=NOTES),
    )


class _Band:
    """The parts of the band in one window."""

    def __init__(self, leaders: Leadership, axis: TimeAxis, height: float) -> None:
        self.leaders = leaders
        self.axis = axis
        self.height = height
        self.y = axis.top + height / 2
        self.notes = Notes(Box(axis.left, axis.top, axis.right - axis.left, height))
        self.riders: list[Shape] = []
        self._signs: list[float] = []

    def area(self, reign: Reign, end_us: int, wash_bottom: float | None) -> Iterator[Shape]:
        """Draw a reign or a gap, with its ground."""
        axis = self.axis
        box = self._box(reign, end_us)
        name = f"{reign.start_us}/{reign.cause}"
        bottom = axis.bottom if reign.is_gap else wash_bottom
        if bottom is not None:
            # Labels may extend beyond this background, so it is not a `Rect`.
            area = f"M0,0H{fixed(box.w)}V{fixed(bottom - box.y)}H0Z"
            yield Path(f"ground/{name}", area, x=box.x, y=box.y, fill=f"wash:{reign.role}")
        if reign.is_gap:
            yield Rect(f"gap/{name}", *box, fill="tint:vermillion", label=_gap_name(reign))
            if reign.cause in ENDINGS and axis.holds(reign.start_us):
                edge = (box.x, box.y, box.x, axis.bottom)
                yield Line(f"gap/{name}/edge", *edge, stroke="vermillion", width=1)
            return
        is_new = reign.cause == "become_leader" and axis.holds(reign.start_us)
        mark = f"leader/{reign.start_us}" if is_new else f"reign/{name}"
        text = Words(
            f"{reign.leader} leads in term {reign.term}, from {duration(reign.start_us)}",
            f"{reign.leader} 从 {duration(reign.start_us)} 起担任任期 {reign.term} 的领导者",
        )
        tip = None if reign.leader == UNNAMED else text
        yield Rect(f"{mark}/{reign.leader}", *box, fill=reign.role, label=tip)

    def sign(self, incident: Incident) -> Shape:
        """Draw the icon of a fault just before its time, where the band is already uncovered."""
        x = self._sign_x(incident)
        self.notes.keep_clear(Box(x - 6, self.axis.top, 12, self.height))
        self._signs.append(x)
        return Icon(
            incident.id,
            x,
            self.y,
            incident.icon,
            size=15,
            fill=_ink(self.leaders.at(self.axis.time_at(x))),
            opacity=since(incident.time_us),
            label=incident.text,
        )

    def name(self, reign: Reign, end_us: int, *, has_terms: bool) -> None:
        """Write the term and the leader, or that there is none. Until the playhead has uncovered
        the label, it rides ahead of the playhead.
        """
        box = self._box(reign, end_us)
        own = f"band/{reign.start_us}/{reign.cause}"
        wordings = list(_names(reign, has_terms=has_terms))
        # If an icon leaves no room at the start, the label goes behind it.
        starts = [box.x, *(x + SIGN / 2 for x in self._signs if x > box.x)]
        boxes = [box._replace(x=x, w=box.x + box.w - x) for x in starts]
        # A label with both term and leader, wherever it fits, is better than half of it.
        choices = sorted(product(boxes, wordings), key=lambda choice: -len(choice[1]))
        written = (self._write(own, parts, reign, each) for each, parts in choices)
        shown_us = next((time_us for time_us in written if time_us is not None), end_us)
        texts = [Words(*map(" ".join, zip(*parts, strict=True))) for parts in wordings]
        at = (riding(self.axis, PADDING), self.y)
        period = (reign.start_us, min(shown_us, end_us))
        ink = f"text:{reign.role}"
        self.riders += rider(f"{own}/now", texts, self.axis, at, period, fill=ink, weight=700)

    def explain(self, incident: Incident) -> None:
        """Write what a fault is before its icon, if there is room; see `fault_notes`."""
        x = self._sign_x(incident)
        time_us = max(
            self.axis.time_at(x - SIGN / 2), self.axis.start_us, self.leaders.reigns[0].start_us
        )
        reign, end_us = self.leaders.spans(time_us, time_us)[-1]
        is_own = not reign.is_gap and incident.actor == reign.leader and incident.kind in VERBS
        # Behind the name from another member's fault, a bare verb would blame that member.
        earlier = self.leaders.between(reign.start_us, incident.time_us)
        is_own = is_own and all(each.actor == incident.actor for each in earlier)
        text = VERBS[incident.kind] if is_own else incident.text
        before = [Spot(x - SIGN / 2 - 1, self.y, "end", self._box(reign, end_us))]
        style = {"fill": _ink(reign), "weight": 700, "opacity": since(incident.time_us)}
        self.notes.write(f"{incident.id}/text", [text], before, **style)

    def _write(self, name: str, parts: Sequence[Words], reign: Reign, box: Box) -> int | None:
        """Write a bold text and perhaps a plain one, if both have room. Return when they appear,
        which is once their ground is uncovered: they are not legible on paper.
        """
        widths = [widest(text, weight=weight) for text, weight in zip(parts, WEIGHTS, strict=False)]
        wide = sum(widths) + 4 * (len(parts) - 1)
        x = box.x + min(PADDING, (box.w - wide) / 2)
        if wide + 6 > box.w or not self.notes.is_free(Box(x, box.y, wide, box.h - 1)):
            return None
        shown_us = self.axis.time_at(x + wide)
        style = {"fill": _ink(reign), "opacity": since(shown_us)}
        for own, text, weight in zip((name, f"{name}/leader"), parts, WEIGHTS, strict=False):
            self.notes.write(own, [text], [Spot(x, self.y)], weight=weight, **style)
            x += widths[0] + 4
        return shown_us

    def _sign_x(self, incident: Incident) -> float:
        return max(self.axis.x(incident.time_us), self.axis.left + SIGN) - SIGN / 2 - 1

    def _box(self, reign: Reign, end_us: int) -> Box:
        left = self.axis.x(reign.start_us)
        # At the very edge of the curtain, a browser would leave a hairline of what is ahead.
        right = max(min(self.axis.x(end_us), self.axis.right - 1), left)
        return Box(left, self.axis.top + 1, right - left, self.height - 1)


def _names(reign: Reign, *, has_terms: bool) -> Iterator[tuple[Words, ...]]:
    """Yield the labels of a reign or a gap, the longest first."""
    who = reign.leader
    number = str(reign.term)
    term = Words(f"term {number}", f"任期 {number}")
    bare = Words(number, number)
    name = Words(f"· {who}", f"· {who}")
    if reign.is_gap:
        yield (_gap_name(reign),)
    elif who == UNNAMED:
        yield from ((term,), (bare,))
    elif has_terms:
        yield term, Words(f"· {who} leads", f"· {who} 领导")
        yield from ((term, name), (bare, name), (Words(who, who),))
    else:
        yield from ((Words(f"{who} leads", f"{who} 是领导者"),), (Words(who, who),))


def _ink(reign: Reign) -> str:
    return "text:vermillion" if reign.is_gap else f"on:{reign.role}"


def _gap_name(gap: Reign) -> Words:
    return SILENCE if gap.cause == "silence" else NO_LEADER
