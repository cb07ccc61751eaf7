"""One queue on its own, against a twin that works through each microsecond."""

from heapq import heappop, heappush
from itertools import count

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.kube.customers.records import StopRow
from k8sedu.kube.sim.queues import PodQueue, Request, Speed
from k8sedu.trace import Frozen

END_US = 500
SPEEDS = [Speed(), Speed(500), Speed(is_stalled=True), Speed(delay_us=7)]
EVENTS = st.dictionaries(
    st.integers(0, 200), st.one_of(st.integers(1, 20), st.sampled_from(SPEEDS)), max_size=12
)
"""Time → the work of a new request, or a new speed."""


class Clock:
    """An agenda of calls."""

    def __init__(self):
        self.now_us = 0
        self._calls = []
        self._numbers = count()

    def later(self, delay_us, action):
        """Plan a call."""
        assert delay_us >= 0
        heappush(self._calls, (self.now_us + delay_us, next(self._numbers), action))

    def run(self, until_us):
        """Make the calls up to and including a time."""
        while self._calls and self._calls[0][0] <= until_us:
            self.now_us, _, action = heappop(self._calls)
            action()
        self.now_us = until_us


class Visit(Request):
    """A request that notes what has become of it."""

    def __init__(self, clock, work_us):
        super().__init__(work_us, mean_us=10)
        self.clock = clock
        self.results = []

    def answer(self):
        """Note the time."""
        self.results.append(self.clock.now_us)

    def drop(self, cause):
        """Note the cause."""
        self.results.append(cause)


def list_answer_times(events):
    """Return when the twin answers each request, in the order of their arrival."""
    speed = Speed()
    works = []
    answer_times = []
    for now_us in range(END_US):
        event = events.get(now_us)
        if isinstance(event, Speed):
            speed = event
        elif event:
            works.append(1_000 * event)
        if works and not speed.is_stalled:
            works[0] -= speed.cpu_milli
            if works[0] <= 0:
                works.pop(0)
                answer_times.append(now_us + 1)
    return answer_times


def play_events(events):
    """Return the clock, the queue and its requests after the last event."""
    clock = Clock()
    queue = PodQueue(clock, "web", Speed())
    visits = []
    for now_us, event in sorted(events.items()):
        clock.run(now_us)
        if isinstance(event, Speed):
            queue.change_speed(event)
        else:
            visits.append(Visit(clock, event))
            queue.add(visits[-1])
    return clock, queue, visits


@given(EVENTS)
def test_a_queue_answers_when_the_twin_does(events):
    """A change of speed may round by a microsecond. All work counts as CPU time, once."""
    events = {now_us: event for now_us, event in events.items() if event != SPEEDS[-1]}
    events[201] = Speed()
    changes = sum(isinstance(event, Speed) for event in events.values())
    clock, queue, visits = play_events(events)
    clock.run(END_US)
    for visit, twin_us in zip(visits, list_answer_times(events), strict=True):
        assert visit.results == [pytest.approx(twin_us, abs=2 * changes - 2)]
    work_us = sum(visit.work_us for visit in visits)
    assert queue.measure_cpu_us() == pytest.approx(work_us, abs=2 * changes - 2)


@given(EVENTS, st.sampled_from(SPEEDS[:2]))
def test_the_predicted_wait_comes_true(events, speed):
    """A probe does not enter the queue, so it relies on this."""
    clock, queue, _ = play_events({**events, 201: speed})
    due_us = clock.now_us + queue.wait_us
    probe = Visit(clock, 0)
    queue.add(probe)
    clock.run(10 * END_US)
    assert probe.results == [due_us]


@given(EVENTS, st.integers(201, 260))
def test_each_request_is_answered_or_dropped_once(events, end_us):
    """Calls that were planned before the end do nothing after it."""
    clock, queue, visits = play_events(events)
    clock.run(end_us)
    unanswered = queue.length
    queue.end(StopRow(end_us, "web", "node-1", unanswered, Frozen()), "stopped")
    clock.run(END_US)
    assert all(len(visit.results) == 1 for visit in visits)
    assert [visit.results for visit in visits].count(["stopped"]) == unanswered
    assert queue.measure_cpu_us() <= end_us


def test_a_delayed_answer_leaves_the_thread_free_and_waits_out_a_stall():
    """Both requests are done after 4 µs, and the stall holds back only the second answer."""
    delayed = Speed(delay_us=7)
    events = {0: delayed, 1: 2, 2: 1, 10: delayed._replace(is_stalled=True), 30: delayed}
    clock, _, visits = play_events(events)
    clock.run(END_US)
    assert [visit.results for visit in visits] == [[10], [31]]
