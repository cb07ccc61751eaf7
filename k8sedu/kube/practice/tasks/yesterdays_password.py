"""A Secret that has changed, and Pods that still have the old value."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import is_unharmed, nothing_is_lost, pods_are_ready
from k8sedu.kube.practice.configuration import exposes_value
from k8sedu.kube.practice.manifests import deployment, pod, readiness, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

CHANGED_S = 40


def _draw_password(random: Random) -> str:
    return f"{random.choice(('oak', 'elm', 'ash'))}-{random.randint(100, 999)}"


def task(random: Random) -> Task:
    """Return the task: make every Pod use the new password."""
    app = random.choice(("mail", "shop", "wiki"))
    pods = random.choice((3, 4))
    old_password = _draw_password(random)
    new_password = _draw_password(random)
    number = random.randint(10, 99)

    def check_password_updated(attempt: Attempt) -> Words | None:
        change_time = attempt.begin.get(f"Secret {app}", "metadata", "creationTimestamp")
        for ready_pod in attempt.after.ready(f"{app}-"):
            name = ready_pod["metadata"]["name"]
            if (
                ready_pod["status"]["containerStatuses"][0]["state"]["running"]["startedAt"]
                < change_time
            ):
                return Words(
                    f"{name} still has yesterday's password.", f"{name} 用的还是昨天的密码。"
                )
        password_path = (f"Secret {app}", "data", "password")
        if attempt.after.get(*password_path) != attempt.begin.get(*password_path):
            return Words(
                f"The Secret {app} no longer has the new password, so the next Pod cannot get it.",
                f"Secret {app} 里已经没有新密码，下一个 Pod 就拿不到它。",
            )
        if f"PASSWORD={new_password}" in attempt.answer.splitlines():
            return None
        return Words(f"{app} does not get the new password.", f"{app} 拿到的不是新密码。")

    def check_password_hidden(attempt: Attempt) -> Words | None:
        for name, item in attempt.after.objects.items():
            if name != f"Secret {app}" and exposes_value(item, new_password):
                return Words(f"{name} shows the password.", f"{name} 里能看到密码。")
        return None

    container = f"""
        env: [{{name: PASSWORD, valueFrom: {{secretKeyRef: {{name: {app}, key: password}}}}}}]
        {readiness()}
    """
    story = Words(
        f"Last night the database password was changed, and so was the Secret `{app}`. The"
        f" database accepts the old one until noon. One Pod of `{app}` was replaced overnight"
        " and is fine; the database warns about the others. `kubectl get secret` shows the right"
        f" value. `count-{number}` has been taking inventory since yesterday.",
        f"昨晚改了数据库的密码，Secret `{app}` 也改了。旧密码到中午还能用。`{app}` 有一个 Pod 夜里换过，"
        "一切正常；数据库却对其他 Pod 发出警告。`kubectl get secret` 显示的值是对的。"
        f"`count-{number}` 从昨天开始一直在盘点库存。",
    )
    goal = Words(
        f"Get all {pods} Pods of `{app}` to use the new password before noon, without losing a"
        f" request. Do not copy it out of the Secret. `count-{number}` must keep running.",
        f"中午之前，让 `{app}` 的 {pods} 个 Pod 都用上新密码，一个请求也不丢。不要把密码复制到 Secret "
        f"之外。`count-{number}` 要继续运行。",
    )
    app_yaml = together(
        deployment(app, f"{app}:8", replicas=pods, container=container), service(app)
    )
    count_yaml = pod(f"count-{number}", "count:1", labels={"app": "count"}, container="count")
    files = {f"{app}.yaml": app_yaml, "count.yaml": count_yaml}
    prepare = f"""
            at 0s image {app}:8 is ready after 8s
            at 0s create secret generic {app} --from-literal=password={old_password}
            at 1s apply -f {app}.yaml
            at 2s apply -f count.yaml
            at {CHANGED_S}s delete secret {app}
            at {CHANGED_S}s create secret generic {app} --from-literal=password={new_password}
            at 50s scale deployment/{app} --replicas={pods - 1}
            at 55s scale deployment/{app} --replicas={pods}"""
    afterwards = f"at 1s exec deploy/{app} -- env"
    password_updated = Check(
        Words("every Pod has the new password", "每个 Pod 都有新密码"),
        check_password_updated,
    )
    password_hidden = Check(
        Words("the password stays in the Secret", "密码只放在 Secret 里"),
        check_password_hidden,
    )
    checks = (
        password_updated,
        password_hidden,
        pods_are_ready(app, pods),
        nothing_is_lost(app),
        is_unharmed(Words("the inventory count", "盘点"), (f"Pod count-{number}",)),
    )
    hints = (
        Words(
            "`kubectl exec` with `env` shows a container's environment: compare two Pods of"
            f" `{app}`.",
            f"用 `kubectl exec` 运行 `env`，就能看到容器的环境变量：对比 `{app}` 的两个 Pod。",
        ),
        Words(
            "A container's environment is set when it starts, and is never updated.",
            "容器只在启动时得到环境变量，之后不会再更新。",
        ),
        Words(
            f"`kubectl rollout restart deployment/{app}` replaces the Pods gradually.",
            f"`kubectl rollout restart deployment/{app}` 会逐步替换 Pod。",
        ),
    )
    solution = f"""
            at 5s get pods
            at 10s exec deploy/{app} -- env
            at 30s rollout restart deployment/{app}
            at 32s rollout status deployment/{app}"""
    mistakes = _list_mistakes(app, new_password)
    lesson = Words(
        "Safer: if a Secret changes often, mount it as a file. The kubelet updates the file,"
        " and the app can reread it.",
        "更稳妥：会变的 Secret 用文件挂载。kubelet 会更新它，程序可以重新读取。",
    )
    return Task(
        title=Words("Yesterday's password", "昨天的密码"),
        group="configuration",
        level="easy",
        minutes=5,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=80,
        afterwards=afterwards,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(app: str, new_password: str) -> tuple[Mistake, ...]:
    delete_all_pods = Mistake(
        Words(
            "Delete all Pods. The new ones get the password, but customers get errors.",
            "删掉所有 Pod。新的 Pod 有了新密码，顾客看到了报错。",
        ),
        session="at 10s delete pods --all",
        fails=(f"{app} loses no requests", "no harm to the inventory count"),
    )
    recreate_secret = Mistake(
        Words(
            "Recreate the Secret. Running containers do not reread it.",
            "把 Secret 再写一遍。运行中的容器不会重新读取。",
        ),
        session=f"""
                at 10s delete secret {app}
                at 11s create secret generic {app} --from-literal=password={new_password}""",
        fails=("every Pod has the new password",),
    )
    return delete_all_pods, recreate_secret
