"""Tests for the lists of commands: they are true, and they import no command."""

import importlib
import os
import pkgutil
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from k8sedu.cli import LazyGroup, main
from k8sedu.cli.summaries import SUMMARIES

SCRIPT = """
import sys
from k8sedu.cli import main
try:
    main(prog_name="k8sedu")
except SystemExit:
    print("\\nloaded:", *sys.modules)
"""


def run(*words: str, **variables: str) -> tuple[str, set[str]]:
    """Return what a call prints in a new process, and the modules that it loads from outside the
    standard library and click.
    """
    done = subprocess.run(
        [sys.executable, "-c", SCRIPT, *words],
        env=os.environ | variables,
        capture_output=True,
        text=True,
        check=True,
    )
    said, _, loaded = done.stdout.partition("\nloaded:")
    free = {*sys.stdlib_module_names, "click"}
    modules = {name for name in loaded.split() if name.partition(".")[0] not in free}
    return said + done.stderr, modules


@pytest.fixture(scope="module")
def for_the_version() -> set[str]:
    """Return the modules that `k8sedu --version` loads."""
    return run("--version")[1]


def list_paths(package: str, prefix: str = "") -> Iterator[str]:
    """Yield the words of every command that the modules of a package define."""
    for module in pkgutil.iter_modules(importlib.import_module(package).__path__):
        command = getattr(importlib.import_module(f"{package}.{module.name}"), "command", None)
        if isinstance(command, click.Command):
            yield from list_subcommands(command, prefix + module.name)


def list_subcommands(command: click.Command, path: str) -> Iterator[str]:
    """Yield the words of a command, and of all commands below it."""
    yield path
    if isinstance(command, LazyGroup):
        yield from list_paths(command.package, f"{path} ")
    elif isinstance(command, click.Group):
        for name, subcommand in command.commands.items():
            yield from list_subcommands(subcommand, f"{path} {name}")


def read_help(path: str) -> str:
    """Return a command's help as a terminal with 80 columns shows it."""
    words = [*path.split(), "--help"]
    return CliRunner().invoke(main, words, prog_name="k8sedu", terminal_width=78).output


def test_every_command_has_a_whole_summary() -> None:
    """Its group lists it in one line."""
    assert sorted(SUMMARIES) == sorted(list_paths("k8sedu.cli"))
    for path, summary in SUMMARIES.items():
        group, _, name = path.rpartition(" ")
        rows = [line.split(maxsplit=1) for line in read_help(group).splitlines()]
        assert [name, summary.text] in rows


@pytest.mark.parametrize("path", ["", *SUMMARIES])
def test_the_example_of_a_command_parses(
    path: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """With the files that it names, click accepts every argument. The command does not run."""
    monkeypatch.chdir(tmp_path)
    examples = re.findall(
        r"^  k8sedu (.*)", read_help(path).partition("  Example")[2], re.MULTILINE
    )
    assert examples
    for example in examples:
        assert example.startswith(path)
        words = shlex.split(example)
        for word in words:
            if word.endswith("/"):
                Path(word).mkdir()
            elif re.fullmatch(r"\w+\.[a-z]+", word):
                Path(word).touch()
        command = main
        while isinstance(command, click.Group):
            command = command.get_command(click.Context(command), words.pop(0))
        command.make_context(path, words).close()


@pytest.mark.parametrize(
    ("words", "expected", "more"),
    [
        (["--help"], "Let a class vote", set()),
        ([], "Let a class vote", set()),
        (["homwork"], "No such command 'homwork'", set()),
        (["kube", "--help"], "Run your own controller", {"k8sedu.cli.kube"}),
        (["etcd", "--help"], "Replay transcripts", {"k8sedu.cli.etcd"}),
        (["homework", "--help"], "Grade a folder", {"k8sedu.cli.homework"}),
    ],
)
def test_a_list_of_commands_imports_none_of_them(
    for_the_version: set[str], words: list[str], expected: str, more: set[str]
) -> None:
    """Help and a mistyped command load only what `--version` loads, and the group itself."""
    said, modules = run(*words)
    assert expected in said
    assert modules - for_the_version == more


def test_shell_completion_imports_no_command(for_the_version: set[str]) -> None:
    """The Tab key completes the name of a command without loading it."""
    said, modules = run(_K8SEDU_COMPLETE="bash_complete", COMP_WORDS="k8sedu p", COMP_CWORD="1")
    assert said.split() == ["plain,page", "plain,play", "plain,practice"]
    assert modules == for_the_version


@pytest.mark.parametrize(
    ("typed", "completed"),
    [("k8sedu --v", "--version"), ("k8sedu kube run --names", "--namespace")],
)
def test_options_are_completed(typed: str, completed: str) -> None:
    """Completion also knows the options of a group, and those of the real command."""
    variables = {
        "_K8SEDU_COMPLETE": "bash_complete",
        "COMP_WORDS": typed,
        "COMP_CWORD": str(typed.count(" ")),
    }
    answer = CliRunner().invoke(main, env=variables, prog_name="k8sedu")
    assert answer.output.split() == [f"plain,{completed}"]
