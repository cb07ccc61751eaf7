"""Add up what the processes of a job use, because the kernel limits only each process by itself.

Source: proc_pid_stat(5).
Left out: memory that processes share counts for each of them. A job can exceed a limit between two
readings, but never the limits that `confine` sets for each process and for their number.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

PROCESSES_MOST = 32
PERIOD_S = 0.02
"""Time between two readings."""
TIMES, PAGES = slice(11, 15), 21
"""Positions in a line of `stat`, after the name: the processor times of the process and of its
finished children, and its pages of memory.
"""


def exceeded(proc: int, limits: dict[str, Any]) -> str:
    """Return the limit that the job has exceeded: "processes", "memory", "time", or "" for none.
    `proc` is a descriptor of the zygote's folder /proc.
    """
    stats = list(_stats(proc))
    if len(stats) > PROCESSES_MOST:
        return "processes"
    if sum(int(stat[PAGES]) for stat in stats) * os.sysconf("SC_PAGESIZE") > limits["memory_bytes"]:
        return "memory"
    ticks = sum(int(time) for stat in stats for time in stat[TIMES])
    return "time" if ticks > limits["cpu_s"] * os.sysconf("SC_CLK_TCK") else ""


def _stats(proc: int) -> Iterator[list[bytes]]:
    """Yield the numbers of each process, except for bubblewrap's own and the zygote."""
    for name in os.listdir(proc):
        if name.isdigit() and int(name) not in (1, os.getpid()):
            with (
                suppress(OSError),  # it may have just exited
                os.fdopen(os.open(f"{name}/stat", os.O_RDONLY, dir_fd=proc), "rb") as file,
            ):
                yield file.read().rpartition(b")")[2].split()
