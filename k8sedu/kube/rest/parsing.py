"""Parse the body of an HTTP request from JSON, YAML or protobuf, and find its duplicate fields.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/endpoints/handlers/{create,negotiation}.go; API
concepts, "Field validation".
"""

import json
from collections.abc import Iterator, Mapping
from typing import Any

from k8sedu.kube.api.errors import ApiError, BadRequestError
from k8sedu.kube.api.yaml.form import YamlError, documents
from k8sedu.kube.apiserver.handling.decoding import (
    Document,
    UnsupportedMediaTypeError,
    within_depth,
)
from k8sedu.kube.apiserver.handling.go_errors import invalid_json
from k8sedu.kube.rest import protobuf
from k8sedu.kube.rest.messages import Request
from k8sedu.text.json_input import JsonLimitError, describe_nesting_limit, loads

ACCEPTED_MEDIA_TYPES = (
    "application/json",
    "application/yaml",
    "application/vnd.kubernetes.protobuf",
)
"""The media types in which a client may send an object."""
MAX_QUOTED_BYTES = 30
"""Maximum number of bytes of an unreadable body that an error message quotes."""
NO_OBJECT = (
    "json: cannot unmarshal {} into Go value of type struct {{ APIVersion string"
    ' "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }}'
)
"""Go's error for JSON that is not an object; `{}` stands for its actual type."""


def document_of(request: Request, kind: str = "") -> Any:
    """Return the body of a request as plain data. An empty body is allowed if no `kind` is
    required.

    Raises:
        BadRequestError: the body cannot be decoded.
    """
    media_type = request.header("content-type").partition(";")[0].strip()
    if not request.body and not kind:
        return {}
    if media_type and not any(word in media_type for word in ("json", "yaml", "protobuf")):
        raise UnsupportedMediaTypeError(*ACCEPTED_MEDIA_TYPES)
    has_protobuf_prefix = request.body.startswith(protobuf.MAGIC)
    if media_type == "application/vnd.kubernetes.protobuf" or has_protobuf_prefix:
        return _decode_protobuf(request.body)
    try:
        if "yaml" in media_type:
            # With a list as `twice`, duplicate keys are not an error; `duplicates_in` reports them.
            return next((parsed.value for parsed in documents(request.body.decode(), twice=[])), {})
        document = json_of(request.body, merges=bool(kind))
        if kind and not isinstance(document, Mapping | None):
            json_type = {list: "array", str: "string", bool: "bool"}.get(type(document), "number")
            raise BadRequestError(NO_OBJECT.format(json_type))
    except UnsupportedMediaTypeError:
        raise
    except (ValueError, ApiError) as error:
        raise _build_decoding_error(error, request.body, kind) from None
    return document or {}


def _decode_protobuf(body: bytes) -> Document:
    """Decode a protobuf body, with the same limit on nesting as for JSON and YAML."""
    try:
        document = protobuf.read(body)
    except RecursionError:
        raise BadRequestError(describe_nesting_limit()) from None
    return within_depth(document)


def _build_decoding_error(error: Exception, body: bytes, kind: str) -> BadRequestError:
    """Return why a body cannot be decoded, with its first bytes: as a string if it looks like an
    object, otherwise as numbers.
    """
    if isinstance(error, YamlError):
        problem = error.syntax_problem or error.problem
        reason = f"yaml: line {error.line}: {problem}" if error.line > 1 else f"yaml: {problem}"
    else:
        reason = f"couldn't get version/kind; json parse error: {error}"
    if not kind:
        return BadRequestError(
            str(error)
            if isinstance(error, ApiError)
            else f"the object provided is unrecognized: {error}"
        )
    start = body[:MAX_QUOTED_BYTES]
    ellipsis = " ..." if len(body) > MAX_QUOTED_BYTES else ""
    start_text = start.decode(errors="replace") if body.startswith(b"{") else start.hex()
    excerpt = start_text + ellipsis if body else "<empty>"
    return BadRequestError(
        f"the object provided is unrecognized (must be of type {kind}): {reason} ({excerpt})"
    )


def json_of(body: bytes, *, merges: bool = False) -> Any:
    """Decode a JSON body. Of duplicate fields, the last one wins. With `merges`, duplicate mappings
    are joined, as when Go decodes both into the same object.

    Raises:
        BadRequestError: the body is not valid JSON; the message is the one that Go prints.
    """
    text = body.decode(errors="replace")
    try:
        return loads(text, object_pairs_hook=_merge_duplicates if merges else None)
    except JsonLimitError as error:  # Go has no message for our own limits
        raise BadRequestError(error.msg) from None
    except json.JSONDecodeError as error:
        raise BadRequestError(invalid_json(text, error)) from None


def _merge_duplicates(pairs: list[tuple[str, Any]]) -> Document:
    merged: Document = {}
    for name, value in pairs:
        earlier = merged.get(name)
        are_mappings = isinstance(earlier, dict) and isinstance(value, dict)
        merged[name] = (
            _merge_duplicates([*merged[name].items(), *value.items()]) if are_mappings else value
        )
    return merged


def duplicates_in(request: Request) -> tuple[str, ...]:
    """Return a message for each field that a body has twice. The body must be valid.

    >>> duplicates_in(Request("POST", "/", body=b'{"data": {"k": "1", "k": "2"}}'))
    ('duplicate field "data.k"',)
    """
    if not request.body or request.body.startswith(protobuf.MAGIC):
        return ()
    text = request.body.decode(errors="replace")
    if "yaml" not in request.header("content-type"):
        paths = _find_duplicate_paths(json.loads(text, object_pairs_hook=tuple), "")
        return tuple(f'duplicate field "{path}"' for path in dict.fromkeys(paths))
    duplicate_errors: list[YamlError] = []
    next(documents(text, duplicate_errors), None)
    return tuple(
        f'line {error.line}: key "{error.duplicate_key}" already set in map'
        for error in duplicate_errors
    )


def _find_duplicate_paths(node: Any, path: str) -> Iterator[str]:
    """Yield the path of each repeated name in JSON whose objects are tuples of pairs."""
    if isinstance(node, list):
        for index, item in enumerate(node):
            yield from _find_duplicate_paths(item, f"{path}[{index}]")
    elif isinstance(node, tuple):
        seen = set()
        for name, value in node:
            field_path = f"{path}.{name}" if path else name
            if name in seen:
                yield field_path
            seen.add(name)
            yield from _find_duplicate_paths(value, field_path)


def program_of(user_agent: str) -> str:
    """Return the program name in a User-Agent header.

    >>> program_of("kubectl/v1.35.2 (linux/amd64) kubernetes/abc")
    'kubectl'
    """
    return user_agent.partition("/")[0] or "unknown"
