"""A node of swarm mode: it starts and stops containers according to its latest assignments, reports
their states, and sends a heartbeat every five seconds.

A node needs managers only for new assignments. Without a leader, it keeps its containers running,
stores its reports, and looks for a leader. The next leader gets all stored reports.

Source: moby/swarmkit, agent/agent.go, session.go (backoff) and manager/dispatcher (heartbeats every
5 s ± 0.5 s).
Left out: the download of images. Preparing a container takes a fixed time.
"""

from random import Random
from typing import Any, Protocol

import simpy

from k8sedu.swarm.mode.manager import HEARTBEAT_MS, Manager
from k8sedu.swarm.mode.task import STATES, Task

EPSILON_MS = 500
BACKOFF_MS = (100, 1_000)
REPLY_US = (400, 1_500)


class AgentContext(Protocol):
    """The parts of the cluster that a node uses."""

    env: simpy.Environment
    manager: Manager | None
    chosen: dict[str, Any]
    """The settings of the run."""

    def kick(self, delay_us: int = 0) -> None:
        """Make the leader process its input."""

    def stopped(self, task: Task, state: str, message: str) -> None:
        """Called when a container has ended, for any reason."""

    def running(self, task: Task) -> None:
        """Called when a container has started."""


class Container:
    """A container on a node, with the latest version of its task that the node knows."""

    def __init__(self, task: Task, env: simpy.Environment) -> None:
        self.task = task
        self.news = env.event()
        """Fires when the desired state changes."""
        self.runs = False


