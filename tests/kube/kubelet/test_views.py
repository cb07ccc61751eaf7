"""Tests for the film of one node: every step has a caption, and all text is readable."""

import re
from functools import cache

import pytest
from support.picture_laws import broken

from k8sedu.kube import kubelet
from k8sedu.kube.kubelet import story, views
from k8sedu.kube.kubelet.views.beats import beats
from k8sedu.kube.kubelet.views.captions import describe_beat
from k8sedu.kube.kubelet.views.film import FilmError
from k8sedu.kube.kubelet.views.film import film as kubelet_film
from k8sedu.kube.kubelet.views.timeline import TimelineError
from k8sedu.stage.plots.alternative_text import read_description
from k8sedu.trace import Frozen, Trace

CROWD = """
{apiVersion: v1, kind: ConfigMap, metadata: {name: c}, data: {color: blue}}
---
{apiVersion: v1, kind: Pod, metadata: {name: a-pod-with-a-very-long-name}, spec: {
  volumes: [{name: configuration, configMap: {name: c}}, {name: data, emptyDir: {}}],
  initContainers: [{name: migrate-the-database, image: "m:1"}, {name: proxy, image: "p:1", restartPolicy: Always}],
  containers: [{name: app, image: "app:1", startupProbe: {exec: {command: [ok]}, periodSeconds: 1},
    livenessProbe: {exec: {command: [ok]}}, readinessProbe: {exec: {command: [ok]}}, lifecycle: {preStop: {exec: {command: [wait]}}}},
    {name: logs, image: "logs:1"}, {name: third, image: "logs:1"}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: once}, spec: {restartPolicy: Never, containers: [{name: task, image: "task:1"}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: lost}, spec: {containers: [{name: app, image: "nowhere:1"}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: slow}, spec: {terminationGracePeriodSeconds: 5, containers: [{name: tea, image: "tea:1"}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: fifth}, spec: {containers: [{name: c, image: "c:1"}]}}
"""
DOES = """
migrate-the-database: completes after 3s, uses 100Mi
a-pod-with-a-very-long-name/app: serves after 3s, preStop takes 2s
task: exits 3 at 9s
tea: ignores SIGTERM, uses 300Mi
image nowhere:1: cannot be pulled
image tea:1: takes 4s
"""
VOLUMES = """
{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {
  volumes: [{name: v, secret: {secretName: key}}], containers: [{name: app, image: "a:1"}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: db}, spec: {containers: [
  {name: db, image: "db:1"}, {name: env, image: "db:1", envFrom: [{configMapRef: {name: shop}}]}]}}
"""
WRITERS = """
{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: b}, spec: {
  volumes: [{name: v, emptyDir: {sizeLimit: 1Gi}}], containers: [{name: b, image: b, volumeMounts: [{name: v, mountPath: /data}]}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: c}, spec: {containers: [{name: c, image: c, resources: {limits: {ephemeral-storage: 1Gi}}}]}}
"""
RUNS = {
    "disk": lambda: kubelet.simulate(
        WRITERS,
        "a: writes 400Mi/s\nb: writes 2Gi to /data\nc: writes 2Gi",
        disk="20Gi",
        duration_s=60,
    ),
    "volumes": lambda: kubelet.simulate(
        VOLUMES, duration_s=40, faults=["at 9s exec db ls /", "at 10s exec db cat /etc/passwd"]
    ),
    "load and cable": lambda: kubelet.simulate(
        story.WEB,
        story.CALM,
        duration_s=460,
        faults=[
            "at 10s send web 150",
            "at 45s send web 20",
            "at 50s disconnect",
            "at 440s reconnect",
        ],
    ),
    "story": lambda: kubelet.simulate(
        story.PODS,
        story.BEHAVIOR,
        faults=story.LINES,
        memory=story.MEMORY,
        duration_s=story.DURATION_S,
    ),
    "crowd": lambda: kubelet.simulate(
        CROWD,
        DOES,
        duration_s=60,
        faults=[
            "at 20s delete slow",
            "at 30s kill a-pod-with-a-very-long-name/pause",
            "at 50s delete a-pod-with-a-very-long-name",
        ],
    ),
}


