"""Call one handler of one node. Both searches, and every replay, take their steps here.

A handler that raises an exception or never returns violates a rule like any other, so the search
also finds and shrinks the run that leads there.
"""

import traceback
from collections.abc import Container
from operator import itemgetter

from k8sedu.host.endless_loops import MAX_LINES, EndlessLoopError
from k8sedu.language import Words, say
from k8sedu.protocol.errors import BrokenError, CodeError, Violation
from k8sedu.protocol.guard import Guard
from k8sedu.protocol.node import Effects, Node
from k8sedu.protocol.refusals import own_members

MESSAGES_MAX = 1_000
"""The number of messages that one call of a handler may send."""

NO_EXCEPTION = Words("No handler raises an exception.", "处理函数不抛出异常。")
RETURNS = Words("Every handler returns.", "每个处理函数都会返回。")
NO_STORM = Words("Messages do not multiply.", "消息不会无限增多。")
HANDLED = Words("Every message has a receiver and a handler.", "每条消息都有接收者和处理函数。")


def handle(
    node: Node, method: str, arguments: tuple[object, ...], names: Container[str], guard: Guard
) -> Effects:
    """Call a handler and return its effects. `names` are the nodes that it may send to.

    The messages are sorted by receiver, so that a loop over a set of peers always gives the same
    run.

    Raises:
        BrokenError: the handler is missing, fails, does not return, or sends to an unknown node.
    """
    node._effects = effects = Effects()
    handler = getattr(node, method, None)
    if handler is None:
        raise _make_missing_handler_error(node, method)
    try:
        guard.call_handler(handler, arguments)
    except CodeError:
        raise
    except (Exception, SystemExit) as error:
        raise _wrap_exception(node, method, error) from None
    except EndlessLoopError:
        raise _make_endless_loop_error(node, method) from None
    if effects.messages:
        effects.messages.sort(key=itemgetter(0))
        _check_messages(node, method, effects, names)
    return effects


def _check_messages(node: Node, method: str, effects: Effects, names: Container[str]) -> None:
    if len(effects.messages) > MESSAGES_MAX:
        detail = say(
            "{node} sends {count:,} messages in one call of {method}",
            "{node} 在一次 {method} 调用中发送了 {count:,} 条消息",
            node=node.name,
            count=len(effects.messages),
            method=method,
        )
        raise BrokenError(Violation("storm", NO_STORM, detail, "storm"))
    for to, kind, _ in effects.messages:
        if to not in names:
            detail = say(
                "{node} sends {kind} to {to!r}, but no node has that name",
                "{node} 向 {to!r} 发送 {kind}，但没有叫这个名字的节点",
                node=node.name,
                kind=kind,
                to=to,
            )
            raise BrokenError(Violation("unknown receiver", HANDLED, detail, "exception"))


def _make_missing_handler_error(node: Node, method: str) -> BrokenError:
    detail = say(
        "{node} receives {kind}, but {cls} has no method {method}",
        "{node} 收到 {kind}，但 {cls} 没有 {method} 方法",
        node=node.name,
        kind=method.removeprefix("on_"),
        cls=type(node).__name__,
        method=method,
    )
    return BrokenError(Violation(f"missing {method}", HANDLED, detail, "exception"))


def _make_endless_loop_error(node: Node, method: str) -> BrokenError:
    detail = say(
        "{node} never returns from {method}: it is still running after {lines:,} lines",
        "{node} 的 {method} 一直没有返回：执行 {lines:,} 行之后仍在运行",
        node=node.name,
        method=method,
        lines=MAX_LINES,
    )
    return BrokenError(Violation(f"endless {method}", RETURNS, detail, "endless"))


def _wrap_exception(node: Node, method: str, error: BaseException) -> BrokenError:
    kind = type(error).__name__
    detail = say(
        "{node} raises {kind} in {place}",
        "{node} 在 {place} 抛出 {kind}",
        node=node.name,
        kind=kind,
        place=_locate_exception(node, method, error),
    )
    if str(error):
        detail = say("{detail}: {error}", "{detail}：{error}", detail=detail, error=error)
    return BrokenError(Violation(f"{kind} in {method}", NO_EXCEPTION, detail, "exception"))


def _locate_exception(node: Node, method: str, error: BaseException) -> Words:
    """Return the last line of the node's own methods that ran before an exception."""
    methods = [getattr(member, "__code__", None) for _, member in own_members(type(node))]
    for frame, line in reversed(list(traceback.walk_tb(error.__traceback__))):
        if frame.f_code in methods:
            name = frame.f_code.co_name
            return say("{name}, line {line}", "{name} 第 {line} 行", name=name, line=line)
    return Words(method, method)  # the call itself failed, because the arguments do not fit
