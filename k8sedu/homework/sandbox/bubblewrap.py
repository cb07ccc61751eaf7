"""Create the command line for bubblewrap, which defines a system that contains only Python, the
system's programs and the models.

Bubblewrap builds a file system from read-only parts of the real one, and starts a process that sees
only these files and its own processes. There is no network, and none of the parent's environment
variables. `contents` lists the included files; nothing else exists inside. Of k8sedu, only the
library is there, so no answer, test or grader can be read.

An ordinary user gets a user namespace, in which the zygote can create further namespaces. With the
options for a different user ID or for a complete /dev, bubblewrap would create a second user
namespace inside, in which this is not allowed. So these options are not used.

Source: bubblewrap's manual, bwrap(1). Measured: about 20 ms to start.
Left out: systems other than Linux.
"""

from __future__ import annotations

import os
import shutil
import sys
import sysconfig
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from functools import lru_cache
from pathlib import Path

from k8sedu.homework.sandbox import contents
from k8sedu.homework.sandbox.contents import DEVICES, SYSTEM
from k8sedu.homework.sandbox.inside import PYTHONS, SCRATCH
from k8sedu.homework.sandbox.job import SandboxError
from k8sedu.host.installing import for_program
from k8sedu.host.operating_system import anonymous_file, can_fork

PRELOAD = ("json", "math", "re")
"""Modules that are imported before the first submission. Fewer modules make forking faster."""

LESSON = "/lesson"
PACKAGES = "/packages"
PYTHON = "/python"
"""Where Python is inside, if its own path is in one of the `RESERVED` folders."""
RESERVED = ("/tmp", "/dev", SCRATCH, LESSON, PACKAGES, PYTHONS)
"""Folders that the sandbox fills by itself. Clusters often have conda environments in /scratch."""
USERS = range(61_184, 65_520)
"""The user IDs for a student's code if root grades; systemd reserves them for short-lived users.
Each process of the grader takes its own, because the kernel counts threads by user.
"""
LINKS = {
    "/dev/fd": "/proc/self/fd",
    "/dev/stdin": "/proc/self/fd/0",
    "/dev/stdout": "/proc/self/fd/1",
    "/dev/stderr": "/proc/self/fd/2",
    "/dev/shm": SCRATCH,
    "/tmp": SCRATCH,
}
RIGHTS = ("CAP_SYS_ADMIN", "CAP_SETUID", "CAP_SETGID", "CAP_SETPCAP", "CAP_KILL")
"""The capabilities that the zygote needs to isolate a child and to stop it. The child has none of
them.
"""


def program() -> str:
    """Return the path of bubblewrap.

    Raises:
        SandboxError: bubblewrap is not installed, or not available for this system.
    """
    if not can_fork():
        raise SandboxError("bubblewrap needs Linux (on Windows, use WSL)")
    path = shutil.which("bwrap")
    if path is None:
        raise SandboxError(f"bubblewrap (bwrap) is not installed ({for_program('bwrap')})")
    return path


@contextmanager
def accounts() -> Iterator[dict[str, int]]:
    """Open lists of users and groups that contain only the student, and Python's `sitecustomize`.
    Yield their paths in the sandbox with their descriptors.
    """
    if os.getuid() == 0:
        user = group = USERS[os.getpid() % len(USERS)]
    else:
        user = os.getuid()
        group = os.getgid()
    lines = {
        "/etc/passwd": f"student:x:{user}:{group}::{SCRATCH}:/bin/sh\n",
        "/etc/group": f"student:x:{group}:\n",
        f"{LESSON}/sitecustomize.py": contents.site(),
    }
    with ExitStack() as opened:
        descriptors = {}
        for path, line in lines.items():
            descriptors[path] = anonymous_file(line.encode())
            opened.callback(os.close, descriptors[path])
        yield descriptors


def command(
    descriptor: int, *, preload: tuple[str, ...] = PRELOAD, files: Mapping[str, int] = {}
) -> list[str]:
    """Return the command line that starts a zygote, which listens on this descriptor. `files` has
    further files for the sandbox, each with a descriptor of its content.
    """
    first, last, view = _view(tuple(sys.path))
    added = [
        word
        for path, content in files.items()
        for word in ("--perms", "0444", "--file", str(content), path)
    ]
    start = (
        f"import sys; sys.path[:1] = {first!r}; from k8sedu.homework.sandbox.inside.zygote import"
        f" main; sys.path += {last!r}; main({descriptor}, {list(preload)!r})"
    )
    python = [_python(), "-s", "-S", "-B", "-c", start]
    return [program(), *_namespaces(), *view, *added, "--remount-ro", "/", "--", *python]


@lru_cache(maxsize=4)  # every process forked for grading needs it
def _view(_path: tuple[str, ...]) -> tuple[list[str], list[str], list[str]]:
    """Return the entries to put before and after the zygote's `sys.path`, and the options for the
    file system. The argument, the grader's `sys.path`, only serves as the key of the cache.
    """
    return [LESSON, *_packages().values()], [*map(_seen, contents.targets())], _files()


