"""Rolling updates: the two limits, how far an update gets, and what a rollback does to the history.

In every variant, rounding to the nearest number of Pods gets both limits wrong.
"""

from collections.abc import Iterator
from itertools import combinations, product
from random import Random
from typing import NamedTuple

from k8sedu.kube.api.objects.meta import REVISION
from k8sedu.kube.api.objects.workloads import Deployment, DeploymentSpec, ReplicaSet
from k8sedu.kube.controllers.deployments import revisions
from k8sedu.kube.controllers.deployments.rolling_arithmetic import (
    Bounds,
    Sizes,
    bounds_of,
    first_wave,
)
from k8sedu.language import Words, plural
from k8sedu.quiz.balance import add_distractors
from k8sedu.quiz.model import (
    FIGURE_WIDTH,
    Choice,
    Question,
    Topic,
    UnsuitableError,
    Variant,
    question,
)
from k8sedu.quiz.topics.distractors import count_question, number_choice
from k8sedu.quiz.topics.givens import figure_of
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.shapes import Icon, Line, Rect, Shape

NAMES = ("web", "api", "shop", "cart", "mail", "chat")
PERCENTS = (10, 15, 20, 25, 30, 35, 40)


class Rollout(NamedTuple):
    """A Deployment before its update, and the numbers that the questions add."""

    name: str
    replicas: int
    surge_percent: int
    unavailable_percent: int
    history: tuple[int, ...]
    """The revisions of its ReplicaSets. The image of revision 3 has the tag 3."""
    ready: int
    """How many new Pods are available in the question about progress."""
    restored: int
    """The revision to which the rollback returns."""

    @property
    def bounds(self) -> Bounds:
        """Both limits as numbers of Pods."""
        return bounds_of(f"{self.surge_percent}%", f"{self.unavailable_percent}%", self.replicas)

    @property
    def newest(self) -> int:
        """The revision that the update creates."""
        return self.history[-1] + 1

    def image(self, revision: int) -> str:
        """Return the image of a revision."""
        return f"{self.name}:{revision}"

    def sizes(self, *, ready: int) -> Sizes:
        """Return the sizes at which the controller waits while `ready` new Pods are available."""
        limits = {
            "maxSurge": f"{self.surge_percent}%",
            "maxUnavailable": f"{self.unavailable_percent}%",
        }
        spec = DeploymentSpec.of({"replicas": self.replicas, "strategy": {"rollingUpdate": limits}})
        return first_wave(spec, Sizes(self.replicas, 0), ready=ready)


def draw(random: Random) -> Variant:
    """Return a Deployment that is about to be updated, with four questions."""
    facts = _generate_rollout(random)
    manifest = (
        f"replicas: {facts.replicas}\nstrategy:\n  rollingUpdate:"
        f" {{maxSurge: {facts.surge_percent}%, maxUnavailable: {facts.unavailable_percent}%}}"
    )
    questions = (
        _ask_limits(facts, random),
        _ask_progress(facts, random),
        _ask_stall(facts, random),
        _ask_rollback(facts, random),
    )
    return Variant(
        situation=_describe_situation(facts),
        listing=manifest,
        figure=figure_of(_draw_figure(facts), 132),
        description=_describe_figure(facts),
        questions=questions,
        facts=facts,
    )


def _describe_situation(facts: Rollout) -> Words:
    name = facts.name
    count = facts.replicas
    old = facts.image(facts.history[-1])
    new = facts.image(facts.newest)
    return Words(
        f"The Deployment `{name}` has the settings below, and all {count} of its `{old}` Pods"
        f" are available. The figure shows its ReplicaSets. You now change the image to"
        f" `{new}`. The nodes have enough room. Do not count terminating Pods.",
        f"Deployment `{name}` 的设置如下，它的 {count} 个 `{old}` Pod 全部可用。图中是它的各个"
        f" ReplicaSet。现在你把镜像改为 `{new}`。节点的资源充足，正在终止的 Pod 不计在内。",
    )


def _generate_rollout(random: Random) -> Rollout:
    replicas = random.randint(9, 18)
    surge, unavailable = random.sample(PERCENTS, 2)
    # The fractional parts of both limits, in hundredths of a Pod.
    surge_fraction = replicas * surge % 100
    unavailable_fraction = replicas * unavailable % 100
    if not (surge_fraction and unavailable_fraction):
        raise UnsuitableError("a limit needs no rounding")
    if not surge_fraction < 50 < unavailable_fraction:
        raise UnsuitableError("rounding to the nearest number would work")
    # Earlier rollbacks leave gaps in a history, but never directly below the current revision.
    current = random.randint(3, 7)
    history = (random.randint(1, current - 2), current - 1, current)
    name = random.choice(NAMES)
    ready = random.randint(2, 4)
    restored = random.choice(history)
    facts = Rollout(
        name,
        replicas,
        surge_percent=surge,
        unavailable_percent=unavailable,
        history=history,
        ready=ready,
        restored=restored,
    )
    if min(facts.bounds) < 1 or not ready < sum(facts.bounds) < replicas - ready:
        raise UnsuitableError("the update is not halfway in the question about progress")
    return facts


