"""One moment of a packet's path: client and Service on the left, the node with its chains in the
middle, the Pods on the right.

Each row is a rule. Rules that do not match are dimmed and crossed out, matching rules are filled,
and rules that are no longer checked are dashed. Below the chains are the original and the current
addresses, and the number of checks. The line at the bottom is the whole path of the request and its
reply.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import pairwise
from typing import Any, NamedTuple

from k8sedu.kube.proxy.packet import Step, Walk, socket_text
from k8sedu.kube.proxy.views.course import ROW, TITLE, Moment, Row, Spot, rule_count
from k8sedu.kube.proxy.views.packet import geometry
from k8sedu.kube.proxy.views.packet.arrows import draw_arrowhead, draw_curved_arrow
from k8sedu.kube.proxy.views.packet.line import Station, stations, whole_way
from k8sedu.kube.proxy.views.packet.panels import panels
from k8sedu.kube.proxy.views.packet.words import backends_of
from k8sedu.kube.proxy.views.pod_boxes import HIGH, LETTERS, PODS, place_of, pod_boxes, pods
from k8sedu.kube.proxy.views.rule_words import done, short_chain, short_rule, short_text
from k8sedu.kube.views.message import message
from k8sedu.language import Words, inflected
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
LEFT = (184.0, 463.0)
TOP = 38.0
WIDE = 257.0
TABLE = 312.0
METER = Box(572, 352, 148, 10)
_DIVIDER_Y = TABLE - 14
_HEADING_Y = TABLE + 2
_SENT_X = LEFT[0] + 60
_SWAP_ICON_X = LEFT[0] + 213
_CURRENT_X = LEFT[0] + 226


class _RowPosition(NamedTuple):
    """Where a rule is drawn on its page."""

    left: float
    center_y: float
    column: int


class Drawn(NamedTuple):
    """The data that all pictures of one walk share."""

    walk: Walk
    node: Any
    names: Mapping[str, str]
    backends: tuple[Any, ...]
    stations: tuple[Station, ...]
    rules: int
    dead: frozenset[str] = frozenset()
    """The endpoints of dead Pods."""

    @property
    def is_lost(self) -> bool:
        """Whether the packet went to a dead Pod."""
        return self.walk.endpoint in self.dead


def drawn_of(walk: Walk, node: Any, names: Mapping[str, str] | None) -> Drawn:
    """Return the data that all pictures need."""
    rules = rule_count(node, walk.mode) if node is not None else 0
    return Drawn(
        walk,
        node,
        names=names or {},
        backends=backends_of(walk, node),
        stations=tuple(stations(walk)),
        rules=rules,
    )


def walk_scene(moment: Moment, drawn: Drawn, *, caption: str | Words = "") -> Scene:
    """Return the picture of one moment."""
    node_shapes = (
        *_node(moment, drawn),
        *_chains(moment),
        *_trail(moment, drawn),
        *_addresses(moment, drawn),
        *_meter(moment, drawn),
    )
    shapes = (
        *_left(moment, drawn),
        *node_shapes,
        *_all_pods(moment, drawn),
        *whole_way(moment, drawn.stations),
        *_token(moment, drawn),
    )
    mode = Words(f"mode {drawn.walk.mode}", f"{drawn.walk.mode} 模式")
    tops = [box.y for box in pod_boxes(drawn.backends, "")]
    return Scene(
        shapes=shapes,
        caption=caption,
        subtitle=mode,
        width=WIDTH,
        height=HEIGHT,
        card_width=0,
        panels=panels(
            client=CLIENT, service=SERVICE, node=NODE, pod_tops=tops, stations=len(drawn.stations)
        ),
    )


def _all_pods(moment: Moment, drawn: Drawn) -> Iterator[Shape]:
    chosen = _chosen(moment, drawn)
    yield from pods(drawn.backends, drawn.names, chosen=chosen, dead=drawn.dead)


def _chosen(moment: Moment, drawn: Drawn) -> str:
    """Return the chosen endpoint, or "" if the packet is not on its way to the endpoint yet."""
    is_known = moment.is_back or moment.kind in {"arrive", "end"}
    goal = socket_text(moment.packet.destination, moment.packet.destination_port)
    return drawn.walk.endpoint if is_known or goal == drawn.walk.endpoint else ""


# -- left ------------------------------------------------------------------------------------------


def _left(moment: Moment, drawn: Drawn) -> Iterator[Shape]:
    """Draw the client and the Service."""
    packet = drawn.walk.packet
    walk = drawn.walk
    stroke, width = ("ink", 2) if moment.kind in {"ask", "end"} else ("line", 1.5)
    sender = f"{drawn.names.get(packet.source, '')} {packet.source}".strip()
    sender = fit(sender, CLIENT.w - geometry.NAME_MARGINS, LETTERS)
    yield from named_box(
        Rect("client", *CLIENT, r=8, fill="paper", stroke=stroke, width=width, layer=1),
        TextRow("name", Words("client", "客户端"), geometry.CLIENT_NAME_Y, weight=600),
        TextRow("ip", sender, geometry.CLIENT_ADDRESS_Y, fill="muted"),
        size=LETTERS,
    )
    name = walk.service_port or Words("no Service", "不是 Service")
    title = fit(name, SERVICE.w - geometry.NAME_MARGINS, LETTERS)
    asked = socket_text(packet.destination, packet.destination_port)
    asked = fit(asked, SERVICE.w - geometry.ADDRESS_MARGINS, LETTERS)
    yield from named_box(
        Rect("service", *SERVICE, r=8, fill="tint:blue", stroke="blue", width=2, layer=1),
        TextRow("name", title, geometry.SERVICE_NAME_Y, weight=600),
        TextRow("ip", asked, geometry.SERVICE_ADDRESS_Y),
        size=LETTERS,
    )
    for place, words in enumerate(NOTE if walk.mode != "userspace" else NOTE_USERSPACE):
        y = SERVICE.y + geometry.SERVICE_NOTE_Y + geometry.NOTE_PITCH * place
        yield Label(f"service/note/{place}", CLIENT.middle, y, words, size=LETTERS, fill="muted")


NOTE = (
    Words("a name for Pods;", "一组 Pod 的名字；"),
    Words("no program listens", "这个地址无人监听"),
)
NOTE_USERSPACE = (
    Words("a name for Pods;", "一组 Pod 的名字；"),
    Words("a program answers", "由一个程序代为响应"),
)


# -- the node --------------------------------------------------------------------------------------


def _node(moment: Moment, drawn: Drawn) -> Iterator[Shape]:
    hook = moment.page[0].visit.hook if moment.page else ""
    hook_note = f" · {hook}" if hook else ""
    direction = Words(" · reply", " · 响应") if moment.is_back else Words("", "")
    name = drawn.node.settings.node_name if drawn.node is not None else ""
    title = Words(
        f"{name or 'the node'}{hook_note}{direction.en}",
        f"{name or '节点'}{hook_note}{direction.zh}",
    )
    y = geometry.NODE_TITLE_Y
    rows = [TextRow("name", title, y, left=geometry.NODE_PADDING, weight=600)]
    if drawn.rules:
        rules = f"{drawn.rules:,}".replace(",", "\u202f")
        summary = Words(
            f"{drawn.walk.mode}, {rules} {inflected(drawn.rules, 'rule')}",
            f"{drawn.walk.mode}，{rules} 条规则",
        )
        rows.append(TextRow("rules", summary, y, right=geometry.NODE_PADDING, fill="muted"))
    return named_box(Rect("node", *NODE, r=10, fill="card", stroke="line"), *rows, size=LETTERS)


def _chains(moment: Moment) -> Iterator[Shape]:
    """Draw the chains that the packet has entered and the one that it enters next. Later chains are
    hidden, because they would reveal the chosen endpoint.
    """
    way = "back" if moment.is_back else "there"
    for spot in moment.page:
        if moment.kind != "end" and spot.visit.rows[0].number > moment.number + 1:
            continue
        visit = spot.visit
        x = LEFT[spot.column]
        y = TOP + spot.y
        key = f"{way}/{visit.hook}/{visit.table}/{visit.chain}"
        words = short_chain(visit.rows[0].step)
        prefix = f"{visit.table} · " if visit.table == "filter" else ""
        title = Words(*(fit(prefix + word, WIDE, LETTERS) for word in words))
        yield bold_text(f"chain/{key}", x, y + geometry.TEXT_Y, title, size=LETTERS, layer=1)
        line = 0
        if visit.skipped:
            more = Words(
                f"{visit.skipped} more that do not match", f"另有 {visit.skipped} 条不匹配"
            )
            yield from _dashed(f"{key}/skipped", x, y + TITLE, more)
            line = 1
        for row in visit.lines:
            yield from _row(f"{way}/{row.number}", row, x, y + TITLE + ROW * line, moment)
            line += 1
        if visit.rests:
            is_asked = visit.rows[-1].number <= moment.number
            note = _rest(spot, is_checked=is_asked)
            note_y = y + TITLE + ROW * line
            yield from _dashed(f"{key}/rest", x, note_y, note, is_dashed=is_asked)


def _rest(spot: Spot, *, is_checked: bool) -> Words:
    """Return the text for the remaining rules of a chain. Until a rule has matched, the text does
    not say whether they will be checked.
    """
    rest = spot.visit.rest
    if len(rest) == 1:
        words = short_text(rest[0], spot.visit.table)
        return fit(words, WIDE - geometry.UNCHECKED_RULE_MARGINS, LETTERS)
    if is_checked:
        return Words(f"{len(rest)} more, not checked", f"另有 {len(rest)} 条，不再检查")
    return Words(f"{len(rest)} more", f"另有 {len(rest)} 条")


def _dashed(
    key: str, x: float, y: float, words: Words, *, is_dashed: bool = True
) -> Iterator[Shape]:
    fill, ink = ("card", "muted") if is_dashed else ("paper", "ink")
    place = x, y, WIDE, geometry.RULE_HEIGHT
    return named_box(
        Rect(f"row/{key}", *place, r=4, fill=fill, stroke="line", dashed=is_dashed, layer=1),
        TextRow("text", words, left=geometry.TEXT_X, fill=ink),
        size=LETTERS,
    )


def _row(key: str, row: Row, x: float, y: float, moment: Moment) -> Iterator[Shape]:
    """Draw a rule: not reached yet, not matching, or matching."""
    step = row.step
    is_asked = row.number <= moment.number
    is_missed = is_asked and not step.is_match
    if is_asked and step.is_match:
        fill = stroke = "green" if moment.is_back else "orange"
        ink = f"on:{fill}"
    else:
        fill = "paper"
        stroke = "line"
        ink = "muted" if is_missed else "ink"
    is_now = row.number == moment.number and moment.kind in {"step", "answer"}
    stroke, stroke_width = ("ink", 2) if is_now else (stroke, 1.5)
    yield Rect(
        f"row/{key}",
        x,
        y,
        WIDE,
        geometry.RULE_HEIGHT,
        r=4,
        fill=fill,
        stroke=stroke,
        width=stroke_width,
        layer=1,
        opacity=0.75 if is_missed else 1.0,
        details=_details(step),
        label=_named(step),
    )
    margins = geometry.MISSED_RULE_MARGINS if is_missed else geometry.RULE_MARGINS
    # The estimated width is slightly too large, and the name must stay complete.
    text = fit(_told(step), 1.05 * (WIDE - margins), LETTERS)
    text_position = (x + geometry.TEXT_X, y + geometry.TEXT_Y)
    yield body_text(f"row/{key}/text", *text_position, text, size=LETTERS, fill=ink, layer=2)
    if is_missed:
        center = (x + WIDE - geometry.CROSS_FROM_RIGHT, y + geometry.RULE_HEIGHT / 2)
        yield Icon(f"row/{key}/miss", *center, "cross", size=11, fill="muted", layer=2)


def _told(step: Step) -> Words:
    words = short_rule(step)
    if step.table == "ipvs" and step.verdict.action == "DNAT":
        return Words(*(f"{word} → {step.verdict.target}" for word in words))
    if step.table == "conntrack":
        return done(step.verdict)
    if step.table == "routing":
        effect = done(step.verdict)
        return Words(f"{words.en} → {effect.en}", f"{words.zh} → {effect.zh}")
    return words


def _named(step: Step) -> Words:
    chain = short_chain(step)
    return Words(f"rule {step.number} of {chain.en}", f"{chain.zh} 的第 {step.number} 条规则")


def _details(step: Step) -> tuple[tuple[str | Words, str], ...]:
    return (
        (Words("hook", "钩子"), step.hook or "–"),
        (Words("table", "表"), step.table),
        (Words("chain", "链"), step.chain or "–"),
        (Words("rule", "规则"), step.rule),
        (Words("verdict", "判定"), step.verdict or "–"),
        (Words("why", "原因"), step.why or "–"),
    )


# -- the path --------------------------------------------------------------------------------------


def _spot_of(moment: Moment, number: int) -> _RowPosition | None:
    """Return the position of a step's row, if the page shows it."""
    for spot in moment.page:
        first_line = 1 if spot.visit.skipped else 0
        for line, row in enumerate(spot.visit.lines, first_line):
            if row.number == number:
                center_y = TOP + spot.y + TITLE + ROW * line + geometry.RULE_HEIGHT / 2
                return _RowPosition(LEFT[spot.column], center_y, spot.column)
    return None


