"""Read the kubelets' findings (`kube.sim.finding_record`) from the frames of a cluster's run."""

from k8sedu.trace import Frozen


def read_findings(frame: Frozen | None, node: str, pod: str, time_us: int) -> Frozen | None:
    """Return container → topic → finding for a Pod at a time up to that of the frame. The result is
    None if the frame does not reach back that far, or is from a release before 0.9.0.
    """
    machine = (frame or Frozen()).get("nodes", Frozen()).get(node, Frozen())
    versions = machine.get("findings", Frozen()).get(pod, ())
    known = (subjects for time_ms, subjects in reversed(versions) if 1_000 * time_ms <= time_us)
    return next(known, None)
