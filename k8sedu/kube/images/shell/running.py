"""A running script, with its current position and the time when it continues.

    touch /tmp/healthy; sleep 30; rm -f /tmp/healthy; sleep 600

The script pauses while `sleep` runs. The simulation reads `next_ms` and calls `go_on` at that time.
This executes everything up to the next pause at once.

Other files have the state that outlasts a command: the running shells (`call_stack`), the time
(`script_clock`), the output (`script_output`), `signals`, and programs that this simulation does
not support (`unknown_programs`).

A *frame* is a shell, or (`is_part`) a function, group or `eval` within one. Its `place` is the
index of the next instruction in its `code`, and its `files` are its redirections. A command that
starts a frame only pushes it on the stack; later steps run it. `takes_ms=None` means that a command
does not end by itself, and `follows` is the file of a running `tail -f`.

Source: POSIX, "Shell Command Language"; what BusyBox's shell prints.
"""

from functools import partial
from shlex import join
from typing import Literal

from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.shell.builtin_commands import (
    timeout_exit_code,
)
from k8sedu.kube.images.shell.call_stack import CallStack, Frame, Input
from k8sedu.kube.images.shell.dispatch import dispatch_command, run_unsupported
from k8sedu.kube.images.shell.expansion import (
    Scope,
    calculate,
    document_of,
    text_of,
)
from k8sedu.kube.images.shell.notices import report_shell_differences
from k8sedu.kube.images.shell.redirection import open_redirections, redirect_output
from k8sedu.kube.images.shell.script import TRUE, Command, Do, read_script
from k8sedu.kube.images.shell.script_clock import MAX_AT_ONCE_STEPS, ScriptClock
from k8sedu.kube.images.shell.script_dialects import NO_FILE
from k8sedu.kube.images.shell.script_output import ScriptOutput, check_growth, follow_notices
from k8sedu.kube.images.shell.script_tokens import HERE, ScriptError, UnknownFormError
from k8sedu.kube.images.shell.script_words import ASSIGNMENT as ASSIGNMENT  # noqa: PLC0414 (its public place)
from k8sedu.kube.images.shell.script_words import (
    MAX_VARIABLE_LENGTH,
    assignments,
    execute_control_flow,
    literal,
    needs_subshell,
    special_value,
    words_of,
)
from k8sedu.kube.images.shell.signals import Signals
from k8sedu.kube.images.shell.text_tools import PIPED_ONCE, stops_reading
from k8sedu.kube.images.shell.unknown_files import tolerate_missing_image_files
from k8sedu.kube.images.shell.unknown_programs import UnknownPrograms
from k8sedu.kube.kubelet.volumes import ReadOnlyError

AT_ONCE_MS = 60_000
"""The maximum simulated time of a command that has to finish at once."""
type Position = Literal["alone", "early", "last", "behind"]
"""Where a command runs: "alone" without a pipe, "early" before a `|`, "last" at the end of a pipe,
or "behind", which is alone in the background (`&`).
"""
JOBS_END = "sh: in this simulation, commands in the background (&) end with the command line\n"
MAX_BACKGROUND_JOBS = 50
"""The maximum number of loops, groups and functions in the background."""


