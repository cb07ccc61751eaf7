"""Run a controller: informers receive changes, a queue holds the names of the changed objects, and
the student's function is called with one object at a time.

The informers and the queue are the same as in simulated controllers. Only the clock and the watches
are real.
"""

import time
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from queue import Empty, SimpleQueue
from typing import Any

from k8sedu.cli.kube.run.connection import Connection
from k8sedu.cli.kube.run.kinds import Kinds
from k8sedu.cli.kube.run.requests import Requests
from k8sedu.cli.kube.run.watching import Source
from k8sedu.host.operating_system import MAX_WAIT_S
from k8sedu.kube.api.errors import ApiError, ForbiddenError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.controllers.custom.api import Api, as_received, key_of_owner
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.controllers.runtime.informers import Cache, Change, Informer
from k8sedu.kube.controllers.runtime.workqueue import Backoff, WorkQueue
from k8sedu.kube.sim.custom.calls import failure_of, to_requeue_delay_ms
from k8sedu.text.control_characters import one_line

type Say = Callable[[str], None]
MAX_RETRY_DELAY_MS = 60_000
"""Maximum delay before the next attempt. It is short, because a person at a terminal is waiting."""
SUSPICIOUS_WRITE_STREAK = 20
"""After this many consecutive calls that write something, the function will probably never stop
writing.
"""
HINT = "does the function write even when nothing has changed?"


