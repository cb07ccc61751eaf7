"""`kubectl auth`: who you are, and what you may do.

In a notebook you are an administrator of the cluster and may do everything. With `--as` you act as
another user, and can check what a role allows.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/auth (cani.go, whoami.go).
"""

from collections.abc import Iterator
from typing import Any

from k8sedu.kube.api.errors import ApiError, CommandError
from k8sedu.kube.api.objects.cluster import ServiceAccount
from k8sedu.kube.apiserver.rbac import Access, Attributes, User
from k8sedu.kube.apiserver.resources import Resource
from k8sedu.kube.kubectl.call import Call, Note, OutputItem
from k8sedu.kube.kubectl.describe.access import compact
from k8sedu.kube.kubectl.discovering import list_preferred_resources
from k8sedu.kube.kubectl.flags import span_ms
from k8sedu.kube.kubectl.printing import (
    COMMON_OUTPUT_FORMATS,
    format_api_document,
    parse_output_format,
)
from k8sedu.kube.kubectl.problems import FailedError
from k8sedu.kube.kubectl.tables import table

CAN_I_USAGE = (
    "you must specify two arguments: verb resource or verb resource/resourceName.\n"
    "See 'kubectl auth can-i -h' for help and examples."
)
VERBS = frozenset(
    (
        "get",
        "list",
        "watch",
        "create",
        "update",
        "patch",
        "delete",
        "deletecollection",
        "use",
        "bind",
        "impersonate",
        "*",
        "approve",
        "sign",
        "escalate",
        "attest",
    )
)
"""The known verbs. Others are accepted with a warning, because they are probably misspelled."""


class NoResourceError(CommandError):
    """A role names a resource that the server does not have."""


def user_of(call: Call) -> User:
    """Return the user who runs the command."""
    return call.server.user


def access_to(call: Call) -> Access:
    """Return what the roles in the cluster allow."""
    return call.server.handler.access


def can_i(call: Call) -> Iterator[OutputItem]:
    """Check whether an action is allowed."""
    if call.has("list"):
        yield from _list_permissions(call)
        return
    if len(call.words) != 2:
        raise CommandError(CAN_I_USAGE)
    verb, resource = call.words
    notes, attributes = _parse_action(call, verb, resource)
    yield from map(Note, notes)
    is_allowed = access_to(call).allows(user_of(call), attributes)
    if not call.has("quiet"):
        yield "yes" if is_allowed else "no"
    if not is_allowed:
        # Exit with 1, without a message.
        yield Note("", is_failure=True)


def _parse_action(call: Call, verb: str, target: str) -> tuple[list[str], Any]:
    """Return warnings about an action, and its attributes for the permission check. The target is
    a path such as `/healthz`, or `TYPE[.GROUP][/NAME]`.
    """
    notes = [f"Warning: verb '{verb}' is not a known verb\n"] if verb not in VERBS else []
    if target.startswith("/"):
        return notes, Attributes(verb, path=target)
    word, _, name = target.partition("/")
    type_name, _, group = word.partition(".")
    api_resource = _find_resource(type_name, group)
    if api_resource is None and word != "*":
        notes.append(
            f"Warning: the server doesn't have a resource type '{type_name}'{_mention_group(group)}\n"
        )
    elif (
        api_resource is not None and not api_resource.namespaced and not call.has("all-namespaces")
    ):
        notes.append(
            f"Warning: resource '{api_resource.name}' is not namespace scoped{_mention_group(api_resource.group)}\n"
        )
    resource = api_resource.name if api_resource else type_name
    subresource_suffix = f"/{call.text('subresource')}" if call.text("subresource") else ""
    return notes, Attributes(
        verb,
        group=api_resource.group if api_resource else group,
        resource=resource + subresource_suffix,
        namespace=call.namespace,
        name=name,
    )


def _mention_group(group: str) -> str:
    return f" in group '{group}'" if group else ""


def _find_resource(word: str, group: str) -> Resource | None:
    """Return the resource with this name, in this group if one is given; None if there is none."""
    resources = [
        resource
        for resource in list_preferred_resources()
        if word.lower() in {resource.name, resource.singular, *resource.short}
    ]
    return next((resource for resource in resources if not group or resource.group == group), None)


def resource_called(word: str) -> Resource:
    """Return the resource that a role names, such as `pods` or `deployments.apps`.

    Raises:
        NoResourceError: the server has no such resource.
    """
    type_name, _, group = word.partition(".")
    resource = _find_resource(type_name, group)
    if resource is None:
        in_group = f' in group "{group}"' if group else ""
        raise NoResourceError(f'the server doesn\'t have a resource type "{type_name}"{in_group}')
    return resource


def _list_permissions(call: Call) -> Iterator[OutputItem]:
    rules = access_to(call).rules(user_of(call), call.namespace)
    titles = ("Resources", "Non-Resource URLs", "Resource Names", "Verbs")
    rows = [rule.cells for rule in compact(rules)]
    yield from table(rows if call.has("no-headers") else [titles, *rows])


def who_am_i(call: Call) -> Iterator[OutputItem]:
    """Show your user name and groups as the server sees them."""
    user = user_of(call)
    output_format, template = parse_output_format(call, COMMON_OUTPUT_FORMATS)
    if output_format:
        info = {"username": user.name, "uid": user.uid, "groups": list(user.groups)}
        status = {"userInfo": {name: value for name, value in info.items() if value}}
        document = {
            "apiVersion": "authentication.k8s.io/v1",
            "kind": "SelfSubjectReview",
            "metadata": {},
            "status": status,
        }
        yield from format_api_document(document, output_format, template).splitlines()
        return
    attributes = (
        ("Username", user.name),
        ("UID", user.uid),
        ("Groups", f"[{' '.join(user.groups)}]"),
    )
    yield from table(
        [("ATTRIBUTE", "VALUE"), *((title, text) for title, text in attributes if text)]
    )


def token(call: Call) -> Iterator[OutputItem]:
    """Create a token with which a program can authenticate as a service account."""
    if len(call.words) != 1:
        raise CommandError(
            f"exactly one NAME is required, got {len(call.words)}\nSee 'kubectl create token -h'"
            " for help and examples"
        )
    bound = {"kind": call.text("bound-object-kind"), "name": call.text("bound-object-name")}
    spec = {
        "expirationSeconds": span_ms(call.text("duration", "0")) // 1000 or None,
        "boundObjectRef": bound if bound["kind"] else None,
    }
    try:
        yield call.server.create_subresource(
            ServiceAccount, call.words[0], "token", {"spec": spec}, namespace=call.namespace
        )["status"]["token"]
    except ApiError as error:
        raise FailedError("failed to create token", error) from None
