"""A cluster's run as the moments at which a write, the log, or a member's revision changes.

Each moment contains all that is needed to compute the next one. So after a fork, reading continues
from the last moment before it.

Left out: entries that are never committed. An entry counts when the first member applies it.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple

from k8sedu.etcd import commands
from k8sedu.etcd.api import TxnRequest
from k8sedu.etcd.errors import LeaderFailedError, NoSpaceError, TimedOutError
from k8sedu.etcd.etcdserver.entry import KINDS
from k8sedu.etcd.etcdserver.server import is_read_only
from k8sedu.etcd.run_frames import cluster_frame_of, get_decisions
from k8sedu.etcd.views.member.moments import TERM, find_row
from k8sedu.etcd.views.participants import find_cut_off_members
from k8sedu.etcd.views.term_revision.quorum import Quorum
from k8sedu.raft.frames import Row, frame_of
from k8sedu.raft.views.moment import NO_PAST, reaches_quorum
from k8sedu.trace import Frozen, Step

WRITES = frozenset({"put", "delete", "txn", "compact", "grant", "revoke", "alarm"})
"""The commands that go through the log."""
STATUS = {"crash": "stopped", "pause": "paused", "restart": "up", "resume": "up"}
"""Kind of step → the member's status after it."""
UNCERTAIN_ERRORS = (TimedOutError.message, LeaderFailedError.message)
"""After these errors, a write can still take effect."""
REJECTED = "the request is not valid"
REMEMBERED = 8
"""How many writes are remembered after their end, because an attempt may still be committed."""


class Entry(NamedTuple):
    """A committed entry. `kind` and `detail` are those of the step that applied it first."""

    time_us: int = 0
    term: int = 0
    number: int = 0
    """Its log index."""
    revision: int = 1
    """The revision after it."""
    is_change: bool = False
    kind: str = ""
    detail: Frozen = Frozen()
    begins_term: bool = True


class Obstacle(NamedTuple):
    """Why a write waits at `member`.

    `kind` is the member's state ("stopped", "paused" or "cut"), "held" if it keeps the write until
    it knows a leader, or "quorum" if it cannot reach a majority.
    """

    time_us: int
    kind: str
    member: str
    via: str = ""
    """The member that forwarded the write to `member`, if any."""


class Write(NamedTuple):
    """A write that has been sent and not applied yet."""

    step: int
    sent_us: int
    client: str
    """Empty if the scenario sent it directly to a member."""
    command: str
    member: str = ""
    """The member that has it, or to which it is on its way."""
    term: int = 0
    """The term in which a member appended or forwarded it; 0 before that, and for a client's."""
    requests: tuple[str, ...] = ()
    """The IDs that members gave to its attempts."""
    obstacles: tuple[Obstacle, ...] = ()
    retries_us: tuple[int, ...] = ()
    is_applied: bool = False
    via: str = ""
    """The member that forwarded it to `member`, if any."""
    error: str = ""
    """The error with which a member has refused its only attempt, which therefore has no effect."""
    serial: int = 0
    """Its number at its client."""


class Comeback(NamedTuple):
    """How a member that was away gets up to date."""

    kind: str
    """The kind of the step with which it is back."""
    log: tuple[Row, ...] | None
    """Its log at that moment; None in a run without frames."""
    applied: int
    cluster_index: int
    """The last entry that it had applied at that moment, and the cluster's latest one."""
    own_index: int = 0
    """The last entry of that log which it has applied since."""
    snapshot_index: int = 0
    """The last entry of a snapshot that it has loaded since."""


class MemberProgress(NamedTuple):
    """The status and the progress of one member."""

    name: str
    status: str = "up"
    revision: int = 1
    applied: int = 0
    """The index of the last entry that it applied."""
    source: int = 0
    """The index of the entry that created its revision."""
    is_cut: bool = False
    """Whether a partition separates it from a majority."""
    left_at: tuple[int, int] | None = None
    """Its revision and applied index when it dropped out, until it has caught up."""
    comeback: Comeback | None = None

    @property
    def state(self) -> str:
        """One of up, stopped, paused and cut."""
        return "cut" if self.is_cut and self.status == "up" else self.status


