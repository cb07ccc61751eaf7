"""Processes in Borg and the scheduler: the rehearsal is the run, and the run needs no code."""

import random
import warnings

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import k8sedu
from k8sedu import borg, scheduler
from k8sedu.errors import report_mistake
from k8sedu.sim.processes import ProcessError
from k8sedu.sim.settings import SettingWarning
from k8sedu.workload import Job, Machine, Resources, Workload

MACHINES = [Machine(name, Resources.of(cpu="4", memory="8Gi")) for name in ("m1", "m2")]
CELL = Workload.of(
    MACHINES,
    [
        Job("batch", "bob", Resources.of(cpu="2"), tasks=3, priority=100, duration_ms=1_500),
        Job("web", "ann", Resources.of(cpu="2"), tasks=2, priority=200, arrival_ms=1_000),
    ],
)
FAILURES = ["crash m1", "restart m1", "pause m2", "resume m2", "crash scheduler until 3990ms"]
LINES = {
    borg: [
        *FAILURES,
        *("submit {new} tasks=2 cpu=1 duration=1s", "submit {new} cpu=3 priority=300"),
        *("cancel batch", "usage web 100%", "scorer epvm", "crash master", "restart masters"),
    ],
    scheduler: [
        *FAILURES,
        *("create {new} cpu=1 runs=1s", "create {new} cpu=3 priority=300 replicas=2"),
        *("delete web-0", "cordon m1", "uncordon m1", "drain m2", "jobs 60 per minute"),
        *("crash apiserver", "restart apiserver"),
    ],
}
NEW_WORK = {borg: "submit {} cpu=3 duration=1s", scheduler: "create {} cpu=3 runs=1s"}
in_both = pytest.mark.parametrize("model", [borg, scheduler], ids=["borg", "scheduler"])


def simulate(model, *processes, script=(), **options):
    """Return four seconds of the cell."""
    return model.simulate(CELL, script, processes=processes, duration="4s", **options)


def read_state(cluster):
    """Return everything that a process can read."""
    work = cluster.tasks if hasattr(cluster, "tasks") else cluster.pods
    return cluster.nodes, cluster.free, cluster.pending, work


def make_process(model, name, seed):
    """Return a process whose lines often share their instant with other lines and events."""

    def act_at_random(env, cluster):
        rng = random.Random(seed)
        for number in range(6):
            until_tick_us = 500_000 - env.now % 500_000
            yield rng.choice(
                [
                    lambda: env.timeout(until_tick_us - 1),  # noqa: B023 (called at once)
                    lambda: env.timeout(until_tick_us),  # noqa: B023 (called at once)
                    lambda: env.timeout(0),
                    cluster.wait_for,
                ]
            )()
            read_state(cluster)
            if env.now < 3_500_000:
                time = rng.choice(["", "", "at 3500ms "])
                cluster.do(time + rng.choice(LINES[model]).format(new=f"{name}-{number}"))

    return act_at_random


@in_both
@settings(max_examples=12)
@given(seed=st.integers(0, 10**6), frames=st.booleans())
def test_the_rehearsal_has_the_steps_of_the_run(model, seed, frames):
    """Whatever processes and a script do, the processes see exactly the steps of the run."""
    rng = random.Random(seed)
    script = [
        f"at {500 * rng.randrange(8)}ms {rng.choice(LINES[model]).format(new=f'line-{number}')}"
        for number in range(4)
    ]
    seen_steps = []

    def observe(env, cluster):
        while True:
            seen_steps.append((yield cluster.wait_for()))

    processes = [make_process(model, name, rng.random()) for name in "ab"]
    run = simulate(model, observe, *processes, script=script, seed=seed, frames=frames)
    assert run[-1].kind == "end"
    assert [step[:5] for step in seen_steps] == [step[:5] for step in run.steps[:-1]]


