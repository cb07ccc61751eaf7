"""The words of the comparison with Borg: each scheduler's rules, and why the two differ.

A machine is *disputed* if only one of the schedulers finds it feasible. `pair.unlike` has the
machines that ran different jobs in the two runs even before this decision.
"""

from collections.abc import Collection

from k8sedu.borg.cluster_state.bands import may_preempt
from k8sedu.kube.scheduler.views.borg_pair import Pair, Side
from k8sedu.language import Words, join_with_commas, plural
from k8sedu.workload.views.decision.board import FILTER

PENDING = Words("Stays pending", "继续等待")


def borg_rules(pair: Pair) -> tuple[Words, Words, Words]:
    """Return what Borg does in each stage after the start."""
    side = pair.borg
    machine = pair.borg.chosen
    check = Words("Feasibility: ignores preemptible tasks", "可行性检查：可抢占的任务不计在内")
    if not pair.may_preempt:
        check = Words("Feasibility: preemption is switched off", "可行性检查：抢占已关闭")
    if not side.chosen:
        return check, Words("Scoring: no machine to score", "打分：没有可打分的机器"), PENDING
    score = Words("Scoring: ranks the feasible machines", "打分：为可行的机器排序")
    if any(row.score and row.score.terms for row in side.boards[-1].rows):
        score = Words("Scoring: each victim costs points", "打分：每个牺牲者都要扣分")
    count = len(side.victims)
    placed = Words(
        f"Placed at once; requeues {plural(count, 'victim')}",
        f"立即放置，{count} 个牺牲者重新排队",
    )
    return check, score, placed if count else Words(f"Placed on {machine}", f"放置到 {machine}")


def kube_rules(pair: Pair) -> tuple[Words, Words, Words]:
    """Return what kube-scheduler does in each stage after the start."""
    side = pair.kube
    node = pair.kube.chosen
    check = Words("Filter: counts every Pod", "过滤：所有 Pod 都计算在内")
    if not side.chosen:
        return (
            check,
            Words("PostFilter: chooses no victim", "PostFilter：没有选出牺牲者"),
            PENDING,
        )
    if not side.feasible:
        count = len(side.victims)
        waits = Words(
            f"Deletes {plural(count, 'victim')}, and waits", f"删除 {count} 个牺牲者，然后等待"
        )
        return (
            check,
            Words("PostFilter: only now looks for victims", "PostFilter：这时才寻找牺牲者"),
            waits,
        )
    score = Words("Score: ranks the nodes that pass", "打分：为通过的节点排序")
    if len(side.feasible) == 1:
        score = Words("Score: not needed for one node", "打分：只有一个节点，无需打分")
    return check, score, Words(f"Placed on {node}", f"放置到 {node}")


def sentences(pair: Pair) -> tuple[tuple[Words, Words], ...]:
    """Return the title and the caption of each stage."""
    task = pair.task
    start = Words(
        f"One workload, two schedulers: where does {task} go?",
        f"同一份负载，两个调度器：{task} 去哪里？",
    )
    return (
        (start, _describe_start(pair.unlike)),
        (_summarize_feasibility(pair), _explain_feasibility(pair)),
        (_summarize_choice(pair), _explain_choice(pair)),
        (_summarize_outcome(pair), _explain_outcome(pair)),
    )


def _name_machines(machines: Collection[str]) -> Words:
    """Return the names of up to three machines, followed by "and others" if there are more."""
    if len(machines) == 2:
        return join_with_commas(machines, Words(" and ", " 和 "))
    names = join_with_commas(list(machines)[:3], Words(", ", "、"))
    return Words(f"{names.en} and others", f"{names.zh} 等机器") if len(machines) > 3 else names


def _describe_start(differing: Collection[str]) -> Words:
    if not differing:
        return Words(
            "Both start from the same machines, with the same jobs on each.",
            "两边的起点相同：机器相同，每台机器上的作业也相同。",
        )
    names = _name_machines(differing)
    return Words(
        f"Each has placed the earlier tasks itself, so the jobs on {names.en} differ.",
        f"之前的任务由两边各自放置，所以 {names.zh} 上的作业不同。",
    )


def _blame_earlier_decisions(differing: Collection[str]) -> Words:
    names = _name_machines(differing)
    return Words(
        f"The cause lies earlier: the two had already put different jobs on {names.en}.",
        f"原因在更早的决策：两边已经在 {names.zh} 上放了不同的作业。",
    )


def _name_tied_machines(pair: Pair) -> Words | None:
    """Return the two chosen machines if they differ, but have the same score in Borg."""
    chosen_rows = [
        row for row in pair.borg.boards[-1].rows if row.name in {pair.borg.chosen, pair.kube.chosen}
    ]
    totals = [row.score.total for row in chosen_rows if row.score and row.name not in pair.unlike]
    is_tie = len(totals) == 2 and totals[0] == totals[1]
    return _name_machines([row.name for row in chosen_rows]) if is_tie else None


def _list_disputed_machines(pair: Pair) -> list[str]:
    return [name for name in pair.machines if name in pair.borg.feasible ^ pair.kube.feasible]


def _summarize_feasibility(pair: Pair) -> Words:
    borg = len(pair.borg.feasible)
    kube = len(pair.kube.feasible)
    return Words(
        f"Borg finds {plural(borg, 'feasible machine')}, kube-scheduler {kube or 'none'}",
        f"可行的机器：Borg 找到 {borg} 台，kube-scheduler 找到 {kube} 台",
    )


