"""What students believe about etcd, and the checks that it costs them.
`homework release etcd --check` tries them.
"""

NUMBERS = """
def numbers(lines):
    revision, found, gone = 1, {{}}, {{}}
    for line in lines:
        verb, key, *rest = line.split()
        {body}
    return found
"""
LEASES = """
def alive(lines):
    now, ttl, ends, tied = 0, {}, {}, {}
    for line in lines:
        verb, *w = line.split()
        if verb == "wait":
            now += int(w[0])
        if verb == "grant":
            ttl[w[0]] = int(w[1]) * 1000
            ends[w[0]] = now + ttl[w[0]]
        if verb == "keep_alive":
            KEEP
        if verb == "revoke":
            REVOKE
        if verb == "put":
            PUT
        tied = {k: l for k, l in tied.items() if l is None or (l in ends and ends[l] > now)}
    return sorted(tied)
"""
RIGHT = {
    "KEEP": "ends[w[0]] = now + ttl[w[0]]",
    "REVOKE": "ends.pop(w[0])",
    "PUT": "tied[w[0]] = w[3] if len(w) > 2 else None",
}


def leases(**wrong: str) -> dict[str, str]:
    """An answer to the third task with one part thought of differently."""
    text = LEASES
    for name, part in {**RIGHT, **wrong}.items():
        text = text.replace(name, part)
    return {"q3": text}


MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = {
    "each key counts for itself": (
        {
            "q1": """
def numbers(lines):
    found, at = {}, {}
    for line in lines:
        verb, key, *_ = line.split()
        at[key] = at.get(key, 1) + 1
        if verb == "put":
            created, _, version = found.get(key, [at[key], 0, 0])
            found[key] = [created, at[key], version + 1]
        else:
            found.pop(key, None)
    return found
"""
        },
        {
            "puts of new values": 2,
            "a put of the same value": 1,
            "deleting a key, and creating it again": 2,
            "deleting a key that does not exist": 2,
            "all rules, on other inputs": 1,
        },
    ),
    "the same value is no change": (
        {
            "q1": """
def numbers(lines):
    revision, found, values = 1, {}, {}
    for line in lines:
        verb, key, *rest = line.split()
        if verb == "put" and values.get(key) != rest[0]:
            revision += 1
            values[key] = rest[0]
            created, _, version = found.get(key, [revision, 0, 0])
            found[key] = [created, revision, version + 1]
        elif verb == "delete" and key in found:
            revision += 1
            del found[key], values[key]
    return found
"""
        },
        {"a put of the same value": 1, "all rules, on other inputs": 1},
    ),
    "every command is a revision": (
        {
            "q1": """
def numbers(lines):
    revision, found = 1, {}
    for line in lines:
        verb, key, *_ = line.split()
        revision += 1
        if verb == "put":
            created, _, version = found.get(key, [revision, 0, 0])
            found[key] = [created, revision, version + 1]
        else:
            found.pop(key, None)
    return found
"""
        },
        {"deleting a key that does not exist": 2, "all rules, on other inputs": 1},
    ),
    "a version goes on after a deletion": (
        {
            "q1": """
def numbers(lines):
    revision, found, past = 1, {}, {}
    for line in lines:
        verb, key, *_ = line.split()
        if verb == "put":
            revision += 1
            created, _, version = past.get(key, [revision, 0, 0])
            found[key] = past[key] = [created, revision, version + 1]
        elif key in found:
            revision += 1
            del found[key]
    return found
"""
        },
        {"deleting a key, and creating it again": 2, "all rules, on other inputs": 1},
    ),
    "a lock is put": (
        {"q2a": 'claim = f\'put {given["q2"]["lock"]} {given["q2"]["me"]}\''},
        {
            "it writes when it may": 2,
            "otherwise, it changes nothing": 2,
            "otherwise, it returns the current value": 1,
        },
    ),
    "the value says whether it is free": (
        {
            "q2a": (
                'q = given["q2"]\nclaim = f\'txn if value {q["lock"]} != {q["me"]} then put'
                ' {q["lock"]} {q["me"]} else get {q["lock"]}\''
            )
        },
        {
            "it writes when it may": 2,
            "otherwise, it changes nothing": 2,
            "otherwise, it returns the current value": 1,
        },
    ),
    "nobody needs to know whose it is": (
        {
            "q2a": (
                'q = given["q2"]\nclaim = f\'txn if version {q["lock"]} = 0 then put {q["lock"]}'
                ' {q["me"]}\''
            )
        },
        {"otherwise, it returns the current value": 1},
    ),
    "comparing the value is enough": (
        {
            "q2b": (
                'def update(key, seen, value):\n    return f"txn if value {key} = old then put'
                ' {key} {value} else get {key}"'
            )
        },
        {"otherwise, it changes nothing": 2, "otherwise, it returns the current value": 1},
    ),
    "the version is the revision": (
        {
            "q2b": (
                'def update(key, seen, value):\n    return f"txn if version {key} = {seen} then put'
                ' {key} {value} else get {key}"'
            )
        },
        {
            "it writes when it may": 2,
            "otherwise, it changes nothing": 2,
            "otherwise, it returns the current value": 1,
        },
    ),
    "keys outlive their lease": (
        {
            "q3": (
                "def alive(lines):\n    return sorted({line.split()[1] for line in lines if"
                ' line.startswith("put")})'
            )
        },
        {
            "a lease expires with its keys": 2,
            "keep_alive restarts the countdown": 2,
            "a put moves or detaches a key": 2,
            "revoke ends a lease at once": 1,
            "all rules, on other inputs": 1,
        },
    ),
    "keep_alive does nothing": (
        leases(KEEP="pass"),
        {"keep_alive restarts the countdown": 2, "all rules, on other inputs": 1},
    ),
    "a key stays on its first lease": (
        leases(PUT="tied.setdefault(w[0], w[3] if len(w) > 2 else None)"),
        {"a put moves or detaches a key": 2, "all rules, on other inputs": 1},
    ),
    "a put without a lease keeps the lease": (
        leases(PUT="tied[w[0]] = w[3] if len(w) > 2 else tied.get(w[0])"),
        {"a put moves or detaches a key": 2, "all rules, on other inputs": 1},
    ),
    "a revoked lease runs out": (
        leases(REVOKE="pass"),
        {"revoke ends a lease at once": 1, "all rules, on other inputs": 1},
    ),
    "the compaction's own revision is gone": (
        {
            "q4a": (
                'def answer(c, k, w):\n    return "future" if w > c else "compacted" if w <= k else'
                ' "ok"'
            )
        },
        {"reads near the compacted revision": 1, "all rules, on other inputs": 1},
    ),
    "the future is empty": (
        {"q4a": 'def answer(c, k, w):\n    return "compacted" if w < k else "ok"'},
        {"reads near the current revision": 1, "all rules, on other inputs": 1},
    ),
    "compaction deletes all that is old": (
        {
            "q4b": (
                "def left(changes, compacted):\n    return [r for r, _ in changes if r > compacted]"
            )
        },
        {
            "a key that was never deleted": 2,
            "a key with tombstones": 2,
            "all rules, on other inputs": 1,
        },
    ),
    "a deletion is remembered": (
        {
            "q4b": """
def left(changes, compacted):
    return [r for r, _ in changes if r <= compacted][-1:] + [r for r, _ in changes if r > compacted]
"""
        },
        {"a key with tombstones": 2, "all rules, on other inputs": 1},
    ),
    "nothing is ever forgotten": (
        {"q4b": "def left(changes, compacted):\n    return [r for r, _ in changes]"},
        {
            "a key that was never deleted": 2,
            "a key with tombstones": 2,
            "all rules, on other inputs": 1,
        },
    ),
    "keep_alive adds to the deadline": (
        leases(KEEP="ends[w[0]] = ends.get(w[0], 0) + ttl[w[0]]"),
        {"keep_alive restarts the countdown": 2, "all rules, on other inputs": 1},
    ),
    "a deletion is no change": (
        {
            "q2b": 'def update(key, seen, value):\n    return f"txn if mod {key} > {seen} then get {key} else put {key} {value}"'
        },
        {"otherwise, it changes nothing": 2, "otherwise, it returns the current value": 1},
    ),
    "watch from where the list ended": (
        {"q5": 'watch_from = given["q5"]["listed_at"]'},
        {"every change exactly once": 2},
    ),
}
"""What students think → their answers, and the checks that they lose with the points of each."""

CLAIM = 'lock, me = given["q2"]["lock"], given["q2"]["me"]\nclaim = f"txn if {}"'
ALTERNATIVES = {
    "a free lock has the version 0": {
        "q2a": CLAIM.format("version {lock} = 0 then put {lock} {me} else get {lock}")
    },
    "ask whether somebody has the lock": {
        "q2a": CLAIM.format("create {lock} > 0 then get {lock} else put {lock} {me}")
    },
    "ask whether the key has changed": {
        "q2b": (
            "def update(key, seen, value):\n"
            '    return f"txn if mod {key} != {seen} then get {key} else put {key} {value}"'
        )
    },
    "remove the keys of ended leases after each command": leases(),
}
"""Other right answers."""
