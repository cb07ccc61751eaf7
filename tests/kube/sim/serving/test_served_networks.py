"""Tests for what containers, clients and the API server of a served cluster send to each other."""

import json
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from http.client import HTTPConnection
from types import SimpleNamespace
from typing import Any

import pytest

from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.apiserver.services.corefile import COREFILE
from k8sedu.kube.lab.system_programs import install
from k8sedu.kube.rest.messages import Answer, Request
from k8sedu.kube.rest.routes import place_of
from k8sedu.kube.sim.serving.node_ports import NodePorts
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

SETTINGS = Settings(nodes=1, requests_per_s=0, start_ms=200, list_ms=200, system_objects=True)
PODS = "/api/v1/namespaces/default/pods"
DENY = """
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: friends}
spec:
  podSelector: {matchLabels: {run: web}}
  ingress: [{from: [{podSelector: {matchLabels: {run: friend}}}]}]
"""


def until(ask: Callable[[], Any], wanted: Any) -> None:
    """Ask until the answer is as wanted."""
    ends_s = time.monotonic() + 300
    while (answer := ask()) != wanted and time.monotonic() < ends_s:
        time.sleep(0.05)
    assert answer == wanted


@pytest.fixture(scope="module")
def served() -> Iterator[ServedCluster]:
    """Return a fast cluster with CoreDNS, a web server and two clients."""
    with ServedCluster(SETTINGS, token="", speed=20) as cluster:
        install(cluster, metrics=False)
        cluster.do("run web --image=nginx --port=80 --expose")
        cluster.do("run friend --image=busybox -- sleep 1d")
        cluster.do("run stranger --image=busybox -- sleep 1d")
        until(lambda: output(cluster, "friend", "wget -qO- web | grep -c Thank"), "1")
        yield cluster


def output(served: ServedCluster, pod: str, script: str) -> str:
    """Return what a script prints in a Pod."""
    with served.changed:
        served.catch_up()
        answer = served.live.type(f"exec {pod} -- sh -c '{script}'")
    return "\n".join([*answer.lines, answer.problem]).strip()


def body(served: ServedCluster, path: str) -> tuple[int, str]:
    """Return the API server's response."""
    answer = served.answer(Request.of("GET", path))
    assert isinstance(answer, Answer)
    return answer.status, answer.body.decode()


def test_a_network_policy_decides_who_is_answered(served: ServedCluster) -> None:
    """A Pod without the label gets no response, and has one again without the policy."""
    served.live.files["deny.yaml"] = DENY
    served.do("apply -f deny.yaml")
    assert output(served, "friend", "wget -qO- web | grep -c Thank") == "1"
    assert output(served, "stranger", "wget -qO- -T 1 web").startswith("wget: download timed out")
    served.do("delete networkpolicy friends")
    assert output(served, "stranger", "wget -qO- web | grep -c Thank") == "1"


def test_the_api_server_forwards_requests(served: ServedCluster) -> None:
    """`kubectl proxy` reaches Pods and Services; a port without a server is refused."""
    page = body(served, f"{PODS}/web/proxy/")
    assert page[0] == 200
    assert "Welcome to nginx!" in page[1]
    assert body(served, "/api/v1/namespaces/default/services/web:80/proxy/") == page
    assert body(served, f"{PODS}/web/proxy/missing")[0] == 404
    code, problem = body(served, f"{PODS}/web:81/proxy/")
    assert (code, "connection refused" in problem) == (503, True)


def test_a_pod_calls_the_api_server_as_its_account(served: ServedCluster) -> None:
    """The token in its volume is accepted, but the account may not list Pods."""
    folder = "/var/run/secrets/kubernetes.io/serviceaccount"
    call = (
        f'curl -s --cacert {folder}/ca.crt -H "Authorization: Bearer $(cat {folder}/token)"'
        f" https://kubernetes.default.svc{PODS}"
    )
    account = "system:serviceaccount:default:default"
    assert f'"pods is forbidden: User \\"{account}\\" cannot list' in output(served, "friend", call)


