"""Run thousands of trials on several processes or machines, always with the same result.

The trials of a curve are divided into blocks of fifty. The seed of a block depends only on (seed,
curve, number of the block), and results are collected in the order of the blocks. So the result is
the same with one process, eight, or a Dask cluster.

An executor is any object whose `submit(function, ...)` returns an object with `result()` and
`cancel()`.

Left out: retries after a worker is lost; Dask does that itself, and a broken process pool raises an
error.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any, NamedTuple, Protocol

from k8sedu.host.processes import choose_executor
from k8sedu.host.progress import counting
from k8sedu.language import Words

BLOCK_TRIALS = 50
MIN_PARALLEL_TRIALS = 2_000
"""Minimum number of trials for which starting processes saves time."""
MEASURING = Words("Measuring", "正在测量")
TRIALS = Words("trials", "次试验")


class Future(Protocol):
    """A result that is not available yet."""

    def result(self) -> Any:
        """Wait for the result."""

    def cancel(self) -> Any:
        """Cancel the call if it has not started."""


class Executor(Protocol):
    """An executor, such as a pool of concurrent.futures or a Dask client."""

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        """Schedule a call, and return a `Future`."""


class Block(NamedTuple):
    """Some trials of one curve, for one worker."""

    name: str
    number: int
    trials: int

    @property
    def first_trial(self) -> int:
        """The number of the block's first trial within the curve."""
        return self.number * BLOCK_TRIALS


def measure(
    function: Callable[..., list[Any]],
    jobs: Mapping[str, Any],
    *,
    trials: int,
    seed: int,
    executor: Executor | None = None,
    workers: int | None = None,
    progress: bool | None = None,
) -> dict[str, list[Any]]:
    """Call `function(block, job, seed=…)` for every block of every curve; return one result per
    trial, in order.

    >>> measure(_run_example_block, {"a": 2, "b": 3}, trials=3, seed=7)
    {'a': [14, 14, 14], 'b': [21, 21, 21]}
    """
    blocks = [block for name in jobs for block in split_into_blocks(name, trials)]
    results: dict[str, list[Any]] = {name: [] for name in jobs}
    total = sum(block.trials for block in blocks)
    with _open_executor(executor, workers, blocks) as pool:
        futures = [pool.submit(function, block, jobs[block.name], seed=seed) for block in blocks]
        try:
            with counting(MEASURING, total, TRIALS, wanted=progress) as advance:
                for block, future in zip(blocks, futures, strict=True):
                    results[block.name] += future.result()
                    advance(block.trials)
        except BaseException:  # mostly for Ctrl-C: cancel the blocks that have not started
            for future in futures:
                future.cancel()
            raise
    return results


def split_into_blocks(name: str, trials: int) -> list[Block]:
    """Divide the trials of a curve into blocks.

    >>> [block.trials for block in split_into_blocks("12-24", 120)]
    [50, 50, 20]
    """
    starts = range(0, trials, BLOCK_TRIALS)
    return [
        Block(name, number, min(BLOCK_TRIALS, trials - start))
        for number, start in enumerate(starts)
    ]


def _run_example_block(block: Block, job: int, *, seed: int) -> list[int]:
    """A function for the example above."""
    return [job * seed] * block.trials


# -- executors ----------------------------------------------------------------------------------


class _LazyCall:
    """A call that runs when its result is requested, so that a single process can be interrupted
    immediately.
    """

    def __init__(self, call: Callable[[], Any]) -> None:
        self.result = call

    def cancel(self) -> None:
        """Do nothing: the call only runs on request."""


class _LocalExecutor:
    """The executor that uses this process."""

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> _LazyCall:
        return _LazyCall(lambda: fn(*args, **kwargs))


@contextmanager
def _open_executor(
    executor: Executor | None, workers: int | None, blocks: list[Block]
) -> Iterator[Executor]:
    """Yield the given executor, which stays open, a pool that is closed afterwards, or this
    process.
    """
    is_small = sum(block.trials for block in blocks) < MIN_PARALLEL_TRIALS
    with choose_executor(executor, workers=1 if is_small else workers, runs=len(blocks)) as pool:
        yield _LocalExecutor() if pool is None else pool
