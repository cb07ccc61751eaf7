"""An ingress NetworkPolicy from scratch, for a client in another namespace."""

from random import Random

from k8sedu.kube.practice import connections
from k8sedu.kube.practice.conditions import is_unharmed
from k8sedu.kube.practice.connections import Connection, client, server
from k8sedu.kube.practice.isolation import are_not_restricted, is_closed, pods_except
from k8sedu.kube.practice.manifests import manifest, namespaces, together
from k8sedu.kube.practice.rules import ground_rules
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.kube.practice.traffic import App, Port, Traffic
from k8sedu.language import Words

SPEC = """
spec:
  podSelector:
    matchLabels:
      app: db
  policyTypes:
  - Ingress
  ingress:
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: {space}
    {dash} podSelector:
        matchLabels:
          app: {app}
"""
PORTS = "    ports:\n    - port: {port}\n"
ADMIN_PORT = 9090
DB = App("db", "data")
CACHE = App("cache", "data")


def _build_isolation_checks(allowed_client: App, port: int) -> tuple[Check, Check, Check]:
    """Return the checks that db is closed on other ports, to other Pods, and to the outside."""
    other_ports = is_closed(
        Words(
            f"{allowed_client.name} cannot reach other ports of db",
            f"{allowed_client.name} 连不上 db 的其他端口",
        ),
        DB,
        "Ingress",
        allowed_client,
        but=[Port(port)],
    )
    other_pods = is_closed(
        Words("other Pods cannot reach db", "别的 Pod 连不上 db"),
        DB,
        "Ingress",
        pods_except(allowed_client),
    )
    outside = is_closed(
        Words("outside addresses cannot reach db", "外部地址连不上 db"),
        DB,
        "Ingress",
        Traffic.hosts,
    )
    return other_ports, other_pods, outside


def task(random: Random) -> Task:
    """Return the task: allow one application of one namespace to use one port."""
    namespace = random.choice(("shop", "press", "campus"))
    app, other_app = random.choice((("orders", "ads"), ("billing", "survey")))
    port = random.choice((5432, 3306, 27017))
    allowed_connection = Connection(App(app, namespace), DB, port)
    forbidden_connection = Connection(App(other_app, namespace), DB, port)
    test_connections = (allowed_connection, Connection(forbidden_connection.client, CACHE, 6379))
    other_ports, other_pods, outside = _build_isolation_checks(allowed_connection.client, port)

    def write_policy(dash: str, ports: str) -> str:
        # A dash makes `podSelector` a separate item of `from`; a space keeps it in the first item.
        spec = (SPEC + ports).format(space=namespace, app=app, port=port, dash=dash)
        return manifest("NetworkPolicy", "db", spec, namespace="data")

    story = Words(
        "The cluster has no NetworkPolicy yet, so every Pod can connect to `db` in the"
        f" namespace `data`, even to its admin port {ADMIN_PORT}. Only `{app}` in the namespace"
        f" `{namespace}` needs the database. Other teams use the label `app={app}`, too.",
        "集群里还没有任何 NetworkPolicy，所以每个 Pod 都能连接命名空间 `data` 里的 `db`，连它的管理端口 "
        f"{ADMIN_PORT} 也不例外。真正需要数据库的只有命名空间 `{namespace}` 里的 `{app}`。别的团队也在用 "
        f"`app={app}` 这个标签。",
    )
    goal = Words(
        f"Allow connections to `db` only from the Pods of `{app}` in `{namespace}`, and only on TCP"
        f" port {port}. This must also hold for Pods and namespaces that are created later."
        " Restrict nothing else: `cache` must stay reachable, and the database may still open"
        " connections. Do not change any Deployment or Service.",
        f"只允许 `{namespace}` 里 `{app}` 的 Pod 连接 `db`，而且只能连 TCP {port} 端口；对以后新建的 Pod 和"
        "命名空间也要如此。不要限制其他流量：`cache` 要照常可以访问，数据库也仍能向外发起连接。"
        "不要改动任何 Deployment 或 Service。",
    )
    files = {
        "all.yaml": together(
            namespaces(namespace, "data"),
            server("db", port, ADMIN_PORT, namespace="data"),
            server("cache", 6379, namespace="data"),
            client(app, namespace),
            client(other_app, namespace),
        )
    }
    hidden_files = {
        "db-policy.yaml": write_policy(" ", PORTS),
        "either.yaml": write_policy("-", PORTS),
        "any-port.yaml": write_policy(" ", ""),
    }
    afterwards = connections.lines_for(test_connections)
    checks = (
        *connections.checks_for(test_connections),
        other_ports,
        other_pods,
        outside,
        are_not_restricted(
            CACHE, allowed_connection.client, forbidden_connection.client, servers=(DB,)
        ),
        is_unharmed(Words("the applications", "各个应用"), ("Deployment ", "Service ")),
    )
    rules = ground_rules(policies=True)
    hints = (
        Words(
            "Which namespace does the policy belong in? Its `podSelector` selects only Pods in"
            " its own namespace.",
            "策略应该放在哪个命名空间？它的 `podSelector` 只能选中同一个命名空间里的 Pod。",
        ),
        Words(
            "Every namespace has a label with its name: `kubectl get namespaces"
            f" --show-labels`. Test with `kubectl {allowed_connection.command}`.",
            "每个命名空间都有一个写着自己名字的标签：`kubectl get namespaces --show-labels`。可以用 "
            f"`kubectl {allowed_connection.command}` 测试。",
        ),
        Words(
            "Put `namespaceSelector` and `podSelector` into the same item of `from`, and add"
            " `ports` to that rule.",
            "把 `namespaceSelector` 和 `podSelector` 写在 `from` 的同一项里，再给这条规则加上 `ports`。",
        ),
    )
    solution = f"""
            at 5s get pods -A --show-labels
            at 90s apply -f db-policy.yaml
            at 95s {allowed_connection.command}
            at 100s {forbidden_connection.command}"""
    mistakes = _list_mistakes(namespace, other_ports, other_pods)
    lesson = Words(
        "Remember: selectors in one item of `from` must all match. Separate items are"
        " alternatives. The difference is a single dash.",
        "记住：`from` 同一项里的选择算符必须同时满足，不同的项之间是“或”的关系。两者只差一个短横线。",
    )
    return Task(
        title=Words("Both, not either", "两个条件都要满足"),
        group="services",
        level="hard",
        minutes=10,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare="at 0s apply -f all.yaml",
        begin_s=20,
        settle_s=5,
        afterwards=afterwards,
        watch_s=connections.seconds_for(test_connections),
        checks=checks,
        rules=rules,
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(namespace: str, other_ports: Check, other_pods: Check) -> tuple[Mistake, ...]:
    either_selector = Mistake(
        Words(
            "Write the two selectors as two items of `from`. Then either one is enough, so"
            f" every Pod in `{namespace}` can connect.",
            f"把两个选择算符写成 `from` 的两项。这样满足其中一个就行，`{namespace}` 里的每个 Pod 都能连上。",
        ),
        session="at 10s apply -f either.yaml",
        fails=(other_pods.name.en,),
    )
    any_port = Mistake(
        Words(
            "Leave out `ports`. A rule without ports allows all of them.",
            "不写 `ports`。没有列出端口的规则会允许所有端口。",
        ),
        session="at 10s apply -f any-port.yaml",
        fails=(other_ports.name.en,),
    )
    return either_selector, any_port
