"""A results folder: its facts, and the transactions that add to them."""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from datetime import datetime
from pathlib import Path

from k8sedu.homework.assignment.notebook import digest_of
from k8sedu.homework.record import migration
from k8sedu.homework.record.database import Database, open_database, report_damage
from k8sedu.homework.record.facts import WHOLE_CLASS, Copy, Facts
from k8sedu.homework.record.totals import log_totals
from k8sedu.homework.tables.written_tables import set_aside
from k8sedu.outputs.private import close_to_others, create_private_folder, write_private

DATABASE_FILE = "_record.sqlite"


class ResultsFolder:
    """Reads and extends the record of a class. Several processes can do so at the same time."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.now = datetime.now().astimezone().isoformat()
        """The time that one command records for all its changes, so that a spreadsheet can select
        them.
        """
        self._path = folder / DATABASE_FILE
        self._facts = Facts()
        self._older_facts: Facts | None = None
        self._open_transaction: Database | None = None

    @property
    def facts(self) -> Facts:
        """Return the facts, including those that other graders have added by now.

        Raises:
            ResultError: a file is damaged.
        """
        if self._open_transaction:
            return self._facts
        with self._open_for_reading() as database:
            if database:
                self._facts.add(*database.read_facts(after=len(self._facts.entries)))
                return self._facts
        if self._older_facts is None:
            self._older_facts, _ = migration.read_older_folder(self.folder)
        return self._older_facts

    @contextmanager
    def _open_for_reading(self) -> Iterator[Database | None]:
        """Yield the database, or None if nothing has been committed to it yet."""
        if self._open_transaction:
            yield self._open_transaction
            return
        # This comes first, because another grader may complete the record at any moment.
        must_exist = migration.read_class_file(self.folder).get("is_complete")
        if self._path.exists():
            with open_database(self._path, for_writing=False) as database:
                if not database.is_new:
                    yield database
                    return
        if must_exist:
            raise report_damage(self._path, "it is empty or missing")
        yield None

    @contextmanager
    def transaction(self) -> Iterator[Facts]:
        """Yield the facts, and store all that the block adds, or nothing if it fails. Other writers
        wait until then. A transaction inside another one is a part of it.
        """
        with self._open_for_writing():
            facts = self._facts
            count = len(facts.entries)
            yield facts
            facts.add(*log_totals(facts, facts.entries[count:], self.now), at=self.now)

    def without_other_writers(self) -> AbstractContextManager[object]:
        """Keep other graders' commands waiting during a block, without creating a record."""
        return self._open_for_writing() if self._path.exists() else nullcontext()

    @contextmanager
    def _open_for_writing(self) -> Iterator[Database]:
        if self._open_transaction:
            yield self._open_transaction
            return
        _ = self.facts  # a damaged folder, or one of a newer release, is refused before any write
        create_private_folder(self.folder)
        close_to_others(self.folder)
        try:
            with open_database(self._path, for_writing=True) as database:
                is_first = database.is_new
                stored_count = self._load_for_writing(database)
                self._open_transaction = database
                yield database
                database.append_facts(self._facts.entries[stored_count:])
                if is_first:
                    migration.write_class_file(self.folder, is_complete=False)
        except BaseException:
            self._facts = Facts()
            raise
        finally:
            self._open_transaction = None
        migration.write_class_file(self.folder, is_complete=True)
        if any(isinstance(fact, Copy) for fact in self._facts.entries[stored_count:]):
            self.restore_copies()

    def _load_for_writing(self, database: Database) -> int:
        """Load all facts, and return how many of them the database has."""
        if not database.is_new:
            self._facts.add(*database.read_facts(after=len(self._facts.entries)))
            return len(self._facts.entries)
        database.create_tables()
        self._facts, files = migration.read_older_folder(self.folder)
        for content in files.values():
            database.add_file(content)
        return 0

    def add_file(self, content: bytes) -> str:
        """Store the bytes of a file, and return their digest."""
        with self._open_for_writing() as database:
            return database.add_file(content)

    def read_file(self, digest: str) -> bytes | None:
        """Return the stored bytes with this digest. Earlier releases stored no submissions."""
        with self._open_for_reading() as database:
            return database.read_file(digest) if database else None

    def read_format(self) -> int:
        """Return the format of the database, or 0 if there is none."""
        with self._open_for_reading() as database:
            return database.format if database else 0

    def list_copies(self) -> dict[str, str]:
        """Return the name and the digest of each copy, the one that was recorded last at the
        end.
        """
        digests: dict[str, str] = {}
        for copy in self.facts.select(Copy, WHOLE_CLASS):
            digests.pop(copy.name, None)
            digests[copy.name] = copy.digest
        return digests

    def keep_copy(self, name: str, content: bytes, *, replaces: str = "") -> None:
        """Record a file, which appears in the folder once the transaction is committed. `replaces`
        is the name under which an earlier version was recorded, if that may differ.
        """
        with self._open_for_writing() as database:
            digest = database.add_file(content)
            if self.list_copies().get(name) != digest or replaces not in ("", name):
                self._facts.add(Copy(name=name, digest=digest), at=self.now)

    def restore_copies(self) -> list[Path]:
        """Write each copy that differs from the record. A file that is damaged or was edited gets
        another name first; return these names.
        """
        new_names = []
        for name, digest in self.list_copies().items():
            path = self.folder / name
            if path.is_file() and digest_of(path.read_bytes()) == digest:
                continue
            with self._open_for_writing() as database:
                is_foreign = path.is_file() and not database.read_file(digest_of(path.read_bytes()))
                if is_foreign and (new_name := set_aside(path, "")):
                    new_names.append(new_name)
                write_private(path, database.read_file(self.list_copies()[name]) or b"")
        return new_names

    def remember_table(self, content: bytes) -> None:
        """Note that a table with these bytes follows from this record."""
        with self._open_for_writing() as database:
            database.add_table(digest_of(content))

    def list_tables(self) -> set[str]:
        """Return the digests of all tables that were written from this record."""
        with self._open_for_reading() as database:
            return database.list_tables() if database else set()

    def has_written(self, table: Path) -> bool:
        """Return True if the table is exactly as some command wrote it from this record."""
        return table.is_file() and digest_of(table.read_bytes()) in self.list_tables()
