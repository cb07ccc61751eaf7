"""Classic Swarm in simulated time: users call `docker run`, the manager chooses hosts, and hosts
and the manager fail.

Classic Swarm has no queue. If no host has room, `docker run` fails and the user must retry; here,
each user does so once a second. The manager is stateless: it reads all its data from the hosts.
After a failure, it reads this data again, host by host, while all containers keep running. Many
texts claim this; here you can watch it happen.

When a host fails, its containers are lost. The manager notices this after a while, but by default
does *nothing*: it restarts only containers with `reschedule:on-node-failure` on other hosts, and
does not retry if there is no room. A host that returns still has its containers, but stopped; they
count in every weight until they are removed.

Source: docker-archive/classicswarm, cluster/swarm/cluster.go, cluster/watchdog.go
(rescheduleContainers, removeDuplicateContainers).
Left out: a standby manager (`--replication`). The time to detect a failed engine is a constant,
`detect_ms` (Swarm polls the engines every 30 to 60 s).
"""

from random import Random
from typing import Any

import simpy

from k8sedu.loading.suggestions import expected
from k8sedu.sim.faults import Fault
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.seeds import stream
from k8sedu.swarm.classic import STRATEGIES, Engine, Wanted, put, remove, stop
from k8sedu.swarm.errors import SwarmError
from k8sedu.swarm.filters import select, verdicts
from k8sedu.trace import Trace, freeze
from k8sedu.workload.cluster import Cluster
from k8sedu.workload.jobs import Job, Workload
from k8sedu.workload.sim import Scribe, reasons_of

MANAGER = "manager"
RESCHEDULE = ("", "on-node-failure")
SETTINGS = {
    "retry_every_ms": 1_000,
    "detect_ms": 5_000,
    "refresh_ms": 400,
    "removes_finished": True,
}
"""The time between a user's retries, the time to detect a failed host, the time to read the data of
one host, and whether users call `docker run --rm`.
"""

NO_MANAGER = "Cannot connect to the Docker daemon. Is the docker daemon running on this host?"
NO_HOST = "No healthy node available in the cluster"


def settings(*, strategy: str, reschedule: str, **more: Any) -> dict[str, Any]:
    """Return all settings of a run.

    Raises:
        SwarmError: a strategy, policy or setting is unknown.
    """
    if strategy not in STRATEGIES:
        raise SwarmError(f"unknown strategy {strategy!r}, expected one of {', '.join(STRATEGIES)}")
    if reschedule not in RESCHEDULE:
        raise SwarmError(
            f"unknown reschedule policy {reschedule!r}, expected '' or 'on-node-failure'"
        )
    for name in more:
        if name not in SETTINGS:
            hint = expected(name, SETTINGS, also=("seed", "duration_ms", "faults", "frames"))
            raise SwarmError(f"unknown setting {name!r}{hint}")
    return {"strategy": strategy, "reschedule": reschedule, **SETTINGS, **more}


def run(
    workload: Workload,
    recorder: Recorder,
    chosen: dict[str, Any],
    faults: tuple[Fault, ...],
    duration_ms: int,
) -> Trace:
    """Run the simulation; for the arguments, see `k8sedu.swarm.simulate`.

    Raises:
        SwarmError: a fault names an unknown machine, or the duration is 0.
    """
    check_faults(
        faults,
        known=[MANAGER, *(machine.name for machine in workload.machines)],
        duration_ms=duration_ms,
    )
    world = World(workload, recorder, chosen)
    world.env.process(world.arrive())
    world.env.process(world.try_again())
    for fault in faults:
        world.env.process(world.happen(fault))
    with recorder.running(duration_ms * 1_000, lambda: world.env.now):
        world.env.run(until=duration_ms * 1_000)
    world.scribe.note(duration_ms * 1_000, "end", "", {})
    return recorder.trace()


def check_faults(faults: tuple[Fault, ...], *, known: list[str], duration_ms: int) -> None:
    """Raise an error for an impossible fault.

    Raises:
        SwarmError: the kind is not crash or restart, the name is unknown, or the duration is 0.
    """
    if duration_ms <= 0:
        raise SwarmError(f"duration_ms is {duration_ms}, expected a positive number")
    for fault in faults:
        if fault.kind not in {"crash", "restart"} or fault.arguments.get("node") not in known:
            raise SwarmError(
                f"invalid fault {fault.format()!r}, expected 'crash' or 'restart' of one of"
                f" {', '.join(known)}"
            )


