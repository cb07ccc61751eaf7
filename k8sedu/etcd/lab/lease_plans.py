"""The predefined plans of the lease lab, and the controls beside its picture.

This module contains only labels and client commands; the laboratory implements the actions.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.etcd.lab.menus import CRASH_LEADER, RESTART_MEMBERS
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Button, Choice, Control, Slider

CLIENTS = ("c1", "c2")

TWO_CLIENTS = (
    'at 500 request "grant 1 10" to c1',
    'at 520 request "grant 2 10" to c2',
    'at 700 request "put /a/addr 10.0.0.1 lease 1" to c1',
    'at 700 request "put /a/load 0.4 lease 1" to c1',
    'at 700 request "put /a/lock c1 lease 1" to c1',
    'at 700 request "put /b/addr 10.0.0.2 lease 2" to c2',
    'at 800 request "keep 1" to c1',
    'at 2000 request "keep 2" to c2',
)
EXAMPLE = "renewed"
"""The plan that the lab opens with."""

SCENES: dict[str, tuple[Words, tuple[str, ...]]] = {
    "own": (Words("your run", "自己的操作"), ()),
    EXAMPLE: (Words("two clients renew their leases", "两个客户端持续续约"), TWO_CLIENTS),
    "reset": (
        Words("a new leader delays an expiry", "新领导者推迟了到期"),
        (*TWO_CLIENTS, "at 9500 crash c1", "at 13500 crash n1", "at 20000 restart n1"),
    ),
    "silence": (
        Words("a client stops renewing", "客户端不再续约"),
        (
            'at 800 request "grant 7 4" to c1',
            'at 1400 request "put /nodes/a up lease 7" to c1',
            'at 2200 request "put /nodes/a/ip 10.0.0.1 lease 7" to c1',
            'at 3000 request "keep 7" to c1',
            "at 7000 crash c1",
        ),
    ),
    "leader": (
        Words("the leader crashes and loses its countdowns", "领导者连同倒计时一起崩溃"),
        (
            'at 800 request "grant 7 4" to c1',
            'at 1400 request "put /nodes/a up lease 7" to c1',
            'at 2000 request "keep 7" to c1',
            'at 2200 request "grant 8 3" to c2',
            'at 2800 request "put /locks/cron c2 lease 8" to c2',
            "at 4500 crash n1",
        ),
    ),
    "move": (
        Words("a key moves to another lease", "键换到另一个租约"),
        (
            'at 800 request "grant 7 3" to c1',
            'at 1600 request "put /svc/web v1 lease 7" to c1',
            'at 1800 request "grant 8 9" to c2',
            'at 2600 request "put /svc/web v2 lease 8" to c2',
        ),
    ),
    "cut": (
        Words("a client is cut off and returns too late", "客户端被隔离，恢复时为时已晚"),
        (
            'at 800 request "grant 7 3" to c1',
            'at 1600 request "put /nodes/a up lease 7" to c1',
            'at 2200 request "keep 7" to c1',
            "at 4000 partition c1 | n1 n2 n3 c2 until 9000",
        ),
    ),
}
"""Predefined plans by name."""


def controls(picks: Mapping[str, Any]) -> tuple[Control, ...]:
    """Return the controls with the current selection. The last one starts the run over."""
    clients = tuple((name, name) for name in picks.get("clients", CLIENTS))
    scenes = tuple((name, label) for name, (label, _) in SCENES.items())
    ttl_slider = Slider(
        id="ttl_s",
        label=Words("TTL of a new lease", "新租约的 TTL"),
        low=2,
        high=15,
        step=1,
        value=picks["ttl_s"],
        form="{} s",
    )
    scene_choice = Choice("scene", Words("scenario", "场景"), scenes, picks["scene"])
    if not clients:
        return CRASH_LEADER, RESTART_MEMBERS, scene_choice
    client = picks["client"]
    return (
        Button("kill_client", say("Crash {c}", "使 {c} 崩溃", c=client), is_harmful=True),
        Button("restart_client", say("Restart {c}", "重启 {c}", c=client)),
        CRASH_LEADER,
        RESTART_MEMBERS,
        Choice("client", Words("client", "客户端"), clients, client),
        ttl_slider,
        Button("grant_lease", Words("Grant a lease", "申请租约")),
        Button("attach_key", Words("Attach a key", "绑定一个键")),
        Button("revoke_lease", Words("Revoke the lease", "撤销租约")),
        scene_choice,
    )
