"""What students believe about Raft, and the checks that it costs them.
`homework release raft --check` tries them.
"""

SCHEDULE_HEAD = """
f = given["q6"]["forgetful"]
p, q = [name for name in ("n1", "n2", "n3") if name != f]
"""

MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = {
    "terms must follow one another": (
        {
            "q1": """
def legal(logs):
    def ok(log):
        steps = [(b[0] - a[0], b[1] - a[1]) for a, b in zip(log, log[1:])]
        return [i for i, _ in log] == list(range(1, len(log) + 1)) and all(t in (0, 1) for _, t in steps)
    return [ok(log) for log in logs]
"""
        },
        {"skipped terms and empty logs": 1, "all rules, on other inputs": 1},
    ),
    "indexes are not looked at": (
        {
            "q1": (
                "def legal(logs):\n    return [[t for _, t in log] == sorted(t for _, t in log) for"
                " log in logs]"
            )
        },
        {"the indexes of a log": 1, "all rules, on other inputs": 1},
    ),
    "an empty log is no log": (
        {
            "q1": """
def legal(logs):
    return [bool(log) and [i for i, _ in log] == list(range(1, len(log) + 1)) and [t for _, t in log] == sorted(t for _, t in log)
            for log in logs]
"""
        },
        {"skipped terms and empty logs": 1},
    ),
    "terms may fall": (
        {
            "q1": (
                "def legal(logs):\n    return [[i for i, _ in log] == list(range(1, len(log) + 1))"
                " for log in logs]"
            )
        },
        {"the order of terms": 1, "all rules, on other inputs": 1},
    ),
    "everything is legal": (
        {"q1": "def legal(logs):\n    return [True] * len(logs)"},
        {
            "the indexes of a log": 1,
            "the order of terms": 1,
            "skipped terms and empty logs": 1,
            "all rules, on other inputs": 1,
        },
    ),
    "a majority is enough": (
        {
            "q2": """
def safe_to_apply(logs):
    safe = 0
    while True:
        held = [tuple(log[: safe + 1]) for log in logs.values() if len(log) > safe]
        if not any(held.count(one) > len(logs) // 2 for one in held):
            return safe
        safe += 1
"""
        },
        {"an old entry on a majority": 2, "all rules, on other inputs": 1},
    ),
    "only what everybody has is safe": (
        {
            "q2": """
def safe_to_apply(logs):
    safe = 0
    for entries in zip(*logs.values()):
        if len(set(entries)) > 1:
            break
        safe += 1
    return safe
"""
        },
        {
            "logs that differ only in length": 1,
            "a log that is long, but old": 2,
            "an old entry on a majority": 2,
            "all rules, on other inputs": 1,
        },
    ),
    "the longer log is more up to date": (
        {
            "q2": """
def safe_to_apply(logs):
    can_win = [log for log in logs.values() if sum(len(other) <= len(log) for other in logs.values()) > len(logs) // 2]
    safe = 0
    for entries in zip(*can_win):
        if len(set(entries)) > 1:
            break
        safe += 1
    return safe
"""
        },
        {"a log that is long, but old": 2, "all rules, on other inputs": 1},
    ),
    "a follower is never longer": (
        {
            "q3": """
def possible(leader, followers):
    def fits(f):
        same = 0
        while same < min(len(leader), len(f)) and leader[same] == f[same]:
            same += 1
        return f == sorted(f) and not set(leader[same:]) & set(f[same:]) and len(f) <= len(leader)
    return [fits(f) for f in followers]
"""
        },
        {"entries that the leader lacks": 1, "all rules, on other inputs": 1},
    ),
    "a follower holds nothing that the leader lacks": (
        {
            "q3": (
                "def possible(leader, followers):\n    return [f == leader[: len(f)] for f in"
                " followers]"
            )
        },
        {"entries that the leader lacks": 1, "all rules, on other inputs": 1},
    ),
    "log matching is about equal indexes only": (
        {
            "q3": """
def possible(leader, followers):
    def fits(f):
        agree = [i for i in range(min(len(leader), len(f))) if leader[i] == f[i]]
        return f == sorted(f) and agree == list(range(len(agree)))
    return [fits(f) for f in followers]
"""
        },
        {"a term that begins at two indexes": 1, "all rules, on other inputs": 1},
    ),
    "no log matching at all": (
        {"q3": "def possible(leader, followers):\n    return [f == sorted(f) for f in followers]"},
        {
            "same index and term, but different entries before": 1,
            "a term that begins at two indexes": 1,
            "all rules, on other inputs": 1,
        },
    ),
    "a log that goes astray stays astray": (
        {
            "q3b": """
x = given["q3b"]["straggler"]
p, q = [name for name in ("n1", "n2", "n3") if name != x]
astray = f'''timeout {x}
deliver request_vote {x}->{p}
deliver request_vote_reply {p}->{x}
propose {x} {given["command"]}
timeout {p}
deliver request_vote {p}->{q}
deliver request_vote_reply {q}->{p}'''
"""
        },
        {"its log becomes the same again": 3},
    ),
    "an election makes logs differ": (
        {
            "q3b": (
                "astray = 'timeout n1\\ndeliver request_vote n1->n2\\ndeliver request_vote_reply"
                " n2->n1'"
            )
        },
        {"its log diverges": 2, "its log becomes the same again": 3},
    ),
    "too low and too high exchanged": (
        {
            "q4": """
too_high = next(letter for letter, text in given["q4"].items() if text.startswith("the same entries"))
too_low = next(letter for letter, text in given["q4"].items() if text.startswith("the follower refuses"))
"""
        },
        {"next_index is too low": 1, "next_index is too high": 1},
    ),
    "a wrong index cuts off committed entries": (
        {
            "q4": (
                'too_low = next(k for k, v in given["q4"].items() if "cuts off" in v)\ntoo_high ='
                ' next(k for k, v in given["q4"].items() if v.startswith("the follower refuses"))'
            )
        },
        {"next_index is too low": 1},
    ),
    "timeouts of one room": ({"q5": "timeouts_ms = [150, 300]"}, {"one leader per term": 2}),
    "much patience": (
        {"q5": "timeouts_ms = [10_000, 20_000]"},
        {"after a crash there is soon a new leader": 1, "one leader per term": 2},
    ),
    "no chance": (
        {"q5": "timeouts_ms = [1500, 1505]"},
        {"after a crash there is soon a new leader": 1, "one leader per term": 2},
    ),
    "seconds": (
        {"q5": "timeouts_ms = [1.5, 3.0]"},
        {"after a crash there is soon a new leader": 1, "one leader per term": 2},
    ),
    "a restart is enough to lose a vote": (
        {
            "q6a": SCHEDULE_HEAD
            + (
                'vote_lost = f"timeout {p}\\ndeliver request_vote {p}->{f}\\ncrash {f}\\nrestart'
                ' {f}"'
            )
        },
        {"two leaders in one term": 5},
    ),
    "the candidate crashes": (
        {
            "q6a": (
                SCHEDULE_HEAD + 'vote_lost = f"timeout {p}\\ncrash {p}\\nrestart {p}\\ntimeout {q}"'
            )
        },
        {"two leaders in one term": 5},
    ),
    "what is not committed was lost": (
        {
            "q6b": SCHEDULE_HEAD
            + """log_lost = f'''timeout {p}
deliver request_vote {p}->{f}
deliver request_vote_reply {f}->{p}
propose {p} {given["command"]}
deliver append_entries {p}->{f}
crash {f}
restart {f}
timeout {q}
timeout {q}
deliver request_vote {q}->{f} #2
deliver request_vote_reply {f}->{q}'''
"""
        },
        {"a leader lacks a committed entry": 5},
    ),
    "an old leader cannot commit": (
        {"q7": "late_commit = ''"},
        {"both lead at the same time": 3, "the old leader commits late": 4},
    ),
    "the old leader hears of the new one": (
        {
            "q7": """
old, new, (a, b, c) = given["q7"]["old"], given["q7"]["new"], given["q7"]["others"]
late_commit = f'''timeout {old}
deliver request_vote {old}->{new}
deliver request_vote_reply {new}->{old}
deliver request_vote {old}->{a}
deliver request_vote_reply {a}->{old}
deliver append_entries {old}->{new}
timeout {new}
deliver request_vote {new}->{old}
deliver append_entries_reply {new}->{old}'''
"""
        },
        {"both lead at the same time": 3, "the old leader commits late": 4},
    ),
    "both lead, and nobody commits": (
        {
            "q7": """
old, new, (a, b, c) = given["q7"]["old"], given["q7"]["new"], given["q7"]["others"]
lines = []
for one, voters in ((old, (new, a)), (new, (b, c))):
    lines.append(f"timeout {one}")
    for x in voters:
        lines += [f"deliver request_vote {one}->{x}", f"deliver request_vote_reply {x}->{one}"]
lines.append(f"propose {new} {given['command']}")
late_commit = "\\n".join(lines)
"""
        },
        {"the old leader commits late": 4},
    ),
    "a majority of all servers": (
        {"q8": "def wins(votes, old, new):\n    return len(set(votes)) > len({*old, *new}) / 2"},
        {
            "two separate groups": 1,
            "groups of an even size": 1,
            "servers in both groups": 1,
            "all rules, on other inputs": 1,
        },
    ),
    "half is enough": (
        {
            "q8": (
                "def wins(votes, old, new):\n    return all(2 * sum(x in votes for x in g) >="
                " len(g) for g in (old, new))"
            )
        },
        {"groups of an even size": 1, "all rules, on other inputs": 1},
    ),
    "a server of both groups has one vote": (
        {
            "q8": """
def wins(votes, old, new):
    rest = [x for x in new if x not in old]
    return sum(x in votes for x in old) > len(old) / 2 and sum(x in votes for x in rest) > len(new) / 2
"""
        },
        {"servers in both groups": 1, "all rules, on other inputs": 1},
    ),
    "any log with a later term can win": (
        {
            "q2": """
def safe_to_apply(logs):
    best = 0
    for log in logs.values():
        for index in range(1, len(log) + 1):
            rivals = [other for other in logs.values() if other[:index] != log[:index]]
            if len(rivals) <= len(logs) // 2 and all(other[-1:] <= [log[index - 1]] for other in rivals):
                best = max(best, index)
    return best
"""
        },
        {"an old entry on a majority": 2, "all rules, on other inputs": 1},
    ),
}
"""What students think → their answers, and the checks that they lose with the points of each."""

SLOWEST = 'slowest = given["q5"]["delay_ms"][1]\n'
ALTERNATIVES = {
    "five to ten times the longest delay": {
        "q5": SLOWEST + "timeouts_ms = [5 * slowest, 10 * slowest]"
    },
    "ten to twenty times the shortest delay": {
        "q5": 'timeouts_ms = [times * given["q5"]["delay_ms"][0] for times in (10, 20)]'
    },
    "five to ten average round trips": {
        "q5": 'timeouts_ms = [times * sum(given["q5"]["delay_ms"]) for times in (5, 10)]'
    },
}
"""Other right answers."""
