r"""Convert a notebook for Otter Assign to an assignment.

Otter marks questions, solutions and tests with raw cells, and takes the saved output of a test as
its expected result. Here each test becomes an assertion in a cell with its own points.

>>> print(solution("x = 2  # SOLUTION"))
# x = ...
### BEGIN SOLUTION
x = 2
### END SOLUTION

Source: Otter-Grader 6, "Notebook Format" of Otter Assign, and "Test Files" for the points.
Left out: notebooks for R, Otter's plugins, and its exports to PDF.
"""

import ast
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import pairwise
from textwrap import indent as indented
from typing import Any, NamedTuple

import yaml

from k8sedu.homework.assignment.assignment import AssignmentError
from k8sedu.homework.assignment.notebook import (
    HIDDEN,
    SCHEMA_VERSION,
    SOLUTION,
    Cell,
    Notebook,
    digest_of,
)
from k8sedu.homework.assignment.statements import name_of, parse_without_magics

BOUNDARY = re.compile(
    r"\s*(?:```otter\s*)?#\s*"
    r"(?:(?P<side>BEGIN|END) (?P<kind>QUESTION|SOLUTION|TESTS|PROMPT)|(?P<config>ASSIGNMENT CONFIG))"
    r"[^\S\n]*(?:\n(?P<yaml>.*?))?(?:```)?\s*",
    re.DOTALL | re.IGNORECASE,
)
"""Matches a whole cell such as `# BEGIN QUESTION` or `# END TESTS`, with any YAML below it."""
FIRST_FORMAT = re.compile(r"```\s*\n\s*BEGIN (QUESTION|ASSIGNMENT)[^\S\n]*\n(.*?)```", re.DOTALL)
"""Matches the same in Otter's first format, where it is a fenced block inside a Markdown cell."""
FIRST_TEST = re.compile(r"\s*#+\s*(hidden\s+)?test\b[# ]*(?:\n|$)", re.IGNORECASE)
"""Matches the header of a test in that format: `## Test ##` or `## Hidden Test ##`."""
CONFIG = re.compile(r"(?s)[^\n]*# BEGIN TEST CONFIG[^\n]*\n(.*?)[^\n]*# END TEST CONFIG[^\n]*")
"""Matches the settings inside a test, and captures their YAML."""
IS_HIDDEN = re.compile(r"\A\s*#+\s*hidden[# ]*(?:\n|$)", re.IGNORECASE)
"""Matches `# HIDDEN` in the first line of a test."""
IGNORED_CELL = re.compile(r"\s*##\s*ignore\s*##", re.IGNORECASE)
IGNORED = re.compile(r"^[^\n]*# BEGIN IGNORE.*?# END IGNORE[^\n]*\n?", re.DOTALL | re.MULTILINE)
SOLUTION_LINE = re.compile(r"(\s*)(.*?)\s*# ?SOLUTION( NO PROMPT)?\b.*")
"""Matches `x = 2  # SOLUTION`, and captures the indentation, the code, and any "NO PROMPT"."""
TARGET = re.compile(r"[\w.,\s]+(?:\[.*?\])*\s*=(?!=)")
"""Matches the left side of an assignment, such as `x, y =` or `rows[0] =`."""
WRITTEN_SOLUTION = re.compile(r"(?:\*\*|<strong>)SOLUTION:?(?:\*\*|</strong>):?\s*", re.IGNORECASE)
"""Matches the bold "SOLUTION:" before a written answer."""
CONVERTED_SETTINGS = {
    "assignment": {"name", "files", "autograder_files"},
    "question": {"name", "points", "manual", "all_or_nothing"},
    "test": {"points", "hidden", "failure_message", "success_message"},
}
"""The settings that an import converts."""
CONDITIONS = ("isinstance", "isclose", "allclose", "array_equal", "all", "any")
"""Functions whose result can be asserted without `== True`."""
OTTER_CALLS = re.compile(
    r"^(?:import otter\b|grader = otter\.|grader\.(?:check|export)).*\n?", re.MULTILINE
)


class _Part(NamedTuple):
    """A cell, and the block of a question that contains it: solution, tests, prompt or none."""

    block: str
    cell: Cell
    raw: Mapping[str, Any]


class _Test(NamedTuple):
    source: str
    points: float | None


