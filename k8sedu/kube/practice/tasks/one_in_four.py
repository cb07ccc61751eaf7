"""A Service that also selects another team's Pod."""

from random import Random

from k8sedu.kube.practice.conditions import (
    is_served_by,
    is_unharmed,
    keeps_ip_address,
    nothing_is_lost,
    pods_are_ready,
)
from k8sedu.kube.practice.manifests import deployment, service, together
from k8sedu.kube.practice.task import Mistake, Task
from k8sedu.language import Words

PARTS = {2: ("three", "三"), 3: ("four", "四"), 4: ("five", "五")}
"""The number of the shop's Pods → the number of endpoints, including the stray one, in words."""


def task(random: Random) -> Task:
    """Return the task: every request should reach a Pod of the shop."""
    shop, report = random.choice((("web", "report"), ("store", "ledger"), ("search", "billing")))
    label = random.choice(("app", "tier", "component"))
    value = random.choice(("web", "public", "frontend"))
    shop_port, report_port = random.choice(((8080, 9090), (3000, 5000), (8000, 7070)))
    pods = random.choice((2, 3, 4))
    denominator = Words(*PARTS[pods])
    shop_labels = {label: value, "team": "shop"}
    finance_labels = {label: value, "team": "finance"}

    story = Words(
        f"Since lunch, one in {denominator.en} requests to `{shop}` has been failing. All of its Pods"
        " are `Running` and ready. A colleague has restarted them twice, but the errors"
        f" persist. Finance uses the same namespace, and its `{report}` has to finish today.",
        f"午饭后，发给 `{shop}` 的请求每{denominator.zh}个就有一个失败。它的 Pod 全都是 `Running`，"
        f"也都就绪；同事已经重启过两遍，错误还在。财务组用的是同一个命名空间，他们的 `{report}` "
        "今天必须完成。",
    )
    goal = Words(
        f"Make every request to the Service `{shop}` succeed, with the {pods} Pods of `{shop}` only,"
        " even after the next rollout. It must keep its name and IP address."
        " Do not change, restart or delete anything that belongs to finance.",
        f"让发给 Service `{shop}` 的请求全部成功，而且只由 `{shop}` 的 {pods} 个 Pod 回应，"
        "下次发布之后也要如此。它的名字和 IP 地址不变；财务组的东西不能改动、"
        "重启或删除。",
    )
    shop_yaml = together(
        deployment(shop, f"{shop}:7", replicas=pods, labels=shop_labels),
        service(shop, target=shop_port, selector={label: value}),
    )
    finance_yaml = together(
        deployment(report, f"{report}:2", replicas=1, labels=finance_labels),
        service(report, target=report_port, selector={"team": "finance"}),
    )
    files = {"shop.yaml": shop_yaml, "finance.yaml": finance_yaml}
    prepare = f"""
            at 0s image {shop}:7 listens on {shop_port}
            at 0s image {report}:2 listens on {report_port}
            at 0s apply -f shop.yaml
            at 20s apply -f finance.yaml
            at 30s rollout restart deployment/{shop}
            at 45s rollout restart deployment/{shop}"""
    afterwards = f"at 1s rollout restart deployment/{shop}"
    no_harm = is_unharmed(
        Words("finance", "财务组"),
        (f"Deployment {report}", f"Service {report}", f"Pod {report}-"),
    )
    checks = (
        nothing_is_lost(shop, since="end"),
        is_served_by(shop, shop),
        pods_are_ready(shop, pods),
        keeps_ip_address(shop),
        no_harm,
    )
    opening_hint = Words(
        "All of the shop's Pods are fine. But does every request go to one of them?",
        "商店的 Pod 都没有问题。那么，请求是不是都到了它们那里？",
    )
    second_hint = Words(
        f"Compare the addresses in `kubectl get endpointslices` with the Pods of `{shop}`.",
        f"把 `kubectl get endpointslices` 里的地址和 `{shop}` 的 Pod 对一对。",
    )
    final_hint = Words(
        f"`kubectl get pods -l {label}={value} --show-labels` lists what the Service"
        " selects. One label tells the teams apart.",
        f"`kubectl get pods -l {label}={value} --show-labels` 列出 Service 选中的 Pod。"
        "有一个标签能把两个组分开。",
    )
    hints = (opening_hint, second_hint, final_hint)
    solution = f"""
            at 10s get endpointslices
            at 20s get pods -l {label}={value} --show-labels
            at 40s set selector service {shop} {label}={value},team=shop
            at 45s get endpointslices"""
    add_pods = Mistake(
        Words(
            "Add more Pods. The errors become rarer, but do not stop.",
            "多开几个 Pod。错误变少了，却没有消失。",
        ),
        session=f"at 10s scale deployment/{shop} --replicas=9",
        fails=(f"{shop} answers every request",),
    )
    stop_report = Mistake(
        Words(
            "Remove the Pod that does not belong there. Now finance has no report.",
            "把多出来的那个 Pod 去掉。这下财务组没有报表了。",
        ),
        session=f"at 10s scale deployment/{report} --replicas=0",
        fails=("no harm to finance",),
    )
    lesson = Words(
        "Faster: if all Pods are ready and only some requests fail, look at the endpoints before"
        " you restart anything.",
        "更快：Pod 全部就绪，却只有一部分请求失败，先看端点，不要急着重启。",
    )
    return Task(
        title=Words(f"One in {denominator.en}", f"{denominator.zh}分之一"),
        group="services",
        level="medium",
        minutes=6,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=70,
        afterwards=afterwards,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(add_pods, stop_report),
        lesson=lesson,
    )
