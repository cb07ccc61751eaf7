"""Printed commands keep every path in one word, whatever characters it has."""

import os
import subprocess

import pytest

from k8sedu.text.shell_words import command_lines, variable_lines


@pytest.mark.skipif(os.name != "posix", reason="needs a POSIX shell")
@pytest.mark.parametrize("path", ["/a b", "/Ann's", '/"$HOME"`id`', "/a;b&c#d*", "/集群\\"])
def test_a_posix_shell_reads_the_path_back(path: str) -> None:
    """The real shell gets the same text, in a variable and as an argument."""
    lines = [
        *variable_lines("A", path, "linux"),
        *command_lines(["printf", "%s|", path], "linux"),
        'printf %s "$A"',
    ]
    assert subprocess.check_output(["sh", "-c", "\n".join(lines)]).decode() == f"{path}|{path}"


def test_windows_gets_a_line_for_each_shell() -> None:
    """PowerShell expands nothing, cmd splits nothing, and the labels are comments."""
    assert variable_lines("A", r"C:\R&D $x`“y”", "win32") == [
        r'$Env:A = "C:\R&D `$x```“y`”"    # PowerShell',
        r'set "A=C:\R&D $x`“y”"    & rem cmd',
    ]
