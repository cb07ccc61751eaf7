"""A temporary folder that a process can keep in a cache while it forks workers.

`tempfile.TemporaryDirectory` deletes its folder in any process that drops the object, and a forked
worker has a copy of every object.
"""

import atexit
import os
import shutil
import tempfile
import weakref
from pathlib import Path


class TemporaryFolder:
    """A folder that is deleted when the process that created it drops this object, or ends."""

    def __init__(self) -> None:
        self.path = Path(tempfile.mkdtemp(prefix="k8sedu-"))
        # A forked worker does not inherit the exit function of `finalize`.
        atexit.register(weakref.finalize(self, _delete_folder, self.path, os.getpid()))


def _delete_folder(path: Path, creator: int) -> None:
    if os.getpid() == creator:
        shutil.rmtree(path, ignore_errors=True)
