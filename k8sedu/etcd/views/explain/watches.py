"""What keeps the events of a watch from its client, besides an outage of the watch's member."""

from k8sedu.etcd.run_frames import cluster_frame_of
from k8sedu.etcd.views.explain.members import Members
from k8sedu.etcd.views.explain.obstacles import list_obstacles
from k8sedu.etcd.views.requests.stalls import Stall
from k8sedu.etcd.views.watch_states import is_outside_cluster
from k8sedu.language import say
from k8sedu.raft.views.explain.outages import list_steps
from k8sedu.raft.views.explain.servers import Servers
from k8sedu.stage.explanation import Entry


def explain_stall(servers: Servers, stall: Stall) -> list[Entry]:
    """Return the first revision that a watch has waited for, and all faults during that wait."""
    text = say(
        "{c}’s watch lacks revision {r}, because {why}.",
        "{c} 的监视还没收到修订版本 {r}，因为 {why}。",
        c=stall.client,
        r=stall.revision,
        why=stall.reason,
    )
    period = range(stall.start_us, min(stall.end_us, servers.question.time_us + 1))
    outages = list_obstacles(servers, stall.member, period)
    steps = list_steps(outages, until=servers.question.run.at(period.stop - 1))
    return [Entry(stall.start_us, text), *servers.describe_steps(steps)]


def list_watch_causes(servers: Servers, members: Members, client: str) -> list[Entry]:
    """Return the cut between a client and its member, or how that member has left the cluster."""
    now = servers.question.step
    frame = cluster_frame_of(now)
    state = frame["clients"][client]
    if state["status"] == "stopped" or not state["watches"]:
        return []
    # All watches of a client share one connection.
    member = next(iter(state["watches"].values()))["member"]
    outages = servers.outages.find_at([(member, client)], now.time_us, now.time_us)
    if outages or not is_outside_cluster(frame, member):
        return servers.describe_steps(list_steps(outages))
    removals = members.explain_membership(member, now)
    # The cut that has kept the member from learning of its removal may be repaired by now.
    links = [(peer, member) for peer in frame["nodes"]]
    for removal in removals:
        outages += servers.outages.find_at(links, removal.time_us, removal.time_us)
    return [*removals, *servers.describe_steps(list_steps(outages))]