class Moment(NamedTuple):
    """The state after one step.

    `kind` is entry, caught_up, waits, retry, failed, campaign, new_attempt, violation, the kind of
    a fault's step, or empty if the step is routine.
    """

    time_us: int = 0
    step: int = -1
    kind: str = ""
    actor: str = ""
    entry: Entry = Entry()
    """The latest entry."""
    members: tuple[MemberProgress, ...] = ()
    waiting: tuple[Write, ...] = ()
    write: Write | None = None
    """The write that the step is about."""
    missed: tuple[int, int] | None = None
    """The `left_at` of a member that has just caught up."""
    fell_us: int = -1
    """When the revision last fell, or -1. Only a loss of committed entries can cause that."""
    ended: tuple[Write, ...] = ()
    """The latest writes that were retried or given up, and are no longer waiting."""
    late: Write | None = None
    """The write in `ended` that this entry belatedly applies."""
    is_reconfigured: bool = False
    """Whether the membership has changed, so that `members` may not be the voters."""
    futile_term: int = 0
    """The highest term of a candidate that could not reach a quorum."""
    unsaved_revision: int = 0
    """The revision that a member had before its crash, if it has just restarted at a lower one."""
    has_lost_writes: bool = False
    """Whether that member's disk has lost entries that it had confirmed."""
    quorum: Quorum | None = None
    """None before the first fault or change of membership, and in a run without frames."""
    highest_term: int = 0
    """The highest term that a candidate has begun."""
    won_term: int = 0

    @property
    def has_quorum(self) -> bool | None:
        """Whether a majority is running and connected; None if the voters are not known."""
        if self.quorum is not None:
            return self.quorum.is_reached
        # A member that has applied nothing may be a spare, which does not vote.
        if self.is_reconfigured or not all(member.applied for member in self.members):
            return None
        return 2 * sum(member.state == "up" for member in self.members) > len(self.members)

    def member(self, name: str) -> MemberProgress | None:
        """Return the member with this name, if there is one."""
        return next((member for member in self.members if member.name == name), None)


def moments_after(now: Moment, steps: Iterable[Step]) -> Iterator[Moment]:
    """Yield the moments of the steps that follow a moment.

    >>> from k8sedu import etcd
    >>> run = etcd.simulate(size=1, faults=['at 3000 request "put a 1"'], duration_ms=3_100)
    >>> moments = moments_after(Moment(members=(MemberProgress("n1"),)), run)
    >>> entries = [moment.entry for moment in moments if moment.kind == "entry"]
    >>> [(entry.number, entry.revision) for entry in entries]
    [(1, 1), (2, 2)]
    """
    for step in steps:
        read = READERS.get(step.kind)
        if read is None:
            continue
        # Carry the state over, but clear the fields that describe only the previous step.
        at_step = now._replace(time_us=step.time_us, step=step.index, kind="", actor=step.actor)
        moments = list(
            read(at_step._replace(write=None, missed=None, late=None, unsaved_revision=0), step)
        )
        now = moments[-1] if moments else now
        yield from moments


def is_write(command: str) -> bool:
    """Return whether a command goes through the log.

    >>> is_write("delete a"), is_write("txn if mod a = 2 then get a")
    (True, False)
    """
    if command.partition(" ")[0] not in WRITES:
        return False
    request = commands.parse(command)
    return not (isinstance(request, TxnRequest) and is_read_only(request))


# -- entries and members ---------------------------------------------------------------------------


def _read_applied_entry(now: Moment, step: Step) -> Iterator[Moment]:
    detail = step.detail
    term = detail["term"]
    index = detail["index"]
    revision = detail["revision"]
    source = {"source": index} if detail["changed"] else {}
    now = _update_member(now, step.actor, revision=revision, applied=index, **source)
    now = _note_own_entry(now, step.actor, term, index)
    if step.kind == "member_change":
        now = _update_quorum(now, step)
    if (term, index) <= (now.entry.term, now.entry.number):
        # Another member has already applied this entry.
        yield _mark_if_caught_up(now, step.actor)
        return
    write = _find_write_by_request(now.waiting, step)
    late = _find_write_by_request(now.ended, step) or _find_abandoned_write(now, step)
    refused = []
    if step.kind == "alarm" and not (write and write.command.startswith("alarm")):
        # A write that exceeds the quota is refused, and gives its ID to the alarm.
        refused = [write] if write else []
        write = None
        late = None
    if applied_write := write or late:
        now = _remember_ended_write(now, applied_write._replace(is_applied=True))
    if _is_back(now, step.actor):
        # It is the first to apply this entry, so it has nothing to catch up on.
        now = _update_member(now, step.actor, left_at=None)
    entry = Entry(
        step.time_us,
        term,
        number=index,
        revision=revision,
        is_change=detail["changed"],
        kind=step.kind,
        detail=detail,
        begins_term=term > now.entry.term,
    )
    waiting = tuple(pending for pending in now.waiting if pending is not write)
    now = now._replace(
        kind="entry",
        entry=entry,
        waiting=waiting,
        write=write,
        late=late,
        is_reconfigured=now.is_reconfigured or step.kind == "member_change",
        fell_us=step.time_us if revision < now.entry.revision else now.fell_us,
    )
    yield now
    if refused:
        now = next(_fail_writes(now, refused, error=NoSpaceError.message))
        yield now
    # The script's writes from an earlier term are lost: no client repeats them, and a log has no
    # entry of an old term after one of a new term.
    yield from _fail_writes(now, [pending for pending in now.waiting if 0 < pending.term < term])


