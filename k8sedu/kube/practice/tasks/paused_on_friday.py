"""A paused rollout, and a second change that would be rolled out with it."""

from random import Random

from k8sedu.kube.practice.conditions import next_rollout_finishes, nothing_is_lost, runs_image
from k8sedu.kube.practice.manifests import deployment, service, together
from k8sedu.kube.practice.task import Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: finish a rollout, but without the second change."""
    app = random.choice(("web", "menu", "map"))
    pods = random.choice((4, 6))
    tag = random.randint(3, 8)
    good_image = f"{app}:{tag}"
    test_image = f"{app}:{tag + 1}-test"

    story = Words(
        f"Monday morning: some customers see version {tag} of `{app}`, others the previous"
        " one. On Friday a colleague stopped the rollout to take a closer look, and went home."
        f" Version {tag} has since passed all its tests. Meanwhile, a trainee tried something"
        f' on `{app}`, "but it had no effect".',
        f"周一早上：一部分顾客看到 `{app}` 的第 {tag} 版，另一部分看到的还是上一版。周五有人为了仔细"
        f"看看，停住了上线，然后就下班了。第 {tag} 版的测试现在全部通过。实习生后来在 `{app}` 上试过"
        "什么，“不过没有效果”。",
    )
    goal = Words(
        f"Get all {pods} Pods of `{app}` running `{good_image}` and ready, without losing a"
        " request. The next rollout will start as soon as you have finished. It must complete"
        " within five minutes, and lose no requests either.",
        f"让 `{app}` 的 {pods} 个 Pod 全部运行 `{good_image}` 并且就绪，一个请求也不丢。等你做完，"
        "下一次发布就会开始；它必须在五分钟内完成，同样不能丢请求。",
    )
    files = {
        f"{app}.yaml": together(deployment(app, f"{app}:{tag - 1}", replicas=pods), service(app))
    }
    prepare = f"""
            at 0s image {test_image} crashes after 1s
            at 0s apply -f {app}.yaml
            at 20s set image deployment/{app} {app}={good_image}
            at 20300 rollout pause deployment/{app}
            at 40s set image deployment/{app} {app}={test_image}"""
    afterwards = f"at 1s rollout restart deployment/{app}"
    checks = (
        runs_image(app, good_image, pods, when="end"),
        nothing_is_lost(app),
        next_rollout_finishes(app),
    )
    hints = (
        Words(
            f"`kubectl get deployment {app} -o wide` shows the image in the Pod template. Is"
            " it the one that you want?",
            f"`kubectl get deployment {app} -o wide` 会显示模板里的镜像。这是你想要的那个吗？",
        ),
        Words(
            "While a Deployment is paused, changes to its Pod template are not rolled out."
            " What happens when you resume it?",
            "Deployment 暂停时，对 Pod 模板的修改不会上线。恢复以后会发生什么？",
        ),
        Words(
            f"First set the right image, then run `kubectl rollout resume deployment/{app}`.",
            f"先把镜像改对，再运行 `kubectl rollout resume deployment/{app}`。",
        ),
    )
    solution = f"""
            at 5s get deployment {app} -o wide
            at 10s get replicasets -o wide
            at 25s set image deployment/{app} {app}={good_image}
            at 30s rollout resume deployment/{app}
            at 32s rollout status deployment/{app}"""
    resume_only = Mistake(
        Words(
            "Just resume. That also rolls out the trainee's experiment.",
            "直接恢复。实习生试的东西也跟着上线了。",
        ),
        session=f"at 10s rollout resume deployment/{app}",
        fails=(f"{pods} Pods run {good_image}",),
    )
    delete_pods = Mistake(
        Words(
            "Delete the old Pods. Their ReplicaSet recreates them.",
            "删掉旧的 Pod。ReplicaSet 又把它们创建出来了。",
        ),
        session=f"at 10s delete pods -l app={app}",
        fails=("the next rollout finishes",),
    )
    lesson = Words(
        "Safer: before you resume, compare the template with what is running: `kubectl get"
        " replicasets -o wide`.",
        "更稳妥：恢复之前，先把模板和正在运行的版本对一对：`kubectl get replicasets -o wide`。",
    )
    return Task(
        title=Words("Paused on Friday", "周五按下的暂停"),
        group="workloads",
        level="medium",
        minutes=4,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=60,
        afterwards=afterwards,
        watch_s=300,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(resume_only, delete_pods),
        lesson=lesson,
    )
