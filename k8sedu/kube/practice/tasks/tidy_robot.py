"""A robot that may delete more than it should."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import nothing_is_lost, pods_are_ready
from k8sedu.kube.practice.manifests import (
    deployment,
    job,
    manifest,
    readiness,
    role_binding,
    service,
    together,
)
from k8sedu.kube.practice.permissions import Permission, permissions
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

RULES = """
rules:
- apiGroups: ["", "batch"]
  resources: ["pods", "jobs"]
  verbs: ["get", "list", "delete", "deletecollection"]
"""


def task(random: Random) -> Task:
    """Return the task: revoke one permission, and keep the others."""
    robot = random.choice(("tidy", "janitor", "broom"))
    app = random.choice(("web", "game"))
    account = f"system:serviceaccount:default:{robot}"

    def may_delete(attempt: Attempt, resource: str, group: str = "") -> bool:
        return any(
            permission.includes(Permission(verb, resource, group, "default"))
            for permission in permissions(attempt.after, account)
            for verb in ("delete", "deletecollection")
        )

    def check_cannot_delete_pods(attempt: Attempt) -> Words | None:
        if may_delete(attempt, "pods"):
            return Words(f"{robot} can still delete Pods.", f"{robot} 仍然能删除 Pod。")
        return None

    def check_can_delete_jobs(attempt: Attempt) -> Words | None:
        # `deletecollection` takes a selector, so it needs no list.
        verbs = ("list", "deletecollection")
        if not any(attempt.after.may(account, f"{verb} jobs.batch") for verb in verbs):
            return Words(
                f"{robot} can no longer list Jobs, so it cannot find the finished ones.",
                f"{robot} 不能再列出 Job，所以找不到已完成的 Job。",
            )
        if may_delete(attempt, "jobs", "batch"):
            return None
        return Words(
            f"{robot} can no longer delete finished Jobs.", f"{robot} 不能再删除已完成的 Job 了。"
        )

    def check_can_list_pods(attempt: Attempt) -> Words | None:
        if attempt.after.may(account, "list pods"):
            return None
        return Words(f"{robot} can no longer list Pods.", f"{robot} 不能再列出 Pod 了。")

    delete_pods = f"delete pods -l app={app} --wait=false --as={account}"
    story = Words(
        f"Healthy Pods of `{app}` keep disappearing, all at once, and customers are noticing."
        " All nodes are healthy, nothing crashes, and none of your colleagues is deleting"
        " them. A few weeks ago, a robot was installed to clean up finished Jobs. It is good"
        " at its job, and its author is on holiday.",
        f"`{app}` 健康的 Pod 一次又一次地同时消失，顾客都注意到了。节点没有问题，程序没有崩溃，也没有同事在"
        "敲命令。几周前装了一个机器人，专门清理已完成的 Job，干得很好；它的作者正在休假。",
    )
    goal = Words(
        f"Make every request to `{app}` succeed, with 3 ready Pods. The robot must still be"
        " able to find and delete finished Jobs and to list Pods, but not to delete Pods.",
        f"让发给 `{app}` 的请求全部成功，3 个 Pod 就绪。机器人仍然能找到并删除已完成的 Job，"
        "也仍然能列出 Pod，但不能删除 Pod。",
    )
    workload = deployment(app, f"{app}:1", container=readiness())
    all_yaml = together(
        workload,
        service(app),
        manifest("ServiceAccount", robot),
        manifest("Role", robot, RULES),
        role_binding(robot, robot, robot),
        job("report", "report:1"),
    )
    files = {"all.yaml": all_yaml}
    prepare = f"""
            at 0s image {app}:1 is ready after 6s
            at 0s apply -f all.yaml
            at 30s {delete_pods}
            at 60s {delete_pods}"""
    afterwards = f"at 1s {delete_pods}"
    can_delete_jobs = Check(
        Words("the robot can find and delete Jobs", "机器人能找到并删除 Job"),
        check_can_delete_jobs,
    )
    can_list_pods = Check(Words("the robot can list Pods", "机器人能列出 Pod"), check_can_list_pods)
    cannot_delete_pods = Check(
        Words("the robot cannot delete Pods", "机器人不能删除 Pod"),
        check_cannot_delete_pods,
    )
    checks = (
        nothing_is_lost(app, since="end"),
        pods_are_ready(app, 3),
        can_delete_jobs,
        can_list_pods,
        cannot_delete_pods,
    )
    hints = (
        Words(
            "Who can delete Pods here? `kubectl get rolebindings -o wide`",
            "这里谁能删除 Pod？`kubectl get rolebindings -o wide`",
        ),
        Words(
            f"`kubectl describe role {robot}` lists what the robot may do. Which verbs does it"
            " need on which resource?",
            f"`kubectl describe role {robot}` 会列出机器人能做什么。哪个动词该配哪种资源？",
        ),
        Words(
            "A rule grants all its verbs on all its resources. Write two rules: today's verbs"
            " for Jobs, and only `get` and `list` for Pods (`kubectl edit role`).",
            "一条规则里，每个动词对每种资源都有效。拆成两条：Job 保留现有的动词，Pod 只能 `get` 和 "
            "`list`（`kubectl edit role`）。",
        ),
    )
    solution = f"""
            at 5s get rolebindings -o wide
            at 10s describe role {robot}
            at 40s delete role {robot}
            at 40s create role {robot} --verb=get,list,delete --resource=jobs.batch
            at 41s create role {robot}-looks --verb=get,list --resource=pods
            at 42s create rolebinding {robot}-looks --role={robot}-looks --serviceaccount=default:{robot}"""
    mistakes = _list_mistakes(robot, app)
    lesson = Words(
        "Remember: in a Role's rule, every verb applies to every resource.",
        "记住：在 Role 的一条规则里，每个动词对每种资源都有效。",
    )
    return Task(
        title=Words("The tidy robot", "太爱整洁的机器人"),
        group="cluster",
        level="medium",
        minutes=7,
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


def _list_mistakes(robot: str, app: str) -> tuple[Mistake, ...]:
    delete_binding = Mistake(
        Words(
            "Delete the robot's RoleBinding. The finished Jobs pile up.",
            "删掉机器人的 RoleBinding。已完成的 Job 越堆越多。",
        ),
        session=f"at 10s delete rolebinding {robot}",
        fails=("the robot can find and delete Jobs",),
    )
    add_pods = Mistake(
        Words(
            "Add more Pods. The robot deletes them all.",
            "多开几个 Pod。机器人照样全部删掉。",
        ),
        session=f"at 10s scale deployment/{app} --replicas=6",
        fails=(f"{app} answers every request",),
    )
    return delete_binding, add_pods
