"""The faults of a Raft group, each a value with its syntax, its effect, its caption and its icon.

1. `servers` - crashes, pauses, slow disks, drifting clocks
2. `network`, `k8sedu.sim.network_faults` - partitions; lost, delayed and duplicated messages
3. `timers` - which server starts an election, and when
4. `orders` - requests, leadership transfers, membership changes, snapshots
5. `roles` - `leader` and `follower` as names
6. `buttons` - what the lab's buttons say
7. `reasons`, `endings` - why a line is not done, and how a waiting line gets its outcome

To add a fault, declare it in one of these files; CONTRIBUTING.md has an example.

>>> FAULTS["partition"]("n1 n2 | n3", at_ms=1200, until_ms=2000).format()
'at 1200 partition n1 n2 | n3 until 2000'
"""

from k8sedu.raft.faults import buttons, network, orders, servers, timers
from k8sedu.raft.faults.reasons import REASONS
from k8sedu.raft.faults.roles import GroupFaults
from k8sedu.sim import network_faults
from k8sedu.sim.purposes import Purpose
from k8sedu.sim.vocabulary import register

PURPOSES = {
    Purpose.CRASH: ("crash NAME",),
    Purpose.RESTART: ("restart NAME", "restart_all"),
    Purpose.CUT_OFF: ("isolate NAME",),
    Purpose.RECONNECT: ("reconnect NAME", "heal"),
    Purpose.ADD_NODE: ("add_voter NAME",),
    Purpose.REMOVE_NODE: ("remove NAME",),
    Purpose.SLOW_DISK: ("slow_disk NAME takes TIME",),
    Purpose.FAST_DISK: ("slow_disk NAME takes 0",),
    Purpose.WRITE: ("put KEY VALUE",),
}
FAULTS = GroupFaults.of(
    servers,
    network_faults,
    network,
    timers,
    orders,
    buttons,
    phrases=buttons.PHRASES,
    reasons=REASONS,
    purposes=PURPOSES,
)

register("raft", FAULTS)
