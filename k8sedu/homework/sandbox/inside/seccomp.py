"""A kernel filter that blocks system calls, regardless of what the student's code does in Python.

Most homework only computes. It needs no other processes, network, other namespaces or tracing. So
the system calls for these fail with "operation not permitted" before the kernel processes them.
This also blocks the system calls that most known escapes from namespaces use. The filter is a small
program in the kernel's own packet-filter language (BPF): it loads the number of the system call,
finds its rule by binary search, and allows all calls without a rule, except the newest. Threads are
allowed, because NumPy and others use them: `clone` passes if its flags ask for a thread. So is a
pair of stream sockets, which can reach only each other.

A job that starts programs gets a second filter, which also allows `FOR_PROGRAMS`, and a `clone`
that asks for no new namespace. All its programs inherit that filter.

Source: Linux, Documentation/userspace-api/seccomp_filter.rst; numbers from
arch/x86/entry/syscalls/syscall_64.tbl and include/uapi/asm-generic/unistd.h.
Left out: processors other than x86-64 and arm64. For these `program` returns None, and only the
namespaces protect the system.
"""

import ctypes
import errno
import platform
import struct
from collections.abc import Mapping
from typing import Any

type Numbers = tuple[int | None, int | None]
"""The numbers of a system call on x86-64 and arm64; None if a processor does not have it."""

REFUSED: dict[str, Numbers] = {
    "clone": (56, 220), "fork": (57, None), "vfork": (58, None), "clone3": (435, 435),
    "execve": (59, 221), "execveat": (322, 281), "socket": (41, 198), "socketpair": (53, 199),
    "connect": (42, 203), "bind": (49, 200), "listen": (50, 201), "accept": (43, 202),
    "accept4": (288, 242), "sendmmsg": (307, 269), "sendmsg": (46, 211), "recvmmsg": (299, 243),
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
    "setdomainname": (171, 162), "shmctl": (31, 195), "semop": (65, 193), "semctl": (66, 191),
    "semtimedop": (220, 192), "msgsnd": (69, 189), "msgrcv": (70, 188), "msgctl": (71, 187),
    "mq_unlink": (241, 181), "quotactl_fd": (443, 443), "process_mrelease": (448, 448),
}  # fmt: skip
"""The blocked system calls, with their numbers."""
FOR_PROGRAMS = ("fork", "vfork", "execve", "execveat", "symlink", "symlinkat", "mknod", "mknodat")
"""The blocked system calls that a job may use if it starts programs. Without capabilities,
`mknod` creates named pipes, but no devices.
"""
UNKNOWN_FROM = 452
"""All system calls from this number on (Linux 6.6) are reported as unknown, so that a new kernel
opens no new way out.
"""

ARCHITECTURES = {"x86_64": (0, 0xC000003E), "aarch64": (1, 0xC00000B7)}
"""Machine → (column of `REFUSED`, the kernel's constant for it)."""

# BPF's instructions
LOAD_WORD = 0x20
JUMP_EQUAL = 0x15
JUMP_AT_LEAST = 0x35
JUMP_IF_BITS = 0x45
RETURN = 0x06
MASK = 0x54
WHOLE = 0xFFFFFFFF
"""The mask that keeps all bits."""
# The filter's answers. `ASK` suspends the call until the listener has decided.
ASK = 0x7FC00000
ALLOW = 0x7FFF0000
KILL = 0x80000000
NOT_PERMITTED = 0x00050001
NOT_KNOWN = 0x00050026
NUMBER_AT = 0
ARCHITECTURE_AT = 4
FLAGS_AT = 16
"""Where the kernel puts the number of the system call, the architecture, and the lower half of the
first argument.
"""
CLONE_THREAD = 0x00010000
CLONE_NAMESPACES = 0x7E020000
X32_BIT = 0x40000000
"""Marks system calls of the x32 ABI, which have their own numbers."""

PR_SET_NO_NEW_PRIVS = 38
PR_SET_SECCOMP = 22
SECCOMP_MODE_FILTER = 2

NEW_LISTENER = 8
AF_UNIX = 1
SOCK_STREAM = 1
SOCKET_TYPE = 0xF

_libc = ctypes.CDLL(None, use_errno=True)
_prctl = _libc.prctl
_syscall = _libc.syscall
_SECCOMP = {"x86_64": 317, "aarch64": 277}.get(platform.machine())


class _Program(ctypes.Structure):
    _fields_ = (("count", ctypes.c_ushort), ("code", ctypes.c_char_p))


def fails(number: int) -> int:
    """Return the answer with which a call fails with this error number."""
    return 0x00050000 | number


def unless(answer: int, *cases: tuple[int, int, int, int]) -> bytes:
    """Return a rule that gives an answer, unless a case applies. A case consists of the position of
    an argument, a mask for its lower half, the masked value, and the answer for it.
    """
    instructions: list[bytes] = []
    for argument, mask, value, case_answer in cases:
        instructions += [
            _encode_instruction(LOAD_WORD, FLAGS_AT + 8 * argument),
            _encode_instruction(MASK, mask),
            _encode_instruction(JUMP_EQUAL, value, no=1),
            _encode_instruction(RETURN, case_answer),
        ]
    return b"".join([*instructions, _encode_instruction(RETURN, answer)])


