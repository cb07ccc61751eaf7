"""Commands that access containers: `exec` and `logs`.

The API server runs no containers. It forwards both commands to the kubelet of the Pod's node, so
they fail if the node is unreachable or the container is not running, even if all other commands
work. To find out why a container crashed, use `logs --previous`.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/{exec,logs};
pkg/registry/core/pod/strategy.go (LogLocation).
Left out: terminals (`-it` is accepted, but has no effect), `--follow`, times, and logs of several
Pods.
"""

from __future__ import annotations

from collections.abc import Generator, Iterator, Mapping
from typing import Any

from k8sedu.kube.api import selectors
from k8sedu.kube.api.errors import BadRequestError, CommandError, NotFoundError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.handling.requests import UnknownResourceError
from k8sedu.kube.images.installed import lacks, not_found
from k8sedu.kube.kubectl.call import Call, Nodes, Note, OutputItem
from k8sedu.kube.kubectl.targets import one, targets
from k8sedu.kube.kubelet.ephemeral import all_containers, debuggers
from k8sedu.kube.kubelet.guesses import as_notice

OVER = {"Succeeded", "Failed"}
WAITS = {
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
    start = int(call.text("--", "1"))
    if not call.words[:start]:
        raise CommandError("pod, type/name or --filename must be specified")
    pod = _pods(call, call.words[0])[0]
    words = list(call.words[start:])
    if words and "--" not in call.flags:  # stored scenarios may use this form
        yield Note(as_notice("the real kubectl exec needs -- before the command, and would fail"))
    if not words:
        raise CommandError("you must specify at least one command for the container")
    if pod.status.phase in OVER:
        raise CommandError(
            f"cannot exec into a container in a completed pod; current phase is {pod.status.phase}"
        )
    container = yield from _container(call, pod)
    yield from _run_in(call, pod, container, words)


def _run_in(call: Call, pod: Pod, container: str, words: list[str]) -> Iterator[OutputItem]:
    """Send a command to a container, and yield its output."""
    if container not in {container.name for container in all_containers(pod)}:
        raise BadRequestError(f"container {container} is not valid for pod {pod.name}")
    call.server.create_subresource(Pod, pod.name, "exec", {}, namespace=pod.namespace)
    spec = next(each for each in all_containers(pod) if each.name == container)
    if call.has("tty") and not lacks(spec, words[0]):
        # A leading `exec` must stay first; see `kubelet.server.execute`.
        at = 1 if words[0] == "exec" else 0
        words[at:at] = ["env", "TERM=xterm"]
    output = _nodes(call).execute(pod, container, words)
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


SEE = "See 'kubectl logs -h' for help and examples"


def logs(call: Call) -> Iterator[OutputItem]:
    """Print the logs of a container."""
    call = _with_named_container(call)
    pods = _logged(call, call.words[0])
    is_previous = call.has("previous")
    pod = pods[0]
    if len(pods) > 1:
        yield Note(f"Found {len(pods)} pods, using pod/{pod.name}")
    names = [container.name for container in all_containers(pod)]
    if not call.has("all-containers"):
        wanted = yield from _container(call, pod)
        if wanted not in names:
            raise CommandError(f"container {wanted} is not valid for pod {pod.name}")
        names = [wanted]
    call.server.get(Pod, pod.name, namespace=pod.namespace, subresource="log")
    for name in names:
        yield from (Note(f"Warning: {guess}") for guess in _nodes(call).guesses(pod, name))
        prefix = f"[pod/{pod.name}/{name}] " if call.has("prefix") else ""
        for line in _last(call, log_of(_nodes(call), pod, name, is_previous=is_previous)):
            yield f"{prefix}{line}"


def _with_named_container(call: Call) -> Call:
    """Read `logs POD CONTAINER` as `logs POD -c CONTAINER`.

    Raises:
        CommandError: the arguments do not name one Pod and at most one container.
    """
    if len(call.words) not in {1, 2}:
        usage = "expected 'logs [-f] [-p] (POD | TYPE/NAME) [-c CONTAINER]'."
        raise CommandError(
            f"{usage}\nPOD or TYPE/NAME is a required argument for the logs command\n{SEE}"
        )
    named = (*call.words[1:], *call.flags.get("container", ())[-1:])
    if len(named) > 1:
        raise CommandError("only one of -c or an inline [CONTAINER] arg is allowed")
    if named and call.has("all-containers"):
        raise CommandError(
            f"--all-containers=true should not be specified with container name {named[0]}"
        )
    return call._replace(flags={**call.flags, "container": named}) if named else call


def _logged(call: Call, word: str) -> list[Pod]:
    """Return the Pods whose logs are printed. If the Pod does not exist, `logs` has its own error
    message.
    """
    try:
        return _pods(call, word)
    except (_NoPodsError, UnknownResourceError):
        raise
    except NotFoundError as error:
        raise CommandError(
            f'error from server (NotFound): {error.message} in namespace "{call.namespace}"'
        ) from None


def _last(call: Call, lines: list[str]) -> list[str]:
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
    known = pod.status
    statuses = (
        *known.container_statuses,
        *known.init_container_statuses,
        *known.ephemeral_container_statuses,
    )
    status = next((entry for entry in statuses if entry.name == name), None)
    if status is None:
        nodes.logs(pod, "")  # only a kubelet can explain why; this fails if none answers
    waiting = status.state.waiting if status is not None else None
    if is_previous and (status is None or status.last_state.terminated is None):
        raise BadRequestError(
            f'previous terminated container "{name}" in pod "{pod.name}" not found'
        )
    if status is None and known.phase == "Failed":  # the kubelet has rejected the Pod
        raise BadRequestError(f'container "{name}" in pod "{pod.name}" is not available')
    if not is_previous and (
        status is None or (waiting is not None and status.last_state.terminated is None)
    ):
        reason = waiting.reason if waiting is not None else "ContainerCreating"
        raise BadRequestError(
            f'container "{name}" in pod "{pod.name}" is waiting to start:'
            f" {WAITS.get(reason, reason)}"
        )
    assert status is not None
    ended = status.last_state.terminated
    asked = (
        ended.container_id
        if ended is not None and (is_previous or waiting is not None)
        else status.container_id
    )
    lines = (nodes.timed_logs if is_timed else nodes.logs)(pod, asked)
    return [f"unable to retrieve container logs for {asked}"] if lines is None else lines


def _nodes(call: Call) -> Nodes:
    if call.nodes is None:
        raise CommandError(
            "this API server has no nodes with containers, expected a cluster from kube.simulate"
        )
    return call.nodes


def _pods(call: Call, word: str) -> list[Pod]:
    """Return the named Pod, or the Pods of a Deployment, Job or other owner: running Pods first,
    then the oldest.

    Raises:
        CommandError, ApiError: there is no such Pod.
    """
    if "/" not in word:
        return [call.server.get(Pod, word, namespace=call.namespace)]
    target = targets([word])[0]
    named: ApiObject = one(call, target.cls, target.name)
    if isinstance(named, Pod):
        return [named]
    wanted = _selector(named)
    pods = [
        pod
        for pod in call.server.list(Pod, namespace=call.namespace).items
        if wanted.matches(pod.labels)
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


def _selector(owner: Any) -> selectors.Selector:
    """Return the selector for an owner's Pods."""
    chosen = getattr(getattr(owner, "spec", None), "selector", None)
    if chosen is None or isinstance(chosen, Mapping):
        return selectors.of_labels(chosen or {})
    return selectors.of(chosen)


def _container(call: Call, pod: Pod) -> Generator[OutputItem, None, str]:
    """Return the name of the container: the given one, or the Pod's default, or the first one. If
    there are several, a note names the one that was chosen.
    """
    wanted = call.text("container") or pod.metadata.annotations.get(DEFAULT_CONTAINER, "")
    others = len(all_containers(pod)) > 1
    if not wanted and others and not call.has("quiet"):
        names = [container.name for container in pod.spec.containers]
        names += [f"{container.name} (ephem)" for container in debuggers(pod)]
        names += [f"{container.name} (init)" for container in pod.spec.init_containers]
        yield Note(f'Defaulted container "{names[0]}" out of: {", ".join(names)}')
    return wanted or pod.spec.containers[0].name
