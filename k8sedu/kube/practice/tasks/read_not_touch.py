"""A support user who may view two namespaces, but not change anything."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.manifests import namespaces
from k8sedu.kube.practice.permissions import READ, Permission, beyond, permissions
from k8sedu.kube.practice.rules import ground_rules
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

NEEDED = (
    Permission("list", "pods"),
    Permission("get", "pods"),
    Permission("get", "pods/log"),
    Permission("list", "deployments", "apps"),
    Permission("get", "deployments", "apps"),
)
DANGEROUS = (
    "secrets",
    "pods/exec",
    "pods/attach",
    "pods/portforward",
    "pods/proxy",
    "services/proxy",
)
"""The resources for which even a read verb reveals a Secret or opens a way into a container."""


def is_harmless(permission: Permission) -> bool:
    """Return whether a permission allows only looking, and not at Secrets."""
    dangerous = (permission._replace(resource=resource, group="") for resource in DANGEROUS)
    return permission.verb in READ and not any(map(permission.includes, dangerous))


def task(random: Random) -> Task:
    """Return the task: bind a built-in role in the right namespaces."""
    user = random.choice(("helpdesk", "support", "hotline"))
    first, second = random.choice((("shop", "mail"), ("web", "news")))
    private_namespace = random.choice(("bank", "staff"))
    restriction = f"{user} cannot write, read Secrets, or see other namespaces"

    def check_can_read(attempt: Attempt) -> Words | None:
        required_permissions = (
            permission._replace(namespace=namespace)
            for namespace in (first, second)
            for permission in NEEDED
        )
        for missing in beyond(required_permissions, permissions(attempt.after, user)):
            return Words(f"{user} cannot {missing}.", f"{user} 不能 {missing}。")
        return None

    def check_no_extra_access(attempt: Attempt) -> Words | None:
        for extra in beyond(permissions(attempt.after, user), permissions(attempt.begin, user)):
            if extra.namespace not in {first, second} or not is_harmless(extra):
                return Words(
                    f"{user} can also {extra}, which it should not.", f"{user} 还可以 {extra}。"
                )
        return None

    def bind(namespace: str, role: str = "view") -> str:
        return f"create rolebinding {user} -n {namespace} --clusterrole={role} --user={user}"

    story = Words(
        f"The user `{user}` is answering the phone tonight. When a customer complains, the"
        " first question is always the same: are the Pods running, and what do their logs say?"
        " So far, `get pods` fails with `forbidden`.",
        f"今晚由用户 `{user}` 接电话。顾客一投诉，首先要查的总是：Pod 在运行吗？日志里说了什么？可现在 `get "
        "pods` 的结果是 `forbidden`。",
    )
    goal = Words(
        f"Let `{user}` get and list Pods and Deployments, and read the Pods' logs, in the"
        f" namespaces `{first}` and `{second}`, and nowhere else. No Secrets, no way into a"
        " container, and no write access.",
        f"让 `{user}` 能查看（get 和 list）命名空间 `{first}` 和 `{second}` 里的 Pod 和 Deployment，"
        "并能读取 Pod 的日志，别处都不行。不能看 Secret，不能进入容器，也不能改动任何东西。",
    )
    files = {
        "spaces.yaml": namespaces(first, second, private_namespace),
    }
    checks = (
        Check(
            Words(f"{user} has the read access it needs", f"{user} 能看到需要的"),
            check_can_read,
        ),
        Check(
            Words(restriction, f"{user} 不能改动，不能看 Secret，也不能看别的命名空间"),
            check_no_extra_access,
        ),
    )
    hints = (
        Words(
            "You do not need a new role: `kubectl get clusterroles` lists the built-in ones.",
            "不用新建角色：`kubectl get clusterroles` 里有现成的。",
        ),
        Words(
            "A ClusterRole can be bound cluster-wide or in one namespace. Which kind of"
            " binding does which?",
            "ClusterRole 可以在全集群绑定，也可以只在一个命名空间里绑定。分别用哪种绑定？",
        ),
        Words(f"`kubectl {bind(first)}`", f"`kubectl {bind(first)}`"),
    )
    solution = f"""
            at 5s get clusterroles
            at 20s {bind(first)}
            at 25s {bind(second)}
            at 30s auth can-i list pods -n {first} --as={user}
            at 35s auth can-i list pods -n {private_namespace} --as={user}"""
    bind_cluster_wide = Mistake(
        Words(
            "Use one ClusterRoleBinding instead of two RoleBindings. It grants access to"
            f" {private_namespace}, too.",
            f"用一个 ClusterRoleBinding 代替两个 RoleBinding。这下 {private_namespace} 也能访问了。",
        ),
        session=f"at 10s create clusterrolebinding {user} --clusterrole=view --user={user}",
        fails=(restriction,),
    )
    bind_edit_role = Mistake(
        Words(
            "Bind `edit`, just in case. It also allows reading Secrets.",
            "绑定 `edit`，以防万一。它还能读取 Secret。",
        ),
        session=f"at 10s {bind(first, 'edit')}\nat 11s {bind(second, 'edit')}",
        fails=(restriction,),
    )
    lesson = Words(
        "Remember: the role says what, the binding says where.",
        "记住：角色决定能做什么，绑定决定在哪里能做。",
    )
    return Task(
        title=Words("Look, don't touch", "只看不动"),
        group="cluster",
        level="easy",
        minutes=4,
        story=story,
        goal=goal,
        files=files,
        prepare="at 0s apply -f spaces.yaml",
        begin_s=10,
        settle_s=1,
        watch_s=5,
        checks=checks,
        rules=ground_rules(grantees=(user,)),
        hints=hints,
        solution=solution,
        mistakes=(bind_cluster_wide, bind_edit_role),
        lesson=lesson,
    )
