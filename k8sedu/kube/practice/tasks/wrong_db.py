"""A short host name that refers to a different database in each namespace."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import is_unharmed, nothing_is_lost
from k8sedu.kube.practice.manifests import deployment, namespaces, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: make the program write to the company's database again."""
    app = random.choice(("shop", "orders", "desk"))
    old_namespace, new_namespace = random.choice(
        (("company", "sales"), ("main", "web"), ("core", "front"))
    )
    db = random.choice(("db", "store"))
    test_request = f"exec deploy/{app} -n {new_namespace} -- sh -c 'wget -qO- http://$DB'"

    def write_database(name: str) -> str:
        return together(
            deployment(db, f"{name}-db:5", replicas=1, namespace=name), service(db, namespace=name)
        )

    def check_right_database(attempt: Attempt) -> Words | None:
        output = attempt.answer
        pods = {pod["metadata"]["name"] for pod in attempt.after.ready(f"{db}-", old_namespace)}
        if any(name in output for name in pods):
            return None
        return Words(
            f"{app} does not reach the database in {old_namespace}. The test printed: {output or 'nothing'}",
            f"{app} 没有连到 {old_namespace} 里的数据库。测试的输出：{output or '没有'}",
        )

    env = f"env: [{{name: DB, value: {db}}}]"
    story = Words(
        f"Yesterday `{app}` moved from the namespace `{old_namespace}` to `{new_namespace}`. Not a line of its"
        " manifest changed, no Pod reports an error, and customers are happy. But accounting"
        f" has received no orders since: nothing arrives in the database in `{old_namespace}`.",
        f"昨天 `{app}` 从命名空间 `{old_namespace}` 搬到了 `{new_namespace}`。清单一个字也没改，Pod 没有报错，顾客也很满意。"
        f"可是从那以后，会计收不到订单了：`{old_namespace}` 里的数据库一点动静也没有。",
    )
    goal = Words(
        f"Connect `{app}` to the database in `{old_namespace}`, without losing a request. It must"
        " stay connected when the database's Pod is replaced. Do not change"
        f" either database; the testers need the one in `{new_namespace}`.",
        f"让 `{app}` 连到 `{old_namespace}` 里的数据库，一个请求也不丢；数据库的 Pod 更换之后也要能连上。"
        f"两个数据库都不要动，`{new_namespace}` 里的那个测试还在用。",
    )
    app_yaml = together(
        deployment(app, f"{app}:3", replicas=2, container=env, namespace=new_namespace),
        service(app, namespace=new_namespace),
    )
    files = {
        "spaces.yaml": namespaces(old_namespace, new_namespace),
        "databases.yaml": together(write_database(old_namespace), write_database(new_namespace)),
        f"{app}.yaml": app_yaml,
    }
    prepare = f"""
            at 0s apply -f spaces.yaml
            at 1s apply -f databases.yaml
            at 2s apply -f {app}.yaml"""
    afterwards = (
        f"at 1s delete pods -l app={db} -n {old_namespace} --wait=false\nat 20s {test_request}"
    )
    right_database = Check(
        Words(f"{app} writes to the right database", f"{app} 写入正确的数据库"),
        check_right_database,
    )
    no_harm = is_unharmed(
        Words("the testers", "测试组"),
        tuple(
            f"{kind} {name}/{db}"
            for kind in ("Deployment", "Service")
            for name in (old_namespace, new_namespace)
        ),
    )
    checks = (right_database, nothing_is_lost(app, namespace=new_namespace), no_harm)
    opening_hint = Words(
        f"Try it from inside the app's Pod: `kubectl {test_request}`.",
        f"到程序的 Pod 里试一试：`kubectl {test_request}`。",
    )
    second_hint = Words(
        f"`{db}` is a short name. In which namespace is it looked up?",
        f"`{db}` 是简称。它会在哪个命名空间里查找？",
    )
    final_hint = Words(
        f"`{db}.{old_namespace}` resolves to the Service in `{old_namespace}` from any namespace.",
        f"`{db}.{old_namespace}` 在哪里都指 `{old_namespace}` 里的那个 Service。",
    )
    hints = (opening_hint, second_hint, final_hint)
    solution = f"""
            at 5s {test_request}
            at 10s get services -A
            at 30s set env deployment/{app} -n {new_namespace} DB={db}.{old_namespace}
            at 32s rollout status deployment/{app} -n {new_namespace}"""
    mistakes = _list_mistakes(app, new_namespace, db)
    lesson = Words(
        "Safer: write `service.namespace`, even while the client and the Service are in the"
        " same namespace.",
        "更稳妥：即使客户端和 Service 现在还在同一个命名空间里，也写成 `服务名.命名空间`。",
    )
    return Task(
        title=Words("The wrong database", "写错了数据库"),
        group="services",
        level="medium",
        minutes=5,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=30,
        afterwards=afterwards,
        watch_s=30,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(app: str, new_namespace: str, db: str) -> tuple[Mistake, ...]:
    delete_test_service = Mistake(
        Words(
            f"Remove the database in {new_namespace}. The orders still do not arrive.",
            f"把 {new_namespace} 里的数据库去掉。订单还是到不了。",
        ),
        session=f"at 10s delete service {db} -n {new_namespace}",
        fails=(f"{app} writes to the right database", "no harm to the testers"),
    )
    restart_only = Mistake(
        Words(
            "Restart the Pods. They look the name up again, and find the same Service.",
            "重启 Pod。它们重新解析这个名字，找到的还是同一个 Service。",
        ),
        session=f"at 10s rollout restart deployment/{app} -n {new_namespace}",
        fails=(f"{app} writes to the right database",),
    )
    return delete_test_service, restart_only
