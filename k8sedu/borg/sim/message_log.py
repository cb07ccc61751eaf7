"""The messages between the users, the scheduler, the master and the Borglets of a run.

Most of them have no step, so the run is repeated with an observer. Only an order to a Borglet takes
time in our model. All other messages arrive in the instant in which they are sent.

Left out: the messages among the replicas, which are those of `k8sedu.raft`.
"""

import json
from collections import deque
from collections.abc import Mapping
from typing import Any

from k8sedu.borg.machine.borglet import Report
from k8sedu.borg.messages import Instant, Message
from k8sedu.borg.sim import call_of, read_call
from k8sedu.borg.sim.driver import make_recorder
from k8sedu.borg.sim.observer import Observer
from k8sedu.borg.sim.settings import Settings
from k8sedu.borg.sim.users import RETRY_US
from k8sedu.borg.sim.world import World
from k8sedu.sim.reruns import DifferentPastError
from k8sedu.trace import Step, Trace
from k8sedu.workload.jobs import Workload


def list_messages(run: Trace) -> list[Message]:
    """Return the messages of a run in the order of their sending.

    >>> from k8sedu import borg
    >>> messages = list_messages(borg.simulate(duration="3s"))
    >>> list(dict.fromkeys(message.kind for message in messages))
    ['poll', 'report', 'forward', 'update', 'submit', 'assign', 'start']

    Raises:
        DifferentPastError: the run cannot be repeated.
    """
    try:
        workload, settings = read_call(call_of(run))
    except DifferentPastError as error:
        raise DifferentPastError(
            f"k8sedu repeats a run to find its messages, but {error}"
        ) from None
    log = _MessageLog(workload, settings, seed=run.seed)
    log.run()
    return log.messages


class _MessageLog(Observer):
    """Runs a cell, and notes its messages."""

    def __init__(self, workload: Workload, settings: Settings, *, seed: int) -> None:
        self.messages: list[Message] = []
        self._recorder = make_recorder(workload, settings, seed=seed, frames=False)
        self._recorder.listener = self._see_step
        self._world = World(workload, settings, self._recorder, seed=seed, observer=self)
        self._orders_in_transit: deque[int] = deque()
        """Their positions in `messages`."""
        self._last_tries_us: dict[str, int] = {}
        """A user's change → when it was last sent."""
        self._serial = 0

    def run(self) -> None:
        world = self._world
        with self._recorder.running(world.settings.duration_ms * 1_000, lambda: world.now_us):
            world.run()

    def see_proposal(self, line: str, *, is_lost: bool) -> None:
        change = json.loads(line)
        # The master itself proposes the other kinds of changes.
        if change["do"] in ("submit", "cancel"):
            now = self._read_clock()
            is_retry = self._last_tries_us.get(line) == now.time_us - RETRY_US
            self._last_tries_us[line] = now.time_us
            jobs = change.get("jobs") or [change["job"][0]]
            request = Message(change["do"], "", {"jobs": tuple(jobs)}, now, now, is_lost, is_retry)
            self.messages.append(request)
        elif change["do"] == "place":
            content = {name: change[name] for name in ("task", "machine", "victims")}
            self._add_message("assign", "", content, is_lost=is_lost)

    def see_order(self, kind: str, task: str, machine: str) -> None:
        self._orders_in_transit.append(len(self.messages))
        self.messages.append(Message(kind, machine, {"task": task}, self._read_clock(), None))

    def see_delivery(self, *, is_lost: bool) -> None:
        position = self._orders_in_transit.popleft()
        order = self.messages[position]
        self.messages[position] = order._replace(ended=self._read_clock(), is_lost=is_lost)

    def see_poll(self, machine: str, report: Report | None) -> None:
        self._add_message("poll", machine, {}, is_lost=report is None)
        if report is not None:
            self._add_message("report", machine, {"lines": report.items})

    def _see_step(self, step: Step) -> None:
        """Note the messages that a step itself records."""
        detail = step.detail
        if step.kind == "fetch":
            self._add_message("update", "", detail)
        elif step.kind == "kill_duplicate":
            self._add_message("stop", step.actor, {"task": detail.task})
        elif step.kind == "poll" and detail["lines"]:
            self._add_message("forward", "", {"lines": detail["lines"]})

    def _add_message(
        self, kind: str, machine: str, content: Mapping[str, Any], *, is_lost: bool = False
    ) -> None:
        now = self._read_clock()
        self.messages.append(Message(kind, machine, content, now, now, is_lost))

    def _read_clock(self) -> Instant:
        self._serial += 1
        return Instant(self._world.now_us, len(self._recorder), self._serial)
