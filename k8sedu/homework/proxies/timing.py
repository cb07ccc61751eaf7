"""Give each question its own time, and distinguish an endless answer from a busy machine.

Each request is charged to one budget, usually that of the question under test. The worker
interrupts a request at its limit. If that fails, as in a loop inside `sum`, this side kills the
worker, and `marking.conversation` runs the notebook again without the cell or the test.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from k8sedu.homework.proxies.link import Link, Rules
from k8sedu.homework.sandbox import Limits, Talk
from k8sedu.homework.sandbox.clock import PERIOD_S, Times
from k8sedu.homework.sandbox.inside.patience import BUSY_RATIO, LEAST_RATIO, PATIENCE_RATIO
from k8sedu.homework.sandbox.inside.run_queue import STRETCH_RATIO
from k8sedu.homework.sandbox.job import NOT_CHECKED, Refusal, make_refusal
from k8sedu.homework.sandbox.time_left import SPARE_RATIO, Account

OTHER_CELLS = "other cells"
"""The budget for all cells that a student has added, because there may be any number of them."""


class TimedLink(Link):
    """A link that enforces the time limits during one run of a notebook."""

    def __init__(
        self, talk: Talk, rules: Rules, folder: str, limits: Limits, account: Account
    ) -> None:
        super().__init__(talk.ask, rules, folder)
        self._limits = limits
        self._account = account
        self._budget_s = limits.wall_s * (1 + SPARE_RATIO)
        self._reserve_s = limits.wall_s * SPARE_RATIO
        """Time beyond the budget, so that the checks with quick answers still earn their points."""
        self._clock = talk.clock
        self._spent_s = dict(account.lost_s)
        self._timed_out: set[str] = set()
        self._budget = ""
        self._spent_before_step_s = 0.0
        self._step_start = self._request_start = self._clock.read()
        self._is_in_request = False
        self._wait_ratio = BUSY_RATIO
        self._alarm: tuple[float | None, float] = (None, BUSY_RATIO)
        """The worker's settings: a shorter limit, if any, and the factor for code that waits."""
        self.interruption: Refusal | None = None
        """Why this side has ended the run: a timeout, or `NOT_CHECKED` if the machine was busy."""
        talk.stop_when(self._is_overdue)

    @contextmanager
    def charge_to(self, budget: str, *, is_retry: bool) -> Iterator[None]:
        """Charge a cell or a test to a budget. In a retry, its code may wait much longer."""
        self._budget = budget
        self._spent_before_step_s = self._spent_s.get(budget, 0)
        self._wait_ratio = BUSY_RATIO * STRETCH_RATIO if is_retry else BUSY_RATIO
        self._step_start = self._clock.read()
        try:
            yield
        finally:
            self._update_spent_time()
            # Only a budget with a timeout carries its costs into later runs. So a correct answer
            # never pays for the runs that other answers cause.
            if budget in self._timed_out:
                self._account.lost_s[budget] = self._spent_s[budget]

    def _update_spent_time(self) -> float:
        """Return what the current budget has spent so far, and record it."""
        spent_s = self._spent_before_step_s + self._clock.measure_since(self._step_start).own_s
        if self._spent_before_step_s < self._budget_s <= spent_s:
            # However long the last call took, it leaves the reserve intact.
            spent_s = self._spent_before_step_s = self._budget_s
            self._step_start = self._clock.read()
        self._spent_s[self._budget] = spent_s
        return spent_s

    def _run_request(self, verb: str, arguments: Any, *, by_value: bool) -> dict[str, Any]:
        if self._is_in_request:  # the limit of the outer request applies
            return super()._run_request(verb, arguments, by_value=by_value)
        self._is_in_request = True
        self._request_start = self._clock.read()
        try:
            action = arguments[0] if verb == "lead" else ""
            name = arguments[1]["name"] if action == "call" else ""
            key = f"{self._budget}: {name}"
            self._set_alarm(self._choose_limit_s(action, key))
            reply = super()._run_request(verb, arguments, by_value=by_value)
            if self.interruption:  # the reply came too late to save the worker
                self.stop(self.interruption)
            if _reports_timeout(reply):
                self._confirm_timeout()
                self._timed_out.add(self._budget)
                if self._budget != OTHER_CELLS:  # one experiment says nothing about the next
                    self._account.slow_tests.add(key)
            return reply
        finally:
            self._is_in_request = False

    def _choose_limit_s(self, action: str, key: str) -> float | None:
        """Return the limit for the next request, or None if it has the usual one."""
        if self._is_syncing:  # a test's patches must be undone, even if it has no time left
            return None
        spent_s = self._update_spent_time()
        if spent_s >= self._budget_s + self._reserve_s and action != "cell":
            self._timed_out.add(self._budget)
            self.stop(
                make_refusal("time", f"longer than {self._budget_s:g} s for the whole question")
            )
        if spent_s >= self._budget_s:
            return self._limits.cell_s * LEAST_RATIO
        if key in self._account.slow_tests and action != "plain":
            usual_s = self._limits.call_s if action == "call" else self._limits.cell_s
            return usual_s * PATIENCE_RATIO
        return None

    def _set_alarm(self, limit_s: float | None) -> None:
        if self._alarm != (limit_s, self._wait_ratio):
            self._alarm = limit_s, self._wait_ratio
            super()._run_request("lead", ("alarm", *self._alarm), by_value=False)

    def _confirm_timeout(self) -> None:
        """End the run if the load has caused the timeout. To the worker, waiting for a thread or a
        test that gets no processor looks like sleeping.
        """
        times = self._clock.measure_since(self._request_start)
        limit_s = super()._run_request("lead", ("overslept",), by_value=False).get("report")
        if isinstance(limit_s, int | float) and is_starved(times, BUSY_RATIO * limit_s):
            self.interruption = NOT_CHECKED
            self.is_open = False
            self.stop(NOT_CHECKED)

    def _is_overdue(self) -> bool:
        """Return True if the worker has to be killed, and note the reason."""
        times = self._clock.measure_since(self._request_start)
        if times.cpu_s >= self._limits.cpu_s or times.own_s >= self._limits.wall_s:
            self.interruption = make_refusal("time")
            self._timed_out.add(self._budget)
        elif times.wall_s >= STRETCH_RATIO * self._limits.wall_s:
            self.interruption = NOT_CHECKED
        return self.interruption is not None

    def hang_up(self) -> None:
        """End the conversation. The worker has the time of one request to exit."""
        self.is_open = False
        self._request_start = self._clock.read()


def is_starved(times: Times, allowed_s: float) -> bool:
    """Return True if the load has left a request less than half of the time that it may wait.

    >>> is_starved(Times(30, queued_s=2), 30), is_starved(Times(30, queued_s=25), 30)
    (False, True)
    """
    return times.own_s + PERIOD_S < min(allowed_s, times.wall_s) / 2


def _reports_timeout(reply: dict[str, Any]) -> bool:
    match reply.get("stopped") or reply.get("report"):
        case {"reason": "time"} | ["time", _]:
            return True
    return False
