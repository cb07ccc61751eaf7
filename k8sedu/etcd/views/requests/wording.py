"""The labels of requests, replies, values and leases, each from its longest to its shortest.

In a transaction's `Comparison`, "sign" is the operator, "wanted" the expected value, and "seen" has
a row for each key that was found. `Labels` maps keys or values to their shortened forms.
"""

from functools import lru_cache
from typing import NamedTuple

from k8sedu.etcd.commands import parse
from k8sedu.etcd.txn_trace import Comparison, Transaction, trace_before_txn
from k8sedu.etcd.views.answers import find_error
from k8sedu.etcd.views.key_labels import label_command, label_key, value_text
from k8sedu.etcd.views.requests.history import SCRIPT, Exchange, Lease, Outage, Outcome, Value
from k8sedu.etcd.views.requests.value_labels import VALUE_WIDTHS, ValueLabels, list_value_forms
from k8sedu.language import Words, as_bilingual, join_with_commas, plural, say
from k8sedu.stage.layout.labels import Labels
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.trace import Frozen

DOT = Words(" · ", " · ")
DELETED = Words("deleted", "已删除")
NO_LEADER = Words("no leader", "没有领导者")
UNCONFIRMED = Words("an unconfirmed KeepAlive", "未获确认的续约")
RESTARTS = (
    Words("a new leader restarts the TTL", "新领导者让 TTL 重新计时"),
    Words("TTL restarts", "TTL 重新计时"),
)
ENDINGS = {
    "expired": Words("expired", "已到期"),
    "revoked": Words("revoked", "已撤销"),
    "lost": Words("lost", "已丢失"),
}
type Clause = tuple[str | Words, ...]
"""The words of a part of a request that begins a new line."""


class OutcomeStyle(NamedTuple):
    """How an outcome is drawn, and what a count calls it."""

    icon: str
    color: str
    name: Words


OUTCOME_STYLES: dict[Outcome, OutcomeStyle] = {
    "ok": OutcomeStyle("check", "green", Words("succeeded", "成功")),
    "failed": OutcomeStyle("cross", "vermillion", Words("failed a comparison", "比较不成立")),
    "rejected": OutcomeStyle("cross", "vermillion", Words("rejected", "被拒绝")),
    "timed out": OutcomeStyle("question", "orange", Words("timed out", "超时")),
    "events": OutcomeStyle("eye", "green", Words("with watch events", "带有监视事件")),
}
STALE = OutcomeStyle("alert", "orange", Words("stale", "过时"))


def choose_outcome_style(exchange: Exchange) -> OutcomeStyle:
    """Return the look of a reply."""
    return STALE if exchange.is_stale else OUTCOME_STYLES[exchange.outcome]


def name_client(client: str) -> Words:
    """Return the name of a lane's owner."""
    return Words("script", "脚本") if client == SCRIPT else as_bilingual(client)


def name_lease(lease: object) -> Words:
    """Return a lease's ID with its noun."""
    return say("lease {n}", "租约 {n}", n=lease)


def name_revision(revision: int) -> Words:
    """Return a revision with its noun."""
    return Words(f"revision {revision}", f"修订版本 {revision}")


def name_outage(outage: Outage) -> Words:
    """Return the state of a client that does nothing."""
    return Words("crashed", "已崩溃") if outage.is_crash else Words("paused", "暂停")


def list_stall_wordings(member: str) -> list[Words]:
    """Return the possible texts in the bar of a stalled watch."""
    return [
        say("watch stalled on {m}", "监视停滞在 {m} 上", m=member),
        Words("stalled", "停滞"),
    ]


def name_ending(span: Value | Lease) -> Words | None:
    """Return how a bar ends; None for a value that is not deleted."""
    if isinstance(span, Lease):
        return ENDINGS[span.ending]
    return DELETED if span.is_deleted else None


def count_requests(count: int) -> Words:
    """Return a number of requests."""
    return Words(plural(count, "request"), f"{count} 个请求")


