"""The write-ahead log as a film: a run with writes and torn records, or a whole log that is read
record by record, as at startup.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import groupby, pairwise, zip_longest
from typing import Any, Literal

from k8sedu.errors import K8sEduError
from k8sedu.etcd.inspection.wal_analysis import Piece, dissect_log
from k8sedu.etcd.run_frames import wal_frame_of
from k8sedu.etcd.views.wal.lecture import wal_lecture
from k8sedu.etcd.views.wal.scene import log_scene
from k8sedu.etcd.views.wal.words import describe_record_content, kind_words
from k8sedu.language import Words, plural
from k8sedu.stage.animation.document import Band, Document, Frame, Jump, Legend, Mark
from k8sedu.stage.signatures import whole_animation
from k8sedu.trace import Step, Trace
from k8sedu.trace.view_options import takes

STEP_US = 1_000_000
SYSTEM = "etcd-wal"

type Source = Trace | Sequence[tuple[str, bytes]]
"""A trace of `etcd.write_log`, or the segments of any log: name and bytes of each, oldest first.
"""


type LogStep = tuple[Frame, tuple[Piece, ...], Piece]
"""A frame, the records of the log at that step, and the current one."""


class LogFilmError(K8sEduError, ValueError):
    """The source is not a log."""


@whole_animation
@takes("first", "last", "last_index")
def wal_film(
    source: Source,
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    first: int = 0,
    last: int | None = None,
    last_index: int = 0,
) -> Document:
    """Return a log as a document for the stage.

    Args:
        source: a trace, each of whose steps is shown, or segments, which are read record by record.
        title: the title of the film.
        language: the initial language, "en" or "zh".
        theme: the initial theme.
        first: the number of the first record to read.
        last: the number of the last record to read; by default, the last one in the log.
        last_index: the last entry before the first of the segments.

    Raises:
        LogFilmError: the trace is not from a log, or the records do not exist.
        WalError: the log is damaged, and not just by an interrupted write.
    """
    if isinstance(source, Trace):
        if source.system != SYSTEM or source[0].frame is None:
            raise LogFilmError(
                f"got a trace of {source.system!r}, expected a trace from etcd.write_log."
            )
        steps = [_draw_step(step, next_step) for step, next_step in zip_longest(source, source[1:])]
        name = title or Words("A write-ahead log, write by write", "预写日志：逐次写入")
        if source.where("repair") and not title:
            name = Words("A write-ahead log: written, torn, repaired", "预写日志：写入、撕裂、修复")
        lines = "\n".join(source.parameters["lines"])
    else:
        pieces = dissect_log(source, last_index=last_index)
        steps = list(
            _draw_records(source, pieces, first, len(pieces) if last is None else last + 1)
        )
        name = title or Words("A write-ahead log, read record by record", "逐条读取预写日志")
        lines = ""
    frames = tuple(frame for frame, _, _ in steps)
    if not frames:
        raise LogFilmError(f"there are no records from {first} to {last}.")
    end_us = frames[-1].time_us + STEP_US
    slides = wal_lecture(steps, name)
    keys_us = {frame.time_us for frame in slides.frames}
    frames = tuple(frame._replace(is_key=frame.time_us in keys_us) for frame in frames)
    return Document(
        title=name,
        frames=frames,
        bands=_make_bands(frames, end_us),
        marks=_make_marks(frames),
        jumps=_make_jumps(frames),
        legend=LEGEND,
        source=lines,
        pace="step",
        end_us=end_us,
        language=language,
        theme=theme,
        lecture=slides,
    )


# -- a scripted run --------------------------------------------------------------------------------


def _draw_step(step: Step, next_step: Step | None) -> LogStep:
    frame = wal_frame_of(step)
    segments = [(name, bytes.fromhex(digits)) for name, digits in frame["segments"]]
    pieces = dissect_log(segments)
    # A scenario first appends the record that it then tears, but that write never completes.
    is_interrupted = next_step is not None and next_step.kind == "tear"
    describe = STEP_CAPTIONS[step.kind]
    if is_interrupted:
        describe = INTERRUPTED_CAPTIONS.get(step.kind, describe)
    selected = pieces[frame["selected"]]
    scene = log_scene(segments, pieces, selected, caption=describe(step.detail))
    return Frame(step.time_us, step.kind, step.actor, scene), pieces, selected


def _describe_append(detail: Any) -> Words:
    size = detail["bytes"]
    index = detail["index"]
    if detail["replaced"]:
        en = (
            f"Another entry {index} (term {detail['term']}) is appended after the old one."
            " Nothing is erased: "
        )
        zh = f"另一个条目 {index}（任期 {detail['term']}）写在旧条目之后。什么也不擦除："
        return Words(
            f"**Overwritten by appending.** {en}a reader drops the old entry {index} and all"
            " entries after it.",
            f"**以追加来覆盖。** {zh}读取时丢弃旧的条目 {index} 及其后的所有条目。",
        )
    return Words(
        f"**Entry {index} is appended:** {size} bytes, flushed by fsync. Only now can it be"
        " acknowledged.",
        f"**追加条目 {index}：** {size} 字节，由 fsync 落盘。此后才可以确认。",
    )


def _describe_interrupted_append(detail: Any) -> Words:
    return Words(
        f"**Entry {detail['index']} is being written:** {detail['bytes']} bytes. It cannot be acknowledged"
        " until fsync returns.",
        f"**正在写入条目 {detail['index']}：** {detail['bytes']} 字节。fsync 返回之前不能确认。",
    )


def _describe_hard_state(detail: Any) -> Words:
    if detail["sync"] and not detail["vote"]:
        return Words(
            f"**The hard state: term {detail['term']}, no vote.** A new term is flushed at once.",
            f"**硬状态：任期 {detail['term']}，没有投票。** 新的任期会立即落盘。",
        )
    if detail["sync"]:
        return Words(
            f"**The hard state: term {detail['term']}, vote {detail['vote']}.** Flushed before the vote is"
            " sent, so that the member cannot vote twice.",
            f"**硬状态：任期 {detail['term']}，投票给 {detail['vote']}。** 落盘之后才发出投票，因此不会投两次。",
        )
    return Words(
        f"**Commit index {detail['commit']} is written without a flush:** a member that loses it"
        " can learn it again from a leader.",
        f"**记下提交索引 {detail['commit']}，不刷盘：** 即使丢失，成员也能再从领导者那里得知。",
    )


STEP_CAPTIONS: dict[str, Callable[[Any], Words]] = {
    "start": lambda _: Words(
        "**A new log starts** with an initial checksum, the member's metadata, and an empty"
        " snapshot.",
        "**新日志的开头：** 初始校验和、成员的元数据、一个空快照。",
    ),
    "append": _describe_append,
    "state": _describe_hard_state,
    "mark": lambda detail: Words(
        f"**A snapshot up to entry {detail['index']} is on disk.** A restart no longer needs the entries"
        " before it.",
        f"**到条目 {detail['index']} 为止的快照已落盘。** 从此启动时不再需要它之前的条目。",
    ),
    "cut": lambda detail: Words(
        f"**A new segment starts, for entries from {detail['first_index']}.** It repeats the checksum,"
        " metadata and state.",
        f"**开始新的段，存放自 {detail['first_index']} 起的条目。** 它重复校验和、元数据与状态。",
    ),
    "tear": lambda detail: Words(
        f"**The power fails during a write:** {detail['bytes']} of {detail['of']} bytes are on disk. A"
        " member acknowledges a write only after its fsync has returned.",
        f"**写到一半断电：** {detail['of']} 字节中只有 {detail['bytes']} 字节在磁盘上。"
        "成员只有在 fsync 返回之后才会确认写入。",
    ),
    "repair": lambda detail: Words(
        f"**The restarted member removes {plural(detail['bytes'], 'byte')}** and continues after the"
        f" last complete record, with {plural(detail['entries'], 'entry', 'entries')}.",
        f"**重启的成员切掉 {detail['bytes']} 字节，** 从最后一条完整记录之后继续，共有 {detail['entries']}"
        " 个条目。",
    ),
}
"""Kind of step → its caption."""
INTERRUPTED_CAPTIONS: dict[str, Callable[[Any], Words]] = {
    "append": _describe_interrupted_append,
    "state": lambda detail: Words(
        f"**The hard state is being written:** term {detail['term']}, commit index"
        f" {detail['commit']}.",
        f"**正在写入硬状态：** 任期 {detail['term']}，提交索引 {detail['commit']}。",
    ),
    "mark": lambda detail: Words(
        f"**The record of a snapshot up to entry {detail['index']} is being written.**",
        f"**正在写入快照的记录，该快照到条目 {detail['index']} 为止。**",
    ),
}
"""The captions of a write that the next step tears."""


# -- reading ---------------------------------------------------------------------------------------


def _draw_records(
    segments: Sequence[tuple[str, bytes]], pieces: tuple[Piece, ...], first: int, end: int
) -> Iterator[LogStep]:
    for number, piece in enumerate(pieces[max(first, 0) : max(end, 0)]):
        scene = log_scene(segments, pieces, piece, caption=_describe_record(piece))
        kind = "torn" if piece.status == "torn" else piece.kind
        yield Frame(number * STEP_US, kind, "log", scene), pieces, piece


def _describe_record(piece: Piece) -> Words:
    """Return the caption for reading a record at startup."""
    if piece.status == "torn":
        return Words(
            f"**Torn:** {len(piece.raw)} of {piece.promised_bytes} bytes. It was never"
            " acknowledged, so a restart removes it.",
            f"**残缺：** {piece.promised_bytes} 字节中只有 {len(piece.raw)} 字节。它从未被确认，启动时切掉。",
        )
    kind = kind_words(piece)
    text = describe_record_content(piece)
    if piece.kind == "crc" and not piece.crc:
        return Words(
            "**A new log begins** with an initial checksum.", "**新日志的开头**是初始校验和。"
        )
    if piece.kind == "crc":
        return Words(
            f"**The checksum continues** from {piece.crc:08x}, so a replaced segment would be detected.",
            f"**校验和从 {piece.crc:08x} 延续，** 因此段被替换时可以发现。",
        )
    if piece.status == "overwritten":
        successor = piece.overwritten_by
        return Words(
            f"**Read and then dropped:** {text.en}. Record {successor} replaces it.",
            f"**读入之后又丢弃：** {text.zh}。被记录 {successor} 取代。",
        )
    return Words(
        f"**{kind.en.capitalize()}:** {text.en}. Its checksum covers all previous records.",
        f"**{kind.zh}：** {text.zh}。校验和覆盖之前的一切。",
    )


# -- around the picture ----------------------------------------------------------------------------


def _segment_of(frame: Frame) -> str:
    """Return the segment of the selected record, which is bold."""
    bold_ids = (shape.id for shape in frame.scene.shapes if getattr(shape, "weight", 0) == 600)
    label_id = next(
        name for name in bold_ids if name.startswith("segment/") and name.endswith("/name")
    )
    _, segment, *_ = label_id.split("/")
    return segment


def _make_bands(frames: tuple[Frame, ...], end_us: int) -> tuple[Band, ...]:
    starts_us = [next(group).time_us for _, group in groupby(frames, key=_segment_of)]
    bands = []
    for number, (start_us, stop_us) in enumerate(pairwise([*starts_us, end_us])):
        label = Words(f"segment {number}", f"段 {number}")
        is_odd = number % 2 == 1
        bands.append(Band(start_us, stop_us, label, "sky" if is_odd else "blue", faint=is_odd))
    return tuple(bands)


def _make_marks(frames: tuple[Frame, ...]) -> tuple[Mark, ...]:
    snapshot = "snapshot", Words("snapshot", "快照")
    styles = {
        "tear": ("bolt", Words("the power fails", "断电")),
        "torn": ("cross", Words("torn", "残缺")),
        "repair": ("heal", Words("repaired", "修复")),
        "mark": snapshot,
        "snapshot": snapshot,
    }
    return tuple(
        Mark(frame.time_us, *styles[frame.kind]) for frame in frames if frame.kind in styles
    )


def _make_jumps(frames: tuple[Frame, ...]) -> tuple[Jump, ...]:
    def find_steps(*kinds: str) -> tuple[int, ...]:
        return tuple(number for number, frame in enumerate(frames) if frame.kind in kinds)

    entries = find_steps("append", "entry")
    damage = find_steps("tear", "torn", "repair")
    jumps = (
        Jump(Words("next entry", "下一个条目"), entries, Words("entry", "条目")),
        Jump(Words("next damage or repair", "下一次损坏或修复"), damage, Words("damage", "损坏")),
    )
    return tuple(jump for jump in jumps if jump.steps)


LEGEND = (
    Legend(Words("an entry, in the color of its term", "条目，颜色表示其任期"), role="blue"),
    Legend(
        Words("checksum, metadata, state, snapshot", "校验和、元数据、状态、快照"),
        role="grey",
        hollow=True,
    ),
    Legend(
        Words("struck out: overwritten by a later entry", "划掉：被后来的条目覆盖"),
        icon="minus",
        role="ink",
    ),
    Legend(
        Words("torn (hatched, dashed): removed by a repair", "残缺（斜线、虚线）：修复时切掉"),
        icon="cross",
        role="bad",
        hollow=True,
    ),
    Legend(
        Words("the chain of cumulative checksums", "逐条累计的校验和之链"), icon="dot", role="ink"
    ),
)
"""The legend of the film."""
