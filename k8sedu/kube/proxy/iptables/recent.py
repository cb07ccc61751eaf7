"""The lists of recent clients, which implement session affinity.

Each endpoint's chain has a list of clients. Before the random choice, a rule checks whether the
client is in the list of that endpoint, with an entry that is not too old. A list holds 100 clients.
If a list is full, a new client replaces the client with the oldest entry, which loses its affinity.

Source: linux, net/netfilter/xt_recent.c (ip_list_tot = 100; recent_mt, recent_entry_reap).
"""

from collections.abc import Iterable

LIST_LENGTH = 100


class Recent:
    """The lists of recent clients on one node.

    >>> recent = Recent()
    >>> recent.set("KUBE-SEP-A", "10.0.0.1", now_ms=0)
    >>> recent.check("KUBE-SEP-A", "10.0.0.1", within_ms=10_800_000, now_ms=10_800_000)
    True
    >>> recent.check("KUBE-SEP-A", "10.0.0.1", within_ms=10_800_000, now_ms=10_800_001)
    False
    """

    def __init__(self) -> None:
        self._lists: dict[str, dict[str, int]] = {}

    def set(self, name: str, client: str, *, now_ms: int) -> None:
        """Add a client to a list, or renew the client's entry."""
        clients = self._lists.setdefault(name, {})
        # Removing the client first keeps the dictionary in order of age.
        clients.pop(client, None)
        if len(clients) >= LIST_LENGTH:
            del clients[next(iter(clients))]
        clients[client] = now_ms

    def check(
        self, name: str, client: str, *, within_ms: int | None, now_ms: int, reap: bool = False
    ) -> bool:
        """Return whether a client has an entry that is not older than `within_ms`. With `reap`,
        also remove the oldest entry if it has expired.
        """
        clients = self._lists.get(name, {})
        last_ms = clients.get(client)
        is_listed = last_ms is not None and (within_ms is None or now_ms - last_ms <= within_ms)
        if reap and within_ms is not None and clients:
            oldest = next(iter(clients))
            if now_ms - clients[oldest] > within_ms:
                del clients[oldest]
        return is_listed

    def remove(self, name: str, client: str) -> bool:
        """Remove a client from a list. Return whether the client had an entry."""
        return self._lists.get(name, {}).pop(client, None) is not None

    def copy(self) -> Recent:
        """Return an independent copy of the lists."""
        duplicate = Recent()
        duplicate._lists = {name: dict(clients) for name, clients in self._lists.items()}
        return duplicate

    def drop(self, names: Iterable[str]) -> None:
        """Delete lists that no rule uses anymore."""
        for name in names:
            self._lists.pop(name, None)

    def clients(self, name: str) -> tuple[str, ...]:
        """Return the clients in a list, the oldest entry first."""
        return tuple(self._lists.get(name, {}))
