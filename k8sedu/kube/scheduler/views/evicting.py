"""Preemption before and after: the possible victims on each node, the choice of the node, and the
result.

The film follows the dry run. On each node, all lower-priority Pods are removed, then added again
one by one, the most important first, as long as the new Pod still fits. The Pods that cannot be
added are the victims. Then six criteria choose the node. No Pod is evicted before the
second-to-last picture.

Source: kubernetes 1.35, pkg/scheduler/framework/preemption/preemption.go,
plugins/defaultpreemption/default_preemption.go.
Left out: more than six nodes side by side. If there are more, the candidates come first.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, Literal

from k8sedu.errors import K8sEduError
from k8sedu.kube.scheduler.views import evicting_words as words
from k8sedu.kube.scheduler.views.evicting_lecture import evicting_lecture
from k8sedu.kube.scheduler.views.evicting_scene import Floor, Stand, evicting_scene
from k8sedu.language import Words
from k8sedu.stage.document import Document, Frame, Jump, Legend
from k8sedu.stage.player import player_of

STEP_US = 1_000_000


class PreemptionError(K8sEduError, ValueError):
    """Raised for a preemption that cannot be drawn."""


def preemption_film(
    found: Any,
    cluster: Any,
    *,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Return the film of a preemption, before and after.

    Args:
        found: the result of the preemption for one Pod.
        cluster: the cluster before the victims are evicted.
        language: "en" or "zh".
        theme: the color theme.
        more: additional arguments for the document.

    Raises:
        PreemptionError: no node was searched.
    """
    if not found.searches:
        raise PreemptionError(
            f"got a preemption for {found.pod.name} that searched no nodes, expected at least one"
        )
    floor = Floor(found, cluster)
    stands = list(_stands(found, floor))
    frames = tuple(
        Frame(
            number * STEP_US, stand.kind, stand.node, evicting_scene(floor, stand, caption=caption)
        )
        for number, (stand, caption) in enumerate(stands)
    )
    more.setdefault(
        "title",
        Words(
            f"Which Pods are evicted for {found.pod.name}?", f"为 {found.pod.name} 驱逐哪些 Pod？"
        ),
    )
    end_us = len(frames) * STEP_US
    return Document(
        frames=frames,
        jumps=_jumps(frames),
        legend=LEGEND,
        pace="step",
        end_us=end_us,
        language=language,
        theme=theme,
        lecture=evicting_lecture(floor, stands, more["title"]),
        **more,
    )


preemption = player_of(preemption_film, "preemption")


def _stands(found: Any, floor: Floor) -> Iterator[tuple[Stand, Words]]:
    """Yield every picture with its caption."""
    yield Stand("before"), words.before(found)
    yield Stand("lift", lifted=True), words.lift(found, floor.trials)
    for trial in range(1, floor.longest + 1):
        yield Stand("reprieve", lifted=True, trials=trial), words.reprieve(found, trial)
    if found.candidate is None:
        yield Stand("nobody", lifted=True, trials=floor.longest), words.nobody(found)
        return
    left = tuple(search.node for search in found.searches if search.candidate is not None)
    whole = Stand("dry_run", lifted=True, trials=floor.longest, left=left)
    yield whole, words.candidates(left)
    for place, asked in enumerate(found.rounds, start=1):
        yield whole._replace(kind="choose", rounds=place, left=asked.left), words.asked(asked)
    chosen = whole._replace(
        kind="choose",
        rounds=len(found.rounds),
        left=(found.candidate.node,),
        node=found.candidate.node,
    )
    yield chosen, words.chosen(found)
    yield chosen._replace(kind="nominate", evicted=True), words.nominated(found)
    yield chosen._replace(kind="after", evicted=True, settled=True), words.after(found)


def _jumps(frames: tuple[Frame, ...]) -> tuple[Jump, ...]:
    kinds = [frame.kind for frame in frames]
    wanted = {"dry_run": Words("candidates", "候选"), "nominate": Words("eviction", "驱逐")}
    return tuple(
        Jump(label, (kinds.index(kind),)) for kind, label in wanted.items() if kind in kinds
    )


LEGEND = (
    Legend(Words("lower priority than the new Pod", "优先级低于新 Pod"), role="orange"),
    Legend(
        Words("same or higher priority: cannot be evicted", "优先级不低于它：不能驱逐"), role="grey"
    ),
    Legend(Words("removed in the dry run", "试算中移走"), role="orange", hollow=True),
    Legend(Words("a victim", "牺牲者"), icon="cross", role="vermillion"),
    Legend(
        Words("protected by a PodDisruptionBudget", "受 PodDisruptionBudget 保护"),
        icon="key",
        role="purple",
    ),
    Legend(Words("the new Pod", "新 Pod"), role="blue"),
)