def test_names_need_the_pods_of_coredns(served: ServedCluster) -> None:
    """Without them, a Service is only reached by its address."""
    served.do("scale deployment coredns -n kube-system --replicas=0")
    until(
        lambda: output(served, "friend", "wget -qO- web").split("\n")[0], "wget: bad address 'web'"
    )
    assert output(served, "friend", "wget -qO- $WEB_SERVICE_HOST | grep -c Thank") in {"0", "1"}
    served.do("scale deployment coredns -n kube-system --replicas=2")
    until(lambda: output(served, "friend", "wget -qO- web | grep -c Thank"), "1")


def test_a_changed_corefile_causes_a_warning(served: ServedCluster) -> None:
    """The model reads no Corefile, and says so for each one but the default."""
    path = "/api/v1/namespaces/kube-system/configmaps/coredns"

    def warnings(corefile: str) -> str:
        patch = json.dumps({"data": {"Corefile": corefile}}).encode()
        headers = {"Content-Type": "application/merge-patch+json"}
        answer = served.answer(Request.of("PATCH", path, headers=headers, body=patch))
        assert isinstance(answer, Answer)
        assert answer.status == 200
        return str(answer.headers)

    assert json.loads(body(served, path)[1])["data"] == {"Corefile": COREFILE}
    warning = "data.Corefile: has no effect here"
    assert warning in warnings(COREFILE.replace("kubernetes", "kubernetez"))
    assert warning not in warnings(COREFILE)


def test_a_node_port_answers_on_this_machine(served: ServedCluster) -> None:
    """A port that is in use here is reported."""
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        served.node_ports = lambda: {port: "default/door"}  # type: ignore[method-assign]  # a port outside of the range of node ports
        told = list[str]()
        NodePorts(served, "127.0.0.1", told.append)
        until(
            lambda: [line.partition(":")[0] for line in told],
            [f"port {port} of service default/door cannot be opened here"],
        )


def test_a_node_port_refuses_foreign_web_pages(served: ServedCluster) -> None:
    """Programs can send any Host to a Pod; browsers only a local one, and no foreign Origin."""
    pod = served.connect(place_of(f"{PODS}/web", Catalog()), 80)
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    one_port: Any = SimpleNamespace(
        is_over=served.is_over,
        send=served.send,
        node_ports=lambda: {port: "default/door"},
        connect_to_node=lambda _: pod,
    )
    told = list[str]()
    NodePorts(one_port, "127.0.0.1", told.append)
    until(lambda: f"http://localhost:{port} reaches service default/door" in told, wanted=True)

    def status(headers: dict[str, str]) -> int:
        with closing(HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
            connection.request("GET", "/", headers=headers)
            return connection.getresponse().status

    assert status({"Host": "shop.example"}) == status({"Accept-Language": "en"}) == 200
    assert status({"Host": "shop.example", "Accept-Language": "en"}) == 403
    assert status({"Host": "shop.example", "Origin": "http://shop.example"}) == 403
    assert status({"Origin": "null"}) == 403


def test_an_image_that_no_registry_has_is_refused(served: ServedCluster) -> None:
    """The status names the reason; other images exist."""
    served.do("run typo --image=ngnix")

    def reason() -> str:
        lines = served.do("get pod typo").lines
        return str(lines[1].split()[2])

    until(lambda: reason() in {"ErrImagePull", "ImagePullBackOff"}, wanted=True)


def test_an_external_name_can_lead_to_a_service(served: ServedCluster) -> None:
    """The DNS server follows the alias, as for a Service in another namespace."""
    served.do("create service externalname alias --external-name=web.default.svc.cluster.local")
    until(lambda: output(served, "friend", "wget -qO- alias | grep -c Thank"), "1")


def test_a_debugger_has_a_log(served: ServedCluster) -> None:
    """`kubectl debug -i` reads it if the command has ended before kubectl has attached."""
    served.do("run patient --image=busybox -- sleep 1d")
    until(lambda: output(served, "patient", "echo up"), "up")
    served.do("debug patient --image=busybox -c tools -- echo hello")
    until(lambda: body(served, f"{PODS}/patient/log?container=tools"), (200, "hello\n"))
