"""A component's connection to the API server: it has the same methods as `ApiServer`, but the
server can be unavailable, and each write has a cause.

Controllers do not notice the difference, so those in `kube.controllers` run in the simulation
unchanged. Each write records its actor and the earlier step that caused it. These records answer
the question "why did that happen?".
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any, Literal, Protocol, cast

from k8sedu.host.memory_guard import check_memory
from k8sedu.kube.api.errors import (
    ApiError,
    BadRequestError,
    ConflictError,
    ForbiddenError,
    InternalError,
    InvalidError,
    NotFoundError,
    ServerTimeoutError,
)
from k8sedu.kube.api.kinds import Kinds
from k8sedu.kube.api.objects import Event, PodDisruptionBudget
from k8sedu.kube.api.objects.cluster import Namespace
from k8sedu.kube.api.objects.limits import ResourceQuota
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.handling.decoding import StrictDecodingError
from k8sedu.kube.apiserver.handling.requests import ApiRequest
from k8sedu.kube.apiserver.policies import Policies
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.apiserver.services.addresses import ServiceAddresses
from k8sedu.kube.apiserver.storage import Storage
from k8sedu.kube.apiserver.watching import Watch
from k8sedu.kube.controllers.runtime.informers import Change
from k8sedu.kube.sim.decision_record import DecisionRecord
from k8sedu.kube.sim.observer import Observer
from k8sedu.kube.sim.places import LateEvents, Moment, Places, StaleServer

type Verb = Literal["create", "update", "status", "delete", "bind", "evict"]
VERBS: Mapping[str, Verb] = {"create": "create", "delete": "delete"}
"""The verb of a request → its verb in a run, if that is not `update`."""
UNKNOWN_CAUSE = -1
"""The value for an unknown cause."""


def format_object_name(api_object: ApiObject) -> str:
    """Return the name that steps use for an object: `Pod/default/web-x`."""
    return f"{api_object.KIND or api_object.kind}/{api_object.key}"


class UnavailableError(ApiError):
    """Raised if no API server can be reached."""

    code = 503
    reason = "ServiceUnavailable"

    def __init__(
        self, message: str = "the server is currently unable to handle the request", **options: Any
    ) -> None:
        super().__init__(message, **options)


class Journal(Protocol):
    """The record of a run, with the cause of each step."""

    observers: tuple[Observer, ...]
    written: int
    """The revision of etcd, counting only the writes of API servers."""
    decisions: DecisionRecord | None
    """The controllers' decisions, if the frames of this run have them."""

    @property
    def steps_taken(self) -> int:
        """The number of steps so far."""
        ...

    def step_of(self, found: ApiObject) -> int:
        """Return the step that wrote this version of an object, or -1."""
        ...

    def fault_of(self, name: str, otherwise: int) -> int:
        """Return the step of a node's or component's last fault or recovery, or `otherwise` if
        there is none.
        """
        ...

    def note(self, kind: str, actor: str, *, because: int = UNKNOWN_CAUSE, **detail: Any) -> None:
        """Record a step."""

    def wrote(self, connection: Connection, verb: Verb, found: ApiObject, *, is_gone: bool) -> None:
        """Record that a component has written or removed an object."""

    def refused(self, connection: Connection, verb: Verb, error: ApiError) -> None:
        """Record that the API server has rejected a write."""


class ControlPlane(Protocol):
    """The parts of the control plane that a connection uses."""

    @property
    def recording(self) -> Journal:
        """The steps of the run."""
        ...

    @property
    def has_leader(self) -> bool:
        """Whether etcd has a leader, which a linearizable read needs."""
        ...

    @property
    def catalog(self) -> Kinds:
        """The kinds of objects in this cluster."""
        ...

    @property
    def policies(self) -> Policies:
        """The admission policies, which all API servers share."""
        ...

    @property
    def places(self) -> Mapping[str, Places]:
        """Component → the places in its work at which a fault or a command is planned."""
        ...

    @property
    def now_us(self) -> int:
        """The simulated time in microseconds."""
        ...

    def component_statuses(self) -> ApiServer:
        """Return a server with the current health of the control plane."""
        ...

    def api_server_for(self, node: str, name: str) -> tuple[str, ApiServer]:
        """Return the API server with this name, or another one that can be reached from the
        node.
        """
        ...

    def survives(self, error: Exception, part: str) -> bool:
        """Report a bug in k8sedu, and return whether the cluster can keep running."""
        ...

    def announce(self, kind: type[ApiObject]) -> None:
        """Notify the listeners of this kind after a write."""


