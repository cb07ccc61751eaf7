"""The scheduling loop in simulated time: it takes a Pod from the queue, chooses a node, assumes the
Pod there, and binds it in the background.

The models of the queue, the framework, preemption and the cache make all decisions, and this file
adds only the timing. A scheduling cycle takes a millisecond and a little more for each node, a
request to the API server takes 20 ms, and a watch event 5 ms. So the scheduler always works with a
slightly outdated state. That is why it assumes Pods, and why a binding can fail.

Time passes at each `yield`. Meanwhile the scheduler may stop, which changes `generation`, or the
Pod may be deleted, so the code checks again afterward. `scheduler.tell` and `scheduler.consider`
only report to the trace.

Source: kubernetes 1.35, pkg/scheduler/schedule_one.go (ScheduleOne, schedulingCycle, bindingCycle,
handleSchedulingFailure).
"""

from collections.abc import Generator, Iterable
from typing import Any

import simpy

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Node, PersistentVolumeClaim, Pod
from k8sedu.kube.controllers.runtime.informers import Change
from k8sedu.kube.scheduler.framework import ties
from k8sedu.kube.scheduler.framework.decision import Decision
from k8sedu.kube.scheduler.framework.runtime import Framework
from k8sedu.kube.scheduler.framework.sampling import Rotation, num_feasible_nodes_to_find
from k8sedu.kube.scheduler.framework.ties import TieBreak
from k8sedu.kube.scheduler.preemption.nominator import Nominator
from k8sedu.kube.scheduler.queue import events
from k8sedu.kube.scheduler.queue.queued_pod import Move, QueuedPod
from k8sedu.kube.scheduler.queue.scheduling_queue import SchedulingQueue
from k8sedu.kube.scheduler.releases import has, minor
from k8sedu.kube.scheduler.state.cache import SchedulerCache
from k8sedu.kube.scheduler.state.cluster import FINISHED, Cluster
from k8sedu.kube.scheduler.state.node_tree import NodeTree
from k8sedu.kube.scheduler.state.table import Rows
from k8sedu.kube.scheduler.statuses import Code, Status
from k8sedu.kube.sim.evictor import Evictor
from k8sedu.kube.sim.scheduler_client import SchedulerClient
from k8sedu.kube.sim.settings import SchedulerSettings
from k8sedu.sim.seeds import stream

SECOND_US = 1_000_000
PERMIT_POLL_US = 100_000
"""The interval at which a Permit plugin is called again for a waiting Pod."""
PREEMPTION = "DefaultPreemption"


