"""What students believe about Kubernetes' scheduler, and the checks that it costs them.
`homework release scheduler --check` tries them.
"""

REASONS = """
def reasons(pod, node):
    def bears(toleration, taint):
        if toleration.get("key", "") not in ("", taint["key"]) or toleration.get("effect", {effect}) not in ("", taint["effect"]):
            return False
        return {bears}

    found = []
    {cordon}
    hard = [taint for taint in node["taints"] if {hard}]
    if not all(any(bears(toleration, taint) for toleration in pod["tolerations"]) for taint in hard):
        found.append("node(s) had untolerated taint(s)")
    if any(node["labels"].get(key) != value for key, value in pod["nodeSelector"].items()):
        found.append("node(s) didn't match Pod's node affinity/selector")
    there, held = node["allocatable"], node["requested"]
    lacking = ["Too many pods"] if held["pods"] + 1 > there["pods"] else []
    lacking += [f"Insufficient {{name}}" for name, amount in pod["requests"].items() if amount {more} there[name] - held[name]]
    {returned}
"""
BEARS = (
    'toleration.get("operator", "Equal") == "Exists" or toleration.get("value", "") =='
    ' taint["value"]'
)
CORDON = 'found += ["node(s) were unschedulable"] if node["unschedulable"] else []'
FIRST = "return found[:1] or lacking"
MESSAGE = """
def message(found):
    told = [reason for reasons in found.values() for reason in {reasons}]
    parts = [f"{{told.count(reason)}} {{reason}}" for reason in sorted(sorted(set(told)), {order})]
    return f"0/{{len(found)}} nodes are available: {{', '.join(parts)}}."
"""
PASSES = """
def passes(pod, nodes):
    {begin}
    free = [count - used for count, used in zip(nodes["gpus"], nodes["gpus_used"])]
    return [left {more} pod["gpus"] and (not pod["models"] or model in pod["models"]) for left, model in zip(free, nodes["model"])]
"""
KEPT = 'if not pod["gpus"]:\n        return [count == 0 for count in nodes["gpus"]]'
STRETCHED = """
def normalize(scores, reverse):
    low, high = min(scores), max(scores)
    found = [100 * (each - low) // (high - low) if high > low else (100 if high else 0) for each in scores]
    return [100 - each for each in found] if reverse else found
"""
TURNED_FIRST = """
def normalize(scores, reverse):
    high = max(scores)
    turned = [high - each if reverse else each for each in scores]
    return [100 * each // high if high else (100 if reverse else 0) for each in turned]
"""
NOTHING = """
def normalize(scores, reverse):
    high = max(scores)
    found = [100 * each // high if high else 0 for each in scores]
    return [100 - each for each in found] if reverse and high else found
"""
SCORE = """
def score(pod, nodes):
    found = []
    for gpus, gpus_used, cpu, cpu_used in zip(nodes["gpus"], nodes["gpus_used"], nodes["cpu"], nodes["cpu_used"]):
        shares = [(1, {cpu}), (3, {gpu})]
        {drop}
        found.append({mean})
    return found
"""
DROP = 'shares = shares if pod["gpus"] else shares[:1]'
MEAN = "sum(weight * share for weight, share in shares) // sum(weight for weight, _ in shares)"
GPU, CPU = '100 * (gpus_used + pod["gpus"]) // max(gpus, 1)', '100 * (cpu_used + pod["cpu"]) // cpu'
MENDED = """
scene = given["q1c"]
right = next(key for node in scene["nodes"] for key, value in node["labels"].items() if value == "ssd")
wrong = next(line for line in scene["manifest"].splitlines() if line.endswith(": ssd"))
mended = scene["manifest"].replace(wrong, "    {selector}".replace("RIGHT", right)).replace("operator: Equal", "operator: {operator}")
line = "    value: {value}\\n".replace("OWNER", scene["owner"]) if "{value}" else ""
mended = mended.replace("    value: team-" + scene["owner"] + "\\n", line)
"""
TOLERATION = "  - key: dedicated\n    operator: Equal\n    value: OWNER\n    effect: NoSchedule\n"
ALLOWED = """
def allowed(counts, max_skew, matches_itself, min_domains):
    emptiest = {emptiest}
    return sorted(zone for zone, count in counts.items() if {skew})
"""
EMPTIEST, SKEW = (
    "min(counts.values()) if len(counts) >= min_domains else 0",
    "count + matches_itself - emptiest <= max_skew",
)
SPREAD = """
wishes = '''      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: {when}
        labelSelector: {{matchLabels: {{{selector}}}}}
{more}'''.replace("APP", given["q3b"]["app"])
spread = given["q3b"]["manifest"].replace("      containers:", wishes + "      containers:")
"""
ALONE = """      affinity:
        podAntiAffinity:
          {must}
            topologyKey: kubernetes.io/hostname
            labelSelector: {{matchLabels: {{app: APP}}}}
"""
MUST = "requiredDuringSchedulingIgnoredDuringExecution:\n          -"
OVER_NODES = """      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
        labelSelector: {{matchLabels: {{app: APP}}}}
"""


