"""Mark the faults, repairs and changes of leader of a run on a chart over time.

A curve that falls without a marked cause teaches nothing. So every incident in a chart's range gets
a line, a label above the plot, and a row in the chart's description. If the labels have no room,
their names are shortened. Then the lines get numbers and a key, in which similar incidents may
share an entry. No incident is dropped, and no verb is cut.

The `gid` of a line is `fault/<time_us>`, `leader/<time_us>` or `command/<time_us>`.

Left out: faults that had no effect, such as the crash of a machine that was already down.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Literal, NamedTuple, TypeAlias, cast

from matplotlib.artist import Artist
from matplotlib.axes import Axes
from matplotlib.backend_bases import RendererBase
from matplotlib.text import Annotation
from matplotlib.transforms import Transform

from k8sedu.language import Words, as_bilingual, localize, say
from k8sedu.stage.layout.labels import Labels, fit_sentence
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.alternative_text import describe_marks
from k8sedu.stage.plots.ordinary_axes import title_of
from k8sedu.stage.rendering.fonts import add_fallback_fonts
from k8sedu.stage.scenes.axis import duration
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.text_metrics import fit, text_width, wrap
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.trace import Step

IncidentCategory: TypeAlias = Literal["fault", "repair", "leader", "command"]
Kind: TypeAlias = tuple[IncidentCategory, Words]
"""What a kind of step is, and its label with `{}` for the actor."""
ROLES = {"fault": "vermillion", "repair": "green", "leader": "blue", "command": "grey"}
SIZE_PT = 9
ROW_PT = 12
LONGEST_PT = 190
MAX_LABEL_ROWS = 3
MAX_KEY_ROWS = 5
"""In a key that would be longer, similar incidents share an entry."""
OVERHANG_PT = 20
"""How far a label may reach past the left edge of the plot."""

CRASHES: Kind = "fault", Words("{} crashes", "{} 崩溃")
IS_BACK: Kind = "repair", Words("{} is back", "{} 恢复")


class Incident(NamedTuple):
    """Something that happened to a run from outside, or a change of its leader."""

    time_us: int
    what: IncidentCategory
    text: str | Words
    names: tuple[str, ...] = ()
    """The words of the text that may be shortened. Incidents that differ only there are similar."""


def quote_line(time_us: int, what: IncidentCategory, line: str) -> Incident:
    """Return a line of a script as an incident. Its first word is the verb.

    >>> quote_line(0, "command", "drain node-1").names
    ('node-1',)
    """
    return Incident(time_us, what, line, tuple(line.split()[1:]))


def find_incidents_by_kind(trace: Iterable[Step], kinds: Mapping[str, Kind]) -> Iterator[Incident]:
    """Yield an incident for each step whose kind is in `kinds`."""
    for step in trace:
        if step.kind in kinds:
            category, (en, zh) = kinds[step.kind]
            text = Words(en.format(step.actor), zh.format(step.actor))
            yield Incident(step.time_us, category, text, (step.actor,))


def mark(
    ax: Axes,
    incidents: Iterable[Incident],
    *,
    theme: Theme = "light",
    language: str | None = None,
    unit_us: int = 1,
    roles: Mapping[Incident, str] | None = None,
) -> None:
    """Mark the incidents inside the chart's range. Call it after `charts.time_axis`.

    An incident has the color of its kind, unless `roles` gives it another, such as that of a term.

    >>> ax = charts.axes()
    >>> charts.time_axis(ax, start_us=0, end_us=1_000)
    >>> mark(ax, [Incident(400, "fault", "m2 crashes"), Incident(5_000, "repair", "m2 is back")])
    >>> [line.get_gid() for line in ax.lines]
    ['fault/400']
    """
    start_us, end_us = (round(limit * unit_us) for limit in ax.get_xlim())
    visible = [
        incident
        for incident in sorted(incidents, key=_time_of)
        if start_us <= incident.time_us <= end_us
    ]
    if not visible:
        return
    roles = {incident: ROLES[incident.what] for incident in visible} | dict(roles or {})
    describe_marks(ax, tuple(_describe_incidents(visible)), language)
    with charts.style(theme):
        labels = [
            _draw_mark(
                ax, incident, roles[incident], theme=theme, language=language, unit_us=unit_us
            )
            for incident in visible
        ]
        ax.add_artist(_Labels(ax, labels, _list_wordings(visible, language)))
        charts.set_headline(ax, title_of(ax), theme=theme, pad=10 + labels_height_pt(ax))


def labels_height_pt(ax: Axes) -> float:
    """Return the room that the labels of `mark` take between a plot and its title."""
    rows = max((artist.rows for artist in ax.artists if isinstance(artist, _Labels)), default=0)
    return charts.scale_pt(ROW_PT) * rows


def _time_of(incident: Incident) -> int:
    return incident.time_us


def _describe_incidents(incidents: Sequence[Incident]) -> Iterator[StateRow]:
    """Yield a row for each text, with all its times."""
    times: dict[Words, list[Fact]] = {}
    for incident in incidents:
        time = say("at {time}", "在 {time}", time=duration(incident.time_us))
        times.setdefault(as_bilingual(incident.text), []).append(Fact(time))
    return (StateRow(text, tuple(facts)) for text, facts in times.items() if any(text))


class _Wordings(NamedTuple):
    """Three ways to name all incidents of a chart. Each list has one text for each incident."""

    whole: list[str]
    short: list[str]
    grouped: list[str]


def _list_wordings(incidents: Sequence[Incident], language: str | None) -> _Wordings:
    names = frozenset(name for incident in incidents for name in incident.names if name)
    full_texts = [localize(incident.text, language) for incident in incidents]
    short_texts = [
        fit_sentence(as_bilingual(text), names, LONGEST_PT, SIZE_PT).en for text in full_texts
    ]
    blanks = Labels(dict.fromkeys(names, ""))
    patterns = [blanks.rewrite(as_bilingual(text)) for text in full_texts]
    entries = {}
    for pattern, count in Counter(patterns).items():
        first = short_texts[patterns.index(pattern)]
        entry = say(
            "{first} (+{n} similar)", "{first}（另有 {n} 次同类）", first=first, n=count - 1
        )
        entries[pattern] = entry.in_(language) if first and count > 1 else first
    return _Wordings(full_texts, short_texts, [entries[pattern] for pattern in patterns])


def _draw_mark(
    ax: Axes, incident: Incident, role: str, *, theme: Theme, language: str | None, unit_us: int
) -> Annotation:
    name = "fault" if incident.what == "repair" else incident.what
    color = colour(role, theme)
    x = incident.time_us / unit_us
    line = ax.axvline(x, color=color, linewidth=1, linestyle=(0, (3, 2)), zorder=3)
    line.set_gid(f"{name}/{incident.time_us}")
    text = localize(incident.text, language)
    text_color = colour(f"text:{role}", theme)
    return ax.annotate(
        text,
        (x, 1),
        xycoords=ax.get_xaxis_transform(),
        xytext=(0, 3),
        textcoords="offset points",
        verticalalignment="bottom",
        color=text_color,
        fontsize=charts.scale_pt(SIZE_PT),
        parse_math=False,
        annotation_clip=False,
        in_layout=False,
        zorder=4,
    )


class _Labels(Artist):
    """Puts each label into the lowest row with room for it. It does so when the chart is drawn,
    because only then is the width of the Axes known.
    """

    def __init__(self, ax: Axes, labels: list[Annotation], wordings: _Wordings) -> None:
        super().__init__()
        self.set(zorder=-1, in_layout=False)
        self._ax = ax
        self._zoom = charts.scale_pt(1)
        self._labels = labels
        self._wordings = wordings
        self._key = ax.annotate(
            "", (0, 1), (0, 3 + ROW_PT * self._zoom), "axes fraction", "offset points", va="bottom"
        )
        self._key.set(fontsize=charts.scale_pt(SIZE_PT), parse_math=False, in_layout=False)
        # The key gets its text only after the figure has chosen the fonts of all others.
        letters = "".join([*wordings.whole, *wordings.grouped])
        font, _ = add_fallback_fonts(self._key.get_fontproperties(), letters)
        self._key.set_fontproperties(font)
        self.rows = min(len(labels), MAX_LABEL_ROWS)
        width = 0.85 * self._width_pt()  # the layout may still narrow the plot
        if not self._place_labels(width):
            key = _wrap_key(self._choose_key(width, MAX_KEY_ROWS), width)
            self.rows = max(self.rows, 1 + len(key))

    def draw(self, renderer: RendererBase) -> None:  # noqa: ARG002 (Matplotlib's signature)
        """Place the labels, or else their numbers and the key."""
        width = self._width_pt()
        self._key.set_text("")
        if not self._place_labels(width):
            texts = self._choose_key(width, self.rows - 1)
            self._place_numbers(texts, width)
            self._key.set_text("\n".join(_wrap_key(texts, width)))

    def _width_pt(self) -> float:
        """Return the width of the Axes, as if the letters had the size `SIZE_PT`."""
        return charts.width_pt(self._ax) / self._zoom

    def _locate_label(self, label: Annotation) -> float:
        """Return a label's place between the left edge (0) and the right edge (1)."""
        # Not `get_xlim`: `run.plot` converts the axis to seconds, but `xy` keeps its unit.
        pixel = cast(Transform, label.xycoords).transform(label.xy)[0]
        return float((pixel - self._ax.bbox.x0) / self._ax.bbox.width)

    def _show_labels_in_range(self, texts: Sequence[str]) -> list[tuple[Annotation, str]]:
        """Hide the labels that the user has zoomed past, and return the others with their texts."""
        for label in self._labels:
            label.set_visible(0 <= round(self._locate_label(label), 6) <= 1)
        pairs = zip(self._labels, texts, strict=True)
        return [(label, text) for label, text in pairs if text and label.get_visible()]

    def _align_label(self, label: Annotation, width: float) -> tuple[float, float]:
        """Turn a label away from the right edge, and return its ends in points, with a gap."""
        x = width * self._locate_label(label)
        label_width = text_width(label.get_text(), SIZE_PT)
        is_flipped = x + label_width > width
        label.set_horizontalalignment("right" if is_flipped else "left")
        return (x - label_width, x + 6) if is_flipped else (x, x + label_width + 6)

    def _place_labels(self, width: float) -> bool:
        full_texts, short_texts, _ = self._wordings
        return self._place_texts(full_texts, width) or self._place_texts(short_texts, width)

    def _place_texts(self, texts: Sequence[str], width: float) -> bool:
        row_ends = [-float(OVERHANG_PT)] * self.rows
        for label, text in self._show_labels_in_range(texts):
            label.set_text(text)
            left, right = self._align_label(label, width)
            row = next((row for row, x in enumerate(row_ends) if x <= left), None)
            if row is None:
                return False
            row_ends[row] = right
            label.xyann = (0, 3 + ROW_PT * self._zoom * row)
        return True

    def _place_numbers(self, texts: Sequence[str], width: float) -> None:
        """Give equal texts one number, and lines that are too close one label."""
        number_of = _number_texts(texts)
        groups: list[tuple[Annotation, set[int]]] = []
        for label, text in self._show_labels_in_range(texts):
            label.set(text=str(number_of[text]), position=(0, 3))
            groups.append((label, {number_of[text]}))
            while len(groups) > 1:
                (first, numbers), (last, last_numbers) = groups[-2:]
                _, first_right = self._align_label(first, width)
                last_left, _ = self._align_label(last, width)
                if first_right <= last_left:
                    break
                groups.pop()
                last.set_visible(False)
                numbers |= last_numbers
                is_range = len(numbers) > 2 and len(numbers) == max(numbers) - min(numbers) + 1
                listing = ",".join(map(str, sorted(numbers)))
                first.set_text(f"{min(numbers)}–{max(numbers)}" if is_range else fit(listing, 90))
        self._align_label(groups[0][0], width)

    def _choose_key(self, width: float, max_rows: int) -> list[str]:
        """Return the fullest texts whose key has room, or else the grouped ones."""
        fitting = (texts for texts in self._wordings if len(_wrap_key(texts, width)) <= max_rows)
        return next(fitting, self._wordings.grouped)


def _number_texts(texts: Sequence[str]) -> dict[str, int]:
    return {text: number for number, text in enumerate(dict.fromkeys(filter(None, texts)), 1)}


def _wrap_key(texts: Sequence[str], width: float) -> list[str]:
    lines: list[str] = []
    for text, number in _number_texts(texts).items():
        entry = f"{number}: {text}"
        if lines and text_width(f"{lines[-1]}    {entry}", SIZE_PT) <= width:
            lines[-1] += f"    {entry}"
        else:
            lines += wrap(entry, width, SIZE_PT)
    return lines
