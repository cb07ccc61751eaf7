"""The data of charts: the states of each Pod in a run over time, and the number of a Deployment's
Pods at any time.

Left out: container restarts, which do not create a new Pod.
"""

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.views.cluster.names import find_in_frame
from k8sedu.kube.views.looks import pod_state
from k8sedu.language import plural
from k8sedu.trace import Frozen, Step, Trace


class RunError(K8sEduError, ValueError):
    """Raised if a run cannot be drawn."""


class Span(NamedTuple):
    """A period in which a Pod is in one state."""

    key: str
    owner: str
    node: str
    state: str
    """One of `looks.POD_LOOKS`."""
    start_us: int
    end_us: int


class Count(NamedTuple):
    """The number of a Deployment's Pods from a point in time onward, by ReplicaSet and without
    terminating Pods.
    """

    time_us: int
    least: int
    """How many Pods a rollout must keep available."""
    most: int
    """How many Pods a rollout may have, including the surge."""
    ready: Counter[str]
    others: Counter[str]
    """The Pods that are not ready."""


def spans(trace: Trace) -> list[Span]:
    """Return the states of every Pod over time, in the order of their creation; O(steps × Pods).

    Raises:
        RunError: the trace is not a run of `kube.simulate`, or has no frames.
    """
    open_spans: dict[str, Span] = {}
    by_pod: dict[str, list[Span]] = {}
    for step in changes(trace):
        frame = step.frame or Frozen()
        for key, pod in frame.pods.items():
            state = pod_state(pod, frame.nodes.get(pod.node))
            before = open_spans.get(key)
            if before is None or (before.state, before.node) != (state, pod.node):
                _close_span(by_pod, open_spans.pop(key, None), step.time_us)
                open_spans[key] = Span(
                    key, pod.owner, pod.node, state, start_us=step.time_us, end_us=step.time_us
                )
        for key in [key for key in open_spans if key not in frame.pods]:
            _close_span(by_pod, open_spans.pop(key), step.time_us)
    for span in open_spans.values():
        _close_span(by_pod, span, trace.duration_us)
    return [span for pod_spans in by_pod.values() for span in pod_spans]


def _close_span(by_pod: dict[str, list[Span]], span: Span | None, time_us: int) -> None:
    if span is not None:
        by_pod.setdefault(span.key, []).append(span._replace(end_us=time_us))


def changes(trace: Trace) -> Iterator[Step]:
    """Yield the steps that change Pods, nodes or the desired number of Pods.

    Raises:
        RunError: the trace is not a run of `kube.simulate`, or has no frames.
    """
    if trace.system != "kube" or not len(trace) or trace[0].frame is None:
        raise RunError(
            f"got a run of {trace.system!r} with {plural(len(trace), 'step')}, expected a run from"
            " kube.simulate with frames"
        )
    previous_state = None
    for step in trace:
        frame = step.frame or Frozen()
        state = (frame.pods, frame.deployments, [node.has_power for node in frame.nodes.values()])
        if state != previous_state:
            yield step
        previous_state = state


def counts(trace: Trace, deployment: str) -> list[Count]:
    """Return the number of Pods of a Deployment at each change.

    Args:
        trace: a run of `kube.simulate` with frames.
        deployment: the name of the Deployment, with its namespace unless that is `default`; if
            empty, the first Deployment in the run.

    Raises:
        RunError: the run has no such Deployment, or no frames.
    """
    key = deployment_key(trace, deployment)
    pod_counts = []
    for step in changes(trace):
        limits = find_in_frame(step.frame, "Deployment", key)
        frame = step.frame or Frozen()
        if not limits:
            continue
        ready = Counter[str]()
        others = Counter[str]()
        for pod in frame.pods.values():
            replica_set = find_in_frame(frame, "ReplicaSet", pod.owner.partition("/")[2])
            # Check the phase, not the state: a terminating Pod on a lost node has the state Gone.
            if replica_set.get("owner") != f"Deployment/{key}" or pod.phase == "Terminating":
                continue
            if pod_state(pod, frame.nodes.get(pod.node)) == "Ready":
                ready[pod.owner] += 1
            else:
                others[pod.owner] += 1
        pod_counts.append(Count(step.time_us, limits.least, limits.most, ready, others))
    return pod_counts


def deployment_key(trace: Trace, name: str) -> str:
    """Return the key (`namespace/name`) of a Deployment in the run.

    Raises:
        RunError: the run has no Deployment, or no frames.
    """
    return object_key(trace, "deployments", "Deployment", name)


def object_key(trace: Trace, group: str, kind: str, name: str) -> str:
    """Return the key (`namespace/name`) of an object in the run. By default, return the key of the
    first one.
    """
    keys = dict.fromkeys(
        key for step in changes(trace) for key in (step.frame or Frozen()).get(group, ())
    )
    requested_key = name if "/" in name or not name else f"default/{name}"
    found_key: str | None = next(
        (key for key in keys if key == requested_key or not requested_key), None
    )
    if found_key is None:
        problem = f"got the {kind} {name!r}" if name else f"got a run without a {kind}"
        raise RunError(f"{problem}, expected {', '.join(keys) or 'a run that creates one'}")
    return found_key