# -- questions -------------------------------------------------------------------------------------


def _explain_surge(facts: Rollout) -> Words:
    share = f"{facts.replicas * facts.surge_percent / 100:g}"
    return Words(
        f"`maxSurge` is {share}, rounded up to {facts.bounds.surge}",
        f"`maxSurge` 是 {share}，向上取整为 {facts.bounds.surge}",
    )


def _explain_unavailable(facts: Rollout) -> Words:
    share = f"{facts.replicas * facts.unavailable_percent / 100:g}"
    return Words(
        f"`maxUnavailable` is {share}, rounded down to {facts.bounds.unavailable}",
        f"`maxUnavailable` 是 {share}，向下取整为 {facts.bounds.unavailable}",
    )


def _ask_limits(facts: Rollout, random: Random) -> Question:
    """Ask for both limits. The trap rounds both the wrong way."""
    count = facts.replicas
    round_up = _explain_surge(facts)
    round_down = _explain_unavailable(facts)
    sizes = facts.sizes(ready=0)
    max_pods = sum(sizes)
    min_ready = sizes.old
    too_many = number_choice(
        max_pods + facts.bounds.unavailable,
        f"Only `maxSurge` allows extra Pods, so the limit is {max_pods}.",
        f"只有 `maxSurge` 允许额外的 Pod，所以上限是 {max_pods}。",
    )
    too_safe = number_choice(
        count,
        f"A rolling update may reduce capacity: {round_down.en}.",
        f"滚动更新期间可用的 Pod 可以减少：{round_down.zh}。",
    )
    upper = random.choice(
        [number_choice(max_pods - 1, f"{round_up.en}.", f"{round_up.zh}。"), too_many]
    )
    lower = random.choice(
        [number_choice(min_ready - 1, f"{round_down.en}.", f"{round_down.zh}。"), too_safe]
    )
    both_reasons = Words(f"{upper.reason.en} {lower.reason.en}", upper.reason.zh + lower.reason.zh)
    why = Words(
        f"{round_up.en}, and {round_down.en}. Both are relative to the {count} desired replicas.",
        f"{round_up.zh}；{round_down.zh}。两者都以期望的 {count} 个副本为基准。",
    )
    text = Words(
        "Which limits does the Deployment controller enforce during the update?",
        "更新期间，Deployment 控制器遵守的上限和下限是什么？",
    )
    wrong = [
        _limits_choice(upper.value, min_ready, upper.reason),
        _limits_choice(max_pods, lower.value, lower.reason),
        _limits_choice(upper.value, lower.value, both_reasons),
    ]
    draft = question("limits", text, right=_limits_choice(max_pods, min_ready, why), wrong=wrong)
    nearby_pairs = product(range(max_pods - 2, max_pods + 3), range(min_ready - 2, min_ready + 3))
    slips = (_limits_choice(high, low, why) for high, low in nearby_pairs if low <= count <= high)
    return add_distractors(draft, [_limits_choice(max_pods - 1, min_ready - 1, why), *wrong], slips)


def _limits_choice(max_pods: int, min_ready: int, reason: Words) -> Choice:
    text = Words(
        f"at most {plural(max_pods, 'Pod')}, at least {min_ready} available",
        f"最多 {max_pods} 个 Pod，至少 {min_ready} 个可用",
    )
    return Choice(text, reason, (max_pods, min_ready))


def _ask_progress(facts: Rollout, random: Random) -> Question:
    count = facts.replicas
    ready = facts.ready
    round_down = _explain_unavailable(facts)
    old = facts.sizes(ready=ready).old
    min_ready = count - facts.bounds.unavailable
    english = (
        f"{round_down.en}, so {plural(min_ready, 'Pod')} must be available: the {ready} new ones"
        f" and {old} old ones."
    )
    chinese = (
        f"{round_down.zh}，所以必须有 {min_ready} 个 Pod 可用：{ready} 个新的，加上 {old} 个旧的。"
    )
    right = number_choice(old, english, chinese)
    text = Words(
        f"Suppose that {ready} new Pods are available, and the other new Pods are still starting."
        " The controller has scaled as far as it may. How many old Pods remain?",
        f"假设已有 {ready} 个新 Pod 可用，其余的新 Pod 还在启动，控制器已在允许的范围内完成扩缩。"
        "此时还剩几个旧 Pod？",
    )
    return count_question(random, "progress", text, right, _wrong_progress(facts, old))


