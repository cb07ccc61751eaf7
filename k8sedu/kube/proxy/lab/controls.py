"""The menus, controls and settings of the lab for Services."""

from collections.abc import Iterator
from typing import Any

from k8sedu.kube.proxy.faults import FAULTS
from k8sedu.kube.proxy.frames import frame_of
from k8sedu.kube.proxy.run_objects import objects_of
from k8sedu.kube.proxy.setting_lines import SETTING_BY_KIND, find_setting
from k8sedu.kube.proxy.sim import MODES_IN_ORDER
from k8sedu.kube.proxy.sim.runs import MARGIN_MS, RERUNS
from k8sedu.kube.proxy.sim.settings import READER
from k8sedu.kube.proxy.views.live.scene import BOXES_WITH_MENUS, REPLACED
from k8sedu.kube.proxy.views.service.scene import RULE_MENU
from k8sedu.kube.proxy.views.service.words import STATES
from k8sedu.language import Words, say
from k8sedu.stage.animation.document import Action, Button, Choice, Control, Slider
from k8sedu.stage.widgets.script_listing import WHY, build_menu
from k8sedu.trace import Trace
from k8sedu.trace.script import WAITING

WALK = Action("walk", Words("follow a packet", "跟随一个数据包"))
MENUS = {
    **{state: build_menu(FAULTS, state) for state in (*STATES, REPLACED, *BOXES_WITH_MENUS)},
    RULE_MENU: (WALK, WHY),
}
LINE_BY_SLIDER = {
    "scale": "scale {}",
    "rate": "rate {}",
    "grace": "grace {}s",
    "sync_period": "sync_period {}s",
}
SETTING_BY_CONTROL = {
    "mode": "mode",
    "affinity": "affinity_seconds",
    "nodes": "nodes",
    "policy": "internal_policy",
    "external": "external_policy",
}
PERIOD_LABELS = {
    "grace": Words("grace period", "宽限期"),
    "sync_period": Words("minimum sync period", "最小同步周期"),
}
AFFINITIES_S = (0, 5, 10_800)
"""Timeouts of session affinity; the last one is the Kubernetes default."""
POLICIES = (("Cluster", "Cluster"), ("Local", "Local"))
OUTSIDE_PER_S = 4


def list_controls(trace: Trace) -> Iterator[Control]:
    """Yield the controls that add lines, with the values at the end of the script."""
    count = count_desired_pods(trace)
    yield Slider("scale", Words("Pods", "Pod 数"), low=0, high=max(8, count), step=1, value=count)
    rate = find_setting(trace, "requests_per_s", trace.duration_us)
    label = Words("connections per second", "每秒连接数")
    if trace.parameters.nodes > 1:
        label = Words("connections/s per client", "每个客户端的每秒连接数")
    yield Slider("rate", label, low=0, high=max(30, rate), step=1, value=rate)
    yield Button("rollout", Words("Replace all Pods", "替换所有 Pod"))
    for kind, label in PERIOD_LABELS.items():
        period_s = find_setting(trace, SETTING_BY_KIND[kind], trace.duration_us) / 1_000
        yield Slider(
            kind, label, low=0, high=max(8, period_s), step=0.5, value=period_s, form="{} s"
        )


def count_desired_pods(trace: Trace) -> int:
    """Return the number of Pods at the end of a run, without the extra Pod of a rollout."""
    pod_by_name = frame_of(trace[-1]).pods
    pods = pod_by_name.values()
    rollouts = (line for line in trace.script if line.kind == "rollout" and line.outcome == WAITING)
    extra_pods = (pod_by_name[line.outcomes[-1][1].values.pod] for line in rollouts)
    surge = sum(pod.state in ("starting", "running") for pod in extra_pods)
    return max(0, sum(pod.state in ("starting", "running") for pod in pods) - surge)


def list_settings(trace: Trace) -> Iterator[Control]:
    """Yield the controls that start the run over."""
    settings = trace.parameters
    modes = tuple((name, name) for name in MODES_IN_ORDER)
    yield Choice("mode", Words("mode", "模式"), modes, settings.mode)
    timeouts = tuple(
        (str(seconds), say("{s} s", "{s} 秒", s=seconds) if seconds else Words("none", "无"))
        for seconds in sorted({*AFFINITIES_S, settings.affinity_seconds})
    )
    label = Words("session affinity", "会话亲和性")
    yield Choice("affinity", label, timeouts, str(settings.affinity_seconds))
    if not objects_of(settings).nodes:  # otherwise, the user's manifests name the nodes
        counts = tuple((str(count), str(count)) for count in sorted({1, 2, 3, settings.nodes}))
        yield Choice("nodes", Words("nodes", "节点数"), counts, str(settings.nodes))
    yield Choice("policy", Words("internal policy", "内部策略"), POLICIES, settings.internal_policy)
    default_policy = "Cluster" if settings.get("outside_per_s") else ""
    options = (("", Words("none", "无")), *POLICIES)
    policy = settings.get("external_policy", default_policy)
    yield Choice("external", Words("external policy", "外部策略"), options, policy)


def rerun_with_setting(trace: Trace, control: str, value: Any) -> Trace:
    """Repeat a run with the setting that a control has chosen, until shortly after its script."""
    settings = RERUNS.parameters_of(trace).settings
    changes = {SETTING_BY_CONTROL[control]: int(value) if str(value).isdecimal() else value}
    if control == "external":  # the policy would show nothing without an outside client
        changes["outside_per_s"] = (settings.outside_per_s or OUTSIDE_PER_S) if value else 0
    settings = READER.read_group(settings._replace(**changes))
    last_us = max((line.outcomes[-1][0] for line in trace.script), default=0)
    duration_us = min(trace.duration_us, 1_000 * (last_us // 1_000 + MARGIN_MS))
    return RERUNS.rerun(trace, settings=settings, duration_us=duration_us)


def list_examples(trace: Trace) -> tuple[str, ...]:
    """Return the lines that the prompt suggests, with a Pod that runs at the end."""
    names = [name for name, pod in frame_of(trace[-1]).pods.items() if pod.state == "running"]
    verbs = ("crash", "delete", "unready", "ready")
    pod_lines = (f"{verb} {name}" for name in names[:1] for verb in verbs)
    lines = (*pod_lines, "scale 5", "rate 20", "rollout", "grace 0.5s", "sync_period 4s")
    if trace.parameters.protocol != "TCP":
        return lines
    service = objects_of(trace.parameters).service.name
    return (*lines, f"customers to {service}: 20/s, each takes 100ms")
