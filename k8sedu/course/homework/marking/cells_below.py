"""Leave out the cells below the checks of a question, because they may have changed a value that
the answer reads.

In Jupyter, visible checks run before these cells. Hidden checks run only when the whole notebook
has finished, so that no cell can know their arguments.
"""

from __future__ import annotations

from k8sedu.course.homework.answers.names import names_of
from k8sedu.course.homework.answers.submission import Prepared
from k8sedu.course.homework.assignment.split import BUILTIN


def may_change_answers(prepared: Prepared, place: int) -> bool:
    """Return True if a cell below this position uses, and so may change, a value that the cells up
    to this position also read. A cell that only binds the name again does not change the value.
    """
    above, below = (
        [names_of(source) for source in sources]
        for sources in (prepared.cells[1 : place + 1], prepared.cells[place + 1 :])
    )
    tools = BUILTIN.union({"given"}, *(names.tools for names in above))
    bound = frozenset().union(*(names.gives for names in above)) - tools
    read = bound.intersection(frozenset().union(*(names.needs for names in above)))
    return any((names.needs - names.gives) & read for names in below)


def without_cells_below(prepared: Prepared, place: int) -> Prepared:
    """Return the notebook without the cells below this position."""
    return prepared._replace(
        cells=prepared.cells[: place + 1],
        names=prepared.names[: place + 1],
        shares=prepared.shares[: place + 1],
        after={call: min(at, place) for call, at in prepared.after.items()},
        plots={},
    )
