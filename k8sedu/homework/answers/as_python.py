r"""Convert a cell to plain Python. Jupyter also accepts magics, `!` commands, pasted prompts and
common indentation.

>>> runnable("%matplotlib inline\nfiles = !ls\nx = 1")
'pass  # %matplotlib inline\nfiles = []  # !ls\nx = 1'

A magic that binds a name or writes a file is converted to code that does the same. Shell commands
and other magics are skipped, and the rest of the cell runs. If the notebook loses points, it runs
again with the real IPython and a real shell.

Source: IPython's `inputtransformer2`, for prompts and indented cells, and its list of magics.
"""

import ast
import re
import textwrap
import warnings
from functools import lru_cache

from k8sedu.homework.answers.names import names_of
from k8sedu.homework.assignment.scopes import IMPORTS_CHECKS
from k8sedu.homework.assignment.split import tree_of
from k8sedu.homework.sandbox.inside import JUDGE
from k8sedu.loading.library import TEACHING_TOOLS
from k8sedu.text.shell_words import split_leniently

IN_PRELUDE = ("check", "earned", "judge")
"""The names that the sandbox defines before the notebook's first cell."""
IPYTHON_NAMES = re.compile(r"\b(?:get_ipython|IPython|In|Out|_\d+|_+|_i+\d*)\b")
"""Matches the names with which plain Python uses IPython."""
USES_ENVIRONMENT = re.compile(
    r"\b(?:subprocess|multiprocessing|ProcessPoolExecutor|getsource|__IPYTHON__)"
    r"|\b(?:system|popen|fork)\(|\b(?:dir|globals|locals|vars)\(\)"
)
"""Matches the words with which Python starts programs, or finds out where it runs."""
FENCED = re.compile(r"^\s*(?:```|~~~)[^\n]*\n(.*?)\n\s*(?:```|~~~)", re.MULTILINE | re.DOTALL)
"""Matches a code block in Markdown, and captures its code."""
PROMPT = re.compile(r"^(?:>>> ?|\.\.\. ?|In \[\d+\]: ?| {3,}\.\.\.: ?)", re.MULTILINE)
"""Matches a pasted prompt of Python or IPython, such as `In [3]: `."""
CELL_MAGIC = re.compile(r"\s*%%(\w+)[^\S\n]*([^\n]*)\n?")
"""Matches a first line such as `%%writefile a.py`, and captures the name and the options."""
LINE_MAGIC = re.compile(r"(?P<indent>\s*)(?P<target>[\w, ]+=\s*)?(?P<sign>[%!]+)(?P<text>.*)")
"""Matches `%time f()`, or `files = !ls`, whose target is `files = `."""
HELP = re.compile(r"\s*\?.*|.*\?\s*")
"""Matches `?len` and `len?`."""
OTHER_LANGUAGES = re.compile(
    "bash|cmd|html|javascript|js|latex|markdown|perl|ruby|script|sh|sql|svg|system|sx",
    re.IGNORECASE,
)
"""Cell magics for cells in other languages."""
# The Python that replaces `%pylab`, `%run a.py`, `%run a.ipynb`, `%%writefile` and `!mkdir`.
AS_PYLAB = (
    "from numpy import *; from matplotlib.pyplot import *;"
    " import numpy as np, matplotlib.pyplot as plt"
)
AS_RUN = "exec(compile(__import__('pathlib').Path({0!r}).read_bytes(), {0!r}, 'exec'))"
AS_RUN_NOTEBOOK = (
    "exec('\\n'.join(''.join(cell['source']) for cell in __import__('json').loads("
    "__import__('pathlib').Path({0!r}).read_bytes())['cells'] if cell['cell_type'] == 'code'))"
)
AS_WRITTEN = "with open({!r}, {!r}, encoding='utf-8') as _file:\n    _file.write({!r})"
AS_FOLDER = "__import__('os').makedirs({!r}, exist_ok=True)"
NOT_RUN = "pass  # !"
"""Prefix of a line that replaces code which does not run here, such as a shell command."""


@lru_cache(maxsize=512)  # most cells in a notebook are the same for the whole class
def runnable(source: str) -> str:
    r"""Return a cell as plain Python.

    >>> runnable(">>> def f():\n...     return 1")
    'def f():\n    return 1'
    >>> print(runnable("%%writefile rules.py\nsize = 3"))
    with open('rules.py', 'w', encoding='utf-8') as _file:
        _file.write('size = 3')
    """
    source = remove_check_imports(source)
    if tree_of(source) is not None:
        return source
    if match := CELL_MAGIC.match(source):
        name = match[1]
        options = match[2]
        body = source[match.end() :]
        if name in ("writefile", "file") and (arguments := split_leniently(options)):
            return AS_WRITTEN.format(arguments[-1], "a" if "-a" in arguments else "w", body)
        if OTHER_LANGUAGES.fullmatch(name):
            return f"{NOT_RUN}%%{name}"
        return f"pass  # %%{name}\n{runnable(body)}"
    plain = textwrap.dedent(PROMPT.sub("", source) if PROMPT.match(source) else source)
    return _convert_magics(plain)


@lru_cache(maxsize=512)
def needs_ipython(source: str) -> bool:
    """Return True if a cell may do more in IPython, where it can also start programs, than its
    `runnable` form does.

    >>> needs_ipython("%cd data"), needs_ipython("x = Out[3]"), needs_ipython("for _ in x: pass")
    (True, True, False)
    """
    names = names_of(source)
    unbound_names = names.needs - names.gives
    return (
        tree_of(source) is None
        or any(map(IPYTHON_NAMES.fullmatch, unbound_names))
        or "display_id" in source
        or USES_ENVIRONMENT.search(source) is not None
    )


