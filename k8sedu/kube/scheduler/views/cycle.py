"""One Pod's scheduling cycle as a film: each filter rejects nodes, each score plugin adds to the
scores, and the Pod is bound. If no node is left, PostFilter looks for victims.

The film is made from an explanation, which has the results of all plugins for all nodes. The
pictures show only the results that affect the decision; the details of a node also show the others.
"""

from collections.abc import Iterator
from typing import Any, Literal, NamedTuple

from k8sedu.kube.scheduler.explain.explanation import Explanation
from k8sedu.kube.scheduler.views import cycle_words as words
from k8sedu.kube.scheduler.views import node_rows
from k8sedu.kube.scheduler.views.cycle_board import CycleBoards
from k8sedu.kube.scheduler.views.moment import Moment
from k8sedu.kube.scheduler.views.picture.film import draw_film
from k8sedu.kube.scheduler.views.picture.scene import Picture
from k8sedu.kube.scheduler.views.run_words import shorten_pod_key
from k8sedu.kube.scheduler.views.winning import explain_nomination
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Document
from k8sedu.stage.animation.story import Role
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.widgets.player import player_of
from k8sedu.workload.views.decision import board
from k8sedu.workload.views.decision.film import jumps
from k8sedu.workload.views.decision.runs import remove_bold

type BoardMoment = board.Moment
"""A moment of a cycle with its board."""

STEP_US = 1_000_000
ROWS = 11
MAX_NAMED_NODES = 3
LONGEST_LIST = 24
"""A title counts its nodes if their list has more letters than this."""
ENDS = ("select_host", "only", "fit_error")
"""The kinds of moments in which the cycle has its result."""
JUMPS = {"pre_score": Words("score", "打分"), "post_filter": Words("preemption", "抢占")}


class CaptionedMoment(NamedTuple):
    """A moment with its caption, its title, and its role in the short version."""

    moment: Moment
    said: Words
    """The caption."""
    title: Words = Words("", "")
    role: Role | None = None
    subjects: tuple[str, ...] = ()
    """The nodes that the title names, besides the chosen one."""


def cycle_film(
    explanation: Explanation,
    *,
    preemption: Any = None,
    nodes: int = ROWS,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    **more: Any,
) -> Document:
    """Return the film of one Pod's cycle, step by step.

    Args:
        explanation: the explanation for one Pod.
        preemption: the result of preemption, if no node fits.
        nodes: with a number below the default, only so many nodes are drawn: the most informative
            ones. Otherwise, the nodes of a large cluster share lines.
        language: "en" or "zh"; the current language by default.
        theme: the color theme.
        more: additional arguments for the document.
    """
    moments = cycle_moments(CycleBoards(explanation, preemption, limit=_read_limit(nodes)))
    name = explanation.pod.name
    title = Words(f"Scheduling cycle for {name}", f"{name} 的一次调度")
    used_jumps = tuple(jump for jump in jumps(moments, JUMPS) if jump.steps)
    settings = {"title": title, "jumps": used_jumps, "end_us": len(moments) * STEP_US, **more}
    return draw_film(moments, language=language, theme=theme, **settings)


cycle = player_of(cycle_film, "cycle")


def cycle_scene(explanation: Explanation, *, nodes: int = ROWS) -> Scene:
    """Return the final state of the cycle as one picture, with every filter result and score."""
    moments = cycle_moments(CycleBoards(explanation, limit=_read_limit(nodes)))
    last = next(moment for moment in moments if moment.kind in ENDS)
    return Picture([last.board]).draw(last.board, title=last.title, caption=last.caption)


def _read_limit(nodes: int) -> int:
    return max(nodes, 1) if nodes < ROWS else node_rows.MAX_DRAWN_NODES


def cycle_moments(boards: CycleBoards) -> list[BoardMoment]:
    """Return the moments of a cycle with their boards, one `STEP_US` apart."""
    moments = []
    for number, captioned in enumerate(_narrate_cycle(boards)):
        current_board = boards.board(captioned.moment)._replace(subjects=captioned.subjects)
        moment = board.Moment(
            time_us=number * STEP_US,
            kind=captioned.moment.kind,
            actor=captioned.moment.active,
            board=current_board,
            title=captioned.title,
            caption=remove_bold(captioned.said),
            role=captioned.role,
        )
        moments.append(moment)
    return moments


