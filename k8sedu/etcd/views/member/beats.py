"""The steps of a member's picture: one for each change that it shows.

With a fast disk, one step of the run appends an entry, syncs it and perhaps commits it. The picture
shows these changes one after the other, in the order in which they depend on each other.

Left out: heartbeats and votes, which change nothing in the picture.
"""

from collections.abc import Sequence
from copy import copy
from typing import Any, NamedTuple

from k8sedu.etcd.run_frames import BATCH_US, ClusterFrame, MemberFrame, cluster_frame_of
from k8sedu.etcd.views.leadership import KINDS
from k8sedu.etcd.views.member.moments import (
    INDEX,
    TERM,
    Commits,
    Disk,
    Moment,
    Peer,
    Request,
    State,
    find_arrivals,
    find_new_rows,
    find_row,
    read_frame,
    read_membership,
    read_request_id,
    read_statuses,
)
from k8sedu.etcd.watch_options import is_stream_command
from k8sedu.raft.frames import Row
from k8sedu.trace import Step, Trace

POWER = frozenset({"crash", "restart"})
"""If these happen to several members at one instant, they are one event."""
CLIENT_KINDS = frozenset({"client_request", "client_reply", "client_gives_up"})
CHECKPOINT_STEPS = 256


class Beat(NamedTuple):
    """A change of the picture."""

    time_us: int
    event: str
    """What changes, such as "append", "fsync", "apply" or "save"; for a fault, its kind of step."""
    actor: str
    before: Moment
    moment: Moment
    step: Step
    """The latest step of the run."""

    @property
    def kind(self) -> str:
        """The name by which a walkthrough finds the beat. Runs name an entry after its request."""
        return self.step.kind if self.event == "apply" else self.event


