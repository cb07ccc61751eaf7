"""Refuse a run of a cluster manager at once if its frames cannot fit into the memory."""

from k8sedu.host.memory_guard import check_estimate
from k8sedu.limits import WITHOUT_FRAMES
from k8sedu.workload.jobs import Workload

MACHINE_BYTES = 280
"""The least that each machine adds to a frame of Borg or Mesos."""


def check_frames(workload: Workload, frame_count: int) -> None:
    """Check a run that has at least this many frames of all machines.

    Raises:
        LimitError: they need more than `limits.MEMORY`.
    """
    machine_count = len(workload.machines)
    check_estimate(
        f"the frames of {machine_count:,} machines",
        machine_count * frame_count * MACHINE_BYTES,
        f"simulate a shorter time or a smaller system{WITHOUT_FRAMES}",
    )
