"""A Pod as a user's process reads it, in a whole cluster and in the run of one Service."""

from dataclasses import dataclass

from k8sedu.trace import Frozen


@dataclass(frozen=True, kw_only=True)
class PodState:
    """One item of `cluster.pods`. It keeps its values, so read `cluster.pods` again later."""

    name: str
    namespace: str
    node: str
    """Empty until the Pod is scheduled."""
    owner: str
    """The name of its Deployment, StatefulSet, DaemonSet or Job, if it has one."""
    labels: Frozen
    phase: str
    """The STATUS of `kubectl get pods`, such as "Running" or "CrashLoopBackOff"."""
    is_ready: bool
    """Whether it is Ready and not terminating, as in an EndpointSlice."""
    is_terminating: bool
    restarts: int
    in_flight: int
    """The requests in its queue, including the one being served and those of clients that have
    given up.
    """
