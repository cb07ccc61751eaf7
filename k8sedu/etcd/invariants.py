"""The invariants of a store, by name.

Each is a pure predicate of two frames of a store, before and after a step
(`k8sedu.etcd.frames.store_frame`). It returns an empty string if the invariant holds, otherwise a
sentence that describes the violation. Frames are plain data, so the same predicates check a running
model, a saved trace, the directory of a real etcd, and a student's answer.

A frame writes a revision as `MAIN.SUB`: the transaction, and the change within it. The index leaves
out `.0`, and adds `t` for a tombstone, which records a deletion. A key's `lives` are its
generations, each with the revisions from a creation to a deletion.

Invariants between members and clients cannot be checked in a single store. `agreement` checks them
during a run; their names and descriptions are here too, so that one table contains all of etcd's
guarantees.

Source: etcd 3.5, server/storage/mvcc (index.go, key_index.go, kvstore.go: what these files rely
on); Documentation, "API guarantees".
Left out: durability on disk; for that, `tests/etcd/disk/test_wal.py` truncates and flips every
byte.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from itertools import pairwise
from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.etcd.frames import store_frame
from k8sedu.etcd.store.mvcc import Store
from k8sedu.language import Words, plural
from k8sedu.trace import Frozen, Trace

type Predicate = Callable[[Frozen | None, Frozen], str]

ESCAPED = re.compile(rb"\\x([0-9a-f]{2})")
"""An escaped byte in a key, as in frames."""


class UnknownInvariantError(K8sEduError, ValueError):
    """The invariant does not exist, or cannot be checked in a single store."""


class Violation(NamedTuple):
    """A violated invariant: its name, the description, the member ("" for a single store), and the
    step of the trace.
    """

    name: str
    message: str
    member: str = ""
    step: int | None = None

    def __str__(self) -> str:
        return f"{self.name}: {self.message}"


class Invariant(NamedTuple):
    """One invariant: its statement, what would go wrong without it, and its predicate.

    `scope` is "store" if the frame of a store is enough, "member" if the member's leases are needed
    too, and "cluster" if it is checked between members and clients during a run (`agreement`);
    "cluster" invariants have no predicate here.
    """

    says: Words
    prevents: Words
    scope: Literal["store", "member", "cluster"]
    predicate: Predicate | None = None


# -- changes between two frames ------------------------------------------------------------


def revision_only_grows(before: Frozen | None, now: Frozen) -> str:
    """The revision never decreases."""
    if before is None or now.revision >= before.revision:
        return ""
    return f"the revision fell from {before.revision} to {now.revision}."


def one_transaction_one_revision(before: Frozen | None, now: Frozen) -> str:
    """A request creates at most one revision, however many keys it changes."""
    if before is None or now.revision <= before.revision + 1:
        return ""
    return (
        f"one request increased the revision from {before.revision} to {now.revision}, expected an"
        " increase of at most 1."
    )


def no_revision_without_change(before: Frozen | None, now: Frozen) -> str:
    """Every new revision has a record; a request that changes nothing creates no revision."""
    if before is None:
        return ""
    newest = [
        revision for revision, *_ in _iter_records(now) if _parse_main(revision) > before.revision
    ]
    if bool(newest) == (now.revision > before.revision):
        return ""
    if newest:
        return f"the store has the record {newest[0]}, but its revision is {now.revision}."
    return f"revision {now.revision} has no record, so nothing was changed."


def the_past_does_not_change(before: Frozen | None, now: Frozen) -> str:
    """Records never change; only a compaction at or after their revision removes them."""
    if before is None:
        return ""
    old = {row[0]: row for row in _iter_records(before)}  # by revision
    new = {row[0]: row for row in _iter_records(now)}
    for revision, row in old.items():
        if revision in new and new[revision] != row:
            old_key, old_value = row[1:3]
            new_key, new_value = new[revision][1:3]
            return (
                f"the record {revision} was {old_key}={old_value} and is now {new_key}={new_value}."
            )
        if revision not in new and _parse_main(revision) > now.compact_revision:
            return (
                f"the record {revision} is gone, but the store is only compacted up to"
                f" {now.compact_revision}."
            )
    return ""


def compaction_only_goes_on(before: Frozen | None, now: Frozen) -> str:
    """The compacted revision never decreases, and never exceeds the current revision."""
    if before is not None and now.compact_revision < before.compact_revision:
        return (
            f"the compacted revision fell from {before.compact_revision} to {now.compact_revision}."
        )
    if now.compact_revision > now.revision:
        return f"compacted up to {now.compact_revision}, beyond revision {now.revision}."
    return ""


# -- within one frame ---------------------------------------------------------------------


def index_and_store_agree(_: Frozen | None, now: Frozen) -> str:
    """Every revision in the index has a record of the same key and kind, and every record is in the
    index.
    """
    stored = {
        _shorten_revision(revision): (key, is_tombstone)
        for revision, key, _, is_tombstone, _ in _iter_records(now)
    }
    indexed = {
        text.rstrip("t"): (key, text.endswith("t"))
        for key, texts in _iter_histories(now)
        for text in texts
    }
    for revision, entry in indexed.items():
        if stored.get(revision) != entry:
            key, is_tombstone = entry
            return (
                f"the index has {key} at {revision}{'t' if is_tombstone else ''}, the store has"
                f" {_describe_record(stored.get(revision))} there."
            )
    stray = next((revision for revision in stored if revision not in indexed), None)
    if stray is None:
        return ""
    return f"the store has {_describe_record(stored[stray])} at {stray}, which is not in the index."


def index_is_in_order(_: Frozen | None, now: Frozen) -> str:
    """From left to right, the index contains all keys in order, each once."""
    keys = _iter_keys(now.index, now.index.root)
    for previous, key in pairwise(keys):
        # Unescaping is slow, so it only confirms a pair that looks out of order.
        if previous.encode() >= key.encode() and _unescape_key(previous) >= _unescape_key(key):
            return f"the key {key} comes after {previous} in the index."
    return ""


def _unescape_key(key: str) -> bytes:
    """Return the bytes of a key from a frame, where invalid UTF-8 is escaped."""
    return ESCAPED.sub(lambda match: bytes((int(match[1], 16),)), key.encode())


def pages_are_in_order(_: Frozen | None, now: Frozen) -> str:
    """The revisions are in order within and across pages, as watches require."""
    numbers = [_parse_revision(revision) for revision, *_ in _iter_records(now)]
    for previous, current in pairwise(numbers):
        if previous >= current:
            main, sub = current
            return f"the record {main}.{sub} comes after a later one."
    return ""


def revisions_have_no_gaps_inside(_: Frozen | None, now: Frozen) -> str:
    """The records of a transaction after the compacted revision are numbered 0, 1, 2, …"""
    subs: dict[int, list[int]] = {}
    for main, sub in (_parse_revision(revision) for revision, *_ in _iter_records(now)):
        subs.setdefault(main, []).append(sub)
    for main, numbers in subs.items():
        if main > now.compact_revision and numbers != list(range(len(numbers))):
            return (
                f"revision {main} has the records {numbers}, expected {list(range(len(numbers)))}."
            )
    return ""


def versions_count_puts(_: Frozen | None, now: Frozen) -> str:
    """The version of a key is the number of puts since it was created, including the first."""
    for key, entry in now["keys"].items():
        if entry.value is None:
            continue
        puts = [text for text in entry.lives[-1] if not text.endswith("t")]
        # A compaction may have removed the first puts.
        is_complete = bool(puts) and _parse_main(puts[0]) == entry.create_revision
        if entry.version < len(puts) or (is_complete and entry.version != len(puts)):
            return (
                f"{key} has version {entry.version}, but {plural(len(puts), 'put')} since revision"
                f" {entry.create_revision}."
            )
    return ""


def created_before_modified(_: Frozen | None, now: Frozen) -> str:
    """create_revision ≤ mod_revision ≤ revision; the first two are equal only if the version is
    1.
    """
    for key, entry in now["keys"].items():
        if entry.value is None:
            continue
        in_order = 0 < entry.create_revision <= entry.mod_revision <= now.revision
        if not in_order or (entry.version == 1) != (entry.create_revision == entry.mod_revision):
            description = (
                f"created at {entry.create_revision}, modified at {entry.mod_revision}, version"
                f" {entry.version}"
            )
            return f"{key} is {description}, in a store at revision {now.revision}."
    return ""


def the_compacted_past_is_gone(_: Frozen | None, now: Frozen) -> str:
    """Each key has at most one record at or before the compacted revision: the one that a read at
    that revision returns.
    """
    for key, texts in _iter_histories(now):
        old = [text for text in texts if _parse_main(text.rstrip("t")) <= now.compact_revision]
        if len(old) > 1:
            return (
                f"{key} still has {', '.join(old)}, but the store is compacted up to"
                f" {now.compact_revision}."
            )
    return ""


def leases_point_to_live_keys(_: Frozen | None, now: Frozen) -> str:
    """A lease lists exactly the keys that are attached to it, and no key is attached to a missing
    lease.
    """
    listed = {(key, int(lease)) for lease, entry in now.leases.items() for key in entry["keys"]}
    attached = {(key, lease) for key, *_, lease in now.kvs if lease}
    if only_listed := listed - attached:
        key, lease = min(only_listed)
        return f"lease {lease} lists {key}, which is not attached to it."
    if only_attached := attached - listed:
        key, lease = min(only_attached)
        return f"{key} is attached to lease {lease}, which does not list it."
    return ""


BETWEEN_REQUESTS = frozenset({"start", "answer", "refused"})
"""The kinds of steps of `run_commands` that lie between requests. Only these are checked, because
during a request, the index is one step ahead of the pages.
"""


# -- the table -------------------------------------------------------------------------------------

INVARIANTS: dict[str, Invariant] = {
    "revision_only_grows": Invariant(
        Words("The revision never decreases.", "修订版本从不变小。"),
        Words(
            "a watcher would receive an old state as if it were new",
            "监视者会把旧状态当成新变化",
        ),
        "store",
        revision_only_grows,
    ),
    "one_transaction_one_revision": Invariant(
        Words("A request creates at most one revision.", "一个请求最多产生一个修订版本。"),
        Words("a client could read half of a transaction", "客户端可能读到事务的一半"),
        "store",
        one_transaction_one_revision,
    ),
    "no_revision_without_change": Invariant(
        Words(
            "Every revision has a record; a delete that finds nothing creates none.",
            "每个修订版本都有记录；没有删除任何键就不产生修订版本。",
        ),
        Words(
            "watchers would wait for a change that never happened", "监视者会等待一个不存在的变化"
        ),
        "store",
        no_revision_without_change,
    ),
    "the_past_does_not_change": Invariant(
        Words(
            "Records never change, and only compaction removes them.",
            "记录从不改变，只会因压缩而消失。",
        ),
        Words("two reads at one revision could differ", "对同一修订版本的两次读取会得到不同的结果"),
        "store",
        the_past_does_not_change,
    ),
    "compaction_only_goes_on": Invariant(
        Words(
            "The compacted revision never decreases, and never exceeds the current one.",
            "压缩点只增不减，且不会超过当前修订版本。",
        ),
        Words(
            "a read could be rejected today and answered tomorrow", "今天被拒绝的读取明天却有答案"
        ),
        "store",
        compaction_only_goes_on,
    ),
    "index_and_store_agree": Invariant(
        Words(
            "Every revision in the index has a record, and vice versa.",
            "索引里的每个修订版本都有记录，反之亦然。",
        ),
        Words("a key would be found, but not its value", "能找到键，却找不到值"),
        "store",
        index_and_store_agree,
    ),
    "index_is_in_order": Invariant(
        Words(
            "The index contains the keys in order, each once.",
            "索引按顺序包含各个键，每个恰好一次。",
        ),
        Words("a range would miss keys", "范围读取会漏掉键"),
        "store",
        index_is_in_order,
    ),
    "pages_are_in_order": Invariant(
        Words("The pages contain the revisions in order.", "各页按修订版本顺序存放记录。"),
        Words(
            "a watch would report changes in the wrong order", "监视（watch）会以错误的顺序报告变化"
        ),
        "store",
        pages_are_in_order,
    ),
    "revisions_have_no_gaps_inside": Invariant(
        Words(
            "The records of one revision are numbered from 0 without gaps.",
            "同一修订版本的各条记录从 0 起连续编号。",
        ),
        Words("a part of a transaction would be missing", "事务会缺一部分"),
        "store",
        revisions_have_no_gaps_inside,
    ),
    "versions_count_puts": Invariant(
        Words(
            "The version is the number of puts since creation.",
            "version 字段是创建以来的写入次数。",
        ),
        Words("'create only if absent' could overwrite", "“不存在才创建”会覆盖已有的值"),
        "store",
        versions_count_puts,
    ),
    "created_before_modified": Invariant(
        Words(
            "create_revision ≤ mod_revision ≤ revision.",
            "create_revision ≤ mod_revision ≤ revision。",
        ),
        Words("a compare-and-swap could accept an old state", "比较并交换会接受旧状态"),
        "store",
        created_before_modified,
    ),
    "the_compacted_past_is_gone": Invariant(
        Words(
            "Each key has at most one record at or before the compacted revision.",
            "每个键最多有一条记录早于或等于压缩点。",
        ),
        Words("the store would grow forever", "存储会无限增长"),
        "store",
        the_compacted_past_is_gone,
    ),
    "leases_point_to_live_keys": Invariant(
        Words(
            "A lease lists exactly the keys that are attached to it.",
            "租约恰好列出绑定在它上面的键。",
        ),
        Words(
            "a key would outlive its owner, or be deleted with another client's lease",
            "键会在属主消失后继续存在，或随其他客户端的租约一起被删除",
        ),
        "member",
        leases_point_to_live_keys,
    ),
    "members_apply_the_same": Invariant(
        Words(
            "Members that have applied the same entry have the same data.",
            "应用了同一条目的成员拥有相同的数据。",
        ),
        Words("the answer would depend on the member", "答案会取决于由哪个成员答复"),
        "cluster",
    ),
    "revision_grows_across_terms": Invariant(
        Words(
            "Along the log, neither revision nor term ever decreases.",
            "沿着日志，修订版本和任期都从不变小。",
        ),
        Words("a new leader could undo acknowledged writes", "新的领导者会撤销已确认的写入"),
        "cluster",
    ),
    "acknowledged_writes_survive": Invariant(
        Words(
            "Acknowledged writes stay in the log forever.", "已向客户端确认的写入永远保留在日志里。"
        ),
        Words("a client would rely on a write that does not exist", "客户端会依赖一次不存在的写入"),
        "cluster",
    ),
    "watch_exactly_once": Invariant(
        Words(
            "A watch receives every change once, in order, and each revision as a whole.",
            "监视（watch）按顺序收到每个变化恰好一次，同一修订版本的变化一起送达。",
        ),
        Words("a controller would act twice, or never", "控制器会重复执行操作，或从不执行"),
        "cluster",
    ),
}
"""All guarantees of etcd in this model: name → statement, what it prevents, and predicate."""


def check_frame(
    now: Frozen, before: Frozen | None = None, *, names: Iterable[str] | None = None
) -> Violation | None:
    """Return the first invariant that a frame violates, or None; if the frame has leases, the
    invariants with scope "member" are checked too. O(records).

    Args:
        now: the frame of a store (`store_frame`), or of a member in a simulated cluster.
        before: the frame of the same store one request earlier; without it, only invariants within
            one frame are checked.
        names: the invariants to check; by default, all that can be checked.

    Raises:
        UnknownInvariantError: the name does not exist, or a frame is not enough to check it.
    """
    is_member = "store" in now
    store = now.store if is_member else now
    previous_store = before.store if is_member and before else before
    for name in chosen(names):
        invariant = INVARIANTS[name]
        assert invariant.predicate is not None
        if invariant.scope == "member":
            message = invariant.predicate(None, now) if is_member else ""
        else:
            message = invariant.predicate(previous_store or None, store) if store else ""
        if message:
            return Violation(name, message, now.get("id", ""))
    return None


def check(what: Store | Trace, *, names: Iterable[str] | None = None) -> Violation | None:
    """Return the first invariant that a store or a whole run violates, with the step; None if all
    hold.

    A run is a trace of `etcd.run_commands` or `etcd.simulate`; after a restart or a received
    snapshot, the checks of that member start again.

    >>> check(Store()) is None
    True

    Raises:
        UnknownInvariantError: as in `check_frame`.
    """
    selected = chosen(names)
    if isinstance(what, Store):
        return check_frame(store_frame(what), names=selected)
    before: dict[str, Frozen] = {}
    for step in what:
        if step.frame is None or (
            what.system == "etcd-store" and step.kind not in BETWEEN_REQUESTS
        ):
            continue
        for member, frame in _iter_stores(step.frame):
            previous = before.get(member)
            if frame is previous:
                continue
            starts_over = step.kind in {"restart", "snapshot_installed"} and step.actor == member
            violation = check_frame(frame, None if starts_over else previous, names=selected)
            if violation is not None:
                return violation._replace(member=member, step=step.index)
            before[member] = frame
    return None


def chosen(names: Iterable[str] | None) -> tuple[str, ...]:
    """Return the invariants that can be checked in frames: those with these names, or all.

    >>> chosen(["revision_grows"])
    Traceback (most recent call last):
        ...
    k8sedu.etcd.invariants.UnknownInvariantError: the invariant 'revision_grows' is not known,
    expected one of revision_only_grows, …
    """
    checkable = tuple(
        name for name, invariant in INVARIANTS.items() if invariant.predicate is not None
    )
    selected = checkable if names is None else tuple(names)
    for name in selected:
        if name not in INVARIANTS:
            raise UnknownInvariantError(
                f"there is no invariant {name!r}, expected one of {next(iter(INVARIANTS))}, …"
            )
        if name not in checkable:
            raise UnknownInvariantError(
                f"the invariant {name!r} is checked while a cluster runs; it cannot be checked in"
                " the frame of one store"
            )
    return selected


# -- reading a frame -----------------------------------------------------------------------------


def _iter_stores(frame: Frozen) -> Iterator[tuple[str, Frozen]]:
    """Return the stores in a step's frame: a single one, or one per member."""
    if "nodes" not in frame:
        yield "", frame
        return
    yield from ((name, member) for name, member in frame.nodes.items() if "store" in member)


