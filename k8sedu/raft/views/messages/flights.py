"""The one list of a run's messages, each with the true times of its sending and its end.

The steps say when a message is handled or lost. Its content and its sending are in the frame of
the first step after it was sent: among the messages in flight or, if it has already ended, among
those that have `passed`. A message that waits for a paused or busy receiver has arrived, although
no step handles it yet.

Frames from before release 0.8.0 have no `passed`. There, a message that no frame holds is rebuilt
from the step that handles it.
"""

import json
from collections.abc import Collection, Iterable, Iterator
from typing import Any, NamedTuple, cast

from k8sedu.raft.algorithm.messages import Message, read_line
from k8sedu.raft.frames import MessageFrame, frame_of, message_frame
from k8sedu.trace import NoFramesError, Step, Trace

LOSSES = ("message_lost", "message_dropped")

END_KINDS = ("receive_", "client_reply", *LOSSES)
"""How the kind of a step that ends a flight begins."""
LOSSES_ON_ARRIVAL = ("partition", "receiver is down")
"""The causes for which a message is lost on arrival, and not in the network."""


class Flight(NamedTuple):
    """The flight of one message. It may end after the run."""

    number: int
    kind: str
    sender: str
    receiver: str
    term: int
    sent_us: int
    end_us: int
    is_lost: bool
    is_lost_on_its_way: bool
    """Whether the network lost the message; False if its receiver was down or behind a partition.
    """
    is_reply: bool
    is_refusal: bool
    line: str = ""
    """The whole message as one line."""
    sent_after: int = 0
    """The index of the step in or after which it is sent."""
    end_step: Step | None = None
    """The step that handles or loses it. Clients ignore some messages without a step."""
    why_lost: str = ""

    @property
    def message(self) -> Message:
        """The message with all its fields."""
        return read_line(self.line)


def list_flights(
    trace: Trace,
    *,
    start_us: int = 0,
    end_us: int | None = None,
    kinds: Collection[str] = (),
    steps: Iterable[Step] | None = None,
) -> list[Flight]:
    """Return the messages that were in flight between two times, in the order of sending; with
    `kinds`, only those of these kinds. O(steps × messages in flight). To read fewer steps, pass
    the result of `select_message_steps` for the same kinds.

    >>> from k8sedu import raft
    >>> run = raft.simulate("at 0 timeout n1", size=2, delay_ms=5, duration="9ms")
    >>> [(flight.kind, flight.sent_us, flight.end_us) for flight in list_flights(run)]
    [('request_vote', 0, 5000), ('request_vote_reply', 5000, 10000)]

    Raises:
        NoFramesError: the run has no frames, or no steps at all.
    """
    if not trace.steps:
        raise NoFramesError(f"{trace!r} has no steps; simulate the run with frames=True.")
    end_us = trace.duration_us if end_us is None else end_us
    messages, end_steps = _read_steps(trace, trace if steps is None else steps)
    flights = (
        _build_flight(trace, message, sent_after, end_steps.get(number))
        for number, (message, sent_after) in sorted(messages.items())
        if message["sent_us"] <= end_us and (not kinds or message["kind"] in kinds)
    )
    return [flight for flight in flights if flight.end_us >= start_us]


def select_message_steps(steps: Iterable[Step], kinds: Collection[str]) -> Iterator[Step]:
    """Yield the steps that hold a message of these kinds in their frame, or may end one."""
    for step in steps:
        frame = frame_of(step)
        messages = (*frame.get("passed", ()), *frame["messages"].values())
        holds_message = any(message["kind"] in kinds for message in messages)
        if holds_message or _read_ended_kind(step) in kinds:
            yield step


def _read_ended_kind(step: Step) -> str:
    """Return the kind of the message that a step handles or loses."""
    return str(step.detail.get("message_kind") or step.kind.removeprefix("receive_"))


