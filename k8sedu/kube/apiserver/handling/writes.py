"""The steps of a write: create, update, patch, apply or delete, with field management and dry runs.

Every write results in a call to `ApiServer`, so the same rules apply to clients and controllers.
A request's `place` is what its URL names: resource, namespace, name and subresource. Its `program`
is the client, such as kubectl. A *document* is an object as plain data, in the request's version.

Source: kubernetes,
staging/src/k8s.io/apiserver/pkg/endpoints/handlers/{create,update,patch,delete}.go.
"""

import json
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any, cast

from k8sedu.kube.api.errors import (
    ApiError,
    BadRequestError,
    ConflictError,
    InvalidError,
    NotFoundError,
    Problem,
    WrongType,
    go_text,
    invalid,
)
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.go_form import omit_zero_values
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.objects.service import Service
from k8sedu.kube.api.objects.workloads import Deployment
from k8sedu.kube.api.patches import PATCHES, no_mapping
from k8sedu.kube.api.schema.go_types import type_of
from k8sedu.kube.api.times import to_text
from k8sedu.kube.apiserver import policies
from k8sedu.kube.apiserver.admission_plugins.pod_security import list_security_warnings
from k8sedu.kube.apiserver.bodies import WRONG_NAMESPACE, check_same_object, raise_if_invalid
from k8sedu.kube.apiserver.cel import NoCelError
from k8sedu.kube.apiserver.crd_rules import RULES, broken_rules, note_unchecked_rules, wrong_rules
from k8sedu.kube.apiserver.deletion import (
    GARBAGE_FINALIZERS,
    check_defined,
    delete_objects_of,
    requested_propagation,
)
from k8sedu.kube.apiserver.field_management.component_fields import (
    component_entries,
    drop_derived_entries,
)
from k8sedu.kube.apiserver.field_management.typed_patch import (
    format_kind,
    refuse_wrong_types,
    title,
)
from k8sedu.kube.apiserver.handling.decoding import (
    StrictDecodingError,
    UnsupportedMediaTypeError,
    check_size,
    known_fields,
    object_of,
)
from k8sedu.kube.apiserver.handling.go_errors import describe_failed_conversion
from k8sedu.kube.apiserver.handling.requests import ApiRequest, Place
from k8sedu.kube.apiserver.handling.versions import to_requested_version
from k8sedu.kube.apiserver.handling.without_effect import fields_without_effect
from k8sedu.kube.apiserver.handling.writable_parts import has_model, restrict_apply, restrict_update
from k8sedu.kube.apiserver.managed_fields import (
    Manager,
    apply_server_side,
    ceded_by_client_side_apply,
    managers_of,
    strip_manager_times,
    track_update,
    update_last_applied,
)
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.apiserver.subresources import Subresource
from k8sedu.kube.validation.custom_resources import apply_schema_defaults, problems
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.definitions import definition_problems
from k8sedu.kube.validation.pod_warnings import warnings_of

type Document = dict[str, Any]
PATCH_TYPES = {
    "application/json-patch+json": "json",
    "application/merge-patch+json": "merge",
    "application/strategic-merge-patch+json": "strategic",
}
REJECTED = "the server rejected our request due to an error in our request"
APPLY = "application/apply-patch+yaml"
STRICT_GROUPS = frozenset(
    (
        "admissionregistration.k8s.io",
        "apiextensions.k8s.io",
        "coordination.k8s.io",
        "node.k8s.io",
        "policy",
    )
)
STRICT_KINDS = frozenset(("CSIDriver", "VolumeAttachment"))
"""The groups and kinds whose objects cannot be replaced without their `resourceVersion`. This also
applies to custom resources.
"""
UNQUALIFIED = (
    "prefer a domain-qualified finalizer name to avoid accidental conflicts with other finalizer"
    " writers"
)
PODS_STAY = (
    "child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to"
    " remove them or set propagationPolicy=Orphan to suppress this warning"
)


