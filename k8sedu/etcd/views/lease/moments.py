"""The moments of a cluster's run that matter for leases, each with the state of all leases.

A trace has thousands of steps, most of them heartbeats. A log entry is a moment once, when the
first member applies it. Some moments have no step in the trace, because only time passes: a TTL
reaches zero, or a deadline that no longer counts goes by.

A moment holds all the state needed to continue reading, so a fork reads only its new steps.

Left out: the countdowns of a deposed leader that has not heard of its successor yet.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Literal, NamedTuple

from k8sedu.etcd.run_frames import (
    ClusterFrame,
    EtcdClientFrame,
    LeaseFrame,
    MemberFrame,
    cluster_frame_of,
)
from k8sedu.etcd.views.key_labels import label_keys
from k8sedu.etcd.views.leadership import KINDS
from k8sedu.etcd.views.script_results import Result
from k8sedu.stage.layout.labels import NO_LABELS, Labels, label_names
from k8sedu.trace import Frozen, Step, Trace

SECOND_US = 1_000_000
ANSWER_US = SECOND_US
"""A KeepAlive that has not reached the leader after this time counts as lost."""
ID_ROOM = 42.0
"""The maximum width of a lease ID's label, in pixels; `KEY_ROOM` is that of a key's."""
KEY_ROOM = 112.0
WRITES = frozenset({"put", "delete_range", "txn"})
APPLIED = WRITES | {"lease_grant", "lease_revoke", "lease_checkpoint", "empty_entry"}
"""The kinds of steps that occur once on every member."""
ALWAYS_SHOWN_KINDS = KINDS.keys() | {"lease_lost", "violation", "end"}
"""The kinds of steps that are always a moment."""
LOSSES = ("message_lost", "message_dropped")

type Renewal = Literal["renewed", "cut", "paused", "stopped", "unwanted"]
"""Whether a client renews a lease, or else why not: the client is cut off from all members, paused
or stopped, or no client wants to keep the lease alive."""
type Failure = Literal["lost", "refused", "deposed", "late", "slow", ""]
"""Why a KeepAlive does not renew its lease: it is lost, a member without a leader refuses it, it
reaches only a deposed leader, the lease has run out, or it is still on its way."""


class LeaseState(NamedTuple):
    """A lease at one moment."""

    lease: int
    ttl_s: int
    expiry_us: int | None
    """The deadline on the leader; None while there is no leader."""
    keys: tuple[str, ...]
    client: str = ""
    """The client that last renewed the lease, or asked for it."""
    renewal: Renewal = "unwanted"
    old_expiry_us: int | None = None
    """The deadline of a former leader, until it passes or a KeepAlive makes it irrelevant."""
    checkpoint_s: int = 0
    has_expired: bool = False
    was_reset: bool = False
    """Whether a new leader has reset the TTL since the last KeepAlive."""
    endings: tuple[str, ...] = ()
    """The requests with which a leader has proposed to revoke the expired lease."""
    is_failing: bool = False
    """Whether the last KeepAlive has not renewed the lease."""


class KeyChange(NamedTuple):
    """A key that joins or leaves a lease. A detached key still exists."""

    lease: int
    key: str
    how: Literal["attached", "detached", "deleted"]


class Moment(NamedTuple):
    """Something that happens to leases, and the state after it."""

    time_us: int
    kind: str
    actor: str
    detail: Frozen
    frame: ClusterFrame
    step: int = 0
    """The index of the last step that has been read."""
    lease: int = 0
    """The lease that the moment is about, or 0."""
    leader: str = ""
    former: str = ""
    """The leader before this moment."""
    term: int = 0
    """The highest term that has had a leader."""
    applied: tuple[int, int] = (0, 0)
    """The term and index of the newest entry that a member has applied."""
    leases: Mapping[int, LeaseState] = {}
    before: Mapping[int, LeaseState] = {}
    """The `leases` of the previous moment."""
    changes: tuple[KeyChange, ...] = ()
    is_expiry: bool = False
    """Whether a lease ends now because it has expired, and not because a client revokes it."""
    id_labels: Labels = NO_LABELS
    key_labels: Labels = NO_LABELS
    result: Result | None = None
    """The line of the script that this moment answers."""
    former_keys: Mapping[str, int] = {}
    """Each key that has left a lease, and has not joined another → that lease."""
    free_keys: frozenset[str] = frozenset()
    """Those of the `former_keys` that exist now."""

    def label(self, lease: int) -> str:
        """Return the label of a lease, whose ID can have 19 digits."""
        return self.id_labels[str(lease)]

    @property
    def paused_leader(self) -> str:
        """The leader of the highest term if it is paused. It still has its deadlines."""
        for name, node in self.frame["nodes"].items():
            if node["is_primary"] and (node["status"], node["term"]) == ("paused", self.term):
                return name
        return ""

    @property
    def has_reset(self) -> bool:
        """Whether a new leader restarts a countdown. It may not have applied any grant yet."""
        return self.kind == "lessor_promoted" and bool(self.leases and self.detail["leases"])

    @property
    def is_stale_expiry(self) -> bool:
        """Whether a former leader's revocation ends a lease that has time left under this one."""
        return self.is_expiry and not self.before[self.lease].has_expired


