"""Autoscaling: utilization, the new replica count, the tolerance and the stabilization window.

The scale-up always needs rounding and never reaches a rate limit, so the formula alone decides it.
"""

from collections.abc import Iterator, Sequence
from itertools import count
from math import ceil
from random import Random
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.times import to_text
from k8sedu.kube.controllers.autoscaling.behavior import (
    DesiredReplicas,
    Memory,
    apply_scaling_behavior,
)
from k8sedu.kube.controllers.autoscaling.replicas import Proposal, Workload, propose_by_utilization
from k8sedu.kube.controllers.runtime.metrics import Sample
from k8sedu.language import Words, sentences
from k8sedu.quiz.model import Choice, Question, Topic, UnsuitableError, Variant
from k8sedu.quiz.topics.distractors import count_question, number_choice
from k8sedu.quiz.topics.givens import figure_of
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.shapes import Label, Line, Rect, Shape

SYNC_MS = 15_000
STEP_MINUTES = 2
"""The time between two labels in the right half of the figure."""
EVENING_MINUTES = 10
NOW_MS = 3_600_000
BASELINE_Y = 132
"""The y of the foot of the bars."""
MAX_BAR_HEIGHT = 82


class Scaling(NamedTuple):
    """An autoscaler, the CPU of its Pods in millicores, and what it recommends in the evening."""

    least: int
    """`minReplicas`."""
    most: int
    """`maxReplicas`."""
    target: int
    """The target CPU utilization in percent."""
    request: int
    limit: int
    usage: tuple[int, ...]
    recommended: tuple[int, ...]

    @property
    def pods(self) -> int:
        """The number of Pods at noon."""
        return len(self.usage)


def draw(random: Random) -> Variant:
    """Return an autoscaler at noon and in the evening, with four questions."""
    facts = _generate_scaling(random)
    noon = _compute_proposal(facts, facts.usage)
    questions = (
        _ask_utilization(facts, noon, random),
        _ask_scale_up(facts, noon, random),
        _ask_tolerance(facts, random),
        _ask_stabilization_window(facts, random),
    )
    return Variant(
        situation=_describe_situation(facts),
        figure=figure_of(_draw_figure(facts), 158),
        description=_describe_figure(facts),
        questions=questions,
        facts=facts,
    )


def _describe_situation(facts: Scaling) -> Words:
    evening_replicas = facts.recommended[0]
    english = (
        f"A HorizontalPodAutoscaler (HPA) with the default behavior keeps a Deployment between"
        f" {facts.least} and {facts.most} replicas, with a target CPU utilization of"
        f" {facts.target}%. Each Pod has a CPU request of `{facts.request}m` and a limit of"
        f" `{facts.limit}m`. At noon, {facts.pods} Pods have been ready for an hour. At 18:00, there"
        f" are {evening_replicas} replicas, and the load begins to fall."
    )
    chinese = (
        f"一个采用默认行为的 HorizontalPodAutoscaler（HPA）把 Deployment 的副本数保持在"
        f" {facts.least} 到 {facts.most} 之间，目标 CPU 利用率是 {facts.target}%。每个 Pod 的"
        f" CPU 请求是 `{facts.request}m`，限制是 `{facts.limit}m`。中午有 {facts.pods} 个 Pod，"
        f"都已就绪一小时。18:00 时有 {evening_replicas} 个副本，随后负载开始下降。"
    )
    return Words(english, chinese)


def _generate_scaling(random: Random) -> Scaling:
    target = random.randrange(45, 86, 10)  # with 40 or 50, the answer 44% or 55% would stand out
    request = random.choice((200, 400, 500))
    percent = random.randint(53, 155)
    deviations = random.sample((-50, -40, -30, -20, -10, 10, 20, 30, 40, 50), 5)
    # The last Pod cancels the deviations of the others, so that the average is exactly `percent`.
    usage = tuple(
        request * percent // 100 + deviation for deviation in (*deviations, -sum(deviations))
    )
    exact_replicas = len(usage) * percent / target
    if not (
        7 < exact_replicas < 11 and 0 < exact_replicas % 1 < 0.5 and 0 < abs(sum(deviations)) <= 50
    ):
        raise UnsuitableError("rounding to the nearest count would work, or a Pod stands out")
    limit = request * random.randint(3, 8) // 2
    max_replicas = random.randint(24, 30)
    min_replicas = random.randint(2, 3)
    return Scaling(
        min_replicas,
        max_replicas,
        target,
        request,
        limit,
        usage,
        recommended=_generate_recommendations(random, max_replicas),
    )


