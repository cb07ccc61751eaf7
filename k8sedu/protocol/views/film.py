"""The animation of a run of any protocol, for a page, a phone and a slide.

Each node has a card with its variables, above a sequence diagram with one row for each step. A lab
also has a tray below the diagram, with the messages in flight. A family is the nodes of one class.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Literal

from k8sedu.errors import K8sEduError
from k8sedu.language import Words, as_bilingual, plural, say
from k8sedu.protocol.faults import FAULTS
from k8sedu.protocol.notation import cut
from k8sedu.protocol.views.captions import append_advice, caption, headline, rule_of
from k8sedu.protocol.views.cards import Accents, card_shape, name_shapes
from k8sedu.protocol.views.diagram import MIN_ROW_HEIGHT, Diagram, list_undelivered
from k8sedu.protocol.views.layout import Family, families_of, layout_of
from k8sedu.protocol.views.points import find_points, is_milestone
from k8sedu.protocol.views.story import Row, apply_formats, clock_us, rows_of
from k8sedu.protocol.views.tray import tray_height, tray_shapes
from k8sedu.protocol.views.variables import (
    CALLS,
    answer_in,
    culprit,
    list_changed_variables,
    new_state,
    violation_of,
)
from k8sedu.stage.animation.document import Document, Frame, Jump, LazyFrames, Legend, Mark
from k8sedu.stage.animation.lecture import lecture
from k8sedu.stage.animation.story import choose_steps
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Shape
from k8sedu.stage.signatures import animation
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes

MAX_HEIGHTS = {"page": 540.0, "phone": 570.0, "slide": SLIDE.height}
"""A picture grows to this height before its rows scroll."""
MIN_ROWS = 6
LAB_ROWS = 9
MAX_TITLE_RULE_LENGTH = 48
"""The maximum length of a rule in the title."""
MARKS = {
    **{step: kind.icon for step, kind in FAULTS.index_by_step().items() if kind.icon},
    "crash": "bolt",
    "crash_restart": "bolt",
    "calm": "heal",
    "violation": "alert",
}
LEGEND = (
    Legend(Words("this step, and what it changed", "当前这一步及其改变的变量"), role="orange"),
    Legend(Words("a delivered message", "已送达的消息"), icon="arrow", role="blue"),
    Legend(Words("a message in flight (dashed)", "在途消息（虚线）"), icon="arrow"),
    Legend(Words("a lost message", "丢失的消息"), icon="cross", role="bad"),
    Legend(Words("a timer fires", "计时器到期"), icon="clock"),
    Legend(Words("a node crashes", "节点崩溃"), icon="bolt", role="bad"),
    Legend(Words("a log entry with its term", "日志条目及其任期"), letter="1", role="term-1"),
)


class FilmError(K8sEduError, ValueError):
    """Raised for a run, or a part of a run, that cannot be animated."""


@animation
@takes("advice", "variables", "every_step")
def film(
    trace: Trace,
    *,
    title: str | Words | None = None,
    advice: str | Words = "",
    variables: Sequence[str] | None = None,
    every_step: bool = False,
    start_ms: float = 0,
    end_ms: float | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
) -> Document:
    """Return the animation of a run: each node's variables above a sequence diagram.

    Args:
        trace: a run of a protocol.
        title: a title of your own.
        advice: a text that follows the violation in the last caption.
        variables: the variables to show; by default, those that matter in this run.
        every_step: whether to show all steps of a long run, including repeated ones.
        start_ms: the beginning of the part of a timed run to show.
        end_ms: its end.
        language: the initial language.
        theme: the initial colors.

    Raises:
        FilmError: the run is not that of a protocol, or lacks the variables or the times.
    """
    variable_names = [variables] if isinstance(variables, str) else variables
    _check_arguments(trace, variable_names)
    trace = apply_formats(trace)
    steps = trace.between(round(start_ms * 1000), _end_us(trace, end_ms) + 1)
    if not steps:
        raise FilmError(f"the run has no steps between {start_ms} and {end_ms or 'its last'} ms.")
    rows = rows_of(trace, steps, every_step=every_step, keeps=is_milestone)
    builder = FilmBuilder(
        trace, rows, families_of(trace, rows, variable_names), title or _choose_title(trace)
    )
    if any(as_bilingual(advice)) and rows[-1].step.kind == "violation":
        builder.captions[-1] = append_advice(builder.captions[-1], advice)
    page_frames = tuple(builder.frames(PAGE))
    phone_frames = LazyFrames(len(rows), lambda: builder.frames(PHONE))
    slides = None if trace.parameters.is_lab else builder.build_slides()
    return Document(
        title=builder.title,
        frames=page_frames,
        phone=phone_frames,
        lecture=slides,
        marks=tuple(builder.marks()),
        jumps=tuple(builder.jumps()),
        legend=LEGEND,
        source=trace.parameters.source,
        pace="step",
        spotlight=False,
        language=language,
        theme=theme,
    )


class FilmBuilder:
    """The rows of a run with their captions, from which each form of the film is drawn."""

    def __init__(
        self, trace: Trace, rows: list[Row], families: list[Family], title: str | Words
    ) -> None:
        self.trace = trace
        self.rows = rows
        self.families = families
        self.title = title
        self.captions = [caption(trace, row) for row in rows]
        points = () if trace.parameters.is_lab else find_points(trace, rows, families[0].labels)
        self.story = {point.place: point.full_caption for point in choose_steps([*points])}
        """The number of each row that gets a slide → its caption there."""
        # Without a clock, the number of a row is its place on the scrubber.
        is_timed = trace.parameters.is_timed
        self.times = [row.step.time_us if is_timed else index for index, row in enumerate(rows)]

    def frames(self, form: Form, numbers: Sequence[int] | None = None) -> Iterator[Frame]:
        """Yield the frames of these rows, or of all rows, in one form."""
        diagram, form = self._build_diagram(form)
        if numbers is None:
            numbers = range(len(self.rows))
        for number in numbers:
            step = self.rows[number].step
            # The player pauses at the first frame of each kind, so each message is its own kind.
            name = step.detail.get("message_kind") or step.detail.get("timer")
            kind = f"{step.kind} {name}" if name and not self.trace.parameters.is_lab else step.kind
            scene = self._draw_scene(number, diagram, form)
            yield Frame(
                time_us=self.times[number],
                kind=kind,
                actor=step.actor,
                scene=scene,
                reached=step.index + 1,
                is_key=number in self.story,
            )

    def build_slides(self) -> Document:
        """Return the film for a slide."""
        return lecture(self.title, list(self.frames(SLIDE, list(self.story))))

    def marks(self) -> Iterator[Mark]:
        """Yield the marks of the faults and of the violation."""
        for time_us, row in zip(self.times, self.rows, strict=True):
            if row.step.kind in MARKS:
                label = headline(row)
                yield Mark(time_us, MARKS[row.step.kind], Words(*(cut(text, 32) for text in label)))

    def jumps(self) -> Iterator[Jump]:
        """Yield the button that goes to the next step at which a node enters a new state."""
        steps = tuple(index for index, row in enumerate(self.rows) if new_state(row))
        if steps:
            yield Jump(Words("next state change", "下一次状态变化"), steps, Words("state", "状态"))

    def _build_diagram(self, form: Form) -> tuple[Diagram, Form]:
        """Return the diagram of one form, and the form with the height that the film needs."""
        layout = layout_of(self.trace, self.rows, self.families, form)
        tray_px = 0.0
        # Besides its rows, a diagram needs a margin of 4 px and 0.3 rows (see `Diagram.pitch`).
        fitting_rows = int((MAX_HEIGHTS[form.name] - layout.bottom - 4) / MIN_ROW_HEIGHT - 0.3)
        row_count = max(fitting_rows, MIN_ROWS)
        if self.trace.parameters.is_lab:
            tray_px = tray_height([row.step.expect_frame() for row in self.rows], form.width)
            row_count = max(min(row_count - int(tray_px / MIN_ROW_HEIGHT), LAB_ROWS), MIN_ROWS)
        else:
            extra_lines = sum(map(len, list_undelivered(self.trace, self.rows, layout, row_count)))
            row_count = min(row_count, max(len(self.rows) + extra_lines, MIN_ROWS))
        bottom = layout.bottom + 4 + (row_count + 0.3) * MIN_ROW_HEIGHT
        if not tray_px:
            # Use spare height: fill a slide, and elsewhere make the rows up to 1.5 times as high.
            stretched_bottom = layout.bottom + 4 + (row_count + 0.3) * 1.5 * MIN_ROW_HEIGHT
            bottom = max(
                bottom, SLIDE.height if form is SLIDE else min(stretched_bottom, PAGE.height)
            )
        diagram = Diagram(self.trace, self.rows, layout, count=row_count, bottom=bottom)
        return diagram, form._replace(height=round(bottom + tray_px))

    def _draw_scene(self, number: int, diagram: Diagram, form: Form) -> Scene:
        row = self.rows[number]
        shapes = [*self._draw_cards(number, diagram), *diagram.shapes(number)]
        if self.trace.parameters.is_lab:
            shapes += tray_shapes(row.step.expect_frame(), form.width, diagram.bottom)
        text = self.captions[number]
        if form.name == "slide":
            text = self.story.get(number, text)
        time_us = clock_us(self.trace, row.step)
        subtitle = "" if time_us is None else f"{time_us / 1000:,.0f} ms"
        return form.scene(shapes, caption=text, title=self.title, subtitle=subtitle)

    def _draw_cards(self, number: int, diagram: Diagram) -> Iterator[Shape]:
        nodes = self.rows[number].step.expect_frame().nodes
        for name, card in diagram.layout.cards.items():
            yield from name_shapes(card)
            yield card_shape(name, nodes[name], card, self._choose_accents(number, name))

    def _choose_accents(self, number: int, name: str) -> Accents:
        """Return what to highlight on a node's card: its changes, and its part in a violation."""
        step = self.rows[number].step
        # At a violation, highlight the row that caused it. Without such a row, this is -1.
        culprit_row = culprit(self.rows, number)
        row = self.rows[number if culprit_row < 0 else culprit_row]
        is_acting = name == row.step.actor and not row.skipped
        changed_variables = tuple(list_changed_variables(row, name)) if is_acting else ()
        # Nodes and variables are also blamed if the violation's English explanation names them.
        mentioned = re.findall(r"[\w-]+", step.detail.detail[0]) if step.kind == "violation" else []
        is_culprit = is_acting and culprit_row >= 0
        if name not in mentioned and not is_culprit:
            return Accents("orange" if is_acting else None, changed_variables)
        # A plain word, such as "term", may just be a part of the sentence.
        blamed = tuple(word for word in mentioned if "_" in word or word in changed_variables)
        calls = step.expect_frame().nodes[name].calls
        # Negative indexes, as `Accents.call` needs them.
        answered = [index - len(calls) for index, call in enumerate(calls) if "answer" in call]
        if is_culprit and answer_in(row):
            return Accents("bad", changed_variables, (*blamed, CALLS), answered[-1])
        is_waiting = step.detail.kind == "progress" and len(answered) < len(calls)
        return Accents("bad", changed_variables, (*blamed, CALLS) if is_waiting else blamed)


