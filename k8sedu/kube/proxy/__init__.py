"""kube-proxy: how a node sends a packet for a Service to one Pod.

Read in this order:

1. `settings`, `ports`, `backends`, `changes`: the input of kube-proxy, and the data that it derives
2. `packet`, `reasons`, `conntrack`: a packet with the record of its path, the reason for its
   outcome, and the kernel's connection table
3. `iptables`: the default mode
4. `netfilter_path`, `ipvs`, `nftables`, `userspace`: the other modes, with the same input
5. `node`: `route(packet, node, mode)` follows a packet through a node; `routes`: only the result
6. `cluster`, `addressing`: nodes, Pods and Services from manifests, and the client and target of a
   request
7. `reach`, `client_result`, `listening`: the result that the client sees, which depends on more
   than a node's rules
8. `faults`, `sim`, `frames`: Pods fail and are replaced, and each node syncs at its own time;
   `service_states`: a Service in a whole cluster
9. `views`: one request as a film, four modes side by side, and charts of load, failovers and costs
10. `lab`: an interactive Service

It needs only the standard library, so it also runs in a browser.

>>> from random import Random
>>> from k8sedu.kube import manifest, proxy
>>> text = '''
... kind: Pod
... apiVersion: v1
... metadata: {name: web, labels: {app: web}}
... spec: {containers: [{name: c}]}
... ---
... kind: Service
... apiVersion: v1
... metadata: {name: web}
... spec: {clusterIP: 10.96.0.7, selector: {app: web}, ports: [{port: 80}]}
... '''
>>> node = proxy.ProxyCluster(manifest.load("---" + text)).node("node-2", ["iptables", "nftables"])
>>> packet = proxy.Packet("10.244.2.9", 40001, "10.96.0.7", 80)
>>> [proxy.route(packet, node, mode, rng=Random(1)).endpoint for mode in node.modes]
['10.244.1.2:80', '10.244.1.2:80']
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.proxy import sim as sim
    from k8sedu.kube.proxy import views as views
    from k8sedu.kube.proxy.addressing import client_of as client_of
    from k8sedu.kube.proxy.addressing import packet_of as packet_of
    from k8sedu.kube.proxy.addressing import target_of as target_of
    from k8sedu.kube.proxy.cluster import ProxyCluster as ProxyCluster
    from k8sedu.kube.proxy.lab import lab as lab
    from k8sedu.kube.proxy.node import MODES as MODES
    from k8sedu.kube.proxy.node import ProxyNode as ProxyNode
    from k8sedu.kube.proxy.node import route as route
    from k8sedu.kube.proxy.packet import Packet as Packet
    from k8sedu.kube.proxy.packet import Step as Step
    from k8sedu.kube.proxy.packet import Walk as Walk
    from k8sedu.kube.proxy.settings import ProxySettings as ProxySettings
    from k8sedu.kube.proxy.sim import compare_modes as compare_modes
    from k8sedu.kube.proxy.sim import run_scenario as run_scenario
    from k8sedu.kube.proxy.sim import simulate as simulate
    from k8sedu.kube.proxy.sim import stale_windows as stale_windows
    from k8sedu.kube.proxy.sim.scaling import scaling as scaling

attach(__name__)
