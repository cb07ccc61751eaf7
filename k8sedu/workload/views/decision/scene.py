"""Draw a board: four numbered stages, and an orange thread that takes one task through them.

The rows show the present, so the chosen machine changes in its own row. A page and a phone repeat
it at the end of the thread, from where its victims return to the queue. At the end of a run, its
history is drawn there instead.

The *thread* is a thick arrow, and the *pill* is the round box on it with the task's request. The
*landing* is the chosen machine after the decision. A *cell* is Borg's word for a cluster.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import lru_cache

from k8sedu.language import Words, as_bilingual, join_with_commas
from k8sedu.stage.layout.labels import Labels, fit_sentence
from k8sedu.stage.layout.sentence_room import fit_caption, fit_headline
from k8sedu.stage.layout.signs import draw_step_number, pill, pill_width, thread
from k8sedu.stage.layout.text_styles import (
    body_right,
    body_text,
    bold_right,
    bold_text,
    muted_text,
)
from k8sedu.stage.scenes.forms import PAGE, Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Circle, Group, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, widest
from k8sedu.workload.views.decision import history, queue, rows
from k8sedu.workload.views.decision.amounts import (
    amount,
    choose_fitting_text,
    name_of,
    wrap_both_languages,
)
from k8sedu.workload.views.decision.board import (
    FILTER,
    OUTCOME,
    QUEUE,
    SCORE,
    Amounts,
    Board,
    Hidden,
    Replica,
    Row,
)
from k8sedu.workload.views.decision.description import (
    count_hidden,
    describe_board,
    describe_history,
)
from k8sedu.workload.views.decision.key import draw_key
from k8sedu.workload.views.decision.layout import (
    AREAS,
    GAP,
    PHONE_HEIGHT,
    Area,
    Layout,
    choose_visible_rows,
    layout_of,
    measure_rows,
)
from k8sedu.workload.views.decision.names import label_boards

COLUMN_TITLE_RISE = 10
REPLICA_PITCH = 31
OUTCOME_TO_LANDING = 28
"""The distance from the last heading to the middle of the chosen machine below it."""

PAGE_HEADING_X = 203
PAGE_HEADING_Y = 14
PAGE_PILL_Y = 44
PAGE_OUTCOME_Y = 395
PAGE_LANDING_Y = PAGE_OUTCOME_Y + OUTCOME_TO_LANDING
PAGE_ENTRY_RIGHT = 156
PAGE_THREAD_X = 178
PAGE_RETURN_X = 172
"""Where a victim's thread runs up to the queue, beside the thread of the task."""
_PAGE_QUEUE_HEADING_X = 11
_PAGE_SCORE_HEADING_X = 626
_PAGE_QUEUE_BOTTOM = 440
_PAGE_QUEUE_BOTTOM_WITH_FOOTER = 374
_PAGE_THREAD_START_X = 167.0
"""Where the thread begins if the queue does not show its task."""
_PAGE_THREAD_TURN_X = 748
_PAGE_RETURN_START_X = 188
_PAGE_PILL_LEFT = 190
_PAGE_PILL_RIGHT = 738
_PAGE_UNSCORED_WIDTH = 126
_PAGE_CLOCK_Y = 410
_PAGE_CLOCK_Y_WITH_REPLICAS = 386
_PAGE_CLOCK_TO_STATUS = 19
_PAGE_REPLICAS_X = 14
_PAGE_REPLICAS_Y = 429

PHONE_LEFT = 4
PHONE_RIGHT = 362
PHONE_HEADING_X = 14
PHONE_QUEUE_Y = 12
PHONE_FILTER_Y = 82
PHONE_PILL_Y = 112
PHONE_OUTCOME_Y = 490
PHONE_LANDING_Y = PHONE_OUTCOME_Y + OUTCOME_TO_LANDING
PHONE_FOOTER_Y = 558
_PHONE_SCORE_HEADING_RIGHT = 340
_PHONE_STRIP_Y = 42
_PHONE_THREAD_START_X = 6
_PHONE_PILL_RIGHT = 356
_PHONE_STATUS_WIDTH = 190
_PHONE_REPLICAS_X = 224

