"""`judged_by`: make a judge from an author's function."""

from collections.abc import Callable
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.checking import Text, localize_label
from k8sedu.homework.assignment.judging import Judge
from k8sedu.homework.assignment.stills import as_html
from k8sedu.homework.remarks import Kind, Remark
from k8sedu.host.memory_guard import MemoryLimitError
from k8sedu.language import Words
from k8sedu.limits import MEMORY, WITHOUT_FRAMES, lower_temporarily

TOO_LARGE = Words(
    "This answer makes the run too large to check; use fewer lines or smaller numbers.",
    "这个答案使运行的规模过大，无法检查；请减少命令或使用较小的数值。",
)


class JudgedBy(Judge):
    """Asks an author's function what is wrong with a value."""

    draws_right_answers = False
    draws_in_notebook = True
    hint_needs_value = True
    memory_mib = 512
    """What a simulation may take. An answer can be a script of any size."""

    def __init__(
        self, find: Callable[[Any], Text | None], draw: Callable[[Any], Any] | None
    ) -> None:
        self._find = find
        self._draw = draw

    def fault(self, value: Any) -> str:
        """Return the function's words, or those with which a model rejects the value."""
        try:
            with lower_temporarily([(MEMORY, self.memory_mib)]):
                text = self._find(value)
        except K8sEduError as error:
            # A student cannot follow the advice for those who call `simulate`.
            is_too_large = isinstance(error, MemoryLimitError) or WITHOUT_FRAMES in str(error)
            reason = TOO_LARGE.in_() if is_too_large else error
            words = Words(f"cannot run: {reason}", f"无法运行：{reason}")
            return Remark(words.in_(), Kind.UNFORESEEN)
        return "" if text is None else localize_label(text)

    def picture(self, value: Any) -> str:
        """Draw what the value does."""
        with lower_temporarily([(MEMORY, self.memory_mib)]):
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
