"""The history of a run as its clients saw it, and the values that were committed meanwhile.

A value counts as committed when the first member applies it. The history knows keys, leases and
requests; locks and tokens are what an author makes of them.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, cast

from k8sedu.etcd.api import KeyValue, RangeRequest, TxnRequest, prefix_end, to_bytes
from k8sedu.etcd.commands import parse, words_of
from k8sedu.etcd.errors import CompactedError
from k8sedu.etcd.faults import VERBS
from k8sedu.etcd.frames import readable
from k8sedu.etcd.parameters import KEEP_ALIVE_RETRY_MS, Parameters
from k8sedu.etcd.run_frames import MemberFrame, cluster_frame_of
from k8sedu.etcd.store.ranges import bounds
from k8sedu.etcd.txn_trace import Comparison, trace_comparison
from k8sedu.etcd.views.key_labels import key_of
from k8sedu.etcd.views.leadership import Incident, Leadership
from k8sedu.etcd.views.requests.lasting_faults import list_lasting_faults
from k8sedu.etcd.views.requests.messages import ClientMessages
from k8sedu.etcd.views.requests.stalls import list_stalls
from k8sedu.etcd.views.requests.value_labels import label_cut_values, label_values
from k8sedu.etcd.views.script_results import find_results
from k8sedu.language import Words, as_bilingual
from k8sedu.raft.views.messages.flights import Flight
from k8sedu.trace import Frozen, Step, Trace

NEVER = 1 << 62
"""The end time, or end revision, of something that outlasts the run."""
SCRIPT = "script"
"""The sender of the requests that go directly to a member."""
SLOW_US = 150_000
"""A request that takes longer is a step of its own, before that of its reply."""

type Outcome = Literal["pending", "ok", "failed", "rejected", "timed out", "events"]
"""A transaction whose comparison is false has "failed"; a request with an error is "rejected"."""
type Period = tuple[int, int]


@dataclass(eq=False, kw_only=True)
class Span:
    """Something that lasts for a time."""

    start_us: int
    end_us: int = NEVER

    def touches(self, period: Period) -> bool:
        """Return whether it overlaps a period."""
        start_us, end_us = period
        return self.start_us <= end_us and self.end_us >= start_us


@dataclass(eq=False, kw_only=True)
class Value(Span):
    """One value of a key, until it is replaced or deleted."""

    key: str
    text: str
    revision: int
    create_revision: int
    version: int
    lease: int
    writer: str
    end_revision: int = NEVER
    is_deleted: bool = False

    @property
    def subject(self) -> str:
        """The name of its row."""
        return self.key


@dataclass(eq=False, kw_only=True)
class Lease(Span):
    """One grant of a lease."""

    lease: int
    ttl_s: int
    writer: str
    ending: Literal["expired", "revoked", "lost"] = "lost"
    renewals_us: list[int] = field(default_factory=list)
    restarts_us: list[int] = field(default_factory=list)
    """When a new leader restarts its countdown."""

    @property
    def subject(self) -> str:
        """The name of its row."""
        return str(self.lease)


@dataclass(eq=False, kw_only=True)
class Outage(Span):
    """A time in which a client is paused or crashed."""

    client: str
    is_crash: bool


@dataclass
class KeepAlive:
    """A client's attempt to renew a lease."""

    time_us: int
    is_confirmed: bool = False


@dataclass(eq=False)
class Commit:
    """A log entry, with the values and leases that it begins and ends."""

    step: Step
    begun: list[Value | Lease] = field(default_factory=list)
    ended: list[Value | Lease] = field(default_factory=list)
    has_other_base: bool = False
    """Whether its member had other keys than the earlier commits have left, as in a split brain.
    Then not all differences come from this entry."""

    @property
    def keys(self) -> set[str]:
        """The keys that it changes."""
        return {span.key for span in (*self.begun, *self.ended) if isinstance(span, Value)}


