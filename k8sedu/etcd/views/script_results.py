"""The result of each line of a cluster's script.

An animation builds its own steps only for its subject. It takes all other lines from here, such as
a read in the view of terms, a put in the view of leases, or a fault that changes nothing.

Left out: faults that take effect; see `leadership`.
"""

from typing import NamedTuple

from k8sedu.etcd.etcdserver.entry import KINDS as ENTRIES
from k8sedu.etcd.faults import CLIENT_VERBS
from k8sedu.etcd.views.answers import describe_answer, find_error, quote_command
from k8sedu.etcd.views.key_labels import key_of, label_keys
from k8sedu.etcd.views.leadership import KINDS
from k8sedu.language import Words, say
from k8sedu.raft.views.election.events import find_main_step
from k8sedu.sim.outcomes import PREDICATES, describe_reason, name_outcome
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.script import DONE, NO_EFFECT, UNKNOWN, LineRecord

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
    kind: str = "request"
    """The kind of the line."""


def find_results(trace: Trace, labels: Labels = NO_LABELS) -> list[Result]:
    """Return the results of a run's lines, in order of time."""
    lines = [line for line in trace.script if line.has_run]
    requests = [line for line in lines if line.kind == "request"]
    keys = frozenset(key_of(line.arguments["data"]) for line in requests) - {""}
    labels = Labels(label_keys(keys) | labels)
    results = [_describe_request(trace, line, labels) for line in requests]
    for line in lines:
        headline = None if line.kind == "request" else _describe_other_line(trace, line)
        if headline:
            results.append(Result(line.time_us, headline, line.text, kind=line.kind))
    return sorted(results, key=lambda result: result.time_us)


def _describe_other_line(trace: Trace, line: LineRecord) -> Words | None:
    """Return the headline of a line at its time, or None for a fault that takes effect then."""
    line = line.rewind_to(line.time_us)
    index = find_main_step(trace, line)
    if index is None or line.is_futile:
        lead = name_outcome(line)
        reason = describe_reason(trace.system, line)
        return say("{l}: {r}", "{l}：{r}", l=lead, r=reason) if line.reason else lead
    step = trace[index]
    if step.kind in KINDS:
        return None
    if step.kind in HEADLINES:
        return say(*HEADLINES[step.kind], n=step.actor)
    return say("The script runs “{c}”", "脚本执行“{c}”", c=line.text)


def _describe_request(trace: Trace, line: LineRecord, labels: Labels) -> Result:
    command = line.arguments["data"]
    verb = command.partition(" ")[0]
    quoted = quote_command(command, labels, QUOTED_PX)
    steps = [trace[index] for index in line.steps if _is_part_of_request(trace[index])]
    if not steps:
        # A client takes up a command only after the answer to its previous one.
        time_us = line.outcome_us if verb in CLIENT_VERBS else line.time_us
        return Result(time_us, _describe_unsent(line, verb, quoted), f"unsent {verb}", command)
    answer = steps[-1].detail
    headline = describe_answer(command, answer, labels)
    if len(steps) == 1 and not find_error(answer):
        # A KeepAlive that goes directly to a member has neither a log entry nor a reply.
        headline = say("{c} {p}", "{c}{p}", c=quoted, p=PREDICATES[line.outcome])
        if line.outcome not in (DONE, NO_EFFECT):
            headline = say("{c} is sent, but not answered", "{c}已发出，但没有回复", c=quoted)
    topic = f"{verb} {steps[-1].kind} {find_error(answer)}"
    indexes = tuple(step.index for step in steps)
    return Result(steps[-1].time_us, headline, topic, command, answer, steps=indexes)


def _is_part_of_request(step: Step) -> bool:
    """Return whether a step first sends a command, applies it or answers it."""
    is_first_attempt = step.kind == "client_request" and step.detail.get("attempt", 1) == 1
    return is_first_attempt or step.kind in (*ENTRIES, "client_reply", "client_gives_up")


def _describe_unsent(line: LineRecord, verb: str, quoted: str) -> Words:
    """Return the headline for a command that leads to no request of its own."""
    if verb not in WITHOUT_REPLY and line.outcome != UNKNOWN:
        return say("{c} is not sent in this run", "{c}在这次运行中没有发出", c=quoted)
    if line.outcome == NO_EFFECT:
        return say("{c} has no effect", "{c}没有效果", c=quoted)
    if verb == "keep" and line.outcome == DONE:
        return say(
            "{c} tells the client to keep renewing the lease", "{c}让客户端持续续约", c=quoted
        )
    return say("The client is given {c}", "客户端收到命令{c}", c=quoted)
