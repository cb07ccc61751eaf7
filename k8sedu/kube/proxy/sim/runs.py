"""Everything that a run depends on, and how it is run and repeated."""

from collections.abc import Mapping
from dataclasses import replace
from operator import attrgetter
from typing import TYPE_CHECKING, Any, NamedTuple

from k8sedu.etcd.api import KeyValue
from k8sedu.etcd.revision import Revision
from k8sedu.kube.api.fields import Value
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.customers.line import check_customers
from k8sedu.kube.proxy.conntrack import Connection
from k8sedu.kube.proxy.faults import FAULTS, SYSTEM
from k8sedu.kube.proxy.packet import Packet
from k8sedu.kube.proxy.run_objects import EXAMPLE, RunObjects, objects_of
from k8sedu.kube.proxy.sim.balancer import Balancer, BalancerFunction, Choices
from k8sedu.kube.proxy.sim.plan import read_script
from k8sedu.kube.proxy.sim.scenario import read_plan_and_settings
from k8sedu.kube.proxy.sim.settings import READER, ProxyRunError, RunSettings, RunTooLongError
from k8sedu.kube.sim.proxy_release import read_stored_settings
from k8sedu.limits import PROXY_DURATION
from k8sedu.releases import KUBERNETES
from k8sedu.sim.faults import Fault
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.reruns import Fork, Reruns, Resumable, Resumption
from k8sedu.sim.saved_state import Accesses
from k8sedu.sim.scenario import Scenario
from k8sedu.trace import Trace, freeze

if TYPE_CHECKING:
    from k8sedu.kube.proxy.sim.cluster import ServiceCluster

MARGIN_MS = 3_000
"""How long a run lasts after a line that prolongs it."""


