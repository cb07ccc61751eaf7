"""A kernel filter that blocks system calls, regardless of what the student's code does in Python.

Most homework only computes. It needs no other processes, sockets, other namespaces or tracing. So
the system calls for these fail with "operation not permitted" before the kernel processes them.
This also blocks the system calls that most known escapes from namespaces use. The filter is a small
program in the kernel's own packet-filter language (BPF): it loads the number of the system call,
compares it with the list, and allows everything else. Threads are allowed, because NumPy and others
use them: `clone` passes if its flags ask for a thread.

A job that starts programs gets a second filter, which also allows `FOR_PROGRAMS`, and a `clone`
that asks for no new namespace. All its programs inherit that filter.

Source: Linux, Documentation/userspace-api/seccomp_filter.rst; numbers from
arch/x86/entry/syscalls/syscall_64.tbl and include/uapi/asm-generic/unistd.h.
Left out: processors other than x86-64 and arm64. For these `program` returns None, and only the
namespaces protect the system.
"""

from __future__ import annotations

import ctypes
import struct
from typing import Any

REFUSED = {
    # name: (x86-64, arm64); None if a processor does not have the system call
    "clone": (56, 220), "fork": (57, None), "vfork": (58, None), "clone3": (435, 435),
    "execve": (59, 221), "execveat": (322, 281), "socket": (41, 198), "socketpair": (53, 199),
    "connect": (42, 203), "bind": (49, 200), "listen": (50, 201), "accept": (43, 202),
    "accept4": (288, 242), "sendto": (44, 206), "sendmsg": (46, 211), "recvfrom": (45, 207),
    "recvmsg": (47, 212), "ptrace": (101, 117), "process_vm_readv": (310, 270),
    "process_vm_writev": (311, 271), "pidfd_open": (434, 434), "pidfd_getfd": (438, 438),
    "pidfd_send_signal": (424, 424), "process_madvise": (440, 440), "kcmp": (312, 272),
    "unshare": (272, 97), "setns": (308, 268), "mount": (165, 40), "umount2": (166, 39),
    "pivot_root": (155, 41), "chroot": (161, 51), "move_mount": (429, 429), "open_tree": (428, 428),
    "fsopen": (430, 430), "fsconfig": (431, 431), "fsmount": (432, 432), "fspick": (433, 433),
    "mount_setattr": (442, 442), "open_by_handle_at": (304, 265), "name_to_handle_at": (303, 264),
    "keyctl": (250, 219), "add_key": (248, 217), "request_key": (249, 218), "bpf": (321, 280),
    "perf_event_open": (298, 241), "userfaultfd": (323, 282), "io_uring_setup": (425, 425),
    "io_uring_enter": (426, 426), "io_uring_register": (427, 427), "memfd_create": (319, 279),
    "memfd_secret": (447, 447), "shmget": (29, 194), "shmat": (30, 196), "msgget": (68, 186),
    "semget": (64, 190), "mq_open": (240, 180), "init_module": (175, 105),
    "finit_module": (313, 273), "delete_module": (176, 106), "kexec_load": (246, 104),
    "kexec_file_load": (320, 294), "reboot": (169, 142), "swapon": (167, 224),
    "swapoff": (168, 225), "acct": (163, 89), "quotactl": (179, 60), "personality": (135, 92),
    "setsid": (112, 157), "setpriority": (141, 140), "sched_setaffinity": (203, 122),
    "sched_setscheduler": (144, 119), "ioperm": (173, None), "iopl": (172, None),
    "modify_ldt": (154, None), "settimeofday": (164, 170), "clock_settime": (227, 112),
    "clock_adjtime": (305, 266), "adjtimex": (159, 171), "syslog": (103, 116), "vhangup": (153, 58),
    "lookup_dcookie": (212, 18), "fanotify_init": (300, 262), "symlink": (88, None),
    "symlinkat": (266, 36), "mknod": (133, None), "mknodat": (259, 33), "sethostname": (170, 161),
    "setdomainname": (171, 162),
}  # fmt: skip
"""The blocked system calls, with their numbers."""
FOR_PROGRAMS = ("fork", "vfork", "execve", "execveat", "symlink", "symlinkat")
"""The blocked system calls that a job may use if it starts programs."""

ARCHITECTURES = {"x86_64": (0, 0xC000003E), "aarch64": (1, 0xC00000B7)}
"""Machine → (column of `REFUSED`, the kernel's constant for it)."""