def _iter_records(frame: Frozen) -> Iterator[tuple[str, str, str, bool, int]]:
    """Yield the records along the links between the pages: (revision, key, value, is_tombstone,
    lease).
    """
    pages = frame.pages.pages
    page = frame.pages.first
    while page is not None:
        yield from pages[page]["records"]
        page = pages[page]["next"]


def _iter_histories(frame: Frozen) -> Iterator[tuple[str, list[str]]]:
    """Yield each key of the index with all its revisions. A tombstone's revision ends in `t`."""
    for node in frame.index.nodes.values():
        for key, generations in zip(node["keys"], node.lives, strict=True):
            yield key, [text for generation in generations for text in generation]


def _iter_keys(index: Frozen, name: str) -> Iterator[str]:
    """Yield the keys below a node from left to right."""
    node = index.nodes[name]
    for position, key in enumerate(node["keys"]):
        if node.children:
            yield from _iter_keys(index, node.children[position])
        yield key
    if node.children:
        yield from _iter_keys(index, node.children[-1])


@lru_cache(maxsize=4_096)  # each check reads all revisions of a store again
def _parse_revision(revision: str) -> tuple[int, int]:
    main, _, sub = revision.partition(".")
    return int(main), int(sub or 0)


@lru_cache(maxsize=4_096)
def _parse_main(revision: str) -> int:
    return _parse_revision(revision.rstrip("t"))[0]


def _shorten_revision(revision: str) -> str:
    """Shorten a revision as in generations: `5.0` is `5`."""
    return revision.removesuffix(".0")


def _describe_record(record: tuple[str, bool] | None) -> str:
    if record is None:
        return "nothing"
    key, is_tombstone = record
    return f"the deletion of {key}" if is_tombstone else key
