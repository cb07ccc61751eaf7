"""Place one Pod after the other, each on the machine with the highest score.

The scores of all machines for all kinds of Pods form a matrix that is computed once. A placement
changes one machine, and therefore one column of the matrix. To place the next Pod, the packer only
has to find the maximum in the row for this kind of Pod. The placements are the same as if every
machine were scored for every Pod, but packing is a hundred times faster. Borg does the same and
calls it score caching.

Left out: Pods that terminate.
"""

import numpy as np
from numpy.typing import NDArray

from k8sedu.workload.packing.columns import GPU, Kinds, Machines
from k8sedu.workload.packing.policies import NO_ROOM, Policy, find_fitting_kinds


class Packer:
    """Places Pods on machines with a policy.

    >>> from k8sedu.workload import Job, Machine, Resources
    >>> from k8sedu.workload.packing.columns import kinds_of
    >>> from k8sedu.workload.packing.policies import BestFit
    >>> machines = Machines(
    ...     [
    ...         Machine("large", Resources.of(cpu="64", gpu="8")),
    ...         Machine("small", Resources.of(cpu="8", gpu="1")),
    ...     ]
    ... )
    >>> kinds, kind_of = kinds_of(
    ...     [Job("train", "ann", Resources.of(cpu="4", gpu="1"), tasks=2)], machines
    ... )
    >>> packer = Packer(machines, kinds, BestFit())
    >>> [machines.names[packer.place(kind)] for kind in kind_of]
    ['small', 'large']
    """

    def __init__(self, machines: Machines, kinds: Kinds, policy: Policy) -> None:
        self.machines = machines
        self.kinds = kinds
        self.policy = policy
        self.points: NDArray[np.int16] = np.full(
            (len(kinds.cpu), len(machines.names)), NO_ROOM, dtype=np.int16
        )
        self.used_gpu = 0
        self._score_all_machines()

    def place(self, kind: int) -> int | None:
        """Place one Pod of this kind. Return the machine's index, or None if no machine has room.
        O(machines + kinds).
        """
        row = self.points[kind]
        machine = self.policy.choose(row)
        if row[machine] == NO_ROOM:
            return None
        self._allocate_resources(machine, kind)
        self._score_machine(machine)
        return machine

    def check(self) -> None:
        """Assert that nothing is negative, and that all cached values are up to date."""
        machines = self.machines
        assert min(machines.cpu.min(), machines.memory.min(), machines.gpu.min()) >= 0
        assert int(machines.gpu.sum()) == machines.gpu_milli - self.used_gpu
        cached = self.points.copy()
        for machine in range(len(machines.names)):
            self._score_machine(machine)
        assert np.array_equal(cached, self.points)

    def _score_all_machines(self) -> None:
        """Compute all columns. Most machines are identical, so each kind of machine is scored only
        once.
        """
        first_by_shape: dict[object, int] = {}
        for machine in range(len(self.machines.names)):
            key = (self.machines.shape(machine), self.kinds.may_run[:, machine].tobytes())
            first_identical = first_by_shape.setdefault(key, machine)
            if first_identical == machine:
                self._score_machine(machine)
            else:
                self.points[:, machine] = self.points[:, first_identical]

    def _score_machine(self, machine: int) -> None:
        has_room = find_fitting_kinds(self.machines, self.kinds, machine)
        self.points[:, machine] = np.where(
            has_room, self.policy.points(self.machines, self.kinds, machine), NO_ROOM
        )

    def _allocate_resources(self, machine: int, kind: int) -> None:
        machines = self.machines
        kinds = self.kinds
        count, per_gpu = kinds.gpu_requests[kinds.wish[kind]]
        if per_gpu == GPU:
            idle_gpus = [
                number for number, free in enumerate(machines.gpu[machine].tolist()) if free == GPU
            ]
            machines.gpu[machine, idle_gpus[:count]] = 0
        elif per_gpu:
            machines.gpu[machine, self.policy.gpu(machines, kinds, machine, kind)] -= per_gpu
        machines.cpu[machine] -= kinds.cpu[kind]
        machines.memory[machine] -= kinds.memory[kind]
        self.used_gpu += count * per_gpu
        self.policy.placed(machine, kinds, kind)