LOAD_WORD, JUMP_EQUAL, JUMP_AT_LEAST, JUMP_IF_BITS, RETURN = 0x20, 0x15, 0x35, 0x45, 0x06
ALLOW, KILL, NOT_PERMITTED, NOT_KNOWN = 0x7FFF0000, 0x80000000, 0x00050001, 0x00050026
NUMBER_AT, ARCHITECTURE_AT, FLAGS_AT = 0, 4, 16
"""Where the kernel puts the number of the system call, the architecture, and the lower half of the
first argument.
"""
CLONE_THREAD, CLONE_NAMESPACES = 0x00010000, 0x7E020000
X32_BIT = 0x40000000
"""Marks system calls of the x32 ABI, which have their own numbers."""

GROUP = 10
"""Number of system calls that one comparison can skip. This makes installing the filter faster,
because during installation, the kernel runs the filter for every system call.
"""

PR_SET_NO_NEW_PRIVS, PR_SET_SECCOMP, SECCOMP_MODE_FILTER = 38, 22, 2

_prctl = ctypes.CDLL(None, use_errno=True).prctl


class _Program(ctypes.Structure):
    _fields_ = (("count", ctypes.c_ushort), ("code", ctypes.c_char_p))


def program(machine: str, *, starts_programs: bool = False) -> bytes | None:
    """Return the filter for a machine ("x86_64", "aarch64"), 8 bytes per instruction; None if its
    numbers are not known.

    >>> len(program("x86_64")) % 8, program("sparc")
    (0, None)
    """
    if machine not in ARCHITECTURES:
        return None
    column, architecture = ARCHITECTURES[machine]
    allowed = FOR_PROGRAMS if starts_programs else ()
    refused = (numbers[column] for name, numbers in REFUSED.items() if name not in allowed)
    numbers = sorted({number for number in refused if number is not None})
    # The instructions are created from last to first, so that the distance of each jump is known.
    # The blocked calls fail with the same error, except for two. `clone` depends on its flags.
    # `clone3` is reported as unknown, because glibc then uses `clone` instead.
    code = [
        _step(RETURN, ALLOW),
        _step(LOAD_WORD, FLAGS_AT),
        _step(JUMP_IF_BITS, CLONE_NAMESPACES, yes=2)
        if starts_programs
        else _step(JUMP_IF_BITS, CLONE_THREAD, no=2),
        _step(RETURN, ALLOW),
        _step(RETURN, NOT_KNOWN),
        _step(RETURN, NOT_PERMITTED),
    ]
    last = {REFUSED["clone"][column]: 5, REFUSED["clone3"][column]: 2}
    for start in reversed(range(0, len(numbers), GROUP)):
        group = numbers[start : start + GROUP]
        code.insert(0, _step(RETURN, ALLOW))
        for number in reversed(group):
            code.insert(0, _step(JUMP_EQUAL, number, yes=len(code) - last.get(number, 1)))
        code.insert(0, _step(JUMP_AT_LEAST, group[-1] + 1, yes=len(group) + 1))
    head = [
        _step(LOAD_WORD, ARCHITECTURE_AT),
        _step(JUMP_EQUAL, architecture, yes=1),
        _step(RETURN, KILL),
        _step(LOAD_WORD, NUMBER_AT),
        _step(JUMP_AT_LEAST, X32_BIT, no=1),
        _step(RETURN, KILL),
    ]
    return b"".join([*head, *code])


def loaded(machine: str, *, starts_programs: bool = False) -> Any:
    """Return the filter for a machine in the kernel's format; None if there is none."""
    code = program(machine, starts_programs=starts_programs)
    return None if code is None else ctypes.byref(_Program(len(code) // 8, code))


def install(found: Any) -> None:
    """Apply the filter from `loaded` to all further system calls of this process. It cannot be
    removed.

    Raises:
        OSError: the kernel does not support such filters.
    """
    if _prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) or _prctl(
        PR_SET_SECCOMP, SECCOMP_MODE_FILTER, found, 0, 0
    ):
        raise OSError(ctypes.get_errno(), "the kernel does not accept the filter")


def _step(code: int, operand: int, *, yes: int = 0, no: int = 0) -> bytes:
    return struct.pack("<HBBI", code, yes, no, operand)
