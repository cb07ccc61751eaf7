"""What students believe after the core path, and the checks that it costs them.
`homework release core --check` tries them.
"""

SIDE = """
def winning_side(size, sides):
    return next((at for at, count in enumerate(sides) if {wins}), None)
"""
FAULTS = """
old, new, loyal = given["old"], given["new"], given["loyal"]
third, fourth = [name for name in ("n1", "n2", "n3", "n4", "n5") if name not in (old, new, loyal)]
faults = {}
"""
HISTORY = """
stale, behind, revision = given["stale"], given["behind"], given["revision"]
history = "; ".join(
    ["at 2s put db 1"] * {first_puts} + [f"{election}", f"{ending}"] + ["at 25s put db 1"] * {puts}
)
"""
KEPT = """
def kept(lines, compacted):
    records = [(revision, *line.split()[:2]) for revision, line in enumerate(lines, 2)]
    newest = {{key: revision for revision, _, key in records if revision <= compacted}}
    return [revision for revision, verb, key in records if revision > compacted or {stays}]
"""
ALIVE = """
def alive(lines):
    now, ttls, left, keys = 0, {{}}, {{}}, {{}}
    for verb, name, *rest in map(str.split, lines):
        if verb == "wait":
            now += int(name)
            left = {{lease: time - int(name) for lease, time in left.items()}}
        elif verb == "grant":
            ttls[name] = int(rest[0])
            left[name] = {granted}
        elif verb == "put":
            keys[name] = rest[2:]
            {put}
        elif verb == "revoke":
            {revoke}
        elif {renews}:
            {renew}
    return {{key for key, lease in keys.items() if not lease or left[lease[0]] > 0}}
"""
KEEPER = """
def keeper(env, cluster):
    {start}
    for _ in range({count}):
        yield cluster.sleep({share} * 1000 * given["ttl"])
        cluster.do("keep_alive 7")
"""
VICTIMS = """
def victims(priority, cores, running):
    lower = {order}(own for own in running if {is_lower} and not ({protected}))
    return lower[:cores] if {is_enough} else []
"""
FEASIBLE = """
def feasible(pod, nodes):
    taints, wanted = set(pod["tolerations"]), set(pod["nodeSelector"].items())
    return [node["name"] for node in nodes if {room} and {is_open} and {tolerates} and {matches}]
"""
REPLACEMENT = """
ready = given["startup"] + 0.5
opening = {opening}
replacement = "; ".join(
    f"at {{start}}s start {{new}}; at {{start + {unready}}}s {probe} {{old}};"
    f" at {{start + {stop}}}s {verb} {{old}}"
    for start, old, new in [(opening, "web-2", "web-7"), (opening + {second}, "web-1", "{name}")]
)
"""
TEMPLATES = {
    "q1a": (SIDE, {"wins": "2 * count > size"}),
    "q2": (
        HISTORY,
        {
            "first_puts": "(behind - 1)",
            "election": "at 1s isolate {stale} until 12s",
            "ending": "at 24s isolate {stale}",
            "puts": "(revision - behind)",
        },
    ),
    "q3": (KEPT, {"stays": "(newest[key] == revision and verb == 'put')"}),
    "q4a": (
        ALIVE,
        {
            "granted": "ttls[name]",
            "put": "pass",
            "revoke": "left[name] = 0",
            "renews": "left[name] > 0",
            "renew": "left[name] = ttls[name]",
        },
    ),
    "q4b": (
        KEEPER,
        {"start": "yield cluster.wait_for('lease_grant')", "count": "3", "share": "0.7"},
    ),
    "q5a": (
        VICTIMS,
        {
            "order": "sorted",
            "is_lower": "own < priority",
            "protected": "own >= 120 and priority < 360",
            "is_enough": "len(lower) >= cores",
        },
    ),
    "q5b": (
        FEASIBLE,
        {
            "room": "pod['request'] <= node['allocatable'] - node['requested']",
            "is_open": "not node['cordoned']",
            "tolerates": "set(node['taints']) <= taints",
            "matches": "wanted <= set(node['labels'].items())",
        },
    ),
    "q6": (
        REPLACEMENT,
        {
            "opening": "given['window']",
            "unready": "ready",
            "probe": "unready",
            "stop": "ready + 1.5",
            "verb": "kill",
            "second": "ready + 2",
            "name": "web-8",
        },
    ),
}
"""Question → an answer with gaps, and what is right in each gap."""


