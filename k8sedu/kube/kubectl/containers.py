"""Commands that access containers: `exec` and `logs`.

The API server runs no containers. It forwards both commands to the kubelet of the Pod's node, so
they fail if the node is unreachable or the container is not running, even if all other commands
work. To find out why a container crashed, use `logs --previous`.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/{exec,logs};
pkg/registry/core/pod/strategy.go (LogLocation).
Left out: terminals (`-it` is accepted, but has no effect), `--follow`, times, and logs of several
Pods.
"""

from collections.abc import Generator, Iterator, Mapping
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import BadRequestError, CommandError, NotFoundError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.handling.requests import UnknownResourceError
from k8sedu.kube.images.installed import lacks, not_found
from k8sedu.kube.kubectl.call import Call, Nodes, Note, OutputItem
from k8sedu.kube.kubectl.targets import get_named_object, targets
from k8sedu.kube.kubelet.ephemeral import all_containers, debuggers
from k8sedu.kube.kubelet.guesses import as_notice

COMPLETED_PHASES = {"Succeeded", "Failed"}
WAITING_MESSAGES = {
    "ErrImagePull": "image can't be pulled",
    "ImagePullBackOff": "trying and failing to pull image",
}
"""Reason why a container is waiting → its wording in the output of `logs`, if it differs."""
NOT_STARTED = (
    "Internal error occurred: error executing command in container: OCI runtime exec failed: exec"
    " failed: unable to start container process"
)
DEFAULT_CONTAINER = "kubectl.kubernetes.io/default-container"
"""The annotation that names the default container."""


class _NoPodsError(NotFoundError):
    """Raised when a workload exists, but has no Pods."""


def execute(call: Call) -> Iterator[OutputItem]:
    """Run a command in a container: `exec web -- ls /data`."""
    # The pseudo-flag "--" holds the number of arguments before the `--`.
    start = int(call.text("--", "1"))
    if not call.words[:start]:
        raise CommandError("pod, type/name or --filename must be specified")
    pod = _find_pods(call, call.words[0])[0]
    words = list(call.words[start:])
    if words and "--" not in call.flags:  # stored scenarios may use this form
        yield Note(as_notice("the real kubectl exec needs -- before the command, and would fail"))
    if not words:
        raise CommandError("you must specify at least one command for the container")
    if pod.status.phase in COMPLETED_PHASES:
        raise CommandError(
            f"cannot exec into a container in a completed pod; current phase is {pod.status.phase}"
        )
    container = yield from _choose_container(call, pod)
    yield from _run_in_container(call, pod, container, words)


def _run_in_container(
    call: Call, pod: Pod, container: str, words: list[str]
) -> Iterator[OutputItem]:
    """Send a command to a container, and yield its output."""
    if container not in {container.name for container in all_containers(pod)}:
        raise BadRequestError(f"container {container} is not valid for pod {pod.name}")
    # This request only lets the API server refuse the command; the node runs it below.
    call.server.create_subresource(Pod, pod.name, "exec", {}, namespace=pod.namespace)
    spec = next(entry for entry in all_containers(pod) if entry.name == container)
    if call.has("tty") and not lacks(spec, words[0]):
        # A leading `exec` must stay first; see `kubelet.server.execute`.
        index = 1 if words[0] == "exec" else 0
        words[index:index] = ["env", "TERM=xterm"]
    output = _require_nodes(call).execute(pod, container, words)
    if output is None:
        raise CommandError(
            "Internal error occurred: unable to upgrade connection: container not found"
            f' ("{container}")'
        )
    yield from (Note(as_notice(notice)) for notice in output.notices)
    # A leading `exec` is not a program: it marks what an attached client types.
    if words[0] != "exec" and lacks(spec, words[0]):
        raise CommandError(f"{NOT_STARTED}: {not_found(words[0])}")
    yield from output.text.splitlines()
    if output.error:
        yield Note(output.error)
    if output.code:
        yield Note(f"command terminated with exit code {output.code}", is_failure=True)


SEE_LOGS_HELP = "See 'kubectl logs -h' for help and examples"


def logs(call: Call) -> Iterator[OutputItem]:
    """Print the logs of a container."""
    call = _move_container_to_flag(call)
    pods = _find_pods_for_logs(call, call.words[0])
    is_previous = call.has("previous")
    pod = pods[0]
    if len(pods) > 1:
        yield Note(f"Found {len(pods)} pods, using pod/{pod.name}")
    names = [container.name for container in all_containers(pod)]
    if not call.has("all-containers"):
        container_name = yield from _choose_container(call, pod)
        if container_name not in names:
            raise CommandError(f"container {container_name} is not valid for pod {pod.name}")
        names = [container_name]
    # This request only lets the API server refuse the command; the lines come from the node.
    call.server.get(Pod, pod.name, namespace=pod.namespace, subresource="log")
    for name in names:
        yield from (Note(f"Warning: {guess}") for guess in _require_nodes(call).guesses(pod, name))
        prefix = f"[pod/{pod.name}/{name}] " if call.has("prefix") else ""
        for line in _apply_tail(
            call, log_of(_require_nodes(call), pod, name, is_previous=is_previous)
        ):
            yield f"{prefix}{line}"


