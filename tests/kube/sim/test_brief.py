"""A brief run ends as the complete run of the same cluster does."""

from itertools import pairwise

import pytest

from k8sedu.kube.sim import LiveCluster
from k8sedu.kube.sim.brief import BriefRun, FilmedRolloutRun, FilmedRun, RolloutRun
from k8sedu.kube.sim.settings import Settings
from k8sedu.kube.views.cluster.film import film as kube_film

LINES = [
    "at 0s create deployment web --image=web:1 --replicas=3",
    "at 0s expose deployment web --port=80",
    "at 5s crash kube-apiserver until 6s",
    "at 0s image web:2 serves after 3s, crashes after 6s",
    "at 8s set image deployment/web web=web:2",
    "at 12s delete pod --all",
]
ROLLOUT = [line for line in LINES if "crash " not in line]


@pytest.mark.parametrize(("made", "lines"), [(BriefRun, LINES), (RolloutRun, ROLLOUT)])
def test_a_brief_run_has_the_same_pods_and_loses_the_same_requests(
    made: type[BriefRun], lines: list[str]
) -> None:
    """The names, addresses and states of Pods are equal at the end, and so are the times at which
    they changed.
    """
    runs = [
        kind(Settings(nodes=2, etcd_members=0), seed=3, files={}) for kind in (LiveCluster, made)
    ]
    for run in runs:
        run.go_on(lines, until_us=25_000_000)
    whole, brief = (run.trace() for run in runs)
    last, frame = whole[-1].expect_frame(), brief[-1].expect_frame()
    assert (last.pods, last.deployments) == (frame.pods, frame.deployments)
    service = last.services["default/web"]
    assert (service.answered, service.lost) == tuple(frame.services["default/web"].values())
    assert service.lost
    assert runs[0].cluster.recording.steps_taken == runs[1].cluster.recording.steps_taken
    changes = [
        [
            step.time_us
            for before, step in pairwise(trace)
            if before.expect_frame().pods != step.expect_frame().pods
        ]
        for trace in (whole, brief)
    ]
    assert changes[0] == changes[1]


def test_a_filmed_rollout_has_the_film_of_the_complete_run() -> None:
    """Feedback relies on this, so a film that begins to show events or revisions fails here."""
    films = []
    for kind in (LiveCluster, FilmedRun, FilmedRolloutRun):
        run = kind(Settings(nodes=2, etcd_members=0), seed=3, files={})
        run.go_on(ROLLOUT, until_us=25_000_000)
        films.append(kube_film(run.trace()))
    assert films[0] == films[1] == films[2]
    assert "lost" in {frame.kind for frame in films[1].frames}


def test_a_rollout_is_the_same_without_requests() -> None:
    """Without clients, EndpointSlices are not updated, and the Pods still have the same names and
    states.
    """
    runs = [
        RolloutRun(Settings(nodes=2, etcd_members=0, requests_per_s=rate), seed=3, files={})
        for rate in (5, 0)
    ]
    for run in runs:
        run.go_on(ROLLOUT, until_us=25_000_000)
    asked, quiet = (
        [(step.time_us, step.expect_frame().pods) for step in run.trace()] for run in runs
    )
    assert asked == quiet
    assert runs[1].cluster.recording.steps_taken < runs[0].cluster.recording.steps_taken
