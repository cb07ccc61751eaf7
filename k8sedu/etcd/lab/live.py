"""A live film of a served store: the trees in the notebook follow the requests from a terminal.

    gateway = etcd.serve()          # prints its address
    etcd.follow(gateway)            # the film; now use curl in a terminal

Each request becomes a step, so you can step back to see its effect. Only the newest steps are kept.
For a group, the film shows the leader's store, and there are also steps when a member stops, starts
or becomes leader:

    gateway = etcd.serve(members=3)
    etcd.follow(gateway)
    gateway.live.stop_member("n1")

To follow a store in another process, pass its address: `k8sedu etcd serve` in a terminal, or a real
etcd. Then each *change* is a step, because a watch reports nothing else:

    etcd.follow("http://127.0.0.1:2379")

Left out: the steps of a request. It is shown once, after it was answered, and only a write gets a
line from the index to its records.
"""

from collections.abc import Iterator
from dataclasses import replace
from threading import RLock
from typing import Any, cast

from k8sedu.etcd.api import KeyValue
from k8sedu.etcd.errors import EtcdError
from k8sedu.etcd.frames import readable, store_frame
from k8sedu.etcd.run_frames import ReplayFrame
from k8sedu.etcd.serving.gateway import Gateway
from k8sedu.etcd.serving.remote import File, Remote
from k8sedu.etcd.views.trees.moments import Moment, make_change_moment, make_idle_moment
from k8sedu.etcd.views.trees.scene import Painter
from k8sedu.language import Words
from k8sedu.stage.animation.document import Document, Frame, LazyFrames
from k8sedu.stage.scenes.forms import PAGE, PHONE
from k8sedu.stage.scenes.scene import Scene
from k8sedu.stage.widgets.player import Player
from k8sedu.trace import Frozen

STEPS_KEPT = 60
MAX_CHANGES_IN_CAPTION = 3
STEP_US = 1_000_000
STATES = {
    "become_leader": Words(
        "**{name} is leader** in term {term}.", "**{name} 成为领导者（leader）**，任期是 {term}。"
    ),
    "stop": Words(
        "**{name} stops.** A cluster needs a majority of its members.",
        "**{name} 停止。** 集群需要多数成员才能服务。",
    ),
    "start": Words(
        "**{name} restarts** from its disk.", "**{name} 再次运行，** 从自己的磁盘恢复。"
    ),
}
"""Kind of event → its caption."""


class LiveStorePlayer(Player):
    """A film of a live store, to which each event adds a step."""

    def __init__(self, frame: Frozen, url: str) -> None:
        """Start with the current store."""
        # The server's threads draw while they hold its lock, so they must not wait for a lab.
        self._turn = RLock()
        self._frame = frame
        start = Words(
            f"**While this notebook runs, {url} serves requests:** try it with curl.",
            f"**笔记本运行期间，{url} 会响应请求：** 请用 curl 试一试。",
        )
        self._painter = Painter(PAGE)
        self._steps: list[tuple[Moment, Frame]] = []
        self._append_step("start", make_idle_moment(self._current_frame), start)
        super().__init__(self._build_film())

    @property
    def _current_frame(self) -> ReplayFrame:
        return cast("ReplayFrame", self._frame)

    def grow(self, kind: str, frame: Frozen, caption: Words, *, key: str = "") -> None:
        """Add a step with the current store, and a line to its new records, if it has any."""
        before = self._current_frame
        self._frame = frame
        self._show_new_step(kind, make_change_moment(before, self._current_frame, key), caption)

    def _show_new_step(self, kind: str, moment: Moment, caption: Words) -> None:
        self._append_step(kind, moment, caption)
        self.show(self._build_film())
        self.step = len(self._steps) - 1

    def _append_step(self, kind: str, moment: Moment, caption: Words) -> None:
        time_us = 0
        if self._steps:
            _, last_frame = self._steps[-1]
            time_us = last_frame.time_us + STEP_US
        frame = Frame(time_us, kind, "store", _draw_scene(self._painter, moment, caption))
        self._steps = [*self._steps, (moment, frame)][-STEPS_KEPT:]

    def _build_film(self) -> Document:
        steps = self._steps

        def draw_phone_frames() -> Iterator[Frame]:
            painter = Painter(PHONE)
            for moment, frame in steps:
                yield frame._replace(scene=_draw_scene(painter, moment, frame.scene.caption))

        return Document(
            title=Words("A live store", "正在服务的存储"),
            frames=tuple(frame for _, frame in steps),
            phone=LazyFrames(len(steps), draw_phone_frames),
            pace="step",
            spotlight=False,
        )


def _draw_scene(painter: Painter, moment: Moment, caption: str | Words) -> Scene:
    return replace(painter.picture(moment), caption=caption)


