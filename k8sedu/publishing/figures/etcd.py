"""Figures of etcd, drawn from the model's own runs, so they always show its current behavior."""

from collections.abc import Callable, Iterator
from functools import cache, partial
from typing import Any

from k8sedu import etcd
from k8sedu.etcd import views
from k8sedu.etcd.api import WatchCreateRequest
from k8sedu.etcd.commands import parse
from k8sedu.etcd.lab import lease_plans
from k8sedu.etcd.lab.leases import simulate_lease_plan
from k8sedu.etcd.lab.store import SCENES
from k8sedu.etcd.sim.replay import run_commands
from k8sedu.etcd.views.api_scene import Call, Card, api_scene
from k8sedu.etcd.views.lease.charts import lease_timeline
from k8sedu.etcd.views.lease.film import lease_film
from k8sedu.etcd.views.member.film import member_film
from k8sedu.etcd.views.requests.film import request_film
from k8sedu.etcd.views.term_revision.scene import term_revision_scene
from k8sedu.etcd.views.term_revision.timelines import watch_lanes
from k8sedu.etcd.views.trees.film import story_film
from k8sedu.language import Words
from k8sedu.publishing.figures import Draw, add_svg_title
from k8sedu.stage.plots import charts
from k8sedu.stage.rendering.svg import still
from k8sedu.trace import Trace

REVISION_AND_KEY = (
    "put key value0",
    "put other x",
    "put other y",
    "put key value1",
    "put key value2",
    "get key",
    "get key at 5",
)
"""An example: puts at revisions 5 and 6, and reads of the current and an earlier revision."""


def _draw_store_after(lines: tuple[str, ...], title: Words, language: str) -> str:
    frame = story_film(run_commands(lines)).frames[-1]
    return still(frame.scene, frame.time_us, title=title, language=language)


def revision_and_key(language: str) -> str:
    """Draw how Get(key, rev=5) finds value1 after value2 was put."""
    return _draw_store_after(
        REVISION_AND_KEY,
        Words("Revision and key: old values stay readable", "修订版本与键：历史依然可读"),
        language,
    )


def trees(language: str) -> str:
    """Draw both trees after a dozen changes and a compaction, and the path of a read at an earlier
    revision.
    """
    _, commands = SCENES["read"]
    return _draw_store_after(
        commands, Words("Two trees: where a value lives", "两棵树：值存放在哪里"), language
    )


FENCING = """
    at 3s   c1: grant 1 4
    at 4s   c1: txn if create lock = 0 then put lock c1 lease 1
    at 5s   pause c1 until 11s
    at 5s   c2: grant 2 20
    at 6s   c2: txn if create lock = 0 then put lock c2 lease 2
    at 8.5s c2: txn if create lock = 0 then put lock c2 lease 2
    at 10s  c2: txn if create lock = 4 then put stock 7
    at 12s  c1: txn if create lock = 2 then put stock 9
"""


def draw_fencing() -> str:
    """Draw how a transaction refuses the write of a client that has lost its lock."""
    frame = request_film(etcd.simulate(FENCING, duration="14s")).frames[-1]
    return still(frame.scene, frame.time_us, language="en")


@cache
def cluster() -> Trace:
    """Return the run of a cluster under load that loses its leader twice, with two watch
    clients.
    """
    faults = ["at 6000 crash n1", "at 9000 restart n1", "at 11000 crash n3", "at 14000 restart n3"]
    return etcd.simulate(
        seed=7, duration_ms=20_000, clients=etcd.Clients(writers=2, watchers=2), faults=faults
    )


@cache
def leases() -> Trace:
    """Return a run in which two clients hold leases; one client crashes, and then the leader
    does.
    """
    faults = ["at 8000 crash c1", "at 12000 crash n2", "at 14000 restart n2"]
    return etcd.simulate(
        seed=3,
        duration_ms=20_000,
        clients=etcd.Clients(keepers=2, keys_per_lease=3, ttl_s=4),
        faults=faults,
    )


