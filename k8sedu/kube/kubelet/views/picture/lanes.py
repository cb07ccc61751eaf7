"""The lanes of one window of time. All frames of the window share their shapes.

A container's lane has the state that the kubelet sees. What the process really does, and what
happens to it, is written above the lane. The probes below it count up to their threshold.
"""

from collections.abc import Iterator, Sequence
from itertools import chain

from k8sedu.kube.kubelet.views.picture.curves import draw_memory_curve, draw_requests
from k8sedu.kube.kubelet.views.picture.history import History, ProbeMark, Stretch, Track
from k8sedu.kube.kubelet.views.picture.layout import ROW_HEIGHTS, Row
from k8sedu.kube.kubelet.views.picture.moments import Moment
from k8sedu.kube.kubelet.views.picture.notes import list_notes, rank_event
from k8sedu.kube.kubelet.views.picture.states import CONDITIONS, SECOND_US, STATES
from k8sedu.kube.kubelet.views.picture.texts import choose_text
from k8sedu.kube.kubelet.views.probe_causes import PROBE_NAMES, label_failure, list_probe_causes
from k8sedu.language import Words, say, sentences
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_text
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Anchor, Group, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.trace import Frozen

NOTE_ROW = 17.0
BAR = 18.0
MIN_MARK_GAP = 7.0
LONG_COUNT = Words("{a} of {b}", "{a}/{b}")
SHORT_COUNT = Words("{a}/{b}", "{a}/{b}")
COUNT_GAP = 9.0  # wider than the spaces inside "1 of 3"
MAX_CAUSE_DISTANCE = 48
WITHOUT_BAR = ("", "waiting", "exited", "failed")


class Spots:
    """The free room in one line of text."""

    def __init__(self, left: float, right: float) -> None:
        self._taken = [(-1e9, left), (right, 1e9)]

    def take(self, width: float, *choices: float) -> float | None:
        """Reserve the first free one of these left edges, and return it."""
        for x in choices:
            if all(x + width <= left or right <= x for left, right in self._taken):
                self._taken.append((x - 4, x + width + 4))
                return round(x, 1)
        return None


