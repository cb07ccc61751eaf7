"""`kubectl apply`, `create -f` and `replace`. Only `apply` stores the content of the file.

`create` makes a new object or fails. `apply` creates the object, or changes the existing one to
match the file, and reports which of the two it did; if you apply the same file again, nothing
changes. The last applied file is stored in an annotation of the object itself, so the next `apply`
works for any user, on any machine. With `--server-side`, the server merges the file instead.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/apply (apply.go, patcher.go),
pkg/util/apply.go.
Left out: `--prune`.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Generator, Iterator
from contextlib import suppress
from typing import Any

from k8sedu.kube.api.errors import (
    ApiError,
    CommandError,
    ConflictError,
    ForbiddenError,
    NotFoundError,
)
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects.meta import LAST_APPLIED, ApiObject
from k8sedu.kube.api.patches import PATCHES
from k8sedu.kube.api.yaml.form import to_text
from k8sedu.kube.kubectl.call import Call, Note, OutputItem
from k8sedu.kube.kubectl.changing import each_found
from k8sedu.kube.kubectl.deleting import deletion_message
from k8sedu.kube.kubectl.files import Manifest, documents, with_hints
from k8sedu.kube.kubectl.names import report_change
from k8sedu.kube.kubectl.printing import form_of
from k8sedu.kube.kubectl.problems import during
from k8sedu.kube.kubectl.three_way import three_way
from k8sedu.kube.rest.messages import escaped
from k8sedu.text.json_input import loads

MISSING = (
    "Warning: resource {}/{} is missing the {} annotation which is required by kubectl apply."
    " kubectl apply should only be used on resources created declaratively by either kubectl create"
    " --save-config or kubectl apply. The missing annotation will be patched automatically."
)
CONFLICTS = """\
Please review the fields above--they currently have other managers. Here
are the ways you can resolve this warning:
* If you intend to manage all of these fields, please re-run the apply
  command with the `--force-conflicts` flag.
* If you do not intend to manage all of the fields, please edit your
  manifest to remove references to the fields that should keep their
  current managers.
* You may co-own fields by updating your manifest to match the existing
  value; in this case, you'll become the manager if the other manager(s)
  stop managing the field (remove it from their configuration).
See https://kubernetes.io/docs/reference/using-api/server-side-apply/#conflicts"""
NEVER_APPLIED = "no last-applied-configuration annotation found on resource"
CLIENT_SIDE = "kubectl-client-side-apply"
REFUSED = 'error when applying patch:\n{}\nto:\n{}\nfor: "{}"'


def apply(call: Call) -> Iterator[OutputItem]:
    """Create or change objects to match the files."""
    if call.words and "filename" not in call.flags:
        call = call._replace(words=(), flags={**call.flags, "filename": call.words})
    if call.words:
        raise CommandError(
            f"Unexpected args: [{' '.join(call.words)}]\nSee 'kubectl apply -h' for help and"
            " examples"
        )
    if call.has("force-conflicts") and not call.has("server-side"):
        raise CommandError("--force-conflicts only works with --server-side")
    if call.has("server-side") and call.is_dry:
        raise CommandError(
            "--dry-run=client doesn't work with --server-side (did you mean --dry-run=server"
            " instead?)"
        )
    yield from each_document(call, _reported)


def _reported(call: Call, each: Manifest) -> Iterator[OutputItem]:
    api_object, outcome = yield from applied(call, each)
    yield from report_change(call, api_object, outcome)


def applied(
    call: Call, each: Manifest, *, keeps_last: bool = False
) -> Generator[Note, None, tuple[ApiObject, str]]:
    """Apply one object. Yield the warnings; return the result, and the word for what happened. With
    `keeps_last`, the annotation with the last applied file stays as it is.
    """
    if call.has("server-side"):
        return _apply_on_server(call, each), "serverside-applied"
    if not each.name:
        raise _without_name(each)
    wanted = with_last_applied(each.document)
    if keeps_last:
        del wanted["metadata"]["annotations"][LAST_APPLIED]
    try:
        stored = call.server.get(each.cls, each.name, namespace=each.namespace)
    except NotFoundError:
        return _new(call, each._replace(document=wanted)), "created"
    if LAST_APPLIED not in stored.metadata.annotations and not keeps_last:
        yield Note(MISSING.format(each.cls.RESOURCE, each.name, LAST_APPLIED))
    return _merged(call, each._replace(document=wanted), stored)


