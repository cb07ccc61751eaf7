"""How plugins and messages appear in pictures: a color per score plugin, a short name, and a few
words per message.

Captions show the full message of the scheduler, in English in both languages, because
`kubectl describe` prints it. A row of a picture has space for only a few words, which are
translated.
"""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.kube.scheduler import reasons
from k8sedu.kube.views.looks import NODE_LOOKS
from k8sedu.language import Words, join_with_commas
from k8sedu.text.templates import translate_by_template, values_of
from k8sedu.workload.views.reasons import shortage_in_chinese

COLOURS = {
    "TaintToleration": "orange",
    "NodeAffinity": "purple",
    "NodeResourcesFit": "blue",
    "PodTopologySpread": "green",
    "InterPodAffinity": "vermillion",
    "NodeResourcesBalancedAllocation": "sky",
    "ImageLocality": "yellow",
}
"""Score plugin → color role. Your own plugins are gray."""

OMITTED_PREFIX = "NodeResources"


def colour_of(plugin: str) -> str:
    """Return the color role of a score plugin.

    >>> colour_of("NodeResourcesFit"), colour_of("FewestPods")
    ('blue', 'grey')
    """
    return COLOURS.get(plugin, "grey")


def short_name(plugin: str) -> str:
    """Return the short name of a plugin.

    >>> short_name("NodeResourcesBalancedAllocation"), short_name("NodeName")
    ('BalancedAllocation', 'NodeName')
    """
    return plugin.removeprefix(OMITTED_PREFIX) if plugin.startswith(OMITTED_PREFIX) else plugin


class Short(NamedTuple):
    """A message of the scheduler in a few words, and in one word for small boxes."""

    few: Words
    one: Words


TAINT = Words("taint", "污点")
ITS_TAINT = Short(Words("taint {key}: {value}", "污点 {key}: {value}"), TAINT)
NODE_AFFINITY = Words("node affinity", "节点亲和性")
SPREAD = Words("spread", "分布")
VOLUME = Words("volume", "卷")
VOLUME_AWAY = Short(Words("its volume is elsewhere", "它的卷在别处"), VOLUME)
OTHERS_CHOSEN = Short(
    Words("excluded by {plugins}", "不在 {plugins} 选出的节点之中"),
    Words("{plugins}", "{plugins}"),
)

REASONS = {
    reasons.CORDONED: Short(NODE_LOOKS["cordoned"].words, NODE_LOOKS["cordoned"].words),
    reasons.OTHER_NODE: Short(
        Words("requests a different node", "指定了其他节点"), Words("named", "指定节点")
    ),
    reasons.TAINTED: Short(Words("a taint it does not tolerate", "有不能容忍的污点"), TAINT),
    reasons.HAS_TAINT: ITS_TAINT,
    reasons.HAD_TAINT: ITS_TAINT,
    reasons.OTHER_LABELS: Short(
        Words("no affinity or selector match", "不符合节点亲和性或选择算符"), NODE_AFFINITY
    ),
    reasons.OTHER_LABELS_OF_PROFILE: Short(
        Words("no match for the profile's affinity", "不符合调度配置的亲和性"), NODE_AFFINITY
    ),
    reasons.PORT_TAKEN: Short(Words("port already in use", "端口已被占用"), Words("port", "端口")),
    reasons.TOO_MANY_PODS: Short(
        Words("too many Pods", "Pod 数已满"), Words("too many", "Pod 已满")
    ),
    reasons.INSUFFICIENT: Short(
        Words("not enough {resource}", "{resource} 不足"), Words("no room", "资源不足")
    ),
    reasons.UNEVEN: Short(Words("spread would be too uneven", "分布会太不均匀"), SPREAD),
    reasons.LABEL_MISSING: Short(Words("no topology label", "缺少分布所需的标签"), SPREAD),
    reasons.AFFINITY_UNMET: Short(
        Words("no Pod matches its affinity", "没有要靠近的 Pod"), Words("affinity", "亲和性")
    ),
    reasons.ANTI_AFFINITY: Short(
        Words("anti-affinity to a Pod there", "与那里的 Pod 有反亲和性"),
        Words("anti-affinity", "反亲和性"),
    ),
    reasons.ANTI_AFFINITY_OF_EXISTING_PODS: Short(
        Words("a Pod there has anti-affinity", "那里的 Pod 有反亲和性"),
        Words("anti-affinity", "反亲和性"),
    ),
    reasons.TOO_MANY_VOLUMES: Short(Words("too many volumes", "卷数已满"), VOLUME),
    reasons.VOLUME_CONFLICT: VOLUME_AWAY,
    reasons.VOLUME_ELSEWHERE: VOLUME_AWAY,
    reasons.VOLUME_IN_OTHER_ZONE: Short(
        Words("its volume is in a different zone", "它的卷在其他可用区"), VOLUME
    ),
    reasons.VOLUME_GONE: Short(Words("its volume does not exist", "它的卷不存在"), VOLUME),
    reasons.NOTHING_TO_BIND: Short(Words("no volume to bind", "没有可绑定的卷"), VOLUME),
    reasons.DISK_TAKEN: Short(Words("its disk is in use", "磁盘已被占用"), Words("disk", "磁盘")),
    reasons.CLAIM_TAKEN: Short(
        Words("a different Pod uses its volume", "它的卷已被其他 Pod 占用"), VOLUME
    ),
    reasons.CLAIM_MISSING: Short(
        Words("its volume claim does not exist", "它的持久卷申领不存在"), VOLUME
    ),
    reasons.CLAIM_LOST: Short(
        Words("its volume {volume} does not exist", "它的卷 {volume} 不存在"), VOLUME
    ),
    reasons.CLAIM_DELETED: Short(
        Words("its claim {claim} is being deleted", "持久卷申领 {claim} 正在删除"), VOLUME
    ),
    reasons.CLAIM_AWAITED: Short(
        Words("its claim {claim} does not exist yet", "持久卷申领 {claim} 尚未创建"), VOLUME
    ),
    reasons.CLAIM_UNBOUND: Short(
        Words("its volume claim is not bound", "它的持久卷申领尚未绑定"), VOLUME
    ),
    reasons.NOT_CHOSEN_BY: OTHERS_CHOSEN,
    reasons.NOT_CHOSEN_BY_ALL: OTHERS_CHOSEN,
    reasons.NO_NODE_FOR_ALL: OTHERS_CHOSEN,
}
"""Message of the scheduler → its short forms."""
SHORT_REASONS = {message: short.few for message, short in REASONS.items()}
ONE_WORD_REASONS = {message: short.one for message, short in REASONS.items()}


