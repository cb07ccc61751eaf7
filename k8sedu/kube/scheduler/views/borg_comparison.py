"""Borg and kube-scheduler side by side: one task of one workload, stage by stage.

Each half is drawn as in that scheduler's own picture, with one machine on each line. The schedulers
have placed the earlier tasks in their own ways, so the column between the halves says whether a
machine runs the same jobs in both.

Left out: the queues, the clocks and Borg's replicas, which `play` shows for each run.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, NamedTuple

from k8sedu.kube.scheduler.views.borg_pair import Pair, pair_of
from k8sedu.kube.scheduler.views.borg_pair_words import borg_rules, kube_rules, sentences
from k8sedu.kube.scheduler.views.node_list import draw_nodes, plan_node
from k8sedu.language import Words, as_bilingual, join_with_and, join_with_commas
from k8sedu.stage.animation.document import Document, Frame, LazyFrames
from k8sedu.stage.animation.lecture import lecture
from k8sedu.stage.layout.labels import Labels, fit_sentence, label_names
from k8sedu.stage.layout.sentence_room import fit_caption, fit_headline
from k8sedu.stage.layout.signs import draw_step_number, pill, pill_width, thread
from k8sedu.stage.layout.text_styles import body_text, muted_text
from k8sedu.stage.scenes.descriptions import Fact, StateRow
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE, Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Group, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit
from k8sedu.stage.widgets.player import player_of
from k8sedu.trace import Trace
from k8sedu.workload.views.decision.board import OUTCOME, Board, Hidden, Task, limit_names
from k8sedu.workload.views.decision.description import (
    count_hidden,
    describe_decision,
    describe_machines,
)
from k8sedu.workload.views.decision.film import LEGEND
from k8sedu.workload.views.decision.layout import Area, Layout, layout_in
from k8sedu.workload.views.decision.names import (
    MIN_LABEL_WIDTH,
    label_boards,
)
from k8sedu.workload.views.decision.scene import draw_machines, settle_rows

STAGES = (
    Words("start", "起点"),
    Words("1 check", "1 检查"),
    Words("2 choose", "2 选择"),
    Words("3 outcome", "3 结果"),
)
_STAGE_KINDS = ("start", "check", "choose", "outcome")
CARD_TOP = 36.0
NODE_GAP = 3.0
SLIDE_LINE = 420.0
"""The room in one line of a slide's caption, measured in letters of 13 px."""
_MARGIN = 1
_CARD_GAP = 8
"""The gap between the two cards on a phone, where one is below the other."""
_PADDING = 10
_SCORES_WIDTH = 76
_SCORES_GAP = 14
_FOOTER_HEIGHT = 30
_TEXT_INSET = 16
"""The distance of a card's first and last lines from its edges."""
_NOTE_OFFSET = 10
"""The distance of a heading above the rows, or of a note below them."""
_RULE_X = 20
_REQUEST_Y = 14
_REQUEST_MARGINS = 26
_MAX_REQUEST_WIDTH = 560
_MIN_CONNECTOR_LENGTH = 24


class Card(NamedTuple):
    """The dimensions of one scheduler's half; `rules` has the y of its first two rules."""

    width: float
    height: float
    rules: tuple[float, float]
    rows_top: float
    most: int
    """The maximum number of machines."""

    @property
    def area(self) -> Area:
        """The part that the machines fill."""
        right = self.width - _PADDING
        bars = self.width - _SCORES_WIDTH
        return Area(
            left=_PADDING,
            right=right,
            top=self.rows_top,
            bottom=self.height - _FOOTER_HEIGHT,
            bars=bars,
            narrow=bars,
            scores=bars + _SCORES_GAP,
            most=self.most,
        )


CARDS = {
    "page": Card(width=349, height=407, rules=(40, 63), rows_top=98, most=5),
    "slide": Card(width=322, height=265, rules=(38, 60), rows_top=93, most=2),
    "phone": Card(width=364, height=310, rules=(38, 60), rows_top=93, most=3),
}


