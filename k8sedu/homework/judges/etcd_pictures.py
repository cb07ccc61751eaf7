"""The pictures of the etcd assignment: the lessons' two trees, transaction card and lease lanes.

The views are imported inside the functions: they load slowly, and grading draws nothing.
"""

from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from k8sedu import etcd
from k8sedu.etcd.commands import parse
from k8sedu.homework.judges import etcd as model
from k8sedu.homework.judges.pictures import Picture, add_answer_rows
from k8sedu.language import Words, say

if TYPE_CHECKING:
    from k8sedu.stage.scenes.scene import Scene
    from k8sedu.trace import Trace

START_MS = 980
"""When the commands of a lease picture start: just before a tick at which etcd looks for expired
leases, so that keys disappear at their deadline, as the question says.
"""
LEASE_START = Words("The commands start at 1 s: {}", "命令从 1 秒处开始：{}")


def picture(given: Mapping[str, Any], question: str) -> Picture:
    """Draw the situation with which a question opens: q1, q2, q3, q4 or q5."""
    a, b, c = given["keys"]
    parameters = given.get(question, {})
    if question == "q3":
        lease = parameters["lease"]
        lines = [f"grant {lease} {parameters['ttl']}", f"put {a} 1 lease {lease}", "wait 2000"]
        lines += [
            f"grant {parameters['other']} 5",
            f"put {b} 1 lease {parameters['other']}",
            "wait 3000",
        ]
        return _draw_lease_lanes(lines, Words("Two leases are counting down", "两个租约正在倒计时"))
    if question == "q1":
        lines = [f"put {a} 1", f"put {b} 1", f"put {c} 1", f"put {a} 2"]
        title = say("What are the three numbers of {k}?", "{k} 的三个数字是多少？", k=a)
    elif question == "q2":
        lines = [f"put {b} 1", f"put {parameters['lock']} {parameters['other']}"]
        title = say(
            "{me} wants the lock, but {other} may have been faster",
            "{me} 想要这把锁，但 {other} 可能抢先了一步",
            me=parameters["me"],
            other=parameters["other"],
        )
    elif question == "q4":
        lines = [f"put {a} 1", f"delete {a}", f"put {b} 1", f"put {a} 2", f"put {b} 2"]
        lines += [f"put {a} 3", f"put {a} 4"]
        title = say(
            "Which records does compact {r} keep?",
            "compact {r} 会保留哪些记录？",
            r=parameters["compact"],
        )
    else:
        title = say(
            "The controller lists all Pods at revision {r}",
            "控制器在修订版本 {r} 列出所有 Pod",
            r=parameters["listed_at"],
        )
        return Picture(_draw_pod_store(parameters["listed_at"]), title)
    return Picture(_draw_trees(*lines), title, "; ".join(lines))


def draw_numbers(yours: Any, lines: Sequence[str]) -> str:
    """Draw the store, opened at the first key whose numbers are wrong."""
    expected = model.numbers_after(lines)
    wrong_keys = (
        key for key in expected if not isinstance(yours, dict) or yours.get(key) != expected[key]
    )
    scene = add_answer_rows(
        _draw_trees(*lines, f"get {next(wrong_keys, 'a')}"), yours, expected, "etcd"
    )
    return Picture(scene, Words("The store at the end", "最后的存储"), "; ".join(lines)).html()


def draw_read(yours: Any, current: int, compacted: int, wanted: int) -> str:
    """Draw a read from a compacted store."""
    lines = model.read_commands(current, compacted, wanted)
    scene = add_answer_rows(_draw_trees(*lines), yours, model.read_result(lines), "etcd")
    return Picture(scene, say("A read at revision {r}", "在修订版本 {r} 处读取", r=wanted)).html()


def draw_compaction(yours: Any, changes: Sequence[Sequence[Any]], compacted: int) -> str:
    """Draw a key's revisions before a compaction, above those that are left."""
    lines = model.compaction_commands(changes, compacted)
    before = _draw_trees(*lines[:-1], f"get a at {compacted}")
    title = say(
        "Which revisions of a does compact {r} keep?",
        "compact {r} 会保留 a 的哪些修订版本？",
        r=compacted,
    )
    return Picture(
        add_answer_rows(before, yours, model.revisions_after(lines, "a"), "etcd"), title
    ).html()


def draw_watch(yours: Any, right: int) -> str:
    """Draw the store a little after a list, above the revisions that each watch reports."""
    if type(yours) is not int or yours < 0:
        return ""
    current = right + 2
    # Revision 0 means "from now on", and revision 1 is the empty store.
    events = list(range(max(yours, 2), current + 1)) if yours else []
    store = _draw_pod_store(current, f"get /pods/ prefix at {right - 1}")
    scene = add_answer_rows(store, events, list(range(right, current + 1)), "etcd")
    title = say(
        "A watch from revision {r} misses changes", "从修订版本 {r} 开始监视会漏掉修改", r=yours
    )
    if 0 < yours < right:
        title = say(
            "A watch from revision {r} repeats changes",
            "从修订版本 {r} 开始监视会重复收到修改",
            r=yours,
        )
    caption = say(
        "The list includes revision {r}, and three Pods change before the watch starts. The last"
        " two rows show the revisions that your watch and the correct one report.",
        "列表已包含修订版本 {r}，监视开始前又有三个 Pod 被修改。最后两行是你的监视和正确的监视报告的修订版本。",
        r=right - 1,
    )
    return Picture(scene, title, caption).html()


def draw_transaction(lines: Sequence[str]) -> str:
    """Draw the transaction in the last line, with the values that its conditions saw."""
    store = model.carry_out(lines[:-1]).server.store
    card = etcd.views.txn_card(etcd.txn_account(store, parse(lines[-1])))
    return Picture(card, Words("Your transaction", "你的事务"), "; ".join(lines)).html()


def draw_leases(yours: Any, lines: Sequence[str]) -> str:
    """Draw the countdowns of the leases, above the keys that exist at the end."""
    lanes = _draw_lease_lanes(lines, Words("Which keys exist at the end?", "最后还有哪些键？"))
    lanes.scene = add_answer_rows(lanes.scene, yours, model.keys_after(lines), "etcd")
    return lanes.html()


def simulate_leases(lines: Sequence[str]) -> Trace:
    """Run commands and waits on a single member."""
    now_ms = START_MS
    script = []
    for line in lines:
        if wait := model.WAIT.fullmatch(line):
            now_ms += int(wait[1])
        else:
            script.append(f"at {now_ms} {line}")
    # A run that ends exactly at a deadline includes the tick that follows it.
    end_ms = now_ms if (now_ms - START_MS) % 500 else now_ms + 60
    return etcd.simulate(
        script, size=1, duration_ms=end_ms, election_timeout_ms=300, delay_ms=0.01, check=False
    )


def _draw_lease_lanes(lines: Sequence[str], title: Words) -> Picture:
    from k8sedu.etcd.views.lease.film import whole_scene

    run = simulate_leases(lines)
    caption = LEASE_START.in_().format("; ".join(lines))
    return Picture(whole_scene(run), title, caption, time_us=run.duration_us)


def _draw_pod_store(revision: int, read: str = "get /pods/ prefix") -> Scene:
    puts = (f"put /pods/{'abc'[number % 3]} {number}" for number in range(1, revision))
    return _draw_trees(*puts, read)


@lru_cache(maxsize=256)  # many students share a situation
def _draw_trees(*lines: str) -> Scene:
    frame = etcd.run_commands(lines)[-1].frame
    assert frame is not None
    return etcd.views.two_trees(frame)
