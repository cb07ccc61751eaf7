"""Reconciliation step by step: a user sets the desired number of Pods and deletes a Pod, and the
cluster restores the number.

The API server and the ReplicaSet controller are the real models. To keep the focus on the control
loop, the scheduler simply chooses the node with the fewest Pods, and kubelets start and stop Pods
at once.

Left out: time. You decide how long each step is shown.
"""

from collections.abc import Iterable, Iterator
from random import Random
from typing import Literal, NamedTuple

from k8sedu.errors import K8sEduError, choices
from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.api.objects.workloads import ReplicaSet
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.deployments.replicaset import ReplicaSetController, is_active

NODES = ("n1", "n2")
MAX_REPLICAS = 6
NAME = "web"
RUNNING = {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}

type State = Literal["pending", "bound", "running", "ending"]


class ReconciliationError(K8sEduError, ValueError):
    """Raised if the desired number of Pods or the name of a Pod is not valid."""


class ReplicaState(NamedTuple):
    """The state of one Pod at one step."""

    name: str
    node: str
    state: State


class Moment(NamedTuple):
    """One step, with its action, the affected Pods, the desired number of Pods, and the existing
    Pods.
    """

    kind: Literal["ask", "delete", "create", "remove", "bind", "run"]
    names: tuple[str, ...]
    wanted: int
    before: int
    """The number of Pods that counted before this step."""
    pods: tuple[ReplicaState, ...]

    @property
    def there(self) -> int:
        """The number of Pods that count after this step."""
        return sum(pod.state != "ending" for pod in self.pods)


class Reconciliation:
    """A ReplicaSet, its controller, and two nodes.

    >>> story = Reconciliation(Random(1))
    >>> [(moment.kind, moment.there) for moment in story.ask(3)]
    [('ask', 0), ('create', 3), ('bind', 3), ('run', 3)]
    >>> [(moment.kind, moment.there) for moment in story.delete(story.pods[0].name)]
    [('delete', 2), ('create', 3), ('bind', 3), ('run', 3)]
    """

    def __init__(self, rng: Random) -> None:
        """Start with two empty nodes and a ReplicaSet with zero replicas."""
        self.server = ApiServer(rng)
        labels = {"app": NAME}
        template = {
            "metadata": {"labels": labels},
            "spec": {"containers": [{"name": NAME, "image": "nginx"}]},
        }
        spec = {"replicas": 0, "selector": {"matchLabels": labels}, "template": template}
        self.server.create(
            {
                "apiVersion": "apps/v1",
                "kind": "ReplicaSet",
                "metadata": {"name": NAME},
                "spec": spec,
            },
            now_ms=0,
        )
        self.controller = ReplicaSetController(self.server)
        self._previous_count = 0

    @property
    def pods(self) -> tuple[ReplicaState, ...]:
        """The current Pods, the oldest first."""
        pod_list = sorted(self.server.list(Pod).items, key=self._create_revision_of)
        return tuple(
            ReplicaState(pod.name, pod.spec.node_name, _classify_pod(pod)) for pod in pod_list
        )

    def _create_revision_of(self, pod: Pod) -> int:
        kv = self.server.storage.store.get(f"/registry/pods/{pod.namespace}/{pod.name}")
        return kv.create_revision if kv is not None else 0

    def ask(self, wanted: int) -> list[Moment]:
        """Set the desired number of Pods. Return all steps until nothing is left to do.

        Raises:
            ReconciliationError: the number is negative, or too large for the picture.
        """
        if not 0 <= wanted <= MAX_REPLICAS:
            raise ReconciliationError(f"{wanted} Pods were requested, expected 0 to {MAX_REPLICAS}")
        self.server.patch(ReplicaSet, NAME, {"spec": {"replicas": wanted}})
        return [self._record_moment("ask"), *self._run_until_settled()]

    def delete(self, name: str) -> list[Moment]:
        """Delete a Pod. Return all steps until nothing is left to do.

        Raises:
            ReconciliationError: there is no such Pod.
        """
        if name not in {pod.name for pod in self.pods}:
            raise ReconciliationError(
                f"there is no Pod {name!r}"
                f"{choices((pod.name for pod in self.pods), nothing='no Pod exists')}"
            )
        self.server.delete(Pod, name, now_ms=0)
        return [self._record_moment("delete", name), *self._run_until_settled()]

    def _record_moment(
        self, kind: Literal["ask", "delete", "create", "remove", "bind", "run"], *names: str
    ) -> Moment:
        replica_set = self.server.get(ReplicaSet, NAME)
        moment = Moment(
            kind,
            names,
            wanted=replica_set.spec.replicas or 0,
            before=self._previous_count,
            pods=self.pods,
        )
        self._previous_count = moment.there
        return moment

    def _run_until_settled(self) -> Iterator[Moment]:
        """Run the controller, the scheduler and the kubelets until none of them has anything to
        do.
        """
        actions = [line.split() for line in self.controller.run(now_ms=0)]
        for verb, kind in (("create", "create"), ("delete", "remove")):
            if names := [name for action, name in actions if action == verb]:
                yield self._record_moment(kind, *names)  # type: ignore[arg-type]  # both are kinds
        if names := [pod.name for pod in self.pods if not pod.node and pod.state == "pending"]:
            for name in names:
                self.server.bind(name, self._find_emptiest_node(), now_ms=0)
            yield self._record_moment("bind", *names)
        changing_pods = [pod for pod in self.pods if pod.state in {"bound", "ending"}]
        for pod in changing_pods:
            self._run_kubelet(pod)
        self.controller.run(now_ms=0)
        if changing_pods:
            yield self._record_moment(
                "run", *(pod.name for pod in changing_pods if pod.state == "bound")
            )

    def _find_emptiest_node(self) -> str:
        pod_nodes = [pod.node for pod in self.pods if pod.state != "ending"]
        return min(NODES, key=pod_nodes.count)

    def _run_kubelet(self, pod: ReplicaState) -> None:
        if pod.state == "ending":
            self.server.delete(Pod, pod.name, grace_period_s=0, now_ms=0)
        else:
            self.server.patch(Pod, pod.name, RUNNING, subresource="status")


def _classify_pod(pod: Pod) -> State:
    if not is_active(pod):
        return "ending"
    if pod.status.phase == "Running":
        return "running"
    return "bound" if pod.spec.node_name else "pending"


def tell(orders: Iterable[int | str], rng: Random) -> list[list[Moment]]:
    """Return the steps that result from a list of orders. A number sets the desired number of Pods,
    a name deletes the Pod with that name, and "oldest" deletes the oldest Pod.
    """
    model = Reconciliation(rng)
    moments = []
    for order in orders:
        if isinstance(order, int):
            moments.append(model.ask(order))
        else:
            name = model.pods[0].name if order == "oldest" and model.pods else order
            moments.append(model.delete(name))
    return moments
