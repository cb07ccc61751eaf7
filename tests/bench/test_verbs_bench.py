"""Measure what people wait for: a run with its chart or player, compared with a line chart."""

import io
from collections.abc import Callable
from contextlib import redirect_stdout
from itertools import count
from typing import Any

import pytest
from IPython.core.formatters import DisplayFormatter
from support.applications import SHOP
from support.subjects import SUBJECTS
from support.workload_stories import build_workload, simulate_story
from timing.clocks import cpu_s
from timing.goals import Expect, Target
from timing.line_chart import draw_line_chart, render_png

from k8sedu import Say, Trace, borg, etcd, kube, raft, scheduler, service
from k8sedu.kube.kubelet.story import HUNG_BEHAVIOR, HUNG_POD
from k8sedu.publishing.figures.etcd import FENCING

pytestmark = pytest.mark.bench

WARM_UPS = 1
PUTS = 1_000
BUSY_MS = 30_000
JOURNEY_S = 60
GOAL = 4
WIDER_BOUNDS = {"borg": 6.5, "scheduler": 11, "service": 5.5}
"""Without arguments, the schedulers simulate 18 jobs for 30 s, which alone takes the time of the
goal or more, and the Service routes about 200 packets through its rules. A smaller default would
change the results of existing programs. These bounds only keep the three from getting slower.
"""
WAITS: dict[str, tuple[Callable[[], Trace], Target]] = {
    "raft": (lambda: raft.simulate("at 900ms crash leader"), Target(goal=3, bound=3.5)),
    "etcd": (lambda: etcd.simulate("at 3s put a 1; at 4s crash leader"), Target(goal=3, bound=1.5)),
    "borg": (borg.simulate, Target(goal=10, bound=15)),
    "scheduler": (scheduler.simulate, Target(goal=15, bound=20)),
    "service": (service.simulate, Target(goal=6, bound=7.5)),
    "busy raft": (
        lambda: raft.simulate(duration=BUSY_MS, clients=raft.Clients(1)),
        Target(goal=30, bound=25),
    ),
}
PLAY_BOUNDS = {"scheduler": 15, "borg": 8}
"""`play` alone draws only the slides, which is all that a short export needs."""
QUESTIONS: dict[str, tuple[Callable[[], Trace], str]] = {
    "a Raft server": (WAITS["raft"][0], "leader"),
    "an etcd member": (WAITS["etcd"][0], "n1"),
    "a key": (WAITS["etcd"][0], "a"),
    "a key of one store": (lambda: etcd.run_commands("put a 1; put a 2; compact 3"), "a"),
    "a lease": (lambda: etcd.simulate("grant 7 3; put a 1 lease 7; at 3s crash leader"), "lease 7"),
    "a Borg machine": (borg.simulate, "m1"),
    "a scheduler's node": (scheduler.simulate, "m1"),
    "a Service's Pod": (lambda: service.simulate("at 1s kill web-1"), "web-1"),
    "a Deployment": (
        lambda: kube.simulate("create deployment web --image=web:1 --replicas=3"),
        "web",
    ),
    "a wrong selector": (
        lambda: kube.simulate(
            "create deployment web --image=web:1; create service clusterip shop --tcp=80"
        ),
        "service/shop",
    ),
}
EXPLAIN_TARGETS = {"a wrong selector": Target(goal=1, bound=3.5)}
"""A cluster records no labels, so this explanation repeats the run."""

ROLLOUT = ["at 0s image shop:2 serves after 4s", "at 10s set image deployment/web app=shop:2"]

IN_SMALL: dict[str, Any] = {
    "WARM_UPS": 0,
    "PUTS": 3,
    "BUSY_MS": 600,
    "JOURNEY_S": 1,
}


@pytest.mark.parametrize("name", SUBJECTS)
def test_a_run_and_its_chart_cost_a_few_line_charts(expect: Expect, name: str) -> None:
    """Both are rendered to PNG, after imports and fonts are loaded."""
    subject = SUBJECTS[name]

    def draw_run() -> None:
        subject.simulate().plot(subject.view)
        render_png()

    def measure() -> float:
        return cpu_s(draw_run) / cpu_s(draw_line_chart)

    for _ in range(WARM_UPS):
        measure()
    target = Target(goal=5 if name == "scheduler" else GOAL, bound=WIDER_BOUNDS.get(name, GOAL))
    expect(measure, {f"simulating and plotting {name} / a line chart": target}, turns=5)