def _generate_recommendations(random: Random, max_replicas: int) -> tuple[int, ...]:
    """Return a count for each minute. The peak in the window has no fixed rank or position."""
    counts = sorted(random.sample(range(4, max_replicas), EVENING_MINUTES), reverse=True)
    early_count = random.randint(1, 4)  # these end by 18:04, clearly before the window
    peak, *lower = counts[early_count:]
    random.shuffle(lower)
    lower.insert(random.randint(5, 8) - early_count, peak)
    return (*counts[:early_count], *lower)


# -- the model -------------------------------------------------------------------------------------


def _compute_proposal(facts: Scaling, usage: Sequence[int]) -> Proposal:
    """Return what the autoscaler computes for Pods that have long been ready."""
    spec = {
        "containers": [{"name": "app", "resources": {"requests": {"cpu": f"{facts.request}m"}}}]
    }
    ready = {"type": "Ready", "status": "True", "lastTransitionTime": to_text(0)}
    status = {"phase": "Running", "startTime": to_text(0), "conditions": [ready]}
    samples = {
        f"pod-{number}": Sample(millicores, NOW_MS, SYNC_MS)
        for number, millicores in enumerate(usage)
    }
    pods = tuple(
        Pod.of({"metadata": {"name": name}, "spec": spec, "status": status}) for name in samples
    )
    workload = Workload(pods, replicas=len(pods), counted=len(pods), now_ms=NOW_MS)
    return propose_by_utilization(workload, samples, facts.target, resource="cpu")


def _replicas_after(facts: Scaling, replicas: int, recommendations: Sequence[int]) -> int:
    """Return the replica count after one sync for each recommendation."""
    memory = Memory()
    for sync, recommendation in enumerate(recommendations):
        desired = DesiredReplicas(replicas, recommendation, facts.least, facts.most)
        result, memory = apply_scaling_behavior(desired, None, memory, now_ms=sync * SYNC_MS)
        replicas = result.replicas
    return replicas


# -- questions -------------------------------------------------------------------------------------


def _percent_choice(value: float, en: str, zh: str) -> Choice:
    return Choice(f"{int(value)}%", Words(en, zh), int(value))


def _ask_utilization(facts: Scaling, noon: Proposal, random: Random) -> Question:
    assert noon.utilization is not None
    mean = noon.value
    request = facts.request
    right = _percent_choice(
        noon.utilization,
        f"The Pods use `{mean}m` on average, which is {noon.utilization}% of the request of"
        f" `{request}m`.",
        f"Pod 的平均用量是 `{mean}m`，是请求 `{request}m` 的 {noon.utilization}%。",
    )
    text = Words(
        "Which CPU utilization does the HPA compute at noon?", "中午，HPA 算出的 CPU 利用率是多少？"
    )
    return count_question(random, "utilization", text, right, _wrong_utilization(facts, mean))


def _wrong_utilization(facts: Scaling, mean: int) -> Iterator[Choice]:
    request = facts.request
    yield _percent_choice(
        100 * mean / facts.limit,
        f"Utilization is relative to the request of `{request}m`, not to the limit.",
        f"利用率是相对于请求 `{request}m` 而言的，与限制无关。",
    )
    yield _percent_choice(
        mean / 10,
        f"Utilization is relative to the request of `{request}m`, not to a whole core.",
        f"利用率是相对于请求 `{request}m` 而言的，而不是相对于一个核。",
    )
    yield _percent_choice(
        100 * max(facts.usage) / request,
        "That is the busiest Pod. The HPA uses the average of all Pods.",
        "这是最忙的那个 Pod 的利用率，而 HPA 用的是所有 Pod 的平均值。",
    )
    yield _percent_choice(
        100 * min(facts.usage) / request,
        "That is the least busy Pod. The HPA uses the average of all Pods.",
        "这是最闲的那个 Pod 的利用率，而 HPA 用的是所有 Pod 的平均值。",
    )
    yield _percent_choice(
        100 * sum(facts.usage) / request,
        "That is the sum over all Pods. The HPA uses their average.",
        "这是所有 Pod 的利用率之和，而 HPA 用的是平均值。",
    )
    yield _percent_choice(
        10_000 * mean / (request * facts.target),
        "That is the usage relative to the target. Utilization is relative to the request.",
        "这是用量与目标之比，而利用率是用量与请求之比。",
    )


def _ask_scale_up(facts: Scaling, noon: Proposal, random: Random) -> Question:
    assert noon.utilization is not None
    replicas = _replicas_after(facts, facts.pods, [noon.replicas])
    total = facts.pods * noon.utilization
    formula = f"{facts.pods} × {noon.utilization} / {facts.target} ≈ {total / facts.target:.2f}"
    right = number_choice(
        replicas,
        f"The utilization is {noon.utilization}%. The HPA computes {formula} and rounds up.",
        f"利用率是 {noon.utilization}%。HPA 算出 {formula}，再向上取整。",
    )
    text = Words("Which replica count does the HPA set at noon?", "中午，HPA 会把副本数设为多少？")
    return count_question(
        random, "scale-up", text, right, _wrong_scale_up(facts, replicas, formula)
    )


