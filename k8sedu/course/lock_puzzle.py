"""The checks of the puzzle in the lesson on leases: a paused lock holder writes too late.

The client that creates `/lock` is its *holder*. If its lease expires during a pause, it becomes the
*former* holder. What a later holder writes to `/backup` is the *newer data*. A check returns True,
or the name of a reply on the task's card; False selects the reply without a name.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from k8sedu.etcd.commands import words_of
from k8sedu.etcd.faults import list_subjects
from k8sedu.etcd.sim import run_commands
from k8sedu.trace import Step, Trace

_LOCK = "/lock"
_DATA = "/backup"


def check_overwrite(run: Trace) -> bool | str:
    """Check that a former holder has overwritten newer data."""
    story = _LockStory(run)
    return any(attempt.is_written for attempt in story.attempts) or story.stage or False


def check_prevention(run: Trace) -> bool | str:
    """Check that the former holder's last write is harmless, but would work under its own lock."""
    story = _LockStory(run)
    if not story.attempts:
        return "late" if story.stage == "late" else False
    client, command, is_written, log, expiry = story.attempts[-1]
    if is_written:
        return "late" if story.stage == "late" else "lost"
    released = [*log, f"delete {_LOCK}"]
    trials = {
        "never": _saves_data(log[:expiry], command),
        "leased": _saves_data(log[:expiry], command, log[expiry]),
        "free": not _saves_data(released, command),
        "again": not _saves_data([*released, words_of("put", _LOCK, client)], command),
    }
    return next((reply for reply, is_passed in trials.items() if not is_passed), True)


class _Attempt(NamedTuple):
    """A former holder's request that could replace newer data."""

    client: str
    command: str
    is_written: bool
    log: tuple[str, ...]
    """The commands that were committed before it."""
    expiry: int
    """The position in `log` at which its client lost the lock."""


class _LockStory:
    """Follows the lock and the data through a run. `stage` names how far the puzzle has come."""

    def __init__(self, run: Trace) -> None:
        self.stage = ""
        self.attempts: list[_Attempt] = []
        self._holder = ""
        self._former = ""
        self._has_newer_data = False
        self._log: list[str] = []
        self._expiry = 0
        for client, command, step in _list_commits(run):
            member = step.expect_frame()["nodes"][step.actor]
            revisions = {key: revision for key, _, _, revision, *_ in member["kvs"]}
            is_written = step.detail["changed"] and revisions.get(_DATA) == member["revision"]
            self._note_attempt(client, command, is_written=is_written)
            # One transaction can take the lock and write, or write and release it.
            if _LOCK in revisions and not self._holder:
                self._holder = client
                self.stage = "empty" if self._has_successor else ""
            if is_written:
                self._note_write(client)
            if _LOCK not in revisions and self._holder:
                self._end_lock(step, is_expiry=not client)
            self._log.append(command)
        if not self.stage and _is_paused(self._holder, run[-1]):
            self.stage = "paused"

    @property
    def _has_successor(self) -> bool:
        return bool(self._holder) and self._former not in ("", self._holder)

    def _note_attempt(self, client: str, command: str, *, is_written: bool) -> None:
        is_late = self._has_newer_data and client == self._former and client != self._holder
        if is_late and _DATA in list_subjects(command):
            log = tuple(self._log)
            self.attempts.append(_Attempt(client, command, is_written, log, self._expiry))

    def _note_write(self, client: str) -> None:
        self._has_newer_data = self._has_successor and client == self._holder
        if self._has_successor:
            self.stage = "late" if self._has_newer_data else "empty"
        elif self.stage == "late":
            self.stage = "free"  # the successor has released the lock, and its data is gone

    def _end_lock(self, step: Step, *, is_expiry: bool) -> None:
        if is_expiry and _is_paused(self._holder, step):
            self._former = self._holder
            self._expiry = len(self._log)
            self._has_newer_data = False
        if not self._has_newer_data:
            self.stage = "free" if self._former else "released"
        self._holder = ""


def _is_paused(name: str, step: Step) -> bool:
    clients = step.expect_frame()["clients"]
    return name in clients and clients[name]["status"] == "paused"


def _list_commits(run: Trace) -> Iterator[tuple[str, str, Step]]:
    """Yield the client, the command and the step of each commit. An expiry has no client."""
    requests: dict[str, tuple[str, str]] = {}
    for step in run:
        detail = step.detail
        if "request" not in detail:
            continue
        if step.kind == "propose_lease_end":
            requests[detail["request"]] = "", f"revoke {detail['lease']}"
        elif "command" in detail:
            requests[detail["request"]] = detail.get("client", step.actor), detail["command"]
        elif "changed" in detail and detail["request"] in requests:
            yield *requests.pop(detail["request"]), step


def _saves_data(log: Sequence[str], *commands: str) -> bool:
    """Return whether these commands leave new data in a store that has run this log."""
    before = run_commands([*log, f"get {_DATA}"])[-1].detail
    after = run_commands([*log, *commands, f"get {_DATA}"])[-1].detail
    return bool(after["mod_revision"] > before["mod_revision"])
