"""The upper part of the picture of a Service: the Service, its EndpointSlice and its DNS record.

These are records, so they are joined by thin blue arrows. No connection passes through them.
On a slide, an endpoint is drawn as a *chip*, an icon with a name, instead of a row of the table.
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.proxy.packet import socket_text
from k8sedu.kube.proxy.views.service.labels import SHORT_NAME, SIGNS, name_text, text
from k8sedu.kube.proxy.views.service.layout import Layout, bottom, right
from k8sedu.kube.proxy.views.service.moment import ServiceFacts, State, address_of
from k8sedu.kube.proxy.views.service.words import MODE_WORDS, STATES
from k8sedu.language import Words, plural
from k8sedu.stage.layout.labels import NO_LABELS, Labels, label_name, label_names
from k8sedu.stage.layout.signs import Point, thread
from k8sedu.stage.layout.text_styles import body_text, bold_text, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Group, Icon, Label, Rect, Shape
from k8sedu.stage.scenes.text_metrics import text_width, widest

ROW = 17.0
NONE = Words("none", "无")

PADDING = 12
TABLE_X = float(PADDING)
TITLE_Y = 15
FIRST_ROW_Y = 35
PHONE_FIRST_ROW_Y = 33
SINGLE_ROW_Y = 37
"""The middle of the only line below a title, as on a slide."""
TABLE_ROWS = 5
COMPACT_ROWS = 4
VALUE_X = 86.0
POD_X = 156
POD_END = 248
"""The column of the Pods in the EndpointSlice. Long names begin further left."""
CHIP_PITCH = 92.0
LONG_CHIP_PITCH = 122
WIDE_DNS = 200
"""A wider DNS record shows the qualified name."""
DNS_NAME_X = 44
PHONE_ARROW_X = 30
PORT_FIELDS = frozenset({"port", "nodePort"})
"""The fields in the second column of a wide Service."""

# The fields of the Service. A wide box has two columns, each with names and values.
_RIGHT_PADDING = 8
_WIDE_ROWS = 3
_WIDE_VALUE_X = 78.0
_WIDE_VALUE_END = 206.0
_PORT_NAME_X = 208.0
_PORT_VALUE_X = 271.0
_PORT_RIGHT_PADDING = 3
# An endpoint is a row or, on a slide, a chip.
_ROW_SIGN_X = 258
_ROW_STATE_X = 270
_ROW_STATE_WIDTH = 92
_CHIP_SIGN_X = 8
_CHIP_NAME_X = 20
_MORE_RIGHT_PADDING = 4
# The DNS record.
_DNS_TEXT_X = 10
_DNS_TITLE_Y = 13
_DNS_ANSWER_Y = 30
_DNS_ANSWER_MARGINS = 16
# The arrow from the Service to the EndpointSlice, and its notes.
_MAX_SELECTOR_ARROW_Y = 38
_SELECTOR_MARGINS = 6
_COUNT_ABOVE_ARROW = 13
_TERMS_BELOW_ARROW = 14
_PHONE_COUNT_Y = 11
_LONG_NOTE_WIDTH = 300
# The arrow from the EndpointSlice to the rules, and its note.
_PROXY_ARROW_FROM_RIGHT = 36
_PHONE_PROXY_ARROW_FROM_RIGHT = 12
_PROXY_NOTE_PLACES = {
    "page": (-9, 30, 190),
    "compact": (-9, 12, 190),
    "slide": (-9, 15, _LONG_NOTE_WIDTH),
    "phone": (7, 20, 186),
}
"""Form → the note's x and y relative to the arrow's start, and its width."""


class _FieldPlace(NamedTuple):
    """Where the name and the value of a Service's field are drawn."""

    name_x: float
    value_x: float
    value_end: float
    y: float


class Entry(NamedTuple):
    """One row of the EndpointSlice."""

    endpoint: str
    pod: str
    state: State