@pytest.mark.parametrize("name", ["1,000 puts", "a busy Raft run"])
def test_a_still_costs_one_picture(expect: Expect, name: str) -> None:
    """The run is recorded already. The still is rendered to PNG."""
    if name == "1,000 puts":
        run, at = etcd.run_commands([f"put key{number} 1" for number in range(PUTS)]), None
    else:
        run, at = raft.simulate(duration=BUSY_MS, clients=2), BUSY_MS * 2 // 3

    def draw_still() -> None:
        run.plot(at=at)
        render_png()

    targets = {f"one still of {name} / a line chart": Target(goal=6, bound=12)}
    expect(lambda: cpu_s(draw_still) / cpu_s(draw_line_chart), targets, turns=5)


@pytest.mark.parametrize("subject", QUESTIONS)
def test_an_explanation_takes_no_longer_than_the_player(expect: Expect, subject: str) -> None:
    """Each gets a run of its own, and is timed up to a notebook's output."""
    simulate, name = QUESTIONS[subject]
    show = DisplayFormatter().format

    def measure() -> float:
        with redirect_stdout(io.StringIO()):
            explain_s = cpu_s(lambda run: show(run.explain(name)), simulate())
            return explain_s / cpu_s(lambda run: show(run.play()), simulate())

    for _ in range(WARM_UPS):
        measure()
    target = EXPLAIN_TARGETS.get(subject, Target(goal=1, bound=1))
    expect(measure, {f"explaining {subject} / showing its run's player": target}, turns=3)


@pytest.mark.parametrize("name", WAITS)
def test_a_run_and_its_player(expect: Expect, name: str) -> None:
    """This is the whole wait below a cell: simulating, drawing, and writing the output."""
    simulate, target = WAITS[name]
    targets: dict[str, Target | float] = {
        f"from simulating {name} to a notebook's output / a line chart": target
    }
    if name in PLAY_BOUNDS:
        targets[f"simulating {name} and calling play / a line chart"] = PLAY_BOUNDS[name]

    def measure() -> list[float]:
        players = []
        play_s = cpu_s(lambda: players.append(simulate().play()))
        with redirect_stdout(io.StringIO()):
            show_s = cpu_s(DisplayFormatter().format, players[0])
        players[0].close()
        line_s = cpu_s(draw_line_chart)
        ratios = [(play_s + show_s) / line_s]
        if name in PLAY_BOUNDS:
            ratios.append(play_s / line_s)
        return ratios

    for _ in range(WARM_UPS):
        measure()
    expect(measure, targets, turns=3)


def test_showing_a_rollout_costs_at_most_ten_line_charts(expect: Expect) -> None:
    """The run is recorded already: four Pods are replaced by ones that take 4 s to start."""

    def measure() -> float:
        run = simulate_story(
            build_workload("Deployment", "web", replicas=4), script=ROLLOUT, duration="24s"
        )
        with redirect_stdout(io.StringIO()):
            show_s = cpu_s(lambda: DisplayFormatter().format(run.play()))
        return show_s / cpu_s(draw_line_chart)

    for _ in range(WARM_UPS):
        measure()
    expect(
        measure, {"showing a recorded rollout / a line chart": Target(goal=10, bound=10)}, turns=5
    )


def test_showing_a_pod_costs_at_most_five_line_charts(expect: Expect) -> None:
    """The run is recorded already: a container hangs, and its liveness probe has it restarted."""

    def measure() -> float:
        run = kube.kubelet.simulate(HUNG_POD, HUNG_BEHAVIOR, duration="32s")
        with redirect_stdout(io.StringIO()):
            show_s = cpu_s(lambda: DisplayFormatter().format(run.play()))
        return show_s / cpu_s(draw_line_chart)

    for _ in range(WARM_UPS):
        measure()
    expect(measure, {"showing a recorded Pod / a line chart": Target(goal=5, bound=5)}, turns=5)


