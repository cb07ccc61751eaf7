"""Decode the document of a request: check its kind, the types of its fields, and their names.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/endpoints/handlers/create.go; API concepts,
"Field validation".
"""

import copy
import json
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from k8sedu.etcd.errors import RequestTooLargeError
from k8sedu.kube.api.errors import (
    ApiError,
    BadRequestError,
    InvalidError,
    Problem,
    WrongType,
    invalid,
)
from k8sedu.kube.api.field_errors import ChoiceError, FieldError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.api.scalars import QUANTITY
from k8sedu.kube.api.schema.table import kinds
from k8sedu.kube.api.schema.unknown import Unknown, find_schema_errors
from k8sedu.kube.apiserver.bodies import describe_choice_error
from k8sedu.kube.apiserver.handling.go_errors import (
    describe_decoding_failure,
    explain_invalid_quantity,
    find_wrong_type,
    invalid_base64,
)
from k8sedu.kube.apiserver.handling.requests import ApiRequest
from k8sedu.kube.apiserver.handling.versions import to_storage_version
from k8sedu.kube.apiserver.resources import Resource
from k8sedu.kube.validation.custom_resources import prune_unknown_fields
from k8sedu.kube.validation.defaults import with_defaults
from k8sedu.kube.validation.order import sort_problems
from k8sedu.kube.validation.validation import problems_of
from k8sedu.text.json_input import describe_nesting_limit, is_too_deep

type Document = dict[str, Any]
MAX_STORED_BYTES = 1_572_864
"""The size of the largest request that etcd accepts by default."""
BYTES = {"ConfigMap": "binaryData", "Secret": "data"}
"""Kind → the field whose values are Base64."""


class UnsupportedMediaTypeError(ApiError):
    """The body has an unsupported media type."""

    code = 415
    reason = "UnsupportedMediaType"

    def __init__(self, *accepted: str) -> None:
        message = (
            "the body of the request was in an unknown format - accepted media types include:"
            f" {', '.join(accepted)}"
        )
        super().__init__(message if accepted else "415: Unsupported Media Type")
        self.always_has_details = not accepted


class StrictDecodingError(BadRequestError):
    """The document has unknown or duplicate fields, and the client requests strict validation."""


def within_depth(document: Document) -> Document:
    """Return a document that is flat enough to be stored and read again.

    Raises:
        BadRequestError: the document is nested too deeply.
    """
    if is_too_deep(document):
        raise BadRequestError(describe_nesting_limit())
    return document


def check_size(found: ApiObject, document: Document) -> None:
    """Check that an object fits into one request to etcd.

    Raises:
        ApiError: the object is valid, but too large.
    """
    is_large = len(json.dumps(document, ensure_ascii=False, default=str)) > MAX_STORED_BYTES
    # Validation comes before storage, so an invalid object gets its own error later.
    if is_large and not problems_of(with_defaults(found)):
        raise ApiError(RequestTooLargeError.message)


def known_fields(document: Any, request: ApiRequest) -> tuple[Document, list[str]]:
    """Return a document without its unknown fields, and the warnings about its fields.

    Raises:
        BadRequestError: the document is of a different kind, or a value has the wrong type.
        StrictDecodingError: there is a warning, and the client requests strict validation.
    """
    resource = request.place.resource
    if not isinstance(document, Mapping):
        raise BadRequestError(
            "the object provided is unrecognized: expected a mapping with apiVersion, kind and"
            " metadata"
        )
    _check_version(document, resource)
    _check_kind(document, resource)
    # a patch within the limit can still make the patched object too deep
    completed = within_depth({**document, "apiVersion": resource.version, "kind": resource.kind})
    if resource.schema:
        cleaned, unknown = prune_unknown_fields(completed, resource.schema)
    else:
        unknown = _find_unknown_fields(completed, resource)
        cleaned = remove_paths(completed, unknown)
    mode = request.options.get("fieldValidation", "Warn")
    unknown_warnings = [f'unknown field "{path}"' for path in unknown]
    warnings = [*request.duplicates, *unknown_warnings]
    if warnings and mode == "Strict":
        raise _build_strict_error(unknown_warnings, request)
    return cleaned, [] if mode == "Ignore" else warnings


def _build_strict_error(unknown_warnings: list[str], request: ApiRequest) -> BadRequestError:
    """Return the error for the duplicate and the unknown fields of a document."""
    duplicates = request.duplicates
    if duplicates and request.is_yaml:
        # Go's YAML parser reports all duplicate keys in one error.
        yaml_error = "\n  ".join(["yaml: unmarshal errors:", *duplicates])
        if request.patch_type == "apply":
            prefix = "error strict decoding YAML: error converting YAML to JSON"
            return StrictDecodingError(f"{prefix}: {yaml_error}")
        duplicates = (yaml_error,)
    cause = "strict decoding error: " + ", ".join([*duplicates, *unknown_warnings])
    return _build_decoding_error(cause, request.place.resource, StrictDecodingError)


def _build_decoding_error(
    cause: WrongType | str, resource: Resource, cls: type[BadRequestError] = BadRequestError
) -> BadRequestError:
    """Return an error that keeps its cause, because a patch reports the cause in other words."""
    error = cls(describe_decoding_failure(resource.kind, resource.version, cause))
    error.decoding_cause = cause
    return error


