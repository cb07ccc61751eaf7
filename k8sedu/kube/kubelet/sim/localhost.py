"""The requests that `curl` and `wget` send when you run them in a container with `exec`.

`localhost` is the container's own Pod, and an address is any Pod on the node.

Left out: names, Services, TLS and redirects, which `kube.simulate` has.
"""

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.images.inside import Output
from k8sedu.kube.images.known_images.http import NO_REPLY, HttpResponse, is_loopback
from k8sedu.kube.images.web_clients import Call, format_client_output, read_call
from k8sedu.kube.kubelet.port_server import listener, respond
from k8sedu.kube.kubelet.sim.node_state import NodeState
from k8sedu.kube.kubelet.worker import PodWorker
from k8sedu.kube.sim.curl_errors import HUNG_UP, PROBLEMS, REFUSED

TIMEOUTS = {
    "curl": Output(error="curl: (28) Operation timed out with 0 bytes received\n", code=28),
    "wget": Output(error="wget: download timed out\n", code=1),
}


def fetch_on_node(state: NodeState, source: Pod, words: list[str], _stdin: str) -> Output:
    """Return the output of a network client in a container of the Pod `source`."""
    call = read_call(words) if words[0] in TIMEOUTS else None
    worker = _find_target(state, source, call.host) if call and call.scheme == "http" else None
    if call is None or worker is None:
        return Output(error=f"{words[0]}: bad address '{words[-1]}'\n", code=1)
    target = listener(worker, call.port, None, now_ms=state.now_ms)
    if target is None:
        return _format_error(call, REFUSED)
    containers = state.pictures[worker.pod.name].containers
    has_ports = any(container.ports for container in containers.values())
    # Once a Pod names its ports, an unknown program listens only on those of its own container.
    if (
        target.server is None
        and has_ports
        and call.port not in containers[target.record.name].ports
    ):
        return _format_error(call, REFUSED)
    runtime = worker.runtime
    answer = runtime.ask(target.record.id, "startup", now_ms=state.now_ms)
    if answer is None:
        return TIMEOUTS[call.program]
    response: HttpResponse | None = HttpResponse(
        "", runtime.behavior(target.record.name).error_status
    )
    if answer:
        response = respond(worker, call.port, call.request, None, now_ms=state.now_ms)
    if response is None or response.status == NO_REPLY:
        return _format_error(call, HUNG_UP)
    return Output(*format_client_output(call, response))


def _find_target(state: NodeState, source: Pod, host: str) -> PodWorker | None:
    if is_loopback(host):
        return state.find(source.name)
    names = (name for name, picture in state.pictures.items() if picture.ip == host)
    return next(map(state.find, names), None)


def _format_error(call: Call, problem: str) -> Output:
    output = PROBLEMS[call.program, problem]
    address = "127.0.0.1" if is_loopback(call.host) else call.host
    return output._replace(error=output.error.format(call.host, call.port, address))
