"""Replay requests on one store, step by step through its two trees.

A request has several steps: the command, the search in the index, the revision that is found or
created, the search in the pages, and the response. The frame of each step is the store with
the path so far (`k8sedu.etcd.run_frames.ReplayFrame`).

A put changes the index one step before the pages, as in etcd.

Left out: time. Every step lasts one second.
"""

import math
from bisect import bisect_left
from collections.abc import Iterable
from contextlib import suppress
from typing import Any, cast

from k8sedu.etcd import txn_trace
from k8sedu.etcd.api import (
    CompactionRequest,
    DeleteRangeRequest,
    Event,
    PutRequest,
    RangeRequest,
    RangeResponse,
    TxnRequest,
    TxnResponse,
    WatchCreateRequest,
    WatchResponse,
    to_bytes,
)
from k8sedu.etcd.commands import commands_in, parse
from k8sedu.etcd.errors import CompactedError, EtcdError
from k8sedu.etcd.etcdctl import short_form
from k8sedu.etcd.etcdserver.server import Server
from k8sedu.etcd.faults import list_subjects
from k8sedu.etcd.frames import readable, store_frame, written_frame
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.sim.run_size import ADVICE, check_requests
from k8sedu.etcd.sim.step_details import event_row
from k8sedu.etcd.store.ranges import bounds
from k8sedu.host.memory_guard import check_memory, limit_memory
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.releases import ETCD
from k8sedu.sim.outcomes import no_effect, refuse, waiting
from k8sedu.sim.scenario import SimulationError
from k8sedu.sim.settings import Reader, whole_number_rule
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.scalars import Integer
from k8sedu.trace.script import LineRecord, Outcome, Script

STEP_US = 1_000_000
SYSTEM = "etcd-store"


@suggests_keywords
# Only the types of the sizes are checked here; each tree reports a size that is too small.
@Reader(
    SimulationError, order=whole_number_rule(-math.inf), page_records=whole_number_rule(-math.inf)
).serves()
def run_commands(
    lines: str | Iterable[str],
    *,
    order: Integer = 4,
    page_records: Integer = 4,
    release: str | None = None,
) -> Trace:
    """Run commands on an empty store and record every step.

    >>> trace = run_commands(["put a 1", "put a 2", "get a at 2"])
    >>> [step.kind for step in trace][-5:]
    ['ask', 'index_walk', 'key_found', 'store_walk', 'answer']
    >>> trace[-1].detail.value
    '1'

    Args:
        lines: commands such as `put a 1` or `etcdctl get a --rev=2`, see `etcd.commands` and
            `etcd.etcdctl`; a string is split into lines, and empty lines and comments with # are
            skipped.
        order: the maximum number of children of an index node.
        page_records: the number of records per page.
        release: the release of etcd, by default that of `simulate`.

    Raises:
        CommandError: a line is not a command.
        OrderError, PageSizeError: the size of a tree is not valid.
        LimitError: the steps need too much memory.
    """
    with limit_memory(lambda problem: f"the run {problem}; {ADVICE}"):
        return Replay(
            order=cast("int", order), page_records=cast("int", page_records), release=release
        ).run(lines)


def fork_commands(
    trace: Trace,
    script: str | Iterable[str] = (),
    *,
    at_ms: float | None = None,
    duration_ms: float | None = None,
) -> Trace:
    """Repeat a run of `run_commands` with more commands; this is `Trace.fork`.

    With `at_ms`, the commands that begin at this time or later are dropped.

    >>> fork_commands(run_commands("put a 1"), "put a 2; get a").parameters.lines
    ('put a 1', 'put a 2', 'get a')

    Raises:
        CommandError: a line is not a command.
        SimulationError: a duration is given.
    """
    if duration_ms is not None:
        raise SimulationError(
            "a run of run_commands has no duration; use etcd.simulate to let time pass."
        )
    commands = trace.parameters.lines
    if at_ms is not None:
        earlier_count = sum(step.time_ms < at_ms for step in trace.where("ask"))
        commands = commands[:earlier_count]
    return run_commands([*commands, *commands_in(script)], **trace.parameters.without("lines"))


