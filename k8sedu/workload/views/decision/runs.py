"""What the recorded runs of Borg and kube-scheduler have in common: tasks, machines, verdicts and
captions.
"""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import zip_longest

from k8sedu.language import Words, plural
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.workload.frames import ScheduleFrame
from k8sedu.workload.placements import select_placements
from k8sedu.workload.resources import NAMES
from k8sedu.workload.views.decision.board import MAX_ROWS, Amounts, Hidden, Moment, limit_names
from k8sedu.workload.views.film import ScheduleError
from k8sedu.workload.views.overlay import expect_run_of
from k8sedu.workload.views.points import placed_and_pending

ROLES = ("blue", "purple", "grey", "green", "sky", "yellow")
"""The colors of tasks. Orange is for the task that acts, and vermillion for failures."""
OPENERS = frozenset({"a", "it", "its", "the", "they", "some", "one", "no"})
"""Words that get a capital letter when a caption begins with them. Names keep their spelling."""

type Verdicts = Mapping[str, tuple[str, float | None]]
"""Machine → the reason against it or "", and its score or None."""


def expect_frames(trace: Trace, system: str) -> None:
    """Check that a trace is a run of this system, with frames.

    Raises:
        ScheduleError: it is not.
    """
    expect_run_of(trace, system, made_by=f"{system}.simulate")
    if "jobs" not in trace.parameters or not len(trace) or trace[0].frame is None:
        raise ScheduleError(
            f"got a trace of {trace.system!r} without a schedule or without frames, expected a"
            " manager's run with frames"
        )


def select_moments(
    trace: Trace, moments: Iterable[Moment], only: str | Iterable[str] | None
) -> list[Moment]:
    """Return the moments about some tasks, jobs or Pods, or about the tasks of some machines.

    Raises:
        WorkloadError, ScheduleError: a name is unknown, or nothing happens to it.
    """
    if only is None:
        return list(moments)
    placements = select_placements(trace, only)
    names = {
        name
        for placement in placements
        for name in (placement.task, placement.job, placement.pod)
        if name
    }
    steps = set()
    for step in trace:
        subjects = (str(step.detail.get(key, "")) for key in ("task", "job", "pod", "by"))
        if any(subject.removeprefix("default/") in names for subject in subjects):
            steps.add(step.index)
            if step.kind == "preempt" and trace.system == "borg":
                # Borg's victims are shown in the decision for the task that takes their place.
                steps.add(
                    next(later.index for later in trace[step.index :] if later.kind == "place")
                )
    selected = [moment for moment in moments if moment.step in steps or moment.kind == "begin"]
    if not selected:
        raise ScheduleError(f"nothing happens to {only!r} in this run")
    return selected


def count_mean_objects(trace: Trace, moments: Sequence[Moment]) -> float:
    """Return how many machines and tasks these moments have on average."""
    frames = [trace[moment.step].expect_frame() for moment in moments]
    return sum(len(frame.machines) + len(frame.tasks) for frame in frames) / len(frames)


def resources_of(parameters: Frozen) -> tuple[str, ...]:
    """Return the resources that get a bar: the cores, and whatever else a job requests."""
    requested = {name for job in parameters.jobs.values() for name in job.request}
    return tuple(name for name in NAMES if name in requested or name == "cpu")


def vector(amounts: Mapping[str, int], resources: Sequence[str]) -> Amounts:
    """Return named amounts in the order of the bars."""
    return tuple(amounts.get(name, 0) for name in resources)


def user_colors(jobs: Mapping[str, Frozen]) -> dict[str, str]:
    """Return the color of each user."""
    users = dict.fromkeys(job.user for job in jobs.values())
    return {user: ROLES[index % len(ROLES)] for index, user in enumerate(users)}


def rank_by_relevance(verdicts: Verdicts) -> list[str]:
    """Order the machines by how well they explain a decision. Each round takes the best remaining
    feasible machine, and one rejected machine for each reason.

    >>> rank_by_relevance(
    ...     {"a": ("full", None), "b": ("full", None), "c": ("", 1.0), "d": ("", 2.0)}
    ... )
    ['d', 'a', 'c', 'b']
    """
    feasible: list[str] = []
    groups = {"": feasible}
    for name, (reason, _) in verdicts.items():
        groups.setdefault(reason, []).append(name)
    feasible.sort(key=lambda name: -(verdicts[name][1] or 0))  # by score, the highest first
    if feasible:
        # The lowest score comes third: the contrast shows what the best machines have in common.
        feasible.insert(2, feasible.pop())
    rounds = zip_longest(*(group[:MAX_ROWS] for group in groups.values()))
    return [name for round_names in rounds for name in round_names if name is not None]


def rows_for(names: Sequence[str], first: Iterable[str]) -> tuple[list[str], Hidden]:
    """Return the machines that get a row, and the count of the others."""
    visible = limit_names(names, first, MAX_ROWS)
    return visible, Hidden(len(names) - len(visible))


def count_hidden_verdicts(hidden: Hidden, verdicts: Verdicts, visible: Iterable[str]) -> Hidden:
    """Return the count of the machines without a row, after they have been checked."""
    visible_names = set(visible)
    reasons = [reason for name, (reason, _) in verdicts.items() if name not in visible_names]
    feasible = reasons.count("")
    return hidden._replace(feasible=feasible, rejected=len(reasons) - feasible)


def describe_task_counts(frame: ScheduleFrame, noun: Words) -> Words:
    """Return a sentence with the numbers of running and pending tasks."""
    running, waiting = placed_and_pending(frame)
    pending = len(waiting)
    return Words(
        f"{plural(running, noun.en)} placed, {pending} pending.",
        f"已放置{noun.zh} {running} 个，等待中 {pending} 个。",
    )


def remove_bold(sentence: Words) -> Words:
    """Return a sentence without bold parts, which would compete with the title above it."""
    english, chinese = (text.replace("**", "") for text in sentence)
    return Words(english, re.sub(r"(?<=[：。，？]) ", "", chinese))


def list_names(step: Step) -> set[str]:
    """Return the names with which the caption of a step can begin."""
    targets = step.detail.line.targets if "line" in step.detail else ()
    values = (step.actor, *targets, *step.detail.values())
    return {value.removeprefix("default/") for value in values if isinstance(value, str)}


def split_title_and_caption(
    sentence: Words, otherwise: Words, names: Collection[str] = ()
) -> tuple[Words, Words]:
    """Split a sentence with a bold beginning into a title and a caption. If nothing follows the
    bold part, the caption is `otherwise`. `names` keep their spelling, even a Pod called "a".

    >>> title, caption = split_title_and_caption(
    ...     Words("**m1 fails:** it is off.", "**m1 失效：** 已关机。"), Words("", "")
    ... )
    >>> title.en, caption.en
    ('m1 fails', 'It is off.')
    """
    titles = []
    captions = []
    for text, fallback in zip(sentence, otherwise, strict=True):
        _, bold, remainder = text.split("**", 2)
        remainder = remainder.strip()
        titles.append(bold.rstrip(" .:,。：，"))
        if not remainder.strip(".。"):
            captions.append(fallback)
        elif bold[-1] in ".:。：，":
            # The bold part is complete, so the remainder can stand alone.
            captions.append(
                remainder[0].upper() + remainder[1:]
                if remainder.split()[0] in OPENERS.difference(names)
                else remainder
            )
        else:
            # The sentence runs on after its bold part, so the caption needs all of it.
            captions.append(text.replace("**", ""))
    return Words(*titles), Words(*captions)
