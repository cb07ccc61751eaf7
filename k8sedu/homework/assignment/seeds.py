"""Compute the seeds from which each student's own parameters are generated.

The seed is HMAC-SHA256 over assignment and student, keyed with the course's secret. So students
cannot compute each other's parameters, nothing has to be stored per student, and a submission gets
the same parameters whenever it is graded, regraded or reviewed.

>>> secret = b"keep this in a safe place"
>>> (
...     seed(secret, "raft", "ada") == seed(secret, "raft", "ada"),
...     seed(secret, "raft", "ada") == seed(secret, "raft", "bob"),
... )
(True, False)

If the secret leaks, students can see each other's tasks, but no answers, so marks are not affected.

Source: RFC 2104.
Left out: rotating the secret. A new course has a new one.
"""

import hashlib
import hmac
import json
import secrets
from pathlib import Path

from k8sedu.errors import K8sEduError
from k8sedu.language import plural
from k8sedu.outputs.private import create_private

BYTES_MIN = 16


class SecretError(K8sEduError, ValueError):
    """A course secret that is missing or too short."""


def seed(secret: bytes, assignment: str, student: str) -> int:
    """Return a student's seed for an assignment. It has 53 bits, because JSON, JavaScript and Excel
    store numbers of this size exactly.
    """
    message = json.dumps([assignment, student], ensure_ascii=True).encode()
    digest = hmac.new(secret, message, hashlib.sha256).digest()
    return int.from_bytes(digest[:8], "big") >> (64 - 53)


def read_secret(path: Path) -> bytes:
    """Read the course's secret from its file.

    Raises:
        SecretError: the file does not exist, or the secret is too short to be safe.
    """
    try:
        secret = path.read_bytes().strip()
    except OSError as error:
        advice = "but `release` should have written it; use --secret if it is elsewhere"
        raise SecretError(f"{path} cannot be read ({error.strerror}), {advice}") from None
    if len(secret) < BYTES_MIN:
        raise SecretError(
            f"{path} contains {plural(len(secret), 'byte')}, expected at least {BYTES_MIN} random"
            " bytes"
        )
    return secret


def generate_secret() -> bytes:
    """Return a secret for a new course."""
    return secrets.token_hex(32).encode()


def secret_at(path: Path, new: bytes = b"") -> bytes:
    """Return the secret in a file; if the file does not exist, create it with a `new` secret."""
    if not path.exists():
        create_private(path, (new or generate_secret()) + b"\n")
    return read_secret(path)
