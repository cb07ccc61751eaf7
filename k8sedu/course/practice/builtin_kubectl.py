"""`kubectl` in the student's shell, on a machine without the real one.

To check a solution, the task's judge replays each command later, when the student may have edited
its files. So the cluster gets its own copy of each file that a command reads, in a folder such as
`draft-3`.
"""

import shlex
from collections.abc import Iterator
from pathlib import Path

from k8sedu.course.practice.channel import Command, Reply
from k8sedu.host.files import read_text
from k8sedu.kube.kubectl import Result
from k8sedu.kube.kubelet.static_pods import read_copy
from k8sedu.kube.sim.serving.served import ServedCluster

FILE_FLAGS = (
    "-f",
    "--filename",
    "--from-file",
    "--from-env-file",
    "--patch-file",
    "--cert",
    "--key",
)
MORE = "kubectl-more"
"""The request for more output of a command that waits, such as `rollout status`."""


class BuiltInKubectl:
    """The built-in kubectl for one cluster."""

    def __init__(self, served: ServedCluster) -> None:
        self._served = served
        self.files: dict[str, str] = {}
        """The copies of the student's files."""
        self._draft_count = 0
        self._unread: dict[int, list[Result]] = {}
        """The step of a waiting command → the output that the shell has not printed yet."""
        served.live.people.on_progress = self._buffer_output

    def answer(self, command: Command) -> Reply:
        """Run a command, or return more output of a command that waits."""
        with self._served.changed:  # the cluster's lock
            if command.words[0] == MORE:
                return self._take_output(int(command.words[1]))
            self._served.catch_up()
            return self._run_command(command)

    def _run_command(self, command: Command) -> Reply:
        live = self._served.live
        self._draft_count += 1
        text = shlex.join(self._rewrite_file_arguments(command)) or "--help"
        if read_copy(text) is not None:  # a scenario's `scp` and `ssh` are not kubectl commands
            text = f"kubectl {text}"
        live.files.update(self.files)
        step = self._served.steps
        # `ask` answers a command that only reads; `type` runs any other.
        result = live.ask(text) or live.type(text)
        # An error should name the student's file, not its copy.
        self._unread[step] = [
            result._replace(problem=result.problem.replace(self._draft_folder, ""))
        ]
        return self._take_output(step)

    def _buffer_output(self, step: int, result: Result) -> None:
        if step in self._unread and (result.lines or result.problem or not result.waits):
            self._unread[step].append(result)

    def _take_output(self, step: int) -> Reply:
        """Return and forget a command's unread output. While the command waits, the reply has the
        request with which the shell asks for more.
        """
        results = self._unread.pop(step, None)
        if results is None:
            return Reply(err="error: the task's cluster was replaced", code=1)
        out = "\n".join(line for result in results for line in result.lines)
        err = "\n".join(result.problem for result in results if result.problem)
        if results and not results[-1].waits:
            return Reply(out, err, results[-1].exit)
        self._unread[step] = []
        return Reply(out, err, then=(MORE, str(step)))

    @property
    def _draft_folder(self) -> str:
        return f"draft-{self._draft_count}/"

    def _rewrite_file_arguments(self, command: Command) -> Iterator[str]:
        """Yield the arguments of a command, with the names of the copies instead of its files."""
        words = iter(command.words[1:])
        is_logs = "logs" in command.words[1:4]  # the verb may follow `-n NAMESPACE`
        flags = FILE_FLAGS[1:] if is_logs else FILE_FLAGS  # for `logs`, -f means follow
        for word in words:
            flag, equals, value = word.partition("=")
            if flag in flags and not equals:
                value = next(words, "")
            if word == "--":
                # The remaining words are a container's command.
                yield from (word, *words)
            elif flag in flags and value:
                key, equals, path = value.rpartition("=")  # as in --from-file=KEY=PATH
                yield from (flag, f"{key}{equals}{self._copy_input(path, command)}")
            elif word.startswith("-f") and "-f" in flags and word[2:]:
                # The path is attached, as in `-fweb.yaml`.
                yield from ("-f", self._copy_input(word[2:], command))
            else:
                yield word

    def _copy_input(self, path: str, command: Command) -> str:
        """Copy a file, a folder or the standard input, and return the name of the copy."""
        if path == "-":
            self.files[f"{self._draft_folder}STDIN"] = command.stdin
            return f"{self._draft_folder}STDIN"
        original = command.folder / path
        name = f"{self._draft_folder}{Path(path).name}"
        if original.is_dir():
            self._copy_folder(original, name.rstrip("/"), is_recursive=_is_recursive(command))
        elif original.is_file():
            text = read_text(original)
            if self._served.live.files.get(path) == text:
                # The cluster already has this file, unchanged.
                return path
            self.files[name] = text
        else:
            # No copy has this name, so kubectl will report the missing file.
            return f"{self._draft_folder}{path}"
        return name

    def _copy_folder(self, folder: Path, name: str, *, is_recursive: bool) -> None:
        for file in sorted(folder.glob("**/*" if is_recursive else "*")):
            if file.is_file() and not file.name.startswith("."):  # such as vim's swap files
                self.files[f"{name}/{file.relative_to(folder).as_posix()}"] = read_text(file)


def _is_recursive(command: Command) -> bool:
    return not {"-R", "--recursive", "--recursive=true"}.isdisjoint(command.words)
