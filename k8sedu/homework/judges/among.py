"""Judge one of several answers that belong together, such as four names in a list. If all answers
are the same, none of the answers counts.

>>> second = among(1, "bo")
>>> second.fault(["ada", "bo", "ada"]), second.fault(["ada", "ada", "bo"])
('', 'gave "ada", expected "bo"')
>>> second.fault(["bo", "bo", "bo"])
'gives the same answer for all arguments, so this one does not count'
"""

from typing import Any

from k8sedu.homework.assignment.constant_answers import IGNORES_ARGUMENTS
from k8sedu.homework.assignment.judging import (
    Judge,
    choose_translation,
    describe_mismatch,
    judge_of,
)


class Among(Judge):
    """Judges one item of a list or a dict, and rejects it if all items are the same."""

    def __init__(self, key: int | str, expected: Any) -> None:
        self.key = key
        self.expected = judge_of(expected)

    def fault(self, value: Any) -> str:
        """Judge the item, unless all items are the same."""
        try:
            item = value[self.key]
            items = value.values() if type(value) is dict else value
            first, *others = map(_strip_details, items)
        except LookupError, TypeError, ValueError:
            return describe_mismatch(
                value,
                choose_translation(f"an answer for {self.key!r}", f"在 {self.key!r} 处有一个答案"),
            )
        if others and all(other == first for other in others):
            return IGNORES_ARGUMENTS.in_()
        return self.expected.fault(item)


def _strip_details(item: Any) -> Any:
    """Return the first item of a list, such as a word followed by details, and any other answer
    unchanged.
    """
    return item[0] if type(item) is list and item else item


def among(key: int | str, expected: Any) -> Judge:
    """Return a judge that accepts the right answer for this key, unless all answers are the
    same.
    """
    return Among(key, expected)
