"""The server side of `kubectl exec`: a single command, or an interactive shell.

With `-it … sh` the client sends keystrokes. The terminal echoes each character, runs a line when
you press Enter, and ends with Ctrl-D. A line that is not complete, such as `for i in 1 2; do`,
waits for the following ones.

In the simulation, the whole output of a command is available immediately. The terminal shows each
line at the time at which the command printed it, and stops when you press Ctrl-C.

No shell keeps running between lines. Each line runs in a new one, after a *setup script* that
repeats the earlier commands with a lasting effect, such as `cd` and assignments.
"""

import json
import re
from collections.abc import Callable
from posixpath import normpath
from typing import Any

from k8sedu.kube.images.inside import Output
from k8sedu.kube.images.shell.interactive import is_interactive, program_of, prompt_of_client
from k8sedu.kube.images.shell.running import ASSIGNMENT
from k8sedu.kube.images.shell.script import Command, Define, Do, Jump, read_script
from k8sedu.kube.images.shell.script_tokens import IncompleteError, ScriptError
from k8sedu.kube.kubelet.guesses import as_notice
from k8sedu.limits import EXEC_INPUT, MIB
from k8sedu.text.shell_words import split_leniently

OUT = 1
ERR = 2
STATUS = 3
"""The channels of `exec`: output, errors and exit status."""
CONTINUATION_PROMPT = "> "
"""The prompt after a line that is not complete."""
CD_PATTERN = re.compile(r"cd\s+([\w./-]*[\w./])\s*")
"""Matches a `cd` command whose path contains no variables."""
# ENTER and BACKSPACE each list two characters, either of which means that key.
ENTER = "\r\n"
BACKSPACE = "\x7f\b"
END = "\x04"  # Ctrl-D
INTERRUPT = "\x03"  # Ctrl-C
KEYS = re.compile(f"[^{ENTER}{BACKSPACE}{END}{INTERRUPT}]+|.", re.DOTALL)
"""Matches ordinary text, or one key that the terminal handles."""
MESSAGE_BYTES = 32 * 1024
"""The most output in one message."""
SETTINGS = {".", "alias", "cd", "eval", "set", "source", "trap", "umask"}
"""The built-in commands whose effect outlasts their line in a real shell."""
# Exit codes: 128 plus the number of SIGINT or SIGKILL.
INTERRUPTED = 130
KILLED = 137
READERS = re.compile(
    # The start of a command,
    r"(^|[;&|(]\s*|\b(?:do|then|exec|env|xargs|sudo)\s+)"
    # followed by a program that reads regardless of its arguments,
    r"(?:(?:tee|xargs|psql|mysql|mongosh?|read|dd|patch)\b"
    # or by a tar that extracts,
    r"|tar\s+-?-?(?:x|extract)"
    # or by a program that reads if it has only options: `cat > /a`, but not `cat /a`.
    r"|(?:cat|sh|bash|sort|wc|base64|sha256sum|md5sum|redis-cli)(?:\s+-\S*)*\s*($|[;&|>)]))"
)
"""Commands that read their input."""