def _namespaces() -> list[str]:
    """Return the options for separate processes, network, IPC and host name. Root does not need a
    user namespace, because the child permanently becomes an unprivileged user.
    """
    shared = [
        "--unshare-ipc",
        "--unshare-pid",
        "--unshare-net",
        "--unshare-uts",
        "--unshare-cgroup-try",
        "--hostname",
        "sandbox",
    ]
    user = [] if os.getuid() == 0 else ["--unshare-user"]
    rights = [word for right in RIGHTS for word in ("--cap-add", right)]
    kept = contents.environment()
    if _system()[contents.prefix()] == PYTHON and sysconfig.get_config_var("Py_ENABLE_SHARED"):
        # The interpreter would look for libpython at its path outside.
        folders = (f"{PYTHON}/lib", kept.get("LD_LIBRARY_PATH"))
        kept["LD_LIBRARY_PATH"] = ":".join(filter(None, folders))
    settings = [word for name, value in kept.items() for word in ("--setenv", name, value)]
    return [
        *user,
        *shared,
        "--die-with-parent",
        "--new-session",
        "--clearenv",
        *settings,
        "--cap-drop",
        "ALL",
        *rights,
    ]


def _files() -> list[str]:
    """Return the options for the file system: the interpreter, its libraries and the models, all
    read-only.
    """
    package = contents.PACKAGE
    parents = map(os.path.dirname, _system().values())
    words = [
        "--proc",
        "/proc",
        *_folders(["/dev", "/etc", PYTHONS, LESSON, PACKAGES, *parents]),
    ]
    words += [word for name in DEVICES for word in ("--dev-bind", name, name)]
    words += [word for path, seen in _system().items() for word in ("--ro-bind", path, seen)]
    for name in ("python", "python3"):
        words += ["--symlink", _python(), f"{PYTHONS}/{name}"]
    for name in ("/lib", "/lib64", "/bin"):
        if os.path.islink(name):  # noqa: PTH114  # a Path would be a longer way to say it
            words += ["--symlink", os.readlink(name), name]  # noqa: PTH115  # as above
    for path, inside in _packages().items():
        if inside.startswith(f"{PACKAGES}/"):  # the others are mounted as part of the system
            words += ["--ro-bind", path, inside]
    for folder, names in contents.targets().items():
        words += _folders([_seen(folder)])
        for name in names:
            words += ["--ro-bind", f"{folder}/{name}", f"{_seen(folder)}/{name}"]
    words += _library()
    for place in (*_other_ways_to(package), *_other_environments()):
        # An empty file system on top hides the folder.
        words += ["--tmpfs", place, "--remount-ro", place]
    return [
        *words,
        "--tmpfs",
        SCRATCH,
        *(word for link, target in LINKS.items() for word in ("--symlink", target, link)),
        "--chdir",
        SCRATCH,
    ]


def _library() -> list[str]:
    """Return the options that build k8sedu inside from its readable parts."""
    top = f"{LESSON}/k8sedu"
    words = ["--tmpfs", top, *_folders([f"{top}/{contents.INSIDE}"])]
    for part in contents.readable_parts():
        words += ["--ro-bind", str(contents.PACKAGE / part), f"{top}/{part}"]
    return [*words, "--remount-ro", top]


def _other_ways_to(package: Path) -> list[str]:
    """Return other paths at which the package, or a part of it, could be visible: among the other
    packages if pip installed it, or next to an editable installation.
    """
    seen = {**_packages(), **_system()}
    own = [folder for folder in (package, package.parent / "notebooks") if folder.is_dir()]
    whole = [
        f"{inside}/{folder.relative_to(path)}"
        for path, inside in seen.items()
        for folder in own
        if folder.is_relative_to(path)
    ]
    parts = [
        f"{inside}/{package.name}"
        for path, inside in _packages().items()
        if Path(path, package.name).is_dir()
    ]
    return list(dict.fromkeys([*whole, *parts]))


def _other_environments() -> list[str]:
    """Return the paths that conda's other environments have in the sandbox."""
    inside = _system()[contents.prefix()]
    return [f"{inside}/{folder.name}" for folder in contents.other_environments()]


def _folders(names: list[str]) -> list[str]:
    """Return the options that create folders and their parents, readable by all users. By default,
    bubblewrap makes folders accessible only to its own user.
    """
    above = [
        str(folder)
        for name in names
        for folder in [*reversed(Path(name).parents), Path(name)]
        if str(folder) != "/"
    ]
    return [word for name in dict.fromkeys(above) for word in ("--perms", "0755", "--dir", name)]


def _system() -> dict[str, str]:
    """Return the folder of the interpreter and those of `SYSTEM`, each with its path inside."""
    prefix = Path(contents.prefix())
    is_in_the_way = any(prefix.is_relative_to(folder) for folder in RESERVED)
    others = (path for path in map(Path, SYSTEM) if not path.is_relative_to(prefix))
    return {
        str(prefix): PYTHON if is_in_the_way else str(prefix),
        **{str(path): str(path) for path in others if path.exists() and not path.is_symlink()},
    }


def _within_system(path: str) -> str | None:
    """Return a file's path in the sandbox, or None if it is in none of the system's folders."""
    for folder, inside in _system().items():
        if Path(path).is_relative_to(folder):
            return str(inside / Path(path).relative_to(folder))
    return None


def _python() -> str:
    """Return the sandbox's path of the interpreter itself, not of its link or its copy in a virtual
    environment.
    """
    return _within_system(contents.python()) or contents.python()


def _packages() -> dict[str, str]:
    """Return the folders of installed packages, each with its path inside: those of this
    environment, of the user, and of the system.
    """
    real = contents.package_folders()
    return {
        path: _within_system(path) or f"{PACKAGES}/{number}" for number, path in enumerate(real)
    }


def _seen(folder: str) -> str:
    """Return the path in the sandbox for a folder that is only partly visible."""
    return f"{PACKAGES}/{folder.strip('/').replace('/', '-')}"
