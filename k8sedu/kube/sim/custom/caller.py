"""Calls the function of a controller that you write yourself, in simulated time.

As in the other controllers, informers receive changes and put names into a queue. For each name,
the function is called with the object from the cache. While it waits for the response to a request,
the cluster continues: other components write, and notifications arrive. There is only one call at a
time.

Source: controller-runtime, pkg/internal/controller/controller.go (reconcileHandler),
pkg/handler/enqueue_owner.go.
Left out: several calls at the same time for different objects.
"""

from collections.abc import Callable, Iterator
from functools import partial
from types import FunctionType
from typing import Any, Protocol, cast

from k8sedu.host.endless_loops import EndlessLoopError, LineLimit, StoppedError
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.apiserver.storage import set_resource_version
from k8sedu.kube.controllers.custom.api import as_received, key_of_owner
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.controllers.runtime.informers import Cache, Change, Informer
from k8sedu.kube.controllers.runtime.loop import Loop
from k8sedu.kube.sim.connection import UNKNOWN_CAUSE, Connection, format_object_name
from k8sedu.kube.sim.custom.calls import Call
from k8sedu.kube.sim.custom.limits import LimitedApi
from k8sedu.kube.sim.custom.repeatable import Simulated, make_repeatable
from k8sedu.kube.sim.custom.routine import Routine, routine
from k8sedu.kube.sim.worker import THINK_US, Worker, WorkerContext
from k8sedu.sim.seeds import stream

LATE_US = 100_000
"""If a notification was missing during a call and arrives more than this much later, the run
records its arrival as a step.
"""


class CallerContext(WorkerContext, Protocol):
    """The parts of the cluster that a custom controller uses."""

    def kind(self, name: str, version: str = "") -> type[ApiObject]:
        """Return the class of a kind."""
        ...

    @property
    def changes_threads(self) -> bool:
        """Whether different threads may continue the run."""
        ...

    def step(self) -> bool:
        """Process the next event. Return False if the run should end now."""
        ...

    def end(self) -> None:
        """End the run after the current event."""


