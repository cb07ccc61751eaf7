"""The system calls that need more rules without namespaces, because Landlock ignores them.

Most of them are refused by the filter. For some, the answer depends on what they refer to: `chmod`
may change a file in the scratch folder, but not a package that the grader's user owns. Then the
filter suspends the call, and the zygote decides. It never lets a call continue because of a path,
which another thread could change after the check. Instead, it makes the change itself.

Source: seccomp_unotify(2).
Left out: `fork`. A signal can interrupt a suspended call, and shells do not try it again.
"""

import ctypes
import errno
import os
import platform
import stat
import struct
from collections.abc import Callable
from contextlib import ExitStack
from typing import Any

from k8sedu.homework.sandbox.inside import confine, scratch, seccomp, usage
from k8sedu.homework.sandbox.inside.seccomp import (
    ALLOW,
    ASK,
    NOT_KNOWN,
    NOT_PERMITTED,
    fails,
    unless,
)

TRUNCATE_SINCE = 3
SCOPES_SINCE = 6
"""The versions of Landlock that first cover truncating (Linux 6.2) and signals (Linux 6.12)."""

NUMBERS: dict[str, seccomp.Numbers] = {
    "open": (2, None), "openat": (257, 56), "openat2": (437, 437), "truncate": (76, 45),
    "fallocate": (285, 47), "ioctl": (16, 29), "fcntl": (72, 25), "prctl": (157, 167),
    "prlimit64": (302, 261), "setpgid": (109, 154), "kill": (62, 129), "tkill": (200, 130),
    "tgkill": (234, 131), "rt_sigqueueinfo": (129, 138), "rt_tgsigqueueinfo": (297, 240),
    "chmod": (90, None), "fchmod": (91, 52), "fchmodat": (268, 53), "utimensat": (280, 88),
    "utime": (132, None), "utimes": (235, None), "futimesat": (261, None), "chown": (92, None),
    "fchown": (93, 55), "lchown": (94, None), "fchownat": (260, 54), "setxattr": (188, 5),
    "lsetxattr": (189, 6), "fsetxattr": (190, 7), "removexattr": (197, 14),
    "lremovexattr": (198, 15), "fremovexattr": (199, 16), "inotify_init": (253, None),
    "inotify_init1": (294, 26), "sched_setparam": (142, 118), "sched_setattr": (314, 274),
    "ioprio_set": (251, 30), "migrate_pages": (256, 238), "move_pages": (279, 239),
    "clone": seccomp.REFUSED["clone"], "sendmsg": seccomp.REFUSED["sendmsg"],
}  # fmt: skip
SIGNALS = ("kill", "tkill", "tgkill", "rt_sigqueueinfo", "rt_tgsigqueueinfo")
ANSWERS = {
    ASK: "chmod fchmod fchmodat utimensat setpgid",
    fails(0): "chown fchown lchown fchownat",  # does nothing; as root, `tar` insists on it
    fails(errno.EOPNOTSUPP): (
        "fallocate setxattr lsetxattr fsetxattr removexattr lremovexattr fremovexattr"
    ),
    NOT_KNOWN: "openat2 inotify_init inotify_init1",
    NOT_PERMITTED: (
        "utime utimes futimesat sched_setparam sched_setattr ioprio_set migrate_pages move_pages"
    ),
}
"""An answer → the calls that always get it. Programs have other ways for the unsupported ones."""
SETS_OWNER_OR_LEASE = (8, 15, 1024, 1026)
"""The commands of `fcntl` that make the kernel send signals, or block others who open a file."""
PARENT_DEATH_OR_DUMPABLE = (1, 4)
TERMINAL_REQUESTS = 0x5400
O_CREAT = 0o100
O_TRUNC = 0o1000
O_ACCMODE = 3
O_TMPFILE = 0o20000000
AT_FDCWD = -100
AT_SYMLINK_NOFOLLOW = 0x100
RECEIVE = ctypes.c_ulong(0xC0502100)
SEND = ctypes.c_ulong(0xC0182101)
CONTINUE = 1
REQUEST = struct.Struct("=QIIiIQ6Q")
RESPONSE = struct.Struct("=QqiI")
PATH_BYTES = 4_096
TIMES_BYTES = 32
MEASURED_EVERY = 16
"""The folder is measured again when its number of files may have grown by this fraction."""