def _wrong_scale_up(facts: Scaling, replicas: int, formula: str) -> Iterator[Choice]:
    yield number_choice(
        replicas - 1,
        f"The HPA computes {formula}, and it always rounds up.",
        f"HPA 算出 {formula}，而且总是向上取整。",
    )
    yield number_choice(
        facts.pods + 1,
        "The HPA does not add one Pod at a time. It scales in proportion to the utilization.",
        "HPA 不是每次只加一个 Pod，而是按利用率的比例扩缩。",
    )
    yield number_choice(
        ceil(100 * sum(facts.usage) / (facts.limit * facts.target)),
        "That follows from the limit, but utilization is relative to the request.",
        "这是按限制算出的结果，但利用率是相对于请求而言的。",
    )
    yield number_choice(
        facts.most,
        "The maximum is only an upper bound on the computed count.",
        "最大值只是计算结果的上限。",
    )
    yield number_choice(
        2 * facts.pods,
        "Doubling is only the limit on one increase, and the computed count is lower.",
        "翻倍只是单次扩容的上限，而算出的副本数没有那么多。",
    )
    yield number_choice(
        facts.pods + replicas,
        f"{formula} gives the new total, not the number of Pods to add.",
        f"{formula} 得到的是新的总数，而不是要增加的数量。",
    )


