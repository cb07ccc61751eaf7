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
from k8sedu.host.installing import install_hint_for_program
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
ZYGOTE_CAPABILITIES = ("CAP_SYS_ADMIN", "CAP_SETUID", "CAP_SETGID", "CAP_SETPCAP", "CAP_KILL")
"""The capabilities that the zygote needs to isolate a child and to stop it. The child has none of
them.
"""


def find_bwrap() -> str:
    """Return the path of bubblewrap.

    Raises:
        SandboxError: bubblewrap is not installed, or not available for this system.
    """
    if not can_fork():
        raise SandboxError("bubblewrap needs Linux (on Windows, use WSL)")
    path = shutil.which("bwrap")
    if path is None:
        raise SandboxError(
            f"bubblewrap (bwrap) is not installed ({install_hint_for_program('bwrap')})"
        )
    return path


@contextmanager
def open_account_files() -> Iterator[dict[str, int]]:
    """Open lists of users and groups that contain only the student, and Python's `sitecustomize`.
    Yield their paths in the sandbox with their descriptors.
    """
    if os.getuid() == 0:
        user = group = USERS[os.getpid() % len(USERS)]
    else:
        user = os.getuid()
        group = os.getgid()
    text_by_path = {
        "/etc/passwd": f"student:x:{user}:{group}::{SCRATCH}:/bin/sh\n",
        "/etc/group": f"student:x:{group}:\n",
        f"{LESSON}/sitecustomize.py": contents.build_sitecustomize(),
    }
    with ExitStack() as stack:
        descriptors = {}
        for path, text in text_by_path.items():
            descriptors[path] = anonymous_file(text.encode())
            stack.callback(os.close, descriptors[path])
        yield descriptors


def command(
    descriptor: int, *, preload: tuple[str, ...] = PRELOAD, files: Mapping[str, int] = {}
) -> list[str]:
    """Return the command line that starts a zygote, which listens on this descriptor. `files` has
    further files for the sandbox, each with a descriptor of its content.
    """
    path_before, path_after, mount_options = _plan_file_system(tuple(sys.path))
    file_options = [
        argument
        for path, content in files.items()
        for argument in ("--perms", "0444", "--file", str(content), path)
    ]
    bootstrap_code = (
        f"import sys; sys.path[:1] = {path_before!r}; from k8sedu.homework.sandbox.inside.zygote import"
        f" main; sys.path += {path_after!r}; main({descriptor}, {list(preload)!r})"
    )
    python = [_locate_python(), "-s", "-S", "-B", "-c", bootstrap_code]
    return [
        find_bwrap(),
        *_build_isolation_options(),
        *mount_options,
        *file_options,
        "--remount-ro",
        "/",
        "--",
        *python,
    ]


@lru_cache(maxsize=4)  # every process forked for grading needs it
def _plan_file_system(_path: tuple[str, ...]) -> tuple[list[str], list[str], list[str]]:
    """Return the entries to put before and after the zygote's `sys.path`, and the options for the
    file system. The argument, the grader's `sys.path`, only serves as the key of the cache.
    """
    return (
        [LESSON, *_map_package_folders().values()],
        [*map(_choose_mount_point, contents.find_pip_targets())],
        _build_mount_options(),
    )


def _build_isolation_options() -> list[str]:
    """Return the options for separate processes, network, IPC and host name. Root does not need a
    user namespace, because the child permanently becomes an unprivileged user.
    """
    namespace_options = [
        "--unshare-ipc",
        "--unshare-pid",
        "--unshare-net",
        "--unshare-uts",
        "--unshare-cgroup-try",
        "--hostname",
        "sandbox",
    ]
    user_options = [] if os.getuid() == 0 else ["--unshare-user"]
    capability_options = [
        argument for capability in ZYGOTE_CAPABILITIES for argument in ("--cap-add", capability)
    ]
    variables = contents.environment()
    if _map_system_folders()[contents.prefix()] == PYTHON and sysconfig.get_config_var(
        "Py_ENABLE_SHARED"
    ):
        # The interpreter would look for libpython at its path outside.
        folders = (f"{PYTHON}/lib", variables.get("LD_LIBRARY_PATH"))
        variables["LD_LIBRARY_PATH"] = ":".join(filter(None, folders))
    environment_options = [
        argument for name, value in variables.items() for argument in ("--setenv", name, value)
    ]
    return [
        *user_options,
        *namespace_options,
        "--die-with-parent",
        "--new-session",
        "--clearenv",
        *environment_options,
        "--cap-drop",
        "ALL",
        *capability_options,
    ]


