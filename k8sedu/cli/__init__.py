"""The command line: `k8sedu lab`, `follow`, `play`, `doctor`, and a group per system.

Each command is a module in this folder with the command's name; it defines a click command called
`command`. To add a command, add a file, and a line in `summaries`. A module is imported only when
its command is called, so `k8sedu --help` is fast. A system's commands are in this folder, not in
the system's folder, because a file with a plain name in that folder belongs to the system's core.

Exit codes: 0 for success, 1 for a problem with the content (a damaged file, a missing part), 2 if
an argument or option is not valid. k8sedu prints an error as one sentence on standard error,
without a traceback, because the mistake is not in Python code.
"""

import importlib
import os
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from k8sedu import K8sEduError, __version__
from k8sedu.cli.summaries import HELP_SECTIONS, SUMMARIES
from k8sedu.host.interrupts import INTERRUPTED, exit_on_ctrl_c
from k8sedu.host.operating_system import prepare_streams
from k8sedu.text.control_characters import escape_controls

if TYPE_CHECKING:
    from click.shell_completion import CompletionItem

FIRST_STEPS = """Examples:

\b
k8sedu lab
k8sedu follow web.yaml
k8sedu slides raft
k8sedu homework release core --students class.csv

Add --help to any command to see its options and an example.
"""


@contextmanager
def interruptible() -> Iterator[None]:
    """Exit on Ctrl-C with a message instead of a traceback. Use it for long work that writes its
    result at the end.
    """
    message = "Interrupted: nothing was written."
    try:
        with exit_on_ctrl_c(message):
            yield
    except KeyboardInterrupt:  # raised without a signal
        click.echo(message, err=True)
        sys.exit(INTERRUPTED)


def check_output_folder(
    _context: click.Context, _parameter: click.Parameter, target: str | None
) -> str | None:
    """Reject an output path whose folder does not exist, before the long work starts."""
    if target not in (None, "-") and not Path(target).parent.is_dir():
        raise click.BadParameter(
            f"cannot write {Path(target).name!r}: the folder {str(Path(target).parent)!r} does not"
            " exist."
        )
    return target


class InputFile(click.Path):
    """An input file. A dash means standard input, which is saved to a temporary file because some
    commands read their input twice.
    """

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """Return the path of the file."""
        if str(value) == "-" and ctx is not None:
            folder = ctx.with_resource(tempfile.TemporaryDirectory())
            saved_input = Path(folder, "standard-input")
            saved_input.write_bytes(sys.stdin.buffer.read())
            value = saved_input
        return super().convert(value, param, ctx)


def _add_help(command: click.Command, path: str) -> None:
    """Give a command and its subcommands their summaries and examples."""
    summary = SUMMARIES[path]
    command.short_help = summary.text
    # Click does not rewrap a paragraph that begins with \b.
    example = f"Example:\n\n\b\nk8sedu {path} {summary.arguments}".rstrip()
    # A command can be looked up twice, and must not get its example twice.
    own_epilog = (command.epilog or "").removesuffix(example).rstrip()
    command.epilog = f"{own_epilog}\n\n{example}".lstrip()
    if isinstance(command, click.Group):
        for name, subcommand in command.commands.items():
            _add_help(subcommand, f"{path} {name}")


class LazyGroup(click.Group):
    """A command group whose commands are modules of `package`; by default, modules in this folder.

    `commands` holds only placeholders with a name and a summary, which is all that help, shell
    completion and the suggestion for a mistyped name need.
    """

    package = __name__

    def __init__(self, *args: Any, **settings: Any) -> None:
        super().__init__(*args, **settings)
        self.path = self.package.removeprefix(__name__).lstrip(".")
        for path, summary in SUMMARIES.items():
            group, _, name = path.rpartition(" ")
            if group == self.path:
                self.add_command(click.Command(name, short_help=summary.text))

    def list_commands(self, ctx: click.Context) -> list[str]:  # noqa: ARG002 (click's signature)
        """List the commands without importing them."""
        return list(self.commands)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """Import one command."""
        if cmd_name not in self.list_commands(ctx):
            return None
        with exit_on_ctrl_c("Interrupted."):
            command: click.Command = importlib.import_module(f"{self.package}.{cmd_name}").command
        _add_help(command, f"{self.path} {cmd_name}".lstrip())
        return command

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:  # noqa: ARG002 (click's signature)
        """Write the list of commands without importing them."""
        width = max(map(len, self.commands))
        sections = {"Commands": tuple(self.commands)} if self.path else HELP_SECTIONS
        for heading, names in sections.items():
            rows = [(name.ljust(width), self.commands[name].get_short_help_str()) for name in names]
            with formatter.section(heading):
                formatter.write_dl(rows)

    def shell_complete(self, ctx: click.Context, incomplete: str) -> list[CompletionItem]:
        """Complete the name of a command or an option without importing the commands."""
        from click.shell_completion import CompletionItem

        names = [
            CompletionItem(name, help=placeholder.get_short_help_str())
            for name, placeholder in sorted(self.commands.items())
            if name.startswith(incomplete)
        ]
        return names + click.Command.shell_complete(self, ctx, incomplete)


class Commands(LazyGroup):
    """The top-level group. It prints the errors of all commands."""

    def invoke(self, ctx: click.Context) -> object:
        """Run the command; print an error as one sentence."""
        prepare_streams(os.environ)
        try:
            return super().invoke(ctx)
        except KeyboardInterrupt:
            click.echo("Interrupted.", err=True)
            sys.exit(INTERRUPTED)
        except K8sEduError as error:
            raise click.ClickException(escape_controls(str(error))) from error
        except MemoryError:
            raise click.ClickException(
                "this command needs more memory than the process may use; try a smaller input or a"
                " shorter run"
            ) from None
        except OSError as error:
            if error.filename is None:
                raise
            raise click.ClickException(f"{error.filename}: {error.strerror}") from error


@click.command(
    cls=Commands, epilog=FIRST_STEPS, context_settings={"help_option_names": ["-h", "--help"]}
)
@click.version_option(__version__, prog_name="k8sedu")
def main() -> None:
    """See how Kubernetes works: run it, step it, break it, replay it."""
