"""Why a machine was rejected, in both languages.

Managers give reasons as short English phrases (`k8sedu.workload.reasons`). Unknown reasons, such as
the messages of Docker, are shown unchanged.
"""

from collections.abc import Iterable

from k8sedu.language import Words, say
from k8sedu.text.templates import translate_by_template
from k8sedu.workload.reasons import (
    AND,
    CRASHED_HERE,
    DOWN,
    UNMET,
    UNREACHABLE,
    lacking_resources,
)

REASONS = {
    DOWN: Words("down", "已宕机"),
    UNREACHABLE: Words("unreachable", "不可达"),
    CRASHED_HERE: Words("crashed here", "曾在此崩溃"),
    UNMET: Words("is not {constraint}", "不满足 {constraint}"),
}
RESOURCES = {"cpu": "CPU", "memory": "内存", "disk": "磁盘", "gpu": "GPU", "ports": "端口"}


def reason_words(reason: str) -> Words:
    """Return a reason as part of a sentence.

    >>> reason_words("too little cpu and memory").zh, reason_words("is not zone=a").en
    ('CPU、内存不足', 'is not zone=a')
    """
    if resources := lacking_resources(reason):
        return Words(reason, shortage_in_chinese(resources))
    return translate_by_template(reason, REASONS) or Words(reason, reason)


def shortage_in_chinese(resources: Iterable[str]) -> str:
    """Return that these resources are lacking.

    >>> shortage_in_chinese(["cpu"]), shortage_in_chinese(["memory"])
    ('CPU 不足', '内存不足')
    """
    names = "、".join(RESOURCES.get(name, name) for name in resources)
    return say("", "{names} 不足", names=names).zh


def short_reason(reason: str) -> Words:
    """Return a shorter form: if a machine lacks resources, only their names."""
    full_reason = reason_words(reason)
    return Words(AND.join(lacking_resources(reason)) or full_reason.en, full_reason.zh)
