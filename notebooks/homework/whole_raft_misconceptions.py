"""What students believe about a whole Raft, and the checks that it costs them.
`homework release whole_raft --check` tries them. Each edits the reference solution.
"""

import json
from pathlib import Path

CELLS = json.loads(Path(__file__).with_name("whole_raft.ipynb").read_text(encoding="utf-8"))[
    "cells"
]
SOLUTIONS = {cell["id"]: "".join(cell["source"]) for cell in CELLS}
SMALL = "three servers"
LARGE = "four and five servers"
STAGES = {
    "q1": ("election", 20),
    "q2": ("replication", 36),
    "q3": ("persistence", 12),
    "q4": ("the store", 24),
}


def _edited(question: str, old: str, new: str) -> dict[str, str]:
    assert SOLUTIONS[question].count(old) == 1, old
    return {question: SOLUTIONS[question].replace(old, new)}


def _wrong(
    question: str, old: str, new: str, groups: tuple[str, ...] = (SMALL, LARGE)
) -> tuple[dict[str, str], dict[str, float]]:
    stage, points = STAGES[question]
    shares = {SMALL: 3 / 4, LARGE: 1 / 4}
    lost = {f"{stage}: {group}": shares[group] * points for group in groups}
    return _edited(question, old, new), lost


APPEND = "            self.log.append((self.current_term, (client, *request)))\n"
APPLY = "    def apply(self, client, number, key, verb, value):\n"
FAST_READ = """\
    def on_request(self, client, number, key, verb, value):
        if verb == "?" and self.role == "leader":
            self.send(client, "answer", number, self.store.get(key, 0))
        else:
            super().on_request(client, number, key, verb, value)

"""

MISCONCEPTIONS = {
    "a server may vote for every candidate": _wrong("q1", " and is_free", ""),
    "a vote of an earlier term still counts": _wrong(
        "q1", '"candidate" and term == self.current_term and', '"candidate" and', (SMALL,)
    ),
    "half of the servers are a majority": _wrong(
        "q1", "(len(peers) + 1) // 2 + 1", "len(peers) // 2 + 1", (LARGE,)
    ),
    "all servers may have the same timeout": _wrong("q1", "150, 300", "200"),
    "each message replaces the rest of the log": _wrong(
        "q2",
        "        for index, entry",
        "        del self.log[prev + 1 :]\n        for index, entry",
    ),
    "the longest log is the most up to date": _wrong(
        "q2", "return self.log[-1][0], len(self.log) - 1", "return 0, len(self.log) - 1"
    ),
    "a majority commits an entry of any term": _wrong(
        "q2", "if self.log[stored][0] == self.current_term:", "if True:", (SMALL,)
    ),
    "the leader may answer before the commit": _wrong(
        "q2", APPEND, f'{APPEND}            self.send(client, "answer", request[0], None)\n'
    ),
    "a vote need not be durable": _wrong("q3", '"voted_for", ', ""),
    "the leader can restore a lost log": _wrong("q3", ', "log")', ")"),
    "a request is in the log only once": _wrong(
        "q4", "if client not in self.answers or number > self.answers[client][0]:", "if True:"
    ),
    "the leader's store is always up to date": _wrong("q4", APPLY, FAST_READ + APPLY, (SMALL,)),
}

ALTERNATIVES = {
    "a rejected leader starts again at the first entry": _edited(
        "q2", "self.next_index[follower] -= 1", "self.next_index[follower] = 1"
    ),
}