def _trail(moment: Moment, drawn: Drawn) -> Iterator[Shape]:
    """Draw arrows between matching rows, up to the packet's position on this page."""
    role = "green" if moment.is_back else "orange"
    steps = drawn.walk.back if moment.is_back else drawn.walk.steps
    made = [number for number, step in enumerate(steps[: moment.number + 1]) if step.is_match]
    spots = [(number, spot) for number in made if (spot := _spot_of(moment, number)) is not None]
    if not moment.is_back:
        yield from _entry(_spot_of(moment, made[0]) if made else None, role)
    for (_, start), (other, end) in pairwise(spots):
        if _is_first(moment, other):
            yield from _arrow(f"trail/{moment.is_back}/{other}", start, end, role)
    has_arrived = moment.kind in {"arrive", "end"} and drawn.walk.arrived is not None
    if has_arrived and not moment.is_back and spots:
        yield from _to_pod(drawn, role)


def _is_first(moment: Moment, number: int) -> bool:
    """Return whether this is the first match of its chain. Arrows lead into a chain, but not back
    out of it.
    """
    for spot in moment.page:
        matched = [row.number for row in spot.visit.rows if row.step.is_match]
        if number in matched:
            return number == matched[0]
    return False


def _entry(first_match: _RowPosition | None, role: str) -> Iterator[Shape]:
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


