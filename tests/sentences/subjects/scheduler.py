"""kube-scheduler's pictures, its lab and its explanations, and the journey of a Pod."""

from support.manager_scripts import build_workload

from k8sedu.kube.scheduler import default_profile
from k8sedu.kube.scheduler.builders import budget, node, pod
from sentences.subject import Subject

NODES = [node("n1", zone="a"), node("n2", zone="a"), node("n3", zone="b", cpu="2")]
OBJECTS = [
    *NODES,
    build_workload("web", 3),
    build_workload("db", 2, cpu="2", kind="StatefulSet"),
    pod("big", cpu="3"),
    budget("keep", {"app": "web"}, allowed=0),
]
FAST = {"heartbeat_ms": 1_000, "monitor_ms": 1_000, "grace_period_ms": 3_000, "toleration_s": 2}
NO_PREEMPTION = default_profile().without("DefaultPreemption").with_weight("NodeResourcesFit", 5)

SUBJECT = Subject(
    files=(
        "kube/scheduler/views/**/*.py",
        "kube/scheduler/lab/*.py",
        "kube/scheduler/sim/faults.py",
        "kube/views/schedule/*.py",
        "kube/views/one_pod/*.py",
        "kube/views/journey/*.py",
    ),
    labs=("scheduler.lab()", "scheduler.simulate(objects=OBJECTS, duration='1s', **FAST).lab()"),
    runs=tuple(
        f"scheduler.simulate(script, objects=OBJECTS, duration='14s', {settings})"
        for settings in (
            "**FAST",
            "strategy='MostAllocated', **FAST",
            "profile=NO_PREEMPTION, stop_ms=0",
            "release='1.30', initial_backoff_ms=4000, watch_ms=1000",
        )
    ),
    lines=(
        *("crash n1", "crash n2", "crash n3", "pause n1", "restart n1", "resume n1"),
        *("crash scheduler", "restart scheduler", "crash apiserver", "restart apiserver"),
        *("drain n1", "drain n2", "cordon n3", "uncordon n1", "taint n2 a=b:NoExecute"),
        *("delete web-0", "delete db-0", "delete big", "bind big n3"),
        *("create vip cpu=3 priority=9", "create shy cpu=3 priority=9 policy=Never"),
        "create api replicas=3 cpu=500m apart=node",
    ),
    period_ms=(1_000, 6_000),
)
