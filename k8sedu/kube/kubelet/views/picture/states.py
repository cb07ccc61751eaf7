"""The state of a container as the picture names it, and the values that change between steps."""

from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.kubelet.messages import CONSUMER, NODE_IS_LOW
from k8sedu.kube.kubelet.views.beat_context import MEBIBYTE, read_finding
from k8sedu.kube.views.looks import POD_LOOKS, Paint
from k8sedu.language import Words, say
from k8sedu.stage.scenes.motion import Countdown, Number, Ramp
from k8sedu.text.templates import values_of
from k8sedu.trace import Frozen, Step, Trace

SECOND_US = 1_000_000
SOLID = Paint("blue", "blue", "on:blue")
PALE = Paint("tint:blue", "blue", "ink")
EMPTY = Paint("paper", "grey", "ink")
ENDING = Paint("tint:grey", "grey", "ink")
FAILED = Paint("wash:vermillion", "vermillion", "ink")


class State(NamedTuple):
    """How a state looks in a container's box and in its lane."""

    words: Words
    paint: Paint
    is_dashed: bool = False


STATES = {
    "waiting": State(Words("not started", "未启动"), EMPTY, is_dashed=True),
    "pulling": State(Words("pulling the image", "正在拉取镜像"), EMPTY, is_dashed=True),
    "no image": State(POD_LOOKS["ImagePullBackOff"].words, FAILED, is_dashed=True),
    "initializing": State(Words("running", "运行中"), PALE),
    "unready": State(POD_LOOKS["Running"].words, PALE),
    "ready": State(POD_LOOKS["Ready"].words, SOLID),
    "prestop": State(Words("preStop hook", "preStop 钩子"), ENDING),
    "last": State(Words("stops last", "最后停止"), ENDING),
    "stopping": State(Words("grace period", "宽限期"), ENDING),
    "exited": State(Words("exited", "已退出"), EMPTY),
    "failed": State(Words("exited", "已退出"), FAILED),
    "backoff": State(Words("back-off", "退避"), FAILED, is_dashed=True),
}
CONDITIONS = {"loading": Words("loading", "加载中"), "hung": Words("hung", "卡死")}
"""What a process does instead of its work → the word for it."""


def read_state(container: Frozen) -> str:
    """Return a container's key in `STATES`.

    >>> read_state(Frozen(state="running", kind="main", is_ready=False))
    'unready'
    """
    state: str = container["state"]
    if state == "ended":
        return "failed" if container["exit_code"] else "exited"
    if state != "running":
        return "backoff" if state == "backing off" else state
    if container.get("cause"):  # the kubelet has begun to stop it, but has not sent SIGTERM yet
        stop = read_finding(container, "stop")
        is_only_hook = stop.get("has_hook") and not stop.waits_for
        return "last" if container["kind"] == "sidecar" and not is_only_hook else "prestop"
    if container["kind"] == "init":
        return "initializing"
    return "ready" if container["is_ready"] else "unready"


def read_condition(container: Frozen, time_us: int) -> str:
    """Return what a container's process does at a time: a key of `CONDITIONS`, or ""."""
    changes = reversed(container.get("process", ()))
    return next((condition for since_ms, condition in changes if 1_000 * since_ms <= time_us), "")


def list_changed_containers(trace: Trace) -> Iterator[tuple[Step, str, str, Frozen | None]]:
    """Yield each step that changes a container, with its Pod, its name and its new state. The state
    is None if the Pod is gone.
    """
    old_pods = Frozen()
    for step in trace:
        pods = step.expect_frame()["pods"]
        for pod_name, pod in pods.items():
            old_pod = old_pods.get(pod_name)
            if old_pod is not pod:
                old = old_pod["containers"] if old_pod else {}
                for name, container in pod["containers"].items():
                    if old.get(name) is not container:
                        yield step, pod_name, name, container
        for pod_name in (name for name in old_pods if name not in pods):
            yield from ((step, pod_name, name, None) for name in old_pods[pod_name].containers)
        old_pods = pods


