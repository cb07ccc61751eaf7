"""A load test with a high priority, which preempts the Pods that serve customers."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import keeps_cpu_requests, nothing_is_lost, pods_are_ready
from k8sedu.kube.practice.manifests import (
    ONE_CPU,
    deployment,
    patch_pods,
    priority_class,
    service,
    together,
)
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: let the load test wait, not the customers."""
    app = random.choice(("shop", "news"))
    test = random.choice(("loadtest", "nightly", "crashtest"))
    class_name = random.choice(("urgent", "top", "first"))
    pods = random.choice((8, 9))

    def check_test_runs(attempt: Attempt) -> Words | None:
        if attempt.after.ready(f"{test}-"):
            return None
        return Words(
            f"No Pod of {test} is running, although there is room.",
            f"还有空位，{test} 却一个 Pod 也没有运行。",
        )

    lower_priority = patch_pods(f"deployment {test}", {"priorityClassName": "whatever-is-free"})
    story = Words(
        f"At noon, Pods of `{app}` disappear, new ones stay `Pending`, and half an hour later"
        " all is well again. Nothing crashes, and all nodes are healthy. It happened yesterday"
        f" and the day before. The only thing that starts at noon is `{test}`, and its author"
        ' says: "It\'s only a test. It just uses spare capacity."',
        f"每到中午，`{app}` 的 Pod 就会消失几个，新的一直是 `Pending`，半小时后又一切正常。没有崩溃，节点也没"
        f"有问题。昨天、前天都是这样。中午启动的只有 `{test}`，它的作者说：“只是个测试，有空位才用。”",
    )
    goal = Words(
        f"`{app}` must keep its {pods} Pods at noon, and lose no requests. `{test}` must still"
        " run, on spare capacity. Do not change the CPU requests of either. It will be noon as"
        " soon as you have finished.",
        f"中午 `{app}` 的 {pods} 个 Pod 一个也不能少，请求一个也不丢。`{test}` 照常运行，用剩下的空位。"
        "两者请求的 CPU 都不能改。等你做完，中午就到。",
    )
    load_test = deployment(
        test,
        f"{test}:1",
        replicas=0,
        container=ONE_CPU,
        pod=f"priorityClassName: {class_name}",
    )
    all_yaml = together(
        priority_class(class_name, 1000),
        deployment(app, f"{app}:1", replicas=pods, container=ONE_CPU),
        service(app),
        load_test,
    )
    files = {"all.yaml": all_yaml}
    hidden_files = {"low.yaml": priority_class("whatever-is-free", -10)}
    prepare = f"""
            at 0s apply -f all.yaml
            at 30s scale deployment/{test} --replicas=8
            at 60s scale deployment/{test} --replicas=0"""
    afterwards = f"at 1s scale deployment/{test} --replicas=8"
    checks = (
        pods_are_ready(app, pods),
        keeps_cpu_requests(app, test),
        nothing_is_lost(app, since="end"),
        Check(Words(f"{test} uses spare capacity", f"{test} 用上了空位"), check_test_runs),
    )
    hints = (
        Words(
            "`kubectl get events` shows the last hour. What does it say about the Pods that disappeared?",
            "`kubectl get events` 会显示最近一小时的事件。关于消失的 Pod，它说了什么？",
        ),
        Words(
            "`Preempted` means that a Pod with a higher priority needed the resources."
            " `kubectl get priorityclasses`",
            "`Preempted` 表示优先级更高的 Pod 抢占了资源。`kubectl get priorityclasses`",
        ),
        Words(
            f"Give the Pod template of `{test}` a PriorityClass with a negative value."
            " `kubectl create priorityclass low --value=-10` creates one.",
            f"给 `{test}` 的模板换一个低于零的 PriorityClass。"
            "可以用 `kubectl create priorityclass low --value=-10` 创建。",
        ),
    )
    solution = f"""
            at 5s get events --field-selector=reason=Preempted
            at 10s get priorityclasses
            at 15s get deployment {test} -o yaml
            at 40s apply -f low.yaml
            at 45s {lower_priority}"""
    delete_test = Mistake(
        Words(
            f"Delete {test}. Now it cannot catch the next bug before your users do.",
            f"删掉 {test}。这下它没法赶在用户之前发现下一个 bug 了。",
        ),
        session=f"at 10s delete deployment {test}",
        fails=(f"{test} uses spare capacity",),
    )
    add_budget_session = (
        f"at 10s create poddisruptionbudget {app} --selector=app={app} --min-available={pods}"
    )
    add_budget = Mistake(
        Words(
            f"Protect {app} with a PodDisruptionBudget. Preemption tries to respect it,"
            " but evicts the Pods anyway.",
            f"用 PodDisruptionBudget 保护 {app}。抢占会尽量遵守它，但还是会驱逐 Pod。",
        ),
        session=add_budget_session,
        fails=(f"{pods} Pods of {app} are ready",),
    )
    lesson = Words(
        "Safer: give a high priority to the few workloads that need it, not to everyone who asks.",
        "更稳妥：高优先级只留给真正需要的少数程序，不是谁要就给谁。",
    )
    return Task(
        title=Words("A very important test", "非常重要的测试"),
        group="troubleshooting",
        level="medium",
        minutes=7,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=100,
        afterwards=afterwards,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(delete_test, add_budget),
        lesson=lesson,
    )
