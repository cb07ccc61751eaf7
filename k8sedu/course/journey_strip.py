"""Draw the shop's journey as a strip above each core lesson, with the lesson's stop highlighted.

The strip is an image in the lesson's first cell, so it needs neither a kernel nor a script. An
image cannot always learn the page's theme, so each box has a background of its own.
"""

import base64
import re
from typing import NamedTuple

from k8sedu.language import Words


class Stop(NamedTuple):
    """One box of the strip, and the lessons in which it is highlighted."""

    name: Words
    action: Words
    width: int
    lessons: tuple[str, ...] = ()


STOPS = (
    Stop(Words("you", "你"), Words("deploy", "部署"), 50),
    Stop(
        Words("etcd", "etcd"),
        Words("stores", "保存"),
        50,
        ("raft_election", "term_and_revision", "two_trees", "lease"),
    ),
    Stop(Words("scheduler", "调度器"), Words("places", "选节点"), 78, ("borg", "kube_scheduler")),
    Stop(Words("Service", "Service"), Words("routes", "转发"), 62, ("service_and_endpoints",)),
    Stop(Words("customer", "顾客"), Words("shops", "购物"), 68),
)
ALT_TEXT = Words(
    "The journey of your shop: you deploy it, etcd stores it, the scheduler places it, and a"
    " Service routes customers to it. The station of this lesson: {}.",
    "网店的旅程：你部署它，etcd 保存它，调度器为它选节点，Service 把顾客的请求转发给它。"
    "本课所在的一站：{}。",
)
GAP = 12
HEIGHT = 40
NAME_BASELINE = 17
ACTION_BASELINE = 32
WIDTH = sum(stop.width + GAP for stop in STOPS) - GAP
"""It fits a phone without shrinking."""
STYLE = (
    "text{font:12px system-ui,sans-serif;text-anchor:middle;fill:#202124}"
    "rect{fill:#f1f3f4}.action{fill:#5f6368}path{fill:none;stroke:#888;stroke-width:1.5}"
    "@media(prefers-color-scheme:dark){rect{fill:#2d3035}text{fill:#e8eaed}.action{fill:#b0b5bb}}"
    ".lit rect{fill:#e69f00}.lit text{fill:#111}.lit .name{font-weight:700}"
)
BLOCK = re.compile(r'<div class="k8sedu-strip">.*?</div>\s*', re.DOTALL)


def add_strip(text: str, lesson: str, language: str) -> str:
    """Return a lesson's first text with the strip below its heading. An elective has no strip."""
    station = next((stop for stop in STOPS if lesson in stop.lessons), None)
    if station is None:
        return text
    picture = base64.b64encode(_draw_strip(station, language).encode()).decode()
    alt_text = ALT_TEXT.in_(language).format(station.name.in_(language))
    image = f"![{alt_text}](data:image/svg+xml;base64,{picture})"
    heading, _, body = text.partition("\n\n")
    return f'{heading}\n\n<div class="k8sedu-strip">\n\n{image}\n\n</div>\n\n{body}'


def remove_strip(text: str) -> str:
    """Return a text without the strip, whose letters are too small for a slide."""
    return BLOCK.sub("", text)


def _draw_strip(station: Stop, language: str) -> str:
    shapes: list[str] = []
    left = 0
    for stop in STOPS:
        if shapes:  # an arrowhead in the gap before this box
            shapes.append(f'<path d="M{left - GAP // 2} {HEIGHT // 2}m-2-4l4 4-4 4"/>')
        class_attribute = ' class="lit"' if stop == station else ""
        middle = left + stop.width // 2
        name = stop.name.in_(language)
        action = stop.action.in_(language)
        box = f'<rect x="{left}" width="{stop.width}" height="{HEIGHT}" rx="6"/>'
        name_label = f'<text class="name" x="{middle}" y="{NAME_BASELINE}">{name}</text>'
        action_label = f'<text class="action" x="{middle}" y="{ACTION_BASELINE}">{action}</text>'
        shapes.append(f"<g{class_attribute}>{box}{name_label}{action_label}</g>")
        left += stop.width + GAP
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{HEIGHT}"'
        f' viewBox="0 0 {WIDTH} {HEIGHT}"><style>{STYLE}</style>{"".join(shapes)}</svg>'
    )
