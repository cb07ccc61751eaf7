"""The headline and the sentence of each step. Names are whole here; `film` fits them."""

from collections import Counter
from collections.abc import Callable, Sequence
from typing import NamedTuple

from k8sedu.etcd.commands import parse
from k8sedu.etcd.etcdserver.server import is_read_only
from k8sedu.etcd.reasons import UNCERTAIN_ERRORS
from k8sedu.etcd.txn_trace import Comparison
from k8sedu.etcd.views.answers import find_error
from k8sedu.etcd.views.key_labels import key_of, label_command, printable
from k8sedu.etcd.views.leadership import Incident
from k8sedu.etcd.views.requests.history import SCRIPT, Commit, Exchange, Lease, Value
from k8sedu.etcd.views.requests.stalls import Stall
from k8sedu.etcd.views.requests.value_labels import WIDTH_IN_SENTENCE, cut_value
from k8sedu.etcd.views.requests.wording import choose_outcome_style, count_requests, tests_absence
from k8sedu.language import Words, as_bilingual, duration, join_with_commas, plural, say, sentences
from k8sedu.stage.layout.labels import Labels
from k8sedu.trace import Frozen, Step

TITLE = Words("What the clients asked and heard", "客户端的请求与回复")
CONTINUATION = Words("It continues where it stopped.", "它从停下的地方继续。")
CONSEQUENCES = {
    "client_pause": Words(
        "A paused client sends nothing and reads no replies.",
        "暂停的客户端不发送消息，也不读取回复。",
    ),
    "client_resume": CONTINUATION,
    "client_crash": Words(
        "A client that crashes does not notify etcd.", "客户端崩溃时不会通知 etcd。"
    ),
    "client_restart": Words("It remembers nothing.", "它不记得之前的任何状态。"),
    "crash": Words("A crashed member answers no requests.", "崩溃的成员不回复任何请求。"),
    "restart": Words("It starts from what is on its disk.", "它从磁盘上的数据启动。"),
    "heal": Words(
        "Restoring a link does not bring back lost messages.", "链路恢复后，已丢失的消息不会找回。"
    ),
    "pause": Words("Messages to a paused member wait.", "发给暂停成员的消息只能等待。"),
    "resume": CONTINUATION,
    "partition": Words("Messages across a cut link are lost.", "经过断开链路的消息会丢失。"),
}
"""Kind of fault → a sentence that holds whatever else is broken."""
UNNOTICED = Words("Clients see only replies and watch events.", "客户端只能看到回复和监视事件。")
TTLS_OF_MISSING_LEASES = (("keep_alive", 0), ("time_to_live", -1))
WRITES = ("put", "delete", "txn", "compact", "grant", "revoke")
MAX_LISTED = 3
TARGETS = {
    "create_revision": Words("create revision", "创建修订版本"),
    "mod_revision": Words("mod revision", "修改修订版本"),
    "version": Words("version", "版本"),
    "value": Words("value", "值"),
    "lease": Words("lease", "租约"),
}
SIGNS = {
    # A comparison's operator, as a verb after "expects … to".
    "=": Words("be", "等于"),
    "≠": Words("differ from", "不等于"),
    ">": Words("be above", "大于"),
    "<": Words("be below", "小于"),
}


class Caption(NamedTuple):
    """What a step says."""

    headline: Words
    sentence: Words


def narrate_opening(clients: int) -> Caption:
    """Return the caption of the first step."""
    if not clients:
        return Caption(
            TITLE, Words("No client sends a request in this run.", "这次运行中没有客户端发送请求。")
        )
    return Caption(
        TITLE,
        Words(
            "Arrows are requests and replies; bars are committed values.",
            "箭头是请求和回复，横条是已提交的值。",
        ),
    )


def narrate_fault(fault: Incident, remark: Words | None) -> Caption:
    """Return the caption of a line that is not a request."""
    headline = remark or fault.text
    # Capitalize the headline, unless it may begin with a name such as n1.
    names_cut_off_nodes = fault.kind == "partition" and fault.group_count < 2
    if not (remark or fault.actor or names_cut_off_nodes):
        headline = headline._replace(en=headline.en[0].upper() + headline.en[1:])
    return Caption(headline, CONSEQUENCES.get(fault.kind, UNNOTICED))


