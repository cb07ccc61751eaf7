"""What students believe about workloads, and the checks that it costs them.
`homework release workloads --check` tries them.
"""

LIMITS = """
def limits(replicas, max_surge, max_unavailable):
    def pods(value, up):
        if isinstance(value, str):
            value = int(value[:-1]) * replicas / 100
        return {round}
    surge, unavailable = pods(max_surge, True), pods(max_unavailable, False)
    if {nobody} and surge == unavailable == 0:
        unavailable = 1
    return [replicas + surge, {least}]
"""
SIZES = """
def sizes(replicas, most, least):
    old, new, ready, found = replicas, 0, 0, [[replicas, 0]]
    while old or new < replicas:
        more = min({more}, replicas - new)
        fewer = min({fewer}, old)
        if more > 0 and {first}:
            new += more
        elif fewer > 0:
            old -= fewer
        elif more > 0:
            new += more
        else:
            ready = new
            continue
        {then}
        found.append([old, new])
    return found
"""
CHOSEN = """
scene = given["q3"]
replicas = next(int(line.split()[1]) for line in scene["manifest"].splitlines() if "replicas:" in line)
_, serves, crashes = (int(word.rstrip("s,")) for word in scene["lines"][-1].split() if word.rstrip("s,").isdigit())
surge, unavailable, careful = scene["cost"] // scene["seconds"], replicas - scene["ready"], crashes - serves + 1
{change}
chosen = scene["manifest"].replace("maxSurge: 25%", f"maxSurge: {{surge}}")
chosen = chosen.replace("maxUnavailable: 25%", f"maxUnavailable: {{unavailable}}")
chosen = chosen.replace("  strategy:", f"  minReadySeconds: {{careful}}\\n  strategy:")
{probe}
"""
PROBE = (
    'chosen += "        readinessProbe:\\n          httpGet:\\n            port: 80\\n         '
    ' periodSeconds: 1\\n"'
)


def limits(**other: str) -> dict[str, str]:
    """An answer to 1a with another idea of rounding."""
    right = {
        "round": "int(-(-value // 1)) if up else int(value)",
        "nobody": "True",
        "least": "max(0, replicas - unavailable)",
    }
    return {"q1a": LIMITS.format(**{**right, **other})}


def sizes(**other: str) -> dict[str, str]:
    """An answer to 1b with another idea of who moves first, and how far."""
    right = {
        "more": "most - old - new",
        "fewer": "old + ready - least",
        "first": "True",
        "then": "pass",
    }
    return {"q1b": SIZES.format(**{**right, **other})}


def mended(*lines: str) -> dict[str, str]:
    """An answer to 2a: kubectl lines, where APP, IMAGE and SIZE are the student's own."""
    text = "\n".join(lines)
    return {
        "q2a": (
            f"mended = {text!r}.replace('APP', given['q2']['app']).replace('IMAGE',"
            " given['q2']['image']).replace('SIZE',"
            " given['q2']['files'][given['q2']['app'] + '.yaml'].split('replicas: ')[1].split()[0])"
        )
    }


def chosen(change: str = "", probe: str = PROBE) -> dict[str, str]:
    """An answer to 3 with other numbers, or without a probe."""
    return {"q3": CHOSEN.format(change=change, probe=probe)}


UNSEEN = "all rules, on other inputs"
ALL_OF_2A: dict[str, float] = {
    "the rollout continues within the rules": 4,
    "all Pods run the image": 3,
    "no user has noticed anything": 3,
}
NOT_DONE: dict[str, float] = {
    "done in time": 2,
    "no request is lost": 3,
    "enough Pods are ready": 2,
    "not too many Pods": 2,
}

MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = {
    "everything is rounded up": (
        limits(round="int(-(-value // 1))"),
        {"maxUnavailable as a percentage": 1, UNSEEN: 1},
    ),
    "everything is rounded down": (
        limits(round="int(value)"),
        {"maxSurge as a percentage": 1, UNSEEN: 1},
    ),
    "a rollout may stand still": (
        limits(nobody="False"),
        {"both settings come to 0": 0.5, UNSEEN: 1},
    ),
    "fewer than none": (
        limits(least="replicas - unavailable"),
        {"more than the number of Pods": 0.5, UNSEEN: 1},
    ),
    "the old ones go first": (
        sizes(first="fewer <= 0"),
        {"room in both directions": 3, UNSEEN: 1},
    ),
    "whoever is there is ready": (
        sizes(fewer="old + new - least"),
        {"room in both directions": 3, UNSEEN: 1},
    ),
    "one by one": (
        sizes(more="min(1, most - old - new)", fewer="min(1, old + ready - least)"),
        {
            "no Pod may be missing": 2,
            "no additional Pod is allowed": 2,
            "room in both directions": 3,
            UNSEEN: 1,
        },
    ),
    "it only has to be started again": (
        mended("kubectl rollout restart deployment/APP"),
        ALL_OF_2A,
    ),
    "back is a repair": (mended("kubectl rollout undo deployment/APP"), ALL_OF_2A),
    "away with it, and anew": (
        mended(
            "kubectl delete deployment APP",
            "kubectl create deployment APP --image=IMAGE --replicas=SIZE",
        ),
        {"no user has noticed anything": 3},
    ),
    "fewer Pods will do": (
        mended(
            "kubectl scale deployment/APP --replicas=2",
            "kubectl set image deployment/APP APP=IMAGE",
        ),
        ALL_OF_2A,
    ),
    "the quota is too small": (
        mended("""kubectl patch quota department -p '{"spec": {"hard": {"pods": "99"}}}'"""),
        ALL_OF_2A,
    ),
    "running is ready": (
        chosen(probe=""),
        {"no request is lost": 3, "a bad version gets stuck": 3},
    ),
    "ready is good": (chosen("careful = 0"), {"a bad version gets stuck": 3}),
    "as much room as you like": (
        chosen("surge, unavailable = replicas, 0"),
        {"not too many Pods": 2},
    ),
    "half of them will do": (
        chosen("surge, unavailable = 0, replicas // 2 + 1"),
        {"enough Pods are ready": 2, "a bad version gets stuck": 3},
    ),
    "better safe than sorry": (chosen("careful = 30"), NOT_DONE),
}
"""What students think → their answers, and the checks that they lose with the points of each."""

ALTERNATIVES = {
    "fractions instead of hundredths": limits(),
    "try every repair at once": mended(
        """kubectl patch deployment APP -p '{"spec": {"paused": false, "strategy":"""
        """ {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}}}'""",
        "kubectl set image deployment/APP APP=IMAGE",
    ),
    "two old Pods go first": mended(
        """kubectl patch deployment APP -p '{"spec": {"strategy":"""
        """ {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 2}}}}'"""
    ),
    "wait a second longer": chosen("careful += 1"),
    "the first probe when the program answers": chosen(
        probe=f'{PROBE}\nchosen += f"          initialDelaySeconds: {{serves}}\\n"'
    ),
}
"""Other right answers."""
