"""Wrong answers to `core`, each made by one edit of the solution. Whether the hint of the failing
check describes the mistake is model-labelled.
"""

from typing import NamedTuple


class Mistake(NamedTuple):
    """An edit of a question's solution."""

    question: str
    right: str
    wrong: str

    def apply_to(self, solution: str) -> str:
        """Return the wrong answer."""
        assert self.right in solution
        return solution.replace(self.right, self.wrong)


FORESEEN = {
    "the largest side wins": Mistake("q1a", "count > size // 2", "count == max(sides)"),
    "half is rounded up": Mistake("q1a", "> size // 2", ">= (size + 1) // 2"),
    "a side must outnumber the rest": Mistake("q1a", "size // 2", "sum(sides) - count"),
    "the partition heals": Mistake("q1b", "; at 510ms", "; at 1s heal; at 510ms"),
    "the store starts at 0": Mistake("q2", '["behind"] - 1', '["behind"]'),
    "the oldest record stays": Mistake(
        "q3", "current[key] = revision", "current.setdefault(key, revision)"
    ),
    "a deleted value stays": Mistake("q3", "del current[key]", "pass"),
    "a key needs a lease": Mistake("q4a", "lease is None or", "lease and"),
    "renewals are ignored": Mistake("q4a", "elif ends[name] > now", "elif False"),
    "revoke ends all leases": Mistake(
        "q4a", "ends[name] = now\n", "ends = dict.fromkeys(ends, now)\n"
    ),
    "a renewal at the deadline": Mistake("q4b", "800", "1200"),
    "all lower tasks go": Mistake("q5a", "lower[:cores]", "lower"),
    "victims are not sorted": Mistake("q5a", "sorted(", "list("),
    "monitoring begins at 361": Mistake("q5a", "< 360", "<= 360"),
    "some room must be left": Mistake("q5b", "<=", "<"),
    "other Pods need nothing": Mistake("q5b", 'node["requested"] + ', ""),
    "only the keys of labels count": Mistake("q5b", ".get(key) == value", ".get(key)"),
    "a Pod is killed while it is ready": Mistake("q6", "s unready", "s ready"),
}
"""The mistakes that a hint describes."""

UNFORESEEN = {
    "the size instead of the index": Mistake("q1a", "return index", "return count"),
    "sides count from 1": Mistake("q1a", "(sides):", "(sides, 1):"),
    "print instead of return": Mistake("q1a", "return index", "print(index)"),
    "only the first side": Mistake("q1a", "return index", "return index\n        return None"),
    "-1 instead of None": Mistake("q1a", "return index", "return index\n    return -1"),
    "a quorum and one more": Mistake("q1a", "size // 2", "size // 2 + 1"),
    "the index after sorting": Mistake("q1a", "(sides):", "(sorted(sides)):"),
    "no enumerate": Mistake("q1a", "enumerate(sides)", "sides"),
    "a misspelled fault": Mistake("q1b", "partition", "split"),
    "a misspelled command": Mistake("q2", "put web", "store web"),
    "records count from 1": Mistake("q3", "lines, 2", "lines, 1"),
    "keys instead of revisions": Mistake("q3", "current.values()", "current"),
    "a deletion has a value": Mistake("q3", "*_", "_"),
    "the TTL is a string": Mistake("q4a", "int(rest[0])", "rest[0]"),
    "leases instead of keys": Mistake("q4a", "[key for", "[lease for"),
    "waits do not add up": Mistake("q4a", "now += ", "now = "),
    "env has no sleep": Mistake("q4b", "cluster.sleep", "env.sleep"),
    "indexes instead of priorities": Mistake(
        "q5a", "lower[:cores]", "[running.index(own) for own in lower[:cores]]"
    ),
    "None instead of no victims": Mistake("q5a", "else []", "else None"),
    "nodes instead of names": Mistake("q5b", 'node["name"]', "node"),
    "the last node is skipped": Mistake("q5b", "in nodes", "in nodes[:-1]"),
    "a cordon is inverted": Mistake("q5b", "not node", "node"),
    "a Pod that does not exist": Mistake("q6", '"web-1"', '"web-0"'),
}
"""The mistakes for which the hint would point the wrong way."""

NEAR_MISSES = {
    "the index after sorting",
    "waits do not add up",
    "the last node is skipped",
}
"""The unforeseen mistakes that only a rule with `explains` can tell from a misconception."""
