"""A transaction as a card: if, then, else, and the values that its comparisons saw.

At the top are the comparisons, each with the expected value, the actual value and the revision that
wrote it; a check mark or a cross shows whether it holds. All comparisons see the same revision of
the store, including nested ones, so the choice of the branch is consistent. Below are both
branches: the one that runs is highlighted, with a result after each operation; the other one is
dashed and pale. At the bottom is the revision change.

An `Account` is the record of a transaction: "txn" has its comparisons and its branches "then" and
"otherwise", and "revision" and "after" are the store's revisions before and after it.

Left out: the results that the other branch would have had.
"""

from collections.abc import Iterator
from typing import NamedTuple, cast

from k8sedu.etcd.txn_trace import Account, Comparison, operations
from k8sedu.etcd.views.txn.rows import (
    Row,
    branch_rows,
    format_actual_value,
    format_written_at,
    keys_text,
)
from k8sedu.language import Words
from k8sedu.stage.layout.named_box import TextRow, named_box
from k8sedu.stage.layout.text_styles import body_text, bold_right, bold_text, muted_text
from k8sedu.stage.scenes.box import Box
from k8sedu.stage.scenes.panels import LETTERS_ACROSS, Panel, left_out
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.scenes.shapes import Icon, Line, Path, Rect, Shape
from k8sedu.stage.scenes.text_metrics import fit, text_width
from k8sedu.trace import Frozen

WIDTH = 904.0
ROW = 27.0
HEAD = 38.0
COLUMN_HEAD = 22
"""Height of the headings of the comparisons' columns."""
FORK = 46.0
"""Distance between the comparisons and the branches."""
FOOT = 46.0
LETTERS = 13.0
"""The font size."""
BRANCH = 436.0
"""Width of a branch."""
COLUMNS = {"key": 24.0, "target": 262.0, "wanted": 420.0, "met": 530.0, "since": 690.0}
"""The left edge of each column. "wanted" has the expected value, "met" the actual one, and "since"
the revision that wrote it."""
COLUMN_WIDTHS = {"key": 240.0, "target": 240.0, "wanted": 104.0, "met": 154.0, "since": 140.0}
MARGIN = 8
PADDING = 16
ELSE_X = WIDTH - MARGIN - BRANCH
INDENT = 18.0
PHONE_WIDTH = 12 * LETTERS_ACROSS
PHONE_COLUMNS = {"key": (10, 94), "target": (108, 100), "wanted": (212, 64), "met": (280, 86)}
"""The left edge and the width of the columns for which a phone has room."""
PHONE_GAP = 10.0


class Progress(NamedTuple):
    """The progress of a transaction."""

    compared: int
    """Number of evaluated comparisons."""
    is_chosen: bool
    """Whether the branch has been chosen."""
    done: int
    """Number of completed operations."""
    is_over: bool


def final_progress_of(account: Account) -> Progress:
    """Return the progress of a finished transaction."""
    txn = account["txn"]
    is_chosen = txn["succeeded"] is not None
    is_over = account["after"] is not None
    done = sum(1 for _ in operations(txn)) if is_over and not account["error"] else 0
    return Progress(len(txn["compare"]) if is_chosen else 0, is_chosen, done, is_over)


def card_height(account: Account) -> float:
    """Return the height of this transaction's card."""
    comparisons_height = _compare_height(account)
    branches_height = _branch_height(account)
    return comparisons_height + FORK + branches_height + FOOT


def txn_card(
    account: Frozen | Account,
    progress: Progress | None = None,
    *,
    caption: str | Words = "",
    subtitle: str | Words = "",
    height: float | None = None,
) -> Scene:
    """Draw a transaction.

    Args:
        account: the result of `etcd.txn_account`, or the account in the detail of a `txn` step.
        progress: the progress to show; by default, the finished transaction.
        caption: the text below.
        subtitle: shown beside the title.
        height: height of the image, for several cards of the same size.

    >>> from k8sedu import etcd
    >>> account = etcd.txn_account(
    ...     etcd.Store(), etcd.commands.parse("txn if version a = 0 then put a 1")
    ... )
    >>> txn_card(account).find("then").stroke
    'orange'
    """
    account = cast("Account", account)
    current = progress or final_progress_of(account)
    top = _compare_height(account) + FORK
    shapes = [*_draw_comparisons(account, current), *_draw_branch_arrows(account, current)]
    shapes += _draw_branch(account, current, "then", MARGIN, top)
    shapes += _draw_branch(account, current, "otherwise", ELSE_X, top)
    shapes += _draw_revision_change(account, current, top + _branch_height(account) + FOOT / 2)
    return Scene(
        shapes=tuple(shapes),
        caption=caption or summary(account),
        subtitle=subtitle,
        width=WIDTH,
        height=height or card_height(account),
        card_width=0,
        panels=tuple(_make_phone_panels(account)),
    )


