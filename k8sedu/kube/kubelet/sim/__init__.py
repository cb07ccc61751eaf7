"""The simulation of a node's Pods. A run is computed from a manifest and the behavior of its
containers.

Steps, by kind; the actor is a Pod, or a container as `web/app`:

    call      the kubelet calls the container runtime: call ("StartContainer"), value (restart
              count, grace period in seconds, kind of hook)
    exit      a process has ended: exit_code, reason, memory (the amount that it used)
    probe     a probe and its result: probe, answer (true, false, or none after a timeout)
    event     an event that `kubectl describe pod` lists: type, reason, message
    status    the status that the kubelet reports to the API server: status, with every field
    gone      the last container of a deleted Pod has ended
    requests  each second in which a Pod receives requests: served, lost, wait_ms (how long the next
              request waits)
    not ready the control plane has received nothing from the node for 50 s: reason, message
    output    the output of a command in a container: text, error, code
    create, delete, kill, exec, fill, break, mend, send, disconnect, reconnect
              user actions and faults (`kube.kubelet.faults`)
    start, end

Frames have the `node` (memory, used, least, pressure, is_cut, is_lost) and its `pods`: whether each
is running, its status in kubectl, its requests, and its containers with their state, restarts,
memory and latest probe results. A container also has the `cause` for which the kubelet stops it,
and what its `process` does. Pods and containers have the kubelet's `findings`
(`kube.kubelet.findings`). `files` lists what containers have written to each volume's place.
"""

from dataclasses import replace
from operator import attrgetter
from pathlib import Path
from typing import cast

from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.api.used_fields import warn_about_ignored
from k8sedu.kube.kubelet.behavior_language import read_scenario
from k8sedu.kube.kubelet.faults import SYSTEM
from k8sedu.kube.kubelet.sim.manifest import (
    FIELDS,
    check_names,
    find_oversized,
    read_pods,
    read_settings,
)
from k8sedu.kube.kubelet.sim.node_run import NodeRun
from k8sedu.kube.kubelet.sim.node_state import NodeRunError
from k8sedu.kube.sim.files import locate_manifests, read_manifests
from k8sedu.limits import DURATION
from k8sedu.loading.suggestions import expected
from k8sedu.sim.durations import override_duration
from k8sedu.sim.faults import Fault, OneOrMoreFaults, read_faults
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.scenario import Scenario as Plan
from k8sedu.sim.scenario import read as read_plan
from k8sedu.sim.settings import Reader, positive, switch
from k8sedu.trace import Trace
from k8sedu.trace.scalars import Duration, Integer
from k8sedu.trace.script import Script

__all__ = ["NodeRunError", "run_scenario", "simulate"]

MAX_DURATION_S = DURATION.most // 1_000


READER = Reader(NodeRunError, duration=positive, duration_s=positive, all_probes=switch)