@lru_cache(maxsize=64)
def draw_service_box(service: ServiceFacts, layout: Layout) -> Group:
    """Draw the Service with its fields."""
    box = layout.service
    fields = tuple(_list_fields(service))
    parts = list(_draw_frame("service", box, f"Service {service.name}"))
    if service.is_missing:
        parts.append(
            muted_text("service/missing", PADDING, SINGLE_ROW_Y, Words("does not exist", "不存在"))
        )
    elif layout.form.name == "slide":
        address = socket_text(service.cluster_ip, service.port) if service.cluster_ip else "None"
        room = box.w - PADDING - _RIGHT_PADDING
        parts.append(
            text("service/ClusterIP", PADDING, SINGLE_ROW_Y, address, room, size=16, weight=600)
        )
    else:
        # A field without room is still among the details.
        # The arrow beside a compact box has the selector.
        rows = fields[1 : 1 + COMPACT_ROWS] if layout.is_compact else fields[:TABLE_ROWS]
        parts += _draw_table(rows, box, is_wide=layout.form.name == "phone")
    return Group(
        "service", box.x, box.y, tuple(parts), label=f"Service {service.name}", details=fields
    )


def _draw_frame(name: str, box: Box, title: str) -> Iterator[Shape]:
    yield Rect(f"{name}/box", 0, 0, box.w, box.h, r=8, fill="wash:blue", stroke="tint:blue")
    yield text(
        f"{name}/title",
        PADDING,
        TITLE_Y,
        title,
        box.w - 2 * PADDING,
        size=14,
        weight=600,
        fill="text:blue",
    )


def _list_fields(service: ServiceFacts) -> Iterator[tuple[str, str | Words]]:
    if service.alias:
        yield "type", "ExternalName"
        return
    if service.selector is not None:
        yield "selector", service.selector or NONE
    internal_policy = ", Local" if service.is_internal_local else ""
    yield "ClusterIP", (service.cluster_ip or "None") + internal_policy
    if service.port:
        extra_ports = f", +{service.more_ports}" if service.more_ports else ""
        protocol = "" if service.protocol == "TCP" else f" {service.protocol}"
        yield "port", f"{service.port} → {service.target_port}{protocol}{extra_ports}"
    if service.node_port:
        yield "nodePort", f"{service.node_port}" + (", Local" if service.is_external_local else "")
    if service.affinity_seconds:
        yield "affinity", f"ClientIP, {service.affinity_seconds} s"
    if service.preference:
        yield "traffic", service.preference


def _strip_label_prefixes(selector: str) -> str:
    """Drop prefixes such as `app.kubernetes.io/`, which would leave no room for the values."""
    return re.sub(r"[\w.-]+/", "…", selector)


def _draw_table(
    fields: tuple[tuple[str, str | Words], ...], box: Box, *, is_wide: bool
) -> Iterator[Label]:
    """Draw the fields in one column, or in two if the box is wide and low."""
    if is_wide:
        left_fields = [(name, value) for name, value in fields if name not in PORT_FIELDS]
        del left_fields[_WIDE_ROWS:]
        port_fields = [(name, value) for name, value in fields if name in PORT_FIELDS]
        fields = (*left_fields, *port_fields)
        places = _place_two_columns(len(left_fields), len(port_fields), box.w)
    else:
        first_place = _FieldPlace(TABLE_X, VALUE_X, box.w - _RIGHT_PADDING, FIRST_ROW_Y)
        places = _place_column(first_place, len(fields))
    spare_rows = 0 if is_wide else TABLE_ROWS - len(fields)
    shift = 0.0  # how far a selector with several lines pushes the later fields down
    for (name, value), (name_x, value_x, value_end, y) in zip(fields, places, strict=True):
        weight = 600 if name in {"selector", "ClusterIP"} and not is_wide else 400
        if name == "ClusterIP" and widest(value, weight=weight) > value_end - value_x:
            weight = 400  # narrower, so that a policy after the address is not cut off
        yield muted_text(f"service/{name}/name", name_x, y + shift, name)
        value_text: str | Words = _strip_label_prefixes(value) if isinstance(value, str) else value
        if (
            name == "selector"
            and isinstance(value_text, str)
            and widest(value_text, weight=weight) > value_end - value_x
        ):
            # Further lines have no name before them, so they may reach further left.
            line_widths = [value_end - value_x, *[value_end - name_x] * spare_rows]
            for row, line in enumerate(_break_selector(value_text, line_widths)):
                shift = ROW * row
                start = min(value_x, value_end - text_width(line))
                yield body_text(f"service/selector{row or ''}", start, y + shift, line, label=value)
        else:
            yield text(
                f"service/{name}",
                value_x,
                y + shift,
                value_text,
                value_end - value_x,
                weight=weight,
            )