def beside_borg_film(
    borg_run: Trace, kube_run: Trace, *, task: str | None = None, **more: Any
) -> Document:
    """Show how Borg and kube-scheduler decide about the same task, side by side.

    Args:
        borg_run: a run of `borg.simulate`.
        kube_run: a run of `kube.scheduler.simulate` with the same workload.
        task: such as "web/0". By default, the first task that preempts in Borg, or else the first
            task of the last job that both have considered.
        more: arguments for the document, such as `language` and `theme`.

    Raises:
        ScheduleError: the runs are of other systems or workloads, or one never considers the task.
    """
    pair = pair_of(borg_run, kube_run, task)
    labels = label_boards((*pair.borg.boards, *pair.kube.boards))
    owners = {pod.owner for row in pair.kube.boards[-1].rows for pod in row.tasks}
    labels = Labels(label_names(owners, MIN_LABEL_WIDTH) | labels)
    name = pair.task
    title = Words(f"{name} in Borg and in Kubernetes", f"Borg 与 Kubernetes 中的 {name}")
    draw = partial(_draw_frames, pair, labels)
    settings = {
        "title": title,
        "legend": LEGEND,
        "lecture": lecture(title, list(draw(SLIDE))),
        **more,
    }
    phone = LazyFrames(len(STAGES), partial(draw, PHONE))
    return Document(frames=tuple(draw(PAGE)), phone=phone, pace="step", spotlight=False, **settings)


beside_borg = player_of(beside_borg_film, "beside_borg")


def _draw_frames(pair: Pair, labels: Labels, form: Form) -> Iterator[Frame]:
    if form.name == "phone":
        form = form._replace(height=CARD_TOP + 2 * CARDS["phone"].height + _CARD_GAP + _MARGIN)
    for stage, (title, caption) in enumerate(sentences(pair)):
        fields: dict[str, Any] = {
            "title": fit_headline(title, frozenset(labels)),
            "caption": fit_caption(caption, frozenset(labels), form),
            "stages": STAGES,
            "stage": stage,
        }
        if form.name == "slide":
            line = fit_sentence(title, labels, SLIDE_LINE)
            fields = {"caption": Words(f"**{line.en}**", f"**{line.zh}**")}
        scene = replace(_draw_stage(pair, stage, form, labels), **fields)
        yield Frame(stage * 1_000_000, _STAGE_KINDS[stage], pair.task, scene, is_key=True)


def _draw_stage(pair: Pair, stage: int, form: Form, labels: Labels) -> Scene:
    card = CARDS[form.name]
    names = limit_names(pair.machines, pair.first, card.most)
    borg = _keep_machines(pair.borg.boards[stage], names, pair)._replace(labels=labels)
    kube_boards = [_keep_machines(board, names, pair) for board in pair.kube.boards]
    layout = layout_in(card.area, borg, borg.rows, len(names))
    machines = draw_machines(borg, borg.rows, borg.hidden, layout)
    nodes = _draw_kubernetes(kube_boards, stage, layout)
    borg_corner = float(_MARGIN), CARD_TOP
    kube_corner = form.width - card.width - _MARGIN, CARD_TOP
    if form.name == "phone":
        kube_corner = _MARGIN, CARD_TOP + card.height + _CARD_GAP
    halves = (
        ("Borg", borg_corner, borg, machines, borg_rules(pair)[:stage]),
        (
            "kube-scheduler",
            kube_corner,
            _spell_priorities(kube_boards[stage]),
            nodes,
            kube_rules(pair)[:stage],
        ),
    )
    shapes = list(_draw_request(pair, form, labels))
    description = [StateRow(_describe_request(pair))]
    for system, corner, board, contents, rules in halves:
        shapes.append(Group(system, *corner, _draw_card(system, contents, rules, card, labels)))
        description += _describe_half(system, board, rules)
    if form.name != "phone":
        shapes += _draw_comparison_column(pair, names, layout, form.width / 2)
    differing = join_with_and(pair.unlike) if pair.unlike else Words("none", "无")
    subject = Words("Machines that start with different jobs", "起点上作业不同的机器")
    return form.scene(shapes, description=(*description, StateRow(subject, (Fact(differing),))))


def _draw_kubernetes(boards: Sequence[Board], stage: int, layout: Layout) -> Iterator[Shape]:
    """Draw each node on the line of its machine, with the same size in all stages."""
    area = layout.area
    states = [row for board in boards for row in board.rows]
    slots = plan_node(states, area.right - area.left, layout.pitch - NODE_GAP, layout.labels)
    board = boards[stage]._replace(labels=layout.labels)
    if any(pod.tag for row in board.rows for pod in row.tasks):
        yield muted_text(
            "color", area.left, area.top - _NOTE_OFFSET, Words("Pod · priority", "Pod · 优先级")
        )
    yield from draw_nodes(board, slots, area.left, area.top, layout.pitch)
    if board.hidden.machines:
        y = layout.top(len(board.rows)) + _NOTE_OFFSET
        yield muted_text("rest", area.left, y, count_hidden(board.hidden, board.terms.machine))