class Replay:
    """Runs one list of commands after another. The commands at the beginning that a list shares
    with the one before are not recorded again: both traces have the same step objects.

    >>> replay = Replay()
    >>> first, second = replay.run(["put a 1"]), replay.run(["put a 1", "get a"])
    >>> second[3] is first[3], second == run_commands(["put a 1", "get a"])
    (True, True)
    """

    def __init__(
        self, *, order: int = 4, page_records: int = 4, release: str | None = None
    ) -> None:
        """Begin with an empty store; the arguments are those of `run_commands`."""
        release = ETCD if release is None else release
        self.settings = Frozen(order=order, page_records=page_records, release=release)
        self._runner = _CommandRunner(self._create_server(), [])
        self._commands: tuple[str, ...] = ()
        self._records: list[LineRecord] = []
        self._ends = [len(self._runner.steps)]
        """The number of steps before the first command, and after each command."""

    def run(self, lines: str | Iterable[str]) -> Trace:
        """Return the run of these commands on an empty store.

        Raises:
            CommandError: a line is not a command.
        """
        commands = tuple(map(short_form, commands_in(lines)))
        shared_count = self._count_shared_commands(commands)
        requests = [parse(command) for command in commands[shared_count:]]
        check_requests(requests)
        # Without new commands, the run is a prefix of the recorded steps, and needs no rewinding.
        if requests and shared_count < len(self._commands):
            self._rewind_to(shared_count)
        for command, request in zip(commands[shared_count:], requests, strict=True):
            check_memory()
            self._runner.run(command, request)
            self._commands += (command,)
            self._records.append(_record_command(self._runner.steps[self._ends[-1] :]))
            self._ends.append(len(self._runner.steps))
        steps = tuple(self._runner.steps[: self._ends[len(commands)]])
        script = Script(self._records[: len(commands)])
        return Trace(SYSTEM, 0, Frozen(lines=commands, **self.settings), steps, script=script)

    def _create_server(self) -> Server:
        return Server(**self.settings, traced=True)

    def _count_shared_commands(self, commands: tuple[str, ...]) -> int:
        """Return how many commands at the beginning are the same as in the previous run."""
        positions = range(min(len(commands), len(self._commands)))
        # A binary search for the shortest prefix that differs.
        return bisect_left(positions, 1, key=lambda n: commands[: n + 1] != self._commands[: n + 1])

    def _rewind_to(self, command_count: int) -> None:
        """Forget the later commands. A store cannot undo, so a new one runs the earlier ones."""
        server = self._create_server()
        for command in self._commands[:command_count]:
            with suppress(EtcdError):
                _execute_request(server, parse(command))
            _drain_watches(server)
        # The trees have logged their splits and merges, which the next command must not report.
        for events in (server.store.index.events, server.store.backend.events):
            if events:
                events.clear()
        self._runner = _CommandRunner(server, self._runner.steps[: self._ends[command_count]])
        self._commands = self._commands[:command_count]
        del self._ends[command_count + 1 :]
        del self._records[command_count:]


def _record_command(steps: list[Step]) -> LineRecord:
    """Return the record of the command that has these steps."""
    ask, *_, answer = steps
    command = ask.detail["command"]
    outcome = Outcome()
    if answer.kind == "refused":
        outcome = refuse("error", message=answer.detail["message"])
    elif answer.detail["verb"] == "delete" and not answer.detail["count"]:
        outcome = no_effect("no_such_key")
    return LineRecord(
        ask.time_us,
        text=command,
        kind="request",
        arguments=Frozen(data=command, node=None),
        targets=list_subjects(command),
        position=ask.index,
        outcomes=((ask.time_us, waiting("no_answer_yet")), (answer.time_us, outcome)),
        steps=tuple(step.index for step in steps),
    )


def _execute_request(server: Server, request: Any) -> Any:
    if isinstance(request, WatchCreateRequest):
        return server.hub.create(request)
    return server.do(request, now_ms=0)


def _drain_watches(server: Server) -> list[WatchResponse]:
    """Return what the watches have not received yet; a long history comes in batches."""
    responses = []
    while not server.hub.is_idle(0):
        server.hub.sync()
        responses += server.hub.receive()
    return responses


def _event_rows(events: Iterable[Event]) -> tuple[tuple[Any, ...], ...]:
    return tuple(tuple(event_row(event)) for event in events)


