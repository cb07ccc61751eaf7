"""A controller that replays a table from `every_call`. The original function does not run.

It sends the same reads and requests as the function, in the same order, and after each answer it
does what the function did. So it is affected by outdated caches, slow requests and errors in the
same way as the function.

Left out: answers that are not in the table, which are possible if two changes happen during one
call. In this case the call ends, and the next one starts a second later.
"""

from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.patches import merge
from k8sedu.kube.controllers.custom.every_call import ASKS_MAX, Document, state_of

REQUEUE_AFTER_S = 1.0


class KnownCalls:
    """A function `reconcile` that replays a table.

    >>> shop = {"kind": "Shop", "metadata": {"name": "web", "uid": "u1"}}
    >>> table = {"calls": {state_of(shop): 0}, "asks": [["return", 5]], "steps": [[0, {}]]}
    >>> KnownCalls(table)(shop, None)
    5
    """

    def __init__(self, table: Mapping[str, Any]) -> None:
        self.calls = table["calls"]
        """State of an object → the number of the first step."""
        self.asks = table["asks"]
        """The reads, requests and ends of calls, each as a verb followed by its arguments."""
        self.steps = table["steps"]
        """Each step is an index into `asks`, and the number of the next step for each answer."""

    def __deepcopy__(self, _: dict[int, Any]) -> KnownCalls:
        """Return the same object, because it has no variables that a restart could reset."""
        return self

    def __call__(self, found: Document, api: Any) -> float | None:
        """Do what the original function did with an object in this state."""
        step_number = self.calls.get(state_of(found))
        if step_number is None:
            return None
        call = Call(found, api)
        for _ in range(ASKS_MAX + 1):
            request_number, next_steps = self.steps[step_number]
            verb, *arguments = self.asks[request_number]
            if verb == "return":
                return arguments[0]  # type: ignore[no-any-return]  # pause_of checks the value
            if verb == "raise":
                name, text = arguments
                # The table has only the name of the exception's class.
                error_class = type(str(name), (Exception,), {})
                raise error_class(text)
            try:
                answer = getattr(call, verb)(*arguments)
            except ApiError as error:
                error_names = [kind.__name__ for kind in type(error).__mro__]
                handled = [kind for kind in error_names if kind in next_steps]
                if not handled:
                    raise
                answer = handled[0]
            if answer not in next_steps:
                return REQUEUE_AFTER_S
            step_number = next_steps[answer]
        return REQUEUE_AFTER_S


class Call:
    """Sends the reads and requests of one call. Each method returns the answer in the form in which
    the table lists it.
    """

    def __init__(self, found: Document, api: Any) -> None:
        self._api = api
        self._versions = [found]
        self._objects_by_table_uid = {f"{found['kind']}/{found['metadata']['name']}": found}

    def _add_version(self, document: Document) -> None:
        self._versions.append(document)
        self._objects_by_table_uid[f"{document['kind']}/{document['metadata']['name']}"] = document

    def _substitute_uids(self, value: Any) -> Any:
        """Replace the UIDs from the table with those of the real objects."""
        if isinstance(value, dict):
            return {name: self._substitute_uids(child) for name, child in value.items()}
        if isinstance(value, list):
            return [self._substitute_uids(child) for child in value]
        is_uid = isinstance(value, str) and value in self._objects_by_table_uid
        return self._objects_by_table_uid[value]["metadata"]["uid"] if is_uid else value

    def get(self, kind: str, name: str, namespace: str | None) -> str:
        """Read an object from the cache."""
        document = self._api.get(kind, name, namespace)
        if document is not None:
            self._add_version(document)
        return "" if document is None else "yes"

    def list(self, kind: str, uid: str, namespace: str | None, labels: dict[str, str]) -> str:
        """Read several objects from the cache."""
        documents = self._api.list(kind, self._objects_by_table_uid.get(uid), namespace, **labels)
        for document in documents:
            self._add_version(document)
        return " ".join(document["metadata"]["name"] for document in documents)

    def read(self, kind: str, name: str, namespace: str | None) -> str:
        """Read an object from the API server."""
        self._add_version(self._api.read(kind, name, namespace))
        return ""

    def create(self, manifest: Document, uid: str) -> str:
        """Create an object."""
        self._add_version(
            self._api.create(self._substitute_uids(manifest), self._objects_by_table_uid.get(uid))
        )
        return ""

    def update(self, version: str, changes: Document) -> str:
        """Change an object that the function has received before."""
        self._add_version(
            self._api.update(merge(self._versions[int(version)], self._substitute_uids(changes)))
        )
        return ""

    def status(self, version: str, fields: Document) -> str:
        """Change the status of an object."""
        self._add_version(
            self._api.status(self._versions[int(version)], **self._substitute_uids(fields))
        )
        return ""

    def delete(self, kind: str, name: str, namespace: str | None, uid: str | None) -> str:
        """Delete an object."""
        self._api.delete(kind, name, namespace, self._substitute_uids(uid))
        return ""
