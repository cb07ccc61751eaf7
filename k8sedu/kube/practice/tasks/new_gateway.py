"""A migration from an Ingress to a Gateway and an HTTPRoute."""

from functools import partial
from random import Random

from k8sedu.kube.practice import gateway_api, gateway_crds
from k8sedu.kube.practice.attempt import Attempt
from k8sedu.kube.practice.conditions import is_unharmed
from k8sedu.kube.practice.connections import server
from k8sedu.kube.practice.manifests import together
from k8sedu.kube.practice.routes import NO_CONTROLLER, site_is_routed
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

PARENT = "  parentRefs:\n  - name: public\n"
RULES = """\
  hostnames:
  - {host}
  rules:
  - matches:
    - path:
        type: {kind}
        value: {path}
    backendRefs:
    - name: api
      port: {port}
  - backendRefs:
    - name: web
      port: 80
"""


def task(random: Random) -> Task:
    """Return the task: give a new Gateway the routes of an existing Ingress."""
    host = random.choice(("shop.example", "library.example", "tickets.example"))
    path = random.choice(("/api", "/data", "/rest"))
    port = random.choice((8080, 3000, 9000))
    class_name = random.choice(("edge", "outer", "standard"))
    router = partial(gateway_api.router, "public")

    def write_gateway_and_route(parent: str, path_type: str) -> str:
        rules = RULES.format(host=host, path=path, port=port, kind=path_type)
        site = gateway_api.resource("HTTPRoute", "site", parent + rules)
        return together(gateway_api.gateway("public", class_name), site)

    api_routed, web_routed, no_other_hosts = site_is_routed(router, host, path, port)
    story = Words(
        f"`{host}` is moving from its Ingress `site` to the Gateway API. The cluster has"
        " abridged CRDs for GatewayClasses, Gateways and HTTPRoutes." + NO_CONTROLLER.en,
        f"`{host}` 要从 Ingress `site` 迁移到 Gateway API。集群里装有 GatewayClass、Gateway 和 "
        "HTTPRoute 的精简版 CRD。" + NO_CONTROLLER.zh,
    )
    goal = Words(
        "Create a Gateway `public` with the cluster's GatewayClass and an HTTP listener on port"
        " 80. It must route the same host and paths as the Ingress, without regular expressions"
        " and without changing a request."
        " Visitors still use the Ingress, so leave it and the applications alone.",
        "用集群现有的 GatewayClass 创建 Gateway `public`，带一个 80 端口的 HTTP 监听器。它转发的主机名和"
        "路径要和 Ingress 完全一样，不要用正则表达式，也不要改写请求。访问者还在使用 Ingress，所以不要改动它和各个应用。",
    )
    files = {"site.yaml": together(server("web", 80), server("api", port))}
    hidden_files = {
        "gateway-crds.yaml": gateway_crds.definitions(),
        "class.yaml": gateway_api.gateway_class(class_name),
        "public.yaml": write_gateway_and_route(PARENT, "PathPrefix"),
        "no-parent.yaml": write_gateway_and_route("", "PathPrefix"),
        "exact.yaml": write_gateway_and_route(PARENT, "Exact"),
    }
    prepare = f"""
            at 0s apply -f site.yaml
            at 0s create -f gateway-crds.yaml
            at 1s create ingress site --rule='{host}{path}*=api:{port}' --rule='{host}/*=web:80'
            at 5s apply -f class.yaml"""
    afterwards = gateway_api.LIST
    checks = (
        _has_class(class_name),
        api_routed,
        web_routed,
        no_other_hosts,
        is_unharmed(
            Words("the Ingress and the applications", "原有的 Ingress 和各个应用"),
            ("Ingress ", "Deployment ", "Service "),
        ),
    )
    hints = (
        Words(
            "What does the Ingress route, and what is the class called? `kubectl describe"
            " ingress site`, `kubectl get gatewayclasses`",
            "Ingress 转发了什么？GatewayClass 叫什么名字？`kubectl describe ingress site`、"
            "`kubectl get gatewayclasses`",
        ),
        Words(
            "You need two objects of `gateway.networking.k8s.io/v1`. The Gateway has"
            " `gatewayClassName` and `listeners`, each with `name`, `protocol` and `port`.",
            "你需要两个 `gateway.networking.k8s.io/v1` 的对象。Gateway 里写 `gatewayClassName` 和 "
            "`listeners`，每个监听器有 `name`、`protocol` 和 `port`。",
        ),
        Words(
            "The HTTPRoute names the Gateway in `parentRefs`, and has `hostnames` and `rules`."
            " A rule has `matches`, with a `path` of the type `PathPrefix`, and `backendRefs`.",
            "HTTPRoute 在 `parentRefs` 里指定 Gateway，再写上 `hostnames` 和 `rules`。每条规则有 "
            "`matches`（其中 `path` 的类型是 `PathPrefix`）和 `backendRefs`。",
        ),
    )
    solution = """
            at 5s describe ingress site
            at 10s get gatewayclasses
            at 120s apply -f public.yaml"""
    no_parent = Mistake(
        Words(
            "Leave out `parentRefs`. The route is valid, but is attached to no Gateway.",
            "漏掉 `parentRefs`。路由是合法的，却没有挂到任何 Gateway 上。",
        ),
        session="at 10s apply -f no-parent.yaml",
        fails=(api_routed.name.en, web_routed.name.en),
    )
    exact_match = Mistake(
        Words(
            f"Match `{path}` with the type `Exact`. The paths below it then go to `web`.",
            f"用 `Exact` 类型匹配 `{path}`。它下面的路径就会被转发到 `web`。",
        ),
        session="at 10s apply -f exact.yaml",
        fails=(api_routed.name.en,),
    )
    lesson = Words(
        "Remember: the Gateway says where to listen, and the HTTPRoute says where requests go."
        " `parentRefs` connects the two.",
        "记住：Gateway 决定在哪里监听，HTTPRoute 决定请求发往哪里，`parentRefs` 把两者连起来。",
    )
    return Task(
        title=Words("From Ingress to Gateway", "从 Ingress 到 Gateway"),
        group="services",
        level="medium",
        minutes=9,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=10,
        settle_s=1,
        afterwards=afterwards,
        watch_s=2,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(no_parent, exact_match),
        lesson=lesson,
    )


def _has_class(name: str) -> Check:
    def problem(attempt: Attempt) -> Words | None:
        gateway = gateway_api.find_gateway(attempt, "public")
        if gateway is None:
            return Words(
                "There is no Gateway public in default.", "default 里没有 Gateway public。"
            )
        actual_class = gateway["spec"]["gatewayClassName"]
        if actual_class == name:
            return None
        return Words(
            f"public has the class {actual_class}, expected {name}.",
            f"public 的 GatewayClass 是 {actual_class}，应为 {name}。",
        )

    return Check(
        Words(
            "the Gateway public has the cluster's class", "Gateway public 使用集群的 GatewayClass"
        ),
        problem,
    )
