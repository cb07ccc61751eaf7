"""Run the rest of a cell after a statement has failed only because this machine lacks something,
such as a package or a file.
"""

import ast
import types
from typing import Any

from k8sedu.homework.sandbox.inside import jupyter

_len = len  # bound now, because a student's code may replace it


def run_skipping_failures(
    code: types.CodeType, source: str, names: dict[str, Any], skippable: tuple[type[Exception], ...]
) -> None:
    """Run a cell's code. The errors in `skippable` mean that it lacks something that the student's
    machine had, so only the statements that need it are skipped. The first such error is raised
    at the end.
    """
    first_error: Exception | None = None
    unbound: set[str] = set()
    while True:
        try:
            jupyter.run(code, names)
            break
        except skippable as error:
            remaining_code = _compile_remainder(code.co_filename, source, error, unbound)
            if remaining_code is None:
                raise
            first_error = first_error or error
            code = remaining_code
    if first_error:
        raise first_error


def _compile_remainder(
    file: str, source: str, error: Exception, unbound: set[str]
) -> types.CodeType | None:
    """Return the code after the statement that failed, and add the names that this statement should
    have bound to `unbound`. Return None if it failed because of an undefined name that is not in
    `unbound`.
    """
    body = ast.parse(source).body
    index = _find_failed_statement(body, file, error)
    statement = body[index]
    remaining = body[index + 1 :]
    if isinstance(statement, ast.Import | ast.ImportFrom):
        # If `import a, b` fails for `a`, `b` is still imported. A `from` import fails as a whole.
        prefix = f"{getattr(error, 'name', '')}."
        culprits = (alias for alias in statement.names if f"{alias.name}.".startswith(prefix))
        failed_alias = next(culprits, statement.names[0])
        other_aliases = [alias for alias in statement.names if alias is not failed_alias]
        unbound.add((failed_alias.asname or failed_alias.name).partition(".")[0])
        if isinstance(statement, ast.Import) and other_aliases:
            remaining.insert(0, ast.copy_location(ast.Import(other_aliases), statement))
        else:
            unbound.update(alias.asname or alias.name for alias in other_aliases)
    elif isinstance(error, NameError) and error.name not in unbound:
        return None
    unbound.update(
        node.id
        for node in ast.walk(statement)
        if isinstance(getattr(node, "ctx", None), ast.Store) and hasattr(node, "id")
    )
    return jupyter.compiled(ast.Module(remaining, []), file)


def _find_failed_statement(body: list[ast.stmt], file: str, error: Exception) -> int:
    """Return the index of the statement that raised the error. A line may have several."""
    trace = error.__traceback__
    while trace and trace.tb_frame.f_code.co_filename != file:
        trace = trace.tb_next
    if trace is None:
        return _len(body) - 1
    positions = list(trace.tb_frame.f_code.co_positions())
    line, _, column, _ = positions[trace.tb_lasti // 2]  # an instruction has two bytes
    error_position = (line or 0, column or 0)
    # Its index is the number of statements that end before the error.
    ends = ((statement.end_lineno or 0, statement.end_col_offset or 0) for statement in body[:-1])
    return sum(1 for end in ends if end <= error_position)
