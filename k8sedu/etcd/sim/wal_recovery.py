"""Recovery of a write-ahead log: entries are written, a crash tears the last record, and the next
start repairs the log.

There is no disk: a segment is a name with its bytes, so a crash can cut the log at any byte. One
command per line:

    append TERM INDEX [REQUEST]   an entry, with a request such as `put a 1`, or none
    state TERM VOTE COMMIT        Raft's hard state
    mark TERM INDEX               a snapshot is saved on disk
    cut                           start a new segment
    tear BYTES                    power failure: only this number of bytes of the last record has
                                  reached the disk
    repair                        the next start: remove the torn record and continue the log

The frame of each step is the log on disk (`k8sedu.etcd.run_frames.WalFrame`).

Source: etcd 3.5, server/storage/wal/wal.go (Save, cut, Open), repair.go.
Left out: damage that no crash can cause; `wal.read` rejects such a log, and it cannot be repaired.
"""

from collections.abc import Callable, Iterable

from k8sedu.errors import K8sEduError
from k8sedu.etcd.commands import CommandError, commands_in, parse
from k8sedu.etcd.disk.schema import LogEntry, LogState, MarkedSnapshot, encode_request
from k8sedu.etcd.disk.wal import Encoder, WalError, must_sync, read
from k8sedu.etcd.inspection.identity import LOG_OWNER, LogOwner
from k8sedu.etcd.inspection.wal_analysis import dissect_log
from k8sedu.etcd.wire.protobuf import encode
from k8sedu.language import plural
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.sim.recorder import Recorder
from k8sedu.trace import Frozen, Trace

STEP_US = 1_000_000
SYSTEM = "etcd-wal"
FORMS = {
    "append": "append TERM INDEX [REQUEST]",
    "state": "state TERM VOTE COMMIT",
    "mark": "mark TERM INDEX",
    "cut": "cut",
    "tear": "tear BYTES",
    "repair": "repair",
}
"""Every command with its arguments."""

type _CommandHandler = Callable[[list[str]], dict[str, object]]
"""Takes the arguments of a command, and returns the detail of its step."""


class LogStoryError(K8sEduError, ValueError):
    """An invalid line, or a command that is impossible for this log."""


@suggests_keywords
def write_log(lines: str | Iterable[str], *, member_id: int = 1, cluster_id: int = 1) -> Trace:
    """Run the commands on an empty log, and record the log's bytes after each command.

    >>> trace = write_log(["append 1 1 put a 1", "append 1 2 put a 2", "tear 21", "repair"])
    >>> [(step.kind, step.detail.get("bytes", 0)) for step in trace]
    [('start', 64), ('append', 40), ('append', 40), ('tear', 21), ('repair', 21)]

    Raises:
        LogStoryError: an invalid line, or an impossible command: an entry after a gap, a repair of
            an intact log.
    """
    commands = tuple(commands_in(lines))
    recorder = Recorder(
        SYSTEM,
        seed=0,
        parameters={"lines": commands, "member_id": member_id, "cluster_id": cluster_id},
    )
    writer = _Writer(recorder, LogOwner(member_id, cluster_id))
    for command in commands:
        writer.do(command)
    return recorder.trace()