def _arrow(key: str, source: _RowPosition, target: _RowPosition, role: str) -> Iterator[Shape]:
    """Draw an arrow between two rules: a loop on the right, or a curve to the other column."""
    direction = 1 if target.column > source.column else -1
    start_x = source.left if target.column < source.column else source.left + WIDE
    target_edge = target.left if direction > 0 else target.left + WIDE
    end_x = target_edge - geometry.ARROW_END_GAP * direction
    if source.column == target.column:
        controls = (start_x + geometry.LOOP_BEND, start_x + geometry.LOOP_BEND)
    else:
        bend = geometry.CROSSING_BEND * direction
        controls = (start_x + bend, end_x - bend)
    start = (start_x, source.center_y)
    end = (end_x, target.center_y)
    return draw_curved_arrow(key, start, end, controls, direction=direction, role=role)


def _to_pod(drawn: Drawn, role: str) -> Iterator[Shape]:
    box = place_of(drawn.backends, drawn.walk.endpoint)
    if box is not None:
        edge = NODE.x + NODE.w
        y = box.y + HIGH / 2
        tip_x = PODS - geometry.ARROW_END_GAP
        yield Path("way/pod", f"M{edge:g} {y:g}L{tip_x - 2:g} {y:g}", stroke=role, width=3)
        yield draw_arrowhead("way/pod/head", tip_x, y, direction=1, role=role)


