"""The kinds of steps that each system records, so that `Trace.where` can tell a kind that did not
occur in a run from one that cannot.

The systems in `_FAULT_MODULES` add the steps that their faults declare. A search for a kind that is
missing here gets a false warning, so `tests/trace/test_step_kinds.py` compares the lists with runs.
"""

from collections.abc import Iterator, Mapping
from pkgutil import resolve_name

RAFT = """
    become_candidate become_follower become_leader become_pre_candidate change_membership
    client_reply client_request commit disk_written election_timeout end grant_vote
    heartbeat_timeout ignore_vote message_lost propose_change receive_append_entries
    receive_append_entries_reply receive_client_request receive_heartbeat receive_heartbeat_reply
    receive_install_snapshot receive_pre_vote receive_pre_vote_reply receive_propose
    receive_read_index receive_read_index_reply receive_request_vote receive_request_vote_reply
    receive_timeout_now receive_transfer_leadership refuse_change refuse_entries refuse_stale
    refuse_vote restore_snapshot snapshot start timeout_now transfer_abandoned transfer_leadership
    truncate violation writes_lost
"""
RAFT_SEARCH = "message_duplicated mistake receive_client_reply"
"""The steps that only a search or a student's own rules add to a run of Raft."""
PROTOCOL = """
    calm crash_restart deliver end message_lost start timer violation
"""
ETCD = """
    alarm client_crash client_gives_up client_pause client_restart client_resume compact
    delete_range empty_entry entries_skipped keep_alive keep_alive_sent lease_checkpoint
    lease_expired lease_grant lease_lost lease_revoke lessor_demoted lessor_promoted member_change
    propose_checkpoint propose_lease_end propose_waiting put retry_lease_request snapshot_installed
    txn watch_canceled watch_created watch_event watch_reconnect watch_response
"""
ETCD_STORE = """
    answer ask compare index_change index_compact index_walk key_found key_missing pages_append
    pages_compact refused start store_walk
"""
ETCD_WAL = """
    append cut mark repair start state tear
"""
DOCKER = """
    answer answered boot conflict crash delivered dropped end error hop host_down host_up packet
    refused remove run start stop
"""
MESOS = """
    accept decline end finish lost machine_down machine_up master_down master_elected offer place
    rescind submit
"""
SWARM = """
    become_leader desired_state end engine_lost fail finish leader_lost lost machine_down machine_up
    manager_down manager_resigned manager_up no_answer node_down node_unknown order_refused place
    refresh refuse scale start submit task_running task_state update_status
"""
BORG = """
    become_candidate become_leader checkpoint election_timeout end fail fetch finish grant_vote heal
    kill_duplicate lost machine_crash machine_cut_off machine_down machine_reconnected
    machine_restart machine_up master_lost master_ready no_master partition place poll preempt
    refuse refuse_job reject_stale replica_down replica_up restore_snapshot scheduler_down
    scheduler_up scorer submit task_ended unreachable
    delete kill margin reserve task_started throttle usage
"""
KUBE = """
    answer answered bind call command conflict create customer_report delete elected end evict
    failed fault lost notified read refused start status synced traffic unschedulable update violation
"""
APISERVER = """
    away compact conflict create delete expired list not_found patch read refused told update watch
"""
KUBELET = """
    call end event exit gone output probe requests start status
"""
PROXY = """
    conflict connection_broken connection_opened customer_report delete end endpoints_changed gone
    kill ready refused request start sync_started synced unready
"""
SCHEDULER = """
    apiserver_down apiserver_up assume bind_failed create delete denominate end fail finish gate
    lost machine_down machine_up move node_back node_crash node_cut_off node_join node_restart
    nominate order permit_wait place pop preempt refuse scheduler_down scheduler_up start submit
    synced terminate
"""
OF_ANY_MANAGER = "fail preempt refuse"
"""Code that compares cluster managers asks each one for these kinds, and "none" is an answer."""

_MODEL_STEPS = {
    "raft": (RAFT + RAFT_SEARCH).split(),
    "protocol": PROTOCOL.split(),
    "etcd": (RAFT + ETCD).split(),
    "etcd-store": ETCD_STORE.split(),
    "etcd-wal": ETCD_WAL.split(),
    "docker": DOCKER.split(),
    "mesos": (MESOS + OF_ANY_MANAGER).split(),
    "mesos.drf": ["give", "start"],
    "swarm": (SWARM + OF_ANY_MANAGER).split(),
    "borg": BORG.split(),
    "kube": KUBE.split(),
    "kube.apiserver": APISERVER.split(),
    "kube.kubelet": [*KUBELET.split(), "not ready"],
    "kube.proxy": PROXY.split(),
    "kube.scheduler": SCHEDULER.split(),
}
_FAULT_MODULES = {
    "raft": "k8sedu.raft.faults",
    "protocol": "k8sedu.protocol.faults",
    "etcd": "k8sedu.etcd.faults",
    "kube.kubelet": "k8sedu.kube.kubelet.faults",
}


class _StepKinds(Mapping[str, frozenset[str]]):
    """A mapping that loads the faults of a system only when that system is looked up."""

    def __getitem__(self, system: str) -> frozenset[str]:
        kinds = list(_MODEL_STEPS[system])
        if system in _FAULT_MODULES:
            kinds.extend(resolve_name(_FAULT_MODULES[system]).FAULTS.index_by_step())
        return frozenset(kinds)

    def __iter__(self) -> Iterator[str]:
        return iter(_MODEL_STEPS)

    def __len__(self) -> int:
        return len(_MODEL_STEPS)


KINDS = _StepKinds()
"""The system that a run names → its kinds of steps."""
