"""The checks of the homework on workloads."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from random import Random
from typing import Any

from k8sedu.homework.assignment.checking import Criterion
from k8sedu.homework.judges.examiner import Arguments, Exam, Rule
from k8sedu.homework.judges.pictures import draw_beside
from k8sedu.homework.judges.workloads import repairs, strategies
from k8sedu.homework.judges.workloads.pictures import draw_limits, draw_steps
from k8sedu.homework.judges.workloads.rollouts import limits, sizes
from k8sedu.kube.controllers.deployments.rolling_arithmetic import rounded_down, rounded_up

PERCENTAGES = ("5%", "25%", "33%", "50%", "67%", "100%")


def _make_settings_generator(
    surges: Sequence[int | str], unavailable: Sequence[int | str]
) -> Callable[[Random], Arguments]:
    return lambda random: (random.randint(4, 12), random.choice(surges), random.choice(unavailable))


def _shrink_replicas(replicas: int, *settings: int | str) -> Iterator[Arguments]:
    if replicas > 1:
        yield replicas - 1, *settings


def _limits_rounded_up(
    replicas: int, max_surge: int | str, max_unavailable: int | str
) -> list[int]:
    return limits(replicas, max_surge, rounded_up(max_unavailable, replicas))


LIMITS = Exam(
    limits,
    {
        "numbers": Rule(
            ("whole numbers", "整数"),
            _make_settings_generator(range(4), range(4)),
            ("this many more, and this many fewer", "多这么多，少这么多"),
            applies=lambda replicas, surge, missing: missing <= replicas and surge + missing > 0,
        ),
        "surge": Rule(
            ("maxSurge as a percentage", "maxSurge 是百分比"),
            _make_settings_generator(PERCENTAGES, [1]),
            ("which way is a fraction of a Pod rounded?", "不是整数时往哪边取整？"),
        ),
        "unavailable": Rule(
            ("maxUnavailable as a percentage", "maxUnavailable 是百分比"),
            _make_settings_generator([1], PERCENTAGES),
            ("round the number of Pods that may be missing", "要取整的是可以缺少的 Pod 数"),
        ),
        "zero": Rule(
            ("both settings come to 0", "两项设置都折合为 0"),
            _make_settings_generator([0, "0%"], ["0%", "10%"]),
            ("after rounding, can the rollout still start?", "取整之后，发布还能开始吗？"),
            0.5,
            lambda replicas, _, missing: not rounded_down(missing, replicas),
        ),
        "all": Rule(
            ("more than the number of Pods", "比总数还多"),
            _make_settings_generator([1], [5, 8]),
            ("the number is never below 0", "再少也不会少于零"),
            0.5,
        ),
    },
    draw=draw_beside(limits, draw_limits),
    shrink=_shrink_replicas,
)
LIMITS_ROUNDED_UP = replace(
    LIMITS, model=_limits_rounded_up, draw=draw_beside(_limits_rounded_up, draw_limits)
)


def _generate_limits(
    surges: Sequence[int], unavailable: Sequence[int], random: Random
) -> Arguments:
    replicas = random.randint(3, 8)
    return replicas, replicas + random.choice(surges), max(0, replicas - random.choice(unavailable))


def _shrink_limits(replicas: int, max_pods: int, min_ready: int) -> Iterator[Arguments]:
    if replicas > 1:
        yield replicas - 1, max_pods - 1, max(0, min_ready - 1)


SIZES = Exam(
    sizes,
    {
        "surge": Rule(
            ("no Pod may be missing", "一个 Pod 也不能缺"),
            partial(_generate_limits, [1, 2, 3, 5], [0]),
            ("add as many Pods as are allowed and needed", "在允许且需要的范围内尽量多加"),
            2,
        ),
        "unavailable": Rule(
            ("no additional Pod is allowed", "一个 Pod 也不能多"),
            partial(_generate_limits, [0], [1, 2, 3]),
            ("old Pods have to make room first", "旧 Pod 要先腾出位置"),
            2,
        ),
        "both": Rule(
            ("room in both directions", "可以多，也可以缺"),
            partial(_generate_limits, [1, 2, 3], [1, 2, 8]),
            (
                "which action comes first, and which Pods are ready?",
                "先做哪件事？哪些 Pod 已经就绪？",
            ),
            3,
        ),
    },
    draw=lambda yours, *numbers: draw_steps(yours, sizes(*numbers)),
    shrink=_shrink_limits,
    count=10,
)
SIZES_OLD_FIRST = replace(
    SIZES,
    model=partial(sizes, saves_pods=True),
    draw=lambda yours, *numbers: draw_steps(yours, sizes(*numbers, saves_pods=True)),
)


def ranked_repair_checks(scene: Mapping[str, Any]) -> list[Criterion]:
    """Return the checks of a stuck rollout's repair."""
    judges = repairs.RankedJudges.of(scene)
    return [
        Criterion(("kubectl can do it", "kubectl 做得到"), judges.is_accepted, weight=0),
        Criterion(
            ("the rollout continues within the rules", "发布在规则之内继续"),
            judges.moves_again,
            (
                "which Pod is missing or not ready, and which component says why?",
                "哪个 Pod 不存在或没有就绪？哪个组件说明了原因？",
            ),
            4,
        ),
        Criterion(
            ("all Pods run the image", "所有 Pod 都运行这个镜像"),
            judges.finishes,
            (
                "does your strategy still ask for Pods that have no room? Each time a quota"
                " refuses one, the ReplicaSet waits longer before it tries again (back-off)",
                "你的策略是否还在请求放不下的 Pod？配额每拒绝一次，ReplicaSet 就要等更久才重试（退避）",
            ),
            3,
        ),
        Criterion(
            ("no user has noticed anything", "没有人察觉"),
            judges.is_unnoticed,
            ("old Pods must answer until new ones do", "新的 Pod 能回答之前，旧的要一直回答"),
            3,
        ),
    ]


def strategy_checks(scene: Mapping[str, Any]) -> list[Criterion]:
    """Return the checks of a rollout's strategy."""
    return [
        Criterion(("nothing else is changed", "没有改别的"), strategies.sets_only(scene), weight=0),
        Criterion(
            ("done in time", "按时完成"),
            strategies.is_done_in_time(scene, seed=0),
            (
                "how many Pods are replaced at a time, and how soon is each one available?",
                "每次替换几个 Pod？每个 Pod 多久之后才算可用？",
            ),
            2,
        ),
        Criterion(
            ("no request is lost", "一个请求也没丢"),
            strategies.answers_everybody(scene, seed=0),
            ("is a Pod ready, and can each ready Pod answer?", "有就绪的 Pod 吗？它们都能响应吗？"),
            3,
        ),
        Criterion(
            ("enough Pods are ready", "就绪的 Pod 够多"),
            strategies.has_enough(scene, seed=0),
            ("maxUnavailable says how many may be missing", "maxUnavailable 说了可以缺几个"),
            2,
        ),
        Criterion(
            ("not too many Pods", "多出来的 Pod 不太多"),
            strategies.costs_little(scene, seed=0),
            ("how many more, and for how long?", "多几个，多多久？"),
            2,
        ),
        Criterion(
            ("a bad version gets stuck", "坏版本会卡住"),
            strategies.stops_a_bad_version(scene, seed=0),
            (
                "how many old Pods are removed before a new one crashes?",
                "新 Pod 崩溃之前，已经删掉了几个旧 Pod？",
            ),
            3,
        ),
    ]
