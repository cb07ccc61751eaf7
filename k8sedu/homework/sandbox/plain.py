"""Run a job without a sandbox, with the same worker in an ordinary process. This is for a teacher's
own notebooks, and for machines without a sandbox.

Time, memory and files are limited, and the code starts in an empty folder. But nothing prevents it
from reading the teacher's files or using the network. So this must be requested explicitly, and
every outcome says `sandboxed=False`.

When the notebook is finished, all processes that it started are killed. On Linux, this includes
processes that have started their own session.

Left out: any other protection against malicious code.
"""

import ctypes
import os
import subprocess
import sys
import tempfile
from contextlib import ExitStack, closing, suppress
from pathlib import Path

import k8sedu
from k8sedu.homework.sandbox.contents import SETTINGS
from k8sedu.homework.sandbox.interface import Needs
from k8sedu.homework.sandbox.job import Job, Limits, Outcome
from k8sedu.homework.sandbox.piped import Piped
from k8sedu.homework.sandbox.talks import run_in
from k8sedu.host.operating_system import has_process_groups, kill_group

BOOTSTRAP_CODE = """
import json, os, sys, types
sys.path.insert(1, {package!r})
grader = "k8sedu.homework"
for name, folder in ((grader, {grader!r}), (grader + ".sandbox", {sandbox!r})):
    sys.modules[name] = types.ModuleType(name)  # without the trusted side: that is twice as fast
    sys.modules[name].__path__ = [folder]
from k8sedu.homework.sandbox.inside import limits, stand_ins, worker
for name in [name for name in sys.modules if name.startswith(grader)]:
    del sys.modules[name]
job = json.load(open({job!r}, encoding="utf-8"))
limits.keep(job["limits"])
stand_ins.allow_many_threads()
more, results = os.dup(0), os.dup(1)
os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
os.dup2(2, 1)
worker.run(job, worker.writer(results), more=more)
os._exit(0)  # without waiting for threads
"""
INHERITED_VARIABLES = ("SYSTEMROOT", "LD_LIBRARY_PATH")
"""Environment variables that Python may need to start, on Windows or if it was built by hand."""
PROCESSES = Path("/proc")
PR_SET_CHILD_SUBREAPER = 36


def run(job: Job, limits: Limits) -> Outcome:
    """Run a job without a sandbox."""
    with closing(Plain()) as plain:
        return run_in(plain, job, limits, sandboxed=False)


class Plain:
    """Starts workers as a sandbox does, but as ordinary processes."""

    def __init__(self) -> None:
        self._folders = ExitStack()

    def start(self, text: bytes, limits: Limits, _: Needs) -> Piped:
        """Start a worker in an empty folder."""
        # On Windows, a program that the notebook has started may still have a file open.
        temporary = tempfile.TemporaryDirectory(prefix="k8sedu-", ignore_cleanup_errors=True)
        folder = self._folders.enter_context(temporary)
        job_file = Path(folder, "job.json")
        work_folder = Path(folder, "work")
        job_file.write_bytes(text)
        work_folder.mkdir()
        package = Path(k8sedu.__file__).parent.parent
        sandbox = Path(__file__).parent
        bootstrap_code = BOOTSTRAP_CODE.format(
            package=str(package),
            grader=str(sandbox.parent),
            sandbox=str(sandbox),
            job=str(job_file),
        )
        inherited = {name: os.environ[name] for name in INHERITED_VARIABLES if name in os.environ}
        folder_variables = dict.fromkeys(("HOME", "USERPROFILE", "MPLCONFIGDIR"), str(work_folder))
        other_children = _adopt_orphans()
        process = subprocess.Popen(
            [sys.executable, "-B", "-c", bootstrap_code],
            cwd=work_folder,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            start_new_session=has_process_groups(),
            env={
                "PATH": os.defpath,
                "PYTHONUTF8": "1",
                **SETTINGS,
                **folder_variables,
                **inherited,
            },
        )
        return Piped(process, limits, lambda: _kill_process_tree(process, other_children))

    def close(self) -> None:
        """Delete the workers' folders."""
        self._folders.close()


def _adopt_orphans() -> set[int]:
    """Become the parent of processes whose own parent exits, so that `_list_detached_children`
    finds them. Return the children that already exist.
    """
    if PROCESSES.is_dir():
        ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    return _list_detached_children()


def _kill_process_tree(process: subprocess.Popen[bytes], other_children: set[int]) -> None:
    """Kill the process, and all processes that it started, if the system has process groups.
    `other_children` keep running.
    """
    kill_group(process)
    while orphans := _list_detached_children() - other_children:
        for orphan in sorted(orphans):
            with suppress(ProcessLookupError):
                os.kill(orphan, 9)
            with suppress(ChildProcessError):
                os.waitpid(orphan, 0)


def _list_detached_children() -> set[int]:
    """Return the children of this process that are in other sessions. The processes that the grader
    itself starts are usually in the grader's session, so they are not included.
    """
    children = set()
    for stat in PROCESSES.glob("[0-9]*/stat"):
        with suppress(OSError):  # it may have exited
            # The fields follow the command's name, which may itself contain spaces and ")".
            _, _, fields = stat.read_bytes().rpartition(b")")
            _state, parent, _group, session = fields.split()[:4]
            if int(parent) == os.getpid() and int(session) != os.getsid(0):
                children.add(int(stat.parent.name))
    return children
