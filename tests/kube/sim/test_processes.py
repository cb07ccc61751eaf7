"""Users' SimPy processes in a cluster and in the run of a Service."""

import warnings
from collections import Counter
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

import pytest
import simpy

import k8sedu
from k8sedu import kube, limits, service
from k8sedu.errors import report_mistake
from k8sedu.kube.customers.records import list_customers
from k8sedu.kube.sim.pod_state import PodState
from k8sedu.sim.processes import Events, ProcessError
from k8sedu.sim.scenario import parse
from k8sedu.trace import Step, Trace

WEB = "create deployment web --image=web:1 --replicas=3; expose deployment web --port=80"
CONFIG = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: colors}\n"


class Model(NamedTuple):
    """A simulator, a script for it, and the lines from which generated processes choose."""

    simulate: Callable[..., Trace]
    script: str
    period_us: int
    """The script's lines run one microsecond after its multiples, as the processes' lines do."""
    lines: tuple[str, ...]
    stored_as: str


SERVICE = Model(
    partial(service.simulate, duration="3s", start_ms=300, grace_ms=200),
    "at 0 start web-4; at 250.001 scale 4; at 500 kill web-1; at 1000.001 rollout; at 2s scale 2",
    250_000,
    (
        *(f"{verb} {{pod}}" for verb in ("kill", "delete", "start", "unready", "ready")),
        "customers to web: {size}0/s, each takes 80ms, timeout 300ms, 1 retry",
        *("scale {size}", "rollout", "rate {size}0", "grace {size}00ms; sync_period {size}00ms"),
    ),
    "plan",
)
CLUSTER = Model(
    partial(kube.simulate, duration="12s"),
    f"{WEB}; at 1000.001 scale deploy/web --replicas=2; at 4s crash node-1 until 6000.001",
    1_000_000,
    (
        "delete pod {pod}",
        "scale deploy/web --replicas={size}",
        "set image deploy/web web=web:{size}; rollout status deploy/web",
        "crash {node} until 11s",
        "restart {node}",
        "stop kube-apiserver; restart kube-apiserver",
        "drain {node} --ignore-daemonsets",
        "customers to web: {size}0/s, each takes 80ms, timeout 300ms, 1 retry",
        "requests to web: {size}0/s",
    ),
    "lines",
)
MODELS = pytest.mark.parametrize("model", [SERVICE, CLUSTER], ids=["service", "cluster"])


@pytest.fixture
def _allow_warnings() -> Iterator[None]:
    """Generated commands may fail, and a generated script may leave a setting without effect."""
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", ".*(of your process failed|has no effect)")
        yield


def observe(seen: list[Step], _: simpy.Environment, cluster: Any) -> Events:
    """Collect every step, and read all the state that there is."""
    while True:
        seen.append((yield cluster.wait_for()))
        assert {pod.node for pod in cluster.pods} <= {"", *cluster.nodes}


def meddle(model: Model, rng: Random, env: simpy.Environment, cluster: Any) -> Events:
    """Act at the times of script lines, of the other process, of any step, and in between."""
    while True:
        tick = env.timeout(model.period_us - env.now % model.period_us)
        pause = env.timeout(rng.uniform(0, model.period_us))
        yield rng.choice([tick, tick, tick | cluster.wait_for(), pause])
        if env.now < 10_000_000:
            pod = rng.choice([pod.name for pod in cluster.pods] or ["web-1"])
            line = rng.choice(model.lines)
            cluster.do(line.format(pod=pod, node=rng.choice(cluster.nodes), size=rng.randint(1, 4)))


def run_meddlers(model: Model, seed: int, seen: list[Step], **settings: Any) -> Trace:
    """Return a run with an observer and two generated processes."""
    processes = [partial(observe, seen), *[partial(meddle, model, Random(seed))] * 2]
    return model.simulate(model.script, processes=processes, seed=seed, **settings)


