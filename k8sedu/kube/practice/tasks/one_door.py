"""A NetworkPolicy that blocks all clients, including the one that needs access."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import is_unharmed
from k8sedu.kube.practice.isolation import (
    Peers,
    are_not_restricted,
    closes_later,
    is_closed,
    pods_except,
)
from k8sedu.kube.practice.manifests import deployment, service, together
from k8sedu.kube.practice.rules import ground_rules
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.kube.practice.traffic import App, Port, Traffic
from k8sedu.language import Words

WALL = """\
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: wall
spec:
  podSelector:
    matchLabels:
      app: {db}
  policyTypes:
  - Ingress
"""
DOOR = """\
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: door
spec:
  podSelector:
    matchLabels:
      app: {db}
  ingress:
  - from:
    - podSelector:
        matchLabels:
          app: {app}
"""
OPEN = """\
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: open
spec:
  podSelector: {}
  ingress:
  - {}
"""


def is_let_in(app: str, db: str) -> Check:
    """Check that the database answers the call, and will answer the next Pod of the client, too."""

    def problem(attempt: Attempt) -> Words | None:
        if attempt.answer.startswith(f"{db}-") and "answers" in attempt.answer:
            return closes_later(attempt, App(app), App(db), Port(80))
        return Words(f"{app} cannot reach {db}.", f"{app} 连不上 {db}。")

    return Check(Words(f"{app} can reach {db}", f"{app} 能连上 {db}"), problem)


def task(random: Random) -> Task:
    """Return the task: give one program access to the database, and block all others."""
    app, guest = random.choice((("shop", "ads"), ("forum", "survey"), ("desk", "test")))
    db = random.choice(("db", "store", "vault"))

    def request_from(client: str) -> str:
        return f"exec deploy/{client} -- wget -qO- -T 2 http://{db}"

    def is_blocked(name: Words, peers: App | Peers) -> Check:
        return is_closed(name, App(db), "Ingress", peers)

    story = Words(
        f"Since the audit, a NetworkPolicy protects `{db}`: nothing gets in. That includes"
        f" `{app}`, which now shows only an empty page. Its Pods are ready,"
        f" the name `{db}` resolves, and the Service has an endpoint.",
        f"审计之后，有一条 NetworkPolicy 保护着 `{db}`：什么都进不去，`{app}` 也一样，它现在只显示"
        f"空白页了。它的 Pod 是就绪的，`{db}` 这个名字能解析，Service 也有端点。",
    )
    goal = Words(
        f"Let `{app}` reach `{db}`, even after their Pods are replaced. Nobody else may reach"
        f" any port of `{db}`, above all not `{guest}`, which runs untrusted code. Leave"
        f" `{guest}` running as it is, and restrict no other application. The policy `wall`"
        " belongs to the auditors and must not change.",
        f"让 `{app}` 能连上 `{db}`，Pod 更换之后也要如此。其他任何来源都不能连接 `{db}` 的任何端口，尤其是"
        f"运行着不可信代码的 `{guest}`。`{guest}` 要照常运行，也不要限制其他应用。策略 `wall` 是审计组的，"
        "保持原样。",
    )
    all_yaml = together(
        deployment(db, f"{db}:1", replicas=1),
        service(db),
        deployment(app, f"{app}:1", replicas=1),
        deployment(guest, f"{guest}:1", replicas=1),
    )
    files = {"all.yaml": all_yaml, "wall.yaml": WALL.format(db=db)}
    hidden_files = {
        "door.yaml": DOOR.format(db=db, app=app),
        "open.yaml": OPEN,
    }
    prepare = """
            at 0s apply -f all.yaml
            at 20s apply -f wall.yaml"""
    afterwards = f"at 15s {request_from(app)}"
    guest_blocked = is_blocked(
        Words(f"{guest} cannot reach {db}", f"{guest} 连不上 {db}"), App(guest)
    )
    pods_blocked = is_blocked(
        Words(f"other Pods cannot reach {db}", f"别的 Pod 连不上 {db}"),
        pods_except(App(app)),
    )
    outside_blocked = is_blocked(
        Words(f"outside addresses cannot reach {db}", f"外部地址连不上 {db}"), Traffic.hosts
    )
    guest_unharmed = is_unharmed(Words(guest, f" {guest}"), (f"Deployment {guest}",))
    policy_unharmed = is_unharmed(Words("the auditors", "审计组"), ("NetworkPolicy wall",))
    checks = (
        is_let_in(app, db),
        guest_blocked,
        pods_blocked,
        outside_blocked,
        are_not_restricted(App(app), App(guest)),
        guest_unharmed,
        policy_unharmed,
    )
    hints = (
        Words(
            "`kubectl describe networkpolicy wall` shows which Pods it selects, and what it"
            " allows.",
            "`kubectl describe networkpolicy wall` 会说明它选中哪些 Pod，允许什么。",
        ),
        Words(
            "Policies are additive: a connection is allowed if any one of them allows it.",
            "策略是累加的：只要有一条允许，连接就是允许的。",
        ),
        Words(
            f"Add a second policy that also selects the Pods of `{db}`, with an `ingress` rule"
            f" whose `from` has a `podSelector` for `{app}`.",
            f"再写一条同样选中 `{db}` 的策略，在 `ingress` 的 `from` 里用 `podSelector` 选中 "
            f"`{app}`。",
        ),
    )
    solution = f"""
            at 5s {request_from(app)}
            at 10s describe networkpolicy wall
            at 60s apply -f door.yaml
            at 65s {request_from(app)}"""
    mistakes = _list_mistakes(guest, db)
    lesson = Words(
        "Remember: a NetworkPolicy can only allow traffic. Once a policy selects a Pod, any"
        " connection that no policy allows is blocked.",
        "记住：NetworkPolicy 只能允许。一旦有策略选中了某个 Pod，没有被任何策略允许的连接就会被挡住。",
    )
    return Task(
        title=Words("A wall with one door", "墙上要有一扇门"),
        group="services",
        level="medium",
        minutes=8,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=30,
        settle_s=5,
        afterwards=afterwards,
        watch_s=20,
        checks=checks,
        rules=ground_rules(policies=True),
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(guest: str, db: str) -> tuple[Mistake, ...]:
    delete_policy = Mistake(
        Words(
            "Delete the policy `wall`. Now any Pod can connect, and the next audit fails.",
            "删掉策略 `wall`。任何 Pod 都能连上了，下一次审计也过不了。",
        ),
        session="at 10s delete networkpolicy wall",
        fails=(f"{guest} cannot reach {db}", "no harm to the auditors"),
    )
    allow_everything = Mistake(
        Words(
            "Allow all traffic in the namespace. The door is as wide as the wall.",
            "允许命名空间里的所有流量。门开得和墙一样宽。",
        ),
        session="at 10s apply -f open.yaml",
        fails=(f"{guest} cannot reach {db}",),
    )
    return delete_policy, allow_everything