def _read_snapshot(now: Moment, step: Step) -> Iterator[Moment]:
    index = step.detail["index"]
    now = _update_member(now, step.actor, revision=step.detail["revision"], applied=index, source=0)
    member = now.member(step.actor)
    if member and member.comeback:
        comeback = member.comeback._replace(snapshot_index=index)
        now = _update_member(now, step.actor, comeback=comeback)
    yield _mark_if_caught_up(now, step.actor)


def _note_own_entry(now: Moment, name: str, term: int, index: int) -> Moment:
    """Note an applied entry if the member already had it when it came back."""
    member = now.member(name)
    if member is None or member.comeback is None or member.left_at is None:
        return now
    row = find_row(member.comeback.log or (), index)
    if row is None or TERM(row) != term:
        return now
    return _update_member(now, name, comeback=member.comeback._replace(own_index=index))


def _update_quorum(now: Moment, step: Step) -> Moment:
    return now._replace(quorum=Quorum.read(frame_of(step))) if _records_members(step) else now


def _records_members(step: Step) -> bool:
    """Return whether a step's frame has the members' states. The etcd of a Kubernetes cluster
    records only its links.
    """
    return step.frame is not None and any("log" in node for node in step.frame["nodes"].values())


def _note_comebacks(before: Moment, now: Moment, step: Step) -> Moment:
    """Keep the logs of the members that a step brings back, which say what they have missed."""
    for old, member in zip(before.members, now.members, strict=True):
        is_restart = step.kind == "restart" and member.name == step.actor
        if is_restart or (old.state != "up" and member.state == "up"):
            log = frame_of(step)["nodes"][member.name]["log"] if _records_members(step) else None
            comeback = Comeback(step.kind, log, member.applied, now.entry.number)
            now = _update_member(now, member.name, comeback=comeback)
    return now


def _is_back(now: Moment, name: str) -> bool:
    """Return whether a member is up again after an absence, but not yet marked as caught up."""
    member = now.member(name)
    return member is not None and member.left_at is not None and member.state == "up"


def _mark_if_caught_up(now: Moment, name: str) -> Moment:
    """Return the moment, marked as "caught_up" if a member that was away has every entry again."""
    member = now.member(name)
    if member is None or not _is_back(now, name) or member.applied < now.entry.number:
        return now
    return _update_member(now, name, left_at=None)._replace(kind="caught_up", missed=member.left_at)


def _read_status_change(now: Moment, step: Step) -> Iterator[Moment]:
    name = step.actor
    detail = step.detail
    before = now
    now = _update_quorum(_update_member(now, name, status=STATUS[step.kind]), step)
    if step.kind == "restart":
        revision = detail["revision"]
        applied = detail["consistent_index"]
        left_at = revision, applied
        crashed = now.member(name)
        if crashed is not None and crashed.revision > revision:
            now = now._replace(
                unsaved_revision=crashed.revision, has_lost_writes=_has_lost_writes(step)
            )
        now = _update_member(
            now, name, revision=revision, applied=applied, left_at=left_at, source=0
        )
    now = _update_absences(_note_comebacks(before, now, step)._replace(kind=step.kind))
    yield now
    if step.kind == "crash":
        # The member loses the writes that it has only held, and no client will retry them.
        direct_writes = [
            write for write in now.waiting if write.member == name and not write.client
        ]
        yield from _fail_writes(now, [write for write in direct_writes if not write.term])


def _has_lost_writes(restart: Step) -> bool:
    if restart.frame is None:
        return False
    crash = get_decisions(cluster_frame_of(restart)["nodes"][restart.actor]).get("crash")
    return crash is not None and crash["wal_index"] < crash["applied_index"]