class Caller(Worker):
    """Calls one function, from the start of its process until it stops."""

    def __init__(
        self, cluster: CallerContext, controller: Controller, connection: Connection
    ) -> None:
        self.context = cluster
        self.function = controller.start()
        if isinstance(self.function, FunctionType):  # its global variables are a copy
            # as in a real process, the random numbers are different after a restart
            rng = partial(stream, cluster.seed, connection.name, cluster.now_us)
            simulated = Simulated(lambda: cluster.now_us, self.sleep, rng)
            make_repeatable(self.function.__globals__, simulated)
        self.server = cast(ApiServer, connection)
        self.cls = cluster.kind(controller.kind)
        self.objects: Informer[Any] = Informer(self.server, self.cls)
        self.objects.handlers.append(self._on_change)
        child_informers = [Informer(self.server, cluster.kind(kind)) for kind in controller.watches]
        for informer in child_informers:
            informer.handlers.append(self._on_owned_change)
        self.informers = {informer.cls: informer for informer in (self.objects, *child_informers)}
        self._limit = LineLimit()
        self.api = LimitedApi(Requests(self, connection), self, connection.name, self._limit)
        self.call: Call | None = None
        """The current call."""
        self._routine: Routine | None = None
        self._last_steps: dict[str, int] = {}
        """Key → the last step of its latest call. If no object has changed, this step is the cause
        of the next call.
        """
        self._missing_versions: dict[str, tuple[int, int]] = {}
        """Object whose current version was missing in the cache during a call → the step that wrote
        this version, and the time of the call.
        """
        self._is_function_running = False
        """Whether the function is running at this moment, rather than waiting."""
        super().__init__(cluster, Loop(_no_sync, *self.informers.values()), connection)

    def watch(self, informer: Informer[Any]) -> None:
        """Fill the cache of an informer, and keep it up to date."""
        informer.handlers.append(self._record_late_notification)
        super().watch(informer)

    @property
    def pause_us(self) -> int:
        """The time from the last call to the next planned one, or 0 if none is planned."""
        next_ms = self.loop.queue.next_ms
        return 0 if next_ms is None else max(0, next_ms * 1_000 - self._busy_until_us)

    # -- what leads to a call ----------------------------------------------------------------------

    def _on_change(self, change: Change[Any]) -> None:
        if change.new is not None:
            self.loop.queue.add(change.new.key)

    def _on_owned_change(self, change: Change[Any]) -> None:
        """Put the owners of a changed object into the queue."""
        for child in filter(None, (change.old, change.new)):
            if key := key_of_owner(child, self.cls):
                self.loop.queue.add(key)

    # -- calls -------------------------------------------------------------------------------------

    def _schedule_sync(self) -> None:
        if self.call is None:
            super()._schedule_sync()

    def _process_next_key(self, at_us: int) -> None:
        if self._planned_us != at_us or not self.works or self.call is not None:
            return
        self._planned_us = None
        queue = self.loop.queue
        key = queue.get(now_ms=self.cluster.now_ms)
        api_object = None if key is None else self.objects.cache.get(key)
        if key is not None and api_object is None:  # it is deleted
            queue.forget(key)
            queue.done(key)
        if key is None or api_object is None:
            self._schedule_sync()
            return
        cause = self._causes.pop(key, self._last_steps.get(key, UNKNOWN_CAUSE))
        self.call = Call(self.cluster.recording, self.connection.name, api_object, cause)
        self.call.lack(self._find_stale_objects(self.cls, lambda item: item.key == key))
        self._routine = routine(
            self._call_function, self.context, changes_threads=self.context.changes_threads
        )
        self._resume_function()

    def _resume_function(self) -> None:
        """Let the function run until its next request, or to its end."""
        if not self.works or self._routine is None:
            return
        self._is_function_running = True
        has_ended = self._routine.resume()
        self._is_function_running = False
        if has_ended and self.works:
            self._finish_call()

    def _call_function(self) -> None:
        """Call the function once."""
        call = cast(Call, self.call)
        try:
            document = as_received(call.object)
            api = self.api.for_object(call.object)
            call.end(self._limit.call(lambda: self.function(document, api)))
        except (Exception, SystemExit, EndlessLoopError) as error:
            call.fail(error, self.function)

    def _finish_call(self) -> None:
        """Record the end of the current call, and requeue its object if necessary."""
        call = cast(Call, self.call)
        queue = self.loop.queue
        now_ms = self.cluster.now_ms
        self.call = self._routine = None
        call.record()
        key = call.object.key
        self.connection.because = self._last_steps[key] = call.step
        if call.error is not None:
            queue.add_rate_limited(key, now_ms=now_ms)
        else:
            queue.forget(key)
        if call.again_ms is not None:
            queue.add_after(key, call.again_ms, now_ms=now_ms)
        queue.done(key)
        self._busy_until_us = self.cluster.now_us + THINK_US
        self._schedule_sync()

    def send(self, request: Callable[[], Any]) -> Any:
        """Send a request, and let the function wait for the response.

        Raises:
            StoppedError: the process has stopped in the meantime.
            ApiError: the API server refuses the request.
        """
        call = self.call
        active_routine = self._routine
        if not self.works or call is None or active_routine is None:
            raise StoppedError
        call.record()
        self.connection.because = call.step
        response = None
        api_error = None
        try:
            response = request()
        except ApiError as error:
            api_error = error
        self._pause_function(active_routine, self.context.request_us)
        if api_error is not None:
            raise api_error
        return response

    def sleep(self, seconds: float) -> None:
        """Let the function wait. Meanwhile, the controller handles no other object."""
        if not self.works or self._routine is None:
            raise StoppedError
        self._limit.pause()
        self._pause_function(self._routine, max(0, round(seconds * 1_000_000)))
        self._limit.resume()

    def _pause_function(self, active_routine: Routine, delay_us: int) -> None:
        """Pause the function for some time, unless the process has already stopped.

        Raises:
            StoppedError: the process has stopped before or during the pause.
        """
        if self.works:
            self.cluster.later(delay_us, partial(self._resume_if_current, active_routine))
            active_routine.pause()
        if not self.works:
            raise StoppedError
        self._limit.begin()

    def _resume_if_current(self, active_routine: Routine) -> None:
        if self._routine is active_routine:
            self._resume_function()

    def stop(self) -> None:
        """Stop the process, even in the middle of a call."""
        super().stop()
        active_routine = self._routine
        self._routine = None
        if active_routine is not None and not self._is_function_running:
            active_routine.stop()

    # -- what the function knows -------------------------------------------------------------------

    @property
    def now_us(self) -> int:
        """The simulated time."""
        return self.cluster.now_us

    def kind(self, kind: str, version: str = "") -> type[ApiObject]:
        """Return the class of a kind."""
        return self.context.kind(kind, version)

    def find(self, cls: type[ApiObject], key: str) -> ApiObject | None:
        """Return the object with this key from the cache of its kind."""
        api_object: ApiObject | None = self._ensure_cache(cls).get(key)
        call = cast(Call, self.call)
        call.read(cls.KIND, key, int(api_object is not None))
        call.lack(self._find_stale_objects(cls, lambda item: item.key == key))
        return api_object

    def select(
        self, cls: type[ApiObject], is_wanted: Callable[[ApiObject], bool]
    ) -> list[ApiObject]:
        """Return the cached objects of a kind for which `is_wanted` returns true."""
        matches = [item for item in self._ensure_cache(cls) if is_wanted(item)]
        call = cast(Call, self.call)
        call.read(cls.KIND, "", len(matches))
        call.lack(self._find_stale_objects(cls, is_wanted))
        return matches

    def _ensure_cache(self, cls: type[ApiObject]) -> Cache[Any]:
        """Return the cache of a kind. The first read of a kind lists its objects."""
        if cls not in self.informers:
            self.informers[cls] = Informer(self.server, cls)
            self.add(self.informers[cls])
        return self.informers[cls].cache

    def _find_stale_objects(
        self, cls: type[ApiObject], is_wanted: Callable[[ApiObject], bool]
    ) -> list[tuple[str, int]]:
        """Return the names of the wanted objects whose current version is missing in the cache,
        each with the step that the cache has not received: the creation, the last change, or the
        deletion.
        """
        if not any(listener.is_told for listener in self._listeners):
            return []  # no notification is on its way
        try:
            return list(self._compare_cache_with_storage(cls, is_wanted))
        except ApiError:  # no API server responds, but the function can still read its cache
            return []

    def _compare_cache_with_storage(
        self, cls: type[ApiObject], is_wanted: Callable[[ApiObject], bool]
    ) -> Iterator[tuple[str, int]]:
        """Yield the wanted objects in which the cache differs from the API server's storage."""
        cache = self._ensure_cache(cls)
        storage = self.connection.storage
        stored = {item.key: item for item in storage.all(cls)}
        for key, item in stored.items():
            cached = cache.get(key)
            if not is_wanted(item) or (cached is not None and _has_same_version(cached, item)):
                continue
            missing_version = (
                set_resource_version(item, storage.first_version(item)) if cached is None else item
            )
            yield self._note_missing_version(item, missing_version)
        for cached in cache:
            if cached.key not in stored and is_wanted(cached):
                yield self._note_missing_version(
                    cached, set_resource_version(cached, storage.deletion(cached))
                )

    def _note_missing_version(self, api_object: ApiObject, version: ApiObject) -> tuple[str, int]:
        """Remember that a version of an object is missing in the cache, until its notification
        arrives.
        """
        name = format_object_name(api_object)
        step = self.cluster.recording.step_of(version)
        self._missing_versions.setdefault(name, (step, self.cluster.now_us))
        return name, step

    def _record_late_notification(self, change: Change[Any]) -> None:
        """Record a notification that was missing during an earlier call, if it arrives very
        late.
        """
        step, since_us = self._missing_versions.pop(
            format_object_name(change.object), (UNKNOWN_CAUSE, self.cluster.now_us)
        )
        if self.cluster.now_us - since_us > LATE_US:
            self.cluster.recording.note(
                "notified",
                self.connection.name,
                object=format_object_name(change.object),
                because=step,
            )