TXN = (
    "txn if mod /config = 2 and version /nodes/a > 0 then put /config v3 and put /nodes/a down else"
    " get /config"
)
"""Optimistic concurrency: write only if the data has not changed since it was read."""


def lease(language: str) -> str:
    """Draw a lease that a new leader resets before it expires, beside one that is renewed."""
    frame = lease_film(simulate_lease_plan(lease_plans.SCENES["reset"][1])).frames[-1]
    return still(frame.scene, frame.time_us, language=language)


def transaction(language: str) -> str:
    """Draw a transaction whose comparison finds a newer revision than the client had read."""
    store = etcd.Store()
    for key, value in (("/config", "v1"), ("/nodes/a", "up"), ("/config", "v2")):
        store.put(key, value)
    title = Words("A transaction: compare, then write", "事务：先比较，再写入")
    return still(
        views.txn_card(etcd.txn_account(store, parse(TXN))), title=title, language=language
    )


def term_and_revision(language: str) -> str:
    """Draw the terms and revisions of a real cluster in which a member was killed five times."""
    title = Words("Term and revision of a real cluster", "真实集群的任期与修订版本")
    return still(term_revision_scene(etcd.specimens.responses()), title=title, language=language)


def api(language: str) -> str:
    """Draw the calls in etcd's API, each with the response of one store that received all of them
    in this order.
    """
    server = etcd.Server()
    title = Words("The etcd API: requests and responses", "etcd API：可以请求什么，得到什么")
    caption = Words(
        "**One store answered all of this, in this order:** every change creates a revision; reads,"
        " watches and lease grants do not.",
        "**同一个存储依次作答：** 每次修改产生一个修订版本；读取、监视和授予租约都不产生。",
    )
    return still(
        api_scene([*_make_key_cards(server), *_make_other_cards(server)], caption=caption),
        title=title,
        language=language,
    )


def _execute_call(server: etcd.Server, line: str, describe: Callable[[Any], str | Words]) -> Call:
    return Call(line, describe(server.do(parse(line), now_ms=0)))


def _describe_revision(response: Any) -> str:
    return f"revision {response.header.revision}"


def _describe_value(response: Any) -> str:
    if not response.kvs:
        return "–"
    pair = response.kvs[0]
    return f"{pair.value.decode()} (mod_revision {pair.mod_revision})"


def _describe_deletion(response: Any) -> Words:
    revision = _describe_revision(response)
    return Words(
        f"{response.deleted} deleted, {revision}", f"删除 {response.deleted} 个，{revision}"
    )


def _describe_count(response: Any) -> Words:
    return Words(f"{response.count} key", f"{response.count} 个键")


def _describe_branch(response: Any) -> Words:
    branch = "then" if response.succeeded else "else"
    revision = _describe_revision(response)
    return Words(f"{branch} ran, {revision}", f"执行 {branch}，{revision}")


def _describe_grant(response: Any) -> Words:
    return Words(f"granted for {response.TTL} s", f"授予 {response.TTL} 秒")


def _describe_renewal(response: Any) -> Words:
    return Words(f"{response.TTL} s again", f"重新 {response.TTL} 秒")


def _describe_revocation(response: Any) -> Words:
    revision = _describe_revision(response)
    return Words(f"its key is deleted, {revision}", f"键已删除，{revision}")


