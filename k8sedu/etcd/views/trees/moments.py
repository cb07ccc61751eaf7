"""What the two trees show at one step of a request: its key, and how far the thread has come.

The thread is the orange line that traces the request. All steps of a request are about the same key
and the same part of the backend. So the picture stays in place while the thread grows.

A request's steps begin with "ask" and end with "answer" or "refused". A frame's "walk" records the
command, and the index nodes, revisions and backend pages that it has visited so far.

Left out: shapes and words; see `scene` and `captions`.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple, cast

from k8sedu.etcd.commands import parse
from k8sedu.etcd.frames import EMPTY, readable
from k8sedu.etcd.revision import Revision
from k8sedu.etcd.run_frames import ReplayFrame, replay_frame_of
from k8sedu.etcd.txn_trace import Comparison, operations
from k8sedu.etcd.views.key_labels import label_keys, shared_folder
from k8sedu.etcd.views.trees.file_sizes import SIZE_VERBS, FileSize
from k8sedu.etcd.views.trees.search import KeyHistory, Record, newest_record, record_at, revision_of
from k8sedu.stage.layout.labels import NO_LABELS, Labels
from k8sedu.trace import Frozen, Step

# The three steps of the thread.
KEY = 1
REVISION = 2
RECORD = 3
REACHED = {
    "index_walk": KEY,
    "compare": REVISION,
    "key_found": REVISION,
    "key_missing": REVISION,
    "index_change": REVISION,
    "store_walk": RECORD,
    "pages_append": RECORD,
}
"""Kind of step → how far the thread has come. Other steps leave it as it is."""
ENDS = ("answer", "refused")
FAULTS = ("crash", "restart")
"""The kinds of steps that the run of a cluster has between its requests."""


class Moment(NamedTuple):
    """One step of a request to a store.

    Args:
        frame: the store at this step.
        final: the store after the request has written its records. The picture has room for them.
        key: the key whose revisions are shown; for a range or a transaction, the first one.
        at: the revision of a read or a compaction; 0 if the request names none.
        anchor: the revision of `key` that the thread leads to.
        reached: how far the thread has come: 0, `KEY`, `REVISION` or `RECORD`.
        records: the records that the request reads, writes or removes.
        removed: key → its records that compactions have removed, as far as the run shows them.
        risen: the keys that a split has moved up in this step.
        stages: the kinds of all steps of the request.
        run_labels: the labels of all keys of the run; see `read_run`.
        size: the size of the file at the latest delete, compaction or defragmentation.
    """

    frame: ReplayFrame
    final: ReplayFrame
    kind: str = "start"
    detail: Frozen = EMPTY
    command: str = ""
    key: str = ""
    at: int = 0
    is_range: bool = False
    anchor: Revision | None = None
    reached: int = 0
    records: tuple[Record, ...] = ()
    removed: Mapping[str, tuple[Record, ...]] = EMPTY
    risen: tuple[str, ...] = ()
    stages: tuple[str, ...] = ()
    run_labels: Labels = NO_LABELS
    size: FileSize = FileSize()

    @property
    def compacted(self) -> list[Revision]:
        """The revisions of `key` that compactions have removed."""
        return [record.revision for record in self.removed.get(self.key, ())]

    @property
    def first_generation(self) -> int:
        """The number of the oldest generation of `key` in the index. etcd stores no such number,
        so the picture counts the compacted ones, too, and a generation keeps its name.
        """
        return 1 + sum(record.is_tombstone for record in self.removed.get(self.key, ()))

    @property
    def labels(self) -> Labels:
        """The labels of the keys. A picture without a run has only its own keys to tell apart."""
        return self.run_labels or label_keys(frozenset(self.final["keys"]))

    @property
    def verb(self) -> str:
        """The first word of the command."""
        return self.command.split(maxsplit=1)[0] if self.command else ""

    @property
    def is_write(self) -> bool:
        """Whether the request appends records."""
        return "pages_append" in self.stages

    @property
    def is_refused(self) -> bool:
        """Whether the request ends with an error."""
        return "refused" in self.stages

    @property
    def is_read(self) -> bool:
        """Whether the request is answered with keys and their values."""
        if self.verb == "txn":
            return bool(self.records) and not self.is_write
        return self.verb == "get"

    @property
    def has_events(self) -> bool:
        """Whether this step answers a watch. The events come from the backend, without a thread."""
        return "events" in self.detail

    @property
    def read_at(self) -> int:
        """The revision that a read sees."""
        return self.at or int(self.frame["revision"])

    @property
    def folder(self) -> str:
        """The beginning that labels leave out, because all keys share it."""
        return shared_folder(self.final)

    @property
    def condition(self) -> Comparison | None:
        """The comparison that decides a transaction: the first false one, or else the first."""
        account = self.frame.get("txn")
        rows = account["txn"]["compare"] if account else ()
        return min(rows, key=lambda row: bool(row["holds"]), default=None)


def make_idle_moment(frame: ReplayFrame) -> Moment:
    """Return a store without a request. It shows the key that was written last."""
    newest = newest_record(frame)
    if newest is None:
        return Moment(frame, frame)
    return Moment(frame, frame, key=newest.key, anchor=newest.revision)


def make_change_moment(before: ReplayFrame, after: ReplayFrame, key: str = "") -> Moment:
    """Return a store after a request whose steps are not known, with the records that are new."""
    records = _subtract_records(after, before) if after["revision"] > before["revision"] else ()
    if records:
        return Moment(
            after,
            after,
            kind="pages_append",
            key=records[0].key,
            anchor=records[0].revision,
            reached=RECORD,
            records=records,
            stages=("pages_append",),
        )
    if key in after["keys"]:
        return Moment(after, after, key=key, anchor=KeyHistory(after, key)[-1])
    return make_idle_moment(after)


def moment_of(frame: ReplayFrame, kind: str = "", detail: Frozen = EMPTY) -> Moment:
    """Return the moment of a single frame. Without `kind`, the step is inferred from its `walk`."""
    walk = frame.get("walk")
    if not walk or not (walk["command"] or walk["revisions"]):
        return make_idle_moment(frame)
    # Rebuild the steps that must have led to this frame: each fills one field of the walk.
    fields = {
        "index_walk": walk["nodes"],
        "key_found": walk["revisions"],
        "store_walk": walk["pages"],
    }
    kinds = ["ask", *(name for name, path in fields.items() if path)]
    is_stored = (
        bool(walk["revisions"]) and _parse_main_revision(walk["revisions"][0]) <= frame["revision"]
    )
    if is_stored and not walk["command"].startswith(("get", "watch")):
        # A write whose revision the store already has is past appending its records.
        kinds[-1] = "pages_append"
    frozen = cast("Frozen", frame)
    steps = [
        Step(index=0, time_us=0, kind=name, actor="store", detail=detail, frame=frozen)
        for name in (*kinds, kind)
        if name
    ]
    return list(_read_request_steps(steps, EMPTY))[-1]


def moments_of(
    steps: Sequence[Step], removed: Mapping[str, tuple[Record, ...]] = EMPTY
) -> Iterator[Moment]:
    """Yield a moment for each step. `removed` is that of the moment before the first step."""
    # Split the steps before each request or fault. Step 0 begins a group in any case.
    starts = [
        number for number, step in enumerate(steps) if step.kind in ("ask", *FAULTS) and number
    ]
    for start, end in zip([0, *starts], [*starts, len(steps)], strict=True):
        for moment in _read_request_steps(steps[start:end], removed):
            yield moment
        removed = moment.removed


def read_run(steps: Sequence[Step], earlier: Sequence[Moment] = ()) -> tuple[Moment, ...]:
    """Return the moments of the steps after `earlier`, with labels and the size of the file."""
    moments = list(moments_of(steps, earlier[-1].removed if earlier else EMPTY))
    all_moments = (*earlier, *moments)
    requests = [moment for moment in all_moments if moment.kind == "ask"]
    keys = {record.key for moment in requests for record in moment.records}
    keys.update(moment.key for moment in requests if moment.key and not moment.is_range)
    labels = label_keys(frozenset(keys.union(all_moments[0].frame["keys"])))
    size = earlier[-1].size if earlier else FileSize()
    for number, moment in enumerate(moments):
        if moment.kind == "answer" and moment.verb in SIZE_VERBS:
            # The answer is the last of the request's steps; go back to its first.
            request = moments[number + 1 - len(moment.stages)]
            size = size.measure(moment.verb, before=request.frame, after=moment.frame)
        moments[number] = moment._replace(run_labels=labels, size=size)
    return tuple(moments)


def _read_request_steps(
    steps: Sequence[Step], removed: Mapping[str, tuple[Record, ...]]
) -> Iterator[Moment]:
    """Yield the moments of one request, of one fault, or of the steps before the first request."""
    before = replay_frame_of(steps[0])
    if steps[0].kind in FAULTS:
        yield make_idle_moment(before)._replace(
            kind=steps[0].kind, detail=steps[0].detail, removed=removed
        )
        return
    if steps[0].kind != "ask":
        yield from (make_idle_moment(replay_frame_of(step)) for step in steps)
        return
    moment = _make_request_moment(steps)._replace(removed=removed)
    for step in steps:
        frame = replay_frame_of(step)
        reached = REACHED.get(step.kind, moment.reached)
        if step.kind == "answer" and moment.verb == "txn" and moment.records:
            reached = RECORD  # the reads of a transaction have no steps of their own
        if step.kind in ("index_compact", "pages_compact") and moment.removed is removed:
            # Only the first of a compaction's two steps adds its records.
            moment = moment._replace(removed=_add_removed_records(removed, moment.records))
        is_split = step.kind == "index_change" and step.detail.get("splits")
        moment = moment._replace(
            frame=frame,
            final=moment.final if moment.is_write else frame,
            kind=step.kind,
            detail=step.detail,
            reached=reached if moment.key else 0,
            risen=_find_promoted_keys(before, frame) if is_split else (),
        )
        yield moment


def _make_request_moment(steps: Sequence[Step]) -> Moment:
    """Return what all steps of a request have in common."""
    before = replay_frame_of(steps[0])
    final = replay_frame_of(steps[-1])
    command = final["walk"]["command"]
    request = parse(command) if command else None
    requested_key = readable(getattr(request, "key", b"")) or final["walk"]["key"]
    revision = max(getattr(request, "revision", 0), 0)
    is_range = bool(getattr(request, "range_end", b""))
    stages = tuple(step.kind for step in steps)
    moment = Moment(
        final,
        final,
        command=command,
        key=requested_key,
        at=revision,
        is_range=is_range,
        stages=stages,
    )
    if moment.verb == "compact":
        records = _subtract_records(before, final)
    else:
        # A revision that is only in the index so far has no record.
        revisions = [
            text
            for text in final["walk"]["revisions"]
            if _parse_main_revision(text) <= final["revision"]
        ]
        records = tuple(record_at(final, revision_of(text)) for text in revisions)
        records = records or _find_txn_reads(final)
    if records:
        return moment._replace(key=records[0].key, anchor=records[0].revision, records=records)
    key = moment.condition["key"] if moment.condition else moment.key
    return moment._replace(key=key, anchor=KeyHistory(final, key).newest(moment.read_at))


def _parse_main_revision(text: str) -> int:
    return revision_of(text).main


def _find_txn_reads(frame: ReplayFrame) -> tuple[Record, ...]:
    """Return the records that a transaction without writes has read."""
    account = frame.get("txn")
    answers = [operation["answer"] for operation in operations(account["txn"])] if account else []
    revisions = [
        KeyHistory(frame, key).newest(main)
        for answer in answers
        if answer
        for key, _, main in answer.get("kvs", ())
    ]
    return tuple(record_at(frame, revision) for revision in dict.fromkeys(revisions) if revision)


def _subtract_records(frame: ReplayFrame, baseline: ReplayFrame) -> tuple[Record, ...]:
    """Return the records that one frame has and the other does not, in order."""
    rows = _collect_record_rows(frame) - _collect_record_rows(baseline)
    return tuple(sorted(Record(revision_of(row[0]), *row[1:]) for row in rows))


def _collect_record_rows(frame: ReplayFrame) -> set[tuple[str, str, str, bool, int]]:
    return {row for page in frame["pages"]["pages"].values() for row in page["records"]}


def _add_removed_records(
    removed: Mapping[str, tuple[Record, ...]], records: Sequence[Record]
) -> Mapping[str, tuple[Record, ...]]:
    by_key = dict(removed)
    for record in records:
        by_key[record.key] = (*by_key.get(record.key, ()), record)
    return by_key


def _find_promoted_keys(before: ReplayFrame, after: ReplayFrame) -> tuple[str, ...]:
    """Return the keys that splits have moved up. Each is to the left of the link to a new node."""
    nodes = after["index"]["nodes"]
    new_nodes = nodes.keys() - before["index"]["nodes"].keys()
    keys: list[str] = []
    for node in nodes.values():
        if not new_nodes.isdisjoint(node["children"]):
            keys_and_right_children = zip(node["keys"], node["children"][1:], strict=True)
            keys += [key for key, child in keys_and_right_children if child in new_nodes]
    return tuple(keys)