def _place_column(first: _FieldPlace, count: int) -> list[_FieldPlace]:
    return [first._replace(y=first.y + ROW * row) for row in range(count)]


def _place_two_columns(left_count: int, port_count: int, width: float) -> list[_FieldPlace]:
    left = _FieldPlace(TABLE_X, _WIDE_VALUE_X, _WIDE_VALUE_END, PHONE_FIRST_ROW_Y)
    ports = _FieldPlace(_PORT_NAME_X, _PORT_VALUE_X, width - _PORT_RIGHT_PADDING, PHONE_FIRST_ROW_Y)
    return _place_column(left, left_count) + _place_column(ports, port_count)


def _break_selector(selector: str, line_widths: list[float]) -> list[str]:
    """Break a selector after its keys and values. A line that is still too wide loses its middle.

    >>> _break_selector("app=recommendation-engine,tier=web", [170, 170, 170])
    ['app=', 'recommendation-engine,', 'tier=web']
    """
    first, *pieces = re.split(r"(?<=[=,])", selector)  # each piece keeps its "=" or ","
    lines = [first]
    for piece in pieces:
        if (
            len(lines) < len(line_widths)
            and text_width(lines[-1] + piece) > line_widths[len(lines) - 1]
        ):
            lines.append(piece.lstrip())
        else:
            lines[-1] += piece
    return [label_name(line, room) for line, room in zip(lines, line_widths, strict=False)]


@lru_cache(maxsize=64)
def draw_slice_box(
    entries: tuple[Entry, ...], rest: tuple[int, int], layout: Layout, labels: Labels = NO_LABELS
) -> Group:
    """Draw the EndpointSlice. `rest` counts its folded endpoints, and the ready ones among them."""
    box = layout.slice
    parts = list(_draw_frame("slice", box, "EndpointSlice"))
    if layout.is_compact and entries:
        parts += _draw_compact_entries(entries, rest[0], box)
        return Group("slice", box.x, box.y, tuple(parts))
    is_slide = layout.form.name == "slide"
    # The positions of a slide's chips, and one more for the note about the folded endpoints.
    cells = [
        (PADDING + CHIP_PITCH * index, float(SINGLE_ROW_Y)) for index in range(len(entries) + 1)
    ]
    if any(text_width(labels[entry.pod or entry.endpoint]) > SHORT_NAME for entry in entries):
        # Only three long labels fit below the title, so a fourth goes beside it.
        left, middle, last = (PADDING + LONG_CHIP_PITCH * column for column in range(3))
        cells = [(x, SINGLE_ROW_Y) for x in (left, middle, last)]
        cells += [(last, TITLE_Y), (middle, TITLE_Y)]
    for index, entry in enumerate(entries):
        parts.append(
            _draw_chip(entry, cells[index], labels) if is_slide else _draw_row(entry, index, labels)
        )
    x, y = cells[len(entries)] if is_slide else (TABLE_X, FIRST_ROW_Y + ROW * len(entries))
    count, ready = rest
    note = Words(f"+{count} more, {ready} ready", f"另有 {count} 个，{ready} 个就绪")
    if is_slide:
        note = Words(f"+{count} more", f"另 {count} 个")
    if not count:
        note = Words("no endpoints", "没有端点")
    if count or not entries:
        parts.append(text("slice/more", x, y, note, box.w - x - _MORE_RIGHT_PADDING, fill="muted"))
    return Group("slice", box.x, box.y, tuple(parts))


