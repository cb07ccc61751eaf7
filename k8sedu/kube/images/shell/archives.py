"""`tar`, with which `kubectl cp` copies files into a container and out of it.

    tar cf - /data | …        … | tar xf - -C /tmp

Source: tar(1); kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/cp/cp.go.
Left out: compression, links, owners and times.
"""

from collections.abc import Iterator
from io import BytesIO
from tarfile import BLOCKSIZE, DIRTYPE, ReadError, TarError, TarFile, TarInfo

from k8sedu.kube.images.file_modes import mode_of
from k8sedu.kube.images.inside import MISSING, Inside, Output, check_write
from k8sedu.kube.images.shell.entries import link_target
from k8sedu.kube.kubelet.volumes import ReadOnlyError, locate_container_path

LINKS_NOTICE = (
    'this simulation packs the files of a ConfigMap or Secret; a real "tar" packs the links to'
    " them, which kubectl cp skips"
)


def tar(inside: Inside, words: list[str]) -> Output:
    """Create, list or extract an archive."""
    letters, archive, folder, paths = _parse_arguments(words)
    # `folder` is the value of -C. The archive "-" is the standard input or output.
    if inside.files.is_detailed and not (inside.has_folder(folder) or inside.may_have(folder)):
        error = f"tar: can't change directory to '{folder}': {MISSING}\n"
        return Output(error=error, code=2 if inside.is_gnu else 1)
    if folder and archive != "-":
        archive = inside.path(archive)  # -C applies only to the members
    inside = inside._replace(folder=inside.path(folder)) if folder else inside
    if "c" in letters:
        return _create_archive(inside, archive, paths)
    text = inside.given if archive == "-" else inside.read(archive)
    if text is None:
        return Output(error=f"tar: can't open '{archive}': No such file or directory\n", code=1)
    try:
        contents = list(_read_members(text.encode(errors="surrogateescape")))
    except TarError, ValueError:
        return Output(error="tar: invalid tar magic\n", code=1)
    if "t" in letters:
        names = [f"{member.name}/" if member.isdir() else member.name for member, _ in contents]
        return Output("".join(f"{name}\n" for name in names))
    return _extract_members(inside, contents)


def _parse_arguments(words: list[str]) -> tuple[str, str, str, list[str]]:
    """Return the letters of the options, the archive, the folder, and the other words.

    >>> _parse_arguments(["xmf", "-", "-C", "/tmp"]), _parse_arguments(["-czf", "/a.tar", "data"])
    (('xmf', '-', '/tmp', []), ('czf', '/a.tar', '', ['data']))
    """
    letters = ""
    archive = "-"
    folder = ""
    paths = list[str]()
    remaining = list(words)
    is_first = True
    while remaining:
        word = remaining.pop(0)
        if word in {"-C", "--directory"}:
            folder = remaining.pop(0) if remaining else ""
        elif word.startswith("--"):
            continue
        elif (word.startswith("-") and word != "-") or is_first:
            # The first word holds options even without a hyphen, as in `tar xf`.
            letters += word.removeprefix("-")
            archive = remaining.pop(0) if word.endswith("f") and remaining else archive
        else:
            paths.append(word)
        is_first = False
    return letters, archive, folder, paths


def _create_archive(inside: Inside, archive: str, paths: list[str]) -> Output:
    blocks = list[bytes]()
    errors = list[str]()
    for path in paths:
        if inside.read(path) is None and not inside.has_folder(path):
            errors.append(f"tar: {path}: {inside.why(path)}\n")
            continue
        for name in inside.walk(path.rstrip("/") or "/"):
            if inside.tell is not None and link_target(inside, name):
                inside.tell(LINKS_NOTICE)
            content = inside.content(name)  # None for a folder
            member = TarInfo(name.lstrip("/"))
            member.mode = mode_of(
                inside.files, inside.site, inside.path(name), is_folder=content is None
            )
            if content is None:
                member.type = DIRTYPE
            data = (content or "").encode(errors="surrogateescape")
            member.size = len(data)
            padding = bytes(-len(data) % BLOCKSIZE)
            blocks += [member.tobuf(encoding="utf-8"), data, padding]
    end_marker = bytes(2 * BLOCKSIZE)
    text = b"".join([*blocks, end_marker]).decode(errors="surrogateescape")
    code = 1 if errors else 0
    if archive == "-":
        return Output(text, "".join(errors), code)
    check_write(inside, archive)
    inside.files.write(inside.site, inside.path(archive), text)
    return Output(error="".join(errors), code=code)


def _read_members(data: bytes) -> Iterator[tuple[TarInfo, bytes | None]]:
    """Yield the members of an archive, each with its content if it is an ordinary file.

    Raises:
        TarError: the archive is damaged or incomplete.
    """
    if not data:
        return
    with TarFile(fileobj=BytesIO(data), encoding="utf-8") as archive:
        for member in archive:
            is_regular = member.isfile() and not member.issparse()
            file = archive.extractfile(member) if is_regular else None
            yield member, file.read() if file else None
        # tarfile takes a damaged header for the end of the archive.
        if data[archive.offset : archive.offset + BLOCKSIZE].strip(b"\0"):
            raise ReadError("damaged header")


def _extract_members(inside: Inside, contents: list[tuple[TarInfo, bytes | None]]) -> Output:
    skipped = list[str]()
    for member, data in contents:
        path = inside.path(member.name)
        if data is None and not member.isdir():
            skipped.append(
                f"tar: skipping '{member.name}': this simulation has only ordinary files and"
                " folders\n"
            )
            continue
        try:
            # A missing parent folder is no error, because tar creates it.
            if data is not None and inside.has_folder(f"{path}/.."):
                check_write(inside, path)
            if data is not None:
                inside.files.write(inside.site, path, data.decode(errors="surrogateescape"))
                location = locate_container_path(inside.site, path)
                inside.files.modes[location.place, location.path] = member.mode & 0o777
            elif not inside.has_folder(path):
                # An empty folder is stored as a path that ends with a slash.
                inside.files.write(inside.site, f"{path.rstrip('/')}/", "")
        except ReadOnlyError as error:
            return Output(error=f"tar: can't open '{member.name}': {error.why}\n", code=1)
    return Output(error="".join(skipped))
