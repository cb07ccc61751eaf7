"""The words about the state of a store: what compaction has removed, and what a crash loses."""

from collections.abc import Container

from k8sedu.etcd.revision import Revision
from k8sedu.etcd.views.trees.moments import Moment
from k8sedu.etcd.views.trees.search import Records, Slot
from k8sedu.language import Words, join_with_and, plural

# The removed revisions are named only if the store is small and has few holes.
MAX_NAMED_HOLES = 3
MAX_COMPACT_REVISION = 40
MAX_SEARCHED_SLOTS = 60


def state_texts(moment: Moment, records: Records) -> list[Words]:
    """Return the store's revision and what compaction has removed, and shorter wordings."""
    compacted = moment.frame["compact_revision"]
    revision = moment.frame["revision"]
    if compacted < 1:
        return [Words(f"The store is at revision {revision}", f"存储的修订版本是 {revision}")]
    short_texts = [
        Words(
            f"Revision {revision}, compacted at {compacted}",
            f"修订版本 {revision}，已压缩到 {compacted}",
        ),
        Words(f"Compacted at {compacted}", f"已压缩到修订版本 {compacted}"),
    ]
    hole_count = len(records.slots) - len(records.revisions)
    if not 1 <= hole_count <= MAX_NAMED_HOLES or compacted > MAX_COMPACT_REVISION:
        return short_texts
    holes = [slot for slot in records.slots[:MAX_SEARCHED_SLOTS] if slot.record is None]
    surviving = {revision.main for revision in records.revisions}
    names = [_name_hole(slot, surviving) for slot in holes]
    if not names:
        return short_texts
    name_list = join_with_and(names)
    noun = "revision" if len(holes) == 1 and holes[0].first == holes[0].last else "revisions"
    return [
        Words(
            f"Compaction up to {compacted} removed {noun} {name_list.en}, no longer needed",
            f"压缩到 {compacted} 时删除了修订版本 {name_list.zh}：之后的读取用不到",
        ),
        *short_texts,
    ]


def _name_hole(hole: Slot, surviving: Container[int]) -> str:
    """Name a hole. A bare 5 means all of revision 5, so it is 5.0 if a part of 5 survives."""

    def name(revision: Revision) -> str:
        return str(revision) if revision.sub or revision.main in surviving else str(revision.main)

    return name(hole.first) if hole.first == hole.last else f"{name(hole.first)}–{name(hole.last)}"


def describe_fault(moment: Moment) -> tuple[Words, Words, Words]:
    """Return the title, the caption and the brief reason for a member's crash or restart."""
    name = moment.detail["member"]
    if moment.kind == "crash":
        return (
            Words(f"{name} crashes", f"{name} 崩溃"),
            Words(
                "Its key index was only in memory, and is lost. Its backend stays on disk.",
                "它的键索引只在内存中，随之丢失；后端仍保存在磁盘上。",
            ),
            Words("it loses its key index, but not its backend", "键索引丢失，后端还在"),
        )
    return (
        Words(f"{name} restarts", f"{name} 重启"),
        Words(
            "It reads every record of its backend, and rebuilds the key index from them.",
            "它读取后端的全部记录，据此重建键索引。",
        ),
        Words("it rebuilds its key index from the backend", "从后端重建键索引"),
    )


def describe_store(moment: Moment) -> tuple[Words, Words]:
    """Return the title and the caption of a store without a request."""
    revision = moment.frame["revision"]
    keys = len(moment.frame["keys"])
    if revision == 1:
        return (
            Words("An empty store is at revision 1", "空存储的修订版本是 1"),
            Words("Each change gets the next revision.", "每次修改都得到下一个修订版本。"),
        )
    return (
        Words(f"The store is at revision {revision}", f"存储的修订版本是 {revision}"),
        Words(
            f"The key index has {plural(keys, 'key')}, and the backend has the records.",
            f"键索引中有 {keys} 个键，记录保存在后端。",
        ),
    )
