"""Lists: a consistent snapshot, split into pages on request.

A list contains the revision at which it was taken, and a watch from that revision misses nothing.
This is also true for a list in pages: the `continue` token contains the revision of the first page,
and etcd can still read that revision. If that revision was compacted in between, the server returns
410 with a token that continues at the current revision. The whole list is then no longer a
consistent snapshot.

Source: kubernetes, staging/src/k8s.io/apiserver/pkg/storage/continue.go, etcd3/store.go (GetList);
API concepts, "Resource versions".
"""

import base64
import json
from typing import NamedTuple

from k8sedu.etcd.errors import CompactedError
from k8sedu.kube.api.errors import BadRequestError, ExpiredError, ServerTimeoutError
from k8sedu.kube.api.kinds import registry_key
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.selection import Selection
from k8sedu.kube.apiserver.storage import Storage

TOKEN_VERSION = "meta.k8s.io/v1"
PAGE = 500
"""Number of keys read at a time while a selector excludes most of them."""

CONTINUE_EXPIRED = (
    "The provided continue parameter is too old to display a consistent list result. You can start"
    " a new list without the continue parameter, or use the continue token in this response to"
    " retrieve the remainder of the results. Continuing with the provided token results in an"
    " inconsistent list - objects that were created, modified, or deleted between the time the"
    " first chunk was returned and now may show up in the list."
)
VERSION_EXPIRED = "The resourceVersion for the provided list is too old."


class Listing[ObjectT: ApiObject](NamedTuple):
    """One page of a list."""

    items: tuple[ObjectT, ...]
    resource_version: str
    """The version of the snapshot, from which a watch can continue."""
    continue_: str = ""
    """The token for the next page, empty on the last one."""
    remaining_item_count: int | None = None
    """The number of objects on later pages, if the server knows it without reading them."""


class Token(NamedTuple):
    """The first key of the next page, and the revision to read; -1 means the current one."""

    revision: int
    start: str

    def encoded(self) -> str:
        r"""Return the token as clients see it.

        >>> Token(33, "default/web\0").encoded()
        'eyJ2IjoibWV0YS5rOHMuaW8vdjEiLCJydiI6MzMsInN0YXJ0IjoiZGVmYXVsdC93ZWJcdTAwMDAifQ'
        """
        document = {"v": TOKEN_VERSION, "rv": self.revision, "start": self.start}
        compact_json = json.dumps(document, separators=(",", ":"))
        return base64.urlsafe_b64encode(compact_json.encode()).decode().rstrip("=")

    @classmethod
    def decoded(cls, text: str) -> Token:
        """Parse a token.

        Raises:
            BadRequestError: the token is not valid.
        """
        try:
            padding = "=" * (-len(text) % 4)
            document = json.loads(base64.urlsafe_b64decode(text + padding))
            revision = document["rv"]
            start = document["start"]
        except ValueError, KeyError, TypeError:
            raise BadRequestError(
                "continue key is not valid: this server did not issue it"
            ) from None
        if (
            document.get("v") != TOKEN_VERSION
            or not isinstance(revision, int)
            or not isinstance(start, str)
            or not start
        ):
            raise BadRequestError("continue key is not valid: this server did not issue it")
        return cls(revision, start)


def revision_of(text: str, now: int) -> int:
    """Parse the resourceVersion of a request. Return 0 if it is empty or allows any version.

    Raises:
        BadRequestError: the text is not a version.
        ServerTimeoutError: the store has not reached that version yet.
    """
    if not text:
        return 0
    if not text.isdigit():
        raise BadRequestError(
            f'Invalid value: "{text}": resourceVersion is not a whole number, expected a version'
            " from this server"
        )
    if int(text) > now:
        causes = [{"reason": "ResourceVersionTooLarge", "message": "Too large resource version"}]
        details = {"causes": causes, "retryAfterSeconds": 1}
        raise ServerTimeoutError(
            f"Timeout: Too large resource version: {text}, current: {now}", details=details
        )
    return int(text)


def list_page[ObjectT: ApiObject](
    storage: Storage,
    cls: type[ObjectT],
    selection: Selection,
    *,
    limit: int = 0,
    token: Token | None = None,
    revision: int = 0,
) -> Listing[ObjectT]:
    """Return one page of a list.

    Args:
        storage: the storage of the objects.
        cls: the kind of the objects.
        selection: the selected objects.
        limit: the maximum number of objects, 0 for all.
        token: the position at which the page begins.
        revision: the revision to read, 0 for the current one.

    Raises:
        ExpiredError: that revision has been compacted.
    """
    prefix = registry_key(cls, selection.namespace, "")
    start = token.start if token else ""
    read_revision = token.revision if token else revision
    if read_revision <= 0:
        read_revision = storage.revision
    try:
        items, last_key, count = _collect_page(
            storage, cls, selection, start=start, limit=limit, revision=read_revision
        )
    except CompactedError:
        raise _build_expired_error(token) from None
    if not last_key:
        return Listing(tuple(items), str(read_revision))
    # Appending a null character gives the smallest key after the last one.
    next_token = Token(read_revision, last_key.removeprefix(prefix) + "\0").encoded()
    return Listing(
        tuple(items),
        str(read_revision),
        next_token,
        count - len(items) if selection.is_everything else None,
    )


def _collect_page[ObjectT: ApiObject](
    storage: Storage,
    cls: type[ObjectT],
    selection: Selection,
    *,
    start: str,
    limit: int,
    revision: int,
) -> tuple[list[ObjectT], str, int]:
    """Return one page of objects, the last key read if there are more, and the total number of keys
    from `start` on.
    """
    prefix = registry_key(cls, selection.namespace, "")
    items: list[ObjectT] = []
    total = None
    while True:
        if not limit:
            batch_size = 0  # all keys
        elif selection.is_everything:
            batch_size = limit - len(items)
        else:
            batch_size = max(PAGE, limit)
        kvs, count = storage.page(prefix, start=start, limit=batch_size, revision=revision)
        total = count if total is None else total
        for position, kv in enumerate(kvs, 1):
            api_object = storage.decode(cls, kv)
            if selection.matches(api_object):
                items.append(api_object)
            if limit and len(items) == limit:
                has_more = position < count
                return items, kv.key.decode() if has_more else "", total
        if len(kvs) == count:
            return items, "", total
        start = kvs[-1].key.decode().removeprefix(prefix) + "\0"


def _build_expired_error(token: Token | None) -> ExpiredError:
    if token is None:
        return ExpiredError(VERSION_EXPIRED)
    return ExpiredError(CONTINUE_EXPIRED, continue_=Token(-1, token.start).encoded())
