"""Requests, free room and counts in words, the same for Borg and Kubernetes."""

import math
from collections.abc import Iterable, Mapping, Sequence
from itertools import zip_longest

from k8sedu.language import Words, as_bilingual, join_with_commas
from k8sedu.stage.scenes.text_metrics import fit, text_width, wrap
from k8sedu.workload.views.decision.board import Amounts, Verdict

NAMES = {
    "cpu": Words("CPU", "CPU"),
    "memory": Words("RAM", "内存"),
    "disk": Words("disk", "磁盘"),
    "ephemeral-storage": Words("disk", "磁盘"),
    "gpu": Words("GPU", "GPU"),
    "nvidia.com/gpu": Words("GPU", "GPU"),
    "ports": Words("ports", "端口"),
}
UNITS = {
    "cpu": ("core", "核"),
    "gpu": ("GPU", "个 GPU"),
    "nvidia.com/gpu": ("GPU", "个 GPU"),
    "ports": ("port", "个端口"),
}
IN_THOUSANDTHS = frozenset({"cpu", "gpu"})
IN_BYTES = ("memory", "disk", "ephemeral-storage", "hugepages")


def name_of(resource: str) -> Words:
    """Return the name of a resource for a heading."""
    return NAMES.get(resource) or as_bilingual(resource.rpartition("/")[2])


def format_resource_number(resource: str, value: int, *, is_room: bool = False) -> str:
    """Return an amount; only bytes have their unit. Room is rounded down and a request up, so a
    request that does not fit never looks as if it did.

    >>> (
    ...     format_resource_number("cpu", 200),
    ...     format_resource_number("memory", 2**30 + 1),
    ...     format_resource_number("memory", 2**30 + 1, is_room=True),
    ... )
    ('0.2', '1.01 GiB', '1 GiB')
    """
    if not resource.startswith(IN_BYTES):
        return f"{value / 1000:.10g}" if resource in IN_THOUSANDTHS else str(value)
    rounded = math.floor if is_room else math.ceil
    for unit, size in (("TiB", 2**40), ("GiB", 2**30), ("MiB", 2**20), ("KiB", 2**10)):
        if value >= size:
            return f"{rounded(value * 100 / size) / 100:g} {unit}"
    return f"{value} B" if value else "0"


def amount(resource: str, value: int) -> Words:
    """Return an amount with its unit.

    >>> amount("cpu", 1000).en, amount("cpu", 2500).zh, amount("disk", 2**31).en
    ('1 core', '2.5 核', '2 GiB disk')
    """
    text = format_resource_number(resource, value)
    if resource in UNITS:
        english, chinese = UNITS[resource]
        return Words(f"{text} {english}{'' if text == '1' else 's'}", f"{text} {chinese}")
    if resource == "memory":
        return as_bilingual(text)
    return join_with_commas((text, name_of(resource)), as_bilingual(" "))


def describe_needs(
    resources: Sequence[str], request: Amounts, constraints: Iterable[str] = ()
) -> Words:
    """Return what a task needs; `constraints` are its constraints.

    >>> describe_needs(("cpu", "memory"), (4000, 2**33), ["ssd=yes"]).en
    'needs 4 cores, 8 GiB, ssd=yes'
    """
    parts = [amount(name, value) for name, value in zip(resources, request, strict=True) if value]
    requirements = join_with_commas([*parts, *constraints], Words(", ", "、"))
    if not requirements.en:
        return Words("requests nothing", "没有资源请求")
    return Words(f"needs {requirements.en}", f"需要 {requirements.zh}")


def shortage(
    resources: Sequence[str], request: Amounts, capacity: Amounts, taken: Mapping[int, int]
) -> Verdict:
    """Return the verdict on a machine that is short of resources. `taken` has the amount in use
    for each resource that is short, by its number.

    >>> shortage(("cpu",), (3000,), (4000,), {0: 2000}).reasons[0].en
    'needs 3 cores, 2 free'
    """
    reasons = []
    briefs = []
    for index, used in taken.items():
        requested = amount(resources[index], request[index])
        free = format_resource_number(
            resources[index], max(capacity[index] - used, 0), is_room=True
        )
        reasons.append(
            Words(f"needs {requested.en}, {free} free", f"需要 {requested.zh}，只剩 {free}")
        )
        briefs.append(Words(f"{requested.en} > {free}", f"{requested.zh} > {free}"))
    return Verdict("cross", tuple(reasons), join_with_commas(briefs), tuple(taken.items()))


def choose_fitting_text(wordings: Sequence[str | Words], room: float, size: float = 13) -> Words:
    """Return, in each language, the first wording that has room, or else the last one shortened.

    >>> choose_fitting_text(["scan/0 · batch", "scan/0"], 60).en
    'scan/0'
    """
    best_texts = []
    for texts in zip(*map(as_bilingual, wordings), strict=True):  # first English, then Chinese
        first_fit = next((text for text in texts if text_width(text, size) <= room), None)
        best_texts.append(first_fit or fit(texts[-1], room, size))
    return Words(*best_texts)


def wrap_both_languages(text: str | Words, room: float) -> list[Words]:
    """Split a text into lines. The language that needs fewer lines is filled up with blanks."""
    lines = (wrap(translation, room) for translation in as_bilingual(text))
    return [Words(*pair) for pair in zip_longest(*lines, fillvalue=" ")]
