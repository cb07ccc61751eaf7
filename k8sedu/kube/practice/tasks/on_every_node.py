"""A node port for an application whose Service is already in use."""

from random import Random

from k8sedu.kube.practice.attempt import Attempt, State
from k8sedu.kube.practice.conditions import is_unharmed, keeps_ip_address, nothing_is_lost
from k8sedu.kube.practice.connections import FIRST_S, new_pod
from k8sedu.kube.practice.manifests import deployment, patch, service, together
from k8sedu.kube.practice.task import Check, Mistake, Task
from k8sedu.kube.sim.nodes import node_ip
from k8sedu.language import Words

NODES = (1, 2, 3)


def task(random: Random) -> Task:
    """Return the task: open a given port on every node, and keep the clients inside working."""
    app = random.choice(("menu", "board", "map"))
    port = random.choice((8080, 3000, 9000))
    node_port = random.randrange(30100, 32700, 10)
    workload = deployment(
        app, f"{app}:1", replicas=2, container=f"ports: [{{containerPort: {port}}}]"
    )
    node_port_spec = {"type": "NodePort", "ports": [{"port": 80, "nodePort": node_port}]}
    nodes_answer = _answers_on_every_node(app, node_port)
    calls = (f"exec visitor -- wget -qO- -T 2 http://{node_ip(node)}:{node_port}" for node in NODES)

    def patch_service(**spec: object) -> str:
        return patch(f"service {app}", {"spec": spec})

    story = Words(
        f"The screens in the lobby are outside the cluster, and have to show `{app}`. There is"
        f" no load balancer. Each screen picks one of the three nodes and connects to port"
        f" {node_port}, the only port that the firewall allows.",
        f"大厅里的显示屏在集群之外，现在要显示 `{app}`。这里没有负载均衡器。每块屏幕从三个节点里任选一个，"
        f"连接它的 {node_port} 端口，防火墙只放行这个端口。",
    )
    goal = Words(
        f"Make `{app}` answer on port {node_port} of every node, without changing its Deployment."
        f" Clients inside the cluster use the Service `{app}`: it must keep its IP address and"
        " its port 80, and lose no requests.",
        f"让每个节点的 {node_port} 端口都由 `{app}` 回应，不要改动它的 Deployment。集群内的客户端在使用 "
        f"Service `{app}`：它的 IP 地址和 80 端口不能变，也不能丢请求。",
    )
    files = {f"{app}.yaml": together(workload, service(app, target=port))}
    prepare = f"at 0s image {app}:1 listens on {port}\nat 0s apply -f {app}.yaml"
    afterwards = (
        new_pod("visitor")
        + "".join(f"at {FIRST_S}s {call}\n" for call in calls)
        + f"at {FIRST_S}s exec visitor -- wget -qO- -T 2 http://{app}"
    )
    checks = (
        nodes_answer,
        _answers_inside(app),
        keeps_ip_address(app),
        nothing_is_lost(app),
        is_unharmed(Words("the Deployment", "这个 Deployment"), (f"Deployment {app}",)),
    )
    hints = (
        Words(
            "Which type of Service opens a port on the nodes? `kubectl explain service.spec.type`",
            "哪种类型的 Service 会在节点上打开端口？`kubectl explain service.spec.type`",
        ),
        Words(
            "`port` is the port of the Service, `targetPort` the port of the Pods, and"
            " `nodePort` the port of the nodes.",
            "`port` 是 Service 的端口，`targetPort` 是 Pod 的端口，`nodePort` 是节点的端口。",
        ),
        Words(
            f"In the Service, set `type: NodePort`, and add `nodePort: {node_port}` to its port.",
            f"把 Service 设为 `type: NodePort`，再给它的端口加上 `nodePort: {node_port}`。",
        ),
    )
    solution = f"at 5s describe service {app}\nat 30s {patch_service(**node_port_spec)}\nat 35s get service {app}"
    type_only = Mistake(
        Words(
            "Change only the type. The API server then picks a random node port.",
            "只改类型。API 服务器会随机选一个节点端口。",
        ),
        session=f"at 5s {patch_service(type='NodePort')}",
        fails=(nodes_answer.name.en,),
    )
    recreate_service = Mistake(
        Words(
            "Delete the Service and create a new one. It gets a different IP address.",
            "删掉 Service 再新建一个。它的 IP 地址就变了。",
        ),
        session=f"at 5s delete service {app}\n"
        f"at 9s create service nodeport {app} --tcp=80:{port} --node-port={node_port}",
        fails=(f"{app} keeps its IP address",),
    )
    local_policy = Mistake(
        Words(
            "Also set `externalTrafficPolicy: Local`. A node without a Pod of the"
            " application then drops requests from outside.",
            "同时设置 `externalTrafficPolicy: Local`。没有这个应用的 Pod 的节点会丢弃外部请求。",
        ),
        session=f"at 5s {patch_service(**node_port_spec, externalTrafficPolicy='Local')}",
        fails=(nodes_answer.name.en,),
    )
    lesson = Words(
        "Remember: a NodePort Service keeps its cluster IP, so you can change the type without"
        " disturbing clients inside the cluster.",
        "记住：NodePort 类型的 Service 仍然有集群 IP，所以修改类型不会影响集群内的客户端。",
    )
    return Task(
        title=Words("On every node", "每个节点都要通"),
        group="services",
        level="easy",
        minutes=4,
        story=story,
        goal=goal,
        files=files,
        prepare=prepare,
        begin_s=20,
        settle_s=10,
        afterwards=afterwards,
        watch_s=FIRST_S + 5,
        checks=checks,
        hints=hints,
        solution=solution,
        mistakes=(type_only, recreate_service, local_policy),
        lesson=lesson,
    )