class SchedulerLoop:
    """One scheduler: its queue, its cache, and the Pod in its scheduling cycle."""

    def __init__(self, scheduler: SchedulerClient) -> None:
        self.scheduler = scheduler
        self.env = scheduler.env
        self.settings = scheduler.settings
        self.works = True
        """Whether the scheduler is running."""
        self.generation = 0
        """Increases with each restart, so that unfinished work of the old process is ignored."""
        self.ties: TieBreak = _create_tie_break(self.settings, scheduler.seed)
        self.rng = stream(scheduler.seed, "preemption")
        self.alarm = self.env.event()
        """The event on which the loop waits while its queue is empty."""
        self._loops: dict[str, simpy.Process] = {}
        self._next_request_us = 0
        self._reset_state()

    def _reset_state(self) -> None:
        settings = self.settings
        profile = self.settings.chosen_profile
        self.cluster = Cluster(release=settings.release)
        self.cache = SchedulerCache(self.cluster)
        self.framework = Framework(profile, self.cluster)
        self.evictor = Evictor(self)
        self.queue = SchedulingQueue(
            settings.release,
            initial_backoff_ms=settings.initial_backoff_ms,
            max_backoff_ms=settings.max_backoff_ms,
            pre_enqueue=self._find_gating_plugin,
        )
        self.nominator = Nominator()
        self.tree = NodeTree()
        self.rotation = Rotation()
        self.thinking = ""
        """The key of the Pod in the scheduling cycle."""
        self.messages: dict[str, str] = {}
        """Pod → the reason why it was last found unschedulable."""
        self.decision: Decision | None = None
        """The decision of the last attempt."""
        self._order: Rows | None = None
        self._order_version = -1

    def _find_gating_plugin(self, pod: Pod) -> str:
        """Return what keeps a Pod out of the active queue, which is a plugin or its own preemption
        in progress.
        """
        if has(self.settings.release, "async_preemption") and self.evictor.is_busy_for(pod):
            return PREEMPTION
        return self.framework.pre_enqueue(pod).plugin

    # -- the loop ----------------------------------------------------------------------------------

    def start(self) -> None:
        """Start scheduling, or restart the loops that an error has ended."""
        self.works = True
        for name, loop in (
            ("schedule", self._schedule_forever),
            ("flush", self._flush_periodically),
        ):
            if name not in self._loops or not self._loops[name].is_alive:
                self._loops[name] = self.env.process(loop())

    def stop(self) -> None:
        """Stop and lose all state. Requests that were already sent still arrive."""
        self.works = False
        self.generation += 1
        self._reset_state()

    def wake(self) -> None:
        """Wake the loop if it is waiting for Pods."""
        if not self.alarm.triggered:
            self.alarm.succeed()

    def _schedule_forever(self) -> Generator[simpy.Event, Any]:
        while True:
            queued_pod = self.queue.pop(now_ms=self.scheduler.now_ms) if self.works else None
            if queued_pod is None:
                self.alarm = self.env.event()
                yield self.alarm
                continue
            try:
                yield from self._schedule_one(queued_pod)
            except Exception as error:
                # A served cluster outlives a bug in k8sedu, and retries the Pod later.
                if not self.scheduler.cluster.survives(error, self.scheduler.name, queued_pod.pod):
                    raise
                self.thinking = ""
                self.queue.return_unschedulable(queued_pod, [], now_ms=self.scheduler.now_ms)

    def _flush_periodically(self) -> Generator[simpy.Event, Any]:
        """Flush the backoff queue every second. Every 30 s, also flush unschedulable Pods that have
        waited for five minutes.
        """
        # no variable of this generator changes, so that the run can return to a checkpoint
        started_us = self.scheduler.now_us
        while True:
            yield self.env.timeout(SECOND_US)
            self._flush_queues((self.scheduler.now_us - started_us) // SECOND_US)

    def _flush_queues(self, seconds: int) -> None:
        moves = self.queue.flush_backoff(now_ms=self.scheduler.now_ms)
        if seconds % 30 == 0:
            moves += self.queue.flush_unschedulable(now_ms=self.scheduler.now_ms)
        self.tell_moves(moves)

    def tell_moves(self, moves: Iterable[Move]) -> None:
        """Record that Pods moved between queues."""
        for move in moves:
            self.scheduler.tell("move", {"pod": move.pod, "event": move.event, "to": move.to})
            self.wake()

    # -- one attempt -------------------------------------------------------------------------------

    def _schedule_one(self, queued_pod: QueuedPod) -> Generator[simpy.Event, Any]:
        scheduler = self.scheduler
        generation = self.generation
        if not scheduler.is_waiting(queued_pod.pod):
            self.queue.done(queued_pod.pod.metadata.uid)
            return
        self.thinking = queued_pod.key
        decision = self._choose_node(queued_pod.pod)
        scheduler.tell(
            "pop",
            {
                "pod": queued_pod.key,
                "attempts": queued_pod.attempts,
                "priority": queued_pod.pod.spec.priority or 0,
            },
        )
        yield self.env.timeout(self.settings.cycle_us + self.settings.node_us * decision.evaluated)
        if generation != self.generation:
            return
        if not scheduler.is_waiting(queued_pod.pod):
            # The Pod was deleted, or another scheduler bound it.
            self.thinking = ""
            self.queue.done(queued_pod.pod.metadata.uid)
            return
        self.decision = decision
        if decision.node:
            self._assume_pod(queued_pod, decision)
        else:
            yield from self._handle_unschedulable(queued_pod, decision)

    def _choose_node(self, pod: Pod) -> Decision:
        order = self._node_order()
        node = self.nominator.node_of(pod)
        current_pod = (
            pod.evolve(status=pod.status.evolve(nominated_node_name=node)) if node else pod
        )
        percentage = (
            self.framework.profile.percentage_of_nodes_to_score
            or self.settings.percentage_of_nodes_to_score
        )
        decision = self.framework.schedule(
            current_pod,
            start=self.rotation.begin(len(order)),
            want=num_feasible_nodes_to_find(len(order), percentage),
            order=order,
            nominated=self.nominator.for_pod(pod),
            tie_break=self.ties,
        )
        self.rotation.advance(decision.advance, nodes=len(order))
        if decision.node:
            self.scheduler.chose(pod, decision.node)
            self._notify_observers(decision)
        return decision

    def _notify_observers(self, decision: Decision) -> None:
        for observer in self.scheduler.cluster.recording.observers:
            observer.on_decision(self, decision)

    def _node_order(self) -> Rows:
        """The rows of the nodes in the order of the search, recomputed when a node has changed."""
        table = self.cluster.table
        if self._order is None or self._order_version != table.nodes_version:
            self._order = table.rows_of(self.tree.order())
            self._order_version = table.nodes_version
        return self._order

    # -- a node fits -------------------------------------------------------------------------------

    def _assume_pod(self, queued_pod: QueuedPod, decision: Decision) -> None:
        """Assume the Pod on its node, run the Reserve and Permit plugins, and send the binding."""
        pod = queued_pod.pod
        node = decision.node
        cycle = decision.cycle
        self.cache.assume(pod, node)
        self.thinking = ""
        status = self.framework.run("reserve", cycle, node)
        if status.is_success:
            status = self.framework.run("permit", cycle, node)
        if not status.is_success and status.code is not Code.WAIT:
            self._handle_binding_failure(
                queued_pod, decision, status.message, [status.plugin] if status.is_rejected else []
            )
            return
        self.nominator.delete(pod)
        self.messages.pop(pod.key, None)
        self.scheduler.consider(decision)
        self.scheduler.tell("assume", {"pod": pod.key, "node": node, "score": decision.score})
        # Drop the scores to save memory: the rate limit can make thousands of bindings wait.
        self.env.process(self._run_binding_cycle(queued_pod, decision.without_scores(), status))

    def _run_binding_cycle(
        self, queued_pod: QueuedPod, decision: Decision, status: Status
    ) -> Generator[simpy.Event, Any]:
        generation = self.generation
        pod = queued_pod.pod
        node = decision.node
        if status.code is Code.WAIT:
            status = yield from self._wait_for_permit(pod, decision, status)
        try:
            if status.is_success:
                status = yield from self.scheduler.bind_volumes(pod, decision)
            if status.is_success:
                yield self.env.timeout(self._reserve_request_us() + self.settings.bind_ms * 1_000)
                if generation == self.generation:
                    status = self.framework.run("pre_bind", decision.cycle, node)
            if generation != self.generation:
                return
            if not status.is_success:
                self._handle_binding_failure(
                    queued_pod,
                    decision,
                    status.message,
                    [status.plugin] if status.is_rejected else [],
                )
                return
            self.framework.run("bind", decision.cycle, node)
            self.scheduler.carry_out(pod, decision)
        except ApiError as error:
            self._handle_binding_failure(queued_pod, decision, str(error), [])
            return
        self.cache.finish_binding(pod, now_ms=self.scheduler.now_ms)
        self.queue.done(pod.metadata.uid)
        self.framework.run("post_bind", decision.cycle, node)
        self.scheduler.bound(pod, decision)

    def _wait_for_permit(
        self, pod: Pod, decision: Decision, status: Status
    ) -> Generator[simpy.Event, Any, Status]:
        """Wait for a Permit plugin while the Pod's resources are reserved. The plugin is called
        again until it approves the Pod or the wait times out.
        """
        scheduler = self.scheduler
        generation = self.generation
        until_us = scheduler.now_us + status.timeout_s * SECOND_US
        scheduler.tell(
            "permit_wait",
            {"pod": pod.key, "node": decision.node, "plugin": status.plugin, "until_us": until_us},
        )
        while generation == self.generation and status.code is Code.WAIT:
            if not scheduler.is_waiting(pod):
                return Status(Code.ERROR, (f'pod "{pod.name}" is gone',), status.plugin)
            if scheduler.now_us >= until_us:
                return Status(
                    Code.UNSCHEDULABLE,
                    (f'pod "{pod.name}" rejected due to timeout after waiting',),
                    status.plugin,
                )
            yield self.env.timeout(PERMIT_POLL_US)
            new_status = self.framework.run("permit", decision.cycle, decision.node)
            status = new_status if new_status.code is not Code.WAIT else status
        return status

    def _reserve_request_us(self) -> int:
        """Return how long a request waits because of the client's rate limit.

        Each call books the next free interval. Requests may run ahead of their bookings by a burst,
        which is equivalent to a token bucket.
        """
        if not self.settings.client_qps:
            return 0
        interval_us = SECOND_US // self.settings.client_qps
        now_us = self.scheduler.now_us
        self._next_request_us = max(self._next_request_us, now_us) + interval_us
        return max(0, self._next_request_us - self.settings.client_burst * interval_us - now_us)

    def _handle_binding_failure(
        self, queued_pod: QueuedPod, decision: Decision, reason: str, plugins: list[str]
    ) -> None:
        """Remove the assumed Pod after a failed binding, and wake Pods that may use its
        resources.
        """
        pod = queued_pod.pod
        node = decision.node
        self.thinking = ""
        self.framework.unreserve(decision.cycle, node)
        if self.cache.state_of(pod) == "assumed":
            self.cache.forget(pod)
        assumed_pod = pod.evolve(spec=pod.spec.evolve(node_name=node))
        moves = self.queue.move(
            events.ASSIGNED_POD_DELETE, assumed_pod, None, now_ms=self.scheduler.now_ms
        )
        queue_name = ""
        if self.scheduler.is_waiting(pod):
            queue_name = self.queue.return_unschedulable(
                queued_pod, plugins, now_ms=self.scheduler.now_ms
            )
            self.messages[pod.key] = reason
        else:
            self.queue.done(pod.metadata.uid)
        self.scheduler.tell(
            "bind_failed", {"pod": pod.key, "node": node, "why": reason, "to": queue_name}
        )
        self.tell_moves(moves)
        self.wake()

    # -- no node fits ---------------------------------------------------------------------------

    def _handle_unschedulable(
        self, queued_pod: QueuedPod, decision: Decision
    ) -> Generator[simpy.Event, Any]:
        """Handle a Pod that fits on no node: try preemption, write the reason into its status, and
        queue it again.
        """
        scheduler = self.scheduler
        pod = queued_pod.pod
        generation = self.generation
        candidates = decision.diagnosis.candidates()
        # Preemption begins its search at a random candidate.
        offset = self.rng.randrange(len(candidates)) if candidates else 0
        decision.cycle.state[f"{PREEMPTION}.offset"] = offset
        result = self.framework.post_filter(decision)
        message = decision.message
        self._notify_observers(decision)
        if result.nominated_node:
            self.nominator.add(pod, result.nominated_node)
            yield from self.evictor.make_room(pod, result.nominated_node, result.victims)
        elif (attempt := decision.cycle.state.get(PREEMPTION)) is not None and attempt.was_eligible:
            # Preemption was tried and has found no node, so an earlier nomination is void.
            self.nominator.delete(pod)
        if generation != self.generation:
            return
        self.thinking = ""
        if not scheduler.is_waiting(pod):
            self.queue.done(pod.metadata.uid)
            return
        self.messages[pod.key] = message
        queue_name = self.queue.return_unschedulable(
            queued_pod, decision.diagnosis.plugins, now_ms=scheduler.now_ms
        )
        scheduler.consider(decision)
        scheduler.refused(
            pod, decision, message=message, to=queue_name, until_ms=queued_pod.backoff_until_ms
        )
        self.write_status(pod, message)
        self.wake()
        if scheduler.cluster.clock_ms is not None and (wait_us := self._reserve_request_us()):
            # The report of a failure is a request, too. Without its rate limit, each freed place
            # would make a served cluster retry a thousand Pods a second, faster than it can.
            yield self.env.timeout(wait_us)

    def write_status(self, pod: Pod, message: str) -> None:
        """Write the reason why a Pod is waiting, and its nominated node, into its status."""
        condition = {
            "type": "PodScheduled",
            "status": "False",
            "reason": "Unschedulable",
            "message": message,
        }
        patch = {
            "status": {"conditions": [condition], "nominatedNodeName": self.nominator.node_of(pod)}
        }
        self.scheduler.try_to_patch(pod, patch)

    # -- watch events ------------------------------------------------------------------------------

    def hear(self, change: Change[Any]) -> None:
        """Handle a watch event. A stopped scheduler ignores it."""
        if not self.works:
            return
        if isinstance(change.object, Pod):
            self._on_pod_change(change.old, change.new)
        elif isinstance(change.object, Node):
            self._on_node_change(change.old, change.new)
        elif change.new is not None:
            self.cluster.update(change.new)
            if isinstance(change.new, PersistentVolumeClaim):
                event = events.CLAIM_UPDATE if change.old is not None else events.CLAIM_ADD
                self.move(event, change.old, change.new)
        else:
            self.cluster.remove(change.object)

    def move(self, event: events.ClusterEvent, old: Any, new: Any) -> None:
        """Move waiting Pods that an event may make schedulable."""
        self.tell_moves(self.queue.move(event, old, new, now_ms=self.scheduler.now_ms))

    def _on_node_change(self, old: Node | None, new: Node | None) -> None:
        if new is None:
            assert old is not None
            self.tree.remove(old.name)
            self.cache.remove_node(old)
            self.move(events.NODE_DELETE, old, None)
            return
        is_new = new.name not in self.tree
        self.tree.update(new)
        self.cache.add_node(new)
        if is_new or old is None:
            self.move(events.NODE_ADD, None, new)
            return
        for event in tuple(events.node_changes(old, new)):
            self.move(event, old, new)

    def _on_pod_change(self, old: Pod | None, new: Pod | None) -> None:
        if new is not None and has_node(new):
            self._on_assigned_pod(old, new)
        elif old is not None and has_node(old):
            # The Pod was deleted or has finished. Either way, its resources are free.
            self.cache.remove_pod(old)
            self.move(events.ASSIGNED_POD_DELETE, old, None)
        elif new is not None and self._is_responsible_for(new):
            self._on_pending_pod(old, new)
        elif old is not None:
            self._on_pending_pod_deleted(old)

    def _on_assigned_pod(self, old: Pod | None, new: Pod) -> None:
        """Handle a Pod with a node that was bound or has changed."""
        if old is not None and has_node(old) and self.cache.state_of(new) == "added":
            self.cache.update_pod(new)
            for event in events.pod_changes(old, new):
                self.move(event, old, new)
            return
        self.queue.delete(new)
        self.nominator.delete(new)
        self.messages.pop(new.key, None)
        self.cache.add_pod(new)
        self.move(events.ASSIGNED_POD_ADD, None, new)

    def _on_pending_pod(self, old: Pod | None, new: Pod) -> None:
        """Handle a Pod without a node that was created or has changed. Ignore an assumed Pod."""
        if self.cache.state_of(new) == "assumed":
            return
        if new.status.nominated_node_name:
            self.nominator.update(new)
        is_known = self.queue.find(new.key) is not None or self.queue.is_in_flight(new.metadata.uid)
        if old is not None and is_known:
            self.tell_moves(self.queue.update(old, new, now_ms=self.scheduler.now_ms))
            return
        queue_name = self.queue.add(new, now_ms=self.scheduler.now_ms)
        queued_pod = self.queue.find(new.key)
        if queue_name == "unschedulable" and queued_pod is not None:
            self.scheduler.tell("gate", {"pod": new.key, "plugin": queued_pod.gating_plugin})
        self.wake()

    def _on_pending_pod_deleted(self, pod: Pod) -> None:
        """Handle the deletion of a waiting Pod. Other Pods can now use its nominated node."""
        self.queue.delete(pod)
        self.messages.pop(pod.key, None)
        if self.nominator.node_of(pod):
            self.nominator.delete(pod)
            self.move(events.ASSIGNED_POD_DELETE, pod, None)

    def _is_responsible_for(self, pod: Pod) -> bool:
        """Return whether this scheduler is responsible for the Pod."""
        is_named = pod.spec.scheduler_name in {"default-scheduler", self.framework.profile.name}
        return is_named and not pod.metadata.deletion_timestamp and pod.status.phase not in FINISHED


def has_node(pod: Pod) -> bool:
    """Return whether the Pod is on a node and has not finished."""
    return bool(pod.spec.node_name) and pod.status.phase not in FINISHED


def _create_tie_break(settings: SchedulerSettings, seed: int) -> TieBreak:
    strategy = settings.tie_break
    if not strategy:
        strategy = "heap" if minor(settings.release) >= minor("1.35") else "random"
    if strategy == "random":
        return ties.make_random_tie_break(stream(seed, "ties"))
    return ties.first if strategy == "first" else ties.heap_order
