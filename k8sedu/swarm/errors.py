"""The error that Swarm returns for a request that it cannot fulfill."""

from k8sedu.errors import K8sEduError


class SwarmError(K8sEduError, ValueError):
    """Raised if no host can take a container, an expression is invalid, or an object does not
    exist. If Swarm has a message for the problem, this error has the same message.
    """
