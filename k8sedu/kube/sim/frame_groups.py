"""The groups of objects in a frame of a cluster. Each kind that a film shows belongs to one group.

The simulation writes these groups and views read them. For objects of all other kinds, a frame
contains only their names, in `others`.
"""

GROUPS = {
    "Deployment": "deployments",
    "ReplicaSet": "sets",
    "Pod": "pods",
    "Service": "services",
    "Node": "nodes",
    "Job": "jobs",
    "DaemonSet": "daemons",
    "StatefulSet": "stateful",
}
"""Kind → its group in a frame."""
PLACEHOLDERS = "k8sedu-placeholder-secrets"
"""The actor that stores the Secrets which a served cluster guesses. Kubernetes has no such part."""
