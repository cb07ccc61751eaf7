"""The kinds of steps that k8sedu's systems record, so that `Trace.where` can tell a typo from a
kind that did not occur in a run.

The lists hold the steps of the models; the steps of faults come from their declarations. A kind
that is missing still works, but a search for it may warn if the run has no such step and a known
kind is similar.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pkgutil import resolve_name

RAFT = """
    become_candidate become_follower become_leader become_pre_candidate change_membership
    client_reply client_request commit disk_written election_timeout end grant_vote
    heartbeat_timeout ignore_vote message_duplicated message_lost mistake propose_change
    receive_append_entries receive_append_entries_reply receive_client_reply receive_client_request
    receive_heartbeat receive_heartbeat_reply receive_install_snapshot receive_pre_vote
    receive_pre_vote_reply receive_propose receive_read_index receive_read_index_reply
    receive_request_vote receive_request_vote_reply receive_timeout_now receive_transfer_leadership
    refuse_change refuse_entries refuse_stale refuse_vote restore_snapshot snapshot start
    timeout_now transfer_abandoned transfer_leadership truncate violation writes_lost
"""
PROTOCOL = """
    calm crash_restart deliver end message_lost start timer violation
"""
ETCD = """
    alarm append client_crash client_gives_up client_pause client_restart client_resume compact
    delete_range empty_entry entries_lost entries_skipped keep_alive keep_alive_lost keep_alive_sent
    lease_checkpoint lease_expired lease_grant lease_lost lease_revoke lessor_demoted
    lessor_promoted log member_change propose_checkpoint propose_lease_end propose_waiting put
    refused request_failed retry_lease_request snapshot_installed tick txn watch_canceled
    watch_created watch_event watch_reconnect watch_response
"""
ETCD_STORE = """
    answer ask borrow compare free grow_root index_change index_compact index_walk key_found
    key_missing merge pages_append pages_compact shrink_root split start store_walk
"""
DOCKER = """
    answer answered boot conflict crash delivered dropped end error hop host_down host_up packet
    refused remove run start stop
"""
MESOS = """
    accept decline delete end fail finish give lost machine_down machine_up master_down
    master_elected offer place preempt refuse rescind start submit
"""
SWARM = """
    become_leader delete desired_state end engine_lost fail finish leader_lost lost machine_down
    machine_up manager_down manager_resigned manager_up no_answer node_down node_unknown
    order_refused place preempt refresh refuse scale start submit task_running task_state
    update_status
"""
BORG = """
    become_candidate become_leader checkpoint delete election_timeout end fail fetch finish
    grant_vote heal kill_duplicate lost machine_crash machine_cut_off machine_down
    machine_reconnected machine_restart machine_up master_lost master_ready no_master partition
    place poll preempt refuse refuse_job reject_stale replica_down replica_up restore_snapshot
    scheduler_down scheduler_up scorer submit task_ended unreachable
"""
KUBE = """
    answer answered apiserver_down apiserver_up assume away begin bind bind_failed bolt bookmark
    call command compact conflict connection_broken connection_opened create delete denominate
    dropped elected end endpoints_changed event evict exit expired failed fault finish gate gone
    heal kill list lost machine_down machine_up move node_back node_crash node_cut_off node_join
    node_restart nominate not_found notified order output patch permit_wait place pop preempt probe
    read ready refuse refused rejected request requests scheduler_down scheduler_up set start status
    submit sync_started synced terminate told told_bookmark traffic unready unschedulable update
    violation watch
"""

_MODEL_STEPS = {
    "raft": RAFT,
    "protocol": PROTOCOL,
    "etcd": RAFT + ETCD,
    "etcd-store": ETCD_STORE,
    "docker": DOCKER,
    "mesos": MESOS,
    "swarm": SWARM,
    "borg": BORG,
    "kube": KUBE,
}
_FAULT_MODULES = {
    "raft": "k8sedu.raft.faults",
    "protocol": "k8sedu.protocol.faults",
    "etcd": "k8sedu.etcd.faults",
    # A whole cluster records each of its faults as a step of the one kind "fault".
    "kube": "k8sedu.kube.kubelet.faults",
}


class _StepKinds(Mapping[str, frozenset[str]]):
    """A mapping that loads the faults of a system only when that system is looked up."""

    def __getitem__(self, system: str) -> frozenset[str]:
        kinds = _MODEL_STEPS[system].split()
        if system in _FAULT_MODULES:
            kinds.extend(resolve_name(_FAULT_MODULES[system]).FAULTS.index_by_step())
        return frozenset(kinds)

    def __iter__(self) -> Iterator[str]:
        return iter(_MODEL_STEPS)

    def __len__(self) -> int:
        return len(_MODEL_STEPS)


KINDS = _StepKinds()
"""System → its kinds of steps. `kube` includes its parts, such as `kube.scheduler`."""
