"""The sandbox for machines that allow no namespaces, such as Docker, JupyterHub and Ubuntu 24.04.

It needs Linux 5.13 with Landlock and a seccomp listener, but neither root nor another program. A
student's code may read the same files as in bubblewrap (`contents`). Landlock can only allow a
folder with everything in it. So a folder that contains something hidden is replaced by its other
entries.

Left out: processors other than x86-64 and arm64, for which there is no filter.
"""

import ctypes
import errno
import marshal
import os
import platform
import shutil
import stat
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from k8sedu.homework.sandbox import contents
from k8sedu.homework.sandbox.cage import Cage, spawn_zygote
from k8sedu.homework.sandbox.job import SandboxError
from k8sedu.host.files import write_whole
from k8sedu.host.operating_system import can_fork

MACHINES = ("x86_64", "aarch64")
CREATE_RULESET = 444
VERSION = 1
ABOUT_THE_MACHINE = (
    *("/proc/stat", "/proc/meminfo", "/proc/cpuinfo", "/proc/uptime", "/proc/loadavg"),
    *("/proc/vmstat", "/etc/passwd", "/etc/group"),
)
"""Files that psutil and programs such as `whoami` read."""
REMEDIES = {
    errno.ENOSYS: (
        "this kernel or container does not provide it; it needs Linux 5.13 or newer built with"
        " Landlock, and a runtime that passes it on, such as Docker 23 or newer without gVisor"
    ),
    errno.EOPNOTSUPP: "it is turned off; add landlock to the kernel's option lsm=",
    errno.EPERM: "this container's seccomp profile forbids it; the default one of Docker 23 allows it",
}
"""The error with which the kernel refuses Landlock → the cause and the solution."""


class Landlock(Cage):
    """The zygotes of one process, which isolate their children with Landlock.

    Raises:
        SandboxError: this machine has no Landlock.
    """

    def check(self) -> None:
        """Raise an error if the kernel has no Landlock."""
        version()

    def launch(
        self, descriptor: int, preload: tuple[str, ...], opened: ExitStack
    ) -> subprocess.Popen[bytes]:
        """Start a zygote in a new folder, which is deleted when the stack is closed."""
        base = Path(tempfile.mkdtemp(prefix="k8sedu-")).resolve()
        opened.callback(shutil.rmtree, base, ignore_errors=True)
        path_before, path_after = _create_links(base)
        bootstrap_code = (
            f"import sys; sys.path[:1] = {path_before!r}; from k8sedu.homework.sandbox.inside.zygote import"
            f" main; import marshal; sys.path += {path_after!r};"
            f" main({descriptor}, {list(preload)!r}, marshal.loads(open('view', 'rb').read()))"
        )
        write_whole(base / "view", marshal.dumps(plan_file_access(base)))
        folder_variables = dict.fromkeys(("HOME", "MPLCONFIGDIR", "TMPDIR"), str(base / "scratch"))
        return spawn_zygote(
            [contents.python(), "-s", "-S", "-B", "-c", bootstrap_code],
            pass_fds=[descriptor],
            cwd=base,
            env=contents.environment()
            | folder_variables
            | {"PATH": f"{base}/programs:/usr/bin:/bin"},
            start_new_session=True,  # without the terminal
        )

    def refusal(self, said: str, *, starts: bool, exit_code: int = 0) -> str:  # noqa: ARG002 (as in `Cage`)
        """Return the last message of a zygote that does not work."""
        action = "isolate students' code" if starts else "start a sandbox"
        return f"Landlock cannot {action} on this machine ({said})"


def version() -> int:
    """Return the version of the kernel's Landlock.

    Raises:
        SandboxError: there is none.
    """
    if not can_fork() or platform.machine() not in MACHINES:
        raise SandboxError("Landlock needs Linux on x86-64 or arm64")
    abi_version: int = ctypes.CDLL(None, use_errno=True).syscall(CREATE_RULESET, None, 0, VERSION)
    if abi_version < 1:
        error_number = ctypes.get_errno()
        raise SandboxError(
            f"Landlock is not available: {REMEDIES.get(error_number, os.strerror(error_number))}"
        )
    return abi_version


def plan_file_access(base: Path) -> dict[str, Any]:
    """Return what a zygote in this folder may read. `roots` has a few folders that contain all
    `readable` paths.
    """
    package = contents.PACKAGE.resolve()
    full_paths = [contents.prefix(), *contents.SYSTEM, *contents.package_folders()]
    full_paths = [*dict.fromkeys(os.path.realpath(path) for path in full_paths), *ABOUT_THE_MACHINE]
    copies = (Path(folder, package.name) for folder in contents.package_folders())
    hidden = [package, package.parent / "notebooks", *copies, *contents.other_environments()]
    package_parts = [
        f"{folder}/{name}"
        for folder, names in contents.find_pip_targets().items()
        for name in names
    ]
    package_parts += map(str, _list_readable_parts(package))
    readable = [path for root in full_paths for path in cover_except_hidden(Path(root), hidden)]
    zygote_folders = [str(base / name) for name in ("lesson", "programs", "packages")]
    roots = [*full_paths, *contents.find_pip_targets(), str(package)]
    becomes_nobody = os.getuid() == 0 and all(map(_is_public, [*roots, str(base.parent)]))
    return {
        "version": version(),
        "base": str(base),
        "scratch": str(base / "scratch"),
        "roots": [*roots, *zygote_folders],
        "listed": full_paths,
        "readable": [*readable, *package_parts],
        "devices": list(contents.DEVICES),
        "becomes_nobody": becomes_nobody,
    }


def cover_except_hidden(root: Path, hidden: Sequence[Path]) -> Iterator[str]:
    """Yield paths that cover everything below a folder, except for the hidden paths."""
    hidden_below = [path for path in hidden if path.is_relative_to(root) and path.exists()]
    if not hidden_below:
        yield str(root)
    elif root not in hidden_below:
        for entry in root.iterdir():
            if not entry.is_symlink():  # a rule would apply to its target
                yield from cover_except_hidden(entry, hidden_below)


def _list_readable_parts(package: Path) -> list[Path]:
    """Return the parts of k8sedu that a student's code may read."""
    return [package / part for part in contents.readable_parts()]


def _create_links(base: Path) -> tuple[list[str], list[str]]:
    """Create links to Python and to the packages whose own folders must not be listed. Return the
    entries before and after Python's own path.
    """
    package = contents.PACKAGE.resolve()
    lesson = base / "lesson"
    links = {
        lesson / part.relative_to(package.parent): part for part in _list_readable_parts(package)
    }
    links |= {base / "programs" / name: Path(contents.python()) for name in ("python", "python3")}
    path_after = []
    for number, (folder, names) in enumerate(contents.find_pip_targets().items()):
        path_after.append(f"{base}/packages/{number}")
        links |= {Path(path_after[-1], name): Path(folder, name) for name in names}
    for link, target in links.items():
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(target)
    write_whole(lesson / "sitecustomize.py", contents.build_sitecustomize())
    for path in base.rglob("*"):
        if not path.is_symlink():
            path.chmod(0o755)  # the zygote may become another user
    return [str(lesson), *contents.package_folders()], path_after


def _is_public(path: str) -> bool:
    """Return True if every user may read a path, or if it does not exist."""
    if not Path(path).exists():
        return True
    are_parents_searchable = all(
        folder.stat().st_mode & stat.S_IXOTH for folder in Path(path).parents
    )
    return are_parents_searchable and bool(Path(path).stat().st_mode & stat.S_IROTH)
