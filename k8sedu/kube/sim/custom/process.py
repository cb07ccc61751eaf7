"""The process of a controller that you write yourself: a component like all others.

It can be stopped and started, by lines such as `stop shop-controller until 20s`. After a restart,
the global variables of its function have their initial values, and its caches are filled again.
"""

from k8sedu.kube.api.kinds import UnknownKindError
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.sim.component import Listener
from k8sedu.kube.sim.custom.caller import Caller, CallerContext
from k8sedu.kube.validation.custom_resources import DEFINITION
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen


class CustomController:
    """The process of one controller."""

    def __init__(self, cluster: CallerContext, controller: Controller, name: str) -> None:
        self.cluster = cluster
        self.controller = controller
        self.name = name
        self.works = False
        self.caller: Caller | None = None
        self._listener: Listener
        """Waits until the kind of the controller's objects is defined."""

    def start(self) -> None:
        """Start with no state. The function is first called when all kinds that the controller uses
        are defined.
        """
        self.works = True
        definitions = self.cluster.kind(DEFINITION)
        rng = stream(self.cluster.seed, self.name)
        self._listener = self.cluster.listen(
            self.name, self._start_caller_if_kinds_exist, (definitions,), rng
        )
        self._start_caller_if_kinds_exist()

    def _start_caller_if_kinds_exist(self) -> None:
        try:
            for kind in (self.controller.kind, *self.controller.watches):
                self.cluster.kind(kind)
        except UnknownKindError:
            return
        self.cluster.forget((self._listener,))
        self.caller = Caller(self.cluster, self.controller, self.cluster.connect(self.name))

    def stop(self) -> None:
        """Stop immediately, even in the middle of a call."""
        self.works = False
        self.cluster.forget((self._listener,))
        if self.caller is not None:
            self.caller.stop()
        self.caller = None

    def sync_caches(self) -> None:
        """Process all pending watch events."""
        if self.caller is not None:
            self.caller.catch_up()

    def frame(self) -> Frozen:
        """Return the names of the objects for which the function will be called."""
        waiting = self.caller.loop.queue.ready if self.caller is not None else ()
        return Frozen(
            works=self.works,
            is_custom=True,
            waiting=Frozen({self.name: waiting} if waiting else {}),
        )
