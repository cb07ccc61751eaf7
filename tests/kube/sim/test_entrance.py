"""Which Pod a cluster's customers reach, and what they notice if they reach none."""

import pytest
from support.queue_shops import (
    WEB,
    count_answers,
    count_losses,
    run_shop,
    select_customers,
    write_shop,
)

from k8sedu import kube
from k8sedu.kube.customers.records import list_customers, list_reports

CUSTOMERS = "at 5s customers to web: 50/s, timeout 1s"
CONNECTIONS = f"{CUSTOMERS}, over 6 connections"
FRAMES = {"frames": True}


def list_nodes(run, *period_s):
    """Return the nodes whose Pods answer in a period."""
    pods = run[-1].frame.pods
    nodes = {key.rpartition("/")[2]: pod.node for key, pod in pods.items()}
    return sorted(nodes[pod] for pod in count_answers(run, *period_s))


@pytest.mark.parametrize(
    ("service", "nodes"),
    [
        ("", 3),
        ("internalTrafficPolicy: Local", 1),
        ("type: NodePort, internalTrafficPolicy: Local", 3),
        ("type: NodePort, externalTrafficPolicy: Local", 1),
        ("type: LoadBalancer, externalTrafficPolicy: Local", 1),
    ],
)
def test_the_policy_of_the_address_applies(service, nodes):
    """Customers use a node port if there is one."""
    run = run_shop(CUSTOMERS, 8, service=service, settings=FRAMES)
    assert list_nodes(run) == ["node-1", "node-2", "node-3"][:nodes]
    assert not count_losses(run)


def test_a_local_policy_drops_packets_on_a_node_without_a_pod():
    """Without any endpoint, the rules reject them instead."""
    service = "type: NodePort, externalTrafficPolicy: Local"
    script = [CUSTOMERS, "at 8s scale deployment web --replicas=0"]
    run = run_shop(script, 15, service=service, pod="nodeName: node-2")
    assert set(count_losses(run, 5, 8)) == {("timed out", "no local endpoints")}
    assert set(count_losses(run, 12, 15)) == {("refused", "no endpoints")}


def test_customers_move_to_the_next_node_and_back():
    """Only the requests that were under way are lost."""
    service = "type: NodePort, externalTrafficPolicy: Local"
    run = run_shop(
        [CUSTOMERS, "at 8s cut off node-1 until 12s"], 16, service=service, settings=FRAMES
    )
    periods = (5, 7), (8, 12), (12, 16)
    assert [list_nodes(run, *period) for period in periods] == [["node-1"], ["node-2"], ["node-1"]]
    assert not count_losses(run, 8, 16)


def test_open_connections_go_silent_with_their_entry_node():
    """The first timeout makes the client connect again, through the next node."""
    run = run_shop([CONNECTIONS, "at 8s crash node-1"], 14, pod="nodeName: node-2")
    assert count_losses(run, 8, 8.9) == {
        ("timed out", "entry node lost"): len(select_customers(run, 8, 8.9))
    }
    assert not count_losses(run, 9.2, 14)


def test_affinity_sends_everybody_to_one_pod():
    """When that Pod is gone, they all move to another."""
    service = "sessionAffinity: ClientIP"
    [pod] = count_answers(run_shop(CUSTOMERS, 8, service=service))
    run = run_shop([CUSTOMERS, f"at 8s delete pod {pod}"], 16, service=service)
    [other_pod] = count_answers(run, 10, 16)
    assert other_pod != pod


def test_new_pods_stay_idle_behind_open_connections():
    """Customers with connections of their own reach them, and a rollout moves the others."""
    scale = "at 8s scale deployment web --replicas=4"
    assert len(count_answers(run_shop([CUSTOMERS, scale], 20, pods=1), 15, 20)) == 4
    run = run_shop([CONNECTIONS, scale, "at 20s rollout restart deployment web"], 40, pods=1)
    assert count_answers(run, 15, 20).keys() == count_answers(run, 5, 8).keys()
    assert len(count_answers(run, 35, 40).keys() - count_answers(run, 5, 20).keys()) > 1


