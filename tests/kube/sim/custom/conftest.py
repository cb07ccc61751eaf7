"""A kind for a flower shop, and a cluster that runs a controller for it."""

from collections.abc import Callable
from typing import Any

import pytest

from k8sedu import kube
from k8sedu.kube.sim.custom.small_cluster import SMALL, SmallRun

SHOP = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: shops.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Shop, plural: shops, singular: shop, shortNames: [sh]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources: {status: {}}
    additionalPrinterColumns:
    - {name: Size, type: integer, jsonPath: .spec.size}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            required: [size]
            properties:
              size: {type: integer, minimum: 0}
              version: {type: string, default: "1"}
          status: {type: object, x-kubernetes-preserve-unknown-fields: true}
"""


class Shops:
    """A small cluster that runs controllers for Shops."""

    DEFINITION = SHOP

    def __init__(self, *controllers: Any, frames: bool = False, **settings: Any) -> None:
        known = [
            item
            if isinstance(item, kube.Controller)
            else kube.Controller(item, definition=SHOP, **settings)
            for item in controllers
        ]
        self.run = SmallRun(SMALL, seed=0, frames=frames, controllers=known)
        self.server: Any = self.run.cluster.connect("kubectl")

    def open(self, name: str = "web", **spec: Any) -> Any:
        """Create a Shop."""
        cls = self.run.cluster.kind("Shop")
        document = {"metadata": {"name": name}, "spec": {"size": 2, **spec}}
        return self.server.create(cls.of(document), now_ms=self.run.cluster.now_ms)

    def wait(self, seconds: float, *lines: str) -> None:
        """Let time pass, with these lines."""
        self.run.go_on(lines, until_us=self.run.now_us + round(seconds * 1_000_000))

    def names(self, kind: str) -> list[str]:
        """Return the names of all objects of a kind."""
        return [item.name for item in self.server.list(self.run.cluster.kind(kind)).items]

    def steps(self, *kinds: str) -> list[Any]:
        """Return the steps of these kinds."""
        return [step for step in self.run.trace().steps if step.kind in kinds]


@pytest.fixture
def shops() -> Callable[..., Shops]:
    """Return the function that starts a cluster with a controller."""
    return Shops
