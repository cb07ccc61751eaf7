"""Generate a cluster for each student: different names, networks and ports, but the same questions.

>>> scene = shop(seed=1)
>>> sorted(scene["services"]), len(scene["nodes"])
(['empty', 'local', 'many', 'one'], 2)
"""

from random import Random
from typing import Any

from k8sedu.kube.api.yaml.form import to_text

APPS = ("api", "cart", "feed", "mail", "pay", "wiki")
OUTSIDE = "203.0.113."


def shop(*, seed: int) -> dict[str, Any]:
    """Return two nodes, an application with three Pods, one with a single Pod on the second node,
    and four Services.

    The Service `many` selects the three Pods. `one` and `local` select the single Pod and also have
    a node port; `local` has the policy Local. `empty` selects no Pods.
    """
    random = Random(seed)
    replicated_app, single_app = random.sample(APPS, 2)
    network = random.randrange(100, 250)
    nodes = {}
    documents = []
    node_names = {1: "node-a", 2: "node-b"}
    for node_number, name in node_names.items():
        node_ip = f"192.168.{network}.{10 + node_number}"
        pod_subnet = f"10.{network}.{node_number}"
        nodes[name] = [node_ip, f"{pod_subnet}.1"]
        documents.append(_build_node(name, node_ip, f"{pod_subnet}.0/24"))
    target_port = random.randrange(8_001, 9_000)
    node_ports = random.sample(range(30_000, 32_767), 2)
    ips = [f"10.96.{random.randrange(1, 250)}.{10 + index}" for index in range(4)]
    pods = {}
    for app, replica, node_number, host in (
        (replicated_app, 0, 1, 2),
        (replicated_app, 1, 2, 3),
        (replicated_app, 2, 1, 4),
        (single_app, 0, 2, 9),
    ):
        name = f"{app}-{replica}"
        pods[name] = [node_names[node_number], f"10.{network}.{node_number}.{host}"]
        documents.append(_build_pod(name, app, pods[name], target_port))
    services = {}
    services["many"] = _build_service(
        "many", ips[0], random.randrange(80, 90), replicated_app, target_port
    )
    services["empty"] = _build_service("empty", ips[3], 80, "nobody", target_port)
    services["one"] = _build_service(
        "one", ips[1], 80, single_app, target_port, node_port=node_ports[0]
    )
    services["local"] = _build_service(
        "local",
        ips[2],
        80,
        single_app,
        target_port,
        node_port=node_ports[1],
        externalTrafficPolicy="Local",
    )
    documents += services.values()
    plain_services = {name: _summarize_service(service) for name, service in services.items()}
    return {
        "nodes": nodes,
        "pods": pods,
        "services": plain_services,
        "target": target_port,
        "manifest": "---\n".join(map(to_text, documents)),
    }


def cases(scene: dict[str, Any], *, seed: int) -> dict[str, list[Any]]:
    """Return six packets: letter → [node that receives it, source, destination, port]."""
    random = Random(seed)
    services = scene["services"]
    node_a, node_b = scene["nodes"]
    ip_of_a, gateway_of_a = scene["nodes"][node_a]
    ip_of_b, _ = scene["nodes"][node_b]
    outside_client = f"{OUTSIDE}{random.randrange(2, 250)}"
    pod_on_a = gateway_of_a.rpartition(".")[0] + f".{random.randrange(100, 200)}"
    _, single_pod_ip = next(reversed(scene["pods"].values()))
    cluster_ip = services["one"]["ip"]
    local_port = services["local"]["nodePort"]
    return {
        "A": [node_a, pod_on_a, cluster_ip, 80],
        "B": [node_a, outside_client, ip_of_a, services["one"]["nodePort"]],
        "C": [node_b, outside_client, ip_of_b, local_port],
        "D": [node_a, outside_client, ip_of_a, local_port],
        "E": [node_a, pod_on_a, services["empty"]["ip"], 80],
        "F": [node_b, single_pod_ip, cluster_ip, 80],
    }


