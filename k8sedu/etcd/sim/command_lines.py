"""The outcome of a script's command, from its request to its reply.

A write is done when a member first applies it, whatever its client learns. A client that stops
waiting cannot know whether its write will still commit, so that line keeps waiting.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.etcd.commands import parse
from k8sedu.etcd.etcdserver.server import is_read_only
from k8sedu.etcd.reasons import UNCERTAIN_ERRORS
from k8sedu.sim.outcomes import no_effect, refuse, waiting
from k8sedu.sim.script_runner import RunningLine
from k8sedu.trace.script import DONE, WAITING, Outcome

READS = ("get ", "time_to_live ")
UNLOGGED = ("keep_alive ", "defrag")


def settle_applied(line: RunningLine, detail: Mapping[str, Any]) -> None:
    """Settle the line of a write with the detail of the step that applies it."""
    if line.outcome.name == DONE:
        return  # a client that retries can have its write applied twice
    if "error" in detail:
        line.settle(refuse("error", message=detail["error"]))
    elif detail.get("deleted") == 0:
        line.settle(no_effect("no_such_key"))
    elif detail.get("succeeded") is False:
        has_run = bool(detail["failure"])
        line.settle(Outcome(DONE, "else_branch") if has_run else no_effect("comparison_failed"))
    else:
        line.settle(Outcome(DONE, "late" if "late_for" in detail else ""))


def settle_answered(line: RunningLine, command: str, answer: Mapping[str, Any]) -> None:
    """Settle a line with the answer that its client gets."""
    if line.outcome.name != WAITING:
        return
    if answer.get("error") in UNCERTAIN_ERRORS:
        settle_abandoned(line, command)
    elif not answer["ok"]:
        line.settle(refuse("error", message=answer["error"]))
    elif answer.get("ttl_s") == 0 and not command.startswith("time_to_live "):
        line.settle(no_effect("no_such_lease"))
    else:
        line.settle(Outcome())


def settle_abandoned(line: RunningLine, command: str) -> None:
    """Settle a line whose client has timed out or crashed."""
    if line.outcome.name != WAITING:
        return
    if command.startswith(UNLOGGED):
        # No log entry shows whether such a request has taken effect.
        line.settle(waiting("no_answer"))
    elif command.startswith(READS) or _is_read_only_txn(command):
        line.settle(no_effect("no_answer"))
    else:
        line.settle(waiting("abandoned"))


def _is_read_only_txn(command: str) -> bool:
    return command.startswith("txn ") and is_read_only(parse(command))
