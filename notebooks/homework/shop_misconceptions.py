"""What students believe after the Workloads path, and the checks that it costs them.
`homework release shop --check` tries them.
"""

VALUES = 'shop = given["shop"]\n'
TEMPLATES = {
    "q1": """
running, scheduled, created, desired = (
    f"scale deploy/{{shop}} --replicas={{given[stage] + {extra}}}"
    for stage in ("running", "scheduled", "created", "desired")
)
kubelet, scheduler, manager = (
    "stop kubelet/node-1", "stop kube-scheduler", "stop kube-controller-manager"
)
drill_script = {lines}
""",
    "q2": """
release = [f"label pod {{name}} app=report --overwrite" for name in given["reports"]]
adopt = [f"label pod {{name}} app={{shop}} --overwrite" for name in given["spares"]]
def scale(count):
    return [f"scale rs/{{shop}} --replicas={{count}}"]
servers = given["servers"]
label_script = {lines}
""",
    "q3": """
replicas = given["replicas"]
surge, spare = given["most"] - replicas, replicas - given["fewest"]
strategy = {strategy}
strategy_script = [*{earlier}, f"patch deploy/{{shop}} -p 'spec: {{{{strategy: {{strategy}}}}}}'"]
""",
    "q4": """
kinds = ("emptyDir", "hostPath", "persistentVolumeClaim")
empty, node, disk = (given["pod"].partition(f"\\n    {{kind}}")[0][-1] for kind in kinds)
volumes = dict(zip(given["paths"], {volumes}))
mounts = [{{"name": name, "mountPath": path}} for path, name in volumes.items() if name]
shared = {{"name": volumes[given["shared"]], "mountPath": "/in"}}
pod = given["pod"].replace("[]", str(mounts), 1).replace("[]", str({backup})){edit}
""",
    "q5": """
import json
pause = given["pause"]
container = dict(name="web", readinessProbe={readiness}, livenessProbe={liveness})
patch = dict(spec=dict(template=dict(spec=dict(containers=[container | {container}])), **{spec}))
probe_script = f"patch deploy/{{shop}} -p '{{json.dumps(patch)}}'"
""",
    "q6": """
kept, corrupt = given["kept"], given["corrupt"]
def scale(count):
    return f"scale sts/{{shop}} --replicas={{count}}"
def drop(*ordinals):
    return "delete pvc " + " ".join(f"data-{{shop}}-{{ordinal}}" for ordinal in ordinals)
replace = f"delete pod {{given['member']}}"
claim_script = {lines}
""",
    "q7": """
first, second, third = ({{"key": key, "operator": "Exists"}} for key in given["taints"])
rack = {{"rack": given["rack"]}}
daemon = given["daemon"].replace("maxUnavailable: 1", f"maxUnavailable: {{{batch}}}")
daemon += f"      nodeSelector: {{ {selector} }}\\n      tolerations: {{ {tolerations} }}\\n"
""",
    "q8": """
import json
request = given["request"]
metric = dict(type="Resource", resource=dict(name="cpu", target={target}))
spec = dict(minReplicas={fewest}, maxReplicas={most}, metrics=[metric])
hpa_script = [*{earlier}, f"patch hpa/{{shop}} -p '{{json.dumps(dict(spec=spec))}}'", *{more}]
""",
}
RIGHT = {
    "q1": {
        "extra": "0",
        "lines": "['stop kube-proxy/node-1', running, kubelet, scheduled, scheduler, created, manager, desired]",
    },
    "q2": {"lines": "scale(servers + 2) + adopt + release + scale(servers)"},
    "q3": {
        "strategy": "dict(rollingUpdate=dict(maxSurge=f'{100 * surge // replicas}%', maxUnavailable=f'{100 * spare // replicas + 5}%'))",
        "earlier": "[]",
    },
    "q4": {"volumes": "[None, empty, node, disk]", "backup": "[shared]", "edit": ""},
    "q5": {
        "readiness": "dict(periodSeconds=2, failureThreshold=2)",
        "liveness": "dict(periodSeconds=2, failureThreshold=pause // 2 + 2)",
        "container": "{}",
        "spec": "{}",
    },
    "q6": {"lines": "[drop(corrupt, kept, kept + 1), replace, scale(kept)]"},
    "q7": {"batch": "given['batch']", "selector": "rack", "tolerations": "[first, second]"},
    "q8": {
        "target": "dict(type='Utilization', averageUtilization=40_000 // request)",
        "fewest": "2",
        "most": "given['budget']",
        "earlier": "[]",
        "more": "[]",
    },
}
"""The gaps of a right answer, which differs from the reference solution."""


def answer(question: str, **gaps: str) -> dict[str, str]:
    """Return an answer that is right except in these gaps."""
    return {question: VALUES + TEMPLATES[question].format(**RIGHT[question] | gaps)}


def write_strategy(surge: str, unavailable: str) -> dict[str, str]:
    """Return an answer to question 3 with these limits."""
    limits = f"maxSurge={surge}, maxUnavailable={unavailable}"
    return answer("q3", strategy=f"dict(rollingUpdate=dict({limits}))")


MISCONCEPTIONS = {
    "a stopped component takes back its work": (
        answer("q1", lines="[desired, manager, scheduler, kubelet]"),
        {"the trials": 3, "work waits at each stage": 3},
    ),
    "a ReplicaSet keeps every Pod that it adopts": (
        answer("q2", lines="release + adopt"),
        {"the trials": 4},
    ),
    "a limit that is safe at noon is safe at night": (
        write_strategy("surge", "spare"),
        {"the trials": 5},
    ),
    "the containers of a Pod share their mounts": (
        answer("q4", backup="[]"),
        {"the shared directory": 2},
    ),
    "a liveness probe keeps customers away": (
        answer("q5", readiness="dict(periodSeconds=10, failureThreshold=6)"),
        {"the trials": 5, "customers avoid the Pod": 2.5},
    ),
    "a claim goes with its Pod": (
        answer("q6", lines="[scale(kept), replace]"),
        {"the trials": 3, "the right Pods and claims": 1.5, "the right data": 1.5},
    ),
    "a toleration attracts a Pod": (
        answer("q7", selector="dict()"),
        {"the rack, and nodes that join it": 2},
    ),
    "a high utilization means that a Pod is busy": (
        answer("q8", target="dict(type='Utilization', averageUtilization=20_000 // request)"),
        {"the trials": 4, "the Pods follow the load": 4},
    ),
}
"""What students think → their answers, and the checks that they lose with the points of each."""

ALTERNATIVES = {f"{question} in other words": answer(question) for question in ("q1", "q4", "q7")}
"""Other right answers. Those to the other questions take too long for every student's numbers."""
