"""One moment of a packet's path: client and Service on the left, the node with its chains in the
middle, the Pods on the right.

Each row is a rule. Rules that do not match are dimmed and crossed out, matching rules are filled,
and rules that are no longer checked are dashed. Below the chains are the original and the current
addresses, and the number of checks. The line at the bottom is the whole path of the request and its
reply.

`row.number` and `moment.number` are indices into the steps of one direction, so a row has been
checked if its number is at most the moment's. `is_back` marks the direction of the reply.
"""

from collections.abc import Iterator, Mapping
from itertools import pairwise
from typing import Any, NamedTuple

from k8sedu.kube.proxy.packet import Step, Walk, socket_text
from k8sedu.kube.proxy.views.packet import geometry
from k8sedu.kube.proxy.views.packet.arrows import draw_arrowhead, draw_curved_arrow
from k8sedu.kube.proxy.views.packet.line import Station, draw_progress_line, stations
from k8sedu.kube.proxy.views.packet.panels import panels
from k8sedu.kube.proxy.views.packet.words import backends_of
from k8sedu.kube.proxy.views.pod_boxes import (
    FONT_SIZE,
    POD_HEIGHT,
    PODS_X,
    draw_backend_pods,
    place_of,
    pod_boxes,
)
from k8sedu.kube.proxy.views.rule_words import short_chain, short_rule, short_text, short_verdict
from k8sedu.kube.proxy.views.walk_pages import (
    CHAIN_TITLE_HEIGHT,
    RULE_ROW_HEIGHT,
    Moment,
    Row,
    Spot,
    rule_count,
)
from k8sedu.kube.views.message import message
from k8sedu.language import Words, inflect
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Icon, Label, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit

WIDTH = 904.0
HEIGHT = 448.0
CLIENT = Box(0, 22, 150, 56)
SERVICE = Box(0, 132, 150, 60)
NODE = Box(170, 0, 564, 386)
COLUMN_X = (184.0, 463.0)
TOP = 38.0
RULE_WIDTH = 257.0
TABLE_Y = 312.0
METER = Box(572, 352, 148, 10)
_DIVIDER_Y = TABLE_Y - 14
_HEADING_Y = TABLE_Y + 2
_SENT_X = COLUMN_X[0] + 60
_SWAP_ICON_X = COLUMN_X[0] + 213
_CURRENT_X = COLUMN_X[0] + 226


class _RowPosition(NamedTuple):
    """Where a rule is drawn on its page."""

    left: float
    center_y: float
    column: int


class WalkContext(NamedTuple):
    """The data that all pictures of one walk share."""

    walk: Walk
    node: Any
    names: Mapping[str, str]
    backends: tuple[Any, ...]
    stations: tuple[Station, ...]
    rules: int
    """The number of rules on the node; 0 if the node is unknown."""
    dead: frozenset[str] = frozenset()
    """The endpoints of dead Pods."""

    @property
    def is_lost(self) -> bool:
        """Whether the packet went to a dead Pod."""
        return self.walk.endpoint in self.dead


def build_walk_context(walk: Walk, node: Any, names: Mapping[str, str] | None) -> WalkContext:
    """Return the data that all pictures need."""
    rules = rule_count(node, walk.mode) if node is not None else 0
    return WalkContext(
        walk,
        node,
        names=names or {},
        backends=backends_of(walk, node),
        stations=tuple(stations(walk)),
        rules=rules,
    )


def walk_scene(moment: Moment, context: WalkContext, *, caption: str | Words = "") -> Scene:
    """Return the picture of one moment."""
    node_shapes = (
        *_draw_node(moment, context),
        *_draw_chains(moment),
        *_draw_trail(moment, context),
        *_draw_address_table(moment, context),
        *_draw_meter(moment, context),
    )
    shapes = (
        *_draw_client_and_service(moment, context),
        *node_shapes,
        *_draw_pods(moment, context),
        *draw_progress_line(moment, context.stations),
        *_draw_packet(moment, context),
    )
    mode = Words(f"mode {context.walk.mode}", f"{context.walk.mode} 模式")
    tops = [box.y for box in pod_boxes(context.backends, "")]
    return Scene(
        shapes=shapes,
        caption=caption,
        subtitle=mode,
        width=WIDTH,
        height=HEIGHT,
        card_width=0,
        panels=panels(
            client=CLIENT, service=SERVICE, node=NODE, pod_tops=tops, stations=len(context.stations)
        ),
    )


