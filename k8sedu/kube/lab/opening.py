"""Opens the lab of a cluster: on a manifest, or at the end of a run."""

from collections.abc import Sequence
from typing import Any

from k8sedu.host.progress import doing
from k8sedu.kube.api.examples import WEB
from k8sedu.kube.lab.laboratory import Laboratory
from k8sedu.kube.lab.menu_commands import SHOP
from k8sedu.kube.lab.pictures import manifest_of
from k8sedu.kube.lab.workbench import Offer
from k8sedu.kube.proxy.views.shop.film import choose_service
from k8sedu.kube.sim import ClusterError, Settings
from k8sedu.kube.sim.run import STARTING
from k8sedu.kube.views.cluster.film import Shows
from k8sedu.loading.suggestions import expected, keywords
from k8sedu.stage.widgets.explore import opens
from k8sedu.trace import Trace
from k8sedu.trace.view_options import takes


@takes("language", "shows", "controls")
@doing(STARTING)
def continue_run(run: Trace, **options: Any) -> Laboratory:
    """Open a laboratory at the end of a run; this is `Trace.lab`."""
    parameters = run.parameters
    if "lines" not in parameters or "files" not in parameters:
        raise ClusterError("this run has no cluster, expected a run of kube.simulate or kube.lab")
    settings = Settings.thaw(parameters)
    return Laboratory(settings=settings, run=run, **options)


@takes("controls", "window", "language")
def continue_shop(run: Trace, **options: Any) -> Laboratory:
    """Open a laboratory on the customers of a run; this is `run.lab("shop")`."""
    choose_service(run, None)  # a run without customers is an error
    return continue_run(run, view=SHOP, **options)


def _encode_argument(argument: object) -> object:
    """Return a tuple as a list, for a page or a URL."""
    return list(argument) if isinstance(argument, tuple) else argument


@opens("kube.lab", _encode_argument)
@doing(STARTING)
def lab(
    manifest: str = WEB,
    *,
    nodes: int = 3,
    seed: int = 0,
    language: str | None = None,
    shows: Shows = "all",
    opens_with: str = "",
    prepared: Sequence[str] = (),
    view: str = "cluster",
    only: str | None = None,
    controls: Sequence[Offer | str] | None = None,
    **settings: Any,
) -> Laboratory:
    """Open the live laboratory of a cluster.

    Args:
        manifest: the manifest to apply at the start; "database" for a StatefulSet with disks, ""
            for an empty cluster.
        nodes: the number of nodes.
        seed: the seed of all generated names and delays.
        language: "en" or "zh"; by default, the chosen language.
        shows: with "pods", the control plane appears only if the run involves it, or if you press
            "show the control plane".
        opens_with: a prefix such as "scale"; a command that starts with it also opens the control
            plane.
        prepared: commands and faults before the laboratory opens. The film does not show them, and
            "undo" does not undo them.
        view: the picture: "cluster", "routing", "scheduling", "scaling", "memory" or "shop".
        only: the Pod, workload or Service that this picture shows.
        controls: the sliders beside the picture: each is a `FieldControl`, a `RateControl`, or
            an id such as "replicas". The lab then also offers "Edit the manifest".
        settings: the fields of `kube.sim.Settings`, such as `etcd_members` and `apiservers`.

    Raises:
        ClusterError: a setting is not valid.
    """
    unknown = next((name for name in settings if name not in Settings._fields), None)
    if unknown is not None:
        hint = expected(unknown, Settings._fields, also=keywords(lab))
        raise ClusterError(f"got the setting {unknown!r}{hint}")
    return Laboratory(
        manifest_of(manifest),
        settings=Settings(nodes=nodes, **settings).checked(),
        seed=seed,
        language=language,
        shows=shows,
        opens_with=opens_with,
        prepared=prepared,
        view=view,
        only=only,
        controls=controls,
    )
