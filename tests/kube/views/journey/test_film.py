"""The picture of a journey has the stations, revisions and addresses of its run."""

import re

import pytest
from support.applications import FAULTS, SHOP
from support.description_laws import check_descriptions
from support.part_laws import check_parts, find_orphans
from support.picture_laws import broken, said, shown
from support.sentence_laws import check_cuts_are_needed, read_rows

from k8sedu import Say, Trace, kube
from k8sedu.stage.scenes.scene import walk

TEMPLATE = (
    "template: {metadata: {labels: {app: a}}, spec: {%s containers: [{name: c, image: 'a:1'}]}}"
)
SELECTED = "selector: {matchLabels: {app: a}}, " + TEMPLATE % ""
ONCE = TEMPLATE % "restartPolicy: Never,"
OWNERS = {
    "StatefulSet": ("apps/v1", SELECTED, ["StatefulSet"]),
    "DaemonSet": ("apps/v1", SELECTED, ["DaemonSet"]),
    "CronJob": (
        "batch/v1",
        f"schedule: '* * * * *', jobTemplate: {{spec: {{{ONCE}}}}}",
        ["CronJob", "Job"],
    ),
    "Pod": ("v1", "containers: [{name: c, image: 'a:1'}]", []),
}


@pytest.fixture(scope="module")
def run():
    return kube.simulate(SHOP, duration_s=5)


def test_each_record_is_a_write_of_the_run(run, tmp_path):
    """A saved run shows the same, with one name for the Pod."""
    run.save(tmp_path / "run.jsonl")
    binding = run.where("bind")[0].detail
    pod = run[-1].frame.pods[binding.object.removeprefix("Pod/")]
    film = Trace.load(tmp_path / "run.jsonl").follow(binding.object).film
    kinds = ["kubectl", "Deployment", "ReplicaSet", "scheduler", "kubelet", "EndpointSlice"]
    assert [frame.kind for frame in film.frames] == [*kinds, "kube-proxy", "client", "verdict"]
    writes = {step.detail.revision: step for step in run if "revision" in step.detail}
    last = said(film.frames[-1])
    for kind, frame in zip(kinds, film.frames, strict=False):
        write = writes[last[f"record/{kind}/0"].removeprefix("rev. ")]
        assert write.detail.object.startswith(last[f"record/{kind}/1"] + "/")
        assert kind.lower() in write.actor
        assert write.time_us == frame.time_us
    assert last["record/scheduler/0"] == f"rev. {binding.revision}"
    assert last["record/scheduler/2"] == pod.node
    assert pod.ip in film.frames[6].scene.title.en
    assert pod.ip not in said(film.frames[3]).values()
    name = film.frames[0].actor
    assert binding.object.endswith(f"/{name}")
    assert all(name in film.frames[number].scene.title.en for number in (2, 3, 4, 5, 7))
    rows = read_rows(film.frames[3].scene)
    assert f"Pod at revision {binding.revision} ({pod.node})" in rows["etcd"]
    assert rows["Not reached"] == ["kubelet", "EndpointSlice controller", "kube-proxy", "client"]
    assert pod.ip not in str(rows)
    assert broken(film, lines=2) == []
    check_descriptions(film)
    check_cuts_are_needed(film)


@pytest.mark.parametrize("kind", OWNERS)
def test_the_stations_come_from_the_run(kind):
    """Without a Service, the journey ends at the kubelet. A long name still fits."""
    version, spec, controllers = OWNERS[kind]
    name = "inventory-reconciliation-worker-for-the-east"
    text = f"apiVersion: {version}\nkind: {kind}\nmetadata: {{name: {name}}}\nspec: {{{spec}}}\n"
    film = kube.simulate(text, duration_s=70, frames=False).follow().film
    kinds = [frame.kind for frame in film.frames]
    assert kinds == ["kubectl", *controllers, "scheduler", "kubelet", "verdict"]
    assert broken(film, lines=2) == []
    check_descriptions(film)
    check_cuts_are_needed(film)


