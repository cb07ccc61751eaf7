"""Choose the steps of a cluster manager's run that slides show, and describe how the run ends.

Each kind of step gets a role, by which `k8sedu.stage.animation.story` ranks it.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from k8sedu.language import Words, inflect, join_with_commas, plural, say
from k8sedu.stage.animation.lecture import shorten_to_bold_part
from k8sedu.stage.animation.story import Point, Role, choose_steps
from k8sedu.stage.layout.sentence_room import LETTERS_PER_SLIDE_LINE
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.packed_steps import has_frame
from k8sedu.workload.views.line_steps import COMMAND, FAULTS, NO_EFFECT, add_lines
from k8sedu.workload.views.reasons import reason_words

SLIDE_LETTERS = 2 * LETTERS_PER_SLIDE_LINE
PAGE_LETTERS = 220
"""The room for the title and the caption with which a run ends."""
LINES = FAULTS | {NO_EFFECT, COMMAND, "submit", "node_join", "scale", "scorer"}
"""The kinds of steps that a script line or a user causes directly."""
LEADERS = frozenset({"become_leader", "master_elected", "master_ready", "manager_resigned"})
OUTCOMES = frozenset(
    {"place", "refuse", "gate", "bind_failed", "reject_stale", "update_status"}
    | {"nominate", "preempt", "lost", "fail", "delete", "kill_duplicate", "kill", "throttle"}
    | {"refuse_job", "no_master", "no_answer", "order_refused", "node_down", "engine_lost"}
)
DETAILS = frozenset({"offer", "decline", "rescind", "poll", "fetch", "unreachable", "finish"})
TASK = Words("task", "任务")


def find_role(kind: str) -> Role | None:
    """Return the role of a kind of step, or None for routine."""
    if kind in LINES:
        return "line"
    if kind in LEADERS:
        return "leader"
    if kind in OUTCOMES:
        return "outcome"
    return "detail" if kind in DETAILS else None


def find_retries(events: Iterable[tuple[str, str]]) -> Iterator[int]:
    """Yield the indexes of the (kind, task) events that only repeat that a task must wait.

    >>> list(find_retries([("refuse", "a"), ("refuse", "a"), ("place", "a"), ("refuse", "a")]))
    [1]
    """
    waiting: set[str] = set()
    for index, (kind, task) in enumerate(events):
        if kind == "place":
            waiting.discard(task)
        elif kind in {"refuse", "no_master"} and task in waiting:
            yield index
        elif kind in {"refuse", "no_master", "nominate"}:
            waiting.add(task)


def choose_run_steps(steps: Sequence[Step], caption: Callable[[Step], Words]) -> list[Point]:
    """Return the steps to show, each with the bold beginning of its caption."""
    subjects = (step.detail.get("task") or step.detail.get("job", "") for step in steps)
    retries = set(find_retries(zip((step.kind for step in steps), subjects, strict=True)))
    points = [Point(0, "opening", shorten_to_bold_part(caption(steps[0])))]
    for index, step in enumerate(steps):
        if index and index not in retries and (role := find_role(step.kind)):
            points.append(Point(index, role, shorten_to_bold_part(caption(step)), step.kind))
    ending = join_ending(*describe_ending(steps))
    return choose_steps([*points, Point(len(steps) - 1, "ending", ending)])


def steps_with_lines(trace: Trace) -> list[Step]:
    """Return the steps with frames, and one more for each line that has left no step."""
    return [step for step in add_lines(trace) if has_frame(step)]


def describe_ending(
    steps: Sequence[Step],
    noun: Words = TASK,
    explain: Callable[[str], Words] = reason_words,
    *,
    letters: int = SLIDE_LETTERS,
) -> tuple[Words, Words]:
    """Return how these steps end, as a title, and why. `explain` words a scheduler's reason.

    The reasons that would make both together longer than `letters` are only counted.
    """
    frame = steps[-1].expect_frame()
    placed, waiting = placed_and_pending(frame)
    pending = len(waiting)
    placed_subject = f"{plural(placed, noun.en)} {inflect(placed, 'is', 'are')}"
    pending_subject = f"{pending} {inflect(pending, 'is', 'are')}" if pending else "none is"
    title = Words(
        f"In the end, {placed_subject} placed and {pending_subject} pending",
        f"最终已放置{noun.zh} {placed} 个，等待中 {pending} 个",
    )
    return title, _find_obstacle(frame) or _explain_queue(steps, explain, letters - len(title.en))


def placed_and_pending(frame: Any) -> tuple[int, list[str]]:
    """Return the number of placed tasks, and the pending ones.

    The `queue` of a Kubernetes run also has the tasks of unreachable nodes, so its Pods decide.
    """
    pods = (frame.get("more") or {}).get("pods")
    if pods is None:
        return sum(len(machine.tasks) for machine in frame.machines.values()), list(frame.queue)
    # A Pod that is evicted from an unreachable node stays Terminating beside its replacement.
    placed = [
        pod
        for pod in pods.values()
        if pod.node and (pod.phase != "Terminating" or frame.machines[pod.node].up)
    ]
    return len(placed), [pod.task for pod in pods.values() if not pod.node]


def join_ending(title: Words, why: Words) -> Words:
    """Return how a run ends and why as one caption."""
    return say("**{title}.** {why}", "**{title}。** {why}", title=title, why=why)


def _find_obstacle(frame: Frozen) -> Words | None:
    """Return what stops all scheduling. Each manager has its own fields for that."""
    state = frame.get("more") or {}
    # A field that this manager does not have counts as healthy.
    if not all(state.get(field, True) for field in ("ready", "leads")):
        return Words("There is no master.", "现在没有主控。")
    if not all(state.get(field, True) for field in ("manager", "leader")):
        return Words("No manager is in charge.", "没有管理者在工作。")
    if "scheduler" in state and not state["scheduler"].works:
        return Words("The scheduler is down.", "调度器已停止。")
    if "apiserver" in state and not state["apiserver"].works:
        return Words("The API server is down.", "API 服务器已停止。")
    return None


def _explain_queue(
    steps: Sequence[Step], explain: Callable[[str], Words], max_length: int
) -> Words:
    _, pending = placed_and_pending(steps[-1].expect_frame())
    waiting = set(pending)
    if not waiting:
        return Words("The queue is empty.", "队列为空。")
    for step in reversed(steps):
        if step.kind == "place":
            waiting.discard(step.detail.task)  # its earlier refusals are out of date
        elif step.kind == "refuse" and step.detail.get("task") in waiting:
            return _explain_refusal(step.detail.reasons, explain, max_length)
    if any(step.kind == "offer" for step in steps):
        return Words("No suitable offer has been accepted yet.", "还没有合适的邀约被接受。")
    return Words("The scheduler has not decided yet.", "调度器还没有做出决定。")


def _explain_refusal(
    reasons: Mapping[str, int], explain: Callable[[str], Words], max_length: int
) -> Words:
    """List as many reasons as fit, the most frequent first, and always at least one."""
    if not reasons:
        return Words("No machine is available.", "没有可用的机器。")
    by_frequency = sorted(reasons, key=lambda reason: -reasons[reason])
    clauses = [
        say("{x} ({n}×)", "{x}（{n} 台）", x=explain(reason), n=reasons[reason])
        for reason in by_frequency
    ]
    for count in range(len(clauses), 0, -1):
        listed = clauses[:count]
        if omitted := len(clauses) - count:
            listed.append(Words(f"and {omitted} more", f"另有 {omitted} 种原因"))
        sentence = say("Last try: {x}.", "最近一次尝试：{x}。", x=join_with_commas(listed))
        if len(sentence.en) <= max_length:
            break
    return sentence
