"""Validation of ConfigMaps and Secrets.

Keys become the names of files and environment variables. A Secret of a built-in type must have the
keys of that type, so that a Pod that needs a certificate finds it.

Source: kubernetes 1.35, pkg/apis/core/validation/validation.go (ValidateSecret, ValidateConfigMap).
"""

import base64
import json
import re
from collections.abc import Iterable, Iterator
from typing import Any, cast

from k8sedu.kube.api.errors import Problem, forbidden, invalid, required
from k8sedu.kube.api.objects import ApiObject, ConfigMap, Secret

type Problems = Iterator[Problem]
KEYS = {
    "kubernetes.io/tls": ("tls.crt", "tls.key"),
    "kubernetes.io/basic-auth": ("username", "password"),
    "kubernetes.io/ssh-auth": ("ssh-privatekey",),
    "kubernetes.io/dockercfg": (".dockercfg",),
    "kubernetes.io/dockerconfigjson": (".dockerconfigjson",),
}
"""Type of a Secret → its required keys. If these are a user name and a password, only one of the
two is required.
"""
MAX_CONFIG_BYTES = 1_048_576
"""The limit for all values of a ConfigMap or a Secret together."""
KEY = re.compile(r"[-._a-zA-Z0-9]+")
_INVALID_KEY_MESSAGE = (
    "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name', "
    " or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')"
)
FIXED = "field is immutable when `immutable` is set"


def key_problem(key: str) -> str:
    """Return what is wrong with a key, or "".

    >>> key_problem("app.properties"), key_problem("a b")[:18]
    ('', 'a valid config key')
    """
    return "" if KEY.fullmatch(key) else _INVALID_KEY_MESSAGE


def config_problems(found: ApiObject) -> Problems:
    """Yield the errors in a ConfigMap."""
    config = cast(ConfigMap, found)
    for part, keys in (("data", config.data), ("binaryData", config.binary_data)):
        for key in keys:
            if problem := key_problem(key):
                yield invalid(f"{part}[{key}]", key, problem)
    for key in sorted(config.data.keys() & config.binary_data.keys()):
        yield invalid(f"data[{key}]", key, "duplicate of key present in binaryData")
    text_bytes = sum(len(text.encode(errors="replace")) for text in config.data.values())
    yield from _size_problems("[]", text_bytes + _decoded_bytes(config.binary_data.values()))


def _decoded_bytes(values: Iterable[str]) -> int:
    """Return the size of the data in some Base64 texts."""
    return sum(len(text.rstrip("=")) * 3 // 4 for text in values)


def _size_problems(field: str, size_bytes: int) -> Problems:
    if size_bytes > MAX_CONFIG_BYTES:
        yield Problem(
            field, f"Too long: may not be more than {MAX_CONFIG_BYTES} bytes", "FieldValueTooLong"
        )


def secret_problems(found: ApiObject) -> Problems:
    """Yield the errors in a Secret."""
    secret = cast(Secret, found)
    for key in secret.data:
        if problem := key_problem(key):
            yield invalid(f"data[{key}]", key, problem)
    yield from _size_problems("data", _decoded_bytes(secret.data.values()))
    required_keys = KEYS.get(secret.type, ())
    missing = [key for key in required_keys if key not in {**secret.data, **secret.string_data}]
    if secret.type != "kubernetes.io/basic-auth" or len(missing) == len(required_keys):
        yield from (required(f"data[{key}]") for key in missing)
    if secret.type.startswith("kubernetes.io/docker"):
        for key in secret.data.keys() & required_keys:
            yield from _json_problems(secret.data[key], f"data[{key}]")
    is_token = secret.type == "kubernetes.io/service-account-token"
    if is_token and not secret.metadata.annotations.get("kubernetes.io/service-account.name"):
        yield required("metadata.annotations[kubernetes.io/service-account.name]")


def _json_problems(encoded: str, field: str) -> Problems:
    try:
        json.loads(base64.b64decode(encoded))
    except ValueError, RecursionError:
        yield invalid(field, "<secret contents redacted>", "must be valid JSON")


def config_update_problems(updated: ApiObject, old: ApiObject) -> Problems:
    """Yield the forbidden changes. The type of a Secret can never change, and data cannot change if
    `immutable` is set.
    """
    new = cast(Any, updated)
    before = cast(Any, old)
    if isinstance(updated, Secret) and new.type != before.type:
        yield invalid("type", new.type, "field is immutable")
    if not before.immutable:
        return
    if not new.immutable:
        yield forbidden("immutable", FIXED)
    if new.data != before.data:
        yield forbidden("data", FIXED)
    if isinstance(updated, ConfigMap) and new.binary_data != before.binary_data:
        yield forbidden("binaryData", FIXED)
