"""A broken promise, and the names of objects in its sentence."""

from typing import NamedTuple

from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.language import Words


class Breach(NamedTuple):
    """A broken promise."""

    promise: str
    says: Words
    """What went wrong, in one sentence."""
    step: int
    """The step that broke the promise, or -1 if something is missing."""
    has_cause: bool = False
    """Whether `says` begins with the cause, so that no other one should be looked for."""


def title(found: ApiObject) -> str:
    """Return the name of an object in a sentence: `Pod web-0`."""
    return f"{found.KIND or found.kind} {found.name}"


def title_of(name: str) -> str:
    """Return the name of an object in a sentence, given its name in a step.

    >>> title_of("Pod/default/web-0"), title_of("Node/node-1")
    ('Pod web-0', 'Node node-1')
    """
    return name.replace("/default/", "/").replace("/", " ", 1)