def test_stale_rules_name_pods_that_are_gone():
    """The Pods were gone before the first customer came. A new kube-proxy ends the outage."""
    old_pods = count_answers(run_shop(CUSTOMERS, 8)).keys()
    script = [
        "at 4s stop kube-proxy/node-1 until 25s",
        "at 4s rollout restart deployment web",
        CUSTOMERS.replace("5s", "20s", 1),
    ]
    run = run_shop(script, 30)
    rows = select_customers(run, 20, 25)
    assert {(row.outcome, row.cause) for row in rows} == {("timed out", "no pod")}
    assert {row.pod for row in rows} == old_pods
    assert not count_losses(run, 26, 30)


@pytest.mark.parametrize(
    ("behavior", "loss"),
    [
        ("serves after 20s", ("refused", "not listening")),
        ("listens on 8080", ("refused", "port closed")),
        ("hangs at 1s", ("timed out", "no response")),
    ],
)
def test_a_container_that_does_not_serve(behavior, loss):
    """No probe tells the Service."""
    run = run_shop([f"at 0s image web:1 {behavior}", CUSTOMERS], 8)
    assert count_losses(run) == {loss: len(select_customers(run))}


@pytest.mark.parametrize(("port", "losses"), [(80, set()), (81, {("refused", "port closed")})])
def test_a_real_image_listens_on_its_own_port(port, losses):
    """Redis comes first in the Pod, and no container declares a port."""
    redis = "{name: cache, image: 'redis:7', resources: {limits: {cpu: 10m}}}"
    manifests = write_shop(image="nginx:1.29", first=redis)
    manifests = manifests.replace("port: 80", f"port: 80, targetPort: {port}")
    run = kube.simulate(manifests, CUSTOMERS, duration="8s", detailed_nodes=True, frames=False)
    assert set(count_losses(run)) == losses
    assert len(count_answers(run)) == (0 if losses else 3)


def test_pods_in_the_network_of_their_node_answer():
    """Their endpoints are the addresses of the nodes."""
    run = run_shop(CUSTOMERS, 8, pod="hostNetwork: true", settings=FRAMES)
    assert list_nodes(run) == ["node-1", "node-2", "node-3"]


@pytest.mark.parametrize("namespace", ["shop", "kube-system"])
def test_a_service_in_another_namespace(namespace):
    """The name alone means the current namespace."""
    manifests = write_shop().replace("{name: web}", f"{{name: web, namespace: {namespace}}}")
    script = [CUSTOMERS, CUSTOMERS.replace("web", f"{namespace}/web")]
    run = kube.simulate(manifests, script, duration="8s", frames=False)
    assert {row.cause for row in list_customers(run, f"{namespace}/web")} <= {"", "queue"}
    assert {row.cause for row in list_customers(run, WEB)} == {"no service"}


def test_a_line_waits_for_its_service():
    """Its customers are refused before the Service exists, and after it is deleted."""
    script = [
        "at 0s create deployment web --image=web:1",
        CUSTOMERS,
        "at 7s expose deployment web --port=80",
        "at 10s delete service web",
    ]
    run = kube.simulate(script, duration="14s", frames=False)
    outcomes = [(time_us // 100_000, outcome.name) for time_us, outcome in run.script[1].outcomes]
    assert outcomes == [(50, "waiting"), (70, "done")]
    assert set(count_losses(run, 5, 7) + count_losses(run, 12, 14)) == {("refused", "no service")}
    assert not count_losses(run, 8.1, 9.9)


def test_a_line_sees_a_service_of_the_same_instant():
    """No informer has it yet."""
    run = run_shop("at 0s customers to web: 5/s", 1)
    assert [outcome.name for _, outcome in run.script[-1].outcomes] == ["done"]


@pytest.mark.parametrize(
    ("service", "reason"),
    [("clusterIP: None", "headless"), ("type: ExternalName, externalName: a.b", "external_name")],
)
def test_a_service_without_a_cluster_ip_gets_no_customers(service, reason):
    """The line is refused."""
    run = run_shop(CUSTOMERS, 6, service=service)
    assert (run.script[-1].outcome, run.script[-1].reason) == ("refused", reason)
    assert not list_reports(run)
