"""One moment of an etcd run as a networkx graph: both trees, or the leases and their keys.

A node's name begins with its kind, such as "key /a" or "lease 7", because a key can be any text.
"""

import networkx as nx

from k8sedu.etcd.run_frames import cluster_frame_of
from k8sedu.etcd.views.lease.moments import find_primary_lessor
from k8sedu.etcd.views.stores import newest_member, records, store_at
from k8sedu.trace import Step, Trace


def tree_graph(_trace: Trace, step: Step) -> nx.DiGraph[str]:
    """Return both trees, with nodes of the kinds index, key, page and record.

    Edges of the kind "child" form the trees, from `index_root` down to the keys and from
    `page_root` down to the records. Edges of the kind "revision" lead from a key to its records.

    >>> from k8sedu import etcd
    >>> list(etcd.run_commands(["put a 1", "put a 2"]).to_networkx()["key a"])
    ['record 2.0', 'record 3.0']
    """
    store = store_at(step)
    graph: nx.DiGraph[str] = nx.DiGraph(
        revision=store["revision"],
        index_root=f"index {store['index']['root']}",
        page_root=f"page {store['pages']['root']}",
    )
    for name, node in store["index"]["nodes"].items():
        graph.add_node(f"index {name}", kind="index")
        for child in node["children"]:
            graph.add_edge(f"index {name}", f"index {child}", kind="child")
        for key in node["keys"]:
            fields = dict(store["keys"][key])
            fields["generations"] = fields.pop("lives")
            graph.add_node(f"key {key}", kind="key", key=key, **fields)
            graph.add_edge(f"index {name}", f"key {key}", kind="child")
    for name, page in store["pages"]["pages"].items():
        graph.add_node(f"page {name}", kind="page")
        for child in page["children"]:
            graph.add_edge(f"page {name}", f"page {child}", kind="child")
    for name, record in records(store).items():
        graph.add_node(f"record {name}", kind="record", **record)
        graph.add_edge(f"page {record['page']}", f"record {name}", kind="child")
        # A compaction removes a key from the index one step before it removes the records.
        if record["key"] in store["keys"]:
            graph.add_edge(f"key {record['key']}", f"record {name}", kind="revision")
    return graph


def lease_graph(_trace: Trace, step: Step) -> nx.DiGraph[str]:
    """Return the edges from each running client to the leases that it keeps alive, and from each
    lease to its keys. A lease has `ttl_s` and `expiry_ms`, which is None while there is no leader.
    """
    frame = cluster_frame_of(step)
    member = newest_member(step)
    leader = find_primary_lessor(frame)
    graph: nx.DiGraph[str] = nx.DiGraph()
    for name, lease in member["leases"].items():
        leader_lease = leader["leases"].get(name) if leader else None
        expiry_us = leader_lease["expiry_us"] if leader_lease else None
        expiry_ms = None if expiry_us is None else expiry_us / 1000
        graph.add_node(f"lease {name}", kind="lease", ttl_s=lease["ttl_s"], expiry_ms=expiry_ms)
    for key, value, *_, lease_id in member["kvs"]:
        graph.add_node(f"key {key}", kind="key", key=key, value=value)
        if lease_id:
            graph.add_edge(f"lease {lease_id}", f"key {key}", kind="attached")
    for name, client in frame["clients"].items():
        for lease_id, _ttl_s in client["leases"]:
            if f"lease {lease_id}" in graph and client["status"] not in ("stopped", "paused"):
                graph.add_node(f"client {name}", kind="client")
                graph.add_edge(f"client {name}", f"lease {lease_id}", kind="keep_alive")
    return graph
