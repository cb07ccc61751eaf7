"""One moment of a Service's run as a networkx graph."""

from collections import Counter

import networkx as nx

from k8sedu.kube.proxy.frames import frame_of, list_routed_endpoints
from k8sedu.kube.proxy.run_objects import objects_of
from k8sedu.kube.proxy.views.runs.routing import pod_state
from k8sedu.kube.proxy.views.runs.stale_rules import stale_endpoints
from k8sedu.kube.proxy.views.runs.tables import connections_of
from k8sedu.kube.proxy.views.service.moment import address_of
from k8sedu.trace import Step, Trace


def service_graph(trace: Trace, step: Step) -> nx.DiGraph[str]:
    """Return what leads to each Pod: the Service's EndpointSlice, and the rules of each node.

    The kinds of nodes are `service` (named as "service/web"), `node`, and `pod` with its `node`,
    `ip`, `state` and the `connections` sent to it so far, apart from those of customers. An
    `endpoint` edge from the Service has `is_ready`. A `rule` edge from a node has `is_stale`, which
    means that its address is dead.
    """
    counts = Counter(row.pod for row in connections_of(trace, step))
    frame = frame_of(step)
    service = f"service/{objects_of(trace.parameters).service.name}"
    past_frames = (frame_of(past_step) for past_step in trace if past_step.index <= step.index)
    pod_by_ip = {pod.ip: name for earlier in past_frames for name, pod in earlier.pods.items()}
    graph: nx.DiGraph[str] = nx.DiGraph()
    graph.add_node(service, kind="service")
    for name, pod in frame.pods.items():
        graph.add_node(name, kind="pod", node=pod.node, ip=pod.ip, state=pod_state(pod))
        graph.nodes[name]["connections"] = counts[name]
    for ip, is_ready, *_ in frame.slice:
        graph.add_edge(service, pod_by_ip[ip], kind="endpoint", is_ready=is_ready)
    for node, proxy in frame.nodes.items():
        graph.add_node(node, kind="node")
        dead = stale_endpoints(frame, node)
        for endpoint in list_routed_endpoints(proxy):
            graph.add_edge(
                node, pod_by_ip[address_of(endpoint)], kind="rule", is_stale=endpoint in dead
            )
    return graph
