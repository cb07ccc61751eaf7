"""The picture of Borg's architecture in words, for a screen reader."""

from collections.abc import Callable, Iterator, Sequence

from k8sedu.borg.frames import CellFrame, ReplicaFrame, ShardFrame, has_copy
from k8sedu.borg.views.cell_board import ROLES
from k8sedu.borg.views.layout import Layout
from k8sedu.borg.views.messages import MessageInTransit, explain_message
from k8sedu.borg.views.words import scorer_words
from k8sedu.language import Words, join_with_and, plural, say
from k8sedu.stage.scenes.descriptions import Fact, StateRow

_PARTS_OF_MESSAGES = {"poll": "messages machines", "difference": "messages shards"}


def describe_cell(
    frame: CellFrame, layout: Layout, flying: Sequence[MessageInTransit]
) -> Iterator[StateRow]:
    """Yield a row for each replica, link shard and machine, the scheduler and the messages."""
    for name, replica in frame.more.replicas.items():
        facts = _list_replica_facts(replica, is_master=name == frame.more.ready)
        yield StateRow(say("replica {n}", "副本 {n}", n=name), tuple(facts), "replicas")
    scheduler_facts = [Fact(line) for line in list_scheduler_lines(frame)]
    if not frame.more.scheduler.works:
        scheduler_facts.append(Fact(ROLES["down"]))
    yield StateRow(Words("scheduler", "调度器"), tuple(scheduler_facts), "scheduler")
    for name, shard in frame.more.shards.items():
        subject = say("link shard of {n}", "{n} 的链接分片", n=name)
        yield StateRow(subject, tuple(_list_shard_facts(shard)), "shards")
    for name in layout.machines:
        subject = say("machine {n}", "机器 {n}", n=name)
        yield StateRow(subject, tuple(_list_machine_facts(name, frame)), "machines")
    if flying:
        kind = flying[0].id.partition("/")[0]
        facts_of_messages = tuple(map(_describe_message, flying))
        parts = _PARTS_OF_MESSAGES.get(kind, "messages")
        yield StateRow(explain_message(flying[0]), facts_of_messages, parts)


def describe_scorer(name: str) -> Words:
    """Return the line that names the scheduler's scorer."""
    return say("scored by {scorer}", "打分：{scorer}", scorer=scorer_words(name))


def list_scheduler_lines(
    frame: CellFrame, name_scorer: Callable[[str], Words] = describe_scorer
) -> Iterator[Words]:
    """Yield the lines in the scheduler's box."""
    scheduler = frame.more.scheduler
    yield Words(f"pending: {len(frame.queue)}", f"等待：{len(frame.queue)}")
    yield name_scorer(scheduler.scorer)
    if not has_copy(scheduler):
        yield Words("has no copy", "没有缓存")
    elif scheduler.behind:
        yield Words(f"copy is {scheduler.behind} behind", f"缓存落后 {scheduler.behind} 条")
    else:
        yield Words("copy is up to date", "缓存是最新的")


def _list_replica_facts(replica: ReplicaFrame, *, is_master: bool) -> Iterator[Fact]:
    if is_master:
        yield Fact(Words("the elected master", "当选的主控"))
    if not is_master or replica.role == "down":
        yield Fact(ROLES[replica.role])
    if replica.is_rebuilding:
        yield Fact(Words("reading the state", "正在读取状态"), "logs")
    else:
        yield Fact(say("log {n}", "日志 {n}", n=replica.log), "logs")
    yield Fact(say("snapshot at index {n}", "快照位于索引 {n}", n=replica.snapshot), "snapshots")


def _list_shard_facts(shard: ShardFrame) -> Iterator[Fact]:
    count = len(shard["parts"])
    yield Fact(Words(plural(count, "borglet"), f"{count} 个 Borglet"))
    if count:
        yield Fact(say("polls {n}", "轮询 {n}", n=join_with_and(shard["parts"])), "machines")
    read = shard.get("lines", 0)
    forwarded = shard.get("passed_lines", 0)
    yield Fact(
        Words(f"{plural(read, 'line')} in, {forwarded} out", f"读入 {read} 行，转发 {forwarded} 行")
    )


def _list_machine_facts(name: str, frame: CellFrame) -> Iterator[Fact]:
    borglet = frame.more.borglets[name]
    if not borglet.answers:
        yield Fact(Words("does not answer", "没有回应"))
    if borglet.missed:
        missed = borglet.missed
        yield Fact(Words(f"missed {plural(missed, 'poll')}", f"错过 {missed} 次轮询"))
    if borglet.tasks:
        yield Fact(say("runs {n}", "运行着 {n}", n=join_with_and(borglet.tasks)), "tasks")
    elif not borglet.answers:
        yield Fact(Words("runs nothing", "没有运行任务"))


def _describe_message(message: MessageInTransit) -> Fact:
    """Return a message's sign, with the replica or machine that its id names."""
    _, _, owner = message.id.partition("/")
    text = f"{message.text} ({owner})" if owner else message.text
    return Fact(say("{text} is lost", "{text} 丢失", text=text) if message.gone else text)