class Lanes:
    """Draws rows from the top of an axis, with all that happens up to `until_us`.

    Args:
        history: the run.
        rows: the lanes.
        axis: their area and their period. The names stand to the left of it.
        until_us: the time up to which they are drawn.
    """

    def __init__(
        self, history: History, rows: Sequence[Row], axis: TimeAxis, until_us: int
    ) -> None:
        """Draw all shapes."""
        self.axis = axis
        self._history = history
        self._until_us = min(until_us, axis.end_us)
        self._names = name_lanes(history, rows)
        self._labels = label_names(self._names.values(), axis.left - 8, weight=600)
        shapes = list(axis.shapes())
        heights = [ROW_HEIGHTS[row.kind] for row in rows]
        spare = max(axis.bottom - axis.top - sum(heights) - 2, 0) / max(len(rows), 1)
        y = axis.top
        self._bar_bottom = y
        for row, height in zip(rows, heights, strict=True):
            shapes += self._draw_row(row, Box(0, round(y + spare / 2, 1), axis.right, height))
            y += height + spare
        self.shapes = tuple(shapes)

    def _draw_row(self, row: Row, box: Box) -> Iterator[Shape]:
        history = self._history
        if row.kind == "container":
            yield from self._draw_container(row, history.tracks[row.pod, row.container], box.y)
        elif row.kind == "probe":
            yield from self._draw_probe(row, history.tracks[row.pod, row.container], box.y + 8)
        elif row.kind == "requests":
            yield from draw_requests(history, row.pod, self.axis, box, self._until_us)
        else:
            yield from draw_memory_curve(history, row, self.axis, box, self._until_us)

    def _list_periods(self, stretches: list[Stretch]) -> Iterator[tuple[int, Stretch, int]]:
        """Yield the number, the stretch and the end of each stretch that is in the window."""
        ends_us = [*(stretch.time_us for stretch in stretches[1:]), self._until_us]
        for number, (stretch, end_us) in enumerate(zip(stretches, ends_us, strict=False)):
            visible_end_us = min(end_us, self._until_us)
            if max(stretch.time_us, self.axis.start_us) < visible_end_us:
                yield number, stretch, visible_end_us

    # -- containers --------------------------------------------------------------------------------

    def _draw_container(self, row: Row, track: Track, top: float) -> Iterator[Shape]:
        axis = self.axis
        prefix = f"lane/{row.pod}/{row.container}"
        y = top + NOTE_ROW
        middle = y + BAR / 2
        self._bar_bottom = y + BAR
        name = self._names[row.pod, row.container]
        tooltip = self._labels.tooltip(name)
        yield bold_text(f"{prefix}/name", 0, middle, self._labels[name], label=tooltip)
        yield Line(f"{prefix}/ground", axis.left, middle, axis.right, middle, width=1)
        spots = Spots(axis.left - 1, axis.right + 1)
        for number, stretch, end_us in self._list_periods(track.states):
            if stretch.state not in WITHOUT_BAR:
                yield from self._draw_stretch(f"{prefix}/state/{number}", stretch, end_us, y, spots)
        yield from self._draw_notes(prefix, track.events, y, spots)
        for number, stretch, end_us in self._list_periods(track.conditions):
            if stretch.state:
                yield from self._draw_condition(
                    f"{prefix}/process/{number}", stretch, end_us, y, spots
                )

    def _draw_stretch(
        self, prefix: str, stretch: Stretch, end_us: int, y: float, spots: Spots
    ) -> Iterator[Shape]:
        state = STATES[stretch.state]
        texts = [state.words]
        if stretch.state == "backoff" and stretch.length_s:
            # The restart comes with the first sync after the back-off.
            end_us = min(end_us, stretch.time_us + stretch.length_s * SECOND_US)
            forms = [("waits {n} s", "等 {n} 秒"), ("{n} s", "{n} 秒"), ("{n}", "{n}")]
            texts = [say(*form, n=stretch.length_s) for form in forms]
        elif stretch.state == "stopping":
            forms = [("grace period {n} s", "宽限期 {n} 秒"), ("≤ {n} s", "≤ {n} 秒")]
            if stretch.is_overtime:
                forms = forms[1:]
            elif stretch.is_remainder:
                forms[0] = ("the other {n} s of the grace period", "宽限期剩下的 {n} 秒")
            texts = [say(*form, n=stretch.length_s) for form in forms]
        x = round(self.axis.x(stretch.time_us), 1)
        width = round(min(self.axis.x(end_us), self.axis.right - 1.5) - x, 1)
        if width <= 0:
            return
        fill, stroke, ink = state.paint
        yield Rect(
            f"{prefix}/{stretch.state}",
            *Box(x + 0.5, y, max(width - 0.5, 0.5), BAR),
            r=2,
            fill=fill,
            stroke=stroke,
            width=1,
            dashed=state.is_dashed,
            label=texts[0],
        )
        text = next((text for text in texts if widest(text) + 5 <= width), None)
        if text is not None:
            left = x + min((width - widest(text)) / 2, 6)
            opacity = since(self.axis.time_at(left + widest(text)))
            yield body_text(
                f"{prefix}/text",
                round(left, 1),
                y + BAR / 2,
                text,
                fill=ink,
                opacity=opacity,
                layer=NOTES,
            )
        elif stretch.state == "backoff" and stretch.length_s and end_us < self._until_us:
            yield from self._write_above(f"{prefix}/text", texts[1], "ink", Box(x, y, 0, 0), spots)

    def _write_above(
        self, shape_id: str, text: Words, ink: str, bar: Box, spots: Spots
    ) -> Iterator[Shape]:
        """Write a text at the first free place above a bar."""
        offsets = range(0, max(int(bar.w - widest(text)), 0) + 1, 8)
        left = spots.take(widest(text), *(bar.x + offset for offset in offsets))
        if left is not None:
            opacity = since(self.axis.time_at(left))
            yield body_text(
                shape_id, left, bar.y - 11, text, fill=ink, opacity=opacity, layer=NOTES
            )

    def _draw_condition(
        self, prefix: str, stretch: Stretch, end_us: int, y: float, spots: Spots
    ) -> Iterator[Shape]:
        """Draw a strip on a lane for as long as the process loads or hangs."""
        x = round(self.axis.x(stretch.time_us), 1)
        width = round(self.axis.x(end_us) - x, 1)
        words = CONDITIONS[stretch.state]
        is_hung = stretch.state == "hung"
        fill = "vermillion" if is_hung else "grey"
        yield Rect(f"{prefix}/{stretch.state}", x, y - 3.5, width, 3, fill=fill, label=words)
        if not is_hung or stretch.time_us < self.axis.start_us:  # else its beginning has a note
            ink = "text:vermillion" if is_hung else "muted"
            yield from self._write_above(f"{prefix}/text", words, ink, Box(x, y, width, 0), spots)

    def _draw_notes(
        self, prefix: str, events: list[Moment], y: float, spots: Spots
    ) -> Iterator[Shape]:
        axis = self.axis
        notes = list_notes(self._history.trace, events, (axis.start_us, self._until_us))
        for event, note in sorted(notes, key=lambda pair: rank_event(pair[0])):
            words = note.words
            x = round(axis.x(event.time_us), 1)
            width = widest(words)
            shape_id = f"{prefix}/note/{event.kind}/{event.time_us}/{event.last}"
            shapes: list[Shape] = [Line(f"{shape_id}/tick", x, y - 5, x, y, stroke=note.role)]
            sides = (x + 3, x - 3 - width)
            left = spots.take(width, *(reversed(sides) if note.leans_left else sides))
            if left is not None:
                ink = note.role if note.role in ("ink", "muted") else f"text:{note.role}"
                is_right = left > x
                text_x = left if is_right else round(left + width, 1)
                anchor: Anchor = "start" if is_right else "end"
                shapes.append(
                    Label(f"{shape_id}/text", text_x, y - 11, words, fill=ink, anchor=anchor)
                )
            opacity = since(event.time_us)
            yield Group(shape_id, 0, 0, tuple(shapes), opacity=opacity, layer=NOTES, label=words)

    # -- probes ------------------------------------------------------------------------------------

    def _draw_probe(self, row: Row, track: Track, y: float) -> Iterator[Shape]:
        axis = self.axis
        prefix = f"probe/{row.pod}/{row.container}/{row.probe}"
        spec = track.spec.probes[row.probe]
        name = choose_text(name_probe(row.probe, spec), axis.left - 4)
        yield muted_text(f"{prefix}/name", 0, y, name)
        yield Line(f"{prefix}/ground", axis.left, y, axis.right, y, width=1)
        marks = [
            mark
            for mark in track.probes.get(row.probe, ())
            if axis.start_us <= mark.time_us <= self._until_us
        ]
        passes = self._thin_out([mark for mark in marks if mark.has_passed])
        misses = self._thin_out([mark for mark in marks if not (mark.has_passed or mark.failures)])
        if passes:
            dots = "".join(f"M{x - 3:.1f} {y}a3 3 0 1 0 6 0a3 3 0 1 0 -6 0" for x in passes)
            yield Path(f"{prefix}/passes", dots, fill="green", layer=1)
        if misses:
            crosses = "".join(_trace_cross(x, y, 2.5) for x in misses)
            yield Path(f"{prefix}/misses", crosses, stroke="vermillion", opacity=0.5, layer=1)
        counted = [mark for mark in marks if mark.failures]
        causes = _list_first_causes(marks)
        # A cause matters more than the counts of a crowded lane, so it may have to choose first.
        for rank in range(3):
            spots = Spots(axis.left - 20, axis.right + 1)
            early = [mark for mark in counted if rank < 1 + (mark.failures == spec.needed)]
            counts = self._draw_counts(prefix, early, spec, y, spots)
            labels = list(self._write_causes(prefix, causes, y, spots))
            if len(labels) == len(causes):
                break
        late = [mark for mark in counted if mark not in early]
        yield from (*counts, *self._draw_counts(prefix, late, spec, y, spots), *labels)

    def _draw_counts(
        self, prefix: str, marks: list[ProbeMark], spec: Frozen, y: float, spots: Spots
    ) -> list[Shape]:
        form = self._choose_count_form(spec)
        shapes: list[Shape] = []
        for mark in sorted(marks, key=lambda mark: mark.failures != spec.needed):
            count = say(*form, a=mark.failures, b=spec.needed)
            is_last = mark.failures == spec.needed
            shape_id = f"{prefix}/failure/{mark.time_us}"
            shapes.append(self._draw_failure(shape_id, mark, count, y, spots, is_last=is_last))
        return shapes

    def _write_causes(
        self, prefix: str, causes: list[tuple[Words, ProbeMark]], y: float, spots: Spots
    ) -> Iterator[Shape]:
        """Write each cause below the lane, next to the first failure that has it."""
        for words, mark in causes:
            x = self.axis.x(mark.time_us)
            width = widest(words)
            offsets = range(0, MAX_CAUSE_DISTANCE, 4)
            places = (x - width - offset for offset in offsets), (x + offset for offset in offsets)
            choices = [left for left in chain(*places) if left >= self.axis.left - 12]
            if (left := spots.take(width, *choices)) is not None:
                yield muted_text(
                    f"{prefix}/cause/{mark.time_us}",
                    left,
                    y + 12,
                    words,
                    opacity=since(mark.time_us),
                    layer=NOTES,
                    label=sentences(*list_probe_causes(mark.cause)),
                )

    def _choose_count_form(self, spec: Frozen) -> Words:
        """Return "2 of 3" if that fits between two checks, and otherwise "2/3"."""
        period_us = spec.get("period_s", 0) * SECOND_US
        room = self.axis.x(self.axis.start_us + period_us) - self.axis.left
        longest = say(*LONG_COUNT, a=spec.needed, b=spec.needed)
        return LONG_COUNT if widest(longest) + COUNT_GAP <= room else SHORT_COUNT

    def _thin_out(self, marks: list[ProbeMark]) -> list[float]:
        """Return the places of these marks, without those that would overlap."""
        places: list[float] = []
        for mark in marks:
            x = self.axis.x(mark.time_us)
            if (not places or x - places[-1] >= MIN_MARK_GAP) and x < self.axis.right - 3:
                places.append(x)
        return places

    def _draw_failure(
        self, prefix: str, mark: ProbeMark, count: Words, y: float, spots: Spots, *, is_last: bool
    ) -> Group:
        x = round(min(self.axis.x(mark.time_us), self.axis.right - 4), 1)
        shapes: list[Shape] = [
            Path(f"{prefix}/cross", _trace_cross(x, y, 4), stroke="vermillion", width=2)
        ]
        weight = 600 if is_last else 400
        width = widest(count, weight=weight)
        left = spots.take(width, min(x - width / 2, self.axis.right - width))
        if left is not None:
            middle = left + width / 2
            shapes.append(
                Label(
                    f"{prefix}/count", middle, y + 12, count, fill="text:vermillion", weight=weight
                )
            )
        if is_last and y - self._bar_bottom > 20:  # it has an effect on the lane above
            ends = x, y - 6, x, self._bar_bottom + 1
            shapes.append(Line(f"{prefix}/effect", *ends, stroke="orange", arrow=True))
        opacity = since(mark.time_us)
        return Group(prefix, 0, 0, tuple(shapes), opacity=opacity, layer=NOTES, label=count)


