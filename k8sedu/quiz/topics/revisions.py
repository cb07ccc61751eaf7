"""Revisions and reads of the past: twelve requests to etcd, and what its store then answers.

Every variant has its own mix of requests, but the same traps: a read, a delete that
finds nothing, a put of the same value, a key that is deleted and created again, and an election.

Wrong choices are misconceptions, each with a reply, or slips such as an off-by-one error.
"""

from collections.abc import Iterator
from itertools import product
from random import Random
from typing import NamedTuple

from k8sedu.etcd.api import KeyValue
from k8sedu.etcd.commands import parse
from k8sedu.etcd.etcdserver.server import Server
from k8sedu.etcd.store.mvcc import Store
from k8sedu.language import Words, plural, sentences
from k8sedu.quiz.balance import add_distractors
from k8sedu.quiz.model import Choice, Question, Topic, UnsuitableError, Variant, question
from k8sedu.quiz.topics.distractors import count_question, join_names, number_question, pair_choice
from k8sedu.quiz.topics.givens import box, figure_of, heading
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.shapes import Label, Line, Shape

KEYS = ("/app", "/db", "/dns", "/job", "/log", "/web")
VALUES = ("blue", "gold", "gray", "jade", "lime", "mint", "navy", "pink", "plum", "rose", "teal")
REQUESTS = 12
LEFT = 68
COLUMN = 47
TOP = 48
LANE = 52


class Request(NamedTuple):
    """A put, get or delete of one key."""

    verb: str
    key: str
    value: str = ""

    def __str__(self) -> str:
        return " ".join(self).strip()


class History(NamedTuple):
    """The givens of a variant.

    Args:
        start: the revision before the first request.
        election: the number of requests before the new leader is elected.
        recreated: the key that is deleted and created again.
        repeated: the key that gets the same value twice.
    """

    start: int
    requests: tuple[Request, ...]
    election: int
    recreated: str
    repeated: str


class Run(NamedTuple):
    """The store after all requests, and the request that created each new revision."""

    store: Store
    writes: dict[int, Request]

    def revisions(self, key: str) -> list[int]:
        """Return the revisions at which a key changed."""
        return [revision for revision, request in self.writes.items() if request.key == key]

    def record(self, key: str, revision: int = 0) -> KeyValue:
        """Read a key at a revision. As in etcd, 0 stands for the current one.

        Raises:
            UnsuitableError: the key did not exist then.
        """
        record = self.store.get(key, revision=revision)
        if record is None:
            raise UnsuitableError(f"{key} does not exist at revision {revision}")
        return record


def draw(random: Random) -> Variant:
    """Return a variant."""
    history = _generate_history(random)
    run = _apply_requests(history)
    # Compaction comes last, because it removes records that the other questions read.
    questions = (
        _ask_final_revision(random, history, run),
        _ask_past_read(random, history, run),
        _ask_recreated_key(history, run),
        _ask_compaction(random, history, run),
    )
    return Variant(
        situation=_describe_situation(history),
        figure=figure_of(_draw_figure(history), TOP + 3 * LANE),
        description=_describe_figure(history),
        questions=questions,
        facts=history,
    )


def _generate_history(random: Random) -> History:
    recreated, repeated, missing = random.sample(KEYS, 3)
    # Short histories are drawn more often, because fewer of them suit the other questions.
    put_count = random.choices((4, 5, 6, 7), (7, 5, 4, 4))[0]
    # The last value is unused, but each seed's variants depend on drawing it.
    *values, same_value, _ = random.sample(VALUES, put_count + 2)
    # `quiz.balance` varies the right choice's rank by value. If the values are written in
    # alphabetical order, that varies its position in time, too.
    on_recreated = [Request("put", recreated, value) for value in sorted(values)]
    delete_index = random.choice(range(1, put_count))
    on_recreated.insert(delete_index, Request("delete", recreated))
    on_repeated = [Request("put", repeated, same_value)] * 2
    requests = _interleave_requests(random, on_recreated, on_repeated)
    # These two come early, so that they matter for the questions about the past, too.
    for no_op in (Request("get", requests[0].key), Request("delete", missing)):
        requests.insert(random.randint(1, 3), no_op)
    while len(requests) < REQUESTS:
        no_op = Request("get", random.choice((recreated, repeated, missing)))
        requests.insert(random.randint(1, len(requests)), no_op)
    start = random.randint(20, 80)
    return History(
        start,
        requests=tuple(requests),
        election=random.randint(3, 8),
        recreated=recreated,
        repeated=repeated,
    )


def _interleave_requests(
    random: Random, first: list[Request], second: list[Request]
) -> list[Request]:
    """Merge two lists at random, keeping the order within each."""
    # Each list has a single iterator, which gets as many turns as the list has items.
    turns = [iter(first)] * len(first) + [iter(second)] * len(second)
    return [next(source) for source in random.sample(turns, len(turns))]


