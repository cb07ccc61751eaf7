"""Frames for the chart of a run that was recorded without them, reconstructed from its steps.

The steps say who leads, when leases are granted, renewed and revoked, and which client sends their
KeepAlives.

Left out: keys, partitions that cut a client off, and drifting clocks.
"""

from dataclasses import replace

from k8sedu.etcd.parameters import Parameters
from k8sedu.etcd.views.lease.moments import APPLIED, SECOND_US
from k8sedu.trace import Frozen, Step, Trace

STATUSES = {"crash": "stopped", "pause": "paused", "restart": "up", "resume": "up"}
"""Kind of fault → the status of its member or client after it."""


def reconstruct_frames(trace: Trace) -> Trace:
    """Return a run with frames that have the fields which the lease picture reads.

    >>> from k8sedu import etcd
    >>> plan = ["at 0 timeout n1", 'at 500 request "grant 7 2"']
    >>> run = reconstruct_frames(etcd.simulate(duration_ms=900, faults=plan, frames=False))
    >>> run[-1].frame.nodes.n1.leases["7"].expiry_us
    2506000
    """
    builder = _FrameBuilder(Parameters.thaw(trace.parameters))
    return replace(trace, steps=tuple(step._replace(frame=builder.after(step)) for step in trace))


class _FrameBuilder:
    """The members, clients and leases of a run, step by step."""

    def __init__(self, settings: Parameters) -> None:
        self.settings = settings
        self.applied = 0
        self.leases: dict[str, Frozen] = {}
        self.nodes = {
            name: Frozen(id=name, status="up", is_primary=False, term=0) for name in settings.names
        }
        idle = Frozen(status="up", request="", leases=())
        self.clients = dict.fromkeys(settings.client_names, idle)
        self.frame = self._build_frame()

    def after(self, step: Step) -> Frozen:
        """Return the frame after a step."""
        if step.actor in self.clients:
            self._update_client(step)
        elif step.kind in STATUSES or step.kind.startswith("lessor_"):
            self._update_member(step)
        elif step.kind == "keep_alive" and step.detail["ttl_s"]:
            self._start_countdown(str(step.detail["lease"]), step.time_us, checkpoint_s=0)
        elif step.kind in APPLIED and step.detail["index"] > self.applied:
            self._apply_entry(step)
        else:
            return self.frame
        self.frame = self._build_frame()
        return self.frame

    def _build_frame(self) -> Frozen:
        leases = Frozen(self.leases)
        nodes = Frozen({name: node.evolve(leases=leases) for name, node in self.nodes.items()})
        return Frozen(nodes=nodes, clients=Frozen(self.clients), blocked=())

    def _update_client(self, step: Step) -> None:
        client = self.clients[step.actor]
        fault = step.kind.removeprefix("client_")
        leases = dict(client["leases"])
        if step.kind == "keep_alive_sent":
            leases[step.detail["lease"]] = 0
        elif step.kind == "lease_lost":
            leases.pop(step.detail["lease"], None)
        self.clients[step.actor] = client.evolve(
            status=STATUSES.get(fault, client["status"]),
            leases=() if fault == "restart" else tuple(leases.items()),
        )

    def _update_member(self, step: Step) -> None:
        node = self.nodes[step.actor]
        node = node.evolve(status=STATUSES.get(step.kind, node["status"]))
        if step.kind in ("crash", "lessor_demoted"):
            node = node.evolve(is_primary=False)
        elif step.kind == "lessor_promoted":
            node = node.evolve(is_primary=True, term=step.detail["term"])
            election_us = self.settings.config.election_ticks_min * self.settings.tick_us
            for lease, fields in list(self.leases.items()):
                self._start_countdown(
                    lease, step.time_us + election_us, checkpoint_s=fields["checkpoint_s"]
                )
        self.nodes[step.actor] = node

    def _apply_entry(self, step: Step) -> None:
        self.applied = step.detail["index"]
        lease = str(step.detail.get("lease"))
        if "error" in step.detail:
            return
        if step.kind == "lease_grant":
            ttl_s = max(step.detail["ttl_s"], self.settings.min_ttl_s)
            self.leases[lease] = Frozen(ttl_s=ttl_s, checkpoint_s=0, keys=())
            self._start_countdown(lease, step.time_us, checkpoint_s=0)
        elif step.kind == "lease_checkpoint":
            self.leases[lease] = self.leases[lease].evolve(checkpoint_s=step.detail["remaining_s"])
        elif step.kind == "lease_revoke":
            self.leases.pop(lease, None)

    def _start_countdown(self, lease: str, from_us: int, *, checkpoint_s: int) -> None:
        """Start the countdown of a lease. A lessor's clock has whole milliseconds."""
        if fields := self.leases.get(lease):
            expiry_us = from_us // 1000 * 1000 + (checkpoint_s or fields["ttl_s"]) * SECOND_US
            self.leases[lease] = fields.evolve(checkpoint_s=checkpoint_s, expiry_us=expiry_us)
