"""Every model takes a script and a duration in the same way, in Python and in a scenario."""

from functools import partial

import pytest

from k8sedu import borg, docker, etcd, kube, mesos, protocol, raft, scheduler, service, swarm
from k8sedu.cli.runs import run_of
from k8sedu.errors import K8sEduError
from k8sedu.sim import scenario
from k8sedu.sim.settings import SettingWarning

POD = "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a}]}}"
SCRIPTS = {
    "raft": (raft.simulate, "at 1s crash n1"),
    "etcd": (etcd.simulate, "at 1s crash n1"),
    "borg": (borg.simulate, "at 1s crash m1"),
    "mesos": (mesos.simulate, "at 1s crash m1 until 1.2s"),
    "swarm": (swarm.simulate, "at 1s crash m1 until 1.2s"),
    "kube": (kube.simulate, "at 1s crash node-1"),
    "kube.scheduler": (scheduler.simulate, "at 1s crash m1"),
    "kube.proxy": (service.simulate, "at 1s kill web-2"),
    "kube.kubelet": (partial(kube.kubelet.simulate, POD, ""), "at 1s kill a"),
    "docker": (partial(docker.simulate, ["docker run -d nginx"]), "at 1.2s crash host"),
    "protocol": (partial(protocol.simulate, "bully"), "at 1s crash n4"),
    "services of swarm": (partial(swarm.simulate_services, ()), "at 1s crash n1"),
}
SETTINGS = {
    "kube.kubelet": f'manifest "{POD}"',
    "protocol": "example bully",
}


def as_number(name, seconds):
    if name == "kube.kubelet":
        return {"duration_s": seconds}
    return {"duration_ms": round(seconds * 1_000)}


def play(folder, text):
    path = folder / "mine.scenario"
    path.write_text(text, encoding="utf-8")
    return run_of(path)


@pytest.mark.parametrize("name", SCRIPTS)
def test_a_script_and_a_duration_give_the_run_of_the_older_keywords(name):
    """Both forms give the same run, in which the script takes effect."""
    simulate, script = SCRIPTS[name]
    run = simulate(script, duration="1.5s")
    assert run.digest() == simulate(faults=[script], **as_number(name, 1.5)).digest()
    assert run.digest() != simulate("", duration="1.5s").digest()
    assert 1_000 <= run[-1].time_ms <= 1_500


@pytest.mark.parametrize("name", SCRIPTS)
def test_two_durations_are_refused(name):
    """Neither of two durations silently wins."""
    simulate, script = SCRIPTS[name]
    with pytest.raises(K8sEduError, match="only one of them"):
        simulate(script, duration="1.5s", **as_number(name, 2))


@pytest.mark.parametrize("name", SCRIPTS)
def test_a_duration_that_was_meant_in_seconds_gets_a_warning(name):
    """A bare number is in milliseconds in every model."""
    simulate, _ = SCRIPTS[name]
    with pytest.warns(SettingWarning, match="duration=30 means 30 ms"):
        simulate("", duration=30)


@pytest.mark.parametrize("name", [name for name in SCRIPTS if " " not in name])
def test_a_scenario_takes_a_duration_with_a_unit(tmp_path, name):
    """`duration 1.5s` is `duration_ms 1500` for every system."""
    text = f"system {name}\n{SETTINGS.get(name, '')}\n{SCRIPTS[name][1]}\n"
    run = play(tmp_path, f"{text}duration 1.5s")
    assert run.digest() == play(tmp_path, f"{text}duration_ms 1500").digest()
    assert 1_000 <= run[-1].time_ms <= 1_500


def test_a_workload_takes_a_duration_with_a_unit(tmp_path):
    """A workload file sets its length as a scenario does."""
    text = "duration 2s\nmachine m1 cpu=4 memory=8Gi\njob web user=ann cpu=1\n"
    assert play(tmp_path, text).parameters.duration_ms == 2_000


@pytest.mark.parametrize(
    ("lines", "sentence"),
    [
        ("duration soon", "line 2: duration is 'soon', expected a number, or a time"),
        ("duration 1s, 2s", "line 2: duration is .*, expected a number"),
        ("duration none", "line 2: duration is None, expected a number"),
        ("duration_ms 5\nduration 1s", "line 3: 'duration' appears twice"),
    ],
)
def test_a_wrong_duration_is_reported_with_its_line(lines, sentence):
    """The sentence names the line, and what was expected there."""
    with pytest.raises(scenario.ScenarioError, match=sentence):
        scenario.parse(f"system raft\n{lines}")
