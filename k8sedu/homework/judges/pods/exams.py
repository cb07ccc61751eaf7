"""The checks of the homework on Pods.

Requests and limits are compared with what an application uses, because a simulation for each input
would be slow. Tests confirm on simulated nodes that all amounts within these bounds work.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import cache
from random import Random
from typing import Any, NamedTuple

from k8sedu.homework.assignment.checking import Criterion
from k8sedu.homework.assignment.judging import Judge, choose_translation, describe_mismatch
from k8sedu.homework.judges.examiner import Arguments, Exam, Rule
from k8sedu.homework.judges.pictures import YOURS, Picture, side_by_side
from k8sedu.homework.judges.pods import outputs, probes
from k8sedu.homework.judges.pods.pictures import memory_lane
from k8sedu.homework.judges.timelines import draw_curve
from k8sedu.kube.api.quantity import Quantity, QuantityError
from k8sedu.language import Words, say

ORDINALS = {"first": "一", "second": "二", "third": "三", "fourth": "四", "fifth": "五"}
SPARE = 1.15
"""The largest right request, relative to what a Pod needs."""


def probe_checks(scene: Mapping[str, Any]) -> list[Criterion]:
    """Return the checks of a Deployment's three probes."""
    return [
        Criterion(("nothing else is changed", "没有改别的"), probes.sets_probes(scene), weight=0),
        Criterion(
            ("a slow start is allowed, but not forever", "等待慢启动，但不是永远等"),
            probes.waits_for_a_start(scene, seed=probes.DAY_SEED),
            (
                "use httpGet on the right port; it gives up after periodSeconds × failureThreshold",
                "用 httpGet 检查正确的端口；启动探针在 periodSeconds × failureThreshold 之后放弃",
            ),
            weight=5,
        ),
        Criterion(
            ("a hung application is restarted, a busy one is not", "卡死的重启，忙的不重启"),
            probes.restarts_the_hung(scene, seed=probes.DAY_SEED),
            (
                "the first liveness check can fail at once, or a whole period later",
                "存活探针的第一次失败可能马上发生，也可能晚一个周期",
            ),
            weight=4,
        ),
        Criterion(
            ("a busy application gets no requests", "忙的时候没有请求"),
            probes.spares_the_busy(scene, seed=probes.DAY_SEED),
            (
                "get the restarts right first; a readiness probe kills nothing, so it can be strict",
                "先保证重启正确；就绪探针不会杀死容器，所以可以很严格",
            ),
            weight=3,
        ),
        Criterion(
            ("a rollout loses no request", "发布时不丢请求"),
            probes.loses_no_request(scene, seed=0),
            ("when may a new Pod get its first request?", "新的 Pod 什么时候才能收到第一个请求？"),
        ),
    ]


def cause_checks(scene: Mapping[str, Any], *, is_changed: bool = False) -> list[Criterion]:
    """Return a check for the output of each Pod, optionally with other settings, too."""
    hint = (
        "compare the output of judge.tell(given['q2'], causes) with the given one",
        "把 judge.tell(given['q2'], causes) 的输出和给出的逐行比较",
    )
    label = Words("the {} Pod", "第{}个 Pod")
    if is_changed:
        label = Words("the {} Pod with other settings", "换了设置的第{}个 Pod")
        hint = (
            "would your cause act alike in such a Pod?",
            "换了设置，你写的原因还会有同样的表现吗？",
        )
    criteria = []
    for index, (english, chinese) in enumerate(ORDINALS.items()):
        judge = outputs.Explains(scene, index, is_changed=is_changed)
        criteria.append(
            Criterion((label.en.format(english), label.zh.format(chinese)), judge, hint)
        )
    return criteria


# -- requests and limits ---------------------------------------------------------------------------


class Setting(NamedTuple):
    """One amount in a container's `resources`."""

    section: str
    resource: str
    unit: str
    most: float
    """The largest right amount, as a multiple of the highest usage."""

    def read(self, resources: Any) -> float | None:
        """Return the amount in this unit, or None if it is missing or invalid."""
        with suppress(AttributeError, KeyError, OverflowError, TypeError, QuantityError):
            # As in the API server, a request defaults to the limit.
            amounts = resources.get("limits", {}) | resources.get(self.section, {})
            amount = Quantity(str(amounts[self.resource]))
            return amount.milli_value / Quantity(f"1{self.unit}").milli_value
        return None


CPU = Setting("requests", "cpu", "m", SPARE)
MEMORY = Setting("requests", "memory", "Mi", SPARE)
LIMIT = Setting("limits", "memory", "Mi", 1.4)


