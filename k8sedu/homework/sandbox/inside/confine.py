"""Give up all privileges, one after the other, before a student's code runs.

The order matters: mounting needs privileges, so it comes first; the filter that forbids everything
comes last. Each step blocks an attack that the tests try: the mount namespace protects other
students' files, the process namespace protects other processes, the user ID protects the system's
files, the limits protect the machine, and the filter protects the kernel itself.

Left out: control groups, which an ordinary user cannot create. Instead, memory is limited per
process. If a job has several processes, `usage` adds up what they use.
"""

import ctypes
import os
import platform
import resource
import struct
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from k8sedu.homework.sandbox.inside import NOBODY, SCRATCH, run_queue, seccomp, usage

CLONE_NEWNS = 0x00020000
CLONE_NEWIPC = 0x08000000
CLONE_NEWPID = 0x20000000
MNT_DETACH = 2
MS_RDONLY = 0x1
MS_NOSUID_NODEV = 0x6
MS_NOEXEC = 0x8
PR_CAPBSET_DROP = 24
PR_SET_DUMPABLE = 4
PR_CAP_AMBIENT = 47
PR_CAP_AMBIENT_CLEAR_ALL = 4
CAPABILITY_VERSION_3 = 0x20080522
CAPABILITIES = 64
THREADS_MOST = 1_100
"""Maximum number of threads of a job. Without a filter, the limit is 1 instead: the kernel counts
threads and processes together, so only that limit forbids new processes.
"""
FILES_MOST = 4_096
_CAPSET = {"x86_64": 126, "aarch64": 91}.get(platform.machine())
_PIDFD_OPEN = 434
_CAPABILITY_HEAD = struct.pack("<Ii", CAPABILITY_VERSION_3, 0)

_libc = ctypes.CDLL(None, use_errno=True)
_syscall = _libc.syscall
_SCRATCH = SCRATCH.encode()
_FILTER = seccomp.loaded(platform.machine())
_FILTER_FOR_PROGRAMS = seccomp.loaded(platform.machine(), starts_programs=True)
"""The filters for system calls, which are created once, before the first child."""


def unshare(flags: int) -> None:
    """Replace the namespaces that are shared with the parent by new ones."""
    expect_done(_libc.unshare(flags), "unshare")


def enter(descriptor: int, kind: int) -> None:
    """Enter a namespace, or return to one."""
    expect_done(_libc.setns(descriptor, kind), "setns")


def exit_descriptor(child: int) -> int | None:
    """Return a descriptor that becomes readable when a child exits; None before Linux 5.3.

    This is `os.pidfd_open`, which the Pythons of conda and uv lack.
    """
    descriptor: int = _syscall(_PIDFD_OPEN, child, 0)
    return descriptor if descriptor >= 0 else None


def own_files(size_bytes: int, *, starts_programs: bool = False) -> None:
    """Mount an empty folder in which the next child can write; `no_files` removes it."""
    options = f"size={size_bytes},nr_inodes={FILES_MOST},mode=777".encode()
    flags = MS_NOSUID_NODEV if starts_programs else MS_NOSUID_NODEV | MS_NOEXEC
    expect_done(
        _libc.mount(b"tmpfs", _SCRATCH, b"tmpfs", flags, options), "mount the scratch folder"
    )


def no_files() -> None:
    """Unmount the folder from `own_files` and discard its content."""
    expect_done(_libc.umount2(_SCRATCH, MNT_DETACH), "unmount the scratch folder")


def give_up_for_good() -> None:
    """Give up what neither the zygote nor a child needs, such as ways to regain privileges."""
    for capability in range(CAPABILITIES):
        _libc.prctl(PR_CAPBSET_DROP, capability, 0, 0, 0)
    no_extras()
    if os.getuid() == 0:
        os.setgroups([])


def no_extras() -> None:
    """Give up inherited capabilities, core dumps, locked memory and message queues."""
    _libc.prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0)
    for resource_type in (resource.RLIMIT_MEMLOCK, resource.RLIMIT_MSGQUEUE):
        resource.setrlimit(resource_type, (0, 0))
    with suppress(ValueError):  # the limit is 0 already
        resource.setrlimit(resource.RLIMIT_CORE, (1, 1))  # only 1 also stops a dump to a program