class Amount(NamedTuple):
    """A number of bytes at a time, which keeps growing at a constant rate."""

    time_us: int
    used: int
    growth: int = 0
    """In bytes per second."""

    @classmethod
    def of(cls, time_us: int, *containers: Frozen) -> Amount:
        """Return the memory that these containers use together."""
        used = sum(container["memory"] for container in containers)
        return cls(time_us, used, sum(container["growth"] for container in containers))

    def at(self, time_us: int) -> int:
        """Return the number of bytes at a later time."""
        return self.used + self.growth * (time_us - self.time_us) // SECOND_US

    def write(self, form: Words) -> Words | Countdown:
        """Return a text in which `{}` stands for the current number of mebibytes.

        >>> Amount(0, 60 * MEBIBYTE, 20 * MEBIBYTE).write(Words("{}Mi", "{}Mi")).at(2_000_000).en
        '100Mi'
        """
        if self.growth <= 0:
            number = f"{self.used / MEBIBYTE:.0f}"
            return Words(*(text.replace("{}", number) for text in form))
        unit_us = max(round(SECOND_US * MEBIBYTE / self.growth), 1)
        # A countdown rounds up, so half a unit less gives the nearest number.
        empty_us = self.time_us - round((self.used / MEBIBYTE - 0.5) * unit_us)
        return Countdown(empty_us, form, -unit_us)

    def measure_bar(self, capacity: int, width: float) -> Number:
        """Return the filled part of a bar whose whole width stands for `capacity`."""
        filled = round(width * min(self.used / capacity, 1), 1)
        if self.growth <= 0 or self.used >= capacity:
            return filled
        full_us = self.time_us + (capacity - self.used) * SECOND_US // self.growth
        return Ramp(self.time_us, full_us, filled, width)


def describe_state(container: Frozen, time_us: int) -> list[Words | Countdown]:
    """Return the texts for a container's state, from the longest to the shortest."""
    state = read_state(container)
    words = STATES[state].words
    condition = CONDITIONS.get(read_condition(container, time_us))
    due_us = 1_000 * container.until_ms
    if state == "stopping":
        form = Words("{} s left to exit", "还有 {} 秒可退出")
        forms = [say("{a}, {b}", "{a}，{b}", a=condition, b=form), form] if condition else [form]
        return [Countdown(due_us, choice, SECOND_US) for choice in forms]
    if state == "backoff" and due_us:
        forms = [Words("back-off: {} s left", "退避：还剩 {} 秒"), Words("waits {} s", "等 {} 秒")]
        return [Countdown(due_us, choice, SECOND_US) for choice in forms]
    if state in ("exited", "failed"):
        return _describe_exit(container)
    if condition is None:
        return [words]
    if state == "ready":
        return [say("{a}, but ready", "{a}，但算就绪", a=condition), condition]
    return [say("{a}, {b}", "{a}，{b}", a=condition, b=words), condition]


def _describe_exit(container: Frozen) -> list[Words | Countdown]:
    if container.reason == "OOMKilled":
        return [POD_LOOKS["OOMKilled"].words]
    if container.kind == "init" and not container.exit_code:
        return [POD_LOOKS["Completed"].words]
    return [
        say("exited with code {n}", "已退出，退出码 {n}", n=container.exit_code),
        say("exit {n}", "退出码 {n}", n=container.exit_code),
    ]


def read_evicted_usage(pod: Frozen, container: str) -> int:
    """Return the bytes that a container used when its Pod was evicted for memory, or 0. The kubelet
    reports them only for a container that has exceeded its request.
    """
    shortage = values_of(NODE_IS_LOW, pod.get("message", ""))
    if not shortage or shortage["resource"] != "memory":
        return 0
    consumers = shortage["consumers"]
    while consumer := values_of(f"{CONSUMER}{{others}}", consumers):
        if consumer["container"] == container:
            return int(Quantity(consumer["used"]).value)
        consumers = consumer["others"]
    return 0


def describe_readiness(pod: Frozen, *, is_cut: bool = False) -> list[Words]:
    """Return the texts for a Pod's readiness, from the longest to the shortest."""
    ready, total = pod.ready.split("/")
    count = say("{a} of {b} ready", "{a}/{b} 就绪", a=ready, b=total)
    containers = (container for container in pod.containers.values() if container.kind != "init")
    if is_cut or int(ready) > sum(container.is_ready for container in containers):
        # The API server hears of a change only with the kubelet's next report.
        stale = say("kubectl still shows {n}", "kubectl 仍显示 {n}", n=count)
        return [stale, count]
    if pod.is_ready and not pod.is_ending:
        effect = Words("a Service sends it requests", "Service 把请求发给它")
        short = Words("gets requests", "接收请求")
    else:
        effect = Words("a Service sends it no requests", "Service 不把请求发给它")
        short = Words("gets no requests", "收不到请求")
    return [*(say("{a}: {b}", "{a}：{b}", a=count, b=text) for text in (effect, short)), count]
