"""Lease expiry: two clients stop renewing their leases, and the leader crashes in between.

In every variant, lease 1 expires under the old leader while its client is cut off, and lease 2
outlives its deadline because the new leader restarts the countdown.

Each wrong choice follows from a misconception and comes with a reply. The trap is the most tempting
one, and is always offered.
"""

import math
from collections.abc import Iterator
from itertools import accumulate
from random import Random
from typing import NamedTuple

from k8sedu.etcd.etcdserver.server import Server
from k8sedu.language import Words, plural, sentences
from k8sedu.quiz.model import Choice, Question, Text, Topic, UnsuitableError, Variant
from k8sedu.quiz.topics.distractors import join_names, number_question
from k8sedu.quiz.topics.givens import figure_of, heading
from k8sedu.stage.layout.text_styles import body_text
from k8sedu.stage.scenes.shapes import Circle, Icon, Label, Line, Rect, Shape

ELECTION_TIMEOUT_S = 1
OTHER_TTL_S = 5
END_S = 60
"""A time by which both leases have expired, under every misconception that lets them expire."""
AXIS_S = 30
"""The length of the figure's time axis."""
LEFT = 110
PX_PER_S = 15
LANES = (34, 92, 150)
"""The y of c1, of c2 and of the leader."""
AXIS = 182
"""The y of the time axis."""


class Holder(NamedTuple):
    """A client and its lease. From `silent_s` on, no KeepAlive of the client reaches etcd."""

    ttl_s: int
    keys: int
    renewals_s: tuple[int, ...]
    silent_s: int

    @property
    def deadline_s(self) -> int:
        """The time at which the old leader's countdown would reach 0."""
        return self.renewals_s[-1] + self.ttl_s


class Timeline(NamedTuple):
    """The givens of a variant.

    Args:
        start: the revision once all keys are written.
        isolated: client c1 with lease 1, which a partition cuts off until `healed_s`.
        crashed: client c2 with lease 2, which crashes.
        crash_s: the time at which the leader crashes.
        other_keys: the number of keys of each further lease in the question about the revision.
    """

    start: int
    isolated: Holder
    crashed: Holder
    crash_s: int
    elected_s: int
    healed_s: int
    other_keys: tuple[int, ...] = ()


def draw(random: Random) -> Variant:
    """Return a variant."""
    timeline = _generate_timeline(random)
    # Five more leases, some without keys, make the number of new revisions vary.
    leases_with_keys = random.sample(range(5), random.randint(1, 4))
    keys = tuple(random.randint(1, 3) if lease in leases_with_keys else 0 for lease in range(5))
    timeline = timeline._replace(other_keys=keys)
    expired_s, revision = _simulate_leases(timeline)
    questions = (
        _ask_expiry(random, timeline.isolated, expired_s[1]),
        _ask_expiry_after_failover(random, timeline, expired_s[2]),
        _ask_lock_overlap(random, timeline, expired_s[1]),
        _ask_final_revision(random, timeline, revision),
    )
    return Variant(
        situation=_describe_situation(timeline),
        figure=figure_of(_draw_figure(timeline), AXIS + 46),
        description=_describe_figure(timeline),
        questions=questions,
        facts=timeline,
    )


def _generate_timeline(random: Random) -> Timeline:
    keys = random.choice((2, 3))
    ttl_s = random.randint(7, 10)
    isolated = _generate_holder(random, ttl_s, keys, [random.randint(2, 4) for _ in range(2)])
    ttl_s = random.randint(11, 16)
    crashed = _generate_holder(random, ttl_s, 5 - keys, [random.randint(3, 6) for _ in range(3)])
    crash_s = isolated.deadline_s + random.randint(1, 5)
    elected_s = crash_s + random.randint(2, 3)
    if not crashed.silent_s < crash_s < crashed.deadline_s - 1:
        raise UnsuitableError("the leader must crash while lease 2 runs out")
    healed_s = elected_s + random.randint(1, 4)
    return Timeline(
        start=random.randint(20, 80),
        isolated=isolated,
        crashed=crashed,
        crash_s=crash_s,
        elected_s=elected_s,
        healed_s=healed_s,
    )