def test_the_pod_lands_in_its_node_and_gets_a_request():
    """Its node is drawn even if it is the last of many."""
    selector = "nodeSelector: {kubernetes.io/hostname: node-5}"
    film = kube.simulate(SHOP.replace("#pod", selector), nodes=5, duration_s=5).follow().film
    for frames in (film.frames, film.phone, film.lecture.frames):
        steps = {frame.kind: shown(frame) for frame in frames}
        assert "pod/box" not in steps["ReplicaSet"]
        assert steps["scheduler"]["pod/box"].dashed
        assert not steps["kubelet"]["pod/box"].dashed
        assert "request/end" not in steps["kube-proxy"]
        node = steps["client"]["node/node-5/box"]
        pod = steps["client"]["pod/box"]
        assert node.x < pod.x < steps["client"]["request/end"].x2 < pod.x + pod.w < node.x + node.w


def test_a_long_marked_line_is_whole_and_indented():
    """Only the assumptions that the cause rests on are printed below it."""
    line = "storage.example.com/preferred-disk-class: " + "very-fast-" * 5 + "nvme"
    run = kube.simulate(SHOP.replace("#pod", f"nodeSelector:\n        {line}"), duration_s=3)
    film = run.follow().film
    verdict = run.verdict()
    for frames in (film.frames, film.phone, film.lecture.frames):
        shapes = shown(frames[-1])
        rows = [shape for key, shape in shapes.items() if re.fullmatch(r"verdict/0/\d/text", key)]
        parent = [row.text for row in rows].index("nodeSelector:")
        marked = rows[parent + 1 :]
        assert "".join(row.text for row in marked).replace(" ", "") == line.replace(" ", "")
        assert all(row.x > rows[parent].x for row in marked)
        printed = " ".join(said(frames[-1]).values())
        for assumption in verdict.assumptions:
            is_folded = assumption.en in str(shapes["verdict/fold"].details)
            assert (assumption.en in printed) == (assumption in verdict.rests_on) != is_folded
    assert broken(film, most=1, lines=2) == []


def test_a_stateful_set_acts_when_the_previous_pod_is_ready():
    """Its own revision explains only the first Pod."""
    head = "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: db}\n"
    run = kube.simulate(f"{head}spec: {{replicas: 2, {SELECTED}}}", duration_s=8, frames=False)
    first = run.follow("db-0").film.frames
    second = said(run.follow("db-1").film.frames[1])
    ready = said(first[-1])["record/kubelet/0"].replace("rev.", "revision")
    assert said(first[1])["reasons/1/1/text"] == "StatefulSet"
    assert (second["reasons/1/1/text"], second["reasons/1/1/note"]) == ("db-0 is ready", ready)


def test_a_rollout_begins_with_its_command():
    """The Deployment's record is the write that has changed the template."""
    run = kube.simulate(SHOP, commands="at 4s set image deployment/shop app=a:2", duration_s=15)
    assert run.follow("shop").film.frames[0].time_us == 4_000_000


def test_every_link_opens_a_picture(run):
    """Together they reach all four, and each is the view of that name."""
    film = run.follow().film
    menus = {each.menu for each in walk(film.frames[-1].scene.shapes) if each.menu}
    close_ups = film.close_ups()
    assert {menu.partition("@")[0] for menu in menus} == close_ups.keys()
    assert close_ups.keys() == {"trees", "terms", "scheduling", "routing"}
    assert close_ups["scheduling"].frames == run.play("scheduling").film.frames


def test_the_verdict_is_a_part(run):
    """A lesson can hide it, and a walkthrough can build the picture up."""
    film = kube.simulate(FAULTS["selector"].apply(), duration_s=5).follow().film
    check_parts(film)
    assert not find_orphans(film)
    hidden = kube.simulate(FAULTS["selector"].apply(), duration_s=5).follow(
        hide="verdict, title, caption"
    )
    assert not any(
        "match" in text or "shpo" in text for text in said(hidden.film.frames[-1]).values()
    )
    check_descriptions(film)
    assert "shpo" in str(read_rows(film.frames[-1].scene))
    assert "shpo" not in str(read_rows(hidden.film.frames[-1].scene))
    for close_up in hidden.film.close_ups().values():
        assert not any(frame.scene.title or frame.scene.caption for frame in close_up.frames)
    sentences = [Say("A.", show="stations"), Say("{actor}", at="scheduler", show="writes")]
    player = run.walkthrough(sentences, "follow")
    assert "record/scheduler/0" in said(player.film.frames[-1])
