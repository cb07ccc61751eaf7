"""The lanes that show an amount: memory against its limit, and answered and lost requests."""

from collections.abc import Iterator
from itertools import groupby

from k8sedu.kube.kubelet.views.beat_context import mebibytes
from k8sedu.kube.kubelet.views.picture.history import History
from k8sedu.kube.kubelet.views.picture.layout import Row
from k8sedu.kube.kubelet.views.picture.states import SECOND_US, Amount
from k8sedu.language import Words, say
from k8sedu.stage.layout.text_styles import body_right, bold_text, muted_text
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, since
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Line, Path, Shape
from k8sedu.stage.scenes.text_metrics import fit, widest
from k8sedu.trace import Step

TEXT_ROW = 16.0


def draw_memory_curve(
    history: History, row: Row, axis: TimeAxis, box: Box, until_us: int
) -> Iterator[Shape]:
    """Draw the memory of a container below its limit, or that of the node below its threshold."""
    if row.kind == "node":
        node = history.trace[0].expect_frame().node
        prefix = "curve/node"
        amounts = history.node_memory
        capacity = node.memory
        bound = max(capacity - node.least, 0)
        forms = ("evicts at {n}", "{n} 时驱逐") if node.least else ("has {n}", "共 {n}")
        yield bold_text(f"{prefix}/name", 0, box.y + box.h - 12, Words("node memory", "节点内存"))
    else:
        track = history.tracks[row.pod, row.container]
        prefix = f"curve/{row.pod}/{row.container}"
        amounts = track.memory
        bound = capacity = track.spec.limit
        forms = "limit {n}", "限制 {n}"
        yield muted_text(f"{prefix}/name", 0, box.y + box.h - 9, Words("memory", "内存"))
    bottom = box.y + box.h - 2
    scale = (box.h - 9) / capacity
    bound_y = round(bottom - bound * scale, 1)
    text = say(*forms, n=mebibytes(bound))
    if widest(text) > axis.left - 4:
        text = say("{n}", "{n}", n=mebibytes(bound))
    text_y = min(bound_y, box.y + box.h - 26) + 1
    yield body_right(f"{prefix}/bound/text", axis.left - 4, text_y, text, fill="muted")
    yield Line(f"{prefix}/ground", axis.left, bottom, axis.right, bottom, width=1)
    ends = axis.left, bound_y, axis.right, bound_y
    yield Line(f"{prefix}/bound", *ends, stroke="vermillion", width=1, dashed=True, layer=NOTES)
    corners = [
        f"L{axis.x(time_us):.1f} {bottom - min(used, capacity) * scale:.1f}"
        for time_us, used in _list_corners(amounts, axis.start_us, until_us)
    ]
    if corners:
        start_x = axis.x(amounts[0].time_us)
        outline = f"M{start_x:.1f} {bottom:g}{''.join(corners)}V{bottom:g}Z"
        yield Path(f"{prefix}/used", outline, fill="purple")


def _list_corners(amounts: list[Amount], start_us: int, end_us: int) -> Iterator[tuple[int, int]]:
    ends_us = [*(amount.time_us for amount in amounts[1:]), end_us]
    for amount, next_us in zip(amounts, ends_us, strict=False):
        first_us = max(amount.time_us, start_us)
        last_us = min(next_us, end_us)
        if first_us <= last_us:
            yield first_us, amount.at(first_us)
            yield last_us, amount.at(last_us)


def draw_requests(
    history: History, pod: str, axis: TimeAxis, box: Box, until_us: int
) -> Iterator[Shape]:
    """Draw the answered requests of each second, the lost ones above them, and their number."""
    prefix = f"requests/{pod}"
    reports = [step for step in history.requests[pod] if axis.start_us < step.time_us <= until_us]
    bottom = box.y + box.h - 2
    name = Words("requests", "请求")
    if len(history.pods) > 1:
        name = fit(say("requests to {n}", "发给 {n} 的请求", n=pod), axis.left - 4)
    yield muted_text(f"{prefix}/name", 0, bottom - 9, name)
    yield Line(f"{prefix}/ground", axis.left, bottom, axis.right, bottom, width=1)
    peak = max((step.detail["served"] + step.detail["lost"] for step in reports), default=0)
    if not peak:
        return
    scale = (box.h - TEXT_ROW - 4) / peak
    for part, fill, keys in (
        ("lost", "vermillion", ("served", "lost")),
        ("served", "green", ("served",)),
    ):
        heights = [(step.time_us, sum(step.detail[key] for key in keys)) for step in reports]
        outline = "".join(
            f"M{axis.x(start_us):.1f} {bottom:g}v{-count * scale:.1f}H{axis.x(end_us):.1f}V{bottom:g}Z"
            for start_us, end_us, count in _merge_seconds(heights)
            if count
        )
        if outline:
            yield Path(f"{prefix}/{part}", outline, fill=fill)
    yield from _label_losses(prefix, reports, axis, box.y + TEXT_ROW / 2 + 1)


def _merge_seconds(counts: list[tuple[int, int]]) -> list[tuple[int, int, int]]:
    """Return the start, the end and the count of each period with one count per second."""
    periods: list[tuple[int, int, int]] = []
    for end_us, count in counts:
        start_us = end_us - SECOND_US
        if periods and periods[-1][1:] == (start_us, count):
            start_us = periods.pop()[0]
        periods.append((start_us, end_us, count))
    return periods


def _label_losses(prefix: str, reports: list[Step], axis: TimeAxis, y: float) -> Iterator[Shape]:
    """Write the number of lost requests at the end of each period with losses."""
    free_x = 0.0
    for is_losing, group in groupby(reports, key=lambda step: bool(step.detail["lost"])):
        steps = list(group)
        end_us = steps[-1].time_us
        text = say("{n:,} lost", "丢失 {n:,} 个", n=sum(step.detail["lost"] for step in steps))
        x = round(max(axis.x(end_us), axis.left + widest(text)), 1)
        if is_losing and x - widest(text) >= free_x:
            free_x = x + 6
            shape_id = f"{prefix}/count/{steps[0].time_us}"
            opacity = since(end_us)
            yield body_right(
                shape_id, x, y, text, fill="text:vermillion", opacity=opacity, layer=NOTES
            )
