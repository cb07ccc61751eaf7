r"""Create an instructor's notebook from a Markdown text.

In Jupyter, each cell of an assignment needs metadata: its name, its points, and who may change it.
In a Markdown text, the first line of a code block contains this information:

    ```python q1
    def double(number):
        ### BEGIN SOLUTION
        return 2 * number
        ### END SOLUTION
    ```

    ```python q1-tests 4 points
    check("double three", lambda: double(3), 6)
    ```

Names that end in `-tests` are checks. Any other cell with points is marked by a person; a cell
without points is an answer that the checks judge. `setup` generates the parameters, and `locked`
after a name means that students cannot change the cell; `folded` also hides its code until they
click it, and `external` moves it to a file. A block called `picture` is drawn for each student. A
block with points and `lab=QUESTION` becomes an answer, its lab and its checks. A code block without
a name is part of the text. If the text does not import `check`, the notebook does. The text blocks
`files` and `hidden_files` declare files, one on each line (see `released_files`).

>>> data = notebook("# One\n```text q1-why 2 points\nBecause\n```")
>>> [cell["source"] for cell in data["cells"]]
[['# One'], ['### BEGIN SOLUTION\n', 'Because\n', '### END SOLUTION']]
"""

import ast
import hashlib
import json
import re
from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.homework.assignment.assignment import REFERENCE, AssignmentError, seed_line
from k8sedu.homework.assignment.markers import is_near
from k8sedu.homework.assignment.notebook import PICTURE_IMPORT, SCHEMA_VERSION, SOLUTION
from k8sedu.homework.assignment.released_files import LISTS
from k8sedu.homework.assignment.statements import name_of
from k8sedu.homework.assignment.values import write_assignment

BLOCK = re.compile(r"^```(\w+) +(\S[^\n]*)\n(.*?)^```[^\S\n]*$", re.MULTILINE | re.DOTALL)
"""Matches a named code block, and captures its language, the rest of that line, and its code."""
HEAD = re.compile(
    r"([A-Za-z0-9][\w-]*)(?:,? +(\d+(?:\.\d+)?)(?: points?)?| +(locked|folded|external))?"
)
"""Matches `q1`, `q1-tests 4 points` or `data locked`: the name, the points, and the last word."""
LIMIT = re.compile(r" +(\w+)=(\d+)")
"""Matches a limit after `setup`, written as `name=10`."""
LAB = re.compile(r" +lab=(\w+(?:\(\))?)\s*$")
"""Captures the `LabQuestion` after a block's points: its variable, or a call that returns it."""
OPEN = re.compile(r"^```\w+ +\S.*", re.MULTILINE)
"""Matches the first line of a named block. Outside a `BLOCK`, it lacks its closing fence."""
MISWRITTEN = re.compile(
    r"^[ \t]*(?:`{3,}|~{3,})[ \t]*(?:\{?(?:python|text|markdown)\}?,?[ \t]+\w|q\d|.*\d points?$).*",
    re.MULTILINE | re.IGNORECASE,
)
"""Matches other attempts at a named code block. As part of the text, it would be handed out."""
IMPORT = "from k8sedu.homework import any_order, check, close_to, earned, one_of"
"""This line must not change, so that a text gives the same edition as before an upgrade."""
KINDS = {"python": "code", "text": "markdown", "markdown": "markdown"}
CHECKS = "-tests"
FOLDED = {"jupyter": {"source_hidden": True}}
AUTOMATIC = frozenset(
    {"kernelspec", "language_info", "widgets", "execution", "collapsed", "scrolled", "trusted"}
    | {"ExecuteTime", "vscode", "colab", "id", "outputId", "executionInfo"}
)
"""Metadata that editors write when they only run and save a notebook."""
DEFAULTS: dict[str, Any] = {"editable": True, "slideshow": {"slide_type": ""}, "tags": []}
"""JupyterLab adds these to each cell that is shown in its property inspector."""


def notebook(text: str) -> dict[str, Any]:
    """Return the data of the notebook that a text describes.

    Raises:
        AssignmentError: the first line of a code block is not valid, or there are no questions.
    """
    cells = list(_parse_cells(text))
    if not any(cell["metadata"].get("nbgrader", {}).get("grade") for cell in cells):
        raise AssignmentError(
            "no questions found: a code block needs a name and points, for example ```python"
            " q1-tests 4 points or ```text q1-why 2 points"
        )
    names = [cell["id"] for cell in cells]
    has_checks = any(name.endswith(CHECKS) for name in names)
    if has_checks and not re.search(r"^from k8sedu\S* import .*\bcheck\b", text, re.MULTILINE):
        first = next(index for index, cell in enumerate(cells) if cell["cell_type"] == "code")
        cells.insert(first, _parse_named_block("python", "checks locked", IMPORT, line=0))
        names.insert(first, "checks")
    if "setup" in names:
        prose = BLOCK.sub("", text)  # code may have its labels in both languages
        language = "zh" if re.search("[\u4e00-\u9fff]", prose) else "en"
        line = seed_line(student=REFERENCE[0], seed=REFERENCE[1], language=language)
        seed = _build_cell("code", "seed", line) | {"metadata": {"k8sedu": {"homework": "seed"}}}
        cells.insert(names.index("setup"), seed)
    metadata = {
        "k8sedu": {"homework": _read_file_lists(text)},
        "kernelspec": {"display_name": "Python 3", "language": "python", "name": "python3"},
        "language_info": {"name": "python"},
    }
    return add_seal({"cells": cells, "metadata": metadata, "nbformat": 4, "nbformat_minor": 5})


