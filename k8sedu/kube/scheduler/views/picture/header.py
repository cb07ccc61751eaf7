"""The parts around the nodes: the clock, the queue, the Pods' rules, and the plugins so far.

The *strip* is the top line, with the clock and the queue. Below it, the *banner* ("pill" in shape
IDs) shows each `Demand`: a Pod's request and rules. A `Rule` is something else: a plugin or a
criterion of preemption, in the bottom line.
"""

from collections.abc import Iterator
from functools import lru_cache

from k8sedu.kube.scheduler.views.picture import chips
from k8sedu.kube.scheduler.views.picture.layout import MARGIN, PADDING
from k8sedu.kube.scheduler.views.picture.texts import break_lines, join_clauses
from k8sedu.language import Words, as_bilingual, join_with_commas
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_right, muted_text
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.shapes import Group, Rect, Shape
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.workload.views.decision.amounts import choose_fitting_text
from k8sedu.workload.views.decision.board import Board, Demand, Rule, Section
from k8sedu.workload.views.decision.scene import clock

STRIP = 22.0
"""The height of the line with the clock and the queue. A phone has one line for each."""
PITCH = 21.0
"""The height of a line in the banner, which is the box with the rules."""
BANNER_PADDING = 3
BANNER_RADIUS = 7
MAX_DEMAND_LINES = 6
HIGHLIGHT_PADDING = 5
HIGHLIGHT_HEIGHT = 18
"""The height of the box behind the plugin that is running."""
SPACE = 14.0
"""The gap between two texts in one line."""
QUEUE_WIDTH = 200.0
WIDEST_NAME = 0.35
"""The share of the box with the rules that a whole name may take."""
PRIORITY_KEY = Words("Pod · priority", "Pod · 优先级")


def banner_top(form: Form) -> float:
    """Return where the rules begin."""
    return STRIP * (2 if form.name == "phone" else 1) + 1


def banner_height(lines: int) -> float:
    """Return the height of the box with the rules."""
    return PITCH * lines + 2 * BANNER_PADDING


def count_banner_lines(demands: tuple[Demand, ...], form: Form, labels: Labels) -> int:
    """Return how many lines these rules need."""
    layouts = (_wrap_demand(demand, form, labels, MAX_DEMAND_LINES) for demand in demands)
    return sum(len(lines) for _, lines in layouts)


def _wrap_demand(
    demand: Demand, form: Form, labels: Labels, max_lines: int
) -> tuple[chips.Chip, tuple[Words, ...]]:
    """Return the chip of a Pod, and the lines of its rules."""
    chip = chips.Chip((demand.task,), demand.task.name)
    if chip.width > form.width * WIDEST_NAME:
        chip = chip._replace(text=labels[demand.task.name])
    room = form.width - 2 * MARGIN - 3 * PADDING - chip.width
    # The first clause is the request, which the nodes repeat if it matters.
    shorter_text = join_clauses(demand.clauses[1:] or demand.clauses)
    return chip, break_lines(join_clauses(demand.clauses), room, max_lines, shorter_text)


@lru_cache(maxsize=256)
def draw_banner(
    demands: tuple[Demand, ...], form: Form, labels: Labels, lines: int, about: str | Words
) -> Group:
    """Draw the Pod of this cycle with its rules, or else the rules of each owner."""
    is_acting = demands[0].task.state == "acting"
    parts: list[Shape] = [
        Rect(
            "pill/box",
            0,
            0,
            form.width - 2 * MARGIN,
            banner_height(lines),
            r=BANNER_RADIUS,
            fill="wash:orange" if is_acting else "card",
            stroke="orange" if is_acting else "line",
            width=1,
        )
    ]
    line = 0
    for number, demand in enumerate(demands):
        if line == lines:
            break
        chip, texts = _wrap_demand(demand, form, labels, lines - line)
        y = banner_height(1) / 2 + PITCH * line
        parts.append(chips.draw_chip(f"pill/pod/{number}", chip, PADDING, y))
        full_text = join_clauses(demand.clauses)
        for text in texts:
            x = 2 * PADDING + chip.width
            parts.append(body_text(f"pill/rules/{line}", x, y, text, label=full_text))
            line += 1
            y += PITCH
    return Group("pill", MARGIN, banner_top(form), tuple(parts), label=about or None)


def draw_departure(name: str, form: Form) -> Group:
    """Mark the place at the top from which the player moves the Pod to its node."""
    mark = Rect("pill/start", -4, 0, 1, 1, fill="wash:orange")
    y = banner_top(form) + banner_height(1) / 2
    return Group(f"moving/{name}", MARGIN + PADDING, y, (mark,), layer=1)


def shows_outcome(board: Board) -> bool:
    """Return whether the outcome is drawn. In a run, a failure or the queue needs its room."""
    has_room = board.clock_us is None or not board.queue
    return bool(board.outcome) and has_room and not board.status