def narrate_notice(step: Step) -> Caption:
    """Return the caption of a lost lease, or of a violated invariant."""
    if step.kind == "violation":
        return Caption(
            Words("The run stops early", "运行提前结束"),
            say(
                "It violates the invariant {invariant}.",
                "它违反了不变式 {invariant}。",
                **step.detail,
            ),
        )
    reason = Words("etcd replies that there is no such lease.", "etcd 回复说没有这个租约。")
    if step.detail.get("gave_up"):
        reason = Words("No renewal was confirmed in time.", "续约没有及时得到确认。")
    return Caption(
        say("{c} gives up lease {lease}", "{c} 放弃租约 {lease}", c=step.actor, **step.detail),
        reason,
    )


def narrate_request(exchange: Exchange) -> Caption:
    """Return the caption of a request whose reply takes a while."""
    names = _name_parties(exchange)
    return Caption(
        say("{c} sends its {r} to {m}", "{c} 向 {m} 发送{r}", **names),
        Words("No reply has arrived yet.", "回复还没有到达。"),
    )


def narrate_reply(exchange: Exchange) -> Caption:
    """Return the caption of the moment at which a client stops waiting."""
    names = _name_parties(exchange)
    if exchange.outcome == "timed out" or exchange.answer.get("error") in UNCERTAIN_ERRORS:
        return Caption(
            say("{c}’s {r} times out", "{c} 的{r}超时", **names), _explain_timeout(exchange)
        )
    if exchange.outcome == "rejected":
        headline = say("{c}’s {r} is rejected", "{c} 的{r}被拒绝", **names)
        if exchange.last_kind == "watch_canceled":
            headline = say("{c}’s {r} is canceled", "{c} 的{r}被取消", **names)
        return Caption(headline, _quote_error(exchange))
    if exchange.outcome == "events":
        return _narrate_events(exchange)
    if exchange.command.startswith("get "):
        return _narrate_read(exchange)
    return _narrate_result(exchange)


def _narrate_result(exchange: Exchange) -> Caption:
    names = _name_parties(exchange)
    sentence = _explain_result(exchange)
    verb = exchange.command.partition(" ")[0]
    if (verb, exchange.answer.get("ttl_s")) in TTLS_OF_MISSING_LEASES:
        return Caption(say("{c}’s {r} finds no lease", "{c} 的{r}没有找到租约", **names), sentence)
    if rows := exchange.answer.get("kvs"):
        sentence = sentences(sentence, _explain_rows(rows, exchange.failed_comparison))
    if exchange.outcome == "failed":
        commit = exchange.answered_commit
        if commit and commit.keys:
            revision = commit.step.detail["revision"]
            writing = say(
                "Its else branch writes revision {r}.",
                "它的 else 分支写入修订版本 {r}。",
                r=revision,
            )
            sentence = sentences(sentence, writing)
        return Caption(say("{c}’s {r} fails", "{c} 的{r}失败", **names), sentence)
    if exchange.last_kind == "watch_created":
        # etcd creates even a watch from a compacted revision, and cancels it afterwards.
        return Caption(say("{c}’s {r} is created", "{c} 的{r}已创建", **names), sentence)
    return Caption(say("{c}’s {r} succeeds", "{c} 的{r}成功", **names), sentence)


def _quote_error(exchange: Exchange) -> Words:
    return say("The error is “{e}”.", "错误是“{e}”。", e=find_error(Frozen(exchange.answer)))


def _explain_timeout(exchange: Exchange) -> Words:
    sentence = say(
        "It stops waiting for {m} after {t}.",
        "它等待 {m} 的回复 {t}后放弃。",
        m=exchange.member,
        t=duration(exchange.end_us - exchange.start_us),
    )
    if exchange.outcome == "rejected":
        sentence = _quote_error(exchange)
    verb = exchange.command.partition(" ")[0]
    if verb not in WRITES or (verb == "txn" and is_read_only(parse(exchange.command))):
        return sentence
    caveat = Words("A timeout does not cancel a write.", "超时并不会取消写入。")
    # A write that exceeds the quota gives its ID to the alarm.
    steps = (commit.step for commit in exchange.commits if commit.step.kind != "alarm")
    if any(step.time_us <= exchange.end_us for step in steps):
        caveat = Words(
            "The request is committed, but the client cannot know that.",
            "请求已经提交，但客户端无从得知。",
        )
    return sentences(sentence, caveat)


