"""Print the result of a command as a table, or write it to files as JSON and charts.

A file is written in one step at the end, so an interrupted command leaves the old file intact.
Messages about written files go to standard error; standard output has only the result, so another
program can read it.

A command that writes has the decorator `guard_outputs` and calls `claim` for each of its files
before the long work starts; `k8sedu/outputs/claims.py` decides whether the file may be replaced.
"""

import functools
import json
import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, redirect_stdout
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

import click

from k8sedu.host.files import write_whole
from k8sedu.text.control_characters import one_line

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure

    from k8sedu.outputs.claims import Outputs
    from k8sedu.outputs.kinds import Kind

OUTPUTS = "k8sedu.outputs"
FORCE = "k8sedu.force"
"""The keys under which a running command keeps its `Outputs` and `--force` in `context.meta`."""


class OutputOption(click.Option):
    """An option that names something to write. Every other path on a command line is an input."""

    def type_cast_value(self, ctx: click.Context, value: Any) -> Any:
        """Refuse the next option as a name, or `--pdf --pptx` would write the file "--pptx"."""
        flags = (flag for option in ctx.command.params for flag in option.opts)
        if isinstance(value, str) and value.startswith("--") and value in flags:
            raise click.BadParameter(f"got the option {value}, expected a name to write", ctx, self)
        return super().type_cast_value(ctx, value)


def guard_outputs[CommandT: Callable[..., Any]](function: CommandT) -> CommandT:
    """Add `--force` to a command, and let it `claim` files while it runs."""
    if getattr(function, "is_guarded", False):
        return function

    @functools.wraps(function)
    def run(**options: Any) -> Any:
        with _track_outputs():
            return function(**options)

    run.__dict__["is_guarded"] = True
    text = "Replace files that k8sedu did not write or that were changed; never an input."
    force = click.option(
        "--force", is_flag=True, expose_value=False, callback=_store_force_flag, help=text
    )
    return cast("CommandT", force(run))


def _store_force_flag(context: click.Context, _parameter: click.Parameter, force: bool) -> None:
    context.meta[FORCE] = force


@contextmanager
def _track_outputs() -> Iterator[None]:
    """Create the command's `Outputs`, unless an outer decorator has, and print their notes last."""
    from k8sedu.outputs.claims import Outputs

    context = click.get_current_context()
    if OUTPUTS in context.meta:
        yield
        return
    command_outputs = Outputs(
        _list_input_paths(context), force=context.meta[FORCE], origin=_describe_invocation(context)
    )
    try:
        with command_outputs as context.meta[OUTPUTS]:
            yield
    finally:
        del context.meta[OUTPUTS]
        for text in command_outputs.notes():
            note(one_line(text))


def _describe_invocation(context: click.Context) -> list[str]:
    """Return the running command and its arguments, without options. Paths are absolute."""
    arguments = context.command_path.removeprefix(context.find_root().command_path).split()
    for parameter in context.command.params:
        value = context.params.get(parameter.name or "")
        if not isinstance(parameter, click.Argument) or value is None:
            continue
        values = value if isinstance(value, tuple) else (value,)
        for argument in map(str, values):
            # A name such as `raft` or `canvas` stays a name if a folder happens to have it too.
            is_path = isinstance(parameter.type, click.Path) or os.path.isfile(argument)  # noqa: PTH113  # never raises
            arguments.append(os.path.normcase(os.path.realpath(argument)) if is_path else argument)
    return arguments


def _list_input_paths(context: click.Context) -> Iterator[Path]:
    for parameter in context.command.params:
        if isinstance(parameter.type, click.Path) and not isinstance(parameter, OutputOption):
            value = context.params.get(parameter.name or "")
            values = value if isinstance(value, tuple) else (value,)
            yield from (Path(path) for path in values if path is not None)


def file_option[CommandT: Callable[..., Any]](
    flag: str, name: str, kind: str, **settings: Any
) -> Callable[[CommandT], CommandT]:
    """Add an option for a file that is claimed before the command starts. `kind` is a name in
    `k8sedu.outputs.kinds`, which is loaded only when the command runs.
    """

    def decorate(function: CommandT) -> CommandT:
        @functools.wraps(function)
        def run(**options: Any) -> Any:
            from k8sedu.outputs import kinds as output_kinds

            with _track_outputs():
                target = options[name]
                if target not in (None, "-"):
                    claimed_path = claim(Path(target), getattr(output_kinds, kind))
                    options[name] = type(target)(
                        claimed_path
                    )  # a str stays a str, and a Path a Path
                return function(**options)

        option = click.option(flag, name, cls=OutputOption, **settings)
        return guard_outputs(cast("CommandT", option(run)))

    return decorate


def outputs() -> Outputs:
    """Return the outputs of the running command."""
    return cast("Outputs", click.get_current_context().meta[OUTPUTS])


def claim(path: Path, kind: Kind, content: bytes | None = None) -> Path:
    """Make sure that the running command may write a file, and return the path to write."""
    if str(path) == "-":  # the file goes straight to the descriptor, and messages must stay out
        click.get_current_context().with_resource(redirect_stdout(sys.stderr))
    return outputs().claim(path, kind, content)


def format_as_json(values: Any) -> str:
    r"""Return values as indented JSON.

    >>> format_as_json({"leader": "n1"})
    '{\n  "leader": "n1"\n}\n'
    """
    return json.dumps(values, indent=2, allow_nan=False, ensure_ascii=False) + "\n"


def note(text: str) -> None:
    """Print a remark on standard error."""
    click.echo(f"note: {text}", err=True)


def write(text: str, target: str | None) -> None:
    """Write a string to a file, or to standard output for a dash. With `None`, do nothing."""
    if target == "-":
        click.echo(text, nl=False)
    elif target is not None:
        write_whole(Path(target), text)
        click.echo(f"{target}: written.", err=True)


def show(table: str, text: str, target: str | None) -> None:
    """Write the text to `target` if a target is given. Otherwise, print the table."""
    if target is None:
        click.echo(table)
    write(text, target)


def draw(chart: Axes | Figure, target: str) -> None:
    """Write a chart to an SVG, PNG or PDF file."""
    from k8sedu.stage.plots import charts

    charts.save(chart, target)
    click.echo(f"{target}: drawn.", err=True)
