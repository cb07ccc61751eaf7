"""A scripted story about several clients and one API server, with reads, writes, conflicts and
watches.

Each line is one request, in the order of arrival:

    ann create web replicas=3     create an object
    ann read web                  remember the current version
    ann set web replicas=5        change the remembered copy and write it back, with the version
                                  that was read
    ann patch web replicas=5      change that field, whatever the current version is
    ann delete web                delete the object
    ann list                      remember all objects, and the current version
    ann watch                     receive every change after the last version that was seen
    ann away / ann back           the connection breaks; it is restored, and the watch continues
    compact                       the server deletes the history
    bookmark                      the server sends all watches a bookmark with its version

The objects are ConfigMaps, because they contain only data.

Left out: time. Steps have an order but no duration.
"""

from collections.abc import Iterable
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects.cluster import ConfigMap
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.apiserver.watching import Watch, WatchEvent
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.seeds import stream
from k8sedu.trace import Frozen, Trace, freeze

STEP_US = 1_000_000
KIND = "configmaps"
VERBS = ("create", "read", "set", "patch", "delete", "list", "watch", "away", "back")


class StoryError(K8sEduError, ValueError):
    """A line of a story is not valid."""


class _Client:
    """A client: its copies of objects, the last version that it has seen, and its watch."""

    def __init__(self) -> None:
        self.copies: dict[str, ConfigMap] = {}
        self.version = ""
        self.watch: Watch | None = None
        self.is_watching = False

    def freeze_state(self) -> Frozen:
        """Return the client's state for a frame of the trace."""
        return Frozen(
            copies=Frozen({name: _freeze_config_map(copy) for name, copy in self.copies.items()}),
            version=self.version,
            is_watching=self.is_watching,
            is_connected=self.watch is not None,
        )


def tell(lines: str | Iterable[str], *, seed: int = 0) -> Trace:
    """Run a story and return its trace, whose `play` shows it as an animation.

    >>> trace = tell(
    ...     [
    ...         "ann create web replicas=3",
    ...         "ben read web",
    ...         "ann set web replicas=4",
    ...         "ben set web replicas=9",
    ...     ]
    ... )
    >>> [(step.kind, step.actor, step.detail.code) for step in trace]
    [('create', 'ann', 201), ('read', 'ben', 200), ('update', 'ann', 200), ('conflict', 'ben', 409)]
    >>> len(tell("ann create web replicas=3"))  # a text is read line by line
    1

    Raises:
        StoryError: a line is not a request; the message has its number.
    """
    if isinstance(lines, str):
        lines = lines.splitlines()
    story = _Story([line.strip() for line in lines], seed)
    for number, line in enumerate(story.lines, 1):
        if line and not line.startswith("#"):
            story.run_line(line, number)
    return story.recorder.trace()