def _read_steps(
    trace: Trace, steps: Iterable[Step]
) -> tuple[dict[int, tuple[MessageFrame, int]], dict[int, Step]]:
    """Return, by number, each message with its `sent_after`, and the step that ends it."""
    messages: dict[int, tuple[MessageFrame, int]] = {}
    end_steps: dict[int, Step] = {}
    for step in steps:
        frame = frame_of(step)
        for message in frame.get("passed", ()):
            messages.setdefault(message["id"], (message, step.index - 1))
        for message in frame["messages"].values():
            if message["id"] not in messages:
                messages[message["id"]] = message, _find_sending_step(trace, step, message)
        number: Any = step.detail.get("message")
        if step.kind == "delay_message":
            messages[number] = frame["messages"][str(number)], messages[number][1]
        if number is None or not step.kind.startswith(END_KINDS):
            continue
        end_steps.setdefault(number, step)
        if number not in messages and "passed" not in step.expect_frame():
            messages[number] = _rebuild_message(trace[step.index - 1], step), step.index - 1
    return messages, end_steps


def _find_sending_step(trace: Trace, step: Step, message: MessageFrame) -> int:
    """Return the `sent_after` of a message, given the first step whose frame holds it."""
    # A redirection follows the step of its request, and etcd answers after it has applied an entry.
    follows_step = message["kind"] == "client_reply" and (
        message["reject"] or trace.system == "etcd"
    )
    if follows_step or (step.time_us, step.actor) != (message["sent_us"], message["sender"]):
        return max(step.index - 1, 0)
    return step.index


def _rebuild_message(before: Step, step: Step) -> MessageFrame:
    """Return what the step that ends a message says about it. It was sent since the step before."""
    detail = step.detail
    context = detail.get("command", "")
    if step.kind == "client_reply":
        answer = json.dumps(dict(detail)) if "ok" in detail else detail["answer"]
        context = f"{detail['serial']} {answer}"
    message = Message(
        _read_ended_kind(step),
        sender=detail.get("sender") or detail.get("member") or before.actor,
        receiver=step.actor,
        term=detail.get("term", 0),
        reject=detail.get("reject", False),
        context=context,
    )
    frame = message_frame(
        message, detail["message"], sent_us=before.time_us, due_us=step.time_us, lost=False
    )
    return cast("MessageFrame", frame)


def _build_flight(
    trace: Trace, message: MessageFrame, sent_after: int, end_step: Step | None
) -> Flight:
    end_us = message["due_us"]
    why_lost = ""
    if end_step is not None and end_step.kind in LOSSES:
        end_us = end_step.time_us
        why_lost = end_step.detail.get("why") or "lost by the network"
    elif end_step is None and message["lost"]:
        why_lost = "lost by the network"
    elif end_step is None and _finds_client_down(trace, message):
        why_lost = "receiver is down"
    return Flight(
        number=message["id"],
        kind=message["kind"],
        sender=message["sender"],
        receiver=message["receiver"],
        term=message["term"],
        sent_us=message["sent_us"],
        end_us=end_us,
        is_lost=bool(why_lost),
        is_lost_on_its_way=bool(why_lost) and why_lost not in LOSSES_ON_ARRIVAL,
        is_reply=message["reply"],
        is_refusal=message["reject"],
        line=message["text"],
        sent_after=sent_after,
        end_step=end_step,
        why_lost=why_lost,
    )


def _finds_client_down(trace: Trace, message: MessageFrame) -> bool:
    """Return whether a message reaches a crashed client. No step records that."""
    if message["kind"] != "client_reply" or message["due_us"] > trace.duration_us:
        return False
    # Faults act after the arrivals of the same microsecond.
    step = trace.at_ms(max(message["due_us"] - 1, 0) / 1000)
    if not _may_be_down(trace, message["receiver"], step):
        return False
    client = frame_of(step)["clients"].get(message["receiver"])
    return client is not None and client["status"] == "stopped"


def _may_be_down(trace: Trace, client: str, now: Step) -> bool:
    """Return whether a client has crashed, and not restarted before this step. This is faster than
    reading an old frame, which a lab has compressed.
    """
    crashes = [
        step for step in trace.where("client_crash", actor=client) if step.index <= now.index
    ]
    restarts = trace.where("client_restart", actor=client)
    return bool(crashes) and not any(
        crashes[-1].index < step.index < now.index for step in restarts
    )