def _build_mount_options() -> list[str]:
    """Return the options for the file system: the interpreter, its libraries and the models, all
    read-only.
    """
    package = contents.PACKAGE
    parents = map(os.path.dirname, _map_system_folders().values())
    options = [
        "--proc",
        "/proc",
        *_build_folder_options(["/dev", "/etc", PYTHONS, LESSON, PACKAGES, *parents]),
    ]
    options += [argument for name in DEVICES for argument in ("--dev-bind", name, name)]
    options += [
        argument
        for path, mount_point in _map_system_folders().items()
        for argument in ("--ro-bind", path, mount_point)
    ]
    for name in ("python", "python3"):
        options += ["--symlink", _locate_python(), f"{PYTHONS}/{name}"]
    for name in ("/lib", "/lib64", "/bin"):
        if os.path.islink(name):  # noqa: PTH114  # a Path would be a longer way to say it
            options += ["--symlink", os.readlink(name), name]  # noqa: PTH115  # as above
    for path, sandbox_path in _map_package_folders().items():
        if sandbox_path.startswith(f"{PACKAGES}/"):  # the others are mounted as part of the system
            options += ["--ro-bind", path, sandbox_path]
    for folder, names in contents.find_pip_targets().items():
        options += _build_folder_options([_choose_mount_point(folder)])
        for name in names:
            options += ["--ro-bind", f"{folder}/{name}", f"{_choose_mount_point(folder)}/{name}"]
    options += _build_library_options()
    for hidden_folder in (*_find_other_paths_to(package), *_list_other_environments()):
        # An empty file system on top hides the folder.
        options += ["--tmpfs", hidden_folder, "--remount-ro", hidden_folder]
    return [
        *options,
        "--tmpfs",
        SCRATCH,
        *(argument for link, target in LINKS.items() for argument in ("--symlink", target, link)),
        "--chdir",
        SCRATCH,
    ]


def _build_library_options() -> list[str]:
    """Return the options that build k8sedu inside from its readable parts."""
    package_root = f"{LESSON}/k8sedu"
    options = [
        "--tmpfs",
        package_root,
        *_build_folder_options([f"{package_root}/{contents.INSIDE}"]),
    ]
    for part in contents.readable_parts():
        options += ["--ro-bind", str(contents.PACKAGE / part), f"{package_root}/{part}"]
    return [*options, "--remount-ro", package_root]


def _find_other_paths_to(package: Path) -> list[str]:
    """Return other paths at which the package, or a part of it, could be visible: among the other
    packages if pip installed it, or next to an editable installation.
    """
    mounts = {**_map_package_folders(), **_map_system_folders()}
    course_folders = [
        folder for folder in (package, package.parent / "notebooks") if folder.is_dir()
    ]
    exposed_folders = [
        f"{sandbox_path}/{folder.relative_to(path)}"
        for path, sandbox_path in mounts.items()
        for folder in course_folders
        if folder.is_relative_to(path)
    ]
    installed_copies = [
        f"{sandbox_path}/{package.name}"
        for path, sandbox_path in _map_package_folders().items()
        if Path(path, package.name).is_dir()
    ]
    return list(dict.fromkeys([*exposed_folders, *installed_copies]))


def _list_other_environments() -> list[str]:
    """Return the paths that conda's other environments have in the sandbox."""
    sandbox_prefix = _map_system_folders()[contents.prefix()]
    return [f"{sandbox_prefix}/{folder.name}" for folder in contents.other_environments()]


def _build_folder_options(names: list[str]) -> list[str]:
    """Return the options that create folders and their parents, readable by all users. By default,
    bubblewrap makes folders accessible only to its own user.
    """
    with_parents = [
        str(folder)
        for name in names
        for folder in [*reversed(Path(name).parents), Path(name)]
        if str(folder) != "/"
    ]
    return [
        argument
        for name in dict.fromkeys(with_parents)
        for argument in ("--perms", "0755", "--dir", name)
    ]


def _map_system_folders() -> dict[str, str]:
    """Return the folder of the interpreter and those of `SYSTEM`, each with its path inside."""
    prefix = Path(contents.prefix())
    is_reserved = any(prefix.is_relative_to(folder) for folder in RESERVED)
    system_paths = (path for path in map(Path, SYSTEM) if not path.is_relative_to(prefix))
    return {
        str(prefix): PYTHON if is_reserved else str(prefix),
        **{
            str(path): str(path) for path in system_paths if path.exists() and not path.is_symlink()
        },
    }


def _translate_system_path(path: str) -> str | None:
    """Return a file's path in the sandbox, or None if it is in none of the system's folders."""
    for folder, sandbox_path in _map_system_folders().items():
        if Path(path).is_relative_to(folder):
            return str(sandbox_path / Path(path).relative_to(folder))
    return None


def _locate_python() -> str:
    """Return the sandbox's path of the interpreter itself, not of its link or its copy in a virtual
    environment.
    """
    return _translate_system_path(contents.python()) or contents.python()


def _map_package_folders() -> dict[str, str]:
    """Return the folders of installed packages, each with its path inside: those of this
    environment, of the user, and of the system.
    """
    host_folders = contents.package_folders()
    return {
        path: _translate_system_path(path) or f"{PACKAGES}/{number}"
        for number, path in enumerate(host_folders)
    }


def _choose_mount_point(folder: str) -> str:
    """Return the path in the sandbox for a folder that is only partly visible."""
    return f"{PACKAGES}/{folder.strip('/').replace('/', '-')}"