SLIDE_PILL_Y = 14
SLIDE_FOOTER_Y = 289
SLIDE_LEFT = 8
SLIDE_RIGHT = 688
SLIDE_STATUS_WIDTH = 172
_SLIDE_PILL_LEFT = 2
_SLIDE_PILL_RIGHT = 690
_SLIDE_PILL_RIGHT_WITH_CLOCK = 570
_SLIDE_FILTER_HEADING_Y = 42
_SLIDE_SCORE_HEADING_AT = 684, 41
_SLIDE_SCORE_HEADING_WIDTH = 100
_SLIDE_STRIP_LEFT = 76
_SLIDE_STRIP_RIGHT = 510
_SLIDE_NOTE_WIDTH = 676

PILL_ROOM = 30
PILL_PADDING = 24
PILL_LINE = 14
HISTORY_BOTTOMS = {"page": 443, "slide": 276, "phone": 541}
HISTORY_LINES = {"page": range(3, 11), "slide": range(2, 6), "phone": range(3, 15)}
"""How many lines the history may get, depending on the room that the rows leave."""


def draw_cell(
    board: Board,
    form: Form = PAGE,
    *,
    title: str | Words = "",
    caption: str | Words = "",
    labels: Labels | None = None,
) -> Scene:
    """Return the picture of a board in one form. An animation passes the labels of its run."""
    if labels is None:
        labels = label_boards([board])
    board = board._replace(labels=labels)
    visible_rows, hidden = choose_visible_rows(board, form)
    visible_rows = settle_rows(board, visible_rows)
    area = AREAS[form.name]
    description = describe_board(board, visible_rows, hidden)
    events: tuple[Shape, ...] = ()
    if board.history.events:
        area, excerpt = _plan_history(board, form, measure_rows(board, visible_rows, hidden, form))
        bottom = HISTORY_BOTTOMS[form.name]
        events = tuple(history.draw_history(excerpt, area.left, area.right, bottom))
        description += tuple(describe_history(excerpt))
    layout = layout_of(board, visible_rows, hidden, form, area)
    if form.name == "phone":
        form = form._replace(height=PHONE_HEIGHT)
    draw_form = {"page": _draw_page, "slide": _draw_slide, "phone": _draw_phone}[form.name]
    shapes = (
        *draw_machines(board, visible_rows, hidden, layout),
        *draw_form(board, layout),
        *events,
    )
    if title:
        title = fit_headline(as_bilingual(title), frozenset(labels))
    if caption:
        caption = fit_caption(as_bilingual(caption), frozenset(labels), form)
    return form.scene(
        shapes,
        title=title,
        caption=caption,
        stages=() if board.stage is None else board.terms.stages,
        stage=board.stage or 0,
        description=description,
    )


def settle_rows(board: Board, shown: Sequence[Row]) -> list[Row]:
    """Return the rows as they are once a machine is chosen, and once the task has landed."""
    if not board.chosen:
        return list(shown)
    return [
        _apply_landing(row, board.landing) if row.name == board.chosen else _spare_victims(row)
        for row in shown
    ]