def _draw_pods(moment: Moment, context: WalkContext) -> Iterator[Shape]:
    endpoint = _find_revealed_endpoint(moment, context)
    yield from draw_backend_pods(
        context.backends, context.names, chosen=endpoint, dead=context.dead
    )


def _find_revealed_endpoint(moment: Moment, context: WalkContext) -> str:
    """Return the chosen endpoint, or "" if the packet is not on its way to the endpoint yet."""
    is_known = moment.is_back or moment.kind in {"arrive", "end"}
    destination = socket_text(moment.packet.destination, moment.packet.destination_port)
    return context.walk.endpoint if is_known or destination == context.walk.endpoint else ""


# -- left ------------------------------------------------------------------------------------------


def _draw_client_and_service(moment: Moment, context: WalkContext) -> Iterator[Shape]:
    """Draw the client and the Service."""
    packet = context.walk.packet
    walk = context.walk
    stroke, width = ("ink", 2) if moment.kind in {"ask", "end"} else ("line", 1.5)
    sender = f"{context.names.get(packet.source, '')} {packet.source}".strip()
    sender = fit(sender, CLIENT.w - geometry.NAME_MARGINS, FONT_SIZE)
    yield from named_box(
        Rect("client", *CLIENT, r=8, fill="paper", stroke=stroke, width=width, layer=1),
        TextRow("name", Words("client", "客户端"), geometry.CLIENT_NAME_Y, weight=600),
        TextRow("ip", sender, geometry.CLIENT_ADDRESS_Y, fill="muted"),
        size=FONT_SIZE,
    )
    name = walk.service_port or Words("no Service", "不是 Service")
    title = fit(name, SERVICE.w - geometry.NAME_MARGINS, FONT_SIZE)
    address = socket_text(packet.destination, packet.destination_port)
    address = fit(address, SERVICE.w - geometry.ADDRESS_MARGINS, FONT_SIZE)
    yield from named_box(
        Rect("service", *SERVICE, r=8, fill="tint:blue", stroke="blue", width=2, layer=1),
        TextRow("name", title, geometry.SERVICE_NAME_Y, weight=600),
        TextRow("ip", address, geometry.SERVICE_ADDRESS_Y),
        size=FONT_SIZE,
    )
    for line, note in enumerate(NOTE if walk.mode != "userspace" else NOTE_USERSPACE):
        y = SERVICE.y + geometry.SERVICE_NOTE_Y + geometry.NOTE_PITCH * line
        yield Label(f"service/note/{line}", CLIENT.middle, y, note, size=FONT_SIZE, fill="muted")


NOTE = (
    Words("a name for Pods;", "一组 Pod 的名字；"),
    Words("no program listens", "这个地址无人监听"),
)
NOTE_USERSPACE = (
    Words("a name for Pods;", "一组 Pod 的名字；"),
    Words("a program answers", "由一个程序代为响应"),
)


# -- the node --------------------------------------------------------------------------------------


def _draw_node(moment: Moment, context: WalkContext) -> Iterator[Shape]:
    hook = moment.page[0].visit.hook if moment.page else ""
    hook_note = f" · {hook}" if hook else ""
    direction = Words(" · reply", " · 响应") if moment.is_back else Words("", "")
    name = context.node.settings.node_name if context.node is not None else ""
    title = Words(
        f"{name or 'the node'}{hook_note}{direction.en}",
        f"{name or '节点'}{hook_note}{direction.zh}",
    )
    y = geometry.NODE_TITLE_Y
    rows = [TextRow("name", title, y, left=geometry.NODE_PADDING, weight=600)]
    if context.rules:
        rules = f"{context.rules:,}".replace(",", "\N{NARROW NO-BREAK SPACE}")
        summary = Words(
            f"{context.walk.mode}, {rules} {inflect(context.rules, 'rule')}",
            f"{context.walk.mode}，{rules} 条规则",
        )
        rows.append(TextRow("rules", summary, y, right=geometry.NODE_PADDING, fill="muted"))
    return named_box(Rect("node", *NODE, r=10, fill="card", stroke="line"), *rows, size=FONT_SIZE)


