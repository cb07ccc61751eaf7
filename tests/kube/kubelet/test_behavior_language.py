"""Tests for the phrases of scenarios: a container behaves as described, or the error says what was
expected.
"""

from random import Random

import pytest

from k8sedu.kube.api.objects import Pod
from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.kubelet.behavior import Run
from k8sedu.kube.kubelet.behavior_language import IMAGES, PHRASES, BehaviorError, read_scenario
from k8sedu.kube.kubelet.records import Call
from k8sedu.kube.kubelet.registry import ImageSource
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.worker import PodWorker


def test_the_example_of_each_phrase_is_understood() -> None:
    """The example in each error message is valid input."""
    for example in PHRASES:
        assert read_scenario(f"app: {example}").behaviors["app"]
    for example in IMAGES:
        assert read_scenario(f"image nginx:1.99: {example}").images["nginx:1.99"]


def test_phrases_add_up() -> None:
    """Several phrases can describe one container; a phrase with `once` only applies to its first
    run.
    """
    line = (
        "app: serves after 3s, hangs from 60s to 70s, exits 1 at 90s once, exits 0 at 100s, ignores"
        " SIGTERM"
    )
    behavior = read_scenario(line).behaviors["app"]
    assert [behavior.answer("liveness", when) for when in (0, 3_000, 60_000, 70_000)] == [
        False,
        True,
        None,
        True,
    ]
    assert behavior.runs == (Run(90_000, 1), Run(100_000, 0))
    assert behavior.stops_after_ms is None


def test_an_image_has_habits_too() -> None:
    """A phrase about an image applies to every container with that image, unless there is one for
    the container itself.
    """
    images = (
        "image web:2: takes 20s, fails 2 times, crashes after 3s\nimage web:1: cannot be pulled"
    )
    scenario = read_scenario(f"{images}\nside: completes after 5s")
    assert scenario.images == {
        "web:2": ImageSource(takes_ms=20_000, failures=2),
        "web:1": ImageSource(failures=-1),
    }
    assert "web:1" not in scenario.behaviors
    runtime = ContainerRuntime(scenario.behaviors)
    runtime.run_sandbox(0)
    for name in ("app", "side"):
        runtime.start(
            runtime.create(Container(name=name, image="web:2"), restart_count=0), now_ms=0
        )
    ended = [
        (record.name, record.finished_ms, record.exit_code) for record in runtime.advance(9_000)
    ]
    assert ended == [("app", 3_000, 1), ("side", 5_000, 0)]


@pytest.mark.parametrize(
    "line", ["APP : Exits  1 AT 40s", "APP：exits 1 after 40s", "APP: exits 1 at 40s,"]
)
def test_spelling_does_not_matter(line: str) -> None:
    """Capitals, spaces and full-width characters do not matter, and the name of the container is
    kept.
    """
    assert read_scenario(line).behaviors["APP"].runs == (Run(40_000, 1),)


@pytest.mark.parametrize(
    ("line", "complaint"),
    [
        (
            "app exits 1 at 40s",
            'the line is "app exits 1 at 40s", expected a container and what it does',
        ),
        (
            "app: ignore SIGTERM",
            '"ignore SIGTERM" of app is not a known phrase; did you mean "ignores SIGTERM"?',
        ),
        (
            "app: sings",
            '"sings" of app is not a known phrase; expected one of: serves after 3s',
        ),
        (
            "app: exits 300 at 3s",
            'app does "exits 300 at 3s": the exit code is 300, expected 0 to 255',
        ),
        ("app: leaks 20MiB/s", 'app does "leaks 20MiB/s"'),
    ],
)
def test_what_nobody_knows_is_refused(line: str, complaint: str) -> None:
    """An unknown phrase is rejected; the error contains the phrase and what was expected."""
    with pytest.raises(BehaviorError) as caught:
        read_scenario(line)
    assert complaint in str(caught.value)


def test_a_container_that_leaks_is_killed_at_its_limit() -> None:
    """The container reaches 100 MiB after five seconds, and the kernel kills it with exit code
    137.
    """
    container = {"name": "app", "image": "app:v1", "resources": {"limits": {"memory": "100Mi"}}}
    pod = Pod.of({"metadata": {"name": "web"}, "spec": {"containers": [container]}})
    worker = PodWorker(
        pod, ContainerRuntime(read_scenario("app: leaks 20Mi/s").behaviors), Random(1), now_ms=0
    )
    worker.step(0)
    assert worker.step(5_000)[0] == Call("exit", "app", 137)
    assert worker.step(6_000)[-1]
    terminated = (
        worker.status.container_statuses[0].last_state.terminated
        or worker.status.container_statuses[0].state.terminated
    )
    assert terminated is not None
    assert terminated.reason == "OOMKilled"