def _ask_tolerance(facts: Scaling, random: Random) -> Question:
    target = facts.target
    # One Pod has the same ratio as several equal ones.
    usages = ((percent, [facts.request * percent // 100]) for percent in count(target))
    highest = (
        next(percent for percent, usage in usages if _compute_proposal(facts, usage).replicas > 1)
        - 1
    )
    right = _percent_choice(
        highest,
        f"The HPA ignores a ratio of utilization to target of up to 1.1: {target}% × 1.1 ="
        f" {target * 1.1:g}%.",
        f"利用率与目标之比不超过 1.1 时，HPA 不做调整：{target}% × 1.1 = {target * 1.1:g}%。",
    )
    text = Words(
        "What is the highest steady utilization at which this HPA does not add Pods?",
        "利用率保持稳定时，最高达到多少，这个 HPA 仍然不会增加 Pod？",
    )
    if target % 10:
        text = sentences(text, Words("Consider only whole percentages.", "只考虑整数百分比。"))
    wrong = _wrong_tolerance(facts)
    return count_question(random, "tolerance", text, right, wrong, trap=target + 10)


def _wrong_tolerance(facts: Scaling) -> Iterator[Choice]:
    target = facts.target
    yield _percent_choice(
        target,
        "By default, the HPA ignores deviations of up to 10% from the target.",
        "默认情况下，与目标的偏差不超过 10% 时，HPA 不做调整。",
    )
    yield _percent_choice(
        target + 10,
        "The tolerance is 10% of the target, not 10 percentage points.",
        "容差是目标值的 10%，而不是 10 个百分点。",
    )
    yield _percent_choice(
        target * 9 // 10,
        "That is the lower end of the tolerance. The HPA never adds Pods below the target.",
        "这是容差范围的下端。利用率低于目标时，HPA 不会增加 Pod。",
    )
    yield _percent_choice(
        target - 10,
        "The HPA reacts to load and cannot anticipate it. It never adds Pods below the target.",
        "HPA 只能对负载做出反应，无法预判。利用率低于目标时，它不会增加 Pod。",
    )
    yield _percent_choice(
        100,
        "The HPA compares the utilization with the target. It does not wait for 100%.",
        "HPA 比较的是利用率与目标值，不会等到 100%。",
    )
    yield _percent_choice(
        target * (facts.pods + 1) // facts.pods,
        "The HPA does not wait for enough load to fill another Pod, because it rounds up.",
        "HPA 会向上取整，所以不会等到多出的负载足够占满一个 Pod。",
    )


def _ask_stabilization_window(facts: Scaling, random: Random) -> Question:
    syncs = 60_000 // SYNC_MS  # each recommendation lasts a minute
    per_sync = [recommendation for recommendation in facts.recommended for _ in range(syncs)]
    replicas = _replicas_after(facts, facts.recommended[0], [*per_sync, facts.recommended[-1]])
    right = number_choice(
        replicas,
        "When scaling down, the HPA uses the highest count that it has computed in the"
        f" stabilization window of five minutes. Since 18:05, that is {replicas}.",
        "缩容时，HPA 采用五分钟的稳定窗口内算出的最大副本数。"
        f"18:05 以来，这个最大值是 {replicas}。",
    )
    text = Words(
        "How many replicas does the Deployment have at 18:10?", "18:10 时，Deployment 有几个副本？"
    )
    return count_question(random, "window", text, right, _wrong_window(facts))


def _wrong_window(facts: Scaling) -> Iterator[Choice]:
    # The counts before 18:04 are outside the stabilization window; those from 18:05 on are inside.
    oldest, *_, older = facts.recommended[:4]
    *recent, last = facts.recommended[5:]
    yield number_choice(
        last,
        "The HPA scales up at once, but it scales down only to the highest count of five minutes.",
        "HPA 扩容很快，但缩容时只会缩到最近五分钟内算出的最大副本数。",
    )
    yield number_choice(
        min(recent),
        "That count is in the five-minute window, but the HPA uses the highest one.",
        "这个数确实在五分钟的窗口内，但 HPA 采用的是其中的最大值。",
    )
    yield number_choice(
        facts.least,
        "The minimum is only a lower bound on the computed count.",
        "最小值只是计算结果的下限。",
    )
    yield number_choice(
        oldest,
        f"The HPA scales down, too. It last computed {oldest} more than five minutes ago.",
        f"HPA 也会缩容。它上一次算出 {oldest} 已是五分钟以前的事了。",
    )
    yield number_choice(
        older,
        f"The HPA last computed {older} just before 18:04, outside the window of five minutes.",
        f"HPA 上一次算出 {older} 是在 18:04 之前，已经不在五分钟的窗口内。",
    )
    yield number_choice(
        oldest - 1,
        "The HPA does not remove one Pod at a time. It uses the highest count of five minutes.",
        "HPA 不是每次只移除一个 Pod，而是采用最近五分钟内算出的最大副本数。",
    )


# -- the figure ------------------------------------------------------------------------------------


def _draw_figure(facts: Scaling) -> Iterator[Shape]:
    noon = Words("Noon: CPU usage of each Pod", "中午：各个 Pod 的 CPU 用量")
    evening = Words("Evening: computed replica count", "傍晚：HPA 算出的副本数")
    yield body_text("noon", 6, 13, noon, weight=700)
    yield body_text("evening", 312, 13, evening, weight=700)
    for number, millicores in enumerate(facts.usage):
        x = 32 + 265 // facts.pods * number
        name = f"pod/{number}"
        yield from _draw_bar(
            name, x, millicores / max(facts.usage), f"{millicores}m", width=36, role="blue"
        )
        yield Label(f"{name}/name", x, BASELINE_Y + 14, f"Pod {number + 1}")
    width = 24
    for step, replicas in enumerate(facts.recommended):
        share = replicas / facts.recommended[0]
        x = 326 + width // 2 + width * step
        yield from _draw_bar(f"step/{step}", x, share, str(replicas), width=width, role="orange")
    for step in range(EVENING_MINUTES // STEP_MINUTES + 1):
        yield Label(
            f"time/{step}", 326 + 48 * step, BASELINE_Y + 14, _format_clock(STEP_MINUTES * step)
        )
    yield Line("noon/axis", 6, BASELINE_Y, 270, BASELINE_Y, stroke="ink", width=1)
    yield Line("evening/axis", 312, BASELINE_Y, 580, BASELINE_Y, stroke="ink", width=1)


def _draw_bar(
    name: str, x: float, share: float, text: str, *, width: float, role: str
) -> Iterator[Shape]:
    top = BASELINE_Y - MAX_BAR_HEIGHT * share
    yield Rect(
        name, x - width / 2, top, width, BASELINE_Y - top, fill=f"tint:{role}", stroke="muted"
    )
    yield Label(f"{name}/value", x, top - 11, text)


def _format_clock(minute: int) -> str:
    return f"18:{minute:02}"


def _describe_figure(facts: Scaling) -> Words:
    usage = [f"{millicores}m" for millicores in facts.usage]
    times = [_format_clock(minute) for minute in range(EVENING_MINUTES + 1)]
    spans = [
        (times[step], times[step + 1], replicas) for step, replicas in enumerate(facts.recommended)
    ]
    en = ", ".join(f"{replicas} from {start} to {end}" for start, end, replicas in spans)
    zh = "，".join(f"{start} 到 {end} 是 {replicas}" for start, end, replicas in spans)
    return Words(
        f"Two bar charts. CPU usage of the Pods at noon: {', '.join(usage)}. Replica count that the"
        f" HPA computes in the evening: {en}.",
        f"两幅条形图。中午各个 Pod 的 CPU 用量：{'、'.join(usage)}。傍晚 HPA 算出的副本数：{zh}。",
    )


TOPIC = Topic("autoscaling", Words("Autoscaling", "自动扩缩"), draw)
