"""The strip with the Services: how many Pods each one has, and what became of its requests."""

from functools import lru_cache
from typing import NamedTuple

from k8sedu.kube.views.cluster.names import label_object
from k8sedu.kube.views.cluster.picture.arrangement import LINE, STRIP
from k8sedu.kube.views.cluster.picture.chips import draw_endpoint_mark
from k8sedu.kube.views.cluster.picture.heads import write_label
from k8sedu.kube.views.cluster.picture.owners import is_left_out
from k8sedu.language import Words, join_with_commas, plural, say
from k8sedu.stage.layout.text_styles import body_right, body_text, bold_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Group, Rect, Shape
from k8sedu.stage.scenes.text_metrics import BOLD, fit, widest
from k8sedu.trace import Frozen

MARGIN = 9.0
MARK_ROOM = 16.0


class Traffic(NamedTuple):
    """The words about one Service."""

    key: str
    title: str
    endpoints: Words
    requests: Words
    has_losses: bool
    has_mark: bool = False
    """Whether its endpoints are marked among the Pods."""


def leaves_pods_out(frame: Frozen, key: str) -> bool:
    """Return whether the selector of a Service excludes a ready Pod of its namespace."""
    prefix = key.partition("/")[0] + "/"
    service = frame.services[key]
    return any(
        name.startswith(prefix) and is_left_out(pod, service) for name, pod in frame.pods.items()
    )


def read_traffic(frame: Frozen, key: str, *, shows_labels: bool, shows_reasons: bool) -> Traffic:
    """Return the words about a Service. They name its selector if that leaves ready Pods out, or
    might be why it has no endpoints.
    """
    service = frame.services[key]
    count = len(service.endpoints)
    facts = [Words(plural(count, "ready endpoint"), f"{count} 个就绪端点")]
    is_decisive = shows_reasons and (not count or leaves_pods_out(frame, key))
    if service.selector and (shows_labels or is_decisive):
        labels = join_with_commas(write_label(*label) for label in service.selector.items())
        facts.insert(0, say("selects {x}", "选择 {x}", x=labels))
    requests = [
        say("{answered:,} answered, {lost:,} lost", "已响应 {answered:,}，丢失 {lost:,}", **service)
    ]
    if not service.answered and not service.lost:
        requests = []
    if "per_s" in service:
        templates = "{per_s:,} requests/s", "每秒 {per_s:,} 个请求"
        if "has_customers" in service:
            templates = "{per_s:,} customers/s", "每秒 {per_s:,} 位顾客"
        facts.append(say(*templates, **service))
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
    title_width = widest(title, weight=600) + 10 + MARK_ROOM * traffic.has_mark
    requests = fit(traffic.requests, room if has_two_lines else room / 2)
    room -= title_width + (0 if has_two_lines else widest(requests) + 10)
    ink = "text:vermillion" if traffic.has_losses else "muted"
    shapes: tuple[Shape, ...] = (
        Rect(f"{shape_id}/box", 0, 0, box.w, box.h, r=6, fill="paper", stroke="line", width=1),
        bold_text(f"{shape_id}/name", MARGIN, y, title),
        body_text(f"{shape_id}/endpoints", MARGIN + title_width, y, fit(traffic.endpoints, room)),
        body_right(
            f"{shape_id}/requests", box.w - MARGIN, y + LINE * has_two_lines, requests, fill=ink
        ),
    )
    if traffic.has_mark:
        shapes += draw_endpoint_mark(shape_id, MARGIN + title_width - MARK_ROOM + 3, y)
    return Group(shape_id, box.x, box.y, shapes, layer=2, label=traffic.title)
