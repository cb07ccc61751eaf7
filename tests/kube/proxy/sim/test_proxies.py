"""Services that prefer nearby endpoints, and the releases of kube-proxy."""

import json
from random import Random

import click
import pytest
from support.service_manifests import ZONE, build_cluster, build_service

from k8sedu import kube, service
from k8sedu.cli.kube.route import input_files
from k8sedu.errors import K8sEduError
from k8sedu.kube.api.reader import ManifestWarning
from k8sedu.kube.apiserver.server import ApiServer
from k8sedu.kube.proxy.sim import RunSettings, scenario_of
from k8sedu.kube.proxy.views.runs.routing import moments
from k8sedu.kube.sim.observing.repetition import repeat
from k8sedu.kube.sim.observing.services import ServiceObserver
from k8sedu.sim.scenario import parse
from k8sedu.trace import Trace


def list_reached_pods(run: Trace, since_ms: int = 0) -> list[str]:
    """Return the numbers of the Pods that each node's client has reached."""
    table = run.to_dataframe("requests")
    groups = table[table.time_ms > since_ms].groupby("node").pod
    return ["".join(sorted({name[-1] for name in names})) for _, names in groups]


@pytest.mark.parametrize(
    ("preference", "zones", "hosts", "mode", "reached", "words"),
    [
        (
            "PreferClose",
            "aabc",
            "123",
            "iptables",
            ["12", "12", "3", "123"],
            "no ready Pod in its zone",
        ),
        ("PreferSameZone", "ab-", "12", "ipvs", ["1", "2", "12"], "without a zone label"),
        ("PreferSameZone", "-a", "12", "iptables", ["12", "12"], "an endpoint had no zone"),
        ("PreferSameNode", "aaba", "123", "nftables", ["1", "2", "3", "12"], "fall back"),
        ("Auto", "ab", "1112", "iptables", ["12", "34"], "assigned to the node’s zone"),
        ("Auto", "abc", "12", "iptables", ["12", "12", "12"], "set no hints"),
    ],
)
def test_clients_reach_nearby_pods(*, preference, zones, hosts, mode, reached, words):
    """The picture and the explanation of the last node say why, and no rules count as stale."""
    objects = build_cluster(preference, zones, hosts)
    run = service.simulate(objects=objects, mode=mode, duration="2s")
    assert list_reached_pods(run) == reached
    node = f"node-{len(zones)}"
    assert words in str(run.explain(node))
    scene = run.play(node=node).film.frames[-1].scene
    assert words in scene.caption.en
    assert "stale" not in scene.title.en
    assert any(f"node-2 is in zone {zones[1]}" in row.text.en for row in scene.description)


def test_a_loaded_run_keeps_its_zones(tmp_path):
    """Its scenario and its fork need no manifest, and only the affected node becomes stale."""
    objects = build_cluster("PreferSameZone", "ab", "12")
    service.simulate(objects=objects, duration="1s").save(tmp_path / "run.jsonl")
    run = Trace.load(tmp_path / "run.jsonl")
    assert service.run_scenario(parse(scenario_of(run).format())).digest() == run.digest()
    fork = run.fork("at 0.2s kill web-1")
    assert list_reached_pods(fork, since_ms=600) == ["2", "2"]
    for node, is_affected in (("node-1", True), ("node-2", False)):
        assert any(routing.rules.is_stale for _, routing in moments(fork, node)) == is_affected
    reasons = fork.to_dataframe("requests").query("outcome == 'lost'").reason
    assert {"no reply arrives" in reason for reason in reasons} == {True}


@pytest.mark.parametrize("settings", [{"release": "1.30"}, {"mode": "userspace"}])
def test_an_older_proxy_ignores_the_preference(settings):
    """A warning says so, and the picture has the rules that were used."""
    with pytest.warns(ManifestWarning, match="does not support trafficDistribution"):
        run = service.simulate(
            objects=build_cluster("PreferClose", "ab", "12"), duration="1s", **settings
        )
    assert list_reached_pods(run) == ["12", "12"]
    rules = moments(run)[-1].routing.rules
    assert (len(rules.inside), rules.is_stale) == (2, False)


