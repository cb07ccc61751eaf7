"""The band at the top of a picture with a time axis: who leads, the gaps, and the faults.

A curtain covers the part of the picture that the playhead has not reached yet.

Every election that was won has a mark with the id `leader/<time_us>`, and every fault has one whose
id begins with `fault/<time_us>`.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import product

from k8sedu.etcd.views.leadership import ENDINGS, UNNAMED, Incident, Leadership, Reign
from k8sedu.etcd.views.playhead_labels import draw_playhead_label, follow_playhead
from k8sedu.language import Words
from k8sedu.stage.layout.notes import Notes, Spot
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, duration, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.outlines import format_svg_number
from k8sedu.stage.scenes.shapes import Group, Icon, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest

HEIGHT = 26.0
PADDING = 8.0
"""The space before a label."""
FAULT_ICON_WIDTH = 18.0
"""The width of a fault's icon, with its margins."""
WEIGHTS = 700, 400
"""The font weights of a label's two parts."""
_ICON_SIZE = 15
_ICON_CLEARANCE = 6
"""How far labels stay from the center of an icon."""
_PART_GAP = 4
_MIN_SPARE_WIDTH = 6
"""How much wider than its label an area must be."""
NO_LEADER = Words("no leader", "无领导者")
SILENCE = Words("no response", "无响应")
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
        wash_bottom: if given, each leader's color continues down to there as a pale background.
    """
    band = _Band(leaders, axis, height)
    if incidents is None:
        incidents = leaders.between(axis.start_us, axis.end_us)
    faults = list(incidents)
    spans = leaders.spans(axis.start_us, axis.end_us)
    areas = [shape for span in spans for shape in band.draw_area(*span, wash_bottom)]
    icons = [band.draw_fault_icon(incident) for incident in faults]
    for span in spans:
        band.label_reign(*span, has_terms=has_terms)
    for incident in faults:
        band.label_fault(incident)
    notes = (*icons, *band.notes.labels, *band.playhead_labels)
    return Group("band", 0, 0, tuple(areas)), Group("band/notes", 0, 0, notes, layer=NOTES)


class _Band:
    """The parts of the band in one window."""

    def __init__(self, leaders: Leadership, axis: TimeAxis, height: float) -> None:
        self.leaders = leaders
        self.axis = axis
        self.height = height
        self.y = axis.top + height / 2
        self.notes = Notes(Box(axis.left, axis.top, axis.right - axis.left, height))
        self.playhead_labels: list[Shape] = []
        self._icon_xs: list[float] = []

    def draw_area(self, reign: Reign, end_us: int, wash_bottom: float | None) -> Iterator[Shape]:
        """Draw a reign or a gap, with its background."""
        axis = self.axis
        box = self._reign_box(reign, end_us)
        name = f"{reign.start_us}/{reign.cause}"
        bottom = axis.bottom if reign.is_gap else wash_bottom
        if bottom is not None:
            # Labels may extend beyond this background, so it is not a `Rect`.
            outline = f"M0,0H{format_svg_number(box.w)}V{format_svg_number(bottom - box.y)}H0Z"
            yield Path(f"ground/{name}", outline, x=box.x, y=box.y, fill=f"wash:{reign.role}")
        if reign.is_gap:
            yield Rect(f"gap/{name}", *box, fill="tint:vermillion", label=_gap_name(reign))
            if reign.cause in ENDINGS and axis.holds(reign.start_us):
                edge = (box.x, box.y, box.x, axis.bottom)
                yield Line(f"gap/{name}/edge", *edge, stroke="vermillion", width=1)
            return
        is_new = reign.cause == "become_leader" and axis.holds(reign.start_us)
        mark_id = f"leader/{reign.start_us}" if is_new else f"reign/{name}"
        start = duration(reign.start_us)
        text = Words(
            f"{reign.leader} leads in term {reign.term}, from {start}",
            f"{reign.leader} 从 {start} 起担任任期 {reign.term} 的领导者",
        )
        tooltip = None if reign.leader == UNNAMED else text
        yield Rect(f"{mark_id}/{reign.leader}", *box, fill=reign.role, label=tooltip)

    def draw_fault_icon(self, incident: Incident) -> Shape:
        """Draw the icon of a fault just before its time, where the band is already uncovered."""
        x = self._icon_x(incident)
        icon_box = Box(x - _ICON_CLEARANCE, self.axis.top, 2 * _ICON_CLEARANCE, self.height)
        self.notes.keep_clear(icon_box)
        self._icon_xs.append(x)
        return Icon(
            incident.id,
            x,
            self.y,
            incident.icon,
            size=_ICON_SIZE,
            fill=_text_color(self.leaders.at(self.axis.time_at(x))),
            opacity=since(incident.time_us),
            label=incident.text,
        )

    def label_reign(self, reign: Reign, end_us: int, *, has_terms: bool) -> None:
        """Write the term and the leader, or that there is none. Until the playhead has uncovered
        the label's place, the label moves along just ahead of the playhead.
        """
        box = self._reign_box(reign, end_us)
        label_id = f"band/{reign.start_us}/{reign.cause}"
        wordings = list(_list_wordings(reign, has_terms=has_terms))
        # If an icon leaves no room at the start, the label goes to the right of the icon.
        starts = [box.x, *(x + FAULT_ICON_WIDTH / 2 for x in self._icon_xs if x > box.x)]
        boxes = [box._replace(x=x, w=box.x + box.w - x) for x in starts]
        # A label with both term and leader, wherever it fits, is better than half of it.
        choices = sorted(product(boxes, wordings), key=lambda choice: -len(choice[1]))
        uncovered_us = end_us
        for candidate_box, parts in choices:
            appears_us = self._try_write_label(label_id, parts, reign, candidate_box)
            if appears_us is not None:
                uncovered_us = appears_us
                break
        texts = [_join_parts(parts) for parts in wordings]
        position = (follow_playhead(self.axis, PADDING), self.y)
        period = (reign.start_us, min(uncovered_us, end_us))
        color = f"text:{reign.role}"
        self.playhead_labels += draw_playhead_label(
            f"{label_id}/now", texts, self.axis, position, period, fill=color, weight=700
        )

    def label_fault(self, incident: Incident) -> None:
        """Describe a fault to the left of its icon, if there is room; see `fault_notes`."""
        x = self._icon_x(incident)
        time_us = max(
            self.axis.time_at(x - FAULT_ICON_WIDTH / 2),
            self.axis.start_us,
            self.leaders.reigns[0].start_us,
        )
        reign, end_us = self.leaders.spans(time_us, time_us)[-1]
        is_about_leader = (
            not reign.is_gap and incident.actor == reign.leader and incident.kind in VERBS
        )
        # After the label of another member's fault, a bare verb would seem to refer to that member.
        earlier_faults = self.leaders.between(reign.start_us, incident.time_us)
        is_about_leader = is_about_leader and all(
            other.actor == incident.actor for other in earlier_faults
        )
        text = VERBS[incident.kind] if is_about_leader else incident.text
        spots = [Spot(x - FAULT_ICON_WIDTH / 2 - 1, self.y, "end", self._reign_box(reign, end_us))]
        style = {"fill": _text_color(reign), "weight": 700, "opacity": since(incident.time_us)}
        self.notes.write(f"{incident.id}/text", [text], spots, **style)

    def _try_write_label(
        self, name: str, parts: Sequence[Words], reign: Reign, box: Box
    ) -> int | None:
        """Write a bold text and perhaps a plain one, if both fit; otherwise return None.

        Return the time at which they appear. That is when their colored area is uncovered, because
        they are not legible on the page's background.
        """
        widths = [widest(text, weight=weight) for text, weight in zip(parts, WEIGHTS, strict=False)]
        total_width = sum(widths) + _PART_GAP * (len(parts) - 1)
        x = box.x + min(PADDING, (box.w - total_width) / 2)
        is_too_wide = total_width + _MIN_SPARE_WIDTH > box.w
        if is_too_wide or not self.notes.is_free(Box(x, box.y, total_width, box.h - 1)):
            return None
        uncovered_us = self.axis.time_at(x + total_width)
        style = {"fill": _text_color(reign), "opacity": since(uncovered_us)}
        for part_id, text, weight in zip((name, f"{name}/leader"), parts, WEIGHTS, strict=False):
            self.notes.write(part_id, [text], [Spot(x, self.y)], weight=weight, **style)
            x += widths[0] + _PART_GAP
        return uncovered_us

    def _icon_x(self, incident: Incident) -> float:
        return (
            max(self.axis.x(incident.time_us), self.axis.left + FAULT_ICON_WIDTH)
            - FAULT_ICON_WIDTH / 2
            - 1
        )

    def _reign_box(self, reign: Reign, end_us: int) -> Box:
        left = self.axis.x(reign.start_us)
        # At the very edge of the curtain, a browser would leave a hairline of what is ahead.
        right = max(min(self.axis.x(end_us), self.axis.right - 1), left)
        return Box(left, self.axis.top + 1, right - left, self.height - 1)


def _join_parts(parts: Sequence[Words]) -> Words:
    return Words(" ".join(part.en for part in parts), " ".join(part.zh for part in parts))


def _list_wordings(reign: Reign, *, has_terms: bool) -> Iterator[tuple[Words, ...]]:
    """Yield the labels of a reign or a gap, the longest first."""
    leader = reign.leader
    number = str(reign.term)
    term = Words(f"term {number}", f"任期 {number}")
    bare_term = Words(number, number)
    leader_suffix = Words(f"· {leader}", f"· {leader}")
    if reign.is_gap:
        yield (_gap_name(reign),)
    elif leader == UNNAMED:
        yield (term,)
        yield (bare_term,)
    elif has_terms:
        yield term, Words(f"· {leader} leads", f"· {leader} 领导")
        yield term, leader_suffix
        yield bare_term, leader_suffix
        yield (Words(leader, leader),)
    else:
        yield (Words(f"{leader} leads", f"{leader} 是领导者"),)
        yield (Words(leader, leader),)


def _text_color(reign: Reign) -> str:
    return "text:vermillion" if reign.is_gap else f"on:{reign.role}"


def _gap_name(gap: Reign) -> Words:
    return SILENCE if gap.cause == "silence" else NO_LEADER
