"""`kubectl drain`: marks a node as unschedulable, and evicts its Pods.

An eviction is a request: the server refuses it if it would violate a PodDisruptionBudget, and
kubectl retries every five seconds. Pods of a DaemonSet stay, because they would be replaced
immediately. Pods that no controller would replace, and Pods whose data would be lost, stop the
command before it evicts anything, unless you confirm with a flag.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/drain (drain.go, filters.go),
pkg/cmd/drain/drain.go.
"""

from collections.abc import Generator, Iterable, Iterator, Sequence
from typing import NamedTuple

from k8sedu.kube.api.errors import NotFoundError, TooManyRequestsError
from k8sedu.kube.api.objects.cluster import Node
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.kubectl.call import Call, Note, OutputItem, PendingCommand
from k8sedu.kube.kubectl.deleting import WaitForDeletion, is_still_on_server
from k8sedu.kube.kubectl.nodes import cordon, nodes_named
from k8sedu.kube.kubectl.targets import find_objects

RETRY_MS = 5_000
MIRROR = "kubernetes.io/config.mirror"
"""The annotation of a mirror Pod, which stands for a static Pod and cannot be evicted."""
# The three reasons why a Pod stops the command.
DAEMON = "DaemonSet-managed Pods (use --ignore-daemonsets to ignore)"
LOCAL = "Pods with local storage (use --delete-emptydir-data to override)"
BARE = "Pods that declare no controller (use --force to override)"


class PendingEviction(NamedTuple):
    """A Pod to evict: whether the server has accepted the eviction, and if not, when to request it
    again.
    """

    pod: WaitForDeletion
    is_leaving: bool = False
    next_ms: int = 0


class Verdict(NamedTuple):
    """The decision about a Pod: evict it, keep it, or stop the command; with a warning or a problem
    to print.
    """

    goes: bool = True
    """Whether the Pod is evicted."""
    warning: str = ""
    problem: str = ""


class Draining(NamedTuple):
    """The progress of a drain."""

    nodes: tuple[str, ...]
    """The nodes that are not drained yet; the first one is being drained."""
    evictions: tuple[PendingEviction, ...] | None = None
    """The Pods of the node that is being drained; None before they are listed."""
    refused: tuple[tuple[str, tuple[str, ...]], ...] = ()
    """Nodes that cannot be drained, with the reasons."""


def drain(call: Call) -> Iterator[OutputItem]:
    """Cordon nodes, and evict their Pods."""
    all_cordoned = True
    for result in cordon(call):
        all_cordoned = all_cordoned and not isinstance(result, Exception)
        yield result
    if all_cordoned:
        items = find_objects(call, nodes_named(call))
        names = tuple(item.name for item in items if isinstance(item, Node))
        yield from _drain_nodes(call, Draining(names))


def continue_draining(call: Call, pending: PendingCommand) -> Iterator[OutputItem]:
    """Retry the evictions that were refused, and check which Pods are gone."""
    return _drain_nodes(call, Draining(*pending.waits_for))


def _drain_nodes(call: Call, state: Draining) -> Iterator[OutputItem]:
    """Drain the nodes one by one. Stop at the first node whose Pods are not gone yet."""
    while state.nodes:
        node, *later_nodes = state.nodes
        if state.evictions is None:
            evictions, problems = yield from _plan_evictions(call, node)
            if problems:
                state = Draining(tuple(later_nodes), None, (*state.refused, (node, problems)))
                continue
            state = state._replace(evictions=evictions)
        remaining: tuple[PendingEviction, ...] = ()
        for eviction in state.evictions or ():
            remaining += yield from _advance_eviction(call, eviction)
        state = state._replace(evictions=remaining)
        if state.evictions:
            # `continue_draining` rebuilds the state from this tuple.
            yield PendingCommand(tuple(state), timeout_message=_timeout_message(call, state))
            return
        yield f"node/{node} drained{call.mark}"
        state = Draining(tuple(later_nodes), None, state.refused)
    if state.refused:
        yield Note(_describe_pending_nodes(state.refused), is_failure=True)


def _describe_pending_nodes(refused: Iterable[tuple[str, tuple[str, ...]]]) -> str:
    """Return the message that lists the nodes that could not be drained, with all reasons."""
    names, reasons = zip(*refused, strict=True)
    problems = (problem for problems in reasons for problem in problems)
    return "\n".join(
        ["There are pending nodes to be drained:", *(f" {name}" for name in names), *problems]
    )


def _describe_failure(node: str, problems: Sequence[str]) -> str:
    reason = problems[0] if len(problems) == 1 else f"[{', '.join(problems)}]"
    return f'error: unable to drain node "{node}" due to error: {reason}, continuing command...'


