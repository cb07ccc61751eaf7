"""The words of the two trees: what has happened at a step and why, and the labels of the thread.

The thread is the orange line that traces a request, and a moment's `anchor` is the revision that it
leads to. A generation is a key's life from its creation to its tombstone.
"""

from collections.abc import Callable, Iterator
from typing import NamedTuple

from k8sedu.etcd.errors import CompactedError, FutureRevisionError
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.run_frames import replay_frame_of
from k8sedu.etcd.txn_trace import Comparison, select_taken_branch
from k8sedu.etcd.views.key_labels import (
    CAPTION_ROOM,
    VALUE_WIDTHS,
    fit_command,
    fit_keys,
    label_command,
    label_key,
    list_key_forms,
    spell_key,
    spell_labels,
    value_text,
    widen_labels,
)
from k8sedu.etcd.views.trees.moments import FAULTS, Moment, moment_of
from k8sedu.etcd.views.trees.search import KeyHistory
from k8sedu.etcd.views.trees.state_captions import describe_fault, describe_store
from k8sedu.etcd.views.trees.watch_captions import describe_watch, list_events, watch_answer
from k8sedu.etcd.views.txn.rows import compare_text, format_actual_value
from k8sedu.language import Words, as_bilingual, plural, say
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.layout.sentence_room import choose_slide_caption
from k8sedu.stage.scenes.text_metrics import fit, text_width
from k8sedu.trace import Step

REQUEST_ROOM = 335
"""The width in pixels that a headline leaves for a request."""
PAIR_ROOM = 305
"""The same for a key with its value."""
VALUE_ROOM = 120
NOTHING = Words("", "")


class StepCaption(NamedTuple):
    """What has happened, a sentence that says why, and a few words that say why on a slide."""

    title: Words
    caption: Words
    brief: Words = NOTHING

    @property
    def on_a_slide(self) -> Words:
        """One line: the title, and the brief reason if it fits."""
        title = say("**{t}.**", "**{t}。**", t=self.title)
        reasoned = say("**{t}:** {b}.", "**{t}：**{b}。", t=self.title, b=self.brief)
        return choose_slide_caption(reasoned, title) if self.brief.en else title


def narrate_moment(moment: Moment) -> StepCaption:
    """Return the title and the caption of a moment."""
    labels = moment.labels
    # Write the texts with the keys in full, and then shorten the keys as far as needed.
    title, why, brief = SENTENCES[moment.kind](moment._replace(run_labels=spell_labels(labels)))
    return StepCaption(fit_keys(title, labels), fit_keys(why, labels, CAPTION_ROOM), brief)


def caption(step: Step) -> Words:
    """Return the title and the caption of a step as one text.

    >>> from k8sedu import etcd
    >>> caption(etcd.run_commands("put a 1")[-1]).en
    '**Revision 2 sets a to 1.** Nothing is overwritten: each change is a new record.'
    """
    title, why, _ = narrate_moment(moment_of(replay_frame_of(step), step.kind, step.detail))
    return Words(f"**{title.en}.** {why.en}", f"**{title.zh}。**{why.zh}")


def _shorten_value(value: str) -> str:
    return value_text(value, VALUE_ROOM, 13)


def _spell_value(value: str, key: str) -> str:
    """Shorten a value only as far as needed to share a headline with its key."""
    return value_text(value, max(PAIR_ROOM - text_width(key), VALUE_ROOM), 13)


def _name_revision(revision: Revision | None) -> str:
    assert revision is not None
    return str(revision) if revision.sub else str(revision.main)


# -- titles and captions ---------------------------------------------------------------------------


