"""The checks of the homework on the scheduler: generated inputs for its functions, and clusters
that tempt its manifests to break each rule.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from math import ceil
from random import Random
from typing import Any

from k8sedu.homework.assignment.checking import Criterion
from k8sedu.homework.assignment.judging import any_order
from k8sedu.homework.judges.examiner import Arguments, Exam, Rule
from k8sedu.homework.judges.pictures import draw_beside
from k8sedu.homework.judges.scheduler import pictures
from k8sedu.homework.judges.scheduler.clusters import allowed, message, reasons
from k8sedu.homework.judges.scheduler.columns import Columns, GpuRequest, normalized, passes, scores
from k8sedu.homework.judges.scheduler.manifests import lands, runs, wishes_only
from k8sedu.homework.judges.scheduler.scenes import nodes_in
from k8sedu.kube.scheduler.builders import ZONE

EFFECTS = ("NoSchedule", "NoExecute", "PreferNoSchedule")
MODELS = ("T4", "A10", "A100")
SHORTAGES = ("Too many pods", "Insufficient cpu", "Insufficient memory")
ALL_FILTERS = "cordon, soft taints, labels, room"


def _generate_pod_and_node(random: Random, topics: str) -> Arguments:
    """Return a Pod and a node that only the filters of these topics can reject."""
    pod: dict[str, Any] = {"nodeSelector": {}, "tolerations": []}
    pod["requests"] = {"cpu": 500, "memory": 256}
    node: dict[str, Any] = {"name": "n1", "labels": {}, "taints": []}
    node["unschedulable"] = "cordon" in topics and random.random() < 0.3
    node["allocatable"] = {"cpu": 4_000, "memory": 8_192, "pods": random.randint(3, 4)}
    node["requested"] = {"cpu": random.randrange(1_000, 3_000, 100), "memory": 2_048, "pods": 1}
    if "room" in topics:
        for name, amount in (pod["requests"] | {"pods": 1}).items():
            node["requested"][name] = node["allocatable"][name] - amount + random.choice((-1, 0, 1))
    if "labels" in topics:
        for key, value in random.sample([("disk", "ssd"), ("os", "linux")], random.randint(1, 2)):
            pod["nodeSelector"] |= random.choice([{key: value}] * 3 + [{}])
            node["labels"] |= random.choice([{key: value}] * 2 + [{key: "other"}, {}])
            if key not in node["labels"]:  # the right value under another key is not a match
                node["labels"][f"old-{key}"] = value
    if "taints" in topics:
        # A second untolerated taint would hide a mistake about the first one's fields.
        counts = (1, 1, 1, 2) if "fields" in topics else (1, 2)
        for key in random.sample(("gpu", "team"), random.choice(counts)):
            effect = random.choice(EFFECTS if "soft" in topics else EFFECTS[:2])
            value = random.choice(("a", "a", "")) if "fields" in topics else "a"
            node["taints"].append({"key": key, "value": value, "effect": effect})
            pod["tolerations"] += _generate_tolerations(random, node["taints"][-1], topics)
        random.shuffle(pod["tolerations"])
    return pod, node


def _generate_tolerations(
    random: Random, taint: dict[str, str], topics: str
) -> list[dict[str, str]]:
    if "fields" not in topics:
        return random.choice([[], [taint | {"operator": "Equal"}]])
    # At most one field differs from the taint, so that this field decides.
    misses = [{"key": "spot"}, {"value": "b"}, {"value": ""}, {"effect": random.choice(EFFECTS)}]
    fields = taint | random.choice([{}, {"effect": ""}]) | random.choice([{}, {}, {}, *misses])
    if "exists" in topics:
        fields |= {"operator": "Exists", "value": ""}
    else:
        fields["operator"] = random.choice(("Equal", ""))
    tolerations = [{name: value for name, value in fields.items() if value}]
    # A toleration of the same key that does not match must not end the search.
    if "exists" not in topics and random.random() < 0.5:
        tolerations.append(taint | {"value": "c"})
    return tolerations


def _exercises_rule(topics: str, pod: Mapping[str, Any], node: Mapping[str, Any]) -> bool:
    """Return True if the filters consult a rule before one of them rejects the node."""
    rejection = " ".join(reasons(pod, node))
    operators = {toleration.get("operator", "Equal") for toleration in pod["tolerations"]}
    requests = pod["requests"] | {"pods": 1}
    remaining = (
        node["allocatable"][name] - node["requested"][name] - requests[name] for name in requests
    )
    has_taints = bool(node["taints"]) and "unschedulable" not in rejection
    passes_taints = "unschedulable" not in rejection and "taint" not in rejection
    is_tight = passes_taints and "selector" not in rejection and min(remaining) <= 0
    # Only the inputs of `ALL_FILTERS` have a cordon, or both labels and taints.
    is_mixed = node["unschedulable"] or bool(node["labels"] and node["taints"])
    is_exercised: dict[str, bool] = {
        "room": is_tight,
        "labels": passes_taints and bool(pod["nodeSelector"]),
        "soft taints": has_taints,
        "taints, fields": has_taints and "Equal" in operators,
        "taints, fields, exists": has_taints and "Exists" in operators,
        ALL_FILTERS: is_mixed,
    }
    return is_exercised[topics]


REASONS = Exam(
    lambda pod, node: any_order(reasons(pod, node)),
    {
        topics: Rule(
            label,
            partial(_generate_pod_and_node, topics=topics),
            hint,
            weight,
            exercises=partial(_exercises_rule, topics),
        )
        for topics, label, hint, weight in (
            (
                "room",
                ("resources", "资源"),
                (
                    "a Pod may use all that is left; list every shortage",
                    "剩下的可以全部用掉；缺什么都要列出",
                ),
                2,
            ),
            (
                "labels",
                ("the node selector", "节点选择算符"),
                ("the node needs every label of the selector", "节点要带有选择算符的全部标签"),
                1,
            ),
            (
                "soft taints",
                ("taints", "污点"),
                ("check each taint, and look at its effect", "逐个检查污点，并看它的 effect"),
                1,
            ),
            (
                "taints, fields",
                ("tolerations with Equal", "Equal 容忍"),
                (
                    "key, value and effect count, and fields may be missing",
                    "key、value 和 effect 都要看，字段可能缺省",
                ),
                1,
            ),
            (
                "taints, fields, exists",
                ("tolerations with Exists", "Exists 容忍"),
                ("Exists ignores only the value", "Exists 只是不看 value"),
                1,
            ),
            (
                ALL_FILTERS,
                ("all four filters, in order", "四个过滤插件及其顺序"),
                ("only the first filter that rejects is reported", "只报告第一个拒绝的插件"),
                2,
            ),
        )
    },
    draw_beside(reasons, pictures.draw_reasons),
    count=32,
)


def _generate_rejections(random: Random, *, nodes: int, max_reasons: int) -> Arguments:
    common = random.sample(SHORTAGES, 1)
    lists = [random.sample(SHORTAGES, random.randint(1, max_reasons)) for _ in range(5)]
    # Ten nodes with one reason show whether counts are sorted as numbers or as text.
    lists += [list(common) for _ in range(nodes - 5)]
    return ({f"n{number}": node_reasons for number, node_reasons in enumerate(lists, 1)},)


def _remove_one_node(rejections: Mapping[str, Any]) -> Iterator[Arguments]:
    if len(rejections) <= 1:
        return
    for removed in rejections:
        yield (
            {name: node_reasons for name, node_reasons in rejections.items() if name != removed},
        )


def _has_several_reasons(rejections: Mapping[str, Sequence[str]]) -> bool:
    return any(len(node_reasons) > 1 for node_reasons in rejections.values())


def _has_large_count(rejections: Mapping[str, Sequence[str]]) -> bool:
    return max(Counter(map(tuple, rejections.values())).values()) >= 10


MESSAGE = Exam(
    lambda found: message(found),  # noqa: PLW0108  # students see the name of the argument
    {
        "one": Rule(
            ("one reason per node", "每个节点一条原因"),
            partial(_generate_rejections, nodes=5, max_reasons=1),
            ("compare the order of the parts, and the punctuation", "对照各部分的顺序和标点"),
        ),
        "several": Rule(
            ("several reasons per node", "每个节点多条原因"),
            partial(_generate_rejections, nodes=5, max_reasons=3),
            ("a node counts once for each of its reasons", "节点的每条原因各计一次"),
            applies=_has_several_reasons,
            exercises=_has_several_reasons,
        ),
        "many": Rule(
            ("counts with two digits", "两位数的计数"),
            partial(_generate_rejections, nodes=14, max_reasons=1),
            ("numbers and strings sort differently", "数字和文本的排序不同"),
            applies=_has_large_count,
            exercises=_has_large_count,
        ),
    },
    pictures.draw_message,
    _remove_one_node,
    count=8,
)


def _generate_gpu_nodes(
    random: Random, *, has_gpus: bool = True, models: int = 0, fits: bool = False
) -> Arguments:
    """Return a Pod and nodes as columns. With `fits`, each node has room for the Pod."""
    pod_gpus = random.randint(1, 3) if has_gpus else 0
    pod = {
        "gpus": pod_gpus,
        "models": random.sample(MODELS, random.randint(min(models, 1), models)),
        "cpu": random.randint(1, 6),
    }
    reserved = pod_gpus if fits else 0
    sizes = [size for size in (0, 1, 3, 4, 6, 8) if size >= reserved]
    gpus = random.choices(sizes, k=random.randint(2, 4))
    # With these sizes, an answer that divides floats before it rounds down is exact, too.
    cores = [random.choice((24, 36, 48)) for _ in gpus]
    gpus_used = [random.randint(0, count - reserved) for count in gpus]
    node_models = [random.choice(MODELS) if count else "" for count in gpus]
    cores_used = [random.randint(1, count - 6) for count in cores]
    return pod, {
        "name": [f"gpu-{number + 1}" for number in range(len(gpus))],
        "gpus": gpus,
        "gpus_used": gpus_used,
        "model": node_models,
        "cpu": cores,
        "cpu_used": cores_used,
    }


def _remove_one_row(pod: GpuRequest, nodes: Columns) -> Iterator[Arguments]:
    count = len(nodes["name"])
    if count <= 1:
        return
    for index in range(count):
        yield pod, {name: [*column[:index], *column[index + 1 :]] for name, column in nodes.items()}


NO_GPUS = ("a Pod without GPUs", "不要 GPU 的 Pod")
PASSES = Exam(
    lambda pod, nodes: passes(pod, nodes),  # noqa: PLW0108  # as in MESSAGE
    {
        "free": Rule(
            ("enough free GPUs", "空闲的 GPU 够用"),
            _generate_gpu_nodes,
            ("a Pod may take the last free ones, of any model", "最后几个空闲的也可以用，型号不限"),
            weight=2,
            exercises=lambda pod, _: pod["gpus"],
        ),
        "model": Rule(
            ("the right model", "型号符合"),
            partial(_generate_gpu_nodes, models=2),
            ("enough free GPUs of any listed model", "列出的任一型号有足够的空闲即可"),
            weight=2,
            exercises=lambda pod, _: pod["models"],
        ),
        "none": Rule(
            NO_GPUS,
            partial(_generate_gpu_nodes, has_gpus=False),
            ("which nodes have no GPUs at all?", "哪些节点根本没有 GPU？"),
            exercises=lambda pod, _: not pod["gpus"],
        ),
    },
    draw_beside(passes, pictures.draw_column),
    _remove_one_row,
)
SCORE = Exam(
    lambda pod, nodes: scores(pod, nodes),  # noqa: PLW0108  # as in MESSAGE
    {
        "both": Rule(
            ("GPUs and CPU", "GPU 和 CPU"),
            partial(_generate_gpu_nodes, fits=True),
            (
                "include the Pod; round down each percentage, then their weighted mean",
                "把这个 Pod 算上；先对每个百分比向下取整，再对加权平均向下取整",
            ),
            weight=4,
        ),
        "none": Rule(
            NO_GPUS,
            partial(_generate_gpu_nodes, has_gpus=False),
            ("then only the CPU counts", "这时只看 CPU"),
            weight=2,
        ),
    },
    draw_beside(scores, pictures.draw_column),
    count=8,
)


def _generate_counts(random: Random, *, reverse: bool) -> Arguments:
    return [random.randint(0, 9) for _ in range(4)], reverse


NORMALIZE = Exam(
    lambda scores, reverse: normalized(scores, reverse),  # noqa: PLW0108  # as in MESSAGE
    {
        "plain": Rule(
            ("the highest count is 100", "最大的是 100"),
            partial(_generate_counts, reverse=False),
            ("a whole percentage of the highest count", "占最大值的百分比，取整数"),
            applies=lambda counts, _: any(counts),
        ),
        "reverse": Rule(
            ("reversed", "反过来"),
            partial(_generate_counts, reverse=True),
            ("round before you subtract", "先取整，再相减"),
            applies=lambda counts, _: any(counts),
            exercises=lambda _, reverse: reverse,
        ),
        "zero": Rule(
            ("counts of 0", "个数为 0"),
            lambda random: ([0, random.randint(0, 99), 0], random.random() < 0.5),
            ("with reverse, 0 is the best count", "reverse 时 0 最好"),
            applies=lambda counts, _: 0 in counts,
            exercises=lambda counts, _: 0 in counts,
        ),
    },
    draw_beside(normalized, pictures.draw_normalized),
)


def _generate_zones(
    random: Random, *, matches: bool = True, has_minimum: bool = False
) -> Arguments:
    names = random.sample("abcd", random.randint(2, 3))
    counts = {zone: random.randint(1 if has_minimum else 0, 4) for zone in names}
    if has_minimum:
        max_skew = random.randint(1, 3)
        matches_itself = random.random() < 0.7
        min_domains = len(names) + random.randint(0, 1)
        return counts, max_skew, matches_itself, min_domains
    return counts, random.randint(1, 2), matches, 1


ALLOWED = Exam(
    allowed,
    {
        "skew": Rule(
            ("the skew", "偏差"),
            _generate_zones,
            (
                "count the new Pod, allow a skew of max_skew, and sort the zones",
                "新 Pod 也要算，偏差可以等于 max_skew，结果要排序",
            ),
            weight=2,
        ),
        "other": Rule(
            ("a Pod that does not match the selector", "不符合选择算符的 Pod"),
            partial(_generate_zones, matches=False),
            ("it does not change the count of a zone", "它不改变可用区的计数"),
            exercises=lambda _counts, _skew, matches, _domains: not matches,
        ),
        "domains": Rule(
            ("the minimum number of zones", "可用区的最少个数"),
            partial(_generate_zones, has_minimum=True),
            ("measure from 0 only if there are fewer zones", "只有可用区更少时才从 0 量起"),
            weight=2,
            exercises=lambda _counts, _skew, _matches, domains: domains > 1,
        ),
    },
    draw_beside(allowed, pictures.draw_zones),
    count=12,
)


# -- the rules of `k8sedu homework vary` -----------------------------------------------------------


def _message_by_frequency(found: Mapping[str, Sequence[str]]) -> str:
    # Students see the name `found`, as in `MESSAGE`.
    counts = Counter(sorted(reason for node_reasons in found.values() for reason in node_reasons))
    parts = ", ".join(f"{count} {reason}" for reason, count in counts.most_common())
    return f"0/{len(found)} nodes are available: {parts}."


def _normalize_upward(scores: Sequence[int], reverse: int) -> list[int]:
    shares = [ceil(100 * score / max(*scores, 1)) for score in scores]
    return [100 - share for share in shares] if reverse else shares


def _allow_near_average(
    counts: Mapping[str, int], max_skew: int, matches_itself: int, min_domains: int
) -> list[str]:
    average = sum(counts.values()) // len(counts) if len(counts) >= min_domains else 0
    new_pods = 1 if matches_itself else 0
    return sorted(zone for zone in counts if counts[zone] + new_pods - average <= max_skew)


MESSAGE_BY_FREQUENCY = replace(MESSAGE, model=_message_by_frequency, draw=None)
NORMALIZE_UPWARD = replace(NORMALIZE, model=_normalize_upward, draw=None)
ALLOWED_NEAR_AVERAGE = replace(ALLOWED, model=_allow_near_average, draw=None)


# -- manifests -------------------------------------------------------------------------------------


def _build_form_check(text: str) -> Criterion:
    label = ("only the scheduling rules are changed", "只改了调度规则")
    return Criterion(label, wishes_only(text), weight=0)


def pending_checks(scene: Mapping[str, Any]) -> list[Criterion]:
    """Return the checks of the repaired Pod."""
    nodes = scene["nodes"]
    judge = partial(lands, scene["manifest"], nodes)
    taints = {node["name"]: taint["value"] for node in nodes for taint in node["taints"]}
    planned = [name for name in taints if taints[name] == "planned"]
    others = [name for name in taints if taints[name] not in ("planned", scene["owner"])]
    slow = [node["name"] for node in nodes if "ssd" not in node["labels"].values()]
    scheduled = Criterion(
        ("it is scheduled", "它被调度到节点上"),
        judge(),
        ("compare the manifest with the nodes' labels and taints", "把清单与节点的标签、污点对照"),
        weight=3,
    )
    restrictions = [
        Criterion(("not on other teams' nodes", "不占用其他团队的节点"), judge(never_on=others)),
        Criterion(("not on nodes in maintenance", "不去维护中的节点"), judge(never_on=planned)),
        Criterion(("not without an SSD", "没有 SSD 就不去"), judge(never_on=slow)),
    ]
    return [_build_form_check(scene["manifest"]), scheduled, *restrictions]


def spread_checks(scene: Mapping[str, Any]) -> list[Criterion]:
    """Return the checks of the Deployment that spreads its Pods."""
    judge = partial(runs, scene["manifest"])
    other_app = {"running": [{"app": "other", "tier": "web"}]}
    crowded = [node if node["requested"]["cpu"] else node | other_app for node in scene["nodes"]]
    even_spread = Criterion(
        ("all six run, evenly spread", "六个都运行，分布均匀"),
        judge(scene["nodes"], running=6, skew=1),
        ("see topologySpreadConstraints", "参见 topologySpreadConstraints"),
        weight=2,
    )
    one_per_node = Criterion(
        ("never two on the same node", "同一节点绝不放两个"),
        judge(nodes_in("xyz"), running=3, per_node=1),
        ("with three nodes, three Pods must wait", "三个节点时，三个必须等待"),
        weight=2,
    )
    full_zone = Criterion(
        ("a full zone makes the others wait", "一个可用区满了，别处要等"),
        judge(nodes_in("xyz", each=3, full=["z"]), running=2, skew=1),
        ("see maxSkew and whenUnsatisfiable", "参见 maxSkew 和 whenUnsatisfiable"),
        weight=3,
    )
    other_pods = Criterion(
        ("other Pods do not count", "其他应用的 Pod 不计"), judge(crowded, running=6, skew=1)
    )
    return [_build_form_check(scene["manifest"]), even_spread, one_per_node, full_zone, other_pods]


def cache_checks(scene: Mapping[str, Any]) -> list[Criterion]:
    """Return the checks of the Deployment that follows its cache."""
    nodes = scene["nodes"]
    judge = partial(runs, scene["manifest"])
    spot = [node["name"] for node in nodes if node["labels"]["lifecycle"] == "spot"]
    cache_zones = {node["labels"][ZONE] for node in nodes if node.get("running")}
    without_cache = [node["name"] for node in nodes if node["labels"][ZONE] not in cache_zones]
    # The cache moves to a full node, and new names defeat a manifest that lists nodes.
    moved = [
        node | {"name": f"new-{number}", "running": []} for number, node in enumerate(nodes, 1)
    ]
    # The Pods that stay behind attract new ones whose selector is too broad.
    moved[0]["running"] = [{"app": "other"}]
    moved[1]["running"] = [{"app": scene["app"]}]
    moved[-1]["running"] = [{"app": scene["cache"]}]
    new_spot = [node["name"] for node in moved if node["labels"]["lifecycle"] == "spot"]
    all_run = Criterion(
        ("all four run", "四个都运行"),
        judge(nodes, running=4),
        ("the given manifest has three mistakes", "给出的清单有三处错误"),
        weight=2,
    )
    avoids_spot = Criterion(
        ("never on spot machines", "绝不在 spot 机器上"),
        judge(nodes, running=4, never_on=spot, is_strict=True),
    )
    near_cache = Criterion(
        ("only in zones with the cache", "只在有缓存的可用区"),
        judge(nodes, running=4, never_on=without_cache, is_strict=True),
    )
    follows_cache = Criterion(
        ("the rules hold after the cache has moved", "缓存搬走后规则依然成立"),
        judge(moved, running=4, only_in=[moved[-1]["labels"][ZONE]], never_on=new_spot),
    )
    return [_build_form_check(scene["manifest"]), all_run, avoids_spot, near_cache, follows_cache]
