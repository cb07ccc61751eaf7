"""`kubectl apply`, `create -f` and `replace`. Only `apply` stores the content of the file.

`create` makes a new object or fails. `apply` creates the object, or changes the existing one to
match the file, and reports which of the two it did; if you apply the same file again, nothing
changes. The last applied file is stored in an annotation of the object itself, so the next `apply`
works for any user, on any machine. With `--server-side`, the server merges the file instead.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/apply (apply.go, patcher.go),
pkg/util/apply.go.
Left out: `--prune`.
"""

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
from k8sedu.kube.kubectl.changing import for_each_target
from k8sedu.kube.kubectl.deleting import describe_deleted_object
from k8sedu.kube.kubectl.files import Manifest, add_field_hints, documents
from k8sedu.kube.kubectl.names import report_change
from k8sedu.kube.kubectl.printing import parse_output_format
from k8sedu.kube.kubectl.problems import prefix_api_error
from k8sedu.kube.kubectl.three_way import three_way
from k8sedu.kube.rest.messages import escape_like_go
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
        # Read `apply web.yaml` as `apply -f web.yaml`.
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
    yield from each_document(call, _apply_and_report)


def _apply_and_report(call: Call, manifest: Manifest) -> Iterator[OutputItem]:
    api_object, outcome = yield from apply_manifest(call, manifest)
    yield from report_change(call, api_object, outcome)


def apply_manifest(
    call: Call, manifest: Manifest, *, keeps_last: bool = False
) -> Generator[Note, None, tuple[ApiObject, str]]:
    """Apply one object. Yield the warnings; return the result, and the word for what happened. With
    `keeps_last`, the annotation with the last applied file stays as it is.
    """
    if call.has("server-side"):
        return _apply_on_server(call, manifest), "serverside-applied"
    if not manifest.name:
        raise _missing_name_error(manifest)
    desired = annotate_last_applied(manifest.document)
    if keeps_last:
        del desired["metadata"]["annotations"][LAST_APPLIED]
    try:
        stored = call.server.get(manifest.cls, manifest.name, namespace=manifest.namespace)
    except NotFoundError:
        return _create_from_manifest(call, manifest._replace(document=desired)), "created"
    if LAST_APPLIED not in stored.metadata.annotations and not keeps_last:
        yield Note(MISSING.format(manifest.cls.RESOURCE, manifest.name, LAST_APPLIED))
    return _patch_three_way(call, manifest._replace(document=desired), stored)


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
            # This is the error about an object that could not be read.
            yield document
            continue
        try:
            yield from send(
                call, document._replace(document=call.add_change_cause(document.document))
            )
        except ApiError as error:
            for cause in error.details.get("causes", ()):
                cause["message"] = add_field_hints(cause["message"], document)
            error.message = add_field_hints(error.message, document)
            yield error
        except CommandError as error:
            yield error
    if is_empty:
        raise CommandError(f"no objects passed to {command}")


def _apply_on_server(call: Call, manifest: Manifest) -> ApiObject:
    force = call.text("force-conflicts", "false")
    try:
        stored: ApiObject = call.server.apply(manifest.document, force=force)
        if "dryRun" not in call.server.options and _migrate_managers(call, manifest, stored):
            # Apply again, to remove the migrated fields that are no longer in the file.
            stored = call.server.apply(manifest.document, force=force)
    except ConflictError as error:
        raise CommandError(f"{error.message}\n{CONFLICTS}") from None
    return stored


def _migrate_managers(call: Call, manifest: Manifest, stored: ApiObject) -> bool:
    """Give the fields of a client-side apply to the server-side manager, so that a field that
    leaves the file also leaves the object. Return whether there were any.
    """
    manager = call.text("field-manager", "kubectl")
    last_applied = stored.metadata.annotations.get(LAST_APPLIED)
    if last_applied is None or not any(
        entry["manager"] == CLIENT_SIDE for entry in _list_managed_fields(stored)
    ):
        return False
    if manager == "kubectl":  # a separate manager keeps the annotation for a client-side apply
        metadata = {
            "name": manifest.name,
            "namespace": manifest.namespace,
            "annotations": {LAST_APPLIED: last_applied},
        }
        document = {name: manifest.document[name] for name in ("apiVersion", "kind")}
        stored = call.server.apply(
            document | {"metadata": metadata}, fieldManager="kubectl-last-applied"
        )
    entries = _list_managed_fields(stored)
    for client_entry in [entry for entry in entries if entry["manager"] == CLIENT_SIDE]:
        entries.remove(client_entry)
        for entry in entries:
            if (entry["manager"], entry["operation"]) == (manager, "Apply"):
                entry["fieldsV1"] = PATCHES["merge"](entry["fieldsV1"], client_entry["fieldsV1"])
    call.patch(
        stored, [{"op": "replace", "path": "/metadata/managedFields", "value": entries}], "json"
    )
    return True


def _list_managed_fields(stored: ApiObject) -> list[dict[str, Any]]:
    return list(plain(stored)["metadata"].get("managedFields", ()))


def _patch_three_way(call: Call, manifest: Manifest, stored: ApiObject) -> tuple[ApiObject, str]:
    current = stored.document() | {"apiVersion": call.server.version_of(stored)}
    patch = three_way(
        _read_last_applied(stored), manifest.document, current, merges_lists=not stored.IS_CUSTOM
    )
    if not patch:
        return stored, "unchanged"
    try:
        return call.patch(stored, patch), "configured"
    except ApiError as error:
        context = REFUSED.format(compact(patch), _describe_target(manifest), manifest.source)
        raise prefix_api_error(
            f'{context}: error when patching "{manifest.source}"', error
        ) from None


