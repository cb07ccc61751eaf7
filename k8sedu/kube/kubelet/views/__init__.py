"""Pictures of one node and its Pods.

- `play`, `film`: a run of `kube.kubelet.simulate` as an animation; `node_scene`: a single picture
  of it
- `container_timeline`: the lanes of that picture as a chart
- `cpu_timeline`: the same work under several CPU limits
- `sentence`: a description of a step for people who are new to the kubelet
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.kubelet.views.captions import sentence as sentence
    from k8sedu.kube.kubelet.views.cpu import cpu_timeline as cpu_timeline
    from k8sedu.kube.kubelet.views.film import film as film
    from k8sedu.kube.kubelet.views.film import node_scene as node_scene
    from k8sedu.kube.kubelet.views.film import play as play
    from k8sedu.kube.kubelet.views.timeline import container_timeline as container_timeline

attach(__name__)
