"""`k8sedu follow` prints a verdict, and its exit code says whether that verdict fails."""

import json
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from k8sedu.cli import main

POD = """\
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers: [{name: web, image: nginx}]
"""
PENDING = POD.replace("web", "db") + "  nodeSelector: {disk: nvme}\n"


@pytest.fixture(autouse=True)
def _manifests(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("shop").mkdir()
    Path("shop/web.yaml").write_text(POD, encoding="utf-16", newline="\r\n")
    Path("shop/db.yml").write_text(PENDING, encoding="utf-8-sig")


def call(line, text=None):
    return CliRunner().invoke(main, [*line.split(), "--json", "-o", "journey.svg"], input=text)


@pytest.mark.parametrize(
    ("arguments", "outcome", "code"),
    [
        ("shop/web.yaml", "works", 0),
        ("shop --duration 5s", "fails", 1),
        ("shop/db.yml shop/web.yaml --only web --duration 5s", "works", 0),
        ("shop/web.yaml --duration 10ms", "unfinished", 0),
        ("- --duration 5s", "works", 0),
    ],
)
def test_only_a_failure_exits_with_1(arguments, outcome, code):
    """Standard input has JSON in one line. The picture is written in any case."""
    result = call(f"follow {arguments}", json.dumps(yaml.safe_load(POD)))
    report = json.loads(result.stdout)
    assert (report["format"], report["verdict"]["outcome"], result.exit_code) == (1, outcome, code)
    assert Path(report["file"]).stat().st_size == report["bytes"]


def test_the_steps_are_those_of_the_animation():
    """They are kubectl, the scheduler, the kubelet and the verdict."""
    assert json.loads(call("follow shop/web.yaml --duration 5s").stdout)["steps"] == 4


def test_a_manifest_without_a_workload_gets_one_sentence():
    """It names nothing that exists only in Python."""
    result = call("follow - --duration 1s", "{apiVersion: v1, kind: Secret, metadata: {name: a}}")
    (line,) = result.stderr.splitlines()
    assert "add the manifest of a workload" in line


def test_play_keeps_its_exit_code():
    """Scripts for earlier releases rely on it."""
    result = call("play shop --duration 5s --follow")
    assert (json.loads(result.stdout)["verdict"]["outcome"], result.exit_code) == ("fails", 0)


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("play --follow shop", "run: k8sedu follow shop"),
        ("play --follow shop/web.yaml shop/db.yml", "run: k8sedu follow shop/web.yaml "),
        ("follow absent.yaml", "absent.yaml"),
        ("play", "Missing argument"),
        ("play shop/web.yaml --duration 5s", "without --follow"),
        ("follow shop --duration 90", "such as 90s"),
        ("follow shop --duration soon", "such as 90s"),
        ("follow shop --duration 25h", "up to 24h"),
        ("follow shop --duration 0s", "such as 90s"),
    ],
)
def test_a_wrong_call_shows_the_way(line, advice):
    """Nothing is simulated."""
    result = call(line)
    assert result.exit_code == 2
    assert advice in result.stderr
