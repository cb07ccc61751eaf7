"""The plan of a laboratory, which contains its commands and the end of its run, and the class that
runs plans.

A *line* is a kubectl command or a fault, with its time. Both have the type `Fault`.

The same plan always gives the same run. If possible, an existing cluster continues from its current
state. Otherwise it returns to a checkpoint, or a new cluster starts from the beginning.
"""

from collections import deque
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from k8sedu.kube.api.examples import WEB
from k8sedu.kube.apiserver.capacity import Capacity
from k8sedu.kube.sim import ClusterError, LiveCluster, Settings
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.kube.sim.live import ACCESSES
from k8sedu.kube.sim.observer import Observer
from k8sedu.limits import LAB_REPLICAS, LAB_WAIT
from k8sedu.sim.checkpoints import Checkpoints
from k8sedu.sim.faults import Fault
from k8sedu.sim.grammar import format_time
from k8sedu.stage.widgets.history import fork
from k8sedu.trace import Frozen, Trace

SECOND_US = 1_000_000
CALM_US = 65 * SECOND_US
"""A run is over if nothing has happened for this long."""
TROUBLED_US = 610 * SECOND_US
"""The same limit while something is not ready. A rollout fails only after ten minutes."""
MAX_SETTLE_US = 1_800 * SECOND_US
"""The longest wait for a cluster to settle."""
POLL_INTERVAL_US = 5 * SECOND_US
"""The interval at which the run is checked for changes."""
MAX_SETTLE_STEPS = 3_000
"""The number of steps after which a laboratory stops waiting for a cluster that never settles, such
as one that runs a Job with a million completions.
"""
CHECKPOINT_US = 30 * SECOND_US
"""The simulated time without a line after which a run takes another checkpoint."""
MAX_CACHED_RUNS = 16
"""The number of cached runs. Thanks to this cache, undo is immediate."""


class Plan(NamedTuple):
    """Lines with their times, the manifests that they use, and the end of the run."""

    lines: tuple[Fault, ...] = ()
    files: Frozen = Frozen()
    end_us: int = 0

    def then(
        self, line: Fault, *, run_us: int, keeps: Callable[..., bool] = lambda *_: False
    ) -> Plan:
        """Return the plan with a new line, which replaces each later one unless
        `keeps(later, [line])`. The run continues for `run_us` after the last of them.
        """
        kept = [later for later in self.lines if later.at_us > line.at_us and keeps(later, [line])]
        end_us = max(added.end_us for added in (line, *kept)) + run_us
        return self._replace(lines=fork(self.lines, line.at_us, line, *kept), end_us=end_us)

    def list_inputs(self) -> tuple[Fault, ...]:
        """Return the lines, each with the texts of the files that it names. After an undo or an
        error, another manifest can get the same name.
        """
        return tuple(_attach_files(line, self.files) for line in self.lines)


def _attach_files(line: Fault, files: Frozen) -> Fault:
    text = line.arguments.get("text", "")
    texts = tuple(files[name] for name in files if name in text)
    return line._replace(arguments=line.arguments.evolve(files=texts)) if texts else line