def cells_of(notebook: Notebook) -> list[dict[str, Any]]:
    """Return the cells of the assignment.

    Raises:
        AssignmentError: a question is not complete, or its settings are not valid.
    """
    cells: list[dict[str, Any]] = []
    for settings, parts in _split_into_sections(notebook):
        if settings is None:
            cells += [new for part in parts for new in _convert_plain_cell(part)]
        else:
            cells += _convert_question(settings, [_add_seed(part, notebook) for part in parts])
    if not any(cell["metadata"].get("nbgrader", {}).get("grade") for cell in cells):
        raise AssignmentError(
            f"{notebook.name} has no question with tests or with manual: true, expected raw cells"
            " such as # BEGIN QUESTION"
        )
    return cells


def config_of(notebook: Notebook) -> dict[str, Any]:
    """Return the settings of the whole assignment."""
    for cell in (cell for cell in notebook.cells if cell.kind != "code"):
        if (match := BOUNDARY.fullmatch(cell.source)) and match["config"]:
            return _parse_settings(match["yaml"] or "")
        if (match := FIRST_FORMAT.search(cell.source)) and match[1] == "ASSIGNMENT":
            return _parse_settings(match[2])
    return {}


def listed_files(notebook: Notebook) -> dict[str, list[str]]:
    """Return the files for students and for the tests, as `companion_files` reads them from
    metadata.
    """
    config = config_of(notebook)
    lists = {"files": config.get("files"), "hidden_files": config.get("autograder_files")}
    return {
        key: list(map(str, names if isinstance(names, list) else [names]))
        for key, names in lists.items()
        if names
    }


def dropped_settings(notebook: Notebook) -> list[str]:
    """Return the settings that have no effect after the import."""
    groups = [("assignment", config_of(notebook))]
    for settings, parts in _split_into_sections(notebook):
        configs = filter(None, (CONFIG.search(part.cell.source) for part in parts))
        groups.append(("question", settings or {}))
        groups += [("test", _parse_settings(config[1])) for config in configs]
    names = []
    for kind, group in groups:
        for key, value in group.items():
            is_converted = key in CONVERTED_SETTINGS[kind] or (key == "seed" and type(value) is int)
            if not is_converted:
                names.append(f"{key} ({kind})")
    return list(dict.fromkeys(names))


def _add_seed(part: _Part, notebook: Notebook) -> _Part:
    """Return an answer with the seed that Otter sets before each cell, if it draws numbers."""
    text = "\n".join(cell.source for cell in notebook.cells if "ASSIGNMENT" in cell.source)
    seed = re.search(r"^\s*seed: *(\d+)", text, re.MULTILINE)
    source = part.cell.source
    uses_randomness = part.cell.kind == "code" and re.search(r"random|\.sample\(", source)
    if not (seed and uses_randomness and part.block == "solution"):
        return part
    if "seed(" in _remove_ignored_lines(source):
        return part
    # A `.sample(` that is not `random.sample(` is from pandas, which uses NumPy's generator.
    module = (
        "numpy.random"
        if re.search(r"(?:np|numpy)\.random|(?<!random)\.sample\(", source)
        else "random"
    )
    line = f"import {module}\n{module}.seed({seed[1]})  # the tests expect these random numbers"
    return part._replace(cell=part.cell._replace(source=f"{line}\n{source}"))


def _parse_settings(text: str) -> dict[str, Any]:
    try:
        settings = yaml.safe_load(text) or {}
    except yaml.YAMLError:
        settings = None
    if not isinstance(settings, dict):
        raise AssignmentError(f"{text.strip()[:60]!r} is not valid, expected settings in YAML")
    return settings


def _split_into_sections(notebook: Notebook) -> Iterator[tuple[dict[str, Any] | None, list[_Part]]]:
    """Yield each question with its settings, and the cells between questions without any."""
    settings: dict[str, Any] | None = None
    parts: list[_Part] = []
    block = ""
    for cell, raw in _upgrade_format(notebook):
        match = BOUNDARY.fullmatch(cell.source) if cell.kind != "code" else None
        if cell.kind == "markdown" and not cell.source.lstrip().startswith("```"):
            # In Markdown, a boundary must be fenced; otherwise the line is a heading.
            match = None
        if match is None:
            if not IGNORED_CELL.match(cell.source):
                parts.append(_Part(block, cell, raw))
            continue
        begins = str(match["side"]).upper() == "BEGIN"
        kind = str(match["kind"]).lower()
        if kind == "question":
            yield settings, parts
            settings = _parse_settings(match["yaml"] or "") if begins else None
            parts = []
            block = ""
        else:
            block = kind if begins else ""
    yield settings, parts