def _apply_requests(history: History) -> Run:
    server = Server()
    writes = {}
    while server.store.revision < history.start:
        server.store.put("/other")
    for index, request in enumerate(history.requests):
        if index == history.election:
            # A new leader appends an empty entry in its new term.
            server.apply(server.consistent_index + 1, server.term + 1, None, now_ms=0)
        before = server.store.revision
        after = server.do(parse(str(request)), now_ms=0).header.revision
        if after > before:
            writes[after] = request
    return Run(server.store, writes)


def _describe_situation(history: History) -> Words:
    english = (
        f"An etcd store is at revision {history.start}, and none of the three keys in the figure"
        f" exists. A client then sends the {plural(len(history.requests), 'request')} in the"
        " figure, one after another (`del` is short for delete). No request fails, and no other"
        f" client writes. Between requests {history.election} and {history.election + 1}, the"
        " cluster elects a new leader. The history is not compacted unless a question says so."
    )
    chinese = (
        f"一个 etcd 存储当前的修订版本（revision）是 {history.start}，图中的三个键都不存在。"
        f"客户端依次发出图中的 {len(history.requests)} 个请求（`del` 表示删除）。"
        f"没有请求失败，也没有其他客户端写入。在请求 {history.election} 和请求"
        f" {history.election + 1} 之间，集群选出了新的领导者。除非题目另有说明，历史记录不会被压缩。"
    )
    return Words(english, chinese)


def _describe_figure(history: History) -> Words:
    requests = [f"({number}) {request}" for number, request in enumerate(history.requests, 1)]
    return Words(
        f"The requests in order: {', '.join(requests)}.", f"请求依次为：{'，'.join(requests)}。"
    )