def narrate_stall(stall: Stall) -> Caption:
    """Return the caption of a watch that waits for a change which its member does not have."""
    return Caption(
        say(
            "{c}’s watch is stalled on {m}",
            "{c} 的监视停滞在 {m} 上",
            c=stall.client,
            m=stall.member,
        ),
        say(
            "It lacks revision {r} because {why}.",
            "它没有收到修订版本 {r}，因为 {why}。",
            r=stall.revision,
            why=stall.reason,
        ),
    )


def _explain_rows(
    rows: Sequence[tuple[str, str, int, int]], failed_comparison: Comparison | None
) -> Words:
    if len(rows) > 1:
        return say("It reads {n} keys.", "它读到 {n} 个键。", n=len(rows))
    key, value, *_ = rows[0]
    if failed_comparison and failed_comparison["key"] == key:
        return say("It reads {v}.", "它读到 {v}。", v=cut_value(value))
    return say("It reads {k} = {v}.", "它读到 {k} = {v}。", k=printable(key), v=cut_value(value))


def narrate_election(leader: str, *, has_leases: bool) -> Caption:
    """Return the caption of a new leader."""
    sentence = Words(
        "A leader commits a write once a majority has stored it.",
        "多数成员保存了写入之后，领导者才提交它。",
    )
    if has_leases:
        sentence = Words(
            "A new leader restarts the countdown of every lease.",
            "新领导者让每个租约重新开始倒计时。",
        )
    return Caption(say("{n} is elected leader", "{n} 当选领导者", n=leader), sentence)


def narrate_commit(commit: Commit, exchange: Exchange | None) -> Caption:
    """Return the caption of a change that no client learns of immediately."""
    if exchange is None:
        return _narrate_unrequested_change(commit)
    names = _name_parties(exchange)
    if commit is not exchange.commits[0]:
        headline = say("{c}’s {r} commits again", "{c} 的{r}再次提交", **names)
    elif exchange.outcome == "timed out" and exchange.end_us <= commit.step.time_us:
        headline = say("{c}’s {r} commits after its timeout", "{c} 的{r}在超时之后提交", **names)
    elif exchange.end_us < commit.step.time_us:
        headline = say(
            "{c}’s {r} commits after the wait has ended", "{c} 的{r}在等待结束之后提交", **names
        )
    else:
        headline = say("{c}’s {r} commits, with no reply yet", "{c} 的{r}已提交，尚无回复", **names)
    return Caption(headline, _explain_commit(commit))


def summarize(exchanges: Sequence[Exchange], end_us: int) -> Words:
    """Return a sentence with the number of requests and their outcomes."""
    total = count_requests(sum(bool(exchange.command) for exchange in exchanges))
    outcomes = count_outcomes(exchanges, end_us)
    if not outcomes:
        return Words("No client sends a request in this period.", "这段时间内没有客户端发送请求。")
    return say("{t}: {o}.", "{t}：{o}。", t=total, o=join_with_commas(outcomes))


def count_outcomes(exchanges: Sequence[Exchange], end_us: int) -> list[Words]:
    """Count requests by their outcome at a time, and the events of watches."""
    requests = [exchange for exchange in exchanges if exchange.command]
    outcomes: Counter[Words] = Counter()
    for request in requests:
        is_open = request.outcome == "pending" or request.end_us > end_us
        outcomes[
            Words("unanswered", "没有回复") if is_open else choose_outcome_style(request).name
        ] += 1
    counts = [say("{n} {o}", "{n} 个{o}", n=count, o=name) for name, count in outcomes.items()]
    if events := sum(len(exchange.answer.get("events", ())) for exchange in exchanges):
        counts.append(Words(plural(events, "watch event"), f"{events} 个监视事件"))
    return counts


