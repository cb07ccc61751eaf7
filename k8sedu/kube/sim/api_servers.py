"""The API servers of a cluster, and the choice among them."""

from typing import Any, Protocol, cast

from k8sedu.etcd.store.mvcc import Store
from k8sedu.kube.apiserver.capacity import Capacity, CapacityCheck
from k8sedu.kube.apiserver.policies import Policies
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.apiserver.services.addresses import ServiceAddresses
from k8sedu.kube.apiserver.storage import ETCD_RELEASE, Storage
from k8sedu.kube.sim.component import Component, ComponentContext
from k8sedu.kube.sim.connection import UnavailableError
from k8sedu.kube.sim.etcd import Etcd, EtcdClient
from k8sedu.sim.seeds import stream

API_SERVER = "kube-apiserver"
RESTART_US = 1_000_000
"""Delay before a stopped process of the control plane is restarted."""


class ApiServerContext(ComponentContext, Protocol):
    """The parts of the cluster that its API servers use."""

    etcd: Etcd | None
    catalog: Catalog
    policies: Policies
    capacity: Capacity | None
    components: dict[str, Component]

    def storage_on(self, store: Store) -> Storage:
        """Return the storage of an API server, whose data is in this store."""


class ApiServers:
    """The kube-apiserver processes. They share only the data in etcd."""

    def __init__(self, cluster: ApiServerContext, number: int) -> None:
        self.cluster = cluster
        self.names = (API_SERVER, *(f"{API_SERVER}-{count}" for count in range(2, number + 1)))
        self._store = None if cluster.etcd else Store(release=ETCD_RELEASE)
        self._addresses = ServiceAddresses()
        self._rngs = {name: stream(cluster.seed, name) for name in self.names}
        self.running: dict[str, ApiServer] = {}
        self._waiting: dict[str, None] = {}
        """API servers that are waiting for a member of etcd to start."""
        self._turn = 0
        for name in self.names:
            self.start(name)

    def is_on(self, name: str) -> bool:
        """Return whether the server is running or trying to start."""
        return name in self.running or name in self._waiting

    def start(self, name: str) -> None:
        """Start a server with the data in etcd. While no member of etcd is running, the server
        exits at once and is restarted.
        """
        index = self.names.index(name)
        etcd = self.cluster.etcd
        store: Any = self._store
        if etcd is not None:
            if not any(map(etcd.works, etcd.names)):
                self._waiting[name] = None
                self.cluster.later(RESTART_US, lambda: self._retry_start(name))
                return
            store = EtcdClient(etcd, etcd.names[index % len(etcd.names)])
        server = ApiServer(
            self._rngs[name],
            store=self.cluster.storage_on(cast(Store, store)),
            now_ms=self.cluster.now_ms,
            addresses=self._addresses,
            kinds=self.cluster.catalog,
        )
        server.policy = self.cluster.policies
        if self.cluster.capacity is not None:
            server.capacity = CapacityCheck(self.cluster.capacity, server.storage)
        self.running[name] = server

    def _retry_start(self, name: str) -> None:
        if name in self._waiting:
            del self._waiting[name]
            self.start(name)
            if name in self.running:
                for component in self.cluster.components.values():
                    component.sync_caches()

    def stop(self, name: str) -> None:
        """Stop a server and all its watches. Its clients connect to another server, or wait."""
        self._waiting.pop(name, None)
        server = self.running.pop(name, None)
        if server is not None:
            for watch in server.watches.values():
                watch.fail(UnavailableError())

    def choose_server(self, name: str) -> tuple[str, ApiServer]:
        """Return the server with this name if it is running. Otherwise return the next one in turn,
        as a load balancer does.

        Raises:
            UnavailableError: no API server is running.
        """
        if not self.running:
            raise UnavailableError
        if name not in self.running:
            self._turn += 1
            name = list(self.running)[self._turn % len(self.running)]
        return name, self.running[name]