class History:
    """All changes in the picture of a member.

    >>> from k8sedu import etcd
    >>> run = etcd.simulate("at 1s put a 1", size=1, faults=["at 0 timeout n1"], duration="2s")
    >>> [beat.event for beat in History(run, "n1").beats if beat.time_us >= 1_000_000]
    ['client_request', 'append', 'fsync', 'commit', 'apply', 'client_reply', 'save']
    """

    def __init__(self, trace: Trace, member: str) -> None:
        """Read the whole run."""
        self.trace = trace
        self.member = member
        self.beats: list[Beat] = []
        first_frame = cluster_frame_of(trace[0])
        self.opening, _ = read_frame(first_frame, member)
        self.commits = Commits()
        self._moment = self.opening
        self._step = trace[0]
        self._disks = dict.fromkeys(first_frame["nodes"], Disk())
        self._records = dict.fromkeys(first_frame["nodes"], (0, 0))
        """Member → the numbers of records and of snapshots in its WAL."""
        self._request: Request | None = None
        self._applied_us = 0
        self._recovered_log: tuple[Row, ...] = ()
        """What the member has read from its WAL at its latest restart."""
        self._checkpoints: list[History] = []
        """Copies that have read only the beginning of the run, in the order of their steps."""
        self._read_steps(0)

    def after(self, trace: Trace, fork_us: int) -> History:
        """Return the history of a run that is the same before `fork_us`, without reading it all."""
        checkpoints = [past for past in self._checkpoints if past._step.time_us < fork_us]
        if not checkpoints:
            return History(trace, self.member)
        history = checkpoints[-1]._copy()
        history.trace = trace
        history._checkpoints = checkpoints
        history._read_steps(history._step.index + 1)
        return history

    def _read_steps(self, first: int) -> None:
        for step in self.trace.steps[first:]:
            self._save_database(step.time_us)
            self._step = step
            self._add_step(cluster_frame_of(step))
            if step.index % CHECKPOINT_STEPS == 0:
                self._checkpoints.append(self._copy())
        self._save_database(self.trace.duration_us)

    def _copy(self) -> History:
        history = copy(self)
        history.beats = [*self.beats]
        history.commits = self.commits.copy()
        history._disks = {**self._disks}
        history._records = {**self._records}
        history._checkpoints = []
        return history

    def _change(self, event: str, actor: str, **fields: Any) -> None:
        """Add a beat with these fields of the moment. A batch of entries shares one beat."""
        step = self._step
        before = self._moment
        self._moment = before._replace(**fields)
        beat = Beat(step.time_us, event, actor, before, self._moment, step)
        if self.beats and _is_one_event(self.beats[-1], beat):
            first = self.beats.pop()
            actor = first.actor if first.actor == self.member else actor
            beat = beat._replace(before=first.before, actor=actor)
        self.beats.append(beat)

    def _save_database(self, now_us: int) -> None:
        """End the database's batch, if it is due. Frames note that only at the next entry."""
        before = self._moment
        due_us = (self._applied_us // BATCH_US + 1) * BATCH_US
        if due_us <= now_us and before.database.last_index < before.store.last_index:
            self._moment = before._replace(database=before.store)
            self.beats.append(Beat(due_us, "save", self.member, before, self._moment, self._step))

    def _add_step(self, frame: ClusterFrame) -> None:
        step = self._step
        for name, node in frame["nodes"].items():
            self._disks[name] = self._read_disk(name, node)
        peers = tuple(Peer(*item) for item in self._disks.items() if item[0] != self.member)
        others = {"peers": peers, "arriving": tuple(find_arrivals(frame, peers))}
        self._follow_request()
        is_fault = step.kind in KINDS and step.kind != "snapshot"
        if step.kind == "violation" or (is_fault and not self.trace.script.is_futile(step.index)):
            self._add_fault(frame, others)
        if read_statuses(frame) != self._moment.statuses:
            self._change("leader", step.actor, statuses=read_statuses(frame))
        self._add_writes(frame["nodes"][self.member], others)
        self._add_commit(frame)
        if step.kind in ("member_change", "force_new_cluster"):
            self._update_membership(frame)
        self._add_applied_entries(frame["nodes"][self.member])
        if self._request != self._moment.request and step.kind in CLIENT_KINDS:
            self._change(step.kind, step.actor, request=self._request)

    def _update_membership(self, frame: ClusterFrame) -> None:
        """A new configuration changes no shape, so it joins the latest beat."""
        self._moment = self._moment._replace(**read_membership(frame))
        self.beats[-1] = self.beats[-1]._replace(moment=self._moment)

    def _read_disk(self, name: str, node: MemberFrame) -> Disk:
        disk = self._disks[name]
        wal = node["wal"]
        if "log" in wal:
            return disk.followed_by(wal["log"], wal["snapshot_index"])
        # A run from before 0.8.0 has only counts. Just after a write, its disk equals its memory.
        step = self._step
        is_own = step.actor == name
        if is_own and step.kind == "writes_lost":
            last_index = step.detail["last_index"]
            rows = tuple(row for row in disk.rows if INDEX(row) <= last_index)
            return disk.followed_by(rows, min(disk.snapshot_index, last_index))
        records = wal["records"], wal["snapshots"]
        if records == self._records[name] and not (is_own and step.kind == "restart"):
            return disk
        snapshot_index = max(disk.snapshot_index, node["snapshot_index"])
        if step.kind in ("snapshot", "restart") and is_own:
            snapshot_index = step.detail.get("index", node["snapshot_index"])
        self._records[name] = records
        # A snapshot writes no entries, and can come before the Raft log's newest ones are written.
        log = disk.rows if step.kind == "snapshot" and is_own else node["log"]
        rows = tuple(row for row in log if INDEX(row) > snapshot_index)
        return disk.followed_by(rows, snapshot_index)

    def _add_fault(self, frame: ClusterFrame, others: dict[str, Any]) -> None:
        """Add a fault with all its effects. A crash empties the memory, and a restart fills it."""
        step = self._step
        node = frame["nodes"][self.member]
        fields = {"statuses": read_statuses(frame), "request": self._request, **others}
        if node["status"] == "stopped":
            fields |= {"log": (), "store": State(), "disk": self._disks[self.member]}
            fields["database"] = self._find_surviving_database(node)
        elif self._moment.is_down:
            store = State(node["consistent_index"], node["kvs"])
            self._recovered_log = node["log"]
            recovered = node["log"][-1] if node["log"] else None
            fields |= {"log": node["log"], "store": store, "database": store}
            fields |= {"disk": self._disks[self.member], "recovered": recovered}
        if step.kind == "force_new_cluster":  # the new cluster has only this member's entries
            fields["commit_index"] = frame["nodes"][step.actor]["commit_index"]
        self._change(step.kind, step.actor, **fields)

    def _find_surviving_database(self, node: MemberFrame) -> State:
        """An unsafe disk loses the same entries from the database as from the WAL, and a forced
        cluster discards the database's last batch.
        """
        last_index = min(node["database_index"], self._disks[self.member].last_index)
        if self._moment.database.last_index <= last_index:
            return self._moment.database
        stores = (beat.moment.store for beat in reversed(self.beats))
        unknown = State(last_index, None) if last_index else State()
        return next((store for store in stores if store.last_index == last_index), unknown)

    def _add_writes(self, node: MemberFrame, others: dict[str, Any]) -> None:
        """Add the changes of the Raft log and of all WALs."""
        step = self._step
        member = self.member
        disk = self._disks[member]
        log = () if self._moment.is_down else node["log"]
        if step.kind == "snapshot" and step.actor == member:
            self._change("snapshot", member, log=log, disk=disk, database=self._moment.store)
        if log != self._moment.log:
            new_rows = find_new_rows(self._moment.log, log)
            event = "append" if new_rows else "trim"
            self._link_request(new_rows)
            is_sender = others["peers"] == self._moment.peers
            arriving = others["arriving"] if is_sender else self._moment.arriving
            self._change(event, member, log=log, request=self._request, arriving=arriving)
        if disk != self._moment.disk:
            self._change("fsync", member, disk=disk)
        if others["peers"] != self._moment.peers:
            self._change("snapshot" if step.kind == "snapshot" else "fsync", step.actor, **others)
        elif others["arriving"] != self._moment.arriving:
            self._change("replicate", step.actor, **others)

    def _add_commit(self, frame: ClusterFrame) -> None:
        node = frame["nodes"].get(self._step.actor)
        known_index = self._moment.commit_index
        if node is not None and node["status"] == "up" and node["commit_index"] > known_index:
            self.commits.add(node, after=known_index)
            self._change("commit", self._step.actor, commit_index=node["commit_index"])

    def _add_applied_entries(self, node: MemberFrame) -> None:
        moment = self._moment
        index = node["consistent_index"]
        if moment.is_down or index == moment.store.last_index:
            return
        store = State(index, node["kvs"])
        if self._step.kind == "snapshot_installed":
            self._change(self._step.kind, self.member, store=store, database=store)
            return
        self._applied_us = self._step.time_us
        row = find_row(self._recovered_log, index)
        is_replay = row is not None and TERM(row) == node["applied_term"]
        self._change("replay" if is_replay else "apply", self.member, store=store)

    def _follow_request(self) -> None:
        """Keep the latest request to the member, or its latest response."""
        step = self._step
        detail = step.detail
        request = self._request
        is_waiting = request is not None and request.outcome == "waits"
        if step.kind == "client_request" and "attempt" in detail:
            if detail["to"] == self.member and not is_stream_command(detail["command"]):
                self._request = Request(step.actor, detail["command"])
            elif request and is_waiting and request.client == step.actor:
                self._request = request._replace(outcome="unanswered")
        elif step.kind == "client_reply" and detail.get("member") == self.member:
            self._request = _read_response(step)
        elif request is None or not is_waiting:
            return
        elif step.kind in ("client_gives_up", "client_crash") and step.actor == request.client:
            self._request = request._replace(outcome="unanswered")
        elif step.kind == "receive_client_request" and detail["client"] == request.client:
            self._request = request._replace(request_id=detail.get("request", ""))

    def _link_request(self, new_rows: Sequence[Row]) -> None:
        """Give a waiting request the index of its entry, until another entry takes that index."""
        request = self._request
        if request is None or not request.request_id:
            return
        for row in new_rows:
            if read_request_id(row) == request.request_id:
                self._request = request._replace(entry=INDEX(row))
                return
            if INDEX(row) == request.entry:
                self._request = request._replace(entry=0)


def _read_response(step: Step) -> Request:
    detail = step.detail
    kvs = detail.get("kvs", ())
    is_read = detail["command"].startswith("get ") and len(kvs) == 1
    return Request(
        step.actor,
        detail["command"],
        "ok" if detail["ok"] else "rejected",
        entry=detail.get("index", 0),
        value=kvs[0][1] if is_read else None,
    )


def _is_one_event(first: Beat, second: Beat) -> bool:
    if (first.time_us, first.event) != (second.time_us, second.event):
        return False
    return first.event in POWER or first.event in ("apply", "replay", "append")