def _move_container_to_flag(call: Call) -> Call:
    """Read `logs POD CONTAINER` as `logs POD -c CONTAINER`.

    Raises:
        CommandError: the arguments do not name one Pod and at most one container.
    """
    if len(call.words) not in {1, 2}:
        usage = "expected 'logs [-f] [-p] (POD | TYPE/NAME) [-c CONTAINER]'."
        raise CommandError(
            f"{usage}\nPOD or TYPE/NAME is a required argument for the logs command\n{SEE_LOGS_HELP}"
        )
    # If -c is repeated, the last one counts.
    containers = (*call.words[1:], *call.flags.get("container", ())[-1:])
    if len(containers) > 1:
        raise CommandError("only one of -c or an inline [CONTAINER] arg is allowed")
    if containers and call.has("all-containers"):
        raise CommandError(
            f"--all-containers=true should not be specified with container name {containers[0]}"
        )
    return call._replace(flags={**call.flags, "container": containers}) if containers else call


def _find_pods_for_logs(call: Call, word: str) -> list[Pod]:
    """Return the Pods whose logs are printed. If the Pod does not exist, `logs` has its own error
    message.
    """
    try:
        return _find_pods(call, word)
    except _NoPodsError, UnknownResourceError:
        raise
    except NotFoundError as error:
        raise CommandError(
            f'error from server (NotFound): {error.message} in namespace "{call.namespace}"'
        ) from None


def _apply_tail(call: Call, lines: list[str]) -> list[str]:
    count = call.number("tail", -1)
    return lines if count < 0 else lines[max(0, len(lines) - count) :]


def log_of(
    nodes: Nodes, pod: Pod, name: str, *, is_previous: bool = False, is_timed: bool = False
) -> list[str]:
    """Return the lines that a container has written, or a line that explains why they are not
    available. While the container is waiting for a restart, return the lines of its previous run.
    With `is_timed`, each line begins with its time.

    A Pod without a node has no lines, and kubectl prints no reason.

    Raises:
        BadRequestError: the container has not started yet, or has no previous run.
    """
    if not pod.spec.node_name:
        return []
    pod_status = pod.status
    statuses = (
        *pod_status.container_statuses,
        *pod_status.init_container_statuses,
        *pod_status.ephemeral_container_statuses,
    )
    status = next((entry for entry in statuses if entry.name == name), None)
    if status is None:
        # A real API server forwards the request even so. This raises if the kubelet is unreachable.
        nodes.logs(pod, "")
    waiting = status.state.waiting if status is not None else None
    if is_previous and (status is None or status.last_state.terminated is None):
        raise BadRequestError(
            f'previous terminated container "{name}" in pod "{pod.name}" not found'
        )
    if status is None and pod_status.phase == "Failed":  # the kubelet has rejected the Pod
        raise BadRequestError(f'container "{name}" in pod "{pod.name}" is not available')
    if not is_previous and (
        status is None or (waiting is not None and status.last_state.terminated is None)
    ):
        reason = waiting.reason if waiting is not None else "ContainerCreating"
        raise BadRequestError(
            f'container "{name}" in pod "{pod.name}" is waiting to start:'
            f" {WAITING_MESSAGES.get(reason, reason)}"
        )
    assert status is not None
    previous_run = status.last_state.terminated
    container_id = (
        previous_run.container_id
        if previous_run is not None and (is_previous or waiting is not None)
        else status.container_id
    )
    lines = (nodes.timed_logs if is_timed else nodes.logs)(pod, container_id)
    return [f"unable to retrieve container logs for {container_id}"] if lines is None else lines


def _require_nodes(call: Call) -> Nodes:
    if call.nodes is None:
        raise CommandError(
            "this API server has no nodes with containers, expected a cluster from kube.simulate"
        )
    return call.nodes


def _find_pods(call: Call, word: str) -> list[Pod]:
    """Return the named Pod, or the Pods of a Deployment, Job or other owner: running Pods first,
    then the oldest.

    Raises:
        CommandError, ApiError: there is no such Pod.
    """
    if "/" not in word:
        return [call.server.get(Pod, word, namespace=call.namespace)]
    target = targets([word])[0]
    api_object: ApiObject = get_named_object(call, target.cls, target.name)
    if isinstance(api_object, Pod):
        return [api_object]
    selector = _read_pod_selector(api_object)
    pods = [
        pod
        for pod in call.server.list(Pod, namespace=call.namespace).items
        if selector.matches(pod.labels)
    ]
    if not pods:
        raise _NoPodsError(f"no pods found for {word}")
    return sorted(
        pods,
        key=lambda pod: (
            pod.status.phase != "Running",
            pod.metadata.creation_timestamp or "",
            pod.name,
        ),
    )


def _read_pod_selector(owner: Any) -> selectors.Selector:
    """Return the selector for an owner's Pods."""
    selector = getattr(getattr(owner, "spec", None), "selector", None)
    if selector is None or isinstance(selector, Mapping):
        return selectors.of_labels(selector or {})
    return selectors.of(selector)


def _choose_container(call: Call, pod: Pod) -> Generator[OutputItem, None, str]:
    """Return the name of the container: the given one, or the Pod's default, or the first one. If
    there are several, a note names the one that was chosen.
    """
    requested = call.text("container") or pod.metadata.annotations.get(DEFAULT_CONTAINER, "")
    has_several = len(all_containers(pod)) > 1
    if not requested and has_several and not call.has("quiet"):
        names = [container.name for container in pod.spec.containers]
        names += [f"{container.name} (ephem)" for container in debuggers(pod)]
        names += [f"{container.name} (init)" for container in pod.spec.init_containers]
        yield Note(f'Defaulted container "{names[0]}" out of: {", ".join(names)}')
    return requested or pod.spec.containers[0].name