REQUEST_HINTS = {
    "get": Words(
        "The backend is sorted by revision, so a read asks the key index first.",
        "后端按修订版本排序，所以读请求要先查键索引。",
    ),
    "put": Words(
        "A put changes both trees: first the key index, then the backend.",
        "put 会修改两棵树：先改键索引，再改后端。",
    ),
    "delete": Words(
        "Deleting a key is a write, too: it adds a tombstone.",
        "删除键也是写入：它会添加一个墓碑（tombstone）。",
    ),
    "txn": Words(
        "A transaction checks its conditions, and then runs one branch as a whole.",
        "事务先检查条件，再完整地执行其中一个分支。",
    ),
    "compact": Words(
        "Compaction discards the history before a revision.",
        "压缩会丢弃某个修订版本之前的历史。",
    ),
    "watch": Words(
        "A watch follows the backend, where changes are in the order of their revisions.",
        "监视（watch）沿着后端读取，那里的修改按修订版本排列。",
    ),
    "revoke": Words(
        "Revoking a lease deletes all keys that are attached to it.",
        "撤销租约（lease）会删除绑定在它上面的所有键。",
    ),
}
"""Command → what to expect from it."""
NO_KEY = Words("This request is not about a key.", "这个请求不涉及键。")


def _describe_request(moment: Moment) -> StepCaption:
    command = fit_command(moment.command, moment.labels, REQUEST_ROOM)
    title = Words(f"A client sends: {command}", f"客户端发送：{command}")
    if moment.verb == "txn" and command.endswith("…"):
        title = Words("A client sends a transaction", "客户端发送一个事务")
    return StepCaption(title, REQUEST_HINTS.get(moment.verb, NO_KEY))


def _describe_index_walk(moment: Moment) -> StepCaption:
    key = spell_key(moment.key, moment.labels)
    if moment.is_range:
        return StepCaption(
            Words("The key index finds the start of the range", "键索引找到范围的起点"),
            Words(
                "Keys are sorted, so the keys of a range are next to each other.",
                "键是有序的，所以同一范围内的键彼此相邻。",
            ),
        )
    if moment.key not in moment.frame["keys"]:
        return StepCaption(
            Words(f"{key} is not in the key index", f"键索引中没有 {key}"),
            Words(
                "The search ends at the leaf where the key would be.",
                "查找停在这个键应在的叶子节点。",
            ),
        )
    return StepCaption(
        Words(f"The key index finds {key}", f"键索引找到 {key}"),
        Words(
            "The index holds no values, only the revisions at which each key changed.",
            "索引不保存值，只保存每个键发生修改的修订版本。",
        ),
        Words("it holds revisions, not values", "其中只有修订版本，没有值"),
    )


def _describe_picked_revision(moment: Moment) -> StepCaption:
    revision = moment.read_at
    count = len(moment.records)
    if count > 1:
        return StepCaption(
            Words(
                f"{count} keys of the range exist at revision {revision}",
                f"在修订版本 {revision}，范围内有 {count} 个键",
            ),
            Words(
                f"For each key, the index picks the newest revision up to {revision}.",
                f"索引为每个键选出不大于 {revision} 的最新修订版本。",
            ),
        )
    key = spell_key(moment.key, moment.labels)
    anchor = _name_revision(moment.anchor)
    title = Words(f"The index picks revision {anchor}", f"索引选出修订版本 {anchor}")
    why = Words(
        f"Revision {anchor} is the last change of {key} up to revision {revision}.",
        f"截至修订版本 {revision}，{key} 的最后一次修改是修订版本 {anchor}。",
    )
    return StepCaption(
        title, why, Words(f"the newest one up to {revision}", f"不大于 {revision} 的最新一个")
    )


def _explain_missing_key(moment: Moment) -> Words:
    if moment.is_range:
        return Words("no key in the range has a value then", "范围内的键当时都没有值")
    if moment.anchor is not None:
        # The read found a revision but no value, so that revision is a tombstone.
        anchor = _name_revision(moment.anchor)
        return Words(f"the key was deleted at {anchor}", f"这个键在修订版本 {anchor} 被删除")
    history = KeyHistory(moment.frame, moment.key)
    if history:
        first = _name_revision(history[0])
        return Words(
            f"its first revision in the index is {first}", f"它在索引中的第一个修订版本是 {first}"
        )
    return Words("the key is not in the index", "索引中没有这个键")


