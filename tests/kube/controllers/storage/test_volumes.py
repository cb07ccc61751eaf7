"""Tests for the volume controller: which volume a PVC gets, and which event it gets otherwise."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as some

from k8sedu.kube.api.matching.volume_claims import could_bind, is_bound
from k8sedu.kube.api.objects import PersistentVolume, PersistentVolumeClaim, StorageClass
from k8sedu.kube.apiserver.lookup import Objects
from k8sedu.kube.controllers.storage.volumes import Synced, VolumeController
from k8sedu.kube.scheduler.builders import node

RWO, RWX = "ReadWriteOnce", "ReadWriteMany"


def claim(
    name: str = "c", size: int = 5, modes: tuple[str, ...] = (RWO,), **spec: Any
) -> PersistentVolumeClaim:
    given = {
        "accessModes": list(modes),
        "resources": {"requests": {"storage": f"{size}Gi"}},
        "storageClassName": "manual",
    } | spec
    return PersistentVolumeClaim.of(
        {"metadata": {"name": name, "namespace": "default"}, "spec": given}
    )


def volume(
    name: str, size: int = 10, modes: tuple[str, ...] = (RWO,), disk: str = "hdd", **spec: Any
) -> PersistentVolume:
    given = {
        "accessModes": list(modes),
        "capacity": {"storage": f"{size}Gi"},
        "storageClassName": "manual",
    } | spec
    return PersistentVolume.of(
        {
            "metadata": {"name": name, "labels": {"disk": disk}},
            "spec": given,
            "status": {"phase": "Available"},
        }
    )


def settled(
    wanted: PersistentVolumeClaim, *there: PersistentVolume | StorageClass, **options: bool
) -> Synced:
    return VolumeController(Objects(there), [node("n1", zone="a"), node("n2", zone="b")]).settle(
        wanted, **options
    )


CHOICES: dict[str, tuple[PersistentVolumeClaim, list[PersistentVolume], str]] = {
    "the smallest that fits": (
        claim(),
        [volume("small", 1), volume("large", 50), volume("right", 6)],
        "right",
    ),
    "the fewest modes come first": (
        claim(),
        [volume("shared", 5, (RWO, RWX)), volume("own", 50)],
        "own",
    ),
    "all modes": (
        claim(modes=(RWO, RWX)),
        [volume("own"), volume("shared", 50, (RWO, RWX))],
        "shared",
    ),
    "the class": (
        claim(),
        [volume("other", storageClassName="fast"), volume("bare", storageClassName="")],
        "",
    ),
    "no class": (
        claim(storageClassName=""),
        [volume("other"), volume("bare", storageClassName="")],
        "bare",
    ),
    "the selector": (
        claim(selector={"matchLabels": {"disk": "ssd"}}),
        [volume("hdd"), volume("ssd", 90, disk="ssd")],
        "ssd",
    ),
    "blocks are no files": (
        claim(volumeMode="Block"),
        [volume("files"), volume("blocks", volumeMode="Block")],
        "blocks",
    ),
    "taken": (claim(), [volume("taken", claimRef={"namespace": "default", "name": "other"})], ""),
    "kept for it": (
        claim(),
        [volume("free", 5), volume("kept", 50, claimRef={"namespace": "default", "name": "c"})],
        "kept",
    ),
    "asked for": (claim(volumeName="large"), [volume("right", 5), volume("large", 50)], "large"),
}


@pytest.mark.parametrize(("wanted", "there", "name"), CHOICES.values(), ids=CHOICES)
def test_which_volume_it_is(
    wanted: PersistentVolumeClaim, there: list[PersistentVolume], name: str
) -> None:
    """A volume and its PVC refer to each other, or neither does."""
    found = settled(wanted, *there)
    assert (found.volume.name if found.volume else "", is_bound(found.claim)) == (name, bool(name))
    if found.volume is not None:
        assert (found.claim.spec.volume_name, found.volume.spec.claim_ref.name) == (name, "c")  # type: ignore[union-attr]  # it is bound


def storage(provisioner: str, mode: str = "Immediate", *, default: bool = False) -> StorageClass:
    annotations = {"storageclass.kubernetes.io/is-default-class": "true"} if default else {}
    metadata = {"name": "manual", "annotations": annotations}
    return StorageClass.of(
        {"metadata": metadata, "provisioner": provisioner, "volumeBindingMode": mode}
    )


EVENTS: dict[str, tuple[PersistentVolumeClaim, list[Any], str]] = {
    "no such class": (claim(), [], 'storageclass.storage.k8s.io "manual" not found'),
    "it waits for its pod": (
        claim(),
        [storage("ebs.csi.aws.com", "WaitForFirstConsumer")],
        "waiting for first consumer to be created before binding",
    ),
    "a folder needs a node": (
        claim(),
        [storage("rancher.io/local-path")],
        (
            'failed to provision volume with StorageClass "manual": configuration error, no node'
            " was specified"
        ),
    ),
    "too small": (
        claim(volumeName="v"),
        [volume("v", 1)],
        'Cannot bind to requested volume "v": requested PV is too small',
    ),
    "of another class": (
        claim(volumeName="v"),
        [volume("v", storageClassName="x")],
        'Cannot bind to requested volume "v": storageClassName does not match',
    ),
    "of other modes": (
        claim(volumeName="v", modes=(RWX,)),
        [volume("v")],
        'Cannot bind to requested volume "v": incompatible accessMode',
    ),
    "of somebody else": (
        claim(volumeName="v"),
        [volume("v", claimRef={"name": "other"})],
        'volume "v" already bound to a different claim.',
    ),
}


@pytest.mark.parametrize(("wanted", "there", "message"), EVENTS.values(), ids=EVENTS)
def test_why_a_claim_waits(wanted: PersistentVolumeClaim, there: list[Any], message: str) -> None:
    """A pending PVC has the event that `kubectl describe pvc` shows."""
    found = settled(wanted, *there)
    assert (found.volume, found.event.message if found.event else "") == (None, message)


def test_a_default_class_may_come_later() -> None:
    """A PVC without a class gets the default class as soon as there is one, unless it was already
    bound to a volume without a class.
    """
    unnamed = claim(storageClassName=None)
    made = settled(unnamed, storage("k8s.io/minikube-hostpath", default=True))
    assert (made.claim.spec.storage_class_name, is_bound(made.claim)) == ("manual", True)
    assert not is_bound(
        settled(unnamed, storage("k8s.io/minikube-hostpath", default=True), provisions=False).claim
    )


SIZES, MODES = some.integers(1, 9), some.sampled_from([(RWO,), (RWX,), (RWO, RWX)])
PAIRS = some.lists(some.tuples(SIZES, MODES), max_size=7)


@given(PAIRS, PAIRS)
def test_no_volume_has_two_claims_and_each_satisfies_its_own(
    claims: list[tuple[int, Any]], volumes: list[tuple[int, Any]]
) -> None:
    """PVCs are bound in order of creation, each to a volume that satisfies its request, and none
    stays pending while a suitable volume is free.
    """
    there = {f"v{number}": volume(f"v{number}", *each) for number, each in enumerate(volumes)}
    controller = VolumeController(Objects(there.values()))
    wanted = [claim(f"c{number}", *each) for number, each in enumerate(claims)]
    found = [controller.settle(each) for each in wanted]
    names = [each.volume.name for each in found if each.volume is not None]
    assert len(names) == len(set(names))
    for asked, synced in zip(wanted, found, strict=True):
        if synced.volume is not None:
            assert could_bind(asked, there[synced.volume.name])
    left = [each for name, each in there.items() if name not in names]
    assert not any(
        could_bind(asked, each)
        for asked, synced in zip(wanted, found, strict=True)
        if synced.volume is None
        for each in left
    )
