"""Replace a student's own names with the usual ones, so that equal answers to equal questions are
simulated only once.

Each student has an application with a different name and version, but a cluster treats all names
alike. Only the names of Pods and ReplicaSets depend on the Pod template, so a text with such a name
keeps its own names.

>>> names = {"wiki:3.2.": "xapp:1.1.", "wiki": "xapp"}
>>> normalize_names(["set image deployment/wiki wiki=wiki:3.2.1"], names)
('set image deployment/xapp xapp=xapp:1.1.1',)
>>> (
...     normalize_names(["delete pod wiki-6b7d9f8c5-x2x4z"], names),
...     normalize_names(["xapp wiki"], names),
... )
(None, None)
"""

import re
from collections.abc import Iterable, Mapping
from functools import lru_cache

USUAL = "xapp"
"""The usual name of an application. It is as long as the students' own names, so that drawings have
the same size.
"""
HASH = "-[bcdfghj-np-tv-xz2456789]{5,}"
"""The hash in the names of a ReplicaSet and its Pods."""


def normalize_names(texts: Iterable[str], names: Mapping[str, str]) -> tuple[str, ...] | None:
    """Return the texts with new names, or None if a text would change its meaning.

    Args:
        texts: commands, manifests or lines of a scenario.
        names: old name → new name.
    """
    pairs = tuple(names.items())
    reverse_pairs = tuple((new, old) for old, new in names.items())
    normalized = []
    for text in texts:
        new = _replace_names(text, pairs)
        # A text that already contains one of the new names could not be restored.
        is_reversible = _replace_names(new, reverse_pairs) == text
        if not is_reversible or re.search(rf"\b{USUAL}{HASH}\b", new):
            return None
        normalized.append(new)
    return tuple(normalized)


def restore_student_names(text: str, names: Mapping[str, str]) -> str:
    """Restore the student's own names in a text about a simulated cluster, if `normalize_names` has
    replaced any.
    """
    return _replace_names(text, tuple((new, old) for old, new in names.items())) if names else text


def match_at_word_start(names: Iterable[str]) -> str:
    r"""Return a pattern for any of these names after a word boundary. It looks back for the
    boundary, because a leading `\b` is tried at every character of a film's data.

    >>> re.findall(match_at_word_start(["wiki:3.", "wiki"]), "wiki:3.2 mywiki wikis")
    ['wiki:3.', 'wiki']
    """
    alternatives = "|".join(rf"{name}(?<=\b{name})" for name in map(re.escape, names))
    return f"(?:{alternatives})"


def _replace_names(text: str, pairs: tuple[tuple[str, str], ...]) -> str:
    names = dict(pairs)
    return _compile_name_pattern(tuple(names)).sub(lambda match: names[match[0]], text)


@lru_cache(maxsize=64)
def _compile_name_pattern(names: tuple[str, ...]) -> re.Pattern[str]:
    longest_first = sorted(names, key=len, reverse=True)
    return re.compile(rf"{match_at_word_start(longest_first)}\b")