def _list_first_causes(marks: list[ProbeMark]) -> list[tuple[Words, ProbeMark]]:
    """Return the label of each cause among some results, with the first failure that has it."""
    causes: dict[Words, ProbeMark] = {}
    for mark in marks:
        if mark.cause:
            causes.setdefault(label_failure(mark.cause), mark)
    return [(words, mark) for words, mark in causes.items() if words.en]


def name_lanes(history: History, rows: Sequence[Row]) -> dict[tuple[str, str], str]:
    """Return the name of each container's lane, which includes the Pod if there are several."""
    has_one_pod = len(history.pods) == 1
    return {
        (row.pod, row.container): row.container if has_one_pod else f"{row.pod}/{row.container}"
        for row in rows
        if row.kind == "container"
    }


def name_probe(kind: str, spec: Frozen) -> list[Words]:
    """Return the names of a probe's lane, from the longest to the shortest."""
    forms = [("{kind}", "{kind}探针")]
    if "period_s" in spec:
        forms[:0] = [
            ("{kind}, every {n} s", "{kind}探针，每 {n} 秒"),
            ("{kind} {n} s", "{kind}，每 {n} 秒"),
        ]
    return [say(*form, kind=PROBE_NAMES[kind], n=spec.get("period_s", 0)) for form in forms]


def _trace_cross(x: float, y: float, arm: float) -> str:
    side = 2 * arm
    return f"M{x - arm:.1f} {y - arm:g}l{side:g} {side:g}m0 {-side:g}l{-side:g} {side:g}"