@dataclass(eq=False, kw_only=True)
class Exchange(Span):
    """A request with its reply. The events of a watch are a reply without a command."""

    number: int
    """The index of the step that begins it."""
    client: str
    member: str
    command: str
    outcome: Outcome = "pending"
    answer: Mapping[str, Any] = field(default_factory=Frozen)
    commits: list[Commit] = field(default_factory=list)
    """A client that retries can have several."""
    requests: Sequence[Flight] = ()
    replies: Sequence[Flight] = ()
    """The messages of all attempts. Watches and the script's direct requests have none here."""
    last_kind: str = ""
    """The kind of the step that ends it."""
    failed_comparison: Comparison | None = None
    is_stale: bool = False
    outdated: Value | None = None
    """The older value that a stale read returns; None if the read only misses a key."""

    @property
    def is_slow(self) -> bool:
        """Whether the client waits noticeably."""
        return self.outcome == "pending" or self.end_us - self.start_us > SLOW_US

    @property
    def answered_commit(self) -> Commit | None:
        """The log entry that the reply is about."""
        index = self.answer.get("index")
        return next((entry for entry in self.commits if entry.step.detail["index"] == index), None)

    @property
    def needs_pointer(self) -> bool:
        """Whether its value is drawn at a different time than its reply."""
        return self.is_stale or self.outcome == "timed out"

    @property
    def has_late_message(self) -> bool:
        """Whether a message is still in flight when the client stops waiting."""
        return any(flight.end_us > self.end_us for flight in (*self.requests, *self.replies))

    @property
    def keys(self) -> list[str]:
        """The keys that it names, returns or fails on."""
        keys = [key_of(self.command)] if self.command else []
        keys += [key for key, *_ in self.answer.get("kvs", ())]
        keys += [key for _, key, *_ in self.answer.get("events", ())]
        return [self.failed_comparison["key"]] if self.failed_comparison else keys


