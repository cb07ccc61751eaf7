"""Unpack archives safely: a platform's download, and the students' archives in it.

Nothing is written outside the folder, no links are created, and an archive that grows too large is
rejected before it fills the disk. File names in a Windows code page become readable, although the
archive does not name the code page.

Students also hand in `tar` archives; platforms do not create them.

Source: PKWARE, APPNOTE.TXT, appendix D (names in UTF-8 have a flag).
Left out: RAR and 7z, for which Python has no reader.
"""

import tarfile
import zipfile
import zlib
from collections.abc import Iterator
from contextlib import suppress
from itertools import count
from lzma import LZMAError
from pathlib import Path, PurePosixPath
from unicodedata import normalize

from k8sedu.errors import K8sEduError
from k8sedu.homework.submissions.platforms import is_hidden
from k8sedu.homework.tables.named_encoding import NAMED_PAGE
from k8sedu.language import plural
from k8sedu.text.decoding import CODE_PAGES, encoding_of, is_utf8

BYTES_MAX = 4 << 30
FILES_MAX = 50_000
MAX_STUDENT_ARCHIVE_BYTES = 100 << 20
"""Maximum size of a student's archive within the platform's archive."""
MAX_NAME_BYTES = 200
"""Maximum length of a file name in bytes; file systems allow 255."""
DEPTH = 3
"""Maximum depth of archives within archives."""
_UTF8 = 0x800
_ENCRYPTED = 1
TARS = (".tar", ".tar.gz", ".tgz", ".tar.xz", ".tar.bz2")


class ArchiveError(K8sEduError, ValueError):
    """An archive that cannot be unpacked, or is too large."""


def unpack(archive: Path, folder: Path, *, most_bytes: int = BYTES_MAX) -> None:
    """Unpack an archive into a folder, and each archive within that archive into a folder with the
    same name. Broken inner archives stay unchanged.

    Raises:
        ArchiveError: the file is not an archive, or its content is too large.
    """
    _extract_files(archive, folder, most_bytes)
    unpack_inner(folder)


def unpack_inner(folder: Path, depth: int = DEPTH) -> None:
    """Unpack the archives that students handed in, next to their files, and the archives within
    them.
    """
    inner_archives = [
        path
        for path in sorted(folder.rglob("*"))
        if is_archive(path) and path.is_file() and not path.is_symlink()
    ]
    for path in inner_archives:
        inner = path.with_suffix("")
        if inner.exists() or path.suffix.lower() != ".zip":
            inner = path.with_name(f"{path.name} (unpacked)")
        with suppress(ArchiveError):
            _extract_files(path, inner, MAX_STUDENT_ARCHIVE_BYTES)
            path.unlink()
            if depth > 1:
                unpack_inner(inner, depth - 1)


def is_archive(path: Path) -> bool:
    """Return True if the file has the extension of an archive format that can be unpacked."""
    return path.name.lower().endswith((".zip", *TARS))


def can_unpack(path: Path) -> bool:
    """Return True if an archive can be unpacked; False if it is not an archive or has a
    password.
    """
    try:
        if path.name.lower().endswith(TARS):
            return tarfile.is_tarfile(path)
        with zipfile.ZipFile(path) as zip_file:
            return not any(info.flag_bits & _ENCRYPTED for info in zip_file.infolist())
    except zipfile.BadZipFile, OSError, EOFError:
        return False


def _extract_files(archive: Path, folder: Path, max_bytes: int) -> None:
    read_files = _read_tar if archive.name.lower().endswith(TARS) else _read_zip
    try:
        for name, content in read_files(archive, max_bytes):
            parts = [part for part in PurePosixPath(name).parts if part not in ("/", "..", ".")]
            if parts and "__MACOSX" not in parts and not is_hidden(parts[-1]):
                path = _find_unused_path(folder.joinpath(*map(_shorten_name, parts)))
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(content)
    except (
        zipfile.BadZipFile,
        tarfile.TarError,
        RuntimeError,
        NotImplementedError,
        OSError,
        EOFError,
        zlib.error,
        LZMAError,
    ) as error:
        raise ArchiveError(
            f"{archive.name} cannot be unpacked ({error}); use the platform's original ZIP archive"
        ) from None


def _read_zip(archive: Path, max_bytes: int) -> Iterator[tuple[str, bytes]]:
    with zipfile.ZipFile(archive) as zip_file:
        files = [info for info in zip_file.infolist() if not info.is_dir()]
        _check_size(archive, len(files), sum(info.file_size for info in files), max_bytes)
        for name, info in zip(_decode_names(files), files, strict=True):
            yield normalize("NFC", name).replace("\\", "/"), zip_file.read(info)


def _read_tar(archive: Path, max_bytes: int) -> Iterator[tuple[str, bytes]]:
    """Yield the files in a tar archive, without links. The sizes of the files are known only while
    reading.
    """
    size = 0
    with tarfile.open(archive) as tar_file:
        for number, info in enumerate(tar_file, 1):
            size += info.size
            _check_size(archive, number, size, max_bytes)
            if info.isfile() and (content := tar_file.extractfile(info)):
                yield normalize("NFC", info.name), content.read()


def _check_size(archive: Path, count: int, size: int, max_bytes: int) -> None:
    """Raise an error if an archive has too many files or is too large."""
    if size > max_bytes or count > FILES_MAX:
        problem = f"{archive.name} contains {plural(count, 'file')} with {size >> 20} MB"
        raise ArchiveError(
            f"{problem}, expected at most {FILES_MAX} files with {max_bytes >> 20} MB"
        )


def _shorten_name(name: str) -> str:
    """Return a name that is short enough for the file system. A platform adds its own words to the
    student's file name, which may already be a whole sentence.

    >>> _shorten_name("raft.ipynb"), _shorten_name("x" * 300 + ".ipynb")[-20:]
    ('raft.ipynb', 'xxxxx~555a4505.ipynb')
    """
    if len(name.encode()) <= MAX_NAME_BYTES:
        return name
    start = name.encode()[: MAX_NAME_BYTES - 9].decode(
        errors="ignore"
    )  # 9 for "~" and the checksum
    suffix = PurePosixPath(name).suffix[:10]
    return f"{start}~{zlib.crc32(name.encode()):08x}{suffix}"


def _find_unused_path(path: Path) -> Path:
    """Return the path, or an unused one next to it, so that no file replaces another."""
    names = (path.with_name(f"{path.stem} ({number}){path.suffix}") for number in count(2))
    return path if not path.exists() else next(name for name in names if not name.exists())


def _decode_names(files: list[zipfile.ZipInfo]) -> list[str]:
    """Return the original file names. Those without the UTF-8 flag may still be in UTF-8. The
    others share a code page, which is easier to find from all of them.
    """
    # undo the decoding that `zipfile` assumes
    names = [
        info.filename.encode("utf-8" if info.flag_bits & _UTF8 else "cp437", "replace")
        for info in files
    ]
    # `--encoding` is about tables, and in Western Europe, Windows uses DOS's page for archives.
    candidates = (NAMED_PAGE.get(), "cp850") if NAMED_PAGE.get() in CODE_PAGES else CODE_PAGES
    encoding = encoding_of(b"\n".join(name for name in names if not is_utf8(name)), candidates)
    return [name.decode("utf-8" if is_utf8(name) else encoding, "replace") for name in names]
