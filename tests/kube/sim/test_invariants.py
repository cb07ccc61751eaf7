"""Tests for the invariants of a cluster: no fault violates them, but a controller without one of
its rules does.
"""

from itertools import pairwise

import pytest
from support.user_commands import FILES, run_random_session

from k8sedu import kube
from k8sedu.kube.api.examples import DEPLOYMENT
from k8sedu.kube.sim.invariant_scopes import SCOPES
from k8sedu.kube.sim.invariants import INVARIANTS, broken_by, violations
from k8sedu.trace import Frozen, Step


def test_no_fault_breaks_a_promise() -> None:
    """With random commands, crashes and slow watches, every invariant holds at every step."""
    assert kube.find_violation(seed=3, tries=3) is None


LATE = {
    "undone while a ReplicaSet reports a Pod that it has deleted": (
        6,
        "at 1175ms rollout restart",
        "at 3849ms rollout undo",
    ),
    "paused while its controllers have yet to hear of each other": (
        0,
        "at 7676ms rollout restart",
        "at 9041ms rollout pause",
    ),
}


@pytest.mark.parametrize(("seed", "first", "then"), LATE.values(), ids=LATE)
def test_a_promise_asks_no_more_than_controllers_can_know(seed: int, first: str, then: str) -> None:
    """Notifications take up to 300 ms here, so a rollout that changes direction may briefly exceed
    its limits, as in a real cluster.
    """
    lines = [f"{line} deployment/web" for line in (first, then)]
    trace = kube.simulate(
        DEPLOYMENT, commands=lines, duration_s=10, seed=seed, watch_ms=300, requests_per_s=0
    )
    assert trace[-1].kind == "end"


def test_a_smaller_deployment_may_adopt_pods() -> None:
    """A new Deployment adopts the ReplicaSet that an earlier one has left, and then scales it."""
    lines = [
        "at 3s delete deployment web --cascade=orphan",
        "at 4s create deployment web --image=web:1 --replicas=1",
    ]
    first = "at 0 create deployment web --image=web:1 --replicas=3"
    trace = kube.simulate("", commands=[first, *lines], duration_s=8, requests_per_s=0)
    assert trace[-1].kind == "end"
    assert len(trace[-1].frame.pods) == 1


def test_a_write_that_timed_out_may_have_been_carried_out() -> None:
    """A leader without a majority keeps the entry in its log, and commits it when a second member
    is back, if there was no other write.
    """
    away = (
        {"etcd-2": (2515, 3147), "etcd-1": (2895, 10814)},
        {
            "etcd-1": (11960, 18184),
            "etcd-2": (15935, 22603),
        },
    )
    lines = [
        f"at {begin}ms stop {name} until {end}ms"
        for each in away
        for name, (begin, end) in each.items()
    ]
    lines += [
        "at 12554ms stop kube-controller-manager until 15148ms",
        "at 13353ms scale deployment/web --replicas=4",
    ]
    trace = kube.simulate(DEPLOYMENT, faults=lines, duration_s=25, seed=5, requests_per_s=0)
    assert any("request timed out" in step.detail.message for step in trace.where("refused"))
    assert trace[-1].kind == "end"


def test_without_expectations_a_pod_too_many_is_created() -> None:
    """A controller that does not wait for notifications of its own Pods creates them twice, even
    without a fault.
    """
    found = kube.find_violation(without=["expectations"])
    assert found is not None
    assert found.parameters.lines == ("at 0s apply manifest.yaml",)
    assert found[-1].detail.invariant == "wanted"
    assert [each.name for each in violations(found)][:1] == ["wanted"]


# -- a user's commands -----------------------------------------------------------------------------

STUCK = "at 0 image web:bad is never ready; at 0 apply -f web.json; at 4s set image deploy/web c=web:bad"


def simulate(script):
    """Run a script on the manifests of the generated sessions."""
    return kube.simulate(FILES, script, duration="12s", requests_per_s=0, etcd_members=0)


@pytest.mark.filterwarnings("ignore::k8sedu.ViolationWarning")
@pytest.mark.parametrize(
    ("command", "invariant"),
    [
        ("label rs --all app=other --overwrite", "available"),
        (
            "patch deploy web --subresource=status --type=merge"
            """ -p '{"status":{"observedGeneration":9}}'""",
            "observed",
        ),
    ],
)
def test_a_user_cannot_break_a_controllers_promise(command, invariant):
    """The run continues, as a real cluster does. Only the invariant's scope excuses it."""
    run = simulate(f"{STUCK}; at 8s {command}")
    assert run[-1].kind == "end"
    assert not list(violations(run))
    predicate = INVARIANTS[invariant].predicate
    assert any(predicate(step, before.frame, step.frame) for before, step in pairwise(run))


