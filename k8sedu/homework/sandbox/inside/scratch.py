"""Measure and empty a scratch folder on the machine's own disk, where the kernel limits only the
size of each file.

Left out: deleted files that no descriptor of a process refers to, but a memory mapping does.
"""

import os
import stat
from collections.abc import Iterable
from contextlib import suppress

from k8sedu.homework.sandbox.inside.confine import FILES_MOST

PAGE_BYTES = 4_096
FAR_RATIO = 2
"""A job is stopped if it has this many times what is allowed. Below that, only new files fail."""
_FOLDER_FLAGS = os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW


def used(folder: str) -> tuple[int, int]:
    """Return the bytes and the number of the files below a folder. A part that cannot be read
    counts as too many files.
    """
    size_bytes = 0
    count = 0
    pending = [folder]
    while pending and count <= FAR_RATIO * FILES_MOST:
        try:
            entries = list(os.scandir(pending.pop()))
        except FileNotFoundError, NotADirectoryError:  # the job has just moved it
            continue
        except OSError:
            return size_bytes, FAR_RATIO * FILES_MOST + 1
        count += len(entries)
        for entry in entries:
            if entry.is_dir(follow_symlinks=False):
                pending.append(entry.path)
                continue
            try:
                size_bytes += _round_size_to_pages(entry.stat(follow_symlinks=False))
            except FileNotFoundError:
                count -= 1
            except OSError:
                count += FILES_MOST
    return size_bytes, count


def is_far_too_full(folder: str, processes: Iterable[int], most_bytes: int) -> bool:
    """Return True if the folder and the deleted files that are still open far exceed the limits."""
    size_bytes, count = used(folder)
    deleted: dict[int, int] = {}
    for process in processes:
        with suppress(OSError), os.scandir(f"/proc/{process}/fd") as entries:  # it may have exited
            for entry in entries:
                with suppress(OSError):
                    file_stat = entry.stat()
                    if stat.S_ISREG(file_stat.st_mode) and not file_stat.st_nlink:
                        deleted[file_stat.st_ino] = _round_size_to_pages(file_stat)
    size_bytes += sum(deleted.values())
    return size_bytes > FAR_RATIO * most_bytes or count > FAR_RATIO * FILES_MOST


def _round_size_to_pages(file_stat: os.stat_result) -> int:
    pages = (file_stat.st_size + PAGE_BYTES - 1) // PAGE_BYTES
    return pages * PAGE_BYTES


def empty(folder: str) -> None:
    """Delete everything in a folder that no job uses. Unlike `shutil.rmtree`, this works at any
    depth and with any permissions.
    """
    descriptor = os.open(folder, _FOLDER_FLAGS)
    stack = [_delete_files(descriptor)]
    """For each level down to the open folder, the subfolders that still exist."""
    while stack[-1] or len(stack) > 1:
        subfolders = stack[-1]
        if subfolders:
            os.chmod(subfolders[-1], 0o700, dir_fd=descriptor)
            descriptor = _move_to_folder(descriptor, subfolders[-1])
            stack.append(_delete_files(descriptor))
        else:
            descriptor = _move_to_folder(descriptor, "..")
            stack.pop()
            emptied = stack[-1].pop()
            os.rmdir(emptied, dir_fd=descriptor)
    os.close(descriptor)


def _move_to_folder(descriptor: int, name: str) -> int:
    """Open a folder relative to an open one, and close the old descriptor."""
    new_descriptor = os.open(name, _FOLDER_FLAGS, dir_fd=descriptor)
    os.close(descriptor)
    return new_descriptor


def _delete_files(folder: int) -> list[str]:
    """Delete the files in a folder, and return its subfolders."""
    folders = []
    for entry in list(os.scandir(folder)):
        if entry.is_dir(follow_symlinks=False):
            folders.append(entry.name)
        else:
            os.unlink(entry.name, dir_fd=folder)
    return folders