_libc = ctypes.CDLL(None, use_errno=True)
_COLUMN = seccomp.ARCHITECTURES.get(platform.machine(), (0, 0))[0]
_NAMES = {numbers[_COLUMN]: name for name, numbers in NUMBERS.items()}


def rules(version: int, handover: int, *, starts_programs: bool) -> dict[seccomp.Numbers, bytes]:
    """Return the filter's further rules for this version of Landlock."""
    by_name = {name: unless(answer) for answer, names in ANSWERS.items() for name in names.split()}
    by_name["clone"] = seccomp.for_clone(ASK, starts_programs=starts_programs)
    by_name["sendmsg"] = unless(NOT_PERMITTED, (0, seccomp.WHOLE, handover, ALLOW))
    by_name["prlimit64"] = unless(NOT_PERMITTED, (0, seccomp.WHOLE, 0, ALLOW))  # 0: its own limits
    by_name["ioctl"] = unless(fails(errno.ENOTTY), (1, 0xFFFFFF00, TERMINAL_REQUESTS, ALLOW))
    by_name["fcntl"] = _refuse_values(1, SETS_OWNER_OR_LEASE)
    by_name["prctl"] = _refuse_values(0, PARENT_DEATH_OR_DUMPABLE)
    for name, position in (("open", 1), ("openat", 2)):
        # Before Linux 6.2, the right to read a file was enough to truncate it in this way.
        cases = [
            (position, O_TRUNC | O_ACCMODE, O_TRUNC | mode, fails(errno.EACCES)) for mode in (0, 3)
        ]
        if not starts_programs:
            cases += [(position, flag, flag, ASK) for flag in (O_CREAT, O_TMPFILE)]
        by_name[name] = unless(ALLOW, *cases)
    if version < TRUNCATE_SINCE:
        by_name["truncate"] = unless(NOT_PERMITTED)
    if version < SCOPES_SINCE:
        by_name |= dict.fromkeys(SIGNALS, unless(ASK))
    return {NUMBERS[name]: rule for name, rule in by_name.items()}


def _refuse_values(argument: int, values: tuple[int, ...]) -> bytes:
    """Return a rule that refuses a call if the argument at this position has one of the values."""
    return unless(ALLOW, *((argument, seccomp.WHOLE, value, NOT_PERMITTED) for value in values))


