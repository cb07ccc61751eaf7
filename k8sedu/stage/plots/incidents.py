"""Mark the faults, repairs and changes of leader of a run on a chart over time.

A curve that falls without a marked cause teaches nothing. So every incident in a chart's range gets
a line, a label above the plot, and a row in the chart's description. If the labels have no room,
their names are shortened. If that is not enough, the lines get numbers and a *key*, a legend such
as "1: n1 crashes    2: n1 is back". Similar incidents may share an entry of the key. No incident is
dropped, and no verb is cut.

The `gid` of a line is `fault/<time_us>`, `leader/<time_us>` or `command/<time_us>`. A repair counts
as a fault there.

Left out: faults that had no effect, such as the crash of a machine that was already down.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Literal, NamedTuple, cast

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

type IncidentCategory = Literal["fault", "repair", "leader", "command"]
type Kind = tuple[IncidentCategory, Words]
"""What a kind of step is, and its label with `{}` for the actor."""
ROLES = {"fault": "vermillion", "repair": "green", "leader": "blue", "command": "grey"}
"""The color of each category, by its name in the theme."""
SIZE_PT = 9
ROW_PT = 12
LONGEST_PT = 190
"""The width that a shortened label should fit."""
MAX_LABEL_ROWS = 3
MAX_KEY_ROWS = 5
"""In a key that would be longer, similar incidents share an entry."""
OVERHANG_PT = 20
"""How far a label may reach past the left edge of the plot."""
_PAD_PT = 3
"""The distance between the plot and the lowest row of labels."""
_LABEL_GAP_PT = 6
_MARGIN_PT = 10
_MAX_NUMBER_LIST_PT = 90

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
    `unit_us` is the duration of one unit on the x axis.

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
        ax.add_artist(_LabelLayout(ax, labels, _list_wordings(visible, language)))
        charts.set_headline(ax, title_of(ax), theme=theme, pad=10 + labels_height_pt(ax))


def labels_height_pt(ax: Axes) -> float:
    """Return the room that the labels of `mark` take between a plot and its title."""
    rows = max(
        (artist.rows for artist in ax.artists if isinstance(artist, _LabelLayout)), default=0
    )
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

    full: list[str]
    short: list[str]
    """With shortened names."""
    grouped: list[str]
    """With the same text for all similar incidents: "n1 crashes (+2 similar)"."""


def _list_wordings(incidents: Sequence[Incident], language: str | None) -> _Wordings:
    names = frozenset(name for incident in incidents for name in incident.names if name)
    full_texts = [localize(incident.text, language) for incident in incidents]
    # The texts are already localized, so `.en` only unwraps them, whatever their language.
    short_texts = [
        fit_sentence(as_bilingual(text), names, LONGEST_PT, SIZE_PT).en for text in full_texts
    ]
    # A pattern is a text without its names, so similar incidents have the same pattern.
    name_eraser = Labels(dict.fromkeys(names, ""))
    patterns = [name_eraser.rewrite(as_bilingual(text)) for text in full_texts]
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
    """Draw an incident's line and label. Return the label, which `_LabelLayout` will place."""
    gid_prefix = "fault" if incident.what == "repair" else incident.what
    color = colour(role, theme)
    x = incident.time_us / unit_us
    line = ax.axvline(x, color=color, linewidth=1, linestyle=(0, (3, 2)), zorder=3)
    line.set_gid(f"{gid_prefix}/{incident.time_us}")
    text = localize(incident.text, language)
    text_color = colour(f"text:{role}", theme)
    return ax.annotate(
        text,
        (x, 1),
        xycoords=ax.get_xaxis_transform(),
        xytext=(0, _PAD_PT),
        textcoords="offset points",
        verticalalignment="bottom",
        color=text_color,
        fontsize=charts.scale_pt(SIZE_PT),
        parse_math=False,
        annotation_clip=False,
        in_layout=False,
        zorder=4,
    )


