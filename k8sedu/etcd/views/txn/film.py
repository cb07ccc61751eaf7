"""Transactions as a film: comparison by comparison, the choice, operation by operation, the
revision.

A real etcd does all this at once, between two other writes. The film shows the individual steps in
etcd's order: all comparisons are evaluated before the first operation runs.

An `Account` is the record of one transaction: what it compared, found and wrote.

Left out: time, which does not matter here.
"""

from collections.abc import Iterable, Iterator
from typing import Literal, cast

from k8sedu.errors import K8sEduError
from k8sedu.etcd.run_frames import replay_frame_of
from k8sedu.etcd.txn_trace import Account, Comparison, Operation, Transaction, operations
from k8sedu.etcd.views.trees.lecture import store_lecture
from k8sedu.etcd.views.txn.card import Progress, card_height, summary, txn_card
from k8sedu.etcd.views.txn.rows import compare_text, format_actual_value
from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.animation.document import Band, Document, Frame, Jump, Legend
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.signatures import whole_animation
from k8sedu.trace import Frozen, Trace

STEP_US = 1_000_000
TITLE = Words("A transaction: compare, then write", "事务：先比较，再写入")


class NoTransactionError(K8sEduError, ValueError):
    """The run has no transactions."""


def accounts_of(trace: Trace) -> tuple[tuple[str, Account], ...]:
    """Return the transactions of a run, each once, with their names."""
    transactions: dict[object, tuple[str, Account]] = {}
    for step in trace:
        if step.kind == "txn" and "account" in step.detail:
            # In a cluster, every member applies the transaction, at the same log index.
            name = f"{step.time_us / 1e6:.2f} s"
            transactions.setdefault(step.detail["index"], (name, step.detail["account"]))
        elif step.kind in ("answer", "refused") and step.frame is not None:
            # In the run of a single store, it is in the frame that ends the request.
            frame = replay_frame_of(step)
            if account := frame.get("txn"):
                transactions[step.index] = frame["walk"]["command"], account
    return tuple(transactions.values())


@whole_animation
def txn_film(
    source: Trace | Frozen | Iterable[Frozen],
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
) -> Document:
    """Return transactions as a document for the stage.

    Args:
        source: a trace of `etcd.run_commands` or `etcd.simulate`, or accounts of
            `etcd.txn_account`.
        title: the title of the film.
        language: "en" or "zh".
        theme: the initial theme.

    Raises:
        NoTransactionError: the source has no transactions.
    """
    transactions = _list_transactions(source)
    if not transactions:
        raise NoTransactionError("no transaction was applied in this run.")
    height = max(card_height(account) for _, account in transactions)
    frames: list[Frame] = []
    bands: list[Band] = []
    first_steps: list[int] = []
    for number, (name, account) in enumerate(transactions):
        start_us = len(frames) * STEP_US
        first_steps.append(len(frames))
        subtitle = Words(
            f"transaction {number + 1} of {len(transactions)}",
            f"第 {number + 1} 个事务，共 {len(transactions)} 个",
        )
        frames += [
            Frame((len(frames) + offset) * STEP_US, kind, "store", scene)
            for offset, (kind, scene) in enumerate(_draw_scenes(account, height, subtitle))
        ]
        role = "orange" if account["txn"]["succeeded"] else "grey"
        bands.append(Band(start_us, len(frames) * STEP_US, name, role, faint=number % 2 == 1))
    jump = Jump(Words("transaction", "事务"), tuple(first_steps))
    slides = None
    if isinstance(source, Trace) and source.system == "etcd-store":
        slides = store_lecture(source.steps, title or TITLE)
    return Document(
        title=title or TITLE,
        frames=tuple(frames),
        bands=tuple(bands),
        jumps=(jump,),
        legend=LEGEND,
        pace="step",
        end_us=len(frames) * STEP_US,
        language=language,
        theme=theme,
        lecture=slides,
    )


def _list_transactions(
    source: Trace | Frozen | Iterable[Frozen],
) -> tuple[tuple[str, Account], ...]:
    if isinstance(source, Trace):
        return accounts_of(source)
    accounts = cast("Iterable[Account]", (source,) if isinstance(source, Frozen) else source)
    return tuple((f"{number}", account) for number, account in enumerate(accounts, start=1))