def _draw_chains(moment: Moment) -> Iterator[Shape]:
    """Draw the chains that the packet has entered and the one that it enters next. Later chains are
    hidden, because they would reveal the chosen endpoint.
    """
    direction = "back" if moment.is_back else "there"
    for spot in moment.page:
        if moment.kind != "end" and spot.visit.rows[0].number > moment.number + 1:
            continue
        visit = spot.visit
        x = COLUMN_X[spot.column]
        y = TOP + spot.y
        key = f"{direction}/{visit.hook}/{visit.table}/{visit.chain}"
        chain_name = short_chain(visit.rows[0].step)
        prefix = f"{visit.table} · " if visit.table == "filter" else ""
        title = Words(*(fit(prefix + text, RULE_WIDTH, FONT_SIZE) for text in chain_name))
        yield bold_text(f"chain/{key}", x, y + geometry.TEXT_Y, title, size=FONT_SIZE, layer=1)
        line = 0
        if visit.skipped:
            skipped_note = Words(
                f"{visit.skipped} more that do not match", f"另有 {visit.skipped} 条不匹配"
            )
            yield from _draw_note_row(f"{key}/skipped", x, y + CHAIN_TITLE_HEIGHT, skipped_note)
            line = 1
        for row in visit.lines:
            yield from _draw_rule(
                f"{direction}/{row.number}",
                row,
                x,
                y + CHAIN_TITLE_HEIGHT + RULE_ROW_HEIGHT * line,
                moment,
            )
            line += 1
        if visit.rests:  # there are rules after the match, and room to mention them
            is_checked = visit.rows[-1].number <= moment.number
            note = _describe_remaining_rules(spot, is_checked=is_checked)
            note_y = y + CHAIN_TITLE_HEIGHT + RULE_ROW_HEIGHT * line
            yield from _draw_note_row(f"{key}/rest", x, note_y, note, is_dashed=is_checked)


def _describe_remaining_rules(spot: Spot, *, is_checked: bool) -> Words:
    """Return the text for the remaining rules of a chain. Until a rule has matched, the text does
    not say whether they will be checked.
    """
    remaining = spot.visit.rest
    if len(remaining) == 1:
        text = short_text(remaining[0], spot.visit.table)
        return fit(text, RULE_WIDTH - geometry.UNCHECKED_RULE_MARGINS, FONT_SIZE)
    if is_checked:
        return Words(f"{len(remaining)} more, not checked", f"另有 {len(remaining)} 条，不再检查")
    return Words(f"{len(remaining)} more", f"另有 {len(remaining)} 条")


def _draw_note_row(
    key: str, x: float, y: float, text: Words, *, is_dashed: bool = True
) -> Iterator[Shape]:
    fill, ink = ("card", "muted") if is_dashed else ("paper", "ink")
    bounds = x, y, RULE_WIDTH, geometry.RULE_HEIGHT
    return named_box(
        Rect(f"row/{key}", *bounds, r=4, fill=fill, stroke="line", dashed=is_dashed, layer=1),
        TextRow("text", text, left=geometry.TEXT_X, fill=ink),
        size=FONT_SIZE,
    )