def view_last_applied(call: Call) -> Iterator[OutputItem]:
    """Show the file that was last applied to an object."""
    requested_format, _ = parse_output_format(call, frozenset(("json", "yaml")))
    output_format = requested_format or "yaml"

    def show(api_object: ApiObject) -> Iterator[OutputItem]:
        if LAST_APPLIED not in api_object.metadata.annotations:
            raise CommandError(f"{NEVER_APPLIED}: {api_object.name}")
        document = _read_last_applied(api_object)
        text = (
            json.dumps(document, indent=2, ensure_ascii=False)
            if output_format == "json"
            else to_text(document)
        )
        yield from text.splitlines()

    return for_each_target(call, call.words, show)


def set_last_applied(call: Call) -> Iterator[OutputItem]:
    """Store a file as the last applied one, and change nothing else in the object."""
    return each_document(call, _set_last_applied)


def _set_last_applied(call: Call, manifest: Manifest) -> Iterator[OutputItem]:
    stored = call.server.get(manifest.cls, manifest.name, namespace=manifest.namespace)
    if LAST_APPLIED not in stored.metadata.annotations and not call.has("create-annotation"):
        raise CommandError(
            f"{NEVER_APPLIED}: {manifest.name}, to create the annotation, run the command with"
            " --create-annotation"
        )
    patch = {"metadata": {"annotations": {LAST_APPLIED: compact(manifest.document)}}}
    yield from report_change(call, call.patch(stored, patch), "configured")


def _read_last_applied(api_object: ApiObject) -> Any:
    try:
        return loads(api_object.metadata.annotations.get(LAST_APPLIED) or "{}")
    except json.JSONDecodeError as error:
        raise CommandError(f"the annotation {LAST_APPLIED} is not valid JSON: {error}") from None


def _missing_name_error(manifest: Manifest) -> CommandError:
    """Return the error for an object that `apply` could not find again."""
    if prefix := manifest.document["metadata"].get("generateName"):
        return CommandError(f"from {prefix}: cannot use generate name with apply")
    return CommandError(
        f"error when retrieving current configuration of:\n{_describe_target(manifest)}\n"
        f'from server for: "{manifest.source}": resource name may not be empty'
    )


def _describe_target(manifest: Manifest) -> str:
    """Return the resource and the name of an object, as an error message shows them."""
    version = manifest.document["apiVersion"]
    # The core group has an empty name, so its version is shown as "/v1".
    version = version if "/" in version else f"/{version}"
    return (
        f'Resource: "{version}, Resource={manifest.cls.RESOURCE}", GroupVersionKind: "{version},'
        f' Kind={manifest.cls.KIND}"\nName: "{manifest.name}", Namespace: "{manifest.namespace}"'
    )


def create(call: Call) -> Iterator[OutputItem]:
    """Create the objects in the files. An object that already exists is an error."""
    yield from each_document(call, _create_and_report, "create")


def _create_and_report(call: Call, manifest: Manifest) -> Iterator[OutputItem]:
    if call.has("save-config"):
        manifest = manifest._replace(document=annotate_last_applied(manifest.document))
    yield from report_change(call, _create_from_manifest(call, manifest), "created")


def _create_from_manifest(call: Call, manifest: Manifest) -> ApiObject:
    try:
        return create_object(call, manifest.document)
    except ApiError as error:
        raise prefix_api_error(f'error when creating "{manifest.source}"', error) from None


def replace(call: Call) -> Iterator[OutputItem]:
    """Replace existing objects with those in the files. Fields that a file does not contain are
    lost.
    """
    yield from each_document(call, _replace_and_report, "replace")


def _replace_and_report(call: Call, manifest: Manifest) -> Iterator[OutputItem]:
    try:
        if not call.has("force"):
            new = (
                call.server.kinds.read(manifest.document)
                if call.is_dry
                else call.server.update(_ensure_resource_version(call, manifest))
            )
        else:  # deleting the object first also allows a change of immutable fields
            old = call.server.delete(
                manifest.cls,
                manifest.name,
                namespace=manifest.namespace,
                gracePeriodSeconds=0,
                propagationPolicy="Background",
            )
            yield describe_deleted_object(call, old)
            new = create_object(call, manifest.document)
        yield from report_change(call, new, "replaced")
    except ApiError as error:
        raise prefix_api_error(f'error when replacing "{manifest.source}"', error) from None


def _ensure_resource_version(call: Call, manifest: Manifest) -> dict[str, Any]:
    """Return a document with a `resourceVersion`: its own, or else the current one, since some
    kinds cannot be replaced without it.
    """
    metadata = manifest.document["metadata"]
    if not metadata.get("resourceVersion"):
        with suppress(NotFoundError, ForbiddenError):  # the update reports it
            stored = call.server.get(manifest.cls, manifest.name, namespace=manifest.namespace)
            metadata = metadata | {"resourceVersion": stored.metadata.resource_version}
    return manifest.document | {"metadata": metadata}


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


def annotate_last_applied(document: dict[str, Any]) -> dict[str, Any]:
    """Return a document with the annotation that stores the content of the file."""
    metadata = document["metadata"]
    annotations = {
        name: value
        for name, value in (metadata.get("annotations") or {}).items()
        if name != LAST_APPLIED
    }
    content = compact(document | {"metadata": metadata | {"annotations": annotations}}) + "\n"
    return document | {
        "metadata": metadata | {"annotations": annotations | {LAST_APPLIED: content}}
    }


def compact(value: Any) -> str:
    r"""Format plain data as Go does, in one line.

    >>> print(compact({"b": [1, "<a>"], "a": None}))
    {"a":null,"b":[1,"\u003ca\u003e"]}
    """
    return escape_like_go(
        json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False)
    )
