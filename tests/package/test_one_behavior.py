"""A run depends only on its arguments, and a pin in a scenario selects nothing."""

import builtins
import json
import sys

import pytest
from click.testing import CliRunner

from k8sedu import Trace, etcd, kube, service
from k8sedu.cli import main
from k8sedu.sim.pins import PINS
from k8sedu.sim.scenario import parse
from k8sedu.sim.settings import SettingWarning

MODELS = {"etcd": etcd, "service": service, "kube": kube}
PIN_LINES = ["defaults 0.7.0", "defaults 0.9.0", "is_corrected false", "legacy_requests true"]


def simulate_all():
    """Return runs that k8sedu 0.9.0 changed when it took the program for homework."""
    return (
        service.simulate("at 1s rollout; at 1500ms scale 2", pods=4, duration="10s", frames=False),
        etcd.simulate("put a 1", duration="2s", frames=False),
        kube.simulate("", duration="1s", frames=False),
    )


def test_a_run_ignores_the_program_around_it(monkeypatch, tmp_path):
    """The program has a student's variables, is a graded notebook, and runs in a grader."""
    digests = [run.digest() for run in simulate_all()]
    notebook = tmp_path / "homework.ipynb"
    notebook.write_text(json.dumps({"cells": [{"metadata": {"nbgrader": {"grade": True}}}]}))
    for name, value in {"STUDENT": "ada", "SEED": 1, "__session__": str(notebook)}.items():
        monkeypatch.setattr(sys.modules["__main__"], name, value, raising=False)
        monkeypatch.setenv(name, str(value))
    monkeypatch.setattr(builtins, "__k8sedu_defaults__", "0.7.0", raising=False)
    runs = simulate_all()
    assert [run.digest() for run in runs] == digests
    assert [run.parameters.release for run in runs] == ["1.35", "3.6.6", "1.35"]
    assert not any(pin in run.parameters for run in runs for pin in PINS)


@pytest.mark.parametrize("system", MODELS)
@pytest.mark.parametrize("line", PIN_LINES)
def test_a_scenario_with_a_pin_runs_on_todays_model(system, line):
    """It gives the same run as without that line, and one warning."""
    text = f"system {system}\nduration 500ms\n"
    with pytest.warns(SettingWarning, match=f"sets '{line.split()[0]}'.* today's model") as caught:
        run = MODELS[system].run_scenario(parse(text + line))
    assert len(caught) == 1
    assert run.digest() == MODELS[system].run_scenario(parse(text)).digest()


def test_play_says_that_it_ignores_a_pin(tmp_path):
    """It prints one plain sentence, and no line of Python."""
    file = tmp_path / "old.scenario"
    file.write_text("system etcd\nduration 500ms\ndefaults 0.7.0\n")
    result = CliRunner().invoke(main, ["play", str(file), "--list-steps"])
    assert result.exit_code == 0
    (warning,) = result.stderr.splitlines()
    assert warning.startswith("Warning: The scenario 'old' sets 'defaults', which has no effect")


@pytest.mark.parametrize(
    ("system", "release"), [("etcd", "3.5.1"), ("service", "1.30"), ("kube", "1.30")]
)
def test_a_saved_run_forks_with_its_release(system, release, tmp_path):
    """`release` still models an older etcd or kube-proxy."""
    text = f'system {system}\nduration 500ms\nrelease "{release}"'
    run = MODELS[system].run_scenario(parse(text))
    run.save(tmp_path / "run.jsonl")
    fork = Trace.load(tmp_path / "run.jsonl").fork("")
    assert (fork.parameters.release, fork.digest()) == (release, run.digest())
