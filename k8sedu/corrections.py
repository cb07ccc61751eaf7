"""Every correction that has changed the runs of a model, with the release that made it.

A model keeps its earlier behavior, because a saved run must fork and a released assignment must
keep its answers. It asks `defaults.has(correction)` at the one branch where the two differ.
`k8sedu.defaults` says which release a run follows.
"""

from enum import Enum, unique

_IN_0_8 = (0, 8)
_IN_0_9 = (0, 9)


@unique
class Correction(Enum):
    """The numbers of a release of k8sedu, and what the model does from that release on.

    >>> Correction.DROPPED_WRITES.since
    (0, 8)
    """

    # Raft and etcd
    ETCD_RAFT_RULES = _IN_0_8, "`Config.etcd()` follows etcd's Raft library and its patch releases."
    DROPPED_WRITES = _IN_0_8, "A leader refuses writes while it transfers leadership."
    EXPIRED_LEASES = _IN_0_8, "An expired lease is reported, renewed and revoked as in etcd."
    STALLED_LEADER = _IN_0_8, "A leader in a long disk write stops renewing leases."
    CRASH_IN_ANY_STATE = _IN_0_8, "A paused client can crash, and a stopped member saves nothing."
    ADD_WITH_MEMBER_DOWN = _IN_0_8, "etcd 3.6.11 can add a member while another one is down."
    REOPENED_WATCHES = _IN_0_8, "A watch opens at once after a restart or an `unwatch`."
    WATCH_OPTIONS = _IN_0_9, "A watch requires a leader or requests progress only if asked to."

    # Scheduling
    SCHEDULER_ADMISSION = _IN_0_8, "The schedulers see each Pod as admission has stored it."
    POD_START_TIMES = _IN_0_8, "Preemption knows when a running Pod has started."
    DELETION_OF_OWNERS = _IN_0_8, "A scheduler's script refuses `delete deployment web`."
    OWN_PLACEMENT = _IN_0_8, "A Pod from a builder keeps its node and its priority in a cluster."
    DEFAULT_SPREADING = _IN_0_8, "The Pods of StatefulSets and ReplicationControllers are spread."
    EXACT_COMMAND_TIMES = _IN_0_9, "The parameter `changes` keeps every digit of a time."

    # Borg
    USAGE_AFTER_FAILOVER = _IN_0_9, "A new master learns the tasks' usage from its first poll."
    UNREPORTED_TASKS = _IN_0_9, "A master notices the loss of a task that no poll has seen."

    # Services
    OWN_SERVICE = _IN_0_8, "A run uses the whole of your Service and Nodes."
    TOPOLOGY_HINTS = _IN_0_8, "Only ready endpoints and nodes count for hints."
    NODE_LABELS = _IN_0_8, "kube-proxy follows changes of its node's zone."
    DISTRIBUTION_CHECK = _IN_0_8, "An unknown `trafficDistribution` is rejected."
    PARTIAL_SYNCS = _IN_0_8, "An iptables sync writes only the rules that have changed."
    OWN_BRIDGE = _IN_0_8, "A closed port on the node's own bridge refuses a connection."
    OVERLAPPING_ROLLOUTS = _IN_0_8, "`scale` and `rollout` take a rollout in progress into account."
    EXACT_SCALE = _IN_0_9, "A rollout keeps the number of Pods, so `scale` ends with its own."

    # Controllers and the kubelet
    FAILED_BATCH = _IN_0_8, "A controller waits for the Pods that a failed batch has created."
    RECREATED_POD = _IN_0_8, "A Pod that is created again on one node gets a new address."
    EXEC_REACHES_POD = _IN_0_8, "`exec` on one node reaches `localhost`."
    OWN_PROMISES = _IN_0_9, "An invariant binds only the component that promises it."
    DELETED_ACCOUNTS = _IN_0_9, "A Pod is refused if the script has deleted its ServiceAccount."
    PROBES_UNDER_LOAD = _IN_0_9, "`all_probes=False` skips no probe in a run with requests."
    PROBE_TIMEOUTS = _IN_0_9, "A probe waits for its whole timeout, even if the Pod changes."
    AVERAGED_QUEUES = _IN_0_9, "`requests to` has each Pod's capacity, and delays its probes."

    # Warnings and labs
    IGNORED_FIELDS = _IN_0_8, "The small simulators warn about the fields that they ignore."
    RUNNING_LABS = _IN_0_8, "The labs of Borg, the scheduler, Services and leases keep running."
    LATER_PARTS = _IN_0_9, "A lab's own example hides some parts until an action changes them."
    DISTINCT_NAMES = _IN_0_9, "The example of the scheduler's lab has `web-9` instead of `web-00`."

    def __init__(self, since: tuple[int, int], summary: str) -> None:
        self.since = since
        self.summary = summary