def explain_comparison(comparison: Comparison, spell: Callable[[str], str] = cut_value) -> Words:
    """Say what a failed comparison expected and found, without a subject or a period."""
    key = printable(comparison["key"])
    if tests_absence(comparison):
        return say("expects {k} to be absent, but it exists", "要求 {k} 不存在，但它已存在", k=key)
    actual = Words("the key is absent", "该键不存在")
    # "seen" has a row for each key that was compared, and "wanted" is the expected value.
    if comparison["seen"]:
        _, actual_value, _ = comparison["seen"][0]
        actual = say("it is {v}", "实际是 {v}", v=spell(actual_value))
    return say(
        "expects the {t} of {k} to {s} {w}, but {a}",
        "要求 {k} 的{t}{s} {w}，但{a}",
        t=TARGETS[comparison["target"]],
        k=key,
        s=SIGNS[comparison["sign"]],
        w=spell(comparison["wanted"]),
        a=actual,
    )


def _name_parties(exchange: Exchange) -> dict[str, str | Words]:
    """Return the fields of a caption's template: the client c, the request r and the member m."""
    # An exchange without a command is a message from a watch.
    request = Words("watch", "监视")
    if exchange.command.startswith("txn "):
        request = Words("transaction", "事务")
    elif exchange.command:
        key = key_of(exchange.command)
        command = label_command(exchange.command, Labels({key: printable(key)}), WIDTH_IN_SENTENCE)
        request = as_bilingual(f"“{command}”")
    client = Words("The script", "脚本") if exchange.client == SCRIPT else exchange.client
    return {"c": client, "r": request, "m": exchange.member}


def _narrate_read(read: Exchange) -> Caption:
    rows = read.answer["kvs"]
    names = {"c": read.client, "m": read.answer["member"], "r": read.answer["revision"]}
    sentence = say("{m} answers at revision {r}.", "{m} 在修订版本 {r} 作答。", **names)
    # The revision in a reply is the store's latest, even if the read asks for an earlier one.
    if (read_revision := parse(read.command).revision) > 0:
        templates = (
            "{m} reads the store as it was at revision {at}.",
            "{m} 读取存储在修订版本 {at} 时的状态。",
        )
        sentence = say(*templates, at=read_revision, **names)
    if len(rows) == 1:
        key, value, revision, _ = rows[0]
        pair = f"{printable(key)} = {cut_value(value)}"
        headline = say("{c} reads {p}", "{c} 读到 {p}", p=pair, **names)
        sentence = say(
            "{m} returns the value that was written at revision {w}.",
            "{m} 返回在修订版本 {w} 写入的值。",
            w=revision,
            **names,
        )
    elif rows:
        headline = say("{c} reads {n} keys", "{c} 读到 {n} 个键", n=len(rows), **names)
    else:
        key = printable(key_of(read.command))
        headline = say("{c} does not find {k}", "{c} 没有找到 {k}", k=key, **names)
    if not read.is_stale:
        return Caption(headline, sentence)
    return Caption(
        say("A stale read: {h}", "过时的读取：{h}", h=headline),
        say(
            "{m} has answered from its own store, which was still at revision {r}.",
            "{m} 用自己的存储作答，而它当时还停留在修订版本 {r}。",
            **names,
        ),
    )


def _narrate_events(exchange: Exchange) -> Caption:
    events = exchange.answer["events"]
    headline = say(
        "{c}’s watch receives {e}",
        "{c} 的监视收到 {n} 个事件",
        c=exchange.client,
        e=plural(len(events), "event"),
        n=len(events),
    )
    changes = _list_changes([spell_event(event) for event in events])
    return Caption(headline, say("{m} sends {e}.", "{m} 发来 {e}。", m=exchange.member, e=changes))


def spell_event(event: tuple[str, str, str, int], spell: Callable[[str], str] = cut_value) -> Words:
    """Return the change that a watch reports, with its revision."""
    kind, key, value, revision = event
    change = as_bilingual(f"{printable(key)} = {spell(value)}")
    if kind == "DELETE":
        change = say("the deletion of {k}", "{k} 被删除", k=printable(key))
    return say("{c} (revision {r})", "{c}（修订版本 {r}）", c=change, r=revision)


