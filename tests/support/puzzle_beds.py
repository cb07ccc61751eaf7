"""One puzzle for each model with a lab, on which the tests try the judge and the panel."""

from functools import cache

from k8sedu import Words, borg, kube, puzzles, scheduler, service
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.puzzles import Puzzle, Trial
from k8sedu.workload import Job, Machine, Resources, Workload

SPREAD = "create cart-2 cpu=2 apart=node; create web-2 cpu=1 apart=node"
CUSTOMERS = "customers to web: {}/s, each takes 100ms, timeout 1s"
PIECE = Resources.of(cpu="2", memory="4Gi")
REPORT = Job("report", "you", PIECE, tasks=6, priority=110, duration_ms=10_000, usage=PIECE)


def _make_rush(start) -> Puzzle:
    return Puzzle(
        Words("Get through the rush", "撑过高峰"),
        start=start,
        goal=puzzles.lost_customers(percent=True).at_most(1),
        trials=[
            Trial(Words("a quiet morning", "清闲的早晨"), duration="5s"),
            Trial(Words("the rush", "高峰"), CUSTOMERS.format(30), "15s"),
        ],
        design=["scale", "apply", "patch"],
        cost=puzzles.pods().par(7),
        settle="5s",
        hints=[Words("One Pod serves 10 customers a second.", "一个 Pod 每秒服务 10 位顾客。")],
    )


@cache
def make_cluster_rush() -> Puzzle:
    """Return a puzzle on a cluster with two Pods, which needs about seven."""
    script = [
        "create deployment web --image=web:1 --replicas=2",
        "expose deployment web --port=80",
        f"at 3s {CUSTOMERS.format(4)}",
    ]
    return _make_rush(kube.simulate(script=script, duration="5s"))


@cache
def make_service_rush() -> Puzzle:
    """Return the same puzzle on a Service."""
    script = f"at 0s {CUSTOMERS.format(4)}"
    return _make_rush(service.simulate(script, pods=2, requests_per_s=0, duration="2s"))


@cache
def make_online() -> Puzzle:
    """Return a puzzle on the scheduler, in which any node may fail. `SPREAD` solves it."""
    objects = [
        *(node("big", cpu="16"), node("a1"), node("b1")),
        pod("web-1", cpu="1", node="big", labels={"app": "web"}),
        pod("cart-1", cpu="2", node="big", labels={"app": "cart"}),
        pod("report-1", cpu="2", node="a1"),
        pod("report-2", cpu="3", node="b1"),
    ]
    return Puzzle(
        Words("Keep the shop online", "让网店保持在线"),
        start=scheduler.simulate(objects=objects, duration="1s"),
        goal=puzzles.apps_online({"web": "1", "cart": "2"}).at_least(2),
        rules=[puzzles.stopped_pods("report-1", "report-2").at_most(0)],
        trials=[
            Trial(Words(f"{name} fails", f"{name} 故障"), f"at 1s crash {name}", "3s")
            for name in ("a1", "b1", "big")
        ],
        design=["create", "cordon", "uncordon"],
        experiments=["crash", "restart", "delete"],
        cost=puzzles.pods().par(6),
        settle="5s",
    )


@cache
def make_sale() -> Puzzle:
    """Return a puzzle on Borg, in which the times of the lines matter."""
    machines = [Machine(f"m{n}", Resources.of(cpu="8", memory="16Gi")) for n in (1, 2, 3)]
    peak = Resources.of(cpu="6", memory="12Gi")
    quiet = Resources.of(cpu="1.5", memory="3Gi")
    shop = Workload.of(machines, [Job("web", "shop", peak, tasks=3, priority=200, usage=quiet)])
    return Puzzle(
        "Finish the report",
        start=borg.simulate(shop, duration="3s"),
        goal=puzzles.finished_tasks(like=REPORT).at_least(6),
        rules=[puzzles.killed_tasks().at_most(0)],
        trials=[Trial("the sale", "at 20s usage web 100% until 35s", "40s")],
        design=["submit", "margin", "cancel"],
        is_timed=True,
    )
