"""The same search for the controllers of Kubernetes, as this package models them.

Each controller gets a case from `kubernetes_cases`. The faults hit this controller, and the search
judges what all controllers do together. Most cases run in the small cluster. Those that need real
kubelets, heartbeats or metrics run in a whole one.
"""

from collections.abc import Mapping
from typing import NamedTuple

from k8sedu.kube.api import manifest
from k8sedu.kube.controllers.registry import CONTROLLERS
from k8sedu.kube.sim.controller_manager import ControllerFactory
from k8sedu.kube.sim.custom.search.controller_search import ControllerSearch
from k8sedu.kube.sim.custom.search.kubernetes_cases import CASES, Case
from k8sedu.kube.sim.custom.search.plans import Person
from k8sedu.kube.sim.custom.search.promises import PROMISES
from k8sedu.kube.sim.custom.search.runs import SmallLedgerCluster, SmallRun, WholeRun
from k8sedu.kube.sim.custom.small_cluster import NEEDED_FOR
from k8sedu.kube.sim.settings import Settings


class Kubernetes(NamedTuple):
    """A controller of Kubernetes, and the kind that people create for it."""

    name: str
    kind: str
    watches: tuple[str, ...]
    file: str = ""

    @property
    def actors(self) -> tuple[str, ...]:
        """The controllers that work together."""
        return tuple(CONTROLLERS)


class KubernetesCluster(SmallLedgerCluster):
    """A small cluster that knows its controllers from the start, so that faults can name them."""

    def controllers(self) -> Mapping[str, ControllerFactory]:
        """Return the garbage collector and the controllers that need no real nodes."""
        names = (*filter(NEEDED_FOR.get, NEEDED_FOR), "pod-garbage-collector-controller")
        self._makers |= {name: CONTROLLERS[name].make for name in names}
        return self._makers


class KubernetesRun(SmallRun):
    """A run of a `KubernetesCluster`."""

    CLUSTER = KubernetesCluster


class NodesRun(WholeRun):
    """A run with real kubelets and all controllers, but without the Raft group of etcd."""

    SETTINGS = Settings(etcd_members=0, requests_per_s=0, system_objects=True)


def search_for(name: str) -> ControllerSearch:
    """Return a search for mistakes in a Kubernetes controller.

    Args:
        name: the name of the controller in Kubernetes, such as `job-controller`.
    """
    case = CASES[name]
    files = {f"{app}.yaml": case.manifest.replace("NAME", app) for app in ("web", "blog")}
    people = [_build_person(case, text) for text in files.values()]
    subject = Kubernetes(name, people[0].value["kind"], case.watches)
    promises = tuple(PROMISES.values())
    run_class = NodesRun if case.needs_nodes else KubernetesRun
    return ControllerSearch(
        subject, promises, files, *people, make=run_class, rest_us=case.rest_s * 1_000_000
    )


def _build_person(case: Case, text: str) -> Person:
    """Return what people can do with the first object of a manifest."""
    document = next(manifest.parts(text)).value
    name = document["metadata"]["name"]
    stories = [tuple(line.replace("NAME", name) for line in story) for story in case.stories]
    person = Person(document["kind"].lower(), name, document, case.changes, stories)
    person.delete = case.delete.replace("NAME", name) or person.delete
    return person
