"""The tables of a cluster's run, and its nodes at one moment. Each joins an observer to a view."""

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace
from math import nan
from typing import Any

from k8sedu.errors import warn_user
from k8sedu.kube.api.objects import Node
from k8sedu.kube.lab.following import scheduling_animation
from k8sedu.kube.proxy.views.in_cluster.request_table import tabulate_requests
from k8sedu.kube.sim.observing.repetition import (
    ObjectObserver,
    RepetitionError,
    cut_run,
    observe_run,
)
from k8sedu.kube.sim.observing.requests import RequestObserver
from k8sedu.kube.sim.observing.schedule import MomentObserver, PlacementObserver, ScoreObserver
from k8sedu.kube.views.schedule.moment import draw_moment
from k8sedu.kube.views.schedule.placements import follow_pods, follow_recorded_pods
from k8sedu.kube.views.schedule.tables import Table, tabulate_placements, tabulate_scores
from k8sedu.stage.animation.document import Document
from k8sedu.trace import Step, Trace
from k8sedu.trace.view_options import takes


@takes("only")
def placement_table(run: Trace, *, only: str | Iterable[str] | None = None) -> Table:
    """Return a row for each Pod, with the columns of a run of kube-scheduler.

    The outcome `running` means that the Pod holds resources on a node. `status` is what kubectl
    shows at the end of the run, such as ImagePullBackOff, and `image` identifies the revision.
    """
    observer = PlacementObserver()
    unknown: dict[str, float] = {}
    try:
        observe_run(run, observer)
    except RepetitionError:
        if "pods" not in (run[-1].frame or ()):
            raise
        warn_user("this run cannot be repeated, so the table lacks requests and priorities.")
        unknown = dict.fromkeys(("priority", "cpu_cores", "memory_gib"), nan)
        pods = follow_recorded_pods(run)
        nodes = list(run[-1].expect_frame().nodes)
    else:
        pods = follow_pods(observer.versions, observer.refusals, observer.preemptors)
        nodes = [write.object.name for write in observer.versions if isinstance(write.object, Node)]
    table = tabulate_placements(pods, nodes, only=only, end_us=run.duration_us)
    return table.assign(**unknown)


def score_table(run: Trace) -> Table:
    """Return a row for each decision and examined node, as for a run of kube-scheduler."""
    observer = ScoreObserver()
    observe_run(run, observer)
    return tabulate_scores(observer.attempts)


def request_table(run: Trace) -> Table:
    """Return a row for each request of the built-in clients, from a Service's first answer on.

    A Service that never answers has all its requests. The outcome is `answered`, `lost`,
    `rejected` or `dropped`. With `requests to`, the client `outside` has a row for each outcome in
    five seconds, and the column `requests` says how many requests a row stands for.
    """
    observer = RequestObserver()
    observe_run(run, observer)
    return tabulate_requests(observer.requests, run.where("traffic"))


def scheduling_moment(
    run: Trace, at: Step | int, *, only: str | Iterable[str] | None = None, **options: Any
) -> Document:
    """Return the nodes with their Pods after a step, or at a time in microseconds.

    The step of a binding also shows the scores that have led to it.
    """
    time_us = at.time_us if isinstance(at, Step) else at
    past = cut_run(run, time_us)
    steps = past.steps[: at.index + 1] if isinstance(at, Step) else past.steps
    # Observers do not receive the step that ends a run.
    last = next(step for step in reversed(steps) if step.kind not in {"end", "violation"})
    if isinstance(at, Step) and at.kind == "bind" and only is None:
        with suppress(RepetitionError):  # that animation cannot repeat your own controllers
            return scheduling_animation(past, **options | {"only": at.detail.object})
    observer = MomentObserver(last.index)
    focus = None
    if only is None:
        observe_run(past, observer)
    else:
        # The name may be that of an object which is created later.
        objects = ObjectObserver()
        observe_run(run, observer, objects)
        histories = objects.histories
        focus = {pod.latest.key for pod in histories.list_pods(histories.find(only))}
    film = draw_moment(run, observer.state, last=last, time_us=time_us, focus=focus)
    return replace(film, **options)
