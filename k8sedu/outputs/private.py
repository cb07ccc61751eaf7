"""Write what only a course's staff may read: grades, submissions, solutions and answer keys.

| the file or folder | who can use it |
|---|---|
| a new one | its owner |
| a new one in a folder that was given to a group | its owner and that group |
| an existing one | the same users as before, unless that was everyone |

Each is created for its owner alone, and only then opened to a group. The umask plays no part.

Left out: access control lists. On Windows, a file has the permissions of its folder.
"""

import os
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from itertools import takewhile
from pathlib import Path
from tempfile import TemporaryDirectory

from k8sedu.host.files import Access, grant_access, write_whole
from k8sedu.host.operating_system import BINARY, OWNER_ONLY_FILE, OWNER_ONLY_FOLDER

SHARED_FILE = 0o660
SHARED_FOLDER = 0o770 | stat.S_ISGID
"""With this bit, files that SQLite or an editor creates inside get the group, too."""


def write_private(path: Path, content: str | bytes) -> None:
    """Write a file atomically."""
    write_whole(path, content, access=_choose_access(path, is_folder=False))


def create_private(path: Path, content: bytes = b"") -> None:
    """Create a file, unless it exists. Of several commands that try at once, only one does."""
    access = _choose_access(path, is_folder=False)
    with suppress(FileExistsError):
        descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | BINARY, OWNER_ONLY_FILE)
        with os.fdopen(descriptor, "wb") as file:
            file.write(content)
        grant_access(path, access)


def create_private_folder(folder: Path) -> None:
    """Create a folder and its missing parents. One that exists may hold other things, too, and
    stays as it is.
    """
    for path in _list_missing_folders(folder):
        access = _choose_access(path, is_folder=True)
        path.mkdir(mode=OWNER_ONLY_FOLDER, exist_ok=True)
        grant_access(path, access)


def create_handout_folder(folder: Path) -> None:
    """Create a folder that is not private. In a shared folder, the whole group can add to it."""
    for path in _list_missing_folders(folder):
        access = _choose_access(path, is_folder=True)
        path.mkdir(exist_ok=True)
        if access.group is not None:
            grant_access(path, access._replace(mode=access.mode | path.stat().st_mode))


def _list_missing_folders(folder: Path) -> list[Path]:
    return [path for path in (*reversed(folder.parents), folder) if not path.is_dir()]


def close_to_others(folder: Path) -> None:
    """Make a folder private if every user can read it, as in earlier releases."""
    if folder.stat().st_mode & stat.S_IRWXO:
        grant_access(folder, _choose_access(folder, is_folder=True))


@contextmanager
def fill_private_folder(folder: Path) -> Iterator[Path]:
    """Yield an empty folder that no other user can reach. When the block ends, it becomes `folder`,
    which must be missing or empty.
    """
    create_private_folder(folder.parent)
    access = _choose_access(folder, is_folder=True)
    file_access = access._replace(mode=access.mode & SHARED_FILE)
    with TemporaryDirectory(prefix=f".{folder.name}.", dir=folder.parent) as temporary:
        draft = Path(temporary, folder.name)
        draft.mkdir()
        yield draft
        for path in (draft, *draft.rglob("*")):
            if not path.is_symlink():  # a link in a submission can lead to any file
                grant_access(path, access if path.is_dir() else file_access)
        if folder.is_dir():
            folder.rmdir()
        draft.rename(folder)


def find_shared_folder(path: Path) -> Path | None:
    """Return the outermost of the folders around a file that were all given to the same group."""
    folders = filter(Path.is_dir, path.resolve().parents)
    shared = list(takewhile(lambda folder: _is_given_to_group(folder.stat()), folders))
    of_one_group = takewhile(lambda folder: folder.stat().st_gid == shared[0].stat().st_gid, shared)
    return next(reversed(list(of_one_group)), None)


def _choose_access(path: Path, *, is_folder: bool) -> Access:
    with suppress(OSError):  # it is new; if its folder is missing, too, writing reports that
        status = path.stat()
        if not status.st_mode & stat.S_IRWXO or _is_given_to_group(status):
            return Access(stat.S_IMODE(status.st_mode) & ~stat.S_IRWXO, status.st_gid)
    with suppress(OSError):
        status = path.parent.stat()
        if _is_given_to_group(status):
            return Access(SHARED_FOLDER if is_folder else SHARED_FILE, status.st_gid)
    return Access(OWNER_ONLY_FOLDER if is_folder else OWNER_ONLY_FILE)


def _is_given_to_group(status: os.stat_result) -> bool:
    """Return whether a group may write on purpose. A umask of 002 lets the user's primary group
    write, too, but leaves everything readable for all.
    """
    mode = status.st_mode
    if not mode & stat.S_IWGRP or mode & stat.S_IWOTH:  # all may write to /tmp, and on Windows
        return False
    return bool(mode & stat.S_ISGID) or not mode & stat.S_IRWXO or status.st_gid != os.getegid()
