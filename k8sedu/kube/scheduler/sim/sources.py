"""What a saved run needs for a fork besides its parameters: its objects, and the whole profile.

They are JSON in the last frame. Among the parameters they would change the digest of the run.

Left out: the code of your own plugins.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from k8sedu.kube.api import manifest
from k8sedu.kube.api.fields import plain
from k8sedu.kube.scheduler.config.profiles import Profile
from k8sedu.kube.scheduler.plugins.registry import plugin_class
from k8sedu.kube.scheduler.sim.inputs import document_of
from k8sedu.kube.scheduler.sim.settings import Settings
from k8sedu.trace import Frozen, Trace, freeze
from k8sedu.workload.sim.reruns import Call, rebuild_workload


def write_source(call: Call) -> str:
    """Return the arguments of `simulate` that the parameters lack or round."""
    given = call.keywords
    faults = [fault.format() for fault in call.faults]
    objects = [document_of(item) for item in given["objects"]]
    arrivals = [(at_ms, document_of(item)) for at_ms, item in given["arrivals"]]
    source: dict[str, Any] = {"faults": faults, "objects": objects, "arrivals": arrivals}
    if profile := given["profile"]:
        args = {name: plain(value) for name, value in profile.args.items()}
        source["profile"] = profile._replace(plugins=list(profile.plugins), args=args)._asdict()
    return json.dumps(source, default=dict)


def read_source(run: Trace) -> dict[str, Any]:
    """Return the arguments of `simulate` for a saved run, as far as it has them."""
    stored = run.parameters
    frame = run[-1].frame
    source = json.loads((frame and frame.more.get("source")) or "{}")
    given = {name: stored[name] for name in Settings._fields if name in stored}
    changes = given.pop("changes")
    given["faults"] = source.get("faults", (*stored.faults, *changes))
    given["profile"] = _rebuild_profile(source["profile"]) if "profile" in source else None
    if not source.get("objects"):
        return {**given, "workload": rebuild_workload(stored)}
    objects = [manifest.load(json.dumps(each))[0] for each in source["objects"]]
    arrivals = [(at_ms, manifest.load(json.dumps(each))) for at_ms, each in source["arrivals"]]
    return {**given, "objects": objects, "arrivals": arrivals}


def _rebuild_profile(fields: Mapping[str, Any]) -> Profile:
    plugins = Frozen({name: plugin_class(name) for name in fields["plugins"]})
    profile = Profile(**freeze(fields))._replace(plugins=plugins, args=Frozen())
    for name, args in fields["args"].items():
        if name in plugins:
            profile = profile.with_args(name, args)
    return profile
