"""Choose a time for each line of a Raft or etcd script that has none, such as `crash leader`.

Such a line follows the previous one after a short gap. If it needs a leader, it also waits for one.
A rehearsal without frames finds these times, and the run stores them, so that it can be saved and
forked like any other.
"""

from collections.abc import Callable
from typing import Any, NamedTuple

from k8sedu.errors import warn_user
from k8sedu.raft.faults.buttons import MEMBERSHIP_CHANGES
from k8sedu.raft.faults.orders import current_leader
from k8sedu.raft.faults.roles import ROLES, GroupFaults
from k8sedu.raft.parameters import check_steps
from k8sedu.raft.sim.driver import schedule_faults
from k8sedu.raft.sim.world import World
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults, script_lines
from k8sedu.sim.grammar import has_time
from k8sedu.sim.recorder import Recorder
from k8sedu.trace import Step, Trace

MAX_WAIT_TIMEOUTS = 5
"""After this many of the longest election timeouts, a line stops waiting and runs anyway."""


class Pacing(NamedTuple):
    """What a system provides so that its scripts can leave out times."""

    system: str
    kinds: GroupFaults
    create_world: Callable[..., World]
    gap_us: int
    """The time between two lines, and between two checks whether a line can run."""
    margin_ms: Callable[[Fault], float]
    """Returns how long a run must go on after a line to show its consequences."""
    match_reply: Callable[[Any, Fault], Callable[[Step], bool]]
    """`(world, request)`, called just after that line has run; returns the test for its reply."""
    is_busy: Callable[[Any], bool] = lambda _: False
    """Returns whether an earlier command of the script still waits for its answer in a world."""
    with_client: Callable[[Any], Any] = lambda parameters: parameters
    """Returns parameters with the client that a script's commands need, if they need one."""
    add_clients: Callable[[Any, Any], None] = lambda _world, _parameters: None
    """`(world, parameters)`; gives a running world the clients that new lines have named."""

    def add_script(
        self, script: OneOrMoreFaults, parameters: Any, *, seed: int, prolongs: bool
    ) -> Any:
        """Return checked parameters with these lines; if it `prolongs`, the run covers them."""
        new_faults = self.read_script(script, parameters, seed=seed)
        ends_us = [fault.end_us + round(self.margin_ms(fault) * 1000) for fault in new_faults]
        if prolongs:
            parameters = parameters._replace(duration_us=max([parameters.duration_us, *ends_us]))
        return parameters._replace(faults=parameters.faults + new_faults).checked()

    def read_script(
        self, script: OneOrMoreFaults, parameters: Any, *, seed: int, start_us: int = 0
    ) -> tuple[Fault, ...]:
        """Return the faults of a script that is added to a run with these parameters.

        Raises:
            FaultError, CommandError: a line is not valid for this run.
        """
        lines = script_lines(script)
        provisional_faults = read_faults(lines, self.system, start_us=start_us)
        if all(map(_is_timed, lines)):
            return provisional_faults
        # These times are provisional. With them, the script can be checked before the rehearsal.
        end_us = max(parameters.duration_us, *(fault.at_us for fault in provisional_faults))
        full_parameters = parameters._replace(
            faults=parameters.faults + provisional_faults, duration_us=end_us
        )
        full_parameters = full_parameters.checked()
        recorder = Recorder(
            self.system, seed=seed, parameters=full_parameters.frozen(), frames=False
        )
        check_steps(full_parameters, recorder.step_limit)
        world = self.create_world(full_parameters, recorder, seed=seed, checks=False)
        max_wait_us = (
            MAX_WAIT_TIMEOUTS * full_parameters.config.election_ticks_max * full_parameters.tick_us
        )
        with recorder.running(end_us):
            world.start()
            schedule_faults(world, self.kinds, parameters.faults)
            faults = self._rehearse_script(world, lines, start_us=start_us, max_wait_us=max_wait_us)
        world.clear()
        return faults

    def _rehearse_script(
        self, world: World, lines: list[Fault | str], *, start_us: int, max_wait_us: int
    ) -> tuple[Fault, ...]:
        """Run the world until every line has its time."""
        faults_by_line: dict[int, tuple[Fault, ...]] = {}
        # The number of a line → the time of its next attempt, and the time of its first.
        waiting = {} if _is_timed(lines[0]) else {0: (start_us, start_us)}

        def plan(number: int, faults: tuple[Fault, ...]) -> None:
            """Schedule a line, and let the next one start waiting if it has no time."""
            faults_by_line[number] = faults
            schedule_faults(world, self.kinds, faults)
            if number + 1 < len(lines) and not _is_timed(lines[number + 1]):
                next_us = faults[0].at_us + self.gap_us
                waiting[number + 1] = next_us, next_us

        for number, line in enumerate(lines):
            if _is_timed(line):
                plan(number, read_faults([line], self.system))
        while waiting:
            number = min(waiting, key=waiting.__getitem__)
            now_us, first_us = waiting.pop(number)
            world.run(now_us)
            faults = read_faults([lines[number]], self.system, start_us=now_us)
            if now_us - first_us >= max_wait_us or self._can_run(world, faults):
                plan(number, faults)
            else:
                waiting[number] = now_us + self.gap_us, first_us
        return tuple(fault for number in sorted(faults_by_line) for fault in faults_by_line[number])

    def _can_run(self, world: World, faults: tuple[Fault, ...]) -> bool:
        if self.is_busy(world):
            return False
        return current_leader(world) is not None or not any(map(self._needs_leader, faults))

    def _needs_leader(self, fault: Fault) -> bool:
        if fault.kind in ("restart", "resume"):
            # `restart leader` means the server that was the leader; no other has to lead now.
            return False
        names_role = any(name in ROLES for name in fault.names(self.system))
        return names_role or fault.kind in ("request", "transfer", *MEMBERSHIP_CHANGES)


def warn_of_vacant_roles(trace: Trace) -> None:
    """Warn the caller of `simulate` about the first line that named a role which no server had."""
    for line in trace.script:
        _, outcome = line.outcomes[-1]
        if (role := outcome.values.get("role")) in ROLES:
            warn_user(
                f"{line.text!r} did nothing, because there was no {role} at"
                f" {line.time_us / 1000:g} ms; a line without a time waits for the election."
            )
            return


def _is_timed(line: Fault | str) -> bool:
    return isinstance(line, Fault) or has_time(line)