class Terminal:
    r"""One `exec` session.

    >>> chunks = []
    >>> shell = Terminal(
    ...     ["sh"],
    ...     lambda words, _: Output(text=words[-1].upper()),
    ...     lambda channel, data: chunks.append(data),
    ...     is_keyboard=True,
    ... )
    >>> shell.begin(), shell.type(b"ls\r"), shell.type(b"exit\r")
    (False, False, True)
    >>> b"".join(chunks)[:20]
    b'/ # ls\r\nLS\r\n/ # exit'

    Args:
        words: the command.
        run: runs a command with an input. Returns None if the container is not running.
        write: sends data on a channel.
        is_keyboard: whether the client has a terminal.
        has_input: whether the client sends an input.
        pause: waits for some simulated milliseconds. Returns whether the user has pressed Ctrl-C in
            the meantime.
        prompt: returns the prompt of the shell in a folder.
        folder: the folder in which the shell begins.
        has_code: whether the client receives the exit code of a shell.
        container: the container. A command that kills its main process also ends the session.
    """

    def __init__(
        self,
        words: list[str],
        run: Callable[[list[str], bytes], Output | None],
        write: Callable[[int, bytes], None],
        *,
        is_keyboard: bool,
        has_input: bool = True,
        pause: Callable[[int], bool] = lambda _: False,
        prompt: Callable[[str], str] = lambda folder: f"{folder} # ",
        folder: str = "/",
        has_code: bool = True,
        container: str = "",
    ) -> None:
        self.words = words
        self.run = run
        self.write = write
        self.is_keyboard = is_keyboard
        self.pause = pause
        self.prompt = prompt
        self.has_code = has_code
        self.container = container
        self._is_killed = False
        self._folder = folder
        self._exit_code = 0
        """The exit code of the last command."""
        self.is_shell = is_interactive(words)
        self.has_input = has_input
        self.collects = has_input and not is_keyboard and reads_input(words)
        """Whether the command starts only after its whole input has arrived."""
        self._line = ""
        """The current input line."""
        self._setup_script = ""
        """The earlier lines that still affect the shell."""
        self._input = bytearray()
        """The input of a command."""
        self._is_refused = False
        """Whether the input is too large, so that the rest of it is discarded."""
        self._shown_notices: set[str] = set()
        """The notices that the user has seen."""
        self._incomplete_lines = ""
        """The lines of a command that is not complete yet."""
        self._outer_programs: list[tuple[list[str], str, str]] = []
        """The outer programs, from which the current one was started, with their earlier lines and
        folders.
        """

    @property
    def exit_code(self) -> int:
        """The code with which the shell exits: that of `exit`, or of the last command."""
        return self._exit_code

    def begin(self) -> bool:
        """Run the command, or start the shell. Return whether the session has ended."""
        if self.is_shell and not (self.has_input or self.is_keyboard):
            return self._end_session()  # without -i, the shell reads the end of its input at once
        if self.is_shell:
            self._show_prompt()
            return False
        if self.collects:
            return False
        self.write(STATUS, status_of(self._run_command(self.words)))
        return True

    def type(self, data: bytes) -> bool:
        """Process typed characters. Return whether the session has ended."""
        buffered_size = len(self._input) + len(self._incomplete_lines) + len(self._line)
        if not self._is_refused and buffered_size + len(data) > EXEC_INPUT.most * MIB:
            self._is_refused = True
            self._write_text(f"k8sedu: {EXEC_INPUT.error('the input is too large')}\n", ERR)
        if self._is_refused:
            return False  # kubectl loses the error if the connection closes while it is sending
        if not self.is_shell:
            self._input += data
            return False
        return self._handle_keys(data.decode(errors="ignore"))

    def _handle_keys(self, text: str) -> bool:
        """Pass typed text to the shell. Return whether the session has ended."""
        for keys in KEYS.findall(text):
            if keys == END:
                if not self._line and not self._return_to_outer_program():
                    return self._end_session()
            elif keys == INTERRUPT:
                self._line = self._incomplete_lines = ""
                self._write_text("^C\n")
                self._show_prompt()
            elif keys in BACKSPACE:
                self._write_text("\b \b" if self._line else "")
                self._line = self._line[:-1]
            elif keys in ENTER:
                if self._handle_enter():
                    return self._end_session()
            else:
                self._line += keys
                self._write_text(keys if self.is_keyboard else "")
        return False

    def end_of_input(self) -> bool:
        """Process the end of input."""
        if self._is_refused:
            self.write(STATUS, status_of(1))
            return True
        if not self.is_shell:
            self.write(STATUS, status_of(self._run_command(self.words, bytes(self._input))))
            return True
        if self._incomplete_lines or self._line.strip():
            self._exit_code = self._run_line(self._incomplete_lines + self._line)
        return self._end_session()

    def _handle_enter(self) -> bool:
        """Run the typed line. Return whether the session ends."""
        line = self._line.strip()
        self._line = ""
        self._write_text("\n" if self.is_keyboard else "")
        if line.split()[:1] in (["exit"], ["quit"]) and not self._incomplete_lines:
            code = line.partition(" ")[2].strip()
            if code.isdecimal() and len(code) < 10:
                self._exit_code = int(code) % 256
            return not self._return_to_outer_program()
        if (
            not self._incomplete_lines
            and self.is_keyboard
            and is_interactive(split_leniently(line))
        ):
            # The line starts a nested shell or client, which takes over the terminal.
            self._outer_programs.append((self.words, self._setup_script, self._folder))
            self.words = split_leniently(line)
        elif prompt_of_client(self.words):
            # Inside a client such as redis-cli, each line is run as the arguments of that client.
            if line and self._run_command([*self.words, *split_leniently(line)]) == INTERRUPTED:
                return False
        elif line or self._incomplete_lines:
            self._incomplete_lines += f"{line}\n"
            if is_complete(self._incomplete_lines):
                text = self._incomplete_lines.removesuffix("\n")
                self._incomplete_lines = ""
                self._exit_code = self._run_line(text)
                if self._is_killed:
                    return True
                if self._exit_code == INTERRUPTED:
                    return False  # the terminal shows ^C and the prompt when it reads the key
                self._keep_shell_state(text)
        self._show_prompt()
        return False

    def _run_line(self, text: str) -> int:
        """Run a line in a new shell, which first repeats what the earlier lines have set up."""
        shell = "bash" if program_of(self.words) == "bash" else "sh"
        # A subshell that exits with the previous code restores `$?`.
        last_code = f"(exit {self._exit_code})\n" if self._exit_code and "$?" in text else ""
        return self._run_command([shell, "-c", f"{self._setup_script}{last_code}{text}"])

    def _keep_shell_state(self, text: str) -> None:
        """Keep what a line has changed in the shell, or say that it is lost."""
        persistent = list_persistent_commands(text, fails=bool(self._exit_code))
        for command in persistent:
            self._setup_script += f"{command}\n"
            self._follow_cd(command)
        changes = _list_state_changes(text)
        # If a line with one command fails, as `cd /nowhere` does, nothing has changed.
        is_unchanged = bool(self._exit_code) and changes == [text]
        if lost_changes := [
            change for change in changes if change not in persistent and not is_unchanged
        ]:
            self._show_notice_once(
                f'in this simulation, "{lost_changes[0]}" has no effect on the following lines'
            )

    def _show_notice_once(self, notice: str) -> None:
        if notice not in self._shown_notices:
            self._shown_notices.add(notice)
            self._write_text(f"{as_notice(notice)}\n", OUT if self.is_keyboard else ERR)

    def _return_to_outer_program(self) -> bool:
        """Return to the program from which the current one was started. Return False if there is
        none.
        """
        if not self._outer_programs:
            return False
        self.words, self._setup_script, self._folder = self._outer_programs.pop()
        self._show_prompt()
        return True

    def _follow_cd(self, line: str) -> None:
        """Follow `cd`, so that the prompt shows the new folder."""
        if match := CD_PATTERN.fullmatch(line):
            target = match[1]
            self._folder = normpath(
                target if target.startswith("/") else f"{self._folder}/{target}"
            )

    def _show_prompt(self) -> None:
        if self.is_keyboard:
            main_prompt = prompt_of_client(self.words) or self.prompt(self._folder)
            self._write_text(CONTINUATION_PROMPT if self._incomplete_lines else main_prompt)

    def _end_session(self) -> bool:
        self.write(STATUS, status_of(self._exit_code if self.has_code else 0))
        return True

    def _run_command(self, argv: list[str], stdin: bytes = b"") -> int:
        """Run a command, and show its output at the times at which it was printed."""
        if self.is_keyboard and program_of(argv) == "redis-cli":
            # On a terminal, the real redis-cli formats its replies for people.
            argv = ["redis-cli", "--no-raw", *argv[1:]]
        output = self.run(argv, stdin) or Output(error="the container does not run", code=1)
        for notice in output.notices:
            self._show_notice_once(notice)
        # A command that ends at once, such as `kill 1`, exits before its container does.
        is_running = self.is_shell or output.takes_ms != 0
        if is_running and output.killed and output.killed == self.container:
            self._is_killed = True
            return KILLED
        if not output.pieces:  # the output has no times, so it appears at once
            self._write_text(f"{output.text}\n" if output.text else "")
            self._write_text(
                f"{output.error}\n" if output.error else "", OUT if self.is_keyboard else ERR
            )
            return output.code
        begin_ms = now_ms = output.began_ms
        for piece in output.pieces:
            if piece.at_ms > now_ms and self.pause(piece.at_ms - now_ms):
                return INTERRUPTED
            now_ms = max(now_ms, piece.at_ms)
            self._write_text(piece.text, ERR if piece.is_error and not self.is_keyboard else OUT)
        if output.takes_ms is None:  # the command never ends by itself
            while not self.pause(ENDLESS_MS):
                pass
            return INTERRUPTED
        remaining_ms = begin_ms + output.takes_ms - now_ms
        return INTERRUPTED if remaining_ms > 0 and self.pause(remaining_ms) else output.code

    def _write_text(self, text: str, channel: int = OUT) -> None:
        if text:
            terminal_text = text.replace("\n", "\r\n") if self.is_keyboard else text
            data = terminal_text.encode(errors="surrogateescape")
            for begin in range(0, len(data), MESSAGE_BYTES):
                self.write(channel, data[begin : begin + MESSAGE_BYTES])