@MODELS
@pytest.mark.usefixtures("_allow_warnings")
@pytest.mark.parametrize("seed", range(8))
def test_the_rehearsal_has_the_steps_of_the_run(model: Model, seed: int) -> None:
    """That includes their frames, if they have any."""
    seen: list[Step] = []
    run = run_meddlers(model, seed, seen, frames=seed % 2 == 0)
    assert len(run.script) > 15
    assert seen == list(run)[:-1]


@MODELS
@pytest.mark.usefixtures("_allow_warnings")
@pytest.mark.parametrize("seed", range(3))
def test_a_run_needs_no_code_to_repeat(model: Model, seed: int, tmp_path: Path) -> None:
    """Its lines keep their microseconds in a file, a fork, a lab and a scenario."""
    run = run_meddlers(model, seed, [])
    lines = run.parameters[model.stored_as]
    assert model.simulate(lines, seed=seed).digest() == run.digest()
    run.save(tmp_path / "run.jsonl")
    loaded = Trace.load(tmp_path / "run.jsonl")
    new_lines = [f"at {time} {model.lines[-1]}".format(size=7) for time in (1000.001, 2000.002)]
    with pytest.warns(UserWarning, match="processes do not run in this fork"):
        fork = loaded.fork(new_lines[0]).fork(new_lines[1])
    assert fork.digest() == model.simulate([*lines, *new_lines], seed=seed).digest()
    lab = loaded.lab()
    assert lab.trace.fork_point(run) == len(run)
    subject: Any = service if model is SERVICE else kube
    assert subject.run_scenario(parse(lab.scenario.format())).steps == run.steps


@MODELS
@pytest.mark.usefixtures("_allow_warnings")
def test_an_observer_changes_nothing(model: Model) -> None:
    """Reading the state is not a request to the cluster."""
    run = model.simulate(model.script, processes=partial(observe, []))
    assert run == model.simulate(model.script)


@MODELS
def test_the_pods_agree_with_the_frames(model: Model) -> None:
    """A process reads the state after the last step of its instant, with or without frames."""

    def read(states: dict[int, tuple[PodState, ...]], _: Any, cluster: Any) -> Events:
        while True:
            step = yield cluster.wait_for()
            states[step.time_us] = cluster.pods

    states: dict[int, tuple[PodState, ...]] = {}
    bare_states: dict[int, tuple[PodState, ...]] = {}
    run = model.simulate(model.script, processes=partial(read, states))
    model.simulate(model.script, processes=partial(read, bare_states), frames=False)
    assert states == bare_states
    for time_us, frame in {step.time_us: step.frame for step in list(run)[:-1]}.items():
        expected = {}
        for key, pod in frame.pods.items():
            if model is CLUSTER:
                is_terminating = pod.phase == "Terminating"
                expected[key.partition("/")[2]] = pod.node, pod.ready, is_terminating
            elif pod.state != "dead":
                expected[key] = pod.node, pod.is_ready, pod.state == "terminating"
        assert {
            pod.name: (pod.node, pod.is_ready, pod.is_terminating) for pod in states[time_us]
        } == {
            name: (node, is_ready and not is_terminating, is_terminating)
            for name, (node, is_ready, is_terminating) in expected.items()
        }
    pods = [pod for state in states.values() for pod in state]
    assert {(pod.owner, pod.namespace, pod.labels["app"]) for pod in pods} == {
        ("web", "default", "web")
    }
    assert {"ContainerCreating", "Running", "Terminating"} <= {pod.phase for pod in pods}


