"""Run the code that a reader writes in a page. The result is text, a table, a film, or one sentence
that names an error and its position.

Every run starts from scratch, so a cell always produces the same result. A name that the cell does
not define comes from the lesson: the lines that define this name run first. So "Try it" sections
can use everything that the lesson has built.

Left out: charts, because there is no matplotlib; `input`; and names that another cell has defined.
"""

import ast
import io
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import chdir, redirect_stdout
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import k8sedu
from k8sedu.errors import K8sEduError
from k8sedu.language import Words, language
from k8sedu.loading.lazy import public_names
from k8sedu.markup.needed import free_names, lines_for
from k8sedu.web.live.limits import FILES, JUPYTER, MODULES, CellError, describe_page_limit

CELL = "<cell>"
LESSON = "<lesson>"
SEND_INTERVAL_S = 0.1
"""Interval at which printed text is sent to the page."""
MAX_OUTPUT_LENGTH = 100_000
"""Maximum number of characters that a cell can print."""

LOCATION_TEMPLATES = {
    CELL: Words("line {}: {}", "第 {} 行：{}"),
    LESSON: Words("in the lesson, line {}: {}", "课文中第 {} 行：{}"),
}
MISSING = Words(
    "this needs {}, which is not available in a page; it works in the notebook: k8sedu lab",
    "这需要 {}，本页没有它；请在笔记本中运行：k8sedu lab",
)
TOO_MUCH = Words(
    "the cell printed more than {:,} characters and was stopped",
    "单元格输出超过 {:,} 个字符，已停止",
)
ERROR_EXPLANATIONS_ZH = {
    IndentationError: "缩进不对",
    SyntaxError: "语法错误",
    NameError: "名称未定义",
    AttributeError: "没有这个属性",
    TypeError: "类型不对",
    KeyError: "没有这个键",
    IndexError: "下标超出范围",
    ZeroDivisionError: "除数为零",
    UnicodeError: "编码不对",
    ValueError: "值不对",
    RecursionError: "递归太深",
    MemoryError: "内存不足",
    AssertionError: "断言不成立",
    ImportError: "无法导入",
}
"""Chinese explanations of Python's errors."""

type Show = Callable[[str, Any], None]
"""Shows a result in the page: its kind ("text", "table", "film", "file", "error"), and the text,
the HTML, the player or the path.
"""


def run(
    source: str,
    show: Show,
    *,
    lesson: Iterable[str] = (),
    known: Mapping[str, Callable[[], object]] | None = None,
) -> None:
    r"""Run a cell. Show its printed text, the value of its last line (unless it ends with a
    semicolon), and the files that it writes.

    Args:
        source: the code.
        show: see `Show`.
        lesson: the cells of the lesson before this one.
        known: other names that the cell can use, with functions that return their values.
            They hide the lesson's variables of the same names.

    >>> run("size = 3\nraft.simulate(size=size, seed=7, duration_ms=50).seed", print)
    text 7
    >>> run("size", print, lesson=["size = 5", "size += 1"])
    text 6
    >>> run("\n1 / 0", print)
    error line 2: ZeroDivisionError: division by zero
    """
    report(lambda: _evaluate_cell(source, lesson, known or {}), show)


def report(compute: Callable[[], object], show: Show) -> bool:
    """Show what a function prints, returns, raises and writes. Return whether it has succeeded."""
    stdout = PageStdout(show)
    with TemporaryDirectory() as folder, chdir(folder):
        try:
            with redirect_stdout(stdout):
                value = compute()
                output = None if value is None else choose_display_form(value)
        except BaseException as error:  # every mistake of a reader is reported in one sentence
            output = "error", describe_cell_error(error)
        stdout.send_pending()
        if output:
            show(*output)
        for path in filter(Path.is_file, Path(folder).iterdir()):
            show("file", path)
    return output is None or output[0] != "error"


def build_namespace(
    required_names: set[str], lesson: Iterable[str], providers: Mapping[str, Callable[[], object]]
) -> dict[str, Any]:
    """Run the lines of the lesson that define some names, and return all that they define. Other
    names come from `providers`, or else from k8sedu, so `raft` needs no import.
    """
    statements, missing = lines_for(required_names, lesson)
    namespace = {
        name: providers[name]() if name in providers else getattr(k8sedu, name)
        for name in missing
        if name in {*providers, *public_names(k8sedu)}
    }
    namespace["__name__"] = "__main__"
    exec(compile(ast.Module(statements, []), LESSON, "exec"), namespace)
    return namespace