def reasons(
    *,
    bears: str = BEARS,
    cordon: str = CORDON,
    hard: str = 'taint["effect"] != "PreferNoSchedule"',
    more: str = ">",
    returned: str = FIRST,
    effect: str = '""',
) -> dict[str, str]:
    """An answer to 1a with another idea of who refuses, and who speaks."""
    return {
        "q1a": REASONS.format(
            bears=bears, cordon=cordon, hard=hard, more=more, returned=returned, effect=effect
        )
    }


def message(
    reasons: str = "reasons", order: str = "key=lambda reason: str(told.count(reason))"
) -> dict[str, str]:
    """An answer to 1b with another idea of what is counted, and how it is sorted."""
    return {"q1b": MESSAGE.format(reasons=reasons, order=order)}


def mended(
    value: str = "OWNER", *, operator: str = "Equal", selector: str = "RIGHT: ssd"
) -> dict[str, str]:
    """An answer to 1c with other wishes."""
    return {"q1c": MENDED.format(value=value, operator=operator, selector=selector)}


def changed(old: str, new: str) -> dict[str, str]:
    """The right answer to 1c, and in it something else; OWNER is the pod's team."""
    return {
        "q1c": (
            f"{mended()['q1c']}mended = mended.replace({old!r}.replace('OWNER', scene['owner']),"
            f" {new!r})\n"
        )
    }


def score(gpu: str = GPU, cpu: str = CPU, mean: str = MEAN, drop: str = DROP) -> dict[str, str]:
    """An answer to 2b with another formula."""
    return {"q2b": SCORE.format(gpu=gpu, cpu=cpu, mean=mean, drop=drop)}


def allowed(emptiest: str = EMPTIEST, skew: str = SKEW) -> dict[str, str]:
    """An answer to 3a with another idea of skew."""
    return {"q3a": ALLOWED.format(emptiest=emptiest, skew=skew)}


def spread(
    when: str = "DoNotSchedule", selector: str = "app: APP", more: str = ALONE, must: str = MUST
) -> dict[str, str]:
    """An answer to 3b with other wishes."""
    return {"q3b": SPREAD.format(when=when, selector=selector, more=more.format(must=must))}


def repaired(*pairs: tuple[str, str]) -> dict[str, str]:
    """An answer to 3c that replaces these texts."""
    lines = [
        f"repaired = repaired.replace({old!r}, {new!r}.replace('CACHE', given['q3c']['cache']))"
        for old, new in pairs
    ]
    return {"q3c": "\n".join(['repaired = given["q3c"]["manifest"]', *lines])}