class _Story:
    def __init__(self, lines: list[str], seed: int) -> None:
        self.lines = lines
        self.server = ApiServer(stream(seed, "apiserver"))
        self.first_revision = int(self.server.resource_version)
        requests = (line.split() for line in lines if line and not line.startswith("#"))
        self.clients = {words[0]: _Client() for words in requests if len(words) > 1}
        self.history: list[Frozen] = []
        self.recorder = Recorder(
            "kube.apiserver",
            seed=seed,
            parameters={"lines": tuple(lines), "first": self.first_revision},
        )

    # -- lines -------------------------------------------------------------------------------------

    def run_line(self, line: str, number: int) -> None:
        """Run one request, and deliver its changes to the watches."""
        words = line.split()
        if words == ["compact"]:
            self.server.compact()
            self.record("compact", "server", version=self.server.resource_version)
        elif words == ["bookmark"]:
            self.server.send_bookmarks()
        else:
            self._run_request(words, line, number)
        self._deliver_events()

    def _run_request(self, words: list[str], line: str, number: int) -> None:
        min_words = {"create": 3, "set": 4, "patch": 4, "read": 3, "delete": 3}
        if len(words) < 2 or words[1] not in VERBS or len(words) < min_words.get(words[1], 2):
            raise StoryError(
                f"line {number} is {line!r}, expected CLIENT followed by one of {', '.join(VERBS)},"
                " or compact, or bookmark"
            )
        name, verb, *arguments = words
        client = self.clients[name]
        target = arguments[0] if arguments else ""
        assignments = (word.partition("=") for word in arguments[1:])
        fields = {key: value for key, _, value in assignments}
        try:
            getattr(self, f"_do_{verb}")(name, client, target, fields)
        except KeyError:
            problem = f"line {number} is {line!r}, but {name} has not read {target} yet"
            raise StoryError(f"{problem}; read it before you change it") from None

    def _record_refusal(
        self, error: ApiError, verb: str, name: str, target: str, sent_version: str = ""
    ) -> None:
        kind = {409: "conflict", 404: "not_found"}.get(error.code, "refused")
        kind = "refused" if error.reason == "AlreadyExists" else kind
        self.record(
            kind,
            name,
            verb=verb,
            target=target,
            code=error.code,
            sent=sent_version,
            reason=error.reason,
            message=str(error),
        )

    def _do_create(self, name: str, client: _Client, target: str, fields: dict[str, str]) -> None:
        body = {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": target},
            "data": fields,
        }
        try:
            client.copies[target] = self.server.create(body, now_ms=0)
        except ApiError as error:
            self._record_refusal(error, "create", name, target)
            return
        self.log_change("ADDED", target)
        self.record(
            "create",
            name,
            target=target,
            code=201,
            version=client.copies[target].metadata.resource_version,
        )

    def _do_read(self, name: str, client: _Client, target: str, _: dict[str, str]) -> None:
        try:
            client.copies[target] = self.server.get(ConfigMap, target)
        except ApiError as error:
            self._record_refusal(error, "read", name, target)
            return
        self.record(
            "read",
            name,
            target=target,
            code=200,
            version=client.copies[target].metadata.resource_version,
        )

    def _do_set(self, name: str, client: _Client, target: str, fields: dict[str, str]) -> None:
        copy = client.copies[target]
        sent_version = copy.metadata.resource_version
        try:
            written = self.server.update(copy.evolve(data={**copy.data, **fields}))
        except ApiError as error:
            self._record_refusal(error, "update", name, target, sent_version)
            return
        self._record_update("update", name, client, written, sent_version)

    def _do_patch(self, name: str, client: _Client, target: str, fields: dict[str, str]) -> None:
        try:
            written = self.server.patch(KIND, target, {"data": fields})
        except ApiError as error:
            self._record_refusal(error, "patch", name, target)
            return
        self._record_update("patch", name, client, written, "")

    def _record_update(
        self, verb: str, name: str, client: _Client, written: ConfigMap, sent_version: str
    ) -> None:
        client.copies[written.name] = written
        if not self.history or str(self.history[-1].revision) != self.server.resource_version:
            self.log_change("MODIFIED", written.name)
        self.record(
            verb,
            name,
            target=written.name,
            code=200,
            sent=sent_version,
            version=written.metadata.resource_version,
        )

    def _do_delete(self, name: str, client: _Client, target: str, _: dict[str, str]) -> None:
        try:
            deleted = self.server.delete(KIND, target, now_ms=0)
        except ApiError as error:
            self._record_refusal(error, "delete", name, target)
            return
        client.copies.pop(target, None)
        self.log_change("DELETED", target)
        self.record(
            "delete", name, target=target, code=200, version=deleted.metadata.resource_version
        )

    def _do_list(self, name: str, client: _Client, *_: Any) -> None:
        listing = self.server.list(ConfigMap)
        client.copies = {config_map.name: config_map for config_map in listing.items}
        client.version = listing.resource_version
        self.record(
            "list", name, code=200, version=listing.resource_version, count=len(listing.items)
        )

    def _do_watch(self, name: str, client: _Client, *_: Any) -> None:
        client.version = client.version or self.server.resource_version
        client.watch = self.server.watch(
            KIND, resource_version=client.version, allow_bookmarks=True
        )
        client.is_watching = True
        self.record("watch", name, code=200, version=client.version)

    def _do_away(self, name: str, client: _Client, *_: Any) -> None:
        if client.watch is not None:
            client.watch.close()
        client.watch = None
        self.record("away", name, version=client.version)

    def _do_back(self, name: str, client: _Client, *_: Any) -> None:
        self._do_watch(name, client)

    # -- watches -----------------------------------------------------------------------------------

    def _deliver_events(self) -> None:
        for name, client in self.clients.items():
            for event in client.watch.receive() if client.watch is not None else ():
                self._receive_event(name, client, event)

    def _receive_event(self, name: str, client: _Client, event: WatchEvent) -> None:
        if event.type == "ERROR":
            client.watch = None
            client.is_watching = False
            status = event.object
            self.record(
                "expired",
                name,
                code=status["code"],
                reason=status["reason"],
                message=status["message"],
                version=client.version,
            )
            return
        config_map = event.object
        client.version = config_map.metadata.resource_version
        if event.type == "DELETED":
            client.copies.pop(config_map.name, None)
        elif event.type != "BOOKMARK":
            client.copies[config_map.name] = config_map
        self.record("told", name, target=config_map.name, event=event.type, version=client.version)

    def log_change(self, event: str, target: str) -> None:
        """Add a change to the history."""
        self.history.append(
            Frozen(revision=int(self.server.resource_version), event=event, target=target)
        )

    def record(self, kind: str, actor: str, **detail: Any) -> None:
        """Record a step, with the state after it."""
        objects = {
            config_map.name: _freeze_config_map(config_map)
            for config_map in self.server.list(ConfigMap).items
        }
        clients = {name: client.freeze_state() for name, client in self.clients.items()}
        compacted = max(self.server.storage.store.compact_revision, 0)
        frame = Frozen(
            revision=int(self.server.resource_version),
            compacted=compacted,
            objects=Frozen(objects),
            clients=Frozen(clients),
            history=tuple(self.history),
        )
        self.recorder.record(len(self.recorder) * STEP_US, kind, actor, freeze(detail), frame)


def _freeze_config_map(config_map: ConfigMap) -> Frozen:
    return Frozen(version=config_map.metadata.resource_version, data=Frozen(config_map.data))