def _answers_on_every_node(app: str, node_port: int) -> Check:
    def problem(attempt: Attempt) -> Words | None:
        # The requests come from a Pod, and `Local` applies only to clients outside the cluster.
        is_local = _is_local(attempt.after, node_port)
        app_nodes = attempt.after.nodes(f"{app}-").values()
        for node in NODES:
            is_dropped = is_local and f"node-{node}" not in app_nodes
            # Output 0 is from creating the visitor Pod, so output n is from the request to node n.
            if is_dropped or not _is_response_from(app, attempt.printed[node].lines):
                return Words(
                    f"A request from outside to node-{node}:{node_port} does not reach {app}.",
                    f"从外部发往 node-{node}:{node_port} 的请求到不了 {app}。",
                )
        return None

    name = Words(
        f"{app} answers on port {node_port} of every node",
        f"每个节点的 {node_port} 端口都通向 {app}",
    )
    return Check(name, problem)


def _answers_inside(app: str) -> Check:
    def problem(attempt: Attempt) -> Words | None:
        if not _is_response_from(app, attempt.printed[-1].lines):
            return Words(f"A Pod gets no answer from {app}:80.", f"Pod 访问 {app}:80 得不到回应。")
        # With `Local`, the answer depends on the node from which a Pod asks.
        policy = attempt.after.get(f"Service {app}", "spec", "internalTrafficPolicy")
        app_nodes = attempt.after.nodes(f"{app}-").values()
        for node in NODES:
            if policy == "Local" and f"node-{node}" not in app_nodes:
                return Words(
                    f"A Pod on node-{node} gets no answer from {app}:80.",
                    f"node-{node} 上的 Pod 访问 {app}:80 得不到回应。",
                )
        return None

    return Check(Words(f"Pods can still reach {app}:80", f"Pod 仍然能访问 {app}:80"), problem)


def _is_response_from(app: str, lines: tuple[str, ...]) -> bool:
    return any(f"answers ({app}:1)" in line for line in lines)


def _is_local(state: State, node_port: int) -> bool:
    """Return whether the Service with a node port forwards only to Pods on the same node."""
    return any(
        port.get("nodePort") == node_port
        for name in state.named("Service ")
        if state.get(name, "spec", "externalTrafficPolicy") == "Local"
        for port in state.get(name, "spec", "ports", default=())
    )