class Runner:
    """A controller that works on a cluster.

    Args:
        controller: the function, its kind and the kinds that it watches.
        connection: the API server.
        namespace: the only namespace in which it works; "" for that of the context.
        say: prints a line.
    """

    def __init__(
        self, controller: Controller, connection: Connection, *, namespace: str, say: Say
    ) -> None:
        self.controller = controller
        self.connection = connection
        self.namespace = namespace or connection.namespace
        self.say = connection.say = say
        self._kinds = Kinds(connection, controller.defined)
        self.cls = self._kinds.find(controller.kind)
        self._watched = [self.kind(kind) for kind in (controller.kind, *controller.watches)]
        """The kinds whose caches must be filled before the function is called."""
        self.queue: WorkQueue[str] = WorkQueue(backoff=Backoff(longest_ms=MAX_RETRY_DELAY_MS))
        self.informers: dict[type[ApiObject], Informer[Any]] = {}
        self._sources: dict[type[ApiObject], Source] = {}
        self.is_over = False
        self._reconcile = controller.start()
        requests = Requests(connection, self._record_write, self.namespace, self._watched)
        self._api = Api(requests, self, controller.name, namespace=self.namespace)
        self._key = ""
        """The object that the function is currently processing."""
        self._writes = 0
        """The number of writes in the current call."""
        self._wakeups: SimpleQueue[None] = SimpleQueue()
        self._has_problem = False
        self._write_streaks: Counter[str] = Counter()
        """Object → number of consecutive calls that have written something."""
        self._last_lines: dict[str, str] = {}
        """Object → the last line printed about this object. An identical line is not printed
        again.
        """

    def stop(self) -> None:
        """End `run` after the current call. A signal handler may call this."""
        self.is_over = True
        self.connection.stopping.set()
        self._wakeups.put(None)

    def start(self) -> None:
        """Send the first lists, which show whether the user may work. `run` does this, too.

        Raises:
            ForbiddenError: the user may not list a kind that the controller watches.
        """
        self._receive_changes()

    def run(self) -> None:
        """Call the function for each changed object until `stop` is called.

        Raises:
            ForbiddenError: the user may not list or watch a kind that the controller watches.
        """
        try:
            while not self.is_over:
                if not self._receive_changes():
                    self._wait_for_change(MAX_WAIT_S)
                elif (key := self.queue.get(now_ms=_now_ms())) is None:
                    self._wait_for_change(self._idle_s())
                else:
                    self._reconcile_key(key)
                    self.queue.done(key)
        finally:
            self._close_watches()

    def _close_watches(self) -> None:
        """End all watches, and drop their caches."""
        for source in self._sources.values():
            source.close()
        self._sources.clear()
        self.informers.clear()

    # -- changes -----------------------------------------------------------------------------------

    def _ensure_informer(self, cls: type[ApiObject]) -> Informer[Any]:
        """Return the informer of a kind; the first call creates it."""
        if cls not in self.informers:
            namespace = self.namespace if cls.NAMESPACED else ""
            source: Any = Source(self.connection, namespace, lambda: self._wakeups.put(None))
            self._sources[cls] = source
            self.informers[cls] = Informer(source, cls)
            self.informers[cls].handlers.append(self._enqueue_change)
        return self.informers[cls]

    def _receive_changes(self) -> bool:
        """Receive all pending changes. Return whether the watched kinds have been listed."""
        for cls in self._watched:
            self._ensure_informer(cls)
        # Other kinds are first listed by the call that reads them, which then gets the error.
        active = [
            cls
            for cls, informer in self.informers.items()
            if informer.has_synced or cls in self._watched
        ]
        for cls in active:
            source = self._sources[cls]
            with suppress(ApiError):  # the source keeps the error
                self.informers[cls].run(now_ms=_now_ms())
            problem = source.problem
            # A user who has watched before may be waiting for a restarted server to load its roles.
            is_needed = cls in self._watched and not source.has_watched
            if is_needed and isinstance(problem, ForbiddenError):
                self._close_watches()
                raise self._advise_on_role(cls, problem)
        self._report_problems(
            [problem for cls in active if (problem := self._sources[cls].problem)]
        )
        return all(self.informers[cls].has_synced for cls in self._watched)

    def _advise_on_role(self, cls: type[ApiObject], refusal: ForbiddenError) -> ForbiddenError:
        """Return the refusal of a list or a watch, with what the user can do about it."""
        role = "Role" if cls.NAMESPACED else "ClusterRole"
        advice = [f"ask for a {role} with the verbs list and watch on {cls.RESOURCE}"]
        if cls.NAMESPACED:
            advice.append("choose another namespace with --namespace")
        if cls is not self.cls:
            advice.append("name other kinds with --watch")
        return ForbiddenError(f"{refusal}; {', or '.join(advice)}")

    def _enqueue_change(self, change: Change[Any]) -> None:
        """Add the changed object to the queue if it has the controller's kind, otherwise its
        owner.
        """
        for api_object in filter(None, (change.new, change.old)):
            key = (
                api_object.key
                if type(api_object) is self.cls
                else key_of_owner(api_object, self.cls)
            )
            if key:
                self.queue.add(key)

    def _report_problems(self, problems: list[ApiError]) -> None:
        """Print once when requests begin to fail, and once when all watches work again."""
        if problems and not self._has_problem:
            self.say(f"{one_line(str(problems[0]))}; trying again")
        elif self._has_problem and not problems:
            self.say("the API server is responding again")
        self._has_problem = bool(problems)

    def _wait_for_change(self, timeout_s: float) -> None:
        """Wait for a change, but at most for this time."""
        try:
            self._wakeups.get(timeout=max(timeout_s, 0.001))
            while not self._wakeups.empty():
                self._wakeups.get()
        except Empty:
            return

    def _idle_s(self) -> float:
        """Return how long to wait: until the next delayed object is due, if that is soon."""
        due_ms = self.queue.next_ms
        return MAX_WAIT_S if due_ms is None else min((due_ms - _now_ms()) / 1000, MAX_WAIT_S)

    # -- values available to the reconcile function ------------------------------------------------

    @property
    def now_us(self) -> int:
        """The time in microseconds since 1970."""
        return time.time_ns() // 1_000

    def kind(self, kind: str, version: str = "") -> type[ApiObject]:
        """Return the class of a kind."""
        return self._kinds.find(kind, version)

    def find(self, cls: type[ApiObject], key: str) -> ApiObject | None:
        """Return the object with this key from the cache of its kind."""
        return self._ensure_cache(cls).get(key)

    def select(
        self, cls: type[ApiObject], is_wanted: Callable[[ApiObject], bool]
    ) -> list[ApiObject]:
        """Return the objects from the cache of their kind for which `is_wanted` returns True."""
        return [item for item in self._ensure_cache(cls) if is_wanted(item)]

    def _ensure_cache(self, cls: type[ApiObject]) -> Cache[Any]:
        """Return the cache of a kind. The first read of a kind lists its objects."""
        informer = self._ensure_informer(cls)
        if not informer.has_synced:
            informer.run(now_ms=_now_ms())
        return informer.cache

    # -- calls -------------------------------------------------------------------------------------

    def _reconcile_key(self, key: str) -> None:
        """Call the function with one object, and schedule the next call if one is needed."""
        api_object = self.find(self.cls, key)
        if api_object is None:  # the object was deleted
            self.queue.forget(key)
            self._last_lines.pop(key, None)
            self._write_streaks.pop(key, None)
            return
        self._key = key
        self._writes = 0
        try:
            pause_ms = to_requeue_delay_ms(
                self._reconcile(as_received(api_object), self._api.for_object(api_object))
            )
        except (Exception, SystemExit) as error:
            delay_ms = self.queue.add_rate_limited(key, now_ms=_now_ms())
            self._log_once(
                f"{self._describe_error(error)}; next attempt in {_format_duration(delay_ms)}"
            )
            return
        self.queue.forget(key)
        self._write_streaks[key] = self._write_streaks[key] + 1 if self._writes else 0
        if not self._writes:
            self._log_once("nothing to do")
        if self._write_streaks[key] == SUSPICIOUS_WRITE_STREAK:
            self._log_once(
                f"{SUSPICIOUS_WRITE_STREAK} calls in a row have written something; {HINT}"
            )
        if pause_ms is not None:
            self.queue.add_after(key, pause_ms, now_ms=_now_ms())

    def _record_write(self, line: str) -> None:
        self._writes += 1
        self._log_once(line)

    def _log_once(self, line: str) -> None:
        """Print a line about the current object, unless it is the same as the last one."""
        if self._last_lines.get(self._key) != line:
            self._last_lines[self._key] = line
            self.say(f"{self.cls.KIND} {self._key}: {line}")

    def _describe_error(self, error: BaseException) -> str:
        """Return an error with the line of the student's file in which it happened."""
        message, file, line, code = failure_of(self._reconcile, error)
        return f"{message} ({file}, line {line}: {code})" if line else message


def _now_ms() -> int:
    return round(time.monotonic() * 1000)


def _format_duration(delay_ms: int) -> str:
    """Return a duration in words.

    >>> _format_duration(40), _format_duration(2_560)
    ('40 ms', '2.6 s')
    """
    return f"{delay_ms} ms" if delay_ms < 1000 else f"{delay_ms / 1000:.1f} s"
