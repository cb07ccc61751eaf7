"""Find the files that a notebook's code reads, without running it.

Code reads the modules that it imports, and the files whose paths are among its strings. A path may
be joined from several strings, as in `Path("data") / "rain.csv"`. In a module, only the functions
and constants that the notebook uses count.

>>> files = {"data/rain.csv": bytes, "data/key.csv": bytes}
>>> code = read_code(['open(Path("data") / "rain.csv")  # not key.csv'], files)
>>> [name for name in files if code.reads(name)]
['data/rain.csv']
"""

import ast
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import PurePosixPath
from unicodedata import normalize

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.notebook import NotebookError
from k8sedu.homework.assignment.statements import MAGIC, NOT_PYTHON, parse_without_magics

type Files = Mapping[str, Callable[[], bytes]]
"""A file's path from the notebook → a function that returns its content."""

COMPUTED = "\0"
"""Stands for the part of a string that the code computes."""
PLACEHOLDER = re.compile(r"\{[^{}]*\}|%\d*[sd]")
PATH_PATTERN = re.compile(r"[\w.-]+/\S*|\S*\.[A-Za-z]\w{0,7}")
"""Matches a pattern that has a folder or a suffix. Any other would match every file."""
LISTS_FOLDER = frozenset({"listdir", "scandir", "iterdir", "walk", "rglob", "glob", "copytree"})


@dataclass
class Code:
    """What some cells, and the modules that they import, say about files."""

    module_text: str = ""
    """The source of the modules, with comments and unused functions."""
    words: set[str] = field(default_factory=set)
    """The variables, functions and attributes that they use."""
    paths: set[str] = field(default_factory=set)
    """Their strings, and the paths that their imports would load."""
    globs: set[str] = field(default_factory=set)
    templates: set[str] = field(default_factory=set)
    """Their computed paths, each with `*` for the unknown part."""

    def reads(self, name: str) -> bool:
        """Return True if the code spells out a file's path."""
        return _can_join(name, self.paths, ())

    def matches_glob(self, name: str) -> bool:
        """Return True if the code reads a file with a pattern such as `data/*.csv`."""
        return _can_join(name, self.paths, self.globs)

    def may_read(self, name: str) -> bool:
        """Return True if a file fits a computed path, or is in a folder that the code lists."""
        is_listed = not LISTS_FOLDER.isdisjoint(self.words) and self.names_folder_of(name)
        return is_listed or _can_join(name, self.paths, self.globs | self.templates)

    def names_folder_of(self, name: str) -> bool:
        """Return True if the code spells out a folder or a package that contains a file."""
        return any(map(self.reads, list_folders(name)))

    def add_string(self, text: str) -> None:
        """Record a string, which may be a path."""
        path = normalize("NFC", text).replace("\\", "/").removeprefix("./").strip("/")
        template = PLACEHOLDER.sub(COMPUTED, path)
        self.paths.add(path)
        if COMPUTED in template:
            # The folder may be a variable, as in f"{folder}/rain.csv".
            rest = template.removeprefix(f"{COMPUTED}/")
            if COMPUTED not in rest:
                self.paths.add(rest)
            elif PATH_PATTERN.fullmatch(rest):
                self.templates.add(re.sub(f"{COMPUTED}+", "*", rest))
        elif "*" in path and PATH_PATTERN.fullmatch(path):
            self.globs.add(path)

    def add_module(self, dotted_name: str) -> None:
        """Record the files that an import may load."""
        path = dotted_name.replace(".", "/")
        for module in (path, *list_folders(path)):
            self.paths |= {module, f"{module}.py", f"{module}/__init__.py"}


def list_folders(name: str) -> list[str]:
    """Return the folders that contain a file, the innermost first."""
    return [str(folder) for folder in PurePosixPath(name).parents[:-1]]


def _can_join(name: str, paths: Collection[str], patterns: Collection[str]) -> bool:
    """Return True if a path consists of these paths, and of matches of these patterns."""

    def is_given(path: str) -> bool:
        return path in paths or any(map(PurePosixPath(path).full_match, patterns))

    return is_given(name) or any(
        is_given(folder) and _can_join(name.removeprefix(f"{folder}/"), paths, patterns)
        for folder in list_folders(name)
    )


def read_code(sources: Iterable[str], files: Files) -> Code:
    """Return what these cells say about files."""
    code = Code()
    for source in sources:
        for statement in _parse_source(source, code):
            _add_statement(statement, code)
    modules = {name for name in files if name.endswith((".py", ".ipynb"))}
    unused: list[ast.stmt] = []
    while True:
        imported = sorted(filter(code.reads, modules))
        for name in imported:
            modules.remove(name)
            for source in _read_module(name, files[name]()):
                code.module_text += f"\n{source}"
                unused += _parse_source(source, code)
        used = [statement for statement in unused if _is_used(statement, code.words)]
        if not (imported or used):
            return code
        for statement in used:
            unused.remove(statement)
            _add_statement(statement, code)


def _read_module(name: str, content: bytes) -> list[str]:
    if name.endswith(".py"):
        return [content.decode("utf-8-sig", errors="replace")]
    with suppress(NotebookError):
        return [cell.source for cell in nb.parse(content).cells if cell.kind == "code"]
    return []


def _parse_source(source: str, code: Code) -> list[ast.stmt]:
    """Return the statements of a cell or a module, and record the words of its shell commands."""
    commands = (match[2] for line in source.split("\n") if (match := MAGIC.match(line)))
    command_text = source if NOT_PYTHON.match(source) else " ".join(filter(None, commands))
    for word in re.findall(r"""[^\s"'=<>|;]+""", command_text):
        code.add_string(word)
    for module in re.findall(r"%(?:run|load|aimport) +(?:-\w+ +)*(\S+)", command_text):
        code.add_module(module)
    try:
        return parse_without_magics(source).body
    except SyntaxError, ValueError:
        return []


def _is_used(statement: ast.stmt, words: Collection[str]) -> bool:
    """Return False for a function, a class or a constant that no code uses."""
    match statement:
        case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.ClassDef(name):
            return name in words
        case ast.Assign([ast.Name(name)], value) | ast.AnnAssign(ast.Name(name), _, value):
            # A call may read its file as soon as the module is imported.
            calls = re.findall(r"(\w+)\(", ast.unparse(value) if value else "")
            return name in words or not {"Path", "join", "dirname"}.issuperset(calls)
        case ast.If(test):
            return ast.unparse(test) != "__name__ == '__main__'"
    return True


def _add_statement(statement: ast.stmt, code: Code) -> None:
    for node in ast.walk(statement):
        match node:
            case ast.Constant(str(text)):
                code.add_string(text)
            case ast.JoinedStr() | ast.BinOp(op=ast.Add()):
                code.add_string("".join(_list_pieces(node)))
            case ast.Name(word, ast.Load()) | ast.Attribute(_, word):
                code.words.add(word)
            case ast.Import(aliases):
                for alias in aliases:
                    code.add_module(alias.name)
            case ast.ImportFrom(module, aliases):
                for alias in aliases:
                    code.add_module(f"{module}.{alias.name}" if module else alias.name)
                    if alias.asname:
                        code.words.add(alias.name)


def _list_pieces(node: ast.expr) -> Iterator[str]:
    """Yield the pieces of an f-string or a sum."""
    match node:
        case ast.Constant(str(text)):
            yield text
        case ast.JoinedStr(values):
            for value in values:
                yield from _list_pieces(value)
        case ast.BinOp(left, ast.Add(), right):
            yield from _list_pieces(left)
            yield from _list_pieces(right)
        case _:
            yield COMPUTED
