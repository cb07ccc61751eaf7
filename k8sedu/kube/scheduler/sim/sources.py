"""What a saved run needs for a fork besides its parameters: its objects, and the whole profile.

They are JSON in the last frame. Among the parameters they would change the digest of the run.

Left out: the code of your own plugins.
"""

import json
from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api import manifest
from k8sedu.kube.api.fields import plain
from k8sedu.kube.scheduler.config.profiles import Profile
from k8sedu.kube.scheduler.plugins.registry import plugin_class
from k8sedu.kube.scheduler.sim.inputs import document_of
from k8sedu.kube.scheduler.sim.orders import SYSTEM
from k8sedu.kube.scheduler.sim.settings import Settings
from k8sedu.sim.grammar import format_ms
from k8sedu.trace import Frozen, Trace, freeze
from k8sedu.workload.pod_templates import name_job
from k8sedu.workload.sim.reruns import Call, rebuild_workload


def write_source(call: Call) -> str:
    """Return the arguments of `simulate` that the parameters lack or round."""
    arguments = call.keywords
    faults = [fault.format(SYSTEM) for fault in call.faults]
    objects = [document_of(item) for item in arguments["objects"]]
    arrivals = [(at_ms, document_of(item)) for at_ms, item in arguments["arrivals"]]
    source: dict[str, Any] = {"faults": faults, "objects": objects, "arrivals": arrivals}
    if profile := arguments["profile"]:
        args = {name: plain(value) for name, value in profile.args.items()}
        source["profile"] = profile._replace(plugins=list(profile.plugins), args=args)._asdict()
    return json.dumps(source, default=dict)


def read_source(run: Trace) -> dict[str, Any]:
    """Return the arguments of `simulate` for a saved run, as far as it has them."""
    parameters = run.parameters
    frame = run[-1].frame
    source = json.loads((frame and frame.more.get("source")) or "{}")
    arguments = {name: parameters[name] for name in Settings._fields if name in parameters}
    lines = (*parameters.faults, *arguments.pop("changes"))
    if run.script.is_recorded and run.script:
        # A run without frames has no source, and a saved `changes` may have rounded times.
        lines = tuple(f"at {format_ms(line.time_us)} {line.text}" for line in run.script)
    arguments["faults"] = source.get("faults", lines)
    arguments["profile"] = _rebuild_profile(source["profile"]) if "profile" in source else None
    if not source.get("objects"):
        return {**arguments, "workload": rebuild_workload(_drop_created_pods(parameters))}
    objects = [manifest.load(json.dumps(document))[0] for document in source["objects"]]
    arrivals = [
        (at_ms, manifest.load(json.dumps(document))) for at_ms, document in source["arrivals"]
    ]
    return {**arguments, "objects": objects, "arrivals": arrivals}


def _drop_created_pods(parameters: Frozen) -> Frozen:
    """Return the parameters without the jobs of the script, which a rerun creates again."""
    # Such a job is named after its only Pod. A workload's Pods have a number after the job's name.
    pods = parameters.get("pods", {}).items()
    names = [name_job(pod.key) for task, pod in pods if task == f"{name_job(pod.key)}/0"]
    return parameters.evolve(jobs=parameters.jobs.without(*names))


def _rebuild_profile(fields: Mapping[str, Any]) -> Profile:
    plugins = Frozen({name: plugin_class(name) for name in fields["plugins"]})
    profile = Profile(**freeze(fields))._replace(plugins=plugins, args=Frozen())
    for name, args in fields["args"].items():
        if name in plugins:
            profile = profile.with_args(name, args)
    return profile
