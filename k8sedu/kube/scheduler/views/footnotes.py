"""Footnotes for facts about no single node: the script so far, budgets, and selected Pods.

Each has several wordings. The shorter ones group its entries, but drop none.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from k8sedu.kube.scheduler.frames import BudgetFrame
from k8sedu.kube.scheduler.state.pods import PodInfo
from k8sedu.kube.scheduler.views.pod_rules import format_selector, list_constraints
from k8sedu.kube.scheduler.views.run_words import shorten_pod_key
from k8sedu.language import Words, as_bilingual, join_with_and, join_with_commas, plural, say
from k8sedu.stage.layout.script_note import ScriptEvent
from k8sedu.trace import Step
from k8sedu.workload.views.decision.board import Footnote
from k8sedu.workload.views.line_steps import COMMAND, NO_EFFECT, name_command

VERBS = {
    **dict.fromkeys(("node_crash", "scheduler_down", "apiserver_down"), as_bilingual("crash")),
    **dict.fromkeys(("node_restart", "scheduler_up", "apiserver_up"), as_bilingual("restart")),
    "node_cut_off": as_bilingual("pause"),
    "node_back": as_bilingual("resume"),
    "node_join": Words("add node", "添加节点"),
}
"""Kind of step → its verb, as a script has it. A command has its own verb."""


def read_event(step: Step) -> ScriptEvent | None:
    """Return the fault or the command that a step from `add_lines` stands for, if any."""
    if step.kind in VERBS:
        text = join_with_commas((VERBS[step.kind], step.actor), as_bilingual(" "))
        return ScriptEvent(step.time_us, VERBS[step.kind], text, (step.actor,))
    if step.kind not in {COMMAND, NO_EFFECT}:
        return None
    text = name_command(step)
    line = step.detail.get("line")
    if line is None:
        return ScriptEvent(step.time_us, text, text)
    verb = as_bilingual(line.kind)
    if step.kind == NO_EFFECT or step.detail.get("problem"):
        verb = say("{x} (no effect)", "{x}（没有效果）", x=verb)
    return ScriptEvent(step.time_us, verb, text, line.targets)


def note_events(events: Sequence[ScriptEvent]) -> Footnote:
    """Return the events with their times, by verb with their targets, and counted by verb."""
    targets: dict[str | Words, list[str]] = {}
    with_times = []
    for event in events:
        targets.setdefault(event.kind, []).append(event.targets[0] if event.targets else "")
        with_times.append(
            say("{x} at {t:g} s", "{t:g} 秒时 {x}", x=event.text, t=event.time_us / 1e6)
        )
    with_targets = []
    with_counts = []
    for verb, names in targets.items():
        repeats = (f"{name} ×{count}".removesuffix(" ×1") for name, count in Counter(names).items())
        with_targets.append(join_with_commas((verb, join_with_and(repeats)), as_bilingual(" ")))
        with_counts.append(join_with_commas((verb, f"×{len(names)}"), as_bilingual(" ")))
    wordings = tuple(with_times), tuple(with_targets), tuple(with_counts)
    return Footnote("script", Words("So far", "已发生"), wordings)


def note_budgets(budgets: tuple[BudgetFrame, ...]) -> Footnote:
    """Return the status of each PodDisruptionBudget, and how many of them are not met."""
    detailed = []
    brief = []
    for budget in budgets:
        verdict = Words("is met", "已满足")
        if budget.healthy == budget.desired:
            verdict = Words("allows no eviction", "不允许驱逐")
        elif budget.healthy < budget.desired:
            verdict = Words("is not met", "未满足")
        brief.append(join_with_commas((shorten_pod_key(budget.key), verdict), as_bilingual(" ")))
        status = say(
            "{verdict} ({pods}: {healthy} healthy, {desired} required)",
            "{verdict}（{pods}：健康 {healthy} 个，要求 {desired} 个）",
            verdict=brief[-1],
            pods=budget.selector or "*",
            healthy=budget.healthy,
            desired=budget.desired,
        )
        detailed.append(status)
    unmet = sum(budget.healthy < budget.desired for budget in budgets)
    summary = say("{n} of {all} not met", "{all} 个中有 {n} 个未满足", n=unmet, all=len(budgets))
    wordings = tuple(detailed), tuple(brief), (summary,)
    return Footnote("budgets", Words("PDB", "干扰预算"), wordings, is_alarming=bool(unmet))


def note_selected_pods(
    selecting: Iterable[PodInfo], pods: Sequence[tuple[str, PodInfo]]
) -> Iterator[Footnote]:
    """Yield a footnote that says which Pods the rules of the `selecting` Pods match.

    `pods` has pairs of owner and Pod. Obvious matches, such as `app=web` for web, are left out.
    """
    selectors = []
    for pod in selecting:
        selectors += [constraint.selector for constraint, _ in list_constraints(pod)]
        selectors += [term.selector for terms in pod.terms for term in terms]
    with_names = []
    with_counts = []
    for selector in dict.fromkeys(selectors):
        owners = {owner for owner, pod in pods if selector.matches(pod.labels)}
        values = {value for requirement in selector.requirements for value in requirement.values}
        if selector.requirements and not owners <= values:
            labels = format_selector(selector)
            owner_count = Words(plural(len(owners), "owner"), f"{len(owners)} 个属主")
            with_names.append(
                say("{x} on {y}", "{y} 有 {x}", x=labels, y=join_with_and(sorted(owners)))
            )
            with_counts.append(say("{x} on {y}", "{y} 有 {x}", x=labels, y=owner_count))
    if with_names:
        yield Footnote(
            "labels", Words("Pod labels", "Pod 标签"), (tuple(with_names), tuple(with_counts))
        )
