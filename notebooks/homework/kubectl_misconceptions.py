"""What students believe about repairs, and the checks that it costs them.
`homework release kubectl --check` tries them.
"""

SESSION = """
import json

def patched(kind, name, changes):
    return f"patch {{kind}} {{name}} -p '{{json.dumps(changes)}}'"

def pods(app, book):
    container = {{"name": app, "image": book["image"], "resources": {{"requests": {{"cpu": book["cpu"]}}}}}}
    container["readinessProbe"] = {{"httpGet": {{"port": book["port"]}}}}
    container["volumeMounts"] = [{{"name": "data", "mountPath": "/data"}}]
    return {{"containers": [container], "volumes": [{{"name": "data", "persistentVolumeClaim": {{"claimName": book["claim"]}}}}]}}

def ports(app, book):
    return {{"selector": {{"app": app}}, "ports": [{{"port": 80, "targetPort": book["port"]}}]}}

def made(kind, group, name, spec):
    document = {{"apiVersion": group.removeprefix("api/").removeprefix("apis/"), "kind": kind, "metadata": {{"name": name}}, "spec": spec}}
    return f"request POST /{{group}}/namespaces/default/{{kind.lower()}}s by kubectl {{json.dumps(document)}}"

apps = given["q1"]["apps"]
first = min(apps)
room = ["uncordon node-1 node-2 node-3", "taint nodes --all repair-", patched("quota", "budget", {{"spec": {{"hard": {{"pods": "50"}}}}}})]
repair = []
for app, book in apps.items():
    repair.append(patched("deployment", app, {{"spec": {{"replicas": book["replicas"], "template": {{"spec": pods(app, book)}}}}}}))
    repair.append(patched("service", app, {{"spec": ports(app, book)}}))

def anew(app, book):
    labels = {{"app": app}}
    template = {{"metadata": {{"labels": labels}}, "spec": pods(app, book)}}
    spec = {{"replicas": book["replicas"], "selector": {{"matchLabels": labels}}, "template": template}}
    claim = {{"accessModes": ["ReadWriteMany"], "resources": {{"requests": {{"storage": "1Gi"}}}}}}
    return [
        made("PersistentVolumeClaim", "api/v1", book["claim"], claim), made("Deployment", "apis/apps/v1", app, spec),
        made("Service", "api/v1", app, ports(app, book)),
    ]

{lines}
session = "\\n".join(f"at {{60 + 5 * place}}s {{line}}" for place, line in enumerate(lines))
"""


def session(lines: str) -> dict[str, str]:
    """An answer to 1: lines made of `room`, `repair`, and what somebody thinks is right, too."""
    return {"q1": SESSION.format(lines=f"lines = {lines}")}


FIRST: dict[str, float] = {"the first application answers": 4}
APPS: dict[str, float] = {
    **FIRST,
    "the second application answers": 4,
    "the third application answers": 4,
}
KEPT: dict[str, float] = {"repaired, not replaced": 6}
UNHARMED: dict[str, float] = {"data and neighbors are not affected": 3}
FEW: dict[str, float] = {"few changes were enough": 3}
ROOM: dict[str, float] = {"there is room for Pods": 1}

MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = {
    "a restart repairs everything": (
        session('[f"rollout restart deployment/{app}" for app in apps]'),
        {**ROOM, **APPS, **KEPT, **UNHARMED, **FEW},
    ),
    "with room it will come by itself": (session("room"), {**APPS, **KEPT, **UNHARMED, **FEW}),
    "manifests are all that counts": (
        session("repair"),
        {**ROOM, **APPS, **KEPT, **UNHARMED, **FEW},
    ),
    "one Pod is enough": (
        session('[*room, *repair, f"scale deployment/{first} --replicas=1"]'),
        {**FIRST, **FEW},
    ),
    "without a probe it is ready": (
        session(
            '[*room, *repair, f"""patch deployment {first} --type=json '
            """-p '[{{"op": "remove", "path": "/spec/template/spec/containers/0/readinessProbe"}}]'\"\"\"]"""
        ),
        {**FIRST, **FEW},
    ),
    "the neighbors take the room": (
        session('["delete deployment reports", *room, *repair]'),
        UNHARMED,
    ),
    "try until it works": (
        session(
            '[*room, *repair, *(f"annotate service {first} try-{number}=yes" for number in'
            " range(12))]"
        ),
        FEW,
    ),
    "a Deployment can be made anew": (
        session('[*room, *repair, f"delete deployment {first}", anew(first, apps[first])[1]]'),
        KEPT,
    ),
    "away with everything, and anew": (
        session(
            '[*room, "delete deployments,services,quota --all", "delete pvc --all", '
            "*(line for each in apps.items() for line in anew(*each))]"
        ),
        {**KEPT, **UNHARMED},
    ),
}
"""What students think → their answers, and the checks that they lose with the points of each."""

ALTERNATIVES = {
    "repair first, and make room afterwards": session("[*repair, *room]"),
    "the Services first": session("[*repair[1::2], *room, *repair[::2]]"),
}
"""Other right answers."""