def _has_same_version(first: ApiObject, second: ApiObject) -> bool:
    return first.metadata.resource_version == second.metadata.resource_version


def _no_sync(_key: str, _now_ms: int) -> Iterator[str]:
    """Do nothing. A `Loop` needs such a function, but a `Caller` never calls it."""
    return iter(())


class Requests:
    """The requests of a custom controller. Its function waits for each response."""

    def __init__(self, caller: Caller, connection: Connection) -> None:
        self._caller = caller
        self._connection = connection

    def get(self, cls: type[ApiObject], name: str, namespace: str) -> Any:
        """Read an object."""
        return self._send_and_wait(lambda: self._connection.get(cls, name, namespace=namespace))

    def create(self, found: ApiObject) -> Any:
        """Create an object."""
        return self._send_and_wait(lambda: self._connection.create(found, now_ms=self._now_ms))

    def update(self, found: ApiObject) -> Any:
        """Replace an object, except for its status."""
        return self._send_and_wait(lambda: self._connection.update(found))

    def update_status(self, found: ApiObject) -> Any:
        """Replace the status of an object."""
        return self._send_and_wait(lambda: self._connection.update_status(found))

    def delete(self, cls: type[ApiObject], name: str, namespace: str, uid: str) -> None:
        """Delete an object."""
        self._send_and_wait(
            lambda: self._connection.delete(
                cls, name, namespace=namespace, uid=uid, now_ms=self._now_ms
            )
        )

    @property
    def _now_ms(self) -> int:
        return self._caller.cluster.now_ms

    def _send_and_wait(self, request: Callable[[], Any]) -> Any:
        return self._caller.send(request)
