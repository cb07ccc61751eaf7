"""The release of etcd that a served member imitates, which is stored beside its log.

A member applies its log again at each start, and releases differ in what a compaction keeps. So a
folder gives the same answers only with the same release. A real etcd has no such file.
"""

import json
from contextlib import suppress
from pathlib import Path

from k8sedu.etcd.releases import Release, ReleaseError
from k8sedu.host.files import read_record, write_whole

RELEASE_FILE = "release.json"
UNRECORDED_RELEASE = "3.5.1"
"""The release of data that names none, such as a folder of k8sedu 0.7.0."""


def read_release(member_folder: Path) -> str:
    """Return the release of the data in a folder `member`; empty if it has no data yet.

    Raises:
        ReleaseError: the file is damaged.
    """
    path = member_folder / RELEASE_FILE
    if not path.exists():
        return UNRECORDED_RELEASE if any(member_folder.glob("wal/*.wal")) else ""
    try:
        return str(Release.parse(str(read_record(path).get("release"))))
    except ReleaseError:
        raise ReleaseError(f"{path} names no release of etcd; pass one with --release.") from None


def write_release(member_folder: Path, release: str) -> None:
    """Store the release, unless the folder already has it."""
    with suppress(ReleaseError):
        if read_release(member_folder) == release:
            return
    record = json.dumps({"format": 1, "release": release})
    write_whole(member_folder / RELEASE_FILE, f"{record}\n", private=True)