def _describe_missing_key(moment: Moment) -> StepCaption:
    revision = moment.read_at
    why = _explain_missing_key(moment)
    title = Words(
        f"The key has no revision up to {revision}", f"这个键没有不大于 {revision} 的修订版本"
    )
    if moment.is_range:
        title = Words(
            f"The range is empty at revision {revision}", f"在修订版本 {revision}，这个范围是空的"
        )
    elif moment.anchor is not None:
        title = Words(
            f"The newest revision up to {revision} is a tombstone",
            f"不大于 {revision} 的最新修订版本是墓碑",
        )
    return StepCaption(
        title, Words(f"There is nothing to read: {why.en}.", f"没有可读的内容：{why.zh}。")
    )


def _describe_backend_walk(moment: Moment) -> StepCaption:
    anchor = _name_revision(moment.anchor)
    count = len(moment.records)
    title = Words(
        f"The backend reads the record of revision {anchor}", f"后端读出修订版本 {anchor} 的记录"
    )
    if count > 1:
        title = Words(f"The backend reads {count} records", f"后端读出 {count} 条记录")
    why = Words(
        "The backend is sorted by revision, so an old record is as easy to find as a new one.",
        "后端按修订版本排序，所以旧记录和新记录一样容易找到。",
    )
    return StepCaption(title, why)


def _describe_index_change(moment: Moment) -> StepCaption:
    # The index already has the new revision, but the store's counter has not advanced yet.
    revision = moment.frame["revision"] + 1
    key = spell_key(moment.key, moment.labels)
    title = Words(
        f"The index adds revision {revision} to {key}", f"索引为 {key} 添加修订版本 {revision}"
    )
    history = KeyHistory(moment.frame, moment.key)
    why = Words(
        "The older revisions of the key stay in the index.", "这个键较早的修订版本仍留在索引中。"
    )
    if len(moment.records) > 1:
        count = len(moment.records)
        title = Words(
            f"{count} changes share revision {revision}", f"{count} 个修改共用修订版本 {revision}"
        )
        why = Words(
            f"One request makes one revision, so sub-revisions order them: {revision}.0, {revision}.1.",
            f"一个请求只产生一个修订版本，修改的顺序由子编号表示：{revision}.0、{revision}.1。",
        )
    elif history and history.is_tombstone(len(history) - 1):
        why = Words(
            "This revision is a tombstone, which ends the generation.",
            "这个修订版本是墓碑，它结束了这一代。",
        )
    elif len(history) < 2 or history.is_tombstone(len(history) - 2):
        why = Words(
            "The key did not exist, so this revision starts a generation.",
            "这个键原本不存在，所以这个修订版本开始新的一代（generation）。",
        )
    if moment.risen:
        # A split of a node is more remarkable than any of the above.
        middle_key = label_key(moment.risen[-1], moment.labels)
        why = Words(
            f"The node was full, so it splits, and its middle key {middle_key} moves up.",
            f"节点已满，于是分裂，中间的键 {middle_key} 上移一层。",
        )
        return StepCaption(title, why, Words("a full node splits", "已满的节点分裂"))
    return StepCaption(title, why)


def _describe_append(moment: Moment) -> StepCaption:
    revision = moment.frame["revision"]
    count = len(moment.records)
    title = Words(f"The backend appends record {revision}", f"后端追加记录 {revision}")
    if count > 1:
        title = Words(f"The backend appends {count} records", f"后端追加 {count} 条记录")
    why = Words(
        "A new revision is always the largest, so it goes to the end of the last page.",
        "新的修订版本总是最大的，所以写在最后一页的末尾。",
    )
    if moment.detail.get("splits"):
        why = Words(
            "A full page is not split in half: a new page starts beside it.",
            "已满的页不会对半分裂，而是在旁边开始新的一页。",
        )
    return StepCaption(title, why)


