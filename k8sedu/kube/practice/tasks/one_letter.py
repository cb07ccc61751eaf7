"""A rollout that is stuck because of a typo in an image name."""

from random import Random

from k8sedu.kube.practice.conditions import nothing_is_lost, runs_image
from k8sedu.kube.practice.manifests import deployment, service, together
from k8sedu.kube.practice.task import Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: correct one letter."""
    app, typo = random.choice(
        (("gallery", "galery"), ("calendar", "calender"), ("address", "adress"))
    )
    tag = random.randint(4, 30)
    pods = random.choice((3, 4))
    fix_image = f"set image deployment/{app} {app}={app}:{tag}"
    story = Words(
        f"Version {tag} of `{app}` was due this morning. The pipeline reported `image updated`"
        f" and called it a day. Customers still see version {tag - 1}, but at least they all"
        " see the same one.",
        f"`{app}` 的第 {tag} 版说好今天早上上线。发布流水线报告 `image updated`，然后就满意地"
        f"退出了。顾客看到的还是第 {tag - 1} 版，好在大家看到的都一样。",
    )
    goal = Words(
        f"Run `{app}:{tag}` in {pods} ready Pods, without losing a request.",
        f"让 `{app}:{tag}` 的 {pods} 个 Pod 就绪，一个请求也不丢。",
    )
    files = {
        f"{app}.yaml": together(deployment(app, f"{app}:{tag - 1}", replicas=pods), service(app))
    }
    prepare = f"""
            at 0s image {typo}:{tag} cannot be pulled
            at 0s apply -f {app}.yaml
            at 20s set image deployment/{app} {app}={typo}:{tag}"""
    checks = (runs_image(app, f"{app}:{tag}", pods), nothing_is_lost(app))
    opening_hint = Words(
        "`kubectl get pods` shows one Pod that is different from the others.",
        "`kubectl get pods` 里有一个 Pod 和别的不一样。",
    )
    second_hint = Words(
        "`kubectl describe pod` shows the image name. Read it letter by letter.",
        "`kubectl describe pod` 会显示镜像的名字。一个字母一个字母地读。",
    )
    final_hint = Words(
        f"`kubectl {fix_image}`",
        f"`kubectl {fix_image}`",
    )
    hints = (opening_hint, second_hint, final_hint)
    solution = f"""
            at 5s get pods
            at 10s describe pod -l app={app}
            at 30s {fix_image}
            at 32s rollout status deployment/{app}"""
    delete_pods = Mistake(
        Words(
            "Delete the Pods. Their replacements use the same images.",
            "删掉这些 Pod。新的 Pod 要找的还是同样的镜像。",
        ),
        session=f"at 10s delete pods -l app={app}",
        fails=(f"{pods} Pods run {app}:{tag}",),
    )
    undo_rollout = Mistake(
        Words(
            "Undo the rollout. The errors stop, but the new version is still not out.",
            "撤销上线。报错没有了，新版本还是没上线。",
        ),
        session=f"at 10s rollout undo deployment/{app}",
        fails=(f"{pods} Pods run {app}:{tag}",),
    )
    lesson = Words(
        "Faster: `updated` only means that the change was stored. `kubectl rollout status`"
        " shows whether the new image is running.",
        "更快：`updated` 只表示修改已经保存；新镜像有没有运行起来，要看 `kubectl rollout status`。",
    )
    return Task(
        title=Words("One letter", "一个字母"),
        group="troubleshooting",
        level="easy",
        minutes=3,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=60,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(delete_pods, undo_rollout),
        lesson=lesson,
    )