@pytest.mark.parametrize(
    ("script", "release", "hosts"),
    [
        ("", None, ["node-1"]),
        ("", "1.30", ["node-1", "node-2"]),
        (f"at 5s label node node-3 {ZONE}=b --overwrite", None, ["node-2"]),
    ],
)
def test_a_clusters_proxy_follows_its_zone_and_release(script, release, hosts):
    """A load without a node still reaches all Pods."""
    objects = build_cluster("PreferClose", "aba", "12")
    run = kube.simulate(objects, script, duration="7s", etcd_members=0, release=release)
    observer = ServiceObserver()
    repeat(run, [observer])
    (route,) = observer.snapshots[-1].state.nodes["node-3"].routes.values()
    assert [backend.node_name for backend in route.inside] == hosts
    assert len(route.anywhere) == 2


@pytest.mark.parametrize(("release", "waits"), [(None, True), ("1.34", True), ("1.33", False)])
def test_a_second_sync_waits_since_1_34(release, waits):
    """The period begins when the first sync ends."""
    script = "at 0.1s unready web-1; at 0.5s unready web-2"
    run = service.simulate(script, nodes=1, duration="2s", release=release)
    pause_us = run.where("sync_started")[1].time_us - run.where("synced")[1].time_us
    assert pause_us == 1_000_000 if waits else pause_us < 500_000


def test_a_partial_sync_is_shorter():
    """With 5,000 Services, it is within the measured range."""
    assert 600_000 < RunSettings(services=5_000).sync_us < 1_500_000
    assert RunSettings(services=5_000, release="1.26").sync_us == 6_500_000


def test_the_objects_of_an_earlier_scenario_still_run():
    """Such a scenario has single fields instead of the Service."""
    lines = ["system service", "duration 1s", "nodes 1", "pods 1", "objects.name shop"]
    lines += ["objects.namespace prod", "objects.target_port 81", "objects.nodes east,"]
    run = service.run_scenario(parse("\n".join(lines)))
    assert run[-1].frame.nodes["east"].known == ("10.244.1.10:81",)


@pytest.mark.parametrize(
    ("line", "sentence"),
    [
        ("release 1.30", "expected a string"),
        ("release latest", "expected 1.22 to"),
        ("objects.service web", "not those of a run"),
        ("objects.color red", "not those of a run"),
    ],
)
def test_a_wrong_setting_gives_one_sentence(line, sentence):
    """The sentence names the cause."""
    with pytest.raises(K8sEduError, match=sentence):
        service.run_scenario(parse(f"system service\n{line}"))


def test_a_misspelled_preference_is_rejected(tmp_path):
    """The API server, a run and `kube route` list the supported values."""
    typo = build_service("PreferZone")
    sentence = 'Unsupported value: "PreferZone": supported values: "PreferClose", "PreferSameZone"'
    with pytest.raises(K8sEduError, match=sentence):
        ApiServer(Random(0)).create(typo, namespace="default", now_ms=0)
    with pytest.raises(K8sEduError, match=sentence):
        service.simulate(objects=[typo])
    path = tmp_path / "typo.json"
    path.write_text(json.dumps(typo), encoding="utf-8")
    with click.Context(click.Command("route")), pytest.raises(K8sEduError, match=sentence):
        input_files.read((path,))


def test_a_stored_misspelling_stays_editable(monkeypatch):
    """A data folder of k8sedu 0.7.0 may hold any value."""
    earlier = ApiServer(Random(0))
    with monkeypatch.context() as patch:
        patch.setattr("k8sedu.kube.validation.service_rules.DISTRIBUTIONS", ("PreferZone",))
        earlier.create(build_service("PreferZone"), namespace="default", now_ms=0)
    server = ApiServer(Random(0), store=earlier.storage)
    patched = server.patch("services", "web", {"metadata": {"labels": {"tier": "front"}}})
    assert patched.spec.traffic_distribution == "PreferZone"
    with pytest.raises(K8sEduError, match="Unsupported value"):
        server.patch("services", "web", {"spec": {"trafficDistribution": "PreferNode"}})


@pytest.mark.parametrize(
    ("spec", "words"),
    [
        ({"clusterIP": "None"}, "is headless"),
        ({"type": "ExternalName", "externalName": "example.com"}, "has the type ExternalName"),
        ({"selector": {}}, "has no selector"),
    ],
)
def test_an_unusable_service_is_named(spec, words):
    """The sentence gives the cause."""
    with pytest.raises(K8sEduError, match=f"the Service web {words}"):
        service.simulate(objects=[build_service(**spec)])
