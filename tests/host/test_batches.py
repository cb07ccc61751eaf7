"""The calls of a sweep keep their order, their errors and their warnings wherever they run."""

import random
import sys
import threading
import warnings
from concurrent.futures import Executor, Future
from contextlib import nullcontext
from types import SimpleNamespace

import numpy as np
import pytest

from k8sedu.host import batches
from k8sedu.host.batches import Grid, SweepError, call_all


class InlineExecutor(Executor):
    """Runs its first batches at once, and leaves the others waiting."""

    def __init__(self, capacity=10_000):
        self.capacity = capacity
        self.futures = []

    def submit(self, function, *arguments):
        """Return the future of a batch."""
        future = Future()
        if len(self.futures) < self.capacity:
            future.set_result(function(*arguments))
        self.futures.append(future)
        return future


def call_with(function, values, executor=None, workers=1):
    return call_all(
        Grid(function, {"n": values}), executor=executor, workers=workers, progress=False
    )


@pytest.mark.parametrize(("calls", "batch_count"), [(3, 3), (1_001, 501)])
def test_an_executor_gets_all_calls_in_at_most_a_thousand_batches(calls, batch_count):
    """The last batch may be shorter."""
    executor = InlineExecutor()
    assert call_with(dict, range(calls), executor) == [{"n": n} for n in range(calls)]
    assert len(executor.futures) == batch_count


def test_an_error_cancels_the_waiting_calls():
    """The user's executor stays open, and would work on."""
    executor = InlineExecutor(capacity=2)
    with pytest.raises(SweepError, match="n=0 failed: ZeroDivisionError"):
        call_with(lambda n: 1 / n, [1, 0, 2], executor)
    assert executor.futures[-1].cancelled()


def test_a_warning_counts_each_run_once():
    """It keeps its category, and names the first run."""

    def warn_often(n):
        for _ in range(n):
            warnings.warn("Too slow.", RuntimeWarning, stacklevel=1)

    with pytest.warns(RuntimeWarning) as caught:
        call_with(warn_often, range(3))
    assert [str(warning.message) for warning in caught] == [
        "Too slow (in 2 of 3 runs, first with n=1)."
    ]


@pytest.mark.parametrize(
    ("can_fork", "workers", "calls_left", "batch_count"),
    [
        (True, 2, 19, 0),
        (True, 2, 20, 20),
        (True, 2, 64, 16),
        (True, 4, 64, 32),
        (True, 1, 64, 0),
        (False, 2, 256, 0),
        (False, 2, 258, 43),
    ],
)
def test_workers_start_when_they_pay_off(monkeypatch, can_fork, workers, calls_left, batch_count):
    """Seven calls of 1/64 s fill the trial. Workers need over 0.3 s of work, or 4 s without fork.
    Each gets at least eight batches, of at most 0.1 s.
    """
    calls = []
    pool = InlineExecutor()
    monkeypatch.setattr(batches, "time", SimpleNamespace(monotonic=lambda: 9 + len(calls) / 64))
    monkeypatch.setattr(batches, batches.can_fork.__name__, lambda: can_fork)
    monkeypatch.setattr(
        batches,
        batches.choose_executor.__name__,
        lambda _, workers, runs: nullcontext(pool if workers > 1 else None),
    )
    values = list(range(7 + calls_left))
    assert call_with(lambda n: calls.append(n) or n, values, workers=workers) == values
    assert len(pool.futures) == batch_count


def test_an_error_from_a_worker_keeps_the_users_lines():
    """A traceback does not survive the way back."""

    def invert(n):
        return 1 / n

    with pytest.raises(SweepError) as caught:
        call_with(lambda n: 2 * invert(n), [0], InlineExecutor())
    notes = "\n".join(caught.value.__notes__)
    assert "2 * invert(n)" in notes
    assert "return 1 / n" in notes
    assert "failed" not in notes


def test_a_result_that_cannot_be_pickled_names_its_call():
    """The results before it were fine."""
    with pytest.raises(SweepError, match=r"with n=1, .* cannot be sent"):
        call_with(lambda n: n and threading.Lock(), [0, 1], InlineExecutor())


def test_a_warning_that_is_an_error_comes_after_all_calls():
    """The user's filters apply to the summary, and not to each call."""
    with warnings.catch_warnings(action="error"), pytest.raises(UserWarning, match="2 of 2 runs"):
        call_with(lambda n: warnings.warn("Too slow.", stacklevel=1), [0, 1])


def test_calls_that_seed_the_global_generator_are_sent(monkeypatch):
    """Only the last call of the trial is repeated to find that out."""
    seeds = []
    monkeypatch.setattr(batches, "time", SimpleNamespace(monotonic=lambda: 5 * len(seeds)))
    monkeypatch.setattr(
        batches, batches.choose_executor.__name__, lambda *_, **__: nullcontext(InlineExecutor())
    )
    random.seed(0)
    call_with(lambda n: seeds.append(n) or random.seed(n), [1, 2, 3], workers=2)
    assert seeds == [1, 1]


def test_no_workers_start_for_short_work(monkeypatch):
    """The trial ends at 0.1 s, and the other two calls would take only 0.2 s."""
    requests = []
    monkeypatch.setattr(batches, "time", SimpleNamespace(monotonic=iter([0, 0.1, 0.1]).__next__))
    monkeypatch.setattr(
        batches,
        batches.choose_executor.__name__,
        lambda _, **request: nullcontext(requests.append(request)),
    )
    call_with(dict, range(3), workers=2)
    assert requests == [{"workers": 1, "runs": 2}]


def test_calls_need_no_global_generator_of_numpy(monkeypatch):
    """NumPy loads that module only when a program uses it."""
    monkeypatch.delitem(sys.modules, "numpy.random", raising=False)
    assert call_with(dict, [1]) == [{"n": 1}]


def test_another_bit_generator_of_numpy_causes_no_warning(monkeypatch):
    """Only the default one has a state in the legacy format."""
    monkeypatch.setitem(sys.modules, "numpy.random", np.random.RandomState(np.random.PCG64(0)))
    with warnings.catch_warnings(action="error"):
        assert call_with(dict, [1]) == [{"n": 1}]
