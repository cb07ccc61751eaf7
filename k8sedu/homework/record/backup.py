"""Copy the record of a class before an upgrade, so that the class's release can still finish it."""

import shutil
import tempfile
from itertools import chain, count
from pathlib import Path

from k8sedu.homework.judges.simulation_cache import PREFIX
from k8sedu.homework.record.database import copy_database
from k8sedu.homework.record.folder import DATABASE_FILE
from k8sedu.homework.record.store import results_folder
from k8sedu.host.files import write_whole


def back_up_class(table: Path, release: str) -> Path:
    """Copy a table and its results, and return the new table, such as `grades-0.9.0.csv`. It is
    beside the old one, because a record has relative paths.
    """
    endings = chain([""], (f"-{number}" for number in count(2)))
    names = (
        table.with_name(f"{table.stem}-{release}{end}{table.suffix or '.csv'}") for end in endings
    )
    backup = next(name for name in names if not (name.exists() or results_folder(name).exists()))
    folder = results_folder(table)
    # The copy gets its name only when it is complete.
    with tempfile.TemporaryDirectory(prefix=".backup-", dir=folder.parent) as temporary:
        copy = Path(temporary, folder.name)
        ignore = shutil.ignore_patterns(f"{DATABASE_FILE}*", f"{PREFIX}-*")
        shutil.copytree(folder, copy, ignore=ignore)
        if (folder / DATABASE_FILE).exists():
            copy_database(folder / DATABASE_FILE, copy / DATABASE_FILE)
        copy.rename(results_folder(backup))
    if table.is_file():
        write_whole(backup, table.read_bytes())
        shutil.copymode(table, backup)
    return backup
