"""Compile modules inside Pyodide while a site is built: open each laboratory, and save the
bytecode of the modules that it has loaded.

Left out: modules that only some actions load. They remain source code, which is half as large.
"""

import ast
import json
import marshal
import sys
import zipfile
from collections.abc import Iterable, Iterator
from importlib import import_module
from importlib.machinery import SourceFileLoader
from importlib.util import MAGIC_NUMBER
from pathlib import Path
from types import CodeType
from typing import Any

PACKAGE_FOLDER = Path(__file__).parents[2]
UNSEEN_PACKAGES = ("mistune", "traitlets")
"""A reader's code never calls these, so they need no docstrings."""


def write(path: str) -> None:
    """Write an archive with the bytecode of all modules that laboratories load."""
    # Importing caches the bytecode, so each module is compiled only once, in its final form.
    SourceFileLoader.source_to_code = _compile_file  # type: ignore[method-assign, assignment] # only this Pyodide
    from k8sedu.stage.browser.encoding import encode
    from k8sedu.web.live.laboratories import LABORATORIES, open_from_recipe

    for laboratory in LABORATORIES:
        encode(open_from_recipe(json.dumps([laboratory, [], {}, "en", []])).film)
    import_module("k8sedu.web.live.tasks")
    with zipfile.ZipFile(path, "w") as archive:
        for name, data in sorted(_compile_loaded_modules()):
            archive.writestr(name, data)


def compile_without_hints(source: bytes, path: str) -> CodeType:
    r"""Compile a module without the type hints of its functions. Since Python 3.14, each function
    has a second code object for its hints, which a page never reads. The hints of classes stay,
    because they declare fields.

    >>> names = {}
    >>> source = b"class Node:\n    term: int\n    def vote(self, term: int) -> bool: ..."
    >>> exec(compile_without_hints(source, "node.py"), names)
    >>> names["Node"].__annotations__, names["Node"].vote.__annotations__
    ({'term': <class 'int'>}, {})
    """
    tree = ast.parse(source, path)
    if ast.get_docstring(tree):
        del tree.body[0]  # it describes the module to those who read its source
    for function in _find_functions(tree.body):
        function.returns = None
        for parameter in ast.iter_child_nodes(function.args):
            if isinstance(parameter, ast.arg):
                parameter.annotation = None
    code: CodeType = compile(tree, path, "exec", dont_inherit=True)
    return code


def _find_functions(statements: Iterable[ast.stmt]) -> Iterator[ast.FunctionDef]:
    for statement in statements:
        if isinstance(statement, ast.FunctionDef):
            yield statement
        if isinstance(statement, ast.FunctionDef | ast.ClassDef):
            yield from _find_functions(statement.body)


def _compile_file(_loader: object, source: bytes, path: str, *_: Any, **__: Any) -> CodeType:
    if Path(path).is_relative_to(PACKAGE_FOLDER):
        return compile_without_hints(source, path)
    code: CodeType = compile(source, path, "exec", dont_inherit=True)
    return code


def _compile_loaded_modules() -> Iterator[tuple[str, bytes]]:
    """Yield the file and the bytecode of each module that was loaded from source."""
    specs = (getattr(module, "__spec__", None) for module in sys.modules.values())
    for spec in {spec.name: spec for spec in specs if spec}.values():
        package = spec.name.partition(".")[0]
        if package == "k8sedu" and spec.submodule_search_locations:
            continue  # a package reads its public names from its source (`loading/lazy.py`)
        if spec.origin is not None and spec.origin.endswith(".py"):
            if package in sys.stdlib_module_names or package in UNSEEN_PACKAGES:
                # It works without docstrings and assertions, as under `python -OO`.
                source = spec.loader.get_source(spec.name)
                code = compile(source, spec.origin, "exec", dont_inherit=True, optimize=2)
            else:
                code = spec.loader.get_code(spec.name)
            file = spec.name.replace(".", "/")
            if spec.submodule_search_locations is not None:
                file += "/__init__"
            # The 12 bytes are the header's flags, and the time and size of the source.
            yield f"{file}.pyc", MAGIC_NUMBER + bytes(12) + marshal.dumps(code)