@READER.serves(short_ms=1_000)
def simulate(
    manifest: str,
    behavior: str = "",
    script: OneOrMoreFaults = (),
    *,
    duration: Duration | None = None,
    duration_s: Duration = 60,
    memory: str = "2Gi",
    disk: str = "",
    settings: str = "",
    faults: OneOrMoreFaults = (),
    seed: Integer = 0,
    frames: bool = True,
    all_probes: bool = True,
) -> Trace:
    """Run Pods on one node.

    >>> spec = "{containers: [{name: app, image: 'app:1'}]}"
    >>> web = f"{{apiVersion: v1, kind: Pod, metadata: {{name: web}}, spec: {spec}}}"
    >>> trace = simulate(web, "app: exits 1 at 5s", duration="60s")
    >>> [step.time_ms / 1000 for step in trace.where("call", call="StartContainer")]
    [0.0, 5.879, 23.879, 51.879]
    >>> trace[-1].frame.pods.web.status
    'Error'

    Args:
        manifest: the Pods, and the ConfigMaps and Secrets that they read, as YAML or JSON.
        behavior: the behavior of containers, one line for each: "app: serves after 3s, leaks
            20Mi/s". `web/app` refers to the container `app` of the Pod `web` only.
        script: faults and user actions during the run: "at 20s kill app"; see
            `kube.kubelet.faults`.
        duration: such as "40s"; by default one minute.
        duration_s: the duration as a number.
        memory: the node's memory for its Pods.
        disk: the size of its disk; empty for no limit.
        settings: the eviction settings, as in the kubelet's configuration file: "evictionHard:
            {memory.available: 500Mi}".
        faults: more lines of the script.
        seed: the seed for all random delays.
        frames: whether to record the state after each step, which pictures need.
        all_probes: whether probes that change nothing are steps, too. Without them, the Pods behave
            in the same way, and the run takes less time. A run with `send` lines keeps them all.

    Raises:
        ManifestError, ApiError: a Pod is not valid.
        BehaviorError, FaultError, NodeRunError: a line or a number is not valid.
    """
    pods, files = read_pods(manifest)
    scenario = read_scenario(behavior)
    check_names(scenario, pods)
    duration_s = cast("float", override_duration(duration, duration_s, default=60, unit="s"))
    if duration_s > MAX_DURATION_S:
        raise NodeRunError(f"the run lasts {duration_s:g} s, expected at most a day")
    all_faults = read_faults(script, SYSTEM) + read_faults(faults, SYSTEM)
    sorted_faults = tuple(sorted(all_faults, key=attrgetter("at_us")))
    late_fault = next(
        (fault for fault in sorted_faults if fault.at_us > round(duration_s * 1e6)), None
    )
    if late_fault is not None:
        raise NodeRunError(
            f"{late_fault.format(SYSTEM)!r} is after the end of the run, expected a time up to"
            f" {duration_s:g} s"
        )
    script_lines = tuple(fault.format(SYSTEM) for fault in sorted_faults)
    parameters = {
        "manifest": manifest,
        "behavior": behavior,
        "duration_s": float(duration_s),
        "memory": memory,
        "lines": script_lines,
    }
    parameters |= {name: text for name, text in (("disk", disk), ("settings", settings)) if text}
    # A queue can delay any probe, so no result is known in advance.
    has_requests = any(fault.kind == "send" for fault in sorted_faults)
    recorder = Recorder(SYSTEM, seed=cast("int", seed), parameters=parameters, frames=frames)
    run = NodeRun(
        pods,
        scenario,
        memory=str(Quantity(memory)),
        disk=disk and str(Quantity(disk)),
        recorder=recorder,
        files=files,
        settings=read_settings(settings),
        is_brief=not (all_probes or has_requests),
    )
    _create_initial_pods(run, sorted_faults)
    oversized = find_oversized(pods.values(), run.state.pictures, memory=memory, disk=disk)
    warn_about_ignored([*FIELDS.find_ignored(pods.values()), *oversized])
    run.recording.note("start", "")
    with recorder.running(round(duration_s * 1e6), lambda: run.state.now_ms * 1_000):
        run.go_on(sorted_faults, until_ms=round(duration_s * 1_000))
    run.recording.note("end", "")
    return replace(recorder.trace(), script=Script(run.recording.script.records))


def repeat(trace: Trace) -> Trace:
    """Simulate a run again."""
    parameters = trace.parameters
    arguments = {**parameters.without("lines"), "script": parameters.lines, "seed": trace.seed}
    repeated = simulate(**arguments, frames=False)
    if len(repeated) == len(trace):
        return repeated
    # A run does not store `all_probes`.
    return simulate(**arguments, frames=False, all_probes=False)


def _create_initial_pods(run: NodeRun, faults: tuple[Fault, ...]) -> None:
    """Create all Pods, except those that the script creates later."""
    # In reverse order, the earliest action on each Pod overwrites the later ones.
    first_actions = {
        fault.arguments.pod: fault.kind
        for fault in reversed(faults)
        if fault.kind in {"create", "delete"}
    }
    for name in run.state.pods:
        if first_actions.get(name) != "create":
            run.actions.create(name)


def run_scenario(scenario: Plan | str | Path, *, frames: bool = True) -> Trace:
    """Run a scenario, given as a value or as the name of its file. Its parameters are the arguments
    of `simulate`.

    Raises:
        ScenarioError, NodeRunError: a line or a parameter is not valid; and the errors of
            `simulate`.
    """
    plan = scenario if isinstance(scenario, Plan) else read_plan(scenario)
    settings = {
        "duration" if name == "duration_ms" else name: value
        for name, value in plan.parameters.items()
    }
    valid_names = (
        "manifest",
        "behavior",
        "duration",
        "duration_s",
        "memory",
        "disk",
        "settings",
        "seed",
    )
    unknown = next((name for name in settings if name not in valid_names), None)
    if plan.system != SYSTEM:
        raise NodeRunError(
            f"scenario {plan.name!r} is for the system {plan.system!r}, expected {SYSTEM}"
        )
    if unknown is not None:
        raise NodeRunError(
            f"scenario {plan.name!r} has the parameter {unknown!r}{expected(unknown, valid_names)}"
        )
    if "manifest" not in settings:
        raise NodeRunError(
            f"scenario {plan.name!r} has no Pods, expected a line such as 'manifest web.yaml'"
        )
    settings["manifest"] = read_manifests(locate_manifests(settings["manifest"], scenario))
    return simulate(**settings, script=plan.faults, frames=frames)
