"""Laws of the picture of a Service, over generated scripts with real names."""

import re
from collections import Counter, defaultdict
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support import run_laws
from support.description_laws import check_descriptions
from support.picture_laws import broken, said, shown
from support.sentence_laws import check_cuts_are_needed, sample_frames
from support.service_manifests import PREFERENCES, build_node, build_pod, build_service
from support.user_scripts import NODES, PODS, examples, scripts

from k8sedu.kube import proxy
from k8sedu.kube.proxy.faults import FAULTS, SYSTEM
from k8sedu.kube.proxy.sim import ProxyRunError
from k8sedu.kube.proxy.views import distribution_table
from k8sedu.kube.proxy.views.runs.film import film, map_addresses_to_pods
from k8sedu.kube.proxy.views.runs.tables import connections_of
from k8sedu.sim.faults import read_faults
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.plots.alternative_text import read_description
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.shapes import Icon, Label
from k8sedu.trace import Trace


def simulate_names(script: list[str], pods: list[str], nodes: list[str], policy: str) -> Trace:
    """Run a script on these Pods and nodes, without its lines about Pods that are gone by then."""
    objects = [
        "kind: Service\nmetadata: {name: shop}\nspec: {type: NodePort, selector: {app: shop},"
        f" externalTrafficPolicy: {policy}, ports: [{{port: 80}}]}}",
        *(f"kind: Node\nmetadata: {{name: {name}}}" for name in nodes),
        *(
            f"kind: Pod\nmetadata: {{name: {name}, labels: {{app: shop}}}}\n"
            "spec: {containers: [{name: shop, image: shop}]}"
            for name in pods
        ),
    ]
    text = "\n---\n".join(f"apiVersion: v1\n{each}" for each in objects)
    lines = [line.format(SYSTEM) for line in read_faults(script, SYSTEM)]
    settings = {"requests_per_s": 4, "outside_per_s": 6, "grace_ms": 100, "start_ms": 200}
    while True:
        try:
            return proxy.simulate(lines, objects=text, duration="2s", **settings)
        except ProxyRunError as error:
            lines.remove(str(error).split("'")[1])


def check_words(run: Trace, document: Document) -> None:
    """Descriptions agree with the table of connections, and headlines with the picture."""
    check_cuts_are_needed(document)
    frames = tuple(map(number_marks, sample_frames(document)))
    # This heading only gets shorter to make room for a count.
    check_descriptions(
        Document(title="", frames=frames, parts=document.parts), ignored="outside/name"
    )
    answered = Counter(row.pod for row in connections_of(run) if row.outcome == "answered")
    described = Counter()
    for row in document.frames[-1].scene.description:
        described[row.subject] += sum(map(int, re.findall(r"answered (\d+)", row.text.en)))
    assert described.total() == answered.total()
    assert all(described[name] <= answered[name] for name in run[-1].frame.pods)
    names = {*run[-1].frame.pods, *run[-1].frame.nodes}
    for frame in (*document.frames, *document.phone):
        labels = (shape for shape in walk(frame.scene.shapes) if isinstance(shape, Label))
        drawn = {label.label or label.text for label in labels}
        assert names.intersection(frame.scene.title.en.split()) <= drawn


def number_marks(frame: Frame) -> Frame:
    """Number the diamonds and crosses from 0, because no reader sees their serial numbers."""
    shapes = []
    counts = Counter()
    for shape in frame.scene.shapes:
        kind = shape.id.partition("/")[0]
        if kind not in {"dot", "failed"}:
            shapes.append(shape)
            continue
        for icon in (inner for inner in walk((shape,)) if isinstance(inner, Icon)):
            shapes.append(replace(icon, id=f"{kind}/{counts[kind]}"))
            counts[kind] += 1
    return frame._replace(scene=replace(frame.scene, shapes=tuple(shapes)))


# A generated script need not start or delete a Pod.
@pytest.mark.filterwarnings("ignore:this run puts Pods")
@pytest.mark.filterwarnings("ignore::k8sedu.sim.settings.SettingWarning")
@pytest.mark.parametrize("family", range(3))
@examples(1)
@given(data=st.data())
def test_generated_scripts(family: int, data: st.DataObject) -> None:
    """Every line is shown, labels are distinct, and counts, colors and lines agree with the run."""
    pods = PODS[family % 2][: 3 + family]
    words = {"pod": pods, "size": ["0", "2", "6"], "per_s": ["0", "7"], "period_us": ["0s", "1.5s"]}
    words |= {"service": ["to web:"], "demand": ["9/s, each takes 50ms"], "count": ["0", "2"]}
    words |= {"affinity": ["None", "ClientIP"], "mode": ["nftables", "ipvs lc"]}
    script = data.draw(
        scripts(FAULTS, words, range(0, 1600, 200), including=list(FAULTS)[family::3])
    )
    run = simulate_names(script, pods, NODES[family][:3], "Local" if family else "Cluster")
    document = film(run)
    names = map_addresses_to_pods(run)
    times = [line.at_us for line in read_faults(run.parameters.plan, SYSTEM)]
    assert broken(document, most=3, lines=2) == []
    run_laws.check_lines(document, [(time_us, "") for time_us in times])
    run_laws.check_pauses(document)
    for pattern in (r"pod/(.+):80/name", r"slice/(.+):80/pod"):
        run_laws.check_labels(document, pattern, name_of=names.get)
    run_laws.check_labels(document, r"(?:node|others)/(?!more)(.+)/name")
    ax = run.plot()
    marks = [("command" if line.is_futile else "fault", line.time_us) for line in run.script]
    run_laws.check_chart(ax, marks)
    for name, count in Counter(row.pod for row in connections_of(run) if row.pod).items():
        assert re.search(
            rf"Pod {name} on \S+: [^:]* {count} \w+ in the whole", read_description(ax)
        )
    check_words(run, document)
    last = run[-1].frame
    client = said(document.frames[-1])["client/name"]
    subnet = f"10.244.{client.removeprefix('client-')}."
    is_local = defaultdict(set)
    for frame, ip, _ in run_laws.find_shapes(
        document, r"line/outside#(.+):80", r"rule/(.+):80/outside"
    ):
        is_local[frame.time_us, frame.kind].add(ip.startswith(subnet))
    # Only IPVS falls back to the other nodes' Pods, and only while its node has none.
    allowed = [{True}, {False}] if any("ipvs" in line for line in script) else [{True}]
    assert all(answers in allowed for answers in is_local.values())
    ready = {pod.ip for pod in last.pods.values() if pod.is_ready and pod.state == "running"}
    for frames in (document.frames, document.phone, document.lecture.frames):
        for key, shape in shown(frames[-1]).items():
            if match := re.fullmatch(r"pod#(.+):80", key):
                assert (shape.stroke == "green") == (match[1] in ready)
            if match := re.fullmatch(r"pod/(.+:80)/open", key):
                assert shape.text == f"↔{Counter(last.open.values())[match[1]]}"
        losses = [text for key, text in said(frames[-1]).items() if key.endswith("/lost")]
        failed = sum(last.counts.values()) - last.counts.answered
        assert sum(int(text.split()[0]) for text in losses) == failed


