"""Lines submit jobs and change their usage, and a machine that runs short throttles or kills."""

from random import Random

import pytest

from k8sedu import borg
from k8sedu.borg.machine.reclamation import Estimation
from k8sedu.errors import K8sEduError
from k8sedu.trace import Trace
from k8sedu.workload import Job, Machine, Resources, Workload

MACHINE = Machine("m1", Resources.of(cpu="8", memory="16Gi"))
LIMIT = Resources.of(cpu="6", memory="12Gi")
WEB = Job("web", "shop", LIMIT, priority=200, usage=Resources.of(cpu="1", memory="2Gi"))
LENDING = {"reclamation": True, "estimation": Estimation(1, 25, 100), "poll_every_ms": 1_000}
REPORT = "at 3s submit report cpu=4 memory=8Gi duration=6s"


def simulate(script):
    """Return a run in which a report borrows from web."""
    return borg.simulate(
        Workload.of([MACHINE], [WEB]), f"{REPORT}; {script}", duration="20s", **LENDING
    )


def test_a_throttled_task_takes_longer():
    """Four seconds with two of its four cores cost the report two seconds."""
    run = simulate("at 4s usage web cpu=6 until 8s")
    speeds = [step.detail.speed_percent for step in run.where("throttle")]
    assert speeds == [{"report/0": 50}, {"report/0": 100}]
    assert run.where("task_ended")[0].time_us - run.where("task_started")[1].time_us == 8_000_000
    assert "usage web cpu=6" in str(run.explain("report/0", at="6s"))


def test_a_borrower_is_killed_and_starts_again():
    """It may return to the same machine, but its work is lost."""
    run = simulate("at 5.5s usage web 100% until 8s")
    assert [(step.time_ms, step.detail.task) for step in run.where("kill")] == [(5_500, "report/0")]
    assert run.where("task_ended")[0].time_us - run.where("task_started")[2].time_us == 6_000_000
    assert "runs out of memory" in str(run.explain("report/0", at="7s"))
    rows = run.to_dataframe("usage", resource="memory").set_index("time_ms")
    assert list(rows.loc[5_500]) == [20, 10.5, 12, 16, 1]
    assert run.plot("usage").get_title("left").endswith("1 kill")


def test_a_limit_holds_for_production_too():
    """A Borglet enforces it without a master."""
    run = simulate("at 1s crash masters; at 2s usage web cpu=12; at 4s usage web memory=13Gi")
    assert run.where("throttle")[0].detail.speed_percent == {"web/0": 50}
    assert run.where("kill", task="web/0", is_over_limit=True)
    assert (run.script[2].outcome, run.script[2].reason) == ("waiting", "no_master")


def test_a_wide_margin_lends_nothing_until_the_job_is_canceled():
    """A second cancellation has no effect."""
    run = simulate("at 0s margin 500%; at 8s cancel web; at 9s cancel web")
    assert run.where("place", task="report/0")[0].time_ms > 8_000
    assert run.script[-1].reason == "has_ended"
    assert "canceled" in str(run.explain("web"))


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("submit web", "already a job"),
        ("submit cpu=2", "names no job"),
        ("submit a cores=2", "one of tasks, cpu"),
        ("submit a tasks=0", "1 to 1000"),
        ("submit a memory=9999999Pi", "smaller"),
        ("usage wbe 50%", "unknown job"),
        ("usage web half", "percentage"),
        ("usage web 50% until 1s", "ends before"),
        ("scorer luck", "hybrid"),
    ],
)
def test_a_wrong_line_is_refused(line, words):
    """The error says what was expected."""
    with pytest.raises(K8sEduError, match=words):
        simulate(line)


def draw_line(rng, number):
    """Return a random line without a time."""
    size = f"tasks={rng.randint(1, 4)} cpu={rng.randint(1, 4)} memory={rng.randint(1, 6)}Gi"
    submission = f"submit j{number} {size} priority={rng.choice([0, 110, 200, 400])} duration=5s"
    fault = f"{rng.choice(['crash', 'restart', 'pause', 'resume'])} m1"
    rare = rng.choice(
        ["crash master", "restart masters", "cancel report", "scorer epvm", "margin 0%"]
    )
    return rng.choice([submission, f"usage web {rng.choice([10, 60, 100, 110])}%", fault, rare])


@pytest.mark.parametrize("seed", range(2))
def test_forks_resume_and_give_the_same_run(seed, tmp_path):
    """A saved run is simulated from the start. No machine ever gives out more than it has."""
    rng = Random(seed)
    workload = Workload.of([MACHINE, MACHINE._replace(name="m2")], [WEB._replace(tasks=2)])
    run = borg.simulate(
        workload, f"{REPORT} tasks=6", duration="4s", think_ms=80, seed=seed, **LENDING
    )
    for number in range(10):
        at_ms = 2_000 * number + 500 * rng.randrange(8)
        run = run.fork(f"at {at_ms} {draw_line(rng, number)}", duration=2_000 * number + 6_000)
    assert run.resumption.idle[0].last_us > 10_000_000
    run.save(tmp_path / "run.jsonl")
    repeated = Trace.load(tmp_path / "run.jsonl").fork("")
    assert (repeated.digest(), repeated.script) == (run.digest(), run.script)
    assert [step.frame for step in repeated] == [step.frame for step in run]
    for step in run.where("poll"):
        for borglet in step.frame.more.borglets.values():
            for name, capacity in MACHINE.capacity.named.items():
                assert sum(load.usage.get(name, 0) for load in borglet.loads.values()) <= capacity