class Supervisor:
    """Decides about the suspended calls of one job, whose processes form one session."""

    def __init__(
        self,
        listener: int,
        folder: str,
        limits: dict[str, Any],
        members: Callable[[], list[int]],
        session: int,
    ) -> None:
        self.listener = listener
        self._folder = folder
        self._max_bytes = limits["files_bytes"]
        self._list_job_processes = members
        self._session = session
        self._spare_threads = confine.THREADS_MOST - 1
        self._spare_files = 0
        """The numbers that may be created before they have to be counted again."""

    def answer(self) -> None:
        """Decide about the next call."""
        request = ctypes.create_string_buffer(REQUEST.size)
        if _libc.ioctl(self.listener, RECEIVE, request):
            return  # a signal has interrupted the call
        request_id, caller, _, number, _, _, *arguments = REQUEST.unpack(request.raw)
        try:
            error = 0
            flags = self._decide_call(_NAMES[number], caller, arguments)
        except OSError as refusal:
            error = -(refusal.errno or errno.EPERM)
            flags = 0
        except ValueError, OverflowError:
            error = -errno.EFAULT
            flags = 0
        _libc.ioctl(self.listener, SEND, RESPONSE.pack(request_id, 0, error, flags))

    def _decide_call(self, name: str, caller: int, arguments: list[int]) -> int:
        """Return `CONTINUE` if the kernel may make the call, and 0 if it has been made."""
        if name in ("chmod", "fchmod", "fchmodat", "utimensat"):
            self._change_metadata(name, caller, arguments)
            return 0
        if name == "clone":
            self._count_thread()
        elif name in ("open", "openat"):
            self._count_file()
        elif name in SIGNALS:
            target = _to_signed_int(arguments[0])  # 0 is the caller's group, and -1 is everyone
            if target == -1 or (target and os.getsid(abs(target)) != self._session):
                raise _make_os_error(errno.EPERM)
        return CONTINUE

    def _count_thread(self) -> None:
        if self._spare_threads <= 0:
            self._spare_threads = confine.THREADS_MOST - usage.threads(self._list_job_processes())
        if self._spare_threads <= 0:
            raise _make_os_error(errno.EAGAIN)
        self._spare_threads -= 1

    def _count_file(self) -> None:
        if self._spare_files <= 0:
            size_bytes, count = scratch.used(self._folder)
            if size_bytes > self._max_bytes or count >= confine.FILES_MOST:
                raise _make_os_error(errno.ENOSPC)
            self._spare_files = count // MEASURED_EVERY
        self._spare_files -= 1

    def _change_metadata(self, name: str, caller: int, arguments: list[int]) -> None:
        """Change the permissions or the times of a file, if it is in the scratch folder."""
        # Bring the arguments into the order of `fchmodat` and `utimensat`.
        if name == "chmod":
            arguments = [AT_FDCWD, *arguments]
        elif name == "fchmod":
            arguments = [arguments[0], 0, *arguments[1:]]
        base_descriptor, path_address, value, flags = arguments[:4]
        follows_links = name != "utimensat" or not flags & AT_SYMLINK_NOFOLLOW
        path = (
            _read_memory(caller, path_address, PATH_BYTES).partition(b"\0")[0]
            if path_address
            else b""
        )
        with ExitStack() as stack:
            target = _open_callers_file(
                caller, _to_signed_int(base_descriptor), path, follows=follows_links
            )
            stack.callback(os.close, target)
            link = f"/proc/self/fd/{target}"
            mode = os.fstat(target).st_mode
            if not f"{os.readlink(link)}/".startswith(f"{self._folder}/"):  # noqa: PTH115  # pathlib would slow down each fork
                raise _make_os_error(errno.EPERM)
            if name != "utimensat":
                permissions = value & 0o777
                if stat.S_ISDIR(mode):
                    permissions |= 0o700  # the zygote must be able to measure each folder
                os.chmod(link, permissions)  # noqa: PTH101  # as above
            elif not stat.S_ISLNK(mode):
                times = (
                    _read_memory(caller, value, TIMES_BYTES).ljust(TIMES_BYTES) if value else None
                )
                confine.expect_done(_libc.utimensat(AT_FDCWD, link.encode(), times, 0), name)


def _open_callers_file(caller: int, base_descriptor: int, path: bytes, *, follows: bool) -> int:
    """Return a descriptor of the file that a process means by a descriptor and a path."""
    proc_folder = b"/proc/%d" % caller
    if path.startswith(b"/proc/self/"):
        path = proc_folder + path.removeprefix(b"/proc/self")
    base_path = proc_folder + (
        b"/cwd" if base_descriptor == AT_FDCWD else b"/fd/%d" % base_descriptor
    )
    if not path:
        return os.open(base_path, os.O_PATH)
    full_path = path if path.startswith(b"/") else base_path + b"/" + path
    return os.open(full_path, os.O_PATH | (0 if follows else os.O_NOFOLLOW))


def _read_memory(process: int, address: int, size: int) -> bytes:
    memory = os.open(f"/proc/{process}/mem", os.O_RDONLY)
    try:
        return os.pread(memory, size, address)
    finally:
        os.close(memory)


def _to_signed_int(argument: int) -> int:
    return ctypes.c_int(argument).value


def _make_os_error(number: int) -> OSError:
    return OSError(number, os.strerror(number))