def _explain_result(exchange: Exchange) -> Words:
    answer = exchange.answer
    if comparison := exchange.failed_comparison:
        return say("It {e}.", "它{e}。", e=explain_comparison(comparison))
    if commit := exchange.answered_commit:
        return _explain_commit(commit)
    if "start_revision" in answer:
        return say(
            "It asks {member} for every change from revision {start_revision} on.",
            "它向 {member} 请求从修订版本 {start_revision} 起的每一次变更。",
            **answer,
        )
    if "ttl_s" in answer:
        return say("The reply has a TTL of {ttl_s} s.", "回复中的 TTL 是 {ttl_s} 秒。", **answer)
    if exchange.command == "defrag":
        return say("{member} rewrites only its own file.", "{member} 只重写自己的文件。", **answer)
    return say(
        "{member} answers at revision {revision}.",
        "{member} 在修订版本 {revision} 作答。",
        **answer,
    )


def _narrate_unrequested_change(commit: Commit) -> Caption:
    """Return the caption of a change that no client has requested."""
    leases = [span for span in commit.ended if isinstance(span, Lease)]
    if commit.step.kind == "lease_revoke" and leases:
        headline = say("Lease {n} expires", "租约 {n} 到期", n=leases[0].lease)
        return Caption(headline, _explain_commit(commit))
    # After a forced new cluster or a lying disk, members apply different entries.
    return Caption(
        say("{m} continues from other data", "{m} 从不同的数据继续", m=commit.step.actor),
        say(
            "Its store is at revision {r}, and differs from what was committed before.",
            "它的存储位于修订版本 {r}，与此前提交的内容不同。",
            r=commit.step.detail["revision"],
        ),
    )


def _explain_commit(commit: Commit) -> Words:
    if commit.has_other_base:
        return say(
            "{m} is now at revision {r}, but its data differs from what was committed before.",
            "{m} 现在位于修订版本 {r}，但它的数据与此前提交的内容不同。",
            m=commit.step.actor,
            r=commit.step.detail["revision"],
        )
    old_values = {span.key: span for span in commit.ended if isinstance(span, Value)}
    changes = [
        _explain_put(new, old_values.get(new.key)) for new in commit.begun if isinstance(new, Value)
    ]
    for key, value in old_values.items():
        if value.is_deleted:
            changes.append(say("deletes {k}", "删除 {k}", k=printable(key)))
    if changes:
        revision = commit.step.detail["revision"]
        return say("Revision {r} {c}.", "修订版本 {r} {c}。", r=revision, c=_list_changes(changes))
    match commit.begun:
        case [Lease(lease=lease, ttl_s=ttl_s)]:
            return say(
                "Lease {n} has a TTL of {t} s.", "租约 {n} 的 TTL 是 {t} 秒。", n=lease, t=ttl_s
            )
    if commit.step.kind == "compact" and "error" not in commit.step.detail:
        return say(
            "The history before revision {at} is gone.",
            "修订版本 {at} 之前的历史已被清除。",
            **commit.step.detail,
        )
    return Words("No key changes.", "没有键发生变化。")


def _explain_put(value: Value, old_value: Value | None) -> Words:
    change = say(
        "sets {k} to {v}", "把 {k} 设为 {v}", k=printable(value.key), v=cut_value(value.text)
    )
    # Overwriting is worth a mention only if another client wrote the old value.
    if old_value is None or old_value.writer in (value.writer, SCRIPT, ""):
        return change
    return say(
        "{c}, overwriting {w}’s {v}",
        "{c}，覆盖了 {w} 写入的 {v}",
        c=change,
        w=old_value.writer,
        v=cut_value(old_value.text),
    )


def _list_changes(texts: Sequence[Words]) -> Words:
    if len(texts) <= MAX_LISTED:
        return join_with_commas(texts)
    return say("{t}, with {n} more changes", "{t}，另有 {n} 处变更", t=texts[0], n=len(texts) - 1)
