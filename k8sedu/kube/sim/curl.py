"""Requests within a cluster: DNS returns an address, kube-proxy chooses an endpoint,
NetworkPolicies allow the connection or not, and a container responds.

`curl`, `wget`, `nslookup` and `nc` inside a Pod use it, so you can test a Service as in a real
cluster, and you get the same errors: unknown host, connection refused, and timeout. Hosts
outside the cluster are only modeled: they respond if the NetworkPolicies allow the connection.

A *notice* tells the user where the simulation has guessed. The problem `SILENT` is a timeout, and a
`Party` is one end of a connection as NetworkPolicies see it.

Source: curl's exit codes 6, 7, 28 and 60; BusyBox, networking/wget.c; Kubernetes documentation,
"DNS for Services and Pods".
"""

import re
from collections.abc import Callable
from ipaddress import AddressValueError, IPv4Address, IPv4Network
from typing import NamedTuple, Protocol
from urllib.parse import urljoin

from k8sedu.kube.api.matching.network_policy import NetworkPolicies, Party
from k8sedu.kube.api.objects import Namespace, NetworkPolicy, Pod
from k8sedu.kube.apiserver.services.pod_dns import CLUSTER_DNS
from k8sedu.kube.apiserver.services.resolver import (
    INTERNET_IP,
    Resolver,
    assumed_server,
    depends_on_address,
    resolver_of,
)
from k8sedu.kube.images.inside import Output
from k8sedu.kube.images.known_images.files import NGINX_PAGE, PAGE
from k8sedu.kube.images.known_images.http import NO_REPLY, HttpRequest, HttpResponse, is_loopback
from k8sedu.kube.images.web_clients import (
    MAX_REDIRECTS,
    Call,
    add_wget_progress,
    call_notices,
    format_client_output,
    read_call,
    usage_error,
    written_out,
)
from k8sedu.kube.kubelet.request_queues import FOREVER_MS
from k8sedu.kube.kubelet.worker import PodWorker
from k8sedu.kube.sim.connection_notices import connection_notices, lacks_tls
from k8sedu.kube.sim.curl_errors import (
    HUNG_UP,
    NO_NAME,
    NO_TLS,
    PROBLEMS,
    REFUSED,
    SILENT,
    TOO_SLOW,
    UNTRUSTED,
)
from k8sedu.kube.sim.name_lookup import ASSUMED, NameLookup
from k8sedu.kube.sim.nodes import node_ip
from k8sedu.kube.sim.routing import (
    NO_NODE,
    Decision,
    Failure,
    delivery_failure,
    entry_node,
    route_connection,
)
from k8sedu.kube.sim.traffic import Traffic, TrafficContext
from k8sedu.sim.seeds import stream

CONNECT_TIMEOUT_MS = 5_000
POD_NETWORK = "10.244.0.0/16"
"""The addresses of the Pods on the first 255 nodes."""
CLUSTER_NETWORKS = tuple(
    map(
        IPv4Network,
        ("10.244.0.0/14", "10.96.0.0/12", "192.168.10.0/24", "127.0.0.0/8", "0.0.0.0/8"),
    )
)
"""The networks of Pods, Services and nodes, and a machine's own addresses."""
API_SERVER = Party("192.168.10.10")
API_PORT = 6443
"""The endpoint of the Service `kubernetes`, which is what NetworkPolicies see."""
ASSUMED_OPEN = "k8sedu: {0} is outside of the cluster and only modeled; all of its ports are open\n"
MADE_UP = "this simulation does not contact {0}, and makes up its response"
UNROUTED = (
    "this simulation refuses connections that match no Service port and no Pod; in most real"
    " clusters they time out"
)
NO_API = "this simulation lets Pods use the API server only in a served cluster"
NO_UDP = "this simulation models few UDP servers; a real nc may succeed even if no reply arrives"
ONLY_NAME = 'this simulation ignores the options and the server in "nslookup"'
API_IP = "10.96.0.1"
OUTSIDE_IP = "192.168.0.1"
"""The address of clients outside the cluster."""
MAX_PROXY_DEPTH = 8
"""Ends the loop of a proxy that sends requests to itself."""
CLIENT_PORT = 40_000
"""The port from which clients send requests; the simulation does not count them."""


class CurlContext(TrafficContext, Protocol):
    """The parts of the cluster that a request from a Pod uses, including the load of the Pod that
    responds.
    """

    @property
    def traffic(self) -> Traffic:
        """The requests from outside."""
        ...


