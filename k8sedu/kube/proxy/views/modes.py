"""The same packet in several modes, side by side: the number of checks, the rewritten addresses,
and what the Pod sees.

Each mode has a column, and each chain or lookup has a row. All columns advance together, one row at
a time, so you can see one mode finish while another is still checking its chains.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from typing import Any, Literal, NamedTuple

import pandas as pd

from k8sedu.kube.proxy.packet import Step, Walk
from k8sedu.kube.proxy.views.modes_lecture import modes_lecture
from k8sedu.kube.proxy.views.packet.film import STEP_US, WalkError
from k8sedu.kube.proxy.views.packet.words import OUTCOME_TITLES
from k8sedu.kube.proxy.views.rule_words import TABLE_TITLES, short_chain, short_verdict
from k8sedu.kube.proxy.views.walk_pages import rule_count
from k8sedu.kube.views.message import message
from k8sedu.language import Words, as_bilingual, inflect, plural
from k8sedu.stage.animation.document import Document, Frame, Jump, Legend
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import bold_right, bold_text, muted_right, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Icon, Line, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit
from k8sedu.stage.widgets.player import player_of

WIDTH = 904.0
HEIGHT = 460.0
GAP = 12.0
FONT_SIZE = 14.0
TOP = 52.0
ROW_HEIGHT = 21.5
MAX_ROWS = 13
FOOTER_Y = 338.0
# A column and its heading.
_PADDING = 14
_DIVIDER_INSET = 12
_TITLE_Y = 20
_SUBTITLE_Y = 38
# The packet waits above the rows, and then moves down along their right end.
_PACKET_FROM_RIGHT = 24
_PACKET_START_Y = 42
_PACKET_IN_ROW_Y = 10
# A hop is a box, with a stripe in the color of its hook on the left.
_STRIPE_X = 10
_STRIPE_WIDTH = 4
_STRIPE_HEIGHT = 17
_HOP_X = 17
_HOP_HEIGHT = 19.5
_HOP_TEXT_MARGINS = 58
# The footer has the number of checks, a meter for it, and the results.
_CHECKS_Y = FOOTER_Y + 17
_ICON_FROM_RIGHT = 16
_METER_Y = FOOTER_Y + 30
_METER_HEIGHT = 10
_RESULTS_Y = FOOTER_Y + 62
_RESULT_PITCH = 22
_RESULT_TEXT_MARGINS = 74
_MINOR_HOPS = (TABLE_TITLES["routing"], TABLE_TITLES["conntrack"])
"""Titles of the hops whose effect is not highlighted."""
HOOKS = {
    "PREROUTING": "blue",
    "OUTPUT": "blue",
    "INPUT": "purple",
    "FORWARD": "purple",
    "POSTROUTING": "sky",
}
"""Hook of a row → color at its edge."""
MODE_TITLES = {
    "iptables": "iptables",
    "ipvs": "IPVS",
    "nftables": "nftables",
    "userspace": "userspace",
}


class Hop(NamedTuple):
    """One chain or lookup on a packet's path."""

    hook: str
    title: Words
    asked: int
    """Number of rules that were checked in this chain."""
    effect: Words
    """The chain's effect on the packet; empty if the chain only jumped to the next one."""


def hops(walk: Walk) -> tuple[Hop, ...]:
    """Return a walk's chains in order, one entry each time a chain is entered."""
    by_chain = groupby(walk.steps, key=lambda step: (step.hook, step.table, step.chain))
    groups = [list(steps) for _, steps in by_chain]
    return tuple(
        Hop(group[0].hook, short_chain(group[0]), len(group), _describe_effect(group))
        for group in groups
    )


def _describe_effect(group: Sequence[Step]) -> Words:
    """Return the last change that a chain makes to the packet."""
    for step in reversed(group):
        verdict = step.verdict
        if verdict.action in {"DNAT", "REDIRECT", "connects"}:
            return Words(f"→ {verdict.target}", f"→ {verdict.target}")
        if verdict.action in {"SNAT", "MASQUERADE"}:
            return Words(f"from {step.packet.source}", f"来源改为 {step.packet.source}")
        if verdict in {"REJECT", "DROP"}:
            return Words(verdict, verdict)
        if step.table in {"routing", "conntrack"}:
            return short_verdict(verdict)
    return Words("", "")


