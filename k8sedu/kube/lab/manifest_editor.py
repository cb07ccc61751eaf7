"""The text behind "Edit the manifest": the objects that the user has created, as they are now.

The text leaves out the defaults that the API server has filled in, unless the user has written
them. So it stays as short as the user's own manifest, and still has what a control has changed.
"""

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.api import manifest
from k8sedu.kube.api.dumps import strip_server_fields
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects import ApiObject
from k8sedu.kube.api.objects.meta import LAST_APPLIED
from k8sedu.kube.api.yaml.form import to_text
from k8sedu.kube.apiserver.object_history import Version
from k8sedu.kube.kubectl.three_way import three_way
from k8sedu.kube.sim.kubectl_user import NAME
from k8sedu.kube.sim.observer import Observer
from k8sedu.kube.validation.defaults import with_defaults

type Key = tuple[str, str, str]
"""The kind, the namespace and the name of an object."""
FIRST_KEYS = ("apiVersion", "kind", "metadata", "name")


class OwnObjects(Observer):
    """Keeps the latest version of each object that kubectl has created."""

    def __init__(self) -> None:
        self.latest: dict[Key, ApiObject] = {}

    def on_write(self, version: Version) -> None:
        """Keep or drop the object."""
        key = _key_of(version.object)
        if version.is_gone:
            self.latest.pop(key, None)
        elif key in self.latest or (version.writer == NAME and version.verb == "create"):
            self.latest[key] = version.object


def write_manifest(objects: Sequence[ApiObject], applied_texts: Sequence[str]) -> str:
    """Return the objects as YAML. A text that still describes them is returned with its comments.

    Args:
        objects: the objects as the API server has them.
        applied_texts: the manifests that the run has used, oldest first.
    """
    written = {
        key: document for text in applied_texts for key, document in _read_text(text).items()
    }
    documents = {
        _key_of(api_object): _reduce_object(api_object, written.get(_key_of(api_object), {}))
        for api_object in objects
    }
    for text in reversed(applied_texts):
        if _read_text(text) == documents:
            return text
    return "---\n".join(to_text(document, sorts_keys=False) for document in documents.values())


def needs_baseline(objects: Iterable[ApiObject], shown_text: str, edited_text: str) -> bool:
    """Return whether an edit deletes a field that `kubectl apply` would keep. It removes only what
    the last applied manifest has had, and not what `patch` or `set` has added since.
    """
    shown = _read_text(shown_text)
    edited = _read_text(edited_text)
    for api_object in objects:
        key = _key_of(api_object)
        if key in shown and key in edited:
            applied = json.loads(api_object.metadata.annotations.get(LAST_APPLIED, "{}"))
            last = _drop_empty_metadata(applied, shown[key]) if applied else {}
            patches = [three_way(base, edited[key], shown[key]) for base in (last, shown[key])]
            if patches[0] != patches[1]:
                return True
    return False


def _key_of(api_object: ApiObject) -> Key:
    return api_object.kind, api_object.namespace or "default", api_object.name


@lru_cache(maxsize=64)
def _read_text(text: str) -> dict[Key, Mapping[str, Any]]:
    """Return the documents of a manifest; none if the API server has rejected it."""
    try:
        return {_key_of(entry.object): plain(entry.document) for entry in manifest.read(text)}
    except K8sEduError:
        return {}


def _reduce_object(api_object: ApiObject, written: Mapping[str, Any]) -> Any:
    document = _drop_empty_metadata(strip_server_fields(api_object.document()), written)
    # A status changes all the time, so the cache goes by the rest.
    kind: Any = type(api_object)
    return _reduce_document(kind, json.dumps(document), json.dumps(written))


def _drop_empty_metadata(document: dict[str, Any], written: Mapping[str, Any]) -> dict[str, Any]:
    """Return a document without the default namespace and empty annotations, unless written."""
    metadata = {
        key: value
        for key, value in document["metadata"].items()
        if key in written.get("metadata", ())
        or (value and (key, value) != ("namespace", "default"))
    }
    return document | {"metadata": metadata}


@lru_cache(maxsize=256)
def _reduce_document(kind: type[ApiObject], document_json: str, written_json: str) -> Any:
    """Return a document without the unwritten fields that the API server would fill in again."""
    document = json.loads(document_json)
    written = json.loads(written_json)
    complete = with_defaults(kind.of(document)).document()

    def is_complete() -> bool:
        with suppress(K8sEduError):
            return with_defaults(kind.of(document)).document() == complete
        return False

    for holder, key in _list_unwritten(document.get("spec"), written.get("spec")):
        value = holder.pop(key)
        if not is_complete():
            holder[key] = value
    return _sort_like(document, written)


def _list_unwritten(value: Any, written: Any) -> Iterator[tuple[dict[str, Any], str]]:
    """Yield each field that `written` lacks. Its own fields follow if it is still there by then."""
    if isinstance(value, list):
        for entry, written_entry in _pair_entries(value, written):
            yield from _list_unwritten(entry, written_entry)
    elif isinstance(value, dict):
        written = written if isinstance(written, dict) else {}
        for key in list(value):
            if key not in written:
                yield value, key
            yield from _list_unwritten(value.get(key), written.get(key))


def _sort_like(value: Any, written: Any) -> Any:
    """Return a value with its fields in the user's order, followed by the others."""
    if isinstance(value, list):
        return [_sort_like(*pair) for pair in _pair_entries(value, written)]
    if not isinstance(value, dict):
        return value
    written = written if isinstance(written, dict) else {}
    keys = dict.fromkeys([*written, *FIRST_KEYS, *sorted(value)])
    return {key: _sort_like(value[key], written.get(key)) for key in keys if key in value}


def _pair_entries(entries: list[Any], written: Any) -> Iterator[tuple[Any, Any]]:
    written_entries = written if isinstance(written, list) else []
    return zip(entries, [*written_entries, *[None] * len(entries)], strict=False)
