"""The same packet in several modes, side by side: the number of checks, the rewritten addresses,
and what the Pod sees.

Each mode has a column, and each chain or lookup has a row. All columns advance together, one row at
a time, so you can see one mode finish while another is still checking its chains.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Literal, NamedTuple

import pandas as pd

from k8sedu.kube.proxy.packet import Step, Walk
from k8sedu.kube.proxy.views.course import rule_count
from k8sedu.kube.proxy.views.modes_lecture import modes_lecture
from k8sedu.kube.proxy.views.packet.film import STEP_US, WalkError
from k8sedu.kube.proxy.views.packet.words import ENDS
from k8sedu.kube.proxy.views.rule_words import done, short_chain
from k8sedu.kube.views.message import message
from k8sedu.language import Words, inflected, plural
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
LETTERS = 14.0
TOP = 52.0
ROW = 21.5
ROWS = 13
FOOT = 338.0
HOOKS = {
    "PREROUTING": "blue",
    "OUTPUT": "blue",
    "INPUT": "purple",
    "FORWARD": "purple",
    "POSTROUTING": "sky",
}
"""Hook of a row → color at its edge."""
LONG = {"iptables": "iptables", "ipvs": "IPVS", "nftables": "nftables", "userspace": "userspace"}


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
    groups: list[list[Step]] = []
    for step in walk.steps:
        if groups and (groups[-1][-1].hook, groups[-1][-1].table, groups[-1][-1].chain) == (
            step.hook,
            step.table,
            step.chain,
        ):
            groups[-1].append(step)
        else:
            groups.append([step])
    return tuple(
        Hop(group[0].hook, short_chain(group[0]), len(group), _effect(group)) for group in groups
    )


def _effect(group: Sequence[Step]) -> Words:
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
            return done(verdict)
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
    columns_of_walks = _checked(walks)
    columns = [(walk, hops(walk)) for walk in columns_of_walks]
    longest = max(len(hops) for _, hops in columns)
    frames = tuple(
        Frame(
            at * STEP_US,
            "start" if at == 0 else "end" if at == longest + 1 else "hop",
            "",
            modes_scene(columns, at, node),
        )
        for at in range(longest + 2)
    )
    more.setdefault("title", Words("The same packet in every mode", "同一个数据包，不同的模式"))
    more.setdefault("lecture", modes_lecture(columns_of_walks, more["title"]))
    ends = Jump(Words("end", "结束"), (len(frames) - 1,))
    return Document(
        frames=frames,
        jumps=(ends,),
        legend=LEGEND,
        pace="step",
        end_us=len(frames) * STEP_US,
        language=language,
        theme=theme,
        **more,
    )


four_modes = player_of(four_modes_film, "four_modes")


def _checked(walks: Mapping[str, Walk] | Iterable[Walk]) -> list[Walk]:
    walk_list = list(walks.values() if isinstance(walks, Mapping) else walks)
    if not 1 <= len(walk_list) <= 4:
        raise WalkError(f"got {len(walk_list)} walks, expected one to four")
    goals = {
        (walk.packet.source, walk.packet.destination, walk.packet.destination_port)
        for walk in walk_list
    }
    if len(goals) > 1:
        raise WalkError(
            f"got walks of {len(goals)} different packets, expected the same packet in each mode"
        )
    return walk_list


def modes_scene(
    columns: Sequence[tuple[Walk, tuple[Hop, ...]]], at: int, node: Any = None
) -> Scene:
    """Return the picture after a number of hops; each column shows its path so far."""
    width = (WIDTH - GAP * (len(columns) - 1)) / len(columns)
    most = max(walk.rules_asked for walk, _ in columns)
    shapes = [
        shape
        for place, (walk, hops) in enumerate(columns)
        for shape in _column(walk, hops, at, x=(width + GAP) * place, width=width, most=most)
    ]
    if node is not None:
        shapes += [
            muted_text(
                f"{walk.mode}/rules", x + 14, 38, _rules(rule_count(node, walk.mode)), size=LETTERS
            )
            for x, (walk, _) in zip(
                ((width + GAP) * place for place in range(len(columns))), columns, strict=True
            )
        ]
    return Scene(
        shapes=tuple(shapes),
        caption=_caption(columns, at),
        width=WIDTH,
        height=HEIGHT,
        card_width=0,
    )


def _rules(count: int) -> Words:
    shown = f"{count:,}".replace(",", "\u202f")
    return Words(f"{shown} {inflected(count, 'rule')}", f"{shown} 条规则")


def _caption(columns: Sequence[tuple[Walk, tuple[Hop, ...]]], at: int) -> Words:
    packet = columns[0][0].packet
    if at == 0:
        way = f"{packet.source} → {packet.destination}:{packet.destination_port}"
        return Words(
            f"**The same packet, {way},** enters a node in {plural(len(columns), 'mode')}.",
            f"**同一个数据包 {way}，** 以 {len(columns)} 种模式进入节点。",
        )
    done_ = [LONG[walk.mode] for walk, hops in columns if len(hops) <= at]
    if len(done_) < len(columns):
        names = ", ".join(done_)
        here = Words(
            f"Finished: {names}." if done_ else "None has finished yet.",
            f"{names} 已走完。" if done_ else "都还没有走完。",
        )
        return Words(f"**Hop {at}.** {here.en}", f"**第 {at} 站。** {here.zh}")
    asked = sorted((walk.rules_asked, LONG[walk.mode]) for walk, _ in columns)
    summary = ", ".join(f"{name} {count}" for count, name in asked)
    zh = "，".join(f"{name} {count} 次" for count, name in asked)
    masked = [LONG[walk.mode] for walk, _ in columns if walk.is_masqueraded]
    english = (
        f" The Pod sees the client IP except in {', '.join(masked)}."
        if masked and len(masked) < len(columns)
        else ""
    )
    chinese = f"只有 {'、'.join(masked)} 模式下 Pod 看不到客户端地址。" if english else ""
    return Words(f"**Checks: {summary}.**{english}", f"**比较次数：{zh}。** {chinese}")


def _column(
    walk: Walk, found: tuple[Hop, ...], at: int, *, x: float, width: float, most: int
) -> Iterator[Shape]:
    key = walk.mode
    is_done = at >= len(found)
    count = Words(plural(min(at, len(found)), "hop"), f"{min(at, len(found))} 站")
    yield Rect(f"{key}/box", x, 0, width, HEIGHT, r=10, fill="card", stroke="line")
    yield bold_text(f"{key}/name", x + 14, 20, LONG[walk.mode], size=14)
    yield muted_right(f"{key}/hops", x + width - 14, 20, count, size=LETTERS)
    yield from _rows(key, found, at, x, width)
    yield Line(f"{key}/rule", x + 12, FOOT, x + width - 12, FOOT)
    yield from _foot(walk, found, at, x=x, width=width, most=most, is_done=is_done)


def _rows(key: str, found: tuple[Hop, ...], at: int, x: float, width: float) -> Iterator[Shape]:
    first = max(0, len(found) - ROWS)
    if first:
        more = Words(plural(first, "earlier hop"), f"前面还有 {first} 站")
        right = x + width - 14
        yield muted_right(f"{key}/more", right, 38, more, size=LETTERS)
    for place, hop in enumerate(found[first:], first):
        y = TOP + ROW * (place - first)
        yield from _hop(f"{key}/{place}", hop, Box(x, y, width, ROW), place, at)
    here = min(at, len(found)) - 1
    if 0 <= here < len(found) and at <= len(found):
        y = TOP + ROW * max(0, here - first) + 10
        yield message(f"{key}/packet", x + width - 24, y, "request", text="?", r=12, layer=9)
    elif at == 0:
        yield message(f"{key}/packet", x + width - 24, 42, "request", r=5, layer=9)


def _hop(own: str, hop: Hop, box: Box, place: int, at: int) -> Iterator[Shape]:
    """Draw one hop. Its appearance shows whether the packet has reached it, and whether it changed
    the packet.
    """
    is_made = place < at
    hook = HOOKS.get(hop.hook, "orange") if is_made else "line"
    yield Rect(f"{own}/hook", box.x + 10, box.y + 1, 4, 17, fill=hook, layer=1)
    is_strong = is_made and hop.effect.en and hop.title.en not in {"routing", "conntrack"}
    if is_strong:
        fill = "orange"
        stroke = "orange"
        ink = "on:orange"
    else:
        fill, stroke, ink = ("paper", "line", "ink") if is_made else ("card", "line", "muted")
    rect = Rect(
        own,
        box.x + 17,
        box.y,
        box.w - 28,
        19.5,
        r=4,
        fill=fill,
        stroke=stroke,
        layer=1,
        label=hop.title,
        details=_details(hop),
    )
    text = fit(hop.effect if is_strong else hop.title, box.w - 58, LETTERS)
    rows = [TextRow("text", text, left=7, fill=ink)]
    if is_made and at - 1 != place:
        rows.append(TextRow("asked", str(hop.asked), right=7, fill=ink))
    yield from named_box(rect, *rows, size=LETTERS)


def _details(hop: Hop) -> tuple[tuple[str | Words, str | Words], ...]:
    return (
        (Words("hook", "钩子"), hop.hook or "–"),
        (Words("chain or lookup", "链或查找"), hop.title),
        (Words("checks", "检查次数"), str(hop.asked)),
        (Words("effect", "效果"), hop.effect if hop.effect.en else "–"),
    )


def _foot(
    walk: Walk, found: tuple[Hop, ...], at: int, *, x: float, width: float, most: int, is_done: bool
) -> Iterator[Shape]:
    """Draw the number of checks, and the outcome."""
    key = walk.mode
    total = sum(hop.asked for hop in found)
    made = (
        walk.rules_asked
        if is_done
        else round(walk.rules_asked * sum(hop.asked for hop in found[:at]) / max(1, total))
    )
    yield bold_text(
        f"{key}/asked",
        x + 14,
        FOOT + 17,
        Words(f"checks: {made}", f"检查：{made} 次"),
        size=LETTERS,
    )
    whole = width - 28
    yield Rect(
        f"{key}/meter", x + 14, FOOT + 30, whole, 10, r=5, fill="paper", stroke="line", layer=1
    )
    yield Rect(
        f"{key}/meter/done",
        x + 14,
        FOOT + 30,
        max(0.1, whole * made / max(1, most)),
        10,
        r=5,
        fill="orange",
        stroke=None,
        layer=2,
    )
    if not is_done:
        return
    for place, (name, result) in enumerate(_end(walk)):
        y = FOOT + 62 + 22 * place
        yield muted_text(f"{key}/end/{place}", x + 14, y, name, size=LETTERS)
        text = fit(result, width - 74, LETTERS)
        yield bold_right(f"{key}/end/{place}/said", x + width - 14, y, text, size=LETTERS)
    good = walk.is_answered
    yield Icon(
        f"{key}/end/icon",
        x + width - 16,
        FOOT + 17,
        "check" if good else "cross",
        size=14,
        fill="green" if good else "vermillion",
    )


def _end(walk: Walk) -> Iterator[tuple[Words, Words]]:
    yield Words("end", "结果"), ENDS[walk.outcome]
    yield Words("Pod", "Pod"), Words(*(walk.endpoint or "–",) * 2)
    yield Words("sees", "看到"), Words(*(walk.arrived.source if walk.arrived else "–",) * 2)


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
