"""The two trees in words: the request, the nodes of the index, one key's revisions, and the pages.

A large tree is folded where the picture folds it, and what is folded is counted.

In a frame, a key's "lives" are its generations, such as (("2", "3t"), ("5",)), where "t" marks a
tombstone. The last argument of a `StateRow`, such as "index", names its parts of the picture.
"""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import groupby

from k8sedu.etcd.frames import Generations
from k8sedu.etcd.views.description_rows import state_fact
from k8sedu.etcd.views.key_labels import spell_out
from k8sedu.etcd.views.trees.backend import Backend, Branch
from k8sedu.etcd.views.trees.file_sizes import SIZE_VERBS
from k8sedu.etcd.views.trees.generations import Strip
from k8sedu.etcd.views.trees.index import TALL, IndexLayout, Node
from k8sedu.etcd.views.trees.layout import Column
from k8sedu.etcd.views.trees.moments import RECORD, REVISION, Moment
from k8sedu.etcd.views.trees.search import Record, Records
from k8sedu.etcd.views.txn.rows import compare_text, format_actual_value
from k8sedu.language import Words, as_bilingual, inflect, join_with_commas, plural, say
from k8sedu.stage.scenes.descriptions import Fact, StateRow

MAX_LISTED = 12
"""How many revisions, generations or records a row names."""
AND = Words(", ", "、")


def describe_request(moment: Moment) -> Iterator[StateRow]:
    """Yield the request, with the condition and the branch of a transaction once they are known."""
    if not moment.command:
        return
    facts = [Fact(spell_out(moment.command))]
    condition = moment.condition
    if condition is not None and condition["holds"] is not None:
        verdict = Words("true", "成立") if condition["holds"] else Words("false", "不成立")
        actual = Words(*map(spell_out, as_bilingual(format_actual_value(condition))))
        templates = "the condition {c} is {verdict} (found: {a})", "条件 {c} {verdict}（实际：{a}）"
        facts.append(
            state_fact(*templates, c=spell_out(compare_text(condition)), verdict=verdict, a=actual)
        )
    account = moment.frame.get("txn")
    if account and account["txn"]["succeeded"] is not None and not moment.is_refused:
        branch = "then" if account["txn"]["succeeded"] else "else"
        facts.append(state_fact("the “{b}” branch runs", "执行 {b} 分支", b=branch))
    yield StateRow(Words("Request", "请求"), tuple(facts), "request")


def describe_index(moment: Moment, layout: IndexLayout) -> Iterator[StateRow]:
    """Yield the nodes of the key index from the root down, and the search for a key."""
    count = len(moment.frame["keys"])
    visible_count = sum(len(node.shown) for node in layout.placed.values())
    facts = [
        state_fact("a B-tree in memory", "内存中的 B 树", "notes"),
        Fact(Words(plural(count, "key"), f"{count} 个键")),
    ]
    if visible_count < count:
        facts.append(state_fact("{n} of them shown", "显示其中 {n} 个", n=visible_count))
    templates = "a split has moved {k} up", "分裂使 {k} 上移"
    facts += (state_fact(*templates, k=spell_out(key)) for key in moment.risen)
    yield StateRow(Words("Key index", "键索引"), tuple(facts), "index")
    for depth, row in zip(layout.depths, layout.rows, strict=True):
        yield from (_describe_node(node, depth) for node in row if node.shown)
    if moment.reached:
        nodes = " → ".join(name for name, _ in layout.path)
        result = Words("found", "已找到") if layout.is_found else Words("not found", "未找到")
        facts = [state_fact("through node {n}", "经过节点 {n}", n=nodes), Fact(result)]
        subject = say("Search for {k}", "查找 {k}", k=spell_out(moment.key))
        yield StateRow(subject, tuple(facts), "path")


def _describe_node(node: Node, depth: int) -> StateRow:
    keys = node.node["keys"]
    children = node.node["children"]
    kind = Words("inner node", "内部节点") if children else Words("leaf", "叶子节点")
    if not depth:
        kind = Words("root", "根节点")
    facts = []
    for index in node.shown:
        # A flat node shows no revisions, so the text must not reveal them: a question may ask.
        generations = node.node["lives"][index] if node.box.h >= TALL else ()
        facts.append(_describe_key(keys[index], generations))
    if folded_count := len(keys) - len(node.shown):
        facts.append(Fact(Words(plural(folded_count, "more key"), f"另有 {folded_count} 个键")))
    if children:
        # A run of n keys has n + 1 children.
        names = join_with_commas(children[node.shown.start : node.shown.stop + 1], AND)
        facts.append(state_fact("child nodes {n}", "子节点 {n}", n=names))
    subject = say("Index node {n} ({kind})", "索引节点 {n}（{kind}）", n=node.name, kind=kind)
    return StateRow(subject, tuple(facts), "index")


