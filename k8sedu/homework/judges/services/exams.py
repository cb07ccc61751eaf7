"""The checks of the homework on Services: generated inputs for its functions, and connections for
its manifest.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache, partial
from random import Random
from typing import Any, Literal

from k8sedu.homework.assignment.checking import Criterion
from k8sedu.homework.assignment.judging import Judge, close_to
from k8sedu.homework.judges.among import among
from k8sedu.homework.judges.examiner import Arguments, Exam, Rule
from k8sedu.homework.judges.pictures import Illustrated, draw_beside
from k8sedu.homework.judges.services import pictures, walks
from k8sedu.homework.judges.services.chances import near, probabilities, rules_asked, shares
from k8sedu.homework.judges.services.endpoints import ready
from k8sedu.homework.judges.services.repairs import answers, selects_only
from k8sedu.stage.scenes.scene import Scene

SECOND_SERVICE = """---
{kind: Service, apiVersion: v1, metadata: {name: api},
 spec: {clusterIP: 10.96.0.70, selector: {app: web}, ports: [{port: 81}]}}
"""
CLIENTS = ("10.244.1.20", "10.244.2.99")
"""Pods that are not endpoints. As text, the first address begins with that of an endpoint."""


@cache
def _rules_by_manifest() -> dict[str, Any]:
    """Return the rules of five clusters: one with two Services, then those with 1 to 4 Pods."""
    texts = [
        walks.TINY_CLUSTER.replace("replicas: 3", f"replicas: {count}") for count in (1, 2, 3, 4)
    ]
    return {text: walks.rules(text, "node-1") for text in (texts[0] + SECOND_SERVICE, *texts)}


def _manifest_of(rules: Any) -> str:
    return next(text for text, candidate in _rules_by_manifest().items() if candidate == rules)


def _generate_packet(
    random: Random, *, sources: Sequence[str] = CLIENTS, clusters: slice = slice(2, 5)
) -> Arguments:
    """Return the arguments of `walk` for one of these clusters of `_rules_by_manifest`."""
    rules = random.choice(list(_rules_by_manifest().values())[clusters])
    draws = random.choices((0.1, 0.3, 0.4, 0.5, 0.5, 0.9), k=4)
    return rules, [random.choice(sources), "10.96.0.7", 80], draws


def _generate_stray_packet(random: Random) -> Arguments:
    """Return the arguments of `walk` for a packet that may match no Service."""
    rules, (source, *_), draws = _generate_packet(random, clusters=slice(2))
    destination = random.choice(("10.96.0.7", "10.96.0.70"))
    port = random.choice((80, 81))
    return rules, [source, destination, port], draws


WALK = Exam(
    lambda rules, packet, draws: walks.walk(_manifest_of(rules), "node-1", packet, draws),
    {
        "service": Rule(
            ("the packet finds its Service", "数据包找到它的 Service"),
            _generate_stray_packet,
            ("all conditions of a rule must be true", "规则的所有条件都要成立"),
            2,
        ),
        "draws": Rule(
            ("the draws choose an endpoint", "随机数选出端点"),
            _generate_packet,
            (
                "each probability uses the next number, which must be smaller",
                "每个概率用掉下一个数，这个数必须更小",
            ),
            3,
            exercises=lambda rules, *_: "probability" in str(rules),
        ),
        "marks": Rule(
            ("a marked packet continues", "打了标记的数据包继续前进"),
            partial(
                _generate_packet,
                sources=("203.0.113.7", "10.245.0.2", "10.244.1.2"),
                clusters=slice(3),
            ),
            (
                "list the jump to KUBE-MARK-MASQ, then return from that chain",
                "列出到 KUBE-MARK-MASQ 的跳转，再从这条链返回",
            ),
            2,
            exercises=lambda _rules, packet, _draws: packet[0] not in CLIENTS,
        ),
    },
    lambda yours, rules, *arguments: pictures.draw_wrong_turn(
        yours, _manifest_of(rules), *arguments
    ),
    shrink=lambda *_: iter(()),  # the smallest cluster is among the generated ones
)

LABELS = {"app": "web", "tier": "front"}
POD_CHANGES: dict[str, list[dict[str, Any]]] = {
    "labels": [
        {"labels": labels}
        for labels in (
            {"app": "web"},
            LABELS | {"app": "db"},
            LABELS | {"tier": "back"},
            LABELS | {"track": "canary"},
        )
    ],
    "ready": [{"ready": False}, {"terminating": True}, {"ready": False, "phase": "Pending"}],
    "ended": [{"phase": "Failed"}, {"phase": "Succeeded"}, {"ip": ""}],
    "ports": [{"ports": ports} for ports in ({}, {"grpc": 8080}, {"grpc": 9000, "http": 9090})],
}


def _generate_service_and_pods(random: Random, topics: str) -> Arguments:
    service = {
        "selector": LABELS,
        "targetPort": random.choice(("http", "http", "grpc", 7000)) if "ports" in topics else 8080,
        "publishNotReadyAddresses": "publish" in topics,
    }
    healthy_pod = {
        "labels": LABELS,
        "phase": "Running",
        "ready": True,
        "terminating": False,
        "ports": {"http": 8080},
    }
    changes = [
        {},
        *(change for topic in POD_CHANGES if topic in topics for change in POD_CHANGES[topic]),
    ]
    # With two digits each, the addresses sort in the same way as text and as numbers.
    hosts = random.sample(range(10, 100), 3)
    return service, [
        {"ip": f"10.244.1.{host}", **healthy_pod, **random.choice(changes)} for host in hosts
    ]


def _exercises_rule(
    topics: str, service: Mapping[str, Any], pods: Sequence[Mapping[str, Any]]
) -> bool:
    """Return True if the endpoints depend on the rule about these topics."""
    if "publish" in topics:
        return bool(service["publishNotReadyAddresses"])
    if topics == "ports":
        return bool(service["targetPort"] != 8080)
    return any(change.items() <= pod.items() for change in POD_CHANGES[topics] for pod in pods)


ENDPOINTS = Exam(
    ready,
    {
        topics: Rule(
            label,
            partial(_generate_service_and_pods, topics=topics),
            hint,
            weight,
            exercises=partial(_exercises_rule, topics),
        )
        for topics, label, hint, weight in (
            (
                "labels",
                ("the selector", "选择算符"),
                (
                    "a Pod needs all its labels and may have more; sort the result",
                    "Pod 要有它的全部标签，也可以有更多；结果要排序",
                ),
                2,
            ),
            (
                "ready",
                ("readiness", "就绪状态"),
                ("a Pod must be ready and not terminating", "Pod 必须已就绪，且不在终止中"),
                1,
            ),
            (
                "ended",
                ("ended, or without an address", "已结束，或没有地址"),
                ("look at phase and ip", "看 phase 和 ip"),
                1,
            ),
            (
                "ports",
                ("the target port", "目标端口"),
                (
                    "look up a name in each Pod, and use a number as it is",
                    "名字要在每个 Pod 里查，数字直接使用",
                ),
                2,
            ),
            (
                "publish, labels, ready, ended",
                ("published although not ready", "未就绪也公布"),
                (
                    "only ready and terminating no longer matter",
                    "只有 ready 和 terminating 不再起作用",
                ),
                1,
            ),
        )
    },
    draw_beside(ready, pictures.draw_endpoints),
    count=12,
)


def _shrink_chain(count: int) -> Iterator[Arguments]:
    if count > 1:
        yield (count // 2,)


def _draw_probabilities(answer: Sequence[str], count: int) -> Scene:
    numbers = [float(text) for text in answer[: count - 1]]
    return replace(pictures.draw_shares(shares(numbers), numbers), caption=str(answer))


PROBABILITIES = Exam(
    probabilities,
    {
        "chain": Rule(
            ("the probabilities of a chain", "一条链的各个概率"),
            lambda random: (random.randint(2, 60),),
            (
                "count - 1 strings; a rule sees only what the earlier rules have left",
                "count - 1 个文本；每条规则只见到前面剩下的连接",
            ),
            4,
        )
    },
    draw_beside(probabilities, _draw_probabilities),
    _shrink_chain,
    count=8,
)
SHARES = Exam(
    lambda probabilities: near(shares(probabilities)),
    {
        "one": Rule(
            ("at most two endpoints", "至多两个端点"),
            lambda random: ([random.randint(0, 100) / 100],),
            ("the last endpoint gets the rest", "最后一个端点得到剩下的"),
        ),
        "more": Rule(
            ("longer chains", "更长的链"),
            lambda random: ([random.randint(0, 10) / 10 for _ in range(4)],),
            (
                "a rule is checked only if no earlier one has matched",
                "前面都没匹配，才会检查这条规则",
            ),
            3,
            lambda numbers: len(numbers) > 1,
            exercises=lambda numbers: len(numbers) > 1,
        ),
    },
    draw_beside(shares, pictures.draw_shares),
)
RULES_ASKED = Exam(
    lambda count: close_to(round(rules_asked(count), 3), within=1e-3),
    {
        "chain": Rule(
            ("the average number of rules", "平均检查的规则数"),
            lambda random: (random.randint(2, 200),),
            (
                "all endpoints are equally likely, and the matching rule counts, too",
                "每个端点机会相同，匹配的那条规则也算",
            ),
            3,
        )
    },
    lambda yours, count: pictures.draw_cost(yours, round(rules_asked(count), 3), count),
    _shrink_chain,
    count=8,
)

SHARES_OF_SKIPS = replace(
    SHARES,
    model=lambda probabilities: near(shares([1 - skip for skip in probabilities])),
    draw=None,
)
"""A rule of `k8sedu homework vary`."""


@cache
def weighted_probabilities(weight: int) -> Exam:
    """Return the variant in which the first endpoint counts this many times."""

    def model(count: int) -> list[str]:
        first = f"{weight / (count + weight - 1):.10f}"
        # The slice matters for a single endpoint, whose rule has no probability.
        return [first, *probabilities(count - 1)][: count - 1]

    return replace(PROBABILITIES, model=model, draw=draw_beside(model, _draw_probabilities))


def sender_judge(given: Mapping[str, Any], letter: str) -> Judge:
    """Return the judge of one packet's outcome and sender."""
    text = given["q1"]["manifest"]
    case = given["q1b"][letter]
    return Illustrated(
        among(letter, walks.seen(text, case[0], case[1:])),
        lambda answer: pictures.draw_sender(answer[letter], text, letter, case),
    )


def repair_checks(
    scene: Mapping[str, Any],
    *,
    revised: Literal[True] = True,  # noqa: ARG001 (released notebooks pass it)
) -> list[Criterion]:
    """Return the visible checks of the repaired Service. A wrong port does not fail the checks of
    the selector. The notebook passes `revised`, which selects nothing (see `Exam.revised`).
    """
    app = scene["app"]
    judge = partial(answers, scene["manifest"], scene["around"])
    selects = partial(judge, ignores_port=True)
    form = Criterion(
        ("only selector and target port are changed", "只改了选择算符和目标端口"),
        selects_only(scene["manifest"]),
        weight=0,
    )
    responds = Criterion(
        ("the Service answers", "Service 有应答"),
        judge(),
        ("compare it with the labels and ports of each version", "与每个版本的标签和端口对照"),
        2,
    )
    reaches_all = Criterion(
        ("every Pod of both versions", "两个版本的每个 Pod"),
        selects(all_of=[f"{app}/stable", f"{app}/canary"]),
        weight=2,
    )
    reaches_no_other = Criterion(
        ("and no other Pod", "没有其他 Pod"), selects(none_of=[f"{app}-admin"]), weight=2
    )
    return [form, responds, reaches_all, reaches_no_other]
