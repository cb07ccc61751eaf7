"""What students believe about Services, and the checks that it costs them.
`homework release services --check` tries them.
"""

WALK = """
from ipaddress import ip_address, ip_network


def walk(rules, packet, draws):
    source, destination, port = packet
    numbers, found = list(draws), []

    def inside(address, network):
        return ip_address(address) in ip_network(network)

    def matches(match):
        if "destination" in match and not inside(destination, match["destination"]):
            return False
        if "source" in match and not inside(source, match["source"]) or "not_source" in match and inside(source, match["not_source"]):
            return False
        if {port}:
            return False
        return "probability" not in match or {draw} < match["probability"]

    def ends_in(chain):
        for rule in rules[chain]:
            if {extra}matches(rule["match"]):
                found.extend(rule[does] for does in ("jump", "dnat") if does in rule)
                if {ends}:
                    return True
        return False

    ends_in("KUBE-SERVICES")
    return found
"""
PORT, DRAW, ENDS = (
    'match.get("port", port) != port',
    "numbers.pop(0)",
    '"dnat" in rule or ("jump" in rule and ends_in(rule["jump"]))',
)
SEEN = """
cases, nodes = given["q1b"], given["q1"]["nodes"]
seen = {{
    "A": ["delivered", {a}], "B": ["delivered", {b}], "C": ["delivered", {c}],
    "D": {d}, "E": ["{e}", None], "F": ["delivered", {f}],
}}
"""
ENDPOINTS = """
def endpoints(service, pods):
    found, anyone = [], service["publishNotReadyAddresses"]
    for pod in pods:
        selected = {selected}(pod["labels"].get(key) == value for key, value in service["selector"].items())
        lives = {lives}
        ready = {ready}
        target = service["targetPort"]
        port = target if isinstance(target, int) {number} else {named}
        if selected and lives and ready and port is not None:
            found.append(f"{{pod['ip']}}:{{port}}")
    return sorted(found)
"""
LIVES, READY = (
    'pod["ip"] and pod["phase"] not in ("Succeeded", "Failed")',
    'anyone or (pod["ready"] and not pod["terminating"])',
)
REPAIRED = """
scene = given["q2b"]
lines = [line.strip(" -") for line in scene["around"].splitlines()]
ports = [line.removeprefix("containerPort: ") for line in lines if line.startswith("containerPort: ")]
named = next(line.removeprefix("name: ") for line, before in zip(lines[1:], lines) if before.startswith("containerPort: "))
wrong = next(line for line in scene["manifest"].splitlines() if line.startswith("    app: "))
target = next(line for line in scene["manifest"].splitlines() if "targetPort: " in line)
repaired = scene["manifest"].replace(wrong + "\\n", {selector}.replace("APP", scene["app"])).replace(target, "    targetPort: " + {port})
"""


def walk(port: str = PORT, draw: str = DRAW, ends: str = ENDS, extra: str = "") -> dict[str, str]:
    """An answer to 1a with another idea of what matches, and what ends."""
    return {"q1a": WALK.format(port=port, draw=draw, ends=ends, extra=extra)}


def seen(**other: str) -> dict[str, str]:
    """An answer to 1b with another idea of who is masqueraded, and who is told."""
    right = {
        "a": 'cases["A"][1]',
        "b": 'nodes["node-a"][0]',
        "c": 'cases["C"][1]',
        "d": '["dropped", None]',
        "e": "rejected",
        "f": 'nodes["node-b"][1]',
    }
    return {"q1b": SEEN.format(**{**right, **other})}


def endpoints(**other: str) -> dict[str, str]:
    """An answer to 2a with another idea of who may answer."""
    right = {
        "selected": "all",
        "lives": LIVES,
        "ready": READY,
        "number": "",
        "named": 'pod["ports"].get(target)',
    }
    return {"q2a": ENDPOINTS.format(**{**right, **other})}


def repaired(
    selector: str = '"    app: APP\\n"', port: str = "named", more: str = ""
) -> dict[str, str]:
    """An answer to 2b with another selector or target port."""
    return {"q2b": REPAIRED.format(selector=selector, port=port) + more}


NO_TIER = "repaired = repaired.replace('    tier: front\\n', '')\n"