def _plan_history(board: Board, form: Form, rows_height: float) -> tuple[Area, history.Excerpt]:
    """Return the area that remains for the rows, and the events that have room below it."""
    area = AREAS[form.name]
    if board.task is None and form.name != "slide":
        area = area._replace(top=area.top - PILL_ROOM)
    bottom = HISTORY_BOTTOMS[form.name]
    spare_lines = int((bottom - area.top - rows_height - history.PADDING) // history.LINE)
    allowed = HISTORY_LINES[form.name]
    max_lines = min(max(spare_lines, allowed[0]), allowed[-1])
    excerpt = history.choose_events(board.history, board.labels, area.right - area.left, max_lines)
    return area._replace(bottom=bottom - excerpt.height), excerpt


def clock(time_us: int) -> str:
    """Return the text of the clock.

    >>> clock(35_020_000)
    't = 35.0 s'
    """
    return f"t = {history.format_time(time_us)}"


# -- the forms -------------------------------------------------------------------------------------


def _draw_page(board: Board, layout: Layout) -> Iterator[Shape]:
    headings = {
        QUEUE: (_PAGE_QUEUE_HEADING_X, PAGE_HEADING_Y),
        FILTER: (PAGE_HEADING_X, PAGE_HEADING_Y),
        SCORE: (_PAGE_SCORE_HEADING_X, PAGE_HEADING_Y),
        OUTCOME: (PAGE_HEADING_X, PAGE_OUTCOME_Y),
    }
    if board.history.events:
        del headings[OUTCOME]
    for stage, position in headings.items():
        yield _draw_heading(board, stage, position)
    has_footer = board.clock_us is not None
    bottom = _PAGE_QUEUE_BOTTOM_WITH_FOOTER if has_footer else _PAGE_QUEUE_BOTTOM
    column = queue.draw_queue_column(board, bottom=bottom)
    yield from column.shapes
    if board.task is not None:
        entry_y = column.heights.get(board.task.name)
        start = [(_PAGE_THREAD_START_X, float(PAGE_PILL_Y))]
        if entry_y is not None:
            start = [
                (PAGE_ENTRY_RIGHT, entry_y),
                (PAGE_THREAD_X, entry_y),
                (PAGE_THREAD_X, PAGE_PILL_Y),
            ]
        yield _draw_thread(board, layout, start, (_PAGE_THREAD_TURN_X, PAGE_LANDING_Y))
        yield draw_pill(board, _PAGE_PILL_LEFT, _PAGE_PILL_RIGHT, PAGE_PILL_Y)
    yield from _draw_outcome(board, layout, PAGE_OUTCOME_Y)
    if layout.has_terms and board.unscored:
        corner = layout.area.scores, layout.area.top - COLUMN_TITLE_RISE
        yield muted_text("unscored", *corner, fit(board.unscored, _PAGE_UNSCORED_WIDTH))
    if board.landing:
        yield from _draw_victim_threads(board, column.heights)
    if board.clock_us is not None:
        y = _PAGE_CLOCK_Y_WITH_REPLICAS if board.replicas else _PAGE_CLOCK_Y
        yield bold_text("clock", 0, y, clock(board.clock_us), size=14)
        yield from draw_status(board, (0, y + _PAGE_CLOCK_TO_STATUS), queue.WIDTH)
        yield from draw_replicas(board.replicas, _PAGE_REPLICAS_X, _PAGE_REPLICAS_Y)


def _draw_victim_threads(board: Board, entry_ys: dict[str, float]) -> Iterator[Shape]:
    """Yield a thread from the chosen machine to each victim that the queue shows."""
    victims = [task for section in board.queue for task in section.tasks if task.state == "victim"]
    for task in victims:
        if task.name in entry_ys:
            entry_y = entry_ys[task.name]
            path = [
                (_PAGE_RETURN_START_X, PAGE_LANDING_Y),
                (PAGE_RETURN_X, PAGE_LANDING_Y),
                (PAGE_RETURN_X, entry_y),
                (PAGE_ENTRY_RIGHT + 1, entry_y),
            ]
            yield thread(f"return/{task.name}", path, role="vermillion", width=1.5, dashed=True)


def _draw_phone(board: Board, layout: Layout) -> Iterator[Shape]:
    score_x = _PHONE_SCORE_HEADING_RIGHT - widest(board.terms.headings[SCORE], weight=600) - 8
    headings = {
        QUEUE: (PHONE_HEADING_X, PHONE_QUEUE_Y),
        FILTER: (PHONE_HEADING_X, PHONE_FILTER_Y),
        SCORE: (score_x, PHONE_FILTER_Y),
        OUTCOME: (PHONE_HEADING_X, PHONE_OUTCOME_Y),
    }
    if board.history.events:
        del headings[OUTCOME]
    for stage, position in headings.items():
        yield _draw_heading(board, stage, position)
    yield from queue.draw_strip(board, PHONE_LEFT, PHONE_RIGHT, _PHONE_STRIP_Y)
    if board.task is not None:
        start = [(_PHONE_THREAD_START_X, PHONE_PILL_Y)]
        yield _draw_thread(board, layout, start, (PHONE_RIGHT, PHONE_LANDING_Y))
        yield draw_pill(board, PHONE_LEFT, _PHONE_PILL_RIGHT, PHONE_PILL_Y)
    yield from _draw_outcome(board, layout, PHONE_OUTCOME_Y)
    if board.clock_us is not None:
        yield bold_right("clock", PHONE_RIGHT, PHONE_QUEUE_Y, clock(board.clock_us), size=14)
        yield from draw_status(board, (PHONE_LEFT, PHONE_FOOTER_Y), _PHONE_STATUS_WIDTH)
        yield from draw_replicas(board.replicas, _PHONE_REPLICAS_X, PHONE_FOOTER_Y)


def _draw_slide(board: Board, layout: Layout) -> Iterator[Shape]:
    has_clock = board.clock_us is not None
    if board.task is not None:
        right = _SLIDE_PILL_RIGHT_WITH_CLOCK if has_clock else _SLIDE_PILL_RIGHT
        # A slide has no thread, so the pill stays at its starting place.
        yield draw_pill(board._replace(stage=QUEUE), _SLIDE_PILL_LEFT, right, SLIDE_PILL_Y)
    if board.stage is not None and board.stage >= FILTER:
        position = layout.area.narrow + GAP, _SLIDE_FILTER_HEADING_Y
        name = board.terms.headings[FILTER]
        yield bold_text("stage/1/text", *position, name, size=14)
    if names := [row.score.name for row in board.rows if row.score]:
        heading = fit(names[0], _SLIDE_SCORE_HEADING_WIDTH)
        yield bold_right("stage/2/text", *_SLIDE_SCORE_HEADING_AT, heading, size=14)
    if board.clock_us is not None:
        yield body_right(
            "clock", SLIDE_RIGHT, SLIDE_PILL_Y, clock(board.clock_us), size=18, weight=700
        )
        name = Words("pending:", "等待：")
        yield bold_text("queue/title", SLIDE_LEFT, SLIDE_FOOTER_Y, name)
        yield from queue.draw_strip(board, _SLIDE_STRIP_LEFT, _SLIDE_STRIP_RIGHT, SLIDE_FOOTER_Y)
        left = SLIDE_RIGHT - min(widest(board.status, weight=600), SLIDE_STATUS_WIDTH)
        yield from draw_status(board, (left, SLIDE_FOOTER_Y), SLIDE_STATUS_WIDTH + 1)
    elif board.outcome:
        yield _draw_note(board, (SLIDE_LEFT, SLIDE_FOOTER_Y), _SLIDE_NOTE_WIDTH)


# -- their parts -----------------------------------------------------------------------------------


def _spare_victims(row: Row) -> Row:
    """Return a machine that was not chosen: the tasks that would have been its victims stay."""
    if all(task.state != "exposed" for task in row.tasks):
        return row
    tasks = tuple(
        task._replace(state="") if task.state == "exposed" else task for task in row.tasks
    )
    return row._replace(tasks=tasks)


def _apply_landing(row: Row, landing: Row | None) -> Row:
    """Give a row its tasks after the decision, and remove the outline of the request (`asks`)."""
    if landing is None or landing.name != row.name:
        return row
    return row._replace(
        tasks=landing.tasks,
        verdict=row.verdict._replace(asks=()) if row.verdict else None,
    )


def draw_machines(
    board: Board, shown: Sequence[Row], hidden: Hidden, layout: Layout
) -> Iterator[Shape]:
    """Draw the rows with their headings, and the count of the machines without a row."""
    area = layout.area
    request = board.task.request if board.task else ()
    capacities = frozenset(row.capacity for row in shown)
    yield from _draw_columns(capacities, layout)
    for number, row in enumerate(shown):
        y = layout.top(number)
        if row.name == board.chosen:
            box = area.left - 6, y, area.right - area.left + 13, layout.pitch
            yield Rect("chosen", *box, r=7, fill="wash:orange", stroke="tint:orange", layer=-1)
        row_id = f"{board.terms.machine.en}/{row.name}"
        yield rows.draw_machine(
            row_id,
            row,
            board.terms,
            layout,
            y=y,
            asked=request if row.verdict and row.verdict.asks else (),
        )
        if row.score is not None:
            yield rows.draw_score(f"score/{row.name}", row.score, layout, y)
    if hidden.machines:
        text = fit(count_hidden(hidden, board.terms.machine), area.right - area.left)
        y = layout.top(len(shown)) + 10
        yield muted_text("rest", area.left, y, text)
    if layout.has_key:
        yield draw_key(board.key, area.left, area.bottom)


@lru_cache(maxsize=32)
def _draw_columns(capacities: frozenset[Amounts], layout: Layout) -> tuple[Shape, ...]:
    """Draw the heading of each attribute, and of each bar with the capacity that gives it its
    scale.
    """
    y = layout.area.top - COLUMN_TITLE_RISE
    headings = [
        muted_text(
            f"column/attribute/{column.name}", column.x, y, column.heading, label=column.name
        )
        for column in layout.attributes
    ]
    for index, bar in enumerate(layout.bars if capacities else ()):
        sizes = {capacity[index] for capacity in capacities}
        name = name_of(bar.resource)
        largest = amount(bar.resource, max(sizes))
        wordings = [join_with_commas((name, largest), Words(": ", "：")), largest, name]
        if len(sizes) > 1:
            full_wording = Words(f"{name.en}: up to {largest.en}", f"{name.zh} ≤ {largest.zh}")
            wordings = [
                full_wording,
                join_with_commas((name, largest), as_bilingual(" ≤ ")),
                join_with_commas(("≤", largest), as_bilingual(" ")),
                name,
            ]
        text = choose_fitting_text(wordings, bar.w + GAP - 2)
        headings.append(muted_text(f"column/{bar.resource}", bar.x, y, text))
    return tuple(headings)


def _draw_heading(board: Board, stage: int, position: tuple[float, float]) -> Group:
    """Draw the heading of a stage. It is hollow until the decision reaches the stage."""
    is_reached = stage <= (board.stage or QUEUE)
    return _draw_numbered(stage, position, board.terms.headings[stage], is_reached=is_reached)


@lru_cache(maxsize=64)
def _draw_numbered(
    stage: int, position: tuple[float, float], name: Words, *, is_reached: bool
) -> Group:
    heading = draw_step_number(f"stage/{stage}", position, stage + 1, name, weight=600)
    if is_reached:
        return heading
    disc, number, text = heading.shapes
    hollow = replace(disc, fill="paper", stroke="grey", width=1)
    return replace(
        heading, shapes=(hollow, replace(number, fill="muted"), replace(text, fill="muted"))
    )


def draw_pill(board: Board, left: float, right: float, y: float) -> Group:
    """Draw the task in question with its request."""
    assert board.task is not None
    full_text = join_with_commas((board.task.name, board.needs), as_bilingual(" "))
    room = (right - left - PILL_PADDING) / BOLD
    text = fit_sentence(full_text, board.labels, room)
    # A second line is better than a name that is shorter than in the queue.
    if max(widest(text), widest(board.labels.rewrite(full_text))) > room:
        return _draw_tall_pill(full_text, board.labels, left, right, y)
    half_width = pill_width(text) / 2
    # The pill moves along the thread as the decision advances.
    progress = {QUEUE: 0.0, FILTER: 0.2}.get(board.stage or QUEUE, 0.55)
    x = left + half_width + progress * (right - left - 2 * half_width)
    return pill("pill", (x, y), text, label=board.task.about or full_text, layer=2)


def _draw_tall_pill(full_text: Words, labels: Labels, left: float, right: float, y: float) -> Group:
    """Draw a request on two lines, so that its constraints are not cut off."""
    room = right - left - PILL_PADDING
    # If the text needs more lines, shorten its names. If it still does, `fit` cuts the second line.
    lines = wrap_both_languages(full_text, room)
    if len(lines) > 2:
        lines = wrap_both_languages(labels.rewrite(full_text), room)
    if len(lines) > 2:
        lines[1:] = [join_with_commas(lines[1:], as_bilingual(" "))]
    half_height = PILL_LINE + 2
    box = (left - right) / 2, -half_height, right - left, 2 * half_height
    parts: list[Shape] = [Rect("pill/box", *box, r=13, fill="orange")]
    for index, line in enumerate(lines):
        middle = PILL_LINE * (index - (len(lines) - 1) / 2)
        parts.append(Label(f"pill/text/{index}", 0, middle, fit(line, room), fill="on:orange"))
    return Group(
        "pill", (left + right) / 2, max(y, half_height), tuple(parts), label=full_text, layer=2
    )


def _draw_thread(
    board: Board, layout: Layout, start: Sequence[tuple[float, float]], turn: tuple[float, float]
) -> Group:
    """Draw the path of the task so far. `turn` is the corner beside the chosen machine."""
    start_x, y = start[-1]
    if board.landing is not None:
        last_bar = layout.bars[-1]
        bar_amount = max(board.landing.capacity[-1], board.landing.used(-1))
        bar_end = last_bar.x + min(bar_amount * last_bar.scale, last_bar.w)
        turn_x, turn_y = turn
        return _draw_thread_cached(
            (*start, (turn_x, y), turn, (bar_end + 8, turn_y)), is_arrow=True
        )
    # Until the task lands, the thread ends above the column of the current stage.
    stops = {QUEUE: start_x + 40, FILTER: layout.area.bars}
    has_scores = any(row.score for row in board.rows)
    x = stops.get(board.stage or QUEUE, layout.area.right if has_scores else layout.area.bars)
    return _draw_thread_cached((*start, (x, y)), is_arrow=False)


@lru_cache(maxsize=64)
def _draw_thread_cached(path: tuple[tuple[float, float], ...], *, is_arrow: bool) -> Group:
    return thread("thread", path, is_arrow=is_arrow)


def _draw_outcome(board: Board, layout: Layout, y: float) -> Iterator[Shape]:
    """Yield the note of the last stage, and the chosen machine after the decision."""
    if board.outcome:
        x = layout.area.left + 34 + widest(board.terms.headings[OUTCOME], weight=600)
        yield _draw_note(board, (x, y), layout.area.right + 6 - x)
    if board.landing is not None:
        top = y + OUTCOME_TO_LANDING - rows.LANDING_HEIGHT // 2
        yield rows.draw_landing(board.landing, board.terms, layout, top)


def _draw_note(board: Board, position: tuple[float, float], room: float) -> Label:
    fill = "text:vermillion" if board.is_harmful else "muted"
    text = fit(fit_sentence(as_bilingual(board.outcome), board.labels, room), room)
    return body_text("outcome", *position, text, fill=fill, label=board.outcome)


def draw_status(board: Board, position: tuple[float, float], room: float) -> Iterator[Shape]:
    """Yield who the master is, or why nothing is scheduled."""
    if board.status:
        fill = "text:vermillion" if board.is_failing else "muted"
        weight = 600 if board.is_failing else 400
        text = fit(board.status, room / (BOLD if board.is_failing else 1))
        yield body_text("status", *position, text, fill=fill, weight=weight)


@lru_cache(maxsize=16)
def draw_replicas(replicas: tuple[Replica, ...], left: float, y: float) -> tuple[Shape, ...]:
    """Draw the replicas of the master in a row."""
    groups = []
    for number, replica in enumerate(replicas):
        shape_id = f"replica/{replica.name}"
        group = Group(
            shape_id,
            left + REPLICA_PITCH * number,
            y,
            _draw_ring(shape_id, replica.name, replica.state),
            label=replica.about,
            details=replica.details,
            menu=replica.menu,
        )
        groups.append(group)
    return tuple(groups)


@lru_cache(maxsize=64)  # only the details of a replica change with each entry in its log
def _draw_ring(shape_id: str, name: str, state: str) -> tuple[Shape, Shape]:
    is_master = state == "master"
    is_down = state == "down"
    ring = Circle(
        f"{shape_id}/ring",
        0,
        0,
        13,
        fill="blue" if is_master else "paper",
        stroke="vermillion" if is_down else "blue",
        dashed=state == "candidate",
    )
    face: Shape = Label(f"{shape_id}/name", 0, 0, name, fill="on:blue" if is_master else "ink")
    if is_down:
        face = Icon(f"{shape_id}/cross", 0, 0, "cross", size=13, fill="vermillion")
    return ring, face