def _upgrade_format(notebook: Notebook) -> Iterator[tuple[Cell, Mapping[str, Any]]]:
    """Yield the cells, adding the boundary cells that Otter's first format lacks.

    In that format, a question is a text, the answer in the next cell, and then its tests. Any other
    cell ends it. `block` is the part that was read last, and empty outside a question.
    """
    block = ""
    for cell, raw in zip(notebook.cells, notebook.data["cells"], strict=True):
        head = FIRST_FORMAT.search(cell.source) if cell.kind == "markdown" else None
        is_test = cell.kind == "code" and (
            FIRST_TEST.match(cell.source) or CONFIG.search(cell.source)
        )
        is_solution = block == "question" or (block and WRITTEN_SOLUTION.search(cell.source))
        if block and not head and (is_test or is_solution):
            block = "tests" if is_test else "solution"
            yield Cell("raw", f"# BEGIN {block}"), {}
        elif block:
            block = ""
            yield Cell("raw", "# END QUESTION"), {}
        if head and head[1] == "QUESTION":
            block = "question"
            yield Cell("raw", f"# BEGIN QUESTION\n{head[2]}"), {}
        stripped = cell._replace(source=cell.source.replace(head[0], "")) if head else cell
        yield stripped, raw


def _convert_question(
    settings: Mapping[str, Any], parts: Sequence[_Part]
) -> Iterator[dict[str, Any]]:
    name = re.sub(r"[^\w]", "_", str(settings.get("name", "")))
    if not name:
        raise AssignmentError("a question has no name, expected a line such as name: q1")
    tests = [
        _convert_test(part) for part in parts if part.block == "tests" and part.cell.kind == "code"
    ]
    is_manual = bool(settings.get("manual"))
    answers = [part for part in parts if _is_answer(part)]
    points = iter(_distribute_points(settings, tests, name))
    question_points = settings.get("points") if type(settings.get("points")) in (int, float) else 1
    manual_points = question_points if is_manual and not tests else None
    for part in parts:
        # Compare by identity, because two answers may have the same text.
        if any(part is answer for answer in answers):
            number = next(position for position, answer in enumerate(answers, 1) if answer is part)
            is_last = number == len(answers)
            yield _convert_answer(
                part, name if number == 1 else f"{name}-{number}", manual_points, is_last=is_last
            )
        elif part.block != "tests" and not (part.block == "prompt" and not answers):
            yield from _convert_plain_cell(part)
    if is_manual and not answers:
        # Give students a cell to write in. It replaces the prompt, which was skipped above.
        yield _convert_answer(
            _Part("", Cell("markdown", ""), {}), name, manual_points or 0, is_last=True
        )
    if settings.get("all_or_nothing") and tests:
        combined = _Test("\n".join(test.source for test in tests), None)
        tests = [combined]
        points = iter([sum(points)])
    for number, test in enumerate(tests, 1):
        grade_id = f"{name}-tests-{number}" if len(tests) > 1 else f"{name}-tests"
        yield _build_cell(
            "code", test.source, grade_id, grade=True, locked=True, points=next(points)
        )


def _is_answer(part: _Part) -> bool:
    is_marked = part.cell.kind == "code" and re.search(r"# ?(?:BEGIN )?SOLUTION", part.cell.source)
    return part.cell.kind != "raw" and (part.block == "solution" or bool(is_marked))


def _distribute_points(
    settings: Mapping[str, Any], tests: Sequence[_Test], name: str
) -> list[float]:
    """Return the points of each test. Those without their own share what is left."""
    # Otter accepts a total, `{each: 2}`, or a list with the points of each test.
    total = settings.get("points")
    if isinstance(total, dict):
        total = total.get("each", 1) * len(tests)
    if isinstance(total, list) and len(total) == len(tests):
        return [float(points) for points in total]
    fixed = sum(test.points or 0 for test in tests)
    if total is None:
        total = fixed or 1
    if type(total) not in (int, float) or total < fixed:
        raise AssignmentError(
            f"the question {name} has the points {total!r}, expected at least those of its tests"
        )
    share = (total - fixed) / max(sum(test.points is None for test in tests), 1)
    exact = [share if test.points is None else test.points for test in tests]
    # Each result is rounded to hundredths, and three thirds must still make a whole.
    running_totals = [round(sum(exact[:count]), 2) for count in range(len(exact) + 1)]
    return [round(after - before, 2) for before, after in pairwise(running_totals)]


