from random import Random

from k8sedu.kube.practice.conditions import nothing_is_lost, pods_are_ready
from k8sedu.kube.practice.manifests import deployment, service, together
from k8sedu.kube.practice.rules import GROUND_RULES
from k8sedu.kube.practice.task import Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    app = random.choice(("tea", "coffee"))
    return Task(
        title=Words("Breakfast", "早餐"),
        group="workloads",
        level="easy",
        minutes=2,
        story=Words(f"Nobody gets any {app}.", f"谁也喝不到 {app}。"),
        goal=Words(f"Run 3 Pods of {app}.", f"运行 3 个 {app} 的 Pod。"),
        files={f"{app}.yaml": together(deployment(app, f"{app}:1", replicas=0), service(app))},
        prepare=f"at 0s apply -f {app}.yaml",
        begin_s=10,
        checks=(pods_are_ready(app, 3), nothing_is_lost(app, since="end")),
        rules=GROUND_RULES,
        hints=(Words("How many Pods are there?", "现在有几个 Pod？"),),
        solution=f"at 5s scale deployment/{app} --replicas=3",
        mistakes=(
            Mistake(
                Words("Restart a Deployment without Pods.", "重启一个没有 Pod 的 Deployment。"),
                f"at 5s rollout restart deployment/{app}",
                (f"3 Pods of {app} are ready", f"{app} answers every request"),
            ),
        ),
        lesson=Words("Look at READY first.", "先看 READY。"),
    )