def each_document(
    call: Call, send: Callable[[Call, Manifest], Iterator[OutputItem]], command: str = "apply"
) -> Iterator[OutputItem]:
    """Send the objects of the files one by one; report an error, and continue with the next
    object.
    """
    if "filename" not in call.flags:
        raise CommandError("must specify one of -f and -k")
    is_empty = True
    for document in documents(call):
        is_empty = False
        if not isinstance(document, Manifest):
            yield document
            continue
        try:
            yield from send(call, document._replace(document=call.with_cause(document.document)))
        except ApiError as error:
            for cause in error.details.get("causes", ()):
                cause["message"] = with_hints(cause["message"], document)
            error.message = with_hints(error.message, document)
            yield error
        except CommandError as error:
            yield error
    if is_empty:
        raise CommandError(f"no objects passed to {command}")


def _apply_on_server(call: Call, each: Manifest) -> ApiObject:
    force = call.text("force-conflicts", "false")
    try:
        stored: ApiObject = call.server.apply(each.document, force=force)
        if "dryRun" not in call.server.options and _migrate_managers(call, each, stored):
            stored = call.server.apply(each.document, force=force)
    except ConflictError as error:
        raise CommandError(f"{error.message}\n{CONFLICTS}") from None
    return stored


def _migrate_managers(call: Call, each: Manifest, stored: ApiObject) -> bool:
    """Give the fields of a client-side apply to the server-side manager, so that a field that
    leaves the file also leaves the object. Return whether there were any.
    """
    manager = call.text("field-manager", "kubectl")
    last = stored.metadata.annotations.get(LAST_APPLIED)
    if last is None or not any(entry["manager"] == CLIENT_SIDE for entry in _managers(stored)):
        return False
    if manager == "kubectl":  # a separate manager keeps the annotation for a client-side apply
        metadata = {
            "name": each.name,
            "namespace": each.namespace,
            "annotations": {LAST_APPLIED: last},
        }
        document = {name: each.document[name] for name in ("apiVersion", "kind")}
        stored = call.server.apply(
            document | {"metadata": metadata}, fieldManager="kubectl-last-applied"
        )
    entries = _managers(stored)
    for old in [entry for entry in entries if entry["manager"] == CLIENT_SIDE]:
        entries.remove(old)
        for entry in entries:
            if (entry["manager"], entry["operation"]) == (manager, "Apply"):
                entry["fieldsV1"] = PATCHES["merge"](entry["fieldsV1"], old["fieldsV1"])
    call.patch(
        stored, [{"op": "replace", "path": "/metadata/managedFields", "value": entries}], "json"
    )
    return True


def _managers(stored: ApiObject) -> list[dict[str, Any]]:
    return list(plain(stored)["metadata"].get("managedFields", ()))


def _merged(call: Call, each: Manifest, stored: ApiObject) -> tuple[ApiObject, str]:
    current = stored.document() | {"apiVersion": call.server.version_of(stored)}
    patch = three_way(
        _last_applied(stored), each.document, current, merges_lists=not stored.IS_CUSTOM
    )
    if not patch:
        return stored, "unchanged"
    try:
        return call.patch(stored, patch), "configured"
    except ApiError as error:
        doing = REFUSED.format(compact(patch), _target(each), each.source)
        raise during(f'{doing}: error when patching "{each.source}"', error) from None


def view_last_applied(call: Call) -> Iterator[OutputItem]:
    """Show the file that was last applied to an object."""
    form = form_of(call, frozenset(("json", "yaml")))[0] or "yaml"

    def show(found: ApiObject) -> Iterator[OutputItem]:
        if LAST_APPLIED not in found.metadata.annotations:
            raise CommandError(f"{NEVER_APPLIED}: {found.name}")
        last = _last_applied(found)
        text = json.dumps(last, indent=2, ensure_ascii=False) if form == "json" else to_text(last)
        yield from text.splitlines()

    return each_found(call, call.words, show)


def set_last_applied(call: Call) -> Iterator[OutputItem]:
    """Store a file as the last applied one, and change nothing else in the object."""
    return each_document(call, _set_last_applied)


def _set_last_applied(call: Call, each: Manifest) -> Iterator[OutputItem]:
    stored = call.server.get(each.cls, each.name, namespace=each.namespace)
    if LAST_APPLIED not in stored.metadata.annotations and not call.has("create-annotation"):
        raise CommandError(
            f"{NEVER_APPLIED}: {each.name}, to create the annotation, run the command with"
            " --create-annotation"
        )
    patch = {"metadata": {"annotations": {LAST_APPLIED: compact(each.document)}}}
    yield from report_change(call, call.patch(stored, patch), "configured")


