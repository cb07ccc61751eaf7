"""Faults and clients that react to a run, written as SimPy processes. etcd uses this, too.

A generator cannot be saved. So the processes run in a rehearsal, and the run itself gets what they
did as script lines. Both have the same steps, because in both, the lines of one microsecond run
after its other events, in the order in which they were added.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Generator, Iterable, Mapping
from typing import Any, TypeAlias

import simpy

from k8sedu.limits import LINES
from k8sedu.loading.suggestions import did_you_mean
from k8sedu.raft.faults.orders import current_leader
from k8sedu.raft.parameters import check_steps
from k8sedu.raft.sim.driver import choose_invariants, schedule_faults
from k8sedu.raft.sim.pacing import Pacing
from k8sedu.raft.sim.world import World
from k8sedu.sim.agenda import AFTER_ALL
from k8sedu.sim.durations import Duration, read_duration_ms
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults
from k8sedu.sim.processes import Events, ProcessEnvironment, ProcessError
from k8sedu.sim.recorder import Recorder
from k8sedu.trace import Frozen, Step
from k8sedu.trace.step_kinds import KINDS


class Controls:
    """What a process can see and do: its second argument, `cluster`.

    >>> from k8sedu import raft
    >>> def crash_each_leader(env, cluster):
    ...     while True:
    ...         step = yield cluster.wait_for("become_leader")
    ...         yield env.timeout(100_000)  # microseconds
    ...         cluster.do(f"crash {step.actor}")
    >>> len(raft.simulate(size=5, processes=[crash_each_leader]).parameters.faults)
    3
    """

    def __init__(
        self, env: ProcessEnvironment, world: World, pacing: Pacing, parameters: Any
    ) -> None:
        self.nodes = tuple(world.servers)
        """The names of all servers."""
        self._env = env
        self._world = world
        self._pacing = pacing
        self._parameters = parameters
        self._faults: list[Fault] = list(parameters.faults)
        self._requests = _pick_requests(parameters.faults)
        self._step_kinds = sorted(KINDS[pacing.system])

    @property
    def leader(self) -> str | None:
        """The name of the running leader with the highest term, if any."""
        self._env.count_action()
        server = current_leader(self._world)
        return None if server is None else server.name

    def sleep(self, duration: Duration) -> simpy.Event:
        """Return a timeout of some milliseconds, or of a time such as "2s"."""
        return self._env.timeout((read_duration_ms(duration) or 0) * 1000)

    def wait_for(self, *kinds: str, actor: str | None = None, **detail: Any) -> simpy.Event:
        """Return an event whose value is the next step of one of these kinds, or of any kind if
        none is given. `actor` and `detail` narrow the choice, as in `Trace.where`.
        """
        for kind in kinds:
            if kind not in self._step_kinds:
                hint = did_you_mean(kind, self._step_kinds) or ", expected one such as 'commit'"
                raise ProcessError(f"no step has the kind {kind!r}{hint}")
        actors = (*self.nodes, *self._world.clients)
        if actor and actor not in actors:
            raise ProcessError(f"actor is {actor!r}, expected one of {', '.join(actors)}")

        def matches(step: Step) -> bool:
            has_kind = not kinds or step.kind in kinds
            return (
                has_kind and actor in (None, step.actor) and detail.items() <= step.detail.items()
            )

        return self._env.wait_for(matches)

    def do(self, script: OneOrMoreFaults) -> simpy.Event:
        """Add lines to the script. Without a time, they run as soon as the process yields.

        The returned event follows the last line, but not its answer: for that, use `ask`.
        """
        world = self._world
        system = self._pacing.system
        faults = read_faults(script, system, start_us=world.now_us)
        for fault in faults:
            if fault.at_us < world.now_us:
                raise ProcessError(f"{fault.format(system)!r} is in the past; leave out its time")
        LINES.check("the number of lines", len(self._faults) + len(faults))
        # An earlier request may have introduced a client that these lines name.
        faults_to_check = self._requests + faults
        self._parameters = self._parameters._replace(faults=faults_to_check).checked()
        self._requests = _pick_requests(faults_to_check)
        self._pacing.add_clients(world, self._parameters)
        self._faults += faults
        if world.checker is not None and (invariants := choose_invariants(faults)):
            world.checker.restrict(invariants)
        schedule_faults(world, self._pacing.kinds, faults)
        return self._env.timeout(max((fault.at_us - world.now_us for fault in faults), default=0))

    def ask(self, command: str) -> simpy.Event:
        """Send one request, such as "get a" or "x=4". The event's value is the step that ends it.

        In etcd, that is `client_reply` or `client_gives_up`. In Raft, it is the `commit` of the
        write, a refused `client_request`, or the step at which its leader loses office.
        """
        world = self._world
        faults = read_faults(command, self._pacing.system, start_us=world.now_us)
        if [fault.kind for fault in faults] != ["request"]:
            raise ProcessError(f"ask got {command!r}, expected one request; for a fault, use do")
        self.do(faults)
        reply = self._env.event()

        def await_reply(request: Fault) -> None:
            self._env.wait_for(self._pacing.match_reply(world, request), reply)

        # This call directly follows the line, so it sees where the request stands in a queue.
        world.after(faults[0].at_us - world.now_us, await_reply, faults[0], priority=AFTER_ALL)
        return reply


Process: TypeAlias = Callable[[simpy.Environment, Controls], Events]
Processes: TypeAlias = Process | Iterable[Process]


class _Announcer(Recorder):
    """A recorder that shows each step to the processes."""

    env: ProcessEnvironment

    def record(
        self, time_us: int, kind: str, actor: str, detail: Mapping[str, Any], frame: Frozen | None
    ) -> None:
        """Record a step, and announce it."""
        super().record(time_us, kind, actor, detail, frame)
        self.env.announce(self._steps[-1])


def add_process_lines(
    processes: Processes,
    pacing: Pacing,
    parameters: Any,
    *,
    seed: int,
    frames: bool,
    check: bool | None,
) -> tuple[Any, int]:
    """Rehearse a run with these processes. Return its parameters with their lines, and the time
    until which they took part.

    Raises:
        ProcessError: a process is not a generator function, or fails.
    """
    functions = _list_functions(processes)
    if not functions:
        return parameters, 0
    recorder = _Announcer(pacing.system, seed=seed, parameters=parameters.frozen(), frames=frames)
    check_steps(parameters, recorder.step_limit)
    checks = frames if check is None else check
    # An idle client causes no step, so the run itself has one only if a line needs it.
    world = pacing.create_world(pacing.with_client(parameters), recorder, seed=seed, checks=checks)
    env = ProcessEnvironment(world)
    recorder.env = env
    controls = Controls(env, world, pacing, parameters)
    for function in functions:
        events: Any = _run_process(function, env, controls)
        events.__name__ = getattr(function, "__name__", "process")  # for `Process.name`
        env.process(events)
    with recorder.running(parameters.duration_us, lambda: world.now_us):
        world.start()
        schedule_faults(world, pacing.kinds, parameters.faults)
        world.run(parameters.duration_us)
    # The world is not cleared, because the `finally` block of a waiting process may still use it.
    return parameters._replace(faults=tuple(controls._faults)).checked(), env.active_until_us


def _pick_requests(faults: Iterable[Fault]) -> tuple[Fault, ...]:
    """Return one request for each client or server that gets any."""
    by_node = {fault.arguments["node"]: fault for fault in faults if fault.kind == "request"}
    return tuple(by_node.values())


def _list_functions(processes: Any) -> list[Process]:
    is_list = isinstance(processes, Iterable) and not isinstance(processes, str)
    functions = []
    for function in processes if is_list else [processes]:
        try:
            inspect.signature(function).bind("env", "cluster")
        except (TypeError, ValueError):
            name = getattr(function, "__name__", function)
            raise ProcessError(
                f"processes has {name!r}, expected a function with the arguments (env, cluster)."
            ) from None
        functions.append(function)
    return functions


def _run_process(function: Process, env: ProcessEnvironment, controls: Controls) -> Events:
    events: object = function(env, controls)
    if not isinstance(events, Generator):
        name = getattr(function, "__name__", function)
        raise ProcessError(f"{name} has no `yield`, expected a generator function")
    yield from events
