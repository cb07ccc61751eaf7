"""Tests for runs with several processes: the results are the same, and an interrupt stops
everything.
"""

import multiprocessing
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

import pytest

from k8sedu.workload import packing, readers, specimens

SMALL = readers.read(*specimens.paths(specimens.OPENB)).workload


def test_an_executor_computes_and_stays_open() -> None:
    """A pool of threads gives the same results as this process, and can be used afterwards."""
    with ThreadPoolExecutor(2) as pool:
        there = packing.trials(SMALL, policies=["fgd", "random"], seeds=range(3), executor=pool)
        assert pool.submit(len, "open").result() == 4
    assert there == packing.trials(SMALL, policies=["fgd", "random"], seeds=range(3), workers=1)


class Interrupted:
    """An executor that is interrupted during the second run."""

    def __init__(self) -> None:
        self.cancelled: list[bool] = []
        self.calls = 0

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        """Return the call; the second result raises an interrupt, and later ones are never
        requested.
        """
        self.calls += 1
        future: Future[Any] = Future()
        if self.calls == 1:
            future.set_result(fn(*args, **kwargs))
        if self.calls == 2:
            future.set_exception(KeyboardInterrupt())
        future.add_done_callback(lambda done: self.cancelled.append(done.cancelled()))
        return future


def test_what_has_not_started_need_not_start() -> None:
    """The interrupt is passed on, and all other runs are cancelled."""
    executor = Interrupted()
    with pytest.raises(KeyboardInterrupt):
        packing.trials(SMALL, policies=["random"], seeds=range(4), executor=executor)
    assert executor.cancelled.count(True) == 2


def test_an_interrupt_leaves_no_process_behind(monkeypatch: pytest.MonkeyPatch) -> None:
    """Long runs are stopped at once."""

    def interrupt(*_: object, wanted: object) -> object:
        raise KeyboardInterrupt

    monkeypatch.setattr("k8sedu.workload.packing.sim.collect_with_progress", interrupt)
    with pytest.raises(KeyboardInterrupt):
        packing.trials(SMALL, policies=["fgd"], load=20_000, seeds=range(4), workers=2)
    assert multiprocessing.active_children() == []
