"""BNS, the Borg name service: a task keeps its name wherever it runs.

A client must find a task that may run on a different machine tomorrow. So each task has a name made
of cell, user, job and index. Under this name, the Borgmaster stores the task's current machine and
port in Chubby, a small replicated store. Clients look it up there or in DNS, which is updated from
Chubby. In Kubernetes, a Service provides one name and one IP address for *all* Pods of an
application.

etcd, which has its own lessons, is a store of the same kind.

Source: Verma et al., EuroSys 2015, section 2.6.
Left out: load balancing between the tasks of a job, which is up to the client.
"""

from k8sedu.errors import K8sEduError
from k8sedu.etcd.store.mvcc import Store


class BnsError(K8sEduError, LookupError):
    """Raised for a name under which no task runs."""


def bns_name(cell: str, user: str, job: str, index: int) -> str:
    """Return the BNS name of a task.

    >>> bns_name("cc", "ubar", "jfoo", 50)
    '/bns/cc/ubar/jfoo/50'
    """
    return f"/bns/{cell}/{user}/{job}/{index}"


def dns_name(cell: str, user: str, job: str, index: int) -> str:
    """Return the DNS name of a task. The example is from the paper.

    >>> dns_name("cc", "ubar", "jfoo", 50)
    '50.jfoo.ubar.cc.borg.google.com'
    """
    return f"{index}.{job}.{user}.{cell}.borg.google.com"


class NameService:
    """The current machine and port of each task in a cell.

    >>> names = NameService("cc")
    >>> names.register("ubar", "jfoo", 0, host="m1", port=31_000)
    >>> names.register("ubar", "jfoo", 0, host="m7", port=31_002)
    >>> names.find("ubar", "jfoo", 0), names.tasks("ubar", "jfoo")
    ('m7:31002', {'/bns/cc/ubar/jfoo/0': 'm7:31002'})
    """

    def __init__(self, cell: str) -> None:
        self.cell = cell
        self.store = Store()

    def register(self, user: str, job: str, index: int, *, host: str, port: int) -> None:
        """Store the machine and port of a task, replacing earlier ones."""
        self.store.put(bns_name(self.cell, user, job, index), f"{host}:{port}")

    def find(self, user: str, job: str, index: int) -> str:
        """Return the machine and port of a task.

        Raises:
            BnsError: no task with this name runs.
        """
        name = bns_name(self.cell, user, job, index)
        addresses = self._read_prefix(name)
        if name not in addresses:
            raise BnsError(f"no running task is named {name}")
        return addresses[name]

    def tasks(self, user: str, job: str) -> dict[str, str]:
        """Return all tasks of a job: name → machine and port."""
        return self._read_prefix(f"/bns/{self.cell}/{user}/{job}/")

    def _read_prefix(self, prefix: str) -> dict[str, str]:
        # Incrementing the last character gives the first key that no longer has the prefix.
        range_end = prefix[:-1] + chr(ord(prefix[-1]) + 1)
        kvs = self.store.range(prefix, range_end).kvs
        return {kv.key.decode(): kv.value.decode() for kv in kvs}