def _make_phone_panels(account: Account) -> Iterator[Panel]:
    """Stack the comparisons, both branches and the revision.

    A panel maps an area of the wide picture to a place on the phone, and `left_out` hides shapes.
    """
    rows = ["if/column", *(f"if/{index}" for index in range(len(account["txn"]["compare"])))]
    yield left_out("then/way", "then/when", "otherwise/way", "otherwise/when", "if/verdict/text")
    yield left_out(*(f"{row}/since" for row in rows))
    height = _compare_height(account)
    for name, (left, width) in PHONE_COLUMNS.items():
        cells = tuple(f"{row}/{name}" for row in rows)
        yield Panel(Box(COLUMNS[name], 0, width, height), Box(left, 0, width, height), cells)
    heading = Box(0, 0, PHONE_WIDTH - 30, HEAD)  # it ends before the verdict
    yield Panel(heading._replace(x=14), heading)
    top = height + FORK
    comparisons = Box(MARGIN, 0, WIDTH - 2 * MARGIN, height)
    then = Box(MARGIN, top, BRANCH, _branch_height(account))
    otherwise = then._replace(x=ELSE_X)
    footer = Box(MARGIN, top + then.h, BRANCH, FOOT)
    y = 0.0
    for part in (comparisons, then, otherwise, footer):
        yield Panel(part, Box(1, y, PHONE_WIDTH - 2, part.h))
        y += part.h + PHONE_GAP


def summary(account: Account) -> Words:
    """Describe a finished transaction in one sentence."""
    before = account["revision"]
    after = account["after"]
    if account["error"]:
        return Words(
            f"**Rejected:** {account['error']}. Nothing was written.",
            f"**被拒绝：** {account['error']}。什么都没有写入。",
        )
    if account["txn"]["succeeded"] is None or after is None:
        return Words("**A transaction:** if, then, else.", "**一个事务：** if、then、else。")
    if not account["txn"]["compare"]:
        why = Words("There is no comparison", "没有比较")
        branch = "then"
    elif account["txn"]["succeeded"]:
        why = Words("Every comparison holds", "全部比较成立")
        branch = "then"
    else:
        why = Words("A comparison fails", "有比较不成立")
        branch = "else"
    if after == before:
        return Words(
            f"**{why.en}**, so {branch} runs; it writes nothing, and the revision stays {after}.",
            f"**{why.zh}**，执行 {branch}；没有写入，修订版本仍是 {after}。",
        )
    return Words(
        f"**{why.en}**, so {branch} runs; all its writes have the same revision, {after}.",
        f"**{why.zh}**，执行 {branch}；所有写入属于同一个修订版本：{after}。",
    )


# -- if --------------------------------------------------------------------------------------------


def _compare_height(account: Account) -> float:
    return HEAD + COLUMN_HEAD + ROW * max(len(account["txn"]["compare"]), 1) + MARGIN


def _draw_comparisons(account: Account, progress: Progress) -> Iterator[Shape]:
    txn = account["txn"]
    height = _compare_height(account)
    yield Rect("if", MARGIN, 0, WIDTH - 2 * MARGIN, height - 1, r=8, fill="card", stroke="line")
    yield bold_text("if/head", 24, 20, "if", size=15)
    if account["revision"] is not None and (progress.compared or progress.is_chosen):
        revision = account["revision"]
        text = Words(
            f"every comparison sees the store at revision {revision}",
            f"所有比较看到的都是修订版本 {revision} 时的存储",
        )
        yield muted_text("if/view", 48, 20, text)
    if progress.is_chosen:
        yield from _draw_verdict("if/verdict", WIDTH - 40, 20, holds=txn["succeeded"])
        verdict = (
            Words("all hold", "全部成立")
            if txn["succeeded"]
            else Words("not all hold", "并非全部成立")
        )
        yield bold_right("if/verdict/text", WIDTH - 56, 20, verdict)
    yield from _draw_column_headings()
    if not txn["compare"]:
        text = Words("no comparisons: “then” always runs", "没有比较：总是执行 then")
        yield muted_text("if/none", 24, HEAD + COLUMN_HEAD + ROW / 2, text)
    for index, row in enumerate(txn["compare"]):
        yield from _draw_comparison(
            row,
            index,
            is_answered=index < progress.compared,
            is_current=index == progress.compared - 1 and not progress.is_chosen,
        )