class Write:
    """A write request on its way to the store. `guard` is called with the object before it is
    stored, and may reject it.
    """

    def __init__(
        self,
        server: Any,
        request: ApiRequest,
        now_ms: int,
        *,
        guard: Callable[[Document], None] = lambda _: None,
    ) -> None:
        self.server = cast(ApiServer, server)
        self.request = request
        self.place = request.place
        self.now_ms = now_ms
        self.guard = guard
        self.is_served = True
        """Whether the cluster calls webhooks."""
        self.warnings: list[str] = []

    @property
    def is_trial(self) -> bool:
        """Whether this is a dry run, which stores nothing."""
        return bool(self.options().get("dryRun"))

    def manager(self, operation: str = "Update") -> Manager:
        """Return the field manager of this request."""
        name = self.request.options.get("fieldManager") or self.request.program or "unknown"
        subresource = (
            self.place.subresource if self.place.subresource in {"status", "scale"} else ""
        )
        time = "" if subresource == "scale" else to_text(self.now_ms)
        version = self.place.resource.version
        return Manager(
            name, operation, version, fields=frozenset(), time=time, subresource=subresource
        )

    def record_ownership(self, old: Document, new: Document) -> Document:
        """Return an updated object in which this request's manager owns the changed fields."""
        return track_update(old, new, client=self.manager(), schema=self.place.resource.schema)

    @contextmanager
    def _honor_dry_run(self) -> Iterator[None]:
        if self.is_trial:
            with self.server.storage.trial():
                yield
        else:
            yield

    # -- create ------------------------------------------------------------------------------------

    def create(self) -> ApiObject:
        """Create an object."""
        document = self._add_namespace(self._validate_document(self.request.body))
        if self.request.program:
            # The creator owns every field: all that differs from an empty object.
            document = self.record_ownership({"metadata": {}}, self._add_defaults(document))
        return self._store_new(document)

    def _add_namespace(self, document: Document) -> Document:
        """Return a document with the namespace of the request, if it has none."""
        metadata = document.get("metadata") or {}
        if self.place.namespace and not metadata.get("namespace"):
            metadata = {**metadata, "namespace": self.place.namespace}
        return {**document, "metadata": metadata}

    def _add_defaults(self, document: Document) -> Document:
        """Return a document with its defaults, which belong to the client's field manager, too."""
        return self.to_request_version(with_defaults(object_of(document, self.place.resource)))

    def _prepare_update(self, new: Document, old: Document) -> Document:
        """Return the part of a client's change that this endpoint stores, with its managers."""
        new = self._keep_managers(self._add_defaults(self._add_namespace(new)), old)
        return self.record_ownership(old, restrict_update(new, old, self.place))

    def _validate_document(self, document: Any) -> Document:
        """Return the validated document, and record warnings about it."""
        validated, warnings = known_fields(document, self.request)
        self.warnings += warnings
        return self._normalize_document(validated)

    def _normalize_document(self, document: Document) -> Document:
        """Return a whole object as the server stores it. A custom resource gets the defaults of its
        schema, and is checked against it.
        """
        resource = self.place.resource
        if resource.schema:
            document = apply_schema_defaults(document, resource.schema)
            errors = list(problems(document, resource.schema))
            errors = note_unchecked_rules(errors) if resource.has_rules else errors
            raise_if_invalid(object_of(document, resource), errors)
        if resource.cls.IS_CUSTOM:
            return document
        cleaned: Document = omit_zero_values(document, type_of(resource.version, resource.kind))
        return cleaned

    def _store_new(self, document: Document) -> ApiObject:
        if self.place.resource.kind == "CustomResourceDefinition":
            raise_if_invalid(
                object_of(document, self.place.resource), list(definition_problems(document))
            )
        new = object_of(document, self.place.resource)
        self.guard(document)
        check_defined(self.server, new)
        self._check_policy(new, document)
        self._check_rules(new, document, None)
        self._collect_warnings(new)
        check_size(new, document)
        with self._honor_dry_run():
            created: ApiObject = self.server.create(
                new, namespace=self.place.namespace, now_ms=self.now_ms
            )
        if self.is_trial and isinstance(created, Service):
            # Addresses and ports are allocated outside the storage, which cannot undo that.
            self.server.addresses.take_back(created)
        return created

    def _check_policy(self, api_object: ApiObject, document: Document) -> None:
        """Check the expressions in an admission policy."""
        if self.place.resource.group == policies.ADMISSION and not self.place.subresource:
            raise_if_invalid(api_object, list(policies.problems(document)))
            self.warnings += policies.warnings(document, self.server, is_served=self.is_served)

    def _collect_warnings(self, api_object: ApiObject) -> None:
        """Record the warnings about a valid object."""
        if api_object.IS_CUSTOM:
            self.warnings += (
                f'metadata.finalizers: "{name}": {UNQUALIFIED}'
                for name in api_object.metadata.finalizers
                if "/" not in name and name not in GARBAGE_FINALIZERS
            )
        security = list_security_warnings(self.server.storage, api_object)
        self.warnings += (*warnings_of(api_object), *security, *fields_without_effect(api_object))

    def _check_rules(self, api_object: ApiObject, document: Document, old: Document | None) -> None:
        """Check the rules of a custom resource, or the rules in a new definition."""
        resource = self.place.resource
        is_definition = _is_definition(self.place)
        if not is_definition and not resource.has_rules:
            return
        warn = self.warnings.append
        try:
            if is_definition:
                errors = wrong_rules(document["spec"], "spec", warn=warn)
            else:
                errors = broken_rules(document, old, plain(resource.schema), warn=warn)
            raise_if_invalid(api_object, list(errors))
        except NoCelError as error:
            self.warnings.append(f"{RULES} have no effect: {error}")

    # -- change ------------------------------------------------------------------------------------

    def old(self) -> ApiObject:
        """Return the stored object."""
        stored: ApiObject = self.server.get(
            self.place.resource.cls, self.place.name, namespace=self.place.namespace
        )
        return stored

    def to_request_version(self, found: ApiObject) -> Document:
        """Return an object in the API version of the request."""
        return to_requested_version(
            found.document(), self.place.resource.version, self.place.resource.kind
        )

    def update(self) -> ApiObject:
        """Replace the stored object."""
        document = self._validate_document(self.request.body)
        name = document.get("metadata", {}).get("name", "")
        if name != self.place.name:
            raise BadRequestError(
                f"the name of the object ({name}) does not match the name on the URL"
                f" ({self.place.name})"
            )
        self._check_replacement(document["metadata"])
        old = self.to_request_version(self.old())
        return self.change(old, self._prepare_update(document, old))

    def _check_replacement(self, metadata: Mapping[str, Any]) -> None:
        """Check the namespace and the version of an object that replaces the stored one. Some kinds
        can only be replaced by a client that knows the current version.
        """
        resource = self.place.resource
        place = self.place
        if resource.namespaced and metadata.get("namespace", place.namespace) != place.namespace:
            raise BadRequestError(WRONG_NAMESPACE)
        is_strict = resource.group in STRICT_GROUPS or resource.kind in STRICT_KINDS
        if (is_strict or resource.cls.IS_CUSTOM) and not metadata.get("resourceVersion"):
            self.old()  # raises an error if the object does not exist
            problem = invalid("metadata.resourceVersion", 0, "must be specified for an update")
            raise InvalidError.of_kind(resource.name, resource.group, place.name, [problem])

    def _keep_managers(self, document: Document, old: Document) -> Document:
        """Keep the recorded field managers if the client sends none."""
        old_entries = old["metadata"].get("managedFields")
        sent_entries = drop_derived_entries(
            document.get("metadata", {}).get("managedFields") or (), old_entries or ()
        )
        metadata = {**document.get("metadata", {}), "managedFields": sent_entries or old_entries}
        if not metadata["managedFields"]:
            del metadata["managedFields"]
        return {**document, "metadata": metadata}

    def change(self, old: Document, new: Document) -> ApiObject:
        """Store a changed document, if it differs from the stored one."""
        updated = object_of(new, self.place.resource)
        stored = self.old()
        meta = updated.metadata
        check_same_object(
            type(updated), {"uid": meta.uid, "resourceVersion": meta.resource_version}, stored
        )
        if strip_manager_times(new) == strip_manager_times(old):
            return self.server.update(stored)  # stores nothing, but needs a running server
        if (
            self.place.resource.kind == "CustomResourceDefinition"
            and self.place.subresource != "status"
        ):
            raise_if_invalid(updated, list(definition_problems(new)))
        self.guard(new)
        self._check_policy(updated, new)
        self._check_rules(updated, new, old)
        if self.place.subresource != "status":
            self._collect_warnings(updated)
        check_size(updated, new)
        with self._honor_dry_run():
            # A built-in kind without a class of its own is updated as a whole.
            has_status = has_model(self.place.resource) or self.place.resource.cls.IS_CUSTOM
            if self.place.subresource == "status" and has_status:
                return self.server.update_status(self._store_metadata(updated, stored))
            subresource = cast(Subresource, self.place.subresource)
            changed: ApiObject = self.server.update(updated, subresource=subresource)
            return changed

    def _store_metadata(self, updated: ApiObject, stored: ApiObject) -> ApiObject:
        """Store labels and annotations that a status update changes, since they belong neither to
        the spec nor to the status. For a Deployment, a status update does not change the labels.
        """
        metadata_changes = {"annotations": updated.metadata.annotations}
        if isinstance(updated, Deployment):
            labels = stored.metadata.labels
            updated = updated.evolve(metadata=updated.metadata.evolve(labels=labels))
        else:
            metadata_changes["labels"] = updated.metadata.labels
        changed = stored.evolve(metadata=stored.metadata.evolve(**metadata_changes))
        if changed == stored:
            return updated
        # The status update that follows needs the resourceVersion of this write.
        return updated.evolve(metadata=self.server.update(changed, subresource="status").metadata)

    def patch(self) -> tuple[ApiObject, bool]:
        """Patch an object. Return the object, and whether the patch has created it."""
        patch_type = self.request.patch_type
        patch = self.request.body
        if patch_type == "apply":
            return self._run_apply()
        if patch_type == "strategic" and self.place.resource.cls.IS_CUSTOM:
            # Strategic merging needs the merge keys of built-in types.
            accepted = (name for name in (*PATCH_TYPES, APPLY) if "strategic" not in name)
            raise UnsupportedMediaTypeError(*accepted)
        old = self.to_request_version(self.old())
        if patch_type == "merge" and not isinstance(patch, Mapping):
            raise BadRequestError(f"error decoding patch: {no_mapping(patch)}")
        try:
            new = PATCHES[patch_type](old, patch)
        except AttributeError:
            raise BadRequestError(
                f"the patch does not match the object: {_to_compact_json(patch)[:200]}"
            ) from None
        except InvalidError:
            # The real server does not say which operation of a JSON patch has failed.
            error = InvalidError(REJECTED)
            error.always_has_details = True
            raise error from None
        if not isinstance(new, dict) or not isinstance(new.get("metadata"), Mapping):
            raise BadRequestError("the patch removes metadata, which every object must have")
        if patch_type == "strategic":
            # The server ignores these fields of a patch.
            new |= {"apiVersion": old["apiVersion"], "kind": old["kind"]}
        self._check_identity(new["metadata"], old["metadata"])
        if patch_type == "strategic":
            self._check_types(new, patch)
        new = self._validate_patched({**new, "metadata": {**new["metadata"]}})
        return self.change(old, self._prepare_update(new, old)), False

    def _check_identity(self, new: Mapping[str, Any], old: Mapping[str, Any]) -> None:
        """Check that a patch does not change the identity of the object."""
        if new.get("name") != old["name"]:
            raise BadRequestError(
                f"the name of the object ({new.get('name')}) does not match the name on the URL"
                f" ({old['name']})"
            )
        if new.get("namespace") != old.get("namespace"):
            raise BadRequestError(WRONG_NAMESPACE)
        # In the small cluster of a bug search, the initial objects have no UID.
        if "uid" in new and new["uid"] != old.get("uid"):
            raise_if_invalid(
                self.old(), [invalid("metadata.uid", new["uid"], "field is immutable")]
            )

    def _check_types(self, new: Document, patch: Any) -> None:
        """Check the types of a strategic merge patch. The server decodes it as an object of this
        kind, so a value of the wrong type makes the patch invalid.
        """
        try:
            object_of(new, self.place.resource)
        except BadRequestError as error:
            cause = error.decoding_cause
            message = error.message
            if isinstance(cause, WrongType) and cause.go_type:
                message = describe_failed_conversion(cause)
            raise _build_patch_error(go_text(patch), message) from None

    def _validate_patched(self, new: Document) -> Document:
        """Return the validated object after a patch. The error for an unknown field or for a value
        of the wrong type quotes the patch or the whole object.
        """
        try:
            return self._validate_document(new)
        except BadRequestError as error:
            is_strict = isinstance(error, StrictDecodingError)
            cause = error.decoding_cause
            if not (is_strict or isinstance(cause, WrongType)):
                raise
            if is_strict and self.request.patch_type == "strategic":
                raise _build_patch_error(go_text(self.request.body), str(cause)) from None
            raise _build_patch_error(
                _to_compact_json(new).replace('"', '\\"'), str(cause)
            ) from None

    def _validate_applied(self, document: Any) -> Document:
        """Check the types in an applied document, which may be only a part of an object."""
        resource = self.place.resource
        namespace = self.place.namespace
        if not isinstance(document, Mapping):
            return self._validate_document(document)  # raises the usual error
        with_kind = {"apiVersion": resource.version, "kind": resource.kind, **document}
        refuse_wrong_types(with_kind, namespace, resource.schema)
        if (document.get("metadata") or {}).get("managedFields") is not None:
            raise BadRequestError("metadata.managedFields must be nil")
        try:
            validated, warnings = known_fields(document, self.request)
        except BadRequestError as error:
            if not error.decoding_cause:
                raise
            # An apply reports the cause of a decoding error with a different prefix.
            raise ApiError(
                f"failed to convert new object ({title(with_kind, namespace)}) to proper version: unable"
                f" to convert unstructured object to {format_kind(with_kind)}: {error.decoding_cause}"
            ) from None
        self.warnings += warnings
        return validated

    def _run_apply(self) -> tuple[ApiObject, bool]:
        """Run a server-side apply."""
        if not self.request.options.get("fieldManager"):
            message = (
                'PatchOptions.meta.k8s.io "" is invalid: fieldManager: Required value: is required'
                " for apply patch"
            )
            raise BadRequestError(message)
        sent = self._validate_applied(self.request.body)
        document = restrict_apply(sent, self.place)
        schema = self.place.resource.schema
        manager = self.manager("Apply")
        force = self.request.has_flag("force")
        try:
            stored = self.old()
        except NotFoundError:
            metadata = {**document.get("metadata", {}), "name": self.place.name}
            new = apply_server_side(
                None, document | {"metadata": metadata}, client=manager, force=force, schema=schema
            )
            return self._store_new(self._normalize_document(new)), True
        old = self.to_request_version(stored)
        version = document["metadata"].get("resourceVersion")
        if version and version != old["metadata"]["resourceVersion"]:
            raise ConflictError.of(self.place.resource.cls, self.place.name)
        # Only kubectl may take over the fields that its client-side apply has set.
        new = apply_server_side(
            old,
            document,
            client=manager,
            force=force,
            ceded=ceded_by_client_side_apply(old, schema)
            if manager.name == "kubectl"
            else frozenset(),
            components=managers_of({"metadata": {"managedFields": component_entries(stored)}}),
            schema=schema,
        )
        if manager.name == "kubectl":
            new = update_last_applied(new, sent)
        new = self._add_defaults(self._add_namespace(self._normalize_document(new)))
        return self.change(old, restrict_update(new, old, self.place)), False

    # -- delete ------------------------------------------------------------------------------------

    def delete(self) -> ApiObject:
        """Delete the object, or mark it as terminating if it has finalizers or a grace period."""
        return self._delete_object(self.old(), self.options())

    def options(self) -> Document:
        """Return the options of the request. Those of a delete may also be in its body."""
        options = dict(self.request.options)
        body = self.request.body
        if self.request.verb.startswith("delete") and isinstance(body, Mapping):
            options |= body
        return options

    def _delete_object(self, api_object: ApiObject, options: Document) -> ApiObject:
        requested = options.get("preconditions") or {}
        preconditions = {
            "uid": requested.get("uid", ""),
            "resource_version": requested.get("resourceVersion", ""),
        }
        grace = options.get("gracePeriodSeconds")
        propagation = requested_propagation(options)
        if propagation is None and api_object.BUILT_IN == "Job":
            self.warnings.append(PODS_STAY)
        if not self.is_trial:
            delete_objects_of(self.server, api_object, now_ms=self.now_ms, **preconditions)
        with self._honor_dry_run():
            final_state: ApiObject = self.server.delete(
                type(api_object),
                api_object.name,
                namespace=api_object.namespace,
                propagation=propagation,
                grace_period_s=int(grace) if grace is not None and grace != "" else None,
                now_ms=self.now_ms,
                **preconditions,
            )
        return final_state

    def delete_all(self) -> tuple[ApiObject, ...]:
        """Delete all selected objects. Return the objects as they were before the deletion."""
        options = self.options()
        items = self.server.list(
            self.place.resource.cls,
            namespace=self.place.namespace,
            label_selector=options.get("labelSelector", ""),
            field_selector=options.get("fieldSelector", ""),
        ).items
        for api_object in items:
            self._delete_object(api_object, options)
        return tuple(items)


def _to_compact_json(value: Any) -> str:
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def _build_patch_error(patch_text: str, reason: str) -> InvalidError:
    problem = Problem("patch", f'Invalid value: "{patch_text}": {reason}')
    return InvalidError.of_kind("", "", "", [problem])


def _is_definition(place: Place) -> bool:
    return place.resource.kind == "CustomResourceDefinition" and not place.subresource