def _draw_figure(history: History) -> Iterator[Shape]:
    keys = sorted({request.key for request in history.requests})
    column_width = min(COLUMN, 520 // len(history.requests))
    yield body_text("order", 4, TOP - 14, Words("request", "请求"))
    for lane, key in enumerate(keys):
        y = TOP + LANE * lane + 21
        yield from heading(f"key/{lane}", 4, y, [key])
        yield Line(f"lane/{lane}", LEFT - 16, y, LEFT + column_width * len(history.requests), y)
    for index, request in enumerate(history.requests):
        x = LEFT + column_width * index
        y = TOP + LANE * keys.index(request.key)
        yield Label(f"number/{index}", x + column_width / 2, TOP - 14, str(index + 1))
        if request.verb == "put":
            yield from box(f"request/{index}", x + 3, y, column_width - 6, ["put", request.value])
        else:
            verb = request.verb.replace("delete", "del")
            yield from box(f"request/{index}", x + 3, y + 8.5, column_width - 6, [verb])
    x = LEFT + column_width * history.election
    yield Line("election", x, 22, x, TOP + 3 * LANE - 4, stroke="ink", dashed=True)
    yield Label("election/name", x, 11, Words("new leader", "新的领导者"))


def _ask_final_revision(random: Random, history: History, run: Run) -> Question:
    last = run.store.revision
    count = len(run.writes)
    same_value = Words(
        f"etcd does not compare values, so the second put of `{history.repeated}` counts, too.",
        f"etcd 不比较新旧值，所以对 `{history.repeated}` 的第二次 put 也算一次修改。",
    )
    tombstone = Words(
        f"The delete of `{history.recreated}` writes a tombstone, which takes a revision.",
        f"删除 `{history.recreated}` 会写入一个墓碑，同样占用一个修订版本。",
    )
    no_op = Words(
        "A read creates no revision, and neither does a delete that finds no key.",
        "读请求不产生修订版本，没有删掉任何键的删除请求也不产生。",
    )
    election = Words(
        "An election increases the term, not the revision.", "选举增加的是任期，而不是修订版本。"
    )
    total = f"{history.start} + {count} = {last}"
    changes = Words(
        f"All {count - 1} puts and the delete of `{history.recreated}` change the store: {total}.",
        f"{count - 1} 次 put 和对 `{history.recreated}` 的删除都修改了存储：{total}。",
    )
    too_low = {last - 2: sentences(same_value, tombstone), last - 1: same_value}
    too_high = {
        last + 1: sentences(election, no_op),
        last + 2: no_op,
        last + 3: sentences(no_op, election),
    }
    mistakes = too_low | too_high
    trap = history.start + len(history.requests)
    mistakes[trap] = no_op
    text = Words(
        "What is the store's revision after the last request?",
        "最后一个请求完成后，存储的修订版本是多少？",
    )
    right = Choice(str(last), sentences(changes, no_op, election), last)
    wrong = [Choice(str(number), reason, number) for number, reason in mistakes.items()]
    return number_question(random, "final-revision", text, right=right, wrong=wrong, trap=trap)


def _ask_past_read(random: Random, history: History, run: Run) -> Question:
    key = history.recreated
    other_key = history.repeated
    target = random.choice(run.revisions(other_key))
    record = run.record(key, target)
    value = record.value.decode()
    puts = {
        revision: run.writes[revision].value
        for revision in run.revisions(key)
        if run.writes[revision].value
    }
    later = [revision for revision in puts if revision > target]
    if not later:
        raise UnsuitableError("the read of the past returns the current value")
    rule = Words(
        f"A read returns the key's newest change up to revision {target}, which is the put of `{value}`"
        f" at revision {record.mod_revision}.",
        f"读请求返回这个键在修订版本 {target} 及之前的最后一次修改，即修订版本 {record.mod_revision}"
        f" 写入的 `{value}`。",
    )
    untouched = Words(
        f"Revision {target} changed `{other_key}`, but a revision identifies a state of the whole store.",
        f"修订版本 {target} 修改的是 `{other_key}`，但一个修订版本对应的是整个存储的状态。",
    )
    # The current value comes first, then the values that a miscount leads to.
    others = [later[-1], *sorted(puts, key=lambda revision: abs(revision - target))]
    wrong = [Choice(Words("no key", "键不存在"), sentences(untouched, rule))]
    wrong += [_wrong_value_choice(puts[revision], revision, rule) for revision in others]
    text = Words(
        f"After the last request, the client reads `{key}` at revision {target}. What does it get?",
        f"最后一个请求完成后，客户端读取 `{key}` 在修订版本 {target} 时的值，会得到什么？",
    )
    draft = question("past-read", text, right=Choice(f"`{value}`", rule, value), wrong=wrong)
    return add_distractors(draft, [choice for choice in wrong if choice.value != value])


def _wrong_value_choice(value: str, revision: int, rule: Words) -> Choice:
    written = Words(
        f"This value was written at revision {revision}.", f"这个值是在修订版本 {revision} 写入的。"
    )
    return Choice(f"`{value}`", sentences(written, rule), value)


def _ask_recreated_key(history: History, run: Run) -> Question:
    key = history.recreated
    record = run.record(key)
    changes = run.revisions(key)
    created = record.create_revision
    version = record.version
    puts = len(changes) - 1  # one change is the delete
    creation_reason = Words(
        f"`{key}` was deleted, and the put at revision {created} created it again.",
        f"`{key}` 曾被删除，修订版本 {created} 的 put 重新创建了它。",
    )
    version_reason = Words(
        f"`version` counts only the {plural(version, 'put')} since the deletion.",
        f"`version` 只统计删除之后的 {version} 次 put。",
    )
    text = Words(
        f"What are the `create_revision` and the `version` of `{key}` after the last request?",
        f"最后一个请求完成后，`{key}` 的 `create_revision` 和 `version` 分别是多少？",
    )
    wrong = [
        pair_choice(changes[0], puts, sentences(creation_reason, version_reason)),
        pair_choice(changes[0], version, creation_reason),
        pair_choice(created, puts, version_reason),
    ]
    right = pair_choice(created, version, sentences(creation_reason, version_reason))
    nearby_pairs = product(range(created - 1, created + 3), range(max(version - 2, 0), version + 2))
    slips = (pair_choice(*pair, right.reason) for pair in nearby_pairs)
    return add_distractors(question("recreated-key", text, right=right, wrong=wrong), wrong, slips)


def _ask_compaction(random: Random, history: History, run: Run) -> Question:
    puts = [revision for revision, request in run.writes.items() if request.value]
    cutoff = random.choice(puts[2:-1])
    run.store.compact(cutoff)
    reads = product((history.recreated, history.repeated), range(cutoff, run.store.revision + 1))
    records = (run.store.get(key, revision=revision) for key, revision in reads)
    readable = sorted({record.mod_revision for record in records if record is not None})
    numbers = join_names(map(str, readable))
    rule = Words(
        f"Compaction keeps what reads at revision {cutoff} or later need: the puts at {numbers.en}.",
        f"压缩会保留读取修订版本 {cutoff} 及之后的状态所需的记录，即修订版本 {numbers.zh} 的 put。",
    )
    older = Words("An older record stays if it was still current.", "当时仍然有效的旧记录会保留。")
    newer = Words("Compaction keeps more than the latest values.", "压缩并非只保留最新的值。")
    discarded = Words("Compaction discards superseded records.", "压缩会丢弃已被取代的记录。")
    mistakes = [
        (sum(revision >= cutoff for revision in puts), older),
        (2, newer),  # only the latest value of each of the two keys
        (len(puts), discarded),
    ]
    text = Words(
        "Each put creates a record. After the last request, the client compacts the history at"
        f" revision {cutoff}. How many of these records can still be read, at one revision or another?",
        f"每次 put 都产生一条记录。最后一个请求完成后，客户端在修订版本 {cutoff} 处压缩历史。"
        "这些记录中，还有多少条能在某个修订版本下读到？",
    )
    wrong = [Choice(str(count), sentences(why, rule), count) for count, why in mistakes]
    right = Choice(str(len(readable)), rule, len(readable))
    wrong.append(Choice(str(len(readable) + 1), sentences(discarded, rule), len(readable) + 1))
    return count_question(random, "compaction", text, right, wrong)


TOPIC = Topic("revisions", Words("Revisions and reads of the past", "修订版本与历史读取"), draw)