class World:
    """The actual hosts, the manager's view of them, and the users."""

    def __init__(self, workload: Workload, recorder: Recorder, chosen: dict[str, Any]) -> None:
        self.env = simpy.Environment()
        self.workload = workload
        self.chosen = chosen
        """The settings of the run."""
        self.scribe = Scribe(recorder, Cluster(workload.machines, overcommit=True), actor=MANAGER)
        self.jobs = {job.name: job for job in workload.jobs}
        self.rng: Random = stream(recorder.seed, "strategy")
        self.hosts = {
            machine.name: Engine(
                machine.name,
                machine.capacity.cpu_millicores,
                machine.capacity.memory_bytes,
                labels=machine.attributes,
            )
            for machine in workload.machines
        }
        """Name → the actual state of the host."""
        self.known = dict(self.hosts)
        """Name → the state of the host as the manager knows it."""
        self.waiting: list[str] = []
        self.manager_up = True
        self.said: dict[str, str] = {}
        """Task → its last error message, which is not recorded twice in a row."""
        self.lives: dict[str, int] = dict.fromkeys(self.hosts, 0)
        """Host → its number of crashes and restarts, so that older processes know to stop."""
        self.manager_lives = 0
        self._update_frame()

    @property
    def now_us(self) -> int:
        """The simulated time in microseconds."""
        return int(self.env.now)

    # -- users -------------------------------------------------------------------------------------

    def arrive(self) -> Any:
        """Call `docker run` for each task of the arriving jobs."""
        for job in self.workload.jobs:
            yield self.env.timeout(max(0, job.arrival_ms * 1_000 - self.now_us))
            self.waiting.extend(job.task_names)
            self.scribe.submit(self.now_us, job)
            self._try_to_run(list(job.task_names))

    def try_again(self) -> Any:
        """Retry the failed commands of users."""
        while True:
            yield self.env.timeout(self.chosen["retry_every_ms"] * 1_000)
            self._try_to_run(list(self.waiting))

    def _try_to_run(self, tasks: list[str]) -> None:
        if self.manager_up and self.known:
            for task in tasks:
                self._handle_docker_run(task)
            return
        message = NO_HOST if self.manager_up else NO_MANAGER
        unreported_tasks = [task for task in tasks if self.said.get(task) != message]
        if unreported_tasks:
            self.said |= dict.fromkeys(unreported_tasks, message)
            self.scribe.note(
                self.now_us,
                "no_answer",
                self._job_of(unreported_tasks[0]).user,
                {"tasks": len(unreported_tasks), "message": message},
            )

    def _handle_docker_run(self, task: str, **detail: Any) -> bool:
        """Handle `docker run`: apply filters and strategy, then start the container or return an
        error.
        """
        job = self._job_of(task)
        request = self.build_run_request(task, job)
        rejections = verdicts(request, self.known.values())
        try:
            ranking = select(request, self.known.values(), self.chosen["strategy"], rng=self.rng)
        except SwarmError as error:
            self._record_refusal(task, str(error), rejections)
            return False
        engine = next((host for host in ranking if self.scribe.cluster.is_up(host.name)), None)
        if engine is None:  # the manager does not know yet that the host is gone
            self._record_refusal(
                task, f"{ranking[0].name} does not answer", {ranking[0].name: "no answer"}
            )
            return False
        self._start_container(task, job, request, engine.name, rejections, **detail)
        return True

    def _start_container(
        self,
        task: str,
        job: Job,
        request: Wanted,
        host: str,
        rejections: dict[str, str],
        **detail: Any,
    ) -> None:
        self.hosts[host] = put(request, self.hosts[host])
        self.known[host] = put(request, self.known[host])
        self.waiting.remove(task)
        self.said.pop(task, None)
        self.scribe.consider(
            task,
            {name: (reason, None) for name, reason in rejections.items() if name != host},
            chosen=host,
        )
        self._update_frame()
        self.scribe.place(self.now_us, task, job, host, **detail)
        if job.duration_ms is not None:
            self.env.process(self._run_container(task, job.duration_ms, host, self.lives[host]))

    def build_run_request(self, task: str, job: Job) -> Wanted:
        """Return the `docker run` request for a task."""
        constraints = tuple(f"{key}=={value}" for key, value in job.constraints.items())
        return Wanted(
            job.request.cpu_millicores,
            job.request.memory_bytes,
            name=task,
            image=job.name,
            labels={"user": job.user},
            constraints=constraints,
            reschedule=self.chosen["reschedule"],
        )

    def _record_refusal(self, task: str, message: str, rejections: dict[str, str]) -> None:
        """Record a failed command, unless its last attempt failed with the same message."""
        if self.said.get(task) == message:
            return
        self.said[task] = message
        self.scribe.consider(task, {name: (reason, None) for name, reason in rejections.items()})
        self.scribe.refuse(self.now_us, task, reasons_of(rejections.values()))

    def _run_container(self, task: str, duration_ms: int, host: str, incarnation: int) -> Any:
        yield self.env.timeout(duration_ms * 1_000)
        if self.lives[host] != incarnation:
            return
        end_container = remove if self.chosen["removes_finished"] else stop
        self.hosts[host] = end_container(task, self.hosts[host])
        if self.manager_up and host in self.known:
            self.known[host] = end_container(task, self.known[host])
        self._update_frame()
        self.scribe.finish(self.now_us, task)

    # -- failures ----------------------------------------------------------------------------------

    def happen(self, fault: Fault) -> Any:
        """Apply a planned fault."""
        yield self.env.timeout(fault.at_us)
        name = fault.arguments.node
        if name == MANAGER:
            if fault.kind == "crash" and self.manager_up:
                self._lose_manager()
            elif fault.kind == "restart" and not self.manager_up:
                yield from self._rebuild_manager()
        elif fault.kind == "crash" and self.scribe.cluster.is_up(name):
            yield from self._lose_host(name)
        elif fault.kind == "restart" and not self.scribe.cluster.is_up(name):
            self._return_host(name)

    def _lose_manager(self) -> None:
        self.manager_up = False
        self.manager_lives += 1
        self.known = {}
        self._update_frame()
        self.scribe.note(
            self.now_us,
            "manager_down",
            MANAGER,
            {"running": sum(1 for _ in self.scribe.cluster.placed())},
        )

    def _rebuild_manager(self) -> Any:
        """Rebuild the manager's state by reading the hosts one by one."""
        self.manager_up = True
        incarnation = self.manager_lives
        self._update_frame()
        self.scribe.note(self.now_us, "manager_up", MANAGER, {"known": 0})
        for name in self.hosts:
            yield self.env.timeout(self.chosen["refresh_ms"] * 1_000)
            if not self.manager_up or self.manager_lives != incarnation:
                return
            if self.scribe.cluster.is_up(name):
                self.known[name] = self.hosts[name]._replace(is_healthy=True)
                self._update_frame()
                self.scribe.note(
                    self.now_us,
                    "refresh",
                    name,
                    {"containers": len(self.hosts[name].containers), "known": len(self.known)},
                )

    def _lose_host(self, name: str) -> Any:
        lost_tasks = [placement.task for placement in self.scribe.cluster.on(name)]
        self.lives[name] += 1
        incarnation = self.lives[name]
        for task in lost_tasks:
            self.hosts[name] = stop(task, self.hosts[name])
        self._update_frame()
        self.scribe.machine_down(self.now_us, name, requeue=False)
        yield self.env.timeout(self.chosen["detect_ms"] * 1_000)
        if self.lives[name] != incarnation or not self.manager_up or name not in self.known:
            return
        self.known[name] = self.known[name]._replace(is_healthy=False, health=0)
        self._update_frame()
        detail = {
            "machine": name,
            "containers": len(lost_tasks),
            "policy": self.chosen["reschedule"],
        }
        self.scribe.note(self.now_us, "engine_lost", MANAGER, detail)
        if self.chosen["reschedule"] == "on-node-failure":
            self._reschedule_containers(name, lost_tasks)

    def _reschedule_containers(self, name: str, lost_tasks: list[str]) -> None:
        """Try once to reschedule each lost container, as Swarm's watchdog does. A container that
        fits nowhere stays on its old host, where it is stopped.
        """
        for task in lost_tasks:
            job = self._job_of(task)
            self.known[name] = remove(task, self.known[name])
            self.scribe.enqueue(task, job)
            self.waiting.append(task)
            if not self._handle_docker_run(task, rescheduled=True):
                self.waiting.remove(task)
                self.scribe.withdraw(task)
                self.known[name] = put(self.build_run_request(task, job), self.known[name])

    def _return_host(self, name: str) -> None:
        """Bring a host back up, with its containers stopped. Containers that run on a different
        host by now are removed.
        """
        self.lives[name] += 1
        for container in self.hosts[name].containers:
            if container.wanted.name in self.scribe.cluster:
                self.hosts[name] = remove(container.wanted.name, self.hosts[name])
        if self.manager_up:
            self.known[name] = self.hosts[name]._replace(is_healthy=True, health=100)
        self._update_frame()
        self.scribe.machine_up(self.now_us, name)

    # -- the trace ---------------------------------------------------------------------------------

    def _job_of(self, task: str) -> Job:
        return self.jobs[task.rpartition("/")[0]]

    def _update_frame(self) -> None:
        """Update the parts of the frame that are specific to Swarm: whether the manager is up, the
        hosts that it knows, and the stopped containers.
        """
        if not self.scribe.recorder.frames:
            return
        known_hosts = {
            name: {"containers": len(engine.containers), "healthy": engine.is_healthy}
            for name, engine in self.known.items()
        }
        stopped_counts = {
            name: sum(not container.is_running for container in engine.containers)
            for name, engine in self.hosts.items()
        }
        self.scribe.more = freeze(
            {
                "mode": "classic",
                "strategy": self.chosen["strategy"],
                "manager": self.manager_up,
                "known": known_hosts,
                "stopped": stopped_counts,
            }
        )
