"""Find out whether a check calls a function that the student writes, or only reads a value.

Only such a function could return a constant. `stack.size()` calls one if the answer defines the
class, but `ring.degree(0)` reads a graph through a method of a library. The instructor's solution
shows which of the two is the case.
"""

import ast
from collections.abc import Iterator, Sequence

from k8sedu.homework.answers.as_python import written_module
from k8sedu.homework.assignment.assignment import Assignment
from k8sedu.homework.assignment.checking import Answer, IndirectCall
from k8sedu.homework.assignment.notebook import visible
from k8sedu.homework.assignment.split import tree_of, used_names
from k8sedu.homework.assignment.statements import Statement, statements


class StudentFunctions:
    """The functions and methods in the answer cells of one assignment."""

    def __init__(self, assignment: Assignment) -> None:
        self._all_code: list[Statement] = []
        self._answer_code: list[Statement] = []
        self._module_code: list[Statement] = []
        """The statements of the modules that an answer writes with `%%writefile`."""
        self.given_functions: set[str] = set()
        """The functions in answer cells that students get complete."""
        for cell in assignment.notebook.cells:
            code = statements(cell.source) if cell.kind == "code" else []
            self._all_code += code
            if cell.is_answer:
                self._answer_code += code
                self._module_code += statements(written_module(cell.source))
                self.given_functions |= {
                    line.node.name
                    for line in code
                    if isinstance(line.node, ast.FunctionDef)
                    and str(ast.get_source_segment(cell.source, line.node)) in visible(cell)
                }

    def are_called_by(self, call: Answer) -> bool:
        """Return True if a check's call runs one of these functions, and may ask it several
        questions. A function without arguments only wraps a value.
        """
        if not call.arguments or not isinstance(call, IndirectCall):
            return bool(call.arguments)
        if self._is_own_instance(call.name):  # even an inherited method may call the student's
            return True
        methods = self._list_methods(call.name)
        for link in _list_chained_calls(call.text):
            if isinstance(link.func, ast.Attribute):
                if link.func.attr in methods:
                    return True
            elif (link.args or link.keywords) and not self._inspects_answer(link):
                return True
        return False

    def _is_own_instance(self, name: str) -> bool:
        """Return True if a variable is assigned an object of a class that the student writes."""
        classes = {
            code.node.name for code in self._answer_code if isinstance(code.node, ast.ClassDef)
        }
        for code in self._all_code:
            match code.node:
                case ast.Assign(value=ast.Call(func=ast.Name(id=maker))) if maker in classes:
                    if name in code.binds:
                        return True
        return False

    def _inspects_answer(self, call: ast.Call) -> bool:
        """Return True if a library's function gets an answer, as in `diameter(ring)`."""
        function = ast.unparse(call.func)
        imported = {name for code in self._all_code if code.is_import for name in code.binds}
        if function not in imported or function in _list_function_names(self._module_code):
            return False
        values = {name for code in self._answer_code if not code.is_import for name in code.binds}
        return not values.isdisjoint(used_names(ast.unparse(call)))

    def _list_methods(self, name: str) -> set[str]:
        """Return the names of the student's functions in the code that a variable depends on."""
        needed_names = {name}
        while True:
            used_code = [
                code for code in self._all_code if (code.binds | code.changes) & needed_names
            ]
            also_needed = {other for code in used_code for other in code.reads}
            if also_needed <= needed_names:
                break
            needed_names |= also_needed
        own_code = [code for code in used_code if code in self._answer_code]
        return _list_function_names([*own_code, *self._module_code])


def _list_chained_calls(text: str) -> Iterator[ast.Call]:
    """Yield the calls in a chain such as `f(1).g(2)[0]`, but none in their arguments."""
    match tree_of(text):
        case ast.Module(body=[ast.Expr(value=node)]):
            while isinstance(node, ast.Call | ast.Attribute | ast.Subscript | ast.Await):
                if isinstance(node, ast.Call):
                    yield node
                node = node.func if isinstance(node, ast.Call) else node.value


def _list_function_names(code: Sequence[Statement]) -> set[str]:
    """Return the names of the functions, classes and methods that this code defines, and of the
    attributes in which it stores a function.
    """
    nodes = [node for statement in code for node in ast.walk(statement.node)]
    definitions = ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef
    names = {node.name for node in nodes if isinstance(node, definitions)}
    for node in nodes:
        match node:
            case (
                ast.keyword(arg=str(name), value=value)
                | ast.Assign(targets=[ast.Attribute(attr=name) | ast.Name(id=name)], value=value)
            ) if isinstance(value, ast.Lambda) or getattr(value, "id", "") in names:
                names.add(name)
    return names
