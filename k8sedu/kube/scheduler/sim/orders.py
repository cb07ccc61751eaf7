"""How the scheduler's scripts spell commands. `faults` declares the commands themselves.

A command is a line of the script. As in every system, it can also be a request:
`at 5000 request "cordon n1"` is `at 5000 cordon n1`.
"""

import re

from k8sedu.sim.cluster_lines import KindsWithoutControllers, refer_to_cluster
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults, script_lines
from k8sedu.sim.grammar import KUBECTL_FORMS, FaultError, split_time
from k8sedu.sim.kinds import Kind
from k8sedu.sim.shared_faults import MACHINE_PHRASES, SHARED, request
from k8sedu.trace import Frozen

SYSTEM = "kube.scheduler"
PHRASES = {
    **MACHINE_PHRASES,
    "isolate NAME": "pause NAME",
    "reconnect NAME": "resume NAME",
    "add taint TAINT to NAME": "taint NAME TAINT",
    "remove taint KEY from NAME": "untaint NAME KEY",
}
OTHER_DELETION = re.compile(
    r"delete ((deploy|deployments?|statefulsets?|sts|daemonsets?|ds|replicasets?|rs|cronjobs?)[ /]"
    r"|(jobs?|nodes?) )[a-z-]"
)
"""The deletion of something other than a Pod. `job/0` can be a task, and `jobs/web` a Pod."""


class OrderError(FaultError):
    """Raised for a line that the scheduler's scripts do not have."""


class Command(Fault):
    """A command, which is a `request` in the vocabulary that all systems share."""

    __slots__ = ()

    def format(self, system: str = "") -> str:
        """Format the command as a line that `Fault.parse` reads with the same `system`."""
        if system:
            return super().format(system)
        _, text = split_time(super().format(SYSTEM))
        return Fault(request.name, self.at_us, Frozen(data=text)).format()

    def names(self, system: str = "") -> tuple[str, ...]:
        """Return the nodes that the command names. A `request` names none."""
        return super().names(system) if system else ()


class SchedulerKinds(KindsWithoutControllers):
    """The scheduler's lines, whose commands take their arguments as kubectl does."""

    def read(self, text: str, at_us: int) -> Fault:
        """Parse the words after the time."""
        if SHARED.name_in(text) == request.name:
            return self._unwrap_request(SHARED.read(text, at_us))
        # The base class would blame any mistake in `create` on the missing controllers.
        for kind in self:
            if kind.syntax and (values := kind.syntax.read(text)) is not None:
                return Command(kind.name, at_us, values)
        if command := self._split_command(text):
            kind, arguments = command
            return Command(*kind.read(arguments, at_us))
        if not text.strip():
            raise FaultError("got an empty command, expected one such as 'cordon NODE'")
        return super().read(text, at_us)

    def read_each(self, text: str, at_us: int) -> list[Fault]:
        """Parse a line that may have several names, as `cordon n1 n2` does."""
        command = self._split_command(text)
        if command is None:
            return super().read_each(text, at_us)
        kind, arguments = command
        if len(kind.parts) == 1 and arguments:
            return [Command(*kind.read([name], at_us)) for name in arguments]
        return [Command(*kind.read(arguments, at_us))]

    def split_until(self, fault: Fault) -> list[Fault]:
        """Return a fault or the command in a request, followed by its opposite if it has one."""
        return super().split_until(self._unwrap_request(fault))

    def write(self, fault: Fault) -> str:
        """Format a fault as a line, even one that only other systems have."""
        return super().write(fault) if fault.kind in self.kinds else SHARED.write(fault)

    def _unwrap_request(self, fault: Fault) -> Fault:
        return self.read(fault.arguments.data, fault.at_us) if fault.kind == request.name else fault

    def _split_command(self, text: str) -> tuple[Kind, list[str]] | None:
        """Return a command with its words. Quotes, as in `disk=""`, are left to kubectl."""
        text = text.removeprefix("kubectl ")
        if OTHER_DELETION.match(text):
            raise refer_to_cluster(text)
        name = self.name_in(text)
        if name and all(part.form in KUBECTL_FORMS for part in self[name].parts):
            match name, text[len(name) :].split():
                case "taint" | "label", ["node" | "nodes", node, change]:  # as in kubectl
                    return self[name], [node, change]
                case _, arguments:
                    return self[name], arguments
        return None


def is_command(fault: Fault) -> bool:
    """Return whether a line is an administrator's command, and not a failure or its repair."""
    return fault.kind not in SHARED.kinds


def read_script(script: OneOrMoreFaults, *, start_us: int = 0) -> tuple[Fault, ...]:
    """Parse a script with faults and commands.

    >>> [fault.format(SYSTEM) for fault in read_script("at 2s cordon n1 n2; delete web")]
    ['at 2000 cordon n1', 'at 2000 cordon n2', 'at 2000 delete web']

    Raises:
        OrderError: a line is not valid.
    """
    lines = script_lines(script)
    try:
        return read_faults(lines, SYSTEM, start_us=start_us)
    except FaultError as error:
        raise OrderError(str(error)) from None
