"""A table of everything that your own controller may do, as plain data.

Homework needs this table, because a student's function must not run in the process that grades it.
So the function runs in a different process, once for each combination of results that its reads and
requests can have. The table contains every read and request, and what the function did after each
possible result. `known_calls` turns the table into a controller again.

>>> def reconcile(shop, api):
...     if api.get("Pod", "web") is None:
...         api.create({"kind": "Pod", "metadata": {"name": "web"}}, owner=shop)
>>> shop = {"kind": "Shop", "metadata": {"name": "web"}, "spec": {}}
>>> [ask[0] for ask in every_call(reconcile, [shop])["asks"]]
['return', 'create', 'get']

Left out: variables that keep their value between two calls, objects with the same name in several
namespaces, and names that the API server chooses.
"""

import copy
import json
from collections.abc import Callable, Iterable, Sequence
from contextlib import redirect_stdout
from typing import Any, NamedTuple, NoReturn

from k8sedu.kube.api.errors import AlreadyExistsError, ApiError, ConflictError, NotFoundError
from k8sedu.kube.controllers.custom.fresh_function import copy_with_variables

type Document = dict[str, Any]
type Ask = list[Any]
"""What the function does: a read, a request, or the end of the call."""
ERRORS: dict[str, tuple[type[ApiError], ...]] = {
    "read": (NotFoundError, ApiError),
    "create": (AlreadyExistsError, ApiError),
    "update": (ConflictError, NotFoundError, ApiError),
    "status": (ConflictError, NotFoundError, ApiError),
    "delete": (NotFoundError, ConflictError, ApiError),
}
"""Request → the errors with which it can fail. `ApiError` stands for any other failure."""
ASKS_MAX = 60
"""Maximum number of reads and requests in one call."""
CALLS_MAX = 2_000
"""Maximum number of calls for one state of an object."""
FIRST_CALLS = 50
"""The number of calls that is enough to find out which objects the function creates."""
OBJECTS_MAX = 10
"""Maximum number of objects that the function creates."""
STATES_MAX = 30
"""Maximum number of states of the objects that the function is called with."""


class EndlessCallError(BaseException):
    """Raised to end a call with too many requests. `except Exception` does not catch it."""


class Silence:
    """An output stream that discards everything."""

    def write(self, text: str) -> int:
        """Discard a string."""
        return len(text)

    def flush(self) -> None:
        """Do nothing."""


class Choice(NamedTuple):
    """A choice between several possible answers to a read or request."""

    taken: int
    """The number of the answer that was given."""
    failures: tuple[str, ...]
    """For each possible answer, the error and the request that fails, or "" for a success.
    """


class World(NamedTuple):
    """The objects that can exist, according to the calls so far."""

    states: dict[str, Document]
    """State → an object in this state, which the function is called with."""
    created: dict[tuple[str, str], Document]
    """Kind and name → an object that the function has created."""

    def add_state(self, found: Document) -> None:
        """Add a state of an object. If the object has a finalizer, also add the state in which it
        is being deleted.
        """
        metadata = found["metadata"]
        states = [found]
        if metadata.get("finalizers"):
            deleted = {**metadata, "deletionTimestamp": "2026-01-01T00:00:00Z"}
            states.append({**found, "metadata": deleted})
        if len(self.states) < STATES_MAX:
            for state in states:
                self.states.setdefault(state_of(state), state)


def state_of(found: Document) -> str:
    """Return a string that identifies the state of an object.

    >>> state_of({"metadata": {"name": "web", "uid": "u1"}, "spec": {"size": 1}})
    '["web", {"size": 1}, [], false]'
    """
    metadata = found["metadata"]
    finalizers = sorted(metadata.get("finalizers") or ())
    is_deleted = bool(metadata.get("deletionTimestamp"))
    parts = [metadata["name"], found.get("spec") or {}, finalizers, is_deleted]
    return json.dumps(parts, sort_keys=True)


