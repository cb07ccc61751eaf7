"""The private folder of a practice session, and the student's shell that runs in it."""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import IO, Any, Protocol

from k8sedu.course.practice import shells
from k8sedu.course.practice.channel import LEAVE, Channel, Command, Reply
from k8sedu.errors import K8sEduError
from k8sedu.host.files import write_whole
from k8sedu.host.operating_system import end_process, piped_lines, stop_handler
from k8sedu.kube.lab.served import environment_lines
from k8sedu.kube.practice.programs import strip_client_settings
from k8sedu.language import Words

ELSEWHERE = Words("To use another terminal as well", "如需同时使用另一个终端")
GRACE_S = 1.0


class ShellError(K8sEduError):
    """Raised if the student's shell cannot be started."""


class Session(Protocol):
    """What the commands in the shell talk to: one task, or an exam."""

    @property
    def words(self) -> tuple[str, ...]:
        """The names of the commands, without `quit` and `kubectl`."""

    def answer(self, command: Command) -> Reply:
        """Run one of the commands, or the built-in kubectl."""

    def tick(self) -> None:
        """Update the prompt. This method is called several times per second."""


class Workspace:
    """A folder that only the student can read, with the kubeconfig and a subfolder for each task.
    It is deleted at the end of a `with` block.
    """

    def __init__(self) -> None:
        self._temporary = tempfile.TemporaryDirectory(prefix="k8sedu-", ignore_cleanup_errors=True)
        self.root = Path(self._temporary.name)
        self.kubeconfig = self.root / "kubeconfig"
        """The path stays the same for the whole session; the file names the current cluster."""
        self.has_kubectl = shutil.which("kubectl") is not None
        self._published: dict[str, str] = {}

    def __enter__(self) -> Workspace:
        return self

    def __exit__(self, *_: object) -> None:
        self._temporary.cleanup()

    @property
    def advice(self) -> list[str]:
        """The lines that explain how to reach the cluster from another terminal."""
        lines = environment_lines(self.kubeconfig) if self.has_kubectl else []
        return [f"{ELSEWHERE.in_()}: {line}" for line in lines]

    def enter(self, folder: Path) -> None:
        """Name the folder that the shell enters at its start, and after the exit code `MOVE`."""
        self._write_for_shell("folder", str(folder))
        self._write_for_shell("folder-name", str(folder.relative_to(self.root)))

    def label(self, text: str, *, for_cmd: str) -> None:
        """Set the text in front of the prompt. cmd reads its text only when it enters a folder."""
        self._write_for_shell("prompt", text)
        self._write_for_shell("cmd-prompt", for_cmd)

    def _write_for_shell(self, name: str, text: str) -> None:
        if self._published.get(name) != text:
            write_whole(self.root / name, text)
            self._published[name] = text

    def run(
        self, session: Session, *, ask: Callable[[str], str], say: Callable[[str], object]
    ) -> None:
        """Run the student's shell, and answer its commands until it exits.

        Args:
            session: answers the commands.
            ask: returns the next line. With `input`, the shell reads the standard input itself.
            say: prints the output of each line that another `ask` has returned.

        Raises:
            ShellError: the shell cannot be started.
        """
        words = [*session.words, "quit"]
        if not self.has_kubectl:
            words.append("kubectl")
        environment = {
            **strip_client_settings(os.environ),
            **shells.install(self.root, words),
            "KUBECONFIG": str(self.kubeconfig),
            "KUBECACHEDIR": str(self.root / "cache"),
        }
        session.tick()
        with ExitStack() as stack:
            channel = Channel(self.root)
            stack.callback(channel.close)
            script = None if ask is input else _Script(ask, say, self.root / "output")
            shell = stack.enter_context(self._open_shell(environment, script))
            while shell.poll() is None:
                channel.serve_one(lambda command: _answer_command(command, session, script))
                session.tick()

    @contextmanager
    def _open_shell(
        self, environment: dict[str, str], script: _Script | None
    ) -> Iterator[subprocess.Popen[bytes]]:
        """Start the shell, and make sure that it has exited at the end."""
        user_shell = shells.own_shell(environment)
        with ExitStack() as stack:
            if script is not None:
                stack.callback(script.report)
                output = stack.enter_context(script.output.open("ab"))
                argv = shells.line_runner(self.root)
                shell = _start_process(argv, environment, stdout=output, stderr=output)
            elif sys.stdin is not None and sys.stdin.isatty():
                if threading.current_thread() is threading.main_thread():
                    stack.enter_context(stop_handler(_leave_ctrl_c_to_the_shell))
                argv = user_shell.call(self.root, is_interactive=True)
                shell = _start_process(
                    argv, environment | user_shell.redirection(self.root, environment)
                )
            else:
                argv = user_shell.call(self.root, is_interactive=False)
                shell = _start_process(argv, environment, stdin=subprocess.PIPE)
                arguments = (shell.stdin, user_shell.first_line)
                threading.Thread(target=_forward_stdin, args=arguments, daemon=True).start()
            stack.callback(end_process, shell, GRACE_S)
            yield shell


class _Script:
    """Lines that a Python function supplies. The output of each line is collected in a file."""

    def __init__(
        self, ask: Callable[[str], str], say: Callable[[str], object], output: Path
    ) -> None:
        self._ask = ask
        self._say = say
        self.output = output
        self._reported_bytes = 0

    def next_line(self) -> Reply:
        """Print the output of the previous line, and return the next line."""
        self.report()
        try:
            return Reply(self._ask("$ "))
        except EOFError:
            return Reply(code=1)
        except KeyboardInterrupt:
            return Reply()

    def report(self) -> None:
        """Print the output that is new."""
        new = self.output.read_bytes()[self._reported_bytes :]
        self._reported_bytes += len(new)
        if new:
            self._say(new.decode(errors="replace").replace("\r\n", "\n").removesuffix("\n"))


def _answer_command(command: Command, session: Session, script: _Script | None) -> Reply:
    """Run a command. An error is printed in the shell, and the session continues."""
    if command.words[0] == "quit":
        return Reply(code=LEAVE)
    if command.words[0] == "next-line" and script is not None:
        return script.next_line()
    try:
        session.tick()
        reply = session.answer(command)
        session.tick()
    except (K8sEduError, OSError) as error:
        return Reply(err=str(error), code=1)
    return reply


def _start_process(
    argv: list[str], environment: dict[str, str], **streams: Any
) -> subprocess.Popen[bytes]:
    try:
        return subprocess.Popen(argv, env=environment, **streams)
    except OSError as error:
        raise ShellError(f"cannot start the shell {argv[0]}: {error.strerror}") from None


def _forward_stdin(pipe: IO[bytes], first_line: str) -> None:
    """Pass the standard input on to a shell, after the line that defines the commands."""
    with suppress(OSError), pipe:  # the shell may exit before the input ends
        for lines in ([first_line], piped_lines()):
            for line in lines:
                pipe.write(f"{line}\n".encode(errors="replace"))
                pipe.flush()


def _leave_ctrl_c_to_the_shell(number: int, _frame: object) -> None:
    """Ctrl-C stops the command in the shell, not the session."""
    if number == signal.SIGTERM:
        raise KeyboardInterrupt
