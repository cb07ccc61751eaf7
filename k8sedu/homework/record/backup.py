"""Copy the record of a class before an upgrade, so that the class's release can still finish it."""

import shutil
from itertools import chain, count
from pathlib import Path

from k8sedu.homework.judges.simulation_cache import PREFIX
from k8sedu.homework.record.database import copy_database
from k8sedu.homework.record.folder import DATABASE_FILE
from k8sedu.homework.record.store import results_folder
from k8sedu.outputs.private import fill_private_folder, write_private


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
    with fill_private_folder(results_folder(backup)) as copy:
        ignore = shutil.ignore_patterns(f"{DATABASE_FILE}*", f"{PREFIX}-*")
        shutil.copytree(folder, copy, ignore=ignore, dirs_exist_ok=True)
        if (folder / DATABASE_FILE).exists():
            copy_database(folder / DATABASE_FILE, copy / DATABASE_FILE)
    if table.is_file():
        write_private(backup, table.read_bytes())
    return backup