def _evaluate_cell(
    source: str, lesson: Iterable[str], providers: Mapping[str, Callable[[], object]]
) -> object:
    """Return the value of the last line, or None."""
    body = ast.parse(source, CELL).body
    required_names = free_names(body)
    provided_names = required_names & providers.keys()
    namespace = build_namespace(required_names - provided_names, lesson, providers)
    namespace |= {name: providers[name]() for name in sorted(provided_names)}
    shows_value = body and isinstance(body[-1], ast.Expr) and not source.rstrip().endswith(";")
    last = body.pop() if shows_value else None
    exec(compile(ast.Module(body, []), CELL, "exec"), namespace)
    if isinstance(last, ast.Expr):
        return eval(compile(ast.Expression(last.value), CELL, "eval"), namespace)
    return None


def choose_display_form(value: object) -> tuple[str, Any]:
    """Return how a page shows a value: as a film, as a table if it has an HTML representation,
    otherwise as text.
    """
    from k8sedu.protocol.counterexample import Counterexample
    from k8sedu.stage.widgets.player import Player

    candidate = getattr(value, "counterexample", value)  # as in the result of a search
    if isinstance(candidate, Counterexample):
        return "film", candidate.play()
    if isinstance(value, Player):
        return "film", value
    html = getattr(value, "_repr_html_", lambda: None)()
    return ("table", html) if html and "<table" in html else ("text", repr(value))


def describe_cell_error(error: BaseException) -> str:
    """Describe an error and its position in one line.

    >>> describe_cell_error(ModuleNotFoundError("No module named 'pandas'", name="pandas"))
    'this needs pandas, which is not available in a page; it works in the notebook: k8sedu lab'
    """
    file, line = _locate_error(error)
    message = _explain_error(error)
    return LOCATION_TEMPLATES[file].in_().format(line, message) if line else message


def _explain_error(error: BaseException) -> str:
    """Return the message of a k8sedu error. For other errors, return an explanation followed by
    Python's English message.
    """
    if isinstance(error, K8sEduError):
        return str(error)
    if isinstance(error, ModuleNotFoundError) and error.name:
        if error.name in MODULES:
            return describe_page_limit(MODULES[error.name])
        package = error.name.partition(".")[0]
        return MISSING.in_().format(error.name if package.startswith("k8sedu") else package)
    if isinstance(error, FileNotFoundError):
        return describe_page_limit(FILES)
    if isinstance(error, SyntaxError) and (error.text or "").strip().startswith(("%", "!", "?")):
        # IPython's own syntax, such as `%time` or `!ls`.
        return describe_page_limit(JUPYTER)
    detail = error.msg if isinstance(error, SyntaxError) else error
    python_message = f"{type(error).__name__}: {detail}".removesuffix(": ")
    explanation = next(
        (text for kind, text in ERROR_EXPLANATIONS_ZH.items() if isinstance(error, kind)), ""
    )
    return (
        f"{explanation}（{python_message}）"
        if explanation and language() == "zh"
        else python_message
    )


def _locate_error(error: BaseException) -> tuple[str, int | None]:
    """Return the last line of the reader's code, or of the lesson, in the traceback of an error."""
    if isinstance(error, SyntaxError) and error.filename == CELL:
        return CELL, error.lineno
    location: tuple[str, int | None] = (CELL, None)
    traceback = error.__traceback__
    while traceback is not None:
        if traceback.tb_frame.f_code.co_filename in LOCATION_TEMPLATES:
            location = (traceback.tb_frame.f_code.co_filename, traceback.tb_lineno)
        traceback = traceback.tb_next
    return location


class PageStdout(io.TextIOBase):
    """Sends printed text to the page in larger pieces, up to a limit."""

    def __init__(self, show: Show) -> None:
        """Start without any text."""
        self.show = show
        self.waiting = ""
        """The text that has not been sent yet."""
        self.length = 0
        self.given_s = 0.0
        """The time at which text was last sent."""

    def write(self, text: str) -> int:
        """Add printed text.

        Raises:
            CellError: the text is longer than a page can show.
        """
        self.waiting += text[: MAX_OUTPUT_LENGTH - self.length]
        self.length += len(text)
        if self.length > MAX_OUTPUT_LENGTH:
            raise CellError(TOO_MUCH.in_(language()).format(MAX_OUTPUT_LENGTH))
        if time.monotonic() - self.given_s > SEND_INTERVAL_S:
            self.send_pending()
        return len(text)

    def send_pending(self) -> None:
        """Send the text that has been printed since the last call to the page."""
        if self.waiting:
            self.show("text", self.waiting)
        self.waiting = ""
        self.given_s = time.monotonic()
