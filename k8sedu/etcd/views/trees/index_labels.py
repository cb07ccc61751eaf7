"""Short forms of revision lists and of compared keys, for the picture of the key index."""

from functools import lru_cache

from k8sedu.stage.layout.labels import measure_common_prefix
from k8sedu.stage.scenes.text_metrics import fit

REVISIONS_LENGTH = 13
"""How many characters a cell has for a complete list of revisions."""
LAST_TWO_LENGTH = 10
TOO_MANY_REVISIONS = 5
COMPARED_WIDTHS = (150, 90, 60)
type Lives = tuple[tuple[str, ...], ...]
"""The generations of a key, each with its revisions. A tombstone ends in "t"."""


def format_revisions(generations: Lives) -> str:
    """Return the newest revisions of a key, as many as a cell has room for."""
    limit = TOO_MANY_REVISIONS
    recent = generations[-(limit + 1) :]  # the last generation may be empty
    texts = [text.removesuffix("t") for generation in recent for text in generation[-limit:]]
    newest = texts[-limit:]
    if len(newest) < limit and len(", ".join(newest)) <= REVISIONS_LENGTH:
        return ", ".join(newest)
    last_two = ", ".join(newest[-2:])
    if len(newest) > 2 and len(last_two) <= LAST_TWO_LENGTH:
        return f"… {last_two}"
    return f"… {newest[-1]}"


@lru_cache(maxsize=256)
def shorten_compared_keys(first: str, second: str) -> list[tuple[str, str]]:
    """Return ever shorter forms of two keys that keep their first difference, which sorts them.

    >>> shorten_compared_keys("/services/redis/10.0.3.9:8080", "/services/web/10.0.3.1:8080")[1]
    ('…redis/10.0.3.9:8080', '…web/10.0.3.1:8080')
    """
    prefix = first[: measure_common_prefix([first, second])]
    pairs = [(first, second)]
    after_shared_folder = prefix.rfind("/") + 1
    last_shared_letter = max(len(prefix) - 1, 0)
    for start in (after_shared_folder, last_shared_letter):
        left, right = (f"…{key[start:]}" if start > 1 else key for key in (first, second))
        pairs += [(fit(left, width), fit(right, width)) for width in COMPARED_WIDTHS]
    return [(left, right) for left, right in dict.fromkeys(pairs) if left != right]