class History:
    """Everything that the picture shows, in order of time. It reads a run once.

    >>> from k8sedu import etcd
    >>> history = History(etcd.simulate("c1: put a 1; c2: get a", duration="3s"))
    >>> history.clients, [(value.text, value.writer) for value in history.values]
    (['c1', 'c2'], [('1', 'c1')])
    """

    def __init__(self, trace: Trace, flights: Sequence[Flight] | None = None) -> None:
        """Read a run that has frames. A caller that has listed its messages can pass them."""
        trace[0].expect_frame()
        self._trace = trace
        self._messages = ClientMessages(trace, flights)
        self.leaders = Leadership.of(trace)
        self.remarks = _read_other_lines(trace)
        """The script's lines that are neither requests nor faults, each with its result."""
        self.faults = sorted([*self.leaders.incidents, *self.remarks])
        behaviors = Parameters.thaw(trace.parameters).client_names
        self.automatic_clients = {
            name for name, behavior in behaviors.items() if behavior not in ("guest", "operator")
        }
        """The clients that send requests by themselves, without a line in the script."""
        self.exchanges: list[Exchange] = []
        self.values: list[Value] = []
        self.leases: list[Lease] = []
        self.outages: list[Outage] = []
        self.commits: dict[Commit, Exchange | None] = {}
        self.keep_alives: dict[str, list[KeepAlive]] = {}
        self.notices: list[Step] = []
        """The steps in which a client loses a lease, or the run stops early."""
        # An exchange is known by its client's name until the reply, by a message ID on the
        # network, and by a request ID in the log. These three tables lead from each to it.
        self._waiting: dict[str, Exchange] = {}
        self._by_message: dict[int, Exchange] = {}
        self._by_request: dict[str, Exchange] = {}
        self._watches: dict[tuple[str, int], Exchange] = {}
        self._applied: set[tuple[int, int, str]] = set()
        self._current_values: dict[str, Value] = {}
        self._current_leases: dict[int, Lease] = {}
        self._last_keep_alives: dict[tuple[str, int], KeepAlive] = {}
        self._read_steps(trace)
        self.stalls = list_stalls(trace, ((commit.step, commit.keys) for commit in self.commits))
        names = {exchange.client for exchange in self.exchanges}
        names.update(self.keep_alives, (outage.client for outage in self.outages))
        self.clients = sorted(names, key=_client_sort_key)
        # A watcher and a writer get their replies together, so they go on different sides.
        watchers = {
            exchange.client for exchange in self.exchanges if exchange.command.startswith("watch ")
        }
        self.clients.sort(key=lambda name: name in watchers)
        # If lanes are scarce, the clients of the script get them.
        self.clients.sort(key=lambda name: name in self.automatic_clients)
        requested_keys = {key for exchange in self.exchanges for key in exchange.keys if key}
        self.keys = frozenset(value.key for value in self.values) | requested_keys
        commands = [exchange.command for exchange in self.exchanges]
        self.value_labels = label_values(commands)
        self.short_values = label_cut_values(commands)

    def forget_before(self, time_us: int) -> None:
        """Drop the requests and commits that no picture from this time on shows."""
        self.commits = {
            commit: exchange
            for commit, exchange in self.commits.items()
            if commit.step.time_us >= time_us
        }
        self.exchanges = [
            exchange
            for exchange in self.exchanges
            if exchange.end_us >= time_us or exchange.needs_pointer or exchange.has_late_message
        ]

    def list_lost_leases(self, client: str, period: Period) -> list[Step]:
        """Return the steps of a period in which a client gives up a lease."""
        notices = (step for step in self.notices if step.actor == client)
        return [step for step in notices if period[0] <= step.time_us <= period[1]]

    def list_lasting_faults(self, time_us: int) -> list[Incident]:
        """Return the crashes, pauses and network faults from before a time that still hold."""
        return list_lasting_faults(self._trace, self.leaders, time_us)

    def _read_steps(self, trace: Trace) -> None:
        readers = {
            "client_request": self._record_request,
            "receive_client_request": self._record_arrival,
            "client_reply": self._record_reply,
            "client_gives_up": self._record_reply,
            "watch_created": self._record_watch_reply,
            "watch_canceled": self._record_watch_reply,
            "watch_event": self._record_watch_events,
            "keep_alive": self._record_renewal,
            "keep_alive_sent": self._record_keep_alive,
            "retry_lease_request": self._end_held_keep_alive,
            "lease_lost": self._record_lost_lease,
            "lessor_promoted": self._restart_countdowns,
            "client_pause": self._begin_outage,
            "client_crash": self._begin_outage,
            "client_resume": self._end_outage,
            "client_restart": self._end_outage,
        }
        for step in trace:
            if step.kind in readers:
                readers[step.kind](step)
            elif step.kind == "violation":
                self.notices.append(step)
            elif "changed" in step.detail:
                # Every step that applies a log entry says whether it changed a key.
                self._record_commit(step)

    # -- requests ----------------------------------------------------------------------------------

    def _add_exchange(self, step: Step, *, client: str, member: str, command: str = "") -> Exchange:
        exchange = Exchange(
            start_us=step.time_us, number=step.index, client=client, member=member, command=command
        )
        self.exchanges.append(exchange)
        return exchange

    def _record_request(self, step: Step) -> None:
        detail = step.detail
        if "serial" not in detail:
            # Only clients number their requests, so this one comes straight from the script.
            self._record_direct_request(step)
            return
        if detail["attempt"] > 1:
            return
        exchange = self._add_exchange(
            step, client=step.actor, member=detail["to"], command=detail["command"]
        )
        exchange.requests, exchange.replies = self._messages.find(step)
        self._waiting[step.actor] = exchange
        self._by_message |= {request.number: exchange for request in exchange.requests}

    def _record_direct_request(self, step: Step) -> None:
        detail = step.detail
        if detail["command"].split()[0] not in VERBS:
            return  # a refused fault, which is among the remarks
        exchange = self._add_exchange(
            step, client=SCRIPT, member=step.actor, command=detail["command"]
        )
        if detail.get("accepted") is False:
            _finish_exchange(exchange, step, {"error": detail.get("why", "rejected")})
        elif "request" in detail:
            self._by_request[detail["request"]] = exchange

    def _record_arrival(self, step: Step) -> None:
        detail = step.detail
        if detail["command"].startswith("watch "):
            # The command ends with the watch's ID: "watch a as 1".
            line, _, watch = detail["command"].rpartition(" as ")
            identity = detail["client"], int(watch)
            if old_watch := self._watches.get(identity):
                # The client is retrying, so its earlier attempt ends without a reply.
                old_watch.end_us = step.time_us
            self._watches[identity] = self._add_exchange(
                step, client=detail["client"], member=step.actor, command=_restore_prefix(line)
            )
        elif "request" in detail and detail["message"] in self._by_message:
            self._by_request[detail["request"]] = self._by_message[detail["message"]]

    def _record_reply(self, step: Step) -> None:
        exchange = self._waiting.pop(step.actor)
        _finish_exchange(exchange, step, step.detail)
        request = parse(exchange.command)
        is_local = isinstance(request, RangeRequest) and request.serializable
        if is_local and not request.revision and exchange.outcome == "ok":
            self._check_staleness(exchange, request)
        if exchange.outcome == "failed" and not exchange.failed_comparison:
            self._repeat_comparisons(exchange, request)

    def _repeat_comparisons(self, exchange: Exchange, request: TxnRequest) -> None:
        """A transaction that only reads has no log entry, so no step says what it has compared."""
        revision = exchange.answer["revision"]
        values = [value for value in self.values if value.revision <= revision < value.end_revision]
        for compare in request.compare:
            kvs = [_rebuild_record(value) for value in values if to_bytes(value.key) == compare.key]
            comparison = trace_comparison(compare, kvs)
            if not comparison["holds"]:
                exchange.failed_comparison = cast("Comparison", comparison)
                return

    def _check_staleness(self, read: Exchange, request: RangeRequest) -> None:
        """A read is stale if it misses a change that was committed before it was sent."""
        first, end = bounds(request.key, request.range_end)
        revision = read.answer["revision"]
        for value in self.values:
            key = to_bytes(value.key)
            if key < first or (end is not None and key >= end):
                continue
            if value.revision <= revision < value.end_revision and value.end_us < read.start_us:
                # The read returns a value that had already been replaced or deleted.
                read.is_stale = True
                read.outdated = value
            elif value.revision > revision and value.start_us < read.start_us < value.end_us:
                # The read misses a value that was current when it was sent.
                read.is_stale = True

    def _record_watch_reply(self, step: Step) -> None:
        detail = step.detail
        exchange = self._watches.pop((step.actor, detail["watch"]), None)
        if step.kind == "watch_canceled":
            exchange = exchange or self._add_exchange(
                step, client=step.actor, member=detail["member"]
            )
            error = CompactedError.message if detail["compact_revision"] else detail["reason"]
            _finish_exchange(exchange, step, {"error": error})
        elif exchange is not None:
            _finish_exchange(exchange, step, detail)

    def _record_watch_events(self, step: Step) -> None:
        last = self.exchanges[-1]
        # A client that resumes reads all waiting messages in one instant.
        if (last.outcome, last.client, last.end_us) == ("events", step.actor, step.time_us):
            last.answer = {"events": last.answer["events"] + step.detail["events"]}
            return
        exchange = self._add_exchange(step, client=step.actor, member=step.detail["member"])
        _finish_exchange(exchange, step, step.detail)

    def _record_keep_alive(self, step: Step) -> None:
        identity = step.actor, step.detail["lease"]
        last = self._last_keep_alives.get(identity)
        # A confirmation has no step. If it is lost on its way, only the client's retry shows that.
        if last and step.time_us - last.time_us == KEEP_ALIVE_RETRY_MS * 1000:
            last.is_confirmed = False
        keep_alive = KeepAlive(step.time_us)
        self._last_keep_alives[identity] = keep_alive
        self.keep_alives.setdefault(step.actor, []).append(keep_alive)

    def _record_lost_lease(self, step: Step) -> None:
        self.notices.append(step)
        last = self._last_keep_alives.pop((step.actor, step.detail["lease"]), None)
        # A KeepAlive sent just before the loss cannot have been confirmed.
        if last and step.time_us - last.time_us <= KEEP_ALIVE_RETRY_MS * 1000:
            last.is_confirmed = False

    def _restart_countdowns(self, step: Step) -> None:
        for lease in self._current_leases.values():
            lease.restarts_us.append(step.time_us)

    def _record_renewal(self, step: Step) -> None:
        lease = self._current_leases.get(step.detail["lease"])
        if lease and step.detail["ttl_s"]:
            lease.renewals_us.append(step.time_us)
            if keep_alive := self._last_keep_alives.get((step.detail["client"], lease.lease)):
                keep_alive.is_confirmed = True
        # A KeepAlive straight from the script is answered in the step after its request.
        if not step.detail["client"] and self.exchanges[-1].number == step.index - 1:
            _finish_exchange(self.exchanges[-1], step, step.detail)
        self._end_held_keep_alive(step)

    def _end_held_keep_alive(self, step: Step) -> None:
        """Finish a KeepAlive from the script that has waited, because its lease had run out."""
        if exchange := self._by_request.get(step.detail.get("request", "")):
            _finish_exchange(exchange, step, step.detail)

    def _begin_outage(self, step: Step) -> None:
        is_crash = step.kind == "client_crash"
        self._end_outage(step)  # a crash ends a pause
        self.outages.append(Outage(start_us=step.time_us, client=step.actor, is_crash=is_crash))
        if is_crash and step.actor in self._waiting:
            self._waiting.pop(step.actor).end_us = step.time_us

    def _end_outage(self, step: Step) -> None:
        for outage in self.outages:
            if outage.client == step.actor and outage.end_us == NEVER:
                outage.end_us = step.time_us

    # -- the store ---------------------------------------------------------------------------------

    def _record_commit(self, step: Step) -> None:
        entry = step.detail["index"], step.detail["term"], step.detail["request"]
        if entry in self._applied:
            return
        self._applied.add(entry)
        commit = Commit(step, has_other_base=self._has_other_base(step))
        exchange = self._by_request.get(step.detail["request"])
        writer = exchange.client if exchange else ""
        member = cluster_frame_of(step)["nodes"][step.actor]
        self._update_leases(commit, member, writer)
        self._update_values(commit, member, writer)
        for span in commit.ended:
            span.end_us = step.time_us
        if commit.begun or commit.ended:
            self.commits[commit] = exchange
        if exchange:
            exchange.commits.append(commit)
            if writer == SCRIPT and exchange.outcome == "pending":
                # The script gets no reply message, so the commit is its answer.
                _finish_exchange(exchange, step, step.detail)

    def _has_other_base(self, step: Step) -> bool:
        if not (self._trace.where("force_new_cluster") or self._trace.where("writes_lost")):
            return False
        member = cluster_frame_of(self._trace[step.index - 1])["nodes"][step.actor]
        if member["consistent_index"] >= step.detail["index"]:
            return False  # the previous step shares this one's frame
        known = {(value.key, value.text, value.revision) for value in self._current_values.values()}
        return known != {(key, text, revision) for key, text, _, revision, *_ in member["kvs"]}

    def _update_values(self, commit: Commit, member: MemberFrame, writer: str) -> None:
        """Compare a member's keys with the current values, and add the differences to `commit`."""
        unmatched_values = self._current_values
        self._current_values = {}
        for key, text, create_revision, revision, version, lease in member["kvs"]:
            if key in unmatched_values and (
                unmatched_values[key].revision,
                unmatched_values[key].text,
            ) == (revision, text):
                self._current_values[key] = unmatched_values.pop(key)
                continue
            value = Value(
                start_us=commit.step.time_us,
                key=key,
                text=text,
                revision=revision,
                create_revision=create_revision,
                version=version,
                lease=lease,
                writer=writer,
            )
            self._current_values[key] = value
            self.values.append(value)
            commit.begun.append(value)
        # Unchanged values were popped above, so the remaining ones are replaced or deleted.
        for key, value in unmatched_values.items():
            value.end_revision = member["revision"]
            value.is_deleted = key not in self._current_values
            commit.ended.append(value)

    def _update_leases(self, commit: Commit, member: MemberFrame, writer: str) -> None:
        ttls_s = {int(number): lease["ttl_s"] for number, lease in member["leases"].items()}
        for number in sorted(self._current_leases.keys() - ttls_s.keys()):
            lease = self._current_leases.pop(number)
            if commit.step.kind == "lease_revoke":
                lease.ending = "revoked" if writer else "expired"
            commit.ended.append(lease)
        for number in sorted(ttls_s.keys() - self._current_leases.keys()):
            lease = Lease(
                start_us=commit.step.time_us, lease=number, ttl_s=ttls_s[number], writer=writer
            )
            self._current_leases[number] = lease
            self.leases.append(lease)
            commit.begun.append(lease)


