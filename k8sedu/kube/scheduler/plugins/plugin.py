"""The interface of plugins: one method per extension point, all of them optional.

A plugin handles all nodes at once. A filter returns the nodes that it rejects, with reasons; a
score plugin returns an integer per node. So the code looks like the formula in the documentation,
and it is fast, because it is a single expression over columns.

    pre_enqueue → [queue] → pre_filter → filter → (no node left: post_filter)
                → pre_score → score → normalize → reserve → permit → pre_bind → bind → post_bind

Source: kubernetes 1.35, staging/src/k8s.io/kube-scheduler/framework/interface.go.
Left out: Sign (batches of identical Pods), which affects only the speed, not the result.
"""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple

from k8sedu.kube.api.fields import EMPTY, Value
from k8sedu.kube.scheduler.statuses import SUCCESS, Ints, Rejection, Status
from k8sedu.releases import KUBERNETES

if TYPE_CHECKING:
    from k8sedu.kube.scheduler.plugins.cycle import Cycle
    from k8sedu.kube.scheduler.state.nodes import Nodes
    from k8sedu.kube.scheduler.state.pods import PodInfo


class PreFiltered(NamedTuple):
    """The result of PreFilter, which runs before any node is checked."""

    status: Status = SUCCESS
    """Skip: the filter does not apply to this Pod. A rejection: no node fits."""
    node_names: tuple[str, ...] | None = None
    """The only nodes that can fit; None for all."""


class PostFiltered(NamedTuple):
    """The result of PostFilter for a Pod that fits on no node."""

    status: Status
    nominated_node: str = ""
    victims: tuple[Any, ...] = ()


class NoArgs(Value):
    """The arguments of a plugin that has none."""


class Plugin:
    """A plugin that does nothing. Subclass it, and override the methods that you need.

    Args:
        args: the plugin's arguments in the configuration.
        release: the release of Kubernetes.
    """

    NAME: ClassVar[str] = ""
    ARGS: ClassVar[type[Value]] = NoArgs
    """The type of the plugin's arguments in the configuration."""

    def __init__(self, args: Mapping[str, Any] | Value = EMPTY, release: str = KUBERNETES) -> None:
        self.args: Any = args if isinstance(args, Value) else self.ARGS.of(args)
        self.release = release
        self.check_args()

    @property
    def name(self) -> str:
        """The name of the plugin in profiles."""
        return self.NAME

    @classmethod
    def has(cls, point: str) -> bool:
        """Return whether the plugin implements this extension point.

        >>> Plugin.has("filter")
        False
        """
        return getattr(cls, point) is not getattr(Plugin, point)

    def check_args(self) -> None:
        """Raise FieldError if the arguments are invalid. Called when the plugin is created."""

    def pre_enqueue(self, pod: PodInfo) -> Status:
        """Return whether the Pod may enter the queue."""
        raise NotImplementedError

    def pre_filter(self, cycle: Cycle) -> PreFiltered:
        """Check the Pod before any node, and prepare the filter."""
        raise NotImplementedError

    def filter(self, cycle: Cycle, nodes: Nodes) -> Sequence[Rejection]:
        """Return the nodes that cannot run the Pod, with the reasons."""
        raise NotImplementedError

    def post_filter(self, cycle: Cycle, decision: Any) -> PostFiltered:
        """Try to make the Pod schedulable if it fits on no node, for example by preemption."""
        raise NotImplementedError

    def pre_score(self, cycle: Cycle, nodes: Nodes) -> Status:
        """Prepare the score. Return Skip if there is nothing to score."""
        raise NotImplementedError

    def score(self, cycle: Cycle, nodes: Nodes) -> Ints:
        """Return a score for each node, as an integer; a higher score is better."""
        raise NotImplementedError

    def normalize(self, cycle: Cycle, nodes: Nodes, scores: Ints) -> Ints:
        """Normalize the scores to 0…100. Not needed if `score` already returns this range."""
        raise NotImplementedError

    def reserve(self, cycle: Cycle, node_name: str) -> Status:
        """Reserve resources for the Pod on its node."""
        raise NotImplementedError

    def unreserve(self, cycle: Cycle, node_name: str) -> None:
        """Release the reserved resources, because the Pod will not run there."""

    def permit(self, cycle: Cycle, node_name: str) -> Status:
        """Approve the Pod, let it wait (Wait), or reject it."""
        raise NotImplementedError

    def pre_bind(self, cycle: Cycle, node_name: str) -> Status:
        """Do the work that is needed before the Pod is bound, such as binding volumes."""
        raise NotImplementedError

    def bind(self, cycle: Cycle, node_name: str) -> Status:
        """Bind the Pod to the node. Return Skip to leave it to the next plugin."""
        raise NotImplementedError

    def post_bind(self, cycle: Cycle, node_name: str) -> Status:
        """Clean up after the Pod was bound."""
        raise NotImplementedError