def check_wait(line: Fault, *, since_us: int) -> None:
    """Check that a line does not keep you waiting while the cluster simulates the time up to it.

    Raises:
        LimitError: the line ends too far in the future.
    """
    LAB_WAIT.check("the wait for this line in ms", (line.end_us - since_us) // 1_000)


class Running(NamedTuple):
    """A cluster, and the names of the manifests that it got from a plan."""

    cluster: LiveCluster
    given: list[str]
    """The file names of the plan's manifests."""

    def give(self, files: Frozen) -> None:
        """Replace the manifests of an earlier plan."""
        for name in self.given:
            self.cluster.files.pop(name, None)
        self.cluster.files.update(files)
        self.given[:] = files


class Runs:
    """Runs plans and caches the results.

    >>> runs = Runs(Settings(nodes=1), seed=0)
    >>> line = Fault.parse("at 1s create deployment web --image=web:1", "kube")
    >>> runs.run(Plan().then(line, run_us=5_000_000))[-1].time_ms
    6000.0
    """

    def __init__(
        self,
        settings: Settings,
        *,
        seed: int,
        observers: Sequence[Callable[..., Observer]] = (),
        **start: Any,
    ) -> None:
        """Use these settings, this seed and these arguments of `LiveCluster` for all plans. The
        kinds of `observers` follow every run from the start; see `observe`.
        """
        self._cluster_options = start
        self.settings = settings
        self.seed = seed
        self.capacity = Capacity(LAB_REPLICAS.most)
        self._running: Running | None = None
        self._checkpoints = Checkpoints(ACCESSES)
        self._cached_runs: deque[tuple[Plan, Trace]] = deque(maxlen=MAX_CACHED_RUNS)
        self.observers = list(observers)

    def start_another(self, observers: Sequence[Callable[..., Observer]]) -> Runs:
        """Return runs of the same cluster, which keep their own state and caches."""
        return Runs(self.settings, seed=self.seed, observers=observers, **self._cluster_options)

    def observe(
        self, plan: Plan, kinds: Sequence[Callable[..., Observer]], values: Sequence[type] = ()
    ) -> list[Any]:
        """Return observers that have seen the whole run of a plan. A new kind of observer repeats
        the run once, and then stays. `values` are the immutable types that they collect.
        """
        if new_kinds := [kind for kind in kinds if kind not in self.observers]:
            self.observers += new_kinds
            # Tell checkpoints that values of these types contain nothing to save or restore.
            ACCESSES.update(dict.fromkeys(values, ()))
            self._running = None
            self._checkpoints = Checkpoints(ACCESSES)
        observers = self.at(plan, plan.end_us).cluster.recording.observers
        return [observers[self.observers.index(kind)] for kind in kinds]

    def run(self, plan: Plan) -> Trace:
        """Return the run of a plan. The latest runs are cached."""
        trace = next(
            (trace for cached_plan, trace in self._cached_runs if cached_plan == plan), None
        )
        if trace is None:
            trace = self.at(plan, plan.end_us).trace()
            self._cached_runs.append((plan, trace))
        return trace

    def at(self, plan: Plan, now_us: int) -> LiveCluster:
        """Return the cluster that runs a plan, at a point in time. The next call may advance or
        rewind this same cluster, so do not keep it.
        """
        lines = tuple(line for line in plan.lines if line.at_us <= now_us)
        running = self._running
        self._running = None  # if a line turns out to be invalid, this cluster cannot be reused
        inputs = plan._replace(lines=lines).list_inputs()
        if running is not None and not _can_continue(running.cluster, inputs, now_us):
            running.cluster.finish_scheduling()
            running = None
        running = running or self._resume_cluster(inputs, now_us)
        running.give(plan.files)
        cluster = running.cluster
        if len(lines) > len(cluster.lines):
            # Save the state just before the newest line. The next action usually comes while the
            # film plays this line's effects, and then the run must go back.
            self._run_to_checkpoint(running, lines, lines[-1].at_us)
        cluster.go_on(lines[len(cluster.lines) :], until_us=now_us)
        if now_us >= self._checkpoints.last_us + CHECKPOINT_US:
            self._run_to_checkpoint(running, lines, now_us)
        self._running = running
        return cluster

    def _resume_cluster(self, inputs: tuple[Fault, ...], now_us: int) -> Running:
        """Return the cluster at the latest checkpoint on the way to a time, or a new one."""
        running: Running | None = self._checkpoints.resume(now_us, faults=inputs)[0]
        observers = tuple(kind() for kind in self.observers)
        if running is not None:
            return running
        cluster = LiveCluster(
            self.settings,
            seed=self.seed,
            capacity=self.capacity,
            observers=observers,
            **self._cluster_options,
        )
        return Running(cluster, [])

    def _run_to_checkpoint(self, running: Running, lines: tuple[Fault, ...], time_us: int) -> None:
        """Run up to a time and save the cluster, unless a line has already run at that time."""
        cluster = running.cluster
        if cluster.lines and cluster.lines[-1].at_us >= time_us:
            return
        earlier = [line for line in lines[len(cluster.lines) :] if line.at_us < time_us]
        cluster.go_on(earlier, until_us=time_us)
        if not cluster.is_over:
            self._checkpoints.take(
                running, time_us, faults=_list_inputs(cluster), without=cluster.counters
            )

    def extend_until_noticed(self, plan: Plan, node: str) -> Plan:
        """Return the plan, extended until the status of a node shows the fault in its last line, or
        until it is clear that the control plane does not notice.
        """
        old_status = _read_node_status(self.at(plan, plan.lines[-1].at_us), node)
        cluster = self.at(plan, plan.end_us)
        deadline_us = plan.end_us + CALM_US
        while (
            not cluster.is_over
            and cluster.now_us < deadline_us
            and _read_node_status(cluster, node) == old_status
        ):
            cluster.go_on(until_us=cluster.now_us + POLL_INTERVAL_US)
        return plan._replace(end_us=max(plan.end_us, cluster.now_us + SECOND_US))

    def quiet(self, plan: Plan) -> Plan:
        """Return the plan, extended until nothing changes in the cluster any more."""
        cluster = self.at(plan, plan.end_us)
        extended_plan = plan
        trace = self.run(plan)
        max_steps = len(trace) + MAX_SETTLE_STEPS
        while not cluster.is_over and len(trace) < max_steps:
            # `extended_plan` ends with the last interval in which something happened.
            idle_deadline_us = extended_plan.end_us + _choose_idle_timeout_us(trace)
            if cluster.now_us >= min(idle_deadline_us, plan.end_us + MAX_SETTLE_US):
                break
            before_us = cluster.last_us
            cluster.go_on(until_us=cluster.now_us + POLL_INTERVAL_US)
            if cluster.last_us != before_us:
                extended_plan = plan._replace(end_us=cluster.now_us)
                trace = cluster.trace()
        # The cluster has run past the plan's end, so `run` would have to simulate it again.
        self._cached_runs.append((extended_plan, trace))
        return extended_plan

    def ready(self, plan: Plan) -> Plan:
        """Return the plan, extended until all Pods are ready. For Deployments whose Pods never
        fail, this is faster than `quiet`: the cluster does not run another minute, so the next line
        does not need a new cluster.
        """
        extended_plan = plan._replace(end_us=plan.end_us + POLL_INTERVAL_US)
        frame = self.run(extended_plan)[-1].frame or Frozen(pods=Frozen(), deployments=Frozen())
        desired = sum(deployment.replicas for deployment in frame.deployments.values())
        ready = [pod for pod in frame.pods.values() if pod.ready and pod.phase == "Running"]
        is_complete = desired > 0 and len(ready) == len(frame.pods) == desired
        return extended_plan if is_complete else self.quiet(extended_plan)


def plan_first_apply(runs: Runs, manifest: str) -> Plan:
    """Return the plan of a run in which a user applies a manifest. With the default manifest,
    the user also deletes one of the three Pods.
    """
    if not manifest:
        return Plan()
    wait = runs.ready if manifest == WEB else runs.quiet
    apply_line = Fault.parse("at 0 apply web.yaml", SYSTEM)
    plan = wait(Plan((apply_line,), Frozen({"web.yaml": manifest})))
    pods = (runs.run(plan)[-1].frame or Frozen()).pods
    if manifest != WEB or not pods:
        return plan
    name = next(iter(pods)).partition("/")[2]
    delete_line = Fault.parse(f"at {plan.end_us // 1_000} delete pod {name}", SYSTEM)
    return wait(plan.then(delete_line, run_us=0))


def parse_line(text: str, now_us: int) -> Fault:
    """Parse a typed line as a line of a scenario. It runs at `now_us`, unless the line contains a
    time.

    Raises:
        ClusterError, FaultError: the time in the line has already passed, or the line is not valid.
    """
    has_time = text.lower().lstrip().startswith("at ")
    line = Fault.parse(text if has_time else f"at {now_us // 1_000} {text}", SYSTEM)
    if line.at_us < now_us:
        raise ClusterError(
            f"{text!r} is in the past; use {format_time(now_us)} or later, or leave the time out"
        )
    return line


def _list_inputs(cluster: LiveCluster) -> tuple[Fault, ...]:
    return Plan(cluster.lines, Frozen(cluster.files)).list_inputs()


def _can_continue(cluster: LiveCluster, lines: tuple[Fault, ...], now_us: int) -> bool:
    """Return whether this cluster can continue to `now_us`: it has run the first of these lines,
    and the others are still in the future.
    """
    done_count = len(cluster.lines)
    return (
        _list_inputs(cluster) == lines[:done_count]
        and all(line.at_us >= cluster.now_us for line in lines[done_count:])
        and cluster.now_us <= now_us
    )


def _read_node_status(cluster: LiveCluster, name: str) -> object:
    """Return the conditions of a node, or None if there is no such node."""
    node = cluster.cluster.recording.frame().nodes.get(name)
    return node and (node.ready, node.pressure)


def _choose_idle_timeout_us(trace: Trace) -> int:
    """Return how long a run continues without any change before it counts as over."""
    frame = trace[-1].frame or Frozen(nodes=Frozen(), pods=Frozen())
    are_nodes_ready = all(node.ready == "True" for node in frame.nodes.values())
    if are_nodes_ready and all(
        pod.ready or pod.phase == "Completed" for pod in frame.pods.values()
    ):
        return CALM_US
    return TROUBLED_US
