"""The storyboard of a lab's film: its beats, their times, and what the layout has to fit.

A beat is a group of steps with one caption. When the user acts in a lab, the run forks: the new run
begins like the old one. Only the steps from the fork on are read again, so the cost does not grow
with the length of the run.

Left out: custom controllers, whose beats depend on later steps. A lab has none.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Hashable, Iterator, Sequence
from dataclasses import replace
from itertools import compress, count
from operator import attrgetter, is_not, itemgetter
from typing import NamedTuple

from k8sedu.kube.views.cluster.beats import MOMENT_US, Beat, beats
from k8sedu.kube.views.cluster.layout import last_used
from k8sedu.kube.views.cluster.names import object_of
from k8sedu.kube.views.cluster.traffic import add_traffic_counts
from k8sedu.trace import Frozen, Step, Trace


class Storyboard(NamedTuple):
    """What a film needs to know about a whole run."""

    run: Trace
    trace: Trace
    """The run with its traffic in the frames."""
    told: tuple[Beat, ...] = ()
    """The beats that the film shows."""
    times: tuple[int, ...] = ()
    """The time at which each beat is shown."""
    firsts: tuple[tuple[Hashable, Step], ...] = ()
    """Each fact that a layout depends on, such as a node, with the first step that has it."""
    pod_writes: tuple[tuple[str, int], ...] = ()
    """The Pod and the index of each step that writes one."""
    kept: int = 0
    """The number of beats that were reused from the previous storyboard."""

    @property
    def highlights(self) -> Trace:
        """The few steps that give the same layout as the whole run."""
        steps = {step.index: step for _, step in self.firsts}
        return replace(self.trace, steps=(*steps.values(), self.trace[-1]))

    def pods_written(self, step: int) -> dict[str, int]:
        """Return Pod → the last step before this one that wrote it."""
        count_before = bisect_left(self.pod_writes, step, key=itemgetter(1))
        return dict(self.pod_writes[:count_before])


def storyboard(
    run: Trace,
    select: Callable[[tuple[Beat, ...]], Sequence[Beat]],
    before: Storyboard | None = None,
) -> Storyboard:
    """Return the storyboard of a run.

    Args:
        run: a run of a cluster with frames.
        select: returns those of the given beats that the film shows.
        before: the storyboard, with the same selection, of a run that begins like this one.
    """
    start = 0 if before is None else _count_shared_steps(before.run, run)
    before = before or Storyboard(run, run)
    trace = add_traffic_counts(run, kept=before.trace[:start])
    reused_beats = bisect_left(before.told, start, key=lambda beat: beat.step.index)
    new_beats = select(beats(trace, start=start))
    first_steps = {fact: step for fact, step in before.firsts if step.index < start}
    reused_writes = bisect_left(before.pod_writes, start, key=itemgetter(1))
    writes = list(before.pod_writes[:reused_writes])
    for step in trace[start:]:
        previous_frame = trace[step.index - 1].expect_frame() if step.index else Frozen()
        for fact in _list_layout_facts(step, previous_frame):
            first_steps.setdefault(fact, step)
        kind, key = object_of(step)
        if kind == "Pod":
            writes.append((key, step.index))
    times = compute_beat_times(
        trace, new_beats, after_us=before.times[reused_beats - 1] if reused_beats else -1
    )
    all_beats = (*before.told[:reused_beats], *new_beats)
    all_times = (*before.times[:reused_beats], *times)
    return Storyboard(
        run,
        trace,
        told=all_beats,
        times=all_times,
        firsts=tuple(first_steps.items()),
        pod_writes=tuple(writes),
        kept=reused_beats,
    )


def compute_beat_times(
    trace: Trace, film_beats: Sequence[Beat], *, after_us: int = -1
) -> Iterator[int]:
    """Yield the simulated time at which each beat is shown. If two beats happen at the same time,
    the second one is shown a microsecond later, so that its message is visible. `after_us` is the
    time of the previous beat, or -1 if there is none.
    """
    time_us = after_us
    for beat in film_beats:
        time_us = max(trace[beat.last].time_us, time_us + 1)
        yield time_us


def _count_shared_steps(old: Trace, new: Trace) -> int:
    """Return the length of a prefix that looks the same in both runs and does not end in the middle
    of a beat.
    """
    last = min(len(old), len(new)) - 1
    # A fork shares its step objects, so only steps that are not identical need to be compared.
    unshared_indexes = compress(count(), map(is_not, old.steps, new.steps))
    start = next((index for index in unshared_indexes if old[index] != new[index]), last)
    start = min(start, _find_step_awaiting_report(new, start))
    while start:
        next_us = min(old[start].time_us, new[start].time_us)
        if next_us > new[start - 1].time_us + MOMENT_US:
            break  # no beat spans a pause this long
        start -= 1
    return start


def _find_step_awaiting_report(trace: Trace, end: int) -> int:
    """Return the first step before `end` whose frame takes its numbers from a later report about
    traffic, or `end`. Such a step cannot be reused, because the fork may change that report.
    """
    reports = trace.where("traffic")
    reports = reports[: bisect_left(reports, end, key=attrgetter("index"))]
    last_report_index = {step.detail.service: step.index for step in reports}
    answers = trace.where("answered") if last_report_index else ()
    # An "answered" step uses the next report about its Service; see `add_traffic_counts`.
    waiting = (
        step.index
        for step in answers
        if step.index > last_report_index.get(step.detail.service, end)
    )
    return next(waiting, end)


def _list_layout_facts(step: Step, previous_frame: Frozen) -> Iterator[Hashable]:
    """Yield what `layout.layout_of` and `ordinals.plan_of` read in a step, unless the frame before
    has it too. Facts are only compared with each other, to find the steps that add something new.
    """
    frame = step.expect_frame()
    if step.kind == "fault":
        yield "fault", step.actor
    if step.actor == "kubectl" and object_of(step)[0] == "Node":
        yield "changed", object_of(step)[1]
    if step.kind == "traffic":
        yield "traffic"
    yield "services", len(frame.services)
    # Frames share their unchanged parts, so identity is a cheap test for a change.
    if frame.nodes is not previous_frame.get("nodes"):
        for name, node in frame.nodes.items():
            yield "slots", name, last_used(node.slots)
    pods_changed = frame.pods is not previous_frame.get("pods")
    if pods_changed or frame.get("custom") is not previous_frame.get("custom"):
        owners = dict.fromkeys(pod.owner for pod in frame.pods.values())
        yield "owners", len(owners), tuple(frame.get("custom", ()))
        for pod in frame.pods.values():
            yield "pod", pod.owner, pod.node, pod.images
    for key, stateful_set in frame.get("stateful", Frozen()).items():
        yield (
            "stateful",
            key,
            stateful_set.start,
            stateful_set.replicas,
            stateful_set.images,
            stateful_set.claims,
        )
