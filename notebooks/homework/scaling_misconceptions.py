"""What students believe about scaling and about disks, and the checks that it costs them.
`homework release scaling --check` tries them.
"""

SUM = """
rule, counts = given["q1"], []
for pods, uses in rule["seen"]:
    share = 100 * uses / rule["requests"] / rule["target"]
    {steps}
"""
ROUNDED = "wanted = pods if 0.9 <= share <= 1.1 else -int(-pods * share // 1)"
BOUNDED = 'counts.append(min(wanted, rule["most"], 2 * pods))'
RULE = """
scene = given["q2"]
limit, requests = (int(scene[name].removesuffix("m")) for name in ("limit", "requests"))
busy = scene["rush"] * scene["takes"] / limit
least, most, target, window = {numbers}
rule = scene["manifest"].replace("minReplicas: 2", f"minReplicas: {{least:.0f}}").replace("maxReplicas: 10", f"maxReplicas: {{most:.0f}}")
rule = rule.replace("averageUtilization: 80", f"averageUtilization: {{target:.0f}}")
rule += f"  behavior:\\n    scaleDown:\\n      stabilizationWindowSeconds: {{window}}\\n"
"""
LEAST, MOST = '(scene["starts"] + 35) / 150 * busy + 1', "0.95 * busy + 1"
TARGET, WINDOW = "50 * limit / requests", 'scene["pause"] + 30'
DATABASE = """
scene = given["q3"]
head, _, volumes = scene["manifest"].partition("      volumes:\\n")
volume = volumes.split()[2]
local, network = (text.split()[0] for text in scene["files"]["classes.yaml"].split("name: ")[1:3])
scaled, tolerations, disks = {parts}
kept = head.replace("whenScaled: Delete", f"whenScaled: {{scaled}}")
kept = kept.replace("      tolerations:\\n      - operator: Exists\\n", tolerations) + disks
"""
DAEMONS = """
def daemons(selector, tolerated, nodes):
    return sorted(
        node["name"]
        for node in nodes
        if selector.items() <= node["labels"].items() and not [key for key, effect in node["taints"].items() if {away}]
    )
"""
SOFT, TROUBLE = 'effect != "PreferNoSchedule"', 'not key.startswith("node.kubernetes.io/")'
PLACED = """
scene = given["q4"]
key, value = scene["label"]
selector = f"      nodeSelector:\\n        {{key}}: {{value}}\\n"
toleration = f"      - key: {{scene['taint']}}\\n        operator: Exists\\n"
update = "  updateStrategy:\\n    rollingUpdate:\\n      maxSurge: 1\\n      maxUnavailable: 0\\n"
placed = scene["manifest"].replace("      containers:", {rules} + "      containers:").replace("  template:", {update} + "  template:")
"""
STAYS, NONE = '"Retain"', '""'
CLAIM = """f'''  volumeClaimTemplates:
  - metadata:
      name: {volume}
    spec:
      storageClassName: {%s}
      accessModes: [ReadWriteOnce]
      resources:
        requests:
          storage: 1Gi
'''"""
NETWORK = CLAIM % "network"


def summed(*steps: str) -> dict[str, str]:
    """An answer to 1 with another sum."""
    return {"q1": SUM.format(steps="\n    ".join(steps))}


def ruled(
    least: str = LEAST, most: str = MOST, target: str = TARGET, window: str = WINDOW
) -> dict[str, str]:
    """An answer to 2a with other numbers."""
    return {"q2a": RULE.format(numbers=f"{least}, {most}, {target}, {window}")}


def stored(scaled: str = STAYS, tolerations: str = NONE, disks: str = NETWORK) -> dict[str, str]:
    """An answer to 3 with other disks."""
    return {"q3": DATABASE.format(parts=f"{scaled}, {tolerations}, {disks}")}


def placed(
    rules: str = 'selector + "      tolerations:\\n" + toleration', update: str = "update"
) -> dict[str, str]:
    """An answer to 4b with other rules."""
    return {"q4b": PLACED.format(rules=rules, update=update)}