def _draw_rule(key: str, row: Row, x: float, y: float, moment: Moment) -> Iterator[Shape]:
    """Draw a rule: not reached yet, not matching, or matching."""
    step = row.step
    is_checked = row.number <= moment.number
    is_missed = is_checked and not step.is_match
    if is_checked and step.is_match:
        fill = stroke = "green" if moment.is_back else "orange"
        ink = f"on:{fill}"
    else:
        fill = "paper"
        stroke = "line"
        ink = "muted" if is_missed else "ink"
    is_current = row.number == moment.number and moment.kind in {"step", "answer"}
    stroke, stroke_width = ("ink", 2) if is_current else (stroke, 1.5)
    yield Rect(
        f"row/{key}",
        x,
        y,
        RULE_WIDTH,
        geometry.RULE_HEIGHT,
        r=4,
        fill=fill,
        stroke=stroke,
        width=stroke_width,
        layer=1,
        opacity=0.75 if is_missed else 1.0,
        details=_list_rule_details(step),
        label=_label_rule(step),
    )
    margins = geometry.MISSED_RULE_MARGINS if is_missed else geometry.RULE_MARGINS
    # The estimated width is slightly too large, and the name must stay complete.
    text = fit(_describe_step(step), 1.05 * (RULE_WIDTH - margins), FONT_SIZE)
    text_position = (x + geometry.TEXT_X, y + geometry.TEXT_Y)
    yield body_text(f"row/{key}/text", *text_position, text, size=FONT_SIZE, fill=ink, layer=2)
    if is_missed:
        center = (x + RULE_WIDTH - geometry.CROSS_FROM_RIGHT, y + geometry.RULE_HEIGHT / 2)
        yield Icon(f"row/{key}/miss", *center, "cross", size=11, fill="muted", layer=2)


def _describe_step(step: Step) -> Words:
    rule_text = short_rule(step)
    if step.table == "ipvs" and step.verdict.action == "DNAT":
        return Words(*(f"{text} → {step.verdict.target}" for text in rule_text))
    if step.table == "conntrack":
        return short_verdict(step.verdict)
    if step.table == "routing":
        effect = short_verdict(step.verdict)
        return Words(f"{rule_text.en} → {effect.en}", f"{rule_text.zh} → {effect.zh}")
    return rule_text


def _label_rule(step: Step) -> Words:
    chain = short_chain(step)
    return Words(f"rule {step.number} of {chain.en}", f"{chain.zh} 的第 {step.number} 条规则")


def _list_rule_details(step: Step) -> tuple[tuple[str | Words, str], ...]:
    return (
        (Words("hook", "钩子"), step.hook or "–"),
        (Words("table", "表"), step.table),
        (Words("chain", "链"), step.chain or "–"),
        (Words("rule", "规则"), step.rule),
        (Words("verdict", "判定"), step.verdict or "–"),
        (Words("why", "原因"), step.why or "–"),
    )


# -- the path --------------------------------------------------------------------------------------


def _locate_row(moment: Moment, number: int) -> _RowPosition | None:
    """Return the position of a step's row, if the page shows it."""
    for spot in moment.page:
        first_line = 1 if spot.visit.skipped else 0
        for line, row in enumerate(spot.visit.lines, first_line):
            if row.number == number:
                center_y = (
                    TOP
                    + spot.y
                    + CHAIN_TITLE_HEIGHT
                    + RULE_ROW_HEIGHT * line
                    + geometry.RULE_HEIGHT / 2
                )
                return _RowPosition(COLUMN_X[spot.column], center_y, spot.column)
    return None


def _draw_trail(moment: Moment, context: WalkContext) -> Iterator[Shape]:
    """Draw arrows between matching rows, up to the packet's position on this page."""
    role = "green" if moment.is_back else "orange"
    steps = context.walk.back if moment.is_back else context.walk.steps
    matching_steps = [
        number for number, step in enumerate(steps[: moment.number + 1]) if step.is_match
    ]
    positions = [
        (number, position)
        for number in matching_steps
        if (position := _locate_row(moment, number)) is not None
    ]
    if not moment.is_back:
        yield from _draw_entry_arrows(
            _locate_row(moment, matching_steps[0]) if matching_steps else None, role
        )
    for (_, start), (target_number, end) in pairwise(positions):
        if _is_first_match(moment, target_number):
            yield from _draw_jump_arrow(f"trail/{moment.is_back}/{target_number}", start, end, role)
    has_arrived = moment.kind in {"arrive", "end"} and context.walk.arrived is not None
    if has_arrived and not moment.is_back and positions:
        yield from _draw_arrow_to_pod(context, role)