def _timeout_message(call: Call, state: Draining) -> str:
    """Return the message to print if these Pods are not gone before the timeout."""
    node = state.nodes[0]
    problems = tuple(_describe_timeout(call, eviction) for eviction in state.evictions or ())
    refused = (*state.refused, (node, problems))
    return f"{_describe_failure(node, problems)}\n{_describe_pending_nodes(refused)}"


def _describe_timeout(call: Call, eviction: PendingEviction) -> str:
    pod, is_leaving, _ = eviction
    if is_leaving:
        return (
            f'error when waiting for pod "{pod.name}" in namespace "{pod.namespace}" to terminate:'
            " context deadline exceeded"
        )
    return (
        f'error when evicting pods/"{pod.name}" -n "{pod.namespace}": global timeout'
        f" reached: {call.text('timeout')}"
    )


def _plan_evictions(
    call: Call, node: str
) -> Generator[OutputItem, None, tuple[tuple[PendingEviction, ...], tuple[str, ...]]]:
    """Return the Pods to evict from a node, and the problems that prevent draining it."""
    pods = call.server.list(
        Pod, field_selector=f"spec.nodeName={node}", label_selector=call.text("pod-selector")
    ).items
    verdicts = [(pod, verdict(call, pod)) for pod in pods]
    problems = tuple(
        f"cannot delete {problem}"
        for problem in _group_by_message((pod, verdict.problem) for pod, verdict in verdicts)
    )
    if problems:
        yield Note(_describe_failure(node, problems))
    elif warnings := _group_by_message((pod, verdict.warning) for pod, verdict in verdicts):
        yield Note(f"Warning: {'; '.join(warnings)}")
    to_evict = (WaitForDeletion.of(pod) for pod, verdict in verdicts if verdict.goes)
    return tuple(map(PendingEviction, to_evict)), problems


def _group_by_message(messages: Iterable[tuple[Pod, str]]) -> list[str]:
    """Return the messages, each with the Pods that it applies to."""
    pods: dict[str, list[str]] = {}
    for pod, text in messages:
        if text:
            pods.setdefault(text, []).append(f"{pod.namespace}/{pod.name}")
    return [f"{text}: {', '.join(names)}" for text, names in pods.items()]


def verdict(call: Call, pod: Pod) -> Verdict:
    """Decide what happens to a Pod when its node is drained."""
    owner = pod.controller
    if MIRROR in pod.metadata.annotations:
        return Verdict(goes=False)
    if pod.status.phase in {"Succeeded", "Failed"}:
        return Verdict()
    if owner is not None and owner.kind == "DaemonSet":
        return (
            Verdict(goes=False, warning="ignoring DaemonSet-managed Pods")
            if call.has("ignore-daemonsets")
            else Verdict(problem=DAEMON)
        )
    has_data = any(volume.empty_dir is not None for volume in pod.spec.volumes)
    if has_data and not call.has("delete-emptydir-data"):
        return Verdict(problem=LOCAL)
    if owner is None:
        return (
            Verdict(warning="deleting Pods that declare no controller")
            if call.has("force")
            else Verdict(problem=BARE)
        )
    return Verdict(warning="deleting Pods with local storage" if has_data else "")


def _advance_eviction(
    call: Call, eviction: PendingEviction
) -> Generator[OutputItem, None, tuple[PendingEviction, ...]]:
    """Evict a Pod, or check whether it is gone. Return a tuple with the updated eviction, or an
    empty tuple if there is nothing left to wait for.
    """
    pod = eviction.pod
    if not eviction.is_leaving and call.now_ms >= eviction.next_ms:
        yield f"evicting pod {pod.namespace}/{pod.name}{call.mark}"
        if call.dry_run != "none":
            return ()
        try:
            evict(call, pod)
        except NotFoundError:
            return ()
        except TooManyRequestsError as error:
            yield Note(
                f'error when evicting pods/"{pod.name}" -n "{pod.namespace}" (will retry after 5s):'
                f" {error}"
            )
            return (eviction._replace(next_ms=call.now_ms + RETRY_MS),)
        eviction = eviction._replace(is_leaving=True)
    if eviction.is_leaving and not is_still_on_server(call, pod):
        yield f"pod/{pod.name} evicted"
        return ()
    return (eviction,)


def evict(call: Call, pod: WaitForDeletion) -> None:
    """Request the eviction of a Pod.

    Raises:
        TooManyRequestsError: a PodDisruptionBudget would be violated.
    """
    grace = call.number("grace-period", -1)
    options = {"gracePeriodSeconds": grace} if grace >= 0 else {}
    if call.has("disable-eviction"):
        call.server.delete(Pod, pod.name, namespace=pod.namespace, **options)
    else:
        eviction = {"deleteOptions": options}
        call.server.create_subresource(Pod, pod.name, "eviction", eviction, namespace=pod.namespace)
