"""Short, eventful runs keep their walkthroughs, charts and tables.

The files in pictures/ were recorded from this package, so they show a change, not a mistake.
README.md explains how to accept a change. What their animations say is in tests/transcripts.
"""

from collections.abc import Callable, Iterable
from functools import cache, partial
from pathlib import Path
from random import Random

import pytest
from matplotlib.figure import Figure
from matplotlib.text import Text

from compat.picture_records import describe_chart, describe_film, describe_table, digest
from compat.stored import Answers
from k8sedu import Say, borg, etcd, raft, scheduler, service
from k8sedu.kube import manifest
from k8sedu.kube.scheduler.builders import budget, node, pod
from k8sedu.stage.animation.pacing import poster, stops
from k8sedu.stage.export.pages import Pages
from k8sedu.stage.export.playback import Playback
from k8sedu.trace import Trace

Compare = Callable[[Iterable[str]], None]

RECORDS = Path(__file__).parent / "pictures"
FAILOVER = """
at 0 timeout n1; at 40 x=1; at 80 partition n1 until 450; at 90 x=2; at 400 x=3
at 550 crash follower until 620
"""
SPLIT = "at 0 crash n4; at 0 timeout n1; at 0 timeout n2; at 600 pause n1 until 850"
TERMS = """
at 0 timeout n1; at 100 put a 1; at 150 c2: watch a; at 200 delete b; at 300 partition n3 until 700
at 400 txn if mod a = 2 then put a 2 and put b 3; at 500 get a serializable
at 900 crash leader until 3200; at 3300 delete a; at 3400 compact 3; at 3500 get a at 2
"""
LEASES = """
at 0 timeout n1; at 100 grant 7 2; at 200 put a 1 lease 7; at 300 grant 8 5; at 400 put b 2 lease 8
at 600 keep_alive 7; at 800 revoke 8; at 1s crash leader; at 6500 keep_alive 7
"""
RAFT_FAULTS = """
at 0 align_timers; at 1 spread_timers; at 2 set_timer n1 in 3; at 3 set_timeout n3 from 400 to 500
at 50 drop_next append_entries from n1 to n2; at 51 x=1; at 80 add_learner n4; at 200 add_voter n4
at 250 duplication 0.5 until 330; at 260 loss 0.3 until 340; at 270 reordering off; at 300 x=2
at 350 isolate n3; at 360 x=3; at 400 snapshot n1; at 450 reconnect n3; at 560 remove n2
at 620 unsafe_disk n3 loses 1 until 640; at 650 transfer to n4; at 720 crash n3; at 760 restart_all
at 800 crash n1 n2 n3; at 850 force_new_cluster n4
"""
ETCD_FAULTS = """
at 0 timeout n1; at 100 grant 7 3; at 150 c2: watch a prefix; at 200 crash n3 until 900
at 300 put a 1 lease 7; at 400 put ab 2; at 500 put b 3 lease 9; at 600 delete ab; at 700 compact 4
at 800 c3: watch a from 2; at 1200 transfer to n2; at 1400 keep_alive 7; at 1500 revoke 9
at 1600 put c 4; at 1605 crash n1 n2 n3; at 1800 restart_all; at 1900 timeout n3
at 7500 add_learner n4; at 8s add_voter n4; at 8400 remove n1; at 8600 c4: get c
"""
STORE = """
put a 1; put b 2; watch a; put c 3; put d 4; put e 5; put a 6; delete b; get a at 2; get b; put b 7
txn if mod a = 2 then put a 8 else delete c and put f 9; compact 10; get a at 2; get a prefix
"""
FLEET = [
    node("n1", cpu=4, zone="a"),
    node("n2", cpu=4, zone="b"),
    node("n3", zone="b", taints=["gpu=yes:NoSchedule"]),
    node("n4", zone="a", unschedulable=True),
    pod("batch", node="n1", cpu="2", labels={"app": "batch"}),
    pod("db", node="n2", cpu="3", priority=5, labels={"app": "db"}),
    budget("keep-db", {"app": "db"}, allowed=0),
]
WEB = pod("web", cpu="500m", memory="1Gi")
URGENT = pod("urgent", cpu="3", priority=100)
SERVICE = """
{apiVersion: v1, kind: Service, metadata: {name: web},
 spec: {clusterIP: 10.96.0.7, selector: {app: web}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web-1, labels: {app: web}},
 spec: {nodeName: node-1, containers: [{name: web}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web-2, labels: {app: web}},
 spec: {nodeName: node-2, containers: [{name: web}]}}
"""
simulate_service = partial(service.simulate, nodes=2, pods=2, requests_per_s=3, duration="3s")
RUNS: dict[str, Callable[[], Trace]] = {
    "raft": lambda: raft.simulate(FAILOVER, size=3, duration=700),
    "split": lambda: raft.simulate(SPLIT, size=4, pre_vote=True, check_quorum=True, duration=900),
    "fork": lambda: simulate("raft").fork("at 70 crash leader", at=60, duration=400),
    "etcd": lambda: etcd.simulate(TERMS, duration=3700),
    "lease": lambda: etcd.simulate(LEASES, duration="7s"),
    "keeper": lambda: etcd.simulate(
        "at 0 timeout n1; at 2s crash c1; at 3s partition n2 | n1 | n3 until 4s",
        clients=etcd.Clients(writers=0, keepers=1),
        duration="8s",
    ),
    "raft_faults": lambda: raft.simulate(RAFT_FAULTS, size=3, spares=1, disk_ms=2, duration=1200),
    "etcd_faults": lambda: etcd.simulate(
        ETCD_FAULTS, spares=1, snapshot_count=3, catch_up_entries=1, disk_ms=2, duration="9s"
    ),
    "clients": lambda: etcd.simulate(
        "at 0 timeout n1; at 1s pause n1 until 3500; at 3600 crash n2 until 3800",
        clients=etcd.Clients(writers=1, watchers=1, keepers=1, counters=1),
        duration="5s",
    ),
    "store": lambda: etcd.run_commands(STORE),
    "borg": lambda: borg.simulate(
        borg.small_cell.workload(), seed=borg.small_cell.SEED, duration="6s"
    ),
    "outage": lambda: borg.simulate(
        script="at 3s crash n1; at 10s crash master",
        objects=[node("n1", cpu=4), node("n2", cpu=2), WEB, URGENT],
        duration="24s",
    ),
    "scheduler": lambda: scheduler.simulate(
        "at 4s untaint n3 gpu; at 5s drain n2; at 6s crash n1; at 6500 delete db",
        objects=FLEET,
        arrivals=[("1s", [WEB]), ("2s", [URGENT]), ("3s", [pod("late", cpu="3")])],
        duration="8s",
    ),
    "service": lambda: simulate_service("at 500 kill web-1; at 1500 scale 3", keep_open=1),
    "ipvs": lambda: simulate_service(
        "at 500 unready web-1; at 1s delete web-2; at 2s ready web-1",
        mode="ipvs",
        affinity_seconds=1,
    ),
    "local": lambda: simulate_service(
        "at 500 rollout", mode="nftables", outside_per_s=3, external_policy="Local", start_ms=300
    ),
}
CHARTS = {
    "raft": "election messages commits",
    "etcd": "watches",
    "outage": "scheduling utilization failovers",
    "scheduler": "scheduling queue",
    "service": "routing failover",
}
TABLES = {
    "raft": "steps election terms requests",
    "etcd": "terms election trees requests",
    "lease": "leases",
    "store": "steps trees requests",
    "borg": "steps placements scores",
    "scheduler": "steps placements scores queue",
    "service": "steps routing connections requests failover",
}
WALKTHROUGHS = {
    ("raft", "election"): [
        Say("Three servers.", note={"n1": "first"}, keep=True),
        Say("{actor} wins at {time}.", at="become_leader", show="votes", focus="n1"),
        Say("They talk.", note={"n1 -> n2": "asks", "n2 -> n1": "answers"}),
        Say("A write.", at=70, show="all", note={"n2, n3": "followers"}, answer=True),
        Say("One entry.", focus="x=1", hide="n3"),
    ],
    ("etcd", "terms"): [
        Say("A write.", at="put a 1"),
        Say("A crash.", at="crash", show="all", note={"500ms": "a read"}, keep=True),
        Say("A gap.", at="become_leader", focus="n2", note={"1s -> 2s": "no leader"}),
    ],
    ("lease", "leases"): [
        Say("A lease.", at="grant 7 2"),
        Say("It is renewed.", at=700, show="all", focus="lease 7", note={"200ms, 600ms": "quiet"}),
        Say("It has expired.", at="end", hide="lease 8", note={"lease 7": "gone"}),
    ],
    ("store", "trees"): [
        Say("Two keys.", at="put b 2", note={"a -> b": "sorted"}),
        Say("A third.", at="put c 3", show="all", focus="c", note={"a, b": "older"}),
        Say("One is hidden.", hide="a"),
    ],
    ("scheduler", "scheduling"): [
        Say("Four nodes.", at="pop", show="nodes", note={"n3, n4": "closed"}),
        Say("One wins.", at="place", show="all", focus="n1", note={"batch -> db": "smaller"}),
        Say("A long note.", hide="n4", note={"db": "a budget protects this Pod from evictions"}),
    ],
    ("service", "routing"): [
        Say("Two Pods.", note={"web-1, web-2": "ready"}),
        Say("One dies.", at="kill", show="all", focus="web-1"),
        Say("One is left.", hide="web-1", note={"client-1 -> web-2": "all requests"}),
    ],
}


