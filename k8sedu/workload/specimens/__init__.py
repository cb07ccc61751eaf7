"""Tiny sample workloads in every supported format; none of their lines comes from a real trace.

- `openb_nodes.csv`, `openb_pods.csv`: six machines and 20 Pods, three of which share a GPU
- `google_collections.jsonl`, `google_instances.jsonl`, `google_machines.jsonl`: four machines, five
  jobs and an alloc set
- `azure.sqlite`: three types of VM on two kinds of machine, 16 VMs
- `office_hours.workload`: our own format: services, a wave of batch jobs, and a machine that fails
  and recovers

    readers.read(specimens.path("openb_nodes.csv"), specimens.path("openb_pods.csv"))
"""

from pathlib import Path

OPENB = ("openb_nodes.csv", "openb_pods.csv")
GOOGLE = ("google_collections.jsonl", "google_instances.jsonl", "google_machines.jsonl")
AZURE = ("azure.sqlite",)
PLAIN = ("office_hours.workload",)


def path(name: str) -> Path:
    """Return the path of a sample file.

    >>> path("openb_nodes.csv").name
    'openb_nodes.csv'
    """
    return Path(__file__).parent / name


def paths(names: tuple[str, ...]) -> tuple[Path, ...]:
    """Return the paths of the files that make up one workload: `OPENB`, `GOOGLE`, `AZURE` or
    `PLAIN`.
    """
    return tuple(map(path, names))
