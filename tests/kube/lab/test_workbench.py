"""Controls and "Edit the manifest" change the real fields of a cluster's objects."""

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st
from support.running_labs import Reader
from support.shop_labs import CUSTOMERS, MANIFEST, run_cluster_shop

from k8sedu import kube
from k8sedu.errors import K8sEduError
from k8sedu.kube import FieldControl, RateControl

PRE_STOP = "lifecycle.preStop.sleep.seconds"
CONTROLS = [
    "replicas",
    RateControl(high=30),
    "livenessProbe.timeoutSeconds",
    PRE_STOP,
    FieldControl("CPU limit", "resources.limits.cpu", 100, 2_000, step=100, unit="m"),
    FieldControl("grace", "terminationGracePeriodSeconds", 1, 60),
    FieldControl("maxSurge", "strategy.rollingUpdate.maxSurge", 0, 3),
    FieldControl("affinity", "sessionAffinity", options=["None", "ClientIP"]),
]
VALUES = {
    "replicas": 4,
    "customers": 7,
    "livenessProbe.timeoutSeconds": 3,
    PRE_STOP: 2,
    "resources.limits.cpu": 1_000,
    "terminationGracePeriodSeconds": 5,
    "strategy.rollingUpdate.maxSurge": 2,
    "sessionAffinity": "ClientIP",
}


def open_reader(controls=CONTROLS) -> Reader:
    """Return a reader at the end of the shop's run."""
    reader = Reader(run_cluster_shop().lab("shop", controls=controls))
    reader.lab.step = len(reader.lab.film.frames) - 1
    return reader


def read_value(reader: Reader, control: str):
    """Return what a control shows."""
    return next(offer.value for offer in reader.lab.film.controls if offer.id == control)


@pytest.mark.parametrize("control", VALUES)
def test_a_control_is_one_line_and_shows_its_field(control: str) -> None:
    """Typing the line has the same effect, and undo brings back the old value."""
    reader = open_reader()
    old_value = read_value(reader, control)
    count = len(reader.lines)
    assert not reader.send(control=control, value=VALUES[control])
    assert read_value(reader, control) == VALUES[control] != old_value
    (line,) = reader.lines[count:]
    assert not reader.send(control="undo")
    assert read_value(reader, control) == old_value
    assert not reader.type(line)
    assert read_value(reader, control) == VALUES[control]


def test_the_rate_keeps_the_habits_of_the_customers() -> None:
    """Only the rate differs from the earlier line."""
    reader = open_reader()
    reader.send(control="customers", value=7)
    assert reader.lines[-1].endswith(CUSTOMERS.replace("18/s", "7/s"))


def test_a_list_without_a_key_keeps_its_other_fields() -> None:
    """A patch replaces the metrics of an autoscaler as a whole."""
    run = run_cluster_shop().fork("at 5s autoscale deployment/web --max=5 --cpu-percent=80")
    path = "metrics[0].resource.target.averageUtilization"
    reader = Reader(run.lab("shop", controls=[FieldControl("target", path, 10, 100)]))
    assert read_value(reader, path) == 80
    assert not reader.send(control=path, value=50)
    *_, autoscaler = yaml.safe_load_all(read_value(reader, "edit"))
    target = {"averageUtilization": 50, "type": "Utilization"}
    assert autoscaler["spec"]["metrics"][0]["resource"] == {"name": "cpu", "target": target}


def test_the_editor_shows_the_manifest_with_the_changes_and_without_defaults() -> None:
    """An unchanged manifest keeps its comments."""
    reader = open_reader()
    assert read_value(reader, "edit") == MANIFEST
    reader.send(control="replicas", value=5)
    expected = yaml.safe_load_all(MANIFEST.replace("replicas: 3", "replicas: 5"))
    assert list(yaml.safe_load_all(read_value(reader, "edit"))) == list(expected)


def test_an_edit_is_a_line_with_its_file() -> None:
    """The controls follow it, and the editor opens with the same text again."""
    reader = open_reader()
    text = MANIFEST.replace("replicas: 3", "replicas: 2  # enough")
    assert not reader.send(control="edit", value=text)
    assert reader.lines[-1].endswith("apply -f edit-1.yaml")
    assert (read_value(reader, "replicas"), read_value(reader, "edit")) == (2, text)