@lru_cache(maxsize=1024)
def split_command(
    command: str, keys: Labels, values: Labels, value_width: float
) -> tuple[Clause, ...]:
    """Return a command in clauses: a transaction has one for each comparison and operation.

    >>> split_command("txn if mod a = 2 then put a 3", Labels(), Labels(), 60)
    (('if', 'mod(a)', '= 2:'), ('put', 'a', '3'))
    """
    if not command.startswith("txn "):
        return (_split_operation(command, keys, values, value_width),)
    txn: Transaction = trace_before_txn(parse(command))["txn"]
    clauses: list[Clause] = []
    for number, comparison in enumerate(txn["compare"], start=1):
        subject, test = _split_comparison(comparison, keys, values, value_width)
        if number == len(txn["compare"]):
            # The last comparison ends with a colon, as in Python.
            test = say("{t}:", "{t}:", t=test) if isinstance(test, Words) else f"{test}:"
        clauses.append(("if" if number == 1 else "and", subject, test))
    clauses += [_split_operation(step["text"], keys, values, value_width) for step in txn["then"]]
    for step in txn["otherwise"]:
        clauses.append(("else", *_split_operation(step["text"], keys, values, value_width)))
    return tuple(clauses) or (("txn",),)


def _split_operation(command: str, keys: Labels, values: Labels, value_width: float) -> Clause:
    words = label_command(command, keys, value_width, values=values).split()
    if words[0] == "grant":
        return f"grant {words[1]}", f"TTL {words[2]} s"
    if len(words) > 3 and words[-2] in ("lease", "from", "at"):
        # An option stays on one line with its number.
        return *words[:-2], " ".join(words[-2:])
    return tuple(words)


def tests_absence(comparison: Comparison) -> bool:
    """Return whether a comparison holds exactly if its key does not exist."""
    # etcd treats the version and both revisions of a missing key as 0.
    is_zero = (comparison["sign"], comparison["wanted"]) == ("=", "0")
    return is_zero and comparison["target"] not in ("value", "lease")


def _split_comparison(
    comparison: Comparison, keys: Labels, values: Labels, width: float
) -> tuple[str, str | Words]:
    key = label_key(comparison["key"], keys)
    if tests_absence(comparison):
        return key, Words("is absent", "不存在")
    target = comparison["target"].removesuffix("_revision")
    expected = values.get(comparison["wanted"]) or value_text(comparison["wanted"], width, LETTER)
    return f"{target}({key})", f"{comparison['sign']} {expected}"


def list_reply_wordings(
    exchange: Exchange, keys: Labels, value_labels: ValueLabels
) -> list[str | Words]:
    """Return the possible texts beside a reply's icon."""
    answer = exchange.answer
    if exchange.outcome == "timed out":
        return [OUTCOME_STYLES["timed out"].name]
    if exchange.outcome == "rejected":
        return [find_error(Frozen(answer)), OUTCOME_STYLES["rejected"].name]
    if exchange.outcome == "events":
        return _list_event_wordings(exchange, keys, value_labels)
    if comparison := exchange.failed_comparison:
        return _list_actual_value_wordings(
            comparison, keys, value_labels, is_only_comparison=_count_comparisons(exchange) == 1
        )
    commit = exchange.answered_commit
    if commit and commit.step.detail["changed"]:
        return _list_revision_wordings(answer["revision"])
    if answer.get("kvs") or exchange.command.startswith("get "):
        return _list_read_wordings(exchange, keys, value_labels)
    if "ttl_s" in answer and commit is None:
        # A query or a KeepAlive. A grant has a commit, and its TTL is shown in the lease's bar.
        return [f"TTL {answer['ttl_s']} s", f"{answer['ttl_s']} s"]
    return []


def _count_comparisons(exchange: Exchange) -> int:
    return len(parse(exchange.command).compare)


def _list_actual_value_wordings(
    comparison: Comparison, keys: Labels, value_labels: ValueLabels, *, is_only_comparison: bool
) -> list[str | Words]:
    """Return the possible texts for what a failed comparison found, such as "it is 3"."""
    key = label_key(comparison["key"], keys)
    subject = Words("it", "") if is_only_comparison else Words(key, f"{key} ")
    if not comparison["seen"]:
        return [say("{k} is absent", "{k}不存在", k=subject), Words("absent", "不存在")]
    if tests_absence(comparison):
        return [say("{k} exists", "{k}已存在", k=subject), Words("exists", "已存在")]
    if not is_only_comparison:
        target, _ = _split_comparison(comparison, keys, Labels(), VALUE_WIDTHS[0])
        subject = say("{t}", "{t} ", t=target)
    _, actual, _ = comparison["seen"][0]
    texts: list[str | Words] = [*list_value_forms(actual, value_labels)]
    if comparison["target"].endswith("revision"):
        texts = _list_revision_wordings(int(actual))
    elif comparison["target"] == "version":
        texts = [say("version {n}", "版本 {n}", n=actual), f"ver. {actual}"]
    elif comparison["target"] == "lease":
        texts = [name_lease(text) for text in texts]
    return [*(say("{k} is {v}", "{k}实为 {v}", k=subject, v=text) for text in texts), *texts]