@lru_cache(maxsize=1024)
def _describe_key(key: str, generations: Generations) -> Fact:
    revisions = [text.removesuffix("t") for generation in generations for text in generation]
    if not revisions:
        return state_fact("key {k}", "键 {k}", k=spell_out(key))
    return state_fact(
        "key {k} ({r})", "键 {k}（{r}）", k=spell_out(key), r=_list_revisions(revisions)
    )


def _list_revisions(revisions: Sequence[str]) -> Words:
    noun = inflect(len(revisions), "revision")
    text = say(
        "{noun} {r}", "修订版本 {r}", noun=noun, r=join_with_commas(revisions[-MAX_LISTED:], AND)
    )
    if len(revisions) <= MAX_LISTED:
        return text
    return say("{r} and {n} earlier", "{r} 及更早的 {n} 个", r=text, n=len(revisions) - MAX_LISTED)


def describe_generations(strip: Strip) -> Iterator[StateRow]:
    """Yield the revisions of the request's key, and the one that the request picks."""
    moment = strip.moment
    if moment.kind != "ask" and moment.key:
        keys = moment.frame["keys"]
        generations = keys[moment.key]["lives"] if moment.key in keys else ()
        facts = list(list_generations(generations, moment.first_generation))
        if removed := moment.compacted:
            revisions = _list_revisions(list(map(strip.records.name, removed)))
            facts.append(state_fact("compaction removed {r}", "{r} 已被压缩", r=revisions))
        subject = say("History of {k}", "{k} 的历史", k=spell_out(moment.key))
        yield StateRow(subject, tuple(facts), "generations")
    if strip.has_limit:
        limit = (Fact(str(moment.read_at)),)
        yield StateRow(Words("Up to revision", "截至修订版本"), limit, "request generations")
    if moment.reached >= REVISION:
        subject = Words("Revision picked", "选出的修订版本")
        if moment.is_write and moment.kind != "compare":
            subject = Words("Revision added", "添加的修订版本")
        target = strip.find_aim()
        fact = Fact(strip.records.name(target) if target else Words("none", "无"))
        # This row is not of the part "path", because its dot stays orange if the path is hidden.
        yield StateRow(subject, (fact,), "generations")


@lru_cache(maxsize=256)
def list_generations(generations: Generations, first: int) -> tuple[Fact, ...]:
    """Return the revisions in each generation of a key; `first` is the number of the oldest."""
    facts = []
    # A deleted key ends with an empty generation, which is not listed.
    numbered = list(enumerate(filter(None, generations), start=first))
    for number, texts in numbered[-MAX_LISTED:]:
        revisions = _list_revisions([text.removesuffix("t") for text in texts])
        end = Words("the key exists", "键仍存在")
        if texts[-1].endswith("t"):
            end = say("{r} is a tombstone", "{r} 是墓碑", r=texts[-1].removesuffix("t"))
        templates = "generation {n} ({r}; {end})", "第 {n} 代（{r}；{end}）"
        facts.append(state_fact(*templates, n=number, r=revisions, end=end))
    return tuple(facts) or (state_fact("not in the index", "不在索引中"),)


def describe_backend(backend: Backend) -> Iterator[StateRow]:
    """Yield the branch pages, the leaf pages with their records, and what the request touches."""
    moment = backend.moment
    records = backend.records
    count = len(records.revisions)
    facts = [
        state_fact("a B+tree on disk", "磁盘上的 B+ 树", "notes"),
        Fact(Words(plural(count, "record"), f"{count} 条记录")),
    ]
    if moment.kind == "index_change":
        facts.append(state_fact("the new revision has no record yet", "新的修订版本还没有记录"))
    yield StateRow(Words("Backend", "后端"), tuple(facts), "backend")
    yield from map(_describe_branch, backend.drawn_branches)
    for page, columns in groupby(backend.columns, key=lambda column: column.slot.page):
        subject = say("Leaf page {n}", "叶子页 {n}", n=page)
        if not page:
            subject = Words("Other revisions", "其他修订版本")
        yield StateRow(
            subject, tuple(_describe_column(column, records) for column in columns), "backend"
        )
    if moment.records and (action := _name_action(moment)):
        revisions = _list_revisions(
            [records.name(record.revision) for record in sorted(moment.records)]
        )
        yield StateRow(action, (Fact(revisions),), "backend")