@cache
def _run(name: str) -> Trace:
    return RUNS[name]()


@pytest.mark.parametrize("name", RUNS)
def test_everything_can_be_read(name: str) -> None:
    """Text is readable even with many containers, long names, and in both languages."""
    assert broken(kubelet_film(_run(name)), most=8, lines=2) == []


@pytest.mark.parametrize("name", RUNS)
def test_each_beat_has_a_sentence_in_both_languages(name: str) -> None:
    """The caption begins with the actor in bold, and names the subject of the step."""
    trace = _run(name)
    for beat in beats(trace):
        for text in describe_beat(trace, beat):
            assert re.match(r"\*\*[^*]+\*\*", text), (beat.kind, text)
            assert "None" not in text
            assert "{" not in text


def test_most_of_what_a_kubelet_does_is_in_the_story() -> None:
    """The test run contains failed probes, memory shortage, a back-off, an eviction and a graceful
    termination.
    """
    told = {beat.kind for beat in beats(_run("story"))}
    assert told > {
        "pause container",
        "readiness no",
        "liveness no answer",
        "out of memory",
        "backing off",
        "restart",
        "Evicted",
        "gone",
    }


def test_a_timeline_has_a_lane_for_each_container() -> None:
    """The timeline can be restricted to one Pod; an unknown Pod is reported."""
    ax = _run("story").plot(pod="web")
    assert "web/app: hangs at 30 s, SIGTERM at 41 s" in read_description(ax)
    assert "cache" not in read_description(ax)
    titled = _run("story").plot(title="Three Pods")
    assert titled.get_title(loc="left") == "Three Pods"
    with pytest.raises(TimelineError, match="got the Pod 'db', expected one of web, cache, batch"):
        _run("story").plot(pod="db")


def test_a_cpu_limit_is_seen_as_waiting() -> None:
    """A container with a limit of a fifth of a core works in three periods and is throttled in two
    of them, even on an idle node.
    """
    ax = views.cpu_timeline(50, ("200m", "0"))
    assert [text.get_text() for text in ax.texts] == ["210 ms", "50 ms"]
    assert sum(bool(bar.get_hatch()) for bar in ax.patches) == 2


def test_requests_have_a_lane_of_their_own() -> None:
    """The lane counts the lost requests."""
    trace = _run("load and cable")
    ax = trace.plot()
    lost = sum(step.detail.lost for step in trace.where("requests"))
    assert f"requests to web: {lost} lost" in read_description(ax)


def test_another_run_is_refused() -> None:
    """A trace of a different simulation, or one without frames, is rejected with its own
    message.
    """
    bare = kubelet.simulate(story.PODS, duration_s=5, frames=False)
    for trace in (Trace("raft", 0, Frozen(), ()), bare):
        with pytest.raises(
            FilmError, match=r"expected a run from kube\.kubelet\.simulate with frames"
        ):
            kubelet_film(trace)


@pytest.mark.parametrize(
    ("faults", "behavior", "title"),
    [
        ((), "", "The Pod web is ready"),
        (("at 5s kill app",), "", "The kubelet restarts app, but not the Pod. Its process was"),
        (("at 5s kill pause",), "", "The kubelet restarts app. The Pod has a new pause container"),
        ((), "app: crashes at 2s", "The kubelet gives app a back-off of 40 s"),
        (("at 3s send web 50",), "app: hangs at 5s", "Requests to web are lost"),
        ((), "app: hangs at 5s", "app hangs, but still counts as ready"),
    ],
)
def test_the_title_of_a_chart_fits_its_run(
    faults: tuple[str, ...], behavior: str, title: str
) -> None:
    """It says what is special in this run, and never the opposite of the picture."""
    manifest = "kind: Pod\nmetadata: {name: web}\nspec: {containers: [{name: app, image: 'app:1'}]}"
    run = kubelet.simulate(f"apiVersion: v1\n{manifest}", behavior, faults=faults, duration_s=60)
    chart = run.plot(language="en")
    assert chart.get_title(loc="left").replace("\n", " ").startswith(title)
