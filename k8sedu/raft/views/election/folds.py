"""Draw the beginning of a log as one box: a snapshot, or the entries that have no room.

Source: raft.pdf Figure 12, in which a snapshot has its last index, its last term and its values.
"""

from functools import lru_cache
from typing import NamedTuple

from k8sedu.language import Words, as_bilingual, say
from k8sedu.raft.views.words import term_role
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.shapes import Group, Label, Rect
from k8sedu.stage.scenes.text_metrics import fit, widest

EDGE_PADDING = 3
SHORTEST = as_bilingual("…{i} t{t}")
"""A vote depends on the index and the term of a log's last entry, so these are left out last."""
SNAPSHOT = Words("snapshot 1–{i} t{t}", "快照 1–{i} t{t}")
WITH_VALUES = (
    Words("snapshot 1–{i} t{t}: {v}", "快照 1–{i} t{t}：{v}"),
    Words("snap 1–{i} t{t}: {v}", "快照 …{i} t{t}：{v}"),
)


class Folded(NamedTuple):
    """The entries of a log up to `last`, whose term is `term`."""

    last: int
    term: int
    is_snapshot: bool
    is_whole_log: bool
    values: str = ""
    """The state in a snapshot, if it is known."""


@lru_cache(maxsize=1024)
def draw_folded_box(name: str, folded: Folded, box: Box) -> Group:
    """Draw the box of one server, in the color of the last entry. A snapshot has a solid edge."""
    shape_id = f"earlier/{name}"
    fill = f"wash:{term_role(folded.term)}"
    facts = {"i": folded.last, "t": folded.term, "v": folded.values}
    texts = (say(*wording, **facts) for wording in _list_wordings(folded))
    room = box.w - EDGE_PADDING if folded.is_snapshot else box.w
    text = next((text for text in texts if widest(text) < room), None)
    edge = "ink" if folded.is_snapshot else None
    parts = (
        Rect(f"{shape_id}/box", *box, r=4, fill=fill, stroke=edge, width=1),
        Label(f"{shape_id}/text", box.middle, box.level, text or fit(f"…{folded.last}", box.w)),
    )
    return Group(shape_id, 0, 0, parts, layer=2, label=say(*_choose_tooltip(folded), **facts))


def _list_wordings(folded: Folded) -> list[Words]:
    """Return the texts for the box, the longest first."""
    if folded.is_snapshot:
        longest = WITH_VALUES if folded.values else ()
        return [*longest, SNAPSHOT, Words("snap 1–{i} t{t}", "快照 …{i} t{t}"), SHORTEST]
    if folded.last == 1:
        return [as_bilingual("t{t}")]
    span = Words("1–{i}: term {t}", "1–{i}：任期 {t}")
    return [span, SHORTEST] if folded.is_whole_log else [span]


def _choose_tooltip(folded: Folded) -> Words:
    if not folded.is_snapshot:
        return Words(
            "entries 1 to {i}, the last of term {t}", "条目 1 到 {i}，最后一条属于任期 {t}"
        )
    if folded.values:
        return Words(
            "snapshot up to index {i} of term {t}: {v}", "快照，到索引 {i}（任期 {t}）：{v}"
        )
    return Words("snapshot up to index {i} of term {t}", "快照，到索引 {i}（任期 {t}）")