def _describe_index_compaction(moment: Moment) -> StepCaption:
    revision = moment.at
    return StepCaption(
        Words(
            f"Compaction at {revision} starts in the key index", f"压缩到 {revision}：先处理键索引"
        ),
        Words(
            f"Each key keeps its value at revision {revision} and all later revisions.",
            f"每个键保留它在修订版本 {revision} 的值，以及之后的所有修订版本。",
        ),
    )


def _describe_backend_compaction(moment: Moment) -> StepCaption:
    count = moment.detail.get("removed", 0)
    title = Words(f"The backend removes {plural(count, 'record')}", f"后端删除 {count} 条记录")
    if not count:
        why = Words(
            f"Reads and watches from revision {moment.at} on can still need every record.",
            f"从修订版本 {moment.at} 起的读取和监视仍可能用到每条记录。",
        )
        return StepCaption(Words("The backend removes no record", "后端没有删除任何记录"), why)
    why = Words(
        "Holes remain in the revisions; the other records keep their numbers.",
        "修订版本不再连续，其余记录的编号不变。",
    )
    return StepCaption(title, why)


def _has_succeeded(moment: Moment) -> bool:
    account = moment.frame["txn"]
    return account is not None and bool(account["txn"]["succeeded"])


def _describe_comparison(moment: Moment) -> StepCaption:
    if moment.is_refused:
        return StepCaption(
            Words("etcd checks the transaction first", "etcd 先检查这个事务"),
            Words(
                "If it finds an error, neither branch runs.", "如果发现错误，两个分支都不会执行。"
            ),
        )
    if _has_succeeded(moment):
        title = Words("The condition is true, so “then” runs", "条件成立，执行 then 分支")
    else:
        title = Words("The condition is false, so “else” runs", "条件不成立，执行 else 分支")
    if moment.condition is None:
        title = Words("There is no condition, so “then” runs", "没有条件，执行 then 分支")
    why = Words(
        "All conditions are checked before anything is written.", "先检查全部条件，然后才会写入。"
    )
    return StepCaption(title, why)


def _describe_answer(moment: Moment) -> StepCaption:
    if moment.verb == "get":
        return _describe_read(moment)
    if moment.has_events:
        return StepCaption(*describe_watch(moment))
    if moment.verb == "compact":
        return _describe_compacted_store(moment)
    if moment.verb == "defrag" and moment.size.after_kib:
        return StepCaption(*moment.size.describe_defrag())
    if moment.is_write:
        return _describe_write(moment)
    revision = moment.frame["revision"]
    brief = Words(f"the revision stays {revision}", f"修订版本仍是 {revision}")
    title = Words(f"“{moment.verb}” changes no key", f"“{moment.verb}”不改动任何键")
    if moment.verb == "delete" and moment.is_range:
        title = Words("The range has no key to delete", "这个范围内没有可删除的键")
    elif moment.verb == "delete":
        title = Words("There is nothing to delete", "没有可删除的键")
    elif moment.verb == "txn" and not _has_succeeded(moment):
        title = Words("The condition is false", "条件不成立")
        brief = Words(f"nothing is written, {brief.en}", f"没有写入，{brief.zh}")
        why = Words(
            f"The “else” branch changes no key, so the revision stays {revision}.",
            f"else 分支没有修改任何键，所以修订版本仍是 {revision}。",
        )
        return StepCaption(title, why, brief)
    why = Words(
        f"Only a change makes a revision, so {brief.en}.",
        f"只有修改才产生修订版本，所以{brief.zh}。",
    )
    return StepCaption(title, why, brief)


