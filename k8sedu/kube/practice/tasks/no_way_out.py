"""An egress NetworkPolicy from scratch, which must not block DNS."""

from random import Random

from k8sedu.kube.practice import connections, isolation
from k8sedu.kube.practice.conditions import is_unharmed
from k8sedu.kube.practice.connections import Connection, client, server
from k8sedu.kube.practice.manifests import manifest, together
from k8sedu.kube.practice.rules import ground_rules
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.kube.practice.traffic import App, Port, Traffic
from k8sedu.language import Words

SPEC = """
spec:
  podSelector: {selector}
  policyTypes:
  - Egress
  egress:
  - to:
    - podSelector:
        matchLabels:
          app: {store}
    ports:
    - port: {port}
"""
DNS = """\
  - to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: kube-system
      podSelector:
        matchLabels:
          k8s-app: kube-dns
    ports:
    - {{port: 53, protocol: UDP}}
    - {{port: 53, protocol: TCP}}
"""
ADMIN_PORT = 9090


def task(random: Random) -> Task:
    """Return the task: let an application connect to one server, which it finds by name."""
    app = random.choice(("converter", "plugins", "preview"))
    store = random.choice(("files", "queue"))
    port = random.choice((8080, 9000, 5672))
    to_store = Connection(App(app), App(store), port)
    to_payroll = Connection(App(app), App("payroll"), port)
    from_office = Connection(App("office"), App("payroll"), port)
    test_connections = (to_store, from_office)
    app_selector = f"{{matchLabels: {{app: {app}}}}}"

    def write_policy(selector: str, extra_rules: str) -> str:
        spec = (SPEC + extra_rules).format(selector=selector, store=store, port=port)
        return manifest("NetworkPolicy", app, spec)

    story = Words(
        f"`{app}` processes files that strangers upload. If one of these files takes over the"
        f" container, the attacker can connect to anything, even to `payroll`. `{app}` itself"
        f" only needs `{store}:{port}`, which it looks up by name.",
        f"`{app}` 处理陌生人上传的文件。一旦某个文件控制了容器，攻击者就能连接任何地方，包括 `payroll`。"
        f"`{app}` 自己只需要访问 `{store}:{port}`，它是按名字找到这个服务的。",
    )
    goal = Words(
        f"Let `{app}` connect to `{store}:{port}` by name. DNS must keep working, even for"
        " answers that are too large for UDP. Apart from DNS on port 53, the application must"
        " not reach any other port, any other Pod or the internet. This must also hold for Pods"
        " that are created later. Restrict no other application: `office` must still reach"
        " `payroll`. Do not change any Deployment or Service.",
        f"让 `{app}` 能按名字连接 `{store}:{port}`。DNS 要照常工作，应答大到 UDP 装不下时也一样。"
        "除了 53 端口的 DNS，它不能连接其他端口、其他 Pod 和"
        "互联网；对以后新建的 Pod 也要如此。不要限制其他应用：`office` 仍然要能连上 `payroll`。不要改动任何 "
        "Deployment 或 Service。",
    )
    files = {
        "all.yaml": together(
            server(store, port, ADMIN_PORT), server("payroll", port), client(app), client("office")
        )
    }
    hidden_files = {
        "egress-policy.yaml": write_policy(app_selector, DNS),
        "no-dns.yaml": write_policy(app_selector, ""),
        "every-pod.yaml": write_policy("{}", DNS),
    }
    afterwards = connections.lines_for(test_connections)
    no_harm = is_unharmed(Words("the applications", "各个应用"), ("Deployment ", "Service "))
    checks = (
        *connections.checks_for(test_connections),
        isolation.resolves_over_tcp(to_store.client),
        *_build_isolation_checks(to_store),
        isolation.are_not_restricted(App(store), from_office.client, from_office.server),
        no_harm,
    )
    rules = ground_rules(policies=True)
    opening_hint = Words(
        "Which Pods should the policy select, and in which direction? Test with `kubectl"
        f" {to_store.command}`.",
        f"策略应该选中哪些 Pod，限制哪个方向？可以用 `kubectl {to_store.command}` 测试。",
    )
    second_hint = Words(
        "`bad address` means that the name could not be resolved. DNS queries are egress"
        " traffic, too.",
        "`bad address` 表示名字解析失败。DNS 查询也是出站流量。",
    )
    final_hint = Words(
        f"Write two `egress` rules: one for port {port} of the Pods of `{store}`, and one"
        " for UDP and TCP port 53 of the Pods labeled `k8s-app=kube-dns` in `kube-system`."
        " This simulation does not list those Pods, but applies policies as if they ran.",
        f"写两条 `egress` 规则：一条允许 `{store}` 的 Pod 的 {port} 端口，另一条允许 `kube-system` "
        "里带 `k8s-app=kube-dns` 标签的 Pod 的 UDP 和 TCP 53 端口。这个模拟不会列出这些 Pod，"
        "但策略对它们照常生效。",
    )
    hints = (opening_hint, second_hint, final_hint)
    solution = f"""
            at 5s get pods -A --show-labels
            at 90s apply -f egress-policy.yaml
            at 95s {to_store.command}
            at 100s {to_payroll.command}"""
    block_dns = Mistake(
        Words(
            f"Allow only `{store}`. That also blocks DNS, so `{app}` cannot find it.",
            f"只允许 `{store}`。DNS 也被挡住了，`{app}` 找不到它。",
        ),
        session="at 10s apply -f no-dns.yaml",
        fails=(to_store.name.en,),
    )
    select_every_pod = Mistake(
        Words(
            "Use an empty `podSelector`. It selects every Pod in the namespace.",
            "使用空的 `podSelector`。它会选中命名空间里的所有 Pod。",
        ),
        session="at 10s apply -f every-pod.yaml",
        fails=(from_office.name.en,),
    )
    lesson = Words(
        "Remember: a Pod whose egress is restricted needs a rule for DNS, on port 53 with both"
        " UDP and TCP.",
        "记住：限制了出站流量的 Pod 需要一条 DNS 规则，UDP 和 TCP 的 53 端口都要允许。",
    )
    return Task(
        title=Words("No way out", "只留一条出路"),
        group="services",
        level="medium",
        minutes=8,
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
        mistakes=(block_dns, select_every_pod),
        lesson=lesson,
    )


def _build_isolation_checks(connection: Connection) -> tuple[Check, ...]:
    """Check that the client can open no other connection, except to port 53."""
    app = connection.client.name
    store = connection.server.name

    def is_closed(name: Words, peers: App | isolation.Peers, *ports: Port) -> Check:
        open_ports = (*ports, *isolation.DNS)
        return isolation.is_closed(name, connection.client, "Egress", peers, but=open_ports)

    other_ports = Words(
        f"{app} cannot reach other ports of {store}, except for DNS",
        f"除 DNS 外，{app} 连不上 {store} 的其他端口",
    )
    other_pods = Words(
        f"{app} cannot reach other Pods, except for DNS",
        f"除 DNS 外，{app} 连不上其他 Pod",
    )
    outside = Words(
        f"{app} cannot reach outside addresses, except for DNS",
        f"除 DNS 外，{app} 连不上外部地址",
    )
    return (
        is_closed(other_ports, connection.server, Port(connection.port)),
        is_closed(other_pods, isolation.pods_except(connection.server)),
        is_closed(outside, Traffic.hosts),
    )
