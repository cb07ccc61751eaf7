"""Isolate a child with Landlock, which needs neither root nor namespaces.

A process may restrict which files it and its descendants open. Each restriction is a layer, and an
access must pass all layers. The zygote applies the long list of readable files once. Each child
adds a short one, which leaves it only its own scratch folder and its own part of /proc. Landlock
also keeps a process from inspecting processes outside its layers.

The child still shares the machine's file system and process IDs. `supervisor` covers the system
calls that Landlock ignores, and `scratch` measures the folder.

Source: Linux, Documentation/userspace-api/landlock.rst.
Left out: hiding whether a path exists, which Landlock cannot do.
"""

import ctypes
import os
import platform
import resource
import signal
import socket
import stat
import struct
from collections.abc import Callable, Iterable
from contextlib import suppress
from itertools import chain
from typing import Any

from k8sedu.homework.sandbox.inside import (
    NOBODY,
    confine,
    run_queue,
    scratch,
    seccomp,
    stand_ins,
    usage,
)
from k8sedu.homework.sandbox.inside.supervisor import SCOPES_SINCE, Supervisor, rules

CREATE_RULESET = 444
ADD_RULE = 445
RESTRICT_SELF = 446
EXECUTE = 1
WRITE_FILE = 2
READ_FILE = 4
READ_DIR = 8
REFER = 1 << 13
TRUNCATE = 1 << 14
READ = EXECUTE | READ_FILE | READ_DIR
OF_FILES = EXECUTE | WRITE_FILE | READ_FILE | TRUNCATE
"""The rights that apply to a file. All others apply to folders."""
RIGHTS = {1: REFER - 1, 2: TRUNCATE - 1, 3: 2 * TRUNCATE - 1}
"""Version of Landlock → all its rights for files and folders."""
SCOPES = 3
"""Signals and abstract sockets stay within the layer."""
PR_SET_PDEATHSIG = 1
PR_SET_CHILD_SUBREAPER = 36
DESCRIPTORS_MOST = 1_024

_libc = ctypes.CDLL(None, use_errno=True)
_syscall = _libc.syscall
_prctl = _libc.prctl