def _draw_scenes(account: Account, height: float, subtitle: Words) -> Iterator[tuple[str, Scene]]:
    """Draw every step of one transaction."""

    def scene(progress: Progress, caption: Words) -> Scene:
        return txn_card(account, progress, caption=caption, subtitle=subtitle, height=height)

    txn = account["txn"]
    progress = Progress(compared=0, is_chosen=False, done=0, is_over=False)
    yield "ask", scene(progress, ASK)
    for compared, row in enumerate(txn["compare"], start=1):
        progress = progress._replace(compared=compared)
        yield "compare", scene(progress, _describe_comparison(row))
    progress = progress._replace(is_chosen=True)
    yield "choose", scene(progress, CHECK if account["error"] else _describe_choice(txn))
    executed = () if account["error"] else tuple(operations(txn))
    has_written = False
    for done, operation in enumerate(executed, start=1):
        progress = progress._replace(done=done)
        caption = _describe_operation(operation, follows_write=has_written)
        yield operation["verb"], scene(progress, caption)
        has_written = has_written or bool((operation["answer"] or {}).get("revisions"))
    yield "answer", scene(progress._replace(is_over=True), summary(account))


ASK = Words(
    "**A client sends a transaction:** if these comparisons hold, “then” runs, otherwise “else”;"
    " it takes effect as a whole or not at all.",
    "**客户端提出请求：** 若这些比较都成立就执行 then，否则执行 else；要么整体生效，要么什么都不做。",
)
CHECK = Words(
    "**etcd checks the chosen branch before it runs,** and finds an error.",
    "**etcd 在执行选中的分支之前先检查它，** 发现了错误。",
)


def _describe_comparison(row: Comparison) -> Words:
    actual = as_bilingual(format_actual_value(row))
    verdict = Words("It holds", "成立") if row["holds"] else Words("It does not hold", "不成立")
    line = compare_text(row)
    return Words(
        f"**if {line}?** The store has: {actual.en}. {verdict.en}.",
        f"**if {line}？** 存储中是：{actual.zh}。{verdict.zh}。",
    )


def _describe_choice(txn: Transaction) -> Words:
    note = Words("", "")
    branch = txn["then"] if txn["succeeded"] else txn["otherwise"]
    if any(operation["inner"] is not None for operation in branch):
        note = Words(" The nested comparisons are also evaluated now.", "嵌套的比较也在此刻计算。")
    if not txn["compare"]:
        return say(
            "**There is no comparison, so then runs.**{note}",
            "**没有比较，执行 then。**{note}",
            note=note,
        )
    if txn["succeeded"]:
        return Words(
            f"**All hold, so then runs.** Nothing has been written yet.{note.en}",
            f"**全部成立，执行 then。** 到此还没有任何写入。{note.zh}",
        )
    return Words(
        f"**Not all hold, so else runs.** Nothing has been written yet.{note.en}",
        f"**并非全部成立，执行 else。** 到此还没有任何写入。{note.zh}",
    )


def _describe_operation(operation: Operation, *, follows_write: bool) -> Words:
    text = operation["text"]
    answer = operation["answer"]
    assert answer is not None, "the operation has run"
    # A read's answer has "kvs", and a write's has "revisions".
    if "kvs" in answer and not follows_write:
        return Words(
            f"**{text}** reads the same state that the comparisons saw.",
            f"**{text}** 读到的正是比较时看到的状态。",
        )
    if "kvs" in answer:
        return Words(
            f"**{text}** also sees the writes of the operations before it.",
            f"**{text}** 还能看到前面的操作写入的内容。",
        )
    revisions = answer["revisions"]
    if not revisions:
        return Words(f"**{text}** finds nothing to delete.", f"**{text}** 没有可删的键。")
    revision_range = revisions[0] if len(revisions) == 1 else f"{revisions[0]} … {revisions[-1]}"
    return Words(
        f"**{text}** is {revision_range}: it has the same revision as the whole transaction, but its own"
        " sub-revision.",
        f"**{text}** 记为 {revision_range}：修订版本与整个事务相同，但有自己的子编号。",
    )


LEGEND = (
    Legend(Words("the comparison holds", "比较成立"), icon="check", role="good", hollow=True),
    Legend(
        Words("the comparison does not hold", "比较不成立"), icon="cross", role="bad", hollow=True
    ),
    Legend(Words("the branch that runs", "执行的分支"), role="orange", hollow=True),
    Legend(
        Words("the branch that does not run (dashed)", "不执行的分支（虚线）"),
        role="grey",
        hollow=True,
    ),
)
"""The legend of the film."""