@cache
def simulate(name: str) -> Trace:
    return RUNS[name]()


@pytest.fixture
def compare(request: pytest.FixtureRequest, answers: Answers) -> Compare:
    """Return a function that compares lines with the file that is named after the test."""
    name = request.node.name.removeprefix("test_").replace("[", "-").removesuffix("]")
    path = RECORDS / f"{name}.txt"

    def compare_lines(lines: Iterable[str]) -> None:
        text = "\n".join(lines) + "\n"
        if answers.accept:
            path.write_text(text, encoding="utf-8", newline="\n")
        assert text == path.read_text(encoding="utf-8"), "see tests/compat/README.md"

    return compare_lines


def test_runs(compare: Compare) -> None:
    """The runs keep their steps and frames. If this fails too, the cause is not in a picture."""
    lines = []
    for name in RUNS:
        run = simulate(name)
        steps = run.steps[:: -max(1, len(run) // 12)]
        lines.append(f"{name} {run.digest()[:12]} {digest([step.frame for step in steps])}")
    compare(lines)


@pytest.mark.parametrize("run", CHARTS)
def test_charts(run: str, compare: Compare) -> None:
    """A chart keeps its lines, bars and words."""
    charts = {view: simulate(run).plot(view) for view in CHARTS[run].split()}
    compare(f"{view}: {line}" for view in charts for line in describe_chart(charts[view]))


@pytest.mark.parametrize(("run", "view"), [("etcd", "terms"), ("lease", "leases")])
def test_time_chart(run: str, view: str, compare: Compare) -> None:
    """These charts are laid out when they are drawn, so their Axes get a fixed size."""
    axes = Figure(figsize=(10, 6)).add_axes((0.1, 0.1, 0.8, 0.8))
    simulate(run).plot(view, ax=axes)
    axes.figure.draw_without_rendering()
    texts = [text for artist in axes.artists for text in artist.findobj(Text)]
    assert texts
    compare(f"{digest(text.get_position())} {text.get_text()}".strip() for text in texts)


@pytest.mark.parametrize("run", TABLES)
def test_tables(run: str, compare: Compare) -> None:
    """A table keeps its columns and values."""
    tables = {view: simulate(run).to_dataframe(view) for view in TABLES[run].split()}
    compare(f"{view}: {line}" for view in tables for line in describe_table(tables[view]))


@pytest.mark.parametrize(("run", "view"), WALKTHROUGHS)
def test_walkthrough(run: str, view: str, compare: Compare) -> None:
    """Each sentence keeps its moment, its timing, what it dims and the places of its notes."""
    film = simulate(run).walkthrough(WALKTHROUGHS[run, view], view).film
    steps = [step for step, frame in enumerate(film.frames) if frame.is_key]
    forms = [film.frames, film.phone, film.lecture and film.lecture.frames]
    lines = [f"poster {poster(film)}, timing {digest(stops(film))}", *describe_film(film, 5)]
    for step in steps:
        digests = [digest(frames[step]) for frames in forms if frames]
        lines.append(f"sentence at {step}: {' '.join(digests)}")
    compare(lines)


def test_video(compare: Compare) -> None:
    """An exported video keeps its pictures, including those in which shapes glide and fade."""
    film = simulate("raft").walkthrough(WALKTHROUGHS["raft", "election"]).film
    shots = Playback(Pages(film)).shots(5)
    compare(f"{shot.ticks} ticks {digest(shot.marks)}" for shot in shots)


def test_cycle(compare: Compare) -> None:
    """Two nodes are rejected, and two are scored."""
    decision = scheduler.explain(WEB, scheduler.Cluster(FLEET))
    lines = list(describe_film(scheduler.views.cycle_film(decision)))
    lines += describe_table(scheduler.views.filter_table(decision))
    lines += describe_table(scheduler.views.score_table(decision))
    lines += describe_table(scheduler.views.verdict_table(decision))
    compare(lines)


def test_preemption(compare: Compare) -> None:
    """A budget protects one of two possible victims."""
    cluster = scheduler.Cluster(FLEET)
    victims = scheduler.find_victims(URGENT, cluster)
    compare(describe_film(scheduler.views.preemption_film(victims, cluster)))


def test_beside_borg(compare: Compare) -> None:
    """Both schedulers decide about the same task."""
    run = scheduler.simulate(borg.small_cell.workload(), duration="6s")
    compare(describe_film(scheduler.views.beside_borg_film(simulate("borg"), run, task="scan/1")))


def test_packet(compare: Compare) -> None:
    """One packet takes its way through each mode of kube-proxy."""
    host = service.ProxyCluster(manifest.load(SERVICE)).node("node-1", service.MODES)
    packet = service.Packet("10.244.1.200", 40_001, "10.96.0.7", 80)
    walks = [service.route(packet, host, mode, rng=Random(5)) for mode in service.MODES]
    players = [service.views.packet_walk(walk, host) for walk in walks]
    players.append(service.views.four_modes(walks, host))
    compare(line for player in players for line in describe_film(player.film, 8))
