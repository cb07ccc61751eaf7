"""An author's own puzzles give the same verdicts, values and costs."""

from pathlib import Path

from k8sedu import borg, kube, puzzles, raft, scheduler, service
from k8sedu.workload import Job, Machine, Resources, Workload

DESIGN = (Path(__file__).parent.parent / "copied/design.txt").read_text(encoding="utf-8")
"""What `str(lab.design)` gave after "Edit the manifest"."""
CUSTOMERS = "customers to web: {}/s, each takes 100ms, timeout 1s"


def judge(puzzle, answer, **options):
    verdict = puzzle.judge(answer, **options)
    failed = verdict.failed_trial.trial.name if verdict.failed_trial else None
    values = [[round(reading.value, 1) for _, reading in result.readings] for result in verdict.results]
    cost = verdict.cost and round(verdict.cost, 2)
    print(" ", len(verdict.design.lines), bool(verdict), verdict.is_solved, verdict.meets_par, cost, failed, values)
    return verdict


def count_elections(period):
    return puzzles.Reading(len(period.where("become_leader")), subject="n1")


print("service")
rush = puzzles.Puzzle(
    "Get through the rush",
    start=service.simulate(CUSTOMERS.format(2), nodes=1, pods=1, requests_per_s=0, keep_open=0, duration="1s"),
    goal=puzzles.lost_customers(percent=True).at_most(5),
    rules=[puzzles.latency(95).at_most(1_000)],
    trials=[puzzles.Trial("quiet", duration="2s"), puzzles.Trial("rush", CUSTOMERS.format(30), "4s", seed=3)],
    design=["scale"],
    experiments=["kill"],
    cost=puzzles.pods().par(6),
    settle="4s",
    controls=["scale"],
    hints=["A Pod serves ten customers a second."],
    view="shop",
)
for answer in ("", "scale 6", "scale 8", "scale 6; kill web-1"):
    judge(rush, answer)
try:
    rush.judge("affinity ClientIP")
except puzzles.PuzzleError:
    print("  refused")
print(" ", rush.judge_seeds("scale 8", seeds=[1, 2], workers=1, progress=False)[["seed", "is_solved", "meets_par", "cost"]].values.tolist())
lab = rush.lab()
lab.press("scale", value=6)
print(" ", lab.verdict.meets_par, rush.judge(lab.design).cost)
lab.close()

print("cluster")
release = puzzles.Puzzle(
    "Release a version",
    start=kube.simulate("create deployment web --image=web:1", nodes=1, requests_per_s=0, duration="3s"),
    goal=puzzles.old_pods().at_most(0),
    rules=[puzzles.restarts().at_most(0)],
    trials=[puzzles.Trial("release", "set image deployment/web web=web:2", "6s")],
    design=["apply"],
    cost=puzzles.pod_minutes().par(0.2),
    settle="1s",
)
judge(release, DESIGN)
judge(release, "")

print("scheduler")
nodes = [scheduler.builders.node(name) for name in ("n1", "n2")]
online = puzzles.Puzzle(
    "Stay online",
    start=scheduler.simulate("at 0 create web-1 app=web cpu=1", objects=nodes, duration="1s"),
    goal=puzzles.apps_online({"web": "1"}).at_least(1),
    rules=[puzzles.stopped_pods("web-1").at_most(0)],
    trials=[puzzles.Trial("crash", lambda run: f"at 1s crash {run.where('place')[0].detail.machine}", "2s")],
    design=["create"],
)
for answer in ("", "create web-2 app=web cpu=1 apart=node"):
    judge(online, answer)

print("borg")
piece = Resources.of(cpu="2", memory="2Gi")
cell = Workload.of([Machine("m1", Resources.of(cpu="4", memory="8Gi"))], [Job("web", "shop", piece, priority=200)])
report = puzzles.Puzzle(
    "Finish the report",
    start=borg.simulate(cell, duration="1s"),
    goal=puzzles.finished_tasks().at_least(1),
    rules=[puzzles.stopped_tasks("web").at_most(0), puzzles.killed_tasks().at_most(0)],
    trials=[puzzles.Trial("day", duration="8s")],
    design=["submit"],
    is_timed=True,
)
for time in ("1s", "7s"):
    judge(report, f"at {time} submit report cpu=2 memory=2Gi duration=2s")

print("raft")
calm = puzzles.Puzzle(
    "Keep the leader",
    start=raft.simulate("at 0 timeout n1; at 100ms crash n3", size=3, duration="200ms"),
    goal=puzzles.Measure("elections", count_elections, needs_frames=False).at_least(1),
    trials=[puzzles.Trial("crash", "crash n1", "1s")],
    design=["restart"],
    settle="100ms",
)
for answer in ("", "restart n3"):
    judge(calm, answer)
