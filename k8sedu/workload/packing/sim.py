"""Packing runs over many seeds, on all processors.

A run depends only on its policy and its seed, and results are in the order of policies and seeds.
So it does not matter which process computes which run, or when. The order of the Pods and the
random choices of a policy come from separate streams, so two policies with the same seed get the
same Pods in the same order.

Left out: parallel work within one run, since each decision depends on the previous one.
"""

from collections.abc import Callable, Iterable, Mapping
from itertools import islice
from operator import length_hint
from typing import Any, Protocol

from k8sedu.host.processes import choose_executor
from k8sedu.host.progress import Task, collect_with_progress, task
from k8sedu.language import Words
from k8sedu.limits import LOAD, REPETITIONS, check_numbers
from k8sedu.sim.seeds import stream
from k8sedu.workload.jobs import Workload
from k8sedu.workload.packing.curve import Curve, Experiment
from k8sedu.workload.packing.policies import Policy

PACKING = Words("Packing", "正在装箱")
RUNS = Words("runs", "次运行")


class Executor(Protocol):
    """An executor, such as a pool of concurrent.futures or a Dask client."""

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        """Schedule a call, and return an object with `result()` and `cancel()`."""


def run(
    workload: Workload,
    *,
    policy: str = "bestfit",
    load: int = 130,
    seed: int = 42,
    progress: bool | None = None,
    more: Mapping[str, Callable[[], Policy]] = {},
) -> Curve:
    """Pack a workload once.

    `load` is in percent of the GPUs. `progress` shows the progress; by default, only after two
    seconds. `more` contains your own policies: name → class.

    Raises:
        PackingError: the policy does not exist, the load is not positive, or the workload has no
            GPUs.
    """
    return _pack_once(Experiment(workload, more), policy, load=load, seed=seed, progress=progress)


def trials(
    workload: Workload,
    *,
    policies: Iterable[str] = ("bestfit",),
    load: int = 130,
    seeds: Iterable[int] = range(42, 52),
    executor: Executor | None = None,
    workers: int | None = None,
    progress: bool | None = None,
    more: Mapping[str, Callable[[], Policy]] = {},
) -> list[Curve]:
    """Pack a workload once for each policy and each seed; results are in that order.

    Args:
        workload: machines with GPUs, and Pods.
        policies: names of `k8sedu.workload.packing.POLICIES`.
        load: total request of the Pods, in percent of the GPUs.
        seeds: one run each; the published results use 42 to 51.
        executor: a pool of concurrent.futures or a Dask client; it stays open. By default,
            processes are started as needed.
        workers: maximum number of processes; by default, one per processor.
        progress: whether to show the progress; by default, only after two seconds.
        more: your own policies: name → class. You can use these names in `policies`.

    Raises:
        PackingError: as in `run`.
    """
    experiment = Experiment(workload, more)
    LOAD.check("the load", load)  # before any worker starts
    seeds = tuple(islice(seeds, REPETITIONS.most + 1))
    if len(seeds) > REPETITIONS.most:
        raise REPETITIONS.error(f"got more than {REPETITIONS.most:,} seeds")
    runs = [(policy, seed) for policy in policies for seed in seeds]
    for policy, _ in runs:
        # Report a wrong name before the first run, not after the tenth.
        experiment.policy(policy, stream(0))
    with choose_executor(executor, workers=workers, runs=len(runs)) as pool:
        if pool is None:
            curves = (_pack_once(experiment, policy, load=load, seed=seed) for policy, seed in runs)
            return collect_with_progress(PACKING, curves, len(runs), RUNS, wanted=progress)
        futures = [
            pool.submit(_pack_once, experiment, policy, load=load, seed=seed)
            for policy, seed in runs
        ]
        try:
            results = (future.result() for future in futures)
            return collect_with_progress(PACKING, results, len(runs), RUNS, wanted=progress)
        except BaseException:  # mostly for Ctrl-C: cancel the runs that have not started
            for future in futures:
                future.cancel()
            raise


def _pack_once(
    experiment: Experiment, policy: str, *, load: int, seed: int, progress: bool | None = None
) -> Curve:
    check_numbers(seed=seed)
    progress_task = Task(PACKING.in_(), unit="Pods")

    def track_progress(pods: list[int]) -> Iterable[int]:
        remaining = iter(pods)
        progress_task.done = lambda: len(pods) - length_hint(remaining)
        progress_task.total = len(pods)
        return remaining

    with task(progress_task, wanted=progress):
        return experiment.run(
            policy,
            load=load,
            seed=seed,
            order=stream(seed, "order"),
            chance=stream(seed, "policy"),
            watch=track_progress,
        )