def moments(
    trace: Trace, *, tick_us: int = SECOND_US, known: Sequence[Moment] = ()
) -> tuple[Moment, ...]:
    """Return the moments of a run in order of time. `known` has its first moments.

    While a lease is not being renewed, there is a moment about every `tick_us`.

    >>> from k8sedu import etcd
    >>> run = etcd.simulate(
    ...     duration_ms=3_900, faults=["at 0 timeout n1", 'at 600 request "grant 7 2"']
    ... )
    >>> [moment.kind for moment in moments(run)][2:]
    ['lease_grant', 'tick', 'lease_expired', 'lease_revoke', 'end']
    """
    known = known or [
        Moment(time_us=0, kind="start", actor="", detail=Frozen(), frame=cluster_frame_of(trace[0]))
    ]
    reader = _Reader(trace, known[-1], tick_us)
    for step in trace[known[-1].step + 1 :]:
        if step.kind not in KINDS or not trace.script.is_futile(step.index):
            reader.read(step)
    return _add_labels((*known, *reader.moments))


def lease_of(command: str) -> int:
    """Return the lease that a command is about, or 0.

    >>> lease_of("put a 1 lease 7"), lease_of("grant 8 60"), lease_of("get a")
    (7, 8, 0)
    """
    match = re.search(r"(?:^(?:grant|revoke|time_to_live|keep_alive|leave)| lease) (\d+)", command)
    return int(match[1]) if match else 0


def _add_labels(run: tuple[Moment, ...]) -> tuple[Moment, ...]:
    """Give all moments the same short labels, which depend on all IDs and keys of the run."""
    ids = label_names((str(moment.lease) for moment in run if moment.lease), ID_ROOM)
    keys = label_keys(
        frozenset(change.key for moment in run for change in moment.changes), KEY_ROOM
    )
    return tuple(
        moment
        if moment.key_labels is keys and moment.id_labels == ids
        else moment._replace(id_labels=ids, key_labels=keys)
        for moment in run
    )


def find_primary_lessor(frame: ClusterFrame) -> MemberFrame | None:
    """Return the member that counts down: the running leader with the highest term; None without a
    leader.
    """
    leaders = [
        node for node in frame["nodes"].values() if node["is_primary"] and node["status"] == "up"
    ]
    return max(leaders, key=lambda node: node["term"], default=None)


class _DueMoment(NamedTuple):
    """A future moment that is caused by the passing of time alone."""

    time_us: int
    kind: str
    lease: int


