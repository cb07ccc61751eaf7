"""The live laboratory of a cluster: type commands, break components, and see how the others react.

- `plan`: the commands so far, the length of the run, and the resulting runs
- `menu_commands`: the menus for Pods, nodes and components, and the command for each click
- `session_export`: the session as a scenario and as Python
- `controls`: the command prompt, the buttons and the script beside the picture
- `field_controls`, `manifest_editor`, `workbench`: the controls that change real objects
- `drawing`, `close_ups`, `shop_picture`: the whole cluster, and the lab's other pictures
- `laboratory`: what each action does to the run and its film; `opening` opens it
- `reconciliation`: a single controller; `replicas_lab` opens it
- `pods`: Pods on one node; `pod_lab` opens it
- `pod_menus`, `pod_probes`, `pod_questions`: its menus, its probe settings and its kubectl
- `following`: the pictures of one Pod, for `run.play("trees")` and `run.follow()`
- `service_picture`: the routing of one Service, in a run or in a live cluster
- `served`: a cluster for the real kubectl, and its live film; `serve` and `follow`
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.lab.laboratory import Laboratory as Laboratory
    from k8sedu.kube.lab.opening import lab as lab
    from k8sedu.kube.lab.pods import PodLaboratory as PodLaboratory
    from k8sedu.kube.lab.pods import pod_lab as pod_lab
    from k8sedu.kube.lab.reconciliation import STORY as STORY
    from k8sedu.kube.lab.reconciliation import replicas_lab as replicas_lab
    from k8sedu.kube.lab.served import follow as follow
    from k8sedu.kube.lab.served import serve as serve
    from k8sedu.kube.practice.notebook import practice as practice
    from k8sedu.kube.practice.notebook import solves as solves

attach(__name__)
