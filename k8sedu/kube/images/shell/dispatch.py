"""Finds what a command's first word names, and runs it: a built-in command, the program of a
well-known image, a tool, a network client, a script file, or an unknown program.
"""

import re
from shlex import join
from typing import Protocol

from k8sedu.kube.images.file_modes import may_run
from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.installed import CLIENTS, SERVER_PROGRAMS, lacks
from k8sedu.kube.images.shell import nginx
from k8sedu.kube.images.shell.agnhost import run_agnhost
from k8sedu.kube.images.shell.builtin_commands import Interpreter, run_builtin, run_file
from k8sedu.kube.images.shell.redirection import run_network_client
from k8sedu.kube.images.shell.script_words import is_path
from k8sedu.kube.images.shell.system_tools import ping
from k8sedu.kube.images.shell.text_tools import options
from k8sedu.kube.images.shell.tools import TOOLS, run_tool
from k8sedu.kube.images.shell.unknown_programs import NOT_FOUND, UnknownPrograms

ENDS_PING = re.compile(r"-[4nq]*[cw]|--line")
"""The options with which `ping` ends by itself, such as `-c3` or `-qw5`."""


class CommandHost(Interpreter, Protocol):
    """The parts of a script that its programs can change."""

    unknown: UnknownPrograms
    killed: str
    """The container whose process the script has killed, if any."""


def dispatch_command(script: CommandHost, words: list[str], inside: Inside) -> Output:
    """Run one command with its arguments. No words are the same as `:`, which does nothing."""
    name = words[0].rpartition("/")[2] if words else ":"
    if words and lacks(inside.site.container, words[0]) and not is_path(words[0], inside):
        return _report_missing(script, words[0])
    if (output := run_builtin(script, inside, words or [name])) is not None:
        return output
    if "-s" in words and words[-1] in {"quit", "stop"}:  # nginx -s quit
        words = ["killall", name]
        name = "killall"
    if (output := _run_image_program(script, name, words, inside)) is not None:
        return output
    if name in TOOLS:
        # `inside` still lists a process that this script has just killed.
        survivors = tuple(
            process
            for process in inside.processes
            if not script.killed or process.container != script.killed
        )
        result = run_tool(name, inside._replace(processes=survivors), words[1:])
        script.killed = result.killed or script.killed
        return result
    # `nc -l` listens, so it is not a client.
    if name in CLIENTS and not (name == "nc" and "l" in options(words)[0]):
        script.unknown.is_unsure |= not inside.is_served
        return run_network_client([name, *words[1:]], inside)
    if is_path(words[0], inside):
        return _run_if_executable(script, words, inside)
    return run_unsupported(script, f'"{words[0]}"', words[0])


def _run_if_executable(script: CommandHost, words: list[str], inside: Inside) -> Output:
    """Run a file as a script."""
    if inside.content(words[0]) is None:
        return script.frame.dialect.failure("folder", words[0])
    if not may_run(inside.files, inside.site, inside.path(words[0])):
        return script.frame.dialect.failure("mode", words[0])
    return run_file(script, inside, words)


def _run_image_program(
    script: CommandHost, name: str, words: list[str], inside: Inside
) -> Output | None:
    """Run a program of a well-known image. Return None for any other."""
    if name.startswith("agnhost") and words[0].startswith(("/", "agnhost")):
        output = run_agnhost(script, inside, words)
        return script.unknown.serve(words) if output is None else output
    if name == "which":
        return script.unknown.where(inside.site.container, words[1:])
    if name == "nginx" and (output := nginx.command(inside, words[1:])) is not None:
        return output
    if name == "ping" and words[1:] and not any(map(ENDS_PING.match, words)):
        # Print only the heading now. Only a script can pause, so a loop prints the replies.
        output = ping(inside, words[1:])
        loop = f"for n in $(seq 0 999); do ping --line $n {join(words[-1:])}; sleep 1; done"
        script.stack.insert(loop if not output.code else f"exit {output.code}")
        return output
    # Only a container's own script starts servers, and not if its programs are set to take no time.
    is_server = name in SERVER_PROGRAMS and script.unknown.is_main
    return script.unknown.serve(words) if is_server and script.unknown.works_ms != 0 else None


def _report_missing(script: CommandHost, program: str) -> Output:
    """Report that a program does not exist."""
    if script.frame.dialect.name:
        return script.frame.dialect.failure("path" if "/" in program else "program", program)
    return script.unknown.missing(program, in_shell=len(script.stack.frames) > 1)


def run_unsupported(script: CommandHost, description: str, program: str = "") -> Output:
    """Handle a program or a syntax that this simulation does not support."""
    name = program.rpartition("/")[2]
    output = script.unknown.run(description, name, in_shell=len(script.stack.frames) > 1)
    if output.code == NOT_FOUND and script.frame.dialect.name:
        return _report_missing(script, program)
    return output
