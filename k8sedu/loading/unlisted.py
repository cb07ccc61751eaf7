"""Public names that the Tab key leaves out, because a verb of the run does the same.

They keep working, and stay in `__all__` and in the reference.
"""

UNLISTED = {
    "k8sedu.borg.views": "architecture architecture_film film play recovery_timeline",
    "k8sedu.docker.views": "address_timeline film growth growth_chart play port_table",
    "k8sedu.etcd": "fork",
    "k8sedu.etcd.views": (
        "countdowns lease_film lease_timeline member_film members_film play story_film term_film"
        " term_revision_timeline txn_film watch_lanes"
    ),
    "k8sedu.kube.kubelet.views": "container_timeline film play",
    "k8sedu.kube.proxy.views": "failover_table failover_timeline film play",
    "k8sedu.kube.scheduler.views": "backoff_table film play queue_timeline",
    "k8sedu.kube.views": (
        "film job_timeline node_timeline object_map ordinal_timeline ordinals_film play"
        " play_ordinals pod_timeline rollout_timeline scaling scaling_film scaling_timeline"
    ),
    "k8sedu.kube.apiserver.views": "film play",
    "k8sedu.mesos.views": "film play share_timeline",
    "k8sedu.protocol.views": "film play",
    "k8sedu.raft": "fork",
    "k8sedu.raft.views": "commit_timeline film message_lanes play term_timeline",
    "k8sedu.swarm.views": (
        "film manager_timeline play play_update slot_timeline task_table update_film"
        " version_timeline"
    ),
}
"""Module → its names, separated by spaces."""


def unlisted_in(module: str) -> set[str]:
    """Return the public names that `dir` of a module leaves out."""
    return set(UNLISTED.get(module, "").split())