class _CommandRunner:
    """A store that records the steps of its requests after those that led to its state."""

    def __init__(self, server: Server, steps: list[Step]) -> None:
        self.server = server
        self.steps = steps
        self.store = server.store
        self.walk = Frozen(command="", key="", nodes=(), revisions=(), pages=())
        """The path of the current request through the two trees so far."""
        self.txn_record: Frozen | None = None
        """The trace of the current transaction; see `txn_trace`."""
        if steps:
            self.shown_store = steps[-1].expect_frame().without("walk", "txn")
        else:
            self.shown_store = store_frame(self.store)
            self._record_step("start", {})

    def run(self, command: str, request: Any) -> None:
        """Run one request, from command to response."""
        self.walk = Frozen(command=command, key="", nodes=(), revisions=(), pages=())
        self.txn_record = (
            txn_trace.trace_before_txn(request) if isinstance(request, TxnRequest) else None
        )
        self._record_step("ask", {"command": command})
        if isinstance(request, WatchCreateRequest):
            self._start_watch(request)
            return
        if isinstance(request, TxnRequest):
            self._show_comparisons(request)
        elif isinstance(request, PutRequest | RangeRequest | DeleteRangeRequest):
            self._walk_index(request)
        try:
            response = _execute_request(self.server, request)
        except EtcdError as refusal:
            if self.txn_record:
                self.txn_record = txn_trace.trace_after_refusal(self.txn_record, refusal)
            self._record_step("refused", {"message": refusal.message, "code": refusal.code})
            return
        if isinstance(request, RangeRequest):
            self._show_read(request, response)
        else:
            self._show_changes(request)
        if self.txn_record is not None:
            self.txn_record = txn_trace.trace_after_operations(
                self.txn_record, response, revision=self.store.revision
            )
        detail = {"revision": self.store.revision, **_summarize_response(request, response)}
        if updates := _drain_watches(self.server):
            detail["notified"] = tuple(
                (update.watch_id, _event_rows(update.events)) for update in updates
            )
        self._record_step("answer", detail)

    def _record_step(self, kind: str, detail: dict[str, Any]) -> None:
        index = len(self.steps)
        frame = self.shown_store.evolve(walk=self.walk, txn=self.txn_record)
        self.steps.append(
            Step(
                index,
                time_us=index * STEP_US,
                kind=kind,
                actor="store",
                detail=Frozen(detail),
                frame=frame,
            )
        )

    # -- reading -----------------------------------------------------------------------------------

    def _walk_index(self, request: PutRequest | RangeRequest | DeleteRangeRequest) -> None:
        """Search the index from its root to the key."""
        key = to_bytes(request.key)
        nodes = tuple(map(str, self.store.index.path(key)))
        exists = self.store.index.get(key) is not None
        self.walk = self.walk.evolve(key=readable(key), nodes=nodes)
        is_range = bool(getattr(request, "range_end", b""))
        self._record_step(
            "index_walk",
            {"key": readable(key), "nodes": nodes, "found": exists, "range": is_range},
        )

    def _show_read(self, request: RangeRequest, response: RangeResponse) -> None:
        """Find the revisions in the index, and their records in the pages."""
        main = request.revision if request.revision > 0 else self.store.revision
        revisions = tuple(_find_revisions(self.store, request, main))
        self.walk = self.walk.evolve(revisions=tuple(map(str, revisions)))
        detail = {
            "key": self.walk["key"],
            "revisions": self.walk["revisions"],
            "at": request.revision,
            "count": response.count,
        }
        self._record_step("key_found" if revisions else "key_missing", detail)
        if revisions and not request.count_only:
            pages = self._list_pages_to(revisions)
            self.walk = self.walk.evolve(pages=pages)
            self._record_step("store_walk", {"revisions": self.walk["revisions"], "pages": pages})

    def _list_pages_to(self, revisions: Iterable[Revision]) -> tuple[str, ...]:
        """Return the pages on the paths to these records, each page once."""
        pages = (str(page) for revision in revisions for page in self.store.backend.path(revision))
        return tuple(dict.fromkeys(pages))

    def _start_watch(self, request: WatchCreateRequest) -> None:
        """Answer a watch with its past events. Later writes list theirs as `notified`."""
        responses = [self.server.hub.create(request), *_drain_watches(self.server)]
        last = responses[-1]
        if last.canceled:
            message = last.cancel_reason or CompactedError.message
            self._record_step("refused", {"message": message, "code": CompactedError.code})
            return
        events = [event for response in responses for event in response.events]
        if events:
            keys = {event.kv.key for event in events}
            changes = self.server.hub.changes(events[0].kv.mod_revision)
            revisions = tuple(str(revision) for revision, kv in changes if kv.key in keys)
            self.walk = self.walk.evolve(revisions=revisions)
        detail = {"watch": last.watch_id, "events": _event_rows(events)}
        self._record_step(
            "answer",
            {"revision": self.store.revision, **_summarize_response(request, last), **detail},
        )

    # -- writing -----------------------------------------------------------------------------------

    def _show_comparisons(self, request: TxnRequest) -> None:
        self.txn_record = txn_trace.trace_after_comparisons(self.store, request)
        verdicts = tuple(row["holds"] for row in self.txn_record["txn"]["compare"])
        self._record_step("compare", {"verdicts": verdicts, "succeeded": all(verdicts)})

    def _frame_after(self, request: Any) -> Frozen:
        """Return the store after a request. A write reads only the paths that it has changed."""
        if self.store.revision > self.shown_store["revision"]:
            return written_frame(self.store, self.shown_store)
        if isinstance(request, DeleteRangeRequest | TxnRequest):
            # Without a new revision, these requests have changed nothing.
            return self.shown_store
        return store_frame(self.store, self.shown_store)

    def _show_changes(self, request: Any) -> None:
        """Show the changes of the index, then those of the pages."""
        before = self.shown_store
        after = self._frame_after(request)
        index_events = self.store.index.events or []
        page_events = self.store.backend.events or []
        index_counts = {
            "splits": _count_events(index_events, "split"),
            "merges": _count_events(index_events, "merge"),
        }
        page_counts = {
            "splits": _count_events(page_events, "split"),
            "freed": _count_events(page_events, "free"),
        }
        index_events.clear()
        page_events.clear()
        if after is before:
            return
        is_write = after["revision"] > before["revision"]
        revisions = tuple(str(revision) for revision, _ in self.store.news) if is_write else ()
        self.walk = self.walk.evolve(revisions=revisions)
        # For one step, the new index is shown with the old pages.
        self.shown_store = before.evolve(index=after["index"], keys=after["keys"])
        if after["index"] is not before["index"]:
            kind = "index_compact" if isinstance(request, CompactionRequest) else "index_change"
            self._record_step(kind, {"revisions": revisions, **index_counts})
        self.shown_store = after
        self.walk = self.walk.evolve(pages=self._list_pages_to(map(_parse_revision, revisions)))
        removed_count = (
            0 if is_write else len(_collect_revisions(before) - _collect_revisions(after))
        )
        kind = "pages_compact" if isinstance(request, CompactionRequest) else "pages_append"
        self._record_step(kind, {"revisions": revisions, "removed": removed_count, **page_counts})