def _generate_holder(random: Random, ttl_s: int, keys: int, gaps_s: list[int]) -> Holder:
    """Return a client that renews after each of these gaps, and falls silent 2 or 3 s later."""
    return Holder(ttl_s, keys, tuple(accumulate(gaps_s)), sum(gaps_s) + random.randint(2, 3))


def _simulate_leases(timeline: Timeline) -> tuple[dict[int, int], int]:
    """Return the second in which each lease expires, and the final revision."""
    server = Server()
    holders = {1: timeline.isolated, 2: timeline.crashed}
    for lease, keys in enumerate(timeline.other_keys, 3):
        holders[lease] = Holder(OTHER_TTL_S, keys, renewals_s=(), silent_s=0)
    for lease, holder in holders.items():
        server.lessor.grant(lease, holder.ttl_s, now_ms=0)
        for key in range(holder.keys):
            server.store.put(f"/c{lease}/{key}", lease=lease)
    while server.store.revision < timeline.start:
        server.store.put("/other")
    expired_s: dict[int, int] = {}
    for now_s in range(END_S + 1):
        # One lessor plays both leaders: a follower's lessor knows the same leases, without timers.
        if now_s == timeline.crash_s:
            server.lessor.demote()
        if now_s == timeline.elected_s:
            server.lessor.promote(now_ms=now_s * 1_000, extend_ms=ELECTION_TIMEOUT_S * 1_000)
        for lease, holder in holders.items():
            if now_s in holder.renewals_s:
                server.lessor.renew(lease, now_ms=now_s * 1_000)
        expired_s |= dict.fromkeys(server.expire(now_ms=now_s * 1_000), now_s)
    return expired_s, server.store.revision


def _describe_situation(timeline: Timeline) -> Words:
    c1 = timeline.isolated
    c2 = timeline.crashed
    english = (
        f"At 0 s, a three-member etcd cluster grants lease 1 (TTL {c1.ttl_s} s) to client c1 and"
        f" lease 2 (TTL {c2.ttl_s} s) to client c2. The clients immediately attach"
        f" {plural(c1.keys, 'key')} to lease 1 and {plural(c2.keys, 'key')} to lease 2. The"
        f" store is then at revision {timeline.start}, and no client writes again. The figure"
        " shows every KeepAlive that renews a lease, and every failure.\nIgnore all network and"
        " processing delays. Lease checkpoints are off, as they are by default. A new leader adds"
        f" one election timeout ({ELECTION_TIMEOUT_S} s) to the time that it gives a lease."
    )
    chinese = (
        f"第 0 秒，一个三成员的 etcd 集群向客户端 c1 发放租约 1（TTL 为 {c1.ttl_s} 秒），"
        f"向客户端 c2 发放租约 2（TTL 为 {c2.ttl_s} 秒）。客户端随即把 {c1.keys} 个键绑定到租约 1，"
        f"把 {c2.keys} 个键绑定到租约 2。此时存储的修订版本（revision）是 {timeline.start}，"
        "之后没有客户端再写入。图中画出了所有成功续约的 KeepAlive 和所有故障。\n"
        "忽略网络和处理延迟。租约检查点保持默认的关闭状态。"
        f"新领导者会在它给租约的时间上再加一个选举超时（{ELECTION_TIMEOUT_S} 秒）。"
    )
    return Words(english, chinese)


def _describe_figure(timeline: Timeline) -> Words:
    c1 = timeline.isolated
    c2 = timeline.crashed
    c1_times, c2_times = (join_names(map(str, holder.renewals_s)) for holder in (c1, c2))
    english = (
        f"c1 renews lease 1 at {c1_times.en} s, and is cut off from etcd from {c1.silent_s} to"
        f" {timeline.healed_s} s. c2 renews lease 2 at {c2_times.en} s, and crashes at {c2.silent_s}"
        f" s. The leader crashes at {timeline.crash_s} s, and a new leader takes over at"
        f" {timeline.elected_s} s."
    )
    chinese = (
        f"c1 在第 {c1_times.zh} 秒为租约 1 续约，从第 {c1.silent_s} 秒到第 {timeline.healed_s} 秒与 etcd"
        f" 断开。c2 在第 {c2_times.zh} 秒为租约 2 续约，在第 {c2.silent_s} 秒崩溃。"
        f"领导者在第 {timeline.crash_s} 秒崩溃，新领导者在第 {timeline.elected_s} 秒接任。"
    )
    return Words(english, chinese)


