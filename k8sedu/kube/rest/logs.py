"""The log of a container, as `kubectl logs` requests it: everything that the container has written
since it started.

The kubelet keeps one file per container. If a Pod has several containers, the request must name
one. If the container has not started, the error contains the reason.

Source: kubernetes 1.35, pkg/registry/core/pod/strategy.go (LogLocation),
pkg/kubelet/kubelet_pods.go (validateContainerLogStatus).
"""

from collections.abc import Callable, Iterator, Mapping
from typing import Literal, NamedTuple

from k8sedu.kube.api.errors import BadRequestError
from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.times import to_text
from k8sedu.kube.kubectl.call import Nodes
from k8sedu.kube.kubectl.containers import log_of
from k8sedu.kube.kubelet.ephemeral import debuggers


def lines_of(
    pod: Pod, name: str, query: Mapping[str, str], nodes: Nodes, *, now_ms: int = 0
) -> Iterator[str]:
    """Yield the lines that a container of a Pod has written.

    Args:
        pod: the Pod, with its status.
        name: the container; may be empty if there is only one.
        query: `tailLines` limits the response to the last lines, `sinceSeconds` and `sinceTime` to
            the newest; `timestamps` adds the time of each line; `previous` selects the container's
            previous run.
        nodes: the source of the logs.
        now_ms: the time.

    Raises:
        BadRequestError: the container does not exist or has not started.
    """
    since = _parse_start_time(query, now_ms)
    is_timed = query.get("timestamps", "false") == "true"
    lines = log_of(
        nodes,
        pod,
        _select_container(pod, name).name,
        is_previous=query.get("previous", "false") == "true",
        is_timed=is_timed or bool(since),
    )
    if since:
        # Each line begins with its timestamp, so comparing the texts compares the times.
        lines = [line for line in lines if line >= since]
    if since and not is_timed:
        lines = [line.partition(" ")[2] for line in lines]
    tail = query.get("tailLines", "")
    first_line = max(0, len(lines) - int(tail)) if tail.isdecimal() else 0
    yield from lines[first_line:]


def guesses_of(pod: Pod, name: str, nodes: Nodes) -> list[str]:
    """Return the warnings that accompany a log, so that the log itself stays as it was written."""
    return nodes.guesses(pod, _select_container(pod, name).name)


def _parse_start_time(query: Mapping[str, str], now_ms: int) -> str:
    """Return the time of the first line to include; "" to include all lines."""
    seconds = query.get("sinceSeconds", "")
    if seconds.isdecimal():
        return to_text(now_ms - 1000 * int(seconds)).removesuffix("Z")
    return query.get("sinceTime", "").removesuffix("Z")


def _select_container(pod: Pod, name: str) -> Container:
    containers = pod.spec.containers
    init_containers = pod.spec.init_containers
    if not name and len(containers) > 1:
        init_hint = (
            f" or one of the init containers: [{' '.join(container.name for container in init_containers)}]"
            if init_containers
            else ""
        )
        raise BadRequestError(
            f"a container name must be specified for pod {pod.name}, choose one of:"
            f" [{' '.join(container.name for container in containers)}]{init_hint}"
        )
    container = next(
        (
            candidate
            for candidate in (*containers, *init_containers, *debuggers(pod))
            if name in {candidate.name, ""}
        ),
        None,
    )
    if container is None:
        raise BadRequestError(f"container {name} is not valid for pod {pod.name}")
    return container


def is_container_running(pod: Pod, name: str) -> bool:
    """Return whether a container is running and may write more lines."""
    container_name = _select_container(pod, name).name
    statuses = (
        *pod.status.init_container_statuses,
        *pod.status.container_statuses,
        *pod.status.ephemeral_container_statuses,
    )
    return any(
        container_status.name == container_name and container_status.state.running is not None
        for container_status in statuses
    )


class LogEvent(NamedTuple):
    """A line, or the end of the log."""

    type: Literal["LINE", "END"]
    object: str


class FollowedLog:
    """The log of a container until it terminates: `kubectl logs --follow`.

    Args:
        read: returns all lines so far, and whether the container is running.
        skipped: the number of lines to leave out.
    """

    def __init__(self, read: Callable[[], tuple[list[str], bool]], *, skipped: int = 0) -> None:
        self._read = read
        self._sent_count = skipped

    def receive(self) -> list[LogEvent]:
        """Return the new lines.

        >>> log = FollowedLog(lambda: (["one", "two"], False), skipped=1)
        >>> [(event.type, event.object) for event in log.receive()]
        [('LINE', 'two'), ('END', '')]
        """
        lines, is_running = self._read()
        new_lines = lines[self._sent_count :]
        self._sent_count = max(self._sent_count, len(lines))
        events = [LogEvent("LINE", line) for line in new_lines]
        return events if is_running else [*events, LogEvent("END", "")]

    def close(self) -> None:
        """Stop following the log."""


def line_of(event: LogEvent, _: int) -> bytes:
    """Return an event as it is sent to a client that follows the log."""
    return f"{event.object}\n".encode() if event.type == "LINE" else b""
