"""The strip with the Services: how many Pods each one has, and what became of its requests."""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.views.cluster.names import label_object
from k8sedu.kube.views.cluster.picture.arrangement import LINE, STRIP
from k8sedu.kube.views.cluster.picture.heads import write_label
from k8sedu.language import Words, join_with_commas, plural, say
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Group, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, widest
from k8sedu.trace import Frozen

MARGIN = 9.0


class Traffic(NamedTuple):
    """The words about one Service."""

    key: str
    title: str
    endpoints: Words
    requests: Words
    has_losses: bool


def read_traffic(key: str, service: Frozen, *, shows_labels: bool, shows_reasons: bool) -> Traffic:
    """Return the words about a Service. Without endpoints, its selector is the first suspect."""
    count = len(service.endpoints)
    facts = [Words(plural(count, "ready endpoint"), f"{count} 个就绪端点")]
    if service.selector and (shows_labels or (shows_reasons and not count)):
        labels = join_with_commas(write_label(*label) for label in service.selector.items())
        facts.insert(0, say("selects {x}", "选择 {x}", x=labels))
    requests = [
        say("{answered:,} answered, {lost:,} lost", "已响应 {answered:,}，丢失 {lost:,}", **service)
    ]
    if not service.answered and not service.lost:
        requests = []
    if "per_s" in service:
        facts.append(say("{per_s:,} requests/s", "每秒 {per_s:,} 个请求", **service))
        if service.waiting:
            requests.append(say("{waiting:,} waiting", "等待 {waiting:,}", **service))
    title = f"Service {label_object(key)}"
    return Traffic(
        key, title, join_with_commas(facts), join_with_commas(requests), service.lost > 0
    )


@lru_cache(maxsize=256)
def draw_traffic(traffic: Traffic, box: Box) -> Shape:
    """Draw one Service. In a box of two lines, its requests stand on the second."""
    shape_id = f"service/{traffic.key}"
    y = STRIP / 2
    has_two_lines = box.h > STRIP
    room = box.w - 2 * MARGIN
    title = fit(traffic.title, room / 2.5 / BOLD)
    title_width = widest(title, weight=600) + 10
    requests = fit(traffic.requests, room if has_two_lines else room / 2)
    room -= title_width + (0 if has_two_lines else widest(requests) + 10)
    ink = "text:vermillion" if traffic.has_losses else "muted"
    shapes = (
        Rect(f"{shape_id}/box", 0, 0, box.w, box.h, r=6, fill="paper", stroke="line", width=1),
        bold_text(f"{shape_id}/name", MARGIN, y, title),
        body_text(f"{shape_id}/endpoints", MARGIN + title_width, y, fit(traffic.endpoints, room)),
        body_right(
            f"{shape_id}/requests", box.w - MARGIN, y + LINE * has_two_lines, requests, fill=ink
        ),
    )
    return Group(shape_id, box.x, box.y, shapes, layer=2, label=traffic.title)