def _x_at(time_s: int) -> float:
    return LEFT + PX_PER_S * time_s


def _draw_figure(timeline: Timeline) -> Iterator[Shape]:
    c1 = timeline.isolated
    c2 = timeline.crashed
    for number, holder in enumerate((c1, c2), 1):
        y = LANES[number - 1]
        names = [
            Words(f"client c{number}", f"客户端 c{number}"),
            Words(f"lease {number}", f"租约 {number}"),
        ]
        yield from heading(f"client/{number}", 4, y, names)
        yield Line(f"alive/{number}", _x_at(0), y, _x_at(holder.silent_s), y, stroke="muted")
        for time_s in holder.renewals_s:
            yield Circle(f"renewal/{number}/{time_s}", _x_at(time_s), y, 5, fill="text:green")
        yield from _draw_time_labels(f"c{number}", y, *holder.renewals_s, holder.silent_s)
    cut_off = Words("cut off from etcd", "与 etcd 断开")
    c1_y, c2_y, leader_y = LANES
    yield from _draw_interval("partition", c1_y, c1.silent_s, timeline.healed_s, cut_off)
    yield Line("healed", _x_at(timeline.healed_s), c1_y, _x_at(AXIS_S), c1_y, stroke="muted")
    yield from _draw_time_labels("c1", c1_y, timeline.healed_s)
    yield Icon("crash/c2", _x_at(c2.silent_s), c2_y, "cross", size=20)
    yield from heading("leader", 4, leader_y, [Words("etcd leader", "etcd 领导者")])
    yield from _draw_interval("leader/old", leader_y, 0, timeline.crash_s, "n1")
    yield from _draw_interval("leader/new", leader_y, timeline.elected_s, AXIS_S, "n2")
    yield Icon("crash/leader", _x_at(timeline.crash_s), leader_y, "cross", size=20)
    yield from _draw_time_labels("leader", leader_y, timeline.crash_s, timeline.elected_s)
    yield from _draw_axis()


def _draw_time_labels(lane: str, y: float, *times_s: int) -> Iterator[Shape]:
    for time_s in times_s:
        yield Label(f"time/{lane}/{time_s}", _x_at(time_s), y - 21, str(time_s), weight=700)


def _draw_interval(name: str, y: float, from_s: int, to_s: int, text: Text) -> Iterator[Shape]:
    is_failure = name == "partition"
    yield Rect(
        name,
        _x_at(from_s),
        y - 10,
        _x_at(to_s) - _x_at(from_s),
        20,
        fill="wash:vermillion" if is_failure else "wash:blue",
        stroke="muted",
        width=1,
        dashed=is_failure,
    )
    yield Label(f"{name}/text", (_x_at(from_s) + _x_at(to_s)) / 2, y, text)


def _draw_axis() -> Iterator[Shape]:
    yield Line("axis", _x_at(0), AXIS - 8, _x_at(AXIS_S) + 18, AXIS - 8, stroke="muted", arrow=True)
    yield body_text("axis/name", 4, AXIS + 8, Words("time in s", "时间（秒）"))
    for time_s in range(0, AXIS_S + 1, 5):
        yield Line(
            f"tick/{time_s}", _x_at(time_s), AXIS - 8, _x_at(time_s), AXIS - 3, stroke="muted"
        )
        yield Label(f"tick/{time_s}/text", _x_at(time_s), AXIS + 8, str(time_s))
    y = AXIS + 34
    yield Circle("legend/dot", LEFT, y, 5, fill="text:green")
    yield body_text("legend/renewal", LEFT + 12, y, "KeepAlive")
    yield Icon("legend/cross", LEFT + 110, y, "cross", size=20)
    yield body_text("legend/crash", LEFT + 124, y, Words("crash", "崩溃"))


def _time_choice(time_s: int, reason: Words) -> Choice:
    return Choice(Words(f"at {time_s} s", f"第 {time_s} 秒"), reason, time_s)


