"""Options and arguments shared by several commands, so that a flag has the same type, default and
help text everywhere.

Whatever differs between the commands, usually the help text, is a parameter of these functions.
"""

from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from k8sedu.cli import check_output_folder
from k8sedu.cli.output import OutputOption, file_option, guard_outputs
from k8sedu.language import LANGUAGES

if TYPE_CHECKING:
    NumbersType = click.ParamType[tuple[int, ...]]
else:
    NumbersType = click.ParamType  # it is not generic in Pyodide's build of click

INPUT_FILE = click.Path(path_type=Path, exists=True, dir_okay=False)
OUTPUT_FILE = click.Path(path_type=Path, dir_okay=False)
OUTPUT_FOLDER = click.Path(path_type=Path, file_okay=False)
MAX_RANGE_SIZE = 10_000
"""Maximum size of a range. A longer range is probably a typo and would take too long to run.
"""


class Numbers(NumbersType):
    """A list of integers such as `42`, `42-51` or `1,2,7`, without duplicates.

    >>> Numbers().convert("1-3,7,2", None, None)
    (1, 2, 3, 7)

    Args:
        expected: description of a valid value, for the error message.
        lowest: the smallest valid number.
    """

    name = "numbers"

    def __init__(
        self, expected: str = "numbers such as 42, 42-51 or 1,2,7", *, lowest: int = 0
    ) -> None:
        self.expected = expected
        self.lowest = lowest

    def convert(
        self, value: Any, param: click.Parameter | None, ctx: click.Context | None
    ) -> tuple[int, ...]:
        """Parse the numbers in a string."""
        if isinstance(value, tuple):
            return value
        numbers: dict[int, None] = {}
        for piece in str(value).split(","):
            if len(piece) > 100:  # int() rejects thousands of digits
                self.fail(f"got {piece[:20]!r}…, expected {self.expected}.", param, ctx)
            low, dash, high = (part.strip() for part in piece.partition("-"))
            if not dash:
                high = low
            are_numbers = low.isdecimal() and high.isdecimal()
            if not are_numbers or not self.lowest <= int(low) <= int(high):
                self.fail(f"got {piece.strip()!r}, expected {self.expected}.", param, ctx)
            if int(high) - int(low) >= MAX_RANGE_SIZE:
                self.fail(
                    f"got {piece.strip()!r}, expected at most {MAX_RANGE_SIZE} numbers.", param, ctx
                )
            numbers |= dict.fromkeys(range(int(low), int(high) + 1))
        return tuple(numbers)


def address(example: str) -> Callable[[click.Context, click.Parameter, str], tuple[str, int]]:
    """Return a click callback that parses HOST:PORT; `example` appears in its error message."""

    def read(_context: click.Context, _parameter: click.Parameter, text: str) -> tuple[str, int]:
        host, colon, port = text.rpartition(":")
        if not colon or not host or not port.isdecimal() or int(port) > 65_535:
            raise click.BadParameter(f"got {text!r}, expected HOST:PORT such as {example}.")
        return host, int(port)

    return read


def combine_options[CommandT: Callable[..., Any]](
    *options: Callable[..., Any],
) -> Callable[[CommandT], CommandT]:
    """Combine several options into one decorator. The help lists them in this order."""

    def decorate(function: CommandT) -> CommandT:
        for option in reversed(options):
            function = option(function)
        return function

    return decorate


# -- output options --------------------------------------------------------------------------------


def output_option[CommandT: Callable[..., Any]](
    kind: click.Path, text: str, *, default: str | None = None
) -> Callable[[CommandT], CommandT]:
    """Add `--output` and `--force`. `kind` is `OUTPUT_FILE`, `OUTPUT_FOLDER` or another path type.
    The command must `claim` each file that it writes.
    """
    option = click.option(
        "-o", "--output", cls=OutputOption, type=kind, default=default, show_default=True, help=text
    )
    return combine_options(option, guard_outputs)


def json_flag[CommandT: Callable[..., Any]](
    text: str = "Print the result as JSON.",
) -> Callable[[CommandT], CommandT]:
    """Add `--json` without a value: the command prints JSON instead of text."""
    return click.option("--json", "as_json", is_flag=True, help=text)


json_file_option = file_option(
    "--json",
    "target",
    "RESULT",
    metavar="FILE",
    callback=check_output_folder,
    help="Write JSON to this file; - means standard output.",
)
chart_option = file_option(
    "--chart",
    "chart",
    "CHART",
    metavar="FILE",
    callback=check_output_folder,
    help="Draw a chart into this SVG, PNG or PDF file.",
)
no_open_option = click.option("--no-open", is_flag=True, help="Do not open a browser.")