def _token(moment: Moment, drawn: Drawn) -> Iterator[Shape]:
    """Draw the packet itself."""
    x, y = _where(moment, drawn)
    is_lost = (
        moment.kind == "end"
        and bool(drawn.walk.steps)
        and (drawn.is_lost or not drawn.walk.is_answered)
    )
    usual_kind = "answered" if moment.is_back else "request"
    kind = "lost" if is_lost else usual_kind
    text = "?" if kind == "request" else ""
    yield message("packet", x, y, kind, text=text, r=12, layer=9)


def _where(moment: Moment, drawn: Drawn) -> tuple[float, float]:
    if moment.kind == "ask":
        return CLIENT.x + CLIENT.w / 2, CLIENT.y + CLIENT.h + geometry.PACKET_BELOW_CLIENT
    is_without_answer = drawn.walk.arrived is not None and (
        drawn.walk.answer is None or drawn.is_lost
    )
    if moment.kind == "arrive" or (moment.kind == "end" and is_without_answer):
        box = place_of(drawn.backends, drawn.walk.endpoint)
        y = box.y + HIGH / 2 if box is not None else geometry.PACKET_WITHOUT_POD_Y
        return PODS - geometry.PACKET_BEFORE_POD, y
    if moment.kind == "end" and moment.is_back:
        return CLIENT.x + CLIENT.w + geometry.PACKET_BESIDE_CLIENT, CLIENT.y + CLIENT.h / 2
    number = moment.number if moment.step is not None else moment.number - 1
    row = _spot_of(moment, number)
    if row is None:
        return NODE.x + NODE.w / 2, _DIVIDER_Y
    return row.left + WIDE + geometry.PACKET_BESIDE_RULE, row.center_y


