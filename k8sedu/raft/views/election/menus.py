"""The labels of the lab: menus of servers and messages, and the controls beside the picture.

This module contains only names and labels; the lab implements the actions.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.language import Words
from k8sedu.stage.animation.document import Action, Button, Choice, Control, Range, Slider, Toggle
from k8sedu.stage.widgets.history import UNDO

_ACTIONS = {
    "stop": Words("stop (crash)", "停止（崩溃）"),
    "restart": Words("restart", "重新启动"),
    "pause": Words("pause", "暂停"),
    "resume": Words("resume", "恢复运行"),
    "timeout": Words("time out now", "立刻超时"),
    "isolate": Words("isolate from all others", "与其他服务器隔离"),
    "reconnect": Words("reconnect", "重新连接"),
    "request": Words("send a request", "发送请求"),
    "snapshot": Words("take a snapshot", "做快照"),
    "transfer": Words("transfer leadership here", "把领导权移交给它"),
    "join": Words("add it as a voter", "加入集群（有投票权）"),
    "learn": Words("make it a learner", "设为学习者"),
    "leave": Words("remove from the group", "移出集群"),
    "drop": Words("drop", "丢弃"),
    "delay": Words("delay by 20 ms", "推迟 20 ms"),
}


def _build_menu(*names: str) -> tuple[Action, ...]:
    return tuple(Action(name, _ACTIONS[name]) for name in names)


_ACTIONS_BY_SERVER_STATE = {
    "node-up": (
        *("stop", "pause", "isolate", "timeout", "request"),
        *("transfer", "snapshot", "learn", "leave"),
    ),
    "node-leader": ("stop", "pause", "isolate", "request", "snapshot", "leave"),
    "node-outside": ("join", "learn", "stop", "isolate"),
    "node-learner": ("stop", "pause", "isolate", "join", "snapshot", "leave"),
    "node-stopped": ("restart", "isolate"),
    "node-paused": ("resume", "stop", "isolate"),
}

MENUS: Mapping[str, tuple[Action, ...]] = {
    **{state: _build_menu(*actions) for state, actions in _ACTIONS_BY_SERVER_STATE.items()},
    **{
        f"{state}-cut": _build_menu(
            *("reconnect" if name == "isolate" else name for name in actions)
        )
        for state, actions in _ACTIONS_BY_SERVER_STATE.items()
    },
    "message": _build_menu("drop", "delay"),
    "stop": (Action("stop", ""),),
    "start": (Action("restart", ""),),
}
"""Menu of a shape → its actions. A server that is cut off has "reconnect" in place of "isolate".
"""

BUTTONS = (
    Button("stop_leader", Words("Stop the leader", "停止领导者"), is_harmful=True),
    Button("restart_all", Words("Restart stopped servers", "重启已停止的服务器")),
    Button("request", Words("client request", "客户端请求")),
    Button("heal", Words("heal network", "恢复网络")),
    UNDO,
)
MORE_BUTTONS = (
    Button("align", Words("align timers", "对齐定时器")),
    Button("spread", Words("spread timers", "拉开定时器")),
    Button("seed", Words("new seed", "换种子")),
    Button("longer", Words("run 2 s longer", "再运行 2 秒")),
)


def controls(
    parameters: Mapping[str, Any], scenes: Mapping[str, Words], *, loss: float = 0.0
) -> tuple[Control, ...]:
    """Return the controls with the settings of the current run, the important ones first."""
    options = (("free", Words("your run", "自己的运行")), *scenes.items())
    return (
        _build_timeout_range(parameters),
        *BUTTONS,
        Choice("scene", Words("scenario", "场景"), options, "free"),
        *_build_sliders(parameters, loss),
        *_build_toggles(parameters),
        *MORE_BUTTONS,
    )


def _build_sliders(parameters: Mapping[str, Any], loss: float) -> Iterator[Slider]:
    if "situation" not in parameters:  # a situation fixes the servers
        label = Words("servers", "服务器数")
        yield Slider(id="size", label=label, low=1, high=9, step=1, value=parameters["size"])
    delay_ms = parameters["network"]["delay_ms"]
    max_delay_ms = delay_ms[1] if isinstance(delay_ms, list | tuple) else delay_ms
    label = Words("delay up to", "最大延迟")
    yield Slider(id="delay", label=label, low=1, high=60, step=1, value=max_delay_ms, form="{} ms")
    label = Words("loss from now on", "从现在起的丢失率")
    percent = round(100 * loss)
    yield Slider(id="loss", label=label, low=0, high=60, step=5, value=percent, form="{} %")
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
