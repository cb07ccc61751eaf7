"""Recognize the errors that the sandbox causes, and that the same code does not have at home.

The sentences are for the person who grades. They quote nothing from the error, so they reveal
nothing about a hidden check.

>>> cause_of("RuntimeError: can't start new thread (q1, line 10)")
'the code started more threads than allowed (1,100, or as many as fit into memory_mb)'
>>> cause_of("PermissionError: only the leader may write")
''

Left out: errors that the code catches, and those of programs, which are only an exit code here.
"""

import re
from collections.abc import Mapping

from k8sedu.homework.remarks import Kind, Remark

CAUSES = {
    r"\[Errno 13\] Permission denied(?!:)|gaierror|name resolution|Failed to establish a new conn": (
        "the code opened a socket, but there is no network, not even localhost"
    ),
    r"\[Errno (?:13|30|1)\] [A-Za-z -]+: \\?['\"](?:/|\.\./)": (
        "the code used a path outside its own folder"
    ),
    r"\[Errno (?:2|44)\] No such file or directory: \\?'/(?!scratch/|tmp/|dev/shm/)": (
        "the code used a path outside its own folder"
    ),
    r"\[Errno 1\] Operation not permitted": (
        "the code made a system call that is not allowed, such as one for a new process, a session"
        " or a priority"
    ),
    r"can't start new thread": (
        "the code started more threads than allowed (1,100, or as many as fit into memory_mb)"
    ),
    r"\[Errno (?:27|28|51)\] (?:File too|No space)|database or disk is full": (
        "the code wrote more than allowed (files_mb, and 4,096 files)"
    ),
    r"\[Errno 24\]": "the code had more files, pipes and connections open than allowed",
    r"\[Errno 18\]": "the code moved a file between folders, which Landlock allows from Linux 5.19",
    r"\bMemoryError|\[Errno 12\]|Unable to allocate|failed to map segment": (
        "the code needed more memory than allowed (memory_mb)"
    ),
    r"psutil\.AccessDenied|\bAccessDenied: \(pid": "the code inspected another process",
    r"EOF when reading a line": "the code asked for input, but there is no keyboard",
}
"""A pattern in an error message → the cause. The first that matches applies. The error numbers
44 and 51 are those of WebAssembly.
"""

LIMITS = {
    "memory": "its processes together needed more memory than allowed (memory_mb)",
    "processes": "the code started more than 32 processes at once",
    "files": "the code wrote more than allowed (files_mb, and 4,096 files)",
}
"""Why the sandbox has killed a job → the cause."""
HIDDEN_TIME = Remark("the notebook's time (notebook_s) ran out during the hidden checks", Kind.NOTE)
NARROW_INTEGERS = (
    "the code uses NumPy, whose integers have 32 bits in the WebAssembly sandbox and overflow"
    " silently; grade this notebook on Linux"
)


def cause_of(says: str, more: Mapping[str, str] | None = None) -> str:
    """Return the sentence for an error that the sandbox has caused, and "" for any other error.
    `more` has the patterns that apply only to the sandbox in use.
    """
    patterns = (*CAUSES.items(), *(more or {}).items())
    return next((cause for pattern, cause in patterns if re.search(pattern, says)), "")