def _finish_exchange(exchange: Exchange, step: Step, answer: Mapping[str, Any]) -> None:
    exchange.end_us = step.time_us
    exchange.answer = answer
    exchange.last_kind = step.kind
    commit = exchange.answered_commit
    if commit and answer.get("succeeded") is False:
        comparisons = commit.step.detail["account"]["txn"]["compare"]
        exchange.failed_comparison = next(
            comparison for comparison in comparisons if not comparison["holds"]
        )
    if step.kind == "client_gives_up":
        exchange.outcome = "timed out"
    elif step.kind == "watch_event":
        exchange.outcome = "events"
    elif "error" in answer:
        exchange.outcome = "rejected"
    else:
        exchange.outcome = "ok" if answer.get("succeeded", True) else "failed"


def _rebuild_record(value: Value) -> KeyValue:
    return KeyValue(
        key=to_bytes(value.key),
        value=to_bytes(value.text),
        create_revision=value.create_revision,
        mod_revision=value.revision,
        version=value.version,
        lease=value.lease,
    )


def _read_other_lines(trace: Trace) -> dict[Incident, Words]:
    """Return the lines that are neither a request nor a fault with a step, with their results."""
    remarks = {}
    # These lines have no step, so they get unique numbers past the end of the trace.
    for number, result in enumerate(find_results(trace), start=len(trace)):
        if not result.command:
            line = result.topic
            mark = Incident(
                result.time_us,
                step=number,
                kind="line",
                actor="",
                text=as_bilingual(line),
                icon="flag",
                verb=result.kind,
            )
            remarks[mark] = result.headline
    return remarks


def _restore_prefix(line: str) -> str:
    """Return a watch command as its author wrote it: a client sends a prefix as a range."""
    watch = parse(line)
    if to_bytes(watch.range_end) != prefix_end(watch.key):
        return line
    start = ("from", watch.start_revision) if watch.start_revision else ()
    return words_of("watch", readable(watch.key), "prefix", *start)


def _client_sort_key(name: str) -> tuple[str, int, str]:
    """c10 comes after c9."""
    return name.rstrip("0123456789"), len(name), name
