"""Find out how much more memory this process may use.

A JupyterHub caps the memory of each user. At such a cap, Linux kills the kernel without an error,
so work that grows has to look ahead.

Source: man 2 getrlimit; man 5 proc; the Linux kernel's documentation of control groups.
Left out: other operating systems, and the memory of the machine itself.
"""

import math
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

CAP_FILES = {"": ("memory.max", "anon"), "memory": ("memory.limit_in_bytes", "total_rss")}
"""A hierarchy of control groups (version 2 has no name) → the file with the cap, and the row of
`memory.stat` with the use. That row leaves out cached files, which Linux drops when it needs room.
"""


def spare_bytes(root: Path = Path("/")) -> float:
    """Return the room below the nearest cap, or infinity if no cap is known."""
    margins_bytes = [math.inf]
    for measure in (_measure_process, _measure_control_groups):
        with suppress(OSError):  # only Linux has these files, and a sandbox may hide them
            margins_bytes.extend(measure(root))
    return min(margins_bytes)


def _measure_process(root: Path) -> Iterator[int]:
    """Yield the room below the caps that `ulimit -v` and `ulimit -d` set."""
    if sys.platform == "linux":
        import resource

        mapped, _, _, _, _, data, _ = map(int, (root / "proc/self/statm").read_bytes().split())
        for kind, pages in ((resource.RLIMIT_AS, mapped), (resource.RLIMIT_DATA, data)):
            cap_bytes, _ = resource.getrlimit(kind)
            if cap_bytes != resource.RLIM_INFINITY:
                yield cap_bytes - pages * resource.getpagesize()


def _measure_control_groups(root: Path) -> Iterator[int]:
    """Yield the room in the process's control group, and in each group around it."""
    for line in (root / "proc/self/cgroup").read_text(encoding="utf-8").splitlines():
        _, hierarchy, name = line.split(":", 2)
        if hierarchy not in CAP_FILES:
            continue
        cap_file, row = CAP_FILES[hierarchy]
        innermost = Path(name.lstrip("/"))
        for group in (innermost, *innermost.parents):
            folder = root / "sys/fs/cgroup" / hierarchy / group
            with suppress(OSError, ValueError):  # without a cap, the file is missing or says "max"
                cap_bytes = int((folder / cap_file).read_bytes())
                fields = (folder / "memory.stat").read_text(encoding="utf-8").split()
                yield cap_bytes - int(fields[fields.index(row) + 1])