class _LabelLayout(Artist):
    """Puts each label into the lowest row with room for it. It does so when the chart is drawn,
    because only then is the width of the Axes known.

    This artist paints nothing. Its low z-order makes it run before the labels are painted, and it
    changes their text, position and visibility. `rows` is fixed at the start, because the title
    must leave room for them. With a key, the numbers take the lowest row and the key the others.
    """

    def __init__(self, ax: Axes, labels: list[Annotation], wordings: _Wordings) -> None:
        super().__init__()
        self.set(zorder=-1, in_layout=False)
        self._ax = ax
        self._font_scale = charts.scale_pt(1)
        self._labels = labels
        self._wordings = wordings
        self._key = ax.annotate(
            "",
            (0, 1),
            (0, _PAD_PT + ROW_PT * self._font_scale),
            "axes fraction",
            "offset points",
            va="bottom",
        )
        self._key.set(fontsize=charts.scale_pt(SIZE_PT), parse_math=False, in_layout=False)
        # The key gets its text only after the figure has chosen the fonts of all others.
        letters = "".join([*wordings.full, *wordings.grouped])
        font, _ = add_fallback_fonts(self._key.get_fontproperties(), letters)
        self._key.set_fontproperties(font)
        self.rows = min(len(labels), MAX_LABEL_ROWS)
        width = self._estimate_final_width_pt()
        if not self._try_full_or_short_texts(width):
            key_lines = _wrap_key(self._choose_key_texts(width, MAX_KEY_ROWS), width)
            self.rows = max(self.rows, 1 + len(key_lines))

    def draw(self, renderer: RendererBase) -> None:  # noqa: ARG002 (Matplotlib's signature)
        """Place the labels, or else their numbers and the key."""
        width = self._width_pt()
        self._key.set_text("")
        if not self._try_full_or_short_texts(width):
            texts = self._choose_key_texts(width, self.rows - 1)
            self._place_numbers(texts, width)
            self._key.set_text("\n".join(_wrap_key(texts, width)))

    def _width_pt(self) -> float:
        """Return the width of the Axes, as if the letters had the size `SIZE_PT`."""
        return charts.width_pt(self._ax) / self._font_scale

    def _estimate_final_width_pt(self) -> float:
        """Return how narrow the layout may make the plot, to make room for the lanes' names."""
        width = self._width_pt()
        right_edge = width * self._ax.bbox.x1 / self._ax.bbox.width
        name_widths = (
            text_width(name.get_text(), float(name.get_fontsize()) / self._font_scale)
            for name in self._ax.get_yticklabels()
        )
        return float(min(0.85 * width, right_edge - max(name_widths, default=0) - _MARGIN_PT))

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
        """Put a label to the right of its line, or to the left if it would leave the plot. Return
        its left and right ends in points, including the gap after it.
        """
        x = width * self._locate_label(label)
        label_width = text_width(label.get_text(), SIZE_PT)
        is_flipped = x + label_width > width
        label.set_horizontalalignment("right" if is_flipped else "left")
        if is_flipped:
            return x - label_width, x + _LABEL_GAP_PT
        return x, x + label_width + _LABEL_GAP_PT

    def _try_full_or_short_texts(self, width: float) -> bool:
        full_texts, short_texts, _ = self._wordings
        return self._try_texts(full_texts, width) or self._try_texts(short_texts, width)

    def _try_texts(self, texts: Sequence[str], width: float) -> bool:
        """Give the labels these texts, place them from left to right, and return whether all fit.
        After a failure, the labels are only partly placed.
        """
        row_ends = [-float(OVERHANG_PT)] * self.rows
        for label, text in self._show_labels_in_range(texts):
            label.set_text(text)
            left, right = self._align_label(label, width)
            row = next((row for row, x in enumerate(row_ends) if x <= left), None)
            if row is None:
                return False
            row_ends[row] = right
            label.xyann = (0, _PAD_PT + ROW_PT * self._font_scale * row)
        return True

    def _place_numbers(self, texts: Sequence[str], width: float) -> None:
        """Give equal texts one number, and lines that are too close one label."""
        number_of = _number_texts(texts)
        # The labels that stay visible, from left to right, each with the numbers that it shows.
        groups: list[tuple[Annotation, set[int]]] = []
        for label, text in self._show_labels_in_range(texts):
            label.set(text=str(number_of[text]), position=(0, _PAD_PT))
            groups.append((label, {number_of[text]}))
            # A merged label is wider, so it may flip and overlap its own left neighbor in turn.
            while len(groups) > 1:
                (left_label, left_numbers), (right_label, right_numbers) = groups[-2:]
                _, left_end = self._align_label(left_label, width)
                right_start, _ = self._align_label(right_label, width)
                if left_end <= right_start:
                    break
                groups.pop()
                right_label.set_visible(False)
                left_numbers.update(right_numbers)
                left_label.set_text(_format_numbers(left_numbers))
        # The loop aligns labels in pairs, so it misses a label that is left alone.
        first_label, _ = groups[0]
        self._align_label(first_label, width)

    def _choose_key_texts(self, width: float, max_rows: int) -> list[str]:
        """Return the fullest texts whose key has room, or else the grouped ones."""
        fitting = (texts for texts in self._wordings if len(_wrap_key(texts, width)) <= max_rows)
        return next(fitting, self._wordings.grouped)


def _format_numbers(numbers: set[int]) -> str:
    """Return "2–5" for three or more consecutive numbers, and otherwise a list such as "2,5"."""
    is_range = len(numbers) > 2 and len(numbers) == max(numbers) - min(numbers) + 1
    listing = ",".join(map(str, sorted(numbers)))
    return f"{min(numbers)}–{max(numbers)}" if is_range else fit(listing, _MAX_NUMBER_LIST_PT)


def _number_texts(texts: Sequence[str]) -> dict[str, int]:
    """Number the distinct, non-empty texts from 1, in order of appearance."""
    return {text: number for number, text in enumerate(dict.fromkeys(filter(None, texts)), 1)}


def _wrap_key(texts: Sequence[str], width: float) -> list[str]:
    """Return the lines of the key, each with as many entries as fit."""
    lines: list[str] = []
    for text, number in _number_texts(texts).items():
        entry = f"{number}: {text}"
        if lines and text_width(f"{lines[-1]}    {entry}", SIZE_PT) <= width:
            lines[-1] += f"    {entry}"
        else:
            lines += wrap(entry, width, SIZE_PT)
    return lines
