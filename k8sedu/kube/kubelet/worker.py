"""The worker of one Pod: the part of a kubelet that starts a Pod, keeps it running, and stops it.

A Pod goes through three stages. While it is *syncing*, the worker repeatedly compares the desired
state with the actual state and takes the next steps. While it is *terminating*, the worker stops
all containers. When it is *terminated*, the worker cleans up and reports this. A Pod never returns
to an earlier stage.

The kubelet does not watch containers but polls them: once a second it requests a list of all
containers from the runtime. A change wakes the worker. After each sync the worker waits for the
next list, so that it never acts on data from before its own changes. This explains most delays: a
crashed container restarts up to a second later, and a status is up to a second old.

The `pleg` makes those lists. `updates` holds the pending and the active sync, `job` is the part of
the active sync that takes time, and `sync` holds the Pod's stage. After the cleanup, the stage is
"finished".

Source: kubernetes 1.35, pkg/kubelet/pod_workers.go, kubelet.go (SyncPod, SyncTerminatingPod,
SyncTerminatedPod) and pleg/generic.go.
Left out: static pods, admission, cgroups.
"""

from random import Random

from k8sedu.kube.api.objects.meta import Condition
from k8sedu.kube.api.objects.pod import Pod, PodStatus
from k8sedu.kube.kubelet.actions import Actions
from k8sedu.kube.kubelet.active_deadline import EXCEEDED, deadline_ms
from k8sedu.kube.kubelet.container_status import Failure
from k8sedu.kube.kubelet.findings import diagnose_exit, diagnose_readiness
from k8sedu.kube.kubelet.killing import Killing
from k8sedu.kube.kubelet.mounting import Mounting
from k8sedu.kube.kubelet.observed import ContainerRecord
from k8sedu.kube.kubelet.phase import FINISHED
from k8sedu.kube.kubelet.pleg import LIST_MS, PodLifecycleEventGenerator
from k8sedu.kube.kubelet.pod_sync_status import PodSyncStatus, Stage
from k8sedu.kube.kubelet.pod_syncer import PodSyncer
from k8sedu.kube.kubelet.pod_updates import PodUpdates
from k8sedu.kube.kubelet.probing import Asked
from k8sedu.kube.kubelet.records import Call, ContainerEvent, Finding, Released, Reported, StopCause
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.serving import PodServer
from k8sedu.kube.kubelet.status import is_ready
from k8sedu.kube.kubelet.status_generator import StatusGenerator
from k8sedu.kube.kubelet.status_manager import StatusManager
from k8sedu.kube.kubelet.syncing import Sync, kill_pod
from k8sedu.trace import Frozen

type KubeletAction = Call | ContainerEvent | Asked | Reported | Released

RESYNC_MS = 60_000
"""The time until the next sync if nothing changes."""
RETRY_MS = 10_000
"""The time until the next sync after a failure without a back-off."""