def every_call(reconcile: Callable[[Any, Any], Any], objects: Iterable[Document]) -> dict[str, Any]:
    """Call a controller in every situation that can occur, and return a table of what it does.

    Args:
        reconcile: the function of an object and the API.
        objects: the objects of the controller's kind, in each state that users can create.
    """
    world = World({}, {})
    for document in objects:
        world.add_state(document)
    # Calls reveal new states and objects, which allow new calls. So repeat a short exploration
    # until the world stops growing, and only then run the full one.
    max_calls = FIRST_CALLS
    world_size = (0, 0)
    while True:
        steps: dict[str, int] = {}
        calls = {
            state: _number_steps(_explore_calls(reconcile, document, world, max_calls), steps)
            for state, document in list(world.states.items())
        }
        previous_size = world_size
        world_size = (len(world.states), len(world.created))
        if previous_size == world_size and max_calls == CALLS_MAX:
            return _build_table(calls, [json.loads(step) for step in steps])
        max_calls = CALLS_MAX if previous_size == world_size else FIRST_CALLS


def _build_table(
    calls: dict[str, int], steps: Sequence[tuple[Ask, dict[str, int]]]
) -> dict[str, Any]:
    """Return the table. Each read or request is listed once, and the steps refer to it by
    number.
    """
    request_numbers: dict[str, int] = {}
    numbered = [
        [request_numbers.setdefault(json.dumps(request), len(request_numbers)), next_steps]
        for request, next_steps in steps
    ]
    return {
        "calls": calls,
        "asks": [json.loads(request) for request in request_numbers],
        "steps": numbered,
    }


def _explore_calls(
    reconcile: Callable[[Any, Any], Any], document: Document, world: World, max_calls: int
) -> Document:
    """Return the tree of all calls with an object: the first read or request of the function, and
    for each answer, what the function does next. An error that the function does not handle always
    ends the call in the same way, so it is tried only once for each request.
    """
    root: Document = {}
    unhandled: set[str] = set()
    queue: list[tuple[tuple[int, ...], str]] = [((), "")]
    for choices, failure in queue:  # breadth-first: the list grows during the loop
        if failure in unhandled:
            continue
        call = RecordingApi(document, world, choices)
        outcome = call.run(reconcile)
        if outcome:
            _insert_call(root, call.asked, outcome)
        elif failure:
            unhandled.add(failure)
        taken = [choice.taken for choice in call.choices]
        # Choices after the planned ones took answer 0. Plan a call for each of their other answers.
        for position, choice in list(enumerate(call.choices))[len(choices) :]:
            for alternative, alternative_failure in enumerate(choice.failures[1:], 1):
                if len(queue) < max_calls and alternative_failure not in unhandled:
                    queue.append(((*taken[:position], alternative), alternative_failure))
    return root


def _insert_call(node: Document, exchanges: Sequence[tuple[Ask, str]], outcome: Ask) -> None:
    """Add the requests and answers of one call to the tree."""
    for request, answer in exchanges:
        if node.setdefault("ask", request) != request:
            return  # the function is not deterministic
        node = node.setdefault("then", {}).setdefault(answer, {})
    node.setdefault("ask", outcome)


def _number_steps(node: Document, steps: dict[str, int]) -> int:
    """Store a tree as numbered steps, each only once, and return the number of its root."""
    next_steps = {
        answer: _number_steps(child, steps) for answer, child in node.get("then", {}).items()
    }
    step = json.dumps([node.get("ask", ["return", None]), next_steps], sort_keys=True, default=str)
    return steps.setdefault(step, len(steps))


