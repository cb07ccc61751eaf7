"""Show an explanation as a table for the terminal, at most 100 columns wide.

Source: none.
"""

from collections.abc import Iterator, Sequence
from textwrap import wrap

from k8sedu.kube.scheduler.explain.results import Results
from k8sedu.language import Words

WIDTH = 100
MAX_REJECTED_SHOWN = 6
"""Maximum number of rejected nodes in the list."""

SCHEDULED_HEADING = Words(
    "{pod} → {node}   ({profile}, {release}: {feasible} of {nodes} nodes feasible)",
    "{pod} → {node}   （{profile}，{release}：{nodes} 个节点中 {feasible} 个可行）",
)
PENDING = Words(
    "{pod} is pending   ({profile}, {release}: none of {nodes} nodes feasible)",
    "{pod} 等待调度（Pending）   （{profile}，{release}：{nodes} 个节点均不可行）",
)
GATED = Words("{pod} is not in the scheduling queue: {reason}", "{pod} 在队列外等待：{reason}")
MORE = Words("… and {number} more", "…… 另有 {number} 个")
SCORES = Words("weight × score", "权重 × 得分")
TOTAL = Words("total", "总分")
WHY = Words("{node} compared with the average: {parts}", "{node} 与平均相比：{parts}")
ALONE = Words(
    "Only one node is feasible, so it is chosen without scoring.",
    "仅一个节点可行：直接选中，不再打分。",
)


def text_of(results: Results, language: str | None = None, *, nodes: int = 6) -> str:
    """Return the explanation as text."""
    return "\n".join(
        [
            _format_heading(results, language),
            *_format_rejections(results, language),
            *_format_scores(results, language, nodes),
            *_format_footer(results, language),
        ]
    )


def _format_heading(results: Results, language: str | None) -> str:
    if not results.pre_enqueue.is_success:
        return cut(
            GATED.in_(language).format(pod=results.pod.key, reason=results.pre_enqueue.message)
        )
    template = SCHEDULED_HEADING if results.node else PENDING
    fields = {
        "pod": results.pod.key,
        "node": results.node,
        "profile": results.profile_name,
        "release": results.release,
    }
    return template.in_(language).format(
        **fields, feasible=len(results.feasible), nodes=len(results.nodes)
    )


def _format_rejections(results: Results, language: str | None) -> Iterator[str]:
    rejections = [
        (node, status) for node, status in results.verdicts.items() if not status.is_success
    ]
    if not results.pre_filter.is_success:
        yield f"  ✗ {results.pre_filter.plugin or 'PreFilter'}: {results.pre_filter.message}"
        return
    width = max((measure_columns(node) for node, _ in rejections[:MAX_REJECTED_SHOWN]), default=0)
    for node, status in rejections[:MAX_REJECTED_SHOWN]:
        yield cut(f"  ✗ {pad(node, width)}  {status.plugin or 'PreFilter'}: {status.message}")
    if len(rejections) > MAX_REJECTED_SHOWN:
        yield f"  {MORE.in_(language).format(number=len(rejections) - MAX_REJECTED_SHOWN)}"


def _format_scores(results: Results, language: str | None, max_nodes: int) -> Iterator[str]:
    """Return the table of scores: a row per plugin, a column per node, the best node first."""
    top_nodes = results.ranked[:max_nodes]
    if not results.was_scored:
        if results.node:
            yield ALONE.in_(language)
        return
    names = [f"{plugin} ×{results.weights[plugin]}" for plugin in results.weighted]
    label_width = max(map(measure_columns, [*names, SCORES.in_(language)]))
    column_width = max(5, *map(measure_columns, top_nodes))
    # Names that are cut would look alike, so long names get fewer columns.
    top_nodes = top_nodes[: max((WIDTH - label_width) // (column_width + 2), 2)]
    yield _format_row(SCORES.in_(language), top_nodes, label_width, column_width)
    for name, scores in zip(names, results.weighted.values(), strict=True):
        yield _format_row(
            name, [str(scores[node]) for node in top_nodes], label_width, column_width
        )
    yield _format_row(
        TOTAL.in_(language),
        [str(results.totals[node]) for node in top_nodes],
        label_width,
        column_width,
    )
    if hidden_totals := [results.totals[node] for node in results.ranked[len(top_nodes) :]]:
        totals = "–".join(map(str, sorted({min(hidden_totals), max(hidden_totals)})))
        yield f"{MORE.in_(language).format(number=len(hidden_totals))} ({TOTAL.in_(language)} {totals})"


def _format_row(name: str, cells: Sequence[str], label_width: int, column_width: int) -> str:
    return pad(name, label_width) + "".join(
        f"  {pad(cell, column_width, right=True)}" for cell in cells
    )


def _format_footer(results: Results, language: str | None) -> Iterator[str]:
    if results.was_scored and results.node:
        parts = [
            f"{contribution.plugin} {contribution.difference:+.1f}"
            for contribution in results.contributors()
        ]
        yield from wrap(
            WHY.in_(language).format(node=results.node, parts=", ".join(parts)),
            WIDTH - 4,
            subsequent_indent="  ",
        )
    if results.message and results.pre_enqueue.is_success:
        yield results.message


def measure_columns(text: str) -> int:
    r"""Return the width of a string in terminal columns; a Chinese character takes two.

    >>> (
    ...     measure_columns("web"),
    ...     measure_columns("总分"),
    ...     measure_columns("cafe\u0301"),
    ... )
    (3, 4, 4)
    """
    import wcwidth

    return wcwidth.width(text)


def pad(text: str, width: int, *, right: bool = False) -> str:
    """Pad a string to the width of a column."""
    space = " " * max(0, width - measure_columns(text))
    return space + text if right else text + space


def cut(text: str, width: int = WIDTH) -> str:
    """Shorten a string to the width of the table.

    >>> cut("x" * 200)[-3:], len(cut("x" * 200))
    ('xx…', 100)
    """
    while measure_columns(text) > width:
        # Drop at least two characters, since "…" adds one; each may be two columns wide.
        text = text[: -max(2, (measure_columns(text) - width) // 2)] + "…"
    return text