class Agent:
    """One node."""

    def __init__(self, name: str, around: AgentContext, rng: Random) -> None:
        self.name = name
        self.around = around
        self.rng = rng
        self.is_up = True
        self.life = 1
        """Incremented at each crash and restart, so that older processes know to stop."""
        self.containers: dict[str, Container] = {}
        self.unsent: dict[str, tuple[str, str]] = {}
        self.over: dict[str, None] = {}
        """Tasks that have ended on this node. A late order cannot start these tasks again."""

    # -- messages to the managers ------------------------------------------------------------------

    def call(self) -> Any:
        """Find a leader and send it heartbeats."""
        incarnation = self.life
        last_manager = None
        while self.is_up and self.life == incarnation:
            manager = self.around.manager
            if manager is None:
                last_manager = None
                yield self._sleep_us(self.rng.randint(*BACKOFF_MS) * 1_000)
                continue
            if manager is not last_manager:
                last_manager = manager
                yield self._sleep_us(self.rng.randint(*BACKOFF_MS) * 1_000)
                if self.around.manager is not manager or self.life != incarnation or not self.is_up:
                    continue
            manager.heartbeat(self.name, now_ms=self._now_ms)
            self._send_reports()
            self.around.kick()
            yield self._sleep_us((HEARTBEAT_MS + self.rng.randint(-EPSILON_MS, EPSILON_MS)) * 1_000)

    def report(self, task_id: str, state: str, message: str) -> None:
        """Report a task's state to the leader, or store the report until there is one."""
        self.unsent[task_id] = (state, message)
        self._send_reports()

    def _send_reports(self) -> None:
        manager = self.around.manager
        if manager is None or not self.is_up:
            return
        for task_id, (state, message) in self.unsent.items():
            manager.report(task_id, state, message)
        if self.unsent:
            self.unsent = {}
            self.around.kick(self.rng.randint(*REPLY_US))

    # -- assignments -------------------------------------------------------------------------------

    def receive_assignment(self, task: Task) -> None:
        """Handle a new desired state for a task on this node."""
        if not self.is_up or task.task_id in self.over or task.is_over:
            return
        container = self.containers.get(task.task_id)
        if container is None:
            if task.is_wanted:
                container = self.containers[task.task_id] = Container(task, self.around.env)
                self.around.env.process(self._run_container(container, self.life))
            else:
                self._end_task(task, "shutdown", "shutdown")
            return
        if container.task.desired != task.desired:
            container.task = task
            change_event = container.news
            container.news = self.around.env.event()
            change_event.succeed()

    def crash(self) -> None:
        """Simulate the failure of the machine, which ends all its containers."""
        self.is_up = False
        self.life += 1
        for task_id in self.containers:
            self.over[task_id] = None
        self.containers.clear()
        self.unsent.clear()

    def restart(self, assigned: list[Task]) -> None:
        """Restart the machine. The node then reports that all tasks assigned to it have ended."""
        self.is_up = True
        self.life += 1
        for task in assigned:
            self.over[task.task_id] = None
            failure_state = "failed" if STATES[task.state] >= STATES["starting"] else "rejected"
            state = failure_state if task.is_wanted else "shutdown"
            self.unsent[task.task_id] = (state, "the node was restarted")
        self.around.env.process(self.call())

    # -- a container -------------------------------------------------------------------------------

    def _run_container(self, container: Container, incarnation: int) -> Any:
        """Run a container, from the acceptance of its task to its end, according to the desired
        state.
        """
        spec = container.task.spec
        settings = self.around.chosen
        for state, time_ms in (
            ("accepted", 10),
            ("preparing", settings["prepare_ms"]),
            ("ready", 0),
        ):
            self._enter_state(container, state)
            if not (yield from self._wait_unless_stopped(container, incarnation, time_ms)):
                return
        while container.task.desired == "ready":
            if not (yield from self._wait_unless_stopped(container, incarnation, None)):
                return
        self._enter_state(container, "starting")
        if not (yield from self._wait_unless_stopped(container, incarnation, settings["start_ms"])):
            return
        container.runs = True
        self._enter_state(container, "running")
        self.around.running(container.task)
        endings = [
            (time_ms, state)
            for time_ms, state in ((spec.fails_after_ms, "failed"), (spec.runs_ms, "complete"))
            if time_ms is not None
        ]
        time_ms, state = min(endings, default=(None, ""))
        if (yield from self._wait_unless_stopped(container, incarnation, time_ms)):
            message = "task: non-zero exit (1)" if state == "failed" else "finished"
            self._end_task(container.task, state, message)

    def _wait_unless_stopped(
        self, container: Container, incarnation: int, time_ms: int | None
    ) -> Any:
        """Wait for `time_ms` or, if it is None, until the desired state changes. Return False if
        the container has ended in the meantime.
        """
        env = self.around.env
        due_us = None if time_ms is None else int(env.now) + time_ms * 1_000
        while container.task.is_wanted:
            events = [container.news]
            if due_us is not None:
                events.append(env.timeout(max(0, due_us - int(env.now))))
            old_desired = container.task.desired
            yield env.any_of(events)
            if self.life != incarnation:
                return False
            task = container.task
            is_due = int(env.now) >= due_us if due_us is not None else task.desired != old_desired
            if is_due and task.is_wanted:
                return True
        if self.life != incarnation:
            return False
        if container.runs:
            spec = container.task.spec
            yield env.timeout(min(spec.stop_ms, spec.stop_grace_ms) * 1_000)
            if self.life != incarnation:
                return False
        self._end_task(container.task, "shutdown", "shutdown")
        return False

    def _enter_state(self, container: Container, state: str) -> None:
        container.task = container.task._replace(state=state)
        self.report(container.task.task_id, state, MESSAGES.get(state, state))

    def _end_task(self, task: Task, state: str, message: str) -> None:
        self.containers.pop(task.task_id, None)
        self.over[task.task_id] = None
        self.around.stopped(task, state, message)
        self.report(task.task_id, state, message)

    # -- time --------------------------------------------------------------------------------------

    @property
    def _now_ms(self) -> int:
        return int(self.around.env.now) // 1_000

    def _sleep_us(self, delay_us: int) -> Any:
        return self.around.env.timeout(delay_us)


MESSAGES = {"running": "started"}
