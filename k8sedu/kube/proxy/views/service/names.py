"""How sentences about a Service name its Pods and nodes.

A new Pod can take the name of one that is gone, so a sentence must not confuse the two.
"""

from collections.abc import Iterable

from k8sedu.language import Words, as_bilingual, join_with_commas, say

MAX_NAMES = 5
_COMMA = Words(", ", "、")


def name_pod(name: str, *, is_replaced: bool) -> Words:
    """Return a Pod's name for the middle of a sentence."""
    return Words(f"the old {name}", f"旧 Pod {name}") if is_replaced else as_bilingual(name)


def _is_old(text: Words) -> bool:
    return text.en.startswith("the old ")


def begin_sentence(text: Words) -> Words:
    """Capitalize a sentence that begins with the result of `name_pod`. A name keeps its case."""
    if _is_old(text):
        return text._replace(en=f"T{text.en[1:]}")
    return text


def join_names(names: Iterable[str | Words], *, most: int = MAX_NAMES) -> Words:
    """Join the first few distinct names, and count the others.

    >>> join_names(["a", "b", "a"]).en, join_names("abcd", most=3).en
    ('a and b', 'a, b and 2 more')
    """
    # In "the old web-1 and web-3", both would seem to be old.
    distinct = sorted(dict.fromkeys(map(as_bilingual, names)), key=_is_old)
    if len(distinct) < 2:
        return join_with_commas(distinct)
    if len(distinct) <= most:
        return join_with_commas(
            (join_with_commas(distinct[:-1], _COMMA), distinct[-1]), Words(" and ", "、")
        )
    first = distinct[: most - 1]
    return say(
        "{first} and {rest} more",
        "{first} 等 {total} 个",
        first=join_with_commas(first, _COMMA),
        rest=len(distinct) - len(first),
        total=len(distinct),
    )
