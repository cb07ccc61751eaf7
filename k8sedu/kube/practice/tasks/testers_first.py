"""A canary release with an HTTPRoute: a header for the testers, and weights for everyone else."""

from functools import partial
from random import Random

from k8sedu.kube.practice import gateway_api, gateway_crds
from k8sedu.kube.practice.conditions import is_unharmed
from k8sedu.kube.practice.connections import server
from k8sedu.kube.practice.manifests import together
from k8sedu.kube.practice.routes import NO_CONTROLLER, Request, for_host, goes_to, serves_only
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

START = "  parentRefs:\n  - name: public\n  hostnames:\n  - {host}\n  rules:\n"
STABLE = "  - backendRefs:\n    - name: stable\n      port: 80\n"
CANARY = "  - backendRefs:\n    - name: canary\n      port: 80\n"
TESTERS = """\
  - matches:
    - headers:
      - name: x-group
        value: {group}
    backendRefs:
    - name: canary
      port: 80
"""
SPLIT = STABLE + "      weight: {rest}\n    - name: canary\n      port: 80\n      weight: {share}\n"


def task(random: Random) -> Task:
    """Return the task: send the testers and a share of the visitors to a new version."""
    host = random.choice(("shop.example", "library.example", "tickets.example"))
    group = random.choice(("beta", "testers", "staff"))
    share = random.choice((5, 10, 20))
    router = partial(gateway_api.router, "public")
    header = ("x-group", group)
    example = Request(host, "/", (header,))

    def write_route(rules: str) -> str:
        spec = (START + rules).format(host=host, group=group, share=share, rest=100 - share)
        return gateway_api.resource("HTTPRoute", "site", spec)

    testers_routed = goes_to(
        Words("testers always get canary", "测试人员总是访问 canary"),
        router,
        for_host(example, lambda request: header in request.headers),
        {"canary:80": 100},
    )
    weights = {"stable:80": 100 - share, "canary:80": share}
    visitors_split = goes_to(
        Words(f"canary gets {share}% of the other requests", f"其他请求有 {share}% 发往 canary"),
        router,
        for_host(example, lambda request: header not in request.headers),
        weights,
    )
    story = Words(
        f"The Gateway `public` sends all requests for `{host}` to the Service `stable`. A new"
        " version is waiting behind the Service `canary`. The cluster has abridged CRDs for"
        " Gateways and HTTPRoutes." + NO_CONTROLLER.en,
        f"Gateway `public` 把 `{host}` 的所有请求都转发到 Service `stable`。新版本已经在 Service "
        "`canary` 后面准备好了。集群里装有 Gateway 和 HTTPRoute 的精简版 CRD。" + NO_CONTROLLER.zh,
    )
    goal = Words(
        f"For `{host}` only, send every request with the header `x-group: {group}` to `canary`."
        f" Of all other requests, send {share}% to `canary` and the rest to `stable`. Use no"
        " regular expressions, and do not change a request, a Deployment or a Service.",
        f"只针对 `{host}`，把带有请求头 `x-group: {group}` 的请求全部转发到 `canary`。其他请求 {share}% "
        "转发到 `canary`，其余转发到 `stable`。不要用正则表达式，不要改写请求，也不要改动任何 Deployment 或 "
        "Service。",
    )
    files = {
        "versions.yaml": together(server("stable", 80), server("canary", 80)),
        "route.yaml": write_route(STABLE),
    }
    public_yaml = together(gateway_api.gateway_class("edge"), gateway_api.gateway("public", "edge"))
    three_rules_yaml = write_route(
        TESTERS + STABLE + "      weight: {rest}\n" + CANARY + "      weight: {share}\n"
    )
    hidden_files = {
        "gateway-crds.yaml": gateway_crds.definitions(),
        "public.yaml": public_yaml,
        "canary-route.yaml": write_route(TESTERS + SPLIT),
        "only-weights.yaml": write_route(SPLIT),
        "three-rules.yaml": three_rules_yaml,
    }
    prepare = """
            at 0s apply -f versions.yaml
            at 0s create -f gateway-crds.yaml
            at 5s apply -f public.yaml
            at 5s apply -f route.yaml"""
    afterwards = gateway_api.LIST
    checks = (
        testers_routed,
        visitors_split,
        serves_only(router, host),
        is_unharmed(Words("the applications", "各个应用"), ("Deployment ", "Service ")),
    )
    hints = (
        Words(
            "How many rules do you need? Start from `route.yaml`.",
            "你需要几条规则？从 `route.yaml` 改起。",
        ),
        Words(
            "Each request is handled by one rule, the most specific one that matches. That rule"
            " splits its requests among its `backendRefs`.",
            "每个请求只由一条规则处理，也就是匹配得最具体的那一条。这条规则再把请求分给它的各个 "
            "`backendRefs`。",
        ),
        Words(
            f"Add a rule with `matches: [{{headers: [{{name: x-group, value: {group}}}]}}]`. In"
            " the other rule, list both Services, each with a `weight`.",
            f"加一条带 `matches: [{{headers: [{{name: x-group, value: {group}}}]}}]` 的规则。在另一条"
            "规则里列出两个 Service，各写一个 `weight`。",
        ),
    )
    mistakes = _list_mistakes(testers_routed, visitors_split)
    lesson = Words(
        "Remember: weights are proportions within one rule. They do not depend on how many"
        " Pods each version has.",
        "记住：权重是同一条规则内部的比例，和每个版本有多少个 Pod 无关。",
    )
    return Task(
        title=Words("Testers first", "测试人员先用"),
        group="services",
        level="medium",
        minutes=7,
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
        solution="at 5s get httproute site -o yaml\nat 90s apply -f canary-route.yaml",
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(testers_routed: Check, visitors_split: Check) -> tuple[Mistake, ...]:
    weights_only = Mistake(
        Words(
            "Use only weights. Most requests of the testers then go to the old version.",
            "只设置权重。测试人员的大部分请求仍然会发往旧版本。",
        ),
        session="at 10s apply -f only-weights.yaml",
        fails=(testers_routed.name.en,),
    )
    rule_per_service = Mistake(
        Words(
            "Give each Service a rule of its own, with a weight. Weights apply only within"
            " a rule, and of two equal rules, the first gets every request.",
            "给每个 Service 单独写一条带权重的规则。权重只在一条规则内部起作用；两条规则同样匹配时，"
            "请求全部归第一条。",
        ),
        session="at 10s apply -f three-rules.yaml",
        fails=(visitors_split.name.en,),
    )
    return weights_only, rule_per_service
