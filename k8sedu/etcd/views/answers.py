"""What etcd answers to a command, in words that stand alone on a slide."""

from k8sedu.etcd.views.key_labels import (
    HEADLINE_ROOM,
    fit_command,
    value_text,
)
from k8sedu.language import Words, plural, say
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.stage.scenes.text_metrics import widest
from k8sedu.trace import Frozen

COMMAND_PX = 230
QUOTES_PX = 20
VALUE_PX = 210


def quote_command(command: str, labels: Labels = NO_LABELS, width: float = COMMAND_PX) -> str:
    """Return a command in quotation marks, with labels for its keys if it is long."""
    return f"“{fit_command(command, labels, width)}”"


def describe_answer(command: str, answer: Frozen, labels: Labels = NO_LABELS) -> Words:
    """Return a command with its result. `answer` is the detail of its reply or its log entry.

    >>> describe_answer("get a", Frozen(kvs=(("a", "1", 2, 1),))).en
    '“get a” returns 1'
    """
    result = _describe_result(command, answer)
    return join_command_and_result(command, result, labels)


def join_command_and_result(command: str, result: Words, labels: Labels) -> Words:
    """Return a headline in which a command gets all the room that its result leaves."""
    command_width = max(HEADLINE_ROOM - QUOTES_PX - widest(result), COMMAND_PX)
    return say("{c} {r}", "{c}{r}", c=quote_command(command, labels, command_width), r=result)


def find_error(answer: Frozen) -> str:
    """Return why a request is rejected, without the names of etcd's packages; or an empty text."""
    error = str(answer.get("error") or answer.get("why") or "")
    return error.removeprefix("etcdserver: ").removeprefix("mvcc: ")


def _describe_result(command: str, answer: Frozen) -> Words:
    if error := find_error(answer):
        return say("fails: {e}", "失败：{e}", e=error)
    if "late_for" in answer:
        return Words("commits after its client has given up", "在客户端放弃之后才提交")
    if answer.get("succeeded") is False and " else " not in command:
        return Words("fails its comparison", "的比较不成立")
    if "succeeded" in answer:
        branch = "then" if answer["succeeded"] else "else"
        return say("runs its {b} branch", "执行了 {b} 分支", b=branch)
    if "kvs" in answer:
        rows = answer["kvs"]
        if len(rows) == 1:
            _key, value, *_ = rows[0]
            return say("returns {v}", "返回 {v}", v=value_text(value, VALUE_PX, 13))
        return say("finds {k}", "找到 {n} 个键", k=plural(len(rows), "key"), n=len(rows))
    if "ttl_s" in answer and not command.startswith("grant"):
        return say("returns a TTL of {t} s", "返回的 TTL 是 {t} 秒", t=answer["ttl_s"])
    if command == "defrag" and answer.get("ok"):
        return Words("succeeds", "成功")
    if "revision" in answer:
        return say("succeeds at revision {r}", "成功，修订版本是 {r}", r=answer["revision"])
    return Words("gets no answer", "没有得到回复")
