"""Runs of kube-scheduler that releases up to 0.6.0 have stored, in the form of today's runs.

Those runs have tasks with one Pod at a time. They lack the parameter `pods`, the Pod's key in some
steps, and the step `create`.

Left out: the owners, labels and rules in a run that was stored without its manifests.
"""

import json
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from k8sedu.trace import Frozen, Step, Trace
from k8sedu.workload.pod_templates import describe_pod, find_owner, key_of


def is_older(run: Trace) -> bool:
    """Return whether this is a run of kube-scheduler that does not list its Pods."""
    return run.system == "kube.scheduler" and "pods" not in run.parameters


def name_pods(run: Trace) -> Trace:
    """Return an older run with the parameter `pods`, and with a Pod beside each task."""
    if not is_older(run):
        return run
    templates = _rebuild_templates(run)
    current_pods = {task: template.key for task, template in templates.items()}
    steps = []
    for step in run:
        if task := step.detail.get("task"):
            current_pods[task] = step.detail.get("pod", current_pods[task])
            steps.append(step._replace(detail=step.detail.evolve(pod=current_pods[task])))
        else:
            steps.append(step)
    return replace(run, steps=tuple(steps), parameters=run.parameters.evolve(pods=templates))


def add_creations(run: Trace, steps: Sequence[Step]) -> Iterator[Step]:
    """Yield the steps, and a `create` for each owned Pod that is gone, one watch event later.

    Args:
        run: a result of `name_pods`.
        steps: its steps, with each loss at its eviction.
    """
    templates = run.parameters.pods
    tasks = {template.key: task for task, template in templates.items()}
    unowned_tasks = {step.detail.task for step in steps if step.kind == "delete"}
    counts = Counter(templates.keys())
    for step in steps:
        yield step
        was_pending = step.kind == "terminate" and not step.detail.node
        if not was_pending and step.kind not in {"preempt", "fail", "lost"}:
            continue
        task = step.detail.get("task") or tasks[step.detail.pod]
        time_us = step.time_us + round(1000 * run.parameters.watch_ms)
        if task not in unowned_tasks and time_us <= run.duration_us:
            counts[task] += 1
            key = f"{templates[task].key}-{counts[task]}"
            tasks[key] = task
            detail = Frozen(pod=key, task=task, replaces=step.detail.pod)
            yield step._replace(time_us=time_us, kind="create", detail=detail)


def _rebuild_templates(run: Trace) -> Frozen:
    frame = run[-1].frame
    source_json = frame.more.get("source") if frame else None
    source = json.loads(source_json or "{}")
    documents = [*source.get("objects", ()), *(item for _, item in source.get("arrivals", ()))]
    keys = _find_first_keys(run)
    templates = {}
    for name, job in run.parameters.jobs.items():
        for number in range(job.tasks):
            task = f"{name}/{number}"
            workload_key = f"default/{name}-{number}"
            manifest_key = f"{job.user}/{name.removeprefix(job.user + '.')}"
            key = keys.get(task, manifest_key if documents else workload_key)
            if key == workload_key:
                templates[task] = describe_pod(key, name, {"metadata": {"labels": {"app": name}}})
            else:
                templates[task] = _describe_from_manifests(key, documents)
    return Frozen(templates)


def _find_first_keys(run: Trace) -> dict[str, str]:
    keys: dict[str, str] = {}
    for step in run:
        if "task" in step.detail and "pod" in step.detail:
            keys.setdefault(step.detail.task, step.detail.pod)
        if step.frame:
            for key, pod in step.frame.more.pods.items():
                keys.setdefault(pod.task, key)
    return keys


def _describe_from_manifests(key: str, documents: Sequence[Mapping[str, Any]]) -> Frozen:
    """A Pod has a manifest of its own, or its name begins with the name of its workload."""
    workloads = {}
    for document in documents:
        if document["kind"] == "Pod" and key_of(document) == key:
            return describe_pod(key, find_owner(document), document)
        spec = document.get("spec", {})
        template = spec.get("jobTemplate", {}).get("spec", spec).get("template")
        if template and key.startswith(f"{key_of(document)}-"):
            workloads[key_of(document)] = template
    owner = max(workloads, key=len, default="")
    return describe_pod(key, owner, workloads.get(owner, {}))
