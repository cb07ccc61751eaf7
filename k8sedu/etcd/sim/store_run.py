"""A cluster's run as the run of one store, which shows each request's path through the trees.

All members apply the same entries, so one store that repeats them has the records of every member.

Left out: stale reads, which saw an earlier store; alarms, and the writes that they reject.
"""

import json
import re
from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import replace

from k8sedu.etcd.errors import CompactedError, NoSpaceError
from k8sedu.etcd.faults import FAULTS_BY_STEP
from k8sedu.etcd.sim.replay import Replay
from k8sedu.sim.network_faults import list_sides
from k8sedu.sim.scenario import SimulationError
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.script import Script

WRITES = frozenset({"put", "delete_range", "txn", "compact", "lease_grant", "lease_revoke"})


def store_run(trace: Trace) -> Trace:
    """Return the run of a cluster's store. Each request ends at its time in the cluster.

    Raises:
        SimulationError: the cluster has lost committed entries.
    """
    if trace.system != "etcd":
        return trace
    run, times_us = replay_requests(trace, build_replay(trace))
    steps = [step._replace(time_us=time_us) for step, time_us in zip(run, times_us, strict=True)]
    steps[0] = _note_faults(steps[0], trace)
    return replace(run, steps=_add_restarts(steps, trace), script=Script(()))


def build_replay(trace: Trace) -> Replay:
    """Return an empty store with the settings of a cluster."""
    return Replay(**{name: trace.parameters[name] for name in ("order", "page_records", "release")})


def replay_requests(trace: Trace, replay: Replay) -> tuple[Trace, list[int]]:
    """Run a cluster's requests on one store. Return that run, and each step's time in the cluster.

    Raises:
        SimulationError: the cluster has lost committed entries.
    """
    requests = list(_extract_requests(trace))
    run = replay.run([_escape_separators(command) for _, command in requests])
    ends = [step for step in run if step.kind in ("answer", "refused")]
    times_us = [0]
    for (cluster_step, _), end in zip(requests, ends, strict=True):
        if end.expect_frame()["revision"] != cluster_step.detail["revision"]:
            raise SimulationError(
                f"the members have different histories at {cluster_step.time_ms:g} ms, so one store cannot"
                " show this run; use the view 'member'."
            )
        # The steps of a request are one microsecond apart, and time never runs backward.
        for index in range(len(times_us), end.index + 1):
            times_us.append(max(cluster_step.time_us - (end.index - index), times_us[-1]))
    return run, times_us


def _note_faults(start: Step, trace: Trace) -> Step:
    """Keep the cluster's faults in the first step, because most leave no mark on a store."""
    faults = tuple(
        Frozen(time_us=step.time_us, kind=step.kind, actor=step.actor, detail=_keep_sides(step))
        for step in trace
        if step.kind in FAULTS_BY_STEP and not trace.script.is_futile(step.index)
    )
    return start._replace(detail=start.detail.evolve(faults=faults)) if faults else start


def _keep_sides(fault: Step) -> Frozen:
    """Return a fault's detail with the real sides of a partition, which only its frame knows."""
    if len(fault.detail.get("groups", ())) < 2:
        return fault.detail
    return fault.detail.evolve(groups=list_sides(fault))


def _add_restarts(steps: list[Step], trace: Trace) -> tuple[Step, ...]:
    """Insert the crashes and restarts of members between the requests."""
    faults = (step for step in trace if step.kind in ("crash", "restart"))
    for fault in (step for step in faults if not trace.script.is_futile(step.index)):
        position = bisect_right(steps, fault.time_us, key=lambda step: step.time_us)
        # Move on to the beginning of the next request, so that none is interrupted.
        while position < len(steps) and steps[position].kind != "ask":
            position += 1
        previous = steps[position - 1]
        time_us = max(fault.time_us, previous.time_us)
        detail = Frozen(member=fault.actor)
        steps.insert(position, fault._replace(time_us=time_us, detail=detail, frame=previous.frame))
    return tuple(step._replace(index=index) for index, step in enumerate(steps))


def _extract_requests(trace: Trace) -> Iterator[tuple[Step, str]]:
    """Yield each write when it is first applied, and each read that saw the newest revision."""
    # The step that applies a write has only the request's ID, so remember each ID's command.
    commands = {}
    last_applied = (0, 0)  # term and index
    revision = 1
    for step in trace:
        detail = step.detail
        command = detail.get("command", "")
        if step.kind == "propose_lease_end":
            commands[detail["request"]] = f"revoke {detail['lease']}"
        elif command and "request" in detail:
            commands[detail["request"]] = command
        elif step.kind in WRITES and (detail["term"], detail["index"]) > last_applied:
            last_applied = detail["term"], detail["index"]
            revision = detail["revision"]
            if detail.get("error") != str(NoSpaceError()):
                yield step, commands[detail["request"]]
        elif step.kind == "client_reply" and command == "defrag" and detail["ok"]:
            # The answer to a defragmentation has no revision.
            yield step._replace(detail=detail.evolve(revision=revision)), command
        elif command and detail.get("revision") == revision:
            if step.kind == "receive_client_request" and command.startswith("watch "):
                # The client appends its number for the watch: `watch a as 1`.
                yield step, command.rpartition(" as ")[0]
            elif step.kind == "client_reply" and _is_read(step):
                yield step, command


def _is_read(reply: Step) -> bool:
    """Return whether the store has answered a read, if only with an error about its revision."""
    detail = reply.detail
    # Only the reply to a write has the index of a log entry.
    return not detail["index"] and ("kvs" in detail or detail.get("code") == CompactedError.code)


def _escape_separators(command: str) -> str:
    """Quote the words with a `#` or `;`, which would end a line of a script."""

    def escape(word: re.Match[str]) -> str:
        quoted = word[0] if word[0].startswith('"') else json.dumps(word[0])
        escaped = quoted.replace("#", r"\u0023").replace(";", r"\u003b")
        return word[0] if escaped == quoted else escaped

    # A word is a string in double quotes, or has neither spaces nor quotes.
    return re.sub(r'"(?:[^"\\]|\\.)*"|[^\s"]+', escape, command)
