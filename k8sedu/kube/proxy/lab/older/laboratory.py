"""The lab for Services: open connections, let a readiness probe fail, kill a Pod, and change the
mode, the affinity or a traffic policy.

Each action is a chapter. An action in an earlier chapter drops the later ones and says so; "undo"
restores them.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from k8sedu.kube.proxy.lab.older.actions import LARGE_BATCH, apply_action
from k8sedu.kube.proxy.lab.older.chains import chains_film
from k8sedu.kube.proxy.lab.older.chapters import (
    CHAPTER_US,
    LAST_STEP_OFFSET_US,
    Chapter,
    draw_chapters,
    extend_session_film,
)
from k8sedu.kube.proxy.lab.older.lab_state import MAX_PODS, POLICIES, LabState
from k8sedu.kube.proxy.sim import MODES_IN_ORDER
from k8sedu.kube.proxy.views.packet.in_lab import BACK
from k8sedu.kube.proxy.views.service.words import explanation
from k8sedu.language import Words
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.stage.animation.document import Button, Choice, Control, Document, Slider
from k8sedu.stage.widgets.explore import Event, Explorer, opens
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions
from k8sedu.trace import Frozen, Step, Trace

AFFINITIES = (0, 5, 10_800)
"""Timeouts of session affinity in seconds; the last one is the Kubernetes default."""


class Session(NamedTuple):
    """The chapters so far. Each has the film that ends with it, and its step in the run."""

    chapters: tuple[Chapter, ...] = ()
    films: tuple[Document, ...] = ()
    steps: tuple[Step, ...] = ()

    def first(self, count: int) -> Session:
        """Return the session as it was after some chapters."""
        return Session(self.chapters[:count], self.films[:count], self.steps[:count])

    def followed_by(self, chapter: Chapter, language: str | None) -> Session:
        """Return the session with one more chapter. Only this chapter is drawn."""
        index = len(self.chapters)
        chapters = (*self.chapters, chapter)
        earlier = self.films[-1] if self.films else None
        film = extend_session_film(
            earlier, chapters, tuple(_build_controls(chapter.state)), language=language
        )
        step = Step(
            index=index,
            time_us=index * CHAPTER_US,
            kind=chapter.kind,
            actor="",
            detail=Frozen(),
            frame=chapter.state.frame(),
        )
        return Session(chapters, (*self.films, film), (*self.steps, step))


class Laboratory(Explorer):
    """A lab with one Service that the reader can change; `state` has its Pods, rules and clients.

    >>> laboratory = lab()
    >>> laboratory.click("pod/web-1", "kill")
    >>> laboratory.press("open")
    >>> laboratory.state.lost > 75
    True
    >>> [step.kind for step in laboratory.trace]
    ['start', 'kill', 'open']
    """

    def __init__(self, bench: LabState, *, language: str | None = None) -> None:
        """Open the lab with an initial state."""
        self.language = language
        first = Chapter(bench, Words("start", "开始"), explanation(bench.routing()))
        self.history = History(Session().followed_by(first, language), _last_film)
        super().__init__(self.history.run, self._handle_event)

    @property
    def chapters(self) -> tuple[Chapter, ...]:
        """The actions so far, each with the state after it."""
        return self.history.done.chapters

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
        return _build_trace(self.history.done.steps)

    def trace_until(self, step: int) -> Trace:
        """Return the actions that the film has shown to their end at a step."""
        finished_count = (self.film.frames[step].time_us - LAST_STEP_OFFSET_US) // CHAPTER_US + 1
        return _build_trace(self.history.done.steps[:finished_count])

    @property
    def run_digest(self) -> str:
        """A short text that identifies the session, also while the walk through the chains is on
        screen.
        """
        return self.trace.digest()[:16]

    def draw_slides(self, start_us: int, end_us: int) -> Document:
        """Return the actions of a period in their form for slides."""
        return draw_chapters(self.chapters, start_us=start_us, end_us=end_us)

    def _handle_event(self, event: Event) -> None:
        """Apply an action of the reader to the chapter that is shown."""
        # The boundary between two chapters belongs to the earlier one.
        index = max(0, event.time_us - 1) // CHAPTER_US
        index = min(index, len(self.chapters) - 1)
        if event.control == UNDO.id:
            self.history.undo()
            self._pause_after_chapter(len(self.chapters) - 1)
        elif BACK.id in {event.action, event.control}:
            self._pause_after_chapter(index)
        elif event.action == "walk":
            self._show_packet_walk(index, (event.shape or "").removeprefix("rule/"))
        else:
            self._add_chapter_after(index, event)

    def _add_chapter_after(self, index: int, event: Event) -> None:
        dropped_count = len(self.chapters) - 1 - index
        session = self.history.done.first(index + 1)
        chapter = apply_action(session.chapters[-1].state.clone(), event)
        self.history.change(session.followed_by(chapter, self.language))
        self.show(replace(self.history.run, notice=describe_replaced_actions(dropped_count)))

    def _pause_after_chapter(self, index: int) -> None:
        """Show the session, paused at the end of a chapter."""
        last_step = len(self.history.done.films[index].frames) - 1
        self.show(replace(self.history.run, start=last_step, until=None, plays=False))

    def _show_packet_walk(self, index: int, endpoint: str) -> None:
        state = self.chapters[index].state
        start_us = index * CHAPTER_US + LAST_STEP_OFFSET_US
        controls = tuple(_build_controls(state))
        self.show(chains_film(state, endpoint, controls, start_us=start_us, language=self.language))


@suggests_keywords
@opens("kube.proxy.lab")
def lab(
    *, pods: int = 3, mode: str = "iptables", seed: int = 0, language: str | None = None
) -> Laboratory:
    """Open the lab for Services.

    Args:
        pods: the number of Pods at the start, up to five.
        mode: the mode of kube-proxy: iptables, ipvs, nftables or userspace.
        seed: the seed of the random numbers.
        language: "en" or "zh".

    Raises:
        LabError: the mode does not exist, or there are too many Pods.
    """
    return Laboratory(LabState.of(pods=pods, mode=mode, seed=seed), language=language)


def _last_film(session: Session) -> Document:
    return session.films[-1]


def _build_trace(steps: tuple[Step, ...]) -> Trace:
    return Trace("kube.proxy.lab", 0, Frozen(), steps)


def _build_controls(state: LabState) -> Iterator[Control]:
    if living := state.living():
        name = living[-1].name
        label = Words(f"readiness probe of {name}", f"{name} 的就绪探针")
        options = (("passes", Words("passes", "成功")), ("fails", Words("fails", "失败")))
        yield Choice("probe", label, options, "fails" if name in state.unready else "passes")
    yield Button("open", Words("Open connections", "发起连接"))
    yield Button("one", Words("Follow one", "跟随一个连接"))
    yield Button("many", Words(f"Send {LARGE_BATCH}", f"发 {LARGE_BATCH} 个"))
    yield Button("tell", Words("Sync the node", "同步节点"))
    yield Slider(
        id="scale",
        label=Words("Pods", "Pod 数"),
        low=0,
        high=MAX_PODS,
        step=1,
        value=len(living),
        form="{}",
    )
    yield from _build_setting_controls(state)
    yield UNDO


def _build_setting_controls(state: LabState) -> Iterator[Control]:
    modes = tuple((name, name) for name in MODES_IN_ORDER)
    yield Choice("mode", Words("mode", "模式"), modes, state.mode)
    timeouts = tuple(
        (str(seconds), Words(f"{seconds} s", f"{seconds} 秒") if seconds else Words("none", "无"))
        for seconds in AFFINITIES
    )
    label = Words("session affinity", "会话亲和性")
    yield Choice("affinity", label, timeouts, str(state.affinity_seconds))
    policies = tuple((name, name) for name in POLICIES)
    yield Choice("policy", Words("internal policy", "内部策略"), policies, state.policy)
    yield Choice("external", Words("external policy", "外部策略"), policies, state.external_policy)
