"""Convert the clients' history for the linearizability checker, and describe what it finds."""

from collections import Counter

from k8sedu.language import Words, join_with_commas, say
from k8sedu.protocol.events import Deliver
from k8sedu.protocol.rules import Call, World
from k8sedu.protocol.run import Run
from k8sedu.trace.linearizability import Operation, as_seen_at


def convert_to_operation(call: Call) -> Operation:
    """Return a call in the form that the linearizability checker reads."""
    key, verb, value = call.request
    # The checker's store begins with empty strings, where this one has 0.
    answer = "" if call.answer in (0, None) else str(call.answer)
    return Operation(
        call.client,
        key,
        verb,
        value=str(value),
        called=call.called,
        answered=call.returned,
        answer=answer,
    )


def drop_undelivered_requests(
    world: World, history: tuple[Operation, ...]
) -> tuple[Operation, ...]:
    """Leave out the open requests that have reached no server: no event of the run shows them."""
    if not isinstance(world, Run):
        return history
    events = (*world.events, *world.calm_events)
    arrived = [event.message for event in events if isinstance(event, Deliver)]
    request_counts = Counter(operation.client for operation in history)
    delivered = {
        (message.sender, world.values(message)[0])
        for message in arrived
        if message.sender in request_counts
    }
    # Only the latest request of a client can be open, and its number is their count.
    return tuple(
        operation
        for operation in history
        if operation.answered is not None
        or (operation.client, request_counts[operation.client]) in delivered
    )


def describe_anomaly(anomaly: Operation, history: tuple[Operation, ...]) -> Words:
    """Describe an impossible answer, with the requests that could have affected it."""
    visible = as_seen_at(history, anomaly.answered or 0)
    same_key = [
        operation for operation in visible if operation.key == anomaly.key and operation != anomaly
    ]
    finished = [
        operation
        for operation in same_key
        if operation.answered is not None and operation.answered < anomaly.called
    ]
    return say(
        "{client} gets {answer} for `{request}`, which no possible order explains (finished before"
        " it began: {before}; concurrent at the servers: {concurrent})",
        "{client} 的 `{request}` 得到 {answer}，任何可能的执行顺序都得不到这个结果"
        "（在它开始之前完成的：{before}；已到达服务器的并发请求：{concurrent}）",
        client=anomaly.client,
        answer=anomaly.answer or 0,
        request=_format_request(anomaly),
        before=_format_operations(finished),
        concurrent=_format_operations(
            [operation for operation in same_key if operation not in finished]
        ),
    )


def _format_operations(operations: list[Operation]) -> Words:
    texts = [
        _format_request(operation)
        + ("" if operation.answered is None else f" → {operation.answer or 0}")
        for operation in operations
    ]
    return join_with_commas(texts) if texts else Words("none", "无")


def _format_request(operation: Operation) -> str:
    if operation.verb == "?":
        return f"read {operation.key}"
    return f"{operation.key} {operation.verb} {operation.value}"