def _build_cell(kind: str, source: str, grade_id: str = "", **roles: Any) -> dict[str, Any]:
    flags = dict.fromkeys(("grade", "solution", "locked", "task"), False)
    nbgrader = flags | {"grade_id": grade_id, "schema_version": SCHEMA_VERSION, **roles}
    code_fields: dict[str, Any] = {"execution_count": None, "outputs": []} if kind == "code" else {}
    metadata = {"nbgrader": nbgrader} if grade_id else {}
    return {
        "cell_type": kind,
        "metadata": metadata,
        "source": source.splitlines(keepends=True),
        **code_fields,
    }


def _copy_id_and_attachments(raw: Mapping[str, Any]) -> dict[str, Any]:
    return {key: raw[key] for key in ("id", "attachments") if key in raw}


def _remove_ignored_lines(source: str) -> str:
    lines = IGNORED.sub("", source).split("\n")
    return "\n".join(line for line in lines if not re.search(r"# ?IGNORE\s*$", line))


def _convert_plain_cell(part: _Part) -> Iterator[dict[str, Any]]:
    """Yield a cell that is neither an answer nor a test, without any solution in it."""
    source = _remove_ignored_lines(part.cell.source)
    kind = part.cell.kind
    if _is_answer(part):
        # A solution outside any question still has to be hidden, so it needs a grade_id.
        name = f"example_{digest_of(source.encode())[:6]}"
        yield _convert_answer(part, name, None, is_last=True)
    elif kind == "code":
        yield _build_cell(kind, OTTER_CALLS.sub("", source)) | _copy_id_and_attachments(part.raw)
    elif source.strip() and not WRITTEN_SOLUTION.search(source):
        yield _build_cell(kind, source) | _copy_id_and_attachments(part.raw)


def _convert_answer(
    part: _Part, name: str, points: float | None, *, is_last: bool
) -> dict[str, Any]:
    """Return an answer. If a person grades the question, its last answer has the points."""
    kind = part.cell.kind
    source = _remove_ignored_lines(part.cell.source)
    roles: dict[str, Any] = {"solution": True}
    # In nbgrader's format, a written answer must be graded, if only with 0 points.
    if kind != "code" or (points is not None and is_last):
        roles |= {"grade": True, "points": (points or 0) if is_last else 0}
    if kind != "code":
        source = (
            f"### {SOLUTION.begin}\n{WRITTEN_SOLUTION.sub('', source).strip()}\n### {SOLUTION.end}"
        )
    elif SOLUTION.begin not in (source := solution(source)):
        # Students get such a cell as it is. Without a marker, they would get an empty one.
        source = f"{source}\n### {SOLUTION.begin}\n### {SOLUTION.end}"
    return _build_cell(kind, source, name, **roles) | _copy_id_and_attachments(part.raw)


def solution(source: str) -> str:
    """Return the code of an answer with nbgrader's markers. Otter's prompts become comments."""
    lines: list[str] = []
    block = ""
    for line in source.split("\n"):
        indent = line[: len(line) - len(line.lstrip())]
        marker = re.search(r"# (BEGIN|END) (SOLUTION|PROMPT)", line)
        solution_line = SOLUTION_LINE.fullmatch(line)
        if marker:
            side, kind = marker.groups()
            block = kind if side == "BEGIN" else ""
            if kind == "SOLUTION":
                lines.append(f"{indent}### {side} SOLUTION")
        elif block == "PROMPT":
            lines.append(f"{indent}# {line.strip()}".rstrip())
        elif solution_line and not block:
            _, code, no_prompt = solution_line.groups()
            if not no_prompt and (target := TARGET.match(code)):
                lines.append(f"{indent}# {target[0]} ...")
            lines += [f"{indent}### {SOLUTION.begin}", indent + code]
            lines.append(f"{indent}### {SOLUTION.end}")
        elif not re.fullmatch(r"\s*##\s*solution\s*##\s*", line, re.IGNORECASE):
            lines.append(re.sub(r"\s*# SEED\s*$", "", line))
    # Merge consecutive solution lines into one region.
    adjacent_markers = rf"^( *)### {SOLUTION.end}\n\1### {SOLUTION.begin}\n"
    return re.sub(adjacent_markers, "", "\n".join(lines), flags=re.MULTILINE)


def _convert_test(part: _Part) -> _Test:
    source = part.cell.source
    old_header = FIRST_TEST.match(source)
    is_hidden = bool(IS_HIDDEN.match(source) or (old_header and old_header[1]))
    source = IS_HIDDEN.sub("", source[old_header.end() :] if old_header else source)
    config = CONFIG.search(source)
    settings = _parse_settings(config[1]) if config else {}
    source = _remove_ignored_lines(CONFIG.sub("", source)).strip("\n")
    with suppress(SyntaxError):  # the release reports it
        source = _add_assertion(source, part.raw)
        if message := settings.get("failure_message"):
            source = _add_failure_message(source, str(message))
    if message := settings.get("success_message"):
        source += f"\nprint({str(message)!r})"
    if settings.get("hidden", is_hidden):
        source = f"### {HIDDEN.begin}\n{source}\n### {HIDDEN.end}"
    points = settings.get("points")
    return _Test(source, points if type(points) in (int, float) else None)