@in_both
def test_the_state_agrees_with_the_tables_with_and_without_frames(model):
    """Reading changes no step, and shows the placements of that moment."""
    states = []

    def watch(env, cluster):
        while True:
            yield cluster.sleep("333ms")
            states.append((env.now / 1_000, *read_state(cluster)))

    run = simulate(model, watch)
    assert run.digest() == simulate(model).digest()
    table = run.to_dataframe("placements")
    for now_ms, nodes, free, pending, work in states:
        placed = table[(table.start_ms <= now_ms) & ~(table.end_ms <= now_ms)]
        places = [task.machine if model is borg else task.node for task in work]
        assert sorted(filter(None, places)) == sorted(placed.machine)
        assert len(pending) == places.count("")
        assert [free[name].cpu_millicores for name in nodes] == [
            4_000 - 2_000 * places.count(name) for name in ("m1", "m2")
        ]
    assert any(pending for *_, pending, _ in states)
    with_frames = states.copy()
    states.clear()
    simulate(model, watch, frames=False)
    assert states == with_frames


def simulate_arrivals(model, **options):
    """Return a run whose process adds work at whole seconds."""

    def add_work(env, cluster):
        for number in range(3):
            yield cluster.sleep("1s")
            cluster.do(NEW_WORK[model].format(f"new-{number}"))

    return simulate(model, add_work, **options)


@in_both
@pytest.mark.parametrize("frames", [True, False])
def test_a_saved_run_keeps_the_exact_times_of_its_lines(model, frames, tmp_path):
    """The parameters alone give the run again, and a loaded run forks like the original."""
    run = simulate_arrivals(model, frames=frames)
    assert [line.time_us for line in run.script] == [1_000_001, 2_000_001, 3_000_001]
    lines = [*run.parameters.faults, *run.parameters.get("changes", ())]
    assert simulate(model, script=lines).digest() == run.digest()
    run.save(tmp_path / "run.jsonl")
    loaded = k8sedu.Trace.load(tmp_path / "run.jsonl")
    forks = [source.fork("crash m1", duration="5s") for source in (run, loaded)]
    assert forks[0].digest() == forks[1].digest()
    assert forks[0].fork_point(run) == len(run) - 1
    with pytest.warns(SettingWarning, match="processes do not run in this fork"):
        loaded.fork("crash m1", at="1500ms")


@in_both
def test_a_lab_continues_the_run_and_writes_its_code(model, tmp_path):
    """The lab of a loaded run has its steps, and so has the code that the lab shows."""
    run = simulate_arrivals(model)
    run.save(tmp_path / "run.jsonl")
    with warnings.catch_warnings(action="error", category=SettingWarning):
        lab = k8sedu.Trace.load(tmp_path / "run.jsonl").lab()
        lab.type("crash m1")
    assert lab.trace.fork_point(run) == len(run) - 1
    variables = {}
    exec(lab.write_experiment()[1].replace('run.play("scheduling")', ""), variables)
    assert variables["run"].digest() == lab.trace.digest()


@in_both
@pytest.mark.parametrize(
    ("line", "sentence"),
    [("crash m9", "m9"), ("at 9s crash m1", "after the end"), (None, "already .* 'twin'")],
)
def test_a_wrong_line_is_reported_with_the_users_line(model, line, sentence):
    """Even a name that turns out to be taken only later points to the call of `do`."""

    def repeat_line(env, cluster):
        for _ in range(2):
            yield cluster.do(line or NEW_WORK[model].format("twin"))

    with pytest.raises(ProcessError, match=sentence) as error:
        simulate(model, repeat_line)
    assert "in repeat_line: yield cluster.do(line" in report_mistake(error.value)[-2]


def test_the_state_of_another_model_is_answered_with_that_of_this_one():
    """Borg has no Pods, and the error lists what it has."""

    def count_pods(env, cluster):
        yield cluster.sleep(len(cluster.pods))

    with pytest.raises(ProcessError, match=r"attribute 'pods', expected one of .*pending.*tasks"):
        simulate(borg, count_pods)
