"""Errors from the API server: each is a `Status` object with a code, a reason and a message.

Controllers act on the reason. `Conflict` means that the client should read the object and try
again, `AlreadyExists` often means that another client was faster, and `Expired` means that the
client should list the objects again. Only the other reasons are real errors. So the reason is a
field of its own, not part of the message.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/api/errors/errors.go, apis/meta/v1/types.go
(Status), pkg/util/validation/field.
"""

import json
from collections.abc import Mapping
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.kinds import group, qualified
from k8sedu.kube.api.objects.meta import ApiObject


class CommandError(K8sEduError, ValueError):
    """An error in a command that kubectl rejects without sending a request."""


class Culprit(NamedTuple):
    """The object and the field because of which a component refuses."""

    object: ApiObject
    field: str
    """A path such as `spec.containers[0].image`."""
    otherwise: str = ""
    """The field that applies if a manifest omits the first, as a limit does for a request."""


class Missing(NamedTuple):
    """An object that a field names but that does not exist, or a key that the object lacks."""

    kind: str
    name: str
    key: str = ""


class ApiError(K8sEduError):
    """An error response from the API server.

    >>> from k8sedu.kube.api.objects import Pod
    >>> error = NotFoundError.of(Pod, "web")
    >>> error.code, error.reason, str(error)
    (404, 'NotFound', 'pods "web" not found')
    >>> error.status()["details"]
    {'name': 'web', 'kind': 'pods'}
    """

    code = 500
    reason = ""
    always_has_details = False
    """Whether the response has the field `details` even if it is empty."""
    missing_kind: type[ApiObject] | None = None
    """The kind of the object that the request refers to, if that object does not exist."""
    culprits: tuple[Culprit, ...] = ()
    """The fields to which admission objects. They are not part of the response."""
    problems: tuple[Problem, ...] = ()
    """The fields to which validation objects."""

    def __init__(
        self, message: str, *, details: dict[str, Any] | None = None, continue_: str = ""
    ) -> None:
        self.message = message
        self.details = details or {}
        self.continue_ = continue_
        self.why = message
        """The message without the prefixes that name the object or the command."""
        super().__init__(message)

    def __reduce__(self) -> tuple[Any, ...]:
        return _again, (type(self), self.message, self.details, self.continue_), vars(self)

    def status(self) -> dict[str, Any]:
        """Return the body of the response."""
        metadata = {"continue": self.continue_} if self.continue_ else {}
        document = {
            "kind": "Status",
            "apiVersion": "v1",
            "metadata": metadata,
            "status": "Failure",
            "message": self.message,
        }
        parts = (("reason", self.reason), ("details", self.details), ("code", self.code))
        return document | {name: value for name, value in parts if value}


def _again(cls: type[ApiError], message: str, details: dict[str, Any], continue_: str) -> ApiError:
    """Rebuild a pickled error. Pickles refer to this function by its name."""
    return cls(message, details=details, continue_=continue_)


def details_of(cls: type[ApiObject], name: str) -> dict[str, Any]:
    """Return the field `details` of an error, which names the affected object."""
    parts = (("name", name), ("group", group(cls)), ("kind", cls.RESOURCE))
    return {part: value for part, value in parts if value}


class WrongType(NamedTuple):
    """A JSON value that does not fit the type of its field in Go."""

    json_type: str
    field: str
    go_type: str
    number: float | None = None
    """The value, if it is a fraction or is too large for the field."""

    def __str__(self) -> str:
        value = self.json_type if self.number is None else f"{self.json_type} {self.number}"
        return f"json: cannot unmarshal {value} into Go struct field {self.field} of type {self.go_type}"


class BadRequestError(ApiError, ValueError):
    """The request itself is not valid, regardless of the state of the cluster."""

    code = 400
    reason = "BadRequest"
    decoding_cause: WrongType | str = ""
    """Why the fields of the body cannot be decoded, if that is the problem."""


class ForbiddenError(ApiError, PermissionError):
    """The request is not allowed now, for example in a terminating namespace."""

    code = 403
    reason = "Forbidden"

    @classmethod
    def of(
        cls,
        kind: type[ApiObject],
        name: str,
        why: str,
        *culprits: Culprit,
        missing_kind: type[ApiObject] | None = None,
    ) -> ForbiddenError:
        """Return the error for an object."""
        error = cls(
            f'{qualified(kind)} "{name}" is forbidden: {why}', details=details_of(kind, name)
        )
        error.missing_kind = missing_kind
        error.culprits = culprits
        error.why = why
        return error


class NotFoundError(ApiError, LookupError):
    """The object does not exist."""

    code = 404
    reason = "NotFound"
    always_has_details = True

    @classmethod
    def of(cls, kind: type[ApiObject], name: str) -> NotFoundError:
        """Return the error for an object."""
        return cls(f'{qualified(kind)} "{name}" not found', details=details_of(kind, name))


class AlreadyExistsError(ApiError, ValueError):
    """An object with that name already exists."""

    code = 409
    reason = "AlreadyExists"

    @classmethod
    def of(
        cls, kind: type[ApiObject], name: str, *, is_leaving: bool = False
    ) -> AlreadyExistsError:
        """Return the error for an object. The name of an object stays in use until its deletion is
        complete.
        """
        prefix = "object is being deleted: " if is_leaving else ""
        return cls(
            f'{prefix}{qualified(kind)} "{name}" already exists', details=details_of(kind, name)
        )


MODIFIED = (
    "the object has been modified; please apply your changes to the latest version and try again"
)