def test_showing_a_members_outage_costs_at_most_five_line_charts(expect: Expect) -> None:
    """The run is recorded already. It is the first one of the lesson on the write-ahead log."""
    script = """
    at 0 timeout n1; at 0.2s c1: put sold 40; at 0.5s c1: put sold 41; at 1s c1: put sold 42
    at 1.06s crash n1 n2 n3; at 2s restart n1 n2 n3; at 4s c1: get sold
    """

    def measure() -> float:
        run = etcd.simulate(script, duration="4.5s", disk_ms=10)
        with redirect_stdout(io.StringIO()):
            show_s = cpu_s(lambda: DisplayFormatter().format(run.play("member")))
        return show_s / cpu_s(draw_line_chart)

    for _ in range(WARM_UPS):
        measure()
    expect(measure, {"showing a member's outage / a line chart": Target(goal=5, bound=5)}, turns=5)


@pytest.mark.parametrize("name", ["fencing", "a busy run"])
def test_requests_cost_at_most_twice_the_terms(expect: Expect, name: str) -> None:
    """The animations are drawn as for a notebook, and the charts are rendered to PNG."""
    if name == "fencing":
        run = etcd.simulate(FENCING, duration="14s")
    else:
        run = etcd.simulate(
            duration=BUSY_MS, clients=etcd.Clients(writers=2, watchers=1, keepers=1)
        )

    def play(view: str) -> None:
        run.play(view).page_part()

    def plot(view: str) -> None:
        run.plot(view)
        render_png()

    def measure() -> tuple[float, ...]:
        return tuple(cpu_s(draw, "requests") / cpu_s(draw, "terms") for draw in (play, plot))

    for _ in range(WARM_UPS):
        measure()
    targets = {
        f"{verb} of requests / of terms, {name}": Target(goal=2, bound=2.5)
        for verb in ("play", "plot")
    }
    expect(measure, targets, turns=3)


@pytest.mark.filterwarnings("ignore:the sentence .* but the picture has none")
@pytest.mark.parametrize("name", SUBJECTS)
def test_a_walkthrough_costs_little_more_than_play(expect: Expect, name: str) -> None:
    """It adds every part, even one that is empty just then, and passes through the whole run. Both
    are drawn as for a notebook.
    """
    subject = SUBJECTS[name]
    run = subject.simulate(**{"duration": subject.duration} if subject.duration else {})
    names = run.parts(subject.view)
    sentences = [
        Say(part, at=run.duration_us * number // len(names) / 1000, show=part)
        for number, part in enumerate(names, start=1)
    ]
    sentences.insert(2, Say("Look.", focus=names[0]))

    def measure() -> float:
        walk_s = cpu_s(lambda: run.walkthrough(sentences, subject.view).page_part())
        return walk_s / cpu_s(lambda: run.play(subject.view).page_part())

    for _ in range(WARM_UPS):
        measure()
    expect(
        measure, {f"a walkthrough of {name} / its animation": Target(goal=1.5, bound=2)}, turns=5
    )


def test_a_journey_costs_less_than_its_four_pictures(expect: Expect) -> None:
    """It contains them all. Each seed is new, because the last journey is remembered."""
    seeds = count()

    def measure() -> float:
        run = kube.simulate(SHOP, duration_s=JOURNEY_S, seed=next(seeds), frames=False)
        views = ("trees", "terms", "scheduling", "routing")
        journey_s = cpu_s(lambda: run.follow().page_part())
        return journey_s / cpu_s(lambda: [run.play(view).page_part() for view in views])

    for _ in range(WARM_UPS):
        measure()
    expect(measure, {"a Pod's journey / its four pictures": 0.75}, turns=3)


def test_a_healthy_deployment_settles_sooner_than_a_minute_runs(expect: Expect) -> None:
    """`k8sedu follow` has detailed nodes, whereas 0.6.0 ran plain nodes for a fixed minute."""
    seeds = count()

    def follow(**settings: Any) -> str:
        run = kube.simulate(SHOP, seed=next(seeds), frames=False, check=False, **settings)
        return run.follow().page_part() + run.verdict().text()

    def measure() -> float:
        settled_s = cpu_s(lambda: follow(detailed_nodes=True, settle=True))
        return settled_s / cpu_s(lambda: follow(duration_s=JOURNEY_S))

    for _ in range(WARM_UPS):
        measure()
    what = "a healthy Deployment until it settles / for a minute on plain nodes"
    expect(measure, {what: Target(goal=1, bound=1.1)}, turns=3)