def four_modes_film(
    walks: Mapping[str, Walk] | Iterable[Walk],
    node: Any = None,
    *,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Return a film that shows the same packet in up to four modes, side by side.

    Args:
        walks: one walk of the same packet per mode.
        node: the node of the walks, for the number of its rules.
        language: "en" or "zh"; by default, the chosen one.
        theme: the color theme.
        more: additional arguments of `Document`.

    Raises:
        WalkError: there are no walks, more than four, or walks of different packets.
    """
    walk_list = _check_walks(walks)
    columns = [(walk, hops(walk)) for walk in walk_list]
    max_hops = max(len(hops) for _, hops in columns)
    kinds = ["start", *["hop"] * max_hops, "end"]
    frames = tuple(
        Frame(hops_done * STEP_US, kind, "", modes_scene(columns, hops_done, node))
        for hops_done, kind in enumerate(kinds)
    )
    more.setdefault("title", Words("The same packet in every mode", "同一个数据包，不同的模式"))
    more.setdefault("lecture", modes_lecture(walk_list, more["title"]))
    jump_to_end = Jump(Words("end", "结束"), (len(frames) - 1,))
    return Document(
        frames=frames,
        jumps=(jump_to_end,),
        legend=LEGEND,
        pace="step",
        end_us=len(frames) * STEP_US,
        language=language,
        theme=theme,
        **more,
    )


four_modes = player_of(four_modes_film, "four_modes")


def _check_walks(walks: Mapping[str, Walk] | Iterable[Walk]) -> list[Walk]:
    walk_list = list(walks.values() if isinstance(walks, Mapping) else walks)
    if not 1 <= len(walk_list) <= 4:
        raise WalkError(f"got {len(walk_list)} walks, expected one to four")
    packets = {
        (walk.packet.source, walk.packet.destination, walk.packet.destination_port)
        for walk in walk_list
    }
    if len(packets) > 1:
        raise WalkError(
            f"got walks of {len(packets)} different packets, expected the same packet in each mode"
        )
    return walk_list


def modes_scene(
    columns: Sequence[tuple[Walk, tuple[Hop, ...]]], hops_done: int, node: Any = None
) -> Scene:
    """Return the picture after a number of hops; each column shows its path so far."""
    width = (WIDTH - GAP * (len(columns) - 1)) / len(columns)
    max_checks = max(walk.rules_asked for walk, _ in columns)
    shapes = [
        shape
        for index, (walk, hops) in enumerate(columns)
        for shape in _draw_column(
            walk, hops, hops_done, x=(width + GAP) * index, width=width, max_checks=max_checks
        )
    ]
    if node is not None:
        for index, (walk, _) in enumerate(columns):
            x = (width + GAP) * index + _PADDING
            text = _format_rule_count(rule_count(node, walk.mode))
            shapes.append(muted_text(f"{walk.mode}/rules", x, _SUBTITLE_Y, text, size=FONT_SIZE))
    return Scene(
        shapes=tuple(shapes),
        caption=_write_caption(columns, hops_done),
        width=WIDTH,
        height=HEIGHT,
        card_width=0,
    )


def _format_rule_count(count: int) -> Words:
    digits = f"{count:,}".replace(",", "\N{NARROW NO-BREAK SPACE}")
    return Words(f"{digits} {inflect(count, 'rule')}", f"{digits} 条规则")


def _write_caption(columns: Sequence[tuple[Walk, tuple[Hop, ...]]], hops_done: int) -> Words:
    first_walk, _ = columns[0]
    packet = first_walk.packet
    if hops_done == 0:
        route = f"{packet.source} → {packet.destination}:{packet.destination_port}"
        return Words(
            f"**The same packet, {route},** enters a node in {plural(len(columns), 'mode')}.",
            f"**同一个数据包 {route}，** 以 {len(columns)} 种模式进入节点。",
        )
    finished = [MODE_TITLES[walk.mode] for walk, hops in columns if len(hops) <= hops_done]
    if len(finished) < len(columns):
        names = ", ".join(finished)
        progress = Words(
            f"Finished: {names}." if finished else "None has finished yet.",
            f"{names} 已走完。" if finished else "都还没有走完。",
        )
        return Words(
            f"**Hop {hops_done}.** {progress.en}", f"**第 {hops_done} 站。** {progress.zh}"
        )
    return _summarize_walks([walk for walk, _ in columns])


def _summarize_walks(walks: Sequence[Walk]) -> Words:
    checks = sorted((walk.rules_asked, MODE_TITLES[walk.mode]) for walk in walks)
    checks_en = ", ".join(f"{name} {count}" for count, name in checks)
    checks_zh = "，".join(f"{name} {count} 次" for count, name in checks)
    masquerading = [MODE_TITLES[walk.mode] for walk in walks if walk.is_masqueraded]
    remark = Words("", "")
    if 0 < len(masquerading) < len(walks):
        remark = Words(
            f" The Pod sees the client IP except in {', '.join(masquerading)}.",
            f"只有 {'、'.join(masquerading)} 模式下 Pod 看不到客户端地址。",
        )
    return Words(f"**Checks: {checks_en}.**{remark.en}", f"**比较次数：{checks_zh}。** {remark.zh}")


def _draw_column(
    walk: Walk, path: tuple[Hop, ...], hops_done: int, *, x: float, width: float, max_checks: int
) -> Iterator[Shape]:
    key = walk.mode
    is_done = hops_done >= len(path)
    count = Words(plural(min(hops_done, len(path)), "hop"), f"{min(hops_done, len(path))} 站")
    yield Rect(f"{key}/box", x, 0, width, HEIGHT, r=10, fill="card", stroke="line")
    yield bold_text(f"{key}/name", x + _PADDING, _TITLE_Y, MODE_TITLES[walk.mode], size=14)
    yield muted_right(f"{key}/hops", x + width - _PADDING, _TITLE_Y, count, size=FONT_SIZE)
    yield from _draw_hops(key, path, hops_done, x, width)
    yield Line(f"{key}/rule", x + _DIVIDER_INSET, FOOTER_Y, x + width - _DIVIDER_INSET, FOOTER_Y)
    yield from _draw_footer(
        walk, path, hops_done, x=x, width=width, max_checks=max_checks, is_done=is_done
    )


def _draw_hops(
    key: str, path: tuple[Hop, ...], hops_done: int, x: float, width: float
) -> Iterator[Shape]:
    hidden_count = max(0, len(path) - MAX_ROWS)
    if hidden_count:
        hidden_note = Words(plural(hidden_count, "earlier hop"), f"前面还有 {hidden_count} 站")
        right = x + width - _PADDING
        yield muted_right(f"{key}/more", right, _SUBTITLE_Y, hidden_note, size=FONT_SIZE)
    for index, hop in enumerate(path[hidden_count:], hidden_count):
        y = TOP + ROW_HEIGHT * (index - hidden_count)
        yield from _draw_hop(f"{key}/{index}", hop, Box(x, y, width, ROW_HEIGHT), index, hops_done)
    packet_x = x + width - _PACKET_FROM_RIGHT
    if 0 < hops_done <= len(path):
        row = max(0, hops_done - 1 - hidden_count)
        y = TOP + ROW_HEIGHT * row + _PACKET_IN_ROW_Y
        yield message(f"{key}/packet", packet_x, y, "request", text="?", r=12, layer=9)
    elif hops_done == 0:
        yield message(f"{key}/packet", packet_x, _PACKET_START_Y, "request", r=5, layer=9)


def _draw_hop(key: str, hop: Hop, box: Box, index: int, hops_done: int) -> Iterator[Shape]:
    """Draw one hop. Its appearance shows whether the packet has reached it, and whether it changed
    the packet.
    """
    is_reached = index < hops_done
    stripe_color = HOOKS.get(hop.hook, "orange") if is_reached else "line"
    stripe = (box.x + _STRIPE_X, box.y + 1, _STRIPE_WIDTH, _STRIPE_HEIGHT)
    yield Rect(f"{key}/hook", *stripe, fill=stripe_color, layer=1)
    is_highlighted = is_reached and hop.effect.en and hop.title not in _MINOR_HOPS
    if is_highlighted:
        fill = "orange"
        stroke = "orange"
        ink = "on:orange"
    else:
        fill = "paper" if is_reached else "card"
        stroke = "line"
        ink = "ink" if is_reached else "muted"
    rect = Rect(
        key,
        box.x + _HOP_X,
        box.y,
        box.w - 2 * _PADDING,
        _HOP_HEIGHT,
        r=4,
        fill=fill,
        stroke=stroke,
        layer=1,
        label=hop.title,
        details=_list_hop_details(hop),
    )
    text = fit(hop.effect if is_highlighted else hop.title, box.w - _HOP_TEXT_MARGINS, FONT_SIZE)
    rows = [TextRow("text", text, left=7, fill=ink)]
    # In the current row, the packet takes the place of the number of checks.
    is_current = index == hops_done - 1
    if is_reached and not is_current:
        rows.append(TextRow("asked", str(hop.asked), right=7, fill=ink))
    yield from named_box(rect, *rows, size=FONT_SIZE)


def _list_hop_details(hop: Hop) -> tuple[tuple[str | Words, str | Words], ...]:
    hook = hop.hook or "–"
    effect = hop.effect if hop.effect.en else "–"
    return (
        (Words("hook", "钩子"), hook),
        (Words("chain or lookup", "链或查找"), hop.title),
        (Words("checks", "检查次数"), str(hop.asked)),
        (Words("effect", "效果"), effect),
    )


def _draw_footer(
    walk: Walk,
    path: tuple[Hop, ...],
    hops_done: int,
    *,
    x: float,
    width: float,
    max_checks: int,
    is_done: bool,
) -> Iterator[Shape]:
    """Draw the number of checks, and the outcome."""
    key = walk.mode
    checks = walk.rules_asked
    if not is_done:
        # A walk need not record every check as a step, so scale its total by the progress.
        total_steps = sum(hop.asked for hop in path)
        steps_so_far = sum(hop.asked for hop in path[:hops_done])
        checks = round(checks * steps_so_far / max(1, total_steps))
    left = x + _PADDING
    text = Words(f"checks: {checks}", f"检查：{checks} 次")
    yield bold_text(f"{key}/asked", left, _CHECKS_Y, text, size=FONT_SIZE)
    meter_width = width - 2 * _PADDING
    filled_width = max(0.1, meter_width * checks / max(1, max_checks))
    meter = (left, _METER_Y, meter_width, _METER_HEIGHT)
    filled_part = (left, _METER_Y, filled_width, _METER_HEIGHT)
    yield Rect(f"{key}/meter", *meter, r=5, fill="paper", stroke="line", layer=1)
    yield Rect(f"{key}/meter/done", *filled_part, r=5, fill="orange", stroke=None, layer=2)
    if is_done:
        yield from _draw_results(walk, x, width)


def _draw_results(walk: Walk, x: float, width: float) -> Iterator[Shape]:
    key = walk.mode
    for row, (name, result) in enumerate(_list_results(walk)):
        y = _RESULTS_Y + _RESULT_PITCH * row
        yield muted_text(f"{key}/end/{row}", x + _PADDING, y, name, size=FONT_SIZE)
        text = fit(result, width - _RESULT_TEXT_MARGINS, FONT_SIZE)
        yield bold_right(f"{key}/end/{row}/said", x + width - _PADDING, y, text, size=FONT_SIZE)
    yield Icon(
        f"{key}/end/icon",
        x + width - _ICON_FROM_RIGHT,
        _CHECKS_Y,
        "check" if walk.is_answered else "cross",
        size=14,
        fill="green" if walk.is_answered else "vermillion",
    )


def _list_results(walk: Walk) -> Iterator[tuple[Words, Words]]:
    yield Words("end", "结果"), OUTCOME_TITLES[walk.outcome]
    yield Words("Pod", "Pod"), as_bilingual(walk.endpoint or "–")
    yield Words("sees", "看到"), as_bilingual(walk.arrived.source if walk.arrived else "–")


LEGEND = (
    Legend(Words("PREROUTING or OUTPUT", "PREROUTING 或 OUTPUT"), icon="dot", role="blue"),
    Legend(Words("INPUT or FORWARD", "INPUT 或 FORWARD"), icon="dot", role="purple"),
    Legend(Words("POSTROUTING", "POSTROUTING"), icon="dot", role="sky"),
    Legend(
        Words("an address is rewritten, or a program runs", "改写地址，或程序在工作"),
        icon="dot",
        role="orange",
    ),
)


def modes_table(walks: Mapping[str, Walk] | Iterable[Walk]) -> pd.DataFrame:
    """Return a table with a row per mode. Its columns are outcome, endpoint, rules_asked int64,
    hops int64, sees, is_masqueraded bool, is_answered bool.
    """
    walk_list = list(walks.values() if isinstance(walks, Mapping) else walks)
    rows = [
        (
            walk.mode,
            walk.outcome,
            walk.endpoint,
            walk.rules_asked,
            len(hops(walk)),
            walk.arrived.source if walk.arrived else "",
            walk.is_masqueraded,
            walk.is_answered,
        )
        for walk in walk_list
    ]
    columns = [
        "mode",
        "outcome",
        "endpoint",
        "rules_asked",
        "hops",
        "sees",
        "is_masqueraded",
        "is_answered",
    ]
    return (
        pd.DataFrame(rows, columns=columns)
        .set_index("mode")
        .astype({"rules_asked": "int64", "hops": "int64"})
    )