def _draw_column_headings() -> Iterator[Shape]:
    names = {
        "key": Words("key", "键"),
        "target": Words("compared", "比较项"),
        "wanted": Words("expected", "期望"),
        "met": Words("found", "实际"),
        "since": Words("written at", "写于"),
    }
    for name, heading in names.items():
        yield muted_text(f"if/column/{name}", COLUMNS[name], HEAD + 10, heading, size=12)
    yield Line("if/rule", 24, HEAD + 20, WIDTH - 24, HEAD + 20, width=1)


def _draw_comparison(
    row: Comparison, index: int, *, is_answered: bool, is_current: bool
) -> Iterator[Shape]:
    shape_id = f"if/{index}"
    y = HEAD + COLUMN_HEAD + ROW * index + ROW / 2
    if is_current:
        yield Rect(
            f"{shape_id}/mark", 14, y - ROW / 2 + 1, WIDTH - 28, ROW - 2, r=5, fill="tint:orange"
        )
    ink = "ink" if is_answered else "muted"
    key = fit(keys_text(row), 228)
    expected = f"{row['sign']} {row['wanted']}"
    cells: dict[str, Words | str] = {"key": key, "target": row["target"], "wanted": expected}
    if is_answered:
        cells |= {"met": format_actual_value(row), "since": format_written_at(row)}
    for name, text in cells.items():
        weight = 600 if name == "met" else 400
        yield body_text(
            f"{shape_id}/{name}",
            COLUMNS[name],
            y,
            fit(text, COLUMN_WIDTHS[name]),
            weight=weight,
            fill=ink,
            size=LETTERS,
        )
    if is_answered:
        yield from _draw_verdict(f"{shape_id}/verdict", WIDTH - 40, y, holds=row["holds"])


def _draw_verdict(shape_id: str, x: float, y: float, *, holds: bool | None) -> Iterator[Shape]:
    """Draw a check mark or a cross, which are readable without color."""
    yield Icon(
        shape_id, x, y, "check" if holds else "cross", size=17, fill="good" if holds else "bad"
    )


# -- then, else ------------------------------------------------------------------------------------


def _draw_branch_arrows(account: Account, progress: Progress) -> Iterator[Shape]:
    top = _compare_height(account)
    labels = {"then": Words("all hold", "全部成立"), "otherwise": Words("otherwise", "否则")}
    for name, middle in (("then", MARGIN + BRANCH / 2), ("otherwise", ELSE_X + BRANCH / 2)):
        runs = progress.is_chosen and account["txn"]["succeeded"] == (name == "then")
        end = top + FORK - (3 if runs else 1)
        if runs:
            yield Line(
                f"{name}/way",
                middle,
                top + 1,
                middle,
                end,
                stroke="orange",
                width=3,
                arrow=True,
                layer=1,
            )
        else:
            yield Path(
                f"{name}/way", f"M0,0V{end - top:.1f}", x=middle, y=top, stroke="grey", dashed=True
            )
        yield muted_text(f"{name}/when", middle + 12, top + FORK / 2 - 1, labels[name], size=12)


def _branch_height(account: Account) -> float:
    rows = max(
        len(branch_rows(account["txn"], "then")), len(branch_rows(account["txn"], "otherwise")), 1
    )
    return HEAD + ROW * rows + 10


def _draw_branch(
    account: Account, progress: Progress, name: str, x: float, top: float
) -> Iterator[Shape]:
    txn = account["txn"]
    # None until a branch is chosen; then this one is either highlighted or pale.
    runs = txn["succeeded"] == (name == "then") if progress.is_chosen else None
    ink = "muted" if runs is False else "ink"
    heading = "then" if name == "then" else "else"
    lines = [TextRow("head", heading, 20, left=PADDING, weight=600, size=15, fill=ink)]
    stroke = "line"
    if runs is not None:
        stroke = "orange" if runs else "grey"
        verdict = Words("runs", "执行") if runs else Words("does not run", "不执行")
        weight = 600 if runs else 400
        lines.append(TextRow("taken", verdict, 20, right=PADDING, weight=weight, fill=ink))
    rows = branch_rows(txn, "then" if name == "then" else "otherwise")
    if not rows:
        nothing = Words("nothing", "无操作")
        lines.append(TextRow("none", nothing, HEAD + ROW / 2, left=PADDING, fill="muted"))
    width = 2.5 if runs else 1.5
    bounds = x, top, BRANCH, _branch_height(account)
    box = Rect(name, *bounds, r=8, fill="card", stroke=stroke, width=width, dashed=runs is False)
    yield from named_box(box, *lines)
    for number, row in enumerate(rows):
        yield from _draw_row(row, x, top + HEAD + ROW * number + ROW / 2, progress)