def _read_file_lists(text: str) -> dict[str, list[str]]:
    lists: dict[str, list[str]] = {}
    for language, head, source in BLOCK.findall(text):
        if _is_file_list(language, head):
            names = filter(None, map(str.strip, source.splitlines()))
            lists.setdefault(head.strip(), []).extend(names)
    return lists


def _is_file_list(language: str, head: str) -> bool:
    return language == "text" and head.strip() in LISTS


def add_seal(data: dict[str, Any]) -> dict[str, Any]:
    """Add the hashes to a new notebook that later show whether it was edited."""
    seal = {
        "text": digest(data["cells"]),
        "settings": _hash_text(json.dumps(_serialize_settings(data))),
    }
    data["metadata"]["k8sedu"]["homework"] |= seal
    return data


def digest(cells: list[Any]) -> str:
    """Return a short hash of the cells' text, which shows whether a notebook was edited."""
    return _hash_text("\0".join("".join(cell["source"]) for cell in cells))


def _hash_text(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:12]


def _serialize_settings(data: Mapping[str, Any]) -> list[str]:
    """Return the metadata that a person may have set: the notebook's, and then each cell's."""
    section = data["metadata"]["k8sedu"]
    homework = {
        key: value for key, value in section["homework"].items() if key not in ("text", "settings")
    }
    notebook_metadata = {**data["metadata"], "k8sedu": {**section, "homework": homework}}
    texts = []
    for metadata in (notebook_metadata, *(cell["metadata"] for cell in data["cells"])):
        non_default = {
            key: value for key, value in metadata.items() if DEFAULTS.get(key, ...) != value
        }
        text = json.dumps(
            {key: non_default[key] for key in non_default.keys() - AUTOMATIC}, sort_keys=True
        )
        texts.append(re.sub(r"(?<=\d)\.0\b", "", text))  # a browser saves 4.0 points as 4
    return texts


def is_edited(data: Mapping[str, Any]) -> bool:
    """Return True if the notebook's text or metadata was edited after it was created."""
    homework = data.get("metadata", {}).get("k8sedu", {}).get("homework", {})
    if homework.get("text") != digest(data["cells"]):
        return True
    if "settings" in homework:
        return bool(homework["settings"] != _hash_text(json.dumps(_serialize_settings(data))))
    # Up to 0.5.0, only the text had a hash. These settings could only be made by hand.
    manual_settings = r'"(?:picture|limits|assert|question|tags|jupyter|hidden_files|files)": '
    return "imported" not in homework and bool(
        re.search(manual_settings, "".join(_serialize_settings(data)))
    )


def _parse_cells(text: str) -> Iterator[dict[str, Any]]:
    """Yield the named code blocks, and the text between them."""
    end = 0
    for number, block in enumerate(BLOCK.finditer(text)):
        yield from _parse_prose(text, end, block.start(), name=f"text-{number}")
        line = text.count("\n", 0, block.start()) + 1
        language, head, source = block.groups()
        # If there are tests for it, "picture" is the name of an ordinary question.
        if (language, head.strip()) == ("python", "picture") and "picture-tests" not in text:
            yield _parse_picture_block(source, name=f"picture-{number}", line=line)
        elif lab := LAB.search(head):
            yield from _parse_lab_block(head[: lab.start()], lab[1], source, line=line)
        elif not _is_file_list(language, head):
            yield _parse_named_block(language, head, source, line=line)
        end = block.end()
    yield from _parse_prose(text, end, len(text), name="text-end")


def _parse_prose(text: str, start: int, end: int, *, name: str) -> Iterator[dict[str, Any]]:
    if block := OPEN.search(text, start, end):
        line = text.count("\n", 0, block.start()) + 1
        raise AssignmentError(f"{block[0]} on line {line} is not closed; end it with ```")
    if block := MISWRITTEN.search(text, start, end):
        line = text.count("\n", 0, block.start()) + 1
        raise AssignmentError(
            f"line {line} is {block[0]!r}, expected three backticks at the start of the line, the"
            " language and a name, such as ```python q1"
        )
    if prose := text[start:end].strip():
        yield _build_cell("markdown", name, prose)


