"""Machines and kinds of Pods as columns: one array per property, one element per machine or kind.

To place ten thousand Pods on a thousand machines, a loop over Python objects would compute ten
million scores. With columns, NumPy scores all machines at once. Also, most Pods are alike: eight
thousand Pods from a real cluster have only 151 different requests. Pods of one kind can run on the
same machines, so each kind is one row.

Source: equivalence classes, Verma et al., Borg, EuroSys 2015, section 3.4.
Left out: machines with more than eight GPUs; a request for parts of several GPUs.
"""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from k8sedu.errors import K8sEduError
from k8sedu.workload.jobs import Job, Machine

type Ints = NDArray[np.int64]
type Bools = NDArray[np.bool_]

GPU = 1000
"""One GPU, in thousandths."""
MAX_GPUS_PER_MACHINE = 8
"""Maximum number of GPUs in a machine."""
WEIGHT = 16
"""The number of millicores that weigh as much as a thousandth of a GPU: the largest machine has
128,000 millicores and 8,000 thousandths.
"""


class PackingError(K8sEduError, ValueError):
    """Raised if machines, Pods or settings are not valid for the packing experiment."""


class Kinds(NamedTuple):
    """The kinds of Pods, which differ in their requests. Each column has one element per kind, in
    order of first appearance.

    `gpus` is the number of GPUs that one Pod requests, and `each` the thousandths of each: 1 × 460,
    or 4 × 1000, or 0 × 0. There are few such pairs: `gpu_requests` lists them, and `wish` is the
    index of each kind's pair. `weight` is CPU and GPU as one number. `may_run` is (kinds ×
    machines): whether the machine has the attributes that the Pod requires.
    """

    cpu: Ints
    memory: Ints
    gpus: Ints
    each: Ints
    gpu_requests: tuple[tuple[int, int], ...]
    wish: Ints
    weight: Ints
    may_run: Bools

    @property
    def gpu(self) -> Ints:
        """The total GPU request of one Pod, in thousandths."""
        return self.gpus * self.each


class Machines:
    """The free resources of each machine, in columns; `gpu` is (machines × 8), with 0 for missing
    GPUs.

    Machines are sorted by name. Since the first of several equal scores wins, the result does not
    depend on the order of the file. A parameter named `place` is an index in this order.
    """

    def __init__(self, machines: Sequence[Machine]) -> None:
        ordered = sorted(machines, key=lambda machine: machine.name)
        self.names = [machine.name for machine in ordered]
        self.machines = ordered
        self.cpu: Ints = np.array(
            [machine.capacity.cpu_millicores for machine in ordered], dtype=np.int64
        )
        self.memory: Ints = np.array(
            [machine.capacity.memory_bytes for machine in ordered], dtype=np.int64
        )
        self.gpus: Ints = np.array([_count_gpus(machine) for machine in ordered], dtype=np.int64)
        self.gpu: Ints = np.where(np.arange(MAX_GPUS_PER_MACHINE) < self.gpus[:, None], GPU, 0)

    @property
    def gpu_milli(self) -> int:
        """The GPU capacity of all machines together, in thousandths of a GPU."""
        return int(self.gpus.sum()) * GPU

    def shape(self, place: int) -> tuple[int, int, int]:
        """Return the resources of an unused machine as a key, which is the same for identical
        machines.
        """
        return int(self.cpu[place]), int(self.memory[place]), int(self.gpus[place])


def kinds_of(jobs: Sequence[Job], machines: Machines) -> tuple[Kinds, Ints]:
    """Return the kinds of these Pods, and the kind of each Pod; a job with several tasks becomes
    several Pods of one kind.

    Raises:
        PackingError: a Pod requests parts of several GPUs, or more than eight.
    """
    kind_numbers: dict[object, int] = {}
    representatives: list[Job] = []
    kinds: list[int] = []
    for job in jobs:
        number = kind_numbers.setdefault((job.request, job.constraints), len(representatives))
        if number == len(representatives):
            representatives.append(job)
        kinds.extend([number] * job.tasks)
    return _build_kind_columns(representatives, machines), np.array(kinds, dtype=np.int64)


def _build_kind_columns(jobs: list[Job], machines: Machines) -> Kinds:
    gpu_requests = [_split_gpu_request(job) for job in jobs]
    distinct_requests = tuple(dict.fromkeys(gpu_requests))
    cpu = [job.request.cpu_millicores for job in jobs]
    memory = [job.request.memory_bytes for job in jobs]
    gpu_counts = [count for count, _ in gpu_requests]
    milli_per_gpu = [milli for _, milli in gpu_requests]
    request_indexes = [distinct_requests.index(request) for request in gpu_requests]
    weights = [job.request.cpu_millicores + WEIGHT * job.request.gpu_milli for job in jobs]
    return Kinds(
        cpu=_to_column(cpu),
        memory=_to_column(memory),
        gpus=_to_column(gpu_counts),
        each=_to_column(milli_per_gpu),
        gpu_requests=distinct_requests,
        wish=_to_column(request_indexes),
        weight=_to_column(weights),
        may_run=_build_constraint_matrix(jobs, machines),
    )


def _to_column(numbers: list[int]) -> Ints:
    return np.array(numbers, dtype=np.int64)


def _build_constraint_matrix(jobs: list[Job], machines: Machines) -> Bools:
    """Return a matrix (kinds × machines) that shows which kinds may run on which machines. Machines
    with the same attributes are checked only once.
    """
    by_attributes: dict[object, list[int]] = {}
    for index, machine in enumerate(machines.machines):
        by_attributes.setdefault(machine.attributes, []).append(index)
    # Stored column by column, because machines are scored one at a time.
    allowed = np.zeros((len(jobs), len(machines.names)), dtype=bool, order="F")
    for indexes in by_attributes.values():
        machine = machines.machines[indexes[0]]
        allowed[:, indexes] = np.array([[job.may_run_on(machine)] for job in jobs])
    return allowed


def _split_gpu_request(job: Job) -> tuple[int, int]:
    """Return the number of GPUs that a task requests, and the thousandths of each."""
    gpu_milli = job.request.gpu_milli
    if gpu_milli < GPU:
        return (1, gpu_milli) if gpu_milli else (0, 0)
    if gpu_milli % GPU or gpu_milli > MAX_GPUS_PER_MACHINE * GPU:
        raise PackingError(
            f"the job {job.name!r} requests {gpu_milli} thousandths of a GPU, expected less than 1000,"
            f" or 1 to {MAX_GPUS_PER_MACHINE} whole GPUs"
        )
    return gpu_milli // GPU, GPU


def _count_gpus(machine: Machine) -> int:
    count, remainder = divmod(machine.capacity.gpu_milli, GPU)
    if remainder or count > MAX_GPUS_PER_MACHINE:
        raise PackingError(
            f"the machine {machine.name!r} has {machine.capacity.gpu_milli / GPU:g} GPUs, expected"
            f" 0 to {MAX_GPUS_PER_MACHINE} whole ones"
        )
    return count
