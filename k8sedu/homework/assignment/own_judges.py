"""`judged_by`: make a judge from an author's function."""

from collections.abc import Callable
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.checking import Text, localize_label
from k8sedu.homework.assignment.judging import Judge
from k8sedu.homework.assignment.stills import as_html
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.language import Words


class JudgedBy(Judge):
    """Asks an author's function what is wrong with a value."""

    draws_right_answers = False
    draws_in_notebook = True
    hint_needs_value = True

    def __init__(
        self, find: Callable[[Any], Text | None], draw: Callable[[Any], Any] | None
    ) -> None:
        self._find = find
        self._draw = draw

    def fault(self, value: Any) -> str:
        """Return the function's words, or those with which a model rejects the value."""
        try:
            text = self._find(value)
        except K8sEduError as error:
            return Remark(
                Words(f"cannot run: {error}", f"无法运行：{error}").in_(), Kind.UNFORESEEN
            )
        return "" if text is None else localize_label(text)

    def picture(self, value: Any) -> str:
        """Draw what the value does."""
        return as_html(self._draw(value)) if self._draw else ""


def judged_by(
    find: Callable[[Any], Text | None],
    *,
    draw: Callable[[Any], Any] | None = None,
    shares_call: bool = False,
    is_final: bool = False,
) -> Judge:
    """Return a judge for a question with many right answers, such as a script of faults.

    >>> odd = judged_by(lambda size: None if size % 2 else "is even, expected an odd size")
    >>> odd.fault(5), odd.fault(4)
    ('', 'is even, expected an odd size')

    Args:
        find: takes the answer as a plain value. It returns None if that is right, and otherwise
            what is wrong, as the second half of a sentence.
        draw: takes a wrong answer, and returns anything that `picture` accepts.
        shares_call: whether the checks of a list of `Criterion` may share the value of one call.
            Use this if the call is slow, and changes nothing that a later check reads.
        is_final: whether to tell students that grading runs the same checks, and no hidden ones.
    """
    judge = JudgedBy(find, draw)
    judge.shares_call = shares_call
    judge.is_final = is_final
    return judge
