"""Check the checks of an assignment: grade answers in this process, and mutate its solutions.

`tests/mutants` is not used, because it needs packages that only `make mutants` installs.
"""

import ast
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.checking import (
    Claim,
    Finding,
    ask,
    assign_blame,
    intercepting_checks,
)
from k8sedu.host.endless_loops import EndlessLoopError, limit_cpu_time

PATIENCE_S = 20.0
"""The processor time for one check. A correct answer of `write_raft` needs over half a second, and
several times as much on a busy machine. `_Rounds` ends an endless `while` loop much sooner.
"""
MOST_ROUNDS = 100_000
"""How often the `while` loops of an answer may repeat in one check."""
SWAPS: dict[type, tuple[type, ...]] = {
    ast.Add: (ast.Sub,),
    ast.Sub: (ast.Add,),
    ast.Mult: (ast.Add, ast.Div),
    ast.Div: (ast.Mult, ast.FloorDiv),
    ast.FloorDiv: (ast.Mult, ast.Div),
    ast.Mod: (ast.FloorDiv,),
    ast.BitAnd: (ast.BitOr,),
    ast.BitOr: (ast.BitAnd,),
    ast.And: (ast.Or,),
    ast.Or: (ast.And,),
    ast.Lt: (ast.LtE, ast.Gt),
    ast.LtE: (ast.Lt, ast.Eq),
    ast.Gt: (ast.GtE, ast.Lt),
    ast.GtE: (ast.Gt, ast.Eq),
    ast.Eq: (ast.NotEq,),
    ast.NotEq: (ast.Eq,),
    ast.In: (ast.NotIn,),
    ast.NotIn: (ast.In,),
    ast.Is: (ast.IsNot,),
    ast.IsNot: (ast.Is,),
    ast.Break: (ast.Continue, ast.Pass),
    ast.Continue: (ast.Break, ast.Pass),
    ast.AugAssign: (ast.Pass,),
    ast.Assign: (ast.Pass,),
    ast.Delete: (ast.Pass,),
}
OTHER_NAMES = {"min": "max", "max": "min", "any": "all", "all": "any", "sorted": "list"}


class _Rounds:
    """Ends an endless loop. `limit_cpu_time` rings only once, and an exam then calls the next
    case.
    """

    left = MOST_ROUNDS

    def count(self) -> None:
        """Count one round."""
        self.left -= 1
        if self.left < 0:
            raise EndlessLoopError(MOST_ROUNDS)


def _count_rounds(answer: str) -> str:
    """Return the answer with a call of `_Rounds.count` in each `while` loop."""
    tree = ast.parse(answer)
    for node in ast.walk(tree):
        if isinstance(node, ast.While):
            node.body[:0] = ast.parse("_rounds.count()").body
    return ast.unparse(tree)


def failed_checks(assignment: Assignment, grade_id: str, answer: str, seed: int = 0) -> list[str]:
    """Return the label of each check with weight that an answer fails, hidden ones included."""
    return list(faults_of(assignment, grade_id, answer, seed))


def faults_of(assignment: Assignment, grade_id: str, answer: str, seed: int = 0) -> dict[str, str]:
    """Return the label and the fault of each of these checks."""
    names: dict[str, Any] = assignment.namespace(student="ada", seed=seed)
    for cell in assignment.notebook.cells:
        if cell.grade_id == grade_id:
            break
        if cell.is_answer:  # the answer may call an earlier one
            exec(cell.source, names)
    rounds = names["_rounds"] = _Rounds()
    with suppress(Exception, EndlessLoopError), limit_cpu_time(PATIENCE_S):
        exec(_count_rounds(answer), names)
    [question] = (one for one in assignment.questions if one.id == cell.question)
    findings: list[Finding] = []

    def run_check(claim: Claim) -> None:
        if not claim.weight:
            return
        rounds.left = MOST_ROUNDS
        finding = Finding(claim.label, "never ends")
        with suppress(EndlessLoopError), limit_cpu_time(PATIENCE_S):
            finding = ask(claim.label, claim.call, claim.judge)
        findings.append(finding)

    for test in question.tests:
        with intercepting_checks(run_check):
            exec(test.source, names)
    return {finding.label: finding.fault for finding in assign_blame(findings) if finding.fault}


def grade_mutants(assignment: Assignment, *grade_ids: str) -> dict[str, bool]:
    """Return whether each mutant of these reference solutions (by default, all) loses points."""
    loses = {}
    for cell in assignment.notebook.cells:
        if cell.is_answer and cell.grade_id in (grade_ids or assignment.answers):
            assert not failed_checks(assignment, cell.grade_id, cell.source)
            for change, answer in _mutants(cell.source):
                name = f"{cell.grade_id}: {change}"
                has_failed = bool(failed_checks(assignment, cell.grade_id, answer))
                loses[name] = has_failed and loses.get(name, True)
    return loses


def surviving_mutants(assignment: Assignment, *grade_ids: str) -> set[str]:
    """Return the mutants that earn full points, as `q1: THE CHANGED LINE`."""
    loses = grade_mutants(assignment, *grade_ids)
    assert loses, "the solutions have no functions"
    return {name for name in loses if not loses[name]}


def _mutants(source: str) -> Iterator[tuple[str, str]]:
    """Yield the changed line and the whole code of each mutant of a cell's functions."""
    tree = ast.parse(source)
    lines = ast.unparse(tree).split("\n")
    functions = [one for one in tree.body if isinstance(one, ast.FunctionDef | ast.ClassDef)]
    for parent in [node for function in functions for node in ast.walk(function)]:
        for field, value in ast.iter_fields(parent):
            for other in _other_values(value):
                setattr(parent, field, other)
                code = ast.unparse(tree)
                pairs = zip(lines, code.split("\n"), strict=False)
                old, new = next((old.strip(), new.strip()) for old, new in pairs if old != new)
                yield (f"without {old}" if new == "pass" else new), code
            setattr(parent, field, value)


def _other_values(node: Any) -> Iterator[Any]:
    """Yield replacements for a node, or for a list of nodes."""
    yield from (kind() for kind in SWAPS.get(type(node), ()))
    match node:
        case list():
            for at, item in enumerate(node):
                yield from ([*node[:at], other, *node[at + 1 :]] for other in _other_values(item))
        case ast.Constant(bool(value)):
            yield ast.Constant(not value)
        case ast.Constant(int(number) | float(number)):
            yield from (ast.Constant(number + 1), ast.Constant(number - 1))
        case ast.Name(name) if name in OTHER_NAMES:
            yield ast.Name(OTHER_NAMES[name])
        case ast.UnaryOp():
            yield node.operand
        case ast.BoolOp():
            yield from node.values
        case ast.IfExp():
            yield from (node.body, node.orelse)
        case ast.Expr(ast.Call()):
            yield ast.Pass()