def _is_first_match(moment: Moment, number: int) -> bool:
    """Return whether this is the first match of its chain. Arrows lead into a chain, but not back
    out of it.
    """
    for spot in moment.page:
        matching_steps = [row.number for row in spot.visit.rows if row.step.is_match]
        if number in matching_steps:
            return number == matching_steps[0]
    return False


def _draw_entry_arrows(first_match: _RowPosition | None, role: str) -> Iterator[Shape]:
    """Draw the arrows from the client to the Service, and on to the first match if it is shown."""
    x = CLIENT.x + CLIENT.w / 2
    top = CLIENT.y + CLIENT.h + geometry.ARROW_START_GAP
    bottom = SERVICE.y - geometry.ARROW_END_GAP
    yield Line("way/service", x, top, x, bottom, stroke=role, width=3, arrow=True)
    if first_match is not None:
        rule_x, rule_y, _ = first_match
        start = (SERVICE.w, SERVICE.y + SERVICE.h / 2)
        end = (rule_x - geometry.ARROW_END_GAP, rule_y)
        controls = (rule_x - geometry.ENTRY_BEND, SERVICE.w + geometry.ENTRY_BEND)
        yield from draw_curved_arrow("way/node", start, end, controls, direction=1, role=role)


def _draw_jump_arrow(
    key: str, source: _RowPosition, target: _RowPosition, role: str
) -> Iterator[Shape]:
    """Draw an arrow between two rules: a loop on the right, or a curve to the other column."""
    direction = 1 if target.column > source.column else -1  # the head points right (1) or left
    start_x = source.left if target.column < source.column else source.left + RULE_WIDTH
    target_edge = target.left if direction > 0 else target.left + RULE_WIDTH
    end_x = target_edge - geometry.ARROW_END_GAP * direction
    if source.column == target.column:
        controls = (start_x + geometry.LOOP_BEND, start_x + geometry.LOOP_BEND)
    else:
        bend = geometry.CROSSING_BEND * direction
        controls = (start_x + bend, end_x - bend)
    start = (start_x, source.center_y)
    end = (end_x, target.center_y)
    return draw_curved_arrow(key, start, end, controls, direction=direction, role=role)


def _draw_arrow_to_pod(context: WalkContext, role: str) -> Iterator[Shape]:
    box = place_of(context.backends, context.walk.endpoint)
    if box is not None:
        edge = NODE.x + NODE.w
        y = box.y + POD_HEIGHT / 2
        tip_x = PODS_X - geometry.ARROW_END_GAP
        yield Path("way/pod", f"M{edge:g} {y:g}L{tip_x - 2:g} {y:g}", stroke=role, width=3)
        yield draw_arrowhead("way/pod/head", tip_x, y, direction=1, role=role)


def _draw_packet(moment: Moment, context: WalkContext) -> Iterator[Shape]:
    """Draw the packet itself."""
    x, y = _locate_packet(moment, context)
    is_lost = (
        moment.kind == "end"
        and bool(context.walk.steps)
        and (context.is_lost or not context.walk.is_answered)
    )
    usual_kind = "answered" if moment.is_back else "request"
    kind = "lost" if is_lost else usual_kind
    text = "?" if kind == "request" else ""
    yield message("packet", x, y, kind, text=text, r=12, layer=9)


def _locate_packet(moment: Moment, context: WalkContext) -> tuple[float, float]:
    if moment.kind == "ask":
        return CLIENT.x + CLIENT.w / 2, CLIENT.y + CLIENT.h + geometry.PACKET_BELOW_CLIENT
    is_without_answer = context.walk.arrived is not None and (
        context.walk.answer is None or context.is_lost
    )
    if moment.kind == "arrive" or (moment.kind == "end" and is_without_answer):
        box = place_of(context.backends, context.walk.endpoint)
        y = box.y + POD_HEIGHT / 2 if box is not None else geometry.PACKET_WITHOUT_POD_Y
        return PODS_X - geometry.PACKET_BEFORE_POD, y
    if moment.kind == "end" and moment.is_back:
        return CLIENT.x + CLIENT.w + geometry.PACKET_BESIDE_CLIENT, CLIENT.y + CLIENT.h / 2
    # The end has no step of its own: a packet that was stopped stays at the last rule.
    number = moment.number if moment.step is not None else moment.number - 1
    row = _locate_row(moment, number)
    if row is None:
        return NODE.x + NODE.w / 2, _DIVIDER_Y
    return row.left + RULE_WIDTH + geometry.PACKET_BESIDE_RULE, row.center_y


