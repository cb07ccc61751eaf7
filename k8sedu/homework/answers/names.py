"""The names that a piece of code binds and needs, and the names that each answer should bind."""

import re
import symtable
import warnings
from functools import lru_cache
from typing import NamedTuple

from k8sedu.homework.assignment.assignment import Assignment

MODULES = re.compile(r"^\s*(?:from|import)\s+(\w+)", re.MULTILINE)


class Names(NamedTuple):
    """The names that a piece of code binds, and the names that it needs from other code."""

    gives: frozenset[str] = frozenset()
    needs: frozenset[str] = frozenset()
    tools: frozenset[str] = frozenset()
    """The names in `gives` that refer to modules, functions or classes."""


@lru_cache(maxsize=512)  # most cells in a notebook are the same for the whole class
def names_of(source: str) -> Names:
    r"""Return the names in a piece of code, except those inside its functions. The result is empty
    if the code is not valid Python.

    >>> names = names_of("def f(x):\n    y = x\n    return y + z")
    >>> set(names.gives), set(names.needs)
    ({'f'}, {'z'})
    """
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        try:
            top = symtable.symtable(source, "cell", "exec")
        except SyntaxError, ValueError, RecursionError, MemoryError:
            return Names()
    tables = [top]
    gives = set()
    needs = set()
    tools = set()
    for table in tables:
        tables += table.get_children()  # the loop visits these nested scopes, too
        for symbol in table.get_symbols():
            if table is not top and not symbol.is_global():
                continue
            if symbol.is_assigned() or symbol.is_imported():
                gives.add(symbol.get_name())
            if symbol.is_referenced():
                needs.add(symbol.get_name())
            if symbol.is_imported() or symbol.is_namespace():
                tools.add(symbol.get_name())
    return Names(
        frozenset(gives), frozenset(needs).union(MODULES.findall(source)), frozenset(tools)
    )


def find_required_names(assignment: Assignment) -> dict[str, frozenset[str]]:
    """Map the grade_id of each answer to the names that the answer should bind: the names called by
    the checks below the answer.
    """
    names_by_answer: dict[str, frozenset[str]] = {}
    answer_by_name: dict[str, str] = {}
    for cell in assignment.notebook.cells:
        if cell.is_answer:
            names_by_answer[cell.grade_id] = frozenset()
            answer_by_name |= dict.fromkeys(names_of(cell.source).gives, cell.grade_id)
        if not cell.is_test:
            continue
        for name in assignment.splits[cell.grade_id].answers:
            if name in answer_by_name:
                names_by_answer[answer_by_name[name]] |= {name}
    return names_by_answer