def summarize_reasons(messages: tuple[str, ...]) -> Words:
    """Return messages as a few words. The message of your own plugin stays as it is.

    >>> summarize_reasons(("Insufficient cpu", "Insufficient memory"))
    Words(en='not enough cpu, memory', zh='CPU、内存不足')
    """
    shortages = [values_of(reasons.INSUFFICIENT, message) for message in messages]
    names = [values["resource"] for values in shortages if values]
    if names and len(names) == len(messages):
        return Words(f"not enough {', '.join(names)}", shortage_in_chinese(names))
    parts = [
        translate_by_template(message, SHORT_REASONS) or Words(message, message)
        for message in messages
    ]
    return join_with_commas(parts)


def word_reason(message: str) -> Words:
    """Return one message as a few words."""
    return summarize_reasons((message,))


def brief(messages: tuple[str, ...]) -> Words:
    """Return the first message as one word.

    >>> brief(("node(s) had untolerated taint(s)",)), brief(("a plugin's own",)).en
    (Words(en='taint', zh='污点'), "a plugin's own")
    """
    return translate_by_template(messages[0], ONE_WORD_REASONS) or Words(messages[0], messages[0])


def is_taint_message(message: str) -> bool:
    """Return whether this is the message of any release for an untolerated taint."""
    templates = reasons.TAINTED, reasons.HAS_TAINT, reasons.HAD_TAINT
    return any(values_of(template, message) is not None for template in templates)


def amount(resource: str, value: int) -> str:
    """Return an amount of a resource in the form of a manifest.

    >>> amount("cpu", 1500), amount("cpu", 250), amount("memory", 3 * 1024**3), amount("pods", 4)
    ('1.5', '250m', '3Gi', '4')
    """
    if resource == "cpu":
        return f"{value}m" if 0 < value < 1000 or value % 100 else f"{value / 1000:g}"
    if resource == "memory" or resource.startswith(("ephemeral", "hugepages")):
        return _format_bytes(value)
    return str(value)


def format_requests(requests: Mapping[str, int]) -> list[str]:
    """Return the requests of a Pod, cpu and memory first.

    >>> format_requests({"memory": 1024**3, "cpu": 250, "pods": 0})
    ['cpu 250m', 'memory 1Gi']
    """
    rank = {"cpu": 0, "memory": 1}
    names = sorted(requests, key=lambda name: (rank.get(name, 2), name))
    return [f"{name} {amount(name, requests[name])}" for name in names if requests[name]]


def _format_bytes(value: int) -> str:
    for name, unit in (("Ti", 1024**4), ("Gi", 1024**3), ("Mi", 1024**2), ("Ki", 1024)):
        if value >= unit:
            return f"{value / unit:.3g}{name}"
    return str(value)
