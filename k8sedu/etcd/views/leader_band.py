"""The band at the top of a picture with a time axis: who leads, the gaps, and the faults.

Every election that was won has a mark with the id `leader/<time_us>`, and every fault has one whose
id begins with `fault/<time_us>`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from k8sedu.etcd.views.leadership import ENDINGS, UNNAMED, Incident, Leadership, Reign
from k8sedu.language import Words
from k8sedu.stage.axis import NOTES, TimeAxis, duration, since
from k8sedu.stage.box import Box
from k8sedu.stage.drawing import fixed
from k8sedu.stage.notes import Notes, Spot
from k8sedu.stage.shapes import Group, Icon, Label, Line, Path, Rect, Shape
from k8sedu.stage.text_metrics import widest

HEIGHT = 26.0
PADDING, SIGN = 8.0, 18.0
"""The room before a label, and the width of a fault's icon."""
NO_LEADER, SILENCE = Words("no leader", "无领导者"), Words("no response", "无响应")
VERBS = {"crash": Words("crashes", "崩溃"), "pause": Words("pauses", "暂停")}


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
        Group("band/notes", 0, 0, (*signs, *band.notes.labels), layer=NOTES),
    )


class _Band:
    """The parts of the band in one window."""

    def __init__(self, leaders: Leadership, axis: TimeAxis, height: float) -> None:
        self.leaders, self.axis, self.height = leaders, axis, height
        self.y = axis.top + height / 2
        self.notes = Notes(Box(axis.left, axis.top, axis.right - axis.left, height))

    def area(self, reign: Reign, end_us: int, wash_bottom: float | None) -> Iterator[Shape]:
        """Draw a reign or a gap, with its ground."""
        axis, box = self.axis, self._box(reign, end_us)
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
        """Write the term and the leader, or that there is none."""
        box, own = self._box(reign, end_us), f"band/{reign.start_us}/{reign.cause}"
        x, who = box.x + PADDING, reign.leader
        if reign.is_gap:
            self._write(own, [_gap_name(reign)], x, box, fill=_ink(reign), weight=700)
            return
        leads = Words(f"{who} leads", f"{who} 是领导者")
        if not has_terms:
            self._write(own, [leads, who], x, box, fill=_ink(reign), weight=700)
            return
        term = Words(f"term {reign.term}", f"任期 {reign.term}")
        label = self._write(own, [term, str(reign.term)], x, box, fill=_ink(reign), weight=700)
        if label is not None and label.text == term and who != UNNAMED:
            x += widest(term, weight=700) + 4
            leads = leads._replace(zh=f"{who} 领导")
            self._write(f"{own}/leader", [leads, who], x, box, fill=_ink(reign))

    def explain(self, incident: Incident) -> None:
        """Write what a fault is before its icon, if there is room."""
        x = self._sign_x(incident) - SIGN / 2 - 1
        time_us = max(self.axis.time_at(x), self.axis.start_us, self.leaders.reigns[0].start_us)
        reign, end_us = self.leaders.spans(time_us, time_us)[-1]
        is_own = incident.actor == reign.leader and incident.kind in VERBS
        self.notes.write(
            f"{incident.id}/text",
            [VERBS[incident.kind] if is_own else incident.text],
            [Spot(x, self.y, "end", self._box(reign, end_us))],
            fill=_ink(reign),
            weight=700,
            opacity=since(incident.time_us),
        )

    def _write(
        self,
        name: str,
        wordings: Sequence[str | Words],
        x: float,
        box: Box,
        *,
        fill: str,
        weight: int = 400,
    ) -> Label | None:
        """Write a label that appears once its ground is uncovered: it is not legible on paper."""
        for text in wordings:
            shown = since(self.axis.time_at(x + widest(text, weight=weight)))
            spot = Spot(x, self.y, within=box)
            label = self.notes.write(name, [text], [spot], fill=fill, weight=weight, opacity=shown)
            if label is not None:
                return label
        return None

    def _sign_x(self, incident: Incident) -> float:
        return max(self.axis.x(incident.time_us), self.axis.left + SIGN) - SIGN / 2 - 1

    def _box(self, reign: Reign, end_us: int) -> Box:
        left = self.axis.x(reign.start_us)
        # At the very edge of the curtain, a browser would leave a hairline of what is ahead.
        return Box(left, self.axis.top + 1, self.axis.x(end_us) - left, self.height - 1)


def _ink(reign: Reign) -> str:
    return "text:vermillion" if reign.is_gap else f"on:{reign.role}"


def _gap_name(gap: Reign) -> Words:
    return SILENCE if gap.cause == "silence" else NO_LEADER
