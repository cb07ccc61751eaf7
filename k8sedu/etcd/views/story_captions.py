"""Captions for the steps of a run on one store: what happens, and why."""

from __future__ import annotations

from collections.abc import Callable

from k8sedu.language import Words
from k8sedu.trace import Frozen, Step

Say = Callable[[Frozen, Frozen], Words]


def caption(step: Step) -> Words:
    """Return the caption of a step.

    >>> from k8sedu.trace import Frozen
    >>> caption(Step(1, 0, "ask", "store", Frozen(command="get a"), Frozen(walk=Frozen(key="")))).en
    '**get a**: a client sends this request.'
    """
    walk = step.frame["walk"] if step.frame is not None else Frozen(key="", command="")
    return SENTENCES[step.kind](step.detail, walk)


def _start(_: Frozen, __: Frozen) -> Words:
    return Words(
        "**An empty store:** no keys, revision 1. The index is empty and the store has one empty"
        " page.",
        "**空的存储：** 没有键，revision 为 1；索引是空的，存储只有一个空页。",
    )


def _index_walk(detail: Frozen, _: Frozen) -> Words:
    key, count = detail["key"], len(detail["nodes"])
    nodes = "one node" if count == 1 else f"{count} nodes"
    if detail["range"]:
        return Words(
            f"**Find the start of {key}:** the search goes through {nodes} of the index, and the"
            " following keys are in order.",
            f"**找到 {key} 的起点：** 经过索引的 {count} 个节点，后面的键按顺序相邻。",
        )
    if detail["found"]:
        return Words(
            f"**Find {key}:** the search goes through {nodes} of the index to its history.",
            f"**查找 {key}：** 经过索引的 {count} 个节点，找到它的历史。",
        )
    return Words(
        f"**{key} is not in the index:** the search goes through {nodes} to the place where it"
        " would be.",
        f"**索引里没有 {key}：** 经过 {count} 个节点，到达它应在的位置。",
    )


def _key_found(detail: Frozen, _: Frozen) -> Words:
    revisions, at = ", ".join(detail["revisions"]), detail["at"]
    if at > 0:
        return Words(
            f"**The index finds the old revision:** the newest one up to {at} is {revisions}.",
            f"**索引找到旧的 revision：** 不大于 {at} 的最新 revision 是 {revisions}。",
        )
    several = len(detail["revisions"]) > 1
    return Words(
        f"**The index returns {'revisions' if several else 'a revision'}**, not"
        f" {'values' if several else 'the value'}: {revisions}.",
        f"**索引返回的是 revision，而不是值：** {revisions}。",
    )


def _key_missing(detail: Frozen, _: Frozen) -> Words:
    at = f" at revision {detail['at']}" if detail["at"] > 0 else ""
    return Words(
        f"**Not found{at}:** the key does not exist at this revision.",
        "**没有：** 键在该 revision 处不存在。",
    )


def _store_walk(detail: Frozen, _: Frozen) -> Words:
    pages = ", ".join(detail["pages"])
    return Words(
        f"**From the revision to the record:** via pages {pages}.",
        f"**由 revision 找到记录：** 经过第 {pages} 页。",
    )


def _index_change(detail: Frozen, walk: Frozen) -> Words:
    revisions = ", ".join(detail["revisions"])
    if detail["splits"]:
        return Words(
            f"**The index records {revisions}**, and a full node splits: its middle key moves up.",
            f"**索引记下 {revisions}**，写满的节点分裂：中间的键上移一层。",
        )
    if len(detail["revisions"]) > 1:
        return Words(
            f"**One transaction, one revision:** the index records {revisions}.",
            f"**一个事务，一个 revision：** 索引记下 {revisions}。",
        )
    return Words(
        f"**The index records revision {revisions}** for {walk['key'] or 'the key'}.",
        f"**索引记下 revision {revisions}**。",
    )


def _pages_append(detail: Frozen, _: Frozen) -> Words:
    if detail["splits"]:
        return Words(
            "**Append, never overwrite:** the last page is full, so a new page is added beside it.",
            "**只追加，不覆盖：** 最后一页已满，旁边开始新的一页。",
        )
    return Words(
        "**Append, never overwrite:** the record goes to the end of the last page.",
        "**只追加，不覆盖：** 记录写在最后一页的末尾。",
    )


def _index_compact(_: Frozen, __: Frozen) -> Words:
    return Words(
        "**Compaction starts with the index:** each key keeps its newest revision up to the limit;"
        " older ones are removed.",
        "**压缩先改索引：** 每个键保留不大于界限的最新 revision，更旧的删去。",
    )


def _pages_compact(detail: Frozen, _: Frozen) -> Words:
    freed, removed = detail["freed"], detail["removed"]
    tail = (
        (f" {freed} pages are empty and can be reused.", f"有 {freed} 页变空，可以重用。")
        if freed
        else ("", "")
    )
    return Words(
        f"**Then the pages:** {removed} records are removed and leave holes; the order of the"
        f" others does not change.{tail[0]}",
        f"**再改页面：** 删去 {removed} 条记录，留下空洞，其余顺序不变。{tail[1]}",
    )


def _compare(detail: Frozen, _: Frozen) -> Words:
    outcome = ("then", "Then") if detail["succeeded"] else ("else", "Else")
    return Words(
        "**If:** all comparisons are evaluated before anything is written; the transaction"
        f" continues with **{outcome[0]}**.",
        f"**If：** 先计算全部比较，再执行任何写入；接着执行 **{outcome[1]}**。",
    )


def _answer(detail: Frozen, walk: Frozen) -> Words:
    verb, revision = detail["verb"], detail["revision"]
    if verb == "get" and detail["value"] is not None:
        value, mod = detail["value"], detail["mod_revision"]
        return Words(
            f"**{walk['command']}** returns {value!r}, written at revision {mod}; the store is at"
            f" revision {revision}.",
            f"**{walk['command']}** 得到 {value!r}，写于 revision {mod}；存储现在的 revision 是"
            f" {revision}。",
        )
    if verb in ("get", "delete"):
        count = detail["count"]
        return Words(
            f"**{walk['command']}**: {count} key{'' if count == 1 else 's'}; the store is at"
            f" revision {revision}.",
            f"**{walk['command']}**：{count} 个键；存储的 revision 是 {revision}。",
        )
    return Words(
        f"**Done:** the store is at revision {revision}.",
        f"**完成：** 存储的 revision 是 {revision}。",
    )


SENTENCES: dict[str, Say] = {
    "start": _start,
    "ask": lambda detail, _: Words(
        f"**{detail['command']}**: a client sends this request.",
        f"**{detail['command']}**：客户端提出请求。",
    ),
    "index_walk": _index_walk,
    "key_found": _key_found,
    "key_missing": _key_missing,
    "store_walk": _store_walk,
    "index_change": _index_change,
    "pages_append": _pages_append,
    "index_compact": _index_compact,
    "pages_compact": _pages_compact,
    "compare": _compare,
    "answer": _answer,
    "refused": lambda detail, _: Words(
        f"**Rejected:** {detail['message']}.", f"**被拒绝：** {detail['message']}。"
    ),
}
"""Kind of step → its caption."""