def _wrong_progress(facts: Rollout, old: int) -> Iterator[Choice]:
    count = facts.replicas
    ready = facts.ready
    rule = _explain_unavailable(facts)
    yield number_choice(
        count - ready,
        f"Old Pods are not replaced one for one. Fewer than {count} may be available: {rule.en}.",
        f"新旧 Pod 并不是一换一，可用的 Pod 可以少于 {count} 个：{rule.zh}。",
    )
    yield number_choice(
        old + ready,
        f"The {ready} available new Pods count toward the minimum, so fewer old Pods are needed.",
        f"{ready} 个可用的新 Pod 也计入下限，所以不需要这么多旧 Pod。",
    )
    yield number_choice(
        count,
        "The old ReplicaSet shrinks step by step. It does not wait until all new Pods are ready.",
        "旧的 ReplicaSet 会逐步缩容，不会等到新 Pod 全部就绪。",
    )
    yield number_choice(old - 1, f"That is one too few: {rule.en}.", f"少了一个：{rule.zh}。")
    yield number_choice(
        0,
        "Only the strategy `Recreate` removes all old Pods before the new ones are ready.",
        "只有 `Recreate` 策略才会在新 Pod 就绪之前移除全部旧 Pod。",
    )
    if (remaining := old + ready - facts.sizes(ready=0).new) > 0:
        yield number_choice(
            remaining,
            "A Pod that is still starting is not available, so it cannot replace an old Pod yet.",
            "还在启动的 Pod 不可用，所以还不能顶替旧 Pod。",
        )


def _ask_stall(facts: Rollout, random: Random) -> Question:
    image = facts.image(facts.newest)
    old, new = facts.sizes(ready=0)
    round_up = _explain_surge(facts)
    round_down = _explain_unavailable(facts)
    english = (
        f"{round_down.en}, so {old} old Pods stay. {round_up.en}, so"
        f" {plural(old + new, 'Pod')} may exist. The update stalls with {new} new ones."
    )
    chinese = (
        f"{round_down.zh}，所以留下 {old} 个旧 Pod。{round_up.zh}，所以最多可以有 {old + new} 个 Pod。"
        f"上线停滞在 {new} 个新 Pod。"
    )
    right = number_choice(new, english, chinese)
    text = Words(
        f"Suppose that no `{image}` Pod ever becomes ready. How many `{image}` Pods exist an hour"
        " after the update began?",
        f"假设 `{image}` Pod 始终无法就绪。更新开始一小时后，有几个 `{image}` Pod？",
    )
    return count_question(
        random, "stall", text, right, _wrong_stall(facts), trap=facts.bounds.surge
    )


def _wrong_stall(facts: Rollout) -> Iterator[Choice]:
    surge, unavailable = facts.bounds
    rule = _explain_unavailable(facts)
    yield number_choice(
        0,
        "A Deployment never rolls back automatically. It only reports `ProgressDeadlineExceeded`.",
        "Deployment 从不自动回滚，只会报告 `ProgressDeadlineExceeded`。",
    )
    yield number_choice(
        surge,
        f"`maxSurge` allows that many at first, but removing old Pods makes room for more:"
        f" {rule.en}.",
        f"起初 `maxSurge` 只允许这么多，但移除旧 Pod 之后又腾出了位置：{rule.zh}。",
    )
    yield number_choice(
        unavailable,
        f"That only replaces the removed Pods. Extra Pods are allowed, too: {_explain_surge(facts).en}.",
        f"这只是顶替已移除的旧 Pod 的数量，此外还允许有额外的 Pod：{_explain_surge(facts).zh}。",
    )
    yield number_choice(
        facts.replicas,
        "The controller does not keep removing old Pods when the new ones fail to become ready.",
        "新 Pod 无法就绪时，控制器不会继续移除旧 Pod。",
    )
    yield number_choice(
        facts.replicas + surge,
        "That is the limit for old and new Pods together.",
        "这是新旧 Pod 总数的上限。",
    )
    new = surge + unavailable
    yield number_choice(new + 1, f"That is one too many: {rule.en}.", f"多了一个：{rule.zh}。")


