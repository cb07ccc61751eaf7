"""Detect functions that ignore their arguments. They earn no points, even if their only answer
happens to be right.

Each check earns its own points, so that a small mistake costs little. But then, `return False`
would earn the points of every check that expects False. So a function that gives the same answer to
different questions, and is wrong at least once, does not earn points for any of them.
`[False, False]` and `[False]` are the same answer here.

A function can also contain a list of answers to the questions in the notebook. It then fails every
unseen question, except those for which its default answer happens to be right. To detect this, add
a hidden check without weight that repeats the visible question with different numbers. A weak but
honest attempt still answers it correctly.

>>> given = [
...     ObservedAnswer("wins", "[3]", "false", is_right=True),
...     ObservedAnswer("wins", "[4]", "false", is_right=False),
... ]
>>> list(find_constant_functions(given)), list(find_constant_functions(given[:1]))
(['wins'], [])
>>> seen = ObservedAnswer("wins", "[5]", "true", is_right=True)
>>> (
...     list(find_constant_functions([seen, *given])),
...     list(
...         find_constant_functions(
...             [seen, *(one._replace(is_hidden=True, weight=0) for one in given)]
...         )
...     ),
... )
([], ['wins'])

Left out: lucky guesses, and values without a function, because two honest answers may be the same.
"""

import json
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

from k8sedu.language import Words

IGNORES_ARGUMENTS = Words(
    "gives the same answer for all arguments, so this one does not count",
    "无论参数是什么都给出同样的答案，所以这一项不算",
)
MEMORIZED_ANSWERS = Words(
    "is right only for the questions shown in the notebook, so this one does not count",
    "只答对了笔记本里写出的问题，所以这一项不算",
)


class ObservedAnswer(NamedTuple):
    """A function's answer to one question, as strings that can be compared. The name is empty if no
    function was called.
    """

    function: str
    arguments: str
    answer: str
    is_right: bool
    is_hidden: bool = False
    """True if the student's notebook does not contain the question."""
    weight: float = 1


def find_constant_functions(observed: Iterable[ObservedAnswer]) -> Mapping[str, Words]:
    """Return the functions whose right answers do not count, with the reasons."""
    by_function: dict[str, list[ObservedAnswer]] = {}
    for answer in observed:
        by_function.setdefault(answer.function, []).append(answer)
    reasons = {name: _explain_lost_credit(answers) for name, answers in by_function.items() if name}
    return {name: reason for name, reason in reasons.items() if reason}


def _explain_lost_credit(observed: list[ObservedAnswer]) -> Words | None:
    """Return why the right answers of one function do not count, or None if they do."""
    visible_questions = {answer.arguments for answer in observed if not answer.is_hidden}
    unseen = [answer for answer in observed if answer.arguments not in visible_questions]
    if _is_constant(observed):
        return IGNORES_ARGUMENTS
    # Only a hidden check without weight shows whether the answers were memorized.
    has_probe = any(answer.is_hidden and not answer.weight for answer in observed)
    if not visible_questions or not has_probe:
        return None
    unseen_questions = {answer.arguments for answer in unseen}
    fails_all_unseen = len(unseen_questions) > 1 and not any(answer.is_right for answer in unseen)
    return MEMORIZED_ANSWERS if fails_all_unseen or _is_constant(unseen) else None


def _is_constant(observed: list[ObservedAnswer]) -> bool:
    """Return True if different questions all got the same answer, and it was wrong for one."""
    questions = {answer.arguments for answer in observed}
    answers = {answer.answer for answer in observed}
    return (
        len(questions) > 1 and len(answers) == 1 and not all(answer.is_right for answer in observed)
    )


def as_text(answer: Any) -> str:
    """Return an answer as a string for comparison. A list whose items are all the same is reduced
    to that item.

    >>> as_text([True, True]), as_text([True]), as_text([True, False])
    ('[true]', '[true]', '[true, false]')
    """
    if type(answer) is list and answer and all(item == answer[0] for item in answer):
        return json.dumps(answer[:1])
    return json.dumps(answer)


def identify_call(call: Callable[[], Any]) -> tuple[str, str]:
    """Return the function that a check's lambda calls, and a key for its arguments; both are empty
    if the lambda only reads a name.

    The bytecode of a lambda loads the function first, and then its arguments.

    >>> (
    ...     identify_call(lambda: find_constant_functions([]))[0],
    ...     identify_call(lambda: IGNORES_ARGUMENTS),
    ... )
    ('find_constant_functions', ('', ''))
    """
    code = call.__code__
    names = call.__globals__
    if not code.co_names or not callable(names.get(code.co_names[0])):
        return "", ""
    # The arguments are not evaluated. Everything that determines them serves as their key.
    global_values = [names.get(name) for name in code.co_names[1:]]
    closure_values = [cell.cell_contents for cell in call.__closure__ or ()]
    return code.co_names[0], repr(
        (code.co_code, code.co_consts, global_values, call.__defaults__, closure_values)
    )
