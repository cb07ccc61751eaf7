"""The IP addresses of a node's Pods, which come from the node's own network.

Source: containernetworking/plugins, plugins/ipam/host-local.
"""

from k8sedu.kube.sim.nodes import pod_network

HOSTS = 250
"""The number of Pod addresses on each node."""


class PodAddresses:
    """Allocates the next free address to each Pod. A released address is reused only after all
    others have been used.

    >>> addresses = PodAddresses(1)
    >>> addresses.allocate("web"), addresses.allocate("cache")
    ('10.244.1.2', '10.244.1.3')
    >>> addresses.release("web")
    >>> addresses.allocate("api"), addresses.of("web")
    ('10.244.1.4', '')

    Args:
        number: the number of the node.
    """

    def __init__(self, number: int) -> None:
        self.network = pod_network(number)
        self.owners: dict[str, str] = {}
        """Address → UID of its Pod."""
        self._last_host = 0

    @property
    def is_full(self) -> bool:
        """Whether every address is in use."""
        return len(self.owners) >= HOSTS

    def allocate(self, uid: str, *, earlier: str = "") -> str:
        """Allocate and return an address for a Pod, or an empty string if none is free. A Pod that
        had an address before the cluster was restarted keeps it if possible.
        """
        if earlier.rpartition(".")[0] == self.network and earlier not in self.owners:
            self.owners[earlier] = uid
            return earlier
        while not self.is_full:
            self._last_host = self._last_host % HOSTS + 1
            ip = f"{self.network}.{self._last_host + 1}"
            if ip not in self.owners:
                self.owners[ip] = uid
                return ip
        return ""

    def release(self, uid: str) -> None:
        """Release the address of a Pod."""
        self.owners = {ip: owner for ip, owner in self.owners.items() if owner != uid}

    def of(self, uid: str) -> str:
        """Return the address of a Pod, or an empty string if it has none."""
        return next((ip for ip, owner in self.owners.items() if owner == uid), "")
