"""A rolling update of a program whose disk can be attached to only one node at a time."""

from math import ceil
from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import runs_image
from k8sedu.kube.practice.manifests import DISKS, claim, patch, together, with_disk
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: the old Pod has to terminate before the new one starts."""
    app = random.choice(("wiki", "notes", "library"))
    content = random.choice(("granite", "basalt"))
    node = random.choice(("node-1", "node-2"))

    other_nodes = " ".join(name for name in ("node-1", "node-2", "node-3") if name != node)

    def check_pages_intact(attempt: Attempt) -> Words | None:
        if content in attempt.answer:
            return None
        return Words(f"{app} does not return its old pages.", f"{app} 读不到原来的页面。")

    def check_node_cordoned(attempt: Attempt) -> Words | None:
        if node in attempt.after.cordoned:
            return None
        return Words(f"{node} is no longer cordoned.", f"{node} 又可以调度了。")

    def check_short_downtime(attempt: Attempt) -> Words | None:
        if not attempt.end.ready(f"{app}-"):
            return Words(
                f"{app} still has no ready Pod a minute after you have finished.",
                f"你做完一分钟之后，{app} 仍然没有就绪的 Pod。",
            )
        spans = attempt.spans(attempt.begin, attempt.end)
        down_s = sum(
            seconds
            for seconds, frame in spans
            if not any(pod.ready for key, pod in frame.pods.items() if f"/{app}-" in key)
        )
        if down_s <= 60:
            return None
        return Words(
            f"{app} had no ready Pod for {ceil(down_s)} seconds; the limit is 60.",
            f"{app} 有 {ceil(down_s)} 秒没有就绪的 Pod，上限是 60 秒。",
        )

    recreate = patch(
        f"deployment {app}", {"spec": {"strategy": {"type": "Recreate", "rollingUpdate": None}}}
    )
    story = Words(
        f"The rollout of `{app}:2` has been stuck for five minutes. The new Pod is"
        " `ContainerCreating`; the old one still serves the old pages. It worked on the"
        f" developer's laptop, and every node has enough memory. `{node}` is cordoned until"
        " tomorrow.",
        f"`{app}:2` 的上线已经卡了五分钟。新 Pod 一直是 `ContainerCreating`，旧 Pod 还在显示旧"
        f"页面。在开发者的笔记本电脑上没有问题，各处内存也都够。`{node}` 到明天之前都不可调"
        "度。",
    )
    goal = Words(
        f"Run `{app}:2` with all its pages. It may be down for a minute at most. The next"
        " rollout, of version 3, must work without your help; it will start as soon as you have finished."
        f" Leave `{node}` cordoned.",
        f"让 `{app}:2` 运行起来，页面一个也不能少，最多停一分钟。下一次发布（第 3 版）不用你帮忙也要能成功：等你做完，"
        f"它就来。`{node}` 保持不可调度。",
    )
    files = {
        f"{app}.yaml": together(DISKS, claim(app), with_disk(app, f"{app}:1")),
    }
    prepare = f"""
            at 0s cordon {other_nodes}
            at 0s apply -f {app}.yaml
            at 30s exec deploy/{app} -- sh -c "echo {content} > /data/page"
            at 35s uncordon {other_nodes}
            at 36s cordon {node}
            at 40s set image deployment/{app} {app}={app}:2"""
    afterwards = f"""
            at 1s set image deployment/{app} {app}={app}:3
            at 80s exec deploy/{app} -- cat /data/page"""
    short_downtime = Check(
        Words("at most a minute of downtime", "最多停一分钟"), check_short_downtime
    )
    pages_intact = Check(Words("all pages are intact", "页面都在"), check_pages_intact)
    node_cordoned = Check(
        Words(f"{node} stays cordoned", f"{node} 保持不可调度"), check_node_cordoned
    )
    checks = (
        runs_image(app, f"{app}:2", 1, when="end"),
        short_downtime,
        runs_image(app, f"{app}:3", 1),
        pages_intact,
        node_cordoned,
    )
    hints = (
        Words(
            "`kubectl describe pod` on the waiting Pod shows which volume it needs, and what"
            " is using it.",
            "对等待中的 Pod 运行 `kubectl describe pod`，会看到它需要哪个卷、被谁占着。",
        ),
        Words(
            "`ReadWriteOnce` allows one node at a time. A rolling update starts the new Pod before"
            " it deletes the old one.",
            "`ReadWriteOnce` 同一时间只允许一个节点。滚动更新却要新 Pod 先启动，旧 Pod 才终止。",
        ),
        Words(
            "The `Recreate` strategy deletes the old Pod first.",
            "`Recreate` 策略会先终止旧 Pod。",
        ),
    )
    solution = f"""
            at 5s get pods -o wide
            at 10s describe pod -l app={app}
            at 30s {recreate}
            at 60s get pods -o wide"""
    mistakes = _list_mistakes(app, recreate)
    lesson = Words(
        "Safer: an app with its own disk needs `Recreate`, or a StatefulSet.",
        "更稳妥：有自己磁盘的程序应当用 `Recreate`，或者用 StatefulSet。",
    )
    return Task(
        title=Words("Two Pods, one disk", "两个 Pod，一块磁盘"),
        group="storage",
        level="medium",
        minutes=6,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=340,
        afterwards=afterwards,
        watch_s=90,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(app: str, recreate: str) -> tuple[Mistake, ...]:
    delete_old_pod = Mistake(
        Words(
            "Delete the old Pod. This rollout completes, but the next one gets stuck again.",
            "删掉旧 Pod。这次发布过去了，下一次又会停住。",
        ),
        session=f"at 10s delete pods -l app={app}",
        fails=(f"1 Pod runs {app}:3",),
    )
    replace_claim = Mistake(
        Words(
            f"Give the new version a new claim. It starts, but {app} is empty.",
            "给新版本一个新的 PVC。启动了，里面却是空的。",
        ),
        session=f"""
                at 10s {recreate}
                at 20s delete pvc {app} --wait=false
                at 21s delete pods -l app={app}
                at 30s apply -f {app}.yaml""",
        fails=("all pages are intact",),
    )
    return delete_old_pod, replace_claim