def silent(*, seed: int) -> dict[str, Any]:
    """Return a Service that does not respond (selector and target port are wrong), and the
    Deployments around it.

    Two of the Deployments are versions of the Service's application, whose containers use the same
    port name for different ports. The third Deployment shares a label with the other two.
    """
    random = Random(seed)
    app = f"{random.choice(APPS)}-{random.randrange(10, 100)}"
    port = random.randrange(8_001, 8_999)
    port_name, wrong_port_name = random.choice(
        (("http", "web"), ("main", "http"), ("rest", "api"), ("front", "http"))
    )
    stable = _build_deployment(
        f"{app}-stable", {"app": app, "track": "stable", "tier": "front"}, 2, port_name, port
    )
    canary = _build_deployment(
        f"{app}-canary", {"app": app, "track": "canary", "tier": "front"}, 1, port_name, port + 1
    )
    admin = _build_deployment(
        f"{app}-admin", {"app": f"{app}-admin", "tier": "front"}, 1, port_name, port
    )
    deployments = [stable, canary, admin]
    misspelled_app = app.replace("-", "s-", 1)  # "carts-17" instead of "cart-17"
    text = SILENT.format(app=app, wrong=misspelled_app, port=wrong_port_name)
    return {"app": app, "around": "---\n".join(map(to_text, deployments)), "manifest": text}


SILENT = """\
apiVersion: v1
kind: Service
metadata:
  name: {app}
  namespace: default
spec:
  clusterIP: 10.96.0.80
  selector:
    app: {wrong}
    tier: front
  ports:
  - name: main
    port: 80
    protocol: TCP
    targetPort: {port}
"""


def _summarize_service(service: dict[str, Any]) -> dict[str, Any]:
    spec = service["spec"]
    port = spec["ports"][0]
    node_port = {"nodePort": port["nodePort"]} if "nodePort" in port else {}
    return {"ip": spec["clusterIP"], "port": port["port"], **node_port}


def _build_service(
    name: str,
    ip: str,
    port: int,
    app: str,
    target_port: int,
    *,
    node_port: int = 0,
    **extra_spec: str,
) -> dict[str, Any]:
    ports = [
        {
            "name": "main",
            "port": port,
            "protocol": "TCP",
            "targetPort": target_port,
            **({"nodePort": node_port} if node_port else {}),
        }
    ]
    kind = "NodePort" if node_port else "ClusterIP"
    spec = {"type": kind, "clusterIP": ip, "selector": {"app": app}, "ports": ports, **extra_spec}
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": name, "namespace": "default"},
        "spec": spec,
    }


def _build_node(name: str, ip: str, cidr: str) -> dict[str, Any]:
    address = {"addresses": [{"type": "InternalIP", "address": ip}]}
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name},
        "spec": {"podCIDR": cidr},
        "status": address,
    }


def _build_pod(name: str, app: str, node_and_ip: list[str], port: int) -> dict[str, Any]:
    node, ip = node_and_ip
    containers = [
        {"name": "main", "image": f"{app}:1", "ports": [{"name": "main", "containerPort": port}]}
    ]
    status = {
        "phase": "Running",
        "podIP": ip,
        "podIPs": [{"ip": ip}],
        "conditions": [{"type": "Ready", "status": "True"}],
    }
    meta = {"name": name, "namespace": "default", "labels": {"app": app}}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": meta,
        "spec": {"nodeName": node, "containers": containers},
        "status": status,
    }


def _build_deployment(
    name: str, labels: dict[str, str], replicas: int, port_name: str, port_number: int
) -> dict[str, Any]:
    containers = [
        {
            "name": "main",
            "image": f"{name}:1",
            "ports": [{"name": port_name, "containerPort": port_number}],
        }
    ]
    template = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
    spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name, "namespace": "default"},
        "spec": spec,
    }
