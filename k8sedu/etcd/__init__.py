"""etcd: the store that holds the whole state of a Kubernetes cluster.

Read in this order:

1. `api`, `errors`, `revision`, `commands`: requests, responses and revisions
2. `store/`: the two trees, transactions, watches and leases
3. `wire/`, `disk/`: encodings, the write-ahead log, snapshots and the bbolt file
4. `etcdserver/`: a member on top of Raft
5. `inspection/`: the data directory of a real etcd
6. `sim/`: clusters in simulated time, with their `faults`, `frames`, `run_frames` and `invariants`
7. `views/`, `lab/`: animations, charts and labs
8. `serving/`: a cluster that serves real clients in real time

The names below are loaded on first use, which keeps `import k8sedu.etcd` fast.

>>> from k8sedu import etcd
>>> store = etcd.Store()
>>> store.put("a", "1").header.revision
2
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.etcd import api as api
    from k8sedu.etcd import errors as errors
    from k8sedu.etcd import invariants as invariants
    from k8sedu.etcd import sim as sim
    from k8sedu.etcd import specimens as specimens
    from k8sedu.etcd import views as views
    from k8sedu.etcd.etcdserver.server import Server as Server
    from k8sedu.etcd.frames import store_frame as store_frame
    from k8sedu.etcd.inspection import comparison as _comparison
    from k8sedu.etcd.inspection import datadir as datadir
    from k8sedu.etcd.lab import follow as follow
    from k8sedu.etcd.lab import lab as lab
    from k8sedu.etcd.lab import lease_lab as lease_lab
    from k8sedu.etcd.lab import member_lab as member_lab
    from k8sedu.etcd.lab import request_lab as request_lab
    from k8sedu.etcd.lab import term_lab as term_lab
    from k8sedu.etcd.revision import Revision as Revision
    from k8sedu.etcd.serving.gateway import serve as serve
    from k8sedu.etcd.sim import Clients as Clients
    from k8sedu.etcd.sim import rerun as rerun
    from k8sedu.etcd.sim import run_commands as run_commands
    from k8sedu.etcd.sim import run_scenario as run_scenario
    from k8sedu.etcd.sim import scenario_of as scenario_of
    from k8sedu.etcd.sim import simulate as simulate
    from k8sedu.etcd.sim import write_log as write_log
    from k8sedu.etcd.store.bptree import BPlusTree as BPlusTree
    from k8sedu.etcd.store.btree import BTree as BTree
    from k8sedu.etcd.store.keyindex import KeyIndex as KeyIndex
    from k8sedu.etcd.store.lease import Lessor as Lessor
    from k8sedu.etcd.store.mvcc import Store as Store
    from k8sedu.etcd.store.watch import WatchHub as WatchHub
    from k8sedu.etcd.txn_trace import txn_account as txn_account

    members = _comparison

attach(__name__)