class _Writer:
    """A log in memory, which the commands change."""

    def __init__(self, recorder: Recorder, owner: LogOwner) -> None:
        self.recorder = recorder
        self.now_us = 0
        self.encoder = Encoder()
        self.last_index = 0
        self.is_torn = False
        self.segments: list[tuple[str, bytes]] = []
        self._handlers: dict[str, _CommandHandler] = {
            "append": self._append_entry,
            "state": self._save_state,
            "mark": self._mark_snapshot,
            "cut": self._cut_segment,
            "tear": self._tear_last_record,
            "repair": self._repair_log,
        }
        header = self.encoder.start(encode(LOG_OWNER, owner))
        self._start_segment(0, header)
        self._record_step("start", {"bytes": len(header)})

    def do(self, command: str) -> None:
        """Run one line."""
        verb, *arguments = command.split()
        if verb not in self._handlers:
            raise LogStoryError(f"{command!r}: got {verb!r}, expected one of {', '.join(FORMS)}.")
        if self.is_torn and verb != "repair":
            raise LogStoryError(
                f"{command!r}: the log is torn; run `repair` before any other command."
            )
        try:
            detail = self._handlers[verb](arguments)
            dissect_log(self.segments)  # raises a WalError if the command made the log invalid
        except (ValueError, IndexError) as error:
            reason = (
                str(error)
                if isinstance(error, LogStoryError | WalError | CommandError)
                else f"expected {FORMS[verb]}."
            )
            raise LogStoryError(f"{command!r}: {reason}") from None
        self._record_step(verb, {"command": command, **detail})

    def _record_step(self, kind: str, detail: dict[str, object]) -> None:
        # The frame selects the newest record.
        selected = len(dissect_log(self.segments)) - 1
        rows = tuple((name, data.hex()) for name, data in self.segments)
        self.recorder.record(
            self.now_us, kind, "log", detail, Frozen(segments=rows, selected=selected)
        )
        self.now_us += STEP_US

    def _start_segment(self, first_index: int, data: bytes) -> None:
        self.segments.append((f"{len(self.segments):016x}-{first_index:016x}.wal", data))

    def _extend_segment(self, data: bytes) -> int:
        name, existing = self.segments[-1]
        self.segments[-1] = name, existing + data
        return len(data)

    def _append_entry(self, arguments: list[str]) -> dict[str, object]:
        term = int(arguments[0])
        index = int(arguments[1])
        if not 0 < index <= self.last_index + 1:
            raise LogStoryError(f"got entry {index}, expected 1 to {self.last_index + 1}.")
        request = " ".join(arguments[2:])
        data = encode_request(parse(request), request_id=index) if request else b""
        # The last of the entries that this one overwrites; 0 if it overwrites none.
        replaced = self.last_index if index <= self.last_index else 0
        size_bytes = self._extend_segment(
            self.encoder.save((LogEntry(Term=term, Index=index, Data=data),), None)
        )
        self.last_index = index
        return {
            "term": term,
            "index": index,
            "bytes": size_bytes,
            "sync": True,
            "replaced": replaced,
        }

    def _save_state(self, arguments: list[str]) -> dict[str, object]:
        term, vote, commit = map(int, arguments)
        before = self.encoder.state
        after = LogState(term, vote, commit)
        size_bytes = self._extend_segment(self.encoder.save((), after))
        return {
            "term": term,
            "vote": vote,
            "commit": commit,
            "bytes": size_bytes,
            "sync": must_sync(before, after, entries=0),
        }

    def _mark_snapshot(self, arguments: list[str]) -> dict[str, object]:
        term, index = map(int, arguments)
        self.last_index = max(self.last_index, index)
        size_bytes = self._extend_segment(self.encoder.snapshot(MarkedSnapshot(index, term)))
        return {"term": term, "index": index, "bytes": size_bytes, "sync": True}

    def _cut_segment(self, arguments: list[str]) -> dict[str, object]:
        if arguments:
            raise LogStoryError(f"expected {FORMS['cut']}.")
        header = self.encoder.cut()
        self._start_segment(self.last_index + 1, header)
        try:
            dissect_log(self.segments)
        except WalError:  # the repeated state is the only part of a header that can be invalid
            raise LogStoryError(
                f"a new segment repeats the saved state, but its term {self.encoder.state.term} is"
                f" behind the log; save the latest term with `{FORMS['state']}` before `cut`."
            ) from None
        return {"bytes": len(header), "first_index": self.last_index + 1}

    def _tear_last_record(self, arguments: list[str]) -> dict[str, object]:
        """Keep only the first bytes of the last record."""
        surviving_bytes = int(arguments[0])
        last = dissect_log(self.segments)[-1]
        if not 0 < surviving_bytes < len(last.raw):
            raise LogStoryError(
                f"cannot keep {surviving_bytes} of the last record's {plural(len(last.raw), 'byte')}; keep 1"
                f" to {len(last.raw) - 1}."
            )
        name, data = self.segments[-1]
        self.segments[-1] = name, data[: last.offset + surviving_bytes]
        self.is_torn = read(self.segments).torn is not None
        if not self.is_torn:
            raise LogStoryError(
                f"keeping {plural(surviving_bytes, 'byte')} leaves the record complete; keep fewer to tear it."
            )
        return {"bytes": surviving_bytes, "of": len(last.raw)}

    def _repair_log(self, arguments: list[str]) -> dict[str, object]:
        """Read the log as at startup, remove the torn record, and continue there."""
        if arguments:
            raise LogStoryError(f"expected {FORMS['repair']}.")
        contents = read(self.segments)
        if contents.torn is None:
            raise LogStoryError("the log is intact, so there is nothing to repair.")
        name, data = self.segments[-1]
        self.segments[-1] = name, data[: contents.torn.offset]
        self.encoder = Encoder(contents.crc)
        self.encoder.metadata = contents.metadata
        self.encoder.state = contents.hard_state
        self.last_index = contents.entries[-1].Index if contents.entries else 0
        self.is_torn = False
        return {"bytes": len(data) - contents.torn.offset, "entries": len(contents.entries)}
