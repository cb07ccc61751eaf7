"""Faults and clients that react to a run, written as SimPy processes. etcd uses this, too.

The rehearsal (`k8sedu.sim.rehearsal`) has the steps of the run, because in both, the lines of one
microsecond run after its other events, in the order in which they were added.
"""

from collections.abc import Iterable
from typing import Any

import simpy

from k8sedu.raft.faults.orders import current_leader
from k8sedu.raft.parameters import check_steps
from k8sedu.raft.sim.driver import choose_invariants, schedule_faults
from k8sedu.raft.sim.pacing import Pacing
from k8sedu.raft.sim.world import World
from k8sedu.sim.agenda import AFTER_ALL
from k8sedu.sim.faults import Fault, read_faults
from k8sedu.sim.processes import ProcessEnvironment, ProcessError
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.rehearsal import BaseControls, Processes, Rehearsal, list_functions, rehearse


class Controls(BaseControls):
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

    _LINE_DELAY_US = 0
    _EXAMPLE_KIND = "commit"

    def __init__(
        self, env: ProcessEnvironment, world: World, pacing: Pacing, parameters: Any
    ) -> None:
        super().__init__(env, pacing.system, parameters.faults, parameters.duration_us)
        self.nodes = tuple(world.servers)
        """The names of all servers."""
        self._world = world
        self._pacing = pacing
        self._parameters = parameters
        self._requests = _pick_requests(parameters.faults)

    @property
    def leader(self) -> str | None:
        """The name of the running leader with the highest term, if any."""
        self._env.count_action()
        server = current_leader(self._world)
        return None if server is None else server.name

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

    def _list_actors(self) -> tuple[str, ...]:
        return (*self.nodes, *self._world.clients)

    def _schedule_lines(self, faults: tuple[Fault, ...]) -> None:
        world = self._world
        # An earlier request may have introduced a client that these lines name.
        faults_to_check = self._requests + faults
        self._parameters = self._parameters._replace(faults=faults_to_check).checked()
        self._requests = _pick_requests(faults_to_check)
        self._pacing.add_clients(world, self._parameters)
        if world.checker is not None and (invariants := choose_invariants(faults)):
            world.checker.restrict(invariants)
        schedule_faults(world, self._pacing.kinds, faults)


def add_process_lines(
    processes: Processes,
    pacing: Pacing,
    parameters: Any,
    *,
    seed: int,
    frames: bool,
    check: bool | None,
) -> tuple[Any, Rehearsal]:
    """Rehearse a run with these processes. Return its parameters with their lines, too.

    Raises:
        ProcessError: a process is not a generator function, or fails.
    """
    functions = list_functions(processes)
    if not functions:
        return parameters, Rehearsal(parameters.faults)
    recorder = Recorder(pacing.system, seed=seed, parameters=parameters.frozen(), frames=frames)
    check_steps(parameters, recorder.step_limit)
    checks = frames if check is None else check
    # An idle client causes no step, so the run itself has one only if a line needs it.
    world = pacing.create_world(pacing.with_client(parameters), recorder, seed=seed, checks=checks)

    def run_world() -> None:
        world.start()
        schedule_faults(world, pacing.kinds, parameters.faults)
        world.run(parameters.duration_us)

    controls = Controls(ProcessEnvironment(world), world, pacing, parameters)
    rehearsal = rehearse(functions, controls, recorder, run_world)
    # The world is not cleared, because the `finally` block of a waiting process may still use it.
    return parameters._replace(faults=rehearsal.faults).checked(), rehearsal


def _pick_requests(faults: Iterable[Fault]) -> tuple[Fault, ...]:
    """Return one request for each client or server that gets any."""
    by_node = {fault.arguments["node"]: fault for fault in faults if fault.kind == "request"}
    return tuple(by_node.values())