KNOWN, HOUR, FASTER = "the day that you know", "a rush at a different hour", "a faster rush"
DAYS: dict[str, float] = {KNOWN: 4, HOUR: 4, FASTER: 4}
EVERYWHERE: dict[str, float] = {
    "it runs on the right nodes": 2,
    "and on the right ones that join later": 2,
}
UNSEEN = "all rules, on other inputs"
DELETED, SCALED, NODE = "its Pod is deleted", "fewer Pods, then more", "its node fails"

MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = {
    "a part of a Pod is none": (
        summed("wanted = pods if 0.9 <= share <= 1.1 else int(pods * share)", BOUNDED),
        {"a part of a Pod": 1, "too many": 1},
    ),
    "every difference counts": (
        summed("wanted = -int(-pods * share // 1)", BOUNDED),
        {"close enough": 1},
    ),
    "as many as it takes, at once": (
        summed(ROUNDED, 'counts.append(min(wanted, rule["most"]))'),
        {"far too few": 1},
    ),
    "one Pod at a time": (
        summed("counts.append(pods + (share > 1.1) - (share < 0.9))"),
        {"a part of a Pod": 1, "far too few": 1, "too many": 1, "more than allowed": 1},
    ),
    "the usual numbers fit": ({"q2a": 'rule = given["q2"]["manifest"]'}, DAYS),
    "as many Pods as the rush needs, all day long": (
        ruled(least="busy + 1", most="busy + 1"),
        DAYS,
    ),
    "who is not needed goes at once": (ruled(window="0"), DAYS),
    "a full Pod is a good Pod": (ruled(target="95 * limit / requests"), DAYS),
    "a volume is a disk": (
        stored(disks='"      volumes:\\n" + volumes'),
        {DELETED: 2, SCALED: 3, NODE: 4},
    ),
    "the default class will do": (stored(disks=CLAIM % "local"), {NODE: 4}),
    "a folder of the node is a disk": (
        stored(
            disks='"      volumes:\\n" + volumes.replace("emptyDir: {}", "hostPath: {path: /mnt}")'
        ),
        {NODE: 4},
    ),
    "who tolerates everything is safe": (
        stored(tolerations='"      tolerations:\\n      - operator: Exists\\n"'),
        {NODE: 4},
    ),
    "a claim stays whatever the policy says": (stored(scaled='"Delete"'), {SCALED: 3}),
    "every taint keeps Pods away": (
        {"q4a": DAEMONS.format(away=f"key not in tolerated and {TROUBLE}")},
        {"a taint can be a mere preference": 0.8, UNSEEN: 0.8},
    ),
    "a drained node loses its collector": (
        {"q4a": DAEMONS.format(away=f"key not in tolerated and {SOFT}")},
        {"a node that is cordoned or in trouble": 0.8, UNSEEN: 0.8},
    ),
    "a toleration sends a Pod to a node": (
        placed(rules='"      tolerations:\\n" + toleration'),
        EVERYWHERE,
    ),
    "a collector tolerates everything": (
        placed(rules='selector + "      tolerations:\\n      - operator: Exists\\n"'),
        EVERYWHERE,
    ),
    "a label is enough": (placed(rules="selector"), EVERYWHERE),
    "a DaemonSet is updated like a Deployment": (
        placed(update='""'),
        {"an update leaves no gap": 2},
    ),
}
"""What students think → their answers, and the checks that they lose with the points of each."""

AFFINITY = """f'''      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - {{key: {key}, operator: In, values: [{value}]}}
'''"""
ALTERNATIVES = {
    "exact percentages": summed(ROUNDED, BOUNDED),
    "one more Pod in the rush": ruled(most=f"{MOST} + 1"),
    "a disk for a single Pod": stored(disks=NETWORK.replace("ReadWriteOnce", "ReadWriteOncePod")),
    "an affinity instead of a selector": placed(
        rules=f'{AFFINITY} + "      tolerations:\\n" + toleration'
    ),
    "update all nodes at once": placed(update='update.replace("maxSurge: 1", "maxSurge: 100%")'),
}
"""Other right answers."""

COPIED = {
    "q2a": (
        ruled()["q2a"].replace(
            'given["q2"]', '{**other["q2"], "manifest": given["q2"]["manifest"]}'
        )
    )
}
"""What it looks like to copy only the numbers: grade_id → an answer, which knows the other
student's `given` as `other`.
"""