@pytest.mark.parametrize(
    ("subject", "setup", "scale_line"),
    [(service, "", "scale {}"), (kube, WEB, "scale deploy/web --replicas={}")],
    ids=["service", "cluster"],
)
def test_an_autoscaler_watches_the_queues(subject: Any, setup: str, scale_line: str) -> None:
    """Three Pods serve 30 customers a second, so without it, the queues grow by 15 a second."""

    def measure(lengths: list[int], _: simpy.Environment, cluster: Any) -> Events:
        while True:
            yield cluster.sleep("1s")
            lengths.append(sum(pod.in_flight for pod in cluster.pods))

    def autoscale(_: simpy.Environment, cluster: Any) -> Events:
        while True:
            yield cluster.sleep("2s")
            pods = cluster.pods
            if sum(pod.in_flight for pod in pods) > 3 * len(pods):
                cluster.do(scale_line.format(len(pods) + 2))

    script = f"{setup}; at 5s customers to web: 45/s, each takes 100ms, timeout 60s"
    simulate = partial(subject.simulate, script.lstrip("; "), duration="35s", frames=False)
    fixed: list[int] = []
    scaled: list[int] = []
    simulate(processes=partial(measure, fixed))
    simulate(processes=[partial(measure, scaled), autoscale])
    assert fixed[3] == scaled[3] == 0
    assert 330 < fixed[-1] < 550
    assert scaled[-1] < 25


@MODELS
@pytest.mark.usefixtures("_allow_warnings")
def test_in_flight_counts_the_customers_who_wait(model: Model) -> None:
    """If no customer gives up, the queues hold exactly those who have no answer at the end."""
    pods: list[PodState] = []

    def read(env: simpy.Environment, cluster: Any) -> Events:
        yield env.timeout(7_999_999)
        pods.extend(cluster.pods)

    lines = [WEB] * (model is CLUSTER) + ["at 5s customers to web: 50/s, each takes 100ms"]
    run = model.simulate("; ".join(lines), processes=read, duration="8s", frames=False)
    customers = list_customers(run, "default/web")
    waiting = Counter(customer.pod for customer in customers if customer.outcome == "waiting")
    assert {pod.name: pod.in_flight for pod in pods} == dict(waiting)


def test_a_line_runs_one_microsecond_later() -> None:
    """So does a line with the present time. At the very end, there is no time left for a line."""

    def act(env: simpy.Environment, cluster: Any) -> Events:
        yield cluster.sleep("100ms")
        yield cluster.do("kill web-1")
        assert (env.now, len(cluster.pods)) == (100_001, 2)
        yield cluster.do("at 100.001 kill web-2; at 200 start web-2")
        yield env.timeout(1_999_999 - env.now)
        cluster.do("kill web-3")

    plan = service.simulate(processes=act, duration="2s").parameters.plan
    assert plan == ("at 100.001 kill web-1", "at 100.002 kill web-2", "at 200 start web-2")


