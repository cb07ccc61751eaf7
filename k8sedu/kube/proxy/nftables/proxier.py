"""kube-proxy's nftables mode: one lookup finds the Service.

The table is changed by atomic transactions. A sync sends only the changed chains and elements. An
unused chain is emptied first and deleted by a later sync, because the kernel keeps a reference to
the chain for a moment after the last element that led to it was removed.

Source: kubernetes 1.30, pkg/proxy/nftables/proxier.go (syncProxyRules; 1.30 rewrites everything in
each transaction, with the same result; later releases send only changes, as here); KEP-3866.
"""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from random import Random

from k8sedu.kube.proxy.changes import ChangeTracker, Update, stale_connections
from k8sedu.kube.proxy.conntrack import Conntrack
from k8sedu.kube.proxy.nftables.base_table import address_type, empty_table
from k8sedu.kube.proxy.nftables.pieces import EMPTY_PIECE, Piece, PieceMaker
from k8sedu.kube.proxy.nftables.table import Chain, SetOrMap
from k8sedu.kube.proxy.nftables.walk import NftablesPath
from k8sedu.kube.proxy.packet import Packet, Walk
from k8sedu.kube.proxy.ports import ServicePortName
from k8sedu.kube.proxy.settings import ProxySettings

STALE_MS = 1_000
"""Time after which an emptied chain can be deleted."""


@dataclass(frozen=True)
class NftSync:
    """The changes that a sync has sent to the kernel."""

    is_full: bool
    operations: Mapping[str, int]
    """`chain written`, `rule written`, `element added`, `element deleted`, `chain emptied`,
    `chain deleted`, … → their number.
    """
    rules: int
    """Number of rules in the whole table after the sync."""
    stale: tuple[str, ...] = ()
    """UDP connections that were deleted from conntrack."""


class Nftables:
    """One node in nftables mode.

    A sync costs O(changes), but the first sync costs O(all objects).
    """

    def __init__(self, settings: ProxySettings) -> None:
        self.settings = settings
        self.table = empty_table(settings)
        self.conntrack = Conntrack()
        self.affinity: dict[str, dict[str, int]] = {}
        """Set → client → end of its session affinity."""
        self._pieces: dict[ServicePortName, Piece] = {}
        self._emptied_at_ms: dict[str, int] = {}
        self._rule_count = self.table.rule_count

    def dump(self) -> str:
        """Return the `nft` commands that create the table."""
        return self.table.dump()

    def sync(self, tracker: ChangeTracker, update: Update, *, now_ms: int = 0) -> NftSync:
        """Update the table to match the tracker's Services and endpoints."""
        self.settings = tracker.settings
        maker = PieceMaker(self.settings)
        operations = Counter[str]()
        self._delete_stale_chains(operations, now_ms=now_ms)
        names = dict.fromkeys((*self._pieces, *tracker.ports)) if update.is_full else update.ports
        for name in names:
            port = tracker.ports.get(name)
            new_piece = (
                maker.piece(port, tracker.backends.get(name, ()))
                if port is not None
                else EMPTY_PIECE
            )
            self._apply_piece(name, new_piece, operations, now_ms=now_ms)
        stale = stale_connections(update, tracker.ports, self.settings)
        self.conntrack.clean(stale)
        return NftSync(update.is_full, dict(operations), self._rule_count, stale)

    def route(
        self, packet: Packet, *, rng: Random, now_ms: int = 0, with_misses: bool = False
    ) -> Walk:
        """Send a packet through the current table; O(1) in the number of Services."""
        self.conntrack.expire(now_ms=now_ms)
        return NftablesPath(
            self.table,
            self.affinity,
            self.settings,
            self.conntrack,
            rng=rng,
            now_ms=now_ms,
            with_misses=with_misses,
        ).walk(packet)

    def _delete_stale_chains(self, operations: Counter[str], *, now_ms: int) -> None:
        expired_chains = [
            name for name, since_ms in self._emptied_at_ms.items() if now_ms - since_ms > STALE_MS
        ]
        for name in expired_chains:
            del self._emptied_at_ms[name], self.table.chains[name]
            operations["chain deleted"] += 1

    def _apply_piece(
        self, name: ServicePortName, new_piece: Piece, operations: Counter[str], *, now_ms: int
    ) -> None:
        old_piece = self._pieces.pop(name, EMPTY_PIECE)
        if new_piece.chains or new_piece.elements:
            self._pieces[name] = new_piece
        self._update_chains(old_piece, new_piece, operations, now_ms=now_ms)
        self._update_affinity_sets(old_piece, new_piece, operations)
        for element in new_piece.elements:
            is_added = self.table.add(element, name)
            operations["element added"] += 1 if is_added else 0
        desired_keys = {(element.holder, element.key) for element in new_piece.elements}
        for element in old_piece.elements:
            if (element.holder, element.key) not in desired_keys:
                is_deleted = self.table.discard(element, name)
                operations["element deleted"] += 1 if is_deleted else 0

    def _update_chains(
        self, old_piece: Piece, new_piece: Piece, operations: Counter[str], *, now_ms: int
    ) -> None:
        for name, rules in new_piece.chains.items():
            if old_piece.chains.get(name) != rules:
                operations["chain written"] += 1
                operations["rule written"] += len(rules)
                self._write_chain(name, rules)
            self._emptied_at_ms.pop(name, None)
        for name in old_piece.chains:
            if name not in new_piece.chains:
                self._write_chain(name, ())
                self._emptied_at_ms[name] = now_ms
                operations["chain emptied"] += 1

    def _write_chain(self, name: str, rules: tuple[str, ...]) -> None:
        old_chain = self.table.chains.get(name)
        self._rule_count += len(rules) - (len(old_chain.rules) if old_chain is not None else 0)
        self.table.chains[name] = Chain(rules=rules)

    def _update_affinity_sets(
        self, old_piece: Piece, new_piece: Piece, operations: Counter[str]
    ) -> None:
        for name, seconds in new_piece.affinity_sets:
            declaration = (
                f"type {address_type(self.settings)} ; flags dynamic,timeout ; timeout"
                f" {seconds}s ; "
            )
            existing = self.table.holders.get(name)
            if existing is None:
                self.table.holders[name] = SetOrMap(declaration, is_map=False)
                operations["set added"] += 1
            else:
                existing.declaration = declaration
        desired_names = {name for name, _ in new_piece.affinity_sets}
        for name, _ in old_piece.affinity_sets:
            if name not in desired_names:
                del self.table.holders[name]
                self.affinity.pop(name, None)
                operations["set deleted"] += 1
