"""The picture of a Service, from an observer of a run or from a live cluster."""

from k8sedu.errors import choices
from k8sedu.kube.apiserver.object_history import Subject, SubjectError
from k8sedu.kube.proxy.views.in_cluster.film import service_film, service_still
from k8sedu.kube.sim.cluster import Cluster
from k8sedu.kube.sim.observing.services import ServiceObserver, read_current_state
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.forms import PAGE, Form
from k8sedu.stage.scenes.scene import Scene
from k8sedu.trace.script import Script


def draw_routing(
    observer: ServiceObserver,
    subject: Subject,
    *,
    node: str | None = None,
    port: int | str | None = None,
    start_ms: float | None = None,
    end_ms: float | None = None,
) -> Document:
    """Return the animation of the subject's Service, with the rules of one node for one port."""
    if subject.service is None:
        hint = choices(observer.objects["Service"], nothing="the run has no Service")
        raise SubjectError(f"no Service selects {subject.named.title}{hint}")
    snapshots = [*observer.snapshots, observer.take_snapshot("end", "", {})]
    service = subject.service[0].object
    return service_film(
        snapshots,
        observer.requests,
        service,
        script=Script(observer.cluster.script.records),
        calls=observer.calls,
        pod=subject.pod.latest if subject.pod else None,
        has_policies=observer.has_policies,
        node=node,
        port=port,
        start_ms=start_ms,
        end_ms=end_ms,
    )


def draw_live_service(cluster: Cluster, key: str, form: Form = PAGE) -> Scene:
    """Draw the Service `namespace/name` as it is now. This reads no history and changes nothing."""
    state = read_current_state(cluster)
    if key not in state.services:
        hint = choices(state.services, nothing="it has no Services")
        raise SubjectError(f"Service {key} is not in the cluster{hint}")
    return service_still(state, state.services[key], form)
