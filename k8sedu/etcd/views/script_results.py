"""The result of each line of a cluster's script.

An animation builds its own steps only for its subject. It takes all other lines from here, such as
a read in the view of terms, a put in the view of leases, or a fault that changes nothing.

Left out: faults that take effect; see `leadership`.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.etcd.etcdserver.entry import KINDS as ENTRIES
from k8sedu.etcd.faults import CLIENT_VERBS
from k8sedu.etcd.views.answers import describe_answer, find_error, quote_command
from k8sedu.etcd.views.key_labels import key_of, label_keys
from k8sedu.etcd.views.leadership import KINDS
from k8sedu.language import Words, say
from k8sedu.raft.views.election.script_lines import events_with_lines
from k8sedu.sim.faults import Fault
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.trace import Frozen, Step, Trace

WITHOUT_REPLY = ("watch", *CLIENT_VERBS)
QUOTED_PX = 270
"""The room for a command in a headline that has no answer to report."""
HEADLINES = {
    "election_timeout": Words("The script lets {n} time out", "脚本让 {n} 超时"),
    "snapshot": Words("{n} takes a snapshot", "{n} 生成快照"),
}
"""Kind of step → its headline, for events that can also happen without a script."""


class Result(NamedTuple):
    """A line of the script, at the time of its result."""

    time_us: int
    headline: Words
    topic: str
    """A key that is equal for similar results, such as all successful puts. It is not shown."""
    command: str = ""
    answer: Frozen = Frozen()
    steps: tuple[int, ...] = ()
    """The steps in which a command is sent, first applied, and answered."""


def find_results(trace: Trace, labels: Labels = NO_LABELS) -> list[Result]:
    """Return the results of a run's lines, in order of time. O(steps)."""
    faults = [Fault.parse(line, "etcd") for line in trace.parameters.get("faults", ())]
    requests = [
        fault for fault in faults if fault.kind == "request" and fault.at_us <= trace.duration_us
    ]
    results = list(_answer_requests(trace, requests, labels))
    # Only the frames show why a line had no effect.
    if len(requests) < len(faults) and trace[0].frame is not None:
        results += _describe_other_lines(trace)
    return sorted(results, key=lambda result: result.time_us)


def _describe_other_lines(trace: Trace) -> Iterator[Result]:
    for event in events_with_lines(trace):
        step = event.steps[0]
        # Requests have their results already, and `KINDS` are the faults that took effect.
        if not event.line or event.line.startswith("request ") or step.kind in KINDS:
            continue
        if "caption" in step.detail:
            texts = (text.replace("**", "").rstrip(".。") for text in step.detail["caption"])
            headline = Words(*texts)
        elif step.kind in HEADLINES:
            headline = say(*HEADLINES[step.kind], n=step.actor)
        elif step.kind == "client_request":
            headline = describe_answer(event.line, step.detail)
        else:
            headline = say("The script runs “{c}”", "脚本执行“{c}”", c=event.line)
        yield Result(step.time_us, headline, event.line)


def _answer_requests(trace: Trace, requests: Sequence[Fault], labels: Labels) -> Iterator[Result]:
    histories = _follow_requests(trace) if requests else {}
    keys = frozenset(key_of(fault.arguments["data"]) for fault in requests) - {""}
    labels = Labels(label_keys(keys) | labels)
    for fault in requests:
        command = fault.arguments["data"]
        verb = command.partition(" ")[0]
        quoted = quote_command(command, labels, QUOTED_PX)
        # Match the line with the first request for its command from its time on. That request is
        # removed, so that a repeated line gets the next one.
        candidates = histories.get(command, [])
        position = next(
            (n for n, steps in enumerate(candidates) if steps[0].time_us >= fault.at_us), None
        )
        if position is None:
            headline = _describe_unsent(verb, quoted)
            yield Result(fault.at_us, headline, f"unsent {verb}", command)
            continue
        steps = candidates.pop(position)
        answer = steps[-1].detail
        headline = describe_answer(command, answer, labels)
        if len(steps) == 1 and not find_error(answer):
            headline = say("{c} is sent, but not answered", "{c}已发出，但没有回复", c=quoted)
        topic = f"{verb} {steps[-1].kind} {find_error(answer)}"
        indexes = tuple(step.index for step in steps)
        yield Result(steps[-1].time_us, headline, topic, command, answer, steps=indexes)


def _describe_unsent(verb: str, quoted: str) -> Words:
    """Return the headline for a command that leads to no request of its own."""
    if verb == "keep":
        return say(
            "{c} tells the client to keep renewing the lease", "{c}让客户端持续续约", c=quoted
        )
    if verb in WITHOUT_REPLY:
        return say("The client is given {c}", "客户端收到命令{c}", c=quoted)
    return say("{c} is never sent", "{c}始终没有发出", c=quoted)


def _follow_requests(trace: Trace) -> dict[str, list[list[Step]]]:
    """Return command → the steps of each request with that command.

    The two other dictionaries refer to the same lists of steps: a reply finds its list by client
    and command, and an applied entry by the request's ID.
    """
    histories: dict[str, list[list[Step]]] = {}
    steps_by_sender: dict[tuple[str, str], list[Step]] = {}
    unapplied: dict[str, list[Step]] = {}
    for step in trace:
        detail = step.detail
        if step.kind in ENTRIES and detail["request"] in unapplied:
            unapplied.pop(detail["request"]).append(step)
        if "command" not in detail:
            continue
        sender = detail.get("client") or step.actor, detail["command"]
        if step.kind == "client_request" and detail.get("attempt", 1) == 1:
            steps_by_sender[sender] = [step]
            histories.setdefault(detail["command"], []).append(steps_by_sender[sender])
        if sender in steps_by_sender and step.kind in ("client_reply", "client_gives_up"):
            steps_by_sender[sender].append(step)
        elif sender in steps_by_sender and "request" in detail:
            unapplied[detail["request"]] = steps_by_sender[sender]
    return histories