class ConnectionResult(NamedTuple):
    """The result of a connection attempt: the Pod and port, or the problem."""

    pod: Pod | None = None
    port: int = 0
    problem: str = ""
    """Why no Pod was reached."""
    is_outside: bool = False
    """Whether a host outside the cluster accepts the connection."""
    is_unrouted: bool = False
    """Whether no Service port and no Pod has the address."""
    refused_by: Pod | None = None
    """The Pod in which the port is closed."""
    decision: Decision | None = None
    """What the rules of a node have done with the connection."""


class Curl:
    """Sends requests from Pods and external clients to Services and Pods."""

    def __init__(self, cluster: CurlContext) -> None:
        self.cluster = cluster
        self._rng = stream(cluster.seed, "curl")
        self.api: Callable[[Pod, HttpRequest], HttpResponse] | None = None
        """Sends the request of a Pod to the API server."""
        self._names = NameLookup(cluster, self._rng, self._build_resolver)
        self._proxy_depth = 0
        """The number of requests that are waiting for a proxy."""

    def fetch(self, source: Pod, words: list[str], stdin: str = "") -> Output:
        """Return the output of one of these programs in a Pod. The first word is the program's
        name, and `stdin` is its input.
        """
        if words[0] == "nslookup":
            operands = [word for word in words[1:] if not word.startswith("-")]
            output = self._names.look_up(source, operands[0]) if operands else Output(code=1)
            return output._replace(notices=(ONLY_NAME,) if len(words) > 2 else ())
        if words[0] == "dig":
            return self._names.dig(source, *words[1:3])
        if words[0] == "nc":
            return self._run_netcat(source, words[1:], stdin)
        call = read_call(words)
        if (error := usage_error(words)) or call is None:
            return error or Output(code=1)
        if self._proxy_depth >= MAX_PROXY_DEPTH:
            return self._format_error(call, REFUSED, "")
        self._proxy_depth += 1
        try:
            return self._follow_redirects(source, words, call)
        finally:
            self._proxy_depth -= 1

    def _follow_redirects(self, source: Pod, words: list[str], call: Call) -> Output:
        """Send a request, and follow the redirects if the client does so."""
        output = self._send_request(source, call)
        for _ in range(MAX_REDIRECTS):
            if not isinstance(output, str):
                return output
            next_call = read_call(words, redirected_to=output)
            if next_call is None:
                return usage_error([words[0], output]) or Output(code=1)
            call = next_call
            output = self._send_request(source, call)
        if call.program == "wget":
            return Output(error="wget: too many redirections\n", code=1)
        return Output(error="curl: (47) Maximum (50) redirects followed\n", code=47)

    def _send_request(self, source: Pod, call: Call) -> Output | str:
        """Send a request. Return the output, or the URL to which the server redirects."""
        address = self._names.address(source, call.host)
        if not address:
            return self._format_error(call, NO_NAME, address)
        result = self._reach_host(source, call.host, address, call.port)
        self._report_call(address, call.port, result)
        if call.scheme == "https" and self._lacks_tls(result):
            return self._format_error(call, NO_TLS, address)
        notices = self.notices(result, is_tls=call.scheme == "https") + call_notices(call)
        if result.is_outside and not result.problem:
            notices += (MADE_UP.format(call.host),)
        output = self._read_response(source, call, address, result)
        if isinstance(output, str):
            return output
        return output._replace(notices=output.notices + notices)

    def _report_call(self, address: str, port: int, result: ConnectionResult) -> None:
        """Show the observers a request to a Service."""
        observers = self.cluster.recording.observers
        decision = result.decision
        if not observers or decision is None:
            return
        if result.problem and not decision.failure:  # a NetworkPolicy has dropped it
            decision = decision._replace(failure="no response")
        for service, destination in self.cluster.clients.destinations().items():
            if destination == (address, port, "TCP"):
                for observer in observers:
                    observer.on_call(service, decision)

    def notices(self, reached: ConnectionResult, *, is_tls: bool = False) -> tuple[str, ...]:
        """Return the guesses about the Pod that has accepted or refused a connection."""
        if reached.is_unrouted and self.cluster.settings.has_detailed_nodes:
            return (UNROUTED,)
        pod = reached.pod or reached.refused_by
        if pod is None or not self.cluster.settings.has_detailed_nodes:
            return ()
        return connection_notices(
            self._worker_of(pod), reached.port, is_tls=is_tls, now_ms=self.cluster.now_ms
        )

    def _worker_of(self, pod: Pod) -> PodWorker:
        return self.cluster.kubelets.on[pod.spec.node_name].workers.workers[pod.metadata.uid]

    def _lacks_tls(self, result: ConnectionResult) -> bool:
        if result.pod is None or not self.cluster.settings.has_detailed_nodes:
            return False
        return lacks_tls(self._worker_of(result.pod), result.port, now_ms=self.cluster.now_ms)

    def _read_response(
        self, source: Pod, call: Call, address: str, result: ConnectionResult
    ) -> Output | str:
        """Return the output for a connection attempt, or the URL to which the server redirects."""
        if result.pod is None:
            return self._respond_without_pod(source, call, address, result)
        client = "127.0.0.1" if is_loopback(call.host) else source.status.pod_ip
        host = call.request.headers.get("host", call.request.host)
        request = call.request._replace(client=f"{client}:{CLIENT_PORT}", host=host)
        response = self.respond(result.pod, result.port, request)
        if response is None:
            return self._format_error(call, REFUSED, address)
        if response.status == NO_REPLY:
            return self._format_error(call, HUNG_UP, address)
        location = dict(response.headers).get("Location", "")
        if location and ("location" in call.options or call.program == "wget"):
            return urljoin(f"{call.scheme}://{call.request.host}{call.request.target}", location)
        return self._wait_in_queue(call, response, result.pod, result.port, address)

    def _wait_in_queue(
        self, call: Call, response: HttpResponse, pod: Pod, port: int, address: str
    ) -> Output:
        """Return the output after a Pod's response time. Under load, the client may give up."""
        runtime = self._worker_of(pod).runtime
        takes_ms = 0
        if runtime.seen.running:  # otherwise, the request has ended the container
            queues = self.cluster.kubelets.on[pod.spec.node_name].queues
            takes_ms = queues.send_call(pod.metadata.uid, port)
        if runtime.queues.is_under_load and takes_ms >= (call.max_time_ms or FOREVER_MS):
            return self._format_error(call, TOO_SLOW, address)
        # Released runs without load print a constant `time_total`.
        printed_ms = takes_ms if runtime.queues.is_under_load else 0
        text, error, code = format_client_output(call, response, takes_ms=printed_ms)
        return self._add_progress(call, Output(text, error, code, takes_ms=takes_ms), address)

    def _respond_without_pod(
        self, source: Pod, call: Call, address: str, result: ConnectionResult
    ) -> Output:
        """Return the output for a request that fails, or that a server other than a Pod answers."""
        if result.problem:
            output = self._format_error(call, result.problem, address)
        elif result.is_outside:
            output = Output(
                *format_client_output(
                    call, HttpResponse(f"{call.host} answers (outside of the cluster)\n")
                )
            )
        else:
            return self._call_api_server(source, call)
        notice = self._explain_assumption(source, call.host, address, call.port, "TCP")
        return output._replace(error=notice + output.error)

    def _explain_assumption(
        self, source: Pod, host: str, address: str, port: int, protocol: str
    ) -> str:
        """Return a notice if a connection's result depends on the assumed address of a host."""
        if address != INTERNET_IP or host == address:
            return ""
        matters = depends_on_address(source, self._list_policies(), port, protocol)
        return ASSUMED.format(host, address) if matters else ""

    def _add_progress(self, call: Call, output: Output, address: str) -> Output:
        """Add the progress display of a request, which small clusters leave out."""
        if not self.cluster.settings.has_detailed_nodes:
            return output
        return add_wget_progress(call, output, address)

    def _format_error(self, call: Call, problem: str, address: str) -> Output:
        output = PROBLEMS[call.program, problem]
        patience_ms = call.max_time_ms if problem == TOO_SLOW else call.patience_ms
        timeout_ms = CONNECT_TIMEOUT_MS if patience_ms is None else patience_ms
        output = output._replace(
            error=output.error.format(call.host, call.port, address, timeout_ms, call.request.host),
            takes_ms=timeout_ms if problem in (SILENT, TOO_SLOW) else 0,
        )
        output = output._replace(text=written_out(call, None, takes_ms=output.takes_ms or 0))
        if call.program == "curl" and "silent" in call.options and "show-error" not in call.options:
            output = output._replace(error="")
        if "verbose" in call.options and call.program == "curl" and problem == REFUSED:
            cause = f"* connect to {address} port {call.port} failed: Connection refused\n"
            output = output._replace(
                error=f"*   Trying {address}:{call.port}...\n{cause}{output.error}"
            )
        return self._add_progress(call, output, address)

    def _call_api_server(self, source: Pod, call: Call) -> Output:
        """Send a request to the API server. `curl` needs an option to trust the server's
        certificate.
        """
        is_trusted = "cacert" in call.options or "insecure" in call.options
        if call.scheme == "https" and call.program == "curl" and not is_trusted:
            return self._format_error(call, UNTRUSTED, "")
        if call.scheme == "http":
            refusal = HttpResponse("Client sent an HTTP request to an HTTPS server.\n", 400)
            return Output(*format_client_output(call, refusal))
        if self.api is None:
            return Output(*format_client_output(call, HttpResponse()), notices=(NO_API,))
        text, error, code = format_client_output(call, self.api(source, call.request))
        return Output(text, error, code)

    # -- the route to a Pod ------------------------------------------------------------------------

    def reach(
        self, source: Pod | None, address: str, port: int, protocol: str = "TCP"
    ) -> ConnectionResult:
        """Return the Pod that receives a connection, or the reason why none does. If the result has
        neither a Pod nor a problem, the API server or a host outside receives the connection.
        `source` is None for a client outside the cluster.

        The rules of the client's node replace a Service's address with an endpoint. For a node
        port, the rules of the node with this port do so.
        """
        server, result = self._route_to_server(source, address, port, protocol)
        if server is None:
            return result
        client = Party(OUTSIDE_IP) if source is None else Party.of(source)
        seen_as = self._masquerading_node(result.decision, server)
        verdict = self._list_policies().ask(client, server, result.port, protocol, seen_as=seen_as)
        return (
            result
            if verdict.is_allowed
            else ConnectionResult(problem=SILENT, decision=result.decision)
        )

    def reach_node_port(self, port: int) -> ConnectionResult:
        """Connect from outside as a load balancer does, which skips the nodes that fail its health
        check.
        """
        for name, kubelet in self.cluster.kubelets.on.items():
            if self.cluster.kubelets.is_reachable(name):
                result = self.reach(None, node_ip(kubelet.number), port)
                if result.decision is None or result.decision.failure != "no local endpoints":
                    return result
        return ConnectionResult(problem=SILENT)

    def reach_endpoint(self, cluster_ip: str, port: int) -> ConnectionResult:
        """Connect to any endpoint of a Service as the API server does, which bypasses the rules."""
        endpoints = self.cluster.traffic.endpoints((cluster_ip, port, "TCP"))
        if not endpoints:
            return ConnectionResult(problem=REFUSED)
        endpoint = self._rng.choice(endpoints)
        return self.reach(None, endpoint.ip, endpoint.port)

    def _masquerading_node(self, decision: Decision | None, server: Party) -> Party | None:
        """Return the node from which a connection seems to come, if it was masqueraded between two
        nodes.
        """
        if decision is None or server.pod is None:
            return None
        is_masqueraded = decision.route is not None and decision.route.is_masqueraded
        if is_masqueraded and decision.rules_node != server.pod.spec.node_name:
            node = decision.rules_node
        elif decision.client_node not in {NO_NODE, decision.rules_node}:
            node = decision.client_node
        else:
            return None
        return Party(node_ip(self.cluster.kubelets.on[node].number), node=node)

    def _reach_host(
        self, source: Pod, host: str, address: str, port: int, protocol: str = "TCP"
    ) -> ConnectionResult:
        """Connect from a Pod. Only `localhost` leads to a server at the loopback address."""
        kubelet = self.cluster.kubelets.on.get(source.spec.node_name)
        is_local = is_loopback(host) and self.cluster.settings.has_detailed_nodes
        if (
            is_local
            and kubelet is not None
            and kubelet.listens_privately(source.metadata.uid, port)
        ):
            return ConnectionResult(source, port)
        result = self.reach(source, address, port, protocol)
        if address != source.status.pod_ip:
            for observer in self.cluster.recording.observers:
                observer.on_connection(source, f"{host}:{port}", is_open=not result.problem)
        return result

    def _route_to_server(
        self, source: Pod | None, address: str, port: int, protocol: str
    ) -> tuple[Party | None, ConnectionResult]:
        """Return the server as NetworkPolicies see it, and the result if they allow the connection.
        There is no server if the connection ends before they apply.
        """
        kubelets = self.cluster.kubelets
        nodes = {node_ip(kubelet.number): rules_node for rules_node, kubelet in kubelets.on.items()}
        client_node = NO_NODE if source is None else source.spec.node_name
        # A node port uses its own node's rules. Other addresses use those of the client's node.
        rules_node = nodes.get(address) or client_node or entry_node(kubelets)
        if rules_node not in kubelets.on or (source is not None and client_node not in kubelets.on):
            return None, ConnectionResult(problem=SILENT)
        decision = route_connection(
            self.cluster.proxies.proxy(rules_node),
            (address, port, protocol),
            client_node=client_node,
            client_ip=OUTSIDE_IP if source is None else source.status.pod_ip,
            rng=self._rng,
        )
        if (address, port) == (API_IP, 443) and kubelets.is_reachable(rules_node):
            return API_SERVER, ConnectionResult(port=API_PORT)
        if decision.endpoint is not None:
            endpoint = decision.endpoint
            server, result = self._deliver_to(source, endpoint.ip, endpoint.port, decision.failure)
        elif decision.failure == "no rule":
            server, result = self._route_directly(source, address, port, node=rules_node)
        else:
            server = None
            result = ConnectionResult(
                problem=REFUSED if decision.failure == "no endpoints" else SILENT
            )
        return server, result._replace(decision=decision)

    def _route_directly(
        self, source: Pod | None, ip: str, port: int, *, node: str
    ) -> tuple[Party | None, ConnectionResult]:
        """Follow a connection that no Service on this node applies to."""
        kubelets = self.cluster.kubelets
        if ip == node_ip(kubelets.on[node].number):
            endpoint = self._find_host_port_endpoint(node, port)
            if not endpoint:
                result = self._reach_host_network_pod(node, port, source)
                return Party(ip, node=node), result._replace(port=port)
            ip, _, number = endpoint.rpartition(":")
            port = int(number)
        return self._deliver_to(source, ip, port, delivery_failure(kubelets, ip, port, source=node))

    def _deliver_to(
        self, source: Pod | None, ip: str, port: int, failure: Failure
    ) -> tuple[Party | None, ConnectionResult]:
        """Return the owner of a connection's final address, and what the client sees."""
        # With any other failure, not even a refusal comes back, so the client times out.
        if failure not in {"", "no pod", "port closed"}:
            return None, ConnectionResult(problem=SILENT)
        pod = self.cluster.kubelets.pod_at(ip)
        if pod is None:
            if source is not None and _is_outside(ip):
                return Party(ip), ConnectionResult(port=port, is_outside=True)
            return None, ConnectionResult(problem=REFUSED, is_unrouted=True)
        if failure:
            return Party.of(pod), ConnectionResult(port=port, problem=REFUSED, refused_by=pod)
        return Party.of(pod), ConnectionResult(pod, port)

    def _find_host_port_endpoint(self, node: str, port: int) -> str:
        """Return the endpoint of the Pod that publishes a port of its node with `hostPort`."""
        for pod in self.cluster.kubelets.on[node].running:
            if pod.spec.host_network:
                continue
            for container in pod.spec.containers:
                for mapping in container.ports:
                    if mapping.host_port == port and (mapping.protocol or "TCP") == "TCP":
                        return f"{pod.status.pod_ip}:{mapping.container_port}"
        return ""

    def _reach_host_network_pod(self, node: str, port: int, source: Pod | None) -> ConnectionResult:
        """Return the Pod that listens on a port in the network of its node. If several Pods may
        listen on it, because their programs are unknown, return the client's own Pod.
        """
        kubelet = self.cluster.kubelets.on[node]
        client_uid = source.metadata.uid if source else ""
        pods = sorted(kubelet.running, key=lambda pod: pod.metadata.uid != client_uid)
        for pod in pods:
            if pod.spec.host_network and kubelet.listens(pod.metadata.uid, port):
                return ConnectionResult(pod, port)
        return ConnectionResult(problem=REFUSED)

    def _list_policies(self) -> NetworkPolicies:
        connection = self.cluster.connect("curl")
        policies = connection.list(NetworkPolicy).items
        return NetworkPolicies([*policies, *connection.list(Namespace).items] if policies else ())

    def respond(self, pod: Pod, port: int, request: HttpRequest) -> HttpResponse | None:
        """Return a Pod's response to a request, or None if no container listens on the port."""
        if self.cluster.settings.has_detailed_nodes:
            kubelet = self.cluster.kubelets.on[pod.spec.node_name]
            return kubelet.respond(pod.metadata.uid, port, request)
        return HttpResponse(f"{self.page(pod)}\n")

    def page(self, pod: Pod) -> str:
        """Return the page that a Pod serves in a small cluster, which is a file in its volume, or
        its name, so that you see which Pod has answered.
        """
        kubelet = self.cluster.kubelets.on.get(pod.spec.node_name)
        container = pod.spec.containers[0]
        output = (
            kubelet.execute(pod.metadata.uid, container.name, ["cat", PAGE])
            if kubelet is not None
            else None
        )
        if output is None or output.code or output.text == NGINX_PAGE.removesuffix("\n"):
            return f"{pod.name} answers ({container.image})"
        return output.text

    # -- names and ports ---------------------------------------------------------------------------

    def _build_resolver(self, source: Pod) -> Resolver:
        """Return what the DNS queries of a Pod reach. A small cluster shows no CoreDNS Pods, so one
        is assumed.
        """
        servers = [assumed_server(POD_NETWORK)]
        services = self.cluster.proxies.informers[0].cache
        if any(service.spec.cluster_ip == CLUSTER_DNS for service in services):
            _, result = self._route_to_server(source, CLUSTER_DNS, 53, "UDP")
            servers = [] if result.pod is None else [Party.of(result.pod)]
        return resolver_of(source, self._list_policies(), servers)

    def _run_netcat(self, source: Pod, words: list[str], stdin: str) -> Output:
        """Return the output of `nc host port`: the server's response to the input. With `-z`, `nc`
        only checks whether the port is open.
        """
        flags = "".join(word[1:] for word in words if word.startswith("-"))
        # The options -w, -p, -i, -s and -q take a value, which is not an operand.
        operands = [
            word
            for previous, word in zip(["", *words], words, strict=False)
            if not word.startswith("-") and not re.fullmatch(r"-[a-z]*[wpisq]", previous)
        ]
        if len(operands) < 2 or not operands[1].isdecimal():
            notice = 'this simulation knows only the form "nc HOST PORT", with one port number'
            return Output(error="nc: expected a host and a port\n", code=1, notices=(notice,))
        host = operands[0]
        port = int(operands[1])
        address = self._names.address(source, host)
        if not address:
            return Output(error=f"nc: bad address '{host}'\n", code=1)
        protocol = "UDP" if "u" in flags else "TCP"
        result = self._reach_host(source, host, address, port, protocol)
        guess = self._explain_assumption(source, host, address, port, protocol)
        notices = self.notices(result) if protocol == "TCP" else (NO_UDP,)
        if result.problem:
            reason = "timed out" if result.problem == SILENT else "refused"
            error = f"nc: {host} ({address}:{port}): Connection {reason}\n" if "v" in flags else ""
            timeout_ms = _parse_netcat_timeout_ms(words) if result.problem == SILENT else 0
            return Output(error=guess + error, code=1, takes_ms=timeout_ms, notices=notices)
        open_message = f"{host} ({address}:{port}) open\n" if "v" in flags else ""
        if result.is_outside:
            return Output(error=guess + open_message + ASSUMED_OPEN.format(host))
        if result.pod is None or "z" in flags or not self.cluster.settings.has_detailed_nodes:
            return Output(error=open_message, notices=notices)
        kubelet = self.cluster.kubelets.on[result.pod.spec.node_name]
        text = kubelet.converse(
            result.pod.metadata.uid,
            result.port,
            stdin,
            client=f"{source.status.pod_ip}:{CLIENT_PORT}",
            is_udp="u" in flags,
        )
        return Output(text or "", open_message, code=1 if text is None else 0, notices=notices)


def _parse_netcat_timeout_ms(words: list[str]) -> int:
    """Return how long `nc` waits for a connection."""
    # The option -w has the seconds: `-w 3`, `-w3` or `-zvw3`.
    match = re.search(r"(?:^| )-[a-z]*w ?(\d{1,6})\b", " ".join(words))
    return int(match[1]) * 1000 if match else CONNECT_TIMEOUT_MS


def _is_outside(ip: str) -> bool:
    """Return whether a text is the address of a host outside the cluster."""
    try:
        address = IPv4Address(ip)
    except AddressValueError:
        return False
    return not any(address in network for network in CLUSTER_NETWORKS)
