"""Draw the replicated servers of the control plane: the members of etcd, and the API servers."""

from __future__ import annotations

from collections.abc import Iterator

from k8sedu.kube.views.architecture import DETAILS
from k8sedu.kube.views.cluster.layout import FONT_SIZE
from k8sedu.language import Words
from k8sedu.stage.layout.text_styles import (
    bold_text,
    muted_right,
)
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Circle, Icon, Rect, Shape
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.trace import Frozen


def draw_etcd_members(etcd: Frozen, box: Box) -> Iterator[Shape]:
    """Draw the members of etcd and mark the leader."""
    gap = min(22.0, (box.w - 26) / max(1, len(etcd.members) - 1))
    for place, (name, works) in enumerate(etcd.members.items()):
        x = box.x + 18 + gap * place
        is_leader = name == etcd.leader
        follower_stroke = "muted" if works else "grey"
        yield Circle(
            f"etcd/{name}",
            x,
            box.y + 33,
            8,
            fill="ink" if is_leader else "paper",
            stroke="ink" if is_leader else follower_stroke,
            dashed=not works,
            layer=5,
        )
        if is_leader or not works:
            yield Icon(
                f"etcd/{name}/sign",
                x,
                box.y + 34,
                "crown" if is_leader else "cross",
                size=9,
                fill="paper" if is_leader else "vermillion",
                layer=6,
            )


def draw_api_servers(components: Frozen, box: Box) -> Iterator[Shape]:
    """Draw the API servers in one bar, because a client can connect to any of them that is
    running.
    """
    servers = {
        name: component.works
        for name, component in components.items()
        if name.startswith("kube-apiserver")
    }
    is_up = any(servers.values())
    stroke = "muted" if is_up else "grey"
    yield Rect(
        "part/api",
        *box,
        r=7,
        fill="paper",
        stroke=stroke,
        dashed=not is_up,
        layer=4,
        label="API server",
        details=DETAILS["api"],
    )
    if len(servers) == 1:
        note = Words("all others talk only to it", "其他组件只与它通信")
        yield muted_right(
            "part/api/note", box.x + box.w - 12, box.y + 15, note, size=FONT_SIZE, layer=5
        )
    for place, (name, works) in enumerate(servers.items()):
        x = box.x + 10 + (box.w - 10) / len(servers) * place
        label = name if len(servers) < 4 else name.removeprefix("kube-")
        yield bold_text(
            f"server/{name}",
            x,
            box.y + 15,
            label,
            size=FONT_SIZE,
            fill="ink" if works else "muted",
            layer=5,
        )
        if not works:
            yield Icon(
                f"server/{name}/cross",
                x + text_width(label, FONT_SIZE) + 18,
                box.y + 15,
                "cross",
                size=11,
                fill="vermillion",
                layer=5,
            )
