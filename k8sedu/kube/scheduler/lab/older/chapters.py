"""The chapters of a session and their film. A chapter is a state with the scheduler's decision.

Every chapter has the same length, and shows its outcome at the same point. So when you change the
Pod, the player stays at the outcome, and only the outcome changes. The film keeps only the outcome
of earlier chapters.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from k8sedu.kube.api import manifest
from k8sedu.kube.api.objects import Node
from k8sedu.kube.scheduler.attempts import find_victims
from k8sedu.kube.scheduler.explain.explanation import Explanation, explain
from k8sedu.kube.scheduler.lab.older.lab_state import LabState
from k8sedu.kube.scheduler.preemption.evaluator import Preemption
from k8sedu.kube.scheduler.views.cycle import BoardMoment, cycle_moments, join_cycles, live_film
from k8sedu.kube.scheduler.views.cycle_board import CycleBoards
from k8sedu.language import Words
from k8sedu.stage.animation.document import Action, Band, Button, Control, Document, Jump
from k8sedu.trace import Frozen, freeze

TITLE = Words("Scheduler lab", "调度器实验")
CHAPTER_US = 100_000_000
STEP_US = 1_000_000
OUTCOME_US = 90_000_000
OUTCOMES = {"select_host": 0, "only": 0, "fit_error": 0, "bind": 1, "post_filter": 1, "nominate": 2}
"""Kind of frame → the number of steps from the outcome to this frame. The outcome is at the same
time in every chapter.
"""

EVICTING = Words("evict the victims", "驱逐牺牲者")
EVICT = Button("evict", EVICTING)
OPEN = "node-open"
CLOSED = "node-closed"
_COMMON_ACTIONS = (
    Action("NoSchedule", Words("add taint: NoSchedule", "加污点：NoSchedule")),
    Action("PreferNoSchedule", Words("add taint: PreferNoSchedule", "加污点：PreferNoSchedule")),
    Action("untaint", Words("remove my taint", "去掉我加的污点")),
    Action("empty", Words("delete its Pods", "删除上面的 Pod")),
    Action("remove", Words("delete the node", "删除这个节点")),
)
MENUS: Mapping[str, tuple[Action, ...]] = {
    OPEN: (Action("cordon", Words("cordon it", "标记为不可调度（cordon）")), *_COMMON_ACTIONS),
    CLOSED: (Action("uncordon", Words("uncordon it", "恢复可调度（uncordon）")), *_COMMON_ACTIONS),
}
"""The actions in the menu of a node."""


class Chapter(NamedTuple):
    """A state, and the scheduler's decision."""

    state: LabState
    explanation: Explanation
    preemption: Preemption | None

    @classmethod
    def of(cls, state: LabState) -> Chapter:
        """Run the scheduler on a state."""
        cluster = state.cluster()
        pod = state.candidate()
        profile = state.active_profile()
        explanation = explain(pod, cluster, profile)
        return cls(
            state,
            explanation,
            None if explanation.feasible else find_victims(pod, cluster, profile),
        )

    @property
    def has_victims(self) -> bool:
        """Whether preemption has found Pods to evict."""
        return self.preemption is not None and bool(self.preemption.victims)

    def recorded(self) -> tuple[str, str, Frozen, Frozen]:
        """Return this chapter as a step of a trace: its kind, actor, detail and frame."""
        pod = self.explanation.pod.name
        node = self.explanation.node
        reasons = {name: verdict.reasons for name, verdict in self.explanation.verdicts.items()}
        nodes = {node.name: _summarize_node(node, self.state) for node in self.state.nodes}
        detail = freeze({"pod": pod, "node": node, "reasons": reasons})
        frame = freeze({"nodes": nodes, "pod": self.state.pod.document()})
        return ("place" if node else "refuse"), pod, detail, frame


def _summarize_node(node: Node, state: LabState) -> dict[str, object]:
    taints = [f"{taint.key}:{taint.effect}" for taint in node.spec.taints]
    pods = [pod.name for pod in state.running if pod.spec.node_name == node.name]
    return {"unschedulable": node.spec.unschedulable, "taints": taints, "pods": pods}


def _offset_in_chapter_us(kind: str, step_index: int) -> int:
    return OUTCOME_US + OUTCOMES[kind] * STEP_US if kind in OUTCOMES else step_index * STEP_US


# -- the film --------------------------------------------------------------------------------------


def film(
    chapters: Sequence[Chapter], controls: Sequence[Control], *, language: str | None = None
) -> Document:
    """Return the film of the whole session: the outcome of earlier Pods, and the current Pod step
    by step.
    """
    last = len(chapters) - 1
    moments = [
        moment
        for index, chapter in enumerate(chapters)
        for moment in _draw_moments(chapter, index, is_last=index == last)
    ]
    outcomes = tuple(
        index for index, moment in enumerate(moments) if OUTCOMES.get(moment.kind) == 0
    )
    jump_to_outcome = Jump(Words("outcome", "结果"), outcomes)
    return live_film(
        moments,
        title=TITLE,
        bands=tuple(_build_bands(chapters)),
        jumps=(jump_to_outcome,),
        menus=MENUS,
        controls=tuple(controls),
        source=_export_manifests(chapters[-1].state),
        end_us=len(chapters) * CHAPTER_US,
        language=language,
    )


def outcome_step(document: Document) -> int:
    """Return the number of the last outcome in a film."""
    return document.jumps[0].steps[-1]


def draw_chapters(chapters: Sequence[Chapter], start_us: int) -> Document:
    """Return the last decision for slides, after the outcomes of the others since `start_us`."""
    moments = [
        moment
        for index in range(start_us // CHAPTER_US, len(chapters))
        for moment in _draw_moments(chapters[index], index, is_last=index == len(chapters) - 1)
    ]
    return join_cycles(moments, title=TITLE)


def _draw_moments(chapter: Chapter, chapter_index: int, *, is_last: bool) -> Iterator[BoardMoment]:
    menus = {node.name: CLOSED if node.spec.unschedulable else OPEN for node in chapter.state.nodes}
    boards = CycleBoards(chapter.explanation, chapter.preemption, menus=menus)
    for step_index, moment in enumerate(cycle_moments(boards)):
        if is_last or moment.kind in OUTCOMES:
            is_waiting = is_last and moment.kind == "nominate" and chapter.has_victims
            yield moment._replace(
                time_us=chapter_index * CHAPTER_US + _offset_in_chapter_us(moment.kind, step_index),
                caption=_append_next_action(moment.caption) if is_waiting else moment.caption,
            )


def _append_next_action(caption: Words) -> Words:
    """Return the caption of a nomination, followed by the button that leads on to the binding."""
    return Words(
        f"{caption.en} **Press “{EVICTING.en}” to continue.**",
        f"{caption.zh}**按“{EVICTING.zh}”继续。**",
    )


def _build_bands(chapters: Sequence[Chapter]) -> Iterator[Band]:
    """Yield a section of the time slider for each Pod."""
    for index, chapter in enumerate(chapters):
        name = chapter.explanation.pod.name
        node = chapter.explanation.node
        text = f"{name} → {node}" if node else Words(f"{name}: no node", f"{name}：没有节点")
        yield Band(
            index * CHAPTER_US,
            (index + 1) * CHAPTER_US,
            text,
            "green" if node else "vermillion",
            faint=index < len(chapters) - 1,
        )


def _export_manifests(state: LabState) -> str:
    """Return the state as manifests, for use outside the laboratory."""
    return "---\n".join(manifest.to_yaml(item) for item in (*state.objects, state.pod))
