"""The request queue of each Pod, in which customers, `curl` and HTTP probes wait.

A Pod serves one request at a time, in the order of arrival. It cannot tell that a client has given
up, so it finishes that request, too. A queue belongs to a container, and ends with it.

Queues are plain state with scheduled calls, because a checkpoint cannot restore a process. A call
cannot be canceled, so each one first checks that it is still due.

Source: M. Harchol-Balter, "Performance Modeling and Design of Computer Systems", chapter 13.
Left out: threads, a limit on the queue's length, and a probe with a port and a thread of its own.
"""

from collections import deque
from collections.abc import Callable
from functools import partial
from typing import NamedTuple, Protocol

from k8sedu.kube.customers.records import RefusalRow, StopRow
from k8sedu.kube.customers.snapshots import NO_TICKET
from k8sedu.trace import Frozen

ONE_THREAD = 1_000
"""The most CPU that a program with one thread can use, in thousandths."""


class Clock(Protocol):
    """The time of a cluster."""

    @property
    def now_us(self) -> int:
        """The simulated time."""
        ...

    def later(self, delay_us: int, action: Callable[[], object]) -> None:
        """Call `action` after a delay."""


class Speed(NamedTuple):
    """What slows a container down.

    >>> Speed(cpu_milli=500).stretch(10_000), Speed(500, answers_per_s=20).stretch(10_000)
    (20000, 50000)
    """

    cpu_milli: int = ONE_THREAD
    answers_per_s: int | None = None
    delay_us: int = 0
    """How long each answer takes after its work is done. Meanwhile, the next request is served."""
    spare_milli: int = ONE_THREAD
    """How much CPU the requests can add to the container's other usage, within its limit."""
    is_stalled: bool = False
    """Whether the container serves nothing at all."""

    def stretch(self, mean_us: int) -> int:
        """Return the average time of a request that needs this much CPU time on average."""
        limited_us = mean_us * ONE_THREAD // self.cpu_milli
        if not self.answers_per_s:
            return limited_us
        return max(limited_us, 1_000_000 // self.answers_per_s)


class Request:
    """A request in a queue. A subclass tells its client what has become of it."""

    __slots__ = ("duration_us", "is_abandoned", "mean_us", "work_us")

    def __init__(self, work_us: int, mean_us: int) -> None:
        self.work_us = work_us
        """The CPU time that this request needs."""
        self.mean_us = mean_us
        """The average for requests of its kind."""
        self.duration_us = 0
        """How long it takes at the speed of its Pod."""
        self.is_abandoned = False

    @property
    def ticket(self) -> int:
        """What identifies the request in a picture."""
        return NO_TICKET

    @property
    def is_lost(self) -> bool:
        """Whether its client has given up, and does not try again."""
        return self.is_abandoned

    def answer(self) -> None:
        """Handle the Pod's answer."""

    def drop(self, cause: str) -> None:
        """Handle the end of the container before it has answered."""


class PodQueue:
    """The requests that one container has accepted and not yet answered."""

    def __init__(self, clock: Clock, pod: str, speed: Speed) -> None:
        self.pod = pod
        self.speed = speed
        self.requests: deque[Request] = deque()
        """The requests whose work is not done. The first one is being served."""
        self.is_open = True
        """Whether the container accepts requests."""
        self.on_empty: Callable[[], None] | None = None
        """What to call when the last request is answered."""
        self.averaged_wait_us = 0
        """The backlog of `requests to`, which delays probes and each answer."""
        self.abandoned = 0
        """The number of unanswered requests whose clients have given up."""
        self.lost = 0
        """How many of those clients do not try again."""
        self.finished = 0
        self.wasted = 0
        """The number of finished requests whose clients had given up."""
        self.used_us = 0
        """The CPU time of the work until `_since_us`."""
        self.findings = Frozen()
        """What the kubelet has found out about the container since its first request."""
        self.refusal: RefusalRow | None = None
        """Why the queue is not open, although its container runs."""
        self.stop: StopRow | None = None
        """When and why the container has ended, once it has."""
        self._clock = clock
        self._since_us = clock.now_us
        """When the first request began or changed its speed, or when the container stalled."""
        self._busy_us = 0
        """The time spent on requests until then."""
        self._done_us = 0
        """When the first of the `requests` will be done."""
        self._free_us = 0
        """When the last one will be done."""
        self._answers: dict[Request, int] = {}
        """A request whose work is done → when its delayed answer is due."""

    @property
    def length(self) -> int:
        """The number of requests that are not yet answered."""
        return len(self.requests) + len(self._answers)

    @property
    def wait_us(self) -> int:
        """How long a new request would wait for its turn, without the time of a stall."""
        return self._free_us - self._working_time_us if self.requests else 0

    @property
    def service_us(self) -> tuple[int, int]:
        """When the work on the first request began and will be done, both at the current speed."""
        if not self.requests:
            return 0, 0
        return self._done_us - self.requests[0].duration_us, self._done_us

    @property
    def _working_time_us(self) -> int:
        """The container's own time, which stands still during a stall."""
        return self._since_us if self.speed.is_stalled else self._clock.now_us

    def measure_cpu_us(self) -> int:
        """Return the CPU time of all work so far, including the request that is being served."""
        elapsed_us = self._working_time_us - self._since_us
        if not self.requests or not elapsed_us:
            return self.used_us
        request = self.requests[0]
        work_us = request.work_us * elapsed_us // request.duration_us
        return self.used_us + min(work_us, self.speed.spare_milli * elapsed_us // ONE_THREAD)

    def measure_busy_us(self) -> int:
        """Return the time spent on requests so far, including the one that is being served."""
        return self._busy_us + (self._working_time_us - self._since_us if self.requests else 0)

    def set_averaged_wait(self, wait_us: int) -> None:
        """Set the backlog of `requests to`. A container that drains waits for its end, too."""
        self.averaged_wait_us = wait_us
        if self.on_empty is not None and self.stop is None and not wait_us:
            self.on_empty()

    def add(self, request: Request) -> None:
        """Put a request at the end of the queue."""
        self._set_duration(request)
        if not self.requests:
            self._free_us = self._working_time_us
            self._serve(request, request.duration_us)
        self._free_us += request.duration_us
        self.requests.append(request)

    def abandon(self, request: Request) -> None:
        """Note that the client of a request has given up. The request keeps its place."""
        request.is_abandoned = True
        self.abandoned += 1
        self.lost += request.is_lost

    def change_speed(self, speed: Speed) -> None:
        """Do the remaining work at another speed."""
        if speed == self.speed:
            return
        now_us = self._clock.now_us
        stall_us = now_us - self._working_time_us
        left_us = self._done_us - self._working_time_us
        self.used_us = self.measure_cpu_us()
        self._busy_us = self.measure_busy_us()
        self._since_us = now_us
        self.speed = speed
        for request, due_us in self._answers.items():
            self._delay_answer(request, due_us + stall_us)
        if not self.requests:
            return
        first = self.requests[0]
        old_duration_us = first.duration_us
        for request in self.requests:
            self._set_duration(request)
        self._serve(first, left_us * first.duration_us // max(old_duration_us, 1))
        total_us = sum(request.duration_us for request in self.requests)
        self._free_us = self._done_us + total_us - first.duration_us

    def end(self, stop: StopRow, cause: str) -> None:
        """Lose all requests, because the container is gone."""
        requests = [*self._answers, *self.requests]
        self.used_us = self.measure_cpu_us()
        self.requests.clear()
        self._answers.clear()
        self.abandoned = 0
        self.lost = 0
        self.is_open = False
        self.stop = stop
        for request in requests:
            if not request.is_abandoned:
                request.drop(cause)

    def _set_duration(self, request: Request) -> None:
        mean_us = request.mean_us
        request.duration_us = request.work_us * self.speed.stretch(mean_us) // mean_us

    def _serve(self, request: Request, left_us: int) -> None:
        self._since_us = self._working_time_us
        self._done_us = self._since_us + left_us
        self._clock.later(left_us, partial(self._finish_work, request))

    def _finish_work(self, request: Request) -> None:
        requests = self.requests
        if not (requests and requests[0] is request and self._is_due(self._done_us)):
            return
        self.used_us = self.measure_cpu_us()
        self._busy_us += self._done_us - self._since_us
        requests.popleft()
        if requests:
            self._serve(requests[0], requests[0].duration_us)
        if delay_us := self.speed.delay_us + self.averaged_wait_us:
            self._delay_answer(request, self._clock.now_us + delay_us)
        else:
            self._send_answer(request)

    def _delay_answer(self, request: Request, due_us: int) -> None:
        self._answers[request] = due_us
        self._clock.later(due_us - self._clock.now_us, partial(self._end_delay, request))

    def _end_delay(self, request: Request) -> None:
        if request in self._answers and self._is_due(self._answers[request]):
            del self._answers[request]
            self._send_answer(request)

    def _is_due(self, due_us: int) -> bool:
        return due_us == self._clock.now_us and not self.speed.is_stalled

    def _send_answer(self, request: Request) -> None:
        self.finished += 1
        if request.is_abandoned:
            self.abandoned -= 1
            self.lost -= request.is_lost
            self.wasted += 1
        else:
            request.answer()
        if self.on_empty is not None and not self.length:
            self.on_empty()
