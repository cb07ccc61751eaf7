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
from k8sedu.kube.proxy.views.packet.line import Station, stations, whole_way
from k8sedu.kube.proxy.views.packet.panels import panels
from k8sedu.kube.proxy.views.packet.words import backends_of
from k8sedu.kube.proxy.views.pod_boxes import LETTERS, PODS, place_of, pod_boxes, pods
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
CLIENT, SERVICE = Box(0, 22, 150, 56), Box(0, 132, 150, 60)
NODE = Box(170, 0, 564, 386)
LEFT = (184.0, 463.0)
TOP = 38.0
WIDE = 257.0
TABLE = 312.0
METER = Box(572, 352, 148, 10)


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
    shapes = (
        *_left(moment, drawn),
        *_node(moment, drawn),
        *_chains(moment),
        *_trail(moment, drawn),
        *_addresses(moment, drawn),
        *_meter(moment, drawn),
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
    sender = fit(
        f"{drawn.names.get(packet.source, '')} {packet.source}".strip(), CLIENT.w - 10, LETTERS
    )
    yield from named_box(
        Rect("client", *CLIENT, r=8, fill="paper", stroke=stroke, width=width, layer=1),
        TextRow("name", Words("client", "客户端"), 20, weight=600),
        TextRow("ip", sender, 39, fill="muted"),
        size=LETTERS,
    )
    title = fit(walk.service_port or Words("no Service", "不是 Service"), SERVICE.w - 10, LETTERS)
    asked = fit(socket_text(packet.destination, packet.destination_port), SERVICE.w - 8, LETTERS)
    yield from named_box(
        Rect("service", *SERVICE, r=8, fill="tint:blue", stroke="blue", width=2, layer=1),
        TextRow("name", title, 22, weight=600),
        TextRow("ip", asked, 42),
        size=LETTERS,
    )
    for place, words in enumerate(NOTE if walk.mode != "userspace" else NOTE_USERSPACE):
        at = CLIENT.middle, SERVICE.y + 84 + 17 * place
        yield Label(f"service/note/{place}", *at, words, size=LETTERS, fill="muted")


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
    hook = f" · {moment.page[0].visit.hook}" if moment.page and moment.page[0].visit.hook else ""
    en, zh = (" · reply", " · 响应") if moment.is_back else ("", "")
    name = drawn.node.settings.node_name if drawn.node is not None else ""
    title = Words(f"{name or 'the node'}{hook}{en}", f"{name or '节点'}{hook}{zh}")
    rows = [TextRow("name", title, 21, left=16, weight=600)]
    if drawn.rules:
        rules = f"{drawn.rules:,}".replace(",", "\u202f")
        summary = Words(
            f"{drawn.walk.mode}, {rules} {inflected(drawn.rules, 'rule')}",
            f"{drawn.walk.mode}，{rules} 条规则",
        )
        rows.append(TextRow("rules", summary, 21, right=16, fill="muted"))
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
        yield bold_text(f"chain/{key}", x, y + 11, title, size=LETTERS, layer=1)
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
            yield from _dashed(
                f"{key}/rest",
                x,
                y + TITLE + ROW * line,
                _rest(spot, is_asked=is_asked),
                is_dashed=is_asked,
            )


def _rest(spot: Spot, *, is_asked: bool) -> Words:
    """Return the text for the remaining rules of a chain. Until a rule has matched, the text does
    not say whether they will be checked.
    """
    rest = spot.visit.rest
    if len(rest) == 1:
        words = short_text(rest[0], spot.visit.table)
        return fit(words, WIDE - 20, LETTERS)
    if is_asked:
        return Words(f"{len(rest)} more, not checked", f"另有 {len(rest)} 条，不再检查")
    return Words(f"{len(rest)} more", f"另有 {len(rest)} 条")


def _dashed(
    key: str, x: float, y: float, words: Words, *, is_dashed: bool = True
) -> Iterator[Shape]:
    fill, ink = ("card", "muted") if is_dashed else ("paper", "ink")
    place = x, y, WIDE, 21
    return named_box(
        Rect(f"row/{key}", *place, r=4, fill=fill, stroke="line", dashed=is_dashed, layer=1),
        TextRow("text", words, left=7, fill=ink),
        size=LETTERS,
    )


def _row(key: str, row: Row, x: float, y: float, moment: Moment) -> Iterator[Shape]:
    """Draw a rule: not reached yet, not matching, or matching."""
    step = row.step
    is_asked = row.number <= moment.number
    is_won = is_asked and step.is_match
    role = "green" if moment.is_back else "orange"
    fill, stroke = (role, role) if is_won else ("paper", "line")
    is_now = row.number == moment.number and moment.kind in {"step", "answer"}
    yield Rect(
        f"row/{key}",
        x,
        y,
        WIDE,
        21,
        r=4,
        fill=fill,
        stroke="ink" if is_now else stroke,
        width=2 if is_now else 1.5,
        layer=1,
        opacity=0.75 if is_asked and not is_won else 1.0,
        details=_details(step),
        label=_named(step),
    )
    is_missed = is_asked and not is_won
    room = 1.05 * (
        WIDE - (23 if is_missed else 12)
    )  # the estimated width is slightly too large, and the name must stay complete
    text = fit(_told(step), room, LETTERS)
    ink = f"on:{role}" if is_won else "muted" if is_asked else "ink"
    yield body_text(f"row/{key}/text", x + 7, y + 11, text, size=LETTERS, fill=ink, layer=2)
    if is_missed:
        yield Icon(
            f"row/{key}/miss", x + WIDE - 9, y + 10.5, "cross", size=11, fill="muted", layer=2
        )


def _told(step: Step) -> Words:
    words = short_rule(step)
    if step.table == "ipvs" and step.verdict.action == "DNAT":
        return Words(*(f"{word} → {step.verdict.target}" for word in words))
    if step.table in {"routing", "conntrack"}:
        return (
            done(step.verdict)
            if step.table == "conntrack"
            else Words(*map(" → ".join, zip(words, done(step.verdict), strict=True)))
        )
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


def _spot_of(moment: Moment, number: int) -> tuple[float, float, int] | None:
    """Return the left edge, the middle and the column of a step's row, if the page shows it."""
    for spot in moment.page:
        for line, row in enumerate(spot.visit.lines):
            if row.number == number:
                return (
                    LEFT[spot.column],
                    TOP + spot.y + TITLE + ROW * (line + bool(spot.visit.skipped)) + 10.5,
                    spot.column,
                )
    return None


def _trail(moment: Moment, drawn: Drawn) -> Iterator[Shape]:
    """Draw arrows between matching rows, up to the packet's position on this page."""
    role = "green" if moment.is_back else "orange"
    steps = drawn.walk.back if moment.is_back else drawn.walk.steps
    made = [number for number, step in enumerate(steps[: moment.number + 1]) if step.is_match]
    spots = [(number, spot) for number in made if (spot := _spot_of(moment, number)) is not None]
    yield from _entry(moment, [spot for _, spot in spots[:1]], made, role)
    for (_, start), (other, end) in pairwise(spots):
        if _is_first(moment, other):
            yield from _arrow(f"trail/{moment.is_back}/{other}", start, end, role)
    if (
        moment.kind in {"arrive", "end"}
        and not moment.is_back
        and spots
        and drawn.walk.arrived is not None
    ):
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


def _entry(
    moment: Moment, first: list[tuple[float, float, int]], made: list[int], role: str
) -> Iterator[Shape]:
    """Draw the arrows from the client to the Service, and into the node."""
    if moment.is_back:
        return
    x = CLIENT.x + CLIENT.w / 2
    top = CLIENT.y + CLIENT.h
    yield Line("way/service", x, top + 2, x, SERVICE.y - 4, stroke=role, width=3, arrow=True)
    if first and _spot_of(moment, made[0]) is not None:
        y = SERVICE.y + 30
        gx, gy, _ = first[0]
        yield Path(
            "way/node",
            f"M{SERVICE.w:g} {y:g}C{gx - 22:g} {y:g} {SERVICE.w + 22:g} {gy:g} {gx - 4:g} {gy:g}",
            stroke=role,
            width=3,
        )
        yield from _head("way/node/head", gx - 3, gy, 1, role)


def _arrow(
    key: str, start: tuple[float, float, int], end: tuple[float, float, int], role: str
) -> Iterator[Shape]:
    (x1, y1, x_end) = start
    (x2, y2, other) = end
    if x_end == other:
        edge = x1 + WIDE
        yield Path(
            key,
            f"M{edge:g} {y1:g}C{edge + 15:g} {y1:g} {edge + 15:g} {y2:g} {edge + 4:g} {y2:g}",
            stroke=role,
            width=3,
        )
        yield from _head(f"{key}/head", edge + 3, y2, -1, role)
        return
    sign = 1 if other > x_end else -1
    a, b = (x1 + WIDE, x2 - 4) if sign > 0 else (x1, x2 + WIDE + 4)
    yield Path(
        key,
        f"M{a:g} {y1:g}C{a + 11 * sign:g} {y1:g} {b - 11 * sign:g} {y2:g} {b:g} {y2:g}",
        stroke=role,
        width=3,
    )
    yield from _head(f"{key}/head", b + sign, y2, sign, role)


def _head(key: str, x: float, y: float, sign: int, role: str) -> Iterator[Shape]:
    yield Path(
        key,
        f"M{x - 6 * sign:g} {y - 5:g}L{x:g} {y:g}L{x - 6 * sign:g} {y + 5:g}",
        stroke=role,
        width=3,
    )


def _to_pod(drawn: Drawn, role: str) -> Iterator[Shape]:
    box = place_of(drawn.backends, drawn.walk.endpoint)
    if box is not None:
        edge = NODE.x + NODE.w
        y = box.y + 27
        yield Path("way/pod", f"M{edge:g} {y:g}L{PODS - 6:g} {y:g}", stroke=role, width=3)
        yield from _head("way/pod/head", PODS - 4, y, 1, role)


def _token(moment: Moment, drawn: Drawn) -> Iterator[Shape]:
    """Draw the packet itself."""
    x, y = _where(moment, drawn)
    is_lost = (
        moment.kind == "end"
        and bool(drawn.walk.steps)
        and (drawn.is_lost or not drawn.walk.is_answered)
    )
    kind = "lost" if is_lost else "answered" if moment.is_back else "request"
    text = "?" if kind == "request" else ""
    yield message("packet", x, y, kind, text=text, r=12, layer=9)


def _where(moment: Moment, drawn: Drawn) -> tuple[float, float]:
    if moment.kind == "ask":
        return CLIENT.x + CLIENT.w / 2, CLIENT.y + CLIENT.h + 24
    is_without_answer = drawn.walk.arrived is not None and (
        drawn.walk.answer is None or drawn.is_lost
    )
    if moment.kind == "arrive" or (moment.kind == "end" and is_without_answer):
        box = place_of(drawn.backends, drawn.walk.endpoint)
        return (PODS - 17, box.y + 27) if box is not None else (PODS - 17, 200)
    if moment.kind == "end" and moment.is_back:
        return CLIENT.x + CLIENT.w + 16, CLIENT.y + CLIENT.h / 2
    number = moment.number if moment.step is not None else moment.number - 1
    spot = _spot_of(moment, number)
    return (spot[0] + WIDE + 6, spot[1]) if spot is not None else (NODE.x + NODE.w / 2, TABLE - 14)


# -- its addresses -------------------------------------------------------------------------------


def _addresses(moment: Moment, drawn: Drawn) -> Iterator[Shape]:
    """Draw the original and the current addresses."""
    before = (
        drawn.walk.arrived.answer()
        if moment.is_back and drawn.walk.arrived is not None
        else drawn.walk.packet
    )
    now = moment.packet
    yield Line("table/rule", NODE.x + 16, TABLE - 14, NODE.x + NODE.w - 16, TABLE - 14)
    title = Words("reply", "响应") if moment.is_back else Words("packet", "数据包")
    yield bold_text("table/title", LEFT[0], TABLE + 2, title, size=LETTERS)
    yield muted_text(
        "table/sent", LEFT[0] + 60, TABLE + 2, Words("as it was sent", "发出时"), size=LETTERS
    )
    yield muted_text(
        "table/now", LEFT[0] + 226, TABLE + 2, Words("as it is now", "现在"), size=LETTERS
    )
    rows = (
        (
            "from",
            Words("from", "来自"),
            (before.source, before.source_port),
            (now.source, now.source_port),
        ),
        (
            "to",
            Words("to", "去往"),
            (before.destination, before.destination_port),
            (now.destination, now.destination_port),
        ),
    )
    for place, (key, words, was, is_) in enumerate(rows, 1):
        y = TABLE + 2 + 24 * place
        yield muted_text(f"table/{key}/name", LEFT[0], y, words, size=LETTERS)
        yield muted_text(
            f"table/{key}/was", LEFT[0] + 60, y, fit(socket_text(*was), 148, LETTERS), size=LETTERS
        )
        changed = was != is_
        yield body_text(
            f"table/{key}/now",
            LEFT[0] + 226,
            y,
            fit(socket_text(*is_), 148, LETTERS),
            size=LETTERS,
            weight=600 if changed else 400,
        )
        if changed:
            yield Icon(f"table/{key}/swap", LEFT[0] + 213, y, "swap", size=13, fill="orange")


def _meter(moment: Moment, drawn: Drawn) -> Iterator[Shape]:
    """Draw the number of checked rules and of hops."""
    walk = drawn.walk
    done = _asked(moment, walk)
    made = walk.steps if moment.is_back else walk.steps[: moment.number + 1]
    hops = len({(step.hook, step.table, step.chain) for step in made})
    x = METER.x
    yield muted_text(
        "meter/hops",
        x,
        TABLE + 2,
        Words(f"chains passed: {hops}", f"经过的链：{hops}"),
        size=LETTERS,
    )
    asked = Words(f"checked: {done} of {walk.rules_asked}", f"已检查：{done} / {walk.rules_asked}")
    yield bold_text("meter/asked", x, TABLE + 26, asked, size=LETTERS)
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
