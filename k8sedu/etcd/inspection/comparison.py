"""Compare several members of one cluster, and check that their logs agree.

You can check Raft's guarantees in the directories of real members, long after they stopped. Log
Matching: if two logs have an entry with the same index and term, it and all previous entries are
identical. State Machine Safety: no two members applied different entries at one index. Therefore,
all stores have the same hash at the same revision.

Source: raft.pdf §5.3, Figure 3; etcd 3.5, server/etcdserver/corrupt.go.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import combinations, pairwise

from k8sedu.etcd import invariants
from k8sedu.etcd.disk.schema import LogEntry
from k8sedu.etcd.inspection.reconstruction import Member
from k8sedu.trace import Frozen

FULL = "█"
SHADED = "░"


def one_cluster(members: Sequence[Member]) -> str | None:
    """Check that all logs belong to the same cluster, but to different members."""
    for left, right in combinations(members, 2):
        left_identity = left.identity
        right_identity = right.identity
        if not (left_identity.cluster_id and right_identity.cluster_id):
            continue  # a saved snapshot does not contain its owner
        if left_identity.cluster_id != right_identity.cluster_id:
            return (
                f"{left.name} belongs to cluster {left_identity.cluster_id:x}, but {right.name} to"
                f" cluster {right_identity.cluster_id:x}."
            )
        if left_identity.member_id == right_identity.member_id:
            return (
                f"{left.name} and {right.name} both belong to member {left_identity.member_id:x}."
            )
    return None


def log_matching(members: Sequence[Member]) -> str | None:
    """Check that if two logs have an entry with the same index and term, this entry and all
    previous ones are identical.
    """
    for left, right in combinations(members, 2):
        left_log = _index_entries(left)
        right_log = _index_entries(right)
        common_indexes = sorted(left_log.keys() & right_log.keys())
        last_match = max(
            (index for index in common_indexes if left_log[index].Term == right_log[index].Term),
            default=0,
        )
        for index in common_indexes:
            if index <= last_match and left_log[index] != right_log[index]:
                return (
                    f"{left.name} and {right.name} agree at index {last_match}, but differ before it, at"
                    f" index {index}."
                )
    return None


def committed_entries_agree(members: Sequence[Member]) -> str | None:
    """Check that no two members committed different entries at one index."""
    for left, right in combinations(members, 2):
        commit = min(left.log.hard_state.commit, right.log.hard_state.commit)
        left_log = _index_entries(left)
        right_log = _index_entries(right)
        for index in sorted(left_log.keys() & right_log.keys()):
            if index <= commit and left_log[index] != right_log[index]:
                return (
                    f"{left.name} and {right.name} both committed index {index}, with different"
                    " entries."
                )
    return None


def terms_never_fall(members: Sequence[Member]) -> str | None:
    """Check that terms never decrease along each log."""
    for member in members:
        for previous, entry in pairwise(member.log.entries):
            if entry.Term < previous.Term or entry.Index != previous.Index + 1:
                return (
                    f"{member.name} has entry {entry.Term}/{entry.Index} after"
                    f" {previous.Term}/{previous.Index}."
                )
    return None


def revision_only_grows(members: Sequence[Member]) -> str | None:
    """Check that each entry raises the revision by 0 or 1, even if the term changes."""
    for member in members:
        points = member.points()
        for previous, point in pairwise(points):
            if not previous.revision <= point.revision <= previous.revision + 1:
                return (
                    f"{member.name} goes from revision {previous.revision} to {point.revision} at"
                    f" index {point.index}."
                )
    return None


def same_state_at_same_index(members: Sequence[Member]) -> str | None:
    """Check that members that applied the same entries have the same data.

    Members that stopped at different times are compared at the last common revision, if their
    compacted revisions are equal, as in etcd's corruption check.
    """
    for left, right in combinations(members, 2):
        left_store = left.server.store
        right_store = right.server.store
        has_same_index = left.server.consistent_index == right.server.consistent_index
        if has_same_index and (
            (left_store.revision, left_store.hash_kv().hash)
            != (right_store.revision, right_store.hash_kv().hash)
        ):
            return (
                f"{left.name} and {right.name} have different data at index"
                f" {left.server.consistent_index}."
            )
        revision = min(left_store.revision, right_store.revision)
        if (
            left_store.compact_revision != right_store.compact_revision
            or revision <= left_store.compact_revision
        ):
            continue
        if left_store.hash_kv(revision).hash != right_store.hash_kv(revision).hash:
            return f"{left.name} and {right.name} have different data at revision {revision}."
    return None


def each_store_is_sound(members: Sequence[Member]) -> str | None:
    """Check the invariants of every single store (`k8sedu.etcd.invariants`)."""
    for member in members:
        violation = invariants.check(member.server.store)
        if violation is not None:
            return f"{member.name} violates {violation}"
    return None


INVARIANTS: dict[str, Callable[[Sequence[Member]], str | None]] = {
    function.__name__: function
    for function in (
        one_cluster,
        log_matching,
        committed_entries_agree,
        terms_never_fall,
        revision_only_grows,
        same_state_at_same_index,
        each_store_is_sound,
    )
}
"""The invariants of a cluster by name. Each returns None, or a sentence that describes the
violation.
"""


def check(members: Sequence[Member]) -> dict[str, str | None]:
    """Check all invariants; return each name with its violation, or None."""
    return {name: invariant(members) for name, invariant in INVARIANTS.items()}


def side_by_side(members: Sequence[Member]) -> Iterator[tuple[int, tuple[int | None, ...]]]:
    """Return, for each index, the term of the entry in each member's log; None if a log has no
    entry there.
    """
    logs = [_index_entries(member) for member in members]
    for index in sorted({index for log in logs for index in log}):
        yield index, tuple(log[index].Term if index in log else None for log in logs)


def stretches(members: Sequence[Member]) -> Iterator[tuple[int, int, tuple[int | None, ...]]]:
    """Group the logs side by side into ranges with constant terms: first and last index, and the
    terms.
    """
    first = last = 0
    current_terms: tuple[int | None, ...] = ()
    for index, terms in side_by_side(members):
        if terms != current_terms or index != last + 1:
            if current_terms:
                yield first, last, current_terms
            first = index
            current_terms = terms
        last = index
    if current_terms:
        yield first, last, current_terms


def term_chart(members: Sequence[Member], *, columns: int = 64) -> Iterator[str]:
    """Draw terms over indexes as lines of text: a row per term, solid where all logs have an entry
    of that term, shaded where only some do.
    """
    rows = list(side_by_side(members))
    if not rows:
        return
    first, _ = rows[0]
    last, _ = rows[-1]
    columns = min(columns, last - first + 1)
    cells: dict[tuple[int, int], str] = {}
    for index, terms in rows:
        column = (index - first) * columns // (last - first + 1)
        for term in sorted({term for term in terms if term is not None}):
            shade = FULL if set(terms) == {term} else SHADED
            # Several indexes can share a cell, which is solid only if all of them are.
            cells[term, column] = shade if cells.get((term, column), shade) == shade else SHADED
    for term in sorted({term for term, _ in cells}, reverse=True):
        bar = "".join(cells.get((term, column), " ") for column in range(columns))
        yield f"{term:>6} {bar.rstrip()}"
    yield f"  term └{'─' * columns}"
    remaining_width = max(columns - len(str(first)), 0)
    yield f"       {first}{last:>{remaining_width}} index"


def comparison(members: Sequence[Member]) -> Frozen:
    """Return the data for a comparison: the members, their terms side by side, term and revision
    over indexes, and the results of the invariants.
    """
    names = tuple(member.name for member in members)
    commits = tuple(member.log.hard_state.commit for member in members)
    terms = tuple(side_by_side(members))
    points = tuple(tuple(map(tuple, member.points())) for member in members)
    violations = tuple((name, sentence) for name, sentence in check(members).items() if sentence)
    return Frozen(names=names, commits=commits, terms=terms, points=points, broken=violations)


def _index_entries(member: Member) -> dict[int, LogEntry]:
    return {entry.Index: entry for entry in member.log.entries}
