"""Wrong and unusual right answers to the homework `shop`, with the points that each must earn."""

import re
from collections.abc import Mapping
from typing import Any

from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.reports.trial import wrong_answers
from k8sedu.homework.submissions.sources import find

SHOP = load(find("shop"))
BUILDERS = wrong_answers(find("shop"))
answer = BUILDERS["answer"]
write_strategy = BUILDERS["write_strategy"]

OWN_STRATEGY = """
import json
surge, spare = given["most"] - given["replicas"], given["replicas"] - given["fewest"]
labels = {"app": given["shop"]}
limits = {"maxSurge": surge, "maxUnavailable": f"{100 * spare // given['replicas'] + 1}%"}
pod = {"containers": [{"name": "web", "image": "web:1"}]}
spec = {
    "replicas": given["replicas"],
    "selector": {"matchLabels": labels},
    "strategy": {"rollingUpdate": limits},
    "template": {"metadata": {"labels": labels}, "spec": pod},
}
manifest = dict(apiVersion="apps/v1", kind="Deployment", metadata={"name": given["shop"]}, spec=spec)
strategy_script = f"kubectl apply -f mine.yaml\\n# file: mine.yaml\\n{json.dumps(manifest)}"
"""
NEW_AUTOSCALER = """
shop, percent = given["shop"], 45_000 // given["request"]
hpa_script = f"delete hpa {shop}; autoscale deployment {shop} --min=2 --max={given['budget']} --cpu={percent}%"
"""
SURGE = 'daemon = daemon.replace("{maxUnavailable:", "{maxUnavailable: 0, maxSurge:")'
ONE_CORE = "spec: {template: {spec: {containers: [{name: web, resources: {requests: {cpu: 1}}}]}}}"
OTHER_REQUEST = f"""['patch deploy/' + shop + " -p '{ONE_CORE}'"]"""
ATTEMPTS = (
    """[f"patch hpa/{shop} -p 'spec: {{minReplicas: {count % 9 + 2}}}'" for count in range(30)]"""
)
NEW_IMAGE = "spec: {template: {spec: {containers: [{name: web, image: web:3}]}}}"
HEAD_START = f"""60 * ['patch deploy/' + shop + " -p '{NEW_IMAGE}'"]"""
IN_ORDER = "[running, kubelet, scheduled, scheduler, created, manager, desired]"


def find_checks(names: dict[str, Any], question: str) -> tuple[Any, str]:
    """Return a question's `LabQuestion` or list of criteria, and the variable of its answer."""
    [cell] = (cell for cell in SHOP.notebook.cells if cell.grade_id == f"{question}-tests")
    match = re.match(r"check\((.+?)(?:\.checks\(\))?, lambda: (\w+)", cell.source)
    assert match
    return eval(match[1], names), match[2]


def judge_answer(
    names: dict[str, Any], answers: Mapping[str, str], given: Any = None
) -> tuple[float, list[str]]:
    """Return the points and the faults of an answer cell, which reads `given`."""
    [(question, source)] = answers.items()
    own_names = {"given": given or names["given"]}
    exec(source, own_names)
    checks, variable = find_checks(names, question)
    criteria = checks if isinstance(checks, list) else checks.checks()
    faults = [criterion.expected.fault(own_names[variable]) for criterion in criteria]
    weights = [criterion.weight for criterion in criteria]
    passed = sum(weight for weight, fault in zip(weights, faults, strict=True) if not fault)
    [points] = (entry.points for entry in SHOP.questions if entry.id == question)
    return points * passed / sum(weights), [*filter(None, faults)]


def aim_at(millicores: int, **gaps: str) -> dict[str, str]:
    """Return an answer to question 8 whose target is this usage of a Pod."""
    target = f"dict(type='Utilization', averageUtilization={100 * millicores} // request)"
    return answer("q8", target=target, **gaps)


def restart_after(seconds: str) -> dict[str, str]:
    """Return an answer to question 5 whose liveness probe waits about this long."""
    return answer("q5", liveness=f"dict(periodSeconds=1, failureThreshold={seconds})")


