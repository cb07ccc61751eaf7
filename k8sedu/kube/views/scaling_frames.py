"""Frames for a run of `kube.autoscale` that was saved before 0.8.0, and so has none."""

from dataclasses import replace

from k8sedu.kube.sim.autoscaling_frames import build_frame
from k8sedu.trace import Trace


def add_scaling_frames(trace: Trace) -> Trace:
    """Return the run with the Pods that its steps report, but without decisions."""
    if not len(trace) or trace[0].frame is not None:
        return trace
    spec = trace.parameters.hpa.spec
    replicas = spec["minReplicas"]
    ready = replicas
    steps = []
    for step in trace:
        replicas = step.detail.get("wanted", replicas)
        ready = min(step.detail.get("pods", ready), replicas)
        frame = build_frame(spec, replicas=replicas, ready=ready, decision=None)
        steps.append(step._replace(frame=frame))
    return replace(trace, steps=tuple(steps))
