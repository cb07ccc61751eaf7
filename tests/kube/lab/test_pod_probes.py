"""The probe settings of the Pod lab edit the manifest, and nothing else in it."""

import pytest

from k8sedu import kube
from k8sedu.kube.kubelet.story import PODS, WEB
from k8sedu.kube.lab.pod_probes import SETTINGS, change_probe, list_probe_settings
from k8sedu.stage.animation.document import Slider, Toggle
from k8sedu.stage.widgets.running_lab import LabActionError

PLAIN = (
    "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: c, image: c}]}}"
)


def read_settings(manifest: str) -> dict[str, float]:
    """Return the value of each control."""
    controls = list_probe_settings(manifest)
    return {field.id: field.value for field in controls if isinstance(field, Slider | Toggle)}


@pytest.mark.parametrize("setting", [name for name, (_, field) in SETTINGS.items() if field])
def test_a_slider_changes_only_its_own_number(setting: str) -> None:
    """The other settings and the other Pods stay as they are."""
    before = change_probe(PODS, "", "startup", value=True)
    after = change_probe(before, "", setting, 7)
    assert read_settings(after) == read_settings(before) | {setting: 7}
    assert kube.manifest.load(after)[1:] == kube.manifest.load(PODS)[1:]


def test_a_switch_can_be_turned_back() -> None:
    """A probe has sliders only while it exists."""
    with_probe = change_probe(WEB, "", "startup", value=True)
    without_probe = change_probe(with_probe, "", "startup", value=False)
    assert kube.manifest.load(without_probe) == kube.manifest.load(WEB)
    assert "startup_period" in read_settings(with_probe).keys() - read_settings(WEB).keys()


def test_replicas_get_the_same_probe() -> None:
    """Containers with the same name change together."""
    pair = f"{PLAIN}\n---\n{PLAIN.replace('name: a', 'name: b')}"
    frame = kube.kubelet.simulate(change_probe(pair, "", "liveness", value=True))[-1].expect_frame()
    assert [list(pod.containers.c.probes) for pod in frame.pods.values()] == [["liveness"]] * 2


@pytest.mark.parametrize(
    ("manifest", "behavior"),
    [
        (PLAIN, ""),
        (PLAIN, "a/c: listens on 9000"),
        (PLAIN.replace("image: c", "image: nginx"), ""),
        (PLAIN.replace("image: c", "image: c, ports: [{containerPort: 81}]"), ""),
    ],
    ids=["any port", "behavior", "known image", "manifest"],
)
def test_a_first_probe_passes_on_a_healthy_server(manifest: str, behavior: str) -> None:
    """The probe finds the port on which the container listens."""
    run = kube.kubelet.simulate(change_probe(manifest, behavior, "liveness", value=True), behavior)
    assert {step.detail.answer for step in run.where("probe")} == {True}


@pytest.mark.parametrize(
    ("setting", "value", "message"),
    [
        ("startup_period", 5, "app has no startup probe"),
        ("liveness_period", 0, "expected at least 1"),
        ("liveness_delay", "soon", "expected a whole number"),
    ],
)
def test_an_impossible_setting_is_refused(setting: str, value: object, message: str) -> None:
    """The error says what is wrong."""
    with pytest.raises(LabActionError, match=message):
        change_probe(WEB, "", setting, value)