def _ask_rollback(facts: Rollout, random: Random) -> Question:
    restored = facts.restored
    before = (*facts.history, facts.newest)
    after = _history_after(before, restored)
    english = (
        f"The update is revision {facts.newest}. The rollback reuses the ReplicaSet of revision"
        f" {restored} and renumbers it {after[-1]}, so {restored} disappears from the history."
    )
    chinese = (
        f"这次更新是修订版本 {facts.newest}。回滚复用修订版本 {restored} 的 ReplicaSet，"
        f"并把它重新编号为 {after[-1]}，所以历史中不再有 {restored}。"
    )
    right = _history_choice(after, english, chinese)
    text = Words(
        "Suppose that the update succeeds, and you then run `kubectl rollout undo` with"
        f" `--to-revision={restored}`. Which revisions does `kubectl rollout history` list?",
        f"假设更新成功，随后你执行 `kubectl rollout undo` 并指定 `--to-revision={restored}`。"
        "`kubectl rollout history` 会列出哪些修订版本？",
    )
    wrong = list(_wrong_rollback(before, restored))
    draft = question("rollback", text, right=right, wrong=random.sample(wrong, 3))
    all_revisions = (*before, after[-1])
    slips = (
        _history_choice(subset, *right.reason) for subset in combinations(all_revisions, len(after))
    )
    return add_distractors(draft, wrong, slips, trap=all_revisions)


def _history_after(before: tuple[int, ...], restored: int) -> tuple[int, ...]:
    """Return the revisions once the controller has made an old ReplicaSet the new one."""
    old = {
        number: ReplicaSet.of({"metadata": {"annotations": {REVISION: str(number)}}})
        for number in before
    }
    sets = revisions.ReplicaSetHistory(old.pop(restored), tuple(old.values()))
    return (*old, int(revisions.new_annotations(Deployment.of({}), sets)[REVISION]))


def _wrong_rollback(before: tuple[int, ...], restored: int) -> Iterator[Choice]:
    *older, newest = before
    following = newest + 1
    yield _history_choice(
        before,
        f"Revision numbers never decrease. A rollback is a rollout, so it gets number {following}.",
        f"修订版本号不会减小。回滚也是一次上线，所以会得到编号 {following}。",
    )
    yield _history_choice(
        (*before, following),
        f"A rollback does not create a ReplicaSet. It renumbers that of revision {restored}.",
        f"回滚不会创建 ReplicaSet，而是把修订版本 {restored} 的 ReplicaSet 重新编号。",
    )
    yield _history_choice(
        tuple(number for number in before if number <= restored),
        "A rollback does not erase later revisions. Their ReplicaSets stay, without Pods.",
        "回滚不会清除之后的修订版本，它们的 ReplicaSet 仍然保留，只是没有 Pod。",
    )
    yield _history_choice(
        (*older, following),
        f"Revision {newest} stays in the history. It is revision {restored} that is renumbered.",
        f"修订版本 {newest} 仍在历史中，被重新编号的是修订版本 {restored}。",
    )


def _history_choice(numbers: tuple[int, ...], en: str, zh: str) -> Choice:
    return Choice(", ".join(map(str, numbers)), Words(en, zh), numbers)


# -- the figure ------------------------------------------------------------------------------------


def _draw_figure(facts: Rollout) -> Iterator[Shape]:
    columns = {
        "revision": (12, Words("revision", "修订版本")),
        "image": (100, Words("image", "镜像")),
        "pods": (184, Words("available Pods", "可用的 Pod")),
    }
    for name, (x, heading) in columns.items():
        yield body_text(f"heading/{name}", x, 15, heading, weight=700)
    for row, revision in enumerate(facts.history):
        y = 48 + 33 * row
        name = f"revision/{revision}"
        yield Line(f"{name}/rule", 4, y - 16.5, FIGURE_WIDTH - 4, y - 16.5, stroke="grey", width=1)
        yield body_text(name, 12, y, str(revision), size=14)
        yield body_text(f"{name}/image", 100, y, facts.image(revision), size=14)
        count = facts.replicas if revision == facts.history[-1] else 0
        yield body_text(f"{name}/count", 184, y, str(count), size=14)
        for pod in range(count):
            left = 214 + 20.5 * pod
            yield Rect(f"pod/{pod}", left, y - 9, 18, 18, r=4, fill="tint:blue", stroke="blue")
            yield Icon(f"pod/{pod}/ready", left + 9, y, "check", size=11)


def _describe_figure(facts: Rollout) -> Words:
    revisions_with_images = [(revision, facts.image(revision)) for revision in facts.history]
    first, second, current = (
        Words(f"{revision} ({image})", f"{revision}（{image}）")
        for revision, image in revisions_with_images
    )
    english = (
        f"Three ReplicaSets. Revision {first.en} and revision {second.en} have no Pods."
        f" Revision {current.en} has {facts.replicas} available Pods."
    )
    chinese = (
        f"三个 ReplicaSet。修订版本 {first.zh}和修订版本 {second.zh}没有 Pod，"
        f"修订版本 {current.zh}有 {facts.replicas} 个可用的 Pod。"
    )
    return Words(english, chinese)


TOPIC = Topic("rollouts", Words("Rolling updates", "滚动更新"), draw)