def _draw_row(row: Row, x: float, y: float, progress: Progress) -> Iterator[Shape]:
    left = x + PADDING + INDENT * row.depth
    is_known = progress.is_chosen and row.runs is not None
    ink = "muted" if is_known and not row.runs else "ink"
    if row.depth:
        bar_x = left - INDENT / 2
        stroke = "orange" if is_known and row.runs else "grey"
        yield Line(f"{row.path}/bar", bar_x, y - ROW / 2, bar_x, y + ROW / 2, stroke=stroke)
    # The operation that has just completed. One that never runs has the number -1.
    is_current = (
        row.what == "operation" and 0 <= row.number == progress.done - 1 and not progress.is_over
    )
    if is_current:
        yield Rect(
            f"{row.path}/mark",
            left - 6,
            y - ROW / 2 + 1,
            x + BRANCH - 8 - left,
            ROW - 2,
            r=5,
            fill="tint:orange",
        )
    text = f"if {row.text}" if row.what == "if" else row.text
    answer = _choose_visible_answer(row, progress)
    max_width = BRANCH - 2 * PADDING - INDENT * row.depth
    if answer or row.what == "if":
        # Leave room on the right for the result, or for a nested comparison's check mark.
        max_width -= max(_measure_answer(answer), 20) + 12
    weight = 600 if row.what in ("then", "else") else 400
    yield body_text(row.path, left, y, fit(text, max_width), fill=ink, weight=weight, size=LETTERS)
    has_verdict = row.what == "if" and progress.is_chosen and row.holds is not None
    if has_verdict:
        assert row.holds is not None
        yield from _draw_verdict(f"{row.path}/verdict", x + BRANCH - 24, y, holds=row.holds)
    if answer:
        right = x + BRANCH - (40 if has_verdict else 16)
        yield bold_right(f"{row.path}/answer", right, y, answer, fill=ink, size=LETTERS)


def _choose_visible_answer(row: Row, progress: Progress) -> Words | str:
    if row.what == "if":
        return row.answer if progress.is_chosen else ""
    is_done = row.what == "operation" and 0 <= row.number < progress.done
    return fit(row.answer, 190) if is_done else ""


def _measure_answer(text: Words | str) -> float:
    texts = text if isinstance(text, Words) else (text,)
    return max(text_width(text, LETTERS) for text in texts) + 20


# -- the revision ----------------------------------------------------------------------------------


def _draw_revision_change(account: Account, progress: Progress, y: float) -> Iterator[Shape]:
    if account["revision"] is None or not (progress.compared or progress.is_chosen):
        return
    yield muted_text("revision/what", 8, y, Words("revision", "修订版本"))
    yield from _draw_pill("revision/before", 78, y, account["revision"], is_new=False)
    if not progress.is_over or account["after"] is None:
        return
    if account["after"] != account["revision"]:
        yield Line("revision/way", 136, y, 166, y, stroke="orange", width=2, arrow=True)
        yield from _draw_pill("revision/after", 172, y, account["after"], is_new=True)
        yield muted_text(
            "revision/why", 236, y, Words("one transaction, one revision", "一个事务，一个修订版本")
        )
    else:
        yield muted_text(
            "revision/why",
            142,
            y,
            Words("nothing was written: no new revision", "没有写入：修订版本不变"),
        )


def _draw_pill(
    shape_id: str, x: float, y: float, revision: int, *, is_new: bool
) -> Iterator[Shape]:
    fill, stroke = ("orange", "orange") if is_new else ("card", "grey")
    weight, ink = (600, "on:orange") if is_new else (400, "ink")
    pill = Rect(shape_id, x, y - 12, 52, 24, r=12, fill=fill, stroke=stroke)
    return named_box(pill, TextRow("text", str(revision), weight=weight, fill=ink))