def _draw_compact_entries(
    entries: tuple[Entry, ...], folded_count: int, box: Box
) -> Iterator[Shape]:
    """Draw the endpoints by name. If they need a second column, only signs show their states."""
    pitch = (box.w - PADDING) / 2
    names = label_names((entry.pod for entry in entries), pitch - _CHIP_NAME_X)
    cells = [
        (PADDING / 2 + pitch * column, FIRST_ROW_Y + ROW * row)
        for column in range(2)
        for row in range(COMPACT_ROWS)
    ]
    for entry, cell in zip(entries, cells, strict=False):
        icon, role = SIGNS[entry.state]
        name = f"slice/{entry.endpoint}"
        state = STATES[entry.state]
        parts: list[Shape] = [
            Icon(f"{name}/sign", _CHIP_SIGN_X, 0, icon, size=14, fill=role, label=state),
            name_text(f"{name}/pod", _CHIP_NAME_X, 0, entry.pod, names),
        ]
        if len(entries) + bool(folded_count) <= COMPACT_ROWS:
            parts.append(muted_text(f"{name}/state", pitch + _CHIP_SIGN_X, 0, state))
        yield Group(f"slice#{entry.endpoint}", *cell, tuple(parts))
    if folded_count:
        note = Words(f"+{folded_count} more", f"另 {folded_count} 个")
        yield muted_text("slice/more", *cells[len(entries)], note)


@lru_cache(maxsize=8)
def _place_pod_column(labels: Labels) -> tuple[float, Labels]:
    """Return where the Pods' names begin, and their labels for the room after the addresses."""
    addresses = {name: label for name, label in labels.items() if ":" in name}  # IP:PORT
    names = labels.keys() - addresses
    # Only an abbreviated name has a tooltip. If there is none, the usual column is wide enough.
    if not addresses or not any(map(labels.tooltip, names)):
        return POD_X, labels
    left = min(2 * PADDING + max(map(text_width, addresses.values())), POD_X)
    return left, label_names(names, POD_END - left)


def _draw_row(entry: Entry, index: int, labels: Labels) -> Group:
    icon, role = SIGNS[entry.state]
    name = f"slice/{entry.endpoint}"
    ink = "muted" if role == "grey" else f"text:{role}"
    weight = 400 if entry.state == "ready" else 600
    pod_x, pod_labels = _place_pod_column(labels)
    address = name_text(f"{name}/address", PADDING, 0, entry.endpoint, labels)
    pod = name_text(f"{name}/pod", pod_x, 0, entry.pod, pod_labels, fill="muted")
    sign = Icon(f"{name}/sign", _ROW_SIGN_X, 0, icon, size=14, fill=role)
    state_name = STATES[entry.state]
    state = text(
        f"{name}/state", _ROW_STATE_X, 0, state_name, _ROW_STATE_WIDTH, fill=ink, weight=weight
    )
    parts = (address, pod, sign, state)
    return Group(f"slice#{entry.endpoint}", 0, FIRST_ROW_Y + ROW * index, parts)


def _draw_chip(entry: Entry, position: Point, labels: Labels) -> Group:
    icon, role = SIGNS[entry.state]
    name = f"slice/{entry.endpoint}"
    title = entry.pod or address_of(entry.endpoint)
    parts = (
        Icon(f"{name}/sign", _CHIP_SIGN_X, 0, icon, size=17, fill=role),
        name_text(f"{name}/pod", _CHIP_NAME_X, 0, title, labels, size=16),
    )
    return Group(f"slice#{entry.endpoint}", *position, parts)


@lru_cache(maxsize=64)
def draw_dns_box(service: ServiceFacts, ready: tuple[str, ...], box: Box) -> Group:
    """Draw the DNS record of the Service. That of a headless Service has its `ready` endpoints."""
    is_wide = box.w > WIDE_DNS
    name = f"{service.name}.{service.namespace}.svc.cluster.local" if is_wide else service.name
    name_room = box.w - DNS_NAME_X - 1
    if text_width(name) > name_room:
        name = name.removesuffix(".svc.cluster.local")
    answer = service.cluster_ip or service.alias
    if ready and not answer:
        answer = address_of(ready[0]) + (f", +{len(ready) - 1}" if len(ready) > 1 else "")
    answer_text: str | Words = f"→ {answer}"
    if is_wide:
        answer_text = Words(f"resolves to {answer}", f"解析为 {answer}")
    if not answer or service.is_missing:
        answer_text = Words("has no address", "没有地址")
    frame = Rect("dns/box", 0, 0, box.w, box.h, r=8, fill="paper", stroke="grey", width=1)
    parts = (
        frame,
        bold_text("dns/title", _DNS_TEXT_X, _DNS_TITLE_Y, "DNS"),
        text("dns/name", DNS_NAME_X, _DNS_TITLE_Y, name, name_room),
        text("dns/answer", _DNS_TEXT_X, _DNS_ANSWER_Y, answer_text, box.w - _DNS_ANSWER_MARGINS),
    )
    return Group("dns", box.x, box.y, parts)