def for_clone(thread: int, *, starts_programs: bool) -> bytes:
    """Return the rule for `clone`, with the answer for a new thread."""
    flags = CLONE_THREAD | CLONE_NAMESPACES
    process = ALLOW if starts_programs else NOT_PERMITTED
    return unless(NOT_PERMITTED, (0, flags, CLONE_THREAD, thread), (0, flags, 0, process))


def program(
    machine: str, *, starts_programs: bool = False, more: Mapping[Numbers, bytes] = {}
) -> bytes | None:
    """Return the filter for a machine ("x86_64", "aarch64"), 8 bytes per instruction; None if its
    numbers are not known. `more` has further rules.

    >>> len(program("x86_64")) % 8, program("sparc")
    (0, None)
    """
    if machine not in ARCHITECTURES:
        return None
    column, architecture = ARCHITECTURES[machine]
    allowed = FOR_PROGRAMS if starts_programs else ()
    rules = {REFUSED[name]: unless(NOT_PERMITTED) for name in REFUSED if name not in allowed}
    rules[REFUSED["clone"]] = for_clone(ALLOW, starts_programs=starts_programs)
    rules[REFUSED["clone3"]] = unless(NOT_KNOWN)  # glibc then uses `clone`
    rules[REFUSED["socket"]] = unless(fails(errno.EACCES))  # its own error, so that it can be named
    rules[REFUSED["socketpair"]] = _build_socketpair_rule()
    rules.update(more)
    by_number = {numbers[column]: rule for numbers, rule in rules.items()}
    all_rules = [
        *(by_number.get(number, unless(ALLOW)) for number in range(UNKNOWN_FROM)),
        unless(NOT_KNOWN),
    ]
    # Consecutive numbers with the same rule form one range.
    ranges = [
        (number, rule)
        for number, rule in enumerate(all_rules)
        if number == 0 or rule != all_rules[number - 1]
    ]
    prologue = [
        _encode_instruction(LOAD_WORD, ARCHITECTURE_AT),
        _encode_instruction(JUMP_EQUAL, architecture, yes=1),
        _encode_instruction(RETURN, KILL),
        _encode_instruction(LOAD_WORD, NUMBER_AT),
        _encode_instruction(JUMP_AT_LEAST, X32_BIT, no=1),
        _encode_instruction(RETURN, KILL),
    ]
    return b"".join([*prologue, _build_binary_search(ranges)])


def _build_socketpair_rule() -> bytes:
    """Return the rule that allows only a pair of Unix stream sockets."""
    skip_if_unix = _encode_instruction(LOAD_WORD, FLAGS_AT) + _encode_instruction(
        JUMP_EQUAL, AF_UNIX, yes=1
    )
    allow_if_stream = unless(NOT_PERMITTED, (1, SOCKET_TYPE, SOCK_STREAM, ALLOW))
    return skip_if_unix + unless(NOT_PERMITTED) + allow_if_stream


def _build_binary_search(ranges: list[tuple[int, bytes]]) -> bytes:
    """Return code that runs the right rule. Each range has its first number and its rule."""
    middle = len(ranges) // 2
    first_number, rule = ranges[middle]
    if len(ranges) == 1:
        return rule
    lower_half = _build_binary_search(ranges[:middle])
    jump = _encode_instruction(JUMP_AT_LEAST, first_number, yes=len(lower_half) // 8)
    return jump + lower_half + _build_binary_search(ranges[middle:])


def loaded(
    machine: str, *, starts_programs: bool = False, more: Mapping[Numbers, bytes] = {}
) -> Any:
    """Return the filter for a machine in the kernel's format; None if there is none."""
    code = program(machine, starts_programs=starts_programs, more=more)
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


def install_with_listener(found: Any) -> int:
    """Apply a filter that may answer `ASK`, and return the descriptor that receives the questions.

    Raises:
        OSError: the kernel does not support this, or the container has such a filter already.
    """
    listener: int = _syscall(_SECCOMP, 1, NEW_LISTENER, found)
    if listener < 0 and ctypes.get_errno() == errno.EBUSY:
        raise OSError(
            errno.EBUSY,
            "Linux allows only one seccomp listener, and this system already has one, as WSL 2 does"
            " with networkingMode=mirrored",
        )
    if listener < 0:
        raise OSError(ctypes.get_errno(), "this kernel or container allows no seccomp listener")
    return listener


def _encode_instruction(code: int, operand: int, *, yes: int = 0, no: int = 0) -> bytes:
    """Return one instruction. A jump skips `yes` instructions if its test holds, or else `no`."""
    return struct.pack("<HBBI", code, yes, no, operand)