OTHER_INPUTS = {"all rules, on other inputs": 1}
MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = {
    "the port does not matter": (
        walk(port="False"),
        {"the packet finds its Service": 2, **OTHER_INPUTS},
    ),
    "one draw for all rules": (
        walk(draw="numbers[0]"),
        {"the draws choose an endpoint": 3, **OTHER_INPUTS},
    ),
    "a mark is an end": (
        walk(ends='"dnat" in rule or "mark" in rule or ("jump" in rule and ends_in(rule["jump"]))'),
        {"a marked packet continues": 2, **OTHER_INPUTS},
    ),
    "nobody is marked": (
        walk(extra='rule.get("jump") != "KUBE-MARK-MASQ" and '),
        {"a marked packet continues": 2, **OTHER_INPUTS},
    ),
    "everybody is masqueraded": (
        seen(a='nodes["node-a"][1]', c='nodes["node-b"][1]'),
        {"between Pods": 1, "by node port, on the node with the Pod, policy Local": 1},
    ),
    "nobody is masqueraded": (
        seen(b='cases["B"][1]', f='cases["F"][1]'),
        {"by node port": 1, "a Pod connects to itself": 1},
    ),
    "another node will have it": (
        seen(d='["delivered", nodes["node-a"][0]]'),
        {"by node port, on a node without the Pod, policy Local": 1},
    ),
    "silence is silence": (seen(e="dropped"), {"a Service without endpoints": 1}),
    "one label is enough": (
        endpoints(selected="any"),
        {"the selector": 2, **OTHER_INPUTS},
    ),
    "whoever is there answers": (
        endpoints(ready="True"),
        {"readiness": 1, **OTHER_INPUTS},
    ),
    "ready is ready": (
        endpoints(ready='anyone or pod["ready"]'),
        {"readiness": 1, **OTHER_INPUTS},
    ),
    "published is not asked": (
        endpoints(ready='pod["ready"] and not pod["terminating"]'),
        {"published although not ready": 1, **OTHER_INPUTS},
    ),
    "the dead answer": (
        endpoints(lives='pod["ip"]'),
        {"ended, or without an address": 1, **OTHER_INPUTS},
    ),
    "a number must be declared": (
        endpoints(number='and target in pod["ports"].values() or None'),
        {"the target port": 2, **OTHER_INPUTS},
    ),
    "a name is a number of the first pod": (
        endpoints(named='pods[0]["ports"].get(target)'),
        {"the target port": 2, **OTHER_INPUTS},
    ),
    "only the selector was wrong": (
        repaired(port="target.split(': ')[1]"),
        {"the Service answers": 2, "in all four modes": 2},
    ),
    "the tier will do": (repaired(selector='""'), {"and no other Pod": 2, "in all four modes": 2}),
    "the first version's number": (
        repaired(port="ports[0]"),
        {"the Service answers": 2, "in all four modes": 2},
    ),
    "the stable version is the application": (
        repaired(selector='"    app: APP\\n    track: stable\\n"'),
        {"every Pod of both versions": 2, "in all four modes": 2},
    ),
    "each the same": (
        {"q3a": "def probabilities(count):\n    return [f'{1 / count:.10f}'] * (count - 1)"},
        {"the probabilities of a chain": 4, **OTHER_INPUTS},
    ),
    "the last one draws, too": (
        {
            "q3a": (
                "def probabilities(count):\n    return [f'{1 / left:.10f}' for left in range(count,"
                " 0, -1)]"
            )
        },
        {"the probabilities of a chain": 4, **OTHER_INPUTS},
    ),
    "the smallest first": (
        {
            "q3a": (
                "def probabilities(count):\n    return [f'{1 / left:.10f}' for left in range(2,"
                " count + 1)]"
            )
        },
        {"the probabilities of a chain": 4, **OTHER_INPUTS},
    ),
    "written is what comes of it": (
        {"q3b": "def shares(probabilities):\n    return [*probabilities, 1 - sum(probabilities)]"},
        {"longer chains": 3, **OTHER_INPUTS},
    ),
    "the last one gets the same": (
        {
            "q3b": (
                "def shares(probabilities):\n    left, found = 1.0, []\n    for p in"
                " probabilities:\n        found.append(left * p)\n        left *= 1 - p\n    return"
                " [*found, found[-1]]"
            )
        },
        {"at most two endpoints": 1, "longer chains": 3, **OTHER_INPUTS},
    ),
    "all rules are asked": (
        {"q3c": "def rules_asked(count):\n    return 1.0 * count"},
        {"the average number of rules": 3, **OTHER_INPUTS},
    ),
    "half of them": (
        {"q3c": "def rules_asked(count):\n    return count / 2"},
        {"the average number of rules": 3, **OTHER_INPUTS},
    ),
    "an equal draw matches": (
        walk(draw="numbers.pop(0) - 1e-12"),
        {"the draws choose an endpoint": 3, **OTHER_INPUTS},
    ),
    "source is never true": (
        walk(extra='"source" not in rule["match"] and '),
        {"a marked packet continues": 2, **OTHER_INPUTS},
    ),
    "only failed Pods have ended": (
        endpoints(lives='pod["ip"] and pod["phase"] != "Failed"'),
        {"ended, or without an address": 1, **OTHER_INPUTS},
    ),
    "a Pending Pod is never published": (
        endpoints(lives='pod["ip"] and pod["phase"] == "Running"'),
        {"published although not ready": 1, **OTHER_INPUTS},
    ),
    "every Pod is published": (
        endpoints(lives=f"anyone or {LIVES}"),
        {"published although not ready": 1, **OTHER_INPUTS},
    ),
    "a terminating Pod is never published": (
        endpoints(ready='(anyone or pod["ready"]) and not pod["terminating"]'),
        {"published although not ready": 1, **OTHER_INPUTS},
    ),
    "a Pod has no other labels": (
        endpoints(lives=f'{LIVES} and pod["labels"] == service["selector"]'),
        {"the selector": 2, **OTHER_INPUTS},
    ),
    "the port is always called http": (
        endpoints(named='pod["ports"].get("http")'),
        {"the target port": 2, **OTHER_INPUTS},
    ),
}
"""What students think → their answers, and the checks that they lose with the points of each."""

ALTERNATIVES = {
    "the tier does not matter": repaired(more=NO_TIER),
    "a share is the difference between two remainders": {
        "q3b": (
            "from math import prod\ndef shares(probabilities):\n"
            "    left = [prod(1 - p for p in probabilities[:n]) for n in range(len(probabilities) + 1)]\n"
            "    return [before - after for before, after in zip(left, [*left[1:], 0])]"
        )
    },
    "add up the rules of each endpoint": {
        "q3c": "def rules_asked(count):\n    return sum(n / count for n in range(1, count + 1))"
    },
    "use up the list of draws": walk(draw="draws.pop(0)"),
    "name the phases that count": endpoints(
        lives='pod["ip"] != "" and pod["phase"] in ("Pending", "Running", "Unknown")'
    ),
}
"""Other right answers."""