def _spell_priorities(board: Board) -> Board:
    """Write "priority 5" instead of "5" in each Pod's tag, since a description has no legend."""

    def spell(pod: Task) -> Task:
        return pod._replace(tag=pod.tag and Words(f"priority {pod.tag}", f"优先级 {pod.tag}"))

    rows = (row._replace(tasks=tuple(map(spell, row.tasks))) for row in board.rows)
    return board._replace(rows=tuple(rows))


def _describe_half(system: str, board: Board, rules: Sequence[Words]) -> Iterator[StateRow]:
    yield StateRow(system, tuple(map(Fact, rules)))
    machines = describe_machines(board, board.rows, board.hidden)
    decision = describe_decision(board._replace(task=None, outcome=""), board.rows)
    for row in (*machines, *decision):
        yield StateRow(join_with_commas((system, row.subject)), row.facts)


def _keep_machines(board: Board, names: Sequence[str], pair: Pair) -> Board:
    """Return a board with these machines. A line has no room for labels."""
    rows = [row._replace(notes=()) for row in board.rows if row.name in names]
    hidden = Hidden(len(pair.machines) - len(rows))
    return board._replace(rows=tuple(settle_rows(board, rows)), hidden=hidden, key=board.key[:1])


def _describe_request(pair: Pair) -> Words:
    board = pair.borg.boards[0]
    assert board.task is not None
    name = join_with_commas((pair.task, board.task.tag), as_bilingual(" · "))
    return join_with_commas((name, board.needs), Words(": ", "："))


def _draw_request(pair: Pair, form: Form, labels: Labels) -> Iterator[Shape]:
    """Yield the task, with a connector to each scheduler."""
    full_text = _describe_request(pair)
    max_width = min(form.width - _REQUEST_MARGINS, _MAX_REQUEST_WIDTH) / BOLD
    text = fit(fit_sentence(full_text, labels, max_width), max_width)
    middle = form.width / 2
    yield pill("pill", (middle, _REQUEST_Y), text, label=full_text, layer=2)
    if form.name == "phone":
        return
    for system, direction in (("Borg", -1), ("kube-scheduler", 1)):
        x = middle + direction * max(pill_width(text) / 2 + _MIN_CONNECTOR_LENGTH, form.width / 4)
        points = [(middle, _REQUEST_Y), (x, _REQUEST_Y), (x, CARD_TOP + 2)]
        yield thread(f"thread/{system}", points, layer=1)


def _draw_comparison_column(
    pair: Pair, names: Sequence[str], layout: Layout, x: float
) -> Iterator[Shape]:
    """Yield the column between the halves: does a machine run the same jobs in both?"""
    heading_y = CARD_TOP + layout.area.top - _NOTE_OFFSET
    yield Label("jobs", x, heading_y, Words("jobs", "作业"), fill="muted")
    for number, name in enumerate(names):
        y = CARD_TOP + layout.top(number) + layout.bar_y + layout.bar_h / 2
        if name in pair.unlike:
            yield Label(f"jobs/{name}", x, y, Words("differ", "不同"), weight=700)
        else:
            yield Label(f"jobs/{name}", x, y, Words("same", "相同"), fill="muted")


def _draw_card(
    system: str, contents: Iterable[Shape], rules: Sequence[Words], card: Card, labels: Labels
) -> tuple[Shape, ...]:
    """Draw one scheduler, with the rules of the stages so far."""
    parts: list[Shape] = [
        Rect("box", 0, 0, card.width, card.height, r=10, stroke="line", width=1),
        body_text("name", _PADDING, _TEXT_INSET, system, size=16, weight=700),
        *contents,
    ]
    rule_ys = (*card.rules, card.height - _TEXT_INSET)
    for number, (y, rule) in enumerate(zip(rule_ys, rules, strict=False), start=1):
        weight = 600 if number == OUTCOME else 400
        max_width = (card.width - 2 * _RULE_X) / (BOLD if number == OUTCOME else 1)
        text = fit(fit_sentence(rule, labels, max_width), max_width)
        parts.append(draw_step_number(f"stage/{number}", (_RULE_X, y), number, text, weight=weight))
    return tuple(_prefix_ids(part, system) for part in parts)


def _prefix_ids(shape: Shape, prefix: str) -> Shape:
    if isinstance(shape, Group):
        shape = replace(shape, shapes=tuple(_prefix_ids(part, prefix) for part in shape.shapes))
    return replace(shape, id=f"{prefix}/{shape.id}")