def language_option[CommandT: Callable[..., Any]](
    text: str, *, default: str | None = None
) -> Callable[[CommandT], CommandT]:
    """Add `--language`, with the languages of the course."""
    return click.option(
        "--language",
        type=click.Choice(LANGUAGES),
        default=default,
        show_default=True,
        help=text,
    )


def theme_option[CommandT: Callable[..., Any]](
    text: str, *themes: str
) -> Callable[[CommandT], CommandT]:
    """Add `--theme`; the first theme is the default."""
    return click.option(
        "--theme", type=click.Choice(themes), default=themes[0], show_default=True, help=text
    )


unmeasured_option = click.option(
    "--unmeasured",
    is_flag=True,
    help="Build without a browser, and so without notes on slides that are too full.",
)
notebook_options = combine_options(
    click.option(
        "--saved",
        is_flag=True,
        help="Show the outputs that are saved in the notebook, without running it.",
    ),
    click.option(
        "--logo",
        type=click.Path(exists=True, dir_okay=False, path_type=Path),
        help="A picture to show beside the footer.",
    ),
    click.option("--footer", metavar="TEXT", help="A line of text to show at the bottom."),
)
live_options = combine_options(
    click.option(
        "--live",
        is_flag=True,
        help="Let labs run in the reader's browser; adds Python to the output (20 MB).",
    ),
    click.option(
        "--pyodide",
        type=click.Path(path_type=Path, exists=True, file_okay=False),
        help="Folder with Pyodide; by default, it is downloaded from npm.",
    ),
)
"""Options for commands that write pages. `--pyodide` implies `--live`."""


# -- how a command runs ----------------------------------------------------------------------------

seed_option = click.option(
    "--seed",
    type=int,
    default=0,
    show_default=True,
    help="Seed for all random choices; the same seed gives the same result on every machine.",
)
workers_option = click.option(
    "--workers",
    type=click.IntRange(min=1),
    help="Maximum number of processes; one per CPU by default.",
)


def trials_option[CommandT: Callable[..., Any]](
    text: str, *, default: int
) -> Callable[[CommandT], CommandT]:
    """Add `--trials` to an experiment."""
    return click.option(
        "--trials", type=click.IntRange(min=1), default=default, show_default=True, help=text
    )


def listen_option[CommandT: Callable[..., Any]](
    default: str,
    text: str = "Address to listen on; port 0 picks a free port.",
    *,
    example: str = "",
) -> Callable[[CommandT], CommandT]:
    """Add `--listen`; `example` appears in the error message, by default the default address."""
    return click.option(
        "--listen",
        default=default,
        show_default=True,
        metavar="HOST:PORT",
        callback=address(example or default),
        help=text,
    )


data_option = click.option(
    "--data", type=OUTPUT_FOLDER, help="Store the data in this folder; it survives kill -9."
)


# -- homework --------------------------------------------------------------------------------------

grades_argument = click.argument("grades", type=OUTPUT_FILE)
"""The table written by `grade`. The table itself may be missing, because the results are in a
folder beside it.
"""


def students_option[CommandT: Callable[..., Any]](
    text: str = "The class list.",
) -> Callable[[CommandT], CommandT]:
    """Add `--students`, a class list, and `--encoding` for all tables that the command reads."""
    encoding = click.option(
        "--encoding",
        metavar="NAME",
        expose_value=False,
        callback=_use_encoding,
        help="Encoding of tables that are not in UTF-8, such as cp949; by default, it is detected.",
    )
    return combine_options(click.option("--students", type=INPUT_FILE, help=text), encoding)


def _use_encoding(context: click.Context, _: click.Parameter, name: str | None) -> None:
    if name is not None:
        from k8sedu.homework.tables.named_encoding import use_code_page

        # The root context is closed even if a later option is invalid.
        context.find_root().with_resource(use_code_page(name))


groups_option = click.option(
    "--groups",
    type=INPUT_FILE,
    help="Table of groups that submit together, with the columns student and group.",
)


def secret_option[CommandT: Callable[..., Any]](
    text: str = "File with the course's secret key.",
) -> Callable[[CommandT], CommandT]:
    """Add `--secret`, the course's key."""
    return click.option(
        "--secret", type=OUTPUT_FILE, default="course.secret", show_default=True, help=text
    )


def zone_option[CommandT: Callable[..., Any]](text: str) -> Callable[[CommandT], CommandT]:
    """Add `--zone`; `text` says which time zone is the default."""
    return click.option(
        "--zone",
        metavar="NAME",
        help=f"Time zone for times that have none, such as Europe/Berlin; by default, {text}.",
    )