class Connection:
    """The connection of one component to the API server.

    Args:
        cluster: the control plane.
        name: the name of the component.
        node: its node, or an empty string for components of the control plane.
    """

    def __init__(self, cluster: ControlPlane, name: str, *, node: str = "") -> None:
        self.cluster = cluster
        self.name = name
        self.node = node
        self._server_name = ""
        self.because = UNKNOWN_CAUSE
        """The step that caused the current action of this component."""
        self.subject = ""
        """The object about which a controller has decided in its current sync."""
        self.wants_latest = False
        """Whether reads are linearizable, which requires an etcd leader with a majority. This is
        the case for commands, while controllers read from their caches.
        """
        self.requests = 0
        """The number of requests sent. Callers use it to compute how long they wait for the
        responses.
        """
        self.is_closed = False
        """Whether the component's process has stopped, perhaps in the middle of its work."""
        self.on_write: Callable[[ApiObject], None] | None = None
        """Called with each object that a request has really changed."""

    @property
    def server(self) -> ApiServer:
        """The API server that the component is connected to. If it stops, the component connects to
        another one.

        Raises:
            UnavailableError: no API server can be reached.
        """
        if self.is_closed:
            raise UnavailableError
        self._server_name, server = self.cluster.api_server_for(self.node, self._server_name)
        return server

    @property
    def kinds(self) -> Kinds:
        """The kinds that the API server knows."""
        return self.cluster.catalog

    @property
    def policy(self) -> Policies:
        """The admission policies of the cluster."""
        return self.cluster.policies

    @property
    def storage(self) -> Storage:
        """The storage that admission and quotas read."""
        return self.server.storage

    @property
    def addresses(self) -> ServiceAddresses:
        """The allocated addresses of Services."""
        return self.server.addresses

    @property
    def resource_version(self) -> str:
        """The latest resource version."""
        return self.server.resource_version

    def hear(self, change: Change[Any]) -> None:
        """Record this change as the cause of the writes that follow."""
        self.because = self.cluster.recording.step_of(change.object)

    # -- reading -----------------------------------------------------------------------------------

    def get(self, kind: Any, name: str, **options: Any) -> Any:
        """Like `ApiServer.get`."""
        self._run_planned_actions("request")
        return self._server_for_reading(kind).get(kind, name, **options)

    def list(self, kind: Any, **options: Any) -> Any:
        """Like `ApiServer.list`."""
        stale_server = (
            self._find_stale_server() if options.get("limit") else None
        )  # only informers accept old lists
        if stale_server is not None and not options.get("continue_"):
            revision = str(stale_server.revision(self.cluster.now_us))
            options |= {"resource_version": revision, "resource_version_match": "Exact"}
        return self._server_for_reading(kind).list(kind, **options)

    def _find_stale_server(self) -> StaleServer | None:
        """Return the outdated API server from which the component lists its objects, or None if it
        lists current ones.
        """
        places = self.cluster.places.get(self.name)
        return places.behind if places is not None else None

    def _server_for_reading(self, kind: Any) -> ApiServer:
        """Return the server that has the objects of this kind. Component statuses are the only
        objects that clients can read although they are not stored.
        """
        server = self.server
        if not getattr(kind, "IS_STORED", True):
            return self.cluster.component_statuses()
        if self.wants_latest and not self.cluster.has_leader:
            raise ServerTimeoutError("etcdserver: request timed out")
        return server

    def watch(self, kind: Any, **options: Any) -> Watch:
        """Like `ApiServer.watch`."""
        watch: Any = self.server.watch(kind, **options)
        stale_server = self._find_stale_server()
        if stale_server is not None:
            end_us = self.cluster.now_us + stale_server.delay_us
            watch = LateEvents(watch, lambda: self.cluster.now_us < end_us)
        return cast(Watch, watch)

    # -- writing -----------------------------------------------------------------------------------

    def create(self, found: Any, **options: Any) -> Any:
        """Like `ApiServer.create`."""
        try:
            return self._write(
                "create", lambda server: server.create(found, **options), about=found
            )
        except (ForbiddenError, InvalidError) as error:
            for observer in self.cluster.recording.observers:
                observer.on_refusal(found, error)
            raise

    def update(self, found: Any, **options: Any) -> Any:
        """Like `ApiServer.update`."""
        return self._write("update", lambda server: server.update(found, **options))

    def update_status(self, found: Any) -> Any:
        """Like `ApiServer.update_status`."""
        return self._write("status", lambda server: server.update_status(found))

    def patch(self, kind: Any, name: str, patch: Any, **options: Any) -> Any:
        """Like `ApiServer.patch`."""
        verb: Verb = "status" if options.get("subresource") == "status" else "update"
        return self._write(
            verb, lambda server: server.patch(kind, name, patch, **options), about=kind
        )

    def delete(self, kind: Any, name: str, **options: Any) -> Any:
        """Like `ApiServer.delete`."""
        return self._write("delete", lambda server: server.delete(kind, name, **options))

    def evict(self, name: str, **options: Any) -> Any:
        """Like `ApiServer.evict`."""
        return self._write("evict", lambda server: server.evict(name, **options))

    def delete_collection(self, kind: Any, **options: Any) -> Any:
        """Like `ApiServer.delete_collection`."""
        now_ms = options.pop("now_ms")
        items = self.list(kind, **options).items
        for item in items:
            self.delete(type(item), item.name, namespace=item.namespace, now_ms=now_ms)
        return len(items)

    def finalize_namespace(self, name: str) -> None:
        """Like `ApiServer.finalize_namespace`."""
        namespace: Namespace = self.get(Namespace, name, namespace="")

        def finalize(server: ApiServer) -> Namespace:
            server.finalize_namespace(name)
            return namespace

        self._write("update", finalize)

    def bind(self, name: str, node: str, **options: Any) -> Any:
        """Like `ApiServer.bind`."""
        return self._write("bind", lambda server: server.bind(name, node, **options))

    def change_status[ObjectT: ApiObject](
        self, found: ObjectT, change: Callable[[ObjectT], ObjectT]
    ) -> ObjectT | None:
        """Read an object again, change its status and write it. Return None if the object was
        deleted or replaced by a new one with the same name.
        """
        server = self.server
        current = server.storage.get(type(found), found.namespace, found.name)
        if current is None or current.metadata.uid != found.metadata.uid:
            return None
        updated: ObjectT = self.update_status(change(current))
        return updated

    @contextmanager
    def recording_refusals(self, request: ApiRequest) -> Iterator[None]:
        """Return a context that records a write that the handler rejects on its way to `_write`.

        A run shows what the server says about an object. A missing permission or a misspelled
        field ends a request earlier, and is only in the answer of the command.
        """
        requests_before = self.requests
        try:
            yield
        except (
            BadRequestError,
            ConflictError,
            InvalidError,
            NotFoundError,
            ServerTimeoutError,
        ) as error:
            is_write = request.place.subresource not in {"exec", "token"}
            if (
                self.requests == requests_before
                and is_write
                and not isinstance(error, StrictDecodingError)
            ):
                self.cluster.recording.refused(self, VERBS.get(request.verb, "update"), error)
            raise

    def _reach_server(self, verb: Verb, about: Any) -> ApiServer:
        """Return the server for a write. A write that reaches none has failed, but is no step."""
        try:
            return self.server
        except ApiError as error:
            self._note_failed_decision(verb, error, about)
            raise

    def _note_failed_decision(self, verb: Verb, error: ApiError, about: Any) -> None:
        decisions = self.cluster.recording.decisions
        # A status or an event only reports on a decision, which may have been carried out.
        if decisions is not None and verb != "status" and not _is_event(about):
            decisions.refuse(self.subject, error, self.cluster.now_us)

    def _run_planned_actions(self, moment: Moment) -> None:
        """Run the faults and commands that are planned for this place.

        Raises:
            UnavailableError: the component gets no response.
        """
        places = self.cluster.places.get(self.name)
        if places is not None and places.reach(moment, self):
            raise UnavailableError

    def _write(self, verb: Verb, request: Callable[[ApiServer], Any], *, about: Any = None) -> Any:
        """Send a write to the API server, and record it.

        Args:
            verb: what the request does.
            request: the request.
            about: the object or its kind, if it may be an event.
        """
        check_memory()  # most writes of a cluster's setup are not steps
        is_counted = not _is_event(about)
        server = self._reach_server(verb, about)
        self.requests += 1
        try:
            if is_counted:
                self._run_planned_actions("request")
                self._run_planned_actions("before write")
            old_revision = server.storage.revision
            result = request(server)
        except ApiError as error:
            self._note_failed_decision(verb, error, about)
            self.cluster.recording.refused(self, verb, error)
            raise
        except Exception as error:  # like a real API server, this one survives every request
            if not self.cluster.survives(error, "kube-apiserver"):
                raise
            raise InternalError(f"{type(error).__name__}: {error}") from error
        new_revision = server.storage.revision
        if new_revision != old_revision:
            self.cluster.recording.written += new_revision - old_revision
            may_be_gone = verb in {"delete", "evict"} or result.metadata.deletion_timestamp
            is_gone = (
                bool(may_be_gone)
                and server.storage.get(type(result), result.namespace, result.name) is None
            )
            if self.on_write is not None:
                self.on_write(result)
            self.cluster.recording.wrote(self, verb, result, is_gone=is_gone)
            self._record_revision_time(new_revision)
            self.cluster.announce(type(result))
            if (
                new_revision > old_revision + 1
            ):  # at admission, the API server also updates the usage of quotas
                self.cluster.announce(ResourceQuota)
            if verb == "evict":
                # The API server has also updated the budget that allowed the eviction.
                self.cluster.announce(PodDisruptionBudget)
        if is_counted:
            self._send_response(verb)
        return result

    def _send_response(self, verb: Verb) -> None:
        """Run what is planned for the moment after a write, which can lose the response."""
        try:
            self._run_planned_actions("write")
        except UnavailableError:
            decisions = self.cluster.recording.decisions
            if decisions is not None and verb == "create":
                decisions.note_lost_response(self.subject)
            raise

    def _record_revision_time(self, revision: int) -> None:
        """Record when a revision was written, for each outdated API server."""
        for places in self.cluster.places.values():
            if places.behind is not None:
                places.behind.revisions.append((self.cluster.now_us, revision))


def _is_event(object_or_kind: Any) -> bool:
    """Return whether a write is about an event. Such writes are not counted, so "write 3" of a
    component is never an event.
    """
    if isinstance(object_or_kind, dict):
        return object_or_kind.get("kind") == "Event"
    return object_or_kind is Event or isinstance(object_or_kind, Event)