class Fits(Judge):
    """Compares amounts with the highest usage. They may be rounded either way to a whole unit."""

    def __init__(self, settings: Sequence[Setting], usage: Mapping[str, float]) -> None:
        self.settings = settings
        self.usage = usage

    def fault(self, value: Any) -> str:
        """Describe the first amount that is missing, too small or too large."""
        for setting in self.settings:
            name = f"{setting.section}.{setting.resource}"
            amount = setting.read(value)
            if amount is None:
                return describe_mismatch(
                    value, choose_translation(f"a valid {name}", f"含有效 {name} 的字典")
                )
            minimum = self.usage[setting.resource]
            maximum = minimum * setting.most
            if not minimum - 1 <= amount <= maximum + 1:
                actual, low, high = (
                    f"{number:g}{setting.unit}" for number in (amount, minimum, int(maximum))
                )
                english = f"sets {name} to {actual}, expected {low} to {high}"
                return choose_translation(
                    english, f"把 {name} 设为 {actual}，应在 {low} 到 {high} 之间"
                )
            limit = setting._replace(section="limits").read(value)
            if limit and amount > limit:
                english = f"sets {name} above its limit, which the API server rejects"
                return choose_translation(english, f"{name} 大于对应的限制，会被 API 服务器拒绝")
        return ""


def _extrapolate_usage(measured: Sequence[Sequence[float]], lasts: int) -> dict[str, float]:
    first_s, cpu, first_mi = measured[0]
    last_s, _, last_mi = measured[-1]
    growth = (last_mi - first_mi) / (last_s - first_s)
    return {"cpu": cpu, "memory": last_mi + growth * (lasts - last_s)}


def _generate_measurements(random: Random) -> Arguments:
    """Quarters of a MiB are exact, so every way to extrapolate has the same result."""
    cpu = 10 * random.randrange(10, 90)
    initial = random.randrange(40, 400)
    growth = random.choice((0.25, 0.5, 1, 2, 4))
    measured = [[second, cpu, initial + growth * second] for second in range(10, 61, 10)]
    return measured, random.choice((120, 240, 600))


def _draw_resources(yours: Any, measured: Sequence[Sequence[float]], lasts: int) -> str:
    usage = _extrapolate_usage(measured, lasts)
    amounts = {setting.section: setting.read(yours) for setting in (LIMIT, MEMORY)}
    levels = {f"{name}: {mi:g}Mi": mi * 1024 for name, mi in amounts.items() if mi and mi > 0}
    top = 1.1 * max(usage["memory"], *(mi or 0 for mi in amounts.values()))
    lane = memory_lane([*measured, [lasts, 0, usage["memory"]]], top)
    caption = say(
        "The application uses {memory:g} MiB when its Pod is replaced.",
        "Pod 被替换时，应用使用 {memory:g} MiB 内存。",
        **usage,
    )
    return side_by_side(Picture(draw_curve(lane, lasts, levels), YOURS, caption))


SIZE_RULES = {
    CPU: Rule(
        ("the CPU request", "CPU 请求"),
        _generate_measurements,
        ("100 thousandths of a CPU are written as 100m", "千分之 100 个 CPU 写作 100m"),
    ),
    MEMORY: Rule(
        ("the memory request", "内存请求"),
        _generate_measurements,
        ("how many Mi does a Pod use when it is replaced?", "Pod 被替换时使用多少 Mi 内存？"),
        weight=2,
    ),
    LIMIT: Rule(
        ("the memory limit", "内存限制"),
        _generate_measurements,
        ("a limit must stop a leak, but not normal growth", "限制要拦住泄漏，但不能拦住正常增长"),
        weight=2,
    ),
}


@cache
def _build_size_exam(unit_s: int, *settings: Setting) -> Exam:
    def model(measured: Sequence[Sequence[float]], lasts: int) -> Judge:
        return Fits(settings, _extrapolate_usage(measured, lasts))

    def convert_lifetime(measured: Sequence[Sequence[float]], lasts: int) -> Arguments:
        return measured, lasts if unit_s == 1 else lasts / unit_s

    return Exam(
        model,
        {"size": SIZE_RULES[settings[0]]},
        draw=None if settings == (CPU,) else _draw_resources,
        shrink=lambda *_: iter(()),  # the question promises six measurements
        count=10,
        present=convert_lifetime,
    )


def size_checks(unit_s: int = 1) -> list[Criterion]:
    """Return a check for each amount. A variant gives the lifetime in a unit of several seconds."""
    return [_build_size_exam(unit_s, setting).checks()[0] for setting in SIZE_RULES]


def hidden_size_checks(unit_s: int = 1) -> list[Criterion]:
    """Return checks with other inputs: for all amounts together, and without weight for each."""
    # An exam's first hidden check has the weight; the second repeats its only rule.
    singly = [_build_size_exam(unit_s, setting).hidden_checks()[1] for setting in SIZE_RULES]
    return [_build_size_exam(unit_s, *SIZE_RULES).hidden_checks()[0], *singly]
