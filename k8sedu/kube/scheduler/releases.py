"""The differences between releases of Kubernetes: `release="1.35"`.

A cluster from 2022 and one from 2026 place the same Pods differently and report different messages.
Each difference in the model has a name in `CHANGES`, and the code checks it with
`has(release, name)`.

Source: `pkg/scheduler` and `pkg/features/kube_features.go` of Kubernetes 1.22 to 1.37; a feature is
listed under the release that enabled it by default. No scheduler of 1.36 or 1.37 was recorded.
Left out: the plugin NodeDeclaredFeatures, which rejects nodes whose kubelet lacks a feature.
"""

import re
from functools import lru_cache
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.language import Words

OLDEST = "1.22"
NEWEST = "1.37"
_RELEASE_PATTERN = re.compile(r"v?1\.(\d{1,3})(\.\d+)?")


class ReleaseError(K8sEduError, ValueError):
    """Raised for a release that the model does not support."""


class Change(NamedTuple):
    """A change, and the release that introduced it."""

    since: str
    what: Words


CHANGES = {
    "weights_of_today": Change(
        "1.23",
        Words(
            "taints have weight 3 and affinities weight 2, instead of 1",
            "污点权重为 3、亲和性权重为 2，此前均为 1",
        ),
    ),
    "min_domains": Change(
        "1.25", Words("spread constraints support minDomains", "拓扑分布约束支持 minDomains")
    ),
    "rounded_spread": Change(
        "1.24", Words("spread scores are rounded, not truncated", "拓扑分布分数四舍五入，不再截断")
    ),
    "untolerated_taint": Change(
        "1.24",
        Words(
            'the reason reads "untolerated taint {key: value}"',
            "原因写作 untolerated taint {key: value}",
        ),
    ),
    "node_inclusion": Change(
        "1.26",
        Words(
            "nodeAffinityPolicy and nodeTaintsPolicy determine which nodes count",
            "两项 policy 决定哪些节点计入",
        ),
    ),
    "disruption_target": Change(
        "1.26",
        Words(
            "only terminating victims stop a nominated Pod from preempting again",
            "只有被抢占的 Pod 会阻止再次抢占",
        ),
    ),
    "scheduling_gates": Change(
        "1.27",
        Words(
            "Pods with scheduling gates wait outside the queue",
            "带调度门（scheduling gate）的 Pod 在队列外等待",
        ),
    ),
    "spread_label_keys": Change(
        "1.27",
        Words(
            "matchLabelKeys are added to the selector of a spread constraint",
            "matchLabelKeys 并入拓扑分布约束的选择算符",
        ),
    ),
    "images_of_init_containers": Change(
        "1.30", Words("images of init containers count towards the score", "Init 容器的镜像也计分")
    ),
    "affinity_label_keys": Change(
        "1.31",
        Words(
            "matchLabelKeys are added to the selector of a Pod affinity term",
            "matchLabelKeys 并入 Pod 亲和性的选择算符",
        ),
    ),
    "one_volume_limit": Change(
        "1.31",
        Words("CSI limits replace the limits for cloud disks", "云盘数量限制统一为 CSI 限制"),
    ),
    "balanced_skips_best_effort": Change(
        "1.33",
        Words("balanced allocation skips Pods without requests", "均衡打分跳过不请求资源的 Pod"),
    ),
    "queueing_hints": Change(
        "1.32",
        Words(
            "an event triggers a retry only of the Pods that it may help",
            "事件只唤醒可能受益的 Pod",
        ),
    ),
    "pop_from_backoff": Change(
        "1.33",
        Words(
            "an idle scheduler takes Pods from the backoff queue early",
            "空闲的调度器提前从退避队列取出 Pod",
        ),
    ),
    "async_preemption": Change(
        "1.33",
        Words(
            "victims are deleted asynchronously, outside the scheduling cycle",
            "抢占的删除在调度周期之外进行",
        ),
    ),
    "rejections_counted": Change(
        "1.34", Words("backoff counts rejections, not attempts", "退避按被拒次数计算，而非尝试次数")
    ),
    "single_full_stop": Change(
        "1.30",
        Words("the preemption message ends with a single period", "抢占说明只以一个句号结尾"),
    ),
    "unresolvable_fit": Change(
        "1.34",
        Words(
            "preemption ignores nodes that would be too small even if empty",
            "空节点也放不下时，抢占不再考虑",
        ),
    ),
    "dynamic_resources": Change(
        "1.34",
        Words(
            "the default profile has a plugin for device claims (DRA)",
            "设备申领（DRA）进入默认配置",
        ),
    ),
    "taints_unnamed": Change(
        "1.35", Words('the reason reads "untolerated taint(s)"', "原因写作 untolerated taint(s)")
    ),
    "ties_by_heap": Change(
        "1.35",
        Words(
            "ties between nodes are broken by heap order instead of at random",
            "同分节点由堆的次序决定，不再随机",
        ),
    ),
    "volume_affinity_reason": Change(
        "1.33",
        Words(
            "the reason for an inaccessible volume mentions its node affinity",
            "存储卷不可达的原因写作 node affinity",
        ),
    ),
    "balance_change": Change(
        "1.36",
        Words(
            "balanced allocation scores how the Pod changes a node's balance",
            "均衡打分看的是 Pod 给节点均衡度带来的变化",
        ),
    ),
    "claims_unmentioned": Change(
        "1.37",
        Words(
            'the message omits "no new claims to deallocate"',
            "消息中不再出现 no new claims to deallocate",
        ),
    ),
    "preemption_reported": Change(
        "1.37",
        Words(
            "after a preemption, the message names the node and counts the victims",
            "抢占成功后，消息给出节点和被抢占 Pod 的数量",
        ),
    ),
}
"""Name → the change."""


def minor(release: str) -> int:
    """Return the minor version as a number: 35 for "1.35", "v1.35" and "1.35.4".

    >>> minor("1.35") >= minor("1.24"), minor("v1.35.4")
    (True, 35)

    Raises:
        ReleaseError: this is not a release, or the model does not support it.
    """
    match = _RELEASE_PATTERN.fullmatch(release)
    if match is None or not _parse_minor(OLDEST) <= int(match[1]) <= _parse_minor(NEWEST):
        raise ReleaseError(f"got the release {release!r}, expected {OLDEST} to {NEWEST}")
    return int(match[1])


@lru_cache(maxsize=1024)
def has(release: str, change: str) -> bool:
    """Return whether this release includes a change.

    >>> has("1.34", "unresolvable_fit"), has("1.33", "unresolvable_fit")
    (True, False)
    """
    return minor(release) >= _parse_minor(CHANGES[change].since)


def _parse_minor(release: str) -> int:
    return int(release.partition(".")[2])