def draw_strip(
    board: Board, form: Form, labels: Labels, *, has_queue: bool = True
) -> Iterator[Shape]:
    """Draw the clock, a failure or the outcome, and the key; and on the right, the queue."""
    x = MARGIN
    y = STRIP / 2
    is_phone = form.name == "phone"
    if board.clock_us is not None:
        time = clock(board.clock_us)
        yield bold_text("clock", x, y, time)
        x += widest(time, weight=600) + SPACE
    if form.name == "slide" and board.stage:
        # Elsewhere, the scrubber names the stage.
        stage = board.terms.headings[board.stage]
        yield bold_text(f"stage/{board.stage}", x, y, stage, fill="text:orange")
        x += widest(stage, weight=600) + SPACE
    if any(pod.tag and isinstance(pod.tag, str) for row in board.rows for pod in row.tasks):
        yield muted_text("color", x, y, PRIORITY_KEY)
        x += widest(PRIORITY_KEY) + SPACE
    note = board.outcome if shows_outcome(board) else board.status
    if note:
        room = form.width - x - (0 if is_phone else QUEUE_WIDTH)
        text = choose_fitting_text([note, labels.rewrite(as_bilingual(note))], room)
        fill = "text:vermillion" if board.is_failing or board.is_harmful else "muted"
        yield body_text("status" if board.status else "outcome", x, y, text, fill=fill, label=note)
        x += widest(text) + SPACE
    if is_phone:
        x = MARGIN
        y += STRIP
    if has_queue:
        yield from _draw_queue(board.queue, x, form.width - MARGIN, y, labels)


@lru_cache(maxsize=256)
def _draw_queue(
    queue: tuple[Section, ...], left: float, right: float, y: float, labels: Labels
) -> tuple[Shape, ...]:
    if not queue:
        return (
            muted_right("queue/empty", right, y, Words("no Pod is pending", "没有 Pod 在等待")),
        )
    first_title = queue[0].title
    titles = [Words(f"pending, {first_title.en}:", f"等待中，{first_title.zh}：")]
    titles += [Words(f"{section.title.en}:", f"{section.title.zh}：") for section in queue[1:]]
    groups = [section.tasks for section in queue]
    chips_width = sum(
        chip.width + chips.GAP for group in groups for chip in chips.group_pods(group, NO_LABELS)
    )
    if chips_width + sum(widest(title) + SPACE for title in titles) > right - left:
        # Which Pods are waiting matters more than which part of the queue they are in.
        titles = [Words("pending:", "等待中：")]
        groups = [tuple(pod for group in groups for pod in group)]
    shapes: list[Shape] = []
    # The queue is aligned to the right, so its parts are drawn from the last to the first.
    for number, title in reversed(list(enumerate(titles))):
        placements = chips.fit_pods(
            groups[number], labels, right - left - widest(title) - chips.GAP, 1
        )
        right -= placements[-1].x + placements[-1].chip.width
        shapes.append(muted_right(f"queue/{number}", right - chips.GAP, y, title))
        for chip, x, _ in placements:
            shapes.append(chips.draw_chip(f"queue/pod/{chip.pods[0].name}", chip, right + x, y))
        right -= widest(title) + SPACE
    return tuple(shapes)


def draw_rules(rules: tuple[Rule, ...], form: Form) -> Iterator[Shape]:
    """Draw the plugins or criteria of the current stage in a line at the bottom."""
    texts = {number: format_rule(rule) for number, rule in select_rules(rules).items()}
    while len(texts) > 1 and sum(widest(text) + SPACE for text in texts.values()) > form.width:
        del texts[list(texts)[1]]  # drop the earliest rule after the heading
    x = MARGIN
    y = form.height - STRIP / 2
    for number, text in texts.items():
        state = rules[number].state
        if state == "acting":
            width = widest(text) + 2 * HIGHLIGHT_PADDING
            box = x - HIGHLIGHT_PADDING, y - HIGHLIGHT_HEIGHT / 2, width, HIGHLIGHT_HEIGHT
            yield Rect(f"rule/{number}/box", *box, r=5, fill="tint:orange")
        draw_text = muted_text if state in {"heading", "ahead"} else body_text
        yield draw_text(f"rule/{number}/text", x, y, text)
        x += widest(text) + SPACE


def select_rules(rules: tuple[Rule, ...]) -> dict[int, Rule]:
    """Return the last heading and the rules below it, by their numbers."""
    first = max(number for number, rule in enumerate(rules) if rule.state == "heading")
    return dict(enumerate(rules[first:], start=first))


def format_rule(rule: Rule) -> Words:
    """Return a plugin or a criterion with its number, or a heading."""
    if rule.state != "heading":
        return join_with_commas(filter(None, (rule.text, rule.aside)), as_bilingual(" "))
    text = join_with_commas(filter(None, (rule.text, rule.aside)))
    return Words(f"{text.en}:", f"{text.zh}：")