def _check_arguments(trace: object, variables: Sequence[str] | None) -> None:
    if not isinstance(trace, Trace) or trace.system != "protocol":
        description = (
            f"a run of {trace.system}" if isinstance(trace, Trace) else type(trace).__name__
        )
        raise FilmError(f"got {description}, expected a counterexample or a run of a protocol.")
    nodes = trace[-1].expect_frame().nodes.values()
    available = dict.fromkeys(variable for node in nodes for variable in node.texts)
    for variable in variables or ():
        if variable not in available:
            raise FilmError(
                f"no node has the variable {variable!r}, expected {', '.join(available)}."
            )


def _end_us(trace: Trace, end_ms: float | None) -> int:
    return trace.duration_us if end_ms is None else round(end_ms * 1000)


def _choose_title(trace: Trace) -> Words:
    if any(trace.parameters.title):
        return Words(*trace.parameters.title)
    if trace.parameters.is_lab:
        return Words("Protocol lab", "协议实验")
    violation = violation_of(trace)
    if violation is None:
        count = len(trace.parameters.names)
        return Words(f"A run of {plural(count, 'node')}", f"{count} 个节点的一次运行")
    if violation.detail.kind not in ("invariant", "progress"):
        return Words("A run in which the code fails", "一次代码出错的运行")
    if len(rule_of(violation).en) <= MAX_TITLE_RULE_LENGTH:
        return say("Violated: “{rule}”", "违反：“{rule}”", rule=rule_of(violation))
    if violation.detail.kind == "invariant":
        return Words("A run that violates an invariant", "一次违反不变式的运行")
    return Words("A run that makes no progress", "一次没有进展的运行")