class Parameters(NamedTuple):
    """The inputs of a run, except for its seed."""

    settings: RunSettings
    objects: RunObjects
    faults: tuple[Fault, ...]
    duration_us: int
    balancer: Balancer | BalancerFunction | str | None = None
    """A user's function, which `checked` turns into a `Balancer`. A trace stores only its name."""

    @classmethod
    def thaw(cls, stored: Mapping[str, Any]) -> Parameters:
        """Return the parameters that a trace has."""
        setting_values = {
            name: value
            for name, value in read_stored_settings(stored).items()
            if name not in ("plan", "objects", "balancer")
        }
        settings = READER.read_group(RunSettings(**setting_values))
        faults = read_script(stored["plan"])
        duration_us = round(settings.duration_ms * 1_000)
        return cls(settings, objects_of(stored), faults, duration_us, stored.get("balancer"))

    def checked(self) -> Parameters:
        """Return the parameters with sorted faults, and with the duration among the settings.

        Raises:
            ProxyRunError: a setting is not valid, a fault is too late, or a function is missing.
        """
        balancer = self.balancer
        if isinstance(balancer, str):
            raise ProxyRunError(
                "this run can be shown but not continued, because a saved or copied run lacks the"
                f" code of its balancer {balancer}; pass that function to service.simulate again"
            )
        if callable(balancer):
            balancer = Balancer(balancer)
        settings = self.settings
        if round(settings.duration_ms * 1_000) != self.duration_us:
            duration_ms = -(-self.duration_us // 1_000)  # rounded up
            if duration_ms > PROXY_DURATION.most:
                raise RunTooLongError(str(PROXY_DURATION.error(f"duration_ms is {duration_ms:,}")))
            settings = settings._replace(duration_ms=duration_ms)
        settings.check()
        faults = read_script(self.faults)
        for fault in faults:
            if fault.at_us >= self.duration_us:
                raise ProxyRunError.for_script(
                    f"{fault.format(SYSTEM)!r} is after the end of the run at"
                    f" {settings.duration_ms} ms; use an earlier time or a longer duration"
                )
        check_customers(faults, until_us=self.duration_us)
        return self._replace(settings=settings, faults=faults, balancer=balancer)


def create_recorder(parameters: Parameters, *, seed: int, frames: bool) -> Recorder:
    """Return the recorder of a run.

    Raises:
        LimitError: the run would have too many steps.
    """
    trace_parameters = {
        **parameters.settings.recorded(),
        "plan": tuple(fault.format(SYSTEM) for fault in parameters.faults),
    }
    if parameters.objects != EXAMPLE:
        trace_parameters["objects"] = parameters.objects.to_parameters()
    if isinstance(parameters.balancer, Balancer):
        trace_parameters["balancer"] = parameters.balancer.policy.name
    recorder = Recorder(SYSTEM, seed=seed, parameters=trace_parameters, frames=frames)
    parameters.settings.check_work(recorder.step_limit)
    return recorder


def create_cluster(parameters: Parameters, recorder: Recorder, *, seed: int) -> ServiceCluster:
    """Return the cluster of a run, before any line."""
    # Reading a saved run or a table of costs needs no cluster, which is slow to import.
    from k8sedu.kube.proxy.sim.cluster import ServiceCluster

    chooser = None
    if isinstance(parameters.balancer, Balancer):
        settings = freeze(recorder.parameters).without("plan", "duration_ms")
        chooser = parameters.balancer.start_run(seed, settings)
    return ServiceCluster(
        parameters.settings, recorder, seed=seed, objects=parameters.objects, chooser=chooser
    )


def run(
    parameters: Parameters,
    *,
    seed: int,
    frames: bool,
    check: bool | None = None,  # noqa: ARG001 (there are no invariants to check)
    fork: Fork | None = None,
) -> Trace:
    """Simulate a run with checked parameters. A fork resumes from a checkpoint, and takes one."""
    from k8sedu.kube.proxy.sim.pod_actions import PodActions  # it loads the whole cluster

    settings, _, faults, duration_us, balancer = parameters
    recorder = create_recorder(parameters, seed=seed, frames=frames)
    actions, from_us = fork.checkpoints.resume(fork.at_us, faults=faults) if fork else (None, 0)
    actions = actions or PodActions(create_cluster(parameters, recorder, seed=seed))
    cluster: ServiceCluster = actions.cluster
    # A resumed cluster has its own recorder, with the steps so far.
    cluster.recording.recorder.parameters = recorder.parameters
    recorder = cluster.recording.recorder
    with recorder.running(duration_us):
        if fork and fork.at_us > from_us:
            # Later lines stay out of the checkpoint, because the next fork may replace them.
            actions.plan(fault for fault in faults if from_us <= fault.at_us < fork.at_us)
            from_us = fork.at_us
            cluster.env.run(until=from_us)
            recorder.seal()
            fork.checkpoints.take(actions, from_us, faults=faults, without=[cluster.event_numbers])
        actions.plan(fault for fault in faults if fault.at_us >= from_us)
        cluster.run(until_ms=settings.duration_ms)
    cluster.recording.note("end", "cluster", **cluster.customers.describe_end())
    trace = replace(recorder.trace(), script=cluster.script.collect_script(FAULTS, faults))
    if balancer is None:
        return trace
    return trace.forked_from(trace, at_us=0, resumption=Resumption(balancer, []))


def read_parameters(
    scenario: Scenario, balancer: BalancerFunction | None = None
) -> tuple[Parameters, int]:
    """Return the checked parameters and the seed of a scenario."""
    lines, settings = read_plan_and_settings(scenario)
    seed = settings.pop("seed", 0)
    settings = READER.read(settings)
    parameters = Parameters.thaw({"release": KUBERNETES, **settings, "plan": lines})
    if balancer is not None:
        parameters = parameters._replace(balancer=Balancer(balancer))
    return parameters.checked(), seed


class ServiceReruns(Reruns):
    """Repeats a run with its balancer, which the run carries as long as it stays in memory."""

    __slots__ = ()

    def parameters_of(self, trace: Trace) -> Any:
        """Return the parameters with which a run was simulated."""
        parameters = super().parameters_of(trace)
        if trace.resumption is None:
            return parameters
        return parameters._replace(balancer=trace.resumption.setup)


# A checkpoint leaves the balancer's choices alone, so that they outlast a return to it.
ACCESSES = Accesses(Value, Quantity, Revision, KeyValue, Connection, Packet, Choices)
RERUNS = ServiceReruns(
    SYSTEM,
    Parameters.thaw,
    read_parameters,
    run,
    Resumable(run, ACCESSES, setup=attrgetter("balancer")),
    margin_ms=MARGIN_MS,
    read_script=lambda script, _, **options: read_script(script, start_us=options["start_us"]),
)
