"""An Ingress that the API server has accepted, although its backend is wrong."""

from collections.abc import Callable
from functools import partial
from random import Random

from k8sedu.kube.practice.conditions import is_unharmed
from k8sedu.kube.practice.manifests import deployment, manifest, namespaces, service, together
from k8sedu.kube.practice.routes import NO_CONTROLLER, Request, for_host, goes_to, ingress_router
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.language import Words

CLASS = manifest("IngressClass", "edge", "spec: {controller: example.com/ingress}")


def task(random: Random) -> Task:
    """Return the task: find out why an Ingress does not lead to its Service."""
    namespace = random.choice(("shop", "press", "campus"))
    app = random.choice(("web", "site"))
    port = random.choice((8080, 3000, 9000))
    host = f"{namespace}.example"

    def create_ingress(name: str, ingress_namespace: str, backend: str) -> str:
        return (
            f"create ingress {name} -n {ingress_namespace} --class=edge --rule='{host}/*={backend}'"
        )

    # The Ingress has one of three faults: a wrong port, namespace, or Service name.
    ingress_namespace, backend = random.choice(
        ((namespace, f"{app}:8000"), ("default", f"{app}:80"), (namespace, f"{app}-service:80"))
    )
    delete = f"delete ingress {app} -n {ingress_namespace}"
    create_correct = create_ingress(app, namespace, f"{app}:80")
    check_name = Words(f"{host} goes to the Service {app}", f"{host} 转发到 Service {app}")
    host_is_routed = goes_to(
        check_name,
        partial(ingress_router, "edge"),
        for_host(Request(host, "/")),
        {f"{namespace}/{app}:80": 100},
    )
    container_ports = f"ports: [{{containerPort: {port}}}]"
    # If the port has no name, `describe ingress` shows its endpoints for a wrong port, too.
    service_manifest = service(app, target=port, namespace=namespace) + "    name: http\n"
    story = Words(
        f"A colleague has published `{app}` from the namespace `{namespace}` as `{host}`, but"
        " visitors only see an error page. Inside the cluster, the Service works. Look at the"
        f" Ingresses.{NO_CONTROLLER.en}",
        f"同事把命名空间 `{namespace}` 里的 `{app}` 发布为 `{host}`，可访问者只能看到错误页面。在集群内部，"
        f"Service 是正常的。请检查 Ingress。{NO_CONTROLLER.zh}",
    )
    goal = Words(
        f"Make the class `edge` send every path of `{host}` directly to the Service `{app}`,"
        " with no conflicting rule. Use no annotations or other controller-specific features,"
        " and do not change any Deployment or Service.",
        f"让 IngressClass `edge` 把 `{host}` 的所有路径直接转发到 Service `{app}`，不能有相互冲突的"
        "规则。不要使用注解等某个控制器特有的功能，也不要改动任何 Deployment 或 Service。",
    )
    files = {
        f"{app}.yaml": together(
            namespaces(namespace),
            deployment(app, f"{app}:1", replicas=2, container=container_ports, namespace=namespace),
            service_manifest,
        )
    }
    hidden_files = {"class.yaml": CLASS}
    prepare = f"""
            at 0s apply -f {app}.yaml
            at 0s apply -f class.yaml
            at 1s {create_ingress(app, ingress_namespace, backend)}"""
    checks = (
        host_is_routed,
        is_unharmed(
            Words("the application and the class", "应用和 IngressClass"),
            ("Deployment ", "Service ", "IngressClass "),
        ),
    )
    hints = _list_hints(namespace, app)
    solution = f"""
            at 5s describe ingress -A
            at 15s get services -n {namespace}
            at 40s {delete}
            at 50s {create_correct}"""
    mistakes = _list_mistakes(
        namespace=namespace,
        app=app,
        port=port,
        delete=delete,
        create_ingress=create_ingress,
        host_is_routed=host_is_routed,
    )
    lesson = Words(
        "Faster: the API server does not check that a backend exists. `kubectl describe"
        " ingress` shows the endpoints of each one.",
        "更快：API 服务器不检查后端是否存在。`kubectl describe ingress` 会显示每个后端的端点。",
    )
    return Task(
        title=Words("The front door", "正门走不通"),
        group="troubleshooting",
        level="easy",
        minutes=5,
        story=story,
        goal=goal,
        files=files,
        hidden_files=hidden_files,
        prepare=prepare,
        begin_s=10,
        settle_s=1,
        watch_s=1,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=mistakes,
        lesson=lesson,
    )


def _list_mistakes(
    *,
    namespace: str,
    app: str,
    port: int,
    delete: str,
    create_ingress: Callable[[str, str, str], str],
    host_is_routed: Check,
) -> tuple[Mistake, ...]:
    create_second = create_ingress("second", namespace, f"{app}:80")
    create_with_container_port = create_ingress(app, namespace, f"{app}:{port}")
    second_ingress = Mistake(
        Words(
            "Add a second Ingress and keep the broken one. Both claim the same host and"
            " path, and the controller may choose either.",
            "再加一个 Ingress，坏的那个留着。两者声明了相同的主机名和路径，控制器可能选用任何一个。",
        ),
        session=f"at 5s {create_second}",
        fails=(host_is_routed.name.en,),
    )
    wrong_port = Mistake(
        Words(
            "Use the port of the container. An Ingress refers to a port of the Service, and"
            " only some controllers forgive this mistake.",
            "填容器的端口。Ingress 引用的是 Service 的端口，只有部分控制器能容忍这个错误。",
        ),
        session=f"at 5s {delete}\nat 9s {create_with_container_port}",
        fails=(host_is_routed.name.en,),
    )
    return second_ingress, wrong_port


def _list_hints(namespace: str, app: str) -> tuple[Words, ...]:
    opening_hint = Words(
        "Does the backend of the Ingress have endpoints? `kubectl describe ingress -A`",
        "Ingress 的后端有端点吗？`kubectl describe ingress -A`",
    )
    second_hint = Words(
        f"Compare its namespace, name and port with `kubectl get services -n {namespace}`.",
        f"把它的命名空间、名字和端口与 `kubectl get services -n {namespace}` 对一对。",
    )
    final_hint = Words(
        "An Ingress must be in the namespace of its Service, and uses the Service's name"
        f" and `port`, not its `targetPort`. It needs `{app}:80` in `{namespace}`.",
        "Ingress 必须和 Service 在同一个命名空间，引用的是 Service 的名字和 `port`，而不是 "
        f"`targetPort`。这里应该是 `{namespace}` 里的 `{app}:80`。",
    )
    return (opening_hint, second_hint, final_hint)