class Script:
    """One run of a command, which may be a whole script.

    >>> from k8sedu.kube.kubelet.volumes import Files, Site
    >>> from k8sedu.kube.api.objects.pod import Container, Pod
    >>> inside = Inside(Site(Pod(), Container(name="app"), "1"), Files(), {"HOSTNAME": "web"})
    >>> script = Script(["sh", "-c", "for i in 1 2; do echo $i; sleep 5; done; exit 3"])
    >>> while script.next_ms is not None:
    ...     script.go_on(inside._replace(now_ms=script.next_ms))
    ...     print(script.now_ms, script.text.split(), script.exit_code)
    0 ['1'] None
    5000 ['1', '2'] None
    10000 ['1', '2'] 3

    Args:
        words: the command.
        now_ms: the time when it begins.
        works_ms: how long an unknown program runs, or None if it runs forever.
        is_main: whether it is the container's own program. Any other script fails at an unknown
            command.
    """

    def __init__(
        self,
        words: list[str],
        *,
        now_ms: int = 0,
        works_ms: int | None = None,
        is_main: bool = True,
    ) -> None:
        self.words = words
        self.stack = CallStack()
        self.signals = Signals()
        self.clock = ScriptClock(now_ms)
        self.output = ScriptOutput()
        self.unknown = UnknownPrograms(works_ms=works_ms, is_main=is_main)
        self.input = Input()
        """The standard input of the current command."""
        self.exit_code: int | None = None
        """The exit code, or None while the script is running."""
        self.killed = ""
        """The container whose process the script has killed."""
        self.jobs: list[Script] = []
        """The loops, groups and functions that run in the background."""
        self._may_fork = True
        self._substitution_exit_code = 0
        """The exit code of the latest `$(…)`, which is also that of an assignment."""

    @property
    def now_ms(self) -> int:
        """The simulated time that the script has reached."""
        return self.clock.now_ms

    @property
    def next_ms(self) -> int | None:
        """The time when the script continues, or None if it does not continue by itself."""
        if not self.jobs:
            return self.clock.next_ms
        times = (self.clock.next_ms, *(job.next_ms for job in self.jobs))
        return min((time_ms for time_ms in times if time_ms is not None), default=None)

    @property
    def text(self) -> str:
        """The complete output, without errors."""
        return self.output.text

    @property
    def is_skippable(self) -> bool:
        """Return whether the script can be skipped until its output is read."""
        return self.stack.is_in_skippable_loop and not (self.signals.is_any_caught or self.jobs)

    @property
    def frame(self) -> Frame:
        """The innermost shell."""
        return self.stack.frame

    # -- time --------------------------------------------------------------------------------------

    def go_on(self, inside: Inside) -> None:
        """Execute everything up to the next pause, also in the background."""
        self.output.now_ms = inside.now_ms
        if self.jobs:
            self._run_jobs(inside)
            if not self.output.follows and not _is_due(self.clock.next_ms, inside):
                return
        # End the shells whose `timeout` has expired, without running their EXIT traps.
        while (ends_ms := self.stack.ends_ms) is not None and ends_ms <= inside.now_ms:
            self.output.follows = ""
            self.clock.next_ms = None
            self.frame.at_exit = ""
            self.leave(timeout_exit_code(inside))
        if self.exit_code is None:
            self._run_until_pause(inside)
        if (ends_ms := self.stack.ends_ms) is not None:
            self.clock.next_ms = min(self.clock.next_ms or ends_ms, ends_ms)

    def _run_jobs(self, inside: Inside) -> None:
        """Continue the jobs that are due. When the last one has ended, `wait` returns."""
        for job in self.jobs:
            if _is_due(job.next_ms, inside):
                job.go_on(inside)
            self.output.written += job.output.written
            self.unknown.remarks += job.unknown.remarks
            self.unknown.is_program |= job.unknown.is_program
            self.unknown.server = job.unknown.server or self.unknown.server
            job.output.written = []
            job.unknown.remarks = []
        self.jobs = [job for job in self.jobs if job.exit_code is None]
        if not self.jobs and self.signals.is_waiting and self.clock.background_ms is not None:
            self.clock.next_ms = max(inside.now_ms, self.clock.background_ms)

    def _start_job(self, frame: Frame) -> None:
        """Run a frame in the background."""
        if not self._may_fork or len(self.jobs) >= MAX_BACKGROUND_JOBS:
            raise UnknownFormError("so many nested commands in the background (&)")
        unknown = self.unknown
        job = Script([], now_ms=self.now_ms, works_ms=unknown.works_ms, is_main=unknown.is_main)
        job._may_fork = False
        frame.is_part = False
        job.stack.enter(frame)
        self.jobs.append(job)

    def _run_until_pause(self, inside: Inside) -> None:
        self.clock.begin(inside.now_ms)
        self.signals.is_waiting = False
        if self.output.follows:
            self.output.catch_up(inside)
            return
        if not self.stack.frames:
            # This is the first call. The outermost frame consists of the command alone.
            environment = inside.environment
            stdin = Input(inside.given)
            code = (Do((literal(self.words),)),)
            self.stack.enter(Frame(code, dict(environment), set(environment), input=stdin))
        while self.clock.count_step():
            if self.exit_code is not None or not self._run_step(inside):
                return
        self.clock.pause_busy_script()

    def stop(self) -> None:
        """Stop the script, because its container has terminated."""
        self.clock.next_ms = None
        self.output.follows = ""
        self.jobs = []

    def signal(self, name: str, now_ms: int) -> bool:
        """Receive a signal. Return whether the script has a trap for it, which runs after the
        current command.
        """
        is_caught = self.signals.catch(name)
        if is_caught and self.signals.is_waiting:
            self.clock.next_ms = now_ms
        return is_caught

    def exit(self, code: int) -> None:
        """End the innermost shell."""
        while self.frame.is_part:
            self.stack.pop()
        self.leave(code)

    def leave(self, code: int) -> None:
        """End the innermost frame. The enclosing one continues; if there is none, the script has
        ended.
        """
        frame = self.frame
        if frame.at_exit:
            # Run the EXIT trap in place of the remaining code. Its `exit` leads back here.
            sets_code = f"(exit {code}) && :"  # for `$?` in the trap
            frame.code = read_script(f"{sets_code}; eval {join([frame.at_exit])}; exit {code}")
            frame.place = 0
            frame.at_exit = ""
            return
        ended = self.stack.pop()
        code = code or ended.pipe_code
        if self.stack.frames:
            self._record_exit_code(
                int(not code) if ended.is_negated else code, is_tested=ended.is_tested
            )
        else:
            if self.jobs and not self.unknown.is_main:
                self.output.write(JOBS_END, is_error=True)
            self.exit_code = code
            self.jobs = []

    def _run_step(self, inside: Inside) -> bool:
        """Execute one instruction. Return whether the next one follows without a pause."""
        try:
            return self._execute_instruction(inside)
        except UnknownFormError as error:
            if inside.tell is not None and not self.unknown.is_main:
                inside.tell(f"this simulation does not support {error} in shell scripts")
            return self._finish_pipeline(
                run_unsupported(self, str(error)), TRUE, self.frame, inside
            )
        except (ScriptError, RecursionError) as error:
            failure = self.frame.dialect.fatal(error)
            self._print_output(failure, inside)
            self.exit(failure.code)
            return True

    def _execute_instruction(self, inside: Inside) -> bool:
        frame = self.frame
        trap = self.signals.take()
        if trap is not None:
            self.stack.insert(trap)
        elif frame.place >= len(frame.code):
            self.leave(int(frame.variables.get("?", "0")))
        else:
            instruction = frame.code[frame.place]
            frame.place += 1
            if isinstance(instruction, Do):
                output = self._run_pipeline(instruction, inside)
                return self._finish_pipeline(output, instruction, frame, inside)
            next_index = frame.place
            execute_control_flow(frame, instruction, lambda: self.scope(inside))
            if frame.place < next_index:  # the next round of a loop begins
                self.clock.count_round()
        return True

    # -- commands ----------------------------------------------------------------------------------

    def _finish_pipeline(self, output: Output, pipeline: Do, frame: Frame, inside: Inside) -> bool:
        """Print the output of a pipe that `frame` has run, and store its exit code. Return whether
        the script continues without a pause.
        """
        self._print_output(output, inside)
        if pipeline.is_behind:
            if self.stack.frames[-2:-1] == [frame]:  # the command has entered a nested frame
                self._start_job(self.stack.frames.pop())
            self.clock.spend_in_background(output.takes_ms)
            frame.variables["!"] = str(inside.unused_pid)
            output = Output()
        elif output.follows:
            self.output.follow(output.follows, inside)
        frames = self.stack.frames
        if frames and frames[-1] is frame:
            code = int(not output.code) if pipeline.is_negated else output.code
            self._record_exit_code(code, is_tested=pipeline.is_tested)
        elif len(frames) > 1 and frames[-2] is frame:  # the exit code comes from a nested frame
            self.frame.is_negated = pipeline.is_negated
            self.frame.is_tested = pipeline.is_tested
            if pipeline.is_tested and self.frame.is_part:
                # `set -e` has no effect within a function that is used as a condition.
                self.frame.stops_at_failure = False
        return self.clock.spend(output.takes_ms)

    def _print_output(self, output: Output, inside: Inside) -> None:
        """Write to the files of the enclosing loops and functions, and print the rest."""
        for frame in reversed(self.stack.frames):
            output = redirect_output(output, frame.files, inside) if frame.files else output
        self.output.write(output.preface, is_error=True)
        self.output.write(output.text)
        self.output.write(output.error, is_error=True)

    def _run_pipeline(self, pipeline: Do, inside: Inside) -> Output:
        """Run the commands one after another, each with the whole output of the previous one."""
        commands = pipeline.commands
        is_terminal = inside.is_terminal and not any(frame.files for frame in self.stack.frames)
        self.input = self.frame.input
        if len(commands) == 1:
            position: Position = "behind" if pipeline.is_behind else "alone"
            return self._run_command(
                commands[0], inside._replace(is_terminal=is_terminal), position
            )
        frame = self.frame
        followed_file = ""
        failure_code = 0
        for index, command in enumerate(commands[:-1]):
            input_length = len(self.input.text)
            output = self._run_command(command, inside._replace(is_terminal=False), "early")
            if index:  # the first command may print a file of any size
                check_growth(len(output.text) - input_length)
            self._print_output(Output(error=output.preface + output.error), inside)
            self.input = Input(output.text)
            failure_code = output.code or failure_code
            if inside.is_served:  # recorded runs of other clusters keep their timing
                self.clock.inner_ms += output.takes_ms or 0
            # `tail -f` keeps the pipe open, unless a later command such as `head` closes it.
            followed_file = output.follows or (
                "" if stops_reading(command.words) else followed_file
            )
        last = self._run_command(commands[-1], inside._replace(is_terminal=is_terminal), "last")
        if failure_code and "pipefail" in frame.options:
            last = last._replace(code=last.code or failure_code)
            if self.frame is not frame:
                self.frame.pipe_code = failure_code
        # `nginx | tee` runs as long as the server does, but `yes | …` ends with its reader.
        if self.unknown.is_program and output.takes_ms is None and not followed_file:
            return last if commands[0].words[:1] == ("yes",) else last._replace(takes_ms=None)
        if not followed_file or stops_reading(commands[-1].words):
            return last
        report_shell_differences(["tail"], [], Output(notices=(PIPED_ONCE,)), inside)
        return last._replace(code=0, takes_ms=None)

    def _record_exit_code(self, code: int, *, is_tested: bool = False) -> None:
        """Store the exit code of a command, and end the shell if `set -e` requires it."""
        self.frame.variables["?"] = str(code)
        if code and self.frame.stops_at_failure and not is_tested:
            self.exit(code)

    def _run_command(self, command: Command, inside: Inside, position: Position) -> Output:
        """Expand the words of a command and run it."""
        scope = self.scope(inside)
        frame = self.frame
        self._substitution_exit_code = 0
        prefix_variables, raw_words = assignments(command.words, frame, scope)
        if raw_words and raw_words[0].startswith("(("):
            # `((i < 3))` succeeds if its value is not zero.
            return Output(code=int(not calculate(raw_words[0][2:-2], scope)))
        words = words_of(raw_words, scope)
        self.clock.outermost.characters += sum(map(len, words)) + len(words)
        environment = {
            name: frame.variables[name] for name in frame.variables if name in frame.exported
        } | prefix_variables
        context = inside._replace(
            environment=environment, folder=frame.variables.get("PWD", inside.folder)
        )
        redirections = [
            (operator, document_of(word, scope) if operator == HERE else text_of(word, scope))
            for operator, word in command.files
        ]
        if missing := self._open_input(redirections, context):
            return frame.dialect.failure("input", missing, context.why(missing))
        if {(">", ""), (">>", "")}.intersection(redirections):
            # The file name is empty, as in `> "$UNSET"`.
            return frame.dialect.failure("output", "", NO_FILE)
        redirects_stdout = any(
            operator.startswith((">", "1>", "&>")) for operator, _ in redirections
        )
        context = context._replace(
            given=self.input.text, is_terminal=context.is_terminal and not redirects_stdout
        )
        try:
            if code := command.code or frame.functions.get(words[0] if words else ""):
                # A loop or a group, which has no words, or the call of a function.
                inner = frame.inner(code, is_apart=command.is_apart or position != "alone")
                inner.files = open_redirections(redirections, context)
                inner.input = self.input
                if words:
                    inner.call(words[1:], prefix_variables)
                return self._enter_frame(inner, context, position)
            if not words:
                # Only assignments or redirections, as in `a=$(date)` or `> file`.
                return redirect_output(
                    Output(code=self._substitution_exit_code), redirections, context
                )
            if position in {"early", "last"} and needs_subshell(words[0], context):
                # In a pipe, a command such as `cd` must not change this shell.
                inner = frame.inner((Do((literal(words),)),), is_apart=True)
                inner.files = open_redirections(redirections, context)
                inner.input = self.input
                inner.variables |= prefix_variables
                inner.exported |= set(prefix_variables)
                return self._enter_frame(inner, context, position)
            return self._run_redirected(words, redirections, context, position)
        except ReadOnlyError as error:
            shell = frame.dialect._replace(program=frame.variables.get("0", "sh"))
            failed_path = context.as_typed(error.path, [word for _, word in redirections])
            return shell.failure("output", failed_path, error.why)

    def _run_redirected(
        self,
        words: list[str],
        redirections: list[tuple[str, str]],
        inside: Inside,
        position: Position,
    ) -> Output:
        """Run a command with its redirections. As in a real shell, `>` empties its file first."""
        depth = len(self.stack.frames)
        appending = open_redirections(redirections, inside) if redirections else ()
        if words == ["exec"]:
            # `exec > file` redirects the rest of the script.
            self.stack.shell.files += appending
            self.frame.input = self.input
        output = self.run(words, inside)
        if len(self.stack.frames) > depth:
            # The command has started a frame, whose output is still to come.
            self.frame.files = appending
        self.clock.outermost.characters += len(output.text)
        if output.follows:
            output = follow_notices(output, redirections, is_behind=position == "behind")
        report_shell_differences(words, redirections, output, inside)
        return redirect_output(
            tolerate_missing_image_files(output, words, inside, self.unknown), appending, inside
        )

    def _open_input(self, redirections: list[tuple[str, str]], inside: Inside) -> str:
        """Redirect the input of the current command. Return the name of a missing file, if any."""
        for operator, word in redirections:
            if operator == "<":
                text = inside.read(word)
                if text is None:
                    return word or '""'
                self.input = Input(text)
            elif operator[0] == "<":  # a here-document, or a here-string (`<<<`)
                self.input = Input(word if operator == HERE else word + "\n")
        return ""

    def _enter_frame(self, frame: Frame, inside: Inside, position: Position) -> Output:
        """Begin a function, a loop or a group. If a pipe needs its output, it finishes at once."""
        if position != "early":
            self.stack.enter(frame)
            return Output()
        output = self._run_to_end(frame, inside, is_main=self.unknown.is_main)
        if output.takes_ms is None:
            raise UnknownFormError("a pipe (|) after commands that run for more than a minute")
        self.clock.inner_ms += output.takes_ms
        return output._replace(takes_ms=0)

    def _run_to_end(self, frame: Frame, inside: Inside, *, is_main: bool) -> Output:
        """Run a frame to its end, and return all of its output."""
        unknown = self.unknown
        inner = Script([], works_ms=unknown.works_ms if is_main else None, is_main=is_main)
        inner.clock = ScriptClock(inside.now_ms, self.clock)
        inner._may_fork = False
        inner.stack.enter(frame)
        output = finish(inner, inside)
        unknown.remarks += inner.unknown.remarks
        unknown.is_unsure = unknown.is_unsure or inner.unknown.is_unsure
        return output

    def run(self, words: list[str], inside: Inside) -> Output:
        """Run one command with its arguments."""
        return dispatch_command(self, words, inside)

    def scope(self, inside: Inside) -> Scope:
        """Return the variables and files that words can refer to at this point."""
        frame = self.frame

        def substitute_command(text: str) -> str:
            inner = frame.inner(read_script(text, frame.dialect.name), is_apart=True)
            # Only dash keeps `set -e` within `$(…)`.
            inner.stops_at_failure &= frame.dialect.name == "dash"
            result = self._run_to_end(inner, inside._replace(is_terminal=False), is_main=False)
            self.clock.inner_ms += AT_ONCE_MS if result.takes_ms is None else result.takes_ms
            self._substitution_exit_code = result.code
            self._print_output(Output(error=result.error), inside)
            return result.text[:MAX_VARIABLE_LENGTH]

        def list_folder(folder: str) -> list[str]:
            return inside._replace(folder=frame.variables.get("PWD", inside.folder)).names(folder)

        special = partial(special_value, frame, self.clock, inside)
        # `set -u` is ignored in an unknown image, which may set more variables.
        is_strict = "nounset" in frame.options and inside.guesses is None
        notify = inside.tell or (lambda _: None)
        return Scope(
            frame.variables,
            run=substitute_command,
            names=list_folder,
            dialect=frame.dialect.name,
            is_strict=is_strict,
            special=special,
            tell=notify,
        )