def _parse_picture_block(source: str, *, name: str, line: int) -> dict[str, Any]:
    """Return a picture cell. If a student runs it, it shows the same still image again."""
    try:
        last = next(reversed(ast.parse(source).body), None)
    except SyntaxError as error:
        error_line = line + (error.lineno or 1)
        raise AssignmentError(f"line {error_line} is not valid Python ({error.msg})") from None
    if not isinstance(last, ast.Expr):
        raise AssignmentError(
            f"the picture on line {line} shows nothing; end it with an expression such as run.plot()"
        )
    if name_of(last.value) != "picture":
        # Wrap the last expression in `picture(…)`, searching only from its own line on.
        expression = ast.get_source_segment(source, last) or ""
        start = len("".join(source.splitlines(keepends=True)[: last.lineno - 1]))
        source = source[:start] + source[start:].replace(expression, f"picture({expression})", 1)
    cell = _build_cell("code", name, f"{PICTURE_IMPORT}\n\n{source.rstrip().rstrip(';')}")
    return cell | {"metadata": {"k8sedu": {"picture": True}, **FOLDED}}


def _parse_lab_block(head: str, lab: str, source: str, *, line: int) -> Iterator[dict[str, Any]]:
    """Yield the answer, the lab and the checks of a `LabQuestion`."""
    match = HEAD.fullmatch(head.strip())
    if match is None or not match[2] or "-" in match[1]:
        raise AssignmentError(
            f"line {line} has lab= after {head!r}, expected a form such as ```python q1 5 points"
            f" lab={lab}"
        )
    name, points, _ = match.groups()
    variables = re.findall(r"^(\w+) *\+?=(?!=)", source, re.MULTILINE)
    if not variables:
        raise AssignmentError(
            f"the solution on line {line} sets no variable, expected a last assignment such as"
            ' script = "at 1s crash n1"'
        )
    variable = variables[-1]
    if SOLUTION.begin not in source:
        solution = f"### {SOLUTION.begin}\n{source.rstrip()}\n### {SOLUTION.end}"
        source = f"{write_assignment(variable, '')}\n{solution}"
    answer = _parse_named_block("python", name, source, line=line)
    answer["metadata"]["k8sedu"] = {"lab_answer": variable}
    yield answer
    opening = _build_cell("code", f"{name}-lab", f'{lab}.lab("{name}", "{variable}")')
    yield opening | {"metadata": {"k8sedu": {"lab": True}}}
    test = f'check({lab}.checks(), lambda: {variable}, earns=("{name}", {points}))'
    yield _parse_named_block("python", f"{name}{CHECKS} {points}", test, line=line)


def _parse_named_block(language: str, head: str, source: str, *, line: int) -> dict[str, Any]:
    """Return the cell of one code block."""
    limits = {key: int(number) for key, number in LIMIT.findall(head)}
    match = HEAD.fullmatch(
        LIMIT.sub("", head).strip() if head.startswith("setup ") else head.strip()
    )
    if match is None or language not in KINDS:
        raise AssignmentError(
            f"line {line} is ```{language} {head}, expected a form such as ```python q1, ```python"
            " q1-tests 4 points or ```text q1-why 2 points"
        )
    name, points, locked = match.groups()
    is_test = name.endswith(CHECKS)
    is_fixed = bool(locked) or name == "setup"
    if suggestion := _suggest_block_name(name, source):
        raise AssignmentError(f"line {line} names a block {name}, expected {suggestion}")
    if is_test and not points:
        raise AssignmentError(
            f"line {line}: {name} has no points; write, for example, ```python {name} 4 points"
        )
    source = source.rstrip("\n")
    if is_test and not re.search(r"earned\(|earns=", source) and re.search(r"\bcheck\(", source):
        source += f'\nearned("{name.partition("-")[0]}", {points})'
    if not (is_test or is_fixed or SOLUTION.begin in source):
        source = f"### {SOLUTION.begin}\n{source}\n### {SOLUTION.end}"
    nbgrader = {
        "grade_id": name,
        "grade": bool(points),
        "solution": not is_test and not is_fixed,
        "locked": is_test or is_fixed,
        "schema_version": SCHEMA_VERSION,
        "task": False,
        **({"points": float(points)} if points else {}),
    }
    cell = _build_cell(KINDS[language], name, source)
    metadata: dict[str, Any] = {"nbgrader": nbgrader}
    if name == "setup":
        metadata["k8sedu"] = {"homework": "setup"} | ({"limits": limits} if limits else {})
    if locked == "external":
        metadata.setdefault("k8sedu", {})["external"] = True
    return cell | {"metadata": metadata | (FOLDED if locked in ("folded", "external") else {})}


def _suggest_block_name(name: str, source: str) -> str:
    """Return the special name of which a block's name is a misspelling, if any."""
    if name != "setup" and is_near(name, "setup") and re.search(r"^given\b", source, re.MULTILINE):
        return "setup"
    parts = re.fullmatch(r"(.+)[-_](\w+)", name)
    has_checks = re.search(r"^\s*check\(", source, re.MULTILINE)
    if parts and has_checks and not name.endswith(CHECKS) and is_near(parts[2], "tests"):
        return f"{parts[1]}{CHECKS}"
    return ""


def _build_cell(kind: str, name: str, source: str) -> dict[str, Any]:
    code_fields: dict[str, Any] = {"execution_count": None, "outputs": []} if kind == "code" else {}
    lines = source.splitlines(keepends=True)
    return {"cell_type": kind, "id": name, "metadata": {}, "source": lines, **code_fields}