# -- its addresses -------------------------------------------------------------------------------


def _addresses(moment: Moment, drawn: Drawn) -> Iterator[Shape]:
    """Draw the original and the current addresses."""
    before = (
        drawn.walk.arrived.answer()
        if moment.is_back and drawn.walk.arrived is not None
        else drawn.walk.packet
    )
    now = moment.packet
    left = NODE.x + geometry.NODE_PADDING
    right = NODE.x + NODE.w - geometry.NODE_PADDING
    yield Line("table/rule", left, _DIVIDER_Y, right, _DIVIDER_Y)
    title = Words("reply", "响应") if moment.is_back else Words("packet", "数据包")
    yield bold_text("table/title", LEFT[0], _HEADING_Y, title, size=LETTERS)
    yield muted_text(
        "table/sent", _SENT_X, _HEADING_Y, Words("as it was sent", "发出时"), size=LETTERS
    )
    yield muted_text(
        "table/now", _CURRENT_X, _HEADING_Y, Words("as it is now", "现在"), size=LETTERS
    )
    packets = (before, now)
    sources = [socket_text(packet.source, packet.source_port) for packet in packets]
    destinations = [socket_text(packet.destination, packet.destination_port) for packet in packets]
    yield from _draw_address_row(1, "table/from", Words("from", "来自"), *sources)
    yield from _draw_address_row(2, "table/to", Words("to", "去往"), *destinations)


def _draw_address_row(
    row: int, key: str, label: Words, original: str, current: str
) -> Iterator[Shape]:
    y = _HEADING_Y + geometry.TABLE_PITCH * row
    original_text = fit(original, geometry.ADDRESS_WIDTH, LETTERS)
    current_text = fit(current, geometry.ADDRESS_WIDTH, LETTERS)
    is_changed = original != current
    weight = 600 if is_changed else 400
    yield muted_text(f"{key}/name", LEFT[0], y, label, size=LETTERS)
    yield muted_text(f"{key}/was", _SENT_X, y, original_text, size=LETTERS)
    yield body_text(f"{key}/now", _CURRENT_X, y, current_text, size=LETTERS, weight=weight)
    if is_changed:
        yield Icon(f"{key}/swap", _SWAP_ICON_X, y, "swap", size=13, fill="orange")


def _meter(moment: Moment, drawn: Drawn) -> Iterator[Shape]:
    """Draw the number of checked rules and of hops."""
    walk = drawn.walk
    done = _asked(moment, walk)
    made = walk.steps if moment.is_back else walk.steps[: moment.number + 1]
    hops = len({(step.hook, step.table, step.chain) for step in made})
    x = METER.x
    hops_text = Words(f"chains passed: {hops}", f"经过的链：{hops}")
    yield muted_text("meter/hops", x, _HEADING_Y, hops_text, size=LETTERS)
    asked = Words(f"checked: {done} of {walk.rules_asked}", f"已检查：{done} / {walk.rules_asked}")
    yield bold_text("meter/asked", x, _HEADING_Y + geometry.TABLE_PITCH, asked, size=LETTERS)
    yield Rect("meter", *METER, r=5, fill="paper", stroke="line")
    width = max(0.1, METER.w * done / max(1, walk.rules_asked))
    yield Rect("meter/done", x, METER.y, width, METER.h, r=5, fill="orange", layer=1)


def _asked(moment: Moment, walk: Walk) -> int:
    """Return the number of rules checked so far. If the walk was recorded without misses, the total
    is spread over the path.
    """
    if moment.is_back or moment.kind in {"arrive", "end"}:
        return walk.rules_asked
    made = moment.number + 1
    return round(walk.rules_asked * made / max(1, len(walk.steps)))
