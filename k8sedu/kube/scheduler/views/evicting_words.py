"""The captions for the pictures of a preemption."""

from k8sedu.kube.scheduler.preemption.candidates import CRITERIA, Round
from k8sedu.kube.scheduler.preemption.evaluator import Preemption
from k8sedu.kube.scheduler.views.cycle_words import describe_victim_search, join_names
from k8sedu.language import Words, inflect, plural

TITLES = {criterion.name: criterion.title for criterion in CRITERIA}


def describe_unschedulable(preemption: Preemption) -> Words:
    """Return the caption for a Pod that fits on no node."""
    name = preemption.pod.name
    priority = preemption.pod.spec.priority or 0
    return Words(
        f"**{name} has priority {priority} and fits on no node.** Would it fit without"
        " lower-priority Pods?",
        f"**{name} 的优先级是 {priority}，但没有节点放得下。** 去掉低优先级的 Pod，放得下吗？",
    )


def describe_dry_run(preemption: Preemption, trials: int) -> Words:
    """Return the caption for the removal of all lower-priority Pods in the dry run."""
    number = "one Pod" if trials == 1 else f"{trials} Pods"
    return Words(
        f"**A dry run:** on each node, all Pods below priority {preemption.pod.spec.priority or 0} are"
        f" removed, {number} in all.",
        f"**试算（dry run）：** 在每个节点上，移走优先级低于 {preemption.pod.spec.priority or 0}"
        f" 的所有 Pod，共 {trials} 个。",
    )


def describe_reprieves(preemption: Preemption, trial: int) -> Words:
    """Return the caption for adding one more Pod again on each node."""
    tried = [
        (search.node, search.reprieves[trial - 1])
        for search in preemption.searches
        if len(search.reprieves) >= trial
    ]
    spared = [reprieve.pod.rpartition("/")[2] for _, reprieve in tried if reprieve.spared]
    victims = [reprieve.pod.rpartition("/")[2] for _, reprieve in tried if not reprieve.spared]
    en = "**Put them back, highest priority first.**"
    zh = "**从优先级最高的开始放回去。**"
    if any(reprieve.protected for search in preemption.searches for reprieve in search.reprieves):
        en = "**Put them back: protected Pods first, then by priority.**"
        zh = "**放回去：先放受保护的 Pod，再按优先级。**"
    if spared:
        en += f" The new Pod still fits with {join_names(spared)}."
        zh += f"放回 {join_names(spared, language='zh')} 仍然够用。"
    if victims:
        en += f" Victims: {join_names(victims)}."
        zh += f"放回 {join_names(victims, language='zh')} 就不够了：只能驱逐。"
    return Words(en, zh)


def describe_no_candidate(preemption: Preemption) -> Words:
    """Return the caption for a preemption that does not help."""
    return describe_victim_search(preemption)


def describe_candidates(left: tuple[str, ...]) -> Words:
    """Return the caption for the candidates."""
    if len(left) == 1:
        return Words(
            f"**Only {left[0]} qualifies,** so there is nothing to choose.",
            f"**只有 {left[0]} 可行，** 不必再选。",
        )
    return Words(
        f"**{len(left)} candidates:** {join_names(left)}. Six criteria are applied in order until one"
        " is left.",
        f"**{len(left)} 个候选：** {join_names(left, language='zh')}。依次应用六个条件，直到只剩一个。",
    )


def format_round_title(result: Round) -> Words:
    """Return the title for the result of one criterion."""
    title = TITLES[result.criterion]
    count = len(result.left)
    total = len(result.costs)
    return Words(
        f"{_capitalize_first(title.en)}: {count} of {plural(total, 'node')} left",
        f"{title.zh}：{total} 个节点中剩下 {count} 个",
    )


def _capitalize_first(text: str) -> str:
    """Capitalize the first letter. Unlike `str.capitalize`, keep "PDB" in upper case."""
    return text[0].upper() + text[1:]


def describe_round(result: Round) -> Words:
    """Return the caption for the result of one criterion."""
    title = TITLES[result.criterion]
    ruled_out = [node for node, _ in result.costs if node not in result.left]
    question = _capitalize_first(title.en)
    if not ruled_out and result.criterion == CRITERIA[-1].name:
        return Words(
            f"**{question}?** All are equal, so the first of them is taken.",
            f"**{title.zh}？** 都一样，于是取其中的第一个。",
        )
    if not ruled_out:
        return Words(
            f"**{question}?** All are equal, so the next criterion applies.",
            f"**{title.zh}？** 都一样，看下一个条件。",
        )
    en = (
        f"**{question}?** {join_names(result.left)}; so {join_names(ruled_out)}"
        f" {inflect(len(ruled_out), 'is', 'are')} ruled out."
    )
    zh = (
        f"**{title.zh}？** {join_names(result.left, language='zh')}；于是排除"
        f" {join_names(ruled_out, language='zh')}。"
    )
    return Words(en, zh)


def describe_chosen_node(preemption: Preemption) -> Words:
    """Return the caption for the chosen node."""
    assert preemption.candidate is not None, "the preemption has chosen a node"
    candidate = preemption.candidate
    victims = [pod.name for pod in candidate.victims]
    violation_en = (
        f" This causes {plural(candidate.pdb_violations, 'PDB violation')}."
        if candidate.pdb_violations
        else ""
    )
    violation_zh = (
        f"其中 {candidate.pdb_violations} 个违反预算。" if candidate.pdb_violations else ""
    )
    return Words(
        f"**{candidate.node} is chosen:** {join_names(victims)} must terminate.{violation_en}",
        f"**选中 {candidate.node}：** {join_names(victims, language='zh')} 必须终止。{violation_zh}",
    )


def describe_retry(preemption: Preemption) -> Words:
    """Return the caption for the later scheduling cycle."""
    assert preemption.candidate is not None, "the preemption has chosen a node"
    name = preemption.pod.name
    node = preemption.candidate.node
    return Words(
        f"**When the victims are gone, {name} is tried again,** starting with {node}. A"
        " higher-priority Pod may still get there first.",
        f"**牺牲者终止之后，{name} 再被调度一次，** 先试 {node}。优先级更高的 Pod 仍可能抢先。",
    )