def _is_due(next_ms: int | None, inside: Inside) -> bool:
    return next_ms is not None and next_ms <= inside.now_ms


def finish(script: Script, inside: Inside) -> Output:
    """Execute a script at once, and return how long it would have taken. A script that does not end
    is stopped after a simulated minute, or sooner if it is busy.
    """
    begin_ms = inside.now_ms
    while (
        script.exit_code is None
        and script.next_ms is not None
        and script.next_ms - begin_ms <= AT_ONCE_MS
        and script.clock.earlier_steps <= MAX_AT_ONCE_STEPS
    ):
        script.go_on(inside._replace(now_ms=script.next_ms))
    takes_ms = None if script.exit_code is None else script.now_ms - begin_ms
    return Output(
        script.text,
        error=script.output.errors,
        code=script.exit_code or 0,
        killed=script.killed,
        takes_ms=takes_ms,
        pieces=tuple(script.output.written),
        began_ms=begin_ms,
    )


def run(inside: Inside, words: list[str]) -> Output:
    """Run a command in a container at once, as `kubectl exec` does.

    >>> from k8sedu.kube.kubelet.volumes import Files, Site
    >>> from k8sedu.kube.api.objects.pod import Container, Pod
    >>> inside = Inside(Site(Pod(), Container(name="app"), "1"), Files(), {"HOSTNAME": "web"})
    >>> run(inside, ["sh", "-c", "echo hello > /tmp/page && ls /tmp"]).text
    'page'
    >>> run(inside, ["cat", "/tmp/pag"]).error
    "cat: can't open '/tmp/pag': No such file or directory"
    """
    script = Script(words, now_ms=inside.now_ms, is_main=False)
    output = finish(script, inside)
    if inside.is_served:
        output = output._replace(notices=tuple(script.unknown.remarks))
    return output._replace(
        text=output.text.removesuffix("\n"), error=output.error.removesuffix("\n")
    )