def _make_key_cards(server: etcd.Server) -> Iterator[Card]:
    """Return the cards for writes and reads."""
    writes = (
        _execute_call(server, "put key1 value1", _describe_revision),
        _execute_call(server, "put key1 value2", _describe_revision),
        _execute_call(server, "put key2 bar", _describe_revision),
        _execute_call(server, "delete key2", _describe_deletion),
    )
    yield Card(
        name="Put, Delete",
        what=Words("change the data", "修改数据"),
        icon="box",
        route="/v3/kv/put",
        calls=writes,
    )
    reads = (
        _execute_call(server, "get key1", _describe_value),
        _execute_call(server, "get key1 at 2", _describe_value),
        _execute_call(server, "get key2 at 4", _describe_value),
        _execute_call(server, "get key prefix", _describe_count),
    )
    yield Card(
        name="Range",
        what=Words("read keys, now or at a revision", "读取键：现在的，或某个修订版本的"),
        icon="eye",
        route="/v3/kv/range",
        calls=reads,
    )
    yield Card(
        name="Watch",
        what=Words("changes since any revision", "任意修订版本之后的变化"),
        icon="flag",
        route="/v3/watch",
        calls=_list_watch_events(server),
    )


def _list_watch_events(server: etcd.Server) -> tuple[Call, ...]:
    """Return the events that a watch from revision 2 receives."""
    server.hub.create(WatchCreateRequest(b"key", b"kez", start_revision=2))
    server.hub.sync()
    events = [event for response in server.hub.receive() for event in response.events]
    events_text = [
        f"{event.type} {event.kv.key.decode()} {event.kv.value.decode()}".strip()
        for event in events
    ]
    requests: list[str | Words] = [
        "watch key prefix from 2",
        *(Words("and then", "接着") for _ in events[1:]),
    ]
    return tuple(
        Call(line, f"{text}, revision {event.kv.mod_revision}")
        for line, text, event in zip(requests, events_text, events, strict=True)
    )


def _make_other_cards(server: etcd.Server) -> Iterator[Card]:
    """Return the cards for transactions, leases, and the whole store."""
    txns = tuple(
        _execute_call(server, line, _describe_branch)
        for line in (
            "txn if mod key1 = 3 then put key1 v3",
            "txn if mod key1 = 3 then put key1 v4",
            "txn if create key3 = 0 then put key3 new",
        )
    )
    yield Card(
        name="Txn",
        what=Words("if all comparisons hold, then … else …", "比较全部成立则 then，否则 else"),
        icon="swap",
        route="/v3/kv/txn",
        calls=txns,
    )
    leases = (
        _execute_call(server, "grant 7 10", _describe_grant),
        _execute_call(server, "put /nodes/a up lease 7", _describe_revision),
        _execute_call(server, "keep_alive 7", _describe_renewal),
        _execute_call(server, "revoke 7", _describe_revocation),
    )
    yield Card(
        name="Lease",
        what=Words("keys that expire unless renewed", "不续约就会过期的键"),
        icon="clock",
        route="/v3/lease/grant",
        calls=leases,
    )
    compaction = _execute_call(
        server, "compact 5", lambda _: Words("discards revisions before 5", "5 之前的历史可以丢弃")
    )
    maintenance = (
        compaction,
        Call("hash_kv", f"{server.store.hash_kv().hash:08x}"),
        Call("status", f"revision {server.store.revision}"),
    )
    yield Card(
        name="Maintenance",
        what=Words("the whole store", "整个存储"),
        icon="disk",
        route="/v3/kv/compaction",
        calls=maintenance,
    )


MEMBER_WRITES = """
at 0 timeout n1; at 0.2s c1: put a 1; at 0.4s c1: put b 2; at 0.6s c1: put a 3; at 0.8s snapshot n1
at 0.9s c1: delete b; at 1.1s c1: put c 4; at 1.3s slow_disk n2 takes 30; at 1.3s slow_disk n3 takes 30
at 1.3s c1: put a 5; at 1.35s c1: put b 6
"""


def member(language: str) -> str:
    """Draw a leader whose newest entry is in its own WAL, but not yet in a majority."""
    run = etcd.simulate(MEMBER_WRITES, duration="1.37s", disk_ms=5, catch_up_entries=2)
    scene = [frame.scene for frame in member_film(run).frames if frame.kind == "fsync"][-1]
    return still(scene, title=scene.title, language=language)


