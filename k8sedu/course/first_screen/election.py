"""The election on the first screen, as the data that `screen.js` draws.

It is one recorded run, so "Crash the leader" works at once and without a kernel. While a server
leads, playback repeats its last heartbeats; the button skips ahead to its crash. The last leader is
also the first, so the reader can go on forever.

Left out: terms, logs, replies to heartbeats, and messages to a stopped server.
"""

from collections.abc import Iterator
from functools import cache
from typing import Any, NamedTuple

from k8sedu import raft
from k8sedu.language import Words
from k8sedu.sim.network import Network
from k8sedu.trace import Frozen, Step, Trace

FAULTS = (
    "at 1143 crash n4",
    "at 1430 restart n4",
    "at 2250 crash n5",
    "at 2560 restart n5",
    "at 3380 crash n2",
    "at 3712 restart n2",
    "at 4532 crash n3",
    "at 4837 restart n3",
)
"""Each leader crashes between two heartbeats, and returns after the next election."""

SLOWER = 20
"""How many times slower than real time the run is played."""

MESSAGE_STYLES = {
    "request_vote": "ask",
    "request_vote_reply": "vote",
    "heartbeat": "beat",
    "append_entries": "beat",
}
"""A kind of message → its look. Entries reset a follower's timer just as a heartbeat does."""

NOTES = {
    "elected": (
        Words("Five servers have elected {name}", "五台服务器选出了 {name}"),
        Words(
            "Its heartbeats reset the election timers of the others, its followers. What if it stops?",
            "它的心跳不断重置其他服务器（跟随者）的选举定时器。如果它停了，会怎样？",
        ),
    ),
    "crash": (
        Words("{name} has stopped", "{name} 停止了"),
        Words(
            "No more heartbeats arrive, so the election timers keep running down.",
            "心跳不再到来，各个选举定时器继续倒计时。",
        ),
    ),
    "become_candidate": (
        Words("{name} asks for votes", "{name} 请求投票"),
        Words(
            "Its timer ran out first. It needs a majority: three of the five votes.",
            "它的定时器最先到时。它需要过半的选票：五票中的三票。",
        ),
    ),
    "become_leader": (
        Words("{name} is the new leader", "{name} 成为新的领导者"),
        Words(
            "It won {votes} of 5 votes, {gap} ms after the crash.",
            "崩溃后 {gap} 毫秒，它得到了 5 票中的 {votes} 票。",
        ),
    ),
    "restart": (
        Words("{name} is back as a follower", "{name} 以跟随者的身份回来了"),
        Words(
            "{leader} remains the leader. What happens if you stop it, too?",
            "{leader} 仍是领导者。把它也停掉，会怎样？",
        ),
    ),
}
"""A kind of step → the title and the sentence that appear with it."""


class Reign(NamedTuple):
    """The times of one leader, in milliseconds."""

    elected: float
    repeats_from: float
    repeats_until: float
    crash: float


@cache
def run() -> Trace:
    """Return the run. Its network is slow enough for the eye to follow a message."""
    network = Network(delay_ms=(12, 24))
    return raft.simulate(size=5, seed=74, duration_ms=5_660, faults=FAULTS, network=network)


def reigns(trace: Trace) -> list[Reign]:
    """Return the reign of each leader. The last one continues with the crash of the first."""
    crashes = [step.time_ms for step in trace.where("crash")]
    ends = [*crashes, trace.duration_us / 1000]
    beats = [step.time_ms for step in trace.where("heartbeat_timeout")]
    all_reigns = []
    for index, victory in enumerate(trace.where("become_leader")):
        earlier_beats = [time for time in beats if time < ends[index]]
        crash_ms = crashes[index % len(crashes)]
        all_reigns.append(
            Reign(
                victory.time_ms,
                repeats_from=earlier_beats[-3],
                repeats_until=earlier_beats[-1],
                crash=crash_ms,
            )
        )
    return all_reigns


def states(trace: Trace) -> dict[str, list[dict[str, Any]]]:
    """Return server → each change of its role or its election timer, with the time."""
    changes_by_server: dict[str, list[dict[str, Any]]] = {}
    for step in trace:
        for name, node in step.expect_frame()["nodes"].items():
            changes = changes_by_server.setdefault(name, [])
            state = _encode_state(node)
            if not changes or any(changes[-1][key] != value for key, value in state.items()):
                changes.append({"at": step.time_ms, **state})
    return changes_by_server


def _encode_state(node: Frozen) -> dict[str, Any]:
    role = node["role"] if node["status"] == "up" else "stopped"
    has_timer = role in ("follower", "candidate")
    return {"role": role, "due": node["timer_due_us"] / 1000 if has_timer else 0}


def messages(trace: Trace) -> list[dict[str, Any]]:
    """Return the requests for votes, the votes and the heartbeats that reach a running server."""
    sent = {
        message["id"]: message
        for step in trace
        for message in step.expect_frame()["messages"].values()
    }
    received = (sent[step.detail["message"]] for step in trace if step.kind.startswith("receive_"))
    return [
        _encode_message(message)
        for message in received
        if message["kind"] in MESSAGE_STYLES and not message["reject"]
    ]


def _encode_message(message: Frozen) -> dict[str, Any]:
    return {
        "kind": MESSAGE_STYLES[message["kind"]],
        "from": message["sender"],
        "to": message["receiver"],
        "sent": message["sent_us"] / 1000,
        "due": message["due_us"] / 1000,
    }


def notes(trace: Trace, language: str) -> Iterator[dict[str, Any]]:
    """Yield what the screen says about the run, from the first leader on."""
    first = trace.where("become_leader")[0]
    yield _build_note("elected", first, language)
    leader = first
    crash = first
    for step in trace:
        if step.index <= first.index or step.kind not in NOTES:
            continue
        if step.kind == "crash":
            crash = step
        elif step.kind == "become_leader":
            leader = step
        gap = round(step.time_ms - crash.time_ms)
        votes = leader.detail["votes"]
        yield _build_note(step.kind, step, language, leader=leader.actor, gap=gap, votes=votes)


def _build_note(kind: str, step: Step, language: str, **values: object) -> dict[str, Any]:
    title, text = (
        template.in_(language).format(name=step.actor, **values) for template in NOTES[kind]
    )
    return {"at": step.time_ms, "title": title, "text": text}


@cache
def recording(language: str) -> dict[str, Any]:
    """Return everything that `screen.js` needs to play the run, as values for JSON."""
    trace = run()
    reign_times = [reign._asdict() for reign in reigns(trace)]
    return {
        "slower": SLOWER,
        "longestTimer": trace.parameters.config.election_ticks_max,
        "reigns": reign_times,
        "states": states(trace),
        "messages": messages(trace),
        "notes": list(notes(trace, language)),
    }