def _ask_expiry(random: Random, holder: Holder, expired_s: int) -> Question:
    ttl_s = holder.ttl_s
    last_s = holder.renewals_s[-1]
    total = f"{last_s} + {ttl_s} = {expired_s}"
    rule = Words(
        f"The last KeepAlive, at {last_s} s, resets the remaining time to the TTL: {total} s.",
        f"第 {last_s} 秒的最后一次 KeepAlive 把剩余时间重置为 TTL：{total} 秒。",
    )
    unrenewed = Words("That would be true without any renewal.", "只有从未续约才会这样。")
    unknown = Words(
        "etcd cannot know that no KeepAlive follows.", "etcd 无法知道之后不再有 KeepAlive。"
    )
    unnoticed = Words("A lease is not tied to a connection.", "租约与连接是否断开无关。")
    added = Words("KeepAlives do not add up.", "KeepAlive 带来的时间不会累加。")
    mistakes = [
        (last_s, unknown),
        (holder.silent_s, unnoticed),
        (ttl_s, unrenewed),
        (holder.silent_s + ttl_s, unnoticed),
        (ttl_s * (1 + len(holder.renewals_s)), added),
    ]
    text = Words("When does etcd delete the keys of lease 1?", "etcd 在什么时候删除租约 1 的键？")
    wrong = [_time_choice(time_s, sentences(why, rule)) for time_s, why in mistakes]
    trap = holder.silent_s + ttl_s
    right = _time_choice(expired_s, rule)
    return number_question(random, "expiry", text, right=right, wrong=wrong, trap=trap)


def _ask_expiry_after_failover(random: Random, timeline: Timeline, expired_s: int) -> Question:
    holder = timeline.crashed
    elected_s = timeline.elected_s
    left_s = holder.deadline_s - timeline.crash_s
    total = f"{elected_s} + {holder.ttl_s} + {ELECTION_TIMEOUT_S} = {expired_s}"
    rule = Words(
        f"The new leader restarts the countdown with the full TTL and one election timeout: {total} s.",
        f"新领导者用完整的 TTL 加一个选举超时重新开始倒计时：{total} 秒。",
    )
    stored = Words(
        "Every member stores the lease, so it survives the crash.",
        "每个成员都存着租约，它不会随领导者崩溃而丢失。",
    )
    forgotten = Words(
        f"Only the old leader knew that {left_s} s were left.",
        f"只有原领导者知道还剩 {left_s} 秒。",
    )
    mistakes = [
        (timeline.crash_s, stored),
        (holder.deadline_s, forgotten),
        (elected_s + left_s + ELECTION_TIMEOUT_S, forgotten),
        (expired_s + left_s, forgotten),
    ]
    text = Words("When does etcd delete the keys of lease 2?", "etcd 在什么时候删除租约 2 的键？")
    wrong = [_time_choice(time_s, sentences(why, rule)) for time_s, why in mistakes]
    wrong.append(Choice(Words("never", "永不删除"), sentences(stored, rule), math.inf))
    trap = holder.deadline_s
    right = _time_choice(expired_s, rule)
    return number_question(random, "new-leader", text, right=right, wrong=wrong, trap=trap)


def _duration_choice(seconds: int, reason: Words) -> Choice:
    return Choice(Words(f"{seconds} s", f"{seconds} 秒"), reason, seconds)


def _ask_lock_overlap(random: Random, timeline: Timeline, expired_s: int) -> Question:
    healed_s = timeline.healed_s
    rule = Words(
        f"The lock changes hands when lease 1 expires at {expired_s} s, but no message reaches c1"
        f" until {healed_s} s.",
        f"租约 1 在第 {expired_s} 秒到期，锁随即易主，但 c1 到第 {healed_s} 秒才能收到消息。",
    )
    one_key = Words(
        "The lock has one holder in etcd, but a client knows only what etcd last told it.",
        "在 etcd 里锁只有一个持有者，但客户端只知道 etcd 最后告诉它的情况。",
    )
    wrong = [_duration_choice(0, sentences(one_key, rule)), *_wrong_overlaps(timeline, rule)]
    text = Words(
        "Suppose that one key of lease 1 is a lock, which another client acquires and keeps as soon"
        " as the key is deleted. c1 believes that it holds the lock until it hears otherwise from"
        " etcd. For how long do both clients believe that they hold the lock?",
        "假设租约 1 的某个键是一把锁，这个键一被删除，另一个客户端就获得锁并一直持有。"
        "c1 在收到 etcd 的通知之前，始终认为自己持有锁。两个客户端同时认为自己持有锁的时间有多长？",
    )
    right = _duration_choice(healed_s - expired_s, rule)
    return number_question(random, "lock-overlap", text, right=right, wrong=wrong)


