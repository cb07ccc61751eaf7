"""A password in the manifest, and in the history of the manifest."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import nothing_is_lost
from k8sedu.kube.practice.configuration import exposes_value, values_served
from k8sedu.kube.practice.manifests import deployment, patch, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

# A terminating Pod still shows the password, and the judge looks only after it has gone.
HIDDEN = Words("the password is hidden once the old Pods are gone", "旧 Pod 消失后，密码不再可见")


def task(random: Random) -> Task:
    """Return the task: hide the password from users who may read Deployments."""
    app = random.choice(("billing", "wallet", "bank"))
    pods = random.choice((2, 3))
    password = f"{random.choice(('tulip', 'daisy', 'lotus'))}-{random.randint(1000, 9999)}"

    def check_password_hidden(attempt: Attempt) -> Words | None:
        leaks = [
            name
            for name, item in attempt.after.objects.items()
            if name.startswith(("Deployment ", "ReplicaSet ", "Pod ", "ConfigMap "))
            and exposes_value(item, password)
        ]
        if leaks:
            return Words(f"{leaks[0]} still shows the password.", f"{leaks[0]} 里还能看到密码。")
        if any(
            exposes_value(attempt.after.get(name), password)
            for name in attempt.after.named("Secret ")
        ):
            return None
        return Words("No Secret contains the password.", "没有哪个 Secret 里有这个密码。")

    def check_app_has_password(attempt: Attempt) -> Words | None:
        if f"PASSWORD={password}" not in attempt.answer.splitlines():
            return Words(f"{app} no longer has its password.", f"{app} 拿不到密码了。")
        for pod, value in values_served(attempt.after, app, "PASSWORD").items():
            if value != password:
                return Words(
                    f"{pod} was serving requests without the password.",
                    f"{pod} 曾在没有密码的情况下处理请求。",
                )
        return None

    drop_history = patch(f"deployment {app}", {"spec": {"revisionHistoryLimit": 0}})
    create_secret = f"create secret generic {app} --from-literal=PASSWORD={password}"
    story = Words(
        f"`kubectl get deployment {app} -o yaml` prints the database password. Forty"
        " colleagues can read Deployments, ReplicaSets and Pods; only you can read Secrets."
        " The password cannot be changed until Monday.",
        f"`kubectl get deployment {app} -o yaml` 会把数据库的密码直接显示出来。四十位同事都能读取 "
        "Deployment、ReplicaSet 和 Pod；能读 Secret 的只有你。密码要到周一才能换。",
    )
    goal = Words(
        "Move the password into a Secret, so that no Deployment, ReplicaSet, Pod or"
        " ConfigMap shows it."
        f" Every Pod of `{app}` must get it in the environment variable `PASSWORD`, even during"
        " the change. Lose no requests.",
        f"把密码放进 Secret，Deployment、ReplicaSet、Pod 和 ConfigMap 里都看不到它。"
        f"`{app}` 的每个 Pod 都要能从环境变量 `PASSWORD` 得到它，"
        "改动期间也一样；一个请求也不丢。",
    )
    files = {
        f"{app}.yaml": together(
            deployment(
                app,
                f"{app}:4",
                replicas=pods,
                container=f"env: [{{name: PASSWORD, value: {password}}}]",
            ),
            service(app),
        )
    }
    prepare = f"at 0s create -f {app}.yaml"
    afterwards = f"at 1s exec deploy/{app} -- env"
    checks = (
        Check(HIDDEN, check_password_hidden),
        Check(Words(f"{app} still has it", f"{app} 仍然能得到它"), check_app_has_password),
        nothing_is_lost(app),
    )
    hints = (
        Words(
            "`kubectl create secret generic` and `kubectl set env --from=secret/…` do the first"
            " part.",
            "`kubectl create secret generic` 和 `kubectl set env --from=secret/…` 可以完成第一步。",
        ),
        Words(
            "A Deployment keeps its earlier versions, for `rollout undo`. Where?",
            "Deployment 会保留以前的版本，供 `rollout undo` 使用。存在哪里？",
        ),
        Words(
            "`kubectl get replicasets -o yaml` still shows it. `revisionHistoryLimit: 0` removes"
            " old ReplicaSets; deleting them works, too.",
            "`kubectl get replicasets -o yaml` 里还有。`revisionHistoryLimit: 0` 会清除旧的 "
            "ReplicaSet，直接删掉它们也可以。",
        ),
    )
    solution = f"""
            at 5s {create_secret}
            at 10s set env deployment/{app} --from=secret/{app}
            at 12s rollout status deployment/{app}
            at 40s get replicasets -o yaml
            at 50s {drop_history}"""
    keep_history = Mistake(
        Words(
            "Fix only the Deployment. Its old ReplicaSet still shows the password.",
            "改完 Deployment 就收工。旧的 ReplicaSet 还在向所有人展示密码。",
        ),
        session=f"""
                at 5s {create_secret}
                at 10s set env deployment/{app} --from=secret/{app}""",
        fails=(HIDDEN.en,),
    )
    remove_variable = Mistake(
        Words(
            "Remove the variable. The password is now hidden from everyone, including the app.",
            "直接去掉这个变量。谁也看不到密码了，程序也一样。",
        ),
        session=f"""
                at 5s set env deployment/{app} PASSWORD-
                at 40s {drop_history}""",
        fails=(f"{app} still has it",),
    )
    lesson = Words(
        "Safer: treat a password that forty people could read as leaked. Change it as soon as"
        " you can.",
        "更稳妥：四十个人都能读到的密码，就当已经泄露了。尽快换掉它。",
    )
    return Task(
        title=Words("Password in plain sight", "谁都看得见的密码"),
        group="configuration",
        level="medium",
        minutes=6,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=20,
        afterwards=afterwards,
        watch_s=10,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(keep_history, remove_variable),
        lesson=lesson,
    )