def _describe_read(moment: Moment) -> StepCaption:
    revision = moment.read_at
    key = spell_key(moment.key, moment.labels)
    count = len(moment.records)
    if moment.is_range:
        return StepCaption(
            Words(
                f"At revision {revision}, the range has {plural(count, 'key')}",
                f"在修订版本 {revision}，范围内有 {count} 个键",
            ),
            Words(
                "A range read sees all its keys at the same revision.",
                "范围读取看到的所有键都处于同一个修订版本。",
            ),
        )
    if not count:
        brief = _explain_missing_key(moment)
        title = Words(
            f"At revision {revision}, {key} does not exist", f"在修订版本 {revision}，{key} 不存在"
        )
        why = Words(
            f"The read never reaches the disk: {brief.en}.", f"这次读取没有访问磁盘：{brief.zh}。"
        )
        return StepCaption(title, why, brief)
    value = _spell_value(moment.records[0].value, key)
    mod_revision = moment.records[0].revision.main
    title = Words(
        f"At revision {revision}, {key} is {value}", f"在修订版本 {revision}，{key} 的值是 {value}"
    )
    why = Words(
        f"One read walks two trees, and finds the value that was written at revision {mod_revision}.",
        f"一次读取经过两棵树，找到在修订版本 {mod_revision} 写入的值。",
    )
    return StepCaption(
        title, why, Words(f"written at {mod_revision}", f"写于修订版本 {mod_revision}")
    )


def _describe_write(moment: Moment) -> StepCaption:
    revision = moment.frame["revision"]
    key = spell_key(moment.key, moment.labels)
    count = len(moment.records)
    if count > 1:
        return StepCaption(
            Words(
                f"Revision {revision} makes {count} changes",
                f"修订版本 {revision} 包含 {count} 个修改",
            ),
            Words(
                "They share one revision, so a reader sees all of them or none.",
                "它们共用一个修订版本，所以客户端要么全部看到，要么全都看不到。",
            ),
            Words("one request, one revision", "一个请求，一个修订版本"),
        )
    if moment.records[0].is_tombstone:
        return StepCaption(
            Words(f"Revision {revision} deletes {key}", f"{key} 在修订版本 {revision} 中被删除"),
            Words(
                "The tombstone is a record, too. Only a compaction removes earlier values.",
                "墓碑也是一条记录。只有压缩才会移除更早的值。",
            ),
            Words("it adds a tombstone", "添加一个墓碑"),
        )
    value = _spell_value(moment.records[0].value, key)
    brief = Words("nothing is overwritten", "没有覆盖任何内容")
    if moment.condition is not None and moment.condition["holds"]:
        brief = Words("the condition is true", "条件成立")
    return StepCaption(
        Words(
            f"Revision {revision} sets {key} to {value}",
            f"在修订版本 {revision}，{key} 被设为 {value}",
        ),
        Words(
            "Nothing is overwritten: each change is a new record.",
            "没有覆盖任何内容：每次修改都是一条新记录。",
        ),
        brief,
    )


def _describe_compacted_store(moment: Moment) -> StepCaption:
    revision = moment.frame["compact_revision"]
    title = Words(
        f"The store is compacted at revision {revision}", f"存储已压缩到修订版本 {revision}"
    )
    why = Words(
        f"Reads at revision {revision} or later return what they did before; earlier reads fail.",
        f"读取修订版本 {revision} 及之后的内容，结果不变；读取更早的内容会失败。",
    )
    return StepCaption(title, why, Words("earlier reads fail", "更早的读取会失败"))


def _describe_rejection(moment: Moment) -> StepCaption:
    message = moment.detail["message"]
    frame = moment.frame
    compacted = frame["compact_revision"]
    revision = frame["revision"]
    why = Words(f"Nothing changes: {message}.", f"没有任何变化：{message}。")
    title = Words("etcd rejects the request", "etcd 拒绝了请求")
    brief = Words(_shorten_error(moment), _shorten_error(moment))
    if message == CompactedError().message:
        why = Words(
            f"The store is compacted at revision {compacted}, so the history before it is gone.",
            f"存储已压缩到修订版本 {compacted}，在它之前的历史已经不存在。",
        )
        brief = Words(
            f"the history before {compacted} is compacted", f"{compacted} 之前的历史已被压缩"
        )
    elif message == FutureRevisionError().message:
        why = Words(
            f"The store is only at revision {revision}.", f"存储的修订版本才到 {revision}。"
        )
    return StepCaption(title, why, brief)