def _wrong_overlaps(timeline: Timeline, rule: Words) -> Iterator[Choice]:
    holder = timeline.isolated
    late_s = holder.silent_s + holder.ttl_s
    last_renewal_s = holder.renewals_s[-1]
    starts = (
        (late_s, Words("one TTL after c1 is cut off", "断开后再过一个 TTL")),
        (holder.silent_s, Words("when c1 is cut off", "c1 断开的时刻")),
        (last_renewal_s, Words("the time of the last KeepAlive", "最后一次续约的时刻")),
        (holder.ttl_s, Words("one TTL after the grant", "发放后再过一个 TTL")),
    )
    for from_s, event in starts:
        reason = Words(
            f"That counts from {from_s} s, {event.en}.",
            f"这是从第 {from_s} 秒（{event.zh}）算起的结果。",
        )
        yield _duration_choice(timeline.healed_s - from_s, sentences(reason, rule))


def _ask_final_revision(random: Random, timeline: Timeline, revision: int) -> Question:
    start = timeline.start
    holders = (timeline.isolated, timeline.crashed)
    by_key = start + sum(holder.keys for holder in holders) + sum(timeline.other_keys)
    text = Words(
        f"What is the store's revision at {END_S} s?", f"第 {END_S} 秒时，存储的修订版本是多少？"
    )
    total = f"{start} + {revision - start} = {revision}"
    rule = Words(
        f"All leases expire. Each one that has keys deletes them in one revision: {total}.",
        f"所有租约都会到期，每份绑定了键的租约在同一个修订版本里删除它的所有键：{total}。",
    )
    no_change = Words(
        "An expiry changes the store, like any delete.", "到期和普通的删除一样会修改存储。"
    )
    one_expiry = Words("Lease 2 expires under the new leader.", "租约 2 在新领导者任内照样会到期。")
    counts_election = Words("An election creates no revision.", "选举不产生修订版本。")
    counts_keys = Words(
        "Revisions count changes of the store, not keys.",
        "修订版本统计的是存储的修改次数，而不是键的个数。",
    )
    counts_renewals = Words("A KeepAlive creates no revision.", "KeepAlive 不产生修订版本。")
    renewals = sum(len(holder.renewals_s) for holder in holders)
    mistakes = {
        start: no_change,
        revision - 1: one_expiry,
        revision + 1: counts_election,
        by_key: counts_keys,
        revision + renewals: counts_renewals,
    }
    text = sentences(_describe_other_leases(timeline), text)
    empty = Words("A lease without keys deletes nothing.", "没有键的租约不会删除任何内容。")
    mistakes.setdefault(revision + timeline.other_keys.count(0), empty)
    right = Choice(str(revision), rule, revision)
    wrong = [Choice(str(number), sentences(why, rule), number) for number, why in mistakes.items()]
    return number_question(random, "final-revision", text, right=right, wrong=wrong, trap=by_key)


def _describe_other_leases(timeline: Timeline) -> Words:
    keys = join_names(map(str, timeline.other_keys))
    return Words(
        f"Suppose that at revision {timeline.start}, five more leases (TTL {OTHER_TTL_S} s) already"
        f" exist, with {keys.en} keys. They are never renewed.",
        f"假设修订版本为 {timeline.start} 时还存在另外五份租约（TTL 为 {OTHER_TTL_S} 秒），"
        f"分别绑定了 {keys.zh} 个键，并且从不续约。",
    )


TOPIC = Topic("leases", Words("Lease expiry", "租约到期"), draw)