def _read_campaign(now: Moment, step: Step) -> Iterator[Moment]:
    """Yield an election without a quorum, or after one without a winner. It raises the term all
    the same.
    """
    member = now.member(step.actor)
    is_futile = now.has_quorum is False or (member is not None and member.is_cut)
    if step.frame is not None:
        # A frame has the actual voters and links, so it replaces the estimate above.
        is_futile = not reaches_quorum(frame_of(step), step.actor, NO_PAST)
    term = step.detail["term"]
    # A term that only a cut-off member has entered says nothing about the others' elections.
    is_repeated = term > now.highest_term > max(now.won_term, now.futile_term)
    now = now._replace(highest_term=max(term, now.highest_term))
    if is_futile and term > now.futile_term:
        yield now._replace(kind="campaign", futile_term=term)
    else:
        yield now._replace(kind="new_attempt" if is_repeated else "")


def _read_victory(now: Moment, step: Step) -> Iterator[Moment]:
    term = max(step.detail["term"], now.won_term)
    yield now._replace(won_term=term, highest_term=term)


def _read_network_change(now: Moment, step: Step) -> Iterator[Moment]:
    if step.frame is not None:
        cut = find_cut_off_members(cluster_frame_of(step))
        members = tuple(member._replace(is_cut=member.name in cut) for member in now.members)
        now = _note_comebacks(now, _update_quorum(now._replace(members=members), step), step)
    yield _update_absences(now._replace(kind=step.kind))


def _update_absences(now: Moment) -> Moment:
    """Note which members have dropped out or are back, and which writes that stops."""
    members = tuple(_update_left_at(member, now.entry) for member in now.members)
    now = now._replace(members=members)
    waiting = (write if write.obstacles else _detect_obstacle(now, write) for write in now.waiting)
    return now._replace(waiting=tuple(waiting))


def _update_left_at(member: MemberProgress, entry: Entry) -> MemberProgress:
    if member.state != "up":
        return member._replace(left_at=member.left_at or (member.revision, member.applied))
    return member._replace(left_at=None) if member.applied >= entry.number else member


def _update_member(now: Moment, name: str, **changes: Any) -> Moment:
    members = (
        member._replace(**changes) if member.name == name else member for member in now.members
    )
    return now._replace(members=tuple(members))


# -- writes ----------------------------------------------------------------------------------------


def _read_sent_request(now: Moment, step: Step) -> Iterator[Moment]:
    detail = step.detail
    if not is_write(detail.get("command", "")):
        return
    if "serial" not in detail:
        # The script sends this write directly to a member.
        write = Write(
            step=step.index,
            sent_us=step.time_us,
            client="",
            command=detail["command"],
            member=step.actor,
        )
        yield from _follow_write(now._replace(waiting=(*now.waiting, write)), step, write)
    elif detail["attempt"] == 1:
        write = Write(
            step=step.index,
            sent_us=step.time_us,
            client=step.actor,
            command=detail["command"],
            member=detail["to"],
            serial=detail["serial"],
        )
        yield _replace_write(now, write, _detect_obstacle(now, write, is_direct=True))
    elif (pending := _find_write_by_client(now, step.actor)) is not None:
        retries_us = (*pending.retries_us, step.time_us)
        retry = pending._replace(member=detail["to"], via="", retries_us=retries_us)
        retry = _detect_obstacle(now, retry, is_direct=True)
        yield _replace_write(now, pending, retry)._replace(kind="retry")


def _read_received_request(now: Moment, step: Step) -> Iterator[Moment]:
    write = _find_write_by_client(now, step.detail["client"])
    if write is not None and write.command == step.detail["command"]:
        yield from _follow_write(now, step, write)


def _read_delayed_proposal(now: Moment, step: Step) -> Iterator[Moment]:
    write = _find_write_by_request(now.waiting, step)
    if write is not None:
        yield from _follow_write(now, step, write)


def _follow_write(now: Moment, step: Step, write: Write) -> Iterator[Moment]:
    """Follow a write that a member holds, forwards or appends."""
    detail = step.detail
    if not detail.get("accepted", True):
        # A client's write ends only when the client stops waiting.
        if not write.client:
            yield from _fail_writes(now, [write], error=detail.get("why", REJECTED))
        return
    requests = tuple(dict.fromkeys((*write.requests, detail.get("request", ""))))
    accepted_write = write._replace(member=step.actor, via="", requests=requests)
    sender = now.member(step.actor)
    is_cut = sender is not None and sender.is_cut
    if detail.get("waits"):
        yield _replace_write(
            now, write, _add_obstacle(now, accepted_write, "cut" if is_cut else "held", step.actor)
        )
        return
    accepted_write = accepted_write._replace(term=0 if write.client else detail["term"])
    # A step with "to" forwards the write to the leader.
    if "to" in detail and is_cut:
        yield _replace_write(now, write, _add_obstacle(now, accepted_write, "cut", step.actor))
    else:
        if "to" in detail:
            accepted_write = accepted_write._replace(member=detail["to"], via=step.actor)
        yield _replace_write(
            now, write, _detect_obstacle(now, accepted_write, is_forwarded="to" in detail)
        )


