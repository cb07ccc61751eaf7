"""The handling of programs that this simulation does not support.

If a container's own program is unknown, the simulation assumes that it keeps running: forever, or
for the usual time of such a Pod's programs. `kubectl describe` shows a remark about it. Any other
unknown command fails as if the program did not exist.
"""

from collections.abc import Sequence

from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.images.inside import Output
from k8sedu.kube.images.installed import (
    CLIENTS,
    LONG_RUNNING_PROGRAMS,
    OTHER_IMAGE_PROGRAMS,
    SHORT_LIVED_PROGRAMS,
    lacks,
)
from k8sedu.kube.images.shell.builtin_commands import SHELLS
from k8sedu.kube.images.shell.tools import TOOLS
from k8sedu.kube.kubelet.registry import short_name

NOT_FOUND = 127


class UnknownPrograms:
    """The unknown programs of one script.

    Args:
        works_ms: how long such a program runs, or None if it runs forever.
        is_main: whether the script is the container's own program.
    """

    def __init__(self, *, works_ms: int | None, is_main: bool) -> None:
        self.works_ms = works_ms
        self.is_main = is_main
        self.remarks: list[str] = []
        """One sentence about each unsupported program or syntax."""
        self.is_unsure = False
        """Whether the script has reached a program whose output is not known."""
        self.is_program = False
        """Whether a program has started that may be a server."""
        self.server: tuple[str, ...] = ()
        """The command of the known server that the script has started, if any."""

    def missing(self, program: str, *, in_shell: bool) -> Output:
        """Report that a program does not exist. For `kubectl exec`, also list the available
        programs.
        """
        if in_shell or self.is_main:
            return Output(error=f"sh: {program}: not found\n", code=NOT_FOUND)
        available = ", ".join(sorted({*TOOLS, *CLIENTS}))
        return Output(
            error=(
                f'exec: "{program}": executable file not found in $PATH; containers here know'
                f" {available} and sh -c\n"
            ),
            code=NOT_FOUND,
        )

    @staticmethod
    def where(container: Container, programs: list[str]) -> Output:
        """Run `which`, which prints the paths of programs that exist."""
        available = {*TOOLS, *CLIENTS, *SHORT_LIVED_PROGRAMS, *LONG_RUNNING_PROGRAMS, *SHELLS} | {
            short_name(container.image)
        }
        installed = [name for name in programs if name in available and not lacks(container, name)]
        text = "".join(f"/usr/bin/{name}\n" for name in installed)
        return Output(text, code=int(len(installed) < len(programs)))

    def serve(self, words: Sequence[str] = ()) -> Output:
        """Run a known server, which ends only when it is stopped."""
        self.is_program = True
        self.server = tuple(words)
        return Output(takes_ms=None)

    def run(self, what: str, program: str = "", *, in_shell: bool) -> Output:
        """Handle a program or a syntax that a real container may support.

        Args:
            what: the name to use in the remark.
            program: the name of the program, if it is one.
            in_shell: whether a shell runs it.
        """
        self.is_unsure = True
        if program in SHORT_LIVED_PROGRAMS | OTHER_IMAGE_PROGRAMS or self.works_ms == 0:
            self.remarks.append(f"{what} does nothing in this simulation, and succeeds")
            return Output()
        if not self.is_main and program:
            return self.missing(program, in_shell=in_shell)
        if not self.is_main:
            return Output(error=f"sh: this simulation does not know {what}\n", code=2)
        self.is_program = True
        if program not in LONG_RUNNING_PROGRAMS:
            self.remarks.append(self._describe_assumption(what, is_syntax=not program))
        return Output(takes_ms=self.works_ms)

    def _describe_assumption(self, command: str, *, is_syntax: bool) -> str:
        """Return the remark about a command that is assumed to run."""
        duration = "for ever" if self.works_ms is None else f"for {self.works_ms / 1000:g} s"
        if is_syntax:
            return (
                f"this simulation does not support {command} in shell scripts, and assumes that the"
                f" command prints nothing and runs {duration}"
            )
        return f"this simulation does not know {command}, and takes it for a program that runs {duration}"