SENTENCES: dict[str, Callable[[Moment], StepCaption]] = {
    "start": lambda moment: StepCaption(*describe_store(moment)),
    **dict.fromkeys(FAULTS, lambda moment: StepCaption(*describe_fault(moment))),
    "ask": _describe_request,
    "index_walk": _describe_index_walk,
    "key_found": _describe_picked_revision,
    "key_missing": _describe_missing_key,
    "store_walk": _describe_backend_walk,
    "index_change": _describe_index_change,
    "pages_append": _describe_append,
    "index_compact": _describe_index_compaction,
    "pages_compact": _describe_backend_compaction,
    "compare": _describe_comparison,
    "answer": _describe_answer,
    "refused": _describe_rejection,
}
"""Kind of step → its words."""


# -- labels ----------------------------------------------------------------------------------------


def request_texts(moment: Moment) -> Iterator[str | Words]:
    """Yield the request for its pill, in ever shorter wordings. A transaction shows the branch
    that runs, once known.
    """
    command = moment.command
    labels = moment.labels
    account = moment.frame.get("txn")
    summary = None
    if account and account["txn"]["succeeded"] is not None:
        branch = "then" if account["txn"]["succeeded"] else "else"
        texts = [operation["text"] for operation in select_taken_branch(account["txn"])]
        command = f"{branch} {' and '.join(texts) or '(nothing)'}"
        count = len(texts)
        summary = Words(f"{branch}: {plural(count, 'operation')}", f"{branch}：{count} 个操作")
    elif moment.verb == "txn":
        summary = Words("txn if … then …", "txn if … then …")
    elif moment.verb == "get" and moment.at and not moment.is_range:
        for key in list_key_forms(moment.key, labels):
            yield Words(f"get {key} at revision {moment.at}", f"get {key} at {moment.at}")
    # The numbers are widths for a value. Shorten the keys first, and then the values.
    yield label_command(command, spell_labels(labels), 200)
    yield from (label_command(command, widen_labels(labels, width), 200) for width in VALUE_WIDTHS)
    yield from (label_command(command, labels, width) for width in (130, 100, 76))
    yield summary or label_command(command, labels, 56)


def describe_condition(row: Comparison, labels: Labels) -> list[str | Words]:
    """Return a comparison with the value that it saw, and shorter wordings."""
    text = fit(label_command(compare_text(row), labels, 100), 260)
    en, zh = as_bilingual(format_actual_value(row))
    full = Words(
        f"if {text} (found: {_shorten_value(en)})", f"if {text}（实际：{_shorten_value(zh)}）"
    )
    verdict = Words("true", "成立") if row["holds"] else Words("false", "不成立")
    return [full, f"if {text}", verdict]


def _shorten_error(moment: Moment) -> str:
    """Return etcd's message without the names of the packages that it comes from."""
    return str(moment.detail["message"]).removeprefix("etcdserver: ").removeprefix("mvcc: ")


def answer_texts(moment: Moment) -> list[str | Words]:
    """Return the answer to a request for the last line of the picture, and shorter wordings."""
    if moment.kind == "refused":
        return [_shorten_error(moment), Words("rejected", "被拒绝")]
    if moment.has_events:
        return [list_events(moment), watch_answer(moment)]
    records = moment.records
    if not moment.is_read:
        revision = moment.frame["revision"]
        return [Words(f"reply: revision {revision}", f"回复：修订版本 {revision}")]
    if not records:
        return [Words("reply: no such key", "回复：没有这个键")]
    count = Words(f"reply: {plural(len(records), 'key')}", f"回复：{len(records)} 个键")
    if len(records) > 1:
        return [count]
    value = _shorten_value(records[0].value)
    pairs = (f"{key} = {value}" for key in list_key_forms(records[0].key, moment.labels))
    return [Words(f"reply: {text}", f"回复：{text}") for text in (*pairs, value)]
