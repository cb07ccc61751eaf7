"""The film of a run on one store: the two trees, step by step."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

from k8sedu.errors import K8sEduError
from k8sedu.etcd.views.store_lecture import store_lecture
from k8sedu.etcd.views.story_captions import caption
from k8sedu.etcd.views.two_trees import two_trees
from k8sedu.language import Words
from k8sedu.stage.document import Band, Control, Document, Frame, Jump, Legend, Mark
from k8sedu.trace import Step, Trace

TITLE = Words("Two trees: where a value is stored", "两棵树：值存放在哪里")


class StoryError(K8sEduError, ValueError):
    """The trace is not from `etcd.run_commands`."""


def story_film(
    trace: Trace,
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    after: int = 0,
    controls: tuple[Control, ...] = (),
) -> Document:
    """Return a run on one store as a document for the stage. The film begins after `after` requests
    have been answered.

    Raises:
        StoryError: the trace is not from `etcd.run_commands`.
    """
    if trace.system != "etcd-store" or trace[0].frame is None:
        raise StoryError(
            f"got a trace of {trace.system!r}, expected a trace from etcd.run_commands."
        )
    answers = [0, *(step.index for step in trace if step.kind in ("answer", "refused"))]
    if not 0 <= after < len(answers):
        raise StoryError(f"got after={after}, expected a number from 0 to {len(answers) - 1}.")
    shown = trace[answers[after] :]
    starts = [step for step in shown if step.kind == "ask"]
    end_us = trace[-1].time_us + 1_000_000
    return Document(
        title=title or TITLE,
        frames=tuple(
            Frame(step.time_us, step.kind, step.actor, two_trees(step.frame, caption=caption(step)))
            for step in shown
            if step.frame
        ),
        bands=tuple(
            Band(
                step.time_us,
                after_us,
                step.detail["command"],
                "blue" if number % 2 == 0 else "sky",
                faint=number % 2 == 1,
            )
            for number, (step, after_us) in enumerate(
                zip(starts, [*(step.time_us for step in starts[1:]), end_us], strict=False)
            )
        ),
        marks=tuple(
            Mark(step.time_us, "cross", Words("refused", "被拒绝"))
            for step in shown
            if step.kind == "refused"
        ),
        jumps=_jumps(shown),
        legend=LEGEND,
        source="\n".join(trace.parameters["lines"]),
        pace="step",
        end_us=end_us,
        language=language,
        theme=theme,
        controls=controls,
        lecture=None if controls else store_lecture(shown, title or TITLE),
    )


def _jumps(shown: Sequence[Step]) -> tuple[Jump, ...]:
    asks = tuple(number for number, step in enumerate(shown) if step.kind == "ask")
    splits = tuple(number for number, step in enumerate(shown) if step.detail.get("splits"))
    buttons = [Jump(Words("request", "请求"), asks)]
    if splits:
        buttons.append(Jump(Words("split", "分裂"), splits))
    return tuple(buttons)


LEGEND = (
    Legend(
        Words(
            "a key in the index, with its revisions (t: deleted)",
            "索引中的键及其 revision（t 表示删除）",
        ),
        role="blue",
    ),
    Legend(
        Words("a record in a page, under its revision", "页中的记录，以 revision 为序"),
        role="grey",
        hollow=True,
    ),
    Legend(Words("the path of the current request", "当前请求经过的路径"), role="orange"),
    Legend(
        Words("a hole left by compaction (dashed)", "压缩留下的空洞（虚线）"),
        role="grey",
        hollow=True,
    ),
)
"""The legend of the film."""