def _name_action(moment: Moment) -> Words | None:
    if moment.kind == "index_compact":
        return Words("Records no longer in the index", "已不在索引中的记录")
    if moment.reached < RECORD and not moment.has_events:
        return None
    if moment.is_write:
        return Words("Records appended", "追加的记录")
    return Words("Records read", "读取的记录")


@lru_cache(maxsize=256)
def _describe_branch(branch: Branch) -> StateRow:
    templates = "page {n} from revision {r}", "页 {n} 自修订版本 {r} 起"
    facts = [state_fact(*templates, n=page, r=first) for page, first in branch.links]
    if folded_count := sum(branch.folded):
        facts.append(Fact(Words(plural(folded_count, "more page"), f"另有 {folded_count} 页")))
    return StateRow(say("Branch page {n}", "分支页 {n}", n=branch.name), tuple(facts), "backend")


def _describe_column(column: Column, records: Records) -> Fact:
    slot = column.slot
    name = records.name(slot.first)
    if slot.record:
        return _describe_record(slot.record, name)
    span = say("revision {a}", "修订版本 {a}", a=name)
    if slot.last != slot.first:
        span = say("revisions {a} to {b}", "修订版本 {a} 到 {b}", a=name, b=records.name(slot.last))
    if not column.is_fold:
        return state_fact(
            "{span} (a hole left by compaction)", "{span}（压缩留下的空洞）", span=span
        )
    count = records.count(slot.first, slot.last)
    templates = "{span} ({records}, not shown)", "{span}（{n} 条记录，未显示）"
    return state_fact(*templates, span=span, records=plural(count, "record"), n=count)


@lru_cache(maxsize=1024)
def _describe_record(record: Record, name: str) -> Fact:
    return state_fact("revision {r} ({c})", "修订版本 {r}（{c}）", r=name, c=_spell_record(record))


def _spell_record(record: Record) -> Words:
    key = spell_out(record.key)
    if record.is_tombstone:
        return say("tombstone of {k}", "{k} 的墓碑", k=key)
    return as_bilingual(f"{key} = {spell_out(record.value)}")


def describe_footer(moment: Moment, note: Words | None) -> Iterator[StateRow]:
    """Yield the state of the store, and the answer at the end of a request."""
    facts = [state_fact("at revision {r}", "修订版本 {r}", r=moment.frame["revision"])]
    if (compact_revision := moment.frame["compact_revision"]) > 0:
        facts.append(
            state_fact("compacted at revision {r}", "已压缩到修订版本 {r}", r=compact_revision)
        )
    if note:
        facts.append(Fact(note))
    yield StateRow(Words("Store", "存储"), tuple(facts), "notes backend")
    if moment.kind in ("answer", "refused"):
        yield StateRow(Words("Reply", "回复"), tuple(_list_answer(moment)), "answer")


def _list_answer(moment: Moment) -> Iterator[Fact]:
    if moment.kind == "refused":
        yield state_fact("rejected ({why})", "被拒绝（{why}）", why=moment.detail["message"])
    elif moment.has_events:
        events = moment.detail["events"]
        yield Fact(Words(plural(len(events), "event"), f"{len(events)} 个事件"))
        for kind, key, value, _ in events[:MAX_LISTED]:
            yield Fact(spell_out(f"{kind} {key} {value}".rstrip()))
    elif moment.is_read:
        count = len(moment.records)
        yield Fact(Words(plural(count, "key"), f"{count} 个键"))
        if count == 1:
            yield Fact(_spell_record(moment.records[0]))
    else:
        yield state_fact("revision {r}", "修订版本 {r}", r=moment.frame["revision"])
        if moment.verb in SIZE_VERBS and moment.size.after_kib:
            yield Fact(moment.size.label)
