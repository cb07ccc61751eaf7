"""The packing experiment: scale a workload to a given percentage of the GPUs, and measure how much
of it can be allocated.

The Pods of a trace arrive in random order. If they request less than the target load, more Pods are
drawn from the same trace, with repetition; if they request more, random Pods are dropped. Then all
Pods are placed, one after the other, and none of them terminates.

A point (x, y) on the curve means that y percent of the GPUs are allocated when the Pods that have
arrived request x percent of the GPUs. Until the first Pod finds no room, y equals x. Each point is
the mean over the Pods that arrive within half a percent of x, as in the published results.

Comparison with the published results, on the trace of 1,213 machines and 8,152 Pods, as means over
the seeds 42 to 51 at 130 % (the gaps at 100 % are similar):

    policy          here    published   gap
    random          87.62     87.47    +0.15
    dotprod         90.75     90.85    -0.09
    gpuclustering   91.23     91.88    -0.64
    gpupacking      91.28     92.00    -0.72
    bestfit         93.31     93.08    +0.23
    fgd             95.23     95.39    -0.16

Best fit differs because its scores are whole numbers here. The cause of the gaps of GPU clustering
and GPU packing is unknown: without the memory filter they gain 0.1, with random tie-breaking they
lose 2 or 3. Their published runs vary twice as much as those of the other policies (0.5 to 0.6
points, here 0.3), so they include some randomness that the published code does not show.

Source: hkust-adsl/kubernetes-scheduler-simulator, `tuneUpPods`, `tuneDownPods` and the analysis of
`expected_results`.
Left out: Go's random number generator. The same seed gives a different order of Pods here, so
compare means over seeds, not single runs.
"""

from collections.abc import Callable, Iterable, Mapping
from random import Random
from statistics import fmean, pstdev
from typing import NamedTuple

import numpy as np

from k8sedu.limits import LOAD
from k8sedu.workload.jobs import Workload
from k8sedu.workload.packing.columns import GPU, Ints, Kinds, Machines, PackingError, kinds_of
from k8sedu.workload.packing.fragmentation import (
    GradientDescent,
    TypicalPods,
    fragmentation_ratio,
    typical_pods,
)
from k8sedu.workload.packing.packer import Packer
from k8sedu.workload.packing.policies import (
    POLICIES,
    BestFit,
    DotProduct,
    GpuClustering,
    GpuPacking,
    Policy,
    RandomFit,
)

STEP = 10
"""Distance between two points of the curve, in percent."""


class Curve(NamedTuple):
    """The result of one run.

    `allocation` maps the percentage of GPUs requested (10, 20, … and the last one) to the
    percentage allocated. `fragmentation` is the share of the GPUs left free at the end that typical
    Pods could not use. `refused` counts Pods that found no room, by the number of GPUs they
    requested: "part", "1", "2", … or "none".
    """

    policy: str
    load: int
    seed: int
    allocation: dict[int, float]
    placed: int
    refused: dict[str, int]
    fragmentation: float


class Mean(NamedTuple):
    """Several runs of one policy: mean and standard deviation of `allocation` in percent, by
    percentage requested.
    """

    policy: str
    runs: int
    allocation: dict[int, float]
    deviation: dict[int, float]


def mean(curves: Iterable[Curve]) -> dict[str, Mean]:
    """Return policy → the mean of its runs.

    >>> curves = [
    ...     Curve("bestfit", 10, 1, {10: 9.0}, 5, {}, 0.5),
    ...     Curve("bestfit", 10, 2, {10: 10.0}, 5, {}, 0.5),
    ... ]
    >>> mean(curves)
    {'bestfit': Mean(policy='bestfit', runs=2, allocation={10: 9.5}, deviation={10: 0.5})}
    """
    by_policy: dict[str, list[Curve]] = {}
    for curve in curves:
        by_policy.setdefault(curve.policy, []).append(curve)
    return {policy: _average_curves(policy, runs) for policy, runs in by_policy.items()}


def _average_curves(policy: str, runs: list[Curve]) -> Mean:
    columns = {
        percent: [curve.allocation[percent] for curve in runs] for percent in runs[0].allocation
    }
    means = {percent: round(fmean(allocations), 3) for percent, allocations in columns.items()}
    deviations = {
        percent: round(pstdev(allocations), 3) for percent, allocations in columns.items()
    }
    return Mean(policy, len(runs), means, deviations)


