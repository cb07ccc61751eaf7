"""Manifests as users pass them: text, files, folders, standard input, dicts, objects, or a list."""

import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from datetime import date
from os import PathLike
from pathlib import Path
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.host.files import MAX_FILE_BYTES, read_text
from k8sedu.kube.api.objects.meta import ApiObject

type Objects = str | PathLike[str] | ApiObject | Mapping[str, Any] | Iterable[Objects]
STDIN = Path("-")
SUFFIXES = {".yaml", ".yml", ".json"}
CONTENT = re.compile(r"^[ \t]*(?!---[ \t\r]*$)[^\s#]", re.MULTILINE)
"""Matches a file that contains more than comments. In a folder, kubectl skips all other files."""
TEXT = re.compile(r"\A\s*(\{|\Z)|\n|: ")
"""Matches a string that is a manifest, and not its path: it is blank, begins with `{`, or contains
a line break or `: `.
"""
MANIFEST = re.compile(r"\b(apiVersion|kind)\b", re.IGNORECASE)
"""Matches a file that is meant as a manifest, unlike other YAML or JSON in the same folder."""


class ObjectsError(K8sEduError, ValueError):
    """A source of objects is missing, empty or of another type."""


def list_sources(objects: object) -> list[object]:
    """Return each text, path and object, however the lists are nested.

    >>> list_sources(["a.yaml", ("b.yaml", None)])
    ['a.yaml', 'b.yaml']
    """
    if isinstance(objects, str | bytes | ApiObject | Mapping) or not isinstance(objects, Iterable):
        return [] if objects is None else [objects]
    return [source for part in objects for source in list_sources(part)]


def read_texts(
    source: object, warn: Callable[[str], object], *, most_bytes: int = MAX_FILE_BYTES
) -> Iterator[tuple[str, str]]:
    """Yield the name and the text of each manifest in a source. A text has no name of its own.

    Raises:
        ObjectsError: the source is not text, a dict or a path, or cannot be read.
    """
    if isinstance(source, str) and TEXT.search(source):
        yield "", source
        return
    if isinstance(source, Mapping):
        yield "", _write_json(source)
        return
    if not isinstance(source, str | PathLike):
        raise ObjectsError(
            f"objects has the type {type(source).__name__}, expected manifest text, a path,"
            " dicts or API objects"
        )
    path = Path(source)
    try:
        if path != STDIN and path.is_dir():
            yield from _read_folder(path, warn, most_bytes)
        else:
            yield name_of(path), read_text(path, most_bytes=most_bytes)
    except OSError as error:
        raise ObjectsError(
            f"cannot read {str(error.filename or source)[:200]!r} ({error.strerror}), expected a"
            " manifest or its path"
        ) from None


def _write_json(document: Mapping[str, Any]) -> str:
    try:
        return json.dumps(document, default=_convert_value, ensure_ascii=False)
    except (TypeError, ValueError) as error:
        raise ObjectsError(f"cannot read a dict as a manifest: {error}") from None


def _convert_value(value: object) -> object:
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, date):  # PyYAML reads a timestamp as a datetime
        return value.isoformat().replace("+00:00", "Z")
    if hasattr(value, "tolist"):  # a number or an array of NumPy
        return value.tolist()
    raise TypeError(f"it has a {type(value).__name__}, expected text, numbers, lists and dicts")


def name_of(path: Path) -> str:
    """Return the name of a file for error messages."""
    return "the standard input" if path == STDIN else str(path)


def shorten_path(name: str) -> str:
    """Return a file's name for a saved run, which should not tell where its author keeps files."""
    path = Path(name)
    return path.as_posix() if name and not path.is_absolute() else path.name


def _read_folder(
    folder: Path, warn: Callable[[str], object], max_bytes: int
) -> Iterator[tuple[str, str]]:
    files = sorted(
        file for file in folder.rglob("*") if file.suffix.lower() in SUFFIXES and file.is_file()
    )
    charts = [file.parent for file in files if file.name == "Chart.yaml"]
    if folder in charts:
        raise ObjectsError(
            f"{folder} is a Helm chart, expected the output of: helm template {folder}"
        )
    for chart in charts:
        warn(
            f"skipped the Helm chart {chart}; to apply it, use the output of: helm template {chart}"
        )
    for file in files:
        if any(file.is_relative_to(chart) for chart in charts):
            continue
        if file.stem == "kustomization":
            warn(f"skipped {file}; to apply it, use the output of: kubectl kustomize {file.parent}")
        elif MANIFEST.search(text := read_text(file, most_bytes=max_bytes)):
            if CONTENT.search(text):
                yield str(file), text
        elif CONTENT.search(text):
            warn(f"skipped {file}, which has neither apiVersion nor kind")
