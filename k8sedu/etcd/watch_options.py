"""The two options with which a simulated client protects its watches, and its messages about them.

etcd's Go client uses neither option unless a program asks for it. `etcdctl watch` requires a
leader. The Kubernetes API server requires a leader, and its watch cache also asks for progress.

Source: etcd 3.6.6, client/v3/watch.go and etcdctl/ctlv3/command/watch_command.go; kubernetes 1.35,
staging/src/k8s.io/apiserver/pkg/storage/{etcd3/store.go,cacher/lister_watcher.go}.
Left out: `WithProgressNotify`, which has the effect of a request for progress every ten minutes.
"""

from collections.abc import Mapping
from typing import Any, NamedTuple

PING = "ping"
"""Checks that a connection is alive, as gRPC's keepalive does."""
PROGRESS = "progress"
"""Does the same, and asks up to which revision the watches have received everything."""
BYE = "bye"


class WatchOptions(NamedTuple):
    """What the fields of `Clients` with these names come to in a run."""

    requires_leader: bool
    requests_progress: bool

    @classmethod
    def of(cls, parameters: Mapping[str, Any]) -> WatchOptions:
        """Return the options among the parameters of a run.

        >>> WatchOptions.of({"clients": {"requires_leader": True, "requests_progress": False}})
        WatchOptions(requires_leader=True, requests_progress=False)
        """
        # A saved run may lack them. Then they were on, unless it has the pin of k8sedu 0.9.0.
        unrecorded = "defaults" not in parameters
        return cls(*(bool(parameters["clients"].get(name, unrecorded)) for name in cls._fields))


def is_stream_command(command: str) -> bool:
    """Return whether a client sends this command on the connection of its watches."""
    return command in (PING, PROGRESS, BYE) or command.startswith("watch ")
