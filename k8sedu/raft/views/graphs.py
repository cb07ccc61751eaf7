"""One moment of a Raft group or an etcd cluster as a networkx graph of its servers."""

from collections.abc import Iterator
from itertools import combinations
from typing import Any

import networkx as nx

from k8sedu.raft.frames import GroupFrame, frame_of
from k8sedu.raft.views.moment import Past, configuration, is_voter, running
from k8sedu.trace import Step, Trace

ATTRIBUTES = ("status", "role", "term", "leader", "voted_for", "commit_index", "revision")
"""The fields of a server that its node has. Only the members of etcd have a revision."""


def network_graph(trace: Trace, step: Step) -> nx.Graph[str]:
    """Return who can reach whom: an edge joins two running servers whose link works both ways.

    A node has `status`, `role`, `term`, `leader`, `voted_for`, `commit_index`, `is_voter`, and in
    etcd `revision`. The graph has `quorum`, the number of votes that a leader needs, and `blocked`,
    the (sender, receiver) of each cut link.

    >>> from k8sedu import raft
    >>> graph = raft.simulate(size=3, faults=["at 0 crash n1"], duration_ms=9).to_networkx()
    >>> quorum = graph.graph["quorum"]
    >>> [sorted(part) for part in nx.connected_components(graph) if len(part) >= quorum]
    [['n2', 'n3']]
    """
    frame = frame_of(step)
    blocked = frame["blocked"]
    graph: nx.Graph[str] = nx.Graph(quorum=_compute_quorum(trace, frame), blocked=blocked)
    graph.add_nodes_from(_list_server_nodes(frame))
    for server, peer in combinations(sorted(running(frame)), 2):
        if (server, peer) not in blocked and (peer, server) not in blocked:
            graph.add_edge(server, peer, kind="link")
    return graph


def vote_graph(trace: Trace, step: Step) -> nx.DiGraph[str]:
    """Return who voted for whom: an edge leads from a voter to its candidate, and has the voter's
    current `term`. A candidate's own vote is a loop. The nodes are those of `election`.
    """
    frame = frame_of(step)
    graph: nx.DiGraph[str] = nx.DiGraph(quorum=_compute_quorum(trace, frame))
    graph.add_nodes_from(_list_server_nodes(frame))
    for name, node in frame["nodes"].items():
        if node["voted_for"]:
            graph.add_edge(name, node["voted_for"], kind="vote", term=node["term"])
    return graph


def _compute_quorum(trace: Trace, frame: GroupFrame) -> int:
    return Past.of(trace).quorum(len(configuration(frame)["voters"]))


def _list_server_nodes(frame: GroupFrame) -> Iterator[tuple[str, dict[str, Any]]]:
    members = configuration(frame)
    for name, node in frame["nodes"].items():
        fields = {field: value for field, value in node.items() if field in ATTRIBUTES}
        yield name, {"kind": "server", **fields, "is_voter": is_voter(members, name)}