@lru_cache(maxsize=64)
def draw_arrows(service: ServiceFacts, selected: int, mode: str, layout: Layout) -> Group:
    """Draw the thin arrows from the Service to the rules, and say who follows each of them."""
    parts = [
        *_draw_selector_arrow(service, selected, layout),
        *_draw_proxy_note(service, mode, layout),
    ]
    if layout.dns is not None and layout.form.name == "page":
        x = layout.dns.middle
        parts.append(_draw_arrow("arrow/dns", (x, bottom(layout.service)), (x, layout.dns.y)))
    return Group("arrows", 0, 0, tuple(parts), layer=1)


def _draw_arrow(name: str, start: Point, end: Point) -> Group:
    return thread(name, (start, end), role="blue", width=1.4)


def _draw_selector_arrow(
    service: ServiceFacts, selected_count: int, layout: Layout
) -> Iterator[Shape]:
    count_text = Words(f"selects {plural(selected_count, 'Pod')}", f"选中 {selected_count} 个 Pod")
    # A page has room for four lines with one term of the selector each; a slide has one line.
    max_splits = 3 if layout.form.name == "page" else 0
    terms: list[str | Words] = [
        *_strip_label_prefixes(service.selector or "").split(",", max_splits)
    ]
    if not service.selector:
        count_text = Words(plural(selected_count, "endpoint"), f"{selected_count} 个端点")
    if service.selector == "":  # None means that the selector is unknown
        terms = [Words("no selector", "没有选择算符")]
    source = layout.service
    target = layout.slice
    if layout.form.name == "phone":
        yield _draw_arrow("arrow/slice", (PHONE_ARROW_X, bottom(source)), (PHONE_ARROW_X, target.y))
        position = (PHONE_ARROW_X + PADDING, bottom(source) + _PHONE_COUNT_Y)
        yield text("selects", *position, count_text, _LONG_NOTE_WIDTH, fill="text:blue")
        return
    y = source.y + min(_MAX_SELECTOR_ARROW_Y, source.h / 2)
    middle = (right(source) + target.x) / 2
    room = target.x - right(source) - _SELECTOR_MARGINS
    style = {"anchor": "middle", "fill": "text:blue"}
    yield _draw_arrow("arrow/slice", (right(source), y), (target.x - 1, y))
    yield text("selects", middle, y - _COUNT_ABOVE_ARROW, count_text, room, **style)
    for row, term in enumerate(term for term in terms if term):
        term_y = y + _TERMS_BELOW_ARROW + ROW * row
        short_term = label_name(term, room) if isinstance(term, str) else term
        tooltip = term if widest(term) > room else None
        yield text(
            f"selects/by{row or ''}", middle, term_y, short_term, room, label=tooltip, **style
        )


def _draw_proxy_note(service: ServiceFacts, mode: str, layout: Layout) -> Iterator[Shape]:
    top = bottom(layout.slice)
    watches = Words("kube-proxy watches it", "kube-proxy 监视它，")
    writes = MODE_WORDS[mode].writes
    if not service.cluster_ip:
        watches = Words("kube-proxy ignores it", "kube-proxy 不理会它，")
        writes = Words("writes no rules", "不写规则")
    lines = [watches, Words(f"and {writes.en}", writes.zh)]
    is_phone = layout.form.name == "phone"
    inset = _PHONE_PROXY_ARROW_FROM_RIGHT if is_phone else _PROXY_ARROW_FROM_RIGHT
    x = right(layout.rules) - inset
    if service.cluster_ip:
        yield _draw_arrow("arrow/rules", (x, top), (x, layout.rules.y - 1))
    dx, dy, width = _PROXY_NOTE_PLACES["compact" if layout.is_compact else layout.form.name]
    style = {"anchor": "start" if is_phone else "end", "fill": "text:blue"}
    if layout.form.name == "slide":
        line = Words(f"kube-proxy {writes.en}", f"kube-proxy {writes.zh}")
        yield text("writes/0", x + dx, top + dy, line, width, **style)
        return
    for row, line in enumerate(lines):
        yield text(f"writes/{row}", x + dx, top + dy + ROW * row, line, width, **style)
