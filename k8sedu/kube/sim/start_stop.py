"""Start and stop the machines and processes of a cluster by name, as `faults` does."""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from k8sedu.kube.sim.cluster import Cluster
    from k8sedu.kube.sim.kubelet import Kubelet


def is_switched_on(cluster: Cluster, target: str) -> bool:
    """Return whether a machine or process is on. A process can be on while its machine is off."""
    process, _, node = target.partition("/")
    if target in cluster.kubelets.on:
        return cluster.kubelets.on[target].has_power
    if process == "kubelet":
        return cluster.kubelets.on[node].works
    if process == "kube-proxy":
        return cluster.proxies.proxy(node).works
    if cluster.etcd is not None and target in cluster.etcd.names:
        return cluster.etcd.is_running(target)
    if target in cluster.api_servers.names:
        return cluster.api_servers.is_on(target)
    return cluster.components[target].works


def set_running(cluster: Cluster, target: str, *, is_on: bool) -> None:
    """Start or stop the machine or process with this name, unless it is already in that state."""
    process, _, node = target.partition("/")
    if target in cluster.kubelets.on:
        _switch_node(cluster.kubelets.on[target], is_on=is_on)
    elif process == "kubelet":
        _switch_kubelet(cluster.kubelets.on[node], is_on=is_on)
    elif process == "kube-proxy":
        cluster.proxies.switch(node, works=is_on)
    elif cluster.etcd is not None and target in cluster.etcd.names:
        switch_member = cluster.etcd.start if is_on else cluster.etcd.stop
        switch_member(target)
    elif target in cluster.api_servers.names:
        if is_on != cluster.api_servers.is_on(target):
            switch_server = cluster.api_servers.start if is_on else cluster.api_servers.stop
            switch_server(target)
    elif cluster.components[target].works != is_on:
        component = cluster.components[target]
        switch_component = component.start if is_on else component.stop
        switch_component()


def _switch_node(kubelet: Kubelet, *, is_on: bool) -> None:
    if is_on and not kubelet.has_power:
        kubelet.has_power = True
        kubelet.restart_process()
    elif not is_on and kubelet.has_power:
        kubelet.lose_power()


def _switch_kubelet(kubelet: Kubelet, *, is_on: bool) -> None:
    kubelet.works = is_on
    if is_on:
        kubelet.restart_process()


def catch_up_after_recovery(cluster: Cluster, name: str) -> None:
    """Process the changes that a recovered node or API server has missed."""
    if name in cluster.kubelets.on:
        cluster.proxies.catch_up(name)
        if cluster.kubelets.on[name].can_speak:
            cluster.kubelets.on[name].renew()
            cluster.kubelets.catch_up(name)
    elif name in cluster.api_servers.names:
        for component in cluster.components.values():
            component.sync_caches()
