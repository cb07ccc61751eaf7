"""The running lab for Services: its picture agrees with its run, whatever the reader does."""

import pytest
from support.picture_laws import broken, said, shown
from support.running_labs import Reader, check_menus, check_program, check_session

from k8sedu import service
from k8sedu.limits import PROXY_DURATION
from k8sedu.stage.animation.splice import count_shared_frames

WEB_1 = "10.244.1.10:8080"
SHOP = """
apiVersion: v1
kind: Service
metadata: {name: checkout, namespace: prod}
spec: {type: NodePort, selector: {app: checkout}, ports: [{port: 443, targetPort: 8443}]}
---
apiVersion: v1
kind: Pod
metadata: {name: checkout-7d69448768-5lptw, namespace: prod, labels: {app: checkout}}
spec: {nodeName: ip-10-0-1-21.ec2.internal, containers: [{name: app, image: app}]}
"""


def test_every_menu_item_works():
    """There is a Pod in each state."""
    lab = service.lab("at 0.1s crash web-1; unready web-2; delete web-3; start web-5", pods=4)
    lab.stand_at("0.5s")
    check_menus(lab, skips=("walk",))


def test_the_lab_uses_the_names_of_a_manifest():
    """Menus, examples and the copied program have them."""
    lab = service.simulate(objects=SHOP, outside_per_s=3, requests_per_s=2, duration="1s").lab()
    check_menus(lab, skips=("walk",))
    lab.type(lab.examples[0])
    assert lab.trace.where("kill")[0].actor == "checkout-7d69448768-5lptw"
    check_program(lab)


@pytest.mark.parametrize(("line", "count"), [("scale 4", 4), ("start web-1", 3), ("scale 2", 3)])
def test_the_service_selects_pods_in_any_state(line, count):
    """A starting Pod is selected before it is listed. The Service's policy is legible, too."""
    lab = service.simulate(f"at 0.1s {line}", internal_policy="Local", duration="1s").lab()
    lab.stand_at("1s")
    texts = {text.get_text() for axes in lab.figure().figure.axes for text in axes.texts}
    assert {f"selects {count} Pods", "10.96.0.7, Local"} <= texts


def test_a_session_can_be_repeated():
    """Its events and its program give the same run."""
    check_session(service.lab, ["crash web-2", "rate 4", "scale 3", "grace 0s"])


def test_the_service_heals_by_itself_and_keeps_its_counts():
    """Every frame has moving dots, and the counts of the run."""
    lab = service.lab().show_parts()
    lab.stand_at("2s")
    before = lab.film
    lab.type("rate 30; crash web-1")
    assert count_shared_frames(before.frames, lab.film.frames) >= 10
    assert lab.film.frames[lab.step].scene.title.en == "One stable address leads to 2 ready Pods"
    assert 0 < lab.trace[-1].frame.counts.lost == lab.trace.where("synced")[-1].frame.counts.lost
    assert tuple(lab.film.frames) == tuple(lab.draw_run(lab.trace, None).document.frames)
    for step, frame in enumerate(lab.film.frames[:-1]):
        counts = lab.trace_until(step)[-1].frame.counts
        labels = said(frame)
        assert labels["strip/lost"] == f"{counts.lost} lost"
        served = (int(text) for name, text in labels.items() if name.endswith("8080/client"))
        assert sum(served) == counts.answered
        assert any(name.startswith("dot/") for name in shown(frame))


def test_old_losses_and_dead_pods_leave_the_picture():
    """The strip slides."""
    lab = service.lab("at 0 crash web-1; at 16s rate 5")
    labels = said(lab.film.frames[-1])
    assert lab.trace[-1].frame.counts.lost
    assert labels["strip/lost"] == "0 lost"
    assert "web-1" not in labels.values()


