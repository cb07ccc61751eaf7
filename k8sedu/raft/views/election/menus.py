"""The labels of the lab: menus of servers and messages, and the controls beside the picture.

This module contains only names and labels; the lab implements the actions.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.language import Words
from k8sedu.raft.faults import FAULTS
from k8sedu.stage.animation.document import Action, Button, Choice, Control, Range, Slider, Toggle
from k8sedu.stage.widgets.history import UNDO
from k8sedu.stage.widgets.script_listing import build_menu

_SERVER_STATES = {
    "node-up": ("running", "member", "follower"),
    "node-leader": ("running", "member", "leader"),
    "node-outside": ("running", "spare"),
    "node-learner": ("running", "member", "learner"),
    "node-stopped": ("stopped",),
    "node-paused": ("paused",),
}

MENUS: Mapping[str, tuple[Action, ...]] = {
    **{name: build_menu(FAULTS, *states, "connected") for name, states in _SERVER_STATES.items()},
    **{
        f"{name}-cut": build_menu(FAULTS, *states, "cut off")
        for name, states in _SERVER_STATES.items()
    },
    "message": build_menu(FAULTS, "in flight", has_why=False),
    "stop": (Action("crash", ""),),
    "start": (Action("restart", ""),),
}
"""Menu of a shape → its actions."""

BUTTONS = (
    Button("stop_leader", Words("Crash the leader", "使领导者崩溃"), is_harmful=True),
    Button("request", Words("client request", "客户端请求")),
)
MORE_BUTTONS = (
    Button("restart_all", Words("Restart crashed servers", "重启已崩溃的服务器")),
    Button("heal", Words("heal network", "恢复网络")),
    Button("align", Words("align timers", "对齐定时器")),
    Button("spread", Words("spread timers", "拉开定时器")),
)


def list_actions(loss: float) -> tuple[Control, ...]:
    """Return the controls that add a line, the important ones first."""
    label = Words("lost messages", "消息丢失率")
    percent = round(100 * loss)
    slider = Slider(
        id="loss", label=label, low=0, high=max(60, percent), step=5, value=percent, form="{} %"
    )
    return (*BUTTONS, slider, *MORE_BUTTONS)


def list_settings(
    parameters: Mapping[str, Any], scenes: Mapping[str, Words]
) -> tuple[Control, ...]:
    """Return the controls that start over, with the values of the current run."""
    options = (("free", Words("your run", "自己的运行")), *scenes.items())
    return (
        _build_timeout_range(parameters),
        Choice("scene", Words("scenario", "场景"), options, "free"),
        *_build_sliders(parameters),
        *_build_toggles(parameters),
        Button("seed", Words("new seed", "换种子")),
    )


def controls(
    parameters: Mapping[str, Any], scenes: Mapping[str, Words], *, loss: float = 0.0
) -> tuple[Control, ...]:
    """Return all controls of the lab."""
    return (*list_actions(loss), *list_settings(parameters, scenes), UNDO)


def _build_sliders(parameters: Mapping[str, Any]) -> Iterator[Slider]:
    if "situation" not in parameters:  # a situation fixes the servers
        label = Words("servers", "服务器数")
        yield Slider(id="size", label=label, low=1, high=9, step=1, value=parameters["size"])
    delay_ms = parameters["network"]["delay_ms"]
    max_delay_ms = delay_ms[1] if isinstance(delay_ms, list | tuple) else delay_ms
    label = Words("delay up to", "最大延迟")
    yield Slider(id="delay", label=label, low=1, high=60, step=1, value=max_delay_ms, form="{} ms")
    label = Words("spare servers", "组外服务器")
    yield Slider(id="spares", label=label, low=0, high=3, step=1, value=parameters["spares"])


def _build_toggles(parameters: Mapping[str, Any]) -> Iterator[Toggle]:
    config = parameters["config"]
    yield Toggle("pre_vote", Words("PreVote", "PreVote 预投票"), config["pre_vote"])
    yield Toggle(
        "check_quorum", Words("CheckQuorum", "CheckQuorum 多数检查"), config["check_quorum"]
    )
    yield Toggle("clients", Words("clients", "客户端"), parameters["clients"]["count"] > 0)


def _build_timeout_range(parameters: Mapping[str, Any]) -> Range:
    config = parameters["config"]
    tick_ms = parameters["tick_us"] / 1000
    low = config["election_ticks_min"] * tick_ms
    high = config["election_ticks_max"] * tick_ms
    label = Words("election timeout", "选举超时")
    return Range(
        id="timeouts",
        label=label,
        low=min(50, low),
        high=max(600, high),
        step=10,
        value=(low, high),
        form="{}–{} ms",
    )
