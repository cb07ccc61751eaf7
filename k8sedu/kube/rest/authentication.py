"""The user of an HTTP request: its sender, or the user whom the sender impersonates (`--as`).

Source: kubernetes documentation, "Authenticating proxy" and "User impersonation".
"""

from collections.abc import Iterator
from urllib.parse import unquote

from k8sedu.kube.apiserver.default_roles import AUTHENTICATED
from k8sedu.kube.apiserver.rbac import (
    ACCOUNTS,
    ANONYMOUS,
    AUTHENTICATION,
    Attributes,
    User,
    user_called,
)
from k8sedu.kube.rest.messages import Request

REMOTE_USER = "x-remote-user"
REMOTE_GROUPS = "x-remote-group"
REMOTE_UID = "x-remote-uid"
"""The headers in which an authenticating proxy passes the name, groups and UID of the user."""
EXTRA = "impersonate-extra-"
SEPARATOR = "\n"
"""Separates the values of a header that is sent several times."""


def sender_of(request: Request) -> User:
    """Return the user who sends a request: the one that the HTTP server has authenticated, or by
    default the cluster's administrator.
    """
    name = request.header(REMOTE_USER)
    if not name:
        return User()
    groups = filter(None, request.header(REMOTE_GROUPS).split(SEPARATOR))
    if name == ANONYMOUS.name:
        return ANONYMOUS
    return User(name, tuple(dict.fromkeys((*groups, AUTHENTICATED))), request.header(REMOTE_UID))


def sent_by(user: User, request: Request) -> Request:
    """Return a request with the name of its authenticated sender."""
    names = (REMOTE_USER, REMOTE_GROUPS, REMOTE_UID)
    headers = {name: value for name, value in request.headers.items() if name not in names}
    if user != User():
        values = (user.name, SEPARATOR.join(user.groups), user.uid)
        headers |= dict(zip(names, values, strict=True))
    return request._replace(headers=headers)


def user_of(request: Request) -> User:
    """Return the user for whom a request is sent: its sender, unless the request impersonates
    another user (`--as`).
    """
    name = request.header("impersonate-user")
    if not name:
        return sender_of(request)
    groups = tuple(filter(None, request.header("impersonate-group").split(SEPARATOR)))
    extra = {
        unquote(header.removeprefix(EXTRA)): tuple(values.split(SEPARATOR))
        for header, values in request.headers.items()
        if header.startswith(EXTRA)
    }
    return user_called(name, groups)._replace(uid=request.header("impersonate-uid"), extra=extra)


def list_impersonation_permissions(request: Request) -> Iterator[Attributes]:
    """Yield the permissions that the sender needs for `--as`: one for each part of the identity.

    >>> headers = {"Impersonate-User": "ann", "Impersonate-Group": "dev"}
    >>> permissions = list_impersonation_permissions(Request.of("GET", "/", headers))
    >>> [(permission.resource, permission.name) for permission in permissions]
    [('users', 'ann'), ('groups', 'dev')]
    """
    if not request.header("impersonate-user"):
        return
    user = user_of(request)
    namespace, _, account = user.name.removeprefix(ACCOUNTS).partition(":")
    if user.name.startswith(ACCOUNTS) and namespace and account:
        yield Attributes(
            verb="impersonate",
            group="",
            resource="serviceaccounts",
            namespace=namespace,
            name=account,
        )
    else:
        yield Attributes("impersonate", "", "users", name=user.name)
    for group in filter(None, request.header("impersonate-group").split(SEPARATOR)):
        yield Attributes("impersonate", "", "groups", name=group)
    if user.uid:
        yield Attributes("impersonate", AUTHENTICATION, "uids", name=user.uid)
    for key, values in user.extra.items():
        for value in values:
            yield Attributes("impersonate", AUTHENTICATION, f"userextras/{key}", name=value)