class RecordingApi:
    """The second argument of the function while its calls are recorded. A list of choices
    determines how it answers.

    Args:
        found: the object that the function is called with.
        world: what can exist.
        choices: for each read or request with several possible answers, the number of the answer to
            give. After the end of the list, answer 0 is given.
    """

    now_s = 0.0

    def __init__(self, found: Document, world: World, choices: Sequence[int]) -> None:
        self._world = world
        self._planned = choices
        self.choices: list[Choice] = []
        self.asked: list[tuple[Ask, str]] = []
        self._exists: dict[tuple[str, str], bool] = {}
        self._versions: list[Document] = []
        """All objects that the function has received. The position of an object is its version.
        """
        self._failure: ApiError | None = None
        self._reconciled = self._add_version(found)

    def run(self, reconcile: Callable[[Any, Any], Any]) -> Ask:
        """Call the function, and return how the call ended. Return an empty list if the function
        did not handle a failed request.
        """
        try:
            with redirect_stdout(Silence()):  # the function is called hundreds of times
                return [
                    "return",
                    copy_with_variables(reconcile)(copy.deepcopy(self._reconciled), self),
                ]
        except NotImplementedError:
            raise  # the student has not written the function yet
        except EndlessCallError:
            return ["raise", "TimeoutError", f"more than {ASKS_MAX} reads and requests in a call"]
        except (Exception, SystemExit) as error:
            if error is self._failure:
                return []
            return ["raise", type(error).__name__, str(error)]

    def _choose_answer(self, *failures: str) -> int:
        """Return the number of the planned answer, and record which answers were possible."""
        position = len(self.choices)
        taken = self._planned[position] if position < len(self._planned) else 0
        self.choices.append(Choice(taken, failures))
        return taken

    def _record_request(self, *request: Any) -> None:
        """Record a read or request of the function. The answer is added later."""
        if len(self.asked) >= ASKS_MAX:
            raise EndlessCallError
        self.asked.append((json.loads(json.dumps(request, default=str)), ""))

    def _record_answer(self, answer: str) -> None:
        request, _ = self.asked[-1]
        self.asked[-1] = (request, answer)

    def _add_version(self, document: Document) -> Document:
        """Return an object with a UID and a version."""
        name = document.get("metadata", {}).get("name", "")
        uid = f"{document.get('kind')}/{name}"
        metadata = {**document.get("metadata", {}), "uid": uid}
        metadata |= {"namespace": "default", "resourceVersion": str(len(self._versions))}
        self._versions.append(copy.deepcopy({"apiVersion": "v1", **document, "metadata": metadata}))
        return copy.deepcopy(self._versions[-1])

    # -- reading -----------------------------------------------------------------------------------

    def _is_cached(self, kind: str, name: str) -> bool:
        """Return whether the cache has an object. The answer stays the same during a call, until
        the function itself creates or deletes the object.
        """
        key = kind, name
        if key not in self._exists:
            # Neither answer is a failure: 0 means that the object is absent, and 1 that it exists.
            self._exists[key] = key in self._world.created and self._choose_answer("", "") == 1
        return self._exists[key]

    def get(self, kind: str, name: str, namespace: str | None = None) -> Document | None:
        """Return an object from the cache, or None."""
        self._record_request("get", kind, name, namespace)
        if not self._is_cached(kind, name):
            return None
        self._record_answer("yes")
        return self._add_version(self._world.created[kind, name])

    def list(
        self, kind: str, owner: Document | None = None, namespace: str | None = None, **labels: str
    ) -> list[Document]:
        """Return objects from the cache."""
        uid = "" if owner is None else owner["metadata"]["uid"]
        self._record_request("list", kind, uid, namespace, labels)
        matches = []
        for (item_kind, name), item in sorted(self._world.created.items()):
            metadata = item["metadata"]
            owners = [reference["uid"] for reference in metadata.get("ownerReferences") or ()]
            item_labels = metadata.get("labels") or {}
            if item_kind != kind or (uid and uid not in owners):
                continue
            has_labels = all(item_labels.get(key) == value for key, value in labels.items())
            if has_labels and self._is_cached(kind, name):
                matches.append(item)
        self._record_answer(" ".join(item["metadata"]["name"] for item in matches))
        return [self._add_version(item) for item in matches]

    def read(self, kind: str, name: str, namespace: str | None = None) -> Document:
        """Return an object from the API server."""
        self._attempt_request("read", kind, name, namespace)
        return self._add_version(
            self._world.created.get((kind, name)) or self._default_object(kind, name)
        )

    def _default_object(self, kind: str, name: str) -> Document:
        """Return the reconciled object if it has this kind and name, or else an empty object."""
        reconciled_key = self._reconciled["kind"], self._reconciled["metadata"]["name"]
        return (
            self._reconciled
            if reconciled_key == (kind, name)
            else {"kind": kind, "metadata": {"name": name}}
        )

    # -- writing -----------------------------------------------------------------------------------

    def _attempt_request(self, verb: str, *arguments: Any) -> None:
        """Record a request, and raise an error if it is chosen to fail."""
        self._record_request(verb, *arguments)
        request = json.dumps(self.asked[-1][0])
        answer_number = self._choose_answer(
            "", *(f"{error_class.__name__} {request}" for error_class in ERRORS[verb])
        )
        if answer_number:
            self._fail_request(ERRORS[verb][answer_number - 1])

    def _fail_request(self, error_class: type[ApiError]) -> NoReturn:
        self._record_answer(error_class.__name__)
        self._failure = error_class("the API server refuses the request")
        raise self._failure

    def create(self, manifest: Document, owner: Document | None = None) -> Document:
        """Create an object."""
        uid = "" if owner is None else owner["metadata"]["uid"]
        self._attempt_request("create", manifest, uid)
        created = copy.deepcopy(dict(manifest))
        metadata = created.setdefault("metadata", {})
        if owner is not None:
            reference = {"kind": owner["kind"], "name": owner["metadata"]["name"], "uid": uid}
            metadata["ownerReferences"] = [*(metadata.get("ownerReferences") or ()), reference]
        name = str(metadata.get("name", ""))
        key = (str(created.get("kind")), name)
        if name and len(self._world.created) < OBJECTS_MAX:
            self._world.created.setdefault(key, created)
        self._exists.pop(key, None)  # the cache may or may not include it
        return self._add_version(created)

    def update(self, found: Document) -> Document:
        """Replace an object with a changed copy."""
        metadata = found["metadata"]
        version = metadata.get("resourceVersion")
        history = [
            document
            for document in self._versions
            if document["metadata"]["uid"] == metadata.get("uid")
        ]
        before = history[-1] if version is None else self._versions[int(version)]
        self._attempt_request(
            "update", before["metadata"]["resourceVersion"], changes_between(before, found)
        )
        is_reconciled = metadata.get("uid") == self._reconciled["metadata"]["uid"]
        if is_reconciled and not metadata.get("deletionTimestamp"):
            self._world.add_state(copy.deepcopy(found))
        return self._add_version(found)

    def status(self, found: Document, **fields: Any) -> Document:
        """Change fields in the status of an object."""
        self._attempt_request("status", found["metadata"]["resourceVersion"], fields)
        return self._add_version({**found, "status": {**(found.get("status") or {}), **fields}})

    def delete(
        self, kind: str, name: str, namespace: str | None = None, uid: str | None = None
    ) -> None:
        """Delete an object."""
        self._attempt_request("delete", kind, name, namespace, uid)
        self._exists.pop((kind, name), None)

    def event(self, *_: Any, **__: Any) -> None:
        """Write an event, which changes nothing."""


def changes_between(before: Any, after: Any) -> Any:
    """Return the merge patch that turns one document into another.

    >>> changes_between({"a": 1, "b": {"c": 2, "d": 3}}, {"b": {"c": 2, "d": 4}})
    {'a': None, 'b': {'d': 4}}
    """
    if not isinstance(before, dict) or not isinstance(after, dict):
        return after
    removals = {name: None for name in before if name not in after}
    return removals | {
        name: changes_between(before.get(name), value)
        for name, value in after.items()
        if name not in before or before[name] != value
    }
