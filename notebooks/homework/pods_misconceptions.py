"""What students believe about Pods, and the checks that it costs them.
`homework release pods --check` tries them.
"""

PROBED = """
scene = given["q1"]
slowest, busy, port = scene["starts"][1], scene["busy"], scene["port"]
probed = scene["manifest"]
for name, (first, threshold) in {probes}.items():
    probed += f"        {{name}}Probe:\\n          {handler}:\\n            port: {{port}}\\n          periodSeconds: 1\\n"
    probed += f"          initialDelaySeconds: {{first}}\\n          failureThreshold: {{threshold}}\\n"
"""
STARTUP, LIVENESS, READINESS = (
    '"startup": (0, slowest + 3)',
    '"liveness": (0, busy + 2)',
    '"readiness": (0, 1)',
)
RARELY = """
probed += f"        readinessProbe: {{httpGet: {{port: {port}}}, periodSeconds: 5, failureThreshold: 1}}\\n"
"""
CAUSES = """
causes, limit = "", int(given["q2"]["manifest"].partition("memory: ")[2].partition("Mi")[0])
for pod, text in given["q2"]["seen"].items():
    rows = [line.split() for line in text.splitlines()[2:]]
    status, ages = [row[2] for row in rows], [int(row[-1].removesuffix("s")) for row in rows]
    after = status.index("Running") + 1
    if after == len(rows):
        causes += f"image {{pod}}:1: fails {{status.count('ErrImagePull')}} times\\n"
        continue
    age = ages[after]
    if status[after] == "OOMKilled":
        causes += f"{{pod}}: {full}\\n"
    elif status[after] in ("Error", "Completed"):
        causes += f"{{pod}}: exits {{int(status[after] == 'Error')}} at {{age}}s\\n"
    elif rows[after][1] == "1/1":
        causes += f"{{pod}}: {hung}\\n"
    else:
        causes += f"{{pod}}: {unready}\\n"
"""
RIGHT_CAUSES = {
    "full": "leaks {limit // age}Mi/s",
    "hung": "hangs at {age - 6}s",
    "unready": "is unready from {age - 4}s to {ages[after + 1]}s",
}
SIZE = """
def size(measured, lasts):
    (first, cpu, before), *_, (last, _, after) = measured
    memory = after + (after - before) / (last - first) * (lasts - last)
    return {returned}
"""


def probed(*probes: str, port: str = "", handler: str = "httpGet") -> dict[str, str]:
    """An answer to 1 with other probes, or other questions."""
    text = PROBED.format(probes=f"{{{', '.join(probes)}}}", handler=handler)
    return {"q1": text.replace('scene["port"]', port) if port else text}


def caused(**wrong: str) -> dict[str, str]:
    """An answer to 2a with another explanation for one of the Pods."""
    return {"q2a": CAUSES.format(**RIGHT_CAUSES | wrong)}


def sized(returned: str) -> dict[str, str]:
    """An answer to 3 with another idea of what is needed."""
    return {"q3": SIZE.format(returned=returned)}


START: dict[str, float] = {"a slow start is allowed, but not forever": 5}
HUNG: dict[str, float] = {"a hung application is restarted, a busy one is not": 4}
BUSY: dict[str, float] = {"a busy application gets no requests": 3}
ROLLOUT: dict[str, float] = {"a rollout loses no request": 1}
UNSEEN = "all rules, on other inputs"
SIZES: dict[str, float] = {"the memory request": 4, "the memory limit": 4, UNSEEN: 2}

MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = {
    "readiness is enough": (probed(READINESS), {**START, **HUNG, **BUSY}),
    "an initial delay is a startup probe": (
        probed('"liveness": (slowest, busy + 2)', READINESS),
        START,
    ),
    "three failures are enough": (
        probed(STARTUP, '"liveness": (0, 3)', READINESS),
        {**HUNG, **BUSY},
    ),
    "who is alive is ready": (probed(STARTUP, LIVENESS), BUSY),
    "every five seconds is often enough": ({"q1": probed(STARTUP, LIVENESS)["q1"] + RARELY}, BUSY),
    "an open port is an answer": (
        probed(STARTUP, LIVENESS, READINESS, handler="tcpSocket"),
        {**START, **HUNG, **BUSY},
    ),
    "the Service's port": (
        probed(STARTUP, LIVENESS, READINESS, port="80"),
        {**ROLLOUT, **START, **HUNG, **BUSY},
    ),
    "a leak is a crash": (
        caused(full="exits 137 at {age}s"),
        {"the first Pod": 1, "the first Pod with other settings": 1},
    ),
    "it has used much from the beginning": (
        caused(full="uses {limit * 3 // 4}Mi, leaks {limit * 256 // age}Ki/s"),
        {"the first Pod with other settings": 1},
    ),
    "every restart is a crash": (
        caused(hung="exits 1 at {age - 1}s"),
        {"the third Pod": 1, "the third Pod with other settings": 1},
    ),
    "who is not ready starts again": (
        caused(unready="exits 1 at {age - 2}s"),
        {"the fourth Pod": 1, "the fourth Pod with other settings": 1},
    ),
    "a Pod that recovers needs no explanation": (
        caused(unready="uses 1Mi"),
        {"the fourth Pod": 1, "the fourth Pod with other settings": 1},
    ),
    "what it uses today": (
        sized('{"requests": {"cpu": f"{cpu}m", "memory": f"{after}Mi"}}'),
        SIZES,
    ),
    "requests are limits": (
        sized('{"requests": {"cpu": f"{cpu}m", "memory": f"{memory + 5:.0f}Mi"}}'),
        {"the memory limit": 4, UNSEEN: 2},
    ),
    "twice as much is safe": (
        sized(
            '{"requests": {"cpu": f"{cpu}m", "memory": f"{2 * memory:.0f}Mi"}, "limits": {"memory":'
            ' f"{2 * memory:.0f}Mi"}}'
        ),
        SIZES,
    ),
    "limits are enough": (
        sized(
            '{"requests": {"cpu": "1m", "memory": "1Mi"}, "limits": {"memory": f"{memory +'
            ' 5:.0f}Mi"}}'
        ),
        {"the CPU request": 2, "the memory request": 4, UNSEEN: 2},
    ),
}
"""What students think → their answers, and the checks that they lose with the points of each."""

ALTERNATIVES = {
    "the first probe after the fastest start": probed(
        '"startup": (slowest - 12, 15)', LIVENESS, READINESS
    ),
    "more patience": probed(
        '"startup": (0, slowest + 5)', '"liveness": (0, busy + 4)', '"readiness": (0, 2)'
    ),
    "it hangs a second later": caused(hung="hangs at {age - 5}s"),
    "a tenth more than it needs": sized(
        '{"requests": {"cpu": f"{cpu}m", "memory": f"{1.1 * memory:.0f}Mi"},'
        ' "limits": {"memory": f"{1.1 * memory:.0f}Mi"}}'
    ),
    "only limits, in cores and bytes": sized(
        '{"limits": {"cpu": cpu / 1000, "memory": int(1.05 * memory * 2**20)}}'
    ),
    "request what it needs, and allow a little more": sized(
        '{"requests": {"cpu": f"{cpu}m", "memory": f"{memory + 1:.0f}Mi"},'
        ' "limits": {"memory": f"{1.1 * memory:.0f}Mi"}}'
    ),
}
"""Other right answers."""

COPIED = {
    "q1": (
        probed(STARTUP, LIVENESS, READINESS)["q1"].replace(
            'given["q1"]',
            '{**other["q1"], "manifest": given["q1"]["manifest"], "port": given["q1"]["port"]}',
        )
    )
}
"""What it looks like to copy only the numbers: grade_id → an answer, which knows the other
student's `given` as `other`.
"""
