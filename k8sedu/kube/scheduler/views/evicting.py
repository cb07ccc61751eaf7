"""Preemption before and after: the possible victims on each node, the choice of the node, and the
result.

The film follows the dry run. On each node, all lower-priority Pods are removed, then added again
one by one, the most important first, as long as the new Pod still fits. The Pods that cannot be
added are the victims. Then six criteria choose the node. No Pod is evicted before the
second-to-last picture.

Source: kubernetes 1.35, pkg/scheduler/framework/preemption/preemption.go,
plugins/defaultpreemption/default_preemption.go.
Left out: more than sixty nodes. If there are more, the candidates come first.
"""

from collections.abc import Iterator
from typing import Any, Literal

from k8sedu.errors import K8sEduError
from k8sedu.kube.scheduler.preemption.evaluator import Preemption
from k8sedu.kube.scheduler.views import evicting_words as words
from k8sedu.kube.scheduler.views.cycle_words import describe_nomination
from k8sedu.kube.scheduler.views.evicting_board import PreemptionBoards, PreemptionProgress
from k8sedu.kube.scheduler.views.node_rows import format_nomination_title
from k8sedu.kube.scheduler.views.picture import film
from k8sedu.kube.scheduler.views.run_words import shorten_pod_key
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document, Legend
from k8sedu.stage.animation.story import Role
from k8sedu.stage.widgets.player import player_of
from k8sedu.workload.views.decision.board import Moment
from k8sedu.workload.views.decision.film import jumps
from k8sedu.workload.views.decision.runs import remove_bold

STEP_US = 1_000_000


class PreemptionError(K8sEduError, ValueError):
    """Raised for a preemption that cannot be drawn."""


def preemption_film(
    found: Preemption,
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
    boards = PreemptionBoards(found, cluster)
    moments = []
    for number, (progress, title, caption, role) in enumerate(_narrate_dry_run(boards)):
        moment = Moment(
            time_us=number * STEP_US,
            kind=progress.kind,
            actor=progress.node,
            board=boards.board(progress),
            title=title,
            caption=remove_bold(caption),
            role=role,
        )
        moments.append(moment)
    name = found.pod.name
    used_jumps = tuple(jump for jump in jumps(moments, JUMPS) if jump.steps)
    settings = {
        "title": Words(f"Which Pods are evicted for {name}?", f"为 {name} 驱逐哪些 Pod？"),
        "jumps": used_jumps,
        "legend": LEGEND,
        "end_us": len(moments) * STEP_US,
        **more,
    }
    return film.draw_film(moments, language=language, theme=theme, **settings)


preemption = player_of(preemption_film, "preemption")

type Step = tuple[PreemptionProgress, Words, Words, Role | Literal["routine"]]
"""The progress of the preemption, with its title, its caption and its role in the short version."""


def _narrate_dry_run(boards: PreemptionBoards) -> Iterator[Step]:
    result = boards.found
    pod = boards.pod.name
    title = Words(f"No node passes the filter for {pod}", f"没有节点通过 {pod} 的过滤")
    yield PreemptionProgress("before"), title, words.describe_unschedulable(result), "opening"
    title = Words("A dry run removes the Pods of lower priority", "试算：移走优先级更低的 Pod")
    yield (
        PreemptionProgress("lift", lifted=True),
        title,
        words.describe_dry_run(result, boards.trials),
        "detail",
    )
    for trial in range(1, boards.longest + 1):
        title = Words(
            f"Pods are put back if they fit: round {trial}", f"放得下的 Pod 被放回：第 {trial} 轮"
        )
        yield (
            PreemptionProgress("reprieve", lifted=True, trials=trial),
            title,
            words.describe_reprieves(result, trial),
            "routine",
        )
    finished = PreemptionProgress("nobody", lifted=True, trials=boards.longest)
    if result.candidate is None:
        title = Words(
            f"{pod} stays Pending, and no Pod is evicted", f"{pod} 保持 Pending，不驱逐任何 Pod"
        )
        yield finished, title, words.describe_no_candidate(result), "ending"
    else:
        yield from _narrate_choice(result, pod, finished._replace(kind="dry_run"))


def _narrate_choice(result: Preemption, pod: str, finished: PreemptionProgress) -> Iterator[Step]:
    """Yield the moments from the candidates to the nomination."""
    candidates = tuple(search.node for search in result.searches if search.candidate is not None)
    title = Words(
        f"Preemption would help on {plural(len(candidates), 'node')}",
        f"抢占在 {len(candidates)} 个节点上可行",
    )
    yield (
        finished._replace(left=candidates),
        title,
        words.describe_candidates(candidates),
        "outcome",
    )
    for number, comparison in enumerate(result.rounds, start=1):
        progress = finished._replace(kind="choose", rounds=number, left=comparison.left)
        rules_out = len(comparison.left) < len(comparison.costs)
        yield (
            progress,
            words.format_round_title(comparison),
            words.describe_round(comparison),
            "outcome" if rules_out else "routine",
        )
    assert result.candidate is not None, "the preemption has chosen a node"
    node = result.candidate.node
    decided = finished._replace(kind="choose", rounds=len(result.rounds), left=(node,), node=node)
    yield (
        decided,
        Words(f"{node} is chosen", f"选中 {node}"),
        words.describe_chosen_node(result),
        "detail",
    )
    title = format_nomination_title(
        pod, node, [shorten_pod_key(victim.key) for victim in result.victims]
    )
    yield (
        decided._replace(kind="nominate", evicted=True),
        title,
        describe_nomination(result),
        "ending",
    )
    title = Words(f"{pod} gets another scheduling cycle", f"{pod} 再次参加调度")
    yield (
        decided._replace(kind="after", evicted=True, settled=True),
        title,
        words.describe_retry(result),
        "routine",
    )


JUMPS = {"dry_run": Words("candidates", "候选"), "nominate": Words("eviction", "驱逐")}
LEGEND = (
    *film.LEGEND,
    Legend(Words("removed in the dry run", "试算中移走"), role="grey", hollow=True),
    Legend(Words("protected by a PodDisruptionBudget", "受干扰预算保护"), icon="key"),
)