class Experiment:
    """A workload that can be packed many times; its columns are built once.

    Args:
        workload: machines with GPUs, and Pods.
        more: your own policies, in addition to the six: name → class. For each run, the class is
            instantiated without arguments.

    Raises:
        PackingError: there are no Pods or no GPUs, no Pod requests a GPU, or a size does not fit
            the columns.
    """

    def __init__(self, workload: Workload, more: Mapping[str, Callable[[], Policy]] = {}) -> None:
        self.workload = workload
        self.more = more
        if not workload.jobs:
            raise PackingError("there are no Pods to pack")
        machines = Machines(workload.machines)
        pods = sorted(workload.jobs, key=lambda job: job.name)
        self.kinds, self.kind_of = kinds_of(pods, machines)
        self.capacity = machines.gpu_milli
        if not self.capacity or not int(self.kinds.gpu[self.kind_of].sum()):
            raise PackingError(
                "the workload has no GPUs; packing needs machines with GPUs and Pods that request"
                " them"
            )
        self.usual: TypicalPods = typical_pods(self.kinds, self.kind_of)

    def policy(self, name: str, rng: Random) -> Policy:
        """Create a new policy with this name.

        Raises:
            PackingError: no policy has this name.
        """
        built_in: dict[str, Policy] = {
            "random": RandomFit(rng),
            "dotprod": DotProduct(),
            "gpuclustering": GpuClustering(),
            "gpupacking": GpuPacking(),
            "bestfit": BestFit(),
            "fgd": GradientDescent(self.usual),
        }
        if name in built_in:
            return built_in[name]
        if name in self.more:
            return self.more[name]()
        raise PackingError(
            f"the policy is {name!r}, expected one of {', '.join((*POLICIES, *self.more))}"
        )

    def run(
        self,
        policy: str,
        *,
        load: int,
        seed: int,
        order: Random,
        chance: Random,
        watch: Callable[[list[int]], Iterable[int]] = iter,
    ) -> Curve:
        """Pack the workload once.

        Args:
            policy: a name from `POLICIES`, or the name of a policy of your own.
            load: total request of the Pods, in percent of the GPUs.
            seed: only recorded in the result; the seed does not affect the run.
            order: random numbers for the order and repetition of the Pods.
            chance: random numbers for the policy.
            watch: wraps the iteration over the Pods, for example in a progress bar.

        Raises:
            PackingError: the policy does not exist, or the load is not positive.
        """
        LOAD.check("the load", load)
        if load <= 0:
            raise PackingError(f"the load is {load} %, expected a positive number")
        machines = Machines(self.workload.machines)
        packer = Packer(machines, self.kinds, self.policy(policy, chance))
        arriving = resample_to_load(
            self.kind_of, self.kinds, target=self.capacity * load // 100, rng=order
        )
        refused: dict[str, int] = {}
        used = np.zeros(len(arriving), dtype=np.int64)
        for number, kind in enumerate(watch(arriving.tolist())):
            if packer.place(kind) is None:
                size_label = label_gpu_request(self.kinds, kind)
                refused[size_label] = refused.get(size_label, 0) + 1
            used[number] = packer.used_gpu
        arrived = np.cumsum(self.kinds.gpu[arriving])
        allocation = points_of(arrived, used, capacity=self.capacity, load=load)
        return Curve(
            policy=policy,
            load=load,
            seed=seed,
            allocation=allocation,
            placed=len(arriving) - sum(refused.values()),
            refused=dict(sorted(refused.items())),
            fragmentation=fragmentation_ratio(machines, self.usual),
        )


def resample_to_load(kind_of: Ints, kinds: Kinds, *, target: int, rng: Random) -> Ints:
    """Shuffle the Pods. Then drop random Pods until all together request at most `target`
    thousandths of a GPU, and repeat random Pods until one more would exceed the target.
    """
    pods = kind_of.tolist()
    rng.shuffle(pods)
    gpu_requests = kinds.gpu.tolist()
    total = sum(gpu_requests[kind] for kind in pods)
    while total > target:
        total -= gpu_requests[pods.pop(rng.randrange(len(pods)))]
    original_pods = kind_of.tolist()
    while True:
        kind = original_pods[rng.randrange(len(original_pods))]
        total += gpu_requests[kind]
        if total > target:
            return np.array(pods, dtype=np.int64)
        pods.append(kind)


def points_of(arrived: Ints, used: Ints, *, capacity: int, load: int) -> dict[int, float]:
    """Compute the points of the curve. The point at x percent is the mean allocation over the Pods
    that arrive when the total request, rounded, is x percent of the GPUs.

    >>> points_of(
    ...     np.array([40, 100, 160, 200]), np.array([40, 100, 100, 140]), capacity=1000, load=20
    ... )
    {10: 10.0, 20: 14.0}
    """
    percent = np.round(arrived * 100 / capacity)
    points = {}
    targets = list(range(STEP, load + 1, STEP))
    if load % STEP:
        targets.append(load)
    for target in targets:
        is_at_target = percent == target
        earlier = np.flatnonzero(percent <= target)
        if is_at_target.any():
            allocated = float(used[is_at_target].mean())
        elif len(earlier):
            allocated = float(used[earlier[-1]])  # a large Pod has skipped this percentage
        else:
            allocated = 0
        points[target] = round(allocated * 100 / capacity, 3)
    return points


def label_gpu_request(kinds: Kinds, kind: int) -> str:
    """Return the number of GPUs that a kind requests as a string: "none", "part", "1", "2", and so
    on.
    """
    count = int(kinds.gpus[kind])
    per_gpu = int(kinds.each[kind])
    if not count:
        return "none"
    return str(count) if per_gpu == GPU else "part"
