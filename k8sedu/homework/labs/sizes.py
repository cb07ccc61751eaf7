"""The limits on an answer to a lab question, and on the run that it causes.

The general limits protect a teacher who experiments, and let one run take minutes and gigabytes. A
class has many answers, and one short line can ask for a huge run, so their limits are far lower.
"""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager

from k8sedu import limits
from k8sedu.homework.assignment.own_judges import TOO_LARGE
from k8sedu.homework.labs.scripts import ScriptError
from k8sedu.host.endless_loops import TooLongError
from k8sedu.language import plural, say
from k8sedu.sim.grammar import split_script

SHARES = (
    (limits.STEPS, 1),
    (limits.BARE_STEPS, 1),
    (limits.MEMORY, 0.1),
    (limits.CUSTOMER_REQUESTS, 20),
    (limits.PROXY_REQUESTS, 20),
    (limits.REPLICAS, 0.2),
    (limits.TASKS, 1),
)
"""A general limit, with its value for each of the `ANSWER_STEPS`."""
COPIED_LINES = 1_000
"""What a lab copies also has lines that do not count: its start, experiments, and a trial."""


class RunSizeError(ScriptError):
    """An answer whose run exceeds a limit."""


def check_line_count(count: int, max_lines: int) -> None:
    """Raise a ScriptError if an answer has too many lines."""
    if count > max_lines:
        forms = "This question allows at most {lines}.", "这道题最多允许 {n} 行命令。"
        raise ScriptError(say(*forms, n=max_lines, lines=plural(max_lines, "line")).in_())


def check_text_size(text: str, max_lines: int) -> None:
    """Raise a ScriptError if a script is so long that even parsing it would be slow."""
    check_line_count(len(split_script(text)) - COPIED_LINES, max_lines)


@contextmanager
def refuse_large_runs() -> Iterator[None]:
    """Replace the error of any limit, whose advice is for programmers, with a `RunSizeError`."""
    try:
        yield
    except limits.LimitError, TooLongError:
        raise RunSizeError(TOO_LARGE.in_()) from None


def lower_limits(factor: float) -> AbstractContextManager[None]:
    """Return a context that applies `SHARES`, times a factor, to its runs."""
    steps = factor * limits.ANSWER_STEPS.most
    return limits.lower_temporarily([(limit, round(share * steps)) for limit, share in SHARES])