def _narrate_cycle(boards: CycleBoards) -> Iterator[CaptionedMoment]:
    explanation = boards.explanation
    pod = boards.pod.name
    yield CaptionedMoment(
        Moment("pop"),
        words.describe_pop(explanation),
        Words(f"{pod} needs a node", f"{pod} 需要一个节点"),
    )
    if not explanation.pre_enqueue.is_success:
        title = Words(f"{pod} is gated, so no node is checked", f"{pod} 被门控，不检查任何节点")
        yield CaptionedMoment(
            Moment("fit_error", -1), words.describe_gated_pod(explanation), title, role="outcome"
        )
        return
    title = Words(f"PreFilter prepares the filters for {pod}", f"PreFilter 为 {pod} 做准备")
    yield CaptionedMoment(Moment("pre_filter"), words.describe_pre_filter(explanation), title)
    filter_count = len(boards.filters) if explanation.pre_filter.is_success else 0
    for position, plugin in enumerate(boards.filters[:filter_count], start=1):
        rejected = boards.rejected_by(position)
        caption = words.describe_filter(plugin, rejected, explanation)
        role: Role | None = "outcome" if rejected else None
        subjects = tuple(rejected) if _fits_in_title(rejected) else ()
        moment = Moment("filter", position, active=plugin)
        yield CaptionedMoment(
            moment, caption, _format_filter_title(plugin, rejected), role=role, subjects=subjects
        )
    if explanation.node:
        yield from _narrate_choice(boards, filter_count)
        return
    title = Words(
        f"{pod} stays Pending: no node passes the filter", f"{pod} 保持 Pending：没有节点通过过滤"
    )
    yield CaptionedMoment(
        Moment("fit_error", filter_count),
        words.describe_fit_error(explanation),
        title,
        role="outcome",
    )
    if boards.preemption is not None:
        yield from _narrate_preemption(boards, pod, filter_count)


def _fits_in_title(nodes: list[str]) -> bool:
    return len(nodes) <= 1 or (
        len(nodes) <= MAX_NAMED_NODES and len(words.join_names(nodes)) <= LONGEST_LIST
    )


def _format_filter_title(plugin: str, rejected: list[str]) -> Words:
    if not rejected:
        return Words(f"{plugin} rejects no node", f"{plugin} 没有排除任何节点")
    nodes = Words(words.join_names(rejected), words.join_names(rejected, language="zh"))
    if not _fits_in_title(rejected):
        nodes = Words(plural(len(rejected), "node"), f"{len(rejected)} 个节点")
    return Words(f"{plugin} rejects {nodes.en}", f"{plugin} 排除 {nodes.zh}")


def _narrate_choice(boards: CycleBoards, filter_count: int) -> Iterator[CaptionedMoment]:
    """Yield the moments from the end of filtering to the binding."""
    explanation = boards.explanation
    scorer_count = len(boards.scorers)
    pod = boards.pod.name
    node = explanation.node
    if explanation.was_scored:
        title = node_rows.format_feasible_title(
            len(explanation.feasible), len(explanation.nodes), pod
        )
        yield CaptionedMoment(
            Moment("pre_score", filter_count),
            words.describe_pre_score(explanation),
            title,
            role="outcome",
        )
        for position, plugin in enumerate(boards.scorers, start=1):
            yield _describe_scores(Moment("score", filter_count, position, plugin), explanation)
        total = explanation.totals[explanation.node]
        title = Words(f"{node} wins with a score of {total}", f"{node} 以 {total} 分胜出")
        selection = Moment("select_host", filter_count, scorer_count, chosen=explanation.node)
        yield CaptionedMoment(
            selection, words.describe_selected_node(explanation), title, role="outcome"
        )
    else:
        title = Words(f"{node} is chosen without scoring", f"不经打分，直接选中 {node}")
        yield CaptionedMoment(
            Moment("only", filter_count, chosen=explanation.node),
            words.describe_selected_node(explanation),
            title,
            role="outcome",
        )
    title = Words(f"{pod} is bound to {node}", f"{pod} 绑定到 {node}")
    yield CaptionedMoment(
        Moment("bind", filter_count, scorer_count, chosen=explanation.node),
        words.describe_binding(explanation),
        title,
        role="outcome",
    )


def _describe_scores(moment: Moment, explanation: Explanation) -> CaptionedMoment:
    """Return the moment of a score plugin. Slides show it only if it tells nodes apart."""
    plugin = moment.active
    caption = words.describe_plugin_scores(plugin, explanation)
    scores = explanation.weighted[plugin].values()
    low = min(scores)
    high = max(scores)
    if low == high:
        return CaptionedMoment(moment, caption, Words(f"{plugin} adds its score", f"{plugin} 打分"))
    title = Words(
        f"{plugin} adds {low} to {plural(high, 'point')}", f"{plugin} 加 {low} 到 {high} 分"
    )
    return CaptionedMoment(moment, caption, title, role="detail")


def _narrate_preemption(
    boards: CycleBoards, pod: str, filter_count: int
) -> Iterator[CaptionedMoment]:
    """Yield the moments of a preemption."""
    preemption = boards.preemption
    count = len(preemption.candidates)
    title = Words(
        f"Preemption would help on {plural(count, 'node')}", f"抢占在 {count} 个节点上可行"
    )
    if not count:
        title = Words(
            f"{pod} stays Pending: it fits nowhere and evicts no Pod",
            f"{pod} 保持 Pending：无处可放，也不驱逐任何 Pod",
        )
    priorities = (info.priority for pods in boards.explanation.residents.values() for info in pods)
    caption = words.describe_victim_search(preemption, min(priorities, default=None))
    yield CaptionedMoment(Moment("post_filter", filter_count), caption, title, role="outcome")
    if preemption.nominated_node:
        victims = [shorten_pod_key(victim.key) for victim in preemption.victims]
        title = node_rows.format_nomination_title(pod, preemption.nominated_node, victims)
        moment = Moment("nominate", filter_count, nominated=preemption.nominated_node)
        yield CaptionedMoment(moment, explain_nomination(preemption), title, role="outcome")