# -- its addresses -------------------------------------------------------------------------------


def _draw_address_table(moment: Moment, context: WalkContext) -> Iterator[Shape]:
    """Draw the original and the current addresses."""
    original = (
        context.walk.arrived.answer()
        if moment.is_back and context.walk.arrived is not None
        else context.walk.packet
    )
    current = moment.packet
    left = NODE.x + geometry.NODE_PADDING
    right = NODE.x + NODE.w - geometry.NODE_PADDING
    yield Line("table/rule", left, _DIVIDER_Y, right, _DIVIDER_Y)
    title = Words("reply", "响应") if moment.is_back else Words("packet", "数据包")
    yield bold_text("table/title", COLUMN_X[0], _HEADING_Y, title, size=FONT_SIZE)
    yield muted_text(
        "table/sent", _SENT_X, _HEADING_Y, Words("as it was sent", "发出时"), size=FONT_SIZE
    )
    yield muted_text(
        "table/now", _CURRENT_X, _HEADING_Y, Words("as it is now", "现在"), size=FONT_SIZE
    )
    packets = (original, current)
    sources = [socket_text(packet.source, packet.source_port) for packet in packets]
    destinations = [socket_text(packet.destination, packet.destination_port) for packet in packets]
    yield from _draw_address_row(1, "table/from", Words("from", "来自"), *sources)
    yield from _draw_address_row(2, "table/to", Words("to", "去往"), *destinations)


def _draw_address_row(
    row: int, key: str, label: Words, original: str, current: str
) -> Iterator[Shape]:
    y = _HEADING_Y + geometry.TABLE_PITCH * row
    original_text = fit(original, geometry.ADDRESS_WIDTH, FONT_SIZE)
    current_text = fit(current, geometry.ADDRESS_WIDTH, FONT_SIZE)
    is_changed = original != current
    weight = 600 if is_changed else 400
    yield muted_text(f"{key}/name", COLUMN_X[0], y, label, size=FONT_SIZE)
    yield muted_text(f"{key}/was", _SENT_X, y, original_text, size=FONT_SIZE)
    yield body_text(f"{key}/now", _CURRENT_X, y, current_text, size=FONT_SIZE, weight=weight)
    if is_changed:
        yield Icon(f"{key}/swap", _SWAP_ICON_X, y, "swap", size=13, fill="orange")


def _draw_meter(moment: Moment, context: WalkContext) -> Iterator[Shape]:
    """Draw the number of checked rules and of hops."""
    walk = context.walk
    checks = _count_checks(moment, walk)
    steps_so_far = walk.steps if moment.is_back else walk.steps[: moment.number + 1]
    hops = len({(step.hook, step.table, step.chain) for step in steps_so_far})
    x = METER.x
    hops_text = Words(f"chains passed: {hops}", f"经过的链：{hops}")
    yield muted_text("meter/hops", x, _HEADING_Y, hops_text, size=FONT_SIZE)
    checks_text = Words(
        f"checked: {checks} of {walk.rules_asked}", f"已检查：{checks} / {walk.rules_asked}"
    )
    yield bold_text(
        "meter/asked", x, _HEADING_Y + geometry.TABLE_PITCH, checks_text, size=FONT_SIZE
    )
    yield Rect("meter", *METER, r=5, fill="paper", stroke="line")
    width = max(0.1, METER.w * checks / max(1, walk.rules_asked))
    yield Rect("meter/done", x, METER.y, width, METER.h, r=5, fill="orange", layer=1)


def _count_checks(moment: Moment, walk: Walk) -> int:
    """Return the number of rules checked so far. If the walk was recorded without misses, the total
    is spread over the path.
    """
    if moment.is_back or moment.kind in {"arrive", "end"}:
        return walk.rules_asked
    steps_done = moment.number + 1
    return round(walk.rules_asked * steps_done / max(1, len(walk.steps)))