def answer(question: str, **gaps: str) -> dict[str, str]:
    """Return a right answer, or one that differs in these gaps."""
    template, right = TEMPLATES[question]
    return {question: template.format(**right | gaps)}


def faults(script: str) -> dict[str, str]:
    """Return an answer to 1b, whose script can name the servers by their roles."""
    return {"q1b": FAULTS.format(f"f{script!r}")}


OTHER_INPUTS = {"all rules, on other inputs": 1}
NO_LEADERS = {"two leaders": 3, "each server has its role": 4}
NO_LEASE = {
    "the lease lasts long enough": 3,
    "at most three KeepAlives": 2,
    "the lease is granted later": 1,
    "another time of the grant": 1,
}
EXACT_NUMBERS = {
    "the leader's revision": 1,
    "the winner's term and revision": 1,
    "the stale member's revision": 1,
}
NO_NUMBERS = {"no revision is off by more than 2": 3, **EXACT_NUMBERS}
WRONG_ORDER = {
    "the order of the steps": 1,
    "no rule leads to a dead Pod": 1.5,
    "at most three Pods": 0.5,
    "the maintenance window": 0.5,
}
NO_REPLACEMENT = {
    "both Pods are replaced": 1,
    "two Pods always get connections": 1.5,
    **WRONG_ORDER,
}
MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = {
    "half is a majority": (
        answer("q1a", wins="2 * count >= size"),
        {"an even number of servers": 1, **OTHER_INPUTS},
    ),
    "only running servers count": (
        answer("q1a", wins="2 * count > sum(sides)"),
        {"crashed servers": 1, **OTHER_INPUTS},
    ),
    "an election leaves the old leader in office": (faults("at 500ms timeout {new}"), NO_LEADERS),
    "two servers can elect a leader": (
        faults("at 500ms partition {old} {loyal} {third} | {new} {fourth}; timeout {new}"),
        NO_LEADERS,
    ),
    "a follower stays loyal across a partition": (
        faults("at 500ms partition {old} | {new} {loyal} {third} {fourth}; at 510ms timeout {new}"),
        {"each server has its role": 4},
    ),
    "every term has a leader": (
        answer(
            "q2",
            election="at 4s transfer {stale}; at 6s transfer n1; at 8s transfer {stale}; at 10s transfer n1",
        ),
        {"terms without a leader": 1, **NO_NUMBERS},
    ),
    "an election adds a revision": (
        answer("q2", puts="(revision - behind - 1)"),
        {"the leader's revision": 1},
    ),
    "the store starts at revision 0": (answer("q2", first_puts="behind"), EXACT_NUMBERS),
    "a crashed member keeps campaigning": (
        answer("q2", ending="at 24s crash {stale}"),
        {"a higher term with older data": 1, **NO_NUMBERS},
    ),
    "compaction removes all older records": (
        answer("q3", stays="revision == compacted"),
        {"keys that were never deleted": 3, "tombstones": 3, **OTHER_INPUTS},
    ),
    "a tombstone stays": (
        answer("q3", stays="newest[key] == revision"),
        {"tombstones": 3, **OTHER_INPUTS},
    ),
    "keep_alive adds to the remaining time": (
        answer("q4a", renew="left[name] += ttls[name]"),
        {"keep_alive restarts the countdown": 3, **OTHER_INPUTS},
    ),
    "keep_alive revives a lease": (
        answer("q4a", renews="True"),
        {"keep_alive restarts the countdown": 3, **OTHER_INPUTS},
    ),
    "a revoked lease runs out": (
        answer("q4a", revoke="pass"),
        {"revoke ends a lease at once": 1, **OTHER_INPUTS},
    ),
    "KeepAlives add up": (answer("q4b", share="0.1"), NO_LEASE),
    "a lease can be renewed after its TTL": (answer("q4b", share="1.3"), NO_LEASE),
    "KeepAlives are free": (
        answer("q4b", count="6", share="0.5"),
        {"at most three KeepAlives": 2, "another time of the grant": 1},
    ),
    "the lease is always granted at 3 s": (
        answer("q4b", start="yield cluster.sleep(3000)"),
        {"the lease is granted later": 1, "another time of the grant": 1},
    ),
    "production preempts production": (
        answer("q5a", protected="False"),
        {"the production band": 2, **OTHER_INPUTS},
    ),
    "production is never preempted": (
        answer("q5a", protected="own >= 120"),
        {"the production band": 2, **OTHER_INPUTS},
    ),
    "some room is better than none": (
        answer("q5a", is_enough="True"),
        {"too few tasks have a lower priority": 1, **OTHER_INPUTS},
    ),
    "an equal priority can be preempted": (
        answer("q5a", is_lower="own <= priority"),
        {"too few tasks have a lower priority": 1, **OTHER_INPUTS},
    ),
    "the scheduler measures usage": (
        answer("q5b", room="pod['request'] <= node['allocatable'] - node['usage']"),
        {"resources": 2, **OTHER_INPUTS},
    ),
    "a cordon is only a preference": (
        answer("q5b", is_open="True"),
        {"cordoned nodes": 1, **OTHER_INPUTS},
    ),
    "a toleration requires its taint": (
        answer("q5b", tolerates="set(node['taints']) == taints"),
        {"taints and tolerations": 2, **OTHER_INPUTS},
    ),
    "one label of a node is enough": (
        answer("q5b", matches="(not wanted or wanted & set(node['labels'].items()))"),
        {"the node selector": 1, **OTHER_INPUTS},
    ),
    "the rules change at once": (answer("q6", stop="ready"), {"no rule leads to a dead Pod": 1.5}),
    "a ready Pod can be killed": (answer("q6", probe="ready"), WRONG_ORDER),
    "a new Pod gets connections at once": (
        answer("q6", unready="1"),
        {"two Pods always get connections": 1.5},
    ),
    "an unready Pod takes no room": (answer("q6", second="ready + 1"), {"at most three Pods": 0.5}),
    "the window opens with the run": (answer("q6", opening="0"), {"the maintenance window": 0.5}),
    "every Pod can shut down gracefully": (answer("q6", verb="delete"), NO_REPLACEMENT),
}
"""What students think → their answers, and the checks that they lose with the points of each."""

ALTERNATIVES = {
    **{f"{question} in other words": answer(question) for question in TEMPLATES},
    "the election comes with the partition": {
        "q1b": FAULTS.format(
            '[f"at 1s partition {new} {third} {fourth} | {loyal} {old}", f"at 1s timeout {new}"]'
        )
    },
    "no member has a majority for a while": answer(
        "q2", election="at 1s isolate {stale}; at 3s partition n1 | n2 | n3; at 13s heal"
    ),
    "the last kill comes as the window closes": answer("q6", second="ready + 5.5"),
    "a new Pod takes an old name": answer("q6", name="web-2"),
    "a process that starts another one": {
        "q4b": """
def renew(env, cluster):
    yield env.timeout(750_000 * given["ttl"]) | env.event()
    yield cluster.do("keep_alive 7")

def keeper(env, cluster):
    step = yield cluster.wait_for("lease_grant")
    assert step.detail.lease == 7
    yield env.process(renew(env, cluster))
    yield from renew(env, cluster)
    yield from renew(env, cluster)
"""
    },
}
"""Other right answers."""
