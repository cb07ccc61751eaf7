"""The five stairs from a command to a working Pod: the new number is stored, a Pod is created, it
gets a node, its container runs, and it receives requests.

Each program takes the Pod up one stair. If a program is stopped, the Pod does not reach that
program's stair.
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

import pandas as pd
from matplotlib.axes import Axes

from k8sedu.language import Words
from k8sedu.stage.plots import charts
from k8sedu.stage.plots.plain_text import keep_text_plain
from k8sedu.stage.scenes.theme import Theme, colour
from k8sedu.trace import Step, Trace

STAIRS = (
    Words("stored", "已保存"),
    Words("created", "已创建"),
    Words("scheduled", "已调度"),
    Words("running", "在运行"),
    Words("gets requests", "收到请求"),
)
HAPPENED = (
    Words("the new number was stored", "新的数量已保存"),
    Words("the Pod was created, without a node", "Pod 已创建，还没有节点"),
    Words("a node was chosen", "选好了节点"),
    Words("the Pod was ready", "Pod 就绪"),
    Words("requests were sent to it", "开始收到请求"),
)
HEAD = (
    Words("after your command", "命令之后"),
    Words("what happened", "发生了什么"),
    Words("which program did it", "由哪个程序完成"),
)
TITLE = Words(
    "The work stops at the stage whose component is down", "哪个组件停止，工作就停在哪个阶段"
)


class Climb(NamedTuple):
    """A stair that the new Pod has reached, with the time and the program."""

    stair: int
    time_us: int
    actor: str


def climbs(trace: Trace, *, since_s: float) -> list[Climb]:
    """Return the stairs that were reached after a command, in order.

    Args:
        trace: a run of `kube.simulate` with frames.
        since_s: the time of the command that asks for one more Pod.
    """
    return [
        Climb(stair, step.time_us, step.actor)
        for stair, step in enumerate(_find_stair_steps(trace, round(since_s * 1e6)))
    ]


def _find_stair_steps(trace: Trace, since_us: int) -> Iterator[Step]:
    """Yield the step of each stair, until one is missing."""
    # All searches share this iterator, so each one continues where the previous one stopped.
    steps = iter([step for step in trace if step.time_us >= since_us])

    def find_next(kind: str, prefix: str = "") -> Step | None:
        return next((step for step in steps if _matches_step(step, kind, prefix)), None)

    stored = find_next("update", "Deployment/")
    created = find_next("create", "Pod/") if stored else None
    if stored is None or created is None:
        yield from filter(None, [stored])
        return
    yield stored
    yield created
    pod = str(created.detail.object)
    bound = find_next("bind", pod)
    ready = next(
        (step for step in steps if _matches_step(step, "status", pod) and _is_ready(step, pod)),
        None,
    )
    routed = find_next("synced") if ready else None
    yield from filter(None, [bound, ready, routed])


def _matches_step(step: Step, kind: str, prefix: str) -> bool:
    return step.kind == kind and str(step.detail.get("object", "")).startswith(prefix)


def _is_ready(step: Step, pod: str) -> bool:
    pod_frame = step.frame.pods.get(pod.removeprefix("Pod/")) if step.frame else None
    return bool(pod_frame and pod_frame.ready)


def climb_table(trace: Trace, *, since_s: float) -> pd.DataFrame:
    """Return a table of the stairs that a new Pod has reached, with their times and the programs
    that took the Pod there.

    Columns, in the chosen language: the time after the command, such as `6 ms`; what happened; and
    the program. All are str.
    """
    rows = []
    for climb in climbs(trace, since_s=since_s)[1:]:
        elapsed_ms = round((climb.time_us - since_s * 1e6) / 1000)
        component = climb.actor.partition("/")[0]
        rows.append((f"{elapsed_ms:,} ms", HAPPENED[climb.stair].in_(), component))
    return pd.DataFrame(rows, columns=[name.in_() for name in HEAD])


@keep_text_plain()
def staircase(
    runs: Mapping[str, Trace],
    ax: Axes | None = None,
    *,
    since_s: float,
    language: str | None = None,
    theme: Theme = "light",
) -> Axes:
    """Draw how many stairs a new Pod climbs in each run, as one bar per run.

    Args:
        runs: the name of each run, such as the program that was stopped, and the run.
        ax: where to draw; by default, a new figure.
        since_s: the time of the command in all runs.
        language: "en" or "zh".
        theme: "light" or "dark".
    """
    reached = {name: len(climbs(run, since_s=since_s)) for name, run in runs.items()}
    ax = charts.axes(
        ax, title=TITLE.in_(language), theme=theme, size=(7.6, max(2.0, 0.46 * len(runs) + 1.0))
    )
    with charts.style(theme):
        for row, count in enumerate(reached.values()):
            ax.barh(row, count, height=0.5, color=colour("blue", theme))
            ax.barh(row, 5, height=0.5, fill=False, edgecolor=colour("line", theme))
            if count < len(STAIRS):
                ax.text(count + 0.1, row, "×", va="center", color=colour("vermillion", theme))
    ax.set_yticks(range(len(reached)), list(reached))
    ax.set_xticks([stair + 0.5 for stair in range(5)], [name.in_(language) for name in STAIRS])
    ax.set_xlim(0, len(STAIRS))
    ax.set_ylim(len(reached) - 0.5, -0.5)
    ax.tick_params(length=0)
    return ax
