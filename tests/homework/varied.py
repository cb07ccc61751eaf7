"""Answers that differ as those of a real class do: most are right, some have a typical mistake, and
each student writes them in a different way.

Students type manifests and commands for their own application, so the answers are texts, not the
calculations of the reference solution. Their numbers, order, comments and form are random.
"""

import json
from collections.abc import Callable, Mapping
from random import Random
from typing import Any

from k8sedu.kube.api.yaml.form import documents, to_text

PATCH = '{{"spec": {{"strategy": {{"rollingUpdate": {{"maxSurge": {}, "maxUnavailable": {}}}}}}}}}'


def of_student(
    assignment: str, reference: Mapping[str, str], given: dict[str, Any], random: Random
) -> dict[str, str]:
    """Return grade_id → the source of a cell, for one student with these parameters."""
    names: dict[str, Any] = {"given": given}
    for name, source in reference.items():
        if not name.endswith("-why"):
            exec(source, names)  # the instructor's own answers
    return {**reference, **VARIED[assignment](names, random)}


def _raft(names: dict[str, Any], random: Random) -> dict[str, str]:
    """Cut every third schedule short, so that feedback has runs to draw."""
    schedules = {"q3b": "astray", "q6a": "vote_lost", "q6b": "log_lost", "q7": "late_commit"}
    return {
        question: f"{name} = {names[name].strip().splitlines()[:-3]!r}"
        for question, name in schedules.items()
        if random.random() < 1 / 3
    }


def _workloads(names: dict[str, Any], random: Random) -> dict[str, str]:
    return {
        "q2a": f"mended = '''\n{_repair(names, random)}\n'''",
        "q3": f"chosen = '''\n{_written(_strategy(names, random), random)}\n'''",
    }


def _repair(names: dict[str, Any], random: Random) -> str:
    scene = names["given"]["q2"]
    app, image = scene["app"], scene["image"]
    update = f"kubectl set image deployment/{app} {app}={image}"
    undo, resume = (f"kubectl rollout {verb} deployment/{app}" for verb in ("undo", "resume"))
    old = scene["files"][f"{app}.yaml"].partition("---")[0]
    running = old.partition("image: ")[2].split()[0]
    careful = old.replace("maxSurge: 1", "maxSurge: 0").replace("Unavailable: 0", "Unavailable: 1")
    right = [
        names["mended"].strip(),
        *(
            f"kubectl patch deployment {app} -p '{PATCH.format(0, most)}'\n{update}"
            for most in (1, 1, 2, '"25%"')
        ),
        _written(careful.replace(running, image), random),
        f"{resume}\n{update}",
    ]
    wrong = [
        undo,
        update,
        f"{undo}\n{update}",
        _written(old.replace(running, image), random),
        f"kubectl scale deployment {app} --replicas=3\n{update}",
        f"kubectl delete deployment {app}\nkubectl apply -f {app}.yaml\n{update}",
        f"kubectl delete quota department\n{update}",
        "kubectl delete pods --all",
    ]
    text = random.choice(right if random.random() < 0.7 else wrong)
    form = random.randrange(3)
    if text.startswith("kubectl"):
        text = text.replace("kubectl ", ("$ kubectl ", "kubectl  ", "")[form])
    return f"# {random.choice(('my repair', 'night shift', app))}\n{text}" if form else text


def _strategy(names: dict[str, Any], random: Random) -> str:
    (found,) = documents(names["chosen"])
    spec = found.value["spec"]
    bounds, (container,) = spec["strategy"]["rollingUpdate"], spec["template"]["spec"]["containers"]
    probe = container["readinessProbe"]
    spec["minReadySeconds"] += random.choice((0, 0, 0, 1, -1, -2, 5))
    if random.random() < 0.3:
        bounds[random.choice(list(bounds))] = random.choice((0, 1, 2, 3, "25%", "50%"))
    if random.random() < 0.4:
        probe |= random.choice(
            (
                {"periodSeconds": 2},
                {"initialDelaySeconds": 1},
                {"failureThreshold": 3},
                {"timeoutSeconds": 1, "successThreshold": 1},
                {"periodSeconds": 10},
            )
        )
    if random.random() < 0.1:
        del container["readinessProbe"]
    return to_text(found.value)


def _written(text: str, random: Random) -> str:
    """Return a manifest in another form."""
    (found,) = documents(text)
    value = dict(random.sample(list(found.value.items()), len(found.value)))
    comment = random.choice(("", "# chosen after three tries\n", "# v2\n\n"))
    return json.dumps(value, indent=2) if random.random() < 0.1 else comment + to_text(value)


def _pods(names: dict[str, Any], random: Random) -> dict[str, str]:
    factor = random.choice((1.03, 1.03, 1.02, 1.05, 1.08, 1.0, 1.3))
    return {
        "q1": f"probed = '''\n{_written(_probes(names, random), random)}\n'''",
        "q2a": f"causes = '''\n{_causes(names, random)}\n'''",
        "q3": names["given"] and SIZE.format(factor=factor),
    }


SIZE = """
def size(measured, lasts):
    (t0, cpu, m0), (t1, _, m1) = measured[0], measured[-1]
    needed = m1 + (m1 - m0) / (t1 - t0) * (lasts - t1)
    memory = f"{{round({factor} * needed)}}Mi"
    return {{"requests": {{"cpu": f"{{cpu}}m", "memory": memory}}, "limits": {{"memory": memory}}}}
"""


def _probes(names: dict[str, Any], random: Random) -> str:
    (found,) = documents(names["probed"])
    (container,) = found.value["spec"]["template"]["spec"]["containers"]
    for name in ("startupProbe", "livenessProbe"):
        probe, period = container[name], random.choice((1, 1, 1, 2, 5))
        needed = probe["failureThreshold"] + random.choice((0, 0, 0, 1, 2, -5))
        probe |= {"periodSeconds": period, "failureThreshold": max(1, round(needed / period))}
    container["readinessProbe"] |= random.choice(({}, {}, {"failureThreshold": 2}, {"path": "/"}))
    if "path" in container["readinessProbe"]:
        container["readinessProbe"]["httpGet"]["path"] = container["readinessProbe"].pop("path")
    if random.random() < 0.1:
        del container[random.choice(("startupProbe", "livenessProbe", "readinessProbe"))]
    return to_text(found.value)


def _causes(names: dict[str, Any], random: Random) -> str:
    lines = names["causes"].strip().splitlines()
    if random.random() < 0.5:
        random.shuffle(lines)
    if random.random() < 0.4:
        place = random.randrange(len(lines))
        name = lines[place].partition(":")[0].rpartition(" ")[2]
        lines[place] = f"{name}: {random.choice(('exits 1 at 9s', 'hangs at 15s', 'leaks 9Mi/s'))}"
    return "\n".join(line.replace(": ", random.choice((": ", ":  ")), 1) for line in lines)


VARIED: dict[str, Callable[[dict[str, Any], Random], dict[str, str]]] = {
    "raft": _raft,
    "workloads": _workloads,
    "pods": _pods,
}
"""Assignment → a function that returns a student's answers."""