def test_a_process_applies_a_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The run stores the file, as it does for a script."""

    def apply(_: simpy.Environment, cluster: Any) -> Events:
        yield cluster.do("apply -f colors.yaml")

    monkeypatch.chdir(tmp_path)
    Path("colors.yaml").write_text(CONFIG, encoding="utf-8")
    run = kube.simulate(processes=apply, duration="1s")
    assert run.parameters.files["colors.yaml"] == CONFIG
    assert run.where("create", object="ConfigMap/default/colors")


def test_a_run_settles_after_the_lines_of_a_process() -> None:
    """A line that is planned for a later time does not prolong the run."""

    def scale(_: simpy.Environment, cluster: Any) -> Events:
        yield cluster.sleep("9s")
        cluster.do("scale deploy/web --replicas=4; at 5m delete deploy/web")

    seen: list[Step] = []
    run = kube.simulate(WEB, processes=[scale, partial(observe, seen)], settle=True)
    assert kube.simulate(WEB, settle=True).duration_us < run.duration_us < 60_000_000
    assert [pod.ready for pod in run[-1].frame.pods.values()] == [True] * 4
    assert seen == list(run)[:-1]


def test_a_failed_command_gets_one_warning() -> None:
    """The run continues, as it does after such a line of a script."""

    def scale(_: simpy.Environment, cluster: Any) -> Events:
        yield cluster.do("scale deploy/wbe --replicas=2; scale 5")

    with pytest.warns(UserWarning, match='at 0.001 ms: .*"wbe" not found') as caught:
        kube.simulate("delete pod other", processes=scale, duration="1s")
    assert [warning.filename for warning in caught] == [__file__]


@pytest.mark.parametrize(
    ("subject", "line", "message"),
    [
        (service, "cluster.pods[9]", "IndexError"),
        (service, "yield cluster.wait_for('kil')", "did you mean .?kill"),
        (service, "cluster.do('dance')", "dance"),
        (service, "cluster.do('kill web-9')", "web-9 is not running"),
        (service, "cluster.do('at 0 kill web-1')", "is in the past"),
        (service, "cluster.do('at 9s kill web-1')", "after the end of the run"),
        (service, "while cluster.pods: pass", "no time passes"),
        (kube, "yield cluster.wait_for('zzz')", "expected one such as 'bind'"),
        (kube, "cluster.do('scael deploy/web')", "did you mean 'scale'"),
        (kube, "cluster.do('crash node-9')", "node-9"),
        (kube, "cluster.do('at 9s crash node-1')", "is too late"),
        (kube, "cluster.do('apply -f missing.yaml')", "not in the current folder"),
        (kube, "cluster.do('create deployment web --image=a --replicas=99999')", "replicas"),
        (kube, "while not cluster.pods: pass", "no time passes"),
    ],
)
def test_a_mistake_shows_its_line(
    subject: Any, line: str, message: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """That includes a mistake that shows only when the script line runs."""
    monkeypatch.setattr(limits.INSTANT_ACTIONS, "most", 100)
    cell: dict[str, Any] = {"__name__": "__main__"}
    exec(f"def mine(env, cluster):\n yield env.timeout(1_000)\n {line}\n yield env.event()", cell)
    with pytest.raises(ProcessError, match=f"at 1(.001)? ms: .*{message}") as caught:
        subject.simulate(processes=[cell["mine"]], duration="1s")
    assert report_mistake(caught.value)[-2].startswith("line 3, in mine")


@pytest.mark.parametrize("subject", [service, kube], ids=["service", "cluster"])
def test_too_many_customers_are_refused_before_they_arrive(subject: Any) -> None:
    """That holds for a line of the script, and for one of a process."""
    line = "at 1s customers to web: 20000/s"

    def send(_: simpy.Environment, cluster: Any) -> Events:
        yield cluster.do(line)

    seen: list[Step] = []
    with pytest.raises(limits.LimitError, match="requests to"):
        subject.simulate(line, processes=partial(observe, seen), duration="200s")
    assert not seen
    with pytest.raises(ProcessError, match=r"at 0 ms: .*requests to"):
        subject.simulate(processes=send, duration="200s")


def test_a_sweep_varies_a_process() -> None:
    """The later the replacement, the later the Pod is ready again."""

    def measure(delay_ms: int) -> int:
        def replace(_: simpy.Environment, cluster: Any) -> Events:
            step = yield cluster.wait_for("kill")
            yield cluster.sleep(delay_ms)
            cluster.do(f"start {step.actor}")

        run = service.simulate("at 1s kill web-2", processes=replace, frames=False)
        return run.where("ready")[0].time_us // 1_000

    assert list(k8sedu.sweep(measure, delay_ms=[100, 900], workers=1).result) == [2_600, 3_400]


def test_a_forgotten_yield_warns_with_its_line():
    """An event that is combined with others, or stored for later, is not forgotten."""

    def forget(env, cluster):
        cluster.sleep("1s")
        cluster.wait_for("kill")
        deadline = cluster.sleep("9s")
        yield cluster.sleep(1) | cluster.wait_for("kill")
        yield env.any_of([cluster.sleep(1), cluster.wait_for("kill")])
        assert not deadline.processed

    with pytest.warns(UserWarning, match="`yield` before it") as warned:
        service.simulate(processes=forget, duration="1s")
    first_line = forget.__code__.co_firstlineno
    places = [(warning.filename, warning.lineno - first_line) for warning in warned]
    assert places == [(__file__, 1), (__file__, 2)]
