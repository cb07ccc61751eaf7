"""The pictures that a lab can show instead of the whole cluster. This module loads on first use."""

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import replace
from operator import attrgetter

from k8sedu.errors import choices
from k8sedu.kube.api.kinds import KINDS_BY_ALIAS
from k8sedu.kube.apiserver.object_history import SubjectError, Version
from k8sedu.kube.lab.following import PARTS, gather_facts
from k8sedu.kube.lab.plan import Plan, Runs
from k8sedu.kube.proxy.service_states import Request, Snapshot
from k8sedu.kube.scheduler.explain.observed_attempt import ObservedAttempt
from k8sedu.kube.sim.observing.memory import MemoryObserver
from k8sedu.kube.sim.observing.repetition import ObjectObserver
from k8sedu.kube.views.journey.choice import choose_subject
from k8sedu.kube.views.recent_curves import RECENT_US, load_film, memory_film
from k8sedu.stage.animation.document import Document, Frame, LazyFrames

RECORDS = (Version, Request, Snapshot, ObservedAttempt)
"""The immutable types that observers collect. A checkpoint does not need to look inside them."""


def draw_close_up(
    runs: Runs, plan: Plan, view: str, only: str | None, since_us: int, *, is_whole: bool = False
) -> Document:
    """Return a picture of what has happened since the last line of a plan, or with `is_whole`
    since `since_us`. `only` names the Pod, workload or Service to show.

    Raises:
        SubjectError, ScalingError: the run has nothing to show in this picture.
    """
    trace = runs.run(plan)
    end_us = trace.duration_us
    last_line_us = plan.lines[-1].at_us if plan.lines and not is_whole else 0
    first_us = max(since_us, end_us - RECENT_US)
    start_us = min(max(last_line_us, first_us), end_us)
    if view == "scaling":
        return load_film(trace, _to_object_key(only) if only else "", start_us=start_us)
    if view == "memory":
        (observer,) = runs.observe(plan, [MemoryObserver])
        return _draw_memory(observer, only, first_us=first_us, start_us=start_us)
    # The remaining views, routing and scheduling, each follow one object through the run.
    part = PARTS[view]
    objects, observer = runs.observe(plan, [ObjectObserver, part.observe], RECORDS)
    subject = choose_subject(gather_facts(trace, objects), only, part.kind).subject
    if view == "routing":
        return part.draw(observer.copy_since(start_us), subject, start_ms=start_us / 1_000)
    film = part.draw(observer, subject)
    phone_frames = film.phone and _move_frames(film.phone, end_us)
    frames = _move_frames(film.frames, end_us)
    return replace(film, frames=frames, phone=phone_frames, marks=(), bands=(), pace="step")


def _to_object_key(only: str) -> str:
    """Return NAMESPACE/NAME for a name with or without its kind and namespace."""
    kind, _, after_slash = only.partition("/")
    name = after_slash if after_slash and kind.lower() in KINDS_BY_ALIAS else only
    return name if "/" in name else f"default/{name}"


def _draw_memory(
    observer: MemoryObserver, only: str | None, *, first_us: int, start_us: int
) -> Document:
    latest_sample = observer.take_sample()
    first_index = bisect_left(observer.samples, first_us, key=attrgetter("time_us"))
    samples = [*observer.samples[first_index:], latest_sample]
    workloads = sorted({name for sample in samples for name in sample.workloads})
    names = [name for name in workloads if not only or name == _to_object_key(only)]
    if not names:
        advice = choices(workloads, nothing="no Pod is running")
        raise SubjectError(f"there are no measurements of {only or 'memory'}{advice}")
    return memory_film(samples, names, start_us=start_us)


def _move_frames(frames: Sequence[Frame], time_us: int) -> LazyFrames:
    """Give all frames the same time, the end of the run. A command runs at the time of the frame on
    screen, so it would otherwise fork the run in the Pod's past.
    """
    return LazyFrames(len(frames), lambda: (frame._replace(time_us=time_us) for frame in frames))
