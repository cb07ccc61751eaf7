"""Find out why the sandbox does not work on a machine with bubblewrap, and how to solve the
problem.

Bubblewrap needs namespaces. Some systems allow them only to root, or allow them without their usual
privileges. You need to know the kernel to understand bubblewrap's own messages, so this module
names the usual causes, each with the command that solves the problem.

>>> find_remedy("bwrap: Unknown option --perms")
'this bubblewrap is older than 0.5; install a newer one, from conda-forge for example'

Source: Ubuntu, "Restricted unprivileged user namespaces"; apparmor 4,
profiles/apparmor/profiles/extras/bwrap-userns-restrict; apparmor's parser_main.c, for the folder
`disable`.
Left out: SELinux, which does not block bubblewrap.
"""

from pathlib import Path

KERNEL = Path("/proc/sys")
CONTAINER = (Path("/.dockerenv"), Path("/run/.containerenv"))
"""Files that Docker and Podman create in every container."""

KILLED_EXIT_CODE = -9
"""The exit code after SIGKILL, which the kernel sends when memory runs out."""

PROFILE = (
    "abi <abi/4.0>, include <tunables/global>"
    " profile bwrap /usr/bin/bwrap flags=(unconfined) { userns, }"
)
OTHER_PROFILE = "bwrap-userns-restrict"
"""Ubuntu's own profile for bubblewrap, which has the same name. The profile that is loaded last
applies, so the other one must stay disabled after a restart, too.
"""
REMEDIES = {
    "old": "this bubblewrap is older than 0.5; install a newer one, from conda-forge for example",
    "broken": (
        "this file is not a program for this machine; remove it, and install bubblewrap again"
    ),
    "processes": (
        "this user has reached the maximum number of processes; stop some, or allow more: ulimit -u"
        " 4096"
    ),
    "memory": (
        "there is not enough memory, or it is limited; close other programs, or remove the limit:"
        " ulimit -v unlimited"
    ),
    "files": "this user has reached the maximum number of open files; allow more: ulimit -n 1024",
    "hidden": (
        "this user cannot read all folders that Python needs; install Python and k8sedu where the"
        " user can read them"
    ),
    "apparmor": (
        "AppArmor keeps bubblewrap from isolating students' code. Allow it, as root: echo"
        f" '{PROFILE}' > /etc/apparmor.d/bwrap; apparmor_parser -R"
        f" /etc/apparmor.d/{OTHER_PROFILE}; ln -sf /etc/apparmor.d/{OTHER_PROFILE}"
        " /etc/apparmor.d/disable/; apparmor_parser -r /etc/apparmor.d/bwrap"
    ),
    "container": (
        "this container cannot create namespaces; start it with `docker run --privileged`, or grade"
        " outside the container"
    ),
    "switched off": (
        "this system allows namespaces only to root; change that as root: "
        "sysctl kernel.unprivileged_userns_clone=1 user.max_user_namespaces=10000"
    ),
    "other": "it cannot create namespaces here; grade as root, or on a different Linux machine",
}
"""Key of a problem → its cause and solution."""

PROBLEM_BY_MESSAGE = {
    "nknown option": "old",
    "Exec format error": "broken",
    "bwrap: No such file or directory": "broken",
    "bwrap: Permission denied": "broken",
    "Resource temporarily unavailable": "processes",
    "Cannot allocate memory": "memory",
    "MemoryError": "memory",
    "Too many open files": "files",
    "Bad file descriptor": "files",
    "find source path": "hidden",
    "execvp": "hidden",
    "(ENOSPC)": "switched off",
}
"""Messages of bubblewrap, Python and the system that identify the problem by themselves. All others
say only that something is forbidden, not why.
"""


def explain_bwrap_failure(message: str, *, starts: bool, exit_code: int = 0) -> str:
    """Return bubblewrap's last message, the cause and the solution. If `starts` is set, bubblewrap
    itself works, but the program inside does not. Pass `exit_code` if it has printed nothing.
    """
    failure = (
        "starts on this machine, but cannot isolate students' code"
        if starts
        else "cannot start a sandbox on this machine"
    )
    return f"bubblewrap {failure} ({message}): {find_remedy(message, exit_code=exit_code)}"


def find_remedy(
    message: str,
    *,
    exit_code: int = 0,
    kernel: Path = KERNEL,
    container: tuple[Path, ...] = CONTAINER,
) -> str:
    """Return the cause and the solution, based on bubblewrap's last message and the kernel's
    settings. If it has printed nothing, a negative `exit_code` names the signal that ended it.
    """
    if exit_code == KILLED_EXIT_CODE:
        return REMEDIES["memory"]
    if exit_code < 0:
        return REMEDIES["broken"]
    return REMEDIES[_identify_problem(message, kernel, container)]


def _identify_problem(message: str, kernel: Path, container: tuple[Path, ...]) -> str:
    for fragment, problem in PROBLEM_BY_MESSAGE.items():
        if fragment in message:
            return problem
    if any(path.exists() for path in container):
        return "container"
    if _is_set_to(kernel / "kernel" / "apparmor_restrict_unprivileged_userns", "1"):
        return "apparmor"
    if _is_set_to(kernel / "kernel" / "unprivileged_userns_clone", "0"):
        return "switched off"
    if _is_set_to(kernel / "user" / "max_user_namespaces", "0"):
        return "switched off"
    return "other"


def _is_set_to(setting: Path, value: str) -> bool:
    """Return whether a kernel setting has the given value. Most kernels lack some of the
    settings.
    """
    try:
        return setting.read_text(encoding="utf-8").strip() == value
    except OSError:
        return False
