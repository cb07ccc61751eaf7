"""Find the student's shell, and start it with the commands of a practice session.

Each shell first reads the student's own startup files, and then one from the folder `startup`. The
student's files are never changed.
"""

import shutil
import sys
from collections.abc import Mapping, Sequence
from importlib.resources import files
from pathlib import Path
from typing import NamedTuple

from k8sedu.course.practice import client
from k8sedu.course.practice.channel import LEAVE, MOVE
from k8sedu.host.files import write_whole
from k8sedu.host.operating_system import is_windows
from k8sedu.kube.practice.programs import OVERRIDES

KINDS = {
    "bash": "bash",
    "zsh": "zsh",
    "fish": "fish",
    "sh": "sh",
    "dash": "sh",
    "ash": "sh",
    "pwsh": "powershell",
    "powershell": "powershell",
    "cmd": "cmd",
}
"""The name of a program → the kind of shell that it is."""
READ_PS1 = "Get-Content -Raw -LiteralPath $Env:K8SEDU_SESSION/{} | Invoke-Expression"
"""The default execution policy of Windows does not allow running a script as a file."""
INTERACTIVE = {
    "bash": ("--rcfile", "{session}/start.bash", "-i"),
    "zsh": ("-i",),
    "fish": ("--init-command", "source $K8SEDU_SESSION/start.fish"),
    "sh": ("-i",),
    "powershell": ("-NoLogo", "-NoExit", "-Command", READ_PS1.format("start.ps1")),
    "cmd": ("/K", "call", "{session}\\start.cmd"),
}
"""Kind of shell → its arguments in a terminal."""
PIPED = {
    "fish": INTERACTIVE["fish"],
    "powershell": ("-NoLogo", "-Command", "-"),
    "cmd": ("/Q", *INTERACTIVE["cmd"]),
}
"""Kind of shell → its arguments when it reads commands from a pipe."""
FIRST_LINES = {"fish": "", "powershell": READ_PS1.format("start.ps1"), "cmd": ""}
POSIX_FIRST_LINE = '. "$K8SEDU_SESSION/commands.sh"'
POSIX_PROGRAM = '#!/bin/sh\nexec "$K8SEDU_PYTHON" -I -S "$K8SEDU_CLIENT" {} "$@"\n'
CMD_PROGRAM = f"""\
@"%K8SEDU_PYTHON%" -I -S "%K8SEDU_CLIENT%" {{}} %*
@if %errorlevel% equ {LEAVE} exit 0
@if %errorlevel% equ {MOVE} call "%K8SEDU_SESSION%\\enter.cmd"
"""
CMD_FILES = {
    "start.cmd": """\
@set "KUBECONFIG=%K8SEDU_SESSION%\\kubeconfig"
@set "PATH=%K8SEDU_PROGRAMS%;%PATH%"
@call "%K8SEDU_SESSION%\\enter.cmd"
""",
    "enter.cmd": """\
@set /p K8SEDU_FOLDER=<"%K8SEDU_SESSION%\\folder-name"
@cd /d "%K8SEDU_SESSION%\\%K8SEDU_FOLDER%"
@set /p K8SEDU_LABEL=<"%K8SEDU_SESSION%\\cmd-prompt"
@prompt %K8SEDU_LABEL% $P$G
""",
}
"""cmd reads files in the console's code page, so these files contain no paths."""


class Shell(NamedTuple):
    """A shell on this machine: one of the values of `KINDS`, and the path of its program."""

    kind: str
    program: str

    def call(self, session: Path, *, is_interactive: bool) -> list[str]:
        """Return the command line that starts the shell."""
        arguments = INTERACTIVE[self.kind] if is_interactive else PIPED.get(self.kind, ())
        return [self.program, *(word.replace("{session}", str(session)) for word in arguments)]

    @property
    def first_line(self) -> str:
        """The line that must precede the commands from a pipe."""
        return FIRST_LINES.get(self.kind, POSIX_FIRST_LINE)

    def redirection(self, session: Path, environment: Mapping[str, str]) -> dict[str, str]:
        """Return the variables that make an interactive shell read the session's startup file."""
        if self.kind == "zsh":
            return {"ZDOTDIR": str(session), "K8SEDU_OWN_ZDOTDIR": environment.get("ZDOTDIR", "")}
        if self.kind == "sh":
            return {"ENV": str(session / "start.sh"), "K8SEDU_OWN_ENV": environment.get("ENV", "")}
        return {}


def own_shell(environment: Mapping[str, str]) -> Shell:
    """Return the shell that `SHELL` names. If that one is missing or unknown, return the system's
    usual shell. On Windows, only cmd sets `PROMPT`, so this variable shows which shell is in use.
    """
    fallbacks = ["bash"]
    if is_windows():
        fallbacks = ["cmd"] if "PROMPT" in environment else ["pwsh", "powershell"]
    for name in (environment.get("SHELL", ""), *fallbacks):
        kind = KINDS.get(Path(name).stem.lower())
        if kind is not None and (program := shutil.which(name)) is not None:
            return Shell(kind, program)
    return Shell("cmd", "cmd.exe") if is_windows() else Shell("sh", "/bin/sh")


def line_runner(session: Path) -> list[str]:
    """Return the command line of a shell that asks the session for one line at a time."""
    if is_windows():
        return ["powershell", "-NoProfile", "-Command", READ_PS1.format("lines.ps1")]
    return ["/bin/sh", str(session / "lines.sh")]


def install(session: Path, words: Sequence[str]) -> dict[str, str]:
    """Write the startup files and a program for each command into a session's folder. Return the
    environment variables that they need.
    """
    for source in (files(__package__) / "startup").iterdir():
        name = f".{source.name}" if source.name.startswith("zsh") else source.name
        write_whole(session / name, source.read_text(encoding="utf-8"))
    write_whole(session / "words", "".join(f"{word}\n" for word in words))
    write_whole(session / "overrides", "".join(f"{name}\n" for name in OVERRIDES))
    programs = session / "bin"
    programs.mkdir()
    scripts = {word: POSIX_PROGRAM.format(word) for word in words}
    for word, script in {**scripts, "k": '#!/bin/sh\nexec kubectl "$@"\n'}.items():
        write_whole(programs / word, script)
        (programs / word).chmod(0o700)
    if is_windows():
        _install_for_cmd(session, words)
    return {
        "K8SEDU_SESSION": str(session),
        "K8SEDU_PROGRAMS": str(programs),
        "K8SEDU_PYTHON": sys.executable,
        "K8SEDU_CLIENT": client.__file__,
    }


def _install_for_cmd(session: Path, words: Sequence[str]) -> None:
    scripts = {f"bin/{word}.cmd": CMD_PROGRAM.format(word) for word in words}
    for name, script in {**CMD_FILES, **scripts, "bin/k.cmd": "@kubectl %*\n"}.items():
        write_whole(session / name, script.replace("\n", "\r\n"))
