"""A program that leaks memory, so that other Pods on its node are evicted."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.kube.practice.conditions import nothing_is_lost, runs_image
from k8sedu.kube.practice.manifests import deployment, priority_class, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def share_ready(attempt: Attempt, image: str) -> float:
    """Return the share of the time after the student has finished in which an image was ready."""
    ready_s = sum(
        seconds
        for seconds, frame in attempt.spans(attempt.end, attempt.after)
        if any(pod.ready and image in pod.images for pod in frame.pods.values())
    )
    return ready_s / (attempt.after.now_s - attempt.end.now_s)


def _find_evicted_pods(state: State) -> set[str]:
    pods = state.frame.pods
    return {key.partition("/")[2] for key, pod in pods.items() if pod.phase == "Evicted"}


def task(random: Random) -> Task:
    """Return the task: set a memory limit for the program that leaks."""
    app = random.choice(("web", "shop"))
    leaky_app = random.choice(("thumbs", "stats", "mapper"))
    leak_rate = random.choice((7, 8, 9))

    def check_keeps_running(attempt: Attempt) -> Words | None:
        if share_ready(attempt, f"{leaky_app}:1") >= 0.5:
            return None
        return Words(
            f"{leaky_app}:1 is down most of the time.", f"{leaky_app}:1 大部分时间都没有在运行。"
        )

    def check_no_evictions(attempt: Attempt) -> Words | None:
        evicted_pods = sorted(_find_evicted_pods(attempt.after) - _find_evicted_pods(attempt.end))
        if not evicted_pods:
            return None
        return Words(f"{evicted_pods[0]} was evicted.", f"{evicted_pods[0]} 被驱逐了。")

    set_limits = f"set resources deployment/{leaky_app} --requests=memory=6Gi --limits=memory=7Gi"
    story = Words(
        f"Every few minutes a Pod of `{app}` is evicted and replaced, and the old one is left"
        f" behind as `Completed`. `{app}` has not"
        " changed for a year. Monitoring reports that a node is low on memory, and a moment"
        " later that all is well. A colleague has suggested adding nodes.",
        f"每隔几分钟，就有一个 `{app}` 的 Pod 被驱逐，换成一个新的，旧的则显示为 `Completed`。"
        f"`{app}` 这个程序一年没变"
        "过。监控说某个节点内存不足，过一会儿又说一切正常。有人提议加机器。",
    )
    goal = Words(
        f"For the next seven minutes, no Pod may be evicted, and `{app}:3` must have 3 ready"
        f" Pods and lose no requests. `{leaky_app}` must keep running, but may restart now and"
        " then; its author knows about that.",
        f"接下来七分钟，没有 Pod 被驱逐；`{app}:3` 有 3 个 Pod 就绪，请求一个也不丢。`{leaky_app}` 继续运行；它偶尔重启没关系，作"
        "者知道这个问题。",
    )
    files = {
        "all.yaml": together(
            deployment(app, f"{app}:3", replicas=3),
            service(app),
            priority_class("important", 1000),
            deployment(leaky_app, f"{leaky_app}:1", replicas=1, pod="priorityClassName: important"),
        )
    }
    prepare = f"""
            at 0s image {app}:3 uses 300Mi
            at 0s image {leaky_app}:1 uses 6Gi, leaks {leak_rate}Mi/s
            at 0s apply -f all.yaml"""
    no_evictions = Check(Words("nothing is evicted", "没有 Pod 被驱逐"), check_no_evictions)
    keeps_running = Check(
        Words(f"{leaky_app} keeps running", f"{leaky_app} 继续运行"), check_keeps_running
    )
    checks = (
        no_evictions,
        runs_image(app, f"{app}:3", 3),
        nothing_is_lost(app, since="end"),
        keeps_running,
    )
    hints = (
        Words(
            "`kubectl top pods` shows how much each Pod uses. Run it twice, half a minute apart.",
            "`kubectl top pods` 会显示各用了多少内存。隔半分钟，看两次。",
        ),
        Words(
            "A node that is low on memory evicts Pods that use more than they request. A"
            " container with a memory limit is killed before it comes to that.",
            "节点内存不足时，会驱逐用量超过请求的 Pod。设了内存限制的容器在那之前就会被终止。",
        ),
        Words(f"`kubectl {set_limits}`", f"`kubectl {set_limits}`"),
    )
    solution = f"""
            at 5s get pods
            at 10s top pods
            at 40s top pods
            at 45s {set_limits}
            at 50s rollout status deployment/{leaky_app}"""
    scale_to_zero = Mistake(
        Words(
            f"Scale {leaky_app} to zero. Now its work does not get done.",
            f"把 {leaky_app} 缩到零。它的工作就没人做了。",
        ),
        session=f"at 10s scale deployment/{leaky_app} --replicas=0",
        fails=(f"{leaky_app} keeps running",),
    )
    restart_only = Mistake(
        Words(
            f"Restart {leaky_app}. Three minutes later it uses as much memory as before.",
            f"重启 {leaky_app}。三分钟后，它占用的内存又和原来一样多。",
        ),
        session=f"at 10s rollout restart deployment/{leaky_app}",
        fails=("nothing is evicted",),
    )
    lesson = Words(
        "Safer: with a memory limit, a leak hurts only the container that has it.",
        "更稳妥：有了内存限制，谁泄漏，就由谁自己承担后果。",
    )
    return Task(
        title=Words("The quiet memory hog", "悄悄吃内存的程序"),
        group="troubleshooting",
        level="hard",
        minutes=10,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=330,
        settle_s=60,
        watch_s=420,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(scale_to_zero, restart_only),
        lesson=lesson,
    )
