"""A missing permission, next to a Role that two accounts share."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.manifests import manifest, namespaces, role_binding, together
from k8sedu.kube.practice.permissions import READ, Permission, beyond, permissions
from k8sedu.kube.practice.rules import ground_rules
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

RULES = """
rules:
- apiGroups: [apps]
  resources: [deployments]
  verbs: [get, list, watch]
"""


def keeps_permissions(name: str, account: str) -> Check:
    """Check that an account has neither gained nor lost a permission."""

    def problem(attempt: Attempt) -> Words | None:
        old = permissions(attempt.begin, account)
        new = permissions(attempt.after, account)
        for permission in beyond(new, old) + beyond(old, new):
            return Words(
                f"The permissions of {name} have changed: {permission}.",
                f"{name} 的权限变了：{permission}。",
            )
        return None

    return Check(Words(f"{name}'s permissions are unchanged", f"{name} 的权限没有变"), problem)


def task(random: Random) -> Task:
    """Return the task: allow one more verb for one account only."""
    namespace = random.choice(("shop", "press", "lab"))
    robot, guest = random.choice((("robot", "trainee"), ("release", "auditor")))
    app = random.choice(("web", "site"))
    accounts = {name: f"system:serviceaccount:{namespace}:{name}" for name in (robot, guest)}
    resource = f"deployments -n {namespace}"

    def deployment_permissions(*verbs: str, name: str = "") -> list[Permission]:
        return [
            Permission(verb, resource="deployments", group="apps", namespace=namespace, name=name)
            for verb in verbs
        ]

    def check_can_deploy(attempt: Attempt) -> Words | None:
        required_permissions = deployment_permissions("get", "patch", name=app)
        for missing in beyond(required_permissions, permissions(attempt.after, accounts[robot])):
            return Words(f"{robot} cannot {missing}.", f"{robot} 不能 {missing}。")
        if attempt.after.container(f"Deployment {namespace}/{app}").get("image") == f"{app}:2":
            return None
        return Words(f"{robot} could not deploy {app}:2.", f"{robot} 没能发布 {app}:2。")

    def check_keeps_read_access(attempt: Attempt) -> Words | None:
        for missing in beyond(
            deployment_permissions(*READ), permissions(attempt.after, accounts[robot])
        ):
            return Words(f"{robot} can no longer {missing}.", f"{robot} 不再能 {missing}。")
        return None

    def check_no_extra_access(attempt: Attempt) -> Words | None:
        allowed_permissions = (
            *permissions(attempt.begin, accounts[robot]),
            *deployment_permissions(*READ, "patch"),
        )
        for extra in beyond(permissions(attempt.after, accounts[robot]), allowed_permissions):
            return Words(
                f"{robot} can also {extra}, which it should not.", f"{robot} 还可以 {extra}。"
            )
        return None

    story = Words(
        f"Starting tonight, the ServiceAccount `{robot}` in the namespace `{namespace}` deploys"
        " new versions. It can already read Deployments. Its first attempt failed with `cannot"
        ' patch resource "deployments"`.',
        f"从今晚起，命名空间 `{namespace}` 里的 ServiceAccount `{robot}` 负责发布新版本。它已经能读取 "
        'Deployment。第一次尝试时，报错是 `cannot patch resource "deployments"`。',
    )
    goal = Words(
        f"Allow `{robot}` to patch the Deployment `{app}`, or all Deployments in `{namespace}`. It"
        " must keep its read access, and get nothing else: no deleting, no Secrets, no other"
        f" namespace. The ServiceAccount `{guest}` must keep exactly the permissions that it"
        f" has now. `{robot}` will deploy `{app}:2` as soon as you have finished.",
        f"允许 `{robot}` 修补（patch）Deployment `{app}`，或者 `{namespace}` 里的所有 Deployment。它原有的"
        "读权限要保留，别的都不给：不能删除，不能读 Secret，不能动别的命名空间。ServiceAccount "
        f"`{guest}` 的权限和现在完全一样。你一做完，`{robot}` 就会发布 `{app}:2`。",
    )
    files = {
        "accounts.yaml": together(
            namespaces(namespace),
            *(manifest("ServiceAccount", name, namespace=namespace) for name in accounts),
            manifest("Role", "reader", RULES, namespace=namespace),
            role_binding("readers", "reader", robot, guest, namespace=namespace),
        )
    }
    prepare = f"""
            at 0s apply -f accounts.yaml
            at 1s create deployment {app} --image={app}:1 -n {namespace}"""
    afterwards = (
        f"at 1s set image deployment/{app} {app}={app}:2 -n {namespace} --as={accounts[robot]}"
    )
    can_deploy = Check(Words(f"{robot} can deploy", f"{robot} 能发布"), check_can_deploy)
    keeps_read_access = Check(
        Words(f"{robot} keeps its read access", f"{robot} 保留了读权限"),
        check_keeps_read_access,
    )
    no_extra_access = Check(
        Words(f"{robot} can do nothing else", f"{robot} 不能做别的"), check_no_extra_access
    )
    checks = (
        can_deploy,
        keeps_read_access,
        no_extra_access,
        keeps_permissions(guest, accounts[guest]),
    )
    opening_hint = Words(
        f"Try it as this account: `kubectl auth can-i patch {resource} --as={accounts[robot]}`.",
        f"以它的身份试一试：`kubectl auth can-i patch {resource} --as={accounts[robot]}`。",
    )
    second_hint = Words(
        f"`kubectl describe rolebinding readers -n {namespace}` lists the accounts that share"
        " the Role.",
        f"`kubectl describe rolebinding readers -n {namespace}` 会列出哪些账号共用这个 Role。",
    )
    final_hint = Words(
        "Permissions are additive: create a second Role with the missing verb, and bind it"
        " to just one account.",
        "权限是累加的：再创建一个只含所缺动词的 Role，只绑定给一个账号。",
    )
    hints = (opening_hint, second_hint, final_hint)
    solution = f"""
            at 5s describe rolebinding readers -n {namespace}
            at 20s create role publisher -n {namespace} --verb=patch --resource=deployments
            at 30s create rolebinding publisher -n {namespace} --role=publisher --serviceaccount={namespace}:{robot}
            at 35s auth can-i patch {resource} --as={accounts[robot]}"""
    mistakes = _list_mistakes(namespace, robot, guest)
    lesson = Words(
        "Safer: before you change a Role, look at all its bindings.",
        "更稳妥：修改 Role 之前，先看看它绑定给了哪些账号。",
    )
    return Task(
        title=Words("Just enough permissions", "权限够用就好"),
        group="cluster",
        level="easy",
        minutes=4,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=10,
        settle_s=1,
        afterwards=afterwards,
        watch_s=10,
        checks=checks,
        rules=ground_rules(grantees=accounts.values()),
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(namespace: str, robot: str, guest: str) -> tuple[Mistake, ...]:
    bind_edit_role = Mistake(
        Words(
            "Bind the ClusterRole `edit`. It has the missing verb, and a hundred others.",
            "绑定 ClusterRole `edit`。缺的动词有了，还多出上百个。",
        ),
        session=f"at 5s create rolebinding more -n {namespace} --clusterrole=edit"
        f" --serviceaccount={namespace}:{robot}",
        fails=(f"{robot} can do nothing else",),
    )
    extend_shared_role = Mistake(
        Words(
            f"Add the verb to the existing Role. {guest} is bound to it, too, and gets the"
            " same permission.",
            f"直接给现有的 Role 加上动词。{guest} 也绑定了它，于是得到同样的权限。",
        ),
        session=f"""
                at 6s delete role reader -n {namespace}
                at 7s create role reader -n {namespace} --verb=get,list,watch,patch --resource=deployments""",
        fails=(f"{guest}'s permissions are unchanged",),
    )
    return bind_edit_role, extend_shared_role
