"""One store, large enough for the last row of a lecture hall: keys, their revisions, and the value
at each revision.

Each request is one step. Its path leads from the key to the revision, and from there to the value.

Left out: pages and nodes of the two trees, which the detailed film shows.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from k8sedu.language import Words
from k8sedu.stage.document import Document, Frame
from k8sedu.stage.lecture import SMALLEST, lecture, most_telling, person, picture
from k8sedu.stage.shapes import Group, Label, Line, Rect, Shape
from k8sedu.stage.text_metrics import fit
from k8sedu.trace import Frozen, Step

MOST_KEYS, MOST_RECORDS = 4, 9
LEFT, RIGHT = 300.0, 1240.0
KEYS_Y, RECORDS_Y = 150.0, 430.0
RANKS = {"put": 2, "get": 0, "delete": 0, "txn": 0, "compaction": 0}
"""Kind of request → its rank when it first happens; repeated requests matter less."""


class Record(NamedTuple):
    """One change that the store keeps."""

    revision: str
    key: str
    value: str
    is_deletion: bool

    @property
    def main(self) -> str:
        """The main revision, without the number of the change in its transaction."""
        return self.revision.partition(".")[0]


def store_lecture(shown: Sequence[Step], title: str | Words) -> Document:
    """Return a run on one store for a slide. The first step shows the initial state."""
    requests = [step for step in shown[1:] if step.kind in ("answer", "refused") and step.frame]
    seen: Counter[str] = Counter()
    ranks: dict[int, int] = {}
    for step in requests:
        verb = step.detail.get("verb", "refused")
        ranks[step.index] = RANKS.get(verb, 0) + seen[verb]
        seen[verb] += 1
    chosen = most_telling(requests, lambda step: ranks[step.index])
    first = shown[0]
    assert first.frame is not None
    revision = first.frame["revision"]
    opening = (
        Words(f"**The store** is at revision {revision}.", f"**存储**的 revision 是 {revision}。")
        if first.kind != "start"
        else Words("**An empty store** is at revision 1.", "**空的存储**，revision 是 1。")
    )
    start = Frame(
        first.time_us, first.kind, "store", picture(tuple(_picture(first.frame, None)), opening)
    )
    return lecture(title, [start, *(_frame(step) for step in chosen)])


def _frame(step: Step) -> Frame:
    assert step.frame is not None
    return Frame(
        step.time_us,
        step.kind,
        step.actor,
        picture(tuple(_picture(step.frame, step)), caption(step, step.frame)),
    )


def records(frame: Frozen) -> list[Record]:
    """Return all changes that the store keeps, in order."""
    rows = [
        Record(*row[:4]) for page in frame["pages"]["pages"].values() for row in page["records"]
    ]
    return sorted(rows, key=lambda row: [int(part) for part in row.revision.split(".")])


# -- the picture -----------------------------------------------------------------------------------


def _picture(frame: Frozen, step: Step | None) -> Iterator[Shape]:
    yield from person("client", 120, 110, Words("client", "客户端"))
    if step is not None:
        yield from _request(frame["walk"]["command"])
    used = set(frame["walk"]["revisions"]) if step is not None else set()
    shown = records(frame)[-MOST_RECORDS:]
    names = list(
        dict.fromkeys([*(row.key for row in shown if row.revision in used), *frame["keys"]])
    )
    names = sorted(names[:MOST_KEYS], key=list(frame["keys"]).index)
    chips = dict(_places(names, shown))
    yield from _keys(names, chips, used)
    yield from _records(shown, chips, used)


def _request(command: str) -> Iterator[Shape]:
    """Write the request below the client, in lines of a few words."""
    words, lines = command.split(), [""]
    for word in words:
        longer = f"{lines[-1]} {word}".strip()
        if len(longer) > 14 and lines[-1]:
            lines.append(word)
        else:
            lines[-1] = longer
    for number, line in enumerate(lines[:7]):
        yield Label(
            f"request/{number}",
            30,
            260 + 36 * number,
            fit(line, 250, 28),
            size=28,
            weight=600 if number == 0 else 400,
            anchor="start",
        )


def _places(names: list[str], shown: list[Record]) -> Iterator[tuple[str, tuple[float, float]]]:
    """Yield the place of each revision beside its key."""
    width = (RIGHT - LEFT) / max(len(names), 1)
    kept = {row.revision: row for row in shown}
    for column, name in enumerate(names):
        mine = [revision for revision, row in kept.items() if row.key == name]
        for number, revision in enumerate(mine[-int((width - 40) // 58) :]):
            yield revision, (LEFT + column * width + 48 + 58 * number, KEYS_Y + 26)


def _keys(
    names: list[str], chips: Mapping[str, tuple[float, float]], used: set[str]
) -> Iterator[Shape]:
    width = (RIGHT - LEFT) / max(len(names), 1)
    for column, name in enumerate(names):
        yield Group(
            f"key/{name}",
            LEFT + column * width,
            KEYS_Y - 70,
            (
                Rect(f"key/{name}/box", 0, 0, width - 16, 136, r=12, fill="card", stroke="ink"),
                Label(
                    f"key/{name}/name",
                    20,
                    34,
                    fit(name, width - 50, 30),
                    size=30,
                    weight=700,
                    anchor="start",
                ),
            ),
        )
    for revision, (x, y) in chips.items():
        is_used = revision in used
        yield Group(
            f"chip/{revision}",
            x,
            y,
            (
                Rect(
                    f"chip/{revision}/box",
                    -25,
                    -24,
                    50,
                    48,
                    r=7,
                    fill="orange" if is_used else "paper",
                    stroke="orange" if is_used else "muted",
                    width=2,
                ),
                Label(
                    f"chip/{revision}/text",
                    0,
                    0,
                    revision.partition(".")[0],
                    size=26,
                    weight=700 if is_used else 400,
                    fill="on:orange" if is_used else "ink",
                ),
            ),
            layer=2,
        )


def _records(
    shown: list[Record], chips: Mapping[str, tuple[float, float]], used: set[str]
) -> Iterator[Shape]:
    """Draw the values in the order of their revisions, and the path to the values of this
    request.
    """
    yield Label(
        "row/revision",
        30,
        RECORDS_Y + 94,
        Words("revision", "revision"),
        size=SMALLEST,
        anchor="start",
        fill="muted",
    )
    width = min(190.0, (RIGHT - LEFT) / max(len(shown), 1))
    for number, row in enumerate(shown):
        x, is_used = LEFT + (number + 0.5) * width, row.revision in used
        if is_used and row.revision in chips:
            chip_x, chip_y = chips[row.revision]
            yield Line(
                f"path/{row.revision}",
                chip_x,
                chip_y + 26,
                x,
                RECORDS_Y - 46,
                stroke="orange",
                width=6,
            )
        deleted = Words("deleted", "已删除")
        text: str | Words = deleted if row.is_deletion else row.value
        parts: tuple[Shape, ...] = (
            Rect(
                f"record/{row.revision}/box",
                -width / 2 + 5,
                -42,
                width - 10,
                84,
                r=8,
                fill="orange" if is_used else "card",
                stroke="orange" if is_used else "muted",
                width=2,
                dashed=row.is_deletion,
            ),
            Label(
                f"record/{row.revision}/value",
                0,
                0,
                fit(text, width - 18, 26),
                size=26,
                weight=700 if is_used else 400,
                fill="on:orange" if is_used else "ink",
            ),
            Label(f"record/{row.revision}/number", 0, 94, row.main, size=26),
        )
        yield Group(f"record/{row.revision}", x, RECORDS_Y, parts, layer=1)


# -- the sentence ----------------------------------------------------------------------------------


def caption(step: Step, frame: Frozen) -> Words:
    """Return the short sentence for one request."""
    if step.kind == "refused":
        if "compacted" in step.detail["message"]:
            return Words(
                "**Rejected:** this revision has been compacted.",
                "**存储拒绝：**这段历史已被压缩。",
            )
        return Words("**The store rejects this request.**", "**存储拒绝了这个请求。**")
    return SENTENCES.get(step.detail["verb"], _other)(step.detail, frame)


def _put(_: Frozen, frame: Frozen) -> Words:
    revision, key = frame["revision"], frame["walk"]["key"]
    value = frame["keys"][key]["value"]
    return Words(
        f"**Revision {revision}:** {key} is {value}. Nothing is overwritten.",
        f"**revision {revision}：**{key} 是 {value}。没有覆盖任何内容。",
    )


def _delete(_: Frozen, frame: Frozen) -> Words:
    revision = frame["revision"]
    if not frame["walk"]["revisions"]:
        return Words(
            f"**Nothing to delete:** the revision stays {revision}.",
            f"**没有可删的：**revision 仍是 {revision}。",
        )
    key = frame["walk"]["key"]
    return Words(
        f"**Revision {revision} deletes {key}.** Its history remains.",
        f"**revision {revision} 删除 {key}。**历史版本还在。",
    )


def _txn(detail: Frozen, frame: Frozen) -> Words:
    revision = frame["revision"]
    if not detail["succeeded"]:
        return Words("**The condition fails:** nothing is written.", "**条件不成立：**什么也没写。")
    return Words(
        f"**The condition holds:** all writes get revision {revision}.",
        f"**条件成立：**全部写入 revision {revision}。",
    )


def _compaction(_: Frozen, frame: Frozen) -> Words:
    kept = frame["compact_revision"]
    return Words(
        f"**Older values are removed;** revision {kept} stays readable.",
        f"**旧值被清理，**revision {kept} 仍然可读。",
    )


def _get(detail: Frozen, frame: Frozen) -> Words:
    key, count = frame["walk"]["key"], detail.get("count", 0)
    if not count:
        return Words(f"**{key} did not exist then.**", f"**那时 {key} 不存在。**")
    if count > 1 or "value" not in detail:
        return Words(f"**{count} keys** found.", f"**找到 {count} 个键。**")
    value, written = detail["value"], detail["mod_revision"]
    verb, theirs = ("was", "当时是") if " at " in frame["walk"]["command"] else ("is", "是")
    return Words(
        f"**{key} {verb} {value}:** written at revision {written}.",
        f"**{key} {theirs} {value}：**写于 revision {written}。",
    )


def _other(_: Frozen, frame: Frozen) -> Words:
    revision = frame["revision"]
    return Words(
        f"**No key changes:** the revision stays {revision}.",
        f"**没有键变化：**revision 仍是 {revision}。",
    )


SENTENCES = {"put": _put, "delete": _delete, "txn": _txn, "compaction": _compaction, "get": _get}
"""Kind of request → its sentence."""
