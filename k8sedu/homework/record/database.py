"""Keep facts and files in SQLite.

Courses live on network drives, where the shared memory of WAL mode does not work. So the database
uses a rollback journal, and no connection stays open between transactions. SQLite does not notice
changed bytes inside a row, so every fact and every file has a checksum.

Source: sqlite.org, "Write-Ahead Logging" and "File Locking And Concurrency".
"""

import json
import sqlite3
import sys
import time
import zlib
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager
from functools import cache
from pathlib import Path
from typing import Any

from k8sedu.homework.assignment.notebook import digest_of
from k8sedu.homework.marking.results import ResultError
from k8sedu.homework.record.encoding import FACT_TYPES, decode, encode
from k8sedu.homework.record.facts import Fact, Release
from k8sedu.host.format_numbers import check_format
from k8sedu.outputs.private import create_private

FORMAT = 3
"""Earlier formats lack some fields and kinds of facts, and are read as they are."""
FORMAT_WITHOUT_RELEASE = 2
"""A record keeps this format until it has a `Release`, so that its own release still opens it."""
LOCK_WAIT_S = 60
"""How long a command waits for another grader's transaction."""
LOCK_NOTE_S = 1
"""How long it waits before it says so."""
LOCK_RETRY_S = 0.02
SCHEMA = (
    "CREATE TABLE facts (number INTEGER PRIMARY KEY, kind TEXT, data TEXT, checksum INTEGER)",
    "CREATE TABLE files (digest TEXT PRIMARY KEY, compressed BLOB)",
    "CREATE TABLE written_tables (digest TEXT PRIMARY KEY)",
    f"PRAGMA user_version = {FORMAT_WITHOUT_RELEASE}",
)


class Database:
    """The SQLite file of a class, during one transaction."""

    def __init__(self, path: Path, connection: sqlite3.Connection) -> None:
        self.path = path
        self._connection = connection
        (version,) = _execute_when_unlocked(connection, "PRAGMA user_version", path).fetchone()
        check_format(path, version, FORMAT)
        self.is_new = version == 0
        self.format: int = version

    def create_tables(self) -> None:
        """Prepare a new file."""
        for statement in SCHEMA:
            self._connection.execute(statement)
        self.is_new = False

    def read_facts(self, after: int) -> Iterator[Fact]:
        """Yield the facts whose numbers are greater than `after`."""
        query = "SELECT number, kind, data, checksum FROM facts WHERE number > ? ORDER BY number"
        rows = self._connection.execute(query, (after,)).fetchall()
        read_picture = cache(self._read_picture)
        for expected, (number, kind, text, checksum) in enumerate(rows, after + 1):
            if number != expected or checksum != _compute_checksum(kind, text):
                raise report_damage(self.path, f"entry {expected} is missing or altered")
            data = json.loads(text)
            _convert_pictures(data, read_picture)
            yield decode(data, FACT_TYPES[kind])

    def append_facts(self, facts: Sequence[Fact]) -> None:
        """Add numbered facts."""
        has_release = any(isinstance(fact, Release) for fact in facts)
        needed_format = FORMAT if has_release else FORMAT_WITHOUT_RELEASE
        if facts and self.format < needed_format:
            self._connection.execute(f"PRAGMA user_version = {needed_format}")
        for fact in facts:
            data = encode(fact, type(fact))
            _convert_pictures(data, lambda picture: self.add_file(picture.encode()))
            kind = type(fact).__name__
            text = json.dumps(data, separators=(",", ":"))
            row = (fact.number, kind, text, _compute_checksum(kind, text))
            self._connection.execute("INSERT INTO facts VALUES (?, ?, ?, ?)", row)

    def add_file(self, content: bytes) -> str:
        """Store these bytes once, and return their digest."""
        digest = digest_of(content)
        query = "SELECT 1 FROM files WHERE digest = ?"
        if not self._connection.execute(query, (digest,)).fetchone():
            row = (digest, zlib.compress(content, level=1))
            self._connection.execute("INSERT INTO files VALUES (?, ?)", row)
        return digest

    def read_file(self, digest: str) -> bytes | None:
        """Return the bytes with this digest, if they were stored."""
        query = "SELECT compressed FROM files WHERE digest = ?"
        row = self._connection.execute(query, (digest,)).fetchone()
        try:
            return zlib.decompress(row[0]) if row else None
        except zlib.error, TypeError:
            raise report_damage(self.path, "a stored file is altered") from None

    def _read_picture(self, digest: str) -> str:
        content = self.read_file(digest)
        if content is None:
            raise report_damage(self.path, "a picture is missing")
        return content.decode()

    def add_table(self, digest: str) -> None:
        """Remember a table of grades that a command has written."""
        self._connection.execute("INSERT OR IGNORE INTO written_tables VALUES (?)", (digest,))

    def list_tables(self) -> set[str]:
        """Return the digests of the tables that any grader's commands have written."""
        return {digest for (digest,) in self._connection.execute("SELECT * FROM written_tables")}


