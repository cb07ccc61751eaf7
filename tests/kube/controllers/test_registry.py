"""Tests for the list of all controllers."""

from random import Random

import pytest

from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.controllers.registry import CONTROLLERS, controller_display_name
from k8sedu.kube.controllers.runtime.events import EventRecorder
from k8sedu.kube.sim.metrics_server import Metrics


@pytest.mark.parametrize("name", CONTROLLERS)
def test_every_controller_can_be_made(name):
    """Each entry refers to a controller that runs on a new API server."""
    server = ApiServer(Random(1))
    options = {"metrics": Metrics} if name == "horizontal-pod-autoscaler" else {}
    made = CONTROLLERS[name].make(server, EventRecorder(server, name), **options)
    made.loop.run(now_ms=0)


def test_words_follow_from_the_name():
    """A controller for a single kind is named after it; the others have their own names."""
    assert controller_display_name("cronjob-controller").zh == "CronJob 控制器"
    assert controller_display_name("external-attacher").en == "storage driver"
    assert controller_display_name("namespace-controller").en == "Namespace controller"
