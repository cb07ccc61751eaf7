"""Tests for the kubelet's messages: a view can derive the cause from an event."""

import pytest

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.kubelet.configuration import mount_problem
from k8sedu.kube.kubelet.messages import (
    CONTAINER_OVER_LIMIT,
    NODE_HAD_CONDITION,
    POD_OVER_LIMIT,
    VOLUME_OVER_LIMIT,
    cause_of,
    failed_probe,
    lacks_object,
)
from k8sedu.kube.kubelet.views.beat_context import BeatContext
from k8sedu.kube.kubelet.views.beats import Beat
from k8sedu.kube.kubelet.views.troubles import describe_eviction
from k8sedu.trace import Frozen, Step


@pytest.mark.parametrize(
    ("message", "probe"),
    [
        ("Container app failed liveness probe, will be restarted", "liveness"),
        ("Init container proxy failed startup probe", "startup"),
        ("Container app definition changed, will be restarted", ""),
        ("Stopping container failed", ""),
    ],
)
def test_the_probe_that_ended_a_container_is_known(message: str, probe: str) -> None:
    """The failed probe is found in the messages of containers and sidecars, even for a container
    named `failed`.
    """
    assert failed_probe(message) == probe


def test_a_missing_object_is_the_cause_of_a_failed_mount() -> None:
    """The cause is the same whether a volume or a variable needs the missing object."""
    volume = {"name": "v", "secret": {"secretName": "key"}}
    problem = mount_problem(Pod.of({"spec": {"volumes": [volume]}}), lambda *_: None)
    assert (
        cause_of(problem) == cause_of('Error: secret "key" not found') == 'secret "key" not found'
    )
    assert lacks_object("Error: couldn't find key a in ConfigMap default/c")
    assert not lacks_object("Error: ErrImagePull")


@pytest.mark.parametrize(
    ("message", "part"),
    [
        (
            VOLUME_OVER_LIMIT.format(volume="cache", limit="1Ki"),
            "cache beyond the sizeLimit of 1Ki",
        ),
        (POD_OVER_LIMIT.format(limit="1Gi"), "ephemeral-storage limit of 1Gi"),
        (CONTAINER_OVER_LIMIT.format(container="app", limit="1Gi"), "container app has written"),
        (NODE_HAD_CONDITION.format(conditions="DiskPressure"), "the condition DiskPressure"),
        ("a message of a later release", "a message of a later release"),
    ],
)
def test_a_caption_gives_the_reason_of_an_eviction(message: str, part: str) -> None:
    """The caption explains each known message, and shows an unknown one unchanged."""
    frame = Frozen(node=Frozen(), pods=Frozen())
    step = Step(0, 0, "event", "web", Frozen(reason="Evicted", message=message), frame)
    words = describe_eviction(BeatContext(Beat("Evicted", (step,)), Frozen(), Frozen())).text
    assert part in words.en
    assert words.zh.startswith("**kubelet ")
