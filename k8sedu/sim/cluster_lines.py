"""The error for a line that only a whole cluster can run, such as `scale web 3`."""

import re

from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import FaultError
from k8sedu.sim.kinds import Kinds

CLUSTER_COMMAND = re.compile(
    r"(kubectl )?(scale|autoscale|rollout|expose|apply|patch|replace|edit|annotate"
    r"|create [^\s=]+ [^\s=]+(?!\S)|set (image|resources|env)|run .*--image)\b",
    re.IGNORECASE,
)


class KindsWithoutControllers(Kinds):
    """The lines of a simulator that takes manifests, but cannot change a workload."""

    def read(self, text: str, at_us: int) -> Fault:
        """Parse the words after the time."""
        try:
            return super().read(text, at_us)
        except FaultError:
            if CLUSTER_COMMAND.match(text):
                raise refer_to_cluster(text) from None
            raise


def refer_to_cluster(text: str) -> FaultError:
    """Return the error for a command that needs a whole cluster."""
    return FaultError(
        f"{text!r} needs a whole cluster with its controllers; use kube.simulate, whose script takes"
        " kubectl commands such as 'scale deployment/web --replicas=3'"
    )
