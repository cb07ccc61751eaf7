r"""Recognize an answer to a lab question that does not set its variable: typed commands, a string
or a list on its own, or a lab's scenario or "Copy as Python".

The cell's text then becomes the value, in the notebook and in the grader alike. A program is only
read, because running it would not tell its lines apart.

>>> read_program("from k8sedu import kube\nlines = ['at 0 crash node-1']")
{'lines': ['at 0 crash node-1']}
>>> bind_pasted_text("crash n1", "faults"), bind_pasted_text("['heal'] * 2", "faults")
("faults = 'crash n1'", "faults = ['heal'] * 2")
"""

import ast
import re
from contextlib import suppress
from keyword import iskeyword
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment.split import bound_names, tree_of

SCRIPT_NAMES = ("scenario", "script", "lines", "commands")
"""The variables in which the labs' programs have their lines."""
SYSTEMS = ("raft", "etcd", "borg", "kube.proxy", "kube.scheduler", "kube")
"""The models that can have a lab question; the slowest to load are last."""
FIRST_LINE = re.compile(r"^[^\S\n]*([^#\s].*)", re.MULTILINE)
BEGINS_SCRIPT = re.compile(r"system [\w.]+\s*$|at \d", re.MULTILINE)
BEGINS_COMMAND = re.compile(r"[a-z][\w-]*(?::? +[^\s=(]|[;；]|\s*$)")
BLANK_TEMPLATE = re.compile(r"\A\s*\w+ = r?('''|\"\"\")\s*\1")
"""Matches the released text of an answer cell, below which a student may type commands."""
IMPORTS_MODEL = re.compile(r"^from k8sedu import ", re.MULTILINE)


def read_program(text: str) -> dict[str, Any]:
    """Return the script and the files of a lab's program by name; nothing for any other text."""
    tree = tree_of(text) if IMPORTS_MODEL.search(text) else None
    values = {}
    for statement in tree.body if tree else ():
        match statement:
            case ast.Assign([ast.Name("scenario" as name)], ast.Call(ast.Name("parse"), [value])):
                pass
            case ast.Assign([ast.Name(name)], value) if name in (*SCRIPT_NAMES, "files"):
                pass
            case _:
                continue
        with suppress(ValueError, TypeError):  # a computed value
            values[name] = ast.literal_eval(value)
    return values if values.keys() & SCRIPT_NAMES else {}


def is_bare_script(source: str) -> bool:
    """Return whether any cell begins like a script, and would only fail as Python.

    >>> [is_bare_script(text) for text in ("stop kube-scheduler", "heal", "def f(:", "x = 1")]
    [True, False, False, False]
    """
    from k8sedu.sim.faults import read_faults  # assignments without labs need no model

    source = _drop_blank_template(source)
    match = FIRST_LINE.search(source)
    if not match or not BEGINS_COMMAND.match(match[1]) or tree_of(source) is not None:
        return False
    if BEGINS_SCRIPT.match(match[1]):
        return True
    first_command = re.split("[;；]", match[1])[0]
    for system in () if iskeyword(match[1].split()[0]) else SYSTEMS:
        with suppress(K8sEduError):
            return bool(read_faults(first_command, system))
    return False


def _drop_blank_template(source: str) -> str:
    return source if tree_of(source) is not None else BLANK_TEMPLATE.sub("", source)


def assigns_variable(source: str, variable: str) -> bool:
    """Return whether a cell sets a variable, or tries to although it is not valid Python."""
    if tree_of(source) is not None:
        return variable in bound_names(source)
    pattern = rf"^(?:>>>|%time|In \[\d+\]:)?[^\S\n]*{re.escape(variable)}(?:: \S+)? *\+?[=＝]"
    return re.search(pattern, source, re.MULTILINE) is not None


def has_own_answer(source: str, variable: str) -> bool:
    """Return whether an answer cell gives its variable more than the empty text of the template."""
    tree = tree_of(source)
    if tree is None:
        return assigns_variable(source, variable)
    blank = re.compile(rf"{re.escape(variable)} = (?:\[\]|'(?: |\\n)*')")
    statements = map(ast.unparse, tree.body)
    return any(variable in bound_names(text) and not blank.fullmatch(text) for text in statements)


def bind_pasted_text(source: str, variable: str) -> str:
    """Return an answer cell as code that sets the answer's variable."""
    source = _drop_blank_template(source)
    if assigns_variable(source, variable):
        return source
    tree = tree_of(source)
    match tree:
        case ast.Module([ast.Expr(value)]) if _is_text_or_list(value):
            return f"{variable} = {ast.get_source_segment(source, tree.body[0])}"
    is_text = tree is None or read_program(source) or _has_only_words(tree)
    return f"{variable} = {source!r}" if is_text else source


def _is_text_or_list(node: ast.expr) -> bool:
    match node:
        case ast.BinOp(left):
            return _is_text_or_list(left)
        case ast.Constant(str()) | ast.JoinedStr() | ast.List() | ast.Tuple() | ast.ListComp():
            return True
    return False


def _has_only_words(tree: ast.Module) -> bool:
    """Return whether lines such as `heal` or `x=1` are valid Python only by chance."""
    has_code = any(
        isinstance(node, ast.Call) or _is_text_or_list(node)
        for node in ast.walk(tree)
        if isinstance(node, ast.expr)
    )
    are_simple = all(isinstance(line, ast.Expr | ast.Assign | ast.AnnAssign) for line in tree.body)
    return bool(tree.body) and are_simple and not has_code