RIGHT = {
    **{f"{question} in other words": answer(question) for question in BUILDERS["TEMPLATES"]},
    "the API server stops last": answer("q1", lines=f"{IN_ORDER} + ['stop kube-apiserver']"),
    "a component comes back": answer(
        "q1", lines=f"[scheduler, running, 'start kube-scheduler', *{IN_ORDER}[1:]]"
    ),
    "too many Pods at first": answer("q1", lines=f"[desired, *{IN_ORDER}]"),
    "one spare comes first": answer("q2", lines="scale(servers) + adopt[:1] + release + adopt[1:]"),
    "a report and a spare take turns": answer(
        "q2", lines="[release[0], adopt[0], release[1], adopt[1], *scale(servers), adopt[2]]"
    ),
    "a whole manifest": {"q3": OWN_STRATEGY},
    **{
        f"a manifest with {count} replicas": {
            "q3": OWN_STRATEGY.replace('"replicas": given["replicas"]', f'"replicas": {count}')
        }
        for count in (2, 14)
    },
    "backup mounts more": answer("q4", backup="[shared, dict(name=disk, mountPath='/all')]"),
    "backup only reads": answer("q4", backup="[shared | dict(readOnly=True)]"),
    "another directory of the node": answer("q4", edit=".replace('/var/shop', '/srv')"),
    "one failure is enough for readiness": answer(
        "q5", readiness="dict(periodSeconds=3, failureThreshold=1)"
    ),
    "checks that wait longer than their period": answer(
        "q5",
        liveness="dict(periodSeconds=1, timeoutSeconds=2, failureThreshold=pause // 2 + 2)",
    ),
    "a startup probe, too": answer(
        "q5",
        container="dict(startupProbe=dict(httpGet=dict(port=8080), periodSeconds=1, failureThreshold=pause + 3))",
    ),
    "the database closes for a moment": answer(
        "q6", lines="[scale(0), drop(corrupt, kept, kept + 1), scale(kept)]"
    ),
    "the claim goes while it is in use": answer(
        "q6", lines="[scale(kept), drop(kept, kept + 1), drop(corrupt), replace]"
    ),
    "the claims go first": answer(
        "q6", lines="[drop(corrupt, kept, kept + 1), scale(corrupt), scale(kept)]"
    ),
    "tolerations with values": answer(
        "q7", tolerations="[dict(key=key, value='yes') for key in given['taints'][:2]]"
    ),
    "every NoExecute taint": answer(
        "q7", tolerations="[first, dict(operator='Exists', effect='NoExecute')]"
    ),
    "a percentage of the nodes": answer("q7", batch="str(20 * given['batch']) + '%'"),
    "new Pods beside the old ones": {"q7": answer("q7")["q7"] + SURGE},
    "a new autoscaler": {"q8": NEW_AUTOSCALER},
    "an absolute target": answer("q8", target="dict(type='AverageValue', averageValue='500m')"),
    "many earlier attempts": answer("q8", earlier=ATTEMPTS),
    "a higher minimum": aim_at(600, fewest="3"),
}

WRONG = {
    "one Pod more at each stage": (answer("q1", extra="1"), 3),
    "the scheduler stays up": (
        answer("q1", lines="[running, kubelet, created, manager, desired]"),
        0,
    ),
    "the node is switched off": (
        answer("q1", lines=IN_ORDER.replace("kubelet", "'stop node-1'")),
        0,
    ),
    "only the reports leave": (answer("q2", lines="release + scale(servers - 3)"), 0),
    "the reports are deleted": (
        answer("q2", lines="['delete pod ' + ' '.join(given['reports'])] + scale(servers) + adopt"),
        0,
    ),
    "many replicas": (answer("q2", lines="scale(20) + adopt"), 0),
    "the customers are sent away": (
        answer("q2", lines="['customers to web: 0/s'] + scale(servers)"),
        0,
    ),
    "the defaults": (write_strategy("'25%'", "'25%'"), 0),
    "all new Pods at once": (write_strategy("'100%'", "0"), 0),
    "all old Pods at once": (answer("q3", strategy="'{type: Recreate, rollingUpdate: null}'"), 0),
    "the rollout begins early": (
        answer("q3", strategy="dict(rollingUpdate=dict(maxSurge=1))", earlier=HEAD_START),
        0,
    ),
    "nothing is mounted": ({"q4": "pod = given['pod']"}, 0),
    "the node and the disk are swapped": (
        answer("q4", volumes="[None, empty, disk, node]"),
        4,
    ),
    "the Pod is tied to its node": (answer("q4", edit=" + '  nodeName: node-1'"), 0),
    "no manifest": ({"q4": "pod = 7"}, 0),
    "a little too impatient": (restart_after("pause - 2"), 5),
    "a little too patient": (restart_after("pause + 8"), 5),
    "no liveness probe": (answer("q5", liveness="None"), 2.5),
    "a delay that outlasts the pause": (
        answer("q5", liveness="dict(initialDelaySeconds=pause + 14)"),
        2.5,
    ),
    "more Pods": (answer("q5", spec="dict(replicas=6)"), 0),
    "an image that never pauses": (answer("q5", container="dict(image='web:9')"), 0),
    "the spare claims stay": (answer("q6", lines="[scale(kept), drop(corrupt), replace]"), 1.5),
    "every disk is new": (
        answer("q6", lines="[scale(0), 'delete pvc --all', scale(kept)]"),
        0,
    ),
    "the database is deleted": (answer("q6", lines="[f'delete sts {shop}']"), 0),
    "one toleration is missing": (answer("q7", tolerations="[first]"), 4.5),
    "every taint is tolerated": (answer("q7", tolerations="[dict(operator='Exists')]"), 1),
    "the manifest is unchanged": ({"q7": "daemon = given['daemon']"}, 0),
    "an empty manifest": ({"q7": "daemon = ''"}, 0),
    "the maximum stays": (aim_at(350, most="12"), 4),
    "always three Pods": (answer("q8", fewest="3", most="3"), 0),
    "always the whole budget": (answer("q8", fewest="given['budget']"), 0),
    "the request is raised": (
        answer("q8", target="dict(type='Utilization', averageUtilization=50)", more=OTHER_REQUEST),
        0,
    ),
}
"""Each answer with its points."""
