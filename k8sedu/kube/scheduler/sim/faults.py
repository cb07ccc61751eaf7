"""Faults (a node crashes) and commands (an administrator drains a node), each at its time.

Faults have the same effects as in `kube.sim.faults`. An order runs a command of kubectl.
"""

from __future__ import annotations

from functools import cached_property, partial
from typing import TYPE_CHECKING, Any, cast

from k8sedu.kube.api.errors import ApiError
from k8sedu.kube.api.objects import Pod
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.scheduler.sim.orders import Order
from k8sedu.kube.scheduler.sim.settings import APISERVER, SCHEDULER, USER
from k8sedu.kube.sim.faults import FAULTS
from k8sedu.sim.faults import Fault

if TYPE_CHECKING:
    from k8sedu.kube.kubectl import Kubectl, Result
    from k8sedu.kube.scheduler.sim.cluster import ScheduleCluster

SERVERS = {SCHEDULER: "kube-scheduler", APISERVER: "kube-apiserver"}
STEPS = {
    "crash": "node_crash",
    "restart": "node_restart",
    "pause": "node_cut_off",
    "resume": "node_back",
}
"""Kind of fault on a node → the kind of step that records it."""
COMMANDS = {
    "delete": "delete pod {name} -n {namespace} --wait=false",
    "cordon": "cordon {name}",
    "uncordon": "uncordon {name}",
    "drain": "drain {name} --force --ignore-daemonsets --delete-emptydir-data",
    "taint": "taint node {name} {argument} --overwrite",
    "untaint": "taint node {name} {argument}-",
    "label": "label node {name} {argument} --overwrite",
    "unlabel": "label node {name} {argument}-",
}
LOOK_AGAIN_US = 1_000_000
DRAIN_AGAIN_US = 5_000_000


class Faults:
    """Runs faults and commands."""

    def __init__(self, cluster: ScheduleCluster) -> None:
        self.cluster = cluster
        self.connection = cluster.connect("kubectl")

    @cached_property
    def kubectl(self) -> Kubectl:
        """The client for commands. It loads on first use, because most runs have no command."""
        from k8sedu.kube.kubectl import Kubectl

        return Kubectl(cast(ApiServer, self.connection))

    def plan(self) -> None:
        """Schedule all faults and commands of the run."""
        for fault in self.cluster.given.faults:
            self.cluster.later(fault.at_us, partial(self._inject_fault, fault.kind, fault))
        for order in self.cluster.given.changes:
            self.cluster.later(order.at_us, partial(self._run_order, order))

    # -- faults ------------------------------------------------------------------------------------

    def _inject_fault(self, kind: str, fault: Fault) -> None:
        name: str = fault.arguments.node
        if name in SERVERS:
            self._switch_server(name, should_run=kind == "restart")
        else:
            self._switch_node(name, kind)
        until_us = fault.arguments.get("until_us")
        if until_us is not None and kind == "pause":
            self.cluster.later(
                until_us - self.cluster.now_us, partial(self._inject_fault, "resume", fault)
            )

    def _switch_server(self, name: str, *, should_run: bool) -> None:
        note = self.cluster.recording.note
        if should_run and not self._is_running(name):
            note(f"{name}_up", name)
        if should_run != self._is_running(name):
            FAULTS["start" if should_run else "stop"].do(self.cluster, target=SERVERS[name])
            for kubelet in self.cluster.kubelets.on.values():
                kubelet.renew()  # nodes do not count as lost because of an outage of the API server
        if not should_run:
            note(f"{name}_down", name)

    def _is_running(self, name: str) -> bool:
        return (
            self.cluster.scheduler.works
            if name == SCHEDULER
            else bool(self.cluster.api_servers.running)
        )

    def _switch_node(self, name: str, kind: str) -> None:
        kubelet = self.cluster.kubelets.on[name]
        recording = self.cluster.recording
        if kind == ("restart" if kubelet.has_power else "crash"):
            return  # nothing changes
        detail: dict[str, Any] = {"pods": kubelet.runs} if kind == "crash" else {}
        if kind in {"crash", "pause"}:
            recording.failed_us.setdefault(name, self.cluster.now_us)
        FAULTS[kind].do(self.cluster, target=name)
        if kind in {"restart", "resume"} and name not in recording.silent:
            recording.failed_us.pop(name, None)  # the control plane has not noticed the failure
        recording.note(STEPS[kind], name, **detail)

    # -- commands ----------------------------------------------------------------------------------

    def _run_order(self, order: Order) -> None:
        problem = self._run_kubectl(order) if order.verb in COMMANDS else self._call_api(order)
        self.cluster.recording.note("order", USER, order=order.text, problem=problem)

    def _resolve_pod(self, order: Order) -> tuple[str, str]:
        """Return the namespace and the name of the Pod in an order."""
        key = self.cluster.recording.task_pods.find(order.name)
        namespace, _, name = (key or f"default/{order.name}").partition("/")
        return namespace, name

    def _call_api(self, order: Order) -> str:
        """Run a command that kubectl does not have: bind a Pod, or remove its gates. Return
        the error message; "" if it succeeds.
        """
        namespace, name = self._resolve_pod(order)
        try:
            if order.verb == "bind":
                self.connection.bind(
                    name, order.argument, namespace=namespace, now_ms=self.cluster.now_ms
                )
            else:
                pod: Pod = self.connection.get(Pod, name, namespace=namespace)
                self.connection.update(pod.evolve(spec=pod.spec.without("scheduling_gates")))
        except ApiError as error:
            return str(error)
        return ""

    def _run_kubectl(self, order: Order) -> str:
        """Run an order as a kubectl command. Return the error message; "" if it succeeds."""
        namespace, name = self._resolve_pod(order) if order.verb == "delete" else ("", order.name)
        command = COMMANDS[order.verb].format(
            name=name, namespace=namespace, argument=order.argument
        )
        result = self.kubectl.run(command, now_ms=self.cluster.now_ms)
        self._poll_until_done(order, result)
        return "" if not result.exit else result.problem

    def _poll_until_done(self, order: Order, result: Result) -> None:
        """Check again every second until the command is finished. `drain` runs again after an
        outage of the API server.
        """
        if result.waits:
            self.cluster.later(
                LOOK_AGAIN_US,
                lambda: self._poll_until_done(
                    order, self.kubectl.go_on(result, now_ms=self.cluster.now_ms)
                ),
            )
        elif order.verb == "drain" and not self.cluster.api_servers.running:
            self.cluster.later(DRAIN_AGAIN_US, partial(self._run_kubectl, order))