def _detect_obstacle(
    now: Moment, write: Write, *, is_direct: bool = False, is_forwarded: bool = False
) -> Write:
    """Add what stops a write at its member.

    `is_direct` means that it comes from a client, which a partition between members does not stop.
    `is_forwarded` means that it comes from another member.
    """
    member = now.member(write.member)
    if member is None or (is_direct and member.status == "up"):
        return write
    if member.status != "up" or (member.is_cut and is_forwarded):
        return _add_obstacle(now, write, member.state, member.name)
    if member.is_cut or now.has_quorum is False:
        return _add_obstacle(now, write, "quorum", member.name)
    return write


def _add_obstacle(now: Moment, write: Write, kind: str, member: str) -> Write:
    obstacle = Obstacle(now.time_us, kind, member, write.via)
    return write._replace(obstacles=(*write.obstacles, obstacle))


def _replace_write(now: Moment, before: Write, after: Write) -> Moment:
    """Update or add a waiting write. A new obstacle makes this a moment of kind "waits"."""
    kind = "waits" if len(after.obstacles) > len(before.obstacles) else ""
    waiting = (*(write for write in now.waiting if write is not before), after)
    return now._replace(kind=kind, waiting=waiting, write=after)


def _read_end_of_wait(now: Moment, step: Step) -> Iterator[Moment]:
    """Fail a client's write if it is still waiting. An applied write no longer waits."""
    write = _find_write_by_client(now, step.actor)
    if write and step.detail.get("ok"):
        # After a split brain, the picture follows only the log of the highest term.
        waiting = tuple(pending for pending in now.waiting if pending is not write)
        yield now._replace(kind="failed", waiting=waiting, write=write._replace(is_applied=True))
        return
    yield from _fail_writes(now, [write] if write else [], error=step.detail.get("error", ""))


def _fail_writes(now: Moment, writes: list[Write], *, error: str = "") -> Iterator[Moment]:
    for write in writes:
        waiting = tuple(pending for pending in now.waiting if pending is not write)
        is_certain = error not in UNCERTAIN_ERRORS and not write.retries_us
        failed = write._replace(error=error if is_certain else "")
        now = _remember_ended_write(now, write)._replace(
            kind="failed", waiting=waiting, write=failed, late=None
        )
        yield now


def _remember_ended_write(now: Moment, write: Write) -> Moment:
    """Remember an ended write if one of its attempts may still be committed."""
    if write.is_applied and not write.retries_us:
        return now
    others = (ended_write for ended_write in now.ended if ended_write.step != write.step)
    return now._replace(ended=(*others, write)[-REMEMBERED:])


def _find_write_by_request(writes: tuple[Write, ...], step: Step) -> Write | None:
    request = step.detail["request"]
    return next((write for write in writes if request and request in write.requests), None)


def _find_abandoned_write(now: Moment, step: Step) -> Write | None:
    """Return a write whose client had given up even before a member gave it an ID."""
    sender = step.detail.get("late_for")
    return next((write for write in now.ended if (write.client, write.serial) == sender), None)


def _find_write_by_client(now: Moment, client: str) -> Write | None:
    return next((write for write in now.waiting if write.client == client), None)


READERS: dict[str, Callable[[Moment, Step], Iterator[Moment]]] = {
    **dict.fromkeys((*KINDS, "empty_entry", "member_change"), _read_applied_entry),
    **dict.fromkeys(STATUS, _read_status_change),
    **dict.fromkeys(("partition", "heal"), _read_network_change),
    **dict.fromkeys(("client_reply", "client_gives_up", "client_crash"), _read_end_of_wait),
    "force_new_cluster": lambda now, _: iter([now._replace(is_reconfigured=True)]),
    "become_leader": _read_victory,
    "violation": lambda now, _: iter([now._replace(kind="violation")]),
    "become_candidate": _read_campaign,
    "snapshot_installed": _read_snapshot,
    "client_request": _read_sent_request,
    "receive_client_request": _read_received_request,
    "propose_waiting": _read_delayed_proposal,
}
"""Kind of step → the function that yields its moments."""