def test_a_user_may_scale_replica_sets_beyond_the_surge():
    """The limit binds only the Deployment controller."""
    run = simulate(f"{STUCK}; at 8s scale rs --all --replicas=4")
    most = run[-1].frame.deployments["default/web"].most
    assert max(len(step.frame.pods) for step in run) > most
    assert run[-1].kind == "end"
    assert not list(violations(run))


@pytest.mark.parametrize(
    "seed",
    [
        *range(6),
        52,
        198,
        1415,
        *(pytest.param(n, marks=pytest.mark.nightly) for n in range(200, 400)),
    ],
)
def test_no_generated_session_violates_an_invariant(seed):
    """The single seeds replace a ReplicaSet by its namesake, or adopt a Pod beyond the surge."""
    assert run_random_session(seed, commands=14)[-1].kind == "end"


def test_a_resize_that_commits_after_its_timeout_is_no_violation():
    """Etcd loses its quorum while the controller scales a ReplicaSet up."""
    script = """
        at 0s create deployment web --image=web:1 --replicas=3; at 5s stop etcd-3
        at 6s set image deployment/web web=web:2; at 6.6s set image deployment/web web=web:3
        at 6.616s stop etcd-2 until 9s
    """
    assert kube.simulate(script, duration="14s", requests_per_s=0)[-1].kind == "end"


# -- planted bugs ----------------------------------------------------------------------------------

CONTROLLER = "k8sedu.kube.controllers.deployments"


@pytest.mark.filterwarnings("ignore::k8sedu.ViolationWarning")
@pytest.mark.parametrize(
    ("function", "bug", "invariant"),
    [
        ("controller.next_size_of_new_set", lambda *_: 4, "surge"),
        ("rolling.count_required_pods", lambda _: 0, "available"),
    ],
)
def test_a_controller_that_breaks_its_promise_is_caught(function, bug, invariant, monkeypatch):
    """It scales up at once, or keeps no Pod."""
    monkeypatch.setattr(f"{CONTROLLER}.{function}", bug)
    run = simulate(STUCK)
    assert run[-1].detail.invariant == invariant
    assert run[-2].actor == "deployment-controller"


def pod(owner: str = "ReplicaSet/a") -> Frozen:
    """Return a Pod as in a frame."""
    return Frozen(owner=owner, node="n1", owner_uid="1", phase="Running", ready=True, counts=True)


SET = Frozen(owner="Deployment/d", uid="1", replicas=2, available=2)
GOOD = Frozen(
    pods=Frozen({"a-p": pod(), "a-q": pod()}),
    nodes=Frozen(n1=Frozen(runs=("a-p",)), n2=Frozen(runs=("a-q",))),
    etcd=Frozen(foreign=0),
    sets=Frozen(a=SET),
    deployments=Frozen(d=Frozen(replicas=2, most=3, least=2, generation=2, observed=2)),
)
BAD = {
    "surge": GOOD.evolve(sets=Frozen(a=SET.evolve(replicas=4))),
    "wanted": GOOD.evolve(pods=GOOD.pods | {"a-r": pod()}),
    "available": GOOD.evolve(sets=Frozen(a=SET.evolve(replicas=1))),
    "one owner": GOOD.evolve(pods=GOOD.pods | {"a-p": pod("ReplicaSet/b")}),
    "one node": GOOD.evolve(nodes=Frozen(n1=Frozen(runs=("a-p",)), n2=Frozen(runs=("a-p",)))),
    "one door": GOOD.evolve(etcd=Frozen(foreign=1)),
    "observed": GOOD.evolve(deployments=Frozen(d=GOOD.deployments.d.evolve(observed=3))),
}


@pytest.mark.parametrize("name", INVARIANTS)
def test_each_promise_can_be_broken(name: str) -> None:
    """Every invariant reports its planted violation, but not a correct state or a user's write."""
    step = Step(1, 0, "update", "deployment-controller", Frozen(object="Pod/a-r"), None)
    if name == "wanted":
        step = step._replace(kind="create", actor="replicaset-controller")
    assert broken_by(step, GOOD, GOOD) is None
    assert broken_by(step, GOOD, BAD[name]).name == name
    by_user = broken_by(step._replace(actor="kubectl"), GOOD, BAD[name])
    assert (by_user is None) == (name in SCOPES)