ENDLESS_MS = 60_000
"""How often to check whether the user has interrupted a command that never ends."""


def reads_input(words: list[str]) -> bool:
    """Return whether a command reads its input.

    >>> [reads_input(text.split()) for text in ("cat", "cat /a", "tar xf - -C /", "ls")]
    [True, False, True, False]
    >>> reads_input(["sh", "-c", "cat > /a"]), reads_input(["sh", "-c", "cat /a | sort"])
    (True, False)
    """
    is_shell_script = words[1:2] == ["-c"] and len(words) > 2  # sh -c SCRIPT
    text = words[2] if is_shell_script else " ".join(words)
    # Only the first command of a pipeline gets the session's input.
    return READERS.search(text.partition("|")[0]) is not None


def list_persistent_commands(line: str, *, fails: bool = False) -> list[str]:
    """Return the commands in a line that affect the following lines. If the line fails, its last
    command has no effect.

    >>> (
    ...     list_persistent_commands("cd /data && ls"),
    ...     list_persistent_commands('TOKEN=$(cat ${FOLDER}/token); echo "$TOKEN"'),
    ... )
    (['cd /data'], ['TOKEN=$(cat ${FOLDER}/token)'])
    >>> (
    ...     list_persistent_commands("cd /nowhere", fails=True),
    ...     list_persistent_commands("A=1 env | sort"),
    ...     list_persistent_commands("(cd /data; ls)"),
    ... )
    ([], [], [])
    >>> list_persistent_commands("> /data/log")
    []
    """
    try:
        script = read_script(line)
    except ScriptError:
        return []
    if all(isinstance(instruction, Define) for instruction in script):  # only defines functions
        return [line]
    # A `Do` runs a pipeline. One with several commands, or in the background (`is_behind`), runs in
    # subshells and cannot change this shell.
    runs = [run for run in script if isinstance(run, Do) and len(run.commands) == 1]
    # `a && b` becomes a jump over b if a fails.
    and_jumps = [jump for jump in script if isinstance(jump, Jump) and jump.when == "failure"]
    has_other_constructs = len(runs) + len(and_jumps) < len(script)
    if has_other_constructs or (fails and and_jumps):
        # It is not known which of the commands have run.
        return []
    completed = runs[:-1] if fails else runs
    commands = [run.commands[0] for run in completed if not run.is_behind]
    return [" ".join(command.words) for command in commands if _only_changes_shell_state(command)]