class Followed(LiveStorePlayer):
    """The film of a store that this process serves, with a step for every request."""

    def __init__(self, gateway: Gateway) -> None:
        """Start with the current store, and listen to its journal."""
        self.gateway = gateway
        self._is_group = len(gateway.live.group.disks) > 1
        with gateway.live.changed:
            frame = store_frame(gateway.live.server.store)
        super().__init__(frame, gateway.url)
        self._previous_listener = gateway.live.group.told
        gateway.live.journal = self.told
        gateway.live.group.told = self.happened
        gateway.ended = self.ended

    def told(self, request: Any, response: Any) -> None:
        """Add a step after a request was answered."""
        frame = store_frame(self.gateway.live.server.store, self._frame)
        self.grow(
            "answer",
            frame,
            _write_caption(request, response, is_group=self._is_group),
            key=_key_of(request),
        )

    def ended(self) -> None:
        """Add a last step after the store was stopped."""
        caption = Words(
            "**The store has stopped.** Run the cell again to serve a new one.",
            "**存储已经停止。** 再次运行这个单元格即可启动新的存储。",
        )
        self._show_new_step("stop", make_idle_moment(self._current_frame), caption)

    def happened(self, name: str, kind: str, detail: dict[str, Any]) -> None:
        """Add a step for an event of a member, if it affects clients; the store does not change."""
        if self._previous_listener is not None:
            self._previous_listener(name, kind, detail)
        if self._is_group and kind in STATES:
            caption = Words(
                *(text.format(name=name, term=detail.get("term", 0)) for text in STATES[kind])
            )
            self._show_new_step(kind, make_idle_moment(self._current_frame), caption)


class RemoteStorePlayer(LiveStorePlayer):
    """The film of a store in another process, with a step for every change."""

    def __init__(self, remote: Remote) -> None:
        """Start with the current copy, and listen to its changes."""
        self.remote = remote
        with remote.lock:
            super().__init__(store_frame(remote.store), remote.url)
            remote.changed = self.told

    def told(self, revision: int, kvs: tuple[KeyValue, ...]) -> None:
        """Add a step after a change."""
        with self.remote.lock:
            frame = store_frame(self.remote.store, self._frame)
        changes = ", ".join(
            f"{'PUT' if kv.version else 'DELETE'} {readable(kv.key)}"
            for kv in kvs[:MAX_CHANGES_IN_CAPTION]
        )
        ellipsis = " …" if len(kvs) > MAX_CHANGES_IN_CAPTION else ""
        caption = Words(
            f"**{changes}{ellipsis}:** a client created revision {revision}.",
            f"**{changes}{ellipsis}：** 某个客户端产生了修订版本 {revision}。",
        )
        self.grow("change", frame, caption, key=readable(kvs[-1].key))


def follow(
    served: Gateway | str,
    *,
    order: int = 64,
    page_records: int = 64,
    user: str = "",
    cacert: File = "",
    cert: File = "",
    key: File = "",
) -> LiveStorePlayer:
    """Show a served store live: pass the gateway of this process, or the address of any other etcd.

    `order` and `page_records` are the sizes of nodes and pages for a store in another process.
    `user` is "NAME:PASSWORD" for an etcd with authentication. `cacert`, `cert` and `key` are the
    files that etcdctl gets for an etcd with client certificates, such as that of `kube serve`.

    Raises:
        RemoteError: no etcd answers at the address, or it denies access.
    """
    if not isinstance(served, str):
        return Followed(served)
    remote = Remote(
        served, order=order, page_records=page_records, user=user, cacert=cacert, cert=cert, key=key
    )
    return RemoteStorePlayer(remote)


def _key_of(request: Any) -> str:
    key = getattr(request, "key", "")
    return readable(key) if isinstance(key, bytes) else str(key)


def _write_caption(request: Any, response: Any, *, is_group: bool) -> Words:
    subject = _key_of(request) or str(getattr(request, "ID", "") or "")
    command = f"{type(request).__name__.removesuffix('Request')} {subject}".strip()
    if isinstance(response, EtcdError):
        return Words(
            f"**{command}** is rejected: {response.message}.",
            f"**{command}** 被拒绝：{response.message}。",
        )
    revision = response.header.revision
    term = response.header.raft_term
    member = f"n{response.header.member_id}"
    if is_group:
        return Words(
            f"**{command}** is answered by {member} in term {term}; the store is at revision {revision}.",
            f"**{command}** 由 {member} 在任期 {term} 回复；存储的修订版本是 {revision}。",
        )
    return Words(
        f"**{command}** succeeds; the store is at revision {revision}.",
        f"**{command}** 成功；存储的修订版本是 {revision}。",
    )
