"""Pictures of one node and its Pods.

- `play`: a run of `kube.kubelet.simulate` as an animation; `node_scene`: a single picture of it
- `cpu_timeline`: the same work under several CPU limits
- `sentence`: a description of a step for people who are new to the kubelet
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.kubelet.views.captions import sentence as sentence
    from k8sedu.kube.kubelet.views.cpu import cpu_timeline as cpu_timeline
    from k8sedu.kube.kubelet.views.film import node_scene as node_scene
    from k8sedu.kube.kubelet.views.film import play as play

attach(__name__)