@pytest.mark.parametrize(
    ("control", "value", "origins"),
    [
        ("external", "Cluster", {"all"}),
        ("affinity", "5", {"client", "others"}),
        ("external", "Local", {"client", "others", "outside"}),
    ],
)
def test_a_pod_has_one_count_unless_the_source_matters(control, value, origins):
    """This holds on a page and on a phone."""
    lab = service.lab(pods=8)
    lab.press("nodes", value="3")
    lab.press(control, value=value)
    for frame in (lab.film.frames[-1], lab.film.phone[-1]):
        counts = {name for name, text in said(frame).items() if WEB_1 in name and text.isdecimal()}
        assert counts == {f"pod/{WEB_1}/{origin}" for origin in origins}
    assert broken(lab.film, most=3) == []


@pytest.mark.parametrize("mode", service.MODES)
def test_a_stale_rule_opens_a_walk_that_changes_nothing(mode):
    """Only userspace mode finds another Pod."""
    lab = service.lab("at 1s crash web-1", mode=mode)
    lab.stand_at("1.2s")
    seen = lab.on_screen().trace
    lab.click(f"rule/{WEB_1}", "walk")
    lab.step = lab.pause_step
    assert "One packet" in lab.film.title.en
    assert ("Lost" in lab.film.frames[-1].scene.caption.en) == (mode != "userspace")
    assert lab.on_screen().trace == seen
    lab.press("back")
    assert lab.now_us == 1_200_000


@pytest.mark.parametrize(
    ("control", "value"),
    [("script", "crash web-9"), ("script", "rate 5000"), ("mode", "ebpf"), ("scale", "many")],
)
def test_a_mistake_gets_one_sentence(control, value):
    """The run stays as it was."""
    reader = Reader(service.lab())
    run = reader.lab.trace
    assert "\n" not in reader.send(control=control, value=value)
    assert reader.lab.trace is run


def test_the_lab_stops_at_the_limit_of_a_run(monkeypatch):
    """It keeps its script."""
    monkeypatch.setattr(PROXY_DURATION, "most", 4_000)
    reader = Reader(service.lab())
    assert not reader.type("at 2s rollout")
    assert not reader.send(control="extend")
    assert not reader.lab.film.script.can_continue
    assert "limit" in reader.type("at 4s scale 1")
    assert reader.lines == ["at 2s rollout"]


def test_stored_chapters_become_lines():
    """That lab had two nodes. Acting in an earlier chapter replaced the later ones."""
    lab = service.lab()
    lab.resume(
        [
            [90_000_000, 0, "kill", "pod/10.244.1.11:8080"],
            [190_000_000, 0, None, None, "scale", 5],
            [190_000_000, 0, "unready", "pod/10.244.2.10:8080"],
            [290_000_000, 0, None, None, "open", True],
        ]
    )
    assert [line.text for line in lab.trace.script] == ["kill web-3", "unready web-2"]
    assert lab.unrestored == [("Open connections", "发起连接")]


def test_only_lost_connections_bounce():
    """Each loss of the run has one red dot, and none is drawn before the crash."""
    lab = service.lab("at 1s crash web-2")
    first_times_us = {}
    for frame in lab.film.frames:
        for shape in frame.scene.shapes:
            if shape.id.endswith("/landing") and shape.fill == "vermillion":
                first_times_us.setdefault(shape.id, frame.time_us)
    losses = [step for step in lab.trace.where("request") if step.detail.outcome != "answered"]
    assert len(first_times_us) == len(losses) > 0
    assert min(first_times_us.values()) >= losses[0].time_us


@pytest.mark.parametrize("verb", ["crash", "delete"])
def test_the_lab_says_that_nothing_replaces_a_pod(verb):
    """The reminder is still there when the lab pauses, and ends when the reader adds a Pod."""
    lab = service.lab()
    lab.type(f"{verb} web-1")
    assert "Nothing replaces web-1" in lab.film.frames[lab.step].scene.caption.en
    lab.type("scale 3")
    assert "Nothing replaces" not in lab.film.frames[lab.step].scene.caption.en


def test_a_program_can_act_after_undo_has_shortened_the_run():
    """The playhead moves to the end of the shorter film."""
    lab = service.lab()
    lab.wait(5)
    lab.press("undo")
    assert lab.step == len(lab.film.frames) - 1
    lab.type("scale 1")
    assert [line.text for line in lab.trace.script] == ["scale 1"]
