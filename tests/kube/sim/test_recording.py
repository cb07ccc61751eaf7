import pytest

from k8sedu import kube
from k8sedu.kube.api.examples import DEPLOYMENT
from k8sedu.trace import Frozen, Trace
from k8sedu.trace.sharing import Shared

FAULTS = (
    "at 0s image web:2 crashes after 4s",
    "at 3s crash node-1 until 20s",
    "at 4s expose deployment web --port=80",
    "at 6s set image deployment/web web=web:2",
    "at 8s stop kubelet/node-2 until 16s",
    "at 12s cut off node-3 until 18s",
    "at 22s scale deployment/web --replicas=1",
    "at 24s delete node node-2",
)


def run() -> Trace:
    """Return a run with many faults."""
    return kube.simulate(DEPLOYMENT, commands=FAULTS, duration_s=30, seed=2)


def test_frames_share_only_what_has_not_changed(monkeypatch: pytest.MonkeyPatch) -> None:
    """A frame that shares parts with the previous one equals a frame that is built from scratch."""

    def build(self: Shared, name: str, *values: object) -> Frozen:
        return self._build(*values)

    shared = run()
    monkeypatch.setattr(Shared, "get", build)
    assert shared == run()
    assert len({id(step.frame.nodes["node-1"]) for step in shared if step.frame}) < len(shared) / 4