@contextmanager
def open_database(path: Path, *, for_writing: bool) -> Iterator[Database]:
    """Run one transaction. It is rolled back if the block fails or the process dies.

    Raises:
        ResultError: the file is damaged, stays locked, or cannot be written.
    """
    if for_writing:
        create_private(path)  # SQLite gives its journal the same permissions
    try:
        with closing(sqlite3.connect(path, timeout=0, isolation_level=None)) as connection:
            _execute_when_unlocked(connection, "BEGIN IMMEDIATE" if for_writing else "BEGIN", path)
            yield Database(path, connection)
            _execute_when_unlocked(connection, "COMMIT", path)
    except sqlite3.Error as error:
        raise _explain_error(path, error) from None


def copy_database(path: Path, target: Path) -> None:
    """Write a copy with whole transactions only, even if another grader is at work.

    Raises:
        ResultError: the file is damaged, or the copy cannot be written.
    """
    try:
        with closing(sqlite3.connect(path)) as source, closing(sqlite3.connect(target)) as copy:
            source.backup(copy)
    except sqlite3.Error as error:
        raise _explain_error(path, error) from None


def _execute_when_unlocked(
    connection: sqlite3.Connection, statement: str, path: Path
) -> sqlite3.Cursor:
    """Execute a statement that needs a lock: the start of a transaction, its first read, or its
    commit. SQLite could wait by itself, but it would ignore Ctrl-C meanwhile.
    """
    start_s = time.monotonic()
    is_announced = False
    while True:
        try:
            return connection.execute(statement)
        except sqlite3.Error as error:
            waited_s = time.monotonic() - start_s
            if _read_error_code(error) != sqlite3.SQLITE_BUSY or waited_s >= LOCK_WAIT_S:
                raise
        if waited_s >= LOCK_NOTE_S and not is_announced:
            sys.stderr.write(
                f"note: another program has locked {path}; waiting for up to {LOCK_WAIT_S} seconds"
                " (press Ctrl-C to stop)\n"
            )
            is_announced = True
        time.sleep(LOCK_RETRY_S)


def report_damage(path: Path, cause: str) -> ResultError:
    """Return the error for a file without which grades would be wrong."""
    return ResultError(f"{path} is damaged ({cause}); restore it from a backup")


def _read_error_code(error: sqlite3.Error) -> int:
    # The low byte is the primary code. Python's own errors, such as for invalid text, have none.
    return getattr(error, "sqlite_errorcode", sqlite3.SQLITE_CORRUPT) & 0xFF


def _explain_error(path: Path, error: sqlite3.Error) -> ResultError:
    code = _read_error_code(error)
    if code == sqlite3.SQLITE_BUSY:
        return ResultError(f"{path} is locked by another command; try again when that has finished")
    if code in (sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB, sqlite3.SQLITE_ERROR):
        return report_damage(path, str(error)[:60])
    return ResultError(f"cannot use {path} ({error}); check its permissions and the free space")


def _compute_checksum(kind: str, text: str) -> int:
    return zlib.crc32(f"{kind} {text}".encode())


def _convert_pictures(fact: dict[str, Any], convert: Callable[[str], str]) -> None:
    """Swap a verdict's pictures and their digests. Photos take megabytes, so each is stored
    once.
    """
    for question in fact.get("result", {}).get("questions", ()):
        for answer in question["manual"]:
            answer["pictures"] = [(name, convert(content)) for name, content in answer["pictures"]]