def limit(limits: dict[str, Any], tasks: int) -> None:
    """Apply the limits of one process, and the limit on the threads of its user."""
    cpu_s = max(1, round(limits["cpu_s"]))
    resource.setrlimit(resource.RLIMIT_CPU, (cpu_s, cpu_s + 1))
    for resource_type, maximum in (
        (resource.RLIMIT_AS, limits["memory_bytes"]),
        (resource.RLIMIT_FSIZE, limits["files_bytes"]),
        (resource.RLIMIT_NOFILE, limits["open_files"]),
    ):
        resource.setrlimit(resource_type, (maximum, maximum))
    with suppress(ValueError):  # the user's own limit is lower
        resource.setrlimit(resource.RLIMIT_NPROC, (tasks, tasks))


def drop_rights(
    limits: dict[str, Any], *, starts_programs: bool = False, user: int = NOBODY
) -> None:
    """Become an unprivileged user without capabilities, and apply the limits and the filter."""
    if _FILTER is None:
        unshare(CLONE_NEWIPC)  # the filter forbids shared memory, queues and semaphores
    limit(limits, 1 if _FILTER is None else THREADS_MOST)
    if os.getuid() == 0:
        os.setresgid(user, user, user)
        os.setresuid(user, user, user)
    no_capabilities()
    _libc.prctl(PR_SET_DUMPABLE, 1, 0, 0, 0)  # or its files in /proc would belong to root
    if _FILTER is not None:
        seccomp.install(_FILTER_FOR_PROGRAMS if starts_programs else _FILTER)


def no_capabilities() -> None:
    """Clear all three capability sets. In its own user namespace, this makes a process
    unprivileged.
    """
    if _CAPSET is not None:
        expect_done(_syscall(_CAPSET, _CAPABILITY_HEAD, b"\0" * 24), "give up the capabilities")


def expect_done(answer: int, what: str) -> None:
    """Raise the error of a call to the C library, if it has failed."""
    if answer != 0:
        error_number = ctypes.get_errno()
        raise OSError(error_number, f"{what}: {os.strerror(error_number)}")


class Walls:
    """Isolates each child of a zygote in bubblewrap. `landlock.Walls` has the same methods."""

    folder = SCRATCH
    listener = None

    def __init__(self) -> None:
        self._namespace = os.open("/proc/self/ns/pid", os.O_RDONLY)
        self._proc = os.open("/proc", os.O_RDONLY)
        """The zygote's /proc, which stays readable when a child has mounted its own over it."""
        with open("/etc/passwd", "rb") as accounts:  # noqa: PTH123  # pathlib would slow down each fork
            self._user = int(accounts.read().split(b":")[2])
        give_up_for_good()

    def fork(self, limits: dict[str, Any]) -> int:
        """Fork a child that is the first process of a new process namespace."""
        own_files(limits["files_bytes"], starts_programs=limits["starts_programs"])
        unshare(CLONE_NEWPID)
        child = os.fork()
        if child:
            enter(self._namespace, CLONE_NEWPID)
        return child

    def lock_in(self, limits: dict[str, Any], _: bytes, arrange: Callable[[], None]) -> None:
        """Isolate the child. Its /proc shows only the processes of its job."""
        flags = MS_RDONLY | MS_NOSUID_NODEV | MS_NOEXEC
        expect_done(_libc.mount(b"proc", b"/proc", b"proc", flags, None), "mount /proc")
        arrange()
        drop_rights(limits, starts_programs=limits["starts_programs"], user=self._user)

    def answer(self) -> None:
        """Do nothing, because this filter never leaves a system call for the zygote to decide."""

    def exceeded(self, limits: dict[str, Any]) -> str:
        """Return the limit that the job has exceeded, or "" for none."""
        if not limits["starts_programs"]:
            return ""
        # Only the job's user may read its exact memory.
        previous_group = _libc.setfsgid(self._user)
        previous_user = _libc.setfsuid(self._user)
        try:
            return usage.exceeded(self._proc, limits)
        finally:
            _libc.setfsuid(previous_user)
            _libc.setfsgid(previous_group)

    def kill(self) -> None:
        """Do nothing, because the kernel kills all processes of a namespace with the first one."""

    def queued_s(self, child: int) -> float:
        """Return the time for which the child has waited for a processor."""
        return run_queue.queued_s(str(child), self._proc)

    def clear(self) -> None:
        """Remove the child's files and its /proc."""
        no_files()
        if os.stat("/proc").st_dev != os.fstat(self._proc).st_dev:  # noqa: PTH116  # as above
            expect_done(_libc.umount2(b"/proc", MNT_DETACH), "unmount /proc")

    def leave(self) -> None:
        """Do nothing, because the files disappear with the namespace."""