class PodWorker:
    """Manages one Pod.

    >>> pod = Pod.of(
    ...     {
    ...         "metadata": {"name": "web"},
    ...         "spec": {"containers": [{"name": "app", "image": "nginx:1.29"}]},
    ...     }
    ... )
    >>> worker = PodWorker(pod, ContainerRuntime(), Random(1), now_ms=0, list_ms=300)
    >>> [done.name for done in worker.step(0) if isinstance(done, Call)]
    ['RunPodSandbox', 'PullImage', 'CreateContainer', 'StartContainer']
    >>> worker.next_ms, worker.step(300)[-1].status.phase
    (300, 'Running')

    Args:
        pod: the Pod, as stored in the API server.
        runtime: the container runtime.
        random: this worker's own random generator.
        now_ms: the time.
        list_ms: the offset within each second at which the kubelet lists the containers.
        compare_ms: the offset within each ten seconds at which it compares its status with that of
            the API server.
        pod_ip: the address of the Pod's sandbox.
        host_ip: the address of the node.
        is_brief: whether to skip probes whose results are known and change nothing, which saves
            most of the work.
        list_every_ms: the time between two lists.
        most_wait_ms: the longest wait for the next sync after a failure, even if the back-off of a
            container lasts longer. Kubernetes up to 1.34 waits for ten seconds, so its status shows
            `CrashLoopBackOff` soon after a crash.
    """

    def __init__(
        self,
        pod: Pod,
        runtime: ContainerRuntime,
        random: Random,
        *,
        now_ms: int,
        list_ms: int = 0,
        compare_ms: int = 0,
        pod_ip: str = "",
        host_ip: str = "",
        is_brief: bool = False,
        list_every_ms: int = LIST_MS,
        most_wait_ms: int = RESYNC_MS,
    ) -> None:
        self.pod = pod
        self.runtime = runtime
        self.now_ms = now_ms
        self.server = PodServer(runtime)
        self.most_wait_ms = most_wait_ms
        self.sync = PodSyncStatus()
        self.updates = PodUpdates(random)
        self.pleg = PodLifecycleEventGenerator(
            runtime, list_ms=list_ms, now_ms=now_ms, every_ms=list_every_ms
        )
        pod_ip = host_ip if pod.spec.host_network else pod_ip
        runtime.addresses = pod_ip, host_ip
        self.syncer = PodSyncer(
            pod,
            runtime,
            random,
            statuses=StatusManager(pod.status, reconcile_ms=compare_ms),
            generator=StatusGenerator(pod_ip, host_ip),
            is_brief=is_brief,
        )
        self.job: Sync | Killing | Mounting | None = None
        self._settled_inputs: tuple[object, ...] = ()
        """The inputs of the last sync if there was nothing to do, and otherwise empty."""
        self._actions: list[KubeletAction] = []

    @property
    def stage(self) -> Stage:
        """The stage of the Pod."""
        return self.sync.stage

    @property
    def may_run(self) -> bool:
        """Return whether containers of the Pod may still run."""
        return self.sync.stage in {"syncing", "terminating"}

    @property
    def status(self) -> PodStatus:
        """The Pod's latest status, which the API server may not have received yet."""
        return self.syncer.statuses.status

    @property
    def pod_ip(self) -> str:
        """The address of the Pod's sandbox."""
        return self.syncer.generator.pod_ip

    # -- from outside ------------------------------------------------------------------------------

    def update(self, pod: Pod) -> None:
        """Accept the changed Pod from the API server. It may have a new image or a status from
        another client, or is being deleted.

        The kubelet also receives its own status reports, and ignores them.
        """
        previous = self.pod
        self.pod = pod
        statuses = self.syncer.statuses
        has_new_status = pod.status != previous.status
        has_changed = pod.spec != previous.spec or _relevant_metadata(pod) != _relevant_metadata(
            previous
        )
        statuses.may_differ = statuses.may_differ or has_changed or has_new_status
        # A new status alone needs a sync only with readiness gates, which other clients set there.
        if not has_changed and not (pod.spec.readiness_gates and has_new_status):
            return
        if pod.metadata.deletion_timestamp is not None:
            if self.stage == "finished":  # the API server is still waiting for the last report
                statuses.is_reported = False
            self.leave()
        self.updates.request()

    def leave(self) -> None:
        """Handle the deletion of the Pod."""
        self.sync.delete()
        self._start_termination(self.pod.metadata.deletion_grace_period_seconds)

    def evict(self, message: str, *, grace_s: int) -> ContainerEvent:
        """Evict the Pod because the node needs its resources. It is not started again. Return the
        event.
        """
        self.syncer.generator.eviction = Failure("Evicted", message)
        self.sync.is_unneeded = True
        self._start_termination(grace_s)
        finding = Finding("end", "evicted", Frozen(message=message))
        return ContainerEvent("Warning", "Evicted", "", message, finding=finding)

    def forget(self) -> None:
        """Handle the removal of the Pod's object from the API server."""
        self.sync.is_gone = True
        self.sync.delete()
        self._start_termination(0)

    def _start_termination(self, grace_s: int | None) -> None:
        self.sync.terminate(self.pod, grace_s=grace_s)
        if isinstance(self.job, Mounting):
            self.job.cancel()
        self.updates.request()

    def hold_size(self, why: Condition) -> bool:
        """Add to the status why the Pod cannot be resized now. Return False if the status already
        says so.
        """
        generator = self.syncer.generator
        is_new = generator.resizing != why
        generator.resizing = why
        self._force_sync()
        return is_new

    def move(self, pod_ip: str) -> None:
        """Set the address of the Pod's new sandbox."""
        self.syncer.generator.pod_ip = pod_ip

    def stir(self, now_ms: int) -> None:
        """Update the probes, because their results may now be different."""
        self.syncer.probers.stir(now_ms)

    def _force_sync(self) -> None:
        """Sync the Pod again, even if no input of a sync has changed."""
        self._settled_inputs = ()
        self.updates.request()

    # -- time --------------------------------------------------------------------------------------

    @property
    def next_ms(self) -> int | None:
        """The time of the next action, or None if it depends on an outside event."""
        pleg = self.pleg
        updates = self.updates
        statuses = self.syncer.statuses
        if self.stage == "finished":
            if not statuses.is_reported and not self.sync.is_gone:
                return self.now_ms
            return pleg.next_ms if pleg.is_outdated else None
        due = [
            self.runtime.next_ms,
            self.syncer.probers.next_ms,
            None if self.job is None else self.job.next_ms,
            pleg.after(updates.alarm.next_ms),
            statuses.next_ms(self.now_ms),
        ]
        deadline = self._deadline_ms()
        if deadline is not None:
            # `after` is exclusive, but a list exactly at the deadline counts.
            due.append(pleg.after(deadline - 1))
        if self.runtime.commands.guesses.pending or (updates.is_pending and updates.active is None):
            due.append(self.now_ms)
        # The next list matters only if it shows a change, or if a sync is waiting for it.
        if pleg.is_outdated or (updates.active is not None and self.job is None):
            due.append(pleg.next_ms)
        return min((time_ms for time_ms in due if time_ms is not None), default=None)

    def _deadline_ms(self) -> int | None:
        """Return the active deadline of a running Pod."""
        return deadline_ms(self.pod, self.status) if self.stage == "syncing" else None

    def step(self, now_ms: int) -> list[KubeletAction]:
        """Do everything that is due. Return the actions in order."""
        self.now_ms = now_ms
        ended = self.runtime.advance(now_ms)
        self._actions = [self._note_exit(record) for record in ended]
        self._actions += [
            ContainerEvent("Normal", "Simplified", name, remark)
            for name, remark in self.runtime.commands.take_remarks()
        ]
        self.pleg.catch_up(now_ms)
        self._run_until_idle(now_ms)
        if self.pleg.next_ms == now_ms:
            self._relist_containers(now_ms)
        self.syncer.statuses.reconcile(now_ms)
        self._report_status()
        return self._actions

    def _note_exit(self, record: ContainerRecord) -> Call:
        finding = diagnose_exit(self.pod, record, is_pod_ending=self.stage != "syncing")
        if unfinished := self.runtime.queues.count_unfinished(record):
            finding = finding._replace(facts=finding.facts.evolve(unfinished=unfinished))
        return Call("exit", record.name, record.exit_code).add_finding(finding)

    def _relist_containers(self, now_ms: int) -> None:
        """Get the changes from the runtime. A sync that was waiting for the list runs first, and
        any changes request another sync.
        """
        events = self.pleg.look()
        is_over = self.sync.is_unneeded and not self.may_run
        removable = self.pleg.removable(events.ended, is_over=is_over)
        self._run_until_idle(now_ms)
        if events.is_worth_a_look:
            self.updates.request()
        self._actions += self.syncer.containers.remove(removable)
        self._run_until_idle(now_ms)
        deadline = self._deadline_ms()
        if self.updates.alarm.rings(now_ms) or (deadline is not None and deadline <= now_ms):
            self.updates.request()
            self._run_until_idle(now_ms)

    def _run_until_idle(self, now_ms: int) -> None:
        """Continue until there is nothing left to do at this time."""
        while self._advance_sync(now_ms) or self._run_due_probe(now_ms):
            pass

    def _run_due_probe(self, now_ms: int) -> bool:
        """Run a probe that is due. Return False if there is none."""
        due_ms = self.syncer.probers.next_ms
        if due_ms is None or due_ms > now_ms:
            return False
        actions, needs_work = self.syncer.probe(self.pod, now_ms)
        self._actions += actions
        if needs_work:
            self.updates.request()
        return True

    def _report_status(self) -> None:
        """Send the status if it has changed, and release a deleted Pod that has terminated."""
        statuses = self.syncer.statuses
        is_finished = self.stage == "finished"
        if statuses.is_reported or self.sync.is_gone:
            return
        status = statuses.report(self.pod, may_run=self.may_run, is_finished=is_finished)
        if status != self.pod.status:
            self.pod = self.pod.evolve(status=status)
            finding = diagnose_readiness(self.pod, status) if self.stage == "syncing" else None
            self._actions.append(Reported(status, finding))
        if is_finished and self.pod.metadata.deletion_timestamp is not None:
            self.sync.is_gone = True
            self._actions.append(Released())

    # -- syncs -------------------------------------------------------------------------------------

    def _advance_sync(self, now_ms: int) -> bool:
        """Start or continue a sync. Return whether anything was done."""
        if self.job is not None:
            return self._continue_job(self.job, now_ms)
        if self.updates.start(self.stage, self.pod):
            return True
        update = self.updates.active
        if update is None or not self.pleg.is_fresh:
            return False
        if update.stage == "syncing":
            self._sync_pod(update.pod, now_ms)
        elif update.stage == "terminating":
            self._sync_terminating_pod(update.pod, now_ms)
        else:
            self._actions += self.syncer.finish(update.pod, self.pleg.seen, now_ms)
            self._next_stage("finished", now_ms)
        return True

    def _sync_pod(self, pod: Pod, now_ms: int) -> None:
        """Start the Pod, or continue starting it."""
        if self._settled_inputs == self._collect_sync_inputs(pod):
            self._end_round(RESYNC_MS, now_ms)
            return
        syncer = self.syncer
        observed = self.pleg.seen
        self._actions += syncer.observe(pod, observed, now_ms)
        if self.status.phase in FINISHED:
            self._next_stage("terminating", now_ms)
            return
        syncer.probers.add(pod, now_ms)
        event = syncer.resize(pod, observed)
        if event is not None:  # the next sync sees that this has succeeded
            self._actions.append(event)
            self._force_sync()
            self._actions += syncer.observe(pod, observed, now_ms)
        self.job = syncer.containers.sync(pod, observed, syncer.probers.verdict, now_ms)

    def _sync_terminating_pod(self, pod: Pod, now_ms: int) -> None:
        """Stop all containers."""
        self._actions += self.syncer.observe(pod, self.pleg.seen, now_ms)
        # Stop the probes that could kill a main container during its grace period.
        self.syncer.probers.spare(pod)
        grace_s = self.sync.grace_s or None
        cause = self._find_stop_cause(pod)
        self.job = kill_pod(pod, self.pleg.seen, grace_s=grace_s, cause=cause, now_ms=now_ms)

    def _find_stop_cause(self, pod: Pod) -> StopCause:
        """Return why the Pod is terminating."""
        if self.syncer.generator.eviction is not None:
            return "evicted"
        if self.sync.is_gone or pod.metadata.deletion_timestamp is not None:
            return "deleted"
        return "deadline" if self.status.reason == EXCEEDED.reason else "finished"

    def _continue_job(self, job: Sync | Killing | Mounting, now_ms: int) -> bool:
        """Continue a job. Return whether it is finished."""
        self._actions += (
            job.step(self.runtime, now_ms) if isinstance(job, Killing) else job.step(now_ms)
        )
        if not job.is_done:
            return False
        self.job = None
        update = self.updates.active
        assert update is not None
        if isinstance(job, Killing):
            self._end_killing(update.pod, now_ms)
        elif isinstance(job, Sync):
            self._end_sync(job, update.pod, now_ms)
        else:
            # The mounting has succeeded, or was canceled because the Pod is terminating.
            self._settled_inputs = ()
            if self.stage == "syncing":
                self._sync_pod(update.pod, now_ms)
            else:
                self._end_round(0, now_ms)
        return True

    def _end_killing(self, pod: Pod, now_ms: int) -> None:
        """Finish the termination after all containers have stopped."""
        self._actions += self.syncer.containers.stop_sandboxes()
        self.syncer.probers.stop()
        self._actions += self.syncer.observe(pod, self.runtime.seen, now_ms, is_terminal=True)
        self._next_stage("terminated", now_ms)

    def _end_sync(self, job: Sync, pod: Pod, now_ms: int) -> None:
        """Finish a sync. If it had no steps, the next one can be skipped."""
        self.syncer.generator.note_starts(job.outcome.failures)
        has_limit = pod.spec.active_deadline_seconds is not None
        is_settled = job.actions == Actions() and is_ready(self.status) and not has_limit
        self._settled_inputs = self._collect_sync_inputs(pod) if is_settled else ()
        wait_ms = RESYNC_MS
        if job.outcome.has_failed:
            retry_ms = job.outcome.retry_ms
            wait_ms = (
                RETRY_MS if retry_ms is None else min(max(retry_ms - now_ms, 0), self.most_wait_ms)
            )
        self._end_round(wait_ms, now_ms)

    def _collect_sync_inputs(self, pod: Pod) -> tuple[object, ...]:
        """Return the inputs of a sync. If no input has been replaced since the last sync, there is
        nothing to do.
        """
        gates = pod.status.conditions if pod.spec.readiness_gates else ()
        return (pod.spec, gates, self.pleg.seen, self.status, self.syncer.probers.changes)

    def _next_stage(self, stage: Stage, now_ms: int) -> None:
        self.sync.stage = stage
        self.updates.request()
        self._end_round(0, now_ms)

    def _end_round(self, wait_ms: int, now_ms: int) -> None:
        """Complete the active sync. The next one has to wait for a new list."""
        self.pleg.is_fresh = False
        self.updates.complete(wait_ms=wait_ms, now_ms=now_ms)


def _relevant_metadata(pod: Pod) -> tuple[object, ...]:
    """Return the parts of a Pod's metadata that matter to a kubelet."""
    metadata = pod.metadata
    return (
        metadata.labels,
        metadata.annotations,
        metadata.deletion_timestamp,
        metadata.deletion_grace_period_seconds,
    )