def _last_applied(found: ApiObject) -> Any:
    try:
        return loads(found.metadata.annotations.get(LAST_APPLIED) or "{}")
    except json.JSONDecodeError as error:
        raise CommandError(f"the annotation {LAST_APPLIED} is not valid JSON: {error}") from None


def _without_name(each: Manifest) -> CommandError:
    """Return the error for an object that `apply` could not find again."""
    if prefix := each.document["metadata"].get("generateName"):
        return CommandError(f"from {prefix}: cannot use generate name with apply")
    return CommandError(
        f"error when retrieving current configuration of:\n{_target(each)}\n"
        f'from server for: "{each.source}": resource name may not be empty'
    )


def _target(each: Manifest) -> str:
    """Return the resource and the name of an object, as an error message shows them."""
    version = each.document["apiVersion"]
    version = version if "/" in version else f"/{version}"
    return (
        f'Resource: "{version}, Resource={each.cls.RESOURCE}", GroupVersionKind: "{version},'
        f' Kind={each.cls.KIND}"\nName: "{each.name}", Namespace: "{each.namespace}"'
    )


def create(call: Call) -> Iterator[OutputItem]:
    """Create the objects in the files. An object that already exists is an error."""
    yield from each_document(call, _created, "create")


def _created(call: Call, each: Manifest) -> Iterator[OutputItem]:
    if call.has("save-config"):
        each = each._replace(document=with_last_applied(each.document))
    yield from report_change(call, _new(call, each), "created")


def _new(call: Call, each: Manifest) -> ApiObject:
    try:
        return create_object(call, each.document)
    except ApiError as error:
        raise during(f'error when creating "{each.source}"', error) from None


def replace(call: Call) -> Iterator[OutputItem]:
    """Replace existing objects with those in the files. Fields that a file does not contain are
    lost.
    """
    yield from each_document(call, _replaced, "replace")


def _replaced(call: Call, each: Manifest) -> Iterator[OutputItem]:
    try:
        if not call.has("force"):
            new = (
                call.server.kinds.read(each.document)
                if call.is_dry
                else call.server.update(_with_version(call, each))
            )
        else:  # deleting the object first also allows a change of immutable fields
            old = call.server.delete(
                each.cls,
                each.name,
                namespace=each.namespace,
                gracePeriodSeconds=0,
                propagationPolicy="Background",
            )
            yield deletion_message(call, old)
            new = create_object(call, each.document)
        yield from report_change(call, new, "replaced")
    except ApiError as error:
        raise during(f'error when replacing "{each.source}"', error) from None


def _with_version(call: Call, each: Manifest) -> dict[str, Any]:
    """Return a document with a `resourceVersion`: its own, or else the current one, since some
    kinds cannot be replaced without it.
    """
    metadata = each.document["metadata"]
    if not metadata.get("resourceVersion"):
        with suppress(NotFoundError, ForbiddenError):  # the update reports it
            stored = call.server.get(each.cls, each.name, namespace=each.namespace)
            metadata = metadata | {"resourceVersion": stored.metadata.resource_version}
    return each.document | {"metadata": metadata}


def create_object(call: Call, document: dict[str, Any]) -> ApiObject:
    """Create an object on the server; with --dry-run, only return the object that would be sent."""
    if call.is_dry:
        return call.server.kinds.read(document)
    metadata = {
        name: value for name, value in document["metadata"].items() if name != "resourceVersion"
    }
    created: ApiObject = call.server.create(
        document | {"metadata": metadata}, namespace=call.namespace
    )
    return created


def with_last_applied(document: dict[str, Any]) -> dict[str, Any]:
    """Return a document with the annotation that stores the content of the file."""
    metadata = document["metadata"]
    annotations = {
        name: value
        for name, value in (metadata.get("annotations") or {}).items()
        if name != LAST_APPLIED
    }
    applied = compact(document | {"metadata": metadata | {"annotations": annotations}}) + "\n"
    return document | {
        "metadata": metadata | {"annotations": annotations | {LAST_APPLIED: applied}}
    }


def compact(value: Any) -> str:
    r"""Format plain data as Go does, in one line.

    >>> print(compact({"b": [1, "<a>"], "a": None}))
    {"a":null,"b":[1,"\u003ca\u003e"]}
    """
    return escaped(json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False))
