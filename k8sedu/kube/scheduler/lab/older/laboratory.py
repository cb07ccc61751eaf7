"""The live laboratory of the scheduler: change a Pod or a node, and see all filter results and
scores change.

A *chapter* is one attempt to schedule a Pod, and takes `CHAPTER_US` on the film's timeline.

A change applies to the chapter that is shown. "Place it" ends a chapter: the Pod runs, and a
similar Pod comes next. A change in an earlier chapter starts a fork: it removes the later chapters,
and "undo" restores them.

Left out: time. The runs of `kube.scheduler.simulate` have backoff and grace periods.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from typing import Any

from k8sedu.kube.api import manifest
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.scheduler.config.profiles import Profile
from k8sedu.kube.scheduler.lab.older.chapters import (
    CHAPTER_US,
    EVICT,
    Chapter,
    draw_chapters,
    film,
    outcome_step,
)
from k8sedu.kube.scheduler.lab.older.form_controls import build_dropdowns
from k8sedu.kube.scheduler.lab.older.lab_state import (
    EXAMPLE_POD,
    PROFILES,
    LabError,
    LabState,
    example,
)
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.language import Words
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.releases import KUBERNETES
from k8sedu.sim.recorder import Recorder
from k8sedu.stage.animation.document import Button, Choice, Control, Document, Slider, TextBox
from k8sedu.stage.widgets.explore import Event, Explorer, opens
from k8sedu.stage.widgets.history import UNDO, History, describe_replaced_actions
from k8sedu.trace import Trace

MEBIBYTE = 1024 * 1024
PRIORITIES = ("0", "100", "500", "1000")
RELEASES = ("1.24", "1.30", "1.33", "1.34", "1.35")
PROFILE_LABELS = {
    "least": Words("default: prefer emptier nodes", "默认：偏向更空的节点"),
    "most": Words("MostAllocated: prefer fuller nodes", "MostAllocated：偏向更满的节点"),
    "ratio": Words("RequestedToCapacityRatio: 70 % full", "RequestedToCapacityRatio：偏向 70% 满"),
}


class Laboratory(Explorer):
    """A cluster and a Pod that you can change. `explanation` shows why the Pod is placed on its
    node, or why no node fits.

    >>> laboratory = lab()
    >>> laboratory.explanation.node
    'n4'
    >>> laboratory.act(Event(time_us=0, step=0, action="cordon", shape="node/n4"))
    >>> laboratory.explanation.verdicts["n4"].reasons
    ('node(s) were unschedulable',)
    >>> laboratory.trace[-1].frame.nodes.n4.unschedulable
    True
    """

    occasional = ("place", "evict")
    """The buttons that are offered only when they can do something."""

    def __init__(self, bench: LabState, *, language: str | None = None) -> None:
        """Open the laboratory with a state."""
        self.language = language
        self.history = History[tuple[Chapter, ...], Document]((Chapter.of(bench),), self._draw_film)
        film = self.history.run
        # The lab opens before the binding, because the reader may still change the choice.
        start = outcome_step(film) if self.explanation.node else len(film.frames) - 1
        super().__init__(replace(film, start=start), self._apply_event)

    @property
    def chapters(self) -> tuple[Chapter, ...]:
        """The Pods scheduled so far, each with its state and outcome."""
        return self.history.done

    @property
    def state(self) -> LabState:
        """The current state: cluster and Pod."""
        return self.chapters[-1].state

    @property
    def bench(self) -> LabState:
        """An alias of `state`, for older programs."""
        return self.state

    @property
    def explanation(self) -> Any:
        """Why the current Pod is placed on its node."""
        return self.chapters[-1].explanation

    @property
    def preemption(self) -> Any:
        """The preemption, if the Pod fits on no node."""
        return self.chapters[-1].preemption

    @property
    def trace(self) -> Trace:
        """The session as a run: one step per Pod, with the chosen node or the reasons why no node
        fits.
        """
        recorder = Recorder("kube.scheduler.lab", seed=0, parameters={})
        for index, chapter in enumerate(self.chapters):
            recorder.record(index * CHAPTER_US, *chapter.recorded())
        return recorder.trace()

    def on_screen(self, step: int | None = None) -> Any:
        """Return the lab as the reader sees it, with the cluster and the Pod that are on screen."""
        view = super().on_screen(step)
        # The view's trace has one step per chapter, up to the one on screen.
        chapter = self.chapters[len(view.trace) - 1]
        view.state = chapter.state
        view.explanation = chapter.explanation
        view.preemption = chapter.preemption
        return view

    def draw_slides(self, start_us: int, end_us: int) -> Document:
        """Return the decisions of a period, with their version for slides."""
        return draw_chapters(self.chapters[: end_us // CHAPTER_US + 1], start_us)

    def _apply_event(self, event: Event) -> None:
        """Apply or undo an action, and show its outcome."""
        dropped_count = 0
        if event.control == UNDO.id:
            if not self.history.undo():
                return
        else:
            chapter_index = min(max(0, event.time_us) // CHAPTER_US, len(self.chapters) - 1)
            dropped_count = len(self.chapters) - chapter_index - 1
            action = ACTIONS.get(event.action or event.control or "") or _apply_dropdown
            self.history.change(action(self.chapters[: chapter_index + 1], event))
        film = self.history.run
        start = outcome_step(film)
        until = len(film.frames) - 1
        self.show(
            replace(
                film,
                start=start,
                until=until,
                plays=until > start,
                notice=describe_replaced_actions(dropped_count),
            )
        )

    def _draw_film(self, chapters: tuple[Chapter, ...]) -> Document:
        return film(chapters, tuple(_build_controls(chapters[-1])), language=self.language)


def as_manifest(argument: object) -> object:
    """Return objects as text, for a page or a URL."""
    items = tuple(argument) if isinstance(argument, list | tuple) else (argument,)
    return (
        manifest.to_json(*items)
        if items and all(isinstance(item, ApiObject) for item in items)
        else argument
    )


def parse_pod(text: str) -> Pod:
    """Return the only Pod of a manifest."""
    items = manifest.load(text)
    if len(items) != 1 or not isinstance(items[0], Pod):
        raise LabError(
            f"got {len(items)} objects, {', '.join(item.kind for item in items)}, expected one Pod"
            " to schedule"
        )
    return items[0]


@suggests_keywords
@opens("kube.scheduler.lab", as_manifest)
def lab(
    objects: Iterable[ApiObject] | str | None = None,
    *,
    pod: Pod | str | None = None,
    profiles: Iterable[Profile] = (),
    release: str = KUBERNETES,
    language: str | None = None,
) -> Laboratory:
    """Open the live laboratory of the scheduler.

    Args:
        objects: nodes, their Pods, budgets and all other objects that the scheduler reads, or a
            manifest with them; by default six nodes in three zones.
        pod: the Pod to schedule, or its manifest; by default the first pending Pod of the objects,
            or a small Pod if there is none.
        profiles: your own profiles, in addition to the built-in ones; the first one is active at
            the start.
        release: the release of Kubernetes.
        language: "en" or "zh".

    Raises:
        LabError: there is no node among the objects, or two profiles have the same name.
    """
    objects = manifest.load(objects) if isinstance(objects, str) else objects
    pod = parse_pod(pod) if isinstance(pod, str) else pod
    if objects is None:
        items, default_pod = example()
    else:
        items = tuple(objects)
        pending = (item for item in items if isinstance(item, Pod) and not item.spec.node_name)
        default_pod = next(pending, None) or Pod.of(EXAMPLE_POD)
    state = LabState.of(items, pod or default_pod, release=release, own=profiles)
    return Laboratory(state, language=language)


# -- controls --------------------------------------------------------------------------------------


def _build_controls(chapter: Chapter) -> Iterator[Control]:
    state = chapter.state
    info = PodInfo(state.candidate(), state.release)
    millicores = info.requests.get("cpu", 0)
    mebibytes = info.requests.get("memory", 0) // MEBIBYTE
    yield Slider(
        id="cpu",
        label=Words("cpu", "cpu"),
        low=0,
        high=max(4_000, millicores),
        step=100,
        value=millicores,
        form="{}m",
    )
    yield Slider(
        id="memory",
        label=Words("memory", "内存"),
        low=0,
        high=max(8_192, mebibytes),
        step=256,
        value=mebibytes,
        form="{}Mi",
    )
    priorities = sorted({*PRIORITIES, str(info.priority)}, key=int)
    yield Choice(
        "priority",
        Words("priority", "优先级"),
        tuple((name, name) for name in priorities),
        str(info.priority),
    )
    # The card scrolls, so the buttons come before the long lists.
    if chapter.explanation.node:
        yield Button("place", Words("place it, then schedule the next", "放置，然后调度下一个"))
    elif chapter.has_victims:
        yield EVICT
    yield UNDO
    yield from (dropdown.control(state) for dropdown in build_dropdowns(state))
    yield Choice(
        "profile", Words("profile", "配置（profile）"), _list_profile_options(state), state.profile
    )
    releases = sorted({*RELEASES, state.release}, key=lambda text: tuple(map(int, text.split("."))))
    yield Choice(
        "release",
        Words("Kubernetes", "Kubernetes"),
        tuple((name, name) for name in releases),
        state.release,
    )
    yield TextBox(
        "manifest",
        Words("Pod manifest (Ctrl+Enter applies it)", "Pod 清单（Ctrl+Enter 应用）"),
        manifest.to_yaml(state.pod),
    )


def _list_profile_options(state: LabState) -> tuple[tuple[str, str | Words], ...]:
    """Return the built-in profiles and your own."""
    return (
        *((name, PROFILE_LABELS[name]) for name in PROFILES),
        *((profile.name, profile.name) for profile in state.own),
    )


# -- actions ---------------------------------------------------------------------------------------

Chapters = tuple[Chapter, ...]


def _make_action(
    change: Callable[[LabState, Event], LabState],
) -> Callable[[Chapters, Event], Chapters]:
    """Return an action that changes the state of the last chapter."""
    return lambda chapters, event: (*chapters[:-1], Chapter.of(change(chapters[-1].state, event)))


def _apply_dropdown(chapters: Chapters, event: Event) -> Chapters:
    """Change the Pod to match the option that was chosen in a list."""
    state = chapters[-1].state
    changed_dropdown = next(
        (dropdown for dropdown in build_dropdowns(state) if dropdown.id == event.control), None
    )
    if changed_dropdown is None:
        raise LabError(f"got the control {event.control!r}, expected one of the lab's controls")
    return (*chapters[:-1], Chapter.of(changed_dropdown.put(state, str(event.value))))


def _place_pod(chapters: Chapters, _: Event) -> Chapters:
    last = chapters[-1]
    if not last.explanation.node:
        raise LabError(
            Words(
                f"{last.explanation.pod.name} fits on no node, so it cannot be placed",
                f"没有节点放得下 {last.explanation.pod.name}，无法放置",
            ).in_()
        )
    return (*chapters, Chapter.of(last.state.placed(last.explanation.node)))


def _evict_victims(chapters: Chapters, _: Event) -> Chapters:
    last = chapters[-1]
    if last.preemption is None or not last.preemption.victims:
        raise LabError(
            Words(
                f"{last.explanation.pod.name} has no victims to evict",
                f"{last.explanation.pod.name} 没有可驱逐的 Pod",
            ).in_()
        )
    return (
        *chapters,
        Chapter.of(last.state.evicted(last.preemption.victims, last.preemption.nominated_node)),
    )


def _clicked_node(event: Event) -> str:
    """Return the name in the ID of the clicked shape, such as "node/n4"."""
    return (event.shape or "").partition("/")[2]


ACTIONS: dict[str, Callable[[Chapters, Event], Chapters]] = {
    "cpu": _make_action(
        lambda state, event: state.with_request("cpu", f"{int(event.value or 0)}m")
    ),
    "memory": _make_action(
        lambda state, event: state.with_request("memory", f"{int(event.value or 0)}Mi")
    ),
    "priority": _make_action(lambda state, event: state.with_priority(int(event.value or 0))),
    "profile": _make_action(lambda state, event: state._replace(profile=str(event.value))),
    "release": _make_action(lambda state, event: state._replace(release=str(event.value))),
    "manifest": _make_action(lambda state, event: state.with_manifest(str(event.value))),
    "cordon": _make_action(lambda state, event: state.cordoned(_clicked_node(event), is_on=True)),
    "uncordon": _make_action(
        lambda state, event: state.cordoned(_clicked_node(event), is_on=False)
    ),
    "NoSchedule": _make_action(
        lambda state, event: state.tainted(_clicked_node(event), "NoSchedule")
    ),
    "PreferNoSchedule": _make_action(
        lambda state, event: state.tainted(_clicked_node(event), "PreferNoSchedule")
    ),
    "untaint": _make_action(lambda state, event: state.tainted(_clicked_node(event), "")),
    "empty": _make_action(lambda state, event: state.emptied(_clicked_node(event))),
    "remove": _make_action(lambda state, event: state.without(_clicked_node(event))),
    "place": _place_pod,
    "evict": _evict_victims,
}
"""Name of an action → a function that returns the chapters after it."""