class _Reader:
    """Follows the leases through the steps of a run.

    Its attributes hold the current state, which `_add_moment` copies into each new moment. Lease 0
    means no lease, and an empty `leader` no leader.
    """

    def __init__(self, trace: Trace, last: Moment, tick_us: int) -> None:
        self.trace = trace
        self.last = last
        self.tick_us = tick_us
        self.moments: list[Moment] = []
        self.leases = dict(last.leases)
        self.former_keys = last.former_keys
        self.free_keys = last.free_keys
        self.leader = last.leader
        self.term = last.term
        self.applied = last.applied
        self.clients: Mapping[str, EtcdClientFrame] | None = None
        self.renewers: dict[int, tuple[str, Renewal]] | None = None
        self.due = self._find_next_due()

    def read(self, step: Step) -> None:
        """Add the moments up to a step."""
        while self.due is not None and self.due.time_us <= step.time_us:
            self._add_due_moment(*self.due, self.trace[step.index - 1])
        kind = step.kind
        frame = cluster_frame_of(step)
        # A fault (one of `KINDS`) can cut a client off without changing the client itself.
        has_clients_changed = frame["clients"] is not self.clients or kind in KINDS
        hit_lease = self._read_clients(step) if has_clients_changed else 0
        if kind == "lease_lost" and step.detail.get("gave_up"):
            # The client has learned nothing: its lease may still exist.
            self._add_moment(step, "renewal_ends", step.detail["lease"])
        elif kind in ALWAYS_SHOWN_KINDS:
            self._follow_leader(frame)
            self._add_moment(step, kind, step.detail.get("lease", hit_lease))
        elif kind in APPLIED:
            self._apply_entry(step)
        elif kind in ("lessor_promoted", "lessor_demoted"):
            self._change_leader(step)
        elif kind in ("keep_alive", "keep_alive_sent"):
            self._read_keep_alive(step)
        elif kind == "propose_lease_end" and step.detail["lease"] in self.leases:
            self._read_proposed_revocation(step)
        elif _has_failed(step):
            self._add_moment(step, "request_failed", lease_of(step.detail["command"]))

    def _add_moment(self, step: Step, kind: str, lease: int = 0, **fields: Any) -> None:
        self.last = Moment(
            step.time_us,
            kind,
            step.actor,
            step.detail,
            frame=cluster_frame_of(step),
            step=step.index,
            lease=lease,
            leader=self.leader,
            former=self.last.leader,
            term=self.term,
            applied=self.applied,
            leases=dict(self.leases),
            before=self.last.leases,
            former_keys=self.former_keys,
            free_keys=self.free_keys,
            **fields,
        )
        self.moments.append(self.last)
        self.due = self._find_next_due()

    def _update_lease(self, lease: int, **fields: Any) -> None:
        self.leases[lease] = self.leases[lease]._replace(**fields)

    # -- time that passes --------------------------------------------------------------------------

    def _find_next_due(self) -> _DueMoment | None:
        """Return the time, kind and lease of the next moment that needs no step."""
        now_us = self.last.time_us
        due = []
        for state in self.leases.values():
            if state.expiry_us is not None and not state.has_expired:
                due.append((max(state.expiry_us, now_us), "lease_expired", state.lease))
            if state.old_expiry_us is not None:
                due.append((state.old_expiry_us, "old_deadline", state.lease))
        if any(state.renewal != "renewed" for state in self.leases.values()):
            # The next tick that is more than half a tick away.
            ticks = (now_us + self.tick_us // 2) // self.tick_us + 1
            due.append((ticks * self.tick_us, "tick", 0))
        return _DueMoment(*min(due)) if due else None

    def _add_due_moment(self, time_us: int, kind: str, lease: int, last_step: Step) -> None:
        if kind == "lease_expired":
            self._update_lease(lease, has_expired=True)
        elif kind == "old_deadline":
            self._update_lease(lease, old_expiry_us=None)
        self._add_moment(
            last_step._replace(time_us=time_us, actor=self.leader, detail=Frozen()), kind, lease
        )

    # -- the leader --------------------------------------------------------------------------------

    def _change_leader(self, step: Step) -> None:
        self._follow_leader(cluster_frame_of(step))
        if self.leader != self.last.leader:
            self._add_moment(step, step.kind)

    def _follow_leader(self, frame: ClusterFrame) -> None:
        """Take every deadline from the member that counts down now."""
        node = find_primary_lessor(frame)
        if node is not None and node["term"] < self.term:
            # A deposed leader that has not heard of its successor does not count.
            node = None
        leader = "" if node is None else node["id"]
        term = self.term if node is None else node["term"]
        has_changed = (leader, term) != (self.leader, self.term)
        # A paused leader that resumes still has its deadlines.
        has_resumed = has_changed and bool(leader) and term == self.term
        self.leader = leader
        self.term = term
        for lease, state in self.leases.items():
            self._update_lease(lease, expiry_us=self._read_expiry_us(frame, lease))
            if has_resumed:
                self._update_lease(lease, old_expiry_us=None)
                continue
            if has_changed and leader:
                self._update_lease(lease, was_reset=True)
            if has_changed and state.expiry_us is not None:
                # Remember when the lease would have expired under the former leader.
                old_us = None if state.has_expired else state.expiry_us
                self._update_lease(lease, old_expiry_us=old_us, has_expired=False)

    def _read_expiry_us(self, frame: ClusterFrame, lease: int) -> int | None:
        leases = frame["nodes"][self.leader]["leases"] if self.leader else {}
        fields = leases.get(str(lease))
        return fields["expiry_us"] if fields else None

    # -- clients -----------------------------------------------------------------------------------

    def _read_clients(self, step: Step) -> int:
        """Add a moment for each lease that its client has left. Return a lease whose client this
        step crashes, pauses or cuts off, or 0.
        """
        abandoned = self._follow_clients(cluster_frame_of(step))
        for state in abandoned:
            # `leave` has no step, so this step is about something else, unless it loses the lease.
            is_lost = step.kind == "lease_lost" and step.detail["lease"] == state.lease
            if state.renewal == "unwanted" and not is_lost:
                leave = step._replace(actor=state.client, detail=Frozen())
                self._add_moment(leave, "renewal_ends", state.lease)
        return next((state.lease for state in abandoned if state.renewal != "unwanted"), 0)

    def _follow_clients(self, frame: ClusterFrame) -> list[LeaseState]:
        """Note who renews each lease. Return the leases that are no longer renewed."""
        renewers = _find_renewers(frame)
        self.clients = frame["clients"]
        if renewers == self.renewers:
            return []
        self.renewers = renewers
        abandoned = []
        for lease, state in self.leases.items():
            client, renewal = renewers.get(lease, (state.client, "unwanted"))
            self._update_lease(lease, client=client, renewal=renewal)
            if state.renewal == "renewed" and renewal != "renewed":
                abandoned.append(self.leases[lease])
        return abandoned

    def _read_keep_alive(self, step: Step) -> None:
        lease = step.detail["lease"]
        if lease not in self.leases:
            return
        if step.kind == "keep_alive_sent":
            if failure := _find_failure(self.trace, step, self.term):
                self._update_lease(lease, is_failing=True)
                detail = step.detail.evolve(failure=failure)
                self._add_moment(step._replace(detail=detail), "keep_alive_lost", lease)
        elif step.actor == self.leader and step.detail["ttl_s"]:
            expiry_us = self._read_expiry_us(cluster_frame_of(step), lease)
            self._update_lease(lease, expiry_us=expiry_us, old_expiry_us=None, checkpoint_s=0)
            self._update_lease(lease, was_reset=False, is_failing=False)
            self._add_moment(step, "keep_alive", lease)

    # -- log entries -------------------------------------------------------------------------------

    def _read_proposed_revocation(self, step: Step) -> None:
        lease = step.detail["lease"]
        if "transferee" in step.detail:
            detail = step.detail.evolve(command=f"revoke {lease}", is_expiry=True)
            self._add_moment(step._replace(detail=detail), "request_failed", lease)
        else:
            self._update_lease(lease, endings=(*self.leases[lease].endings, step.detail["request"]))

    def _apply_entry(self, step: Step) -> None:
        """Take the leases and their keys from the first member that applies an entry."""
        entry = (step.detail["term"], step.detail["index"])
        lease = step.detail.get("lease", 0)
        frame = cluster_frame_of(step)
        if entry <= self.applied:
            # Another member was first. But only the leader's copy of a new lease has a deadline.
            is_uncounted = lease in self.leases and self.leases[lease].expiry_us is None
            if is_uncounted and step.actor == self.leader:
                self._update_lease(lease, expiry_us=self._read_expiry_us(frame, lease))
            return
        self.applied = entry
        before = self.leases
        node = frame["nodes"][step.actor]
        self.leases = {
            int(name): self._read_lease(int(name), fields, frame)
            for name, fields in node["leases"].items()
        }
        changes = tuple(_find_key_changes(before, self.leases, node))
        self._follow_former_keys(changes, node)
        if step.kind in WRITES and changes:
            self._add_moment(step, step.kind, changes[-1].lease, changes=changes)
        elif step.kind == "put" and lease in self.leases and "error" not in step.detail:
            # The key was already attached to this lease.
            self._add_moment(step, "rewrite", lease)
        elif step.kind.startswith("lease_") and "error" not in step.detail:
            is_expiry = lease in before and step.detail["request"] in before[lease].endings
            self._add_moment(step, step.kind, lease, changes=changes, is_expiry=is_expiry)
        elif changes or before.keys() != self.leases.keys():
            # The entry does not explain the difference, so this member has a different history.
            self._add_moment(step, "entries_lost", changes=changes)
        elif keys := self.free_keys ^ self.last.free_keys:
            # A key that once had a lease is written or deleted without one.
            detail = step.detail.evolve(key=min(keys))
            self._add_moment(step._replace(detail=detail), "free_key", self.former_keys[min(keys)])

    def _follow_former_keys(self, changes: Sequence[KeyChange], node: MemberFrame) -> None:
        """Read from the member's store which keys live on without their lease."""
        if changes:
            former = dict(self.former_keys)
            for lease, key, action in changes:
                if action == "attached":
                    former.pop(key, None)
                else:
                    former[key] = lease
            self.former_keys = former
        rows = node["kvs"] if self.former_keys else ()
        self.free_keys = frozenset(key for key, *_ in rows if key in self.former_keys)

    def _read_lease(self, lease: int, fields: LeaseFrame, frame: ClusterFrame) -> LeaseState:
        """Return a lease's state with a member's fields; the same object if nothing changed."""
        state = self.leases.get(lease)
        if state is None:
            requesters = (
                name
                for name, client in frame["clients"].items()
                if client["request"].startswith(f"grant {lease} ")
            )
            renewers = self.renewers or {}
            requester = next(requesters, "")
            client, renewal = renewers.get(lease, (requester, "unwanted"))
            state = LeaseState(
                lease,
                ttl_s=fields["ttl_s"],
                expiry_us=self._read_expiry_us(frame, lease),
                keys=(),
                client=client,
                renewal=renewal,
            )
        if (state.keys, state.checkpoint_s) == (fields["keys"], fields["checkpoint_s"]):
            return state
        return state._replace(keys=fields["keys"], checkpoint_s=fields["checkpoint_s"])


def _find_key_changes(
    before: Mapping[int, LeaseState], after: Mapping[int, LeaseState], node: MemberFrame
) -> Iterator[KeyChange]:
    """Yield the keys that leave a lease, and then those that join one."""
    for lease, state in before.items():
        if after.get(lease) is state:
            continue
        removed_keys = set(state.keys).difference(_keys_of(after, lease))
        existing = {key for key, *_ in node["kvs"]} if removed_keys else set()
        for key in sorted(removed_keys):
            yield KeyChange(lease, key, "detached" if key in existing else "deleted")
    for lease, state in after.items():
        if before.get(lease) is not state:
            for key in sorted(set(state.keys).difference(_keys_of(before, lease))):
                yield KeyChange(lease, key, "attached")


def _keys_of(leases: Mapping[int, LeaseState], lease: int) -> tuple[str, ...]:
    return leases[lease].keys if lease in leases else ()


def _find_renewers(frame: ClusterFrame) -> dict[int, tuple[str, Renewal]]:
    """Return the client that wants to keep each lease alive; of several, one that can."""
    renewers: dict[int, tuple[str, Renewal]] = {}
    blocked_links = {tuple(link) for link in frame["blocked"]}
    for name, client in frame["clients"].items():
        renewal: Renewal = "renewed"
        if client["status"] in ("stopped", "paused"):
            renewal = "stopped" if client["status"] == "stopped" else "paused"
        elif blocked_links and all((name, member) in blocked_links for member in frame["nodes"]):
            renewal = "cut"
        for lease, _ in client["leases"]:
            if lease not in renewers or renewers[lease][1] != "renewed":
                renewers[lease] = name, renewal
    return renewers


def _find_failure(trace: Trace, send_step: Step, term: int) -> Failure:
    """Return why a KeepAlive has not renewed its lease when the next one is sent, or after
    `ANSWER_US`. One that is still on its way at the end of the run has not failed.
    """
    lease = send_step.detail["lease"]
    client = send_step.actor
    senders = {client}
    failure: Failure = "slow"
    for index in range(send_step.index + 1, len(trace)):
        step = trace[index]
        detail = step.detail
        if step.time_us > send_step.time_us + ANSWER_US:
            return failure
        if step.kind in LOSSES and detail["message_kind"] == "client_request":
            # The lost message may be another one of this client, so a later arrival still counts.
            failure = "lost" if detail["sender"] in senders else failure
        # The leader's step names the client in its detail; the client's own step has it as actor.
        elif detail.get("client", step.actor) != client:
            continue
        elif detail.get("expired_lease") == lease:
            return "late" if detail["term"] >= term else "deposed"
        elif detail.get("command") == f"keep_alive {lease}":
            # A member that forwards the KeepAlive sends a message of its own.
            senders.add(step.actor)
            failure = "refused" if detail.get("accepted") is False else failure
        elif step.kind == "keep_alive_sent" and detail["lease"] == lease:
            return failure
        elif step.kind == "keep_alive" and detail["lease"] == lease:
            return "" if detail["term"] >= term else "deposed"
    return ""


def _has_failed(step: Step) -> bool:
    """Return whether a request about leases is rejected or times out in this step."""
    if step.kind not in ("client_request", "client_reply", "client_gives_up"):
        return False
    detail = step.detail
    command = step.detail.get("command", "")
    is_refused = False in (detail.get("ok"), detail.get("accepted"))
    is_about_leases = command.startswith(("grant", "revoke")) or " lease " in command
    return is_about_leases and (is_refused or step.kind == "client_gives_up")
