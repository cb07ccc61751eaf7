"""The reference of the command line, from the same values as `--help`."""

import inspect
import textwrap
from collections.abc import Iterator

import click

from generator.markdown import anchor, code, prose, table
from k8sedu.cli import main


def contexts(context: click.Context | None = None) -> Iterator[click.Context]:
    """Yield the context of every command, each group before its commands."""
    context = context or click.Context(main, info_name="k8sedu")
    yield context
    if isinstance(context.command, click.Group):
        for name in context.command.list_commands(context):
            command = context.command.get_command(context, name)
            if command is not None and not command.hidden:
                yield from contexts(click.Context(command, context, name))


def page() -> str:
    """Return a table of all commands, and a section for each."""
    every = list(contexts())
    rows = [
        (
            f"[`{context.command_path}`](#{anchor(context.command_path)})",
            prose(context.command.get_short_help_str(200)),
        )
        for context in every
        if not isinstance(context.command, click.Group)
    ]
    return "\n".join([table(("command", "what it does"), rows), *map(_section, every)])


def _section(context: click.Context) -> str:
    command, path = context.command, context.command_path
    level = "##" if len(path.split()) <= 2 else "###"
    usage = " ".join([path, *command.collect_usage_pieces(context)])
    records = filter(None, (parameter.get_help_record(context) for parameter in command.params))
    options = [(f"`{spelling}`", _plain(meaning)) for spelling, meaning in records if meaning]
    parts = [f"{level} {path}\n", code(usage), _help(command.help or "")]
    if options:
        parts.append(table(("option", "meaning"), options))
    return "\n".join([*parts, _help(command.epilog or "")])


def _help(text: str) -> str:
    r"""Convert a help text. Click keeps the lines of a paragraph that starts with `\b`."""
    paragraphs = inspect.cleandoc(text).partition("\f")[0].split("\n\n")
    return "\n".join(
        code(textwrap.dedent(paragraph.partition("\n")[2]))
        if paragraph.lstrip(" ").startswith("\b")
        else _plain(paragraph) + "\n"
        for paragraph in paragraphs
    )


def _plain(text: str) -> str:
    """Escape a help text, in which `*` is a wildcard and not emphasis."""
    return prose(text if "`" in text else text.replace("*", r"\*"))