def _check_version(document: Mapping[str, Any], resource: Resource) -> None:
    """Check that a document names the version of the resource, or none."""
    version = document.get("apiVersion") or resource.version
    if version == resource.version:
        return
    kind = document.get("kind") or resource.kind
    if not resource.cls.IS_CUSTOM and (version, kind) not in kinds():
        reason = (
            f'no kind "{resource.kind}" is registered for version "{version}" in scheme'
            ' "pkg/api/legacyscheme/scheme.go:30"'
        )
        raise BadRequestError(
            f'{resource.kind} in version "{version.rpartition("/")[2]}" cannot be handled as a'
            f" {resource.kind}: {reason}"
        )
    raise BadRequestError(
        f"the API version in the data ({version}) does not match the expected API version"
        f" ({resource.version})"
    )


def _check_kind(document: Mapping[str, Any], resource: Resource) -> None:
    """Check that a document names the kind of the resource, or none."""
    expected = resource.kind
    kind = document.get("kind") or expected
    if kind == expected:
        return
    if resource.cls.IS_CUSTOM:
        name = (document.get("metadata") or {}).get("name", "")
        problem = invalid("kind", kind, f"must be {expected}")
        raise InvalidError.of_kind(kind, resource.group, name, [problem])
    version = resource.version.rpartition("/")[2]
    group = resource.group.partition(".")[0] or "core"
    reason = f"converting ({version}.{kind}) to ({group}.{expected}): unknown conversion"
    raise BadRequestError(
        f'{kind} in version "{version}" cannot be handled as a {expected}: {reason}'
    )


def _find_unknown_fields(document: Document, resource: Resource) -> list[str]:
    """Return the paths of fields that the API does not have.

    Raises:
        BadRequestError: a field has a value of the wrong type.
    """
    unknown = []
    for field in find_schema_errors(document):
        if isinstance(field, Unknown):
            unknown.append(field.path)
        elif field.met is not None:
            # `met` is the wrong value. A missing value is left to validation.
            raise _build_type_error(field, resource)
    # Go's decoder also rejects a number that overflows its field, and invalid Base64.
    for path, number in _find_large_numbers(document):
        wrong_type = find_wrong_type(resource.kind, resource.version, path, number)
        if wrong_type.go_type == "int32":
            raise _build_decoding_error(wrong_type._replace(number=number), resource)
    kind = resource.kind
    encoded_values = document.get(BYTES.get(kind, "")) or {}
    for key, text in encoded_values.items():
        if message := invalid_base64(text or ""):
            error = _build_decoding_error(message, resource)
            error.problems = (Problem(f"{BYTES[kind]}.{key}", message),)
            raise error
    return unknown


def _find_large_numbers(part: Any, path: str = "") -> Iterator[tuple[str, int]]:
    """Yield each number that does not fit into 32 bits, with its path."""
    if isinstance(part, Mapping):
        for name, value in part.items():
            yield from _find_large_numbers(value, f"{path}.{name}" if path else name)
    elif isinstance(part, list):
        for index, value in enumerate(part):
            yield from _find_large_numbers(value, f"{path}[{index}]")
    elif isinstance(part, int) and not -(2**31) <= part < 2**31:
        yield path, part


def _build_type_error(error: FieldError, resource: Resource) -> BadRequestError:
    """Return the server's error for a value of the wrong type."""
    if error.expected == QUANTITY:
        return _build_decoding_error(explain_invalid_quantity(error.met), resource)
    wrong_type = find_wrong_type(resource.kind, resource.version, error.path, error.met)
    return _build_decoding_error(wrong_type, resource)


def remove_paths(document: Document, paths: Iterable[str]) -> Document:
    """Return the document without the fields at these paths.

    >>> remove_paths(
    ...     {"spec": {"containers": [{"name": "a", "imge": "b"}]}}, ["spec.containers[0].imge"]
    ... )
    {'spec': {'containers': [{'name': 'a'}]}}
    """
    paths = list(paths)
    document = copy.deepcopy(document) if paths else document
    for path in paths:
        # `containers[0].imge` has the steps `containers`, `0` and `imge`.
        *parents, last = re.findall(r"[^.\[\]]+", path)
        container: Any = document
        for step in parents:
            container = (
                container[int(step)] if isinstance(container, list) else container.get(step, {})
            )
        if isinstance(container, dict):
            container.pop(last, None)
    return document


def object_of(document: Document, resource: Resource) -> ApiObject:
    """Convert a document to an object in its storage version.

    Raises:
        InvalidError, BadRequestError: a field has an invalid value.
    """
    cls = resource.cls
    converted = to_storage_version(document, resource.version, resource.kind, cls.API_VERSION)
    try:
        return cls.of(converted)
    except ChoiceError as error:
        name = converted.get("metadata", {}).get("name", "")
        raise InvalidError.of(cls, name, _collect_problems(cls, converted, error)) from None
    except FieldError as error:
        raise _build_type_error(error, resource) from None


def _collect_problems(
    cls: type[ApiObject], document: Document, error: ChoiceError
) -> list[Problem]:
    """Return all problems of a document that has a value outside its allowed choices.

    Parsing stops at the first such value, so these fields are removed one at a time until the rest
    can be validated.
    """
    choice_problems: list[Problem] = []
    other_problems = None
    while other_problems is None:
        choice_problems.append(describe_choice_error(error))
        # `remove_paths` cannot remove an item such as `accessModes[0]`, so remove its whole list.
        document = remove_paths(document, [re.sub(r"\[\d+\]$", "", error.path)])
        try:
            other_problems = problems_of(with_defaults(cls.of(document)))
        except ChoiceError as next_error:
            if next_error.path == error.path:
                # The field could not be removed, so another round would never end.
                return choice_problems
            error = next_error
        except FieldError:
            return choice_problems
    # Do not report the removed fields a second time, as missing.
    fields = {problem.field for problem in choice_problems}
    other_problems = [problem for problem in other_problems if problem.field not in fields]
    return sort_problems([*other_problems, *choice_problems], cls.BUILT_IN)
