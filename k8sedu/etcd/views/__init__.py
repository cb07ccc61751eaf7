"""Films and charts of etcd: each is a function of a trace or of a store's frame, and never runs
anything.

- `play`: the animation of any run: the two trees of a store, the members of a cluster, the inside
  of one member, term and revision, leases, or transactions
- `member_scene`: one member from the inside: its Raft log and store in memory, and its WAL,
  database and snapshot on disk
- `txn_card`: a transaction with if, then and else, and the values that its comparisons saw
- `term_revision_timeline`, `keep_alive_bars`: matplotlib charts; each takes `ax=` and returns Axes
- `term_revision_scene`, `api_scene`: term and revision, and the calls of the API, as still images
  in both languages
- `two_trees`: one moment of a store as shapes, for the model or a real member
- `wal_bytes`, `wal_film`: a write-ahead log as records and bytes, for the model or a real member
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.etcd.views.api_scene import api_scene as api_scene
    from k8sedu.etcd.views.film import play as play
    from k8sedu.etcd.views.lease.charts import keep_alive_bars as keep_alive_bars
    from k8sedu.etcd.views.member.scene import member_scene as member_scene
    from k8sedu.etcd.views.term_revision.scene import term_revision_scene as term_revision_scene
    from k8sedu.etcd.views.term_revision.timelines import points as points
    from k8sedu.etcd.views.term_revision.timelines import received as received
    from k8sedu.etcd.views.term_revision.timelines import (
        term_revision_timeline as term_revision_timeline,
    )
    from k8sedu.etcd.views.trees.scene import two_trees as two_trees
    from k8sedu.etcd.views.txn.card import txn_card as txn_card
    from k8sedu.etcd.views.wal.film import wal_film as wal_film
    from k8sedu.etcd.views.wal.scene import wal_bytes as wal_bytes

attach(__name__)
