"""An Ingress from scratch, with two paths for one host."""

from functools import partial
from random import Random

from k8sedu.kube.practice.conditions import is_unharmed
from k8sedu.kube.practice.connections import server
from k8sedu.kube.practice.manifests import manifest, together
from k8sedu.kube.practice.routes import NO_CONTROLLER, ingress_router, site_is_routed
from k8sedu.kube.practice.task import Mistake, Task
from k8sedu.language import Words


def task(random: Random) -> Task:
    """Return the task: route one path to an API, and all other paths to the pages."""
    host = random.choice(("shop.example", "library.example", "tickets.example"))
    path = random.choice(("/api", "/data", "/rest"))
    port = random.choice((8080, 3000, 9000))
    class_name = random.choice(("edge", "public", "outer"))
    class_flag = f"--class={class_name}"

    def create_ingress(rule_host: str, wildcard: str, *options: str) -> str:
        rules = f"--rule='{rule_host}{path}{wildcard}=api:{port}' --rule='{rule_host}/*=web:80'"
        return " ".join(["create ingress site", *options, rules])

    api_routed, web_routed, no_other_hosts = site_is_routed(
        partial(ingress_router, class_name), host, path, port
    )
    story = Words(
        f"`{host}` goes live today. Its pages come from the Service `web`, and its data from"
        f" the Service `api`. This cluster publishes sites with Ingresses.{NO_CONTROLLER.en}",
        f"`{host}` 今天上线。页面由 Service `web` 提供，数据由 Service `api` 提供。这里用 Ingress "
        f"发布网站。{NO_CONTROLLER.zh}",
    )
    goal = Words(
        f"Create an Ingress with the cluster's IngressClass. For the host `{host}` only, send"
        f" `{path}` and everything below it to `api`, and all other paths to `web`. Use no"
        " annotations or other controller-specific features, and do not change any Deployment"
        " or Service.",
        f"用集群现有的 IngressClass 创建一个 Ingress。只针对主机名 `{host}`，把 `{path}` 及其下的所有"
        "路径转发到 `api`，其他路径转发到 `web`。不要使用注解等某个控制器特有的功能，也不要改动任何 "
        "Deployment 或 Service。",
    )
    files = {"site.yaml": together(server("web", 80), server("api", port))}
    hidden_files = {
        "class.yaml": manifest(
            "IngressClass", class_name, "spec: {controller: example.com/ingress}"
        )
    }
    checks = (
        api_routed,
        web_routed,
        no_other_hosts,
        is_unharmed(
            Words("the applications and the class", "各个应用和 IngressClass"),
            ("Deployment ", "Service ", "IngressClass "),
        ),
    )
    hints = (
        Words(
            "What is the class called, and which ports do the Services have? `kubectl get"
            " ingressclasses,services`",
            "IngressClass 叫什么名字？两个 Service 各有什么端口？`kubectl get ingressclasses,services`",
        ),
        Words(
            "`pathType: Exact` matches one path, and `Prefix` also matches the paths below it."
            " The longest match wins.",
            "`pathType: Exact` 只匹配一个路径，`Prefix` 还匹配它下面的路径。匹配最长的规则优先。",
        ),
        Words(
            "`kubectl create ingress NAME --class=CLASS --rule='HOST/PATH*=SERVICE:PORT'`"
            " creates a `Prefix` rule. Repeat `--rule` for the second path.",
            "`kubectl create ingress NAME --class=CLASS --rule='HOST/PATH*=SERVICE:PORT'` "
            "会创建一条 `Prefix` 规则。第二条路径再写一个 `--rule`。",
        ),
    )
    solution = f"""
            at 5s get ingressclasses,services
            at 40s {create_ingress(host, "*", class_flag)}
            at 45s describe ingress site"""
    exact_match = Mistake(
        Words(
            f"Leave out the `*`. The rule is then `Exact`, and `{path}/items` goes to `web`.",
            f"漏掉 `*`。规则就成了 `Exact`，`{path}/items` 会被转发到 `web`。",
        ),
        session=f"at 5s {create_ingress(host, '', class_flag)}",
        fails=(api_routed.name.en,),
    )
    no_class = Mistake(
        Words(
            "Leave out the class. The cluster has no default class, so no controller is"
            " required to handle the Ingress.",
            "不写 IngressClass。集群没有默认的 IngressClass，所以没有哪个控制器必须处理这个 Ingress。",
        ),
        session=f"at 5s {create_ingress(host, '*')}",
        fails=(api_routed.name.en, web_routed.name.en),
    )
    no_host = Mistake(
        Words(
            "Leave out the host. The rules then apply to every host.",
            "不写主机名。规则就对所有主机名生效了。",
        ),
        session=f"at 5s {create_ingress('', '*', class_flag)}",
        fails=(no_other_hosts.name.en,),
    )
    lesson = Words(
        "Faster: `kubectl create ingress` writes the nested YAML for you. A `*` after the path"
        " makes it a prefix.",
        "更快：让 `kubectl create ingress` 替你写层层嵌套的 YAML。路径后面加 `*` 就是前缀匹配。",
    )
    return Task(
        title=Words("Two paths, one host", "一个域名，两条路径"),
        group="services",
        level="easy",
        minutes=5,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare="at 0s apply -f site.yaml\nat 0s apply -f class.yaml",
        begin_s=10,
        settle_s=1,
        watch_s=1,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(exact_match, no_class, no_host),
        lesson=lesson,
    )
