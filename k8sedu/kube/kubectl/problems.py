"""How kubectl reports an error: its origin, its reason, and the server's message.

The start of the line shows where the error comes from. `error:` is from kubectl itself, which may
not have contacted the server at all. `Error from server (NotFound):` gives the reason from the
server's response. An object with invalid fields has its own format, with a line for each field.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/util/helpers.go (checkErr,
StandardErrorMessage).
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.errors import ApiError, InvalidError

WITHOUT_COLON = ("failed to create secret", "failed to patch resources update to pod template")
"""The failures after which the real kubectl prints no colon."""


def prefix_api_error(action: str, error: ApiError) -> ApiError:
    """Return the same error with a prefix that names the failed action: `error when creating
    "web.yaml"`.
    """
    error.message = f"{action}: {error.message}"
    error.args = (error.message,)
    return error


class FailedError(K8sEduError, RuntimeError):
    """An error that is reported in the command's own words: `failed to create deployment: …`."""

    def __init__(self, doing: str, error: ApiError) -> None:
        separator = " " if doing in WITHOUT_COLON else ": "
        super().__init__(f"{doing}{separator}{error.message}")


def format_kubectl_error(error: Exception) -> str:
    """Return an error as kubectl prints it.

    >>> from k8sedu.kube.api.objects import Deployment
    >>> from k8sedu.kube.api.errors import NotFoundError
    >>> format_kubectl_error(NotFoundError.of(Deployment, "web"))
    'Error from server (NotFound): deployments.apps "web" not found'
    >>> format_kubectl_error(ValueError("at least one label update is required"))
    'error: at least one label update is required'
    """
    if isinstance(error, ApiError) and error.reason == InvalidError.reason:
        if not error.details:
            return f"The request is invalid: {error.message}"
        kind = error.details.get("kind")
        name = error.details.get("name", "")
        subject = f'{kind} "{name}"' if kind else "request"
        return f"The {subject} is invalid{_format_causes(error.details)}"
    if isinstance(error, ApiError):
        reason = f" ({error.reason})" if error.reason else ""
        return f"Error from server{reason}: {error.message}"
    return f"error: {error}"


def _format_causes(details: Mapping[str, Any]) -> str:
    # kubectl prints the colon even if a cause has no field, as that of an admission policy.
    causes = [
        f"{cause.get('field', '')}: {cause['message']}" for cause in details.get("causes", ())
    ]
    lines = list(dict.fromkeys(causes))
    if len(lines) > 1:
        return ":" + "".join(f"\n* {line}" for line in lines)
    return f": {lines[0]}" if lines else ""
