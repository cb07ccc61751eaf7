"""Limits that a process sets for itself before it runs a student's code without a sandbox.

Windows has none of these limits, and macOS rejects the memory limit. On Windows, only the time
limit for the whole notebook is left, which the parent process enforces.
"""

from contextlib import suppress
from importlib import import_module
from importlib.util import find_spec
from typing import Any

resource: Any = import_module("resource") if find_spec("resource") else None


def keep(limits: dict[str, Any]) -> None:
    """Set all limits that this system supports."""
    if resource is None:
        return
    cpu_s = max(1, round(limits["cpu_s"]))
    max_file_bytes = max(limits["files_bytes"], limits["result_bytes"], limits["output_bytes"])
    memory_bytes = limits["memory_bytes"]
    for resource_type, soft, hard in (
        (resource.RLIMIT_CPU, cpu_s, cpu_s + 1),
        (resource.RLIMIT_AS, memory_bytes, memory_bytes),
        (resource.RLIMIT_FSIZE, max_file_bytes, max_file_bytes),
        (resource.RLIMIT_CORE, 0, 0),
    ):
        with suppress(ValueError, OSError):
            resource.setrlimit(resource_type, (soft, hard))


def allowed() -> dict[str, int]:
    """Return the system's limits for this user's processes, which a notebook cannot exceed."""
    if resource is None:
        return {}
    names = {
        "cpu_s": "RLIMIT_CPU",
        "memory_bytes": "RLIMIT_AS",
        "files_bytes": "RLIMIT_FSIZE",
        "open_files": "RLIMIT_NOFILE",
    }
    limits = {
        name: resource.getrlimit(getattr(resource, resource_name))[0]
        for name, resource_name in names.items()
    }
    return {
        name: soft_limit
        for name, soft_limit in limits.items()
        if soft_limit != resource.RLIM_INFINITY
    }


def spent_ms() -> int:
    """Return the CPU time of all child processes that have exited; 0 if the system does not measure
    it.
    """
    if resource is None:
        return 0
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return int((usage.ru_utime + usage.ru_stime) * 1000)