def bind_last_value(source: str) -> str:
    r"""Change a cell so that it binds the value of its last line to `_`, as Jupyter does.

    >>> bind_last_value("x = 3\nx + 1")
    'x = 3\n_ = x + 1'
    """
    tree = tree_of(source)
    last = tree.body[-1] if tree and tree.body else None
    if not isinstance(last, ast.Expr):
        return source
    lines = source.split("\n")
    line = lines[last.lineno - 1].encode()  # `col_offset` counts bytes
    lines[last.lineno - 1] = (line[: last.col_offset] + b"_ = " + line[last.col_offset :]).decode()
    return "\n".join(lines)


def written_module(source: str) -> str:
    r"""Return the code that a cell writes to a module file, or an empty string if the cell does not
    write a module.

    >>> written_module("%%writefile rules.py\nsize = 3")
    'size = 3'
    """
    match = CELL_MAGIC.match(source)
    is_module = match and match[1] in ("writefile", "file") and match[2].strip().endswith(".py")
    return source[match.end() :] if match and is_module else ""


def remove_check_imports(source: str) -> str:
    r"""Return a cell without the import of `check` and similar names, which the prelude of the
    sandbox defines. Other names of the grader become functions without results.

    >>> remove_check_imports("from k8sedu.homework import check, earned\nlimit = 3")
    'pass\nlimit = 3'
    >>> remove_check_imports("from k8sedu.homework import check, close_to as near")
    'near = _judge.near'
    >>> remove_check_imports("from k8sedu import homework as hw, raft")
    'hw = _judge.hw; from k8sedu import raft'
    """
    return IMPORTS_CHECKS.sub(_replace_import, source)


def _replace_import(match: re.Match[str]) -> str:
    imported = re.sub(r"#.*", "", match[0].partition(" import ")[2])
    lines = []
    # Each clause is `name` or `name as alias`.
    for clause in re.finditer(r"(\w+)(?:\s+as\s+(\w+))?(?=\s*(?:[,)]|$))", imported):
        original_name, alias = clause.groups()
        name = alias or original_name
        # The group "root" means `from k8sedu import …`, which may also name modules that must stay.
        if match["root"] and original_name not in TEACHING_TOOLS:
            lines.append(f"from k8sedu import {clause[0]}")
        elif name not in IN_PRELUDE:
            lines.append(f"{name} = {JUDGE}.{name}")
    indent = match[1]
    return indent + ("; ".join(lines) or "pass")


def extract_fenced_code(text: str) -> str:
    r"""Return the code between code fences, or the whole text if there are no fences.

    >>> extract_fenced_code("My answer:\n```python\nx = 1\n```")
    'x = 1'
    """
    return "\n".join(FENCED.findall(text)) or text


def _convert_magics(source: str) -> str:
    """Convert the lines that are not Python, one at a time, because a line inside a string may look
    like a magic.
    """
    lines = source.split("\n")
    for _ in lines:
        index = _find_invalid_line("\n".join(lines))
        if index is None:
            return "\n".join(lines)
        converted = _convert_line(lines, index)
        if converted is None:
            break
        lines = converted
    # The cell has a real syntax error, so convert every line that looks like a magic.
    for index in range(len(lines)):
        lines = _convert_line(lines, index) or lines
    return "\n".join(lines)


def _find_invalid_line(source: str) -> int | None:
    """Return the index of the first line that Python does not accept; None if the source is valid,
    and -1 if it fails without a line number.
    """
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        try:
            ast.parse(source)
        except SyntaxError as error:
            return (error.lineno or 1) - 1
        except ValueError, RecursionError, MemoryError:
            return -1
    return None


def _convert_line(lines: list[str], index: int) -> list[str] | None:
    """Convert the magic, shell command or request for help in one line of a cell to Python, and
    return all lines. Return None if the line contains no such command.
    """
    line = lines[index] if 0 <= index < len(lines) else ""
    match = LINE_MAGIC.fullmatch(line)
    if not match and not HELP.fullmatch(line):
        return None
    end = index + 1
    while match and lines[end - 1].endswith("\\") and end < len(lines):
        end += 1  # a command may continue on the next line
    if match:
        text = match["text"] if end == index + 1 else match["text"].rstrip("\\ ")
        python = match["indent"] + _convert_command(match["sign"], text, match["target"] or "")
    else:
        indent = line[: len(line) - len(line.lstrip())]
        python = f"{indent}pass  # {line.strip()}"
    # Empty lines replace the continuation lines, so that line numbers stay the same.
    padding = [""] * (end - index - 1)
    return [*lines[:index], python, *padding, *lines[end:]]


def _convert_command(prefix: str, text: str, target: str) -> str:
    """Return a magic or a shell command as Python."""
    name, _, argument_text = text.strip().partition(" ")
    arguments = split_leniently(argument_text)
    if prefix[0] == "!":
        if name == "mkdir" and arguments:
            return AS_FOLDER.format(arguments[-1])
        return f"{target}[]  # !{text}" if target else f"{NOT_RUN}{text.strip()}"
    if name == "time" and argument_text:
        return f"{target}{argument_text.strip()}"
    if name == "pylab":
        return AS_PYLAB
    if name == "run" and (files := [word for word in arguments if not word.startswith("-")]):
        template = AS_RUN_NOTEBOOK if files[0].endswith(".ipynb") else AS_RUN
        return template.format(files[0] if "." in files[0] else f"{files[0]}.py")
    return f"{target}None  # {prefix}{text}" if target else f"pass  # {prefix}{text.strip()}"
