"""The options and the output of `kube.api.reader` in the `k8sedu kube` commands."""

import re
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource

from k8sedu.errors import K8sEduError
from k8sedu.host.files import MAX_FILE_BYTES
from k8sedu.kube.api import reader
from k8sedu.kube.api.sources import read_texts

MAX_PRINTED_ERRORS = 20
"""Maximum number of errors printed; the others are only counted."""
LEVELS = {
    "strict": "strict",
    "true": "strict",
    "warn": "warn",
    "ignore": "ignore",
    "false": "ignore",
}
"""Value of `--validate` → its meaning, as in kubectl."""


class InputError(K8sEduError, ValueError):
    """Raised for files that a cluster would reject; the message has one line per error."""


def validate_option[CommandT: Callable[..., Any]](command: CommandT) -> CommandT:
    """Add kubectl's `--validate` option to a command."""
    return click.option(
        "--validate",
        is_flag=False,
        flag_value="strict",
        default="strict",
        show_default=True,
        type=click.Choice(list(LEVELS), case_sensitive=False),
        callback=lambda _context, _parameter, level: LEVELS[level],
        help="How to handle unknown fields, as in kubectl: reject the file, warn, or ignore them.",
    )(command)


def release_option() -> int | None:
    """Return the minor version from `--release`, or None if the option was not given. A manifest
    can be too new only for a release that the user has chosen.
    """
    context = click.get_current_context()
    match = re.fullmatch(r"v?1\.(\d{1,3})(\..*)?", str(context.params.get("release", "")))
    if match and context.get_parameter_source("release") is not ParameterSource.DEFAULT:
        return int(match[1])
    return None


def read_input_texts(
    paths: Iterable[Path], *, max_bytes: int = MAX_FILE_BYTES
) -> Iterator[tuple[str, str]]:
    """Yield the name and text of each file. For a folder, yield all non-empty manifests in it; for
    a dash, standard input.
    """
    for path in paths:
        yield from read_texts(path, print_warning, most_bytes=max_bytes)


def print_warning(sentence: object) -> None:
    """Print a warning about a manifest."""
    click.echo(f"Warning: {sentence}", err=True)


class Reader(reader.Reader):
    """Reads the input files of a command."""

    def finish(self) -> None:
        """Print warnings and skipped objects; raise an error if a file is invalid.

        Raises:
            InputError: a file is invalid; the message has one line per error.
        """
        for line in _truncate_lines([f"Warning: {sentence}" for sentence in self.warnings]):
            click.echo(line, err=True)
        if self.custom:
            click.echo(reader.describe_custom(self.custom), err=True)
        self.warnings.clear()
        self.custom.clear()
        if lines := _truncate_lines([str(fault) for fault in self.faults]):
            # This phrase is Kubernetes' own, for an unknown or duplicate field.
            if any("strict decoding error" in str(fault) for fault in self.faults):
                lines.append(
                    "A cluster ignores such fields; --validate=false ignores them here, too."
                )
            raise InputError("\n".join(lines))


def _truncate_lines(lines: list[str]) -> list[str]:
    """Return the first `MAX_PRINTED_ERRORS` lines and the number of the others."""
    if len(lines) <= MAX_PRINTED_ERRORS:
        return lines
    return [*lines[:MAX_PRINTED_ERRORS], f"… and {len(lines) - MAX_PRINTED_ERRORS} more"]
