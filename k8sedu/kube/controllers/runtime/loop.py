"""The reconciliation loop of a controller: it receives changes, takes a key from the queue,
reconciles it, and repeats.

A controller never acts on the event itself. An event only identifies the object to check; the
controller then acts on the object's actual state. So it does not matter whether an event arrives
twice, late, or together with others, and a restarted controller catches up by itself.

Source: kubernetes, staging/src/k8s.io/client-go/util/workqueue; the `processNextWorkItem` of every
controller in pkg/controller.
Left out: multiple workers. Keys are processed one at a time, so a run is repeatable.
"""

from collections.abc import Callable, Iterator
from typing import Any

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.controllers.runtime.decisions import SyncDecision
from k8sedu.kube.controllers.runtime.informers import Informer
from k8sedu.kube.controllers.runtime.workqueue import WorkQueue

type Sync = Callable[[str, int], Iterator[str]]
"""A function that reconciles one key at the given time, and yields its actions."""


class Loop:
    """The queue of one controller, and the informers that fill it.

    The cost of a round depends on the changes that the informers receive and the keys in the queue.
    """

    def __init__(self, sync: Sync, *informers: Informer[Any]) -> None:
        self.sync = sync
        self.informers = informers
        self.queue: WorkQueue[str] = WorkQueue()
        self.now_ms = 0
        """The time of the last call, for handlers that queue a key with a delay."""
        self.on_decision: Callable[[ApiObject, SyncDecision], None] | None = None
        """Is called with each decision of a controller that reports its decisions."""

    def report(self, subject: ApiObject, decide: Callable[[], SyncDecision]) -> None:
        """Pass the decision about an object on. It is only built if there is a listener."""
        if self.on_decision is not None:
            self.on_decision(subject, decide())

    def run(self, *, now_ms: int) -> list[str]:
        """Process the queue until it is empty. Return the actions taken."""
        all_actions: list[str] = []
        while (actions := self.step(now_ms=now_ms)) is not None:
            all_actions += actions
        return all_actions

    def step(self, *, now_ms: int) -> list[str] | None:
        """Receive changes and reconcile one key. Return the actions, or None if the queue is
        empty.
        """
        self.run_informers(now_ms=now_ms)
        return self.work(now_ms=now_ms)

    def work(self, *, now_ms: int) -> list[str] | None:
        """Reconcile one key without receiving changes first. Return the actions, or None if the
        queue is empty.
        """
        key = self.queue.get(now_ms=now_ms)
        if key is None:
            return None
        actions: list[str] = []
        self._reconcile_key(key, now_ms, actions)
        return actions

    def run_informers(self, *, now_ms: int) -> None:
        """Receive changes through the informers, without reconciling any key."""
        self.now_ms = now_ms
        for informer in self.informers:
            informer.run(now_ms=now_ms)

    def _reconcile_key(self, key: str, now_ms: int, actions: list[str]) -> None:
        """Reconcile one key. If the API server refuses a write, retry the key later, because
        something has changed.
        """
        try:
            for action in self.sync(key, now_ms):
                actions.append(action)  # noqa: PERF402 (earlier actions are reported even after a failure)
            self.queue.forget(key)
        except ApiError as error:
            actions.append(f"retry {key}: {error}")
            self.queue.add_rate_limited(key, now_ms=now_ms)
        self.queue.done(key)