WAL = (
    "append 1 1",
    "append 1 2 put /config v1",
    "append 1 3 put /nodes/a up",
    "state 1 1 2",
    "state 2 2 2",
    "append 2 3 put /nodes/a down",
    "append 2 4 put /jobs x",
    "tear 21",
)
"""A log in which a new leader replaces an entry, and whose last record is torn."""


def wal(language: str) -> str:
    """Draw the records and bytes of a log, with the torn record selected."""
    film = views.wal_film(etcd.write_log(WAL))
    title = Words(
        "The write-ahead log: records, bytes, and a torn tail", "预写日志：记录、字节与残缺的尾部"
    )
    return still(film.frames[-1].scene, title=title, language=language)


FIGURES: dict[str, Draw] = {
    "etcd-revision-and-key.svg": add_svg_title(
        "A read at revision 5 finds value1 after value2 was put", partial(revision_and_key, "en")
    ),
    "etcd-revision-and-key-zh.svg": add_svg_title(
        "写入 value2 之后，按修订版本 5 仍能读到 value1", partial(revision_and_key, "zh")
    ),
    "etcd-two-trees.svg": add_svg_title(
        "The key index and the store after a compaction", partial(trees, "en")
    ),
    "etcd-two-trees-zh.svg": add_svg_title("压缩之后的键索引与存储", partial(trees, "zh")),
    "etcd-term-and-revision.svg": add_svg_title(
        "Terms and revisions of a real cluster whose leader was killed repeatedly",
        partial(term_and_revision, "en"),
    ),
    "etcd-term-and-revision-zh.svg": add_svg_title(
        "反复杀掉领导者的真实集群：任期与修订版本", partial(term_and_revision, "zh")
    ),
    "etcd-api.svg": add_svg_title(
        "The calls of the etcd API, each with a response", partial(api, "en")
    ),
    "etcd-api-zh.svg": add_svg_title("etcd API 的各种请求及其答复", partial(api, "zh")),
    "etcd-member.svg": add_svg_title(
        "The memory and the disk of a member: Raft log, store, WAL, database, snapshot",
        partial(member, "en"),
    ),
    "etcd-member-zh.svg": add_svg_title(
        "成员的内存与磁盘：Raft 日志、存储、WAL、数据库与快照", partial(member, "zh")
    ),
    "etcd-wal.svg": add_svg_title(
        "A write-ahead log as records and bytes, with a torn tail", partial(wal, "en")
    ),
    "etcd-wal-zh.svg": add_svg_title("预写日志的记录与字节，尾部残缺", partial(wal, "zh")),
    "etcd-requests.svg": add_svg_title(
        "What two clients asked and heard, beside the committed values", draw_fencing
    ),
    "etcd-watch.svg": add_svg_title(
        "What two watchers received, and when",
        lambda: charts.svg(watch_lanes(cluster(), language="en")),
    ),
    "etcd-lease.svg": add_svg_title(
        "The remaining TTL of two leases: KeepAlives, the reset by a new leader, and an expiry",
        partial(lease, "en"),
    ),
    "etcd-lease-zh.svg": add_svg_title(
        "两个租约的剩余 TTL：续约、新领导者的重置，以及过期", partial(lease, "zh")
    ),
    "etcd-lease-timeline.svg": add_svg_title(
        "Two leases, one of which expires",
        lambda: charts.svg(lease_timeline(leases(), language="en")),
    ),
    "etcd-txn.svg": add_svg_title(
        "A transaction as if, then, else, with the data that its comparisons saw",
        partial(transaction, "en"),
    ),
    "etcd-txn-zh.svg": add_svg_title(
        "以 if、then、else 表示的事务，以及比较时看到的数据", partial(transaction, "zh")
    ),
}
"""File name → figure. Matplotlib charts are only in English, because their text becomes outlines,
whose font depends on the machine.
"""
