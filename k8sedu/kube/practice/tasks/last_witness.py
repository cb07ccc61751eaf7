"""A value that was removed from its ConfigMap, and now exists only in a running container."""

from collections.abc import Callable
from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import is_unharmed, nothing_is_lost, pods_are_ready
from k8sedu.kube.practice.configuration import values_served
from k8sedu.kube.practice.manifests import config_map, deployment, patch, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.kube.proxy.daemon_set import KUBE_PROXY
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: restore a value that is no longer stored in the cluster."""
    app = random.choice(("price", "offers", "quotes"))
    key = random.choice(("SALT", "SERIES", "TENANT"))
    value = f"{random.choice(('plum', 'fig', 'kiwi'))}-{random.randint(1000, 9999)}"
    test_value = "test-0000"

    def check_never_wrong(attempt: Attempt) -> Words | None:
        for pod, served_value in values_served(attempt.after, app, key).items():
            if served_value != value:
                return Words(
                    f"{pod} signed offers with a wrong {key}.",
                    f"{pod} 曾用错误的 {key} 给报价签名。",
                )
        return None

    def check_value_restored(attempt: Attempt) -> Words | None:
        old_pods, new_pods = (
            state.nodes(f"{app}-").keys() for state in (attempt.end, attempt.after)
        )
        if old_pods.isdisjoint(new_pods) and f"{key}={value}" in attempt.answer.splitlines():
            return check_never_wrong(attempt)
        return Words(
            f"New Pods do not get the old value of {key}.", f"新的 Pod 得到的 {key} 不是原来的值。"
        )

    def check_currency_kept(attempt: Attempt) -> Words | None:
        for pod, served_value in values_served(attempt.after, app, "CURRENCY").items():
            if served_value != "EUR":
                return Words(
                    f"{pod} served offers without CURRENCY=EUR.",
                    f"{pod} 给出报价时没有 CURRENCY=EUR。",
                )
        return None

    def set_key(text: str) -> str:
        return patch(f"configmap {app}", {"data": {key: text}})

    env = "".join(
        f"- name: {name}\n  valueFrom: {{configMapKeyRef: {{name: {app}, key: {name}}}}}\n"
        for name in ("CURRENCY", key)
    )
    story = Words(
        f'Last week a colleague tidied up the ConfigMap `{app}` and removed "unused" entries.'
        " Nothing happened. This morning two nodes were restarted, and now two of the three"
        f" Pods of `{app}` will not start. `{key}` is used to sign every open offer, and there"
        " is no backup of it.",
        f"上周有人整理 ConfigMap `{app}`，删掉了“没用”的条目，当时什么事也没有。今天早上两个节点"
        f"重启，`{app}` 的三个 Pod 就有两个起不来了。每个未成交的报价都用 `{key}` 签名，而这个值"
        "谁也没有备份。",
    )
    goal = Words(
        f"Get three Pods of `{app}` ready, with the same `{key}` and `CURRENCY` as before,"
        " without losing a request. No Pod may ever be ready with other values. Leave the"
        " testers' ConfigMap alone.",
        f"让 `{app}` 的三个 Pod 全部就绪，`{key}` 和 `CURRENCY` 必须和原来一样。这期间一个请求"
        "也不能丢，也不能有 Pod 带着别的值就绪。不要改动测试组的 ConfigMap。",
    )
    app_yaml = together(
        config_map(app, {"CURRENCY": "EUR", key: value}),
        deployment(app, f"{app}:5", container=f"env:\n{env}"),
        service(app),
    )
    tidy_yaml = together(
        config_map(app, {"CURRENCY": "EUR"}),
        config_map(f"{app}-test", {"CURRENCY": "EUR", key: test_value}),
    )
    hidden_files = {"kube-proxy.yaml": KUBE_PROXY, f"{app}.yaml": app_yaml, "tidy.yaml": tidy_yaml}
    prepare = f"""
            at 0s apply -f kube-proxy.yaml
            at 0s apply -f {app}.yaml
            at 20s apply -f tidy.yaml
            at 30s drain node-1 --ignore-daemonsets
            at 40s uncordon node-1
            at 45s drain node-2 --ignore-daemonsets
            at 55s uncordon node-2"""
    afterwards = f"""
            at 1s rollout restart deployment/{app}
            at 40s exec deploy/{app} -- env"""
    value_restored = Check(
        Words(f"{key} has its old value", f"{key} 是原来的值"), check_value_restored
    )
    currency_kept = Check(
        Words("no Pod serves another CURRENCY", "没有 Pod 使用别的 CURRENCY"),
        check_currency_kept,
    )
    checks = (
        pods_are_ready(app, 3),
        value_restored,
        currency_kept,
        nothing_is_lost(app),
        is_unharmed(Words("the testers", "测试组"), (f"ConfigMap {app}-test",)),
    )
    hints = _list_hints()
    solution = f"""
            at 5s get pods
            at 15s get events --field-selector=type=Warning
            at 30s exec deploy/{app} -- env
            at 50s {set_key(value)}
            at 70s get pods"""
    mistakes = _list_mistakes(app, key, test_value, set_key)
    lesson = Words(
        "Safer: before you delete what looks broken, save what the healthy part still knows.",
        "更稳妥：删掉看起来坏了的东西之前，先把正常的部分还知道的信息保存下来。",
    )
    return Task(
        title=Words("The last witness", "最后的证人"),
        group="configuration",
        level="medium",
        minutes=7,
        story=story,
        goal=goal,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=80,
        afterwards=afterwards,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_hints() -> tuple[Words, ...]:
    return (
        Words(
            "`kubectl describe pod` shows what a waiting Pod is missing.",
            "`kubectl describe pod` 会说明等待中的 Pod 缺什么。",
        ),
        Words(
            "The value is gone from the ConfigMap. Which process still has it?",
            "ConfigMap 里已经没有这个值了。哪个进程还记得它？",
        ),
        Words(
            "A container keeps the environment that it started with: `kubectl exec POD -- env`.",
            "容器会一直保留启动时的环境变量：`kubectl exec Pod名 -- env`。",
        ),
    )


def _list_mistakes(
    app: str, key: str, test_value: str, set_key: Callable[[str], str]
) -> tuple[Mistake, ...]:
    use_test_value_session = f"""
                at 5s delete pods -l app={app}
                at 40s {set_key(test_value)}"""
    use_test_value = Mistake(
        Words(
            f"Delete all Pods and use the {key} from the test ConfigMap. The last copy of"
            " the real value is gone with the Pods.",
            f"删掉所有 Pod，改用测试环境的 {key}。真正的值也跟着没了。",
        ),
        session=use_test_value_session,
        fails=(f"{key} has its old value", f"{app} loses no requests"),
    )
    use_empty_value = Mistake(
        Words(
            "Set the key to an empty string. All Pods start, but sign with an empty value.",
            "把这个键设成空字符串。Pod 全都启动了，签名用的却是空值。",
        ),
        session=f"at 5s {set_key('')}",
        fails=(f"{key} has its old value",),
    )
    return use_test_value, use_empty_value
