"""The users of a cell, who submit and cancel jobs, and whose customers decide the jobs' usage."""

from collections.abc import Callable, Mapping
from functools import partial
from typing import Any, Protocol

import simpy

from k8sedu.borg.job_lines import NORMAL, read_usage, take_percent
from k8sedu.borg.master.borgmaster import encode_change, job_as_json
from k8sedu.borg.sim.machines import Machines
from k8sedu.borg.sim.masters import Masters
from k8sedu.sim.outcomes import no_effect, refuse, waiting
from k8sedu.sim.script_runner import NO_LINE, RunningLine
from k8sedu.sim.seeds import stream
from k8sedu.trace.script import Outcome
from k8sedu.workload.jobs import Job
from k8sedu.workload.resources import Resources

RETRY_US = 500_000
USED_PERCENT = (30, 90)
"""The range from which a job without a `usage` draws the share of its request that it uses."""


class UsedCell(Protocol):
    """The parts of a `World` that its users need."""

    seed: int
    masters: Masters
    machines: Machines
    opened: simpy.Event
    taken: dict[str, None]

    @property
    def now_us(self) -> int:
        """The simulated time."""

    def later(self, delay_us: int, action: Callable[[], object]) -> None:
        """Do something after a delay."""

    def note(self, kind: str, actor: str, detail: Mapping[str, Any]) -> None:
        """Record a step."""

    def check_quota(self, job: Job) -> str:
        """Return why a job exceeds its quota, or an empty text."""


def find_normal_usage(job: Job, seed: int) -> Resources:
    """Return what each task of a job uses unless a line changes that."""
    if job.usage is not None:
        return job.usage
    return take_percent(job.request, stream(seed, "usage", job.name).randint(*USED_PERCENT))


class Users:
    """Sends each request to the master again and again, until the master has committed it."""

    def __init__(self, cell: UsedCell) -> None:
        self._cell = cell
        self._changed_usage: dict[str, Resources] = {}
        self._open_requests: dict[str, RunningLine] = {}
        """A change that is not committed yet → the line that has asked for it."""

    def submit_job(self, job: Job, line: RunningLine = NO_LINE) -> Outcome:
        """Submit a job when it arrives, but not before the cell has had its first master."""
        cell = self._cell
        if cell.opened.processed:
            return self._admit_job(job, line)

        def await_arrival(_: simpy.Event) -> None:
            delay_us = max(0, job.arrival_ms * 1_000 - cell.now_us)
            cell.later(delay_us, partial(line.act, self._admit_job, job, line))

        cell.opened.callbacks.append(await_arrival)
        return waiting("no_master")

    def cancel_jobs(self, jobs: list[Job], line: RunningLine) -> Outcome:
        """Ask the master to end all tasks of these jobs."""
        names = [job.name for job in jobs if job.name in self._cell.taken]
        if not names:
            return no_effect("not_submitted")
        change = encode_change("cancel", jobs=names)
        if change in self._open_requests:
            return no_effect("unchanged")
        self._open_requests[change] = line
        return self._send_request(change)

    def close_request(self, change: str) -> RunningLine:
        """Stop sending a change, because it is committed. Return its line."""
        return self._open_requests.pop(change, NO_LINE)

    def find_usage(self, job: Job) -> Resources:
        """Return what each task of a job needs now."""
        return self._changed_usage.get(job.name) or find_normal_usage(job, self._cell.seed)

    def change_usage(self, job: Job, amount: str) -> bool:
        """Change what the tasks of a job need. Return False if that stays the same."""
        old = self.find_usage(job)
        if amount == NORMAL:
            self._changed_usage.pop(job.name, None)
        else:
            self._changed_usage[job.name] = read_usage(amount, limit=job.request, current=old)
        self._cell.machines.change_needs(job, self.find_usage(job))
        return self.find_usage(job) != old

    def _admit_job(self, job: Job, line: RunningLine) -> Outcome:
        if refusal := self._cell.check_quota(job):
            self._cell.note("refuse_job", job.user, {"job": job.name, "why": refusal})
            return refuse("over_quota")
        change = encode_change("submit", job=job_as_json(job))
        self._open_requests[change] = line
        return self._send_request(change, job)

    def _send_request(self, change: str, unreported_job: Job | None = None) -> Outcome:
        """Propose a change. A job gets a step the first time that it finds no master."""
        has_master = self._cell.masters.propose(change)
        if not has_master and unreported_job is not None:
            self._cell.note("no_master", unreported_job.user, {"job": unreported_job.name})
            unreported_job = None
        # A proposal is not enough, because the master may fail before it is committed.
        self._cell.later(RETRY_US, partial(self._repeat_request, change, unreported_job))
        return waiting("not_committed" if has_master else "no_master")

    def _repeat_request(self, change: str, unreported_job: Job | None) -> None:
        if change in self._open_requests:
            self._open_requests[change].act(self._send_request, change, unreported_job)
