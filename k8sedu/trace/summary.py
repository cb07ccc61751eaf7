"""The summary of a trace that a notebook shows: the run, its faults, its views with their verbs,
and its kinds of steps.

Left out: what the steps mean. Only the views of a system know that.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from html import escape
from textwrap import shorten
from typing import Any, Protocol

from k8sedu.language import Words, inflect
from k8sedu.trace.frozen import Frozen, short
from k8sedu.trace.verbs import VERB_OF, verbs_of

MAX_LISTED = 8
"""The number of faults, actors or keys that one cell lists."""
LINE_LENGTH = 100
MAX_ROWS = 20
"""The number of kinds of steps that are visible at first; a click shows the others."""

TITLE = Words("{}, seed {}: {:,} {steps} in {} ms", "{}，种子 {}：{:,} 步，{} ms")
FAULTS = Words("Faults and commands:", "故障与命令：")
VIOLATION = Words("An invariant is violated at {} ms: ", "{} ms 时违反了不变式：")
HEADS = (
    Words("kind", "类型"),
    Words("steps", "步数"),
    Words("first (ms)", "首次（ms）"),
    Words("actors", "执行者"),
    Words("keys of detail", "detail 的键"),
)
MORE = Words("Other kinds of steps ({})", "其他类型的步骤（{}）")
PARAMETERS = Words("Parameters", "参数")
VIEW_HEADS = (Words("view", "视图"), Words("verbs", "方法"))
NEXT = Words("Try: ", "试一试：")
WHY = Words(
    "{} says why something is in its state, and {} what each line did.",
    "{} 解释某个对象为什么处于当前状态，{} 列出脚本每一行的结果。",
)
LEFT = "style='text-align:left'"
RIGHT = "style='text-align:right'"


class Run(Protocol):
    """The parts of a trace that its summary reads."""

    @property
    def system(self) -> str:
        """The name of the system."""

    @property
    def seed(self) -> int:
        """The seed of the run."""

    @property
    def parameters(self) -> Frozen:
        """The parameters of the run."""

    @property
    def is_private(self) -> bool:
        """Whether the run can contain secrets."""

    @property
    def steps(self) -> Sequence[Any]:
        """The steps, from first to last."""


def summary(run: Run, digest: str) -> str:
    """Return the summary as HTML, in the current language."""
    by_kind: dict[str, list[Any]] = {}
    for step in run.steps:
        by_kind.setdefault(step.kind, []).append(step)
    duration = _format_ms(run.steps[-1].time_us if run.steps else 0)
    count = len(run.steps)
    title = TITLE.in_().format(run.system, run.seed, count, duration, steps=inflect(count, "step"))
    settings = [f"{key} = {short(value)}" for key, value in run.parameters.items()]
    parts = [
        f"<p><b>{escape(title)}</b></p>",
        *_render_incidents(run, by_kind.get("violation", [])),
    ]
    examples = " · ".join(map(_render_code, _example_calls(run.system, by_kind)))
    parts.append(f"<p>{NEXT.in_()}{examples}</p>")
    if verbs_of(run.system).explainer:
        calls = map(_render_code, ("run.explain(name)", 'run.to_dataframe("script")'))
        parts.append(f"<p>{WHY.in_().format(*calls)}</p>")
    parts.extend(_list_views(run.system))
    parts.extend(_render_kind_tables(list(by_kind.values())))
    settings_html = "<br>".join(map(_render_code, [*settings, f"digest = {digest}"]))
    parts.append(_render_collapsible(PARAMETERS.in_(), settings_html))
    return f"<div {LEFT}>{''.join(parts)}</div>"


def _render_incidents(run: Run, violations: Sequence[Any]) -> Iterator[str]:
    """Yield a paragraph about the planned faults, and one about a violated invariant."""
    # Systems store their planned events under different names.
    for key in ("faults", "plan", "lines"):
        lines = run.parameters.get(key)
        # The commands of a private run can contain real passwords.
        if lines and isinstance(lines, tuple) and not run.is_private:
            short_lines = [shorten(str(line), LINE_LENGTH, placeholder=" …") for line in lines]
            yield f"<p>{FAULTS.in_()}<br>{'<br>'.join(map(_render_code, _truncate_list(short_lines)))}</p>"
    if violations:
        step = violations[0]
        heading = VIOLATION.in_().format(_format_ms(step.time_us))
        expression = f"run[{step.index}].detail"
        yield f"<p><b>{heading}</b>{_render_code(expression)}</p>"


def _list_views(system: str) -> Iterator[str]:
    """Yield a table of the views, in which those with the same verbs share a row."""
    by_verbs: dict[str, list[str]] = {}
    for name, view in verbs_of(system).views.items():
        # `plot` can draw a moment of any animation.
        forms = view._replace(chart=view.chart or view.animation)
        verbs = ", ".join(verb for form, verb in VERB_OF.items() if getattr(forms, form))
        by_verbs.setdefault(verbs, []).append(_render_code(f'"{name}"'))
    head = "".join(f"<th {LEFT}>{name.in_()}</th>" for name in VIEW_HEADS)
    rows = "".join(
        f"<tr><td {LEFT}>{' '.join(names)}</td><td {LEFT}>{verbs}</td></tr>"
        for verbs, names in by_verbs.items()
    )
    if rows:
        yield f"<table><thead><tr>{head}</tr></thead><tbody>{rows}</tbody></table>"


def _render_kind_tables(step_groups: list[list[Any]]) -> Iterator[str]:
    """Yield a row for each kind of step, in the order of first occurrence."""
    alignments = (LEFT, RIGHT, RIGHT, LEFT, LEFT)
    head = "".join(
        f"<th {align}>{name.in_()}</th>" for align, name in zip(alignments, HEADS, strict=True)
    )
    rows = [
        "".join(
            f"<td {align}>{cell}</td>"
            for align, cell in zip(alignments, _summarize_kind(steps), strict=True)
        )
        for steps in step_groups
    ]

    def render_table(rows: list[str]) -> str:
        body = "".join(f"<tr>{row}</tr>" for row in rows)
        return f"<table><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table>"

    if rows:
        yield render_table(rows[:MAX_ROWS])
    if hidden_rows := rows[MAX_ROWS:]:
        yield _render_collapsible(MORE.in_().format(len(hidden_rows)), render_table(hidden_rows))


def _summarize_kind(steps: list[Any]) -> tuple[str, ...]:
    actors = sorted({step.actor for step in steps} - {""})
    keys = Counter(str(key) for step in steps for key in step.detail)
    first = steps[0]
    return (
        _render_code(first.kind),
        f"{len(steps):,}",
        _format_ms(first.time_us),
        _format_names(actors),
        _format_names(keys),
    )


def _example_calls(system: str, by_kind: dict[str, list[Any]]) -> Iterator[str]:
    """Yield calls that work with this trace. The example of `where` takes a rare kind of step."""
    has_frames = any(steps[-1].frame is not None for steps in by_kind.values())
    verbs = verbs_of(system)
    if has_frames and any(view.animation for view in verbs.views.values()):
        yield "run.play()"
    if verbs.fork:
        yield "run.fork()"
    if by_kind:
        kinds = [kind for kind in by_kind if kind not in {"start", "end"}] or list(by_kind)
        rarest = min(kinds, key=lambda kind: len(by_kind[kind]))
        yield f'run.where("{rarest}")'
    yield "run.to_dataframe()"


def _truncate_list(names: list[str]) -> list[str]:
    return [*names[:MAX_LISTED], "…"] if len(names) > MAX_LISTED else names


def _format_names(names: Iterable[str]) -> str:
    return escape(", ".join(_truncate_list(list(names))))


def _render_collapsible(title: str, html: str) -> str:
    return f"<details><summary>{title}</summary>{html}</details>"


def _render_code(text: str) -> str:
    return f"<code>{escape(text)}</code>"


def _format_ms(time_us: int) -> str:
    return f"{time_us / 1000:,.3f}".rstrip("0").rstrip(".")