def _list_state_changes(line: str) -> list[str]:
    """Return all commands in a line that may change the state of a real shell.

    >>> _list_state_changes("if true; then cd /data; fi; . ./settings; ls")
    ['cd /data', '. ./settings']
    """
    try:
        script = read_script(line)
    except ScriptError:
        return []
    commands = [run.commands[0] for run in script if isinstance(run, Do) and len(run.commands) == 1]
    return [
        " ".join(command.words)
        for command in commands
        if _only_changes_shell_state(command)
        or (len(command.words) > 1 and command.words[0] in SETTINGS)
    ]


def _only_changes_shell_state(command: Command) -> bool:
    """Return whether a command changes the folder or a variable of the shell, and nothing else."""
    if command.files or not command.words:  # `files` are its redirections
        return False
    name, *values = command.words
    return (
        name == "cd"
        or (name in {"export", "unset"} and bool(values))
        or all(ASSIGNMENT.fullmatch(word) for word in command.words)
    )


def is_complete(text: str) -> bool:
    r"""Return whether a shell would run these lines instead of waiting for more.

    >>> is_complete("for i in 1 2; do\n"), is_complete("for i in 1 2; do\necho $i\ndone\n")
    (False, True)
    """
    if text.endswith("\\\n"):
        return False
    try:
        read_script(text)
    except IncompleteError:
        return False
    except ScriptError:
        return True
    return True


def status_of(code: int) -> bytes:
    """Return the exit status in the form that kubectl reads.

    >>> status_of(0)
    b'{"metadata":{},"status":"Success"}'
    """
    status: dict[str, Any] = {"metadata": {}, "status": "Failure" if code else "Success"}
    if code:
        causes = [{"reason": "ExitCode", "message": str(code)}]
        status |= {
            "message": f"command terminated with non-zero exit code: exit status {code}",
            "reason": "NonZeroExitCode",
        }
        status |= {"details": {"causes": causes}}
    return json.dumps(status, separators=(",", ":")).encode()