def _explain_feasibility(pair: Pair) -> Words:
    disputed = _list_disputed_machines(pair)
    if not disputed:
        return Words("They agree about every machine.", "两边对每台机器的结论都相同。")
    rows = (row for row in pair.borg.boards[FILTER].rows if row.name in disputed)
    # An "exposed" task would be preempted if its machine were chosen.
    if any(task.state == "exposed" for row in rows for task in row.tasks):
        return Words(
            "Borg counts the room of tasks that it may preempt as free; the filter does not.",
            "Borg 把可抢占的任务所占的资源算作空闲，kube-scheduler 过滤时则不算。",
        )
    if differing := [name for name in disputed if name in pair.unlike]:
        return _blame_earlier_decisions(differing)
    names = _name_machines(disputed)
    return Words(f"They disagree about {names.en}.", f"两边对 {names.zh} 的结论不同。")


def _summarize_choice(pair: Pair) -> Words:
    borg = pair.borg.chosen
    kube = pair.kube.chosen
    if borg == kube == "":
        return Words("Neither has a machine to choose", "两边都没有可选的机器")
    if pair.borg.chosen == pair.kube.chosen:
        return Words(f"Both choose {borg}", f"两边都选择 {borg}")
    return Words(
        f"Borg chooses {borg or 'none'}, kube-scheduler {kube or 'none'}",
        f"Borg 的选择：{borg or '无'}；kube-scheduler 的选择：{kube or '无'}",
    )


def _explain_choice(pair: Pair) -> Words:
    """Return why the choices agree or differ. Different starting points are ruled out first, then a
    tie, and only then are the schedulers' rules the reason.
    """
    borg = pair.borg
    kube = pair.kube
    chosen_but_unlike = [name for name in pair.unlike if name in {borg.chosen, kube.chosen}]
    if chosen_but_unlike and borg.victims and not kube.chosen:
        name = borg.chosen
        return Words(
            f"Earlier decisions differed: only in Borg does {name} have tasks that can make room.",
            f"之前的决策不同：只有在 Borg 中，{name} 上才有可以让位的任务。",
        )
    if chosen_but_unlike and (borg.chosen, len(borg.victims)) != (kube.chosen, len(kube.victims)):
        return _blame_earlier_decisions(chosen_but_unlike)
    if tied := _name_tied_machines(pair):
        return Words(
            f"{tied.en} have the same score in Borg, so it could have chosen either.",
            f"{tied.zh} 在 Borg 中得分相同，选哪一台都可以。",
        )
    if not borg.chosen and not kube.chosen:
        return Words(
            "Each row says why its machine is rejected.", "每一行都写明了机器被排除的原因。"
        )
    if not borg.chosen and kube.victims:
        return _explain_why_borg_waits(pair)
    if borg.victims and kube.victims:
        return Words(
            "Borg weighs victims in its score; kube-scheduler seeks them after every node has failed.",
            "Borg 在打分时权衡牺牲者；kube-scheduler 在所有节点都未通过之后才寻找牺牲者。",
        )
    # A victim costs Borg more than any other criterion, so it preempts only if no machine has room.
    if borg.victims or not (borg.chosen and kube.feasible):
        return _explain_feasibility(pair)
    if borg.chosen == kube.chosen:
        return Words("It has room, so neither needs a victim.", "它的资源足够，两边都无需抢占。")
    return Words(
        "Both machines have room, but each scheduler ranks machines in its own way.",
        "两台机器的资源都足够，但两个调度器的排序方式不同。",
    )


def _explain_why_borg_waits(pair: Pair) -> Words:
    if not pair.may_preempt:
        return Words(
            "Preemption is switched off in this run of Borg.", "Borg 的这次运行关闭了抢占。"
        )
    if all(may_preempt(pair.priority, victim) for victim in pair.kube.victims):
        return _explain_feasibility(pair)
    return Words(
        "Borg never preempts within the production band; Kubernetes may preempt any lower priority.",
        "Borg 的生产任务互不抢占；Kubernetes 可以抢占任何优先级更低的 Pod。",
    )


def _summarize_outcome(pair: Pair) -> Words:
    task = pair.task
    borg = _describe_action(pair.borg)
    kube = _describe_action(pair.kube)
    if borg == kube and not pair.borg.chosen:
        return Words(f"{task} stays pending in both", f"{task} 在两边都继续等待")
    if borg == kube and not pair.borg.victims:
        machine = pair.borg.chosen
        return Words(f"Both place {task} on {machine}", f"两边都把 {task} 放到 {machine}")
    if pair.borg.victims and pair.kube.victims:
        return Words(
            f"Both preempt, but only Borg places {task} at once",
            f"两边都抢占，但只有 Borg 立即放置 {task}",
        )
    return Words(
        f"Borg {borg.en}; kube-scheduler {kube.en}", f"Borg {borg.zh}；kube-scheduler {kube.zh}"
    )


def _describe_action(side: Side) -> Words:
    machine = side.chosen
    if not machine:
        return Words("finds no machine", "找不到机器")
    if side.victims:
        return Words(f"preempts on {machine}", f"在 {machine} 上抢占")
    return Words(f"picks {machine}", f"选择 {machine}")


def _explain_outcome(pair: Pair) -> Words:
    if not (pair.borg.victims and pair.kube.victims):
        return _explain_choice(pair)
    if tied := _name_tied_machines(pair):
        return Words(
            f"In Kubernetes, the Pod waits until its victims have ended. In Borg, {tied.en} tie.",
            f"在 Kubernetes 中，Pod 要等牺牲者终止。{tied.zh} 在 Borg 中得分相同。",
        )
    return Words(
        "Borg preempts and places in one decision; the Pod is bound only after its victims end.",
        "Borg 在一次决策中完成抢占和放置；Pod 要等牺牲者终止之后才能绑定。",
    )