NOT_SPOT = ("operator: In", "operator: NotIn")
SAME_ZONE = ("topologyKey: kubernetes.io/hostname", "topologyKey: topology.kubernetes.io/zone")
CACHE = ("-cach\n", "-cache\n")
NO_WISH = """
import yaml
document = yaml.safe_load(given["{question}"]["manifest"])
pod = document["spec"].get("template", document)["spec"]
for wish in ("nodeSelector", "affinity", "tolerations"):
    pod.pop(wish, None)
{name} = yaml.safe_dump(document)
"""
ALL_OF_1C: dict[str, float] = {
    "it is scheduled": 3,
    "not on other teams' nodes": 1,
    "not on nodes in maintenance": 1,
    "not without an SSD": 1,
}
ALL_OF_3C: dict[str, float] = {
    "all four run": 2,
    "never on spot machines": 1,
    "only in zones with the cache": 1,
    "the rules hold after the cache has moved": 1,
}

OTHER_INPUTS = {"all rules, on other inputs": 1}
MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = {
    "room must be left": (
        reasons(more=">="),
        {"resources": 2, **OTHER_INPUTS},
    ),
    "one reason is enough": (
        reasons(returned="return (found + lacking)[:1]"),
        {"resources": 2, **OTHER_INPUTS},
    ),
    "everybody speaks": (
        reasons(returned="return found + lacking"),
        {"all four filters, in order": 2, **OTHER_INPUTS},
    ),
    "every taint refuses": (
        reasons(hard="True"),
        {"taints": 1, "all four filters, in order": 2, **OTHER_INPUTS},
    ),
    "the key is enough": (reasons(bears="True"), {"tolerations with Equal": 1, **OTHER_INPUTS}),
    "a value must always be equal": (
        reasons(bears='toleration.get("value", "") == taint["value"]'),
        {"tolerations with Exists": 1, **OTHER_INPUTS},
    ),
    "no effect means no effect": (
        reasons(effect='"none"'),
        {"tolerations with Equal": 1, "tolerations with Exists": 1, **OTHER_INPUTS},
    ),
    "cordoned nodes are like others": (
        reasons(cordon="pass"),
        {"all four filters, in order": 2, **OTHER_INPUTS},
    ),
    "sorted by number": (
        message(order="key=told.count, reverse=True"),
        {
            "one reason per node": 1,
            "several reasons per node": 1,
            "counts with two digits": 1,
            **OTHER_INPUTS,
        },
    ),
    "sorted by reason": (
        message(order="key=str"),
        {
            "one reason per node": 1,
            "several reasons per node": 1,
            "counts with two digits": 1,
            **OTHER_INPUTS,
        },
    ),
    "a node counts once": (
        message(reasons="reasons[:1]"),
        {"several reasons per node": 1, **OTHER_INPUTS},
    ),
    "tolerate everything": (
        changed(TOLERATION, "  - operator: Exists\n"),
        {"not on other teams' nodes": 1, "not on nodes in maintenance": 1},
    ),
    "tolerate whoever it is dedicated to": (
        mended("", operator="Exists"),
        {"not on other teams' nodes": 1},
    ),
    "no selector is a right selector": (mended(selector="kubernetes.io/os: linux"), ALL_OF_1C),
    "who wishes nothing gets a node": (
        {"q1c": NO_WISH.format(question="q1c", name="mended")},
        ALL_OF_1C,
    ),
    "only the taint was wrong": (mended(selector="disktype: ssd"), ALL_OF_1C),
    "ask for less": (changed("cpu: 500m", "cpu: 1m"), ALL_OF_1C),
    "name the node": (changed("spec:\n", "spec:\n  nodeName: node-1\n"), ALL_OF_1C),
    "one must be left": (
        {"q2a": PASSES.format(begin=KEPT, more=">")},
        {"enough free GPUs": 2, "the right model": 2, **OTHER_INPUTS},
    ),
    "without GPUs anywhere": (
        {"q2a": PASSES.format(begin="", more=">=")},
        {"a Pod without GPUs": 1, **OTHER_INPUTS},
    ),
    "any model": (
        {"q2a": PASSES.format(begin=KEPT, more=">=").replace('model in pod["models"]', "True")},
        {"the right model": 2, **OTHER_INPUTS},
    ),
    "spread, do not pack": (
        score(gpu=f"100 - {GPU}", cpu=f"100 - {CPU}"),
        {"GPUs and CPU": 4, "a Pod without GPUs": 2, **OTHER_INPUTS},
    ),
    "rounded once": (
        score(
            gpu='100 * (gpus_used + pod["gpus"]) / max(gpus, 1)',
            cpu='100 * (cpu_used + pod["cpu"]) / cpu',
            mean=f"int({MEAN})",
        ),
        {"GPUs and CPU": 4, **OTHER_INPUTS},
    ),
    "both alike": (
        score(mean="sum(share for _, share in shares) // len(shares)"),
        {"GPUs and CPU": 4, **OTHER_INPUTS},
    ),
    "fractions": (
        score(mean=MEAN.replace("//", "/")),
        {"GPUs and CPU": 4, **OTHER_INPUTS},
    ),
    "what is not asked for counts": (
        score(drop="pass"),
        {"a Pod without GPUs": 2, **OTHER_INPUTS},
    ),
    "the lowest is 0": (
        {"q2c": STRETCHED},
        {"the highest count is 100": 1, "reversed": 1, **OTHER_INPUTS},
    ),
    "turned before it is rounded": ({"q2c": TURNED_FIRST}, {"reversed": 1, **OTHER_INPUTS}),
    "nothing stays nothing": ({"q2c": NOTHING}, {"counts of 0": 1}),
    "the new pod does not count": (
        allowed(skew="count - emptiest <= max_skew"),
        {"the skew": 2, "the minimum number of zones": 2, **OTHER_INPUTS},
    ),
    "the new pod always counts": (
        allowed(skew="count + 1 - emptiest <= max_skew"),
        {"a Pod that does not match the selector": 1, **OTHER_INPUTS},
    ),
    "just as far is too far": (
        allowed(skew="count + matches_itself - emptiest < max_skew"),
        {
            "the skew": 2,
            "a Pod that does not match the selector": 1,
            "the minimum number of zones": 2,
            **OTHER_INPUTS,
        },
    ),
    "how many zones there are does not matter": (
        allowed(emptiest="min(counts.values())"),
        {"the minimum number of zones": 2, **OTHER_INPUTS},
    ),
    "a preference will do": (
        spread(when="ScheduleAnyway"),
        {
            "all six run, evenly spread": 2,
            "a full zone makes the others wait": 3,
            "other Pods do not count": 1,
        },
    ),
    "a selector of the tier": (spread(selector="tier: web"), {"other Pods do not count": 1}),
    "nodes are not asked about": (spread(more=""), {"never two on the same node": 2}),
    "spread over nodes is never two": (spread(more=OVER_NODES), {"never two on the same node": 2}),
    "rather not on one node": (
        spread(
            more=ALONE.replace("            topology", "              topology").replace(
                "            label", "              label"
            ),
            must=(
                "preferredDuringSchedulingIgnoredDuringExecution:\n          - weight: 100\n       "
                "     podAffinityTerm:"
            ),
        ),
        {"never two on the same node": 2},
    ),
    "more replicas bring more spread": (
        {"q3b": spread()["q3b"] + "spread = spread.replace('replicas: 6', 'replicas: 3')\n"},
        {
            "all six run, evenly spread": 2,
            "never two on the same node": 2,
            "a full zone makes the others wait": 3,
            "other Pods do not count": 1,
        },
    ),
    "spot machines are machines": (
        repaired(("[spot]", "[spot, reserved]"), SAME_ZONE, CACHE),
        {"never on spot machines": 1, "the rules hold after the cache has moved": 1},
    ),
    "the operator was right": (
        repaired(SAME_ZONE, CACHE),
        {"never on spot machines": 1, "the rules hold after the cache has moved": 1},
    ),
    "beside it is on its node": (
        repaired(NOT_SPOT, CACHE),
        {
            "all four run": 2,
            "never on spot machines": 1,
            "only in zones with the cache": 1,
            "the rules hold after the cache has moved": 1,
        },
    ),
    "only the key was wrong": (repaired(NOT_SPOT, SAME_ZONE), ALL_OF_3C),
    "who wishes nothing runs": (
        {"q3c": NO_WISH.format(question="q3c", name="repaired")},
        ALL_OF_3C,
    ),
    "away with the affinity": (
        repaired(NOT_SPOT, SAME_ZONE, CACHE, ("podAffinity:", "podAntiAffinity:")),
        {"only in zones with the cache": 1, "the rules hold after the cache has moved": 1},
    ),
    "only NoSchedule rejects": (
        reasons(hard='taint["effect"] == "NoSchedule"'),
        {
            "taints": 1,
            "tolerations with Equal": 1,
            "tolerations with Exists": 1,
            "all four filters, in order": 2,
            **OTHER_INPUTS,
        },
    ),
    "only the first taint counts": (
        reasons(hard='taint is node["taints"][0] and taint["effect"] != "PreferNoSchedule"'),
        {
            "taints": 1,
            "tolerations with Equal": 1,
            "tolerations with Exists": 1,
            "all four filters, in order": 2,
            **OTHER_INPUTS,
        },
    ),
    "the default operator is Exists": (
        reasons(bears=BEARS.replace("Equal", "Exists")),
        {"tolerations with Equal": 1, **OTHER_INPUTS},
    ),
    "no value means every value": (
        reasons(bears=BEARS.replace('""', 'taint["value"]')),
        {"tolerations with Equal": 1, **OTHER_INPUTS},
    ),
    "the default effect is NoSchedule": (
        reasons(effect='"NoSchedule"'),
        {"tolerations with Equal": 1, "tolerations with Exists": 1, **OTHER_INPUTS},
    ),
    "labels are checked before taints": (
        reasons(returned='return found[:1] if node["unschedulable"] else found[-1:] or lacking'),
        {"all four filters, in order": 2, **OTHER_INPUTS},
    ),
    "the smallest count first": (
        message(order="key=told.count"),
        {"counts with two digits": 1, **OTHER_INPUTS},
    ),
    "as many zones as minDomains are too few": (
        allowed(emptiest=EMPTIEST.replace(">=", ">")),
        {"the minimum number of zones": 2, **OTHER_INPUTS},
    ),
    "preferring other machines avoids spot machines": (
        repaired(
            SAME_ZONE,
            CACHE,
            ("[spot]", "[spot, reserved]"),
            (
                "nodeAffinity:\n",
                "nodeAffinity:\n          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, "
                "preference: {matchExpressions: [{key: lifecycle, operator: NotIn, values: [spot]}]}}]\n",
            ),
        ),
        {"never on spot machines": 1},
    ),
    "only the first toleration of a key counts": (
        {
            "q1a": reasons()["q1a"].replace(
                'for toleration in pod["tolerations"])',
                'for toleration in [one for one in pod["tolerations"] if one["key"] == taint["key"]][:1])',
            )
        },
        {"tolerations with Equal": 1, **OTHER_INPUTS},
    ),
}
"""What students think → their answers, and the checks that they lose with the points of each."""

ALTERNATIVES = {
    "tolerate the taint with every effect": changed("    effect: NoSchedule\n", ""),
    "a selector with both labels": spread(selector="app: APP, tier: web"),
    "name the machines that are not spot machines": {
        "q3c": repaired(SAME_ZONE, CACHE)["q3c"]
        + "\nkinds = {node['labels']['lifecycle'] for node in given['q3c']['nodes']} - {'spot'}"
        + "\nrepaired = repaired.replace('[spot]', str(sorted(kinds)))"
    },
    "shortages in another order": reasons(returned="return found[:1] or tuple(lacking[::-1])"),
    "divide floats, then round down": score(
        gpu='int((gpus_used + pod["gpus"]) / max(gpus, 1) * 100)',
        cpu='int((cpu_used + pod["cpu"]) / cpu * 100)',
    ),
}
"""Other right answers."""
