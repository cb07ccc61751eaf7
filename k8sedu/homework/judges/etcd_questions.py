"""The checks of the etcd assignment: the model's store examines each answer on generated histories.

>>> NUMBERS.model(["put a 1", "delete b", "put a 1"])
{'a': [2, 3, 2]}
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import product
from random import Random
from typing import Any

from k8sedu.homework.assignment.checking import Criterion
from k8sedu.homework.assignment.judging import Judge, JudgeError, any_order, choose_translation
from k8sedu.homework.judges import etcd, etcd_pictures
from k8sedu.homework.judges.etcd import carry_out, compaction_commands, read_commands
from k8sedu.homework.judges.etcd_pictures import picture
from k8sedu.homework.judges.examiner import Arguments, Exam, Rule
from k8sedu.homework.judges.lines import text_of
from k8sedu.homework.judges.pictures import Illustrated

__all__ = [
    "ALIVE",
    "ANSWER",
    "LEFT",
    "NUMBERS",
    "REVISION",
    "claim_checks",
    "picture",
    "update_checks",
]

KEYS = ("a", "ab", "c")
REVISION = [
    Criterion(("the answer is a revision", "答案是一个修订版本"), etcd.revision(), weight=0)
]


# -- revision and version --------------------------------------------------------------------------


def _generate_writes(random: Random, *, repeats: bool = False, deletes: float = 0) -> Arguments:
    lines = []
    for number in range(7):
        key = random.choice(KEYS)
        value = random.randint(1, 2) if repeats else number
        lines.append(f"delete {key}" if random.random() < deletes else f"put {key} {value}")
    return (lines,)


def _classify_commands(lines: Sequence[str]) -> list[str]:
    """Classify each command as "put", "same value", "delete" or "no key"."""
    last_put: dict[str, str] = {}
    effects = []
    for line in lines:
        verb, key, *_ = line.split()
        if verb == "put":
            effects.append("same value" if last_put.get(key) == line else "put")
            last_put[key] = line
        else:
            effects.append("delete" if last_put.pop(key, "") else "no key")
    return effects


def _has_effect(effect: str, lines: Sequence[str]) -> bool:
    return effect in _classify_commands(lines)


NUMBERS = Exam(
    etcd.numbers_after,
    {
        "put": Rule(
            ("puts of new values", "写入新的值"),
            _generate_writes,
            (
                "revisions belong to the whole store, versions to one key",
                "修订版本属于整个存储，version 属于单个键",
            ),
            weight=2,
        ),
        "same value": Rule(
            ("a put of the same value", "写入相同的值"),
            partial(_generate_writes, repeats=True),
            applies=partial(_has_effect, "same value"),
            exercises=partial(_has_effect, "same value"),
        ),
        "delete": Rule(
            ("deleting a key, and creating it again", "删除一个键，再重新创建"),
            partial(_generate_writes, deletes=0.3),
            (
                "a deletion is a change, and the key's numbers end with it",
                "删除也是修改，键原来的数字到此为止",
            ),
            weight=2,
            applies=lambda lines: set(_classify_commands(lines)) == {"put", "delete"},
            exercises=partial(_has_effect, "delete"),
        ),
        "no key": Rule(
            ("deleting a key that does not exist", "删除不存在的键"),
            partial(_generate_writes, deletes=0.4),
            ("no change, no revision", "没有修改，就没有新修订版本"),
            weight=2,
            applies=partial(_has_effect, "no key"),
            exercises=partial(_has_effect, "no key"),
        ),
    },
    etcd_pictures.draw_numbers,
    count=10,
)


# -- transactions ----------------------------------------------------------------------------------

TXN_LABELS = (
    ("it writes when it may", "该写入时写入"),
    ("otherwise, it changes nothing", "否则不做任何修改"),
    ("otherwise, it returns the current value", "否则返回当前的值"),
)
"""The levels of `Transaction`. Each includes those before it."""
TXN_WEIGHTS = (2, 2, 1)

type Histories = Mapping[tuple[str, ...], bool]
"""Commands of other clients → whether the transaction must write after them."""


class Transaction(Judge):
    """Runs a conditional write after each history, the shortest first."""

    draws_right_answers = False

    def __init__(self, key: str, value: str, histories: Histories, level: int) -> None:
        self.key = key
        self.put = f"put {key} {value}"
        self.histories = histories
        self.level = level

    def fault(self, value: Any) -> str:
        """Name the first history after which the transaction does the wrong thing."""
        if malformed := etcd.is_one("txn").fault(value):
            return malformed
        history, fault = self._find_first_fault(value)
        commands = "; ".join(history)
        if not fault:
            return ""
        if not history:
            return choose_translation(f"in an empty store, {fault}", f"在空的存储里，{fault}")
        return choose_translation(f"after {commands!r}, {fault}", f"在 {commands!r} 之后，{fault}")

    def picture(self, value: Any) -> str:
        """Draw the branch that the transaction takes after that history."""
        if etcd.is_one("txn").fault(value):
            return ""
        history, _ = self._find_first_fault(value)
        return etcd_pictures.draw_transaction([*history, text_of(value).strip()])

    def _find_first_fault(self, value: Any) -> tuple[tuple[str, ...], str]:
        for history in sorted(self.histories, key=len):
            if self.histories[history]:
                judge = etcd.acts_like(self.put, before=history)
            elif self.level:
                judge = etcd.acts_like(
                    f"get {self.key}", before=history, compares_reads=self.level > 1
                )
            else:
                continue
            if fault := judge.fault(value):
                return history, fault
        return (), ""


def claim_checks(given: Mapping[str, Any]) -> list[Criterion]:
    """Return the checks of a transaction that takes a lock, after every short history."""
    lock = given["q2"]["lock"]
    me = given["q2"]["me"]
    puts = [f"put {lock} {name}" for name in (given["q2"]["other"], "zoe", me)]
    put_by_other = puts[0]
    lock_is_free = [(), ("put x 1",), (put_by_other, f"delete {lock}")]
    histories = dict.fromkeys(lock_is_free, True)
    starts = ((), ("put x 1",), (put_by_other,))
    histories |= {(*start, put): False for start, put in product(starts, puts)}
    return [
        Criterion(label, Transaction(lock, me, histories, level), weight=TXN_WEIGHTS[level])
        for level, label in enumerate(TXN_LABELS)
    ]


def _build_update_judge(level: int, key: str, seen: int, value: str) -> Judge:
    put = f"put {key} old"
    delete = f"delete {key}"
    # Each start leaves the key at revision `seen`, with a different version and create revision.
    starts = [(*[filler] * (seen - 2), put) for filler in ("put x 1", put)]
    harmless = [(), ("put x 2",)]
    ends = [*harmless, (f"put {key} new",), (put,), (delete,), (delete, put)]
    histories = {start + end: end in harmless for start, end in product(starts, ends)}
    return Transaction(key, value, histories, level)


def _generate_update(random: Random) -> Arguments:
    return random.choice(KEYS), random.randint(3, 5), f"v{random.randrange(100)}"


def _draw_update(level: int, yours: Any, *arguments: Any) -> str:
    return _build_update_judge(level, *arguments).picture(yours)


UPDATES = [
    Exam(
        partial(_build_update_judge, level),
        {"update": Rule(label, _generate_update, weight=TXN_WEIGHTS[level])},
        partial(_draw_update, level),
        count=4,
    )
    for level, label in enumerate(TXN_LABELS)
]


def update_checks(*, are_hidden: bool = False) -> list[Criterion]:
    """Return the checks of a function that returns a compare-and-swap transaction."""
    if are_hidden:
        return UPDATES[0].hidden_checks(weight=0)
    return [criterion for exam in UPDATES for criterion in exam.checks()]


# -- leases ----------------------------------------------------------------------------------------


def _generate_lease_history(random: Random, *extras: str) -> Arguments:
    """Return commands for two leases that end at a deadline, or a millisecond before it."""
    ttl_s = {lease: random.choice((3, 4, 10)) for lease in (7, 17)}
    lines = [f"grant 7 {ttl_s[7]}", "put a 1 lease 7"]
    for template in random.choices(("wait {ms}", "put {new} 1", *extras), k=5):
        key = random.choice(KEYS[:2])
        ms = random.choice((500, 1500, 3000))
        lease = random.choice((7, 7, 17))
        lines.append(template.format(ms=ms, key=key, new=f"k{len(lines)}", lease=lease))
    position = random.randint(2, 4)
    lines.insert(position, f"grant 17 {ttl_s[17]}")
    lines.insert(position + 1, "put ab 1 lease 17")
    lease = random.choice((7, 17))
    remaining_ms = 0
    for verb, number, *_ in map(str.split, lines):
        if verb == "wait":
            remaining_ms -= int(number)
        elif verb in ("grant", "keep_alive") and int(number) == lease:
            remaining_ms = ttl_s[lease] * 1000
    return ([*lines, f"wait {max(remaining_ms, 500) - random.randint(0, 1)}"],)


def _expect_surviving_keys(lines: Sequence[str]) -> Judge:
    story = carry_out(lines)
    granted = set()
    for step in story.steps:
        verb, lease, *_ = step.line.split()
        if verb == "grant":
            granted.add(lease)
        # The question promises that etcd accepts every command, except for a late keep_alive.
        is_invalid = (lease not in granted) if verb == "keep_alive" else bool(step.refusal)
        if is_invalid:
            raise JudgeError(f"etcd rejects {step.line!r}, expected commands that it accepts")
    return any_order([kv.key.decode() for kv in story.kvs()])


def _overwrites_a_key(lines: Sequence[str]) -> bool:
    keys = [line.split()[1] for line in lines if line.startswith("put")]
    return len(set(keys)) < len(keys)


def _follows_a_put(verb: str, lines: Sequence[str]) -> bool:
    """Return whether a command occurs after the first put that attaches a key to a lease."""
    _, _, later_commands = " ".join(lines).partition(" lease ")
    return verb in later_commands


ALIVE = Exam(
    _expect_surviving_keys,
    {
        "expiry": Rule(
            ("a lease expires with its keys", "租约到期，它的键随之删除"),
            lambda random: _generate_lease_history(
                random, "wait {ms}", "put {new} 1 lease {lease}"
            ),
            ("the TTL is in seconds, and counts from the grant", "TTL 以秒计，从授予时算起"),
            weight=2,
            applies=partial(_follows_a_put, "wait"),
        ),
        "keep_alive": Rule(
            ("keep_alive restarts the countdown", "keep_alive 重新开始倒计时"),
            lambda random: _generate_lease_history(
                random, "wait {ms}", *["keep_alive {lease}"] * 3
            ),
            (
                "the new deadline is one TTL from now, unless the lease has ended",
                "只要租约还没结束，新的到期时间就是现在加一个 TTL",
            ),
            weight=2,
            applies=partial(_follows_a_put, "keep_alive"),
            exercises=partial(_follows_a_put, "keep_alive"),
        ),
        "put": Rule(
            ("a put moves or detaches a key", "put 会转移或解除键的绑定"),
            lambda random: _generate_lease_history(
                random, "put {key} 2", "put {key} 2 lease {lease}"
            ),
            ("only the last put of a key counts", "只有键的最后一次 put 算数"),
            weight=2,
            applies=_overwrites_a_key,
            exercises=_overwrites_a_key,
        ),
        "revoke": Rule(
            ("revoke ends a lease at once", "revoke 立即结束租约"),
            lambda random: _generate_lease_history(
                random, "revoke {lease}", "keep_alive {lease}", "put {key} 2"
            ),
            ("it deletes the keys that are attached at that moment", "它删除此刻绑定在租约上的键"),
            weight=1,
            applies=partial(_follows_a_put, "revoke"),
            exercises=partial(_follows_a_put, "revoke"),
        ),
    },
    etcd_pictures.draw_leases,
    count=24,
)


# -- compaction ------------------------------------------------------------------------------------


def _generate_read(random: Random, *, is_recent: bool) -> Arguments:
    compacted = random.randint(2, 7)
    current = compacted + random.randint(0, 4)
    if is_recent:
        return current, compacted, max(current + random.randint(-1, 2), compacted + 1)
    return current, compacted, random.randint(max(compacted - 2, 1), min(compacted + 1, current))


def _classify_read(current: int, compacted: int, wanted: int) -> str:
    return etcd.read_result(read_commands(current, compacted, wanted))


ANSWER = Exam(
    _classify_read,
    {
        "old": Rule(
            ("reads near the compacted revision", "在压缩点附近读取"),
            partial(_generate_read, is_recent=False),
        ),
        "recent": Rule(
            ("reads near the current revision", "在当前修订版本附近读取"),
            partial(_generate_read, is_recent=True),
        ),
    },
    etcd_pictures.draw_read,
    count=24,
)


def _generate_changes(random: Random, *values: str | None) -> Arguments:
    revisions = sorted(random.sample(range(2, 11), 5))
    return [[revision, random.choice(values)] for revision in revisions], random.randint(2, 11)


def _has_valid_deletions(changes: Sequence[Sequence[Any]], compacted: int) -> bool:
    effects = _classify_commands(compaction_commands(changes, compacted)[:-1])
    # Whether a tombstone at the compacted revision stays depends on the release of etcd.
    return "delete" in effects and "no key" not in effects and [compacted, None] not in changes


def _expect_remaining_revisions(changes: Sequence[Sequence[Any]], compacted: int) -> Judge:
    return any_order(etcd.revisions_after(compaction_commands(changes, compacted), "a"))


LEFT = Exam(
    _expect_remaining_revisions,
    {
        "puts": Rule(
            ("a key that was never deleted", "从未删除过的键"),
            lambda random: _generate_changes(random, "x", "y"),
            (
                "which record answers a read at the compacted revision?",
                "在压缩点上读取，要用到哪条记录？",
            ),
            weight=2,
            applies=lambda changes, _: bool(changes),
        ),
        "deletions": Rule(
            ("a key with tombstones", "带墓碑的键"),
            lambda random: _generate_changes(random, "x", "y", None),
            (
                "does a read that is still possible need this record?",
                "仍然允许的读取还需要这条记录吗？",
            ),
            weight=2,
            applies=_has_valid_deletions,
            exercises=lambda changes, _: any(value is None for _, value in changes),
        ),
    },
    etcd_pictures.draw_compaction,
)


# -- watches ---------------------------------------------------------------------------------------


def watch_judge(right: int) -> Judge:
    """Return a judge of the revision at which a watch starts, which draws the events."""
    return Illustrated(right, lambda yours: etcd_pictures.draw_watch(yours, right))


# -- the rules of `homework vary` (etcd's pictures would contradict some) --------------------------


def _numbers_without_repeats(lines: Sequence[str]) -> dict[str, list[int]]:
    pairs = zip(lines, _classify_commands(lines), strict=True)
    return etcd.numbers_after(line for line, effect in pairs if effect != "same value")


def _classify_read_inclusive(current: int, compacted: int, wanted: int) -> str:
    return _classify_read(current, compacted, 1 if wanted == compacted else wanted)


NUMBERS_WITHOUT_REPEATS = replace(NUMBERS, model=_numbers_without_repeats, draw=None)
ANSWER_INCLUSIVE = replace(ANSWER, model=_classify_read_inclusive, draw=None)
LEFT_NEWEST_FIRST = replace(LEFT, present=lambda changes, compacted: (changes[::-1], compacted))