def test_an_edit_deletes_what_a_control_has_added() -> None:
    """A single `kubectl apply` would keep that field."""
    reader = open_reader()
    reader.send(control=PRE_STOP, value=3)
    assert "preStop" in read_value(reader, "edit")
    assert not reader.send(control="edit", value=MANIFEST)
    assert (read_value(reader, PRE_STOP), read_value(reader, "edit")) == (0, MANIFEST)


@pytest.mark.parametrize(
    "text",
    [
        "",
        "hello",
        MANIFEST.replace("replicas: 3", "replicas: many"),
        MANIFEST.replace("replicas: 3", "replicas: -1"),
        MANIFEST.replace("replicas: 3", "replicas: 100000"),
        MANIFEST.replace("livenessProbe", "livenesProbe"),
        MANIFEST.replace("  selector:\n", " selector:\n"),
        MANIFEST.replace("matchLabels: {app: web}", "matchLabels: {app: db}"),
        MANIFEST.replace("replicas: 3", "replicas: 4").replace("[{port: 80}]", "[{port: 99999}]"),
    ],
    ids=lambda text: str(len(text)),
)
def test_a_wrong_manifest_changes_nothing(text: str) -> None:
    """Not even its valid objects are applied, and the answer has one line."""
    reader = open_reader()
    run = reader.lab.trace
    error = reader.send(control="edit", value=text)
    assert error
    assert "\n" not in error
    assert len(error) < 250
    assert reader.lab.trace is run
    assert read_value(reader, "replicas") == 3


def test_a_corrected_manifest_does_not_reuse_the_refused_run() -> None:
    """Both attempts have the same line at the same time."""
    reader = open_reader()
    reader.extend(12)
    assert reader.send(control="edit", value=MANIFEST.replace("replicas: 3", "replicas: -1"))
    assert not reader.send(control="edit", value=MANIFEST.replace("replicas: 3", "replicas: 1"))
    assert reader.lab.trace[-1].frame.deployments["default/web"].replicas == 1


@pytest.mark.parametrize(
    "make_controls",
    [
        lambda: [FieldControl("x", "livenessProbe.timeout")],
        lambda: [FieldControl("x", "replicas", of="deployment/db")],
        lambda: [FieldControl("x", "replicas", 5, 1)],
        lambda: [FieldControl("x", "spec..replicas")],
        lambda: ["replica"],
        lambda: ["replicas", "replicas"],
    ],
)
def test_a_wrong_control_is_refused_when_the_lab_opens(make_controls) -> None:
    """A teacher learns of the mistake before a student does."""
    with pytest.raises(K8sEduError, match="expected"):
        open_reader(make_controls())


ACTIONS = st.sampled_from(
    [
        *({"control": control, "value": value} for control, value in VALUES.items()),
        {"control": "edit", "value": MANIFEST.replace("web:1", 'web:2  # a "new" \\ one')},
        {"control": "edit", "value": MANIFEST.rstrip()},
        {"control": "edit", "value": "kind: Wrong"},
        {"control": "extend"},
        {"control": "undo"},
        {"control": "remove_line", "value": 3},
    ]
)


@settings(max_examples=4, deadline=None)
@given(st.lists(st.tuples(ACTIONS, st.integers(0, 20)), min_size=2, max_size=4))
def test_the_copied_program_and_the_stored_actions_give_the_same_run(actions) -> None:
    """The reader may rewind before each action."""
    reader = open_reader()
    lab = reader.lab
    for message, steps_back in actions:
        lab.step = max(0, len(lab.film.frames) - 1 - steps_back)
        reader.send(**message)
    names = {}
    exec(lab.program.rstrip().rpartition("\n")[0], names)
    assert list_steps(names["trace"]) == list_steps(lab.trace)
    resumed = open_reader().lab
    resumed.resume([list(event) for event in lab.events])
    assert resumed.trace.digest() == lab.trace.digest()


def list_steps(run) -> list[tuple]:
    """Return a run without its frames, and without the files that no line uses."""
    return [(step.time_us, step.kind, step.actor, step.detail) for step in run]


def test_a_lab_on_a_manifest_offers_controls_too() -> None:
    """Without customers, there is no slider for their rate."""
    lab = kube.lab(MANIFEST, controls=["replicas", "customers"])
    assert [control.id for control in lab.film.controls][:3] == ["command", "replicas", "edit"]