class Walls:
    """Isolates each child of one zygote. `view` lists the paths that it may access, and comes from
    `k8sedu.homework.sandbox.landlock`.
    """

    def __init__(self, view: dict[str, Any]) -> None:
        self.folder = view["scratch"]
        self._version = view["version"]
        self._rights = RIGHTS[min(self._version, max(RIGHTS))]
        self._readable_roots = view["roots"]
        if view["becomes_nobody"]:
            _become_nobody(view["base"])
        confine.no_capabilities()
        confine.no_extras()
        _prctl(confine.PR_SET_DUMPABLE, 1, 0, 0, 0)
        _prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
        _prctl(seccomp.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
        os.mkdir(self.folder, 0o700)  # noqa: PTH102  # pathlib would slow down each fork
        self._proc = os.open("/proc", os.O_RDONLY)
        # A layer that does not allow moving files between folders forbids it.
        handled = (READ | REFER) & self._rights
        first_layer = chain(
            _open_rules(view["listed"], READ_DIR),  # `import` lists a folder before it opens a file
            _open_rules((*view["readable"], *view["devices"], "/proc"), READ),
            _open_rules([view["base"]], handled),
        )
        _add_layer(handled, first_layer)
        self._rules = [
            *_open_rules(view["roots"], READ),
            *_open_rules(view["devices"], READ_FILE | WRITE_FILE),
        ]
        soft_limit, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
        self._handover = min(soft_limit, DESCRIPTORS_MOST) - 1
        """The only descriptor through which a child can send descriptors. Its job can open only
        lower ones.
        """
        self._filters = {
            starts_programs: self._load_filter(starts_programs=starts_programs)
            for starts_programs in (False, True)
        }
        self._child_socket = -1
        self._child_proc_folder = -1
        self._child = -1
        self._supervisor: Supervisor | None = None

    def _load_filter(self, *, starts_programs: bool) -> Any:
        extra_rules = rules(self._version, self._handover, starts_programs=starts_programs)
        return seccomp.loaded(platform.machine(), starts_programs=starts_programs, more=extra_rules)

    def fork(self, limits: dict[str, Any]) -> int:
        """Fork a child, and receive the descriptor through which its filter asks the zygote."""
        if self._child < 0:  # a package may have written its cache when it was imported
            scratch.empty(self.folder)
        zygote_end, child_end = socket.socketpair()
        self._child_socket = child_end.detach()
        self._child = os.fork()
        if self._child == 0:
            zygote_end.detach()  # the child closes all descriptors at once
            return 0
        os.close(self._child_socket)
        # The child's rule for /proc/self holds only while the kernel keeps this folder in memory.
        self._child_proc_folder = os.open(f"/proc/{self._child}", os.O_PATH)
        with zygote_end:
            _, descriptors, _, _ = socket.recv_fds(zygote_end, 1, 1)
            for listener in descriptors:  # none if the child could not install its filter
                self._supervisor = Supervisor(
                    listener, self.folder, limits, self._list_job_processes, self._child
                )
        return self._child

    def lock_in(self, limits: dict[str, Any], text: bytes, arrange: Callable[[], None]) -> None:
        """Isolate the child, whose job is `text`."""
        os.setsid()  # the filter keeps all processes of the job in this session
        _prctl(PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0)
        max_tasks = usage.tasks_of_machine() + 2 * confine.THREADS_MOST
        child_rules = [
            (os.open("/proc/self", os.O_PATH), READ),
            (os.open(".", os.O_PATH), self._rights),
        ]
        scopes = SCOPES if self._version >= SCOPES_SINCE else 0
        _add_layer(self._rights, [*self._rules, *child_rules], scopes)
        handover = socket.socket(fileno=os.dup2(self._child_socket, self._handover))
        confine.limit(limits | {"open_files": min(limits["open_files"], self._handover)}, max_tasks)
        listener = seccomp.install_with_listener(self._filters[limits["starts_programs"]])
        with handover:
            socket.send_fds(handover, [b"!"], [listener])
        arrange()
        stand_ins.redirect(text, self.folder, self._readable_roots)

    @property
    def listener(self) -> int | None:
        """Return the descriptor that becomes readable when the job waits for `answer`."""
        return None if self._supervisor is None else self._supervisor.listener

    def answer(self) -> None:
        """Decide about one system call of the job."""
        if self._supervisor is not None:
            self._supervisor.answer()

    def exceeded(self, limits: dict[str, Any]) -> str:
        """Return the limit that the job has exceeded, or "" for none."""
        pids = self._list_job_processes() if limits["starts_programs"] else [self._child]
        if scratch.is_far_too_full(self.folder, pids, limits["files_bytes"]):
            return "files"
        return usage.exceeded(self._proc, limits, pids) if limits["starts_programs"] else ""

    def queued_s(self, child: int) -> float:
        """Return the time for which the child has waited for a processor."""
        return run_queue.queued_s(str(child), self._proc)

    def clear(self) -> None:
        """Kill all processes that the child has left behind, and delete its files."""
        if self._supervisor is not None:
            os.close(self._supervisor.listener)  # from now on, no process can leave its group
            self._supervisor = None
        os.close(self._child_proc_folder)
        with suppress(ChildProcessError):  # none is left; the zygote adopts all orphans
            while True:
                os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
                self.kill()
                os.wait()
        scratch.empty(self.folder)

    def kill(self) -> None:
        """Kill the job's process groups. A signal to a group also reaches a process that forks."""
        for pid in self._list_job_processes():
            with suppress(ProcessLookupError, PermissionError):
                group = os.getpgid(pid)
                if os.getsid(pid) == self._child:  # a new process may have the same ID
                    os.killpg(group, signal.SIGKILL)

    def _list_job_processes(self) -> list[int]:
        return usage.in_session(self._proc, self._child)

    def leave(self) -> None:
        """Delete the zygote's folder, because the grader may have been killed."""
        base = self.folder.rpartition("/")[0]
        scratch.empty(base)
        with suppress(OSError):  # only root may delete it from root's own temporary folder
            os.rmdir(base)  # noqa: PTH106  # as above


def _become_nobody(base: str) -> None:
    """Stop being root, if this container has other users."""
    with suppress(OSError):
        os.setgroups([])
        os.setresgid(NOBODY, NOBODY, NOBODY)
        os.chown(base, NOBODY, NOBODY)
        try:
            os.setresuid(NOBODY, NOBODY, NOBODY)
        except OSError:
            os.chown(base, 0, 0)


def _open_rules(paths: Iterable[str], rights: int) -> Iterable[tuple[int, int]]:
    """Yield a rule for each path that exists: its descriptor, and the rights that apply to it."""
    for path in paths:
        try:
            descriptor = os.open(path, os.O_PATH)
        except FileNotFoundError, PermissionError:
            continue
        is_folder = stat.S_ISDIR(os.fstat(descriptor).st_mode)
        if is_folder:
            yield descriptor, rights
        elif rights & OF_FILES:
            yield descriptor, rights & OF_FILES
        else:
            os.close(descriptor)


def _add_layer(handled: int, allowed: Iterable[tuple[int, int]], scopes: int = 0) -> None:
    """Add a layer that forbids the rights in `handled`, except where they are `allowed`. The
    descriptors of the rules are closed.
    """
    attributes = struct.pack("=QQQ", handled, 0, scopes)
    ruleset = _syscall(CREATE_RULESET, attributes, ctypes.c_size_t(len(attributes)), 0)
    confine.expect_done(min(ruleset, 0), "create Landlock's rules")
    for descriptor, rights in allowed:
        rule = struct.pack("=Qi", rights, descriptor)
        confine.expect_done(_syscall(ADD_RULE, ruleset, 1, rule, 0), "add a rule to Landlock")
        os.close(descriptor)
    confine.expect_done(_syscall(RESTRICT_SELF, ruleset, 0), "apply Landlock's rules")
    os.close(ruleset)
