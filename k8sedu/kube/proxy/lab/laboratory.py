"""The live laboratory for Services: kill a Pod, scale the Service, change the mode, affinity or
policy, and send one request or a thousand.

Each action is a chapter. An action in an earlier chapter removes all later chapters; "undo"
restores them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

from k8sedu.kube.proxy.lab.chapters import CHAPTER_US, Chapter, film, first_step
from k8sedu.kube.proxy.lab.lab_state import MOST, LabError, LabState
from k8sedu.kube.proxy.packet import Walk
from k8sedu.kube.proxy.sim import MODES_IN_ORDER
from k8sedu.kube.proxy.views.walk_words import ended
from k8sedu.language import Words
from k8sedu.sim.recorder import Recorder
from k8sedu.stage.document import Button, Choice, Control, Document, Slider
from k8sedu.stage.explore import Event, Explorer, opens
from k8sedu.stage.history import UNDO, History
from k8sedu.trace import Trace

MANY = 1_000
OPENED = Words(
    "**A Service and its Pods.** Send a request, or click a Pod.",
    "**一个 Service 和它的 Pod。** 发一个请求，或点击一个 Pod。",
)
AFFINITIES = (0, 5, 10_800)
"""Timeouts of session affinity in seconds; the last one is the Kubernetes default."""


class Laboratory(Explorer):
    """A laboratory with one Service that the reader can change; `state` has its Pods, rules and
    client.

    >>> laboratory = lab()
    >>> laboratory.act(Event(time_us=0, step=0, action="kill", shape="pod/10.244.1.10:8080"))
    >>> laboratory.act(Event(time_us=laboratory.film.last_us, step=0, control="many"))
    >>> laboratory.state.lost > 250
    True
    >>> [step.kind for step in laboratory.trace]
    ['start', 'kill', 'many']
    """

    def __init__(self, bench: LabState, *, language: str | None = None) -> None:
        """Open the laboratory with an initial state."""
        self.language = language
        self.history = History[tuple[Chapter, ...], Document](
            (Chapter(bench, Words("start", "开始"), OPENED),), self._film
        )
        super().__init__(self.history.run, self._happen)

    @property
    def chapters(self) -> tuple[Chapter, ...]:
        """The actions so far, each with the state after it."""
        return self.history.done

    @property
    def state(self) -> LabState:
        """The current state."""
        return self.chapters[-1].state

    @property
    def bench(self) -> LabState:
        """Older name of `state`."""
        return self.state

    @property
    def trace(self) -> Trace:
        """The session as a run: one step per action."""
        recorder = Recorder("kube.proxy.lab", seed=0, parameters={})
        for place, chapter in enumerate(self.chapters):
            recorder.record(place * CHAPTER_US, chapter.kind, "", {}, chapter.state.frame())
        return recorder.trace()

    def _film(self, chapters: tuple[Chapter, ...]) -> Document:
        return film(chapters, tuple(_controls(chapters[-1].state)), language=self.language)

    def _happen(self, event: Event) -> None:
        """Apply an action of the reader to the chapter that is shown."""
        if event.control == UNDO.id:
            if not self.history.undo():
                return
        else:
            place = min(max(0, event.time_us - 1) // CHAPTER_US, len(self.chapters) - 1)
            kept = self.chapters[: place + 1]
            self.history.change((*kept, _done(kept[-1].state.copied(), event)))
        self.show(self.history.run)
        self.step = first_step(self.film, len(self.chapters) - 1)


@opens("kube.proxy.lab")
def lab(
    *, pods: int = 3, mode: str = "iptables", seed: int = 0, language: str | None = None
) -> Laboratory:
    """Open the live laboratory for Services.

    Args:
        pods: the number of Pods at the start, up to five.
        mode: the mode of kube-proxy: iptables, ipvs, nftables or userspace.
        seed: the seed of the random numbers.
        language: "en" or "zh".

    Raises:
        LabError: the mode does not exist, or there are too many Pods.
    """
    return Laboratory(LabState.of(pods=pods, mode=mode, seed=seed), language=language)


def _controls(state: LabState) -> Iterator[Control]:
    yield Button("one", Words("send a request", "发一个请求"))
    yield Button("many", Words(f"send {MANY}", f"发 {MANY} 个"))
    yield Button("tell", Words("sync the node", "同步节点"))
    yield Slider("scale", Words("Pods", "Pod 数"), 0, MOST, 1, len(state.living()), "{}")
    yield Choice(
        "mode", Words("mode", "模式"), tuple((name, name) for name in MODES_IN_ORDER), state.mode
    )
    options = tuple(
        (str(seconds), Words(f"{seconds} s", f"{seconds} 秒") if seconds else Words("none", "无"))
        for seconds in AFFINITIES
    )
    yield Choice(
        "affinity", Words("session affinity", "会话亲和性"), options, str(state.affinity_seconds)
    )
    yield Choice(
        "policy",
        Words("internal policy", "内部策略"),
        (("Cluster", "Cluster"), ("Local", "Local")),
        state.policy,
    )
    yield UNDO


# -- actions of the reader -------------------------------------------------------------------------


def _done(state: LabState, event: Event) -> Chapter:
    """Apply an action, and return the chapter that describes its effect."""
    name = event.action or event.control or ""
    wish = WISHES.get(name)
    if wish is None:
        raise LabError(f"got the action {name!r}, expected one of: {', '.join(WISHES)}")
    return wish(state, event)._replace(kind=name)


def _name(state: LabState, event: Event) -> str:
    """Return the Pod whose box was clicked; the id of the box contains its endpoint."""
    ip = (event.shape or "").partition("/")[2].rpartition(":")[0]
    return next(
        (pod.name for pod in state.pods.values() if pod.status.pod_ip == ip), event.shape or ""
    )


def _kill(state: LabState, event: Event) -> Chapter:
    name = _name(state, event)
    state.kill(name)
    caption = Words(
        f"**{name} is dead, but still in the rules.** Send requests now, then sync the node.",
        f"**{name} 已死，但规则里还有它。** 先发请求看看，再同步节点。",
    )
    return Chapter(state, Words(f"kill {name}", f"杀死 {name}"), caption)


def _start(state: LabState, event: Event) -> Chapter:
    name = _name(state, event)
    state.start(name)
    caption = Words(
        f"**A new {name} starts with a new address, {state.pods[name].status.pod_ip}.** The"
        " Service's address does not change.",
        f"**新的 {name} 有了新地址 {state.pods[name].status.pod_ip}。** Service 的地址不变。",
    )
    return Chapter(state, Words(f"new {name}", f"新的 {name}"), caption)


def _one(state: LabState, _: Event) -> Chapter:
    (walk,) = state.send(1, with_misses=True)
    return Chapter(state, Words("1 request", "1 个请求"), _said(state, walk), walk)


def _said(state: LabState, walk: Walk) -> Words:
    if walk.endpoint in state.dead:
        return Words(
            f"**Lost:** the rules still contain {walk.endpoint}, but no Pod is there.",
            f"**丢失：** 规则里还有 {walk.endpoint}，但那里已没有 Pod。",
        )
    return ended(walk)


def _many(state: LabState, _: Event) -> Chapter:
    lost = sum(map(state.is_lost, state.send(MANY)))
    caption = Words(
        f"**{MANY} requests, {lost} of them lost.** The bars show each Pod's share; the black mark"
        " shows an even split.",
        f"**{MANY} 个请求，丢失 {lost} 个。** 条形是各自的份额，黑线是均分的位置。",
    )
    return Chapter(state, Words(f"{MANY} requests", f"{MANY} 个请求"), caption)


def _tell(state: LabState, _: Event) -> Chapter:
    state.tell()
    caption = Words(
        "**The node has synced:** its rules contain only live Pods.",
        "**节点已同步：** 规则里只剩存活的 Pod。",
    )
    return Chapter(state, Words("sync", "同步"), caption)


def _scale(state: LabState, event: Event) -> Chapter:
    count = int(event.value or 0)
    state.scale(count)
    caption = Words(
        f"**The Service now has {count} Pod{'s' * (count != 1)},** and the rules are up to date.",
        f"**Service 现在有 {count} 个 Pod，** 规则也已更新。",
    )
    return Chapter(state, Words(f"{count} Pods", f"{count} 个 Pod"), caption)


def _mode(state: LabState, event: Event) -> Chapter:
    state.turn_to(str(event.value))
    caption = Words(
        f"**kube-proxy restarts in {state.mode} mode.** The Service is the same, but the node"
        " chooses Pods differently.",
        f"**kube-proxy 以 {state.mode} 模式重启。** Service 没有变，变的是节点如何找到 Pod。",
    )
    return Chapter(state, Words(state.mode, state.mode), caption)


def _affinity(state: LabState, event: Event) -> Chapter:
    state.keep_clients(int(event.value or 0))
    kept = state.affinity_seconds
    caption = (
        Words(
            f"**A client keeps its Pod for {kept} s.** Send 1000 requests and watch the bars.",
            f"**客户端在 {kept} 秒内固定到同一个 Pod。** 发一千个看看。",
        )
        if kept
        else Words(
            "**No affinity:** each connection can go to any Pod.",
            "**没有会话亲和性：** 每个连接都重新选择。",
        )
    )
    return Chapter(state, Words(f"affinity {kept} s", f"会话亲和 {kept} 秒"), caption)


def _policy(state: LabState, event: Event) -> Chapter:
    state.route_by(str(event.value))
    caption = (
        Words(
            "**Local:** requests from this node go only to Pods on this node.",
            "**Local：** 本节点发出的请求只会到本节点的 Pod。",
        )
        if state.policy == "Local"
        else Words("**Cluster:** requests can go to any Pod.", "**Cluster：** 请求可以到任何 Pod。")
    )
    return Chapter(state, Words(state.policy, state.policy), caption)


WISHES: dict[str, Callable[[LabState, Event], Chapter]] = {
    "kill": _kill,
    "start": _start,
    "one": _one,
    "many": _many,
    "tell": _tell,
    "scale": _scale,
    "mode": _mode,
    "affinity": _affinity,
    "policy": _policy,
}
"""Action of the reader → function that returns its chapter."""
