"""The manifests that `-f` names: they are read from files, split into documents, and sent
unchanged.

The server reads the manifests, so it rejects each invalid one separately. kubectl requests strict
field validation (`fieldValidation=Strict`), so a misspelled `replicsa` causes an error instead of
being dropped. In this model the message also contains a suggestion and the line number.

Source: kubernetes, staging/src/k8s.io/cli-runtime/pkg/resource/visitor.go; API concepts, "Field
validation".
"""

import re
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from k8sedu.kube.api import manifest
from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.schema.served import why_not_served
from k8sedu.kube.api.schema.unknown import unknown_fields
from k8sedu.kube.apiserver.handling.go_errors import find_wrong_type
from k8sedu.kube.kubectl.call import Call

type Document = dict[str, Any]


class Manifest(NamedTuple):
    """An object from a file."""

    source: str
    cls: type[ApiObject]
    document: Document
    """The content of the file, with the namespace that the command sets."""
    part: manifest.Part | None = None
    """The object's place in the file."""

    @property
    def name(self) -> str:
        """The object's name."""
        return str(self.document["metadata"].get("name") or "")

    @property
    def namespace(self) -> str:
        """The object's namespace; empty if the kind is not namespaced."""
        return str(self.document["metadata"].get("namespace") or "")


def documents(call: Call) -> Iterator[Manifest | Exception]:
    """Return the objects of all files that a command names; for an object that cannot be sent,
    return the reason.

    Raises:
        CommandError: a file does not exist.
        ManifestError: a file is not a manifest.
    """
    for source in _list_source_files(call):
        text = call.file(source, 'the path "{}" does not exist')
        # With a list for `twice`, duplicate keys are collected there instead of being errors.
        for part in manifest.parts(text, source, twice=[]):
            if (
                not isinstance(part.value, Mapping)
                or not part.value.get("apiVersion")
                or not part.value.get("kind")
            ):
                # This is not an object. Loading the file raises the error that explains why.
                manifest.load(text, source)
            try:
                yield _build_manifest(call, source, part)
            except CommandError as error:
                yield error


def _list_source_files(call: Call) -> Iterator[str]:
    """Yield the files that `-f` names; a folder stands for the manifests in it."""
    for path in call.flags["filename"]:
        manifest_files = [
            name for name in call.files_in(path) if name.endswith((".json", ".yaml", ".yml"))
        ]
        yield from manifest_files or [path]


def _build_manifest(call: Call, source: str, part: manifest.Part) -> Manifest:
    document: Document = plain(part.value)
    version = str(document["apiVersion"])
    kind = str(document["kind"])
    metadata = document.get("metadata") or {}
    cls = call.server.kinds.of(version, kind)
    if cls is None or not isinstance(metadata, dict):
        reason = (
            why_not_served(version, kind)
            or f'no matches for kind "{kind}" in version "{version}"\nensure CRDs are installed first'
        )
        subject = (
            f'for name: "{metadata.get("name", "")}" namespace: "{metadata.get("namespace", "")}"'
            f' from "{source}"'
        )
        raise CommandError(f"resource mapping not found {subject}: {reason}")
    _check_metadata(source, metadata)
    if cls.IS_CUSTOM:
        # Send the later requests about this kind in the file's version.
        call.server.versions[cls] = version
    if cls.NAMESPACED and not call.has("local"):
        metadata["namespace"] = _resolve_namespace(call, metadata.get("namespace") or "")
    return Manifest(source, cls, document | {"metadata": metadata}, part)


def _check_metadata(source: str, metadata: Document) -> None:
    """Reject a label or an annotation that is not a string: kubectl decodes the metadata itself."""
    for field in ("annotations", "labels"):
        values = metadata.get(field)
        if not isinstance(values, dict):
            continue
        for name, value in values.items():
            if not isinstance(value, str | None):
                wrong_type = find_wrong_type("Pod", "v1", f"metadata.{field}.{name}", value)
                raise CommandError(f'unable to decode "{source}": {wrong_type}')


def add_field_hints(message: str, sent_manifest: Manifest) -> str:
    """Return a message in which each unknown field has a suggestion and its line in the file."""
    hints = {field.path: field.hint for field in unknown_fields(sent_manifest.document)}

    def add_hint(match: re.Match[str]) -> str:
        line = f" (line {sent_manifest.part.line(match[1])})" if sent_manifest.part else ""
        return f"{match[0]}{hints.get(match[1], '')}{line}"

    return re.sub(r'unknown field "([^"]*)"', add_hint, message)


def _resolve_namespace(call: Call, in_file: str) -> str:
    """Return the namespace of an object: its own, which must match `--namespace` if this flag is
    given.

    Raises:
        CommandError: the object's namespace differs from the flag.
    """
    in_flag = call.text("namespace")
    if in_file and in_flag and in_file != in_flag:
        raise CommandError(
            f'the namespace from the provided object "{in_file}" does not match the namespace'
            f' "{in_flag}". '
            f"You must pass '--namespace={in_file}' to perform this operation."
        )
    return in_file or in_flag or call.default_namespace
