"""Objects as users pass them to a simulation: as manifest text, a path, objects, or a list."""

from __future__ import annotations

from collections.abc import Iterable
from os import PathLike
from pathlib import Path
from typing import TypeAlias

from k8sedu.errors import K8sEduError
from k8sedu.host.files import read_text
from k8sedu.kube.api import manifest
from k8sedu.kube.api.objects.meta import ApiObject

Objects: TypeAlias = str | PathLike[str] | ApiObject | Iterable["Objects"]


class ObjectsError(K8sEduError, ValueError):
    """A source of objects is missing, empty or of another type."""


def list_sources(objects: object) -> list[object]:
    """Return each text, path and object, however the lists are nested.

    >>> list_sources(["a.yaml", ("b.yaml", None)])
    ['a.yaml', 'b.yaml']
    """
    if isinstance(objects, str | bytes | ApiObject | dict) or not isinstance(objects, Iterable):
        return [] if objects is None else [objects]
    return [source for part in objects for source in list_sources(part)]


def load_source(source: object) -> tuple[ApiObject, ...]:
    """Return the objects of one text, path or object.

    Raises:
        ObjectsError, ManifestError: a file or a manifest cannot be read.
    """
    if isinstance(source, ApiObject):
        return (source,)
    if not isinstance(source, str | PathLike):
        raise ObjectsError(
            f"objects has the type {type(source).__name__}, expected manifest text, a path, or"
            " API objects"
        )
    if isinstance(source, str) and ("\n" in source or source.lstrip()[:1] in {"", "{"}):
        items = manifest.load(source)
    else:
        try:
            items = manifest.load(read_text(Path(source)), str(source))
        except OSError as error:
            raise ObjectsError(
                f"cannot read {str(source)!r} ({error.strerror}), expected a manifest or its path"
            ) from None
    if not items:
        raise ObjectsError("the manifest is empty, expected at least one object")
    return items