def _list_revision_wordings(revision: int) -> list[str | Words]:
    return [name_revision(revision), f"rev. {revision}", f"r{revision}"]


def list_second_line_wordings(
    reply: Exchange, keys: Labels, value_labels: ValueLabels
) -> list[str | Words]:
    """Return a reply's second line: the source of a stale read, or what a transaction has read."""
    if reply.is_stale:
        member = reply.answer["member"]
        return [
            say("stale, from {m}", "过时，来自 {m}", m=member),
            say("from {m}", "来自 {m}", m=member),
            member,
        ]
    commit = reply.answered_commit
    has_other_result = reply.failed_comparison or (commit and commit.step.detail["changed"])
    if has_other_result and reply.answer.get("kvs"):
        return [
            say("read {v}", "读到 {v}", v=text)
            for text in _list_read_wordings(reply, keys, value_labels)
        ]
    return []


def list_lease_loss_wordings(lease: int) -> list[Words]:
    """Return the possible texts for the point at which a client stops renewing a lease."""
    return [say("gives up lease {n}", "放弃租约 {n}", n=lease), Words("gives up", "放弃")]


def _list_read_wordings(
    exchange: Exchange, keys: Labels, value_labels: ValueLabels
) -> list[str | Words]:
    rows = exchange.answer["kvs"]
    if not rows:
        return [Words("not found", "未找到"), Words("none", "无")]
    if len(rows) > 1:
        pairs = (
            f"{label_key(key, keys)} = {list_value_forms(value, value_labels)[0]}"
            for key, value, *_ in rows
        )
        return [", ".join(pairs), Words(f"{len(rows)} keys", f"{len(rows)} 个键")]
    _, value, revision, *_ = rows[0]
    return _list_value_wordings(value, revision, value_labels)


def _list_event_wordings(
    exchange: Exchange, keys: Labels, value_labels: ValueLabels
) -> list[str | Words]:
    events = exchange.answer["events"]
    changes: list[str | Words] = []
    values: list[str | Words] = []
    for kind, key, value, _ in events:
        name = label_key(key, keys)
        if kind == "DELETE":
            values.append(DELETED)
            changes.append(say("{k} {d}", "{k} {d}", k=name, d=DELETED))
        else:
            values.append(list_value_forms(value, value_labels)[0])
            changes.append(f"{name} = {values[-1]}")
    count = Words(plural(len(events), "event"), f"{len(events)} 个事件")
    revisions = ", ".join(dict.fromkeys(f"r{revision}" for *_, revision in events))
    if len({key for _, key, *_ in events}) > 1:
        # Without their keys, the values would read as the history of one key.
        return [join_with_commas(changes), revisions, count]
    return [join_with_commas(changes), join_with_commas(values), revisions, count]


def list_bar_wordings(span: Value | Lease, value_labels: ValueLabels) -> list[str | Words]:
    """Return the possible texts in the bar of a value or a lease."""
    if isinstance(span, Lease):
        return [f"TTL {span.ttl_s} s", f"{span.ttl_s} s"]
    wordings = _list_value_wordings(span.text, span.revision, value_labels)
    if not span.lease:
        return wordings
    # Only the two longest wordings are also tried with the lease.
    return [
        *(join_with_commas([text, name_lease(span.lease)], DOT) for text in wordings[:2]),
        *wordings,
    ]


def _list_value_wordings(value: str, revision: int, value_labels: ValueLabels) -> list[str | Words]:
    texts = list_value_forms(value, value_labels)
    longest = join_with_commas([texts[0], name_revision(revision)], DOT)
    return [longest, f"{texts[0]} · rev. {revision}", f"{texts[0]} · r{revision}", *texts]