def _add_failure_message(source: str, message: str) -> str:
    """Return a test that shows a message if one of its assertions fails."""
    tree = parse_without_magics(source)
    asserts = [node for node in ast.walk(tree) if isinstance(node, ast.Assert)]
    # Plain assertions take the message. Those with their own, or `assert_equal`, need a wrapper.
    if asserts and not any(node.msg for node in asserts) and "assert_" not in source:
        for node in asserts:
            node.msg = ast.Constant(message)
        return ast.unparse(tree)
    return (
        f"try:\n{indented(ast.unparse(tree), '    ')}\nexcept AssertionError as error:\n"
        f"    raise AssertionError({message + ' '!r} + str(error)) from None"
    )


def _add_assertion(source: str, raw: Mapping[str, Any]) -> str:
    """Return a test with an assertion for its saved output, or with a call of its function."""
    body = parse_without_magics(source).body
    last = body[-1] if body else None
    if isinstance(last, ast.FunctionDef):
        # Otter calls a test function with the globals that its parameters name; `env` is all.
        names = (
            "globals()" if parameter.arg == "env" else parameter.arg for parameter in last.args.args
        )
        return f"{source}\n\n{last.name}({', '.join(names)})"
    outputs = raw.get("outputs", [])
    stdout = "".join(
        "".join(output["text"]) for output in outputs if output.get("name") == "stdout"
    )
    results = (
        output["data"] for output in outputs if output.get("output_type") == "execute_result"
    )
    result_text = "".join("".join(data.get("text/plain", "")) for data in results).strip()
    never_ran = not outputs and raw.get("execution_count") is None
    if isinstance(last, ast.Expr) and (result_text or never_ran):
        # Replace the last expression with an assertion, keeping `a = 1` in `a = 1; f(a)`.
        above = source.split("\n")[: last.lineno - 1]
        above += [
            ast.unparse(statement) for statement in body[:-1] if statement.lineno == last.lineno
        ]
        test = comparison(last.value, result_text) if result_text else _guess_condition(last.value)
        source = "\n".join((*above, f"assert {test}")) if test else source
    if stdout.strip():
        # The test must also print what it printed for the instructor, apart from whitespace.
        inner = "\n".join(
            f"    {line}" for line in ast.unparse(parse_without_magics(source)).split("\n")
        )
        return (
            "import contextlib, io\nwith contextlib.redirect_stdout(io.StringIO()) as printed:\n"
            f"{inner}\nassert printed.getvalue().split() == {stdout.split()!r}"
        )
    is_empty = all(map(_is_constant, body))
    return "assert True" if is_empty else source


def _is_constant(node: ast.stmt) -> bool:
    return isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)


def _guess_condition(value: ast.expr) -> str:
    """Return the test for an expression whose output was not saved, if it is a condition."""
    is_condition = isinstance(value, ast.Compare | ast.BoolOp) or re.search(
        r"close|isinstance|\ball\(|\bany\(|equal", ast.unparse(value)
    )
    return comparison(value, "True") if is_condition and "assert" not in ast.unparse(value) else ""


def comparison(value: ast.expr, shown: str) -> str:
    """Return the condition that an expression has the value that Python has shown for it.

    >>> comparison(ast.parse("f(2)").body[0].value, "np.int64(4)")
    'f(2) == 4'
    """
    # NumPy shows True as `np.True_`, and 4 as `np.int64(4)`.
    text = re.sub(r"\bnp\.(True|False)_", r"\1", shown)
    text = re.sub(r"\bnp\.\w+\(([^()]*)\)", r"\1", text)
    if text == "True" and (isinstance(value, ast.Compare) or name_of(value) in CONDITIONS):
        return ast.unparse(value)
    try:
        ast.literal_eval(text)
        expected = ast.parse(text, mode="eval").body
    except ValueError, SyntaxError, TypeError:
        # The output is not a literal, so compare it as text.
        return f"repr({ast.unparse(value)}).split() == {shown.split()!r}"
    return ast.unparse(ast.Compare(value, [ast.Eq()], [expected]))