@pytest.mark.parametrize("family", range(3))
def test_zones(family: int) -> None:
    """Real names of zones fit and differ, and a headline about the zone agrees with the rules."""
    zones = dict(zip(NODES[family], ["europe-west1-b", "europe-west1-c"] * 2, strict=False))
    objects = [build_service(PREFERENCES[family + 1], type="NodePort" if family else "ClusterIP")]
    for number, (node, zone) in enumerate(zones.items(), 1):
        objects += [build_node(node, zone), build_pod(f"web-{number}", nodeName=node)]
    script = "at 0.3s unready web-1; at 0.8s kill web-3"
    run = proxy.simulate(script, objects=objects, duration="2s", requests_per_s=3)
    document = film(run, node=NODES[family][0])
    assert broken(document, most=3, lines=2) == []
    check_words(run, document)
    near_frames = [
        frame for frame in document.frames if "in the client’s zone" in frame.scene.title.en
    ]
    assert near_frames
    for frame in near_frames:
        # The first and the third node share a zone.
        assert set(re.findall(r"rule/10\.244\.(\d)", " ".join(shown(frame)))) <= {"1", "3"}
    for frames in (document.frames, document.phone, document.lecture.frames):
        assert len({text for key, text in said(frames[0]).items() if key.endswith("/zone")}) == 2


def final_counts(run: Trace, ending: str) -> list[int]:
    """Return one kind of count of each Pod on the last slide."""
    texts = said(film(run).lecture.frames[-1]).items()
    return [int(text.split()[0]) for key, text in texts if re.fullmatch(f"pod/.*/{ending}", key)]


def test_new_pods_get_no_long_lived_connection() -> None:
    """All twelve connections are on the old Pods, and the ending says why."""
    run = proxy.simulate(["at 1000 scale 4"], pods=2, keep_open=4, requests_per_s=0)
    counts = final_counts(run, "open")
    assert sum(counts) == 12
    assert 0 in counts
    assert said(film(run).lecture.frames[-1])["client/open"] == "↔ 4 long-lived"
    assert "stay on the old Pods" in run_laws.slides_of(film(run))[-1][1]
    assert list(distribution_table(run).requests[2:]) == [0, 0]


def test_a_local_node_port_spreads_by_node() -> None:
    """The only Pod of one node gets as much as the two Pods of the other."""
    run = proxy.simulate(
        (), nodes=2, requests_per_s=0, outside_per_s=30, external_policy="Local", duration="1s"
    )
    first, second, alone = final_counts(run, "outside")
    assert first + second - alone in {0, 1}
    assert first + second + alone == len(run.where("request"))


def test_a_rollout_ends_with_the_live_pods() -> None:
    """The replaced Pods share a row with all losses. A period before them has its own ending."""
    run = proxy.simulate("at 200 rollout", grace_ms=0, start_ms=300, duration="4s")
    document = film(run)
    run_laws.check_total(document, "is deleted", 3)
    texts = said(document.frames[-1])
    assert {"web-4", "web-5", "web-6", "+3 gone"} <= set(texts.values())
    assert texts["pod/more/state"] == f"{run[-1].frame.counts.lost} lost"
    slides = run_laws.slides_of(film(run, start_ms=100, end_ms=400))
    assert slides[-1] == (400_000, "Every connection reached a Pod.")


@pytest.mark.parametrize(
    ("until", "ending"), [("", "With Local and no ready Pod on node-2"), (" until 1s", "recovered")]
)
def test_the_node_that_drops_connections_is_drawn(until: str, ending: str) -> None:
    """The picture has the rules of the failing node, and the ending says if it has recovered."""
    run = proxy.simulate(
        f"at 200 unready web-2{until}",
        requests_per_s=0,
        outside_per_s=12,
        external_policy="Local",
        duration="4s",
    )
    document = film(run)
    assert said(document.lecture.frames[-1])["rules/note"].endswith("dropped")
    assert ending in run_laws.slides_of(document)[-1][1]
    assert broken(document, most=3, lines=2) == []