class ConflictError(ApiError, RuntimeError):
    """The object has changed since it was read. Read it again, then decide again."""

    code = 409
    reason = "Conflict"

    @classmethod
    def of(cls, kind: type[ApiObject], name: str, why: str = MODIFIED) -> ConflictError:
        """Return the error for an object."""
        return cls(
            f'Operation cannot be fulfilled on {qualified(kind)} "{name}": {why}',
            details=details_of(kind, name),
        )


class ExpiredError(ApiError, LookupError):
    """The requested version has been compacted. List the objects again."""

    code = 410
    reason = "Expired"


class TooManyRequestsError(ApiError, RuntimeError):
    """The request is not possible now; try again later."""

    code = 429
    reason = "TooManyRequests"


class InternalError(ApiError, RuntimeError):
    """The server encountered an unexpected condition; the client should start over."""

    code = 500
    reason = "InternalError"

    @classmethod
    def of(cls, why: str) -> InternalError:
        """Return an internal error with this cause."""
        return cls(f"Internal error occurred: {why}", details={"causes": [{"message": why}]})


class ServerTimeoutError(ApiError, RuntimeError):
    """The server did not reach the requested version in time."""

    code = 504
    reason = "Timeout"


class Problem(NamedTuple):
    """One error in one field of an object."""

    field: str
    message: str
    reason: str = "FieldValueInvalid"
    value: str = ""
    """The invalid text. It identifies the entry if the field is a mapping or a list."""

    @property
    def sentence(self) -> str:
        """The error as one sentence: the field, and what is wrong with it."""
        return f"{self.field}: {self.message}"


class InvalidError(ApiError, ValueError):
    """The request contains an object that can be parsed, but is not valid."""

    code = 422
    reason = "Invalid"

    @classmethod
    def of(cls, kind: type[ApiObject], name: str, problems: list[Problem]) -> InvalidError:
        """Return the error for an object, with all its problems."""
        return cls.of_kind(kind.KIND, group(kind), name, problems)

    @classmethod
    def of_kind(cls, kind: str, group: str, name: str, problems: list[Problem]) -> InvalidError:
        """Return the same error as `of`, for an object whose kind has no class.

        >>> problem = Problem("spec.replicas", "Required value")
        >>> str(InvalidError.of_kind("Scale", "autoscaling", "web", [problem]))
        'Scale.autoscaling "web" is invalid: spec.replicas: Required value'
        """
        message = (
            problems[0].sentence
            if len(problems) == 1
            else f"[{', '.join(problem.sentence for problem in problems)}]"
        )
        causes = [
            {"reason": problem.reason, "message": problem.message, "field": problem.field}
            for problem in problems
        ]
        details = {"name": name, "group": group, "kind": kind, "causes": causes}
        qualified_kind = f"{kind}.{group}" if group else kind
        prefix = f"{qualified_kind} " if qualified_kind else ""
        error = cls(
            f'{prefix}"{name}" is invalid: {message}',
            details={part: value for part, value in details.items() if value},
        )
        error.problems = tuple(problems)
        return error


def required(field: str, why: str = "") -> Problem:
    """Return the problem for a missing field.

    >>> required("spec.containers").sentence
    'spec.containers: Required value'
    """
    return Problem(
        field, f"Required value: {why}" if why else "Required value", "FieldValueRequired"
    )


IMMUTABLE = "field is immutable"


def invalid(field: str, met: object, why: str) -> Problem:
    """Return the problem for a value that is not valid.

    >>> invalid("spec.replicas", -1, "must be greater than or equal to 0").sentence
    'spec.replicas: Invalid value: -1: must be greater than or equal to 0'
    """
    message = f"Invalid value: {_quote_value(met)}"
    if why:
        message += f": {why}"
    return Problem(field, message, value=met if isinstance(met, str) else "")


def forbidden(field: str, why: str) -> Problem:
    """Return the problem for a field that must not be set or changed."""
    return Problem(field, f"Forbidden: {why}", "FieldValueForbidden")


def not_found(field: str, met: str) -> Problem:
    """Return the problem for a reference to something that does not exist."""
    return Problem(field, f"Not found: {json.dumps(met)}", "FieldValueNotFound")


def duplicate(field: str, met: str | int) -> Problem:
    """Return the problem for a duplicate value."""
    return Problem(field, f"Duplicate value: {_quote_value(met)}", "FieldValueDuplicate")


def unsupported(field: str, met: object, allowed: tuple[str, ...]) -> Problem:
    """Return the problem for a value that is not in the list of allowed values."""
    names = ", ".join(f'"{value}"' for value in allowed if value)
    return Problem(
        field,
        f"Unsupported value: {_quote_value(met)}: supported values: {names}",
        "FieldValueNotSupported",
    )


def _quote_value(value: object) -> str:
    """Return a value as the server writes it in messages: strings in quotes, with Unicode
    characters unchanged.
    """
    return json.dumps(value, default=str, ensure_ascii=False, separators=(",", ":"))


def go_text(value: Any) -> str:
    """Return a value as Go prints it.

    >>> go_text({"spec": {"replicas": "two", "paused": True}})
    'map[spec:map[paused:true replicas:two]]'
    """
    if isinstance(value, Mapping):
        entries = (f"{name}:{go_text(value[name])}" for name in sorted(value))
        return f"map[{' '.join(entries)}]"
    if isinstance(value, list | tuple):
        return f"[{' '.join(map(go_text, value))}]"
    if isinstance(value, bool):
        return str(value).lower()
    return "<nil>" if value is None else str(value)