def _find_revisions(store: Any, request: RangeRequest, main: int) -> Iterable[Revision]:
    first, end = bounds(request.key, request.range_end)
    for _, history in store.index.items(first, end):
        version = history.find(main)
        if version is not None:
            yield version.modified


def _parse_revision(text: str) -> Revision:
    main, _, sub = text.partition(".")
    return Revision(int(main), int(sub))


def _collect_revisions(frame: Frozen) -> set[str]:
    pages = frame["pages"]["pages"].values()
    return {revision for page in pages for revision, *_ in page["records"]}


def _count_events(events: Iterable[Any], kind: str) -> int:
    return sum(event.kind == kind for event in events)


def _summarize_response(request: Any, response: Any) -> dict[str, Any]:
    """Return the response in a short form."""
    if isinstance(request, RangeRequest):
        kvs = response.kvs
        value = readable(kvs[0].value) if len(kvs) == 1 else None
        mod_revision = kvs[0].mod_revision if len(kvs) == 1 else 0
        return {
            "verb": "get",
            "count": response.count,
            "value": value,
            "mod_revision": mod_revision,
        }
    if isinstance(request, DeleteRangeRequest):
        return {"verb": "delete", "count": response.deleted}
    if isinstance(request, TxnRequest):
        assert isinstance(response, TxnResponse)
        return {"verb": "txn", "succeeded": response.succeeded}
    return {"verb": type(request).__name__.removesuffix("Request").lower()}
