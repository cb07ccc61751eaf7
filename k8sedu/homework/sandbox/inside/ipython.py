"""Run cells with the real IPython, for notebooks that need its magics, its history or a shell.

Starting IPython takes longer than most homework, so a job has to ask for it. Shell commands run
only if the job may start programs; otherwise they are skipped, except for `mkdir`.

Source: IPython's `interactiveshell`.
"""

import ast
import os
import sys
import types
from importlib import import_module
from typing import Any

from k8sedu.homework.sandbox.inside import jupyter

MODULE = "IPython.core.interactiveshell"


class Shell:
    """IPython, with the names of a notebook's module."""

    def __init__(self, module: types.ModuleType, *, starts_programs: bool = False) -> None:
        config = import_module("traitlets.config").Config({"HistoryManager": {"enabled": False}})
        folder = os.path.abspath(".ipython")  # noqa: PTH100  # IPython takes a string
        shell: Any = import_module(MODULE).InteractiveShell.instance(
            config=config, user_module=module, ipython_dir=folder
        )
        if starts_programs:
            shell.system = self._run_shell_command
        else:
            shell.system = _simulate_command
            shell.getoutput = _refuse_command
        shell.enable_gui = _do_nothing
        for magic in ("matplotlib", "pip", "conda"):
            shell.register_magic_function(_do_nothing, magic_name=magic)
        self._shell = shell

    def compiled(self, typed: str, name: str, count: int) -> tuple[str, types.CodeType]:
        """Return a cell as plain Python, and its code, which stores the last value in `Out[count]`.
        A cell without a count is not part of the history.
        """
        source = self._shell.transform_cell(typed)
        tree = ast.parse(source, name)
        lines = source.splitlines(keepends=True)
        import_module("linecache").cache[name] = (len(source), None, lines, name)  # for `inspect`
        if count:
            self._shell.history_manager.store_inputs(count, source, typed)
            self._shell.execution_count = count
            # Correct any offset between that count and the number that the display hook uses.
            self._shell.execution_count += count - self._shell.displayhook.prompt_count
            if tree.body and isinstance(last := tree.body[-1], ast.Expr):
                hook = ast.parse("get_ipython().displayhook", mode="eval").body
                last.value = ast.copy_location(ast.Call(hook, [last.value], []), last)
        return source, jupyter.compiled(tree, name)

    def _run_shell_command(self, line: str) -> None:
        """Run a shell command and print its output. IPython's own function needs a terminal."""
        subprocess = import_module("subprocess")
        result = subprocess.run(
            self._shell.var_expand(line, depth=1),
            shell=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )
        sys.stdout.write(result.stdout.decode(errors="replace"))
        self._shell.user_ns["_exit_code"] = result.returncode


def _simulate_command(line: str) -> None:
    """Skip a shell command, unless it is `mkdir`."""
    words = line.split()
    if words[:1] == ["mkdir"]:
        os.makedirs(words[-1], exist_ok=True)  # noqa: PTH103  # as in `jupyter`


def _refuse_command(line: str, **_: Any) -> None:
    raise PermissionError(f"the command {line!r} does not run here")


def _do_nothing(*_: Any) -> None:
    pass
