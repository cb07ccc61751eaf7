"""Add up what the processes of a job use, because the kernel limits only each process by itself.

Source: proc_pid_stat(5), and Linux, Documentation/filesystems/proc.rst, for `smaps_rollup`.
Left out: exact limits. A job can exceed one between two readings, but never the limits that
`confine` sets for each process.
"""

import os
import re
from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import Any

PROCESSES_MOST = 32
PERIOD_S = 0.02
"""Time between two readings."""
TIMES = slice(11, 15)
PAGES = 21
"""Positions in a line of `stat`, after the name: the processor times of the process and of its
finished children, and its pages of memory.
"""
THREADS = 17
SHARES = re.compile(rb"^Pss_(?:Anon|Shmem): +(\d+) kB", re.MULTILINE)


def exceeded(proc: int, limits: dict[str, Any], members: Sequence[int] | None = None) -> str:
    """Return the limit that the job has exceeded: "processes", "memory", "time", or "" for none.
    `proc` is a descriptor of the zygote's folder /proc. By default, the job's processes are all
    except for bubblewrap's own and the zygote.
    """
    if members is None:
        members = [process for process in _list_processes(proc) if process not in (1, os.getpid())]
    stats = {member: stat for member in members if (stat := _read_stat_fields(str(member), proc))}
    if len(stats) > PROCESSES_MOST:
        return "processes"
    page_bytes = os.sysconf("SC_PAGESIZE")
    resident = {member: int(stat[PAGES]) * page_bytes for member, stat in stats.items()}
    if sum(resident.values()) > limits["memory_bytes"]:  # the exact figure is slow to read
        proportional_bytes = (
            _read_proportional_bytes(member, proc, size_bytes)
            for member, size_bytes in resident.items()
        )
        if sum(proportional_bytes) > limits["memory_bytes"]:
            return "memory"
    ticks = sum(int(time) for stat in stats.values() for time in stat[TIMES])
    return "time" if ticks > limits["cpu_s"] * os.sysconf("SC_CLK_TCK") else ""


def in_session(proc: int, session: int) -> list[int]:
    """Return the processes of a session."""
    members = []
    for process in _list_processes(proc):
        with suppress(OSError):  # it may have just exited
            if os.getsid(process) == session:
                members.append(process)
    return members


def threads(members: Iterable[int]) -> int:
    """Return the number of threads in these processes."""
    return sum(
        int(stat[THREADS]) for member in members if (stat := _read_stat_fields(f"/proc/{member}"))
    )


def tasks_of_machine() -> int:
    """Return the number of threads of all processes."""
    running_and_total = _read_file("/proc/loadavg").split()[3]  # such as b"2/512"
    return int(running_and_total.partition(b"/")[2])


def _list_processes(proc: int) -> list[int]:
    return [int(name) for name in os.listdir(proc) if name.isdigit()]


def _read_stat_fields(folder: str, proc: int | None = None) -> list[bytes]:
    """Return the numbers of a process, or none if it has exited."""
    with suppress(OSError):
        return _read_file(f"{folder}/stat", proc).rpartition(b")")[2].split()
    return []


def _read_proportional_bytes(process: int, proc: int, resident_bytes: int) -> int:
    """Return the memory of a process, in which a page that several share counts in part. Pages of
    files do not count, because their share depends on what else runs on the machine.
    """
    try:
        shares = SHARES.findall(_read_file(f"{process}/smaps_rollup", proc))
    except PermissionError:
        return resident_bytes
    except OSError:  # it has just exited
        return 0
    return 1024 * sum(map(int, shares)) if shares else resident_bytes


def _read_file(path: str, folder: int | None = None) -> bytes:
    descriptor = os.open(path, os.O_RDONLY, dir_fd=folder)
    try:
        return os.read(descriptor, 4_096)
    finally:
        os.close(descriptor)
